/*
 * step_purge.c - PURGE: remove the jobs that a work queue's consumer had finished on the origin.
 *
 * Rules: only messages that came from the origin are purged. If the stream no longer shows which
 *        those are, all stay, and are delivered again.
 * Facts: a purge with a filter and the sequence 1 removes every message of that filter.
 * See:   core/plan/domains/plan_takeover.c; tests/integration/domains/failover.py
 */
#include <inttypes.h>

#include "actions/steps/step.h"
#include "farshore/actions/pair_store.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/util/small_json.h"

/* The last sequence that came from the origin; 0 if unknown. */
static uint64_t boundary_of(struct step_ctx *ctx, const struct api_reply *reply)
{
    const struct stream_info info = step_info_of(reply);
    struct promoted record;
    if (info.config.is_half_restored) {
        return info.state.last_seq;
    }
    if (!info.has_config || info.config.is_mirror) {
        return 0;
    }
    enum fs_status status =
        pair_store_find_promotion(ctx->api, ctx->step->region, info.raw, &record, NULL);
    return status == ST_OK ? record.seq : 0;
}

/* The sequence of the first message that matches the step's filter; UINT64_MAX if none does. */
static enum step_check query_first(struct step_ctx *ctx, uint64_t *out)
{
    const char *subject = JS_SUBJECT(JS_MSG_GET, ctx->step->stream);
    API_REPLY(reply);
    TEXT_BUF(body);
    JSON_PUT(&body, JSON_UINT("seq", 1),
             JSON_SPAN("next_by_subj", json_get(step_body(ctx), "filter")));
    enum step_check checked =
        body.has_failed ? STEP_CHECK_NO_RESPONSE : step_query(ctx, subject, body.text, &reply);
    bool is_known = checked == STEP_CHECK_YES || reply.code == JS_ERR_NO_MESSAGE;
    *out = checked == STEP_CHECK_YES ? json_u64(json_span_buf(&reply.body), "message.seq")
                                     : UINT64_MAX;
    return is_known ? STEP_CHECK_YES : STEP_CHECK_NO_RESPONSE;
}

static enum step_check check_purged(struct step_ctx *ctx)
{
    API_REPLY(reply);
    uint64_t kept = json_u64(step_body(ctx), "seq"), first = 0;
    enum step_check checked = step_query_stream(ctx, ctx->step->stream, &reply);
    uint64_t boundary = boundary_of(ctx, &reply);
    if (checked != STEP_CHECK_YES) {
        return STEP_CHECK_NO_RESPONSE;
    }
    if (kept <= 1) {
        return step_report(ctx, STEP_CHECK_YES, "the consumer had finished no job");
    }
    if (kept - 1 > boundary) {
        return step_report(ctx, STEP_CHECK_YES,
                           "NOTHING IS PURGED, because the stream does not show which jobs came "
                           "from its origin: finished ones are delivered again");
    }
    if (query_first(ctx, &first) != STEP_CHECK_YES) {
        return STEP_CHECK_NO_RESPONSE;
    }
    return step_report(ctx, step_check_of(first >= kept), "the jobs up to message %" PRIu64 " %s",
                       kept - 1, first >= kept ? "are purged" : "are still there");
}

/* The purge ends at jobs that the origin's consumer had finished, so it removes no open one. A run
 * that dies before it leaves them in the stream, and the resume purges them. */
const struct step_ops step_ops_purge = {
    .check = check_purged, .timeout_ns = 20 * NS_PER_S, .drops = DROP_NAMED};
