/*
 * supervisor.h - the process that owns a lab: servers, proxy, endpoints, workload, control socket.
 *
 * Private to src/lab. One supervisor is one process with one loop and one thread; struct supervisor
 * is its whole state, each part filled by the file named beside it.
 */
#ifndef FARSHORE_LAB_SUPERVISOR_H
#define FARSHORE_LAB_SUPERVISOR_H

#include <ev.h>
#include <stdint.h>

#include "farshore/base/strbuf.h"
#include "lab/env/disk.h"
#include "lab/env/layout.h"
#include "lab/env/process.h"
#include "lab/wan/endpoint.h"
#include "lab/wan/fault.h"
#include "lab/wan/proxy.h"

#define SUPERVISOR_LINE_BYTES 4096
#define NODE_PATH_BYTES (LAB_PATH_BYTES + 64)

enum node_state {
    NODE_STOPPED, /* not started, or stopped on request */
    NODE_RUNNING,
    NODE_FROZEN,
    NODE_EXITED, /* ended by itself */
};

struct supervisor;

/* A nats-server, a DNS server or a Kubernetes process (nodes.c). */
struct supervised_node {
    struct supervisor *supervisor;
    struct process_id process;
    struct process_id watcher; /* `farshore gate watch`, on the server's machine */
    struct process_id tracer;  /* strace, which delays the server's writes */
    int64_t slow_ms;           /* by so much, while it runs */
    enum node_state state;
    bool is_ending;       /* was signalled to exit, and still runs */
    bool is_start_wanted; /* start it again when it has ended */
    bool is_wipe_wanted;  /* empty its store before the next start */
    bool is_in_gate;      /* the process is the server's gate, which the server then replaces */
    int exit_status;      /* wait status of the last one that ended by itself */
    ev_child child;
    ev_timer grace; /* kills a Kubernetes process that outlasts SIGTERM */
};

/* A child of our own program whose standard output is read (workload.c). */
struct supervised_helper {
    struct supervisor *supervisor;
    struct process_id process;
    ev_child child;
    ev_io readable;
    int fd; /* its standard output; -1 */
    int stdin_fd;
    size_t used;
    char line[SUPERVISOR_LINE_BYTES];
};

/* `farshore observe` (observer.c). */
struct supervised_observer {
    struct process_id process;
    ev_child child;
    ev_timer timer; /* restarts it, or kills it at shutdown */
    ev_tstamp began_s;
    int restarts, early_exits; /* consecutive exits right after a start */
};

struct workload_counts {
    uint64_t published;
    uint64_t acked;
    uint64_t consumed;
    uint64_t errors;
};

/* The worker of one account (workload.c). */
struct supervised_worker {
    struct supervised_helper helper; /* first: its callbacks find the worker by it */
    int account;
    ev_timer restart;
    int restarts;
    struct workload_counts counts;       /* over all of its processes */
    struct workload_counts counts_ended; /* of processes that have ended */
    char last_line[SUPERVISOR_LINE_BYTES];
};

struct control_client; /* control.c */

struct supervisor {
    struct ev_loop *loop;
    struct lab_layout layout;
    struct wan wan;
    struct proxy *proxy;
    struct supervised_node nodes[LAB_SERVERS_MAX];

    struct lab_endpoint *apps[LAB_ENDPOINTS];
    enum fault_mode app_wanted[LAB_ENDPOINTS]; /* as `fault app` set it */
    bool is_app_killed[LAB_ENDPOINTS];         /* ended together with its region */
    bool is_app_frozen[LAB_ENDPOINTS];         /* stopped together with its region */
    struct lab_endpoint *control_canary;
    enum fault_mode control_mode;

    struct supervised_worker workers[LAB_ACCOUNTS_MAX];
    bool is_work_wanted;

    struct supervised_helper provision;
    struct supervised_observer observer;
    struct disk disks[LAB_REGIONS_MAX];

    int listen_fd;
    ev_io acceptable;
    struct control_client *clients;
    ev_signal on_term;
    ev_signal on_int;
    bool is_committed; /* the lab now outlives `lab up` */
    bool is_ending;
};

/* supervisor.c */
int supervisor_main(const char *dir);
void supervisor_end(struct supervisor *supervisor);
void supervisor_child_gone(struct supervisor *supervisor);
void supervisor_save_processes(struct supervisor *supervisor);

/* Across domains, refused connections are evidence of a region's death. So the proxy's port of a
 * dead server refuses them, unless a cut or stalled link hides the server. */
void supervisor_update_ports(struct supervisor *supervisor);

/* nodes.c: start, end and signal servers. */
enum fs_status node_start(struct supervisor *supervisor, int index, struct err *err);
void node_end(struct supervisor *supervisor, int index, int signal_number);
bool node_signal(struct supervisor *supervisor, int index, int signal_number);
/* Delay each write to a file until the server exits; 0 ends that. */
enum fs_status node_slow_down(struct supervisor *supervisor, int index, int64_t delay_ms,
                              struct err *err);
void node_store(const struct supervisor *supervisor, int index, char out[NODE_PATH_BYTES]);
bool node_is_alive(const struct supervised_node *node);
const char *node_state_text(const struct supervised_node *node);

/* workload.c: the workers and the provisioner. */
void workload_start(struct supervisor *supervisor);
void workload_set_rate(struct supervisor *supervisor, int rate_per_s);
/* job is the subcommand of `lab worker`: "provision" or "saved". */
enum fs_status provision_start(struct supervisor *supervisor, const char *job, struct err *err);
void helpers_kill(struct supervisor *supervisor);
bool helpers_are_gone(const struct supervisor *supervisor);

/* observer.c. Both do nothing in a lab without an observer. Stopping takes up to two seconds. */
void observer_start(struct supervisor *supervisor);
void observer_end(struct supervisor *supervisor);

/* inject.c: reply gets one clean line. After ST_AGAIN, control_disk_done() reports the outcome. */
enum fs_status inject_fault(struct supervisor *supervisor, const struct fault *fault,
                            struct strbuf *reply, struct err *err);

/* report.c: the whole state as JSON, including the active faults. */
void report_status(const struct supervisor *supervisor, struct strbuf *text);

/* control.c: the control socket. */
enum fs_status control_open(struct supervisor *supervisor, int holder_fd, struct err *err);
void control_provision_done(struct supervisor *supervisor, enum fs_status status, const char *text);
void control_disk_done(struct supervisor *supervisor, int region, enum fs_status status,
                       const char *text);
void control_ended(struct supervisor *supervisor);

#endif
