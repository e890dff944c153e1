/*
 * route53.h - the parts of the Route 53 driver: what its sets of records mean, and how it is asked.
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

#define ROUTE53_CHECK_BYTES 65 /* of a health check's id */

/* A health check that measures nothing: who inverts it sends users to the secondary of each pair whose primary has it. */
struct route53_switch {
    char id[ROUTE53_CHECK_BYTES]; /* "" there is none */
    char version[24];             /* as Route 53 counts its changes */
    bool is_inverted;
};

/* ---- route53_sets.c, route53_change.c: pure ---- */

enum route53_routing {
    ROUTING_SIMPLE,
    ROUTING_FAILOVER,
    ROUTING_WEIGHTED,
    ROUTING_OTHER
};

/* Take the next set from some: what stands in it. */
bool route53_next_set(struct xml_part *rest, struct xml_part *set);
struct xml_part route53_part_of(const struct strbuf *sets);

enum route53_routing route53_routing_of(const struct xml_part *set);
uint64_t route53_weight_of(const struct xml_part *set); /* 0 without one */
uint64_t route53_most_weight(const struct strbuf *sets);

/* Does Route 53 answer with this set while all are well? most: weight among them; where none has one, all answer. */
bool route53_is_answering(const struct xml_part *set, uint64_t most);

/* Append a value of a set; false: it has no more. That of an alias is as core/alias.h has it. */
bool route53_put_value(const struct xml_part *set, size_t index, struct strbuf *out);

/* Is a set of this name and type? Names of Route 53 have escapes: "\052.example.org." is "*.example.org." */
bool route53_is_named(const struct xml_part *set, const char *name, const char *type);

/*
 * Tell a set of the draft from all that Route 53 has of its name and type ("" none): where users are sent while nothing is
 * unwell. by: what leads them besides; or NULL. ST_UNSUPPORTED for a routing that is never changed here.
 */
enum fs_status route53_describe(struct set_draft *draft, size_t set,
                                const struct record_set *wanted, const struct strbuf *sets,
                                const struct route53_switch *by, struct err *err);

/* The sets that a detail keeps, read as if they had just come. route53_answer_end() is due either way. */
enum fs_status route53_read_kept(const struct record_set *of, struct route53_answer *out,
                                 struct err *err);

/* ST_OK: sets would tell exactly the values of after. ST_INVALID: err says why not. */
enum fs_status route53_check_described(const struct strbuf *sets, const struct route53_switch *by,
                                       const struct record_set *after, struct err *err);

/* Append what comes before and after the changes of a batch. note is its comment. */
void route53_begin_batch(struct strbuf *out, const char *note);
void route53_end_batch(struct strbuf *out);

/*
 * Append the one batch that makes all changes: what is there is deleted, exactly, and what is to be there created.
 * ST_INVALID when it cannot be made so: err says why.
 */
enum fs_status route53_put_batch(struct strbuf *out, const struct record_change *changes,
                                 size_t count, const char *note, struct err *err);

/*
 * The health check of the one set that a change would have answer: its id. False: there is no such set that others stand in
 * for, or it has no check, which counts as well.
 */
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

/* ---- route53_switch.c ---- */

/*
 * Ask for the switch of a failover pair, if its primary has one of the provider's.
 *
 * last     the one that was asked for last: not once more.
 * by       receives it, or none.
 * Returns  as provider_read(); ST_UNSUPPORTED for one that cannot be used: the others are read without it.
 */
enum fs_status route53_read_switch(struct provider *provider, const struct record_set *wanted,
                                   const struct strbuf *sets, struct route53_switch *last,
                                   struct route53_switch *by, struct err *err);

/* The switch that a detail keeps; one that is damaged has no id. False: it keeps none. */
bool route53_kept_switch(const struct record_set *of, struct route53_switch *out);

/* Append the request that turns the switch of changes[0] as after wants it; by receives it as it is to be. ST_INVALID for
 * several changes, and where it leads to none of the values that are wanted. */
enum fs_status route53_put_turn(struct strbuf *out, const struct record_change *changes,
                                size_t count, struct route53_switch *by, struct err *err);

/* ---- route53_health.c ---- */

/* Nothing else is the id of a health check. */
bool route53_is_check(const char *id);

void route53_offline_doubt(struct provider *provider, const struct record_change *changes,
                           size_t count, struct record_doubt *out);
void route53_doubt(struct provider *provider, const struct record_change *changes, size_t count,
                   struct record_doubt *out);

/* ---- route53_ask.c ---- */

struct route53_question {
    const char *method, *path; /* behind ROUTE53_VERSION */
    const struct sigv4_pair *query;
    size_t query_count;
    const char *body; /* NULL none */
};

/* Is it a URL of nothing but a host? NULL is AWS's own. */
bool route53_is_url(const char *url);

/* Append where a path is. */
void route53_put_url(const struct provider *provider, const char *path, struct strbuf *out);

/*
 * Ask once; a question that does not write is asked again when our clock was wrong.
 *
 * answer   filled as far as one came; route53_answer_end() is due either way.
 * reply    what the answer says of a write. outcome is REFUSED and text "" when nothing could be asked: err says why.
 * Returns  ST_OK for a 2xx, else as provider_read() does.
 */
enum fs_status route53_ask(struct provider *provider, const struct route53_question *question,
                           struct route53_answer *answer, struct provider_reply *reply,
                           struct err *err);

#endif
