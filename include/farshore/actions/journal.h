/*
 * journal.h - a run's write-ahead log: each request is on disk before it is sent, its result after.
 *
 * Each run has one file, FOLDER/RUN.jsonl, mode 0600, with one JSON object per line and a hash
 * chain over the lines. A request may be sent only after journal_intent() has returned ST_OK.
 * However the process ends, the file therefore shows whether each step is done, not started, or
 * possibly applied.
 *
 * Thread  any number of threads may write. The file is locked against other processes.
 * Source  docs/develop/stored-formats.md "Journal"
 */
#ifndef FARSHORE_ACTIONS_JOURNAL_H
#define FARSHORE_ACTIONS_JOURNAL_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/base/err.h"
#include "farshore/core/formats/names.h"
#include "farshore/core/plan/plan_step.h"

#define JOURNAL_RUN_BYTES 64 /* "20261123T031244Z-failover-9f3a" */

/* The result of a request or a step. */
enum outcome {
    OUTCOME_OK,
    OUTCOME_REFUSED, /* rejected: nothing changed */
    OUTCOME_UNKNOWN, /* no reply: it may have been applied, or may be later; read to find out */
};
extern const struct name_table names_outcome; /* "OK" "REFUSED" "UNKNOWN" */

/* Who runs what. Absent members are NULL; `run` and `verb` must be there. */
struct journal_head {
    const char *run, *verb, *from, *to;
    const char *hash;     /* of the plan */
    const char *sentence; /* the typed confirmation phrase */
    const char *
        accepted; /* the reasons that its waivers cover (core/guards/guard_accepted.h); not cleaned */
    const char *risks;     /* the findings that failover.accept covered, one on each line */
    const char *reason;    /* the operator's reason for the run */
    const char *death;     /* --assert-death's reason */
    const char *operator_, /* the user name that the servers report, else the OS user */
        *host;
    const char *cluster; /* of the servers: docs/develop/stored-formats.md; NULL if unknown */
    const char *copy;    /* JOURNAL_COPY_AWAITED; NULL in the journals of older versions */
    /* As planned (plan_outcome.h), for the process that ends the run. */
    const char *outcome, *outcome_counts;
};

/* No custom step of the run starts before the journal's copy has its intent. */
#define JOURNAL_COPY_AWAITED "awaited"

struct journal_request {
    const char *step;    /* step id */
    const char *region;  /* of the connection used */
    const char *subject; /* exactly as sent */
    const char *body;    /* exactly as sent, UTF-8; NULL if empty */
    uint64_t epoch;      /* of the lock */
};

struct journal_answer {
    enum outcome outcome;
    int64_t code; /* the server's err_code; 0 if none */
    const char *text;
    int64_t took_ns;
    const char *counts; /* the numbers of the text (outcome_counts.h); NULL none */
};

struct journal;
struct journal_state;

/* Build a run id from the time (UTC), the verb and 16 random bits. */
void journal_make_run(char out[JOURNAL_RUN_BYTES], int64_t at_ns, const char *verb,
                      unsigned random);

/*
 * Create a run's journal. All of its steps are on disk when this returns.
 *
 * folder   created with mode 0700 if it is missing.
 * Returns  ST_OK; ST_INVALID if the run id is not a valid file name or the verb is missing; ST_IO
 *          (disk full, no permission), and then no request may be sent.
 */
enum fs_status journal_begin(struct journal **out, const char *folder,
                             const struct journal_head *head, const struct plan_step *steps,
                             size_t step_count, struct err *err);

/*
 * Reopen the journal of an interrupted run. A torn last line is cut off, and a new line records
 * that.
 *
 * who      only operator_, host and reason are used.
 * Returns  ST_OK; ST_REFUSED if another process has it open; ST_CORRUPT if it is damaged before its
 *          end; ST_INVALID if the run has ended; ST_IO, ST_NOT_FOUND, ST_NO_MEMORY.
 */
enum fs_status journal_resume(struct journal **out, const char *path,
                              const struct journal_head *who, struct err *err);

/* The content at the time of journal_resume(), owned by the journal; NULL for a new journal. Prefer
 * this to an earlier journal_read(): another process could still write until the resume. */
const struct journal_state *journal_taken_up(const struct journal *journal);

/* Journal and sync a request; send it only on ST_OK. *number is for journal_answer(). */
enum fs_status journal_intent(struct journal *journal, const struct journal_request *request,
                              uint64_t *number, struct err *err);

/* Journal the reply to a request. After a write error, every later intent fails. */
enum fs_status journal_answer(struct journal *journal, uint64_t number,
                              const struct journal_answer *answer, struct err *err);

#define JOURNAL_UNDONE "undone" /* marks an undone step, which counts as not started */

/* Journal a named value that a step has read. json is one JSON value. */
enum fs_status journal_value(struct journal *journal, const char *step, const char *name,
                             const char *json, struct err *err);

/* Journal a step's verified result. A step that was already satisfied is OK without a request. */
enum fs_status journal_outcome(struct journal *journal, const char *step,
                               const struct journal_answer *outcome, struct err *err);

/* End the run, as done or permanently stopped; counts may be NULL. Nothing can be written afterwards. */
enum fs_status journal_end(struct journal *journal, bool is_done, const char *text,
                           const char *counts, struct err *err);

/* The error that blocks further writes; NULL if there is none. */
const char *journal_error(struct journal *journal);
const char *journal_path(const struct journal *journal);

/* Close the file; without journal_end() the run stays unfinished. NULL is fine. */
void journal_close(struct journal *journal);
DEFINE_AUTO(journal_close, struct journal *)

/* Journal the outcome of a step by its status and error, and return that status. */
enum fs_status journal_status(struct journal *journal, const char *step, enum fs_status status,
                              const struct err *err);

#endif
