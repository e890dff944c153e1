/*
 * trends.h - the lag and write rate of each paired stream, over a minute, ten minutes and an hour.
 */
#ifndef FARSHORE_CORE_TRENDS_H
#define FARSHORE_CORE_TRENDS_H

#include "core/model/rows_stream_state.h"

/* Add one sample to every trend. Call once per interval, after stream_states_evaluate(). */
void trends_evaluate(struct model *model);

/* A stream's trend; NULL none. */
const struct trend_row *trend_of(const struct model *model, size_t stream);

int64_t trend_step_ns(enum trend_span span);

#endif
