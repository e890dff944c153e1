/*
 * review_recovery.c - the unreplicated messages that an incident's runs copied back.
 *
 * How:   the counts are read from the results of the copy steps, which every released version
 *        records in the same words. A result in other words makes its stream's count unknown.
 * See:   actions/steps/step_copy.c and step_erase.c; tests/unit/report/incident/test_review_story.c
 */
#include "review_recovery.h"

#include <stdlib.h>
#include <string.h>

#include "farshore/core/plan_phase.h"
#include "farshore/core/step_stream.h"
#include "review_impl.h"

#define STREAMS_MOST 10000
#define DIGITS_MOST 14

/* The number, such as "1,204", that ends where `words` begin in the text; -1 if there is none. */
static int64_t number_before(const char *text, const char *words)
{
    const char *end = strstr(text, words);
    int64_t number = 0, scale = 1;
    int digits = 0;
    for (const char *at = end; at != NULL && at > text && at[-1] != ' '; at--) {
        if (at[-1] == ',') {
            continue;
        }
        if (at[-1] < '0' || at[-1] > '9' || ++digits > DIGITS_MOST) {
            return -1;
        }
        number += (at[-1] - '0') * scale;
        scale *= 10;
    }
    return digits > 0 ? number : -1;
}

static bool begins_with(const char *text, const char *start)
{
    return strncmp(text, start, strlen(start)) == 0;
}

static struct recovered_stream *stream_row(struct review_recovery *recovery, const char *step_id)
{
    struct step_stream stream = step_stream_of(step_id);
    if (stream.label == NULL) {
        return NULL;
    }
    for (size_t i = recovery->tally.count; i > 0; i--) {
        struct recovered_stream *row = &recovery->streams[i - 1];
        if (strncmp(row->name, stream.label, stream.label_bytes) == 0 &&
            row->name[stream.label_bytes] == '\0') {
            return row;
        }
    }
    char *name = strndup(stream.label, stream.label_bytes);
    struct recovered_stream *row =
        name != NULL ? tally_add(&recovery->streams, &recovery->tally, sizeof(*row), STREAMS_MOST)
                     : NULL;
    if (row == NULL) {
        free(name);
        return NULL;
    }
    *row = (struct recovered_stream){.name = name, .found = -1, .copied = -1};
    return row;
}

static void take_step(struct review_recovery *recovery, const struct review_step *step)
{
    struct step_class class = step_class_of(step->id);
    const char *text = step->state == ACT_STEP_DONE && step->text != NULL ? step->text : "";
    int64_t found = number_before(text, " unreplicated messages");
    int64_t copied = number_before(text, " copied now");
    if (class.role == STEP_ROLE_ERASES_ORIGIN) { /* it copies only if the region responds */
        found = copied = number_before(text, " messages were copied to ");
    } else if (begins_with(text, "nothing was ")) {
        found = copied = 0;
    }
    bool is_copy = class.phase == PHASE_COPY || class.phase == PHASE_IMPORT;
    bool counts = is_copy ? step->state != ACT_STEP_NOT_STARTED
                          : class.role == STEP_ROLE_ERASES_ORIGIN && copied >= 0;
    struct recovered_stream *row = counts ? stream_row(recovery, step->id) : NULL;
    if (row == NULL) {
        return;
    }
    /* An import and a tail mirror may both have a message, and only the first step copies it. */
    row->found = found > row->found ? found : row->found;
    int64_t sum = 0;
    if (copied >= 0 && !__builtin_add_overflow(recovery->copied, copied, &sum)) {
        row->copied = (row->copied > 0 ? row->copied : 0) + copied;
        recovery->copied = sum;
    }
    row->is_uncounted = row->is_uncounted || copied < 0;
    bool was_short = row->is_short;
    row->is_short = strstr(text, "; BUT ") != NULL || strstr(text, " REFUSES ITS ") != NULL;
    bool says_less = copied == 0 && (row->copied > 0 || found < row->found);
    if (!says_less || row->is_short || was_short) {
        row->result = text;
    }
}

void review_recovery(const struct review *review, const struct review_incident *incident,
                     struct review_recovery *out)
{
    *out = (struct review_recovery){0};
    for (size_t a = 0; a < review->action_tally.count; a++) {
        const struct review_action *action = &review->actions[a];
        for (size_t s = 0; review_is_of(action, incident) && s < action->step_tally.count; s++) {
            take_step(out, &action->steps[s]);
        }
        out->is_unfinished =
            out->is_unfinished || (review_is_of(action, incident) && review_is_reconcile(action) &&
                                   action->state != ACT_DONE && action->state != ACT_REFUSED);
    }
    for (size_t i = 0; i < out->tally.count; i++) {
        out->uncounted += out->streams[i].is_uncounted ? 1 : 0;
        out->has_found = out->has_found || out->streams[i].found > 0;
        out->has_uncopied = out->has_uncopied || out->streams[i].found > out->streams[i].copied;
        out->short_streams += out->streams[i].is_short ? 1 : 0;
    }
    out->uncounted += (size_t)out->tally.more;
}

void review_recovery_free(struct review_recovery *recovery)
{
    for (size_t i = 0; i < recovery->tally.count; i++) {
        free(recovery->streams[i].name);
    }
    free(recovery->streams);
}
