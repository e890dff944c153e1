/*
 * get_bridge.h - whether the bridge may repeat a stream's direct gets now.
 *
 * The stream's copy mirrors the interim stream, and so shares that stream's direct gets: its leader once
 * it has caught up, and its followers from their start. Both go on if the copy falls behind or loses
 * its link. No get is repeated then, because it could be answered with an old value or "not found".
 *
 * Source  nats-server server/stream.go, subscribeToMirrorDirect()
 */
#ifndef FARSHORE_CORE_GET_BRIDGE_H
#define FARSHORE_CORE_GET_BRIDGE_H

#include <stdint.h>

#include "farshore/core/util/json_decode.h"

/* A flag of the step: its bucket is small, and has its name back within seconds. */
#define GET_BRIDGE_IS_BRIEF "brief"

/* Zero it first. */
struct get_bridge {
    int64_t waits_until_ns; /* if set: for the first STREAM.INFO, which a dead origin never sends */

    /* Private. */
    int64_t asked_ns;
    bool may_answer, is_behind; /* of the copy */
};

/* True if the stream's STREAM.INFO is to be requested now. */
bool get_bridge_asks(struct get_bridge *bridge, int64_t now_ns);
void get_bridge_take_info(struct get_bridge *bridge, struct json_span info);

bool get_bridge_is_open(const struct get_bridge *bridge, int64_t now_ns);

#endif
