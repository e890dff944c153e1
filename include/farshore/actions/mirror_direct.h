/*
 * mirror_direct.h - keep a new mirror from answering direct gets before it has the messages.
 *
 * A mirror also answers its origin's direct gets, and reports every message that it has not stored yet as
 * missing. A follower begins after 2 s. A leader begins when it has received all but ten messages, but with
 * followers it stores them only later, so even a small mirror needs this.
 *
 * Thread  any that may block.
 */
#ifndef FARSHORE_ACTIONS_MIRROR_DIRECT_H
#define FARSHORE_ACTIONS_MIRROR_DIRECT_H

#include "farshore/actions/api.h"
#include "farshore/core/util/json_decode.h"

/* True if a mirror in the domain of this origin must have only one replica until it has caught up. */
bool mirror_direct_copies_alone(struct json_span origin_config, uint64_t messages);

/* True for a KV bucket before nats-server 2.11, whose mirror must have all its replicas from the
 * start. With one, it stops at an update whose expected revision the bucket has dropped.
 * origin_config must be from STREAM.INFO, whose metadata shows the server's version. */
bool mirror_direct_fails_alone(struct json_span origin_config);

/*
 * Wait until the mirror has caught up, has stalled for 30 s, or turns out to answer no direct gets.
 * goes_on() receives each STREAM.INFO, which is empty without a response. False if it ended the wait.
 */
bool mirror_direct_await(struct api *api, const char *region, const char *mirror,
                         bool (*goes_on)(void *context, struct json_span info), void *context);

#endif
