/*
 * review_gap.c - verdicts, faults and marks of a period whose events are missing.
 *
 * Why:   one flipped bit can destroy a frame that holds a whole outage, but the frame's index entry
 *        still lists each verdict.
 * How:   index entries are treated like events, without loss, witnesses or the last sign of life.
 * See:   review_gap.h; tests/unit/report/incident/export_fixture.py
 */
#include "review_gap.h"

#include <stdio.h>
#include <string.h>

#include "farshore/core/formats/incident.h"
#include "farshore/core/util/json_decode.h"
#include "farshore/replay/replay_strip.h"
#include "review_impl.h"

#define INDEX_WORDS "known only from the file's index"

static enum severity severity_of(enum verdict verdict)
{
    return verdict == VERDICT_OK ? SEV_OK : verdict == VERDICT_DOWN ? SEV_CRIT : SEV_WARN;
}

/* Skipped if the model is past the gap, because its log already has the line. */
static void put_line(struct review *review, const struct model *model, struct instant when,
                     enum severity severity, const char *what, const char *text)
{
    char line[INCIDENT_TEXT_BYTES + 64];
    if (model_mono_ns(model) < when.mono_ns) {
        (void)snprintf(line, sizeof(line), "%s %s  (" INDEX_WORDS ")", what, text);
        review_take_line(review, (struct review_line){
                                     .when = when, .severity = severity, .text = copy_text(line)});
    }
}

static void take_incident(struct review *review, const struct model *model,
                          const struct recording_incident *incident)
{
    struct instant when = {incident->mono_ns, incident->at_ns};
    char region[REPLAY_REGION_BYTES];
    struct evt_verdict verdict = {.region = region, .before_for_ns = -1, .inputs = INDEX_WORDS};
    if (strcmp(incident->kind, "verdict") == 0 &&
        replay_parse_verdict(incident->text, region, &verdict.before, &verdict.after)) {
        review_take_verdict(review, model, &verdict, when, true);
        put_line(review, model, when, severity_of(verdict.after), "region", incident->text);
    } else if (strcmp(incident->kind, "fault") == 0) {
        const struct event fault = {.type = EVT_FAULT,
                                    .u.fault = {.words = incident->text, .is_ok = true}};
        watch_services(review->watch, &fault, when);
        put_line(review, model, when, SEV_WARN, "fault:", incident->text);
    } else if (incident_is_harm(incident->kind)) {
        put_line(review, model, when, SEV_WARN, "problem:", incident->text);
    } else if (strcmp(incident->kind, "mark") == 0) {
        review_take_mark(review, incident->text, when);
        put_line(review, model, when, SEV_INFO, "mark:", incident->text);
    }
}

struct frame_end {
    struct review *review;
    const struct model *model;
    struct instant when;
};

/* Apply a verdict ("rg1":"OK") from a frame's summary if it changes the region's health. */
static void read_verdict(struct json_reader *in, void *target)
{
    const struct frame_end *end = target;
    char text[INCIDENT_TEXT_BYTES];
    char region[REPLAY_REGION_BYTES];
    struct evt_verdict verdict = {.region = region, .before_for_ns = -1, .inputs = INDEX_WORDS};
    if (replay_read_verdict(in, region, &verdict.after) &&
        review_changes_health(end->review, end->model, region, verdict.after)) {
        review_take_verdict(end->review, end->model, &verdict, end->when, true);
        (void)snprintf(text, sizeof(text), "%.100s was %s by then", region,
                       name_of(&names_verdict, verdict.after));
        put_line(end->review, end->model, end->when, severity_of(verdict.after), "region", text);
    }
}

static const struct json_field summary_fields[] = {{"verdicts", JSON_AS_MAP(read_verdict)}, {0}};

void review_take_gap(struct review *review, const struct model *model,
                     const struct recording *recording, struct player_place from,
                     struct player_place to)
{
    if (!is_set(review->missing_from)) {
        review->missing_from = (struct instant){from.mono_ns, from.at_ns};
    }
    review->missing_to = (struct instant){to.mono_ns, to.at_ns};
    for (size_t i = 0; i < recording_frame_count(recording); i++) {
        const struct recording_frame *frame = recording_frame(recording, i);
        for (size_t k = 0; k < frame->incident_count; k++) {
            const struct recording_incident *incident = &frame->incidents[k];
            if (incident->seq > from.seq && incident->seq < to.seq &&
                incident->mono_ns <= to.mono_ns) {
                take_incident(review, model, incident);
            }
        }
        if (frame->summary != NULL && frame->last_seq > from.seq && frame->last_seq < to.seq &&
            frame->last_mono_ns <= to.mono_ns) {
            struct frame_end end = {review, model, {frame->last_mono_ns, frame->last_at_ns}};
            (void)json_decode(json_span_text(frame->summary), summary_fields, &end);
        }
    }
    if (model_mono_ns(model) >= to.mono_ns) {
        review_take_present(review, model);
        review_take_present_harms(review, model);
    }
}
