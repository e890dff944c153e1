/*
 * guard_loss.c - G4: the data loss and other side effects of a failover.
 */
#include "core/guards/guard_impl.h"
#include "farshore/core/formats/mqtt.h"

/* Streams that are left out for these reasons are reported by G7 instead. */
static bool is_left_to_g7(enum fate_reason reason)
{
    return reason == FATE_ORIGIN_DELETED || reason == FATE_SEALED || reason == FATE_AGGREGATE ||
           reason == FATE_EXTERNAL || reason == FATE_NO_QUORUM || reason == FATE_MIRROR_SEALED;
}

static void offer_emptying(struct guard_ctx *ctx, const struct stream_fate *fate)
{
    SET_REMEDY(ctx,
               verb_has(ctx->plan->verb, VERB_FAILS_OVER)
                   ? "Add --create-empty STREAM"
                   : "Run `farshore plan failover --create-empty STREAM`",
               " to create it without its messages, so that its applications work. ",
               "Or accept it with --waive G4: ",
               mqtt_is_stream(fate->stream) ? "no MQTT client of the account can connect"
                                            : "its subjects accept no writes",
               " until the region returns.");
    guard_set_console_remedy(ctx, verb_has(ctx->plan->verb, VERB_EVACUATES)
                                      ? "So that its applications work, create it without its "
                                        "messages: :evacuate create-empty STREAM."
                                      : "So that its applications work, create it without its "
                                        "messages: :failover create-empty STREAM.");
}

static void find_reasons(struct guard_ctx *ctx, const struct stream_fate *fate)
{
    for (enum fate_reason reason = 0; reason < FATE_REASONS; reason++) {
        char text[FATE_TEXT_BYTES];
        if (!fate_has(fate, reason) || is_left_to_g7(reason) || fate->action == FATE_EMPTY ||
            fate_level_of(fate, reason) == FATE_NOTE) {
            continue;
        }
        fate_explain(fate, reason, text);
        FIND_REASON(ctx, name_of(&names_fate_reason, reason), fate->account, fate->stream,
                    GUARD_WARN, fate->loss.sample_age_ns, text);
        guard_day(ctx)->check = fate_is_about_content(reason) ? "complete" : "coverage";
        guard_day(ctx)->remedy = fate_remedy(reason);
        if (reason == FATE_NO_MIRROR || reason == FATE_ONLY_SOURCED) {
            offer_emptying(ctx, fate);
        } else if (reason == FATE_HAS_SOURCES || reason == FATE_IS_SOURCE) {
            SET_REMEDY(ctx, "Accept it with --waive G4, and correct the sources afterwards with ",
                       "`nats stream edit`.");
            guard_set_console_remedy(ctx, "Correct the sources after the run.");
        } else if (reason == FATE_SOURCE_PARTIAL || reason == FATE_SOURCE_SKIPS) {
            SET_SHELL_REMEDY(ctx, "Accept it with --waive G4. The messages stay in ",
                             ctx->plan->from, ".");
        } else if (reason == FATE_EXCEPTED) {
            SET_REMEDY(ctx, "Remove what stops the stream, and then fail over again.");
        } else if (reason == FATE_NO_LOGIN) {
            guard_day(ctx)->check = "logins";
            SET_REMEDY(ctx, "Add credentials for that account to operator.app, or accept it with ",
                       "--waive G4.");
            guard_set_console_remedy(ctx, "Add credentials for that account to operator.app.");
        }
        /* A recreated or rolled-back origin is an accident, which cannot be accepted beforehand. */
        if (fate_level_of(fate, reason) == FATE_LOSS && reason != FATE_RECREATED &&
            reason != FATE_ROLLED_BACK) {
            guard_set_risk(ctx, RISK_LOSS, fate->loss.is_known ? fate->loss.high : -1);
        }
    }
}

static void find_unknown(struct guard_ctx *ctx, const struct stream_fate *fate)
{
    if (fate->action == FATE_UNKNOWN) {
        FIND_REASON(ctx, "mirror-unknown", fate->account, fate->stream, GUARD_WARN, -1,
                    "no mirror of ", fate->stream, " is known: not every server of ", fate->to,
                    " has listed its streams");
        *guard_day(ctx) = (struct guard_day){OUTLOOK_UNOBSERVED, "coverage", NULL};
    } else if ((fate->action == FATE_PROMOTE || fate_has(fate, FATE_VIRTUAL)) &&
               !fate->loss.is_known && (!fate->loss.is_partial || fate->is_loss_accepted)) {
        FIND_REASON(ctx, "unknown", fate->account, fate->stream, GUARD_WARN,
                    fate->loss.sample_age_ns, "the loss of ", fate->stream, " is unknown: ",
                    fate->loss.is_partial ? (fate->mirror != NULL ? "its mirror is filtered"
                                                                  : "it is only partly sourced")
                    : fate->msgs < 0      ? "the stream was never seen"
                                          : "there are too few samples of the stream");
        *guard_day(ctx) = fate->loss.is_partial
                              ? (struct guard_day){OUTLOOK_UNAVOIDABLE, NULL, NULL}
                              /* its loss is accepted */
                              : (struct guard_day){OUTLOOK_UNOBSERVED, "lag", NULL};
    }
}

/* "3-312 messages not replicated" */
static const char *describe_count(struct guard_ctx *ctx, const struct total_loss_view *loss)
{
    struct ready_number low, high;
    const char *least = ready_print(&low, loss->low);
    const char *rest = loss->low == 1 ? " message not replicated" : " messages not replicated";
    if (loss->high < 0) {
        return GUARD_JOIN(ctx, "at least ", least, rest, " (upper bound unknown)");
    }
    if (loss->high > loss->low) {
        return GUARD_JOIN(ctx, least, "-", ready_print(&high, loss->high),
                          " messages not replicated");
    }
    return GUARD_JOIN(ctx, least, rest);
}

static const char *describe_age(struct guard_ctx *ctx, const struct total_loss_view *loss)
{
    struct ready_number rpo;
    if (loss->rpo_ns <= 0) {
        return "";
    }
    return GUARD_JOIN(ctx, ", the oldest written ", loss->low == 0 ? "up to " : "",
                      ready_print_time(&rpo, loss->rpo_ns), " before the last contact");
}

static void find_total(struct guard_ctx *ctx, bool has_warned)
{
    const struct total_loss_view *loss = &ctx->plan->loss;
    bool exceeds_rpo = ctx->model->rpo_ns > 0 && loss->rpo_ns > ctx->model->rpo_ns;
    if (has_warned && !exceeds_rpo) {
        return;
    }
    if (loss->mirrors == 0 && loss->high < 0) {
        FIND(ctx, GUARD_GO, -1, "nothing is left to promote");
        guard_set_check(ctx, GUARD_NOT_APPLICABLE);
        return;
    }
    FIND_REASON(ctx, "rpo", NULL, NULL, exceeds_rpo ? GUARD_WARN : GUARD_GO, loss->sample_age_ns,
                describe_count(ctx, loss), describe_age(ctx, loss),
                exceeds_rpo ? ": exceeds objectives.rpo" : "");
}

static void find_notes(struct guard_ctx *ctx, const struct stream_fate *fate)
{
    for (enum fate_reason reason = 0; reason < FATE_REASONS; reason++) {
        char text[FATE_TEXT_BYTES];
        if (fate_has(fate, reason) && reason != FATE_BUCKET && reason != FATE_VIRTUAL &&
            reason != FATE_DERIVED && reason != FATE_EMPTIED &&
            fate_level_of(fate, reason) == FATE_NOTE) {
            fate_explain(fate, reason, text);
            FIND_REASON(ctx, name_of(&names_fate_reason, reason), fate->account, fate->stream,
                        GUARD_GO, fate->loss.sample_age_ns, text);
        }
    }
}

static void check_loss(struct guard_ctx *ctx)
{
    const struct plan *plan = ctx->plan;
    const struct plan_stream *only =
        ctx->step != GUARD_ALL ? plan_find_stream_of(plan, &plan->steps[ctx->step]) : NULL;
    uint32_t before = ctx->report->count;
    for (const struct stream_fate *fate = plan->fates; fate < plan->fates + plan->fate_count;
         fate++) {
        if (only == NULL ||
            (text_equal(fate->account, only->account) && text_equal(fate->stream, only->origin))) {
            find_reasons(ctx, fate);
            find_unknown(ctx, fate);
        }
    }
    find_total(ctx, ctx->report->count > before);
    for (uint32_t i = 0; i < ctx->plan->fate_count; i++) {
        find_notes(ctx, &ctx->plan->fates[i]);
    }
}

const struct guard guard_loss = {
    .id = "G4",
    .risk = "loss",
    .title = "Data loss",
    .judge = check_loss,
    .day = {.check = "lag", .remedy = "find out what slows the gateway or the mirror"},
    .verbs = VERB_LOSES_MESSAGES,
    .before = STEP_COMMITS_PROMOTION,
    .waiver = WAIVE_WARN,
    .accepts = "a loss that is unknown or beyond the objective",
    .is_about_origins = true,
    .remedy = "Accept it with --waive G4. If the stream has another mirror, --mirror NAME promotes "
              "that one instead.",
    .console_remedy = "",
    .go = "Each stream loses only its mirror's lag, and no lost message is older than "
          "`objectives.rpo`.",
    .warn = "The loss is older or unknown; a stream has no mirror, or one that lacks more than its "
            "lag or transforms subjects; sourcing would end; `--except` leaves a stream out; or "
            "the operator has no credentials "
            "for a stream's account. Each stream and reason is one finding.",
};
