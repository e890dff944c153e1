/*
 * lab.h - two real NATS regions on this machine, with fault injection.
 *
 * A lab is a directory, a super-cluster of nats-servers on loopback, a proxy that simulates the
 * WAN, a workload, and a supervisor that owns every process. No process outlives the supervisor.
 *
 * Only farshore-lab may link lab_check_options(), lab_command(), lab_subcommand_syntax() and
 * lab_up(); see src/cli/lab/lab_program.h. No function has state between calls.
 */
#ifndef FARSHORE_LAB_LAB_H
#define FARSHORE_LAB_LAB_H

#include <stddef.h>

#include "farshore/base/err.h"
#include "farshore/base/option.h"

/* The options of `lab up`; zero or NULL means the default. */
struct lab_options {
    const char *dir;                /* default: lab_default_dir() */
    struct option_number base_port; /* of a block of 64; default: the first free block from 14200 */
    const char *nats_server; /* default: $FARSHORE_NATS_SERVER, the cache's newest, then the path */
    const char
        *topology; /* "3+3" (default; before 2.15 "3+3+1"), "domains" or "domains-reversed" */
    struct option_number rate_per_s;    /* default 100 messages a second; 0: no workload */
    struct option_number extra_streams; /* more origins with mirrors beside AGENTESE and EVENTS */
    bool has_no_observer;               /* else `farshore observe` runs as one of its processes */
    bool has_no_dns;                    /* else clients use DNS, if DNS servers are installed */
    const char *auth;                   /* "password" (default) or "operator" */
    bool has_tls;                       /* client connections use TLS, with a CA of the lab's own */
    struct option_number accounts;      /* application accounts, 1 (default) to 8 */
    bool keeps_names; /* applications bind by name, which is the default from nats-server 2.10 on */
    bool has_no_names;       /* the opposite */
    bool has_single_replica; /* with names kept: also a stream and a KV bucket with one replica */
    bool has_no_gate;        /* else the servers of rg1 and rg2 have gates and watchers */
    bool has_no_tails;       /* else, with names kept, each origin has a tail mirror */
    bool has_kubernetes;     /* a cluster in rg1 and in rg2; the lab then takes 128 ports */
    bool has_velero, has_secrets, has_argocd; /* each implies has_kubernetes */
};

/* ST_INVALID, with the name of the option, when lab_up() would reject a value. Starts nothing. */
enum fs_status lab_check_options(const struct lab_options *options, struct err *err);

/* $XDG_RUNTIME_DIR/farshore-lab, else /tmp/farshore-lab-UID. */
void lab_default_dir(char *out, size_t out_bytes);

/*
 * Run `farshore lab SUBCOMMAND …`, including the hidden subcommands of the lab's child processes.
 * argv[0] is "lab" and argv[1] the subcommand; cli handles `farshore lab` without one.
 *
 * Returns the exit code: 0; 1 on failure; 64 for a usage error.
 * Thread  blocks; the main thread only.
 */
int lab_command(int argc, char **argv);

/*
 * For shell completion: the options of a subcommand, and the names that its first operand may have
 * (a list that ends with NULL, or NULL). Returns false, and sets neither, for an unknown name.
 */
bool lab_subcommand_syntax(const char *name, const struct option_spec **options,
                           const char *const **operands);

/*
 * Start a lab, and wait until it has a meta leader, its streams and mirrors, and a first mirrored
 * message. Progress goes to standard error. config_path_out receives the configuration's path.
 *
 * Returns ST_OK; ST_INVALID for wrong options; ST_REFUSED if a lab runs in dir or a port is taken;
 * ST_TIMEOUT with what is missing. After a failure nothing is left running.
 * Thread  blocks up to 90 s, with Kubernetes for minutes. It forks, so no other thread may hold
 *         locks that exec needs.
 */
enum fs_status lab_up(const struct lab_options *options, char *config_path_out,
                      size_t config_path_bytes, struct err *err);

/*
 * Stop the lab in dir (NULL: the default), wait for its processes to exit, and remove all but the
 * logs. A directory without a lab is no error. was_running may be NULL.
 *
 * Returns ST_OK; ST_TIMEOUT names a process that did not exit; ST_INVALID for a bad dir; ST_IO.
 * Thread  blocks up to 30 s.
 */
enum fs_status lab_down(const char *dir, bool *was_running, struct err *err);

/*
 * Inject one fault, given as the arguments of `lab fault`, such as {"cut", "rg1-rg2"}. reply
 * receives one clean line about what the lab did, and is empty on failure.
 *
 * Returns ST_OK without waiting for processes to exit or start; ST_INVALID with the nearest valid
 * name; ST_NOT_FOUND if no lab runs; ST_UNSUPPORTED on this machine; ST_TIMEOUT after 3 s.
 * Thread  any but an event loop's: it usually takes milliseconds, but may block for 3 s.
 */
enum fs_status lab_fault(const char *dir, int argc, const char *const *argv, char *reply,
                         size_t reply_bytes, struct err *err);

/*
 * The lab's state as one JSON object (docs/tasks/lab.md), or ST_NOT_FOUND when none runs in dir.
 *
 * json_out  allocated with malloc; the caller frees it.
 * Thread    any; blocks 2 s at most.
 */
enum fs_status lab_status(const char *dir, char **json_out, struct err *err);

/* The names of the faults, NULL-terminated, for completion in the console. */
const char *const *lab_fault_verbs(void);

#endif
