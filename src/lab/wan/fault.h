/*
 * fault.h - parse the arguments of `lab fault`. Pure.
 */
#ifndef FARSHORE_LAB_FAULT_H
#define FARSHORE_LAB_FAULT_H

#include <stdint.h>

#include "farshore/base/err.h"
#include "lab/env/layout.h"

#define FAULT_RATE_MAX 100000 /* messages a second, also for `lab up --rate` */

enum fault_kind {
    FAULT_KILL,
    FAULT_TERM,
    FAULT_STOP,
    FAULT_CONT,
    FAULT_START,
    FAULT_REBUILD,
    FAULT_CUT,
    FAULT_STALL,
    FAULT_HEAL,
    FAULT_DELAY,
    FAULT_BANDWIDTH,
    FAULT_APP,
    FAULT_CONTROL,
    FAULT_DISK,
    FAULT_RATE,
    FAULT_SLOW,
    FAULT_LOSE,
};

enum fault_mode {
    FAULT_MODE_OK,  /* also up; and `lose quorum`, which leaves the application alone */
    FAULT_MODE_503, /* also `lose nats` */
    FAULT_MODE_DOWN,
    FAULT_MODE_FULL,
};

struct fault {
    enum fault_kind kind;
    int region;  /* kill … rebuild, app, disk */
    int node;    /* kill … rebuild: -1 for the whole region */
    int place_a; /* cut … bandwidth */
    int place_b;
    int64_t value; /* milliseconds, bytes a second or messages a second */
    enum fault_mode mode;
    bool has_new_names; /* rebuild: the verb was `replace` */
};

/*
 * Parse the words after `lab fault`. ST_INVALID says what is wrong, with the nearest valid name.
 * Thread: any.
 */
enum fs_status fault_parse(const struct lab_layout *layout, int count, const char *const *words,
                           struct fault *out, struct err *err);

/* The verbs, NULL-terminated. */
const char *const *fault_verbs(void);

#endif
