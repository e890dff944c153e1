/*
 * discovery_edges.h - leaf nodes that answer system requests, but are not regions.
 */
#ifndef FARSHORE_DISCOVERY_DISCOVERY_EDGES_H
#define FARSHORE_DISCOVERY_DISCOVERY_EDGES_H

#include "discovery.h"
#include "farshore/core/jsz.h"

/* If this VARZ reply is from an edge, note the edge and return true. After the topology is chosen. */
bool discovery_take_edge_varz(struct discovery *found, const struct jsz_reply *reply);

/* The same for a JSZ reply. A server answers in order, so its VARZ reply has been taken before. */
bool discovery_take_edge_jsz(struct discovery *found, const struct jsz_reply *reply);

/* Append a line that names the edges, if there are any. */
void discovery_put_edges(const struct discovery *found, struct strbuf *out);

#endif
