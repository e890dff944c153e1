/*
 * dns_feed.h - what DNS answers for the configured records, as events.
 *
 * Asked are the servers of the zone, each by itself and for what it has of its own, and resolvers, for what they
 * tell everybody. EVT_DNS_RECORD says at open what there is, EVT_DNS_SERVER who is asked, EVT_DNS_ANSWER
 * what each said. EVT_DNS_OWNER says whether external-dns claims the record.
 *
 * Pace    a record is asked for every DNS_CALM_NS; every DNS_SOON_NS after a change, for as long as old answers
 *         may live, and while dns_feed_hurry() is called.
 * Thread  everything here is for the loop thread; events reach the sink there too.
 * Source  docs/CONCEPTS.md "DNS"
 */
#ifndef FARSHORE_FEEDS_DNS_FEED_H
#define FARSHORE_FEEDS_DNS_FEED_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "farshore/base/err.h"
#include "farshore/core/event.h"

#define DNS_RESOLV_CONF "/etc/resolv.conf"

struct ev_loop;
struct dns_feed;

/* Where a record leads when it leads to one region. */
struct dns_feed_target {
    const char *region;
    const char *values;    /* a set, as in core/events_dns.h */
    const char *page_text; /* that the page of this region alone has; NULL none is known */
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
    /* Addresses of the zone's servers, "192.0.2.53:5300", where NS records do not lead to them; none: they are found. */
    const char *const *servers;
    size_t server_count;
    const char *zone; /* of these servers; NULL unknown */
    const char *own;  /* asked while no NS record leads to a server: the provider's; NULL none */
    /* Asked, by the name itself, while its addresses are of no target: somebody stands before it. NULL none. */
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
    const char *resolv_conf; /* where the system's are written; NULL: DNS_RESOLV_CONF */
};

/*
 * Start. Posts the configuration and returns at once.
 *
 * options  copied, texts too.
 * Returns  ST_OK; ST_INVALID for an address that is none, ST_NO_MEMORY.
 */
enum fs_status dns_feed_open(struct dns_feed **out, const struct dns_feed_options *options,
                             struct err *err);

/* Somebody is about to change records: ask often for the next seconds. */
void dns_feed_hurry(struct dns_feed *feed);

/* End: no event reaches the sink any more. Waits for nothing. NULL is fine. */
void dns_feed_close(struct dns_feed *feed);

/* Right after the open: query all records now, instead of spread over a second. */
void dns_feed_start_all(struct dns_feed *feed);

#endif
