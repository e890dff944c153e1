/*
 * text_file.c - read a file that a person wrote, however the editor saved it.
 *
 * Why:   Windows editors add a byte order mark, and `>` in Windows PowerShell writes UTF-16.
 * Rules: iconv is not used, because it keeps copies of what may be a secret in its own buffers.
 *        Without a byte order mark, the encoding is never guessed.
 * See:   tests/unit/base/test_text_file.c; tests/fuzz/fuzz_base_text_file.c
 */
#include "farshore/base/text_file.h"

#include <errno.h>
#include <string.h>

#include "farshore/base/system.h"

#define UTF8_MARK "\xef\xbb\xbf"
#define KIB ((size_t)1 << 10)
#define MIB ((size_t)1 << 20)

bool text_file_is_utf16(const char *bytes, size_t count)
{
    return count >= 2 && (memcmp(bytes, "\xff\xfe", 2) == 0 || memcmp(bytes, "\xfe\xff", 2) == 0);
}

static uint32_t unit_at(const struct strbuf *text, size_t at)
{
    const unsigned char *bytes = (const unsigned char *)text->text;
    size_t high = bytes[0] == 0xfe ? 0 : 1;
    return (uint32_t)bytes[at + high] << 8 | bytes[at + 1 - high];
}

static void put_utf8(struct strbuf *out, uint32_t point)
{
    static const uint32_t first[] = {0, 0xc0, 0xe0, 0xf0};
    unsigned more = point < 0x80 ? 0 : point < 0x800 ? 1 : point < 0x10000 ? 2 : 3;
    strbuf_put_char(out, (char)(first[more] | point >> (6 * more)));
    while (more > 0) {
        more--;
        strbuf_put_char(out, (char)(0x80 | (point >> (6 * more) & 0x3f)));
    }
}

/* False at an unpaired surrogate, or if half a unit is left over. */
static bool put_utf16(struct strbuf *out, const struct strbuf *text)
{
    size_t at = 2;
    for (; at + 2 <= text->length; at += 2) {
        uint32_t point = unit_at(text, at);
        uint32_t next = at + 4 <= text->length ? unit_at(text, at + 2) : 0;
        if (point >> 10 == 0xd800 >> 10 && next >> 10 == 0xdc00 >> 10) {
            point = 0x10000 + ((point & 0x3ff) << 10 | (next & 0x3ff));
            at += 2;
        } else if (point >= 0xd800 && point <= 0xdfff) {
            return false;
        }
        put_utf8(out, point);
    }
    return at == text->length;
}

enum fs_status text_file_decode(struct strbuf *text, struct err *err)
{
    if (text_file_is_utf16(text->text, text->length)) {
        struct strbuf decoded;
        strbuf_init(&decoded, text->alloc);
        bool is_valid = put_utf16(&decoded, text);
        strbuf_destroy(text);
        *text = decoded;
        if (!is_valid) {
            return err_set(err, ST_INVALID, "contains invalid UTF-16; save the file as UTF-8");
        }
    } else if (strncmp(text->text, UTF8_MARK, strlen(UTF8_MARK)) == 0) {
        text->length -= strlen(UTF8_MARK);
        memmove(text->text, text->text + strlen(UTF8_MARK), text->length + 1);
    }
    if (text->has_failed) {
        return err_set(err, ST_NO_MEMORY, "out of memory");
    }
    return strlen(text->text) == text->length
               ? ST_OK
               : err_set(err, ST_INVALID, "contains a zero byte; save the file as UTF-8");
}

static enum fs_status too_large(size_t limit_bytes, struct err *err)
{
    size_t unit = limit_bytes % MIB == 0 ? MIB : limit_bytes % KIB == 0 ? KIB : 1;
    return err_set(err, ST_FULL, "larger than the limit of %zu %s", limit_bytes / unit,
                   unit == MIB   ? "MiB"
                   : unit == KIB ? "KiB"
                                 : "bytes");
}

enum fs_status text_file_read(const char *path, enum file_kind kind, size_t limit_bytes,
                              struct strbuf *out, struct stat *info, struct err *err)
{
    enum fs_status status = file_read(path, kind, limit_bytes, out, info);
    if (status == ST_FULL) {
        return too_large(limit_bytes, err);
    }
    if (status != ST_OK) {
        const char *cause = status == ST_REFUSED ? "not a regular file" : system_error_text(errno);
        return err_set(err, status, "%s", cause != NULL ? cause : "cannot read the file");
    }
    status = text_file_decode(out, err);
    return status == ST_OK && out->length > limit_bytes ? too_large(limit_bytes, err) : status;
}
