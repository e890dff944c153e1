/*
 * pull_drop.h - take the waiting requests from a pull consumer before it is deleted, without a status
 * that ends a client's loop.
 *
 * A consumer is *held* while a run has paused it: it takes requests, and delivers nothing. It is
 * *closed* while its max_expires refuses every request. All consumers are those of the step's stream.
 * `info` is a CONSUMER.INFO.
 */
#ifndef FARSHORE_ACTIONS_PULL_DROP_H
#define FARSHORE_ACTIONS_PULL_DROP_H

#include "actions/client/pull_listener.h"
#include "actions/steps/step.h"
#include "farshore/core/util/edit.h"

/* The pause_until of a held consumer, which distinguishes that pause from an owner's or a bridge's. */
#define CONSUMER_HELD_UNTIL "\"2200-01-03T00:00:00Z\""

bool consumer_is_held(struct json_span info);
bool consumer_is_closed(struct json_span info);
/* True if another server could take over from the consumer's leader now. */
bool consumer_has_follower(struct json_span info);

/* Update a consumer with the config of `info` plus these edits. The servers' answer is in `reply`. */
enum fs_status consumer_update(struct step_ctx *ctx, struct json_span info,
                               const struct edit *edits, size_t count, struct api_reply *reply,
                               struct err *err);

/* Hold the consumer, unless it is paused. *is_paused is false if the servers have not confirmed it. */
enum fs_status consumer_hold(struct step_ctx *ctx, struct json_span info, bool *is_paused,
                             struct err *err);

/*
 * Close a consumer, which should be paused, and drop its waiting requests if it has a follower.
 * It must be deleted within seconds, because its clients pull again by their own timers.
 *
 * listener     NULL only closes it.
 * description  its new description, as JSON; NULL keeps it.
 * reply        receives the answer to the update, which may still count the dropped requests.
 */
enum fs_status pull_drop(struct step_ctx *ctx, struct pull_listener *listener,
                         struct json_span info, const char *description, struct api_reply *reply,
                         struct err *err);

/* Hold and close one consumer, and wait up to 35 s for the requests that could not be dropped. */
enum fs_status pull_drop_and_wait(struct step_ctx *ctx, const char *consumer,
                                  const char *description, struct err *err);

#endif
