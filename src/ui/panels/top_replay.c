/*
 * top_replay.c - the three top lines in replay and look-back.
 *
 * Why:   a tired operator must not mistake the past for the present, and must see how to return.
 * How:   line 1 is a full-width bar, unlike live. In look-back, line 2 begins with THEN and line 3
 *        with NOW, the live headline. In a replay, line 3 shows that actions are off, and the
 *        recorded advice.
 * See:   top.c
 */
#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/text.h"

#include "ui/widgets/screen.h"
#include "ui/widgets/top.h"

#define THEN_COLS 5
#define MARGIN_COLS_LEAST 26
#define HAS_ROOM_COLS 60
#define THEN_COLS_LEAST 16 /* minimum screen width for the THEN label */

/* "00:07:34"; from 100 hours on "4d04h". */
static void print_length(char *out, int64_t ns)
{
    int64_t seconds = ns < 0 ? 0 : ns / NS_PER_S;

    if (seconds >= 100 * 3600) {
        (void)duration_print_clock(out, ns);
    } else {
        (void)snprintf(out, DURATION_TEXT_BYTES, "%02d:%02d:%02d", (int)(seconds / 3600),
                       (int)(seconds / 60 % 60), (int)(seconds % 60));
    }
}

/* "x4 PLAYING", "x0.25 PAUSED", "FOLLOWING". */
static void playing_text(const struct ui_replay *replay, char *out, size_t out_bytes)
{
    int pct = replay->speed_pct;

    if (replay->is_followed) {
        (void)snprintf(out, out_bytes, "FOLLOWING");
    } else if (pct == 100 && !replay->is_playing) {
        (void)snprintf(out, out_bytes, "PAUSED");
    } else {
        (void)snprintf(out, out_bytes, pct % 100 == 0 ? "x%d %s" : "x0.%02d %s",
                       pct % 100 == 0 ? pct / 100 : pct, replay->is_playing ? "PLAYING" : "PAUSED");
    }
}

/* Shows how stale the screen is when a followed file stops growing. */
static void quiet_segment(const struct ui_replay *replay, struct segment *out)
{
    char age[DURATION_TEXT_BYTES];
    char text[96];

    (void)duration_print_age(age, replay->quiet_ns);
    (void)snprintf(text, sizeof(text), "no new events for %s%s", age,
                   replay->is_abandoned ? "; the recorder has exited" : "");
    segment_set(out, ROLE_CRIT, 2, text);
    (void)snprintf(text, sizeof(text), "STALE for %s", age);
    segment_set_brief(out, 0, text);
}

/* The parts of the first line, in order. */
enum part {
    PART_DEPLOYMENT,
    PART_CLOCK,
    PART_WARNING,
    PART_FILE,
    PART_HEALTH,
    PART_PLAYING,
    PART_POSITION,
    PARTS
};

static void clock_segment(const struct screen *screen, bool is_replay, struct segment *out)
{
    char clock[DURATION_TEXT_BYTES];
    char iso[DURATION_TEXT_BYTES];
    char text[64];

    (void)time_print_clock(clock, model_at_ns(screen->model));
    (void)time_print_iso(iso, model_at_ns(screen->model));
    (void)snprintf(text, sizeof(text), "%.10s %s%s", iso, clock, is_replay ? " (recorded)" : "");
    segment_set(out, ROLE_MODE, 2, is_replay ? text : clock);
    if (is_replay) {
        segment_set_brief(out, 6, clock);
    }
}

static void position_segment(const struct ui_replay *replay, struct segment *out)
{
    char position[DURATION_TEXT_BYTES];
    char length[DURATION_TEXT_BYTES];
    char text[96];

    print_length(position, replay->position_ns);
    print_length(length, replay->length_ns);
    (void)snprintf(text, sizeof(text), "at %s of %s", position, length);
    segment_set(out, ROLE_MODE, 4, text);
    (void)snprintf(text, sizeof(text), "%s in", position);
    segment_set_brief(out, 7, text);
}

static void replay_segments(const struct screen *screen, bool is_short, struct segment *parts)
{
    const struct ui_replay *replay = screen->replay;
    bool is_healthy = replay->health_severity <= SEV_INFO;
    char text[SEGMENT_BYTES];

    if (screen->session.context != NULL) {
        (void)snprintf(text, sizeof(text), "%.24s", screen->session.context);
        segment_set(&parts[PART_DEPLOYMENT], ROLE_MODE, 5, text);
    }
    (void)snprintf(text, sizeof(text), "%s%.200s", is_short ? "" : "file ",
                   replay->file == NULL ? "?" : replay->file);
    segment_set(&parts[PART_FILE], ROLE_MODE, 5, text);
    if (replay->health != NULL) { /* the app shows the explanation after the colon */
        (void)snprintf(text, sizeof(text), "%.*s", (int)strcspn(replay->health, ":"),
                       replay->health);
        segment_set(&parts[PART_HEALTH], is_healthy ? ROLE_MODE : ROLE_CRIT, is_healthy ? 8 : 3,
                    text);
        segment_set_brief(&parts[PART_HEALTH], is_healthy ? 9 : 5,
                          !is_healthy                           ? "INCOMPLETE"
                          : replay->health_severity == SEV_INFO ? "other build"
                                                                : "");
    }
    position_segment(replay, &parts[PART_POSITION]);
}

static void look_back_segments(const struct screen *screen, bool is_short, struct segment *parts)
{
    const char *key = keymap_key_for(screen->keymap, KEYS_REPLAY, ACTION_LOOK_BACK);
    char pretty[KEY_NAME_BYTES];
    char text[96];

    key_pretty(key == NULL ? ":look-back" : key, pretty, sizeof(pretty));
    (void)snprintf(text, sizeof(text), "NOT LIVE: %s returns%s", pretty,
                   is_short ? "" : " to live; actions are off");
    segment_set(&parts[PART_WARNING], ROLE_MODE, 1, text);
    if (!is_short) {
        (void)snprintf(text, sizeof(text), "NOT LIVE: %s returns", pretty);
    } else {
        (void)snprintf(text, sizeof(text), "NOT LIVE");
    }
    segment_set_brief(&parts[PART_WARNING], 5, text);
}

void top_replay_session(const struct screen *screen, int row)
{
    const struct ui_replay *replay = screen->replay;
    bool is_replay = replay->kind == UI_REPLAY_FILE;
    bool is_short = screen->root.cols < LAYOUT_WIDE_COLS;
    struct line line = line_begin(&screen->root, row);
    struct segment parts[PARTS];
    char text[96];

    area_fill(&screen->root, 0, row, screen->root.cols, 1, ROLE_MODE);
    for (int i = 0; i < PARTS; i++) {
        segment_set(&parts[i], ROLE_MODE, 9, "");
    }
    line.at = screen->root.cols >= MARGIN_COLS_LEAST ? 1 : 0;
    if (is_replay) {
        line_put(&line, ROLE_MODE, "REPLAY");
        replay_segments(screen, is_short, parts);
    } else {
        print_length(text, replay->length_ns - replay->position_ns);
        line_printf(&line, ROLE_MODE, "PAST -%s", text);
        look_back_segments(screen, is_short, parts);
    }
    line.at += is_short ? 1 : 2;
    clock_segment(screen, is_replay, &parts[PART_CLOCK]);
    playing_text(replay, text, sizeof(text));
    segment_set(&parts[PART_PLAYING], ROLE_MODE, is_replay ? 3 : 6, text);
    if (replay->quiet_ns > 0) {
        quiet_segment(replay, &parts[PART_PLAYING]);
    }
    line_segments(&line, parts, PARTS, is_short ? 2 : 3);
}

struct area top_replay_verdict_area(const struct screen *screen, int row)
{
    struct area area = screen->root;
    struct line line = line_begin(&screen->root, row);

    if (screen->replay != NULL &&
        (screen->replay->kind == UI_REPLAY_LOOK_BACK || screen->replay->quiet_ns > 0) &&
        area.cols >= THEN_COLS_LEAST) {
        line_put(&line, ROLE_MODE, row == 0 ? "PAST" : "THEN"); /* row 0: line 1 is not shown */
        area = area_part(&screen->root, THEN_COLS, 0, area.cols - THEN_COLS, area.rows);
    }
    return area;
}

void top_replay_now(const struct screen *screen, int row)
{
    struct area area = screen->root;
    struct line line = line_begin(&area, row);
    struct top_facts facts;

    top_facts_read(screen->replay->live, &facts);
    line_put(&line, ROLE_TITLE, "NOW");
    area = area_part(&area, THEN_COLS, 0, area.cols - THEN_COLS, area.rows);
    top_verdict_draw(&facts, &area, row);
}

void top_replay_next(const struct screen *screen, const struct top_facts *facts, int row)
{
    const struct ui_replay *replay = screen->replay;
    bool is_short = screen->root.cols < LAYOUT_WIDE_COLS;
    struct line line = line_begin(&screen->root, row);
    struct area rest = screen->root;

    if (replay->kind == UI_REPLAY_LOOK_BACK && replay->live != NULL) {
        top_replay_now(screen, row);
        return;
    }
    if (screen->root.cols >= HAS_ROOM_COLS) {
        line.at = 1;
        line_put(&line, ROLE_TITLE, is_short ? "actions off" : "actions are off");
        line.at += is_short ? 2 : 3;
    }
    rest = area_part(&rest, line.at, 0, rest.cols - line.at, rest.rows);
    top_next_draw(facts, &rest, row, true);
}

void top_replay_title(const struct ui_replay *replay, const char *then, char *out, size_t out_bytes)
{
    char now[96];

    if (replay->kind == UI_REPLAY_LOOK_BACK && replay->live != NULL) {
        top_title(replay->live, now, sizeof(now));
        (void)snprintf(out, out_bytes, "PAST, now %.80s", now);
    } else {
        (void)snprintf(out, out_bytes, "%s %.80s",
                       replay->kind == UI_REPLAY_LOOK_BACK ? "PAST" : "REPLAY", then);
    }
}
