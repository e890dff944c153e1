/*
 * estimate.c - put a plan's steps on a timeline, as the executor would run them.
 *
 * How:   a stream's steps follow each other, and adjacent ones keep one worker. Streams run side by
 *        side, as far as the workers and the limit for moves allow. A step of the whole run waits
 *        for all steps before it, and all later ones wait for it. Large copies queue for the
 *        bandwidth, of their route or of the link's direction, and the servers do the remaining work one piece after another.
 * Rules: what cannot be predicted makes a time partial. It never counts as zero.
 * See:   include/farshore/core/plan/estimate.h; actions/executor/run_graph.h;
 *        tests/unit/core/plan/test_estimate.c
 */
#include "farshore/core/plan/estimate.h"

#include "core/util/store.h"
#include "estimate_rates.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/stream_limits.h"
#include "farshore/core/plan/get_bridge.h"
#include "farshore/core/plan/plan_kube.h"
#include "farshore/core/util/wide.h"
#include "plan_sizes.h"

#define LONG_COPY_NS (5 * NS_PER_S)

const struct estimate_limits estimate_default_limits = {.streams = ESTIMATE_STREAMS,
                                                        .moves = PLAN_MOVES_MOST,
                                                        .consumers = ESTIMATE_CONSUMERS,
                                                        .large_copies = 2};

/* The large copies of one stream that take one route. */
struct copies {
    int64_t bytes;
    int64_t ns;      /* with all of the bandwidth */
    int64_t own_ns;  /* the rest of the time for which they hold a place for a large copy */
    int64_t done_ns; /* since the route's first copy began: when the last one so far has ended */
};

/* The steps of one stream. */
struct lane {
    struct estimate_time end; /* of its last step so far */
    struct copies copies[COPY_ROUTES];
    uint32_t consumers; /* that are being created side by side */
};

/* A lane, as an entry of the queue for one route. */
struct queued {
    struct copies *copies;
    uint32_t rank;
};

struct estimate_ctx {
    const struct plan *plan;
    struct estimate_limits limits;
    struct estimate *out;
    struct estimate_stream *streams; /* one of each for each stream */
    struct lane *lanes;              /* NULL without memory for either */
    struct estimate_time stage;      /* when the last step that all others wait for has ended */
    int64_t servers_ns;              /* until when the servers are busy */
    int64_t routes_ns[COPY_ROUTES];  /* when the first large copy began; 0 none has */
    int64_t link_ns[2];              /* until when each direction of the link is taken */
    int64_t workers_ns[2]
                      [PLAN_MOVES_MOST]; /* until when each is busy: for streams, and for moves */
    bool lacks_timeout[PHASES];          /* an unknown step has none */
    int64_t waves[PHASES];               /* of the last Kubernetes step that has a timeout */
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
    int64_t *sum_ns = &ctx->out->timeouts_ns[phase];
    int64_t timeout_ns = wide_scale(read_number(step, PLAN_WAIT_S), NS_PER_S, 1);
    struct kube_step object;
    if (step_kind_has(step->kind, STEP_CUSTOM)) {
        timeout_ns = wide_scale(wide_signed(json_u64(json_span_text(step->body), "timeout_ms")),
                                NS_PER_MS, 1);
    } else if (step_kind_has(step->kind, STEP_IN_KUBERNETES) && kube_step_read(step, &object)) {
        if (*sum_ns > 0 && object.wave == ctx->waves[phase]) {
            return;
        }
        ctx->waves[phase] = object.wave;
        timeout_ns = object.timeout_ns;
    }
    ctx->lacks_timeout[phase] = ctx->lacks_timeout[phase] || timeout_ns == 0;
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
        if (step->link_to != NULL) { /* the run reads them all, also those that it then skips */
            cost.link_bytes = cost.is_unknown
                                  ? -1
                                  : wide_scale(step->copy.bytes, wide_signed(tail->messages),
                                               step->copy.messages);
        }
    }
    ctx->uses_measured = ctx->uses_measured || cost.uses_measured;
    ctx->uses_built_in = ctx->uses_built_in || cost.uses_built_in;
    return cost;
}

static struct estimate_time later(struct estimate_time a, struct estimate_time b)
{
    return (struct estimate_time){wide_later(a.ns, b.ns), a.is_partial || b.is_partial};
}

static bool is_of_whole_run(const struct plan_step *step)
{
    return !step_kind_has(step->kind, STEP_IN_KUBERNETES) &&
           (step->account == NULL || step_kind_has(step->kind, STEP_AFTER_STREAMS));
}

/* The index of the step's stream, or the number of streams. */
static uint32_t stream_of(struct estimate_ctx *ctx, const struct plan_step *step)
{
    return is_of_whole_run(step) ? ctx->plan->stream_count
                                 : plan_stream_of_step(ctx->plan, step, &ctx->cursor);
}

/* True if the step waits for all steps before it. Kubernetes steps of one kind run side by side,
 * and so do the moves of farshore's own streams. */
static bool begins_stage(const struct plan_step *before, const struct plan_step *step)
{
    if (before->kind == DO_FOLLOW && step->kind == DO_FOLLOW) {
        return false;
    }
    bool is_kube = step_kind_has(before->kind, STEP_IN_KUBERNETES) ||
                   step_kind_has(step->kind, STEP_IN_KUBERNETES);
    return is_of_whole_run(before) || is_of_whole_run(step) ||
           (is_kube && before->kind != step->kind) ||
           (step_kind_has(before->kind, STEP_BEFORE_STREAMS) &&
            !step_kind_has(step->kind, STEP_BEFORE_STREAMS));
}

/* Adjacent steps of one stream, which one worker runs. Any other step is a batch by itself. */
struct batch {
    uint32_t first, end; /* end is exclusive */
    uint32_t stream;     /* as of stream_of() */
    bool is_move;
};

static struct batch find_batch(struct estimate_ctx *ctx, uint32_t first)
{
    const struct plan *plan = ctx->plan;
    const struct plan_step *steps = plan->steps;
    struct batch batch = {first, first, stream_of(ctx, &steps[first]), false};
    do {
        batch.is_move = step_kind_has(steps[batch.end++].kind, STEP_MOVES_STREAM) || batch.is_move;
    } while (batch.stream < plan->stream_count && batch.end < plan->step_count &&
             !begins_stage(&steps[batch.end - 1], &steps[batch.end]) &&
             stream_of(ctx, &steps[batch.end]) == batch.stream);
    return batch;
}

static bool is_of_consumer(const struct plan_step *step)
{
    return step_kind_has(step->kind, STEP_CREATES_CONSUMER) && step->consumer != NULL;
}

/* ---- the queue for the bandwidth ---- */

/* By failover.priority, and then the smallest first. */
static bool is_copied_before(const void *rows, uint32_t a, uint32_t b)
{
    const struct queued *left = (const struct queued *)rows + a;
    const struct queued *right = (const struct queued *)rows + b;
    return left->rank != right->rank ? left->rank < right->rank
           : left->copies->bytes != right->copies->bytes
               ? left->copies->bytes < right->copies->bytes
               : left->copies < right->copies;
}

/* A stream waits for the copies before its own, and shares the bandwidth with the next ones. */
static void queue_route(struct estimate_ctx *ctx, enum copy_route route, struct queued *queue)
{
    uint32_t count = 0;
    int64_t before_ns = 0, after_ns = 0, places = ctx->limits.large_copies;
    for (uint32_t i = 0; i < ctx->plan->stream_count; i++) {
        struct copies *copies = &ctx->lanes[i].copies[route];
        if (copies->ns > 0) {
            queue[count++] = (struct queued){copies, ctx->plan->streams[i].rank};
            add(&after_ns, copies->ns);
        }
    }
    table_sort(queue, count, sizeof(*queue), is_copied_before);
    for (uint32_t i = 0; i < count; i++) {
        struct copies *copies = queue[i].copies;
        after_ns = wide_minus(after_ns, copies->ns);
        add(&before_ns, i >= places && i % places == 0 ? queue[i - 1].copies->own_ns : 0);
        copies->done_ns =
            wide_add(before_ns, wide_least(after_ns, wide_scale(copies->ns, places - 1, 1)));
        add(&before_ns, copies->ns);
    }
}

static void weigh_batch(struct estimate_ctx *ctx, struct batch batch)
{
    struct copies *holder = NULL;
    int64_t own_ns = 0;
    for (uint32_t i = batch.first; i < batch.end; i++) {
        const struct plan_step *step = &ctx->plan->steps[i];
        const struct step_cost cost = rates_price(ctx->plan, step);
        add(&own_ns, is_of_consumer(step) ? 0 : cost.own_ns);
        if (rates_is_large(&step->copy) && !rates_is_on_link(ctx->plan, step)) {
            struct copies *copies = &ctx->lanes[batch.stream].copies[rates_route_of(step->kind)];
            add(&copies->bytes, step->copy.bytes);
            add(&copies->ns, cost.copy_ns);
            holder = step->copy.bytes >= ESTIMATE_LARGE_BYTES ? copies : holder;
        }
    }
    if (holder != NULL) {
        add(&holder->own_ns, own_ns);
    }
}

static void queue_copies(struct estimate_ctx *ctx, struct queued *queue)
{
    for (struct batch batch = {0}; batch.end < ctx->plan->step_count;) {
        batch = find_batch(ctx, batch.end);
        if (batch.stream < ctx->plan->stream_count) {
            weigh_batch(ctx, batch);
        }
    }
    for (int route = 0; route < COPY_ROUTES; route++) {
        queue_route(ctx, (enum copy_route)route, queue);
    }
}

/* ---- one step ---- */

static void take_route(struct estimate_ctx *ctx, const struct plan_step *step,
                       const struct step_cost *cost, struct lane *lane)
{
    enum copy_route route = rates_route_of(step->kind);
    struct copies *copies = &lane->copies[route];
    ctx->routes_ns[route] = ctx->routes_ns[route] > 0 ? ctx->routes_ns[route] : lane->end.ns;
    add(&copies->done_ns, cost->copy_ns);
    lane->end.ns = wide_later(wide_add(lane->end.ns, cost->copy_ns),
                              wide_add(ctx->routes_ns[route], copies->done_ns));
}

/*
 * Move the lane's end past the step's data on the link (actions/link_pace.h). A large copy has its
 * direction to itself until its step ends. Unless the servers limit their catch-ups, a large move
 * has both.
 */
static void cross_link(struct estimate_ctx *ctx, const struct plan_step *step,
                       const struct step_cost *cost, int64_t begin_ns, struct lane *lane)
{
    const struct plan *plan = ctx->plan;
    size_t at = text_equal(step->link_to, plan->to) ? 0 : 1;
    int64_t bandwidth = estimate_bandwidth(plan), *free_ns = &ctx->link_ns[at];
    add(&ctx->out->link_bytes[at], wide_count(cost->link_bytes));
    ctx->out->is_link_partial = ctx->out->is_link_partial || cost->link_bytes < 0;
    if (bandwidth == 0) {
        lane->end.is_partial =
            lane->end.is_partial || ctx->out->link_bytes[at] >= ESTIMATE_LINK_LARGE_BYTES;
        return;
    }
    int64_t link_ns = wide_scale(cost->link_bytes, NS_PER_S, bandwidth);
    int64_t in_flight =
        plan->rates.link.catchup_bytes > 0 ? plan->rates.link.catchup_bytes : SERVERS_CATCHUP_BYTES;
    bool is_large = link_ns > LINK_SHORT_BACKLOG_NS;
    bool floods = is_large && step->kind == DO_MOVE &&
                  wide_scale(in_flight, NS_PER_S, bandwidth) > LINK_SHORT_BACKLOG_NS;
    *free_ns = wide_later(*free_ns, is_large ? begin_ns : ctx->stage.ns);
    *free_ns = wide_later(*free_ns, floods ? ctx->link_ns[1 - at] : 0);
    add(free_ns, link_ns);
    lane->end.ns =
        wide_later(wide_add(lane->end.ns, is_large ? 0 : wide_minus(link_ns, cost->copy_ns)),
                   wide_add(*free_ns, cost->own_ns));
    *free_ns = is_large ? lane->end.ns : *free_ns;
    ctx->link_ns[1 - at] = floods ? lane->end.ns : ctx->link_ns[1 - at];
}

/* Move the lane's end past the step. */
static void advance(struct estimate_ctx *ctx, const struct plan_step *step,
                    const struct step_cost *cost, struct lane *lane)
{
    int64_t wait_ns = wide_minus(compaction_wait_ns(ctx->plan, step), lane->end.ns);
    bool is_consumer = is_of_consumer(step);
    bool is_beside = is_consumer && lane->consumers % ctx->limits.consumers != 0;
    lane->consumers = is_consumer ? lane->consumers + 1 : 0;
    ctx->out->compaction_ns = wide_later(ctx->out->compaction_ns, wait_ns);
    add(&lane->end.ns, wait_ns);
    int64_t begin_ns = lane->end.ns;
    add(&lane->end.ns, is_beside ? 0 : cost->own_ns);
    /* All streams share the threads that create consumers. */
    int64_t shared_ns =
        is_consumer ? cost->own_ns / (ctx->limits.consumers + ctx->limits.streams) : 0;
    add(&ctx->servers_ns, wide_later(cost->servers_ns, shared_ns));
    lane->end.is_partial = lane->end.is_partial || cost->is_unknown;
    if (!rates_is_large(&step->copy) || rates_is_on_link(ctx->plan, step)) {
        add(&lane->end.ns, cost->copy_ns);
        add(&ctx->servers_ns, cost->copy_ns);
    } else {
        take_route(ctx, step, cost, lane);
    }
    if (step->link_to != NULL) {
        cross_link(ctx, step, cost, begin_ns, lane);
    }
}

/* Note what the step brings back for the applications of its stream. */
static void take_outcome(struct estimate_ctx *ctx, const struct plan_step *step, enum phase phase,
                         struct estimate_time end, struct estimate_stream *stream)
{
    struct estimate *out = ctx->out;
    const struct step_class class = step_class_of(step->id);
    bool is_consumer = class.phase == PHASE_CONSUMERS && class.is_counted;
    if (phase == PHASE_PROMOTE || phase == PHASE_EMPTY) {
        out->resumes_writes = true;
        out->writes = later(out->writes, end);
        stream->writes = end;
    }
    if (class.phase == PHASE_BRIDGE && plan_step_value(step, GET_BRIDGE_IS_BRIEF) == NULL) {
        stream->bridged = end;
        stream->bridges_gets = stream->bridges_gets || step->kind == DO_BRIDGE_GETS;
        for (struct json_list rows =
                 json_list(json_span_text(plan_step_value(step, PLAN_BRIDGED)), "");
             json_list_object(&rows);) {
            stream->bridged_count++;
        }
    } else if (class.role == STEP_ROLE_RESUMES_WRITES || is_consumer ||
               step->kind == DO_WAKE_CLIENTS) {
        stream->is_failed_over = true;
        stream->complete = end;
        stream->consumer_count += is_consumer ? 1 : 0;
    }
}

static void settle_stream(const struct plan_stream *planned, struct estimate_stream *stream)
{
    uint32_t unbridged = (uint32_t)wide_minus(stream->consumer_count, stream->bridged_count);
    bool is_last = unbridged > 0 || (stream_is_bucket(planned->origin) && !stream->bridges_gets);
    stream->is_noticed = stream->is_copy_long || stream->bridged_count > 0 || stream->bridges_gets;
    stream->waiting_count = stream->is_copied ? unbridged : 0;
    stream->awaits_copy = stream->is_copied && is_last;
    stream->consumers = is_last ? stream->complete : later(stream->writes, stream->bridged);
}

static enum phase count_step(struct phases *phases, const struct plan_step *step)
{
    /* The rest of a reclaim whose origin is gone comes first, and looks like a fence and a promotion. */
    bool is_rest = phases->steps[PHASE_NAMES] == 0 && plan_step_value(step, PLAN_INTERIM) != NULL &&
                   (step->kind != DO_ADOPT || step->consumer == NULL);
    return is_rest ? PHASE_NAMES : phases_add(phases, step->id);
}

static void add_step(struct estimate_ctx *ctx, const struct plan_step *step, struct lane *lane,
                     struct estimate_stream *stream)
{
    struct estimate *out = ctx->out;
    enum phase phase = count_step(&out->phases, step);
    const struct step_cost cost = price(ctx, step);
    int64_t begin_ns = lane->end.ns;
    advance(ctx, step, &cost, lane);
    const struct estimate_time end = {wide_later(lane->end.ns, ctx->servers_ns),
                                      lane->end.is_partial};
    if (cost.is_unknown) {
        out->times[phase].is_partial = true;
        add_timeout(ctx, step, phase);
    }
    add(&out->times[phase].ns, wide_minus(end.ns, out->total.ns));
    out->total = later(out->total, end);
    if (step->kind == DO_CLONE && plan_step_value(step, PLAN_CATCH_UP) != NULL) {
        stream->is_copied = true;
        stream->is_copy_long = cost.is_unknown || lane->end.ns - begin_ns > LONG_COPY_NS;
    }
    if (verb_has(ctx->plan->verb, VERB_LOSES_MESSAGES)) {
        take_outcome(ctx, step, phase, end, stream);
    }
}

/* ---- all steps ---- */

/* The worker that is free first. */
static int64_t *find_worker(struct estimate_ctx *ctx, bool is_move)
{
    int64_t *workers_ns = ctx->workers_ns[is_move ? 1 : 0], *first = workers_ns;
    int64_t count = wide_least(is_move ? ctx->limits.moves : ctx->limits.streams, PLAN_MOVES_MOST);
    for (int64_t i = 1; i < count; i++) {
        first = workers_ns[i] < *first ? &workers_ns[i] : first;
    }
    return first;
}

static void add_batch(struct estimate_ctx *ctx, struct batch batch)
{
    const struct plan_step *steps = ctx->plan->steps;
    bool has_lane = batch.stream < ctx->plan->stream_count && ctx->lanes != NULL;
    if (batch.first > 0 && begins_stage(&steps[batch.first - 1], &steps[batch.first])) {
        ctx->stage = ctx->out->total;
        ctx->servers_ns = ctx->stage.ns;
    }
    struct lane alone = {0}, *lane = has_lane ? &ctx->lanes[batch.stream] : &alone;
    struct estimate_stream unused = {0};
    int64_t *worker_ns = find_worker(ctx, batch.is_move);
    lane->end = later(later(lane->end, ctx->stage), (struct estimate_time){*worker_ns, false});
    for (uint32_t i = batch.first; i < batch.end; i++) {
        add_step(ctx, &steps[i], lane, has_lane ? &ctx->streams[batch.stream] : &unused);
    }
    *worker_ns = lane->end.ns;
}

static void add_steps(struct estimate_ctx *ctx)
{
    const struct plan *plan = ctx->plan;
    for (struct batch batch = {0}; batch.end < plan->step_count;) {
        batch = find_batch(ctx, batch.end);
        add_batch(ctx, batch);
    }
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        if (plan_reclaims(&plan->streams[i]) && plan_is_past_origin(&plan->streams[i])) {
            (void)phases_add(&ctx->out->phases, "erase");
        }
        if (ctx->streams != NULL && ctx->streams[i].is_failed_over) {
            settle_stream(&plan->streams[i], &ctx->streams[i]);
            ctx->out->has_noticed_copy = ctx->out->has_noticed_copy || ctx->streams[i].is_noticed;
            ctx->out->consumers = later(ctx->out->consumers, ctx->streams[i].consumers);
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

struct estimate_stream *estimate_streams(const struct plan *plan,
                                         const struct estimate_limits *limits,
                                         const struct fs_alloc *alloc, struct estimate *out)
{
    size_t count = plan->stream_count;
    struct estimate_ctx ctx = {.plan = plan, .limits = *limits, .out = out};
    ctx.streams = count > 0 ? alloc_zeroed(alloc, count, sizeof(*ctx.streams)) : NULL;
    struct queued *queue = ctx.streams != NULL ? alloc_zeroed(alloc, count, sizeof(*queue)) : NULL;
    ctx.lanes = queue != NULL ? alloc_zeroed(alloc, count, sizeof(*ctx.lanes)) : NULL;
    if (plan->parallel_moves > 0) {
        ctx.limits.moves = wide_least(limits->moves, plan->parallel_moves);
    }
    *out = (struct estimate){0};
    if (ctx.lanes != NULL) {
        queue_copies(&ctx, queue);
    } else {
        estimate_streams_free(plan, alloc, ctx.streams);
        ctx.streams = NULL;
        out->total.is_partial = ctx.stage.is_partial = count > 0;
    }
    add_steps(&ctx);
    for (size_t phase = 0; phase < PHASES; phase++) {
        bool lacks_memory = count > 0 && ctx.lanes == NULL;
        out->times[phase].is_partial = out->times[phase].is_partial || lacks_memory;
        out->timeouts_ns[phase] =
            ctx.lacks_timeout[phase] || lacks_memory ? 0 : out->timeouts_ns[phase];
    }
    alloc_release(alloc, queue, count * sizeof(*queue));
    alloc_release(alloc, ctx.lanes, count * sizeof(*ctx.lanes));
    out->dns_ttl_ns = out->phases.steps[PHASE_DNS] > 0 ? find_dns_ttl_ns(plan) : 0;
    out->basis = !ctx.uses_measured  ? ESTIMATE_BUILT_IN
                 : ctx.uses_built_in ? ESTIMATE_MIXED
                                     : ESTIMATE_MEASURED;
    return ctx.streams;
}

void estimate_plan(const struct plan *plan, const struct estimate_limits *limits,
                   const struct fs_alloc *alloc, struct estimate *out)
{
    estimate_streams_free(plan, alloc, estimate_streams(plan, limits, alloc, out));
}

void estimate_streams_free(const struct plan *plan, const struct fs_alloc *alloc,
                           struct estimate_stream *rows)
{
    alloc_release(alloc, rows, plan->stream_count * sizeof(*rows));
}

bool estimate_needs_link(const struct estimate *estimate)
{
    return wide_later(estimate->link_bytes[0], estimate->link_bytes[1]) >=
           ESTIMATE_LINK_LARGE_BYTES;
}

int64_t estimate_gap_ns(const struct plan *plan, const struct plan_stream *stream)
{
    for (uint32_t i = 0; i < plan->step_count; i++) {
        if (plan->steps[i].kind == DO_FILL && plan_is_about(&plan->steps[i], stream)) {
            return rates_price(plan, &plan->steps[i]).own_ns;
        }
    }
    return 0;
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
