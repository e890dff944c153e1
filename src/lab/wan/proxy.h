/*
 * proxy.h - the WAN between a lab's sites, as a TCP proxy on a libev loop.
 *
 * Every connection between two sites uses one of its ports, and gets that link's faults (wan.h).
 * Thread: the loop's. Nothing here blocks.
 */
#ifndef FARSHORE_LAB_PROXY_H
#define FARSHORE_LAB_PROXY_H

#include <ev.h>

#include "farshore/base/err.h"
#include "wan.h"

#define PROXY_IDENTIFY (-1) /* as from_place: call identify for each connection */

struct proxy;

/* Returns the site of the connection from peer_port to local_port (both on 127.0.0.1), or -1 if it
 * is not the lab's; the proxy then closes it. */
typedef int proxy_identify(void *context, int peer_port, int local_port);

/* wan is borrowed and may be changed at any time; call proxy_apply() after a change. */
struct proxy *proxy_open(struct ev_loop *loop, struct wan *wan, proxy_identify *identify,
                         void *context, struct err *err);

/* Forward connections to address:port, on loopback, to 127.0.0.1:target_port in to_place. */
enum fs_status proxy_listen(struct proxy *proxy, const char *address, int port, int from_place,
                            int to_place, int target_port, struct err *err);

/* Make connect() to a port fail, as it does when no process listens there, or accept again. */
void proxy_set_refusing(struct proxy *proxy, int port, bool is_refusing);

/* Apply a link's changed faults to its connections. */
void proxy_apply(struct proxy *proxy, int place_a, int place_b);

/* The number of connections between two sites. */
int proxy_count(const struct proxy *proxy, int place_a, int place_b);

/* NULL is fine. */
void proxy_close(struct proxy *proxy);

#endif
