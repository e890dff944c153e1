/*
 * live_run_own.c - keep farshore's own streams working for a run, and in both regions.
 *
 * Why:   a failover must write its records to the journal stream, which may have died with the region. And a
 *        move must not begin while only one region has a lock stream, because either region may die during it.
 * Rules: neither is a step of the plan, so that a resumed run does them too. A failure does not stop the run:
 *        a step that needs these streams reports that itself.
 * See:   include/farshore/actions/own_spread.h; tests/integration/keep_names/either_region.py
 */
#include <stdio.h>
#include <string.h>

#include "farshore/actions/own_spread.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/base/thread.h"
#include "live_run_impl.h"

#define CREATE_NS (15 * NS_PER_S)

static bool begins_with_rescue(const struct live_run *live)
{
    return plan_find_step(&live->judged, "rescue") != SIZE_MAX;
}

void live_run_prepare_lock(const struct live_run *live, struct lock_options *options)
{
    enum plan_verb verb = live->plan->verb;
    options->dead_region = verb_has(verb, VERB_NEEDS_DEATH) ? live->plan->from : NULL;
    options->works_without_meta =
        begins_with_rescue(live) || verb_has(verb, VERB_ONLY_RESCUES | VERB_ONLY_KUBERNETES);
    options->awaits_rescue = begins_with_rescue(live);
    options->is_regional = live->received.lock.is_regional && !options->works_without_meta;
}

static struct own_streams_options options_in(struct live_run *live, const char *region)
{
    struct own_streams_options options = {.api = live->api, .region = region, .wait_ns = CREATE_NS};
    live_run_on_loop(live, live_run_count_servers, &options);
    return options;
}

static void restore(struct live_run *live)
{
    struct live_run_own *own = &live->own;
    const struct own_streams_options region = options_in(live, live->plan->to);
    struct err err = {0};
    size_t restored = 0;
    enum fs_status status = journal_value(own->journal, "lock", "restores_streams", "true", &err);
    if (status == ST_OK) {
        live_run_say_waiting(live, "restoring farshore's state and journal from their copies");
        status = own_restore(&region, own->permit, own->lock, true, &restored, &err);
        run_copy_retry(live->copy);
    }
    if (status != ST_OK) {
        (void)snprintf(own->note, sizeof(own->note),
                       "farshore's own streams were not restored: %.300s", err.text);
    } else if (restored > 0) {
        (void)snprintf(own->note, sizeof(own->note), "farshore's own streams are now in %.64s",
                       region.region);
    }
}

static void spread_to(struct live_run *live, const char *name)
{
    struct live_run_own *own = &live->own;
    const struct own_streams_options region = options_in(live, name);
    struct err err = {0};
    if (own_spread_to(&region, own->permit, own->lock, &err) != ST_OK) {
        (void)snprintf(own->note, sizeof(own->note),
                       "%.64s lacks farshore's lock or a copy, so run `farshore setup`: %.250s",
                       name, err.text);
    }
}

static void spread_to_both(void *context)
{
    struct live_run *live = context;
    spread_to(live, live->plan->from);
    spread_to(live, live->plan->to);
}

void live_run_own_begin(struct live_run *live, const struct permit *permit, struct lock *lock,
                        struct journal *journal)
{
    struct live_run_own *own = &live->own;
    enum plan_verb verb = live->plan->verb;
    *own = (struct live_run_own){.permit = permit,
                                 .lock = lock,
                                 .journal = journal,
                                 .awaits_rescue = begins_with_rescue(live)};
    if (!lock_is_regional(lock) || live->order.canary != NULL) {
        return;
    }
    if (live->plan->awaits_server && !verb_has(verb, VERB_NEEDS_DEATH)) {
        /* Until then its region has too few members for the replicas. */
        own->spreads_after_rejoin = verb_has(verb, VERB_MOVES_LIVE | VERB_DEMOTES);
    } else if (verb ==
               VERB_RECONCILE) { /* its steps begin with long comparisons, which only read */
        lock_extend(lock, spread_to_both, live);
    } else if (verb_has(verb, VERB_MOVES_LIVE | VERB_AFTER_FAILOVER)) {
        spread_to_both(live);
    } else if (verb_has(verb, VERB_NEEDS_DEATH) &&
               own_needs_restore(
                   &(struct own_streams_options){.api = live->api, .region = live->plan->to})) {
        own->is_restore_due = true;
        live_run_own_prepare(live, 0);
    }
}

void live_run_own_prepare(struct live_run *live, size_t step)
{
    static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER; /* the other steps wait for it */
    struct live_run_own *own = &live->own;
    LOCK_SCOPE(&mutex);
    if (own->awaits_rescue && step > plan_find_step(&live->judged, "rescue")) {
        own->awaits_rescue = false;
        lock_note_rescue(own->lock);
    }
    if (own->spreads_after_rejoin && step > plan_find_step(&live->judged, "rejoin")) {
        own->spreads_after_rejoin = false;
        spread_to_both(live);
    }
    if (own->is_restore_due && !own->awaits_rescue && lock_has_meta_leader(own->lock)) {
        own->is_restore_due = false;
        restore(live);
    }
}

void live_run_own_end(struct live_run *live)
{
    lock_await_extension(live->own.lock);
    /* After a stop the region may be dead, and a failover must not wait for the lock. */
    const char *dropped = lock_dropped_region(live->own.lock);
    if (dropped != NULL && live->report.result == RESULT_DONE &&
        options_in(live, dropped).servers > 0) {
        spread_to(live, dropped);
    }
    size_t length = strlen(live->report.text);
    if (live->own.note[0] != '\0') {
        (void)snprintf(live->report.text + length, sizeof(live->report.text) - length, "; %.500s",
                       live->own.note);
    }
}
