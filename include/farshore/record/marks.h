/*
 * marks.h - reviewers' notes, stored next to a recording so that the recording never changes.
 *
 * The marks of x.frec are JSON lines in x.frec.marks, which any editor may change.
 *
 * Thread  one at a time.
 * Source  docs/develop/stored-formats.md "Recording".
 */
#ifndef FARSHORE_RECORD_MARKS_H
#define FARSHORE_RECORD_MARKS_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/base/err.h"
#include "farshore/record/recording.h"

#define MARKS_SUFFIX ".marks"
#define MARKS_MOST 1000 /* further marks are ignored */

struct marks;

/*
 * Load a recording's marks. A missing file is no error, and invalid lines are skipped.
 *
 * Returns ST_OK; ST_IO if the file cannot be read; ST_NO_MEMORY. Free with marks_close().
 */
enum fs_status marks_open(const char *recording_path, struct marks **out, struct err *err);
void marks_close(struct marks *marks);

/* In the order of the recording. Texts are clean and live until the next marks_add(). */
size_t marks_count(const struct marks *marks);
const struct recording_incident *marks_get(const struct marks *marks, size_t index);

/*
 * Add a mark and sync it to disk.
 *
 * text, by  the note (may be "") and its author; truncated to 200 bytes.
 * Returns ST_OK; ST_FULL at MARKS_MOST; ST_IO, and nothing was added.
 */
enum fs_status marks_add(struct marks *marks, const struct recording_incident *place,
                         const char *text, const char *by, struct err *err);

#endif
