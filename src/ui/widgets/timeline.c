/*
 * timeline.c - the chart of a recording, with the current position.
 *
 * How:   this file chooses the part of the recording and the rows that fit; chart_draw.c draws them.
 * See:   include/farshore/ui/replay_view.h; tests/unit/ui/widgets/test_timeline.c
 */
#include "timeline.h"

#include <stdio.h>

#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/core/util/wide.h"

#include "chart_draw.h"

#define HOUR_NS (60 * NS_PER_MINUTE)
#define ROWS_TALL 30

static const int64_t zooms_ns[] = {0, HOUR_NS, 10 * NS_PER_MINUTE};
#define ZOOMS ((int)(ARRAY_COUNT(zooms_ns)))

/* By the screen's height. A shape with a legend also has the header. */
static const struct {
    int from_rows;
    struct chart_shape shape;
} shapes[] = {
    {44, {6, 2, true, 1}},  {ROWS_TALL, {4, 1, true, 1}},
    {24, {3, 1, false, 1}}, {LAYOUT_TIGHT_ROWS, {1, 0, false, 1}},
    {12, {1, 0, false, 0}},
};

/* False if there is no timeline. */
static bool shape_of(const struct screen *screen, struct chart_shape *out)
{
    const struct chart *chart = screen->replay != NULL ? screen->replay->chart : NULL;
    int rows = screen->root.rows;

    /* On a short screen, a page or a list needs the rows more than the curves do. */
    if (chart != NULL && rows > LAYOUT_TIGHT_ROWS && rows < ROWS_TALL &&
        (screen->state->page != PAGE_MAIN || screen->state->has_detail ||
         screen->replay->list != NULL)) {
        rows = LAYOUT_TIGHT_ROWS;
    }
    for (size_t i = 0; chart != NULL && i < ARRAY_COUNT(shapes); i++) {
        if (rows >= shapes[i].from_rows) {
            *out = shapes[i].shape;
            out->lanes = (int)wide_clamp((int64_t)chart_lanes(chart), 1, out->lanes);
            return true;
        }
    }
    return false;
}

int timeline_rows(const struct screen *screen)
{
    struct chart_shape shape;
    return shape_of(screen, &shape) ? chart_shape_rows(&shape) + (shape.legend_rows > 0) : 0;
}

struct timeline_window timeline_window(int zoom, int64_t position_ns, int64_t length_ns)
{
    int64_t span_ns = zooms_ns[zoom], half_ns = span_ns / 2;

    if (span_ns == 0 || span_ns >= length_ns) {
        return (struct timeline_window){0, length_ns};
    }
    /* Scroll by half a window, so the position stays in the middle and redraws are stable. */
    int64_t from_ns = wide_clamp(wide_count(position_ns) / half_ns * half_ns - half_ns / 2, 0,
                                 length_ns - span_ns);
    return (struct timeline_window){from_ns, from_ns + span_ns};
}

int timeline_next_zoom(int zoom, int64_t length_ns)
{
    do {
        zoom = (zoom + 1) % ZOOMS;
    } while (zoom != 0 && zooms_ns[zoom] >= length_ns);
    return zoom;
}

static struct chart_range range_of(const struct ui_replay *replay, int zoom)
{
    struct timeline_window window = timeline_window(zoom, replay->position_ns, replay->length_ns);

    return (struct chart_range){.from_ns = wide_add(replay->first_mono_ns, window.from_ns),
                                .to_ns = wide_add(replay->first_mono_ns, window.to_ns),
                                .keep_ns = INT64_MAX};
}

size_t timeline_chapters(const struct ui_replay *replay, int zoom,
                         struct chart_chapter out[CHART_CHAPTERS])
{
    struct chart_range range = range_of(replay, zoom);
    return replay->chart != NULL ? chart_chapters(replay->chart, range.from_ns, range.to_ns, out)
                                 : 0;
}

int timeline_help(const struct area *area, int y)
{
    static const char *const rows[][2] = {
        {"a region", "its verdict; trouble of less than half a column is marked as brief"},
        {"writes", "messages a second into the mirrored streams, on the scale at right"},
        {"at risk", "what the mirrors were seen to lack; after a failover, the stranded"},
        {"chapters", "a digit goes to its chapter; stages count from the outage; * a mark"},
        {"blank", "nothing was recorded, or it has not been read yet"},
    };
    struct line line = line_begin(area, y++);

    line_to(&line, 1);
    line_put(&line, ROLE_TITLE, "TIMELINE");
    line_to(&line, 11);
    chart_draw_key(&line);
    for (size_t i = 0; i < ARRAY_COUNT(rows); i++) {
        line = line_begin(area, y++);
        line_to(&line, 2);
        line_field(&line, ROLE_KEY, 9, rows[i][0]);
        line_put(&line, ROLE_TEXT, rows[i][1]);
    }
    return y + 1;
}

static void draw_header(const struct screen *screen, const struct area *area)
{
    const struct ui_replay *replay = screen->replay;
    const char *key = keymap_key_for(screen->keymap, KEYS_REPLAY, ACTION_TIMELINE_ZOOM);
    int zoom = screen->replay_view->zoom;
    struct line line = line_begin(area, 0);
    char hint[48] = "";

    line_rule_to(&line, 2);
    line_to(&line, 3);
    line_put(&line, ROLE_TITLE, "TIMELINE");
    if (replay->incidents > 0) {
        line_printf(&line, ROLE_TITLE, "  %zu incident%s", replay->incidents,
                    replay->incidents == 1 ? "" : "s");
    }
    if (replay->is_reading) {
        line_printf(&line, ROLE_HEAD, "  reading the recording: %d%%", replay->read_pct);
    } else if (chart_is_full(replay->chart)) {
        line_put(&line, ROLE_WARN, "  the recording is too long to chart in full");
    }
    if (key != NULL && timeline_next_zoom(zoom, replay->length_ns) != zoom) {
        (void)snprintf(hint, sizeof(hint),
                       area->cols >= LAYOUT_WIDE_COLS ? "%s zoom: all, 1 hour, 10 min" : "%s zoom",
                       key);
    }
    header_end(&line, hint);
}

void timeline_draw(const struct screen *screen, const struct area *area)
{
    const struct ui_replay *replay = screen->replay;
    struct chart_drawing drawing = {.chart = replay->chart,
                                    .range = range_of(replay, screen->replay_view->zoom),
                                    .has_cursor = true,
                                    .cursor_ns =
                                        wide_add(replay->first_mono_ns, replay->position_ns)};

    if (!shape_of(screen, &drawing.shape)) {
        return;
    }
    /* Times of day count from the position, in case the clock was stepped before it. */
    drawing.range.from_at_ns =
        wide_add(model_at_ns(screen->model), drawing.range.from_ns - drawing.cursor_ns);
    bool ends_now = replay->kind == UI_REPLAY_LOOK_BACK &&
                    drawing.range.to_ns == wide_add(replay->first_mono_ns, replay->length_ns);
    drawing.end_label = ends_now ? "NOW" : NULL;
    int top = drawing.shape.legend_rows > 0 ? 1 : 0;
    if (top > 0) {
        draw_header(screen, area);
    }
    struct area body = area_part(area, 1, top, area->cols - 1, area->rows - top);
    (void)chart_draw(&drawing, &body);
}
