/*
 * rows_probe.h - the rows of probes, write probes and changed verdicts.
 */
#ifndef FARSHORE_CORE_ROWS_PROBE_H
#define FARSHORE_CORE_ROWS_PROBE_H

#include "farshore/core/witness.h"
#include "rows.h"

#define PROBES_MOST 256
#define WRITES_MOST 1024
#define TRANSITIONS 32
#define TRANSITION_BYTES 4096
#define TRANSITION_TAIL_BYTES 24 /* room for what says that not all fit */

struct probe_row {
    char *name;
    uint32_t region; /* ROW_NONE: a control */
    enum probe_kind kind;
    char *target, *pin;
    bool is_third_party;
    int64_t interval_ns;
    enum probe_result result;
    int64_t status, rtt_ns;
    char *detail;
    int64_t mono_ns;      /* of the last result; NEVER */
    int64_t life_mono_ns; /* of the last sign of life; NEVER */
};

struct write_row {
    uint32_t via; /* region */
    char *subject;
    enum write_result result;
    char *stream, *detail;
    int64_t code, rtt_ns;
    int64_t mono_ns;       /* of the last result; NEVER */
    uint32_t owner_region; /* where the stream is that answered last; ROW_NONE not known */
    char *account_key;     /* NULL: not established */
};

/* When mirrors in one region last heard their origins in another. */
struct contact {
    int64_t report_mono_ns;  /* when they last said so; NEVER */
    int64_t contact_mono_ns; /* NEVER */
};
#define CONTACT_REGIONS 16

struct transition_row {
    uint32_t region;
    enum verdict before, after;
    enum confidence confidence;
    int64_t at_ns, before_for_ns;
    char inputs[TRANSITION_BYTES];
};

#endif
