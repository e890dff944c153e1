/*
 * ui_impl.h - the inside of struct ui, shared by ui.c, ui_keys.c and prompt.c.
 */
#ifndef FARSHORE_UI_PRIVATE_UI_IMPL_H
#define FARSHORE_UI_PRIVATE_UI_IMPL_H

#include "farshore/ui/replay_view.h"
#include "farshore/ui/ui.h"

#include "ui/term/grid.h"
#include "ui/term/input.h"
#include "ui/view/layout.h"
#include "ui/view/state.h"
#include "ui/widgets/form_view.h"
#include "ui/widgets/rows.h"
#include "ui/widgets/screen.h"

/* What the loaded state was drawn with; see saved.c. */
struct ui_origin {
    char theme[ASSET_NAME_BYTES], keymap[ASSET_NAME_BYTES];
    uint64_t given; /* a hash of the glyphs, keys and commands there */
    bool is_replay;
};

#define UI_BELL_REGIONS 64

/* What the bell last saw; see ui_bell.c. */
struct ui_bell {
    enum verdict verdicts[UI_BELL_REGIONS];
    bool has_verdict[UI_BELL_REGIONS];
    uint64_t critical_kinds; /* of the problems that have rung */
    bool needs_approval, is_other_halted;
    int64_t own_end_at_ns;
    bool is_due;
    int64_t quiet_until_mono_ns;
};

struct ui {
    const struct fs_alloc *alloc;
    struct theme theme;
    struct keymap keymap;
    const struct ui_command *commands;
    size_t command_count, command_most; /* commands shown; commands that the app gave */
    struct ui_requests requests;
    struct term *term;
    struct ui_state state;
    struct stream_marks marks;
    bool is_flash_timed;   /* ui_age_message() has seen the message... */
    int64_t flash_mono_ns; /* ...first at this time */
    struct input input;
    struct ui_bell bell;
    struct mirror_rows mirrors;
    struct grid grid;      /* composed */
    struct grid presented; /* what was sent last */
    struct layout layout;  /* of the last drawing */
    bool is_presented;     /* presented holds a frame */
    bool is_different;     /* the grid composed last differs from it */
    bool is_wall, has_one_model;
    int cols, rows;
    struct ui_top top;
    struct ui_check check;
    const struct connections *connections;
    bool is_replay; /* `replay` is valid */
    struct ui_replay replay;
    struct replay_view replay_view;
    bool has_form; /* it covers the body and takes every key */
    struct ui_form form;
    struct form_view form_view;
    struct form_pace pace;
    struct ui_origin origin; /* of ui_load() */
    char mode[32], on_call[256], title[96];
    char history[UI_HISTORY][UI_LINE_BYTES]; /* newest first */
    size_t history_count;
    const struct model *model; /* during input only */
};

/* Handle a time or mark action; words as for ui_act(). */
void ui_replay_act(struct ui *ui, enum action action, const char *words);

/* Handle a submitted prompt line. False if it is invalid: the error is shown, the prompt stays
 * open. */
bool ui_replay_take_line(struct ui *ui, enum ui_prompt_kind kind, const char *line);

/* Move in, choose from, or close a replay's list or operator's screen. False if neither is open. */
bool ui_replay_move(struct ui *ui, enum action action);
bool ui_replay_choose(struct ui *ui);
bool ui_replay_close(struct ui *ui);

/* Show why a danger action is disabled in replay. */
void ui_replay_refuse(struct ui *ui, enum action action);

/* Return to live; false when this is no look-back. */
bool ui_replay_leave(struct ui *ui);

/* A screen for querying panels or for drawing. Updates the stream rows. */
struct screen ui_screen(struct ui *ui, const struct model *model);

/* Draw the whole screen into root's grid. */
void screen_draw(struct screen *screen);

/* Rows of the open page or popup beyond what its area shows: the largest sensible scroll. */
int screen_max_scroll(struct screen *screen);

/* Change the page, and the focus with it. ui_show_page() also closes the popup and scrolls up. */
void ui_set_page(struct ui_state *state, enum ui_page page);
void ui_show_page(struct ui *ui, enum ui_page page);

/* Do what an action means; words are the `:` line's arguments, "" from a key. */
void ui_act(struct ui *ui, enum action action, const char *words);

/* Select a row of the panel in focus; row is below count, the panel's rows. */
void ui_select_row(struct ui *ui, const struct screen *screen, size_t row, size_t count);

/* A click or the wheel, at a cell of the screen. */
void ui_mouse(struct ui *ui, enum input_mouse what, int x, int y);

/* The table of what is open, and what a key means now. */
enum keymap_table ui_key_table(const struct ui *ui);
enum action ui_key_action(const struct ui *ui, const char *key);

/* Send text to the terminal's clipboard. On false, a message says why that failed. */
bool ui_send_to_clipboard(struct ui *ui, const char *text);

/* list_keys.c: the actions on the open list; words as for ui_act(). */
void list_filter(struct ui *ui, const char *words);
void list_set_filter(struct ui *ui, const char *text);
void list_sort(struct ui *ui, const char *words);
bool list_open_consumers(struct ui *ui); /* false: the selected row is no stream with consumers */
bool list_copy_name(struct ui *ui);      /* false: no list with names has the focus */
void list_copy_command(struct ui *ui);
void list_mark_row(struct ui *ui);
void list_mark_all(struct ui *ui);
void list_unmark(struct ui *ui);

void prompt_open(struct ui *ui, enum ui_prompt_kind kind);
void prompt_act(struct ui *ui, enum action action);
/* A key that the prompt's table does not bind: a character to insert, or nothing. */
void prompt_key(struct ui *ui, const char *key);
void prompt_insert(struct ui *ui, const char *text, size_t count);

#endif
