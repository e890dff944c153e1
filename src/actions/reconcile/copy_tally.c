/*
 * copy_tally.c - count what became of unreplicated messages.
 *
 * See:   tests/unit/actions/executor/test_run_outcome.c
 */
#include "copy_tally.h"

#include "farshore/core/util/wide.h"

struct copy_tally copy_tally_of(const struct copying_state *state)
{
    const struct copy_counts *counts = &state->counts;
    const struct plan_recovery *recovery = &state->recovery;
    int64_t missing = wide_signed(recovery->missing);
    return (struct copy_tally){
        .recovered = wide_signed(state->copied),
        .in_doubt = wide_signed(state->copied_in_doubt),
        .present = wide_minus(wide_signed(counts->there), wide_signed(state->copied)),
        .not_needed = wide_signed(counts->old + counts->expired + state->finished),
        .refused = wide_signed(counts->missing),
        .conflicting = wide_signed(counts->conflicting),
        .stranded = recovery->awaits_import ? missing : 0,
        .lost = recovery->awaits_import ? 0 : missing,
        .has_unread = recovery->awaits_import,
        .is_open = !recovery->awaits_import &&
                   (missing > 0 || recovery->unknown > 0 || recovery->is_open)};
}

struct step_counts copy_step_counts(const struct copying_state *state, bool is_continued,
                                    bool has_history_gap)
{
    const struct copy_tally tally = copy_tally_of(state);
    struct copy_tally left = {.refused = tally.refused, .conflicting = tally.conflicting};
    if (!is_continued) {
        left.stranded = tally.stranded;
        left.lost = tally.lost;
        left.has_unread = tally.has_unread;
        left.is_open = tally.is_open || has_history_gap;
    }
    return (struct step_counts){.found = wide_signed(state->counts.all),
                                .copied = tally.recovered,
                                .finished = wide_signed(state->finished),
                                .has_warning = left.refused > 0 || left.has_unread || left.is_open,
                                .left = left};
}

void copy_tally_add(struct copy_tally *sum, const struct copy_tally *step, enum copy_turn turn)
{
    sum->recovered = wide_add(sum->recovered, step->recovered);
    sum->in_doubt = wide_add(sum->in_doubt, step->in_doubt);
    sum->refused = wide_add(sum->refused, step->refused);
    if (turn != COPY_SECOND) {
        sum->present = wide_add(sum->present, step->present);
        sum->not_needed = wide_add(sum->not_needed, step->not_needed);
    }
    if (turn != COPY_FIRST) {
        sum->stranded = wide_add(sum->stranded, step->stranded);
        sum->lost = wide_add(sum->lost, step->lost);
        sum->has_unread = sum->has_unread || step->has_unread;
        sum->is_open = sum->is_open || step->is_open;
    }
}
