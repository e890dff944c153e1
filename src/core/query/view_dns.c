/*
 * view_dns.c - DNS records and their answers, for screens and status.
 *
 * See:   include/farshore/core/view_dns.h; judge_dns.c
 */
#include "farshore/core/view_dns.h"

#include <string.h>

#include "core/health/judge.h"
#include "core/util/line.h"
#include "farshore/base/duration.h"
#include "farshore/core/wide.h"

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
            record->values != NULL && !dns_is_same(record, row->values, record->values)) {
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

/* ---- records ---- */

static const char *values_of(const struct dns_row *record, const struct dns_look *look)
{
    if (look->basis == DNS_BASIS_API) {
        return look->api->values;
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
    };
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
        if (is_disguised(record, &look)) {
            return false;
        }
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
                     : is_reported              ? dns_place(record, row->values)
                                                : ROW_NONE;
    *out = (struct dns_answer_view){
        .role = row->role,
        .server = row->server,
        .outcome = row->outcome,
        .detail = row->detail,
        .values = or_empty(row->values),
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
    if (is_first || record->severity > out->severity) {
        out->severity = record->severity;
        out->verdict = record->verdict;
        out->worst = record->severity > SEV_INFO ? record->name : NULL;
    } else if (!is_same && out->severity <= SEV_INFO) {
        out->verdict = DNS_MIXED;
    }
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
