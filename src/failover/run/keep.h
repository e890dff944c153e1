/*
 * keep.h - leave `farshore keep RUN` behind, as a process of its own.
 */
#ifndef FARSHORE_FAILOVER_KEEP_H
#define FARSHORE_FAILOVER_KEEP_H

#include <stddef.h>

#include "config/config_types.h"

/*
 * Start it and wait until it has begun.
 *
 * text  what came of it, for people.
 *
 * Returns  its process; 0 when it did not begin: the run goes on all the same.
 */
long keep_leave(const struct config *config, const char *run, char *text, size_t text_bytes);

#endif
