/*
 * kube_pause.c - the change that pauses each kind of controller, and the change that resumes it.
 *
 * Both are merge patches of the object's spec. One request applies the first and saves the second in an
 * annotation, so that any machine can resume the controller, also after a crash. KEDA's own pause is a
 * set of annotations, which a hold moves into another annotation in the same request.
 *
 * See: include/farshore/core/plan/plan_kube.h; tests/unit/actions/steps/kubernetes/test_kube_goal.c
 */
#include "farshore/core/plan/plan_kube.h"

#include "farshore/base/array.h"

#define SYNC_POLICY "/spec/syncPolicy"

struct pause {
    struct json_span spec;
    struct json_out patch, saved;
};

/* Save a member's present value, and begin its new one. */
static struct json_out *change(struct pause *pause, const char *key)
{
    struct json_span value = json_member(pause->spec, key);
    json_raw_span(&pause->saved, key, value.length > 0 ? value : json_span_text("null"));
    return &pause->patch;
}

static bool ignores_sync_policy(struct json_span spec)
{
    for (struct json_list rules = json_list(spec, "ignoreApplicationDifferences");
         json_list_object(&rules);) {
        if (!json_has(rules.item, "name") &&
            json_lists_text(rules.item, "jsonPointers", SYNC_POLICY)) {
            return true;
        }
    }
    return false;
}

bool kube_set_allows_pause(struct json_span spec)
{
    return ignores_sync_policy(spec) &&
           json_lists_text(spec, "preservedFields.annotations", KUBE_PAUSED_POLICY);
}

/* A merge patch replaces an array, so its elements are repeated. */
static void open_copy(struct json_out *out, const char *key, struct json_span array)
{
    json_open(out, key, '[');
    for (struct json_list list = json_list(array, ""); json_list_next(&list);) {
        json_raw_span(out, NULL, list.item);
    }
}

/* The controller would put back the sync policy, and remove the annotation that saves it. */
static bool pause_set(struct pause *pause)
{
    static const char rules[] = "ignoreApplicationDifferences";
    struct json_span preserved = json_get(pause->spec, "preservedFields.annotations");
    struct json_out *out = change(pause, rules);
    open_copy(out, rules, json_member(pause->spec, rules));
    json_raw(out, NULL, "{\"jsonPointers\":[\"" SYNC_POLICY "\"]}");
    json_close(out, ']');
    json_open(out, "preservedFields", '{');
    open_copy(out, "annotations", preserved);
    json_text(out, NULL, KUBE_PAUSED_POLICY);
    json_text(out, NULL, KUBE_PAUSED_BY);
    json_close(out, ']');
    json_close(out, '}');
    if (json_type(pause->spec, "preservedFields") != JSON_OBJECT) {
        json_raw(&pause->saved, "preservedFields", "null");
    } else {
        json_open(&pause->saved, "preservedFields", '{');
        json_raw_span(&pause->saved, "annotations",
                      preserved.length > 0 ? preserved : json_span_text("null"));
        json_close(&pause->saved, '}');
    }
    return !kube_set_allows_pause(pause->spec);
}

static bool raise_to(struct pause *pause, const char *key, int64_t fallback, int64_t least)
{
    (void)json_get_i64(pause->spec, key, &fallback);
    if (fallback < least) {
        json_int(change(pause, key), key, least);
    }
    return fallback < least;
}

static bool hold(struct pause *pause, const struct kube_step *step)
{
    bool is_hpa = kube_step_is_of(step, KUBE_HPA);
    bool is_low =
        raise_to(pause, is_hpa ? "minReplicas" : "minReplicaCount", is_hpa ? 1 : 0, step->replicas);
    (void)raise_to(pause, is_hpa ? "maxReplicas" : "maxReplicaCount",
                   is_hpa ? 0 : KEDA_DEFAULT_MOST, step->replicas);
    bool idles = step->replicas > 0 && json_type(pause->spec, "idleReplicaCount") == JSON_NUMBER;
    if (idles) {
        json_raw(change(pause, "idleReplicaCount"), "idleReplicaCount", "null");
    }
    return is_low || idles;
}

static bool pause_application(struct json_span spec, struct strbuf *patch, struct strbuf *saved)
{
    struct json_span policy = json_get(spec, "syncPolicy.automated");
    struct json_out out = json_out(saved);
    bool is_on = json_type(policy, "") == JSON_OBJECT && json_type(policy, "enabled") != JSON_FALSE;
    strbuf_put(patch, "{\"syncPolicy\":{\"automated\":null}}");
    json_raw_span(&out, NULL, is_on ? policy : json_span_text("{}"));
    return is_on;
}

bool kube_put_pause(const struct kube_step *step, struct json_span spec, struct strbuf *patch,
                    struct strbuf *saved)
{
    if (kube_step_is_of(step, KUBE_APPLICATION)) {
        return pause_application(spec, patch, saved);
    }
    struct pause pause = {spec, json_out_object(patch), json_out_object(saved)};
    bool is_needed = false;
    if (step->kind == DO_KUBE_HOLD) {
        is_needed = hold(&pause, step);
    } else if (kube_step_is_of(step, KUBE_APPLICATION_SET)) {
        is_needed = pause_set(&pause);
    } else if (kube_step_is_of(step, KUBE_NACK_DEPLOYMENT)) {
        json_int(change(&pause, "replicas"), "replicas", 0);
        is_needed = json_u64(spec, "replicas") > 0;
    } else {
        json_bool(change(&pause, "suspend"), "suspend", true);
        is_needed = !json_is_true(spec, "suspend");
    }
    json_close(&pause.patch, '}');
    json_close(&pause.saved, '}');
    return is_needed;
}

/* ---- KEDA's own pause ---- */

/* paused-scale-in is not among them, because it only keeps replicas. */
static const char *const keda_pauses[] = {KEDA_PAUSED_REPLICAS, "autoscaling.keda.sh/paused",
                                          "autoscaling.keda.sh/paused-scale-out"};

/* KEDA pauses for any count, and for any flag that Go's ParseBool does not read as false. */
static bool is_pausing(struct json_span annotations, size_t index)
{
    static const char *const falses[] = {"0", "f", "F", "false", "False", "FALSE"};
    struct json_span value = json_member(annotations, keda_pauses[index]);
    for (size_t i = 0; index > 0 && i < ARRAY_COUNT(falses); i++) {
        if (json_is_text(value, "", falses[i])) {
            return false;
        }
    }
    return json_type(value, "") == JSON_STRING;
}

bool kube_has_keda_pause(struct json_span annotations)
{
    bool has_pause = false;
    for (size_t i = 0; i < ARRAY_COUNT(keda_pauses); i++) {
        has_pause = has_pause || is_pausing(annotations, i);
    }
    return has_pause;
}

static void put_pausing(struct json_span annotations, bool removes, struct json_out *out)
{
    for (size_t i = 0; i < ARRAY_COUNT(keda_pauses); i++) {
        if (is_pausing(annotations, i)) {
            json_raw_span(out, keda_pauses[i],
                          removes ? json_span_text("null")
                                  : json_member(annotations, keda_pauses[i]));
        }
    }
}

void kube_put_keda_pause(struct json_span annotations, struct strbuf *out)
{
    struct json_out object = json_out_object(out);
    put_pausing(annotations, false, &object);
    json_close(&object, '}');
}

void kube_put_keda_patch(const struct kube_step *step, const char *pause, struct json_out *out)
{
    bool lifts = step->kind == DO_KUBE_HOLD && step->lifts_pause && pause != NULL;
    if (lifts || (step->kind == DO_KUBE_UNFREEZE && step->restores_pause)) {
        put_pausing(json_span_text(pause != NULL ? pause : "{}"), lifts, out);
        json_text(out, KUBE_SAVED_PAUSE, lifts ? pause : NULL);
    }
}
