/*
 * guard_lines.c - the findings of a plan's guards as lines of its form.
 *
 * Rules: every kind of reason comes before any long list of streams, and no text loses its end.
 *        A remedy never names an option of the command line.
 * See:   tests/unit/console/forms/test_plan_form.c
 */
#include "guard_lines.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/text.h"
#include "farshore/report/guard_groups.h"
#include "farshore/report/guard_words.h"
#include "farshore/report/plan_summary.h"
#include "farshore/ui/action.h"

#define LINES_FOR_REST 24 /* form lines that long lists of streams must leave free */
#define GROUP_SHOWN 3     /* a group of up to so many findings is shown in full */

const char *guard_lines_command(const struct plan *plan)
{
    return plan->is_without_workloads ? action_name(ACTION_NATS_FAILOVER)
                                      : name_of(&names_plan_verb, plan->verb);
}

/* Advice about ^N comes last in a remedy. In a form without that key, the remedy ends before that sentence. */
static const char *find_remedy_end(const struct plan *plan, const char *text)
{
    const char *end = strstr(text, "^N");
    if (end == NULL || plan_has_names_choice(plan)) {
        return text + strlen(text);
    }
    while (end > text && strncmp(end - 1, ". ", 2) != 0) {
        end--;
    }
    return end;
}

/* Append a console remedy, with its placeholders filled in. */
static void put_console_remedy(const struct plan *plan, const char *text, struct strbuf *out)
{
    static const char verb[] = "{verb}", from[] = "{from}";
    const char *end = find_remedy_end(plan, text);
    while (text < end) {
        if (strncmp(text, verb, strlen(verb)) == 0) {
            strbuf_put(out, guard_lines_command(plan));
            text += strlen(verb);
        } else if (strncmp(text, from, strlen(from)) == 0) {
            strbuf_put(out, plan->from);
            text += strlen(from);
        } else {
            strbuf_put_char(out, *text++);
        }
    }
    if (*end != '\0' && plan->verb == VERB_PROMOTE) {
        STRBUF_PUT(out, out->length > 0 ? " " : "",
                   "To keep the streams' names, press ESC and type :nats-failover.");
    }
}

void guard_lines_remedy(const struct plan *plan, const struct guard_finding *finding,
                        struct ui_form *out)
{
    TEXT_BUF(text);
    if (finding->console_remedy != NULL) {
        put_console_remedy(plan, finding->console_remedy, &text);
    } else {
        strbuf_put(&text, finding->remedy);
    }
    if (text.length > 0) {
        ui_form_add(out, SEV_INFO, "What to do", "", -1, text.text);
    }
}

static struct ui_form_line head_of(const struct guard_finding *finding)
{
    struct ui_form_line head = {.severity = guard_severity(finding), .age_ns = finding->age_ns};
    text_copy(head.mark, sizeof(head.mark),
              head.severity == SEV_OK ? "PASSED" : guard_result_name(finding));
    text_copy(head.title, sizeof(head.title), finding->title);
    return head;
}

/* List the group's streams, with their accounts only if they are in more than one account. */
static void put_subjects(const struct guard_report *report, uint32_t first, size_t most_bytes,
                         struct strbuf *out)
{
    uint32_t left_out = 0;
    bool has_several = false;
    for (uint32_t at = first; at < report->count; at = guard_group_next(report, at)) {
        const char *account = report->rows[at].reason.account;
        has_several = has_several ||
                      (account != NULL && !text_equal(account, report->rows[first].reason.account));
    }
    for (uint32_t at = first; at < report->count; at = guard_group_next(report, at)) {
        const struct guard_reason *reason = &report->rows[at].reason;
        bool has_account = has_several && reason->account != NULL;
        if (out->length > most_bytes) {
            left_out++;
            continue;
        }
        strbuf_printf(out, " %s%s%s", has_account ? reason->account : "", has_account ? "/" : "",
                      reason->subject);
    }
    if (left_out > 0) {
        strbuf_printf(out, " and %u more", left_out);
    }
}

/* The id is shown without its ":STREAM", which the text names. */
static void add_group(const struct plan *plan, const struct guard_report *report, uint32_t first,
                      struct ui_form *out)
{
    uint32_t size = guard_group_size(report, first);
    uint32_t shown = size > GROUP_SHOWN ? 1 : size;
    TEXT_BUF(text);
    for (uint32_t i = 0, at = first; i < shown; i++, at = guard_group_next(report, at)) {
        const struct guard_finding *finding = &report->rows[at];
        const struct ui_form_line head = head_of(finding);
        strbuf_reset(&text);
        strbuf_printf(&text, "%s (%.*s", finding->text, (int)strcspn(finding->id, ":"),
                      finding->id);
        if (size > shown) {
            strbuf_printf(&text, ", and %u more like it", size - shown);
        }
        strbuf_put(&text, ")");
        ui_form_add_text(out, &head, text.text);
        if ((finding->state != GUARD_GO || finding->is_note) && i + 1 == shown) {
            guard_lines_remedy(plan, finding, out);
        }
    }
}

/* Name the streams of a group that add_group() has only counted. */
static void add_subjects(const struct plan *, const struct guard_report *report, uint32_t first,
                         struct ui_form *out)
{
    const struct guard_finding *finding = &report->rows[first];
    struct ui_form_line head = head_of(finding);
    uint32_t size = guard_group_size(report, first);
    if (size <= GROUP_SHOWN || finding->reason.subject == NULL || head.severity == SEV_OK ||
        out->line_count >= FORM_LINES - LINES_FOR_REST) {
        return;
    }
    TEXT_BUF(text);
    strbuf_printf(&text, "all %u:", size);
    put_subjects(report, first,
                 (FORM_LINES - LINES_FOR_REST - out->line_count) * (sizeof(head.text) * 3 / 4),
                 &text);
    head.age_ns = -1;
    ui_form_add_text(out, &head, text.text);
}

typedef void group_fn(const struct plan *plan, const struct guard_report *report, uint32_t first,
                      struct ui_form *out);

static void add_worst_first(const struct plan *plan, const struct guard_report *report,
                            group_fn *add, struct ui_form *out)
{
    for (int severity = SEV_CRIT; severity >= SEV_OK; severity--) {
        for (uint32_t i = 0; i < report->count; i++) {
            if (guard_is_listed(&report->rows[i]) &&
                (int)guard_severity(&report->rows[i]) == severity) {
                add(plan, report, i, out);
            }
        }
    }
}

void guard_lines_all(const struct plan *plan, const struct guard_report *report,
                     struct ui_form *out)
{
    add_worst_first(plan, report, add_group, out);
    add_worst_first(plan, report, add_subjects, out);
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
