/*
 * view_readers.h - the readers of an origin that keep their own position in it.
 *
 * A failover recreates durable consumers. Ordered consumers, watchers, and the mirrors and sources of an edge
 * instead ask for the sequence after the last one that they got, so they skip new messages that reuse the
 * sequences of unreplicated ones.
 *
 * See: src/core/health/consumers/applications.c counts them
 */
#ifndef FARSHORE_CORE_VIEW_READERS_H
#define FARSHORE_CORE_VIEW_READERS_H

#include <stdint.h>

#include "farshore/core/model/model.h"

/* The highest counts of the region's last healthy minutes. Ambiguous evidence counts as a reader. */
struct readers_view {
    bool is_known;           /* if not, there may be more readers than these */
    uint32_t ordered;        /* ordered consumers and watchers */
    uint32_t outside_copies; /* mirrors and sources outside the deployment, as on an edge */
};

/* region is where the origin is, or was before its outage. account is a display name (view_account.h). */
struct readers_view view_readers(const struct model *model, const char *region, const char *account,
                                 const char *stream);

#endif
