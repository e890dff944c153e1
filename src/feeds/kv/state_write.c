/*
 * state_write.c - what an observer's model knows, on its way into the bucket.
 *
 * Why:   whoever starts in the middle of an outage needs what was seen before it.
 * How:   rounds. Each begins with the observer's own word and the verdicts, under the condition that
 *        nobody else wrote there meanwhile; then the rest follows, one value after the other's
 *        acknowledgement. Whose word is refused asks whose is there: the observer that began last
 *        goes on, the other stands by.
 * Rules: at most RATE bytes a second on average, so that ten thousand origins cost the standby
 *        little: they are written less often. An observer that hears no server writes nothing, so
 *        that another one can take over.
 * See:   include/farshore/feeds/state_store.h; docs/FORMATS.md "State bucket"
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/view.h"
#include "state_impl.h"

#define DOUBT_NS NS_PER_S         /* between the observer's words while a region is in doubt */
#define NEWS_NS (NS_PER_S / 4)    /* the same, when something changed */
#define CHANGE_NS (2 * NS_PER_S)  /* between writings of all the rest, when something changed */
#define RATE ((int64_t)256 << 10) /* bytes a second */
#define KUBE_RATE (RATE / 8)      /* the workloads change rarely, and must not delay the streams */
#define LIMIT_LEAST ((size_t)8 << 10)
#define LINE_BYTES 256
#define DENIED "the observe login may not write to bucket FARSHORE_STATE"

/* ---- what is written ---- */

static bool is_in_doubt(const struct model *model)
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

static bool hears_anybody(const struct model *model)
{
    struct session_view session;
    view_session(model, &session);
    return session.data_age_ns >= 0 && session.data_age_ns < STATE_EVERY_NS;
}

static struct event word_of(const struct state_store *store)
{
    struct recorder_view recorder;
    view_recorder(store->model, &recorder);
    bool has_other = store->also[0] != '\0' && clock_mono_ns() - store->also_ns < STATE_SILENT_NS;
    return (struct event){.type = EVT_OBSERVER,
                          .at_ns = store->head.at_ns,
                          .u.observer = {.host = store->host,
                                         .version = store->version,
                                         .also = has_other ? store->also : NULL,
                                         .started_ns = store->started_ns,
                                         .recording = recorder.health,
                                         .trouble = recorder.reason}};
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

/* Once: the same lines are too long in each round. */
static void say_lost(struct state_store *store)
{
    char line[LINE_BYTES];
    if (store->parts.lost > 0 && !store->has_lost) {
        store->has_lost = true;
        (void)snprintf(line, sizeof(line),
                       "%lld lines do not fit into bucket FARSHORE_STATE: a console started later "
                       "will lack them",
                       (long long)store->parts.lost);
        state_say(store, SEV_WARN, line);
    }
}

/* The values of a key as the model is now. */
static void make_parts(struct state_store *store, enum state_key key)
{
    struct event_sink sink = state_parts_sink(&store->parts);
    struct event word = word_of(store);
    state_parts_begin(&store->parts, store->limit);
    switch (key) {
    case STATE_OBSERVER:
        sink.put(sink.context, &word);
        hand_over_emit(store->model, HAND_OVER_REGIONS, &sink);
        break;
    case STATE_STREAMS:
        hand_over_emit(store->model, HAND_OVER_STREAMS, &sink);
        break;
    case STATE_CONSUMERS:
        hand_over_emit(store->model, HAND_OVER_CONSUMERS, &sink);
        break;
    case STATE_SERVERS:
        hand_over_emit(store->model, HAND_OVER_SERVERS, &sink);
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
        sink.put(sink.context, &word);
        break;
    case STATE_KEYS:
        break;
    }
    say_lost(store);
    store->next_key = key;
    store->next_part = 0;
}

static bool put_part(struct state_store *store)
{
    struct strbuf text;
    strbuf_init(&text, alloc_heap());
    state_parts_print(&store->parts, store->next_part, &store->head, &text);
    int64_t expected = store->next_key == STATE_OBSERVER ? (int64_t)store->own_seq : -1;
    bool is_sent = !text.has_failed && state_put(store, store->next_key, (int)store->next_part + 1,
                                                 text.text, expected);
    int64_t sent_bytes = is_sent ? (int64_t)text.length : 0;
    if (store->next_key == STATE_KUBERNETES) {
        store->kube_due_ns += sent_bytes * NS_PER_S / KUBE_RATE;
    } else {
        store->bulk_bytes += sent_bytes;
    }
    strbuf_destroy(&text);
    return is_sent;
}

/* ---- rounds ---- */

static void begin_round(struct state_store *store, int64_t now_ns, enum state_key key)
{
    store->head = (struct state_head){.at_ns = clock_wall_ns(), .started_ns = store->started_ns};
    text_copy(store->head.writer, sizeof(store->head.writer), store->host);
    store->round_ns = now_ns;
    store->changes = model_changes(store->model);
    make_parts(store, key);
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

/* What was read of the history stands before what came since. */
static void take_history(struct state_store *store)
{
    pthread_mutex_lock(&store->mutex);
    char *before = store->history_read;
    store->history_read = NULL;
    pthread_mutex_unlock(&store->mutex);
    if (before != NULL) {
        struct strbuf whole;
        strbuf_init(&whole, alloc_heap());
        strbuf_put(&whole, before);
        strbuf_put(&whole, store->history.text);
        strbuf_destroy(&store->history);
        store->history = whole;
        free(before);
    }
}

static void stand_by(struct state_store *store, int64_t now_ns)
{
    if (now_ns - store->other_ns > STATE_SILENT_NS) {
        /* What the other one saw last may be newer than what this one knows: read it first. */
        store->is_standing_by = false;
        store->is_known = false;
        state_read_begin(store);
        state_say(store, SEV_WARN, "the other observer is silent: this one is now active");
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
        state_say(store, SEV_WARN, "cannot save the state: no connection to the bucket's region");
    }
}

void state_write_tick(struct state_store *store, int64_t now_ns)
{
    uint64_t changes = model_changes(store->model);
    take_history(store);
    if (!store->is_up || store->is_writing || now_ns < store->pause_ns ||
        !hears_anybody(store->model)) {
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
    int64_t wait_ns = changes != store->changes   ? NEWS_NS
                      : is_in_doubt(store->model) ? DOUBT_NS
                                                  : STATE_EVERY_NS;
    bool has_made = store->made_ns != 0 && now_ns >= store->made_ns;
    bool has_unsaved = store->bulk_ns != 0 && changes != store->bulk_changes &&
                       is_bulk_due(store, now_ns, changes);
    if (store->round_ns == 0 || now_ns - store->round_ns >= wait_ns || has_made || has_unsaved) {
        store->is_bulk = has_made || is_bulk_due(store, now_ns, changes);
        store->made_ns = has_made ? 0 : store->made_ns;
        store->bulk_bytes = store->is_bulk ? 0 : store->bulk_bytes;
        begin_round(store, now_ns, STATE_OBSERVER);
    }
}

/* ---- answers ---- */

static void next_value(struct state_store *store)
{
    store->next_part++;
    bool is_key_done = store->next_part >= store->parts.count;
    if (is_key_done && store->next_key == STATE_SERVERS &&
        (!store->has_kubernetes || store->round_ns < store->kube_due_ns)) {
        store->next_key = STATE_KUBERNETES;
    }
    if (is_key_done && store->next_key == STATE_KUBERNETES && !store->has_new_history) {
        store->next_key = STATE_VERDICTS;
    }
    if (is_key_done && store->next_key >= STATE_VERDICTS) {
        store->bulk_ns = store->round_ns;
        store->bulk_changes = store->changes;
        (void)state_get(store, STATE_STANDBY, 1);
        end_round(store);
        return;
    }
    if (is_key_done) {
        make_parts(store, (enum state_key)(store->next_key + 1));
    }
    if (!put_part(store)) {
        end_round(store);
    }
}

static void put_succeeded(struct state_store *store, const struct state_answer *answer)
{
    store->is_put_denied = false;
    if (!store->is_standing_by) { /* that is said once, and no news after each word of ours */
        state_say(store, SEV_INFO, NULL);
    }
    if (answer->request.key == STATE_STANDBY) {
        end_round(store);
        return;
    }
    if (answer->request.key == STATE_OBSERVER) {
        struct event word = word_of(store);
        store->own_seq = answer->seq;
        store->own_at_ns = clock_wall_ns();
        store->sink.put(store->sink.context, &word);
    }
    if (answer->request.key == STATE_OBSERVER && !store->is_bulk) {
        end_round(store);
    } else {
        next_value(store);
    }
}

static void put_failed(struct state_store *store, const struct state_answer *answer)
{
    static const char *const whys[] = {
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
        bool is_known = answer->result < ARRAY_COUNT(whys);
        const char *why = is_denied ? DENIED : is_known ? whys[answer->result] : NULL;
        state_say(store, SEV_WARN, why != NULL ? why : whys[STATE_FAILED]);
    }
}

/* Whose word is there? */
static void see_other(struct state_store *store, const struct state_answer *answer)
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
        store->round_ns = store->is_standing_by ? store->round_ns : 0; /* say so at once */
        store->is_standing_by = true;
        (void)snprintf(line, sizeof(line), "the observer on %s is active: this one is on standby",
                       host);
        state_say(store, SEV_WARN, line);
        return;
    }
    store->own_seq = answer->seq;
    if (is_there && !store->is_standing_by && store->own_at_ns != 0 &&
        clock_wall_ns() - store->own_at_ns > STATE_SILENT_NS) {
        /* It wrote while this one was cut off, or slept, and may know what came then. */
        store->own_at_ns = clock_wall_ns();
        store->is_known = false;
        state_read_begin(store);
    } else if (!store->is_standing_by) {
        /* At once: in an outage the other one writes each second. */
        store->pause_ns = store->round_ns = 0;
        state_write_tick(store, clock_mono_ns());
    }
}

static void see_standby(struct state_store *store, const struct state_answer *answer)
{
    if (answer->result == STATE_DONE && !answer->is_ours && answer->seq != store->also_seq) {
        bool is_first = store->also_seq == 0;
        bool is_fresh = clock_wall_ns() - answer->at_ns < STATE_SILENT_NS;
        store->round_ns = store->also[0] != '\0' ? store->round_ns : 0; /* that is news */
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
        see_standby(store, answer);
    } else if (answer->request.key == STATE_OBSERVER &&
               (answer->result == STATE_DONE || answer->result == STATE_ABSENT)) {
        see_other(store, answer);
    } else if (answer->request.key == STATE_OBSERVER) {
        store->is_unsure = !store->is_standing_by;
    }
}
