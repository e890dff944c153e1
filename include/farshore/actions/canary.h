/*
 * canary.h - create, load and remove the streams of `farshore drill canary` (core/formats/canary.h).
 *
 * Thread  any but the loop's: calls wait. The load has two threads of its own.
 * Source  docs/tasks/drills.md "canary"
 */
#ifndef FARSHORE_ACTIONS_CANARY_H
#define FARSHORE_ACTIONS_CANARY_H

#include <stdint.h>

#include "farshore/actions/api.h"
#include "farshore/core/formats/canary.h"

#define CANARY_RATE_PER_S 50
#define CANARY_MAX_BYTES (INT64_C(16) << 20) /* of each stream, where the account has the space */
#define CANARY_MESSAGES_MOST 60000           /* this many fit into CANARY_MAX_BYTES */

/* ---- canary_streams.c. Each api is a handle of the account concerned. ---- */

struct canary_site {
    const char *primary, *standby;
    unsigned primary_replicas, standby_replicas;
    int64_t max_bytes; /* of each stream; at most CANARY_MAX_BYTES */
};

/*
 * Look for streams under the reserved prefix. Changes nothing.
 *
 * leftovers  receives how many of them an earlier rehearsal left.
 * Returns    ST_OK; ST_REFUSED for a stream that no rehearsal created; ST_TIMEOUT when that is unknown.
 */
enum fs_status canary_find(struct api *api, unsigned *leftovers, struct err *err);

/* ST_REFUSED if another stream has a subject that overlaps the canary's; ST_TIMEOUT: unknown. */
enum fs_status canary_check_subjects(struct api *api, struct err *err);

/* Create the stream, the mirror and the consumer, and wait until each has a leader. */
enum fs_status canary_create(struct api *api, const struct api_right *right,
                             const struct canary_site *site, struct err *err);

/*
 * Delete both streams, and wait until they are gone. A stream without the canary's description stays.
 *
 * is_own  this process has created them: a stream that does not respond is deleted too.
 */
enum fs_status canary_remove(struct api *api, const struct api_right *right, bool is_own,
                             struct err *err);

/* Write a rehearsal's printed result to its key in the state bucket. api: the root handle. */
enum fs_status canary_store_result(struct api *api, const struct api_right *right,
                                   const char *subject, const struct strbuf *body, struct err *err);

/* ---- canary_load.c ---- */

struct canary_load;

struct canary_progress {
    uint64_t acked;                    /* messages 1 to this one were acknowledged */
    uint64_t consumed;                 /* the highest message that the consumer has received */
    int64_t write_gap_ns, read_gap_ns; /* the longest pauses since canary_load_reset_gaps() */
    char stream[32];                   /* that sent the last acknowledgement */
    char error[ERR_TEXT_BYTES];        /* of the last publish; "" it succeeded */
};

struct canary_counts {
    int64_t acked, resent;
    int64_t lost, duplicates;    /* acknowledged but not stored; further stored copies */
    int64_t missed, redelivered; /* acknowledged but never consumed; further deliveries */
};

/* Start a publisher and a consumer, which connect to the primary. All arguments outlive the load. */
enum fs_status canary_load_start(struct canary_load **out, struct api *api,
                                 const struct permit *permit, const struct canary_site *site,
                                 struct err *err);

void canary_load_progress(struct canary_load *load, struct canary_progress *out);
void canary_load_reset_gaps(struct canary_load *load);

/* Stop publishing, let the consumer finish, then read the whole stream and count. */
enum fs_status canary_load_audit(struct canary_load *load, struct canary_counts *out,
                                 struct err *err);

/* Stop it and free it. NULL is fine. */
void canary_load_free(struct canary_load *load);

#endif
