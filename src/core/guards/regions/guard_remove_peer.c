/*
 * guard_remove_peer.c - will the meta quorum outlast the plan's rescue?
 *
 * Rules: it never holds up a plan, because the streams must move in any case. Only `check` turns its notes into warnings.
 * See:   core/plan/regions/plan_remove_peer.c; tests/unit/core/plan/regions/test_plan_remove_peer.c
 */
#include "core/guards/guard_impl.h"
#include "farshore/core/plan/plan_permissions.h"

#define EXTRA_SERVER                                                                               \
    "start one more JetStream server in the standby; `farshore setup --extra-server` shows how"

static void take_denied(void *context, const struct step_need *need)
{
    struct strbuf *text = context;
    if (need->step != NULL && need->login->publish != NULL && text->length == 0) {
        plan_describe_denied(need, text);
    }
}

static bool report_denied(struct guard_ctx *ctx)
{
    const struct plan *plan = ctx->plan;
    TEXT_BUF_IN(text, ctx->report->alloc);
    const struct need_search search = {.logins = ctx->facts->logins.permissions,
                                       .login_count = ctx->facts->logins.permission_count,
                                       .includes_optional = true,
                                       .found = take_denied,
                                       .context = &text};
    plan_search_needs(&search, &plan->steps[plan_find_step(plan, "remove-peer")], 1);
    bool is_denied = text.length > 0;
    if (is_denied) {
        FIND_REASON(ctx, "denied", NULL, NULL, GUARD_GO, 0,
                    "the meta quorum would end after 5 minutes: ", text.text);
        guard_set_note(ctx);
        SET_REMEDY(ctx, "Allow the user to publish to that subject, and then run `farshore plan ",
                   "rescue`, which removes the server.");
        *guard_day(ctx) = (struct guard_day){
            .outlook = OUTLOOK_WARNS,
            .check = "logins",
            .remedy = "allow the user to publish to that subject; `farshore setup users` prints "
                      "all that are needed"};
    }
    return is_denied;
}

static void report_unplanned(struct guard_ctx *ctx)
{
    const struct plan_peer_removal *removal = &ctx->plan->peer_removal;
    if (removal->obstacle != NULL) {
        FIND_REASON(ctx, "ends", NULL, NULL, GUARD_GO, 0,
                    "the meta quorum ends after 5 minutes: ", removal->obstacle);
        guard_set_note(ctx);
        SET_REMEDY(ctx, ctx->guard->remedy);
        return;
    }
    FIND_REASON(ctx, "ends", NULL, NULL, GUARD_GO, 0,
                "the meta quorum ends after 5 minutes, because no server can be removed safely. ",
                "Removing ", removal->server, " could erase ", removal->at_risk);
    guard_set_note(ctx);
    SET_REMEDY(ctx, ctx->guard->remedy, " Or accept that risk with --remove-server ",
               removal->server, ".");
    /* `check` may not have listed the consumers, whereas an observer has. */
    guard_day(ctx)->outlook = removal->is_unknown ? OUTLOOK_HOLDS : OUTLOOK_WARNS;
    guard_day(ctx)->remedy =
        "give those streams three replicas or a mirror, run an observer and "
        "the gates, run `farshore plan repair` for tail mirrors, or " EXTRA_SERVER;
}

static void check_lasting(struct guard_ctx *ctx)
{
    const struct plan_peer_removal *removal = &ctx->plan->peer_removal;
    if (removal->server == NULL && removal->obstacle == NULL) {
        NOT_APPLICABLE(ctx, "the plan removes no server");
        return;
    }
    if (!removal->is_planned) {
        report_unplanned(ctx);
        return;
    }
    if (removal->at_risk != NULL) {
        FIND_REASON(ctx, "erases", NULL, NULL, GUARD_GO, 0, "removing ", removal->server,
                    " can erase ", removal->at_risk);
        guard_set_note(ctx);
        SET_REMEDY(ctx, "To keep that, leave out --remove-server, and " EXTRA_SERVER ".");
    }
    if (!report_denied(ctx) && removal->at_risk == NULL) {
        FIND(ctx, GUARD_GO, 0, "the quorum lasts once ", removal->server,
             " is removed from the meta group, and nothing that is needed has its only replica "
             "there");
    }
}

const struct guard guard_lasting_quorum = {
    .id = "G71",
    .title = "Quorum after the rescue",
    .judge = check_lasting,
    .day = {.check = "quorum", .remedy = EXTRA_SERVER},
    .consequence = "Five minutes after a failover, no application could create a consumer.",
    .verbs = VERB_RESCUES_QUORUM,
    .remedy = "During the rescue, " EXTRA_SERVER ".",
    .console_remedy = "During the rescue, start one more JetStream server in the standby.",
    .go = "The plan removes a dead server from the meta group, so that the survivors are a "
          "majority.",
    .note =
        "No server can be removed, or `--remove-server` can erase something, or a permission "
        "is missing. `check` reports a missing permission, and a risk on every server, as WARN.",
};
