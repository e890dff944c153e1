/*
 * copy_message.c - the headers of a copied message.
 *
 * Rules: storage directives are dropped from a copy: a rollup would delete newer messages, an
 *        expected sequence no longer holds, and a batch no longer exists. From 2.15 on, servers
 *        also refuse a client's message with Nats-Stream-Source. Nats-Trace-Dest would have the
 *        servers publish to a subject that the message chooses. Nats-Counter-Sources would put an
 *        aggregate counter's record of its sources back to an earlier one.
 * See:   docs/guide/reconcile.md "Reconcile"; tests/unit/actions/reconcile/test_copy_message.c
 */
#include "copy_message.h"

#include <inttypes.h>
#include <stdckdint.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/carry.h"

#define PREFIX_BYTES 12 /* "NATS/1.0\r\n", and an empty line */
#define BETWEEN_BYTES 4 /* ": " and "\r\n" of a header */

void copy_make_id(const char *stream, uint64_t seq, char out[COPY_ID_BYTES])
{
    (void)snprintf(out, COPY_ID_BYTES, "recon:%s:%" PRIu64, stream, seq);
}

bool copy_leaves_out(const char *name)
{
    static const char *const names[] = {
        "Nats-Stream-Source", "Nats-Rollup", "Nats-Msg-Size", "Nats-Counter-Sources", COPY_OF,
        COPY_CONFLICT_MARK,   CARRY_MOVED};
    static const char *const families[] = {"Nats-Expected-", "Nats-Batch-", "Nats-Trace-"};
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
        bytes += copy_leaves_out(name) ? 0 : strlen(name) + strlen(value) + BETWEEN_BYTES;
    }
    return most_bytes == 0 || bytes <= most_bytes;
}

size_t copy_wire_bytes(const struct strbuf *headers, size_t payload_bytes)
{
    const struct stream_message packed = {.headers = headers->text,
                                          .header_bytes = headers->length};
    const char *name = NULL, *value = NULL;
    size_t bytes = headers->length > 0 ? PREFIX_BYTES : 0;
    for (size_t at = 0; stream_message_next(&packed, &at, &name, &value);) {
        bytes += strlen(name) + strlen(value) + BETWEEN_BYTES;
    }
    return bytes + payload_bytes;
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

/* The server appends the size to the headers, which may have one already. */
struct stream_message copy_without_payload(const struct stream_message *message)
{
    struct stream_message stored = *message;
    const char *name = NULL, *value = NULL;
    uint64_t size = 0;
    for (size_t at = 0; stream_message_next(message, &at, &name, &value);) {
        if (message->length == 0 && strcasecmp(name, "Nats-Msg-Size") == 0 &&
            number_parse_u64(value, strlen(value), &size)) {
            stored.length = (size_t)size;
            stored.body = size > 0 ? NULL : "";
        }
    }
    return stored;
}

void copy_put_header(struct strbuf *out, const char *name, const char *value)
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
        if (!copy_leaves_out(name) && !(is_renamed && strcasecmp(name, COPY_ID) == 0)) {
            copy_put_header(out, name, value);
        }
    }
    if ((is_renamed || stream_message_header(message, COPY_ID) == NULL) &&
        copy_has_room(message, stream, most_bytes)) {
        copy_make_id(stream, message->seq, id);
        copy_put_header(out, COPY_ID, id);
    }
}

int64_t copy_expires_ns(const struct stream_message *message, int64_t max_age_ns)
{
    const char *ttl = stream_message_header(message, COPY_TTL);
    int64_t life_ns = 0, seconds = 0, expires_ns = 0;
    if (ttl != NULL && strcasecmp(ttl, "never") == 0) {
        return 0;
    }
    if (ttl != NULL && number_parse_i64(ttl, strlen(ttl), &seconds)) {
        life_ns = seconds > 0 && seconds < INT64_MAX / NS_PER_S ? seconds * NS_PER_S : 0;
    } else if (ttl != NULL && !duration_parse(ttl, strlen(ttl), &life_ns)) {
        life_ns = 0;
    }
    life_ns = life_ns == 0 || (max_age_ns > 0 && max_age_ns < life_ns) ? max_age_ns : life_ns;
    return life_ns > 0 && !ckd_add(&expires_ns, message->at_ns, life_ns) ? expires_ns : 0;
}

bool copy_make_republished_id(const struct stream_message *message, char out[COPY_ID_BYTES])
{
    const char *stream = stream_message_header(message, "Nats-Stream");
    const char *number = stream_message_header(message, "Nats-Sequence");
    uint64_t seq = 0;
    if (stream == NULL || number == NULL || stream_message_header(message, COPY_ID) != NULL ||
        !number_parse_u64(number, strlen(number), &seq)) {
        return false;
    }
    copy_make_id(stream, seq, out);
    return true;
}

/* An application may pass a message's headers on, so the header counts only under the sequence that it names. */
uint64_t copy_moved_from(const struct stream_message *message)
{
    const char *value = stream_message_header(message, CARRY_MOVED);
    const char *space = value != NULL ? strchr(value, ' ') : NULL;
    uint64_t from = 0, to = 0;
    bool is_read = space != NULL && number_parse_u64(value, (size_t)(space - value), &from) &&
                   number_parse_u64(space + 1, strlen(space + 1), &to);
    return is_read && to == message->seq && from < to ? from : 0;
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
