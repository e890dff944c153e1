/*
 * route53_pair.c - pin a failover pair to one region, and release it again.
 *
 * Why:   Route 53 answers with either record of a pair, as their health checks decide. Swapping the
 *        roles would still send clients to the fenced region whenever the new PRIMARY's check fails,
 *        and is refused if the SECONDARY has no check.
 * How:   a flip gives the PRIMARY the SECONDARY's values, so both answers are the same. Roles,
 *        identifiers and health checks stay. A flip of a pinned pair writes the new values to the
 *        PRIMARY, which restores the pair even if no history is left.
 * See:   docs/reference/dns-providers.md "Route 53"; tests/unit/providers/route53/test_route53.c
 */
#include "route53_pair.h"

#include <string.h>

#include "farshore/core/util/alias.h"

#define ALIAS_TTL_S 60 /* for addresses that replace an alias, which has no TTL */

bool route53_find_pair(const struct strbuf *sets, struct route53_pair *out)
{
    struct xml_part rest = route53_part_of(sets);
    struct xml_part set;
    size_t count = 0;
    *out = (struct route53_pair){{"", 0}, {"", 0}};
    for (; route53_next_set(&rest, &set); count++) {
        if (route53_routing_of(&set) == ROUTING_FAILOVER) {
            *(route53_is_answering(&set, 0) ? &out->primary : &out->secondary) = set;
        }
    }
    return count == 2 && out->primary.length > 0 && out->secondary.length > 0;
}

static void join(const struct record_set *set, struct strbuf *out)
{
    for (size_t i = 0; i < set->value_count; i++) {
        strbuf_put(out, i > 0 ? " " : "");
        strbuf_put(out, set->values[i]);
    }
}

void route53_put_joined(const struct xml_part *set, const struct record_set *of, struct strbuf *out)
{
    struct set_draft draft;
    struct provider_sets sorted;
    TEXT_BUF(value);
    draft_begin(&draft, of, 1);
    for (size_t i = 0; route53_put_value(set, i, &value); i++) {
        draft_put(&draft, 0, value.text, value.length);
        strbuf_reset(&value);
    }
    if (draft_end(&draft, &sorted, NULL) == ST_OK) {
        join(&sorted.sets[0], out);
        provider_sets_free(&sorted);
    } else {
        out->has_failed = true;
    }
}

/* Compare a set's values with those of `other`, or without one, with those of `of`. */
static bool has_same_values(const struct xml_part *set, const struct xml_part *other,
                            const struct record_set *of)
{
    TEXT_BUF(first);
    TEXT_BUF(second);
    route53_put_joined(set, of, &first);
    if (other != NULL) {
        route53_put_joined(other, of, &second);
    } else {
        join(of, &second);
    }
    return !first.has_failed && !second.has_failed && strcmp(first.text, second.text) == 0;
}

bool route53_has_values(const struct xml_part *set, const struct record_set *wanted)
{
    return has_same_values(set, NULL, wanted);
}

bool route53_is_pinned(const struct route53_pair *pair, const struct record_set *of)
{
    return has_same_values(&pair->primary, &pair->secondary, of);
}

bool route53_evaluates_target(const struct xml_part *set)
{
    struct xml_part alias;
    struct xml_part flag;
    return xml_find(set, "AliasTarget", &alias) &&
           xml_find(&alias, "EvaluateTargetHealth", &flag) && xml_is(&flag, "true");
}

/* ---- the new PRIMARY ---- */

static void copy_member(struct strbuf *out, const struct xml_part *set, const char *name)
{
    struct xml_part inner;
    if (xml_find(set, name, &inner)) {
        strbuf_put_parts(out, (const char *const[]){"<", name, ">", NULL});
        strbuf_put_bytes(out, inner.text, inner.length);
        strbuf_put_parts(out, (const char *const[]){"</", name, ">", NULL});
    }
}

static bool has(const struct xml_part *set, const char *name)
{
    struct xml_part inner;
    return xml_find(set, name, &inner);
}

static void put_ttl(struct strbuf *out, const struct route53_pair *pair,
                    const struct record_change *change)
{
    const struct xml_part *from = has(&pair->primary, "TTL") ? &pair->primary : &pair->secondary;
    bool is_new = change->after.ttl_s != change->before.ttl_s;
    if (!is_new && has(from, "TTL")) {
        copy_member(out, from, "TTL");
        return;
    }
    strbuf_put(out, "<TTL>");
    strbuf_put_i64(out, is_new ? change->after.ttl_s : ALIAS_TTL_S);
    strbuf_put(out, "</TTL>");
}

/* Route 53 requires a health check on a PRIMARY with addresses, so it may borrow the other's. */
static void put_pinned_target(struct strbuf *out, const struct route53_pair *pair,
                              const struct record_change *change)
{
    bool is_alias = has(&pair->secondary, "AliasTarget");
    if (!is_alias) {
        put_ttl(out, pair, change);
    }
    copy_member(out, &pair->secondary, is_alias ? "AliasTarget" : "ResourceRecords");
    bool keeps_check = is_alias || has(&pair->primary, "HealthCheckId");
    copy_member(out, keeps_check ? &pair->primary : &pair->secondary, "HealthCheckId");
}

static bool has_borrowed_check(const struct route53_pair *pair)
{
    struct xml_part own, other;
    return !has(&pair->primary, "AliasTarget") && xml_find(&pair->primary, "HealthCheckId", &own) &&
           xml_find(&pair->secondary, "HealthCheckId", &other) && own.length == other.length &&
           memcmp(own.text, other.text, own.length) == 0;
}

/* An alias without a health check must evaluate its target, or the pair would never fail over. */
static void put_own_target(struct strbuf *out, const struct route53_pair *pair,
                           const struct record_change *change)
{
    const struct record_set *after = &change->after;
    bool has_check = has(&pair->primary, "HealthCheckId");
    if (after->value_count == 1 && alias_is(after->values[0])) {
        has_check = has_check && !has_borrowed_check(pair);
        strbuf_put(out, "<AliasTarget>");
        route53_put_alias(out, after->values[0],
                          !has_check || route53_evaluates_target(&pair->primary));
        strbuf_put(out, "</AliasTarget>");
    } else {
        put_ttl(out, pair, change);
        strbuf_put(out, "<ResourceRecords>");
        route53_put_records(out, after);
        strbuf_put(out, "</ResourceRecords>");
    }
    if (has_check) {
        copy_member(out, &pair->primary, "HealthCheckId");
    }
}

void route53_put_primary(struct strbuf *out, const struct route53_pair *pair,
                         const struct record_change *change)
{
    bool is_pinned = route53_is_pinned(pair, &change->after);
    bool pins = !is_pinned && route53_has_values(&pair->secondary, &change->after);
    bool is_written = false;
    struct xml_part rest = pair->primary;
    struct xml_part name, inner;
    strbuf_put(out, "<ResourceRecordSet>");
    for (const char *begin = rest.text; xml_next(&rest, &name, &inner); begin = rest.text) {
        bool is_target = xml_is(&name, "TTL") || xml_is(&name, "ResourceRecords") ||
                         xml_is(&name, "AliasTarget") || xml_is(&name, "HealthCheckId");
        if (!is_target || !(pins || is_pinned)) {
            strbuf_put_bytes(out, begin, (size_t)(rest.text - begin));
        } else if (!is_written) {
            (pins ? put_pinned_target : put_own_target)(out, pair, change);
            is_written = true;
        }
    }
    strbuf_put(out, "</ResourceRecordSet>");
}

/* ---- values ---- */

void route53_put_records(struct strbuf *out, const struct record_set *set)
{
    for (size_t i = 0; i < set->value_count; i++) {
        strbuf_put(out, "<ResourceRecord><Value>");
        xml_put_text(out, set->values[i], strlen(set->values[i]));
        strbuf_put(out, "</Value></ResourceRecord>");
    }
}

bool route53_is_alias_in(const char *value, const char *zone)
{
    size_t length = strlen(zone);
    return alias_is(value) && strncmp(value + strlen(ALIAS_WORD), zone, length) == 0 &&
           value[strlen(ALIAS_WORD) + length] == '/';
}

void route53_put_alias(struct strbuf *out, const char *value, bool evaluates_target)
{
    const char *name = alias_name(value, strlen(value));
    const char *zone = value + strlen(ALIAS_WORD);
    evaluates_target = evaluates_target && !route53_is_alias_in(value, ROUTE53_CLOUDFRONT);
    strbuf_put(out, "<HostedZoneId>");
    xml_put_text(out, zone, (size_t)(name - zone) - 1);
    strbuf_put(out, "</HostedZoneId><DNSName>");
    xml_put_text(out, name, strlen(name));
    strbuf_put_parts(out, (const char *const[]){"</DNSName><EvaluateTargetHealth>",
                                                evaluates_target ? "true" : "false",
                                                "</EvaluateTargetHealth>", NULL});
}
