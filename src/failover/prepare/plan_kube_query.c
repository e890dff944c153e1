/*
 * plan_kube_query.c - a SelfSubjectAccessReview and a request with dryRun=All for each Kubernetes action.
 *
 * Rules: each cluster has its own threads, so a slow one leaves the other's results complete. What has no
 *        response by the deadline stays unknown.
 * See:   plan_kube_query.h; tests/integration/kubernetes/plans.py
 */
#include "farshore/failover/plan_kube_query.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/base/thread.h"
#include "farshore/connect/kube_connect.h"
#include "farshore/core/util/small_json.h"

#define MOVE_NS (2 * NS_PER_S)
#define ALONE_NS (4 * NS_PER_S)
#define SIDES 3   /* the two regions, and Argo CD's own cluster */
#define THREADS 4 /* for each cluster */
#define FAILED_RESTORES_MOST 20
#define REVIEWS "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews"

struct cluster_query {
    struct plan_kube_query *query;
    const char *region;
    struct kube_client *client;
    atomic_size_t next; /* index of the next probe, of either cluster */
    pthread_t threads[THREADS];
    size_t thread_count;
    atomic_bool is_check_taken; /* by the one thread that sets `mismatch` */
    struct err mismatch; /* ST_OK if the operator's context points to this region's cluster */
};

struct plan_kube_query {
    const struct config *config;
    struct kube_facts *facts;
    const struct kube_action *actions[KUBE_PROBES_MOST]; /* one for each probe */
    struct cluster_query clusters[SIDES];
    int64_t until_ns;
};

/* One probe in progress. */
struct probe_ctx {
    struct cluster_query *cluster;
    struct kube_probe *probe;
    struct kube_step step;
    struct strbuf path, body;
    struct kube_response response;
};

/* Send ctx->path and ctx->body, and empty them. Unless the result is KUBE_OK, the probe's text says why. */
static enum kube_outcome send_request(struct probe_ctx *ctx, enum kube_method method)
{
    const struct kube_request request = {.method = method,
                                         .path = ctx->path.text,
                                         .body = method != KUBE_GET ? ctx->body.text : NULL,
                                         .timeout_ns =
                                             ctx->cluster->query->until_ns - clock_mono_ns()};
    enum kube_outcome outcome = KUBE_NOT_SENT;
    const char *why = "the API server did not respond in time";
    if (request.timeout_ns > 0 && !ctx->path.has_failed && !ctx->body.has_failed) {
        outcome = kube_call(ctx->cluster->client, &request, &ctx->response);
        bool is_late =
            ctx->response.status == 0 && (ctx->response.failure == KUBE_FAILURE_TIMEOUT ||
                                          clock_mono_ns() >= ctx->cluster->query->until_ns);
        why = is_late ? why : ctx->response.message;
    } else {
        ctx->response.status = 0;
        ctx->response.failure = KUBE_FAILURE_TIMEOUT;
    }
    text_copy(ctx->probe->text, sizeof(ctx->probe->text), why);
    strbuf_reset(&ctx->path);
    strbuf_reset(&ctx->body);
    return outcome;
}

/* ---- access reviews ---- */

static void put_review(const struct kube_step *step, const char *verb, const char *subresource,
                       struct strbuf *body)
{
    char group[sizeof(step->api)];
    text_copy(group, strcspn(step->api, "/") + 1, step->api);
    const struct json_item attributes =
        JSON_NESTED("resourceAttributes", JSON_TEXT("verb", verb), JSON_TEXT("group", group),
                    JSON_TEXT("resource", step->resource),
                    JSON_IF(subresource != NULL && subresource[0] != '\0',
                            JSON_TEXT("subresource", subresource)),
                    JSON_TEXT("namespace", step->namespace),
                    JSON_IF(strcmp(verb, "create") != 0 && step->name[0] != '\0',
                            JSON_TEXT("name", step->name)));
    JSON_PUT(body, JSON_TEXT("apiVersion", "authorization.k8s.io/v1"),
             JSON_TEXT("kind", "SelfSubjectAccessReview"), JSON_NESTED("spec", attributes));
}

static enum tri review(struct probe_ctx *ctx, const char *verb, const char *subresource)
{
    const struct kube_response *response = &ctx->response;
    strbuf_put(&ctx->path, REVIEWS);
    put_review(&ctx->step, verb, subresource, &ctx->body);
    if (send_request(ctx, KUBE_POST) != KUBE_OK) {
        /* A plugin that is only slow may still succeed within a step's longer timeout. */
        bool is_late = clock_mono_ns() >= ctx->cluster->query->until_ns;
        return response->status == 401 ||
                       (response->failure == KUBE_FAILURE_CREDENTIALS && !is_late)
                   ? TRI_NO
                   : TRI_UNKNOWN;
    }
    if (json_is_true(json_span_buf(&response->body), "status.allowed")) {
        return TRI_YES;
    }
    (void)snprintf(ctx->probe->text, sizeof(ctx->probe->text),
                   "the context %.100s may not %s %s%s%s in the namespace %s",
                   kube_context(ctx->cluster->client), verb, ctx->step.resource,
                   subresource != NULL ? "/" : "", subresource != NULL ? subresource : "",
                   ctx->step.namespace);
    return TRI_NO;
}

static enum tri review_step(struct probe_ctx *ctx)
{
    enum plan_kind kind = ctx->step.kind;
    enum tri may_read = review(ctx, "get", NULL);
    if (may_read != TRI_YES || !step_kind_has(kind, STEP_SENDS)) {
        return may_read;
    }
    return review(ctx, kind == DO_KUBE_RESTORE ? "create" : "patch",
                  kind == DO_KUBE_SCALE ? "scale" : NULL);
}

/* ---- dry runs ---- */

static enum kube_outcome read_object(struct probe_ctx *ctx)
{
    kube_step_put_path(&ctx->step, &ctx->path);
    return send_request(ctx, KUBE_GET);
}

static enum tri dry_run(struct probe_ctx *ctx, const char *policy)
{
    const struct kube_step_input input = {
        .policy = policy, .pause = "{\"" KEDA_PAUSED_REPLICAS "\":\"0\"}", .token = "dry-run"};
    const char *method = kube_step_put_request(&ctx->step, &input, &ctx->path, &ctx->body);
    strbuf_put(&ctx->path, "?dryRun=All&fieldManager=farshore");
    enum kube_outcome outcome =
        send_request(ctx, strcmp(method, "POST") == 0 ? KUBE_POST : KUBE_PATCH);
    int status = ctx->response.status;
    bool is_refusal = (outcome == KUBE_REJECTED && status != 409 && status != 429) ||
                      status == 500; /* returned if an admission webhook is down */
    return outcome == KUBE_OK ? TRI_YES : is_refusal ? TRI_NO : TRI_UNKNOWN;
}

/* A failed Velero Restore still occupies its name, so the plan uses the next free name. */
static enum tri dry_run_restore(struct probe_ctx *ctx)
{
    struct kube_probe *probe = ctx->probe;
    for (; probe->failed_restores < FAILED_RESTORES_MOST; probe->failed_restores++) {
        char phase[64] = "";
        kube_restore_name(ctx->step.backup, probe->failed_restores, ctx->step.name);
        if (read_object(ctx) != KUBE_OK) {
            return ctx->response.status == 404 ? dry_run(ctx, NULL) : TRI_UNKNOWN;
        }
        (void)json_get_text(json_span_buf(&ctx->response.body), "status.phase", phase,
                            sizeof(phase));
        if (strstr(phase, "Failed") == NULL) {
            probe->was_restored = true;
            return TRI_YES;
        }
    }
    (void)snprintf(probe->text, sizeof(probe->text),
                   "%d Restores of this backup have failed: delete them to try again",
                   FAILED_RESTORES_MOST);
    return TRI_NO;
}

static enum tri dry_run_unfreeze(struct probe_ctx *ctx)
{
    char policy[4096];
    if (read_object(ctx) != KUBE_OK) {
        return TRI_UNKNOWN;
    }
    struct json_span notes = json_get(json_span_buf(&ctx->response.body), "metadata.annotations");
    struct json_span saved = json_member(notes, KUBE_PAUSED_POLICY);
    struct json_span verb = json_member(notes, KUBE_PAUSED_BY);
    ctx->probe->was_paused_by_move = verb.length > 0 && !json_is_text(verb, "", "freeze");
    if (saved.length == 0) {
        return dry_run(ctx, NULL); /* not paused yet: an earlier step of this plan will do that */
    }
    if (!json_get_text(saved, "", policy, sizeof(policy)) ||
        !json_is_valid(json_span_text(policy)) ||
        json_type(json_span_text(policy), "") != JSON_OBJECT) {
        text_copy(ctx->probe->text, sizeof(ctx->probe->text),
                  "the annotation " KUBE_PAUSED_POLICY " is not a JSON object");
        return TRI_NO;
    }
    return dry_run(ctx, policy);
}

static enum tri dry_run_step(struct probe_ctx *ctx)
{
    enum plan_kind kind = ctx->step.kind;
    if (kind == DO_KUBE_RESTORE || kind == DO_KUBE_UNFREEZE) {
        return kind == DO_KUBE_RESTORE ? dry_run_restore(ctx) : dry_run_unfreeze(ctx);
    }
    enum tri result = dry_run(ctx, kind == DO_KUBE_SYNC ? NULL : "{}");
    if (kind == DO_KUBE_REFRESH && ctx->response.status == 404) {
        text_copy(ctx->step.api, sizeof(ctx->step.api), "external-secrets.io/v1beta1");
        result = dry_run(ctx, NULL);
    }
    return result;
}

/* ---- threads ---- */

static bool is_of_cluster(const struct cluster_query *cluster, size_t index)
{
    const struct kube_action *action = cluster->query->actions[index];
    return action != NULL && action->step.region == cluster->region;
}

static void probe_action(struct probe_ctx *ctx, const struct kube_action *action)
{
    struct kube_probe *probe = ctx->probe;
    if (!kube_step_read(&action->step, &ctx->step)) {
        probe->is_accepted = TRI_NO;
        text_copy(probe->text, sizeof(probe->text), "the object has no valid Kubernetes name");
        return;
    }
    probe->is_allowed = review_step(ctx);
    if (probe->is_allowed == TRI_YES && action->is_new) {
        text_copy(probe->text, sizeof(probe->text), "an earlier step creates the object");
    } else if (probe->is_allowed == TRI_YES && !action->step.is_read) {
        probe->is_accepted = dry_run_step(ctx);
    }
}

static void check_same_cluster(struct cluster_query *cluster)
{
    const struct plan_kube_query *query = cluster->query;
    struct kube_evidence evidence = {0};
    for (size_t i = 0; i < query->facts->count; i++) {
        if (is_of_cluster(cluster, i) && !query->actions[i]->is_new) {
            kube_evidence_add(&evidence, &query->actions[i]->step, cluster->region);
        }
    }
    (void)kube_check_same(query->config, cluster->region, cluster->client, &evidence,
                          query->until_ns, &cluster->mismatch);
}

/* If the operator's context points to the wrong cluster, mark that region's probes as denied. If
 * the cluster's identity could not be verified, only note that. */
static void apply_mismatch(const struct cluster_query *cluster)
{
    struct kube_facts *facts = cluster->query->facts;
    if (cluster->mismatch.status == ST_AGAIN) {
        text_copy(facts->unverified, sizeof(facts->unverified), cluster->mismatch.text);
    }
    for (size_t i = 0; i < facts->count && cluster->mismatch.status == ST_REFUSED; i++) {
        struct kube_probe *probe = &facts->probes[i];
        if (is_of_cluster(cluster, i)) {
            probe->is_allowed = TRI_NO;
            probe->is_accepted = TRI_UNKNOWN;
            probe->is_wrong_cluster = true;
            text_copy(probe->text, sizeof(probe->text), cluster->mismatch.text);
        }
    }
}

static void *probe_cluster(void *context)
{
    struct probe_ctx ctx = {.cluster = context};
    struct plan_kube_query *query = ctx.cluster->query;
    strbuf_init(&ctx.path, alloc_heap());
    strbuf_init(&ctx.body, alloc_heap());
    if (!atomic_exchange(&ctx.cluster->is_check_taken, true)) {
        check_same_cluster(ctx.cluster);
    }
    for (size_t i = atomic_fetch_add(&ctx.cluster->next, 1); i < query->facts->count;
         i = atomic_fetch_add(&ctx.cluster->next, 1)) {
        if (is_of_cluster(ctx.cluster, i)) {
            ctx.probe = &query->facts->probes[i];
            probe_action(&ctx, query->actions[i]);
        }
    }
    kube_response_end(&ctx.response);
    strbuf_destroy(&ctx.path);
    strbuf_destroy(&ctx.body);
    return NULL;
}

static void start_cluster(struct cluster_query *cluster, const struct config *config)
{
    struct plan_kube_query *query = cluster->query;
    struct err err = {0};
    size_t count = 0;
    for (size_t i = 0; i < query->facts->count; i++) {
        count += is_of_cluster(cluster, i) ? 1 : 0;
    }
    if (count > 0 && kube_connect(&cluster->client, config, cluster->region, KUBE_IDENTITY_OPERATOR,
                                  &err) != ST_OK) {
        for (size_t i = 0; i < query->facts->count; i++) {
            struct kube_probe *probe = &query->facts->probes[i];
            if (is_of_cluster(cluster, i)) {
                probe->is_allowed = TRI_NO;
                probe->is_wrong_cluster = err.status == ST_REFUSED;
                text_copy(probe->text, sizeof(probe->text), err.text);
            }
        }
        return;
    }
    while (cluster->thread_count < THREADS && count > 0 && cluster->thread_count <= count &&
           thread_start(&cluster->threads[cluster->thread_count], probe_cluster, cluster, NULL) ==
               ST_OK) {
        cluster->thread_count++;
    }
}

/* True if action `at` has another kind, region or (optionally) namespace than the one before. */
static bool begins_group(const struct kube_plan *kube, uint32_t at, bool by_namespace)
{
    if (at == 0) {
        return true;
    }
    const struct kube_action *action = &kube->actions[at], *before = action - 1;
    size_t length = by_namespace ? strcspn(action->object, "/") + 1 : 0;
    return action->step.kind != before->step.kind || action->step.region != before->step.region ||
           strncmp(action->object, before->object, length) != 0;
}

/* Choose up to KUBE_PROBES_MOST actions to probe: first one of each kind, then one of each
 * namespace, then the rest. */
static void choose_actions(struct plan_kube_query *query, const struct kube_plan *kube)
{
    struct kube_facts *facts = query->facts;
    for (int pass = 0; pass < 3; pass++) {
        for (uint32_t i = 0; i < kube->action_count && facts->count < KUBE_PROBES_MOST; i++) {
            int rank = begins_group(kube, i, false) ? 0 : begins_group(kube, i, true) ? 1 : 2;
            if (rank == pass && !kube->actions[i].is_left_out) {
                struct kube_probe *probe = &facts->probes[facts->count];
                query->actions[facts->count++] = &kube->actions[i];
                text_copy(probe->id, sizeof(probe->id), kube->actions[i].step.id);
                text_copy(probe->text, sizeof(probe->text), "the API server was not asked");
            }
        }
    }
}

struct plan_kube_query *plan_kube_begin(const struct config *config, const struct plan *plan)
{
    if (plan == NULL || plan->has_failed || plan->kube == NULL || plan->kube->action_count == 0) {
        return NULL;
    }
    struct plan_kube_query *query = calloc(1, sizeof(*query));
    struct kube_facts *facts = calloc(1, sizeof(*facts));
    if (query == NULL || facts == NULL) {
        free(query);
        free(facts);
        return NULL;
    }
    query->config = config;
    query->facts = facts;
    facts->read_mono_ns = clock_mono_ns();
    query->until_ns =
        facts->read_mono_ns + (verb_has(plan->verb, VERB_ONLY_KUBERNETES) ? ALONE_NS : MOVE_NS);
    choose_actions(query, plan->kube);
    const struct kube_side *sides[SIDES] = {&plan->kube->target, &plan->kube->former,
                                            &plan->kube->hub};
    for (size_t i = 0; i < SIDES; i++) {
        query->clusters[i].query = query;
        query->clusters[i].region = sides[i]->region;
        start_cluster(&query->clusters[i], config);
    }
    return query;
}

struct kube_facts *plan_kube_finish(struct plan_kube_query *query)
{
    if (query == NULL) {
        return NULL;
    }
    struct kube_facts *facts = query->facts;
    for (size_t i = 0; i < SIDES; i++) {
        struct cluster_query *cluster = &query->clusters[i];
        while (cluster->thread_count > 0) {
            pthread_join(cluster->threads[--cluster->thread_count], NULL);
        }
        apply_mismatch(cluster);
        kube_close(cluster->client);
    }
    free(query);
    return facts;
}
