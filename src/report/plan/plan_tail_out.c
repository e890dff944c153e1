/*
 * plan_tail_out.c - what only fenced streams have, by subject, for people and programs.
 *
 * See:   docs/OPERATIONS.md "Plans"; tests/unit/report/plan/test_plan_out.c
 */
#include "farshore/base/number.h"
#include "plan_out.h"
#include "report/format/table.h"

#define ROWS_MOST 20 /* subjects of one stream, for people */

void plan_tails_json(const struct plan *plan, struct json_out *out)
{
    if (plan->tail_count == 0) {
        return;
    }
    json_open(out, "tails", '[');
    for (size_t i = 0; i < plan->tail_count; i++) {
        const struct plan_tail *tail = &plan->tails[i];
        bool is_known = tail->why[0] == '\0';
        json_open(out, NULL, '{');
        json_text(out, "account", tail->account);
        json_text(out, "account_key", tail->account_key);
        json_text(out, "stream", tail->stream);
        json_text(out, "successor", tail->heir);
        json_text(out, "lack", is_known ? NULL : tail->why);
        json_int_or_null(out, "messages", is_known, (int64_t)tail->messages);
        json_int_or_null(out, "there", is_known, (int64_t)tail->there);
        json_int_or_null(out, "missing", is_known, (int64_t)tail->missing);
        json_int_or_null(out, "superseded", is_known, (int64_t)tail->old);
        json_int_or_null(out, "by_server", is_known, (int64_t)tail->by_server);
        json_int_or_null(out, "others", is_known, (int64_t)tail->others);
        json_open(out, "subjects", '[');
        for (size_t k = 0; k < tail->subject_count; k++) {
            json_open(out, NULL, '{');
            json_text(out, "subject", tail->subjects[k].subject);
            json_int(out, "messages", (int64_t)tail->subjects[k].messages);
            json_int(out, "there", (int64_t)tail->subjects[k].there);
            json_close(out, '}');
        }
        json_close(out, ']');
        json_close(out, '}');
    }
    json_close(out, ']');
}

static void put_count(struct table *table, uint64_t count)
{
    char text[NUMBER_TEXT_BYTES];
    number_print_grouped(text, (int64_t)count);
    table_cell(table, text);
}

static void put_row(struct table *table, const char *subject, uint64_t messages, uint64_t there)
{
    table_cell(table, subject);
    put_count(table, messages);
    put_count(table, there);
}

/* The largest by name, and all others as one. */
static void print_subjects(const struct plan_tail *tail, struct strbuf *out)
{
    static const char *const heads[] = {"SUBJECT", ">MESSAGES", ">THERE", NULL};
    struct table table;
    uint64_t messages = tail->messages, there = tail->there;
    table_begin(&table, heads);
    for (size_t i = 0; i < tail->subject_count && i < ROWS_MOST; i++) {
        const struct plan_tail_subject *row = &tail->subjects[i];
        put_row(&table, row->subject, row->messages, row->there);
        messages -= row->messages;
        there -= row->there;
    }
    if (messages > 0) {
        put_row(&table, "(others)", messages, there);
    }
    table_end(&table, out);
}

static void print_left_out(uint64_t count, const char *why, struct strbuf *out)
{
    char number[NUMBER_TEXT_BYTES];
    number_print_grouped(number, (int64_t)count);
    if (count > 0) {
        strbuf_printf(out, "; %s are left out, %s", number, why);
    }
}

void plan_tails_text(const struct plan *plan, struct strbuf *out)
{
    for (size_t i = 0; i < plan->tail_count; i++) {
        const struct plan_tail *tail = &plan->tails[i];
        char missing[NUMBER_TEXT_BYTES], all[NUMBER_TEXT_BYTES];
        if (tail->why[0] != '\0') {
            strbuf_printf(out, "\nTO COPY FROM %s: unknown: %s\n", tail->name, tail->why);
            continue;
        }
        number_print_grouped(missing, (int64_t)tail->missing);
        number_print_grouped(all, (int64_t)tail->messages);
        strbuf_printf(out, "\nTO COPY FROM %s: %s of %s messages", tail->name, missing, all);
        print_left_out(tail->old, "newer ones of their subjects are there", out);
        print_left_out(tail->by_server, "the old region's server wrote them by itself", out);
        strbuf_put_char(out, '\n');
        if (tail->messages > 0) {
            print_subjects(tail, out);
        }
    }
}
