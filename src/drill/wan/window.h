/*
 * window.h - a summary of every line that `farshore status --watch --json` printed over some time.
 *
 * Pure: all times come from the lines. A figure that no line had is DRILL_UNKNOWN.
 */
#ifndef FARSHORE_DRILL_WINDOW_H
#define FARSHORE_DRILL_WINDOW_H

#include "farshore/core/util/json_decode.h"
#include "farshore/drill/report.h"

#define WINDOW_SAMPLES 256

/* The lag of all mirrors: the sum in messages, and the longest in time. */
struct window_sample {
    int64_t at_ns, lag_msgs, lag_ns;
};

struct window {
    int64_t lines, down_lines; /* down_lines: some region was DOWN */
    int64_t first_ns, last_ns; /* UTC */

    /* A pause of the watch, or a BLIND verdict, restarts the hold and so ends an unbroken run. */
    int64_t run_began_ns, longest_run_ns;

    int64_t max_lag_msgs, max_lag_ns, max_rpo_ns;
    int64_t rtt_ns; /* the longest gateway round trip in the last line */

    bool has_lost_quorum, has_unknown_quorum;
    int64_t worst_exit_code;
    char worst_summary[DRILL_CELL_BYTES];

    /* Each state that occurred, in the order of first appearance: "OK, DEGRADED". */
    char verdicts[DRILL_CELL_BYTES], links[DRILL_CELL_BYTES];
    char mirrors[DRILL_CELL_BYTES], probes[DRILL_CELL_BYTES];

    struct window_sample samples[WINDOW_SAMPLES]; /* of the first minute, at least */
    size_t sample_count;
};

void window_init(struct window *window);

/* A line without a time is ignored. */
void window_add(struct window *window, struct json_span status);

/*
 * How many of the messages that the origins had in the status `mark` the mirrors lack in `now`,
 * for streams that start at sequence 1 and delete nothing. DRILL_UNKNOWN if a figure is absent.
 */
int64_t window_mirrors_missing(struct json_span mark, struct json_span now);

/* Is every region OK, every link UP and every mirror CAUGHT UP, and is there a meta quorum? */
bool window_is_recovered(struct json_span status);

#endif
