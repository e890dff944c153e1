/*
 * cloudflare.h - the parts of Cloudflare's driver: requests, DNS records and load balancers.
 */
#ifndef FARSHORE_PROVIDERS_CLOUDFLARE_H
#define FARSHORE_PROVIDERS_CLOUDFLARE_H

#include "cloudflare_json.h"
#include "providers/provider_impl.h"
#include "providers/set_draft.h"

#define CLOUDFLARE_URL "https://api.cloudflare.com/client/v4"
#define CLOUDFLARE_AUTO_TTL_S 300    /* what TTL 1 means */
#define CLOUDFLARE_BALANCER_TTL_S 30 /* for a load balancer without a TTL */

/* ---- cloudflare_ask.c ---- */

struct cloudflare_zone {
    char id[CLOUDFLARE_ID_BYTES], account[CLOUDFLARE_ID_BYTES];
    char name[260];            /* without the last dot; "" unknown */
    bool flattens_all;         /* its DNS setting flatten_all_cnames */
    bool is_flattening_hidden; /* its name or its DNS settings could not be read */
    bool are_balancers_hidden; /* the token may not list its load balancers */
};

/* Numbers of a response. */
struct cloudflare_info {
    uint64_t pages; /* of a list; 0 it has none */
    uint64_t code;  /* of the error; 0 none */
};

/*
 * Send one request. Returns ST_OK with a result; else as provider_read().
 *
 * path   relative to the API's URL: "/zones?name=example.org"
 * out    is replaced by the raw `result`. It and info may be NULL.
 * reply  the outcome, if this is a change. Its text stays "" if no request was attempted.
 */
enum fs_status cloudflare_send(struct provider *provider, const char *method, const char *path,
                               const char *body, struct strbuf *out, struct cloudflare_info *info,
                               struct provider_reply *reply, struct err *err);

/* Wait until the requests so far leave room in the API's quota. Call it before a series of reads, so that the series
 * itself, and a write after its comparison, are not slowed. */
void cloudflare_await_quota(struct provider *provider);

/* Append the API's address and a path. */
void cloudflare_put_url(const struct provider *provider, const char *path, struct strbuf *out);

/* All pages of a list as one array. */
enum fs_status cloudflare_list(struct provider *provider, const char *path, struct strbuf *out,
                               struct provider_reply *reply, struct err *err);

/* The zone that is configured by id or by name. account "" unless is_account_needed. Sets only id, account and name. */
enum fs_status cloudflare_find_zone(struct provider *provider, bool is_account_needed,
                                    struct cloudflare_zone *out, struct provider_reply *reply,
                                    struct err *err);

/* Add what decides whether its CNAMEs are flattened. What cannot be read is marked as hidden; only a throttled request
 * is an error. */
enum fs_status cloudflare_read_flattening(struct provider *provider, struct cloudflare_zone *zone,
                                          struct err *err);

/* Does the zone flatten a DNS-only CNAME from name to target, whatever the record's own setting? Pure. */
bool cloudflare_zone_flattens(const struct cloudflare_zone *zone, const char *name,
                              const char *target);

/* Is the zone configured by its id? */
bool cloudflare_has_zone_id(const char *zone);

/* ---- cloudflare_records.c: pure ---- */

/* Add a set's records from the array to the draft. ST_TIMEOUT if one of them is malformed. */
enum fs_status cloudflare_describe_records(struct set_draft *draft, size_t set,
                                           const struct record_set *wanted,
                                           const struct cloudflare_zone *zone,
                                           struct json_span array, struct err *err);

/* Warn about what the token could not see when the records were read. */
void cloudflare_warn_records(const struct record_set *set, struct record_warning *out);

/* Is it still what was read before? */
bool cloudflare_is_same_records(const struct record_set *before, const struct record_set *now);

/* The batch request for those changes that are of DNS records; "" if there are none. */
void cloudflare_put_batch(struct strbuf *out, const struct record_change *changes, size_t count,
                          const char *note);

/* ---- cloudflare_pool.c: pure ---- */

/* The load balancer that answers for a name; false: there is none, and its DNS records count. */
bool cloudflare_find_balancer(const struct strbuf *list, const char *name, const char **balancer,
                              size_t *bytes);

/*
 * A load balancer's set: its first pool's addresses. ST_UNSUPPORTED if pool order does not steer.
 */
enum fs_status cloudflare_describe_balancer(struct set_draft *draft, size_t set,
                                            const struct record_set *wanted,
                                            const struct cloudflare_zone *zone,
                                            struct json_span balancer, const struct strbuf *pools,
                                            struct err *err);

bool cloudflare_is_balancer(const struct record_set *set);
bool cloudflare_is_same_balancer(const struct record_set *before, const struct record_set *now);

/* The request that puts the pool with the wanted values first: "/load_balancers/ID" and its body.
 * ST_INVALID if no pool has exactly these values. */
enum fs_status cloudflare_put_order(struct strbuf *path, struct strbuf *body,
                                    const struct record_change *change, struct err *err);

/* Why the load balancer, as it was read, would not send all users to the wanted pool. */
void cloudflare_warn_balancer(const struct record_change *change, struct record_warning *out);

/* The id of a change: prefixes of its load balancers' ids, cut to fit; "" if there are none. */
void cloudflare_name_change(const struct record_change *changes, size_t count, char *out,
                            size_t bytes);

/* ST_REFUSED: a load balancer of that change sends users to another pool than its first. */
enum fs_status cloudflare_check_traffic(const char *change, const struct strbuf *balancers,
                                        const struct strbuf *pools, struct err *err);

/* ---- cloudflare_access.c ---- */

enum provider_access cloudflare_check_access(struct provider *provider,
                                             const struct record_change *changes, size_t count,
                                             char text[ERR_TEXT_BYTES]);

#endif
