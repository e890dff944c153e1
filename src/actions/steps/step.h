/*
 * step.h - the operations of a step kind, and the helpers that several kinds share.
 *
 * Each kind of STEP_KIND_LIST (core/plan_names.h) has one struct step_ops, at the end of its file.
 */
#ifndef FARSHORE_ACTIONS_STEP_H
#define FARSHORE_ACTIONS_STEP_H

#include <stdatomic.h>
#include <stdint.h>

#include "actions/stream/stream_state.h"
#include "farshore/actions/api.h"
#include "farshore/base/duration.h"
#include "farshore/core/plan_step.h"
#include "farshore/core/step_kind.h"

#define STEP_SUBJECT_BYTES                                                                         \
    ((size_t)2 * NATS_SUBJECT_BYTES) /* longest subject that can be read back */

enum step_check {
    STEP_CHECK_NO,
    STEP_CHECK_YES,
    STEP_CHECK_NO_RESPONSE, /* nobody answered */
};

/* Named values that steps read, each for the later steps of its stream. */
struct step_value;

struct run_options;
struct step_kube;
struct custom_call;

/* What two reads of a fenced origin and its mirror must agree on. */
struct step_drain {
    bool is_shown;    /* each replica of the origin shows the fence */
    int64_t since_ns; /* when the mirror had all up to last_seq first; 0 never */
    uint64_t last_seq;
    uint64_t goal;         /* the origin's last message at the first look behind the fence */
    uint64_t mirror_first; /* where the mirror began at the first look; 0: there was none */
};

/* What a clone's progress is measured from. */
struct step_clone {
    int64_t begun_ns, reported_ns; /* 0: it was not looked at yet */
    uint64_t goal;                 /* its origin's last message at the look before */
    uint64_t first_bytes;
    int64_t max_bytes;    /* that it is created with; 0 as planned */
    double first_missing; /* bytes */
};

/* What a flip knows of its provider, which is polled far less often than the step is checked. */
struct step_flip {
    enum step_check checked;   /* of the last poll; YES: the provider has propagated the change */
    int64_t poll_ns, pause_ns; /* the next poll, and the pause before it; 0: at once */
    int64_t read_ns;           /* when the records were read last */
    int64_t led_ns;            /* when the provider first had the new values; 0 not yet */
    bool is_written;           /* it had them at the last read */
    bool needs_result;         /* this process sent the change, and has not read it back yet */
    bool has_waited;           /* for a read, since the guards were evaluated */
};

/* One step while it runs. */
struct step_ctx {
    struct api *api;
    struct api_right right; /* for api_change() */
    const struct plan_step *step;
    const struct plan_step *proof; /* its stream's last DO_PROVE before it; NULL none */
    struct step_value **values;
    const char *body;          /* its request's, filled in; "" none */
    atomic_bool *asks_origins; /* the run's: a fence goes by the config that its origin has now */
    bool was_sent;             /* a request of it left, now or before an interruption */
    bool is_answered;      /* a nudge: the leader has stepped down; a config: a limit was raised */
    struct api_reply seen; /* a promotion: STREAM.INFO of the look before its request */
    bool was_checked;      /* a fence: once at least */
    bool has_leader;       /* and the stream's own leader answered then */
    int64_t ask_ns;        /* how long a question of step_query() waits; 0 as long as any */
    struct step_drain drain; /* of DO_DRAIN */
    struct step_clone clone;
    uint64_t progress;         /* of what is looked at: while it grows, patience begins anew */
    bool is_late;              /* nobody could say or take it: time may mend that */
    char text[ERR_TEXT_BYTES]; /* what was seen last, for people */
    struct step_flip flip;
    struct step_kube *kube;            /* actions/kube/step_kube.h */
    struct custom_call *custom;        /* of a command or HTTP step; NULL: not made yet */
    bool has_run;                      /* that call, by this process */
    const struct run_options *options; /* the run's: its DNS providers */
    struct copying *copying;           /* a copy: what was compared so far */
    bool has_saved_refused;            /* a copy: this process has saved the rest to a file */
    const atomic_bool *is_stopping;    /* set: end as soon as it can go on later; or NULL */
    void (*on_status)(void *listener, const char *text); /* how far it is, where that takes long */
    void *listener;
    enum fs_status (*await_record)(void *executor, struct err *err); /* NULL: there is none */
    void *executor;
};

struct step_ops {
    /* Is the step's goal reached? Only reads, is called repeatedly, and describes what it saw in
     * ctx->text. NULL: an acknowledged request is enough. */
    enum step_check (*check)(struct step_ctx *ctx);
    /* Send what it takes. NULL: step_send(). */
    enum fs_status (*execute)(struct step_ctx *ctx, struct api_reply *reply, struct err *err);
    /* Fill in the template of its body. NULL: step_fill(). */
    enum fs_status (*render)(struct step_ctx *ctx, struct strbuf *out, struct err *err);
    /* Free what the other operations stored in ctx. NULL: nothing. */
    void (*cleanup)(struct step_ctx *ctx);
    int64_t timeout_ns; /* how long check() may show no progress; then the outcome is UNKNOWN */
    bool
        is_one_request; /* execute() ends with its request: a reply that is_confirmed needs no look */
    bool is_checked_once;  /* check() takes its own time, and is not polled */
    bool is_never_retried; /* not even while there is no leader to ask */
    bool is_interruptible; /* a stop need not wait for its goal: a resumed run goes on waiting */
};

#define STEP_KIND(constant, id, name) extern const struct step_ops step_ops_##id;
STEP_KIND_LIST
#undef STEP_KIND

const struct step_ops *step_ops_of(enum plan_kind kind);

/* ---- step_values.c ---- */

/* Write down what was read, for later steps of the same stream and for who goes on with the run. */
enum fs_status step_keep(struct step_ctx *ctx, const char *name, const char *json, struct err *err);
/* NULL: none of that name was read for the step's stream. */
const char *step_value(const struct step_ctx *ctx, const char *name);
/* The same, but of this step alone. */
const char *step_own_value(const struct step_ctx *ctx, const char *name);
/* The usual `render`, and one for templates that `execute` fills in. */
enum fs_status step_fill(struct step_ctx *ctx, struct strbuf *out, struct err *err);
enum fs_status step_fill_later(struct step_ctx *ctx, struct strbuf *out, struct err *err);
/* For the executor: take in what a journal tells. False: no memory. */
bool step_values_add(struct step_value **values, const struct plan_step *step, const char *name,
                     const char *json);
/* Has any of these steps stored a value of that name? */
bool step_values_have(const struct step_value *values, const char *name);
void step_values_free(struct step_value **values);

/* ---- step.c ---- */

/* The usual `execute`: subject and body of the step, once, with its account's login. */
enum fs_status step_send(struct step_ctx *ctx, struct api_reply *reply, struct err *err);

/* Ask a question by the step's region and account. STEP_CHECK_YES: reply holds an answer without an
 * error; NO: refused; UNTOLD. Fills text unless YES. */
enum step_check step_query(struct step_ctx *ctx, const char *subject, const char *body,
                           struct api_reply *reply);

/* Is the step's stream in the meta leader's list of all streams, or of those with this subject? Steps that ask at
 * the same time share the request. */
enum step_check step_query_listed(struct step_ctx *ctx, const char *subject);

/*
 * A write of the meta group that changes nothing, made by ctx->proof's request: only right
 * behind its answer may follow what cannot be taken back. Unless the outcome is OK nothing may.
 */
enum fs_status step_prove(struct step_ctx *ctx, struct api_reply *reply, struct err *err);

/* What a stream holds now. */
enum step_check step_query_state(struct step_ctx *ctx, const char *stream,
                                 struct stream_state *out);
/* STREAM.INFO of a stream. */
enum step_check step_query_stream(struct step_ctx *ctx, const char *stream,
                                  struct api_reply *reply);

/* Wait until the servers have the record of the stream's move (core/move.h). */
enum fs_status step_await_record(struct step_ctx *ctx, struct err *err);

/*
 * Has a copy that ends at `copied` each message that the source still holds up to `goal`? It cannot reach
 * the source's last sequence if the message there is gone.
 */
enum step_check step_has_copied(struct step_ctx *ctx, const char *source, uint64_t copied,
                                uint64_t goal);

/* Does the JSON array contain this string? */
bool step_lists(struct json_span array, const char *wanted);

/* ---- step_limits.c ---- */

struct account_tier;

/* Was a create or update refused for the limits of the account? */
bool step_is_over_limit(const struct api_reply *reply);
/* Does the account's usage leave space for so many more replicas of that size? tier is always filled in. */
enum fs_status step_check_account_space(struct step_ctx *ctx, int64_t replicas, int64_t bytes,
                                        bool is_in_memory, struct account_tier *tier,
                                        struct err *err);
/* The max_bytes that the step's copy needs beyond its config's; 0: that one. held_bytes: of its source, or 0. */
int64_t step_copy_room(const struct plan_step *step, struct json_span config, uint64_t held_bytes);
/* Would a new replica of the stream in this STREAM.INFO refuse some of its messages, for its limits? */
bool step_refuses_own_messages(struct json_span info);
/* Send the step's config, with max_msgs and max_bytes raised where they would delete messages that the stream
 * must not drop. info: its STREAM.INFO. */
enum fs_status step_send_fitted(struct step_ctx *ctx, struct json_span info,
                                struct api_reply *reply, struct err *err);

/* ---- step_adopt.c ---- */

/* Create the consumers of a reclaim's record on the stream, each at its ack floor. Tries all of them. */
enum fs_status step_adopt_all(struct step_ctx *ctx, const char *stream, struct json_span consumers,
                              struct err *err);

/* ---- step_promote.c ---- */

/* The config of the step's stream as its leader reports it now; out points into reply. */
enum fs_status step_query_config(struct step_ctx *ctx, struct api_reply *reply,
                                 struct json_span *out, struct err *err);
/* Send the step's request with that config, except for the members that renew (plan_renew(), ...) takes from the plan. */
enum fs_status step_send_renewed(struct step_ctx *ctx,
                                 enum fs_status (*renew)(const char *, size_t, const char *, size_t,
                                                         struct strbuf *, struct err *),
                                 struct json_span config, struct api_reply *reply, struct err *err);
/* Both in turn. */
enum fs_status step_update(struct step_ctx *ctx,
                           enum fs_status (*renew)(const char *, size_t, const char *, size_t,
                                                   struct strbuf *, struct err *),
                           struct api_reply *reply, struct err *err);
/* Right before a stream is deleted: journal its config as the value STEP_CONFIG. */
#define STEP_CONFIG "config"
enum fs_status step_keep_config(struct step_ctx *ctx, struct err *err);
/* Does the step's request restore with a subject that no client uses? */
bool step_is_restored_apart(const struct step_ctx *ctx);
/* Is this the STREAM.INFO of no mirror, with exactly the subjects of the step's request? */
bool step_has_subjects(const struct step_ctx *ctx, struct json_span info);
/* The same, and does it have a leader? step_check_promoted() asks for the info first. */
enum step_check step_evaluate_info(struct step_ctx *ctx, struct json_span info);
enum step_check step_check_promoted(struct step_ctx *ctx);

/* ---- step_copy.c and step_mirror.c ---- */

#define STEP_REFUSED "refused" /* the value of a COPY that has saved messages to a file */
/* Copy what only the step's stream has to `expect`, until nothing is missing. */
enum fs_status step_copy_all(struct step_ctx *ctx, struct err *err);
void step_end_copying(struct step_ctx *ctx);
/* STREAM.PURGE of a tail mirror that was reconciled, up to last_seq; with 0, all of it. */
enum fs_status step_empty_tail(struct step_ctx *ctx, const char *tail, uint64_t last_seq,
                               struct api_reply *reply, struct err *err);
/* Send the step's STREAM.CREATE, again while a stream that was just deleted still has its name. */
enum fs_status step_create_mirror(struct step_ctx *ctx, struct api_reply *reply, struct err *err);

/* ---- step_fence.c ---- */

/* Does the meta group assign the subjects of the step's request to its stream, and not the old ones? */
enum step_check step_check_assigned(struct step_ctx *ctx);

/* ---- step_drain.c and step_history.c ---- */

/* Does each replica of the stream in this STREAM.INFO report only the parking subject? */
enum step_check step_query_replicas(struct step_ctx *ctx, struct json_span info);
/* What servers themselves know of the account's streams: one of them, or with NULL all that answer in time, a line
 * each. False: it could not be asked. */
bool step_query_servers(struct step_ctx *ctx, const char *server, int64_t wait_ns,
                        struct api_reply *reply);
/* Write down what a fenced origin held when its successor had all of it: later steps hold on to it. */
enum fs_status step_keep_drained(struct step_ctx *ctx, const struct stream_state *state,
                                 uint64_t successor_seq, struct err *err);
/* Has only its server written to the step's stream after this message? count: how many that one wrote. */
enum step_check step_is_untouched(struct step_ctx *ctx, uint64_t behind, uint64_t last,
                                  uint64_t *count);
/* Is `expect` a copy of the step's stream, by the time of that one's message last_seq? One that has
 * consumed or replaced that message since counts as one. */
enum step_check step_is_copied(struct step_ctx *ctx, uint64_t last_seq);
/* Refuses where the successor has less than what its origin had when it was taken over. */
enum fs_status step_check_history(struct step_ctx *ctx, struct err *err);

/* ---- step_consumer.c and step_source.c ---- */

#define STEP_STARTS "starts" /* the value that REMOVE leaves: each reader's next message */
/* The last message that a consumer is done with, by its CONSUMER.INFO or its row of CONSUMER.LIST. */
bool step_read_done(struct json_span info, uint64_t *out);
/* In a stream that renumbered its messages: the first one that came after the old number `done`. */
enum fs_status step_map_floor(struct step_ctx *ctx, uint64_t done, uint64_t *out, struct err *err);
/* The number that a copied message had, by its headers in base64; 0: they do not say. */
uint64_t step_source_of(const char *headers, size_t length);

/* ---- step_rescue.c ---- */

struct meta_leader {
    char name[128], cluster[128];
};
/* The meta leader, if it reports a quorum within a moment. */
bool step_query_meta_leader(struct step_ctx *ctx, struct meta_leader *out);
/* Is a quorum that was rescued gone? rescued_ns: when; 0 unknown. Waits where the end is near. Far from
 * it nobody is asked, unless it is unsure. */
bool step_has_lapsed(struct step_ctx *ctx, int64_t rescued_ns, bool is_unsure);
/* Say until when it lasts, counted from now; now. */
int64_t step_note_rescue(struct step_ctx *ctx);
/* Ask for it once more; when. */
int64_t step_rescue_again(struct step_ctx *ctx);

#endif
