/*
 * rows_probe.h - the rows of probes and write probes.
 */
#ifndef FARSHORE_CORE_ROWS_PROBE_H
#define FARSHORE_CORE_ROWS_PROBE_H

#include "rows.h"

#define PROBES_MOST 256
#define WRITES_MOST 1024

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
    int64_t mono_ns;         /* of the last result; NEVER */
    uint32_t owner_region;   /* where the stream is that answered last; ROW_NONE not known */
    char *account_key;       /* NULL: not established */
    int64_t failing_mono_ns; /* since when, while write_has_failed() */
};

/* Did the probe reach its region, and no leader that accepts writes? */
static inline bool write_has_failed(const struct write_row *row)
{
    return row->result == WRITE_NO_RESPONDERS || row->result == WRITE_TIMEOUT ||
           row->result == WRITE_ERROR;
}

#endif
