/*
 * event_delta.h - events as JSON lines that leave out what has not changed, and back.
 *
 * A healthy deployment yields about 200 events a second, which barely change. An event with new
 * values gets its own line, readable without the earlier lines:
 *
 *   {"type":"stream","server":"rg1-n2","account":"APP","stream":"EVENTS","leader":"rg1-n3"}
 *
 * Events in which only numbers changed share one line, a "run", identified by kind number:
 *
 *   {"type":"stream","of":[[17,0,9,6195,9,794],0,0,[21,0,2,890,2]]}
 *
 * Writer and reader both cache the last event of each kind, by the same rules and limits. See
 * docs/develop/stored-formats.md "Recording".
 */
#ifndef FARSHORE_CORE_EVENT_DELTA_H
#define FARSHORE_CORE_EVENT_DELTA_H

#include <stddef.h>

#include "farshore/base/alloc.h"
#include "farshore/base/err.h"
#include "farshore/base/strbuf.h"
#include "farshore/core/events/event.h"
#include "farshore/core/events/event_codec.h"

#define DELTA_KINDS 4096            /* cached kinds; further kinds are written in full */
#define DELTA_TEXT_BYTES 4096       /* a longer text is not cached */
#define DELTA_TEXTS_BYTES (4 << 20) /* limit for all cached texts together */
#define DELTA_WIDE_KINDS 65536
#define DELTA_WIDE_TEXTS_BYTES (32 << 20)

struct event_delta;

/* NULL without memory. Use one for writing or for reading, never for both. */
struct event_delta *event_delta_create(const struct fs_alloc *alloc);
void event_delta_destroy(struct event_delta *delta);

/* Clear the cache at the start of a frame. */
void event_delta_reset(struct event_delta *delta);

/* Choose the limits of a cache that has just been cleared. Reader and writer must choose the same. */
void event_delta_set_wide(struct event_delta *delta, bool is_wide);

/* True if the limits may keep further events out of the cache. */
bool event_delta_is_full(const struct event_delta *delta);

/*
 * Append the event's lines, each with its line feed.
 *
 * An open run is buffered until event_delta_end(). lines->has_failed is also set if there was no
 * memory to cache the event; the caller must then start a new frame.
 */
void event_delta_write(struct event_delta *delta, const struct event *event, struct strbuf *lines);

/* Append the buffered run, if any. */
void event_delta_end(struct event_delta *delta, struct strbuf *lines);

/*
 * Start reading one line, without its line feed. It must outlive the event_delta_next() calls.
 *
 * Returns ST_OK; ST_UNSUPPORTED for an event type of a newer version, which the caller should skip;
 * ST_INVALID if the line is not an event.
 */
enum fs_status event_delta_line(struct event_delta *delta, const char *line, size_t length,
                                struct err *err);

/*
 * The line's next event, with all that it left out. Rules and bounds of event_decode(); texts are
 * borrowed until the next call.
 *
 * Returns  ST_OK; ST_END after the last one; ST_INVALID, ST_FULL as event_decode(): the rest of the
 *          line is lost, and with it what later lines leave out; ST_NO_MEMORY.
 */
enum fs_status event_delta_next(struct event_delta *delta, struct event *event,
                                struct event_texts *texts, struct err *err);

#endif
