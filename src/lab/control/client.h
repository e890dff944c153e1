/*
 * client.h - requests to a lab's supervisor; control.c describes the protocol.
 */
#ifndef FARSHORE_LAB_CLIENT_H
#define FARSHORE_LAB_CLIENT_H

#include <stdint.h>
#include <sys/socket.h>
#include <sys/un.h>

#include "farshore/base/err.h"
#include "farshore/base/strbuf.h"

/* The address of DIR/control.sock, also if DIR is too long for a socket's name. */
struct client_address {
    int dir_fd;
    struct sockaddr_un address;
};

enum fs_status client_address_open(struct client_address *out, const char *dir, struct err *err);
void client_address_close(struct client_address *address);

/* poll() one descriptor until a time of clock_mono_ms(). False when it is not ready by then. */
bool client_wait(int fd, short events, int64_t until_ms);

/* Connect to the lab in dir; the caller closes *fd. ST_NOT_FOUND if no lab listens there. */
enum fs_status client_connect(const char *dir, int *fd, struct err *err);

/*
 * Send one request, given without its newline, and wait at most timeout_ms in total. The caller
 * initializes answer, which receives the text after "ok ", without the newline.
 *
 * Returns ST_OK; the lab's error; ST_TIMEOUT; ST_IO if the lab closed the connection.
 */
enum fs_status client_request(int fd, const char *request, int timeout_ms, struct strbuf *answer,
                              struct err *err);

/* Read a response without sending a request: the supervisor's first line to `lab up`. */
enum fs_status client_answer(int fd, int timeout_ms, struct strbuf *answer, struct err *err);

#endif
