/*
 * subject_search.h - find a stream's new messages on a set of subjects, without reading the others.
 *
 * The stream's leader looks each subject up. A lookup costs more than a message that a consumer
 * delivers, so a search gives up once reading the whole range would be cheaper.
 *
 * Thread  one run's.
 */
#ifndef FARSHORE_ACTIONS_SUBJECT_SEARCH_H
#define FARSHORE_ACTIONS_SUBJECT_SEARCH_H

#include <stdatomic.h>

#include "actions/streams/stream_reader.h"

struct subject_search;

/* NULL without memory. The other functions accept that, and such a search gives up. */
struct subject_search *subject_search_new(void);
void subject_search_free(struct subject_search *search);

/* A subject may be added many times. */
void subject_search_add(struct subject_search *search, const char *subject);

struct subject_query {
    struct api *api;
    const char *region, *stream;
    uint64_t first;                 /* the messages from this sequence on are new */
    uint64_t messages;              /* how many a consumer would deliver instead */
    uint64_t message_bytes;         /* their average size */
    bool keeps_one;                 /* the stream has only the last message of each subject */
    const atomic_bool *is_stopping; /* may be NULL */
    /* Gets each subject's last message, also if it is not new, and then its other new ones. */
    void (*take)(void *context, const struct stream_message *message);
    /* If set, a subject may be a filter. `take` then gets its messages from `first` to `last` in order,
     * and only until this returns true. */
    bool (*is_decided)(void *context, const char *subject);
    uint64_t last;
    void *context;
};

/* False if it gave up or failed, possibly after some messages were taken. */
bool subject_search_run(struct subject_search *search, const struct subject_query *query);

#endif
