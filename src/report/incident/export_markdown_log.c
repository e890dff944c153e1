/*
 * export_markdown_log.c - the timeline of a post-mortem, the whole log, and each verdict's witnesses.
 *
 * How:   the timeline is short enough to be read in a meeting; the log and the evidence are folded. Lines that
 *        differ only in the stream or server that they name share a row.
 * See:   tests/unit/report/incident/test_review_story.c
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "export_markdown.h"
#include "farshore/base/array.h"
#include "farshore/base/text.h"
#include "farshore/core/model/log_parts.h"

#define TIMELINE_ROWS 100
#define SAME_END_NS (30 * NS_PER_S) /* between the end of a run and its line */
#define ALIKE_NS (30 * NS_PER_S)    /* between two lines that share a row */
#define ALIKE_LEAST 3               /* fewer lines keep their own rows */

static const char *severity_label(enum severity severity)
{
    static const char *const signs[] = {[SEV_OK] = "OK",
                                        [SEV_INFO] = "info",
                                        [SEV_UNKNOWN] = "unknown",
                                        [SEV_WARN] = "warning",
                                        [SEV_CRIT] = "**critical**"};
    return (size_t)severity < ARRAY_COUNT(signs) ? signs[severity] : "unknown";
}

static void put_offset(struct strbuf *out, struct instant when, struct instant from)
{
    char text[DURATION_TEXT_BYTES];
    strbuf_put(out, is_set(from) ? offset_text(text, instant_after(when, from)) : "-");
}

/* ---- lines of one kind ---- */

/* True if the texts have the same words, except for a few, and report the same change of state. */
static bool are_alike(const char *a, const char *b)
{
    size_t words = 0, others = 0;
    bool is_state = false;
    while (*a != '\0' && *b != '\0') {
        size_t a_bytes = strcspn(a, " "), b_bytes = strcspn(b, " ");
        is_state = is_state || strncmp(a + a_bytes, " -> ", 4) == 0;
        if (a_bytes != b_bytes || strncmp(a, b, a_bytes) != 0) {
            if (is_state || words == 0) {
                return false;
            }
            others++;
        }
        words++;
        a += a_bytes + strspn(a + a_bytes, " ");
        b += b_bytes + strspn(b + b_bytes, " ");
    }
    return *a == *b && 3 * others <= words;
}

struct row {
    const struct review_line *line;
    bool is_shared; /* an earlier row counts it */
};

struct rows {
    struct row *rows;
    struct tally tally;
    uint64_t dropped; /* lines that the review did not keep */
};

/* Count the later lines of this row's kind. With `takes`, they get no rows of their own. */
static size_t count_alike(struct rows *all, size_t at, bool takes)
{
    const struct review_line *first = all->rows[at].line;
    struct instant last = first->when;
    size_t count = 0;
    for (size_t i = at + 1; i < all->tally.count && first->topic != TOPIC_REGION; i++) {
        struct row *row = &all->rows[i];
        if (instant_after(row->line->when, last) > ALIKE_NS || log_is_mark(first->text) ||
            log_is_notification(first->text) || log_is_run_done(first->text)) {
            break;
        }
        if (!row->is_shared && row->line->severity == first->severity &&
            are_alike(first->text, row->line->text)) {
            row->is_shared = takes;
            last = row->line->when;
            count++;
        }
    }
    return count;
}

static void put_line(const struct review_line *line, struct instant from, size_t alike,
                     struct strbuf *out)
{
    strbuf_put(out, "| ");
    markdown_clock(out, line->when);
    strbuf_put(out, " | ");
    put_offset(out, line->when, from);
    STRBUF_PUT(out, " | ", severity_label(line->severity), " | ");
    markdown_text(out, line->text);
    if (alike > 0) {
        strbuf_printf(out, " (and %zu similar lines)", alike);
    }
    strbuf_put(out, " |\n");
}

/* Returns the time that the offsets count from. */
static struct instant put_table_head(const struct review *review,
                                     const struct review_incident *incident, struct strbuf *out)
{
    strbuf_printf(out, "| Time (UTC) | From the %s | Level | Event |\n|---|---|---|---|\n",
                  incident != NULL ? "fault" : "start");
    return incident != NULL ? incident->fault : review->begin;
}

/* Frees the rows. */
static void put_rows(struct rows *all, struct instant from, size_t most, struct strbuf *out)
{
    size_t shown = 0;
    uint64_t more = all->dropped + all->tally.more;
    for (size_t i = 0; i < all->tally.count; i++) {
        if (all->rows[i].is_shared) {
            continue;
        }
        if (shown++ >= most && !log_is_run_done(all->rows[i].line->text)) {
            more++;
            continue;
        }
        bool is_group = count_alike(all, i, false) + 1 >= ALIKE_LEAST;
        put_line(all->rows[i].line, from, is_group ? count_alike(all, i, true) : 0, out);
    }
    strbuf_put(out, "\n");
    markdown_more(out, more, "lines");
    free(all->rows);
}

/* ---- which lines ---- */

/* Several servers may report one event. */
static bool is_repeated(const struct review_line *lines, size_t at)
{
    for (size_t i = at; i > 0 && instant_after(lines[at].when, lines[i - 1].when) < NS_PER_S; i--) {
        if (strcmp(lines[i - 1].text, lines[at].text) == 0) {
            return true;
        }
    }
    return false;
}

/* What people and the lab did, and what webhooks got, counts whatever its level. Other plain information is only in the log. */
static bool is_news(const struct review_line *line, struct instant fault)
{
    bool is_by_hand = line->is_key || log_is_by_hand(line->text) || log_is_notification(line->text);
    bool is_start_up = line->severity == SEV_OK && instant_after(fault, line->when) > 0;
    return is_by_hand ||
           (line->is_main && !line->is_intended && line->topic != TOPIC_ROUTINE &&
            line->severity != SEV_INFO && !is_start_up && !log_is_problem_end(line->text));
}

/* The lead-in of an incident may repeat the last lines of the one before. */
static void add_lines(struct rows *all, const struct review_line *lines, size_t count,
                      const struct instant *news_since)
{
    const struct review_line *last =
        all->tally.count > 0 ? all->rows[all->tally.count - 1].line : NULL;
    for (size_t i = 0; i < count; i++) {
        bool is_new = last == NULL || instant_after(lines[i].when, last->when) > 0;
        bool is_wanted = news_since != NULL
                             ? is_news(&lines[i], *news_since) && !is_repeated(lines, i)
                             : !review_is_step_line(&lines[i]);
        struct row *row =
            is_new && is_wanted ? tally_add(&all->rows, &all->tally, sizeof(*row), SIZE_MAX) : NULL;
        if (row != NULL) {
            row->line = &lines[i];
        }
    }
}

/* Did a run of the incident cause the later one: as it intended, or by stalling a stream? */
static bool is_caused_by_run(const struct review *review, const struct review_incident *incident,
                             const struct review_incident *later)
{
    for (size_t i = 0; i < review->action_tally.count; i++) {
        const struct review_action *action = &review->actions[i];
        bool is_stall =
            action->stall.stream != NULL && instant_after(later->begin, action->begin) >= 0;
        if (review_is_of(action, incident) && (later->blip != BLIP_NONE || is_stall) &&
            (!is_set(action->end) || instant_after(action->end, later->begin) >= 0)) {
            return true;
        }
    }
    return false;
}

/* A failback's lines are with the verdicts that it caused, which the review keeps as a later incident. */
static struct rows find_lines(const struct review *review, const struct review_incident *incident,
                              bool only_news)
{
    struct rows all = {0};
    const struct instant *since = !only_news         ? NULL
                                  : incident != NULL ? &incident->fault
                                                     : &review->begin;
    for (size_t i = 0; i < review->incident_tally.count; i++) {
        const struct review_incident *row = &review->incidents[i];
        if (incident == NULL || row == incident ||
            (row > incident && is_caused_by_run(review, incident, row))) {
            add_lines(&all, row->lines, row->line_tally.count, since);
            all.dropped += row->main_tally.more + (only_news ? 0 : row->minor_tally.more);
        }
    }
    if (incident == NULL) {
        add_lines(&all, review->calm, review->calm_tally.count, since);
    }
    return all;
}

/* A row of the timeline that is no line of the log. */
struct end_line {
    struct review_line line;
    char text[256];
};

static bool has_end(const struct rows *all, const struct review_action *action)
{
    for (size_t i = 0; i < all->tally.count; i++) {
        const struct review_line *line = all->rows[i].line;
        if (log_is_run_done(line->text) &&
            strncmp(line->text, action->verb, strlen(action->verb)) == 0 &&
            llabs(instant_after(line->when, action->end)) < SAME_END_NS) {
            return true;
        }
    }
    return false;
}

static void insert_end(struct rows *all, struct end_line *end, struct instant when)
{
    if (tally_add(&all->rows, &all->tally, sizeof(*all->rows), SIZE_MAX) == NULL) {
        return;
    }
    (void)text_drop_partial(end->text);
    end->line = (struct review_line){.when = when, .severity = SEV_OK, .text = end->text};
    size_t at = all->tally.count - 1;
    for (; at > 0 && instant_after(all->rows[at - 1].line->when, when) > 0; at--) {
        all->rows[at] = all->rows[at - 1];
    }
    all->rows[at].line = &end->line;
}

/* A failback may end long after the incident's last line, or after its limit of lines. */
static void add_run_end(struct rows *all, const struct review_action *action, struct end_line *end)
{
    if (action->state == ACT_DONE && action->verb != NULL && !has_end(all, action)) {
        (void)snprintf(end->text, sizeof(end->text), "%s by %s" LOG_RUN_DONE, action->verb,
                       action->operator_name != NULL ? action->operator_name : "?");
        insert_end(all, end, action->end);
    }
}

/* The log reports the end of a problem only after verdict.clear. One that got worse has not ended. */
static void add_problem_end(struct rows *all, const struct review_problem *problem,
                            struct end_line *end)
{
    if (is_set(problem->end) && !problem->has_got_worse && problem->text != NULL) {
        (void)snprintf(end->text, sizeof(end->text), LOG_ENDED "%s", problem->text);
        insert_end(all, end, problem->end);
    }
}

void markdown_timeline(const struct review *review, const struct review_incident *incident,
                       struct strbuf *out)
{
    struct rows all = find_lines(review, incident, true);
    size_t runs = review->action_tally.count;
    size_t problems = incident != NULL ? incident->problem_tally.count : 0;
    AUTO_FREE struct end_line *ends = calloc(runs + problems + 1, sizeof(*ends));
    for (size_t i = 0; ends != NULL && i < runs; i++) {
        if (review_is_of(&review->actions[i], incident)) {
            add_run_end(&all, &review->actions[i], &ends[i]);
        }
    }
    for (size_t i = 0; ends != NULL && i < problems; i++) {
        add_problem_end(&all, &incident->problems[i], &ends[runs + i]);
    }
    strbuf_put(out, "## Timeline\n\n" OPEN_MARK
                    "pages, calls, messages and decisions that farshore did not see.\n\n");
    put_rows(&all, put_table_head(review, incident, out), TIMELINE_ROWS, out);
}

void markdown_log(const struct review *review, const struct review_incident *incident,
                  struct strbuf *out)
{
    struct rows all = find_lines(review, incident, false);
    markdown_fold(out, "The log, with servers, gateways, mirrors and the effects of runs");
    put_rows(&all, put_table_head(review, incident, out), SIZE_MAX, out);
    markdown_fold_end(out);
    if (review->mark_tally.count == 0) {
        return;
    }
    markdown_fold(out, "All marks of the time range");
    struct instant from = put_table_head(review, incident, out);
    for (size_t i = 0; i < review->mark_tally.count; i++) {
        put_line(&review->marks[i], from, 0, out);
    }
    strbuf_put(out, "\n");
    markdown_more(out, review->mark_tally.more, "marks");
    markdown_fold_end(out);
}

/* ---- witnesses: "W1 A connection rg1 SILENT (lost); W2 …" ---- */

struct fields {
    const char *id, *class, *name, *says, *detail;
    int id_length, class_length, name_length, says_length, detail_length;
};

static int word_length(const char *text, const char *end)
{
    const char *blank = memchr(text, ' ', (size_t)(end - text));
    return (int)((blank != NULL ? blank : end) - text);
}

/* Find the witness's state, which follows its name. A detail in brackets may come after it. */
static bool find_state(const char *text, const char *end, struct fields *out)
{
    for (size_t i = 0; i < names_witness_says.count; i++) {
        const char *word = names_witness_says.words[i];
        size_t length = strlen(word);
        for (const char *at = text; at + 1 + length <= end; at++) {
            const char *after = at + 1 + length;
            if (*at == ' ' && strncmp(at + 1, word, length) == 0 &&
                (after == end || strncmp(after, " (", 2) == 0)) {
                out->name = text;
                out->name_length = (int)(at - text);
                out->says = at + 1;
                out->says_length = (int)length;
                out->detail = after == end ? after : after + 2;
                out->detail_length = after == end ? 0 : (int)(end - after) - 3;
                return out->detail_length >= 0;
            }
        }
    }
    return false;
}

static bool parse_witness(const char *text, const char *end, struct fields *out)
{
    out->id = text;
    out->id_length = word_length(text, end);
    text += out->id_length + 1;
    if (text >= end) {
        return false;
    }
    out->class = text;
    out->class_length = word_length(text, end);
    text += out->class_length + 1;
    return text < end && find_state(text, end, out);
}

/* Details may contain "; " too, so look for the next witness's id. */
static const char *next_witness(const char *text)
{
    for (const char *at = strstr(text, "; "); at != NULL; at = strstr(at + 2, "; ")) {
        bool is_witness = at[2] == 'W' && at[3] >= '0' && at[3] <= '9';
        if (is_witness || strncmp(at + 2, "and ", 4) == 0) {
            return at;
        }
    }
    return text + strlen(text);
}

static void put_part(struct strbuf *out, const char *text, int length)
{
    char part[256];
    size_t count = (size_t)length < sizeof(part) ? (size_t)length : sizeof(part) - 1;
    memcpy(part, text, count);
    part[count] = '\0';
    strbuf_put(out, " ");
    markdown_text(out, part);
    strbuf_put(out, " |");
}

static void put_witnesses(const char *inputs, struct strbuf *out)
{
    strbuf_put(out, "| | Class | Signal | Reported | Detail |\n|---|---|---|---|---|\n");
    while (inputs != NULL && *inputs != '\0') {
        const char *end = next_witness(inputs);
        struct fields fields;
        strbuf_put(out, "|");
        if (parse_witness(inputs, end, &fields)) {
            put_part(out, fields.id, fields.id_length);
            put_part(out, fields.class, fields.class_length);
            put_part(out, fields.name, fields.name_length);
            put_part(out, fields.says, fields.says_length);
            put_part(out, fields.detail, fields.detail_length);
        } else {
            strbuf_put(out, " | | | |");
            put_part(out, inputs, (int)(end - inputs));
        }
        strbuf_put(out, "\n");
        inputs = *end == '\0' ? end : end + 2;
    }
}

void markdown_evidence(const struct review_incident *incident, struct strbuf *out)
{
    char offset[DURATION_TEXT_BYTES];
    markdown_fold(out, "The signals of each verdict");
    strbuf_put(out, "Class A signals come from farshore's own connections to the region, B from "
                    "other regions, and C from third parties. DOWN needs silence in class A and in "
                    "one other class for the hold time.\n\n");
    for (size_t i = 0; i < incident->change_tally.count; i++) {
        const struct review_change *change = &incident->changes[i];
        if (change->blip == BLIP_INTENDED) {
            continue;
        }
        STRBUF_PUT(out, "### ", offset_text(offset, instant_after(change->when, incident->fault)),
                   " ");
        markdown_text(out, change->region);
        strbuf_printf(out, ": %s -> %s, confidence %s\n\n", name_of(&names_verdict, change->before),
                      name_of(&names_verdict, change->after),
                      name_of(&names_confidence, change->confidence));
        put_witnesses(change->inputs, out);
        strbuf_put(out, "\n");
    }
    if (incident->change_tally.count == 0) {
        strbuf_put(out, "No verdict changed in this time range.\n\n");
    }
    markdown_more(out, incident->change_tally.more, "changes");
    markdown_fold_end(out);
}
