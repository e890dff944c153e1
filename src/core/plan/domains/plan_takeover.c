/*
 * plan_takeover.c - the steps of failover, promote and consumers across JetStream domains.
 *
 * Why:   a dead domain cannot be changed, and need not be: its names and subjects are its own.
 * How:   a mirror stops mirroring, and gets a subject that no client uses. It then gets the origin's
 *        consumers and subjects. To keep the name of an origin whose mirror
 *        has another one, that mirror is first copied inside the standby.
 * Rules: all steps are built from the stream's move record (core/formats/move.h), and each checks its own
 *        goal. So a plan that continues an earlier run has the same steps.
 * See:   docs/variants/domains.md "Failover"; tests/unit/core/plan/domains/test_plan_takeover.c
 */
#include "core/plan/limits/plan_space.h"
#include "core/plan/moves/plan_unfinished.h"
#include "core/plan/moves/plan_unpaired.h"
#include "core/plan/promotion/plan_schedules.h"
#include "farshore/base/array.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/promoted.h"
#include "farshore/core/formats/stream_limits.h"
#include "farshore/core/util/wide.h"

/* The step acts on the stream that gets the writes, and verifies it. */
static void send_to_successor(struct plan *plan, struct plan_step *step,
                              const struct plan_stream *stream, const char *api, const char *body)
{
    step_sends(plan, step, api, stream->successor, body);
    step->expect = stream->successor;
}

/* ---- the record ---- */

void takeover_record(struct plan_ctx *ctx, struct plan_stream *stream)
{
    const struct model *model = ctx->model;
    uint32_t origin = plan_origin_row(model, stream), mirror = plan_mirror_row(model, stream);
    uint64_t replicated = plan_replicated_seq(ctx, stream);
    const char *config = plan_raws_of(ctx, stream).own;
    struct strbuf text;
    struct json_out out = plan_begin_record(ctx, stream, MOVE_TAKEOVER, &text);
    json_text(&out, "successor", stream->successor);
    json_uint(&out, "replicated_seq", replicated);
    json_bool(&out, "was_caught_up",
              origin != ROW_NONE && stream->unseen.outdated_ns == 0 &&
                  model->streams[origin].last_seq > 0 &&
                  model->streams[origin].last_seq <= replicated);
    json_bool(&out, "keeps_jobs", plan_keeps_finished_jobs(model, stream));
    if (stream->retention != NULL && !text_equal(stream->retention, "limits")) {
        json_uint(&out, "open_seq", plan_first_copied(ctx, stream, config));
    }
    if (stream->naming.is_copied) {
        json_uint(&out, "first_seq", plan_first_copied(ctx, stream, config));
        json_int(&out, "replicas", stream->naming.replicas);
        /* The copy that an interrupted run has left reads the mirror too. */
        int64_t copies =
            plan_find_row(model, stream->mirror_region, stream->account, stream->origin) != ROW_NONE
                ? 1
                : 0;
        json_bool(&out, "has_readers",
                  mirror != ROW_NONE && model->streams[mirror].consumers > copies);
    }
    JSON_ADD(&out, JSON_RAW(PLAN_COPIES, stream->naming.copies));
    plan_put_consumers(ctx, stream, &out);
    plan_end_record(ctx->plan, stream, &out);
    /* No run has recorded a promotion that an application made, so the rest of it is still to do. */
    stream->naming.is_unopened =
        stream->naming.is_unopened ||
        (stream->is_promoted && mirror != ROW_NONE && model->streams[mirror].pair.origin == NULL);
}

void takeover_recall(struct plan_stream *stream)
{
    struct plan_naming *naming = &stream->naming;
    naming->has_name = json_is_text(json_span_text(stream->record), "successor", stream->origin);
    naming->is_copied = naming->has_name && !text_equal(stream->origin, stream->mirror);
    naming->emptied = json_is_true(json_span_text(stream->record), "is_empty") ? EMPTY_BY_RECORD
                                                                               : EMPTY_NOT_CHOSEN;
    naming->replicas = wide_clamp(wide_signed(plan_recorded(stream, "replicas")), 1, 5);
    naming->is_unopened = true;
    plan_recall_gap(stream);
    stream->successor = naming->has_name ? stream->origin : stream->mirror;
}

/* ---- the copy under the origin's name ---- */

/* Without consumers, retention by interest would drop all that the stream copies. */
static const char *copy_config(struct plan *plan, const struct plan_stream *stream,
                               const struct plan_raws *raws)
{
    const char *replicas = plan_print(plan, (uint64_t)stream->naming.replicas);
    const char *config =
        EDITED(plan, raws->own, {"placement", plan_read_set(plan, raws->copy, "placement")},
               {"num_replicas", replicas},
               EDIT_IF(text_equal(stream->retention, "interest"), "retention", "\"limits\""));
    return plan_mirror_config(plan, config, stream->mirror);
}

/* The configs of the origin, and of the mirror that is promoted. */
static struct plan_raws raws_of(struct plan_ctx *ctx, const struct plan_stream *stream)
{
    struct plan_raws raws = plan_raws_of(ctx, stream);
    raws.copy = stream->naming.is_copied ? copy_config(ctx->plan, stream, &raws) : raws.copy;
    return raws;
}

static void add_copy(struct plan_ctx *ctx, const struct plan_stream *stream, const char *config)
{
    struct plan *plan = ctx->plan;
    struct plan_step *step = STEP_OF(ctx, stream, DO_CLONE, "rename", "create ", stream->origin,
                                     " in ", plan->to, ", and copy ", stream->mirror, " into it");
    step_sends(plan, step, JS_STREAM_CREATE, stream->successor, config);
    step_undoes(plan, step, "delete the stream; it is only a copy", JS_STREAM_DELETE, NULL);
    step->expect = stream->mirror;
    step_add_bool(plan, step, PLAN_CATCH_UP, true);
    step_add_number(plan, step, PLAN_FIRST_SEQ, plan_recorded(stream, "first_seq"));
    plan_mark_lifting(plan, stream, step);
}

/* ---- the end of the mirroring ---- */

void plan_mark_promotion(struct plan *plan, struct plan_step *step,
                         const struct plan_stream *stream)
{
    if (plan_spans_domains(stream)) {
        step_add_text(plan, step, PLAN_PROMOTED_FROM, stream->origin_region);
        step_add_text(plan, step, PLAN_PROMOTED_ORIGIN, stream->origin);
    }
}

static void mark_promotion(struct plan *plan, struct plan_step *step,
                           const struct plan_stream *stream)
{
    plan_mark_promotion(plan, step, stream);
    step_add_number(plan, step, PROMOTED_AT_LEAST, plan_recorded(stream, "replicated_seq"));
}

/* STREAM.UPDATE of a mirror that removes `mirror`, and sets a subject that no client uses. */
DEFINE_STEP_KIND(unmirror, STEP_SENDS, STEP_CHANGES_META, STEP_IRREVERSIBLE,
                 .traits = STEP_COMMITS_PROMOTION);

void takeover_add_unmirror(struct plan_ctx *ctx, const struct plan_stream *stream,
                           const char *config)
{
    struct plan *plan = ctx->plan;
    const char *parked = ONE_SUBJECT(plan, PLAN_RESTORED, stream->successor, ".>");
    struct plan_step *step =
        STEP_OF(ctx, stream, DO_UNMIRROR, "unmirror", "end the mirroring of ", stream->successor,
                " in ", stream->mirror_region, "; it accepts no writes yet");
    send_to_successor(
        plan, step, stream, JS_STREAM_UPDATE,
        EDITED(plan, config, {"mirror", NULL}, {"subjects", parked}, {"mirror_direct", "false"}));
    mark_promotion(plan, step, stream);
    step_add_json(plan, step, PROMOTED_SUBJECTS, stream->subjects);
}

/* ---- consumers ---- */

/* A queue's first sequence is sampled more often than its ack floors, and nothing before it is open. */
static uint64_t floor_of(struct json_span row, uint64_t open)
{
    uint64_t floor = json_u64(row, "ack_seq");
    return open > floor + 1 ? open - 1 : floor;
}

/* STREAM.PURGE of the jobs that a consumer had finished, which a work queue's mirror keeps. */
DEFINE_STEP_KIND(purge, STEP_SENDS, STEP_CHANGES_META, STEP_IRREVERSIBLE, .traits = 0);

static void add_purge(struct plan_ctx *ctx, const struct plan_stream *stream, struct json_span row,
                      uint64_t floor, const char *filter, uint64_t index)
{
    struct plan *plan = ctx->plan;
    const char *name = plan_read_name(plan, row, "name");
    struct plan_step *step = STEP_OF(ctx, stream, DO_PURGE, "purge", "purge the jobs that ", name,
                                     " had finished from ", stream->successor);
    step_extend_id(plan, step, index > 0 ? JOIN(plan, name, ".", plan_print(plan, index)) : name);
    send_to_successor(plan, step, stream, JS_STREAM_PURGE,
                      PLAN_JSON(plan, JSON_RAW("filter", filter), JSON_RAW("seq", "{seq}")));
    step_add_number(plan, step, "seq", floor + 1);
}

static void add_purges(struct plan_ctx *ctx, const struct plan_stream *stream, struct json_span row,
                       uint64_t floor)
{
    struct plan *plan = ctx->plan;
    uint64_t count = 0;
    for (struct json_list filters = json_list(row, "config.filter_subjects");
         json_list_string(&filters);) {
        add_purge(ctx, stream, row, floor, plan_keep_json(plan, filters.item), count++);
    }
    if (count == 0) {
        const char *filter =
            plan_read_set(plan, plan_read_object(plan, row, "config"), "filter_subject");
        add_purge(ctx, stream, row, floor, filter != NULL ? filter : "\">\"", 0);
    }
}

void takeover_add_interest(struct plan_ctx *ctx, const struct plan_stream *stream)
{
    struct plan_step *step = STEP_OF(ctx, stream, DO_INTEREST, "interest", "give ",
                                     stream->successor, " its retention by interest");
    send_to_successor(ctx->plan, step, stream, JS_STREAM_UPDATE, "{\"retention\":\"interest\"}");
    step->undo = "set the retention to limits; acknowledged messages stay deleted";
}

/* A consumer that starts after these messages would never acknowledge them, so they would stay. */
static void add_purge_of_read(struct plan_ctx *ctx, const struct plan_stream *stream,
                              const char *config)
{
    uint64_t open = plan_recorded(stream, "open_seq");
    if (open > 1 && !stream_config_of_text(config).deny_purge) {
        struct plan_step *step = STEP_OF(
            ctx, stream, DO_PURGE, "purge",
            "purge the messages that every consumer had acknowledged from ", stream->successor);
        send_to_successor(ctx->plan, step, stream, JS_STREAM_PURGE,
                          "{\"filter\":\">\",\"seq\":{seq}}");
        step_add_number(ctx->plan, step, "seq", open);
    }
}

/*
 * Consumers that start at a time are created before the gap. Purging its markers can leave a block
 * without a time at the stream's end, and until the next write the server then finds no message by time.
 */
static void add_adoptions(struct plan_ctx *ctx, const struct plan_stream *stream,
                          const struct plan_raws *raws, bool is_before_gap)
{
    struct plan *plan = ctx->plan;
    bool is_queue = stream_config_of_text(raws->copy).is_queue;
    uint64_t open = plan_recorded(stream, "open_seq");
    const char *readers = plan_list_recorded_readers(plan, stream, "mirror_consumers");
    for (struct json_list rows = json_list(json_span_text(stream->record), "consumers");
         json_list_object(&rows);) {
        if (json_is_text(rows.item, "config.deliver_policy", "by_start_time") == is_before_gap) {
            struct plan_step *step =
                plan_add_adoption(ctx, stream, stream->successor, readers, rows.item,
                                  is_queue ? 0 : floor_of(rows.item, open));
            step_add_text(plan, step, PLAN_INTERIM, stream->successor);
        }
    }
}

/* A work queue's consumers must deliver all, so its finished jobs are purged instead of skipped. */
static void add_consumers(struct plan_ctx *ctx, const struct plan_stream *stream,
                          const struct plan_raws *raws)
{
    bool is_queue = stream_config_of_text(raws->copy).is_queue;
    struct json_span record = json_span_text(stream->record);
    uint64_t open = plan_recorded(stream, "open_seq");
    bool purges = is_queue && !json_is_true(record, "keeps_jobs");
    /* Consumer steps run side by side only if no other step is between them. */
    for (struct json_list rows = json_list(record, "consumers");
         purges && json_list_object(&rows);) {
        add_purges(ctx, stream, rows.item, floor_of(rows.item, open));
    }
    add_adoptions(ctx, stream, raws, false);
    if (text_equal(stream->retention, "interest") &&
        stream_config_of_text(raws->copy).retention == RETENTION_LIMITS) {
        add_purge_of_read(ctx, stream, raws->copy);
        takeover_add_interest(ctx, stream);
    }
}

/* ---- one stream ---- */

/*
 * The origin's config, as far as it means the same in another domain. A placement names servers of one
 * domain, and changing it moves the stream, so the mirror's stays or is dropped. The primary's mirror was
 * made from the owner's config, whereas the standby's stream may have had to do with fewer replicas.
 */
static const char *owners_config(struct plan_ctx *ctx, const struct plan_stream *stream,
                                 const struct plan_raws *raws)
{
    struct plan *plan = ctx->plan;
    uint32_t region = model_find_region(ctx->model, stream->mirror_region);
    bool is_home = region != ROW_NONE && ctx->model->regions[region].role == ROLE_PRIMARY;
    int64_t replicas = plan_read_number(raws->own, "num_replicas");
    int64_t mirrors = plan_read_number(raws->copy, "num_replicas");
    char number[NUMBER_TEXT_BYTES];
    int64_t fitting = replicas > plan_count_servers(ctx->model, region) ? mirrors : replicas;
    number_print_i64(number, is_home ? wide_later(replicas, mirrors) : fitting);
    bool is_placed = is_home || plan_sets(raws->own, "placement");
    const struct edit edits[] = {
        {"subjects", stream->subjects},
        {"num_replicas", number},
        {"placement", is_placed ? plan_read_set(plan, raws->copy, "placement") : NULL},
        {"sources", NULL}};
    struct strbuf text;
    strbuf_init(&text, plan->alloc);
    const char *config = plan_edit(plan, raws->own, edits, ARRAY_COUNT(edits));
    plan->has_failed =
        promoted_strip(json_span_text(config), &text, NULL) != ST_OK || plan->has_failed;
    return plan_edit_mark(plan, plan_keep_end(plan, &text), NULL);
}

/* No later step recreates a stream that is promoted under its origin's name. */
static const char *with_settings(struct plan *plan, const char *config, const char *origin)
{
    struct strbuf text;
    strbuf_init(&text, plan->alloc);
    if (plan_renew_settings(config, strlen(config), origin, strlen(origin), &text, NULL) != ST_OK) {
        strbuf_destroy(&text);
        return config;
    }
    return plan_keep_end(plan, &text);
}

/* A client that replaces a renamed object's old name purges its chunks, so this cannot wait for the cleanup. */
static void add_purge_of_names(struct plan_ctx *ctx, const struct plan_stream *stream)
{
    if (stream_is_bucket(stream->origin) && !stream_is_kv(stream->origin) &&
        text_equal(stream->successor, stream->origin)) {
        struct plan_step *step =
            STEP_OF(ctx, stream, DO_PRUNE, "renamed",
                    "purge the old names of renamed objects from ", stream->origin);
        step->stream = stream->origin;
        step->expect = stream->mirror;
        step_add_flag(ctx->plan, step, "only_names", true);
    }
}

void takeover_add_opening(struct plan_ctx *ctx, const struct plan_stream *stream,
                          const struct plan_raws *raws)
{
    struct plan *plan = ctx->plan;
    add_purge_of_names(ctx, stream);
    struct plan_step *step =
        STEP_OF(ctx, stream, DO_PROMOTE, "promote", "promote ", stream->successor, " in ",
                stream->mirror_region, ": give it the subjects of ", stream->origin, " in ",
                stream->origin_region);
    struct plan_raws settled = *raws;
    if (text_equal(stream->successor, stream->origin) && raws->own != NULL) {
        settled.copy = with_settings(plan, raws->copy, raws->own);
    }
    const char *config = plan_promoted_config(ctx, stream, stream->subjects, &settled);
    struct json_span readers = plan_find_mark(json_span_text(config));
    send_to_successor(plan, step, stream, JS_STREAM_UPDATE, plan_edit_mark(plan, config, NULL));
    mark_promotion(plan, step, stream);
    step_add_json(plan, step, PROMOTED_READERS, plan_keep_json(plan, readers));
    if (text_equal(stream->successor, stream->origin)) {
        step_add_json(plan, step, PROMOTED_FALLBACK, step->body);
        step->body = owners_config(ctx, stream, raws);
    }
}

/* The origin's consumers are created before the promotion, so the stream needs their limits earlier. */
static const char *with_consumer_limits(struct plan *plan, const struct plan_stream *stream,
                                        const struct plan_raws *raws)
{
    const struct edit edit = {"consumer_limits", plan_read_set(plan, raws->own, "consumer_limits")};
    bool differs = !text_equal(edit.value, plan_read_set(plan, raws->copy, edit.name));
    return differs && text_equal(stream->mirror, stream->origin)
               ? plan_edit(plan, raws->copy, &edit, 1)
               : raws->copy;
}

static bool has_mirror(const struct plan_stream *stream)
{
    return plan_takes_over(stream) && stream->naming.emptied == EMPTY_NOT_CHOSEN;
}

static void add_takeover(struct plan_ctx *ctx, const struct plan_stream *stream)
{
    enum plan_verb verb = ctx->plan->verb;
    const struct plan_raws raws = raws_of(ctx, stream);
    bool has_consumers = verb_has(verb, VERB_RECREATES_CONSUMERS);
    bool promotes = verb_has(verb, VERB_PROMOTES);
    bool opens = promotes && (!stream->is_promoted || stream->naming.is_unopened);
    bool is_open = promoted_is_open(json_span_text(raws.copy));
    if (opens && is_open) { /* an application was first; the purges need the step's record */
        takeover_add_opening(ctx, stream, &raws);
    }
    if (promotes && !stream->is_promoted) {
        plan_add_schedule_check(ctx, stream);
    }
    if (promotes && !stream->is_promoted && stream->naming.is_copied) {
        add_copy(ctx, stream, raws.copy);
    }
    if (promotes && !stream->is_promoted && has_consumers) {
        takeover_add_unmirror(ctx, stream, with_consumer_limits(ctx->plan, stream, &raws));
    }
    if (has_consumers) {
        add_adoptions(ctx, stream, &raws, true);
    }
    if (opens && !is_open) {
        plan_add_fill(ctx, stream, &raws);
    }
    if (has_consumers) {
        add_consumers(ctx, stream, &raws);
    }
    if (opens && !is_open) {
        /* The subjects come last, so that no consumer's floor or purge can reach a new message. A
         * run that dies earlier leaves a stream without writes, which the move's record lets any
         * plan finish. */
        takeover_add_opening(ctx, stream, &raws);
    }
}

/* What no application waits for. */
static void add_cleanup(struct plan_ctx *ctx, const struct plan_stream *stream)
{
    struct plan *plan = ctx->plan;
    if (stream->naming.has_name && (!stream->is_promoted || stream->naming.is_unopened)) {
        plan_add_prune(ctx, stream, "chunks");
    }
    if (stream->naming.is_copied && !json_is_true(json_span_text(stream->record), "has_readers")) {
        struct plan_step *step =
            STEP_OF(ctx, stream, DO_DELETE_MIRROR, "drop-mirror", "delete the mirror ",
                    stream->mirror, ", which ", stream->origin, " has replaced");
        step_sends(plan, step, JS_STREAM_DELETE, stream->mirror, NULL);
        step->expect = stream->origin;
        step->undo = "not needed: the promoted stream has its messages";
    }
}

/* ---- the verbs ---- */

static void add_watchdog(struct plan_ctx *ctx)
{
    struct plan *plan = ctx->plan;
    struct plan_step *step = STEP_IN(ctx, plan->to, DO_KEEP, "watchdog",
                                     "start the fence watchdog: it fences the replaced streams of ",
                                     plan->from, " whenever they have their subjects");
    step->undo =
        "the watchdog exits when those streams are mirrors, or with `farshore keep --stop`";
}

/* The watchdog needs the stream that has the writes, which a failover's journal would name. */
void takeover_add_fences(struct plan_ctx *ctx)
{
    struct plan *plan = ctx->plan;
    uint32_t before = plan->step_count;
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        if (plan_needs_fence(plan, stream)) {
            step_add_text(plan, plan_add_fence(ctx, stream, false), PLAN_WRITER, stream->mirror);
        }
    }
    if (plan->step_count > before) {
        add_watchdog(ctx);
    }
    plan_add_drops(ctx);
}

/* The watchdog starts before the cutover, which may wait for an approval or fail. */
void takeover_add_steps(struct plan_ctx *ctx)
{
    struct plan *plan = ctx->plan;
    bool is_failover = plan->verb == VERB_FAILOVER;
    if (is_failover) {
        plan_add_custom(ctx, CUSTOM_BEFORE_FENCE);
        plan_add_kube_steps(ctx, STEP_BEFORE_STREAMS);
    }
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        if (has_mirror(&plan->streams[i])) {
            add_takeover(ctx, &plan->streams[i]);
        }
    }
    if (verb_has(plan->verb, VERB_PROMOTES)) {
        plan_add_checks(ctx);
        plan_add_emptied(ctx);
        add_watchdog(ctx);
    }
    if (is_failover) {
        plan_add_cutover(ctx);
    }
    if (verb_has(plan->verb, VERB_PROMOTES)) {
        plan_add_schedule_starts(ctx);
    }
    if (is_failover) {
        for (uint32_t i = 0; i < plan->stream_count; i++) {
            if (has_mirror(&plan->streams[i])) {
                add_cleanup(ctx, &plan->streams[i]);
            }
        }
        plan_add_after_emptied(ctx);
    }
}
