/*
 * fate_impl.h - fate functions that work on model rows, for use inside core.
 */
#ifndef FARSHORE_CORE_FATE_IMPL_H
#define FARSHORE_CORE_FATE_IMPL_H

#include "core/model/model_impl.h"
#include "farshore/core/advice/advice.h"
#include "farshore/core/health/fate.h"

/* Indexes of stream rows, or ROW_NONE. */
struct mirror_choice {
    uint32_t best, runner_up;
    enum fate_choice why;
};

/* Which of an origin's mirrors in the region `to` a failover promotes. */
struct mirror_choice fate_choose_mirror(const struct model *model, const struct stream_row *origin,
                                        uint32_t to, const struct fate_options *options);

/* True if this --mirror argument names the stream. */
bool fate_is_named(const struct model *model, const char *ref, const struct stream_row *mirror);

/* stream_fate() for callers that read all streams. `writes` is as for loss_of_mirror(). */
struct loss_writes;
bool fate_with_writes(const struct model *model, size_t index, const struct fate_options *options,
                      const struct loss_writes *writes, struct stream_fate *out);

/* The fate of a stream without a mirror that is not in the model. `to` is for the caller to set. */
void fate_of_unseen(const struct model *model, const char *account, const char *stream,
                    struct stream_fate *out);

/* Leave a stream out for a reason that the model does not know. */
void fate_leave_out(struct stream_fate *fate, enum fate_reason reason);

/* Make it FATE_EMPTY if that was chosen and nothing prevents it. row and config may be NULL. */
void fate_apply_emptying(const struct model *model, const struct stream_row *row,
                         const char *config, const struct fate_options *options,
                         struct stream_fate *fate);
void fate_set_empty(struct stream_fate *fate, enum empty_choice choice);
/* Why a stream with this fate is not created empty even if that is chosen; NULL if it is. */
const char *fate_obstacle_of_emptying(const struct model *model, const struct stream_fate *fate,
                                      const char *config);

/* Add a stream to a total that loss_begin() has started. */
void fate_add_loss(struct total_loss_view *total, const struct stream_fate *fate);

/* Run once per polling interval. Links each stream to its sourcing streams and external mirrors,
 * and records since when a stream has had no copy. */
void fate_link_copies(struct model *model);

#endif
