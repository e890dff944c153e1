/*
 * worker_ledger.h - the record of every acknowledged message, and of each subject's stream.
 *
 * In the file DIR/acked/RUN, the Nats-Msg-Id "RUN-n" has the n-th worker_ledger_entry. `lab audit`
 * compares the streams with it.
 */
#ifndef FARSHORE_LAB_WORKER_LEDGER_H
#define FARSHORE_LAB_WORKER_LEDGER_H

#include <stddef.h>
#include <stdint.h>

#define WORKER_LEDGER_NAME_BYTES 32
#define WORKER_LEDGER_MAX ((uint64_t)4 << 20) /* messages recorded for a run: 64 MiB */
#define WORKER_STREAM_BYTES 64
#define WORKER_RUN_BYTES 40

/* With --keep-names, this folder of DIR has the buckets' ledgers and the work queue's two records. */
#define WORKER_APPS_FOLDER "apps"
#define WORKER_JOBS_ACKED "jobs-acked"       /* a folder like DIR/acked */
#define WORKER_JOBS_FINISHED "jobs-finished" /* the id of each finished job, one a line */

/* All zeros: the message was never acknowledged. */
struct worker_ledger_entry {
    uint64_t seq;      /* in the ack; nats-server 2.10 can return 0 for a message that it dropped */
    uint32_t after_ms; /* since the run began */
    uint16_t origin;   /* the index in its account's origins */
    uint8_t is_acked;
    uint8_t was_unanswered; /* an earlier send timed out */
};

/* The stream that acknowledges a subject's messages, and the previous one. Times: ms since 1970. */
struct worker_taker {
    char stream[WORKER_STREAM_BYTES]; /* "" before the first acknowledgement */
    int64_t since_ms;                 /* this stream's first acknowledgement */
    int64_t last_ms;
    char before[WORKER_STREAM_BYTES]; /* "" if there was none */
    int64_t until_ms;                 /* the previous stream's last one */
};

/* The name of an account's folder in DIR: "acked" for the first, else as "acked.APP2". */
void worker_ledger_folder(char out[WORKER_LEDGER_NAME_BYTES], int account);

/* Record an acknowledgement from this stream. */
void worker_taker_put(struct worker_taker *taker, const char *stream, int64_t now_ms);

/* Open a run's file in dir, which must exist. Returns the descriptor, or -1: then nothing is
 * recorded, and `lab audit` reports that. */
int worker_ledger_open(const char *dir, const char *run);

/* The name of a run that begins now: the wall time in hex, and the pid. */
void worker_ledger_run(char out[WORKER_RUN_BYTES], int64_t now_ms);

void worker_ledger_put(int fd, uint64_t number, struct worker_ledger_entry entry);

#endif
