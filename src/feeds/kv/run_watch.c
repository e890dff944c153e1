/*
 * run_watch.c - poll the run, the lock and related keys each second, and report changes.
 *
 * How:   four direct gets go over one route (own_route.h). A reply is decoded on nats.c's thread;
 *        its events and then its summary reach the loop through the loop queue.
 * Rules: a lagging replica may return an old value, so only a higher sequence counts. A value's age
 *        comes from its writer's clock, but is at most the time since the poll that did not have
 *        it.
 * See:   include/farshore/feeds/run_watch.h; tests/unit/feeds/kv/test_run_watch.c
 */
#include "farshore/feeds/run_watch.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include <ev.h>

#include "farshore/base/array.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/base/thread.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/lock_value.h"
#include "farshore/core/util/json_decode.h"
#include "farshore/core/util/stream_ref.h"
#include "farshore/core/views/view_run.h"
#include "own_route.h"
#include "run_watch_impl.h"
#include "state_value.h"

#define EVERY_S 1.0
#define SILENT_NS (5 * NS_PER_S)
#define ENDS_TURNS 3 /* `ends` is large and rarely changes: poll it every third tick */
#define DENIED_AGAIN_NS (10 * NS_PER_MINUTE) /* the server logs every denial */
#define NOT_FOUND 404
#define MOVES_MOST 500
#define HISTORY 256 /* requests whose replies still count: those of about two minutes */
#define OUTAGE_KEY "$KV.FARSHORE_STATE.outage"
#define PUT_OUTAGE RUN_QUESTIONS /* as the tag of a request */
#define INBOX_MSGS 64
#define INBOX_BYTES (4 << 20)

enum answer {
    ANSWER_NONE,
    ANSWER_VALUE,
    ANSWER_ABSENT,        /* the bucket has no such key */
    ANSWER_NO_RESPONDERS, /* the bucket is missing or unreachable */
    ANSWER_DENIED,
    ANSWER_SILENCE,
};

struct key_poll {
    const char *subject;
    atomic_uint_fast64_t seen;   /* sequence of the last reported value; 0 none */
    atomic_int_fast64_t read_ns; /* when a value last arrived; 0 never */
    atomic_int_fast64_t at_ns;   /* UTC: when the last value was written; 0 none */
    enum answer answer;          /* this and the rest belong to the loop */
    int64_t contact_ns, denied_ns;
};

/* What the loop learns about a reply, beside its events. */
struct reply_summary {
    enum run_question which;
    enum answer answer;
    uint64_t seen; /* the poll's `seen` before this reply */
    uint64_t stored_seq;
};

struct run_watch {
    struct ev_loop *loop;
    struct event_sink sink;
    struct own_route route;
    ev_timer ticker;
    bool is_stopped, is_up, is_view, is_put_denied;
    unsigned turn;
    int64_t max_payload;
    uint64_t outage_seq; /* of the stored record, as last read; 0 none */
    void (*on_outage)(void *context, bool is_read);
    void *outage_context;
    struct key_poll polls[RUN_QUESTIONS];
    struct run_watch *_Atomic twin; /* the other domain's watch; the first one owns the second */
};

/* Twins get replies on two threads, and must post values in the order in which they compared them. */
static pthread_mutex_t twins_mutex = PTHREAD_MUTEX_INITIALIZER;

/* Indexed by whether the login is `view`. */
static const char *const subjects[2][RUN_QUESTIONS] = {
    {[ASK_MOVES] = JS_KV_GET("FARSHORE_STATE") "moves",
     [ASK_RUN] = JS_KV_GET("FARSHORE_STATE") "run",
     [ASK_LOCK] = JS_KV_GET("FARSHORE_LOCK") "lock",
     [ASK_ENDS] = JS_KV_GET("FARSHORE_STATE") "ends",
     [ASK_OUTAGE] = JS_KV_GET("FARSHORE_STATE") "outage"},
    {[ASK_MOVES] = "farshore.told.state.moves",
     [ASK_RUN] = "farshore.told.run",
     [ASK_LOCK] = "farshore.told.lock",
     [ASK_ENDS] = "farshore.told.state.ends",
     [ASK_OUTAGE] = "farshore.told.state.outage"}};

/* ---- values, on any thread ---- */

void run_watch_read_lock(const char *text, size_t length, int64_t wall_ns, int64_t most_ns,
                         const struct event_sink *out)
{
    struct lock_value value;
    lock_value_read(text, length, &value);
    int64_t age_ns = value.at_ns == 0 ? -1 : wall_ns > value.at_ns ? wall_ns - value.at_ns : 0;
    age_ns = age_ns > most_ns ? most_ns : age_ns;
    bool is_held = value.is_held && value.run[0] != '\0' && age_ns <= RUN_LOST_NS;
    struct event event = {.type = EVT_LOCK,
                          .u.lock = {.state = is_held ? LOCK_OTHERS : LOCK_FREE,
                                     .operator_name = is_held ? value.operator_ : NULL,
                                     .host = is_held ? value.host : NULL,
                                     .run = is_held ? value.run : NULL,
                                     .age_ns = age_ns}};
    out->put(out->context, &event);
}

/* The value format allows any handover event, so each key accepts only its own types. */
static void put_run(void *context, const struct event *event)
{
    const struct event_sink *out = context;
    struct event copy = *event;
    if (event->type == EVT_RUN) {
        copy.u.run.is_here = false; /* overrides the stored value */
    }
    if (event->type == EVT_RUN || event->type == EVT_STEP || event->type == EVT_RUN_TOTALS ||
        event->type == EVT_UNSEEN_STREAM) {
        out->put(out->context, &copy);
    }
}

static void put_end(void *context, const struct event *event)
{
    const struct event_sink *out = context;
    if (event->type == EVT_STREAM_END) {
        out->put(out->context, event);
    }
}

static void put_outage(void *context, const struct event *event)
{
    const struct event_sink *out = context;
    if (event->type == EVT_OUTAGE || event->type == EVT_OUTAGE_LOSS ||
        event->type == EVT_PAST_STREAM || event->type == EVT_CONSUMER) {
        out->put(out->context, event);
    }
}

static void read_events(const char *text, size_t length, int64_t wall_ns, int64_t most_ns,
                        const struct event_sink *out)
{
    struct state_head head;
    const char *body = NULL;
    if (state_read_head(text, length, &head, &body, NULL) == ST_OK) {
        int64_t passed_ns = wall_ns > head.at_ns ? wall_ns - head.at_ns : 0;
        passed_ns = passed_ns > most_ns ? most_ns : passed_ns;
        (void)state_read_body(body, length - (size_t)(body - text), passed_ns, out, NULL);
    }
}

void run_watch_read_run(const char *text, size_t length, int64_t wall_ns, int64_t most_ns,
                        const struct event_sink *out)
{
    struct event_sink own = *out;
    read_events(text, length, wall_ns, most_ns, &(struct event_sink){&own, put_run});
}

void run_watch_read_ends(const char *text, size_t length, int64_t wall_ns, int64_t most_ns,
                         const struct event_sink *out)
{
    struct event_sink own = *out;
    read_events(text, length, wall_ns, most_ns, &(struct event_sink){&own, put_end});
}

void run_watch_read_outage(const char *text, size_t length, int64_t wall_ns, int64_t most_ns,
                           const struct event_sink *out)
{
    struct event_sink own = *out;
    read_events(text, length, wall_ns, most_ns, &(struct event_sink){&own, put_outage});
}

void run_watch_read_moves(const char *text, size_t length, int64_t, int64_t,
                          const struct event_sink *out)
{
    static const char *const keys[] = {"verb",        "from",   "to",    "account",
                                       "account_key", "stream", "mirror"};
    char raw[STREAM_NAME_BYTES], clean[ARRAY_COUNT(keys)][STREAM_NAME_BYTES];
    struct event event = {.type = EVT_MOVE};
    int64_t count = 0;
    for (struct json_list rows = json_list(json_span(text, length), "moves");
         count < MOVES_MOST && json_list_object(&rows); count++) {
        for (size_t i = 0; i < ARRAY_COUNT(keys); i++) {
            bool is_text = json_get_text(rows.item, keys[i], raw, sizeof(raw));
            (void)text_clean(clean[i], sizeof(clean[i]), raw, is_text ? strlen(raw) : 0);
        }
        event.u.move = (struct evt_move){count,    clean[0], clean[1], clean[2],
                                         clean[3], clean[4], clean[5], clean[6]};
        out->put(out->context, &event);
    }
    if (count == 0) {
        out->put(out->context, &event);
    }
}

/* ---- on the loop ---- */

static void report_lock(const struct run_watch *watch, enum lock_state state, const char *why)
{
    struct event event = {.type = EVT_LOCK, .u.lock = {.state = state, .age_ns = -1, .text = why}};
    watch->sink.put(watch->sink.context, &event);
}

/* Only the lock's poll reports errors: while that works, a run without a heartbeat has ended. */
static void report_lock_answer(struct run_watch *watch, enum answer answer)
{
    switch (answer) {
    case ANSWER_ABSENT:
        report_lock(watch, LOCK_FREE, NULL);
        break;
    case ANSWER_NO_RESPONDERS:
        report_lock(watch, watch->is_view ? LOCK_UNASKED : LOCK_MISSING,
                    watch->is_view
                        ? "the wallboard cannot read the lock; see `farshore setup users`"
                        : "bucket FARSHORE_LOCK has no responders");
        break;
    case ANSWER_DENIED:
        report_lock(watch, LOCK_UNASKED, "permission to read the lock is denied");
        break;
    case ANSWER_SILENCE:
        report_lock(watch, LOCK_SILENT,
                    watch->is_up ? "bucket FARSHORE_LOCK does not respond"
                                 : "no connection to the lock's region");
        break;
    case ANSWER_NONE:
    case ANSWER_VALUE: /* the value's own event reports it */
        break;
    }
}

/* Higher for an answer that says more about the lock. */
static int rank_answer(enum answer answer)
{
    return answer == ANSWER_VALUE ? 2 : answer == ANSWER_ABSENT ? 1 : 0;
}

static void take_answer(struct run_watch *watch, enum run_question which, enum answer answer)
{
    struct key_poll *key_poll = &watch->polls[which];
    key_poll->contact_ns = clock_mono_ns();
    key_poll->denied_ns = answer == ANSWER_DENIED ? key_poll->contact_ns : 0;
    if (key_poll->answer == answer || watch->is_stopped) {
        return;
    }
    key_poll->answer = answer;
    if (answer != ANSWER_VALUE) {
        atomic_store(&key_poll->seen, 0); /* report the next value again */
    }
    if (which != ASK_LOCK || answer == ANSWER_VALUE) {
        return;
    }
    struct run_watch *twin = watch->twin;
    enum answer other = twin != NULL ? twin->polls[ASK_LOCK].answer : ANSWER_NONE;
    atomic_store(&key_poll->at_ns, 0);
    if (rank_answer(other) <= rank_answer(answer)) {
        report_lock_answer(watch, answer);
    } else if (other == ANSWER_VALUE) {
        atomic_store(&twin->polls[ASK_LOCK].seen, 0); /* its value replaces this domain's */
    } else {
        report_lock_answer(twin, other);
    }
}

static void send_polls(struct run_watch *watch, int64_t now_ns)
{
    watch->turn++;
    for (unsigned i = 0; i < ASK_OUTAGE; i++) {
        struct key_poll *key_poll = &watch->polls[i];
        if (i == ASK_ENDS && watch->turn % ENDS_TURNS != 0) {
            continue;
        }
        if (key_poll->answer == ANSWER_DENIED) {
            if (now_ns - key_poll->denied_ns < DENIED_AGAIN_NS) {
                continue;
            }
            key_poll->denied_ns = key_poll->contact_ns = now_ns; /* a denial is not silence */
        }
        if (now_ns - key_poll->contact_ns > SILENT_NS) {
            int64_t contact_ns = key_poll->contact_ns;
            take_answer(watch, (enum run_question)i, ANSWER_SILENCE);
            key_poll->contact_ns = contact_ns;
        }
        if (watch->is_up) {
            (void)own_route_send(&watch->route,
                                 &(struct nats_outgoing){.subject = key_poll->subject},
                                 &(struct nats_request_options){.tag = &i, .tag_bytes = sizeof(i)});
        }
    }
}

static void on_tick(struct ev_loop *, ev_timer *timer, int)
{
    struct run_watch *watch = timer->data;
    send_polls(watch, clock_mono_ns());
    own_route_tick(&watch->route);
}

static void on_change(void *context, bool is_up, int64_t max_payload)
{
    struct run_watch *watch = context;
    bool was_up = watch->is_up;
    watch->max_payload = max_payload;
    watch->is_up = is_up;
    watch->is_put_denied = false;
    for (unsigned i = 0; i < RUN_QUESTIONS; i++) {
        struct key_poll *key_poll = &watch->polls[i];
        if (key_poll->answer == ANSWER_SILENCE && watch->is_up != was_up) {
            key_poll->answer = ANSWER_NONE; /* report a lasting silence with its new reason */
        }
        if (watch->is_up) {
            atomic_store(&key_poll->seen, 0); /* the bucket may have been replaced */
            key_poll->contact_ns = clock_mono_ns();
            key_poll->answer = key_poll->answer == ANSWER_DENIED ? ANSWER_NONE : key_poll->answer;
        }
    }
    if (watch->is_up && !watch->is_stopped) {
        send_polls(watch, clock_mono_ns());
    }
}

static void on_denied(void *context, const char *subject)
{
    struct run_watch *watch = context;
    watch->is_put_denied = watch->is_put_denied || text_equal(subject, OUTAGE_KEY);
    for (unsigned i = 0; i < RUN_QUESTIONS; i++) {
        if (text_equal(subject, watch->polls[i].subject)) {
            take_answer(watch, (enum run_question)i, ANSWER_DENIED);
        }
    }
}

static bool on_result(void *context, const struct nats_result *result)
{
    struct run_watch *watch = context;
    const struct reply_summary *summary = result->data;
    if (summary->which == PUT_OUTAGE) {
        (void)run_watch_poll_outage(watch); /* also if another process wrote first */
        return true;
    }
    if (summary->which == ASK_OUTAGE && !watch->is_stopped) {
        bool is_current = summary->answer == ANSWER_ABSENT ||
                          (summary->answer == ANSWER_VALUE && summary->stored_seq >= summary->seen);
        watch->outage_seq = is_current ? summary->stored_seq : watch->outage_seq;
        take_answer(watch, ASK_OUTAGE, summary->answer);
        watch->on_outage(watch->outage_context, is_current && !result->has_dropped_events);
        return true;
    }
    if (result->has_dropped_events) { /* so that the value is read again */
        atomic_store(&watch->polls[summary->which].seen, summary->seen);
    }
    take_answer(watch, summary->which, summary->answer);
    return true;
}

/* ---- on nats.c's threads ---- */

static void (*const readers[RUN_QUESTIONS])(const char *text, size_t length, int64_t wall_ns,
                                            int64_t most_ns, const struct event_sink *out) = {
    [ASK_MOVES] = run_watch_read_moves,
    [ASK_RUN] = run_watch_read_run,
    [ASK_LOCK] = run_watch_read_lock,
    [ASK_ENDS] = run_watch_read_ends,
    [ASK_OUTAGE] = run_watch_read_outage};

/* Record when a value was written. True if the other domain has a later one. `ends` has no such
 * time, because the findings of both domains count. */
static bool is_outdated(struct run_watch *watch, unsigned index, const struct nats_message *message)
{
    struct run_watch *twin = watch->twin;
    struct state_head head;
    const char *body = NULL;
    int64_t at_ns = 0;
    if (index != ASK_RUN) {
        (void)json_get_time(json_span(message->data, message->length), "at", &at_ns);
    } else if (state_read_head(message->data, message->length, &head, &body, NULL) == ST_OK) {
        at_ns = head.at_ns;
    }
    atomic_store(&watch->polls[index].at_ns, at_ns);
    return twin != NULL && at_ns < atomic_load(&twin->polls[index].at_ns);
}

/* Post a new value to the loop queue as events. One that changes while it is watched is new by any clock. */
static void on_reply(void *context, const struct nats_reply *reply)
{
    struct run_watch *watch = context;
    const struct nats_message *message = reply->message;
    unsigned index = 0;
    memcpy(&index, reply->request->tag, sizeof(index));
    if (index == PUT_OUTAGE) {
        nats_reply_post(reply, &(struct reply_summary){.which = PUT_OUTAGE},
                        sizeof(struct reply_summary));
        return;
    }
    struct key_poll *key_poll = &watch->polls[index];
    LOCK_SCOPE(&twins_mutex);
    const struct reply_summary summary = {
        .which = (enum run_question)index,
        .answer = message->status == 0           ? ANSWER_VALUE
                  : message->status == NOT_FOUND ? ANSWER_ABSENT
                                                 : ANSWER_NO_RESPONDERS,
        .seen = atomic_load(&key_poll->seen),
        .stored_seq = message->status == 0 ? message->stored_seq : 0};
    if (summary.answer == ANSWER_VALUE) {
        int64_t now_ns = clock_mono_ns();
        int64_t read_ns = atomic_exchange(&key_poll->read_ns, now_ns);
        const struct event_sink out = loop_queue_writer_sink(reply->writer);
        bool is_new = message->stored_seq > summary.seen;
        /* The outage's record is reported again, because it applies only to streams that are known. */
        if (is_new || (index == ASK_OUTAGE && message->stored_seq == summary.seen)) {
            if (!is_outdated(watch, index, message) || summary.seen != 0) {
                readers[index](message->data, message->length, clock_wall_ns(),
                               summary.seen != 0 && is_new ? now_ns - read_ns : INT64_MAX, &out);
            }
            atomic_store(&key_poll->seen, message->stored_seq);
        }
    }
    nats_reply_post(reply, &summary, sizeof(summary));
}

/* ---- open and close ---- */

enum fs_status run_watch_open(struct run_watch **out, struct ev_loop *loop,
                              const struct event_sink *sink, struct err *err)
{
    const struct nats_client_options client = {
        .name = "farshore runs",
        .max_msgs = INBOX_MSGS,
        .max_bytes = INBOX_BYTES,
        .loop = loop,
        .sink = *sink,
        .handler = {.on_reply = on_reply, .on_result = on_result},
        .history = HISTORY};
    struct run_watch *watch = calloc(1, sizeof(*watch));
    if (watch != NULL) {
        watch->route =
            (struct own_route){.on_change = on_change, .on_denied = on_denied, .context = watch};
    }
    if (watch == NULL || own_route_open(&watch->route, client, err) != ST_OK) {
        free(watch);
        return err_set(err, ST_NO_MEMORY, "run watch: no memory");
    }
    watch->loop = loop;
    watch->sink = *sink;
    for (unsigned i = 0; i < RUN_QUESTIONS; i++) {
        watch->polls[i].subject = subjects[0][i];
        watch->polls[i].contact_ns = clock_mono_ns();
    }
    ev_timer_init(&watch->ticker, on_tick, EVERY_S, EVERY_S);
    watch->ticker.data = watch;
    ev_timer_start(loop, &watch->ticker);
    *out = watch;
    return ST_OK;
}

enum fs_status run_watch_connect(struct run_watch *watch, const struct nats_endpoint *region,
                                 bool is_view, bool is_first, struct err *err)
{
    if (watch->is_stopped) {
        return err_set(err, ST_INVALID, "region %s: cannot connect during shutdown", region->name);
    }
    watch->is_view = is_view;
    for (unsigned i = 0; i < RUN_QUESTIONS; i++) {
        watch->polls[i].subject = subjects[is_view ? 1 : 0][i];
    }
    return own_route_connect(&watch->route, region, is_first, err);
}

enum fs_status run_watch_add_domain(struct run_watch *watch, const struct nats_endpoint *region,
                                    bool is_view, struct err *err)
{
    struct run_watch *twin = NULL;
    if (watch->is_stopped || watch->twin != NULL) {
        return err_set(err, ST_INVALID, "region %s: cannot watch another domain", region->name);
    }
    enum fs_status status = run_watch_open(&twin, watch->loop, &watch->sink, err);
    if (twin == NULL) {
        return status;
    }
    run_watch_on_outage(twin, watch->on_outage, watch->outage_context);
    twin->twin = watch;
    watch->twin = twin;
    return run_watch_connect(twin, region, is_view, true, err);
}

void run_watch_on_outage(struct run_watch *watch, void (*on_outage)(void *context, bool is_read),
                         void *context)
{
    watch->on_outage = on_outage;
    watch->outage_context = context;
}

/* Across domains, the watch whose region is up. */
static struct run_watch *find_outage_watch(struct run_watch *watch)
{
    struct run_watch *twin = watch->twin;
    bool is_answered = watch->is_up && watch->polls[ASK_LOCK].answer != ANSWER_SILENCE;
    struct run_watch *found = is_answered || twin == NULL ? watch : twin;
    return found->is_up && !found->is_stopped ? found : NULL;
}

bool run_watch_poll_outage(struct run_watch *watch)
{
    unsigned tag = ASK_OUTAGE;
    watch = find_outage_watch(watch);
    return watch != NULL && watch->polls[ASK_OUTAGE].answer != ANSWER_DENIED &&
           own_route_send(
               &watch->route, &(struct nats_outgoing){.subject = watch->polls[tag].subject},
               &(struct nats_request_options){.tag = &tag, .tag_bytes = sizeof(tag)}) == ST_OK;
}

bool run_watch_put_outage(struct run_watch *watch, const struct model *model, const char *host)
{
    unsigned tag = PUT_OUTAGE;
    char expected[NUMBER_TEXT_BYTES];
    watch = find_outage_watch(watch);
    if (watch == NULL || watch->is_view || watch->is_put_denied) {
        return true;
    }
    TEXT_BUF(text);
    bool is_whole = outage_value_print(model, host, watch->max_payload, &text);
    (void)number_print_u64(expected, watch->outage_seq);
    const struct nats_header header = {"Nats-Expected-Last-Subject-Sequence", expected};
    if (!text.has_failed) {
        (void)own_route_send(
            &watch->route,
            &(struct nats_outgoing){
                .subject = OUTAGE_KEY, .body = text.text, .headers = &header, .header_count = 1},
            &(struct nats_request_options){.tag = &tag, .tag_bytes = sizeof(tag)});
    }
    return is_whole;
}

static bool has_read_run(const struct run_watch *watch)
{
    enum answer answer = watch->polls[ASK_RUN].answer;
    return (answer == ANSWER_VALUE || answer == ANSWER_ABSENT) &&
           watch->polls[ASK_MOVES].answer != ANSWER_NONE;
}

static bool is_awaited(const struct run_watch *watch)
{
    return watch->is_up && (watch->polls[ASK_RUN].answer == ANSWER_NONE ||
                            watch->polls[ASK_MOVES].answer == ANSWER_NONE);
}

bool run_watch_knows_run(const struct run_watch *watch)
{
    const struct run_watch *twin = watch->twin;
    return twin == NULL ? has_read_run(watch)
                        : (has_read_run(watch) || has_read_run(twin)) && !is_awaited(watch) &&
                              !is_awaited(twin);
}

void run_watch_stop(struct run_watch *watch)
{
    for (; watch != NULL && !watch->is_stopped; watch = watch->twin) {
        watch->is_stopped = true;
        ev_timer_stop(watch->loop, &watch->ticker);
        own_route_stop(&watch->route);
    }
}

enum fs_status run_watch_close(struct run_watch *watch, int wait_ms)
{
    if (watch == NULL) {
        return ST_OK;
    }
    AUTO_FREE struct run_watch *twin = watch->twin;
    run_watch_stop(watch);
    enum fs_status status = nats_client_close(watch->route.client, wait_ms);
    enum fs_status other = twin != NULL ? nats_client_close(twin->route.client, wait_ms) : ST_OK;
    free(watch);
    TRY(status);
    return other;
}
