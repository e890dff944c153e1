/*
 * history.h - an origin's sequence over time.
 *
 * When the buffer is full, every second sample of the older half is dropped, so 64 samples cover
 * many minutes and recent ones stay dense. An idle period takes only its first and last sample.
 */
#ifndef FARSHORE_CORE_HISTORY_H
#define FARSHORE_CORE_HISTORY_H

#include <stdint.h>

#include "farshore/base/alloc.h"

#define HISTORY_SAMPLES 64 /* one bit each in breaks */

struct history_sample {
    int64_t mono_ns;
    uint64_t seq;
};

struct history {
    struct history_sample *samples; /* oldest first; times and sequences never fall */
    uint64_t breaks;                /* bit i: an observation gap precedes sample i */
    uint16_t count;
    uint16_t capacity;
};

/*
 * Add a sample. A lower sequence than the last means a new stream, and clears the history.
 *
 * is_contiguous  false after a gap (an outage, another server's view); no rate spans a gap.
 */
bool history_add(struct history *history, const struct fs_alloc *alloc, int64_t mono_ns,
                 uint64_t seq, bool is_contiguous);

void history_clear(struct history *history);
void history_destroy(struct history *history, const struct fs_alloc *alloc);

/* The sequence at a time, interpolated; the first or last one outside the range. */
uint64_t history_seq_at(const struct history *history, int64_t mono_ns);

/*
 * When did the sequence pass seq?
 *
 * *is_before_start is set when it was before the first sample, or before the first one after a
 * break, whose time is returned then. A seq
 * at or beyond the last sample's gives the last sample's time.
 */
int64_t history_time_of(const struct history *history, uint64_t seq, bool *is_before_start);

/* The same, but when the message after seq was written: on a slow stream, up to a sample later. */
int64_t history_time_of_next(const struct history *history, uint64_t seq, bool *is_before_start);

/*
 * Messages a second over the last window_ns of the newest unbroken observation; -1 while that has
 * fewer than two samples.
 */
int64_t history_rate(const struct history *history, int64_t window_ns);

/* Are there two samples of one unbroken observation? */
bool history_has_rate(const struct history *history);

/* The highest rate of any half second or longer in the last window_ns, rounded up; none is taken
 * over a break. */
int64_t history_peak_rate(const struct history *history, int64_t window_ns);

#endif
