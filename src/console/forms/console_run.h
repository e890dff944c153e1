/*
 * console_run.h - the run of a console: while it is made, and where it stopped.
 *
 * console_run.c begins, shows and leaves it, console_stopped.c has what may be done once it stopped.
 *
 * Thread  loop thread; what waits runs on workers.
 */
#ifndef FARSHORE_CONSOLE_CONSOLE_RUN_H
#define FARSHORE_CONSOLE_CONSOLE_RUN_H

#include "console/console_impl.h"
#include "failover/prepare/plan_request.h"
#include "failover/run/running.h"
#include "farshore/actions/plan_hash.h"
#include "farshore/core/guard.h"
#include "farshore/core/stream_ref.h"
#include "farshore/core/view_run.h"
#include "farshore/ui/form.h"
#include "run_skips.h"
#include "session/run_history.h"

#define ARM_REASON_BYTES 256

/* A plan as it was asked for: verb, and the words behind it. */
struct ask {
    struct plan_asked asked;
    char given[FORM_TEXT_BYTES];      /* the words */
    char words[FORM_TEXT_BYTES];      /* cut up; asked points into it */
    const char *death;                /* asserted, with this reason; NULL */
    const char *waived[OPTIONS_LIST]; /* guards that the sentence shall accept though they STOP */
    size_t waived_count;
};

/* The run of this console; all that it was told lives until it ends. */
struct acting {
    struct running *running; /* NULL: none */
    struct options options;
    struct ask ask;
    struct journal_story *story; /* it goes on with; NULL */
    char reason[ARM_REASON_BYTES], sentence[FORM_TEXT_BYTES], hash[PLAN_HASH_BYTES];
    char waived[OPTIONS_LIST][GUARD_ID_BYTES];
    bool is_told; /* its first step has begun: the model knows it */
    bool is_stopping;
    bool is_left;            /* without a screen by now */
    int64_t leaving_mono_ns; /* q was pressed once then; 0 not */
    enum run_place place;    /* whose run its form shows */
    bool is_explained;       /* instead of its steps */
    char how;                /* chosen where it stopped, and its sentence is asked for; 0 nothing */
    struct run_skips skips;
};

/* The journal of one that stopped, on its way from the disk or to it. */
struct taking_up {
    struct worker *worker; /* NULL: none is */
    char how;              /* what was chosen */
    char run[JOURNAL_RUN_BYTES], operator_name[64], host[64];
    struct plan_asked asked;
    struct journal_story *story;
    enum fs_status status;
    struct err err;
    /* Of one that is given up by an armed console, for all others; else NULL. */
    struct permit *permit;
    struct strbuf last_word;
    enum fs_status told;
};

/* The newest run of this machine on these servers that has no end. */
struct unfinished {
    bool is_wanted;        /* looked for as soon as it is known which servers these are */
    bool wants_form;       /* it was found while somebody typed */
    struct worker *worker; /* NULL: it is not looked for now */
    char cluster[PAST_CLUSTER_BYTES];
    struct plan_past past;
    const struct journal_story *story; /* of past; NULL none */
};

/* console_run.c */
void run_open_form(struct console *console, char how); /* how: see struct acting */
void run_refresh(struct console *console);
void run_confirmed(struct console *console, const char *sentence);
void run_begin(struct console *console);      /* what stands in struct acting */
bool run_may_leave(struct console *console);  /* asks once while one is going on */
void run_to_its_end(struct console *console); /* without a screen */
void run_finish(struct console *console);     /* waits for its step */

/* console_stopped.c */
void run_choose(struct console *console, char key);
void run_answer(struct console *console, const char *sentence); /* to what was chosen */
void run_stopped_finish(struct console *console);               /* waits for journals */
void run_look_for_unfinished(struct console *console);          /* each second while it is wanted */

#endif
