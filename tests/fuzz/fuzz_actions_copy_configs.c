/*
 * fuzz_actions_copy_configs.c - any text as the configs that a copy reads: a subject transform,
 * with the member `stored` as the subject, and the records of the tail and of a promotion.
 */
#include <stdint.h>

#include "actions/reconcile/subject_route.h"
#include "farshore/core/promoted.h"
#include "farshore/core/tail_record.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct json_span config = json_span((const char *)data, size);
    struct tail_record record;
    struct promoted promoted;
    struct strbuf out;
    char stored[256] = "";
    strbuf_init(&out, alloc_heap());
    (void)json_get_text(config, "stored", stored, sizeof(stored));
    (void)subject_route(config, stored, &out);
    if (tail_record_read(config, &record)) {
        (void)tail_record_missing(&record);
        (void)tail_record_store(&record, config, &out, NULL);
    }
    if (promoted_read(config, &promoted)) {
        promoted_put_value(&promoted, &out);
    }
    strbuf_destroy(&out);
    return 0;
}
