/*
 * import_lines.c - read the lines of an export as UTF-8, however a shell saved it, in bounded memory.
 *
 * Why:   `>` in Windows PowerShell writes UTF-16, and such a file may be joined with others.
 * How:   each line begins with an ASCII character, so the place of a zero byte in its first two bytes gives
 *        its encoding. A line can thus be read from its offset alone, and byte order marks are skipped.
 * See:   tests/unit/actions/reconcile/test_import_file.c
 */
#include "import_lines.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include <utf8proc.h>

/*
 * nats-server stores at most 32 MiB a message in a file (rlBadThresh in its filestore.go). A memory stream's
 * messages come here if a stream has refused them, and max_payload is at most 64 MiB unless max_pending
 * is raised. That is 86 MiB in base64, and the rest is for the subject and the headers.
 */
#define LINE_BYTES_MOST ((size_t)96 << 20)
#define BLANK_BYTES_MOST 65536
#define CHARACTER_BYTES_MOST 4
#define BLANKS " \t\r\n"

enum encoding {
    ENCODING_UTF8,
    ENCODING_UTF16_LITTLE,
    ENCODING_UTF16_BIG,
};

void import_lines_begin(struct import_lines *lines, FILE *file, int64_t offset)
{
    *lines = (struct import_lines){.file = file, .buffer_offset = offset};
    strbuf_init(&lines->line, alloc_heap());
}

void import_lines_end(struct import_lines *lines)
{
    if (lines->file != NULL) {
        strbuf_destroy(&lines->line);
    }
}

/* The unread bytes of the buffer: a whole character, unless the file ends before. */
static size_t fill(struct import_lines *lines)
{
    size_t left = lines->filled - lines->at;
    if (left < CHARACTER_BYTES_MOST) {
        memmove(lines->buffer, lines->buffer + lines->at, left);
        lines->buffer_offset += (int64_t)lines->at;
        lines->at = 0;
        lines->filled =
            left + fread(lines->buffer + left, 1, sizeof(lines->buffer) - left, lines->file);
    }
    return lines->filled - lines->at;
}

static uint32_t unit_at(const unsigned char *bytes, enum encoding encoding)
{
    return encoding == ENCODING_UTF8           ? bytes[0]
           : encoding == ENCODING_UTF16_LITTLE ? (uint32_t)bytes[1] << 8 | bytes[0]
                                               : (uint32_t)bytes[0] << 8 | bytes[1];
}

static size_t mark_length(const unsigned char *bytes, size_t count)
{
    if (count >= 3 && memcmp(bytes, "\xef\xbb\xbf", 3) == 0) {
        return 3;
    }
    return count >= 2 && (memcmp(bytes, "\xff\xfe", 2) == 0 || memcmp(bytes, "\xfe\xff", 2) == 0)
               ? 2
               : 0;
}

/* Skip blanks and byte order marks, and find the encoding of what follows. Returns a problem or NULL. */
static const char *skip_blanks(struct import_lines *lines, enum encoding *encoding)
{
    for (size_t skipped = 0, left = 0; (left = fill(lines)) > 0;) {
        const unsigned char *bytes = lines->buffer + lines->at;
        size_t length = mark_length(bytes, left);
        *encoding = left >= 2 && bytes[0] == 0   ? ENCODING_UTF16_BIG
                    : left >= 2 && bytes[1] == 0 ? ENCODING_UTF16_LITTLE
                                                 : ENCODING_UTF8;
        if (length == 0) {
            uint32_t unit = unit_at(bytes, *encoding);
            if (unit == 0 || unit > ' ' || strchr(BLANKS, (int)unit) == NULL) {
                return unit == '{' ? NULL
                                   : "it does not begin with {, so the file is damaged, compressed "
                                     "or not from `farshore gate export`";
            }
            lines->line_ends += unit == '\n';
            length = *encoding == ENCODING_UTF8 ? 1 : 2;
        }
        lines->at += length;
        skipped += length;
        if (skipped > BLANK_BYTES_MOST) {
            return "it follows 64 KiB of blank space, so the file is not from `farshore gate "
                   "export`";
        }
    }
    return NULL;
}

/* Append the buffer's part of the line. */
static void take_utf8(struct import_lines *lines, bool *is_whole)
{
    const char *bytes = (const char *)lines->buffer + lines->at;
    const char *end = memchr(bytes, '\n', lines->filled - lines->at);
    size_t length = end != NULL ? (size_t)(end - bytes) : lines->filled - lines->at;
    strbuf_put_bytes(&lines->line, bytes, length);
    *is_whole = end != NULL;
    lines->at += length + *is_whole;
}

/* The same; returns a problem or NULL. */
static const char *take_utf16(struct import_lines *lines, enum encoding encoding, bool *is_whole)
{
    unsigned char text[sizeof(lines->buffer) / 2 * 3];
    size_t length = 0;
    do {
        const unsigned char *bytes = lines->buffer + lines->at;
        size_t left = lines->filled - lines->at;
        uint32_t point = left >= 2 ? unit_at(bytes, encoding) : 0xd800;
        uint32_t next = left >= 4 ? unit_at(bytes + 2, encoding) : 0;
        if (point >> 10 == 0xd800 >> 10 && next >> 10 == 0xdc00 >> 10) {
            point = 0x10000 + ((point & 0x3ff) << 10 | (next & 0x3ff));
            lines->at += 2;
        } else if (point >= 0xd800 && point <= 0xdfff) {
            return "it is not valid UTF-16; the file may be cut";
        }
        lines->at += 2;
        *is_whole = point == '\n';
        length += *is_whole ? 0 : (size_t)utf8proc_encode_char((int32_t)point, text + length);
    } while (!*is_whole && lines->filled - lines->at >= CHARACTER_BYTES_MOST);
    strbuf_put_bytes(&lines->line, (const char *)text, length);
    return NULL;
}

/* Check the bytes from `from` on, which were just appended. */
static const char *check_part(const struct strbuf *line, size_t from)
{
    if (line->length > LINE_BYTES_MOST) {
        return "it is longer than 96 MiB, which no message needs, so the file is damaged or not "
               "from `farshore gate export`";
    }
    return memchr(line->text + from, '\0', line->length - from) != NULL
               ? "it has a zero byte, so the file is damaged"
               : NULL;
}

enum fs_status import_lines_next(struct import_lines *lines, struct err *err)
{
    enum encoding encoding = ENCODING_UTF8;
    struct strbuf *line = &lines->line;
    bool is_whole = false;
    const char *problem = skip_blanks(lines, &encoding);
    if (problem != NULL || fill(lines) > 0) {
        lines->number = lines->line_ends + 1;
        lines->offset = lines->buffer_offset + (int64_t)lines->at;
    }
    strbuf_reset(line);
    while (problem == NULL && !is_whole && !line->has_failed && fill(lines) > 0) {
        size_t from = line->length;
        if (encoding == ENCODING_UTF8) {
            take_utf8(lines, &is_whole);
        } else {
            problem = take_utf16(lines, encoding, &is_whole);
        }
        problem = problem != NULL ? problem : check_part(line, from);
    }
    lines->line_ends += is_whole;
    if (ferror(lines->file) != 0) {
        return err_set_errno(err, ST_IO, errno, "cannot read it");
    }
    if (problem != NULL) {
        return err_set(err, ST_CORRUPT, "line %" PRIu64 ": %s", lines->number, problem);
    }
    return line->has_failed   ? err_set(err, ST_NO_MEMORY, "out of memory")
           : line->length > 0 ? ST_OK
                              : ST_END;
}
