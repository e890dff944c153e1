/*
 * view_incident.c - the stages of the current incident, and their words.
 *
 * Rules: a stage has one name in every state. The words need no colour: a stage that is done has its time, and
 *        the current one is in brackets.
 * See:   incident_stages.c
 */
#include "farshore/core/advice/view_incident.h"

#include "core/health/recovery/unrecovered.h"
#include "core/model/model_impl.h"
#include "core/util/line.h"
#include "farshore/base/duration.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/view_kept.h"
#include "incident_read.h"

#define HEARTBEAT_NS (25 * NS_PER_S) /* by then the observer's time of a stage has been read */

/* Without a failover, only the region's return is awaited. */
static enum stage_state state_of(const struct incident_row *row, enum stage stage)
{
    bool has_no_failover = row->stages[STAGE_FAILED_OVER].state == STAGE_NOT_NEEDED ||
                           (!row->has_moved && row->stages[STAGE_BACK].state == STAGE_DONE);
    return has_no_failover && stage != STAGE_DETECTED && stage != STAGE_BACK
               ? STAGE_NOT_NEEDED
               : row->stages[stage].state;
}

static bool is_awaited(const struct stage_view *stage)
{
    return stage->state == STAGE_PENDING || stage->state == STAGE_STOPPED ||
           (stage->state == STAGE_PARTIAL && !stage->has_loss);
}

/* The first stage that is awaited after the last one that is done. */
static enum stage current_of(const struct incident_view *incident)
{
    enum stage current = STAGES;
    for (enum stage stage = STAGES; stage-- > 0 && incident->stages[stage].state != STAGE_DONE;) {
        current = is_awaited(&incident->stages[stage]) ? stage : current;
    }
    return incident->is_over ? STAGES : current;
}

/* For a process that did not see the run which ended the incident, the roles show which it was. */
static bool is_demoted(const struct model *model, const struct incident_view *incident)
{
    return incident->is_over && model_roles(model).standby != ROW_NONE &&
           model_roles(model).standby == model_find_region(model, incident->region);
}

static void read_runs(const struct model *model, struct incident_view *out)
{
    struct run_view runs[RUN_PLACES];
    const struct run_view *newest = NULL;
    view_runs(model, runs);
    for (const struct run_view *run = runs; run < runs + RUN_PLACES; run++) {
        if (run->run == NULL || run->state == ACT_REFUSED) {
            continue;
        }
        enum stage stage = (run->traits & RUN_FAILS_OVER) != 0          ? STAGE_FAILED_OVER
                           : (run->traits & RUN_RECONCILES) != 0        ? STAGE_RECONCILED
                           : (run->traits & RUN_RELOCATES_STREAMS) != 0 ? STAGE_PROTECTED
                                                                        : STAGES;
        if (stage != STAGES && run->state == ACT_RUNNING && !run->is_lost && !run->is_overdue) {
            out->stages[stage].is_running = is_awaited(&out->stages[stage]) && !out->is_over;
            out->current = out->stages[stage].is_running ? stage : out->current;
        }
        newest = newest == NULL || strcmp(run->run, newest->run) > 0 ? run : newest;
    }
    out->is_by_demote =
        (newest != NULL && text_equal(newest->verb, name_of(&names_plan_verb, VERB_DEMOTE))) ||
        is_demoted(model, out);
}

bool incident_read(const struct model *model, struct incident_view *out)
{
    const struct incident_row *row = incident_shown(model);
    *out = (struct incident_view){.elapsed_ns = -1, .current = STAGES};
    if (row == NULL) {
        return false;
    }
    out->region = row->region;
    out->is_from_harm = row->is_from_harm;
    out->is_evacuation = row->is_evacuation;
    out->is_over = row->ended.mono_ns != NEVER;
    out->over_ns = out->is_over ? model_age(model, row->ended.mono_ns) : 0;
    out->elapsed_ns = incident_after_ns(row, out->is_over ? row->ended.at_ns : model->at_ns);
    out->stages[STAGE_FAILED_OVER].objective_ns = model->stream_rto_ns;
    out->stages[STAGE_APPLICATIONS].objective_ns = model->api_rto_ns;
    for (enum stage i = 0; i < STAGES; i++) {
        struct stage_view *stage = &out->stages[i];
        stage->state = state_of(row, i);
        stage->has_loss = i == STAGE_RECONCILED && stage->state == STAGE_PARTIAL &&
                          unrecovered_is_lost_since(model, row->began_at_ns);
        stage->after_ns =
            stage->state == STAGE_DONE ? incident_after_ns(row, row->stages[i].at_ns) : -1;
        bool is_open = is_awaited(stage) && !out->is_over;
        stage->is_late = stage->objective_ns > 0 &&
                         (is_open ? out->elapsed_ns : stage->after_ns) > stage->objective_ns;
        if (is_open && stage->objective_ns > 0 &&
            (out->objective_ns == 0 || stage->objective_ns < out->objective_ns)) {
            out->objective_ns = stage->objective_ns;
        }
    }
    struct stage_view *failover = &out->stages[STAGE_FAILED_OVER];
    failover->left_out = failover->state == STAGE_DONE ? row->failover_left_out : 0;
    out->stages[STAGE_PROTECTED].left_out = row->protection_left_out;
    out->current = current_of(out);
    read_runs(model, out);
    if (row->has_failed_back || row->has_demoted) {
        out->is_by_demote = row->has_demoted;
    }
    return true;
}

/* Each process measures a stage a little differently. While an observer reports the incident, a new
 * stage shows no time until the observer's has arrived, so that no screen ever shows another. */
bool view_incident(const struct model *model, struct incident_view *out)
{
    const struct incident_row *row = incident_shown(model);
    struct observer_view observer;

    if (!incident_read(model, out) || row == NULL) {
        return false;
    }
    out->began_at_ns = row->began_at_ns;
    view_observer(model, &observer);
    bool is_reported = observer.state == OBSERVER_ALIVE && !text_equal(model->mode, "observe") &&
                       row->stages[STAGE_DETECTED].is_shared;
    for (enum stage i = 0; is_reported && i < STAGES; i++) {
        if (!row->stages[i].is_shared &&
            wide_minus(model->at_ns, wide_count(row->stages[i].at_ns)) < HEARTBEAT_NS) {
            out->stages[i].after_ns = -1;
        }
    }
    return true;
}

/* "0:45", "12:03", "1:02:03"; "?" if unknown. */
static void add_time(char out[STAGE_TEXT_BYTES], int64_t ns)
{
    char clock[DURATION_TEXT_BYTES] = "?";
    if (ns >= 0) {
        (void)duration_print_clock(clock, ns);
    }
    line_add(out, STAGE_TEXT_BYTES, clock[0] == '0' ? clock + 1 : clock);
}

void incident_print_time(char out[STAGE_TEXT_BYTES], int64_t after_ns)
{
    out[0] = '\0';
    add_time(out, after_ns);
}

const char *incident_stage_name(const struct incident_view *incident, enum stage stage)
{
    static const char *const names[STAGES] = {
        [STAGE_DETECTED] = "detected",    [STAGE_FAILED_OVER] = "failover",
        [STAGE_APPLICATIONS] = "apps",    [STAGE_BACK] = "return",
        [STAGE_RECONCILED] = "reconcile", [STAGE_PROTECTED] = "failback",
    };
    return stage == STAGE_PROTECTED && incident->is_by_demote      ? "demote"
           : stage == STAGE_FAILED_OVER && incident->is_evacuation ? "evacuate"
                                                                   : names[stage];
}

void incident_stage_time(char out[STAGE_TEXT_BYTES], const struct incident_view *incident,
                         enum stage stage)
{
    int64_t after_ns = incident->stages[stage].after_ns;
    /* The verdict comes after whole seconds, so cutting off its fraction would vary between screens. */
    bool is_rounded = stage == STAGE_DETECTED && after_ns >= 0;
    incident_print_time(out, wide_add(after_ns, is_rounded ? NS_PER_S / 2 : 0));
}

void incident_print_stage(char out[STAGE_TEXT_BYTES], const struct incident_view *incident,
                          enum stage stage, bool is_short)
{
    static const char *const suffixes[] = {
        [STAGE_PENDING] = "",        [STAGE_DONE] = " done",       [STAGE_NOT_NEEDED] = "",
        [STAGE_PARTIAL] = " PARTLY", [STAGE_STOPPED] = " STOPPED", [STAGE_UNKNOWN] = " unknown",
    };
    const struct stage_view *view = &incident->stages[stage];
    bool is_current = stage == incident->current;

    out[0] = '\0';
    if (view->state == STAGE_NOT_NEEDED) {
        line_add(out, STAGE_TEXT_BYTES, stage == STAGE_FAILED_OVER ? "no failover" : "");
        return;
    }
    LINE_ADD(out, STAGE_TEXT_BYTES, is_current ? "[" : "",
             is_current && !is_short && !view->is_running ? "next: " : "",
             incident_stage_name(incident, stage),
             view->is_running      ? " running"
             : view->after_ns >= 0 ? " "
             : view->has_loss      ? " with loss"
                                   : suffixes[view->state]);
    if (view->after_ns >= 0) {
        char time[STAGE_TEXT_BYTES];
        incident_stage_time(time, incident, stage);
        line_add(out, STAGE_TEXT_BYTES, time);
    }
    if (view->left_out > 0) {
        line_add(out, STAGE_TEXT_BYTES, " (");
        line_count(out, STAGE_TEXT_BYTES, view->left_out);
        line_add(out, STAGE_TEXT_BYTES, " left out)");
    }
    LINE_ADD(out, STAGE_TEXT_BYTES, view->is_late ? " LATE" : "", is_current ? "]" : "");
}

void incident_print_clock(char out[STAGE_TEXT_BYTES], const struct incident_view *incident,
                          bool is_short)
{
    bool has_objective = incident->objective_ns > 0 && incident->elapsed_ns >= 0;

    out[0] = '\0';
    if (incident->is_over) {
        line_add(out, STAGE_TEXT_BYTES, is_short ? "OVER" : "INCIDENT OVER");
        return;
    }
    line_add(out, STAGE_TEXT_BYTES, !is_short ? "INCIDENT " : has_objective ? "" : "T+");
    add_time(out, incident->elapsed_ns);
    if (has_objective) {
        line_add(out, STAGE_TEXT_BYTES, " of RTO ");
        add_time(out, incident->objective_ns);
    }
}

enum severity incident_stage_severity(const struct incident_view *incident, enum stage stage)
{
    const struct stage_view *view = &incident->stages[stage];
    return view->is_late || view->state == STAGE_STOPPED                ? SEV_CRIT
           : view->left_out > 0                                         ? SEV_WARN
           : view->state == STAGE_DONE                                  ? SEV_OK
           : view->state == STAGE_UNKNOWN                               ? SEV_UNKNOWN
           : view->state == STAGE_PARTIAL || stage == incident->current ? SEV_WARN
                                                                        : SEV_INFO;
}
