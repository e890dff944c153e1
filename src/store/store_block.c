/*
 * store_block.c - the records in the message blocks of a stream or a Raft log.
 *
 * Facts: a record is length(4) seq(8) time(8) subject_length(2) subject [headers_length(4) headers]
 *        body checksum(8). A compressed block is "cmp", 1, its original size, a framed S2 stream,
 *        and the last 8 bytes uncompressed. Encryption comes after compression.
 * See:   tests/unit/store/test_store.c; tests/fuzz/fuzz_store_files.c
 */
#include "store_block.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/file.h"
#include "farshore/base/number.h"
#include "farshore/store/store_export.h"
#include "store_checksum.h"

#define HAS_HEADERS (UINT64_C(1) << 31)
#define IS_ERASED (UINT64_C(1) << 63)
#define IS_TOMBSTONE (UINT64_C(1) << 62)
#define SEQ_LIMIT (UINT64_C(1) << 56) /* a higher one is noise */
#define TORN_SEQ_LIMIT (UINT64_C(1) << 48)
#define TORN_LENGTH_LIMIT (UINT64_C(1) << 27)
#define EMPTY_RECORD_BYTES 30
#define SUM_BYTES 8
#define MISMATCHES_MOST 256 /* bounds the search for the next record in a damaged block */

/* Take a record whose lengths are consistent. summed gets the parts that its checksum covers. */
static bool take_record(struct store_bytes *in, struct store_record *record,
                        struct store_bytes summed[4], uint64_t *sum)
{
    uint64_t flagged = store_take_number(in, 4), length = flagged & ~HAS_HEADERS;
    if (length < EMPTY_RECORD_BYTES) {
        return false;
    }
    struct store_bytes rest = store_take(in, length - 4 - SUM_BYTES), head = store_take(&rest, 16);
    *sum = store_take_number(in, SUM_BYTES);
    summed[0] = head;
    uint64_t seq = store_take_number(&head, 8);
    record->kind = (seq & IS_TOMBSTONE) != 0            ? STORE_TOMBSTONE
                   : (seq & IS_ERASED) != 0 || seq == 0 ? STORE_ERASED
                                                        : STORE_MESSAGE;
    record->seq = seq & ~(IS_TOMBSTONE | IS_ERASED);
    record->at_ns = (int64_t)store_take_number(&head, 8);
    summed[1] = record->subject = store_take_sized(&rest, 2);
    summed[2] = record->headers = store_take_sized(&rest, (flagged & HAS_HEADERS) != 0 ? 4 : 0);
    summed[3] = record->body = rest;
    return !in->has_failed && !rest.has_failed && record->seq < SEQ_LIMIT;
}

/* A crash leaves blank space or the start of a record. Noise, as from a wrong key, is neither. */
static bool looks_torn(struct store_bytes in)
{
    size_t left = in.length;
    uint64_t length = store_take_number(&in, 4) & ~HAS_HEADERS;
    uint64_t seq = store_take_number(&in, 8) & ~(IS_TOMBSTONE | IS_ERASED);
    return in.has_failed || (length == 0 && seq == 0) ||
           (length > left && length < TORN_LENGTH_LIMIT && seq < TORN_SEQ_LIMIT);
}

/* nats-server 2.10 does not encrypt what it adds to a block that was empty when the server started. */
static bool is_plain_text(struct store_bytes in, const char *name)
{
    struct store_bytes summed[4];
    struct store_record record;
    uint64_t sum = 0;
    return take_record(&in, &record, summed, &sum) &&
           sum == store_checksum_of(store_checksum_for(name), summed, ARRAY_COUNT(summed));
}

/* After bad bytes, look for the next record: only what no intact record follows can be torn. */
static bool parse_records(struct store_bytes in, const char *name, bool may_be_torn,
                          struct store_visitor visitor)
{
    const struct store_checksum initial = store_checksum_for(name);
    bool has_bad_bytes = false, is_damaged = false;
    for (size_t mismatches = 0; in.length > 0;) {
        struct store_bytes next = in, summed[4];
        struct store_record record;
        uint64_t sum = 0;
        bool is_framed = take_record(&next, &record, summed, &sum);
        if (is_framed && sum == store_checksum_of(initial, summed, ARRAY_COUNT(summed))) {
            visitor.take(visitor.context, &record);
            is_damaged = has_bad_bytes;
            in = next;
        } else if (is_framed && ++mismatches > MISMATCHES_MOST) {
            return false;
        } else {
            may_be_torn =
                may_be_torn && (has_bad_bytes || looks_torn(in) || (is_framed && sum == 0));
            has_bad_bytes = true;
            (void)store_take(&in, 1);
        }
    }
    return !is_damaged && (may_be_torn || !has_bad_bytes);
}

bool store_block_parse(struct store_bytes block, const char *name, bool is_last,
                       struct store_visitor visitor)
{
    if (block.length < 4 || memcmp(block.at, "cmp\1", 4) != 0) {
        return parse_records(block, name, is_last, visitor);
    }
    TEXT_BUF(plain);
    (void)store_take(&block, 4);
    (void)store_take_varint(&block);
    bool is_good = block.length >= SUM_BYTES &&
                   store_inflate_frames(store_take(&block, block.length - SUM_BYTES), &plain);
    strbuf_put_bytes(&plain, (const char *)block.at, block.length);
    is_good = parse_records(store_bytes_of(&plain), name, false, visitor) && is_good;
    return is_good;
}

static enum fs_status visit_block(const struct store_blocks *blocks, size_t index,
                                  struct store_visitor visitor, struct err *err)
{
    const struct store_folder *folder = &blocks->folder;
    char file[48], key_file[48], suffix[32], name[STORE_NAME_BYTES + 32];
    uint64_t number = blocks->numbers[index];
    (void)snprintf(file, sizeof(file), "msgs/%" PRIu64 ".blk", number);
    (void)snprintf(key_file, sizeof(key_file), "msgs/%" PRIu64 ".key", number);
    (void)snprintf(suffix, sizeof(suffix), ":%" PRIu64, number);
    (void)snprintf(name, sizeof(name), "%s-%" PRIu64, folder->name, number);
    AUTO(store_cipher_close) struct store_cipher cipher = {0};
    TEXT_BUF(data);
    enum fs_status status = store_read_file(folder->path, file, &data, err);
    if (status == ST_NOT_FOUND) {
        status = err_set(err, ST_IO, "%s/%s has disappeared", folder->path, file);
    } else if (status == ST_OK && data.length > 0 && !is_plain_text(store_bytes_of(&data), name)) {
        TRY(store_cipher_open(&cipher, folder, key_file, suffix, err));
    }
    bool is_last = index + 1 == blocks->count;
    TRY(status);
    if (!(store_cipher_decrypt(&cipher, &data) &&
          store_block_parse(store_bytes_of(&data), name, is_last, visitor))) {
        return err_set(err, ST_CORRUPT, "%s/%s is damaged", folder->path, file);
    }
    return ST_OK;
}

struct counted_visit {
    struct store_visitor visitor;
    const struct store_summary *summary;
};

static void take_counted(void *context, const struct store_record *record)
{
    const struct counted_visit *visit = context;
    visit->summary->on_record(visit->summary->context);
    visit->visitor.take(visit->visitor.context, record);
}

enum fs_status store_blocks_visit(const struct store_blocks *blocks, size_t first, size_t end,
                                  struct store_visitor visitor, struct err *err)
{
    struct counted_visit counted = {visitor, blocks->summary};
    if (blocks->summary != NULL && blocks->summary->on_record != NULL) {
        visitor = (struct store_visitor){take_counted, &counted};
    }
    enum fs_status status = ST_OK;
    for (size_t i = first; i < end; i++) {
        status = status_first(status, visit_block(blocks, i, visitor, err));
    }
    return status;
}

enum fs_status store_blocks_open(struct store_blocks *blocks, const struct store_folder *folder,
                                 struct err *err)
{
    char path[FILE_PATH_BYTES];
    AUTO(store_list_close) struct store_list list = {0};
    *blocks = (struct store_blocks){.folder = *folder};
    enum fs_status status = path_join(path, sizeof(path), folder->path, "msgs", err);
    if (status == ST_OK) {
        status = store_list_open(&list, path, err);
    }
    blocks->numbers = calloc(list.count + 1, sizeof(*blocks->numbers));
    for (size_t i = 0; blocks->numbers != NULL && i < list.count; i++) {
        const char *name = list.entries[i]->d_name;
        size_t digits = strcspn(name, ".");
        if (strcmp(name + digits, ".blk") == 0 &&
            number_parse_u64(name, digits, &blocks->numbers[blocks->count])) {
            blocks->count++;
        }
    }
    return blocks->numbers == NULL ? err_no_memory(err) : status;
}

void store_blocks_close(struct store_blocks *blocks)
{
    free(blocks->numbers);
    *blocks = (struct store_blocks){0};
}
