/*
 * plan_tail_out.c - the messages that only fenced streams hold, by subject, as text and JSON.
 *
 * See:   docs/guide/plan-and-run.md "Plans"; tests/unit/report/plan/test_plan_out.c
 */
#include <string.h>

#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/tail_mirror.h"
#include "farshore/report/plan_out.h"
#include "report/format/table.h"

#define ROWS_MOST 20 /* subjects listed per stream in text */
#define CONFLICTS_NAMED 3

static void put_subjects(const struct plan_tail *tail, struct json_out *out)
{
    json_open(out, "subjects", '[');
    for (size_t k = 0; k < tail->subject_count; k++) {
        json_open(out, NULL, '{');
        json_text(out, "subject", tail->subjects[k].subject);
        json_int(out, "messages", (int64_t)tail->subjects[k].messages);
        json_int(out, "there", (int64_t)tail->subjects[k].there);
        if (tail->subjects[k].conflicting > 0) {
            json_int(out, "conflicting", (int64_t)tail->subjects[k].conflicting);
        }
        json_close(out, '}');
    }
    json_close(out, ']');
}

void plan_tails_json(const struct plan *plan, struct json_out *out)
{
    json_text_if_any(out, "import_notes", plan->import_notes);
    if (plan->tail_count == 0) {
        return;
    }
    json_open(out, "tails", '[');
    for (size_t i = 0; i < plan->tail_count; i++) {
        const struct plan_tail *tail = &plan->tails[i];
        bool is_known = tail->why[0] == '\0';
        bool is_compared = is_known && !tail->is_unfetched;
        json_open(out, NULL, '{');
        json_text(out, "account", tail->account);
        json_text(out, "account_key", tail->account_key);
        json_text(out, "stream", tail->stream);
        json_text(out, "successor", tail->successor);
        json_text(out, "lack", is_known ? NULL : tail->why);
        json_int_or_null(out, "messages", is_known, (int64_t)tail->messages);
        json_int_or_null(out, "there", is_compared, (int64_t)tail->there);
        json_int_or_null(out, "missing", is_compared, (int64_t)tail->missing);
        json_int_or_null(out, "superseded", is_compared, (int64_t)tail->old);
        json_int_or_null(out, "expired", is_compared, (int64_t)tail->expired);
        json_int_or_null(out, "conflicting", is_compared, (int64_t)tail->conflicting);
        if (tail->lacks_conditions) {
            json_bool(out, "conditions_lost", true);
        }
        json_bool(out, "imported", tail->is_import);
        if (tail->is_unfetched) {
            json_bool(out, "from_watchers", true);
        }
        json_int_or_null(out, "lost_at_least", is_known && !tail->is_continued,
                         (int64_t)tail->recovery.missing);
        json_int_or_null(out, "unaccounted", is_known && !tail->is_continued,
                         (int64_t)tail->recovery.unknown);
        json_int_or_null(out, "finished", is_compared, (int64_t)tail->finished);
        if (tail->in_doubt > 0) {
            json_uint(out, "in_doubt", tail->in_doubt);
        }
        if (tail->repeats > 0) {
            json_uint(out, "repeats_at_most", tail->repeats);
        }
        if (tail->recovery.is_open) {
            json_bool(out, "open_ended", true);
        }
        json_bool(out, "refused", tail->is_refused);
        json_bool(out, "awaits_import", tail->recovery.awaits_import);
        json_int_or_null(out, "by_server", is_compared, (int64_t)tail->by_server);
        json_int_or_null(out, "others", is_compared, (int64_t)tail->others);
        put_subjects(tail, out);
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

/*
 * List the largest subjects, and sum up the rest in one row. `there` includes what an earlier run has
 * skipped, and what the step for the stream's folders will have read.
 */
static void print_subjects(const struct plan_tail *tail, bool follows_folders, struct strbuf *out)
{
    const char *const heads[] = {"SUBJECT", ">MESSAGES",
                                 follows_folders ? ">COUNTED ABOVE OR HANDLED" : ">ALREADY HANDLED",
                                 NULL};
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
        strbuf_printf(out, "; %s skipped (%s)", number, why);
    }
}

/* Append " on A, B, C and other subjects". */
static void put_conflicting_subjects(const struct plan_tail *tail, struct strbuf *out)
{
    uint64_t left = tail->conflicting;
    size_t named = 0;
    for (size_t i = 0; i < tail->subject_count && named < CONFLICTS_NAMED; i++) {
        if (tail->subjects[i].conflicting > 0) {
            STRBUF_PUT(out, named++ == 0 ? " on " : ", ", tail->subjects[i].subject);
            left -= tail->subjects[i].conflicting;
        }
    }
    strbuf_put(out, named > 0 && left > 0 ? " and other subjects" : "");
}

/* Some of a plan's streams. The rows of one stream are adjacent. */
struct tail_group {
    const struct plan_tail *first, *last;
    size_t streams;
};

static void group_add(struct tail_group *group, const struct plan_tail *tail)
{
    group->streams += group->last == NULL || !text_equal(group->last->name, tail->name) ? 1 : 0;
    group->first = group->first != NULL ? group->first : tail;
    group->last = tail;
}

static void put_rest_of_group(const struct tail_group *group, struct strbuf *out)
{
    if (group->streams > 1) {
        strbuf_printf(out, ", and of %zu more stream%s,", group->streams - 1,
                      group->streams == 2 ? "" : "s");
    }
}

void plan_put_conflicts(const struct plan *plan, struct strbuf *out)
{
    struct tail_group group = {0};
    for (size_t i = 0; i < plan->tail_count; i++) {
        if (plan->tails[i].conflicting > 0) {
            group_add(&group, &plan->tails[i]);
        }
    }
    if (group.first != NULL) {
        STRBUF_PUT(out, "conditional messages of ", group.first->name);
        put_conflicting_subjects(group.first, out);
        put_rest_of_group(&group, out);
        strbuf_put(out, " conflict with writes after the failover. They and their successors are "
                        "kept, and only --append-conflicts appends them");
    }
}

void plan_put_lost_conditions(const struct plan *plan, struct strbuf *out)
{
    struct tail_group group = {0};
    for (size_t i = 0; i < plan->tail_count; i++) {
        if (plan->tails[i].lacks_conditions) {
            group_add(&group, &plan->tails[i]);
        }
    }
    if (group.first != NULL) {
        STRBUF_PUT(out, "the tail mirror of ", group.first->name);
        put_rest_of_group(&group, out);
        strbuf_put(out, " may have lost conditions (Nats-Expected-Last-*), so a message that no "
                        "gate's folder has is appended even if it conflicts");
    }
}

const struct plan_recovery *plan_recovery_of(const struct plan *plan,
                                             const struct plan_stream *stream)
{
    const struct plan_recovery *own = &stream->recovery;
    for (const struct plan_tail *tail = plan->tails;
         tail != NULL && tail < plan->tails + plan->tail_count; tail++) {
        bool is_final = tail->why[0] == '\0' && !tail->is_continued && !tail->is_refused;
        own = is_final && text_equal(tail->name, stream->name) ? &tail->recovery : own;
    }
    return own;
}

struct plan_recovery plan_total_recovery(const struct plan *plan, bool awaits_import)
{
    struct plan_recovery total = {0};
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        const struct plan_recovery *own = plan_recovery_of(plan, &plan->streams[i]);
        if (own->awaits_import == awaits_import) {
            total.missing += own->missing;
            total.unknown += own->unknown;
            total.is_open = total.is_open || own->is_open;
            total.awaits_import = awaits_import;
            total.knows_no_gates =
                total.knows_no_gates || (own->knows_no_gates && own->missing > 0);
            total.is_uncounted = total.is_uncounted || own->is_uncounted;
        }
    }
    return total;
}

static const char *source_words(const struct plan_tail *tail)
{
    bool is_tail_mirror =
        strncmp(tail->stream, TAIL_MIRROR_PREFIX, strlen(TAIL_MIRROR_PREFIX)) == 0;
    return tail->is_refused     ? "THE REFUSED MESSAGES OF "
           : tail->is_unfetched ? "THE WATCHERS OF "
           : tail->is_import    ? (tail->messages > 0 ? "THE FILES OF " : "THE FOLDERS OF ")
           : is_tail_mirror     ? "THE TAIL MIRROR OF "
                                : "";
}

/* The plan's summary says once how to supply the folders. */
static void print_recovery(const struct plan_recovery *recovery, struct strbuf *out)
{
    char number[NUMBER_TEXT_BYTES];
    number_print_grouped(number, (int64_t)recovery->missing);
    strbuf_put(out, "; ");
    if (!recovery->awaits_import) {
        plan_recovery_put(recovery, out);
    } else if (recovery->missing > 0) {
        STRBUF_PUT(out, number, " or more messages are only in folders that were not read");
    } else {
        strbuf_put(out, "folders that were not read may have more");
    }
}

void plan_tails_text(const struct plan *plan, struct strbuf *out)
{
    if (plan->import_notes != NULL) {
        strbuf_printf(out, "\nSET-ASIDE FOLDERS\n%s", plan->import_notes);
    }
    for (size_t i = 0; i < plan->tail_count; i++) {
        const struct plan_tail *tail = &plan->tails[i];
        char missing[NUMBER_TEXT_BYTES], all[NUMBER_TEXT_BYTES];
        STRBUF_PUT(out, "\nTO COPY FROM ", source_words(tail), tail->name, ": ");
        if (tail->why[0] != '\0') {
            STRBUF_PUT(out, "unknown: ", tail->why, "\n");
            continue;
        }
        number_print_grouped(missing, (int64_t)tail->missing);
        number_print_grouped(all, (int64_t)tail->messages);
        if (tail->is_unfetched) {
            STRBUF_PUT(out, "up to ", all, " messages, which the run fetches and compares");
        } else if (tail->messages == 0) {
            strbuf_put(out, "no message was found");
        } else {
            STRBUF_PUT(out, missing, " of ", all, " messages");
        }
        if (tail->in_doubt > 0) {
            number_print_grouped(missing, (int64_t)tail->in_doubt);
            STRBUF_PUT(out, ", of which ", missing, " may be duplicates");
        }
        print_left_out(tail->expired, "expired", out);
        print_left_out(tail->old, "superseded by newer messages on their subjects", out);
        print_left_out(tail->by_server, "generated by the old region's server", out);
        print_left_out(tail->finished, "finished in the old region", out);
        print_left_out(tail->conflicting, "kept, because of a conflict with newer writes", out);
        put_conflicting_subjects(tail, out);
        if (!tail->is_continued && plan_recovery_is_short(&tail->recovery)) {
            print_recovery(&tail->recovery, out);
        }
        strbuf_put_char(out, '\n');
        if (tail->messages > 0 && !tail->is_unfetched) {
            print_subjects(
                tail, i > 0 && plan->tails[i - 1].is_continued && plan->tails[i - 1].messages > 0,
                out);
        }
    }
}
