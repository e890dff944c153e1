/*
 * guard_lines.c - the findings of a plan's guards as lines of its form.
 *
 * Rules: every kind of reason comes before any long list of streams, and no text loses its end.
 * See:   tests/unit/console/forms/test_plan_form.c
 */
#include "guard_lines.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/text.h"
#include "report/plan/guard_groups.h"

#define LINES_FOR_REST 50 /* of the form, which lists of streams leave free */

/* Evidence and remedies name command-line options: the console has commands of its own for them. */
static void put_for_console(const struct plan *plan, const char *text, struct strbuf *out)
{
    static const struct {
        const char *shell, *console;
        bool has_verb;
    } words[] = {{"--assert-death REASON", " dead REASON", true},
                 {"--waive ", " waive ", true},
                 {"--no-keep-names", "^N", false},
                 {"--keep-names", "^N", false},
                 {"farshore run --resume", ":run", false}};
    const size_t count = sizeof(words) / sizeof(words[0]);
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

/* Add as much of a text as one line of the form holds, up to a space. Returns the rest. */
static const char *add_part(const struct ui_form_line *head, const char *text, struct ui_form *out)
{
    char part[sizeof(head->text)];
    text_copy(part, sizeof(part), text);
    char *space = strrchr(part, ' ');
    if (text[strlen(part)] != '\0' && space != NULL && space > part) {
        *space = '\0';
    }
    ui_form_add(out, head->severity, head->mark, head->name, head->age_ns, part);
    text += strlen(part);
    return text + strspn(text, " ");
}

/* Add a text on as many lines as it needs, while the form has fewer than `most`. Returns what is left of it. */
static const char *add_text(struct ui_form_line head, const char *text, size_t most,
                            struct ui_form *out)
{
    while (text[0] != '\0' && out->line_count < most) {
        text = add_part(&head, text, out);
        head = (struct ui_form_line){.severity = head.severity, .age_ns = -1};
    }
    return text;
}

/* is_of_group: without the stream that an id such as "G23:JOBS" names. */
static struct ui_form_line head_of(const struct guard_finding *row, bool is_of_group)
{
    struct ui_form_line head = {.age_ns = row->age_ns};
    bool is_checked = row->check == GUARD_CHECKED;
    head.severity = !is_checked                ? SEV_UNKNOWN
                    : row->state == GUARD_GO   ? SEV_OK
                    : row->state == GUARD_WARN ? SEV_WARN
                                               : SEV_CRIT;
    /* The full words would widen the first column of every line. */
    text_copy(head.mark, sizeof(head.mark), is_checked ? guard_result_name(row) : "GUARD");
    text_copy(head.name, sizeof(head.name), row->id);
    if (is_of_group) {
        head.name[strcspn(head.name, ":")] = '\0';
    }
    return head;
}

/* more: how many further findings this one stands for. */
static void add_finding(const struct plan *plan, const struct guard_finding *row, bool has_title,
                        uint32_t more, struct ui_form *out)
{
    struct strbuf text;
    strbuf_init(&text, alloc_heap());
    if (row->check == GUARD_NOT_CHECKED) {
        strbuf_printf(&text, "%s: ", guard_result_name(row));
    }
    if (has_title) {
        strbuf_printf(&text, "%s: ", row->title);
    }
    put_for_console(plan, row->text, &text);
    if (more > 0) {
        strbuf_printf(&text, " (and %u more like it, listed below)", more);
    }
    (void)add_text(head_of(row, more > 0), text.text, FORM_LINES, out);
    strbuf_destroy(&text);
}

static void add_remedy(const struct plan *plan, const struct guard_finding *row,
                       struct ui_form *out)
{
    struct ui_form_line head = {.severity = SEV_INFO, .mark = "REMEDY", .age_ns = -1};
    struct strbuf text;
    strbuf_init(&text, alloc_heap());
    text_copy(head.name, sizeof(head.name), row->id);
    put_for_console(plan, row->remedy, &text);
    (void)add_text(head, text.text, FORM_LINES, out);
    strbuf_destroy(&text);
}

/* The confirmation phrase has its own place at the bottom of the form. */
static bool is_listed(const struct guard_finding *row)
{
    return strcmp(row->id, "G11") != 0;
}

/* last: the finding on the line above, whose title is not repeated; NULL none. */
static void add_group(const struct plan *plan, const struct guard_report *report, uint32_t first,
                      const struct guard_finding **last, struct ui_form *out)
{
    uint32_t size = guard_group_size(report, first);
    uint32_t shown = size > GUARD_GROUP_SHOWN ? 1 : size;
    for (uint32_t i = 0, at = first; i < shown; i++) {
        const struct guard_finding *row = &report->rows[at];
        add_finding(plan, row, *last == NULL || !text_equal((*last)->title, row->title),
                    size - shown, out);
        *last = row;
        at = guard_group_next(report, at);
        bool is_repeated = i + 1 < shown && strcmp(report->rows[at].remedy, row->remedy) == 0;
        if (row->state == GUARD_STOP && !row->is_waived && !is_repeated) {
            add_remedy(plan, row, out);
        }
    }
}

void guard_lines_obstacles(const struct plan *plan, const struct guard_report *report,
                           struct ui_form *out)
{
    const struct guard_finding *last = NULL;
    uint32_t unchecked = 0;
    char text[96] = "nothing stands in the way: every guard holds";
    for (int state = GUARD_STOP; state > GUARD_GO; state--) {
        for (uint32_t i = 0; i < report->count; i++) {
            if ((int)report->rows[i].state == state && is_listed(&report->rows[i])) {
                add_group(plan, report, i, &last, out);
            }
        }
    }
    for (uint32_t i = 0; i < report->count; i++) {
        unchecked += report->rows[i].check == GUARD_NOT_CHECKED ? 1 : 0;
    }
    if (unchecked > 0) {
        (void)snprintf(text, sizeof(text), "nothing stands in the way; %u NOT CHECKED, see below",
                       unchecked);
    }
    if (last == NULL) {
        ui_form_add(out, SEV_OK, "GO", "", -1, text);
    }
}

/* The account is named only where the group has streams of several. */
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

void guard_lines_subjects(const struct guard_report *report, struct ui_form *out)
{
    struct strbuf text;
    bool is_cut = false;
    strbuf_init(&text, alloc_heap());
    for (uint32_t i = 0; i < report->count; i++) {
        const struct guard_finding *row = &report->rows[i];
        uint32_t size = row->state != GUARD_GO ? guard_group_size(report, i) : 0;
        if (size > GUARD_GROUP_SHOWN) {
            strbuf_reset(&text);
            strbuf_printf(&text, "all %u with the reason %s:", size, row->reason.kind);
            put_subjects(report, i, &text);
            is_cut = add_text(head_of(row, true), text.text, FORM_LINES - LINES_FOR_REST, out)[0] !=
                         '\0' ||
                     is_cut;
        }
    }
    if (is_cut) {
        ui_form_add(out, SEV_WARN, "MORE", "", -1,
                    "more names than this form holds: `farshore plan` lists them all");
    }
    strbuf_destroy(&text);
}

void guard_lines_others(const struct plan *plan, const struct guard_report *report,
                        struct ui_form *out)
{
    static const enum guard_check order[] = {GUARD_NOT_CHECKED, GUARD_CHECKED};
    for (size_t k = 0; k < sizeof(order) / sizeof(order[0]); k++) {
        for (uint32_t i = 0; i < report->count; i++) {
            const struct guard_finding *row = &report->rows[i];
            if (row->state == GUARD_GO && row->check == order[k] && is_listed(row)) {
                add_finding(plan, row, row->check == GUARD_NOT_CHECKED, 0, out);
            }
        }
    }
}
