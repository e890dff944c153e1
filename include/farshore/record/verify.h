/*
 * verify.h - is a recording what its recorder wrote?
 *
 * Source  docs/FORMATS.md "Recording".
 */
#ifndef FARSHORE_RECORD_VERIFY_H
#define FARSHORE_RECORD_VERIFY_H

#include <stdint.h>

#include "farshore/base/err.h"
#include "farshore/record/recording.h"

enum recording_verdict {
    RECORDING_INTACT,
    RECORDING_TORN,   /* only the last frame has no end */
    RECORDING_BROKEN, /* chain broken, frames damaged or missing, or an index that lies */
    RECORDING_NONE,   /* not a recording */
};

struct recording_report {
    enum recording_verdict verdict;
    uint64_t frames;
    uint64_t bad_frames;
    uint64_t missing_frames; /* by their numbers */
    uint64_t chain_breaks;
    uint64_t events;
    uint64_t lost_events; /* that the recorder itself said it lost; no damage of the file */
    uint64_t bytes;       /* of the file */
    uint64_t torn_bytes;  /* behind the last flush that is whole */
    int64_t first_at_ns, last_at_ns;
    uint64_t problems;
    char problem[RECORDING_PROBLEMS][160];
    char last_sha256[65]; /* of the last whole frame: what an outsider can note down */
};

/*
 * Read all of a file, and compute every hash anew.
 *
 * Returns  ST_OK with the report, whatever it says; ST_IO, ST_NO_MEMORY.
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
