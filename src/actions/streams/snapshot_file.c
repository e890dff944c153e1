/*
 * snapshot_file.c - write a snapshot so that it survives a crash, and read it back.
 *
 * Why:   between DELETE and RESTORE, this file is the only copy that the standby region has.
 * Rules: a file gets its final name only when it is complete on disk, and is never overwritten in
 *        place.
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
#include <unistd.h>

#include <openssl/evp.h>

#include "farshore/base/file.h"
#include "farshore/base/hex.h"
#include "farshore/base/text.h"

struct snapshot_file {
    int fd;                  /* when reading */
    struct file_draft draft; /* when writing */
    int64_t bytes;
    EVP_MD_CTX *hash;
    char path[PATH_MAX];
};

static struct snapshot_file *file_new(const char *path)
{
    struct snapshot_file *file = calloc(1, sizeof(*file));
    if (file == NULL) {
        return NULL;
    }
    file->fd = file->draft.fd = file->draft.dir_fd = -1;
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
    file_close(file->fd);
    file_draft_discard(&file->draft);
    EVP_MD_CTX_free(file->hash);
    free(file);
}

static enum fs_status check_room(const char *folder, int64_t room_bytes, struct err *err)
{
    int64_t free_bytes = dir_free_bytes(folder);
    if (free_bytes < 0) {
        return err_set_errno(err, ST_IO, errno, "%s", folder);
    }
    return room_bytes > 0 && free_bytes < room_bytes
               ? err_set(err, ST_FULL,
                         "%s has %" PRId64 " MB free, and %" PRId64
                         " MB are needed: twice the snapshot's size",
                         folder, free_bytes / 1000000, room_bytes / 1000000 + 1)
               : ST_OK;
}

enum fs_status snapshot_file_make(struct snapshot_file **out, const char *path, int64_t room_bytes,
                                  struct err *err)
{
    char folder[FILE_PATH_BYTES];
    path_parent(folder, path);
    if (!dir_make(folder)) {
        return err_set_errno(err, ST_IO, errno, "%s", folder);
    }
    TRY(check_room(folder, room_bytes, err));
    AUTO(snapshot_file_close_at) struct snapshot_file *file = file_new(path);
    if (file == NULL) {
        return err_no_memory(err);
    }
    if (strlen(path) + strlen(".part") >= FILE_PATH_BYTES) {
        return err_set(err, ST_INVALID, "%s: the path is too long", path);
    } else if (!file_draft_open(&file->draft, path, ".part")) {
        return err_set_errno(err, ST_IO, errno, "%s", file->draft.temp_path);
    }
    *out = TAKE(file);
    return ST_OK;
}

enum fs_status snapshot_file_put(struct snapshot_file *file, const char *bytes, size_t length,
                                 struct err *err)
{
    if (EVP_DigestUpdate(file->hash, bytes, length) != 1) {
        return err_set(err, ST_NO_MEMORY, "%s: cannot compute the checksum", file->path);
    }
    file->bytes += (int64_t)length;
    return file_write_all(file->draft.fd, bytes, length)
               ? ST_OK
               : err_set_errno(err, ST_IO, errno, "%s", file->draft.temp_path);
}

static enum fs_status end_hash(struct snapshot_file *file, char out[SNAPSHOT_HASH_BYTES],
                               struct err *err)
{
    unsigned char digest[EVP_MAX_MD_SIZE];
    unsigned int length = 0;
    if (EVP_DigestFinal_ex(file->hash, digest, &length) != 1 || length != 32) {
        return err_set(err, ST_NO_MEMORY, "%s: cannot compute the checksum", file->path);
    }
    hex_print(out, digest, length);
    return ST_OK;
}

enum fs_status snapshot_file_keep(struct snapshot_file *file, char hash[SNAPSHOT_HASH_BYTES],
                                  int64_t *bytes, struct err *err)
{
    TRY(end_hash(file, hash, err));
    if (!file_draft_commit(&file->draft, FILE_SYNC_NAME)) {
        return err_set_errno(err, ST_IO, errno, "%s",
                             file->draft.is_pending ? file->draft.temp_path : file->path);
    }
    *bytes = file->bytes;
    /* The folder may be new too, so sync its parent. */
    char above[FILE_PATH_BYTES];
    path_parent(above, file->path);
    path_parent(above, above);
    return dir_sync(above) ? ST_OK : err_set_errno(err, ST_IO, errno, "%s", file->path);
}

enum fs_status snapshot_file_open(struct snapshot_file **out, const char *path, struct err *err)
{
    struct snapshot_file *file = file_new(path);
    if (file == NULL) {
        return err_no_memory(err);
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
    ssize_t done = file_read_up_to(file->fd, out, most);
    *count = done > 0 ? (size_t)done : 0;
    if (done < 0) {
        return err_set_errno(err, ST_IO, errno, "the snapshot %s", file->path);
    }
    return EVP_DigestUpdate(file->hash, out, *count) == 1
               ? ST_OK
               : err_set(err, ST_NO_MEMORY, "%s: cannot compute the checksum", file->path);
}

enum fs_status snapshot_file_check(struct snapshot_file *file, const char *hash, struct err *err)
{
    char found[SNAPSHOT_HASH_BYTES];
    TRY(end_hash(file, found, err));
    return strcmp(found, hash) == 0
               ? ST_OK
               : err_set(err, ST_CORRUPT, "the snapshot %s is damaged: its checksum does not match",
                         file->path);
}
