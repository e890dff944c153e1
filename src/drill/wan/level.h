/*
 * level.h - measures one level of load or latency in a drill's lab, and the recovery from it.
 */
#ifndef FARSHORE_DRILL_LEVEL_H
#define FARSHORE_DRILL_LEVEL_H

#include "farshore/drill/drill.h"
#include "window.h"

/* The workload of all accounts together. */
struct level_writes {
    int64_t requested_per_s;
    int64_t achieved_per_s; /* acknowledged; DRILL_UNKNOWN if a worker did not report */
    int64_t failed;         /* sends that got an error, or no answer in time; likewise */
};

struct level {
    struct window window;
    struct level_writes writes;
};

/* Compare two outputs of `lab status --json`. Pure. */
struct level_writes level_writes_between(struct json_span before, struct json_span after);

/* Make level_watch() work: from now on, every line of the watch goes into both windows. */
struct level_feed {
    struct window whole;    /* of the whole drill */
    struct window *current; /* NULL between levels */
};

void level_feed_start(struct drill *drill, struct level_feed *feed);

/*
 * Watch until an unbroken run of status lines has lasted for length_ns. If the machine allows no
 * such run within a minute, it returns ST_OK too, and the window's longest_run_ns shows that.
 */
enum fs_status level_watch(struct drill *drill, struct level_feed *feed, int64_t length_ns,
                           struct level *out, struct err *err);

/*
 * Wait until the lab is healthy and the mirrors have every message that the origins have now.
 * took_ns may be NULL.
 */
enum fs_status level_await_recovery(struct drill *drill, int64_t *took_ns, struct err *err);

/* The last phase of both drills: nothing is missing in the origins or in the mirrors. */
enum fs_status level_count_messages(struct drill *drill, struct drill_phase *phase,
                                    struct err *err);

#endif
