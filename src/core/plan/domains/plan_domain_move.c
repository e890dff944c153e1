/*
 * plan_domain_move.c - the steps that a live move has only across JetStream domains.
 *
 * Why:   no server knows both streams, and clients reach only the domain that they are connected to.
 * How:   the drained mirror is promoted as in a failover, but its consumers start where the paused old
 *        ones stand. After the DNS flip, the clients of the old side are disconnected. Only then is the
 *        old stream deleted, which would end their subscriptions.
 * See:   core/plan/moves/plan_move.c; docs/variants/domains.md "Switchover and failback";
 *        tests/unit/core/plan/domains/test_plan_domain_move.c
 */
#include <string.h>

#include "core/model/wiring.h"
#include "core/plan/mirrors/ack_limit.h"
#include "core/plan/moves/plan_unpaired.h"
#include "core/plan/promotion/plan_schedules.h"
#include "farshore/base/array.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/promoted.h"

#define ADDRESS_TTL_S 60 /* assumed where farshore knows no TTL */

/* ---- obstacles ---- */

static const char *obstacle_of_switchover(const struct plan_ctx *ctx,
                                          const struct plan_stream *stream,
                                          const struct plan_raws *raws)
{
    if (ctx->plan->keeps_names && !text_equal(stream->origin, stream->mirror)) {
        return JOIN(
            ctx->plan, "its mirror is named ", stream->mirror,
            ": first replace it with a mirror of the stream's own name, or accept that name "
            "with ^N in the console, or --no-keep-names");
    }
    const struct stream_config copy = stream_config_of_text(raws->copy);
    if (copy.retention == RETENTION_INTEREST) {
        return "its mirror has the retention interest, and so stores no message: recreate the "
               "mirror with the retention limits";
    }
    if (stream_config_of_text(raws->own).is_queue != copy.is_queue) {
        return "only one of it and its mirror is a work queue, which no update changes: recreate "
               "the mirror with the stream's retention";
    }
    return NULL;
}

static const char *obstacle_of_return(const struct plan_ctx *ctx, const struct plan_stream *stream,
                                      const struct plan_raws *raws)
{
    struct plan *plan = ctx->plan;
    if (config_is_parked(raws->copy) || move_is_half_restored(json_span_text(raws->copy))) {
        return JOIN(plan, stream->mirror, " in ", plan->to,
                    " accepts no writes: finish the run that ",
                    "moves it, or name the fenced region with --from");
    }
    if (!config_is_parked(raws->now) && !verb_has(plan->verb, VERB_RETURNS_HOME)) {
        return JOIN(plan, "it still accepts writes: first run `farshore run fence --from ",
                    plan->from, "`");
    }
    int64_t per_subject = plan_read_number(raws->now, "max_msgs_per_subject");
    int64_t promoted = plan_read_number(raws->copy, "max_msgs_per_subject");
    if (per_subject > 0 && (promoted <= 0 || promoted > per_subject)) {
        return "its promoted stream has a higher max_msgs_per_subject, so a mirror could not hold "
               "its messages: first give both the same limit";
    }
    return NULL;
}

static const char *find_obstacle(const struct plan_ctx *ctx, const struct plan_stream *stream,
                                 const struct plan_raws *raws)
{
    const struct stream_config now = stream_config_of_text(raws->now);
    const struct stream_config copy = stream_config_of_text(raws->copy);
    if (verb_has(ctx->plan->verb, VERB_MOVES_LIVE) && now.is_queue &&
        (now.deny_purge || copy.deny_purge)) {
        return "it is a work queue with deny_purge, so every finished job would be delivered again";
    }
    const struct stream_config *writer = stream->is_promoted ? &copy : &now;
    bool mirror_acks = writer->removes_acked && plan_servers_have(ctx, 15);
    if (!mirror_acks && ack_limit_is_set(copy.raw)) {
        return JOIN(ctx->plan, "the consumer_limits of ", stream->mirror, " in ", ctx->plan->to,
                    " set max_ack_pending, so the servers would leave its mirror empty: ",
                    "first remove that limit");
    }
    return (stream->is_promoted ? obstacle_of_return : obstacle_of_switchover)(ctx, stream, raws);
}

/* ---- the mirror ---- */

/* A mirror has no consumers, so with retention by interest it would store nothing. */
static const char *mirror_config(struct plan_ctx *ctx, const struct plan_stream *pair,
                                 const char *raw)
{
    static const char *const records[] = {PROMOTED_KEY, PLAN_COPIED_SEQ, PLAN_COPIED_NS};
    struct plan *plan = ctx->plan;
    const char *api = plan_api_prefix(ctx, pair->mirror_region);
    const char *mirror = PLAN_JSON(plan, JSON_TEXT("name", pair->successor),
                                   JSON_NESTED("external", JSON_TEXT("api", api)));
    bool is_by_interest = stream_config_of_text(raw).retention == RETENTION_INTEREST;
    const char *config =
        EDITED(plan, plan_mirror_config(plan, raw, pair->successor), {"mirror", mirror},
               EDIT_IF(is_by_interest, "retention", "\"limits\""));
    for (size_t i = 0; i < ARRAY_COUNT(records); i++) {
        config = plan_edit_metadata(plan, config, records[i], NULL);
    }
    return config;
}

/* ---- the promotion ---- */

/* Pause the consumers of a fenced origin, and create them on its successor at their ack floors. */
DEFINE_STEP_KIND(move_consumers, STEP_SENDS, STEP_CHANGES_META, STEP_REVERSIBLE,
                 .traits = STEP_CREATES_CONSUMER);

static void add_consumers(struct plan_ctx *ctx, const struct plan_stream *pair, bool is_by_interest)
{
    struct plan *plan = ctx->plan;
    const char *names = NULL;
    const char *followers = plan_list_followers(ctx, pair, &names);
    if (followers == NULL) {
        return;
    }
    struct plan_step *step =
        STEP_OF(ctx, pair, DO_MOVE_CONSUMERS, "handover", "pause the consumers of ", pair->origin,
                " in ", pair->origin_region, ", and create them in ", pair->mirror_region,
                " at their ack floors: ", names);
    step_expects_origin(step, pair);
    plan_pin_domains(ctx, step);
    step->body = PLAN_JSON(plan, JSON_RAW("consumers", followers));
    step->undo = "delete the new consumers, and resume the old ones with `nats consumer resume`";
    step_add_flag(plan, step, PLAN_CAN_RESET, plan_servers_have(ctx, 14));
    if (is_by_interest) { /* the run must not go on without a consumer, whose messages would go */
        step_add_text(plan, step, "origin", pair->origin);
    }
}

static void add_promotion(struct plan_ctx *ctx, const struct plan_stream *pair, const char *now)
{
    const struct plan_raws raws = plan_raws_of(ctx, pair);
    bool is_open = now != NULL && !move_is_half_restored(json_span_text(now));
    bool is_by_interest = stream_config_of_text(raws.own).retention == RETENTION_INTEREST;
    if (now == NULL) {
        plan_add_schedule_check(ctx, pair);
        takeover_add_unmirror(ctx, pair, raws.copy);
    }
    add_consumers(ctx, pair, is_by_interest);
    if (is_by_interest && !is_open) {
        takeover_add_interest(ctx, pair);
    }
    takeover_add_opening(ctx, pair, &raws); /* it also records an application's promotion */
}

/* ---- the clients ---- */

/* Close the client connections of one domain, until the clients stay away. */
DEFINE_STEP_KIND(disconnect, STEP_SENDS, STEP_KEEPS_META, STEP_REVERSIBLE,
                 .traits = STEP_AFTER_STREAMS);

static bool is_moved(const struct plan_stream *stream)
{
    return plan_takes_over(stream) && stream->state != LIFE_REMIRRORING;
}

/* The keys of the moved streams' accounts as a JSON array, or NULL. *names is "A, B". */
static const char *list_accounts(struct plan *plan, const char **names)
{
    struct plan_array keys = plan_array(plan);
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        uint32_t first = 0;
        while (first < i && !(is_moved(&plan->streams[first]) &&
                              text_equal(plan->streams[first].account, stream->account))) {
            first++;
        }
        if (first == i && is_moved(stream)) {
            plan_array_add(&keys, JSON_TEXT(NULL, stream->account_key));
            *names = keys.count > 1 ? JOIN(plan, *names, ", ", stream->account) : stream->account;
        }
    }
    return plan_array_end_if_any(&keys);
}

uint64_t plan_address_ttl_s(const struct plan *plan)
{
    int64_t most_s = plan->lead_count > 0 ? 0 : ADDRESS_TTL_S;
    for (uint32_t i = 0; i < plan->lead_count; i++) {
        const struct plan_lead *lead = &plan->leads[i];
        int64_t ttl_s = lead->is_alias || lead->ttl_s <= 0 ? ADDRESS_TTL_S : lead->ttl_s;
        most_s = ttl_s > most_s ? ttl_s : most_s;
    }
    return (uint64_t)most_s;
}

/* If only some streams move, the clients stay with the others, as DNS does. */
static void add_disconnect(struct plan_ctx *ctx)
{
    struct plan *plan = ctx->plan;
    const char *region = plan_next_standby(plan), *other = plan_next_primary(plan), *names = NULL;
    const char *accounts = list_accounts(plan, &names);
    if (accounts == NULL || ctx->request->stream_count + ctx->request->excepted_count > 0 ||
        !model_has_system_account(ctx->model)) {
        return;
    }
    struct plan_step *step =
        STEP_IN(ctx, region, DO_DISCONNECT, "disconnect", "disconnect every client and edge of ",
                names, " from ", region, ", so that it reconnects to ", other);
    step->body = PLAN_JSON(
        plan, JSON_TEXT("domain", plan_domain_of(ctx, region)), JSON_TEXT("other_region", other),
        JSON_TEXT("other_domain", plan_domain_of(ctx, other)), JSON_RAW("accounts", accounts));
    step->undo = "not needed: clients reconnect by themselves";
    step_add_number(plan, step, PLAN_WAIT_S, plan_address_ttl_s(plan));
}

/* ---- the verbs ---- */

/* An old stream is deleted only when its clients have been sent to the new one. */
static void add_client_move(struct plan_ctx *ctx)
{
    plan_add_cutover(ctx);
    plan_add_schedule_starts(ctx);
    add_disconnect(ctx);
    plan_add_unfinished_swaps(ctx, SWAP_MIRRORS);
}

static void add_switchover(struct plan_ctx *ctx)
{
    plan_add_first_mirrors(ctx);
    plan_add_custom(ctx, CUSTOM_BEFORE_FENCE);
    plan_add_kube_steps(ctx, STEP_BEFORE_STREAMS);
    plan_add_unfinished_swaps(ctx, SWAP_WRITES);
    plan_add_switches(ctx, SWAP_WRITES);
    add_client_move(ctx);
    plan_add_switches(ctx, SWAP_MIRRORS);
}

/* A failover fences nothing, and its watchdog may not have done so since, or not have reserved the
 * subjects. */
static void add_fenced_demotions(struct plan_ctx *ctx)
{
    for (uint32_t i = 0; i < ctx->plan->stream_count; i++) {
        if (plan_swaps(&ctx->plan->streams[i])) {
            plan_add_fence(ctx, &ctx->plan->streams[i], false);
        }
    }
    plan_add_demotions(ctx);
}

static void add_demote(struct plan_ctx *ctx)
{
    plan_add_drops(ctx);
    plan_add_first_mirrors(ctx);
    add_fenced_demotions(ctx);
    plan_add_unfinished_swaps(ctx, SWAP_ALL);
}

static void add_failback(struct plan_ctx *ctx)
{
    plan_add_drops(ctx);
    plan_add_first_mirrors(ctx);
    plan_add_kube_steps(ctx, STEP_BEFORE_STREAMS);
    add_fenced_demotions(ctx);
    plan_add_custom(ctx, CUSTOM_BEFORE_FENCE);
    plan_add_unfinished_swaps(ctx, SWAP_WRITES);
    plan_add_returns(ctx, SWAP_WRITES);
    add_client_move(ctx);
    plan_add_returns(ctx, SWAP_MIRRORS);
}

static bool is_origin(const struct plan_ctx *ctx, const struct stream_row *row)
{
    return stream_home(ctx->model, row) == ctx->from &&
           (row->region != ROW_NONE || row->first_mirror != ROW_NONE || row->successor != NULL);
}

const struct planner planner_of_domains = {
    .add_steps = {[VERB_FENCE] = takeover_add_fences,
                  [VERB_PROMOTE] = takeover_add_steps,
                  [VERB_CONSUMERS] = takeover_add_steps,
                  [VERB_FAILOVER] = takeover_add_steps,
                  [VERB_SWITCHOVER] = add_switchover,
                  [VERB_DEMOTE] = add_demote,
                  [VERB_FAILBACK] = add_failback},
    .recipe = RECIPE_IN_PLACE,
    .recipe_refusal =
        "across JetStream domains a mirror is only promoted in place: leave out --recipe",
    .is_origin = is_origin,
    .take_naming = plan_take_name_in_domain,
    .obstacle_of_swap = find_obstacle,
    .add_switch = add_promotion,
    .mirror_config = mirror_config,
    .after_drain = &plan_compares, /* the clients are moved in between */
};
