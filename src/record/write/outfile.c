/*
 * outfile.c - the file that a recorder writes.
 *
 * How:   a shared lock is held while the file is open; retention asks for an exclusive one first,
 *        so that no recorder removes another's file.
 * Rules: 0600 in a folder of 0700; never through a link, never over a file that is there.
 * See:   retain.c; tests/unit/record/write/test_recorder.c
 */
#include "outfile.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "farshore/base/duration.h"
#include "farshore/record/recorder.h"

#define NAME_TRIES 16

/* Each part that is missing; the last one's reason is what counts. */
static enum fs_status make_folder(const char *folder, struct err *err)
{
    char path[RELAY_PATH_BYTES];
    size_t length = strlen(folder);
    if (length == 0 || length >= sizeof(path)) {
        return err_set(err, ST_INVALID, "the folder's name is empty or too long");
    }
    memcpy(path, folder, length + 1);
    for (char *at = path + 1; at <= path + length; at++) {
        if (*at != '/' && *at != '\0') {
            continue;
        }
        char end = *at;
        *at = '\0';
        int outcome = mkdir(path, 0700);
        int reason = errno;
        *at = end;
        if (outcome != 0 && reason != EEXIST && end == '\0') {
            return err_set_errno(err, ST_IO, reason, "%s", folder);
        }
    }
    return ST_OK;
}

static enum fs_status create(struct outfile *file, struct err *err)
{
    int fd = open(file->path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd < 0) {
        return errno == EEXIST ? ST_AGAIN : err_set_errno(err, ST_IO, errno, "%s", file->path);
    }
    (void)flock(fd, LOCK_SH | LOCK_NB); /* where locks do not work, retention finds none either */
    file->fd = fd;
    file->good = 0;
    return ST_OK;
}

/* A crash must not lose the name. */
static void sync_folder(const char *folder)
{
    int fd = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd >= 0) {
        (void)fsync(fd);
        close(fd);
    }
}

static enum fs_status create_in(struct outfile *file, const char *folder, const char *mode,
                                int64_t at_ns, struct err *err)
{
    struct tm utc;
    time_t seconds = (time_t)(at_ns / NS_PER_S);
    char when[32] = "";
    enum fs_status status = make_folder(folder, err);
    if (status != ST_OK) {
        return status;
    }
    if (gmtime_r(&seconds, &utc) == NULL ||
        strftime(when, sizeof(when), "%Y%m%dT%H%M%SZ", &utc) == 0) {
        return err_set(err, ST_INVALID, "no name for this time");
    }
    status = ST_AGAIN;
    for (int i = 0; i < NAME_TRIES && status == ST_AGAIN; i++) {
        unsigned char dice[2] = {(unsigned char)i, 0};
        if (getrandom(dice, sizeof(dice), GRND_NONBLOCK) < 0) {
            dice[1] = (unsigned char)getpid(); /* the names only have to differ */
        }
        (void)snprintf(file->name, sizeof(file->name), "%s-%.32s-%02x%02x" RECORDER_SUFFIX, when,
                       mode, dice[0], dice[1]);
        int length = snprintf(file->path, sizeof(file->path), "%s/%s", folder, file->name);
        if (length < 0 || (size_t)length >= sizeof(file->path)) {
            return err_set(err, ST_INVALID, "the folder's name is too long");
        }
        status = create(file, err);
    }
    if (status == ST_OK) {
        sync_folder(folder);
    }
    return status == ST_AGAIN ? err_set(err, ST_IO, "%s: no free name", folder) : status;
}

enum fs_status outfile_open(struct outfile *file, const char *folder, const char *path,
                            const char *mode, int64_t at_ns, struct err *err)
{
    outfile_close(file);
    if (path == NULL) {
        return create_in(file, folder, mode, at_ns, err);
    }
    const char *slash = strrchr(path, '/');
    if (strlen(path) >= sizeof(file->path)) {
        return err_set(err, ST_INVALID, "the file's name is too long");
    }
    (void)snprintf(file->path, sizeof(file->path), "%s", path);
    (void)snprintf(file->name, sizeof(file->name), "%.95s", slash != NULL ? slash + 1 : path);
    enum fs_status status = create(file, err);
    return status == ST_AGAIN ? err_set(err, ST_IO, "%s: there is such a file already", path)
                              : status;
}

enum fs_status outfile_append(struct outfile *file, const char *bytes, size_t count,
                              struct err *err)
{
    size_t done = 0;
    while (done < count) {
        ssize_t put = pwrite(file->fd, bytes + done, count - done, file->good + (int64_t)done);
        if (put < 0 && errno == EINTR) {
            continue;
        }
        if (put <= 0) {
            return err_set_errno(err, ST_IO, put == 0 ? ENOSPC : errno, "%s", file->name);
        }
        done += (size_t)put;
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
    if (file->fd >= 0) {
        close(file->fd);
        file->fd = -1;
    }
}
