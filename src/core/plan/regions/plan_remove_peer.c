/*
 * plan_remove_peer.c - remove one dead server from the meta group, so that the quorum outlasts a rescue, and
 * wait for that server before streams return to its region.
 *
 * Why:   half of the members is no quorum, and a rescue lasts five minutes. 3 of 5 is a quorum for good.
 * Facts: the meta leader may give whatever had its only replica on a removed server to another server,
 *        where it starts empty. The server is admitted again once it runs and five minutes have passed.
 * Rules: only a dead primary loses a member. A cut link looks like a dead region from both sides, and two
 *        removals would leave two meta leaders for good. An unknown placement counts as at risk.
 * See:   guard_remove_peer.c; step_remove_peer.c; docs/guide/fail-over.md "A quorum that lasts";
 *        tests/unit/core/plan/regions/test_plan_remove_peer.c
 */
#include <string.h>

#include "core/plan/plan_impl.h"
#include "core/plan/plan_index.h"
#include "core/views/saved_config.h"
#include "farshore/core/formats/meta_members.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/formats/tail_mirror.h"
#include "farshore/core/health/view_moved.h"
#include "farshore/core/views/view_account.h"

#define MEMBERS_LEAST 4 /* a group of one would have no second copy of the assignments */
#define NAMED_MOST 5

/* ---- what a removal puts at risk ---- */

struct risk {
    uint32_t count;     /* UINT32_MAX: unknown */
    const char *names;  /* of the first few; NULL if there are none */
    bool needs_deletes; /* there is more, unless the run deletes the origins that it plans to */
};

static bool is_deleted_by_plan(const struct plan *plan, const struct stream_row *row)
{
    const struct plan_stream *stream = plan_find_stream(plan, row->account, row->stream);
    return stream != NULL && plan_has_steps(stream, STEPS_ERASE);
}

/* A gate saves the origin's folder, which has all that the tail mirror has. A memory stream has no folder. */
static bool is_needless_tail(const struct plan_ctx *ctx, const struct stream_row *row)
{
    const struct stream_row *origin =
        plan_row_named(ctx->model, row->account, tail_mirror_origin(row->stream));
    return ctx->plan->has_gates && origin != NULL && origin->raw_config != NULL &&
           !stream_config_of_text(origin->raw_config).is_in_memory;
}

static bool is_dispensable(const struct plan_ctx *ctx, const struct stream_row *row)
{
    return tail_mirror_origin(row->stream) != NULL ? is_needless_tail(ctx, row)
                                                   : coverage_is_own(row->stream);
}

static void add_risk(struct plan *plan, struct risk *risk, bool is_whole,
                     const struct stream_row *row)
{
    if (risk->count++ >= NAMED_MOST) {
        return;
    }
    const char *name = JOIN(plan, row->account, "/", row->stream);
    const char *text = is_whole ? JOIN(plan, name, " (", plan_print(plan, (uint64_t)row->msgs),
                                       row->msgs == 1 ? " message)" : " messages)")
                                : JOIN(plan, "the position of a consumer of ", name);
    risk->names = risk->names != NULL ? JOIN(plan, risk->names, ", ", text) : text;
}

/* The server listed streams that this process has no row for, because mirrors are not handed over. */
static void add_unnamed(struct plan *plan, struct risk *risk, size_t listed, size_t known)
{
    if (listed <= known) {
        return;
    }
    size_t count = listed == SIZE_MAX ? 1 : listed - known;
    const char *text = listed == SIZE_MAX
                           ? "any mirror with one replica"
                           : JOIN(plan, "the messages or a consumer of ", plan_print(plan, count),
                                  count == 1 ? " mirror" : " mirrors");
    risk->count += (uint32_t)count;
    risk->names = risk->names != NULL ? JOIN(plan, risk->names, ", and ", text) : text;
}

static struct risk risk_of(const struct plan_ctx *ctx, const struct server_row *server)
{
    const struct model *model = ctx->model;
    struct plan *plan = ctx->plan;
    struct risk risk = {0};
    size_t known = 0;
    if (server->sole_durables == NULL || !saved_state_is_current(model, ctx->from)) {
        return (struct risk){.count = UINT32_MAX,
                             .names = "any stream or consumer with one replica, because no "
                                      "observer has saved where they were at the outage"};
    }
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        if (row->account == NULL || row->region == ROW_NONE) {
            continue;
        }
        bool is_sole = text_equal(row->sole_server, server->name);
        bool is_listed = sole_durables_have(server->sole_durables,
                                            view_account_key(model, row->account), row->stream);
        bool is_there = row->region == ctx->from && row->gone_mono_ns == NEVER;
        known += is_listed ? 1 : 0;
        if (!is_there || (!is_sole && !is_listed) || is_dispensable(ctx, row)) {
            continue;
        }
        if (is_deleted_by_plan(plan, row)) {
            risk.needs_deletes = true;
        } else {
            add_risk(plan, &risk, is_sole, row);
        }
    }
    if (risk.count > NAMED_MOST) {
        risk.names =
            JOIN(plan, risk.names, " and ", plan_print(plan, risk.count - NAMED_MOST), " more");
    }
    add_unnamed(plan, &risk, sole_durables_count(server->sole_durables), known);
    return risk;
}

/* ---- the removal ---- */

static bool is_member_in(const struct model *model, uint32_t server, uint32_t region)
{
    const struct server_row *row = &model->servers[server];
    return row->name != NULL && row->region == region && row->has_jetstream &&
           judge_is_member(model, server) != TRI_NO;
}

/* The order of names decides a tie, so that every machine chooses the same server. */
static bool is_safer(const struct risk *risk, const char *name, const struct risk *best,
                     const char *best_name)
{
    if (best_name == NULL || risk->count != best->count) {
        return best_name == NULL || risk->count < best->count;
    }
    return risk->needs_deletes != best->needs_deletes ? best->needs_deletes
                                                      : strcmp(name, best_name) < 0;
}

/* Fill in plan->peer_removal with the requested member of the dead region, or else the one with the least at risk. */
static struct risk choose_server(struct plan_ctx *ctx)
{
    const struct model *model = ctx->model;
    struct plan_peer_removal *removal = &ctx->plan->peer_removal;
    const char *wanted = ctx->request->removed_server;
    struct risk best = {0};
    for (uint32_t i = 0; i < model->server_count; i++) {
        const struct server_row *row = &model->servers[i];
        if (!is_member_in(model, i, ctx->from) ||
            (wanted != NULL && strcmp(row->name, wanted) != 0)) {
            continue;
        }
        struct risk risk = risk_of(ctx, row);
        if (is_safer(&risk, row->name, &best, removal->server)) {
            best = risk;
            removal->server = plan_keep(ctx->plan, row->name);
        }
    }
    removal->at_risk = best.names;
    removal->is_unknown = best.count == UINT32_MAX;
    return best;
}

/* The roles follow the mirrors, so they no longer name the dead region once its mirrors are promoted. */
static bool was_primary(const struct plan_ctx *ctx)
{
    return model_roles(ctx->model).primary == ctx->from ||
           view_has_failed_over(ctx->model, ctx->from);
}

static const char *obstacle_of_removal(struct plan_ctx *ctx, const struct plan_step *rescue)
{
    struct plan *plan = ctx->plan;
    uint64_t survivors = json_u64(json_span_text(plan_step_value(rescue, "quorum")), "");
    uint64_t members = (uint64_t)ctx->model->meta.size;
    if (2 * survivors != members || members < MEMBERS_LEAST) {
        return JOIN(plan, plan_print(plan, survivors), " of ", plan_print(plan, members),
                    " members remain, which is too few for the removal of one to help");
    }
    return was_primary(ctx) ? NULL
                            : JOIN(plan, plan->from, " is the standby, which may only be cut off");
}

/* Store the record, flag the dead servers offline, and send SERVER.REMOVE for one of them. */
DEFINE_STEP_KIND(remove_peer_for_quorum, STEP_SENDS, STEP_CHANGES_META, STEP_IRREVERSIBLE,
                 .traits = STEP_ASSUMES_DEATH);

static void add_removal(struct plan_ctx *ctx, bool needs_deletes)
{
    struct plan *plan = ctx->plan;
    const char *server = plan->peer_removal.server;
    int64_t members = 0;
    for (uint32_t i = 0; i < ctx->model->server_count; i++) {
        members += is_member_in(ctx->model, i, ctx->from) ? 1 : 0;
    }
    struct plan_step *step =
        STEP_IN(ctx, plan->to, DO_REMOVE_PEER_FOR_QUORUM, "remove-peer", "remove ", server,
                " from the meta group, so that the quorum lasts");
    step->subject = JS_SERVER_REMOVE;
    step->body = "{\"peer\":{server}}";
    step->expect = server;
    step_add_text(plan, step, "server", server);
    step_add_json(plan, step, PLAN_REMOVED,
                  PLAN_JSON(plan, JSON_TEXT("server", server), JSON_TEXT("region", plan->from),
                            JSON_INT("members", members)));
    step_add_flag(plan, step, PLAN_NEEDS_DELETES, needs_deletes);
    plan->peer_removal.is_planned = true;
}

void plan_add_peer_removal(struct plan_ctx *ctx)
{
    struct plan *plan = ctx->plan;
    struct plan_peer_removal *removal = &plan->peer_removal;
    const char *wanted = ctx->request->removed_server;
    size_t rescue = plan_find_step(plan, "rescue");
    bool has_rescue = rescue != SIZE_MAX;
    removal->obstacle = has_rescue ? obstacle_of_removal(ctx, &plan->steps[rescue]) : NULL;
    if (has_rescue && removal->obstacle == NULL) {
        struct risk risk = choose_server(ctx);
        if (removal->server == NULL) {
            removal->obstacle = JOIN(plan, "the meta group has no known member ",
                                     wanted != NULL ? "of that name " : "", "in ", plan->from);
        } else if (wanted != NULL || risk.count == 0) {
            add_removal(ctx, risk.needs_deletes && wanted == NULL);
        }
    }
    if (wanted != NULL && !removal->is_planned && plan->lack == NULL) {
        plan->lack = JOIN(plan, "--remove-server ", plan_keep_clean(plan, wanted), ": ",
                          has_rescue ? removal->obstacle : "this plan needs no rescue");
    }
}

/* ---- the return ---- */

/* Wait until a removed server is a member again, and then delete its record. */
DEFINE_STEP_KIND(rejoin, STEP_SENDS, STEP_CHANGES_META, STEP_REVERSIBLE, .traits = 0);

void plan_add_rejoin(struct plan_ctx *ctx)
{
    struct plan *plan = ctx->plan;
    bool is_retired = verb_has(plan->verb, VERB_RETIRES);
    uint32_t server = server_find_removed(ctx->model);
    if (server == ROW_NONE) {
        return;
    }
    const char *name = plan_keep(plan, ctx->model->servers[server].name);
    struct plan_step *step =
        is_retired ? STEP_IN(ctx, plan->to, DO_REJOIN, "forget-peer", "stop expecting ", name,
                             ", which the failover removed from the meta group")
                   : STEP_IN(ctx, plan->to, DO_REJOIN, "rejoin", "wait until ", name,
                             " is a member of the meta group again");
    step->expect = is_retired ? NULL : name;
    step_add_number(plan, step, PLAN_WAIT_S,
                    plan->awaits_server && !is_retired ? PLAN_REJOIN_S : 0);
    step->undo = "not needed: the step deletes only the record of the removal";
}
