/*
 * step_purge.c - PURGE: remove the jobs that a work queue's consumer had finished on the origin.
 *
 * Rules: only messages that came from the origin are purged. If the stream no longer shows which
 *        those are, all stay, and are delivered again.
 * Facts: a purge with a filter and the sequence 1 removes every message of that filter.
 * See:   core/plan/plan_takeover.c; tests/integration/domains/failover.py
 */
#include <inttypes.h>
#include <stdio.h>

#include "farshore/actions/pair_store.h"
#include "farshore/base/text.h"
#include "farshore/core/json_out.h"
#include "farshore/core/move.h"
#include "step.h"

#define NO_MESSAGE 10037

/* The last sequence that came from the origin; 0 if unknown. */
static uint64_t boundary_of(struct step_ctx *ctx, struct json_span info)
{
    struct json_span config = json_get(info, "config");
    struct promoted record;
    if (move_is_half_restored(config)) {
        return json_u64(info, "state.last_seq");
    }
    return config.length > 0 && !json_has(config, "mirror") &&
                   pair_store_find_promotion(ctx->api, ctx->step->region, info, &record, NULL) ==
                       ST_OK
               ? record.seq
               : 0;
}

/* The sequence of the first message that matches the step's filter; UINT64_MAX if none does. */
static enum step_check query_first(struct step_ctx *ctx, uint64_t *out)
{
    char subject[STEP_SUBJECT_BYTES];
    struct api_reply reply = {0};
    struct strbuf body;
    strbuf_init(&body, alloc_heap());
    struct json_out json = json_out_object(&body);
    json_uint(&json, "seq", 1);
    json_raw_span(&json, "next_by_subj", json_get(json_span_text(ctx->body), "filter"));
    json_close(&json, '}');
    (void)snprintf(subject, sizeof(subject), "$JS.API.STREAM.MSG.GET.%s", ctx->step->stream);
    enum step_check checked =
        body.has_failed ? STEP_CHECK_NO_RESPONSE : step_query(ctx, subject, body.text, &reply);
    bool is_known = checked == STEP_CHECK_YES || reply.code == NO_MESSAGE;
    *out = checked == STEP_CHECK_YES ? json_u64(json_span_buf(&reply.body), "message.seq")
                                     : UINT64_MAX;
    api_reply_end(&reply);
    strbuf_destroy(&body);
    return is_known ? STEP_CHECK_YES : STEP_CHECK_NO_RESPONSE;
}

static enum step_check check_purged(struct step_ctx *ctx)
{
    struct api_reply reply = {0};
    uint64_t kept = json_u64(json_span_text(ctx->body), "seq"), first = 0;
    enum step_check checked = step_query_stream(ctx, ctx->step->stream, &reply);
    uint64_t boundary = boundary_of(ctx, json_span_buf(&reply.body));
    api_reply_end(&reply);
    if (checked != STEP_CHECK_YES) {
        return STEP_CHECK_NO_RESPONSE;
    }
    if (kept <= 1 || kept - 1 > boundary) {
        text_copy(ctx->text, sizeof(ctx->text),
                  kept <= 1 ? "the consumer had finished no job"
                            : "NOTHING IS PURGED, because the stream does not show which jobs came "
                              "from its origin: finished ones are delivered again");
        return STEP_CHECK_YES;
    }
    if (query_first(ctx, &first) != STEP_CHECK_YES) {
        return STEP_CHECK_NO_RESPONSE;
    }
    (void)snprintf(ctx->text, sizeof(ctx->text), "the jobs up to message %" PRIu64 " %s", kept - 1,
                   first >= kept ? "are purged" : "are still there");
    return first >= kept ? STEP_CHECK_YES : STEP_CHECK_NO;
}

const struct step_ops step_ops_purge = {
    .check = check_purged, .timeout_ns = 20 * NS_PER_S, .drops = DROP_NAMED};
