/*
 * state_value.h - encode and decode the values of the bucket FARSHORE_STATE. Private to feeds.
 *
 * A value is JSON lines: a header with the writer and the time, then events as in
 * core/events/event_codec.h. A long value is split into parts at line ends. These are pure functions, for
 * tests and fuzzers.
 *
 * See:   docs/develop/stored-formats.md "State bucket"
 */
#ifndef FARSHORE_SRC_FEEDS_STATE_VALUE_H
#define FARSHORE_SRC_FEEDS_STATE_VALUE_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/base/err.h"
#include "farshore/base/strbuf.h"
#include "farshore/core/events/event.h"

#define STATE_FORMAT 1
#define STATE_PARTS_MOST 256 /* of one key */
#define STATE_WRITER_BYTES 64

struct state_head {
    int64_t format;
    int64_t part, parts;             /* from 1 */
    int64_t at_ns;                   /* the writer's wall clock; the lines' ages are as of then */
    int64_t started_ns;              /* distinguishes two writers on one host */
    char writer[STATE_WRITER_BYTES]; /* its host */
    bool has_server_time;            /* at_ns is by the servers' clocks */
};

/* Collects lines into values of at most `limit` bytes each, header included. */
struct state_parts {
    size_t limit;
    struct strbuf texts[STATE_PARTS_MOST]; /* without their heads */
    size_t count;
    int64_t lost; /* lines too long for any value, or beyond the last one */
};

/* Start empty. The struct must be zeroed, or have been used before. */
void state_parts_begin(struct state_parts *parts, size_t limit);
void state_parts_end(struct state_parts *parts);

/* A sink that encodes events into the parts. */
struct event_sink state_parts_sink(struct state_parts *parts);

/* Add an encoded event, including its line feed. */
void state_parts_put(struct state_parts *parts, const char *line, size_t length);

/* Print one part, counted from 0, with its header. Without lines there is one empty part. */
void state_parts_print(const struct state_parts *parts, size_t part, const struct state_head *head,
                       struct strbuf *out);

/* Read a value's first line; *body is what follows. Returns ST_OK, ST_UNSUPPORTED for a newer
 * format, or ST_INVALID if it is no header. */
enum fs_status state_read_head(const char *text, size_t length, struct state_head *head,
                               const char **body, struct err *err);

/* Emit a value's handover events, aged by passed_ns. `unread`, which may be NULL, receives the
 * number of skipped lines. Returns ST_OK, or ST_NO_MEMORY with nothing read. */
enum fs_status state_read_body(const char *body, size_t length, int64_t passed_ns,
                               const struct event_sink *out, int64_t *unread);

#endif
