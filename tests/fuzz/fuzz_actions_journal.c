/*
 * fuzz_actions_journal.c - any bytes as a run's journal: nothing crashes, what people see is clean.
 *
 * The first byte says what the rest is: 'L' lines that are sealed first, so that the reader gets
 * behind the chain; anything else the file itself.
 */
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "actions/journal/journal_line.h"
#include "farshore/base/assert.h"
#include "farshore/base/strbuf.h"
#include "farshore/base/text.h"
#include "farshore/core/guards/guard_accepted.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_text(const char *text)
{
    FS_ASSERT(text == NULL || text_is_clean(text, strlen(text)));
}

static void check_accepted(const char *text)
{
    struct guard_accepted accepted = {.alloc = alloc_heap()};
    guard_accepted_parse(&accepted, text != NULL ? text : "");
    for (uint32_t i = 1; i < accepted.count; i++) {
        FS_ASSERT(strcmp(accepted.keys[i - 1], accepted.keys[i]) < 0);
    }
    guard_accepted_end(&accepted);
}

static void seal(struct strbuf *out, const char *text, size_t size)
{
    char chain[JOURNAL_HASH_BYTES] = JOURNAL_CHAIN_START;
    for (size_t at = 0; at < size;) {
        const char *end = memchr(text + at, '\n', size - at);
        size_t count = end != NULL ? (size_t)(end - text) - at : size - at;
        char next[JOURNAL_HASH_BYTES];
        FS_ASSERT(journal_hash(chain, text + at, count, next));
        strbuf_put_bytes(out, text + at, count);
        strbuf_put(out, JOURNAL_SEAL);
        strbuf_put(out, next);
        strbuf_put(out, end != NULL ? "\"}\n" : "\"}");
        memcpy(chain, next, sizeof(chain));
        at += count + 1;
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct journal_state *story = NULL;
    struct strbuf text;
    strbuf_init(&text, alloc_heap());
    if (size > 0 && data[0] == 'L') {
        seal(&text, (const char *)data + 1, size - 1);
    } else {
        strbuf_put_bytes(&text, (const char *)data, size);
    }
    if (journal_parse(text.text, text.length, &story, NULL) == ST_OK) {
        FS_ASSERT(story->head.run != NULL && story->good_bytes + story->torn_bytes <= text.length);
        check_text(story->head.reason);
        check_text(story->text);
        check_accepted(story->head.accepted);
        for (size_t i = 0; i < story->step_count; i++) {
            FS_ASSERT(story->steps[i].refused <= story->steps[i].sent);
            check_text(story->steps[i].plan.id);
            check_text(story->steps[i].plan.title);
            check_text(story->steps[i].text);
        }
    }
    journal_state_free(story);
    strbuf_destroy(&text);
    return 0;
}
