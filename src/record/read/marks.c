/*
 * marks.c - what reviewers note beside a recording.
 *
 * Why:   a note in the recording itself would break the chain that shows nobody changed it.
 * How:   a line of JSON each, appended in one write, kept in memory in the recording's order.
 * Rules: outside data: texts are cleaned, what is no mark is passed over, all of it is bounded.
 * See:   docs/RECORDING.md section 8; tests/unit/record/read/test_marks.c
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

#include "farshore/base/alloc.h"
#include "farshore/base/duration.h"
#include "farshore/base/strbuf.h"
#include "farshore/base/text.h"
#include "farshore/core/incident.h"
#include "farshore/core/json.h"

#define FILE_BYTES (2 << 20) /* read of a marks file at most */
#define PATH_BYTES 4096
#define KIND "mark"

struct row {
    struct recording_incident place;
    char text[INCIDENT_TEXT_BYTES];
};

struct marks {
    char path[PATH_BYTES];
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

/* False for a line that is no mark. */
static bool read_line(const char *line, size_t length, struct recording_incident *place,
                      char text[INCIDENT_TEXT_BYTES])
{
    struct json_reader in;
    bool is_mark = false;
    json_begin(&in, line, length);
    if (json_next(&in) != JSON_OBJECT) {
        return false;
    }
    while (json_key(&in)) {
        if (json_key_is(&in, "type")) {
            char type[8] = "";
            is_mark = json_read_text(&in, type, sizeof(type)) && strcmp(type, KIND) == 0;
        } else if (json_key_is(&in, "seq")) {
            json_read_u64(&in, &place->seq);
        } else if (json_key_is(&in, "mono_ns")) {
            json_read_i64(&in, &place->mono_ns);
        } else if (json_key_is(&in, "at_ns")) {
            json_read_i64(&in, &place->at_ns);
        } else if (json_key_is(&in, "text")) {
            json_read_text(&in, text, INCIDENT_TEXT_BYTES);
        } else {
            json_skip(&in);
        }
    }
    return is_mark && !in.has_failed && place->seq > 0;
}

static enum fs_status read_lines(struct marks *marks, const char *bytes, size_t count,
                                 struct err *err)
{
    enum fs_status status = ST_OK;
    for (size_t at = 0; at < count && marks->count < MARKS_MOST && status == ST_OK;) {
        const char *end = memchr(bytes + at, '\n', count - at);
        size_t length = end != NULL ? (size_t)(end - bytes) - at : count - at;
        struct recording_incident place = {.seq = 0};
        char text[INCIDENT_TEXT_BYTES] = "";
        if (read_line(bytes + at, length, &place, text)) {
            status = insert(marks, &place, text, err);
        }
        at += length + 1;
    }
    return status;
}

static enum fs_status load(struct marks *marks, struct err *err)
{
    struct stat info;
    enum fs_status status = ST_OK;
    int fd = open(marks->path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
    if (fd < 0) {
        return errno == ENOENT ? ST_OK : err_set_errno(err, ST_IO, errno, "%s", marks->path);
    }
    char *bytes = fstat(fd, &info) == 0 && S_ISREG(info.st_mode) ? malloc(FILE_BYTES) : NULL;
    ssize_t count = bytes != NULL ? read(fd, bytes, FILE_BYTES) : -1;
    if (count < 0) {
        status = err_set_errno(err, ST_IO, errno, "%s", marks->path);
    } else {
        status = read_lines(marks, bytes, (size_t)count, err);
    }
    free(bytes);
    close(fd);
    return status;
}

enum fs_status marks_open(const char *recording_path, struct marks **out, struct err *err)
{
    struct marks *marks = calloc(1, sizeof(*marks));
    *out = NULL;
    if (marks == NULL) {
        return err_set(err, ST_NO_MEMORY, "no memory");
    }
    int length = snprintf(marks->path, sizeof(marks->path), "%s" MARKS_SUFFIX, recording_path);
    enum fs_status status = length > 0 && (size_t)length < sizeof(marks->path)
                                ? load(marks, err)
                                : err_set(err, ST_IO, "the path is too long");
    if (status != ST_OK) {
        marks_close(marks);
        return status;
    }
    *out = marks;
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
    strbuf_printf(line, "{\"type\":\"" KIND "\",\"seq\":%llu,\"mono_ns\":%lld,\"at_ns\":%lld",
                  (unsigned long long)place->seq, (long long)place->mono_ns,
                  (long long)place->at_ns);
    strbuf_put(line, ",\"text\":");
    strbuf_put_json(line, text);
    text_clean(clean, sizeof(clean), by, strlen(by));
    strbuf_put(line, ",\"by\":");
    strbuf_put_json(line, clean);
    strbuf_printf(line, ",\"added_at_ns\":%lld}\n", (long long)clock_wall_ns());
}

/* Whole, or not at all: what a full disk took half is cut off again. */
static enum fs_status append(const char *path, const struct strbuf *line, struct err *err)
{
    struct stat info = {.st_size = 0};
    int fd = open(path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC | O_NOCTTY, 0600);
    if (fd < 0 || fstat(fd, &info) != 0) {
        enum fs_status status = err_set_errno(err, ST_IO, errno, "%s", path);
        if (fd >= 0) {
            close(fd);
        }
        return status;
    }
    ssize_t count = write(fd, line->text, line->length);
    bool is_whole = count == (ssize_t)line->length && fsync(fd) == 0;
    int reason = count >= 0 && count < (ssize_t)line->length ? ENOSPC : errno;
    if (!is_whole && ftruncate(fd, info.st_size) != 0) {
        reason = errno;
    }
    close(fd);
    return is_whole ? ST_OK : err_set_errno(err, ST_IO, reason, "%s", path);
}

enum fs_status marks_add(struct marks *marks, const struct recording_incident *place,
                         const char *text, const char *by, struct err *err)
{
    struct strbuf line;
    char clean[INCIDENT_TEXT_BYTES];
    if (marks->count >= MARKS_MOST) {
        return err_set(err, ST_FULL, "there are %d marks already", MARKS_MOST);
    }
    text_clean(clean, sizeof(clean), text, strlen(text));
    strbuf_init(&line, alloc_heap());
    put_line(&line, place, clean, by);
    enum fs_status status =
        line.has_failed ? err_set(err, ST_NO_MEMORY, "no memory") : append(marks->path, &line, err);
    strbuf_destroy(&line);
    return status == ST_OK ? insert(marks, place, clean, err) : status;
}
