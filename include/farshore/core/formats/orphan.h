/*
 * orphan.h - decide what becomes of farshore's mirror or tail mirror of a deleted or recreated stream.
 *
 * Source  docs/tasks/repair.md "Deleted and recreated streams"
 */
#ifndef FARSHORE_CORE_ORPHAN_H
#define FARSHORE_CORE_ORPHAN_H

#include <stdint.h>

#include "farshore/base/err.h"
#include "farshore/base/strbuf.h"
#include "farshore/core/util/json_decode.h"

/* In a kept copy's metadata: when the deletion of its origin was proved, by the servers' clock. */
#define ORPHAN_KEY "farshore.deleted"

enum orphan_action {
    ORPHAN_NONE,    /* it follows its origin, or is not the observer's, or nothing is proved */
    ORPHAN_WAIT,    /* it is kept, and its time has not passed */
    ORPHAN_KEEP,    /* end its direct gets, and note the time */
    ORPHAN_EXPIRE,  /* delete it */
    ORPHAN_ARCHIVE, /* save a snapshot, and delete it */
};

struct orphan_evidence {
    struct json_span copy;   /* STREAM.INFO of the mirror or tail mirror */
    struct json_span origin; /* STREAM.INFO; missing if the meta leader knows no such stream */
    /* Of a mirror: the time of its first message from the origin's first sequence on; 0 none. */
    int64_t shared_ns;
    enum orphan_action of_mirror; /* of a tail mirror: the result for the origin's mirror */
    int64_t keep_ns;
};

enum orphan_action orphan_judge(const struct orphan_evidence *evidence);

/* The time in ORPHAN_KEY; 0 none. */
int64_t orphan_read_time(struct json_span config);

/* A run that restores the stream copies the note into a new mirror, where it means nothing. */
static inline bool orphan_is_noted(int64_t deleted_at_ns, int64_t created_ns)
{
    return deleted_at_ns > 0 && deleted_at_ns > created_ns;
}

/* Append the update for ORPHAN_KEEP, from the copy's STREAM.INFO. Returns as edit_object(). */
enum fs_status orphan_put_kept(struct json_span info, struct strbuf *out, struct err *err);

/* Append the config for a snapshot: restored, it answers no gets and is not the observer's. */
enum fs_status orphan_put_saved(struct json_span config, struct strbuf *out, struct err *err);

#endif
