/*
 * problem_quorum.c - a quorum is lost, is about to end, or would not survive the loss of a region.
 */
#include "farshore/core/health/view_moved.h"
#include "farshore/core/health/view_two_regions.h"
#include "farshore/core/views/view.h"
#include "farshore/core/views/view_rescue.h"
#include "farshore/core/views/view_stretch.h"
#include "farshore/core/views/view_topology.h"
#include "search.h"

#define RESTART_NS (10 * NS_PER_S) /* a restarted server is back by then */

static bool has_any_failed_over(const struct model *model)
{
    for (size_t i = 0; i < view_regions(model); i++) {
        if (view_has_failed_over(model, i)) {
            return true;
        }
    }
    return false;
}

static void find_lost(const struct model *model, struct problem_search *search)
{
    struct meta_view meta;
    struct rescue_view rescue;
    view_meta(model, &meta);
    view_rescue(model, &rescue);
    if (meta.has_quorum == TRI_UNKNOWN || rescue.is_needed) {
        problem_doubt(search);
    }
    if (meta.has_quorum != TRI_NO) {
        return;
    }
    struct problem *problem = problem_add(search, SEV_CRIT, NULL);
    problem->outlasts_outage = has_any_failed_over(model);
    PROBLEM_PRINT(problem->text, "JetStream quorum lost");
    PROBLEM_PRINT(problem->title, "JetStream has NO QUORUM");
    PROBLEM_PRINT(problem->hurts, "No client can declare a stream or consumer");
}

const struct problem_kind problem_quorum = {
    .id = "quorum",
    .state = "NO QUORUM",
    .help = "The JetStream meta group has no quorum.",
    .harms = HARMS_PROTECTION,
    .find = find_lost,
    .is_instant = true,
    .is_hidden_by_outage = true,
    .webhook = {.event = "quorum", .subject = "meta", .after_ns = RESTART_NS},
};

static void find_ending(const struct model *model, struct problem_search *search)
{
    struct rescue_view rescue;
    char end[RESCUE_TIME_BYTES];
    view_rescue(model, &rescue);
    if (!rescue.is_alarm) {
        return;
    }
    struct problem *problem = problem_add(search, SEV_CRIT, NULL);
    PROBLEM_PRINT(problem->text, "JetStream quorum ends %s", rescue_print_end(end, &rescue));
    PROBLEM_PRINT(problem->title, "QUORUM ENDS %s", end);
    PROBLEM_PRINT(problem->brief, "QUORUM ENDS %s", end);
    PROBLEM_PRINT(problem->cause, "Its rescue expires then (minutes:seconds)");
    PROBLEM_PRINT(problem->hurts, "After that no client can declare a stream or consumer");
    PROBLEM_PRINT(problem->remedy,
                  "Start one more JetStream server in %s now: \"farshore setup --extra-server\" "
                  "shows how",
                  rescue.region);
}

const struct problem_kind problem_quorum_ending = {
    .id = "quorum-ending",
    .state = "QUORUM ENDING",
    .help = "The meta group has a quorum only until its rescue expires.",
    .harms = HARMS_PROTECTION,
    .find = find_ending,
    .is_instant = true,
    .ends_at_once = true,
    .webhook = {.event = "quorum", .subject = "meta"},
};

static void find_peers(const struct model *model, struct problem_search *search)
{
    struct meta_view meta;
    view_meta(model, &meta);
    long long size = meta.size.number;
    long long silent = meta.alive.trust == TRUST_OK ? size - meta.alive.number : meta.silent;
    if (silent <= 0) {
        return;
    }
    struct problem *problem = problem_add(search, SEV_WARN, NULL);
    problem->is_blip = meta.silent == 0;
    PROBLEM_PRINT(problem->text, "%lld of %lld JetStream peers do not respond", silent, size);
    PROBLEM_PRINT(problem->title, "%lld of %lld JetStream servers not responding", silent, size);
    PROBLEM_PRINT(problem->brief, "%s", problem->title);
}

const struct problem_kind problem_peers = {
    .id = "peers",
    .state = "PEERS SILENT",
    .help = "The meta leader misses some JetStream servers.",
    .find = find_peers,
    .is_instant = true,
    .is_hidden_by_outage = true,
    .ends_at_once = true, /* the region's verdict follows a server that comes and goes */
    .webhook = {.after_ns = PROBLEM_PATIENCE_NS},
};

/* While a member is missing, that is the problem. */
static void find_survival(const struct model *model, struct problem_search *search)
{
    struct meta_view meta;
    view_meta(model, &meta);
    if (!view_shares_quorum(model) || meta.has_quorum != TRI_YES ||
        meta.alive.number < meta.size.number || two_regions_are_accepted(model)) {
        return;
    }
    for (size_t i = 0; i < view_regions(model); i++) {
        if (view_meta_survives(model, i) == TRI_NO) {
            struct region_view region;
            view_region(model, i, &region);
            struct problem *problem = problem_add(search, SEV_WARN, NULL);
            PROBLEM_PRINT(problem->text, "quorum would not survive the loss of %s", region.name);
            PROBLEM_PRINT(problem->brief, "no quorum if %s fails", region.name);
            return;
        }
    }
}

const struct problem_kind problem_survival = {
    .id = "survival",
    .state = "NO ARBITER",
    .help = "The meta quorum would not survive the loss of a region.",
    .find = find_survival,
    .is_instant = true,
    .is_hidden_by_outage = true,
    .ends_at_once = true,
    .has_own_exit_code = true, /* it lasts for years, so any other warning comes first */
    .webhook = {.is_posted_elsewhere = true},
};

static void find_stretched(const struct model *model, struct problem_search *search)
{
    struct stretch_view stretch;
    view_stretch(model, &stretch);
    if (stretch.severity == SEV_OK) {
        return;
    }
    struct problem *problem = problem_add(search, stretch.severity, NULL);
    problem->harms = stretch.stopped > 0 ? HARMS_SERVICE : HARMS_PROTECTION;
    PROBLEM_PRINT(problem->text, "%s", stretch.trouble);
    PROBLEM_PRINT(problem->brief, "%s", stretch.trouble);
}

const struct problem_kind problem_stretch = {
    .id = "stream-quorum",
    .state = "STREAM QUORUM",
    .help = "In a stretch cluster, a stream has no quorum, or would lose it with a region.",
    .harms = HARMS_PROTECTION,
    .find = find_stretched,
    .is_instant = true,
    .is_hidden_by_outage = true,
    .webhook = {.after_ns = PROBLEM_PATIENCE_NS},
};
