/*
 * plan_promote.c - steps that make the standby take over: snapshots, promotions, consumers, checks.
 *
 * Facts: from 2.12 on, one update promotes a mirror. On older servers, the mirror is replaced by a
 *        restored snapshot. A restore does not check for subject overlap, and if interrupted may
 *        leave an empty stream that accepts writes. So the stream is restored with an unused
 *        subject, and a later update gives it the origin's subjects.
 *        A promotion always sets `duplicate_window`, which is 0 in a mirror and only sometimes
 *        defaulted by the server, and `mirror_direct`, which would otherwise stay on.
 * Rules: placement, limits and all members not named here keep the mirror's values, unless those
 *        would drop or refuse messages (core/formats/mirror_faults.h).
 * See:   plan.c; tests/unit/core/plan/test_plan.c
 */
#include <string.h>

#include "core/plan/limits/plan_space.h"
#include "core/plan/mirrors/ack_limit.h"
#include "core/plan/names/plan_bridge.h"
#include "core/plan/names/plan_holes.h"
#include "core/plan/plan_impl.h"
#include "core/plan/plan_index.h"
#include "farshore/base/array.h"
#include "farshore/base/number.h"
#include "farshore/core/formats/auto_mark.h"
#include "farshore/core/formats/canary.h"
#include "farshore/core/formats/carry.h"
#include "farshore/core/formats/closed_mirror.h"
#include "farshore/core/formats/counters.h"
#include "farshore/core/formats/mirror_faults.h"
#include "farshore/core/formats/quiet_mirror.h"
#include "farshore/core/formats/stream_limits.h"
#include "farshore/core/plan/plan_pending.h"
#include "plan_evacuate.h"
#include "plan_schedules.h"

#define WINDOW_NS (120 * NS_PER_S) /* nats-server's default duplicate_window */
#define FIRST_WAVE_FENCES 32
#define LOCK_STREAM "KV_FARSHORE_LOCK"

static bool is_promotable(const struct plan_stream *stream)
{
    return plan_takes_over(stream) && !stream->is_promoted &&
           stream->naming.emptied == EMPTY_NOT_CHOSEN;
}

/* ---- configs ---- */

const char *plan_corrected_mirror(struct plan_ctx *ctx, const struct plan_stream *stream,
                                  const struct plan_raws *raws)
{
    struct plan *plan = ctx->plan;
    if (ctx->raws != NULL || !verb_has(plan->verb, VERB_LOSES_MESSAGES) ||
        strategy_is_across_domains(plan->strategy)) {
        return raws->copy;
    }
    struct strbuf text;
    strbuf_init(&text, plan->alloc);
    (void)mirror_correct(json_span_text(raws->own), json_span_text(raws->copy), &text);
    const char *config = plan_keep_end(plan, &text);
    if (config[0] == '\0') {
        return raws->copy;
    }
    const struct stream_config mirror = stream_config_of_text(raws->copy);
    if (!plan_reclaims(stream) || stream_config_of_text(config).max_bytes == mirror.max_bytes) {
        return config;
    }
    /* Servers reserve max_bytes in full, and the stream that gets the name needs that space. */
    bool needs_limit =
        plan_tier_of(ctx->model, ctx->facts, stream->account, (int64_t)mirror.num_replicas)
            .needs_max_bytes;
    return EDITED(plan, config,
                  {"max_bytes", needs_limit ? plan_print(plan, mirror.max_bytes) : "-1"});
}

/*
 * The same for the steps that precede the one that opens the stream. Only that one raises max_bytes,
 * because it can go on without the space.
 */
static struct plan_raws with_old_size(struct plan *plan, struct plan_raws corrected,
                                      const struct plan_raws *raws)
{
    if (corrected.copy != raws->copy) {
        corrected.copy = EDITED(plan, corrected.copy,
                                {"max_bytes", plan_read_set(plan, raws->copy, "max_bytes")});
    }
    return corrected;
}

/* The origin's duplicate_window, capped at the mirror's max_age, as servers require. */
static const char *window_of(struct plan *plan, const struct plan_raws *raws)
{
    char text[NUMBER_TEXT_BYTES];
    int64_t window_ns = plan_read_number(raws->own, "duplicate_window");
    int64_t age_ns = plan_read_number(raws->copy, "max_age");
    window_ns = window_ns > 0 ? window_ns : WINDOW_NS;
    number_print_i64(text, age_ns > 0 && age_ns < window_ns ? age_ns : window_ns);
    return plan_keep(plan, text);
}

/* Keep the edited members in step with plan_renew(), which repeats these edits at run time. */
const char *plan_promoted_config(struct plan_ctx *ctx, const struct plan_stream *stream,
                                 const char *subjects, const struct plan_raws *raws)
{
    struct plan *plan = ctx->plan;
    struct edit edits[6 + PLAN_PRIMARY_MEMBERS] = {{"mirror", NULL},
                                                   {"subjects", subjects},
                                                   {"duplicate_window", window_of(plan, raws)},
                                                   {"mirror_direct", "false"}};
    size_t count = 4;
    if (ctx->raws == NULL && plan_reclaims(stream) &&
        ack_limit_is_set(json_span_text(raws->copy))) {
        edits[count++] = (struct edit){"consumer_limits", NULL}; /* its copy gets the origin's */
    }
    if (plan_reclaims(stream) && counters_are_on(json_span_text(raws->own))) {
        edits[count++] = (struct edit){COUNTERS_MEMBER, "true"}; /* its recipe is a restore */
    }
    for (size_t i = 0; i < PLAN_PRIMARY_MEMBERS; i++) {
        const char *name = setting_stream_field(SETTING_RESTORED, i);
        const char *value = plan_read_set(plan, raws->own, name);
        if (value != NULL ? plan_wants_member(raws->copy, name)
                          : plan_drops_member(raws->copy, strlen(raws->copy), name)) {
            edits[count++] = (struct edit){name, value};
        }
    }
    const char *config = plan_edit(plan, raws->copy, edits, count);
    /* A mirror that hands its subjects on is created again from this config, so it keeps the mark. */
    if (!plan_reclaims(stream) && auto_mark_was_set(json_span_text(config))) {
        config = plan_edit_metadata(plan, config, AUTO_MARK_KEY, NULL);
        config = plan_edit_metadata(plan, config, AUTO_MARK_FORMER_KEY, "\"true\"");
    }
    if (stream_config_of_text(raws->copy).mirror.is_quiet) {
        config = plan_edit_metadata(plan, config, QUIET_MIRROR_KEY, "\"true\"");
    }
    return plan_mark_readers(ctx, stream, config);
}

/* ---- snapshots ---- */

/* Save a snapshot of a stream to the local disk. */
DEFINE_STEP_KIND(snapshot, STEP_SENDS_NOTHING, STEP_KEEPS_META, STEP_REVERSIBLE,
                 .traits = STEP_USES_DISK | STEP_COPIES_DATA);

void plan_add_snapshot(struct plan_ctx *ctx, const struct plan_stream *stream)
{
    struct plan *plan = ctx->plan;
    struct plan_step *step = STEP_OF(ctx, stream, DO_SNAPSHOT, "snapshot", "take a snapshot of ",
                                     stream->mirror, " to the local disk");
    step_sends(plan, step, JS_STREAM_SNAPSHOT, stream->mirror,
               "{\"deliver_subject\":{inbox},\"no_consumers\":false,\"chunk_size\":{chunk}}");
    step_only_reads(step, "not needed: the snapshot is a local file");
}

static void add_snapshots(struct plan_ctx *ctx, struct plan_wave wave)
{
    struct plan *plan = ctx->plan;
    for (uint32_t i = wave.first; i < wave.end; i++) {
        if (is_promotable(&plan->streams[i]) && plan->streams[i].recipe == RECIPE_RESTORE &&
            plan->streams[i].state != LIFE_UNOPENED) {
            plan_add_snapshot(ctx, &plan->streams[i]);
        }
    }
}

/* ---- promotions ---- */

/* STREAM.UPDATE of the mirror that removes `mirror` and sets the origin's subjects. */
DEFINE_STEP_KIND(promote, STEP_SENDS, STEP_CHANGES_META, STEP_IRREVERSIBLE,
                 .traits = STEP_COMMITS_PROMOTION | STEP_SETS_SUCCESSOR | STEP_OPENS_WRITES,
                 .recipe = RECIPE_IN_PLACE);

/* Is the promoted mirror closed to new consumers? Clients find a bucket by its name alone. */
static bool closes_mirror(struct plan_ctx *ctx, const struct plan_stream *stream,
                          const char *config)
{
    return ctx->raws == NULL && plan_reclaims(stream) && !stream_is_bucket(stream->origin) &&
           plan_retains_by_limits(config) && plan_survivors_have(ctx, 15);
}

static void add_in_place(struct plan_ctx *ctx, const struct plan_stream *stream, const char *config)
{
    struct plan *plan = ctx->plan;
    struct plan_step *step = STEP_OF(ctx, stream, DO_PROMOTE, "promote", "promote ", stream->mirror,
                                     ": give it the subjects of ", stream->origin);
    step_sends(plan, step, JS_STREAM_UPDATE, stream->mirror, config);
    step->expect = stream->mirror;
    if (ctx->raws == NULL && plan_reclaims(stream) && stream->naming.is_drained) {
        step_add_text(plan, step, CARRY_DRAINED, stream->origin);
    }
    if (closes_mirror(ctx, stream, config)) {
        step->title = JOIN(plan, step->title, ", and close it to new consumers");
        step_add_bool(plan, step, CLOSED_BY_STEP, true);
    }
}

/* An update that changes nothing: its acknowledgement proves that there is a quorum. */
DEFINE_STEP_KIND(prove, STEP_SENDS, STEP_CHANGES_META, STEP_REVERSIBLE, .traits = 0);

/* The proof is repeated right before the delete and before the restore. The mirror is gone by then,
 * so it updates the lock bucket, which every run has. */
void plan_add_proof(struct plan_ctx *ctx, const struct plan_stream *stream)
{
    /* may not touch the lock bucket */
    bool is_canary = canary_is_stream(stream->origin);
    struct plan_step *step =
        STEP_OF(ctx, stream, DO_PROVE, "prove", "confirm the meta quorum with a no-op update of ",
                is_canary ? stream->origin : "the lock bucket");
    /* The quorum that counts is that of the domain in which the origin is deleted. */
    step_goes_to_origin(step, stream);
    step_sends(ctx->plan, step, JS_STREAM_UPDATE, is_canary ? stream->origin : LOCK_STREAM,
               "{config}");
    step->expect = step->stream;
    step->undo = "nothing changes";
}

/* STREAM.DELETE of the mirror, whose snapshot is complete. */
DEFINE_STEP_KIND(delete, STEP_SENDS, STEP_CHANGES_META, STEP_IRREVERSIBLE,
                 .traits = STEP_COMMITS_PROMOTION);

/* STREAM.RESTORE of that snapshot, with a subject that no client uses. */
DEFINE_STEP_KIND(restore, STEP_SENDS, STEP_CHANGES_META, STEP_IRREVERSIBLE,
                 .traits = STEP_SETS_SUCCESSOR | STEP_COPIES_DATA, .recipe = RECIPE_RESTORE);

/* STREAM.UPDATE that gives the restored stream the origin's subjects. */
DEFINE_STEP_KIND(open_restored, STEP_SENDS, STEP_CHANGES_META, STEP_IRREVERSIBLE,
                 .traits = STEP_SETS_SUCCESSOR | STEP_OPENS_WRITES, .recipe = RECIPE_RESTORE);

static void add_replacement(struct plan_ctx *ctx, const struct plan_stream *stream,
                            const struct plan_raws *raws)
{
    struct plan *plan = ctx->plan;
    const char *parked = ONE_SUBJECT(plan, PLAN_RESTORED, stream->mirror, ".>");
    plan_add_proof(ctx, stream);
    struct plan_step *step = STEP_OF(ctx, stream, DO_DELETE, "delete", "delete the mirror ",
                                     stream->mirror, ", whose snapshot is saved");
    step_sends(plan, step, JS_STREAM_DELETE, stream->mirror, NULL);
    step = STEP_OF(ctx, stream, DO_RESTORE, "restore", "restore ", stream->mirror,
                   " as a stream that accepts no writes yet");
    step_sends(plan, step, JS_STREAM_RESTORE, stream->mirror,
               PLAN_JSON(plan, JSON_RAW("config", plan_promoted_config(ctx, stream, parked, raws)),
                         JSON_RAW("state", "{state}")));
    step->expect = stream->mirror;
}

/* An earlier run that stopped in its FILL has restored the mirror. ctx->raws means a later promotion. */
static void add_restore(struct plan_ctx *ctx, const struct plan_stream *stream,
                        const struct plan_raws *closed, const struct plan_raws *raws)
{
    struct plan *plan = ctx->plan;
    if (stream->state != LIFE_UNOPENED || ctx->raws != NULL) {
        add_replacement(ctx, stream, closed);
    }
    plan_add_fill(ctx, stream, closed);
    struct plan_step *step = STEP_OF(ctx, stream, DO_OPEN_RESTORED, "open", "give ", stream->mirror,
                                     " the subjects of ", stream->origin);
    step_sends(plan, step, JS_STREAM_UPDATE, stream->mirror,
               plan_promoted_config(ctx, stream, stream->subjects, raws));
    step->expect = stream->mirror;
}

/* STREAM.CREATE of a stream without subjects that sources the mirror. */
DEFINE_STEP_KIND(source, STEP_SENDS, STEP_CHANGES_META, STEP_REVERSIBLE,
                 .traits = STEP_COPIES_DATA);

/* STREAM.UPDATE that gives the sourcing stream the origin's subjects, once it has all messages. */
DEFINE_STEP_KIND(open, STEP_SENDS, STEP_CHANGES_META, STEP_IRREVERSIBLE,
                 .traits = STEP_COMMITS_PROMOTION | STEP_SETS_SUCCESSOR | STEP_OPENS_WRITES,
                 .recipe = RECIPE_SOURCES);

/* Create a stream that sources the mirror, and give it the subjects once it has caught up. */
static void add_sourcing(struct plan_ctx *ctx, const struct plan_stream *stream,
                         const struct plan_raws *closed, const struct plan_raws *raws)
{
    struct plan *plan = ctx->plan;
    const char *name = stream->successor;
    struct plan_array sources = plan_array(plan);
    PLAN_ARRAY_ADD(&sources, JSON_TEXT("name", stream->mirror));
    const struct edit edits[] = {{"name", plan_quote(plan, name)},
                                 {"mirror", NULL},
                                 {"sources", plan_array_end(&sources)},
                                 {"duplicate_window", window_of(plan, raws)},
                                 {"mirror_direct", "false"},
                                 {"subjects", stream->subjects}};
    struct plan_step *step = STEP_OF(ctx, stream, DO_SOURCE, "source", "create ", name,
                                     " and copy ", stream->mirror, " into it");
    step_sends(plan, step, JS_STREAM_CREATE, name,
               plan_edit(plan, closed->copy, edits, ARRAY_COUNT(edits) - 1));
    step->expect = stream->mirror;
    step_undoes(plan, step, "delete the new stream; the mirror stays", JS_STREAM_DELETE, NULL);
    step =
        STEP_OF(ctx, stream, DO_OPEN, "open", "give ", name, " the subjects of ", stream->origin);
    step_sends(plan, step, JS_STREAM_UPDATE, name,
               plan_edit(plan, raws->copy, edits, ARRAY_COUNT(edits)));
    step->expect = name;
}

void plan_add_promotion(struct plan_ctx *ctx, const struct plan_stream *stream)
{
    struct plan *plan = ctx->plan;
    const struct plan_raws found = plan_raws_of(ctx, stream);
    struct plan_raws raws = found;
    raws.copy = plan_corrected_mirror(ctx, stream, &found);
    const struct plan_raws closed = with_old_size(plan, raws, &found);
    uint32_t first = plan->step_count;
    bool is_reclaim = ctx->raws != NULL && verb_has(ctx->plan->verb, VERB_LOSES_MESSAGES);
    switch (stream->recipe) {
    case RECIPE_IN_PLACE:
        if (!is_reclaim) {
            plan_add_schedule_check(ctx, stream);
        }
        plan_add_fill(ctx, stream, &closed);
        add_in_place(ctx, stream, plan_promoted_config(ctx, stream, stream->subjects, &raws));
        break;
    case RECIPE_RESTORE:
        add_restore(ctx, stream, &closed, &raws);
        break;
    case RECIPE_SOURCES:
        add_sourcing(ctx, stream, &closed, &raws);
        break;
    case RECIPE_BY_VERSION:
        return;
    }
    for (uint32_t i = first; i < plan->step_count && raws.copy != found.copy; i++) {
        struct plan_step *step = &plan->steps[i];
        step_add_flag(plan, step, PLAN_CORRECTS,
                      step->kind == DO_FILL || step_kind_has(step->kind, STEP_SETS_SUCCESSOR));
    }
    /* Journal the mirror's last sequence: without an observer, a failback needs it. */
    uint32_t copy = plan_mirror_row(ctx->model, stream);
    if (plan->has_failed || copy == ROW_NONE) {
        return;
    }
    const struct stream_row *row = &ctx->model->streams[copy];
    struct plan_step *step = &plan->steps[plan->step_count - 1];
    if (stream->unseen.is_unseen) {
        step_add_number(plan, step, PLAN_SUCCESSOR_SEQ, row->last_seq);
    } else if (row->mirror != ROW_NONE && !plan_from_responds(ctx)) {
        step_add_number(plan, step, PLAN_MIRROR_SEQ, row->last_seq);
    }
}

static void add_promotions(struct plan_ctx *ctx, struct plan_wave wave)
{
    const struct plan *plan = ctx->plan;
    for (uint32_t i = wave.first; i < wave.end; i++) {
        if (plan_takes_over(&plan->streams[i]) && !plan_is_past_origin(&plan->streams[i])) {
            plan_add_holes(ctx, &plan->streams[i], HOLES_BEFORE_PROMOTION);
            plan_add_bridge_of_gets(ctx, &plan->streams[i]);
        }
        if (is_promotable(&plan->streams[i])) {
            plan_add_promotion(ctx, &plan->streams[i]);
        }
    }
}

/* ---- consumers ---- */

/* The consumers of a reclaimed stream are created by the reclaim steps. Until then it may have a bridge. */
static void add_consumers(struct plan_ctx *ctx, struct plan_wave wave)
{
    struct plan *plan = ctx->plan;
    for (uint32_t i = wave.first; i < wave.end; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        if (plan_takes_over(stream) && !plan_has_steps(stream, STEPS_MIRROR)) {
            plan_add_consumers_of(ctx, stream);
        } else if (plan_takes_over(stream) && !plan_is_past_origin(stream)) {
            plan_add_holes(ctx, stream, HOLES_BEFORE_BRIDGE);
            if (!verb_has(plan->verb, VERB_EVACUATES)) { /* its origin answers until the delete */
                plan_add_bridge(ctx, stream);
            }
        }
    }
}

/* ---- checks ---- */

/* The subject for a write probe, based on the first subject. NULL if that cannot be probed. */
static const char *probe_subject(struct plan *plan, const char *subjects)
{
    struct json_list list = json_list(json_span_text(subjects), "");
    char subject[SUBJECT_BYTES];
    char probe[SUBJECT_BYTES];
    if (!json_list_string(&list) || !json_get_text(list.item, "", subject, sizeof(subject)) ||
        subject_of_probe(subject, probe) != SUBJECT_KNOWN) {
        return NULL;
    }
    return plan_keep(plan, probe);
}

/* Check that the expected stream accepts writes, with a probe that stores nothing. */
DEFINE_STEP_KIND(verify, STEP_SENDS_NOTHING, STEP_KEEPS_META, STEP_REVERSIBLE, .traits = 0);

void plan_add_check(struct plan_ctx *ctx, const struct plan_stream *stream)
{
    struct plan *plan = ctx->plan;
    const char *target = stream->successor;
    struct plan_step *step = STEP_OF(
        ctx, stream, DO_VERIFY, "verify",
        target == stream->origin
            ? JOIN(plan, "verify that ", target, " accepts writes (the probe stores nothing)")
            : JOIN(plan, "verify that ", target, " accepts writes for ", stream->origin,
                   " (the probe stores nothing)"));
    step->stream = target;
    /* A no_ack stream would not reply to a probe, and the service on its subjects would get it. An
     * MQTT client would get the probe as an empty message, without the header that identifies it. */
    bool is_silent = stream_config_of_text(plan_raws_of(ctx, stream).own).no_ack ||
                     plan_has_lent_subject(stream) || plan_has_mqtt(ctx, stream->account);
    step->subject = is_silent ? NULL : probe_subject(plan, stream->subjects);
    step_add_flag(plan, step, PLAN_NO_ACK, is_silent);
    step->expect = target;
    step_only_reads(step, "nothing changes");
    /* In a super-cluster no write waits for the DNS flip, which follows the new mirrors. */
    if (verb_has(plan->verb, VERB_MOVES_LIVE) && !stream->is_relocated &&
        !strategy_is_across_domains(plan->strategy)) {
        plan_add_schedule_start(ctx, stream, target);
    }
}

void plan_add_checks(struct plan_ctx *ctx)
{
    const struct plan *plan = ctx->plan;
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        if (plan_takes_over(&plan->streams[i]) && !plan_is_past_origin(&plan->streams[i]) &&
            !plan->streams[i].is_relocated && plan->streams[i].naming.emptied == EMPTY_NOT_CHOSEN) {
            plan_add_check(ctx, &plan->streams[i]);
        }
    }
}

/* ---- verbs ---- */

static void add_promote_steps(struct plan_ctx *ctx)
{
    add_snapshots(ctx, plan_all_streams(ctx->plan));
    add_promotions(ctx, plan_all_streams(ctx->plan));
    plan_add_checks(ctx);
    plan_add_schedule_starts(ctx);
}

const struct verb verb_promote = {
    .traits = VERB_NEEDS_DEATH | VERB_PROMOTES | VERB_LOSES_MESSAGES | VERB_TAKES_STREAM_CONFIG,
    .select = plan_take_streams,
    .add_steps = add_promote_steps,
    .help = "turn mirrors into streams that accept the writes",
    .form_help = "form: promote the mirrors of a fenced region",
    .button = "Promote",
    .undo = "not possible: a promoted stream cannot become a mirror again",
};

static void add_consumer_steps(struct plan_ctx *ctx)
{
    add_consumers(ctx, plan_all_streams(ctx->plan));
}

const struct verb verb_consumers = {
    .traits = VERB_RECREATES_CONSUMERS | VERB_TAKES_STREAM_CONFIG,
    .select = plan_take_streams,
    .add_steps = add_consumer_steps,
    .help = "recreate the consumers on the promoted streams",
    .button = "Recreate",
    .undo = "delete the consumers by hand",
};

/* The streams whose fences precede the start of the fence watchdog, which needs one fence to watch:
 * those in failover.priority, or else the first few. */
static uint32_t count_first_wave(const struct plan_ctx *ctx)
{
    const struct plan *plan = ctx->plan;
    uint32_t listed = 0, fenced = 0, end = 0;
    while (listed < plan->stream_count &&
           plan->streams[listed].rank < ctx->request->priority.count) {
        listed++;
    }
    while (end < plan->stream_count &&
           (fenced == 0 || (listed > 0 ? end < listed : fenced < FIRST_WAVE_FENCES))) {
        fenced += plan_needs_fence(plan, &plan->streams[end++]) ? 1 : 0;
    }
    return end;
}

/* After the first wave, each stream is promoted directly after its own fence. Origins never share a
 * subject, so no other fence matters to it. */
static void add_takeovers(struct plan_ctx *ctx)
{
    struct plan *plan = ctx->plan;
    const struct plan_wave first = {0, count_first_wave(ctx)};
    add_snapshots(ctx, first); /* safe before the fence: a dead origin's mirror does not change */
    plan_add_fences(ctx, true, first);
    add_promotions(ctx, first);
    add_consumers(ctx, first);
    for (struct plan_wave one = {first.end, first.end + 1}; one.first < plan->stream_count;
         one.first = one.end++) {
        add_snapshots(ctx, one);
        if (plan_needs_fence(plan, &plan->streams[one.first])) {
            plan_add_fence(ctx, &plan->streams[one.first], false);
        }
        add_promotions(ctx, one);
        add_consumers(ctx, one);
    }
    if (first.end < plan->stream_count) {
        plan_add_withdrawals(ctx);
    }
}

/* The origins accept writes until their fences, so no fence waits for another stream's steps. */
static void add_evacuations(struct plan_ctx *ctx)
{
    struct plan *plan = ctx->plan;
    bool has_fence = false;
    plan_add_fences(ctx, true, (struct plan_wave){0, 0}); /* only the announcements */
    for (struct plan_wave one = {0, 1}; one.first < plan->stream_count; one.first = one.end++) {
        const struct plan_stream *stream = &plan->streams[one.first];
        if (plan_needs_fence(plan, stream)) {
            has_fence = true;
            plan_add_shedding(ctx, stream);
            plan_put_origin_servers(ctx, stream, plan_add_fence(ctx, stream, false));
            plan_add_quiesce(ctx, stream);
        }
        add_snapshots(ctx, one);
        add_promotions(ctx, one);
        add_consumers(ctx, one);
    }
    plan_add_withdrawals(ctx);
    if (has_fence) {
        plan_add_watchdog(ctx);
    }
}

void plan_add_failover(struct plan_ctx *ctx)
{
    plan_add_custom(ctx, CUSTOM_BEFORE_FENCE);
    plan_add_rescue(ctx);
    plan_add_kube_steps(ctx, STEP_BEFORE_STREAMS);
    plan_add_cancels(ctx);
    (verb_has(ctx->plan->verb, VERB_EVACUATES) ? add_evacuations : add_takeovers)(ctx);
    plan_add_checks(ctx);
    plan_add_unfinished_reclaims(ctx); /* before DNS, which needs writable streams */
    plan_add_emptied(ctx);
    plan_add_cutover(ctx); /* before the reclaims, so that publishers do not wait for the copying */
    plan_add_schedule_starts(ctx);
    plan_add_reclaims(ctx);
    plan_add_after_emptied(ctx);
    /* Last, because it can erase what has its only replica on that server, and the origins among
     * those are deleted by now. run_remove_peer.c runs it earlier if the rescue would end first. */
    plan_add_peer_removal(ctx);
}

const struct verb verb_failover = {
    .traits = VERB_NEEDS_DEATH | VERB_PROMOTES | VERB_LOSES_MESSAGES | VERB_RECREATES_CONSUMERS |
              VERB_CHANGES_DNS | VERB_MOVES_WORKLOADS | VERB_TAKES_STREAM_CONFIG |
              VERB_TAKES_KEEP_NAMES | VERB_RESCUES_QUORUM | VERB_FAILS_OVER,
    .select = plan_take_streams,
    .add_steps = plan_add_failover,
    .help = "move the streams and DNS from a dead region to the standby",
    .when_done = "before the old region's servers start again, run `farshore plan return`; stop "
                 "frozen or cut-off ones before they wake, unless watchers run there",
    .when_done_gated =
        "the old region's servers may start in any order, through their gates; stop frozen or "
        "cut-off ones that have no watcher. `farshore plan return` has the commands",
    .form_help = "form: fail over from a dead region to the standby",
    .button = "Fail over",
    .undo = "not possible; a failback moves the streams back later",
};
