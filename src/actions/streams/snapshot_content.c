/*
 * snapshot_content.c - scan a snapshot's archive while it is received.
 *
 * How:   S2 frames of at most 4 MB hold a tar archive: 512-byte blocks, a header before each file,
 *        and a block of zeros at the end. Only names and sizes are examined.
 * Facts: from 2.9.10 to 2.14, a server reports a failure in a last file, errors.txt. Archives of
 *        2.15 begin with "NATSARC1", and report a failure in the status of their last chunk.
 * See:   s2_block.h; step_snapshot.c; tests/unit/actions/stream/test_snapshot_content.c
 */
#include "snapshot_content.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/text.h"
#include "farshore/core/util/s2_block.h"

#define TAR_BLOCK 512
#define TAR_SIZE 124 /* offset of the size field in a header */
#define TAR_SIZE_BYTES 12
#define TAR_TYPE 156
#define TAR_MAGIC 257
#define FRAME_HEAD 4
#define SUM_BYTES 4 /* the checksum before a frame's data */
#define ERROR_BYTES 256

struct snapshot_content {
    uint8_t head[FRAME_HEAD];
    size_t head_count;
    uint8_t *frame; /* the bytes of the current frame so far */
    size_t frame_count, frame_length, frame_room;
    uint8_t *block;
    size_t block_room;

    uint8_t file[TAR_BLOCK]; /* the bytes of the next tar header so far */
    size_t file_count;
    uint64_t left;   /* remaining bytes of the current file, with padding */
    bool is_natsarc; /* the archive format of 2.15, which is not scanned */
    bool is_over, is_error_file;
    char error[ERROR_BYTES];
    size_t error_count;
};

struct snapshot_content *snapshot_content_new(void)
{
    return calloc(1, sizeof(struct snapshot_content));
}

void snapshot_content_free(struct snapshot_content *content)
{
    if (content != NULL) {
        free(content->frame);
        free(content->block);
        free(content);
    }
}

static enum fs_status begin_file(struct snapshot_content *content, struct err *err)
{
    const uint8_t *head = content->file;
    uint64_t size = 0;
    content->file_count = 0;
    if (memcmp(head, "NATSARC1", 8) == 0) {
        content->is_natsarc = true;
        return ST_OK;
    }
    if (head[0] == '\0') {
        content->is_over = true;
        return ST_OK;
    }
    if (memcmp(head + TAR_MAGIC, "ustar", 5) != 0) {
        return err_set(err, ST_CORRUPT, "the snapshot is not a tar archive");
    }
    for (size_t i = 0; i < TAR_SIZE_BYTES; i++) {
        uint8_t digit = head[TAR_SIZE + i];
        size = digit >= '0' && digit <= '7' ? size * 8 + (digit - '0') : size;
    }
    content->left = (size + TAR_BLOCK - 1) / TAR_BLOCK * TAR_BLOCK;
    content->is_error_file = strncmp((const char *)head, "errors.txt", 100) == 0 &&
                             (head[TAR_TYPE] == '0' || head[TAR_TYPE] == '\0');
    return ST_OK;
}

static void pass_over(struct snapshot_content *content, const uint8_t *bytes, size_t count)
{
    size_t room = sizeof(content->error) - 1 - content->error_count;
    if (content->is_error_file && room > 0) {
        size_t kept = count < room ? count : room;
        memcpy(content->error + content->error_count, bytes, kept);
        content->error_count += kept;
    }
    content->left -= count;
}

static enum fs_status take_files(struct snapshot_content *content, const uint8_t *bytes,
                                 size_t length, struct err *err)
{
    for (size_t at = 0; at < length && !content->is_over && !content->is_natsarc;) {
        size_t count = length - at;
        if (content->left > 0) {
            count = count < content->left ? count : (size_t)content->left;
            pass_over(content, bytes + at, count);
        } else {
            size_t lacking = TAR_BLOCK - content->file_count;
            count = count < lacking ? count : lacking;
            memcpy(content->file + content->file_count, bytes + at, count);
            content->file_count += count;
            if (content->file_count == TAR_BLOCK) {
                TRY(begin_file(content, err));
            }
        }
        at += count;
    }
    return ST_OK;
}

static bool reserve(uint8_t **bytes, size_t *room, size_t length)
{
    if (length > *room) {
        uint8_t *grown = realloc(*bytes, length);
        if (grown == NULL) {
            return false;
        }
        *bytes = grown;
        *room = length;
    }
    return true;
}

static enum fs_status take_block(struct snapshot_content *content, struct err *err)
{
    const uint8_t *codes = content->frame + SUM_BYTES;
    size_t count = content->frame_length - SUM_BYTES, length = 0, begin = 0;
    if (!s2_block_length(codes, count, S2_BLOCK_MOST, &length, &begin)) {
        return err_set(err, ST_CORRUPT, "the snapshot is damaged");
    }
    if (!reserve(&content->block, &content->block_room, length + 1)) {
        return err_set(err, ST_NO_MEMORY, "out of memory while reading a snapshot");
    }
    return s2_block_decode(codes + begin, count - begin, content->block, length)
               ? take_files(content, content->block, length, err)
               : err_set(err, ST_CORRUPT, "the snapshot is damaged");
}

/* Process a frame that is complete. */
static enum fs_status take_frame(struct snapshot_content *content, struct err *err)
{
    uint8_t kind = content->head[0];
    content->head_count = 0;
    content->frame_count = 0;
    if (kind >= 0x80) { /* the stream identifier, or a skippable frame */
        return ST_OK;
    }
    if (kind > 1 || content->frame_length < SUM_BYTES) {
        return err_set(err, ST_CORRUPT, "the snapshot has a frame of an unknown type");
    }
    return kind == 0 ? take_block(content, err)
                     : take_files(content, content->frame + SUM_BYTES,
                                  content->frame_length - SUM_BYTES, err);
}

enum fs_status snapshot_content_put(struct snapshot_content *content, const char *bytes,
                                    size_t length, struct err *err)
{
    for (size_t at = 0; at < length;) {
        if (content->head_count < FRAME_HEAD) {
            content->head[content->head_count++] = (uint8_t)bytes[at++];
            content->frame_length = (size_t)content->head[1] | (size_t)content->head[2] << 8 |
                                    (size_t)content->head[3] << 16;
            if (content->head_count < FRAME_HEAD) {
                continue;
            }
            if (!reserve(&content->frame, &content->frame_room, content->frame_length + 1)) {
                return err_set(err, ST_NO_MEMORY, "out of memory while reading a snapshot");
            }
        }
        size_t lacking = content->frame_length - content->frame_count;
        size_t count = length - at < lacking ? length - at : lacking;
        memcpy(content->frame + content->frame_count, bytes + at, count);
        content->frame_count += count;
        at += count;
        if (content->frame_count == content->frame_length) {
            TRY(take_frame(content, err));
        }
    }
    return ST_OK;
}

enum fs_status snapshot_content_end(const struct snapshot_content *content, struct err *err)
{
    char error[ERROR_BYTES];
    if (content->is_error_file) {
        (void)text_clean(error, sizeof(error), content->error, strlen(content->error));
        return err_set(err, ST_TIMEOUT, "the server aborted the snapshot: %s", error);
    }
    bool is_natsarc = content->is_natsarc ||
                      (content->file_count >= 8 && memcmp(content->file, "NATSARC1", 8) == 0);
    return content->is_over || is_natsarc ? ST_OK
                                          : err_set(err, ST_CORRUPT, "the snapshot is truncated");
}
