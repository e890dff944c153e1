/*
 * session_probes.h - the configuration's probes and controls as one feed.
 */
#ifndef FARSHORE_SESSION_SESSION_PROBES_H
#define FARSHORE_SESSION_SESSION_PROBES_H

#include "farshore/base/err.h"
#include "farshore/config/config_types.h"
#include "farshore/feeds/probe_feed.h"

/*
 * Open the feed of everything that is configured.
 *
 * Returns  ST_OK, also when nothing is configured (*out is NULL then); ST_NO_MEMORY,
 * ST_UNSUPPORTED.
 */
enum fs_status session_probes_open(struct probe_feed **out, struct ev_loop *loop,
                                   const struct config *config, struct event_sink sink,
                                   struct err *err);

#endif
