/*
 * drill_session.h - run the drills of one command line, each in its own folder and lab.
 */
#ifndef FARSHORE_DRILL_DRILL_SESSION_H
#define FARSHORE_DRILL_DRILL_SESSION_H

#include "farshore/drill/drill.h"
#include "farshore/drill/suite.h"

#define DRILL_KINDS BASELINE_DRILLS

struct drill_session {
    const struct drill_kind *kinds[DRILL_KINDS]; /* one for each entry of the suite */
    struct drill_suite suite;
    struct drill_settings settings;
    const char *dir; /* --dir, or NULL for a temporary folder */
    char folder[DRILL_PATH_BYTES];
};

/*
 * Create the folder, and fork. The parent only waits, and stops the lab if the child is killed; the
 * child gets SIGTERM if the parent is killed.
 *
 * Returns  true in the process that must call drill_session_run(). Else *code is the exit code.
 */
bool drill_session_begin(struct drill_session *session, int *code);

/* Run the drills and fill the suite. Returns the exit code. */
int drill_session_run(struct drill_session *session);

#endif
