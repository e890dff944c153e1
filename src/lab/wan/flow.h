/*
 * flow.h - the bytes in flight in one direction of one connection. The caller passes in the time.
 *
 * A flow is a list of blocks that readv fills and writev empties in place, and a queue of stamps:
 * "up to byte N may leave at T". Stamps never decrease, so a shorter delay cannot reorder bytes.
 *
 * Memory: the caller's limit plus one block; empty blocks return to the pool.
 */
#ifndef FARSHORE_LAB_FLOW_H
#define FARSHORE_LAB_FLOW_H

#include <stddef.h>
#include <stdint.h>
#include <sys/uio.h>

#define FLOW_BLOCK_BYTES 65536
#define FLOW_IOV 4
#define FLOW_QUANTUM_NS INT64_C(1000000) /* delayed bytes leave on whole milliseconds */

struct flow_block;

/* Empty blocks kept for the next reader; shared by all flows of a proxy. */
struct flow_pool {
    struct flow_block *free_list;
    int free_count;
};

struct flow_stamp {
    uint64_t end; /* counted from the flow's first byte */
    int64_t mono_release_ns;
};

struct flow {
    struct flow_pool *pool;
    struct flow_block *head;
    struct flow_block *tail;
    size_t head_offset; /* first unwritten byte in head */
    size_t tail_used;   /* bytes filled in tail */
    uint64_t in;        /* total bytes read */
    uint64_t out;       /* total bytes written */
    struct flow_stamp *stamps;
    size_t stamp_first;
    size_t stamp_count;
    size_t stamp_capacity; /* a power of two, or 0 */
};

void flow_init(struct flow *flow, struct flow_pool *pool);
void flow_destroy(struct flow *flow);
void flow_pool_destroy(struct flow_pool *pool);

/* The number of buffered bytes. */
size_t flow_pending(const struct flow *flow);

/* Get buffer space for at most want_bytes. Returns the number of iov entries, or 0 if out of
 * memory. Call flow_commit() before any other function. */
int flow_space(struct flow *flow, size_t want_bytes, struct iovec iov[FLOW_IOV]);

/* Record count bytes, read at mono_now_ns, that may leave after delay_ns. False: out of memory. */
bool flow_commit(struct flow *flow, size_t count, int64_t mono_now_ns, int64_t delay_ns);

/* What may leave now, at most want_bytes. Returns the number of pieces. */
int flow_ready(const struct flow *flow, int64_t mono_now_ns, size_t want_bytes,
               struct iovec iov[FLOW_IOV]);

/* Drop count bytes that were written. */
void flow_consume(struct flow *flow, size_t count);

/* When the first byte may leave; INT64_MAX when there is none. */
int64_t flow_next_ns(const struct flow *flow);

#endif
