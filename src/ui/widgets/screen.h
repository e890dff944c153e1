/*
 * screen.h - what a drawing may read, and the helpers that panels and pages share.
 */
#ifndef FARSHORE_UI_PRIVATE_SCREEN_H
#define FARSHORE_UI_PRIVATE_SCREEN_H

#include "farshore/core/views/view.h"
#include "farshore/ui/replay_view.h"
#include "farshore/ui/ui.h"

#include "draw.h"
#include "form_view.h"
#include "rows.h"
#include "ui/term/grid.h"
#include "ui/view/layout.h"
#include "ui/view/marks.h"
#include "ui/view/state.h"

/* The reviewer's view state in replay. The operator's is in struct ui_state. */
struct replay_view {
    int zoom;   /* of the timeline: 0 all of it */
    int x, y;   /* top left visible cell of the operator's screen */
    size_t row; /* of the open list */
};

struct kube_overview;
struct top_facts;

/* The inputs of one frame. */
struct screen {
    struct area root;
    const struct model *model;
    const struct ui_state *state;
    const struct stream_marks *marks;
    const struct ui_top *top;
    struct ui_check check;
    const struct connections *connections; /* NULL: none were polled */
    const struct ui_replay *replay;        /* NULL: live */
    const struct replay_view *replay_view;
    const struct ui_form *form; /* over the body; NULL: none is open */
    const struct form_view *form_view;
    const struct keymap *keymap;
    const struct ui_command *commands;
    size_t command_count;
    const struct mirror_rows *mirrors; /* filtered and sorted */
    struct session_view session;
    const struct top_facts *facts;    /* read once a drawing; NULL outside of one */
    const struct kube_overview *kube; /* the same; also NULL without Kubernetes */
    struct layout layout;
};

/* The top lines (top.c) and the last line (key_bar.c). */
void top_draw(const struct screen *screen);
void keys_draw(const struct screen *screen);

/* A page's header row, with the back key on the right; and the area below it. */
void page_header(const struct screen *screen, const struct area *area, const char *title);
struct area page_body(const struct area *area);

/* A frame with a title, blank inside. */
void box_draw(const struct area *box, const char *title);

/* The window's title: "!! rg1 DOWN 00:38". */
void top_title(const struct model *model, char *out, size_t out_bytes);

/* The model's overflow as text: "NOT SHOWN: 3 mirrors"; "" if nothing was dropped. */
void lost_text(const struct model *model, char *out, size_t out_bytes);

/* "-- TITLE text ---------- hint --" in the first row; panel's focus shows in the title. */
struct line header_begin(const struct screen *screen, const struct area *area, enum ui_panel panel,
                         const char *title);
void header_filter(struct line *line, const struct screen *screen); /* that of the open page */
void header_end(struct line *line, const char *hint);

/* True if this row is selected in the focused panel. Without a selection, row 0 is. */
bool is_selected(const struct screen *screen, enum ui_panel panel, size_t row,
                 const struct ui_identity *identity);

void identity_set(struct ui_identity *out, const char *group, const char *name);

/* The row of the selected identity in its panel; count() when it is not there. */
size_t selected_row(const struct screen *screen, enum ui_panel panel);

/* The same by comparing identities; the first row while none was chosen. */
size_t find_selected_row(const struct screen *screen, enum ui_panel panel);

/* The key that means an action now, as help and hints print it; "" when unbound. */
const char *key_hint(const struct screen *screen, enum action action);

/* The action's key in the current context, for display; ":name" if it is unbound. */
void key_now(const struct screen *screen, enum action action, char *out, size_t out_bytes);

/* The same in brackets, with a word after it unless that is "": "[d] more", "[:reclaim]". */
void key_label(const struct screen *screen, enum action action, const char *word, char *out,
               size_t out_bytes);

/* The action that opens a verb's form; ACTION_NONE: it has none. */
enum action action_of_verb(enum plan_verb verb);

/* A key as people read it: "<Enter>" as "ENTER", "<Ctrl-l>" as "^L". */
void key_pretty(const char *key, char *out, size_t out_bytes);

/* The display names of states; healthy is "OK". */
const char *server_word(enum server_state state);
const char *link_word(const struct link_view *link);
const char *verdict_word(enum verdict verdict);

/* The word of a state, in the role of its severity. */
void line_state(struct line *line, enum severity severity, const char *word);

#endif
