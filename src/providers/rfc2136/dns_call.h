/*
 * dns_call.h - talk to one DNS server and wait: a datagram, or a connection.
 */
#ifndef FARSHORE_PROVIDERS_DNS_CALL_H
#define FARSHORE_PROVIDERS_DNS_CALL_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "farshore/base/err.h"
#include "farshore/base/strbuf.h"

enum dns_way {
    DNS_BY_UDP,
    DNS_BY_TCP
};

struct dns_line {
    int fd; /* -1 none */
    enum dns_way way;
    int64_t mono_end_ns; /* of what is under way */
    const atomic_bool *is_stopping;
};

/* url: "dns://host[:port]", host in [] where it is IPv6. ST_INVALID names what is wrong. */
enum fs_status dns_host_of(const char *url, char host[256], char port[8], struct err *err);

/* ST_OK; ST_TIMEOUT when nobody is there, ST_AGAIN when it is to stop. Nothing was sent then. */
enum fs_status dns_open(struct dns_line *line, const char *url, enum dns_way way,
                        int64_t timeout_ns, const atomic_bool *is_stopping, struct err *err);
void dns_close(struct dns_line *line);

/* ST_OK, or ST_TIMEOUT: part of it may be there. A datagram is there whole or not at all. */
enum fs_status dns_send(struct dns_line *line, const struct strbuf *message, struct err *err);

/* The next message into out. ST_OK, ST_REFUSED: nobody took the datagram, ST_TIMEOUT, ST_AGAIN, ST_NO_MEMORY. */
enum fs_status dns_receive(struct dns_line *line, struct strbuf *out, struct err *err);

#endif
