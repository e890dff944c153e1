/*
 * preview.c - check NEXT's command against its real plan and guards.
 *
 * How:   the plan is built from the model alone, because a process that shows NEXT may have no
 *        operator credentials.
 * Rules: report only what `farshore plan` would refuse too. Whatever it would first query or wait
 *        for is no obstacle, and neither is a finding whose waiver it would print.
 * See:   next_step.c; session/session_preview.c; tests/unit/core/advice/test_preview.c
 */
#include "farshore/core/advice/preview.h"

#include <string.h>

#include "core/plan/plan_impl.h"
#include "core/plan/promotion/plan_unseen.h"
#include "core/util/line.h"
#include "farshore/base/text.h"
#include "farshore/core/guards/guard.h"
#include "farshore/core/health/view_two_regions.h"
#include "farshore/core/plan/plan_pending.h"
#include "farshore/core/plan/verb.h"

#define MIRRORS_MOST 5000 /* copying a larger model would hold up the event loop */

/* What differs between machines is assumed to be in order. */
static const struct plan_facts assumed = {.is_dry = true,
                                          .lock = {.state = LOCK_FREE, .age_ns = -1},
                                          .journal = {.is_writable = TRI_YES, .free_bytes = -1},
                                          .last_run = {.age_ns = -1}};

enum outcome {
    PLAN_RUNS,
    PLAN_STOPS,
    PLAN_UNDECIDED,
};

/* Would `farshore plan` get the missing config or consumers from the servers or a journal? */
static bool awaits_query(const struct plan_stream *stream)
{
    return stream->lack != NULL && !stream->is_left_out &&
           (stream->is_unread || stream->has_unreported_consumers || stream->unseen.is_unseen ||
            stream->subjects == NULL || plan_is_never_seen(stream));
}

static bool is_pending(const struct model *model, const struct plan *plan)
{
    struct plan_pending pending;
    plan_find_pending(model, plan, &pending);
    return pending.needs_streams || pending.needs_verdict || pending.needs_leader;
}

/* DNS records, Kubernetes and custom steps are left out here, and may be all that remains. */
static bool may_have_other_steps(const struct plan *plan)
{
    bool is_any_moved = false;
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        is_any_moved = is_any_moved || plan->streams[i].is_promoted;
    }
    return is_any_moved && verb_has(plan->verb, VERB_LOSES_MESSAGES);
}

static enum outcome read_findings(const struct plan *plan, const struct guard_report *report,
                                  struct preview *out)
{
    const struct guard_finding *first = NULL;
    bool are_streams_known = true;
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        are_streams_known = are_streams_known && !awaits_query(&plan->streams[i]);
    }
    for (uint32_t i = 0; i < report->count; i++) {
        const struct guard_finding *row = &report->rows[i];
        if (row->state == GUARD_STOP && !row->is_waivable &&
            (are_streams_known || row->reason.account == NULL) &&
            (first == NULL || (row->is_root_cause && !first->is_root_cause))) {
            first = row;
        }
    }
    if (first == NULL) {
        return are_streams_known ? PLAN_RUNS : PLAN_UNDECIDED;
    }
    LINE_ADD(out->obstacle, ADVICE_BYTES, first->text, " (", first->id, ")");
    line_add(out->remedy, ADVICE_BYTES, first->remedy);
    return PLAN_STOPS;
}

static enum outcome evaluate(const struct model *model, const struct plan *plan,
                             struct preview *out)
{
    struct guard_report report;
    if (plan == NULL || plan->has_failed || is_pending(model, plan) ||
        (plan->lack != NULL && may_have_other_steps(plan))) {
        return PLAN_UNDECIDED;
    }
    if (plan->lack != NULL) {
        line_add(out->obstacle, ADVICE_BYTES, plan->lack);
        return PLAN_STOPS;
    }
    guard_evaluate(model, &assumed, plan, GUARD_ALL, plan->alloc, &report);
    enum outcome outcome = report.has_failed ? PLAN_UNDECIDED : read_findings(plan, &report, out);
    guard_report_end(&report);
    return outcome;
}

static struct plan *make_plan(const struct model *model, struct plan_request request,
                              enum plan_verb verb, const struct fs_alloc *alloc)
{
    request.verb = verb;
    if (verb_has(verb, VERB_TAKES_KEEP_NAMES)) {
        request.keeps_names = model->keeps_names;
    }
    return plan_make(model, &assumed, &request, alloc);
}

/* Another verb that the table takes from the same state to the same goal, for as many streams. */
static const char *find_other_verb(const struct model *model, const struct plan_request *request,
                                   const struct plan *refused)
{
    const struct strategy *strategy = refused->strategy;
    enum life_state state = refused->stream_count > 0 ? refused->streams[0].state : LIFE_UNKNOWN;
    enum life_state goal = life_path(strategy, refused->verb, state).end;
    for (enum plan_verb verb = 0; verb < VERBS && goal != state; verb++) {
        if (verb == refused->verb || life_path(strategy, verb, state).end != goal) {
            continue;
        }
        struct plan *plan = make_plan(model, *request, verb, refused->alloc);
        bool can_run = evaluate(model, plan, &(struct preview){0}) == PLAN_RUNS &&
                       plan->stream_count >= refused->stream_count;
        plan_destroy(plan);
        if (can_run) {
            return name_of(&names_plan_verb, verb);
        }
    }
    return NULL;
}

/* The rescue with which a refused failover begins, unless it is refused too. */
static const char *find_rescue(const struct model *model, const struct plan_request *request,
                               const struct fs_alloc *alloc)
{
    struct plan *plan = make_plan(model, *request, VERB_RESCUE, alloc);
    bool is_refused = evaluate(model, plan, &(struct preview){0}) == PLAN_STOPS;
    plan_destroy(plan);
    return is_refused ? NULL : name_of(&names_plan_verb, VERB_RESCUE);
}

/* The plans of DNS, Kubernetes and unfinished moves come from what only an operator can read. */
static bool find_verb(const struct model *model, const struct next_view *step, unsigned *verb)
{
    const char *name = step->verb != NULL ? step->verb : step->plan;
    return name != NULL && step->run == NULL && !step->is_for_later &&
           name_value(&names_plan_verb, name, verb) &&
           !verb_has(*verb, VERB_ONLY_DNS | VERB_ONLY_KUBERNETES) &&
           (model->move_count == 0 || !verb_has(*verb, VERB_CHANGES_ROLES));
}

bool preview_is_affordable(const struct model *model)
{
    return model->shown_count <= MIRRORS_MOST;
}

bool preview_has_plan(const struct model *model, const struct next_view *step)
{
    unsigned verb = 0;
    return preview_is_affordable(model) && find_verb(model, step, &verb);
}

void preview_make(const struct model *model, const struct next_view *step,
                  struct accept_list accept, const struct fs_alloc *alloc, struct preview *out)
{
    char ref[2 * STREAM_NAME_BYTES] = "";
    const char *const refs[] = {ref};
    unsigned verb = 0;
    *out = (struct preview){0};
    if (!preview_is_affordable(model) || !find_verb(model, step, &verb)) {
        return;
    }
    if (step->stream != NULL) {
        LINE_ADD(ref, sizeof(ref), step->account != NULL ? step->account : "",
                 step->account != NULL ? "/" : "", step->stream);
    }
    line_add(ref, sizeof(ref), step->server != NULL ? step->server : "");
    const struct plan_request request = {.from = next_names_from(step) ? step->region : NULL,
                                         .to = step->has_to ? step->region : NULL,
                                         .streams = refs,
                                         .stream_count =
                                             ref[0] != '\0' && !step->creates_empty ? 1 : 0,
                                         .empties = refs,
                                         .empty_count = step->creates_empty ? 1 : 0,
                                         .accept = accept,
                                         .omits_consumers = true,
                                         .is_without_dns = true,
                                         .is_without_kubernetes = true};
    AUTO(plan_destroy_at) struct plan *plan = make_plan(model, request, verb, alloc);
    if (evaluate(model, plan, out) == PLAN_STOPS) {
        next_command(step, out->command);
        out->instead = step->kind == NEXT_RESCUE ? find_rescue(model, &request, alloc)
                                                 : find_other_verb(model, &request, plan);
    }
}

bool preview_needs_failover(const struct model *model)
{
    return two_regions_reason(model) != NULL && preview_is_affordable(model) &&
           two_regions_are_acceptable(model, true) && !two_regions_are_acceptable(model, false);
}

bool preview_removes_server(const struct model *model, struct accept_list accept,
                            const struct fs_alloc *alloc)
{
    if (!preview_needs_failover(model)) {
        return false;
    }
    const struct plan_request request = {.accept = accept,
                                         .assumes_death = true,
                                         .omits_consumers = true,
                                         .is_without_dns = true,
                                         .is_without_kubernetes = true};
    AUTO(plan_destroy_at) struct plan *plan = make_plan(model, request, VERB_FAILOVER, alloc);
    return plan != NULL && !plan->has_failed && plan->lack == NULL && plan->peer_removal.is_planned;
}

struct event preview_event(const struct preview *preview)
{
    bool is_stopped = preview->command[0] != '\0';
    return (struct event){.type = EVT_PREVIEW,
                          .u.preview = {.command = is_stopped ? preview->command : NULL,
                                        .obstacle = is_stopped ? preview->obstacle : NULL,
                                        .remedy = is_stopped ? preview->remedy : NULL,
                                        .instead = preview->instead,
                                        .removes_server = preview->removes_server}};
}
