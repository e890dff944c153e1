/*
 * route53_zone.c - is the hosted zone private?
 *
 * Why:   the name servers in a private zone's NS records do not serve it, so their answers say nothing about a flip.
 * Rules: a zone never changes its kind, so one answer is enough, and so is one AccessDenied. The request is optional:
 *        it comes after the records are read, and neither its failure nor its delay may cost that reading.
 * See:   docs/DNS.md "Route 53"; tests/integration/dns/provider_route53.py
 */
#include "route53.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"

#define REQUEST_NS (2 * NS_PER_S)
#define RESERVE_NS NS_PER_S /* of the caller's time, to return the records in */

static enum provider_zone get_zone(struct provider *provider)
{
    char path[128];
    struct route53_answer answer;
    struct provider_reply reply;
    struct err err = {0};
    (void)snprintf(path, sizeof(path), "hostedzone/%s", provider->options.zone);
    const struct route53_request question = {.method = "GET", .path = path};
    enum fs_status status = route53_send(provider, &question, &answer, &reply, &err);
    bool is_private = strcmp(answer.is_private, "true") == 0;
    bool is_denied = strcmp(answer.code, "AccessDenied") == 0;
    route53_answer_end(&answer);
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
