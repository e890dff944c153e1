/*
 * replay_operator.c - redraw the operator's screen from the recorded events.
 *
 * How:   a second ui without a terminal loads the state of EVT_SCREEN, with its theme and keymap if
 *        they still exist, and draws the model at the recorded size.
 * Rules: a note names anything that cannot be reproduced.
 * See:   farshore/ui/saved.h; verify_screens.c, which compares every frame
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/core/views/view.h"
#include "farshore/replay/recorded_screen.h"
#include "farshore/replay/replay_state.h"
#include "farshore/ui/saved.h"

struct replay_operator {
    struct recorded_screen screen;
    char note[160];
};

static struct replay_operator *create(void)
{
    struct replay_operator *seen = calloc(1, sizeof(*seen));

    if (seen != NULL && recorded_screen_open(&seen->screen, NULL) != ST_OK) {
        free(seen);
        return NULL;
    }
    return seen;
}

const struct ui *replay_operator_show(struct replay *replay, const char **note)
{
    struct recorder_view recorder;
    struct err err = {.status = ST_OK};
    const char *gap;

    view_recorder(replay_model(replay), &recorder);
    if (replay->seen == NULL) {
        replay->seen = create();
    }
    if (recorder.screen == NULL || replay->seen == NULL) {
        replay->is_operator_view = false;
        replay_message(replay, SEV_INFO,
                       recorder.screen == NULL ? "no operator screen was recorded before this time"
                                               : "out of memory for the operator's screen");
        return NULL;
    }
    (void)recorded_screen_load(&replay->seen->screen, recorder.screen, &err);
    gap = err.status != ST_OK ? err.text : ui_saved_gap(replay->seen->screen.ui);
    (void)snprintf(
        replay->seen->note, sizeof(replay->seen->note), "%s%.100s",
        gap == NULL ? "as recorded" : "differs from the original: ", gap == NULL ? "" : gap);
    *note = replay->seen->note;
    (void)ui_draw(replay->seen->screen.ui, replay_model(replay));
    return replay->seen->screen.ui;
}

void replay_operator_end(struct replay *replay)
{
    if (replay->seen != NULL) {
        ui_destroy(replay->seen->screen.ui);
        free(replay->seen);
        replay->seen = NULL;
    }
}
