/*
 * check_expiry.c - does a login or a certificate expire soon?
 *
 * Rules: soon is 30 days, or the last fifth of a shorter life, by when an automatic renewal is overdue.
 *        The result never affects a plan: what is valid now is good enough for a failover now.
 * See:   docs/reference/checks.md "Logins and certificates that expire"
 */
#include "check_logins.h"

#define NOTICE_S (INT64_C(30) * 24 * 3600)
#define LAST_PART 5

static bool has_dates(const struct ready_ctx *ctx)
{
    bool has_any = ctx->facts->expiry_count > 0;
    for (uint32_t i = 0; i < ctx->facts->login_count; i++) {
        const struct login_validity *login = &ctx->facts->logins[i].validity;
        has_any = has_any || login->jwt.until_s > 0 || login->certificate.until_s > 0;
    }
    return has_any;
}

static void judge(struct ready_ctx *ctx, struct ready_expiry row, enum ready_result if_expired)
{
    const struct validity dates = row.validity;
    struct ready_number number;
    if (dates.until_s <= 0) {
        return;
    }
    int64_t left_s = dates.until_s - model_at_ns(ctx->model) / NS_PER_S;
    int64_t last_part_s = dates.from_s > 0 ? (dates.until_s - dates.from_s) / LAST_PART : NOTICE_S;
    if (ready_has_expired(ctx, dates)) {
        (void)duration_print_age(number.text, -left_s * NS_PER_S);
        ctx->cause.consequence =
            "New connections fail, because a login or a certificate has expired.";
        ctx->cause.is_first = true;
        ITEM(ctx, if_expired, row.name, row.what, " expired ", number.text, " ago");
    } else if (left_s > NOTICE_S) {
        ITEM(ctx, READY_GO, row.name, row.what, " is valid for more than 30 days");
    } else {
        (void)duration_print_age(number.text, left_s * NS_PER_S);
        ITEM(ctx, left_s <= last_part_s ? READY_WARN : READY_GO, row.name, row.what, " expires in ",
             number.text);
    }
}

static void check_expiry(struct ready_ctx *ctx)
{
    /* An expired certificate stops a failover if it keeps farshore out of the standby. */
    const struct ready_login *view =
        ready_first_login(ctx, ready_acting_region(ctx), READY_LOGIN_VIEW);
    bool is_locked_out = view != NULL && view->state != READY_LOGIN_WORKS;
    for (uint32_t i = 0; i < ctx->facts->expiry_count; i++) {
        judge(ctx, ctx->facts->expiries[i], is_locked_out ? READY_STOP : READY_WARN);
    }
    for (uint32_t i = 0; i < ctx->facts->login_count; i++) { /* `logins` has their STOP */
        char name[READY_NAME_BYTES];
        const struct ready_login *login = &ctx->facts->logins[i];
        ready_name_login(ctx, login, name);
        judge(ctx, (struct ready_expiry){name, "the user JWT", login->validity.jwt}, READY_WARN);
        judge(ctx,
              (struct ready_expiry){name, "the client certificate", login->validity.certificate},
              READY_WARN);
    }
    ready_note_age(ctx, ctx->facts_age_ns);
    ready_report_counts(ctx, "logins and certificates that expire need no renewal yet");
    if (ready_has_untested_login(ctx->facts)) {
        ctx->check->is_unchecked = true;
        EVIDENCE(ctx, "; the operator's logins were not read");
    }
    if (ctx->check->result != READY_GO) {
        REMEDY(ctx, "renew each one and replace its file; reload a server after its certificate");
    }
}

const struct ready_check_def ready_check_expiry = {
    .id = "expiry",
    .title = "no login or certificate expires soon",
    .consequence = "A failover may soon be impossible, because a login or a certificate expires.",
    .unknown = COULD_NOT_CHECK("when the logins and certificates expire"),
    .is_of_any_topology = true,
    .applies = has_dates,
    .run = check_expiry,
};
