/*
 * check_names.c - would applications that name their streams work after a failover?
 *
 * Rules: without keep_names, only a KV bucket or an object store is a warning. Whether a consumer's
 *        client names its stream or finds it by subject cannot be seen from the servers.
 * See:   docs/SETUP.md "Checks"; tests/unit/core/readiness/test_readiness_names.c
 */
#include "check_consumers.h"
#include "farshore/base/text.h"
#include "farshore/core/stream_limits.h"
#include "farshore/core/view_coverage.h"

static uint32_t count_consumers(const struct ready_ctx *ctx, const struct ready_stream *origin,
                                const struct ready_stream *mirror)
{
    struct consumer_set set;
    ready_fit_consumers(ctx, origin, mirror, false, &set);
    uint32_t count = set.count;
    consumer_set_end(&set);
    return count;
}

const char *ready_name_obstacle(const struct ready_ctx *ctx, const struct ready_stream *origin,
                                const struct ready_stream *mirror)
{
    if (ready_is_before(ctx, 2, 10)) {
        return "a server is older than 2.10";
    }
    if (origin->sources != NULL) {
        return "it has sources";
    }
    if (origin->has_counters) {
        return "it has counters";
    }
    if (mirror->is_filtered) {
        return "its mirror has a filter or a transform";
    }
    if (text_equal(origin->storage, "memory") && ready_is_before(ctx, 2, 12)) {
        return "it is stored in memory, and a server is older than 2.12";
    }
    if (origin->has_schedules && ready_is_before(ctx, 2, 15)) {
        return "it allows message schedules, and a server is older than 2.15";
    }
    if (text_equal(origin->retention, "workqueue") && count_consumers(ctx, origin, mirror) == 0) {
        return "it is a work queue without a consumer";
    }
    return NULL;
}

bool ready_keeps_name(const struct ready_ctx *ctx, const struct ready_stream *origin,
                      const struct ready_stream *mirror)
{
    return ctx->facts->keeps_names && ready_name_obstacle(ctx, origin, mirror) == NULL;
}

struct name_counts {
    uint32_t streams, renamed;
    uint32_t buckets, consumers; /* of renamed streams */
    uint32_t changed_consumers;  /* of the others: their deliver policy changes */
    uint32_t sourced;            /* of the others: another stream sources them */
};

/* ---- consumers ---- */

static void judge_consumers(struct ready_ctx *ctx, const struct ready_stream *origin,
                            const struct ready_stream *mirror, struct name_counts *counts)
{
    char stream[READY_NAME_BYTES];
    char name[READY_NAME_BYTES];
    struct consumer_set set;
    ready_fit_consumers(ctx, origin, mirror, true, &set);
    for (uint32_t i = 0; i < set.count; i++) {
        const struct consumer_fit *row = &set.rows[i];
        char policy[32] = "all";
        if (row->policy_reason == NULL) {
            continue;
        }
        counts->changed_consumers++;
        (void)json_get_text(json_span_text(row->config), "deliver_policy", policy, sizeof(policy));
        ready_name_item(ctx, stream, origin->account, origin->name);
        ITEM(ctx, READY_WARN, ready_stream_name(name, stream, row->name),
             "the consumer cannot keep its deliver policy ", policy, ": ", row->policy_reason,
             "; an application's CreateOrUpdateConsumer would be refused");
    }
    consumer_set_end(&set);
}

/* ---- streams ---- */

static bool is_looser(int64_t limit, int64_t than)
{
    return than > 0 && (limit <= 0 || limit > than);
}

/* During a failback the old origin becomes a mirror, and loses the settings that a mirror cannot
 * have. */
static const char *describe_failback(const struct ready_ctx *ctx, const struct ready_stream *origin,
                                     const struct ready_stream *mirror)
{
    if ((text_equal(origin->storage, "memory") && ready_is_before(ctx, 2, 12)) ||
        (origin->has_schedules && ready_is_before(ctx, 2, 15))) {
        return "; it cannot fail back";
    }
    if (origin->has_counters || origin->sources != NULL) {
        return "; not even a failback restores that setting";
    }
    if (origin->config_first_seq > 0) {
        return "; not even a failback restores its first_seq";
    }
    return is_looser(mirror->limits.msg_bytes, origin->limits.msg_bytes)
               ? "; not even a failback restores its max_msg_size"
               : "";
}

static bool keeps_more(const struct ready_limits *limits, const struct ready_limits *than)
{
    return is_looser(limits->msgs, than->msgs) || is_looser(limits->bytes, than->bytes) ||
           is_looser(limits->age_ns, than->age_ns);
}

static void judge_renamed(struct ready_ctx *ctx, const struct ready_stream *origin,
                          const struct ready_stream *mirror, struct name_counts *counts)
{
    char name[READY_NAME_BYTES];
    struct ready_number number;
    uint32_t consumers = count_consumers(ctx, origin, mirror);
    bool is_wanted = ctx->facts->keeps_names;
    const char *why = is_wanted ? ready_name_obstacle(ctx, origin, mirror) : "keep_names is off";
    ready_name_item(ctx, name, origin->account, origin->name);
    counts->renamed++;
    if (stream_is_bucket(origin->name)) {
        counts->buckets++;
        ITEM(ctx, READY_WARN, name, origin->name[0] == 'K' ? "the KV bucket" : "the object store",
             " stays down after a failover, because ", why);
        return;
    }
    if (text_equal(mirror->storage, "memory") && ready_is_before(ctx, 2, 12) && is_wanted) {
        ITEM(ctx, READY_WARN, name,
             "stays down after a failover, because its mirror is stored in memory, "
             "and a server is older than 2.12; see the check `promotion`");
        return;
    }
    counts->consumers += consumers;
    ITEM(ctx, is_wanted ? READY_WARN : READY_GO, name, "becomes ", mirror->name, ", because ", why,
         describe_failback(ctx, origin, mirror),
         keeps_more(&mirror->limits, &origin->limits)
             ? "; it cannot fail back while its mirror holds more than its own limits allow"
             : "",
         consumers > 0 ? "; consumers bound by name stay down (" : "",
         consumers > 0 ? ready_print(&number, consumers) : "",
         consumers > 0 ? " durable), and an application's CreateOrUpdateConsumer would be refused"
                       : "");
}

static void judge_stream(struct ready_ctx *ctx, const struct ready_stream *origin,
                         const struct ready_stream *mirror, struct name_counts *counts)
{
    char name[READY_NAME_BYTES];
    counts->streams++;
    if (!ready_keeps_name(ctx, origin, mirror)) {
        judge_renamed(ctx, origin, mirror, counts);
        return;
    }
    ITEM(ctx, ctx->has_lowest ? READY_GO : READY_UNKNOWN,
         ready_name_item(ctx, name, origin->account, origin->name),
         ctx->has_lowest ? "keeps its name"
                         : "whether it keeps its name depends on server versions that are unknown");
    if (origin->max_consumers > 0 && origin->consumers >= origin->max_consumers &&
        ready_is_before(ctx, 2, 12)) {
        ITEM(ctx, READY_WARN, name,
             "has reached its max_consumers, so a server older than 2.12 refuses a new mirror: "
             "it is unprotected after a failover");
    }
    const struct ready_limits *limits = &origin->limits;
    if (limits->discards_new && ((limits->msgs > 0 && origin->msgs > limits->msgs) ||
                                 (limits->bytes > 0 && origin->bytes > limits->bytes))) {
        ITEM(ctx, READY_WARN, name,
             "holds more than its limits allow, so a failover raises them to what it holds");
    }
    judge_consumers(ctx, origin, mirror, counts);
}

/*
 * After a crash, a sourcing stream may have more messages than the mirror, so G35 stops the plan.
 */
static uint32_t judge_sourced(struct ready_ctx *ctx, const struct ready_stream *sourcing)
{
    char name[READY_NAME_BYTES];
    uint32_t count = 0;
    for (uint32_t i = 0; i < ctx->facts->stream_count; i++) {
        const struct ready_stream *mirror = &ctx->facts->streams[i];
        bool is_copy = mirror->origin != NULL && text_equal(mirror->account, sourcing->account) &&
                       coverage_lists(sourcing->sources, mirror->origin);
        const struct ready_stream *origin = is_copy ? ready_failed_over_by(ctx, mirror) : NULL;
        if (origin != NULL && ready_keeps_name(ctx, origin, mirror)) {
            ITEM(ctx, READY_WARN, ready_name_item(ctx, name, origin->account, origin->name),
                 "is sourced by ", sourcing->name,
                 ", which may skip messages after a failover; the plan will need --waive G35:",
                 origin->name);
            count++;
        }
    }
    return count;
}

static void report_without(struct ready_ctx *ctx, const struct name_counts *counts)
{
    struct ready_number consumers;
    struct ready_number buckets;
    EVIDENCE(ctx, "keep_names is off");
    if (counts->consumers > 0) {
        EVIDENCE(ctx, "; consumers bound by name stay down after a failover (",
                 ready_print(&consumers, counts->consumers), " durable)");
    }
    if (counts->buckets > 0) {
        EVIDENCE(ctx, "; KV buckets and object stores stay down (",
                 ready_print(&buckets, counts->buckets), ")");
    }
    if (counts->consumers + counts->buckets > 0) {
        REMEDY(ctx, ready_is_before(ctx, 2, 10) ? "upgrade all servers to 2.10 or newer, " : "",
               "set `failover: {keep_names: true}` and run `farshore setup --tail-mirrors`");
    }
}

static void report_with(struct ready_ctx *ctx, const struct name_counts *counts)
{
    struct ready_number good;
    struct ready_number all;
    EVIDENCE(ctx, ready_print(&good, ready_count(ctx, READY_GO)), " of ",
             ready_print(&all, counts->streams), " mirrored streams of ", ctx->primary,
             " keep their names");
    if (!ctx->has_lowest) {
        EVIDENCE(ctx, "; not every server's version is known");
    }
    if (counts->renamed > 0) {
        REMEDY(ctx, "if a stream cannot keep its name, remove the cause, or have its clients look "
                    "it up by subject");
    }
    if (counts->sourced > 0) {
        EVIDENCE(ctx, "; sourced by other streams: ", ready_print(&good, counts->sourced));
        ADD_REMEDY(ctx, "after a failover, compare each sourcing stream with its source");
    }
    if (counts->changed_consumers > 0) {
        EVIDENCE(ctx, "; consumers whose deliver policy changes: ",
                 ready_print(&good, counts->changed_consumers));
        ADD_REMEDY(
            ctx,
            "have applications bind to the existing consumer, instead of updating it at start-up");
    }
}

static void check_names(struct ready_ctx *ctx)
{
    struct name_counts counts = {0};
    if (!ready_need_region(ctx, ctx->primary)) {
        return;
    }
    if (!ready_has_listing(ctx, ctx->standby)) {
        (void)ready_need_region(ctx, ctx->standby);
        return;
    }
    for (uint32_t i = 0; i < ctx->facts->stream_count; i++) {
        const struct ready_stream *mirror = &ctx->facts->streams[i];
        const struct ready_stream *origin = ready_failed_over_by(ctx, mirror);
        if (origin != NULL) {
            judge_stream(ctx, origin, mirror, &counts);
        }
        if (mirror->sources != NULL && !coverage_is_own(mirror->name)) {
            counts.sourced += judge_sourced(ctx, mirror);
        }
    }
    if (ctx->facts->keeps_names) {
        report_with(ctx, &counts);
    } else {
        report_without(ctx, &counts);
    }
}

const struct ready_check_def ready_check_names = {
    .id = "names",
    .title = "applications that use stream names work after a failover",
    .run = check_names,
};
