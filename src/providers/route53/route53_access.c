/*
 * route53_access.c - tests the permissions of a flip with requests that Route 53 must refuse.
 *
 * Why:   Route 53 has no dry run. It answers AccessDenied to a login without permission, so a refusal that depends on
 *        the contents of the zone or of the health check shows that the login has it.
 * How:   IAM conditions can limit a batch by name, type and action, so the test has those of the flip. Its record is an
 *        alias to a name below "invalid." in the same zone, which Route 53 can neither create nor find to delete.
 * Rules: each change of a test is invalid by itself, whatever the zone holds at that moment; none names a real record.
 *        The CREATE is sent only beside a DELETE that this server has just refused, so an emulator never gets it.
 *        The test of a switch has an outdated version and no setting.
 * See:   docs/reference/dns-providers.md "Route 53"; tests/integration/dns/provider_route53.py
 */
#include "route53.h"

#include <stdio.h>
#include <string.h>

#define PROBE "farshore-access-check"
#define PATH_BYTES 192

/* A request, and the refusal that only a login with the permission gets. */
struct probe {
    const char *action; /* as IAM names it */
    struct route53_request question;
    const char *code;
    const char *words; /* in the message of that refusal; "" any */
};

/* The worst finding so far. */
struct finding {
    enum provider_access access;
    char *text;        /* ERR_TEXT_BYTES */
    bool is_throttled; /* provider_check_access() then waits, and begins again */
};

static bool is_over(const struct finding *finding)
{
    return finding->access == ACCESS_DENIED || finding->is_throttled;
}

static void report(struct finding *finding, enum provider_access access, const char *action,
                   const char *why)
{
    if (finding->access == ACCESS_GRANTED ||
        (finding->access == ACCESS_NOT_CHECKED && access == ACCESS_DENIED)) {
        finding->access = access;
        (void)snprintf(finding->text, ERR_TEXT_BYTES, "%s route53:%s: %.400s",
                       access == ACCESS_DENIED ? "the login may not use" : "cannot test", action,
                       why);
    }
}

/* Returns whether the probe proves its permission; else finding has the reason. */
static bool send_probe(struct provider *provider, const struct probe *probe,
                       struct finding *finding)
{
    struct route53_answer answer;
    struct provider_reply reply;
    struct err err = {0};
    enum fs_status status = route53_send(provider, &probe->question, &answer, &reply, &err);
    finding->is_throttled = reply.retry_ns > 0;
    bool is_proven =
        strcmp(answer.code, probe->code) == 0 && strstr(answer.message, probe->words) != NULL;
    /* Without a code, the refusal is a proxy's, or the credentials could not be fetched. */
    bool is_denied = answer.code[0] != '\0' && (status == ST_REFUSED || status == ST_NOT_FOUND);
    route53_answer_end(&answer);
    if (!is_proven) {
        report(finding, is_denied ? ACCESS_DENIED : ACCESS_NOT_CHECKED, probe->action,
               status == ST_OK ? "the server accepted a request that Route 53 refuses" : err.text);
    }
    return is_proven;
}

/* ---- records ---- */

static void put_impossible(struct strbuf *out, const char *action, const struct record_set *set,
                           const char *zone)
{
    strbuf_put_parts(out, (const char *const[]){"\n<Change><Action>", action,
                                                "</Action><ResourceRecordSet><Name>", NULL});
    xml_put_text(out, set->name, strlen(set->name));
    strbuf_put(out, "</Name><Type>");
    xml_put_text(out, set->type, strlen(set->type));
    strbuf_put(out, "</Type><SetIdentifier>" PROBE "</SetIdentifier><Weight>0</Weight>"
                    "<AliasTarget><HostedZoneId>");
    strbuf_put(out, zone);
    strbuf_put(out, "</HostedZoneId><DNSName>" PROBE ".invalid.</DNSName><EvaluateTargetHealth>"
                    "false</EvaluateTargetHealth></AliasTarget></ResourceRecordSet></Change>");
}

static bool probe_batch(struct provider *provider, const struct record_change *changes,
                        size_t count, bool has_creates, struct finding *finding)
{
    static const char *const actions[] = {"DELETE", "CREATE"};
    char path[PATH_BYTES];
    struct route53_switch by;
    TEXT_BUF(body);
    route53_begin_batch(&body, "farshore check: a permission test that Route 53 must refuse");
    for (size_t action = 0; action < (has_creates ? 2U : 1U); action++) {
        for (size_t i = 0; i < count; i++) {
            if (!route53_saved_switch(&changes[i].before, &by)) {
                put_impossible(&body, actions[action], &changes[i].before, provider->options.zone);
            }
        }
    }
    route53_end_batch(&body);
    (void)snprintf(path, sizeof(path), "hostedzone/%s/rrset/", provider->options.zone);
    const struct probe probe = {.action = "ChangeResourceRecordSets",
                                .question = {.method = "POST", .path = path, .body = body.text},
                                .code = "InvalidChangeBatch",
                                .words = has_creates ? "Tried to " : "Tried to delete"};
    if (body.has_failed) {
        report(finding, ACCESS_NOT_CHECKED, probe.action, "out of memory");
    }
    return !body.has_failed && send_probe(provider, &probe, finding);
}

/* If the login may not poll its change, a flip is applied but never confirmed. */
static void probe_records(struct provider *provider, const struct record_change *changes,
                          size_t count, struct finding *finding)
{
    static const struct probe poll = {
        .action = "GetChange",
        .question = {.method = "GET", .path = "change/C00000000000000000000"},
        .code = "NoSuchChange",
        .words = ""};
    if (probe_batch(provider, changes, count, false, finding) &&
        probe_batch(provider, changes, count, true, finding)) {
        (void)send_probe(provider, &poll, finding);
    }
}

/* ---- switches ---- */

/* Versions begin at 1 and only rise, so 1 is outdated for good once the health check has changed. */
static void probe_switch(struct provider *provider, const struct route53_switch *by,
                         struct finding *finding)
{
    char path[PATH_BYTES];
    char why[PATH_BYTES];
    (void)snprintf(path, sizeof(path), "healthcheck/%s", by->id);
    const struct probe probe = {
        .action = "UpdateHealthCheck",
        .question = {.method = "POST",
                     .path = path,
                     .body = "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n"
                             "<UpdateHealthCheckRequest xmlns=\"" ROUTE53_SPACE "\">"
                             "<HealthCheckVersion>1</HealthCheckVersion>"
                             "</UpdateHealthCheckRequest>\n"},
        .code = "HealthCheckVersionMismatch",
        .words = ""};
    if (!route53_is_check(by->id)) {
        report(finding, ACCESS_NOT_CHECKED, probe.action, "the saved switch is damaged");
    } else if (strcmp(by->version, "1") == 0) {
        (void)snprintf(why, sizeof(why),
                       "the switch %s has never been changed, so every test would change its "
                       "version. Run a drill with it",
                       by->id);
        report(finding, ACCESS_NOT_CHECKED, probe.action, why);
    } else {
        (void)send_probe(provider, &probe, finding);
    }
}

static bool has_switch(const struct record_change *changes, size_t count, const char *id)
{
    struct route53_switch by;
    for (size_t i = 0; i < count; i++) {
        if (route53_saved_switch(&changes[i].before, &by) && strcmp(by.id, id) == 0) {
            return true;
        }
    }
    return false;
}

enum provider_access route53_check_access(struct provider *provider,
                                          const struct record_change *changes, size_t count,
                                          char text[ERR_TEXT_BYTES])
{
    struct finding finding = {.access = count > 0 ? ACCESS_GRANTED : ACCESS_NOT_CHECKED,
                              .text = text};
    struct route53_switch by;
    bool has_records = false;
    (void)snprintf(text, ERR_TEXT_BYTES, "%s",
                   count > 0 ? "Route 53 authorized test requests that cannot change anything"
                             : "there is no record to test");
    for (size_t i = 0; i < count && !is_over(&finding); i++) {
        if (!route53_saved_switch(&changes[i].before, &by)) {
            has_records = true;
        } else if (!has_switch(changes, i, by.id)) {
            probe_switch(provider, &by, &finding);
        }
    }
    if (has_records && !is_over(&finding)) {
        probe_records(provider, changes, count, &finding);
    }
    return finding.access;
}
