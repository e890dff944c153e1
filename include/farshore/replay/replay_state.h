/*
 * replay_state.h - the state of a replay, which the replay_*.c files share, also that of the console.
 */
#ifndef FARSHORE_REPLAY_REPLAY_STATE_H
#define FARSHORE_REPLAY_REPLAY_STATE_H

#include "farshore/record/marks.h"
#include "farshore/record/player.h"
#include "farshore/replay/replay.h"
#include "farshore/replay/replay_blips.h"
#include "farshore/replay/replay_list.h"

#define REPLAY_PATH_BYTES 4096

struct replay_chart;
struct replay_find;
struct replay_operator;

struct replay {
    struct replay_open_options options; /* path and at are NULL: they were borrowed */
    char path[REPLAY_PATH_BYTES];
    struct player *player;
    struct marks *marks;      /* beside the file; NULL: they could not be read */
    struct replay_find *find; /* NULL: nothing is searched */
    struct replay_operator *seen;
    struct replay_blips *blips; /* read it through replay_find_blips() */
    bool is_operator_view;
    struct replay_list list; /* of a difference, or of what was found last */
    struct ui_replay_list shown_list;
    bool is_list_open;
    char health[160];

    /* While playing, recorded time base_mono_ns corresponds to real time base_real_ns. */
    bool is_playing, has_base;
    bool is_at_end;    /* following the end of a growing file */
    uint64_t news_seq; /* while following: the newest event */
    int64_t news_ns;   /* when it arrived, by the real clock */
    int64_t quiet_ns;  /* since then */
    int speed_pct;
    int64_t base_mono_ns, base_real_ns;

    struct replay_chart *chart;
    int64_t followed_ns; /* live time of the last player_follow() */
    size_t incidents;
};

/* Printed to the last line of the screen. */
void replay_message(const struct replay *replay, enum severity severity, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* replay_incident.c: the nearest incident or mark before or after a place; NULL: none is worth a stop. */
const struct recording_incident *replay_incident(const struct replay *replay, uint64_t seq,
                                                 bool is_back);

/* The intended verdict changes of the open file, up to its present end. */
const struct replay_blips *replay_find_blips(const struct replay *replay);

/* The file's incidents, without those that are only a run's intended effects. */
size_t replay_incident_count(const struct replay *replay);

/* "incident 1 of 2, verdict: rg1 SUSPECT -> DOWN"; outside of an incident without its number. */
void replay_stop_text(const struct replay *replay, const struct recording_incident *stop, char *out,
                      size_t out_bytes);

/* Load the marks file; add a mark at the position. */
void replay_marks_begin(struct replay *replay);
enum fs_status replay_mark(struct replay *replay, const char *note, struct err *err);

/* replay_play.c: replay_rebase() restarts the playback clock at the current position. */
void replay_rebase(struct replay *replay);
bool replay_is_quiet(const struct replay *replay);
int64_t replay_follow_wait_ns(const struct replay *replay);
bool replay_play(struct replay *replay, int64_t now_mono_ns);

/* replay_turn.c: switch to the end of the recorder's previous file, or the start of its next one.
 * False, with nothing changed, if there is none. */
bool replay_switch_file(struct replay *replay, bool is_back);

/* replay_event.c: an event in few words: "server rg1-n1 streams cluster rg1". */
void replay_event_text(const struct event *event, char *out, size_t out_bytes);

/* replay_find.c: search the lines of the log, from the place on, then from the beginning. */
enum fs_status replay_find_begin(struct replay *replay, const char *text, struct err *err);
bool replay_find_run(struct replay *replay); /* some milliseconds of it; true: something to draw */
void replay_find_end(struct replay *replay); /* what was found stays in the list */

/* replay_operator.c: the screen as it was recorded, drawn again. NULL: nothing was. */
const struct ui *replay_operator_show(struct replay *replay, const char **note);
void replay_operator_end(struct replay *replay);

#endif
