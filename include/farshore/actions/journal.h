/*
 * journal.h - what a run is about to do, and what came of it, on disk before and after each request.
 *
 * One file a run: FOLDER/RUN.jsonl, mode 0600, one JSON object a line, each with the hash of all
 * before it. A request may only leave once journal_intent() returned ST_OK: then its line is on the
 * disk. So whoever reads the file later knows of each step whether it is done, never begun, or
 * perhaps made, however the process ended.
 *
 * Thread  any number of threads may write. Two processes cannot: the file is locked.
 * Source  docs/FORMATS.md "Journal"
 */
#ifndef FARSHORE_ACTIONS_JOURNAL_H
#define FARSHORE_ACTIONS_JOURNAL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "farshore/base/err.h"
#include "farshore/core/names.h"
#include "farshore/core/plan_step.h"

#define JOURNAL_RUN_BYTES 64 /* "20261123T031244Z-failover-9f3a" */

/* What came of a request, and of a step. */
enum outcome {
    OUTCOME_OK,
    OUTCOME_REFUSED, /* the server said no: nothing changed */
    OUTCOME_UNKNOWN, /* no answer: it may be made, or still be made. Only reading settles it */
};
extern const struct name_table names_outcome; /* "OK" "REFUSED" "UNKNOWN" */

/* Who runs what. Absent members are NULL; `run` and `verb` must be there. */
struct journal_head {
    const char *run, *verb, *from, *to;
    const char *hash;     /* of the plan */
    const char *sentence; /* that confirmed it */
    const char
        *accepted; /* the reasons that its waivers cover (core/guard_accepted.h); not cleaned */
    const char *reason;    /* why the operator does it */
    const char *death;     /* --assert-death's reason */
    const char *operator_, /* who the servers say we are, else the system's user */
        *host;
    const char *cluster; /* of the servers: docs/FORMATS.md "Journal"; NULL unknown */
    const char *copy;    /* JOURNAL_COPY_AWAITED; NULL in the journals of older versions */
};

/* No custom step of the run starts before the journal's copy has its intent. */
#define JOURNAL_COPY_AWAITED "awaited"

struct journal_request {
    const char *step;    /* its id */
    const char *region;  /* by whose connection */
    const char *subject; /* as it leaves */
    const char *body;    /* as it leaves: UTF-8; NULL empty */
    uint64_t epoch;      /* of the lock */
};

struct journal_answer {
    enum outcome outcome;
    int64_t code; /* the server's err_code; 0 none */
    const char *text;
    int64_t took_ns;
};

struct journal;
struct journal_state;

/* Make a run's id of GUARDS.md from the time (UTC), the verb and 16 random bits. */
void journal_make_run(char out[JOURNAL_RUN_BYTES], int64_t at_ns, const char *verb,
                      unsigned random);

/*
 * Begin a run's journal: all of its steps are on the disk when this returns.
 *
 * folder  made with mode 0700 where it is missing.
 * Returns  ST_OK; ST_INVALID for a run's id that is no file's name, or without verb; ST_IO with the
 *          cause (no room, no right to write): then nothing may be sent.
 */
enum fs_status journal_begin(struct journal **out, const char *folder,
                             const struct journal_head *head, const struct plan_step *steps,
                             size_t step_count, struct err *err);

/*
 * Go on with a run that was interrupted. What was torn at the end is cut off, and said in a line.
 *
 * who  run, verb and the like are ignored: only operator_, host and reason are written.
 * Returns  ST_OK; ST_REFUSED when another process writes it; ST_CORRUPT when it is damaged before
 *          its end; ST_INVALID when the run has ended; ST_IO, ST_NOT_FOUND, ST_NO_MEMORY.
 */
enum fs_status journal_resume(struct journal **out, const char *path,
                              const struct journal_head *who, struct err *err);

/*
 * What stood in it when it was resumed; lives as long as the journal. An earlier reading may be old:
 * until then another process could write. NULL: it was begun, not resumed.
 */
const struct journal_state *journal_taken_up(const struct journal *journal);

/*
 * Write down a request and wait until the disk has it. Unless ST_OK it must not be sent.
 *
 * number  for journal_answer().
 */
enum fs_status journal_intent(struct journal *journal, const struct journal_request *request,
                              uint64_t *number, struct err *err);

/* What the servers said to it. A failure is kept: no intent is taken any more. */
enum fs_status journal_answer(struct journal *journal, uint64_t number,
                              const struct journal_answer *answer, struct err *err);

#define JOURNAL_UNDONE                                                                             \
    "undone" /* the value of a step that was taken back: it counts as never made */

/* A named value as it was read at its step; json is one JSON value. */
enum fs_status journal_value(struct journal *journal, const char *step, const char *name,
                             const char *json, struct err *err);

/* What came of a step, after reading back. OK may come without any request: it was so already. */
enum fs_status journal_outcome(struct journal *journal, const char *step,
                               const struct journal_answer *outcome, struct err *err);

/* The run's end: done, or stopped for good. Nothing can be written behind it. */
enum fs_status journal_end(struct journal *journal, bool is_done, const char *text,
                           struct err *err);

/* Why nothing can be written any more; NULL when it can. */
const char *journal_error(struct journal *journal);
const char *journal_path(const struct journal *journal);

/* Close the file; without journal_end() the run stays unfinished. NULL is fine. */
void journal_close(struct journal *journal);

#endif
