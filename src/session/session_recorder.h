/*
 * session_recorder.h - record a session's events, and report the recorder's health.
 *
 * Thread: loop thread only. Owner: the session.
 */
#ifndef FARSHORE_SESSION_SESSION_RECORDER_H
#define FARSHORE_SESSION_SESSION_RECORDER_H

#include <stddef.h>

#include "farshore/base/err.h"
#include "farshore/config/config_types.h"
#include "farshore/session/bus.h"

struct session_recorder;

struct session_recorder_options {
    const struct config *config;
    struct bus *bus;  /* must not have carried an event yet */
    const char *mode; /* as in EVT_START; part of the file's name */
    const char *host;
    const char *file; /* NULL: a new file in the configured folder */
};

/*
 * Record everything from the next event on. An unwritable folder is not a failure here: it is
 * retried, and reported by EVT_RECORDER.
 *
 * Returns ST_OK, ST_NO_MEMORY or ST_IO.
 */
enum fs_status session_recorder_open(const struct session_recorder_options *options,
                                     struct session_recorder **out, struct err *err);

/* Publish an EVT_RECORDER if the recorder's state has changed. Accepts NULL. */
void session_recorder_watch(struct session_recorder *recorder);

/* The path of the current recording; false if there is none. Accepts NULL. */
bool session_recorder_path(struct session_recorder *recorder, char *out, size_t out_bytes);

/* True until the first file has been created, or has failed. Accepts NULL. */
bool session_recorder_is_starting(struct session_recorder *recorder);

/* True if events are being recorded; else `why` has the reason. NULL means --no-record. */
bool session_recorder_is_sound(struct session_recorder *recorder, char *why, size_t why_bytes);

/*
 * Flush and sync pending events, for at most 3 s. No event may be put on the bus afterwards.
 *
 * Returns ST_OK, also for NULL; else err says what was lost.
 */
enum fs_status session_recorder_close(struct session_recorder *recorder, struct err *err);

#endif
