/*
 * ui.h - the console: draws a model, takes keys, asks the app for everything else.
 *
 * Wiring (app owns the loop and the clock):
 *   - term_create(), ui_create() with it, ui_resize() with term_size(); again on SIGWINCH.
 *   - readable: term_read(), ui_input_bytes(); then, if ui_input_timeout_ms() is not 0, a one-shot
 *     timer of that length that calls ui_input_timeout().
 *   - writable: term_flush(); watch for it only while term_wants_write().
 *   - draw: ui_draw() and ui_present(), at most 10 times a second (2 while only round trips and
 *     loads move), and only when a key came, when model_revision() grew, or when model_at_ns()
 *     entered another second. Changes of state (model_lines()), streams (model_mirrors_revision())
 *     and keys should be drawn at once. ui_present() sends nothing when nothing changed.
 *   - signals: TERM, INT, HUP: leave the loop, term_destroy(). SEGV, BUS, FPE, ILL, ABRT, QUIT:
 *     term_restore_from_signal(), then re-raise. TSTP: ui_suspend().
 *
 * Time on the screen is model_at_ns(). Thread: loop thread only.
 */
#ifndef FARSHORE_UI_UI_H
#define FARSHORE_UI_UI_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/base/alloc.h"
#include "farshore/base/err.h"
#include "farshore/base/strbuf.h"
#include "farshore/core/formats/names.h"
#include "farshore/core/guards/readiness.h"
#include "farshore/core/model/model.h"
#include "farshore/ui/action.h"
#include "farshore/ui/form.h"
#include "farshore/ui/keymap.h"
#include "farshore/ui/term.h"
#include "farshore/ui/theme.h"

struct ui;
struct ui_replay_request;

#define UI_NEXT_THEME "theme" /* the command of the wallboard's key */

/* A `:` command of the app. Every view and move action is a command by its name already. */
struct ui_command {
    const char *name;
    const char *help; /* one line, with the arguments */
};

/* What ui asks of the app; context comes first. Members may be NULL. */
struct ui_requests {
    void *context;
    void (*quit)(void *context);
    /* May the process suspend to the shell? NULL allows it. On false, the app has shown why. */
    bool (*may_suspend)(void *context);
    /* A `:` line whose first word is one of the commands, or is unknown to ui; on the wallboard
     * only UI_NEXT_THEME. */
    void (*command)(void *context, const char *line);
    /* The n-th candidate, from 0, for the word that a command's line ends with (it may be empty);
     * NULL after the last. The text must live until the next call. */
    const char *(*complete)(void *context, const char *line, size_t n);
    /* Mark the present moment; the note is sanitized and may be "". Replay uses UI_REPLAY_MARK. */
    void (*mark)(void *context, const char *note);
    /* Every key with what it meant, for EVT_KEY; action NULL when unbound. */
    void (*key)(void *context, const char *key, const char *action);
    /* Move in time (replay_view.h); NULL: this console cannot. */
    void (*replay)(void *context, const struct ui_replay_request *request);
    /* A danger key, or its command with arguments: open a form, or show why not. NULL disables
     * actions. Never called in replay or on the wallboard. For a verb, words may begin with the
     * marked streams and a line feed. */
    void (*danger)(void *context, enum action action, const char *words);
    /* The open form was answered; it stays open until ui_close_form(). */
    void (*form)(void *context, enum ui_form_answer answer, const char *text);
    /* The screen needs to be redrawn. */
    void (*redraw)(void *context);
};

struct ui_options {
    const struct fs_alloc *alloc;      /* NULL: the heap */
    const struct theme *theme;         /* NULL: built-in; copied */
    const struct keymap *keymap;       /* NULL: built-in; copied */
    const struct ui_command *commands; /* lives as long as the ui; may be NULL */
    size_t command_count;
    struct ui_requests requests;
    struct term *term;  /* NULL: draws into memory only; not owned */
    bool is_ascii;      /* also set if the terminal is ASCII-only */
    bool has_one_model; /* the model changes only by events, so sort orders can be cached */
    bool is_wall; /* the wallboard: no keys but quit, help and theme; no keymap, no commands */
};

/* What the app knows and the model does not. Texts live until the next ui_set_top(). */
struct ui_top {
    const char *mode;    /* "LIVE", "LAB"; ignored on the wallboard */
    bool is_writable;    /* WRITE instead of READ-ONLY */
    const char *on_call; /* the on-call's name; NULL or "" if unknown */
};

/* What the page of `:check` shows. Both live until the next ui_set_check(); both may be NULL. */
struct ui_check {
    const struct ready_report *report;
    const char *progress; /* "asking the servers…" while a check is running */
};

enum fs_status ui_create(const struct ui_options *options, struct ui **out, struct err *err);

/* Does not destroy the terminal. Accepts NULL. */
void ui_destroy(struct ui *ui);

void ui_set_top(struct ui *ui, const struct ui_top *top);
void ui_set_check(struct ui *ui, const struct ui_check *check);
void ui_open_check(struct ui *ui); /* show that page */

/* Set the size, at least 1x1, of the ui and its terminal. */
void ui_resize(struct ui *ui, int cols, int rows);
void ui_size(const struct ui *ui, int *cols, int *rows);

/* Compose the screen from the model. Returns whether it differs from the one presented last. */
bool ui_draw(struct ui *ui, const struct model *model);

/*
 * Send what ui_draw() composed. False when the terminal still holds an unsent frame: call again
 * after term_flush() has sent it (the newest composition is then shown).
 */
bool ui_present(struct ui *ui);

/* Bytes from the terminal. Keys act on the model drawn last. */
void ui_input_bytes(struct ui *ui, const struct model *model, const char *bytes, size_t count);

/* Call before ui_input_bytes(), if its `count` bytes may have waited this long for a busy loop. They then count as
 * typed during that time, and not as a paste. */
void ui_input_waited(struct ui *ui, int64_t waited_ns, size_t count);

/* How long to wait before ui_input_timeout(); 0: nothing waits. */
int ui_input_timeout_ms(const struct ui *ui);
void ui_input_timeout(struct ui *ui, const struct model *model);

/* Show a message in the last line until the next key, or as message.h says. ui_copy()
 * copies text and reports that. */
void ui_show_message(struct ui *ui, enum severity severity, const char *text);
void ui_copy(struct ui *ui, const char *text);

/*
 * Ring the terminal's bell when a verdict has changed since the last call; at most once in 2 s.
 * live is the model of now, also while the screen looks back. True when it rang.
 */
bool ui_ring_on_change(struct ui *ui, const struct model *live);

/* Run a `:` line as if it had been typed. */
void ui_run_line(struct ui *ui, const struct model *model, const char *line);

/* Restore the terminal and stop the process. Returns after `fg`, with a full repaint. */
void ui_suspend(struct ui *ui);

/* Take another theme or keymap (`:reload`); copied. */
void ui_set_theme(struct ui *ui, const struct theme *theme);
void ui_set_keymap(struct ui *ui, const struct keymap *keymap);

/*
 * The composed screen as text, and its hash (only 32 bits, because recordings store one per frame).
 */
void ui_dump(const struct ui *ui, struct strbuf *out);
uint64_t ui_hash(const struct ui *ui);

#endif
