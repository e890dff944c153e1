/*
 * file.h - paths, files and directories.
 *
 * Whatever is created here is private (files 0600, directories 0700), every descriptor is
 * close-on-exec, and a call that a signal interrupts is repeated. A function without a `struct err`
 * sets errno when it fails, and leaves the message to its caller. Thread: any.
 */
#ifndef FARSHORE_BASE_FILE_H
#define FARSHORE_BASE_FILE_H

#include <dirent.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/types.h>

#include "farshore/base/err.h"
#include "farshore/base/strbuf.h"

#define FILE_PATH_BYTES 4096

/* ---- paths ---- */

/* DIR/NAME into out; ST_INVALID when it does not fit. */
enum fs_status path_join(char *out, size_t out_bytes, const char *dir, const char *name,
                         struct err *err);

/* What follows the last slash; all of path when it has none. */
const char *path_name(const char *path);

/* The directory that holds path: "/a" of "/a/b", "/" of "/a", "." of "a". out may be path. */
void path_parent(char out[FILE_PATH_BYTES], const char *path);

/* NAME in the directory that holds path; false when it does not fit. */
bool path_sibling(char *out, size_t out_bytes, const char *path, const char *name);

/* ---- reading ---- */

enum file_kind {
    FILE_REGULAR, /* anything else is refused */
    FILE_ANY,     /* also a device or a pipe, but never waits for one */
    FILE_WAIT,    /* also waits for a pipe, such as <(command) on a command line */
};

/*
 * Append the content of a file to out. The bytes pass through no other buffer, so a strbuf with
 * alloc_wiped() leaves no copy of a secret behind.
 *
 * info     may be NULL. Describes the opened file; st_mode is 0 when it could not be opened.
 *
 * Returns  ST_OK; ST_FULL when the file is longer than limit_bytes: out has that many of them;
 *          ST_NOT_FOUND; ST_REFUSED when it is not FILE_REGULAR; ST_NO_MEMORY; ST_IO.
 */
enum fs_status file_read(const char *path, enum file_kind kind, size_t limit_bytes,
                         struct strbuf *out, struct stat *info);

/* Read count bytes, or fewer at the end of the file. Returns how many, or -1. */
ssize_t file_read_up_to(int fd, void *out, size_t count);

/* Read exactly count bytes at an offset. */
bool file_read_at(int fd, int64_t offset, void *out, size_t count);

/* ---- writing ---- */

/* open(2) that creates the file when it is missing. flags: O_WRONLY | O_EXCL, for example. */
int file_create(const char *path, int flags);

/* Write all bytes. After a failure some of them may have been written. */
bool file_write_all(int fd, const void *bytes, size_t count);
bool file_write_at(int fd, int64_t offset, const void *bytes, size_t count);

/* close(2) on an error path: keeps errno, and accepts -1. */
void file_close(int fd);
static inline void file_close_at(const int *fd)
{
    file_close(*fd);
}
DEFINE_AUTO(closedir, DIR *)
DEFINE_AUTO(fclose, FILE *) /* only for reading, because its result is lost */

/* A file that is written under a temporary name, so that a reader sees all of it or nothing. */
struct file_draft {
    int fd; /* a caller that closes it, as with fclose(), must set it to -1 */
    int dir_fd;
    char path[FILE_PATH_BYTES];
    char temp_path[FILE_PATH_BYTES];
    bool is_pending; /* the temporary file exists */
};

enum file_sync {
    FILE_SYNC_NONE,
    FILE_SYNC_CONTENT, /* after a power loss: the old content or the new one */
    FILE_SYNC_NAME,    /* after a power loss: the new content */
};

/*
 * Create the temporary file, never through a symbolic link.
 *
 * suffix   what its name adds to path: ".part" replaces a leftover of that name; ".XXXXXX" picks an
 *          unused name; "" writes path itself, which must not exist (EEXIST).
 *
 * After a failure temp_path is the name that was tried.
 */
bool file_draft_open(struct file_draft *draft, const char *path, const char *suffix);

/* Close it and rename it to path. After a failure, discard it. */
bool file_draft_commit(struct file_draft *draft, enum file_sync sync);

/* Close and remove it; does nothing after a commit or a failed open. Keeps errno. */
void file_draft_discard(struct file_draft *draft);

/* ---- directories ---- */

/* Create a directory unless the name exists. dir_make_all() also creates its parents. */
bool dir_make(const char *dir);
bool dir_make_all(const char *dir);

/* Flush its entries to disk: only then does the name of a new file survive a power loss. */
bool dir_sync(const char *dir);

/* How much an unprivileged process may still write there; -1 unknown. */
int64_t dir_free_bytes(const char *dir);

/* Has it no entry but NAME, which may be NULL? A missing directory is empty. */
bool dir_is_empty_but(const char *dir, const char *name);

/* ---- a directory that holds secrets: neither DIR nor NAME may be a symbolic link ---- */

/* dir_make(); an existing directory must belong to this user, and is made private. */
enum fs_status dir_make_private(const char *dir, struct err *err);

/* dir_make_private() of DIR/NAME, whose path goes to out. */
enum fs_status dir_make_below(char *out, size_t out_bytes, const char *dir, const char *name,
                              struct err *err);

/* Replace DIR/NAME atomically, without waiting for the disk. */
enum fs_status dir_write(const char *dir, const char *name, const char *text, size_t length,
                         struct err *err);

/* dir_write() of a strbuf, unless it has failed. Wipes and destroys the strbuf. */
enum fs_status dir_write_text(const char *dir, const char *name, struct strbuf *text,
                              struct err *err);

/* Read all of DIR/NAME, NUL-terminated. ST_NOT_FOUND; ST_FULL when it does not fit. */
enum fs_status dir_read(const char *dir, const char *name, char *out, size_t out_bytes,
                        size_t *length, struct err *err);

/* The last whole lines of DIR/NAME that fit; "" when there is no such file. */
void dir_tail(const char *dir, const char *name, char *out, size_t out_bytes);

bool dir_has(const char *dir, const char *name);

/* Remove DIR/NAME and all below it; links are removed, not followed. Missing is fine. */
enum fs_status dir_remove_tree(const char *dir, const char *name, struct err *err);

#endif
