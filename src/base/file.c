/*
 * file.c - paths, files and directories.
 *
 * Why:   file modes, short writes, interrupted calls and the order of fsync and rename are easy to
 *        get wrong, so they are handled in one place.
 * Rules: nothing here changes the working directory or the umask. The functions for a directory
 *        that holds secrets open it once, with O_NOFOLLOW, and work relative to that descriptor.
 * See:   tests/unit/base/test_file.c
 */
#include "farshore/base/file.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdckdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>
#include <unistd.h>

#define READ_STEP_BYTES 4096
#define REMOVE_DEPTH 32

/* ---- paths ---- */

enum fs_status path_join(char *out, size_t out_bytes, const char *dir, const char *name,
                         struct err *err)
{
    int length = snprintf(out, out_bytes, "%s/%s", dir, name);

    if (length < 0 || (size_t)length >= out_bytes) {
        return err_set(err, ST_INVALID, "%.64s…: path is too long", dir);
    }
    return ST_OK;
}

const char *path_name(const char *path)
{
    const char *slash = strrchr(path, '/');
    return slash != NULL ? slash + 1 : path;
}

void path_parent(char out[FILE_PATH_BYTES], const char *path)
{
    size_t length = (size_t)(path_name(path) - path);
    const char *parent = length > 0 ? path : ".";
    length = length > 1 ? length - 1 : 1;
    length = length < FILE_PATH_BYTES ? length : FILE_PATH_BYTES - 1;
    memmove(out, parent, length);
    out[length] = '\0';
}

bool path_sibling(char *out, size_t out_bytes, const char *path, const char *name)
{
    int length = snprintf(out, out_bytes, "%.*s%s", (int)(path_name(path) - path), path, name);
    return length >= 0 && (size_t)length < out_bytes;
}

/* ---- reading ---- */

/* A negative offset reads at the descriptor's position. */
static ssize_t read_loop(int fd, int64_t offset, char *out, size_t count)
{
    size_t done = 0;
    while (done < count) {
        ssize_t got = offset < 0 ? read(fd, out + done, count - done)
                                 : pread(fd, out + done, count - done, offset + (int64_t)done);
        if (got == 0) {
            break;
        }
        if (got < 0 && errno != EINTR) {
            return -1;
        }
        done += got > 0 ? (size_t)got : 0;
    }
    return (ssize_t)done;
}

ssize_t file_read_up_to(int fd, void *out, size_t count)
{
    return read_loop(fd, -1, out, count);
}

bool file_read_at(int fd, int64_t offset, void *out, size_t count)
{
    return offset >= 0 && read_loop(fd, offset, out, count) == (ssize_t)count;
}

/* Reads one byte beyond the limit to detect a file that is too long. */
static enum fs_status read_to_end(int fd, size_t left, struct strbuf *out)
{
    while (strbuf_reserve(out, READ_STEP_BYTES)) {
        size_t space = out->capacity - out->length - 1;
        size_t wanted = space <= left ? space : left + 1;
        ssize_t got = file_read_up_to(fd, out->text + out->length, wanted);
        size_t count = got < 0 ? 0 : (size_t)got;
        out->length += count <= left ? count : left;
        out->text[out->length] = '\0';
        if (count > left) {
            errno = EFBIG;
            return ST_FULL;
        }
        if (count < wanted) {
            return got < 0 ? ST_IO : ST_OK;
        }
        left -= count;
    }
    errno = ENOMEM;
    return ST_NO_MEMORY;
}

enum fs_status file_read(const char *path, enum file_kind kind, size_t limit_bytes,
                         struct strbuf *out, struct stat *info)
{
    struct stat found = {0};
    enum fs_status status = ST_REFUSED;
    AUTO(file_close_at) int fd =
        open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY | (kind == FILE_WAIT ? 0 : O_NONBLOCK));
    if (fd < 0 || fstat(fd, &found) != 0) {
        status = errno == ENOENT ? ST_NOT_FOUND : ST_IO;
    } else if (kind != FILE_REGULAR || S_ISREG(found.st_mode)) {
        status = read_to_end(fd, limit_bytes, out);
    } else {
        errno = S_ISDIR(found.st_mode) ? EISDIR : EINVAL;
    }
    if (info != NULL) {
        *info = found;
    }
    return status;
}

/* ---- writing ---- */

static int create_at(int dir_fd, const char *path, int flags)
{
    return openat(dir_fd, path, flags | O_CREAT | O_CLOEXEC | O_NOCTTY, 0600);
}

int file_create(const char *path, int flags)
{
    return create_at(AT_FDCWD, path, flags);
}

/* A negative offset writes at the descriptor's position. */
bool file_write_at(int fd, int64_t offset, const void *bytes, size_t count)
{
    for (size_t done = 0; done < count;) {
        const char *rest = (const char *)bytes + done;
        ssize_t put = offset < 0 ? write(fd, rest, count - done)
                                 : pwrite(fd, rest, count - done, offset + (int64_t)done);
        if (put == 0) {
            errno = ENOSPC;
        }
        if (put <= 0 && errno != EINTR) {
            return false;
        }
        done += put > 0 ? (size_t)put : 0;
    }
    return true;
}

bool file_write_all(int fd, const void *bytes, size_t count)
{
    return file_write_at(fd, -1, bytes, count);
}

void file_close(int fd)
{
    int reason = errno;
    if (fd >= 0) {
        (void)close(fd);
    }
    errno = reason;
}

static bool draft_open_at(struct file_draft *draft, int dir_fd, const char *path,
                          const char *suffix)
{
    int length = snprintf(draft->temp_path, sizeof(draft->temp_path), "%s%s", path, suffix);
    (void)snprintf(draft->path, sizeof(draft->path), "%s", path);
    draft->dir_fd = dir_fd;
    draft->fd = -1;
    if (length < 0 || (size_t)length >= sizeof(draft->temp_path)) {
        errno = ENAMETOOLONG;
    } else if (strcmp(suffix, ".XXXXXX") == 0) {
        draft->fd = mkostemp(draft->temp_path, O_CLOEXEC);
    } else {
        int flags = O_WRONLY | O_NOFOLLOW | (suffix[0] == '\0' ? O_EXCL : O_TRUNC);
        draft->fd = create_at(dir_fd, draft->temp_path, flags);
    }
    draft->is_pending = draft->fd >= 0;
    return draft->is_pending;
}

bool file_draft_open(struct file_draft *draft, const char *path, const char *suffix)
{
    return draft_open_at(draft, AT_FDCWD, path, suffix);
}

bool file_draft_commit(struct file_draft *draft, enum file_sync sync)
{
    char parent[FILE_PATH_BYTES];
    int fd = draft->fd;
    if (sync != FILE_SYNC_NONE && fsync(fd) != 0) {
        return false;
    }
    draft->fd = -1;
    if ((fd >= 0 && close(fd) != 0) ||
        renameat(draft->dir_fd, draft->temp_path, draft->dir_fd, draft->path) != 0) {
        return false;
    }
    draft->is_pending = false;
    path_parent(parent, draft->path);
    return sync != FILE_SYNC_NAME || dir_sync(parent);
}

void file_draft_discard(struct file_draft *draft)
{
    int reason = errno;
    if (draft->is_pending) {
        file_close(draft->fd);
        (void)unlinkat(draft->dir_fd, draft->temp_path, 0);
        draft->is_pending = false;
    }
    errno = reason;
}

/* ---- directories ---- */

bool dir_make(const char *dir)
{
    return mkdir(dir, 0700) == 0 || errno == EEXIST;
}

bool dir_make_all(const char *dir)
{
    char parent[FILE_PATH_BYTES];
    for (size_t at = 0; at < sizeof(parent) && dir[at] != '\0'; at++) {
        parent[at] = '\0';
        if (at > 0 && dir[at] == '/' && !dir_make(parent)) {
            return false;
        }
        parent[at] = dir[at];
    }
    return dir_make(dir);
}

bool dir_sync(const char *dir)
{
    AUTO(file_close_at) int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    return fd >= 0 && fsync(fd) == 0;
}

int64_t dir_free_bytes(const char *dir)
{
    struct statvfs disk;
    int64_t bytes = 0;
    if (statvfs(dir, &disk) != 0) {
        return -1;
    }
    return ckd_mul(&bytes, disk.f_bavail, disk.f_frsize) ? INT64_MAX : bytes;
}

static bool is_dot(const char *name)
{
    return strcmp(name, ".") == 0 || strcmp(name, "..") == 0;
}

bool dir_is_empty_but(const char *dir, const char *name)
{
    struct dirent *entry = NULL;
    bool is_empty = true;
    AUTO(closedir_at) DIR *stream = opendir(dir);
    if (stream == NULL) {
        return errno == ENOENT;
    }
    while (is_empty && (entry = readdir(stream)) != NULL) {
        is_empty = is_dot(entry->d_name) || (name != NULL && strcmp(entry->d_name, name) == 0);
    }
    return is_empty;
}

/* ---- a directory that holds secrets ---- */

static int open_dir(int dir_fd, const char *dir)
{
    return openat(dir_fd, dir, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
}

static int open_below(const char *dir, const char *name)
{
    AUTO(file_close_at) int dir_fd = open_dir(AT_FDCWD, dir);
    return dir_fd < 0 ? -1 : openat(dir_fd, name, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
}

enum fs_status dir_make_private(const char *dir, struct err *err)
{
    struct stat info;
    if (!dir_make(dir)) {
        return err_set_errno(err, ST_IO, errno, "cannot create %s", dir);
    }
    AUTO(file_close_at) int fd = open_dir(AT_FDCWD, dir);
    if (fd < 0 || fstat(fd, &info) != 0) {
        return err_set_errno(err, ST_IO, errno, "%s", dir);
    } else if (info.st_uid != geteuid()) {
        return err_set(err, ST_REFUSED, "%s belongs to another user", dir);
    } else if ((info.st_mode & 077) != 0 && fchmod(fd, 0700) != 0) {
        return err_set_errno(err, ST_IO, errno, "cannot make %s private", dir);
    }
    return ST_OK;
}

enum fs_status dir_make_below(char *out, size_t out_bytes, const char *dir, const char *name,
                              struct err *err)
{
    TRY(path_join(out, out_bytes, dir, name, err));

    return dir_make_private(out, err);
}

enum fs_status dir_write(const char *dir, const char *name, const char *text, size_t length,
                         struct err *err)
{
    struct file_draft draft;
    AUTO(file_close_at) int dir_fd = open_dir(AT_FDCWD, dir);
    if (dir_fd < 0) {
        return err_set_errno(err, ST_IO, errno, "%s", dir);
    }
    bool is_written = draft_open_at(&draft, dir_fd, name, ".new") &&
                      file_write_all(draft.fd, text, length) &&
                      file_draft_commit(&draft, FILE_SYNC_NONE);
    file_draft_discard(&draft);
    return is_written ? ST_OK : err_set_errno(err, ST_IO, errno, "cannot write %s/%s", dir, name);
}

enum fs_status dir_write_text(const char *dir, const char *name, struct strbuf *text,
                              struct err *err)
{
    enum fs_status status =
        text->has_failed
            ? err_set(err, ST_NO_MEMORY, "cannot build the contents of %s/%s", dir, name)
            : dir_write(dir, name, text->text, text->length, err);

    explicit_bzero(text->text, text->length);
    strbuf_destroy(text);
    return status;
}

enum fs_status dir_read(const char *dir, const char *name, char *out, size_t out_bytes,
                        size_t *length, struct err *err)
{
    AUTO(file_close_at) int fd = open_below(dir, name);
    if (fd < 0) {
        enum fs_status status = errno == ENOENT || errno == ENOTDIR ? ST_NOT_FOUND : ST_IO;
        return err_set_errno(err, status, errno, "%s/%s", dir, name);
    }
    ssize_t count = file_read_up_to(fd, out, out_bytes);
    if (count < 0 || (size_t)count == out_bytes) {
        return err_set(err, count < 0 ? ST_IO : ST_FULL, "%s/%s: cannot be read completely", dir,
                       name);
    }
    out[count] = '\0';
    *length = (size_t)count;
    return ST_OK;
}

void dir_tail(const char *dir, const char *name, char *out, size_t out_bytes)
{
    struct stat info;
    AUTO(file_close_at) int fd = open_below(dir, name);
    out[0] = '\0';
    if (fd >= 0 && fstat(fd, &info) == 0) {
        off_t from = info.st_size >= (off_t)out_bytes ? info.st_size - (off_t)out_bytes + 1 : 0;
        ssize_t count = read_loop(fd, from, out, out_bytes - 1);
        out[count > 0 ? count : 0] = '\0';
        char *first_line = from > 0 ? strchr(out, '\n') : NULL;
        if (first_line != NULL) {
            memmove(out, first_line + 1, strlen(first_line + 1) + 1);
        }
    }
}

bool dir_has(const char *dir, const char *name)
{
    int fd = open_below(dir, name);
    file_close(fd);
    return fd >= 0 || errno == EACCES || errno == ENXIO;
}

/* Removes as much as it can; false when something stays. */
static bool remove_entry(int dir_fd, const char *name, int depth)
{
    if (unlinkat(dir_fd, name, 0) == 0 || errno == ENOENT) {
        return true;
    }
    int fd = depth >= 0 ? open_dir(dir_fd, name) : -1;
    DIR *stream = fd >= 0 ? fdopendir(fd) : NULL;
    if (stream == NULL) {
        file_close(fd);
        return false;
    }
    bool is_empty = true;
    for (struct dirent *entry = readdir(stream); entry != NULL; entry = readdir(stream)) {
        if (!is_dot(entry->d_name) && !remove_entry(fd, entry->d_name, depth - 1)) {
            is_empty = false;
        }
    }
    closedir(stream);
    return is_empty && unlinkat(dir_fd, name, AT_REMOVEDIR) == 0;
}

enum fs_status dir_remove_tree(const char *dir, const char *name, struct err *err)
{
    AUTO(file_close_at) int dir_fd = open_dir(AT_FDCWD, dir);
    if (dir_fd < 0) {
        return errno == ENOENT ? ST_OK : err_set_errno(err, ST_IO, errno, "%s", dir);
    }
    bool is_removed = remove_entry(dir_fd, name, REMOVE_DEPTH);
    return is_removed ? ST_OK : err_set_errno(err, ST_IO, errno, "cannot remove %s/%s", dir, name);
}
