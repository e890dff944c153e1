/*
 * stream_state.h - what a stream holds, as STREAM.INFO and snapshots report it.
 */
#ifndef FARSHORE_ACTIONS_STREAM_STATE_H
#define FARSHORE_ACTIONS_STREAM_STATE_H

#include "farshore/core/json_decode.h"

struct stream_state {
    uint64_t messages, bytes, first_seq, last_seq;
};

/* Read the member "state" of such a reply. False unless it has all four numbers. */
static inline bool stream_state_read(struct json_span state, struct stream_state *out)
{
    return json_get_u64(state, "messages", &out->messages) &&
           json_get_u64(state, "bytes", &out->bytes) &&
           json_get_u64(state, "first_seq", &out->first_seq) &&
           json_get_u64(state, "last_seq", &out->last_seq);
}

#endif
