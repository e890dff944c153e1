/*
 * route53_change.c - build the batch that changes some names' record sets.
 *
 * How:   a simple set gets new values. A failover pair is pinned or released (route53_pair.c),
 *        and weighted sets move their weight; health checks and identifiers stay. The result is parsed
 *        like a response, and is sent only if it yields the wanted values.
 * Rules: all sets of a name, even unchanged ones, are deleted as they were read and recreated in
 *        one batch. That is the comparison.
 * See:   tests/unit/providers/route53/test_route53.c
 */
#include "route53.h"

#include <string.h>

#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/util/alias.h"
#include "farshore/core/util/json_decode.h"
#include "route53_pair.h"

#define NOTE_BYTES 257 /* Comment: 256 */

/* New text for a member of a set. */
struct member {
    const char *name;
    const char *inner; /* XML */
};

enum fs_status route53_read_saved(const struct record_set *of, struct route53_answer *out,
                                  struct err *err)
{
    struct xml_part set;
    enum fs_status status = ST_OK;
    TEXT_BUF(text);
    strbuf_put(&text, "<Kept>");
    if (of->detail != NULL) {
        size_t length = strlen(of->detail);
        if (!strbuf_reserve(&text, length) || !json_get_text(json_span(of->detail, length), "sets",
                                                             text.text + text.length, length)) {
            status =
                err_set(err, ST_INVALID, "%s: the saved copy of the record is damaged", of->name);
        }
        text.length = strlen(text.text);
    }
    strbuf_put(&text, "</Kept>");
    enum fs_status read = route53_read_answer(text.text, text.length, out, NULL);
    if (read != ST_OK) {
        status =
            read == ST_NO_MEMORY
                ? err_set(err, read, "out of memory")
                : err_set(err, ST_INVALID, "%s: the saved copy of the record is damaged", of->name);
    }
    struct xml_part rest = route53_part_of(&out->sets);
    TRY(status);
    while (route53_next_set(&rest, &set)) {
        if (!route53_is_named(&set, of->name, of->type)) {
            return err_set(err, ST_INVALID, "%s: the saved copy is of another record", of->name);
        }
    }
    return ST_OK;
}

static void put_element(struct strbuf *out, const struct xml_part *name,
                        const struct xml_part *inner)
{
    strbuf_put_char(out, '<');
    strbuf_put_bytes(out, name->text, name->length);
    strbuf_put_char(out, '>');
    strbuf_put_bytes(out, inner->text, inner->length);
    strbuf_put(out, "</");
    strbuf_put_bytes(out, name->text, name->length);
    strbuf_put_char(out, '>');
}

/* Append a set, replacing the contents of those members that it has. */
static void put_edited(struct strbuf *out, const struct xml_part *set, const struct member *members,
                       size_t count)
{
    struct xml_part rest = *set;
    struct xml_part name;
    struct xml_part inner;
    strbuf_put(out, "<ResourceRecordSet>");
    while (xml_next(&rest, &name, &inner)) {
        for (size_t i = 0; i < count; i++) {
            if (xml_is(&name, members[i].name)) {
                inner = (struct xml_part){members[i].inner, strlen(members[i].inner)};
            }
        }
        put_element(out, &name, &inner);
    }
    strbuf_put(out, "</ResourceRecordSet>");
}

/* Are all values of a set among those wanted? */
static bool is_within(const struct xml_part *set, const struct record_set *after)
{
    bool is_in = true;
    size_t count = 0;
    TEXT_BUF(raw);
    TEXT_BUF(value);
    for (; is_in && route53_put_value(set, count, &raw); count++) {
        (void)provider_put_value(&value, after->type, raw.text, raw.length);
        is_in = false;
        for (size_t i = 0; i < after->value_count && !is_in; i++) {
            is_in = strcmp(after->values[i], value.text) == 0;
        }
        strbuf_reset(&raw);
        strbuf_reset(&value);
    }
    return is_in && count > 0;
}

/* After a pin, no health check matters. After its release, the PRIMARY's does. */
static size_t find_chosen(const struct strbuf *sets, const struct record_change *change,
                          bool has_switch, struct xml_part *out)
{
    struct xml_part rest = route53_part_of(sets);
    struct xml_part set;
    struct route53_pair pair;
    size_t count = 0;
    if (!has_switch && route53_find_pair(sets, &pair)) {
        *out = pair.primary;
        return route53_is_pinned(&pair, &change->before) ? 1 : 0;
    }
    while (route53_next_set(&rest, &set)) {
        enum route53_routing routing = route53_routing_of(&set);
        if ((routing == ROUTING_FAILOVER || routing == ROUTING_WEIGHTED) &&
            is_within(&set, &change->after)) {
            *out = set;
            count++;
        }
    }
    return count;
}

bool route53_find_check(const struct record_change *change, char *id, size_t id_bytes)
{
    struct route53_answer saved;
    struct route53_switch by;
    struct xml_part set;
    struct xml_part check;
    bool has_switch = route53_saved_switch(&change->before, &by);
    id[0] = '\0';
    /* Several sets of one region back each other up. */
    if (route53_read_saved(&change->before, &saved, NULL) == ST_OK &&
        find_chosen(&saved.sets, change, has_switch, &set) == 1 &&
        xml_find(&set, "HealthCheckId", &check) && check.length < id_bytes) {
        memcpy(id, check.text, check.length);
        id[check.length] = '\0';
    }
    route53_answer_end(&saved);
    return id[0] != '\0' && strcmp(by.id, id) != 0;
}

enum route53_fallback route53_find_fallback(const struct record_change *change)
{
    AUTO(route53_answer_end) struct route53_answer saved = {0};
    struct xml_part set;
    struct xml_part check;
    enum route53_fallback fallback = FALLBACK_NONE;
    bool has_others = false;
    bool is_always_healthy = false;
    if (route53_read_saved(&change->before, &saved, NULL) == ST_OK) {
        struct xml_part rest = route53_part_of(&saved.sets);
        while (route53_next_set(&rest, &set) && route53_routing_of(&set) == ROUTING_WEIGHTED) {
            if (!is_within(&set, &change->after)) {
                has_others = true;
            } else if (route53_evaluates_target(&set)) {
                fallback = FALLBACK_EVALUATED;
            } else if (!xml_find(&set, "HealthCheckId", &check)) {
                is_always_healthy = true;
            } else if (fallback == FALLBACK_NONE) {
                fallback = FALLBACK_CHECKED;
            }
        }
    }
    return has_others && !is_always_healthy ? fallback : FALLBACK_NONE;
}

/* Append a set as it is to be. */
static void put_changed(struct strbuf *out, const struct xml_part *set,
                        const struct record_change *change, uint64_t most)
{
    char ttl[NUMBER_TEXT_BYTES];
    char weight[NUMBER_TEXT_BYTES];
    struct xml_part alias;
    struct member members[2];
    size_t count = 0;
    const struct record_set *after = &change->after;
    TEXT_BUF(text);
    if (after->ttl_s != change->before.ttl_s) {
        (void)number_print_i64(ttl, after->ttl_s);
        members[count++] = (struct member){"TTL", ttl};
    }
    switch (route53_routing_of(set)) {
    case ROUTING_SIMPLE:
        if (xml_find(set, "AliasTarget", &alias)) {
            route53_put_alias(&text, after->values[0], route53_evaluates_target(set));
            members[count++] = (struct member){"AliasTarget", text.text};
        } else {
            route53_put_records(&text, after);
            members[count++] = (struct member){"ResourceRecords", text.text};
        }
        break;
    case ROUTING_WEIGHTED:
        (void)number_print_u64(weight, !is_within(set, after)       ? 0
                                       : route53_weight_of(set) > 0 ? route53_weight_of(set)
                                                                    : most);
        members[count++] = (struct member){"Weight", weight};
        break;
    case ROUTING_FAILOVER:
    case ROUTING_OTHER:
        break;
    }
    put_edited(out, set, members, count);
    out->has_failed = out->has_failed || text.has_failed;
}

/* A set where there was none. */
static void put_new(struct strbuf *out, const struct record_set *after)
{
    strbuf_put(out, "<ResourceRecordSet><Name>");
    xml_put_text(out, after->name, strlen(after->name));
    strbuf_put_parts(out,
                     (const char *const[]){"</Name><Type>", after->type, "</Type><TTL>", NULL});
    strbuf_put_i64(out, after->ttl_s);
    strbuf_put(out, "</TTL><ResourceRecords>");
    route53_put_records(out, after);
    strbuf_put(out, "</ResourceRecords></ResourceRecordSet>");
}

/* Route 53 rejects a primary without a health check, unless it is an alias. */
static bool lacks_health_check(const struct xml_part *set)
{
    struct xml_part found;
    return route53_routing_of(set) == ROUTING_FAILOVER && route53_is_answering(set, 0) &&
           !xml_find(set, "AliasTarget", &found) && !xml_find(set, "HealthCheckId", &found);
}

enum fs_status route53_check_described(const struct strbuf *sets, const struct route53_switch *by,
                                       const struct record_set *after, struct err *err)
{
    struct set_draft draft;
    struct provider_sets described;
    size_t primaries = 0;
    struct xml_part rest = route53_part_of(sets);
    struct xml_part set;
    while (route53_next_set(&rest, &set)) {
        primaries += route53_routing_of(&set) == ROUTING_FAILOVER && route53_is_answering(&set, 0);
        if (lacks_health_check(&set)) {
            return err_set(err, ST_INVALID,
                           "%s: Route 53 requires a health check on a PRIMARY record that has %s, "
                           "and the record has none",
                           after->name, after->values[0]);
        }
    }
    draft_begin(&draft, after, 1);
    enum fs_status status = route53_describe(&draft, 0, after, sets, by, err);
    if (status != ST_OK) {
        draft_drop(&draft);
        return status;
    }
    TRY(draft_end(&draft, &described, err));
    bool is_same = primaries <= 1 && described.sets[0].value_count == after->value_count;
    for (size_t i = 0; is_same && i < after->value_count; i++) {
        is_same = strcmp(described.sets[0].values[i], after->values[i]) == 0;
    }
    provider_sets_free(&described);
    return is_same ? ST_OK
                   : err_set(err, ST_INVALID, "%s: none of its records at Route 53 has %s",
                             after->name, after->values[0]);
}

/* A simple set is never converted to or from an alias, which has no TTL or values. Failover and
 * weighted sets may mix both kinds. `set` is NULL if the record does not exist. */
static enum fs_status check_kind(const struct xml_part *set, const struct record_set *after,
                                 struct err *err)
{
    struct xml_part alias;
    size_t count = 0;
    bool is_alias = set != NULL && xml_find(set, "AliasTarget", &alias);
    for (size_t i = 0; i < after->value_count; i++) {
        count += alias_is(after->values[i]) ? 1 : 0;
    }
    if ((set != NULL && route53_routing_of(set) != ROUTING_SIMPLE) ||
        (is_alias ? count == 1 && after->value_count == 1 : count == 0)) {
        return ST_OK;
    }
    return err_set(err, ST_INVALID, "%s: %s", after->name,
                   is_alias
                       ? "the record is an alias at Route 53, but the configured target is not"
                       : "the configured target is an alias, but the record at Route 53 is not");
}

/* Append the sets of a change as they are to be. */
static enum fs_status put_after(struct strbuf *out, const struct record_change *change,
                                const struct strbuf *before, struct err *err)
{
    struct xml_part rest = route53_part_of(before);
    struct xml_part set;
    const struct record_set *after = &change->after;
    uint64_t most = route53_most_weight(before);
    struct route53_pair pair;
    bool is_moved_pair =
        route53_find_pair(before, &pair) && !route53_has_values(&pair.primary, after);
    if (is_moved_pair && after->value_count == 1 && route53_has_values(&pair.secondary, after) &&
        route53_is_alias_in(after->values[0], ROUTE53_CLOUDFRONT)) {
        return err_set(
            err, ST_INVALID,
            "%s: cannot pin the pair, because only one of its records may be an alias to "
            "CloudFront. Give the PRIMARY a switch (`switches`), or use one simple alias",
            after->name);
    }
    if (after->detail != NULL && !text_equal(after->detail, change->before.detail)) {
        struct route53_answer saved;
        enum fs_status status = route53_read_saved(after, &saved, err);
        strbuf_put(out, saved.sets.text);
        route53_answer_end(&saved);
        TRY(status);
        return route53_check_described(out, NULL, after, err);
    }
    while (route53_next_set(&rest, &set)) {
        TRY(check_kind(&set, after, err));
        if (is_moved_pair && set.text == pair.primary.text) {
            route53_put_primary(out, &pair, change);
        } else {
            put_changed(out, &set, change, most > 0 ? most : 1);
        }
    }
    if (before->length == 0) {
        TRY(check_kind(NULL, after, err));
        put_new(out, after);
    }
    return route53_check_described(out, NULL, after, err);
}

static void put_actions(struct strbuf *out, const char *action, const struct strbuf *sets)
{
    static const struct xml_part name = {"ResourceRecordSet", sizeof("ResourceRecordSet") - 1};
    struct xml_part rest = route53_part_of(sets);
    struct xml_part set;
    while (route53_next_set(&rest, &set)) {
        strbuf_put_parts(out,
                         (const char *const[]){"\n<Change><Action>", action, "</Action>", NULL});
        put_element(out, &name, &set);
        strbuf_put(out, "</Change>");
    }
}

void route53_begin_batch(struct strbuf *out, const char *note)
{
    char comment[NOTE_BYTES];
    text_copy(comment, sizeof(comment), note);
    strbuf_put(out, "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<ChangeResourceRecordSetsRequest "
                    "xmlns=\"" ROUTE53_SPACE "\"><ChangeBatch><Comment>");
    xml_put_text(out, comment, strlen(comment));
    strbuf_put(out, "</Comment><Changes>");
}

void route53_end_batch(struct strbuf *out)
{
    strbuf_put(out, "\n</Changes></ChangeBatch></ChangeResourceRecordSetsRequest>\n");
}

enum fs_status route53_put_batch(struct strbuf *out, const struct record_change *changes,
                                 size_t count, const char *note, struct err *err)
{
    TEXT_BUF(creates);
    TEXT_BUF(after);
    route53_begin_batch(out, note);
    for (size_t i = 0; i < count; i++) {
        AUTO(route53_answer_end) struct route53_answer before = {0};
        TRY(route53_read_saved(&changes[i].before, &before, err));
        strbuf_reset(&after);
        TRY(put_after(&after, &changes[i], &before.sets, err));
        put_actions(out, "DELETE", &before.sets);
        put_actions(&creates, "CREATE", &after);
    }
    strbuf_put(out, creates.text);
    route53_end_batch(out);
    if (creates.has_failed || after.has_failed || out->has_failed) {
        return err_no_memory(err);
    }
    return ST_OK;
}
