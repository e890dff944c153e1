/*
 * room.h - for the steps that raise a stream's limits for their own messages (core/formats/overrides.h).
 */
#ifndef FARSHORE_ACTIONS_ROOM_H
#define FARSHORE_ACTIONS_ROOM_H

#include "actions/steps/step.h"
#include "farshore/core/formats/overrides.h"

/* Append the stream's config for an update, with its own limits. True if it has higher ones now. */
bool room_read_config(const struct stream_info *info, struct strbuf *out);

/*
 * Wait until each replica of the step's stream has its leader's limits and messages. A replica that got
 * the two in another order would drop other messages than the leader.
 *
 * Returns  ST_OK, also without a system account; ST_REFUSED if a replica does not get there in time.
 */
enum fs_status room_await_replicas(struct step_ctx *ctx, struct err *err);

#endif
