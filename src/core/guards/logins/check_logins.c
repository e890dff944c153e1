/*
 * check_logins.c - do the logins work, and does every account with mirrors have one?
 *
 * Why:   a run that finds its password wrong stops half way, and a run cannot promote the mirrors of
 *        an account that it has no login for.
 * Rules: a login that did not respond, or whose account no server reported, is UNKNOWN. One that is
 *        untested on purpose makes the check NOT CHECKED. A fault is STOP in the standby and WARN
 *        elsewhere, as the standby's login does the same work.
 * See:   docs/reference/checks.md "Accounts in the check"; tests/unit/core/readiness/test_readiness_account.c
 */
#include "check_logins.h"

#include <string.h>

#include "check_login_services.h"
#include "core/guards/readiness_impl.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/account.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/login_refusal.h"
#include "farshore/core/views/view_account_api.h"
#include "login_permissions.h"

#define NAMED_MOST 3

/* What was found wrong, for the remedy. */
struct faults {
    struct strbuf missing; /* "BILLING in west": accounts without a login */
    uint32_t missing_count;
    const char *untested; /* why the operator's logins were not tested; NULL they were */
    bool is_unestablished, is_view_wrong, is_view_refused, is_denied;
};

static const char *config_key_of(enum ready_login_kind kind)
{
    switch (kind) {
    case READY_LOGIN_SYS:
        return "operator.sys";
    case READY_LOGIN_APP:
        return "operator.app";
    case READY_LOGIN_OBSERVE:
        return "observe";
    case READY_LOGIN_VIEW:
        break;
    }
    return "view";
}

static enum ready_result severity_of(const struct ready_ctx *ctx, const char *region)
{
    return text_equal(region, ready_acting_region(ctx)) ? READY_STOP : READY_WARN;
}

/* The operator.app logins of one region. */
struct app_logins {
    uint32_t count, established;
    uint32_t faulty, undecided; /* those that are not established */
};

static struct app_logins count_app_logins(const struct ready_ctx *ctx, const char *region)
{
    struct app_logins apps = {0};
    for (uint32_t i = 0; i < ctx->facts->login_count; i++) {
        const struct ready_login *login = &ctx->facts->logins[i];
        if (login->kind != READY_LOGIN_APP || !text_equal(login->region, region)) {
            continue;
        }
        bool is_faulty = login->state == READY_LOGIN_REFUSED || login->state == READY_LOGIN_UNABLE;
        apps.count++;
        apps.established += login->account != NULL ? 1 : 0;
        apps.faulty += login->account == NULL && is_faulty ? 1 : 0;
        apps.undecided += login->account == NULL && !is_faulty ? 1 : 0;
    }
    return apps;
}

void ready_name_login(struct ready_ctx *ctx, const struct ready_login *login,
                      char name[READY_NAME_BYTES])
{
    struct ready_number index;
    ready_stream_name(name, login->region, config_key_of(login->kind));
    ctx->item_account = login->account;
    if (login->index > 0 ||
        (login->kind == READY_LOGIN_APP && count_app_logins(ctx, login->region).count > 1)) {
        const char *const parts[] = {"[", ready_print(&index, login->index), "]"};
        for (size_t i = 0; i < 3; i++) {
            size_t length = strlen(name);
            text_copy(name + length, READY_NAME_BYTES - length, parts[i]);
        }
    }
}

/* ---- one login ---- */

static void put_works(struct ready_ctx *ctx, const struct ready_login *login, const char *name,
                      enum ready_result result, const char *but)
{
    char key[USER_KEY_SHORT_BYTES];
    bool has_account = login->account != NULL;
    ITEM(ctx, result, name, "works", login->user != NULL ? " as " : "",
         login->user != NULL ? account_short_user(login->user, key) : "",
         has_account ? " in account " : "",
         has_account ? ready_account_name(ctx, login->account) : "", but,
         login->has_permissions ? ""
         : login->is_user_info_denied
             ? "; its permissions are unchecked: it may not publish to " SYS_USER_INFO
             : "; its permissions are unchecked: servers before 2.10 do not report them");
}

static void judge_app(struct ready_ctx *ctx, const struct ready_login *login, const char *name,
                      struct faults *faults)
{
    if (login->account == NULL) {
        faults->is_unestablished = true;
        ITEM(ctx, READY_UNKNOWN, name,
             "connects, but its account is unknown: neither USER.INFO nor CONNZ reported it");
    } else if (!ready_next_mirrored(ctx, &(struct ready_mirrored){0}) &&
               !ready_has_region(ctx, ctx->standby)) {
        put_works(ctx, login, name, READY_UNKNOWN,
                  ", but the standby did not report which accounts have mirrors");
    } else if (ready_is_in_wrong_account(ctx, login)) {
        put_works(ctx, login, name, severity_of(ctx, login->region),
                  ", which has no mirror in the standby");
    } else {
        put_works(ctx, login, name, READY_GO, "");
    }
}

/* Report a login that connects but lacks a permission, or hides them. False: it has all. */
static bool judge_permissions(struct ready_ctx *ctx, const struct ready_login *login,
                              const char *name, struct faults *faults)
{
    TEXT_BUF_IN(text, ctx->report->alloc);
    enum ready_result result = ready_find_denied(ctx, login, &text);
    bool is_hidden = login->is_user_info_denied && login->kind != READY_LOGIN_VIEW &&
                     (login->kind != READY_LOGIN_APP || login->account != NULL);
    if (result != READY_GO) {
        faults->is_denied = true;
        ITEM(ctx, result == READY_STOP ? severity_of(ctx, login->region) : result, name, "connects",
             login->account != NULL ? " to account " : "",
             login->account != NULL ? ready_account_name(ctx, login->account) : "", ", but ",
             text.text);
    } else if (is_hidden && !ready_is_in_wrong_account(ctx, login)) {
        faults->is_denied = true;
        result = READY_WARN;
        put_works(ctx, login, name, result, "");
    }
    ctx->report->has_failed = ctx->report->has_failed || text.has_failed;
    return result != READY_GO;
}

/* A server says only "Authorization Violation" to an expired login, or ends the TLS handshake. */
static bool judge_expired(struct ready_ctx *ctx, const struct ready_login *login, const char *name,
                          enum ready_result severity)
{
    bool is_jwt = ready_has_expired(ctx, login->validity.jwt);
    if ((login->state != READY_LOGIN_REFUSED && login->state != READY_LOGIN_SILENT) ||
        (!is_jwt && !ready_has_expired(ctx, login->validity.certificate))) {
        return false;
    }
    ITEM(ctx, severity, name, "refused: its ", is_jwt ? "user JWT" : "client certificate",
         " has expired");
    ready_add_remedy_once(ctx, "renew the expired login (`nsc edit user --expiry`, then `nsc "
                               "generate creds`), and replace its file on every machine");
    return true;
}

static void judge_login(struct ready_ctx *ctx, const struct ready_login *login,
                        struct faults *faults)
{
    char name[READY_NAME_BYTES];
    const char *why = login->why != NULL ? login->why : "no reason was reported";
    enum ready_result severity = severity_of(ctx, login->region);
    bool is_view = login->kind == READY_LOGIN_VIEW;
    ready_name_login(ctx, login, name);
    if (judge_expired(ctx, login, name, severity)) {
        return;
    }
    switch (login->state) {
    case READY_LOGIN_WORKS:
        if (judge_permissions(ctx, login, name, faults)) {
            return;
        }
        if (login->kind == READY_LOGIN_APP) {
            judge_app(ctx, login, name, faults);
        } else {
            put_works(ctx, login, name, READY_GO, "");
        }
        return;
    case READY_LOGIN_ABSENT:
        ITEM(ctx, severity, name, "is not configured");
        return;
    case READY_LOGIN_UNTESTED:
        faults->untested = why;
        return;
    case READY_LOGIN_REFUSED:
        ready_add_remedy_once(ctx, login_refusal_remedy(why));
        faults->is_view_refused |= is_view && login_refusal_remedy(why) == NULL;
        ITEM(ctx, severity, name, "refused: ", why);
        return;
    case READY_LOGIN_UNABLE:
        faults->is_view_wrong = faults->is_view_wrong || is_view;
        ITEM(ctx, severity, name, "connects", login->account != NULL ? " to account " : "",
             login->account != NULL ? ready_account_name(ctx, login->account) : "",
             ", but is not usable: ", why);
        return;
    case READY_LOGIN_SILENT:
        ITEM(ctx, READY_UNKNOWN, name, "could not be tested: ", why);
        return;
    }
}

/* ---- accounts without a login ---- */

static void put_missing(struct ready_ctx *ctx, const char *region,
                        const struct ready_mirrored *account, bool is_certain)
{
    char name[READY_NAME_BYTES];
    char part[READY_NAME_BYTES];
    struct ready_number more;
    const char *shown = ready_account_name(ctx, account->key);
    ready_stream_name(name, region, ready_stream_name(part, "account", shown));
    ctx->item_account = account->key;
    ITEM(ctx, is_certain ? severity_of(ctx, region) : READY_UNKNOWN, name,
         is_certain ? "has no operator.app login" : "has no established operator.app login",
         ", which is needed to promote ", account->mirror, account->mirrors > 1 ? " and " : "",
         account->mirrors > 1 ? ready_print(&more, account->mirrors - 1) : "",
         account->mirrors > 1 ? " more" : "");
}

/* Where a login is refused, or none is established, the items of the logins themselves already give the reason. */
static void judge_accounts(struct ready_ctx *ctx, const char *region, struct faults *faults)
{
    const struct app_logins apps = count_app_logins(ctx, region);
    struct ready_mirrored account = {0};
    while (apps.established > 0 && apps.faulty == 0 && ready_next_mirrored(ctx, &account)) {
        if (ready_login_in(ctx, region, account.key) != NULL) {
            continue;
        }
        if (apps.undecided > 0 && faults->untested != NULL) {
            return;
        }
        put_missing(ctx, region, &account, apps.undecided == 0);
        if (apps.undecided == 0 && faults->missing_count++ < NAMED_MOST) {
            STRBUF_PUT(&faults->missing, faults->missing.length > 0 ? ", " : "",
                       ready_account_name(ctx, account.key), " in ", region);
        }
    }
}

/* ---- the observer's logins ---- */

static bool is_observe_login(const struct ready_ctx *ctx, const struct ready_login *login)
{
    return login->kind == READY_LOGIN_OBSERVE &&
           text_equal(login->region, ready_acting_region(ctx));
}

static bool is_observed(const struct ready_ctx *ctx, const char *account)
{
    for (uint32_t i = 0; i < ctx->facts->login_count; i++) {
        const struct ready_login *login = &ctx->facts->logins[i];
        if (is_observe_login(ctx, login) && text_equal(login->account, account)) {
            return true;
        }
    }
    return false;
}

void ready_judge_observe_logins(struct ready_ctx *ctx)
{
    static const struct ready_cause unobserved = {
        .consequence = "The observer cannot probe writes in {accounts}, or help a failover to wake "
                       "the pull consumers there."};
    char name[READY_NAME_BYTES];
    uint32_t count = 0, established = 0;
    for (uint32_t i = 0; i < ctx->facts->login_count; i++) {
        const struct ready_login *login = &ctx->facts->logins[i];
        if (!is_observe_login(ctx, login)) {
            continue;
        }
        count++;
        established += login->account != NULL ? 1 : 0;
        ready_name_login(ctx, login, name);
        if (!judge_expired(ctx, login, name, READY_WARN) && login->state == READY_LOGIN_REFUSED) {
            ITEM(ctx, READY_WARN, name,
                 "refused: ", login->why != NULL ? login->why : "no reason was reported");
            ready_add_remedy_once(ctx, "fix that login under nats.observe");
        }
    }
    ctx->item_account = NULL;
    struct ready_mirrored account = {0};
    while (count > 0 && established == count && ready_next_mirrored(ctx, &account)) {
        if (!is_observed(ctx, account.key)) {
            ctx->cause = unobserved;
            ctx->item_account = account.key;
            ITEM(ctx, READY_WARN, ready_account_name(ctx, account.key),
                 "has mirrors, but no observe login");
            ready_add_remedy_once(ctx, "list a login of each account under nats.observe, also on "
                                       "the observer's machine, and restart the observer");
        }
    }
}

/* ---- the check ---- */

/* Append the worst login to the evidence. */
static void report_worst(struct ready_ctx *ctx)
{
    const struct ready_check *check = ctx->check;
    for (uint32_t i = 0; i < check->item_count && check->result != READY_GO; i++) {
        if (check->items[i].result == check->result) {
            EVIDENCE(ctx, "; ", check->items[i].name, " ", check->items[i].text);
            return;
        }
    }
}

static void add_remedies(struct ready_ctx *ctx, const struct faults *faults)
{
    struct ready_number more;
    if (faults->missing_count > 0) {
        bool has_more = faults->missing_count > NAMED_MOST;
        ADD_REMEDY(ctx, "run `farshore setup logins --account NAME`, or list a login under ",
                   "nats.operator.app, for each of these accounts: ", faults->missing.text,
                   has_more ? " and " : "",
                   has_more ? ready_print(&more, faults->missing_count - NAMED_MOST) : "",
                   has_more ? " more" : "");
    }
    if (faults->is_unestablished) {
        ADD_REMEDY(ctx, "allow operator.app to publish to $SYS.REQ.USER.INFO, or view to "
                        "publish to $SYS.REQ.SERVER.PING.CONNZ");
    }
    if (faults->is_denied) {
        ADD_REMEDY(ctx, "allow the subjects listed above, and remove any deny that covers them: "
                        "`farshore setup users` prints the "
                        "required permissions");
    }
    if (faults->is_view_refused) {
        ADD_REMEDY(
            ctx,
            "fix nats.view of the region in the configuration: the server rejects its credentials");
    }
    if (faults->is_view_wrong && view_has_system_account(ctx->model)) {
        ADD_REMEDY(ctx, "give nats.view the view user of `farshore setup users`, or a user of the "
                        "system account, which alone sees all servers "
                        "and streams; without one, set no_system_account: true");
    }
    if (ctx->check->remedy.length > 0) {
        return;
    }
    if (ctx->check->result == READY_UNKNOWN) {
        REMEDY(ctx, "check again once the region responds: `farshore status` shows what is wrong");
    } else if (ctx->check->result != READY_GO) {
        REMEDY(ctx, "fix nats.operator of the region in the configuration, or the user's "
                    "permissions: `farshore setup users` prints the required permissions");
    }
}

/* Without URLs for the standby or a third region, no connection survives the primary. */
static void judge_no_urls(struct ready_ctx *ctx)
{
    char name[READY_NAME_BYTES];
    if (ready_has_no_urls(ctx, ready_acting_region(ctx))) {
        ITEM(ctx, READY_STOP, ready_stream_name(name, ctx->standby, "urls"),
             "is not configured: farshore would have no connection once the primary is down");
        ADD_REMEDY(ctx, "set nats.urls of ", ctx->standby, " in the configuration");
    }
}

static void check_logins(struct ready_ctx *ctx)
{
    struct faults faults = {0};
    for (uint32_t i = 0; i < ctx->facts->login_count; i++) {
        if (ctx->facts->logins[i].kind != READY_LOGIN_OBSERVE) {
            judge_login(ctx, &ctx->facts->logins[i], &faults);
        }
    }
    if (ctx->facts_age_ns < 0 || (ctx->check->item_count == 0 && faults.untested == NULL)) {
        ready_raise(ctx, READY_UNKNOWN);
        EVIDENCE(ctx, "no login was tested");
        return;
    }
    ready_note_age(ctx, ctx->facts_age_ns);
    if (ctx->check->item_count > 0) {
        ready_report_counts(ctx, "logins work");
    }
    if (faults.untested != NULL) {
        ctx->check->is_unchecked = true;
        EVIDENCE(ctx, ctx->check->item_count > 0 ? "; " : "",
                 "the operator's logins were not tested: ", faults.untested,
                 "; `farshore check` in a shell tests them");
    }
    strbuf_init(&faults.missing, ctx->report->alloc);
    for (uint32_t i = 0; i < ctx->facts->region_count; i++) {
        judge_accounts(ctx, ctx->facts->regions[i].name, &faults);
    }
    judge_no_urls(ctx);
    add_remedies(ctx, &faults);
    ready_judge_login_services(ctx);
    report_worst(ctx);
    ctx->report->has_failed = ctx->report->has_failed || faults.missing.has_failed;
    strbuf_destroy(&faults.missing);
}

const struct ready_check_def ready_check_logins = {
    .id = "logins",
    .title = "logins work, in the accounts that have mirrors",
    .consequence =
        "A failover or a failback may stop halfway, because a login or a permission is missing.",
    .stop = "If {primary} fails, farshore cannot fail every stream over, because a login is "
            "missing or does not work.",
    .unknown = COULD_NOT_CHECK("whether the logins for a failover work"),
    .affects_promotion = true,
    .run = check_logins,
};
