/*
 * verify_screens.c - does a recording replay exactly as its console looked?
 *
 * How:   at each EVT_SHOWN, the state of EVT_SCREEN is redrawn from the player's model, and the
 *        hashes are compared. A second model applies all events, and must equal each snapshot.
 * Rules: a screen that cannot be compared is counted with its reason, never as equal.
 * See:   farshore/ui/saved.h; tests/e2e/test_recording.py
 */
#include "farshore/replay/verify_screens.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/text.h"
#include "farshore/config/version.h"
#include "farshore/core/events/snapshot.h"
#include "farshore/core/views/view.h"
#include "farshore/record/player.h"
#include "farshore/replay/recorded_screen.h"
#include "farshore/ui/saved.h"

struct screens {
    struct screens_report *report;
    struct player *player;
    struct model *fold; /* of all events since the last loss */
    size_t next_frame;  /* the next frame to check for a snapshot */
    struct recorded_screen screen;
    struct strbuf loaded; /* the saved state that ui has */
    char gap[96];         /* why its frames cannot be compared; "" they can */
    char version[96];     /* the same, for a version mismatch */
};

/* ---- frames ---- */

static void count_gap(struct screens_report *report, const char *why)
{
    size_t i = 0;
    while (i + 1 < SCREENS_GAPS && report->gaps[i].count > 0 &&
           strcmp(report->gaps[i].why, why) != 0) {
        i++;
    }
    if (report->gaps[i].count == 0) {
        text_copy(report->gaps[i].why, sizeof(report->gaps[i].why), why);
    }
    report->gaps[i].count++;
    report->gap_count++;
}

static void load_screen(struct screens *screens, const char *state)
{
    struct err err = {0};
    if (screens->loaded.length > 0 && strcmp(screens->loaded.text, state) == 0) {
        return;
    }
    strbuf_reset(&screens->loaded);
    strbuf_put(&screens->loaded, state);
    if (recorded_screen_load(&screens->screen, state, &err) != ST_OK) {
        text_copy(screens->gap, sizeof(screens->gap), err.text);
        return;
    }
    text_copy(screens->gap, sizeof(screens->gap), ui_saved_gap(screens->screen.ui));
}

/* Another version may legitimately draw differently. */
static void find_version(struct screens *screens)
{
    const char *version = recording_head(player_recording(screens->player))->version;
    if (strcmp(version, FARSHORE_VERSION) != 0) {
        (void)snprintf(screens->version, sizeof(screens->version), "farshore %.60s drew them",
                       version);
    }
}

static void compare(struct screens *screens, const struct event *event)
{
    struct screens_report *report = screens->report;
    const struct model *model = player_model(screens->player);
    struct recorder_view view;
    view_recorder(model, &view);
    if (screens->version[0] != '\0' || view.screen == NULL) {
        count_gap(report, view.screen == NULL
                              ? "the operator's screen is missing from the recording"
                              : screens->version);
        return;
    }
    load_screen(screens, view.screen);
    if (screens->gap[0] != '\0') {
        count_gap(report, screens->gap);
        return;
    }
    (void)ui_draw(screens->screen.ui, model);
    if (ui_hash(screens->screen.ui) == event->u.shown.hash) {
        report->same++;
        return;
    }
    if (report->different < SCREENS_DIFFERENCES) {
        report->different_at_ns[report->different] = event->at_ns;
    }
    report->different++;
}

/* ---- states ---- */

/* Restart the second model as a copy of the player's. */
static bool begin_fold(struct screens *screens)
{
    TEXT_BUF(lines);
    snapshot_write(player_model(screens->player), &lines);
    model_destroy(screens->fold);
    screens->fold = model_create(alloc_heap(), NULL);
    bool is_good = screens->fold != NULL && !lines.has_failed;
    for (const char *at = lines.text; is_good && *at != '\0'; at += strcspn(at, "\n") + 1) {
        is_good = snapshot_read_line(screens->fold, at, strcspn(at, "\n"), NULL) == ST_OK;
    }
    return is_good && snapshot_read_end(screens->fold, NULL) == ST_OK;
}

/* Does a frame of the file with a state of its own begin with this event? */
static bool is_after_state(struct screens *screens, uint64_t seq)
{
    const struct recording *recording = player_recording(screens->player);
    while (screens->next_frame < recording_frame_count(recording)) {
        const struct recording_frame *frame = recording_frame(recording, screens->next_frame);
        if (frame->first_seq > seq) {
            return false;
        }
        screens->next_frame++;
        if (frame->first_seq == seq && frame->has_snapshot) {
            return true;
        }
    }
    return false;
}

/* The player loads each snapshot and the second model does not, so comparing them tests it. */
static bool follow(struct screens *screens, const struct event *event)
{
    bool is_state = is_after_state(screens, event->seq) && screens->version[0] == '\0';
    if (screens->fold == NULL || player_place(screens->player).missing > 0) {
        return begin_fold(screens);
    }
    model_apply(screens->fold, event);
    if (is_state && model_digest(screens->fold) == model_digest(player_model(screens->player))) {
        screens->report->states_same++;
    } else if (is_state) {
        screens->report->states_different++;
        return begin_fold(screens);
    }
    return true;
}

/* ---- all of it ---- */

static enum fs_status play_all(struct screens *screens, struct err *err)
{
    const struct event *event = player_event(screens->player);
    enum fs_status status = ST_OK;
    while (status == ST_OK && event != NULL) {
        if (!follow(screens, event) || screens->loaded.has_failed) {
            return err_no_memory(err);
        }
        if (event->type == EVT_SHOWN) {
            compare(screens, event);
        }
        status = player_next(screens->player, &event, err);
    }
    return status == ST_END ? ST_OK : status;
}

enum fs_status screens_verify(const char *path, struct screens_report *report, struct err *err)
{
    AUTO_FREE struct screens *screens = calloc(1, sizeof(*screens));
    memset(report, 0, sizeof(*report));
    if (screens == NULL) {
        return err_no_memory(err);
    }
    screens->report = report;
    strbuf_init(&screens->loaded, alloc_heap());
    enum fs_status status = player_open(path, &screens->player, err);
    if (status == ST_OK) {
        status = recorded_screen_open(&screens->screen, err);
    }
    if (status == ST_OK) {
        find_version(screens);
        status = play_all(screens, err);
    }
    player_close(screens->player);
    ui_destroy(screens->screen.ui);
    model_destroy(screens->fold);
    strbuf_destroy(&screens->loaded);
    return status;
}
