/*
 * gate_process.h - find a process that uses a JetStream store. nats-server takes no lock on it.
 */
#ifndef FARSHORE_GATE_GATE_PROCESS_H
#define FARSHORE_GATE_GATE_PROCESS_H

#include <stdbool.h>
#include <sys/types.h>

/*
 * root is STORE/jetstream. Returns 0 if no such process is visible to this user.
 *
 * is_any  count every process with an open file, such as a backup; else only the store's server.
 */
pid_t gate_find_process(const char *root, bool is_any);

#endif
