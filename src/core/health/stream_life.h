/*
 * stream_life.h - the states (lifecycle.h) of the model's streams.
 */
#ifndef FARSHORE_CORE_STREAM_LIFE_H
#define FARSHORE_CORE_STREAM_LIFE_H

#include "core/model/model_impl.h"
#include "farshore/core/model/lifecycle.h"

/* The role that a stream had when it was last reported. */
enum stream_role stream_last_role(const struct model *model, const struct stream_row *row);

/* Where an origin has mirrors that are not deleted. This parses no config. */
enum {
    COPY_HERE = 1 << 0,
    COPY_ELSEWHERE = 1 << 1
};
unsigned stream_copies(const struct model *model, const struct stream_row *row);

/* Was its predecessor deleted in another region, as by a failover that keeps names? */
static inline bool stream_has_changed_region(const struct stream_row *row)
{
    return row->former_region != NULL || row->replaced_from != NULL;
}

/* Does it exist, although no server has reported it (evt_unseen_stream)? */
static inline bool stream_is_only_listed(const struct stream_row *row)
{
    return row->stream != NULL && row->region != ROW_NONE && row->sample_mono_ns == NEVER &&
           row->seen_mono_ns == NEVER && row->gone_mono_ns == NEVER;
}

/* The promoted mirror that the stream copies while it gets its name back; ROW_NONE. */
uint32_t stream_copied_from(const struct model *model, const struct stream_row *row);

/* The state of an origin and of its successor or its mirrors. */
enum life_state stream_life(const struct model *model, const struct stream_row *origin);

/* Has a promoted mirror taken the origin's place, so that the origin needs no mirror? */
bool stream_is_replaced(const struct model *model, const struct stream_row *origin);

/* Is the origin in the state LIFE_MISPLACED? */
bool stream_needs_cancel(const struct model *model, const struct stream_row *row);

/* True for a temporary mirror of a planned move (core/formats/move_copy.h). */
bool stream_is_move_copy(const struct stream_row *row);

/* True if its servers no longer list it, and no run has promoted a stream in its place. */
bool stream_is_deleted(const struct stream_row *row);

/* True for a mirror of a deleted stream. It still has that stream's probe if it was once promoted. */
bool stream_is_orphan(const struct model *model, const struct stream_row *row);

#endif
