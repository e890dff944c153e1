/*
 * view_stream_traffic.h - how much applications write to a stream, whether or not it has a mirror.
 *
 * Rules and lifetimes: view.h.
 */
#ifndef FARSHORE_CORE_VIEW_STREAM_TRAFFIC_H
#define FARSHORE_CORE_VIEW_STREAM_TRAFFIC_H

#include "farshore/core/views/view.h"

struct stream_traffic_view {
    size_t
        writer; /* the index of the stream itself, or of the promoted mirror that has its writes */
    struct value rate_per_s; /* now */
    int64_t peak_per_s;      /* of the last ten minutes; without a mirror, of the last minute */
    bool is_idle;            /* nothing was written for ten minutes */
};

/* index is that of view_stream(). */
struct stream_traffic_view view_stream_traffic(const struct model *model, size_t index);

#endif
