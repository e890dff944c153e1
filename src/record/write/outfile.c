/*
 * outfile.c - the file that a recorder writes.
 *
 * How:   a shared lock is held while the file is open. Retention needs an exclusive lock, so no
 *        recorder removes another's file.
 * Rules: mode 0600 in a folder of 0700; never follows a link or overwrites a file.
 * See:   retain.c; tests/unit/record/write/test_recorder.c
 */
#include "outfile.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <time.h>
#include <unistd.h>

#include "farshore/base/duration.h"
#include "farshore/base/file.h"
#include "farshore/record/recorder.h"

#define NAME_TRIES 16

static enum fs_status create(struct outfile *file, struct err *err)
{
    int fd = file_create(file->path, O_RDWR | O_EXCL);
    if (fd < 0) {
        return errno == EEXIST ? ST_AGAIN : err_set_errno(err, ST_IO, errno, "%s", file->path);
    }
    (void)flock(fd, LOCK_SH | LOCK_NB); /* where locks do not work, retention finds none either */
    file->fd = fd;
    file->good = 0;
    return ST_OK;
}

static enum fs_status create_in(struct outfile *file, const char *folder, const char *mode,
                                int64_t at_ns, struct err *err)
{
    struct tm utc;
    time_t seconds = (time_t)(at_ns / NS_PER_S);
    char when[32] = "";
    if (folder[0] == '\0' || strlen(folder) >= sizeof(file->path)) {
        return err_set(err, ST_INVALID, "the directory name is empty or too long");
    }
    if (!dir_make_all(folder)) {
        return err_set_errno(err, ST_IO, errno, "%s", folder);
    }
    if (gmtime_r(&seconds, &utc) == NULL ||
        strftime(when, sizeof(when), "%Y%m%dT%H%M%SZ", &utc) == 0) {
        return err_set(err, ST_INVALID, "cannot build a file name from the current time");
    }
    enum fs_status status = ST_AGAIN;
    for (int i = 0; i < NAME_TRIES && status == ST_AGAIN; i++) {
        unsigned char dice[2] = {(unsigned char)i, 0};
        if (getentropy(dice, sizeof(dice)) < 0) {
            dice[1] = (unsigned char)getpid(); /* the names only have to differ */
        }
        (void)snprintf(file->name, sizeof(file->name), "%s-%.32s-%02x%02x" RECORDER_SUFFIX, when,
                       mode, dice[0], dice[1]);
        if (path_join(file->path, sizeof(file->path), folder, file->name, NULL) != ST_OK) {
            return err_set(err, ST_INVALID, "the directory name is too long");
        }
        status = create(file, err);
    }
    if (status == ST_OK) {
        (void)dir_sync(folder); /* a crash must not lose the name */
    }
    return status == ST_AGAIN ? err_set(err, ST_IO, "%s: no unused file name", folder) : status;
}

enum fs_status outfile_open(struct outfile *file, const char *folder, const char *path,
                            const char *mode, int64_t at_ns, struct err *err)
{
    outfile_close(file);
    if (path == NULL) {
        return create_in(file, folder, mode, at_ns, err);
    }
    if (strlen(path) >= sizeof(file->path)) {
        return err_set(err, ST_INVALID, "the file name is too long");
    }
    (void)snprintf(file->path, sizeof(file->path), "%s", path);
    (void)snprintf(file->name, sizeof(file->name), "%.95s", path_name(path));
    enum fs_status status = create(file, err);
    return status == ST_AGAIN ? err_set(err, ST_IO, "%s: the file already exists", path) : status;
}

enum fs_status outfile_append(struct outfile *file, const char *bytes, size_t count,
                              struct err *err)
{
    if (!file_write_at(file->fd, file->good, bytes, count)) {
        return err_set_errno(err, ST_IO, errno, "%s", file->name);
    }
    file->good += (int64_t)count;
    return ST_OK;
}

enum fs_status outfile_cut(struct outfile *file, struct err *err)
{
    return ftruncate(file->fd, file->good) == 0
               ? ST_OK
               : err_set_errno(err, ST_IO, errno, "%s", file->name);
}

enum fs_status outfile_sync(struct outfile *file, struct err *err)
{
    return fdatasync(file->fd) == 0 ? ST_OK : err_set_errno(err, ST_IO, errno, "%s", file->name);
}

void outfile_close(struct outfile *file)
{
    file_close(file->fd);
    file->fd = -1;
}
