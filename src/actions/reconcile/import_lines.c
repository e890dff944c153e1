/*
 * import_lines.c - read the lines of an export as UTF-8, however a shell saved it, in bounded memory.
 *
 * Why:   `>` in Windows PowerShell writes UTF-16, and a run reads each folder again from its offset.
 * How:   a byte order mark at the file's start gives the encoding of all lines. They are split as they
 *        are stored, and text_file_decode() converts each. The marks of joined files are skipped.
 * See:   tests/unit/actions/reconcile/test_import_file.c
 */
#include "import_lines.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include "farshore/base/text_file.h"

/*
 * nats-server stores at most 32 MiB a message in a file (rlBadThresh in its filestore.go). A memory stream's
 * messages come here if a stream has refused them, and max_payload is at most 64 MiB unless max_pending
 * is raised. That is 86 MiB in base64, and the rest is for the subject and the headers.
 */
#define LINE_BYTES_MOST ((size_t)96 << 20)
#define BLANK_BYTES_MOST 65536
#define CHARACTER_BYTES_MOST 4
#define BLANKS " \t\r\n"
#define UTF8_MARK "\xef\xbb\xbf"
#define UTF16_MARK 0xfeff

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

bool import_lines_begin(struct import_lines *lines, FILE *file, int64_t offset)
{
    *lines = (struct import_lines){.file = file};
    strbuf_init(&lines->line, alloc_heap());
    lines->unit_bytes = text_file_is_utf16((const char *)lines->buffer, fill(lines)) ? 2 : 1;
    memcpy(lines->mark, lines->buffer, sizeof(lines->mark));
    if (offset == 0) {
        return true;
    }
    lines->buffer_offset = offset;
    lines->filled = 0;
    return fseeko(file, offset, SEEK_SET) == 0;
}

/* The code unit at a place in the buffer. */
static unsigned unit_at(const struct import_lines *lines, size_t at)
{
    const unsigned char *bytes = lines->buffer + at;
    size_t high = lines->mark[0] == '\xfe' ? 0 : 1;
    return lines->unit_bytes == 1 ? bytes[0] : (unsigned)bytes[high] << 8 | bytes[1 - high];
}

/* Skip blanks and byte order marks. Returns a problem or NULL. */
static const char *skip_blanks(struct import_lines *lines)
{
    for (size_t skipped = 0, left = 0; (left = fill(lines)) >= lines->unit_bytes;) {
        unsigned unit = unit_at(lines, lines->at);
        size_t length = lines->unit_bytes;
        if (length == 1 && left >= 3 && memcmp(lines->buffer + lines->at, UTF8_MARK, 3) == 0) {
            length = 3;
        } else if (unit != UTF16_MARK && (unit == 0 || unit > ' ' || !strchr(BLANKS, (int)unit))) {
            return unit == '{' ? NULL
                               : "it does not begin with {, so the file is damaged, compressed, "
                                 "in mixed encodings or not from `farshore gate export`";
        }
        lines->line_ends += unit == '\n';
        lines->at += length;
        skipped += length;
        if (skipped > BLANK_BYTES_MOST) {
            return "it follows 64 KiB of blank space, so the file is not from `farshore gate "
                   "export`";
        }
    }
    return NULL;
}

/* The place of the next line feed in the buffer, or the buffer's end. */
static size_t find_line_end(const struct import_lines *lines)
{
    if (lines->unit_bytes == 1) {
        const unsigned char *end =
            memchr(lines->buffer + lines->at, '\n', lines->filled - lines->at);
        return end != NULL ? (size_t)(end - lines->buffer) : lines->filled;
    }
    for (size_t at = lines->at; at + 2 <= lines->filled; at += 2) {
        if (unit_at(lines, at) == '\n') {
            return at;
        }
    }
    return lines->filled;
}

/* Append the buffer's part of the line. Returns a problem or NULL. */
static const char *take_part(struct import_lines *lines, bool *is_whole)
{
    const char *part = (const char *)lines->buffer + lines->at;
    size_t end = find_line_end(lines), length = end - lines->at;
    if (lines->unit_bytes == 2 && lines->line.length == 0) {
        strbuf_put_bytes(&lines->line, lines->mark, sizeof(lines->mark));
    }
    strbuf_put_bytes(&lines->line, part, length);
    *is_whole = end < lines->filled;
    lines->at = *is_whole ? end + lines->unit_bytes : end;
    if (lines->line.length > LINE_BYTES_MOST * lines->unit_bytes) {
        return "it is longer than 96 MiB, which no message needs, so the file is damaged or not "
               "from `farshore gate export`";
    }
    return lines->unit_bytes == 1 && memchr(part, '\0', length) != NULL
               ? "it has a zero byte, so the file is damaged or not UTF-8"
               : NULL;
}

enum fs_status import_lines_next(struct import_lines *lines, struct err *err)
{
    struct strbuf *line = &lines->line;
    bool is_whole = false;
    const char *problem = skip_blanks(lines);
    if (problem != NULL || fill(lines) > 0) {
        lines->number = lines->line_ends + 1;
        lines->offset = lines->buffer_offset + (int64_t)lines->at;
    }
    strbuf_reset(line);
    while (problem == NULL && !is_whole && !line->has_failed && fill(lines) > 0) {
        problem = take_part(lines, &is_whole);
    }
    if (problem == NULL && lines->unit_bytes == 2 && text_file_decode(line, NULL) == ST_INVALID) {
        problem = "it is not valid UTF-16; the file may be cut, or in mixed encodings";
    }
    lines->line_ends += is_whole;
    if (ferror(lines->file) != 0) {
        return err_set_errno(err, ST_IO, errno, "cannot read it");
    }
    if (problem != NULL) {
        return err_set(err, ST_CORRUPT, "line %" PRIu64 ": %s", lines->number, problem);
    }
    TRY(strbuf_check(line, err));
    return line->length > 0 ? ST_OK : ST_END;
}
