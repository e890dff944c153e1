/*
 * verify_screens.h - does a recording replay exactly as its console looked?
 */
#ifndef FARSHORE_REPLAY_VERIFY_SCREENS_H
#define FARSHORE_REPLAY_VERIFY_SCREENS_H

#include <stdint.h>

#include "farshore/base/err.h"

#define SCREENS_GAPS 8        /* distinct reasons that are counted */
#define SCREENS_DIFFERENCES 5 /* differences whose time is reported */

struct screens_gap {
    char why[96];
    uint64_t count;
};

struct screens_report {
    uint64_t same, different;               /* frames of the terminal, drawn again */
    uint64_t states_same, states_different; /* snapshots against the fold of all events before */
    int64_t different_at_ns[SCREENS_DIFFERENCES];
    struct screens_gap gaps[SCREENS_GAPS]; /* frames that could not be compared, by reason */
    uint64_t gap_count;                    /* of all reasons */
};

/*
 * Fold all events of a recording, draw each frame that left for the terminal again, and compare.
 *
 * Returns  ST_OK with the report, whatever it says; ST_INVALID for no recording; ST_IO,
 *          ST_NO_MEMORY.
 */
enum fs_status screens_verify(const char *path, struct screens_report *report, struct err *err);

#endif
