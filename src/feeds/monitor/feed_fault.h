/*
 * feed_fault.h - a connection that is up, with a login that no server answers. Private to feeds.
 *
 * A user of another account than the system's connects as well as the right one, and hears nothing
 * but that nobody listens. That is no silence of the region.
 */
#ifndef FARSHORE_SRC_FEEDS_FEED_FAULT_H
#define FARSHORE_SRC_FEEDS_FEED_FAULT_H

#include <stdatomic.h>

#include "farshore/net/bridge.h"

enum feed_fault {
    FAULT_NONE,
    FAULT_ACCOUNT,   /* nobody listens: it is not of the system account */
    FAULT_PERMISSION /* it may not ask */
};

/* Since the connection is up. */
struct feed_login {
    atomic_bool is_answered; /* a server answered over it */
    atomic_bool is_faulty;   /* none did, and we were told why */
    enum feed_fault fault;   /* loop thread */
};

/* context: the region, words: the fault. Loop thread: tell it with the connection's state. */
void feed_note_fault(void *context, const struct bridge_message *message);

#endif
