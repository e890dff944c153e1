/*
 * route53_zone.c - is the hosted zone private, and which aliases may it have?
 *
 * Why:   the name servers in a private zone's NS records do not serve it, so their answers say nothing about a flip.
 * Rules: a zone never changes its kind, so one answer is enough, and so is one AccessDenied. The request is optional:
 *        it comes after the records are read, and neither its failure nor its delay may cost that reading.
 * See:   docs/reference/dns-providers.md "Route 53"; tests/integration/dns/provider_route53.py
 */
#include "route53.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/util/alias.h"
#include "route53_pair.h"

#define REQUEST_NS (2 * NS_PER_S)
#define RESERVE_NS NS_PER_S /* of the caller's time, to return the records in */

static enum provider_zone get_zone(struct provider *provider)
{
    char path[128];
    AUTO(route53_answer_end) struct route53_answer answer = {0};
    struct provider_reply reply;
    struct err err = {0};
    (void)snprintf(path, sizeof(path), "hostedzone/%s", provider->options.zone);
    const struct route53_request question = {.method = "GET", .path = path};
    enum fs_status status = route53_send(provider, &question, &answer, &reply, &err);
    bool is_private = strcmp(answer.is_private, "true") == 0;
    bool is_denied = strcmp(answer.code, "AccessDenied") == 0;
    if (status == ST_OK) {
        return is_private ? ZONE_PRIVATE : ZONE_PUBLIC;
    }
    return is_denied ? ZONE_DENIED : ZONE_UNANSWERED;
}

bool route53_is_private(struct provider *provider)
{
    bool is_first = provider->zone == ZONE_NOT_QUERIED;
    if (is_first || provider->zone == ZONE_UNANSWERED) {
        int64_t end_ns = provider->mono_end_ns;
        int64_t next_ns = provider->mono_next_ns;
        int64_t retry_ns = provider->retry_ns;
        int64_t limit_ns = clock_mono_ns() + REQUEST_NS;
        provider->mono_end_ns = limit_ns < end_ns - RESERVE_NS ? limit_ns : end_ns - RESERVE_NS;
        /* One request outside the usual pace stays below the account's limit, and delays no flip. */
        provider->mono_next_ns = is_first ? 0 : next_ns;
        if (provider->mono_end_ns > clock_mono_ns()) {
            provider->zone = get_zone(provider);
        }
        provider->mono_next_ns = is_first ? next_ns : provider->mono_next_ns;
        provider->mono_end_ns = end_ns;
        provider->retry_ns = retry_ns;
    }
    return provider->zone == ZONE_PRIVATE;
}

/* Any other flip only chooses among aliases that Route 53 has accepted already. */
enum fs_status route53_check_alias(const struct provider *provider,
                                   const struct record_change *change, struct err *err)
{
    const struct record_set *after = &change->after;
    if (after->value_count != 1 || !alias_is(after->values[0]) ||
        !(text_equal(change->before.how, "alias") || text_equal(change->before.how, "pinned"))) {
        return ST_OK;
    }
    const char *value = after->values[0], *rule = NULL;
    bool is_cloudfront = route53_is_alias_in(value, ROUTE53_CLOUDFRONT);
    if (text_equal(after->type, "CNAME") && !route53_is_alias_in(value, provider->options.zone)) {
        rule = "an alias of type CNAME must name a record in the same hosted zone";
    } else if (is_cloudfront && provider->zone == ZONE_PRIVATE) {
        rule = "a private zone cannot have an alias to CloudFront";
    } else if (!is_cloudfront &&
               text_equal(strstr(value, ".cloudfront.net."), ".cloudfront.net.")) {
        rule = "an alias to CloudFront must have the zone " ROUTE53_CLOUDFRONT;
    }
    return rule != NULL
               ? err_set(err, ST_INVALID, "%s: %s, but the target is %s", after->name, rule, value)
               : ST_OK;
}
