/*
 * export_cast.c - an asciicast of the console, frame by frame as its operator saw it.
 *
 * How:   each EVT_SHOWN is redrawn from the model and the saved screen state, and film.h encodes
 *        it. A headless (observer) recording gets a frame each second and at each change.
 * Rules: the cast's clock pauses after job->idle_ns without activity; ages on the screen still show
 *        the elapsed time. Markers are the incidents at which a replay stops.
 * See:   docs/reference/formats.md "Exports"; farshore/ui/saved.h
 */
#include "export_cast.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/incident.h"
#include "farshore/replay/assets.h"
#include "farshore/replay/recorded_screen.h"
#include "farshore/report/export.h"
#include "farshore/ui/film.h"
#include "farshore/ui/saved.h"
#include "farshore/ui/ui.h"

#define DEFAULT_COLS 120 /* for a headless recording */
#define DEFAULT_ROWS 36
#define LAST_FRAME_NS (2 * NS_PER_S) /* how long the last frame is shown */

/* ---- lines ---- */

void cast_head(struct cast *cast, int cols, int rows, int64_t at_ns, const char *title,
               struct strbuf *out)
{
    strbuf_printf(out, "{\"version\": %d, ", cast->version);
    if (cast->version == 2) {
        strbuf_printf(out, "\"width\": %d, \"height\": %d, ", cols, rows);
    } else {
        strbuf_printf(out,
                      "\"term\": {\"cols\": %d, \"rows\": %d, \"type\": \"" FILM_TERMINAL "\"}, ",
                      cols, rows);
    }
    strbuf_printf(out, "\"timestamp\": %lld, \"title\": ", (long long)(at_ns / NS_PER_S));
    strbuf_put_json(out, title);
    strbuf_put(out, cast->version == 2 ? ", \"env\": {\"TERM\": \"" FILM_TERMINAL "\"}}\n" : "}\n");
}

void cast_line(struct cast *cast, int64_t time_ns, char code, const char *data, struct strbuf *out)
{
    char word[2] = {code, '\0'};
    int64_t now_ms = time_ns / NS_PER_MS;
    now_ms = now_ms > cast->last_ms ? now_ms : cast->last_ms;
    int64_t ms = cast->version == 2 ? now_ms : now_ms - cast->last_ms;
    cast->last_ms = now_ms;
    strbuf_printf(out, "[%lld.%03d, \"%s\", ", (long long)(ms / 1000), (int)(ms % 1000), word);
    strbuf_put_json(out, data);
    strbuf_put(out, "]\n");
}

/* ---- frames ---- */

struct cast_export {
    struct cast cast;
    struct ui *ui;
    struct film *film;
    struct strbuf frame;
    char *screen; /* the saved state that was loaded; NULL none yet */
    char theme[ASSET_NAME_BYTES], keymap[ASSET_NAME_BYTES];
    int cols, rows; /* of the previous frame */
    bool has_head;
    int64_t time_ns;     /* position in the cast */
    int64_t clock_ns;    /* recording time that time_ns corresponds to */
    int64_t activity_ns; /* time of the last activity */
    int64_t drawn_ns;    /* time of the previous frame */
    uint64_t changes;
};

static void set_theme(const struct export_job *job, struct cast_export *export, const char *name)
{
    struct theme theme;
    char path[ASSET_PATH_BYTES];
    text_copy(export->theme, sizeof(export->theme), name);
    (void)asset_load_theme(name, &theme, path, NULL, NULL);
    if (job->is_mono) {
        theme_make_mono(&theme);
    }
    ui_set_theme(export->ui, &theme);
    film_set_theme(export->film, &theme);
}

static void set_keymap(struct cast_export *export, const char *name)
{
    struct keymap keymap;
    char path[ASSET_PATH_BYTES];
    text_copy(export->keymap, sizeof(export->keymap), name);
    (void)asset_load_keymap(name, &keymap, path, NULL, NULL);
    ui_set_keymap(export->ui, &keymap);
}

/* For a headless recording: show the initial screen, titled with the recorded mode. */
static void open_screen(struct cast_export *export, const struct model *model)
{
    char mode[32] = "";
    struct session_view session;
    view_session(model, &session);
    text_copy(mode, sizeof(mode), session.mode);
    for (char *c = mode; *c != '\0'; c++) {
        *c = (char)(*c >= 'a' && *c <= 'z' ? *c - 'a' + 'A' : *c);
    }
    ui_set_top(export->ui, &(struct ui_top){.mode = mode});
}

/* Restore the operator's screen. If the saved state is invalid, the part that loaded is shown. */
static void load_screen(struct export_job *job, struct cast_export *export, const char *screen)
{
    if (export->screen != NULL && strcmp(screen, export->screen) == 0) {
        return;
    }
    free(export->screen);
    export->screen = strdup(screen);
    (void)ui_load(export->ui, screen, NULL);
    if (job->theme == NULL && strcmp(export->theme, ui_saved_theme(export->ui)) != 0) {
        set_theme(job, export, ui_saved_theme(export->ui));
    }
    if (strcmp(export->keymap, ui_saved_keymap(export->ui)) != 0) {
        set_keymap(export, ui_saved_keymap(export->ui));
    }
}

/* Write the header for the first frame, and a resize event when the size changes. */
static void put_size(struct export_job *job, struct cast_export *export, const struct model *model,
                     int cols, int rows)
{
    char text[160];
    struct session_view session;
    if (!export->has_head) {
        view_session(model, &session);
        (void)snprintf(text, sizeof(text), "farshore: %.100s",
                       session.context != NULL ? session.context : job->file);
        cast_head(&export->cast, cols, rows, model_at_ns(model), text, &job->text);
        strbuf_reset(&export->frame);
        film_begin(export->film, &export->frame);
        cast_line(&export->cast, 0, 'o', export->frame.text, &job->text);
        export->has_head = true;
    } else if (cols != export->cols || rows != export->rows) {
        (void)snprintf(text, sizeof(text), "%dx%d", cols, rows);
        cast_line(&export->cast, export->time_ns, 'r', text, &job->text);
    }
    export->cols = cols;
    export->rows = rows;
}

static void put_frame(struct export_job *job, struct cast_export *export, const struct model *model)
{
    struct recorder_view recorder;
    int cols = job->cols;
    int rows = job->rows;
    view_recorder(model, &recorder);
    if (recorder.screen != NULL) {
        load_screen(job, export, recorder.screen);
    } else {
        open_screen(export, model);
    }
    if (job->cols == 0 && recorder.screen != NULL) {
        ui_size(export->ui, &cols, &rows);
    } else if (job->cols == 0) {
        cols = DEFAULT_COLS;
        rows = DEFAULT_ROWS;
    }
    ui_resize(export->ui, cols, rows);
    put_size(job, export, model, cols, rows);
    (void)ui_draw(export->ui, model);
    strbuf_reset(&export->frame);
    if (film_put(export->film, export->ui, &export->frame) > 0) {
        cast_line(&export->cast, export->time_ns, 'o', export->frame.text, &job->text);
    }
    job->text.has_failed = job->text.has_failed || export->frame.has_failed;
    export->drawn_ns = model_mono_ns(model);
}

/* ---- time ---- */

static void put_marker(struct export_job *job, struct cast_export *export,
                       const struct event *event)
{
    struct incident incident;
    if (incident_of(event, &incident)) {
        cast_line(&export->cast, export->time_ns, 'm',
                  incident.text[0] != '\0' ? incident.text : incident.kind, &job->text);
    }
}

/* Advance the cast's clock with the recording's, except during idle periods. */
static void advance_clock(const struct export_job *job, struct cast_export *export, int64_t now_ns,
                          bool is_activity)
{
    int64_t until_ns = export->activity_ns + job->idle_ns;
    int64_t to_ns = job->idle_ns > 0 && now_ns > until_ns ? until_ns : now_ns;
    if (to_ns > export->clock_ns) {
        export->time_ns += to_ns - export->clock_ns;
    }
    export->clock_ns = now_ns;
    export->activity_ns = is_activity ? now_ns : export->activity_ns;
}

static bool is_activity(struct cast_export *export, const struct model *model,
                        const struct event *event)
{
    uint64_t changes = model_changes(model);
    bool has_changed = changes != export->changes;
    export->changes = changes;
    return has_changed || event->type == EVT_KEY || event->type == EVT_MARK ||
           event->type == EVT_FAULT || event->type == EVT_VERDICT;
}

/* ---- the format ---- */

enum fs_status export_cast_begin(struct export_job *job, const struct model *model, struct err *err)
{
    struct ui_options options = {.commands = console_commands,
                                 .command_count = console_command_count};
    struct theme theme;
    struct cast_export *export = calloc(1, sizeof(*export));
    job->state = export;
    if (export == NULL) {
        return err_set(err, ST_NO_MEMORY, "out of memory while writing the asciicast");
    }
    strbuf_init(&export->frame, alloc_heap());
    export->cast.version = job->cast_version;
    theme_init(&theme);
    TRY(ui_create(&options, &export->ui, err));
    TRY(film_create(&theme, job->is_mono, &export->film, err));
    set_theme(job, export, job->theme != NULL ? job->theme : "default");
    export->clock_ns = export->activity_ns = model_mono_ns(model);
    export->changes = model_changes(model);
    put_frame(job, export, model);
    return ST_OK;
}

enum fs_status export_cast_take(struct export_job *job, const struct model *model,
                                const struct event *event, struct err *)
{
    struct cast_export *export = job->state;
    struct recorder_view recorder;
    int64_t now_ns = model_mono_ns(model);
    bool has_activity = is_activity(export, model, event);
    advance_clock(job, export, now_ns, has_activity);
    put_marker(job, export, event);
    bool is_held = job->idle_ns > 0 && now_ns - export->activity_ns > job->idle_ns;
    if (is_held || (event->type != EVT_SHOWN && event->type != EVT_TICK)) {
        return ST_OK;
    }
    view_recorder(model, &recorder);
    bool is_due = now_ns - export->drawn_ns >= NS_PER_S || export->activity_ns > export->drawn_ns;
    if (event->type == EVT_SHOWN || (recorder.screen == NULL && is_due)) {
        put_frame(job, export, model);
    }
    return ST_OK;
}

void export_cast_end(struct export_job *job, const struct model *)
{
    AUTO_FREE struct cast_export *export = job->state;
    if (export->has_head) {
        strbuf_reset(&export->frame);
        film_end(export->film, &export->frame);
        cast_line(&export->cast, export->time_ns + LAST_FRAME_NS, 'o', export->frame.text,
                  &job->text);
    }
    film_destroy(export->film);
    ui_destroy(export->ui);
    strbuf_destroy(&export->frame);
    free(export->screen);
}
