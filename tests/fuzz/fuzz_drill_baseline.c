/*
 * fuzz_drill_baseline.c - the file of `drill --compare`: refused with a reason, or compared into
 * valid JSON and Markdown that a terminal can show.
 */
#include <string.h>

#include "drill/report/compare.h"
#include "farshore/base/assert.h"
#include "farshore/base/text.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void compare_with(const struct baseline *baseline)
{
    static struct drill_report report;
    struct strbuf text;
    drill_report_init(&report, baseline->scenario, "a title");
    for (size_t i = 0; i < baseline->value_count; i += 2) {
        const struct baseline_value *old = &baseline->values[i];
        struct drill_measurement now = {.value = (int64_t)i, .unit = old->unit};
        text_copy(now.name, sizeof(now.name), old->name);
        drill_measure(&report, &(struct drill_phase){.name = old->phase}, now);
    }
    strbuf_init(&text, alloc_heap());
    struct json_out out = json_out_object(&text);
    compare_json(&report, baseline, &out);
    json_close(&out, '}');
    FS_ASSERT(json_is_valid(json_span_buf(&text)));
    strbuf_reset(&text);
    compare_markdown(&report, baseline, &text);
    for (const char *line = text.text; *line != '\0'; line += strcspn(line, "\n") + 1) {
        FS_ASSERT(text_is_clean(line, strcspn(line, "\n")));
    }
    strbuf_destroy(&text);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct baselines baselines;
    struct err err = {.status = ST_OK};
    if (baselines_parse(json_span((const char *)data, size), &baselines, &err) != ST_OK) {
        FS_ASSERT(err.text[0] != '\0' && text_is_clean(err.text, strlen(err.text)));
        return 0;
    }
    for (size_t i = 0; i < baselines.count; i++) {
        compare_with(&baselines.rows[i]);
    }
    return 0;
}
