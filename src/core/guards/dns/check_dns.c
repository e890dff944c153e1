/*
 * check_dns.c - would users follow a failover in time?
 *
 * Why:   a flip takes as long as old answers stay cached. A dead resolver, or an API that disagrees
 *        with its servers, should be found before the flip.
 * Rules: the TTL is that of the authoritative servers. A silent server is listed once for all
 *        records. A record "can be flipped" only if its provider proved that in the survey.
 * See:   docs/reference/checks.md "Checks"; failover/prepare/check_flip.c queries the providers
 */
#include <string.h>

#include "core/guards/readiness_impl.h"
#include "core/health/judge.h"
#include "farshore/base/text.h"
#include "farshore/core/views/view_dns.h"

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
    return values != NULL && values[0] != '\0' ? values : "nothing";
}

/* ---- what the survey learned from the providers ---- */

static const struct {
    enum ready_result result;
    const char *problem, *remedy;
} flips[] = {
    [READY_FLIP_UNVERIFIED] = {READY_GO, "write permission NOT CHECKED: ", ""},
    [READY_FLIP_PROVEN] = {READY_GO, "write permission verified: ", ""},
    [READY_FLIP_INCOMPLETE] = {READY_UNKNOWN, "the record was not read: ",
                               "check again later; if the provider's rate limit is often exceeded, "
                               "slow down the other clients of that account"},
    [READY_FLIP_UNREACHABLE] =
        {READY_STOP, "cannot read the record: ",
         "check again, because the provider may have failed only briefly; if it "
         "keeps failing, check its `url`, the proxy and the firewall"},
    [READY_FLIP_NO_LOGIN] =
        {READY_STOP, "cannot read the record: ",
         "correct the provider's credentials, `zone` or `command` in `dns.providers`"},
    [READY_FLIP_UNPLANNABLE] =
        {READY_STOP, "cannot plan the flip: ",
         "correct the record's `targets` in `dns.records`, or the record at its provider"},
    [READY_FLIP_READ_ONLY] =
        {READY_STOP, "the provider would refuse the flip of its records, which is one request: ",
         "allow the provider's credentials to change the records"},
};

static const struct ready_record *find_surveyed(const struct ready_ctx *ctx,
                                                const struct dns_record_view *record)
{
    static const struct ready_record none = {.why = "the provider was not queried"};
    const struct ready_record *worst = NULL; /* two providers may serve one record */
    for (uint32_t i = 0; i < ctx->facts->record_count; i++) {
        const struct ready_record *row = &ctx->facts->records[i];
        if (strcmp(row->name, record->name) == 0 && strcmp(row->type, record->type) == 0 &&
            (worst == NULL || flips[row->flip].result > flips[worst->flip].result ||
             (worst->flip == READY_FLIP_PROVEN && row->flip != READY_FLIP_PROVEN))) {
            worst = row;
        }
    }
    return worst != NULL ? worst : &none;
}

/* Is each of the values in the set? Both are joined by blanks. */
static bool is_subset(const char *values, const char *set)
{
    while (*values != '\0') {
        size_t length = strcspn(values, " ");
        const char *at = set;
        while (*at != '\0' && (strcspn(at, " ") != length || memcmp(at, values, length) != 0)) {
            at += strcspn(at, " ");
            at += *at == ' ' ? 1 : 0;
        }
        if (*at == '\0') {
            return false;
        }
        values += length + (values[length] == ' ' ? 1 : 0);
    }
    return true;
}

/* Where answers do not show the API's values, only the regions can be compared. */
static bool has_drifted(const struct ready_record *api, const struct dns_record_view *record)
{
    if (api->values == NULL) {
        return false;
    }
    if (text_equal(record->values, api->pair.primary) ||
        text_equal(record->values, api->pair.secondary)) {
        return false;
    }
    if (api->is_indirect) {
        return api->region != NULL && record->region != NULL &&
               strcmp(api->region, record->region) != 0;
    }
    return !is_subset(record->values, api->values) ||
           (!api->is_weighted && !is_subset(api->values, record->values));
}

/* A name that is configured in a public zone too is watched there. */
static bool is_only_private(const struct ready_ctx *ctx, const struct dns_record_view *record)
{
    bool is_any = false;
    for (uint32_t i = 0; i < ctx->facts->record_count; i++) {
        const struct ready_record *row = &ctx->facts->records[i];
        if (strcmp(row->name, record->name) == 0 && strcmp(row->type, record->type) == 0) {
            if (!row->is_private) {
                return false;
            }
            is_any = true;
        }
    }
    return is_any;
}

/* Where DNS does not show the target, use the values that the survey read from the API. */
static void take_surveyed(const struct model *model, const struct ready_record *api,
                          struct dns_record_view *record)
{
    bool is_foreign = record->verdict == DNS_FOREIGN;
    record->is_proxied = record->is_proxied || api->is_proxied;
    if (api->values == NULL ||
        (record->basis != DNS_BASIS_NONE && !(api->is_proxied && is_foreign))) {
        return;
    }
    bool is_secondary = api->pair.answering == DNS_PAIR_SECONDARY && api->pair.secondary != NULL;
    const char *name = is_secondary ? api->pair_region : api->region;
    uint32_t region = name != NULL ? model_find_region(model, name) : ROW_NONE;
    struct dns_look look = {.verdict = region != ROW_NONE ? DNS_PRIMARY : DNS_FOREIGN,
                            .region = region,
                            .trust = TRUST_OK};
    record->basis = DNS_BASIS_API;
    record->verdict = look.verdict;
    record->severity = dns_severity(model, &look);
    record->has_no_writes = dns_has_no_writes(model, &look);
    record->region = name;
    record->values = is_secondary ? api->pair.secondary : api->values;
    record->ttl_s = api->ttl_s > record->ttl_s ? api->ttl_s : record->ttl_s;
}

/* ---- the check ---- */

struct tally {
    uint32_t proven, unverified;          /* of the records that are GO */
    const struct ready_record *unchecked; /* the first whose write permission is not known */
    const struct ready_record *worst;     /* the first with the worst problem at its provider */
    bool has_bad_answers;
};

/* `text` receives which record of a failover pair answers. True if that is not the intended one. */
static bool is_diverted(const struct dns_record_view *record, const struct ready_record *api,
                        char text[DNS_PAIR_BYTES])
{
    bool is_shown = record->basis == DNS_BASIS_DNS && record->verdict != DNS_UNKNOWN;
    enum dns_answering answering =
        dns_pair_explain(&api->pair, is_shown ? record->values : NULL, text);
    const char *served = answering == DNS_PAIR_PRIMARY     ? api->pair.primary
                         : answering == DNS_PAIR_SECONDARY ? api->pair.secondary
                                                           : NULL;
    return served != NULL && !text_equal(served, api->values);
}

static void add_diverted(struct ready_ctx *ctx, const struct dns_record_view *record,
                         const char *pair)
{
    bool has_no_writes = record->has_no_writes == TRI_YES;
    const char *region = record->region != NULL ? record->region : record->to;
    ITEM(ctx, has_no_writes ? READY_STOP : READY_WARN, record->name,
         "health checks send clients to ", region != NULL ? region : record->values,
         has_no_writes ? ", which accepts no writes; " : "; ", pair);
    ready_add_remedy_once(
        ctx, record->severity == SEV_OK
                 ? "flip DNS to the region that has the streams, or a health check that "
                   "recovers sends clients back"
                 : "repair the unhealthy endpoint or its health check, or move the streams");
}

/* Returns false, after adding an item, if the record's answers are not as they should be. */
static bool judge_pointing(struct ready_ctx *ctx, uint32_t index,
                           const struct dns_record_view *record,
                           const struct ready_record *surveyed)
{
    struct dns_answer_view api = {.values = surveyed->values};
    struct ready_number ttl;
    char pair[DNS_PAIR_BYTES];
    if (is_only_private(ctx, record) && !record->is_declared_private) {
        ITEM(ctx, READY_WARN, record->name,
             "the zone is private, so the DNS answers may come from a public zone of that name");
        ready_add_remedy_once(ctx, "set `private: true` on the provider");
    } else if (record->verdict == DNS_UNKNOWN) {
        ITEM(ctx, READY_UNKNOWN, record->name,
             record->remark != NULL ? record->remark : "no authoritative server has answered");
    } else if (record->verdict == DNS_EMPTY) {
        ITEM(ctx, READY_STOP, record->name, "an authoritative server does not have this record");
    } else if (is_diverted(record, surveyed, pair)) {
        add_diverted(ctx, record, pair);
    } else if (has_drifted(surveyed, record) || find_drift(ctx, index, &api)) {
        ITEM(ctx, READY_WARN, record->name, "the provider's API has ", or_nothing(api.values),
             ", but the authoritative servers have ", or_nothing(record->values));
        if (surveyed->is_weighted) {
            ready_add_remedy_once(
                ctx, "see whether the provider's health checks have moved the clients");
        }
        ready_add_remedy_once(ctx,
                              "make sure that the provider's `zone` is the one that these servers "
                              "serve, and that its changes reach them");
    } else if (record->severity >= SEV_WARN) {
        ITEM(ctx, READY_WARN, record->name, "points to ",
             record->region != NULL ? record->region : name_of(&names_dns_verdict, record->verdict),
             record->has_no_writes == TRI_YES ? ": clients are sent where no stream accepts writes"
                                              : "");
    } else if (record->ttl_s > TTL_MOST_S && !record->is_proxied) {
        ITEM(ctx, READY_WARN, record->name, "TTL ", ready_print(&ttl, record->ttl_s),
             " s: clients may use the old region for that long after a flip");
    } else {
        return true;
    }
    return false;
}

static void judge_record(struct ready_ctx *ctx, uint32_t index, struct tally *tally)
{
    struct dns_record_view record;
    view_dns_record(ctx->model, index, &record);
    const struct ready_record *api = find_surveyed(ctx, &record);
    enum ready_result result = flips[api->flip].result;
    take_surveyed(ctx->model, api, &record);
    ready_note_age(ctx, record.age_ns);
    if (api->flip == READY_FLIP_UNVERIFIED || api->flip == READY_FLIP_INCOMPLETE) {
        tally->unchecked = tally->unchecked != NULL ? tally->unchecked : api;
    }
    if (result != READY_GO && (tally->worst == NULL || result > flips[tally->worst->flip].result)) {
        tally->worst = api;
    }
    if (result == READY_STOP || (result != READY_GO && record.verdict != DNS_EMPTY)) {
        ITEM(ctx, result, record.name, flips[api->flip].problem, api->why);
        ready_add_remedy_once(ctx, flips[api->flip].remedy);
    } else if (!judge_pointing(ctx, index, &record, api)) {
        tally->has_bad_answers = true;
    } else if (ctx->model->dns[index].owner_txt_name != NULL) {
        ITEM(ctx, READY_WARN, record.name,
             "external-dns owns this record, and would revert a flip (TXT ",
             ctx->model->dns[index].owner_txt_name, ")");
        ready_add_remedy_once(
            ctx, "pause external-dns before a flip, or take the record out of its control");
    } else if (api->is_slow) {
        ITEM(ctx, READY_WARN, record.name, "provider ", api->provider,
             " answered later than a failover waits, which would leave the record unchanged");
        ready_add_remedy_once(ctx,
                              "find out why the provider's API, or the command that fetches its "
                              "key, is slow; `farshore run flip` waits longer");
    } else {
        char pair[DNS_PAIR_BYTES];
        (void)is_diverted(&record, api, pair);
        ITEM(ctx, READY_GO, record.name, "points to ", record.region != NULL ? record.region : "?",
             record.basis == DNS_BASIS_API ? " by the provider's API, DNS answers NOT CHECKED" : "",
             pair[0] != '\0' ? "; " : "", pair, "; ", flips[api->flip].problem, api->why);
        tally->proven += api->flip == READY_FLIP_PROVEN ? 1 : 0;
        tally->unverified += api->flip == READY_FLIP_PROVEN ? 0 : 1;
    }
}

/* "can be flipped" is said only of records for which that was proven. */
static void write_evidence(struct ready_ctx *ctx, const struct tally *tally, uint32_t records)
{
    struct ready_number count;
    bool is_proven = tally->unverified == 0;
    EVIDENCE(ctx, ready_print(&count, tally->proven + tally->unverified));
    EVIDENCE(ctx, " of ", ready_print(&count, records),
             is_proven ? " records can be flipped within " : " records have a TTL of at most ");
    EVIDENCE(ctx, ready_print(&count, TTL_MOST_S), " s");
    ready_report_unknown(ctx, ", ");
    if (ctx->facts->flip_region != NULL && !text_equal(ctx->facts->flip_region, ctx->standby)) {
        EVIDENCE(ctx, "; the flip back to ", ctx->facts->flip_region, " was tested");
    }
    if (tally->worst != NULL) {
        EVIDENCE(ctx, "; ", tally->worst->name, ": ", flips[tally->worst->flip].problem,
                 tally->worst->why);
    } else if (tally->unchecked != NULL) {
        const char *provider = tally->unchecked->provider;
        EVIDENCE(ctx, "; write permission", provider != NULL ? " at " : "",
                 provider != NULL ? provider : "", " NOT CHECKED: ", tally->unchecked->why);
    }
    ctx->check->is_unchecked = tally->unchecked != NULL;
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

/* Report authoritative servers and resolvers that do not answer; judge_record() covers the API. */
static void judge_silence(struct ready_ctx *ctx, uint32_t record)
{
    for (uint32_t i = 0; i < view_dns_answers(ctx->model, record); i++) {
        struct dns_answer_view answer;
        view_dns_answer(ctx->model, record, i, &answer);
        bool is_dns_server = answer.role == DNS_ROLE_RESOLVER || answer.role == DNS_ROLE_AUTH;
        bool is_silent = answer.trust != TRUST_OK && answer.outcome != DNS_ANSWER_OK;
        if (is_dns_server && is_silent && !is_named(ctx, answer.server)) {
            ITEM(ctx, READY_WARN, answer.server,
                 "does not answer: ", name_of(&names_dns_outcome, answer.outcome));
        }
    }
}

static void check_dns(struct ready_ctx *ctx)
{
    struct tally tally = {0};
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
        judge_record(ctx, i, &tally);
    }
    write_evidence(ctx, &tally, records);
    for (uint32_t i = 0; i < records; i++) {
        judge_silence(ctx, i);
    }
    if (tally.has_bad_answers || ctx->check->item_count > records) {
        ADD_REMEDY(ctx,
                   "a shorter TTL takes effect once the old one has expired; `farshore status` "
                   "shows where each record points");
    }
}

const struct ready_check_def ready_check_dns = {
    .id = "dns",
    .title = "whether clients would follow a DNS flip within a minute",
    .consequence = "DNS may send clients to the wrong region, now or after a failover.",
    .stop = "If {primary} fails, DNS may not send the clients to a working region.",
    .unknown = COULD_NOT_CHECK("whether clients would follow a change of DNS"),
    .is_outside_nats = true,
    .needs_operator_machine = true,
    .run = check_dns,
};
