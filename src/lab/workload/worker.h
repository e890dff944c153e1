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
    char ledger_dir[LOGIN_PATH_BYTES]; /* where each acknowledgement is kept: worker_ledger.h */
    /* Of each DNS server; 0: there is no DNS, and the hosts in urls are addresses, not a name. */
    int dns_ports[LAB_DNS_MAX];
    bool watches_dns; /* reports `leads`; one worker of a lab does */
    bool binds_by_name;
    /* The folder for the records of the work queue and the buckets; "": this worker has none. */
    char apps_dir[LOGIN_PATH_BYTES];
};

/* The worker of one application account of a lab. */
void lab_worker_of_account(const struct lab_layout *layout, int account, struct lab_worker *out);

/*
 * Run until standard input closes or TERM or INT comes; then end within a second.
 * An int32_t above 0 on standard input is the new rate_per_s.
 *
 * Prints one line of JSON a second, and a last one at the end, on standard output:
 *   time_ms     when the counts were read (ms since 1970)
 *   published   messages begun, each with its own Nats-Msg-Id; published = acked + in_flight
 *   acked       of those, acknowledged by a stream: each counted once, whatever was sent again
 *   in_flight   published and not acknowledged yet; sent again until they are
 *   unknown     of in_flight: at least one send went without any answer, it may be stored
 *   errors      sends that were answered with a failure (no responders, an error, a full stream)
 *   timeouts    sends that got no answer in time
 *   lost_acks   acks that say "duplicate": an earlier send was stored and its ack was lost
 *   acks        acks by the stream that gave them
 *   acked_seq   the highest sequence that was acknowledged, by the stream
 *   taken       by subject: the stream that acknowledges now, since when, and who did so before,
 *               until when (ms since 1970)
 *   consumed    messages that the consumers without a filter saw for the first time, and acknowledged
 *   duplicates  deliveries of a message that the same consumer had seen (among its last 32768)
 *   consumers   per durable: stream, consumed, duplicates, highest_seq
 *   publish_connected, consume_connected
 *   address     where DNS sent the publisher last; "" without DNS
 *   leads       by DNS server: the address that it gives clients, and since when (ms since 1970)
 *   clients     only when it binds by name: each client's kind, name, last_ok_ms and pauses, which
 *               are pairs of end_ms and length_ms (worker_pauses.h)
 *
 * A line that the reader does not take in time is dropped, and the next one holds the newer counts.
 *
 * Returns  0 at a regular end, 1 when it could not start.
 * Process  must be its own: blocks signals, sets SIGPIPE to ignore and leaves with _exit(2) when a
 *          library call does not come back in time.
 */
int lab_worker_run(const struct lab_worker *worker);

#endif
