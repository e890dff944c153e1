/*
 * discovery_link.h - a connection that discovery polls from the main thread.
 */
#ifndef FARSHORE_DISCOVERY_DISCOVERY_LINK_H
#define FARSHORE_DISCOVERY_DISCOVERY_LINK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "connect/login.h"
#include "discovery.h"

struct discovery_link;

enum discovery_request {
    REQUEST_USER_INFO,
    REQUEST_MONITOR, /* VARZ, only to learn whether the login may send it */
    REQUEST_CONNZ,
    REQUEST_VARZ,
    REQUEST_JSZ,
};

struct discovery_link_state {
    bool is_up;                  /* it has connected at least once */
    bool is_refused;             /* the server or TLS refused the login */
    char reason[ERR_TEXT_BYTES]; /* of the last failure; "" none yet */
    char server_id[DISCOVERY_ID_BYTES];
    uint64_t client_id;
};

/* Free it with free(). A status without a body, such as "no responders", has length 0. */
struct discovery_reply {
    struct discovery_reply *next;
    enum discovery_request request;
    size_t length;
    char text[];
};

/* Begin to connect to `count` of the URLs from `first` on. The login is copied. */
enum fs_status discovery_link_open(struct discovery_link **out, const struct login *login,
                                   const struct discovery_urls *urls, size_t first, size_t count,
                                   struct err *err);

void discovery_link_state(struct discovery_link *link, struct discovery_link_state *out);

/* A request that cannot be sent gets no reply. body may be NULL. */
void discovery_link_send(struct discovery_link *link, enum discovery_request request,
                         const char *subject, const char *body);

/* A reply that has arrived, or NULL; does not wait. */
struct discovery_reply *discovery_link_take(struct discovery_link *link);

/* Close them side by side, and set each to NULL. NULL entries are fine. */
void discovery_link_close(struct discovery_link **links, size_t count);

#endif
