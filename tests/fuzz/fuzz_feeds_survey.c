/*
 * fuzz_feeds_survey.c - replies to a survey's questions: what they leave is clean and in order.
 */
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "farshore/base/assert.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/permission.h"
#include "farshore/core/formats/setting_compare.h"
#include "farshore/core/guards/readiness_settings.h"
#include "feeds/inventory/survey_decode.h"
#include "feeds/inventory/survey_settings.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_text(const char *text)
{
    FS_ASSERT(text == NULL || text_is_clean(text, strlen(text)));
}

static void check_values(const struct ready_values *row)
{
    struct strbuf text;
    strbuf_init(&text, alloc_heap());
    FS_ASSERT(json_is_valid(json_span_text(row->json)));
    for (struct setting at = setting_first(row->source); at.field != NULL; setting_next(&at)) {
        struct json_span value = ready_value(row, at.field);
        FS_ASSERT(setting_suffices(at.rule, value, value, 1));
        setting_put_difference(&at, json_span_text("null"), "on a", value, "on b", &text);
    }
    check_text(text.text);
    strbuf_destroy(&text);
}

static void decode_settings(struct json_span reply)
{
    struct ready_facts facts;
    struct survey_settings found = {.facts = &facts};
    ready_facts_begin(&facts, alloc_heap());
    for (enum survey_topic topic = TOPIC_VARZ; topic < SURVEY_TOPICS; topic++) {
        (void)survey_decode_settings(&found, topic, "rg1", reply);
    }
    ready_settle_values(&facts);
    for (uint32_t i = 0; i < facts.settings.value_count; i++) {
        check_text(facts.settings.values[i].account);
        check_values(&facts.settings.values[i]);
    }
    ready_facts_end(&facts);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const char *text = (const char *)data;
    struct survey_server server;
    struct survey_answer answer;
    struct ready_facts facts;
    ready_facts_begin(&facts, alloc_heap());
    (void)survey_decode_jsz(text, size, "rg1", &facts);
    (void)survey_decode_jsz(text, size, "rg2", &facts);
    ready_facts_settle(&facts);
    for (uint32_t i = 0; i < facts.stream_count; i++) {
        const struct ready_stream *row = &facts.streams[i];
        const struct ready_stream *const skip[2] = {row, NULL};
        check_text(row->name);
        check_text(row->account);
        check_text(row->subjects);
        check_text(row->sources);
        check_text(row->origin);
        FS_ASSERT(ready_find_stream(&facts, row->account, row->name) == row);
        FS_ASSERT(ready_find_overlap(&facts, row->account, row->subjects, skip) != row);
    }
    for (uint32_t i = 0; i < facts.name_count; i++) {
        check_text(facts.names[i].key);
        check_text(facts.names[i].name);
        FS_ASSERT(ready_find_account_name(&facts, facts.names[i].key) == facts.names[i].name);
    }
    ready_facts_end(&facts);
    (void)survey_decode_ping(text, size, &server);
    survey_decode_user(text, size, &answer);
    check_text(answer.user);
    struct json_span publish = permission_read(json_span(text, size));
    FS_ASSERT(!permission_allows(publish, "$JS.API.STREAM.*.>") ||
              permission_allows(publish, "$JS.API.STREAM.UPDATE.A"));
    survey_decode_api(text, size, &answer);
    check_text(answer.error);
    decode_settings(json_span(text, size));
    return 0;
}
