/*
 * plan_relieve.c - `relieve`: move every Raft leader off one server.
 *
 * How:   each stream with a replica on the server gets a step for itself and one for its consumers, whoever
 *        leads them now. A step sends nothing if the leader is elsewhere when it runs.
 * Rules: elections go on while the operator reads the plan, so its hash and phrase cover only the server.
 *        What cannot move is named, and holds up nothing else.
 * See:   step_relieve.c; docs/tasks/repair.md "Relieve a server"; tests/unit/core/plan/mirrors/test_plan_relieve.c
 */
#include "farshore/core/plan/plan_relieve.h"

#include "core/plan/logins/plan_accounts.h"
#include "core/plan/plan_impl.h"
#include "core/util/versions.h"
#include "farshore/core/views/view_account.h"
#include "farshore/core/views/view_relief.h"
#include "plan_leader.h"

#define NAMES_MOST 3

enum stay {
    STAY_ONE_REPLICA,
    STAY_NO_QUORUM,
    STAY_NO_LOGIN,
    STAY_DENIED,
    STAY_CONSUMERS,
    STAYS
};

static const struct {
    const char *before, *after;
} stay_texts[STAYS] = {
    [STAY_ONE_REPLICA] = {"", " (one replica)"},
    [STAY_NO_QUORUM] = {"", " (no quorum)"},
    [STAY_NO_LOGIN] = {"", " (operator.app has no credentials for the account)"},
    [STAY_DENIED] = {"", " (operator.app lacks a permission; see `farshore setup users`)"},
    [STAY_CONSUMERS] = {"the consumers of ",
                        " (operator.app may not publish to " JS_CONSUMER_STEPDOWN "*.*)"},
};

struct relief_ctx {
    struct plan_ctx *ctx;
    const char *region;
    struct {
        const char *names;
        uint32_t count;
    } stays[STAYS];
};

/* Step down the leader of a stream, or those of its consumers, until the server PLAN_RELIEVED has none. */
DEFINE_STEP_KIND(relieve, STEP_SENDS, STEP_CHANGES_META, STEP_REVERSIBLE, .traits = 0);

static void note_stay(struct relief_ctx *relief, enum stay why, const char *name)
{
    struct plan *plan = relief->ctx->plan;
    const char *names = relief->stays[why].names;
    if (relief->stays[why].count++ < NAMES_MOST) {
        relief->stays[why].names =
            names != NULL ? JOIN(plan, names, ", ", name) : plan_keep(plan, name);
    }
}

/* A leader would otherwise choose any follower, so a repeated step-down could hand the group back.
 * NULL before 2.11, which rejects a body. */
static const char *name_successor(struct plan_ctx *ctx, uint32_t index)
{
    char successor[RAFT_NAME_BYTES];
    if (versions_all_from(ctx->model, ROW_NONE, 2, 11, 0) != TRI_YES ||
        !view_relief_successor(ctx->model, index, ctx->plan->relief.server, successor)) {
        return NULL;
    }
    return PLAN_JSON(ctx->plan, JSON_NESTED("placement", JSON_TEXT("preferred", successor)));
}

/* False, and no step is added, if the login is known to lack a permission for it. */
static bool add_step(struct relief_ctx *relief, uint32_t index, bool is_of_consumers)
{
    struct plan_ctx *ctx = relief->ctx;
    const struct stream_row *row = &ctx->model->streams[index];
    struct plan *plan = ctx->plan;
    const char *id = JOIN(plan, is_of_consumers ? "relieve-consumers." : "relieve.", row->account,
                          "/", row->stream);
    struct plan_step *step =
        STEP_IN(ctx, relief->region, DO_RELIEVE, id,
                is_of_consumers ? "move the leaders of the consumers of " : "move the leader of ",
                row->stream, " off ", plan->relief.server);
    step->account = plan_keep(plan, row->account);
    step->account_key = plan_keep(plan, view_account_key(ctx->model, row->account));
    step->stream = plan_keep(plan, row->stream);
    step->subject = is_of_consumers ? JOIN(plan, JS_CONSUMER_STEPDOWN, row->stream, ".*")
                                    : JOIN(plan, JS_STREAM_STEPDOWN, row->stream);
    step->body = name_successor(ctx, index);
    step->undo = "nothing to undo";
    step_add_text(plan, step, PLAN_RELIEVED, plan->relief.server);
    if (!plan->has_failed && plan_find_denied(ctx, step, 1) != NULL) {
        plan->step_count--;
        return false;
    }
    return true;
}

static void add_stream(struct relief_ctx *relief, uint32_t index)
{
    const struct plan_ctx *ctx = relief->ctx;
    const struct stream_row *row = &ctx->model->streams[index];
    enum relief state = view_relief(ctx->model, index, ctx->plan->relief.server);
    if (state == RELIEF_NO_REPLICA) {
        return;
    }
    if (state != RELIEF_POSSIBLE) {
        note_stay(relief, state == RELIEF_ONE_REPLICA ? STAY_ONE_REPLICA : STAY_NO_QUORUM,
                  row->stream);
    } else if (plan_lacks_login(ctx->model, &ctx->facts->logins, row->account)) {
        note_stay(relief, STAY_NO_LOGIN, row->stream);
    } else if (!add_step(relief, index, false)) {
        note_stay(relief, STAY_DENIED, row->stream);
    } else if (row->consumers > 0 && !add_step(relief, index, true)) {
        note_stay(relief, STAY_CONSUMERS, row->stream);
    } else if (row->consumers > 0 && !ctx->plan->has_failed) {
        step_add_bool(ctx->plan, &ctx->plan->steps[ctx->plan->step_count - 2], PLAN_WITH_CONSUMERS,
                      true);
    }
}

static void describe_stays(const struct relief_ctx *relief)
{
    struct plan *plan = relief->ctx->plan;
    for (enum stay why = 0; why < STAYS; why++) {
        uint32_t count = relief->stays[why].count;
        const char *earlier = plan->relief.stays;
        if (count > 0) {
            plan->relief.stays =
                JOIN(plan, earlier != NULL ? earlier : "", earlier != NULL ? "; " : "",
                     stay_texts[why].before, relief->stays[why].names,
                     count > NAMES_MOST
                         ? JOIN(plan, " and ", plan_print(plan, count - NAMES_MOST), " more")
                         : "",
                     stay_texts[why].after);
        }
    }
}

/* The meta leader stays in its region if another server there can lead. */
static void add_meta_leader(const struct relief_ctx *relief, uint32_t server)
{
    struct plan_ctx *ctx = relief->ctx;
    struct plan *plan = ctx->plan;
    struct plan_step *step = STEP_IN(ctx, relief->region, DO_LEADER, "relieve",
                                     "move the meta leader off ", plan->relief.server);
    step->subject = JS_META_STEPDOWN;
    step->expect = relief->region;
    step->undo = "nothing to undo";
    if (plan_can_lead_meta(ctx->model, ctx->model->servers[server].region, server)) {
        step->body = PLAN_JSON(plan, JSON_RAW("placement", plan_placement(plan, relief->region)));
    }
    step_add_text(plan, step, PLAN_RELIEVED, plan->relief.server);
}

/* The row of the requested server. Otherwise ROW_NONE, and the plan says why. */
static uint32_t take_server(struct plan_ctx *ctx)
{
    struct plan *plan = ctx->plan;
    if (ctx->request->stream_count != 1) {
        plan->lack = "relieve needs the name of one server";
        return ROW_NONE;
    }
    const char *name = plan->relief.server = plan_keep_clean(plan, ctx->request->streams[0]);
    uint32_t server = model_find_server(ctx->model, name);
    if (!model_has_system_account(ctx->model)) {
        plan->lack = "relieving a server needs the system account, and no_system_account is set";
    } else if (server == ROW_NONE) {
        plan->lack = JOIN(plan, "there is no server named ", name);
    } else if (!ctx->model->servers[server].has_jetstream) {
        plan->lack = JOIN(plan, name, " has no JetStream, so it leads nothing");
    } else if (ctx->model->servers[server].has_shut_down) {
        plan->lack = JOIN(plan, name, " has shut down, so it leads nothing");
    }
    return plan->lack == NULL ? server : ROW_NONE;
}

static void add_steps(struct plan_ctx *ctx)
{
    const struct model *model = ctx->model;
    uint32_t server = take_server(ctx);
    if (server == ROW_NONE) {
        return;
    }
    struct relief_ctx relief = {
        .ctx = ctx,
        .region = plan_keep(ctx->plan, model->regions[model->servers[server].region].name)};
    add_meta_leader(&relief, server);
    for (uint32_t i = 0; i < model->stream_count; i++) {
        add_stream(&relief, i);
    }
    describe_stays(&relief);
}

const struct verb verb_relieve = {
    .traits = VERB_ONLY_ELECTS | VERB_NAMES_SERVER,
    .add_steps = add_steps,
    .help = "move every leader off one server",
    .form_help = "form: move every leader off one server",
    .button = "Relieve",
    .undo = "not needed: only leaders change",
};
