/*
 * replay_view.h - the console over another time than now: a recording's replay, and looking back while
 * live.
 *
 * The app moves, the screen asks: keys and prompts become a struct ui_replay_request for
 * ui_requests.replay. Before each ui_draw() the app says with ui_set_replay() where it stands, and hands
 * the model of that place to ui_draw(). It says so too before it returns from a request that moved:
 * further keys may wait in the same bytes, and the model that they were typed over may be gone.
 */
#ifndef FARSHORE_UI_REPLAY_VIEW_H
#define FARSHORE_UI_REPLAY_VIEW_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "farshore/core/model.h"
#include "farshore/core/names.h"

struct ui;

enum ui_replay_kind {
    UI_REPLAY_FILE,     /* of a file: `farshore replay` */
    UI_REPLAY_LOOK_BACK /* in the live console, while it goes on */
};

/* The last argument says what else of struct ui_replay_request holds. */
enum ui_replay_action {
    UI_REPLAY_BEGIN,       /* live: stand still at now, and look back */
    UI_REPLAY_END,         /* look-back: return to live */
    UI_REPLAY_PLAY,        /* play, or pause */
    UI_REPLAY_SLOWER,      /* half the speed, 0.25 at least */
    UI_REPLAY_FASTER,      /* twice the speed, 64 at most */
    UI_REPLAY_EVENT,       /* ns: -1 the event before, 1 the next one */
    UI_REPLAY_INCIDENT,    /* ns: -1 the incident before, 1 the next one */
    UI_REPLAY_GO,          /* is_offset, ns: clamped to the recording */
    UI_REPLAY_GO_TO_EVENT, /* seq: chosen in the list of what was found */
    UI_REPLAY_MARK,        /* text, maybe "": mark the place shown */
    UI_REPLAY_DIFFER,      /* is_offset, ns: what differs between here and there? */
    UI_REPLAY_FIND,        /* text: events that hold it */
    UI_REPLAY_OPERATOR,    /* what the operator saw, or one's own view again */
    UI_REPLAY_CLOSE        /* the list is closed: drop it, stop searching */
};

struct ui_replay_request {
    enum ui_replay_action action;
    bool is_offset;   /* ns counts from here, monotonic; else it is a time, UTC */
    int64_t ns;       /* or a direction, see above */
    uint64_t seq;     /* of an event */
    const char *text; /* clean; lives during the call */
};

/* One column of the timeline: what happened in its span of time. All zero: nothing was recorded. */
struct ui_replay_column {
    bool is_recorded;
    bool has_loss;
    bool has_mark;        /* somebody's mark */
    bool has_fault;       /* a fault that the lab made */
    char action[16];      /* the verb of a run, or the kind of a step that failed; "" none */
    enum verdict verdict; /* the worst of any region */
    int64_t loss; /* messages: the lag of all mirrors, in doubt at most so many lost; -1 unknown */
};

/* A line of the page over the body: of a difference, or an event that was found. */
struct ui_replay_line {
    int64_t at_ns;          /* 0: the line has no time */
    uint64_t seq;           /* ENTER goes there; 0 nowhere */
    enum severity severity; /* SEV_OK: plain text */
    const char *text;
};

struct ui_replay_list {
    const char *title;    /* "DIFFERENCE 03:12:44Z to 03:17:44Z", "FOUND fence" */
    const char *progress; /* "searched until 03:40"; NULL: it is complete */
    const struct ui_replay_line *lines;
    size_t count;
};

/* Everything that is pointed to lives until the next ui_set_replay(). */
struct ui_replay {
    enum ui_replay_kind kind;
    const struct model *model;     /* of the place; what ui_draw() gets next */
    const char *file;              /* its name without a path */
    const char *health;            /* "verified ok", "2 frames damaged"; NULL nothing is known */
    enum severity health_severity; /* SEV_OK, or what the trouble is worth */
    bool is_playing;
    bool is_followed;    /* at the end, more is awaited: the file is still being written */
    int64_t quiet_ns;    /* followed, and nothing came for so long; 0: news come */
    bool is_abandoned;   /* quiet, and nobody writes the file any more */
    int speed_pct;       /* 100: as it was; 25 to 6400 */
    int64_t position_ns; /* from the first event on, monotonic */
    int64_t length_ns;   /* to the last event; in look-back to now */
    int64_t first_at_ns, last_at_ns; /* UTC */
    const struct model *live;        /* look-back: what is now, for the warning; else NULL */

    /* The columns of ui_replay_window(), in order; count 0: not known yet. */
    const struct ui_replay_column *columns;
    size_t column_count;
    size_t incidents; /* in the whole recording, counted as an export counts them */

    /* What the operator saw: an ui without a terminal, drawn at its own size. NULL: own view. */
    const struct ui *operator_ui;
    const char *operator_note; /* "as recorded, hash for hash"; NULL none */

    const struct ui_replay_list *list; /* NULL: none is open */
};

/* Which columns the timeline wants: each step_ns long, the first one from from_ns on. */
struct ui_replay_window {
    size_t columns; /* 0: there is no room for a timeline */
    int64_t from_ns, step_ns;
};

/* Where the screen stands from the next ui_draw() on; NULL: live. */
void ui_set_replay(struct ui *ui, const struct ui_replay *replay);

/* For a recording so long and a place in it; changes with the size and with the operator's zoom. */
struct ui_replay_window ui_replay_window(const struct ui *ui, int64_t position_ns,
                                         int64_t length_ns);

#endif
