/*
 * baseline.c - read an earlier JSON report for `farshore drill --compare`.
 *
 * Release 0.1.0 wrote no "measurements": its times are in "phases[].figures".
 * See: docs/reference/formats.md "Drill report"; tests/fuzz/fuzz_drill_baseline.c
 */
#include "farshore/drill/baseline.h"

#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/text.h"

/* Add value, with the number at key. */
static enum fs_status add_value(struct baseline *out, struct baseline_value value,
                                struct json_span row, const char *key, struct err *err)
{
    int64_t scale = value.unit == DRILL_TIME ? NS_PER_MS : 1;
    if (value.phase[0] == '\0' || value.name[0] == '\0') {
        return err_set(err, ST_INVALID, "%s: a measurement has no phase or no name", out->scenario);
    }
    if (json_type(row, key) == JSON_NULL) {
        value.value = DRILL_UNKNOWN;
    } else if (json_get_i64(row, key, &value.value) && value.value >= 0 &&
               value.value <= INT64_MAX / scale) {
        value.value *= scale;
    } else {
        return err_set(err, ST_INVALID, "%s: \"%s\" of %s must be null or a whole number in range",
                       out->scenario, key, value.name);
    }
    if (out->value_count == DRILL_MEASUREMENTS) {
        return err_set(err, ST_INVALID, "%s: there are more than %d measurements", out->scenario,
                       DRILL_MEASUREMENTS);
    }
    out->values[out->value_count++] = value;
    return ST_OK;
}

static enum fs_status read_measurements(struct json_span json, struct baseline *out,
                                        struct err *err)
{
    for (struct json_list rows = json_list(json, "measurements"); json_list_object(&rows);) {
        struct baseline_value value = {.unit = DRILL_TIME};
        (void)json_get_text(rows.item, "phase", value.phase, sizeof(value.phase));
        (void)json_get_text(rows.item, "name", value.name, sizeof(value.name));
        while (value.unit != DRILL_TEXT &&
               !json_is_text(rows.item, "unit", drill_unit_name(value.unit))) {
            value.unit++;
        }
        if (value.unit != DRILL_TEXT) {
            TRY(add_value(out, value, rows.item, "value", err));
        }
    }
    return ST_OK;
}

static enum fs_status read_figures(struct json_span json, struct baseline *out, struct err *err)
{
    enum fs_status status = ST_OK;
    for (struct json_list phases = json_list(json, "phases"); json_list_object(&phases);) {
        for (struct json_list rows = json_list(phases.item, "figures");
             status == ST_OK && json_list_object(&rows);) {
            struct baseline_value value = {.unit = DRILL_TIME};
            (void)json_get_text(phases.item, "phase", value.phase, sizeof(value.phase));
            (void)json_get_text(rows.item, "name", value.name, sizeof(value.name));
            status = add_value(out, value, rows.item, "ms", err);
        }
    }
    TRY(status);
    if (json_has(json, "messages.missing")) {
        struct baseline_value value = {.phase = "verify", .name = "missing", .unit = DRILL_COUNT};
        TRY(add_value(out, value, json, "messages.missing", err));
    }
    return ST_OK;
}

static enum fs_status read_drill(struct json_span json, struct baselines *all, struct err *err)
{
    if (all->count == BASELINE_DRILLS) {
        return err_set(err, ST_INVALID, "there are more than %d drills", BASELINE_DRILLS);
    }
    struct baseline *out = &all->rows[all->count];
    *out = (struct baseline){.has_passed = json_is_true(json, "passed"),
                             .keeps_names = json_is_true(json, "keep_names")};
    if (!json_get_text(json, "scenario", out->scenario, sizeof(out->scenario)) ||
        json_type(json, "phases") != JSON_ARRAY || !json_has(json, "passed")) {
        return err_set(err, ST_INVALID,
                       "not a drill's report: \"scenario\", \"passed\" or \"phases\" is missing");
    }
    (void)json_get_text(json, "nats_server", out->server, sizeof(out->server));
    out->has_setup = json_get_text(json, "setup", out->setup, sizeof(out->setup));
    if (!json_get_i64(json, "rate_per_s", &out->rate_per_s) || out->rate_per_s < 0) {
        out->rate_per_s = DRILL_UNKNOWN;
    }
    if (!json_get_time(json, "started", &out->at_ns)) {
        (void)json_get_time(json, "killed", &out->at_ns);
    }
    all->count++;
    if (!json_has(json, "measurements")) {
        return read_figures(json, out, err);
    }
    return json_type(json, "measurements") == JSON_ARRAY
               ? read_measurements(json, out, err)
               : err_set(err, ST_INVALID, "%s: \"measurements\" must be a list", out->scenario);
}

enum fs_status baselines_parse(struct json_span json, struct baselines *out, struct err *err)
{
    out->count = 0;
    if (!json_is_valid(json)) {
        return err_set(err, ST_INVALID, "not valid JSON");
    }
    if (!json_is_text(json, "scenario", "all")) {
        return read_drill(json, out, err);
    }
    for (struct json_list drills = json_list(json, "drills"); json_list_object(&drills);) {
        if (!json_is_text(drills.item, "result", "skipped")) {
            TRY(read_drill(drills.item, out, err));
        }
    }
    return ST_OK;
}

const struct baseline *baselines_find(const struct baselines *baselines, const char *scenario)
{
    for (size_t i = 0; i < baselines->count; i++) {
        if (text_equal(baselines->rows[i].scenario, scenario)) {
            return &baselines->rows[i];
        }
    }
    return NULL;
}
