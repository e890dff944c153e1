/*
 * text_file.c - read a file that a person wrote, however the editor saved it.
 *
 * Why:   Windows editors add a byte order mark, and `>` in Windows PowerShell writes UTF-16.
 * Rules: the encoding is never guessed: a file without a byte order mark is UTF-8.
 * See:   tests/unit/base/test_text_file.c; tests/fuzz/fuzz_base_text_file.c
 */
#include "farshore/base/text_file.h"

#include <errno.h>
#include <iconv.h>
#include <string.h>

#include <utf8proc.h>

#include "farshore/base/system.h"

#define UTF8_MARK "\xef\xbb\xbf"
#define KIB ((size_t)1 << 10)
#define MIB ((size_t)1 << 20)

bool text_file_is_utf16(const char *bytes, size_t count)
{
    return count >= 2 && (memcmp(bytes, "\xff\xfe", 2) == 0 || memcmp(bytes, "\xfe\xff", 2) == 0);
}

/*
 * The text may be a secret. Asked for UTF-8, glibc would leave its code points in a buffer of its
 * own, so they go to a buffer that the caller's allocator can wipe, and are encoded in place.
 */
static enum fs_status decode_utf16(struct strbuf *text, struct err *err)
{
    struct strbuf decoded;
    size_t in_bytes = text->length, out_bytes = in_bytes / 2 * sizeof(utf8proc_int32_t);
    iconv_t converter = iconv_open("WCHAR_T", "UTF-16");
    if ((intptr_t)converter == -1) {
        return err_set_errno(err, ST_INVALID, errno,
                             "cannot convert UTF-16; save the file as UTF-8");
    }
    strbuf_init(&decoded, text->alloc);
    bool has_room = strbuf_reserve(&decoded, out_bytes);
    char *in = text->text, *out = decoded.text;
    bool is_valid = has_room && iconv(converter, &in, &in_bytes, &out, &out_bytes) != (size_t)-1;
    (void)iconv_close(converter);
    if (has_room) {
        ptrdiff_t points = (out - decoded.text) / (ptrdiff_t)sizeof(utf8proc_int32_t);
        decoded.length = (size_t)utf8proc_reencode((void *)decoded.text, points, 0);
    }
    strbuf_destroy(text);
    *text = decoded;
    return !has_room  ? err_no_memory(err)
           : is_valid ? ST_OK
                      : err_set(err, ST_INVALID, "contains invalid UTF-16; save the file as UTF-8");
}

enum fs_status text_file_decode(struct strbuf *text, struct err *err)
{
    TRY(strbuf_check(text, err));
    if (text_file_is_utf16(text->text, text->length)) {
        TRY(decode_utf16(text, err));
    } else if (strncmp(text->text, UTF8_MARK, strlen(UTF8_MARK)) == 0) {
        text->length -= strlen(UTF8_MARK);
        memmove(text->text, text->text + strlen(UTF8_MARK), text->length + 1);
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
    TRY(text_file_decode(out, err));
    return out->length > limit_bytes ? too_large(limit_bytes, err) : ST_OK;
}
