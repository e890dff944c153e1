/*
 * subject_list.h - a stream's subjects and their counts of messages, without a reply that exceeds max_payload.
 *
 * Thread  any but the event loop's.
 */
#ifndef FARSHORE_ACTIONS_SUBJECT_LIST_H
#define FARSHORE_ACTIONS_SUBJECT_LIST_H

#include "farshore/actions/api.h"

struct subject_query {
    struct api *api;
    const char *region, *stream;
    const char *filter;
};

struct subject_count {
    char *subject; /* not cleaned, so that it can be sent again */
    uint64_t messages;
};

/* Zero it first. The rows are sorted by subject. */
struct subject_list {
    struct subject_count *rows;
    size_t count, capacity;
    struct api_reply info; /* the last STREAM.INFO, whose state is not newer than the rows */
    uint64_t reply_bytes;  /* of all replies, as a measure of their cost */
};

/*
 * Ask STREAM.INFO, which needs no right to read messages.
 *
 * Returns  ST_OK; ST_FULL if the list is too large (core/formats/info_lists.h); ST_REFUSED if the login may
 *          not ask; ST_TIMEOUT; ST_NO_MEMORY.
 */
enum fs_status subject_list_query(const struct subject_query *query, struct subject_list *out,
                                  struct err *err);

/* The same, but where the list is too large, read the headers of the stream's messages instead. */
enum fs_status subject_list_read(const struct subject_query *query, struct subject_list *out,
                                 struct err *err);

/* The subject's count of messages; 0 if the list lacks it. */
uint64_t subject_list_find(const struct subject_list *list, const char *subject);

void subject_list_end(struct subject_list *list);

#endif
