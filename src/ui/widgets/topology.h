/*
 * topology.h - what the loss of a region would mean: a summary, JetStream domains, stream quorums.
 */
#ifndef FARSHORE_UI_PRIVATE_TOPOLOGY_H
#define FARSHORE_UI_PRIVATE_TOPOLOGY_H

#include "draw.h"

/* Each draws from row y on, clipped to the area, and returns the row after its last one. */
int topology_summary_draw(const struct model *model, const struct area *area, int y);

/* The worst streams come first. Those beyond `most` rows are counted in the last row. */
int topology_table_draw(const struct model *model, const struct area *area, int y, int most);

/* The rows of the whole table; 0 where the topology has none. */
int topology_table_rows(const struct model *model);

#endif
