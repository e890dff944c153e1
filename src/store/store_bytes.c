/*
 * store_bytes.c - bounded reading of the server's files and of its binary encodings.
 */
#include "farshore/store/store_bytes.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/file.h"
#include "farshore/core/util/s2_block.h"

struct store_bytes store_bytes_of(const struct strbuf *buf)
{
    return (struct store_bytes){.at = (const uint8_t *)buf->text, .length = buf->length};
}

struct json_span store_bytes_json(struct store_bytes bytes)
{
    return json_span((const char *)bytes.at, bytes.length);
}

struct store_bytes store_take(struct store_bytes *in, uint64_t count)
{
    if (in->has_failed || count > in->length) {
        in->has_failed = true;
        in->length = 0;
        return *in;
    }
    struct store_bytes taken = {.at = in->at, .length = (size_t)count};
    in->at += taken.length;
    in->length -= taken.length;
    return taken;
}

uint64_t store_take_number(struct store_bytes *in, size_t count)
{
    struct store_bytes taken = store_take(in, count);
    uint64_t value = 0;
    for (size_t i = 0; i < taken.length; i++) {
        value |= (uint64_t)taken.at[i] << (8 * i);
    }
    return value;
}

uint64_t store_take_varint(struct store_bytes *in)
{
    uint64_t value = 0;
    for (unsigned shift = 0; shift < 64; shift += 7) {
        uint64_t byte = store_take_number(in, 1);
        value |= (byte & 0x7f) << shift;
        if (byte < 0x80) {
            return in->has_failed ? 0 : value;
        }
    }
    (void)store_take(in, UINT64_MAX);
    return 0;
}

struct store_bytes store_take_sized(struct store_bytes *in, size_t length_bytes)
{
    return store_take(in, store_take_number(in, length_bytes));
}

bool store_inflate_block(struct store_bytes in, struct strbuf *out)
{
    size_t length = 0, begin = 0;
    if (out->length > STORE_FILE_MOST ||
        !s2_block_length(in.at, in.length, STORE_FILE_MOST - out->length, &length, &begin) ||
        !strbuf_reserve(out, length + 1)) {
        return false;
    }
    bool is_good = s2_block_decode(in.at + begin, in.length - begin,
                                   (uint8_t *)out->text + out->length, length);
    out->length += is_good ? length : 0;
    out->text[out->length] = '\0';
    return is_good;
}

bool store_inflate_frames(struct store_bytes in, struct strbuf *out)
{
    while (in.length > 0) {
        uint64_t kind = store_take_number(&in, 1);
        struct store_bytes frame = store_take_sized(&in, 3);
        if (kind >= 0x80) { /* the stream identifier, or a skippable frame */
            continue;
        }
        (void)store_take(&frame, 4); /* its CRC; the records have checksums of their own */
        if (frame.has_failed || kind > 1 || (kind == 0 && !store_inflate_block(frame, out))) {
            return false;
        }
        if (kind == 1) {
            strbuf_put_bytes(out, (const char *)frame.at, frame.length);
        }
    }
    return !in.has_failed && !out->has_failed;
}

enum fs_status store_read_file(const char *folder, const char *name, struct strbuf *out,
                               struct err *err)
{
    char path[FILE_PATH_BYTES];
    strbuf_reset(out);
    TRY(path_join(path, sizeof(path), folder, name, err));
    enum fs_status status = file_read(path, FILE_REGULAR, STORE_FILE_MOST, out, NULL);
    if (status == ST_FULL || status == ST_REFUSED) {
        return err_set(err, ST_CORRUPT, "%s is not a regular file of at most 1 GiB", path);
    }
    return status == ST_OK || status == ST_NOT_FOUND
               ? status
               : err_set_errno(err, status, errno, "cannot read %s", path);
}

static int is_entry(const struct dirent *entry)
{
    return strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0;
}

enum fs_status store_list_open(struct store_list *list, const char *folder, struct err *err)
{
    *list = (struct store_list){0};
    int count = scandir(folder, &list->entries, is_entry, versionsort);
    if (count < 0) {
        return errno == ENOENT ? ST_OK : err_set_errno(err, ST_IO, errno, "cannot list %s", folder);
    }
    list->count = (size_t)count;
    return ST_OK;
}

void store_list_close(struct store_list *list)
{
    for (size_t i = 0; i < list->count; i++) {
        free(list->entries[i]);
    }
    free((void *)list->entries);
    *list = (struct store_list){0};
}
