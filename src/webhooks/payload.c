/*
 * payload.c - notices as generic JSON, as Slack messages and as PagerDuty events.
 *
 * PagerDuty's fields and limits are those of its Events API v2 (github.com/PagerDuty/api-schema and
 * PagerDuty/developer-docs). Slack's are those of github.com/slackapi/python-slack-sdk and of
 * api.slack.com/docs/message-formatting.
 */
#include "payload.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/hash.h"
#include "farshore/base/text.h"
#include "farshore/config/config.h"
#include "farshore/core/util/json_out.h"

#define KEY_BYTES 256         /* PagerDuty takes 255 characters */
#define SUMMARY_BYTES 1025    /* PagerDuty takes 1,024 characters */
#define SLACK_TEXT_BYTES 3000 /* a section block takes 3,000 characters */
#define NAME_SHOWN_BYTES 81   /* of the deployment's name, which may be far longer */

static const char *event_name(const struct notice *notice)
{
    return notice->kind == NOTICE_TEST ? "test" : name_of(&config_webhook_events, notice->kind);
}

static const char *severity_name(const struct notice *notice)
{
    return name_of(&config_webhook_severities, notice->severity);
}

bool payload_is_wanted(const struct config_webhook *webhook, const struct notice *notice)
{
    const char *const *events = webhook->events.rows;
    bool is_listed = webhook->events.count == 0;
    for (size_t i = 0; i < webhook->events.count; i++) {
        is_listed = is_listed || text_equal(events[i], event_name(notice));
    }
    if (notice->audience ==
        (webhook->type == WEBHOOK_JSON ? NOTICE_FOR_PEOPLE : NOTICE_FOR_PROGRAMS)) {
        return false;
    }
    bool was_wanted = notice->peak >= webhook->min_severity;
    /* The fix for a readiness problem often restarts the observer, whose successor must end it. */
    if (is_listed && webhook->type == WEBHOOK_JSON && notice->kind == NOTICE_CHECK &&
        notice->may_be_open) {
        return true;
    }
    if (!is_listed || webhook->type != WEBHOOK_PAGERDUTY) {
        return is_listed && was_wanted && !notice->is_quiet;
    }
    return notice->is_resolved ? was_wanted || notice->may_be_open
                               : notice->severity >= webhook->min_severity;
}

size_t payload_messages(const struct config_webhook *webhook, const struct notice *notice,
                        struct notice out[PAYLOAD_MESSAGES_MOST])
{
    size_t count = 0;
    if (!payload_is_wanted(webhook, notice)) {
        return 0;
    }
    out[0] = out[1] = *notice;
    if (webhook->type != WEBHOOK_PAGERDUTY || !notice->is_resolved) {
        return 1;
    }
    if (notice->peak == NOTICE_CRITICAL || notice->may_be_open) {
        out[count++].severity = NOTICE_CRITICAL;
    }
    if (webhook->min_severity < NOTICE_CRITICAL) {
        out[count++].severity = NOTICE_WARNING;
    }
    return count;
}

/* ---- texts that all types share ---- */

/* The hashes are added up, so that their order in the file does not matter. */
uint64_t payload_deployment_id(const struct config *config)
{
    const struct config_region *regions = config->regions.rows;
    const struct config_record *records = config->dns.records.rows;
    uint64_t sum = 0;
    for (size_t i = 0; i < config->regions.count; i++) {
        const char *const *urls = regions[i].nats.urls.rows;
        uint64_t region = hash_text(HASH_SEED, regions[i].name);
        sum += hash_finish(hash_text(region, regions[i].nats.context));
        for (size_t k = 0; k < regions[i].nats.urls.count; k++) {
            sum += hash_finish(hash_text(region, urls[k]));
        }
    }
    for (size_t i = 0; i < config->dns.records.count; i++) {
        sum += hash_finish(hash_text(HASH_SEED, records[i].name));
    }
    return config->has_name ? 0 : sum | 1;
}

/* "farshore/DEPLOYMENT/EVENT/SUBJECT". A name that is too long is cut, and its hash is added. */
static void print_key(char out[KEY_BYTES], enum webhook_type type, const char *deployment,
                      uint64_t deployment_id, const struct notice *notice)
{
    char name[NAME_SHOWN_BYTES];
    char hash[18] = "";
    text_copy(name, sizeof(name), deployment_id != 0 ? "unnamed" : deployment);
    if (deployment_id != 0 || !text_equal(name, deployment)) {
        (void)snprintf(hash, sizeof(hash), "-%016" PRIx64,
                       deployment_id != 0 ? deployment_id : hash_finish(hash_text(0, deployment)));
    }
    /* The lock allows one run at a time, so all runs share one incident, and any run that is done resolves it. */
    const char *subject =
        type == WEBHOOK_PAGERDUTY && notice->kind == NOTICE_RUN ? "" : notice->subject;
    bool is_warning = type == WEBHOOK_PAGERDUTY && notice->severity != NOTICE_CRITICAL &&
                      notice->kind != NOTICE_TEST;
    (void)snprintf(out, KEY_BYTES, "farshore/%s%s/%.7s%s%.127s%s", name, hash, event_name(notice),
                   subject[0] != '\0' ? "/" : "", subject, is_warning ? "/warning" : "");
}

static void print_summary(char out[SUMMARY_BYTES], const struct notice_origin *origin,
                          const struct notice *notice)
{
    char name[NAME_SHOWN_BYTES];
    text_copy(name, sizeof(name), origin->deployment);
    (void)snprintf(out, SUMMARY_BYTES, "%s: %s", name, notice->summary);
}

static void put_text_or_null(struct json_out *json, const char *key, const char *text)
{
    json_text(json, key, text[0] != '\0' ? text : NULL);
}

static void put_facts(struct json_out *json, const struct notice_origin *origin,
                      const struct notice *notice)
{
    const struct notice_run *run = &notice->run;
    json_text(json, "deployment", origin->deployment);
    json_text(json, "observer", origin->host);
    json_text(json, "state", notice->state);
    put_text_or_null(json, "previous_state", notice->previous);
    put_text_or_null(json, "detail", notice->detail);
    if (notice->kind == NOTICE_VERDICT) {
        json_text(json, "region", notice->subject);
    } else if (notice->kind == NOTICE_RUN) {
        json_open(json, "run", '{');
        json_text(json, "id", notice->subject);
        put_text_or_null(json, "verb", run->verb);
        put_text_or_null(json, "from", run->from);
        put_text_or_null(json, "to", run->to);
        put_text_or_null(json, "operator", run->operator_name);
        put_text_or_null(json, "host", run->host);
        put_text_or_null(json, "reason", run->reason);
        json_close(json, '}');
    }
}

/* ---- the types ---- */

static void put_generic(struct json_out *json, const struct notice_origin *origin, const char *key,
                        const struct notice *notice)
{
    char summary[SUMMARY_BYTES];
    print_summary(summary, origin, notice);
    json_int(json, "version", 1);
    json_text(json, "event", event_name(notice));
    json_text(json, "dedup_key", key);
    json_text(json, "severity", severity_name(notice));
    json_bool(json, "resolved", notice->is_resolved);
    json_time(json, "at", notice->at_ns);
    json_text(json, "summary", summary);
    put_facts(json, origin, notice);
}

static void put_pagerduty(struct json_out *json, const struct notice_origin *origin,
                          const char *key, const struct notice *notice, const char *routing_key)
{
    char summary[SUMMARY_BYTES];
    print_summary(summary, origin, notice);
    json_text(json, "routing_key", routing_key);
    json_text(json, "event_action", notice->is_resolved ? "resolve" : "trigger");
    json_text(json, "dedup_key", key);
    if (notice->is_resolved) {
        return;
    }
    json_text(json, "client", "farshore");
    json_open(json, "payload", '{');
    json_text(json, "summary", summary);
    json_text(json, "source", origin->host);
    json_text(json, "severity", severity_name(notice));
    json_time(json, "timestamp", notice->at_ns);
    json_text_if_any(json, "component", notice->subject);
    json_text(json, "group", origin->deployment);
    json_text(json, "class", event_name(notice));
    json_open(json, "custom_details", '{');
    put_facts(json, origin, notice);
    json_close(json, '}');
    json_close(json, '}');
}

/* Slack reads mentions and links between < and >. The text is cut at a whole character or entity. */
static void put_slack_text(struct json_out *json, const char *text)
{
    char escaped[SLACK_TEXT_BYTES + 1];
    size_t length = 0;
    const char *at = text;
    for (; *at != '\0' && length + strlen("&amp;...") <= SLACK_TEXT_BYTES; at++) {
        const char *entity = *at == '&'   ? "&amp;"
                             : *at == '<' ? "&lt;"
                             : *at == '>' ? "&gt;"
                                          : NULL;
        size_t count = entity != NULL ? strlen(entity) : 1;
        memcpy(escaped + length, entity != NULL ? entity : at, count);
        length += count;
    }
    escaped[length] = '\0';
    if (*at != '\0') {
        memcpy(escaped + text_drop_partial(escaped), "...", sizeof("..."));
    }
    json_text(json, "text", escaped);
}

static void put_slack_section(struct json_out *json, const char *label, const char *text)
{
    char line[SUMMARY_BYTES];
    if (text[0] == '\0') {
        return;
    }
    (void)snprintf(line, sizeof(line), "%s%s", label, text);
    json_open(json, NULL, '{');
    json_text(json, "type", "section");
    json_open(json, "text", '{');
    json_text(json, "type", "plain_text");
    json_bool(json, "emoji", false);
    put_slack_text(json, line);
    json_close(json, '}');
    json_close(json, '}');
}

static void put_slack(struct json_out *json, const struct notice_origin *origin, const char *key,
                      const struct notice *notice)
{
    static const char *const labels[] = {"[INFO] ", "[WARNING] ", "[CRITICAL] "};
    char summary[SUMMARY_BYTES];
    char footer[SUMMARY_BYTES];
    char time[DURATION_TEXT_BYTES];
    print_summary(summary, origin, notice);
    (void)time_print_iso(time, notice->at_ns);
    (void)snprintf(footer, sizeof(footer), "%s, observer on %s, %s", time, origin->host, key);
    put_slack_text(json, summary);
    json_bool(json, "mrkdwn", false);
    json_bool(json, "unfurl_links", false);
    json_bool(json, "unfurl_media", false);
    json_open(json, "blocks", '[');
    put_slack_section(json, labels[notice->severity], summary);
    put_slack_section(json, "", notice->detail);
    put_slack_section(json, "Reason: ", notice->run.reason);
    put_slack_section(json, "", footer);
    json_close(json, ']');
}

void payload_print(enum webhook_type type, const struct notice_origin *origin,
                   uint64_t deployment_id, const struct notice *notice, const char *routing_key,
                   struct strbuf *out)
{
    char key[KEY_BYTES];
    print_key(key, type, origin->deployment, deployment_id, notice);
    struct json_out json = json_out_object(out);
    switch (type) {
    case WEBHOOK_JSON:
        put_generic(&json, origin, key, notice);
        break;
    case WEBHOOK_SLACK:
        put_slack(&json, origin, key, notice);
        break;
    case WEBHOOK_PAGERDUTY:
        put_pagerduty(&json, origin, key, notice, routing_key);
        break;
    }
    json_close(&json, '}');
}
