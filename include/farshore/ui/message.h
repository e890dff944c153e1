/*
 * message.h - how long a message of ui_show_message() hides the key bar.
 */
#ifndef FARSHORE_UI_MESSAGE_H
#define FARSHORE_UI_MESSAGE_H

#include <stdint.h>

struct ui;

/*
 * Call this before each ui_save() and ui_draw(), with a clock that also runs while a replay is
 * paused. A few seconds after a message first appeared, the key bar returns: information goes away,
 * and a warning moves up one row, where it stays until the next key.
 *
 * Returns the nanoseconds until that is due, or -1 if nothing is.
 */
int64_t ui_age_message(struct ui *ui, int64_t mono_ns);

#endif
