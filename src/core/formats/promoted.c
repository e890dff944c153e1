/*
 * promoted.c - the record of a promotion across JetStream domains, and the config that it gives a stream.
 *
 * See:   include/farshore/core/formats/promoted.h; tests/unit/core/formats/test_promoted.c
 */
#include "farshore/core/formats/promoted.h"

#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/core/formats/created_time.h"
#include "farshore/core/formats/drop.h"
#include "farshore/core/formats/setting_rules.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/plan/plan_step.h"
#include "farshore/core/util/edit.h"
#include "farshore/core/util/small_json.h"

#define RECORD_BYTES 2048
#define SEQ_MOST (UINT64_C(1) << 62) /* so that no sum of two sequences overflows */

/* ---- the record ---- */

static bool read_name(struct json_span record, const char *key, char out[STREAM_NAME_BYTES])
{
    return json_get_text(record, key, out, STREAM_NAME_BYTES) && out[0] != '\0';
}

static bool read_record(struct json_span record, struct promoted *out)
{
    if (!json_is_valid(record) || !read_name(record, "from", out->from) ||
        !read_name(record, "origin", out->origin)) {
        return false;
    }
    bool has_seq = json_get_u64(record, "seq", &out->seq) && out->seq < SEQ_MOST;
    bool has_time = json_get_i64(record, "at", &out->at_ns) && out->at_ns >= 0;
    out->is_at_least = json_is_true(record, "at_least");
    return has_seq && has_time;
}

bool promoted_read_note(struct json_span note, int64_t created_ns, struct promoted *out)
{
    char text[RECORD_BYTES];
    struct promoted record = {0};
    *out = record;
    if (!json_get_text(note, "", text, sizeof(text)) ||
        !read_record(json_span_text(text), &record)) {
        return false;
    }
    bool is_of_predecessor =
        created_ns > record.at_ns && created_ns - record.at_ns > CREATED_BLUR_NS;
    if (!is_of_predecessor) {
        *out = record;
    }
    return !is_of_predecessor;
}

bool promoted_read(struct json_span config, struct promoted *out)
{
    return promoted_read_note(json_member(json_get(config, "metadata"), PROMOTED_KEY), 0, out);
}

bool promoted_find(struct json_span notes, struct json_span info, struct promoted *out)
{
    char name[STREAM_NAME_BYTES] = "";
    const struct stream_info stream = stream_info_of(info);
    (void)json_get_text(stream.config.name, "", name, sizeof(name));
    return promoted_read_note(pair_note_find(notes, NOTE_PROMOTED, name), stream.created_ns, out) ||
           promoted_read(stream.config.raw, out);
}

void promoted_put_value(const struct promoted *record, struct strbuf *out)
{
    TEXT_BUF_IN(text, out->alloc);
    JSON_PUT(&text, JSON_TEXT("from", record->from), JSON_TEXT("origin", record->origin),
             JSON_UINT("seq", record->seq), JSON_INT("at", record->at_ns),
             JSON_IF(record->is_at_least, JSON_BOOL("at_least", true)));
    strbuf_put_json(out, text.text);
    out->has_failed = out->has_failed || text.has_failed;
}

enum fs_status promoted_strip(struct json_span config, struct strbuf *out, struct err *err)
{
    static const struct edit notes[] = {
        {PROMOTED_KEY, NULL}, {PLAN_COPIED_SEQ, NULL}, {PLAN_COPIED_NS, NULL}};
    return edit_metadata(config.text, config.length, notes, ARRAY_COUNT(notes), out, err);
}

/* ---- the config ---- */

bool promoted_is_open(struct json_span config)
{
    return stream_config_of(config).is_open;
}

static uint64_t oldest_age_ns(const struct stream_info *info)
{
    if (info->state.messages == 0) {
        return 0;
    }
    if (!info->has_ts || !info->has_first_ts) {
        return UINT64_MAX;
    }
    return info->ts_ns > info->first_ns ? (uint64_t)(info->ts_ns - info->first_ns) : 0;
}

enum fs_status promoted_fit(struct json_span owners, struct json_span info, struct strbuf *out,
                            struct err *err)
{
    const struct stream_info view = stream_info_of(info);
    struct drop_stream stream;
    (void)drop_read_stream(info, &stream);
    const struct {
        const char *name;
        uint64_t used;
    } limits[] = {{"max_msgs", stream.messages},
                  {"max_bytes", stream.bytes},
                  {"max_msgs_per_subject", stream.most_per_subject},
                  {"max_age", oldest_age_ns(&view)}};
    char numbers[ARRAY_COUNT(limits)][NUMBER_TEXT_BYTES];
    struct edit edits[ARRAY_COUNT(limits)];
    size_t count = 0;
    for (size_t i = 0; i < ARRAY_COUNT(limits); i++) {
        uint64_t has = json_u64(view.config.raw, limits[i].name);
        uint64_t wanted = json_u64(owners, limits[i].name);
        if (wanted > 0 && (has == 0 || has > wanted) && limits[i].used > wanted) {
            number_print_u64(numbers[i], has);
            edits[count++] = (struct edit){limits[i].name, has > 0 ? numbers[i] : NULL};
        }
    }
    return edit_object(owners.text, owners.length, edits, count, out, err);
}

const char *promoted_find_difference(struct json_span owners, struct json_span config)
{
    const char *name = NULL;
    for (size_t i = 0; (name = setting_stream_field(SETTING_READ_BACK, i)) != NULL; i++) {
        if (json_u64(owners, name) != json_u64(config, name) ||
            json_is_true(owners, name) != json_is_true(config, name)) {
            break;
        }
    }
    return name;
}
