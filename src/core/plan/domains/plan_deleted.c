/*
 * plan_deleted.c - old origins whose promoted streams their owners have deleted, across JetStream domains.
 *
 * Why:   the deletion never reached the dead domain, so the stream returns with its region.
 * How:   the note of the promotion outlasts the promoted stream. The old origin is fenced, saved as a
 *        snapshot and deleted. A stream that the owner has created again is then one without a mirror
 *        (plan_unpaired.c).
 * Rules: the messages of a deleted stream are not reconciled. Guard G7 states their number.
 * See:   src/actions/steps/domains/step_discard_origin.c; tests/unit/core/plan/domains/test_plan_domain_move.c
 */
#include "core/plan/moves/plan_unpaired.h"

#include "core/health/domains/domain_pairs.h"
#include "core/health/stream_life.h"
#include "core/plan/logins/plan_accounts.h"
#include "core/plan/plan_select.h"
#include "core/util/store.h"
#include "farshore/core/formats/promoted.h"
#include "farshore/core/views/view_account.h"

bool plan_drops(const struct plan *plan, const struct stream_row *row)
{
    for (uint32_t i = 0; i < plan->drop_count; i++) {
        if (text_equal(plan->drops[i].stream, row->stream) &&
            text_equal(plan->drops[i].account, row->account)) {
            return true;
        }
    }
    return false;
}

static void add_drop(struct plan_ctx *ctx, const struct stream_row *row,
                     const struct replacement *replacement)
{
    struct plan *plan = ctx->plan;
    const char *own = config_is_parked(row->raw_config) ? row->raw_before : row->raw_config;
    struct plan_drop *drop = table_add(plan->alloc, (void **)&plan->drops, &plan->drop_count,
                                       &plan->drop_capacity, sizeof(*plan->drops));
    if (drop == NULL) {
        plan->has_failed = true;
        return;
    }
    *drop = (struct plan_drop){.account = plan_keep(plan, row->account),
                               .account_key =
                                   plan_keep(plan, view_account_key(ctx->model, row->account)),
                               .stream = plan_keep(plan, row->stream),
                               .successor = plan_keep(plan, replacement->successor),
                               .config = plan_keep(plan, row->raw_config),
                               .subjects = plan_read_subjects(plan, own),
                               .messages = row->msgs,
                               .promoted_ns = replacement->at_ns,
                               .is_in_memory = stream_config_of_text(row->raw_config).is_in_memory};
}

static bool can_send_to(const struct plan_ctx *ctx, const struct stream_row *row)
{
    return plan_obstacle_of_login(ctx, row->account) == NULL && stream_name_is_intact(row->stream);
}

void plan_take_deleted(struct plan_ctx *ctx)
{
    const struct model *model = ctx->model;
    const struct plan *plan = ctx->plan;
    /* A reconcile has no step for them, and must not copy their messages into a namesake. */
    enum plan_verb verb = plan->verb == VERB_RECONCILE ? VERB_DEMOTE : plan->verb;
    if (life_next(plan->strategy, verb, LIFE_DELETED) == NULL ||
        !judge_has_reported(model, ctx->to) || !judge_answers(model, ctx->from)) {
        return;
    }
    /* An origin that is still open after a later move back has been taken into use again. */
    int64_t since_ns = pairs_promoted_at(model, ctx->from);
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        struct replacement replacement;
        bool is_old_origin =
            row->account != NULL && row->region == ctx->from && row->raw_config != NULL;
        if (!is_old_origin || !pairs_find_deleted_successor(model, row, &replacement)) {
            continue;
        }
        bool is_unused = replacement.at_ns > since_ns || config_is_parked(row->raw_config);
        if (is_unused && plan_is_asked(ctx, row) && can_send_to(ctx, row)) {
            add_drop(ctx, row, &replacement);
        }
    }
}

/* STREAM.DELETE of a fenced origin whose successor another client has deleted. */
DEFINE_STEP_KIND(discard_origin, STEP_SENDS, STEP_CHANGES_META, STEP_IRREVERSIBLE,
                 .traits = STEP_NEEDS_OLD_REGION);

static void add_deletion(struct plan_ctx *ctx, const struct plan_drop *drop,
                         const struct plan_stream *pair)
{
    struct plan *plan = ctx->plan;
    struct plan_stream old = *pair;
    old.mirror = pair->origin; /* plan_add_snapshot() snapshots `mirror` */
    old.mirror_region = pair->origin_region;
    if (!drop->is_in_memory) {
        plan_add_snapshot(ctx, &old);
    }
    plan_add_proof(ctx, pair);
    struct plan_step *step =
        STEP_OF(ctx, &old, DO_DISCARD_ORIGIN, "discard", "delete ", drop->stream, " in ",
                plan->from, ", as its owner has done in ", plan->to);
    step_sends(plan, step, JS_STREAM_DELETE, drop->stream, NULL);
    step->expect = drop->successor;
    step->expect_region = pair->mirror_region;
    step_add_number(plan, step, PROMOTED_AT, (uint64_t)drop->promoted_ns);
    step_add_json(plan, step, PROMOTED_SUBJECTS, drop->subjects);
}

void plan_add_drops(struct plan_ctx *ctx)
{
    struct plan *plan = ctx->plan;
    unsigned steps = life_path(plan->strategy, plan->verb, LIFE_DELETED).steps;
    for (uint32_t i = 0; i < plan->drop_count; i++) {
        const struct plan_drop *drop = &plan->drops[i];
        const struct plan_raws raws = {.now = drop->config, .own = drop->config};
        bool is_one_account = plan->stream_count > 0 &&
                              text_equal(plan->streams[0].name, plan->streams[0].origin) &&
                              text_equal(plan->streams[0].account, drop->account);
        const struct plan_stream pair = {
            .account = drop->account,
            .account_key = drop->account_key,
            .origin = drop->stream,
            .name = is_one_account ? drop->stream : JOIN(plan, drop->account, "/", drop->stream),
            .mirror = drop->successor,
            .origin_region = plan->from,
            .mirror_region = plan->to,
            .subjects = drop->subjects};
        ctx->raws = &raws;
        if (!config_is_parked(drop->config)) {
            plan_add_fence(ctx, &pair, false);
        }
        if ((steps & STEPS_ERASE) != 0) {
            add_deletion(ctx, drop, &pair);
        }
        ctx->raws = NULL;
    }
}
