/*
 * estimate_rates.c - what a step costs: the built-in rates, and those measured by earlier runs.
 *
 * Rules:  a measured rate replaces the built-in one, and already includes the round trips.
 * Source: tests/bench/plan_estimate.py, which prints the time of each kind of step.
 * See:    tests/unit/core/plan/test_estimate.c
 */
#include "estimate_rates.h"

#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/saved_holes.h"
#include "farshore/core/formats/scaling.h"
#include "farshore/core/health/view_coverage.h"
#include "farshore/core/util/wide.h"

#define MB INT64_C(1000000)

/* ---- the built-in rates, ---- */

static const struct kind_rate {
    int64_t ms;          /* of one step on idle servers, with an empty stream of three replicas */
    int64_t round_trips; /* one after another */
    int64_t changes;     /* the servers' work, counted in stream updates */
} kind_rates[PLAN_KINDS] = {
    /* A failover, in the order of its steps. */
    [DO_RESCUE] = {5000, 6, 1},
    [DO_ANNOUNCE] = {1, 0, 0},
    [DO_FENCE] = {30, 3, 1},
    [DO_WITHDRAW] = {1, 0, 0},
    [DO_KEEP] = {30, 0, 0},
    [DO_BRIDGE_GETS] = {10, 2, 0},
    [DO_FILL] = {80, 8, 2},
    [DO_PROMOTE] = {30, 2, 1},
    [DO_BRIDGE] = {150, 6, 2},
    [DO_WAKE_CLIENTS] = {10, 2, 0},
    [DO_VERIFY] = {10, 1, 0},
    [DO_HOLD] = {30, 3, 1},
    [DO_APPLY_HOLES] = {20, 2, 0},
    [DO_TRIAL] = {130, 6, 6},
    [DO_ERASE] = {270, 8, 1},
    [DO_CLONE] = {160, 4, 3},
    [DO_UNBRIDGE] = {1000, 13, 3},
    [DO_DRAIN] = {550, 2, 0},
    [DO_UNRESERVE] = {30, 1, 1},
    [DO_NEWEST] = {30, 8, 0},
    [DO_ADOPT] = {20, 2, 1},
    [DO_PROVE] = {30, 2, 1},
    [DO_REMOVE] = {500, 14, 1},
    /* Other verbs and recipes. */
    [DO_QUIESCE] = {600, 6, 0},
    [DO_END_PULLS] = {30, 3, 1},
    [DO_MIRROR] = {600, 6, 3},
    [DO_RESTORE] = {300, 6, 3},
    [DO_SOURCE] = {500, 6, 3},
    [DO_MOVE] = {2500, 20, 80},
    [DO_REVERT] = {30, 3, 1},
    [DO_RESIZE] = {30, 3, 1},
    [DO_ADMIT] = {30, 4, 2},
    [DO_AWAIT_MIRRORS] = {500, 2, 1},
    [DO_FOLLOW] = {1500, 20, 1},
    [DO_RENEW_TAIL] = {100, 8, 4},
    [DO_CLEAR] = {300, 10, 2},
    [DO_RELIEVE] = {600, 4, 1},
    [DO_LEADER] = {2000, 6, 0},
    [DO_REMOVE_PEER_TO_RETIRE] = {1000, 6, 1},
    [DO_REMOVE_PEER_FOR_QUORUM] = {5800, 9, 2},
    [DO_REJOIN] = {10, 6, 1},
    [DO_FLIP] = {3000, 0, 0}, /* until all authoritative servers have the change */
    [DO_KUBE_VERIFY] = {2000, 2, 0},
    [DO_LISTEN] = {15000, 2, 0}, /* half the time in which an idle client repeats its request */
};

/* Any other kind, by its traits. */
static const struct kind_rate changing_rate = {30, 4, 1}, other_rate = {10, 2, 0};

static const int64_t copy_bytes_per_s[COPY_ROUTES] = {
    [COPY_WITHIN_REGION] = 150 * MB,
    [COPY_BETWEEN_REGIONS] = 50 * MB,
    [COPY_THROUGH_FARSHORE] = 150 * MB,
};

#define MESSAGE_BYTES 1000           /* storing a message costs at least as much as so many bytes */
#define SYNCED_BYTES_PER_S (15 * MB) /* of a copy whose replicas sync each batch */
#define SYNC_NS (2 * NS_PER_MS)      /* one replica syncs each message instead */
#define REPUBLISHED_PER_S 3000       /* messages of a reconcile */
#define GAP_PER_S 50000              /* sequences that a FILL uses up, with three replicas */
#define ERASED_PER_S 3000            /* holes */
#define CHANGE_NS (2 * NS_PER_MS)    /* of one change by the meta group, */
#define CHANGE_PER_STREAM_NS 3000    /* plus this for each stream, as it searches them all */
#define REPLICA_NS (8 * NS_PER_MS)   /* to start one member of a consumer's Raft group */
#define WINDOW_BYTES (4 * MB) /* per round trip: Linux's default limit of a TCP send buffer */
#define ASSUMED_RTT_NS (30 * NS_PER_MS)
#define LARGE_BYTES (32 * MB)

/* ---- the cost of a step ---- */

static const struct kind_rate *rate_of(enum plan_kind kind)
{
    return kind_rates[kind].ms > 0                  ? &kind_rates[kind]
           : step_kind_has(kind, STEP_CHANGES_META) ? &changing_rate
                                                    : &other_rate;
}

enum copy_route rates_route_of(enum plan_kind kind)
{
    return step_kind_has(kind, STEP_USES_DISK | STEP_SETS_SUCCESSOR)     ? COPY_THROUGH_FARSHORE
           : step_kind_has(kind, STEP_MOVES_STREAM) || kind == DO_MIRROR ? COPY_BETWEEN_REGIONS
                                                                         : COPY_WITHIN_REGION;
}

/* The work of a copy, as bytes written to all replicas. */
static int64_t weigh(const struct copy_size *copy)
{
    int64_t each = wide_later(copy->bytes, wide_scale(copy->messages, MESSAGE_BYTES, 1));
    return wide_scale(each, copy->replicas, 1);
}

bool rates_is_large(const struct copy_size *copy)
{
    return weigh(copy) >= LARGE_BYTES;
}

/* Pods, backups, people and the team's own programs; and a repair, which reads whole streams. */
static bool is_unpredictable(enum plan_kind kind)
{
    return step_kind_has(kind, STEP_CUSTOM | STEP_ERASES_COPY) || kind == DO_DISCONNECT ||
           kind == DO_KUBE_RESTORE || kind == DO_KUBE_SYNC || kind == DO_KUBE_REFRESH ||
           kind == DO_KUBE_READY;
}

static int64_t rtt_or_assumed(int64_t rtt_ns)
{
    return rtt_ns > 0 ? rtt_ns : ASSUMED_RTT_NS;
}

int64_t estimate_bandwidth(const struct plan *plan)
{
    const struct plan_rates *rates = &plan->rates;
    return rates->link.bytes_per_s > 0 ? rates->link.bytes_per_s
                                       : rates->measured.bytes_per_s[COPY_BETWEEN_REGIONS];
}

bool rates_is_on_link(const struct plan *plan, const struct plan_step *step)
{
    return step->link_to != NULL && estimate_bandwidth(plan) > 0;
}

static void price_copy(const struct plan *plan, const struct plan_step *step,
                       struct step_cost *cost)
{
    const struct plan_rates *rates = &plan->rates;
    enum copy_route route = rates_route_of(step->kind);
    int64_t measured = rates->measured.bytes_per_s[route];
    if (rates_is_on_link(plan, step)) { /* the servers store the messages as they arrive */
        cost->copy_ns =
            wide_scale(weigh(&step->copy), NS_PER_S, copy_bytes_per_s[COPY_WITHIN_REGION]);
        cost->uses_measured = cost->uses_measured || rates->link.bytes_per_s == 0;
        cost->is_unknown = step->copy.bytes < 0;
        return;
    }
    cost->copy_ns =
        wide_scale(weigh(&step->copy), NS_PER_S, measured > 0 ? measured : copy_bytes_per_s[route]);
    if (plan_step_value(step, PLAN_SYNCED) != NULL && step->copy.replicas == 1) {
        cost->copy_ns = wide_later(cost->copy_ns, wide_scale(step->copy.messages, SYNC_NS, 1));
    } else if (plan_step_value(step, PLAN_SYNCED) != NULL && measured == 0) {
        cost->copy_ns = wide_scale(weigh(&step->copy), NS_PER_S, SYNCED_BYTES_PER_S);
    }
    if (measured == 0 && route != COPY_WITHIN_REGION) {
        /* The leader of a moving stream sends each new replica a copy of its own. */
        int64_t copies = step_kind_has(step->kind, STEP_MOVES_STREAM) ? step->copy.replicas : 1;
        int64_t rtt_ns = route == COPY_BETWEEN_REGIONS ? rates->link_rtt_ns : rates->request_rtt_ns;
        cost->copy_ns =
            wide_later(cost->copy_ns, wide_scale(wide_scale(step->copy.bytes, copies, 1),
                                                 rtt_or_assumed(rtt_ns), WINDOW_BYTES));
    }
    cost->is_unknown = step->copy.bytes < 0;
    if (rates_is_large(&step->copy)) {
        *(measured > 0 ? &cost->uses_measured : &cost->uses_built_in) = true;
    }
}

static int64_t gap_of(const struct plan_step *step)
{
    return step->kind == DO_FILL
               ? wide_signed(json_u64(json_span_text(plan_step_value(step, PLAN_GAP)), ""))
               : 0;
}

static void price_gap(const struct plan_rates *rates, int64_t gap, struct step_cost *cost)
{
    int64_t work_ns = wide_scale(gap, NS_PER_S, GAP_PER_S);
    int64_t trips_ns = wide_scale(rtt_or_assumed(rates->request_rtt_ns), gap / PLAN_GAP_ROUND, 1);
    cost->own_ns = wide_add(cost->own_ns, wide_add(work_ns, trips_ns));
    cost->servers_ns = wide_add(cost->servers_ns, work_ns);
}

struct step_cost rates_price(const struct plan *plan, const struct plan_step *step)
{
    const struct plan_rates *rates = &plan->rates;
    if (is_unpredictable(step->kind) || (step->kind == DO_REJOIN && plan->awaits_server)) {
        return (struct step_cost){.is_unknown = true};
    }
    if (step->kind == DO_LISTEN && text_equal(plan_step_value(step, PLAN_PULLED), "[]")) {
        return (struct step_cost){0};
    }
    bool copies_nothing = step_kind_has(step->kind, STEP_COPIES_DATA) && step->copy.replicas == 0;
    const struct kind_rate *rate = copies_nothing ? &changing_rate : rate_of(step->kind);
    int64_t measured_ns = copies_nothing ? 0 : rates->measured.step_ns[step->kind];
    bool is_one_jetstream = !strategy_is_across_domains(plan->strategy);
    /* The meta leader may be in another region, and its quorum always needs one. */
    int64_t link_trips = is_one_jetstream ? wide_least(2 * rate->changes, rate->round_trips) : 0;
    int64_t trips_ns =
        wide_add(wide_scale(rtt_or_assumed(rates->request_rtt_ns), rate->round_trips, 1),
                 wide_scale(rtt_or_assumed(rates->link_rtt_ns), link_trips, 1));
    struct step_cost cost = {
        /* The earlier runs may have been started from nearer. */
        .own_ns = measured_ns > 0 ? wide_later(measured_ns, wide_scale(rates->request_rtt_ns,
                                                                       rate->round_trips, 1))
                                  : wide_add(rate->ms * NS_PER_MS, trips_ns),
        .servers_ns =
            measured_ns > 0
                ? 0
                : rate->changes * (CHANGE_NS + CHANGE_PER_STREAM_NS * (int64_t)plan->stream_count),
        .uses_measured = measured_ns > 0,
        .uses_built_in = measured_ns == 0 && !copies_nothing};
    if (step->kind == DO_APPLY_HOLES) {
        uint64_t holes = json_u64(json_span_text(plan_step_value(step, HOLES_COUNT)), "");
        cost.own_ns = wide_add(cost.own_ns, wide_scale(wide_signed(holes), NS_PER_S, ERASED_PER_S));
    }
    if (step->kind == DO_DELETE_MIRROR && measured_ns == 0 && is_one_jetstream &&
        step->stream != NULL && !coverage_is_own(step->stream)) {
        cost.own_ns += PLAN_LINGER_S * NS_PER_S;
    }
    price_gap(rates, gap_of(step), &cost);
    if (step_kind_has(step->kind, STEP_CREATES_CONSUMER)) {
        /* A measured time is that of one step, and says little about hundreds at once. */
        int64_t members = step->copy.replicas > 1 ? step->copy.replicas : 0;
        cost.servers_ns = wide_add(cost.servers_ns, wide_scale(members, REPLICA_NS, 1));
    } else if (step->copy.replicas > 0) {
        price_copy(plan, step, &cost);
    }
    cost.link_bytes = step->link_to != NULL ? step->link_bytes : 0;
    return cost;
}

int64_t rates_republish_ns(uint64_t messages)
{
    return wide_scale(wide_signed(messages), NS_PER_S, REPUBLISHED_PER_S);
}

/* ---- measuring ---- */

void rate_meter_add(struct rate_meter *meter, const struct plan_step *step, int64_t took_ns,
                    int64_t ended_at_ns)
{
    /* Without its size, or with a wait in it, a step's time does not apply to other steps. */
    bool is_sized = !step_kind_has(step->kind, STEP_COPIES_DATA) ||
                    (step->copy.replicas > 0 && step->copy.bytes >= 0);
    if (!is_sized || took_ns < 0 || ended_at_ns <= took_ns ||
        plan_step_value(step, PLAN_CONFIGURED_NS) != NULL || gap_of(step) > PLAN_GAP_ROUND) {
        return;
    }
    if (!rates_is_large(&step->copy)) {
        meter->sums_ns[step->kind] = wide_add(meter->sums_ns[step->kind], took_ns);
        meter->counts[step->kind]++;
        return;
    }
    struct metered_copies *copies = &meter->copies[rates_route_of(step->kind)];
    int64_t begun_at_ns = ended_at_ns - took_ns;
    copies->first_ns =
        copies->bytes == 0 || begun_at_ns < copies->first_ns ? begun_at_ns : copies->first_ns;
    copies->last_ns = wide_later(copies->last_ns, ended_at_ns);
    copies->kind = step->kind;
    if (step->link_to == NULL || copies != &meter->copies[COPY_BETWEEN_REGIONS]) {
        copies->bytes = wide_add(copies->bytes, weigh(&step->copy));
        return;
    }
    copies->bytes = wide_add(copies->bytes, step->link_bytes);
    meter->link_to = meter->link_to != NULL ? meter->link_to : step->link_to;
    meter->has_both_ways = meter->has_both_ways || !text_equal(meter->link_to, step->link_to);
    if (step->link_bytes > meter->largest_bytes) {
        meter->largest_bytes = step->link_bytes;
        meter->largest_ns = took_ns;
    }
}

/* 0 if the step's fixed time leaves mostly noise. */
static int64_t net_rate(int64_t bytes, int64_t span_ns, int64_t fixed_ns)
{
    return span_ns - fixed_ns >= span_ns / 4 ? wide_scale(bytes, NS_PER_S, span_ns - fixed_ns) : 0;
}

void rate_meter_end(const struct rate_meter *meter, struct measured_rates *rates)
{
    for (size_t kind = 0; kind < PLAN_KINDS; kind++) {
        if (rates->step_ns[kind] == 0 && meter->counts[kind] > 0) { /* journals round down to ms */
            rates->step_ns[kind] =
                wide_later(meter->sums_ns[kind] / meter->counts[kind], NS_PER_MS);
        }
    }
    for (size_t route = 0; route < COPY_ROUTES; route++) {
        const struct metered_copies *copies = &meter->copies[route];
        if (rates->bytes_per_s[route] > 0 || copies->bytes == 0) {
            continue;
        }
        /* Copies share the bandwidth, so it is their sum over the time that they spanned. */
        int64_t span_ns = copies->last_ns - copies->first_ns;
        int64_t fixed_ns = rates->step_ns[copies->kind] > 0 ? rates->step_ns[copies->kind]
                                                            : rate_of(copies->kind)->ms * NS_PER_MS;
        int64_t rate = net_rate(copies->bytes, span_ns, fixed_ns);
        if (route == COPY_BETWEEN_REGIONS) { /* its directions may have taken turns */
            rate = wide_later(meter->has_both_ways ? rate / 2 : rate,
                              net_rate(meter->largest_bytes, meter->largest_ns, fixed_ns));
        }
        rates->bytes_per_s[route] = rate;
    }
}
