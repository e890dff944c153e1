/*
 * view_dns.h - each configured DNS record, each server's answer, and how long old answers stay
 * cached.
 *
 * Computed on read. Values are sets: sorted and joined by blanks. Strings are borrowed until the
 * next model_apply().
 *
 * See:   docs/guide/dns.md "States"
 */
#ifndef FARSHORE_CORE_VIEW_DNS_H
#define FARSHORE_CORE_VIEW_DNS_H

#include "farshore/core/formats/names_dns.h"
#include "farshore/core/model/model.h"

#define DNS_NOTE_BYTES 160
#define DNS_PAIR_BYTES 448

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
    const char *region;           /* where users are sent; NULL: not one region alone */
    const char *to;               /* the region of `values` while a change propagates; else NULL */
    const char *values;           /* the newest authoritative answer; "" none or unknown */
    int64_t ttl_s;                /* as the zone's servers have it; -1 unknown */
    uint32_t auth_agree, auth_of; /* authoritative servers that have `values`; all known */
    uint32_t cache_agree, cache_of; /* resolvers that have them and gave no other answer lately */
    /* Time until the old answer has expired in all caches; 0 if it has. -1 if unknown, or while an
     * authoritative server still returns it. */
    int64_t old_gone_ns;
    bool is_unresolved; /* the zone has it, and no resolver that answers finds it */
    int64_t age_ns;     /* of the oldest answer that counts here; -1 none */
    enum trust trust;   /* LAST KNOWN: no authoritative server responds */
    /* any other problem, such as an API that disagrees with DNS; "" none */
    char note[DNS_NOTE_BYTES];
    enum dns_basis basis;     /* with DNS_BASIS_API, `values` are the API's */
    const char *remark;       /* why DNS does not show the target; NULL if it does */
    bool is_proxied;          /* by the API: a flip changes no DNS answer, so the TTL is no delay */
    bool is_declared_private; /* by the configuration */
    enum tri has_no_writes;   /* clients are sent to a region that accepts no writes */
    enum dns_answering answering;  /* of a failover pair */
    char failover[DNS_PAIR_BYTES]; /* which record answers, and why; "" if it is no pair */
    /* Health checks chose the answer: the other record has the values of the region that accepts
     * writes, and no flip is needed to return there. */
    bool is_diverted;
    /* The same is possible: the records are weighted, or the provider's API was not read. */
    bool may_be_diverted;
    /* Clients reach the region that accepts writes only as long as a health check fails. */
    bool is_unpinned;
    bool is_detour; /* clients are sent to a healthy standby, and write through its gateway */
    bool is_moving; /* a run is changing the record as intended, or has just done so */
};

/* The state of one queried server. */
struct dns_answer_view {
    enum dns_role role;
    const char *server;       /* "ns1.example.org 192.0.2.53", "system 192.0.2.1", "192.0.2.53" */
    enum dns_outcome outcome; /* of the last query */
    const char *detail;       /* an explanation; NULL none */
    const char *values;       /* its last answer; "" none */
    const char *region;       /* that these are the targets of; NULL none, or several */
    int64_t ttl_s;            /* the remaining TTL; -1 unknown */
    uint32_t serial;          /* the zone's, from an authoritative server; 0 unknown */
    int64_t rtt_ns;           /* -1 without an answer */
    int64_t age_ns;           /* of `values`; -1 never answered */
    enum trust trust;
    bool is_old; /* it differs from the zone, or may still return the old answer */
};

/* A one-line summary of all configured records. */
struct dns_total_view {
    bool is_watched;          /* some record is configured */
    const char *region;       /* if all records point to it; else NULL */
    enum dns_verdict verdict; /* one for all of them; else that of `worst` */
    enum severity severity;   /* of the worst record */
    uint32_t records;
    uint32_t agree, of;  /* authoritative servers with the newest values; all of them */
    int64_t ttl_s;       /* the longest; -1 unknown */
    int64_t old_gone_ns; /* the longest; see dns_record_view */
    const char *worst;   /* the name of the worst record; NULL if all are healthy */
    bool has_no_writes;  /* a record sends clients to a region that accepts no writes */
    bool is_detour;      /* a record sends clients to a healthy standby */
    bool is_from_api;    /* a verdict is based on the provider's API */
    bool is_hidden;      /* DNS does not show where a record points, and no API has returned it */
};

/* Records that point to different regions are MIXED. */
static inline enum dns_verdict dns_total_verdict(const struct dns_total_view *total)
{
    bool has_target = total->verdict == DNS_PRIMARY || total->verdict == DNS_STANDBY;
    return has_target && total->region == NULL ? DNS_MIXED : total->verdict;
}

/* True if the record's name, without its trailing dot, is the host of the URL. */
bool dns_is_host(const char *url, const char *name);

uint32_t view_dns_count(const struct model *model);
void view_dns_record(const struct model *model, uint32_t index, struct dns_record_view *out);

/* A record's servers, in this order: authoritative, resolvers, the provider's API, HTTP. */
uint32_t view_dns_answers(const struct model *model, uint32_t index);
void view_dns_answer(const struct model *model, uint32_t index, uint32_t answer,
                     struct dns_answer_view *out);

/* A record's desired values, in the model's format. */
struct dns_wanted {
    const char *name, *type, *values;
    bool is_weighted; /* an answer with a part of the values is right */
};

/* Counts of authoritative servers. A server with several records counts once. */
struct dns_servers_view {
    uint32_t all;       /* that are known */
    uint32_t reported;  /* that answer now */
    uint32_t agree;     /* of those: all their answers are the desired ones */
    bool has_flattened; /* a server returns addresses for a wanted CNAME, which proves nothing */
};

/* If wanted is NULL, each record's newest values are the desired ones. */
void view_dns_servers(const struct model *model, const struct dns_wanted *wanted, size_t count,
                      struct dns_servers_view *out);

void view_dns_total(const struct model *model, struct dns_total_view *out);

/*
 * Which record of a pair answers? DNS answers prove that, so they outrank the health checks' state.
 *
 * served   the values that the authoritative servers return; NULL if DNS does not show them.
 * text     receives that, with the reason; "" for DNS_PAIR_NONE.
 */
enum dns_answering dns_pair_explain(const struct dns_pair *pair, const char *served,
                                    char text[DNS_PAIR_BYTES]);

/* The alarm that clients are sent to a region which accepts no writes, over all records. */
struct dns_alarm_view {
    enum tri is_raised; /* TRI_NO only if every record is known to be right */
    bool is_detour;     /* it is not raised, but a record points to a healthy standby */
    /* The rest is set in either case, and describes the first such record. */
    uint32_t records;
    const char *name, *region;
    const char *home; /* the region that accepts writes */
    char failover[DNS_PAIR_BYTES];
};
void view_dns_alarm(const struct model *model, struct dns_alarm_view *out);

/* The standby, if this process's own probes show that it can serve clients; else NULL. */
const char *view_dns_serving_standby(const struct model *model);

#endif
