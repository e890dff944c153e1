/*
 * state_request.c - get and put the bucket's values, and decode the replies into events.
 *
 * Why:   in an outage the meta group may have no leader, so only direct gets and publishes work.
 * How:   replies are decoded on nats.c's threads, because thousands of origins take tens of
 *        milliseconds and the loop's budget is 5 ms. A reply after its timeout is ignored.
 * Rules: a value's age is by the servers' time. The polled heartbeat is also timed here: a new one
 *        is no older than the last poll, and an unchanged one keeps aging.
 * See:   src/feeds/kv/state_impl.h "Flow"; src/feeds/probe/write_decode.h for replies to a put
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/hash.h"
#include "farshore/base/number.h"
#include "farshore/base/thread.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/util/json_decode.h"
#include "farshore/core/util/stream_message.h"
#include "farshore/core/util/wide.h"
#include "feeds/probe/write_decode.h"
#include "state_impl.h"

#define BUCKET "FARSHORE_STATE"
#define MAPPED_GET "farshore.told.state"
#define KEY_BYTES 64
#define HEADER_BYTES 1024
#define SOURCE "state bucket"
#define INBOX_MSGS 4096
#define INBOX_BYTES (64 << 20) /* what ten thousand origins may need */
#define NOT_FOUND 404
#define AHEAD_NS NS_PER_S
#define HEARTBEAT_NS NS_PER_S /* a frozen region is noticed by this small value */

/* ---- requests ---- */

static const char *state_key_name(enum state_key key)
{
    static const char *const names[STATE_KEYS] = {
        [STATE_OBSERVER] = "observer",
        [STATE_STREAMS] = "streams",
        [STATE_CONSUMERS] = "consumers",
        [STATE_SERVERS] = "servers",
        [STATE_VERDICTS] = "verdicts",
        [STATE_STANDBY] = "standby",
        [STATE_KUBERNETES] = "kubernetes",
        [STATE_APPLICATIONS] = "applications",
        [STATE_ACKNOWLEDGED] = "acknowledged",
        [STATE_POSITIONS] = "positions",
        [STATE_MARKS] = "marks",
    };
    return names[key];
}

/* "streams", then "streams.2". */
static void print_key(char out[KEY_BYTES], enum state_key key, int part)
{
    if (part <= 1) {
        (void)snprintf(out, KEY_BYTES, "%s", state_key_name(key));
    } else {
        (void)snprintf(out, KEY_BYTES, "%s.%d", state_key_name(key), part);
    }
}

static bool send_request(struct state_store *store, struct state_request request,
                         struct nats_outgoing message)
{
    bool is_brief = store->copy_count > 0 && request.key == STATE_OBSERVER &&
                    store->wants[STATE_OBSERVER].silences == 0;
    const struct nats_request_options options = {.timeout_ns =
                                                     is_brief ? HEARTBEAT_NS : STATE_ANSWER_NS,
                                                 .tag = &request,
                                                 .tag_bytes = sizeof(request)};
    if (own_route_send(&store->route, &message, &options) != ST_OK) {
        return false;
    }
    store->open_count++;
    store->open[request.key][request.part - 1]++;
    return true;
}

static bool send_get(struct state_store *store, struct state_request request)
{
    char name[KEY_BYTES];
    char subject[NATS_SUBJECT_BYTES];
    print_key(name, request.key, request.part);
    if (store->is_view) {
        (void)snprintf(subject, sizeof(subject), MAPPED_GET ".%s", name);
    } else {
        (void)snprintf(subject, sizeof(subject), JS_DIRECT_GET "%s.$KV." BUCKET ".%s",
                       request.copy > 0 ? store->copies[request.copy - 1] : "KV_" BUCKET, name);
    }
    return send_request(store, request, (struct nats_outgoing){.subject = subject});
}

bool state_get(struct state_store *store, enum state_key key, int part)
{
    bool prefers_copy = store->copy_count > 0 && clock_mono_ns() < store->copy_until_ns;
    return send_get(store, (struct state_request){.key = key,
                                                  .part = part,
                                                  .copy = prefers_copy ? store->first_copy : 0});
}

bool state_put(struct state_store *store, enum state_key key, int part, const char *text,
               int64_t expected)
{
    char name[KEY_BYTES];
    char subject[NATS_SUBJECT_BYTES];
    char number[NUMBER_TEXT_BYTES];
    struct nats_header header = {"Nats-Expected-Last-Subject-Sequence", number};
    print_key(name, key, part);
    number_print_i64(number, expected);
    (void)snprintf(subject, sizeof(subject), "$KV." BUCKET ".%s", name);
    struct nats_outgoing message = {.subject = subject,
                                    .body = text,
                                    .headers = &header,
                                    .header_count = expected >= 0 ? 1 : 0};
    return send_request(store, (struct state_request){.key = key, .part = part, .is_put = true},
                        message);
}

void state_note(struct state_store *store, enum severity severity, const char *text)
{
    uint64_t hash = text != NULL ? hash_finish(hash_text(HASH_SEED, text)) | 1 : 0;
    if (hash != 0 && hash != store->trouble) {
        char line[ERR_TEXT_BYTES];
        (void)snprintf(line, sizeof(line), "%s%s%s", store->region,
                       store->region[0] != '\0' ? ": " : "", text);
        store->sink.put(
            store->sink.context,
            &(struct event){.type = EVT_NOTE,
                            .u.note = {.severity = severity, .source = SOURCE, .text = line}});
    }
    store->trouble = hash;
}

/* ---- replies, on nats.c's threads ---- */

/* The age of the observer's heartbeat. Call with the mutex held. */
static int64_t heartbeat_age(struct state_heartbeat *word, uint64_t seq, int64_t by_clock_ns)
{
    int64_t now_ns = clock_mono_ns();
    if (word->seq != seq) {
        bool was_asked = word->asked_ns != 0;
        word->age_ns = was_asked ? wide_least(by_clock_ns, now_ns - word->asked_ns) : by_clock_ns;
        word->seq = seq;
        word->seen_ns = now_ns;
    }
    word->asked_ns = now_ns;
    return word->age_ns + (now_ns - word->seen_ns);
}

static void save_lines(struct state_store *store, char **slot, const char *body, size_t length)
{
    char *copy = strndup(body, length);
    LOCK_SCOPE(&store->mutex);
    free(*slot);
    *slot = copy;
}

/* Each key accepts only its own event types; otherwise its writer could forge a local run. */
struct key_filter {
    const struct event_sink *out;
    enum state_key key;
    bool is_ahead; /* first read, and the writer's clock is ahead: ages are unknown */
};

static bool belongs_to(enum state_key key, enum event_type type)
{
    static const struct {
        enum state_key key;
        enum event_type type;
    } pairs[] = {
        {STATE_OBSERVER, EVT_OBSERVER},
        {STATE_OBSERVER, EVT_PAST},
        {STATE_OBSERVER, EVT_PAST_INCIDENT},
        {STATE_OBSERVER, EVT_PROBLEM},
        {STATE_STREAMS, EVT_PAST_STREAM},
        {STATE_STREAMS, EVT_PAST_SOURCE},
        {STATE_STREAMS, EVT_PAST_RETURN},
        {STATE_CONSUMERS, EVT_CONSUMER},
        {STATE_POSITIONS, EVT_CONSUMER},
        {STATE_POSITIONS, EVT_ACCOUNT_USAGE},
        {STATE_SERVERS, EVT_PAST_SERVER},
        {STATE_SERVERS, EVT_WATCHER},
        {STATE_KUBERNETES, EVT_KUBE_LIST},
        {STATE_KUBERNETES, EVT_KUBE_WORKLOAD},
        {STATE_APPLICATIONS, EVT_APPLICATIONS},
        {STATE_APPLICATIONS, EVT_APPLICATION_LIST},
        {STATE_APPLICATIONS, EVT_PAST_APPLICATION},
        {STATE_APPLICATIONS, EVT_EDGE_LIST},
        {STATE_APPLICATIONS, EVT_PAST_EDGE},
        {STATE_ACKNOWLEDGED, EVT_ACKNOWLEDGED},
    };
    for (size_t i = 0; i < ARRAY_COUNT(pairs); i++) {
        if (pairs[i].key == key && pairs[i].type == type) {
            return true;
        }
    }
    return false;
}

static void put_own(void *context, const struct event *event)
{
    const struct key_filter *key_filter = context;
    if (belongs_to(key_filter->key, event->type) &&
        !(key_filter->is_ahead && event->type == EVT_PAST)) {
        key_filter->out->put(key_filter->out->context, event);
    }
}

/*
 * A value has the observer's own time if that had not yet measured the servers' clocks, or if 0.5.0 or
 * older stored it. The time at which a server stored the value then counts instead. That is unknown in
 * a copy, which gives an old value a new time.
 */
static int64_t written_at(const struct state_head *head, const struct nats_message *message)
{
    char headers[HEADER_BYTES];
    const struct stream_message stored = {
        .headers = headers,
        .header_bytes = nats_message_headers(message, headers, sizeof(headers))};
    if (head->has_server_time || stored.header_bytes > sizeof(headers)) {
        return head->at_ns;
    }
    const char *name = NULL, *value = NULL, *stamp = "";
    for (size_t at = 0; stream_message_next(&stored, &at, &name, &value);) {
        if (strcmp(name, "Nats-Stream-Source") == 0) {
            return head->at_ns;
        }
        stamp = strcmp(name, "Nats-Time-Stamp") == 0 ? value : stamp;
    }
    int64_t at_ns = 0;
    return time_parse_rfc3339(stamp, strlen(stamp), &at_ns) ? at_ns : head->at_ns;
}

static void read_value(struct state_store *store, const struct nats_message *message,
                       const struct event_sink *out, struct state_answer *answer)
{
    struct state_head head;
    const char *body = NULL;
    enum fs_status status = state_read_head(message->data, message->length, &head, &body, NULL);
    if (status != ST_OK || head.part != answer->request.part) {
        /* A delete marker, or not farshore's value: it may be overwritten. */
        answer->result = status == ST_UNSUPPORTED ? STATE_NEWER : STATE_ABSENT;
        return;
    }
    int64_t passed_ns = clock_wall_ns() - wide_count(written_at(&head, message));
    struct key_filter key_filter = {.out = out, .key = answer->request.key};
    const struct event_sink own = {&key_filter, put_own};
    pthread_mutex_lock(&store->mutex);
    key_filter.is_ahead = passed_ns < -AHEAD_NS && store->word.asked_ns == 0;
    if (answer->request.key == STATE_OBSERVER) {
        passed_ns = heartbeat_age(&store->word, message->stored_seq, passed_ns > 0 ? passed_ns : 0);
    }
    pthread_mutex_unlock(&store->mutex);
    size_t length = message->length - (size_t)(body - message->data);
    answer->result = STATE_DONE;
    memcpy(answer->writer, head.writer, sizeof(answer->writer));
    answer->parts = head.parts;
    answer->at_ns = head.at_ns;
    answer->started_ns = head.started_ns;
    answer->is_ours = head.started_ns == store->started_ns && strcmp(head.writer, store->host) == 0;
    if (answer->request.key == STATE_VERDICTS) {
        save_lines(store, &store->history_read, body, length);
    } else if (answer->request.key == STATE_MARKS) {
        save_lines(store, &store->marks_read, body, length);
    } else if (answer->request.key != STATE_STANDBY &&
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
    return answer.code == JS_ERR_MESSAGE_TOO_LARGE ? STATE_TOO_LARGE : STATE_FAILED;
}

static void on_reply(void *context, const struct nats_reply *reply)
{
    const struct nats_message *message = reply->message;
    struct state_answer answer = {.seq = message->stored_seq};
    memcpy(&answer.request, reply->request->tag, sizeof(answer.request));
    if (answer.request.is_put) {
        answer.result = result_of_put(message);
        answer.seq = answer.result == STATE_DONE
                         ? json_u64(json_span(message->data, message->length), "seq")
                         : 0;
    } else if (message->status != 0) {
        answer.result = message->status == NOT_FOUND                   ? STATE_ABSENT
                        : message->status == NATS_STATUS_NO_RESPONDERS ? STATE_NO_BUCKET
                                                                       : STATE_FAILED;
    } else {
        struct event_sink sink = loop_queue_writer_sink(reply->writer);
        read_value(context, message, &sink, &answer);
    }
    nats_reply_post(reply, &answer, sizeof(answer));
}

/* ---- on the loop ---- */

/* Repeat an unanswered get, for the bucket and each region's copy. False once all were tried. */
static bool try_elsewhere(struct state_store *store, struct state_answer *answer)
{
    struct state_request next = answer->request;
    next.was_silent = next.copy > 0 ? next.was_silent : answer->result == STATE_SILENCE;
    answer->result = next.was_silent ? STATE_SILENCE : STATE_NO_BUCKET;
    next.copy = next.copy < store->copy_count ? next.copy + 1 : 0;
    if (next.tries == 0 && answer->request.copy == 0 && clock_mono_ns() < store->copy_until_ns &&
        store->copy_count > 0) {
        next.copy = store->first_copy > 0 ? store->first_copy : next.copy;
    }
    return next.tries++ < store->copy_count && store->is_up && !store->is_stopped &&
           send_get(store, next);
}

static void finish_request(struct state_store *store, struct state_answer *answer)
{
    const struct state_request *request = &answer->request;
    store->open_count--;
    store->open[request->key][request->part - 1]--;
    bool is_unanswered = answer->result == STATE_NO_BUCKET || answer->result == STATE_SILENCE;
    if (!request->is_put && is_unanswered && try_elsewhere(store, answer)) {
        return;
    }
    if (!is_unanswered && request->tries > 0) {
        store->has_changed_source = clock_mono_ns() >= store->copy_until_ns && request->was_silent;
        store->first_copy = request->copy;
        store->copy_until_ns = clock_mono_ns() + STATE_EVERY_NS;
    }
    state_answered(store, answer);
}

static bool on_result(void *context, const struct nats_result *result)
{
    struct state_answer answer = *(const struct state_answer *)result->data;
    if (result->has_dropped_events) {
        answer.result = STATE_FAILED; /* the loop stalled, and events were lost */
    }
    finish_request(context, &answer);
    return true;
}

static void on_timeout(void *context, const struct nats_request *request)
{
    struct state_answer answer = {.result = STATE_SILENCE};
    memcpy(&answer.request, request->tag, sizeof(answer.request));
    finish_request(context, &answer);
}

/* A refused login is not reported here: the write probes use the same one, and report it. */
static void on_change(void *context, bool is_up, int64_t max_payload)
{
    struct state_store *store = context;
    store->is_up = is_up;
    store->is_get_denied = store->is_put_denied = false;
    if (!is_up) {
        return;
    }
    if (max_payload > 0 && (size_t)max_payload < store->limit) {
        store->limit = (size_t)max_payload;
    }
    if (store->is_across_domains &&
        store->model == NULL) { /* it may be another bucket, with an old heartbeat */
        pthread_mutex_lock(&store->mutex);
        store->word = (struct state_heartbeat){0};
        pthread_mutex_unlock(&store->mutex);
    }
    nats_client_expire_all(store->route.client); /* requests on the lost link are never answered */
    store->other_ns =
        clock_mono_ns(); /* our own disconnection is not the other observer's silence */
    store->pause_ns = 0;
    if (!store->is_stopped) {
        state_read_tick(store, clock_mono_ns()); /* startup is waiting for this read */
    }
}

static void on_denied(void *context, const char *subject)
{
    struct state_store *store = context;
    if (strncmp(subject, "$KV.", 4) == 0) {
        store->is_put_denied = true;
    } else if (strstr(subject, OWN_STATE_COPY) != NULL) {
        store->copy_count = 0; /* a login of an older `setup users` */
    } else {
        store->is_get_denied = true;
    }
}

enum fs_status state_open_route(struct state_store *store, struct err *err)
{
    const struct nats_client_options client = {
        .name = "farshore state",
        .max_msgs = INBOX_MSGS,
        .max_bytes = INBOX_BYTES,
        .loop = store->loop,
        .sink = store->sink,
        .handler = {.on_reply = on_reply, .on_result = on_result, .on_timeout = on_timeout}};
    store->route =
        (struct own_route){.on_change = on_change, .on_denied = on_denied, .context = store};
    return own_route_open(&store->route, client, err);
}
