/*
 * span.c - where the parts of a file begin and end, without decoding them.
 *
 * How:   a zstd frame is a header and blocks that say their own length; a skippable frame says its
 *        length first, and ours also at their end, so that a file can be walked both ways.
 * Rules: pread only: another process may cut or remove the file meanwhile.
 * See:   RFC 8878 section 3.1; docs/develop/stored-formats.md "Recording"
 */
#include "span.h"

#include <string.h>

#include "farshore/base/file.h"

#define FRAME_MAGIC UINT32_C(0xfd2fb528)
#define SKIP_MAGIC UINT32_C(0x184d2a50) /* and the 15 that follow */
#define WINDOW_BYTES 65536
#define WINDOW_STEPS 16

/* The length of a frame's header after the magic number, from its descriptor byte. */
static int64_t header_bytes(unsigned char descriptor)
{
    static const int64_t dictionary[] = {0, 1, 2, 4};
    static const int64_t content[] = {0, 2, 4, 8};
    bool is_single = (descriptor >> 5 & 1) != 0;
    int64_t size = content[descriptor >> 6];
    if (is_single && size == 0) {
        size = 1;
    }
    return 1 + (is_single ? 0 : 1) + dictionary[descriptor & 3] + size;
}

static struct span walk_blocks(struct span_file *file, struct span span, int64_t at, int64_t size,
                               bool has_checksum)
{
    bool is_last = false;
    span.kind = SPAN_OPEN;
    span.end = at;
    while (!is_last) {
        unsigned char head[3];
        if (at + 3 > size || file->steps-- <= 0 ||
            !file_read_at(file->fd, at, head, sizeof(head))) {
            return span;
        }
        uint32_t word = (uint32_t)head[0] | (uint32_t)head[1] << 8 | (uint32_t)head[2] << 16;
        unsigned type = word >> 1 & 3;
        is_last = (word & 1) != 0;
        at += 3 + (type == 1 ? 1 : (int64_t)(word >> 3));
        if (type == 3) {
            span.kind = SPAN_BAD;
            return span;
        }
        if (at > size) {
            return span;
        }
        span.end = at;
    }
    at += has_checksum ? 4 : 0;
    if (at <= size) {
        span.kind = SPAN_FRAME;
        span.end = at;
    }
    return span;
}

struct span span_at(struct span_file *file, int64_t offset, int64_t size)
{
    struct span span = {.kind = SPAN_BAD, .begin = offset, .end = offset};
    unsigned char head[8];
    int64_t left = size - offset;
    size_t count = left < (int64_t)sizeof(head) ? (size_t)(left > 0 ? left : 0) : sizeof(head);
    if (count < sizeof(head)) {
        span.kind = SPAN_TORN;
        return span;
    }
    if (!file_read_at(file->fd, offset, head, sizeof(head))) {
        return span;
    }
    uint32_t magic = entry_u32(head);
    if ((magic & ~UINT32_C(15)) == SKIP_MAGIC) {
        int64_t end = offset + ENTRY_HEAD_BYTES + entry_u32(head + 4);
        span.kind = end <= size ? SPAN_SKIP : SPAN_TORN;
        span.end = end <= size ? end : offset;
        return span;
    }
    if (magic != FRAME_MAGIC || (head[4] & 8) != 0) {
        return span;
    }
    return walk_blocks(file, span, offset + 4 + header_bytes(head[4]), size, (head[4] & 4) != 0);
}

int64_t span_search(struct span_file *file, int64_t offset, int64_t size)
{
    unsigned char window[WINDOW_BYTES];
    while (offset + 4 <= size) {
        int64_t left = size - offset;
        size_t count = left < WINDOW_BYTES ? (size_t)left : WINDOW_BYTES;
        file->steps -= WINDOW_STEPS;
        if (file->steps <= 0 || !file_read_at(file->fd, offset, window, count)) {
            return size;
        }
        for (size_t i = 0; i + 4 <= count; i++) {
            uint32_t magic = entry_u32(window + i);
            if (magic == FRAME_MAGIC || magic == ENTRY_MAGIC) {
                return offset + (int64_t)i;
            }
        }
        offset += (int64_t)count - 3;
    }
    return size;
}

bool span_entry(int fd, int64_t end, char *text, struct entry *out, int64_t *begin)
{
    unsigned char tail[ENTRY_TAIL_BYTES];
    unsigned char head[ENTRY_HEAD_BYTES];
    if (end < ENTRY_HEAD_BYTES + ENTRY_TAIL_BYTES ||
        !file_read_at(fd, end - ENTRY_TAIL_BYTES, tail, sizeof(tail)) ||
        entry_u32(tail + 4) != ENTRY_END) {
        return false;
    }
    int64_t length = entry_u32(tail);
    int64_t text_bytes = length - ENTRY_HEAD_BYTES - ENTRY_TAIL_BYTES;
    *begin = end - length;
    if (text_bytes <= 0 || text_bytes > ENTRY_MOST_BYTES || *begin < 0 ||
        !file_read_at(fd, *begin, head, sizeof(head)) || entry_u32(head) != ENTRY_MAGIC ||
        entry_u32(head + 4) != (uint32_t)(length - ENTRY_HEAD_BYTES)) {
        return false;
    }
    return file_read_at(fd, *begin + ENTRY_HEAD_BYTES, text, (size_t)text_bytes) &&
           entry_read(text, (size_t)text_bytes, out);
}

int64_t span_search_entry(struct span_file *file, int64_t least, int64_t end, char *text)
{
    unsigned char window[WINDOW_BYTES];
    struct entry entry;
    int64_t begin = 0;
    while (end - least >= ENTRY_TAIL_BYTES) {
        int64_t from = end - least < WINDOW_BYTES ? least : end - WINDOW_BYTES;
        size_t count = (size_t)(end - from);
        file->steps -= WINDOW_STEPS;
        if (!file_read_at(file->fd, from, window, count)) {
            return -1;
        }
        for (size_t i = count; i >= 4 && file->steps > 0; i--) {
            if (entry_u32(window + i - 4) == ENTRY_END && file->steps-- > 0 &&
                span_entry(file->fd, from + (int64_t)i, text, &entry, &begin)) {
                return from + (int64_t)i;
            }
        }
        if (from == least || file->steps <= 0) {
            return -1;
        }
        end = from + 3;
    }
    return -1;
}
