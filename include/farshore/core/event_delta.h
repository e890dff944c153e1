/*
 * event_delta.h - events as JSON lines that leave out what has not changed, and back.
 *
 * A second of a healthy deployment is two hundred events that say almost what the second before
 * said. What is new stands in a line of its own, readable without the lines before:
 *
 *   {"type":"stream","server":"rg1-n2","account":"APP","stream":"EVENTS","leader":"rg1-n3"}
 *
 * Events of which only the numbers moved stand together in one line, by the number of their kind:
 *
 *   {"type":"stream","of":[[17,0,9,6195,9,794],0,0,[21,0,2,890,2]]}
 *
 * What is left out, and what it then is: docs/FORMATS.md "Recording". Both sides keep the last
 * event of each kind by the same rules and the same limits.
 */
#ifndef FARSHORE_CORE_EVENT_DELTA_H
#define FARSHORE_CORE_EVENT_DELTA_H

#include <stdbool.h>
#include <stddef.h>

#include "farshore/base/alloc.h"
#include "farshore/base/err.h"
#include "farshore/base/strbuf.h"
#include "farshore/core/event.h"
#include "farshore/core/event_codec.h"

#define DELTA_KINDS 4096            /* kept; events of further kinds are complete lines */
#define DELTA_TEXT_BYTES 4096       /* a longer text is not kept and always written */
#define DELTA_TEXTS_BYTES (4 << 20) /* of all kept texts together; then as with the kinds */

struct event_delta;

/* NULL without memory. Use one for writing or for reading, never for both. */
struct event_delta *event_delta_create(const struct fs_alloc *alloc);
void event_delta_destroy(struct event_delta *delta);

/* Forget all: a frame begins. */
void event_delta_reset(struct event_delta *delta);

/*
 * Append what the event makes of lines, each with its line feed.
 *
 * A line that may take further events in is kept back until event_delta_end(). lines->has_failed
 * also says that there was no memory to know this event by: then a frame must begin.
 */
void event_delta_write(struct event_delta *delta, const struct event *event, struct strbuf *lines);

/* Append the line that is kept back, if there is one. */
void event_delta_end(struct event_delta *delta, struct strbuf *lines);

/*
 * Begin to read one line, without its line feed; it must live until event_delta_next() ends.
 *
 * Returns  ST_OK; ST_UNSUPPORTED for an event of a type that a newer program knows: pass over it
 * and go on; ST_INVALID for what is no line of an event.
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
