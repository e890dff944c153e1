/*
 * route53_switch.c - failover pairs that are routed by inverting their primary's health check.
 *
 * Why:   the records stay unchanged, so Terraform or CloudFormation does not revert a flip.
 * How:   a switch is a calculated check with a threshold of 0, which is always healthy. Inverted,
 *        it is unhealthy, and the secondary answers.
 * Rules: a check that measures anything is never inverted: it would turn healthy when its endpoint
 *        fails, and route users there.
 * See:   docs/reference/dns-providers.md "Route 53"; tests/integration/dns/provider_route53.py
 */
#include "route53.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/util/json_decode.h"

/* Which of the provider's switches does a record of this role have? NULL: none. */
static const char *find_switch(const struct provider *provider, const struct strbuf *sets,
                               bool is_primary)
{
    struct xml_part rest = route53_part_of(sets);
    struct xml_part set;
    struct xml_part check;
    while (provider->options.switch_count > 0 && route53_next_set(&rest, &set)) {
        bool is_it = route53_routing_of(&set) == ROUTING_FAILOVER &&
                     route53_is_answering(&set, 0) == is_primary &&
                     xml_find(&set, "HealthCheckId", &check);
        for (size_t i = 0; is_it && i < provider->options.switch_count; i++) {
            if (xml_is(&check, provider->options.switches[i])) {
                return provider->options.switches[i];
            }
        }
    }
    return NULL;
}

static bool is_number(const char *text)
{
    uint64_t number = 0;
    return number_parse_u64(text, strlen(text), &number);
}

/* ST_TIMEOUT is a temporary failure. */
static enum fs_status get_switch(struct provider *provider, const char *name, const char *id,
                                 struct route53_switch *out, struct err *err)
{
    char path[ROUTE53_CHECK_BYTES + 16];
    AUTO(route53_answer_end) struct route53_answer answer = {0};
    struct provider_reply reply;
    struct err cause = {0};
    (void)snprintf(path, sizeof(path), "healthcheck/%s", id);
    const struct route53_request question = {.method = "GET", .path = path};
    enum fs_status status = route53_send(provider, &question, &answer, &reply, &cause);
    if (status == ST_REFUSED || status == ST_NOT_FOUND) {
        status = err_set(err, ST_UNSUPPORTED, "%s: cannot read its switch: %s", name, cause.text);
    } else if (status != ST_OK) {
        status = err_set(err, status, "%s", cause.text);
    } else if (strcmp(answer.check_type, "CALCULATED") != 0 || strcmp(answer.threshold, "0") != 0 ||
               !is_number(answer.version)) {
        return err_set(
            err, ST_UNSUPPORTED,
            "%s: the switch %s monitors an endpoint (%s), so inverting it would point DNS "
            "back when that fails; a switch must be CALCULATED, with a threshold of 0",
            name, id, answer.check_type);
    } else {
        text_copy(out->id, sizeof(out->id), id);
        text_copy(out->version, sizeof(out->version), answer.version);
        out->is_inverted = strcmp(answer.is_inverted, "true") == 0;
    }
    return status;
}

enum fs_status route53_read_switch(struct provider *provider, const struct record_set *wanted,
                                   const struct strbuf *sets, struct route53_switch *last,
                                   struct route53_switch *by, struct err *err)
{
    const char *id = find_switch(provider, sets, true);
    const char *other = find_switch(provider, sets, false);
    *by = (struct route53_switch){.id = ""};
    if (id != NULL && text_equal(id, other)) {
        return err_set(
            err, ST_UNSUPPORTED,
            "%s: both records have the switch %s, so inverting it would make both unhealthy",
            wanted->name, id);
    }
    if (id != NULL && strcmp(last->id, id) != 0) {
        TRY(get_switch(provider, wanted->name, id, last, err));
    }
    *by = id != NULL ? *last : *by;
    return ST_OK;
}

bool route53_saved_switch(const struct record_set *of, struct route53_switch *out)
{
    struct json_span saved = json_get(json_span_text(of->detail), "switch");
    *out = (struct route53_switch){.id = ""};
    if (saved.length == 0) {
        return false;
    }
    if (json_get_text(saved, "id", out->id, sizeof(out->id)) &&
        json_get_text(saved, "version", out->version, sizeof(out->version)) &&
        json_has(saved, "is_inverted") && is_number(out->version)) {
        out->is_inverted = json_is_true(saved, "is_inverted");
    } else {
        out->id[0] = '\0';
    }
    return true;
}

enum fs_status route53_put_turn(struct strbuf *out, const struct record_change *changes,
                                size_t count, struct route53_switch *by, struct err *err)
{
    struct route53_answer saved;
    const struct record_change *change = &changes[0];
    if (count > 1 || !route53_saved_switch(&change->before, by) || !route53_is_check(by->id)) {
        return err_set(err, ST_INVALID,
                       "%s: a record with a switch cannot be changed together with other records",
                       change->after.name);
    }
    enum fs_status status = route53_read_saved(&change->before, &saved, err);
    if (status == ST_OK) {
        by->is_inverted = false;
        status = route53_check_described(&saved.sets, by, &change->after, NULL);
    }
    if (status == ST_INVALID) {
        by->is_inverted = true;
        status = route53_check_described(&saved.sets, by, &change->after, err);
    }
    route53_answer_end(&saved);
    strbuf_put(out, "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<UpdateHealthCheckRequest "
                    "xmlns=\"" ROUTE53_SPACE "\"><HealthCheckVersion>");
    xml_put_text(out, by->version, strlen(by->version));
    strbuf_put_parts(out, (const char *const[]){"</HealthCheckVersion><Inverted>",
                                                by->is_inverted ? "true" : "false",
                                                "</Inverted></UpdateHealthCheckRequest>\n", NULL});
    TRY(status);
    return strbuf_check(out, err);
}
