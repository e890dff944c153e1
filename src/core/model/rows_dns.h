/*
 * rows_dns.h - the rows of DNS records: their targets, their servers, and each server's last
 * answer.
 *
 * Sets of values are strings, as in events_dns.h; NULL if unknown.
 */
#ifndef FARSHORE_CORE_ROWS_DNS_H
#define FARSHORE_CORE_ROWS_DNS_H

#include "farshore/core/views/view_dns.h"
#include "rows.h"

/*
 * Consecutive new answers after which a resolver, which may be a pool of caches, counts as updated.
 */
#define DNS_NEWS 3
#define DNS_TTL_MOST_S INT64_C(0x7fffffff)
#define DNS_MANY (ROW_NONE - 1)    /* values of several regions, or of one and others */
#define DNS_NOWHERE (ROW_NONE - 2) /* an empty set */

struct dns_target_row {
    uint32_t region;
    char *values;
};

struct dns_answer_row {
    enum dns_role role;
    enum dns_outcome outcome; /* of the last query */
    char *server, *values, *detail;
    uint32_t region; /* named by the HTTP response; ROW_NONE unknown */
    uint32_t serial; /* 0 unknown */
    uint32_t news;   /* consecutive answers that match the zone; up to DNS_NEWS */
    int64_t ttl_s, rtt_ns;
    int64_t mono_ns;          /* of the last outcome; NEVER */
    int64_t reported_mono_ns; /* of `values`; NEVER */
    int64_t old_mono_ns;      /* of a resolver: when its last old answer expires; NEVER */
    bool is_proxied, is_private, is_weighted; /* of the API's row: see struct evt_dns_answer */
    enum dns_answering answering; /* of the API's row, like the next three: see struct dns_pair */
    char *primary, *secondary, *health;
};

struct dns_row {
    char *name, *type, *provider;
    char *values;             /* the newest that a server of the zone has */
    uint32_t serial;          /* the newest */
    enum dns_verdict verdict; /* as it was logged last */
    struct since since;
    bool was_detour, was_moving; /* at the last evaluation: see struct dns_look */
    /* When an answer expires that was cached just before an authoritative server changed; NEVER. */
    int64_t old_mono_ns;
    bool is_private, has_servers, may_be_weighted; /* see struct evt_dns_record */
    bool is_owner_known;                           /* the owner_ members are valid */
    int64_t owner_mono_ns;
    char *owner_txt_name, *owner, *owner_resource; /* see struct evt_dns_owner */
    struct dns_target_row *targets;
    uint32_t target_count, target_capacity;
    struct dns_answer_row *answers;
    uint32_t answer_count, answer_capacity;
};

#endif
