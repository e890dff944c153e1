/*
 * review_times.c - the times of an incident: the console's stages, and what probes and runs reported.
 *
 * Rules: nothing is guessed. A step without an event has no time, and `how` gives the reason.
 * See:   docs/reference/formats.md "Exports"
 */
#include "review_times.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/advice/chart.h"
#include "farshore/core/formats/plan_phase.h"
#include "farshore/core/model/log_parts.h"
#include "farshore/core/util/wide.h"
#include "review_impl.h"

#define FIRST_HARM "the first lasting harm"

/* The rows of review_times(). */
enum {
    FAULT,
    DETECTED,
    DECLARED,
    FENCED,
    PROMOTED,
    DNS,
    VERIFIED,
    API,
    HEALTHY,
    COUNT
};

static const char *const result_words[] = {
    [OBJECTIVE_NONE] = "none",
    [OBJECTIVE_OPEN] = "open",
    [OBJECTIVE_MET] = "met",
    [OBJECTIVE_MISSED] = "missed",
};
const struct name_table names_objective_result = {result_words, ARRAY_COUNT(result_words)};

const char *offset_text(char *out, int64_t ns)
{
    uint64_t tenths = (uint64_t)(ns == INT64_MIN ? INT64_MAX
                                 : ns < 0        ? -ns
                                                 : ns) /
                      (100 * NS_PER_MS);
    (void)snprintf(out, DURATION_TEXT_BYTES, "%c%02u:%02u:%02u.%u", ns < 0 ? '-' : '+',
                   (unsigned)(tenths / 36000), (unsigned)(tenths / 600 % 60),
                   (unsigned)(tenths / 10 % 60), (unsigned)(tenths % 10));
    return out;
}

static const struct review_region *main_region(const struct review_incident *incident)
{
    return &incident->regions[incident->main];
}

/* True if part of the incident precedes the recording or falls in a gap. */
static bool is_partial(const struct review *review, const struct review_incident *incident)
{
    struct instant end = is_set(incident->end) ? incident->end : review->end;
    return incident->basis == FAULT_BEFORE || instant_after(review->begin, incident->fault) > 0 ||
           (is_set(review->missing_from) && instant_after(end, review->missing_from) >= 0 &&
            instant_after(review->missing_to, incident->fault) >= 0);
}

static void set_fault_time(const struct review_incident *incident, struct review_time *out)
{
    out->when = incident->fault;
    switch (incident->basis) {
    case FAULT_INJECTED:
        (void)snprintf(out->how, sizeof(out->how), "injected into the lab: %.100s",
                       main_region(incident)->fault_words);
        break;
    case FAULT_SILENCE:
        (void)snprintf(out->how, sizeof(out->how), "the last sign of life from any signal");
        break;
    case FAULT_BEFORE:
        (void)snprintf(out->how, sizeof(out->how),
                       "or earlier: the outage began before the recording");
        break;
    case FAULT_HARM:
        text_copy(out->how, sizeof(out->how), FIRST_HARM);
        break;
    case FAULT_UNHEALTHY:
        (void)snprintf(out->how, sizeof(out->how), "the first unhealthy verdict; %s",
                       review_is_life(main_region(incident)->worst)
                           ? "the region kept responding"
                           : "the last sign of life is unknown");
        break;
    }
}

/* The first unhealthy verdict at or after the fault. */
static void set_detected_time(const struct review_incident *incident, struct review_time *out)
{
    const struct review_region *region = main_region(incident);
    for (size_t i = 0; i < incident->change_tally.count; i++) {
        const struct review_change *change = &incident->changes[i];
        if (change->when.mono_ns >= incident->fault.mono_ns && verdict_rank(change->after) > 0 &&
            text_equal(change->region, region->name)) {
            out->when = change->when;
            (void)snprintf(out->how, sizeof(out->how), "verdict %s",
                           name_of(&names_verdict, change->after));
            return;
        }
    }
    out->when = region->unhealthy;
    text_copy(out->how, sizeof(out->how),
              is_set(out->when) ? "the region was already unhealthy" : "no region was unhealthy");
}

static void set_declared_time(const struct review *review, const struct review_incident *incident,
                              struct review_time *out)
{
    const struct review_region *region = main_region(incident);
    out->when = region->down;
    if (is_set(region->down)) {
        (void)snprintf(out->how, sizeof(out->how), "verdict DOWN");
    } else if (region->name == NULL) {
        text_copy(out->how, sizeof(out->how), "never");
    } else {
        (void)snprintf(out->how, sizeof(out->how), "%s; the worst verdict was %s",
                       is_partial(review, incident) ? "not seen" : "never",
                       name_of(&names_verdict, region->worst));
    }
}

static void set_time(struct instant when, const char *seen, const char *missing,
                     struct review_time *out)
{
    out->when = when;
    (void)snprintf(out->how, sizeof(out->how), "%s", is_set(when) ? seen : missing);
}

/* Use the first completed step that has this role, if it is earlier than the observed time. */
static void set_first_step_time(const struct review *review, const struct review_incident *incident,
                                enum step_role role, const char *seen, struct review_time *out)
{
    for (size_t a = 0; a < review->action_tally.count; a++) {
        const struct review_action *action = &review->actions[a];
        bool is_of = review_is_of(action, incident);
        for (size_t s = 0; is_of && s < action->step_tally.count; s++) {
            const struct review_step *step = &action->steps[s];
            struct step_class class = step_class_of(step->id);
            /* "open" also resumes writes, but is not counted as a promotion. */
            bool is_match =
                class.role == role && (class.is_counted || class.phase != PHASE_PROMOTE);
            if (is_match && step->state == ACT_STEP_DONE && is_set(step->when) &&
                (!is_set(out->when) || instant_after(out->when, step->when) > 0)) {
                set_time(step->when, seen, "", out);
            }
        }
    }
}

/* The first fence counts: a dead region's configuration shows it only after the return, when the
 * fence watchdog may fence again. */
static void set_fenced_time(const struct review *review, const struct review_incident *incident,
                            struct review_time *out)
{
    set_time(incident->fenced, "an origin reported fenced subjects", "no fence was recorded", out);
    set_first_step_time(review, incident, STEP_ROLE_STOPS_WRITES, "a run completed its first fence",
                        out);
}

/* The first promotion counts, because a failback promotes mirrors too. */
static void set_promoted_time(const struct review *review, const struct review_incident *incident,
                              struct review_time *out)
{
    set_time(incident->promoted, "a mirror was promoted and accepts writes",
             "no promotion was recorded", out);
    set_first_step_time(review, incident, STEP_ROLE_RESUMES_WRITES,
                        "a run completed its first promotion", out);
}

static void set_flipped_time(const struct review *review, const struct review_incident *incident,
                             struct review_time *out)
{
    set_time(incident->flipped, "an authoritative server pointed a name to another region",
             "no DNS change was recorded", out);
    set_first_step_time(review, incident, STEP_ROLE_FLIPS_DNS, "a run completed its first DNS flip",
                        out);
}

/* Selects write outages or, without is_write, the probe outages of the main region. */
static bool is_counted(const struct review_incident *incident, const struct review_outage *row,
                       bool is_write)
{
    return row->is_write == is_write &&
           (is_write || text_equal(row->region, main_region(incident)->name));
}

static void judge_recovery(int64_t took_ns, bool may_be_longer, struct review_time *out)
{
    out->result = out->objective_ns <= 0        ? OBJECTIVE_NONE
                  : took_ns > out->objective_ns ? OBJECTIVE_MISSED
                  : may_be_longer               ? OBJECTIVE_OPEN
                                                : OBJECTIVE_MET;
}

/* The streams that were left behind were down for longer than any probe shows. */
static void set_left_behind_time(const struct review *review,
                                 const struct review_incident *incident, bool is_unsure,
                                 struct review_time *out)
{
    struct instant back = incident->left_behind.back;
    set_time(back, "the streams that were left behind had leaders again",
             "a stream that was left behind was still down at the end", out);
    judge_recovery(instant_after(is_set(back) ? back : review->end, incident->fault),
                   is_unsure || !is_set(back), out);
}

/* Set when the last outage ended. An outage that began before the recording cannot count as meeting
 * the objective. has_any: the recording has probes of this kind. */
static void set_recovery_time(const struct review *review, const struct review_incident *incident,
                              bool is_write, bool has_any, struct review_time *out)
{
    bool is_unsure = is_partial(review, incident);
    size_t count = 0;
    size_t back = 0;
    size_t older = 0;
    for (size_t i = 0; i < incident->outage_tally.count; i++) {
        const struct review_outage *row = &incident->outages[i];
        if (is_counted(incident, row, is_write)) {
            count++;
            back += is_set(row->to) ? 1 : 0;
            older += row->is_older ? 1 : 0;
            out->when = row->to.mono_ns > out->when.mono_ns ? row->to : out->when;
        }
    }
    const struct review_left_behind *left = &incident->left_behind;
    if (is_write && left->count > 0 && back == count &&
        (!is_set(left->back) || left->back.mono_ns > out->when.mono_ns)) {
        set_left_behind_time(review, incident, is_unsure, out);
        return;
    }
    const char *what =
        count == 1 ? (is_write ? "subject" : "probe") : (is_write ? "subjects" : "probes");
    if (!has_any) {
        (void)snprintf(out->how, sizeof(out->how), "not measured: no %s",
                       is_write ? "write probes (login observe)" : "probes of a region");
        return;
    }
    struct instant until = back == count ? out->when : review->end;
    int64_t took_ns = count == 0 ? 0 : instant_after(until, incident->fault);
    if (count == 0) {
        (void)snprintf(out->how, sizeof(out->how), "none %s for 3 s or longer",
                       is_unsure ? "was seen failing" : "failed");
    } else if (back == count) {
        (void)snprintf(out->how, sizeof(out->how), "%zu %s had failed%s", count, what,
                       older > 0 ? ", even before the recording began" : "");
    } else {
        out->when = (struct instant){0};
        (void)snprintf(out->how, sizeof(out->how), "still failing %s: %zu of %zu %s",
                       is_set(review->missing_from) ? "when last seen" : "at the end", count - back,
                       count, what);
    }
    /* A probe passes a full stream, so it cannot disprove a problem. */
    is_unsure = is_unsure || (count == 0 && incident->lead != NULL && incident->lead->is_failing);
    judge_recovery(took_ns, back < count || is_unsure || older > 0, out);
}

static void set_after(struct review_time *time, struct instant from)
{
    text_copy(time->after, sizeof(time->after), "-");
    if (is_set(time->when)) {
        incident_print_time(time->after, wide_count(instant_after(time->when, from)));
    }
}

size_t review_times(const struct review *review, const struct review_incident *incident,
                    struct review_time out[REVIEW_TIMES])
{
    static const char *const names[COUNT][2] = {
        {"fault", "Fault"},
        {"detected", "First unhealthy verdict"},
        {"declared", "Verdict DOWN"},
        {"fenced", "Fenced"},
        {"promoted", "Promoted"},
        {"dns", "DNS flipped"},
        {"verified", "All writes accepted again"},
        {"api", "The failed region's own probes answer again"},
        {"well", "All regions healthy"},
    };
    memset(out, 0, REVIEW_TIMES * sizeof(*out));
    for (size_t i = 0; i < COUNT; i++) {
        out[i].id = names[i][0];
        out[i].words = names[i][1];
    }
    set_fault_time(incident, &out[FAULT]);
    set_detected_time(incident, &out[DETECTED]);
    set_declared_time(review, incident, &out[DECLARED]);
    set_fenced_time(review, incident, &out[FENCED]);
    set_promoted_time(review, incident, &out[PROMOTED]);
    set_flipped_time(review, incident, &out[DNS]);
    out[VERIFIED].objective = "stream_rto";
    out[VERIFIED].objective_ns = review->stream_rto_ns;
    set_recovery_time(review, incident, true, review->has_writes, &out[VERIFIED]);
    out[API].objective = "api_rto";
    out[API].objective_ns = review->api_rto_ns;
    set_recovery_time(review, incident, false, review->has_probes, &out[API]);
    set_time(incident->well, "every verdict OK",
             incident->region_count > 0 ? "not before the recording's end"
                                        : "no region was unhealthy",
             &out[HEALTHY]);
    for (size_t i = 0; i < COUNT; i++) {
        set_after(&out[i], incident->fault);
    }
    return COUNT;
}

/* ---- the console's stages ---- */

static bool needs_failover(const struct chart_outage *outage)
{
    return outage->view.stages[STAGE_FAILED_OVER].state != STAGE_NOT_NEEDED;
}

/* Of the main region's outages in the incident, the first that needed a failover, or else the first. */
static const struct chart_outage *find_outage(const struct review *review,
                                              const struct review_incident *incident)
{
    struct instant end = is_set(incident->end) ? incident->end : review->end;
    const struct chart_outage *found = NULL, *outage = NULL;
    char region[CHART_NAME_BYTES];

    text_copy(region, sizeof(region),
              incident->region_count > 0 ? main_region(incident)->name : "");
    for (size_t i = 0; (outage = chart_outage(review->chart, i)) != NULL; i++) {
        if (text_equal(outage->region, region) && outage->began_at_ns > 0 &&
            outage->first_ns >= incident->begin.mono_ns && outage->first_ns <= end.mono_ns &&
            (found == NULL || (needs_failover(outage) && !needs_failover(found)))) {
            found = outage;
        }
    }
    return found;
}

/* Until the region's return, the applications also lack the streams that the failover left out. */
static void add_left_out(const struct incident_view *incident, enum stage stage,
                         struct review_time *out)
{
    const struct stage_view *view = &incident->stages[stage];
    int64_t back_ns = incident->stages[STAGE_BACK].after_ns;
    bool follows_failover = stage == STAGE_APPLICATIONS && view->state == STAGE_DONE &&
                            (back_ns < 0 || view->after_ns < back_ns);
    int64_t count = incident->stages[follows_failover ? STAGE_FAILED_OVER : stage].left_out;
    size_t length = strlen(out->how);
    if (count > 0) {
        (void)snprintf(out->how + length, sizeof(out->how) - length,
                       ", except for %lld stream%s left out", (long long)count,
                       count == 1 ? "" : "s");
    }
}

static void set_stage_time(const struct chart_outage *outage, enum stage stage,
                           struct review_time *out)
{
    static const char *const meanings[STAGES] = {
        [STAGE_DETECTED] = "farshore declared the region DOWN",
        [STAGE_FAILED_OVER] = "the failover to the other region was complete",
        [STAGE_APPLICATIONS] = "every application worked again",
        [STAGE_BACK] = "the region was up, and its old streams accepted no writes",
        [STAGE_RECONCILED] = "the stranded messages were copied",
        [STAGE_PROTECTED] = "the streams had a copy in another region again",
    };
    static const char *const reasons[] = {
        [STAGE_PENDING] = "not reached in this recording",
        [STAGE_DONE] = "done, but the recording does not show when",
        [STAGE_NOT_NEEDED] = "not needed",
        [STAGE_PARTIAL] = "only partly done",
        [STAGE_STOPPED] = "its run stopped",
        [STAGE_UNKNOWN] = "unknown",
    };
    const struct stage_view *view = &outage->view.stages[stage];
    const char *name = incident_stage_name(&outage->view, stage);

    *out = (struct review_time){
        .id = stage == STAGE_FAILED_OVER ? "failover" : name, .words = name, .after = "-"};
    text_copy(out->how, sizeof(out->how),
              view->after_ns >= 0 ? meanings[stage]
              : view->has_loss    ? "done, with loss"
                                  : reasons[view->state]);
    if (outage->view.is_evacuation && view->after_ns >= 0 && stage <= STAGE_FAILED_OVER) {
        text_copy(out->how, sizeof(out->how),
                  stage == STAGE_DETECTED ? "farshore reported the outage"
                                          : "the evacuation to the other region was complete");
    }
    add_left_out(&outage->view, stage, out);
    if (view->after_ns >= 0) {
        out->when = (struct instant){wide_add(outage->began_ns, view->after_ns),
                                     wide_add(outage->began_at_ns, view->after_ns)};
        incident_stage_time(out->after, &outage->view, stage);
    }
}

/* True if the stage was measured, or is still awaited. It then takes the objective from the probes' time. */
static bool judge_by_stage(const struct stage_view *view, bool is_older,
                           const struct review_time *probed, struct review_time *out)
{
    if (view->state == STAGE_UNKNOWN || (view->state == STAGE_DONE && view->after_ns < 0)) {
        return false;
    }
    out->objective = probed->objective;
    out->objective_ns = view->objective_ns;
    out->result = view->objective_ns <= 0            ? OBJECTIVE_NONE
                  : view->is_late                    ? OBJECTIVE_MISSED
                  : view->after_ns >= 0 && !is_older ? OBJECTIVE_MET
                                                     : OBJECTIVE_OPEN;
    return true;
}

/* The row of the first notification since the start. False if none was recorded. */
static bool set_notified_time(const struct review_incident *incident, struct instant start,
                              struct review_time *out)
{
    for (size_t i = 0; i < incident->line_tally.count; i++) {
        const struct review_line *line = &incident->lines[i];
        if (log_is_notification(line->text) && instant_after(line->when, start) >= 0) {
            *out = (struct review_time){.id = LOG_NOTIFIED, .words = LOG_NOTIFIED};
            set_time(line->when, "a webhook accepted the first notification", "", out);
            set_after(out, start);
            return true;
        }
    }
    return false;
}

/* The stages of an incident in which no region died. */
static size_t set_problem_stages(const struct review *review,
                                 const struct review_incident *incident,
                                 struct review_time out[REVIEW_TIMES])
{
    size_t count = 2;
    out[1] = (struct review_time){.id = "detected", .words = "detected"};
    set_time(incident->lead->found, "farshore named the problem", "", &out[1]);
    set_after(&out[1], incident->fault);
    count += set_notified_time(incident, incident->fault, &out[count]) ? 1 : 0;

    struct review_time *end = &out[count++];
    *end = (struct review_time){.id = "resolved", .words = "resolved"};
    set_time(incident->end, "the problem was gone", "not reached in this recording", end);
    set_after(end, incident->fault);
    if (incident->lead->is_failing && review->api_rto_ns > 0) {
        int64_t took_ns =
            instant_after(is_set(end->when) ? end->when : review->end, incident->fault);
        end->objective = "api_rto";
        end->objective_ns = review->api_rto_ns;
        end->result = took_ns > end->objective_ns ? OBJECTIVE_MISSED
                      : is_set(end->when)         ? OBJECTIVE_MET
                                                  : OBJECTIVE_OPEN;
    }
    return count;
}

size_t review_stages(const struct review *review, const struct review_incident *incident,
                     struct review_time out[REVIEW_TIMES])
{
    const struct chart_outage *outage =
        incident->lead == NULL ? find_outage(review, incident) : NULL;
    struct review_time times[REVIEW_TIMES];
    bool is_older = incident->basis == FAULT_BEFORE; /* so all times are lower bounds */
    bool is_judged[COUNT] = {false};
    size_t count = 1;

    (void)review_times(review, incident, times);
    out[0] = times[FAULT];
    out[0].id = out[0].words = CHART_OUTAGE_NAME;
    if (incident->lead != NULL) {
        return set_problem_stages(review, incident, out);
    }
    if (outage != NULL) {
        set_time((struct instant){outage->began_ns, outage->began_at_ns},
                 outage->view.is_from_harm ? FIRST_HARM
                 : is_older                ? times[FAULT].how
                                           : "the region's last sign of life",
                 "", &out[0]);
    }
    count += set_notified_time(incident, out[0].when, &out[count]) ? 1 : 0;
    for (enum stage stage = 0; outage != NULL && stage < STAGES; stage++) {
        const struct stage_view *view = &outage->view.stages[stage];
        if (view->state == STAGE_NOT_NEEDED) {
            continue;
        }
        set_stage_time(outage, stage, &out[count]);
        if ((stage == STAGE_FAILED_OVER && incident->left_behind.count == 0) ||
            stage == STAGE_APPLICATIONS) {
            size_t probed = stage == STAGE_FAILED_OVER ? VERIFIED : API;
            is_judged[probed] = judge_by_stage(view, is_older, &times[probed], &out[count]);
        }
        count++;
    }
    for (size_t i = VERIFIED; i <= HEALTHY; i++) {
        if (i == HEALTHY ? outage == NULL : !is_judged[i]) {
            out[count] = times[i];
            set_after(&out[count++], out[0].when);
        }
    }
    return count;
}

int64_t review_rpo(const struct review *review, const struct review_loss *rows, size_t count,
                   enum objective_result *result)
{
    int64_t worst_ns = -1;
    bool is_unknown = count == 0;
    for (size_t i = 0; i < count; i++) {
        const struct review_loss *row = &rows[i];
        is_unknown = is_unknown || !row->is_known || row->rpo_ns < 0;
        worst_ns = row->rpo_ns > worst_ns ? row->rpo_ns : worst_ns;
    }
    *result = review->rpo_ns <= 0         ? OBJECTIVE_NONE
              : worst_ns > review->rpo_ns ? OBJECTIVE_MISSED
              : is_unknown                ? OBJECTIVE_OPEN
                                          : OBJECTIVE_MET;
    return worst_ns;
}
