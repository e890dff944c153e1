/*
 * notify.c - report readiness and liveness to a service manager.
 *
 * Why:   other processes rely on the observer's data, so a watchdog must restart it if it hangs.
 * How:   each message is one datagram to $NOTIFY_SOCKET, as in sd_notify(3); no library is needed.
 * See:   docs/guide/observer.md "The observer"
 */
#include "notify.h"

#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "farshore/base/number.h"
#include "farshore/base/system.h"

static void send_status(const char *message)
{
    const char *path = getenv("NOTIFY_SOCKET");
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    size_t length = path != NULL ? strlen(path) : 0;
    if (length < 2 || length >= sizeof(address.sun_path) || (path[0] != '/' && path[0] != '@')) {
        return;
    }
    memcpy(address.sun_path, path, length);
    if (path[0] == '@') {
        address.sun_path[0] = '\0'; /* an abstract socket address */
    }
    int fd = system_socket_nonblocking(AF_UNIX, SOCK_DGRAM, 0);
    if (fd >= 0) {
        socklen_t bytes = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + length);
        (void)sendto(fd, message, strlen(message), MSG_NOSIGNAL, (const struct sockaddr *)&address,
                     bytes);
        close(fd);
    }
}

static void on_watchdog(struct ev_loop *, ev_timer *, int)
{
    send_status("WATCHDOG=1");
}

void notify_begin(struct notify *notify, struct ev_loop *loop)
{
    const char *text = getenv("WATCHDOG_USEC");
    int64_t every_us = 0;
    notify->loop = loop;
    ev_timer_init(&notify->watchdog, on_watchdog, 0., 0.);
    if (text != NULL && number_parse_i64(text, strlen(text), &every_us) && every_us > 0) {
        double half_s = (double)every_us / 2e6;
        ev_timer_set(&notify->watchdog, half_s, half_s);
        ev_timer_start(loop, &notify->watchdog);
    }
    send_status("READY=1");
}

void notify_end(struct notify *notify)
{
    if (notify->loop != NULL) {
        ev_timer_stop(notify->loop, &notify->watchdog);
        send_status("STOPPING=1");
    }
}
