/*
 * journal_state.h - a run's journal read back: what is done, what may be, what was never begun.
 *
 * Owner   journal_state_free() gives all of it back, texts too.
 * Thread  any.
 * Source  docs/FORMATS.md "Journal"
 */
#ifndef FARSHORE_ACTIONS_JOURNAL_STATE_H
#define FARSHORE_ACTIONS_JOURNAL_STATE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "farshore/actions/journal.h"

#define JOURNAL_HASH_BYTES 65

enum step_state {
    STEP_NOT_STARTED, /* no request was sent, or all were refused */
    STEP_UNSURE,      /* a request left, and nobody read back what came of it */
    STEP_DONE,
};
extern const struct name_table names_step_state; /* "NOT STARTED" "UNSURE" "DONE" */

enum run_state {
    RUN_UNFINISHED,
    RUN_DONE,
    RUN_STOPPED,
};

struct journal_value {
    const char *name, *json;
};

struct journal_step {
    struct plan_step plan; /* as the run began with it */
    enum step_state state;
    size_t sent, refused; /* requests that left; those that the servers refused */
    int64_t code;         /* of the last answer; 0 none */
    const char *text;     /* the last thing said of it; NULL nothing */
    struct journal_value values[PLAN_VALUES_MOST]; /* read at this step */
    size_t value_count;
};

struct journal_state {
    struct journal_head head;
    struct journal_step *steps;
    size_t step_count;
    enum run_state state;
    const char *text;    /* of its end; NULL none */
    int64_t begun_at_ns; /* UTC */
    int64_t last_at_ns;  /* of the last line */
    uint64_t epoch;      /* of the lock at the last request; 0 none */
    uint64_t lines;      /* whole ones */
    size_t good_bytes;   /* of them */
    size_t torn_bytes;   /* behind them: a line that was being written; nothing was sent for it */
    uint64_t
        broken_line; /* 0: none. The chain is broken there, and nothing behind it is believed */
    char chain[JOURNAL_HASH_BYTES]; /* of the last whole line */
    void *blocks;
};

/*
 * Read a journal. A file whose first line is not whole is a run that sent nothing: ST_NOT_FOUND.
 *
 * Behind a broken line anything may have been done: no step is NOT STARTED then, but UNSURE.
 *
 * Returns  ST_OK also for torn and broken ones; ST_NOT_FOUND; ST_CORRUPT for what is no journal;
 *          ST_IO; ST_NO_MEMORY.
 */
enum fs_status journal_read(const char *path, struct journal_state **out, struct err *err);

/* The same of a text in memory. */
enum fs_status journal_parse(const char *text, size_t length, struct journal_state **out,
                             struct err *err);

/*
 * Give a step of a resumed journal the state that reading back has shown, in the file and in
 * journal_taken_up(). text says why; STEP_NOT_STARTED takes none. Only before other threads use the journal.
 */
enum fs_status journal_settle(struct journal *journal, size_t index, enum step_state state,
                              const char *text, struct err *err);

void journal_state_free(struct journal_state *logged);

#endif
