/*
 * console_events.c - publish the screen's state and the operator's marks as events.
 *
 * Why:   replaying a recording must reproduce exactly the frames that the console showed.
 * How:   before each drawing, the UI state that is not in the model is published if it has changed.
 *        After each frame is sent, its hash is published.
 * See:   farshore/ui/saved.h; command_verify.c compares the hashes
 */
#include <stdio.h>
#include <string.h>

#include "console_impl.h"
#include "farshore/ui/saved.h"

void console_emit_screen(struct console *console)
{
    strbuf_reset(&console->screen);
    ui_save(console->ui, &console->screen);
    if (console->screen.has_failed || strcmp(console->screen.text, console->reported.text) == 0) {
        return;
    }
    struct event event = {.type = EVT_SCREEN, .u.screen = {.state = console->screen.text}};
    bus_put(session_bus(console->session), &event);
    struct strbuf reported = console->reported;
    console->reported = console->screen;
    console->screen = reported;
}

void console_emit_shown(struct console *console)
{
    struct event event = {.type = EVT_SHOWN, .u.shown = {.hash = ui_hash(console->ui)}};
    bus_put(session_bus(console->session), &event);
}

void console_mark(void *context, const char *note)
{
    struct console *console = context;
    char why[256];
    char text[320];
    struct event event = {.type = EVT_MARK, .u.mark = {.text = note}};
    bus_put(session_bus(console->session), &event);
    if (session_keeps_record(console->session, why, sizeof(why))) {
        ui_show_message(console->ui, SEV_INFO, "marked");
    } else {
        (void)snprintf(text, sizeof(text), "marked in the event log only: %s", why);
        ui_show_message(console->ui, SEV_WARN, text);
    }
}
