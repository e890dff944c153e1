/*
 * stream_message.c - a stream's message, and its line in an export.
 *
 * See:   tests/unit/actions/reconcile/test_copy_message.c
 */
#include "farshore/core/util/stream_message.h"

#include <string.h>

#include "farshore/base/base64.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/util/json_out.h"

bool stream_message_next(const struct stream_message *message, size_t *at, const char **name,
                         const char **value)
{
    if (*at >= message->header_bytes) {
        return false;
    }
    *name = message->headers + *at;
    *value = *name + strlen(*name) + 1;
    *at += strlen(*name) + strlen(*value) + 2;
    return true;
}

static void put_base64(struct strbuf *out, const char *bytes, size_t count)
{
    strbuf_put_char(out, '"');
    base64_put(out, bytes, count, BASE64_STANDARD);
    strbuf_put_char(out, '"');
}

/* Write clean text as a JSON string and anything else as base64, so that no byte is lost. */
static void put_text(struct strbuf *out, const char *text)
{
    size_t length = strlen(text);
    if (text_is_clean(text, length)) {
        strbuf_put_json(out, text);
    } else {
        strbuf_put(out, "{\"base64\":");
        put_base64(out, text, length);
        strbuf_put_char(out, '}');
    }
}

void stream_message_put_time(struct strbuf *out, int64_t at_ns)
{
    char text[DURATION_TEXT_BYTES];
    size_t length = time_print_iso(text, at_ns); /* "…44.123Z" */
    strbuf_put_char(out, '"');
    strbuf_put_bytes(out, text, length - 1);
    for (int64_t unit = NS_PER_MS / 10; unit > 0; unit /= 10) {
        strbuf_put_char(out, (char)('0' + at_ns / unit % 10));
    }
    strbuf_put(out, "Z\"");
}

void stream_message_put_line(const struct stream_message *message, struct strbuf *out)
{
    const char *name = NULL, *value = NULL;
    struct json_out json = json_out_object(out);
    json_uint(&json, "seq", message->seq);
    stream_message_put_time(json_out_key(&json, "time"), message->at_ns);
    put_text(json_out_key(&json, "subject"), message->subject);
    json_open(&json, "headers", '[');
    for (size_t at = 0; stream_message_next(message, &at, &name, &value);) {
        json_open(&json, NULL, '[');
        put_text(json_out_key(&json, NULL), name);
        put_text(json_out_key(&json, NULL), value);
        json_close(&json, ']');
    }
    json_close(&json, ']');
    put_base64(json_out_key(&json, "data"), message->body, message->length);
    json_close(&json, '}');
    strbuf_put_char(out, '\n');
}
