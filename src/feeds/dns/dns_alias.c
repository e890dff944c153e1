/*
 * dns_alias.c - map the addresses in an answer back to the alias that they belong to.
 *
 * Why:   a server answers for an alias with the addresses of its target. A load balancer's
 *        addresses change, and each answer has only some, so no configuration can list them.
 * How:   every alias is resolved too, and its recent addresses are cached. An answer with an
 *        address of exactly one alias is reported as that alias, so that servers, resolvers and the
 *        provider's API can be compared. Other answers are left unchanged.
 * See:   core/util/alias.h; docs/guide/dns.md "States"
 */
#include <stdlib.h>
#include <string.h>

#include "dns_impl.h"
#include "dns_word.h"
#include "farshore/base/clock.h"
#include "farshore/core/util/alias.h"

#define RESOLVE_NS (30 * NS_PER_S) /* a load balancer's TTL is a minute */
#define CACHE_NS (600 * NS_PER_S)  /* how long an address stays cached */
#define ADDRESSES 64

struct cached {
    char address[256]; /* or the value of a CNAME; "" if unused */
    int64_t mono_ns;   /* when it was last seen */
};

struct dns_alias {
    struct dns_record *record;
    char *value; /* one of a target's: weighted records may have several aliases in a region */
    bool is_pending, has_answer;
    int64_t mono_next_ns;
    struct cached cached[ADDRESSES];
};

static bool add_alias(struct dns_record *record, const char *value, size_t length)
{
    struct dns_alias *aliases =
        reallocarray(record->aliases, record->alias_count + 1, sizeof(*aliases));
    if (aliases == NULL) {
        return false;
    }
    record->aliases = aliases;
    aliases[record->alias_count] =
        (struct dns_alias){.record = record, .value = strndup(value, length)};
    return aliases[record->alias_count++].value != NULL;
}

bool dns_aliases_open(struct dns_record *record)
{
    const struct dns_feed_record *reported = &record->reported;
    size_t length = 0;
    for (size_t i = 0; i < reported->target_count; i++) {
        for (const char *at = reported->targets[i].values; (length = strcspn(at, " ")) > 0;
             at += strspn(at, " ")) {
            if (alias_name(at, length) != NULL && !add_alias(record, at, length)) {
                return false;
            }
            at += length;
        }
    }
    return true;
}

void dns_aliases_free(struct dns_record *record)
{
    for (size_t i = 0; i < record->alias_count; i++) {
        free(record->aliases[i].value);
    }
    free(record->aliases);
}

/* ---- resolving ---- */

/* Use the address's own slot, else a free one, else the least recently seen. */
static void cache_address(struct dns_alias *alias, const char *address, size_t length,
                          int64_t now_ns)
{
    struct cached *slot = &alias->cached[0];
    for (size_t i = 0; i < ADDRESSES; i++) {
        struct cached *one = &alias->cached[i];
        if (strlen(one->address) == length && memcmp(one->address, address, length) == 0) {
            slot = one;
            break;
        }
        slot = one->mono_ns < slot->mono_ns ? one : slot;
    }
    if (length < sizeof(slot->address)) {
        memcpy(slot->address, address, length);
        slot->address[length] = '\0';
        slot->mono_ns = now_ns;
    }
}

static bool is_waiting(const struct dns_record *record)
{
    for (size_t i = 0; i < record->alias_count; i++) {
        if (record->aliases[i].is_pending && !record->aliases[i].has_answer) {
            return true;
        }
    }
    return false;
}

static void on_addresses(void *context, const struct resolver_answer *answer)
{
    struct dns_alias *alias = context;
    struct dns_record *record = alias->record;
    struct dns_word word;
    size_t length = 0;
    int64_t now_ns = clock_mono_ns();
    bool was_waiting = is_waiting(record);
    TEXT_BUF(values);
    dns_word(answer, alias_name(alias->value, strlen(alias->value)), record->type, false, &word,
             &values);
    for (const char *at = values.text; (length = strcspn(at, " ")) > 0; at += strspn(at, " ")) {
        cache_address(alias, at, length, now_ns);
        at += length;
    }
    record->feed->next_cache += word.is_reported ? 0 : 1; /* try the next resolver */
    alias->mono_next_ns = now_ns + (word.is_reported ? RESOLVE_NS : DNS_SEARCH_AGAIN_NS);
    alias->is_pending = false;
    alias->has_answer = true;
    if (was_waiting && !is_waiting(record)) {
        dns_record_begin_round(record);
    }
}

bool dns_aliases_resolve(struct dns_record *record, int64_t now_ns)
{
    struct dns_feed *feed = record->feed;
    for (size_t i = 0; i < record->alias_count && feed->cache_count > 0; i++) {
        struct dns_alias *alias = &record->aliases[i];
        if (!alias->is_pending && now_ns >= alias->mono_next_ns) {
            const struct dns_server *cache = feed->caches[feed->next_cache % feed->cache_count];
            alias->is_pending = true;
            resolver_query(cache->resolver, alias_name(alias->value, strlen(alias->value)),
                           record->type, on_addresses, alias);
        }
    }
    return is_waiting(record);
}

/* ---- matching ---- */

static bool has_one_of(const struct dns_alias *alias, const char *values)
{
    int64_t since_ns = clock_mono_ns() - CACHE_NS;
    size_t length = 0;
    for (const char *at = values; (length = strcspn(at, " ")) > 0; at += strspn(at, " ")) {
        for (size_t i = 0; i < ADDRESSES; i++) {
            const struct cached *one = &alias->cached[i];
            if (one->mono_ns > since_ns && strlen(one->address) == length &&
                memcmp(one->address, at, length) == 0) {
                return true;
            }
        }
        at += length;
    }
    return false;
}

void dns_aliases_match(const struct dns_record *record, struct strbuf *values)
{
    const struct dns_alias *found = NULL;
    for (size_t i = 0; i < record->alias_count; i++) {
        const struct dns_alias *alias = &record->aliases[i];
        if (!has_one_of(alias, values->text)) {
            continue;
        }
        if (found != NULL) {
            return; /* two aliases share these addresses */
        }
        found = alias;
    }
    if (found != NULL) {
        strbuf_reset(values);
        strbuf_put(values, found->value);
    }
}
