/*
 * marks.c - reviewers' notes, stored next to a recording.
 *
 * Why:   a note in the recording itself would break its hash chain.
 * How:   one JSON line per mark, appended in one write, and sorted in memory by event.
 * Rules: the file is untrusted: texts are cleaned, invalid lines are skipped, sizes are bounded.
 * See:   docs/develop/stored-formats.md "Recording"; tests/unit/record/read/test_marks.c
 */
#include "farshore/record/marks.h"
#include "farshore/base/clock.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "farshore/base/duration.h"
#include "farshore/base/strbuf.h"
#include "farshore/base/text.h"
#include "farshore/base/text_file.h"
#include "farshore/core/formats/incident.h"
#include "farshore/core/util/json_out.h"
#include "record/format/entry.h"

#define FILE_BYTES (2 << 20) /* read of a marks file at most */
#define KIND "mark"

struct row {
    struct recording_incident place;
    char text[INCIDENT_TEXT_BYTES];
};

struct marks {
    char path[FILE_PATH_BYTES];
    struct row *rows[MARKS_MOST];
    size_t count;
};

/* In order of the recording; of those at one event the later one comes last. */
static enum fs_status insert(struct marks *marks, const struct recording_incident *place,
                             const char *text, struct err *err)
{
    size_t at = marks->count;
    struct row *row = malloc(sizeof(*row));
    if (row == NULL) {
        return err_set(err, ST_NO_MEMORY, "no memory");
    }
    text_copy(row->text, sizeof(row->text), text);
    row->place = *place;
    row->place.kind = KIND;
    row->place.text = row->text;
    while (at > 0 && marks->rows[at - 1]->place.seq > place->seq) {
        marks->rows[at] = marks->rows[at - 1];
        at--;
    }
    marks->rows[at] = row;
    marks->count++;
    return ST_OK;
}

static enum fs_status read_lines(struct marks *marks, const char *bytes, size_t count,
                                 struct err *err)
{
    for (size_t at = 0; at < count && marks->count < MARKS_MOST;) {
        const char *end = memchr(bytes + at, '\n', count - at);
        size_t length = end != NULL ? (size_t)(end - bytes) - at : count - at;
        struct entry_incident mark;
        if (entry_read_incident(json_span(bytes + at, length), &mark) &&
            strcmp(mark.type, KIND) == 0 && mark.seq > 0) {
            struct recording_incident place = {
                .seq = mark.seq, .mono_ns = mark.mono_ns, .at_ns = mark.at_ns};
            TRY(insert(marks, &place, mark.text, err));
        }
        at += length + 1;
    }
    return ST_OK;
}

/* UTF-16 is refused and not decoded, because new marks are appended as UTF-8. */
static enum fs_status load(struct marks *marks, struct err *err)
{
    TEXT_BUF(text);
    enum fs_status status = file_read(marks->path, FILE_REGULAR, FILE_BYTES, &text, NULL);
    if (status == ST_FULL) {
        status = err_set(err, ST_IO, "%s: larger than the limit of %d MiB", marks->path,
                         FILE_BYTES >> 20);
    } else if (status != ST_OK && status != ST_NOT_FOUND) {
        status = err_set_errno(err, ST_IO, errno, "%s", marks->path);
    } else if (text_file_is_utf16(text.text, text.length)) {
        status = err_set(err, ST_IO, "%s: the file is UTF-16; save it as UTF-8", marks->path);
    } else {
        (void)text_file_decode(&text,
                               NULL); /* a line with a zero byte is skipped like any bad line */
        status = read_lines(marks, text.text, text.length, err);
    }
    return status;
}

DEFINE_AUTO(marks_close, struct marks *)

enum fs_status marks_open(const char *recording_path, struct marks **out, struct err *err)
{
    AUTO(marks_close_at) struct marks *marks = calloc(1, sizeof(*marks));
    *out = NULL;
    if (marks == NULL) {
        return err_set(err, ST_NO_MEMORY, "no memory");
    }
    int length = snprintf(marks->path, sizeof(marks->path), "%s" MARKS_SUFFIX, recording_path);
    if (length == 0 || (size_t)length >= sizeof(marks->path)) {
        return err_set(err, ST_IO, "the path is too long");
    }
    TRY(load(marks, err));
    *out = TAKE(marks);
    return ST_OK;
}

void marks_close(struct marks *marks)
{
    for (size_t i = 0; marks != NULL && i < marks->count; i++) {
        free(marks->rows[i]);
    }
    free(marks);
}

size_t marks_count(const struct marks *marks)
{
    return marks->count;
}

const struct recording_incident *marks_get(const struct marks *marks, size_t index)
{
    return index < marks->count ? &marks->rows[index]->place : NULL;
}

static void put_line(struct strbuf *line, const struct recording_incident *place, const char *text,
                     const char *by)
{
    char clean[INCIDENT_TEXT_BYTES];
    struct json_out out = json_out_object(line);
    text_clean(clean, sizeof(clean), by, strlen(by));
    json_text(&out, "type", KIND);
    json_uint(&out, "seq", place->seq);
    json_int(&out, "mono_ns", place->mono_ns);
    json_int(&out, "at_ns", place->at_ns);
    json_text(&out, "text", text);
    json_text(&out, "by", clean);
    json_int(&out, "added_at_ns", clock_wall_ns());
    json_close(&out, '}');
    strbuf_put_char(line, '\n');
}

/* Appends all or nothing: a partial write is truncated again. */
static enum fs_status append(const char *path, const struct strbuf *line, struct err *err)
{
    struct stat info = {.st_size = 0};
    AUTO(file_close_at) int fd = file_create(path, O_RDWR | O_APPEND);
    bool is_open = fd >= 0 && fstat(fd, &info) == 0;
    char last = '\n'; /* an editor may have left the last line without its end */
    (void)file_read_at(fd, info.st_size - 1, &last, 1);
    bool is_whole = is_open && (last == '\n' || file_write_all(fd, "\n", 1)) &&
                    file_write_all(fd, line->text, line->length) && fsync(fd) == 0;
    int reason = errno;
    if (is_open && !is_whole && ftruncate(fd, info.st_size) != 0) {
        reason = errno;
    }
    return is_whole ? ST_OK : err_set_errno(err, ST_IO, reason, "%s", path);
}

enum fs_status marks_add(struct marks *marks, const struct recording_incident *place,
                         const char *text, const char *by, struct err *err)
{
    char clean[INCIDENT_TEXT_BYTES];
    if (marks->count >= MARKS_MOST) {
        return err_set(err, ST_FULL, "the limit of %d marks is reached", MARKS_MOST);
    }
    text_clean(clean, sizeof(clean), text, strlen(text));
    TEXT_BUF(line);
    put_line(&line, place, clean, by);
    if (line.has_failed) {
        return err_set(err, ST_NO_MEMORY, "no memory");
    }
    TRY(append(marks->path, &line, err));
    return insert(marks, place, clean, err);
}
