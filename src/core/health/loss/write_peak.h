/*
 * write_peak.h - the recent peak write rates of a stream and of a region, which bound the loss.
 */
#ifndef FARSHORE_CORE_WRITE_PEAK_H
#define FARSHORE_CORE_WRITE_PEAK_H

#include "core/model/model_impl.h"

#define PEAK_WINDOW_NS (60 * INT64_C(1000000000))

/* Messages a second, from the stream's history. */
int64_t write_peak_of_stream(const struct model *model, const struct stream_row *row);

/* Count one sample towards the rate of the stream's region: so many new messages in span_ns. */
void write_peak_note(struct model *model, const struct stream_row *row, int64_t messages,
                     int64_t span_ns);

/* Messages a second of all the region's streams together, at least 1; 0 if unknown or for ROW_NONE. */
int64_t write_peak_of_region(const struct model *model, uint32_t region);

#endif
