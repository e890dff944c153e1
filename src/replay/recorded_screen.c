/*
 * recorded_screen.c - redraw a recorded console: for replay, `verify --frames` and asciicasts.
 */
#include "farshore/replay/recorded_screen.h"

#include <string.h>

#include "farshore/base/array.h"
#include "farshore/replay/assets.h"
#include "farshore/ui/saved.h"

const struct ui_command console_commands[] = {
    {"theme", "theme NAME: switch the theme"},
    {"keymap", "keymap NAME: switch the keymap"},
    {"reload", "reload the theme and keymap"},
    {"status", "show the output of `farshore status`"},
    {"check", "check whether a failover would work now"},
    {"export", "export [FILE]: write the post-mortem of this recording"},
    {"lab", "lab FAULT…: inject or heal a fault: kill rg1, heal rg1-rg2"},
};
const size_t console_command_count = ARRAY_COUNT(console_commands);

enum fs_status recorded_screen_open(struct recorded_screen *screen, struct err *err)
{
    struct ui_options options = {.commands = console_commands,
                                 .command_count = console_command_count};

    theme_init(&screen->theme);
    keymap_init(&screen->keymap);
    return ui_create(&options, &screen->ui, err);
}

enum fs_status recorded_screen_load(struct recorded_screen *screen, const char *state,
                                    struct err *err)
{
    char path[ASSET_PATH_BYTES];
    TRY(ui_load(screen->ui, state, err));
    if (strcmp(screen->theme.name, ui_saved_theme(screen->ui)) != 0) {
        (void)asset_load_theme(ui_saved_theme(screen->ui), &screen->theme, path, NULL, NULL);
    }
    if (strcmp(screen->keymap.name, ui_saved_keymap(screen->ui)) != 0) {
        (void)asset_load_keymap(ui_saved_keymap(screen->ui), &screen->keymap, path, NULL, NULL);
    }
    ui_set_theme(screen->ui, &screen->theme);
    ui_set_keymap(screen->ui, &screen->keymap);
    return ST_OK;
}
