/*
 * recent_ids.h - the message ids that a stream would remember if it had not been a mirror.
 */
#ifndef FARSHORE_ACTIONS_RECENT_IDS_H
#define FARSHORE_ACTIONS_RECENT_IDS_H

#include "actions/steps/step.h"
#include "farshore/core/formats/carry.h"

struct recent_ids {
    char **texts; /* in no order */
    size_t count, longest;
    bool is_unread; /* the stream could not be read, so some may be missing */
};

/*
 * For a FILL with CARRY_GAP_END: read the ids of the newest CARRY_IDS_MOST messages, as far as the planned
 * duplicate window still covers them. Call recent_ids_end() whatever is returned.
 *
 * own      the info of the step's stream.
 * Returns  ST_OK; ST_NO_MEMORY; as stream_reader_next().
 */
enum fs_status recent_ids_read(struct step_ctx *ctx, const struct stream_info *own,
                               struct recent_ids *out, struct err *err);
void recent_ids_end(struct recent_ids *ids);

/* ---- a name swap reads its ids on another thread, while its DRAIN waits ---- */

/* For DRAIN: if a FILL follows, begin to read the fenced stream, which has this info. */
void recent_ids_prefetch(const struct step_ctx *ctx, const struct stream_info *fenced);
/* For DRAIN: the fenced stream has ended at last_seq, and its copy is still a mirror. */
void recent_ids_confirm(const struct step_ctx *ctx, uint64_t last_seq);
/* For FILL: wait for those ids. False if there is no such reading, or it is incomplete or unconfirmed. */
bool recent_ids_take(const struct step_ctx *ctx, struct recent_ids *out);
/* End a reading that no step has taken. */
void recent_ids_discard(struct step_handoff *handoff);

#endif
