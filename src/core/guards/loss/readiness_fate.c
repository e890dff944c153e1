/*
 * readiness_fate.c - what it means for applications that a stream would not fail over unchanged.
 *
 * See: include/farshore/core/health/fate.h; readiness_advice.c
 */
#include "core/guards/readiness_impl.h"
#include "core/health/loss/fate_impl.h"
#include "core/plan/plan_impl.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/mqtt.h"
#include "farshore/core/formats/pair_notes.h"
#include "farshore/core/model/lifecycle.h"
#include "farshore/core/util/wide.h"

#define STOPS_WORKING                                                                              \
    "If {primary} fails, {streams} will stop working, for lack of a mirror in {standby}."
#define LEFT_OUT "If {primary} fails, {streams} will be left out of the failover."
#define LOSES_PART                                                                                 \
    "If {primary} fails, {streams} will lose the messages that {standby} does not copy."
#define KEEP_NAMES "failover:\n  keep_names: true\n"
#define ACCEPT_LOSS "objectives:\n  accept_loss:\n"
#define CREATE_EMPTY                                                                               \
    "let a failover create each queue empty, and lose up to `limit` waiting messages:"
#define LEAST_LIMIT 1000

/* A reason without an entry has the check's consequence. */
static const char *const consequences[FATE_REASONS] = {
    [FATE_NO_MIRROR] = STOPS_WORKING, [FATE_ONLY_SOURCED] = STOPS_WORKING,
    [FATE_SEALED] = LEFT_OUT,         [FATE_AGGREGATE] = LEFT_OUT,
    [FATE_CHAINED] = LEFT_OUT,        [FATE_EXTERNAL] = LEFT_OUT,
    [FATE_NO_LOGIN] = LEFT_OUT,       [FATE_NO_QUORUM] = LEFT_OUT,
    [FATE_FILTER] = LOSES_PART,       [FATE_SOURCE_PARTIAL] = LOSES_PART,
    [FATE_SOURCE_SKIPS] = LOSES_PART, [FATE_EMPTIED_OVER] = READY_OVER_LIMIT,
    [FATE_MIRROR_SEALED] = LEFT_OUT,
};

/* The servers need all of MQTT's streams, so the number of their messages says nothing. */
static void explain_mqtt(struct ready_ctx *ctx, const struct stream_fate *fate)
{
    char name[READY_NAME_BYTES];
    ctx->cause = (struct ready_cause){
        .consequence = READY_MQTT_DOWN,
        .list = "The servers need these streams, which {standby} would lack:",
        .fix = "run `farshore setup --mirrors --tail-mirrors` with this in the configuration, "
               "which accepts the loss of the MQTT messages in flight:",
        .section = ctx->failover.creates_empty ? ACCEPT_LOSS : KEEP_NAMES ACCEPT_LOSS,
        .is_first = true};
    strbuf_put_json(&ctx->entry, ready_stream_name(name, fate->account, MQTT_MESSAGES));
}

static bool can_be_created_empty(const struct model *model, const struct stream_fate *fate)
{
    uint32_t row = plan_find_row(model, fate->region, fate->account, fate->stream);
    bool is_sealed = row != ROW_NONE && model->streams[row].traits.is_sealed;
    return !is_sealed && fate_obstacle_of_emptying(model, fate, NULL) == NULL;
}

/* `setup` creates no mirror that would endanger its queue. */
static void explain_queue(struct ready_ctx *ctx, const struct stream_fate *fate,
                          const struct ready_stream *origin)
{
    char name[READY_NAME_BYTES];
    if (!can_be_created_empty(ctx->model, fate)) {
        ctx->cause = (struct ready_cause){
            .consequence =
                "If {primary} fails, {queues} will stop working, because no safe mirror is "
                "possible, and a stream that is sealed, or has sources across JetStream domains, "
                "is never created empty.",
            .fix = "accept that each queue is down until {primary} returns:",
            .section = ACCEPT_LOSS};
        strbuf_put_json(&ctx->entry, ready_stream_name(name, fate->account, fate->stream));
        return;
    }
    ctx->cause = (struct ready_cause){
        .consequence =
            "If {primary} fails, {queues} will stop working, because no safe mirror is possible.",
        .fix = CREATE_EMPTY,
        .section = ctx->failover.creates_empty ? READY_ACCEPT_SECTION : KEEP_NAMES "  accept:\n"};
    if (origin->hazard.fix != NULL && text_equal(origin->retention, "workqueue")) {
        ctx->cause.consequence = "If {primary} fails, {queues} will stop working, because no "
                                 "mirror is safe while a subject has no consumer.";
        ctx->cause.fix =
            "narrow the queue's subjects to its durable consumers' filters, or add a durable "
            "consumer for each subject, and run `farshore setup --mirrors`; or " CREATE_EMPTY;
    }
    strbuf_put(&ctx->entry, "{stream: ");
    strbuf_put_json(&ctx->entry, ready_stream_name(name, fate->account, fate->stream));
    strbuf_put(&ctx->entry, ", risk: empty, limit: ");
    strbuf_put_i64(&ctx->entry, wide_later(wide_scale(fate->msgs, 2, 1), LEAST_LIMIT));
    strbuf_put(&ctx->entry, ", reason: WHY}");
}

#define RESTORE_WITH(verb)                                                                         \
    "to restore the stream, run `farshore plan " verb                                              \
    " --streams STREAM --from ITS_REGION`; otherwise delete the mirror and any tail mirror, or "   \
    "let `farshore orphans --yes` retire those that farshore created"

struct ready_cause ready_cause_of_orphan(const struct ready_ctx *ctx)
{
    struct ready_cause cause = {
        .consequence = "No failover includes {streams}, because only the mirror is left.",
        .fix = "save the mirror with `nats stream backup` if you need its messages, delete it, and "
               "remove "
               "its reserved subject with `nats stream edit " PAIR_NOTES "`"};
    if (life_next(ctx->strategy, VERB_RECLAIM, LIFE_ORPHANED) != NULL) {
        cause.fix = RESTORE_WITH("reclaim");
    } else if (life_next(ctx->strategy, VERB_PROMOTE, LIFE_ORPHANED) != NULL) {
        cause.fix = RESTORE_WITH("promote");
    }
    return cause;
}

void ready_explain_fate(struct ready_ctx *ctx, const struct stream_fate *fate,
                        const struct ready_stream *origin, enum fate_reason reason)
{
    if (ctx->cause.consequence != NULL) {
        return;
    }
    bool is_unmirrored = reason == FATE_NO_MIRROR && fate->other_region == NULL;
    /* A JetStream domain of its own has its own MQTT streams. */
    bool shares_names = strategy_shares_names(ctx->strategy, ctx->primary, ctx->standby);
    bool copies_queues = strategy_erases_origins(ctx->strategy) && !ready_is_before(ctx, 2, 15);
    if (is_unmirrored && shares_names && mqtt_is_stream(fate->stream)) {
        explain_mqtt(ctx, fate);
    } else if (is_unmirrored && shares_names && !copies_queues && origin != NULL &&
               origin->hazard.config != NULL && origin->hazard.why == NULL) {
        ctx->cause =
            (struct ready_cause){.consequence = consequences[reason],
                                 .fix = QUEUE_NAMES_FIX ", and run `farshore setup --mirrors`"};
    } else if (is_unmirrored && origin != NULL && origin->hazard.why != NULL && !copies_queues) {
        explain_queue(ctx, fate, origin);
    } else if (reason == FATE_ORIGIN_DELETED) {
        ctx->cause = ready_cause_of_orphan(ctx);
    } else {
        ctx->cause.consequence = consequences[reason];
        ctx->cause.fix = is_unmirrored ? "run `farshore setup --mirrors`" : NULL;
        if (reason != FATE_NO_MIRROR && fate_remedy(reason)[0] != '\0') {
            ctx->cause.fix = fate_remedy(reason);
        }
    }
}
