/*
 * state_store.c - open, connect and close the state store, and run its timer.
 *
 * Each tick runs state_read.c and then, in an observer, state_write.c. Thread: the loop's.
 * Across JetStream domains an observer has a list of stores, one for each region's bucket.
 *
 * See:   include/farshore/feeds/state_store.h; src/feeds/kv/state_impl.h
 */
#include "farshore/feeds/state_store.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/events/event_codec.h"
#include "state_impl.h"

#define TICK_S 0.25
#define READY_NS (3 * NS_PER_S)
#define LIMIT_BYTES ((size_t)256 << 10) /* of a value, unless the server's limit is lower */
#define HISTORY_BYTES ((size_t)64 << 10)

static void notify_ready(struct state_store *store, int64_t now_ns)
{
    bool is_over = store->is_known || now_ns - store->opened_ns >= READY_NS;
    if (is_over && !store->is_ready_reported) {
        store->is_ready_reported = true;
        if (store->ready != NULL) {
            store->ready(store->context);
        }
    }
}

static void on_tick(struct ev_loop *, ev_timer *timer, int)
{
    struct state_store *store = timer->data;
    int64_t now_ns = clock_mono_ns();
    if (store->has_changed_source) {
        store->has_changed_source = false;
        nats_client_expire_all(store->route.client);
    }
    state_read_tick(store, now_ns);
    state_marks_tick(store, now_ns);
    if (store->model != NULL) {
        state_write_watch(store, now_ns);
    }
    if (store->model != NULL && store->is_known) {
        state_write_tick(store, now_ns);
    }
    notify_ready(store, now_ns);
    own_route_tick(&store->route);
}

void state_answered(struct state_store *store, const struct state_answer *answer)
{
    if (answer->request.key == STATE_MARKS) {
        state_marks_answered(store, answer);
    } else if (answer->request.key == STATE_ACKNOWLEDGED && answer->request.is_put) {
        store->acknowledgement = answer->result == STATE_DONE      ? ST_OK
                                 : store->is_put_denied            ? ST_REFUSED
                                 : answer->result == STATE_SILENCE ? ST_TIMEOUT
                                                                   : ST_IO;
    } else if (answer->request.key == STATE_ACKNOWLEDGED && !store->is_reading) {
        return; /* a poll, whose event has reached the model */
    } else if (store->is_reading || store->model == NULL) {
        state_read_answered(store, answer);
    } else {
        state_write_answered(store, answer);
    }
    notify_ready(store, clock_mono_ns());
}

enum fs_status state_store_open(struct state_store **out, const struct state_store_options *options,
                                struct err *err)
{
    struct state_store *store = calloc(1, sizeof(*store));
    if (store == NULL) {
        return err_set(err, ST_NO_MEMORY, "state bucket: no memory");
    }
    store->loop = options->loop;
    store->sink = options->sink;
    store->ready = options->ready;
    store->context = options->context;
    store->model = options->model;
    store->is_view = options->is_view;
    store->has_kubernetes = options->has_kubernetes;
    store->is_across_domains = options->is_across_domains;
    text_copy(store->host, sizeof(store->host), options->host);
    text_copy(store->user, sizeof(store->user), options->user != NULL ? options->user : "?");
    text_copy(store->version, sizeof(store->version), options->version);
    store->started_ns = clock_wall_ns();
    store->opened_ns = clock_mono_ns();
    store->away_ns = store->acknowledged_ns = store->opened_ns;
    store->limit = LIMIT_BYTES;
    strbuf_init(&store->history, alloc_heap());
    strbuf_init(&store->marks.unsent, alloc_heap());
    strbuf_init(&store->marks.taken, alloc_heap());
    if (pthread_mutex_init(&store->mutex, NULL) != 0 || state_open_route(store, err) != ST_OK) {
        free(store);
        return err_set(err, ST_NO_MEMORY, "state bucket: no memory");
    }
    ev_timer_init(&store->ticker, on_tick, TICK_S, TICK_S);
    store->ticker.data = store;
    ev_timer_start(store->loop, &store->ticker);
    state_read_begin(store);
    *out = store;
    return ST_OK;
}

/* The stores of one observer share its start time, which identifies it in every bucket. */
static enum fs_status add_store(struct state_store *first, struct err *err)
{
    const struct state_store_options options = {.loop = first->loop,
                                                .sink = first->sink,
                                                .ready = first->ready,
                                                .context = first->context,
                                                .model = first->model,
                                                .host = first->host,
                                                .version = first->version,
                                                .has_kubernetes = first->has_kubernetes,
                                                .is_across_domains = first->is_across_domains};
    struct state_store *store = NULL;
    enum fs_status status = state_store_open(&store, &options, err);
    if (store != NULL) {
        store->started_ns = first->started_ns;
        store->next = first->next;
        first->next = store;
    }
    return status;
}

enum fs_status state_store_connect(struct state_store *store, const struct nats_endpoint *region,
                                   bool is_first, struct err *err)
{
    if (store->is_stopped) {
        return err_set(err, ST_INVALID, "region %s: cannot connect during shutdown", region->name);
    }
    bool is_one_bucket = !store->is_across_domains;
    if (is_one_bucket && store->model == NULL && !store->is_view &&
        store->copy_count < NATS_FEED_REGIONS) {
        (void)own_name(store->copies[store->copy_count++], OWN_STATE_COPY, region->name);
    }
    if (is_one_bucket || store->model == NULL) {
        return own_route_connect(&store->route, region, is_first, err);
    }
    if (!is_first && add_store(store, err) != ST_OK) {
        return ST_NO_MEMORY;
    }
    struct state_store *own = is_first ? store : store->next;
    text_copy(own->region, sizeof(own->region), region->name);
    return own_route_connect(&own->route, region, true, err);
}

/* The history has the oldest lines first, and drops them when it is full. */
static void note_event(struct state_store *store, const struct event *event)
{
    struct strbuf *history = &store->history;
    if (event->type == EVT_RUN && event->u.run.state != ACT_RUNNING) {
        store->made_ns = clock_mono_ns() + STATE_RUN_SETTLE_NS;
        store->run_ns = clock_mono_ns();
    }
    if (event->type == EVT_CONSUMER && event->u.consumer.server != NULL && store->sampled_ns == 0) {
        store->sampled_ns = clock_mono_ns();
    }
    if (event->type == EVT_VERDICT && event->u.verdict.after > VERDICT_DEGRADED &&
        event->u.verdict.before != VERDICT_UNKNOWN) {
        store->needs_positions = store->model == NULL && !store->is_view;
    }
    if (event->type == EVT_MARK) {
        state_marks_note(store, event);
    }
    if (store->model == NULL || event->type != EVT_VERDICT) {
        return;
    }
    event_encode(event, history);
    strbuf_put_char(history, '\n');
    while (history->length > HISTORY_BYTES) {
        size_t first = strcspn(history->text, "\n") + 1;
        memmove(history->text, history->text + first, history->length - first + 1);
        history->length -= first;
    }
    store->has_new_history = true;
}

void state_store_note(struct state_store *store, const struct event *event)
{
    for (; store != NULL; store = store->next) {
        note_event(store, event);
    }
}

struct state_role state_store_role(const struct state_store *store)
{
    struct state_role role = {.started_at_ns = store->started_ns};
    bool is_active = false;
    for (; store != NULL; store = store->next) {
        role.is_standing_by =
            role.is_standing_by ||
            (store->is_standing_by && clock_mono_ns() - store->other_ns <= STATE_SILENT_NS);
        is_active = is_active || (!store->is_standing_by && store->is_up &&
                                  clock_wall_ns() - store->own_at_ns <= STATE_SILENT_NS);
        if (store->own_at_ns > role.confirmed_at_ns) {
            role.confirmed_at_ns = store->own_at_ns;
        }
    }
    role.is_standing_by = role.is_standing_by && !is_active;
    return role;
}

void state_store_confirm_role(struct state_store *store)
{
    for (; store != NULL; store = store->next) {
        if (!store->is_writing && !store->is_standing_by) {
            store->round_ns = 0;
        }
    }
}

void state_store_warn(struct state_store *store, enum observer_warning kind, const char *text)
{
    if (store == NULL || text_equal(store->warnings[kind], text)) {
        return;
    }
    for (struct state_store *one = store; one != NULL; one = one->next) {
        text_copy(one->warnings[kind], sizeof(one->warnings[kind]), text);
    }
    state_store_confirm_role(store); /* which writes the heartbeat */
}

void state_store_report_check(struct state_store *store, const struct scheduled_check *check)
{
    bool is_news = store != NULL && (store->check.is_stop != check->is_stop ||
                                     store->check.paused_at_ns > check->paused_at_ns);
    for (struct state_store *one = store; one != NULL; one = one->next) {
        text_copy(one->check_problem, sizeof(one->check_problem),
                  check->problem != NULL ? check->problem : "");
        one->check = *check;
        one->check.problem = text_unless_empty(one->check_problem);
    }
    if (is_news) {
        state_store_confirm_role(store); /* which writes the heartbeat */
    }
}

void state_store_report_webhook(struct state_store *store, const char *problem)
{
    for (; store != NULL; store = store->next) {
        text_copy(store->failing_webhook, sizeof(store->failing_webhook), problem);
    }
}

bool state_put_parts(struct state_store *store, enum state_key key, int64_t expected)
{
    struct state_head head = {
        .format = STATE_FORMAT, .at_ns = clock_wall_ns(), .started_ns = store->started_ns};
    text_copy(head.writer, sizeof(head.writer), store->host);
    TEXT_BUF(text);
    state_parts_print(&store->parts, 0, &head, &text);
    return !text.has_failed && state_put(store, key, 1, text.text, expected);
}

void state_store_acknowledge(struct state_store *store, const char *by, int64_t until_ns)
{
    const struct event event = {
        .type = EVT_ACKNOWLEDGED, .at_ns = clock_wall_ns(), .u.acknowledged = {by, until_ns}};
    state_parts_begin(&store->parts, store->limit);
    struct event_sink sink = state_parts_sink(&store->parts);
    sink.put(sink.context, &event);
    store->acknowledgement = state_put_parts(store, STATE_ACKNOWLEDGED, -1) ? ST_AGAIN : ST_IO;
}

enum fs_status state_store_acknowledgement(const struct state_store *store)
{
    return store->acknowledgement;
}

void state_store_stop(struct state_store *store)
{
    for (; store != NULL && !store->is_stopped; store = store->next) {
        store->is_stopped = true;
        ev_timer_stop(store->loop, &store->ticker);
        own_route_stop(&store->route);
    }
}

enum fs_status state_store_close(struct state_store *store, int wait_ms)
{
    enum fs_status status = ST_OK;
    state_store_stop(store);
    while (store != NULL) {
        struct state_store *next = store->next;
        enum fs_status own = nats_client_close(store->route.client, wait_ms);
        status = status_first(status, own);
        state_parts_end(&store->parts);
        strbuf_destroy(&store->history);
        strbuf_destroy(&store->marks.unsent);
        strbuf_destroy(&store->marks.taken);
        free(store->history_read);
        free(store->marks_read);
        pthread_mutex_destroy(&store->mutex);
        free(store);
        store = next;
    }
    return status;
}
