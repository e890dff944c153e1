/*
 * nats_publish.c - a message in a connection's send queue.
 *
 * How:   the caller's message is copied into one flat struct, which the owner thread sends later. A
 *        long body, which is rare, is allocated separately.
 * Rules: a message that does not fit is refused, because a truncated header would change its
 *        meaning.
 * See:   src/net/nats/nats_conn.c; tests/unit/net/nats/test_nats_publish.c
 */
#include "nats_publish.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"

#define QUEUE_AGE_NS NS_PER_S

static bool put(char *room, size_t room_bytes, size_t *used, const char *text)
{
    size_t bytes = strlen(text) + 1;
    if (bytes > room_bytes - *used) {
        return false;
    }
    memcpy(room + *used, text, bytes);
    *used += bytes;
    return true;
}

/* Most bodies are short, and need no allocation. */
static bool put_body(struct publish *out, const char *body, size_t bytes)
{
    out->body_bytes = bytes;
    out->body[0] = '\0';
    if (bytes < sizeof(out->body)) {
        memcpy(out->body, body, bytes);
        out->body[bytes] = '\0';
        return true;
    }
    out->large = bytes < NATS_BODY_MOST_BYTES ? malloc(bytes + 1) : NULL;
    if (out->large != NULL) {
        memcpy(out->large, body, bytes);
        out->large[bytes] = '\0';
    }
    return out->large != NULL;
}

/* A stored message may exceed the fixed buffers, so it is held as a natsMsg. */
static bool put_whole(struct publish *out, const struct nats_outgoing *message)
{
    natsMsg *msg = NULL;
    natsStatus status = message->body_bytes > INT_MAX
                            ? NATS_INVALID_ARG
                            : natsMsg_Create(&msg, message->subject, message->reply, message->body,
                                             (int)message->body_bytes);
    for (size_t i = 0; i < message->header_count && status == NATS_OK; i++) {
        status = natsMsgHeader_Set(msg, message->headers[i].name, message->headers[i].value);
    }
    for (size_t at = 0; at < message->packed_bytes && status == NATS_OK;) {
        const char *name = message->packed + at;
        const char *value = name + strlen(name) + 1;
        status = natsMsgHeader_Add(msg, name, value);
        at += strlen(name) + strlen(value) + 2;
    }
    if (status != NATS_OK) {
        natsMsg_Destroy(msg);
        return false;
    }
    out->whole = msg;
    return true;
}

bool publish_fill(struct publish *out, const struct nats_outgoing *message)
{
    size_t used = 0;
    bool is_whole = message->packed != NULL;
    if ((!is_whole && strlen(message->subject) >= sizeof(out->subject)) ||
        (message->reply != NULL && strlen(message->reply) >= sizeof(out->reply))) {
        return false;
    }
    out->queued_ns = clock_mono_ns();
    out->order = message->order;
    out->copies = message->copies;
    out->has_reply = message->reply != NULL;
    text_copy(out->reply, sizeof(out->reply), message->reply);
    out->large = NULL;
    out->whole = NULL;
    out->body_bytes = message->body_bytes;
    if (is_whole) {
        return put_whole(out, message);
    }
    for (size_t i = 0; i < message->header_count; i++) {
        if (!put(out->headers, sizeof(out->headers), &used, message->headers[i].name) ||
            !put(out->headers, sizeof(out->headers), &used, message->headers[i].value)) {
            return false;
        }
    }
    out->header_count = message->header_count;
    text_copy(out->subject, sizeof(out->subject), message->subject);
    const char *body = message->body != NULL ? message->body : "";
    return put_body(out, body, message->body_bytes > 0 ? message->body_bytes : strlen(body));
}

void publish_free(struct publish *publish)
{
    free(publish->large);
    natsMsg_Destroy(publish->whole);
    publish->large = NULL;
    publish->whole = NULL;
}

bool publish_is_stale(const struct publish *publish, uint64_t broken_order)
{
    return clock_mono_ns() - publish->queued_ns > QUEUE_AGE_NS ||
           (publish->order != 0 && publish->order == broken_order);
}

void publish_note_dropped(const struct publish *publish, uint64_t *broken_order)
{
    *broken_order = publish->order != 0 ? publish->order : *broken_order;
}

bool publish_queue_put(struct publish_queue *queue, struct publish *publish)
{
    bool is_transfer = publish->order != 0 || publish->whole != NULL || publish->copies > 0;
    if (queue->count >= PUBLISH_QUEUE_SHORT &&
        (is_transfer || queue->count == PUBLISH_QUEUE_MOST ||
         (publish->large != NULL &&
          queue->body_bytes + publish->body_bytes > PUBLISH_QUEUE_BYTES))) {
        return false;
    }
    publish->next = NULL;
    *(queue->last != NULL ? &queue->last->next : &queue->first) = publish;
    queue->last = publish;
    queue->count++;
    queue->body_bytes += publish->body_bytes;
    return true;
}

struct publish *publish_queue_take(struct publish_queue *queue)
{
    struct publish *publish = queue->first;
    if (publish != NULL) {
        queue->first = publish->next;
        queue->last = queue->first != NULL ? queue->last : NULL;
        queue->count--;
        queue->body_bytes -= publish->body_bytes;
    }
    return publish;
}

natsStatus publish_send(natsConnection *handle, const struct publish *publish)
{
    natsMsg *msg = NULL;
    const char *at = publish->headers;
    if (publish->whole != NULL) {
        return natsConnection_PublishMsg(handle, publish->whole);
    }
    const char *body = publish->large != NULL ? publish->large : publish->body;
    if (publish->copies > 0) {
        natsStatus status = NATS_OK;
        for (size_t i = 0; i < publish->copies && status == NATS_OK; i++) {
            status =
                natsConnection_Publish(handle, publish->subject, body, (int)publish->body_bytes);
        }
        return status;
    }
    if (publish->header_count == 0 && publish->has_reply) {
        return natsConnection_PublishRequest(handle, publish->subject, publish->reply, body,
                                             (int)publish->body_bytes);
    }
    natsStatus status =
        natsMsg_Create(&msg, publish->subject, publish->has_reply ? publish->reply : NULL, body,
                       (int)publish->body_bytes);
    for (size_t i = 0; i < publish->header_count && status == NATS_OK; i++) {
        const char *value = at + strlen(at) + 1;
        status = natsMsgHeader_Set(msg, at, value);
        at = value + strlen(value) + 1;
    }
    if (status == NATS_OK) {
        status = natsConnection_PublishMsg(handle, msg);
    }
    natsMsg_Destroy(msg);
    return status;
}

/* ---- received messages ---- */

static void put_text(char *room, size_t room_bytes, size_t *used, const char *text)
{
    size_t bytes = strlen(text) + 1;
    if (*used + bytes <= room_bytes) {
        memcpy(room + *used, text, bytes);
    }
    *used += bytes;
}

size_t nats_message_headers(const struct nats_message *message, char *room, size_t room_bytes)
{
    const char **names = NULL;
    int name_count = 0;
    size_t used = 0;
    natsStatus status = message->whole == NULL
                            ? NATS_NOT_FOUND
                            : natsMsgHeader_Keys(message->whole, &names, &name_count);
    if (status != NATS_OK) {
        return status == NATS_NOT_FOUND ? 0 : SIZE_MAX;
    }
    for (int i = 0; i < name_count && status == NATS_OK; i++) {
        AUTO_FREE const char **values = NULL;
        int value_count = 0;
        status = natsMsgHeader_Values(message->whole, names[i], &values, &value_count);
        for (int k = 0; k < value_count && status == NATS_OK; k++) {
            put_text(room, room_bytes, &used, names[i]);
            put_text(room, room_bytes, &used, values[k] != NULL ? values[k] : "");
        }
    }
    free((void *)names);
    return status == NATS_OK ? used : SIZE_MAX;
}
