/*
 * fuzz_actions_approval.c - the key `approval`, as another machine wrote it.
 */
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "farshore/actions/approval.h"
#include "farshore/base/alloc.h"
#include "farshore/base/assert.h"
#include "farshore/base/text.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct approval_value value, again;
    char phrase[APPROVAL_PHRASE_BYTES];
    struct strbuf text;
    if (!approval_value_read((const char *)data, size, &value)) {
        FS_ASSERT(value.id[0] == '\0' && value.decision.state == APPROVAL_WAITING);
        return 0;
    }
    FS_ASSERT(strlen(value.id) == APPROVAL_ID_DIGITS && value.next_count <= APPROVAL_NEXT_MOST &&
              value.operators.count <= APPROVAL_OPERATORS_MOST);
    approval_phrase(&value, value.decision.state, phrase);
    FS_ASSERT(text_is_clean(phrase, strlen(phrase)));
    if (approval_check_decision(&value, &value.decision, NULL) == ST_OK) {
        FS_ASSERT(value.decision.state != APPROVAL_APPROVED ||
                  !approval_operators_have(&value.operators, value.decision.by));
    }
    strbuf_init(&text, alloc_heap());
    approval_put_decision(&value.decision, &text);
    FS_ASSERT(text_is_clean(text.text, text.length));
    strbuf_reset(&text);
    approval_value_print(&value, &text);
    if (!text.has_failed) { /* the second person writes back what was read */
        FS_ASSERT(approval_value_read(text.text, text.length, &again));
        FS_ASSERT(approval_is_same_request(&value, &again) &&
                  again.decision.state == value.decision.state);
    }
    strbuf_destroy(&text);
    return 0;
}
