/*
 * saved.h - all that a screen is drawn from beside its model, as text and back.
 *
 * screen = f(model, saved state): the console puts the state on the bus (EVT_SCREEN) before the
 * first frame that shows it. The model of any recorded moment with its last state loaded gives the
 * frame that stood there, hash for hash (EVT_SHOWN):
 *
 *   view_recorder(model, &recorder);
 *   ui_load(ui, recorder.screen, &err);  an ui without a terminal; it takes the recorded size
 *   ui_draw(ui, model);
 *   ui_hash(ui);
 */
#ifndef FARSHORE_UI_SAVED_H
#define FARSHORE_UI_SAVED_H

#include "farshore/base/err.h"
#include "farshore/base/strbuf.h"

struct ui;

/* Append one JSON object without line feeds, usually under 4 KiB. */
void ui_save(const struct ui *ui, struct strbuf *out);

/*
 * Load a saved state; missing members get their defaults. The ui's commands are limited to as many
 * as the recorded console had. Theme and keymap are saved by name only: the app loads them and
 * calls ui_set_theme() and ui_set_keymap().
 *
 * `state` is untrusted, and may be NULL. Returns ST_OK; ST_NO_MEMORY; or ST_INVALID for a malformed
 * state or screen size, in which case the ui shows the part that loaded.
 */
enum fs_status ui_load(struct ui *ui, const char *state, struct err *err);

/* Names for asset_load_theme() and asset_load_keymap(); valid until the next ui_load(). */
const char *ui_saved_theme(const struct ui *ui);
const char *ui_saved_keymap(const struct ui *ui);

/* Why the loaded state's frames cannot be reproduced exactly; NULL if they can. Call it after
 * setting theme and keymap. The `:check` page and look-back have no events, so are not recorded. */
const char *ui_saved_gap(const struct ui *ui);

#endif
