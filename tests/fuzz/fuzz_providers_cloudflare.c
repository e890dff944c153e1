/*
 * fuzz_providers_cloudflare.c - answers of Cloudflare's API: the envelope, then its result as records, load balancers and
 * pools of a name, and the changes that are made from them.
 */
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "farshore/base/assert.h"
#include "farshore/base/text.h"
#include "providers/cloudflare/cloudflare.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const char *const new_value = "198.51.100.10";

static void change(const struct record_set *before)
{
    struct strbuf path;
    struct strbuf body;
    struct record_warning doubt = {.text = ""};
    struct record_change wanted = {.before = *before, .after = *before};
    wanted.after.values = &new_value;
    wanted.after.value_count = 1;
    strbuf_init(&path, alloc_heap());
    strbuf_init(&body, alloc_heap());
    FS_ASSERT(before->detail == NULL || text_is_clean(before->detail, strlen(before->detail)));
    if (cloudflare_is_balancer(before)) {
        FS_ASSERT(cloudflare_is_same_balancer(before, before));
        (void)cloudflare_put_order(&path, &body, &wanted, NULL);
        cloudflare_warn_balancer(&wanted, &doubt);
    } else {
        cloudflare_warn_records(before, &doubt);
        FS_ASSERT(cloudflare_is_same_records(before, before));
        cloudflare_put_batch(&body, &wanted, 1, "note");
        FS_ASSERT(body.length > 0);
    }
    FS_ASSERT(text_is_clean(doubt.text, strlen(doubt.text)));
    strbuf_destroy(&path);
    strbuf_destroy(&body);
}

static void read_result(const struct strbuf *result, const char *type)
{
    static const struct cloudflare_zone zone = {.name = "example.org",
                                                .are_balancers_hidden = true};
    const struct record_set wanted = {.name = "api.example.org.", .type = type};
    struct set_draft draft;
    struct provider_sets sets = {0};
    const char *balancer = NULL;
    size_t bytes = 0;
    draft_begin(&draft, &wanted, 1);
    enum fs_status status =
        cloudflare_find_balancer(result, wanted.name, &balancer, &bytes)
            ? cloudflare_describe_balancer(&draft, 0, &wanted, &zone, json_span(balancer, bytes),
                                           result, NULL)
            : cloudflare_describe_records(&draft, 0, &wanted, &zone, json_span_buf(result), NULL);
    if (status != ST_OK) {
        draft_drop(&draft);
    } else if (draft_end(&draft, &sets, NULL) == ST_OK) {
        change(&sets.sets[0]);
        provider_sets_free(&sets);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct cloudflare_envelope envelope;
    struct strbuf list;
    enum fs_status status = cloudflare_parse_envelope(200, (const char *)data, size, &envelope);
    FS_ASSERT(text_is_clean(envelope.why, strlen(envelope.why)));
    if (status == ST_OK && envelope.result != NULL) {
        strbuf_init(&list, alloc_heap());
        strbuf_put_char(&list, '[');
        (void)cloudflare_join(&list, envelope.result, envelope.result_bytes);
        strbuf_put_char(&list, ']');
        read_result(&list, "A");
        read_result(&list, "CNAME");
        struct err err = {0};
        (void)cloudflare_check_traffic(",", &list, &list, &err);
        strbuf_destroy(&list);
    }
    return 0;
}
