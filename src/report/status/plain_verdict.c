/*
 * plain_verdict.c - the lines that `--plain` adds to the log: confidence, dissent and advice.
 *
 * Changes are detected by the transition count, the own-link verdict, and the step's kind, region
 * and severity. The step's text is not compared, because it contains a countdown.
 */
#include "farshore/report/plain_verdict.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/view.h"
#include "farshore/core/views/view_streams.h"

/* The pause between two choices of NEXT, for each hundred streams. It is 1 s at most. */
#define STEP_PAUSE_NS (50 * NS_PER_MS)

/* Append which signals agree and disagree now, and what would change the verdict. */
static void append_evidence(const struct model *model, const char *name, char *text)
{
    struct region_view region;
    struct verdict_view verdict;
    bool is_found = false;
    size_t index = 0;
    for (; index < view_regions(model) && !is_found; index += is_found ? 0 : 1) {
        view_region(model, index, &region);
        is_found = text_equal(region.name, name);
    }
    if (!is_found) {
        return;
    }
    view_verdict(model, index, &verdict);
    size_t used = strlen(text);
    if (verdict.of > 0) {
        (void)snprintf(text + used, PLAIN_LINE_BYTES - used, ", %u of %u signals agree%s%s",
                       verdict.agree, verdict.of,
                       verdict.dissent[0] != '\0' ? ", disagreeing: " : "", verdict.dissent);
        used = strlen(text);
    }
    if (verdict.change[0] != '\0') {
        (void)snprintf(text + used, PLAIN_LINE_BYTES - used, "; changes with: %s", verdict.change);
    }
}

static bool next_transition(struct plain_verdict *printed, const struct model *model,
                            enum severity *severity, char *text)
{
    struct transition_view row;
    while (printed->transitions < view_transitions(model)) {
        if (!view_transition(model, printed->transitions++, &row)) {
            continue; /* no longer stored; the log counts dropped lines */
        }
        (void)snprintf(text, PLAIN_LINE_BYTES, "verdict %s %s -> %s: confidence %s", row.region,
                       name_of(&names_verdict, row.before), name_of(&names_verdict, row.after),
                       name_of(&names_confidence, row.confidence));
        *severity = severity_of_verdict(row.after);
        struct transition_view later;
        bool is_last = true;
        for (uint64_t i = printed->transitions; i < view_transitions(model); i++) {
            is_last = is_last &&
                      !(view_transition(model, i, &later) && text_equal(later.region, row.region));
        }
        if (is_last) {
            append_evidence(model, row.region, text);
        }
        return true;
    }
    return false;
}

static bool next_own_link(struct plain_verdict *printed, const struct model *model,
                          enum severity *severity, char *text)
{
    struct session_view session;
    struct witness_view controls[CONTROLS_MOST];
    view_session(model, &session);
    if (printed->has_begun && session.own_link == printed->own_link) {
        return false;
    }
    size_t count = view_controls(model, controls);
    size_t up = 0;
    for (size_t i = 0; i < count; i++) {
        up += controls[i].says == SAYS_UP ? 1 : 0;
    }
    (void)snprintf(text, PLAIN_LINE_BYTES,
                   "my connection %s%s%s: %zu of %zu controls, %u of %u connections",
                   printed->has_begun ? name_of(&names_verdict, printed->own_link) : "",
                   printed->has_begun ? " -> " : "", name_of(&names_verdict, session.own_link), up,
                   count, session.connections_up, session.connections_all);
    *severity =
        session.own_link == VERDICT_BLIND ? SEV_CRIT : severity_of_verdict(session.own_link);
    printed->own_link = session.own_link;
    return true;
}

/* Choosing the step reads every stream, which a large deployment cannot afford after each event. */
static bool next_step(struct plain_verdict *printed, const struct model *model,
                      enum severity *severity, char *text)
{
    struct next_view step;
    if (model_mono_ns(model) < printed->step_due_mono_ns) {
        return false;
    }
    int64_t pause_ns = (int64_t)(view_stream_slots(model) / 100) * STEP_PAUSE_NS;
    printed->step_due_mono_ns = model_mono_ns(model) + wide_least(pause_ns, NS_PER_S);

    view_next(model, &step);
    bool is_same = printed->has_step && step.kind == printed->step &&
                   step.severity == printed->step_severity &&
                   text_equal(step.region != NULL ? step.region : "", printed->step_region);
    if (is_same || step.text[0] == '\0') {
        return false;
    }
    (void)snprintf(text, PLAIN_LINE_BYTES, "next: %s%s%s", step.text,
                   step.cost[0] != '\0' ? "; " : "", step.cost);
    *severity = step.severity;
    printed->has_step = true;
    printed->step = step.kind;
    printed->step_severity = step.severity;
    text_copy(printed->step_region, sizeof(printed->step_region), step.region);
    return true;
}

/* The console's incident line, whenever a stage changes. */
static bool next_incident(struct plain_verdict *printed, const struct model *model,
                          enum severity *severity, char *text)
{
    struct incident_view incident;
    char stages[sizeof(printed->stages)] = "";
    char part[STAGE_TEXT_BYTES];
    if (!view_incident(model, &incident)) {
        return false;
    }
    *severity = SEV_OK;
    for (enum stage stage = 0; stage < STAGES; stage++) {
        size_t used = strlen(stages);
        enum severity own = incident_stage_severity(&incident, stage);
        incident_print_stage(part, &incident, stage, false);
        (void)snprintf(stages + used, sizeof(stages) - used, "%s%s",
                       used > 0 && part[0] != '\0' ? ", " : "", part);
        *severity = own > *severity && own != SEV_INFO ? own : *severity;
    }
    if (strcmp(stages, printed->stages) == 0) {
        return false;
    }
    text_copy(printed->stages, sizeof(printed->stages), stages);
    incident_print_clock(part, &incident, false);
    (void)snprintf(text, PLAIN_LINE_BYTES, "%s (%.64s): %.340s", part, incident.region, stages);
    return true;
}

/* Evaluated once a second at most, because it walks every object. */
static bool next_readiness(struct plain_verdict *printed, const struct model *model,
                           enum severity *severity, char *text)
{
    struct kube_overview overview;
    if (model_mono_ns(model) < printed->kube_due_mono_ns || !view_kube_is_polled(model) ||
        !kube_overview_read(model, &overview)) {
        return false;
    }
    printed->kube_due_mono_ns = model_mono_ns(model) + NS_PER_S;
    if (overview.name[KUBE_STANDBY] == NULL ||
        (printed->has_readiness && printed->readiness == overview.readiness &&
         printed->standby == overview.pair.standby)) {
        return false;
    }
    (void)snprintf(text, PLAIN_LINE_BYTES, "kubernetes standby %.64s %s: %s",
                   overview.name[KUBE_STANDBY], name_of(&names_kube_readiness, overview.readiness),
                   overview.reasons);
    *severity = overview.severity;
    printed->has_readiness = true;
    printed->readiness = overview.readiness;
    printed->standby = overview.pair.standby;
    return true;
}

bool plain_verdict_next(struct plain_verdict *printed, const struct model *model,
                        enum severity *severity, char *text)
{
    bool has_line = next_transition(printed, model, severity, text);
    if (!has_line) {
        has_line = next_own_link(printed, model, severity, text);
        printed->has_begun = true;
    }
    if (has_line) {
        printed->step_due_mono_ns = 0; /* the advice for a new verdict does not wait */
        return true;
    }
    return next_step(printed, model, severity, text) ||
           next_incident(printed, model, severity, text) ||
           next_readiness(printed, model, severity, text);
}
