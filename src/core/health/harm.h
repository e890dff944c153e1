/*
 * harm.h - how the sources feed what farshore/core/view_harm.h and the alarms of a return show.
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

void harm_forget(struct model *model, struct stream_row *row);

/* Once an interval: note returns, raise and clear their alarms, and log the changes. */
void harm_evaluate(struct model *model);

/* ---- stopped_consumers.c ---- */

/* Any report or handover of a consumer, before its row takes the numbers. */
void harm_note_consumer(const struct model *model, struct consumer_row *row,
                        const struct evt_consumer *event);

/* Once an interval, after harm_evaluate(). */
void harm_evaluate_consumers(struct model *model);

#endif
