/*
 * import_file.h - read the folders of one stream from files of `farshore gate export`, as one stream.
 *
 * It holds one message of each folder in memory.
 */
#ifndef FARSHORE_ACTIONS_IMPORT_FILE_H
#define FARSHORE_ACTIONS_IMPORT_FILE_H

#include "actions/streams/stream_reader.h"

struct import_reader;

/*
 * folders  the value PLAN_IMPORTS of a step.
 * range    its stream, first and last count; borrowed.
 * Returns  ST_OK; ST_NO_MEMORY; ST_REFUSED if a file is missing or has changed since the plan.
 */
enum fs_status import_reader_open(struct import_reader **out, struct json_span folders,
                                  const struct stream_range *range, struct err *err);
void import_reader_close(struct import_reader *reader); /* NULL is fine */

/* The head line of a folder, in the order of `folders`. Valid until import_reader_next(); empty if unfetched. */
struct json_span import_reader_head(const struct import_reader *reader, size_t index);

/* The next message that any folder has. Returns ST_OK, ST_END, or as import_reader_open(). */
enum fs_status import_reader_next(struct import_reader *reader, struct stream_message *out,
                                  struct err *err);

/* Read a fetched folder's file. ST_OK if it is whole, and matches its element of PLAN_IMPORTS. */
enum fs_status import_file_check(const char *path, struct json_span listed, struct err *err);

#endif
