/*
 * state_value.h - the values of the bucket FARSHORE_STATE as text, both ways. Private to feeds.
 *
 * A value is JSON lines: a head that says whose words they are and when, then events as
 * core/event_codec.h writes them. What is too long for one value lies in several, by whole lines.
 * Pure functions over texts, for tests and fuzzers. Source: docs/FORMATS.md "State bucket"
 */
#ifndef FARSHORE_SRC_FEEDS_STATE_VALUE_H
#define FARSHORE_SRC_FEEDS_STATE_VALUE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "farshore/base/err.h"
#include "farshore/base/strbuf.h"
#include "farshore/core/event.h"

#define STATE_FORMAT 1
#define STATE_PARTS_MOST 256 /* of one key */
#define STATE_WRITER_BYTES 64

struct state_head {
    int64_t format;
    int64_t part, parts;             /* from 1 */
    int64_t at_ns;                   /* wall clock of the writer: ages in the lines are of then */
    int64_t started_ns;              /* of the writer: tells two on one host apart */
    char writer[STATE_WRITER_BYTES]; /* its host */
};

/* Lines that are becoming values of at most limit bytes each, head included. */
struct state_parts {
    size_t limit;
    struct strbuf texts[STATE_PARTS_MOST]; /* without their heads */
    size_t count;
    int64_t lost; /* lines too long for any value, or beyond the last one */
};

/* Begin with none; a struct that was ended, or is all zero, is reused. */
void state_parts_begin(struct state_parts *parts, size_t limit);
void state_parts_end(struct state_parts *parts);

/* Takes events; context is the struct. */
struct event_sink state_parts_sink(struct state_parts *parts);

/* One line of an event that was encoded before, with its line feed. */
void state_parts_put(struct state_parts *parts, const char *line, size_t length);

/* The value numbered from 0; head's part and parts are filled in. Nothing was put: one empty value.
 */
void state_parts_print(const struct state_parts *parts, size_t part, const struct state_head *head,
                       struct strbuf *out);

/*
 * Read a value's first line. *body is what follows.
 *
 * Returns  ST_OK; ST_UNSUPPORTED for a newer format; ST_INVALID for what is no head.
 */
enum fs_status state_read_head(const char *text, size_t length, struct state_head *head,
                               const char **body, struct err *err);

/*
 * Read its events: those that are handed on go to the sink, older by passed_ns.
 *
 * unread   receives how many lines could not be read and were passed over; may be NULL.
 * Returns  ST_OK; ST_NO_MEMORY, then nothing was read.
 */
enum fs_status state_read_body(const char *body, size_t length, int64_t passed_ns,
                               const struct event_sink *out, int64_t *unread);

#endif
