/*
 * wall_facts.c - read the wallboard's facts from the model, once for each frame.
 *
 * Rules: what the console's top lines know comes from their facts, so that the two never disagree.
 * See:   tests/unit/ui/wallboard/test_wall.c
 */
#include <stdio.h>
#include <string.h>

#include "farshore/base/text.h"

#include "wall.h"

#define MISSES 3 /* missed poll intervals after which numbers are hidden */

static bool has_data(const struct session_view *session)
{
    return session->data_age_ns >= 0 && session->data_age_ns <= MISSES * session->interval_ns;
}

static void read_region(const struct model *model, size_t index, bool is_fresh,
                        struct wall_region *out)
{
    out->index = index;
    view_region(model, index, &out->view);
    view_moved(model, index, &out->moved);
    out->has_responded = is_fresh && out->view.via != NULL;

    bool is_ok = out->view.verdict == VERDICT_OK;
    enum verdict verdict = is_ok && !is_fresh ? VERDICT_UNKNOWN : out->view.verdict;
    bool is_moved = is_ok && severity_of_moved(out->moved.state) > SEV_OK;
    out->state = is_moved ? moved_label(out->moved.state) : verdict_word(verdict);
    out->severity = is_moved ? severity_of_moved(out->moved.state) : severity_of_verdict(verdict);
}

/* The two regions shown side by side: the primary and the standby, else in configured order. */
static void pick_pair(struct wall_facts *facts)
{
    static const enum region_role roles[2] = {ROLE_PRIMARY, ROLE_STANDBY};

    for (size_t side = 0; side < 2; side++) {
        for (size_t i = 0; i < facts->regions && facts->pair[side] == NULL; i++) {
            facts->pair[side] =
                facts->region[i].view.role == roles[side] ? &facts->region[i] : NULL;
        }
    }
    for (size_t side = 0; side < 2; side++) {
        for (size_t i = 0; i < facts->regions && facts->pair[side] == NULL; i++) {
            facts->pair[side] =
                &facts->region[i] != facts->pair[1 - side] ? &facts->region[i] : NULL;
        }
    }
    if (facts->pair[0] == NULL) {
        facts->pair[0] = facts->pair[1];
        facts->pair[1] = NULL;
    }
}

/* Without an observer the origins may never have been seen: then only the last run shows a failover. */
static bool has_failed_over(const struct model *model, const struct wall_facts *facts)
{
    const struct wall_region *from = facts->pair[0], *to = facts->pair[1];
    struct run_view run;

    if (from == NULL || to == NULL) {
        return false;
    }
    return text_equal(facts->top.outage.failed_over_to, to->view.name) ||
           view_has_failed_over(model, from->index) ||
           (!from->has_responded && view_last_run(model, &run) && run.state == ACT_DONE &&
            (run.traits & RUN_FAILS_OVER) != 0 && text_equal(run.to, to->view.name));
}

static void read_run(const struct model *model, struct run_view *out)
{
    struct run_view runs[RUN_PLACES];

    view_runs(model, runs);
    for (const struct run_view *run = runs; run < runs + RUN_PLACES; run++) {
        if (run->run != NULL && run->state == ACT_RUNNING && !run->is_lost && !run->is_overdue) {
            *out = *run;
        }
    }
}

void wall_facts_read(const struct screen *screen, struct wall_facts *out)
{
    const struct model *model = screen->model;

    memset(out, 0, sizeof(*out));
    top_facts_read(model, &out->top);
    out->top.kube = kube_overview_read(model, &out->kube) ? &out->kube : NULL;
    view_stretch(model, &out->stretch);
    view_observer(model, &out->observer);
    out->has_data = has_data(&screen->session);
    out->regions = out->top.regions < WALL_REGIONS ? out->top.regions : WALL_REGIONS;
    for (size_t i = 0; i < out->regions; i++) {
        read_region(model, i, out->has_data, &out->region[i]);
    }
    pick_pair(out);
    out->has_failed_over = has_failed_over(model, out);
    out->home = out->pair[out->has_failed_over ? 1 : 0];
    read_run(model, &out->run);
}

/* A region has been silent since before this wallboard started, and no observer said for how long. */
static bool has_missed_outage(const struct wall_facts *facts)
{
    for (size_t i = 0; i < facts->regions; i++) {
        const struct region_view *view = &facts->region[i].view;
        if (view->verdict >= VERDICT_SUSPECT && view->verdict <= VERDICT_DOWN &&
            view->via == NULL && view->clients.trust == TRUST_UNKNOWN) {
            return facts->observer.host == NULL;
        }
    }
    return false;
}

bool wall_cannot_read_observer(const struct wall_facts *facts)
{
    const struct observer_view *observer = &facts->observer;

    return observer->state == OBSERVER_ALIVE && observer->host == NULL && observer->trouble != NULL;
}

/* The worst one that may have no other place on the board, because neither sign follows it. */
static const struct problem *find_other_problem(const struct problem_list *list)
{
    for (const struct problem *one = list->at; one < list->at + list->shown; one++) {
        if ((one->harms & (HARMS_APPLICATION | HARMS_SERVICE)) == HARMS_APPLICATION ||
            (one->is_clearing && one->harms == 0)) {
            return one;
        }
    }
    return problems_find(list, &problem_watchers);
}

void wall_notice_read(const struct wall *wall, struct wall_text *out)
{
    const struct wall_facts *facts = &wall->facts;
    const struct observer_view *observer = &facts->observer;
    const struct problem *problem = find_other_problem(&facts->top.problems);
    char text[PROBLEM_TEXT_BYTES];

    lost_text(wall->screen->model, text, sizeof(text));
    if (facts->has_data && has_missed_outage(facts)) {
        wall_text_add(out, ROLE_WARN, 0,
                      "No observer seen: the outage may be older than shown. Check a console.");
    } else if (facts->has_data && problem != NULL) {
        wall_text_add(out, role_of_severity(problem->severity), 0, "%s",
                      problem->is_clearing ? problem->title : problem->text);
        if (problem->title[0] != '\0') {
            wall_text_brief(out, "%s", problem->title);
        }
    } else if (text[0] != '\0') {
        wall_text_add(out, ROLE_WARN, 0, "%s", text + strspn(text, "! "));
    } else if (wall_cannot_read_observer(facts)) {
        wall_text_add(out, ROLE_WARN, 0, "No observer seen: %s", observer->trouble);
    }
}

void wall_title(const struct model *model, char *out, size_t out_bytes)
{
    struct session_view session;

    view_session(model, &session);
    if (has_data(&session)) {
        top_title(model, out, out_bytes);
    } else {
        (void)snprintf(out, out_bytes, "NO DATA %s",
                       session.context == NULL ? "" : session.context);
    }
}
