/*
 * state_answer.c - from what the bucket answers to events, on nats.c's threads.
 *
 * Why:   thousands of origins take tens of milliseconds to decode; the loop has 5.
 * How:   the inbox token names the question. A value's events go into the bridge, and behind them
 *        one call that says what was answered.
 * Rules: how old a value is, its writer's clock says. Where the observer's word is read again and
 *        again, our own clock knows better: a new one is no older than the last look, and one that
 *        did not change has aged since.
 * See:   src/feeds/kv/state_impl.h "Flow"; src/feeds/probe/write_decode.h for what a stream answers to a put
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "feeds/probe/write_decode.h"
#include "state_impl.h"

#define NOT_FOUND 404
#define AHEAD_NS NS_PER_S
#define TOO_LARGE 10054 /* message size exceeds maximum allowed */

static bool take_ask(struct state_store *store, const char *subject, struct state_ask *out)
{
    const char *dot = strrchr(subject, '.');
    uint64_t id = 0;
    if (dot == NULL || !number_parse_u64(dot + 1, strlen(dot + 1), &id) || id == 0) {
        return false;
    }
    pthread_mutex_lock(&store->mutex);
    *out = store->asks[id % STATE_ASKS];
    pthread_mutex_unlock(&store->mutex);
    return out->id == id;
}

static int64_t least(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

/* How old the observer's word is; under the mutex. */
static int64_t age_of_word(struct state_word *word, uint64_t seq, int64_t by_clock_ns)
{
    int64_t now_ns = clock_mono_ns();
    if (word->seq != seq) {
        bool was_asked = word->asked_ns != 0;
        word->age_ns = was_asked ? least(by_clock_ns, now_ns - word->asked_ns) : by_clock_ns;
        word->seq = seq;
        word->seen_ns = now_ns;
    }
    word->asked_ns = now_ns;
    return word->age_ns + (now_ns - word->seen_ns);
}

static void keep_history(struct state_store *store, const char *body, size_t length)
{
    char *copy = strndup(body, length);
    pthread_mutex_lock(&store->mutex);
    free(store->history_read);
    store->history_read = copy;
    pthread_mutex_unlock(&store->mutex);
}

/* By each key only its own may speak: whoever writes one could tell of a run of ours else. */
struct speaking {
    const struct event_sink *out;
    enum state_key key;
    bool is_ahead; /* first look at words of a clock that is ahead: how old they are nobody knows */
};

static void put_own(void *context, const struct event *event)
{
    static const enum event_type types[STATE_KEYS][2] = {
        [STATE_OBSERVER] = {EVT_OBSERVER, EVT_PAST},
        [STATE_STREAMS] = {EVT_PAST_STREAM, EVT_PAST_STREAM},
        [STATE_CONSUMERS] = {EVT_CONSUMER, EVT_CONSUMER},
        [STATE_SERVERS] = {EVT_PAST_SERVER, EVT_PAST_SERVER},
    };
    const struct speaking *speaking = context;
    const enum event_type *own = types[speaking->key];
    if ((event->type == own[0] || event->type == own[1]) &&
        !(speaking->is_ahead && event->type == EVT_PAST)) {
        speaking->out->put(speaking->out->context, event);
    }
}

static void read_value(struct state_store *store, const struct nats_message *message,
                       const struct event_sink *out, struct state_answer *answer)
{
    struct state_head head;
    const char *body = NULL;
    enum fs_status status = state_read_head(message->data, message->length, &head, &body, NULL);
    if (status != ST_OK || head.part != answer->ask.part) {
        /* Deleted (the bucket keeps an empty mark), or nobody's: it may be written over. */
        answer->result = status == ST_UNSUPPORTED ? STATE_NEWER : STATE_ABSENT;
        return;
    }
    int64_t passed_ns = clock_wall_ns() - head.at_ns;
    struct speaking speaking = {.out = out, .key = answer->ask.key};
    const struct event_sink own = {&speaking, put_own};
    pthread_mutex_lock(&store->mutex);
    speaking.is_ahead = passed_ns < -AHEAD_NS && store->word.asked_ns == 0;
    if (answer->ask.key == STATE_OBSERVER) {
        passed_ns = age_of_word(&store->word, message->stored_seq, passed_ns > 0 ? passed_ns : 0);
    }
    memcpy(store->writer_read, head.writer, sizeof(store->writer_read));
    pthread_mutex_unlock(&store->mutex);
    size_t length = message->length - (size_t)(body - message->data);
    answer->result = STATE_DONE;
    answer->parts = head.parts;
    answer->at_ns = head.at_ns;
    answer->started_ns = head.started_ns;
    answer->is_ours = head.started_ns == store->started_ns && strcmp(head.writer, store->host) == 0;
    if (answer->ask.key == STATE_VERDICTS) {
        keep_history(store, body, length);
    } else if (answer->ask.key != STATE_STANDBY &&
               state_read_body(body, length, passed_ns, &own, NULL) != ST_OK) {
        answer->result = STATE_FAILED;
    }
}

static enum state_result result_of_put(const struct nats_message *message)
{
    struct write_answer answer;
    write_decode(message->data, message->length, message->status, &answer);
    switch (answer.result) {
    case WRITE_STORED:
        return STATE_DONE;
    case WRITE_TAKEN: /* "wrong last sequence" */
        return STATE_REFUSED;
    case WRITE_NO_RESPONDERS:
        return STATE_NO_BUCKET;
    case WRITE_TIMEOUT:
    case WRITE_ERROR:
    case WRITE_DENIED:
        break;
    }
    return answer.code == TOO_LARGE ? STATE_TOO_LARGE : STATE_FAILED;
}

/* On the loop. The answer's members, as the bridge carries numbers. */
static void tell(void *context, const struct bridge_message *message)
{
    struct state_store *store = context;
    const int64_t *words = message->words;
    uint64_t id = (uint64_t)words[0];
    struct state_answer answer = {.ask = store->asks[id % STATE_ASKS],
                                  .result = (enum state_result)words[1],
                                  .seq = (uint64_t)words[2],
                                  .parts = words[3],
                                  .at_ns = words[4],
                                  .started_ns = words[5],
                                  .is_ours = words[6] != 0};
    if (answer.ask.id == id) {
        state_answered(store, &answer);
    }
}

static void on_message(void *context, size_t subscription, const struct nats_message *message)
{
    struct state_store *store = context;
    struct state_answer answer = {.seq = message->stored_seq};
    struct bridge_writer writer;
    (void)subscription;
    if (!take_ask(store, message->subject, &answer.ask)) {
        return; /* it came too late */
    }
    bridge_writer_begin(&writer, store->bridge);
    if (answer.ask.is_put) {
        answer.result = result_of_put(message);
        answer.seq = answer.result == STATE_DONE
                         ? json_member_u64(message->data, message->length, "seq")
                         : 0;
    } else if (message->status != 0) {
        answer.result = message->status == NOT_FOUND            ? STATE_ABSENT
                        : message->status == NATS_STATUS_NOBODY ? STATE_NO_BUCKET
                                                                : STATE_FAILED;
    } else {
        struct event_sink sink = bridge_writer_sink(&writer);
        read_value(store, message, &sink, &answer);
    }
    bridge_writer_end(&writer);
    if (writer.has_dropped) {
        answer.result = STATE_FAILED; /* the loop stood still: not all of it is known now */
    }
    bridge_writer_begin(&writer, store->bridge);
    bridge_call(&writer,
                &(struct bridge_message){.call = tell,
                                         .context = store,
                                         .words = {(int64_t)answer.ask.id, answer.result,
                                                   (int64_t)answer.seq, answer.parts, answer.at_ns,
                                                   answer.started_ns, answer.is_ours}});
    bridge_writer_end(&writer);
}

/* ---- the connection ---- */

static void conn_changed(void *context, const struct bridge_message *message)
{
    struct state_store *store = context;
    store->is_up = message->words[0] != 0;
    store->is_get_denied = store->is_put_denied = false;
    if (store->is_up && message->words[1] > 0 && (size_t)message->words[1] < store->limit) {
        store->limit = (size_t)message->words[1];
    }
    if (store->is_up) { /* what the lost one asked is never answered */
        state_close_asks(store, clock_mono_ns() + STATE_ANSWER_NS + 1);
        store->other_ns = clock_mono_ns(); /* who could not be heard was not silent */
        store->pause_ns = 0;
    }
    if (store->is_up && !store->is_stopped) {
        state_read_tick(store, clock_mono_ns()); /* who just started waits for it */
    }
}

static void was_denied(void *context, const struct bridge_message *message)
{
    struct state_store *store = context;
    if (message->words[0] != 0) {
        store->is_put_denied = true;
    } else {
        store->is_get_denied = true;
    }
}

static void call(struct state_store *store,
                 void (*function)(void *context, const struct bridge_message *message),
                 int64_t first, int64_t second)
{
    struct bridge_writer writer;
    bridge_writer_begin(&writer, store->bridge);
    bridge_call(&writer, &(struct bridge_message){
                             .call = function, .context = store, .words = {first, second}});
    bridge_writer_end(&writer);
}

/* A login that is refused, write probes tell: they use the same one. */
static void on_state(void *context, const struct nats_conn_report *report)
{
    call(context, conn_changed, report->state == CONN_UP ? 1 : 0, report->max_payload);
}

static void on_trouble(void *context, enum nats_trouble kind, const char *text, int64_t count)
{
    (void)count;
    if (kind == NATS_TROUBLE_PERMISSION) { /* it quotes the subject */
        call(context, was_denied, strstr(text, "\"$KV.") != NULL ? 1 : 0, 0);
    }
}

struct nats_conn_handler state_handler(struct state_store *store)
{
    return (struct nats_conn_handler){
        .context = store, .on_state = on_state, .on_message = on_message, .on_trouble = on_trouble};
}
