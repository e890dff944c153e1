/*
 * drop.h - decide whether a request may remove a stream's messages.
 *
 * A delete, a purge and an update of limits or retention remove messages. The sender states why that
 * is safe, and the claim is held against what the servers report at that moment. Without a claim, a
 * request may remove nothing. src/actions/client/api_drop.c applies this to every change.
 *
 * Source  docs/reference/runs.md "What a run may delete"
 */
#ifndef FARSHORE_CORE_DROP_H
#define FARSHORE_CORE_DROP_H

#include <stdint.h>

#include "farshore/base/err.h"
#include "farshore/core/util/json_decode.h"
#include "farshore/core/util/stream_ref.h"

enum drop_request {
    DROP_BY_NONE, /* the request removes no message, whatever its body */
    DROP_BY_DELETE,
    DROP_BY_PURGE,
    DROP_BY_MSG_DELETE,
    DROP_BY_UPDATE,
};

enum drop_claim {
    DROP_NOTHING,
    DROP_COPY,     /* the deleted stream is a copy of the holder, and is not ahead of it */
    DROP_COMPARED, /* the step has just compared the fenced stream with the holder */
    DROP_SAVED,    /* the step has just verified a snapshot of the deleted stream */
    DROP_NAMED,    /* the step has just examined the messages that its purge names */
    DROP_ACCEPTED, /* the plan says so: a dead stream, or the limits of the stream's owner */
};

struct drop {
    enum drop_claim claim;
    const char *holder, *holder_region; /* the stream that has the messages; may be NULL */
};

/* What a STREAM.INFO shows. A limit of 0 is none. */
struct drop_stream {
    bool accepts_writes; /* from clients */
    bool is_tail_mirror, is_pages, is_held, is_restored, is_interest;
    uint64_t messages, bytes, first_seq, last_seq;
    uint64_t most_per_subject; /* an upper bound for the messages on one subject */
    uint64_t max_msgs, max_bytes, max_age_ns, max_per_subject, configured_first_seq;
    int64_t first_ns;                 /* UTC time of the first message */
    char mirrored[STREAM_NAME_BYTES]; /* its origin; "" unless it is a mirror */
};

/* What a JetStream API subject can remove. `stream` receives the name, unless that is nothing. */
enum drop_request drop_request_of(const char *subject, char stream[STREAM_NAME_BYTES]);

/* False if the reply lacks the config or the state. */
bool drop_read_stream(struct json_span info, struct drop_stream *out);

/*
 * These return ST_OK, or ST_REFUSED with the reason in err.
 *
 * holder  NULL if the claim names none, or that stream does not exist.
 * now_ns  UTC.
 */
enum fs_status drop_check_delete(const struct drop *drop, const char *name,
                                 const struct drop_stream *stream, const struct drop_stream *holder,
                                 struct err *err);
enum fs_status drop_check_purge(const struct drop *drop, const char *name,
                                const struct drop_stream *stream, enum drop_request request,
                                struct json_span body, struct err *err);
enum fs_status drop_check_update(const struct drop *drop, const char *name,
                                 const struct drop_stream *stream, struct json_span config,
                                 int64_t now_ns, struct err *err);

/* True if the config sets a new first_seq above the stream's first message or, without one, its next. */
bool drop_starts_too_late(const struct drop_stream *stream, struct json_span config);

#endif
