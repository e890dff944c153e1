/*
 * moment.h - a place in a recording as people type it: "03:12", "-5m", "2026-11-23T03:12:44Z".
 */
#ifndef FARSHORE_BASE_MOMENT_H
#define FARSHORE_BASE_MOMENT_H

#include <stdint.h>

#include "farshore/base/err.h"

/* The recording's first and last time, and the current position. UTC nanoseconds. */
struct moment_range {
    int64_t first_at_ns, last_at_ns, here_at_ns;
};

struct moment {
    bool is_offset; /* ns counts from here; else it is a time, UTC */
    int64_t ns;
};

/*
 * Parse "start", "end"; an offset from the current position ("-5m", "+90s"); a time of day
 * ("03:12", "3:12:44": the nearest within the range); or RFC 3339, where the T may be a space and
 * seconds and zone (UTC) are optional.
 *
 * A time without seconds matches its whole minute, and is clamped to the start of the range. The
 * caller must clamp offsets.
 *
 * Returns ST_OK, or ST_INVALID: err gives the expected forms or the range, but not the text.
 */
enum fs_status moment_parse(const char *text, const struct moment_range *range, struct moment *out,
                            struct err *err);

#endif
