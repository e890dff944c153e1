/*
 * proxy.c - forward TCP connections with a link's delay, bandwidth limit, stall or cut.
 *
 * How:   a listener's port gives the destination, and the peer's socket the source where sites
 *        share a port. Each side reads into a flow up to the link's limit, and then stops, so the
 *        sender gets backpressure. Bytes that are due are written at once, others wait for a timer,
 *        and those without bandwidth wait in a round-robin queue for their direction. A stall stops
 *        every watcher and leaves the sockets open. EOF follows the bytes with the same delay.
 * Rules: a cut link closes new connections at once; a stalled one accepts and forwards nothing. A
 *        caller must not use a connection after a function that may free it.
 * See:   wan.h for the faults; tests/unit/lab/wan/test_proxy.c
 */
#include "proxy.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "farshore/base/assert.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/log.h"
#include "farshore/base/system.h"
#include "flow.h"

#define ACCEPT_BUDGET 16
#define BACKLOG 256
#define SWEEP_S 1.
#define READ_BUDGET_BYTES (4 * FLOW_BLOCK_BYTES)
#define QUEUE_QUANTUM_BYTES 16384

/* Small, so that a backlog builds up in the sender and not in the proxy. */
#define PROXY_RECEIVE_BUFFER_BYTES (256 * 1024)

struct proxy_connection;

/* Connections whose bytes wait for a direction's bandwidth, served in turn. */
struct proxy_queue {
    struct proxy *proxy;
    struct wan_bucket *bucket;
    ev_timer timer;
    struct proxy_connection *first;
    struct proxy_connection *last;
    int count;
};

/* Side 0 was accepted, and side 1 was dialled. The flow of side i goes to side 1 - i. */
struct proxy_side {
    struct proxy_connection *connection;
    int fd;
    ev_io readable;
    ev_io writable;
    struct flow flow;    /* what was read here */
    bool is_ended;       /* reading stopped: EOF, an error, or the receiver closed */
    bool is_shut;        /* EOF was forwarded to the other side */
    bool is_blocked;     /* the last write here would have blocked */
    bool is_queued;      /* flow waits in its direction's queue */
    int64_t mono_end_ns; /* when EOF may be forwarded */
    struct proxy_connection *queue_next;
};

struct proxy_connection {
    struct proxy *proxy;
    struct proxy_connection *next;
    struct proxy_connection *previous;
    int from;
    int to;
    int target_port;
    bool is_connecting;
    struct wan_link *link;
    struct proxy_side sides[2];
    ev_timer timer;
};

struct proxy_listener {
    struct proxy *proxy;
    struct proxy_listener *next;
    ev_io readable;
    int fd;
    int port;
    int from;
    int to;
    int target_port;
};

struct proxy {
    struct ev_loop *loop;
    struct wan *wan;
    proxy_identify *identify;
    void *context;
    struct flow_pool pool;
    struct proxy_listener *listeners;
    struct proxy_connection *connections;
    struct proxy_queue queues[LAB_PLACES_MAX][LAB_PLACES_MAX]; /* [from][to] */
    ev_timer sweep; /* closes abandoned connections during a stall */
};

/* ---- one connection ---- */

enum pump_result {
    PUMP_IDLE,      /* nothing may leave now */
    PUMP_BLOCKED,   /* the receiver's buffer is full */
    PUMP_THROTTLED, /* the bandwidth is used up */
    PUMP_CLOSED,    /* the receiver is gone */
};

static struct proxy_queue *side_queue(struct proxy_connection *connection, int side)
{
    return side == 0 ? &connection->proxy->queues[connection->from][connection->to]
                     : &connection->proxy->queues[connection->to][connection->from];
}

static int64_t *side_counter(struct proxy_connection *connection, int side)
{
    int direction = side == 0 ? wan_direction(connection->from, connection->to)
                              : wan_direction(connection->to, connection->from);
    return &connection->link->bytes[direction];
}

/* Write at most budget bytes of what may leave. */
static enum pump_result side_pump(struct proxy_connection *connection, int side, int64_t budget)
{
    struct proxy_side *from = &connection->sides[side];
    struct proxy_side *to = &connection->sides[1 - side];
    struct wan_bucket *bucket = side_queue(connection, side)->bucket;
    int64_t now_ns = clock_mono_ns();

    while (budget > 0) {
        struct iovec iov[FLOW_IOV];
        int64_t allowed = wan_bucket_allow(bucket, budget, now_ns);
        int pieces = flow_ready(&from->flow, now_ns, (size_t)budget, iov);
        if (pieces == 0) {
            return PUMP_IDLE;
        }
        if (allowed <= 0) {
            return PUMP_THROTTLED;
        }
        pieces = flow_ready(&from->flow, now_ns, (size_t)allowed, iov);
        /* The count is a size_t in glibc, and an int in musl. */
        struct msghdr message = {.msg_iov = iov, .msg_iovlen = (typeof(message.msg_iovlen))pieces};
        ssize_t count = sendmsg(to->fd, &message, MSG_NOSIGNAL | MSG_DONTWAIT);
        if (count < 0 && errno == EINTR) {
            continue;
        }
        if (count < 0) {
            return errno == EAGAIN ? PUMP_BLOCKED : PUMP_CLOSED;
        }
        flow_consume(&from->flow, (size_t)count);
        wan_bucket_take(bucket, count);
        *side_counter(connection, side) += count;
        budget -= count;
    }
    return PUMP_THROTTLED;
}

static void queue_add(struct proxy_connection *connection, int side)
{
    struct proxy_queue *queue = side_queue(connection, side);
    struct proxy_side *waiting = &connection->sides[side];

    if (waiting->is_queued) {
        return;
    }
    waiting->is_queued = true;
    waiting->queue_next = NULL;
    if (queue->last != NULL) {
        /* Both directions of a connection never share a queue: the side follows from the queue. */
        int last_side = side_queue(queue->last, 0) == queue ? 0 : 1;
        queue->last->sides[last_side].queue_next = connection;
    } else {
        queue->first = connection;
    }
    queue->last = connection;
    queue->count++;
    if (!ev_is_active(&queue->timer)) {
        double wait_s = (double)wan_bucket_wait_ns(queue->bucket) / (double)NS_PER_S;
        ev_timer_set(&queue->timer, wait_s, 0.);
        ev_timer_start(connection->proxy->loop, &queue->timer);
    }
}

static void queue_remove(struct proxy_connection *connection, int side)
{
    struct proxy_queue *queue = side_queue(connection, side);
    struct proxy_connection *before = NULL;

    if (!connection->sides[side].is_queued) {
        return;
    }
    for (struct proxy_connection *at = queue->first; at != connection;) {
        before = at;
        at = at->sides[side_queue(at, 0) == queue ? 0 : 1].queue_next;
    }
    struct proxy_connection *after = connection->sides[side].queue_next;
    if (before == NULL) {
        queue->first = after;
    } else {
        before->sides[side_queue(before, 0) == queue ? 0 : 1].queue_next = after;
    }
    if (queue->last == connection) {
        queue->last = before;
    }
    queue->count--;
    connection->sides[side].is_queued = false;
    connection->sides[side].queue_next = NULL;
}

/* Close both ends; with a reset when is_reset. Frees it. */
static void connection_close(struct proxy_connection *connection, bool is_reset)
{
    struct proxy *proxy = connection->proxy;

    ev_timer_stop(proxy->loop, &connection->timer);
    for (int i = 0; i < 2; i++) {
        struct proxy_side *side = &connection->sides[i];
        queue_remove(connection, i);
        ev_io_stop(proxy->loop, &side->readable);
        ev_io_stop(proxy->loop, &side->writable);
        flow_destroy(&side->flow);
        if (side->fd >= 0) {
            struct linger at_once = {.l_onoff = 1, .l_linger = 0};
            if (is_reset) {
                (void)setsockopt(side->fd, SOL_SOCKET, SO_LINGER, &at_once, sizeof(at_once));
            }
            close(side->fd);
        }
    }
    if (connection->previous != NULL) {
        connection->previous->next = connection->next;
    } else {
        proxy->connections = connection->next;
    }
    if (connection->next != NULL) {
        connection->next->previous = connection->previous;
    }
    free(connection);
}

/* The receiver has closed: drop this side's flow, and stop reading. */
static void side_discard(struct proxy_connection *connection, int side)
{
    struct proxy_side *from = &connection->sides[side];

    queue_remove(connection, side);
    flow_destroy(&from->flow);
    from->is_ended = true;
    from->is_shut = true;
}

static void side_end(struct proxy_connection *connection, int side)
{
    connection->sides[side].is_ended = true;
    connection->sides[side].mono_end_ns = clock_mono_ns() + wan_one_way_ns(connection->link);
}

/* Write the bytes that are due, and then EOF once that is due. */
static void side_forward(struct proxy_connection *connection, int side)
{
    struct proxy_side *from = &connection->sides[side];
    struct proxy_side *to = &connection->sides[1 - side];

    to->is_blocked = false;
    if (side_queue(connection, side)->first != NULL &&
        flow_next_ns(&from->flow) <= clock_mono_ns()) {
        queue_add(connection, side); /* do not overtake the waiting connections */
        return;
    }
    switch (side_pump(connection, side, INT64_C(1) << 30)) {
    case PUMP_IDLE:
        break;
    case PUMP_BLOCKED:
        to->is_blocked = true;
        break;
    case PUMP_THROTTLED:
        queue_add(connection, side);
        break;
    case PUMP_CLOSED:
        side_discard(connection, side);
        break;
    }
    if (from->is_ended && !from->is_shut && flow_pending(&from->flow) == 0 &&
        clock_mono_ns() >= from->mono_end_ns) {
        (void)shutdown(to->fd, SHUT_WR);
        from->is_shut = true;
    }
}

static void watch(struct ev_loop *loop, ev_io *watcher, bool is_wanted)
{
    if (is_wanted && !ev_is_active(watcher)) {
        ev_io_start(loop, watcher);
    } else if (!is_wanted && ev_is_active(watcher)) {
        ev_io_stop(loop, watcher);
    }
}

/* When this side's timer is due; INT64_MAX if it waits for something else. */
static int64_t side_due_ns(const struct proxy_connection *connection, int side)
{
    const struct proxy_side *from = &connection->sides[side];

    if (connection->sides[1 - side].is_blocked || from->is_queued || from->is_shut) {
        return INT64_MAX;
    }
    if (flow_pending(&from->flow) > 0) {
        return flow_next_ns(&from->flow);
    }
    return from->is_ended ? from->mono_end_ns : INT64_MAX;
}

static void connection_arm(struct proxy_connection *connection)
{
    struct ev_loop *loop = connection->proxy->loop;
    bool is_stalled = connection->link->is_stalled;
    size_t limit = wan_flow_limit(connection->link);
    int64_t due_ns = INT64_MAX;

    ev_timer_stop(loop, &connection->timer);
    for (int i = 0; i < 2; i++) {
        struct proxy_side *side = &connection->sides[i];
        bool is_open = side->fd >= 0 && !is_stalled && !connection->is_connecting;
        watch(loop, &side->readable,
              is_open && !side->is_ended && flow_pending(&side->flow) < limit);
        watch(loop, &side->writable,
              (is_open && side->is_blocked) ||
                  (i == 1 && !is_stalled && connection->is_connecting));
        if (is_open) {
            int64_t side_ns = side_due_ns(connection, i);
            due_ns = side_ns < due_ns ? side_ns : due_ns;
        }
    }
    if (due_ns != INT64_MAX) {
        int64_t wait_ns = due_ns - clock_mono_ns();
        double wait_s = wait_ns > 0 ? (double)wait_ns / (double)NS_PER_S : 0.;
        ev_now_update(loop);
        ev_timer_set(&connection->timer, wait_s, 0.);
        ev_timer_start(loop, &connection->timer);
    }
}

static void connection_dial(struct proxy_connection *connection)
{
    struct proxy_side *side = &connection->sides[1];
    struct sockaddr_in address = {.sin_family = AF_INET,
                                  .sin_port = htons((uint16_t)connection->target_port),
                                  .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int on = 1;
    int bytes = PROXY_RECEIVE_BUFFER_BYTES;

    side->fd = system_socket_nonblocking(AF_INET, SOCK_STREAM, 0);
    if (side->fd < 0) {
        connection_close(connection, true);
        return;
    }
    (void)setsockopt(side->fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
    (void)setsockopt(side->fd, SOL_SOCKET, SO_RCVBUF, &bytes, sizeof(bytes));
    ev_io_set(&side->readable, side->fd, EV_READ);
    ev_io_set(&side->writable, side->fd, EV_WRITE);
    if (connect(side->fd, (const struct sockaddr *)&address, sizeof(address)) != 0) {
        if (errno != EINPROGRESS) {
            connection_close(connection, true);
            return;
        }
        connection->is_connecting = true;
    }
    connection_arm(connection);
}

/* Forward in both directions, then close or rearm the connection. May free it. */
static void connection_run(struct proxy_connection *connection)
{
    if (connection->link->is_stalled || connection->is_connecting || connection->sides[1].fd < 0) {
        connection_arm(connection);
        return;
    }
    for (int i = 0; i < 2; i++) {
        if (!connection->sides[i].is_queued) {
            side_forward(connection, i);
        }
    }
    if (connection->sides[0].is_shut && connection->sides[1].is_shut) {
        connection_close(connection, false);
        return;
    }
    connection_arm(connection);
}

/* Read until the socket is empty, the flow is full, or the budget is used up. */
static void side_read(struct proxy_connection *connection, int side)
{
    struct proxy_side *from = &connection->sides[side];
    size_t limit = wan_flow_limit(connection->link);
    size_t budget = READ_BUDGET_BYTES;

    while (budget > 0 && flow_pending(&from->flow) < limit && !from->is_ended) {
        struct iovec iov[FLOW_IOV];
        int pieces = flow_space(&from->flow, budget, iov);
        ssize_t count = pieces > 0 ? readv(from->fd, iov, pieces) : 0;
        if (count < 0 && errno == EINTR) {
            continue;
        }
        if (count < 0 && errno == EAGAIN) {
            return;
        }
        if (count <= 0 || !flow_commit(&from->flow, (size_t)count, clock_mono_ns(),
                                       wan_one_way_ns(connection->link))) {
            side_end(connection, side);
            return;
        }
        budget -= (size_t)count < budget ? (size_t)count : budget;
        if ((size_t)count < iov[0].iov_len) {
            return; /* the socket is empty */
        }
        if (wan_is_plain(connection->link)) {
            side_forward(connection, side); /* keeps the block warm and the flow short */
        }
    }
}

static void on_readable(struct ev_loop *, ev_io *watcher, int)
{
    struct proxy_side *side = watcher->data;
    struct proxy_connection *connection = side->connection;

    side_read(connection, side == &connection->sides[0] ? 0 : 1);
    connection_run(connection);
}

static void on_writable(struct ev_loop *, ev_io *watcher, int)
{
    struct proxy_side *side = watcher->data;
    struct proxy_connection *connection = side->connection;
    int cause = 0;
    socklen_t length = sizeof(cause);

    if (connection->is_connecting && side == &connection->sides[1]) {
        if (getsockopt(side->fd, SOL_SOCKET, SO_ERROR, &cause, &length) != 0 || cause != 0) {
            connection_close(connection, true); /* the target refused: send a reset */
            return;
        }
        connection->is_connecting = false;
    }
    connection_run(connection);
}

static void on_due(struct ev_loop *, ev_timer *timer, int)
{
    connection_run(timer->data);
}

/* Takes ownership of fd. Dials at once unless the link is stalled. */
static void connection_open(struct proxy *proxy, int fd, int from, int to, int target_port)
{
    struct proxy_connection *connection = calloc(1, sizeof(*connection));
    int on = 1;

    if (connection == NULL) {
        close(fd);
        return;
    }
    (void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
    connection->proxy = proxy;
    connection->from = from;
    connection->to = to;
    connection->target_port = target_port;
    connection->link = wan_link(proxy->wan, from, to);
    ev_timer_init(&connection->timer, on_due, 0., 0.);
    connection->timer.data = connection;
    for (int i = 0; i < 2; i++) {
        struct proxy_side *side = &connection->sides[i];
        side->connection = connection;
        side->fd = i == 0 ? fd : -1;
        flow_init(&side->flow, &proxy->pool);
        ev_io_init(&side->readable, on_readable, side->fd, EV_READ);
        ev_io_init(&side->writable, on_writable, side->fd, EV_WRITE);
        side->readable.data = side;
        side->writable.data = side;
    }
    connection->next = proxy->connections;
    if (connection->next != NULL) {
        connection->next->previous = connection;
    }
    proxy->connections = connection;
    if (!connection->link->is_stalled) {
        connection_dial(connection);
    }
}

/* Apply the link's current faults. May free the connection. */
static void connection_refresh(struct proxy_connection *connection)
{
    if (connection->link->is_cut) {
        connection_close(connection, true);
        return;
    }
    for (int i = 0; i < 2; i++) {
        queue_remove(connection, i);
    }
    if (!connection->link->is_stalled && connection->sides[1].fd < 0) {
        connection_dial(connection);
        return;
    }
    connection_run(connection);
}

static bool has_hung_up(int fd)
{
    struct pollfd polled = {.fd = fd, .events = POLLRDHUP};

    return poll(&polled, 1, 0) > 0;
}

/* During a stall, close a connection whose peers have all hung up. May free it. */
static void connection_sweep(struct proxy_connection *connection)
{
    if (!connection->link->is_stalled || !has_hung_up(connection->sides[0].fd)) {
        return;
    }
    if (connection->sides[1].fd < 0 || has_hung_up(connection->sides[1].fd)) {
        connection_close(connection, false);
    }
}

/* Serve a direction's queue with the bytes that its bucket has now. */
static void queue_serve(struct proxy_queue *queue)
{
    int turns = queue->count;

    /* Each connection gets a share, and goes to the back of the queue if it has more to send. */
    while (turns-- > 0 && queue->first != NULL) {
        struct proxy_connection *connection = queue->first;
        int side = side_queue(connection, 0) == queue ? 0 : 1;
        int64_t now_ns = clock_mono_ns();
        int64_t share = wan_bucket_allow(queue->bucket, INT64_MAX / 2, now_ns) / (turns + 1);
        if (wan_bucket_wait_ns(queue->bucket) > 0) {
            break; /* too few tokens: the first connection stays first */
        }
        queue_remove(connection, side);
        if (share < QUEUE_QUANTUM_BYTES) {
            share = QUEUE_QUANTUM_BYTES; /* whole packets; the turn order evens it out */
        }
        enum pump_result result = side_pump(connection, side, share);
        if (result == PUMP_THROTTLED) {
            queue_add(connection, side);
            connection_arm(connection);
        } else {
            connection_run(connection);
        }
    }
    if (queue->first != NULL && !ev_is_active(&queue->timer)) {
        double wait_s = (double)wan_bucket_wait_ns(queue->bucket) / (double)NS_PER_S;
        ev_timer_set(&queue->timer, wait_s, 0.);
        ev_timer_start(queue->proxy->loop, &queue->timer);
    }
}

/* ---- listeners, and faults on all connections of a link ---- */

static void refuse(int fd)
{
    struct linger at_once = {.l_onoff = 1, .l_linger = 0};

    (void)setsockopt(fd, SOL_SOCKET, SO_LINGER, &at_once, sizeof(at_once));
    close(fd);
}

static void admit(struct proxy_listener *listener, int fd, int peer_port)
{
    struct proxy *proxy = listener->proxy;
    int from = listener->from;

    if (from == PROXY_IDENTIFY) {
        from = proxy->identify(proxy->context, peer_port, listener->port);
    }
    if (from < 0 || from == listener->to) {
        log_write(LOG_LEVEL_WARN, "lab", "port %d: connection from port %d is not the lab's",
                  listener->port, peer_port);
        refuse(fd);
        return;
    }
    if (wan_link(proxy->wan, from, listener->to)->is_cut) {
        refuse(fd);
        return;
    }
    connection_open(proxy, fd, from, listener->to, listener->target_port);
}

static void on_accept(struct ev_loop *, ev_io *watcher, int)
{
    struct proxy_listener *listener = watcher->data;

    for (int i = 0; i < ACCEPT_BUDGET; i++) {
        struct sockaddr_in peer = {0};
        socklen_t length = sizeof(peer);
        int fd =
            accept4(listener->fd, (struct sockaddr *)&peer, &length, SOCK_NONBLOCK | SOCK_CLOEXEC);
        if (fd < 0) {
            return;
        }
        admit(listener, fd, ntohs(peer.sin_port));
    }
}

static void on_queue(struct ev_loop *, ev_timer *timer, int)
{
    queue_serve(timer->data);
}

static void on_sweep(struct ev_loop *loop, ev_timer *timer, int)
{
    struct proxy *proxy = timer->data;
    bool is_any_stalled = false;

    for (struct proxy_connection *at = proxy->connections; at != NULL;) {
        struct proxy_connection *next = at->next;
        is_any_stalled = is_any_stalled || at->link->is_stalled;
        connection_sweep(at);
        at = next;
    }
    for (int low = 0; low < LAB_PLACES_MAX; low++) {
        for (int high = low + 1; high < LAB_PLACES_MAX; high++) {
            is_any_stalled = is_any_stalled || proxy->wan->links[low][high].is_stalled;
        }
    }
    if (!is_any_stalled) {
        ev_timer_stop(loop, timer);
    }
}

struct proxy *proxy_open(struct ev_loop *loop, struct wan *wan, proxy_identify *identify,
                         void *context, struct err *err)
{
    struct proxy *proxy = calloc(1, sizeof(*proxy));

    if (proxy == NULL) {
        (void)err_no_memory(err);
        return NULL;
    }
    proxy->loop = loop;
    proxy->wan = wan;
    proxy->identify = identify;
    proxy->context = context;
    for (int from = 0; from < LAB_PLACES_MAX; from++) {
        for (int to = 0; to < LAB_PLACES_MAX; to++) {
            struct proxy_queue *queue = &proxy->queues[from][to];
            queue->proxy = proxy;
            if (from != to) {
                queue->bucket = &wan_link(wan, from, to)->buckets[wan_direction(from, to)];
            }
            ev_timer_init(&queue->timer, on_queue, 0., 0.);
            queue->timer.data = queue;
        }
    }
    ev_timer_init(&proxy->sweep, on_sweep, SWEEP_S, SWEEP_S);
    proxy->sweep.data = proxy;
    return proxy;
}

static int listen_on(const char *host, int port)
{
    struct sockaddr_in address = {.sin_family = AF_INET,
                                  .sin_port = htons((uint16_t)port),
                                  .sin_addr.s_addr = inet_addr(host)};
    int on = 1;
    int bytes = PROXY_RECEIVE_BUFFER_BYTES;
    int fd = system_socket_nonblocking(AF_INET, SOCK_STREAM, 0);

    if (fd < 0) {
        return -1;
    }
    (void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
    (void)setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &bytes, sizeof(bytes));
    if (bind(fd, (const struct sockaddr *)&address, sizeof(address)) != 0 ||
        listen(fd, BACKLOG) != 0) {
        int saved = errno;
        close(fd);
        errno = saved;
        return -1;
    }
    return fd;
}

enum fs_status proxy_listen(struct proxy *proxy, const char *address, int port, int from_place,
                            int to_place, int target_port, struct err *err)
{
    struct proxy_listener *listener = calloc(1, sizeof(*listener));

    if (listener == NULL) {
        return err_no_memory(err);
    }
    listener->fd = listen_on(address, port);
    if (listener->fd < 0) {
        free(listener);
        return err_set_errno(err, errno == EADDRINUSE ? ST_REFUSED : ST_IO, errno, "%s:%d", address,
                             port);
    }
    listener->proxy = proxy;
    listener->port = port;
    listener->from = from_place;
    listener->to = to_place;
    listener->target_port = target_port;
    ev_io_init(&listener->readable, on_accept, listener->fd, EV_READ);
    listener->readable.data = listener;
    ev_io_start(proxy->loop, &listener->readable);
    listener->next = proxy->listeners;
    proxy->listeners = listener;
    return ST_OK;
}

/* On Linux, a listening socket that is shut down keeps its port, and can listen again. */
void proxy_set_refusing(struct proxy *proxy, int port, bool is_refusing)
{
    for (struct proxy_listener *at = proxy->listeners; at != NULL; at = at->next) {
        bool was_refusing = !ev_is_active(&at->readable);
        if (at->port != port || is_refusing == was_refusing) {
            continue;
        }
        if ((is_refusing ? shutdown(at->fd, SHUT_RD) : listen(at->fd, BACKLOG)) == 0) {
            watch(proxy->loop, &at->readable, !is_refusing);
        } else {
            log_write(LOG_LEVEL_ERROR, "lab", "port %d: cannot %s listening: %s", port,
                      is_refusing ? "stop" : "resume", strerror(errno));
        }
    }
}

void proxy_apply(struct proxy *proxy, int place_a, int place_b)
{
    struct wan_link *link = wan_link(proxy->wan, place_a, place_b);

    for (struct proxy_connection *at = proxy->connections; at != NULL;) {
        struct proxy_connection *next = at->next;
        if (at->link == link) {
            connection_refresh(at);
        }
        at = next;
    }
    if (link->is_stalled && !ev_is_active(&proxy->sweep)) {
        ev_timer_again(proxy->loop, &proxy->sweep);
    }
}

int proxy_count(const struct proxy *proxy, int place_a, int place_b)
{
    const struct wan_link *link = wan_link(proxy->wan, place_a, place_b);
    int count = 0;

    for (const struct proxy_connection *at = proxy->connections; at != NULL; at = at->next) {
        count += at->link == link ? 1 : 0;
    }
    return count;
}

void proxy_close(struct proxy *proxy)
{
    if (proxy == NULL) {
        return;
    }
    while (proxy->connections != NULL) {
        connection_close(proxy->connections, true);
    }
    while (proxy->listeners != NULL) {
        struct proxy_listener *next = proxy->listeners->next;
        ev_io_stop(proxy->loop, &proxy->listeners->readable);
        close(proxy->listeners->fd);
        free(proxy->listeners);
        proxy->listeners = next;
    }
    for (int from = 0; from < LAB_PLACES_MAX; from++) {
        for (int to = 0; to < LAB_PLACES_MAX; to++) {
            ev_timer_stop(proxy->loop, &proxy->queues[from][to].timer);
        }
    }
    ev_timer_stop(proxy->loop, &proxy->sweep);
    flow_pool_destroy(&proxy->pool);
    free(proxy);
}
