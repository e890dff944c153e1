/*
 * discovery_edges.h - leaf nodes that answer system requests, but are not regions.
 */
#ifndef FARSHORE_DISCOVERY_DISCOVERY_EDGES_H
#define FARSHORE_DISCOVERY_DISCOVERY_EDGES_H

#include "farshore/core/formats/jsz.h"
#include "farshore/discovery/discovery.h"

/* If this VARZ reply is from an edge, note the edge and return true. After the topology is chosen. */
bool discovery_take_edge_varz(struct discovery *found, const struct jsz_reply *reply);

/* The same for a JSZ reply. A server answers in order, so its VARZ reply has been taken before. */
bool discovery_take_edge_jsz(struct discovery *found, const struct jsz_reply *reply);

/* Append a line that names the edges, if there are any. */
void discovery_put_edges(const struct discovery *found, struct strbuf *out);

/* Without domains, once each login's own server has replied: set is_at_edge where that shows it. */
void discovery_mark_edge_logins(struct discovery *found);

/* With domains, once the streams are counted: leave out those that look like edges.
 * mirrored[from][to] counts the mirrors in `to` of origins in `from`. */
void discovery_leave_out_edges(struct discovery *found, size_t mirrored[][CONFIG_MAX_REGIONS]);

/* After a discovery: ST_INVALID if its only region looks like an edge, so that no file should name it. */
enum fs_status discovery_refuse_lone_edge(const struct discovery *found, struct err *err);

#endif
