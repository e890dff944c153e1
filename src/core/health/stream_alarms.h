/*
 * stream_alarms.h - how the sources feed the alarms of farshore/core/view_alarms.h.
 */
#ifndef FARSHORE_CORE_STREAM_ALARMS_H
#define FARSHORE_CORE_STREAM_ALARMS_H

#include "core/model/model_impl.h"

/* The stream's leader is in another region now. Call it before the row takes the sample. */
void alarms_note_move(struct model *model, uint32_t stream, uint32_t region);
void alarms_forget_move(struct model *model, struct stream_row *row);

/* Once an interval: raise and clear the alarms, and log the changes. */
void alarms_evaluate(struct model *model);

#endif
