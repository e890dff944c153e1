/*
 * strategy.c - the three ways to fail over.
 *
 * See:   include/farshore/core/model/strategy.h; docs/variants/domains.md
 */
#include "farshore/core/model/strategy.h"

#include "farshore/base/text.h"

extern const struct planner planner_of_super_cluster, planner_of_domains;

static const char *itself(const char *region)
{
    return region;
}

static const char *none(const char *)
{
    return NULL;
}

static const struct strategy_words super_cluster_words = {
    .link = "gateway",
    .links = "gateways",
    .repair_link = "Repair the gateways to ",
    .repair_mirror =
        "repair the gateways to the origin's region; if they are healthy, reconnect the "
        "mirror with `farshore run nudge`",
    .lagging = "gateway",
    .no_failover = "farshore cannot promote mirrors across JetStream domains",
    .topology_remedy = "a failover needs a primary and a standby cluster, joined by gateways",
    .to_keep_names =
        "A failover with --keep-names, or `reclaim` after this one, brings those clients back.",
    .needs_tails = " and run `farshore setup --tail-mirrors`",
    .config_use = ", which the fence writes to the origin",
    .config_need = "a fence needs it",
    .check_cut_off = {"check ", (" from another network: the region was cut off while up, and is "
                                 "now unreachable from here too")},
    .cut_off_risk = "the region may still accept writes: a failover now could cause split brain",
};

static const char *const no_refusals[VERBS] = {0};

#define SUPER_CLUSTER                                                                              \
    .scope = none, .cluster = itself, .restored = STREAM_IS_RESTORING, .refusals = no_refusals,    \
    .without_names = &strategy_names_not_kept, .words = &super_cluster_words,                      \
    .planner = &planner_of_super_cluster

const struct strategy strategy_names_kept = {
    .name = "super-cluster, names kept", .rows = ROWS_NAMES_KEPT, SUPER_CLUSTER};

const struct strategy strategy_names_not_kept = {
    .name = "super-cluster, names not kept", .rows = ROWS_NAMES_NOT_KEPT, SUPER_CLUSTER};

static const struct strategy_words domain_words = {
    .link = "leaf node link",
    .links = "leaf node link",
    .repair_link = "Repair the leaf node connection to ",
    .repair_mirror =
        "repair the leaf node link or its permissions; if it is healthy, reconnect the "
        "mirror with `farshore run nudge`",
    .lagging = "link",
    .no_failover = "a failover needs the regions' `domain` corrected in the configuration",
    .topology_remedy = "correct `domain` of the regions in the configuration",
    .to_keep_names = "A failover with --keep-names brings those clients back.",
    .needs_tails = "",
    .config_use = "",
    .config_need = "a failover needs its subjects",
    .check_cut_off = {"confirm from outside the link that the servers of ",
                      " are stopped, or stop them; then fail over with --assert-death"},
    .cut_off_risk = "a region that is only cut off goes on accepting writes: a failover would "
                    "cause split brain",
    .after_failover =
        "when the old region returns, keep clients away from it until `farshore status` "
        "shows it fenced; then run `farshore plan failback`",
    .failover_undo = "not possible; a failback moves the writes back",
};

#define ACROSS "across JetStream domains "

static const char *const domain_refusals[VERBS] = {
    [VERB_RESCUE] = ACROSS "there is nothing to rescue: each has its own meta quorum",
    [VERB_OFFLINE] = ACROSS "no meta leader lists the other region's streams",
    [VERB_REOPEN] = ACROSS "a failover opens no fence window to reopen",
    [VERB_EVACUATE] =
        ACROSS "there is no evacuation: use a switchover, or stop the region and fail over",
    [VERB_RECLAIM] = ACROSS "there is no name to reclaim: a failover deletes no origin",
    [VERB_RETIRE] = ACROSS "there is nothing to retire: no meta group has both regions",
    [VERB_RELIEVE] = ACROSS "relieve is not supported; use `nats stream cluster step-down`",
    [VERB_LEADER] = ACROSS "there is no meta leader to move: each region has its own"};

const struct strategy strategy_domains = {
    .name = "JetStream domains",
    .rows = ROWS_DOMAINS,
    .scope = itself,
    .cluster = none,
    .restored = STREAM_IS_UNOPENED,
    .refusals = domain_refusals,
    .without_names = &strategy_domains,
    .words = &domain_words,
    .planner = &planner_of_domains,
};

const struct strategy *strategy_choose(bool is_across_domains, bool keeps_names)
{
    if (is_across_domains) {
        return &strategy_domains;
    }
    return keeps_names ? &strategy_names_kept : &strategy_names_not_kept;
}

bool strategy_erases_origins(const struct strategy *strategy)
{
    return (life_path(strategy, VERB_FAILOVER, LIFE_DOWN).steps & STEPS_ERASE) != 0;
}

bool strategy_shares_names(const struct strategy *strategy, const char *region, const char *other)
{
    return strategy->scope(region) == NULL || text_equal(region, other);
}
