/*
 * api_erase.h - the one change that needs no lock: erasing named sequences from a mirror.
 *
 * The observer's default login cannot write the lock. A run that begins meanwhile is not harmed, because a
 * sequence names one message for ever, and the origin has removed these.
 */
#ifndef FARSHORE_ACTIONS_API_ERASE_H
#define FARSHORE_ACTIONS_API_ERASE_H

#include "farshore/actions/api.h"
#include "farshore/core/formats/js_api.h"

struct api_erasure {
    const char *region, *stream;
    uint64_t seq;
    bool is_purge;       /* also erase all messages before it */
    const char *subject; /* of a purge: only those of this literal subject; NULL: all */
    bool overwrites;     /* of a delete: also on disk, which rewrites the message's block */
};

#define API_ERASURE_SUBJECT(erasure)                                                               \
    JS_SUBJECT((erasure)->is_purge ? JS_STREAM_PURGE : JS_MSG_DELETE, (erasure)->stream)

/* Append the request's body. ST_INVALID for sequence 0 or a wildcard; ST_NO_MEMORY. */
enum fs_status api_put_erasure(const struct api_erasure *erasure, struct strbuf *body,
                               struct err *err);

/*
 * The caller has journaled what it erases.
 *
 * Returns  ST_OK: see reply; ST_REFUSED without a permit; ST_INVALID for sequence 0 or a wildcard;
 *          ST_NO_MEMORY.
 */
enum fs_status api_erase(struct api *api, const struct permit *permit,
                         const struct api_erasure *erasure, struct api_reply *reply,
                         struct err *err);

#endif
