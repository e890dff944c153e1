/*
 * full_mirror.h - a mirror with `discard: new` and one replica that has refused messages at its limit.
 *
 * Space does not help it: until its server restarts, it would store the next messages under the sequences of
 * the refused ones. So nothing is erased from it, and `setup --mirrors` replaces it.
 *
 * Source  nats-server's processJetStreamMsg(), which counts a refused message in mset.clfs
 */
#ifndef FARSHORE_CORE_FULL_MIRROR_H
#define FARSHORE_CORE_FULL_MIRROR_H

#include "farshore/core/formats/stream_info.h"

/* It reads only messages, bytes and last_seq, and takes the next message to be of the origin's average size. */
bool full_mirror_has_refused(const struct stream_config *config, const struct stream_state *mirror,
                             const struct stream_state *origin);

#endif
