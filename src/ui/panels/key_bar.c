/*
 * panel_keys.c - the last line: keys, a message, or the prompt.
 *
 * How:   the prompt when one is open, else the message until the next key, else the keys that are
 *        bound now, as many as fit.
 */
#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "farshore/base/text.h"

#include "ui/widgets/screen.h"

void key_pretty(const char *key, char *out, size_t out_bytes)
{
    size_t count = strlen(key);

    if (strcmp(key, "<Lt>") == 0 || strcmp(key, "<Hash>") == 0) {
        text_copy(out, out_bytes, key[1] == 'L' ? "<" : "#");
    } else if (strncmp(key, "<Ctrl-", 6) == 0) {
        (void)snprintf(out, out_bytes, "^%c",
                       key[6] >= 'a' && key[6] <= 'z' ? key[6] - 32 : key[6]);
    } else if (count > 2 && key[0] == '<') {
        size_t used = 0;
        for (size_t i = 1; i + 1 < count && used + 1 < out_bytes; i++) {
            out[used++] = key[i] >= 'a' && key[i] <= 'z' ? (char)(key[i] - 32) : key[i];
        }
        out[used] = '\0';
    } else {
        text_copy(out, out_bytes, key);
    }
}

static void draw_keys(const struct screen *screen, struct line *line)
{
    static const enum action main_actions[] = {
        ACTION_HELP, ACTION_COMMAND, ACTION_FILTER, ACTION_PANEL_NEXT, ACTION_DETAIL,
        ACTION_SORT, ACTION_UNFOLD,  ACTION_ZOOM,   ACTION_EVIDENCE,   ACTION_LINKS,
        ACTION_DNS,  ACTION_LOG,     ACTION_YANK,   ACTION_BACK,       ACTION_QUIT,
    };
    static const int ranks[] = {0, 1, 4, 3, 3, 6, 7, 5, 8, 8, 9, 7, 9, 1, 1};
    enum keymap_table table = screen->state->page == PAGE_MAIN ? KEYS_MAIN : KEYS_PAGE;
    struct segment parts[16];
    size_t count = sizeof(main_actions) / sizeof(main_actions[0]);
    char key[KEY_NAME_BYTES];

    for (size_t i = 0; i < count; i++) {
        const char *bound = keymap_key_for(screen->keymap, table, main_actions[i]);
        const char *word = action_info(main_actions[i])->word;
        segment_set(&parts[i], ROLE_KEY_TEXT, ranks[i], "");
        if (bound != NULL && word != NULL && table == KEYS_PAGE && main_actions[i] == ACTION_QUIT) {
            continue; /* on a page the way back is what matters */
        }
        if (table == KEYS_MAIN && main_actions[i] == ACTION_BACK) {
            continue;
        }
        if (bound != NULL && word != NULL) {
            key_pretty(bound, key, sizeof(key));
            (void)snprintf(parts[i].text, sizeof(parts[i].text), "%s%s%s", key,
                           strlen(key) > 1 || isalnum((unsigned char)key[0]) ? " " : "", word);
        }
    }
    line->at = 1;
    line_segments(line, parts, (int)count, screen->root.cols >= LAYOUT_WIDE_COLS ? 2 : 1);
}

/* While a form is open no other key means anything. */
static void draw_form_keys(const struct screen *screen, struct line *line)
{
    const struct ui_form *form = screen->form;
    struct segment parts[6];

    segment_set(&parts[0], ROLE_TITLE, 0,
                form->wanted[0] != '\0' ? "ESC closes, nothing is sent" : "ESC closes");
    segment_set_brief(&parts[0], 2, "ESC closes");
    segment_set(&parts[1], ROLE_KEY_TEXT, 1, form->act[0] != '\0' ? "TAB other button" : "");
    segment_set(&parts[2], ROLE_KEY_TEXT, 1, "ENTER presses it");
    segment_set(&parts[3], ROLE_KEY_TEXT, 2, "PgDn PgUp read on");
    segment_set(&parts[4], ROLE_KEY_TEXT, 3, form->label[0] != '\0' ? "^U empties the line" : "");
    segment_set(&parts[5], ROLE_KEY_TEXT, 3, form->wanted[0] != '\0' ? "^Y copies it" : "");
    line->at = 1;
    line_segments(line, parts, 6, 2);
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
    const char *word = action_info(key->action)->word;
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
