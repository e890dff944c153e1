/*
 * plain_verdict.c - what `--plain` says beside the log's lines.
 *
 * Why:   the log tells what changed; whoever listens also needs how sure it is, who disagrees, and
 *        what to do.
 * How:   compares with what was said last: a verdict's number, the step's kind, region and severity
 *        (never its text, in which seconds run down), our own link.
 */
#include "plain_verdict.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/view.h"

/* Who agrees and who does not, and what would change it, of the region as it is now. */
static void say_region(const struct model *model, const char *name, char *text)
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

static bool next_transition(struct plain_verdict *said, const struct model *model,
                            enum severity *severity, char *text)
{
    struct transition_view row;
    while (said->transitions < view_transitions(model)) {
        if (!view_transition(model, said->transitions++, &row)) {
            continue; /* not kept any more; the log counts what came too fast */
        }
        (void)snprintf(text, PLAIN_LINE_BYTES, "verdict %s %s -> %s: confidence %s", row.region,
                       name_of(&names_verdict, row.before), name_of(&names_verdict, row.after),
                       name_of(&names_confidence, row.confidence));
        *severity = severity_of_verdict(row.after);
        struct transition_view later;
        bool is_last = true;
        for (uint64_t i = said->transitions; i < view_transitions(model); i++) {
            is_last = is_last &&
                      !(view_transition(model, i, &later) && text_equal(later.region, row.region));
        }
        if (is_last) {
            say_region(model, row.region, text);
        }
        return true;
    }
    return false;
}

static bool next_own_link(struct plain_verdict *said, const struct model *model,
                          enum severity *severity, char *text)
{
    struct session_view session;
    struct witness_view controls[CONTROLS_MOST];
    view_session(model, &session);
    if (said->has_begun && session.own_link == said->own_link) {
        return false;
    }
    size_t count = view_controls(model, controls);
    size_t up = 0;
    for (size_t i = 0; i < count; i++) {
        up += controls[i].says == SAYS_UP ? 1 : 0;
    }
    (void)snprintf(text, PLAIN_LINE_BYTES,
                   "my connection %s%s%s: %zu of %zu controls, %u of %u connections",
                   said->has_begun ? name_of(&names_verdict, said->own_link) : "",
                   said->has_begun ? " -> " : "", name_of(&names_verdict, session.own_link), up,
                   count, session.connections_up, session.connections_all);
    *severity =
        session.own_link == VERDICT_BLIND ? SEV_CRIT : severity_of_verdict(session.own_link);
    said->own_link = session.own_link;
    return true;
}

static bool next_step(struct plain_verdict *said, const struct model *model,
                      enum severity *severity, char *text)
{
    struct step_view step;
    view_step(model, &step);
    bool is_same = said->has_step && step.kind == said->step &&
                   step.severity == said->step_severity &&
                   text_equal(step.region != NULL ? step.region : "", said->step_region);
    if (is_same || step.text[0] == '\0') {
        return false;
    }
    (void)snprintf(text, PLAIN_LINE_BYTES, "next: %s%s%s", step.text,
                   step.cost[0] != '\0' ? "; " : "", step.cost);
    *severity = step.severity;
    said->has_step = true;
    said->step = step.kind;
    said->step_severity = step.severity;
    text_copy(said->step_region, sizeof(said->step_region), step.region);
    return true;
}

/* Evaluated once a second at most, because it walks every object. */
static bool next_readiness(struct plain_verdict *said, const struct model *model,
                           enum severity *severity, char *text)
{
    struct kube_overview overview;
    if (model_mono_ns(model) < said->kube_due_mono_ns || !view_kube_is_polled(model) ||
        !kube_overview_read(model, &overview)) {
        return false;
    }
    said->kube_due_mono_ns = model_mono_ns(model) + NS_PER_S;
    if (overview.name[KUBE_STANDBY] == NULL ||
        (said->has_readiness && said->readiness == overview.readiness &&
         said->standby == overview.pair.standby)) {
        return false;
    }
    (void)snprintf(text, PLAIN_LINE_BYTES, "kubernetes standby %.64s %s: %s",
                   overview.name[KUBE_STANDBY], name_of(&names_kube_readiness, overview.readiness),
                   overview.reasons);
    *severity = overview.severity;
    said->has_readiness = true;
    said->readiness = overview.readiness;
    said->standby = overview.pair.standby;
    return true;
}

bool plain_verdict_next(struct plain_verdict *said, const struct model *model,
                        enum severity *severity, char *text)
{
    bool has_line = next_transition(said, model, severity, text);
    if (!has_line) {
        has_line = next_own_link(said, model, severity, text);
        said->has_begun = true;
    }
    return has_line || next_step(said, model, severity, text) ||
           next_readiness(said, model, severity, text);
}
