/*
 * suite.c - the document that `farshore drill` prints: one report or all, with their comparisons.
 *
 * See: docs/tasks/drills.md "The report"; docs/reference/formats.md "Drill report"
 */
#include "farshore/drill/suite.h"

#include <string.h>

#include "compare.h"
#include "farshore/report/markdown.h"
#include "grid.h"

static bool is_skipped(const struct drill_entry *entry)
{
    return entry->skipped[0] != '\0';
}

static const struct baseline *baseline_of(const struct drill_suite *suite,
                                          const struct drill_entry *entry)
{
    return suite->baselines != NULL ? baselines_find(suite->baselines, entry->report.scenario)
                                    : NULL;
}

enum drill_result drill_suite_result(const struct drill_suite *suite)
{
    enum drill_result worst = DRILL_RESULT_PASSED;
    for (size_t i = 0; i < suite->count && worst != DRILL_RESULT_FAILED; i++) {
        const struct drill_entry *entry = &suite->entries[i];
        enum drill_result result =
            is_skipped(entry) ? DRILL_RESULT_INCONCLUSIVE : drill_result(&entry->report);
        worst = result != DRILL_RESULT_PASSED ? result : worst;
    }
    return worst;
}

/* ---- Markdown ---- */

static void put_entry(const struct drill_suite *suite, const struct drill_entry *entry,
                      struct strbuf *out)
{
    const struct baseline *baseline = baseline_of(suite, entry);
    drill_markdown(&entry->report, out);
    if (baseline != NULL) {
        compare_markdown(&entry->report, baseline, out);
    } else if (suite->baselines != NULL) {
        strbuf_put(out, "\n## Comparison\n\nThe earlier report has no run of this drill.\n");
    }
}

/* A report whose headings are one level deeper. */
static void put_section(const struct drill_suite *suite, const struct drill_entry *entry,
                        struct strbuf *out)
{
    TEXT_BUF(text);
    put_entry(suite, entry, &text);
    strbuf_put_char(out, '\n');
    for (size_t i = 0; i < text.length; i++) {
        if (text.text[i] == '#' && (i == 0 || text.text[i - 1] == '\n')) {
            strbuf_put_char(out, '#');
        }
        strbuf_put_char(out, text.text[i]);
    }
    out->has_failed = out->has_failed || text.has_failed;
}

static void put_summary(const struct drill_suite *suite, struct strbuf *out)
{
    struct grid grid;
    const char *separator = "\n";
    strbuf_printf(out, "# Drills: %s\n", drill_result_heading(drill_suite_result(suite)));
    grid_begin(&grid, "ll");
    grid_add_all(&grid, (const char *const[]){"drill", "result", NULL});
    for (size_t i = 0; i < suite->count; i++) {
        const struct drill_entry *entry = &suite->entries[i];
        grid_add(&grid, entry->report.scenario);
        grid_add(&grid, is_skipped(entry) ? "SKIPPED"
                                          : drill_result_heading(drill_result(&entry->report)));
    }
    grid_end(&grid, out);
    for (size_t i = 0; i < suite->count; i++) {
        char text[DRILL_REASON_BYTES];
        const struct drill_entry *entry = &suite->entries[i];
        const char *reason =
            is_skipped(entry) ? entry->skipped : drill_reason(&entry->report, text);
        if (reason[0] != '\0') {
            strbuf_printf(out, "%s- %s: ", separator, entry->report.scenario);
            markdown_text(out, reason);
            strbuf_put(out, "\n");
            separator = "";
        }
    }
}

void drill_suite_markdown(const struct drill_suite *suite, struct strbuf *out)
{
    if (!suite->is_all) {
        put_entry(suite, &suite->entries[0], out);
        return;
    }
    put_summary(suite, out);
    for (size_t i = 0; i < suite->count; i++) {
        if (!is_skipped(&suite->entries[i])) {
            put_section(suite, &suite->entries[i], out);
        }
    }
}

/* ---- JSON ---- */

static void put_object(const struct drill_suite *suite, const struct drill_entry *entry,
                       struct json_out *out)
{
    const struct baseline *baseline = baseline_of(suite, entry);
    const char *folder = entry->report.folder;
    json_open(out, NULL, '{');
    if (is_skipped(entry)) {
        json_text(out, "scenario", entry->report.scenario);
        json_bool(out, "passed", false);
        json_text(out, "result", "skipped");
        json_text(out, "reason", entry->skipped);
        json_text(out, "folder", folder[0] != '\0' ? folder : NULL);
    } else {
        drill_json_members(&entry->report, out);
    }
    if (baseline != NULL && !is_skipped(entry)) {
        compare_json(&entry->report, baseline, out);
    } else {
        json_text(out, "comparison", NULL);
    }
    json_close(out, '}');
}

void drill_suite_json(const struct drill_suite *suite, struct strbuf *buf)
{
    struct json_out out = json_out(buf);
    if (suite->is_all) {
        enum drill_result result = drill_suite_result(suite);
        json_open(&out, NULL, '{');
        json_text(&out, "scenario", "all");
        json_bool(&out, "passed", result == DRILL_RESULT_PASSED);
        json_text(&out, "result", drill_result_name(result));
        json_open(&out, "drills", '[');
    }
    for (size_t i = 0; i < suite->count; i++) {
        put_object(suite, &suite->entries[i], &out);
    }
    if (suite->is_all) {
        json_close(&out, ']');
        json_close(&out, '}');
    }
    strbuf_put_char(buf, '\n');
}
