/*
 * state_read.c - what the bucket knows, on its way in: all of it once, then the observer's word.
 *
 * How:   a list of keys; each is asked for its first part, which says how many there are. Parts that
 *        were written in different rounds do not fit: then the key is read again.
 * Rules: a reading ends by itself: a part that does not come in three tries ends it, and another
 *        begins after 10 s, as an observer must know all before it writes.
 * See:   src/feeds/kv/state_impl.h
 */
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "state_impl.h"

#define OPEN_MOST 2 /* values of 256 KiB, each within 3 s: 1.4 Mbit/s are enough */
#define TRIES 3
#define EARLY_NS (6 * NS_PER_S) /* clocks may differ: the observer is heard twice soon */
#define DENIED "the observe login may not read bucket FARSHORE_STATE"
#define NO_BUCKET "bucket FARSHORE_STATE has no responders; `farshore setup` creates it"
#define NOBODY "no observer has written to bucket FARSHORE_STATE yet"
#define NEWER "cannot read bucket FARSHORE_STATE: a newer farshore wrote it"
#define SILENT "bucket FARSHORE_STATE does not respond"
#define VIEW_DENIED "the view login may not read FARSHORE_STATE; see `farshore setup users`"
#define VIEW_UNMAPPED "FARSHORE_STATE is missing or not mapped; see `farshore setup users`"

/* Who stands by is the observer's own affair, and so is the history: it goes on with it. */
static bool is_wanted(const struct state_store *store, enum state_key key)
{
    if (key == STATE_KUBERNETES) {
        return store->has_kubernetes;
    }
    return key < STATE_VERDICTS ||
           (key == STATE_VERDICTS && store->model != NULL && !store->has_history);
}

void state_fail_requests(struct state_store *store, const char *why)
{
    struct event event = {.type = EVT_OBSERVER, .u.observer = {.age_ns = -1, .trouble = why}};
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

static void fail(struct state_store *store, const char *why)
{
    state_read_begin(store);
    store->read_ns += STATE_EVERY_NS;
    if (store->is_known) {
        return; /* the observer's last word ages */
    }
    state_fail_requests(store, why);
    if (store->model != NULL) {
        state_say(store, SEV_WARN, why);
    }
}

/* Ask for what is missing; true when nothing is. */
static bool ask_rest(struct state_store *store)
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

static void end(struct state_store *store)
{
    store->is_reading = false;
    store->is_known = true;
    store->has_history = true;
    store->read_ns = clock_mono_ns();
    state_say(store, SEV_INFO, NULL);
}

/*
 * The observer saves a change up to 2 s after it saw it, so a process that starts right after a failover first
 * reads the streams as they were. It reads them again: each second while it is new if they are one value, and
 * once after that.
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
    (void)ask_rest(store);
}

void state_read_tick(struct state_store *store, int64_t now_ns)
{
    if (!store->is_up) {
        return;
    }
    if (store->is_reading) {
        if (store->is_get_denied) {
            store->is_get_denied = false;
            fail(store, store->is_view ? VIEW_DENIED : DENIED);
            store->read_ns = now_ns + STATE_DENIED_NS;
        } else if (now_ns >= store->read_ns && ask_rest(store)) {
            end(store);
        }
        return;
    }
    bool is_early = now_ns - store->opened_ns < EARLY_NS;
    if (store->model == NULL && now_ns - store->read_ns >= (is_early ? NS_PER_S : STATE_EVERY_NS)) {
        store->read_ns = now_ns;
        (void)state_get(store, STATE_OBSERVER, 1);
        read_streams_again(store, is_early);
    }
}

static void take_part(struct state_store *store, const struct state_answer *answer)
{
    struct state_want *want = &store->wants[answer->request.key];
    bool is_first = answer->request.part == 1;
    want->silences = 0;
    if (!is_first && answer->at_ns != want->at_ns && ++want->tries < TRIES) {
        memset(want->had, 0, sizeof(want->had)); /* written anew while it was read */
        want->parts = 1;
        return;
    }
    if (is_first) {
        want->at_ns = answer->at_ns;
        want->parts = answer->parts < STATE_PARTS_MOST ? answer->parts : STATE_PARTS_MOST;
    }
    want->had[answer->request.part - 1] = 1;
}

void state_read_answered(struct state_store *store, const struct state_answer *answer)
{
    struct state_want *want = &store->wants[answer->request.key];
    if (answer->request.key == STATE_OBSERVER) {
        store->own_seq = answer->seq;
    }
    switch (answer->result) {
    case STATE_DONE:
        take_part(store, answer);
        break;
    case STATE_ABSENT:
        want->had[answer->request.part - 1] = 1;
        if (answer->request.key == STATE_OBSERVER) {
            state_fail_requests(store, NOBODY);
        }
        break;
    case STATE_NO_BUCKET:
        fail(store, store->is_view ? VIEW_UNMAPPED : NO_BUCKET);
        return;
    case STATE_NEWER:
        fail(store, NEWER);
        return;
    case STATE_REFUSED:
    case STATE_TOO_LARGE:
    case STATE_FAILED:
    case STATE_SILENCE:
        if (++want->silences >= TRIES && store->is_reading) {
            fail(store, SILENT);
            return;
        }
        break;
    }
    if (store->is_reading && ask_rest(store)) {
        end(store);
    }
}
