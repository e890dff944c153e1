/*
 * action.h - the actions that keys and `:` commands can be bound to.
 */
#ifndef FARSHORE_UI_ACTION_H
#define FARSHORE_UI_ACTION_H

#include "farshore/core/plan/verb.h"
#include "farshore/ui/panel_list.h"

enum action_class {
    ACTION_VIEW,  /* changes what is shown */
    ACTION_MOVE,  /* moves the selection */
    ACTION_TEXT,  /* edits a prompt's line */
    ACTION_MARK,  /* writes into the recording */
    ACTION_TIME,  /* moves in time */
    ACTION_DANGER /* opens the form of an operation on the deployment */
};

/* Limits of the arguments that a verb's action passes to its form, with the marked streams. */
#define ACTION_STREAMS_MOST 1024
#define ACTION_WORDS_BYTES (128 * 1024)

#define ACTION_OF_PAGE(NAME, descriptor) ACTION_##NAME,

/* The numbers are part of a hash in recordings (saved.c): a new order makes old frames unverifiable. */
enum action {
    ACTION_NONE,
    ACTION_HELP,
    ACTION_COMMAND,
    ACTION_FILTER,
    ACTION_PANEL_NEXT,
    ACTION_PANEL_PREV,
    ACTION_DETAIL,
    ACTION_DESCRIBE,
    ACTION_BACK,
    ACTION_ZOOM,
    ACTION_SORT,
    ACTION_UNFOLD,
    ACTION_CHART_SPAN,
    UI_PAGE_LIST(ACTION_OF_PAGE) /* each opens its page */
    ACTION_YANK,
    ACTION_YANK_COMMAND,
    ACTION_MARK_ROW,
    ACTION_MARK_ALL,
    ACTION_REDRAW,
    ACTION_SUSPEND,
    ACTION_QUIT,
    ACTION_ROW_UP,
    ACTION_ROW_DOWN,
    ACTION_PAGE_UP,
    ACTION_PAGE_DOWN,
    ACTION_FIRST,
    ACTION_LAST,
    ACTION_MARK_NOTE,
    ACTION_LOOK_BACK,
    ACTION_GO_TO_TIME,
    ACTION_PLAY,
    ACTION_EVENT_PREV,
    ACTION_EVENT_NEXT,
    ACTION_SECOND_PREV,
    ACTION_SECOND_NEXT,
    ACTION_MINUTE_PREV,
    ACTION_MINUTE_NEXT,
    ACTION_INCIDENT_PREV,
    ACTION_INCIDENT_NEXT,
    ACTION_CHAPTER,
    ACTION_SLOWER,
    ACTION_FASTER,
    ACTION_DIFFERENCE,
    ACTION_FIND,
    ACTION_OPERATOR_VIEW,
    ACTION_TIMELINE_ZOOM,
    ACTION_ARM,
    ACTION_NEXT,
    ACTION_DISARM,
    ACTION_RUN,
    ACTION_FIRST_VERB, /* one for each verb_with_form() */
    ACTION_LAST_VERB = ACTION_FIRST_VERB + VERBS_WITH_FORM - 1,
    ACTION_NATS_FAILOVER, /* the verb failover, without DNS and workloads */
    ACTION_ACCEPT,
    ACTION_CANCEL,
    ACTION_COMPLETE,
    ACTION_COMPLETE_PREV,
    ACTION_HISTORY_PREV,
    ACTION_HISTORY_NEXT,
    ACTION_CHAR_PREV,
    ACTION_CHAR_NEXT,
    ACTION_LINE_START,
    ACTION_LINE_END,
    ACTION_DELETE_PREV,
    ACTION_DELETE_NEXT,
    ACTION_DELETE_WORD,
    ACTION_DELETE_LINE,
    ACTIONS,
};

struct action_info {
    const char *name; /* in keymaps, help and the `:` prompt */
    const char *word; /* in the key bar; NULL: not there */
    enum action_class class;
    const char *help; /* one line */
};

struct action_info action_describe(enum action action);
const char *action_name(enum action action);

/* The action of that name; ACTION_NONE when there is none. */
enum action action_by_name(const char *name);

#endif
