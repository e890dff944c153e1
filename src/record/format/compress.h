/*
 * compress.h - text into one zstd frame, in memory, with the hash of its bytes.
 */
#ifndef FARSHORE_RECORD_COMPRESS_H
#define FARSHORE_RECORD_COMPRESS_H

#include <stddef.h>

#include "entry.h"
#include "farshore/base/err.h"
#include "farshore/base/strbuf.h"

struct squeeze {
    void *zstd;        /* ZSTD_CCtx */
    void *hash;        /* EVP_MD_CTX */
    struct strbuf out; /* compressed, not yet taken by the caller */
};

enum fs_status squeeze_init(struct squeeze *squeeze, struct err *err);
void squeeze_destroy(struct squeeze *squeeze);

enum squeeze_effort {
    SQUEEZE_SMALLEST,
    SQUEEZE_BALANCED, /* up to a tenth larger, in less than half the time */
    SQUEEZE_FASTEST,  /* up to twice as large, in a tenth of the time */
};

/* A new frame; what was not taken of the one before is dropped. */
enum fs_status squeeze_begin(struct squeeze *squeeze, enum squeeze_effort effort, struct err *err);

enum fs_status squeeze_put(struct squeeze *squeeze, const char *text, size_t length,
                           struct err *err);

/* Make all that was put readable from out; is_end: close the frame. */
enum fs_status squeeze_flush(struct squeeze *squeeze, bool is_end, struct err *err);

/* The bytes reached the file: take them into the hash. */
bool squeeze_hash(struct squeeze *squeeze, const char *bytes, size_t count);

/* The hash of the frame's bytes as text; ends it. */
bool squeeze_hash_text(struct squeeze *squeeze, char out[SHA256_TEXT_BYTES]);

/* Of a text as a whole. */
bool squeeze_hash_whole(const char *bytes, size_t count, char out[SHA256_TEXT_BYTES]);

/* What ends a frame behind a flush, whatever it holds: an empty last block. */
#define SQUEEZE_LAST_BLOCK "\x01\x00\x00"
#define SQUEEZE_LAST_BLOCK_BYTES 3

#endif
