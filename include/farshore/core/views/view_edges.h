/*
 * view_edges.h - the edges of the last minutes, and their copies of origins.
 *
 * An edge is a leaf node that connects to a region and is no region itself. Accounts are display names.
 * Rules and lifetimes: view.h.
 */
#ifndef FARSHORE_CORE_VIEW_EDGES_H
#define FARSHORE_CORE_VIEW_EDGES_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/core/model/model.h"

/* The edges of one account in one region, or the copies of one origin on edges. */
struct edges_view {
    const char *region, *account, *account_key;
    const char *stream;            /* NULL: the edges themselves */
    uint32_t count;                /* the highest of the last minutes */
    const char *mirrors, *sources; /* as in struct evt_edge_copies */
};

/* Iterate. *at starts at 0; false at the end. */
bool view_edges_next(const struct model *model, size_t *at, struct edges_view *out);

/* How many edges of the account may copy the region's origins without that having been listed. */
uint32_t view_edges_unlisted(const struct model *model, const char *region, const char *account);

#endif
