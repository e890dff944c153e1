/*
 * fuzz_actions_kube_goal.c - whatever an API server returns, a step's text is clean, and its request is JSON.
 */
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "farshore/actions/kube_goal.h"
#include "farshore/base/assert.h"
#include "farshore/base/text.h"
#include "farshore/core/plan/step_kind.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_goal(const struct kube_step *step, const struct kube_history *history,
                       struct json_span object)
{
    struct kube_goal goal;
    struct strbuf path, body;
    if (!kube_goal_read(step, history, object, &goal)) {
        return;
    }
    FS_ASSERT(goal.text[0] != '\0' && text_is_clean(goal.text, strlen(goal.text)));
    if (goal.state != KUBE_GOAL_NEEDS_REQUEST) {
        return;
    }
    strbuf_init(&path, alloc_heap());
    strbuf_init(&body, alloc_heap());
    FS_ASSERT(kube_goal_put_request(step, &goal, history->token, NULL, &path, &body) != NULL);
    FS_ASSERT(json_is_valid(json_span_buf(&body)));
    FS_ASSERT(
        json_is_text(json_span_buf(&body), "metadata.resourceVersion", goal.resource_version));
    strbuf_destroy(&path);
    strbuf_destroy(&body);
}

/* Only a pause and its end differ by the kind of object. */
static void check_resources(struct kube_step step, struct json_span object)
{
    static const struct kube_history later = {"run", "1-a", true, true, INT64_MAX};
    bool is_pause =
        step.kind == DO_KUBE_FREEZE || step.kind == DO_KUBE_UNFREEZE || step.kind == DO_KUBE_HOLD;
    for (enum kube_kind kind = 0; kind < KUBE_KINDS; kind++) {
        if (is_pause ? kube_api_of(kind).resource != NULL : kind == KUBE_APPLICATION) {
            text_copy(step.resource, sizeof(step.resource), kube_api_of(kind).resource);
            check_goal(&step, &(struct kube_history){.token = "run"}, object);
            check_goal(&step, &later, object);
        }
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct json_span object = json_span((const char *)data, size);
    struct kube_step step = {.namespace = "shop",
                             .name = "web",
                             .replicas = 3,
                             .backup = "daily",
                             .lifts_pause = true,
                             .restores_pause = true};
    char cause[KUBE_CAUSE_BYTES];
    struct strbuf path;
    for (step.kind = 0; step.kind < PLAN_KINDS; step.kind++) {
        if (step_kind_has(step.kind, STEP_IN_KUBERNETES)) {
            check_resources(step, object);
        }
    }
    kube_pods_explain(object, cause);
    FS_ASSERT(text_is_clean(cause, strlen(cause)));
    strbuf_init(&path, alloc_heap());
    if (kube_pods_put_path(&step, object, &path)) {
        FS_ASSERT(strpbrk(strstr(path.text, "labelSelector="), " &#?/\r\n") == NULL);
    }
    strbuf_destroy(&path);
    return 0;
}
