/*
 * session_recorder.h - records what a session's bus carries, and says how that fares.
 *
 * Thread  loop thread only.   Owner  the session.
 */
#ifndef FARSHORE_SESSION_SESSION_RECORDER_H
#define FARSHORE_SESSION_SESSION_RECORDER_H

#include <stdbool.h>
#include <stddef.h>

#include "config/config_types.h"
#include "farshore/base/err.h"
#include "session/bus/bus.h"

struct session_recorder;

struct session_recorder_options {
    const struct config *config;
    struct bus *bus;  /* nothing was put on it yet */
    const char *mode; /* of EVT_START; in the file's name */
    const char *host;
    const char *file; /* exactly this one; NULL: a new one in the configuration's folder */
};

/*
 * Record everything from the next event on.
 *
 * A folder that cannot be written is no failure: it is tried again, and EVT_RECORDER says so.
 *
 * Returns  ST_OK, ST_NO_MEMORY or ST_IO.
 */
enum fs_status session_recorder_open(const struct session_recorder_options *options,
                                     struct session_recorder **out, struct err *err);

/* Put an EVT_RECORDER on the bus when there is news of the recording. NULL is fine. */
void session_recorder_watch(struct session_recorder *recorder);

/* The file that is written now; false while there is none. NULL is fine. */
bool session_recorder_path(struct session_recorder *recorder, char *out, size_t out_bytes);

/* Is everything kept now? why says what is not; NULL: there is no recorder. */
bool session_recorder_is_sound(struct session_recorder *recorder, char *why, size_t why_bytes);

/*
 * Write and sync what waits, for 3 s at most; nothing may be put on the bus any more.
 *
 * Returns  ST_OK, also for NULL; else what was lost.
 */
enum fs_status session_recorder_close(struct session_recorder *recorder, struct err *err);

#endif
