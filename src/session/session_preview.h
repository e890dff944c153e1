/*
 * session_preview.h - keep the model's preview (core/preview.h) up to date. Thread: the loop's.
 */
#ifndef FARSHORE_SESSION_SESSION_PREVIEW_H
#define FARSHORE_SESSION_SESSION_PREVIEW_H

#include "config/config_types.h"
#include "farshore/core/preview.h"
#include "session/bus/bus.h"

/* Zero-initialise. */
struct session_preview {
    char command[ADVICE_BYTES]; /* that was checked last */
    struct preview published;
    uint64_t changes;           /* model_changes() when the command was chosen */
    int64_t choose_ns, plan_ns; /* monotonic: when to choose and to plan again */
};

/* Call it after each tick. is_forced skips the pauses. */
void session_preview_update(struct session_preview *self, struct bus *bus,
                            const struct config *config, bool is_forced);

#endif
