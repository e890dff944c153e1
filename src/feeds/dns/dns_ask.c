/*
 * dns_ask.c - query one server for one record, and report the result.
 *
 * How:   an authoritative server is queried for the zone's serial first, so that the record set is
 *        at least as new. If that gets no answer, the second query is skipped. A name without its
 *        CNAME is queried for addresses: if it has some, the CNAME is flattened, not missing.
 * See:   dns_word.c for what an answer means
 */
#include <stdlib.h>
#include <string.h>

#include "dns_impl.h"
#include "dns_word.h"
#include "farshore/base/alloc.h"
#include "farshore/base/clock.h"
#include "farshore/base/text.h"

void dns_post_answer(const struct dns_record *record, struct evt_dns_answer *answer)
{
    answer->name = record->reported.name;
    answer->kind = record->reported.kind;
    struct event event = {.type = EVT_DNS_ANSWER, .u.dns_answer = *answer};
    record->feed->sink.put(record->feed->sink.context, &event);
}

bool dns_set_has(const char *set, const char *value, size_t length)
{
    for (const char *at = set; *at != '\0'; at += strspn(at, " ")) {
        size_t bytes = strcspn(at, " ");
        if (bytes == length && memcmp(at, value, length) == 0) {
            return true;
        }
        at += bytes;
    }
    return false;
}

/* The target that has all of the values; NULL none. */
static const struct dns_feed_target *target_of(const struct dns_record *record, const char *values)
{
    for (size_t i = 0; i < record->reported.target_count; i++) {
        const char *at = values;
        size_t length = 0;
        while ((length = strcspn(at, " ")) > 0 &&
               dns_set_has(record->targets[i].values, at, length)) {
            at += length + strspn(at + length, " ");
        }
        if (at != values && *at == '\0') {
            return &record->targets[i];
        }
    }
    return NULL;
}

/* Is it only another weighted record of the same region? */
static bool is_rotation(const struct dns_record *record, const char *before, const char *after)
{
    const struct dns_feed_target *target = target_of(record, before);
    return record->reported.may_be_weighted && target != NULL && target == target_of(record, after);
}

/* After a change, poll faster while caches may hold the old values. */
static void note_change(struct dns_poller *poller, const char *values, int64_t ttl_s)
{
    if (text_equal(poller->values, values)) {
        return;
    }
    bool is_change = poller->values != NULL && !is_rotation(poller->record, poller->values, values);
    free(poller->values);
    poller->values = strdup(values);
    if (is_change) {
        dns_record_unsettle(poller->record, ttl_s);
    }
}

/* Only the answers of a server that is queried without recursion must be authoritative. */
static void read_answer(const struct dns_poller *poller, const struct resolver_answer *answer,
                        uint16_t type, struct dns_word *word, struct strbuf *values)
{
    strbuf_init(values, alloc_heap());
    dns_word(answer, poller->record->reported.name, type, !poller->server->is_recursive, word,
             values);
}

static void finish_query(struct dns_poller *poller, const struct resolver_answer *answer,
                         const struct dns_word *word, const char *values)
{
    struct dns_record *record = poller->record;
    poller->is_asked = false;
    if (poller->is_gone) {
        return;
    }
    if (word->is_reported) {
        note_change(poller, values, word->ttl_s);
    }
    struct evt_dns_answer event = {
        .role = poller->role,
        .server = poller->label,
        .outcome = word->outcome,
        .values = word->is_reported ? values : NULL,
        .ttl_s = word->ttl_s,
        .serial = poller->serial,
        .rtt_ns = answer->outcome == RESOLVER_ANSWERED ? answer->rtt_ns : -1,
        .detail = word->detail[0] != '\0' ? word->detail : NULL,
    };
    dns_post_answer(record, &event);
    if (poller->role == DNS_ROLE_AUTH && word->is_reported) {
        dns_page_update(record);
    }
}

static void on_ipv6(void *context, const struct resolver_answer *answer);

/* A query for addresses that fails leaves it unknown whether the CNAME is missing. */
static void take_addresses(struct dns_poller *poller, const struct resolver_answer *answer,
                           uint16_t type)
{
    struct dns_word word;
    AUTO(strbuf_destroy) struct strbuf values = {0};
    read_answer(poller, answer, type, &word, &values);
    if (word.outcome == DNS_ANSWER_NODATA && type == WIRE_A) {
        resolver_query(poller->server->resolver, poller->record->reported.name, WIRE_AAAA, on_ipv6,
                       poller);
    } else {
        finish_query(poller, answer, &word, word.outcome == DNS_ANSWER_OK ? DNS_FLATTENED : "");
    }
}

static void on_ipv4(void *context, const struct resolver_answer *answer)
{
    take_addresses(context, answer, WIRE_A);
}

static void on_ipv6(void *context, const struct resolver_answer *answer)
{
    take_addresses(context, answer, WIRE_AAAA);
}

static void on_set(void *context, const struct resolver_answer *answer)
{
    struct dns_poller *poller = context;
    struct dns_record *record = poller->record;
    struct dns_word word;
    AUTO(strbuf_destroy) struct strbuf values = {0};
    read_answer(poller, answer, record->type, &word, &values);
    if (record->type == WIRE_CNAME && word.outcome == DNS_ANSWER_NODATA) {
        resolver_query(poller->server->resolver, record->reported.name, WIRE_A, on_ipv4, poller);
    } else {
        dns_aliases_match(record, &values);
        finish_query(poller, answer, &word, values.text);
    }
}

static void on_serial(void *context, const struct resolver_answer *answer)
{
    struct dns_poller *poller = context;
    struct dns_record *record = poller->record;
    struct dns_word word;
    if (answer->outcome != RESOLVER_ANSWERED) {
        on_set(poller, answer);
        return;
    }
    TEXT_BUF(values);
    dns_word(answer, record->reported.name, WIRE_SOA, true, &word, &values);
    poller->serial = word.is_reported ? word.serial : 0;
    if (!poller->is_gone && (word.is_reported || poller->server->is_recursive)) {
        dns_owner_query(record, poller);
    }
    resolver_query(poller->server->resolver, record->reported.name, record->type, on_set, poller);
}

void dns_poller_query(struct dns_poller *poller)
{
    const struct dns_record *record = poller->record;
    poller->is_asked = true;
    poller->mono_begin_ns = clock_mono_ns();
    if (poller->server == NULL) {
        poller->is_asked = false;
        struct evt_dns_answer event = {.role = poller->role,
                                       .server = poller->label,
                                       .outcome = DNS_ANSWER_UNREACHABLE,
                                       .ttl_s = -1,
                                       .rtt_ns = -1,
                                       .detail = "its host name does not resolve"};
        dns_post_answer(record, &event);
    } else if (poller->role == DNS_ROLE_AUTH) {
        const char *zone = record->zone != NULL ? record->zone : record->reported.zone;
        resolver_query(poller->server->resolver, zone != NULL ? zone : record->reported.name,
                       WIRE_SOA, on_serial, poller);
    } else {
        resolver_query(poller->server->resolver, record->reported.name, record->type, on_set,
                       poller);
    }
}
