/*
 * copy_tally.h - what became of the unreplicated messages of a run's COPY steps.
 *
 * Each step journals its tally, so that a resumed run reports the whole run's.
 */
#ifndef FARSHORE_ACTIONS_COPY_TALLY_H
#define FARSHORE_ACTIONS_COPY_TALLY_H

#include "copying.h"
#include "farshore/core/formats/outcome_counts.h"

#define STEP_TALLY "tally" /* the value of a COPY that is done */
/* Of a COPY or ERASE that has left conflicting messages: {"messages", "in" or "path"}. */
#define STEP_CONFLICTS "conflicts"

/* The tally of a step that has nothing left to copy. */
struct copy_tally copy_tally_of(const struct copying_state *state);

/* The numbers of such a step's result. If the next step continues it, that one says what is missing. */
struct step_counts copy_step_counts(const struct copying_state *state, bool is_continued,
                                    bool has_history_gap);

/*
 * A stream may have two steps, for its folders and then for its tail mirror, and both may have the same
 * messages. The first knows what was not needed, and only the second knows what is still missing.
 * Conflicting messages are not added, because every step of a stream may count the same ones.
 */
enum copy_turn {
    COPY_ONLY,
    COPY_FIRST,
    COPY_SECOND,
};

void copy_tally_add(struct copy_tally *sum, const struct copy_tally *step, enum copy_turn turn);

#endif
