/*
 * route53_pair.h - failover pairs: a PRIMARY and a SECONDARY set of one name and type. Pure.
 */
#ifndef FARSHORE_PROVIDERS_ROUTE53_PAIR_H
#define FARSHORE_PROVIDERS_ROUTE53_PAIR_H

#include "route53.h"

struct route53_pair {
    struct xml_part primary, secondary;
};

/* False unless `sets` has both. `out` borrows from it. */
bool route53_find_pair(const struct strbuf *sets, struct route53_pair *out);

/* Append a set's values in canonical form: sorted, and joined by blanks. */
void route53_put_joined(const struct xml_part *set, const struct record_set *of,
                        struct strbuf *out);

/* Does the set have exactly the values of `wanted`? */
bool route53_has_values(const struct xml_part *set, const struct record_set *wanted);

/* Do both sets have the same values? */
bool route53_is_pinned(const struct route53_pair *pair, const struct record_set *of);

/* Is it an alias that is healthy only while its target is? */
bool route53_evaluates_target(const struct xml_part *set);

/* Is the value an alias in the hosted zone with this id? */
bool route53_is_alias_in(const char *value, const char *zone);

/* Append the PRIMARY set as the change leaves it. The SECONDARY keeps its values. */
void route53_put_primary(struct strbuf *out, const struct route53_pair *pair,
                         const struct record_change *change);

/* Append the contents of a ResourceRecords element, and of an AliasTarget (core/util/alias.h).
 * An alias to CloudFront never evaluates its target, which Route 53 forbids. */
void route53_put_records(struct strbuf *out, const struct record_set *set);
void route53_put_alias(struct strbuf *out, const char *value, bool evaluates_target);

#endif
