/*
 * fuzz_report_review.c - a recording of any lines reviewed and printed in every format: what it claims
 * of times, names and verdicts must neither crash nor make output that is not text.
 */
#include <stdint.h>
#include <string.h>

#include "farshore/base/assert.h"
#include "farshore/base/text.h"
#include "farshore/core/events/event_codec.h"
#include "farshore/report/export.h"
#include "report/incident/export_csv.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const struct model_limits limits = {
    .regions = 4, .servers = 8, .streams = 12, .mirrors = 6, .log_lines = 16};

static const struct recording_report report = {
    .verdict = RECORDING_BROKEN, .problems = 1, .problem = {"torn <b>|"}};
static const struct export_source source = {.file = "a|b.frec", .lost = 3, .report = &report};

/* Whole UTF-8, and no control but the ends of lines. */
static void check_text(const struct strbuf *out)
{
    uint32_t codepoint = 0;
    FS_ASSERT(!out->has_failed);
    for (size_t at = 0; at < out->length;) {
        size_t bytes = text_decode(out->text + at, out->length - at, &codepoint);
        FS_ASSERT(bytes > 0);
        FS_ASSERT(codepoint >= 0x20 || codepoint == '\n' || codepoint == '\r');
        at += bytes;
    }
}

static void print_all(const struct review *review, const struct model *model)
{
    struct strbuf out;
    strbuf_init(&out, alloc_heap());
    export_markdown(&source, review, &out);
    check_text(&out);
    strbuf_reset(&out);
    export_json(&source, review, &out);
    check_text(&out);
    strbuf_reset(&out);
    csv_sample(model, &out);
    check_text(&out);
    strbuf_destroy(&out);
}

static void take_lines(struct review *review, struct model *model, const char *text, size_t size)
{
    static struct event_texts texts;
    struct event event;
    for (size_t at = 0; at < size;) {
        const char *end = memchr(text + at, '\n', size - at);
        size_t length = end != NULL ? (size_t)(end - text) - at : size - at;
        if (event_decode(text + at, length, &event, &texts, NULL) == ST_OK) {
            model_apply(model, &event);
            review_take(review, model, &event);
        }
        at += length + 1;
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct review review;
    struct model *model = model_create(alloc_heap(), &limits);
    FS_ASSERT(model != NULL);
    FS_ASSERT(review_begin(&review, model) == ST_OK);
    take_lines(&review, model, (const char *)data, size);
    review_end(&review, model);
    print_all(&review, model);
    review_destroy(&review);
    model_destroy(model);
    return 0;
}
