/*
 * worker_ledger.h - what clients were promised, message by message, and who takes which subject.
 *
 * A file DIR/acked/RUN: number n of Nats-Msg-Id "RUN-n" has 4 bytes at 4 * n. `lab audit` holds the
 * streams against it.
 */
#ifndef FARSHORE_LAB_WORKER_LEDGER_H
#define FARSHORE_LAB_WORKER_LEDGER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define WORKER_LEDGER_NAME_BYTES 32
#define WORKER_LEDGER_MOST ((uint64_t)4 << 20) /* messages of a run that are kept: 16 MiB */
#define WORKER_STREAM_BYTES 64
#define WORKER_RUN_BYTES 40

/* With --keep-names, this folder of DIR has the buckets' ledgers and the work queue's two records. */
#define WORKER_APPS_FOLDER "apps"
#define WORKER_JOBS_ACKED "jobs-acked"       /* a folder like DIR/acked */
#define WORKER_JOBS_FINISHED "jobs-finished" /* the id of each finished job, one a line */

/* Who acknowledges a subject's messages, and who did so before. Wall time, ms since 1970. */
struct worker_taker {
    char stream[WORKER_STREAM_BYTES]; /* "" before the first acknowledgement */
    int64_t since_ms;                 /* its first one since it took over */
    int64_t last_ms;
    char before[WORKER_STREAM_BYTES]; /* "" when nobody was */
    int64_t until_ms;                 /* the last one of that stream */
};

/* The name of an account's folder in DIR: "acked" for the first, else as "acked.APP2". */
void worker_ledger_folder(char out[WORKER_LEDGER_NAME_BYTES], int account);

/* One more acknowledgement. */
void worker_taker_put(struct worker_taker *taker, const char *stream, int64_t now_ms);

/*
 * Open a run's file in dir, an existing folder; its name has the begin, see worker_ledger_run().
 * Returns the descriptor; -1 when it cannot be made: nothing is kept then, and `lab audit` says so.
 */
int worker_ledger_open(const char *dir, const char *run);

/* The name of a run that begins now: the wall time in hex, and the process. */
void worker_ledger_run(char out[WORKER_RUN_BYTES], int64_t now_ms);

/* Message number was acknowledged; was_unanswered: one send of it had no answer before. */
void worker_ledger_put(int fd, uint64_t number, bool was_unanswered, int64_t after_ms);

/* What was put: false for a message that nobody acknowledged. */
bool worker_ledger_read(uint32_t entry, bool *was_unanswered, int64_t *after_ms);

#endif
