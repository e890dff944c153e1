/*
 * plan_empty.c - steps that replace a dead stream without a usable mirror by an empty one.
 *
 * How:   after the fence, a trial proves that the servers accept the new stream. The origin is deleted,
 *        and created again with a subject that no client uses, and with a first_seq above the origin's
 *        sequences. It gets its consumers, and then its own config. Its sources follow once they have
 *        their names, and a home marker (home_marker.h) comes last.
 * Rules: no message arrives before the consumers exist, so each keeps its deliver policy, and retention
 *        by interest drops nothing. first_seq is read only at creation, so the final config can be
 *        the origin's. All steps are built from the move record, and each can be repeated.
 *        Across JetStream domains the origin stays, so there is no trial, deletion or marker.
 * See:   empty_select.c; docs/variants/special-streams.md "Streams without a mirror";
 *        tests/unit/core/plan/promotion/test_plan_empty.c
 */
#include "core/plan/moves/plan_relocate.h"
#include "core/plan/moves/plan_unfinished.h"
#include "core/plan/plan_impl.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/mqtt.h"
#include "farshore/core/formats/tail_record.h"
#include "farshore/core/plan/step_kind.h"
#include "farshore/core/util/wide.h"
#include "plan_evacuate.h"

/* Covers the clock of the servers, and the interval at which consumers are sampled. */
#define SESSION_MARGIN_NS (10 * NS_PER_MINUTE)

static bool is_planned(const struct plan_stream *stream)
{
    return plan_takes_over(stream) && stream->naming.emptied != EMPTY_NOT_CHOSEN;
}

/* ---- configs ---- */

/* NULL if a request reaches only the standby's servers. */
static const char *standby_placement(struct plan *plan)
{
    const char *cluster = plan->strategy->cluster(plan->to);
    return cluster != NULL ? plan_placement(plan, cluster) : NULL;
}

/* The owner's config, as far as the standby satisfies its placement and replicas. ATTACH adds the sources. */
static const char *final_config(struct plan_ctx *ctx, const struct plan_stream *stream)
{
    struct plan *plan = ctx->plan;
    const char *replicas = plan_print(plan, (uint64_t)stream->naming.replicas);
    return EDITED(plan, plan_raws_of(ctx, stream).own, {"num_replicas", replicas},
                  {"sources", NULL},
                  EDIT_IF(plan_has_lent_subject(stream), "subjects", stream->subjects),
                  EDIT_IF(!plan_keeps_placement(stream), "placement", standby_placement(plan)));
}

static const char *closed_config(struct plan *plan, const struct plan_stream *stream,
                                 const char *final)
{
    return EDITED(plan, final, {"subjects", ONE_SUBJECT(plan, PLAN_RESTORED, stream->origin, ".>")},
                  {"first_seq", NULL},
                  EDIT_IF(!plan_sets(final, "placement"), "placement", standby_placement(plan)));
}

/* ---- the dead origin ---- */

static void add_deletion(struct plan_ctx *ctx, const struct plan_stream *stream, const char *final)
{
    struct plan *plan = ctx->plan;
    struct plan_step *step =
        STEP_OF(ctx, stream, DO_TRIAL, "empty-trial", "prove that the servers accept a new ",
                stream->origin, " in ", plan->to);
    step->stream = stream->origin;
    step->body = PLAN_JSON(plan, JSON_RAW("copying", closed_config(plan, stream, final)),
                           JSON_RAW("open", final), JSON_RAW("final", final));
    step->undo = "not needed: the step deletes its trial stream";
    step_add_number(plan, step, "origin_replicas", plan_recorded(stream, "config.num_replicas"));
    step_add_bool(plan, step, "in_place", true);
    plan_add_pull_end(ctx, stream, true);
    step =
        STEP_OF(ctx, stream, DO_ERASE, "empty-erase", "delete the origin ", stream->origin, " in ",
                plan->from, " with all its messages, unless ",
                verb_has(plan->verb, VERB_EVACUATES) ? "it has a leader" : "that region responds");
    step_sends(plan, step, JS_STREAM_DELETE, stream->origin, NULL);
    step_add_text(plan, step, "home", plan->from);
    plan_put_origin_servers(ctx, stream, step);
}

/* ---- the new stream ---- */

/* STREAM.CREATE of a stream without messages. */
DEFINE_STEP_KIND(create_empty, STEP_SENDS, STEP_CHANGES_META, STEP_REVERSIBLE,
                 .traits = STEP_KEEPS_NAMES);

static void add_creation(struct plan_ctx *ctx, const struct plan_stream *stream, const char *final)
{
    struct plan *plan = ctx->plan;
    uint64_t unused = plan_recorded(stream, "first_seq"),
             own = plan_recorded(stream, "config.first_seq");
    struct plan_step *step =
        STEP_OF(ctx, stream, DO_CREATE_EMPTY, "empty", "create ", stream->origin, " in ", plan->to,
                " without messages; it accepts no writes yet");
    step_sends(
        plan, step, JS_STREAM_CREATE, stream->origin,
        plan_with_placeholder(plan, closed_config(plan, stream, final), "first_seq", "first_seq"));
    step->undo = "delete the stream";
    step_add_number(plan, step, "first_seq", unused > own ? unused : own);
}

static void add_consumer(struct plan_ctx *ctx, const struct plan_stream *stream,
                         struct json_span row)
{
    struct plan *plan = ctx->plan;
    const char *name = plan_read_name(plan, row, "name");
    const char *config = plan_read_object(plan, row, "config");
    struct plan_step *step = plan_add_consumer(ctx, stream, stream->origin, name, config);
    step->title = JOIN(plan, "create consumer ", name, " on ", stream->origin,
                       " with its own config", plan_read_name(plan, row, "note"));
    step->body = plan_consumer_body(plan, stream->origin, config);
    step_add_number(plan, step, "ack_seq", 0);
    step_add_number(plan, step, "start_seq", 1);
}

/* STREAM.UPDATE that gives an empty stream its origin's config, and with it the subjects. */
DEFINE_STEP_KIND(open_empty, STEP_SENDS, STEP_CHANGES_META, STEP_IRREVERSIBLE,
                 .traits = STEP_KEEPS_NAMES);

static void add_replacement(struct plan_ctx *ctx, const struct plan_stream *stream)
{
    struct plan *plan = ctx->plan;
    bool is_closed = plan_has_steps(stream, STEPS_SWAP | STEPS_OPEN);
    const char *final = final_config(ctx, stream);
    if (plan_has_steps(stream, STEPS_ERASE)) {
        add_deletion(ctx, stream, final);
    }
    if (is_closed) {
        add_creation(ctx, stream, final);
    }
    for (struct json_list rows = json_list(json_span_text(stream->record), "consumers");
         json_list_object(&rows);) {
        add_consumer(ctx, stream, rows.item);
    }
    if (is_closed) {
        struct plan_step *step = STEP_OF(ctx, stream, DO_OPEN_EMPTY, "empty-open", "give ",
                                         stream->origin, " its subjects");
        step_sends(plan, step, JS_STREAM_UPDATE, stream->origin, final);
        plan_mark_promotion(plan, step, stream);
    }
    plan_add_check(ctx, stream);
}

void plan_add_emptied(struct plan_ctx *ctx)
{
    const struct plan *plan = ctx->plan;
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        if (is_planned(&plan->streams[i]) && !plan_is_past_origin(&plan->streams[i])) {
            plan_add_hold(ctx, &plan->streams[i], "empty-hold");
        }
    }
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        if (is_planned(&plan->streams[i])) {
            add_replacement(ctx, &plan->streams[i]);
        }
    }
}

/* ---- afterwards ---- */

/* It has the stream's storage and replicas, because the account may have no other tier. */
static void add_marker(struct plan_ctx *ctx, const struct plan_stream *stream)
{
    struct plan *plan = ctx->plan;
    const struct plan_raws raws = plan_raws_of(ctx, stream);
    const char *config =
        PLAN_JSON(plan, JSON_TEXT("name", stream->mirror),
                  JSON_RAW("subjects", ONE_SUBJECT(plan, "_HOME.", stream->origin)),
                  JSON_TEXT("storage", stream->naming.is_in_memory ? "memory" : "file"),
                  JSON_INT("max_bytes", 1024), JSON_INT("num_replicas", stream->naming.replicas),
                  JSON_RAW("placement", plan_placement(plan, plan->to)),
                  JSON_NESTED("metadata", JSON_TEXT(PLAN_HOME, plan_home_placement(ctx, &raws)),
                              JSON_RAW(TAIL_RECORD_KEY, "{record}")));
    struct plan_step *step =
        STEP_OF(ctx, stream, DO_CREATE_EMPTY, "empty-mark", "create ", stream->mirror,
                ", which tells a failback where ", stream->origin, " belongs");
    step_sends(plan, step, JS_STREAM_CREATE, stream->mirror, config);
    step->undo = "delete that stream; a failback then leaves the emptied stream where it is";
    step_add_text(plan, step, "record", plan_tail_record(plan, stream));
}

/* CONSUMER.CREATE of each consumer that a stored MQTT session names, and that does not exist. */
DEFINE_STEP_KIND(sessions, STEP_SENDS, STEP_CHANGES_META, STEP_REVERSIBLE,
                 .traits = STEP_KEEPS_NAMES | STEP_AFTER_STREAMS, .non_stream_prefix = "sessions.");

/* Sessions stored before this time have consumers that were sampled. 0 if none were. */
static int64_t sampled_until_ns(const struct plan_ctx *ctx, const struct plan_stream *stream)
{
    const char *server = NULL;
    struct consumer_set set;
    plan_fit_consumers(ctx->model, stream, ctx->plan->alloc, &set);
    bool is_known = !plan_continues(stream) && set.age_ns >= 0 &&
                    consumers_are_sampled(ctx->model, stream->origin_region, stream->account,
                                          stream->origin, &server);
    int64_t until_ns = is_known ? ctx->model->at_ns - set.age_ns - SESSION_MARGIN_NS : 0;
    consumer_set_end(&set);
    return wide_count(until_ns);
}

/* A mirror has a session at once, but its consumers are sampled later. A server never notices that
 * a session's consumer is missing, so that subscription would stay silent. */
static void add_sessions(struct plan_ctx *ctx, const struct plan_stream *sessions)
{
    struct plan *plan = ctx->plan;
    const struct plan_stream *messages = plan_find_stream(plan, sessions->account, MQTT_MESSAGES);
    if (messages == NULL || messages->lack != NULL || !messages->naming.has_name) {
        return;
    }
    struct plan_step *step =
        STEP_IN(ctx, ctx->way, DO_SESSIONS, JOIN(plan, "sessions.", sessions->account),
                "create the missing consumers of the MQTT sessions of ", sessions->account);
    step->account = sessions->account;
    step->stream = MQTT_SESSIONS;
    step->undo = "not needed: a server deletes these consumers with their sessions";
    step_add_number(plan, step, PLAN_SAMPLED_NS, (uint64_t)sampled_until_ns(ctx, messages));
}

void plan_add_after_emptied(struct plan_ctx *ctx)
{
    const struct plan *plan = ctx->plan;
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        if (is_planned(&plan->streams[i]) && plan_has_steps(&plan->streams[i], STEPS_MIRROR)) {
            plan_add_fan_in(ctx, &plan->streams[i], FAN_IN_AFTER_NAMES);
            add_marker(ctx, &plan->streams[i]);
        }
    }
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        bool is_promoted = stream->lack == NULL && stream->naming.has_name &&
                           stream->naming.emptied == EMPTY_NOT_CHOSEN;
        if (is_promoted && text_equal(stream->origin, MQTT_SESSIONS)) {
            add_sessions(ctx, &plan->streams[i]);
        }
    }
}
