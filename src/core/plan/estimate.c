/*
 * estimate.c - add up the costs of a plan's steps, phase by phase.
 *
 * How:   the streams of a phase run side by side, so the phase takes as long as its tightest limit
 *        allows: its slowest stream, the executor's workers, the limit for moves, the bandwidth, or
 *        the meta group. Steps of the whole run come on top, one after another. The run takes the
 *        sum of its phases, which is a little long where the executor overlaps them.
 * Rules: what cannot be predicted makes a time partial. It never counts as zero.
 * See:   include/farshore/core/estimate.h; tests/unit/core/estimate/test_estimate.c
 */
#include "farshore/core/estimate.h"

#include "estimate_rates.h"
#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/core/plan_kube.h"
#include "farshore/core/wide.h"
#include "plan_sizes.h"

const struct estimate_limits estimate_default_limits = {
    .streams = ESTIMATE_STREAMS, .moves = PLAN_MOVES_MOST, .large_copies = 2};

/* The sums over the steps of one phase. */
struct load {
    int64_t serial_ns;  /* steps of the whole run */
    int64_t longest_ns; /* the steps of the slowest stream */
    int64_t streams_ns, moves_ns, large_ns, copies_ns, servers_ns;
    int64_t wait_ns;    /* before the work begins */
    int64_t wave;       /* of the last Kubernetes step that has a timeout */
    bool lacks_timeout; /* an unknown step has none */
};

struct estimate_ctx {
    const struct plan *plan;
    struct estimate *out;
    struct load loads[PHASES];
    int64_t *lanes_ns; /* for each phase and stream */
    uint32_t cursor;
    size_t tails; /* the next of plan->tails */
    bool uses_measured, uses_built_in;
};

static void add(int64_t *sum, int64_t ns)
{
    *sum = wide_add(*sum, ns);
}

static int64_t read_number(const struct plan_step *step, const char *name)
{
    return wide_signed(json_u64(json_span_text(plan_step_value(step, name)), ""));
}

/* What remains of the wait before a move that follows a failover. */
static int64_t compaction_wait_ns(const struct plan *plan, const struct plan_step *step)
{
    int64_t configured_ns = step->copy.replicas > 1 ? read_number(step, PLAN_CONFIGURED_NS) : 0;
    return configured_ns > 0
               ? wide_count(PLAN_COMPACTED_NS - wide_count(wide_add(plan->made_ns, -configured_ns)))
               : 0;
}

/* The Kubernetes steps of one wave wait at the same time. */
static void add_timeout(struct estimate_ctx *ctx, const struct plan_step *step, enum phase phase)
{
    struct load *load = &ctx->loads[phase];
    int64_t *sum_ns = &ctx->out->timeouts_ns[phase];
    int64_t timeout_ns = wide_scale(read_number(step, PLAN_WAIT_S), NS_PER_S, 1);
    struct kube_step object;
    if (step_kind_has(step->kind, STEP_CUSTOM)) {
        timeout_ns = wide_scale(wide_signed(json_u64(json_span_text(step->body), "timeout_ms")),
                                NS_PER_MS, 1);
    } else if (step_kind_has(step->kind, STEP_IN_KUBERNETES) && kube_step_read(step, &object)) {
        if (*sum_ns > 0 && object.wave == load->wave) {
            return;
        }
        load->wave = object.wave;
        timeout_ns = object.timeout_ns;
    }
    load->lacks_timeout = load->lacks_timeout || timeout_ns == 0;
    add(sum_ns, timeout_ns);
}

static struct step_cost price(struct estimate_ctx *ctx, const struct plan_step *step)
{
    const struct plan *plan = ctx->plan;
    struct step_cost cost = rates_price(plan, step);
    if (step->kind == DO_COPY) {
        const struct plan_tail *tail =
            ctx->tails < plan->tail_count ? &plan->tails[ctx->tails++] : NULL;
        cost.is_unknown = tail == NULL || tail->why[0] != '\0';
        cost.copy_ns = cost.is_unknown ? 0 : rates_republish_ns(tail->missing);
        cost.uses_built_in = true;
    }
    ctx->uses_measured = ctx->uses_measured || cost.uses_measured;
    ctx->uses_built_in = ctx->uses_built_in || cost.uses_built_in;
    return cost;
}

static void add_step(struct estimate_ctx *ctx, const struct plan_step *step, enum phase phase)
{
    const struct plan *plan = ctx->plan;
    struct load *load = &ctx->loads[phase];
    const struct step_cost cost = price(ctx, step);
    int64_t ns = wide_add(cost.own_ns, cost.copy_ns);
    if (cost.is_unknown) {
        ctx->out->times[phase].is_partial = true;
        add_timeout(ctx, step, phase);
    }
    if (!step_kind_has(step->kind, STEP_IN_KUBERNETES) &&
        (step->account == NULL || step_kind_has(step->kind, STEP_AFTER_STREAMS))) {
        add(&load->serial_ns, ns);
        return;
    }
    uint32_t stream = plan_stream_of_step(plan, step, &ctx->cursor);
    int64_t lane_ns = ns;
    if (stream < plan->stream_count && ctx->lanes_ns != NULL) {
        int64_t *lane = &ctx->lanes_ns[(size_t)phase * plan->stream_count + stream];
        lane_ns = *lane = wide_add(*lane, ns);
    } else if (stream < plan->stream_count) {
        ctx->out->times[phase].is_partial = load->lacks_timeout = true;
    }
    load->longest_ns = wide_later(load->longest_ns, lane_ns);
    load->wait_ns = wide_later(load->wait_ns, compaction_wait_ns(plan, step));
    add(step_kind_has(step->kind, STEP_MOVES_STREAM) ? &load->moves_ns : &load->streams_ns, ns);
    add(&load->large_ns, rates_is_large(&step->copy) ? cost.own_ns : 0);
    add(&load->copies_ns, cost.copy_ns);
    add(&load->servers_ns, cost.servers_ns);
}

static int64_t time_of(const struct load *load, const struct estimate_limits *limits)
{
    const int64_t bounds[] = {load->longest_ns, load->streams_ns / limits->streams,
                              load->moves_ns / limits->moves, load->servers_ns,
                              wide_add(load->copies_ns, load->large_ns / limits->large_copies)};
    int64_t most_ns = 0;
    for (size_t i = 0; i < ARRAY_COUNT(bounds); i++) {
        most_ns = wide_later(most_ns, bounds[i]);
    }
    return wide_add(wide_add(load->serial_ns, load->wait_ns), most_ns);
}

static void add_steps(struct estimate_ctx *ctx)
{
    const struct plan *plan = ctx->plan;
    struct phases *phases = &ctx->out->phases;
    for (uint32_t i = 0; i < plan->step_count; i++) {
        const struct plan_step *step = &plan->steps[i];
        /* The rest of a reclaim whose origin is gone comes first, and looks like a fence and a promotion. */
        bool is_rest = phases->steps[PHASE_NAMES] == 0 &&
                       plan_step_value(step, PLAN_INTERIM) != NULL &&
                       (step->kind != DO_ADOPT || step->consumer == NULL);
        add_step(ctx, step, is_rest ? PHASE_NAMES : phases_add(phases, step->id));
    }
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        if (plan_reclaims(&plan->streams[i]) && plan_is_past_origin(&plan->streams[i])) {
            (void)phases_add(phases, "erase");
        }
    }
}

static int64_t find_dns_ttl_ns(const struct plan *plan)
{
    int64_t most_s = 0;
    for (uint32_t i = 0; i < plan->lead_count; i++) {
        const struct plan_lead *lead = &plan->leads[i];
        if (lead->lack != NULL || lead->is_there) {
            continue;
        }
        if (lead->before == NULL || lead->is_alias || lead->ttl_s < 0) {
            return -1;
        }
        most_s = wide_later(most_s, lead->ttl_s);
    }
    return wide_scale(most_s, NS_PER_S, 1);
}

void estimate_plan(const struct plan *plan, const struct estimate_limits *limits,
                   const struct fs_alloc *alloc, struct estimate *out)
{
    size_t lanes = (size_t)PHASES * plan->stream_count;
    struct estimate_ctx ctx = {
        .plan = plan, .out = out, .lanes_ns = alloc_zeroed(alloc, lanes, sizeof(int64_t))};
    struct estimate_limits lower = *limits;
    if (plan->parallel_moves > 0 && plan->parallel_moves < lower.moves) {
        lower.moves = plan->parallel_moves;
    }
    *out = (struct estimate){0};
    add_steps(&ctx);
    alloc_release(alloc, ctx.lanes_ns, lanes * sizeof(int64_t));
    for (uint32_t i = 0; i < out->phases.count; i++) {
        enum phase phase = out->phases.order[i];
        out->times[phase].ns = time_of(&ctx.loads[phase], &lower);
        out->timeouts_ns[phase] = ctx.loads[phase].lacks_timeout ? 0 : out->timeouts_ns[phase];
        add(&out->total.ns, out->times[phase].ns);
        add(&out->compaction_ns, ctx.loads[phase].wait_ns);
        out->total.is_partial = out->total.is_partial || out->times[phase].is_partial;
        if (verb_has(plan->verb, VERB_LOSES_MESSAGES) &&
            (phase == PHASE_PROMOTE || phase == PHASE_EMPTY)) {
            out->resumes_writes = true;
            out->writes = out->total;
        }
    }
    out->dns_ttl_ns = out->phases.steps[PHASE_DNS] > 0 ? find_dns_ttl_ns(plan) : 0;
    out->basis = !ctx.uses_measured  ? ESTIMATE_BUILT_IN
                 : ctx.uses_built_in ? ESTIMATE_MIXED
                                     : ESTIMATE_MEASURED;
}

struct estimate_time estimate_copy(const struct plan *plan, const struct plan_step *step,
                                   const struct estimate_limits *limits)
{
    const struct step_cost cost = rates_price(plan, step);
    int64_t most_ns =
        rates_is_large(&step->copy) ? wide_scale(cost.copy_ns, limits->large_copies - 1, 1) : 0;
    int64_t others_ns = 0;
    for (uint32_t i = 0; i < plan->step_count && others_ns < most_ns; i++) {
        const struct plan_step *other = &plan->steps[i];
        if (other != step && other->kind == step->kind) {
            add(&others_ns, rates_price(plan, other).copy_ns);
        }
    }
    return (struct estimate_time){
        wide_add(wide_add(cost.own_ns, cost.copy_ns), wide_clamp(others_ns, 0, most_ns)),
        cost.is_unknown};
}

int64_t estimate_round(int64_t ns)
{
    static const struct {
        int64_t from_s, step_s;
    } steps[] = {{14400, 3600}, {3600, 600}, {240, 60}, {60, 10}, {20, 5}, {0, 1}};
    size_t at = 0;
    ns = wide_clamp(ns, 1, INT64_MAX / 2);
    while (ns / NS_PER_S < steps[at].from_s) {
        at++;
    }
    int64_t step_ns = steps[at].step_s * NS_PER_S;
    return (ns + step_ns - 1) / step_ns * step_ns;
}
