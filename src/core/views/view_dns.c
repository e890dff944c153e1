/*
 * view_dns.c - DNS records and their answers, for screens and status.
 *
 * See:   include/farshore/core/views/view_dns.h; judge_dns.c
 */
#include "farshore/core/views/view_dns.h"

#include <string.h>

#include "core/health/dns/standby_service.h"
#include "core/health/judge.h"
#include "core/util/line.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/util/wide.h"

#define TABLE(table, list)                                                                         \
    const struct name_table table = {.words = (list), .count = sizeof(list) / sizeof((list)[0])}

static const char *const role_words[] = {
    [DNS_ROLE_AUTH] = "zone",
    [DNS_ROLE_RESOLVER] = "resolver",
    [DNS_ROLE_PROVIDER] = "api",
    [DNS_ROLE_HTTP] = "http",
};
TABLE(names_dns_role, role_words);

static const char *const outcome_words[] = {
    [DNS_ANSWER_OK] = "ok",
    [DNS_ANSWER_NODATA] = "no such record",
    [DNS_ANSWER_NXDOMAIN] = "NXDOMAIN",
    [DNS_ANSWER_SERVFAIL] = "SERVFAIL",
    [DNS_ANSWER_REFUSED] = "REFUSED",
    [DNS_ANSWER_NOT_AUTH] = "not authoritative",
    [DNS_ANSWER_TIMEOUT] = "timeout",
    [DNS_ANSWER_UNREACHABLE] = "unreachable",
    [DNS_ANSWER_GARBLED] = "garbled",
    [DNS_ANSWER_ERROR] = "error",
};
TABLE(names_dns_outcome, outcome_words);

static const char *const verdict_words[] = {
    [DNS_UNKNOWN] = "UNKNOWN", [DNS_PRIMARY] = "PRIMARY", [DNS_STANDBY] = "STANDBY",
    [DNS_MIXED] = "MIXED",     [DNS_EMPTY] = "EMPTY",     [DNS_FOREIGN] = "FOREIGN",
};
TABLE(names_dns_verdict, verdict_words);

static const char *const answering_words[] = {
    [DNS_PAIR_NONE] = "NONE",       [DNS_PAIR_UNKNOWN] = "UNKNOWN",
    [DNS_PAIR_PRIMARY] = "PRIMARY", [DNS_PAIR_SECONDARY] = "SECONDARY",
    [DNS_PAIR_PINNED] = "PINNED",
};
TABLE(names_dns_answering, answering_words);

static const char *const basis_words[] = {
    [DNS_BASIS_DNS] = "dns",
    [DNS_BASIS_HTTP] = "http",
    [DNS_BASIS_API] = "api",
    [DNS_BASIS_NONE] = "none",
};
TABLE(names_dns_basis, basis_words);

static const char *or_empty(const char *text)
{
    return text != NULL ? text : "";
}

static const char *name_of_region(const struct model *model, uint32_t region)
{
    return region < model->region_count ? model->regions[region].name : NULL;
}

/* ---- notes ---- */

static const char *or_nothing(const char *values)
{
    return values[0] != '\0' ? values : "nothing";
}

/* Does DNS return something else than the record's values by design? */
static bool is_disguised(const struct dns_row *record, const struct dns_look *look)
{
    return look->basis != DNS_BASIS_DNS || dns_is_flattened(record);
}

static const char *remark_of(const struct dns_row *record, const struct dns_look *look)
{
    bool is_hidden = look->is_proxied || dns_is_flattened(record);
    if (look->basis == DNS_BASIS_API) {
        return look->is_proxied ? "proxied record: the target is from the provider's API"
               : is_hidden      ? "flattened CNAME: the target is from the provider's API"
                                : "private zone: the target is from the provider's API; DNS "
                                  "answers are not checked";
    }
    if (look->basis != DNS_BASIS_NONE) {
        return NULL;
    }
    if (!is_hidden) {
        return "private zone: only the provider's API or its `servers` can show the target";
    }
    return look->api != NULL
               ? "the name has addresses, but the provider's API has no such record"
               : "proxied or flattened CNAME: only the provider's API can show the target";
}

/* Either record of a failover pair may answer, and its health can change between two API reads. */
static bool api_agrees(const struct dns_row *record, const struct dns_answer_row *api)
{
    return dns_is_same(record, api->values, record->values) ||
           dns_is_same(record, api->primary, record->values) ||
           dns_is_same(record, api->secondary, record->values);
}

/* Note one problem: an API that disagrees with DNS, or else the first failing server. */
static void write_note(const struct model *model, const struct dns_row *record,
                       const struct dns_look *look, struct dns_record_view *out)
{
    const struct dns_answer_row *worst = NULL;
    for (uint32_t i = 0; i < record->answer_count; i++) {
        const struct dns_answer_row *row = &record->answers[i];
        bool is_healthy = dns_trust(model, row) == TRUST_OK || !dns_is_relevant(record, row);
        worst = worst == NULL && !is_healthy && row->mono_ns != NEVER ? row : worst;
    }
    for (uint32_t i = 0; i < record->answer_count && !is_disguised(record, look); i++) {
        const struct dns_answer_row *row = &record->answers[i];
        if (row->role == DNS_ROLE_PROVIDER && dns_trust(model, row) == TRUST_OK &&
            record->values != NULL && !api_agrees(record, row)) {
            LINE_ADD(out->note, sizeof(out->note), "the API has ", or_nothing(row->values),
                     ", the name servers ", or_nothing(record->values));
            return;
        }
    }
    if (worst != NULL) {
        LINE_ADD(out->note, sizeof(out->note), worst->server, ": ",
                 name_of(&names_dns_outcome, worst->outcome), worst->detail != NULL ? ", " : "",
                 or_empty(worst->detail));
    } else if (dns_is_private(record) && !record->is_private) {
        LINE_ADD(
            out->note, sizeof(out->note),
            "set `private: true` on the provider: `status` and the wallboard cannot detect that "
            "the zone is private");
    }
}

/* ---- failover pairs ---- */

enum dns_answering dns_pair_explain(const struct dns_pair *pair, const char *served,
                                    char text[DNS_PAIR_BYTES])
{
    enum dns_answering answering = pair->answering;
    text[0] = '\0';
    if (answering == DNS_PAIR_NONE) {
        return answering;
    }
    if (answering == DNS_PAIR_PINNED) {
        LINE_ADD(
            text, DNS_PAIR_BYTES,
            "pinned: both failover records have the same values, so health checks move no client");
        return answering;
    }
    if (served != NULL && text_equal(served, pair->primary)) {
        answering = DNS_PAIR_PRIMARY;
    } else if (served != NULL && text_equal(served, pair->secondary)) {
        answering = DNS_PAIR_SECONDARY;
    }
    bool is_outdated = pair->answering != DNS_PAIR_UNKNOWN && pair->answering != answering;
    LINE_ADD(text, DNS_PAIR_BYTES, answering == DNS_PAIR_UNKNOWN ? "unknown which" : "the ",
             answering == DNS_PAIR_UNKNOWN ? "" : name_of(&names_dns_answering, answering),
             " failover record answers", is_outdated ? ", although at the last reading " : ": ",
             pair->why != NULL ? pair->why : "the health checks were not read");
    return answering;
}

static void describe_pair(const struct model *model, const struct dns_row *record,
                          const struct dns_look *look, struct dns_record_view *out)
{
    const struct dns_answer_row *api = look->api;
    uint32_t home = dns_home(model);
    uint32_t region = look->verdict == DNS_MIXED ? look->to : look->region;
    bool is_away = home != ROW_NONE && region != home;
    if (api == NULL) {
        /* A provider that cannot weight records has no health checks either. */
        out->may_be_diverted = record->may_be_weighted && is_away && region < model->region_count &&
                               model->regions[home].role == ROLE_PRIMARY;
        return;
    }
    struct dns_pair pair = {.primary = api->primary,
                            .secondary = api->secondary,
                            .why = api->health,
                            .answering = api->answering};
    bool has_health = pair.answering == DNS_PAIR_PRIMARY || pair.answering == DNS_PAIR_SECONDARY;
    if (has_health && dns_trust(model, api) == TRUST_LAST_KNOWN) {
        pair.answering = DNS_PAIR_UNKNOWN;
        pair.why = "the provider's API no longer reports the health checks";
    }
    bool is_shown = !is_disguised(record, look) && look->trust <= TRUST_STALE;
    out->answering = dns_pair_explain(&pair, is_shown ? record->values : NULL, out->failover);
    bool is_meant_for_home = is_away && dns_place(record, api->values) == home;
    out->is_diverted =
        is_meant_for_home &&
        (out->answering == DNS_PAIR_PRIMARY || out->answering == DNS_PAIR_SECONDARY) &&
        !text_equal(api->values,
                    out->answering == DNS_PAIR_PRIMARY ? api->primary : api->secondary);
    out->may_be_diverted = is_meant_for_home && api->is_weighted && region < model->region_count;
}

/* ---- records ---- */

static const char *values_of(const struct dns_row *record, const struct dns_look *look)
{
    if (look->basis == DNS_BASIS_API) {
        return dns_served_values(look->api);
    }
    return look->basis == DNS_BASIS_NONE || dns_is_flattened(record) ? ""
                                                                     : or_empty(record->values);
}

uint32_t view_dns_count(const struct model *model)
{
    return model->dns_count;
}

void view_dns_record(const struct model *model, uint32_t index, struct dns_record_view *out)
{
    const struct dns_row *record = &model->dns[index];
    struct dns_look look;
    dns_look(model, record, &look);
    *out = (struct dns_record_view){
        .name = record->name,
        .type = record->type,
        .provider = record->provider,
        .verdict = look.verdict,
        .for_ns = wide_count(model->mono_ns - record->since.mono_ns),
        .since_at_ns = record->since.at_ns,
        .severity = dns_severity(model, &look),
        .region = name_of_region(model, look.region),
        .to = name_of_region(model, look.to),
        .is_unresolved = look.is_unresolved,
        .values = values_of(record, &look),
        .ttl_s = look.ttl_s,
        .auth_agree = look.auth_agree,
        .auth_of = look.auth_of,
        .cache_agree = look.cache_agree,
        .cache_of = look.cache_of,
        .old_gone_ns = look.old_gone_ns,
        .age_ns = look.age_ns,
        .trust = look.trust,
        .basis = look.basis,
        .remark = remark_of(record, &look),
        .is_proxied = look.is_proxied,
        .is_declared_private = record->is_private,
        .is_unpinned = look.is_unpinned,
        .is_detour = look.is_detour,
        .is_moving = look.is_moving,
        .has_no_writes = dns_has_no_writes(model, &look),
    };
    describe_pair(model, record, &look, out);
    write_note(model, record, &look, out);
}

/* ---- answers ---- */

uint32_t view_dns_answers(const struct model *model, uint32_t index)
{
    const struct dns_row *record = &model->dns[index];
    uint32_t count = 0;
    for (uint32_t i = 0; i < record->answer_count; i++) {
        count += dns_is_relevant(record, &record->answers[i]) ? 1 : 0;
    }
    return count;
}

/* Rows are stored in order of arrival; screens list the authoritative servers first. */
static const struct dns_answer_row *answer_by_role(const struct dns_row *record, uint32_t answer)
{
    for (enum dns_role role = DNS_ROLE_AUTH; role <= DNS_ROLE_HTTP; role++) {
        for (uint32_t i = 0; i < record->answer_count; i++) {
            if (record->answers[i].role == role && dns_is_relevant(record, &record->answers[i]) &&
                answer-- == 0) {
                return &record->answers[i];
            }
        }
    }
    return &record->answers[0];
}

static bool is_old(const struct model *model, const struct dns_row *record,
                   const struct dns_answer_row *row)
{
    if (row->values == NULL || record->values == NULL || row->role == DNS_ROLE_HTTP) {
        return false;
    }
    if (row->role == DNS_ROLE_PROVIDER) {
        struct dns_look look;
        dns_look(model, record, &look);
        return !is_disguised(record, &look) && !api_agrees(record, row);
    }
    return !dns_is_same(record, row->values, record->values) || row->old_mono_ns != NEVER;
}

void view_dns_answer(const struct model *model, uint32_t index, uint32_t answer,
                     struct dns_answer_view *out)
{
    const struct dns_row *record = &model->dns[index];
    const struct dns_answer_row *row = answer_by_role(record, answer);
    bool is_cache = row->role == DNS_ROLE_RESOLVER;
    bool is_reported = row->values != NULL;
    int64_t age_ns = is_reported ? wide_count(model->mono_ns - row->reported_mono_ns) : -1;
    uint32_t place = row->role == DNS_ROLE_HTTP ? row->region
                     : is_reported              ? dns_place(record, dns_served_values(row))
                                                : ROW_NONE;
    *out = (struct dns_answer_view){
        .role = row->role,
        .server = row->server,
        .outcome = row->outcome,
        .detail = row->detail,
        .values = or_empty(dns_served_values(row)),
        .region = name_of_region(model, place),
        .ttl_s = is_reported ? row->ttl_s : -1,
        .serial = row->serial,
        .rtt_ns = row->rtt_ns,
        .age_ns = age_ns,
        .trust = dns_trust(model, row),
        .is_old = is_old(model, record, row),
    };
    if (is_cache && out->ttl_s > 0) {
        out->ttl_s = wide_count(out->ttl_s - age_ns / NS_PER_S);
    }
}

/* ---- totals ---- */

static void add_record(struct dns_total_view *out, const struct dns_record_view *record,
                       bool is_first)
{
    bool is_same =
        is_first || (out->verdict == record->verdict && text_equal(out->region, record->region));
    out->region = is_same ? record->region : NULL;
    if (is_first || record->severity > out->severity ||
        (record->verdict == DNS_EMPTY && out->verdict != DNS_EMPTY)) {
        out->severity = record->severity;
        out->verdict = record->verdict;
        out->worst = record->severity > SEV_INFO ? record->name : NULL;
    } else if (!is_same && out->severity <= SEV_INFO) {
        out->verdict = DNS_MIXED;
    }
    out->has_no_writes = out->has_no_writes || record->has_no_writes == TRI_YES;
    out->is_detour = out->is_detour || record->is_detour;
    out->is_from_api = out->is_from_api || record->basis == DNS_BASIS_API;
    out->is_hidden = out->is_hidden || record->basis == DNS_BASIS_NONE;
    out->ttl_s = wide_later(out->ttl_s, record->ttl_s);
    bool is_unknown = out->old_gone_ns < 0 || record->old_gone_ns < 0;
    out->old_gone_ns = is_unknown ? -1 : wide_later(out->old_gone_ns, record->old_gone_ns);
}

void view_dns_total(const struct model *model, struct dns_total_view *out)
{
    *out = (struct dns_total_view){.verdict = DNS_UNKNOWN, .severity = SEV_OK, .ttl_s = -1};
    out->records = model->dns_count;
    out->is_watched = model->dns_count > 0;
    for (uint32_t i = 0; i < model->dns_count; i++) {
        struct dns_record_view record;
        view_dns_record(model, i, &record);
        add_record(out, &record, i == 0);
    }
    struct dns_servers_view servers;
    view_dns_servers(model, NULL, 0, &servers);
    out->agree = servers.agree;
    out->of = servers.all;
}

void view_dns_alarm(const struct model *model, struct dns_alarm_view *out)
{
    bool is_known = model->dns_count > 0;
    *out = (struct dns_alarm_view){.is_raised = TRI_UNKNOWN};
    for (uint32_t i = 0; i < model->dns_count; i++) {
        struct dns_record_view record;
        view_dns_record(model, i, &record);
        is_known = is_known && record.has_no_writes != TRI_UNKNOWN;
        if (record.has_no_writes == TRI_YES && out->is_detour) {
            out->records = 0; /* the worse records replace the detours */
        }
        bool counts = record.has_no_writes == TRI_YES ||
                      (record.is_detour && (out->records == 0 || out->is_detour));
        if (counts && out->records++ == 0) {
            out->is_detour = record.is_detour;
            out->name = record.name;
            out->region = record.region != NULL ? record.region : record.to;
            out->home = name_of_region(model, dns_home(model));
            text_copy(out->failover, sizeof(out->failover), record.failover);
        }
    }
    out->is_raised = out->records > 0 && !out->is_detour ? TRI_YES
                     : is_known                          ? TRI_NO
                                                         : TRI_UNKNOWN;
}

const char *view_dns_serving_standby(const struct model *model)
{
    struct role_pair roles = model_roles(model);
    uint32_t region = dns_home(model) == roles.primary ? roles.standby : roles.primary;
    return model->dns_count > 0 && standby_check(model, region) == TRI_YES
               ? model->regions[region].name
               : NULL;
}
