/*
 * edges.h - the edges that are connected to each region, and their copies of its origins.
 *
 * Their rows are those of applications, and need the same tracking.
 */
#ifndef FARSHORE_CORE_EDGES_H
#define FARSHORE_CORE_EDGES_H

#include "core/model/model_impl.h"

void edges_note_edge(struct model *model, const struct evt_edge *event);
void edges_note_copies(struct model *model, const struct evt_edge_copies *event);

/* After a list of edges: note when any was last seen, and when each account's newest one was first. */
void edges_date_totals(struct model *model);

/* Is this edge's row shown? An account has either its named rows or, with too many, its total. */
bool edges_is_shown(const struct model *model, const struct application_row *row);

/* Would the region's list have this edge's row if it were connected there? */
bool edges_would_be_listed(const struct model *model, const char *region,
                           const struct application_row *row);

/* Was an edge connected to any region in the last minute? */
bool edges_are_connected(const struct model *model);

/* The row of all edges of an account in a region; NULL none. */
struct application_row *edges_total(const struct model *model, const char *region,
                                    const char *account_key);

#endif
