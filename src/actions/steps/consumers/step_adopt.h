/*
 * step_adopt.h - what ADOPT shares with the creation of preset consumers.
 */
#ifndef FARSHORE_ACTIONS_STEP_ADOPT_H
#define FARSHORE_ACTIONS_STEP_ADOPT_H

#include "actions/steps/step.h"
#include "farshore/base/number.h"
#include "farshore/core/util/edit.h"

#define PRESET_MARK "farshore: waiting for its stream's messages"
#define CLOSING_EDITS 4

struct adoption {
    struct step_ctx *ctx;
    char interim[STREAM_NAME_BYTES];
    const char *name;
    struct json_span config;
    struct json_span start;    /* PLAN_START, if the floor of 0 is not where it started */
    uint64_t floor;            /* the consumer's ack floor */
    uint64_t given_up_from;    /* HOLES_GIVEN_UP_FROM, or 0 */
    struct stream_state state; /* of the new stream */
    bool is_queue, is_in_memory;
    bool is_parked;   /* the stream has no subjects yet, so no message arrives meanwhile */
    bool replaces;    /* the stream has max_msgs_per_subject */
    bool is_open;     /* its clients may be pulling, so it must not be deleted */
    bool is_unlisted; /* a list lacked it, so the servers must refuse the request if it exists */
    bool
        has_own_start; /* `config` is that of a client's consumer, whose start time proves nothing */
    bool is_listed;    /* the plan has no ack floor for it: it was found on the interim stream */
    bool may_reuse;    /* sequences may be reused: the newest messages may have expired uncopied */
    struct api_reply *reply;
    struct err *err;
};

/* Send a request, such as JS_STREAM_PURGE, for the step's stream. */
enum fs_status adopt_send_to_stream(struct step_ctx *ctx, const char *prefix, const char *body,
                                    struct api_reply *reply, struct err *err);
/* List the edits that close the consumer to its clients. Returns their number. */
size_t adopt_list_closing(const struct adoption *adoption, const char *mark,
                          char expires[NUMBER_TEXT_BYTES], struct edit out[CLOSING_EDITS]);
/* Correct the recorded floor by what the interim stream, and its consumer of that name, show. */
enum fs_status adopt_find_floor(struct adoption *adoption, bool is_of_mirror);
/* True if the CONSUMER.INFO is that of a consumer which an interrupted run has left closed to its clients. */
bool adopt_is_left_closed(struct json_span info);
/* Move the step's consumer, which a client has created with this config, to the floor. The reply's text
 * is the step's result. */
enum fs_status adopt_existing(struct step_ctx *ctx, struct json_span config, uint64_t floor,
                              struct api_reply *reply, struct err *err);
/* The number of consumers in the PLAN_PRESETS of the step. */
uint64_t adopt_count_presets(const struct step_ctx *ctx);
/* Purge a work queue's jobs up to the floor, unless those that are left were given up. */
enum fs_status adopt_purge_finished(const struct adoption *adoption);

#endif
