/*
 * replay_impl.h - what the files of a screen's way through a recording share.
 */
#ifndef FARSHORE_REPLAY_REPLAY_IMPL_H
#define FARSHORE_REPLAY_REPLAY_IMPL_H

#include "farshore/record/marks.h"
#include "farshore/record/player.h"
#include "replay.h"
#include "replay_list.h"

#define PAST_PATH_BYTES 4096

struct past_find;
struct past_operator;

struct past {
    struct past_options options; /* without path and at: they were only lent */
    char path[PAST_PATH_BYTES];
    struct player *player;
    struct marks *marks;    /* beside the file; NULL: they could not be read */
    struct past_find *find; /* NULL: nothing is searched */
    struct past_operator *seen;
    bool is_operator_view;
    struct past_list list; /* of a difference, or of what was found last */
    struct ui_past_list shown_list;
    bool is_list_open;
    char health[160];

    /* Playing: recorded time runs from base_mono_ns on since base_real_ns of the real clock. */
    bool is_playing, has_base;
    bool is_at_end;    /* of a followed file: what comes is shown */
    uint64_t news_seq; /* followed: the last event then */
    int64_t news_ns;   /* and when it was there, of the real clock */
    int64_t quiet_ns;  /* since then */
    int speed_pct;
    int64_t base_mono_ns, base_real_ns;

    /* The timeline, as long as neither window nor file change. */
    struct ui_past_column *columns;
    struct ui_past_window window;
    uint64_t window_seq; /* of the file's last event then */
    int64_t followed_ns; /* live time of the last look at what was written since */
    size_t capacity;
};

/* Printed to the last line of the screen. */
void past_say(const struct past *past, enum severity severity, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* replay_incident.c: the nearest incident or mark before or after a place; NULL: none is worth a stop. */
const struct recording_incident *past_incident(const struct past *past, uint64_t seq, bool is_back);

/* Marks of before; a note at the place; both in the columns of the timeline. */
void past_marks_begin(struct past *past);
enum fs_status past_mark(struct past *past, const char *note, struct err *err);
void past_mark_columns(struct past *past, const struct ui_past_window *window);

/* replay_play.c: begin to count anew from the place; is anything at the end of the file? */
void past_rebase(struct past *past);
bool past_is_quiet(const struct past *past);
int64_t past_follow_wait_ns(const struct past *past);
bool past_play(struct past *past, int64_t now_mono_ns);

/* replay_turn.c: go on in the file that its recorder wrote before, at its end, or after this one, at its
 * begin. False: there is none, and all is as it was. */
bool past_turn(struct past *past, bool is_back);

/* replay_event.c: an event in few words: "server rg1-n1 streams cluster rg1". */
void past_event_text(const struct event *event, char *out, size_t out_bytes);

/* replay_find.c: search the lines of the log, from the place on, then from the beginning. */
enum fs_status past_find_begin(struct past *past, const char *text, struct err *err);
bool past_find_run(struct past *past); /* some milliseconds of it; true: something to draw */
void past_find_end(struct past *past); /* what was found stays in the list */

/* replay_operator.c: the screen as it was recorded, drawn again. NULL: nothing was. */
const struct ui *past_operator_show(struct past *past, const char **note);
void past_operator_end(struct past *past);

#endif
