/*
 * removed.h - which of a mirror's messages its origin has removed, from STREAM.INFO alone.
 *
 * Unlike copy_scan(), this needs no right to read messages, and it also covers queues, whose removed
 * messages are the finished jobs.
 *
 * Thread  any but the event loop's.
 */
#ifndef FARSHORE_ACTIONS_REMOVED_H
#define FARSHORE_ACTIONS_REMOVED_H

#include "repair_impl.h"

/* Zero it first. Free it with removed_end(). */
struct removed {
    struct copy_scan scan; /* has the pair, both infos and states, and the result as `excess` */
    /* The result is complete up to this sequence. Where the streams' gaps were not listed, that is the one
     * before the origin's first message, and `excess` includes the mirror's own gaps. */
    uint64_t known_seq;
    uint64_t listed_gaps;   /* what the replies had, as a measure of their cost */
    uint64_t last_held_seq; /* of the origin's last message, as far as it is known; 0 without one */
    bool is_deleted;        /* the origin is, so it has removed everything */
    bool has_too_many_gaps;
};

/* The sequences that a stream held when its gaps were last listed. */
struct listed_gaps {
    struct seq_set held;
    int64_t created_ns;
    uint64_t first_seq, last_seq;
};

/* What one comparison of a pair leaves for the next. Zero it first. Free it with removed_memory_end(). */
struct removed_memory {
    struct listed_gaps origin, mirror;
};

void removed_memory_end(struct removed_memory *memory);

/*
 * Compare the streams. A stream's gaps are listed only if the counts differ, it has new ones, and the list fits
 * into a message.
 *
 * Returns  ST_OK; ST_REFUSED if the origin may have lost its messages, or the mirror is not its plain
 *          copy; ST_AGAIN if the mirror lags too far; ST_TIMEOUT; ST_NO_MEMORY.
 */
enum fs_status removed_read(const struct copy_pair *pair, struct removed_memory *memory,
                            struct removed *out, struct err *err);
void removed_end(struct removed *removed);

/* Why what the origin lacks proves nothing, as a clause; or NULL. The origin's STREAM.INFO is the later. */
const char *removed_find_doubt(struct json_span origin_info, struct json_span mirror_info);

/* The average size of a removed message on one replica; at least 1. */
int64_t removed_average_bytes(const struct removed *removed);

#endif
