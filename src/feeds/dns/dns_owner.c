/*
 * dns_owner.c - does external-dns own a record? It would revert a flip at its next sync.
 *
 * How:   all names that its ownership record may have are queried at once, beside the record's own queries. One more
 *        name, which external-dns never creates, shows whether a wildcard answers for the others.
 * Rules: a resolver is queried first, because finding the authoritative servers takes several round trips. It may not
 *        see the zone, so only an authoritative server can report that there is no owner. A lookup that fails reports nothing.
 * See:   dns_txt.c; core/guards/dns/guard_dns.c; tests/unit/feeds/dns/test_dns_feed.c
 */
#include <stdlib.h>
#include <string.h>

#include "dns_impl.h"
#include "dns_txt.h"
#include "farshore/base/clock.h"

#define NAMES_MOST 3
#define GIVE_UP_NS (30 * NS_PER_S) /* a server that was dropped never ends its queries */

struct lookup;

struct query {
    struct lookup *lookup;
    char name[DNS_TXT_NAME_BYTES]; /* "" is not queried */
    struct dns_txt_claim claim;
};

struct lookup {
    struct dns_record *record;
    struct query queries[NAMES_MOST + 1]; /* the last one finds a wildcard */
    unsigned pending;
    int64_t mono_next_ns;
};

struct dns_owner {
    struct lookup at_resolver, at_zone;
    bool has_result; /* from an authoritative server */
};

static void prepare(struct dns_record *record, struct lookup *lookup)
{
    const struct dns_feed_record *reported = &record->reported;
    /* Many releases name the record of an AWS alias as if the alias were a CNAME. */
    const char *types[] = {reported->kind, "",
                           strcmp(reported->kind, "CNAME") != 0 ? "CNAME" : NULL,
                           reported->name[0] != '*' ? "none" : NULL};
    lookup->record = record;
    for (size_t i = 0; i <= NAMES_MOST; i++) {
        struct query *query = &lookup->queries[i];
        query->lookup = lookup;
        if (types[i] == NULL ||
            !dns_txt_name(&reported->txt, reported->name, types[i], query->name)) {
            query->name[0] = '\0';
        }
    }
}

bool dns_owner_open(struct dns_record *record)
{
    record->owner = calloc(1, sizeof(*record->owner));
    if (record->owner != NULL) {
        prepare(record, &record->owner->at_resolver);
        prepare(record, &record->owner->at_zone);
    }
    return record->owner != NULL;
}

/* The record's own name exists, so no wildcard answers for it. */
static bool is_claim(const struct lookup *lookup, const struct query *query)
{
    const struct dns_txt_claim *wildcard = &lookup->queries[NAMES_MOST].claim;
    bool is_wildcard = wildcard->is_found &&
                       strcmp(query->name, lookup->record->reported.name) != 0 &&
                       strcmp(wildcard->owner, query->claim.owner) == 0 &&
                       strcmp(wildcard->resource, query->claim.resource) == 0;
    return query->claim.is_found && !is_wildcard;
}

static void post(const struct dns_record *record, const struct query *found)
{
    struct event event = {
        .type = EVT_DNS_OWNER,
        .u.dns_owner = {.name = record->reported.name, .kind = record->reported.kind}};
    if (found != NULL) {
        const struct dns_txt_claim *claim = &found->claim;
        event.u.dns_owner.txt_name = found->name;
        event.u.dns_owner.owner = claim->owner[0] != '\0' ? claim->owner : NULL;
        event.u.dns_owner.resource = claim->resource[0] != '\0' ? claim->resource : NULL;
    }
    record->feed->sink.put(record->feed->sink.context, &event);
}

static void finish(struct lookup *lookup)
{
    struct dns_owner *owner = lookup->record->owner;
    const struct query *found = NULL;
    bool is_complete = true;
    if (--lookup->pending > 0) {
        return;
    }
    for (size_t i = 0; i < NAMES_MOST && found == NULL; i++) {
        const struct query *query = &lookup->queries[i];
        found = is_claim(lookup, query) ? query : NULL;
        is_complete = is_complete && query->claim.is_answered;
    }
    bool is_at_zone = lookup == &owner->at_zone;
    bool has_result = found != NULL || is_complete;
    lookup->mono_next_ns = clock_mono_ns() + (has_result ? DNS_OWNER_NS : DNS_SEARCH_AGAIN_NS);
    if (is_at_zone ? has_result : found != NULL && !owner->has_result) {
        owner->has_result = is_at_zone;
        post(lookup->record, found);
    }
}

static void on_txt(void *context, const struct resolver_answer *answer)
{
    struct query *query = context;
    dns_txt_read(answer, query->name, &query->claim);
    finish(query->lookup);
}

/* An apex's ownership record may be named outside of its zone, where its servers refuse the query. */
static bool is_in_zone(const struct dns_record *record, const char *name)
{
    const char *zone = record->zone != NULL ? record->zone : record->reported.zone;
    size_t length = strlen(name);
    if (zone == NULL || strcmp(name, zone) == 0) {
        return true;
    }
    size_t tail = strlen(zone);
    return length > tail && name[length - tail - 1] == '.' &&
           strcmp(name + length - tail, zone) == 0;
}

static void begin(struct lookup *lookup, struct resolver *resolver)
{
    int64_t now_ns = clock_mono_ns();
    if (now_ns < lookup->mono_next_ns) {
        return;
    }
    lookup->mono_next_ns = now_ns + GIVE_UP_NS;
    lookup->pending = 1;
    for (size_t i = 0; i <= NAMES_MOST; i++) {
        struct query *query = &lookup->queries[i];
        bool is_skipped = query->name[0] == '\0' || !is_in_zone(lookup->record, query->name);
        query->claim = (struct dns_txt_claim){.is_answered = is_skipped};
        if (!is_skipped) {
            lookup->pending++;
            resolver_query(resolver, query->name, WIRE_TXT, on_txt, query);
        }
    }
    finish(lookup);
}

void dns_owner_query(struct dns_record *record, const struct dns_poller *poller)
{
    const struct dns_feed *feed = record->feed;
    if (poller != NULL) {
        begin(&record->owner->at_zone, poller->server->resolver);
    } else if (!record->owner->has_result && !record->reported.is_private &&
               record->reported.server_count == 0 && feed->cache_count > 0) {
        begin(&record->owner->at_resolver,
              feed->caches[feed->next_cache % feed->cache_count]->resolver);
    }
}
