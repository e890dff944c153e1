/*
 * worker.h - the lab's workload: one process for each account that publishes and consumes and counts every ack.
 */
#ifndef FARSHORE_LAB_WORKER_H
#define FARSHORE_LAB_WORKER_H

#include "lab/auth/login.h"
#include "lab/env/layout.h"

struct lab_worker {
    const struct lab_account *account;
    struct lab_login login;      /* of the account's application user */
    char urls[LOGIN_URLS_BYTES]; /* comma separated, tried in this order, for ever */
    int rate_per_s; /* messages over all subjects; 0 publishes nothing and still consumes */
    char ledger_dir[LOGIN_PATH_BYTES]; /* for the acknowledgements: worker_ledger.h */
    /* Of each DNS server; 0: there is no DNS, and the hosts in urls are addresses, not a name. */
    int dns_ports[LAB_DNS_MAX];
    const char *followed_subject; /* across domains without DNS: see worker_link_open() */
    bool watches_dns;             /* reports `leads`; one worker of a lab does */
    bool binds_by_name;
    /* The folder for the records of the work queue and the buckets; "": this worker has none. */
    char apps_dir[LOGIN_PATH_BYTES];
};

/* The worker of one application account of a lab. */
void lab_worker_of_account(const struct lab_layout *layout, int account, struct lab_worker *out);

/*
 * Run until standard input closes or TERM or INT arrives; then return within a second. An int32_t
 * above 0 on standard input is the new rate_per_s.
 *
 * Prints one line of JSON every second and at the end. Times are milliseconds since 1970.
 *   time_ms     when the counts were read
 *   published   messages begun, each with its own Nats-Msg-Id; published = acked + in_flight
 *   acked       of those, acknowledged; a resent message counts once
 *   in_flight   not acknowledged yet; these are resent until they are
 *   unknown     of in_flight: a send timed out, so the message may be stored
 *   errors      sends that got a failure (no responders, an error, a full stream)
 *   timeouts    sends that got no response in time
 *   lost_acks   acks marked "duplicate": an earlier send was stored, and its ack was lost
 *   acks        by stream: the number of acks
 *   acked_seq   by stream: the highest acknowledged sequence
 *   taken       by subject: the stream that acknowledges since when, and the previous until when
 *   consumed    first deliveries to the consumers without a filter, all acknowledged
 *   duplicates  deliveries that the same consumer had seen (among its last 32768)
 *   consumers   by durable: stream, consumed, duplicates, highest_seq
 *   publish_connected, consume_connected
 *   address     the publisher's last resolved address; "" without DNS
 *   leads       by DNS server: the address that it returns, and since when
 *   clients     with binds_by_name: kind, name, last_ok_ms, pauses as [end_ms, length_ms]
 *
 * A line is dropped if the reader is slow. Returns 0 at a regular end, 1 if it could not start. It
 * needs its own process: it blocks signals, ignores SIGPIPE, and calls _exit() if a library call
 * hangs.
 */
int lab_worker_run(const struct lab_worker *worker);

#endif
