/*
 * replay_view.h - the console in replay: of a recording, or looking back from the live console.
 *
 * Keys and prompts become a struct ui_replay_request for ui_requests.replay, and the app seeks. The
 * app calls ui_set_replay() before each ui_draw(), which gets the model at that position. It also
 * calls it before returning from a request that seeks, because more keys may be buffered and the
 * previous model may have been freed.
 */
#ifndef FARSHORE_UI_REPLAY_VIEW_H
#define FARSHORE_UI_REPLAY_VIEW_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/core/formats/names.h"
#include "farshore/core/model/model.h"

struct chart;
struct ui;

enum ui_replay_kind {
    UI_REPLAY_FILE,     /* of a file: `farshore replay` */
    UI_REPLAY_LOOK_BACK /* in the live console, which keeps running */
};

/* The comments name the members of struct ui_replay_request that each action uses. */
enum ui_replay_action {
    UI_REPLAY_BEGIN,       /* live: freeze at the current time */
    UI_REPLAY_END,         /* look-back: return to live */
    UI_REPLAY_PLAY,        /* play, or pause */
    UI_REPLAY_SLOWER,      /* half the speed, 0.25 at least */
    UI_REPLAY_FASTER,      /* twice the speed, 64 at most */
    UI_REPLAY_EVENT,       /* ns: -1 the event before, 1 the next one */
    UI_REPLAY_INCIDENT,    /* ns: -1 the incident before, 1 the next one */
    UI_REPLAY_GO,          /* is_offset, ns: clamped to the recording */
    UI_REPLAY_GO_TO_EVENT, /* seq: chosen from the search results */
    UI_REPLAY_MARK,        /* text, may be "": mark this position */
    UI_REPLAY_DIFFER,      /* is_offset, ns: compare with that position */
    UI_REPLAY_FIND,        /* text: search the events */
    UI_REPLAY_OPERATOR,    /* toggle the operator's recorded view */
    UI_REPLAY_CLOSE        /* discard the list and stop searching */
};

struct ui_replay_request {
    enum ui_replay_action action;
    bool is_offset;   /* ns is a monotonic offset from here; otherwise UTC */
    int64_t ns;       /* or a direction, see above */
    uint64_t seq;     /* of an event */
    const char *text; /* sanitized; valid during the call */
};

/* A line of a comparison, or a search result. */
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

/* All pointers must stay valid until the next ui_set_replay(). */
struct ui_replay {
    enum ui_replay_kind kind;
    const struct model *model;     /* at this position; passed to the next ui_draw() */
    const char *file;              /* its name without a path */
    const char *health;            /* "verified ok", "2 frames damaged"; NULL nothing is known */
    enum severity health_severity; /* SEV_OK, or the severity of the damage */
    bool is_playing;
    bool is_followed;    /* waiting at the end of a file that is still being written */
    int64_t quiet_ns;    /* when followed: time without new data; 0 while data arrives */
    bool is_abandoned;   /* quiet, and the file has no writer */
    int speed_pct;       /* 100 is real time; 25 to 6400 */
    int64_t position_ns; /* from the first event on, monotonic */
    int64_t length_ns;   /* to the last event; in look-back to now */
    int64_t first_at_ns, last_at_ns; /* UTC */
    const struct model *live;        /* look-back: the live model, for the warning; else NULL */

    const struct chart *chart; /* for the timeline; NULL none */
    int64_t first_mono_ns;     /* of the first event, on the chart's clock */
    bool is_reading;           /* the chart has only read_pct of the recording */
    int read_pct;
    size_t incidents; /* in the whole recording, counted as an export counts them */

    /* What the operator saw: an ui without a terminal, drawn at its own size. NULL: own view. */
    const struct ui *operator_ui;
    const char *operator_note; /* "as recorded, hash for hash"; NULL none */

    const struct ui_replay_list *list; /* NULL: none is open */
};

/* Set the replay state for the next ui_draw(); NULL returns to live. */
void ui_set_replay(struct ui *ui, const struct ui_replay *replay);

#endif
