/*
 * kube_action.c - turn an action on a Kubernetes object into a step.
 *
 * See: kube_plan_impl.h; tests/unit/core/plan/kubernetes/test_kube_plan.c
 */
#include <string.h>

#include "core/util/store.h"
#include "farshore/base/text.h"
#include "kube_plan_impl.h"

const char *kube_name_of(struct kube_ctx *ctx, const struct kube_ref *ref)
{
    return JOIN(ctx->plan, ref->namespace, "/", ref->name);
}

bool kube_matches(const char *operand, const struct kube_ref *ref)
{
    const char *slash = strchr(operand, '/');
    if (slash == NULL) {
        return text_equal(operand, ref->name);
    }
    size_t length = (size_t)(slash - operand);
    return ref->namespace != NULL && strlen(ref->namespace) == length &&
           memcmp(ref->namespace, operand, length) == 0 && text_equal(slash + 1, ref->name);
}

bool kube_is_configured(const struct kube_ctx *ctx, const struct kube_ref *ref)
{
    if (kube_is_flux(ref->kind) || ref->kind == KUBE_NACK_DEPLOYMENT) {
        return true;
    }
    bool is_argocd = ref->kind == KUBE_APPLICATION || ref->kind == KUBE_APPLICATION_SET;
    const char *names = is_argocd                  ? ctx->config->argocd_namespace
                        : ref->kind == KUBE_BACKUP ? ctx->config->velero_namespace
                                                   : ctx->config->namespaces;
    while (names != NULL && names[0] != '\0' && ref->namespace != NULL) {
        size_t length = strcspn(names, " ");
        if (strlen(ref->namespace) == length && memcmp(ref->namespace, names, length) == 0) {
            return true;
        }
        names += length + (names[length] == ' ' ? 1 : 0);
    }
    return false;
}

bool kube_is_named(const struct kube_ctx *ctx, const struct kube_ref *ref)
{
    if (!kube_is_configured(ctx, ref)) {
        return false;
    }
    for (size_t i = 0; i < ctx->request->stream_count; i++) {
        if (kube_matches(ctx->request->streams[i], ref)) {
            return true;
        }
    }
    return ctx->request->stream_count == 0;
}

void kube_add_note(struct kube_ctx *ctx, enum kube_issue issue, const char *region,
                   const char *text)
{
    struct kube_plan *kube = ctx->kube;
    struct kube_note *note = table_add(ctx->plan->alloc, (void **)&kube->notes, &kube->note_count,
                                       &kube->note_capacity, sizeof(*note));
    if (note == NULL) {
        ctx->plan->has_failed = true;
        return;
    }
    *note = (struct kube_note){issue, region, text};
}

bool kube_has_list(struct kube_ctx *ctx, enum kube_kind kind)
{
    const struct kube_side *target = &ctx->kube->target;
    struct kube_list_view list = view_kube_list(ctx->model, ctx->pair.standby, kind);
    bool is_current = list.state == KUBE_LIST_OK && list.skipped == 0;
    if (!is_current && list.state != KUBE_LIST_NOT_INSTALLED && !target->is_unresponsive) {
        kube_add_note(ctx, KUBE_ISSUE_NOT_LISTED, target->region,
                      JOIN(ctx->plan, name_of(&names_kube_kind, kind), " (",
                           list.detail != NULL          ? list.detail
                           : list.state == KUBE_LIST_OK ? "some objects could not be read"
                                                        : "no list has arrived yet",
                           ")"));
    }
    return list.age_ns >= 0 && list.state != KUBE_LIST_NOT_INSTALLED;
}

static void put_namespaces(const char *names, struct json_out *out)
{
    json_open(out, "namespaces", '[');
    while (names[0] != '\0') {
        char name[KUBE_STEP_NAME_BYTES];
        size_t length = strcspn(names, " ");
        text_copy(name, length < sizeof(name) ? length + 1 : sizeof(name), names);
        json_text(out, NULL, name);
        names += length + (names[length] == ' ' ? 1 : 0);
    }
    json_close(out, ']');
}

static const char *print_body(struct kube_ctx *ctx, enum plan_kind kind,
                              const struct kube_object *object)
{
    struct strbuf text;
    strbuf_init(&text, ctx->plan->alloc);
    struct json_out out = json_out_object(&text);
    JSON_ADD(&out, JSON_TEXT("api", kube_api_of(object->kind).api),
             JSON_TEXT("resource", kube_api_of(object->kind).resource),
             JSON_TEXT("namespace", object->namespace), JSON_TEXT("name", object->name),
             JSON_IF(object->replicas > 0, JSON_INT("replicas", object->replicas)));
    json_text_if_any(&out, "backup", object->backup);
    if (kind == DO_KUBE_RESTORE && ctx->config->namespaces != NULL) {
        put_namespaces(ctx->config->namespaces, &out);
    }
    if (kind == DO_KUBE_FREEZE || kind == DO_KUBE_HOLD) {
        json_text(&out, "verb", name_of(&names_plan_verb, ctx->plan->verb));
    }
    json_text_if_any(&out, "serves", object->serves);
    json_text_if_any(&out, "deployer", object->deployer);
    JSON_ADD(&out, JSON_IF(object->wave > 0, JSON_INT("wave", object->wave)),
             JSON_IF(object->is_optional, JSON_BOOL("optional", true)),
             JSON_IF(object->lifts_pause, JSON_BOOL("lifts_pause", true)),
             JSON_IF(object->restores_pause, JSON_BOOL("restores_pause", true)));
    json_close(&out, '}');
    return plan_keep_end(ctx->plan, &text);
}

/* Format the request for display, with placeholders for run-time values. NULL if it has none. */
static const char *print_request(struct plan *plan, const struct plan_step *step)
{
    const struct kube_step_input input = {.resource_version = "{as read}",
                                          .policy = step->kind == DO_KUBE_SYNC ? "{its syncOptions}"
                                                                               : "{policy}",
                                          .pause = "{\"" KEDA_PAUSED_REPLICAS "\":\"{count}\"}",
                                          .token = "{run}",
                                          .user = "{user}"};
    struct kube_step decoded;
    TEXT_BUF_IN(path, plan->alloc);
    TEXT_BUF_IN(body, plan->alloc);
    const char *method = kube_step_read(step, &decoded)
                             ? kube_step_put_request(&decoded, &input, &path, &body)
                             : NULL;
    const char *request =
        method != NULL ? JOIN(plan, method, " ", path.text, " ", body.text) : NULL;
    plan->has_failed = plan->has_failed || path.has_failed || body.has_failed;
    return request;
}

/* Build a step id such as "kube-scale.rg2/shop/api" or "kube-scale.rg2/shop/statefulset/cache". */
static const char *print_id(struct plan *plan, const char *region, enum plan_kind kind,
                            const struct kube_object *object)
{
    static const char *const words[PLAN_KINDS] = {
        [DO_KUBE_FREEZE] = "freeze",       [DO_KUBE_UNFREEZE] = "unfreeze",
        [DO_KUBE_READ_ONLY] = "read-only", [DO_KUBE_RESTORE] = "restore",
        [DO_KUBE_SYNC] = "sync",           [DO_KUBE_REFRESH] = "refresh",
        [DO_KUBE_SCALE] = "scale",         [DO_KUBE_READY] = "ready",
        [DO_KUBE_HOLD] = "hold",           [DO_KUBE_VERIFY] = "verify"};
    return JOIN(plan, KUBE_STEP_PREFIX, words[kind], ".", region, "/", object->namespace, "/",
                kube_api_of(object->kind).word,
                object->backup != NULL ? object->backup : object->name);
}

struct kube_action *kube_add_action(struct kube_ctx *ctx, const struct kube_side *side,
                                    enum plan_kind kind, const struct kube_object *object)
{
    struct plan *plan = ctx->plan;
    struct kube_plan *kube = ctx->kube;
    struct kube_action *action =
        table_add(plan->alloc, (void **)&kube->actions, &kube->action_count, &kube->action_capacity,
                  sizeof(*action));
    if (action == NULL) {
        plan->has_failed = true;
        action = &ctx->nowhere;
    }
    bool is_usual = kube_is_workload(object->kind) || object->kind == KUBE_NACK_DEPLOYMENT;
    *action = (struct kube_action){
        .step = {.kind = kind,
                 .is_read = !step_kind_has(kind, STEP_SENDS),
                 .id = print_id(plan, side->region, kind, object),
                 .region = side->region,
                 .body = print_body(ctx, kind, object)},
        .object = object->backup != NULL
                      ? plan_keep(plan, object->backup)
                      : JOIN(plan, object->namespace, "/",
                             is_usual ? "" : kube_api_of(object->kind).word, object->name),
        .is_left_out = side->unusable != NULL};
    step_add_number(plan, &action->step, KUBE_STEP_TIMEOUT,
                    (uint64_t)(ctx->request->kube.ready_timeout_ns / NS_PER_MS));
    action->step.request = print_request(plan, &action->step);
    return action;
}
