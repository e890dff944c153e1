/*
 * plan_config.c - merge a step's planned changes into a freshly read stream config.
 *
 * Facts: from 2.11 on, STREAM.INFO adds the server's version and API level to `metadata`. JSZ, the
 *        model's source of configs, does not. Apart from those two members the configs are
 *        identical.
 * See:   include/farshore/core/plan/plan_step.h; tests/unit/core/plan/test_plan_config.c
 */
#include <string.h>

#include "core/plan/mirrors/ack_limit.h"
#include "farshore/base/array.h"
#include "farshore/base/assert.h"
#include "farshore/core/formats/auto_mark.h"
#include "farshore/core/formats/counters.h"
#include "farshore/core/formats/quiet_mirror.h"
#include "farshore/core/formats/tail_record.h"
#include "farshore/core/plan/relocate.h"
#include "farshore/core/util/edit.h"
#include "farshore/core/util/json.h"
#include "plan_impl.h"

#define MEMBERS_MOST 20 /* the most config members that one step changes */

bool plan_is_set(const char *config, size_t config_bytes, const char *name)
{
    static const char *const unset[] = {"null", "false", "0", "{}", "[]", "\"\""};
    struct json_span value = json_get(json_span(config, config_bytes), name);
    bool is_set = value.length > 0;
    for (size_t i = 0; i < ARRAY_COUNT(unset) && is_set; i++) {
        is_set =
            strlen(unset[i]) != value.length || memcmp(unset[i], value.text, value.length) != 0;
    }
    return is_set;
}

bool plan_sets(const char *config, const char *name)
{
    struct json_span json = json_span_text(config);
    return plan_is_set(json.text, json.length, name);
}

const char *plan_read_set(struct plan *plan, const char *config, const char *name)
{
    return plan_sets(config, name) ? plan_keep_json(plan, json_get(json_span_text(config), name))
                                   : NULL;
}

int64_t plan_read_number(const char *raw, const char *name)
{
    int64_t number = 0;
    return json_get_i64(json_span_text(raw), name, &number) ? number : 0;
}

bool plan_retains_by_limits(const char *config)
{
    enum stream_retention retention = stream_config_of_text(config).retention;
    return retention == RETENTION_UNSTATED || retention == RETENTION_LIMITS;
}

enum fs_status plan_read_config(const char *reported, size_t reported_bytes, struct strbuf *out,
                                struct err *err)
{
    const struct edit added[] = {{"_nats.ver", NULL}, {"_nats.level", NULL}};
    return edit_metadata(reported, reported_bytes, added, ARRAY_COUNT(added), out, err);
}

struct json_span plan_find_mark(struct json_span config)
{
    return json_member(json_get(config, "metadata"), PLAN_READERS);
}

const char *plan_edit_mark(struct plan *plan, const char *config, const char *json)
{
    return json == NULL && plan_find_mark(json_span_text(config)).length == 0
               ? config
               : plan_edit_metadata(plan, config, PLAN_READERS, json);
}

const char *plan_edit_metadata(struct plan *plan, const char *config, const char *key,
                               const char *json)
{
    const struct edit edit = {key, json};
    struct strbuf text;
    strbuf_init(&text, plan->alloc);
    plan->has_failed =
        edit_metadata(config, strlen(config), &edit, 1, &text, NULL) != ST_OK || plan->has_failed;
    return plan_keep_end(plan, &text);
}

/* Append the reported config without server-added metadata, and with the plan's PLAN_READERS. */
static enum fs_status normalise_reported(const char *reported, size_t reported_bytes,
                                         const char *config, size_t config_bytes,
                                         struct strbuf *out, struct err *err)
{
    struct edit edits[] = {{"_nats.ver", NULL}, {"_nats.level", NULL}, {PLAN_READERS, NULL}};
    struct json_span value = plan_find_mark(json_span(config, config_bytes));
    TEXT_BUF_IN(mark, out->alloc);
    if (value.length > 0) {
        strbuf_put_bytes(&mark, value.text, value.length);
        edits[2].value = mark.text;
    }
    TRY(strbuf_check(&mark, err));
    return edit_metadata(reported, reported_bytes, edits, ARRAY_COUNT(edits), out, err);
}

/* Append the reported config, with the members named in `edits` taken from the planned config. */
static enum fs_status renew(const char *reported, size_t reported_bytes, const char *config,
                            size_t config_bytes, struct edit *edits, size_t edit_count,
                            struct strbuf *out, struct err *err)
{
    struct strbuf values[MEMBERS_MOST];
    bool has_failed = false;
    FS_ASSERT(edit_count <= MEMBERS_MOST);
    for (size_t i = 0; i < edit_count; i++) {
        struct json_span value = json_get(json_span(config, config_bytes), edits[i].name);
        strbuf_init(&values[i], out->alloc);
        if (value.length > 0) {
            strbuf_put_bytes(&values[i], value.text, value.length);
            edits[i].value = values[i].text;
            has_failed = has_failed || values[i].has_failed;
        }
    }
    TEXT_BUF_IN(fresh, out->alloc);
    enum fs_status status = has_failed ? err_no_memory(err)
                                       : normalise_reported(reported, reported_bytes, config,
                                                            config_bytes, &fresh, err);
    if (status == ST_OK) {
        status = edit_object(fresh.text, fresh.length, edits, edit_count, out, err);
    }
    for (size_t i = 0; i < edit_count; i++) {
        strbuf_destroy(&values[i]);
    }
    return status;
}

/* As renew(), with or without the mark of farshore's mirrors. A stream that becomes a quiet mirror,
 * or stops being one, gets the note of that. */
static enum fs_status renew_marked(struct json_span reported, struct json_span config,
                                   bool has_mark, struct edit *edits, size_t edit_count,
                                   struct strbuf *out, struct err *err)
{
    TEXT_BUF_IN(marked, out->alloc);
    TRY((has_mark ? auto_mark_put : auto_mark_remove)(reported, &marked, err));
    if (stream_config_of(config).mirror.is_quiet || stream_config_of(reported).mirror.is_quiet) {
        AUTO(strbuf_destroy) struct strbuf plain = marked;
        strbuf_init(&marked, out->alloc);
        TRY(edit_with_note(plain.text, plain.length, NULL, QUIET_MIRROR_KEY, "true", &marked, err));
    }
    return renew(marked.text, marked.length, config.text, config.length, edits, edit_count, out,
                 err);
}

enum fs_status plan_renew(const char *reported, size_t reported_bytes, const char *config,
                          size_t config_bytes, struct strbuf *out, struct err *err)
{
    struct edit edits[6 + PLAN_PRIMARY_MEMBERS] = {
        {"mirror", NULL}, {"subjects", NULL}, {"duplicate_window", NULL}, {"mirror_direct", NULL}};
    size_t count = 4;
    if (ack_limit_is_set(json_span(reported, reported_bytes)) &&
        !json_has(json_span(config, config_bytes), "consumer_limits")) {
        edits[count++] = (struct edit){"consumer_limits", NULL};
    }
    if (counters_are_on(json_span(config, config_bytes))) {
        edits[count++] = (struct edit){COUNTERS_MEMBER, NULL};
    }
    for (size_t i = 0; i < PLAN_PRIMARY_MEMBERS; i++) {
        const char *name = setting_stream_field(SETTING_RESTORED, i);
        if (plan_is_set(config, config_bytes, name)
                ? !plan_is_set(reported, reported_bytes, name)
                : plan_drops_member(reported, reported_bytes, name)) {
            edits[count++] = (struct edit){name, NULL};
        }
    }
    struct json_span planned = json_span(config, config_bytes);
    bool has_mark = json_member(json_get(planned, "metadata"), AUTO_MARK_KEY).length > 0;
    return renew_marked(json_span(reported, reported_bytes), planned, has_mark, edits, count, out,
                        err);
}

enum fs_status plan_renew_settings(const char *reported, size_t reported_bytes, const char *config,
                                   size_t config_bytes, struct strbuf *out, struct err *err)
{
    static const char *const limits[] = {"max_age", "max_msgs", "max_bytes", "max_msg_size",
                                         "max_msgs_per_subject"};
    struct json_span own = json_span(reported, reported_bytes);
    struct json_span wanted = json_span(config, config_bytes);
    struct edit edits[MEMBERS_MOST] = {{"description", NULL}, {"metadata", NULL},
                                       {"compression", NULL}, {"allow_direct", NULL},
                                       {"first_seq", NULL},   {"consumer_limits", NULL},
                                       {"discard", NULL}};
    size_t count = 7;
    if (json_is_true(wanted, "deny_delete")) { /* no update can unset it, or deny_purge */
        edits[count++] = (struct edit){"deny_delete", NULL};
    }
    if (!json_is_true(own, "deny_purge")) { /* which excludes roll-ups */
        edits[count++] = (struct edit){"deny_purge", NULL};
        edits[count++] = (struct edit){"allow_rollup_hdrs", NULL};
    }
    if (json_u64(own, "max_msgs_per_subject") > 0) {
        edits[count++] = (struct edit){"discard_new_per_subject", NULL};
    }
    for (size_t i = 0; i < ARRAY_COUNT(limits); i++) {
        uint64_t has = json_u64(own, limits[i]), most = json_u64(wanted, limits[i]);
        if (has > 0 && (most == 0 || most > has)) {
            edits[count++] = (struct edit){limits[i], NULL};
        }
    }
    return renew(reported, reported_bytes, config, config_bytes, edits, count, out, err);
}

size_t plan_mirror_edits(struct edit edits[PLAN_MIRROR_EDITS])
{
    const size_t own = PLAN_MIRROR_EDITS - PLAN_PRIMARY_MEMBERS;
    edits[0] = (struct edit){"mirror", NULL};
    for (size_t i = 1; i < PLAN_MIRROR_EDITS; i++) {
        edits[i] = (struct edit){i < own ? setting_stream_field(SETTING_ORIGIN_ONLY, i - 1)
                                         : setting_stream_field(SETTING_RESTORED, i - own),
                                 NULL};
    }
    return PLAN_MIRROR_EDITS - PLAN_SHARED_MEMBERS; /* the shared members come last */
}

enum fs_status plan_renew_mirror(const char *reported, size_t reported_bytes, const char *config,
                                 size_t config_bytes, struct strbuf *out, struct err *err)
{
    struct edit edits[PLAN_MIRROR_EDITS];
    size_t count = plan_mirror_edits(edits);
    struct json_span own = json_span(reported, reported_bytes);
    struct json_span planned = json_span(config, config_bytes);
    return renew_marked(own, planned, auto_mark_was_set(own) || auto_mark_was_set(planned), edits,
                        count, out, err);
}

enum fs_status plan_renew_subjects(const char *reported, size_t reported_bytes, const char *config,
                                   size_t config_bytes, struct strbuf *out, struct err *err)
{
    struct edit edit = {"subjects", NULL};
    return renew(reported, reported_bytes, config, config_bytes, &edit, 1, out, err);
}

static enum fs_status renew_member(const char *reported, size_t reported_bytes,
                                   struct json_span config, const char *name, struct strbuf *out,
                                   struct err *err)
{
    struct edit edit = {name, NULL};
    struct json_span member = json_get(config, name);
    TEXT_BUF_IN(value, out->alloc);
    TEXT_BUF_IN(fresh, out->alloc);
    if (member.length > 0) {
        strbuf_put_bytes(&value, member.text, member.length);
        edit.value = value.text;
    }
    TRY(strbuf_check(&value, err));
    TRY(plan_read_config(reported, reported_bytes, &fresh, err));
    return edit_object(fresh.text, fresh.length, &edit, 1, out, err);
}

enum fs_status plan_renew_place(const char *reported, size_t reported_bytes, const char *config,
                                size_t config_bytes, struct strbuf *out, struct err *err)
{
    return renew_member(reported, reported_bytes, json_span(config, config_bytes), "placement", out,
                        err);
}

enum fs_status plan_renew_retention(const char *current, size_t current_bytes, const char *config,
                                    size_t config_bytes, struct strbuf *out, struct err *err)
{
    return renew_member(current, current_bytes, json_span(config, config_bytes), "retention", out,
                        err);
}

struct json_span plan_find_home(struct json_span config)
{
    return json_member(json_get(config, "metadata"), PLAN_HOME);
}

enum fs_status plan_renew_home(const char *reported, size_t reported_bytes, const char *config,
                               size_t config_bytes, struct strbuf *out, struct err *err)
{
    struct json_span planned = json_span(config, config_bytes);
    struct json_span home = plan_find_home(planned);
    struct json_span note = json_member(json_get(planned, "metadata"), RELOCATE_NOTE);
    bool is_set = json_type(home, "") == JSON_STRING;
    struct json_span value = is_set ? home : note;
    TEXT_BUF_IN(text, out->alloc);
    if (value.length > 0) {
        strbuf_put_bytes(&text, value.text, value.length);
    }
    const struct edit edits[] = {{"_nats.ver", NULL},
                                 {"_nats.level", NULL},
                                 {PLAN_HOME, is_set ? text.text : NULL},
                                 /* this only changes when PLAN_HOME is removed */
                                 {RELOCATE_NOTE, note.length > 0 ? text.text : NULL}};
    size_t count = ARRAY_COUNT(edits) - (is_set ? 1 : 0);
    struct json_span base = json_span(reported, reported_bytes);
    TEXT_BUF_IN(closed, out->alloc);
    TRY(strbuf_check(&text, err));
    if (!is_set) {
        TRY(tail_record_close(base, &closed, err));
        base = json_span_buf(&closed);
    }
    return edit_metadata(base.text, base.length, edits, count, out, err);
}
