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

enum mirror_direct_end {
    MIRROR_DIRECT_SAFE,   /* it has caught up, or it answers no direct gets */
    MIRROR_DIRECT_BEHIND, /* one replica will not get it there */
    MIRROR_DIRECT_INTERRUPTED,
};

struct mirror_direct_wait {
    struct api *api;
    const char *region, *mirror, *origin;
    bool is_brief; /* only look, and do not wait */
    /* Receives each STREAM.INFO, which is empty without a response. False interrupts the wait. */
    bool (*goes_on)(void *context, struct json_span info);
    void *context;
};

/* Wait for a mirror with one replica for as long as its backlog shrinks, or for 30 s if it copies nothing. */
enum mirror_direct_end mirror_direct_await(const struct mirror_direct_wait *options);

#endif
