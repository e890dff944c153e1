/*
 * orphans_impl.h - one turn of `farshore orphans`: orphans_find.c reads, and orphans.c acts.
 */
#ifndef FARSHORE_ACTIONS_ORPHANS_IMPL_H
#define FARSHORE_ACTIONS_ORPHANS_IMPL_H

#include "farshore/core/formats/account.h"
#include "farshore/core/formats/orphan.h"
#include "upkeep_impl.h"

/* In the order of their deletion: the mirror is the evidence for its tail mirror. */
enum orphan_part {
    PART_TAIL,
    PART_MIRROR,
    PARTS,
};

struct orphan_copy {
    char name[STREAM_NAME_BYTES]; /* "": the observer has none */
    enum orphan_action action;
    struct api_reply info;
    int64_t saved_created_ns; /* of the stream that this turn has saved; 0 none */
    char *snapshot;           /* its folder; NULL none */
};

/* An origin's name, and farshore's copies of it. */
struct orphan {
    char account_key[ACCOUNT_BYTES], account[ACCOUNT_BYTES], origin[STREAM_NAME_BYTES];
    const char *region, *origin_region; /* they differ only across domains */
    struct orphan_copy copies[PARTS];
    uint64_t bytes;     /* as listed, if a snapshot may be needed */
    bool has_origin;    /* a stream has the name again */
    bool is_ready;      /* it is judged, and has the snapshots that it needs */
    char *reservations; /* across domains: a JSON array of reserved subjects that seem unused */
};

struct orphans {
    const struct upkeep *upkeep;
    const struct orphans_options *options;
    struct orphan *rows; /* the smallest first */
    size_t count;
    size_t waiting; /* kept mirrors whose time has not passed */
    enum upkeep_result result;
    size_t lines;
};

/* Add a line to the report, unless that is long enough, and raise the result. */
void orphans_report(struct orphans *self, enum upkeep_result result, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* List the streams, and keep those for which there may be work. False: nothing may be changed now. */
bool orphans_find(struct orphans *self);

/* Read the copies and then the origin, and set each copy's action. ST_TIMEOUT: nothing is proved. */
enum fs_status orphans_prove(const struct orphans *self, struct orphan *orphan, struct err *err);

#endif
