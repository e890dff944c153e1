/*
 * review_gap.c - verdicts, faults and marks of a stretch whose events are gone.
 *
 * Why:   one flipped bit may cost a frame, and with it a region's whole outage; the frame's index entry
 *        stands behind it and names each verdict.
 * How:   what the entries name is taken like events, without what only a model knows: no loss, no
 *        witnesses, no last sign of life.
 * See:   review_gap.h; tests/unit/report/incident/export_fixture.py
 */
#include "review_gap.h"

#include <stdio.h>
#include <string.h>

#include "farshore/core/incident.h"
#include "farshore/core/json.h"
#include "replay/replay_strip.h"
#include "review_impl.h"

#define INDEX_WORDS "only the index of the file tells of it"

static enum severity severity_of(enum verdict verdict)
{
    return verdict == VERDICT_OK ? SEV_OK : verdict == VERDICT_DOWN ? SEV_CRIT : SEV_WARN;
}

/* The log of a model behind the gap has the line already. */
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
    } else if (strcmp(incident->kind, "mark") == 0) {
        review_take_mark(review, incident->text, when);
        put_line(review, model, when, SEV_INFO, "mark:", incident->text);
    }
}

/* "rg1":"OK" at a frame's end: news where the last thing known was another. */
static void take_held(struct review *review, const struct model *model, struct instant when,
                      const char *region, enum verdict after)
{
    char text[INCIDENT_TEXT_BYTES];
    const struct evt_verdict verdict = {
        .region = region, .after = after, .before_for_ns = -1, .inputs = INDEX_WORDS};
    if (review_is_news(review, model, region, after)) {
        review_take_verdict(review, model, &verdict, when, true);
        (void)snprintf(text, sizeof(text), "%.100s was %s by then", region,
                       name_of(&names_verdict, after));
        put_line(review, model, when, severity_of(after), "region", text);
    }
}

static void take_summary(struct review *review, const struct model *model,
                         const struct recording_frame *frame)
{
    struct json_reader in;
    struct instant when = {frame->last_mono_ns, frame->last_at_ns};
    char region[REPLAY_REGION_BYTES];
    char word[32];
    unsigned verdict = 0;
    json_begin(&in, frame->summary, strlen(frame->summary));
    if (json_next(&in) != JSON_OBJECT) {
        return;
    }
    while (json_key(&in)) {
        if (!json_key_is(&in, "verdicts")) {
            (void)json_skip(&in);
            continue;
        }
        bool is_object = json_enter_object(&in);
        while (is_object && json_key(&in)) {
            (void)json_token_text(&in, region, sizeof(region));
            if (json_read_text(&in, word, sizeof(word)) &&
                name_value(&names_verdict, word, &verdict)) {
                take_held(review, model, when, region, (enum verdict)verdict);
            }
        }
    }
}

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
            take_summary(review, model, frame);
        }
    }
    if (model_mono_ns(model) >= to.mono_ns) {
        review_take_present(review, model);
    }
}
