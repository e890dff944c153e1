/*
 * lab_return.h - restart a dead region of a lab without split-brain writes.
 *
 * This executes the steps of `farshore plan return`. Each server first runs alone, where no stream
 * has a quorum, until it knows the fences; then all start together. A stream with one replica needs
 * no quorum, so in that case the servers start without their stored meta group state.
 */
#ifndef FARSHORE_LAB_LAB_RETURN_H
#define FARSHORE_LAB_LAB_RETURN_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/base/err.h"
#include "farshore/core/advice/return_shown.h"

struct lab_return_progress {
    const char *step; /* "alone:rg1-n1" */
    bool is_done;     /* false: the step failed, and is the last */
    int64_t took_ns;
    const char *text;
};

struct lab_return_options {
    const char *dir, *region;
    struct return_stream *streams; /* whose fences must appear; modified */
    size_t stream_count;
    int64_t wait_ns;                /* for one server to catch up, or to exit */
    bool (*is_over)(void *context); /* polled several times a second; true stops */
    void (*on_progress)(void *context, const struct lab_return_progress *progress);
    void *context;
};

/*
 * Restart the region. A second call continues wherever an earlier one stopped.
 *
 * Returns ST_OK when all its servers run and show the fences; ST_AGAIN if is_over() returned true
 * (a server that ran alone is stopped); ST_TIMEOUT names the late server; ST_NOT_FOUND without a
 * lab; ST_INVALID for an unknown region; ST_IO.
 * Thread  blocks; any but an event loop's.
 */
enum fs_status lab_return(const struct lab_return_options *options, struct err *err);

#endif
