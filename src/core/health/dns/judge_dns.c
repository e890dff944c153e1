/*
 * judge_dns.c - which region a DNS name points to, from all answers for it.
 *
 * How:   each trusted answer points to one region, several, a foreign address or nothing. If all
 *        agree, that is the record's verdict. A silent authoritative server counts only if no other
 *        one responds.
 * Rules: no answer gives UNKNOWN. A cache that may still have the old answer counts as differing,
 *        and HTTP probes are ignored until old answers expire. Where DNS cannot show the target
 *        (private zone, proxied record, flattened CNAME), the provider's API decides.
 * See:   include/farshore/core/views/view_dns.h; source_dns.c
 */
#include <string.h>

#include "core/health/judge.h"
#include "core/health/run_effects.h"
#include "core/health/sourcing/sourcing_rows.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/plan/plan_step.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/view_dns.h"
#include "farshore/core/views/view_run.h"
#include "farshore/core/views/view_topology.h"
#include "standby_service.h"

#define MISSED 3                /* slow poll intervals until an answer is outdated */
#define SEEN_NS (12 * NS_PER_S) /* by then the polls have shown what a run has changed */

/* ---- sets ---- */

static bool has_value(const char *set, const char *value, size_t length)
{
    while (set != NULL && *set != '\0') {
        size_t bytes = strcspn(set, " ");
        if (bytes == length && memcmp(set, value, length) == 0) {
            return true;
        }
        set += bytes + (set[bytes] == ' ' ? 1 : 0);
    }
    return false;
}

/* How many of the values are of a target; all receives how many there are. */
static uint32_t count_of(const char *target, const char *values, uint32_t *all)
{
    uint32_t count = 0;
    *all = 0;
    while (*values != '\0') {
        size_t bytes = strcspn(values, " ");
        count += has_value(target, values, bytes) ? 1 : 0;
        (*all)++;
        values += bytes + (values[bytes] == ' ' ? 1 : 0);
    }
    return count;
}

uint32_t dns_place(const struct dns_row *record, const char *values)
{
    bool is_any = false;
    if (values[0] == '\0') {
        return DNS_NOWHERE;
    }
    for (uint32_t i = 0; i < record->target_count; i++) {
        uint32_t all = 0;
        uint32_t count = count_of(record->targets[i].values, values, &all);
        if (count == all) {
            return record->targets[i].region;
        }
        is_any = is_any || count > 0;
    }
    return is_any ? DNS_MANY : ROW_NONE;
}

bool dns_is_part(const char *values, const char *set)
{
    uint32_t all = 0;
    uint32_t count = count_of(set, values, &all);
    return count > 0 && count == all;
}

/* ---- kinds of records ---- */

bool dns_is_host(const char *url, const char *name)
{
    const char *host = url != NULL ? strstr(url, "://") : NULL;
    size_t length = strlen(name);
    length -= length > 0 && name[length - 1] == '.' ? 1 : 0;
    return host != NULL && length > 0 && strncmp(host + 3, name, length) == 0 &&
           strchr(":/?#", host[3 + length]) != NULL; /* also matches the final NUL */
}

/* The newest answer of a provider's API that had values; NULL none. */
static const struct dns_answer_row *find_api(const struct dns_row *record)
{
    const struct dns_answer_row *api = NULL;
    for (uint32_t i = 0; i < record->answer_count; i++) {
        const struct dns_answer_row *row = &record->answers[i];
        if (row->role == DNS_ROLE_PROVIDER && row->values != NULL &&
            (api == NULL || row->reported_mono_ns > api->reported_mono_ns)) {
            api = row;
        }
    }
    return api;
}

static bool is_weighted(const struct dns_row *record)
{
    const struct dns_answer_row *api = find_api(record);
    return api != NULL ? api->is_weighted : record->may_be_weighted;
}

bool dns_is_same(const struct dns_row *record, const char *a, const char *b)
{
    if (a == NULL || b == NULL || strcmp(a, b) == 0) {
        return a != NULL && b != NULL;
    }
    uint32_t place = is_weighted(record) ? dns_place(record, a) : ROW_NONE;
    return place < DNS_NOWHERE && place == dns_place(record, b);
}

/* A name that is configured in a public zone too is watched as a public one. */
bool dns_is_private(const struct dns_row *record)
{
    bool is_any = false;
    for (uint32_t i = 0; i < record->answer_count && !record->is_private; i++) {
        const struct dns_answer_row *row = &record->answers[i];
        if (row->role == DNS_ROLE_PROVIDER && !row->is_private) {
            return false;
        }
        is_any = is_any || row->role == DNS_ROLE_PROVIDER;
    }
    return is_any || record->is_private;
}

bool dns_is_flattened(const struct dns_row *record)
{
    return text_equal(record->values, DNS_FLATTENED);
}

bool dns_is_relevant(const struct dns_row *record, const struct dns_answer_row *row)
{
    return row->role == DNS_ROLE_PROVIDER || (row->role == DNS_ROLE_AUTH && record->has_servers) ||
           !dns_is_private(record);
}

/* ---- answers ---- */

enum trust dns_trust(const struct model *model, const struct dns_answer_row *row)
{
    bool is_reported = row->outcome == DNS_ANSWER_OK || row->outcome == DNS_ANSWER_NODATA ||
                       row->outcome == DNS_ANSWER_NXDOMAIN;
    int64_t fresh_ns = MISSED * (row->role == DNS_ROLE_PROVIDER ? DNS_API_NS : DNS_CALM_NS);
    if (row->values == NULL) {
        return TRUST_UNKNOWN;
    }
    if (model->mono_ns - row->reported_mono_ns > fresh_ns) {
        return TRUST_LAST_KNOWN;
    }
    return is_reported ? TRUST_OK : TRUST_STALE;
}

const char *dns_served_values(const struct dns_answer_row *row)
{
    const char *chosen = row->answering == DNS_PAIR_PRIMARY     ? row->primary
                         : row->answering == DNS_PAIR_SECONDARY ? row->secondary
                                                                : NULL;
    return chosen != NULL ? chosen : row->values;
}

static bool has_role(const struct dns_row *record, enum dns_role role)
{
    for (uint32_t i = 0; i < record->answer_count; i++) {
        if (record->answers[i].role == role && dns_is_relevant(record, &record->answers[i])) {
            return true;
        }
    }
    return false;
}

/* What the answers that count say together. */
struct sum {
    uint32_t place; /* of the first */
    uint32_t count;
    bool is_mixed, is_empty;
};

static void add_place(struct sum *sum, uint32_t place)
{
    sum->is_mixed = sum->is_mixed || place == DNS_MANY || (sum->count > 0 && sum->place != place);
    sum->place = sum->count == 0 ? place : sum->place;
    sum->count++;
}

/* Add the answers of one role whose trust is `least` or better. */
static void add_role(const struct model *model, const struct dns_row *record, enum dns_role role,
                     enum trust least, struct sum *sum)
{
    for (uint32_t i = 0; i < record->answer_count; i++) {
        const struct dns_answer_row *row = &record->answers[i];
        if (row->role != role || dns_trust(model, row) > least || !dns_is_relevant(record, row)) {
            continue;
        }
        if (role == DNS_ROLE_HTTP) {
            if (row->region != ROW_NONE && row->reported_mono_ns >= record->old_mono_ns) {
                add_place(sum, row->region);
            }
            continue;
        }
        uint32_t place = dns_place(record, dns_served_values(row));
        add_place(sum, place);
        sum->is_empty = sum->is_empty || (role == DNS_ROLE_AUTH && place == DNS_NOWHERE);
        sum->is_mixed = sum->is_mixed || row->old_mono_ns > model->mono_ns;
    }
}

static enum dns_verdict verdict_of(const struct model *model, const struct sum *sum)
{
    if (sum->is_empty || sum->count == 0) {
        return sum->is_empty ? DNS_EMPTY : DNS_UNKNOWN;
    }
    if (sum->is_mixed) {
        return DNS_MIXED;
    }
    if (sum->place == ROW_NONE) {
        return DNS_FOREIGN;
    }
    return model_role_of(model, model_roles(model), sum->place) == ROLE_PRIMARY ? DNS_PRIMARY
                                                                                : DNS_STANDBY;
}

/* True if the name serves a page that belongs to no region. */
static bool has_foreign_page(const struct dns_row *record)
{
    for (uint32_t i = 0; i < record->answer_count; i++) {
        const struct dns_answer_row *row = &record->answers[i];
        if (row->role == DNS_ROLE_HTTP && row->mono_ns != NEVER &&
            row->outcome == DNS_ANSWER_ERROR) {
            return true;
        }
    }
    return false;
}

/* By DNS answers, or by the page of a name whose addresses are of no region. */
static struct sum sum_answers(const struct model *model, const struct dns_row *record)
{
    struct sum sum = {.place = ROW_NONE};
    add_role(model, record, DNS_ROLE_AUTH, TRUST_STALE, &sum);
    if (sum.count == 0) {
        add_role(model, record, DNS_ROLE_AUTH, TRUST_LAST_KNOWN, &sum);
    }
    if (sum.count > 0 && !sum.is_empty) {
        add_role(model, record, DNS_ROLE_RESOLVER, TRUST_STALE, &sum);
    }
    if (has_role(record, DNS_ROLE_HTTP) && !sum.is_empty) {
        struct sum page = {.place = ROW_NONE};
        add_role(model, record, DNS_ROLE_HTTP, TRUST_LAST_KNOWN, &page);
        /* The page decides, because a proxy hides the target. A foreign page leaves it to DNS. */
        sum = page.count > 0 || !has_foreign_page(record) ? page : sum;
    }
    return sum;
}

static struct sum sum_role(const struct model *model, const struct dns_row *record,
                           enum dns_role role, enum trust least)
{
    struct sum sum = {.place = ROW_NONE};
    add_role(model, record, role, least, &sum);
    return sum;
}

/* A page that answers now shows more than the API does: which region really serves the name. */
static enum dns_basis basis_of(const struct model *model, const struct dns_row *record,
                               const struct dns_look *look)
{
    enum dns_basis usual = has_role(record, DNS_ROLE_HTTP) ? DNS_BASIS_HTTP : DNS_BASIS_DNS;
    struct sum zone = sum_role(model, record, DNS_ROLE_AUTH, TRUST_STALE);
    if (zone.is_empty) {
        return usual;
    }
    if (look->is_proxied || dns_is_flattened(record)) {
        bool has_api = look->api != NULL && look->api->values[0] != '\0';
        enum trust least = has_api ? TRUST_OK : TRUST_LAST_KNOWN;
        return sum_role(model, record, DNS_ROLE_HTTP, least).count > 0 ? DNS_BASIS_HTTP
               : has_api                                               ? DNS_BASIS_API
                                                                       : DNS_BASIS_NONE;
    }
    if (dns_is_private(record) && zone.count == 0) {
        return look->api != NULL ? DNS_BASIS_API : record->has_servers ? usual : DNS_BASIS_NONE;
    }
    return usual;
}

static void conclude(const struct model *model, const struct dns_row *record, struct dns_look *out)
{
    struct sum sum = {.place = ROW_NONE};
    if (out->basis == DNS_BASIS_API) {
        sum = sum_role(model, record, DNS_ROLE_PROVIDER, TRUST_LAST_KNOWN);
        sum.is_empty = sum.place == DNS_NOWHERE;
    } else if (out->basis != DNS_BASIS_NONE) {
        sum = sum_answers(model, record);
    }
    out->verdict = verdict_of(model, &sum);
    bool is_one = out->verdict == DNS_PRIMARY || out->verdict == DNS_STANDBY;
    out->region = is_one ? sum.place : ROW_NONE;
}

/* ---- how many, how old, how long ---- */

static void count_answer(const struct dns_row *record, const struct dns_answer_row *row,
                         enum trust trust, struct dns_look *out)
{
    bool is_same = trust == TRUST_OK && dns_is_same(record, row->values, record->values);
    if (row->role == DNS_ROLE_AUTH) {
        out->auth_of++;
        out->auth_agree += is_same ? 1 : 0;
    } else if (row->role == DNS_ROLE_RESOLVER) {
        out->cache_of++;
        out->cache_agree += is_same && row->old_mono_ns == NEVER ? 1 : 0;
    }
}

/* The best trust of the zone's servers, and the oldest answer that has it. */
static void note_age(const struct model *model, const struct dns_answer_row *row, enum trust trust,
                     struct dns_look *out)
{
    int64_t age_ns =
        trust != TRUST_UNKNOWN ? wide_count(model->mono_ns - row->reported_mono_ns) : -1;
    if (trust < out->trust) {
        out->trust = trust;
        out->age_ns = age_ns;
    } else if (trust == out->trust) {
        out->age_ns = wide_later(out->age_ns, age_ns);
    }
}

static bool is_older(const struct dns_row *record, const struct dns_answer_row *row)
{
    return row->role == DNS_ROLE_AUTH && row->values != NULL &&
           !dns_is_same(record, row->values, record->values);
}

/* When the last old answer expires from caches; NEVER if that is unknown. */
static int64_t end_of_old(const struct model *model, const struct dns_row *record)
{
    int64_t end_ns = wide_later(record->old_mono_ns, 0);
    for (uint32_t i = 0; i < record->answer_count; i++) {
        const struct dns_answer_row *row = &record->answers[i];
        if (!dns_is_relevant(record, row)) {
            continue;
        }
        if (is_older(record, row) && dns_trust(model, row) == TRUST_OK) {
            return NEVER; /* the server still returns the old answer */
        }
        if (is_older(record, row)) {
            end_ns = wide_later(end_ns, dns_end(row->reported_mono_ns, row->ttl_s));
        }
        end_ns = wide_later(end_ns, row->old_mono_ns);
    }
    return end_ns;
}

/*
 * True if resolvers fail while the zone's servers may still respond, as with an expired signature.
 */
static bool is_unresolved(const struct model *model, const struct dns_row *record)
{
    bool is_any = false;
    for (uint32_t i = 0; i < record->answer_count; i++) {
        const struct dns_answer_row *row = &record->answers[i];
        if (row->role != DNS_ROLE_RESOLVER || !dns_is_relevant(record, row)) {
            continue;
        }
        if (dns_trust(model, row) <= TRUST_STALE) {
            return false;
        }
        is_any = is_any || (row->mono_ns != NEVER && (row->outcome == DNS_ANSWER_SERVFAIL ||
                                                      row->outcome == DNS_ANSWER_REFUSED));
    }
    return is_any;
}

/* Virtual streams accept writes in both regions, so their clients may return. */
static bool is_unpinned(const struct model *model, const struct dns_row *record,
                        const struct dns_look *look)
{
    const struct dns_answer_row *api = look->api;
    if (api == NULL || api->primary == NULL || api->answering == DNS_PAIR_PINNED ||
        look->region == ROW_NONE || look->region != dns_home(model) || sourcing_is_virtual(model)) {
        return false;
    }
    uint32_t intended = dns_place(record, api->values);
    return intended < model->region_count && intended != look->region;
}

/* ---- harmless differences ---- */

static uint32_t target_of(const struct dns_look *look)
{
    return look->verdict == DNS_MIXED ? look->to : look->region;
}

/* A provider's own failover means that a health check fails, so it is never a mere detour. */
static bool is_detour(const struct model *model, const struct dns_row *record,
                      const struct dns_look *look)
{
    const struct dns_answer_row *api = look->api;
    uint32_t region = target_of(look);
    if (!standby_serves(model, region)) {
        return false;
    }
    if (api == NULL) {
        return !record->may_be_weighted ||
               (model->observer.has_dns_detour && standby_serves_by_observer(model, region));
    }
    return (api->primary == NULL && !api->is_weighted) || dns_place(record, api->values) == region;
}

/* The time since the run was DONE; 0 while it is at work, and INT64_MAX if it has stopped or is lost. */
static int64_t time_since_run(const struct model *model, const struct run_row *run)
{
    if (run->state == ACT_DONE) {
        return model_age(model, run->since.mono_ns);
    }
    bool is_lost = run_is_overdue(model, run) ||
                   (!run->is_here && model_age(model, run->received_mono_ns) >= RUN_QUIET_NS);
    return run->state == ACT_RUNNING && !is_lost ? 0 : INT64_MAX;
}

static bool has_recent_step(const struct model *model, const struct run_row *run)
{
    for (uint32_t i = 0; i < run->step_count; i++) {
        if (run->steps[i].since.mono_ns > model->mono_ns - RUN_PAUSE_MOST_NS) {
            return true;
        }
    }
    return false;
}

/*
 * Streams, name servers and resolvers follow a move one after the other, and the polls see them in any
 * order. This goes by the run's direction, because another process does not learn of each step.
 */
static bool is_moved_by(const struct model *model, const struct dns_row *record,
                        const struct dns_look *look, const struct run_row *run)
{
    const char *from = run->from, *to = run->to;
    uint32_t region = target_of(look), home = dns_home(model);
    bool is_home = home == ROW_NONE || home == region;
    int64_t since_ns = time_since_run(model, run);
    run_switch_route(run->verb, &from, &to);
    if (text_equal(model->regions[region].name, to)) {
        int64_t ttl_ns = wide_clamp(look->ttl_s, 0, DNS_TTL_MOST_S) * NS_PER_S;
        bool has_changed =
            look->verdict == DNS_MIXED || record->old_mono_ns > model->mono_ns - SEEN_NS;
        return is_home ? look->verdict == DNS_MIXED && since_ns < ttl_ns + SEEN_NS
                       : has_changed && since_ns < SEEN_NS;
    }
    /* The flip is due, or is newer than the answers. Across domains no client can write meanwhile. */
    return !is_home && (run->traits & RUN_MOVES_LIVE) != 0 &&
           since_ns <= wide_least(look->age_ns, SEEN_NS) &&
           (!model_is_across_domains(model) || has_recent_step(model, run));
}

static bool is_moving(const struct model *model, const struct dns_row *record,
                      const struct dns_look *look)
{
    uint32_t region = target_of(look);
    if (region >= model->region_count || model->regions[region].verdict > VERDICT_DEGRADED) {
        return false;
    }
    for (uint32_t i = 0; i < model->run_count; i++) {
        const struct run_row *run = &model->runs[i];
        if ((run->traits & (RUN_FULL_FAILOVER | RUN_MOVES_LIVE)) != 0 &&
            is_moved_by(model, record, look, run)) {
            return true;
        }
    }
    return look->verdict == DNS_MIXED && region == dns_home(model) &&
           run_explains(model, EFFECT_DNS_STATE,
                        (uint32_t)(record - model->dns)); /* the verb flip */
}

void dns_look(const struct model *model, const struct dns_row *record, struct dns_look *out)
{
    *out = (struct dns_look){.ttl_s = -1, .age_ns = -1, .trust = TRUST_UNKNOWN};
    out->api = find_api(record);
    out->is_proxied = out->api != NULL && out->api->is_proxied;
    out->basis = basis_of(model, record, out);
    enum dns_role deciding = out->basis == DNS_BASIS_API    ? DNS_ROLE_PROVIDER
                             : out->basis == DNS_BASIS_HTTP ? DNS_ROLE_HTTP
                                                            : DNS_ROLE_AUTH;
    for (uint32_t i = 0; i < record->answer_count; i++) {
        const struct dns_answer_row *row = &record->answers[i];
        enum trust trust = dns_trust(model, row);
        if (!dns_is_relevant(record, row)) {
            continue;
        }
        count_answer(record, row, trust, out);
        if (row->role == deciding) {
            note_age(model, row, trust, out);
        }
        if (row->role == DNS_ROLE_AUTH && dns_is_same(record, row->values, record->values)) {
            out->ttl_s = wide_later(out->ttl_s, row->ttl_s);
        }
    }
    if (out->api != NULL && dns_is_private(record)) {
        out->ttl_s = wide_later(out->ttl_s, out->api->ttl_s); /* a resolver counts it down */
    }
    int64_t end_ns = end_of_old(model, record);
    bool is_known = (record->values != NULL || out->basis == DNS_BASIS_API) && end_ns != NEVER;
    out->old_gone_ns = is_known ? wide_count(end_ns - model->mono_ns) : -1;
    out->is_unresolved = is_unresolved(model, record);
    conclude(model, record, out);
    out->is_unpinned = is_unpinned(model, record, out);
    bool is_changing =
        out->verdict == DNS_MIXED && record->values != NULL && out->basis != DNS_BASIS_API;
    out->to = is_changing ? dns_place(record, record->values) : ROW_NONE;
    if (out->trust <= TRUST_STALE) {
        out->is_moving = is_moving(model, record, out);
        out->is_detour = !out->is_moving && is_detour(model, record, out);
    }
}

/* ---- what it means ---- */

static bool is_down(const struct model *model, uint32_t region)
{
    return region < model->region_count && (model->regions[region].verdict == VERDICT_DOWN ||
                                            model->regions[region].verdict == VERDICT_RETIRED);
}

/* Called for every frame, so it uses the counts that moved_count() updates once per interval. */
uint32_t dns_home(const struct model *model)
{
    struct role_pair roles = model_roles(model);
    if (roles.primary == ROW_NONE || roles.standby == ROW_NONE) {
        return roles.primary;
    }
    if (sourcing_is_virtual(model)) { /* both regions accept writes while they are up */
        return is_down(model, roles.primary)   ? roles.standby
               : is_down(model, roles.standby) ? roles.primary
                                               : ROW_NONE;
    }
    const struct region_row *primary = &model->regions[roles.primary];
    bool is_moved = primary->successors > 0 || model->regions[roles.standby].writers > 0;
    if (is_moved && primary->writers > 0) {
        return ROW_NONE;
    }
    return is_moved ? roles.standby : roles.primary;
}

/*
 * Do the region's mirrors show that it is a standby? A failover that keeps names leaves mirrors beside
 * their origins, and marks them. An origin that was never seen, as in a dead primary, is elsewhere only
 * once the region's responding servers have listed their streams.
 */
static bool is_standby_by_mirrors(const struct model *model, uint32_t region)
{
    bool has_reported = judge_has_reported(model, region), is_standby = false;
    for (uint32_t i = 0; i < model->stream_count; i++) {
        const struct stream_row *row = &model->streams[i];
        if (row->account == NULL || row->region != region || row->mirror == ROW_NONE ||
            row->gone_mono_ns != NEVER) {
            continue;
        }
        uint32_t origin = stream_region(model, &model->streams[model->mirrors[row->mirror].origin]);
        if (origin == region) {
            return false;
        }
        is_standby |= (origin != ROW_NONE || has_reported) && !plan_has_home(row->raw_config);
    }
    return is_standby;
}

/* A returning primary may list its old origins before the standby lists the promoted streams. */
static bool is_awaited(const struct model *model, uint32_t region)
{
    const struct region_row *row = &model->regions[region];
    return row->role == ROLE_STANDBY &&
           (row->verdict == VERDICT_OK || row->verdict == VERDICT_UNKNOWN) &&
           !judge_has_reported(model, region);
}

/* dns_home() assumes the primary while no stream is known, which must not raise or end an alarm. */
enum tri dns_has_no_writes(const struct model *model, const struct dns_look *look)
{
    uint32_t region = target_of(look);
    bool is_guessed = look->basis == DNS_BASIS_API && look->api != NULL &&
                      look->api->answering == DNS_PAIR_UNKNOWN && region == dns_home(model);
    if (region >= model->region_count || look->trust == TRUST_LAST_KNOWN || is_guessed) {
        return TRI_UNKNOWN;
    }
    uint32_t home = dns_home(model);
    bool is_known =
        home == ROW_NONE || sourcing_is_virtual(model) || model->regions[home].writers > 0;
    if (home == ROW_NONE || home == region) {
        return is_known ? TRI_NO : TRI_UNKNOWN;
    }
    if (look->is_moving || look->is_detour) {
        return look->is_detour ? TRI_NO : TRI_UNKNOWN;
    }
    return (is_known && !is_awaited(model, region)) || model->regions[region].successors > 0 ||
                   is_standby_by_mirrors(model, region)
               ? TRI_YES
               : TRI_UNKNOWN;
}

enum severity dns_severity(const struct model *model, const struct dns_look *look)
{
    if (dns_has_no_writes(model, look) == TRI_YES) {
        return SEV_CRIT;
    }
    if (look->is_moving) {
        return SEV_INFO;
    }
    switch (look->verdict) {
    case DNS_UNKNOWN:
        return SEV_UNKNOWN;
    case DNS_EMPTY:
        return SEV_CRIT;
    case DNS_MIXED: /* what differs may be one resolver that never follows */
        return is_down(model, look->to) ? SEV_CRIT : SEV_WARN;
    case DNS_FOREIGN:
        return SEV_WARN;
    case DNS_PRIMARY:
    case DNS_STANDBY:
        break;
    }
    if (is_down(model, look->region)) {
        return SEV_CRIT; /* users are sent to a dead region */
    }
    enum verdict region = model->regions[look->region].verdict;
    /* A partitioned or unreachable region is still up and serves its users. */
    bool is_suspect = region == VERDICT_SUSPECT || region == VERDICT_FLAPPING;
    uint32_t home = dns_home(model);
    if (is_suspect || look->is_unpinned || (home != ROW_NONE && look->region != home)) {
        return SEV_WARN;
    }
    return look->is_unresolved ? SEV_WARN : look->trust == TRUST_LAST_KNOWN ? SEV_UNKNOWN : SEV_OK;
}

/* A record can become a problem without a new verdict: its run is over, or its standby fails. */
static void log_worsening(struct model *model, const struct dns_row *record,
                          const struct dns_look *look)
{
    enum severity severity = dns_severity(model, look);
    if (severity >= (record->was_moving ? SEV_WARN : SEV_CRIT)) {
        CHANGE(model, severity, "DNS ", record->name, " ", record->type, "  is still ",
               name_of(&names_dns_verdict, look->verdict),
               severity == SEV_CRIT ? ", and its clients may be unable to write" : "");
    }
}

void dns_judge(struct model *model, struct dns_row *record)
{
    struct dns_look look;
    dns_look(model, record, &look);
    enum dns_verdict before = record->verdict;
    if (look.verdict == before && (record->was_moving || record->was_detour)) {
        log_worsening(model, record, &look);
    }
    record->was_moving = look.is_moving;
    record->was_detour = look.is_detour;
    if (look.verdict == before) {
        return;
    }
    record->verdict = look.verdict;
    model_begin_since(model, &record->since);
    enum severity severity = dns_severity(model, &look);
    if (before == DNS_UNKNOWN && severity == SEV_OK) {
        return; /* a healthy first verdict is not logged */
    }
    const char *region = look.region != ROW_NONE ? model->regions[look.region].name : NULL;
    struct change_row *line =
        CHANGE(model, severity == SEV_OK ? SEV_INFO : severity, "DNS ", record->name, " ",
               record->type, "  ", name_of(&names_dns_verdict, before), " -> ",
               name_of(&names_dns_verdict, look.verdict), region != NULL ? ": " : "",
               region != NULL ? region : "");
    bool is_of_flip =
        look.verdict == DNS_MIXED || look.verdict == DNS_STANDBY || severity <= SEV_INFO;
    run_effect_note(model, is_of_flip ? line : NULL, EFFECT_DNS_STATE,
                    (uint32_t)(record - model->dns));
}

void judge_dns(struct model *model)
{
    for (uint32_t i = 0; i < model->dns_count; i++) {
        dns_judge(model, &model->dns[i]);
    }
}

int64_t dns_end(int64_t reported_mono_ns, int64_t ttl_s)
{
    if (reported_mono_ns == NEVER) {
        return NEVER;
    }
    int64_t end_ns = wide_add(reported_mono_ns, wide_clamp(ttl_s, 0, DNS_TTL_MOST_S) * NS_PER_S);
    return end_ns < MONO_MAX_NS ? end_ns : MONO_MAX_NS; /* the latest time that a snapshot holds */
}
