/*
 * step_custom.c - one of the team's own commands or HTTP calls as a step of a run.
 *
 * Rules: a step that may have run is run again only if its verify command reports that it is not done, or if the
 *        operator says so. It is never repeated within one process.
 * See:   include/farshore/actions/run_custom.h; tests/unit/connect/test_custom_steps.c
 */
#include "actions/client/api_impl.h"
#include "custom_call.h"
#include "farshore/actions/run.h"
#include "farshore/core/plan/plan_custom.h"
#include "farshore/core/util/small_json.h"

struct step_custom {
    struct custom_call *call; /* NULL until it is opened */
    bool has_run;             /* in this process */
};

static struct step_custom *state_of(const struct step_ctx *ctx)
{
    return ctx->state;
}

static enum fs_status open_call(struct step_ctx *ctx, struct err *err)
{
    const struct run_custom *custom = ctx->options->custom;
    if (custom == NULL) {
        return err_set(err, ST_UNSUPPORTED, "this run has no configuration of custom steps");
    }
    return state_of(ctx)->call != NULL
               ? ST_OK
               : custom->open(custom->context, ctx->step, &state_of(ctx)->call, err);
}

static void close_call(struct step_ctx *ctx)
{
    if (state_of(ctx)->call != NULL) {
        ctx->options->custom->close(state_of(ctx)->call);
        state_of(ctx)->call = NULL;
    }
}

static enum custom_decision decision_of(const struct step_ctx *ctx)
{
    const struct run_custom *custom = ctx->options->custom;
    return custom != NULL ? custom->decision(custom->context, ctx->step) : CUSTOM_UNDECIDED;
}

static const char *operator_of(const struct step_ctx *ctx)
{
    return ctx->options->operator_ != NULL ? ctx->options->operator_ : "the operator";
}

/* The decision counts only once the journal has it. */
static enum step_check take_decision(struct step_ctx *ctx, bool is_done)
{
    struct err err = {0};
    struct strbuf json;
    strbuf_init(&json, alloc_heap());
    JSON_PUT(&json, JSON_TEXT("action", is_done ? "take-as-done" : "run-again"),
             JSON_TEXT("operator", ctx->options->operator_));
    if (step_keep_built(ctx, CUSTOM_DECISION, &json, &err) != ST_OK) {
        return step_report(ctx, STEP_CHECK_NO_RESPONSE, "%s", err.text);
    }
    return step_report(ctx, step_check_of(is_done), "taken as done by %s, without running it",
                       operator_of(ctx));
}

/* What the operator can do comes first, because a report cuts the end. */
static void describe_unsettled(struct step_ctx *ctx, const char *attempt, const char *verdict)
{
    const char *name = custom_step_name(ctx->step);
    step_note(ctx,
              "check it, then resume with --run-again %.48s or --take-as-done %.48s; %.170s; "
              "%.170s",
              name, name, attempt, verdict);
}

static enum step_check check_custom(struct step_ctx *ctx)
{
    enum custom_decision decision = state_of(ctx)->has_run ? CUSTOM_UNDECIDED : decision_of(ctx);
    char verdict[ERR_TEXT_BYTES] = "the step has no verify command";
    struct err err = {0};
    if (decision != CUSTOM_UNDECIDED) {
        return take_decision(ctx, decision == CUSTOM_TAKE_AS_DONE);
    }
    if (open_call(ctx, &err) != ST_OK) {
        return step_report(ctx, STEP_CHECK_NO_RESPONSE, "%s", err.text);
    }
    enum step_check checked = state_of(ctx)->call->verify != NULL
                                  ? custom_call_verify(state_of(ctx)->call, verdict)
                                  : STEP_CHECK_NO_RESPONSE;
    if (checked == STEP_CHECK_YES) {
        return step_report(ctx, STEP_CHECK_YES, "%s", verdict);
    }
    if (!state_of(ctx)->has_run && (checked == STEP_CHECK_NO || !ctx->was_sent)) {
        return STEP_CHECK_NO;
    }
    describe_unsettled(ctx, state_of(ctx)->has_run ? ctx->text : "an earlier attempt may have run",
                       verdict);
    return STEP_CHECK_NO_RESPONSE;
}

static enum fs_status send_call(void *context, struct api_reply *reply, struct err *)
{
    struct step_ctx *ctx = context;
    if (ctx->on_status != NULL) {
        ctx->on_status(ctx->listener, ctx->step->title);
    }
    custom_call_run(state_of(ctx)->call, reply);
    reply->is_confirmed = reply->outcome == OUTCOME_OK;
    state_of(ctx)->has_run = true;
    return ST_OK;
}

static enum fs_status execute_custom(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    const struct api_passing passing = {.region = ctx->step->region,
                                        .subject = name_of(&names_plan_kind, ctx->step->kind),
                                        .body = ctx->step->body,
                                        .send = send_call,
                                        .context = ctx};
    TRY(open_call(ctx, err));
    TRY(api_pass(&ctx->right, &passing, reply, err));
    if (decision_of(ctx) == CUSTOM_RUN_AGAIN) {
        step_note(ctx, "run again by %.64s: %.420s", operator_of(ctx), reply->text);
    } else {
        step_note(ctx, "%s", reply->text);
    }
    return ST_OK;
}

#define CUSTOM_OPS                                                                                 \
    {.check = check_custom,                                                                        \
     .execute = execute_custom,                                                                    \
     .render = step_fill_later,                                                                    \
     .cleanup = close_call,                                                                        \
     .is_one_request = true,                                                                       \
     .is_never_retried = true,                                                                     \
     .is_checked_once = true,                                                                      \
     .state_bytes = sizeof(struct step_custom)}

const struct step_ops step_ops_command = CUSTOM_OPS;
const struct step_ops step_ops_http = CUSTOM_OPS;
