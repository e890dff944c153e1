/*
 * writer_impl.h - one frame of the writer, from its first line to its index entry.
 *
 * Each returns ST_OK, or the failure after which nothing may be written until writer_repair().
 */
#ifndef FARSHORE_RECORD_WRITER_IMPL_H
#define FARSHORE_RECORD_WRITER_IMPL_H

#include "writer.h"

/* A new frame in the open file, with the lines of its snapshot. */
enum fs_status writer_begin(struct writer *writer, const struct message *message, const char *state,
                            struct err *err);

/* Lines of events, up to the event that the message names. */
enum fs_status writer_lines(struct writer *writer, const struct message *message, const char *lines,
                            struct err *err);

void writer_incident(struct writer *writer, const struct message *message, const char *object);

/* The frame's last line, its index entry, and all of it on the disk. summary may be NULL. */
enum fs_status writer_end(struct writer *writer, const char *summary, size_t summary_bytes,
                          struct err *err);

/* After a failure: cut what was torn, and end the frame where it was whole. */
enum fs_status writer_repair(struct writer *writer, struct err *err);

/* Everything up to the last event on the disk. */
enum fs_status writer_sync(struct writer *writer, struct err *err);

/* Tell the loop that the disk is being asked, or not any more. */
void writer_set_busy(struct writer *writer, bool is_busy);

#endif
