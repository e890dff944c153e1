/*
 * stream_states.h - evaluate each stream's state once per interval, for alarms, screens and `status`.
 */
#ifndef FARSHORE_CORE_STREAM_STATES_H
#define FARSHORE_CORE_STREAM_STATES_H

#include "core/model/rows_stream_state.h"

/* Call after the mirrors were evaluated, and before the alarms are. */
void stream_states_evaluate(struct model *model);

/* The stored state. That of a stream that is newer than the last evaluation is worked out now. */
struct stream_state_row stream_state_of(const struct model *model, uint32_t stream);

/* False for a free row, farshore's own streams, and a mirror that is no stream's origin. */
bool stream_has_state(const struct model *model, const struct stream_row *row);

/* Has it a mirror, or has a failover moved it? */
bool stream_is_paired(const struct model *model, const struct stream_row *row);

/* The promoted mirror that accepts the stream's writes; ROW_NONE. */
uint32_t stream_stand_in(const struct model *model, const struct stream_row *row);

/* The mirror's row that a failover to `standby` would promote, or else any; ROW_NONE. */
uint32_t stream_main_mirror(const struct model *model, const struct stream_row *row,
                            uint32_t standby);

/* stream_progress.c: count the steps of the current run into the states of their streams. */
void stream_progress_evaluate(struct model *model);

/* Is a run in progress of which only some steps are known here? A stream's steps cannot be counted then. */
bool stream_progress_is_partial(const struct model *model);

/* What a step of this phase does with its stream; NULL if it is not about a stream. */
const char *stream_progress_action(enum phase phase);

#endif
