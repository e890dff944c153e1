/*
 * empty_snapshot.h - build the snapshot of a stream that has consumers, but no messages yet.
 *
 * Why:    no API call creates a consumer at a position that its deliver policy does not name. A
 *         restore does, because a snapshot carries each consumer's state.
 * Facts:  nats-server 2.10 to 2.15 restore this format, a tar archive in an S2 stream. They ignore
 *         the state of a consumer in memory, which starts at the first message instead.
 *         The archive has no end blocks, which are optional. At those, 2.15 creates the stream without
 *         waiting for the end of the restore, and keeps it, never started, if that end does not come.
 *         From 2.15 on, servers also restore an archive format of their own. That keeps the state of a
 *         consumer in memory, but no creation time, and its end mark is not optional.
 * Source: nats-server server/stream.go RestoreStream(), server/store.go encodeConsumerState(),
 *         server/stream_backup.go RestoreStreamV2()
 */
#ifndef FARSHORE_ACTIONS_EMPTY_SNAPSHOT_H
#define FARSHORE_ACTIONS_EMPTY_SNAPSHOT_H

#include <stdint.h>

#include "farshore/actions/api.h"
#include "farshore/actions/copy_scan.h"
#include "farshore/core/util/json_decode.h"

struct snapshot_position {
    uint64_t floor; /* the consumer is done with the messages up to this one */
    struct seq_set
        given_up; /* those of them that have exceeded max_deliver, so that a queue keeps them */
};

/* Append a consumer. config includes "Created". */
void empty_snapshot_add_consumer(struct strbuf *snapshot, const char *name, struct json_span config,
                                 const struct snapshot_position *position);

/*
 * Append the stream's name, which completes the snapshot. The restore request has its config. created is
 * the creation time for the restoring server's replica, as a JSON string; NULL leaves it to that server.
 */
void empty_snapshot_finish(struct strbuf *snapshot, const char *stream, const char *created);

/*
 * The same in the format of 2.15: begin, add exactly that many consumers, then any messages in their order, and
 * finish. first_seq is that of the first message, or 0. A mirror that is restored from it ignores its
 * opt_start_seq, and goes on at next_seq.
 */
void empty_archive_begin(struct strbuf *snapshot, uint64_t first_seq, uint64_t next_seq,
                         uint64_t consumer_count);
void empty_archive_add_consumer(struct strbuf *snapshot, const char *name, struct json_span config,
                                const struct snapshot_position *position);

struct archive_message {
    const char *subject;
    uint64_t seq;
    int64_t at_ns;                  /* UTC, and not negative */
    struct json_span headers, body; /* any bytes; the headers as on the wire */
};

void empty_archive_add_message(struct strbuf *snapshot, const struct archive_message *message);
void empty_archive_finish(struct strbuf *snapshot);

/* Send the snapshot to the subject that STREAM.RESTORE returned, and end the restore. */
enum fs_status empty_snapshot_send(struct api *api, const struct api_right *right,
                                   const char *region, const char *subject,
                                   const struct strbuf *snapshot, struct api_reply *reply,
                                   struct err *err);

#endif
