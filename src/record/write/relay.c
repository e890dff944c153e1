/*
 * relay.c - the queue from the loop thread to the writer thread.
 *
 * How:   messages are concatenated in one growing buffer, which the writer takes by a swap.
 * Rules: the queue itself is unbounded: recorder.c checks line_bytes before it posts.
 * See:   tests/unit/record/write/test_recorder.c
 */
#include "relay.h"

#include <string.h>
#include <time.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/system.h"
#include "farshore/base/thread.h"

#define KEPT_BYTES (256 << 10) /* a larger buffer is freed after use */
#define SMALL_BYTES (32 << 10) /* a buffer of this size is kept however little it held */

enum fs_status relay_init(struct relay *relay)
{
    memset(relay, 0, sizeof(*relay));
    strbuf_init(&relay->queue, alloc_heap());
    if (pthread_mutex_init(&relay->mutex, NULL) != 0) {
        return ST_NO_MEMORY;
    }
    if (!system_condition_init(&relay->wake)) {
        pthread_mutex_destroy(&relay->mutex);
        return ST_NO_MEMORY;
    }
    if (!system_condition_init(&relay->ended)) {
        pthread_cond_destroy(&relay->wake);
        pthread_mutex_destroy(&relay->mutex);
        return ST_NO_MEMORY;
    }
    return ST_OK;
}

void relay_destroy(struct relay *relay)
{
    pthread_cond_destroy(&relay->ended);
    pthread_cond_destroy(&relay->wake);
    pthread_mutex_destroy(&relay->mutex);
    strbuf_destroy(&relay->queue);
}

static struct timespec to_timespec(int64_t until_ns)
{
    return (struct timespec){.tv_sec = (time_t)(until_ns / NS_PER_S),
                             .tv_nsec = until_ns % NS_PER_S};
}

void relay_end(struct relay *relay)
{
    LOCK_SCOPE(&relay->mutex);
    relay->has_ended = true;
    pthread_cond_signal(&relay->ended);
}

bool relay_await_end(struct relay *relay, int64_t until_ns)
{
    const struct timespec end = to_timespec(until_ns);
    LOCK_SCOPE(&relay->mutex);
    while (!relay->has_ended && pthread_cond_timedwait(&relay->ended, &relay->mutex, &end) == 0) {
    }
    return relay->has_ended;
}

bool relay_post(struct relay *relay, const struct message *message, const char *bytes)
{
    LOCK_SCOPE(&relay->mutex);
    size_t length = relay->queue.length;
    strbuf_put_bytes(&relay->queue, (const char *)message, sizeof(*message));
    strbuf_put_bytes(&relay->queue, bytes, message->bytes);
    bool is_put = !relay->queue.has_failed;
    if (!is_put) {
        relay->queue.length = length;
        relay->queue.has_failed = false;
    } else if (message->kind == MESSAGE_LINES) {
        relay->line_bytes += message->bytes;
    }
    if (message->kind != MESSAGE_INCIDENT) {
        pthread_cond_signal(&relay->wake);
    }
    return is_put;
}

bool relay_give(struct relay *relay, const struct message *message, struct strbuf *bytes)
{
    pthread_mutex_lock(&relay->mutex);
    struct strbuf *queue = &relay->queue;
    size_t before = queue->length + sizeof(*message);
    bool is_moved = bytes->length > before && strbuf_reserve(bytes, before);
    if (is_moved) {
        memmove(bytes->text + before, bytes->text, bytes->length + 1);
        memcpy(bytes->text, queue->text, queue->length);
        memcpy(bytes->text + queue->length, message, sizeof(*message));
        bytes->length += before;
        struct strbuf old = *queue;
        *queue = *bytes;
        *bytes = old;
        pthread_cond_signal(&relay->wake);
    }
    pthread_mutex_unlock(&relay->mutex);
    bool is_put = is_moved || relay_post(relay, message, bytes->text);
    strbuf_destroy(bytes);
    return is_put;
}

void relay_recycle(struct strbuf *buffer)
{
    bool is_oversized = buffer->capacity > SMALL_BYTES && buffer->length < buffer->capacity / 8;
    if (is_oversized || buffer->capacity > KEPT_BYTES) {
        strbuf_destroy(buffer);
    }
    strbuf_reset(buffer);
}

void relay_take(struct relay *relay, struct strbuf *into, int64_t until_ns)
{
    const struct timespec end = to_timespec(until_ns);
    relay_recycle(into);
    LOCK_SCOPE(&relay->mutex);
    while (relay->queue.length == 0) {
        int outcome = until_ns == INT64_MAX
                          ? pthread_cond_wait(&relay->wake, &relay->mutex)
                          : pthread_cond_timedwait(&relay->wake, &relay->mutex, &end);
        if (outcome != 0) {
            break;
        }
    }
    struct strbuf taken = relay->queue;
    relay->queue = *into;
    *into = taken;
}

bool relay_next(const struct strbuf *taken, size_t *at, struct message *message, const char **bytes)
{
    if (*at >= taken->length) {
        return false;
    }
    memcpy(message, taken->text + *at, sizeof(*message));
    *bytes = taken->text + *at + sizeof(*message);
    *at += sizeof(*message) + message->bytes;
    return true;
}
