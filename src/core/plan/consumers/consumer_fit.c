/*
 * consumer_fit.c - check a consumer's config and position against its new stream.
 *
 * See:   consumer_fit.h; tests/unit/core/plan/consumers/test_consumer_fit.c
 */
#include "consumer_fit.h"

#include <string.h>

#include "core/model/stream_traits.h"
#include "core/util/wildcard.h"
#include "farshore/base/duration.h"
#include "farshore/core/formats/account_tier.h"
#include "farshore/core/formats/closed_mirror.h"
#include "farshore/core/formats/ephemeral.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/formats/stream_limits.h"
#include "farshore/core/util/json_out.h"
#include "farshore/core/util/stream_ref.h"
#include "farshore/core/util/wide.h"

#define FILTER_BYTES 1024
#define QUICK_SHARE 10 /* up to a tenth of the most that can be skipped, skipping is quick */
#define IDLE_NS (30 * NS_PER_S) /* from an ephemeral consumer's last use to that of any other */

/* Values that are computed once for all consumers of the stream. */
struct fit_ctx {
    const struct consumer_target *target;
    struct stream_config origin;
    bool is_queue, needs_same_replicas;
    bool keeps_read; /* reading the mirror removes none of its messages */
    bool starts_later, keeps_fewer_per_subject;
    struct mirror_scope scope;
    int64_t max_ack_pending, inactive_ns, max_consumers;
    int64_t presets;              /* so far */
    int64_t spare_slots;          /* for the ephemeral consumers that are still to come */
    int64_t idle_before_ns, idle; /* ephemeral consumers that were last used before that time */
    struct strbuf text;
};

bool consumer_has(const struct consumer_fit *row, enum consumer_issue issue)
{
    return (row->issues >> issue & 1) != 0;
}

bool consumer_is_left_out(const struct consumer_fit *row)
{
    return (row->issues & ((1U << CONSUMER_FIRST_CHANGED) - 1)) != 0;
}

static bool has_policy(const struct consumer_fit *row, const char *policy)
{
    return json_is_text(json_span_text(row->config), "deliver_policy", policy);
}

bool consumer_hides_start(const struct consumer_fit *row)
{
    return row->has_position && row->done_seq == 0 && row->delivered_seq > 0 &&
           (has_policy(row, "new") || has_policy(row, "last"));
}

static void note(struct consumer_fit *row, enum consumer_issue issue, bool applies)
{
    row->issues |= applies ? 1U << issue : 0;
}

/* ---- limits ---- */

static int64_t read_count(struct json_span config, const char *path)
{
    int64_t number = 0;
    return json_get_i64(config, path, &number) ? wide_count(number) : 0;
}

/* A stream that keeps its name keeps its limits, which its consumers already satisfy. */
static struct json_span limiting_config(const struct consumer_target *target)
{
    return json_span_text(target->keeps_name ? NULL : target->mirror_config);
}

static struct json_span own_config(const struct consumer_target *target)
{
    return json_span_text(target->keeps_name ? target->origin_config : target->mirror_config);
}

/* Are consumers created with their own deliver policy, and then advanced? */
static bool keeps_policies(const struct consumer_target *target)
{
    return target->keeps_name || target->is_adopted;
}

/* How many consumers the stream that keeps its name may have; 0 for any number. */
static int64_t count_slots(const struct consumer_target *target)
{
    const struct account_tier tier = {.max_consumers = target->account_consumers};
    int64_t limit =
        account_tier_consumer_limit(&tier, json_u64(own_config(target), "max_consumers"));
    return limit > 0 ? limit : target->max_consumers;
}

/* The inactive_threshold of a recreated ephemeral consumer. */
static int64_t allowed_grace_ns(const struct consumer_target *target)
{
    int64_t limit_ns = read_count(own_config(target), "consumer_limits.inactive_threshold");
    int64_t grace_ns = ephemeral_grace_ns(target->ttl_s);
    return limit_ns > 0 ? wide_least(limit_ns, grace_ns) : grace_ns;
}

int64_t consumer_limit(const struct consumer_target *target, enum consumer_issue issue)
{
    if (issue == CONSUMER_TAKES_SLOT) {
        return count_slots(target);
    }
    if (issue == CONSUMER_SHORT_GRACE) {
        return allowed_grace_ns(target);
    }
    struct json_span config = limiting_config(target);
    struct json_span limits = json_get(
        target->takes_limits ? json_span_text(target->origin_config) : config, "consumer_limits");
    if (issue == CONSUMER_MAX_ACK_PENDING) {
        int64_t own = read_count(limits, "max_ack_pending");
        int64_t servers = target->max_ack_pending;
        return own > 0 && (servers == 0 || own < servers) ? own : servers;
    }
    if (issue == CONSUMER_OVER_DEFAULT) {
        return read_count(own_config(target), "max_consumers") > 0 ? 0 : target->max_consumers;
    }
    if (issue == CONSUMER_EXPIRES || issue == CONSUMER_OVER_LIMIT) {
        return issue == CONSUMER_EXPIRES ? read_count(limits, "inactive_threshold")
                                         : closed_read_limit(config);
    }
    if (issue == CONSUMER_MAX_BATCH) {
        return target->max_batch;
    }
    return issue == CONSUMER_REPLICAS ? target->replicas : 0;
}

static bool exceeds(int64_t value, int64_t limit)
{
    return limit > 0 && value > limit;
}

static void fit_limits(const struct fit_ctx *ctx, struct consumer_fit *row)
{
    struct json_span config = json_span_text(row->config);
    int64_t replicas = read_count(config, "num_replicas"), most = ctx->target->replicas;
    int64_t inactive_ns = read_count(config, "inactive_threshold");
    note(row, CONSUMER_REPLICAS,
         exceeds(replicas, most) || (ctx->needs_same_replicas && replicas > 0 && replicas < most));
    note(row, CONSUMER_MAX_ACK_PENDING,
         exceeds(read_count(config, "max_ack_pending"), ctx->max_ack_pending));
    note(row, CONSUMER_MAX_BATCH, exceeds(read_count(config, "max_batch"), ctx->target->max_batch));
    /* A consumer without a threshold inherits the stream's. */
    note(row, CONSUMER_EXPIRES,
         exceeds(inactive_ns > 0 ? inactive_ns : INT64_MAX, ctx->inactive_ns));
    note(row, CONSUMER_SHORT_GRACE,
         row->is_ephemeral &&
             allowed_grace_ns(ctx->target) < ephemeral_grace_ns(ctx->target->ttl_s));
}

void consumer_adapt(const struct consumer_target *target, const struct consumer_fit *row,
                    struct consumer_edits *out)
{
    static const struct {
        enum consumer_issue issue;
        const char *member;
    } members[CONSUMER_EDITS_MOST] = {{CONSUMER_REPLICAS, "num_replicas"},
                                      {CONSUMER_MAX_ACK_PENDING, "max_ack_pending"},
                                      {CONSUMER_MAX_BATCH, "max_batch"},
                                      {CONSUMER_EXPIRES, "inactive_threshold"}};
    out->count = 0;
    for (size_t i = 0; i < CONSUMER_EDITS_MOST; i++) {
        enum consumer_issue issue = members[i].issue;
        if (consumer_has(row, issue)) {
            /* With num_replicas 0, a consumer always follows its stream's replica count. */
            number_print_i64(out->values[out->count],
                             issue == CONSUMER_REPLICAS ? 0 : consumer_limit(target, issue));
            out->edits[out->count] = (struct edit){members[i].member, out->values[out->count]};
            out->count++;
        }
    }
}

/* ---- filters ---- */

struct filters {
    struct json_span single;
    struct json_list list;
    bool is_first;
    char subject[FILTER_BYTES];
};

static struct filters filters_of(const char *raw)
{
    struct json_span config = json_span_text(raw);
    return (struct filters){.single = json_get(config, "filter_subject"),
                            .list = json_list(config, "filter_subjects"),
                            .is_first = true};
}

/* Advance to the next filter. A missing filter, or one that is too long to read, counts as ">". */
static bool next_filter(struct filters *filters)
{
    bool is_listed = json_list_string(&filters->list);
    if (!is_listed && !filters->is_first) {
        return false;
    }
    filters->is_first = false;
    if (!json_get_text(is_listed ? filters->list.item : filters->single, "", filters->subject,
                       sizeof(filters->subject)) ||
        filters->subject[0] == '\0') {
        memcpy(filters->subject, ">", sizeof(">"));
    }
    return true;
}

static bool overlap(const char *config, const char *other)
{
    for (struct filters ours = filters_of(config); next_filter(&ours);) {
        for (struct filters theirs = filters_of(other); next_filter(&theirs);) {
            if (subjects_overlap(ours.subject, strlen(ours.subject), theirs.subject,
                                 strlen(theirs.subject))) {
                return true;
            }
        }
    }
    return false;
}

/* True if the mirror's filter excludes subjects that the consumer's filters match. */
static bool is_filtered(struct fit_ctx *ctx, const struct consumer_fit *row)
{
    strbuf_reset(&ctx->text);
    struct json_out out = json_out_object(&ctx->text);
    json_open(&out, "subjects", '[');
    for (struct filters filters = filters_of(row->config); next_filter(&filters);) {
        json_text(&out, NULL, filters.subject);
    }
    json_close(&out, ']');
    json_close(&out, '}');
    return mirror_scope_of(ctx->target->mirror_config, ctx->text.text).skips;
}

/* ---- positions ---- */

bool consumer_keeps_jobs(const struct consumer_target *target)
{
    const struct stream_config config = stream_config_of(own_config(target));
    return config.is_queue && (config.deny_purge || target->has_other_history);
}

static void fit_messages(struct fit_ctx *ctx, struct consumer_fit *row)
{
    const struct consumer_target *target = ctx->target;
    note(row, CONSUMER_FILTERED, ctx->scope.skips && is_filtered(ctx, row));
    note(row, CONSUMER_RENAMED, ctx->scope.renames);
    note(row, CONSUMER_MISSES_SOME, ctx->keeps_fewer_per_subject);
    note(row, CONSUMER_STARTS_OVER,
         target->is_adopted ? consumer_keeps_jobs(target) : ctx->is_queue);
    if (!row->has_position) {
        return;
    }
    bool is_before = target->first_seq > 1 && row->done_seq < target->first_seq - 1 &&
                     target->origin_first_seq < target->first_seq;
    note(row, CONSUMER_MISSES_OLD, ctx->starts_later && row->has_backlog && is_before);
    note(row, CONSUMER_OTHER_HISTORY, target->has_other_history);
    note(row, CONSUMER_STALE_FLOOR, !row->is_from_leader);
    /* The search for the start reads the mirror. */
    bool can_search = keeps_policies(target) && row->created_ns > 0 && ctx->keeps_read;
    note(row, CONSUMER_REPLAYS_HISTORY, consumer_hides_start(row) && !ctx->is_queue && !can_search);
    note(row, CONSUMER_REPLACED_VALUES,
         has_policy(row, "last_per_subject") && row->has_backlog &&
             ctx->origin.max_msgs_per_subject != 1);
    note(row, CONSUMER_FLOOR_AHEAD, !ctx->is_queue && row->done_seq > target->last_seq);
}

/* Estimate the mirror's messages up to seq, assuming an even spread over its sequences. */
static int64_t count_up_to(const struct consumer_target *target, uint64_t seq)
{
    if (seq == 0 || seq < target->first_seq || target->last_seq < target->first_seq) {
        return 0;
    }
    if (seq >= target->last_seq || target->msgs <= 0) {
        return target->msgs;
    }
    int64_t count = wide_scale(target->msgs, wide_signed(seq - target->first_seq + 1),
                               wide_add(wide_signed(target->last_seq - target->first_seq), 1));
    return count > 0 ? count : 1; /* the first sequence always holds a message */
}

/* Why a consumer cannot be advanced by fetching so many messages, or NULL if it can. */
static const char *skip_obstacle(const struct consumer_target *target, struct json_span config,
                                 int64_t count)
{
    if (count == 0) {
        return NULL;
    }
    if (json_has(config, "deliver_subject")) {
        return "a push consumer in memory cannot be moved to its ack floor";
    }
    if (json_has(config, "priority_groups") || json_is_text(config, "replay_policy", "original")) {
        return "a consumer in memory with priority groups or the replay policy original cannot be "
               "moved to its ack floor";
    }
    return count > SKIP_MOST_MSGS ||
                   wide_scale(target->bytes, count, target->msgs) > SKIP_MOST_BYTES
               ? "a consumer in memory cannot be moved past more than 200,000 messages or 256 MB"
               : NULL;
}

/* Why a preset consumer in memory, which starts at the first message, cannot reach its floor. */
static const char *memory_obstacle(const struct consumer_target *target, struct json_span config,
                                   int64_t below)
{
    if (json_has(config, "opt_start_seq")) {
        return "its start sequence is after the mirror's last message";
    }
    if (!target->can_promote) {
        return "a consumer in memory needs nats-server 2.12 for that";
    }
    return below > 0 && json_has(config, "pause_until")
               ? "a paused consumer in memory cannot be moved to its ack floor"
               : skip_obstacle(target, config, below);
}

/* Does its deliver policy name the same message, whenever the consumer is created? */
static bool has_fixed_start(const struct consumer_target *target, const struct consumer_fit *row,
                            uint64_t start)
{
    if (has_policy(row, "new") || has_policy(row, "last") || has_policy(row, "last_per_subject")) {
        return false;
    }
    return start == 0 || start - 1 <= target->last_seq;
}

/* No consumer is preset in a stream that exists. `below` counts the messages up to its ack floor. */
static const char *adoption_obstacle(const struct consumer_target *target,
                                     const struct consumer_fit *row, bool is_fixed, int64_t below)
{
    if (is_fixed) {
        bool can_skip = skip_obstacle(target, json_span_text(row->config), below) == NULL;
        return can_skip ? NULL : "moving it to its ack floor needs nats-server 2.14";
    }
    bool is_at_end = row->has_position && row->done_seq >= target->last_seq;
    return is_at_end && has_policy(row, "new")
               ? NULL
               : "its own policy would skip messages that it has not processed";
}

/* Choose how a reclaimed stream's consumer keeps its deliver policy (step_adopt.c). Returns why it
 * needs by_start_sequence instead, or NULL. */
static const char *keep_policy(struct fit_ctx *ctx, struct consumer_fit *row)
{
    const struct consumer_target *target = ctx->target;
    struct json_span config = json_span_text(row->config);
    uint64_t start = json_u64(config, "opt_start_seq");
    uint64_t done = consumer_hides_start(row) ? row->delivered_seq : row->done_seq;
    int64_t below = row->has_position && done >= start ? count_up_to(target, done) : 0;
    bool is_fixed = has_fixed_start(target, row, start);
    bool is_in_memory = json_is_true(config, "mem_storage") || ctx->origin.is_in_memory;
    int64_t slots = wide_signed(ctx->origin.max_consumers);
    bool has_slot = slots == 0 || ctx->presets + 1 < slots; /* one stays free to read the copy */
    if (is_fixed && (target->can_reset || target->is_origin_queue)) {
        return NULL;
    }
    if (target->is_adopted) {
        return adoption_obstacle(target, row, is_fixed, below);
    }
    if (is_fixed && is_in_memory) {
        return skip_obstacle(target, config, below);
    }
    /* The other servers of a stream that is restored with messages would apply that policy again. */
    if (has_policy(row, "last_per_subject") && !target->can_promote &&
        ctx->origin.num_replicas > 1) {
        return "before nats-server 2.12, its replicas would skip to each subject's last message";
    }
    int64_t weight = has_slot ? wide_scale(below, QUICK_SHARE, 1) : below;
    if (is_fixed && skip_obstacle(target, config, weight) == NULL) {
        return NULL;
    }
    if (!has_slot) {
        return "the stream's max_consumers leaves no room for that";
    }
    const char *obstacle = is_in_memory ? memory_obstacle(target, config, below) : NULL;
    row->is_preset = obstacle == NULL;
    ctx->presets += row->is_preset ? 1 : 0;
    return obstacle;
}

static void fit_policy(struct fit_ctx *ctx, struct consumer_fit *row)
{
    if (keeps_policies(ctx->target)) {
        row->policy_reason = keep_policy(ctx, row);
    } else if (!ctx->is_queue && row->has_position) {
        row->policy_reason = "its stream does not keep its name";
    }
    /* The client of an ephemeral consumer does not declare it again. */
    note(row, CONSUMER_POLICY, row->policy_reason != NULL && !row->is_ephemeral);
}

/* ---- all consumers of a stream ---- */

/* Flag the issues that leave rows[at] out. `taken` counts the stream's earlier consumers. */
static void find_obstacle(const struct fit_ctx *ctx, struct consumer_fit *rows, uint32_t at,
                          int64_t taken)
{
    struct consumer_fit *row = &rows[at];
    note(row, CONSUMER_BAD_NAME, !stream_name_is_intact(row->name));
    note(row, CONSUMER_NO_CONFIG, row->config == NULL);
    note(row, CONSUMER_NEEDS_ACKS,
         row->issues == 0 && ctx->is_queue &&
             !json_is_text(json_span_text(row->config), "ack_policy", "explicit"));
    /* If the origin is a work queue too, its consumers cannot overlap. */
    bool may_overlap = ctx->is_queue && !ctx->target->is_origin_queue;
    for (uint32_t i = 0; may_overlap && i < at && row->issues == 0; i++) {
        note(row, CONSUMER_OVERLAPS,
             !consumer_is_left_out(&rows[i]) && overlap(row->config, rows[i].config));
    }
    note(row, CONSUMER_OVER_LIMIT, row->issues == 0 && exceeds(taken + 1, ctx->max_consumers));
}

static void count_idle(struct fit_ctx *ctx, const struct consumer_fit *rows, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        ctx->idle_before_ns =
            wide_later(ctx->idle_before_ns, wide_minus(rows[i].used_at_ns, IDLE_NS));
    }
    for (uint32_t i = 0; i < count; i++) {
        ctx->idle += rows[i].is_ephemeral && rows[i].used_at_ns < ctx->idle_before_ns ? 1 : 0;
    }
}

/*
 * Its client may have restarted meanwhile, and must be able to create a new consumer beside this one.
 * An idle consumer probably has no client, so one that was in use may take its slot.
 */
static void leave_room_for_restart(struct fit_ctx *ctx, struct consumer_fit *row)
{
    if (!row->is_ephemeral || consumer_is_left_out(row)) {
        return;
    }
    int64_t idle_slots = row->used_at_ns >= ctx->idle_before_ns ? ctx->idle : 0;
    note(row, CONSUMER_BLOCKS_QUEUE, ctx->origin.is_queue);
    note(row, CONSUMER_TAKES_SLOT, !ctx->origin.is_queue && ctx->spare_slots <= -idle_slots);
    ctx->spare_slots--;
}

static struct fit_ctx read_target(const struct consumer_target *target)
{
    struct stream_traits mirror = {0}, origin = {0};
    const struct stream_config config = stream_config_of(limiting_config(target));
    enum stream_retention retention = stream_config_of_text(target->mirror_config).retention;
    stream_traits_read(target->mirror_config, &mirror);
    stream_traits_read(target->origin_config, &origin);
    return (struct fit_ctx){
        .target = target,
        .origin = stream_config_of_text(target->origin_config),
        .is_queue = config.is_queue,
        .needs_same_replicas = config.removes_acked,
        .keeps_read = retention == RETENTION_UNSTATED || retention == RETENTION_LIMITS,
        .starts_later = mirror.has_start || stream_traits_smaller(&mirror, &origin) != NULL,
        .keeps_fewer_per_subject =
            origin.is_known &&
            exceeds(origin.max_per_subject > 0 ? origin.max_per_subject : INT64_MAX,
                    mirror.max_per_subject),
        .scope = mirror_scope_of(target->mirror_config, target->origin_config),
        .max_ack_pending = consumer_limit(target, CONSUMER_MAX_ACK_PENDING),
        .inactive_ns = consumer_limit(target, CONSUMER_EXPIRES),
        .max_consumers = consumer_limit(target, CONSUMER_OVER_LIMIT)};
}

bool consumer_fit(const struct consumer_target *target, struct consumer_fit *rows, uint32_t count,
                  const struct fs_alloc *alloc)
{
    if (count == 0) {
        return true;
    }
    struct fit_ctx ctx = read_target(target);
    int64_t taken = target->keeps_name ? 0 : target->own_consumers;
    int64_t default_most = consumer_limit(target, CONSUMER_OVER_DEFAULT);
    bool has_failed = false;
    ctx.spare_slots = count_slots(target) > 0 ? count_slots(target) - count : INT64_MAX;
    strbuf_init(&ctx.text, alloc);
    for (uint32_t i = 0; i < count; i++) {
        rows[i].is_ephemeral =
            target->keeps_name && consumer_is_ephemeral(json_span_text(rows[i].config));
    }
    count_idle(&ctx, rows, count);
    for (uint32_t i = 0; i < count; i++) {
        struct consumer_fit *row = &rows[i];
        row->issues = 0;
        row->policy_reason = NULL;
        row->is_preset = false;
        find_obstacle(&ctx, rows, i, taken);
        leave_room_for_restart(&ctx, row);
        if (consumer_is_left_out(row)) {
            continue;
        }
        taken = wide_add(taken, 1);
        /* An account limit would override the default, but is not known here. */
        note(row, CONSUMER_OVER_DEFAULT, exceeds(taken, default_most));
        fit_limits(&ctx, row);
        if (!target->is_empty) {
            fit_messages(&ctx, row);
            fit_policy(&ctx, row);
        }
        has_failed = has_failed || ctx.text.has_failed;
    }
    strbuf_destroy(&ctx.text);
    return !has_failed;
}
