/*
 * record_set.h - DNS records as a provider has them, to be read, compared, written and restored.
 */
#ifndef FARSHORE_PROVIDERS_RECORD_SET_H
#define FARSHORE_PROVIDERS_RECORD_SET_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/core/formats/names_dns.h"

/* All records of one name and type, as the provider has them. Texts are clean. */
struct record_set {
    const char *name; /* "api.example.org." */
    const char *type; /* "A" */
    int64_t ttl_s;
    const char *const *values; /* sorted and unique */
    size_t value_count;        /* 0: there is no such record */
    const char *note;          /* of the provider's comment field; NULL none */
    /* "simple", "failover", "pinned", "switch", "weighted", "alias", "proxied" or "pool". A pinned
     * set is a failover pair whose records have the same values. */
    const char *how;
    /* The driver's own JSON object, with what else it needs to find, compare and restore the set.
     * It is stored in the journal, so that another process can resume. */
    const char *detail;
    /* What the driver saw that changes without an edit, such as health: its own JSON object, for provider_warning().
     * Never compared or restored. NULL none. A failover pair has "primary" and "secondary" in it:
     * the values of each record, sorted and joined by blanks. */
    const char *status;
    bool is_proxied; /* DNS never shows its values; only HTTP shows where users go */
    /* The zone is private: only resolvers inside its networks answer for it, and the name servers of its NS records do
     * not. False also when the login may not read that. */
    bool is_private;
    bool is_flattened; /* a CNAME that DNS never shows: it answers with the target's addresses */
    /* The health check whose inversion routes this set, and perhaps others; NULL if none. Changing
     * it takes a separate request. */
    const char *switch_id;
};

/*
 * A warning about a change, from the provider's own health checks. For a change that leaves the
 * values of a failover pair as they are, it has the record that answers now, and `text` says why.
 */
struct record_warning {
    bool is_unwell;               /* users would get a different answer than intended */
    enum dns_answering answering; /* DNS_PAIR_NONE for any other change */
    char text[320];               /* clean; "" if there is no warning */
};

struct record_change {
    struct record_set before; /* as provider_read() returned it */
    /* Values and ttl_s. A NULL note uses that of provider_write(), and "" sets none. A NULL detail
     * keeps before's; otherwise it is from an earlier read, and is restored in full. */
    struct record_set after;
};

#endif
