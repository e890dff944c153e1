/*
 * tracker_runs.c - notices about the start and the end of runs.
 *
 * The state bucket holds only the newest state of the newest run, and is polled each second. A run that
 * is first seen after its end therefore gets both notices at once. A run that was in its state before
 * the previous observer's last write is not reported again. The canary drill stores no state there.
 */
#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/outcome_counts.h"
#include "tracker_impl.h"

#define NEWS_NS (24 * 60 * NS_PER_MINUTE) /* what no observer saw is reported up to this age */

enum phase {
    PHASE_RUNNING,
    PHASE_WAITING,
    PHASE_NO_WRITES,
    PHASE_STEP_FAILED,
    PHASE_DONE,
    PHASE_STOPPED,
    PHASE_REFUSED,
    PHASE_GIVEN_UP,
    PHASE_LOST,
    PHASE_REPLACED,
};

static const struct {
    const char *state, *words, *advice;
    enum notice_severity severity;
    bool is_over;
    bool closes_incident; /* also that of an earlier run */
} phases[] = {
    [PHASE_RUNNING] = {"RUNNING", "has started", "", NOTICE_WARNING, false, false},
    [PHASE_WAITING] = {"WAITING", "is WAITING for approval", "", NOTICE_WARNING, false, false},
    [PHASE_NO_WRITES] = {"NO_WRITES", "is running, and a stream accepts NO WRITES", "",
                         NOTICE_CRITICAL, false, false},
    [PHASE_STEP_FAILED] = {"STEP_FAILED", "is running, and a step has FAILED", "", NOTICE_CRITICAL,
                           false, false},
    [PHASE_DONE] = {"DONE", "is DONE", "", NOTICE_INFO, true, true},
    [PHASE_STOPPED] = {"STOPPED", "has STOPPED", "", NOTICE_CRITICAL, false, false},
    [PHASE_REFUSED] = {"REFUSED", "was REFUSED", "", NOTICE_WARNING, true, false},
    [PHASE_GIVEN_UP] = {"GIVEN_UP", "was GIVEN UP", "", NOTICE_WARNING, true, true},
    [PHASE_LOST] =
        {"LOST", "is LOST",
         "The run sends no heartbeat: its process has died, or cannot reach the lock's region.",
         NOTICE_CRITICAL, false, false},
    [PHASE_REPLACED] = {"UNKNOWN", "has ended with an unknown result",
                        "Another run began before the observer read this run's result.",
                        NOTICE_WARNING, true, false},
};

static bool is_reported(const struct tracker *tracker, const struct run_step_view *approval)
{
    return tracker->approval[0] != '\0' &&
           strncmp(tracker->approval, approval->text, strlen(tracker->approval)) == 0;
}

/* A request for an approval is posted once, whatever else goes wrong. */
static enum phase phase_of_running(const struct tracker *tracker, const struct tracker_input *input)
{
    if (input->approval != NULL && !is_reported(tracker, input->approval)) {
        return PHASE_WAITING;
    }
    if (problems_find(input->problems, &problem_no_writes) != NULL &&
        run_is_planned(input->run->traits)) {
        return PHASE_NO_WRITES;
    }
    if (input->failed_step != NULL && input->failed_step->for_ns >= TRACKER_STEP_NS) {
        return PHASE_STEP_FAILED;
    }
    return input->approval != NULL ? PHASE_WAITING : PHASE_RUNNING;
}

static enum phase phase_of(struct tracker *tracker, const struct tracker_input *input)
{
    if (input->run->is_lost && !tracker->is_run_silent) {
        tracker->run_silent_mono_ns = input->mono_ns;
    }
    tracker->is_run_silent = input->run->is_lost;
    switch (input->run->state) {
    case ACT_DONE:
        return PHASE_DONE;
    case ACT_STOPPED:
        return PHASE_STOPPED;
    case ACT_REFUSED:
        return PHASE_REFUSED;
    case ACT_GIVEN_UP:
        return PHASE_GIVEN_UP;
    case ACT_RUNNING:
        break;
    }
    return input->run->is_lost ? PHASE_LOST : phase_of_running(tracker, input);
}

/* An id begins with the run's start, "20261123T031244Z". Returns 0 if it does not. */
static int64_t started_at(const char *id)
{
    char text[32];
    int64_t at_ns = 0;
    if (strlen(id) < 16) {
        return 0;
    }
    (void)snprintf(text, sizeof(text), "%.4s-%.2s-%.5s:%.2s:%.3s", id, id + 4, id + 6, id + 11,
                   id + 13);
    return time_parse_rfc3339(text, strlen(text), &at_ns) ? at_ns : 0;
}

static void describe(struct notice_run *out, const struct run_view *run)
{
    text_copy(out->verb, sizeof(out->verb), run->verb);
    text_copy(out->from, sizeof(out->from), run->from);
    text_copy(out->to, sizeof(out->to), run->to);
    text_copy(out->operator_name, sizeof(out->operator_name), run->operator_name);
    text_copy(out->host, sizeof(out->host), run->host);
    text_copy(out->reason, sizeof(out->reason), run->reason);
}

static void print_summary(struct notice *notice, const char *words, const char *left_out)
{
    const struct notice_run *run = &notice->run;
    char text[sizeof(notice->summary)];
    (void)snprintf(text, sizeof(text), "The %s%s%s%s%s by %s on %s %s%s%s",
                   run->verb[0] != '\0' ? run->verb : "run", run->from[0] != '\0' ? " from " : "",
                   run->from, run->to[0] != '\0' ? " to " : "", run->to,
                   run->operator_name[0] != '\0' ? run->operator_name : "an unknown operator",
                   run->host[0] != '\0' ? run->host : "an unknown host", words,
                   left_out[0] != '\0' ? ", except " : "", left_out);
    text_copy(notice->summary, sizeof(notice->summary), text);
}

/* What to type comes first, because a long text is cut. */
static void describe_approval(struct tracker *tracker, const struct run_step_view *step)
{
    char text[2 * NOTICE_TEXT_BYTES];
    text_copy(tracker->approval, sizeof(tracker->approval), step->text);
    (void)snprintf(text, sizeof(text), "%s (%s)", tracker->approval,
                   step->title != NULL ? step->title : step->id);
    text_copy(tracker->run.detail, sizeof(tracker->run.detail), text);
}

static bool is_in(const struct tracker *tracker, enum phase phase)
{
    return text_equal(tracker->run.state, phases[phase].state);
}

/* The phases that come and go while the run's own state stays RUNNING. */
static bool is_passing(enum phase phase)
{
    return phase == PHASE_WAITING || phase == PHASE_NO_WRITES || phase == PHASE_STEP_FAILED;
}

static bool is_in_passing(const struct tracker *tracker)
{
    return is_in(tracker, PHASE_WAITING) || is_in(tracker, PHASE_NO_WRITES) ||
           is_in(tracker, PHASE_STEP_FAILED);
}

/* Move tracker->run to a phase. With is_known, the change only closes an incident that may be open. */
static void enter(struct tracker *tracker, const struct tracker_input *input, enum phase phase,
                  int64_t at_ns, bool is_known)
{
    struct notice *notice = &tracker->run;
    bool has_result = phase != PHASE_RUNNING && phase != PHASE_LOST && phase != PHASE_REPLACED;
    memcpy(notice->previous, notice->state, sizeof(notice->previous));
    text_copy(notice->state, sizeof(notice->state), phases[phase].state);
    notice->severity = phases[phase].severity;
    notice->is_resolved = phases[phase].is_over;
    notice->may_be_open = phases[phase].closes_incident;
    notice->is_quiet = is_known;
    notice->at_ns = at_ns > 0 ? at_ns : input->at_ns;
    text_copy(notice->detail, sizeof(notice->detail),
              has_result ? input->run->text : phases[phase].advice);
    if (phase == PHASE_WAITING) {
        describe_approval(tracker, input->approval);
    } else if (phase == PHASE_NO_WRITES) {
        text_copy(notice->detail, sizeof(notice->detail),
                  problems_find(input->problems, &problem_no_writes)->text);
    } else if (phase == PHASE_STEP_FAILED) {
        const struct run_step_view *step = input->failed_step;
        (void)snprintf(notice->detail, sizeof(notice->detail), "%.200s: %.500s", step->id,
                       step->text != NULL ? step->text
                                          : name_of(&names_act_step_state, step->state));
    }
    const struct outcome_counts counts = outcome_counts_read(input->run->counts, input->run->text);
    print_summary(notice,
                  phase == PHASE_RUNNING && notice->previous[0] != '\0' ? "is running again"
                                                                        : phases[phase].words,
                  phase == PHASE_DONE ? counts.left_out_names : "");
    if (!is_known || notice->may_be_open) {
        tracker_report(tracker, input, &tracker->runs, notice);
    } else {
        tracker->runs.is_tracked = true;
        tracker->runs.peak = notice->is_resolved ? NOTICE_INFO : notice->severity;
    }
}

/* What happened before this time was another observer's to report, or is too old. */
static int64_t news_since(const struct tracker *tracker)
{
    int64_t at_ns = tracker->predecessor_at_ns;
    if (at_ns == 0 || at_ns > tracker->active_at_ns) {
        return tracker->active_at_ns;
    }
    return at_ns > tracker->active_at_ns - NEWS_NS ? at_ns : tracker->active_at_ns - NEWS_NS;
}

static void begin_run(struct tracker *tracker, const struct tracker_input *input, enum phase phase,
                      int64_t at_ns)
{
    bool is_first = !tracker->runs.is_tracked;
    int64_t start_at_ns = started_at(input->run->run);
    if (!is_first && (is_in(tracker, PHASE_RUNNING) || is_in_passing(tracker))) {
        enter(tracker, input, PHASE_REPLACED, input->at_ns, false);
    }
    tracker->run = (struct notice){.kind = NOTICE_RUN};
    text_copy(tracker->run.subject, sizeof(tracker->run.subject), input->run->run);
    describe(&tracker->run.run, input->run);
    /* It is unknown whether the previous observer saw a passing phase, so that is always reported. */
    bool is_known = is_first && !is_passing(phase) && at_ns <= news_since(tracker);
    /* The id has whole seconds. */
    bool is_start_known = is_known || (is_first && start_at_ns + NS_PER_S <= news_since(tracker));
    tracker->runs.peak = is_start_known ? phases[PHASE_RUNNING].severity : NOTICE_INFO;
    if (phase != PHASE_RUNNING && !is_start_known) {
        enter(tracker, input, PHASE_RUNNING, start_at_ns, false);
    }
    enter(tracker, input, phase, at_ns, is_known);
}

void tracker_update_run(struct tracker *tracker, const struct tracker_input *input)
{
    const struct run_view *run = input->run;
    if (!tracker_owns(input, &tracker->runs) || run == NULL) {
        return;
    }
    enum phase phase = phase_of(tracker, input);
    int64_t at_ns =
        phase == PHASE_LOST ? input->at_ns - run->contact_ns + RUN_LOST_NS : run->since_at_ns;
    if (is_passing(phase) || (phase == PHASE_RUNNING && is_in_passing(tracker) &&
                              text_equal(tracker->run.subject, run->run))) {
        at_ns = input->at_ns; /* the run's own state has not changed */
    }
    if (phase == PHASE_LOST && input->mono_ns - tracker->run_silent_mono_ns < TRACKER_LOST_NS) {
        return;
    }
    char id[sizeof(tracker->run.subject)];
    text_copy(id, sizeof(id), run->run);
    if (!tracker->runs.is_tracked || !text_equal(tracker->run.subject, id)) {
        begin_run(tracker, input, phase, at_ns);
    } else if (!is_in(tracker, phase)) {
        describe(&tracker->run.run, run); /* another operator may have resumed it */
        enter(tracker, input, phase, at_ns, false);
    } else if (phase == PHASE_WAITING && !is_reported(tracker, input->approval)) {
        /* Another request. A receiver would drop a second WAITING in a row as a duplicate. */
        enter(tracker, input, PHASE_RUNNING, at_ns, false);
        enter(tracker, input, phase, at_ns, false);
    }
}
