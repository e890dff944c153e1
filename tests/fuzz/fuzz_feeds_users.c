/*
 * fuzz_feeds_users.c - a reply to CONNZ with auth, and an account's claims: the users' names are clean.
 */
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "farshore/base/assert.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/permission.h"
#include "feeds/inventory/survey_impl.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct json_span text = json_span((const char *)data, size);
    struct ready_facts facts;
    ready_facts_begin(&facts, alloc_heap());
    struct survey_users users = {&facts, "A", "west", survey_copy_json(&facts, text),
                                 size % 2 == 1};
    survey_take_users(&users, text);
    for (uint32_t i = 0; i < facts.leaf.user_count; i++) {
        const struct ready_user *user = &facts.leaf.users[i];
        FS_ASSERT(user->name == NULL || text_is_clean(user->name, strlen(user->name)));
        (void)permission_allows(json_span_text(user->publish), "$JS.API.STREAM.UPDATE.A");
    }
    ready_facts_end(&facts);
    return 0;
}
