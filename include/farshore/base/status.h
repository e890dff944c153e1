/*
 * status.h - the result code of every function that can fail, and the means to return it early.
 */
#ifndef FARSHORE_BASE_STATUS_H
#define FARSHORE_BASE_STATUS_H

#include "farshore/base/scope.h"

enum [[nodiscard]] fs_status {
    ST_OK = 0,
    ST_END,         /* nothing more to read; not an error */
    ST_AGAIN,       /* not now: a queue is full or a peer is slow */
    ST_INVALID,     /* outside data or a command line is wrong; err says where */
    ST_CORRUPT,     /* stored data is damaged */
    ST_NOT_FOUND,   /* a file, a name or a record that is not there */
    ST_FULL,        /* a limit that the caller knows was reached */
    ST_NO_MEMORY,   /* allocation failed */
    ST_IO,          /* the operating system refused; err holds errno's text */
    ST_TIMEOUT,     /* no answer in time: the outcome is unknown */
    ST_REFUSED,     /* a peer rejected the request */
    ST_UNSUPPORTED, /* not supported by this build, server or terminal */
};

/*
 * Make a call, and return its status from the calling function unless that is ST_OK. Whatever the
 * function owns must be released by its scope (base/scope.h). A compound literal in the call ends
 * with the TRY(), so the callee must keep no pointer to it.
 */
#define TRY(...) RETURN_UNLESS(enum fs_status, ST_OK, __VA_ARGS__)

/* The same for another type of result, of which `good` is the one to go on with. */
#define RETURN_UNLESS(type, good, ...)                                                             \
    do {                                                                                           \
        const type tried = (__VA_ARGS__);                                                          \
        if (tried != (good)) {                                                                     \
            return tried;                                                                          \
        }                                                                                          \
    } while (false)

/* The earlier failure of two calls that both had to be made, or ST_OK. */
static inline enum fs_status status_first(enum fs_status first, enum fs_status second)
{
    if (first != ST_OK) {
        return first;
    }
    return second;
}

#endif
