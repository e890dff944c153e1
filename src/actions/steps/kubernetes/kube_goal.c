/*
 * kube_goal.c - decide from an object whether a step's goal is reached, and what is missing.
 *
 * Rules: no timestamp of the cluster is compared with this machine's clock.
 * See:   core/plan/plan_kube.h has the goals; tests/unit/actions/steps/kubernetes/test_kube_goal.c
 */
#include "farshore/actions/kube_goal.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/util/small_json.h"

#define PHASE_BYTES 64
#define VERIFY_NS (2 * NS_PER_S)  /* for a controller that was just resumed to act */
#define COMPARE_NS (2 * NS_PER_S) /* for Argo CD to end a comparison that began before a pause */
#define STORE_NS (15 * NS_PER_S)  /* for External Secrets to retry a store that failed */

__attribute__((format(printf, 3, 4))) static void
conclude(struct kube_goal *goal, enum kube_goal_state state, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(goal->text, sizeof(goal->text), format, arguments);
    va_end(arguments);
    (void)text_drop_partial(goal->text);
    goal->state = state;
}

static struct json_span find_annotation(struct json_span object, const char *name)
{
    return json_member(json_get(object, "metadata.annotations"), name);
}

struct json_span kube_find_condition(struct json_span object, const char *type)
{
    for (struct json_list list = json_list(object, "status.conditions"); json_list_object(&list);) {
        if (json_is_text(list.item, "type", type)) {
            return list.item;
        }
    }
    return json_span(NULL, 0);
}

static bool has_owner(struct json_span object, const char *kind)
{
    for (struct json_list list = json_list(object, "metadata.ownerReferences");
         json_list_object(&list);) {
        if (json_is_text(list.item, "kind", kind)) {
            return true;
        }
    }
    return false;
}

/* ---- pausing and resuming ---- */

static const char *state_text(const struct kube_step *step, bool is_paused)
{
    static const struct {
        enum kube_kind kind;
        const char *running, *paused;
    } texts[] = {
        {KUBE_APPLICATION, "automated sync is on", "automated sync is off"},
        {KUBE_APPLICATION_SET, "the ApplicationSet controls its Applications' sync policy",
         "the ApplicationSet leaves its Applications' sync policy alone"},
        {KUBE_NACK_DEPLOYMENT, "NACK is running", "NACK is stopped"},
        {KUBE_HPA, "the autoscaler has its own limits",
         "the autoscaler keeps the planned replicas"},
        {KUBE_SCALED_OBJECT, "the autoscaler has its own limits",
         "the autoscaler keeps the planned replicas"},
    };
    if (step->restores_pause) {
        return "farshore has left no change on the autoscaler";
    }
    for (size_t i = 0; i < ARRAY_COUNT(texts); i++) {
        if (kube_step_is_of(step, texts[i].kind)) {
            return is_paused ? texts[i].paused : texts[i].running;
        }
    }
    return is_paused ? "Flux is suspended" : "Flux reconciles the object";
}

/* Read what an earlier pause has saved. */
static bool read_saved(struct json_span object, char out[KUBE_POLICY_BYTES])
{
    return json_get_text(find_annotation(object, KUBE_PAUSED_POLICY), "", out, KUBE_POLICY_BYTES) &&
           json_is_valid(json_span_text(out)) && json_type(json_span_text(out), "") == JSON_OBJECT;
}

/* Fill the goal's patches. Returns whether the spec needs a change; unknown if they do not fit. */
static enum tri needs_pause(const struct kube_step *step, struct json_span object,
                            struct kube_goal *goal)
{
    TEXT_BUF(patch);
    TEXT_BUF(saved);
    bool is_needed = kube_put_pause(step, json_get(object, "spec"), &patch, &saved);
    bool fits = !patch.has_failed && !saved.has_failed && patch.length < sizeof(goal->spec) &&
                saved.length < sizeof(goal->policy);
    text_copy(goal->spec, sizeof(goal->spec), fits ? patch.text : "");
    text_copy(goal->policy, sizeof(goal->policy), fits ? saved.text : "");
    if (!is_needed) {
        return TRI_NO;
    }
    return fits ? TRI_YES : TRI_UNKNOWN;
}

/*
 * True if someone has changed this member of the spec since farshore's request. The API server then names
 * another manager for it. A copy of the object, as from a backup, may not name farshore at all.
 */
static bool is_changed_since(struct json_span object, const char *key)
{
    char field[PHASE_BYTES];
    bool has_own = false, is_own = false, is_managed = false;
    (void)snprintf(field, sizeof(field), "fieldsV1.f:spec.f:%s", key);
    for (struct json_list list = json_list(object, "metadata.managedFields");
         json_list_object(&list);) {
        bool is_farshore = json_is_text(list.item, "manager", "farshore");
        has_own = has_own || is_farshore;
        is_own = is_own || (is_farshore && json_has(list.item, field));
        is_managed = is_managed || json_has(list.item, field);
    }
    return has_own && is_managed && !is_own;
}

/*
 * Add the limits that a hold has saved to the goal's policy: for its end, or because a second hold must not save
 * what the first one has set. A limit that was changed meanwhile stays. With a new minimum all do, because the
 * others may not fit it.
 */
static void take_saved_limits(struct json_span object, struct json_span saved,
                              struct kube_goal *goal)
{
    static const char *const keys[] = {"minReplicas", "maxReplicas", "minReplicaCount",
                                       "maxReplicaCount", "idleReplicaCount"};
    bool has_new_minimum =
        is_changed_since(object, "minReplicas") || is_changed_since(object, "minReplicaCount");
    TEXT_BUF(merged);
    struct json_out out = json_out_object(&merged);
    for (size_t i = 0; i < ARRAY_COUNT(keys); i++) {
        bool stays = has_new_minimum || is_changed_since(object, keys[i]);
        struct json_span value = stays ? json_span(NULL, 0) : json_member(saved, keys[i]);
        value = value.length > 0 ? value : json_member(json_span_text(goal->policy), keys[i]);
        if (value.length > 0) {
            json_raw_span(&out, keys[i], value);
        }
    }
    json_close(&out, '}');
    if (!merged.has_failed && merged.length < sizeof(goal->policy)) {
        text_copy(goal->policy, sizeof(goal->policy), merged.text);
    }
}

/* Fill the goal's pause from these annotations. False if it does not fit. */
static bool take_keda_pause(struct json_span annotations, struct kube_goal *goal)
{
    TEXT_BUF(pause);
    kube_put_keda_pause(annotations, &pause);
    bool fits = !pause.has_failed && pause.length < sizeof(goal->pause);
    text_copy(goal->pause, sizeof(goal->pause), fits ? pause.text : "");
    return fits;
}

/* Such a comparison still has the old policy, and would heal a scale that it sees. */
static bool may_still_heal(const struct kube_history *history, struct json_span object)
{
    char saved[KUBE_POLICY_BYTES];
    return history->has_sent && history->waited_ns < COMPARE_NS && read_saved(object, saved) &&
           json_is_true(json_span_text(saved), "selfHeal");
}

static void read_pause(const struct kube_step *step, const struct kube_history *history,
                       struct json_span object, struct kube_goal *goal)
{
    char earlier[KUBE_POLICY_BYTES];
    enum tri is_needed = needs_pause(step, object, goal);
    struct json_span annotations = json_get(object, "metadata.annotations");
    bool lifts = step->lifts_pause && kube_has_keda_pause(annotations);
    goal->may_repeat = has_owner(object, "ApplicationSet");
    if (step->kind == DO_KUBE_HOLD && read_saved(object, earlier)) {
        take_saved_limits(object, json_span_text(earlier), goal);
    }
    if (is_needed == TRI_UNKNOWN) {
        conclude(goal, KUBE_GOAL_FAILED, "its settings are too long to be saved; pause it by hand");
    } else if (lifts && !take_keda_pause(annotations, goal)) {
        conclude(goal, KUBE_GOAL_FAILED, "KEDA's pause is too long to be saved; remove it by hand");
    } else if (lifts) {
        conclude(goal, KUBE_GOAL_NEEDS_REQUEST, "KEDA is paused");
    } else if (is_needed == TRI_NO && kube_step_is_of(step, KUBE_NACK_DEPLOYMENT) &&
               json_u64(object, "status.replicas") > 0) {
        conclude(goal, KUBE_GOAL_PENDING, "NACK's pods have not stopped");
    } else if (is_needed == TRI_NO && may_still_heal(history, object)) {
        conclude(goal, KUBE_GOAL_PENDING, "Argo CD may still be comparing the Application");
    } else {
        conclude(goal, is_needed == TRI_YES ? KUBE_GOAL_NEEDS_REQUEST : KUBE_GOAL_REACHED, "%s",
                 state_text(step, is_needed == TRI_NO));
    }
}

static void read_unfreeze(const struct kube_step *step, struct json_span object,
                          struct kube_goal *goal)
{
    char limits[KUBE_POLICY_BYTES];
    bool is_scaler = kube_step_is_of(step, KUBE_HPA) || kube_step_is_of(step, KUBE_SCALED_OBJECT);
    bool is_running = !is_scaler && needs_pause(step, object, goal) != TRI_NO;
    bool has_policy = json_type(object, "spec.syncPolicy.automated") == JSON_OBJECT;
    goal->policy[0] = '\0';
    if (find_annotation(object, KUBE_PAUSED_POLICY).text == NULL) {
        conclude(goal, KUBE_GOAL_REACHED, "%s%s", state_text(step, !is_running && !is_scaler),
                 is_running || is_scaler ? "" : ", and farshore did not pause it");
    } else if (step->needs_synced && !is_running &&
               json_is_text(object, "status.sync.status", "OutOfSync")) {
        conclude(goal, KUBE_GOAL_REACHED,
                 "the Application STAYS PAUSED: it is OutOfSync now, so a sync may undo the scale");
    } else if (is_scaler && read_saved(object, limits)) {
        take_saved_limits(object, json_span_text(limits), goal);
        conclude(goal, KUBE_GOAL_NEEDS_REQUEST, "the object is marked as paused");
    } else if (is_running || has_policy || /* what was set since is not overwritten */
               read_saved(object, goal->policy)) {
        conclude(goal, KUBE_GOAL_NEEDS_REQUEST, "the object is marked as paused");
    } else {
        conclude(goal, KUBE_GOAL_FAILED,
                 "the annotation " KUBE_PAUSED_POLICY
                 " holds no settings; resume the object by hand");
    }
}

/* Fill the goal's pause from KUBE_SAVED_PAUSE. False if that holds none. */
static bool take_saved_pause(struct json_span object, struct kube_goal *goal)
{
    char text[KUBE_PAUSE_BYTES];
    if (!json_get_text(find_annotation(object, KUBE_SAVED_PAUSE), "", text, sizeof(text))) {
        return false;
    }
    struct json_span saved = json_span_text(text);
    return json_is_valid(saved) && kube_has_keda_pause(saved) && take_keda_pause(saved, goal);
}

/* For a ScaledObject that has KUBE_SAVED_PAUSE. A pause that was set since is not overwritten. */
static void read_keda_pause(const struct kube_step *step, const struct kube_history *history,
                            struct json_span object, struct kube_goal *goal)
{
    bool is_paused = kube_has_keda_pause(json_get(object, "metadata.annotations"));
    read_unfreeze(step, object, goal);
    if (goal->state == KUBE_GOAL_FAILED) {
        return;
    }
    if (!is_paused && !take_saved_pause(object, goal)) {
        conclude(goal, KUBE_GOAL_FAILED,
                 "the annotation " KUBE_SAVED_PAUSE
                 " holds no pause; pause KEDA by hand, and remove that annotation");
    } else if (!is_paused && !history->has_sent && history->waited_ns < step->delay_ns) {
        conclude(goal, KUBE_GOAL_PENDING, "cached DNS answers may still send users to this region");
    } else {
        conclude(goal, KUBE_GOAL_NEEDS_REQUEST, "KEDA's pause is marked as lifted");
    }
}

/* ---- Argo CD ---- */

static bool is_own_operation(struct json_span operation, const char *token)
{
    for (struct json_list list = json_list(operation, "info"); json_list_object(&list);) {
        if (json_is_text(list.item, "name", KUBE_SYNC_INFO)) {
            return json_is_text(list.item, "value", token);
        }
    }
    return false;
}

static void read_sync(struct json_span application, const struct kube_history *history,
                      struct kube_goal *goal)
{
    char phase[PHASE_BYTES] = "", message[KUBE_CAUSE_BYTES] = "no message", revision[41] = "";
    struct json_span state = json_get(application, "status.operationState");
    bool is_requested = json_type(application, "operation") == JSON_OBJECT;
    bool is_own =
        is_own_operation(json_get(is_requested ? application : state, "operation"), history->token);
    (void)json_get_text(state, "phase", phase, sizeof(phase));
    (void)json_get_text(state, "message", message, sizeof(message));
    (void)json_get_text(state, "syncResult.revision", revision, sizeof(revision));
    bool is_running = strcmp(phase, "Running") == 0 || strcmp(phase, "Terminating") == 0;
    struct json_span options = json_get(application, "spec.syncPolicy.syncOptions");
    if (json_type(options, "") == JSON_ARRAY && options.length < sizeof(goal->policy)) {
        memcpy(goal->policy, options.text, options.length);
    }
    if ((is_requested || is_running) && !is_own) {
        conclude(goal, KUBE_GOAL_PENDING, "another Argo CD operation has to end first");
    } else if (is_running && strstr(message, "sync window") != NULL) {
        conclude(goal, KUBE_GOAL_FAILED,
                 "%s. Allow manual syncs in the AppProject's window, and resume the run", message);
    } else if (is_running) {
        conclude(goal, KUBE_GOAL_PENDING, "the sync is %s: %s", phase, message);
    } else if (is_requested) {
        conclude(goal, KUBE_GOAL_PENDING, "the Argo CD controller has not started the sync");
    } else if (is_own && strcmp(phase, "Succeeded") == 0) {
        conclude(goal, KUBE_GOAL_REACHED, "the sync succeeded%s%s",
                 revision[0] != '\0' ? " at revision " : "", revision);
    } else if (is_own && history->has_sent) {
        conclude(goal, KUBE_GOAL_FAILED, "the sync ended as %s: %s", phase, message);
    } else if (history->is_accepted && strcmp(phase, "Succeeded") == 0 &&
               json_is_text(application, "status.sync.status", "Synced")) {
        conclude(goal, KUBE_GOAL_REACHED, "another sync has replaced this one, and succeeded");
    } else { /* a resumed run repeats a sync that failed */
        conclude(goal, KUBE_GOAL_NEEDS_REQUEST, "the last operation is not this run's sync");
    }
}

/* ---- Velero ---- */

static void read_location(struct json_span location, struct kube_goal *goal)
{
    if (json_is_text(location, "spec.accessMode", "ReadOnly")) {
        conclude(goal, KUBE_GOAL_REACHED,
                 "the storage location is ReadOnly, and takes no backups until you set ReadWrite");
    } else {
        conclude(goal, KUBE_GOAL_NEEDS_REQUEST, "the storage location is writable");
    }
}

static void read_failed_restore(struct json_span status, const char *phase, struct kube_goal *goal)
{
    char cause[KUBE_CAUSE_BYTES] = "";
    struct json_list errors = json_list(status, "validationErrors");
    (void)json_get_text(json_list_string(&errors) ? errors.item : json_get(status, "failureReason"),
                        "", cause, sizeof(cause));
    if (cause[0] == '\0') {
        uint64_t count = json_u64(status, "errors");
        (void)snprintf(cause, sizeof(cause), "%" PRIu64 " error%s", count, count == 1 ? "" : "s");
    }
    conclude(goal, KUBE_GOAL_FAILED,
             "the restore ended as %s: %s. See `velero restore describe`; to try again, delete the "
             "Restore and resume the run",
             phase, cause);
}

static void read_restore(const struct kube_step *step, struct json_span restore,
                         struct kube_goal *goal)
{
    char phase[PHASE_BYTES] = "New";
    struct json_span status = json_get(restore, "status");
    uint64_t warnings = json_u64(status, "warnings");
    (void)json_get_text(status, "phase", phase, sizeof(phase));
    goal->progress = json_u64(status, "progress.itemsRestored");
    if (!json_is_text(restore, "spec.backupName", step->backup)) {
        conclude(goal, KUBE_GOAL_FAILED,
                 "a Restore of another backup has this name; delete it and resume the run");
    } else if (strcmp(phase, "Completed") == 0 && json_has(status, "progress") &&
               json_u64(status, "progress.totalItems") == 0 && goal->progress == 0) {
        conclude(
            goal, KUBE_GOAL_FAILED,
            "the backup has nothing of kubernetes.namespaces. Choose another one with --backup");
    } else if (strcmp(phase, "Completed") == 0) {
        conclude(goal, KUBE_GOAL_REACHED,
                 "the restore is Completed: %" PRIu64 " item%s, %" PRIu64 " warning%s",
                 goal->progress, goal->progress == 1 ? "" : "s", warnings,
                 warnings == 1 ? "" : "s");
    } else if (strcmp(phase, "Failed") == 0 || strcmp(phase, "PartiallyFailed") == 0 ||
               strcmp(phase, "FailedValidation") == 0) {
        read_failed_restore(status, phase, goal);
    } else if (phase[0] == '\0' || strcmp(phase, "New") == 0) {
        conclude(goal, KUBE_GOAL_PENDING, "Velero has not started the restore");
    } else {
        conclude(goal, KUBE_GOAL_PENDING, "the restore is %s: %" PRIu64 " of %" PRIu64 " items",
                 phase, goal->progress, json_u64(status, "progress.totalItems"));
    }
}

/* ---- External Secrets ---- */

/* With these settings the controller ignores a forced refresh. */
static bool is_synced_once(struct json_span spec)
{
    char text[DURATION_TEXT_BYTES] = "";
    int64_t interval_ns = -1;
    (void)json_get_text(spec, "refreshInterval", text, sizeof(text));
    bool is_zero = strcmp(text, "0") == 0 ||
                   (duration_parse(text, strlen(text), &interval_ns) && interval_ns == 0);
    return json_is_text(spec, "refreshPolicy", "CreatedOnce") ||
           (is_zero && !json_is_text(spec, "refreshPolicy", "OnChange"));
}

/* A ClusterExternalSecret removes the annotation from its child at once, and the refresh is then lost.
 * The same interval in other words raises the generation, which no parent can undo. */
static void respell_interval(struct json_span secret, struct kube_goal *goal)
{
    char interval[64] = "1h", respelled[sizeof(interval) + 2];
    (void)json_get_text(secret, "spec.refreshInterval", interval, sizeof(interval));
    if (strspn(interval, "0123456789.hmsun") == strlen(interval)) {
        (void)snprintf(respelled, sizeof(respelled), "%s0s", interval);
        (void)JSON_PRINT(goal->spec, JSON_TEXT("refreshInterval", respelled));
    }
}

/* syncedResourceVersion holds a hash of the annotations that the last successful refresh saw. So a
 * periodic refresh that began before the request does not change it, although it does change
 * refreshTime. */
static void read_refresh(struct json_span secret, const struct kube_history *history,
                         struct kube_goal *goal)
{
    char message[KUBE_CAUSE_BYTES] = "its controller gives no reason";
    struct json_span ready = kube_find_condition(secret, "Ready");
    bool is_once = is_synced_once(json_get(secret, "spec"));
    (void)json_get_text(ready, "message", message, sizeof(message));
    (void)json_get_text(secret, "status.syncedResourceVersion", goal->marker, sizeof(goal->marker));
    if (goal->marker[0] == '\0') {
        (void)json_get_text(secret, "status.refreshTime", goal->marker, sizeof(goal->marker));
    }
    bool is_requested = history->marker != NULL &&
                        json_is_text(find_annotation(secret, KUBE_FORCE_SYNC), "", history->token);
    bool has_failed = ready.text != NULL && !json_is_text(ready, "status", "True");
    if (has_owner(secret, "ClusterExternalSecret")) {
        respell_interval(secret, goal);
        is_requested = is_requested || (history->marker != NULL && history->is_accepted);
    }
    if (!is_once && !is_requested) {
        conclude(goal, KUBE_GOAL_NEEDS_REQUEST, "the refresh is not requested");
    } else if (has_failed && goal->marker[0] != '\0' && history->waited_ns >= STORE_NS) {
        conclude(
            goal, KUBE_GOAL_FAILED,
            "the ExternalSecret is not Ready: %s. Repair its store and resume the run, or make a "
            "new plan, which can use the Secret as it is",
            message);
    } else if (has_failed) {
        conclude(goal, KUBE_GOAL_PENDING, "the ExternalSecret is not Ready: %s", message);
    } else if (ready.text != NULL && is_once) {
        conclude(
            goal, KUBE_GOAL_REACHED,
            "the ExternalSecret is Ready, but was not refreshed: its spec turns refreshes off");
    } else if (ready.text != NULL && goal->marker[0] != '\0' &&
               strcmp(goal->marker, history->marker) != 0) {
        conclude(goal, KUBE_GOAL_REACHED, "the ExternalSecret was refreshed, and is Ready");
    } else {
        conclude(goal, KUBE_GOAL_PENDING,
                 "the External Secrets controller has not refreshed the ExternalSecret");
    }
}

/* ---- workloads ---- */

static void read_scale(const struct kube_step *step, struct json_span workload,
                       struct kube_goal *goal)
{
    uint64_t replicas = json_u64(workload, "spec.replicas");
    conclude(goal,
             replicas >= (uint64_t)step->replicas ? KUBE_GOAL_REACHED : KUBE_GOAL_NEEDS_REQUEST,
             "spec.replicas is %" PRIu64, replicas);
}

static void read_verify(const struct kube_step *step, const struct kube_history *history,
                        struct json_span workload, struct kube_goal *goal)
{
    uint64_t replicas = json_u64(workload, "spec.replicas");
    if (replicas < (uint64_t)step->replicas) {
        conclude(goal, KUBE_GOAL_FAILED,
                 "the workload has the users, but was scaled back to %" PRIu64 " of %" PRId64
                 " replicas. Pause what manages it, and resume the run to scale it again",
                 replicas, step->replicas);
    } else {
        conclude(goal, history->waited_ns >= VERIFY_NS ? KUBE_GOAL_REACHED : KUBE_GOAL_PENDING,
                 "spec.replicas is still %" PRIu64, replicas);
    }
}

/* A Rollout has the number as a string. */
static uint64_t observed_generation(struct json_span workload)
{
    char text[24] = "";
    struct json_span value = json_get(workload, "status.observedGeneration");
    return json_u64(json_get_text(value, "", text, sizeof(text)) ? json_span_text(text) : value,
                    "");
}

static void read_ready(const struct kube_step *step, struct json_span workload,
                       struct kube_goal *goal)
{
    char message[KUBE_CAUSE_BYTES] = "";
    uint64_t wanted = (uint64_t)step->replicas, replicas = json_u64(workload, "spec.replicas");
    uint64_t ready = json_u64(workload, "status.readyReplicas");
    struct json_span failure = kube_find_condition(workload, "ReplicaFailure");
    struct json_span progressing = kube_find_condition(workload, "Progressing");
    if (json_is_text(failure, "status", "True")) {
        (void)json_get_text(failure, "message", message, sizeof(message));
    } else if (json_is_text(progressing, "status", "False")) {
        (void)json_get_text(progressing, "message", message, sizeof(message));
    }
    if (replicas < wanted) {
        conclude(goal, KUBE_GOAL_FAILED,
                 "the workload was scaled back to %" PRIu64 " of %" PRIu64 " replicas. Pause what "
                 "manages it, such as Argo CD or an autoscaler, and resume the run",
                 replicas, wanted);
    } else if (observed_generation(workload) < json_u64(workload, "metadata.generation")) {
        conclude(goal, KUBE_GOAL_PENDING, "the workload's controller has not seen its new spec");
    } else if (ready >= wanted) {
        conclude(goal, KUBE_GOAL_REACHED, "%" PRIu64 " of %" PRIu64 " pods are Ready", ready,
                 replicas);
    } else {
        conclude(goal, KUBE_GOAL_PENDING, "%" PRIu64 " of %" PRIu64 " pods are Ready%s%s", ready,
                 wanted, message[0] != '\0' ? ": " : "", message);
    }
}

bool kube_goal_read(const struct kube_step *step, const struct kube_history *history,
                    struct json_span object, struct kube_goal *out)
{
    *out = (struct kube_goal){.state = KUBE_GOAL_FAILED};
    /* The reader accepts a raw NUL in a string, but parts of the object are kept as C strings. */
    if (!json_is_valid(object) || memchr(object.text, '\0', object.length) != NULL ||
        !json_is_text(object, "metadata.name", step->name) ||
        !json_get_text(object, "metadata.resourceVersion", out->resource_version,
                       sizeof(out->resource_version)) ||
        out->resource_version[0] == '\0') {
        return false;
    }
    if (step->kind == DO_KUBE_FREEZE || step->kind == DO_KUBE_HOLD) {
        read_pause(step, history, object, out);
    } else if (step->kind == DO_KUBE_VERIFY) {
        read_verify(step, history, object, out);
    } else if (step->kind == DO_KUBE_UNFREEZE && step->restores_pause &&
               find_annotation(object, KUBE_SAVED_PAUSE).text != NULL) {
        read_keda_pause(step, history, object, out);
    } else if (step->kind == DO_KUBE_UNFREEZE) {
        read_unfreeze(step, object, out);
    } else if (step->kind == DO_KUBE_READ_ONLY) {
        read_location(object, out);
    } else if (step->kind == DO_KUBE_RESTORE) {
        read_restore(step, object, out);
    } else if (step->kind == DO_KUBE_SYNC) {
        read_sync(object, history, out);
    } else if (step->kind == DO_KUBE_REFRESH) {
        read_refresh(object, history, out);
    } else if (step->kind == DO_KUBE_SCALE) {
        read_scale(step, object, out);
    } else {
        read_ready(step, object, out);
    }
    return true;
}

const char *kube_goal_put_request(const struct kube_step *step, const struct kube_goal *goal,
                                  const char *token, const char *user, struct strbuf *path,
                                  struct strbuf *body)
{
    const struct kube_step_input input = {.resource_version = goal->resource_version,
                                          .policy = goal->policy[0] != '\0' ? goal->policy : NULL,
                                          .spec = goal->spec[0] != '\0' ? goal->spec : NULL,
                                          .pause = goal->pause[0] != '\0' ? goal->pause : NULL,
                                          .token = token,
                                          .user = user};
    return kube_step_put_request(step, &input, path, body);
}

void kube_goal_of_missing(const struct kube_step *step, struct kube_goal *out)
{
    *out = (struct kube_goal){0};
    if (step->kind == DO_KUBE_RESTORE) {
        conclude(out, KUBE_GOAL_NEEDS_REQUEST, "the Restore does not exist");
    } else if (step->kind == DO_KUBE_FREEZE || step->kind == DO_KUBE_UNFREEZE ||
               step->kind == DO_KUBE_HOLD) {
        conclude(out, KUBE_GOAL_REACHED, "the object no longer exists");
    } else {
        conclude(out, KUBE_GOAL_FAILED,
                 "%s/%s does not exist in the namespace %s. Create it, and try again",
                 step->resource, step->name, step->namespace);
    }
}
