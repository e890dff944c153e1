/*
 * marks.h - what reviewers note beside a recording, which itself never changes.
 *
 * The marks of x.frec are lines of JSON in x.frec.marks: read, written and removed by any editor.
 *
 * Thread  one at a time.   Owner  whoever opened them; marks_close() ends it.
 * Source  docs/FORMATS.md "Recording".
 */
#ifndef FARSHORE_RECORD_MARKS_H
#define FARSHORE_RECORD_MARKS_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/base/err.h"
#include "farshore/record/recording.h"

#define MARKS_SUFFIX ".marks"
#define MARKS_MOST 1000 /* further ones are left alone */

struct marks;

/*
 * Read the marks of a recording; where there are none, there are none.
 *
 * Lines that make no sense are passed over.
 * Returns  ST_OK; ST_IO when they are there and cannot be read; ST_NO_MEMORY.
 */
enum fs_status marks_open(const char *recording_path, struct marks **out, struct err *err);
void marks_close(struct marks *marks);

/* In the order of the recording. Texts are clean and live until the next marks_add(). */
size_t marks_count(const struct marks *marks);
const struct recording_incident *marks_get(const struct marks *marks, size_t index);

/*
 * Add one, and have it on the disk.
 *
 * text, by  the note, maybe "", and who left it; cut to 200 bytes.
 * Returns   ST_OK; ST_FULL when there are too many; ST_IO, with the reason: nothing was added.
 */
enum fs_status marks_add(struct marks *marks, const struct recording_incident *place,
                         const char *text, const char *by, struct err *err);

#endif
