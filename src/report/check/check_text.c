/*
 * check_text.c - a readiness report as text: would a failover work, and what to do if not.
 *
 * One line per check, then the remedy and the first failing items of each that is not GO.
 * See:   docs/SETUP.md "Check readiness"
 */
#include <stdio.h>

#include "check.h"
#include "farshore/base/duration.h"
#include "report/format/table.h"

#define AGE_BYTES DURATION_TEXT_BYTES

void check_summary(const struct ready_report *report, struct strbuf *out)
{
    static const char *const words[] = {
        "a failover would work now",
        "a failover would work, with warnings",
        "unknown whether a failover would work",
        "not ready for a failover",
    };
    if (report->has_failed) {
        strbuf_put(out, "UNKNOWN: out of memory");
        return;
    }
    strbuf_printf(out, "%s: %s", name_of(&names_ready_result, report->worst), words[report->worst]);
    for (size_t i = 0; i < report->count && report->worst != READY_GO; i++) {
        if (report->checks[i].result == report->worst) {
            strbuf_printf(out, "; check `%s`: %s", report->checks[i].id,
                          report->checks[i].evidence.text);
            return;
        }
    }
}

static void print_head(const struct ready_report *report, const char *context, struct strbuf *out)
{
    char when[DURATION_TEXT_BYTES] = "-";
    if (report->at_ns > 0) {
        time_print_iso(when, report->at_ns);
    }
    strbuf_printf(out, "%s  %s\n", when, context != NULL ? context : "-");
    check_summary(report, out);
    strbuf_put(out, "\n\n");
}

static void print_lines(const struct ready_report *report, struct strbuf *out)
{
    static const char *const heads[] = {"RESULT", "CHECK", ">AGE", "EVIDENCE", NULL};
    struct table table;
    table_begin(&table, heads);
    for (size_t i = 0; i < report->count; i++) {
        const struct ready_check *check = &report->checks[i];
        char age[AGE_BYTES] = "-";
        if (check->age_ns >= 0) {
            duration_print_age(age, check->age_ns);
        }
        table_cell(&table, ready_check_word(check));
        table_cell(&table, check->id);
        table_cell(&table, age);
        table_cell(&table, check->evidence.text);
    }
    table_end(&table, out);
}

static uint32_t count_notable(const struct ready_check *check)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < check->item_count; i++) {
        count += ready_is_notable(&check->items[i]) ? 1 : 0;
    }
    return count;
}

static void print_items(const struct ready_check *check, struct strbuf *out)
{
    uint32_t hidden = count_notable(check);
    for (uint32_t i = 0; i < check->item_count; i++) {
        const struct ready_item *item = &check->items[i];
        if (!ready_is_shown(check, i)) {
            continue;
        }
        hidden--;
        strbuf_printf(out, "  %-7s ", ready_item_word(item));
        ready_put_item_line(item, out);
        strbuf_put_char(out, '\n');
        if (item->accept != NULL) {
            strbuf_printf(out, "          - %s\n", item->accept);
        }
    }
    if (hidden > 0) {
        strbuf_printf(out, "          and %u more: --json lists all\n", hidden);
    }
}

/* Worst result first. */
static void print_details(const struct ready_report *report, struct strbuf *out)
{
    for (int result = READY_STOP; result >= READY_GO; result--) {
        for (size_t i = 0; i < report->count; i++) {
            const struct ready_check *check = &report->checks[i];
            if ((int)check->result != result ||
                (check->remedy.length == 0 && count_notable(check) == 0)) {
                continue;
            }
            strbuf_printf(out, "\n%s %s: %s%s\n", ready_check_word(check), check->id, check->title,
                          check->is_waivable ? " (may be waived by name)" : "");
            print_items(check, out);
            if (check->remedy.length > 0) {
                strbuf_printf(out, "  remedy: %s\n", check->remedy.text);
            }
        }
    }
}

void check_text(const struct ready_report *report, const char *context, struct strbuf *out)
{
    print_head(report, context, out);
    print_lines(report, out);
    print_details(report, out);
}
