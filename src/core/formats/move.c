/*
 * move.c - read a move's record, and the temporary subjects of its two streams.
 *
 * See: include/farshore/core/formats/move.h; tests/unit/core/plan/names/test_plan_reclaim.c
 */
#include "farshore/core/formats/move.h"

#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/health/view_subjects.h"
#include "farshore/core/plan/plan_step.h"

static const char *const kind_names[] = {[MOVE_RECLAIM] = "reclaim",
                                         [MOVE_RELOCATE] = "relocate",
                                         [MOVE_SWAP] = "swap",
                                         [MOVE_EMPTY] = "empty",
                                         [MOVE_TAKEOVER] = "takeover"};
const struct name_table names_move_kind = {kind_names, ARRAY_COUNT(kind_names)};

void move_trial_name(const char *stream, char out[STREAM_NAME_BYTES])
{
    size_t at = strlen(MOVE_TRIAL_PREFIX);
    uint64_t hash = 0;
    text_copy(out, STREAM_NAME_BYTES, MOVE_TRIAL_PREFIX);
    if (at + strlen(stream) < STREAM_NAME_BYTES) {
        text_copy(out + at, STREAM_NAME_BYTES - at, stream);
        return;
    }
    for (; *stream != '\0'; stream++) {
        hash = hash % (UINT64_MAX / 512) * 257 + (unsigned char)*stream;
    }
    number_print_u64(out + at, hash);
}

bool move_is_trial(const char *stream)
{
    return stream != NULL && strncmp(stream, MOVE_TRIAL_PREFIX, strlen(MOVE_TRIAL_PREFIX)) == 0;
}

static bool read_name(struct json_span record, const char *member, char out[STREAM_NAME_BYTES])
{
    return json_get_text(record, member, out, STREAM_NAME_BYTES) && out[0] != '\0';
}

static bool read_names(struct json_span record, struct move_head *out)
{
    const struct {
        const char *member;
        char *name;
    } names[] = {{"from", out->from},       {"to", out->to},
                 {"account", out->account}, {"account_key", out->account_key},
                 {"stream", out->stream},   {"mirror", out->mirror}};
    for (size_t i = 0; i < ARRAY_COUNT(names); i++) {
        if (!read_name(record, names[i].member, names[i].name)) {
            return false;
        }
    }
    return true;
}

static bool read_enum(struct json_span record, const char *member, const struct name_table *names,
                      unsigned *out)
{
    char name[STREAM_NAME_BYTES];
    return read_name(record, member, name) && name_value(names, name, out);
}

bool move_read_head(struct json_span record, struct move_head *out)
{
    unsigned kind = 0, verb = 0;
    bool is_known = read_enum(record, "kind", &names_move_kind, &kind) &&
                    read_enum(record, "verb", &names_plan_verb, &verb);
    bool has_configs = json_type(record, "config") == JSON_OBJECT &&
                       json_type(record, "mirror_config") == JSON_OBJECT;
    out->kind = (enum move_kind)kind;
    out->verb = (enum plan_verb)verb;
    return is_known && read_names(record, out) && has_configs;
}

bool move_is_being_filled(struct json_span config)
{
    char subject[2 * STREAM_NAME_BYTES] = "";
    struct json_list subjects = json_list(config, "subjects");
    return move_is_half_restored(config) && json_list_string(&subjects) &&
           json_get_text(subjects.item, "", subject, sizeof(subject)) &&
           text_equal(strchr(subject + strlen(PLAN_RESTORED), '.'), PLAN_FILLED ">");
}

void move_put_reserving(struct json_span subjects, const char *stream, struct strbuf *out)
{
    char subject[SUBJECT_BYTES], reserving[SUBJECT_BYTES];
    for (struct json_list list = json_list(subjects, ""); json_list_string(&list);) {
        if (json_get_text(list.item, "", subject, sizeof(subject)) &&
            subject_reserve(subject, reserving)) {
            strbuf_put(out, reserving);
            return;
        }
    }
    STRBUF_PUT(out, SUBJECT_RESERVING ".", stream);
}

bool move_is_reserving(struct json_span config)
{
    for (struct json_list list = json_list(config, "subjects"); json_list_string(&list);) {
        if (subject_is_reserving(list.item.text + 1, list.item.length - 2)) {
            return true;
        }
    }
    return false;
}

bool move_is_half_restored(struct json_span config)
{
    char start[sizeof(PLAN_RESTORED)] = "";
    struct json_list subjects = json_list(config, "subjects");
    if (json_list_string(&subjects)) {
        (void)json_get_text(subjects.item, "", start, sizeof(start));
    }
    return strcmp(start, PLAN_RESTORED) == 0;
}

void move_put_cancel(const char *account_key, const char *stream, struct strbuf *out)
{
    strbuf_put(out, "nats request ");
    strbuf_put_shell(out, JS_SUBJECT(JS_CANCEL_MOVE, account_key, stream));
    strbuf_put(out, " ''");
}
