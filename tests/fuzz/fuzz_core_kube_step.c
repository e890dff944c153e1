/*
 * fuzz_core_kube_step.c - whatever a journal has for a step's body, its request is JSON, sent to a plain path.
 */
#include <stdlib.h>
#include <string.h>

#include "farshore/base/assert.h"
#include "farshore/core/plan/plan_kube.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_request(const struct kube_step *step)
{
    static const struct kube_step_input input = {.policy = "{}", .token = "run"};
    struct strbuf path, body;
    strbuf_init(&path, alloc_heap());
    strbuf_init(&body, alloc_heap());
    if (kube_step_put_request(step, &input, &path, &body) != NULL) {
        FS_ASSERT(json_is_valid(json_span_buf(&body)));
        FS_ASSERT(strpbrk(path.text, "?#% \r\n") == NULL && strstr(path.text, "/.") == NULL);
    }
    strbuf_destroy(&path);
    strbuf_destroy(&body);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *text = calloc(size + 1, 1);
    FS_ASSERT(text != NULL);
    if (size > 0) {
        memcpy(text, data, size);
    }
    for (enum plan_kind kind = 0; kind < PLAN_KINDS; kind++) {
        struct kube_step step;
        if (kube_step_read(&(struct plan_step){.kind = kind, .body = text}, &step)) {
            check_request(&step);
        }
    }
    free(text);
    return 0;
}
