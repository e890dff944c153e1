/*
 * snapshot.h - write a model as JSON lines, and read it back.
 *
 * Each frame of a recording begins with a snapshot, so that it can be read on its own. The original
 * and the copy have the same model_digest(), also after the same later events. An observer hands
 * over less, as events: handover.h.
 *
 *   {"type":"state","of":"region","name":"rg1","role":"primary",…}
 *
 * A table's rows are written in order. A value is omitted if it is 0, false, absent or the first of
 * its enumeration. null means "never" or "no row". "in" is the row's parent, 0 if omitted. Strings
 * are sanitized when they are read, as in events.
 */
#ifndef FARSHORE_CORE_SNAPSHOT_H
#define FARSHORE_CORE_SNAPSHOT_H

#include <stddef.h>

#include "farshore/base/err.h"
#include "farshore/base/strbuf.h"
#include "farshore/core/model/model.h"

/* Append all lines, each with its line feed. Check out->has_failed in the end. */
void snapshot_write(const struct model *model, struct strbuf *out);

/*
 * Read one line into a new model that has the writer's limits.
 *
 * Unknown keys and tables, from a newer version, are skipped. Every value is validated; after an
 * error the model can only be destroyed.
 *
 * Returns ST_OK; ST_INVALID with the reason; ST_FULL beyond the limits; ST_NO_MEMORY.
 */
enum fs_status snapshot_read_line(struct model *model, const char *line, size_t length,
                                  struct err *err);

/* After the last line: ST_INVALID when rows refer to rows that are not there. */
enum fs_status snapshot_read_end(struct model *model, struct err *err);

#endif
