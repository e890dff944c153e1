/*
 * check_rto.c - would each stream's consumers work again within objectives.stream_rto?
 *
 * Rules: the time counts from the primary's death. It is the hold, plus the estimate of the plan
 *        for that death (estimate.h). The time that the operator takes is not part of it.
 * See:   docs/reference/checks.md "Recovery time"; tests/unit/core/guards/consumers/test_readiness_rto.c
 */
#include "core/guards/readiness_impl.h"
#include "core/model/model_impl.h"
#include "farshore/core/formats/stream_limits.h"
#include "farshore/core/util/wide.h"

#define UPGRADE_REMEDY                                                                             \
    "upgrade all servers to nats-server 2.14 or newer: consumers then work during the copy"
#define DOMAINS_REMEDY                                                                             \
    "keep less data in these streams, or use JetStream domains, which need no copy"
#define OTHER_REMEDY                                                                               \
    "lower verdict.hold, see which phase is slow in `farshore plan failover`, or raise the "       \
    "objective"

static bool is_late(const struct ready_ctx *ctx, int64_t run_ns)
{
    int64_t rto_ns = ctx->facts->stream_rto_ns;
    return rto_ns > 0 && wide_add(ctx->model->hold_ns, run_ns) > rto_ns;
}

/* Append "about 3m00s (hold 60.0s + run 2m00s)". */
static void put_time(const struct ready_ctx *ctx, const struct ready_recovery *recovery,
                     struct strbuf *out)
{
    struct ready_number total;
    struct ready_number hold;
    struct ready_number run;
    STRBUF_PUT(out, recovery->is_partial ? "at least " : "about ",
               ready_print_time(&total, wide_add(ctx->model->hold_ns, recovery->consumers_ns)),
               " (hold ", ready_print_time(&hold, ctx->model->hold_ns), " + run ",
               ready_print_time(&run, recovery->consumers_ns), ")");
}

static void add_remedies(struct ready_ctx *ctx, const struct ready_recovery *recovery)
{
    ready_add_remedy_once(ctx, recovery->needs_upgrade ? UPGRADE_REMEDY : NULL);
    ready_add_remedy_once(ctx, recovery->needs_domains ? DOMAINS_REMEDY : NULL);
    if (recovery->waiting == NULL || is_late(ctx, recovery->writes_ns)) {
        ready_add_remedy_once(ctx, OTHER_REMEDY);
    }
}

static void judge_stream(struct ready_ctx *ctx, const struct ready_stream *stream)
{
    const struct ready_recovery *recovery = &stream->planned.recovery;
    bool is_missed = is_late(ctx, recovery->consumers_ns);
    uint32_t at = ctx->check->item_count;
    char name[READY_NAME_BYTES];
    TEXT_BUF_IN(text, ctx->report->alloc);
    put_time(ctx, recovery, &text);
    if (recovery->waiting != NULL) {
        STRBUF_PUT(&text, "; waiting for its copy: ", recovery->waiting);
    } else if (recovery->unbridged_ns > 0) {
        struct ready_number time;
        STRBUF_PUT(&text, " on the bridge; ",
                   stream_is_bucket(stream->name) ? "watches"
                                                  : "consumers that another account imports",
                   " would need ",
                   ready_print_time(&time, wide_add(ctx->model->hold_ns, recovery->unbridged_ns)));
    }
    if (is_missed) {
        ready_add_effect(ctx, recovery->waiting != NULL ? "waits-for-copy" : "late", -1);
        add_remedies(ctx, recovery);
    }
    ITEM(ctx, is_missed ? READY_WARN : READY_GO,
         ready_name_item(ctx, name, stream->account, stream->name), "its clients work after ",
         text.text);
    if (ctx->check->item_count > at) {
        ctx->check->items[at].estimate_ns = wide_add(ctx->model->hold_ns, recovery->consumers_ns);
    }
    ctx->check->is_unchecked = ctx->check->is_unchecked || recovery->is_partial;
    ctx->report->has_failed = ctx->report->has_failed || text.has_failed;
}

static void report_slowest(struct ready_ctx *ctx, const struct ready_stream *slowest)
{
    struct ready_number number;
    uint32_t missed = ready_count(ctx, READY_WARN);
    if (missed > 0) {
        EVIDENCE(ctx, ready_print(&number, missed),
                 missed == 1 ? " stream misses" : " streams miss");
        EVIDENCE(ctx, " objectives.stream_rto ",
                 ready_print_time(&number, ctx->facts->stream_rto_ns), "; ");
    }
    EVIDENCE(ctx, "the clients of ", slowest->name, " work last, after ");
    put_time(ctx, &slowest->planned.recovery, &ctx->check->evidence);
}

static void check_rto(struct ready_ctx *ctx)
{
    const struct ready_stream *slowest = NULL;
    for (uint32_t i = 0; ctx->facts->plan.state == READY_PLAN_MADE && i < ctx->facts->stream_count;
         i++) {
        const struct ready_stream *stream = &ctx->facts->streams[i];
        int64_t ns = stream->planned.recovery.consumers_ns;
        if (ns > 0) {
            judge_stream(ctx, stream);
            slowest =
                slowest == NULL || ns > slowest->planned.recovery.consumers_ns ? stream : slowest;
        }
    }
    if (slowest != NULL) {
        ready_note_age(ctx, ctx->facts_age_ns);
        report_slowest(ctx, slowest);
        if (!ready_has_region(ctx, ctx->primary)) {
            ctx->check->is_unchecked = true;
            EVIDENCE(ctx, "; some ordered consumers and watches may be unknown");
        }
    } else if (ctx->facts->plan.state == READY_PLAN_MADE) {
        ctx->check->is_unchecked = true;
        EVIDENCE(ctx, "the plan fails over no stream");
    }
    ready_need_plan(ctx);
}

const struct ready_check_def ready_check_rto = {
    .id = "rto",
    .title = "consumers would work again within the RTO",
    .consequence = "If {primary} fails, the clients of {streams} will be down for longer than "
                   "objectives.stream_rto.",
    .unknown = COULD_NOT_CHECK("how long a failover would take"),
    .run = check_rto,
};
