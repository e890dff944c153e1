/*
 * loop_queue.c - carry events from other threads to the loop thread.
 *
 * How:   a batch is one block: events first, then their strings. Batches wait in a list under one
 *        mutex; ev_async wakes the loop, which drains it within a time budget. A writer holds
 *        `turn` from its first post to its end, so that one reply's events stay together.
 * Rules: only loop_queue_put/call/writer_* may be called off the loop thread. Lock turn before mutex.
 * See:   loop_queue.h for the limits; docs/develop/architecture.md "Threads"; tests/unit/net/loop/test_loop_queue.c
 */
#include "farshore/net/loop_queue.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <ev.h>

#include "farshore/base/assert.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/system.h"
#include "farshore/base/thread.h"
#include "farshore/core/events/event_table.h"

#define DEFAULT_BYTES ((size_t)8 << 20)
#define DEFAULT_BATCHES 1024
#define FIRST_EVENTS 24
#define FIRST_TEXT_BYTES ((size_t)6 << 10)
#define NEXT_EVENTS 64
#define NEXT_TEXT_BYTES ((size_t)12 << 10)
#define EVENTS_PER_CHECK 16 /* between two reads of the clock */

struct loop_queue_batch {
    struct loop_queue_batch *next;
    size_t bytes; /* of the whole block */
    size_t count;
    size_t capacity;
    bool is_state; /* holds an event that is never repeated */
    char *text;
    size_t text_used;
    size_t text_bytes;
    struct loop_queue_message message;
    alignas(max_align_t) unsigned char data[LOOP_QUEUE_DATA_BYTES]; /* of the message */
    struct event events[];
};

struct loop_queue {
    struct loop_queue_options options;
    struct ev_async async;
    struct ev_timer gathering;
    atomic_bool is_woken; /* the loop will deliver without another wake-up */

    pthread_mutex_t turn; /* held by the writer whose reply fills several batches */
    /* Held while a writer wakes the loop, which then does not wait for `mutex`. Stopping takes both. */
    pthread_mutex_t waking;

    pthread_mutex_t mutex; /* guards the rest down to the blank line */
    pthread_cond_t has_room;
    struct loop_queue_batch *first;
    struct loop_queue_batch *last;
    size_t batches;
    size_t bytes;
    size_t most_bytes;
    int64_t dropped;
    bool is_stopped;

    struct loop_queue_batch *current; /* loop thread: being delivered */
    size_t position;
    bool is_behind; /* the last turn used up its budget */
    int64_t dropped_reported;
    struct loop_queue_figures figures;
};

/* ---- loop thread ---- */

static struct loop_queue_batch *take_batch(struct loop_queue *loop_queue, int64_t *dropped)
{
    LOCK_SCOPE(&loop_queue->mutex);
    struct loop_queue_batch *batch = loop_queue->first;
    if (batch != NULL) {
        loop_queue->first = batch->next;
        loop_queue->last = loop_queue->first == NULL ? NULL : loop_queue->last;
        loop_queue->batches--;
    }
    *dropped = loop_queue->dropped;
    return batch;
}

static void finish_batch(struct loop_queue *loop_queue)
{
    AUTO_FREE struct loop_queue_batch *batch = loop_queue->current;
    loop_queue->current = NULL;
    LOCK_SCOPE(&loop_queue->mutex);
    loop_queue->bytes -= batch->bytes;
    pthread_cond_broadcast(&loop_queue->has_room);
}

static void report_drops(struct loop_queue *loop_queue, int64_t dropped)
{
    if (dropped == loop_queue->dropped_reported) {
        return;
    }
    struct event event = {
        .type = EVT_DROP,
        .u.drop = {.where = "thread bridge", .count = dropped - loop_queue->dropped_reported}};
    loop_queue->dropped_reported = dropped;
    loop_queue->options.sink.put(loop_queue->options.sink.context, &event);
}

/* Deliver the current batch; false when the time budget is used up. */
static bool deliver_batch(struct loop_queue *loop_queue, int64_t deadline_ns)
{
    struct loop_queue_batch *batch = loop_queue->current;
    while (loop_queue->position < batch->count) {
        loop_queue->options.sink.put(loop_queue->options.sink.context,
                                     &batch->events[loop_queue->position]);
        loop_queue->position++;
        loop_queue->figures.events++;
        if (loop_queue->position % EVENTS_PER_CHECK == 0 && clock_mono_ns() >= deadline_ns) {
            return false;
        }
    }
    if (batch->message.call != NULL) {
        batch->message.data = batch->data;
        batch->message.call(batch->message.context, &batch->message);
    }
    finish_batch(loop_queue);
    return clock_mono_ns() < deadline_ns;
}

static void deliver(struct loop_queue *loop_queue)
{
    ev_timer_stop(loop_queue->options.loop, &loop_queue->gathering);
    atomic_store(&loop_queue->is_woken, false);
    loop_queue->is_behind = false;
    int64_t began_ns = clock_mono_ns();
    int64_t deadline_ns = began_ns + loop_queue->options.budget_ns;
    int64_t dropped = loop_queue->dropped_reported;
    for (;;) {
        if (loop_queue->current == NULL) {
            loop_queue->current = take_batch(loop_queue, &dropped);
            loop_queue->position = 0;
        }
        if (loop_queue->current == NULL) {
            break;
        }
        if (!deliver_batch(loop_queue, deadline_ns)) {
            loop_queue->is_behind = true;
            ev_async_send(loop_queue->options.loop, &loop_queue->async);
            break;
        }
    }
    report_drops(loop_queue, dropped);
    int64_t took_ns = clock_mono_ns() - began_ns;
    if (took_ns > loop_queue->figures.longest_ns) {
        loop_queue->figures.longest_ns = took_ns;
    }
}

static void on_gathered(struct ev_loop *, struct ev_timer *timer, int)
{
    deliver(timer->data);
}

static void on_wake(struct ev_loop *loop, struct ev_async *async, int)
{
    struct loop_queue *loop_queue = async->data;
    int64_t gather_ns = loop_queue->options.gather_ns;
    if (gather_ns == 0 || loop_queue->is_behind) {
        deliver(loop_queue);
    } else if (!ev_is_active(&loop_queue->gathering)) {
        ev_timer_set(&loop_queue->gathering, (double)gather_ns / (double)NS_PER_S, 0.);
        ev_timer_start(loop, &loop_queue->gathering);
    }
}

void loop_queue_hurry(struct loop_queue *loop_queue)
{
    if (loop_queue->options.gather_ns > 0 && ev_is_active(&loop_queue->async)) {
        deliver(loop_queue);
    }
}

static enum fs_status init_locks(struct loop_queue *loop_queue)
{
    if (!system_condition_init(&loop_queue->has_room)) {
        return ST_NO_MEMORY;
    }
    if (pthread_mutex_init(&loop_queue->mutex, NULL) != 0 ||
        pthread_mutex_init(&loop_queue->turn, NULL) != 0 ||
        pthread_mutex_init(&loop_queue->waking, NULL) != 0) {
        return ST_NO_MEMORY;
    }
    return ST_OK;
}

enum fs_status loop_queue_open(struct loop_queue **out, const struct loop_queue_options *options,
                               struct err *err)
{
    struct loop_queue *loop_queue = calloc(1, sizeof(*loop_queue));
    if (loop_queue == NULL) {
        return err_set(err, ST_NO_MEMORY, "bridge: no memory");
    }
    loop_queue->options = *options;
    if (options->max_bytes == 0) {
        loop_queue->options.max_bytes = DEFAULT_BYTES;
    }
    if (options->max_batches == 0) {
        loop_queue->options.max_batches = DEFAULT_BATCHES;
    }
    if (options->wait_ns == 0) {
        loop_queue->options.wait_ns = 200 * NS_PER_MS;
    }
    if (options->budget_ns == 0) {
        loop_queue->options.budget_ns = 3 * NS_PER_MS;
    }
    if (init_locks(loop_queue) != ST_OK) {
        free(loop_queue);
        return err_set(err, ST_NO_MEMORY, "bridge: cannot create a mutex");
    }
    ev_async_init(&loop_queue->async, on_wake);
    ev_init(&loop_queue->gathering, on_gathered);
    loop_queue->async.data = loop_queue->gathering.data = loop_queue;
    ev_async_start(options->loop, &loop_queue->async);
    *out = loop_queue;
    return ST_OK;
}

void loop_queue_stop(struct loop_queue *loop_queue)
{
    pthread_mutex_lock(&loop_queue->waking);
    pthread_mutex_lock(&loop_queue->mutex);
    loop_queue->is_stopped = true;
    pthread_cond_broadcast(&loop_queue->has_room);
    pthread_mutex_unlock(&loop_queue->mutex);
    pthread_mutex_unlock(&loop_queue->waking);
    ev_async_stop(loop_queue->options.loop, &loop_queue->async);
    ev_timer_stop(loop_queue->options.loop, &loop_queue->gathering);
}

void loop_queue_close(struct loop_queue *loop_queue)
{
    if (loop_queue == NULL) {
        return;
    }
    loop_queue_stop(loop_queue);
    free(loop_queue->current);
    while (loop_queue->first != NULL) {
        struct loop_queue_batch *next = loop_queue->first->next;
        free(loop_queue->first);
        loop_queue->first = next;
    }
    pthread_cond_destroy(&loop_queue->has_room);
    pthread_mutex_destroy(&loop_queue->mutex);
    pthread_mutex_destroy(&loop_queue->turn);
    pthread_mutex_destroy(&loop_queue->waking);
    free(loop_queue);
}

void loop_queue_read_figures(struct loop_queue *loop_queue, struct loop_queue_figures *out)
{
    *out = loop_queue->figures;
    LOCK_SCOPE(&loop_queue->mutex);
    out->dropped = loop_queue->dropped;
    out->most_bytes = (int64_t)loop_queue->most_bytes;
}

/* ---- other threads ---- */

/* Under the mutex. */
static bool is_full(const struct loop_queue *loop_queue, size_t bytes, size_t times)
{
    return loop_queue->batches > 0 &&
           (loop_queue->bytes + bytes > times * loop_queue->options.max_bytes ||
            loop_queue->batches >= times * loop_queue->options.max_batches);
}

/* Under the mutex: wait until the ring has room; false when it stays full. */
static bool wait_for_room(struct loop_queue *loop_queue, size_t bytes)
{
    struct timespec until;
    bool has_deadline = false;
    while (!loop_queue->is_stopped && is_full(loop_queue, bytes, 1)) {
        if (!has_deadline) {
            until = clock_after_ns(loop_queue->options.wait_ns);
            has_deadline = true;
        }
        if (pthread_cond_timedwait(&loop_queue->has_room, &loop_queue->mutex, &until) != 0) {
            return false;
        }
    }
    return !loop_queue->is_stopped;
}

/* Under the mutex. */
static void append(struct loop_queue *loop_queue, struct loop_queue_batch *batch)
{
    batch->next = NULL;
    if (loop_queue->last == NULL) {
        loop_queue->first = batch;
    } else {
        loop_queue->last->next = batch;
    }
    loop_queue->last = batch;
    loop_queue->batches++;
    loop_queue->bytes += batch->bytes;
    if (loop_queue->bytes > loop_queue->most_bytes) {
        loop_queue->most_bytes = loop_queue->bytes;
    }
}

/* Reduce a batch to its call, which must not be dropped: something may be waiting for it. */
static struct loop_queue_batch *without_events(struct loop_queue_batch *batch)
{
    struct loop_queue_batch *smaller = realloc(batch, sizeof(*batch));
    if (smaller == NULL) {
        smaller = batch; /* it stays as large as it was */
    }
    smaller->bytes = sizeof(*smaller);
    smaller->message.has_dropped_events = true;
    smaller->count = smaller->capacity = 0;
    return smaller;
}

static void wake_loop(struct loop_queue *loop_queue)
{
    if (atomic_exchange(&loop_queue->is_woken, true)) {
        return;
    }
    LOCK_SCOPE(&loop_queue->waking);
    if (!loop_queue->is_stopped) {
        ev_async_send(loop_queue->options.loop, &loop_queue->async);
    }
}

/* Put a batch into the ring or free it; false when (some of) it was dropped. */
static bool post_batch(struct loop_queue *loop_queue, struct loop_queue_batch *batch)
{
    pthread_mutex_lock(&loop_queue->mutex);
    bool has_call = batch->message.call != NULL;
    bool is_small = batch->is_state || (has_call && batch->count == 0);
    bool is_whole = is_small ? !loop_queue->is_stopped && !is_full(loop_queue, batch->bytes, 2)
                             : wait_for_room(loop_queue, batch->bytes);
    bool is_posted = is_whole;
    if (!is_whole && !loop_queue->is_stopped) {
        bool is_call_lost = has_call && is_full(loop_queue, sizeof(*batch), 2);
        loop_queue->dropped += (int64_t)batch->count + (is_call_lost ? 1 : 0);
        is_posted = has_call && !is_call_lost;
        batch = is_posted ? without_events(batch) : batch;
    }
    if (is_posted) {
        append(loop_queue, batch);
    }
    pthread_mutex_unlock(&loop_queue->mutex);
    wake_loop(loop_queue);
    if (!is_posted) {
        free(batch);
    }
    return is_whole;
}

static struct loop_queue_batch *new_batch(size_t events, size_t text_bytes)
{
    size_t bytes = sizeof(struct loop_queue_batch) + events * sizeof(struct event) + text_bytes;
    struct loop_queue_batch *batch = malloc(bytes);
    if (batch == NULL) {
        return NULL;
    }
    memset(batch, 0, offsetof(struct loop_queue_batch, data));
    batch->bytes = bytes;
    batch->capacity = events;
    batch->text = (char *)&batch->events[events];
    batch->text_bytes = text_bytes;
    return batch;
}

static void forget_recent(struct loop_queue_writer *writer)
{
    memset(writer->recent, 0, sizeof(writer->recent));
    writer->next_recent = 0;
}

static void flush(struct loop_queue_writer *writer)
{
    if (writer->batch == NULL) {
        return;
    }
    if (!writer->has_turn) {
        pthread_mutex_lock(&writer->loop_queue->turn);
        writer->has_turn = true;
    }
    if (!post_batch(writer->loop_queue, writer->batch)) {
        writer->has_dropped = true;
    }
    writer->batch = NULL;
    forget_recent(writer);
}

static void count_drop(struct loop_queue_writer *writer)
{
    writer->has_dropped = true;
    LOCK_SCOPE(&writer->loop_queue->mutex);
    writer->loop_queue->dropped++;
}

void loop_queue_writer_begin(struct loop_queue_writer *writer, struct loop_queue *loop_queue)
{
    memset(writer, 0, sizeof(*writer));
    writer->loop_queue = loop_queue;
}

/* Bytes of the event's texts, also of those that store_text() will find there already. */
static size_t text_need(const struct event *event, const struct event_info *info)
{
    size_t need = 0;
    for (size_t i = 0; i < info->field_count; i++) {
        if (info->fields[i].kind == FIELD_TEXT) {
            const char *text = NULL;
            memcpy(&text, (const char *)event + info->fields[i].offset, sizeof(text));
            need += text == NULL ? 0 : strlen(text) + 1;
        }
    }
    return need;
}

/* Copy a text into the batch; names repeat from event to event and are stored once. */
static const char *store_text(struct loop_queue_writer *writer, const char *text)
{
    for (size_t i = 0; i < LOOP_QUEUE_RECENT; i++) {
        if (writer->recent[i] != NULL && strcmp(writer->recent[i], text) == 0) {
            return writer->recent[i];
        }
    }
    struct loop_queue_batch *batch = writer->batch;
    size_t bytes = strlen(text) + 1;
    FS_ASSERT(batch->text_used + bytes <= batch->text_bytes);
    char *copy = batch->text + batch->text_used;
    memcpy(copy, text, bytes);
    batch->text_used += bytes;
    writer->recent[writer->next_recent++ % LOOP_QUEUE_RECENT] = copy;
    return copy;
}

/* A batch with room for one more event and need bytes of text; NULL when there is no memory. */
static struct loop_queue_batch *batch_for(struct loop_queue_writer *writer, size_t need)
{
    struct loop_queue_batch *batch = writer->batch;
    bool is_first = !writer->has_turn;
    if (batch != NULL) {
        if (batch->count < batch->capacity && batch->text_used + need <= batch->text_bytes) {
            return batch;
        }
        is_first = false;
        flush(writer);
    }
    size_t text_bytes = is_first ? FIRST_TEXT_BYTES : NEXT_TEXT_BYTES;
    if (text_bytes < need) {
        text_bytes = need;
    }
    writer->batch = new_batch(is_first ? FIRST_EVENTS : NEXT_EVENTS, text_bytes);
    return writer->batch;
}

void loop_queue_put(struct loop_queue_writer *writer, const struct event *event)
{
    const struct event_info *info = event_info(event->type);
    struct loop_queue_batch *batch =
        writer->has_dropped ? NULL : batch_for(writer, text_need(event, info));
    if (batch == NULL || writer->has_dropped) {
        count_drop(writer);
        return;
    }
    batch->is_state = batch->is_state || event->type == EVT_CONN || event->type == EVT_BYE;
    struct event *copy = &batch->events[batch->count++];
    *copy = *event;
    for (size_t i = 0; i < info->field_count; i++) {
        if (info->fields[i].kind == FIELD_TEXT) {
            const char *text = NULL;
            char *place = (char *)copy + info->fields[i].offset;
            memcpy(&text, place, sizeof(text));
            if (text != NULL) {
                text = store_text(writer, text);
                memcpy(place, &text, sizeof(text));
            }
        }
    }
}

enum fs_status loop_queue_writer_reserve_call(struct loop_queue_writer *writer)
{
    if (writer->batch == NULL) {
        writer->batch = new_batch(0, 0);
    }
    return writer->batch != NULL ? ST_OK : ST_NO_MEMORY;
}

void loop_queue_call(struct loop_queue_writer *writer, const struct loop_queue_message *message)
{
    if (loop_queue_writer_reserve_call(writer) != ST_OK) {
        count_drop(writer);
        return;
    }
    FS_ASSERT(message->bytes <= LOOP_QUEUE_DATA_BYTES);
    writer->batch->message = *message;
    writer->batch->message.has_dropped_events = writer->has_dropped;
    if (message->bytes > 0) {
        memcpy(writer->batch->data, message->data, message->bytes);
    }
    flush(writer);
}

void loop_queue_writer_drop(struct loop_queue_writer *writer)
{
    free(writer->batch);
    writer->batch = NULL;
    forget_recent(writer);
}

void loop_queue_writer_end(struct loop_queue_writer *writer)
{
    flush(writer);
    if (writer->has_turn) {
        pthread_mutex_unlock(&writer->loop_queue->turn);
        writer->has_turn = false;
    }
}

static void put_into_writer(void *context, const struct event *event)
{
    loop_queue_put(context, event);
}

struct event_sink loop_queue_writer_sink(struct loop_queue_writer *writer)
{
    return (struct event_sink){.context = writer, .put = put_into_writer};
}
