/*
 * kube_step.c - the Kubernetes step kinds, the decoder of their bodies, and their requests.
 *
 * See: include/farshore/core/plan/plan_kube.h; tests/unit/core/plan/kubernetes/test_kube_step.c
 */
#include "farshore/core/plan/plan_kube.h"

#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/plan/step_kind.h"
#include "farshore/core/util/small_json.h"

#define DEFAULT_TIMEOUT_MS 300000
#define MOST_TIMEOUT_MS (INT64_C(7) * 24 * 3600 * 1000)

#define DEFINE_KUBE_KIND(id, sends, undo, more)                                                    \
    DEFINE_STEP_KIND(id, sends, STEP_KEEPS_META, undo, .traits = STEP_IN_KUBERNETES | (more),      \
                     .non_stream_prefix = KUBE_STEP_PREFIX)

DEFINE_KUBE_KIND(kube_freeze, STEP_SENDS, STEP_REVERSIBLE, STEP_BEFORE_STREAMS);
DEFINE_KUBE_KIND(kube_unfreeze, STEP_SENDS, STEP_REVERSIBLE, STEP_AFTER_STREAMS);
DEFINE_KUBE_KIND(kube_read_only, STEP_SENDS, STEP_REVERSIBLE, STEP_BESIDE_STREAMS);
DEFINE_KUBE_KIND(kube_restore, STEP_SENDS, STEP_IRREVERSIBLE, STEP_BESIDE_STREAMS);
DEFINE_KUBE_KIND(kube_sync, STEP_SENDS, STEP_REVERSIBLE, STEP_BESIDE_STREAMS);
DEFINE_KUBE_KIND(kube_refresh, STEP_SENDS, STEP_REVERSIBLE, STEP_BESIDE_STREAMS);
DEFINE_KUBE_KIND(kube_scale, STEP_SENDS, STEP_REVERSIBLE, STEP_BESIDE_STREAMS);
DEFINE_KUBE_KIND(kube_ready, STEP_SENDS_NOTHING, STEP_REVERSIBLE, STEP_BESIDE_STREAMS);
DEFINE_KUBE_KIND(kube_hold, STEP_SENDS, STEP_REVERSIBLE, STEP_BESIDE_STREAMS);
DEFINE_KUBE_KIND(kube_verify, STEP_SENDS_NOTHING, STEP_REVERSIBLE, STEP_AFTER_STREAMS);

struct kube_api kube_api_of(enum kube_kind kind)
{
    static const struct kube_api apis[KUBE_KINDS] = {
        [KUBE_DEPLOYMENT] = {"apps/v1", "deployments", ""},
        [KUBE_STATEFULSET] = {"apps/v1", "statefulsets", "statefulset/"},
        [KUBE_ROLLOUT] = {"argoproj.io/v1alpha1", "rollouts", "rollout/"},
        [KUBE_BACKUP_LOCATION] = {"velero.io/v1", "backupstoragelocations", ""},
        [KUBE_RESTORE] = {"velero.io/v1", "restores", ""},
        [KUBE_EXTERNAL_SECRET] = {"external-secrets.io/v1", "externalsecrets", ""},
        [KUBE_APPLICATION] = {"argoproj.io/v1alpha1", "applications", ""},
        [KUBE_APPLICATION_SET] = {"argoproj.io/v1alpha1", "applicationsets", "applicationset/"},
        [KUBE_KUSTOMIZATION] = {"kustomize.toolkit.fluxcd.io/v1", "kustomizations",
                                "kustomization/"},
        [KUBE_HELM_RELEASE] = {"helm.toolkit.fluxcd.io/v2", "helmreleases", "helmrelease/"},
        [KUBE_HPA] = {"autoscaling/v2", "horizontalpodautoscalers", "hpa/"},
        [KUBE_SCALED_OBJECT] = {"keda.sh/v1alpha1", "scaledobjects", "scaledobject/"},
        [KUBE_NACK_DEPLOYMENT] = {"apps/v1", "deployments", "deployment/"},
    };
    return apis[kind];
}

bool kube_step_is_of(const struct kube_step *step, enum kube_kind kind)
{
    return text_equal(step->resource, kube_api_of(kind).resource);
}

static bool is_name_part(const char *text, size_t length)
{
    static const char allowed[] = "abcdefghijklmnopqrstuvwxyz0123456789-.";
    size_t at = 0;
    while (at < length && strchr(allowed, text[at]) != NULL) {
        at++;
    }
    return length > 0 && length <= 253 && text[0] != '.' && at == length;
}

bool kube_step_is_name(const char *text)
{
    return is_name_part(text, strlen(text));
}

/* True for a group and version such as "apps/v1". */
static bool is_api(const char *text)
{
    size_t length = strcspn(text, "/");
    return text[length] == '/' && is_name_part(text, length) &&
           kube_step_is_name(text + length + 1);
}

bool kube_step_read(const struct plan_step *step, struct kube_step *out)
{
    static const struct json_field fields[] = {
        {"api", JSON_AS_NAME(struct kube_step, api)},
        {"resource", JSON_AS_NAME(struct kube_step, resource)},
        {"namespace", JSON_AS_NAME(struct kube_step, namespace)},
        {"name", JSON_AS_NAME(struct kube_step, name)},
        {"replicas", JSON_AS_I64(struct kube_step, replicas)},
        {"backup", JSON_AS_NAME(struct kube_step, backup)},
        {"namespaces", JSON_AS_SPAN(struct kube_step, namespaces)},
        {"verb", JSON_AS_NAME(struct kube_step, verb)},
        {"serves", JSON_AS_NAME(struct kube_step, serves)},
        {"deployer", JSON_AS_NAME(struct kube_step, deployer)},
        {"wave", JSON_AS_I64(struct kube_step, wave)},
        {"optional", JSON_AS_BOOL(struct kube_step, is_optional)},
        {"lifts_pause", JSON_AS_BOOL(struct kube_step, lifts_pause)},
        {"restores_pause", JSON_AS_BOOL(struct kube_step, restores_pause)},
        {0},
    };
    int64_t ms = 0;
    if (!json_get_i64(json_span_text(plan_step_value(step, KUBE_STEP_TIMEOUT)), "", &ms) ||
        ms <= 0) {
        ms = DEFAULT_TIMEOUT_MS;
    }
    uint64_t wait_s = json_u64(json_span_text(plan_step_value(step, PLAN_WAIT_S)), "");
    int64_t delay_ms = wait_s < MOST_TIMEOUT_MS / 1000 ? (int64_t)wait_s * 1000 : MOST_TIMEOUT_MS;
    *out = (struct kube_step){
        .kind = step->kind,
        .delay_ns = delay_ms * NS_PER_MS,
        .needs_synced = plan_step_value(step, KUBE_STEP_IF_SYNCED) != NULL,
        .timeout_ns = (delay_ms + (ms < MOST_TIMEOUT_MS ? ms : MOST_TIMEOUT_MS)) * NS_PER_MS};
    return step_kind_has(step->kind, STEP_IN_KUBERNETES) &&
           json_decode_strict(json_span_text(step->body), fields, out) && is_api(out->api) &&
           kube_step_is_name(out->resource) && kube_step_is_name(out->namespace) &&
           kube_step_is_name(out->name) && out->replicas >= 0 &&
           (step->kind != DO_KUBE_RESTORE || kube_step_is_name(out->backup));
}

static void put_collection(const struct kube_step *step, struct strbuf *out)
{
    strbuf_put_parts(out, (const char *const[]){"/apis/", step->api, "/namespaces/",
                                                step->namespace, "/", step->resource, NULL});
}

void kube_step_put_path(const struct kube_step *step, struct strbuf *out)
{
    put_collection(step, out);
    strbuf_put_char(out, '/');
    strbuf_put(out, step->name);
}

static bool is_pause(const struct kube_step *step)
{
    return step->kind == DO_KUBE_FREEZE || step->kind == DO_KUBE_HOLD;
}

static void put_patch_metadata(const struct kube_step *step, const struct kube_step_input *input,
                               struct json_out *out)
{
    json_open(out, "metadata", '{');
    json_text_if_any(out, "resourceVersion", input->resource_version);
    if (is_pause(step) || step->kind == DO_KUBE_UNFREEZE) {
        bool is_freeze = is_pause(step);
        json_open(out, "annotations", '{');
        json_text(out, KUBE_PAUSED_POLICY, is_freeze ? input->policy : NULL);
        json_text(out, KUBE_PAUSED_BY, is_freeze ? step->verb : NULL);
        kube_put_keda_patch(step, input->pause, out);
        json_close(out, '}');
    } else if (step->kind == DO_KUBE_REFRESH) {
        JSON_ADD(out, JSON_NESTED("annotations", JSON_TEXT(KUBE_FORCE_SYNC, input->token)));
    }
    json_close(out, '}');
}

static void put_pause(const struct kube_step *step, const char *spec, struct json_out *out)
{
    if (spec != NULL) {
        json_raw(out, "spec", spec);
        return;
    }
    TEXT_BUF_IN(unused, out->buf->alloc);
    (void)kube_put_pause(step, json_span(NULL, 0), json_out_key(out, "spec"), &unused);
    out->buf->has_failed = out->buf->has_failed || unused.has_failed;
}

static void put_resume(const struct kube_step *step, const char *policy, struct json_out *out)
{
    if (!kube_step_is_of(step, KUBE_APPLICATION)) {
        json_raw(out, "spec", policy);
        return;
    }
    JSON_ADD(out, JSON_NESTED("spec", JSON_NESTED("syncPolicy", JSON_RAW("automated", policy))));
}

/* Without a revision, Argo CD syncs to the Application's targetRevision. */
static void put_operation(const struct kube_step_input *input, struct json_out *out)
{
    const char *user = input->user != NULL ? input->user : "farshore";
    json_open(out, "operation", '{');
    JSON_ADD(out, JSON_NESTED("initiatedBy", JSON_TEXT("username", user)),
             JSON_LIST("info", JSON_NESTED(NULL, JSON_TEXT("name", KUBE_SYNC_INFO),
                                           JSON_TEXT("value", input->token))));
    /* Argo CD reads syncOptions only from the operation. */
    JSON_ADD(out, JSON_NESTED("sync", JSON_BOOL("prune", false),
                              JSON_RAW("syncStrategy", "{\"hook\":{}}"),
                              JSON_RAW("syncOptions", input->policy)));
    json_close(out, '}');
    /* Clear the previous operation's state, as Argo CD's API server does. Otherwise Argo CD merges
     * the two, and later sync waves use the previous resources and revision. */
    json_raw(out, "status", "{\"operationState\":null}");
}

static void put_patch(const struct kube_step *step, const struct kube_step_input *input,
                      struct json_out *out)
{
    put_patch_metadata(step, input, out);
    if (is_pause(step)) {
        put_pause(step, input->spec, out);
    } else if (step->kind == DO_KUBE_UNFREEZE && input->policy != NULL) {
        put_resume(step, input->policy, out);
    } else if (step->kind == DO_KUBE_REFRESH && input->spec != NULL) {
        json_raw(out, "spec", input->spec);
    } else if (step->kind == DO_KUBE_READ_ONLY) {
        json_raw(out, "spec", "{\"accessMode\":\"ReadOnly\"}");
    } else if (step->kind == DO_KUBE_SYNC) {
        put_operation(input, out);
    } else if (step->kind == DO_KUBE_SCALE) {
        JSON_ADD(out, JSON_NESTED("spec", JSON_INT("replicas", step->replicas)));
    }
}

static void put_restore(const struct kube_step *step, struct json_out *out)
{
    json_text(out, "apiVersion", step->api);
    json_text(out, "kind", "Restore");
    json_open(out, "metadata", '{');
    json_text(out, "name", step->name);
    json_text(out, "namespace", step->namespace);
    json_raw(out, "labels", "{\"app.kubernetes.io/managed-by\":\"farshore\"}");
    json_close(out, '}');
    json_open(out, "spec", '{');
    json_text(out, "backupName", step->backup);
    if (step->namespaces.length > 0) {
        json_raw_span(out, "includedNamespaces", step->namespaces);
    }
    /* Their controllers would put the old region's streams and records back. */
    json_raw(out, "excludedResources",
             "[\"streams.jetstream.nats.io\",\"consumers.jetstream.nats.io\","
             "\"keyvalues.jetstream.nats.io\",\"objectstores.jetstream.nats.io\","
             "\"dnsendpoints.externaldns.k8s.io\"]");
    json_text(out, "existingResourcePolicy", "none");
    json_close(out, '}');
}

const char *kube_step_put_request(const struct kube_step *step, const struct kube_step_input *input,
                                  struct strbuf *path, struct strbuf *body)
{
    if (!step_kind_has(step->kind, STEP_SENDS)) {
        return NULL;
    }
    bool is_create = step->kind == DO_KUBE_RESTORE;
    struct json_out out = json_out_object(body);
    if (is_create) {
        put_collection(step, path);
        put_restore(step, &out);
    } else {
        kube_step_put_path(step, path);
        strbuf_put(path, step->kind == DO_KUBE_SCALE ? "/scale" : "");
        put_patch(step, input, &out);
    }
    json_close(&out, '}');
    return is_create ? "POST" : "PATCH";
}
