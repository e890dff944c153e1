/*
 * compress.h - text into one zstd frame, in memory, with the hash of its bytes.
 */
#ifndef FARSHORE_RECORD_COMPRESS_H
#define FARSHORE_RECORD_COMPRESS_H

#include <stddef.h>

#include "entry.h"
#include "farshore/base/err.h"
#include "farshore/base/strbuf.h"

struct compressor {
    void *zstd;        /* ZSTD_CCtx */
    void *hash;        /* EVP_MD_CTX */
    struct strbuf out; /* compressed, not yet taken by the caller */
};

enum fs_status compress_init(struct compressor *compressor, struct err *err);
void compress_destroy(struct compressor *compressor);

enum compress_effort {
    COMPRESS_SMALLEST,
    COMPRESS_BALANCED, /* up to a tenth larger, in less than half the time */
    COMPRESS_WIDE, /* as balanced, and finds repeats within a whole frame, for 1.5 MiB of memory */
    COMPRESS_FASTEST, /* up to twice as large, in a tenth of the time */
};

/* A new frame; what was not taken of the one before is dropped. */
enum fs_status compress_begin(struct compressor *compressor, enum compress_effort effort,
                              struct err *err);

enum fs_status compress_write(struct compressor *compressor, const char *text, size_t length,
                              struct err *err);

/* Make all that was put readable from out; is_end: close the frame. */
enum fs_status compress_flush(struct compressor *compressor, bool is_end, struct err *err);

/* The bytes reached the file: take them into the hash. */
bool compress_hash(struct compressor *compressor, const char *bytes, size_t count);

/* The hash of the frame's bytes as text; ends it. */
bool compress_hash_text(struct compressor *compressor, char out[SHA256_TEXT_BYTES]);

/* Of a text as a whole. */
bool compress_hash_whole(const char *bytes, size_t count, char out[SHA256_TEXT_BYTES]);

/* An empty last block, which validly ends any frame after a flush. */
#define COMPRESS_LAST_BLOCK "\x01\x00\x00"
#define COMPRESS_LAST_BLOCK_BYTES 3

#endif
