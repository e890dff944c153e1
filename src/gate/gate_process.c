/*
 * gate_process.c - search /proc for a user of the store.
 *
 * How:   a process counts if it has one of the store's files open. An idle server closes them all,
 *        so a nats-server also counts if its command line or its configuration names the store.
 */
#include "gate_process.h"

#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "farshore/base/file.h"

#define TEXT_BYTES_MOST ((size_t)1 << 20)

static bool has_open_file(const char *pid, const char *root)
{
    char path[FILE_PATH_BYTES], target[FILE_PATH_BYTES];
    size_t length = strlen(root);
    bool is_found = false;
    (void)snprintf(path, sizeof(path), "/proc/%s/fd", pid);
    DIR *dir = opendir(path);
    for (const struct dirent *entry; dir != NULL && !is_found && (entry = readdir(dir)) != NULL;) {
        ssize_t count = readlinkat(dirfd(dir), entry->d_name, target, sizeof(target));
        is_found =
            count > (ssize_t)length && memcmp(target, root, length) == 0 && target[length] == '/';
    }
    if (dir != NULL) {
        closedir(dir);
    }
    return is_found;
}

/* Is the path in the text, and not only as the beginning of a longer one? */
static bool names_path(const char *text, const char *path)
{
    for (const char *at = strstr(text, path); at != NULL; at = strstr(at + 1, path)) {
        const char *end = at + strlen(path);
        end += *end == '/' ? 1 : 0;
        if (strchr("\"' \t\r\n,;}", *end) != NULL) {
            return true;
        }
    }
    return false;
}

/* The configuration has secrets, so the buffer is wiped. */
static bool file_names_path(const char *pid, const char *file, const char *path)
{
    char seen[2 * FILE_PATH_BYTES];
    struct strbuf text;
    strbuf_init(&text, alloc_wiped());
    (void)snprintf(seen, sizeof(seen), "/proc/%s/%s/%s", pid, file[0] == '/' ? "root" : "cwd",
                   file);
    bool is_named = file_read(seen, FILE_REGULAR, TEXT_BYTES_MOST, &text, NULL) == ST_OK &&
                    names_path(text.text, path);
    strbuf_destroy(&text);
    return is_named;
}

/* In another container, the same path is another store. */
static bool sees_same_folder(const char *pid, const char *root)
{
    char seen[2 * FILE_PATH_BYTES];
    struct stat ours, theirs;
    (void)snprintf(seen, sizeof(seen), "/proc/%s/root%s", pid, root);
    return stat(root, &ours) == 0 && stat(seen, &theirs) == 0 && ours.st_dev == theirs.st_dev &&
           ours.st_ino == theirs.st_ino;
}

static bool is_server_of(const char *pid, const char *root)
{
    char path[FILE_PATH_BYTES], store[FILE_PATH_BYTES];
    struct strbuf args;
    bool is_named = false;
    strbuf_init(&args, alloc_wiped());
    path_parent(store, root);
    (void)snprintf(path, sizeof(path), "/proc/%s/cmdline", pid);
    if (file_read(path, FILE_REGULAR, TEXT_BYTES_MOST, &args, NULL) == ST_OK &&
        strncmp(path_name(args.text), "nats-server", strlen("nats-server")) == 0) {
        for (const char *arg = strchr(args.text, '\0') + 1;
             arg < args.text + args.length && !is_named; arg = strchr(arg, '\0') + 1) {
            is_named = names_path(arg, store) || file_names_path(pid, arg, store);
        }
    }
    strbuf_destroy(&args);
    return is_named && sees_same_folder(pid, root);
}

pid_t gate_find_process(const char *root, bool is_any)
{
    pid_t found = 0;
    DIR *dir = opendir("/proc");
    for (const struct dirent *entry; dir != NULL && found == 0 && (entry = readdir(dir)) != NULL;) {
        pid_t pid = (pid_t)strtol(entry->d_name, NULL, 10);
        if (pid > 0 && pid != getpid() &&
            ((is_any && has_open_file(entry->d_name, root)) || is_server_of(entry->d_name, root))) {
            found = pid;
        }
    }
    if (dir != NULL) {
        closedir(dir);
    }
    return found;
}
