/*
 * dns_call.h - blocking exchanges with one DNS server, over UDP or TCP.
 */
#ifndef FARSHORE_PROVIDERS_DNS_CALL_H
#define FARSHORE_PROVIDERS_DNS_CALL_H

#include <stdatomic.h>
#include <stdint.h>

#include "farshore/base/err.h"
#include "farshore/base/strbuf.h"

enum dns_transport {
    DNS_BY_UDP,
    DNS_BY_TCP
};

struct dns_line {
    int fd; /* -1 none */
    enum dns_transport way;
    int64_t mono_end_ns; /* deadline of the current operation */
    const atomic_bool *is_stopping;
};

/* url: "dns://host[:port]", host in [] where it is IPv6. ST_INVALID names what is wrong. */
enum fs_status dns_host_of(const char *url, char host[256], char port[8], struct err *err);

/*
 * Sends nothing. Returns ST_OK, ST_TIMEOUT if the server is unreachable, or ST_AGAIN if stopping.
 */
enum fs_status dns_open(struct dns_line *line, const char *url, enum dns_transport way,
                        int64_t timeout_ns, const atomic_bool *is_stopping, struct err *err);
void dns_close(struct dns_line *line);

/* Returns ST_OK or ST_TIMEOUT, after which part of a TCP message may have been sent. */
enum fs_status dns_send(struct dns_line *line, const struct strbuf *message, struct err *err);

/* Returns ST_OK, ST_REFUSED (the UDP port is closed), ST_TIMEOUT, ST_AGAIN or ST_NO_MEMORY. */
enum fs_status dns_receive(struct dns_line *line, struct strbuf *out, struct err *err);

#endif
