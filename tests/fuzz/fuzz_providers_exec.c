/*
 * fuzz_providers_exec.c - whatever a program prints: texts are clean, sets are sorted, and the swap
 * request that is made of them is valid JSON.
 */
#include <string.h>

#include "farshore/base/assert.h"
#include "farshore/base/text.h"
#include "providers/exec/exec_protocol.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static bool is_clean(const char *text)
{
    return text_is_clean(text, strlen(text));
}

static void check_set(const struct record_set *set)
{
    const struct provider_options options = {.name = "main"};
    const struct record_change change = {*set, *set};
    struct strbuf buf;
    for (size_t i = 0; i < set->value_count; i++) {
        FS_ASSERT(i == 0 || strcmp(set->values[i - 1], set->values[i]) < 0);
    }
    FS_ASSERT(set->ttl_s >= 0 && set->ttl_s <= INT32_MAX);
    strbuf_init(&buf, alloc_heap());
    struct json_out request = exec_request_begin(&buf, &options, "swap", 0);
    exec_request_put_changes(&request, &change, 1);
    json_close(&request, '}');
    FS_ASSERT(is_clean(buf.text) && json_is_valid(json_span_buf(&buf)));
    strbuf_destroy(&buf);
}

static void check_snapshot(const struct exec_response *response)
{
    struct strbuf zone;
    strbuf_init(&zone, alloc_heap());
    (void)exec_response_text(response, &zone, NULL);
    for (size_t at = 0; at < zone.length;) {
        size_t count = strcspn(zone.text + at, "\n\t");
        FS_ASSERT(text_is_clean(zone.text + at, count) && zone.text[at + count] != '\0');
        at += count + 1;
    }
    strbuf_destroy(&zone);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct record_set wanted[] = {{.name = "api.corp.test.", .type = "A"},
                                               {.name = "www.corp.test.", .type = "CNAME"}};
    struct exec_response response;
    struct provider_sets sets;
    if (exec_response_parse(json_span((const char *)data, size), &response, NULL) != ST_OK) {
        FS_ASSERT(response.result == EXEC_UNKNOWN && response.retry_ns == 0);
        return 0;
    }
    FS_ASSERT(is_clean(response.message) && is_clean(response.request_id));
    FS_ASSERT((response.retry_ns > 0) == (response.result == EXEC_THROTTLED));
    check_snapshot(&response);
    if (exec_response_sets(&response, wanted, 2, &sets, NULL) == ST_OK) {
        FS_ASSERT(sets.count == 2);
        check_set(&sets.sets[0]);
        check_set(&sets.sets[1]);
        provider_sets_free(&sets);
    }
    return 0;
}
