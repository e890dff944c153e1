/*
 * step_kube.c - the operations of all Kubernetes steps: read the object, and change it through the gate.
 *
 * Rules: a patch carries the resourceVersion that was read, and a Restore has a fixed name. So a request that is
 *        sent again after an unknown outcome cannot take effect twice.
 * See:   step_kube.h; tests/integration/kubernetes/steps.py
 */
#include "step_kube.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "actions/client/api_impl.h"
#include "farshore/actions/run.h"
#include "farshore/base/clock.h"
#include "farshore/base/text.h"
#include "farshore/core/util/json_out.h"
#include "farshore/net/kube.h"

#define MARKER_VALUE "before_refresh" /* in the journal: kube_goal.marker */
#define TOKEN_VALUE "token"           /* in the journal, unless it is the id of the run */
#define PODS_FIRST_NS NS_PER_S        /* most waits are over by then, and need no explanation */
#define PODS_AGAIN_NS (5 * NS_PER_S)

bool step_kube_begin(struct step_ctx *ctx)
{
    const struct run_kubernetes *kubernetes = &ctx->options->kubernetes;
    const struct run_cluster *cluster = NULL;
    struct kube_step step;
    if (step_kube_of(ctx)->client != NULL) {
        return true;
    }
    for (size_t i = 0; i < kubernetes->cluster_count; i++) {
        if (text_equal(kubernetes->clusters[i].region, ctx->step->region)) {
            cluster = &kubernetes->clusters[i];
        }
    }
    if (!kube_step_read(ctx->step, &step)) {
        step_note(ctx, "the step names no valid Kubernetes object");
        return false;
    }
    if (cluster == NULL || cluster->client == NULL) {
        step_note(ctx, "cannot load the operator's context: %.400s",
                  cluster != NULL ? cluster->error.text
                                  : "kubernetes.clusters has no entry for the region");
        return false;
    }
    *step_kube_of(ctx) =
        (struct step_kube){.step = step, .client = cluster->client, .since_ns = clock_mono_ns()};
    if (!json_get_text(json_span_text(step_own_value(ctx, TOKEN_VALUE)), "",
                       step_kube_of(ctx)->token, sizeof(step_kube_of(ctx)->token))) {
        text_copy(step_kube_of(ctx)->token, sizeof(step_kube_of(ctx)->token), kubernetes->run);
    }
    return true;
}

/* External Secrets ignores an annotation value it has seen, so a repeat needs a new token. */
void step_kube_renew_token(struct step_ctx *ctx)
{
    (void)snprintf(step_kube_of(ctx)->token, sizeof(step_kube_of(ctx)->token), "%.64s.%" PRId64,
                   ctx->options->kubernetes.run, clock_wall_ns());
}

/* ---- responses ---- */

static enum kube_setback setback_of(const struct kube_response *response)
{
    switch (response->outcome) {
    case KUBE_OK:
        return KUBE_SETBACK_NONE;
    case KUBE_NOT_SENT:
    case KUBE_NO_RESPONSE:
    case KUBE_SERVER_ERROR:
        return KUBE_SETBACK_UNAVAILABLE;
    case KUBE_REJECTED:
        break;
    }
    if (response->status == 409) {
        return KUBE_SETBACK_CONFLICT;
    }
    return response->status == 429 ? KUBE_SETBACK_THROTTLED : KUBE_SETBACK_FINAL;
}

/* Record a failed response. The remedy comes first, because the text may be truncated. */
static void take_setback(struct step_kube *kube, const struct kube_response *response,
                         char text[ERR_TEXT_BYTES])
{
    const char *context = kube_context(kube->client);
    kube->setback = setback_of(response);
    kube->retry_after_ns = response->retry_after_ns;
    if (response->status == 401) {
        (void)snprintf(text, ERR_TEXT_BYTES,
                       "the API server rejected the credentials of the context %.100s (HTTP 401). "
                       "Renew them, and try again",
                       context);
    } else if (response->status == 403) {
        (void)snprintf(text, ERR_TEXT_BYTES,
                       "the context %.100s is not allowed to do this: grant it the roles that "
                       "`farshore config rbac` prints (%.280s)",
                       context, response->message);
    } else {
        (void)snprintf(text, ERR_TEXT_BYTES, "the API server %.100s: %s", kube_server(kube->client),
                       response->message);
    }
    (void)text_drop_partial(text);
}

static void get(const struct step_ctx *ctx, const char *path, struct kube_response *response)
{
    const struct kube_request request = {.method = KUBE_GET,
                                         .path = path,
                                         .timeout_ns = ctx->options->kubernetes.timeout_ns,
                                         .is_stopping = ctx->is_stopping};
    (void)kube_call(step_kube_of(ctx)->client, &request, response);
}

/* ---- reading ---- */

static void update_cause(struct step_ctx *ctx, struct json_span workload)
{
    struct step_kube *kube = step_kube_of(ctx);
    AUTO(kube_response_end) struct kube_response response = {0};
    TEXT_BUF(path);
    if (kube_pods_put_path(&kube->step, workload, &path)) {
        get(ctx, path.text, &response);
        if (response.outcome == KUBE_OK) {
            kube_pods_explain(json_span_buf(&response.body), kube->cause);
        } else {
            (void)snprintf(kube->cause, sizeof(kube->cause), "cannot list its pods: %.200s",
                           response.message);
            (void)text_drop_partial(kube->cause);
        }
    }
}

static void explain_wait(struct step_ctx *ctx, struct json_span workload)
{
    struct step_kube *kube = step_kube_of(ctx);
    if (kube->pods_due_ns == 0) {
        kube->pods_due_ns = clock_mono_ns() + PODS_FIRST_NS;
    } else if (clock_mono_ns() >= kube->pods_due_ns) {
        update_cause(ctx, workload);
        kube->pods_due_ns = clock_mono_ns() + PODS_AGAIN_NS;
    }
    if (kube->cause[0] != '\0') {
        step_append(ctx, "; %s", kube->cause);
        (void)text_drop_partial(ctx->text);
    }
}

static enum step_check evaluate(struct step_ctx *ctx, const struct kube_response *response)
{
    struct step_kube *kube = step_kube_of(ctx);
    char marker[KUBE_VERSION_BYTES];
    bool has_marker = json_get_text(json_span_text(step_own_value(ctx, MARKER_VALUE)), "", marker,
                                    sizeof(marker));
    const struct kube_history history = {.token = kube->token,
                                         .marker = has_marker ? marker : NULL,
                                         .has_sent = kube->has_sent,
                                         .is_accepted = kube->is_accepted,
                                         .waited_ns = clock_mono_ns() - kube->since_ns};
    /* A proxy's page for an unknown path has no reason, and says nothing about the object. */
    if (response->status == 404 && strcmp(response->reason, "NotFound") == 0) {
        kube_goal_of_missing(&kube->step, &kube->goal);
    } else if (response->outcome != KUBE_OK) {
        take_setback(kube, response, ctx->text);
        return STEP_CHECK_NO_RESPONSE;
    } else if (!kube_goal_read(&kube->step, &history, json_span_buf(&response->body),
                               &kube->goal)) {
        kube->setback = KUBE_SETBACK_UNAVAILABLE;
        return step_report(
            ctx, STEP_CHECK_NO_RESPONSE,
            "the response of the API server %.100s is not the object that was requested",
            kube_server(kube->client));
    }
    step_note(ctx, "%s", kube->goal.text);
    ctx->progress = kube->goal.progress > ctx->progress ? kube->goal.progress : ctx->progress;
    if (kube->step.kind == DO_KUBE_READY && kube->goal.state == KUBE_GOAL_PENDING) {
        explain_wait(ctx, json_span_buf(&response->body));
    }
    return step_check_of(kube->goal.state == KUBE_GOAL_REACHED);
}

static void get_object(const struct step_ctx *ctx, const struct kube_step *step,
                       struct kube_response *response)
{
    TEXT_BUF(path);
    kube_step_put_path(step, &path);
    if (path.has_failed) {
        response->outcome = KUBE_NOT_SENT;
        text_copy(response->message, sizeof(response->message), "out of memory");
    } else {
        get(ctx, path.text, response);
    }
}

/* Plans name the API version v1, which External Secrets serves only since 0.16. */
static void try_beta_version(struct step_ctx *ctx, struct kube_response *response)
{
    struct kube_step beta = step_kube_of(ctx)->step;
    struct kube_response second = {0};
    text_copy(beta.api, sizeof(beta.api), "external-secrets.io/v1beta1");
    get_object(ctx, &beta, &second);
    if (second.outcome == KUBE_OK) {
        step_kube_of(ctx)->step = beta;
    }
    if (second.status != 404 || second.reason[0] != '\0') {
        kube_response_end(response);
        *response = second;
    } else {
        kube_response_end(&second);
    }
}

static enum step_check check(struct step_ctx *ctx)
{
    struct kube_response response = {0};
    if (!step_kube_begin(ctx)) {
        return STEP_CHECK_NO_RESPONSE;
    }
    step_kube_of(ctx)->setback = KUBE_SETBACK_NONE;
    step_kube_of(ctx)->retry_after_ns = 0;
    get_object(ctx, &step_kube_of(ctx)->step, &response);
    if (response.status == 404 && ctx->step->kind == DO_KUBE_REFRESH) {
        try_beta_version(ctx, &response);
    }
    enum step_check checked = evaluate(ctx, &response);
    kube_response_end(&response);
    return checked;
}

/* ---- changing ---- */

struct change {
    struct step_kube *kube;
    struct kube_request request;
};

static enum fs_status send_change(void *context, struct api_reply *reply, struct err *)
{
    struct change *change = context;
    AUTO(kube_response_end) struct kube_response response = {0};
    enum kube_outcome outcome = kube_call(change->kube->client, &change->request, &response);
    reply->is_unsent = outcome == KUBE_NOT_SENT;
    reply->outcome = OUTCOME_OK;
    reply->status = response.status;
    reply->took_ns = response.elapsed_ns;
    if (outcome != KUBE_OK) {
        bool has_no_effect = outcome == KUBE_REJECTED || reply->is_unsent;
        reply->outcome = has_no_effect ? OUTCOME_REFUSED : OUTCOME_UNKNOWN;
        take_setback(change->kube, &response, reply->text);
    }
    change->kube->has_sent = change->kube->has_sent || reply->outcome != OUTCOME_REFUSED;
    change->kube->is_accepted = outcome == KUBE_OK;
    change->kube->since_ns = clock_mono_ns();
    return ST_OK;
}

static enum fs_status journal_text(struct step_ctx *ctx, const char *name, const char *text,
                                   struct err *err)
{
    struct strbuf json;
    strbuf_init(&json, alloc_heap());
    struct json_out out = json_out(&json);
    json_text(&out, NULL, text);
    return step_keep_built(ctx, name, &json, err);
}

/* The patch is conditional, so this is the marker at the moment when the request takes effect. */
static enum fs_status journal_marker(struct step_ctx *ctx, struct err *err)
{
    const struct step_kube *kube = step_kube_of(ctx);
    TRY(journal_text(ctx, MARKER_VALUE, kube->goal.marker, err));
    return !text_equal(kube->token, ctx->options->kubernetes.run)
               ? journal_text(ctx, TOKEN_VALUE, kube->token, err)
               : ST_OK;
}

static enum fs_status execute(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    struct step_kube *kube = step_kube_of(ctx);
    TEXT_BUF(path);
    TEXT_BUF(body);
    TEXT_BUF(subject);
    const char *method = kube_goal_put_request(&kube->step, &kube->goal, kube->token,
                                               ctx->options->operator_, &path, &body);
    strbuf_printf(&subject, "%s %s", method, path.text);
    struct change change = {
        .kube = kube,
        .request = {.method = strcmp(method, "POST") == 0 ? KUBE_POST : KUBE_PATCH,
                    .path = path.text,
                    .body = body.text,
                    .timeout_ns = ctx->options->kubernetes.timeout_ns}};
    const struct api_passing passing = {.region = ctx->step->region,
                                        .subject = subject.text,
                                        .body = body.text,
                                        .send = send_change,
                                        .context = &change};
    if (path.has_failed || body.has_failed || subject.has_failed) {
        return err_no_memory(err);
    } else if (kube->step.kind == DO_KUBE_REFRESH) {
        TRY(journal_marker(ctx, err));
    }
    return api_pass(&ctx->right, &passing, reply, err);
}

#define KUBE_OPS(id, send)                                                                         \
    const struct step_ops step_ops_##id = {.check = check,                                         \
                                           .execute = (send),                                      \
                                           .render = step_fill_later,                              \
                                           .state_bytes = sizeof(struct step_kube),                \
                                           .is_interruptible = true}

KUBE_OPS(kube_freeze, execute);
KUBE_OPS(kube_unfreeze, execute);
KUBE_OPS(kube_read_only, execute);
KUBE_OPS(kube_restore, execute);
KUBE_OPS(kube_sync, execute);
KUBE_OPS(kube_refresh, execute);
KUBE_OPS(kube_scale, execute);
KUBE_OPS(kube_ready, NULL);
KUBE_OPS(kube_hold, execute);
KUBE_OPS(kube_verify, NULL);
