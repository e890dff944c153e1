/*
 * text_file.h - read a file that a person wrote, however the editor saved it. Thread: any.
 */
#ifndef FARSHORE_BASE_TEXT_FILE_H
#define FARSHORE_BASE_TEXT_FILE_H

#include "farshore/base/file.h"

/*
 * file_read() into an empty buffer, followed by text_file_decode(). The limit applies both to the
 * file and to the decoded text.
 *
 * Returns  what file_read() returns, or ST_INVALID from text_file_decode(). err names the cause or
 *          the limit, but neither the path nor any content.
 */
enum fs_status text_file_read(const char *path, enum file_kind kind, size_t limit_bytes,
                              struct strbuf *out, struct stat *info, struct err *err);

/*
 * Convert UTF-16 with a byte order mark to UTF-8, and remove any byte order mark. All other bytes
 * stay as they are. Temporary copies use the buffer's allocator, so alloc_wiped() leaves none.
 *
 * Returns  ST_OK; ST_INVALID for damaged UTF-16 or a zero byte; ST_NO_MEMORY.
 */
enum fs_status text_file_decode(struct strbuf *text, struct err *err);

/* Whether the bytes start with the byte order mark of UTF-16, in either byte order. */
bool text_file_is_utf16(const char *bytes, size_t count);

#endif
