/*
 * snapshot_file.c - write a snapshot so that it outlives this machine's next moment; read it back.
 *
 * Why:   between DELETE and RESTORE this file is the only copy that the standby's region has.
 * Rules: no name without the whole of it on the disk; never overwritten in place.
 * See:   snapshot_file.h; step_snapshot.c
 */
#include "snapshot_file.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <openssl/evp.h>

#include "farshore/base/text.h"

struct snapshot_file {
    int fd;
    int64_t bytes;
    EVP_MD_CTX *hash;
    char path[PATH_MAX];
    char part[PATH_MAX]; /* "": it is read, or was kept */
};

static struct snapshot_file *file_new(const char *path)
{
    struct snapshot_file *file = calloc(1, sizeof(*file));
    if (file == NULL) {
        return NULL;
    }
    file->fd = -1;
    file->hash = EVP_MD_CTX_new();
    text_copy(file->path, sizeof(file->path), path);
    if (file->hash == NULL || EVP_DigestInit_ex(file->hash, EVP_sha256(), NULL) != 1) {
        snapshot_file_close(file);
        return NULL;
    }
    return file;
}

void snapshot_file_close(struct snapshot_file *file)
{
    if (file == NULL) {
        return;
    }
    if (file->fd >= 0) {
        (void)close(file->fd);
    }
    if (file->part[0] != '\0') {
        (void)unlink(file->part);
    }
    EVP_MD_CTX_free(file->hash);
    free(file);
}

static void folder_of(const char *path, char out[PATH_MAX])
{
    text_copy(out, PATH_MAX, path);
    char *slash = strrchr(out, '/');
    text_copy(slash != NULL ? slash : out, 2, slash != NULL ? "" : ".");
}

static enum fs_status check_room(const char *folder, int64_t room_bytes, struct err *err)
{
    struct statvfs room;
    if (statvfs(folder, &room) != 0) {
        return err_set_errno(err, ST_IO, errno, "%s", folder);
    }
    uint64_t free_bytes = (uint64_t)room.f_bavail * room.f_frsize;
    return room_bytes > 0 && free_bytes < (uint64_t)room_bytes
               ? err_set(err, ST_FULL,
                         "%s has %" PRIu64 " MB free, and %" PRId64 " are wanted: twice the "
                         "snapshot's size",
                         folder, free_bytes / 1000000, room_bytes / 1000000 + 1)
               : ST_OK;
}

enum fs_status snapshot_file_make(struct snapshot_file **out, const char *path, int64_t room_bytes,
                                  struct err *err)
{
    char folder[PATH_MAX];
    folder_of(path, folder);
    if (mkdir(folder, 0700) != 0 && errno != EEXIST) {
        return err_set_errno(err, ST_IO, errno, "%s", folder);
    }
    enum fs_status status = check_room(folder, room_bytes, err);
    if (status != ST_OK) {
        return status;
    }
    struct snapshot_file *file = file_new(path);
    if (file == NULL) {
        return err_set(err, ST_NO_MEMORY, "no memory");
    }
    int length = snprintf(file->part, sizeof(file->part), "%s.part", path);
    if (length < 0 || (size_t)length >= sizeof(file->part)) {
        file->part[0] = '\0';
        status = err_set(err, ST_INVALID, "%s: too long", path);
    } else {
        file->fd = open(file->part, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
        status = file->fd < 0 ? err_set_errno(err, ST_IO, errno, "%s", file->part) : ST_OK;
    }
    if (status != ST_OK) {
        snapshot_file_close(file);
        return status;
    }
    *out = file;
    return ST_OK;
}

enum fs_status snapshot_file_put(struct snapshot_file *file, const char *bytes, size_t length,
                                 struct err *err)
{
    if (EVP_DigestUpdate(file->hash, bytes, length) != 1) {
        return err_set(err, ST_NO_MEMORY, "%s: no hash", file->path);
    }
    file->bytes += (int64_t)length;
    while (length > 0) {
        ssize_t done = write(file->fd, bytes, length);
        if (done < 0 && errno == EINTR) {
            continue;
        }
        if (done <= 0) {
            return err_set_errno(err, ST_IO, done == 0 ? ENOSPC : errno, "%s", file->part);
        }
        bytes += done;
        length -= (size_t)done;
    }
    return ST_OK;
}

/* What stands in it by now outlives a loss of power. */
static bool sync_folder(const char *folder)
{
    int fd = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    bool is_good = fd >= 0 && fsync(fd) == 0;
    int number = errno;
    if (fd >= 0) {
        (void)close(fd);
    }
    errno = number;
    return is_good;
}

/* The file's name, and that of its folder, which may be as new. */
static bool sync_names(const char *path)
{
    char folder[PATH_MAX];
    char above[PATH_MAX];
    folder_of(path, folder);
    folder_of(folder, above);
    return sync_folder(folder) && sync_folder(above);
}

static enum fs_status end_hash(struct snapshot_file *file, char out[SNAPSHOT_HASH_BYTES],
                               struct err *err)
{
    unsigned char digest[EVP_MAX_MD_SIZE];
    unsigned int length = 0;
    if (EVP_DigestFinal_ex(file->hash, digest, &length) != 1 || length != 32) {
        return err_set(err, ST_NO_MEMORY, "%s: no hash", file->path);
    }
    for (size_t i = 0; i < length; i++) {
        (void)snprintf(out + 2 * i, 3, "%02x", digest[i]);
    }
    return ST_OK;
}

enum fs_status snapshot_file_keep(struct snapshot_file *file, char hash[SNAPSHOT_HASH_BYTES],
                                  int64_t *bytes, struct err *err)
{
    enum fs_status status = end_hash(file, hash, err);
    if (status != ST_OK) {
        return status;
    }
    if (fsync(file->fd) != 0 || rename(file->part, file->path) != 0) {
        return err_set_errno(err, ST_IO, errno, "%s", file->part);
    }
    file->part[0] = '\0';
    *bytes = file->bytes;
    return sync_names(file->path) ? ST_OK : err_set_errno(err, ST_IO, errno, "%s", file->path);
}

/* ---- reading ---- */

enum fs_status snapshot_file_open(struct snapshot_file **out, const char *path, struct err *err)
{
    struct snapshot_file *file = file_new(path);
    if (file == NULL) {
        return err_set(err, ST_NO_MEMORY, "no memory");
    }
    file->fd = open(path, O_RDONLY | O_CLOEXEC);
    if (file->fd < 0) {
        int number = errno;
        snapshot_file_close(file);
        return err_set_errno(err, number == ENOENT ? ST_NOT_FOUND : ST_IO, number,
                             "the snapshot %s", path);
    }
    *out = file;
    return ST_OK;
}

enum fs_status snapshot_file_get(struct snapshot_file *file, char *out, size_t most, size_t *count,
                                 struct err *err)
{
    *count = 0;
    while (*count < most) {
        ssize_t done = read(file->fd, out + *count, most - *count);
        if (done < 0 && errno == EINTR) {
            continue;
        }
        if (done < 0) {
            return err_set_errno(err, ST_IO, errno, "the snapshot %s", file->path);
        }
        if (done == 0) {
            break;
        }
        *count += (size_t)done;
    }
    return EVP_DigestUpdate(file->hash, out, *count) == 1
               ? ST_OK
               : err_set(err, ST_NO_MEMORY, "%s: no hash", file->path);
}

enum fs_status snapshot_file_check(struct snapshot_file *file, const char *hash, struct err *err)
{
    char found[SNAPSHOT_HASH_BYTES];
    enum fs_status status = end_hash(file, found, err);
    return status != ST_OK || strcmp(found, hash) == 0
               ? status
               : err_set(err, ST_CORRUPT,
                         "the snapshot %s is not what was written: its hash is "
                         "another one",
                         file->path);
}
