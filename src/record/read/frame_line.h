/*
 * frame_line.h - what one line of a frame means.
 */
#ifndef FARSHORE_RECORD_FRAME_LINE_H
#define FARSHORE_RECORD_FRAME_LINE_H

#include "frame_reader.h"

/* ST_OK, also when the handler stopped; ST_CORRUPT, ST_NO_MEMORY. */
enum fs_status frame_line_take(struct frame_reader *reader, const char *line, size_t length,
                               const struct recording_handler *handler, struct err *err);

/* The events of a line at which the handler stopped; reader->is_in_line says whether it did again. */
enum fs_status frame_line_go_on(struct frame_reader *reader,
                                const struct recording_handler *handler, struct err *err);

#endif
