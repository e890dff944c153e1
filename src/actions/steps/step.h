/*
 * step.h - what a kind of step must tell to be run: how it looks when it is so, and how it is made.
 *
 * One file a kind (or a few that look alike), one row of the table in step.c.
 */
#ifndef FARSHORE_ACTIONS_STEP_H
#define FARSHORE_ACTIONS_STEP_H

#include <stdatomic.h>
#include <stdint.h>

#include "farshore/actions/api.h"
#include "farshore/core/plan_step.h"

#define STEP_SUBJECT_BYTES                                                                         \
    ((size_t)2 * NATS_SUBJECT_BYTES) /* longest subject that can be read back */

enum step_truth {
    TRUTH_NO,
    TRUTH_YES,
    TRUTH_UNTOLD, /* nobody answered */
};

/* Named values that steps read, each for the later steps of its stream. */
struct step_value;

/* What two reads of a fenced origin and its mirror must agree on. */
struct run_options;

struct step_drain {
    bool is_shown;    /* each replica of the origin shows the fence */
    int64_t since_ns; /* when the mirror had all up to last_seq first; 0 never */
    uint64_t last_seq;
    uint64_t goal;         /* the origin's last message at the first look behind the fence */
    uint64_t mirror_first; /* where the mirror began at the first look; 0: there was none */
};

/* A step while it is made; then step_end() (step_copy.h). */
struct stepping {
    struct api *api;
    struct api_right right; /* for api_change() */
    const struct plan_step *step;
    const struct plan_step *proof; /* the last DO_PROVE before it; NULL none */
    struct step_value **values;
    const char *body;          /* its request's, filled in; "" none */
    bool *asks_origins;        /* the run's: a fence goes by the config that its origin has now */
    bool was_sent;             /* a request of it left, now or before an interruption */
    bool is_answered;          /* a nudge: the leader has stepped down */
    bool was_looked_at;        /* a fence: once at least */
    bool has_leader;           /* and the stream's own leader answered then */
    int64_t ask_ns;            /* how long a question of step_ask() waits; 0 as long as any */
    struct step_drain drain;   /* of DO_DRAIN */
    uint64_t progress;         /* of what is looked at: while it grows, patience begins anew */
    bool is_late;              /* nobody could say or take it: time may mend that */
    char text[ERR_TEXT_BYTES]; /* what was seen last, for people */
    int64_t led_ns;            /* and had it first; 0 not yet */
    const struct run_options *options; /* the run's: its DNS providers */
    struct copying *copying;           /* a copy: what was compared so far */
    const atomic_bool *is_stopping;    /* set: end as soon as it can go on later; or NULL */
    void (*tell)(void *listener, const char *text); /* how far it is, where that takes long */
    void *listener;
};

struct step_way {
    enum plan_kind kind;
    /* Is it so, by reads alone? Called again and again; writes text. NULL: an acknowledged request
     * is all there is to see. */
    enum step_truth (*look)(struct stepping *stepping);
    /* Send what it takes. NULL: subject and body of the step, once, by its account's login. */
    enum fs_status (*make)(struct stepping *stepping, struct api_reply *reply, struct err *err);
    /* Fill in its template. NULL: with the values that are there. */
    enum fs_status (*fill)(struct stepping *stepping, struct strbuf *out, struct err *err);
    int64_t patience_ns; /* how long it is read back; then its outcome is UNKNOWN */
};

/* The way of a kind; NULL: this program has none. */
const struct step_way *step_find(enum plan_kind kind);

/* A value that the plan gave the step; NULL none. */
const char *step_planned(const struct plan_step *step, const char *name);

/* ---- step_values.c ---- */

/* Write down what was read, for later steps of the same stream and for who goes on with the run. */
enum fs_status step_keep(struct stepping *stepping, const char *name, const char *json,
                         struct err *err);
/* NULL: none of that name was read for the step's stream. */
const char *step_value(const struct stepping *stepping, const char *name);
/* The same, but of this step alone. */
const char *step_own_value(const struct stepping *stepping, const char *name);
/* The usual `fill`, and one for templates that `make` fills in. */
enum fs_status step_fill(struct stepping *stepping, struct strbuf *out, struct err *err);
enum fs_status step_fill_later(struct stepping *stepping, struct strbuf *out, struct err *err);
/* For run.c: take in what a journal tells. False: no memory. */
bool step_values_add(struct step_value **values, const struct plan_step *step, const char *name,
                     const char *json);
void step_values_free(struct step_value **values);

/* The usual `make`. */
enum fs_status step_send(struct stepping *stepping, struct api_reply *reply, struct err *err);

/* Ask a question by the step's region and account. TRUTH_YES: reply holds an answer without an
 * error; NO: refused; UNTOLD. Fills text unless YES. */
enum step_truth step_ask(struct stepping *stepping, const char *subject, const char *body,
                         struct api_reply *reply);

/*
 * A write of the meta group that changes nothing, made by stepping->proof's request: only right
 * behind its answer may follow what cannot be taken back. Unless the outcome is OK nothing may.
 */
enum fs_status step_prove(struct stepping *stepping, struct api_reply *reply, struct err *err);

/* What a stream holds, as STREAM.INFO and snapshots tell it. */
struct stream_state {
    uint64_t messages, bytes, first_seq, last_seq;
};
bool step_read_state(const char *json, size_t length, struct stream_state *out);
/* What a stream holds now. */
enum step_truth step_ask_state(struct stepping *stepping, const char *stream,
                               struct stream_state *out);
/* Has each replica of the step's stream, by its own word, the parking subject alone? */
enum step_truth step_ask_replicas(struct stepping *stepping, const char *info, size_t length);
/* What servers themselves know of the account's streams: one of them, or with NULL all that answer in time, a line
 * each. False: it could not be asked. */
bool step_ask_servers(struct stepping *stepping, const char *server, int64_t wait_ns,
                      struct api_reply *reply);
/* Write down what a fenced origin held when its successor had all of it: later steps hold on to it. */
enum fs_status step_keep_drained(struct stepping *stepping, const struct stream_state *state,
                                 uint64_t heir_seq, struct err *err);
/* STREAM.INFO of a stream. */
enum step_truth step_ask_stream(struct stepping *stepping, const char *stream,
                                struct api_reply *reply);

/* Is a quorum that was rescued gone? rescued_ns: when; 0 unknown. Waits where the end is near. Far from
 * it nobody is asked, unless it is unsure. */
bool step_has_lapsed(struct stepping *stepping, int64_t rescued_ns, bool is_unsure);
/* Say until when it lasts, counted from now; now. */
int64_t step_note_rescue(struct stepping *stepping);
/* Ask for it once more; when. */
int64_t step_rescue_again(struct stepping *stepping);

#endif
