/*
 * queue_copy.h - the two streams that protect a work queue or interest stream instead of a mirror.
 *
 * Why:   a mirror reads through a consumer, and each consumer decides which jobs a queue keeps. The observer only
 *        reads the queue.
 * How:   the *copy* stays empty. Its last sequence says up to which job the *pages* are complete, so it shows its
 *        lag as a mirror does, and a failover promotes it as one. The pages are a second stream. Each message there has
 *        some unfinished jobs, one on each line, as STREAM.MSG.GET returns them.
 * Rules: a stream is a copy only while it has its own subject, which its promotion replaces.
 * See:   docs/develop/stored-formats.md "Copies of queues"
 */
#ifndef FARSHORE_CORE_QUEUE_COPY_H
#define FARSHORE_CORE_QUEUE_COPY_H

#include "farshore/base/err.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/util/stream_ref.h"

#define COPY_OF_KEY "farshore.copy_of" /* in the copy's metadata: the queue's name */
#define COPY_SUBJECT "_COPY."
#define PAGES_PREFIX "FARSHORE_PAGES_"
#define PAGES_SUBJECT "_PAGES." /* then the copy's name, the page's first job, and its part */

/* A move creates the copy in the other region before it deletes the old one, so there are two names. */
#define COPY_SUFFIX "_COPY"
#define COPY_OTHER_SUFFIX "_COPY2"

/* Of a CLONE: the jobs of its stream are in the pages of the copy that it mirrors. */
#define COPY_RESTORES "restores_jobs"
/* In the metadata of such a stream until its restore has ended. A server keeps the part that it has read. */
#define COPY_RESTORING_KEY "farshore.restoring"
/* Of a recorded consumer: at most so many of the jobs below its floor were given up. */
#define COPY_GIVEN_UP_MOST "given_up_most"

/* The queue's name as a JSON string, from two members of a config. Empty unless that is a copy's. */
struct json_span queue_copy_origin(struct json_span subjects, struct json_span metadata);

/* True also once it is promoted. */
bool queue_copy_is_or_was(struct json_span config);

/* The name of the copy that replaces this one in a move. False if it is too long. */
bool queue_copy_other_name(const char *queue, const char *copy, char out[STREAM_NAME_BYTES]);

/* False if the name is too long. */
bool queue_copy_pages_name(const char *copy, char out[STREAM_NAME_BYTES]);
bool queue_copy_is_pages(const char *stream);

/* Append a copy's config, from that of a queue's mirror or of another copy. Both return as edit_object(). */
enum fs_status queue_copy_put(struct json_span config, const char *queue, const char *name,
                              struct strbuf *out, struct err *err);
enum fs_status queue_copy_put_pages(struct json_span copy, struct strbuf *out, struct err *err);

#endif
