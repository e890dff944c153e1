/*
 * plan_reclaim.c - steps that give a promoted stream its original name back, and the verb `reclaim`.
 *
 * Why:   applications name their streams, and a name is unique in its account across all regions.
 * How:   the dead origin X is deleted, and created again in the standby as a mirror of the promoted
 *        (interim) stream. When it has caught up, the two swap as in a switchover, and X gets the
 *        origin's consumers. The interim stream then becomes X's mirror again, so that a failback only
 *        has to move X.
 * Rules: X has the origin's config, except for its placement. A work queue has its retention from the
 *        start, as no update can change it. An interest stream gets it last: without consumers it
 *        would drop what it copies.
 * See:   plan_naming.c; docs/OPERATIONS.md "Keeping stream names"; tests/unit/core/plan/test_plan_reclaim.c
 */
#include <string.h>

#include "core/util/versions.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/stream_limits.h"
#include "farshore/core/tail_mirror.h"
#include "plan_relocate.h"
#include "plan_unseen.h"

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))

static bool has_retention(const struct plan_stream *stream, const char *retention)
{
    return text_equal(stream->retention, retention);
}

static void add_value(struct plan_step *step, const char *name, const char *json)
{
    step->values[step->value_count++] = (struct plan_value){name, json};
}

static const char *print_number(struct plan *plan, uint64_t number)
{
    char text[NUMBER_TEXT_BYTES];
    number_print_u64(text, number);
    return plan_keep(plan, text);
}

/* The first message that the origin still had, if it deletes what was consumed; else 0. */
static uint64_t first_unconsumed(const struct plan_ctx *ctx, const struct plan_stream *stream)
{
    uint32_t origin = model_find_stream(ctx->model, stream->account, stream->origin);
    bool deletes = has_retention(stream, "workqueue") || has_retention(stream, "interest");
    return deletes && origin != ROW_NONE ? ctx->model->streams[origin].first_seq : 0;
}

/* The origin's messages up to this one need no reconciling: they were replicated, or consumed. */
static uint64_t settled_seq(const struct plan_ctx *ctx, const struct plan_stream *stream)
{
    uint64_t replicated = plan_replicated_seq(ctx, stream), first = first_unconsumed(ctx, stream);
    return first > replicated ? first - 1 : replicated;
}

/* ---- the dead origin ---- */

/* STREAM.UPDATE of a tail mirror: it stops following, and says where reconcile begins. */
DEFINE_STEP_KIND(hold, STEP_SENDS, STEP_CHANGES_META, STEP_REVERSIBLE,
                 .traits = STEP_UPDATES_DEAD | STEP_KEEPS_NAMES | STEP_BEFORE_STREAMS);

/* Where only its name is known, it gets a config that can drop nothing. */
static const char *unlimited_tail_config(struct plan *plan, const struct plan_stream *stream,
                                         const char *name)
{
    const struct tail_mirror_spec spec = {
        .name = name, .origin = stream->origin, .placement = json_span_text("{}"), .max_bytes = -1};
    const struct edit edit = {"placement", NULL};
    struct strbuf text;
    strbuf_init(&text, plan->alloc);
    tail_mirror_put_config(&spec, &text);
    return plan_edit(plan, plan_keep_end(plan, &text), &edit, 1);
}

static void add_hold(struct plan_ctx *ctx, const struct plan_stream *stream)
{
    struct plan *plan = ctx->plan;
    const char *config = NULL;
    const char *name = plan_tail_mirror(ctx, stream, &config);
    if (name == NULL || tail_mirror_is_held(json_span_text(config), NULL)) {
        return;
    }
    const struct edit edits[] = {{"sources", NULL}, {"subjects", NULL}};
    config = plan_edit(plan, config != NULL ? config : unlimited_tail_config(plan, stream, name),
                       edits, COUNT(edits));
    struct plan_step *step = plan_add_step_of(
        ctx, stream, DO_HOLD, "hold",
        JOIN(plan, "stop the tail mirror of ", stream->origin, ", so that it keeps its messages"));
    struct strbuf subjects;
    strbuf_init(&subjects, plan->alloc);
    tail_mirror_put_held_subjects(name, settled_seq(ctx, stream), &subjects);
    add_value(step, "held", plan_keep_end(plan, &subjects));
    step->stream = step->expect = name;
    step->subject = JOIN(plan, "$JS.API.STREAM.UPDATE.", name);
    step->body = plan_with_placeholder(plan, config, "subjects", "held");
    step->undo = "delete the tail mirror, and create it again with `farshore setup --tail-mirrors`";
}

/* STREAM.DELETE of a fenced origin whose region is dead, or that was reconciled a moment before. */
DEFINE_STEP_KIND(erase, STEP_SENDS, STEP_CHANGES_META, STEP_IRREVERSIBLE,
                 .traits = STEP_DELETES_ORIGIN | STEP_KEEPS_NAMES);

static void add_erase(struct plan_ctx *ctx, const struct plan_stream *stream)
{
    struct plan *plan = ctx->plan;
    const char *config = NULL;
    const char *tail = plan_tail_mirror(ctx, stream, &config);
    struct plan_step *step =
        plan_add_step_of(ctx, stream, DO_ERASE, "erase",
                         JOIN(plan, "delete the origin ", stream->origin, " in ", plan->from,
                              "; if that region responds, reconcile the origin first"));
    step->stream = stream->origin;
    step->expect = stream->mirror;
    step->subject = JOIN(plan, "$JS.API.STREAM.DELETE.", stream->origin);
    plan_add_number(plan, step, PLAN_HEIR_SEQ, plan_replicated_seq(ctx, stream));
    add_value(step, "home", plan_quote(plan, plan->from));
    if (tail != NULL) {
        add_value(step, PLAN_TAIL, plan_quote(plan, tail));
    }
}

/* ---- configs ---- */

/* The origin's, where its mirror is. */
static const char *final_config(struct plan_ctx *ctx, const struct plan_stream *stream,
                                const struct plan_raws *raws)
{
    struct plan *plan = ctx->plan;
    const char *placement = plan_read_set(plan, raws->copy, "placement");
    const struct edit edits[] = {
        {"placement", placement != NULL
                          ? placement
                          : JOIN(plan, "{\"cluster\":", plan_quote(plan, plan->to), "}")},
        {"num_replicas", print_number(plan, (uint64_t)stream->naming.replicas)}};
    return plan_edit(plan, raws->own, edits, COUNT(edits));
}

/* The same without what has to wait for the step `configure`. */
static const char *open_config(struct plan *plan, const struct plan_stream *stream,
                               const char *config)
{
    const struct edit edits[] = {
        {"sealed", NULL}, {"first_seq", NULL}, {"retention", "\"limits\""}};
    return plan_edit(plan, config, edits,
                     COUNT(edits) - (has_retention(stream, "interest") ? 0 : 1));
}

/*
 * While it copies, it answers no direct get, which would return old values. Nor does it look like a KV
 * bucket: a client that opened it then would put its keys under the interim stream's name for good.
 */
static const char *copying_config(struct plan *plan, const struct plan_stream *stream,
                                  const char *config)
{
    const struct edit edits[] = {{"allow_direct", "false"},
                                 {"max_msgs_per_subject", "-1"},
                                 {"discard_new_per_subject", NULL}};
    return plan_edit(plan, plan_mirror_config(plan, config, stream->mirror), edits,
                     stream_is_kv(stream->origin) ? COUNT(edits) : 1);
}

/* The mirror as it was, with a note of where its origin belongs. */
static const char *mirror_config(struct plan_ctx *ctx, const struct plan_stream *stream,
                                 const struct plan_raws *raws)
{
    struct plan *plan = ctx->plan;
    const char *home = plan_home_placement(ctx, raws);
    const char *config = plan_mirror_config(plan, raws->copy, stream->origin);
    const struct edit here = {"placement",
                              JOIN(plan, "{\"cluster\":", plan_quote(plan, plan->to), "}")};
    if (plan_read_set(plan, config, here.name) == NULL) {
        config = plan_edit(plan, config, &here, 1);
    }
    return plan_edit_metadata(plan, config, PLAN_HOME, plan_quote(plan, home));
}

/* ---- the new stream ---- */

/* STREAM.CREATE of a mirror that may hold less than its origin: it has limits of its own. */
DEFINE_STEP_KIND(clone, STEP_SENDS, STEP_CHANGES_META, STEP_REVERSIBLE,
                 .traits = STEP_KEEPS_NAMES | STEP_COPIES_DATA);

static struct plan_step *add_clone(struct plan_ctx *ctx, const struct plan_stream *stream,
                                   const char *config, const char *title)
{
    struct plan *plan = ctx->plan;
    struct plan_step *step = plan_add_step_of(ctx, stream, DO_CLONE, "mirror", title);
    step->stream = stream->origin;
    step->expect = stream->mirror;
    step->subject = JOIN(plan, "$JS.API.STREAM.CREATE.", stream->origin);
    step->body = config;
    step->undo = "delete the stream; it is only a copy";
    step->undo_subject = JOIN(plan, "$JS.API.STREAM.DELETE.", stream->origin);
    return step;
}

/* The name of the origin's consumer if it has exactly one, without a filter; else NULL. */
static const char *sole_consumer(const struct plan_ctx *ctx, const struct plan_stream *stream)
{
    uint32_t origin = model_find_stream(ctx->model, stream->account, stream->origin);
    uint32_t at = origin != ROW_NONE ? ctx->model->streams[origin].first_consumer : ROW_NONE;
    const struct consumer_row *row = at != ROW_NONE ? &ctx->model->consumers[at] : NULL;
    if (row == NULL || row->next != ROW_NONE || row->raw == NULL) {
        return NULL;
    }
    size_t length = strlen(row->raw);
    return plan_is_set(row->raw, length, "filter_subject") ||
                   plan_is_set(row->raw, length, "filter_subjects")
               ? NULL
               : row->name;
}

static void add_copying(struct plan_ctx *ctx, const struct plan_stream *stream, const char *config)
{
    struct plan *plan = ctx->plan;
    struct plan_step *step = add_clone(ctx, stream, copying_config(plan, stream, config),
                                       JOIN(plan, "create ", stream->origin, " in ", plan->to,
                                            ", and copy ", stream->mirror, " into it"));
    uint64_t first = first_unconsumed(ctx, stream), next = plan_replicated_seq(ctx, stream) + 1;
    const char *consumer = stream->is_promoted ? sole_consumer(ctx, stream) : NULL;
    add_value(step, PLAN_CATCH_UP, "true");
    if (first > 0) {
        plan_add_number(plan, step, PLAN_FIRST_SEQ, first < next ? first : next);
    }
    if (first > 0 && consumer != NULL) {
        add_value(step, PLAN_SOLE_CONSUMER, plan_quote(plan, consumer));
    }
}

/* The pair with its roles reversed: the interim stream is the origin, and the new one its mirror. */
static struct plan_stream reversed(struct plan *plan, const struct plan_stream *stream)
{
    struct plan_stream pair = *stream;
    bool has_account = strcmp(stream->name, stream->origin) != 0;
    pair.origin = stream->mirror;
    pair.mirror = pair.heir = stream->origin;
    pair.name = has_account ? JOIN(plan, stream->account, "/", stream->mirror) : stream->mirror;
    pair.is_promoted = false;
    pair.unseen = (struct plan_unseen){0};
    return pair;
}

static void add_swap(struct plan_ctx *ctx, const struct plan_stream *stream,
                     const struct plan_raws *raws, const char *config)
{
    struct plan *plan = ctx->plan;
    const struct plan_stream pair = reversed(plan, stream);
    const char *interim = stream->is_promoted
                              ? raws->copy
                              : plan_promoted_config(ctx, stream, stream->subjects, raws);
    const struct plan_raws then = {.now = interim, .own = config, .copy = config};
    ctx->raws = &then;
    plan_add_swap(ctx, &pair);
    ctx->raws = NULL;
}

/* ---- consumers ---- */

/* CONSUMER.CREATE with the consumer's own deliver policy; then it is moved to its ack floor. */
DEFINE_STEP_KIND(adopt, STEP_SENDS, STEP_CHANGES_META, STEP_REVERSIBLE,
                 .traits = STEP_CREATES_CONSUMER | STEP_KEEPS_NAMES);

static struct plan_step *add_adoption(struct plan_ctx *ctx, const struct plan_stream *stream,
                                      const char *id, const char *title)
{
    struct plan_step *step = plan_add_step_of(ctx, stream, DO_ADOPT, id, title);
    const char *readers = plan_list_interim_readers(ctx, stream);
    step->stream = stream->origin;
    if (versions_all_from(ctx->model, ctx->from, 2, 14, 0) == TRI_YES) {
        add_value(step, PLAN_CAN_RESET, "true");
    }
    if (readers != NULL) {
        add_value(step, PLAN_READERS_OF, readers);
    }
    step->undo = "delete the consumer";
    return step;
}

struct plan_step *plan_add_adopted_consumer(struct plan_ctx *ctx, const struct plan_stream *stream,
                                            const char *name, const char *config, uint64_t done_seq)
{
    struct plan *plan = ctx->plan;
    uint64_t replicated = plan_replicated_seq(ctx, stream);
    struct plan_step *step = add_adoption(
        ctx, stream, "consumer",
        JOIN(plan, "create consumer ", name, " on ", stream->origin, ", at its ack floor"));
    step->id = JOIN(plan, step->id, ".", name);
    step->consumer = plan_keep(plan, name);
    step->subject = plan_consumer_subject(plan, stream->origin, name, config);
    step->body = JOIN(plan, "{\"stream_name\":", plan_quote(plan, stream->origin),
                      ",\"config\":", config, "}");
    step->undo_subject = JOIN(plan, "$JS.API.CONSUMER.DELETE.", stream->origin, ".", name);
    /* Later sequences are those of new messages now, which must be delivered. */
    plan_add_number(plan, step, "ack_seq", done_seq < replicated ? done_seq : replicated);
    return step;
}

/* STREAM.UPDATE with the settings that would have been in the way until now. */
DEFINE_STEP_KIND(configure, STEP_SENDS, STEP_CHANGES_META, STEP_IRREVERSIBLE,
                 .traits = STEP_KEEPS_NAMES);

static void add_configure(struct plan_ctx *ctx, const struct plan_stream *stream,
                          const char *config)
{
    struct plan *plan = ctx->plan;
    size_t length = strlen(config);
    const char *what = plan_is_set(config, length, "sealed")      ? "the seal"
                       : has_retention(stream, "interest")        ? "the interest retention"
                       : plan_is_set(config, length, "first_seq") ? "first_seq"
                                                                  : NULL;
    if (what != NULL) {
        struct plan_step *step =
            plan_add_step_of(ctx, stream, DO_CONFIGURE, "configure",
                             JOIN(plan, "restore ", what, " of ", stream->origin));
        step->stream = stream->origin;
        step->subject = JOIN(plan, "$JS.API.STREAM.UPDATE.", stream->origin);
        step->body = config;
    }
}

/* ---- all streams ---- */

/* From here on the old region plays no part: guards, the keeper and the steps know that by this value. */
static void mark_steps(struct plan *plan, uint32_t first, const struct plan_stream *stream)
{
    for (uint32_t i = first; i < plan->step_count; i++) {
        add_value(&plan->steps[i], PLAN_INTERIM, plan_quote(plan, stream->mirror));
    }
}

static void add_renaming(struct plan_ctx *ctx, const struct plan_stream *stream)
{
    struct plan *plan = ctx->plan;
    const struct plan_raws raws = plan_raws_of(ctx, stream);
    const struct plan_stream pair = reversed(plan, stream);
    const char *config = final_config(ctx, stream, &raws);
    const char *open = open_config(plan, stream, config);
    add_copying(ctx, stream, open);
    add_swap(ctx, stream, &raws, open);
    plan_add_consumers_of(ctx, stream);
    (void)add_adoption(ctx, stream, "consumers",
                       JOIN(plan, "move consumers that were meanwhile created on ", stream->mirror,
                            " to ", stream->origin));
    if (!plan_is_set(config, strlen(config), "sealed")) {
        plan_add_check(ctx, &pair);
    }
    add_configure(ctx, stream, config);
}

/* The interim stream has nothing that the new one lacks. */
static void add_mirroring(struct plan_ctx *ctx, const struct plan_stream *stream)
{
    struct plan *plan = ctx->plan;
    const struct plan_raws raws = plan_raws_of(ctx, stream);
    const struct plan_stream pair = reversed(plan, stream);
    plan_add_removal(ctx, &pair, NULL, plan_list_interim_readers(ctx, stream));
    (void)add_clone(ctx, &pair, mirror_config(ctx, stream, &raws),
                    JOIN(plan, "recreate ", stream->mirror, " as a mirror of ", stream->origin));
    plan_add_interim_readers(ctx, stream);
}

/*
 * A KV watcher ends for good if it reconnects while no stream has the name, so each delete is followed
 * by its create at once. Among streams of one rank, buckets come first: their reads fail until they have
 * their names.
 */
static void add_renamings(struct plan_ctx *ctx, uint32_t begin, uint32_t end, bool are_kv)
{
    struct plan *plan = ctx->plan;
    for (uint32_t i = begin; i < end; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        if (plan_reclaims(stream) && stream_is_kv(stream->origin) == are_kv) {
            add_erase(ctx, stream);
            uint32_t first = plan->step_count;
            add_renaming(ctx, stream);
            mark_steps(plan, first, stream);
        }
    }
}

void plan_add_reclaims(struct plan_ctx *ctx)
{
    struct plan *plan = ctx->plan;
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        if (plan_reclaims(&plan->streams[i])) {
            add_hold(ctx, &plan->streams[i]);
        }
    }
    for (uint32_t begin = 0, end = 0; begin < plan->stream_count; begin = end) {
        while (end < plan->stream_count && plan->streams[end].rank == plan->streams[begin].rank) {
            end++;
        }
        add_renamings(ctx, begin, end, true);
        add_renamings(ctx, begin, end, false);
    }
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        uint32_t first = plan->step_count;
        if (plan_reclaims(&plan->streams[i])) {
            add_mirroring(ctx, &plan->streams[i]);
            mark_steps(plan, first, &plan->streams[i]);
        }
    }
}

/* ---- after the return ---- */

void plan_add_recovery(struct plan_ctx *ctx, const struct plan_stream *stream)
{
    struct plan *plan = ctx->plan;
    const char *config = NULL;
    const char *tail = plan_tail_mirror(ctx, stream, &config);
    uint64_t after_seq = 0;
    if (tail == NULL || !tail_mirror_is_held(json_span_text(config), &after_seq)) {
        return;
    }
    struct plan_step *step = plan_add_step_of(
        ctx, stream, DO_COPY, "copy",
        JOIN(plan, "copy to ", stream->origin,
             " the messages that only its tail mirror has, then purge the tail mirror"));
    step->stream = tail;
    step->expect = stream->origin;
    plan_add_number(plan, step, PLAN_HEIR_SEQ, after_seq);
    add_value(step, "home", plan_quote(plan, plan->from));
    add_value(step, PLAN_TAIL, plan_quote(plan, tail));
}

/* ---- the verb ---- */

static void select_streams(struct plan_ctx *ctx)
{
    struct plan *plan = ctx->plan;
    plan_take_streams(ctx);
    const struct plan_stream *stopped = NULL;
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        if (plan->streams[i].naming.obstacle == NULL) {
            return;
        }
        stopped = stopped != NULL ? stopped : &plan->streams[i];
    }
    if (plan->lack == NULL && stopped != NULL) {
        plan->lack =
            JOIN(plan, stopped->name, " cannot get its name back: ", stopped->naming.obstacle);
    }
}

const struct verb verb_reclaim = {
    .traits = VERB_NEEDS_DEATH | VERB_PROMOTES | VERB_LOSES_MESSAGES | VERB_RECREATES_CONSUMERS |
              VERB_TAKES_STREAM_CONFIG | VERB_RECLAIMS,
    .select = select_streams,
    .add_steps = plan_add_failover,
    .help = "give promoted streams their original names; deletes the origins",
    .when_done = "when the old region is back, run `farshore plan failback`",
    .form_help = "form: give promoted streams their original names",
    .button = "Reclaim",
    .undo = "not possible after an origin is deleted",
};
