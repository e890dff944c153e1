/*
 * listen_address.h - the address and port that a server listens on.
 */
#ifndef FARSHORE_NET_LISTEN_ADDRESS_H
#define FARSHORE_NET_LISTEN_ADDRESS_H

#include <netinet/in.h>
#include <stdint.h>
#include <sys/socket.h>

#include "farshore/base/err.h"

#define LISTEN_ADDRESS_TEXT_BYTES (INET6_ADDRSTRLEN + 8)

struct listen_address {
    union {
        struct sockaddr any;
        struct sockaddr_in v4;
        struct sockaddr_in6 v6;
    };
};

/* 127.0.0.1. Port 0 means any free port. */
struct listen_address listen_address_loopback(uint16_t port);

/*
 * Parse PORT, :PORT or localhost:PORT, which all mean 127.0.0.1, or IPV4:PORT or [IPV6]:PORT. No name
 * is resolved.
 *
 * Returns  ST_OK or ST_INVALID. The message does not repeat the text.
 */
enum fs_status listen_address_parse(const char *text, struct listen_address *out, struct err *err);

uint16_t listen_address_port(const struct listen_address *address);

/* "127.0.0.1:9464" or "[::1]:9464". Returns out. */
const char *listen_address_print(const struct listen_address *address,
                                 char out[LISTEN_ADDRESS_TEXT_BYTES]);

#endif
