/*
 * compare.c - what got better or worse since an earlier report of the same drill.
 *
 * Two runs are two samples, so "noise" is a fixed margin and not a statistical test.
 * See: docs/tasks/drills.md "The report"; tests/unit/drill/report/test_compare.c
 */
#include "compare.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/report/markdown.h"
#include "grid.h"

#define NOISE_DIVISOR 10       /* a tenth of the earlier value */
#define TIME_NOISE_NS NS_PER_S /* farshore polls once a second */
#define WARNINGS 4

enum change {
    CHANGE_BETTER,
    CHANGE_WORSE,
    CHANGE_SAME,
    CHANGE_UNRATED,
    CHANGE_UNKNOWN,
    CHANGE_KINDS
};

static const struct {
    const char *name, *text;
} changes[CHANGE_KINDS] = {
    [CHANGE_BETTER] = {"better", "better"},           [CHANGE_WORSE] = {"worse", "WORSE"},
    [CHANGE_SAME] = {"same", "within noise"},         [CHANGE_UNRATED] = {"changed", "changed"},
    [CHANGE_UNKNOWN] = {"unknown", "not comparable"},
};

struct comparison {
    struct compared {
        const char *phase, *name;
        enum drill_unit unit;
        int64_t before, now;
        enum change change;
    } rows[2 * DRILL_MEASUREMENTS];
    size_t row_count, counts[CHANGE_KINDS];
    char warnings[WARNINGS][3 * DRILL_TEXT_BYTES];
    size_t warning_count;
};

static int64_t noise_of(const struct drill_measurement *now, int64_t before)
{
    int64_t share = before / NOISE_DIVISOR;
    if (now->noise > 0 || now->unit == DRILL_COUNT) {
        return now->noise;
    }
    return now->unit == DRILL_TIME && share < TIME_NOISE_NS ? TIME_NOISE_NS : share;
}

static enum change rate_change(const struct drill_measurement *now, int64_t before)
{
    if (before < 0 || now->value < 0) {
        return CHANGE_UNKNOWN;
    }
    bool is_higher = now->value > before;
    if ((is_higher ? now->value - before : before - now->value) <= noise_of(now, before)) {
        return CHANGE_SAME;
    }
    if (now->better == DRILL_NEITHER) {
        return CHANGE_UNRATED;
    }
    return is_higher == (now->better == DRILL_HIGHER) ? CHANGE_BETTER : CHANGE_WORSE;
}

static void add_row(struct comparison *out, struct compared row)
{
    out->rows[out->row_count++] = row;
    out->counts[row.change]++;
}

static void match_measurements(const struct drill_report *report, const struct baseline *baseline,
                               struct comparison *out)
{
    bool is_matched[DRILL_MEASUREMENTS] = {false};
    for (size_t i = 0; i < report->measurement_count; i++) {
        const struct drill_measurement *now = &report->measurements[i];
        int64_t before = DRILL_UNKNOWN;
        for (size_t k = 0; k < baseline->value_count; k++) {
            const struct baseline_value *old = &baseline->values[k];
            if (!is_matched[k] && old->unit == now->unit && strcmp(old->phase, now->phase) == 0 &&
                strcmp(old->name, now->name) == 0) {
                is_matched[k] = true;
                before = old->value;
                break;
            }
        }
        add_row(out, (struct compared){now->phase, now->name, now->unit, before, now->value,
                                       rate_change(now, before)});
    }
    for (size_t k = 0; k < baseline->value_count; k++) {
        const struct baseline_value *old = &baseline->values[k];
        if (!is_matched[k]) {
            add_row(out, (struct compared){old->phase, old->name, old->unit, old->value,
                                           DRILL_UNKNOWN, CHANGE_UNKNOWN});
        }
    }
}

static void warn_if_different(struct comparison *out, const char *what, const char *before,
                              const char *now)
{
    if (strcmp(before, now) != 0) {
        (void)snprintf(out->warnings[out->warning_count++], sizeof(out->warnings[0]),
                       "%s differs: %s before, %s now.", what, before[0] != '\0' ? before : "none",
                       now[0] != '\0' ? now : "none");
    }
}

static void compare(const struct drill_report *report, const struct baseline *baseline,
                    struct comparison *out)
{
    char before[DRILL_VALUE_BYTES], now[DRILL_VALUE_BYTES];
    memset(out, 0, sizeof(*out));
    match_measurements(report, baseline, out);
    warn_if_different(out, "The nats-server version", baseline->server, report->server);
    warn_if_different(out, "The load", drill_value_text(before, DRILL_PER_S, baseline->rate_per_s),
                      drill_value_text(now, DRILL_PER_S, report->rate_per_s));
    warn_if_different(out, "The handling of stream names",
                      baseline->keeps_names ? "kept" : "not kept",
                      report->names == DRILL_NAMES_KEPT ? "kept" : "not kept");
    if (baseline->has_setup) {
        warn_if_different(out, "The choice of lab options", baseline->setup, report->setup);
    }
}

void compare_markdown(const struct drill_report *report, const struct baseline *baseline,
                      struct strbuf *out)
{
    char time[DURATION_TEXT_BYTES] = "an unknown time", value[DRILL_VALUE_BYTES];
    struct comparison found;
    struct grid grid;
    compare(report, baseline, &found);
    if (baseline->at_ns > 0) {
        (void)time_print_iso(time, baseline->at_ns);
    }
    strbuf_printf(out,
                  "\n## Comparison\n\nThe earlier drill ran at %s, and %s.\n"
                  "Since then: %zu better, %zu worse, %zu within noise.\n",
                  time, baseline->has_passed ? "passed" : "did not pass",
                  found.counts[CHANGE_BETTER], found.counts[CHANGE_WORSE],
                  found.counts[CHANGE_SAME]);
    for (size_t i = 0; i < found.warning_count; i++) {
        strbuf_put(out, "\n**Warning:** ");
        markdown_text(out, found.warnings[i]);
        strbuf_put(out, "\n");
    }
    grid_begin(&grid, "llrrl");
    grid_add_all(&grid,
                 (const char *const[]){"phase", "measured", "before", "now", "change", NULL});
    for (size_t i = 0; i < found.row_count; i++) {
        const struct compared *row = &found.rows[i];
        grid_add(&grid, row->phase);
        grid_add(&grid, row->name);
        grid_add(&grid, drill_value_text(value, row->unit, row->before));
        grid_add(&grid, drill_value_text(value, row->unit, row->now));
        grid_add(&grid, changes[row->change].text);
    }
    grid_end(&grid, out);
}

void compare_json(const struct drill_report *report, const struct baseline *baseline,
                  struct json_out *out)
{
    struct comparison found;
    compare(report, baseline, &found);
    json_open(out, "comparison", '{');
    json_time(out, "started", baseline->at_ns);
    json_bool(out, "passed", baseline->has_passed);
    json_open(out, "warnings", '[');
    for (size_t i = 0; i < found.warning_count; i++) {
        json_text(out, NULL, found.warnings[i]);
    }
    json_close(out, ']');
    json_open(out, "measurements", '[');
    for (size_t i = 0; i < found.row_count; i++) {
        const struct compared *row = &found.rows[i];
        json_open(out, NULL, '{');
        json_text(out, "phase", row->phase);
        json_text(out, "name", row->name);
        json_text(out, "unit", drill_unit_name(row->unit));
        drill_json_value(out, "before", row->unit, row->before);
        drill_json_value(out, "now", row->unit, row->now);
        json_text(out, "change", changes[row->change].name);
        json_close(out, '}');
    }
    json_close(out, ']');
    json_close(out, '}');
}
