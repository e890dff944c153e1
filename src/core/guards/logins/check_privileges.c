/*
 * check_privileges.c - are the `view` login and the watchers outside the system account?
 *
 * Why:   there, no permission keeps a user from having a server publish to any subject
 *        (core/formats/account_shares.h). These logins are on wall displays and on every server.
 * Rules: a `view` that is the operator's own login promises no separation, and the wallboard refuses it,
 *        so it is NOT CHECKED. The result never affects a plan.
 * See:   docs/reference/security.md "Reply subjects"; tests/unit/core/guards/logins/test_readiness_privileges.c
 */
#include "core/guards/readiness_impl.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/permission.h"

#define PURGE_SUBJECT JS_ACCOUNT_PURGE "*"

struct findings {
    bool is_view_unsafe, is_gate_unsafe;
    const char *unchecked; /* why; NULL: all was checked */
};

static bool is_tested_view(const struct ready_login *login)
{
    return login->kind == READY_LOGIN_VIEW && login->system_account != NULL;
}

static bool has_tested_view(const struct ready_ctx *ctx)
{
    bool is_found = false;
    for (uint32_t i = 0; i < ctx->facts->login_count; i++) {
        is_found = is_found || is_tested_view(&ctx->facts->logins[i]);
    }
    return is_found;
}

/* Where the users cannot be compared, one without restrictions may be the operator's. */
static bool may_be_operator(const struct ready_ctx *ctx, const struct ready_login *view)
{
    for (uint32_t i = 0; view->user != NULL && i < ctx->facts->login_count; i++) {
        const struct ready_login *login = &ctx->facts->logins[i];
        if (login->kind == READY_LOGIN_SYS && login->user != NULL &&
            text_equal(login->region, view->region)) {
            return text_equal(login->user, view->user);
        }
    }
    return view->publish == NULL || permission_allows(json_span_text(view->publish), PURGE_SUBJECT);
}

static void judge_view(struct ready_ctx *ctx, const struct ready_login *view,
                       struct findings *findings)
{
    char name[READY_NAME_BYTES];
    ready_stream_name(name, view->region, "view");
    if (view->account == NULL) {
        findings->unchecked = "the servers did not report the account of the view login";
    } else if (!text_equal(view->account, view->system_account)) {
        ITEM(ctx, READY_GO, name, "is in account ", ready_account_name(ctx, view->account));
    } else if (may_be_operator(ctx, view)) {
        findings->unchecked = "the view login has an operator's rights, so keep it as secret";
    } else {
        findings->is_view_unsafe = true;
        ITEM(ctx, READY_WARN, name,
             "is in the system account, where a reply subject bypasses its permissions");
    }
}

static void judge_watchers(struct ready_ctx *ctx, const struct ready_login *view,
                           struct findings *findings)
{
    char name[READY_NAME_BYTES];
    if (view->has_system_watchers == TRI_YES) {
        findings->is_gate_unsafe = true;
        ITEM(ctx, READY_WARN, ready_stream_name(name, view->region, "gate"),
             "a watcher is in the system account, where a reply subject bypasses its permissions");
    } else if (view->has_system_watchers == TRI_UNKNOWN) {
        findings->unchecked = "CONNZ did not show whether a watcher is in the system account";
    }
}

static void check_privileges(struct ready_ctx *ctx)
{
    struct findings findings = {0};
    for (uint32_t i = 0; i < ctx->facts->login_count; i++) {
        const struct ready_login *login = &ctx->facts->logins[i];
        if (is_tested_view(login)) {
            judge_view(ctx, login, &findings);
            judge_watchers(ctx, login, &findings);
        }
    }
    ready_note_age(ctx, ctx->facts_age_ns);
    if (findings.is_view_unsafe || findings.is_gate_unsafe) {
        EVIDENCE(ctx,
                 !findings.is_gate_unsafe   ? "the view login is"
                 : !findings.is_view_unsafe ? "the gate login is"
                                            : "the view and gate logins are",
                 " in the system account");
        REMEDY(ctx, "apply the output of `farshore setup users`, which gives the view and gate "
                    "logins accounts of their own, and remove the old users");
    } else if (findings.unchecked != NULL) {
        ctx->check->is_unchecked = true;
        EVIDENCE(ctx, findings.unchecked);
    } else {
        EVIDENCE(ctx, "neither the view login nor a watcher is in the system account");
    }
}

const struct ready_check_def ready_check_privileges = {
    .id = "privileges",
    .title = "the view and gate logins are outside the system account",
    .consequence = "A stolen view or gate login can send commands as the system account, and "
                   "before nats-server 2.15 delete every stream.",
    .unknown = COULD_NOT_CHECK("which account the view and gate logins are in"),
    .is_of_any_topology = true,
    .applies = has_tested_view,
    .run = check_privileges,
};
