/*
 * fuzz_providers_powerdns.c - whatever an API answers: sets are sorted and clean, what they keep is JSON, and so is the
 * change that is made of it.
 */
#include <string.h>

#include "farshore/base/assert.h"
#include "farshore/base/text.h"
#include "farshore/core/util/json.h"
#include "providers/powerdns/powerdns_zone.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_json(const char *text, size_t length)
{
    struct json_reader in;
    json_begin(&in, text, length);
    FS_ASSERT(text_is_clean(text, length));
    FS_ASSERT(json_skip_rest(&in, json_next(&in)) && json_next(&in) == JSON_END);
}

static void check_set(const struct record_set *set)
{
    struct strbuf out;
    strbuf_init(&out, alloc_heap());
    for (size_t i = 0; i < set->value_count; i++) {
        FS_ASSERT(text_is_clean(set->values[i], strlen(set->values[i])));
        FS_ASSERT(i == 0 || strcmp(set->values[i - 1], set->values[i]) < 0);
    }
    if (set->detail != NULL) {
        check_json(set->detail, strlen(set->detail));
    }
    powerdns_put_set(&out, set, set->detail, "note");
    check_json(out.text, out.length);
    strbuf_destroy(&out);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct record_set wanted[] = {{.name = "api.corp.test.", .type = "A"},
                                               {.name = "www.corp.test.", .type = "CNAME"}};
    struct powerdns_zone zone;
    struct set_draft draft;
    struct provider_sets sets;
    char text[256];
    powerdns_error_text((const char *)data, size, text, sizeof(text));
    FS_ASSERT(text_is_clean(text, strlen(text)));
    draft_begin(&draft, wanted, 2);
    (void)powerdns_zone_read((const char *)data, size, &zone, &draft);
    FS_ASSERT(draft_end(&draft, &sets, NULL) == ST_OK);
    for (size_t i = 0; i < sets.count; i++) {
        check_set(&sets.sets[i]);
    }
    provider_sets_free(&sets);
    return 0;
}
