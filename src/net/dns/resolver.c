/*
 * resolver.c - c-ares on libev, with one channel for each server.
 *
 * Why:   a channel with several servers tries the next after a refusal, and hides which answered.
 * How:   c-ares names the sockets to watch (sock_state_cb) and the timeout (ares_timeout()).
 * Rules: without NOCHECKRESP, c-ares swallows SERVFAIL and REFUSED. No socket stays open between
 *        queries, so a spoofer has to guess a new port each time. The query cache of newer versions
 *        is off, because it would hide how a change propagates.
 * See:   include/farshore/net/resolver.h; tests/unit/net/dns/test_resolver.c
 */
#include "farshore/net/resolver.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define CARES_NO_DEPRECATED
#include <ares.h>
#include <ev.h>

#include "farshore/base/assert.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/base/system.h"

#define TRIES 2
#define EDNS_BYTES 1232 /* avoids IP fragmentation */
#define CLASS_IN 1
#define DNS_PORT 53

/* A socket that c-ares wants to be watched. */
struct watch {
    struct resolver *resolver;
    ev_io io;
    struct watch *next;
};

struct resolver {
    struct ev_loop *loop;
    ares_channel channel;
    ev_timer timer;
    struct watch *watches;
    bool is_open, is_in_done;
};

struct query {
    struct resolver *resolver;
    resolver_done *done;
    void *context;
    int64_t mono_begin_ns;
};

/* ---- c-ares on the loop ---- */

/* After each call into c-ares. */
static void set_timer(struct resolver *resolver)
{
    struct timeval room;
    const struct timeval *wait = ares_timeout(resolver->channel, NULL, &room);
    ev_timer_stop(resolver->loop, &resolver->timer);
    if (wait != NULL) {
        ev_now_update(resolver->loop);
        ev_timer_set(&resolver->timer, (double)wait->tv_sec + (double)wait->tv_usec / 1e6, 0.);
        ev_timer_start(resolver->loop, &resolver->timer);
    }
}

static void on_socket(struct ev_loop *, ev_io *io, int events)
{
    const struct watch *watch = io->data;
    struct resolver *resolver = watch->resolver; /* the watch may be gone afterwards */
    int fd = io->fd;
    ares_process_fd(resolver->channel, (events & EV_READ) != 0 ? fd : ARES_SOCKET_BAD,
                    (events & EV_WRITE) != 0 ? fd : ARES_SOCKET_BAD);
    set_timer(resolver);
}

static void on_timer(struct ev_loop *, ev_timer *timer, int)
{
    struct resolver *resolver = timer->data;
    ares_process_fd(resolver->channel, ARES_SOCKET_BAD, ARES_SOCKET_BAD);
    set_timer(resolver);
}

static struct watch **find_watch(struct resolver *resolver, int fd)
{
    struct watch **link = &resolver->watches;
    while (*link != NULL && (*link)->io.fd != fd) {
        link = &(*link)->next;
    }
    return link;
}

/* Neither readable nor writable is wanted of a socket that is about to be closed. */
static void watch_socket(void *context, ares_socket_t fd, int is_readable, int is_writable)
{
    struct resolver *resolver = context;
    struct watch **link = find_watch(resolver, fd);
    struct watch *watch = *link;
    if (watch != NULL) {
        ev_io_stop(resolver->loop, &watch->io);
    }
    if (!is_readable && !is_writable) {
        *link = watch != NULL ? watch->next : NULL;
        free(watch);
        return;
    }
    if (watch == NULL) {
        watch = calloc(1, sizeof(*watch));
        if (watch == NULL) {
            return; /* its query times out */
        }
        watch->resolver = resolver;
        watch->io.data = watch;
        *link = watch;
    }
    ev_io_init(&watch->io, on_socket, fd,
               (is_readable ? EV_READ : 0) | (is_writable ? EV_WRITE : 0));
    ev_io_start(resolver->loop, &watch->io);
}

/* ---- queries ---- */

static enum resolver_outcome outcome_of(int status)
{
    return status == ARES_ETIMEOUT       ? RESOLVER_TIMEOUT
           : status == ARES_ECONNREFUSED ? RESOLVER_UNREACHABLE
                                         : RESOLVER_FAILED;
}

static void on_answer(void *context, int status, int, unsigned char *bytes, int length)
{
    AUTO_FREE struct query *query = context;
    struct resolver *resolver = query->resolver;
    bool has_bytes = bytes != NULL && length > 0;
    struct resolver_answer answer = {
        .outcome = has_bytes ? RESOLVER_ANSWERED : outcome_of(status),
        .bytes = bytes,
        .length = has_bytes ? (size_t)length : 0,
        .rtt_ns = clock_mono_ns() - query->mono_begin_ns,
    };
    if (status != ARES_EDESTRUCTION) {
        bool was_in_done = resolver->is_in_done;
        resolver->is_in_done = true;
        query->done(query->context, &answer);
        resolver->is_in_done = was_in_done;
    }
}

void resolver_query(struct resolver *resolver, const char *name, uint16_t type, resolver_done *done,
                    void *context)
{
    struct query *query = calloc(1, sizeof(*query));
    if (query == NULL) {
        done(context, &(struct resolver_answer){.outcome = RESOLVER_FAILED});
        return;
    }
    *query = (struct query){resolver, done, context, clock_mono_ns()};
    ares_query(resolver->channel, name, CLASS_IN, type, on_answer, query);
    set_timer(resolver);
}

/* ---- addresses ---- */

/* Parse an address such as "192.0.2.53:5300"; false if it is malformed. */
static bool read_address(const char *text, struct sockaddr_storage *out, socklen_t *length)
{
    char host[INET6_ADDRSTRLEN] = "";
    bool has_brackets = text[0] == '[';
    const char *begin = text + (has_brackets ? 1 : 0);
    const char *colon = strchr(begin, ':');
    bool is_v6 = has_brackets || (colon != NULL && strchr(colon + 1, ':') != NULL);
    size_t bytes = has_brackets ? strcspn(begin, "]") : is_v6 ? strlen(begin) : strcspn(begin, ":");
    const char *rest = begin + bytes + (has_brackets && begin[bytes] == ']' ? 1 : 0);
    uint64_t port = DNS_PORT;
    bool is_closed = !has_brackets || begin[bytes] == ']';
    bool is_ended =
        rest[0] == '\0' || (rest[0] == ':' && number_parse_u64(rest + 1, strlen(rest + 1), &port));
    memset(out, 0, sizeof(*out));
    if (bytes >= sizeof(host) || !is_closed || !is_ended || port < 1 || port > UINT16_MAX) {
        return false;
    }
    memcpy(host, begin, bytes);
    if (is_v6) {
        struct sockaddr_in6 *in = (void *)out;
        *in = (struct sockaddr_in6){.sin6_family = AF_INET6, .sin6_port = htons((uint16_t)port)};
        *length = sizeof(*in);
        return inet_pton(AF_INET6, host, &in->sin6_addr) == 1;
    }
    struct sockaddr_in *in = (void *)out;
    *in = (struct sockaddr_in){.sin_family = AF_INET, .sin_port = htons((uint16_t)port)};
    *length = sizeof(*in);
    return inet_pton(AF_INET, host, &in->sin_addr) == 1;
}

bool resolver_has_route(const char *address)
{
    struct sockaddr_storage to;
    socklen_t length = 0;
    if (!read_address(address, &to, &length)) {
        return false;
    }
    int fd = system_socket(to.ss_family, SOCK_DGRAM, 0);
    bool has_route = fd >= 0 && connect(fd, (const struct sockaddr *)&to, length) == 0;
    if (fd >= 0) {
        close(fd);
    }
    return has_route;
}

/* ---- open and close ---- */

static bool set_server(struct resolver *resolver, const char *address)
{
    struct sockaddr_storage to;
    socklen_t length = 0;
    struct ares_addr_port_node server = {0};
    if (!read_address(address, &to, &length)) {
        return false;
    }
    server.family = to.ss_family;
    if (to.ss_family == AF_INET6) {
        const struct sockaddr_in6 *in = (const void *)&to;
        memcpy(&server.addr.addr6, &in->sin6_addr, sizeof(in->sin6_addr));
        server.udp_port = server.tcp_port = ntohs(in->sin6_port);
    } else {
        const struct sockaddr_in *in = (const void *)&to;
        server.addr.addr4 = in->sin_addr;
        server.udp_port = server.tcp_port = ntohs(in->sin_port);
    }
    return ares_set_servers_ports(resolver->channel, &server) == ARES_SUCCESS;
}

static bool open_channel(struct resolver *resolver, const struct resolver_options *options)
{
    char lookups[] = "b"; /* DNS alone */
    int mask = ARES_OPT_FLAGS | ARES_OPT_TIMEOUTMS | ARES_OPT_TRIES | ARES_OPT_EDNSPSZ |
               ARES_OPT_LOOKUPS | ARES_OPT_DOMAINS | ARES_OPT_SOCK_STATE_CB;
    struct ares_options ares = {
        .flags = ARES_FLAG_NOSEARCH | ARES_FLAG_NOALIASES | ARES_FLAG_NOCHECKRESP | ARES_FLAG_EDNS |
                 (options->is_recursive ? 0 : ARES_FLAG_NORECURSE),
        .timeout = (int)(options->wait_ns / NS_PER_MS),
        .tries = TRIES,
        .ednspsz = EDNS_BYTES,
        .lookups = lookups,
        .sock_state_cb = watch_socket,
        .sock_state_cb_data = resolver,
    };
#ifdef ARES_OPT_QUERY_CACHE
    mask |= ARES_OPT_QUERY_CACHE;
    ares.qcache_max_ttl = 0;
#endif
    resolver->is_open = ares_init_options(&resolver->channel, &ares, mask) == ARES_SUCCESS;
    return resolver->is_open;
}

enum fs_status resolver_open(struct resolver **out, const struct resolver_options *options,
                             struct err *err)
{
    struct resolver *resolver = calloc(1, sizeof(*resolver));
    if (resolver == NULL || ares_library_init(ARES_LIB_INIT_ALL) != ARES_SUCCESS) {
        free(resolver);
        return err_set(err, ST_NO_MEMORY, "resolver: no memory");
    }
    resolver->loop = options->loop;
    ev_init(&resolver->timer, on_timer);
    resolver->timer.data = resolver;
    enum fs_status status =
        open_channel(resolver, options)
            ? ST_OK
            : err_set(err, ST_NO_MEMORY, "resolver: cannot create a c-ares channel");
    if (status == ST_OK && !set_server(resolver, options->address)) {
        status =
            err_set(err, ST_INVALID, "resolver: \"%.60s\" is not an IP address", options->address);
    }
    if (status != ST_OK) {
        resolver_close(resolver);
        return status;
    }
    *out = resolver;
    return ST_OK;
}

void resolver_close(struct resolver *resolver)
{
    if (resolver == NULL) {
        return;
    }
    FS_ASSERT(!resolver->is_in_done);
    if (resolver->is_open) {
        ares_destroy(resolver->channel); /* closes its sockets, and so ends the watches */
    }
    ev_timer_stop(resolver->loop, &resolver->timer);
    ares_library_cleanup();
    free(resolver);
}
