/*
 * step.h - the operations of a step kind, and the helpers that several kinds share.
 *
 * Each kind of STEP_KIND_LIST (core/formats/plan_names.h) has one struct step_ops, at the end of its file.
 */
#ifndef FARSHORE_ACTIONS_STEP_H
#define FARSHORE_ACTIONS_STEP_H

#include <stdatomic.h>
#include <stdint.h>

#include "farshore/actions/api.h"
#include "farshore/actions/link_pace.h"
#include "farshore/base/wait.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/formats/outcome_counts.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/plan/plan_step.h"
#include "farshore/core/plan/step_kind.h"

#define STEP_SUBJECT_BYTES                                                                         \
    ((size_t)2 * NATS_SUBJECT_BYTES) /* longest subject of a step's request */

enum step_check {
    STEP_CHECK_NO,
    STEP_CHECK_YES,
    STEP_CHECK_NO_RESPONSE,
};

/* As TRY(), in a function that returns a step_check: any result but STEP_CHECK_YES is returned. */
#define TRY_CHECK(...) RETURN_UNLESS(enum step_check, STEP_CHECK_YES, __VA_ARGS__)

/* A list of named JSON values that steps record for the later steps of their stream. */
struct step_value;

struct consumer_lists;
struct id_prefetch;
/* A stream info that a step has just received, and that the next step of its lane need not read again. */
struct step_handoff {
    struct api_reply info;
    const struct plan_step *step;  /* whose stream it describes */
    const struct plan_step *taker; /* for which it is; NULL if there is none */
    int64_t received_ns;
    struct id_prefetch *ids; /* see recent_ids.h; may be NULL */
};

struct move_space;
struct run_options;
struct stream_bridges;

/* One step while it runs. */
struct step_ctx {
    struct api *api;
    struct api_right right; /* for api_change() */
    const struct run_options *options;
    const struct plan_step *step;
    const struct plan_step *proof; /* the lane's last DO_PROVE up to here; NULL if none */
    struct step_value **values;
    struct step_handoff *handoff; /* the lane's; may be NULL */
    void *state;                  /* private to the step's kind; see step_begin() */
    struct api_reply info;        /* see step_check_stream() */
    enum step_check info_checked;
    const char *body;             /* the rendered request body; "" if none */
    atomic_bool *rereads_origins; /* run-wide: fences use their origin's current config */
    _Atomic int64_t *silent_ns; /* run-wide: when a ping of the old region last ended unanswered */
    bool was_sent;              /* a request was sent, possibly before a resume */
    bool is_retryable;          /* it failed for lack of a response, leader or connection */
    int64_t run_begun_ns;       /* when this process began the steps; monotonic, 0 outside a run */
    int64_t query_wait_ns;      /* timeout of step_query(); 0 for the default */
    int64_t again_ns;           /* check() may set when the next one is due; monotonic */
    uint64_t progress;          /* check() raises it to restart the step's timeout */
    char text[ERR_TEXT_BYTES];  /* the last observation, for the operator */
    char counts[COUNTS_BYTES];  /* its numbers, from a check that finds the step done; may be "" */
    const atomic_bool *is_stopping; /* if set, stop at a resumable point; may be NULL */
    void (*on_status)(void *listener, const char *text); /* progress of a long step */
    void *listener;
    enum fs_status (*await_record)(void *executor, struct err *err); /* may be NULL */
    enum fs_status (*record_replaced)(void *executor,
                                      struct err *err); /* for the gates; may be NULL */
    void *executor;
    struct move_space *space;       /* shared by the moves of a run; may be NULL */
    struct link_pace *link;         /* likewise */
    struct link_ticket *ticket;     /* NULL unless the step needs a turn on that link */
    atomic_int *spare_threads;      /* for step_each.h; may be NULL */
    struct consumer_lists *lists;   /* shared with the steps beside this one; may be NULL */
    struct stream_bridges *bridges; /* may be NULL for a step that opens none */
};

struct step_ops {
    /* Is the step's goal reached? Only reads, is called repeatedly, and describes what it saw in
     * ctx->text. NULL: an acknowledged request is enough. */
    enum step_check (*check)(struct step_ctx *ctx);
    /* Send the step's requests. NULL: step_send(). */
    enum fs_status (*execute)(struct step_ctx *ctx, struct api_reply *reply, struct err *err);
    /* Fill in the template of the step's body. NULL: step_fill(). */
    enum fs_status (*render)(struct step_ctx *ctx, struct strbuf *out, struct err *err);
    /* Free what ctx->state points to, but not the state itself. May be NULL. */
    void (*cleanup)(struct step_ctx *ctx);
    enum drop_claim drops; /* why its requests may remove messages; the holder is `expect` */
    size_t state_bytes;    /* size of ctx->state; 0 if the kind has none */
    int64_t timeout_ns;    /* how long check() may show no progress; then the outcome is UNKNOWN */
    int64_t pause_ns;     /* first pause between two checks, if the goal is never reached at once */
    bool is_one_request;  /* a reply with is_confirmed needs no further check() */
    bool is_checked_once; /* check() does its own waiting, and is not polled */
    bool is_never_retried; /* not even if it failed for lack of a leader */
    bool is_interruptible; /* may stop while it waits for its goal */
};

#define STEP_KIND(constant, id, name) extern const struct step_ops step_ops_##id;
STEP_KIND_LIST
#undef STEP_KIND

const struct step_ops *step_ops_of(enum plan_kind kind);

/* Allocate the kind's zeroed state, unless ctx has it. Call it before check() or execute(). */
enum fs_status step_begin(struct step_ctx *ctx, struct err *err);
/* Run the kind's cleanup(), and free its state. Safe without a successful step_begin(). */
void step_end(struct step_ctx *ctx);

/* ---- step_values.c ---- */

/* Journal a value, for later steps of the same stream and for a resumed run. */
enum fs_status step_keep(struct step_ctx *ctx, const char *name, const char *json, struct err *err);
/* The value of this name from any step of the stream; NULL if there is none. */
const char *step_value(const struct step_ctx *ctx, const char *name);
/* The same for another stream of the step's account. */
const char *step_value_of(const struct step_ctx *ctx, const char *stream, const char *name);
/* As step_value(), but only from this step. */
const char *step_own_value(const struct step_ctx *ctx, const char *name);
/* The default `render`, and one for templates that `execute` fills in. */
enum fs_status step_fill(struct step_ctx *ctx, struct strbuf *out, struct err *err);
enum fs_status step_fill_later(struct step_ctx *ctx, struct strbuf *out, struct err *err);
/* For the executor: add a value from a journal. False without memory. */
bool step_values_add(struct step_value **values, const struct plan_step *step, const char *name,
                     const char *json);
/* Has any of these steps stored a value of that name? */
bool step_values_have(const struct step_value *values, const char *name);
void step_values_free(struct step_value **values);

/* ---- what the plan gives the step ---- */

/* The step's planned value of this name; an empty span if it has none. */
static inline struct json_span step_planned(const struct step_ctx *ctx, const char *name)
{
    return json_span_text(plan_step_value(ctx->step, name));
}

static inline bool step_has_planned(const struct step_ctx *ctx, const char *name)
{
    return plan_step_value(ctx->step, name) != NULL;
}

/* 0 if it has none. */
static inline uint64_t step_planned_u64(const struct step_ctx *ctx, const char *name)
{
    return json_u64(step_planned(ctx, name), "");
}

/* As json_get_text(). */
static inline bool step_planned_text(const struct step_ctx *ctx, const char *name, char *out,
                                     size_t out_bytes)
{
    return json_get_text(step_planned(ctx, name), "", out, out_bytes);
}

/* Is `expect` in another JetStream domain? False for a step that names no such stream. */
static inline bool step_is_across_domains(const struct step_ctx *ctx)
{
    return ctx->step->expect_region != NULL;
}

/* The rendered request body. */
static inline struct json_span step_body(const struct step_ctx *ctx)
{
    return json_span_text(ctx->body);
}

/* The step's position in the plan, by which the run's hooks know it. */
size_t step_index(const struct step_ctx *ctx);

/* ---- step_describe.c: the formats are printf's, and the arguments may include ctx->text ---- */

#define STEP_PRINTF(format_at) __attribute__((format(printf, format_at, (format_at) + 1)))

/* Replace ctx->text; append to it. */
void step_note(struct step_ctx *ctx, const char *format, ...) STEP_PRINTF(2);
void step_append(struct step_ctx *ctx, const char *format, ...) STEP_PRINTF(2);
/* step_note(), and return the result. */
enum step_check step_report(struct step_ctx *ctx, enum step_check result, const char *format, ...)
    STEP_PRINTF(3);
/* Show the progress of a long step to the operator. It leaves ctx->text alone. */
void step_show_status(const struct step_ctx *ctx, const char *format, ...) STEP_PRINTF(2);
/* Give the reply the outcome OK and this text. Returns ST_OK. */
enum fs_status step_done(struct api_reply *reply, const char *format, ...) STEP_PRINTF(2);

static inline enum step_check step_check_of(bool is_reached)
{
    return is_reached ? STEP_CHECK_YES : STEP_CHECK_NO;
}

/* ST_OK for YES, ST_REFUSED for NO, and ST_TIMEOUT for NO_RESPONSE. */
enum fs_status step_check_status(enum step_check checked);
/* The same, and unless it is ST_OK, ctx->text is the error. */
enum fs_status step_require(const struct step_ctx *ctx, enum step_check checked, struct err *err);

/* ---- step.c ---- */

/* The default `execute`: send the step's subject and body in its account. */
enum fs_status step_send(struct step_ctx *ctx, struct api_reply *reply, struct err *err);
/* The same with another body, which is ctx->body for the time of the call. */
enum fs_status step_send_body(struct step_ctx *ctx, const char *body, struct api_reply *reply,
                              struct err *err);
/* api_change() of another request in the step's region and account. body may be NULL. */
enum fs_status step_change(struct step_ctx *ctx, const char *subject, const char *body,
                           struct api_reply *reply, struct err *err);
/* An api_request's is_seen, whose context is a step_ctx: does the kind's check() return YES? */
bool step_is_seen(void *context);

/* step_keep() of the buffer's text, unless that ran out of memory. Destroys the buffer. */
enum fs_status step_keep_built(struct step_ctx *ctx, const char *name, struct strbuf *json,
                               struct err *err);

/* Send a read in the step's region and account. Returns YES for a reply without an error, NO for a
 * refusal, and NO_RESPONSE for a timeout or a status of 500 or more. Sets ctx->text unless YES. */
enum step_check step_query(struct step_ctx *ctx, const char *subject, const char *body,
                           struct api_reply *reply);

/* The same in another region, without a body. */
enum step_check step_query_in(struct step_ctx *ctx, const char *region, const char *subject,
                              struct api_reply *reply);

/* Does STREAM.NAMES list the step's stream? subject filters the list and may be NULL. Concurrent
 * steps share the request. */
enum step_check step_query_listed(struct step_ctx *ctx, const char *subject);

/* The `state` of a stream's STREAM.INFO. */
enum step_check step_query_state(struct step_ctx *ctx, const char *stream,
                                 struct stream_state *out);
/* STREAM.INFO of a stream. */
enum step_check step_query_stream(struct step_ctx *ctx, const char *stream,
                                  struct api_reply *reply);

/* The view of a STREAM.INFO. It ends when the reply is reused. */
static inline struct stream_info step_info_of(const struct api_reply *reply)
{
    return stream_info_of(json_span_buf(&reply->body));
}

/* step_query_stream(), and the view of its reply in any case. */
enum step_check step_query_info(struct step_ctx *ctx, const char *stream, struct api_reply *reply,
                                struct stream_info *out);

/* CONSUMER.INFO of a consumer in the step's region. */
enum step_check step_query_consumer(struct step_ctx *ctx, const char *stream, const char *consumer,
                                    struct api_reply *reply);

/* For check(): STREAM.INFO of the step's stream, which stays in ctx->info until step_end(). */
enum step_check step_check_stream(struct step_ctx *ctx);
/* For execute(): take over that reply, or else query. Each STREAM.INFO makes its server search all
 * streams of the account, so a step does not repeat one that it has just read. */
enum step_check step_take_stream(struct step_ctx *ctx, struct api_reply *reply);

/* Leave an info of the step's stream, or the reply that there is none, to the next step. The reply
 * is empty afterwards. */
void step_pass_info(struct step_ctx *ctx, struct api_reply *info, int64_t received_ns);
/* Leave the previous step's info to the next one. This step must not change that stream. */
void step_forward_info(struct step_ctx *ctx);
/* Take the previous step's info into ctx->info, if it is of this step's stream, and younger than
 * a second. Returns when it was received, or 0. */
int64_t step_take_handoff(struct step_ctx *ctx);

/*
 * Run count independent checks in one round trip. Each gets a copy of ctx, of which
 * it may change only the text. Returns the first result that is not YES, with its text.
 */
enum step_check step_check_together(struct step_ctx *ctx, size_t count,
                                    enum step_check (*check)(struct step_ctx *ctx, size_t index,
                                                             void *context),
                                    void *context);

/* step_query_stream() for the stream `expect`, which across domains is in another region and may have the same name. */
enum step_check step_query_expected(struct step_ctx *ctx, struct api_reply *reply);
enum step_check step_query_expected_state(struct step_ctx *ctx, struct stream_state *out);
/* That region. */
const char *step_expect_region(const struct plan_step *step);

/* Find a stream in one server's JSZ reply about one account. detail is empty if the server has no
 * replica of it. False if the reply is malformed. */
bool step_find_replica(struct json_span reply, const char *stream, struct json_span *detail);

/* Wait until the servers have the record of the stream's move (core/formats/move.h). */
enum fs_status step_await_record(struct step_ctx *ctx, struct err *err);

/* Does a copy that ends at sequence `copied` have every message that source still holds up to
 * `goal`? Comparing sequences is not enough, because the source's last messages may be deleted. */
enum step_check step_has_copied(struct step_ctx *ctx, const char *source, uint64_t copied,
                                uint64_t goal);
/* The same for the source `expect`. */
enum step_check step_has_copied_expected(struct step_ctx *ctx, uint64_t copied, uint64_t goal);

/* ---- step_limits.c ---- */

struct account_tier;

/* True if a create or update was refused because of the account's limits. */
bool step_is_over_limit(const struct api_reply *reply);
/* Does the account's usage leave space for so many more replicas of that size? tier is always filled in. */
enum fs_status step_check_account_space(struct step_ctx *ctx, int64_t replicas, int64_t bytes,
                                        bool is_in_memory, struct account_tier *tier,
                                        struct err *err);
/* The raised max_bytes that the step's copy needs, or 0 if the config's is enough. held_bytes is
 * the source's size, or 0. */
int64_t step_copy_room(const struct plan_step *step, struct json_span config, uint64_t held_bytes);
/* True if this STREAM.INFO's limits would make a new replica refuse some stored messages. */
bool step_refuses_own_messages(struct json_span info);
/* Send the step's config, with max_msgs and max_bytes raised where they would delete messages that the stream
 * must not drop. info: its STREAM.INFO. */
enum fs_status step_send_fitted(struct step_ctx *ctx, struct json_span info,
                                struct api_reply *reply, struct err *err);

/* ---- step_adopt.c ---- */

/* Create the consumers of a reclaim's record on the stream, each at its ack floor. Tries all of them. */
enum fs_status step_adopt_all(struct step_ctx *ctx, const char *stream, struct json_span consumers,
                              struct err *err);

/* ---- consumer_replicas.c ---- */

/* If this STREAM.INFO of the step's stream shows many consumers, wait until they have their replicas. */
void step_await_consumers(const struct step_ctx *ctx, struct json_span info);
/* Wait until each follower reports that it has stored the messages which this STREAM.INFO shows. */
void step_await_followers(struct step_ctx *ctx, const struct stream_info *info);

/* ---- adopt_presets.c ---- */

/* As step_send() of a STREAM.CREATE, but the stream also gets the consumers in PLAN_PRESETS. */
enum fs_status step_send_with_presets(struct step_ctx *ctx, struct api_reply *reply,
                                      struct err *err);
/* True if that restores a stream which is later promoted in place, and so keeps its replicas. */
bool step_restores_presets(const struct step_ctx *ctx);
/* True if this STREAM.INFO shows a copy that a failed restore of those consumers has left. */
bool step_is_left_by_restore(struct step_ctx *ctx, const struct stream_info *info);

/* ---- step_promote.c ---- */

/* The config of the step's stream as its leader reports it now; out points into reply. */
enum fs_status step_query_config(struct step_ctx *ctx, struct api_reply *reply,
                                 struct json_span *out, struct err *err);
/* A stream's present config, loosened to the planned one if the step has PLAN_CORRECTS. As mirror_correct(). */
struct json_span step_correct(const struct step_ctx *ctx, struct json_span planned,
                              struct json_span config, struct strbuf *room);
/* Send the step's request with that config, except for the members that renew (plan_renew(), ...) takes from the plan. */
enum fs_status step_send_renewed(struct step_ctx *ctx,
                                 enum fs_status (*renew)(const char *, size_t, const char *, size_t,
                                                         struct strbuf *, struct err *),
                                 struct json_span config, struct api_reply *reply, struct err *err);
/* step_query_config(), then step_send_renewed(). */
enum fs_status step_update(struct step_ctx *ctx,
                           enum fs_status (*renew)(const char *, size_t, const char *, size_t,
                                                   struct strbuf *, struct err *),
                           struct api_reply *reply, struct err *err);
/* FENCE or UNFENCE across domains, whose request send() makes: the stream's subjects are reserved while it
 * is fenced (core/formats/pair_notes.h). */
enum fs_status step_send_reserving(struct step_ctx *ctx,
                                   enum fs_status (*send)(struct step_ctx *, struct api_reply *,
                                                          struct err *),
                                   struct api_reply *reply, struct err *err);
/* Right before a stream is deleted: journal its config as the value STEP_CONFIG. */
#define STEP_CONFIG "config"
enum fs_status step_keep_config(struct step_ctx *ctx, struct json_span config, struct err *err);
/* True if the step's request restores the stream with a subject that no client uses. */
bool step_is_restored_apart(const struct step_ctx *ctx);
/* True if this STREAM.INFO shows no mirror, and exactly the subjects of the step's request. */
bool step_has_subjects(const struct step_ctx *ctx, struct json_span info);
/* Also requires a leader. step_check_promoted() queries the STREAM.INFO first. */
enum step_check step_evaluate_info(struct step_ctx *ctx, struct json_span info);
enum step_check step_check_promoted(struct step_ctx *ctx);

/* ---- step_copy.c and step_mirror.c ---- */

#define STEP_REFUSED "refused"         /* the value of a COPY that has saved messages to a file */
#define STEP_REFUSED_KEPT "refused_in" /* and the stream that has them too */
#define STEP_UNRECOVERED "unrecovered" /* of a COPY that leaves messages missing, or may */
/* The value of an ERASE that has copied from the origin itself: the origin's last sequence. */
#define STEP_RECONCILED "reconciled"
/* STREAM.PURGE of a tail mirror that was reconciled, up to last_seq; with 0, all of it. */
enum fs_status step_empty_tail(struct step_ctx *ctx, const char *tail, uint64_t last_seq,
                               struct api_reply *reply, struct err *err);
/* Send the step's STREAM.CREATE, and retry while a just-deleted stream still holds the name. If the
 * config names a window, the queue gets its consumers first. */
enum fs_status step_create_mirror(struct step_ctx *ctx, struct api_reply *reply, struct err *err);

/* ---- mirror_start.c ---- */

enum mirror_start {
    MIRROR_STARTS_WHOLE,
    MIRROR_STARTS_SINGLE, /* it has one replica until its first message */
    MIRROR_COPIES_SINGLE, /* and until it has caught up */
};

/* Read the state of `expect`, and how a new mirror of it must begin. */
bool step_query_mirrored(struct step_ctx *ctx, struct stream_state *state,
                         enum mirror_start *start);
/* Wait until the step's mirror has its first message, or has skipped to the end of `expect`. */
void step_await_mirror_start(struct step_ctx *ctx, int64_t wait_ns);
/* Before the step's mirror gets more replicas: if it answers direct gets, wait while it catches up.
 * is_behind, which may be NULL, is set if it has not got there. */
enum fs_status step_await_direct_copy(struct step_ctx *ctx, bool *is_behind, struct err *err);
/* Is `expect` a failover's interim stream, and so farshore's own? */
bool step_copies_interim(const struct step_ctx *ctx);
/* Set allow_direct of that stream. */
enum fs_status step_allow_direct(struct step_ctx *ctx, bool is_allowed, struct err *err);

/* ---- step_fence.c ---- */

/* Does the meta group assign the subjects of the step's request to its stream, and not the old ones? */
enum step_check step_check_assigned(struct step_ctx *ctx);
/* The same for a step whose new subject matches `parked`. All such steps share one request, whose
 * list the stream enters when its update commits. *was_absent starts false, and lasts for the step. */
enum step_check step_check_parked(struct step_ctx *ctx, const char *parked, bool *was_absent);
/* As step_send() of an update that is built from a saved config, but without its limits (core/formats/lifted_limits.h). */
enum fs_status step_send_lifted(struct step_ctx *ctx, struct api_reply *reply, struct err *err);
/* STREAM.NAMES of the streams that have this subject, a JSON string. */
enum step_check step_query_owners(struct step_ctx *ctx, struct json_span subject,
                                  struct api_reply *reply);

/* ---- step_cancel.c ---- */

/* Ask the meta leader, through this region, to cancel the move of the step's stream. */
enum fs_status step_send_cancel(struct step_ctx *ctx, const char *region, struct api_reply *reply,
                                struct err *err);

/* ---- step_drain.c and step_history.c ---- */

/* Does each replica of the stream in this STREAM.INFO report only the parking subject? */
enum step_check step_query_replicas(struct step_ctx *ctx, struct json_span info);
/* Query JSZ for a server's own view of the account's streams. With server NULL, the reply has one
 * line for each server that responds in time. False if the request failed. */
bool step_query_servers(struct step_ctx *ctx, const char *server, int64_t wait_ns,
                        struct api_reply *reply);
/* Journal a fenced origin's state once its successor has caught up, for later steps. */
#define STEP_DRAINED "drained"
enum fs_status step_keep_drained(struct step_ctx *ctx, const struct stream_state *state,
                                 uint64_t successor_seq, struct err *err);
/* Journal how far a reclaimed stream has mirrored its interim stream, for UNRESERVE. */
#define STEP_MIRRORED "mirrored_seq"
enum step_check step_keep_mirrored(struct step_ctx *ctx, uint64_t seq);
/* YES if all the stream's messages after `after` are server-generated; *count counts them. */
enum step_check step_is_untouched(struct step_ctx *ctx, uint64_t after, uint64_t last,
                                  uint64_t *count);
/* Is `expect` a copy of the step's stream? Compares the timestamps of message last_seq. A stream
 * that has since consumed or replaced that message counts as a copy. */
enum step_check step_is_copied(struct step_ctx *ctx, uint64_t last_seq);
/* Across domains: the last sequence that the step's stream and `expect` have in common. is_successor:
 * the step's stream has replaced `expect`, and not the reverse. */
enum fs_status step_find_boundary(struct step_ctx *ctx, bool is_successor, uint64_t *out,
                                  struct err *err);
/* Refuse if the successor has less than its origin had at the promotion. */
enum fs_status step_check_history(struct step_ctx *ctx, struct err *err);

/* ---- step_clone.c ---- */

/* Send this step's delete, and directly after it the first create of a later CLONE step of the stream.
 * That step does the rest, and reports a refusal. */
enum fs_status step_clone_early(const struct step_ctx *ctx, const struct api_request *deletion,
                                const struct plan_step *clone, struct err *err);

/* ---- step_unreserve.c ---- */

/* Did the successor of an interim stream get interest retention before its consumers, and drop their
 * messages? floor receives the lowest ack floor of those consumers, or UINT64_MAX. */
enum fs_status step_find_dropped(struct step_ctx *ctx, struct json_span successor, uint64_t *floor,
                                 struct err *err);

/* ---- step_consumer.c and step_source.c ---- */

#define STEP_STARTS "starts" /* REMOVE's value with each reader's next message */
/* The last sequence that a consumer is done with, from its CONSUMER.INFO or CONSUMER.LIST entry. */
bool step_read_done(struct json_span info, uint64_t *out);
/* In a stream that renumbered its messages, find the first one after the old sequence `done`. */
enum fs_status step_map_floor(struct step_ctx *ctx, uint64_t done, uint64_t *out, struct err *err);
/* A copied message's original sequence, from its base64 headers; 0 if they lack it. */
uint64_t step_source_of(const char *headers, size_t length);

/* ---- step_quorum.c ---- */

/* The meta leader's view of its group, which points into reply. Empty without a response. */
struct json_span step_query_meta(struct step_ctx *ctx, struct api_reply *reply);
/* Is the leader in contact with this element of its `replicas`? */
bool step_is_peer_alive(struct json_span peer);

/* Prove that the meta group can commit, with the no-op write of ctx->proof. An irreversible request
 * may be sent only directly after this, and only if the outcome is OK. */
enum fs_status step_prove(struct step_ctx *ctx, struct api_reply *reply, struct err *err);

/* ---- step_retire.c ---- */

/* Does a server's JSZ list the step's stream? servers, unless NULL, receives how many of the meta
 * group replied. */
bool step_is_on_a_server(struct step_ctx *ctx, int64_t wait_ns, int64_t *servers);

/* ---- step_rescue.c ---- */

struct meta_leader {
    char name[128], cluster[128];
};
/* Query the meta leader. False unless it reports a quorum promptly. */
bool step_query_meta_leader(struct step_ctx *ctx, struct meta_leader *out);
/* True if the rescue at rescued_ns (0: unknown) has expired. Waits if the expiry is near. Well
 * before it, the servers are queried only with is_unsure. */
bool step_has_lapsed(struct step_ctx *ctx, int64_t rescued_ns, bool is_unsure);
/* Write to ctx->text when a rescue that is made now expires. Returns the current time. */
int64_t step_note_rescue(struct step_ctx *ctx);
/* Send the rescue again, and return its time. */
int64_t step_rescue_again(struct step_ctx *ctx);

/* Has the run been asked to stop? A step that waits for long looks at this. */
static inline bool step_is_stopping(const struct step_ctx *ctx)
{
    return ctx->is_stopping != NULL && atomic_load(ctx->is_stopping);
}

/* Wait a few seconds for the step's turn on the link. True if it has one, or needs none. */
bool step_await_link(const struct step_ctx *ctx);

/* Begin a wait that also ends when the run is asked to stop. */
static inline struct wait step_wait(const struct step_ctx *ctx, struct wait_time time)
{
    return wait_begin_stoppable(time, ctx->is_stopping);
}

#endif
