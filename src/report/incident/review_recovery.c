/*
 * review_recovery.c - the unreplicated messages that an incident's runs copied back.
 *
 * How:   a run's counts are those of its outcome, and the streams' are those of the copy steps. The latter
 *        also replace the outcome of a run that stopped, or that an older version ran.
 * See:   actions/steps/recovery/step_copy.c and step_erase.c; tests/unit/report/incident/test_net_loss.c
 */
#include "review_recovery.h"

#include <stdlib.h>
#include <string.h>

#include "farshore/core/formats/plan_phase.h"
#include "farshore/core/formats/step_stream.h"
#include "farshore/core/util/wide.h"
#include "review_impl.h"

#define STREAMS_MOST 10000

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

static void add_to_stream(struct review_recovery *recovery, struct recovered_stream *row,
                          const struct step_counts *step, const char *text)
{
    /* An import and a tail mirror may both have a message, and only the first step copies it. */
    row->found = wide_later(row->found, step->found);
    if (step->copied >= 0) {
        row->copied = wide_add(wide_count(row->copied), step->copied);
        recovery->copied = wide_add(recovery->copied, step->copied);
    }
    row->is_uncounted = row->is_uncounted || step->copied < 0;
    bool was_short = row->is_short;
    row->is_short = step->has_warning;
    bool says_less = step->copied == 0 && (row->copied > 0 || step->found < row->found);
    if (!says_less || row->is_short || was_short || step->left.conflicting > 0) {
        row->result = text;
    }
}

static int64_t count_not_needed(const struct recovered_stream *row)
{
    return wide_minus(row->latest.found, wide_add(row->latest.copied, row->latest.conflicting));
}

/* Call before add_to_stream(). */
static void add_to_run(struct recovery_run *run, struct recovered_stream *row,
                       const struct step_counts *step)
{
    struct copy_tally *sum = &run->tally;
    if (row->latest.run != run) {
        run->has_repeated =
            run->has_repeated || (row->latest.run != NULL && (row->found > 0 || row->is_uncounted));
        memset(&row->latest, 0, sizeof(row->latest));
        row->latest.run = run;
    }
    sum->not_needed = wide_minus(sum->not_needed, count_not_needed(row));
    sum->conflicting =
        wide_add(sum->conflicting, wide_minus(step->left.conflicting, row->latest.conflicting));
    int64_t settled = wide_minus(wide_add(step->found, step->finished), step->left.refused);
    row->latest.found = wide_later(row->latest.found, settled);
    row->latest.copied = wide_add(row->latest.copied, wide_count(step->copied));
    row->latest.conflicting = wide_later(row->latest.conflicting, step->left.conflicting);
    sum->not_needed = wide_add(sum->not_needed, count_not_needed(row));
    sum->recovered = wide_add(sum->recovered, wide_count(step->copied));
    sum->refused = wide_add(sum->refused, step->left.refused);
    sum->stranded = wide_add(sum->stranded, step->left.stranded);
    sum->lost = wide_add(sum->lost, step->left.lost);
    sum->has_unread = sum->has_unread || step->left.has_unread;
    sum->is_open = sum->is_open || step->left.is_open;
    run->is_uncounted = run->is_uncounted || step->copied < 0;
}

/* A step that is done speaks for its stream from now on, in the place of an earlier run. */
static void set_remainder(struct recovery_run *run, struct recovered_stream *row,
                          enum remainder kind, bool leaves_some)
{
    if (row->left_by[kind] == run) {
        return;
    }
    if (row->left_by[kind] != NULL) {
        row->left_by[kind]->read_again[kind]++;
    }
    row->left_by[kind] = leaves_some ? run : NULL;
    run->left[kind] += leaves_some ? 1 : 0;
}

static void note_remainders(struct recovery_run *run, struct recovered_stream *row,
                            const struct step_counts *step)
{
    /* Without a result, the stream may be one of those that the outcome counts. */
    bool has_result = step->copied >= 0 || step->left.refused > 0;
    const struct copy_tally *left = has_result ? &step->left : &run->outcome.tally;
    bool is_unknown = !has_result && run->outcome.streams == 0;
    bool has_saved = left->refused > 0 || left->conflicting > 0;
    run->tally.is_open = run->tally.is_open || is_unknown;
    row->is_read = true;
    set_remainder(run, row, REMAINDER_MISSING, left->has_unread || left->is_open || is_unknown);
    /* A failback does not read the stream in which an earlier run has saved messages. */
    if (has_saved || step->copied > 0 || review_is_reconcile(run->action)) {
        set_remainder(run, row, REMAINDER_SAVED, has_saved);
    }
}

/* Returns what an ERASE step has copied, which no outcome counts; -1 for any other step. */
static int64_t take_step(struct review_recovery *recovery, struct recovery_run *run,
                         const struct review_step *step)
{
    struct step_class class = step_class_of(step->id);
    bool is_copy = class.phase == PHASE_COPY || class.phase == PHASE_IMPORT;
    bool is_erase = class.role == STEP_ROLE_ERASES_ORIGIN;
    if (!is_copy && !is_erase) {
        return -1;
    }
    const char *text = step->state == ACT_STEP_DONE && step->text != NULL ? step->text : "";
    const struct step_counts counts =
        step->state == ACT_STEP_DONE ? step_counts_read(step->counts, text) : STEP_COUNTS_UNKNOWN;
    bool has_begun = is_erase ? counts.copied >= 0 : step->state != ACT_STEP_NOT_STARTED;
    struct recovered_stream *row = has_begun ? stream_row(recovery, step->id) : NULL;
    if (row == NULL) {
        return -1;
    }
    run->has_copies = true;
    add_to_run(run, row, &counts);
    add_to_stream(recovery, row, &counts, text);
    if (step->state == ACT_STEP_DONE) {
        note_remainders(run, row, &counts);
        row->is_imported = row->is_imported || class.phase == PHASE_IMPORT;
    }
    return is_erase ? counts.copied : -1;
}

static void take_run(struct review_recovery *recovery, const struct review_action *action)
{
    struct recovery_run *run = &recovery->runs[recovery->run_count++];
    const struct outcome_counts *outcome = &run->outcome;
    int64_t erased_streams = 0, erased_copies = 0;
    run->action = action;
    if (action->state == ACT_DONE) {
        run->outcome = outcome_counts_read(action->counts, action->text);
    }
    for (size_t i = 0; i < action->step_tally.count; i++) {
        int64_t copied = take_step(recovery, run, &action->steps[i]);
        erased_streams += copied >= 0 ? 1 : 0;
        erased_copies = wide_add(erased_copies, wide_count(copied));
    }
    bool lacks_steps = (int64_t)action->step_tally.count < action->planned_steps;
    run->has_repeated = run->has_repeated || lacks_steps;
    run->is_rest_uncounted = erased_streams > 0;
    if (outcome->has_tally) {
        run->tally = outcome->tally;
        run->tally.recovered = wide_add(run->tally.recovered, erased_copies);
        run->is_uncounted = false;
    } else if (outcome->streams > 0 && !outcome->is_uncounted) {
        /* An outcome leaves out a tally that is idle. */
        run->is_rest_uncounted =
            run->is_rest_uncounted || (run->is_uncounted && !run->has_repeated);
        run->is_uncounted = false;
    } else {
        run->is_uncounted = run->is_uncounted || (lacks_steps && review_is_reconcile(action)) ||
                            (outcome->is_uncounted && !run->has_copies);
    }
    run->is_uncounted = run->is_uncounted || outcome->during_run > erased_streams;
    run->has_copies = run->has_copies || outcome->has_tally || run->is_uncounted;
}

void review_recovery(const struct review *review, const struct review_incident *incident,
                     struct review_recovery *out)
{
    memset(out, 0, sizeof(*out));
    for (size_t i = 0; i < review->action_tally.count; i++) {
        const struct review_action *action = &review->actions[i];
        if (review_is_of(action, incident) && action->state != ACT_REFUSED) {
            take_run(out, action);
        }
    }
    for (size_t i = 0; i < out->tally.count; i++) {
        out->uncounted += out->streams[i].is_uncounted ? 1 : 0;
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
