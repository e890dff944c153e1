/*
 * session_preview.h - keep the model's preview (core/advice/preview.h) up to date. Thread: the loop's.
 */
#ifndef FARSHORE_SESSION_SESSION_PREVIEW_H
#define FARSHORE_SESSION_SESSION_PREVIEW_H

#include "farshore/config/config_types.h"
#include "farshore/core/advice/preview.h"
#include "farshore/session/bus.h"

struct loop_queue;
struct worker;

/* Zero-initialise, and set `bus` and `config`. */
struct session_preview {
    struct bus *bus;
    const struct config *config;
    char command[ADVICE_BYTES]; /* that was checked last */
    struct preview published;
    uint64_t changes;           /* model_changes() when the command was chosen */
    int64_t choose_ns, plan_ns; /* monotonic: when to choose and to plan again */
    struct worker *worker;      /* NULL if idle; a running one owns the next four */
    const struct model *copy;
    struct preview found;
    bool is_quick;      /* the last plan of `command` was */
    int64_t cost_ns;    /* that plan's CPU time */
    int64_t started_ns; /* monotonic */
};

/* Call it after each tick. A slow plan is made on a worker, whose result comes through the loop queue. */
void session_preview_update(struct session_preview *self, struct loop_queue *loop_queue);

/* Check NEXT's command now, on the calling thread. */
void session_preview_check(struct session_preview *self);

/* Wait for the worker. Call it after the loop queue was stopped. */
void session_preview_end(struct session_preview *self);

#endif
