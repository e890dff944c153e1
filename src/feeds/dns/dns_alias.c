/*
 * dns_alias.c - whose addresses are these, where a record is an alias?
 *
 * Why:   a server answers for an alias with the addresses of what it names. A load balancer has others tomorrow, and some
 *        of them at a time: no configuration can list them.
 * How:   the names of all targets' aliases are asked for, too, and the addresses of the last minutes kept. An answer that
 *        has one of them, and none of another alias, is told as the alias itself: so servers, caches and the provider's
 *        API agree or differ by what users get, and not by which addresses came.
 * Rules: what belongs to no target stays as it came.
 * See:   core/alias.h; docs/CONCEPTS.md "DNS"
 */
#include <stdlib.h>
#include <string.h>

#include "dns_impl.h"
#include "dns_word.h"
#include "farshore/base/alloc.h"
#include "farshore/base/clock.h"
#include "farshore/core/alias.h"

#define ASK_NS (30 * NS_PER_S)   /* a load balancer's own answers live for a minute */
#define KEEP_NS (600 * NS_PER_S) /* an address that it may still have */
#define ADDRESSES 64

struct known {
    char address[256]; /* or the value of a CNAME; "" free */
    int64_t mono_ns;   /* when it was told last */
};

struct dns_alias {
    struct dns_record *record;
    char *value; /* one of a target's: weighted records may have several aliases in a region */
    bool is_asked, was_told;
    int64_t mono_next_ns;
    struct known known[ADDRESSES];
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

/* ---- where they lead ---- */

/* Its own place, a free one, or that of the one that was not told for longest. */
static void know(struct dns_alias *alias, const char *address, size_t length, int64_t now_ns)
{
    struct known *place = &alias->known[0];
    for (size_t i = 0; i < ADDRESSES; i++) {
        struct known *one = &alias->known[i];
        if (strlen(one->address) == length && memcmp(one->address, address, length) == 0) {
            place = one;
            break;
        }
        place = one->mono_ns < place->mono_ns ? one : place;
    }
    if (length < sizeof(place->address)) {
        memcpy(place->address, address, length);
        place->address[length] = '\0';
        place->mono_ns = now_ns;
    }
}

static bool is_waiting(const struct dns_record *record)
{
    for (size_t i = 0; i < record->alias_count; i++) {
        if (record->aliases[i].is_asked && !record->aliases[i].was_told) {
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
    struct strbuf values;
    size_t length = 0;
    int64_t now_ns = clock_mono_ns();
    bool was_waiting = is_waiting(record);
    strbuf_init(&values, alloc_heap());
    dns_word(answer, alias_name(alias->value, strlen(alias->value)), record->type, false, &word,
             &values);
    for (const char *at = values.text; (length = strcspn(at, " ")) > 0; at += strspn(at, " ")) {
        know(alias, at, length, now_ns);
        at += length;
    }
    record->feed->next_cache += word.is_reported ? 0 : 1; /* perhaps another one knows */
    alias->mono_next_ns = now_ns + (word.is_reported ? ASK_NS : DNS_SEARCH_AGAIN_NS);
    alias->is_asked = false;
    alias->was_told = true;
    strbuf_destroy(&values);
    if (was_waiting && !is_waiting(record)) {
        dns_record_begin_round(record);
    }
}

bool dns_aliases_ask(struct dns_record *record, int64_t now_ns)
{
    struct dns_feed *feed = record->feed;
    for (size_t i = 0; i < record->alias_count && feed->cache_count > 0; i++) {
        struct dns_alias *alias = &record->aliases[i];
        if (!alias->is_asked && now_ns >= alias->mono_next_ns) {
            const struct dns_server *cache = feed->caches[feed->next_cache % feed->cache_count];
            alias->is_asked = true;
            resolver_ask(cache->resolver, alias_name(alias->value, strlen(alias->value)),
                         record->type, on_addresses, alias);
        }
    }
    return is_waiting(record);
}

/* ---- whose they are ---- */

static bool has_one_of(const struct dns_alias *alias, const char *values)
{
    int64_t since_ns = clock_mono_ns() - KEEP_NS;
    size_t length = 0;
    for (const char *at = values; (length = strcspn(at, " ")) > 0; at += strspn(at, " ")) {
        for (size_t i = 0; i < ADDRESSES; i++) {
            const struct known *one = &alias->known[i];
            if (one->mono_ns > since_ns && strlen(one->address) == length &&
                memcmp(one->address, at, length) == 0) {
                return true;
            }
        }
        at += length;
    }
    return false;
}

void dns_aliases_know(const struct dns_record *record, struct strbuf *values)
{
    const struct dns_alias *found = NULL;
    for (size_t i = 0; i < record->alias_count; i++) {
        const struct dns_alias *alias = &record->aliases[i];
        if (!has_one_of(alias, values->text)) {
            continue;
        }
        if (found != NULL) {
            return; /* both are behind the same addresses */
        }
        found = alias;
    }
    if (found != NULL) {
        strbuf_reset(values);
        strbuf_put(values, found->value);
    }
}
