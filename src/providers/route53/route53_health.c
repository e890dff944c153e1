/*
 * route53_health.c - query health checks, to find out which record Route 53 answers with.
 *
 * Why:   Route 53 answers with a healthy record, so it moves clients by itself, and a flip to an
 *        unhealthy record moves none.
 * How:   the check's configuration comes first: a disabled one counts as healthy, and an inverted
 *        one as the opposite. Then its checkers: it is healthy while over 18 % of them succeed.
 * Rules: an account's tools share one status request a second. So each check is queried once, at
 *        most CHECKS_MOST are, and none after a failed query.
 * See:   docs/reference/dns-providers.md "Route 53"; tests/doubles/route53.py
 */
#include "route53.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "route53_pair.h"

#define CHECKS_MOST 6
#define PATH_BYTES (ROUTE53_CHECK_BYTES + 32)
#define STATUS_PAUSE_NS NS_PER_S
#define HEALTHY_PCT 18

struct check {
    char id[ROUTE53_CHECK_BYTES];
    enum tri is_healthy;
    bool is_disabled;
    char evidence[128]; /* or why the health is unknown */
};

/* The checks that one call has queried. */
struct checks {
    struct provider *provider;
    struct check rows[CHECKS_MOST];
    size_t count;
    bool has_failed;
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

/* ---- one check ---- */

/* is_healthy is the result before any inversion. */
static void set_health(bool is_healthy, const struct route53_answer *config, const char *evidence,
                       struct check *out)
{
    bool is_inverted = strcmp(config->is_inverted, "true") == 0;
    out->is_healthy = is_healthy != is_inverted ? TRI_YES : TRI_NO;
    (void)snprintf(out->evidence, sizeof(out->evidence), "%s%s", is_inverted ? "inverted, " : "",
                   evidence);
}

/* Only the checks of an endpoint have a status in the API. */
static bool is_of_endpoint(const char *type)
{
    return strncmp(type, "HTTP", 4) == 0 || strcmp(type, "TCP") == 0;
}

static enum fs_status query_checkers(struct provider *provider, const struct route53_answer *config,
                                     struct check *out)
{
    char evidence[64];
    struct route53_answer status;
    struct err err = {0};
    enum fs_status result = get_health_check(provider, out->id, "/status", &status, &err);
    if (result != ST_OK || status.checkers == 0) {
        text_copy(out->evidence, sizeof(out->evidence),
                  result != ST_OK ? err.text : "no checker has reported yet");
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
static enum fs_status query_health(struct provider *provider, struct check *out)
{
    AUTO(route53_answer_end) struct route53_answer config = {0};
    struct err err = {0};
    enum fs_status result = get_health_check(provider, out->id, "", &config, &err);
    if (result != ST_OK) {
        text_copy(out->evidence, sizeof(out->evidence), err.text);
    } else if (strcmp(config.is_disabled, "true") == 0) {
        out->is_disabled = true;
        set_health(true, &config, "disabled", out);
    } else if (strcmp(config.threshold, "0") == 0) {
        set_health(true, &config, "it measures nothing", out);
    } else if (is_of_endpoint(config.check_type)) {
        TRY(query_checkers(provider, &config, out));
    } else {
        (void)snprintf(out->evidence, sizeof(out->evidence),
                       "the API has no status of a check of type %s", config.check_type);
    }
    return result;
}

static struct check find_health(struct checks *checks, const char *id)
{
    struct check check = {.is_healthy = TRI_UNKNOWN};
    for (size_t i = 0; i < checks->count; i++) {
        if (strcmp(checks->rows[i].id, id) == 0) {
            return checks->rows[i];
        }
    }
    const char *skipped = !route53_is_check(id) ? "its health check has no valid id"
                          : checks->has_failed  ? "skipped: an earlier health check query failed"
                          : checks->count == CHECKS_MOST ? "too many health checks to query at once"
                                                         : NULL;
    if (skipped != NULL) {
        text_copy(check.evidence, sizeof(check.evidence), skipped);
        return check;
    }
    text_copy(check.id, sizeof(check.id), id);
    checks->has_failed = query_health(checks->provider, &check) != ST_OK;
    checks->rows[checks->count++] = check;
    return check;
}

/* ---- which record of a pair answers ---- */

/* A set's health. `text` receives the reason, beginning with the set's role. */
static enum tri judge_set(struct checks *checks, const struct xml_part *set, const char *role,
                          const struct route53_switch *by, struct strbuf *text)
{
    struct xml_part element;
    char id[ROUTE53_CHECK_BYTES + 1];
    bool has_check = xml_find(set, "HealthCheckId", &element);
    (void)snprintf(id, sizeof(id), "%.*s", (int)element.length, element.text);
    if (has_check && strcmp(id, by->id) == 0) {
        strbuf_printf(text, "the %s's switch is %sinverted", role, by->is_inverted ? "" : "not ");
        if (by->is_inverted) {
            return TRI_NO;
        }
    } else if (has_check) {
        const struct check check = find_health(checks, id);
        strbuf_printf(text, "the %s's health check is %s (%s)", role,
                      check.is_healthy == TRI_YES  ? "healthy"
                      : check.is_healthy == TRI_NO ? "unhealthy"
                                                   : "unknown",
                      check.evidence);
        if (check.is_healthy != TRI_YES) {
            return check.is_healthy;
        }
    }
    if (route53_evaluates_target(set)) {
        strbuf_printf(
            text,
            "%sthe health of the %s's alias target is unknown, because the API does not report it",
            has_check ? ", but " : "", role);
        return TRI_UNKNOWN;
    }
    if (!has_check) {
        strbuf_printf(text, "the %s has no health check", role);
    }
    return TRI_YES;
}

/* The SECONDARY answers only while it is healthy and the PRIMARY is not. */
static void judge_pair(struct checks *checks, const struct route53_pair *pair,
                       const struct record_set *record, struct record_warning *out)
{
    struct route53_switch by;
    if (!route53_saved_switch(record, &by) && route53_is_pinned(pair, record)) {
        out->answering = DNS_PAIR_PINNED;
        return;
    }
    TEXT_BUF(text);
    enum tri primary = judge_set(checks, &pair->primary, "PRIMARY", &by, &text);
    enum tri secondary = TRI_UNKNOWN;
    if (primary == TRI_NO) {
        strbuf_put(&text, ", and ");
        secondary = judge_set(checks, &pair->secondary, "SECONDARY", &by, &text);
    }
    out->answering = primary == TRI_YES || secondary == TRI_NO ? DNS_PAIR_PRIMARY
                     : secondary == TRI_YES                    ? DNS_PAIR_SECONDARY
                                                               : DNS_PAIR_UNKNOWN;
    out->is_unwell = out->answering == (by.is_inverted ? DNS_PAIR_PRIMARY : DNS_PAIR_SECONDARY);
    text_copy(out->text, sizeof(out->text), text.text);
}

/* ---- a change ---- */

static bool changes_values(const struct record_change *change)
{
    bool is_same = change->before.value_count == change->after.value_count;
    for (size_t i = 0; is_same && i < change->after.value_count; i++) {
        is_same = strcmp(change->before.values[i], change->after.values[i]) == 0;
    }
    return !is_same;
}

static void judge_target(struct checks *checks, const struct record_change *change,
                         struct record_warning *out)
{
    char id[ROUTE53_CHECK_BYTES];
    struct route53_switch by;
    bool is_new = changes_values(change);
    if (!route53_find_check(change, id, sizeof(id)) ||
        (!is_new && route53_find_fallback(change) == FALLBACK_NONE)) {
        return;
    }
    const struct check check = find_health(checks, id);
    out->is_unwell = check.is_healthy == TRI_NO;
    if (out->is_unwell && route53_saved_switch(&change->before, &by)) {
        text_copy(out->text, sizeof(out->text),
                  "the secondary's health check reports unhealthy: Route 53 would keep answering "
                  "with the primary, healthy or not");
    } else if (out->is_unwell) {
        (void)snprintf(out->text, sizeof(out->text),
                       "%s health check reports unhealthy (%s): Route 53 %s",
                       is_new ? "the new target's" : "its", check.evidence,
                       is_new ? "will answer with the old target while that is healthy"
                              : "answers with the records of weight 0");
    } else if (check.is_healthy == TRI_UNKNOWN) {
        (void)snprintf(out->text, sizeof(out->text), "the health of the new target is unknown: %s",
                       check.evidence);
    } else if (check.is_disabled) {
        text_copy(out->text, sizeof(out->text),
                  "the new target's health check is disabled, so it always counts as healthy");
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

void route53_warn_offline(struct provider *, const struct record_change *changes, size_t count,
                          struct record_warning *out)
{
    for (size_t i = 0; i < count; i++) {
        add_fallback(&changes[i], &out[i]);
    }
}

void route53_warn(struct provider *provider, const struct record_change *changes, size_t count,
                  struct record_warning *out)
{
    struct checks checks = {.provider = provider};
    for (size_t i = 0; i < count; i++) {
        AUTO(route53_answer_end) struct route53_answer saved = {0};
        struct route53_pair pair;
        if (route53_read_saved(&changes[i].before, &saved, NULL) == ST_OK &&
            !changes_values(&changes[i]) && route53_find_pair(&saved.sets, &pair)) {
            judge_pair(&checks, &pair, &changes[i].before, &out[i]);
        } else {
            judge_target(&checks, &changes[i], &out[i]);
        }
    }
}
