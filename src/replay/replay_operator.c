/*
 * replay_operator.c - the screen as the operator had it, drawn again from the recorded events.
 *
 * How:   a second ui without a terminal takes the state that EVT_SCREEN saved, with its theme and keys
 *        where they are still to be had, and draws the model of the place at its own size.
 * Rules: what cannot be as it was is said.
 * See:   farshore/ui/saved.h; verify_screens.c, which compares every frame
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "assets.h"
#include "farshore/core/view.h"
#include "farshore/ui/saved.h"
#include "replay_impl.h"

struct replay_operator {
    struct ui *ui;
    struct theme theme;
    struct keymap keymap;
    char note[160];
};

static struct replay_operator *create(const struct replay *replay)
{
    struct replay_operator *seen = calloc(1, sizeof(*seen));
    struct ui_options options = {.commands = replay->options.commands,
                                 .command_count = replay->options.command_count};

    if (seen == NULL) {
        return NULL;
    }
    theme_init(&seen->theme);
    keymap_init(&seen->keymap);
    if (ui_create(&options, &seen->ui, NULL) != ST_OK) {
        free(seen);
        return NULL;
    }
    return seen;
}

static void load_looks(struct replay_operator *seen)
{
    char path[ASSET_PATH_BYTES];

    if (strcmp(seen->theme.name, ui_saved_theme(seen->ui)) != 0) {
        (void)asset_load_theme(ui_saved_theme(seen->ui), &seen->theme, path, NULL, NULL);
    }
    if (strcmp(seen->keymap.name, ui_saved_keymap(seen->ui)) != 0) {
        (void)asset_load_keymap(ui_saved_keymap(seen->ui), &seen->keymap, path, NULL, NULL);
    }
    ui_set_theme(seen->ui, &seen->theme);
    ui_set_keymap(seen->ui, &seen->keymap);
}

const struct ui *replay_operator_show(struct replay *replay, const char **note)
{
    struct recorder_view recorder;
    struct err err = {.status = ST_OK};
    const char *gap;

    view_recorder(replay_model(replay), &recorder);
    if (replay->seen == NULL) {
        replay->seen = create(replay);
    }
    if (recorder.screen == NULL || replay->seen == NULL) {
        replay->is_operator_view = false;
        replay_message(replay, SEV_INFO,
                       recorder.screen == NULL ? "no screen was shown by then"
                                               : "no memory for a second screen");
        return NULL;
    }
    if (ui_load(replay->seen->ui, recorder.screen, &err) == ST_OK) {
        load_looks(replay->seen);
    }
    gap = err.status != ST_OK ? err.text : ui_saved_gap(replay->seen->ui);
    (void)snprintf(replay->seen->note, sizeof(replay->seen->note), "%s%.100s",
                   gap == NULL ? "as recorded" : "not as it was: ", gap == NULL ? "" : gap);
    *note = replay->seen->note;
    (void)ui_draw(replay->seen->ui, replay_model(replay));
    return replay->seen->ui;
}

void replay_operator_end(struct replay *replay)
{
    if (replay->seen != NULL) {
        ui_destroy(replay->seen->ui);
        free(replay->seen);
        replay->seen = NULL;
    }
}
