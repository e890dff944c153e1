/*
 * screen.c - what panels and pages share: selection, key hints, headers, and the names of states.
 */
#include "screen.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/text.h"

void identity_set(struct ui_identity *out, const char *group, const char *name)
{
    out->is_set = true;
    text_copy(out->group, sizeof(out->group), group);
    text_copy(out->name, sizeof(out->name), name);
}

static bool identity_equal(const struct ui_identity *a, const struct ui_identity *b)
{
    return a->is_set == b->is_set && strcmp(a->group, b->group) == 0 &&
           strcmp(a->name, b->name) == 0;
}

size_t find_selected_row(const struct screen *screen, enum ui_panel panel)
{
    const struct panel *shown = panel_by_id(panel);
    const struct ui_identity *wanted = &screen->state->selected[panel];
    size_t count = shown->count == NULL ? 0 : shown->count(screen);

    if (!wanted->is_set) {
        return 0;
    }
    for (size_t i = 0; i < count; i++) {
        struct ui_identity identity = {.is_set = false};
        shown->identify(screen, i, &identity);
        if (identity_equal(&identity, wanted)) {
            return i;
        }
    }
    return count;
}

size_t selected_row(const struct screen *screen, enum ui_panel panel)
{
    const struct panel *shown = panel_by_id(panel);

    return shown->selected != NULL ? shown->selected(screen) : find_selected_row(screen, panel);
}

bool is_selected(const struct screen *screen, enum ui_panel panel, size_t row,
                 const struct ui_identity *identity)
{
    const struct ui_identity *wanted = &screen->state->selected[panel];

    if (screen->state->focus != panel || screen->state->page == PAGE_HELP) {
        return false;
    }
    return wanted->is_set ? identity_equal(identity, wanted) : row == 0;
}

const char *key_hint(const struct screen *screen, enum action action)
{
    const char *key = keymap_key_for(screen->keymap, KEYS_MAIN, action);
    enum action other;

    /* In replay, the `replay` table overrides the main page's keys. */
    return key == NULL ||
                   (screen->replay != NULL &&
                    keymap_binds(screen->keymap, KEYS_REPLAY, key, &other) && other != action)
               ? ""
               : key;
}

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

void key_now(const struct screen *screen, enum action action, char *out, size_t out_bytes)
{
    const struct ui_state *state = screen->state;
    enum keymap_table table = state->has_detail          ? KEYS_POPUP
                              : state->page != PAGE_MAIN ? KEYS_PAGE
                                                         : KEYS_MAIN;
    const char *key = keymap_key_for(screen->keymap, table, action);
    enum action other;

    if (key == NULL ||
        (screen->replay != NULL && keymap_binds(screen->keymap, KEYS_REPLAY, key, &other) &&
         other != action)) {
        (void)snprintf(out, out_bytes, ":%s", action_name(action));
    } else {
        key_pretty(key, out, out_bytes);
    }
}

void key_label(const struct screen *screen, enum action action, const char *word, char *out,
               size_t out_bytes)
{
    char key[2 * KEY_NAME_BYTES];

    key_now(screen, action, key, sizeof(key));
    (void)snprintf(out, out_bytes, "[%s]%s%s", key, word[0] != '\0' ? " " : "", word);
}

enum action action_of_verb(enum plan_verb verb)
{
    return action_by_name(name_of(&names_plan_verb, verb));
}

struct line header_begin(const struct screen *screen, const struct area *area, enum ui_panel panel,
                         const char *title)
{
    struct line line = line_begin(area, 0);
    bool has_focus = screen->state->focus == panel && screen->state->page == PAGE_MAIN;

    line_rule_to(&line, 2);
    line_to(&line, 3);
    line_put(&line, has_focus ? ROLE_FOCUS : ROLE_TITLE, title);
    return line;
}

void header_filter(struct line *line, const struct screen *screen)
{
    const char *filter = state_filter(screen->state);

    if (filter[0] != '\0') {
        line_put(line, ROLE_WARN, "  filter: ");
        line_put(line, ROLE_WARN, filter);
    }
}

void header_end(struct line *line, const char *hint)
{
    bool is_ascii = line->area.grid->is_ascii;
    int hint_cols = hint[0] == '\0' ? 0 : grid_text_cols(hint, is_ascii) + 1;
    int end = line->area.cols;

    if (line->at < end) {
        line_to(line, line->at + 1);
    }
    if (line->at + hint_cols + 4 <= end && hint_cols > 0) {
        line_rule_to(line, end - 3 - hint_cols);
        line_to(line, end - 2 - hint_cols);
        line_put(line, ROLE_HEAD, hint);
        line_to(line, end - 2);
    }
    line_rule_to(line, end);
}

void page_header(const struct screen *screen, const struct area *area, const char *title)
{
    struct line line = line_begin(area, 0);
    char hint[48];

    line_rule_to(&line, 2);
    line_to(&line, 3);
    line_put(&line, ROLE_TITLE, title);
    if (page_list(screen->state->page) == UI_PANELS) { /* a list has a header of its own */
        header_filter(&line, screen);
    }
    key_label(screen, ACTION_BACK, "back", hint, sizeof(hint));
    header_end(&line, hint);
}

struct area page_body(const struct area *area)
{
    return area_part(area, 0, 1, area->cols, area->rows - 1);
}

void box_draw(const struct area *box, const char *title)
{
    struct line line;

    area_fill(box, 0, 0, box->cols, box->rows, ROLE_POPUP);
    for (int y = 0; y < box->rows; y++) {
        bool is_top = y == 0;
        bool is_bottom = y == box->rows - 1;
        line = line_begin(box, y);
        line_glyph(&line, ROLE_RULE,
                   is_top      ? GLYPH_CORNER_TL
                   : is_bottom ? GLYPH_CORNER_BL
                               : GLYPH_BAR);
        if (is_top || is_bottom) {
            line_rule_to(&line, box->cols - 1);
        }
        line_to(&line, box->cols - 1);
        line_glyph(&line, ROLE_RULE,
                   is_top      ? GLYPH_CORNER_TR
                   : is_bottom ? GLYPH_CORNER_BR
                               : GLYPH_BAR);
    }
    line = line_begin(box, 0);
    line_to(&line, 2);
    line_put(&line, ROLE_TITLE, " ");
    line_put(&line, ROLE_TITLE, title);
    line_put(&line, ROLE_TITLE, " ");
}

const char *server_word(enum server_state state)
{
    return state == SERVER_UP ? "OK" : name_of(&names_server_state, state);
}

const char *link_word(const struct link_view *link)
{
    return link_severity(link) == SEV_OK ? "OK" : link_label(link);
}

const char *verdict_word(enum verdict verdict)
{
    return name_of(&names_verdict, verdict);
}

void line_state(struct line *line, enum severity severity, const char *word)
{
    line_put(line, role_of_severity(severity), word);
}
