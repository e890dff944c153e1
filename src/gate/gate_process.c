/*
 * gate_process.c - search this machine's processes for a user of the store, and for the store's server.
 *
 * How:   a process counts if it has one of the store's files open. An idle server closes them all,
 *        so a nats-server also counts if its command line or its configuration names the store.
 */
#include "farshore/gate/gate_process.h"

#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "farshore/base/file.h"
#include "farshore/base/number.h"
#include "farshore/base/system.h"
#include "farshore/base/text.h"
#include "farshore/base/wait.h"
#include "gate_server_name.h"

#define TEXT_BYTES_MOST ((size_t)1 << 20)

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

/* Arguments and files have secrets, so these buffers are wiped. Destroy them in any case. */
static bool read_arguments(pid_t pid, struct strbuf *out)
{
    strbuf_init(out, alloc_wiped());
    return system_process_arguments(pid, out);
}

static bool read_as(pid_t pid, const char *file, struct strbuf *out)
{
    char seen[FILE_PATH_BYTES];
    strbuf_init(out, alloc_wiped());
    return system_process_path(pid, file, seen) &&
           file_read(seen, FILE_REGULAR, TEXT_BYTES_MOST, out, NULL) == ST_OK;
}

static bool file_names_path(pid_t pid, const char *file, const char *path)
{
    AUTO(strbuf_destroy) struct strbuf text = {0};
    return read_as(pid, file, &text) && names_path(text.text, path);
}

/* In another container, the same path is another store. */
static bool sees_same_folder(pid_t pid, const char *root)
{
    char seen[FILE_PATH_BYTES];
    struct stat ours, theirs;
    return system_process_path(pid, root, seen) && stat(root, &ours) == 0 &&
           stat(seen, &theirs) == 0 && ours.st_dev == theirs.st_dev && ours.st_ino == theirs.st_ino;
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

static bool names_store(pid_t pid, const struct strbuf *args, const char *root)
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

static bool is_user(pid_t pid, const char *root, bool is_any)
{
    AUTO(strbuf_destroy) struct strbuf args = {0};
    (void)read_arguments(pid, &args);
    return is_server(&args)
               ? (names_store(pid, &args, root) || system_process_uses_dir(pid, root)) &&
                     sees_same_folder(pid, root)
               : is_any && !is_watcher(&args) && system_process_uses_dir(pid, root);
}

struct search {
    const char *root;
    bool is_any;
    pid_t found, hidden;
};

/* Is it a nats-server whose files this user may not see? */
static bool is_hidden_server(pid_t pid)
{
    char folder[FILE_PATH_BYTES];
    return system_process_path(pid, ".", folder) && access(folder, F_OK) != 0 && errno == EACCES &&
           gate_is_server(pid);
}

static bool visit(void *context, pid_t pid)
{
    struct search *search = context;
    search->found = is_user(pid, search->root, search->is_any) ? pid : 0;
    /* One of our own user is the likelier candidate. */
    if (search->found == 0 && (search->hidden == 0 || system_process_is_of_user(pid, geteuid())) &&
        is_hidden_server(pid)) {
        search->hidden = pid;
    }
    return search->found == 0;
}

pid_t gate_find_process(const char *root, bool is_any)
{
    struct search search = {.root = root, .is_any = is_any};
    (void)system_each_process(visit, &search);
    return search.found;
}

/* ---- for the watcher ---- */

bool gate_is_server(pid_t pid)
{
    AUTO(strbuf_destroy) struct strbuf args = {0};
    return read_arguments(pid, &args) && is_server(&args);
}

pid_t gate_read_pid_file(const char *pid_file)
{
    TEXT_BUF(text);
    long pid = file_read(pid_file, FILE_REGULAR, NUMBER_TEXT_BYTES, &text, NULL) == ST_OK
                   ? strtol(text.text, NULL, 10)
                   : 0;
    return pid > 0 && pid <= INT_MAX && gate_is_server((pid_t)pid) ? (pid_t)pid : 0;
}

static void explain_search(const struct search *search, char *out, size_t out_bytes)
{
    if (search->hidden == 0) {
        text_copy(out, out_bytes,
                  "no nats-server process uses the store; if one runs, check --store, and start "
                  "the watcher in the server's PID namespace, or give --pid-file");
    } else if (!system_process_is_of_user(search->hidden, geteuid())) {
        (void)snprintf(out, out_bytes,
                       "no nats-server process of the watcher's user uses the store, and process "
                       "%ld is another user's; start the watcher as the server's user",
                       (long)search->hidden);
    } else {
        (void)snprintf(out, out_bytes,
                       "no nats-server process is known to use the store: a sandbox such as "
                       "PrivateUsers= hides the open files of process %ld, and its arguments and "
                       "main configuration file do not show the store; set pid_file in the "
                       "server's configuration, and give it with --pid-file",
                       (long)search->hidden);
    }
}

pid_t gate_find_server(const char *root, const char *pid_file, char *why, size_t why_bytes)
{
    struct search search = {.root = root};
    if (pid_file != NULL) {
        (void)snprintf(why, why_bytes,
                       "no nats-server process has the id in --pid-file %.150s; if one runs, check "
                       "its pid_file, and start the watcher as its user and in its PID namespace",
                       pid_file);
        return gate_read_pid_file(pid_file);
    }
    if (root[0] != '\0') {
        (void)system_each_process(visit, &search);
    }
    explain_search(&search, why, why_bytes);
    return search.found;
}

bool gate_read_server_name(pid_t server, char *out, size_t out_bytes)
{
    AUTO(strbuf_destroy) struct strbuf args = {0};
    AUTO(strbuf_destroy) struct strbuf config = {0};
    (void)read_arguments(server, &args);
    const char *name = gate_find_option(&args, TEXT_PARTS("n", "name", "server_name"));
    const char *file = gate_find_option(&args, TEXT_PARTS("c", "config"));
    (void)read_as(server, file != NULL ? file : "", &config);
    SECRET_BUF(environment);
    (void)system_process_environment(server, &environment);
    return name != NULL ? text_clean(out, out_bytes, name, strlen(name)) > 0
                        : gate_parse_server_name(config.text, &environment, out, out_bytes);
}

bool gate_pause_server(pid_t server)
{
    struct wait wait = wait_begin(WAIT_SERVER_STOPPED);
    if (!gate_is_server(server) || kill(server, SIGSTOP) != 0) {
        return false;
    }
    while (!system_process_is_stopped(server) && wait_retry(&wait)) {
    }
    return true;
}
