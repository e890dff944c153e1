/*
 * state_read.c - read the whole bucket once, and then poll the observer's heartbeat.
 *
 * How:   the first part of each key gives the number of parts. If the parts are from different
 *        rounds, the key is read again.
 * Rules: a part that fails three times ends the read. Another follows, because an observer must
 *        know everything before it writes. The pause grows to 10 s: at first a plan may be waiting,
 *        and the bucket may only be electing its leader.
 * See:   src/feeds/kv/state_impl.h
 */
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/state_trouble.h"
#include "state_impl.h"

#define OPEN_MOST 2 /* values of 256 KiB, each within 3 s: 1.4 Mbit/s are enough */
#define TRIES 3
#define BACKOFF 10 /* after a failed read, pause for this fraction of the time since the start */
#define EARLY_NS (6 * NS_PER_S)     /* poll fast at first, in case of clock skew */
#define PLANNING_NS (20 * NS_PER_S) /* a plan may wait so long for a fresh heartbeat */
#define OVERDUE_NS (5 * NS_PER_S)   /* `status` waits up to 6 s for the first heartbeat */
#define AFTER_RUN_NS (86400 * NS_PER_S)
#define DENIED "the observe login may not read bucket FARSHORE_STATE"
#define NO_OBSERVER "no observer has written to bucket FARSHORE_STATE yet"
#define NEWER "cannot read bucket FARSHORE_STATE: a newer farshore wrote it"
#define VIEW_DENIED "add the permissions that `farshore setup users` prints, to read FARSHORE_STATE"
#define VIEW_UNMAPPED                                                                              \
    "add the subject mapping that `farshore setup users` prints, or create bucket FARSHORE_STATE"

/* Only an observer needs the standby key, and the history, which it extends. */
static bool is_wanted(const struct state_store *store, enum state_key key)
{
    if (key == STATE_KUBERNETES) {
        return store->has_kubernetes;
    }
    return key < STATE_VERDICTS || key == STATE_ACKNOWLEDGED ||
           (key == STATE_VERDICTS && store->model != NULL && !store->has_history);
}

void state_report_no_observer(struct state_store *store, const char *why)
{
    struct event event = {.type = EVT_OBSERVER, .u.observer = {.age_ns = -1, .trouble = why}};
    store->has_reported = true;
    store->sink.put(store->sink.context, &event);
}

void state_read_begin(struct state_store *store)
{
    memset(store->wants, 0, sizeof(store->wants));
    for (unsigned key = 0; key < STATE_KEYS; key++) {
        store->wants[key].parts = is_wanted(store, (enum state_key)key) ? 1 : 0;
    }
    store->is_reading = true;
    store->read_ns = clock_mono_ns();
}

static void fail_read(struct state_store *store, const char *why)
{
    state_read_begin(store);
    store->read_ns += wide_least((store->read_ns - store->opened_ns) / BACKOFF, STATE_EVERY_NS);
    if (store->is_known) {
        return; /* the last heartbeat just ages */
    }
    state_report_no_observer(store, why);
    if (store->model != NULL) {
        state_note(store, SEV_WARN, why);
    }
}

/* Request the missing parts; true if there are none. */
static bool request_missing(struct state_store *store)
{
    bool is_whole = true;
    for (unsigned k = 0; k < STATE_KEYS; k++) {
        enum state_key key = (enum state_key)k;
        for (int part = 1; part <= store->wants[k].parts; part++) {
            if (store->wants[k].had[part - 1] != 0) {
                continue;
            }
            is_whole = false;
            if (store->open_count < OPEN_MOST && store->open[k][part - 1] == 0) {
                (void)state_get(store, key, part);
            }
        }
    }
    return is_whole;
}

static void finish_read(struct state_store *store)
{
    store->is_reading = false;
    store->is_known = true;
    store->has_history = true;
    store->read_ns = clock_mono_ns();
    state_note(store, SEV_INFO, NULL);
}

/*
 * The observer saves a change up to 2 s late, so a process that starts right after a failover first
 * reads outdated streams. It rereads them each second at first, if they fit in one value, and once
 * after that.
 */
static void read_streams_again(struct state_store *store, bool is_early)
{
    if (is_early ? store->wants[STATE_STREAMS].parts > 1 : store->has_read_again) {
        return;
    }
    store->has_read_again = !is_early;
    memset(store->wants, 0, sizeof(store->wants));
    store->wants[STATE_STREAMS].parts = 1;
    store->is_reading = true;
    (void)request_missing(store);
}

/* The wallboard learns only from the observer which applications are back. One value in 10 s is read. */
static void read_applications_again(struct state_store *store, int64_t now_ns)
{
    if (store->is_reading || store->run_ns == 0 || now_ns - store->run_ns > AFTER_RUN_NS ||
        now_ns < store->applications_ns) {
        return;
    }
    store->applications_ns = now_ns + (store->wants[STATE_APPLICATIONS].parts - 1) * STATE_EVERY_NS;
    store->wants[STATE_APPLICATIONS] = (struct state_want){.parts = 1};
    store->is_reading = true;
    (void)request_missing(store);
}

/* The observer samples the consumers more often than a console, whose failover needs the newest. */
static void read_positions_again(struct state_store *store)
{
    store->needs_positions = false;
    store->wants[STATE_POSITIONS] = (struct state_want){.parts = 1};
    store->is_reading = true;
    (void)request_missing(store);
}

bool state_store_awaits_heartbeat(const struct state_store *store)
{
    return store != NULL && store->model == NULL && !store->is_view && !store->has_reported;
}

bool state_store_is_partly_read(const struct state_store *store)
{
    if (store == NULL || store->is_known || !store->has_value) {
        return false;
    }
    const bool *was_read = store->was_read;
    return !was_read[STATE_STREAMS] || !was_read[STATE_CONSUMERS] || !was_read[STATE_SERVERS] ||
           !was_read[STATE_POSITIONS] || (store->has_kubernetes && !was_read[STATE_KUBERNETES]);
}

void state_read_tick(struct state_store *store, int64_t now_ns)
{
    if (state_store_awaits_heartbeat(store) && now_ns - store->opened_ns >= OVERDUE_NS) {
        state_report_no_observer(store,
                                 store->is_up ? STATE_TROUBLE_SILENT : STATE_TROUBLE_UNCONNECTED);
    }
    if (!store->is_up) {
        return;
    }
    if (store->is_reading) {
        if (store->is_get_denied) {
            store->is_get_denied = false;
            fail_read(store, store->is_view ? VIEW_DENIED : DENIED);
            store->read_ns = now_ns + STATE_DENIED_NS;
        } else if (now_ns >= store->read_ns && request_missing(store)) {
            finish_read(store);
        }
        return;
    }
    if (store->needs_positions) {
        read_positions_again(store);
        return;
    }
    if (now_ns - store->acknowledged_ns >= STATE_EVERY_NS) {
        store->acknowledged_ns = now_ns;
        (void)state_get(store, STATE_ACKNOWLEDGED, 1);
    }
    bool is_early = now_ns - store->opened_ns < EARLY_NS;
    if (store->model == NULL && now_ns - store->read_ns >= (is_early ? NS_PER_S : STATE_EVERY_NS)) {
        store->read_ns = now_ns;
        (void)state_get(store, STATE_OBSERVER, 1);
        read_streams_again(store, is_early);
        read_applications_again(store, now_ns);
    } else if (store->model == NULL && !is_early && now_ns - store->opened_ns < PLANNING_NS &&
               now_ns - store->beat_ns >= NS_PER_S) {
        store->beat_ns = now_ns;
        (void)state_get(store, STATE_OBSERVER, 1);
    }
}

static void take_part(struct state_store *store, const struct state_answer *answer)
{
    struct state_want *want = &store->wants[answer->request.key];
    bool is_first = answer->request.part == 1;
    want->silences = 0;
    store->has_value = true;
    store->has_reported = store->has_reported || answer->request.key == STATE_OBSERVER;
    if (!is_first && answer->at_ns != want->at_ns && ++want->tries < TRIES) {
        memset(want->had, 0, sizeof(want->had)); /* rewritten during the read */
        want->parts = 1;
        return;
    }
    if (is_first) {
        want->at_ns = answer->at_ns;
        want->parts = answer->parts < STATE_PARTS_MOST ? answer->parts : STATE_PARTS_MOST;
    }
    want->had[answer->request.part - 1] = 1;
}

/* A copy without a quorum still responds, with old values. So the bucket replaces what a copy gave. */
static void note_source(struct state_store *store, const struct state_request *request)
{
    if (request->copy > 0) {
        store->has_copied_values = store->has_copied_values || request->key != STATE_OBSERVER;
    } else if (store->has_copied_values) {
        store->has_copied_values = store->is_known = false;
        store->copy_until_ns = 0;
        memset(store->was_read, 0, sizeof(store->was_read));
        state_read_begin(store);
    }
}

void state_read_answered(struct state_store *store, const struct state_answer *answer)
{
    struct state_want *want = &store->wants[answer->request.key];
    if (answer->request.key == STATE_OBSERVER) {
        store->own_seq = answer->seq;
    }
    switch (answer->result) {
    case STATE_DONE:
        note_source(store, &answer->request);
        take_part(store, answer);
        break;
    case STATE_ABSENT:
        want->had[answer->request.part - 1] = 1;
        if (answer->request.key == STATE_OBSERVER) {
            state_report_no_observer(store, NO_OBSERVER);
        }
        break;
    case STATE_NO_BUCKET:
        fail_read(store, store->is_view ? VIEW_UNMAPPED : STATE_TROUBLE_NO_BUCKET);
        return;
    case STATE_NEWER:
        fail_read(store, NEWER);
        return;
    case STATE_REFUSED:
    case STATE_TOO_LARGE:
    case STATE_FAILED:
    case STATE_SILENCE:
        if (++want->silences >= TRIES && store->is_reading) {
            fail_read(store, STATE_TROUBLE_SILENT);
            return;
        }
        break;
    }
    if (want->parts > 0 && memchr(want->had, 0, (size_t)want->parts) == NULL) {
        store->was_read[answer->request.key] = true;
    }
    if (store->is_reading && request_missing(store)) {
        finish_read(store);
    }
}
