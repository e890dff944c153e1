/*
 * replay_incident.c - the stops of a review: incidents of the index, and marks added later.
 *
 * How:   a console that still records publishes a mark on its bus; otherwise it goes to the marks
 *        file.
 * See:   farshore/record/marks.h; replay_state.h
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/replay/replay_state.h"
#include "replay_outages.h"

const struct replay_blips *replay_find_blips(const struct replay *replay)
{
    replay_blips_update(replay->blips, replay->path, player_recording(replay->player));
    return replay->blips;
}

size_t replay_incident_count(const struct replay *replay)
{
    return replay_count_outages(player_recording(replay->player), replay_find_blips(replay), 0)
        .count;
}

/* A change from UNKNOWN to OK is not a stop, and neither is a run's intended effect. */
static bool is_worth_a_stop(const struct recording_incident *incident,
                            const struct replay_blips *blips)
{
    const char *first = strstr(incident->text, " UNKNOWN -> OK");

    return strcmp(incident->kind, "verdict") != 0 ||
           (first == NULL && !replay_blips_has(blips, incident->seq));
}

/* The one that is nearer to the position; a on a tie. */
static const struct recording_incident *nearer(const struct recording_incident *a,
                                               const struct recording_incident *b, bool is_back)
{
    if (a == NULL || b == NULL) {
        return a != NULL ? a : b;
    }
    return (is_back ? b->seq > a->seq : b->seq < a->seq) ? b : a;
}

static bool is_beyond(const struct recording_incident *incident, uint64_t seq, bool is_back)
{
    return is_back ? incident->seq < seq : incident->seq > seq;
}

static const struct recording_incident *find_mark(const struct replay *replay, uint64_t seq,
                                                  bool is_back)
{
    const struct recording_incident *found = NULL;
    size_t count = replay->marks != NULL ? marks_count(replay->marks) : 0;

    for (size_t i = 0; i < count; i++) {
        const struct recording_incident *mark = marks_get(replay->marks, i);
        if (is_beyond(mark, seq, is_back)) {
            found = nearer(found, mark, is_back);
        }
    }
    return found;
}

static const struct recording_incident *find_in_frame(const struct recording_frame *frame,
                                                      const struct replay_blips *blips,
                                                      uint64_t seq, bool is_back)
{
    const struct recording_incident *found = NULL;

    for (size_t i = 0; i < frame->incident_count; i++) {
        const struct recording_incident *incident = &frame->incidents[i];
        if (is_beyond(incident, seq, is_back) && is_worth_a_stop(incident, blips)) {
            found = nearer(found, incident, is_back);
        }
    }
    return found;
}

const struct recording_incident *replay_incident(const struct replay *replay, uint64_t seq,
                                                 bool is_back)
{
    const struct recording *recording = player_recording(replay->player);
    const struct recording_incident *found = find_mark(replay, seq, is_back);
    const struct replay_blips *blips = replay_find_blips(replay);

    for (size_t i = 0; i < recording_frame_count(recording); i++) {
        const struct recording_frame *frame = recording_frame(recording, i);
        found = nearer(found, find_in_frame(frame, blips, seq, is_back), is_back);
    }
    return found;
}

void replay_greet(const struct replay *replay, bool is_newest)
{
    size_t count = replay_incident_count(replay);
    const char *name = is_newest ? "The newest recording" : "This recording";

    if (count == 0) {
        replay_message(replay, SEV_INFO, "%s has no incident. SPACE plays.", name);
    } else {
        replay_message(replay, SEV_INFO, "%s has %zu incident%s. ] steps through %s, SPACE plays.",
                       name, count, count == 1 ? "" : "s", count == 1 ? "it" : "them");
    }
}

void replay_stop_text(const struct replay *replay, const struct recording_incident *stop, char *out,
                      size_t out_bytes)
{
    struct replay_outages outages = replay_count_outages(player_recording(replay->player),
                                                         replay_find_blips(replay), stop->seq);

    if (outages.current > 0) {
        (void)snprintf(out, out_bytes, "incident %zu of %zu, %.31s: %.200s", outages.current,
                       outages.count, stop->kind, stop->text);
    } else {
        (void)snprintf(out, out_bytes, "%.31s: %.200s", stop->kind, stop->text);
    }
}

/* ---- marks ---- */

/* An unreadable marks file only gives a warning. */
void replay_marks_begin(struct replay *replay)
{
    struct err err = {.status = ST_OK};

    if (marks_open(replay->path, &replay->marks, &err) != ST_OK) {
        replay_message(replay, SEV_WARN, "cannot read the marks: %s", err.text);
    }
}

enum fs_status replay_mark(struct replay *replay, const char *note, struct err *err)
{
    struct player_place place = player_place(replay->player);
    const struct recording_incident at = {
        .seq = place.seq, .mono_ns = place.mono_ns, .at_ns = place.at_ns};
    const char *user = getenv("USER");
    char clock[DURATION_TEXT_BYTES];
    if (replay->options.mark != NULL) {
        replay->options.mark(replay->options.context, place.seq, place.at_ns, note);
        return ST_OK;
    }
    if (replay->marks == NULL) {
        return err_set(err, ST_IO, "cannot add a mark: this recording's marks file is unreadable");
    }
    TRY(marks_add(replay->marks, &at, note, user != NULL ? user : "", err));
    (void)time_print_clock(clock, place.at_ns);
    replay_message(replay, SEV_INFO, "marked %s%s%.200s", clock, note[0] != '\0' ? ": " : "", note);
    return ST_OK;
}
