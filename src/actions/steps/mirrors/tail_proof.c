/*
 * tail_proof.c - see tail_proof.h.
 *
 * Facts: each message of a tail mirror has its sequence in the origin in a header, and is no older
 *        than the original. Consumers and limits never lower the origin's last sequence.
 */
#include "tail_proof.h"

#include <inttypes.h>

#include "actions/streams/stored_message.h"
#include "farshore/base/duration.h"
#include "farshore/core/formats/tail_mirror.h"

#define SKEW_NS (10 * NS_PER_S) /* between the clocks of two servers */

/* The tail mirror's last message, or its first if that was deleted, under its origin's sequence. */
static enum fs_status query_sourced(struct step_ctx *ctx, const struct stream_state *tail,
                                    struct stored_message *out, struct err *err)
{
    const struct plan_step *step = ctx->step;
    API_REPLY(reply);
    enum fs_status status = stored_message_query(ctx->api, step->region, step->stream,
                                                 tail->last_seq, &reply, out, err);
    if (status == ST_END) {
        status = stored_message_query(ctx->api, step->region, step->stream, tail->first_seq, &reply,
                                      out, err);
    }
    bool has_headers = status == ST_OK && out->headers != NULL;
    *out = (struct stored_message){
        .seq = has_headers ? step_source_of(out->headers, out->header_bytes) : 0,
        .at_ns = out->at_ns};
    return status == ST_END ? ST_OK : status;
}

/* Has the origin reached the message's sequence, and stored no younger message under it? */
static enum step_check check_origin(struct step_ctx *ctx, const char *origin,
                                    const struct stored_message *sourced)
{
    struct stream_state state = {0};
    struct stored_message own = {0};
    API_REPLY(reply);
    struct err err = {0};
    TRY_CHECK(step_query_state(ctx, origin, &state));
    if (state.last_seq < sourced->seq) {
        return STEP_CHECK_NO;
    }
    enum fs_status status =
        stored_message_query(ctx->api, ctx->step->region, origin, sourced->seq, &reply, &own, &err);
    if (status != ST_OK && status != ST_END) {
        return step_report(ctx, STEP_CHECK_NO_RESPONSE, "%s", err.text);
    }
    return step_check_of(status == ST_END || own.seq != sourced->seq ||
                         own.at_ns - SKEW_NS <= sourced->at_ns);
}

enum fs_status tail_prove_copy(struct step_ctx *ctx, const struct stream_state *tail,
                               struct err *err)
{
    const char *origin = tail_mirror_origin(ctx->step->stream);
    struct stored_message sourced = {0};
    if (tail->messages > 0) {
        TRY(query_sourced(ctx, tail, &sourced, err));
    }
    if (sourced.seq == 0) {
        return ST_OK;
    }
    enum step_check checked = check_origin(ctx, origin, &sourced);
    return checked != STEP_CHECK_NO
               ? step_require(ctx, checked, err)
               : err_set(err, ST_REFUSED,
                         "%.120s is not deleted: it may have the only copy of its %" PRIu64
                         " messages, because %.120s has lost message %" PRIu64
                         ". Save it with `nats stream backup`, delete it yourself, and plan again",
                         ctx->step->stream, tail->messages, origin, sourced.seq);
}
