/*
 * problem_link.c - a link between two regions is congested.
 */
#include "core/model/model_impl.h"
#include "farshore/core/util/wide.h"
#include "search.h"

#define MEASURED_NS (30 * NS_PER_S) /* after its start, a process knows of a congestion by then */

/* Since the first backlog that has become too long. */
static int64_t congested_for(const struct model *model)
{
    int64_t for_ns = 0;
    for (uint32_t i = 0; i < model->link_count; i++) {
        const struct link_congestion *congestion = &model->links[i].congestion;
        if (congestion->is_on && congestion->is_long) {
            for_ns = wide_later(for_ns, model_age(model, congestion->changed_mono_ns));
        }
    }
    return for_ns;
}

static void find_congested(const struct model *model, struct problem_search *search)
{
    struct link_view link;
    char backlog[DURATION_TEXT_BYTES];
    if (model_age(model, model->begun_mono_ns) < MEASURED_NS) {
        problem_doubt(search);
    }
    if (!view_congested_link(model, &link)) {
        return;
    }
    struct problem *problem = problem_add(search, SEV_WARN, NULL);
    problem->for_ns = congested_for(model);
    (void)duration_print_lag(backlog, link.backlog_ns.number);
    PROBLEM_PRINT(problem->text, "link %s->%s CONGESTED", link.from, link.to);
    PROBLEM_PRINT(problem->title, "link %s -> %s is CONGESTED, backlog %s", link.from, link.to,
                  link.backlog_ns.trust != TRUST_UNKNOWN ? backlog : "unknown");
    PROBLEM_PRINT(problem->brief, "link CONGESTED");
    PROBLEM_PRINT(problem->hurts, "Requests across the link time out");
    PROBLEM_PRINT(problem->cause, "Messages wait 5 s or longer on a gateway connection");
    PROBLEM_PRINT(problem->remedy, "Run \"farshore status --for 15s\" for the backlog");
}

const struct problem_kind problem_link_congested = {
    .id = "link-congested",
    .state = "CONGESTED",
    .help = "Messages wait 5 s or longer on a gateway connection.",
    .harms = HARMS_PROTECTION,
    .moving_helps = TRI_NO,
    .find = find_congested,
    .is_instant = true,
    .is_hidden_by_outage = true, /* a gateway to a silent region drains nothing either */
    .webhook = {.event = "link", .subject = "congested"},
};
