/*
 * route53_health.c - what Route 53's health checks say of where users are about to be led.
 *
 * Why:   between records that route, it answers with one that is well. Who makes an unwell one the primary changes nothing
 *        for users, and would not know why.
 * How:   the check's configuration first: one that is switched off counts as healthy, and an inverted one says the
 *        opposite. Then what its checkers say: it is healthy while more than 18 % of them are content.
 * Rules: an account may ask for the status of a check once a second, with all of its tools. So each is asked once, of many
 *        only the first ones, and none behind one that was not told.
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
#define CONTENT_PCT 18

struct check {
    char id[ROUTE53_CHECK_BYTES];
    struct record_doubt doubt;
};

bool route53_is_check(const char *id)
{
    return id[0] != '\0' && strlen(id) < ROUTE53_CHECK_BYTES &&
           id[strspn(id, "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ-")] ==
               '\0';
}

static enum fs_status ask(struct provider *provider, const char *id, const char *what,
                          struct route53_answer *out, struct err *err)
{
    char path[PATH_BYTES];
    struct provider_reply reply;
    (void)snprintf(path, sizeof(path), "healthcheck/%s%s", id, what);
    const struct route53_question question = {.method = "GET", .path = path};
    return route53_ask(provider, &question, out, &reply, err);
}

static void say_untold(struct record_doubt *out, const char *why)
{
    (void)snprintf(out->text, sizeof(out->text), "the health of the new target is unknown: %.140s",
                   why);
}

/* It would be healthy, or not, but for being inverted. */
static void conclude(bool is_healthy, const struct route53_answer *config, const char *evidence,
                     struct record_doubt *out)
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

/* Only checks of an endpoint tell what they see. */
static bool is_of_endpoint(const char *type)
{
    return strncmp(type, "HTTP", 4) == 0 || strcmp(type, "TCP") == 0;
}

static enum fs_status hear_checkers(struct provider *provider, const char *id,
                                    const struct route53_answer *config, struct record_doubt *out)
{
    char evidence[64];
    struct route53_answer status;
    struct err err = {0};
    enum fs_status reported = ask(provider, id, "/status", &status, &err);
    if (reported != ST_OK) {
        say_untold(out, err.text);
    } else if (status.checkers == 0) {
        say_untold(out, "no checker has reported yet");
    } else {
        (void)snprintf(evidence, sizeof(evidence), "%u of %u checkers report healthy",
                       status.content, status.checkers);
        conclude((uint64_t)status.content * 100 > (uint64_t)status.checkers * CONTENT_PCT, config,
                 evidence, out);
    }
    route53_answer_end(&status);
    provider->mono_next_ns = clock_mono_ns() + STATUS_PAUSE_NS;
    return reported;
}

/* Returns ST_OK when all that was asked was answered. */
static enum fs_status hear(struct provider *provider, const char *id, struct record_doubt *out)
{
    char why[96];
    struct route53_answer config;
    struct err err = {0};
    if (!route53_is_check(id)) {
        say_untold(out, "its health check has no valid id");
        return ST_OK;
    }
    enum fs_status reported = ask(provider, id, "", &config, &err);
    if (reported != ST_OK) {
        say_untold(out, err.text);
    } else if (strcmp(config.is_disabled, "true") == 0) {
        (void)snprintf(out->text, sizeof(out->text),
                       "the new target's health check is disabled, so it always counts as healthy");
        conclude(true, &config, "disabled", out);
    } else if (strcmp(config.threshold, "0") == 0) {
        conclude(true, &config, "it measures nothing", out);
    } else if (is_of_endpoint(config.check_type)) {
        reported = hear_checkers(provider, id, &config, out);
    } else {
        (void)snprintf(why, sizeof(why), "the API has no status of a check of type %s",
                       config.check_type);
        say_untold(out, why);
    }
    route53_answer_end(&config);
    return reported;
}

/* From an unwell secondary Route 53 goes back to the primary, whatever that is. */
static void say_switched(const struct record_change *change, struct record_doubt *out)
{
    struct route53_switch by;
    if (out->is_unwell && route53_kept_switch(&change->before, &by)) {
        (void)snprintf(out->text, sizeof(out->text),
                       "the secondary's health check reports unhealthy: Route 53 would keep "
                       "answering with the primary, healthy or not");
    }
}

/* Weight 0 does not take a record out of service. What a health check has reported is more urgent. */
static void add_fallback(const struct record_change *change, struct record_doubt *out)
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

void route53_offline_doubt(struct provider *provider, const struct record_change *changes,
                           size_t count, struct record_doubt *out)
{
    (void)provider;
    for (size_t i = 0; i < count; i++) {
        add_fallback(&changes[i], &out[i]);
    }
}

void route53_doubt(struct provider *provider, const struct record_change *changes, size_t count,
                   struct record_doubt *out)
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
            say_untold(&out[i], is_answering ? "too many health checks to query at once"
                                             : "skipped: an earlier health check query failed");
            continue;
        }
        if (at == known) {
            checks[known++] = (struct check){.doubt = {.text = ""}};
            text_copy(checks[at].id, sizeof(checks[at].id), id);
            is_answering = hear(provider, id, &checks[at].doubt) == ST_OK;
        }
        out[i] = checks[at].doubt;
        say_switched(&changes[i], &out[i]);
    }
}
