/*
 * key_bar.c - the last line: keys, a message, or the prompt.
 *
 * How:   the prompt when one is open, else the message until the next key, else the keys that are
 *        bound now, as many as fit.
 */
#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "farshore/base/text.h"

#include "ui/widgets/screen.h"

/* "s sort", "/filter"; empty when no key is bound. */
static void key_segment(const struct screen *screen, enum action action, int rank,
                        struct segment *out)
{
    enum keymap_table table = screen->state->page == PAGE_MAIN ? KEYS_MAIN : KEYS_PAGE;
    const char *bound = keymap_key_for(screen->keymap, table, action);
    char key[KEY_NAME_BYTES];

    segment_set(out, ROLE_KEY_TEXT, rank, "");
    if (bound != NULL) {
        key_pretty(bound, key, sizeof(key));
        (void)snprintf(out->text, sizeof(out->text), "%s%s%s", key,
                       strlen(key) > 1 || isalnum((unsigned char)key[0]) ? " " : "",
                       action_describe(action).word);
    }
}

static void draw_keys(const struct screen *screen, struct line *line)
{
    static const struct {
        enum action action;
        int rank;
    } keys[] = {
        {ACTION_HELP, 0},   {ACTION_COMMAND, 1}, {ACTION_FILTER, 4}, {ACTION_PANEL_NEXT, 3},
        {ACTION_DETAIL, 3}, {ACTION_SORT, 6},    {ACTION_UNFOLD, 7}, {ACTION_ZOOM, 5},
    };
    struct segment parts[sizeof(keys) / sizeof(keys[0]) + UI_PAGES + 2];
    int count = 0;

    for (size_t i = 0; i < sizeof(keys) / sizeof(keys[0]); i++) {
        key_segment(screen, keys[i].action, keys[i].rank, &parts[count++]);
    }
    for (enum ui_page page = 0; page < UI_PAGES; page++) {
        if (page_by_id(page)->help != NULL) {
            key_segment(screen, page_action(page), page_by_id(page)->key_rank, &parts[count++]);
        }
    }
    key_segment(screen, ACTION_YANK, 9, &parts[count++]);
    key_segment(screen, screen->state->page == PAGE_MAIN ? ACTION_QUIT : ACTION_BACK, 1,
                &parts[count++]);
    line->at = 1;
    line_segments(line, parts, count, screen->root.cols >= LAYOUT_WIDE_COLS ? 2 : 1);
}

/* While a form is open no other key means anything. */
static void draw_form_keys(const struct screen *screen, struct line *line)
{
    const struct ui_form *form = screen->form;
    struct segment parts[7];

    segment_set(&parts[0], ROLE_TITLE, 0,
                form->wanted[0] != '\0' ? "ESC closes, nothing is sent" : "ESC closes");
    segment_set_brief(&parts[0], 2, "ESC closes");
    segment_set(&parts[1], ROLE_KEY_TEXT, 0, form->keys);
    segment_set(&parts[2], ROLE_KEY_TEXT, 1, form->act[0] != '\0' ? "TAB other button" : "");
    segment_set(&parts[3], ROLE_KEY_TEXT, 1, "ENTER presses it");
    segment_set(&parts[4], ROLE_KEY_TEXT, 2, "PgDn PgUp read on");
    segment_set(&parts[5], ROLE_KEY_TEXT, 3, form->label[0] != '\0' ? "^U empties the line" : "");
    segment_set(&parts[6], ROLE_KEY_TEXT, 3, form->wanted[0] != '\0' ? "^Y copies it" : "");
    line->at = 1;
    line_segments(line, parts, 7, 2);
}

/* What a key bar's key does in the past; the second action is the other way. */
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
    struct segment parts[sizeof(keys) / sizeof(keys[0])];
    char text[64];

    for (size_t i = 0; i < sizeof(keys) / sizeof(keys[0]); i++) {
        replay_key_text(screen, &keys[i], text, sizeof(text));
        segment_set(&parts[i], i == 0 ? ROLE_TITLE : ROLE_KEY_TEXT, keys[i].rank, text);
    }
    line->at = 1;
    (void)segments_fit(parts, (int)(sizeof(keys) / sizeof(keys[0])), 2, 2, line_left(line) - 1,
                       screen->root.grid->is_ascii);
    line_segments(line, parts, (int)(sizeof(keys) / sizeof(keys[0])), 2);
}

/* What stands before a prompt's text, and while that is empty behind it. */
static const struct {
    const char *before, *hint;
} prompts[UI_PROMPTS] = {
    [PROMPT_COMMAND] = {":", "TAB completes, ENTER runs, ESC leaves"},
    [PROMPT_FILTER] = {"/", "part of a mirror's name or account; ENTER keeps, ESC drops it"},
    [PROMPT_GO_TO] = {"go to ", "a time: 03:12, 03:12:44, -5m, +90s, start, end"},
    [PROMPT_DIFFER] = {"what changed since or until ", "a time: 03:12, -5m, +90s"},
    [PROMPT_FIND] = {"find events with ", "a text; ENTER alone: those found last"},
    [PROMPT_MARK] = {"mark this moment: ", "a note for the review; ENTER keeps it"},
};

/* Behind the text: what is wrong with it, or what is expected while it is empty. */
static void draw_prompt_hint(const struct screen *screen, struct line *line)
{
    const struct ui_state *state = screen->state;

    if (state->flash[0] != '\0') {
        line->at += 2;
        line_severity(line, state->flash_severity);
        line_field(line, ROLE_TEXT, line_left(line), state->flash);
    } else if (state->prompt.count == 0) {
        line_to(line, line->at + 2);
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
    area_fill(&screen->root, 0, row, screen->root.cols, 1, ROLE_TEXT);
    if (has_prompt) {
        draw_prompt(screen, &line);
    } else if (has_flash) {
        line_severity(&line, screen->state->flash_severity);
        line.at++;
        line_field(&line, ROLE_TEXT, screen->root.cols - line.at, screen->state->flash);
    } else if (screen->form != NULL) {
        draw_form_keys(screen, &line);
    } else if (screen->replay != NULL) {
        draw_replay_keys(screen, &line);
    } else {
        draw_keys(screen, &line);
    }
}
