/*
 * server_find.c - find the nats-server that a lab runs, its version, and the DNS servers.
 *
 * How:   an explicit path wins. Otherwise every server in $PATH and in the cache of scripts/servers
 *        is run for its version, and the newest wins.
 */
#include "server_find.h"

#include <dirent.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "farshore/base/array.h"
#include "farshore/base/file.h"
#include "farshore/base/text.h"
#include "farshore/lab/lab_programs.h"
#include "layout.h"

int server_compare_versions(const char *a, const char *b)
{
    for (;;) {
        char *end_a = NULL;
        char *end_b = NULL;
        unsigned long left = strtoul(a, &end_a, 10);
        unsigned long right = strtoul(b, &end_b, 10);
        if (left != right) {
            return left < right ? -1 : 1;
        }
        if (*end_a != '.' || *end_b != '.') {
            /* A pre-release ("-RC.1") comes before its release. */
            return (*end_b == '-') - (*end_a == '-');
        }
        a = end_a + 1;
        b = end_b + 1;
    }
}

bool server_cache_path(char *out, size_t out_bytes, const char *name)
{
    const char *cache = getenv("XDG_CACHE_HOME");
    const char *home = getenv("HOME");
    bool is_own = cache != NULL && cache[0] == '/';

    return (is_own || home != NULL) &&
           (size_t)snprintf(out, out_bytes, "%s%s/farshore/%s", is_own ? cache : home,
                            is_own ? "" : "/.cache", name) < out_bytes;
}

/* "nats-server: v2.9.10" */
static enum fs_status read_version(const char *path, char *out, size_t out_bytes, struct err *err)
{
    int report[2];
    char text[256];
    size_t used = 0;

    if (pipe2(report, 0) != 0) {
        return err_set(err, ST_IO, "no pipe");
    }
    fflush(NULL);
    pid_t pid = fork();
    if (pid == 0) {
        (void)dup2(report[1], STDOUT_FILENO);
        execl(path, "nats-server", "--version", (char *)NULL);
        _exit(127);
    }
    close(report[1]);
    for (ssize_t count = 1; count > 0 && used < sizeof(text) - 1;) {
        count = read(report[0], text + used, sizeof(text) - 1 - used);
        used += count > 0 ? (size_t)count : 0;
    }
    close(report[0]);
    int status = 0;
    (void)waitpid(pid, &status, 0);
    text[used] = '\0';
    const char *at = strstr(text, "nats-server: v");
    if (status != 0 || at == NULL) {
        return err_set(err, ST_UNSUPPORTED, "%s is not a nats-server that runs on this machine",
                       path);
    }
    at += strlen("nats-server: v");
    (void)text_clean(out, out_bytes, at, strcspn(at, " \r\n"));
    return ST_OK;
}

struct newest_server {
    char path[PATH_MAX]; /* "": none yet */
    char version[64];
};

/* A file that is missing, or does not run here, is passed over. */
static void consider(struct newest_server *newest, const char *folder, const char *name)
{
    struct newest_server found;
    if ((size_t)snprintf(found.path, sizeof(found.path), "%s/%s", folder, name) <
            sizeof(found.path) &&
        access(found.path, X_OK) == 0 &&
        read_version(found.path, found.version, sizeof(found.version), NULL) == ST_OK &&
        (newest->path[0] == '\0' || server_compare_versions(newest->version, found.version) < 0)) {
        *newest = found;
    }
}

static void search_path(struct newest_server *newest)
{
    const char *path = getenv("PATH");
    char all[8192];
    char *rest = all;

    (void)snprintf(all, sizeof(all), "%s:/usr/local/bin:/usr/sbin", path != NULL ? path : "");
    for (char *folder = strsep(&rest, ":"); folder != NULL; folder = strsep(&rest, ":")) {
        if (folder[0] == '/') {
            consider(newest, folder, "nats-server");
        }
    }
}

static void search_cache(struct newest_server *newest)
{
    static const char prefix[] = "nats-server-";
    char folder[LAB_PATH_BYTES];
    AUTO(closedir_at) DIR *dir =
        server_cache_path(folder, sizeof(folder), "servers") ? opendir(folder) : NULL;

    if (dir == NULL) {
        return;
    }
    for (const struct dirent *entry = readdir(dir); entry != NULL; entry = readdir(dir)) {
        if (strncmp(entry->d_name, prefix, strlen(prefix)) == 0) {
            consider(newest, folder, entry->d_name);
        }
    }
}

enum fs_status server_find(const char *wanted, char *path_out, size_t path_bytes, char *version_out,
                           size_t version_bytes, struct err *err)
{
    struct newest_server newest = {.path = ""};
    char real[PATH_MAX];

    if (wanted == NULL) {
        wanted = getenv("FARSHORE_NATS_SERVER");
    }
    if (wanted == NULL || wanted[0] == '\0') {
        search_path(&newest);
        search_cache(&newest);
        wanted = newest.path;
    }
    if (wanted[0] == '\0') {
        return err_set(err, ST_NOT_FOUND,
                       "the lab needs a nats-server, and none was found. " LAB_SERVER_ADVICE);
    }
    if (realpath(wanted, real) == NULL || access(real, X_OK) != 0) {
        return err_set(err, ST_NOT_FOUND, "%s: no such program", wanted);
    }
    if (strlen(real) >= path_bytes) {
        return err_set(err, ST_INVALID, "%.64s…: path is too long", real);
    }
    text_copy(path_out, path_bytes, real);
    return read_version(real, version_out, version_bytes, err);
}

bool server_find_dns(char *folder_out, size_t folder_bytes)
{
    static const char *const programs[] = {"pdns_server", "pdnsutil", "named", "unbound"};
    const char *wanted = getenv("FARSHORE_DNS_SERVERS");
    char path[PATH_MAX];
    bool is_there = wanted != NULL
                        ? wanted[0] == '/' && strlen(wanted) < folder_bytes
                        : server_cache_path(folder_out, folder_bytes, "dns-servers/debian");

    if (is_there && wanted != NULL) {
        text_copy(folder_out, folder_bytes, wanted);
    }
    for (size_t i = 0; i < ARRAY_COUNT(programs) && is_there; i++) {
        is_there = (size_t)snprintf(path, sizeof(path), "%s/bin/%s", folder_out, programs[i]) <
                       sizeof(path) &&
                   access(path, X_OK) == 0;
    }
    if (!is_there) {
        folder_out[0] = '\0';
    }
    return is_there;
}
