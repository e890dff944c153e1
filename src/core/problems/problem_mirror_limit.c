/*
 * problem_mirror_limit.c - a stream's limit was raised, and its mirror still has the old one.
 */
#include "causes.h"
#include "farshore/core/views/view_copies.h"

/* The two configs are not sampled at the same moment. */
constexpr int64_t LASTING_NS = 12 * NS_PER_S;

static void find(const struct model *model, struct problem_search *search)
{
    struct lower_limit_view lower;
    if (problem_waits_for_run(search)) {
        return;
    }
    for (size_t at = 0; view_lower_limit(model, &at, &lower);) {
        struct problem *problem =
            cause_add_of_stream(search, SEV_WARN, &model->streams[lower.index], NULL);
        PROBLEM_PRINT(problem->text, "%s has a lower %s than its origin", lower.stream,
                      lower.limit);
        PROBLEM_PRINT(problem->cause, "A mirror does not follow a change of its origin's limits");
        PROBLEM_PRINT(problem->hurts, "A failover can lose messages of %s", lower.origin);
        if (lower.is_of_queue) {
            PROBLEM_PRINT(problem->remedy, "Give it the %s of %s with `nats stream edit %s`",
                          lower.limit, lower.origin, lower.stream);
        } else {
            PROBLEM_PRINT(problem->remedy, "Run `farshore plan repair --streams %s`", lower.origin);
        }
    }
}

const struct problem_kind problem_mirror_limit = {
    .id = "mirror-limit",
    .state = "LOW LIMIT",
    .help = "A mirror has had a lower limit than its origin for 12 s.",
    .harms = HARMS_PROTECTION,
    .moving_helps = TRI_NO,
    .find = find,
    .lasting_ns = LASTING_NS,
    .is_hidden_by_outage = true,
    .ends_at_once = true,
};
