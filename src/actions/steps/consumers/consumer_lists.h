/*
 * consumer_lists.h - what the work on many consumers of one stream reads once for all of them.
 *
 * Each part is read when it is first needed, and never again, so it may be seconds old. It may
 * prove that a consumer needs nothing. A change that is based on it must be one that the servers
 * refuse if the consumer has changed since.
 *
 * Thread  any number of threads may read.
 */
#ifndef FARSHORE_ACTIONS_CONSUMER_LISTS_H
#define FARSHORE_ACTIONS_CONSUMER_LISTS_H

#include <pthread.h>

#include "actions/steps/step.h"

struct listed_consumer;

/* The result of api_list_consumers(), by name. Begin with CONSUMER_LIST_UNREAD. */
struct consumer_list {
    pthread_mutex_t mutex;
    bool is_read;
    bool has_silent; /* some consumers did not respond, and are listed only by name */
    struct err err;  /* why there is no list */
    struct strbuf text;
    struct listed_consumer *rows;
    size_t count;
};
#define CONSUMER_LIST_UNREAD {.mutex = PTHREAD_MUTEX_INITIALIZER}

/* Read the list, unless that was tried before. All calls for one list name the same stream. */
void consumer_list_read(struct consumer_list *list, struct api *api, const char *region,
                        const char *stream);
/* Look a consumer up in a list that was read. With YES, *info is its CONSUMER.INFO. NO_RESPONSE
 * means that the list does not show whether it exists. */
enum step_check consumer_list_find(const struct consumer_list *list, const char *name,
                                   struct json_span *info);
void consumer_list_end(struct consumer_list *list);

/* For consumers that are created on one stream. Begin with CONSUMER_LISTS_UNREAD. */
struct consumer_lists {
    struct consumer_list own, interim;
    pthread_mutex_t mutex; /* guards `stream` until it is read */
    bool has_stream;
    struct api_reply stream;
    /* A reader of a stream takes one of its max_consumers for a moment. So a consumer that was refused
     * beside a reader tries again while it holds `turn` alone. */
    atomic_bool has_readers;
    pthread_rwlock_t turn;
};
#define CONSUMER_LISTS_UNREAD                                                                      \
    {.own = CONSUMER_LIST_UNREAD,                                                                  \
     .interim = CONSUMER_LIST_UNREAD,                                                              \
     .mutex = PTHREAD_MUTEX_INITIALIZER,                                                           \
     .turn = PTHREAD_RWLOCK_INITIALIZER}

/* The STREAM.INFO of the step's stream; an empty span if it did not respond. */
struct json_span consumer_lists_stream(struct consumer_lists *lists, struct step_ctx *ctx);
/* The list of this stream in the step's region: the step's own stream, or its interim stream. */
const struct consumer_list *consumer_lists_of(struct consumer_lists *lists,
                                              const struct step_ctx *ctx, const char *stream);
/* Read one of the parts that the step will need, so that threads can read all in one round trip. */
#define CONSUMER_LISTS_PARTS 3
void consumer_lists_prefetch(struct consumer_lists *lists, struct step_ctx *ctx, size_t part);
void consumer_lists_end(struct consumer_lists *lists);

#endif
