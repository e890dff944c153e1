/*
 * fuzz_core_rehearsal.c - the stored result of `drill streams`, and the configs that it examines.
 */
#include <stdlib.h>
#include <string.h>

#include "farshore/base/assert.h"
#include "farshore/core/plan/rehearsal_plan.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const char *const readable[] = {"M", NULL};
    struct json_span json = json_span((const char *)data, size);
    struct rehearsal_result result;
    if (rehearsal_result_read(json, &result)) {
        FS_ASSERT(result.at_ns > 0 && result.problem_count <= REHEARSAL_PROBLEMS);
    }
    (void)rehearsal_compare_config(json, json, NULL);
    char *text = strndup(size > 0 ? (const char *)data : "", size);
    if (text != NULL) {
        (void)rehearsal_is_stream(text);
        (void)rehearsal_may_send(readable, "$JS.API.STREAM.UPDATE." REHEARSAL_PREFIX "0000000a_1",
                                 text);
        FS_ASSERT(!rehearsal_may_send(readable, "$JS.API.STREAM.UPDATE.M", text));
    }
    free(text);
    return 0;
}
