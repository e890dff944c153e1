/*
 * promoted.c - read and write the record of a promotion across JetStream domains.
 *
 * See:   include/farshore/core/promoted.h; tests/unit/core/parse/test_promoted.c
 */
#include "farshore/core/promoted.h"

#include "farshore/core/json_out.h"

#define RECORD_BYTES 2048
#define SEQ_MOST (UINT64_C(1) << 62) /* so that no sum of two sequences overflows */

static bool read_name(struct json_span record, const char *key, char out[STREAM_NAME_BYTES])
{
    return json_get_text(record, key, out, STREAM_NAME_BYTES) && out[0] != '\0';
}

bool promoted_read(struct json_span config, struct promoted *out)
{
    char text[RECORD_BYTES];
    struct json_span value = json_member(json_get(config, "metadata"), PROMOTED_KEY);
    bool is_there = json_get_text(value, "", text, sizeof(text));
    struct json_span record = json_span_text(is_there ? text : NULL);
    *out = (struct promoted){0};
    if (is_there && json_is_valid(record) && read_name(record, "from", out->from) &&
        read_name(record, "origin", out->origin) && json_get_u64(record, "seq", &out->seq) &&
        out->seq < SEQ_MOST && json_get_i64(record, "at", &out->at_ns) && out->at_ns >= 0) {
        return true;
    }
    *out = (struct promoted){0};
    return false;
}

void promoted_put(const struct promoted *record, struct strbuf *out)
{
    struct json_out json = json_out_object(out);
    json_text(&json, "from", record->from);
    json_text(&json, "origin", record->origin);
    json_uint(&json, "seq", record->seq);
    json_int(&json, "at", record->at_ns);
    json_close(&json, '}');
}

void promoted_put_value(const struct promoted *record, struct strbuf *out)
{
    struct strbuf text;
    strbuf_init(&text, out->alloc);
    promoted_put(record, &text);
    strbuf_put_json(out, text.text);
    out->has_failed = out->has_failed || text.has_failed;
    strbuf_destroy(&text);
}
