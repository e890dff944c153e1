/*
 * dns_find.c - from a name to the addresses of its zone's servers.
 *
 * Rules: each address counts as a server. One without a route from here (such as IPv6) is skipped.
 * See:   dns_find.h; tests/unit/feeds/dns/test_dns_feed.c
 */
#include "dns_find.h"

#include <stdlib.h>
#include <string.h>

#include "dns_word.h"
#include "farshore/base/text.h"

static void finish(struct dns_find *find)
{
    if (--find->pending == 0) {
        find->done(find->context, find);
    }
}

static void add_server(struct dns_find *find, const char *name, const char *address, size_t length)
{
    if (find->server_count == FIND_SERVERS) {
        find->is_cut = true;
        return;
    }
    struct found_server *server = &find->servers[find->server_count++];
    server->name = name;
    length = length < sizeof(server->address) ? length : 0;
    memcpy(server->address, address, length);
    server->address[length] = '\0';
}

/* Measure the first value of a set; false at its end. */
static bool next_value(const char *const *set, size_t *length)
{
    *length = strcspn(*set, " ");
    return *length > 0;
}

static void take_addresses(struct find_name *name, const struct resolver_answer *answer,
                           uint16_t type)
{
    struct dns_word word;
    size_t length = 0;
    TEXT_BUF(values);
    dns_word(answer, name->name, type, false, &word, &values);
    for (const char *at = values.text; next_value(&at, &length); at += strspn(at, " ")) {
        char address[FIND_ADDRESS_BYTES] = "";
        memcpy(address, at, length < sizeof(address) ? length : 0);
        if (resolver_has_route(address)) {
            name->has_address = true;
            add_server(name->find, name->name, at, length);
        }
        at += length;
    }
}

static void on_v6(void *context, const struct resolver_answer *answer)
{
    struct find_name *name = context;
    take_addresses(name, answer, WIRE_AAAA);
    if (!name->has_address) {
        add_server(name->find, name->name, "", 0); /* show the broken delegation */
    }
    finish(name->find);
}

static void on_v4(void *context, const struct resolver_answer *answer)
{
    struct find_name *name = context;
    take_addresses(name, answer, WIRE_A);
    resolver_query(name->find->resolver, name->name, WIRE_AAAA, on_v6, name);
}

static void on_names(void *context, const struct resolver_answer *answer)
{
    struct dns_find *find = context;
    struct dns_word word;
    size_t length = 0;
    TEXT_BUF(values);
    dns_word(answer, find->zone, WIRE_NS, false, &word, &values);
    for (const char *at = values.text; next_value(&at, &length); at += strspn(at, " ")) {
        char *copy = find->name_count < FIND_NAMES ? strndup(at, length) : NULL;
        find->is_cut = find->is_cut || copy == NULL;
        if (copy != NULL) {
            find->names[find->name_count++] = (struct find_name){.find = find, .name = copy};
        }
        at += length;
    }
    find->pending += (unsigned)find->name_count;
    for (size_t i = 0; i < find->name_count; i++) {
        resolver_query(find->resolver, find->names[i].name, WIRE_A, on_v4, &find->names[i]);
    }
    finish(find);
}

static bool is_in_zone(const char *name, const char *zone)
{
    size_t name_length = strlen(name);
    size_t zone_length = strlen(zone);
    const char *end = name + name_length - zone_length;
    return zone_length <= name_length && strcmp(end, zone) == 0 && (end == name || end[-1] == '.');
}

/* An answer with the root zone's SOA means that no zone has the name. */
static void on_zone(void *context, const struct resolver_answer *answer)
{
    struct dns_find *find = context;
    bool is_reported = dns_word_zone(answer, find->zone, sizeof(find->zone));
    if (is_reported && strcmp(find->zone, ".") != 0 && is_in_zone(find->asked, find->zone)) {
        resolver_query(find->resolver, find->zone, WIRE_NS, on_names, find);
        return;
    }
    /* For a CNAME, the answer has the zone of its target: try the parent name. */
    const char *dot = strchr(find->asked, '.');
    if (is_reported && !is_in_zone(find->asked, find->zone) && dot != NULL && dot[1] != '\0') {
        find->asked = dot + 1;
        resolver_query(find->resolver, find->asked, WIRE_SOA, on_zone, find);
        return;
    }
    find->zone[0] = '\0';
    finish(find);
}

void dns_find_begin(struct dns_find *find, struct resolver *resolver, const char *name,
                    void (*done)(void *context, const struct dns_find *find), void *context)
{
    dns_find_end(find);
    find->resolver = resolver;
    find->done = done;
    find->context = context;
    find->asked = name;
    find->pending = 1;
    resolver_query(resolver, name, WIRE_SOA, on_zone, find);
}

void dns_find_end(struct dns_find *find)
{
    for (size_t i = 0; i < find->name_count; i++) {
        free(find->names[i].name);
    }
    memset(find, 0, sizeof(*find));
}
