/*
 * view_stream_state.h - each application stream's state (lifecycle.h), its progress in a run, and its
 * history of lag and writes.
 *
 * A stream is known here by the name that applications use. Its mirrors, and the copies that stand in for it
 * during a run, have no state of their own. Indices are those of view_stream(). Rules and lifetimes: view.h.
 */
#ifndef FARSHORE_CORE_VIEW_STREAM_STATE_H
#define FARSHORE_CORE_VIEW_STREAM_STATE_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/core/model/lifecycle.h"
#include "farshore/core/model/model.h"
#include "farshore/core/views/view_run.h"

#define VIEW_NO_STREAM SIZE_MAX

struct stream_progress {
    uint32_t steps, done;      /* steps 0: no run is working on the stream */
    const char *action;        /* of its first unfinished step, such as "promote"; NULL none */
    enum act_step_state state; /* of that step; DONE if there is none */
};

struct stream_state_view {
    const char *account, *stream;
    const char *region;    /* NULL: not seen */
    const char *successor; /* the promoted mirror that has its writes; NULL none */
    enum life_state life;
    bool is_paired;      /* it has a mirror, or a failover has moved it */
    bool is_unprotected; /* the alarm UNPROTECTED */
    bool has_lagged;     /* its mirror was STALLED, ASLEEP or BEHIND within the last few seconds */
    /* For sorting: the loss's upper bound and the lag, which ignore small changes. Unknown is INT64_MAX. */
    int64_t loss_key, lag_key;
    struct stream_progress progress;
};

/* False for a mirror, an interim copy, farshore's own streams, and an index that no stream has. */
bool view_stream_state(const struct model *model, size_t index, struct stream_state_view *out);

/* True for a copy that exists only while a run moves a stream or gives it its name back. */
bool view_stream_is_interim(const struct model *model, size_t index);

/* The index of a source's origin; VIEW_NO_STREAM if no server has reported it. */
size_t view_source_origin(const struct model *model, size_t source_index);

#define TREND_STEPS 30

enum trend_span {
    TREND_MINUTE,
    TREND_TEN_MINUTES,
    TREND_HOUR,
    TREND_SPANS
};

/* Oldest first; -1: no sample. */
struct trend {
    int64_t steps[TREND_STEPS];
};

/* It ends with the last sample, so that the time before an outage stays visible for as long as that lasts. */
struct trend_view {
    struct trend lag;    /* the highest of each step, in messages */
    struct trend writes; /* the mean of each step, in messages a second */
    int64_t span_ns;
    int64_t ended_at_ns; /* UTC of the last sample; 0 while samples arrive, and before the first */
};

/* VIEW_NO_STREAM gives the highest lag and the sum of the writes of all paired streams. */
void view_trend(const struct model *model, size_t index, enum trend_span span,
                struct trend_view *out);

/* How many paired streams have no sample now. */
uint32_t view_trends_unsampled(const struct model *model);

#endif
