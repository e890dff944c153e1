/*
 * route53.h - the parts of the Route 53 driver.
 */
#ifndef FARSHORE_PROVIDERS_ROUTE53_H
#define FARSHORE_PROVIDERS_ROUTE53_H

#include "aws.h"
#include "providers/provider_impl.h"
#include "providers/set_draft.h"
#include "route53_xml.h"
#include "sigv4.h"

#define ROUTE53_VERSION "/2013-04-01/"
#define ROUTE53_SPACE "https://route53.amazonaws.com/doc/2013-04-01/"
#define ROUTE53_CLOUDFRONT "Z2FDTNDATAQYW2" /* the hosted zone of every distribution */

#define ROUTE53_CHECK_BYTES 65 /* of a health check's id */

/* A health check that measures nothing. Inverting it fails over every pair whose primary has it. */
struct route53_switch {
    char id[ROUTE53_CHECK_BYTES]; /* "" there is none */
    char version[24];             /* its HealthCheckVersion */
    bool is_inverted;
};

/* ---- route53_sets.c, route53_change.c: pure ---- */

enum route53_routing {
    ROUTING_SIMPLE,
    ROUTING_FAILOVER,
    ROUTING_WEIGHTED,
    ROUTING_OTHER
};

/* Take the contents of the next set from `rest`. */
bool route53_next_set(struct xml_part *rest, struct xml_part *set);
struct xml_part route53_part_of(const struct strbuf *sets);

enum route53_routing route53_routing_of(const struct xml_part *set);
uint64_t route53_weight_of(const struct xml_part *set); /* 0 without one */
uint64_t route53_most_weight(const struct strbuf *sets);

/* Does Route 53 answer with this set while all are healthy? `most` is their highest weight; if that
 * is 0, all weighted sets answer. */
bool route53_is_answering(const struct xml_part *set, uint64_t most);

/* Append a set's value by index; false past the last. An alias is spelled as in core/util/alias.h. */
bool route53_put_value(const struct xml_part *set, size_t index, struct strbuf *out);

/* Is a set of this name and type? Names of Route 53 have escapes: "\052.example.org." is "*.example.org." */
bool route53_is_named(const struct xml_part *set, const char *name, const char *type);

/*
 * Describe a set of the draft from all Route 53 sets of its name and type ("" if none): where users
 * go while all are healthy. `by` is their switch, or NULL. ST_UNSUPPORTED for other routing
 * policies.
 */
enum fs_status route53_describe(struct set_draft *draft, size_t set,
                                const struct record_set *wanted, const struct strbuf *sets,
                                const struct route53_switch *by, struct err *err);

/* Parse the sets stored in a detail. Always call route53_answer_end(). */
enum fs_status route53_read_saved(const struct record_set *of, struct route53_answer *out,
                                  struct err *err);

/* ST_OK if the sets would yield exactly the values of `after`; else ST_INVALID, with the reason. */
enum fs_status route53_check_described(const struct strbuf *sets, const struct route53_switch *by,
                                       const struct record_set *after, struct err *err);

/* Append what comes before and after the changes of a batch. note is its comment. */
void route53_begin_batch(struct strbuf *out, const char *note);
void route53_end_batch(struct strbuf *out);

/* Append one batch for all changes: it deletes exactly the old sets, and creates the new ones.
 * ST_INVALID, with the reason in err, if that is impossible. */
enum fs_status route53_put_batch(struct strbuf *out, const struct record_change *changes,
                                 size_t count, const char *note, struct err *err);

/* The id of the health check of the one failover or weighted set that would answer after a change.
 * False if there is no single such set, or it has no check and so counts as healthy. */
bool route53_find_check(const struct record_change *change, char *id, size_t id_bytes);

/* Could Route 53 still answer with the weighted records that a change leaves at weight 0? */
enum route53_fallback {
    FALLBACK_NONE, /* no: a record that gets weight always counts as healthy, or none is left at 0 */
    FALLBACK_CHECKED,  /* when the health checks of all records that get weight fail */
    FALLBACK_EVALUATED /* the same, but among those records is an alias with EvaluateTargetHealth */
};
enum route53_fallback route53_find_fallback(const struct record_change *change);

/* ---- route53_access.c ---- */

enum provider_access route53_check_access(struct provider *provider,
                                          const struct record_change *changes, size_t count,
                                          char text[ERR_TEXT_BYTES]);

/* ---- route53_recovery.c ---- */

/* ST_UNSUPPORTED if a health check of one of the records is known to follow an ARC routing control; else ST_OK. */
enum fs_status route53_refuse_recovery(struct provider *provider, const struct provider_sets *sets,
                                       struct err *err);

/* ---- route53_zone.c ---- */

/* Is the hosted zone known to be private? It sends a request until it knows, and never fails. */
bool route53_is_private(struct provider *provider);

/* ST_INVALID, with the reason, if the change creates an alias that this zone may not have. It sends nothing.
 * Source: AliasTarget in the Route 53 API reference. */
enum fs_status route53_check_alias(const struct provider *provider,
                                   const struct record_change *change, struct err *err);

/* ---- route53_switch.c ---- */

/*
 * Read the switch of a failover pair, if its primary has one of the provider's.
 *
 * last     caches the switch that was read last.
 * by       receives the switch, or an empty one.
 * Returns  as provider_read(); ST_UNSUPPORTED for an unusable switch, which affects only this
 *          record.
 */
enum fs_status route53_read_switch(struct provider *provider, const struct record_set *wanted,
                                   const struct strbuf *sets, struct route53_switch *last,
                                   struct route53_switch *by, struct err *err);

/* The switch stored in a detail; a damaged one has no id. False if there is none. */
bool route53_saved_switch(const struct record_set *of, struct route53_switch *out);

/* Append the request that sets the switch of changes[0] to yield `after`; `by` receives its new
 * state. ST_INVALID for several changes, or if neither state yields the wanted values. */
enum fs_status route53_put_turn(struct strbuf *out, const struct record_change *changes,
                                size_t count, struct route53_switch *by, struct err *err);

/* ---- route53_health.c ---- */

/* Is this a valid health check id? */
bool route53_is_check(const char *id);

void route53_warn_offline(struct provider *provider, const struct record_change *changes,
                          size_t count, struct record_warning *out);
void route53_warn(struct provider *provider, const struct record_change *changes, size_t count,
                  struct record_warning *out);

/* ---- route53_ask.c ---- */

struct route53_request {
    const char *method, *path; /* the path is relative to ROUTE53_VERSION */
    const struct sigv4_pair *query;
    size_t query_count;
    const char *body; /* NULL none */
};

/* Is it a URL with only a host? NULL, which means AWS's own, is valid. */
bool route53_is_url(const char *url);

/* Append the URL of a path. */
void route53_put_url(const struct provider *provider, const char *path, struct strbuf *out);

/*
 * Send one request; a read is repeated after a clock correction.
 *
 * answer   is filled as far as it arrived. Always call route53_answer_end().
 * reply    the outcome, if this is a write. REFUSED with text "" if nothing was attempted: see err.
 * Returns  ST_OK for a 2xx, else as provider_read().
 */
enum fs_status route53_send(struct provider *provider, const struct route53_request *question,
                            struct route53_answer *answer, struct provider_reply *reply,
                            struct err *err);

#endif
