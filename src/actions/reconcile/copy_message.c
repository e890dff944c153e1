/*
 * copy_message.c - the headers of a copied message, and the JSON line of an exported one.
 *
 * Rules: storage directives are dropped from a copy: a rollup would delete newer messages, an
 *        expected sequence no longer holds, and a batch no longer exists. From 2.15 on, servers
 *        also refuse a client's message with Nats-Stream-Source.
 * See:   docs/OPERATIONS.md "Reconcile"; tests/unit/actions/reconcile/test_copy_message.c
 */
#include "copy_message.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/json_out.h"

#define PREFIX_BYTES 12 /* "NATS/1.0\r\n", and an empty line */
#define BETWEEN_BYTES 4 /* ": " and "\r\n" of a header */

void copy_make_id(const char *stream, uint64_t seq, char out[COPY_ID_BYTES])
{
    (void)snprintf(out, COPY_ID_BYTES, "recon:%s:%" PRIu64, stream, seq);
}

static bool is_left_out(const char *name)
{
    static const char *const names[] = {"Nats-Stream-Source", "Nats-Rollup", "Nats-Msg-Size"};
    static const char *const families[] = {"Nats-Expected-", "Nats-Batch-"};
    for (size_t i = 0; i < ARRAY_COUNT(names); i++) {
        if (strcasecmp(name, names[i]) == 0) {
            return true;
        }
    }
    for (size_t i = 0; i < ARRAY_COUNT(families); i++) {
        if (strncasecmp(name, families[i], strlen(families[i])) == 0) {
            return true;
        }
    }
    return false;
}

bool copy_has_room(const struct stream_message *message, const char *stream, size_t most_bytes)
{
    char id[COPY_ID_BYTES];
    const char *name = NULL, *value = NULL;
    copy_make_id(stream, message->seq, id);
    size_t bytes = PREFIX_BYTES + message->length + strlen(COPY_ID) + strlen(id) + BETWEEN_BYTES;
    for (size_t at = 0; stream_message_next(message, &at, &name, &value);) {
        bytes += is_left_out(name) ? 0 : strlen(name) + strlen(value) + BETWEEN_BYTES;
    }
    return most_bytes == 0 || bytes <= most_bytes;
}

uint64_t copy_size(const struct stream_message *message)
{
    const char *reported = stream_message_header(message, "Nats-Msg-Size");
    uint64_t size = 0;
    return message->length == 0 && reported != NULL &&
                   number_parse_u64(reported, strlen(reported), &size)
               ? size
               : message->length;
}

static void put_header(struct strbuf *out, const char *name, const char *value)
{
    strbuf_put_bytes(out, name, strlen(name) + 1);
    strbuf_put_bytes(out, value, strlen(value) + 1);
}

void copy_put_headers(const struct stream_message *message, const char *stream, size_t most_bytes,
                      bool is_renamed, struct strbuf *out)
{
    char id[COPY_ID_BYTES];
    const char *name = NULL, *value = NULL;
    for (size_t at = 0; stream_message_next(message, &at, &name, &value);) {
        if (!is_left_out(name) && !(is_renamed && strcasecmp(name, COPY_ID) == 0)) {
            put_header(out, name, value);
        }
    }
    if ((is_renamed || stream_message_header(message, COPY_ID) == NULL) &&
        copy_has_room(message, stream, most_bytes)) {
        copy_make_id(stream, message->seq, id);
        put_header(out, COPY_ID, id);
    }
}

bool copy_is_by_server(const struct stream_message *message)
{
    return stream_message_header(message, COPY_MARKER) != NULL ||
           stream_message_header(message, "Nats-Scheduler") != NULL;
}

bool copy_is_sourced(const struct stream_message *message)
{
    return stream_message_header(message, "Nats-Stream-Source") != NULL;
}

/* ---- JSON ---- */

static void put_base64(struct strbuf *out, const char *bytes, size_t count)
{
    static const char digits[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
    strbuf_put_char(out, '"');
    for (size_t i = 0; i < count; i += 3) {
        unsigned bits = (unsigned)(unsigned char)bytes[i] << 16;
        bits |= i + 1 < count ? (unsigned)(unsigned char)bytes[i + 1] << 8 : 0;
        bits |= i + 2 < count ? (unsigned)(unsigned char)bytes[i + 2] : 0;
        const char four[4] = {digits[bits >> 18], digits[bits >> 12 & 63],
                              i + 1 < count ? digits[bits >> 6 & 63] : '=',
                              i + 2 < count ? digits[bits & 63] : '='};
        strbuf_put_bytes(out, four, 4);
    }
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

/* With nanoseconds, as streams store it. */
static void put_time(struct strbuf *out, int64_t at_ns)
{
    char text[DURATION_TEXT_BYTES];
    size_t length = time_print_iso(text, at_ns); /* "…44.123Z" */
    strbuf_printf(out, "\"%.*s%06dZ\"", (int)length - 1, text, (int)(at_ns % NS_PER_MS));
}

void copy_put_line(const struct stream_message *message, struct strbuf *out)
{
    const char *name = NULL, *value = NULL;
    struct json_out json = json_out_object(out);
    json_uint(&json, "seq", message->seq);
    put_time(json_out_key(&json, "time"), message->at_ns);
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
