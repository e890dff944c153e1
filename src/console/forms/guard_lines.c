/*
 * guard_lines.c - the findings of a plan's guards as lines of its form.
 *
 * Rules: every kind of reason comes before any long list of streams, and no text loses its end.
 * See:   tests/unit/console/forms/test_plan_form.c
 */
#include "guard_lines.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/text.h"
#include "report/plan/guard_groups.h"
#include "report/plan/guard_words.h"

#define LINES_FOR_REST 50 /* form lines that long lists of streams must leave free */

/* Copy a guard's text, replacing command-line options with the console's equivalent commands. */
static void put_for_console(const struct plan *plan, const char *text, struct strbuf *out)
{
    static const struct {
        const char *shell, *console;
        bool has_verb;
    } words[] = {{"--assert-death REASON", " dead REASON", true},
                 {"--waive ", " waive ", true},
                 {"--create-empty STREAM", " create-empty STREAM", true},
                 {"`farshore plan offline`", ":offline", false},
                 {"--no-keep-names", "^N", false},
                 {"--keep-names", "^N", false},
                 {"farshore run --resume", ":run", false}};
    const size_t count = ARRAY_COUNT(words);
    while (text[0] != '\0') {
        size_t i = 0;
        while (i < count && strncmp(text, words[i].shell, strlen(words[i].shell)) != 0) {
            i++;
        }
        if (i == count) {
            strbuf_put_char(out, *text++);
            continue;
        }
        if (words[i].has_verb) {
            strbuf_printf(out, ":%s", name_of(&names_plan_verb, plan->verb));
        }
        strbuf_put(out, words[i].console);
        text += strlen(words[i].shell);
    }
}

/* Append the finding's text and " (G23", without the id's ":STREAM", which the text names. */
static void put_finding(const struct plan *plan, const struct guard_finding *finding,
                        struct strbuf *out)
{
    put_for_console(plan, finding->text, out);
    strbuf_printf(out, " (%.*s", (int)strcspn(finding->id, ":"), finding->id);
}

static struct ui_form_line head_of(const struct guard_finding *finding, const char *label)
{
    struct ui_form_line head = {.severity = plan_finding_severity(finding), .age_ns = -1};
    text_copy(head.mark, sizeof(head.mark), label);
    text_copy(head.title, sizeof(head.title), finding->title);
    return head;
}

static void add_remedy(const struct plan *plan, const struct guard_finding *finding,
                       struct ui_form *out)
{
    struct strbuf text;
    strbuf_init(&text, alloc_heap());
    put_for_console(plan, finding->remedy, &text);
    if (text.length > 0) {
        ui_form_add(out, SEV_INFO, " What to do", "", -1, text.text);
    }
    strbuf_destroy(&text);
}

void guard_lines_row(const struct plan *plan, const struct summary_row *row, struct ui_form *out)
{
    struct ui_form_line head = head_of(row->finding, row->label);
    struct strbuf text;
    strbuf_init(&text, alloc_heap());
    head.is_minor = row->severity == SEV_UNKNOWN || row->finding->is_note;
    put_finding(plan, row->finding, &text);
    if (row->more > 0) {
        strbuf_printf(&text, ", and %u more like it: ^G lists them", row->more);
    }
    strbuf_put(&text, ")");
    ui_form_add_text(out, &head, text.text);
    strbuf_destroy(&text);
    if (row->severity == SEV_CRIT) {
        add_remedy(plan, row->finding, out);
    }
}

/* List the group's streams, with their accounts only if they are in more than one account. */
static void put_subjects(const struct guard_report *report, uint32_t first, struct strbuf *out)
{
    bool has_several = false;
    for (uint32_t at = first; at < report->count; at = guard_group_next(report, at)) {
        const char *account = report->rows[at].reason.account;
        has_several = has_several ||
                      (account != NULL && !text_equal(account, report->rows[first].reason.account));
    }
    for (uint32_t at = first; at < report->count; at = guard_group_next(report, at)) {
        const struct guard_reason *reason = &report->rows[at].reason;
        bool has_account = has_several && reason->account != NULL;
        strbuf_printf(out, " %s%s%s", has_account ? reason->account : "", has_account ? "/" : "",
                      reason->subject);
    }
}

static void add_group(const struct plan *plan, const struct guard_report *report, uint32_t first,
                      struct ui_form *out)
{
    uint32_t size = guard_group_size(report, first);
    uint32_t shown = size > GUARD_GROUP_SHOWN ? 1 : size;
    struct strbuf text;
    strbuf_init(&text, alloc_heap());
    for (uint32_t i = 0, at = first; i < shown; i++, at = guard_group_next(report, at)) {
        const struct guard_finding *finding = &report->rows[at];
        bool has_passed = plan_finding_severity(finding) == SEV_OK;
        struct ui_form_line head =
            head_of(finding, has_passed ? "PASSED" : guard_result_name(finding));
        head.age_ns = finding->age_ns;
        strbuf_reset(&text);
        put_finding(plan, finding, &text);
        strbuf_put(&text, ")");
        if (size > shown) {
            strbuf_printf(&text, "; likewise for all of these %u:", size);
            put_subjects(report, first, &text);
        }
        size_t lines = text.length / (sizeof(head.text) / 2);
        if (size > shown && out->line_count + lines > FORM_LINES - LINES_FOR_REST) {
            strbuf_reset(&text);
            put_finding(plan, finding, &text);
            strbuf_printf(&text, ", and %u more like it: `farshore plan --verbose` lists them)",
                          size - shown);
        }
        ui_form_add_text(out, &head, text.text);
        if (finding->state != GUARD_GO && i + 1 == shown) {
            add_remedy(plan, finding, out);
        }
    }
    strbuf_destroy(&text);
}

void guard_lines_all(const struct plan *plan, const struct guard_report *report,
                     struct ui_form *out)
{
    for (int severity = SEV_CRIT; severity >= SEV_OK; severity--) {
        for (uint32_t i = 0; i < report->count; i++) {
            if (plan_lists_finding(&report->rows[i]) &&
                (int)plan_finding_severity(&report->rows[i]) == severity) {
                add_group(plan, report, i, out);
            }
        }
    }
}

static void add_accepted(void *context, const char *text)
{
    struct ui_form *form = context;
    size_t before = form->line_count;
    if (form->footer == 0) {
        ui_form_add(form, SEV_INFO, "", "", -1, "");
    }
    ui_form_add(form, SEV_WARN, form->footer == 0 ? ACCEPT_LABEL : "", "", -1, text);
    form->footer += form->line_count - before;
}

void guard_lines_accepted(const char *phrase, struct ui_form *out)
{
    phrase_explain(phrase, add_accepted, out);
}
