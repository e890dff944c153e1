/*
 * verify.h - is a recording what its recorder wrote?
 *
 * Source  docs/develop/stored-formats.md "Recording".
 */
#ifndef FARSHORE_RECORD_VERIFY_H
#define FARSHORE_RECORD_VERIFY_H

#include <stdint.h>

#include "farshore/base/err.h"
#include "farshore/record/recording.h"

enum recording_verdict {
    RECORDING_INTACT,
    RECORDING_TORN,   /* only the last frame has no end */
    RECORDING_BROKEN, /* broken chain, damaged or missing frames, or a wrong index */
    RECORDING_NONE,   /* not a recording */
};

struct recording_report {
    enum recording_verdict verdict;
    uint64_t frames;
    uint64_t bad_frames;
    uint64_t missing_frames; /* by their numbers */
    uint64_t chain_breaks;
    uint64_t events;
    uint64_t lost_events; /* dropped by the recorder; not file damage */
    uint64_t bytes;       /* of the file */
    uint64_t torn_bytes;  /* after the last complete flush */
    int64_t first_at_ns, last_at_ns;
    uint64_t problems;
    char problem[RECORDING_PROBLEMS][160];
    char last_sha256[65]; /* of the last whole frame, for an auditor */
};

/*
 * Read the whole file and recompute every hash.
 *
 * Returns ST_OK with the report, whatever its verdict; ST_IO, ST_NO_MEMORY.
 */
enum fs_status recording_verify(const char *path, struct recording_report *report, struct err *err);

/*
 * The same, but of each frame only its hash and its head: a day takes less than a second.
 *
 * Finds every byte of a frame that was changed since its entry was written. Lines are not read:
 * counts are those of the entries, and what the recorder lost is not counted.
 */
enum fs_status recording_verify_hashes(const char *path, struct recording_report *report,
                                       struct err *err);

#endif
