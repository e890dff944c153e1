/*
 * record_set.h - DNS records as a provider has them: what is read, compared, written and put back.
 */
#ifndef FARSHORE_PROVIDERS_RECORD_SET_H
#define FARSHORE_PROVIDERS_RECORD_SET_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* All records of one name and type, as the provider has them. Texts are clean. */
struct record_set {
    const char *name; /* "api.example.org." */
    const char *type; /* "A" */
    int64_t ttl_s;
    const char *const *values; /* sorted, each once; no matter which order the provider has */
    size_t value_count;        /* 0: there is no such record */
    const char *note;          /* of the provider's comment field; NULL none */
    const char *how; /* "simple", "failover", "switch", "weighted", "alias", "proxied", "pool" */
    /* What else the driver needs to find, compare and restore exactly this: its own JSON object. Goes into the
     * journal, so that another process can go on. */
    const char *detail;
    /* What the driver saw that changes without an edit, such as health: its own JSON object, for provider_doubt().
     * Never compared or restored. NULL none. */
    const char *status;
    bool is_proxied; /* DNS never shows its values: HTTP alone tells where users go */
    /* The zone is private: only resolvers inside its networks answer for it, and the name servers of its NS records do
     * not. False also when the login may not read that. */
    bool is_private;
    bool is_flattened; /* a CNAME that DNS never shows: it answers with the target's addresses */
    /* A health check that leads it, and others, by being inverted; NULL. Its change is a request of its own. */
    const char *switch_id;
};

/* What a provider's own health checks say against a change. */
struct record_doubt {
    bool is_unwell; /* users would get another answer than the change wants */
    char text[192]; /* in words, clean; "" nothing speaks against it */
};

struct record_change {
    struct record_set before; /* as provider_read() told it */
    /* Values and ttl_s. note NULL: that of provider_swap(); "": none, as what is put back may have had. detail NULL:
     * as before; else that of an earlier reading, which is put back whole. */
    struct record_set after;
};

#endif
