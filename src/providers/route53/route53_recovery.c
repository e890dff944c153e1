/*
 * route53_recovery.c - refuses records whose health checks follow routing controls of Route 53 ARC.
 *
 * Why:   such a check is unhealthy while its control is Off, so a change of the records would not move the answers.
 * Rules: a health check never changes its type, so each is read once. These requests are optional and few: neither their failure
 *        nor their delay may cost the reading of the records.
 * See:   docs/reference/dns-providers.md "Route 53"; tests/integration/dns/provider_route53.py
 */
#include "route53.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"

#define REQUESTS_NS (2 * NS_PER_S) /* for all requests of one reading */
#define RESERVE_NS NS_PER_S        /* of the caller's time, to return the records in */

static bool is_switch(const struct provider *provider, const char *id)
{
    for (size_t i = 0; i < provider->options.switch_count; i++) {
        if (strcmp(provider->options.switches[i], id) == 0) {
            return true;
        }
    }
    return false;
}

/* False also when the type is unknown. */
static bool is_recovery_control(struct provider *provider, const char *id)
{
    char path[ROUTE53_CHECK_BYTES + 16];
    struct route53_answer answer;
    struct provider_reply reply;
    struct err err = {0};
    for (size_t i = 0; i < provider->health_check_count; i++) {
        if (strcmp(provider->health_checks[i].id, id) == 0) {
            return provider->health_checks[i].is_recovery_control;
        }
    }
    if (provider->health_check_count == PROVIDER_HEALTH_CHECKS_MOST ||
        clock_mono_ns() >= provider->mono_end_ns) {
        return false;
    }
    (void)snprintf(path, sizeof(path), "healthcheck/%s", id);
    const struct route53_request question = {.method = "GET", .path = path};
    enum fs_status status = route53_send(provider, &question, &answer, &reply, &err);
    bool is_found = status == ST_OK && strcmp(answer.check_type, "RECOVERY_CONTROL") == 0;
    route53_answer_end(&answer);
    if (status == ST_OK || status == ST_REFUSED || status == ST_NOT_FOUND) {
        struct provider_health_check *known =
            &provider->health_checks[provider->health_check_count++];
        text_copy(known->id, sizeof(known->id), id);
        known->is_recovery_control = is_found;
    } else {
        provider->mono_end_ns = 0; /* the next reading tries again */
    }
    return is_found;
}

static enum fs_status check_record(struct provider *provider, const struct record_set *record,
                                   struct err *err)
{
    AUTO(route53_answer_end) struct route53_answer kept = {0};
    struct xml_part set;
    struct xml_part check;
    char id[ROUTE53_CHECK_BYTES];
    bool is_found = false;
    if (route53_read_saved(record, &kept, NULL) == ST_OK) {
        struct xml_part rest = route53_part_of(&kept.sets);
        while (!is_found && route53_next_set(&rest, &set)) {
            if (route53_routing_of(&set) != ROUTING_SIMPLE &&
                xml_find(&set, "HealthCheckId", &check) && check.length < sizeof(id)) {
                (void)snprintf(id, sizeof(id), "%.*s", (int)check.length, check.text);
                is_found = route53_is_check(id) && !is_switch(provider, id) &&
                           is_recovery_control(provider, id);
            }
        }
    }
    return is_found ? err_set(err, ST_UNSUPPORTED,
                              "%s: an ARC routing control decides its answers (health check %s): "
                              "flip it with a provider of type arc",
                              record->name, id)
                    : ST_OK;
}

enum fs_status route53_refuse_recovery(struct provider *provider, const struct provider_sets *sets,
                                       struct err *err)
{
    enum fs_status status = ST_OK;
    int64_t end_ns = provider->mono_end_ns;
    int64_t retry_ns = provider->retry_ns;
    int64_t limit_ns = clock_mono_ns() + REQUESTS_NS;
    provider->mono_end_ns = limit_ns < end_ns - RESERVE_NS ? limit_ns : end_ns - RESERVE_NS;
    for (size_t i = 0; i < sets->count && status == ST_OK; i++) {
        status =
            sets->sets[i].value_count > 0 ? check_record(provider, &sets->sets[i], err) : ST_OK;
    }
    provider->mono_end_ns = end_ns;
    provider->retry_ns = retry_ns;
    return status;
}
