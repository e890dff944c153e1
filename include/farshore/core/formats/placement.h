/*
 * placement.h - decide whether a region can host a stream under its owner's placement.
 *
 * Source: nats-server jetstream_cluster.go, selectPeerGroup
 */
#ifndef FARSHORE_CORE_PLACEMENT_H
#define FARSHORE_CORE_PLACEMENT_H

#include <stdint.h>

#include "farshore/core/formats/server_space.h"
#include "farshore/core/util/json_decode.h"

enum placement_fit {
    PLACEMENT_KEPT,          /* there is no placement, or the region satisfies it */
    PLACEMENT_OTHER_CLUSTER, /* it names a cluster outside the region */
    PLACEMENT_LACKS_TAGS,    /* fewer of the region's servers match its tags than it has replicas */
    PLACEMENT_TAGS_UNKNOWN,  /* it has tags, and the region's servers were not queried */
};

/* Does a server with the tags `own` match every tag of `wanted`? Both are JSON arrays, or missing.
 * Case does not matter, and "!tag" excludes the servers that have the tag. */
bool placement_matches_tags(struct json_span own, struct json_span wanted);

/*
 * Can a stream keep the placement of its owner's config in a region?
 *
 * region    its name, which is also the name of its cluster unless `servers` has another.
 * servers   those of the region.
 * replicas  how many the stream will have there.
 */
enum placement_fit placement_fit_in(struct json_span config, const char *region,
                                    struct server_stores servers, int64_t replicas);

#endif
