/*
 * check_login_services.c - do the services that logins depend on survive the primary?
 *
 * Facts: SUBSZ lists only a server's own clients, so a responder behind a leaf node is not seen. A cache
 *        resolver fetches each account from a full one; a memory or URL resolver subscribes to nothing.
 * See:   docs/reference/settings.md "Services that logins depend on"; tests/unit/core/guards/limits/test_readiness_settings.c
 */
#include "check_login_services.h"

#include "farshore/base/text.h"
#include "farshore/core/guards/readiness_settings.h"

/* region NULL: any but the primary. */
static bool has_responder(const struct ready_ctx *ctx, enum ready_service service,
                          const char *account, const char *region)
{
    const struct ready_settings *settings = &ctx->facts->settings;
    for (uint32_t i = 0; i < settings->responder_count; i++) {
        const struct ready_responder *row = &settings->responders[i];
        if (row->service == service && text_equal(row->account, account) &&
            (region != NULL ? text_equal(row->region, region)
                            : !text_equal(row->region, ctx->primary))) {
            return true;
        }
    }
    return false;
}

static void judge_responder(struct ready_ctx *ctx, const struct ready_responder *row)
{
    char name[READY_NAME_BYTES];
    struct ready_cause cause = {0};
    if (!text_equal(row->region, ctx->primary) ||
        has_responder(ctx, row->service, row->account, NULL)) {
        return;
    }
    ready_stream_name(name, "account", ready_account_name(ctx, row->account));
    if (row->service == READY_SERVICE_CALLOUT) {
        ctx->item_account = row->account;
        ctx->cause = cause = (struct ready_cause){
            .consequence = "If {primary} fails, clients cannot log in to {standby}, because the "
                           "auth callout service fails with it.",
            .fix = "run an instance of the auth callout service in the standby, connected to the "
                   "standby's servers"};
        ITEM(ctx, READY_STOP, name, "its auth callout service is connected only to ", ctx->primary);
    } else if (row->service == READY_SERVICE_LOOKUP &&
               has_responder(ctx, READY_SERVICE_RESOLVER, row->account, ctx->standby)) {
        ctx->cause = cause = (struct ready_cause){
            .consequence = "If {primary} fails, clients cannot log in to an account that "
                           "{standby} has not cached.",
            .fix = "give the standby's servers a resolver of the type `full`"};
        ITEM(ctx, READY_WARN, ready_stream_name(name, ctx->standby, "resolver"),
             "is a cache, and only ", ctx->primary, " has a full account resolver");
    }
    ready_add_remedy_once(ctx, cause.fix);
}

void ready_judge_login_services(struct ready_ctx *ctx)
{
    const struct ready_settings *settings = &ctx->facts->settings;
    if (settings->services == READY_NOT_ALLOWED || settings->services == READY_SOME_SILENT) {
        ctx->check->is_unchecked = true;
        EVIDENCE(ctx, "; auth callouts and account resolvers were not checked: ",
                 settings->services == READY_NOT_ALLOWED
                     ? "no login may request $SYS.REQ.SERVER.PING.SUBSZ"
                     : "not every server listed its subscriptions");
        return;
    }
    for (uint32_t i = 0; i < settings->responder_count && ready_has_region(ctx, ctx->standby);
         i++) {
        judge_responder(ctx, &settings->responders[i]);
    }
}
