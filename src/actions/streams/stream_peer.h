/*
 * stream_peer.h - replicas that no step should wait for.
 */
#ifndef FARSHORE_ACTIONS_STREAM_PEER_H
#define FARSHORE_ACTIONS_STREAM_PEER_H

#include "farshore/base/duration.h"
#include "farshore/core/formats/stream_info.h"

#define PEER_SILENT_NS (3 * NS_PER_S) /* a leader sends a heartbeat every second */

/*
 * Has its leader no contact with it? The servers flag a crashed server as offline only after minutes.
 * A replica that is only starting looks the same, so is_settled says that the others have had the time.
 */
static inline bool peer_is_away(const struct stream_peers *peer, bool is_settled)
{
    bool is_silent = peer->active_ns == 0 ? is_settled : peer->active_ns > (uint64_t)PEER_SILENT_NS;
    return peer->is_offline || (!peer->is_current && is_silent);
}

#endif
