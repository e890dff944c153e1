/*
 * nats_lib.h - open and close the nats.c library in this process.
 *
 * In nats.c 3.4.1, threads inherit their creator's signal mask, nats_Open() sets SIGPIPE to SIG_IGN
 * for the process, and afterwards the process may fork only to exec.
 */
#ifndef FARSHORE_NET_NATS_LIB_H
#define FARSHORE_NET_NATS_LIB_H

#include "farshore/base/err.h"

/*
 * Open the library with all signals blocked in its threads, and make malloc return large buffers to
 * the system (a reply of 10,000 streams has megabytes). Call it on the main thread, before the
 * first nats_conn_open().
 * Returns ST_OK, also if already open; ST_UNSUPPORTED if the library does not match the header of
 * this build; ST_IO.
 */
enum fs_status nats_lib_open(struct err *err);

/* Destroy a received natsMsg, on any thread. They go in batches, because each wakes a thread of nats.c. */
void nats_lib_release(void *message);

/* End the library's threads, after all connections are closed; waits at most wait_ms. Returns
 * ST_OK, or ST_TIMEOUT if a thread still runs, which is harmless at exit. */
enum fs_status nats_lib_close(int wait_ms, struct err *err);

#endif
