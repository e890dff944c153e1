/*
 * listen_address.c - parse and print the address that a server listens on.
 *
 * Rules: an address without a host is loopback, so a port is never exposed by omission.
 */
#include "farshore/net/listen_address.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>

#include "farshore/base/number.h"

struct listen_address listen_address_loopback(uint16_t port)
{
    return (struct listen_address){.v4 = {.sin_family = AF_INET,
                                          .sin_port = htons(port),
                                          .sin_addr.s_addr = htonl(INADDR_LOOPBACK)}};
}

static bool parse_host(const char *text, size_t length, uint16_t port, struct listen_address *out)
{
    char host[LISTEN_ADDRESS_TEXT_BYTES] = "";
    if (length >= sizeof(host)) {
        return false;
    }
    memcpy(host, text, length);
    if (length > 2 && host[0] == '[' && host[length - 1] == ']') {
        host[length - 1] = '\0';
        *out = (struct listen_address){.v6 = {.sin6_family = AF_INET6, .sin6_port = htons(port)}};
        return inet_pton(AF_INET6, host + 1, &out->v6.sin6_addr) == 1;
    }
    *out = listen_address_loopback(port);
    return length == 0 || strcmp(host, "localhost") == 0 ||
           inet_pton(AF_INET, host, &out->v4.sin_addr) == 1;
}

enum fs_status listen_address_parse(const char *text, struct listen_address *out, struct err *err)
{
    const char *colon = strrchr(text, ':');
    const char *digits = colon != NULL ? colon + 1 : text;
    uint64_t port = 0;
    if (!number_parse_u64(digits, strlen(digits), &port) || port > UINT16_MAX) {
        return err_set(err, ST_INVALID,
                       "expected PORT or ADDRESS:PORT with a port up to 65535, such as 9464 or "
                       "0.0.0.0:9464");
    }
    if (!parse_host(text, colon != NULL ? (size_t)(colon - text) : 0, (uint16_t)port, out)) {
        return err_set(err, ST_INVALID,
                       "expected an IP address or localhost before the port, such as 0.0.0.0:9464 "
                       "or [::1]:9464");
    }
    return ST_OK;
}

uint16_t listen_address_port(const struct listen_address *address)
{
    return ntohs(address->any.sa_family == AF_INET6 ? address->v6.sin6_port : address->v4.sin_port);
}

const char *listen_address_print(const struct listen_address *address,
                                 char out[LISTEN_ADDRESS_TEXT_BYTES])
{
    char host[INET6_ADDRSTRLEN] = "";
    unsigned port = listen_address_port(address);
    if (address->any.sa_family == AF_INET6) {
        inet_ntop(AF_INET6, &address->v6.sin6_addr, host, sizeof(host));
        snprintf(out, LISTEN_ADDRESS_TEXT_BYTES, "[%s]:%u", host, port);
    } else {
        inet_ntop(AF_INET, &address->v4.sin_addr, host, sizeof(host));
        snprintf(out, LISTEN_ADDRESS_TEXT_BYTES, "%s:%u", host, port);
    }
    return out;
}
