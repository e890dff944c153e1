/*
 * replay_chart.c - reads the whole recording into the timeline's chart, in the background.
 *
 * Why:   curves and stages need the model at every moment, and reading a day takes many seconds.
 * How:   the index gives the lanes at once. A second player then reads a few milliseconds at a time:
 *        from shortly before the position to the end, then the rest, then whatever is appended.
 * See:   include/farshore/core/advice/chart.h; tests/unit/replay/test_replay_chart.c
 */
#include "replay_chart.h"

#include <stdlib.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/core/advice/chart.h"
#include "farshore/core/util/wide.h"
#include "farshore/replay/replay_strip.h"

#define EVENTS_PER_CHECK 128
#define REDRAW_NS (200 * NS_PER_MS)
#define LEAD_NS (15 * NS_PER_MINUTE)

enum pass {
    PASS_NONE, /* it has not begun */
    PASS_NEAR,
    PASS_EARLIER,
    PASS_APPENDED,
};

struct replay_chart {
    struct chart *chart;
    struct player *player;
    enum pass pass;
    struct player_place near, end; /* the first and last event of PASS_NEAR */
    uint64_t wanted_seq,
        read_seq; /* the file's last event: now, and when the chart had caught up */
    size_t marks;
    int64_t drawn_ns; /* real time */
};

DEFINE_AUTO(replay_chart_close, struct replay_chart *)

enum fs_status replay_chart_open(const char *path, struct replay_chart **out, struct err *err)
{
    AUTO(replay_chart_close_at) struct replay_chart *reader = calloc(1, sizeof(*reader));

    *out = NULL;
    if (reader == NULL) {
        return err_no_memory(err);
    }
    reader->chart = chart_create(alloc_heap());
    if (reader->chart == NULL) {
        return err_no_memory(err);
    }
    TRY(player_open(path, &reader->player, err));
    *out = TAKE(reader);
    return ST_OK;
}

void replay_chart_close(struct replay_chart *reader)
{
    if (reader != NULL) {
        chart_destroy(reader->chart);
        player_close(reader->player);
        free(reader);
    }
}

static int read_pct(const struct replay_chart *reader)
{
    int64_t first_ns = wide_count(player_first(reader->player).mono_ns);
    int64_t length_ns = wide_minus(player_last(reader->player).mono_ns, first_ns);
    int64_t here_ns = player_place(reader->player).mono_ns;
    int64_t near_ns = wide_count(reader->near.mono_ns);
    int64_t read_ns = reader->pass == PASS_NEAR ? wide_minus(here_ns, near_ns)
                      : reader->pass == PASS_EARLIER
                          ? length_ns - wide_minus(near_ns, wide_count(here_ns))
                          : 0;
    return (int)wide_least(wide_scale(read_ns, 100, length_ns), 99);
}

bool replay_chart_show(struct replay_chart *reader, const struct player *player,
                       const struct marks *marks, struct ui_replay *out)
{
    size_t mark_count = marks != NULL ? marks_count(marks) : 0;
    bool has_changed = player_last(player).seq != reader->wanted_seq || mark_count != reader->marks;

    if (has_changed) {
        replay_strip_outline(player_recording(player), reader->chart);
        for (size_t i = 0; i < mark_count; i++) {
            chart_outline_mark(reader->chart, marks_get(marks, i)->mono_ns);
        }
        reader->wanted_seq = player_last(player).seq;
        reader->marks = mark_count;
    }
    if (reader->pass == PASS_NONE) {
        reader->near = player_place(player);
    }
    out->chart = reader->chart;
    out->is_reading = reader->pass != PASS_APPENDED;
    out->read_pct = read_pct(reader);
    return has_changed;
}

bool replay_chart_has_work(const struct replay_chart *reader)
{
    return reader->read_seq != reader->wanted_seq;
}

static void take(const struct replay_chart *reader)
{
    chart_take(reader->chart, player_model(reader->player), player_event(reader->player));
}

/* Take one event. False when there is no more. What cannot be read stays blank. */
static bool step(struct replay_chart *reader)
{
    struct player *player = reader->player;
    uint64_t first_seq = player_first(player).seq;

    if (reader->pass == PASS_NONE) {
        (void)player_seek(player, wide_add(reader->near.mono_ns, -LEAD_NS), NULL);
        reader->near = player_place(player);
        reader->pass = PASS_NEAR;
    } else if (player_next(player, NULL, NULL) != ST_OK ||
               (reader->pass == PASS_EARLIER && player_place(player).seq > reader->near.seq)) {
        if (reader->pass == PASS_NEAR && reader->near.seq > first_seq) {
            reader->end = player_place(player);
            reader->pass = PASS_EARLIER;
            (void)player_seek_seq(player, first_seq, NULL);
        } else if (reader->pass == PASS_EARLIER) {
            reader->pass = PASS_APPENDED;
            (void)player_seek_seq(player, reader->end.seq, NULL);
        } else {
            reader->pass = PASS_APPENDED;
            return false;
        }
    }
    take(reader);
    return true;
}

bool replay_chart_run(struct replay_chart *reader)
{
    int64_t until_ns = clock_mono_ns() + REPLAY_CHART_SLICE_NS;
    bool has_more = replay_chart_has_work(reader);

    if (!has_more) {
        return false;
    }
    if (player_last(reader->player).seq < reader->wanted_seq) {
        (void)player_follow(reader->player, NULL);
    }
    do {
        for (int i = 0; i < EVENTS_PER_CHECK && has_more; i++) {
            has_more = step(reader);
        }
    } while (has_more && clock_mono_ns() < until_ns);
    if (has_more && until_ns - reader->drawn_ns < REDRAW_NS) {
        return false;
    }
    reader->read_seq = has_more ? reader->read_seq : reader->wanted_seq;
    reader->drawn_ns = until_ns;
    return true;
}
