/*
 * gate_process.h - find a process that uses a JetStream store. nats-server takes no lock on it.
 */
#ifndef FARSHORE_GATE_GATE_PROCESS_H
#define FARSHORE_GATE_GATE_PROCESS_H

#include <stddef.h>
#include <sys/types.h>

/*
 * root is STORE/jetstream. Returns 0 if no such process is visible to this user.
 *
 * is_any  count every process with an open file, such as a backup; else only the store's server.
 */
pid_t gate_find_process(const char *root, bool is_any);

/* The running nats-server that a pid file names; else 0. */
pid_t gate_read_pid_file(const char *pid_file);

/* The store's server, or that of the pid file if one is given. With 0, `why` has the cause and its fix. */
pid_t gate_find_server(const char *root, const char *pid_file, char *why, size_t why_bytes);

/* Is this a running nats-server? */
bool gate_is_server(pid_t pid);

/* From the server's arguments or configuration. False if those do not say. */
bool gate_read_server_name(pid_t server, char *out, size_t out_bytes);

/* Send SIGSTOP, and wait until it has stopped. False if it got no signal. */
bool gate_pause_server(pid_t server);

#endif
