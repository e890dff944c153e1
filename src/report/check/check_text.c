/*
 * check_text.c - a readiness report as text: would a failover work, and what to do if not.
 *
 * check_text() has the problems by their consequence. check_table(), for --verbose, has one line per
 * check, then the remedy and the first failing items of each that is not GO.
 * See:   docs/guide/check.md "Check readiness"
 */
#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/report/check.h"
#include "report/format/table.h"

#define AGE_BYTES DURATION_TEXT_BYTES

#define COMMAND "`farshore "
#define LEAST_COLUMNS 40

static const char *const words[] = {
    "a failover would work now",
    "a failover would work, with warnings",
    "unknown whether a failover would work",
    "not ready for a failover",
};

void check_summary(const struct ready_report *report, struct strbuf *out)
{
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
}

/* ---- what to fix ---- */

/* The bytes up to the next blank outside backquotes, so that a command stays on one line. */
static size_t measure_word(const char *text, size_t *columns)
{
    bool is_quoted = false;
    size_t length = 0;
    *columns = 0;
    for (; text[length] != '\0' && (is_quoted || text[length] != ' '); length++) {
        is_quoted =
            text[length] == '`' ? !is_quoted && strchr(text + length + 1, '`') != NULL : is_quoted;
        *columns += ((unsigned char)text[length] & 0xc0) != 0x80 ? 1 : 0;
    }
    return length;
}

/* The text begins in `column`, and its further lines in `indent`. */
static void put_wrapped(const struct check_style *style, const char *text, size_t column,
                        size_t indent, struct strbuf *out)
{
    for (bool is_first = true; *text != '\0'; is_first = false) {
        size_t columns, length = measure_word(text, &columns);
        if (!is_first && style->columns >= LEAST_COLUMNS && column + 1 + columns > style->columns) {
            strbuf_printf(out, "\n%*s", (int)indent, "");
            column = indent;
        } else if (!is_first) {
            strbuf_put_char(out, ' ');
            column++;
        }
        strbuf_printf(out, "%.*s", (int)length, text);
        column += columns;
        text += length + strspn(text + length, " ");
    }
}

/* Append "STOP" SEPARATOR TEXT as a line; the text's further lines are indented to match. */
static void print_result(const struct check_style *style, enum ready_result result,
                         const char *separator, const char *text, struct strbuf *out)
{
    static const char *const colors[] = {[READY_GO] = "\033[1;32m",
                                         [READY_WARN] = "\033[1;33m",
                                         [READY_UNKNOWN] = "\033[1;35m",
                                         [READY_STOP] = "\033[1;31m"};
    const char *word = name_of(&names_ready_result, result);
    size_t column = strlen(word) + strlen(separator);
    STRBUF_PUT(out, style->has_color ? colors[result] : "", word,
               style->has_color ? "\033[0;1m" : "", separator);
    put_wrapped(style, text, column, column, out);
    strbuf_put(out, style->has_color ? "\033[0m\n" : "\n");
}

static void print_fix(const struct check_style *style, const char *label, const char *text,
                      struct strbuf *out)
{
    TEXT_BUF_IN(fix, out->alloc);
    for (const char *at; style->config_path != NULL && (at = strstr(text, COMMAND)) != NULL;
         text = at + strlen(COMMAND)) {
        strbuf_printf(&fix, "%.*s" COMMAND "--config ", (int)(at - text), text);
        strbuf_put_shell(&fix, style->config_path);
        strbuf_put_char(&fix, ' ');
    }
    strbuf_put(&fix, text);
    strbuf_put(out, label);
    put_wrapped(style, fix.text, strlen(label), strlen(label), out);
    strbuf_put_char(out, '\n');
    out->has_failed = out->has_failed || fix.has_failed;
}

static void print_line(const struct check_style *style, const struct ready_line *line,
                       struct strbuf *out)
{
    switch (line->kind) {
    case READY_LINE_PROBLEM:
        strbuf_put_char(out, '\n');
        print_result(style, line->result, "  ", line->text, out);
        break;
    case READY_LINE_DETAIL:
        strbuf_put(out, "      ");
        put_wrapped(style, line->text, 6, 8, out);
        strbuf_put_char(out, '\n');
        break;
    case READY_LINE_FIX:
        print_fix(style, "      Fix: ", line->text, out);
        break;
    case READY_LINE_OR:
        print_fix(style, "      Or:  ", line->text, out);
        break;
    case READY_LINE_PASTE:
        STRBUF_PUT(out, line->text, "\n"); /* YAML depends on its indentation */
        break;
    }
}

static void print_rest(const struct ready_report *report, const struct check_style *style,
                       struct strbuf *out)
{
    uint32_t passed = 0, unknown = 0, unchecked = 0, notes = 0;
    for (size_t i = 0; i < report->count; i++) {
        const struct ready_check *check = &report->checks[i];
        bool is_go = check->result == READY_GO;
        uint32_t before = notes;
        passed += is_go && !check->is_unchecked ? 1 : 0;
        unchecked += is_go && check->is_unchecked ? 1 : 0;
        unknown += check->result == READY_UNKNOWN ? 1 : 0;
        for (uint32_t k = 0; k < check->item_count; k++) {
            notes += check->items[k].is_note && !check->items[k].is_elsewhere ? 1 : 0;
        }
        notes += is_go && notes == before && check->remedy.length > 0 ? 1 : 0;
    }
    TEXT_BUF_IN(text, out->alloc);
    strbuf_printf(&text, "%u check%s passed", passed, passed == 1 ? "" : "s");
    if (unknown > 0) {
        strbuf_printf(&text, ", %u UNKNOWN", unknown);
    }
    if (unchecked > 0) {
        strbuf_printf(&text, ", %u NOT CHECKED", unchecked);
    }
    if (notes > 0) {
        strbuf_printf(&text, ", %u note%s", notes, notes == 1 ? "" : "s");
    }
    strbuf_put(&text, "; --verbose lists them.");
    put_wrapped(style, text.text, 0, 0, out);
    strbuf_put_char(out, '\n');
    out->has_failed = out->has_failed || text.has_failed;
}

void check_text(const struct ready_report *report, const char *context,
                const struct check_style *style, struct strbuf *out)
{
    print_head(report, context, out);
    if (report->has_failed) {
        print_result(style, READY_UNKNOWN, ": ", "out of memory", out);
        return;
    }
    print_result(style, report->worst, ": ", words[report->worst], out);
    for (uint32_t i = 0; i < report->line_count; i++) {
        print_line(style, &report->lines[i], out);
    }
    strbuf_put(out, report->line_count > 0 ? "\n" : "");
    print_rest(report, style, out);
}

/* ---- every check ---- */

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

void check_table(const struct ready_report *report, const char *context, struct strbuf *out)
{
    print_head(report, context, out);
    check_summary(report, out);
    strbuf_put(out, "\n\n");
    print_lines(report, out);
    print_details(report, out);
}
