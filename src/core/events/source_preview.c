/*
 * source_preview.c - why the plan of the command that NEXT would name cannot run, and whether a
 * failover would remove a server.
 *
 * Why:   building a plan is too slow for each frame, and a replay must show what the console showed.
 * See:   core/advice/preview.c
 */
#include "source.h"

static void apply_preview(struct model *model, const struct event *any)
{
    const struct evt_preview *event = &any->u.preview;
    if (model->preview_count == 0) {
        if (!model_make_room(model, (void **)&model->previews, 0, &model->preview_capacity,
                             sizeof(*model->previews))) {
            return;
        }
        model->previews[model->preview_count++] = (struct preview_row){0};
    }
    model_set_text(model, &model->previews->command, event->command);
    model_set_text(model, &model->previews->obstacle, event->obstacle);
    model_set_text(model, &model->previews->remedy, event->remedy);
    model_set_text(model, &model->previews->instead, event->instead);
    model->previews->removes_server = event->removes_server;
}

static const struct event_field preview_fields[] = {
    TEXT("command", preview.command),
    TEXT("obstacle", preview.obstacle),
    TEXT("remedy", preview.remedy),
    TEXT("instead", preview.instead),
    BOOL("removes_server", preview.removes_server),
};

static const struct event_info events[] = {
    {.type = EVT_PREVIEW,
     .name = "preview",
     BODY(preview),
     FIELDS(preview_fields),
     .apply = apply_preview,
     .is_apart = true},
};

#define ROW struct preview_row
static const struct state_field preview_columns[] = {
    COLUMN("command", command, STATE_TEXT),
    COLUMN("obstacle", obstacle, STATE_TEXT),
    COLUMN("remedy", remedy, STATE_TEXT),
    COLUMN("instead", instead, STATE_TEXT),
    COLUMN_ADDED("removes_server", removes_server, STATE_BOOL),
};
#undef ROW

static const struct state_table preview_table = {
    .id = 48,
    .name = "preview",
    FIELDS(preview_columns),
    ARRAY(struct model, previews, preview_count, preview_capacity),
    .most = 1,
};

const struct source source_preview = {
    EVENTS(events),
    TABLES(&preview_table),
};
