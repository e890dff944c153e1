/*
 * marker_pause.h - pause the consumers that would deliver a marker, while a stream holds one.
 */
#ifndef FARSHORE_ACTIONS_MARKER_PAUSE_H
#define FARSHORE_ACTIONS_MARKER_PAUSE_H

#include "actions/steps/step.h"

#define MARKER_PAUSE_BRIEF_NS (30 * NS_PER_S) /* for a step that a later plan may lack */
/* The year 2201: after a kill, the consumers stay paused until a run continues. */
#define MARKER_PAUSE_LASTING_MS INT64_C(7289654400000)

struct marker_pause {
    const char *region, *stream;
    const char *subject; /* under which the stream stores the markers */
    int64_t until_ms;    /* UTC; it identifies this pause */
    /* May be NULL. The consumers as they were just listed, which saves the next call a round trip; else empty. */
    struct strbuf *listed;
};

/* For a request that has failed: ST_TIMEOUT if another attempt may work, else ST_REFUSED. */
static inline enum fs_status marker_failure_of(const struct api_reply *reply)
{
    bool may_pass = reply->outcome != OUTCOME_REFUSED || reply->code == JS_ERR_NO_META_LEADER ||
                    (reply->is_unsent && !reply->is_denied);
    return may_pass ? ST_TIMEOUT : ST_REFUSED;
}

/* True if the filters of the consumer with this CONSUMER.INFO include the subject. */
bool marker_is_for(struct json_span info, const char *subject);

/* Fill pause->listed, if all consumers respond. */
void marker_pause_list(struct step_ctx *ctx, const struct marker_pause *pause);

/* Returns  ST_OK; ST_REFUSED if a consumer cannot be paused, as before 2.11; ST_TIMEOUT. */
enum fs_status marker_pause_begin(struct step_ctx *ctx, const struct marker_pause *pause,
                                  struct err *err);

#define MARKER_UNPAUSED "; A CONSUMER THAT WAS CREATED MEANWHILE MAY HAVE GOT EMPTY MESSAGES"

/*
 * Resume the consumers that are paused until that time, by whichever process. Returns the same.
 *
 * has_unpaused  may be NULL. Set if a consumer that would deliver markers was not paused. Refusing new consumers
 *               instead would end the loops of many clients, also of those whose filter excludes the markers.
 */
enum fs_status marker_pause_end(struct step_ctx *ctx, const struct marker_pause *pause,
                                bool *has_unpaused, struct err *err);

#endif
