/*
 * view_dns.h - what DNS tells the world: each configured record, who answers what, and for how long old answers live.
 *
 * All of it is worked out on read. Values are sets: sorted, joined by blanks. Texts are borrowed from the
 * model until the next model_apply().
 *
 * Source  docs/CONCEPTS.md "DNS"
 */
#ifndef FARSHORE_CORE_VIEW_DNS_H
#define FARSHORE_CORE_VIEW_DNS_H

#include "farshore/core/model.h"
#include "farshore/core/names_dns.h"

#define DNS_NOTE_BYTES 160

/* What a record's verdict is based on. */
enum dns_basis {
    DNS_BASIS_DNS,  /* DNS answers */
    DNS_BASIS_HTTP, /* the page of a name that resolves to a proxy */
    DNS_BASIS_API,  /* the provider's API, because DNS does not show the target */
    DNS_BASIS_NONE, /* DNS does not show the target, and no API has returned it */
};
extern const struct name_table names_dns_basis;

struct dns_record_view {
    const char *name, *type;
    const char *provider; /* NULL none */
    enum dns_verdict verdict;
    int64_t for_ns, since_at_ns; /* in this verdict */
    enum severity severity;
    const char *region; /* where users are sent; NULL: not one region alone */
    const char
        *to; /* that `values` are the targets of, while not all answers lead there yet; NULL */
    const char *
        values; /* "192.0.2.10 192.0.2.11" of the zone's own servers, the newest; "" none, or unknown */
    int64_t ttl_s; /* as the zone's servers have it; -1 unknown */
    uint32_t auth_agree,
        auth_of; /* servers of the zone that have `values`, of those that are known */
    uint32_t cache_agree, cache_of; /* resolvers that have them and gave no other answer lately */
    /* Until the last cache of anybody has dropped the old answer; 0: none has it; -1 unknown, also while a server
     * of the zone still gives it away. */
    int64_t old_gone_ns;
    bool is_unresolved;        /* the zone has it, and no resolver that answers finds it */
    int64_t age_ns;            /* of the oldest answer that counts here; -1 none */
    enum trust trust;          /* LAST KNOWN: no server of the zone answers now */
    char note[DNS_NOTE_BYTES]; /* what else is wrong: "the API has 192.0.2.10, the zone's servers
                                  198.51.100.10"; "" nothing */
    enum dns_basis basis;      /* with DNS_BASIS_API, `values` are the API's */
    const char *remark;        /* why DNS does not show the target; NULL if it does */
    bool is_proxied;          /* by the API: a flip changes no DNS answer, so the TTL is no delay */
    bool is_declared_private; /* by the configuration */
};

/* One of those that are asked. */
struct dns_answer_view {
    enum dns_role role;
    const char *server;       /* "ns1.example.org 192.0.2.53", "system 192.0.2.1", "192.0.2.53" */
    enum dns_outcome outcome; /* of the last question; its word: names_dns_outcome */
    const char *detail;       /* why, in words; NULL nothing to add */
    const char *values;       /* that it told last; "" none */
    const char *region;       /* that these are the targets of; NULL none, or several */
    int64_t ttl_s;            /* left of it, counted down since it came; -1 unknown */
    uint32_t serial;          /* of the zone, where a server of it told it; 0 unknown */
    int64_t rtt_ns;           /* -1 without an answer */
    int64_t age_ns;           /* of `values`; -1 never told */
    enum trust trust;
    bool is_old; /* it has not what the zone has, or may still give the old answer away */
};

/* Where all configured names send users, for who has one line. */
struct dns_total_view {
    bool is_watched;          /* some record is configured */
    const char *region;       /* one for all of them; NULL */
    enum dns_verdict verdict; /* one for all of them; else that of `worst` */
    enum severity severity;   /* of the one that is least well */
    uint32_t records;
    uint32_t agree, of;  /* servers of the zones that have what is newest, of all: each once */
    int64_t ttl_s;       /* the longest; -1 unknown */
    int64_t old_gone_ns; /* the last; as above */
    const char *worst;   /* the name that is least well; NULL all are well */
    bool is_from_api;    /* a verdict is based on the provider's API */
    bool is_hidden;      /* DNS does not show where a record points, and no API has returned it */
};

uint32_t view_dns_count(const struct model *model);
void view_dns_record(const struct model *model, uint32_t index, struct dns_record_view *out);

/* Those who are asked for a record: the zone's servers, resolvers, the API, HTTP, each kind in its order. */
uint32_t view_dns_answers(const struct model *model, uint32_t index);
void view_dns_answer(const struct model *model, uint32_t index, uint32_t answer,
                     struct dns_answer_view *out);

/* A record as it is to be: values as the model has them, joined by blanks. */
struct dns_wanted {
    const char *name, *type, *values;
    bool is_weighted; /* an answer with a part of the values is right */
};

/* Servers of the zones, each once, however many records it has. */
struct dns_servers_view {
    uint32_t all;       /* that are known */
    uint32_t reported;  /* that answer now */
    uint32_t agree;     /* of those: all that they answer is what is wanted */
    bool has_flattened; /* a server returns addresses for a wanted CNAME, which proves nothing */
};

/* wanted NULL: of every record what is newest. */
void view_dns_servers(const struct model *model, const struct dns_wanted *wanted, size_t count,
                      struct dns_servers_view *out);

void view_dns_total(const struct model *model, struct dns_total_view *out);

#endif
