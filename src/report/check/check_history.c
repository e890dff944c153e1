/*
 * check_history.c - confirm a readiness problem before anyone is paged for it.
 *
 * Rules: a problem counts once two reports in a row have it for the same stream, server or login, so
 *        new streams that each get a mirror in time never count. An improvement counts at once.
 * See:   tests/unit/webhooks/test_tracker.c
 */
#include "farshore/report/check_history.h"

#include <stdio.h>

#include "farshore/base/text.h"

/* A check that a report leaves out has nothing to object to. */
static const struct ready_check *find_check(const struct ready_report *report, const char *id)
{
    static const struct ready_check absent = {.result = READY_GO};
    for (size_t i = 0; i < report->count; i++) {
        if (text_equal(report->checks[i].id, id)) {
            return &report->checks[i];
        }
    }
    return &absent;
}

/* The first item with the check's result, and with that name unless it is NULL; NULL none. */
static const struct ready_item *find_item(const struct ready_check *check, const char *name)
{
    for (uint32_t i = 0; i < check->item_count; i++) {
        const struct ready_item *item = &check->items[i];
        if (item->result == check->result && (name == NULL || text_equal(item->name, name))) {
            return item;
        }
    }
    return NULL;
}

static bool is_repeated(const struct ready_check *check, const struct ready_check *before)
{
    bool is_same = find_item(check, NULL) == NULL;
    for (uint32_t i = 0; i < check->item_count && !is_same && check->result == before->result;
         i++) {
        is_same = check->items[i].result == check->result &&
                  find_item(before, check->items[i].name) != NULL;
    }
    return is_same && check->result == before->result;
}

static void confirm(struct confirmed_check *row, const struct ready_check *check)
{
    const struct ready_item *item = find_item(check, NULL);
    row->result = check->result;
    row->is_effect =
        check->result == READY_UNKNOWN || (item != NULL && item->cause.follows != NULL);
    row->is_unchecked = check->is_unchecked;
    if (check->result != READY_GO) {
        text_copy(row->consequence, sizeof(row->consequence),
                  check->consequence != NULL ? check->consequence : "");
        (void)snprintf(row->detail, sizeof(row->detail), "%s: %s",
                       item != NULL ? item->name : check->id,
                       item != NULL ? item->text : check->evidence.text);
        (void)text_drop_partial(row->detail);
    }
}

static void add_row(struct check_history *history, const char *id)
{
    for (size_t i = 0; i < history->count; i++) {
        if (text_equal(history->rows[i].id, id)) {
            return;
        }
    }
    history->rows[history->count++].id = id;
}

bool check_history_add(struct check_history *history, struct ready_report *report)
{
    bool is_open = false;
    for (size_t i = 0; i < report->count; i++) {
        add_row(history, report->checks[i].id);
    }
    for (size_t i = 0; i < history->count; i++) {
        struct confirmed_check *row = &history->rows[i];
        const struct ready_check *check = find_check(report, row->id);
        if ((check->result <= row->result && check->result != READY_UNKNOWN) ||
            is_repeated(check, find_check(&history->last, row->id))) {
            confirm(row, check);
        }
        is_open = is_open || row->result != check->result;
    }
    history->has_unconfirmed = is_open;
    history->is_known = history->is_known || !is_open || history->last.count > 0;
    ready_report_end(&history->last);
    history->last = *report;
    return is_open;
}
