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

/* One server, for all records that it is asked for. */
struct dns_server {
    struct dns_server *next;
    struct resolver *resolver;
    unsigned users;
    bool is_recursive;
    char address[]; /* with its port, if it has one */
};

/* One server that is asked for one record. */
struct dns_poller {
    struct dns_poller *next;
    struct dns_record *record;
    struct dns_server *server; /* NULL: there is no address */
    enum dns_role role;
    bool is_asked;         /* a question is under way */
    bool is_gone;          /* to be dropped when its question has ended */
    bool is_kept;          /* the last search found it again */
    int64_t mono_begin_ns; /* of the last question */
    uint32_t serial;
    char *values; /* that it told last; NULL never */
    char label[];
};

struct dns_alias;
struct dns_owner;

struct dns_record {
    struct dns_feed *feed;
    struct dns_feed_record reported; /* texts are the feed's */
    struct dns_feed_target *targets; /* told.targets */
    uint16_t type;
    struct dns_poller *askers;
    ev_timer timer;
    int64_t mono_round_ns;  /* when all were asked last */
    int64_t mono_soon_ns;   /* until then often */
    int64_t mono_search_ns; /* no search for the zone's servers before */
    struct dns_find find;
    bool is_missed; /* the last search found nobody; that was said */
    char *zone;     /* that was found; NULL: as told, or unknown */
    struct http_call *page;
    bool has_page;             /* its page tells who serves it */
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
    struct dns_server *caches[16]; /* that find a zone's servers */
    size_t cache_count, next_cache;
    struct http_client *client; /* NULL: no record has a page */
    char **texts;               /* copies of the options' */
    size_t text_count;
};

/* ---- dns_feed.c ---- */

/* Ask it again soon, for as long as answers of so many seconds may live. */
void dns_record_unsettle(struct dns_record *record, int64_t ttl_s);

/* Ask everybody now. */
void dns_record_begin_round(struct dns_record *record);

/* ---- dns_ask.c ---- */

/* Does a set have the value of that length? */
bool dns_set_has(const char *set, const char *value, size_t length);

void dns_poller_query(struct dns_poller *poller);
void dns_post_answer(const struct dns_record *record, struct evt_dns_answer *answer);

/* ---- dns_pollers.c ---- */

/* The one server object of an address; NULL without memory, or for an address that is none. */
struct dns_server *dns_server_take(struct dns_feed *feed, const char *address, bool is_recursive,
                                   struct err *err);
void dns_server_release(struct dns_feed *feed, struct dns_server *server);

/* One more who is asked; his server is taken over. Says so. */
struct dns_poller *dns_poller_add(struct dns_record *record, enum dns_role role, const char *label,
                                  struct dns_server *server);

/* Drop those that are gone and wait for nothing. */
void dns_askers_sweep(struct dns_record *record);
void dns_askers_free(struct dns_record *record);

/* Look for the zone's servers when it is time. */
void dns_search(struct dns_record *record, int64_t now_ns);

/* ---- dns_page.c ---- */

/* A server of the zone told a set: who stands before the name, if nothing that they have is a target? */
void dns_page_look(struct dns_record *record);
void dns_page_ask(struct dns_record *record);

/* ---- dns_owner.c ---- */

/* Prepare the lookup of external-dns's TXT records. False without memory. Freed with free(). */
bool dns_owner_open(struct dns_record *record);

/* Begin that lookup when it is due: at an authoritative server that answers, or with NULL at a resolver. */
void dns_owner_ask(struct dns_record *record, const struct dns_poller *poller);

/* ---- dns_alias.c ---- */

/* Find the aliases among the targets. False without memory. */
bool dns_aliases_open(struct dns_record *record);
void dns_aliases_free(struct dns_record *record);

/* Ask where they lead when it is time. True: no answer can be understood before the first word of each is there, and then
 * the next round begins at once. */
bool dns_aliases_ask(struct dns_record *record, int64_t now_ns);

/* Where a set is what an alias leads to, make it that alias. */
void dns_aliases_know(const struct dns_record *record, struct strbuf *values);

#endif
