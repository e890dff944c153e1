/*
 * state_value.c - encode and decode the values of the bucket FARSHORE_STATE.
 *
 * Why:   a server accepts messages of 1 MB or less, and a deployment may have thousands of origins.
 *        Other programs must be able to read the values with any JSON reader.
 * Rules: input is untrusted: it is bounded and cleaned, and only handover events reach the sink.
 * See:   docs/develop/stored-formats.md "State bucket"; tests/unit/feeds/kv/test_state_value.c;
 *        tests/fuzz/fuzz_feeds_state.c
 */
#include "state_value.h"

#include <stdlib.h>
#include <string.h>

#include "farshore/core/events/event_codec.h"
#include "farshore/core/events/handover.h"
#include "farshore/core/util/json_out.h"

#define HEAD_BYTES 512 /* longest head */

/* ---- writing ---- */

void state_parts_begin(struct state_parts *parts, size_t limit)
{
    for (size_t i = 0; i < parts->count; i++) {
        strbuf_reset(&parts->texts[i]);
    }
    for (size_t i = parts->count; i < STATE_PARTS_MOST; i++) {
        if (parts->texts[i].alloc == NULL) {
            strbuf_init(&parts->texts[i], alloc_heap());
        }
    }
    parts->limit = limit > 2 * HEAD_BYTES ? limit - HEAD_BYTES : HEAD_BYTES;
    parts->count = 0;
    parts->lost = 0;
}

void state_parts_end(struct state_parts *parts)
{
    for (size_t i = 0; i < STATE_PARTS_MOST; i++) {
        if (parts->texts[i].alloc != NULL) {
            strbuf_destroy(&parts->texts[i]);
        }
    }
    memset(parts, 0, sizeof(*parts));
}

void state_parts_put(struct state_parts *parts, const char *line, size_t length)
{
    struct strbuf *last = parts->count > 0 ? &parts->texts[parts->count - 1] : NULL;
    if (last == NULL || last->length + length > parts->limit) {
        if (length > parts->limit || parts->count == STATE_PARTS_MOST) {
            parts->lost++;
            return;
        }
        last = &parts->texts[parts->count++];
    }
    strbuf_put_bytes(last, line, length);
}

static void put_event(void *context, const struct event *event)
{
    struct state_parts *parts = context;
    TEXT_BUF(line);
    event_encode(event, &line);
    strbuf_put_char(&line, '\n');
    if (line.has_failed) {
        parts->lost++;
    } else {
        state_parts_put(parts, line.text, line.length);
    }
}

struct event_sink state_parts_sink(struct state_parts *parts)
{
    return (struct event_sink){parts, put_event};
}

void state_parts_print(const struct state_parts *parts, size_t part, const struct state_head *head,
                       struct strbuf *out)
{
    struct json_out json = json_out_object(out);
    json_text(&json, "type", "state_part");
    json_int(&json, "format", STATE_FORMAT);
    json_uint(&json, "part", part + 1);
    json_uint(&json, "parts", parts->count > 0 ? parts->count : 1);
    json_int(&json, "at_ns", head->at_ns);
    json_int(&json, "started_ns", head->started_ns);
    json_text(&json, "writer", head->writer);
    if (head->has_server_time) {
        json_bool(&json, "has_server_time", true);
    }
    json_close(&json, '}');
    strbuf_put_char(out, '\n');
    if (part < parts->count) {
        strbuf_put_bytes(out, parts->texts[part].text, parts->texts[part].length);
        out->has_failed = out->has_failed || parts->texts[part].has_failed;
    }
}

/* ---- reading ---- */

static const struct json_field head_fields[] = {
    {"format", JSON_AS_I64(struct state_head, format)},
    {"part", JSON_AS_I64(struct state_head, part)},
    {"parts", JSON_AS_I64(struct state_head, parts)},
    {"at_ns", JSON_AS_I64(struct state_head, at_ns)},
    {"started_ns", JSON_AS_I64(struct state_head, started_ns)},
    {"writer", JSON_AS_TEXT(struct state_head, writer)},
    {"has_server_time", JSON_AS_BOOL(struct state_head, has_server_time)},
    {0},
};

enum fs_status state_read_head(const char *text, size_t length, struct state_head *head,
                               const char **body, struct err *err)
{
    const char *end = length > 0 ? memchr(text, '\n', length) : NULL;
    memset(head, 0, sizeof(*head));
    if (end == NULL || end - text > HEAD_BYTES) {
        return err_set(err, ST_INVALID, "missing header");
    }
    struct json_span line = json_span(text, (size_t)(end - text));
    if (!json_decode(line, head_fields, head) || !json_is_text(line, "type", "state_part")) {
        return err_set(err, ST_INVALID, "missing header");
    }
    if (head->format != STATE_FORMAT) {
        return err_set(err, ST_UNSUPPORTED, "format %lld: written by a newer farshore",
                       (long long)head->format);
    }
    if (head->part < 1 || head->parts < head->part || head->parts > STATE_PARTS_MOST) {
        return err_set(err, ST_INVALID, "part %lld of %lld", (long long)head->part,
                       (long long)head->parts);
    }
    *body = end + 1;
    return ST_OK;
}

enum fs_status state_read_body(const char *body, size_t length, int64_t passed_ns,
                               const struct event_sink *out, int64_t *unread)
{
    AUTO_FREE struct event_texts *texts =
        malloc(sizeof(*texts)); /* too large for a library's thread */
    const char *end = body + length;
    int64_t passed_over = 0;
    if (texts == NULL) {
        return ST_NO_MEMORY;
    }
    while (body < end) {
        struct event event;
        const char *feed = memchr(body, '\n', (size_t)(end - body));
        const char *next = feed != NULL ? feed + 1 : end;
        size_t line_bytes = (size_t)((feed != NULL ? feed : end) - body);
        if (event_decode(body, line_bytes, &event, texts, NULL) == ST_OK &&
            hand_over_age(&event, passed_ns)) {
            out->put(out->context, &event);
        } else {
            passed_over++;
        }
        body = next;
    }
    if (unread != NULL) {
        *unread = passed_over;
    }
    return ST_OK;
}
