/*
 * nodes.c - start, stop, freeze and watch the lab's NATS, DNS and Kubernetes processes.
 *
 * Why:   `lab status` must distinguish an injected fault from a crash, so is_ending records that an
 *        exit was requested.
 * How:   a server's gate counts as the server until it exits, so every fault reaches it. Its
 *        watcher shares its machine, and so its faults.
 * Rules: a server is a child of this process, and dies with it (process.h).
 */
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>

#include "farshore/base/file.h"
#include "farshore/base/log.h"
#include "lab/auth/server_config.h"
#include "lab/env/dns.h"
#include "supervisor.h"

/* An API server whose etcd is gone, or that has open watches, takes a minute to shut down. */
#define KUBE_GRACE_S 5.
#define WATCHER_EXIT_MS 5000
#define GATE_WAIT "5s" /* for another region to answer */

static void on_grace_over(struct ev_loop *, ev_timer *timer, int)
{
    const struct supervised_node *node = timer->data;

    (void)process_signal(&node->process, SIGKILL);
}

bool node_is_alive(const struct supervised_node *node)
{
    return node->process.pid > 0;
}

void node_store(const struct supervisor *supervisor, int index, char out[NODE_PATH_BYTES])
{
    const struct lab_node *node = &supervisor->layout.nodes[index];

    (void)snprintf(out, NODE_PATH_BYTES, "%s/%s", supervisor->disks[node->region].store,
                   node->name);
}

/* Start a NATS server, its gate or its watcher. The first two write to the server's log. */
static enum fs_status spawn_nats(struct supervisor *supervisor, int index, bool is_watcher,
                                 struct err *err)
{
    const struct lab_layout *layout = &supervisor->layout;
    struct supervised_node *node = &supervisor->nodes[index];
    const char *name = layout->nodes[index].name;
    const char *region = layout->regions[layout->nodes[index].region].name;
    char config[NODE_PATH_BYTES], yaml[NODE_PATH_BYTES], log[NODE_PATH_BYTES];
    char store[NODE_PATH_BYTES], server_name[LAB_SERVER_NAME_BYTES];
    const char *server[] = {"nats-server", "-c", config, NULL};
    const char *gate[] = {"farshore", "gate",      is_watcher ? "watch" : "--wait=" GATE_WAIT,
                          "--config", yaml,        "--store",
                          store,      "--region",  region,
                          "--name",   server_name, NULL};
    bool is_server = !is_watcher && !node->is_in_gate;
    struct process_spawn spawn = {.path = is_server ? layout->nats_server : "/proc/self/exe",
                                  .argv = is_server ? server : gate,
                                  .stdin_fd = -1,
                                  .stdout_fd = -1,
                                  .stderr_fd = -1,
                                  .log_path = log};

    (void)snprintf(config, sizeof(config), "%s/%s.conf", layout->dir, name);
    (void)snprintf(yaml, sizeof(yaml), "%s/gate-%s.yaml", layout->dir, region);
    (void)snprintf(log, sizeof(log), "%s/logs/%s%s.log", layout->dir, name,
                   is_watcher ? "-watcher" : "");
    node_store(supervisor, index, store);
    layout_server_name(layout, index, server_name);
    (void)dir_make(store);
    if (is_watcher) {
        return process_spawn(&spawn, "watcher", &node->watcher, err);
    }
    TRY(server_config_write(layout, index, store, err));
    return process_spawn(&spawn, name, &node->process, err);
}

/* The wait is short, and ends before the store is wiped or gets another watcher. The loop reaps the
 * process. */
static void kill_watcher(struct supervised_node *node)
{
    if (process_signal(&node->watcher, SIGKILL)) {
        (void)process_wait_gone(&node->watcher, WATCHER_EXIT_MS);
    }
    memset(&node->watcher, 0, sizeof(node->watcher));
}

static enum fs_status spawn_kube(const struct lab_layout *layout, int index, struct process_id *out,
                                 struct err *err)
{
    const char *name = layout->nodes[index].name;
    char log[LAB_PATH_BYTES + 64];
    const char *argv[] = {"farshore", "lab", "kubernetes", layout->dir, name, NULL};
    struct process_spawn spawn = {.path = "/proc/self/exe",
                                  .argv = argv,
                                  .stdin_fd = -1,
                                  .stdout_fd = -1,
                                  .stderr_fd = -1,
                                  .log_path = log};

    (void)snprintf(log, sizeof(log), "%s/logs/%s.log", layout->dir, name);
    return process_spawn(&spawn, name, out, err);
}

static void on_exit_of_node(struct ev_loop *loop, ev_child *watcher, int events);

static enum fs_status launch(struct supervisor *supervisor, int index, bool is_gate,
                             struct err *err)
{
    struct supervised_node *node = &supervisor->nodes[index];
    int dns = index - supervisor->layout.node_count;

    node->is_in_gate = is_gate;
    enum fs_status status =
        index >= supervisor->layout.server_count
            ? spawn_kube(&supervisor->layout, index, &node->process, err)
        : dns < 0 ? spawn_nats(supervisor, index, false, err)
                  : dns_start(&supervisor->layout, (enum lab_dns)dns, &node->process, err);
    if (status != ST_OK) {
        node->is_in_gate = false;
        return status;
    }
    node->supervisor = supervisor;
    node->state = NODE_RUNNING;
    node->is_ending = false;
    ev_child_init(&node->child, on_exit_of_node, node->process.pid, 0);
    node->child.data = node;
    ev_timer_init(&node->grace, on_grace_over, KUBE_GRACE_S, 0.);
    node->grace.data = node;
    ev_child_start(supervisor->loop, &node->child);
    supervisor_save_processes(supervisor);
    supervisor_update_ports(supervisor);
    return ST_OK;
}

static void on_exit_of_node(struct ev_loop *loop, ev_child *watcher, int)
{
    struct supervised_node *node = watcher->data;
    struct supervisor *supervisor = node->supervisor;
    int index = (int)(node - supervisor->nodes);
    bool was_gate = node->is_in_gate;
    bool was_frozen = node->state == NODE_FROZEN;
    struct err err = {.status = ST_OK};

    ev_child_stop(loop, watcher);
    ev_timer_stop(loop, &node->grace);
    node->state = node->is_ending ? NODE_STOPPED : NODE_EXITED;
    node->exit_status = watcher->rstatus;
    node->is_ending = node->is_in_gate = false;
    memset(&node->process, 0, sizeof(node->process));
    if (node->state == NODE_EXITED && was_gate && node->exit_status == 0) {
        if (launch(supervisor, index, false, &err) == ST_OK && was_frozen) {
            (void)node_signal(supervisor, index, SIGSTOP);
        }
    } else if (node->state == NODE_EXITED && process_is_alive(&node->watcher) &&
               WIFSIGNALED(node->exit_status) && WTERMSIG(node->exit_status) == SIGKILL) {
        log_write(LOG_LEVEL_INFO, "lab", "%s was killed, and starts again",
                  supervisor->layout.nodes[index].name);
        (void)node_start(supervisor, index, &err);
    } else if (node->state == NODE_EXITED) {
        log_write(LOG_LEVEL_ERROR, "lab", "%s %s, wait status %d",
                  supervisor->layout.nodes[index].name,
                  was_gate ? "did not pass its gate" : "exited unexpectedly", node->exit_status);
    } else if (node->is_start_wanted && !supervisor->is_ending) {
        node->is_start_wanted = false;
        (void)node_start(supervisor, index, &err);
    }
    if (err.status != ST_OK) {
        log_write(LOG_LEVEL_ERROR, "lab", "%s", err.text);
    }
    supervisor_save_processes(supervisor);
    supervisor_update_ports(supervisor);
    supervisor_child_gone(supervisor);
}

enum fs_status node_start(struct supervisor *supervisor, int index, struct err *err)
{
    struct supervised_node *node = &supervisor->nodes[index];
    const struct lab_node *place = &supervisor->layout.nodes[index];

    if (node_is_alive(node)) {
        node->is_start_wanted = node->is_ending;
        return ST_OK;
    }
    if (node->is_wipe_wanted) {
        TRY(dir_remove_tree(supervisor->disks[place->region].store, place->name, err));
        node->is_wipe_wanted = false;
    }
    if (layout_is_watched(&supervisor->layout, index) && !process_is_alive(&node->watcher)) {
        TRY(spawn_nats(supervisor, index, true, err));
    }
    return launch(supervisor, index, layout_is_gated(&supervisor->layout, index), err);
}

void node_end(struct supervisor *supervisor, int index, int signal_number)
{
    struct supervised_node *node = &supervisor->nodes[index];

    node->is_start_wanted = false;
    (void)process_signal(&node->process, signal_number);
    kill_watcher(node);
    if (!node_is_alive(node)) {
        node->state = NODE_STOPPED;
        return;
    }
    node->is_ending = true;
    if (index >= supervisor->layout.server_count) {
        ev_timer_start(supervisor->loop, &node->grace);
    }
}

bool node_signal(struct supervisor *supervisor, int index, int signal_number)
{
    struct supervised_node *node = &supervisor->nodes[index];

    /* A gate that has just exited hands the frozen state on to its server. */
    if (!node_is_alive(node) ||
        (!process_signal(&node->process, signal_number) && !node->is_in_gate)) {
        return false;
    }
    (void)process_signal(&node->watcher, signal_number);
    node->state = signal_number == SIGSTOP ? NODE_FROZEN : NODE_RUNNING;
    return true;
}

enum fs_status node_slow_down(struct supervisor *supervisor, int index, int64_t delay_ms,
                              struct err *err)
{
    struct supervised_node *node = &supervisor->nodes[index];
    const char *name = supervisor->layout.nodes[index].name;
    char inject[64], pid[16], log[NODE_PATH_BYTES];
    const char *argv[] = {"strace",           "-fqq", "-o/dev/null", "-esignal=none",
                          "-etrace=pwrite64", inject, pid,           NULL};
    const struct process_spawn spawn = {.path = "strace",
                                        .searches_path = true,
                                        .argv = argv,
                                        .stdin_fd = -1,
                                        .stdout_fd = -1,
                                        .stderr_fd = -1,
                                        .log_path = log};

    if (process_signal(&node->tracer, SIGKILL)) {
        (void)process_wait_gone(&node->tracer, WATCHER_EXIT_MS);
    }
    node->slow_ms = delay_ms;
    if (delay_ms == 0) {
        return ST_OK;
    }
    if (node->state != NODE_RUNNING || node->is_in_gate) {
        return err_set(err, ST_REFUSED, "%s does not run", name);
    }
    (void)snprintf(inject, sizeof(inject), "-einject=pwrite64:delay_exit=%lldms",
                   (long long)delay_ms);
    (void)snprintf(pid, sizeof(pid), "-p%d", (int)node->process.pid);
    (void)snprintf(log, sizeof(log), "%s/logs/%s-strace.log", supervisor->layout.dir, name);
    return process_spawn(&spawn, "strace", &node->tracer, err);
}

const char *node_state_text(const struct supervised_node *node)
{
    switch (node->state) {
    case NODE_STOPPED:
        return "stopped";
    case NODE_RUNNING:
        return "running";
    case NODE_FROZEN:
        return "frozen";
    case NODE_EXITED:
        return "exited";
    }
    return "";
}
