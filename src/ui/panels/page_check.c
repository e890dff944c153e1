/*
 * page_check.c - the `:check` page: the result of `farshore check` inside the console.
 *
 * Shows the app's report with its age: what to fix, as `farshore check` prints it, and then every
 * check with its evidence. While a check runs, the page shows its progress.
 */
#include <stdio.h>
#include <string.h>

#include "ui/widgets/screen.h"

static enum severity severity_of(enum ready_result result)
{
    switch (result) {
    case READY_GO:
        return SEV_OK;
    case READY_WARN:
        return SEV_WARN;
    case READY_STOP:
        return SEV_CRIT;
    case READY_UNKNOWN:
        break;
    }
    return SEV_UNKNOWN;
}

static void put_result(struct line *line, enum ready_result result)
{
    line_to(line, 1);
    line_field(line, role_of_severity(severity_of(result)), 7,
               name_of(&names_ready_result, result));
}

static int draw_items(const struct area *area, int y, const struct ready_check *check)
{
    uint32_t hidden = 0;
    TEXT_BUF(text);
    for (uint32_t i = 0; i < check->item_count; i++) {
        const struct ready_item *item = &check->items[i];
        if (!ready_is_shown(check, i)) {
            hidden += ready_is_notable(item) ? 1 : 0;
            continue;
        }
        strbuf_reset(&text);
        STRBUF_PUT(&text, ready_item_word(item), " ");
        ready_put_item_line(item, &text);
        y = line_wrapped(area, y, 6, ROLE_TEXT, text.text, NULL);
        if (item->accept != NULL) {
            strbuf_reset(&text);
            STRBUF_PUT(&text, "- ", item->accept);
            y = line_wrapped(area, y, 8, ROLE_DIM, text.text, NULL);
        }
    }
    if (hidden > 0) {
        struct line line = line_begin(area, y++);
        line_to(&line, 6);
        line_printf(&line, ROLE_DIM, "and %u more; farshore check --json lists all", hidden);
    }
    return y;
}

static int draw_check(const struct area *area, int y, const struct ready_check *check)
{
    struct line line = line_begin(area, y);
    char text[UI_LINE_BYTES];
    if (check->is_unchecked && check->result == READY_GO) {
        line_put(&line, ROLE_UNKNOWN, ready_check_word(check));
    } else {
        put_result(&line, check->result);
    }
    line_to(&line, 12);
    line_field(&line, ROLE_TITLE, 10, check->id);
    y = area->cols < 60 ? line_wrapped(area, y + 1, 4, ROLE_TEXT, check->evidence.text, NULL)
                        : line_wrapped(area, y, 23, ROLE_TEXT, check->evidence.text, &line);
    y = draw_items(area, y, check);
    if (check->remedy.length > 0) {
        (void)snprintf(text, sizeof(text), "fix: %s", check->remedy.text);
        y = line_wrapped(area, y, 4, check->result == READY_GO ? ROLE_DIM : ROLE_WARN, text, NULL);
    }
    return y;
}

static int draw_advice(const struct area *area, int y, const struct ready_line *row)
{
    struct line line = line_begin(area, y);
    int column = area->cols < 60 ? 2 : 12;
    switch (row->kind) {
    case READY_LINE_PROBLEM:
        put_result(&line, row->result);
        return area->cols < 60 ? line_wrapped(area, y + 1, column, ROLE_TITLE, row->text, NULL)
                               : line_wrapped(area, y, column, ROLE_TITLE, row->text, &line);
    case READY_LINE_DETAIL:
        return line_wrapped(area, y, column, ROLE_TEXT, row->text, NULL);
    case READY_LINE_FIX:
    case READY_LINE_OR:
        line_to(&line, column);
        line_put(&line, ROLE_WARN, row->kind == READY_LINE_FIX ? "Fix:" : "Or:");
        return line_wrapped(area, y, column + 5, ROLE_WARN, row->text, &line);
    case READY_LINE_PASTE:
        break;
    }
    size_t indent = strspn(row->text, " ");
    return line_wrapped(area, y, column + 5 + (int)indent, ROLE_DIM, row->text + indent, NULL);
}

static int draw_head(const struct screen *screen, const struct area *area, int y)
{
    static const char *const words[] = {
        "a failover would work now",
        "a failover would work, with warnings",
        "unknown whether a failover would work",
        "a failover now would be refused or lose data",
    };
    const struct ready_report *report = screen->check.report;
    struct line line = line_begin(area, y);
    enum ready_result worst = report->has_failed ? READY_UNKNOWN : report->worst;
    put_result(&line, worst);
    line_to(&line, 12);
    line_words(&line, ROLE_TITLE, line_left(&line), words[worst]);
    line = line_begin(area, y + 1);
    line_to(&line, 12);
    line_put(&line, ROLE_DIM, "checked ");
    line_age(&line, ROLE_DIM, 0, model_at_ns(screen->model) - report->at_ns);
    line_put(&line, ROLE_DIM, " ago; :check runs the checks again");
    return y + 3;
}

static int check_draw(const struct screen *screen, const struct area *body, int y)
{
    const struct ready_report *report = screen->check.report;

    if (screen->check.progress != NULL) {
        struct line line = line_begin(body, y++);
        line_to(&line, 1);
        line_words(&line, ROLE_TEXT, line_left(&line), screen->check.progress);
        y++;
    }
    if (report == NULL) {
        if (screen->check.progress == NULL) {
            y = line_wrapped(body, y, 1, ROLE_DIM, "nothing has been checked yet; type :check",
                             NULL);
        }
        return y;
    }
    y = draw_head(screen, body, y);
    for (uint32_t i = 0; i < report->line_count; i++) {
        y = draw_advice(body, y, &report->lines[i]);
        y += i + 1 == report->line_count || report->lines[i + 1].kind == READY_LINE_PROBLEM ? 1 : 0;
    }
    y = line_wrapped(body, y, 1, ROLE_DIM, "All checks:", NULL);
    for (int result = READY_STOP; result >= READY_GO; result--) {
        for (size_t i = 0; i < report->count; i++) {
            if ((int)report->checks[i].result == result) {
                y = draw_check(body, y, &report->checks[i]);
            }
        }
    }
    return y;
}

const struct page page_check = {
    .name = "check",
    .not_recorded = "the page of :check",
    .title = "CHECK  would a failover work now?",
    .draw = check_draw,
};
