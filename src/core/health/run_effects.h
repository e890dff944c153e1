/*
 * run_effects.h - is a change that the servers report the intended effect of a run?
 *
 * This is the only rule for that. Its result is stored in the log's lines and the regions' rows, from where the log
 * page, the bell, notifications, the replay and exports read it (core/views/view.h).
 */
#ifndef FARSHORE_CORE_RUN_EFFECTS_H
#define FARSHORE_CORE_RUN_EFFECTS_H

#include "core/model/model_impl.h"

#define RUN_REPORT_NS (3 * INT64_C(1000000000)) /* for another process's step to become known */
#define RUN_STALL_MOST_NS                                                                          \
    (120 * INT64_C(1000000000)) /* of a mirror that does not follow its origin */

struct witness;

/* The number that a run's lines share; never 0. */
uint32_t run_number(const struct run_row *run);

/* Does a run explain such a change of this row now? enum effect says of which table `row` is. */
bool run_explains(const struct model *model, enum effect effect, uint32_t row);

/*
 * Declare what a line that was just logged reports, and fold it if a run explains that.
 *
 * line  may be NULL.
 * row   ROW_NONE: a stream that the line names as its second word.
 */
void run_effect_note(struct model *model, struct change_row *line, enum effect effect,
                     uint32_t row);

/* Call after each evaluation of a region. `line` reports a new verdict after `before`; else it is NULL. */
void run_effect_of_verdict(struct model *model, uint32_t region, enum verdict before,
                           struct change_row *line, const struct witness *witnesses, size_t count);

/* Is the newest run of some process a reclaim that restores a deleted stream from its mirror? */
bool run_has_restored(const struct model *model);

/* Once per interval: fold what a run's late report explains, and unfold what no run explains any more. */
void run_effects_review(struct model *model);

/* The same for a line of any age whose snapshot had no effects. */
void run_effect_restore(struct model *model, struct change_row *line, enum effect effect,
                        uint32_t row);

/* run_effects_upgrade.c: find the effects in a snapshot whose lines have none, by their texts. */
void run_effects_upgrade(struct model *model);

#endif
