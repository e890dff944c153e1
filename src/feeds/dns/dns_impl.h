/*
 * dns_impl.h - the parts of the DNS feed. Private to feeds.
 */
#ifndef FARSHORE_SRC_FEEDS_DNS_IMPL_H
#define FARSHORE_SRC_FEEDS_DNS_IMPL_H

#include <ev.h>

#include "dns_find.h"
#include "farshore/base/strbuf.h"
#include "farshore/feeds/dns_feed.h"
#include "farshore/net/http.h"

#define DNS_SEARCH_NS (300 * NS_PER_S)      /* between two searches for a zone's servers */
#define DNS_SEARCH_AGAIN_NS (10 * NS_PER_S) /* after one that found none */
#define DNS_HURRY_NS (15 * NS_PER_S)        /* after dns_feed_hurry() */

/* One server, shared by all records. */
struct dns_server {
    struct dns_server *next;
    struct resolver *resolver;
    unsigned users;
    bool is_recursive;
    char address[]; /* with its port, if it has one */
};

/* Polls one server for one record. */
struct dns_poller {
    struct dns_poller *next;
    struct dns_record *record;
    struct dns_server *server; /* NULL: there is no address */
    enum dns_role role;
    bool is_asked;         /* a query is pending */
    bool is_gone;          /* to be dropped when its query has ended */
    bool is_kept;          /* the last search found it again */
    int64_t mono_begin_ns; /* of the last query */
    uint32_t serial;
    char *values; /* last answer; NULL if none yet */
    char label[];
};

struct dns_alias;
struct dns_owner;

struct dns_record {
    struct dns_feed *feed;
    struct dns_feed_record reported; /* a copy of the options; the feed owns the strings */
    struct dns_feed_target *targets; /* owns reported.targets */
    uint16_t type;
    struct dns_poller *pollers;
    ev_timer timer;
    int64_t mono_round_ns;  /* start of the last round */
    int64_t mono_soon_ns;   /* poll fast until then */
    int64_t mono_search_ns; /* earliest next search for the zone's servers */
    struct dns_find find;
    bool is_missed; /* the last search failed, and that was reported */
    char *zone;     /* as found; NULL: as configured, or unknown */
    struct http_call *page;
    bool has_page;             /* only its page shows which region serves it */
    struct dns_alias *aliases; /* of its targets */
    size_t alias_count;
    struct dns_owner *owner; /* the lookup of external-dns's TXT records */
};

struct dns_feed {
    struct ev_loop *loop;
    struct event_sink sink;
    struct dns_record *records;
    size_t record_count;
    struct dns_server *servers;
    struct dns_server *caches[16]; /* the recursive resolvers */
    size_t cache_count, next_cache;
    struct http_client *client; /* NULL: no record has a page */
    char **texts;               /* copies of the options' strings */
    size_t text_count;
};

/* ---- dns_feed.c ---- */

/* Poll the record fast while answers with this TTL may be cached. */
void dns_record_unsettle(struct dns_record *record, int64_t ttl_s);

/* Query all its servers now. */
void dns_record_begin_round(struct dns_record *record);

/* ---- dns_ask.c ---- */

bool dns_set_has(const char *set, const char *value, size_t length);

void dns_poller_query(struct dns_poller *poller);
void dns_post_answer(const struct dns_record *record, struct evt_dns_answer *answer);

/* ---- dns_pollers.c ---- */

/* The shared server of an address; NULL without memory, or for a malformed address. */
struct dns_server *dns_server_take(struct dns_feed *feed, const char *address, bool is_recursive,
                                   struct err *err);
void dns_server_release(struct dns_feed *feed, struct dns_server *server);

/* Add a poller and report it. Takes over the reference to the server. */
struct dns_poller *dns_poller_add(struct dns_record *record, enum dns_role role, const char *label,
                                  struct dns_server *server);

/* Drop the pollers that are gone and have no query pending. */
void dns_pollers_sweep(struct dns_record *record);
void dns_pollers_free(struct dns_record *record);

/* Search for the zone's servers if that is due. */
void dns_search(struct dns_record *record, int64_t now_ns);

/* ---- dns_page.c ---- */

/* After an authoritative answer: fetch the page from now on if no address matches a target. */
void dns_page_update(struct dns_record *record);
void dns_page_fetch(struct dns_record *record);

/* ---- dns_owner.c ---- */

/* Prepare the lookup of external-dns's TXT records. False without memory. Freed with free(). */
bool dns_owner_open(struct dns_record *record);

/* Begin that lookup when it is due: at an authoritative server that answers, or with NULL at a resolver. */
void dns_owner_query(struct dns_record *record, const struct dns_poller *poller);

/* ---- dns_alias.c ---- */

/* Find the aliases among the targets. False without memory. */
bool dns_aliases_open(struct dns_record *record);
void dns_aliases_free(struct dns_record *record);

/* Resolve the aliases if that is due. True while one awaits its first answer, without which no
 * other answer can be matched; the next round then begins as soon as they have come. */
bool dns_aliases_resolve(struct dns_record *record, int64_t now_ns);

/* Replace a set of addresses by the alias that resolves to them, if there is one. */
void dns_aliases_match(const struct dns_record *record, struct strbuf *values);

#endif
