/*
 * launch.c - wait for what a Kubernetes program depends on, and then run it in this process.
 *
 * Why:   the supervisor starts a region's processes at once and never waits, but most of these
 *        programs exit or back off when their server is missing.
 * Rules: exec keeps the process id and the signal that ends the process with the supervisor. No
 *        program sees the user's environment, so none can find the user's own cluster or cloud.
 */
#include "launch.h"

#include <arpa/inet.h>
#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "clusters.h"
#include "farshore/base/clock.h"
#include "farshore/base/file.h"
#include "farshore/base/system.h"

#define POLL_NS 200000000

__attribute__((format(printf, 3, 0))) static bool append(char **list, int *count,
                                                         const char *format, va_list args)
{
    char *text = NULL;

    if (*count == LAB_KUBE_COMMAND_WORDS || vasprintf(&text, format, args) < 0) {
        return false;
    }
    list[(*count)++] = text;
    return true;
}

void lab_kube_arg(struct lab_kube_command *command, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    if (!append(command->words, &command->count, format, args)) {
        command->has_failed = true;
    }
    va_end(args);
}

void lab_kube_env(struct lab_kube_command *command, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    if (!append(command->variables, &command->variable_count, format, args)) {
        command->has_failed = true;
    }
    va_end(args);
}

static bool is_listening(int port)
{
    const struct sockaddr_in address = {.sin_family = AF_INET,
                                        .sin_port = htons((uint16_t)port),
                                        .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    AUTO(file_close_at) int fd = system_socket(AF_INET, SOCK_STREAM, 0);
    return fd >= 0 && connect(fd, (const struct sockaddr *)&address, sizeof(address)) == 0;
}

static bool may_start(const struct lab_kube_site *site, enum lab_kube_start start)
{
    switch (start) {
    case LAB_KUBE_WHEN_PREPARED:
        return dir_has(site->dir, LAB_KUBE_PREPARED) && lab_kube_api_is_ready(site, NULL);
    case LAB_KUBE_WHEN_API_READY:
        return lab_kube_api_is_ready(site, NULL);
    case LAB_KUBE_WHEN_ETCD_READY:
        return is_listening(layout_kube_port(site->layout, site->region, LAB_KUBE_PORT_ETCD));
    case LAB_KUBE_AT_ONCE:
        break;
    }
    return true;
}

/* Lead a new process group, and leave a child in it that kills the group when we have exited. */
static enum fs_status guard_children(struct err *err)
{
    struct system_process leader;
    pid_t pid = system_process_open(&leader, getpid()) && setpgid(0, 0) == 0 ? fork() : -1;

    if (pid == 0) {
        (void)signal(SIGHUP, SIG_IGN); /* sent to an orphaned group that has a stopped member */
        while (!system_process_wait(&leader, INT_MAX)) {
        }
        (void)kill(0, SIGKILL);
        _exit(1);
    }
    file_close(leader.fd);
    return pid > 0 ? ST_OK : err_set_errno(err, ST_IO, errno, "cannot create a process group");
}

static enum fs_status run_program(const struct lab_kube_site *site,
                                  const struct lab_kube_process *process, struct err *err)
{
    static struct lab_kube_command command; /* never freed: exec or exit follows */
    const char *path = getenv("PATH");
    enum fs_status status = process->put_command(site, &command, err);

    lab_kube_env(&command, "PATH=%s", path != NULL ? path : "/usr/bin:/bin");
    lab_kube_env(&command, "HOME=%s", site->dir);
    lab_kube_env(&command, "TMPDIR=%s", site->dir);
    lab_kube_env(&command, "KUBECONFIG=%s", site->kubeconfig);
    TRY(status);
    if (command.has_failed || command.count == 0) {
        return err_set(err, ST_FULL, "cannot build the command line");
    }
    if (process->has_children) {
        TRY(guard_children(err));
    }
    if (chdir(site->dir) == 0) {
        (void)execve(command.words[0], command.words, command.variables);
    }
    return err_set_errno(err, ST_IO, errno, "cannot run %s", command.words[0]);
}

static void launch(const struct lab_layout *layout, const char *name, struct err *err)
{
    int node = layout_find_node(layout, name);
    const struct lab_kube_process *process = lab_kube_process_of(layout, node);
    struct lab_kube_site site;

    if (process == NULL) {
        (void)err_set(err, ST_INVALID, "the lab has no such Kubernetes process");
        return;
    }
    if (lab_kube_site_open(&site, layout, layout->nodes[node].region, err) == ST_OK) {
        while (!may_start(&site, process->start)) {
            clock_sleep_ns(POLL_NS);
        }
        (void)(process->run != NULL ? process->run(&site, err) : run_program(&site, process, err));
    }
    lab_kube_site_close(&site);
}

int lab_kube_launch(const char *dir, const char *name)
{
    struct lab_layout layout;
    struct err err = {.status = ST_OK};

    if (layout_load(dir, &layout, &err) == ST_OK) {
        lab_kube_add_processes(&layout);
        launch(&layout, name, &err);
    }
    (void)fprintf(stderr, "farshore lab: %s\n", err.text);
    return 1;
}
