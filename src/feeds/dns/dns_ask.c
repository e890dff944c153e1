/*
 * dns_ask.c - one question to one server for one record, and what came of it.
 *
 * How:   a server of the zone is asked for the zone's serial first: the set that it tells afterwards is at least as
 *        new. Who does not answer the first question is not asked the second.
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
    answer->name = record->told.name;
    answer->kind = record->told.kind;
    struct event event = {.type = EVT_DNS_ANSWER, .u.dns_answer = *answer};
    record->feed->sink.put(record->feed->sink.context, &event);
}

/* Other values than before: caches have the old ones for a while. */
static void note_change(struct dns_asker *asker, const char *values, int64_t ttl_s)
{
    if (text_equal(asker->values, values)) {
        return;
    }
    bool is_first = asker->values == NULL;
    free(asker->values);
    asker->values = strdup(values);
    if (!is_first) {
        dns_record_unsettle(asker->record, ttl_s);
    }
}

static void tell(struct dns_asker *asker, const struct resolver_answer *answer)
{
    struct dns_record *record = asker->record;
    struct dns_word word;
    struct strbuf values;
    bool is_of_zone = asker->role == DNS_ROLE_AUTH;
    strbuf_init(&values, alloc_heap());
    dns_word(answer, record->told.name, record->type, is_of_zone, &word, &values);
    dns_aliases_know(record, &values);
    asker->is_asked = false;
    if (!asker->is_gone) {
        if (word.is_told) {
            note_change(asker, values.text, word.ttl_s);
        }
        struct evt_dns_answer event = {
            .role = asker->role,
            .server = asker->label,
            .outcome = word.outcome,
            .values = word.is_told ? values.text : NULL,
            .ttl_s = word.ttl_s,
            .serial = asker->serial,
            .rtt_ns = answer->outcome == RESOLVER_ANSWERED ? answer->rtt_ns : -1,
            .detail = word.detail[0] != '\0' ? word.detail : NULL,
        };
        dns_post_answer(record, &event);
        if (is_of_zone && word.is_told) {
            dns_page_look(record);
        }
    }
    strbuf_destroy(&values);
}

static void on_set(void *context, const struct resolver_answer *answer)
{
    tell(context, answer);
}

static void on_serial(void *context, const struct resolver_answer *answer)
{
    struct dns_asker *asker = context;
    struct dns_record *record = asker->record;
    struct dns_word word;
    struct strbuf values;
    if (answer->outcome != RESOLVER_ANSWERED) {
        tell(asker, answer);
        return;
    }
    strbuf_init(&values, alloc_heap());
    dns_word(answer, record->told.name, WIRE_SOA, true, &word, &values);
    strbuf_destroy(&values);
    asker->serial = word.is_told ? word.serial : 0;
    resolver_ask(asker->server->resolver, record->told.name, record->type, on_set, asker);
}

void dns_asker_ask(struct dns_asker *asker)
{
    const struct dns_record *record = asker->record;
    asker->is_asked = true;
    asker->mono_begin_ns = clock_mono_ns();
    if (asker->server == NULL) {
        asker->is_asked = false;
        struct evt_dns_answer event = {.role = asker->role,
                                       .server = asker->label,
                                       .outcome = DNS_ANSWER_UNREACHABLE,
                                       .ttl_s = -1,
                                       .rtt_ns = -1,
                                       .detail = "its host name does not resolve"};
        dns_post_answer(record, &event);
    } else if (asker->role == DNS_ROLE_AUTH) {
        const char *zone = record->zone != NULL ? record->zone : record->told.zone;
        resolver_ask(asker->server->resolver, zone != NULL ? zone : record->told.name, WIRE_SOA,
                     on_serial, asker);
    } else {
        resolver_ask(asker->server->resolver, record->told.name, record->type, on_set, asker);
    }
}
