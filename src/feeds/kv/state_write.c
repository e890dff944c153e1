/*
 * state_write.c - write an observer's model to the bucket.
 *
 * Why:   a process that starts during an outage needs what was seen before it.
 * How:   a round first puts the heartbeat and verdicts, on condition that no other observer has
 *        written them. The other values follow, each after the last one's ack. If the heartbeat is
 *        rejected, it is read: the observer that started last continues, and the other stands by.
 *        After each sample of the consumers, a short round writes only the heartbeat and the positions.
 * Rules: at most RATE bytes a second on average, so large deployments are written less often. The consumers,
 *        the positions and the workloads have rates of their own, so that they do not hold back the streams.
 *        An observer without contact to any server writes nothing, so that another can take over.
 * See:   include/farshore/feeds/state_store.h; docs/develop/stored-formats.md "State bucket"
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/base/wall_clock.h"
#include "farshore/core/views/state_trouble.h"
#include "farshore/core/views/view.h"
#include "farshore/core/views/view_dns.h"
#include "farshore/core/views/view_watchers.h"
#include "state_impl.h"

#define UNHEALTHY_NS NS_PER_S              /* between heartbeats while a region is unhealthy */
#define HEARTBEAT_CHANGE_NS (NS_PER_S / 4) /* between heartbeats after a change */
#define CHANGE_NS (2 * NS_PER_S)           /* between writes of the other keys after a change */
#define RATE ((int64_t)256 << 10)          /* bytes a second */
#define KUBE_RATE (RATE / 8) /* the workloads change rarely, and must not delay the streams */
#define POSITIONS_RATE (4 * RATE)
#define SAMPLE_NS (NS_PER_S / 5) /* from a sample's first reply to its last */
#define LIMIT_LEAST ((size_t)8 << 10)
#define LINE_BYTES 256
#define DENIED "the observe login may not write to bucket FARSHORE_STATE"

/* ---- what is written ---- */

static bool has_unhealthy_region(const struct model *model)
{
    for (size_t i = 0; i < view_regions(model); i++) {
        struct region_view region;
        view_region(model, i, &region);
        if (region.verdict > VERDICT_DEGRADED) {
            return true;
        }
    }
    return false;
}

static bool has_server_contact(const struct model *model)
{
    struct session_view session;
    view_session(model, &session);
    return session.data_age_ns >= 0 && session.data_age_ns < STATE_EVERY_NS;
}

static struct event heartbeat_of(const struct state_store *store)
{
    struct recorder_view recorder;
    view_recorder(store->model, &recorder);
    bool has_other = store->also[0] != '\0' && clock_mono_ns() - store->also_ns < STATE_SILENT_NS;
    struct event event = {.type = EVT_OBSERVER,
                          .at_ns = store->head.at_ns,
                          .u.observer = {.host = store->host,
                                         .version = store->version,
                                         .also = has_other ? store->also : NULL,
                                         .started_ns = store->started_ns,
                                         .recording = recorder.health,
                                         .trouble = store->file_trouble[0] != '\0'
                                                        ? store->file_trouble
                                                        : recorder.reason,
                                         .has_seen_watcher = view_has_seen_watcher(store->model)}};
    struct dns_alarm_view dns;
    view_dns_alarm(store->model, &dns);
    event.u.observer.has_dns_detour = dns.is_detour;
    event.u.observer.serving_standby = view_dns_serving_standby(store->model);
    event.u.observer.check = store->check;
    event.u.observer.failing_webhook = text_unless_empty(store->failing_webhook);
    for (enum observer_warning kind = 0; kind < OBSERVER_WARNINGS; kind++) {
        event.u.observer.warnings[kind] = text_unless_empty(store->warnings[kind]);
    }
    return event;
}

bool state_store_report_file(struct state_store *store, const char *problem)
{
    char text[ERR_TEXT_BYTES] = "";
    if (problem[0] != '\0') {
        (void)snprintf(text, sizeof(text), STATE_TROUBLE_FILE "%.400s", problem);
    }
    bool is_news = strcmp(store->file_trouble, text) != 0;
    for (struct state_store *one = store; one != NULL; one = one->next) {
        text_copy(one->file_trouble, sizeof(one->file_trouble), text);
    }
    return is_news;
}

static void put_history(struct state_store *store)
{
    const char *line = store->history.text;
    while (*line != '\0') {
        size_t length = strcspn(line, "\n") + 1;
        state_parts_put(&store->parts, line, length);
        line += length;
    }
}

/* Warn only once, because the same lines are too long in every round. */
static void warn_lost_lines(struct state_store *store)
{
    char line[LINE_BYTES];
    if (store->parts.lost > 0 && !store->has_lost) {
        store->has_lost = true;
        (void)snprintf(line, sizeof(line),
                       "%lld lines do not fit into bucket FARSHORE_STATE: a console started later "
                       "will lack them",
                       (long long)store->parts.lost);
        state_note(store, SEV_WARN, line);
    }
}

/* Encode the current model as the values of a key. */
static void encode_key(struct state_store *store, enum state_key key)
{
    struct event_sink sink = state_parts_sink(&store->parts);
    struct event heartbeat = heartbeat_of(store);
    state_parts_begin(&store->parts, store->limit);
    switch (key) {
    case STATE_OBSERVER:
        sink.put(sink.context, &heartbeat);
        hand_over_emit(store->model, HAND_OVER_REGIONS, &sink);
        break;
    case STATE_STREAMS:
        hand_over_emit(store->model, HAND_OVER_STREAMS, &sink);
        break;
    case STATE_CONSUMERS:
        hand_over_emit(store->model, HAND_OVER_CONSUMERS, &sink);
        store->consumers_due_ns = store->round_ns;
        break;
    case STATE_APPLICATIONS:
        hand_over_emit(store->model, HAND_OVER_APPLICATIONS, &sink);
        break;
    case STATE_SERVERS:
        hand_over_emit(store->model, HAND_OVER_SERVERS, &sink);
        break;
    case STATE_POSITIONS:
        hand_over_emit(store->model, HAND_OVER_POSITIONS, &sink);
        store->sampled_ns = 0;
        store->positions_due_ns = clock_mono_ns();
        break;
    case STATE_KUBERNETES:
        hand_over_emit(store->model, HAND_OVER_WORKLOADS, &sink);
        store->kube_due_ns = store->round_ns;
        break;
    case STATE_VERDICTS:
        store->has_new_history = false;
        put_history(store);
        break;
    case STATE_STANDBY:
        sink.put(sink.context, &heartbeat);
        break;
    case STATE_ACKNOWLEDGED:
    case STATE_MARKS:
    case STATE_KEYS:
        break;
    }
    warn_lost_lines(store);
    store->next_key = key;
    store->next_part = 0;
}

static bool put_part(struct state_store *store)
{
    TEXT_BUF(text);
    state_parts_print(&store->parts, store->next_part, &store->head, &text);
    int64_t expected = store->next_key == STATE_OBSERVER ? (int64_t)store->own_seq : -1;
    bool is_sent = !text.has_failed && state_put(store, store->next_key, (int)store->next_part + 1,
                                                 text.text, expected);
    int64_t sent_bytes = is_sent ? (int64_t)text.length : 0;
    if (store->next_key == STATE_KUBERNETES) {
        store->kube_due_ns += sent_bytes * NS_PER_S / KUBE_RATE;
    } else if (store->next_key == STATE_CONSUMERS) {
        store->consumers_due_ns += sent_bytes * NS_PER_S / RATE;
    } else if (store->next_key == STATE_POSITIONS) {
        store->positions_due_ns += sent_bytes * NS_PER_S / POSITIONS_RATE;
    } else {
        store->bulk_bytes += sent_bytes;
    }
    return is_sent;
}

/* ---- rounds ---- */

static void begin_round(struct state_store *store, int64_t now_ns, enum state_key key)
{
    store->head = (struct state_head){.at_ns = clock_wall_ns(),
                                      .started_ns = store->started_ns,
                                      .has_server_time = wall_clock_is_settled()};
    text_copy(store->head.writer, sizeof(store->head.writer), store->host);
    store->round_ns = now_ns;
    store->changes = model_changes(store->model);
    encode_key(store, key);
    store->is_writing = put_part(store);
    store->pause_ns = store->is_writing ? 0 : now_ns + NS_PER_S;
}

static void end_round(struct state_store *store)
{
    store->is_writing = false;
    state_parts_end(&store->parts); /* it may be megabytes */
}

static bool is_bulk_due(const struct state_store *store, int64_t now_ns, uint64_t changes)
{
    int64_t apart_ns = store->bulk_bytes / RATE * NS_PER_S;
    int64_t wait_ns = changes != store->bulk_changes ? CHANGE_NS : STATE_EVERY_NS;
    return store->bulk_ns == 0 ||
           now_ns - store->bulk_ns >= (apart_ns > wait_ns ? apart_ns : wait_ns);
}

static bool are_positions_due(const struct state_store *store, int64_t now_ns)
{
    return store->sampled_ns != 0 && now_ns - store->sampled_ns >= SAMPLE_NS &&
           now_ns >= store->positions_due_ns;
}

/* Put the history that was read in front of the lines added since. */
static void take_history(struct state_store *store)
{
    pthread_mutex_lock(&store->mutex);
    AUTO_FREE char *before = store->history_read;
    store->history_read = NULL;
    pthread_mutex_unlock(&store->mutex);
    if (before != NULL) {
        struct strbuf whole;
        strbuf_init(&whole, alloc_heap());
        strbuf_put(&whole, before);
        strbuf_put(&whole, store->history.text);
        strbuf_destroy(&store->history);
        store->history = whole;
    }
}

static void stand_by(struct state_store *store, int64_t now_ns)
{
    if (now_ns - store->other_ns > STATE_SILENT_NS) {
        /* The other observer may have seen more than this one, so read its state first. */
        store->is_standing_by = false;
        store->is_known = false;
        state_read_begin(store);
        state_note(store, SEV_WARN, "the other observer is silent: this one is now active");
    } else if (now_ns - store->round_ns >= STATE_EVERY_NS) {
        begin_round(store, now_ns, STATE_STANDBY);
        (void)state_get(store, STATE_OBSERVER, 1);
    }
}

void state_write_watch(struct state_store *store, int64_t now_ns)
{
    if (store->is_up) {
        store->away_ns = now_ns;
    } else if (now_ns - store->away_ns > STATE_ANSWER_NS) {
        state_note(store, SEV_WARN, "cannot save the state: no connection to the bucket's region");
    }
}

void state_write_tick(struct state_store *store, int64_t now_ns)
{
    uint64_t changes = model_changes(store->model);
    take_history(store);
    if (!store->is_up || store->is_writing || now_ns < store->pause_ns ||
        !has_server_contact(store->model)) {
        return;
    }
    if (store->is_unsure) {
        store->is_unsure = !state_get(store, STATE_OBSERVER, 1);
        store->pause_ns = now_ns + NS_PER_S;
        return;
    }
    if (store->is_standing_by) {
        stand_by(store, now_ns);
        return;
    }
    int64_t wait_ns = changes != store->changes            ? HEARTBEAT_CHANGE_NS
                      : has_unhealthy_region(store->model) ? UNHEALTHY_NS
                                                           : STATE_EVERY_NS;
    bool has_made = store->made_ns != 0 && now_ns >= store->made_ns;
    bool has_unsaved = (store->bulk_ns != 0 && is_bulk_due(store, now_ns, changes)) ||
                       are_positions_due(store, now_ns);
    if (store->round_ns == 0 || now_ns - store->round_ns >= wait_ns || has_made || has_unsaved) {
        store->is_bulk = has_made || is_bulk_due(store, now_ns, changes);
        store->made_ns = has_made ? 0 : store->made_ns;
        store->bulk_bytes = store->is_bulk ? 0 : store->bulk_bytes;
        begin_round(store, now_ns, STATE_OBSERVER);
    }
}

/* ---- answers ---- */

static bool is_in_round(const struct state_store *store, enum state_key key)
{
    if (!store->is_bulk) {
        return key == STATE_POSITIONS && are_positions_due(store, clock_mono_ns());
    }
    if (key == STATE_KUBERNETES) {
        return store->has_kubernetes && store->round_ns >= store->kube_due_ns;
    }
    if (key == STATE_CONSUMERS || key == STATE_POSITIONS) { /* a few are in every round */
        int64_t due_ns = key == STATE_CONSUMERS ? store->consumers_due_ns : store->positions_due_ns;
        return due_ns - store->round_ns < NS_PER_S;
    }
    return key != STATE_VERDICTS || store->has_new_history;
}

/* False if the round has no further key. */
static bool encode_next_key(struct state_store *store)
{
    for (enum state_key key = store->next_key + 1; key <= STATE_VERDICTS; key++) {
        if (is_in_round(store, key)) {
            encode_key(store, key);
            return true;
        }
    }
    return false;
}

static void next_value(struct state_store *store)
{
    store->next_part++;
    bool has_next = store->next_part < store->parts.count || encode_next_key(store);
    if (!has_next && store->is_bulk) {
        store->bulk_ns = store->round_ns;
        store->bulk_changes = store->changes;
        (void)state_get(store, STATE_STANDBY, 1);
    }
    if (!has_next || !put_part(store)) {
        end_round(store);
    }
}

static void put_succeeded(struct state_store *store, const struct state_answer *answer)
{
    store->is_put_denied = false;
    if (!store->is_standing_by) { /* else each heartbeat would repeat the standby warning */
        state_note(store, SEV_INFO, NULL);
    }
    if (answer->request.key == STATE_STANDBY) {
        end_round(store);
        return;
    }
    if (answer->request.key == STATE_OBSERVER) {
        struct event heartbeat = heartbeat_of(store);
        store->own_seq = answer->seq;
        store->own_at_ns = clock_wall_ns();
        store->sink.put(store->sink.context, &heartbeat);
    }
    next_value(store);
}

static void put_failed(struct state_store *store, const struct state_answer *answer)
{
    static const char *const reasons[] = {
        [STATE_NO_BUCKET] = "cannot save the state: bucket FARSHORE_STATE has no responders",
        [STATE_FAILED] = "cannot save the state: bucket FARSHORE_STATE rejects writes",
        [STATE_SILENCE] = "bucket FARSHORE_STATE does not respond: its region may be down",
    };
    int64_t now_ns = clock_mono_ns();
    bool is_denied = answer->result == STATE_SILENCE && store->is_put_denied;
    end_round(store);
    store->is_unsure = answer->request.key == STATE_OBSERVER;
    store->has_new_history = store->has_new_history || answer->request.key == STATE_VERDICTS;
    store->pause_ns = now_ns + (is_denied ? STATE_DENIED_NS : STATE_EVERY_NS);
    if (answer->result == STATE_REFUSED) {
        store->pause_ns = 0;
    } else if (answer->result == STATE_TOO_LARGE && store->limit > LIMIT_LEAST) {
        store->limit = store->limit / 2 > LIMIT_LEAST ? store->limit / 2 : LIMIT_LEAST;
        store->bulk_ns = 0;
        store->pause_ns = now_ns + NS_PER_S;
    } else {
        bool is_known = answer->result < ARRAY_COUNT(reasons);
        const char *why = is_denied ? DENIED : is_known ? reasons[answer->result] : NULL;
        state_note(store, SEV_WARN, why != NULL ? why : reasons[STATE_FAILED]);
    }
}

/* Decide from the stored heartbeat which observer is active. */
static void take_heartbeat(struct state_store *store, const struct state_answer *answer)
{
    const char *host = answer->writer;
    char line[LINE_BYTES];
    bool is_there = answer->result == STATE_DONE && !answer->is_ours;
    int order = strcmp(host, store->host);
    bool is_later = answer->started_ns > store->started_ns ||
                    (answer->started_ns == store->started_ns && order > 0);
    if (is_there && (is_later || store->is_standing_by)) {
        if (answer->seq != store->other_seq) {
            store->other_seq = answer->seq;
            store->other_ns = clock_mono_ns();
        }
        store->round_ns = store->is_standing_by ? store->round_ns : 0; /* announce it at once */
        store->is_standing_by = true;
        (void)snprintf(line, sizeof(line), "the observer on %s is active: this one is on standby",
                       host);
        state_note(store, SEV_WARN, line);
        return;
    }
    store->own_seq = answer->seq;
    if (is_there && !store->is_standing_by && store->own_at_ns != 0 &&
        clock_wall_ns() - store->own_at_ns > STATE_SILENT_NS) {
        /* The other observer wrote while this one was cut off or suspended, and may know more. */
        store->own_at_ns = clock_wall_ns();
        store->is_known = false;
        state_read_begin(store);
    } else if (!store->is_standing_by) {
        /* Write at once, because in an outage the other observer writes every second. */
        store->pause_ns = store->round_ns = 0;
        state_write_tick(store, clock_mono_ns());
    }
}

static void take_standby_heartbeat(struct state_store *store, const struct state_answer *answer)
{
    if (answer->result == STATE_DONE && !answer->is_ours && answer->seq != store->also_seq) {
        bool is_first = store->also_seq == 0;
        bool is_fresh = clock_wall_ns() - answer->at_ns < STATE_SILENT_NS;
        /* publish a new standby at once */
        store->round_ns = store->also[0] != '\0' ? store->round_ns : 0;
        store->also_seq = answer->seq;
        store->also_ns = !is_first || is_fresh ? clock_mono_ns() : store->also_ns;
        memcpy(store->also, answer->writer, sizeof(store->also));
    }
}

void state_write_answered(struct state_store *store, const struct state_answer *answer)
{
    if (answer->request.is_put && answer->result == STATE_DONE) {
        put_succeeded(store, answer);
    } else if (answer->request.is_put) {
        put_failed(store, answer);
    } else if (answer->request.key == STATE_STANDBY) {
        take_standby_heartbeat(store, answer);
    } else if (answer->request.key == STATE_OBSERVER &&
               (answer->result == STATE_DONE || answer->result == STATE_ABSENT)) {
        take_heartbeat(store, answer);
    } else if (answer->request.key == STATE_OBSERVER) {
        store->is_unsure = !store->is_standing_by;
    }
}
