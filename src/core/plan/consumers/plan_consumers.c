/*
 * plan_consumers.c - steps that recreate consumers on the stream that replaces their origin.
 *
 * consumer_fit() decides which consumers are created, and how their configs change. This file adds
 * their start positions, and the steps that make their clients pull again.
 *
 * See:   core/plan/consumers/consumer_fit.h; tests/unit/core/plan/consumers/test_consumer_set.c
 */
#include <string.h>

#include "consumer_repeats.h"
#include "core/plan/limits/plan_space.h"
#include "core/plan/names/plan_holes.h"
#include "core/plan/plan_impl.h"
#include "core/views/saved_config.h"
#include "farshore/base/duration.h"
#include "farshore/core/formats/bucket_watch.h"
#include "farshore/core/formats/canary.h"
#include "farshore/core/formats/closed_mirror.h"
#include "farshore/core/formats/ephemeral.h"
#include "farshore/core/formats/stream_limits.h"
#include "farshore/core/plan/preset.h"
#include "farshore/core/util/wide.h"

/* In a move record: the servers restore any consumer at its position, as they do from 2.15 on. */
#define RESTORES_ALL "restores_all"

const char *plan_consumer_body(struct plan *plan, const char *target, const char *config)
{
    return PLAN_JSON(plan, JSON_TEXT("stream_name", target), JSON_RAW("config", config),
                     JSON_TEXT("action", "create"));
}

/* A create request with the consumer's own config, but starting at the named value start_seq. */
static const char *resuming_body(struct plan *plan, const char *target, const char *raw)
{
    const char *config = EDITED(plan, raw, {"opt_start_time", NULL}, {"opt_start_seq", NULL},
                                {"deliver_policy", "\"by_start_sequence\""});
    return plan_consumer_body(plan, target,
                              plan_with_placeholder(plan, config, "opt_start_seq", "start_seq"));
}

static const char *deliver_all_body(struct plan *plan, const char *target, const char *raw)
{
    const char *config = EDITED(plan, raw, {"deliver_policy", "\"all\""}, {"opt_start_seq", NULL},
                                {"opt_start_time", NULL});
    return plan_consumer_body(plan, target, config);
}

/* CONSUMER.CREATE, starting after the last message that the old consumer acknowledged. */
DEFINE_STEP_KIND(consumer, STEP_SENDS, STEP_CHANGES_META, STEP_REVERSIBLE,
                 .traits = STEP_CREATES_CONSUMER);

struct plan_step *plan_add_consumer(struct plan_ctx *ctx, const struct plan_stream *stream,
                                    const char *target, const char *name, const char *raw)
{
    struct plan *plan = ctx->plan;
    struct plan_step *step = STEP_OF(ctx, stream, DO_CONSUMER, "consumer", "create consumer ", name,
                                     " on ", target, ", starting after its ack floor");
    step_creates_consumer(plan, step, target, name, raw);
    step->body = resuming_body(plan, target, raw);
    step->expect = step->consumer;
    return step;
}

/* A config lacks the name if the server has chosen it. */
static const char *add_grace(struct plan *plan, const struct consumer_set *set, const char *name,
                             const char *config)
{
    uint64_t grace_ns = (uint64_t)consumer_limit(&set->target, CONSUMER_SHORT_GRACE);
    if (!ephemeral_is_recreated(json_span_text(config))) {
        const char *own = plan_print(plan, json_u64(json_span_text(config), "inactive_threshold"));
        config = plan_edit_metadata(plan, config, EPHEMERAL_NOTE, plan_quote(plan, own));
    }
    return EDITED(plan, config, {"name", plan_quote(plan, name)},
                  {"inactive_threshold", plan_print(plan, grace_ns)});
}

const char *plan_adapt_consumer(struct plan *plan, const struct consumer_set *set,
                                const struct consumer_fit *row)
{
    struct consumer_edits changes;
    consumer_adapt(&set->target, row, &changes);
    const char *config = changes.count > 0
                             ? plan_edit(plan, row->config, changes.edits, changes.count)
                             : row->config;
    return row->is_ephemeral ? add_grace(plan, set, row->name, config) : config;
}

/* A title suffix such as "; changed to fit: num_replicas 1", or "" if the config is unchanged. */
static const char *describe_adapted(struct plan *plan, const struct consumer_set *set,
                                    const struct consumer_fit *row)
{
    struct consumer_edits changes;
    const char *text = "";
    consumer_adapt(&set->target, row, &changes);
    for (size_t i = 0; i < changes.count; i++) {
        text = JOIN(plan, text, i == 0 ? "; changed to fit: " : ", ", changes.edits[i].name, " ",
                    changes.edits[i].value);
    }
    if (row->is_ephemeral) {
        char grace[DURATION_TEXT_BYTES];
        (void)duration_print_age(grace, consumer_limit(&set->target, CONSUMER_SHORT_GRACE));
        text = JOIN(plan, text, "; it is ephemeral, and waits ", grace, " for its client");
    }
    return text;
}

void plan_title_adapted(struct plan *plan, const struct consumer_set *set,
                        const struct consumer_fit *row, struct plan_step *step)
{
    step->title = JOIN(plan, step->title, describe_adapted(plan, set, row));
}

static bool has_policy(const char *config, const char *policy)
{
    return json_is_text(json_span_text(config), "deliver_policy", policy);
}

/*
 * A create request for a consumer whose ack floor is unknown. It keeps its deliver policy if that
 * is safe, else gets "all": "new" and "last" would skip unprocessed messages, and a start sequence
 * is meaningless in a renumbered stream.
 */
static const char *redelivering_body(struct plan *plan, const struct plan_stream *stream,
                                     const char *config)
{
    bool is_renumbered = strcmp(stream->successor, stream->mirror) != 0;
    bool is_kept = has_policy(config, "all") || has_policy(config, "by_start_time") ||
                   (has_policy(config, "by_start_sequence") && !is_renumbered);
    return (is_kept ? plan_consumer_body : deliver_all_body)(plan, stream->successor, config);
}

/* Set the start position, capped at the mirror's last sequence: new messages reuse the higher
 * sequences, and must be delivered. done_seq UINT64_MAX skips everything that the mirror has. */
static void add_position(struct plan_ctx *ctx, const struct plan_stream *stream,
                         const struct consumer_target *target, uint64_t done_seq,
                         struct plan_step *step)
{
    uint64_t after_seq = done_seq < target->last_seq ? done_seq : target->last_seq;
    bool is_renumbered = strcmp(stream->successor, stream->mirror) != 0 ||
                         stream_config_of_text(target->mirror_config).has_sources;
    step_add_number(ctx->plan, step, "ack_seq", done_seq == UINT64_MAX ? after_seq : done_seq);
    if (!is_renumbered) {
        step_add_number(ctx->plan, step, "start_seq", after_seq + 1);
    }
}

static uint64_t done_seq_of(const struct plan *plan, const struct consumer_fit *row)
{
    return row->has_position ? row->done_seq : plan->floors == FLOORS_SKIP ? UINT64_MAX : 0;
}

/* Did the mirror have a consumer of that name at work while the origin was up? That one is its own. */
static bool has_reader(const struct plan_ctx *ctx, const struct plan_stream *stream,
                       const struct consumer_set *set, const char *name)
{
    const struct model *model = ctx->model;
    uint32_t mirror = stream->is_promoted ? ROW_NONE : plan_mirror_row(model, stream);
    uint32_t at = mirror != ROW_NONE ? model->streams[mirror].first_consumer : ROW_NONE;
    while (at != ROW_NONE && strcmp(model->consumers[at].name, name) != 0) {
        at = model->consumers[at].next;
    }
    return at != ROW_NONE && model->consumers[at].ack_seq > 0 &&
           model->consumers[at].created_ns < model_at_ns(model) - set->age_ns;
}

static void add_lost_consumer(struct plan_ctx *ctx, const struct plan_stream *stream,
                              const struct consumer_set *set, const struct consumer_fit *row)
{
    struct plan *plan = ctx->plan;
    const char *config = plan_adapt_consumer(plan, set, row);
    bool is_skipping = plan->floors == FLOORS_SKIP;
    struct plan_step *step = plan_add_consumer(ctx, stream, stream->successor, row->name, config);
    bool starts_over = consumer_has(row, CONSUMER_STARTS_OVER);
    step_add_flag(plan, step, "has_reader", has_reader(ctx, stream, set, row->name));
    add_position(ctx, stream, &set->target, done_seq_of(plan, row), step);
    if (starts_over || !row->has_position) {
        step->title =
            JOIN(plan, "create consumer ", row->name, " on ", stream->successor,
                 is_skipping && !starts_over ? "; it skips every message from before the failover"
                                             : "; it gets every retained message again");
    }
    if (starts_over) {
        step->body = deliver_all_body(plan, stream->successor, config);
    } else if (!row->has_position) {
        step_add_text(plan, step, PLAN_FLOOR, name_of(&names_plan_floors, plan->floors));
        step->body = is_skipping ? step->body : redelivering_body(plan, stream, config);
    }
    plan_title_adapted(plan, set, row, step);
}

static struct consumer_pair pair_of(const struct plan_stream *stream)
{
    return (struct consumer_pair){.account = stream->account,
                                  .origin = stream->origin,
                                  .mirror = stream->mirror,
                                  .origin_region = stream->origin_region,
                                  .mirror_region = stream->mirror_region,
                                  .mirror_config = stream->read_config,
                                  .is_promoted = stream->is_promoted,
                                  .keeps_name = plan_naming_recreates(&stream->naming),
                                  .is_adopted = plan_spans_domains(stream),
                                  .is_empty = stream->naming.emptied != EMPTY_NOT_CHOSEN};
}

void plan_fit_consumers(const struct model *model, const struct plan_stream *stream,
                        const struct fs_alloc *alloc, struct consumer_set *out)
{
    const struct consumer_pair pair = pair_of(stream);
    consumer_set_begin(out, model, &pair, alloc);
    out->target.account_consumers = stream->naming.account_consumers;
    out->target.ttl_s = stream->naming.ttl_s;
    if (stream->unseen.consumers != NULL) {
        consumer_set_add_listed(out, stream->unseen.consumers, stream->unseen.created);
    } else if (!stream->unseen.is_unseen && !stream->omits_consumers) {
        consumer_set_add_sampled(out);
    }
    consumer_set_fit(out);
}

bool plan_keeps_finished_jobs(const struct model *model, const struct plan_stream *stream)
{
    AUTO(consumer_set_end) struct consumer_set set = {0};
    const struct consumer_pair pair = pair_of(stream);
    consumer_set_begin(&set, model, &pair, model->alloc);
    return consumer_keeps_jobs(&set.target);
}

/* The time of an outage is known to about a second, so the age is rounded up. */
static void note_positions_age(struct plan_ctx *ctx, const struct plan_stream *stream,
                               const struct consumer_set *set)
{
    int64_t age_ns = set->age_ns < 0 || set->target.is_empty
                         ? -1
                         : saved_sample_outlived_ns(ctx->model, plan_origin_row(ctx->model, stream),
                                                    set->age_ns);
    if (age_ns >= 0) {
        age_ns = wide_add(age_ns - age_ns % NS_PER_S, NS_PER_S);
        ctx->plan->positions_age_ns = wide_later(ctx->plan->positions_age_ns, age_ns);
    }
    plan_add_repeats(ctx, stream, set, age_ns);
}

/* STREAM.UPDATE that opens a mirror which a run has closed, and which now keeps serving. */
DEFINE_STEP_KIND(admit, STEP_SENDS, STEP_CHANGES_META, STEP_REVERSIBLE, .traits = 0);

static void add_admission(struct plan_ctx *ctx, const struct plan_stream *stream)
{
    if (mirror_is_closed(json_span_text(plan_raws_of(ctx, stream).copy))) {
        struct plan_step *step = STEP_OF(ctx, stream, DO_ADMIT, "admit", "let ", stream->mirror,
                                         " accept new consumers");
        step_sends(ctx->plan, step, JS_STREAM_UPDATE, stream->mirror, NULL);
        step->undo = "not needed: the stream has its earlier max_consumers";
    }
}

void plan_add_consumers_of(struct plan_ctx *ctx, const struct plan_stream *stream)
{
    AUTO(consumer_set_end) struct consumer_set set = {0};
    add_admission(ctx, stream);
    plan_fit_consumers(ctx->model, stream, ctx->plan->alloc, &set);
    note_positions_age(ctx, stream, &set);
    for (uint32_t i = 0; i < set.count; i++) {
        if (!consumer_is_left_out(&set.rows[i])) {
            add_lost_consumer(ctx, stream, &set, &set.rows[i]);
        }
    }
    ctx->plan->has_failed = ctx->plan->has_failed || set.has_failed;
}

/* What step_adopt.c needs besides the config and the ack floor. */
static void put_start(const struct consumer_fit *row, int64_t origin_created_ns,
                      uint64_t replicated, struct json_out *out)
{
    if (row->is_preset) {
        json_bool(out, "is_preset", true);
    }
    json_int(out, "created_ns", row->created_ns);
    if (consumer_hides_start(row) && !consumer_has(row, CONSUMER_REPLAYS_HISTORY)) {
        uint64_t delivered_seq = row->delivered_seq < replicated ? row->delivered_seq : replicated;
        /* Restoring a snapshot may give a consumer the creation time of its new stream. */
        bool may_be_older =
            origin_created_ns <= 0 || row->created_ns - origin_created_ns < NS_PER_MINUTE;
        JSON_ADD(out, JSON_NESTED(PLAN_START, JSON_INT("created_ns", row->created_ns),
                                  JSON_UINT("delivered_seq", delivered_seq),
                                  JSON_BOOL("may_be_older", may_be_older),
                                  JSON_INT("deliveries", row->deliveries)));
    }
}

/* What the stream's record says about all of its consumers. */
struct preset_rule {
    bool restores_all, has_slots, is_in_memory;
    bool may_replay, may_drop;
    uint64_t first_seq, last_seq;
};

static bool is_in_memory(const struct preset_rule *rule, struct json_span row)
{
    return rule->is_in_memory || json_is_true(row, "config.mem_storage");
}

/* Does the consumer's start depend on when it is created, or lie where sequences may be reused? */
static bool may_skip(const struct preset_rule *rule, struct json_span config)
{
    return json_is_text(config, "deliver_policy", "new") ||
           json_is_text(config, "deliver_policy", "last") ||
           json_is_text(config, "deliver_policy", "last_per_subject") ||
           json_u64(config, "opt_start_seq") > rule->last_seq + 1;
}

/* Would it do harm if the consumer did not exist from its stream's first moment? An application
 * would create it where its policy starts, and interest retention would drop its messages. */
static bool is_needed_at_once(const struct preset_rule *rule, struct json_span row)
{
    uint64_t floor = json_u64(row, "ack_seq");
    bool would_replay = floor > 0 && floor >= rule->first_seq;
    if (rule->restores_all) {
        return would_replay || rule->may_drop || may_skip(rule, json_get(row, "config"));
    }
    return rule->has_slots && !is_in_memory(rule, row) &&
           ((would_replay && rule->may_replay) || rule->may_drop);
}

static struct preset_rule read_preset_rule(const struct plan_stream *stream, bool serves)
{
    struct json_span record = json_span_text(stream->record);
    const struct stream_config config = plan_recorded_origin(stream);
    uint64_t slots = config.max_consumers, count = 0;
    for (struct json_list rows = json_list(record, "consumers"); json_list_object(&rows);) {
        count++;
    }
    return (struct preset_rule){
        .restores_all = json_is_true(record, RESTORES_ALL),
        .has_slots = slots == 0 || count + 1 < slots, /* some stay free to read the copy */
        .is_in_memory = config.is_in_memory,
        /* Before 2.12, a restored consumer with several replicas often fails, which is worse. */
        .may_replay = stream->recipe != RECIPE_RESTORE,
        .may_drop = !serves && config.retention == RETENTION_INTEREST,
        .first_seq = json_u64(record, "first_seq"),
        .last_seq = json_u64(record, "replicated_seq")};
}

static bool is_listed(const char *list, struct json_span row)
{
    for (struct json_list rows = json_list(json_span_text(list), ""); json_list_object(&rows);) {
        if (rows.item.length == row.length && memcmp(rows.item.text, row.text, row.length) == 0) {
            return true;
        }
    }
    return false;
}

const char *plan_list_presets(struct plan *plan, const struct plan_stream *stream, bool serves,
                              const char *bridged)
{
    const struct preset_rule rule = read_preset_rule(stream, serves);
    bool is_closed = json_has(json_span_text(stream->record), WATCH_COUNT);
    struct plan_array presets = plan_array(plan);
    for (struct json_list rows = json_list(json_span_text(stream->record), "consumers");
         json_list_object(&rows);) {
        if (is_closed && json_is_text(rows.item, "config.ack_policy", "none")) {
            continue; /* the closed copy would refuse it, or give it a max_ack_pending */
        }
        if (json_is_true(rows.item, "is_preset") || is_needed_at_once(&rule, rows.item) ||
            is_listed(bridged, rows.item)) {
            const char *row = plan_keep_json(plan, rows.item);
            if (rule.restores_all && is_in_memory(&rule, rows.item)) {
                row = EDITED(plan, row, {PRESET_NEEDS_ARCHIVE, "true"});
            }
            plan_array_add(&presets, JSON_RAW(NULL, row));
        }
    }
    return plan_array_end_if_any(&presets);
}

/* The guards fit the consumers again, and need the same facts. */
static void take_limits(const struct plan_ctx *ctx, struct plan_stream *stream)
{
    const struct plan_facts *facts = ctx->facts;
    struct plan_naming *naming = &stream->naming;
    naming->account_consumers =
        plan_tier_of(ctx->model, facts, stream->account, naming->replicas).max_consumers;
    for (size_t i = 0; i < facts->record_count; i++) {
        if (facts->records[i].why == NULL) {
            naming->ttl_s = wide_later(naming->ttl_s, facts->records[i].ttl_s);
        }
    }
}

void plan_put_consumers(struct plan_ctx *ctx, struct plan_stream *stream, struct json_out *out)
{
    struct plan *plan = ctx->plan;
    AUTO(consumer_set_end) struct consumer_set set = {0};
    uint64_t replicated = plan_replicated_seq(ctx, stream);
    uint32_t origin = plan_origin_row(ctx->model, stream);
    take_limits(ctx, stream);
    plan_fit_consumers(ctx->model, stream, plan->alloc, &set);
    note_positions_age(ctx, stream, &set);
    if (set.count > 0 && plan_survivors_have(ctx, 15)) {
        json_bool(out, RESTORES_ALL, true);
    }
    json_open(out, "consumers", '[');
    for (uint32_t i = 0; i < set.count; i++) {
        const struct consumer_fit *row = &set.rows[i];
        if (consumer_is_left_out(row)) {
            continue;
        }
        /* Cap the ack floor: new messages reuse higher sequences, and must be delivered. */
        uint64_t done_seq = done_seq_of(plan, row);
        json_open(out, NULL, '{');
        json_text(out, "name", row->name);
        json_raw(out, "config", plan_adapt_consumer(plan, &set, row));
        done_seq = done_seq < replicated ? done_seq : replicated;
        json_uint(out, "ack_seq", plan_put_given_up(ctx, stream, row->name, done_seq, out));
        put_start(row, origin != ROW_NONE ? ctx->model->streams[origin].created_ns : 0, replicated,
                  out);
        json_text_if_any(out, "note", describe_adapted(plan, &set, row));
        json_close(out, '}');
    }
    json_close(out, ']');
    plan->has_failed = plan->has_failed || set.has_failed;
}

/* ---- clients whose pull requests are lost (core/plan/pull_log.h) ---- */

/* A pull request that has expired, for each client that has lost its own. */
DEFINE_STEP_KIND(wake_clients, STEP_SENDS_NOTHING, STEP_KEEPS_META, STEP_REVERSIBLE, .traits = 0);

/* Buckets are read by ordered consumers, which their clients create again. */
static bool may_have_pull_clients(const struct plan_stream *stream)
{
    return !stream_is_bucket(stream->origin) && !canary_is_stream(stream->origin);
}

static bool is_pull_config(struct json_span config)
{
    return !json_has(config, "deliver_subject");
}

void plan_add_client_wake(struct plan_ctx *ctx, const struct plan_stream *stream, const char *id)
{
    /* A move takes along consumers that the plan does not know. */
    bool is_needed = stream->is_relocated;
    for (struct json_list rows = json_list(json_span_text(stream->record), "consumers");
         !is_needed && json_list_object(&rows);) {
        is_needed = is_pull_config(json_get(rows.item, "config"));
    }
    if (!is_needed || !may_have_pull_clients(stream)) {
        return;
    }
    struct plan_step *step = STEP_OF(ctx, stream, DO_WAKE_CLIENTS, id,
                                     "make the waiting clients of ", stream->origin, " pull again");
    step->stream = stream->origin;
    step_only_reads(step, "nothing to undo");
}

/* Wait until the observer knows a client of each consumer that has a waiting request. */
DEFINE_STEP_KIND(listen, STEP_SENDS_NOTHING, STEP_KEEPS_META, STEP_REVERSIBLE, .traits = 0);

static bool has_pull_consumer(const struct model *model, const struct plan_stream *stream)
{
    uint32_t origin = plan_origin_row(model, stream);
    uint32_t at = origin != ROW_NONE ? model->streams[origin].first_consumer : ROW_NONE;
    while (at != ROW_NONE && !is_pull_config(json_span_text(model->consumers[at].raw))) {
        at = model->consumers[at].next;
    }
    return at != ROW_NONE;
}

void plan_add_listen(struct plan_ctx *ctx)
{
    struct plan *plan = ctx->plan;
    const char *account = NULL;
    struct plan_array pulled = plan_array(plan);
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        if (!stream->is_relocated || !plan_takes_over(stream) || !may_have_pull_clients(stream)) {
            continue;
        }
        account = account != NULL ? account : stream->account;
        if (has_pull_consumer(ctx->model, stream)) {
            const char *key = stream->account_key != NULL ? stream->account_key : stream->account;
            PLAN_ARRAY_ADD(&pulled, JSON_TEXT("account", key), JSON_TEXT("stream", stream->origin));
        }
    }
    const char *streams = plan_array_end(&pulled);
    if (account == NULL) {
        return;
    }
    struct plan_step *step =
        STEP_IN(ctx, ctx->way, DO_LISTEN, "listen",
                "if pull requests are waiting, give the observer up to 30 s to see their clients");
    step->account = account;
    step_only_reads(step, "nothing to undo");
    /* not in the body, because the plan's hash must not change with samples */
    step_add_json(plan, step, PLAN_PULLED, streams);
}
