/*
 * check_dns.c - would users follow a failover in time?
 *
 * Why:   a flip takes as long as old answers live; a resolver that does not answer, or an API that disagrees
 *        with its servers, is else found out in the middle of it.
 * Rules: a TTL counts as the zone's servers have it. Who is silent is named once, however many records he was
 *        asked for. Without configured records nothing is to be flipped, and that is said.
 * See:   docs/SETUP.md "Checks"
 */
#include <string.h>

#include "farshore/core/view_dns.h"
#include "readiness_impl.h"

#define TTL_MOST_S 60

/* The provider's API has other values than its servers; false for a proxied name, which never shows them. */
static bool find_drift(const struct ready_ctx *ctx, uint32_t record, struct dns_answer_view *out)
{
    struct dns_answer_view answer;
    bool is_found = false;
    for (uint32_t i = 0; i < view_dns_answers(ctx->model, record); i++) {
        view_dns_answer(ctx->model, record, i, &answer);
        if (answer.role == DNS_ROLE_HTTP) {
            return false;
        }
        if (answer.role == DNS_ROLE_PROVIDER && answer.is_old && answer.trust == TRUST_OK) {
            *out = answer;
            is_found = true;
        }
    }
    return is_found;
}

static const char *or_nothing(const char *values)
{
    return values[0] != '\0' ? values : "nothing";
}

static void judge_record(struct ready_ctx *ctx, uint32_t index)
{
    struct dns_record_view record;
    struct dns_answer_view api;
    struct ready_number ttl;
    view_dns_record(ctx->model, index, &record);
    ready_rests_on(ctx, record.age_ns);
    if (record.verdict == DNS_UNKNOWN) {
        ITEM(ctx, READY_UNKNOWN, record.name, "no authoritative server has answered");
    } else if (record.verdict == DNS_EMPTY) {
        ITEM(ctx, READY_STOP, record.name, "an authoritative server does not have this record");
    } else if (find_drift(ctx, index, &api)) {
        ITEM(ctx, READY_WARN, record.name, "the provider's API has ", or_nothing(api.values),
             ", but the authoritative servers have ", or_nothing(record.values));
    } else if (record.severity >= SEV_WARN) {
        ITEM(ctx, READY_WARN, record.name, "points to ",
             record.region != NULL ? record.region : name_of(&names_dns_verdict, record.verdict));
    } else if (record.ttl_s > TTL_MOST_S) {
        ITEM(ctx, READY_WARN, record.name, "TTL ", ready_print(&ttl, record.ttl_s),
             " s: clients may use the old region for that long after a flip");
    } else {
        ITEM(ctx, READY_GO, record.name, "points to ", record.region != NULL ? record.region : "?");
    }
}

static bool is_named(const struct ready_ctx *ctx, const char *server)
{
    for (uint32_t i = 0; i < ctx->check->item_count; i++) {
        if (strcmp(ctx->check->items[i].name, server) == 0) {
            return true;
        }
    }
    return false;
}

/* Servers of the zone and resolvers that say nothing; the API is the flip's own matter. */
static void judge_silence(struct ready_ctx *ctx, uint32_t record)
{
    for (uint32_t i = 0; i < view_dns_answers(ctx->model, record); i++) {
        struct dns_answer_view answer;
        view_dns_answer(ctx->model, record, i, &answer);
        bool is_asked = answer.role == DNS_ROLE_RESOLVER || answer.role == DNS_ROLE_AUTH;
        bool is_silent = answer.trust != TRUST_OK && answer.outcome != DNS_ANSWER_OK;
        if (is_asked && is_silent && !is_named(ctx, answer.server)) {
            ITEM(ctx, READY_WARN, answer.server,
                 "does not answer: ", name_of(&names_dns_outcome, answer.outcome));
        }
    }
}

static void check_dns(struct ready_ctx *ctx)
{
    struct ready_number count;
    uint32_t records = view_dns_count(ctx->model);
    if (records == 0 && ctx->facts_age_ns < 0) {
        ready_raise(ctx, READY_UNKNOWN);
        EVIDENCE(ctx, "no DNS data yet");
        return;
    }
    if (records == 0) {
        EVIDENCE(ctx, "no `dns.records` are configured: farshore will not redirect clients");
        return;
    }
    for (uint32_t i = 0; i < records; i++) {
        judge_record(ctx, i);
    }
    EVIDENCE(ctx, ready_print(&count, ready_count(ctx, READY_GO)));
    EVIDENCE(ctx, " of ", ready_print(&count, records), " records can be flipped within ");
    EVIDENCE(ctx, ready_print(&count, TTL_MOST_S), " s");
    ready_say_unknown(ctx, ", ");
    for (uint32_t i = 0; i < records; i++) {
        judge_silence(ctx, i);
    }
    if (ctx->check->result != READY_GO) {
        REMEDY(ctx, "a shorter TTL takes effect once the old one has expired; `farshore status` "
                    "shows where each record points");
    }
}

const struct ready_check_def ready_check_dns = {
    .id = "dns",
    .title = "clients would follow a DNS flip within a minute",
    .run = check_dns,
};
