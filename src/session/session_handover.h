/*
 * session_handover.h - what the newest recording on this machine knows, where no observer can tell.
 *
 * A console that was closed a minute ago saw the region that is silent now. Thread: the loop's.
 */
#ifndef FARSHORE_SESSION_SESSION_HANDOVER_H
#define FARSHORE_SESSION_SESSION_HANDOVER_H

#include "config/config_types.h"
#include "farshore/base/err.h"
#include "farshore/core/event.h"
#include "farshore/core/model.h"
#include "farshore/net/bridge.h"

struct session_past;

/* All of it outlives it. */
struct session_past_options {
    struct bridge *bridge;
    struct event_sink sink; /* gets what was known, with its age */
    const struct model *model;
    const struct config *config;
};

enum fs_status session_past_start(struct session_past **out,
                                  const struct session_past_options *options, struct err *err);

/*
 * On each tick, once it is known what an observer tells: look whether a region is silent that this
 * session never heard, and no observer spoke. Then, once, the newest recording is read, on a thread
 * of its own. NULL is fine.
 */
void session_past_look(struct session_past *past);

/*
 * After bridge_stop(); NULL is fine. ST_TIMEOUT: the thread hangs in a folder and is left behind; it and
 * the bridge are in use until the process ends.
 */
enum fs_status session_past_close(struct session_past *past, int wait_ms);

#endif
