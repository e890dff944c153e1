/*
 * move_store.h - the records of unfinished moves (core/formats/move.h) on the servers, and the state of their streams.
 *
 * All records are one value in the stream FARSHORE_JOURNAL, which only operators can write. A summary in
 * the bucket FARSHORE_STATE, which every console can read, raises the alarm.
 *
 * Thread  any but the loop's: calls wait.
 * Source  docs/develop/stored-formats.md "Unfinished moves"
 */
#ifndef FARSHORE_ACTIONS_MOVE_STORE_H
#define FARSHORE_ACTIONS_MOVE_STORE_H

#include "farshore/actions/api.h"
#include "farshore/core/formats/move.h"

/*
 * Append the JSON array of the stored moves: {"run": RUN, "move": RECORD} each.
 *
 * region   the lock region; NULL for any.
 * Returns  ST_OK, also if none was ever stored; ST_REFUSED: there is no such stream, or the login may not
 *          read it; ST_TIMEOUT; ST_CORRUPT; ST_UNSUPPORTED: a newer version wrote them; ST_NO_MEMORY.
 */
enum fs_status move_store_read(struct api *api, const char *region, struct strbuf *out,
                               struct err *err);

/* Replace them with such an array. The caller holds the lock. Returns as above. */
enum fs_status move_store_write(struct api *api, const struct permit *permit, const char *region,
                                struct json_span moves, struct err *err);

/* A stream and its mirror. The caller fills in the first five members, and zeroes the rest. */
struct move_pair {
    const char *region;        /* whose connection to use */
    const char *stream_region; /* across domains: that of `stream`, if not `region`; else NULL */
    const char *account_key, *stream, *mirror;
    bool needs_no_leader;                    /* query `stream` even if no meta leader responds */
    struct move_side stream_now, mirror_now; /* their texts are in `texts` */
    struct strbuf texts[4];
};

/* Query many pairs at a time. What does not respond is MOVE_SILENT. */
void move_pairs_query(struct api *api, struct move_pair *pairs, size_t count);
void move_pairs_end(struct move_pair *pairs, size_t count);

#endif
