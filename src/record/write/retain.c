/*
 * retain.c - the recordings of a folder: the newest one; those that are too old, or too large
 *        together, are removed.
 *
 * Rules: only files that are named as recordings are, in this folder alone; the open one and those
 *        of other recorders (locked) stay. Oldest first, by name: names begin with the time.
 *        The newest few are never too old: one leap of the clock would take them all.
 * See:   tests/unit/record/write/test_retain.c
 */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "farshore/base/duration.h"
#include "farshore/base/file.h"
#include "farshore/record/marks.h"
#include "farshore/record/recorder.h"
#include "farshore/record/recording.h"
#include "outfile.h"

/* 20261124T001910Z-live-3fa2.frec */
static int is_recording(const struct dirent *row)
{
    static const char form[] = "00000000T000000Z-";
    const char *name = row->d_name;
    size_t length = strlen(name);
    size_t end = sizeof(RECORDER_SUFFIX) - 1;
    if (length < sizeof(form) - 1 + 1 + 5 + end ||
        strcmp(name + length - end, RECORDER_SUFFIX) != 0) {
        return 0;
    }
    for (size_t i = 0; i < sizeof(form) - 1; i++) {
        bool is_digit = name[i] >= '0' && name[i] <= '9';
        if (form[i] == '0' ? !is_digit : name[i] != form[i]) {
            return 0;
        }
    }
    return name[length - end - 5] == '-';
}

static bool remove_one(int folder, const char *name)
{
    int fd = openat(folder, name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    if (fd < 0) {
        return false;
    }
    bool is_free = flock(fd, LOCK_EX | LOCK_NB) == 0;
    bool is_gone = is_free && unlinkat(folder, name, 0) == 0;
    char marks[256 + sizeof(MARKS_SUFFIX)];
    (void)snprintf(marks, sizeof(marks), "%.255s" MARKS_SUFFIX, name);
    if (is_gone) {
        (void)unlinkat(folder, marks, 0); /* remove its marks file too */
    }
    close(fd);
    return is_gone;
}

#define NEVER_OLD 5 /* recordings */

struct limits {
    int64_t oldest_ns; /* older files are removed; INT64_MIN no limit */
    int64_t bytes;     /* in excess of the limit; <= 0 fits */
};

/* Remove the file if it is too old, or the folder is too large. */
static bool remove_if_over_limit(const struct outfile *file, int folder, const char *name,
                                 struct limits *limits)
{
    struct stat info;
    if ((file->fd >= 0 && strcmp(name, file->name) == 0) ||
        fstatat(folder, name, &info, AT_SYMLINK_NOFOLLOW) != 0 || !S_ISREG(info.st_mode)) {
        return false;
    }
    int64_t at_ns = (int64_t)info.st_mtim.tv_sec * NS_PER_S;
    if ((at_ns >= limits->oldest_ns && limits->bytes <= 0) || !remove_one(folder, name)) {
        return false;
    }
    limits->bytes -= info.st_size;
    return true;
}

static int64_t bytes_of(int folder, const char *name)
{
    struct stat info;
    return fstatat(folder, name, &info, AT_SYMLINK_NOFOLLOW) == 0 && S_ISREG(info.st_mode)
               ? info.st_size
               : 0;
}

uint64_t outfile_retain(const struct outfile *file, const char *folder, int64_t keep_ns,
                        int64_t keep_bytes, int64_t now_ns)
{
    AUTO_FREE struct dirent **rows = NULL;
    uint64_t removed = 0;
    int fd = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int count = fd >= 0 ? scandir(folder, &rows, is_recording, alphasort) : -1;
    struct limits limits = {.oldest_ns = keep_ns < 0 ? INT64_MIN : now_ns - keep_ns,
                            .bytes = keep_bytes < 0 ? INT64_MIN / 2 : -keep_bytes};
    for (int i = 0; i < count; i++) {
        limits.bytes += bytes_of(fd, rows[i]->d_name);
    }
    for (int i = 0; i < count; i++) {
        limits.oldest_ns = i < count - NEVER_OLD ? limits.oldest_ns : INT64_MIN;
        removed += remove_if_over_limit(file, fd, rows[i]->d_name, &limits) ? 1 : 0;
        free(rows[i]);
    }
    if (fd >= 0) {
        close(fd);
    }
    return removed;
}

struct newest {
    char name[256];
    bool is_named; /* as a recorder does: then the names are in order */
    int64_t at_ns; /* else the last change */
};

static void compare_newest(struct newest *newest, int folder, const struct dirent *row)
{
    struct stat info;
    const char *end = strstr(row->d_name, RECORDER_SUFFIX);
    bool is_named = is_recording(row) != 0;
    if (end == NULL || end[sizeof(RECORDER_SUFFIX) - 1] != '\0' ||
        fstatat(folder, row->d_name, &info, 0) != 0 || !S_ISREG(info.st_mode) ||
        info.st_size == 0) {
        return;
    }
    int64_t at_ns = (int64_t)info.st_mtim.tv_sec * NS_PER_S + info.st_mtim.tv_nsec;
    bool is_newer = newest->name[0] == '\0' || (is_named && !newest->is_named) ||
                    (is_named && strcmp(row->d_name, newest->name) > 0) ||
                    (!is_named && !newest->is_named && at_ns > newest->at_ns);
    if (is_newer) {
        (void)snprintf(newest->name, sizeof(newest->name), "%s", row->d_name);
        newest->is_named = is_named;
        newest->at_ns = at_ns;
    }
}

/* Compares by name. If `before` is not a recorder's name, every other file counts as earlier. */
static bool is_before(const struct dirent *row, const struct dirent *before)
{
    return is_recording(before) == 0
               ? strcmp(row->d_name, before->d_name) != 0
               : is_recording(row) != 0 && strcmp(row->d_name, before->d_name) < 0;
}

enum fs_status recording_newest(const char *folder, const char *before, char *out, size_t out_bytes,
                                struct err *err)
{
    struct newest newest = {.name = ""};
    struct dirent limit = {.d_name = ""};
    (void)snprintf(limit.d_name, sizeof(limit.d_name), "%s", before != NULL ? before : "");
    DIR *rows = opendir(folder);
    if (rows == NULL && errno != ENOENT) {
        return err_set_errno(err, ST_IO, errno, "%s", folder);
    }
    for (const struct dirent *row = rows != NULL ? readdir(rows) : NULL; row != NULL;
         row = readdir(rows)) {
        if (is_before(row, &limit)) {
            compare_newest(&newest, dirfd(rows), row);
        }
    }
    if (rows != NULL) {
        closedir(rows);
    }
    if (newest.name[0] == '\0') {
        return err_set(err, ST_NOT_FOUND, "%s: no recording found", folder);
    }
    return path_join(out, out_bytes, folder, newest.name, NULL) == ST_OK
               ? ST_OK
               : err_set(err, ST_IO, "%s: the path is too long", folder);
}
