/*
 * top_next.c - the third top line: what to do now, and the key that does it.
 *
 * How:   a run in progress, or else the key, the advised step and its cost. What does not fit is
 *        shortened and dropped by rank.
 * Rules: a pure function of struct top_facts. A key is named only where pressing it works.
 * See:   tests/unit/ui/widgets/test_evidence.c, tests/unit/ui/screen/test_main_screen.c
 */
#include "ui/widgets/top.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/text.h"
#include "ui/advice/advice_words.h"
#include "ui/advice/sentence_fit.h"

#define NARROW_COLS 60

/* The parts of the line, in order. */
enum part {
    PART_ACTING,
    PART_STEP,
    PART_ARM,
    PART_COST,
    PARTS
};

/* Is the text's last clause a label, such as "write probes", which means nothing without its value? */
static bool ends_in_label(const char *text, char mark)
{
    const char *clause = strrchr(text, ';');
    int blanks = 0;

    for (const char *at = clause; at != NULL && *at != '\0'; at++) {
        blanks += *at == ' ' ? 1 : 0;
    }
    return mark == ':' && clause != NULL && blanks <= 2;
}

/* Drop whole clauses from the end until the text fits. It stays as it is if little would be left. */
static void drop_clauses(char *text, int cols, bool is_ascii)
{
    char part[SEGMENT_BYTES];

    text_copy(part, sizeof(part), text);
    for (size_t at = strlen(part); at > 0 && grid_text_cols(part, is_ascii) > cols; at--) {
        if ((strchr(":,;", part[at - 1]) != NULL && part[at] == ' ') ||
            (part[at - 1] == ' ' && part[at] == '(')) {
            part[at - 1] = '\0';
            if (ends_in_label(part, text[at - 1])) {
                *strrchr(part, ';') = '\0';
            }
        }
    }
    int left = grid_text_cols(part, is_ascii);
    if (left <= cols && left >= cols / 3) {
        text[strlen(part)] = '\0';
    }
}

/* Can the text's first `length` bytes fit? If that takes shorter names, the text becomes just them. */
static bool fit_start(const struct area *area, char text[SEGMENT_BYTES], size_t length, int cols)
{
    char start[SEGMENT_BYTES];

    text_copy(start, length + 1, text);
    if (grid_text_cols(start, area->grid->is_ascii) <= cols) {
        return true;
    }
    sentence_fit(area, start, cols);
    if (grid_text_cols(start, area->grid->is_ascii) > cols) {
        return false;
    }
    text_copy(text, SEGMENT_BYTES, start);
    return true;
}

/* Shorten long names where that saves the action and its first reason, or else the action. */
static void fit_names(const struct area *area, char text[SEGMENT_BYTES], int cols)
{
    const char *reason = strstr(text, ": ");
    size_t action = reason != NULL ? (size_t)(reason - text) : strlen(text);

    if (!fit_start(area, text, action + strcspn(text + action, ",;"), cols)) {
        (void)fit_start(area, text, action, cols);
    }
}

/* The step with its keys: "[n] fail over to rg2, or [F] fence only". */
static void step_segment(const struct top_facts *facts, const struct top_keys *keys,
                         struct segment *out)
{
    const struct next_view *step = &facts->step;
    const char *blank = keys->step[0] != '\0' ? " " : "";
    char before[2 * SEGMENT_BYTES];
    char text[3 * SEGMENT_BYTES];

    segment_set(out, ROLE_TEXT, 0, "");
    if (step->fence_at == 0) {
        bool has_key = advice_for_console(step->text, action_name(top_step_action(step)),
                                          keys->step, before, sizeof(before));
        (void)snprintf(text, sizeof(text), "%s%s%s", has_key ? "" : keys->step,
                       has_key ? "" : blank, before);
        text_copy(out->text, sizeof(out->text), text);
        return;
    }
    (void)snprintf(before, sizeof(before), "%s%s%.*s%s%s", keys->step, blank, (int)step->fence_at,
                   step->text, keys->fence, blank);
    (void)snprintf(text, sizeof(text), "%s%s", before, step->text + step->fence_at);
    text_copy(out->text, sizeof(out->text), text);
}

static void step_segments(const struct top_facts *facts, const struct top_keys *keys,
                          struct segment *parts)
{
    char text[SEGMENT_BYTES];

    if (facts->step.text[0] == '\0') {
        segment_set(&parts[PART_STEP], ROLE_DIM, 4, "no advice yet");
        return;
    }
    step_segment(facts, keys, &parts[PART_STEP]);
    if (keys->kill[0] != '\0') { /* a newcomer needs this more than the reminder to arm */
        (void)snprintf(text, sizeof(text), "%.100s starts an outage", keys->kill);
        segment_set(&parts[PART_ARM], ROLE_TEXT, 2, text);
        segment_set_brief(&parts[PART_ARM], 4, text);
    } else if (keys->step[0] != '\0' && keys->arm[0] != '\0') {
        (void)snprintf(text, sizeof(text), "read-only: %s arms first", keys->arm);
        segment_set(&parts[PART_ARM], ROLE_TEXT, 2, text);
        (void)snprintf(text, sizeof(text), "%s arms first", keys->arm);
        segment_set_brief(&parts[PART_ARM], 4, text);
    }
    if (!facts->has_loss || !facts->step.is_cost_loss) { /* the headline has it */
        (void)advice_for_console(facts->step.cost, action_name(top_step_action(&facts->step)),
                                 keys->step, text, sizeof(text));
        segment_set(&parts[PART_COST], ROLE_DIM, 5, text);
    }
}

static void acting_segment(const struct acting_view *acting, const char *key, int cols,
                           struct segment *out)
{
    const char *before = key[0] != '\0' ? " " : "";
    char text[SEGMENT_BYTES];
    char brief[SEGMENT_BYTES];

    (void)snprintf(text, sizeof(text), "%s%s%s", key, before, acting->text);
    (void)snprintf(brief, sizeof(brief), "%s%s%s", key, before, acting->brief);
    segment_set(out, acting->severity == SEV_WARN ? ROLE_WARN : ROLE_TEXT, 0,
                cols < NARROW_COLS ? brief : text);
    segment_set_brief(out, acting->hides_advice ? 2 : 5, brief);
}

/* Draw a part in the rest of the line, and highlight each "[key]" in it. */
static void put_part(struct line *line, const struct segment *part, const struct top_keys *keys)
{
    const char *const labels[] = {keys->step, keys->fence, keys->arm, keys->run, keys->kill};
    bool is_ascii = line->area.grid->is_ascii;
    struct line start = *line;
    char before[SEGMENT_BYTES];
    int cols = grid_text_cols(part->text, is_ascii);

    line_words(line, part->role, cols < line_left(line) ? cols : line_left(line), part->text);
    for (size_t i = 0; i < ARRAY_COUNT(labels); i++) {
        const char *at = labels[i][0] != '\0' ? strstr(part->text, labels[i]) : NULL;
        if (at != NULL && cols <= line_left(&start)) {
            struct line key = start;
            text_copy(before, (size_t)(at - part->text) + 1, part->text);
            key.at += grid_text_cols(before, is_ascii);
            line_put(&key, ROLE_KEY, labels[i]);
        }
    }
}

void top_next_draw(const struct top_facts *facts, const struct area *area, int row, bool is_replay)
{
    static const struct top_keys no_keys;
    const struct top_keys *keys = is_replay ? &no_keys : &facts->keys;
    struct line line = line_begin(area, row);
    struct segment parts[PARTS];

    for (int i = 0; i < PARTS; i++) {
        segment_set(&parts[i], ROLE_TEXT, 9, "");
    }
    if (facts->acting.needs_approval) {
        line_put(&line, ROLE_CRIT, is_replay ? "APPROVAL  " : " APPROVAL  ");
    } else if (facts->acting.hides_advice) {
        line_put(&line, facts->acting.failed_step != NULL ? ROLE_CRIT : ROLE_WARN,
                 is_replay ? "RUNNING  " : " RUNNING  ");
    } else {
        line_put(&line, facts->step.severity <= SEV_INFO ? ROLE_HEAD : ROLE_TITLE,
                 is_replay ? "ADVISED  " : " NEXT  ");
        step_segments(facts, keys, parts);
    }
    if (facts->acting.text[0] != '\0') {
        acting_segment(&facts->acting, keys->run, area->cols, &parts[PART_ACTING]);
    }
    /* The reminder to arm is worth more than the step's reason, but not more than the step. */
    bool is_ascii = area->grid->is_ascii;
    struct segment *step = &parts[PART_STEP];
    int arm_cols = grid_text_cols(parts[PART_ARM].brief, is_ascii);
    if (step->brief[0] == '\0' && arm_cols > 0 && area->cols >= NARROW_COLS) {
        drop_clauses(step->text, line_left(&line) - arm_cols - 2, is_ascii);
    }
    int gap = segments_fit(parts, PARTS, 4, 2, line_left(&line), is_ascii);
    fit_names(area, step->text, line_left(&line));
    drop_clauses(step->text, line_left(&line), is_ascii);
    sentence_fit(area, parts[PART_ACTING].text, line_left(&line));
    for (int i = 0; i < PARTS; i++) {
        if (parts[i].text[0] != '\0') {
            put_part(&line, &parts[i], keys);
            line.at += gap;
        }
    }
}
