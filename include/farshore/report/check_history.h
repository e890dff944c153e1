/*
 * check_history.h - what a series of readiness checks has confirmed. No I/O and no clock.
 */
#ifndef FARSHORE_REPORT_CHECK_HISTORY_H
#define FARSHORE_REPORT_CHECK_HISTORY_H

#include "farshore/core/guards/readiness.h"

struct confirmed_check {
    const char *id; /* static */
    enum ready_result result;
    bool is_effect; /* another check may name the cause */
    bool is_unchecked;
    char consequence[256], detail[512]; /* of a result other than GO */
};

/* Zero-initialise. A check keeps its row for good. */
struct check_history {
    struct confirmed_check rows[READY_CHECKS_MOST];
    size_t count;
    bool is_known;        /* false while the first report's problems are unconfirmed */
    bool has_unconfirmed; /* a problem of the last report */
    struct ready_report
        last; /* ready_report_end() frees it, and makes a confirmation begin again */
};

/* Takes over the report. Returns true if it has a problem that the next report must confirm. */
bool check_history_add(struct check_history *history, struct ready_report *report);

#endif
