/*
 * journal_state.h - a parsed journal: which steps are done, possibly applied, or not started.
 *
 * Owner   journal_state_free() frees everything, including the strings.
 * Thread  any.
 * Source  docs/develop/stored-formats.md "Journal"
 */
#ifndef FARSHORE_ACTIONS_JOURNAL_STATE_H
#define FARSHORE_ACTIONS_JOURNAL_STATE_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/actions/journal.h"

#define JOURNAL_HASH_BYTES 65

enum step_state {
    STEP_NOT_STARTED, /* no request was sent, or all were refused */
    STEP_UNSURE,      /* a request was sent, and its effect was never verified */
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
    struct plan_step plan; /* as planned when the run began */
    enum step_state state;
    size_t failures;              /* outcomes that were not OK, since the last that was */
    size_t sent, refused;         /* requests sent, and how many of them were refused */
    int64_t code;                 /* of the last answer; 0 if none */
    int64_t took_ms, ended_at_ns; /* of the last outcome; 0 if none */
    int64_t undone_at_ns;         /* of the last rollback; 0 if none */
    const char *text;             /* the last message about the step; NULL if none */
    const char *counts;           /* of the last outcome (outcome_counts.h); NULL if none */
    struct journal_value values[PLAN_VALUES_MOST]; /* read at this step */
    size_t value_count;
};

struct journal_state {
    struct journal_head head;
    struct journal_step *steps;
    size_t step_count;
    enum run_state state;
    const char *text;     /* the message of the end line; NULL if none */
    const char *counts;   /* its numbers; NULL if none */
    int64_t begun_at_ns;  /* UTC */
    int64_t last_at_ns;   /* of the last line */
    uint64_t epoch;       /* of the lock at the last request; 0 if none */
    uint64_t lines;       /* complete lines */
    size_t good_bytes;    /* size of the complete lines */
    size_t torn_bytes;    /* size of an incomplete last line; no request was sent for it */
    uint64_t broken_line; /* where the hash chain breaks, 0 if intact; the rest is ignored */
    char chain[JOURNAL_HASH_BYTES]; /* hash of the last complete line */
    void *blocks;
};

/*
 * Read a journal. If its hash chain is broken, anything may have happened after the break, so steps
 * that would be NOT STARTED are UNSURE.
 *
 * Returns  ST_OK, also if it is torn or broken; ST_NOT_FOUND, also if the first line is incomplete
 *          (the run sent nothing); ST_CORRUPT if it is not a journal; ST_IO; ST_NO_MEMORY.
 */
enum fs_status journal_read(const char *path, struct journal_state **out, struct err *err);

/* As journal_read(), from memory. */
enum fs_status journal_parse(const char *text, size_t length, struct journal_state **out,
                             struct err *err);

/* Give a step of a resumed journal the state that reading back has shown, in the file and in
 * journal_taken_up(). text says why; STEP_NOT_STARTED takes none. Only before other threads use the
 * journal. */
enum fs_status journal_settle(struct journal *journal, size_t index, enum step_state state,
                              const char *text, struct err *err);

void journal_state_free(struct journal_state *logged);
DEFINE_AUTO(journal_state_free, struct journal_state *)

#endif
