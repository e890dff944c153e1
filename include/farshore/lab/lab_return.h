/*
 * lab_return.h - a dead region of a lab returns without taking a write that is not its own any more.
 *
 * What `farshore plan return` tells people to do, done to processes that the lab owns: each server
 * once alone, where no stream has a quorum, until it has learnt which streams moved; then all
 * together. A stream with one replica needs no quorum: then the servers start without what they
 * remember of the meta group, and learn all of it anew.
 */
#ifndef FARSHORE_LAB_LAB_RETURN_H
#define FARSHORE_LAB_LAB_RETURN_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "farshore/base/err.h"
#include "farshore/core/return_shown.h"

struct lab_return_news {
    const char *step; /* "alone:rg1-n1" */
    bool is_done;     /* else it failed, and nothing comes behind it */
    int64_t took_ns;
    const char *text;
};

struct lab_return_options {
    const char *dir, *region;
    struct return_stream *streams; /* that must show their fence; written to */
    size_t stream_count;
    int64_t wait_ns;                /* that one server may take to come, and to end */
    bool (*is_over)(void *context); /* asked several times a second: stop here? */
    void (*on_progress)(void *context, const struct lab_return_news *news);
    void *context;
};

/*
 * Bring the region back. May be called again wherever an earlier call ended.
 *
 * Returns  ST_OK: all of its servers run, and each shows the fence of its streams. ST_AGAIN: is_over()
 *          said so; a server that was alone is told to end. ST_TIMEOUT names the server that did not
 *          come. ST_NOT_FOUND no lab, ST_INVALID no such region, ST_IO.
 * Thread   blocks; any but a loop's.
 */
enum fs_status lab_return(const struct lab_return_options *options, struct err *err);

#endif
