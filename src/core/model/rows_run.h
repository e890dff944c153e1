/*
 * rows_run.h - the rows of who changes the servers: runs, their steps, the lock's holder.
 *
 * Tables without a row for a state that was written before there were runs.
 */
#ifndef FARSHORE_CORE_ROWS_RUN_H
#define FARSHORE_CORE_ROWS_RUN_H

#include "farshore/core/view_run.h"
#include "rows.h"

struct run_step_row {
    char *id, *title, *text; /* id NULL: not told */
    enum act_step_state state;
    int64_t code, took_ns;
    struct since since; /* NEVER unknown */
};

/* One a place: the newest of it. */
struct run_row {
    char *run, *verb, *from, *to, *operator_name, *host, *text, *reason, *sentence;
    enum act_state state;
    bool is_here;
    int64_t steps_all;
    struct since since;
    int64_t heard_mono_ns; /* of one that is here: when this process told its state last */
    struct run_step_row *steps;
    uint32_t step_count, step_capacity;
};

/* None before the first word of the lock. */
struct holder_row {
    enum lock_state state;
    char *operator_name, *host, *run, *text;
    int64_t beat_mono_ns; /* NEVER unknown */
};

#endif
