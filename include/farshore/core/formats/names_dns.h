/*
 * names_dns.h - roles of DNS servers, query outcomes and DNS verdicts.
 */
#ifndef FARSHORE_CORE_NAMES_DNS_H
#define FARSHORE_CORE_NAMES_DNS_H

#include "farshore/core/formats/names.h"

enum dns_role {
    DNS_ROLE_AUTH,     /* an authoritative server */
    DNS_ROLE_RESOLVER, /* a caching resolver */
    DNS_ROLE_PROVIDER, /* the provider's API */
    DNS_ROLE_HTTP,     /* an HTTP request to a proxied name */
};
extern const struct name_table names_dns_role;

/* The first three outcomes carry a set of values, which is empty for NODATA and NXDOMAIN. */
enum dns_outcome {
    DNS_ANSWER_OK,
    DNS_ANSWER_NODATA,   /* the name exists, but not this record */
    DNS_ANSWER_NXDOMAIN, /* there is no such name */
    DNS_ANSWER_SERVFAIL,
    DNS_ANSWER_REFUSED,
    DNS_ANSWER_NOT_AUTH, /* a listed name server is not authoritative */
    DNS_ANSWER_TIMEOUT,
    DNS_ANSWER_UNREACHABLE, /* refused connection, or no route */
    DNS_ANSWER_GARBLED,     /* the response does not match the query */
    DNS_ANSWER_ERROR,       /* another rcode, or a local error */
};
extern const struct name_table names_dns_outcome;

/* Where a name points, according to all answers. */
enum dns_verdict {
    DNS_UNKNOWN, /* no authoritative answer yet */
    DNS_PRIMARY, /* to the region where the streams live */
    DNS_STANDBY, /* to another region of the configuration */
    DNS_MIXED,   /* some answers differ from the others, or a set has values of several regions */
    DNS_EMPTY,   /* an authoritative server has no such record */
    DNS_FOREIGN, /* to an address that the configuration does not know */
};
extern const struct name_table names_dns_verdict;

/* Which record of a failover pair the provider answers with. Its health checks decide that. */
enum dns_answering {
    DNS_PAIR_NONE, /* the record is not known to be a failover pair */
    DNS_PAIR_UNKNOWN,
    DNS_PAIR_PRIMARY,
    DNS_PAIR_SECONDARY,
    DNS_PAIR_PINNED, /* both records have the same values, so health checks move no client */
};
extern const struct name_table names_dns_answering;

/* A failover pair, as its provider's API describes it. Texts are NULL if unknown. */
struct dns_pair {
    const char *primary, *secondary; /* their values: sorted, and joined by blanks */
    const char *why;                 /* the state of the health checks */
    enum dns_answering answering;    /* according to the health checks */
};

#endif
