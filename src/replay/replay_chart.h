/*
 * replay_chart.h - reads a recording into the timeline's chart, a little at a time.
 */
#ifndef FARSHORE_REPLAY_REPLAY_CHART_H
#define FARSHORE_REPLAY_REPLAY_CHART_H

#include "farshore/record/marks.h"
#include "farshore/record/player.h"
#include "farshore/ui/replay_view.h"

#define REPLAY_CHART_SLICE_NS INT64_C(10000000)

struct replay_chart;

/* Returns as player_open(). */
enum fs_status replay_chart_open(const char *path, struct replay_chart **out, struct err *err);
void replay_chart_close(struct replay_chart *reader);

/* Set the chart's members of `out`, and note how far the replay's own player can go. marks may be
 * NULL. Returns whether the file or its marks have changed since the last call. */
bool replay_chart_show(struct replay_chart *reader, const struct player *player,
                       const struct marks *marks, struct ui_replay *out);

/* There is work only after replay_chart_show(). */
bool replay_chart_has_work(const struct replay_chart *reader);

/* Read for REPLAY_CHART_SLICE_NS. Returns whether the timeline should be drawn again. */
bool replay_chart_run(struct replay_chart *reader);

#endif
