/*
 * fuzz_providers_route53.c - answers of Route 53: their sets of records as a name's, and the batch that changes them.
 */
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "farshore/base/assert.h"
#include "farshore/base/text.h"
#include "providers/route53/route53.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const char *const new_values[] = {"198.51.100.10", "alias:Z2/lb.example.net."};

/* What is made of an answer is an answer again, and the same. */
static void expect_plain(const struct strbuf *sets)
{
    struct strbuf text;
    struct route53_answer again;
    strbuf_init(&text, alloc_heap());
    strbuf_put_parts(&text, (const char *const[]){"<Kept>", sets->text, "</Kept>", NULL});
    FS_ASSERT(text_is_clean(text.text, text.length));
    FS_ASSERT(route53_read_answer(text.text, text.length, &again, NULL) == ST_OK);
    FS_ASSERT(strcmp(again.sets.text, sets->text) == 0);
    route53_answer_end(&again);
    strbuf_destroy(&text);
}

static void change(const struct record_set *before, const char *const *new_value)
{
    char id[16];
    struct strbuf batch;
    struct record_change wanted = {.before = *before, .after = *before};
    wanted.after.values = new_value;
    wanted.after.value_count = 1;
    strbuf_init(&batch, alloc_heap());
    FS_ASSERT(before->detail == NULL || text_is_clean(before->detail, strlen(before->detail)));
    FS_ASSERT(!route53_find_check(&wanted, id, sizeof(id)) || strlen(id) > 0);
    (void)route53_find_fallback(&wanted);
    (void)route53_put_batch(&batch, &wanted, 1, "note", NULL);
    strbuf_destroy(&batch);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct record_set wanted = {.name = "api.example.org.", .type = "A"};
    struct route53_answer answer;
    struct set_draft draft;
    struct provider_sets sets = {0};
    if (route53_read_answer((const char *)data, size, &answer, NULL) == ST_OK) {
        FS_ASSERT(text_is_clean(answer.code, strlen(answer.code)));
        FS_ASSERT(text_is_clean(answer.message, strlen(answer.message)));
        FS_ASSERT(text_is_clean(answer.change, strlen(answer.change)));
        FS_ASSERT(text_is_clean(answer.check_type, strlen(answer.check_type)));
        FS_ASSERT(answer.content <= answer.checkers);
        expect_plain(&answer.sets);
        draft_begin(&draft, &wanted, 1);
        if (route53_describe(&draft, 0, &wanted, &answer.sets, NULL, NULL) != ST_OK) {
            draft_drop(&draft);
        } else if (draft_end(&draft, &sets, NULL) == ST_OK) {
            change(&sets.sets[0], &new_values[0]);
            change(&sets.sets[0], &new_values[1]);
            provider_sets_free(&sets);
        }
    }
    route53_answer_end(&answer);
    return 0;
}
