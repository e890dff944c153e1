/*
 * session_successors.h - begin a session with the promotions that only this machine's journals know.
 *
 * After a failover without an observer nothing else says which stream replaced which origin, and a
 * session would take the dead region for one that may start as always.
 */
#ifndef FARSHORE_SESSION_SESSION_SUCCESSORS_H
#define FARSHORE_SESSION_SESSION_SUCCESSORS_H

#include "farshore/net/bridge.h"
#include "session/bus/bus.h"

struct session_heirs;

/* bridge and bus outlive it. Returns ST_OK or ST_NO_MEMORY. */
enum fs_status session_heirs_start(struct session_heirs **out, struct bridge *bridge,
                                   struct bus *bus, struct err *err);

/* On each tick. Once the lock bucket identifies the servers, a worker reads the journals. NULL is fine. */
void session_heirs_look(struct session_heirs *heirs);

/* After bridge_stop(); NULL is fine. ST_TIMEOUT: the worker hangs in a folder and is left behind. */
enum fs_status session_heirs_close(struct session_heirs *heirs, int wait_ms);

#endif
