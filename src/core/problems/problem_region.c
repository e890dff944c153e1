/*
 * problem_region.c - a region is not OK, or it is up although its streams were fenced or failed over.
 */
#include "farshore/core/health/view_moved.h"
#include "farshore/core/views/view.h"
#include "search.h"

static void add_region(const struct model *model, size_t index, const struct region_view *region,
                       struct problem_search *search)
{
    const char *verdict = name_of(&names_verdict, region->verdict);
    bool has_streams = region->role != ROLE_ARBITER;
    bool is_suspect = region->verdict == VERDICT_SUSPECT && has_streams;
    char clock[DURATION_TEXT_BYTES];
    /* A silent region is red before its hold has ended. */
    struct problem *problem = problem_add(
        search, is_suspect ? SEV_CRIT : severity_of_verdict(region->verdict), region->name);
    problem->spares_pager = is_suspect;
    problem->is_blip = region->blip != BLIP_NONE;
    problem->is_outage =
        has_streams && region->verdict >= VERDICT_SUSPECT && region->verdict <= VERDICT_DOWN;
    problem->for_ns = region->for_ns;
    if (problem->is_outage) {
        bool is_home = region->role == ROLE_PRIMARY && !view_has_failed_over(model, index);
        problem->harms = is_home ? HARMS_SERVICE : HARMS_PROTECTION;
        problem->is_total = is_home && region->verdict == VERDICT_DOWN;
        problem->moving_helps = problem->is_total ? TRI_YES : TRI_UNKNOWN;
    }
    (void)duration_print_clock(clock, region->for_ns);
    PROBLEM_PRINT(problem->state, "%s", verdict);
    PROBLEM_PRINT(problem->region, "%s", region->name);
    PROBLEM_PRINT(problem->text, "region %s %s", region->name, verdict);
    PROBLEM_PRINT(problem->title, "%s is %s", region->name, verdict);
    PROBLEM_PRINT(problem->brief, "%s %s %s", region->name, verdict, clock);
    PROBLEM_PRINT(problem->cause, "%s", region->reason);
}

static void find_regions(const struct model *model, struct problem_search *search)
{
    for (size_t i = 0; i < view_regions(model); i++) {
        struct region_view region;
        view_region(model, i, &region);
        if (severity_of_verdict(region.verdict) > SEV_INFO) {
            add_region(model, i, &region, search);
        }
    }
}

/* While a server is away, peers and watchers are missed and mirrors lag. Congestion is a cause instead. */
static bool hides_of_region(const struct problem *cause, const struct problem *effect)
{
    return cause->severity >= SEV_WARN && !cause->is_clearing && effect->severity <= SEV_WARN &&
           effect->kind->is_hidden_by_outage && effect->kind->is_instant &&
           (effect->harms & (HARMS_SERVICE | HARMS_APPLICATION)) == 0 &&
           effect->kind != &problem_link_congested;
}

const struct problem_kind problem_region = {
    .id = "region",
    .state = "DEGRADED",
    .help = "A region's verdict is not OK.",
    .find = find_regions,
    .hides = hides_of_region,
    .is_instant = true,
    .webhook = {.is_posted_elsewhere = true},
};

static void find_old_region(const struct model *model, struct problem_search *search)
{
    static const char *const meanings[] = {
        [MOVED_NOTHING] = "",
        [MOVED_AWAY] = "",
        [MOVED_UNREPORTED] = "is back after a failover, keep clients away",
        [MOVED_SPLIT] = "still has subjects that were failed over",
        [MOVED_UNSERVED] = "is fenced, and writes to its streams are failing",
        [MOVED_FENCED] = "is up, and has fenced streams",
        [MOVED_STALE] = "still serves deleted streams, keep clients away",
    };
    struct moved_problem moved;
    char clock[DURATION_TEXT_BYTES];
    view_moved_problem(model, &moved);
    if (moved.region == NULL) {
        return;
    }
    const char *label = moved_label(moved.state);
    struct problem *problem =
        problem_add(search, moved.severity == SEV_CRIT ? SEV_CRIT : SEV_WARN, moved.region);
    bool is_harmless = moved.state == MOVED_FENCED || moved.state == MOVED_UNREPORTED;
    problem->harms = is_harmless ? 0 : HARMS_SERVICE;
    problem->for_ns = moved.for_ns;
    (void)duration_print_clock(clock, moved.for_ns);
    PROBLEM_PRINT(problem->state, "%s", label);
    PROBLEM_PRINT(problem->region, "%s", moved.region);
    PROBLEM_PRINT(problem->text, "%s %s: %s", moved.region, meanings[moved.state], label);
    PROBLEM_PRINT(problem->brief, "%s %s %s", label, moved.region, clock);
}

const struct problem_kind problem_old_region = {
    .id = "old-region",
    .state = "SPLIT BRAIN",
    .help = "A region is up, and has streams that were fenced or failed over.",
    .harms = HARMS_SERVICE,
    .moving_helps = TRI_NO,
    .find = find_old_region,
    .is_instant = true,
    .ends_at_once = true,
    .webhook = {.after_ns = PROBLEM_PATIENCE_NS},
};
