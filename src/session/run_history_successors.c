/*
 * run_history_successors.c - which stream took an origin's place, from this machine's journals.
 *
 * Why:   a promoted stream does not say whose mirror it was. An observer remembers that a few
 *        seconds later. Until then, or if none is running, only the run's journal does, and `status`,
 *        `consumers` and `failback` need it.
 * Rules: of the runs that promoted an origin's mirror, only the newest counts. A stream that got
 *        its name back has no successor, and neither has the interim stream that it was copied from.
 * See:   run_history.h; core/plan/promotion/plan_promote.c gives such a promotion its value PLAN_SUCCESSOR_SEQ or PLAN_MIRROR_SEQ
 */
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/step_stream.h"
#include "farshore/core/plan/plan_pending.h"
#include "farshore/core/plan/step_kind.h"
#include "farshore/core/views/view_account.h"
#include "farshore/core/views/view_topology.h"
#include "farshore/session/bus.h"
#include "farshore/session/run_history.h"

static bool is_promotion(const struct journal_step *step)
{
    return step_kind_has(step->plan.kind, STEP_OPENS_WRITES) && step->state != STEP_NOT_STARTED &&
           step->plan.stream != NULL && step->plan.account != NULL;
}

/* "promote.APP/ORDERS" is about ORDERS. */
static const char *origin_of(const struct plan_step *step)
{
    const char *name = step_stream_of(step->id).name;
    return name != NULL ? name : step->id;
}

/* Has a newer run moved the same stream, in either direction? */
static bool is_superseded(const struct plan_past *past, size_t run, const struct plan_step *old)
{
    for (size_t r = 0; r < run; r++) {
        for (size_t i = 0; i < past->runs[r]->step_count; i++) {
            const struct journal_step *step = &past->runs[r]->steps[i];
            if (is_promotion(step) && text_equal(plan_step_key(&step->plan), plan_step_key(old)) &&
                (strcmp(step->plan.stream, origin_of(old)) == 0 ||
                 strcmp(origin_of(&step->plan), origin_of(old)) == 0)) {
                return true;
            }
        }
    }
    return false;
}

/* Do the two promotions undo each other: of ORDERS_MIRROR for ORDERS, and of ORDERS for ORDERS_MIRROR? */
static bool is_reverse(const struct journal_step *step, const struct plan_step *other)
{
    return is_promotion(step) && text_equal(plan_step_key(&step->plan), plan_step_key(other)) &&
           strcmp(step->plan.stream, origin_of(other)) == 0 &&
           strcmp(origin_of(&step->plan), other->stream) == 0;
}

static bool is_name_reclaimed(const struct journal_state *logged, const struct plan_step *step)
{
    unsigned traits = run_traits_of(logged->head.verb);
    if ((traits & RUN_ONLY_RECLAIMS) != 0) {
        return true;
    }
    for (size_t i = 0; (traits & RUN_RECLAIMS_NAMES) != 0 && i < logged->step_count; i++) {
        if (is_reverse(&logged->steps[i], step)) {
            return true;
        }
    }
    return false;
}

static bool read_seq(const struct plan_step *step, const char *name, uint64_t *out)
{
    for (size_t i = 0; i < step->value_count; i++) {
        const char *json = step->values[i].json;
        if (strcmp(step->values[i].name, name) == 0) {
            return number_parse_u64(json, strlen(json), out);
        }
    }
    return false;
}

static const char *config_before_fence(const struct plan_past *past, const struct plan_step *step)
{
    for (size_t i = 0; i < past->original_count; i++) {
        if (strcmp(past->originals[i].account, step->account) == 0 &&
            strcmp(past->originals[i].stream, origin_of(step)) == 0) {
            return past->originals[i].raw;
        }
    }
    return NULL;
}

static void publish(const struct plan_past *past, size_t run, const struct plan_step *step,
                    struct bus *bus)
{
    const struct journal_state *logged = past->runs[run];
    const char *account = view_account_name(bus->model, plan_step_key(step));

    bool is_turned = text_equal(model_strategy(bus->model)->scope(step->region), logged->head.from);
    const char *from = is_turned ? logged->head.to : logged->head.from;
    uint64_t successor_seq = 0;
    bool is_unseen = read_seq(step, PLAN_SUCCESSOR_SEQ, &successor_seq);
    bool is_seen = read_seq(step, PLAN_MIRROR_SEQ, &successor_seq) &&
                   plan_has_origin(bus->model, account, origin_of(step), from, logged->begun_at_ns);
    if ((!is_unseen && !is_seen) ||
        !plan_lacks_successor(bus->model, from, account, origin_of(step), step->stream,
                              logged->last_at_ns) ||
        is_superseded(past, run, step) ||
        (strategy_has_verb(model_strategy(bus->model), VERB_RECLAIM) &&
         is_name_reclaimed(logged, step))) {
        return;
    }
    /* The observer's numbers of an origin are better than the journal's, and the newest ones count. */
    int64_t age_ns = is_seen ? INT64_MAX : clock_wall_ns() - logged->begun_at_ns;
    bus_put(bus,
            &(struct event){.type = EVT_PAST_STREAM,
                            .u.past_stream = {.account = account,
                                              .account_key = step->account_key,
                                              .stream = origin_of(step),
                                              .cluster = from,
                                              .age_ns = age_ns > 0 ? age_ns : 0,
                                              .last_seq = successor_seq,
                                              .config_age_ns = -1,
                                              .before = config_before_fence(past, step),
                                              .successor = step->stream,
                                              .successor_seq = successor_seq,
                                              .away_at_ns = is_seen ? 0 : logged->begun_at_ns}});
}

void plan_past_publish_successors(const struct plan_past *past, struct bus *bus)
{
    for (size_t run = 0; run < past->run_count; run++) {
        for (size_t i = 0; i < past->runs[run]->step_count; i++) {
            const struct journal_step *step = &past->runs[run]->steps[i];
            /* The recipe `sources` leaves the mirror a mirror, and that still names its origin. */
            if (is_promotion(step) && step->plan.kind != DO_OPEN) {
                publish(past, run, &step->plan, bus);
            }
        }
    }
}
