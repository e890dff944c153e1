/*
 * key_bar.c - the last line: keys, a message, or the prompt.
 *
 * How:   the prompt when one is open, else a new message, else as many keys as fit: the actions
 *        that apply now, the list's keys, the pages, help and quit. An older warning is one row higher.
 */
#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/text.h"

#include "ui/widgets/list_page.h"
#include "ui/widgets/timeline.h"
#include "ui/widgets/top.h"

#define BAR_KEYS_MOST (UI_PAGES + 24)

struct bar {
    const struct screen *screen;
    struct segment parts[BAR_KEYS_MOST];
    int count;
};

/* "s sort". Without a key a view is left out, and an action shows its command: ":reclaim". */
static void add_key(struct bar *bar, enum action action, const char *word, int rank)
{
    bool is_danger = action_describe(action).class == ACTION_DANGER;
    struct segment *part = &bar->parts[bar->count];
    char key[KEY_LABEL_BYTES];

    key_now(bar->screen, action, key, sizeof(key));
    bool is_command = key[0] == ':' && key[1] != '\0';
    if (is_command && !is_danger) {
        return;
    }
    segment_set(part, is_danger ? ROLE_TEXT : ROLE_KEY_TEXT, rank, key);
    if (!is_command) {
        (void)snprintf(part->text, sizeof(part->text), "%s %s", key, word);
    }
    bar->count++;
}

/* The advised step, what goes with it, and arming, which every action needs. */
static void add_actions(struct bar *bar)
{
    const struct top_facts *facts = bar->screen->facts;
    enum action advised = facts->acting.hides_advice ? ACTION_NONE : top_step_action(&facts->step);
    enum action fence = action_of_verb(VERB_FENCE);
    enum action flip = action_of_verb(VERB_FLIP);

    if (facts->keys.run[0] != '\0') {
        add_key(bar, ACTION_RUN, "run", 1);
    }
    if (advised != ACTION_NONE) {
        add_key(bar, top_step_key(bar->screen, &facts->step),
                advised == flip ? "flip DNS" : action_name(advised), 0);
        if (facts->step.kind == NEXT_FENCE && advised != fence) {
            add_key(bar, fence, "fence", 1);
        }
        if (advised == action_of_verb(VERB_FAILOVER) && facts->dns.is_watched) {
            add_key(bar, flip, "flip DNS", 3);
        }
    }
    if (!bar->screen->top->is_writable) {
        add_key(bar, ACTION_ARM, "arm", advised != ACTION_NONE ? 2 : 5);
    }
}

/* On a list's own page its keys outrank those of the other pages. */
static void add_list_keys(struct bar *bar)
{
    const struct ui_state *state = bar->screen->state;
    const struct panel *panel = panel_by_id(state->focus);
    bool is_list = page_list(state->page) != UI_PANELS;
    bool is_main = state->page == PAGE_MAIN;
    bool has_streams = is_list && panel_lists_streams(state->focus);

    if (!state->has_detail && is_list) {
        add_key(bar, ACTION_DETAIL, "details", 4);
    }
    if (!state->has_detail && page_by_id(state->page)->filter_hint != NULL) {
        add_key(bar, ACTION_FILTER, "filter", is_main ? 11 : 2);
    }
    if (!state->has_detail && list_sort_name(state->page, 0) != NULL) {
        add_key(bar, ACTION_SORT, "sort", is_main ? 15 : 3);
    }
    if (!state->has_detail && has_streams) {
        add_key(bar, ACTION_MARK_ROW, "mark", is_main ? 15 : 5);
    }
    if (is_list && panel->refer != NULL) {
        add_key(bar, ACTION_YANK, "copy", is_main && !state->has_detail ? 17 : 4);
        add_key(bar, ACTION_YANK_COMMAND, "copy command", is_main && !state->has_detail ? 19 : 5);
    }
}

static void draw_keys(const struct screen *screen, struct line *line)
{
    const struct ui_state *state = screen->state;
    bool is_main = state->page == PAGE_MAIN && !state->has_detail;
    struct bar bar = {.screen = screen};

    add_actions(&bar);
    add_list_keys(&bar);
    add_key(&bar, ACTION_PANEL_NEXT, "panel", 12);
    for (enum ui_page page = 0; page < UI_PAGES; page++) {
        if (page_by_id(page)->help != NULL && page_is_offered(page, screen)) {
            add_key(&bar, page_action(page), page_by_id(page)->name,
                    6 + page_by_id(page)->key_rank);
        }
    }
    add_key(&bar, ACTION_ZOOM, "zoom", 16);
    add_key(&bar, ACTION_LOOK_BACK, "look back", 17);
    add_key(&bar, ACTION_MARK_NOTE, "note", 18);
    add_key(&bar, ACTION_COMMAND, "command", 16);
    add_key(&bar, ACTION_HELP, "help", 0);
    if (is_main && !state->is_zoomed) {
        add_key(&bar, ACTION_QUIT, "quit", 1);
    } else {
        add_key(&bar, ACTION_BACK, "back", 1);
    }
    line->at = 1;
    (void)segments_fit(bar.parts, bar.count, 2, 2, line_left(line), screen->root.grid->is_ascii);
    for (int i = 0; i < bar.count; i++) {
        char *text = bar.parts[i].text;
        char *word = text + strcspn(text, " ");
        if (text[0] != '\0') {
            line_printf(line, ROLE_KEY, "%.*s", (int)(word - text), text);
            line_put(line, bar.parts[i].role, word);
            line->at += 2;
        }
    }
}

/* While a form is open no other key means anything. */
static void draw_form_keys(const struct screen *screen, struct line *line)
{
    const struct ui_form *form = screen->form;
    const char *escape = strcmp(form->cancel, "Hide") == 0 ? "ESC hides" : "ESC closes";
    struct segment parts[7];

    segment_set(&parts[0], ROLE_TITLE, 0,
                form->wanted[0] != '\0' ? "ESC closes, nothing is sent" : escape);
    segment_set_brief(&parts[0], 2, escape);
    segment_set(&parts[1], ROLE_KEY_TEXT, 0, form->keys);
    segment_set(&parts[2], ROLE_KEY_TEXT, 1, form->act[0] != '\0' ? "TAB next button" : "");
    segment_set(&parts[3], ROLE_KEY_TEXT, 1, "ENTER press");
    segment_set(&parts[4], ROLE_KEY_TEXT, 2, "PgUp PgDn scroll");
    segment_set(&parts[5], ROLE_KEY_TEXT, 3, form->label[0] != '\0' ? "^U clear" : "");
    segment_set(&parts[6], ROLE_KEY_TEXT, 3, form->wanted[0] != '\0' ? "^Y copy" : "");
    line->at = 1;
    line_segments(line, parts, 7, 2);
}

/* A key bar entry in replay. `other` is the same action in the opposite direction. */
struct replay_key {
    enum action action, other;
    int rank;
};

static void replay_key_text(const struct screen *screen, const struct replay_key *key, char *out,
                            size_t out_bytes)
{
    const char *bound = keymap_key_for(screen->keymap, KEYS_REPLAY, key->action);
    const char *other =
        key->other == ACTION_NONE ? NULL : keymap_key_for(screen->keymap, KEYS_REPLAY, key->other);
    const char *word = action_describe(key->action).word;
    char first[KEY_NAME_BYTES];
    char second[KEY_NAME_BYTES] = "";
    bool is_sign;

    out[0] = '\0';
    if (bound == NULL) {
        return;
    }
    if (key->action == ACTION_LOOK_BACK) {
        word = screen->replay->kind == UI_REPLAY_LOOK_BACK ? "LIVE"
               : screen->replay->is_playing                ? "pause"
                                                           : "play";
    }
    if (key->action == ACTION_CHAPTER && strcmp(bound, "1") == 0) {
        struct chart_chapter chapters[CHART_CHAPTERS];
        size_t count = timeline_chapters(screen->replay, screen->replay_view->zoom, chapters);
        if (count > 0) {
            (void)snprintf(out, out_bytes, count > 1 ? "1-%zu %s" : "%zu %s", count, word);
        }
        return;
    }
    key_pretty(bound, first, sizeof(first));
    is_sign = other == NULL && strlen(first) == 1 && !isalnum((unsigned char)first[0]);
    if (other != NULL) {
        key_pretty(other, second, sizeof(second));
    }
    (void)snprintf(out, out_bytes, "%s%s%s%s%s", first, second[0] == '\0' ? "" : " ", second,
                   is_sign ? "" : " ", word);
}

static void draw_replay_keys(const struct screen *screen, struct line *line)
{
    static const struct replay_key keys[] = {
        {ACTION_LOOK_BACK, ACTION_NONE, 0},
        {ACTION_CHAPTER, ACTION_NONE, 2},
        {ACTION_EVENT_PREV, ACTION_EVENT_NEXT, 5},
        {ACTION_SECOND_PREV, ACTION_SECOND_NEXT, 4},
        {ACTION_INCIDENT_PREV, ACTION_INCIDENT_NEXT, 2},
        {ACTION_MINUTE_PREV, ACTION_MINUTE_NEXT, 4},
        {ACTION_GO_TO_TIME, ACTION_NONE, 3},
        {ACTION_SLOWER, ACTION_FASTER, 6},
        {ACTION_DIFFERENCE, ACTION_NONE, 8},
        {ACTION_FIND, ACTION_NONE, 7},
        {ACTION_MARK_NOTE, ACTION_NONE, 7},
        {ACTION_OPERATOR_VIEW, ACTION_NONE, 8},
        {ACTION_HELP, ACTION_NONE, 1},
        {ACTION_QUIT, ACTION_NONE, 9},
    };
    struct segment parts[ARRAY_COUNT(keys)];
    char text[64];

    for (size_t i = 0; i < ARRAY_COUNT(keys); i++) {
        replay_key_text(screen, &keys[i], text, sizeof(text));
        segment_set(&parts[i], i == 0 ? ROLE_TITLE : ROLE_KEY_TEXT, keys[i].rank, text);
    }
    line->at = 1;
    (void)segments_fit(parts, (int)(ARRAY_COUNT(keys)), 2, 2, line_left(line) - 1,
                       screen->root.grid->is_ascii);
    line_segments(line, parts, (int)(ARRAY_COUNT(keys)), 2);
}

/* Each prompt's label, and the hint shown while its text is empty. */
static const struct {
    const char *before, *hint;
} prompts[UI_PROMPTS] = {
    [PROMPT_COMMAND] = {":", "TAB completes, ENTER runs, ESC cancels"},
    [PROMPT_FILTER] = {"/", "; !word excludes; ENTER applies, ESC clears"},
    [PROMPT_GO_TO] = {"go to ", "a time: 03:12, 03:12:44, -5m, +90s, start, end"},
    [PROMPT_DIFFER] = {"what changed since or until ", "a time: 03:12, -5m, +90s"},
    [PROMPT_FIND] = {"find events with ", "text to find; ENTER alone shows the last results"},
    [PROMPT_MARK] = {"mark this moment: ", "a note for the review; ENTER saves it"},
};

/* After the text: an error message, or the hint if the text is empty. */
static void draw_prompt_hint(const struct screen *screen, struct line *line)
{
    const struct ui_state *state = screen->state;

    if (state->flash[0] != '\0') {
        line->at += 2;
        line_severity(line, state->flash_severity);
        line_field(line, ROLE_TEXT, line_left(line), state->flash);
    } else if (state->prompt.count == 0) {
        const char *fields =
            state->prompt.kind == PROMPT_FILTER ? page_by_id(state->page)->filter_hint : NULL;
        line_to(line, line->at + 2);
        line_put(line, ROLE_DIM, fields != NULL ? fields : "");
        line_put(line, ROLE_DIM, prompts[state->prompt.kind].hint);
    }
}

/* The text with its cursor as an underlined cell; it scrolls so that the cursor is seen. */
static void draw_prompt(const struct screen *screen, struct line *line)
{
    const struct ui_prompt *prompt = &screen->state->prompt;
    char before[UI_LINE_BYTES];
    char under[8] = " ";
    size_t under_bytes = 0;
    uint32_t codepoint;
    int room;
    int cols;

    line_put(line, ROLE_PROMPT, prompts[prompt->kind].before);
    memcpy(before, prompt->text, prompt->cursor);
    before[prompt->cursor] = '\0';
    if (prompt->cursor < prompt->count) {
        under_bytes =
            text_decode(prompt->text + prompt->cursor, prompt->count - prompt->cursor, &codepoint);
        memcpy(under, prompt->text + prompt->cursor, under_bytes);
        under[under_bytes] = '\0';
    }
    room = screen->root.cols - line->at - 3;
    cols = grid_text_cols(before, screen->root.grid->is_ascii);
    struct line text = *line;
    text.area.x += line->at;
    text.area.cols = room + 2 > 0 ? room + 2 : 0;
    text.at = cols > room ? room - cols : 0;
    line_put(&text, ROLE_TEXT, before);
    text.marks = MARK_SELECTED;
    line_put(&text, ROLE_TEXT, under);
    text.marks = 0;
    line_put(&text, ROLE_TEXT, prompt->text + prompt->cursor + under_bytes);
    draw_prompt_hint(screen, &text);
}

static void draw_message(const struct screen *screen, int row)
{
    struct line line = line_begin(&screen->root, row);

    area_fill(&screen->root, 0, row, screen->root.cols, 1, ROLE_TEXT);
    line_severity(&line, screen->state->flash_severity);
    line.at++;
    line_field(&line, ROLE_TEXT, screen->root.cols - line.at, screen->state->flash);
}

void keys_draw(const struct screen *screen)
{
    int row = screen->root.rows - 1;
    bool has_room = screen->layout.has_keys || screen->root.rows >= 4;
    bool has_prompt = screen->state->prompt.kind != PROMPT_NONE;
    bool has_flash = screen->state->flash[0] != '\0';
    struct line line = line_begin(&screen->root, row);

    if (!has_room || !(has_prompt || has_flash || screen->layout.has_keys)) {
        return;
    }
    if (has_flash && screen->state->is_flash_raised && screen->layout.has_keys &&
        row > screen->layout.top_rows) {
        draw_message(screen, row - 1);
        has_flash = false;
    }
    area_fill(&screen->root, 0, row, screen->root.cols, 1, ROLE_TEXT);
    if (has_prompt) {
        draw_prompt(screen, &line);
    } else if (has_flash) {
        draw_message(screen, row);
    } else if (screen->form != NULL) {
        draw_form_keys(screen, &line);
    } else if (screen->replay != NULL) {
        draw_replay_keys(screen, &line);
    } else {
        draw_keys(screen, &line);
    }
}
