/*
 * supervisor.c - the process that owns a lab, so that its death stops everything.
 *
 * How:   `lab up` starts it with these descriptors: 0 the connection to `lab up`, 1 and 2 the log,
 *        3 the locked directory. It opens its ports, starts the servers, and serves the control
 *        socket.
 * Rules: it has one thread and uses libev's default loop, the only one that can watch children.
 *        Every shutdown kills the children, waits for them, removes the files, and then responds.
 * See:   docs/tasks/lab.md; control.c for the protocol.
 */
#include "supervisor.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "clean.h"
#include "farshore/base/file.h"
#include "farshore/base/log.h"
#include "farshore/base/text.h"
#include "lab/env/peer.h"
#include "lab/kube/clusters.h"

#define STARTER_FD 0
#define LOOPBACK "127.0.0.1"

void supervisor_save_processes(struct supervisor *supervisor)
{
    struct process_id ids[PROCESS_MAX];
    struct err err = {.status = ST_OK};
    int count = 0;

    memset(ids, 0, sizeof(ids));
    text_copy(ids[0].name, sizeof(ids[0].name), "supervisor");
    ids[0].pid = getpid();
    ids[0].start_ticks = process_start_ticks(getpid());
    count = 1;
    for (int i = 0; i < layout_process_count(&supervisor->layout); i++) {
        ids[count++] = supervisor->nodes[i].process;
    }
    for (int i = 0; i < supervisor->layout.node_count; i++) {
        ids[count++] = supervisor->nodes[i].watcher;
    }
    for (int i = 0; i < supervisor->layout.region_count; i++) {
        ids[count++] = supervisor->disks[i].holder;
    }
    for (int i = 0; i < layout_account_count(&supervisor->layout); i++) {
        ids[count++] = supervisor->workers[i].helper.process;
    }
    ids[count++] = supervisor->provision.process;
    ids[count++] = supervisor->observer.process;
    if (process_save(supervisor->layout.dir, ids, count, &err) != ST_OK) {
        log_write(LOG_LEVEL_ERROR, "lab", "%s", err.text);
    }
}

void supervisor_update_ports(struct supervisor *supervisor)
{
    const struct lab_layout *layout = &supervisor->layout;

    for (int i = 0; layout_has_domains(layout) && i < layout->node_count; i++) {
        const struct wan_link *link =
            wan_link(&supervisor->wan, layout_here(layout), layout->nodes[i].region);
        bool is_reachable = !link->is_cut && !link->is_stalled;
        proxy_set_refusing(supervisor->proxy, layout_node_port(layout, i, LAB_PORT_WAN_CLIENT),
                           is_reachable && !node_is_alive(&supervisor->nodes[i]));
    }
}

/* A gateway connection comes from the region of the server that owns its other end. */
static int identify_source(void *context, int peer_port, int local_port)
{
    const struct supervisor *supervisor = context;
    const struct lab_layout *layout = &supervisor->layout;
    pid_t pids[LAB_NODES_MAX];

    for (int i = 0; i < layout->node_count; i++) {
        pids[i] = supervisor->nodes[i].process.pid;
    }
    int owner = peer_find_owner(peer_socket_inode(peer_port, local_port), pids, layout->node_count);
    return owner >= 0 ? layout->nodes[owner].region : -1;
}

/* Clients come from `here`, except gates and watchers, which must feel their own region's faults. */
static enum fs_status open_client_ports(struct supervisor *supervisor, int node, struct err *err)
{
    const struct lab_layout *layout = &supervisor->layout;
    int region = layout->nodes[node].region;
    int port = layout_node_port(layout, node, LAB_PORT_WAN_CLIENT);
    int target = layout_node_port(layout, node, LAB_PORT_CLIENT);
    TRY(proxy_listen(supervisor->proxy, LOOPBACK, port, layout_here(layout), region, target, err));

    for (int from = 0; layout->has_watchers && from < LAB_ENDPOINTS; from++) {
        char address[LAB_NAME_BYTES];
        layout_exit_address(from, address);
        if (from != region) {
            TRY(proxy_listen(supervisor->proxy, address, port, from, region, target, err));
        }
    }
    return ST_OK;
}

/* Listen on each region's public address, to which DNS points, for its servers and application. */
static enum fs_status open_public(struct supervisor *supervisor, struct err *err)
{
    const struct lab_layout *layout = &supervisor->layout;
    int users = layout_users(layout);
    for (int i = 0; i < LAB_ENDPOINTS; i++) {
        const struct lab_region *region = &layout->regions[i];
        char address[LAB_NAME_BYTES];
        layout_address(i, address);
        TRY(proxy_listen(supervisor->proxy, address, layout_public_api_port(layout), users, i,
                         layout_endpoint_port(layout, i), err));
        for (int n = 0; n < region->node_count; n++) {
            TRY(proxy_listen(supervisor->proxy, address, layout_public_port(layout, n), users, i,
                             layout_node_port(layout, region->first_node + n, LAB_PORT_CLIENT),
                             err));
        }
    }
    return ST_OK;
}

static enum fs_status open_proxy(struct supervisor *supervisor, struct err *err)
{
    const struct lab_layout *layout = &supervisor->layout;
    int here = layout_here(layout);
    supervisor->proxy =
        proxy_open(supervisor->loop, &supervisor->wan, identify_source, supervisor, err);
    if (supervisor->proxy == NULL) {
        return ST_NO_MEMORY;
    }
    for (int i = 0; i < layout->node_count; i++) {
        int region = layout->nodes[i].region;
        TRY(proxy_listen(supervisor->proxy, LOOPBACK,
                         layout_node_port(layout, i, LAB_PORT_WAN_GATEWAY), PROXY_IDENTIFY, region,
                         layout_node_port(layout, i, LAB_PORT_GATEWAY), err));
        TRY(open_client_ports(supervisor, i, err));
    }
    for (int i = 0; i < LAB_ENDPOINTS; i++) {
        TRY(proxy_listen(supervisor->proxy, LOOPBACK, layout_endpoint_wan_port(layout, i), here, i,
                         layout_endpoint_port(layout, i), err));
    }
    for (int i = 0; layout->has_kubernetes && i < LAB_KUBE_REGIONS; i++) {
        TRY(proxy_listen(supervisor->proxy, LOOPBACK,
                         layout_kube_port(layout, i, LAB_KUBE_PORT_WAN_API), here, i,
                         layout_kube_port(layout, i, LAB_KUBE_PORT_API), err));
    }
    return layout_has_dns(layout) ? open_public(supervisor, err) : ST_OK;
}

static enum fs_status open_endpoints(struct supervisor *supervisor, struct err *err)
{
    for (int i = 0; i < LAB_ENDPOINTS; i++) {
        supervisor->apps[i] = lab_endpoint_open(
            supervisor->loop, layout_endpoint_port(&supervisor->layout, i), LAB_ENDPOINT_APP, err);
        if (supervisor->apps[i] == NULL) {
            return ST_REFUSED;
        }
    }
    supervisor->control_canary = lab_endpoint_open(
        supervisor->loop, layout_control_port(&supervisor->layout), LAB_ENDPOINT_CONTROL, err);
    return supervisor->control_canary != NULL ? ST_OK : ST_REFUSED;
}

static enum fs_status open_servers(struct supervisor *supervisor, struct err *err)
{
    enum fs_status status = ST_OK;

    for (int i = 0; i < supervisor->layout.region_count && status == ST_OK; i++) {
        status = disk_open(&supervisor->disks[i], &supervisor->layout, i, err);
    }
    for (int i = 0; i < layout_process_count(&supervisor->layout) && status == ST_OK; i++) {
        status = node_start(supervisor, i, err);
    }
    return status;
}

static bool is_everything_gone(const struct supervisor *supervisor)
{
    for (int i = 0; i < layout_process_count(&supervisor->layout); i++) {
        if (node_is_alive(&supervisor->nodes[i])) {
            return false;
        }
    }
    return helpers_are_gone(supervisor) && supervisor->observer.process.pid <= 0;
}

void supervisor_child_gone(struct supervisor *supervisor)
{
    if (supervisor->is_ending && is_everything_gone(supervisor)) {
        ev_break(supervisor->loop, EVBREAK_ALL);
    }
}

static void on_nothing_left(int, void *context)
{
    supervisor_child_gone(context);
}

void supervisor_end(struct supervisor *supervisor)
{
    if (supervisor->is_ending) {
        return;
    }
    supervisor->is_ending = true;
    helpers_kill(supervisor);
    observer_end(supervisor);
    for (int i = 0; i < layout_process_count(&supervisor->layout); i++) {
        node_end(supervisor, i, SIGKILL);
    }
    /* Deferred, because the caller may be inside a watcher that the shutdown frees. */
    ev_once(supervisor->loop, -1, 0, 0., on_nothing_left, supervisor);
}

static void on_signal(struct ev_loop *, ev_signal *watcher, int)
{
    supervisor_end(watcher->data);
}

static void watch_signals(struct supervisor *supervisor)
{
    struct sigaction ignore = {.sa_handler = SIG_IGN};

    (void)sigaction(SIGPIPE, &ignore, NULL);
    (void)sigaction(SIGHUP, &ignore, NULL);
    ev_signal_init(&supervisor->on_term, on_signal, SIGTERM);
    ev_signal_init(&supervisor->on_int, on_signal, SIGINT);
    supervisor->on_term.data = supervisor;
    supervisor->on_int.data = supervisor;
    ev_signal_start(supervisor->loop, &supervisor->on_term);
    ev_signal_start(supervisor->loop, &supervisor->on_int);
}

static void raise_limits(void)
{
    struct rlimit limit;

    if (getrlimit(RLIMIT_NOFILE, &limit) == 0 && limit.rlim_cur < limit.rlim_max) {
        limit.rlim_cur = limit.rlim_max;
        (void)setrlimit(RLIMIT_NOFILE, &limit);
    }
}

/* Send `lab up` the first response: "ok" if all ports are bound and the servers are started. */
static void report_startup(const struct err *err)
{
    char line[ERR_TEXT_BYTES + 32];
    int length = err->status == ST_OK
                     ? snprintf(line, sizeof(line), "ok \n")
                     : snprintf(line, sizeof(line), "error %d %s\n", (int)err->status, err->text);

    (void)!write(STARTER_FD, line, (size_t)length);
}

static enum fs_status supervisor_open(struct supervisor *supervisor, const char *dir,
                                      struct err *err)
{
    enum fs_status status = layout_load(dir, &supervisor->layout, err);

    supervisor->provision.fd = supervisor->provision.stdin_fd = -1;
    supervisor->provision.supervisor = supervisor;
    supervisor->listen_fd = -1;
    supervisor->loop = ev_default_loop(EVFLAG_AUTO);
    TRY(status);
    if (supervisor->loop == NULL) {
        return err_set(err, ST_IO, "no event loop");
    }
    lab_kube_add_processes(&supervisor->layout);
    watch_signals(supervisor);
    raise_limits();
    supervisor_save_processes(supervisor);
    TRY(open_proxy(supervisor, err));
    TRY(open_endpoints(supervisor, err));
    return open_servers(supervisor, err);
}

static void supervisor_close(struct supervisor *supervisor)
{
    struct err err = {.status = ST_OK};

    proxy_close(supervisor->proxy);
    for (int i = 0; i < LAB_ENDPOINTS; i++) {
        lab_endpoint_close(supervisor->apps[i]);
    }
    lab_endpoint_close(supervisor->control_canary);
    for (int i = 0; i < supervisor->layout.region_count; i++) {
        disk_close(&supervisor->disks[i]);
    }
    if (clean_dir(supervisor->layout.dir, &err) != ST_OK) {
        log_write(LOG_LEVEL_ERROR, "lab", "%s", err.text);
    }
}

int supervisor_main(const char *dir)
{
    static struct supervisor supervisor; /* too large for the stack */
    struct err err = {.status = ST_OK};
    char log[LAB_PATH_BYTES + 32];

    (void)snprintf(log, sizeof(log), "%s/logs/supervisor.log", dir);
    (void)log_open(log, LOG_LEVEL_INFO, NULL);
    enum fs_status status = supervisor_open(&supervisor, dir, &err);
    err.status = status; /* ST_REFUSED for any taken port, so that the next block is tried */
    report_startup(&err);
    if (status == ST_OK) {
        (void)fcntl(STARTER_FD, F_SETFL, O_NONBLOCK);
        status = control_open(&supervisor, STARTER_FD, &err);
    }
    if (status != ST_OK) {
        log_write(LOG_LEVEL_ERROR, "lab", "%s", err.text);
        supervisor_end(&supervisor);
    }
    ev_run(supervisor.loop, 0);
    supervisor_close(&supervisor);
    control_ended(&supervisor);
    log_close();
    return status == ST_OK ? 0 : 1;
}
