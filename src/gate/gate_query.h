/*
 * gate_query.h - the gate's connections: each region's view login, which can only read.
 */
#ifndef FARSHORE_GATE_GATE_QUERY_H
#define FARSHORE_GATE_GATE_QUERY_H

#include "config/config_types.h"
#include "gate_replies.h"

struct gate_query;

/* NULL without memory. */
struct gate_query *gate_query_open(const struct config *config);
void gate_query_close(struct gate_query *query); /* NULL is fine */

/* Collect replies until they are complete, or until a time of clock_mono_ns(); then settle them. */
void gate_query_round(struct gate_query *query, int64_t until_ns, struct gate_replies *replies);

/* True if no region has a connection, because the files or variables of its login are missing. */
bool gate_query_lacks_login(const struct gate_query *query);

/* Why another region cannot be queried, as far as known; else "". Valid until the next round. */
const char *gate_query_problem(const struct gate_query *query);

#endif
