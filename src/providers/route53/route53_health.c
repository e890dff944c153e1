/*
 * route53_health.c - query the health checks of the records that a change would route users to.
 *
 * Why:   Route 53 answers with a healthy record, so making an unhealthy one the primary moves no
 *        users.
 * How:   the check's configuration comes first: a disabled one counts as healthy, and an inverted
 *        one as the opposite. Then its checkers: it is healthy while over 18 % of them succeed.
 * Rules: an account's tools share one status request a second. So each check is queried once, at
 *        most CHECKS_MOST are, and none after a failed query.
 * See:   docs/CONFIG.md "Route 53"; tests/doubles/route53.py
 */
#include "route53.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"

#define CHECKS_MOST 4
#define PATH_BYTES (ROUTE53_CHECK_BYTES + 32)
#define STATUS_PAUSE_NS NS_PER_S
#define HEALTHY_PCT 18

struct check {
    char id[ROUTE53_CHECK_BYTES];
    struct record_warning doubt;
};

bool route53_is_check(const char *id)
{
    return id[0] != '\0' && strlen(id) < ROUTE53_CHECK_BYTES &&
           id[strspn(id, "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ-")] ==
               '\0';
}

static enum fs_status get_health_check(struct provider *provider, const char *id, const char *what,
                                       struct route53_answer *out, struct err *err)
{
    char path[PATH_BYTES];
    struct provider_reply reply;
    (void)snprintf(path, sizeof(path), "healthcheck/%s%s", id, what);
    const struct route53_request question = {.method = "GET", .path = path};
    return route53_send(provider, &question, out, &reply, err);
}

static void report_unknown(struct record_warning *out, const char *why)
{
    (void)snprintf(out->text, sizeof(out->text), "the health of the new target is unknown: %.140s",
                   why);
}

/* is_healthy is the result before any inversion. */
static void set_health(bool is_healthy, const struct route53_answer *config, const char *evidence,
                       struct record_warning *out)
{
    bool is_inverted = strcmp(config->is_inverted, "true") == 0;
    out->is_unwell = is_healthy == is_inverted;
    if (out->is_unwell) {
        (void)snprintf(out->text, sizeof(out->text),
                       "the new target's health check reports unhealthy (%s%s): Route 53 will "
                       "answer with the old target while that is healthy",
                       is_inverted ? "inverted, " : "", evidence);
    }
}

/* Only the checks of an endpoint have a status in the API. */
static bool is_of_endpoint(const char *type)
{
    return strncmp(type, "HTTP", 4) == 0 || strcmp(type, "TCP") == 0;
}

static enum fs_status query_checkers(struct provider *provider, const char *id,
                                     const struct route53_answer *config,
                                     struct record_warning *out)
{
    char evidence[64];
    struct route53_answer status;
    struct err err = {0};
    enum fs_status result = get_health_check(provider, id, "/status", &status, &err);
    if (result != ST_OK) {
        report_unknown(out, err.text);
    } else if (status.checkers == 0) {
        report_unknown(out, "no checker has reported yet");
    } else {
        (void)snprintf(evidence, sizeof(evidence), "%u of %u checkers report healthy",
                       status.content, status.checkers);
        set_health((uint64_t)status.content * 100 > (uint64_t)status.checkers * HEALTHY_PCT, config,
                   evidence, out);
    }
    route53_answer_end(&status);
    provider->mono_next_ns = clock_mono_ns() + STATUS_PAUSE_NS;
    return result;
}

/* Returns ST_OK if every request was answered. */
static enum fs_status query_health(struct provider *provider, const char *id,
                                   struct record_warning *out)
{
    char why[96];
    struct route53_answer config;
    struct err err = {0};
    if (!route53_is_check(id)) {
        report_unknown(out, "its health check has no valid id");
        return ST_OK;
    }
    enum fs_status result = get_health_check(provider, id, "", &config, &err);
    if (result != ST_OK) {
        report_unknown(out, err.text);
    } else if (strcmp(config.is_disabled, "true") == 0) {
        (void)snprintf(out->text, sizeof(out->text),
                       "the new target's health check is disabled, so it always counts as healthy");
        set_health(true, &config, "disabled", out);
    } else if (strcmp(config.threshold, "0") == 0) {
        set_health(true, &config, "it measures nothing", out);
    } else if (is_of_endpoint(config.check_type)) {
        result = query_checkers(provider, id, &config, out);
    } else {
        (void)snprintf(why, sizeof(why), "the API has no status of a check of type %s",
                       config.check_type);
        report_unknown(out, why);
    }
    route53_answer_end(&config);
    return result;
}

/* If the secondary is unhealthy, Route 53 answers with the primary, whatever its health. */
static void explain_switch(const struct record_change *change, struct record_warning *out)
{
    struct route53_switch by;
    if (out->is_unwell && route53_saved_switch(&change->before, &by)) {
        (void)snprintf(out->text, sizeof(out->text),
                       "the secondary's health check reports unhealthy: Route 53 would keep "
                       "answering with the primary, healthy or not");
    }
}

/* Weight 0 does not take a record out of service. What a health check has reported is more urgent. */
static void add_fallback(const struct record_change *change, struct record_warning *out)
{
    enum route53_fallback fallback = route53_find_fallback(change);
    if (out->text[0] == '\0' && fallback != FALLBACK_NONE) {
        (void)snprintf(out->text, sizeof(out->text),
                       "%s: Route 53 answers with the records of weight 0 whenever the new target "
                       "is unhealthy",
                       fallback == FALLBACK_EVALUATED
                           ? "EvaluateTargetHealth is on, and the API does not report that health"
                           : "health checks control this record");
    }
}

void route53_warn_offline(struct provider *provider, const struct record_change *changes,
                          size_t count, struct record_warning *out)
{
    (void)provider;
    for (size_t i = 0; i < count; i++) {
        add_fallback(&changes[i], &out[i]);
    }
}

void route53_warn(struct provider *provider, const struct record_change *changes, size_t count,
                  struct record_warning *out)
{
    struct check checks[CHECKS_MOST];
    size_t known = 0;
    bool is_answering = true;
    for (size_t i = 0; i < count; i++) {
        char id[ROUTE53_CHECK_BYTES];
        size_t at = 0;
        if (!route53_find_check(&changes[i], id, sizeof(id))) {
            continue;
        }
        while (at < known && strcmp(checks[at].id, id) != 0) {
            at++;
        }
        if (at == CHECKS_MOST || (at == known && !is_answering)) {
            report_unknown(&out[i], is_answering ? "too many health checks to query at once"
                                                 : "skipped: an earlier health check query failed");
            continue;
        }
        if (at == known) {
            checks[known++] = (struct check){.doubt = {.text = ""}};
            text_copy(checks[at].id, sizeof(checks[at].id), id);
            is_answering = query_health(provider, id, &checks[at].doubt) == ST_OK;
        }
        out[i] = checks[at].doubt;
        explain_switch(&changes[i], &out[i]);
    }
}
