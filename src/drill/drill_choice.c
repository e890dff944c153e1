/*
 * drill_choice.c - name the drills, and choose drills and objectives from the command line.
 *
 * See: docs/tasks/drills.md "Objectives"; tests/unit/drill/test_engine.c
 */
#include <string.h>

#include "farshore/base/assert.h"
#include "farshore/base/text.h"
#include "farshore/drill/drill_list.h"

enum fs_status drill_choose(struct drill_session *session, const char *name, struct err *err)
{
    const char *names[DRILL_KINDS + 2];
    struct drill_suite *suite = &session->suite;
    size_t count = 0;
    suite->is_all = strcmp(name, "all") == 0;
    suite->count = 0;
    for (const struct drill_kind *const *kind = drill_list; *kind != NULL; kind++) {
        names[count++] = (*kind)->name;
        if (suite->is_all ? !(*kind)->is_live : strcmp(name, (*kind)->name) == 0) {
            session->kinds[suite->count++] = *kind;
        }
    }
    names[count++] = "all";
    names[count++] = "list";
    return suite->count > 0 ? ST_OK : option_unknown_word("drill", name, names, count, err);
}

enum fs_status drill_choose_topology(struct drill_session *session, const char *topology,
                                     struct err *err)
{
    size_t count = 0;
    if (topology == NULL || strcmp(topology, "3+3+1") == 0 || strcmp(topology, "3+3") == 0) {
        session->settings.sites = topology;
        return text_equal(topology, "3+3") && !session->suite.is_all &&
                       session->kinds[0]->lab.needs_arbiter
                   ? err_set(err, ST_INVALID,
                             "the drill %s runs with an arbiter: leave out --topology 3+3",
                             session->kinds[0]->name)
                   : ST_OK;
    }
    if (strcmp(topology, "domains") != 0 && strcmp(topology, "domains-reversed") != 0) {
        return err_set(err, ST_INVALID,
                       "--topology: a drill runs on 3+3, 3+3+1, domains or domains-reversed");
    }
    for (size_t i = 0; i < session->suite.count; i++) {
        if (session->kinds[i]->across_domains != NULL) {
            session->kinds[count++] = session->kinds[i]->across_domains;
        }
    }
    if (count == 0) {
        return err_set(err, ST_INVALID,
                       "the drill %s needs a super-cluster; region-loss and split-brain run with "
                       "--topology %s",
                       session->kinds[0]->name, topology);
    }
    session->suite.count = count;
    session->settings.domains = topology;
    return ST_OK;
}

/* ---- objectives ---- */

void drill_set_objective(struct drill_settings *settings, const char *key, int64_t value)
{
    size_t at = 0;
    while (at < settings->objective_count && strcmp(settings->objectives[at].key, key) != 0) {
        at++;
    }
    FS_ASSERT(at < DRILL_OBJECTIVES);
    settings->objectives[at] = (struct drill_objective_value){.key = key, .value = value};
    settings->objective_count += at == settings->objective_count ? 1 : 0;
}

static enum fs_status parse_value(const struct drill_objective_spec *spec, const char *text,
                                  int64_t *out, struct err *err)
{
    size_t length = strlen(text);
    const char *wanted = "a whole number, such as 500";
    bool is_valid = false;
    if (spec->unit == DRILL_TIME) {
        wanted = "a duration, such as 90s or 5m";
        is_valid = duration_parse(text, length, out);
    } else if (spec->unit == DRILL_BYTES || spec->unit == DRILL_BYTES_PER_S) {
        wanted = "a size, such as 64KiB";
        is_valid = number_parse_bytes(text, length, out);
    } else {
        is_valid = number_parse_i64(text, length, out) && *out >= 0;
    }
    return is_valid ? ST_OK
                    : err_set(err, ST_INVALID, "--objective %s needs %s", spec->key, wanted);
}

enum fs_status drill_parse_objective(struct drill_session *session, const char *text,
                                     struct err *err)
{
    char key[DRILL_NAME_BYTES];
    const char *keys[DRILL_OBJECTIVES];
    const char *equals = strchr(text, '=');
    size_t count = 0;
    if (equals == NULL) {
        return err_set(err, ST_INVALID, "--objective needs KEY=VALUE, such as rpo=30s");
    }
    (void)text_clean(key, sizeof(key), text, (size_t)(equals - text));
    for (size_t i = 0; i < session->suite.count; i++) {
        for (const struct drill_objective_spec *spec = session->kinds[i]->objectives;
             spec != NULL && spec->key != NULL; spec++) {
            if (strcmp(spec->key, key) == 0) {
                int64_t value = 0;
                TRY(parse_value(spec, equals + 1, &value, err));
                drill_set_objective(&session->settings, spec->key, value);
                return ST_OK;
            }
            size_t at = 0;
            while (at < count && strcmp(keys[at], spec->key) != 0) {
                at++;
            }
            if (at == count && count < DRILL_OBJECTIVES) {
                keys[count++] = spec->key;
            }
        }
    }
    return option_unknown_word("objective", key, keys, count, err);
}

/* ---- drill list ---- */

void drill_list_text(struct strbuf *out)
{
    for (const struct drill_kind *const *kind = drill_list; *kind != NULL; kind++) {
        const struct drill_objective_spec *first = (*kind)->objectives;
        strbuf_printf(out, "%-16s %s\n%-16s runs %s", (*kind)->name, (*kind)->summary, "",
                      (*kind)->is_live ? "on the configured deployment" : "in a lab");
        for (const struct drill_objective_spec *spec = first; spec != NULL && spec->key != NULL;
             spec++) {
            strbuf_printf(out, "%s%s", spec == first ? "; objectives: " : ", ", spec->key);
        }
        strbuf_put_char(out, '\n');
    }
}

static void put_kind(struct json_out *out, const struct drill_kind *kind)
{
    json_open(out, NULL, '{');
    json_text(out, "name", kind->name);
    json_text(out, "summary", kind->summary);
    json_bool(out, "lab", !kind->is_live);
    json_open(out, "phases", '[');
    for (const struct drill_step *step = kind->phases; step->name != NULL; step++) {
        json_text(out, NULL, step->name);
    }
    json_close(out, ']');
    json_open(out, "objectives", '[');
    for (const struct drill_objective_spec *spec = kind->objectives;
         spec != NULL && spec->key != NULL; spec++) {
        json_open(out, NULL, '{');
        json_text(out, "key", spec->key);
        json_text(out, "unit", drill_unit_name(spec->unit));
        drill_json_value(out, "default", spec->unit, spec->fallback);
        json_close(out, '}');
    }
    json_close(out, ']');
    json_close(out, '}');
}

void drill_list_json(struct strbuf *buf)
{
    struct json_out out = json_out_object(buf);
    json_open(&out, "drills", '[');
    for (const struct drill_kind *const *kind = drill_list; *kind != NULL; kind++) {
        put_kind(&out, *kind);
    }
    json_close(&out, ']');
    json_close(&out, '}');
    strbuf_put_char(buf, '\n');
}
