/*
 * dns_feed.h - what DNS answers for the configured records, as events.
 *
 * The feed queries each authoritative server without recursion, and each resolver as a client
 * would. EVT_DNS_RECORD lists the records at open, EVT_DNS_SERVER the servers, and EVT_DNS_ANSWER
 * each answer. EVT_DNS_OWNER reports whether external-dns claims the record.
 *
 * Pace:   every DNS_CALM_NS; every DNS_SOON_NS after a change, while old answers may be cached, and
 *         while dns_feed_hurry() is being called.
 * Thread: the loop's; events reach the sink there too.
 * See:   docs/guide/dns.md "States"
 */
#ifndef FARSHORE_FEEDS_DNS_FEED_H
#define FARSHORE_FEEDS_DNS_FEED_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/base/err.h"
#include "farshore/core/events/event.h"

#define DNS_RESOLV_CONF "/etc/resolv.conf"

struct ev_loop;
struct dns_feed;

/* The values of a record when it points to one region. */
struct dns_feed_target {
    const char *region;
    const char *values;    /* a set, as in core/events/events_dns.h */
    const char *page_text; /* found only on this region's page; NULL if unknown */
};

/* How external-dns names its ownership records: its flags --txt-prefix and so on. NULL: not set. */
struct dns_txt_naming {
    const char *prefix, *suffix, *wildcard;
};

struct dns_feed_record {
    const char *name, *kind; /* "api.example.org.", "A" */
    const char *provider;
    const struct dns_feed_target *targets;
    size_t target_count;
    /* Authoritative addresses, such as "192.0.2.53:5300"; if none, NS records are used. */
    const char *const *servers;
    size_t server_count;
    const char *zone; /* of these servers; NULL unknown */
    const char *own;  /* the provider's server, used until NS records yield one; or NULL */
    /* Fetched while the name's addresses match no target, as with a proxy. May be NULL. */
    const char *page_url;
    bool is_private;      /* only `servers` are queried: all others may answer from a public zone */
    bool are_resolvers;   /* `servers` may need recursion, and answer without authority */
    bool may_be_weighted; /* an answer may have only a part of a target's values */
    struct dns_txt_naming txt;
};

struct dns_feed_options {
    struct ev_loop *loop;
    struct event_sink sink;
    const struct dns_feed_record *records;
    size_t record_count;
    const char *const *resolvers; /* "system" or an address; none: "system" */
    size_t resolver_count;
    const char *resolv_conf; /* lists the system's resolvers; NULL: DNS_RESOLV_CONF */
};

/* Emit the configuration and start; this does not block. The options and their strings are copied.
 * Returns ST_OK, ST_INVALID for a malformed address, or ST_NO_MEMORY. */
enum fs_status dns_feed_open(struct dns_feed **out, const struct dns_feed_options *options,
                             struct err *err);

/* Records are about to change: poll faster for the next few seconds. */
void dns_feed_hurry(struct dns_feed *feed);

/* Close without blocking; no event follows. Accepts NULL. */
void dns_feed_close(struct dns_feed *feed);

/* Right after the open: query all records now, instead of spread over a second. */
void dns_feed_start_all(struct dns_feed *feed);

#endif
