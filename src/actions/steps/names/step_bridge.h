/*
 * step_bridge.h - what the steps of a bridge share with each other, and with the copy that they serve.
 */
#ifndef FARSHORE_ACTIONS_STEP_BRIDGE_H
#define FARSHORE_ACTIONS_STEP_BRIDGE_H

#include "actions/client/stream_bridge.h"
#include "actions/steps/step.h"

/* The description of a consumer on the interim stream. */
#define BRIDGE_MARK "farshore: serves its clients while their stream is copied"

/* One consumer's part of a step. Those of a stream run side by side. */
struct bridge_task {
    struct step_ctx ctx; /* a copy of the step's */
    struct stream_bridge *bridge;
    struct json_span row; /* of the move record */
    char name[STREAM_NAME_BYTES];
    struct api_reply reply;
    enum fs_status status;
    struct err err;
    bool is_bridged;
    uint64_t unacked; /* at the hand-over */
};

struct bridge_tasks {
    struct bridge_task *rows;
    size_t count;
};

/* Run `work` for each consumer in the step's PLAN_BRIDGED. The caller frees out->rows. */
enum fs_status bridge_run_tasks(struct step_ctx *ctx, struct stream_bridge *bridge,
                                enum fs_status (*work)(struct bridge_task *task),
                                struct bridge_tasks *out, struct err *err);

/* Read the consumer's CONSUMER.INFO on that stream into task->reply. NO if it does not exist. */
enum step_check bridge_query(struct bridge_task *task, const char *stream);

/* Send a request, such as JS_CONSUMER_RESET, for the consumer on that stream. See task->reply. */
enum fs_status bridge_send(struct bridge_task *task, const char *prefix, const char *stream,
                           const char *body);

/* May an earlier process have begun the bridge, or the copy? */
bool bridge_may_exist(const struct step_ctx *ctx);

/* ---- for CLONE ---- */

/* Must this consumer of the step's stream be created paused? */
bool bridge_pauses(const struct step_ctx *ctx, const char *consumer);

#endif
