/*
 * upkeep_impl.h - what the commands of farshore/actions/upkeep.h share.
 */
#ifndef FARSHORE_ACTIONS_UPKEEP_IMPL_H
#define FARSHORE_ACTIONS_UPKEEP_IMPL_H

#include "farshore/actions/run_copy.h"
#include "farshore/actions/upkeep.h"

/* Zero-initialise. */
struct upkeep_hold {
    struct api_right right;
    struct run_copy *copy;
};

/* Take the lock, and begin a journal with this one step. Call upkeep_release() in any case. */
enum fs_status upkeep_hold(const struct upkeep *upkeep, const struct plan_step *step,
                           struct upkeep_hold *out, struct err *err);
void upkeep_release(struct upkeep_hold *hold, bool is_done, const char *text);

struct listed_stream {
    char name[STREAM_NAME_BYTES];
    char *info; /* as in STREAM.INFO */
};

/* The streams of an account that respond, sorted by name. Zero-initialise. */
struct stream_list {
    struct listed_stream *rows;
    size_t count;
    bool lacks_lock; /* a lock stream does not respond, as in an outage */
};

/* Call upkeep_list_end() in any case. */
enum fs_status upkeep_list(struct api *api, const char *region, struct stream_list *out,
                           struct err *err);
void upkeep_list_end(struct stream_list *list);

/* Missing if the list lacks the stream. */
struct json_span upkeep_list_find(const struct stream_list *list, const char *name);

/* STREAM.INFO. *info is missing if the meta leader knows no such stream. ST_TIMEOUT: that is unknown. */
enum fs_status upkeep_read(struct api *api, const char *region, const char *stream,
                           struct api_reply *reply, struct json_span *info, struct err *err);

#endif
