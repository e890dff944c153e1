/*
 * cloudflare.h - the parts of Cloudflare's driver: asking, DNS records, load balancers.
 */
#ifndef FARSHORE_PROVIDERS_CLOUDFLARE_H
#define FARSHORE_PROVIDERS_CLOUDFLARE_H

#include "cloudflare_json.h"
#include "providers/provider_impl.h"
#include "providers/set_draft.h"

#define CLOUDFLARE_URL "https://api.cloudflare.com/client/v4"
#define CLOUDFLARE_AUTO_TTL_S 300    /* what TTL 1 means */
#define CLOUDFLARE_BALANCER_TTL_S 30 /* of one that has none of its own */

/* ---- cloudflare_ask.c ---- */

struct cloudflare_zone {
    char id[CLOUDFLARE_ID_BYTES], account[CLOUDFLARE_ID_BYTES];
};

/*
 * Ask once.
 *
 * path    behind the API's address: "/zones?name=example.org"
 * out     receives `result` as it came, in place of what it held; NULL: nobody needs it
 * pages   of a list; or NULL
 * reply   what the answer would say of a change. Its text is "" while nobody was asked.
 * Returns ST_OK with a result; else as provider_read().
 */
enum fs_status cloudflare_ask(struct provider *provider, const char *method, const char *path,
                              const char *body, struct strbuf *out, uint64_t *pages,
                              struct provider_reply *reply, struct err *err);

/* Append the API's address and a path. */
void cloudflare_put_url(const struct provider *provider, const char *path, struct strbuf *out);

/* All pages of a list as one array. */
enum fs_status cloudflare_list(struct provider *provider, const char *path, struct strbuf *out,
                               struct provider_reply *reply, struct err *err);

/* The zone that is configured by id or by name. account "" unless is_account_needed. */
enum fs_status cloudflare_find_zone(struct provider *provider, bool is_account_needed,
                                    struct cloudflare_zone *out, struct provider_reply *reply,
                                    struct err *err);

/* Is the zone configured by its id? */
bool cloudflare_has_zone_id(const char *zone);

/* ---- cloudflare_records.c: pure ---- */

/* Of a list of records those that are of a set, into the draft. ST_TIMEOUT: something among them is no record. */
enum fs_status cloudflare_tell_records(struct set_draft *draft, size_t set,
                                       const struct record_set *wanted, const char *array,
                                       size_t bytes, struct err *err);

/* Is it still what was read before? */
bool cloudflare_is_same_records(const struct record_set *before, const struct record_set *now);

/* The batch that makes the changes of DNS records among these; "" there are none. */
void cloudflare_put_batch(struct strbuf *out, const struct record_change *changes, size_t count,
                          const char *note);

/* ---- cloudflare_pool.c: pure ---- */

/* The load balancer that answers for a name; false: there is none, and its DNS records count. */
bool cloudflare_find_balancer(const struct strbuf *list, const char *name, const char **balancer,
                              size_t *bytes);

/* The set of a name with a balancer: what its first pool has. ST_UNSUPPORTED: the order of its pools moves nobody. */
enum fs_status cloudflare_tell_balancer(struct set_draft *draft, size_t set,
                                        const struct record_set *wanted, const char *balancer,
                                        size_t bytes, const struct strbuf *pools, struct err *err);

bool cloudflare_is_balancer(const struct record_set *set);
bool cloudflare_is_same_balancer(const struct record_set *before, const struct record_set *now);

/* The request that makes the pool with the wanted values the first: "/load_balancers/ID" and its body. ST_INVALID: no
 * pool of it has exactly these. */
enum fs_status cloudflare_put_order(struct strbuf *path, struct strbuf *body,
                                    const struct record_change *change, struct err *err);

#endif
