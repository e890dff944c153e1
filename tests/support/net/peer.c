/*
 * peer.c - a server that answers well, badly or not at all.
 */
#include "peer.h"

#include <arpa/inet.h>
#include <dirent.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "farshore/base/assert.h"

static void drop(struct peer_client *client, bool is_reset)
{
    struct linger at_once = {.l_onoff = 1, .l_linger = 0};
    ev_io_stop(client->peer->loop, &client->io);
    if (is_reset) {
        (void)setsockopt(client->fd, SOL_SOCKET, SO_LINGER, &at_once, sizeof(at_once));
    }
    close(client->fd);
    client->fd = -1;
    client->peer->open--;
}

static void send_endless(struct peer_client *client)
{
    static char zeros[16384];
    while (send(client->fd, zeros, sizeof(zeros), MSG_NOSIGNAL | MSG_DONTWAIT) > 0) {
    }
    ev_io_stop(client->peer->loop, &client->io);
    ev_io_set(&client->io, client->fd, EV_READ | EV_WRITE);
    ev_io_start(client->peer->loop, &client->io);
}

static void answer(struct peer_client *client)
{
    struct peer *peer = client->peer;
    memcpy(peer->last_request, client->request, sizeof(peer->last_request));
    switch (peer->mode) {
    case PEER_REPLIES:
    case PEER_HOLDS:
        (void)!send(client->fd, peer->reply,
                    peer->reply_bytes > 0 ? peer->reply_bytes : strlen(peer->reply), MSG_NOSIGNAL);
        if (peer->mode == PEER_REPLIES) {
            drop(client, false);
        }
        break;
    case PEER_CLOSES:
        drop(client, false);
        break;
    case PEER_ENDLESS:
        (void)!send(client->fd, peer->reply, strlen(peer->reply), MSG_NOSIGNAL);
        send_endless(client);
        break;
    case PEER_RESETS:
    case PEER_SILENT:
        break;
    }
}

/* Head and body, as long as the head says. */
static bool is_whole(const struct peer_client *client)
{
    const char *end = strstr(client->request, "\r\n\r\n");
    const char *length = end != NULL ? strcasestr(client->request, "\r\nContent-Length: ") : NULL;
    size_t wanted = length != NULL ? strtoul(length + 18, NULL, 10) : 0;
    return end != NULL && client->request_bytes >= (size_t)(end + 4 - client->request) + wanted;
}

static void on_client(struct ev_loop *loop, ev_io *io, int events)
{
    struct peer_client *client = io->data;
    (void)loop;
    if ((events & EV_WRITE) != 0) {
        send_endless(client);
    }
    if ((events & EV_READ) == 0) {
        return;
    }
    size_t room = sizeof(client->request) - 1 - client->request_bytes;
    ssize_t come = recv(client->fd, client->request + client->request_bytes, room, MSG_DONTWAIT);
    if (come <= 0) {
        drop(client, false);
        return;
    }
    client->request_bytes += (size_t)come;
    client->request[client->request_bytes] = '\0';
    if (is_whole(client)) {
        answer(client);
    }
}

static void on_accept(struct ev_loop *loop, ev_io *io, int events)
{
    struct peer *peer = io->data;
    size_t i = 0;
    (void)events;
    while (peer->clients[i].fd >= 0) {
        i++;
        FS_ASSERT(i < PEER_CLIENTS);
    }
    struct peer_client *client = &peer->clients[i];
    memset(client, 0, sizeof(*client));
    client->peer = peer;
    client->fd = accept4(peer->fd, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
    FS_ASSERT(client->fd >= 0);
    peer->accepted++;
    peer->open++;
    ev_io_init(&client->io, on_client, client->fd, EV_READ);
    client->io.data = client;
    ev_io_start(loop, &client->io);
    if (peer->mode == PEER_RESETS) {
        drop(client, true);
    }
}

static int listen_somewhere(int *port)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t bytes = sizeof(address);
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    FS_ASSERT(fd >= 0);
    FS_ASSERT(bind(fd, (const struct sockaddr *)&address, sizeof(address)) == 0);
    FS_ASSERT(listen(fd, 64) == 0);
    FS_ASSERT(getsockname(fd, (struct sockaddr *)&address, &bytes) == 0);
    *port = ntohs(address.sin_port);
    return fd;
}

void peer_open(struct peer *peer, struct ev_loop *loop, enum peer_mode mode, const char *reply)
{
    memset(peer, 0, sizeof(*peer));
    for (size_t i = 0; i < PEER_CLIENTS; i++) {
        peer->clients[i].fd = -1;
    }
    peer->loop = loop;
    peer->mode = mode;
    peer->reply = reply;
    peer->fd = listen_somewhere(&peer->port);
    ev_io_init(&peer->accept, on_accept, peer->fd, EV_READ);
    peer->accept.data = peer;
    ev_io_start(loop, &peer->accept);
}

void peer_close(struct peer *peer)
{
    for (size_t i = 0; i < PEER_CLIENTS; i++) {
        if (peer->clients[i].fd >= 0) {
            drop(&peer->clients[i], false);
        }
    }
    ev_io_stop(peer->loop, &peer->accept);
    close(peer->fd);
}

int peer_free_port(void)
{
    int port = 0;
    close(listen_somewhere(&port));
    return port;
}

int peer_count_fds(void)
{
    int count = 0;
    DIR *folder = opendir("/proc/self/fd");
    FS_ASSERT(folder != NULL);
    while (readdir(folder) != NULL) {
        count++;
    }
    closedir(folder);
    return count;
}
