/*
 * harm.h - how the sources feed what farshore/core/health/view_harm.h and the alarms of a return show.
 */
#ifndef FARSHORE_CORE_HARM_H
#define FARSHORE_CORE_HARM_H

#include "core/model/model_impl.h"

/* ---- stale_writes.c ---- */

/* A server of `region` has reported its stale copy of this stream. */
void harm_note_stale(struct model *model, struct stream_row *row, uint32_t region,
                     const struct evt_stream *event);

/* Add what another process saw of the stream's return. */
void harm_take_handover(struct model *model, struct stream_row *row,
                        const struct evt_past_return *event);

/* The return is over, or the stream was replaced. Harm that has not ended stays in row->past_harm. */
void harm_end_return(struct model *model, struct stream_row *row);

/* Across domains: the old origin has stored a message at that time, after its mirror was promoted. */
void harm_note_second_writer(struct model *model, struct stream_row *row, int64_t at_ns);

/* The stream's present return, else the one before; the region is NULL if there is none. */
struct past_harm harm_last_return(const struct stream_row *row);

/* The writes of an earlier return that are still an alarm; 0 none. */
int64_t harm_past_writes(const struct model *model, const struct stream_row *row);

void harm_acknowledge(struct model *model, const struct evt_acknowledged *event);

/* Once an interval: note returns, raise and clear their alarms, and log the changes. */
void harm_evaluate(struct model *model);

/* ---- stopped_consumers.c ---- */

/* Any report or handover of a consumer, before its row takes the numbers. */
void harm_note_consumer(const struct model *model, struct consumer_row *row,
                        const struct evt_consumer *event);

/* Once an interval, after harm_evaluate(). */
void harm_evaluate_consumers(struct model *model);

#endif
