/*
 * stream_fill.h - how near a stream is to its own max_msgs or max_bytes.
 */
#ifndef FARSHORE_CORE_STREAM_FILL_H
#define FARSHORE_CORE_STREAM_FILL_H

#include "core/model/model_impl.h"

/* The mean size of its messages as stored, and at least that of a small one. */
static inline int64_t stream_message_bytes(const struct stream_row *row)
{
    return wide_later(wide_scale(row->bytes, 1, row->msgs), SMALL_MESSAGE_BYTES);
}

/* Does one more message of that size exceed a limit? */
static inline bool stream_is_at_limit(const struct stream_row *row)
{
    const struct stream_traits *traits = &row->traits;
    return (traits->max_msgs > 0 && row->msgs >= traits->max_msgs) ||
           (traits->max_bytes > 0 && row->msgs > 0 &&
            wide_add(row->bytes, stream_message_bytes(row)) > traits->max_bytes);
}

#endif
