/*
 * snapshot.h - a model as JSON lines, and back.
 *
 * A recording's frame begins with one, so that it can be read without what came before. What an
 * observer hands on is less, and events: handover.h. model_digest() of the model that was written and of the one that was read
 * are the same, and so is everything that later events make of both.
 *
 *   {"type":"state","of":"region","name":"rg1","role":"primary",…}
 *
 * Rows of a table come in order. A value that is 0, false, absent or the first word of its
 * enumeration is left out; null stands for "never" and for "no row". "in" is the row's parent, 0
 * where it is left out. Texts are cleaned on the way in, as at ingest.
 */
#ifndef FARSHORE_CORE_SNAPSHOT_H
#define FARSHORE_CORE_SNAPSHOT_H

#include <stddef.h>

#include "farshore/base/err.h"
#include "farshore/base/strbuf.h"
#include "farshore/core/model.h"

/* Append all lines, each with its line feed. Check out->has_failed in the end. */
void snapshot_write(const struct model *model, struct strbuf *out);

/*
 * Take one line into a model that was made with the same limits and has seen nothing else.
 *
 * Unknown keys and tables are passed over: a newer program wrote them. Nothing that a line can say
 * is trusted; a model that a line was refused by can only be destroyed.
 *
 * Returns  ST_OK; ST_INVALID with the reason; ST_FULL beyond the limits; ST_NO_MEMORY.
 */
enum fs_status snapshot_read_line(struct model *model, const char *line, size_t length,
                                  struct err *err);

/* After the last line: ST_INVALID when rows refer to rows that are not there. */
enum fs_status snapshot_read_end(struct model *model, struct err *err);

#endif
