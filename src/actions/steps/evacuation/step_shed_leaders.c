/*
 * step_shed_leaders.c - SHED_LEADERS: move the leaders of an origin and its consumers off a slow server.
 *
 * Why:   a slow leader can be minutes behind its own followers, and the mirror copies from the leader.
 * How:   the server is the one that does not list its streams in time. RELIEVE does the rest.
 * Rules: the step never fails, because the drain does not depend on it.
 * See:   actions/steps/mirrors/step_relieve.c; core/plan/promotion/plan_evacuate.c
 */
#include "farshore/core/util/small_json.h"
#include "origin_replicas.h"

static bool relieve(const struct step_ctx *ctx, const struct origin_replicas *replicas,
                    const char *subject)
{
    const struct step_ops *ops = step_ops_of(DO_RELIEVE);
    API_REPLY(reply);
    TEXT_BUF(name);
    strbuf_put_json(&name, replicas->late);
    struct plan_step step = *ctx->step;
    step.kind = DO_RELIEVE;
    step.subject = subject;
    step.values[0] = (struct plan_value){PLAN_RELIEVED, name.text};
    step.value_count = 1;
    const char *body =
        JSON_BODY(JSON_NESTED("placement", JSON_TEXT("preferred", replicas->successor)));
    AUTO(step_end) struct step_ctx own = *ctx;
    own.body = replicas->successor[0] != '\0' ? body : NULL;
    own.step = &step;
    own.api = api_for_step(ctx->api, DO_RELIEVE);
    return step_begin(&own, NULL) == ST_OK &&
           (ops->check(&own) == STEP_CHECK_YES ||
            (ops->execute(&own, &reply, NULL) == ST_OK && reply.is_confirmed));
}

static enum fs_status execute_shed(struct step_ctx *ctx, struct api_reply *reply, struct err *)
{
    const char *stream = ctx->step->stream;
    struct origin_replicas replicas = {0};
    if (origin_query_replicas(ctx, &replicas) != STEP_CHECK_YES || replicas.late[0] == '\0' ||
        !replicas.is_quorum) {
        return step_done(reply, "no leader has to move");
    }
    bool has_moved =
        replicas.has_leader || relieve(ctx, &replicas, JS_SUBJECT(JS_STREAM_STEPDOWN, stream));
    has_moved = relieve(ctx, &replicas, JS_SUBJECT(JS_CONSUMER_STEPDOWN, stream, "*")) && has_moved;
    return step_done(reply, "%.200s is slow, and %s", replicas.late,
                     has_moved ? "leads neither the stream nor a consumer"
                               : "may still be a leader");
}

const struct step_ops step_ops_shed_leaders = {.execute = execute_shed};
