/*
 * drill_journal.h - when, and in which order, a run's journal has the lines of some steps.
 *
 * These functions take the journal's text, which the run may still be writing. They ignore a line
 * that is not complete.
 */
#ifndef FARSHORE_DRILL_DRILL_JOURNAL_H
#define FARSHORE_DRILL_DRILL_JOURNAL_H

#include <stdint.h>

#include "farshore/base/err.h"
#include "farshore/base/strbuf.h"

#define DRILL_STEP_REFRESH "kube-refresh."
#define DRILL_STEP_SCALE "kube-scale."
#define DRILL_STEP_READY "kube-ready."
#define DRILL_STEP_FLIP "flip."

/* Both members are 0 if there is no such line. */
struct drill_line {
    uint64_t number;
    int64_t at_ns; /* UTC */
};

struct drill_lines {
    uint64_t count;
    struct drill_line first, last;
};

/* Append the file to out. */
enum fs_status drill_journal_read(const char *path, struct strbuf *out, struct err *err);

/* The requests of the steps whose id has this prefix, after the line with the number `after`. */
struct drill_lines drill_journal_sent(const char *journal, const char *prefix, uint64_t after);

/* Likewise, the outcomes that are OK. */
struct drill_lines drill_journal_done(const char *journal, const char *prefix, uint64_t after);

/* The number of the last line. */
uint64_t drill_journal_length(const char *journal);

/*
 * Were `secrets` ExternalSecrets refreshed by requests after the line `rotated`, and did the last refresh
 * end before the first request to change DNS? If not, err says what the journal shows instead.
 */
enum fs_status drill_journal_check_refresh(const char *journal, uint64_t rotated, uint64_t secrets,
                                           struct err *err);

#endif
