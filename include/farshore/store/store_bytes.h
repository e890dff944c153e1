/*
 * store_bytes.h - bounded reading of the server's files and of its binary encodings.
 */
#ifndef FARSHORE_STORE_STORE_BYTES_H
#define FARSHORE_STORE_STORE_BYTES_H

#include <dirent.h>

#include "farshore/base/err.h"
#include "farshore/base/strbuf.h"
#include "farshore/core/util/json_decode.h"

#define STORE_FILE_MOST ((size_t)1 << 30) /* of one file, also after decompression */
#define STORE_NAME_BYTES 1024             /* of an account, a stream or a group */

/* The bytes that are left to read. Reading past the end sets has_failed, and yields 0 or nothing. */
struct store_bytes {
    const uint8_t *at;
    size_t length;
    bool has_failed;
};

struct store_bytes store_bytes_of(const struct strbuf *buf);
struct json_span store_bytes_json(struct store_bytes bytes);

struct store_bytes store_take(struct store_bytes *in, uint64_t count);
uint64_t store_take_number(struct store_bytes *in, size_t count); /* little-endian */
uint64_t store_take_varint(struct store_bytes *in);

/* A length of length_bytes, and that many bytes. */
struct store_bytes store_take_sized(struct store_bytes *in, size_t length_bytes);

/* Append the content of one S2 block, or of a framed S2 stream. False if it is damaged. */
bool store_inflate_block(struct store_bytes in, struct strbuf *out);
bool store_inflate_frames(struct store_bytes in, struct strbuf *out);

/* Replace out with the content of FOLDER/NAME. ST_NOT_FOUND leaves err alone. */
enum fs_status store_read_file(const char *folder, const char *name, struct strbuf *out,
                               struct err *err);

/* The entries of a folder, with numbers in ascending order. A missing folder has none. */
struct store_list {
    struct dirent **entries;
    size_t count;
};

enum fs_status store_list_open(struct store_list *list, const char *folder, struct err *err);
void store_list_close(struct store_list *list);

#endif
