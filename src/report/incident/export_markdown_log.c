/*
 * export_markdown_log.c - the timeline of a post-mortem, the whole log, and each verdict's witnesses.
 *
 * How:   the timeline is short enough to be read in a meeting; the whole log and the evidence are
 *        folded into <details>, which GitHub and GitLab show as a line to open.
 */
#include <string.h>

#include "export_markdown.h"
#include "farshore/base/array.h"
#include "farshore/base/number.h"
#include "farshore/core/view_account.h"

void markdown_missing(const struct export_source *source, const struct review *review,
                      struct strbuf *out)
{
    char count[NUMBER_TEXT_BYTES];
    if (source->lost == 0 || !is_set(review->missing_from)) {
        return;
    }
    (void)number_print_grouped(count, (int64_t)source->lost);
    strbuf_printf(out, "**%s events from ", count);
    markdown_clock(out, review->missing_from);
    strbuf_put(out, " to ");
    markdown_clock(out, review->missing_to);
    strbuf_put(out, " are missing or damaged**: for that period, this page has only the entries of "
                    "the file's index. ");
}

static void put_cell(struct strbuf *out, int64_t count)
{
    char text[NUMBER_TEXT_BYTES];
    (void)number_print_grouped(text, count);
    strbuf_put(out, " | ");
    strbuf_put(out, count >= 0 ? text : "unknown");
}

void markdown_strays(const struct review_incident *incident, struct strbuf *out)
{
    if (incident->stray_tally.count == 0) {
        return;
    }
    strbuf_put(
        out,
        "Messages that only the old streams hold, until they are reconciled:\n\n| Old stream | "
        "Promoted stream | Never copied | Written to it after its return |\n|---|---|---|---|\n");
    for (size_t i = 0; i < incident->stray_tally.count; i++) {
        const struct review_stray *row = &incident->strays[i];
        char name[VIEW_QUALIFIED_BYTES];
        strbuf_put(out, "| ");
        markdown_code(
            out, view_qualified(incident->has_accounts ? row->account : NULL, row->stream, name));
        strbuf_put(out, " | ");
        markdown_code(out, row->successor);
        put_cell(out, row->tail);
        put_cell(out, row->strays);
        strbuf_put(out, " |\n");
    }
    if (incident->stray_tally.more > 0) {
        strbuf_printf(out, "\nFurther streams are not listed: %llu.\n",
                      (unsigned long long)incident->stray_tally.more);
    }
    strbuf_put(out, "\n");
}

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

/* Routine lines, and the copies of one event that several servers report, are only in the whole log. */
static bool is_in_timeline(const struct review_line *lines, size_t at)
{
    const struct review_line *line = &lines[at];
    for (size_t i = at; i > 0 && instant_after(line->when, lines[i - 1].when) < NS_PER_S; i--) {
        if (strcmp(lines[i - 1].text, line->text) == 0) {
            return false;
        }
    }
    return line->is_main && !review_is_step_line(line) && line->topic != TOPIC_ROUTINE;
}

void markdown_lines(const struct review_line *lines, size_t count, bool only_main,
                    struct instant from, bool is_fault, struct strbuf *out)
{
    strbuf_printf(out, "| Time (UTC) | %s | Level | Event |\n|---|---|---|---|\n",
                  is_fault ? "From the fault" : "From the start");
    for (size_t i = 0; i < count; i++) {
        if (only_main && !is_in_timeline(lines, i)) {
            continue;
        }
        strbuf_put(out, "| ");
        markdown_clock(out, lines[i].when);
        strbuf_put(out, " | ");
        put_offset(out, lines[i].when, from);
        strbuf_put(out, " | ");
        strbuf_put(out, severity_label(lines[i].severity));
        strbuf_put(out, " | ");
        markdown_text(out, lines[i].text);
        strbuf_put(out, " |\n");
    }
}

void markdown_timeline(const struct review_incident *incident, struct strbuf *out)
{
    const struct tally *tally = &incident->line_tally;
    strbuf_put(out, "## Timeline\n\n" OPEN_MARK
                    "pages, calls, messages and decisions that farshore did not see.\n\n");
    markdown_lines(incident->lines, tally->count, true, incident->fault, true, out);
    if (incident->main_tally.more > 0) {
        strbuf_printf(out, "\n%llu further lines are not shown.\n",
                      (unsigned long long)incident->main_tally.more);
    }
    size_t shown = 0;
    while (shown < tally->count && is_in_timeline(incident->lines, shown)) {
        shown++;
    }
    if (shown < tally->count) {
        strbuf_printf(
            out,
            "\n<details><summary>The whole log, with each step, server, gateway and mirror "
            "(%zu lines)</summary>\n\n",
            tally->count);
        markdown_lines(incident->lines, tally->count, false, incident->fault, true, out);
        if (incident->minor_tally.more > 0) {
            strbuf_printf(out, "\n%llu further lines are not shown.\n",
                          (unsigned long long)incident->minor_tally.more);
        }
        strbuf_put(out, "\n</details>\n");
    }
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
    strbuf_put(out, "## Evidence\n\nClass A signals come from farshore's own connections to the "
                    "region, B from other regions, and C from third parties. DOWN needs silence in "
                    "class A and in one other class for the hold time.\n\n");
    for (size_t i = 0; i < incident->change_tally.count; i++) {
        const struct review_change *change = &incident->changes[i];
        strbuf_put(out, "<details><summary>");
        strbuf_put(out, offset_text(offset, instant_after(change->when, incident->fault)));
        strbuf_put(out, " ");
        markdown_html(out, change->region);
        strbuf_printf(out, ": %s &rarr; %s, confidence %s</summary>\n\n",
                      name_of(&names_verdict, change->before),
                      name_of(&names_verdict, change->after),
                      name_of(&names_confidence, change->confidence));
        put_witnesses(change->inputs, out);
        strbuf_put(out, "\n</details>\n\n");
    }
    if (incident->change_tally.count == 0) {
        strbuf_put(out, "No verdict changed in this time range.\n\n");
    }
    if (incident->change_tally.more > 0) {
        strbuf_printf(out, "%llu further changes are not shown.\n\n",
                      (unsigned long long)incident->change_tally.more);
    }
}
