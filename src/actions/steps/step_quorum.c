/*
 * step_quorum.c - the meta leader's view of its group, and PROVE: the proof that the group can commit.
 */
#include <stdio.h>

#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/rehearsal.h"
#include "step.h"

#define ALIVE_NS (3 * NS_PER_S) /* peers contact the leader every second */
#define LEADER_WAIT_NS (2 * NS_PER_S)

struct json_span step_query_meta(struct step_ctx *ctx, struct api_reply *reply)
{
    const struct api_request request = {.region = ctx->step->region,
                                        .is_system = true,
                                        .subject = SYS_PING_JSZ,
                                        .body = "{\"leader_only\":true}",
                                        .wait_ns = LEADER_WAIT_NS};
    bool is_read = api_read(ctx->api, &request, reply, NULL) == ST_OK;
    struct json_span meta =
        is_read ? json_get(json_span_buf(&reply->body), "data.meta_cluster") : json_span(NULL, 0);
    return json_has(meta, "replicas") || json_u64(meta, "cluster_size") == 1 ? meta
                                                                             : json_span(NULL, 0);
}

bool step_is_peer_alive(struct json_span peer)
{
    uint64_t active_ns = json_u64(peer, "active");
    return active_ns > 0 && active_ns < (uint64_t)ALIVE_NS;
}

static enum fs_status prove(void *context, struct api_share, struct api_reply *reply,
                            struct err *err)
{
    struct step_ctx *ctx = context;
    const struct plan_step *proof = ctx->proof;
    struct api_right right = ctx->right;
    enum step_check checked = step_query_stream(ctx, proof->stream, reply);
    struct json_span found = step_info_of(reply).config.raw;
    if (checked != STEP_CHECK_YES || found.length == 0) {
        return err_set(err, checked == STEP_CHECK_NO_RESPONSE ? ST_TIMEOUT : ST_REFUSED,
                       "cannot read the config of %s: %.300s", proof->stream, ctx->text);
    }
    TEXT_BUF(config);
    TEXT_BUF(body);
    strbuf_put_bytes(&config, found.text, found.length);
    const struct plan_value value = {"config", config.text};
    TRY(plan_fill(proof->body, &value, 1, NULL, 0, &body, err));
    const struct api_request request = {
        .region = proof->region, .subject = proof->subject, .body = body.text};
    right.step = proof->id;
    TRY(api_change(ctx->api, &right, &request, reply, err));
    if (reply->outcome != OUTCOME_OK) {
        reply->is_unsent = true; /* the request after the proof is not sent */
        reply->outcome = OUTCOME_REFUSED;
        (void)err_set(err, ST_REFUSED, "%s", reply->text);
        (void)snprintf(
            reply->text, sizeof(reply->text),
            "the meta group did not acknowledge the quorum check, so nothing was sent: %.300s",
            err != NULL ? err->text : "");
    }
    return ST_OK;
}

/* The lock's bucket is in the account of the first login, whichever account the step is in. A
 * rehearsal updates its own stream instead, which needs the subjects that CONFIGURE declares.
 * Steps that need the proof at the same time share one. */
enum fs_status step_prove(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    const struct plan_step *proof = ctx->proof;
    struct api *own = ctx->api;
    if (proof == NULL) {
        return err_set(err, ST_INVALID, "the plan has no quorum check before %s", ctx->step->id);
    }
    const struct api_request key = {.region = proof->region, .subject = proof->subject};
    ctx->api = rehearsal_hides(proof->stream) ? api_for_step(own, DO_CONFIGURE) : api_home(own);
    enum fs_status status = api_share(
        ctx->api, &(struct api_work){.key = &key, .run = prove, .context = ctx}, reply, err);
    ctx->api = own;
    return status;
}

const struct step_ops step_ops_prove = {.execute = step_prove, .render = step_fill_later};
