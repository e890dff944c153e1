/*
 * guard_both_locks.c - the guard for the locks of two JetStream domains.
 *
 * Input: while the lock is FREE or OURS, facts->lock.why tells what else its read found. With a
 *        `region`, only that region's lock responded. Without one, two runs each held one lock.
 * See:   include/farshore/actions/lock.h; docs/variants/domains.md "The lock and the observer"
 */
#include <string.h>

#include "core/guards/guard_impl.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/lock_value.h"

static bool is_silent(const struct plan_lock *lock, const char *region)
{
    size_t length = strlen(region);
    for (const char *at = lock->silent_regions; at != NULL && *at != '\0'; at += strspn(at, " ")) {
        if (strcspn(at, " ") == length && strncmp(at, region, length) == 0) {
            return true;
        }
        at += strcspn(at, " ");
    }
    return false;
}

/* A region whose lock is lacking, and in which the plan changes a stream; NULL if there is none. */
static const char *find_unlocked_change(const struct guard_ctx *ctx)
{
    const struct plan_lock *lock = &ctx->facts->lock;
    for (uint32_t i = 0; i < ctx->plan->step_count; i++) {
        const struct plan_step *step = &ctx->plan->steps[i];
        if (step_kind_has(step->kind, STEP_SENDS) && step->stream != NULL && step->region != NULL &&
            is_silent(lock, step->region)) {
            return step->region;
        }
    }
    return NULL;
}

static void check_both_locks(struct guard_ctx *ctx)
{
    const struct plan_lock *lock = &ctx->facts->lock;
    if (lock->state != LOCK_FREE && lock->state != LOCK_OURS) {
        NOT_CHECKED(ctx, "the locks are not known to be free: see G6");
    } else if (lock->why == NULL) {
        FIND(ctx, GUARD_GO, 0, "the lock of each region responds");
    } else if (lock->region == NULL) {
        FIND_REASON(ctx, "two-runs", NULL, NULL, GUARD_WARN, 0, lock->why);
    } else if (find_unlocked_change(ctx) != NULL) {
        FIND(ctx, GUARD_STOP, 0, "the run changes ", find_unlocked_change(ctx), ", but ",
             lock->why);
        SET_REMEDY(ctx, "Restore the connection to that region and the quorum of its bucket ",
                   "FARSHORE_LOCK, then plan again.");
    } else {
        FIND(ctx, GUARD_GO, 0, "the run holds only the lock in ", lock->region,
             ", so it cannot exclude a run on the other side: ", lock->why);
    }
}

const struct guard guard_both_locks = {
    .id = LOCK_SPLIT_GUARD,
    .risk = "two-runs",
    .title = "Both locks",
    .variant = {&strategy_domains, .judge = check_both_locks},
    .day = {.outlook = OUTLOOK_MOMENTARY},
    .waiver = WAIVE_WARN,
    .accepts = "that two runs may have acted at the same time",
    .remedy = "Ask both operators what their runs changed, and look for streams with two writers "
              "in `farshore status`. A run with this waiver acknowledges the two runs.",
    .go = "Across JetStream domains: each region's lock responds, or the run changes no region "
          "whose lock does not.",
    .warn = "Two runs each held only one region's lock, and did not know of each other.",
    .stop = "The run changes a region whose lock does not respond.",
    .not_checked = "The locks were not queried, or are not free.",
};
