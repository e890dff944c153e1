/*
 * route53_sets.c - interpret the record sets of one name.
 *
 * Route 53 routes between several sets of one name and type, each with a SetIdentifier. A set of
 * provider.h covers all of them: its values are those of the sets that answer while all are
 * healthy.
 *
 * See:   tests/unit/providers/route53/test_route53.c
 */
#include "route53.h"

#include <string.h>

#include "farshore/base/number.h"
#include "farshore/core/util/alias.h"
#include "farshore/core/util/json_out.h"
#include "route53_pair.h"

struct xml_part route53_part_of(const struct strbuf *sets)
{
    return (struct xml_part){sets->text, sets->length};
}

bool route53_next_set(struct xml_part *rest, struct xml_part *set)
{
    struct xml_part name;
    return xml_next(rest, &name, set);
}

/* ---- names ---- */

/* One character of a name: an escape is three octal digits. */
static int take_char(const char **at, const char *end)
{
    const char *c = *at;
    if (end - c >= 4 && c[0] == '\\' && c[1] >= '0' && c[1] <= '3' && c[2] >= '0' && c[2] <= '7' &&
        c[3] >= '0' && c[3] <= '7') {
        *at += 4;
        return (c[1] - '0') << 6 | (c[2] - '0') << 3 | (c[3] - '0');
    }
    *at += 1;
    return *c >= 'A' && *c <= 'Z' ? *c - 'A' + 'a' : (unsigned char)*c;
}

bool route53_is_named(const struct xml_part *set, const char *name, const char *type)
{
    struct xml_part element;
    const char *name_end = name + strlen(name);
    if (!xml_find(set, "Type", &element) || !xml_is(&element, type) ||
        !xml_find(set, "Name", &element)) {
        return false;
    }
    const char *at = element.text;
    const char *end = element.text + element.length;
    while (at < end && name < name_end) {
        if (take_char(&at, end) != take_char(&name, name_end)) {
            return false;
        }
    }
    return at == end && name == name_end;
}

/* ---- routing ---- */

enum route53_routing route53_routing_of(const struct xml_part *set)
{
    struct xml_part found;
    if (xml_find(set, "TrafficPolicyInstanceId", &found)) {
        return ROUTING_OTHER;
    }
    if (!xml_find(set, "SetIdentifier", &found)) {
        return ROUTING_SIMPLE;
    }
    if (xml_find(set, "Failover", &found)) {
        return ROUTING_FAILOVER;
    }
    return xml_find(set, "Weight", &found) ? ROUTING_WEIGHTED : ROUTING_OTHER;
}

uint64_t route53_weight_of(const struct xml_part *set)
{
    struct xml_part text;
    uint64_t weight = 0;
    return xml_find(set, "Weight", &text) && number_parse_u64(text.text, text.length, &weight)
               ? weight
               : 0;
}

uint64_t route53_most_weight(const struct strbuf *sets)
{
    struct xml_part rest = route53_part_of(sets);
    struct xml_part set;
    uint64_t most = 0;
    while (route53_next_set(&rest, &set)) {
        uint64_t weight = route53_weight_of(&set);
        most = weight > most ? weight : most;
    }
    return most;
}

bool route53_is_answering(const struct xml_part *set, uint64_t most)
{
    struct xml_part role;
    switch (route53_routing_of(set)) {
    case ROUTING_FAILOVER:
        return xml_find(set, "Failover", &role) && xml_is(&role, "PRIMARY");
    case ROUTING_WEIGHTED:
        return most == 0 || route53_weight_of(set) > 0;
    case ROUTING_SIMPLE:
    case ROUTING_OTHER:
        break;
    }
    return true;
}

bool route53_put_value(const struct xml_part *set, size_t index, struct strbuf *out)
{
    struct xml_part in;
    struct xml_part name;
    struct xml_part record;
    struct xml_part value;
    if (xml_find(set, "AliasTarget", &in)) {
        if (index > 0 || !xml_find(&in, "HostedZoneId", &value) ||
            !xml_find(&in, "DNSName", &name)) {
            return false;
        }
        strbuf_put(out, ALIAS_WORD);
        strbuf_put_bytes(out, value.text, value.length);
        strbuf_put_char(out, '/');
        strbuf_put_bytes(out, name.text, name.length);
        return true;
    }
    (void)xml_find(set, "ResourceRecords", &in);
    for (size_t i = 0; xml_next(&in, &name, &record); i++) {
        if (i == index && xml_find(&record, "Value", &value)) {
            strbuf_put_bytes(out, value.text, value.length);
            return true;
        }
    }
    return false;
}

static int64_t ttl_of(const struct xml_part *set)
{
    struct xml_part text;
    int64_t ttl_s = 0;
    return xml_find(set, "TTL", &text) && number_parse_i64(text.text, text.length, &ttl_s) ? ttl_s
                                                                                           : 0;
}

static const char *how_of(const struct xml_part *set)
{
    static const char *const names[] = {[ROUTING_SIMPLE] = "simple",
                                        [ROUTING_FAILOVER] = "failover",
                                        [ROUTING_WEIGHTED] = "weighted",
                                        [ROUTING_OTHER] = "other"};
    struct xml_part alias;
    enum route53_routing routing = route53_routing_of(set);
    return routing == ROUTING_SIMPLE && xml_find(set, "AliasTarget", &alias) ? "alias"
                                                                             : names[routing];
}

static void put_detail(struct strbuf *out, const struct strbuf *sets,
                       const struct route53_switch *by)
{
    struct json_out json = json_out_object(out);
    json_text(&json, "sets", sets->text);
    if (by != NULL) {
        json_open(&json, "switch", '{');
        json_text(&json, "id", by->id);
        json_text(&json, "version", by->version);
        json_bool(&json, "is_inverted", by->is_inverted);
        json_close(&json, '}');
    }
    json_close(&json, '}');
}

/* See `status` in record_set.h. */
static void put_status(struct strbuf *out, const struct route53_pair *pair,
                       const struct record_set *wanted)
{
    struct json_out json = json_out_object(out);
    TEXT_BUF(values);
    route53_put_joined(&pair->primary, wanted, &values);
    json_text(&json, "primary", values.text);
    out->has_failed = out->has_failed || values.has_failed;
    strbuf_reset(&values);
    route53_put_joined(&pair->secondary, wanted, &values);
    json_text(&json, "secondary", values.text);
    json_close(&json, '}');
    out->has_failed = out->has_failed || values.has_failed;
}

/* Add what is said about all sets together. `by` is NULL without a switch. */
static void finish_description(struct set_draft *draft, size_t set, const struct record_set *wanted,
                               const struct strbuf *sets, const struct route53_switch *by,
                               struct record_set about)
{
    struct route53_pair pair;
    struct xml_part check;
    TEXT_BUF(detail);
    TEXT_BUF(status);
    bool is_pair = route53_find_pair(sets, &pair);
    if (by != NULL) {
        /* Once the switch is inverted, a check of the SECONDARY could send clients back. */
        bool is_watched = xml_find(&pair.secondary, "HealthCheckId", &check);
        about.switch_id = by->id;
        about.how = is_watched && !by->is_inverted ? about.how : "switch";
    } else if (is_pair && route53_is_pinned(&pair, wanted)) {
        about.how = "pinned";
    }
    if (is_pair) {
        put_status(&status, &pair, wanted);
        about.status = status.text;
    }
    put_detail(&detail, sets, by);
    about.detail = detail.text;
    draft_describe(draft, set, &about);
    draft->has_failed = draft->has_failed || detail.has_failed || status.has_failed;
}

enum fs_status route53_describe(struct set_draft *draft, size_t set,
                                const struct record_set *wanted, const struct strbuf *sets,
                                const struct route53_switch *by, struct err *err)
{
    struct xml_part rest = route53_part_of(sets);
    struct xml_part one;
    bool is_turned = by != NULL && by->is_inverted;
    struct record_set about = {.how = NULL};
    uint64_t most = route53_most_weight(sets);
    if (sets->length == 0) {
        return ST_OK;
    }
    TEXT_BUF(text);
    while (route53_next_set(&rest, &one)) {
        if (route53_routing_of(&one) == ROUTING_OTHER) {
            return err_set(
                err, ST_UNSUPPORTED,
                "%s: farshore changes only records with simple, failover or weighted routing",
                wanted->name);
        }
        if (route53_is_answering(&one, most) == is_turned) {
            continue;
        }
        if (about.how == NULL) {
            about.how = how_of(&one);
            about.ttl_s = ttl_of(&one);
        }
        for (size_t i = 0; route53_put_value(&one, i, &text); i++) {
            draft_put(draft, set, text.text, text.length);
            strbuf_reset(&text);
        }
    }
    draft->has_failed = draft->has_failed || text.has_failed;
    finish_description(draft, set, wanted, sets, by != NULL && by->id[0] != '\0' ? by : NULL,
                       about);
    return ST_OK;
}
