/*
 * journal_stream.h - read the messages of one subject of the stream FARSHORE_JOURNAL.
 *
 * Both calls append a payload to out. `region` has the lock; NULL for any.
 *
 * Returns  ST_OK; ST_END: there is no such message; ST_REFUSED: there is no such stream, or the login may
 *          not read it; ST_TIMEOUT; ST_CORRUPT.
 */
#ifndef FARSHORE_ACTIONS_JOURNAL_STREAM_H
#define FARSHORE_ACTIONS_JOURNAL_STREAM_H

#include "farshore/actions/api.h"

enum fs_status journal_stream_last(struct api *api, const char *region, const char *subject,
                                   struct strbuf *out, struct err *err);

/* The first message from *seq on; *seq becomes its sequence. */
enum fs_status journal_stream_next(struct api *api, const char *region, const char *subject,
                                   uint64_t *seq, struct strbuf *out, struct err *err);

/* The same from each region that responds (own_regions.h). The message whose last line has the latest `at`
 * replaces out, and *region, the lock region, becomes the one that has it. */
enum fs_status journal_stream_newest(struct api *api, const char **region, const char *subject,
                                     struct strbuf *out, struct err *err);

#endif
