/*
 * refused_stream.h - keep refused and conflicting messages on the servers, until a reconcile delivers them.
 *
 * Source  docs/develop/stored-formats.md "Refused messages"
 */
#ifndef FARSHORE_ACTIONS_REFUSED_STREAM_H
#define FARSHORE_ACTIONS_REFUSED_STREAM_H

#include "copying.h"

#include "farshore/base/system.h"

/*
 * Store the deleted origin's messages that copying_compare() found missing or conflicting, in the
 * stream that tail_refused_name() names. bytes is at least their size as JSON lines.
 */
enum fs_status refused_stream_save(struct copying *copying, const struct api_right *right,
                                   uint64_t bytes, struct err *err);

/*
 * Write the stream's folders to a temporary file, and append them as PLAN_IMPORTS. They are valid
 * while the file is open. A stream that does not exist has none.
 */
enum fs_status refused_stream_load(struct api *api, const char *region, const char *name,
                                   const struct system_scratch *file, struct strbuf *folders,
                                   struct err *err);

/* Call take for each message that waits for the stream `origin`, in order, until it returns an error. */
enum fs_status refused_stream_walk(struct api *api, const char *region, const char *origin,
                                   enum fs_status (*take)(void *context,
                                                          const struct stream_message *message,
                                                          struct err *err),
                                   void *context, struct err *err);

/* Once all its messages are delivered. */
enum fs_status refused_stream_delete(struct api *api, const struct api_right *right,
                                     const char *region, const char *name, struct api_reply *reply,
                                     struct err *err);

#endif
