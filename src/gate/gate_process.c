/*
 * gate_process.c - search /proc for a user of the store, and for the store's server.
 *
 * How:   a process counts if it has one of the store's files open. An idle server closes them all,
 *        so a nats-server also counts if its command line or its configuration names the store.
 */
#include "gate_process.h"

#include <dirent.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/file.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "gate_server_name.h"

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
        is_found = count > (ssize_t)length + 1 && memcmp(target, root, length) == 0 &&
                   target[length] == '/' && target[length + 1] != '.';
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

/* Of /proc/PID. Such files have secrets, so the buffer is wiped. Destroy it in any case. */
static bool read_of(const char *pid, const char *folder, const char *file, struct strbuf *out)
{
    char seen[2 * FILE_PATH_BYTES];
    strbuf_init(out, alloc_wiped());
    (void)snprintf(seen, sizeof(seen), "/proc/%s/%s%s", pid, folder, file);
    return file_read(seen, FILE_REGULAR, TEXT_BYTES_MOST, out, NULL) == ST_OK;
}

static bool read_as(const char *pid, const char *file, struct strbuf *out)
{
    return read_of(pid, file[0] == '/' ? "root/" : "cwd/", file, out);
}

static bool file_names_path(const char *pid, const char *file, const char *path)
{
    struct strbuf text;
    bool is_named = read_as(pid, file, &text) && names_path(text.text, path);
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

static bool is_server(const struct strbuf *args)
{
    return strncmp(path_name(args->text), "nats-server", strlen("nats-server")) == 0;
}

/* A watcher reads the store now and then. */
static bool is_watcher(const struct strbuf *args)
{
    return memmem(args->text, args->length, "\0gate", sizeof("\0gate")) != NULL &&
           memmem(args->text, args->length, "\0watch", sizeof("\0watch")) != NULL;
}

static bool names_store(const char *pid, const struct strbuf *args, const char *root)
{
    char store[FILE_PATH_BYTES];
    bool is_named = false;
    path_parent(store, root);
    for (const char *arg = strchr(args->text, '\0') + 1;
         arg < args->text + args->length && !is_named; arg = strchr(arg, '\0') + 1) {
        is_named = names_path(arg, store) || file_names_path(pid, arg, store);
    }
    return is_named;
}

static bool is_user(const char *pid, const char *root, bool is_any)
{
    struct strbuf args;
    (void)read_of(pid, "", "cmdline", &args);
    bool is_found = is_server(&args)
                        ? (names_store(pid, &args, root) || has_open_file(pid, root)) &&
                              sees_same_folder(pid, root)
                        : is_any && !is_watcher(&args) && has_open_file(pid, root);
    strbuf_destroy(&args);
    return is_found;
}

pid_t gate_find_process(const char *root, bool is_any)
{
    pid_t found = 0;
    DIR *dir = opendir("/proc");
    for (const struct dirent *entry; dir != NULL && found == 0 && (entry = readdir(dir)) != NULL;) {
        pid_t pid = (pid_t)strtol(entry->d_name, NULL, 10);
        found = pid > 0 && pid != getpid() && is_user(entry->d_name, root, is_any) ? pid : 0;
    }
    if (dir != NULL) {
        closedir(dir);
    }
    return found;
}

/* ---- for the watcher ---- */

static const char *print_pid(char out[NUMBER_TEXT_BYTES], pid_t pid)
{
    (void)snprintf(out, NUMBER_TEXT_BYTES, "%ld", (long)pid);
    return out;
}

bool gate_is_server(pid_t pid)
{
    char text[NUMBER_TEXT_BYTES];
    struct strbuf args;
    bool is_found = read_of(print_pid(text, pid), "", "cmdline", &args) && is_server(&args);
    strbuf_destroy(&args);
    return is_found;
}

pid_t gate_find_server(const char *root, const char *pid_file)
{
    struct strbuf text;
    if (pid_file == NULL) {
        return root[0] != '\0' ? gate_find_process(root, false) : 0;
    }
    strbuf_init(&text, alloc_heap());
    long pid = file_read(pid_file, FILE_REGULAR, NUMBER_TEXT_BYTES, &text, NULL) == ST_OK
                   ? strtol(text.text, NULL, 10)
                   : 0;
    strbuf_destroy(&text);
    return pid > 0 && pid <= INT_MAX && gate_is_server((pid_t)pid) ? (pid_t)pid : 0;
}

bool gate_read_server_name(pid_t server, char *out, size_t out_bytes)
{
    char pid[NUMBER_TEXT_BYTES];
    struct strbuf args, config, environment;
    (void)read_of(print_pid(pid, server), "", "cmdline", &args);
    const char *name = gate_find_option(&args, TEXT_PARTS("n", "name", "server_name"));
    const char *file = gate_find_option(&args, TEXT_PARTS("c", "config"));
    (void)read_as(pid, file != NULL ? file : "", &config);
    (void)read_of(pid, "", "environ", &environment);
    bool is_found = name != NULL
                        ? text_clean(out, out_bytes, name, strlen(name)) > 0
                        : gate_parse_server_name(config.text, &environment, out, out_bytes);
    strbuf_destroy(&environment);
    strbuf_destroy(&config);
    strbuf_destroy(&args);
    return is_found;
}

/* A thread stops only after its present system call. */
static bool have_threads_stopped(const char *pid)
{
    char path[FILE_PATH_BYTES];
    bool have_stopped = true;
    (void)snprintf(path, sizeof(path), "/proc/%s/task", pid);
    DIR *dir = opendir(path);
    for (const struct dirent *entry;
         dir != NULL && have_stopped && (entry = readdir(dir)) != NULL;) {
        struct strbuf status;
        (void)snprintf(path, sizeof(path), "task/%s/", entry->d_name);
        const char *name_end =
            read_of(pid, path, "stat", &status) ? strrchr(status.text, ')') : NULL;
        have_stopped = name_end == NULL || strncmp(name_end, ") T", 3) == 0;
        strbuf_destroy(&status);
    }
    if (dir != NULL) {
        closedir(dir);
    }
    return have_stopped;
}

bool gate_pause_server(pid_t server)
{
    char pid[NUMBER_TEXT_BYTES];
    int64_t end_ns = clock_mono_ns() + NS_PER_S;
    if (!gate_is_server(server) || kill(server, SIGSTOP) != 0) {
        return false;
    }
    while (!have_threads_stopped(print_pid(pid, server)) && clock_mono_ns() < end_ns) {
        (void)clock_sleep_ns(NS_PER_MS);
    }
    return true;
}
