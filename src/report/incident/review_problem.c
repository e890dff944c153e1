/*
 * review_problem.c - the problems of each incident, and which of them it is named after.
 *
 * See:   include/farshore/core/problems/harms.h; tests/unit/report/incident/test_review_problems.c
 */
#include <stdio.h>
#include <stdlib.h>

#include "farshore/base/text.h"
#include "farshore/core/formats/incident.h"
#include "farshore/core/plan/verb.h"
#include "farshore/core/problems/harms.h"
#include "review_impl.h"

#define PROBLEMS 100
#define SAME_FAULT_NS (60 * NS_PER_S) /* a verdict may show a fault this long before its problem */

/* A warning may outlast its incident, so all incidents are searched. */
static struct review_problem *find_open(const struct review *review, const struct evt_harm *harm)
{
    for (size_t i = review->incident_tally.count; i-- > 0;) {
        const struct review_incident *incident = &review->incidents[i];
        for (size_t k = 0; k < incident->problem_tally.count; k++) {
            struct review_problem *row = &incident->problems[k];
            if (!is_set(row->end) && text_equal(row->kind, harm->kind) &&
                text_equal(row->subject, harm->subject)) {
                return row;
            }
        }
    }
    return NULL;
}

static void add_problem(struct review_incident *incident, const struct evt_harm *harm,
                        struct instant now)
{
    struct review_problem *row =
        tally_add(&incident->problems, &incident->problem_tally, sizeof(*row), PROBLEMS);
    incident->blip = BLIP_NONE;
    if (row != NULL) {
        *row = (struct review_problem){.kind = copy_text(harm->kind),
                                       .subject = copy_text(harm->subject),
                                       .text = copy_text(harm->text != NULL ? harm->text : "?"),
                                       .cause = copy_text(harm->cause),
                                       .hurts = copy_text(harm->hurts),
                                       .start = instant_before(now, harm->age_ns),
                                       .found = now,
                                       .is_failing = harm->is_failing,
                                       .moving_helps = harm->moving_helps};
    }
}

void review_take_harm(struct review *review, const struct model *model, const struct evt_harm *harm,
                      struct instant now)
{
    struct review_problem *known = find_open(review, harm);
    struct evt_harm change = *harm;
    /* A failure that goes on as a warning has ended, and is no new trouble. */
    change.is_over = harm->is_over || (known != NULL && known->is_failing && !harm->is_failing);
    if (known != NULL) { /* it is over, or goes on as a worse one */
        known->end = instant_before(now, change.is_over ? harm->age_ns : 0);
        known->has_got_worse = !change.is_over;
    }
    review_follow_harm(review, model, &change, now);
    if (!change.is_over && review->watch->open != NULL) {
        add_problem(review->watch->open, harm, now);
    }
}

void review_take_present_harms(struct review *review, const struct model *model)
{
    struct evt_harm harm;
    bool is_any_failing = false;
    for (size_t at = 0; harms_next(model, &at, &harm);) {
        is_any_failing = harm.is_any_failing;
        if (find_open(review, &harm) == NULL) {
            review_take_harm(review, model, &harm, instant_of(model));
        }
    }
    harm = (struct evt_harm){.is_over = true, .is_any_failing = is_any_failing};
    review_follow_harm(review, model, &harm, instant_of(model));
}

void review_end_cleared_harms(struct review *review, const struct model *model)
{
    struct evt_harm harm;
    for (size_t at = 0; harms_next(model, &at, &harm);) {
        struct review_problem *row = find_open(review, &harm);
        int64_t age_ns = harms_failure_age_ns(model, &harm);
        if (row != NULL && age_ns > INCIDENT_APART_NS) {
            row->end = instant_before(instant_of(model), age_ns);
        }
    }
}

/* The earliest failure, or else the earliest warning. */
static const struct review_problem *first_problem(const struct review_incident *incident)
{
    const struct review_problem *first = NULL;
    for (size_t i = 0; i < incident->problem_tally.count; i++) {
        const struct review_problem *row = &incident->problems[i];
        if (first == NULL || row->is_failing > first->is_failing ||
            (row->is_failing == first->is_failing && instant_after(first->start, row->start) > 0)) {
            first = row;
        }
    }
    return first;
}

/* The first of the failures that led up to the region's death or evacuation, as in harms_before_death(). */
static const struct review_problem *first_of_outage(const struct review_incident *incident)
{
    const struct review_problem *first = NULL;
    bool is_alive = incident->basis == FAULT_UNHEALTHY && incident->failover != NULL;
    struct instant began = is_alive ? incident->failover->begin : incident->fault;
    for (size_t i = incident->problem_tally.count; i-- > 0;) {
        const struct review_problem *row = &incident->problems[i];
        if (row->is_failing && row->moving_helps != TRI_NO &&
            instant_after(began, row->start) > 0 &&
            (!is_set(row->end) || instant_after(began, row->end) <= HARMS_UNBROKEN_NS)) {
            first = row;
            began = row->start;
        }
    }
    return first;
}

static void settle_start(struct review_incident *incident)
{
    bool is_outage =
        incident->region_count > 0 &&
        (incident->failover != NULL ||
         verdict_rank(incident->regions[incident->main].lasting) > verdict_rank(VERDICT_DEGRADED));
    const struct review_problem *first =
        is_outage ? first_of_outage(incident) : first_problem(incident);
    if (first == NULL) {
        return;
    }
    int64_t later_ns = instant_after(first->start, incident->fault);
    incident->lead = is_outage ? NULL : first;
    if (incident->region_count == 0 || later_ns < 0 ||
        (first->is_failing && later_ns > SAME_FAULT_NS)) {
        incident->fault = first->start;
        incident->basis = FAULT_HARM;
    }
    if (instant_after(incident->begin, first->start) > 0) {
        incident->begin = first->start;
    }
}

static void settle_end(struct review_incident *incident)
{
    /* A region that stayed DEGRADED may have ended its incident by getting worse. */
    struct instant end =
        is_set(incident->well) || incident->region_count == 0 ? incident->well : incident->end;
    for (size_t i = 0; i < incident->problem_tally.count; i++) {
        const struct review_problem *row = &incident->problems[i];
        if (!row->is_failing && row != incident->lead) {
            continue;
        }
        if (!is_set(row->end)) {
            incident->end = row->end;
            return;
        }
        end = !is_set(end) || instant_after(row->end, end) > 0 ? row->end : end;
    }
    incident->end = is_set(incident->end) ? end : incident->end;
}

void review_settle_problems(struct review *review)
{
    for (size_t i = 0; i < review->incident_tally.count; i++) {
        settle_start(&review->incidents[i]);
        settle_end(&review->incidents[i]);
    }
}

bool review_has_failure(const struct review_incident *incident)
{
    const struct review_problem *first = first_problem(incident);
    return first != NULL && first->is_failing;
}

bool review_is_evacuated(const struct review_incident *incident)
{
    return incident->failover != NULL &&
           text_equal(incident->failover->verb, name_of(&names_plan_verb, VERB_EVACUATE));
}

const char *review_move_name(const struct review_incident *incident)
{
    return review_is_evacuated(incident) ? "evacuation" : "failover";
}

void review_print_title(const struct review_incident *incident, char out[REVIEW_TITLE_BYTES])
{
    const struct review_region *region = &incident->regions[incident->main];
    if (incident->lead != NULL) {
        text_copy(out, REVIEW_TITLE_BYTES, incident->lead->text);
    } else {
        (void)snprintf(out, REVIEW_TITLE_BYTES, "region %s %s",
                       region->name != NULL ? region->name : "?",
                       name_of(&names_verdict, region->lasting));
        (void)text_drop_partial(out);
    }
}

void review_free_problems(struct review_incident *incident)
{
    for (size_t i = 0; i < incident->problem_tally.count; i++) {
        struct review_problem *row = &incident->problems[i];
        free(row->kind);
        free(row->subject);
        free(row->text);
        free(row->cause);
        free(row->hurts);
    }
    free(incident->problems);
}
