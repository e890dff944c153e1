/*
 * fate_impl.h - what the rest of core needs of fate.h in terms of the model's rows.
 */
#ifndef FARSHORE_CORE_FATE_IMPL_H
#define FARSHORE_CORE_FATE_IMPL_H

#include "core/model/model_impl.h"
#include "farshore/core/advice.h"
#include "farshore/core/fate.h"

/* Streams' rows; ROW_NONE none. */
struct mirror_choice {
    uint32_t best, runner_up;
    enum fate_choice why;
};

/* Which of an origin's mirrors in the region `to` a failover promotes. */
struct mirror_choice fate_choose_mirror(const struct model *model, const struct stream_row *origin,
                                        uint32_t to, const struct fate_options *options);

/* Does the reference of --mirror name this stream? */
bool fate_is_named(const struct model *model, const char *ref, const struct stream_row *mirror);

/* The fate of a stream without a mirror that is not in the model. `to` is for the caller to set. */
void fate_of_unseen(const struct model *model, const char *account, const char *stream,
                    struct stream_fate *out);

/* Leave a stream out for a reason that the model does not know. */
void fate_leave_out(struct stream_fate *fate, enum fate_reason reason);

/* Add a stream to a total that loss_begin() has started. */
void fate_add_loss(struct total_loss_view *total, const struct stream_fate *fate);

/* Once an interval: link each stream to the copies that are not its mirrors, and note since when it has none. */
void fate_link_copies(struct model *model);

#endif
