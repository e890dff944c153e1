/*
 * consumer_set.h - the consumers of one origin and the stream that they go to, as input of consumer_fit().
 *
 *   consumer_set_begin(&set, model, &pair, alloc);
 *   consumer_set_add_sampled(&set);
 *   consumer_set_fit(&set);
 *   ... set.rows ...
 *   consumer_set_end(&set);
 *
 * Texts are borrowed from the model and from the caller, or live as long as the set.
 */
#ifndef FARSHORE_CORE_CONSUMER_SET_H
#define FARSHORE_CORE_CONSUMER_SET_H

#include "consumer_fit.h"
#include "farshore/core/model/model.h"

struct consumer_pair {
    const char *account, *origin, *mirror;
    const char *origin_region, *mirror_region; /* across domains; else NULL */
    const char *mirror_config;                 /* raw JSON; NULL to use the model's */
    bool is_promoted;
    bool keeps_name;
    bool is_adopted; /* as in consumer_target */
    bool is_empty;   /* the target has no messages, although `mirror` is no home marker */
};

struct text_chunk;

struct consumer_set {
    const struct model *model;
    const struct fs_alloc *alloc;
    struct consumer_pair pair;
    struct consumer_target target;
    struct consumer_fit *rows; /* by name, after consumer_set_fit() */
    uint32_t count, capacity;
    struct text_chunk *texts;
    /* Of the newest sample of an ephemeral consumer, for a stream without a durable one; -1 if none.
     * One with an older sample has expired or lost its server, and has made no progress since. */
    int64_t ephemeral_age_ns;
    int64_t age_ns; /* of the oldest sampled position; -1 if none */
    /* An ephemeral consumer that is not in `rows`, because the stream is not recreated; or NULL. */
    const char *abandoned;
    bool has_failed; /* memory ran out: consumers may be missing */
};

void consumer_set_begin(struct consumer_set *set, const struct model *model,
                        const struct consumer_pair *pair, const struct fs_alloc *alloc);
void consumer_set_end(struct consumer_set *set);

/* Add the origin's consumers as the model has them. */
void consumer_set_add_sampled(struct consumer_set *set);
/* Add a consumer whose position is unknown. */
void consumer_set_add(struct consumer_set *set, const char *name, const char *config);
/* Add the consumers that the meta leader lists (struct plan_origin), each at its last sampled position if
 * its creation time proves that the sample is its own. */
void consumer_set_add_listed(struct consumer_set *set, const char *configs, const char *created);

void consumer_set_fit(struct consumer_set *set);

/* True if every server that may host one of the stream's consumers has listed its consumers. If
 * only some have, *server names one that has not; otherwise it is NULL. `region` is as in a pair. */
bool consumers_are_sampled(const struct model *model, const char *region, const char *account,
                           const char *stream, const char **server);

#endif
