/*
 * strategy.h - one descriptor for each way to fail over.
 *
 * The configuration chooses one, and a plan's --keep-names may choose its sibling. Code reads what
 * differs from the descriptor: a guard or a check that exists for one strategy names it.
 */
#ifndef FARSHORE_CORE_STRATEGY_H
#define FARSHORE_CORE_STRATEGY_H

#include "farshore/core/model/lifecycle.h"

/* The parts of messages that differ. Each is named after the sentence that it completes. */
struct strategy_words {
    const char *link, *links, *repair_link, *repair_mirror, *lagging, *no_failover,
        *topology_remedy;
    const char *to_keep_names, *needs_tails, *config_use, *config_need;
    const char *check_cut_off[2], *cut_off_risk; /* the first surrounds the region's name */
    const char *after_failover, *failover_undo;  /* NULL: as the verb says */
};

struct strategy {
    const char *name;
    enum life_rows rows; /* its part of the table of transitions */
    /* The JetStream in which a region's stream names are unique: the region, or NULL for all. */
    const char *(*scope)(const char *region);
    /* The cluster name that selects a region's servers in a placement or a system request; NULL if a
     * request reaches no others. */
    const char *(*cluster)(const char *region);
    enum stream_role restored;            /* of a stream with a PLAN_RESTORED subject */
    const char *const *refusals;          /* for each verb, why it does not exist; or NULL */
    const struct strategy *without_names; /* for a stream that cannot keep its name */
    const struct strategy_words *words;
    const struct planner *planner; /* core/plan/plan_impl.h */
};

extern const struct strategy strategy_names_kept, strategy_names_not_kept, strategy_domains;

const struct strategy *strategy_choose(bool is_across_domains, bool keeps_names);

/*
 * Is each region a JetStream domain? Then no meta group spans both, with these consequences:
 * - Only an origin's own servers can fence it, so a dead one is fenced at its return. Until then, both
 *   streams have the subjects.
 * - Each domain has its own lock, state bucket and journal.
 * - A region that is cut off works on alone, so silence does not prove its death.
 * model_is_across_domains() and config_is_across_domains() ask the same of their strategies.
 */
static inline bool strategy_is_across_domains(const struct strategy *strategy)
{
    return strategy == &strategy_domains;
}

static inline bool strategy_has_verb(const struct strategy *strategy, enum plan_verb verb)
{
    return strategy->refusals[verb] == NULL;
}

/* Does its failover delete the dead origins, and so need gates or tail mirrors? */
bool strategy_erases_origins(const struct strategy *strategy);

/* Does a stream's name mean the same stream in both regions? */
bool strategy_shares_names(const struct strategy *strategy, const char *region, const char *other);

#endif
