/*
 * replay_view.c - the replay position, and the time range that the timeline covers.
 *
 * The timeline's window is computed here, so that the app fills exactly the columns that are drawn.
 * See:   include/farshore/ui/replay_view.h
 */
#include "farshore/ui/replay_view.h"

#include "ui/widgets/timeline.h"
#include "ui_impl.h"

void ui_set_replay(struct ui *ui, const struct ui_replay *replay)
{
    static const struct ui_replay none = {.kind = UI_REPLAY_FILE};
    bool had_list = ui->is_replay && ui->replay.list != NULL;

    if (ui->model != NULL) { /* during input: further keys must see the new model */
        const struct model *next = replay != NULL ? replay->model : ui->replay.live;
        ui->model = next != NULL ? next : ui->model;
    }
    ui->is_replay = replay != NULL;
    ui->replay = replay == NULL ? none : *replay;
    if (!had_list) {
        ui->replay_view.row = 0;
    }
}

struct ui_replay_window ui_replay_window(const struct ui *ui, int64_t position_ns,
                                         int64_t length_ns)
{
    if (timeline_rows(ui->rows) == 0) {
        return (struct ui_replay_window){.columns = 0};
    }
    return timeline_window(timeline_form(ui->cols).columns, ui->replay_view.zoom, position_ns,
                           length_ns);
}
