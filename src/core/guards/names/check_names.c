/*
 * check_names.c - would applications that name their streams work after a failover?
 *
 * Rules: with `keep_names: false`, only a KV bucket or an object store is a warning. Whether a consumer's
 *        client names its stream or finds it by subject cannot be seen from the servers, so a
 *        configuration that has not chosen is a warning too.
 * See:   docs/reference/checks.md "Checks"; tests/unit/core/guards/names/test_readiness_names.c
 */
#include "core/guards/consumers/check_consumers.h"
#include "core/util/line.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/stream_limits.h"
#include "farshore/core/model/names_mode.h"

#define NAMES_OFF "keep_names is off"

static uint32_t count_consumers(const struct ready_ctx *ctx, const struct ready_stream *origin,
                                const struct ready_stream *mirror)
{
    AUTO(consumer_set_end) struct consumer_set set = {0};
    ready_fit_consumers(ctx, origin, mirror, false, &set);
    return set.count;
}

struct name_counts {
    uint32_t streams, kept;
    uint32_t buckets, consumers; /* of renamed streams */
    uint32_t changed_consumers;  /* of the others: their deliver policy changes */
};

/* ---- consumers ---- */

static void judge_consumers(struct ready_ctx *ctx, const struct ready_stream *origin,
                            const struct ready_stream *mirror, struct name_counts *counts)
{
    char stream[READY_NAME_BYTES];
    char name[READY_NAME_BYTES];
    AUTO(consumer_set_end) struct consumer_set set = {0};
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
        ready_add_effect(ctx, "deliver-policy", -1);
        ITEM(ctx, READY_WARN, ready_stream_name(name, stream, row->name),
             "the consumer cannot keep its deliver policy ", policy, ": ", row->policy_reason,
             "; an application's CreateOrUpdateConsumer would be refused");
    }
}

/* ---- streams ---- */

static bool is_looser(int64_t limit, int64_t than)
{
    return than > 0 && (limit <= 0 || limit > than);
}

static bool cannot_fail_back(const struct ready_ctx *ctx, const struct ready_stream *origin)
{
    return (text_equal(origin->storage, "memory") && ready_is_before(ctx, 2, 12)) ||
           (origin->has_schedules && ready_is_before(ctx, 2, 15));
}

/* During a failback the old origin becomes a mirror, and loses the settings that a mirror cannot
 * have. */
static const char *describe_failback(const struct ready_ctx *ctx, const struct ready_stream *origin,
                                     const struct ready_stream *mirror)
{
    if (cannot_fail_back(ctx, origin)) {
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

static void add_renamed_effects(struct ready_ctx *ctx, const struct ready_stream *origin,
                                const struct ready_stream *mirror)
{
    bool cannot_return = cannot_fail_back(ctx, origin);
    ready_add_effect(ctx, "renamed", -1);
    if (origin->has_counters) {
        ready_add_effect(ctx, "loses-counters", -1);
    }
    if (!cannot_return && describe_failback(ctx, origin, mirror)[0] != '\0') {
        ready_add_effect(ctx, "loses-settings", -1);
    }
    if (cannot_return || keeps_more(&mirror->limits, &origin->limits)) {
        ready_add_effect(ctx, "no-failback", -1);
    }
}

/* `why`: what keeps the stream from getting its name back. */
static void put_renamed(struct ready_ctx *ctx, const struct ready_stream *origin,
                        const struct ready_stream *mirror, const char *why, bool warns,
                        struct name_counts *counts)
{
    char name[READY_NAME_BYTES], bound[160] = "";
    struct ready_number number;
    uint32_t consumers = count_consumers(ctx, origin, mirror);
    counts->consumers += consumers;
    if (consumers > 0) {
        LINE_ADD(bound, sizeof(bound), "; consumers bound by name stay down (",
                 ready_print(&number, consumers),
                 " durable), and an application's CreateOrUpdateConsumer would be refused");
    }
    if (warns) {
        add_renamed_effects(ctx, origin, mirror);
    }
    ITEM(ctx, warns ? READY_WARN : READY_GO,
         ready_name_item(ctx, name, origin->account, origin->name), "becomes ", mirror->name,
         ", because ", why, describe_failback(ctx, origin, mirror),
         keeps_more(&mirror->limits, &origin->limits)
             ? "; it cannot fail back while its mirror holds more than its own limits allow"
             : "",
         bound, "; CreateStream and CreateOrUpdateStream fail for its old name");
}

static void put_down_bucket(struct ready_ctx *ctx, const struct ready_stream *origin,
                            const char *why, bool warns, struct name_counts *counts)
{
    char name[READY_NAME_BYTES];
    counts->buckets++;
    if (warns) {
        ready_add_effect(ctx, "stays-down", -1);
    }
    ITEM(ctx, warns ? READY_WARN : READY_GO,
         ready_name_item(ctx, name, origin->account, origin->name),
         stream_is_kv(origin->name) ? "the KV bucket" : "the object store",
         " stays down after a failover, because ", why);
}

/* With keep_names: a stream that cannot keep its name warns, unless failover.accept covers that. */
static void judge_obstacle(struct ready_ctx *ctx, const struct ready_stream *origin,
                           const struct ready_stream *mirror, struct name_counts *counts)
{
    const char *why = origin->planned.name_obstacle;
    bool warns = !ready_is_cleared(ctx, origin, "G36", "renamed");
    if (stream_is_bucket(origin->name)) {
        put_down_bucket(ctx, origin, why, warns, counts);
    } else {
        put_renamed(ctx, origin, mirror, why, warns, counts);
    }
}

/* Without keep_names: a new name is expected, so only what cannot work under one warns. */
static void judge_renamed(struct ready_ctx *ctx, const struct ready_stream *origin,
                          const struct ready_stream *mirror, struct name_counts *counts)
{
    if (stream_is_bucket(origin->name)) {
        put_down_bucket(ctx, origin, NAMES_OFF, true, counts);
    } else if (origin->has_counters) {
        put_renamed(ctx, origin, mirror,
                    NAMES_OFF "; without its counters it will refuse every increment", true,
                    counts);
    } else {
        put_renamed(ctx, origin, mirror, NAMES_OFF, false, counts);
    }
}

/* What keeps a stream from moving between running domains; NULL if nothing does. */
static const char *find_return_obstacle(const struct ready_ctx *ctx,
                                        const struct ready_stream *origin)
{
    if (origin->has_schedules && ready_is_before(ctx, 2, 15)) {
        return "allows message schedules, at which a mirror stalls before nats-server 2.15";
    }
    return text_equal(origin->retention, "workqueue") && origin->denies_purge
               ? "is a work queue with deny_purge, whose finished jobs a move would deliver again"
               : NULL;
}

static void judge_kept(struct ready_ctx *ctx, const struct ready_stream *origin,
                       const struct ready_stream *mirror, struct name_counts *counts)
{
    char name[READY_NAME_BYTES];
    counts->kept += ctx->has_lowest ? 1 : 0;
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
    const char *obstacle =
        strategy_is_across_domains(ctx->strategy) ? find_return_obstacle(ctx, origin) : NULL;
    if (obstacle != NULL) {
        ready_add_effect(ctx, "no-failback", -1);
        ITEM(ctx, READY_WARN, name, obstacle, ": it cannot fail back");
    }
    judge_consumers(ctx, origin, mirror, counts);
}

static void judge_stream(struct ready_ctx *ctx, const struct ready_stream *origin,
                         const struct ready_stream *mirror, struct name_counts *counts)
{
    bool has_name = ready_keeps_name(ctx, origin, mirror);
    counts->streams++;
    if (!ctx->facts->keeps_names) {
        if (has_name) {
            judge_kept(ctx, origin, mirror, counts);
        } else {
            judge_renamed(ctx, origin, mirror, counts);
        }
        return;
    }
    if (origin->planned.is_left_out && ctx->has_lowest) {
        return; /* `coverage` reports it */
    }
    if (has_name || !ctx->has_lowest) { /* without the versions, an obstacle is not certain */
        judge_kept(ctx, origin, mirror, counts);
    } else {
        judge_obstacle(ctx, origin, mirror, counts);
    }
}

static void report_without(struct ready_ctx *ctx, const struct name_counts *counts)
{
    struct ready_number consumers;
    struct ready_number buckets;
    EVIDENCE(ctx, NAMES_OFF);
    if (counts->consumers > 0) {
        EVIDENCE(ctx, "; consumers bound by name stay down after a failover (",
                 ready_print(&consumers, counts->consumers), " durable)");
    }
    if (counts->buckets > 0) {
        EVIDENCE(ctx, "; KV buckets and object stores stay down (",
                 ready_print(&buckets, counts->buckets), ")");
    }
    if (ctx->facts->lacks_keep_names) {
        ctx->cause = (struct ready_cause){
            .consequence = "After a failover, applications that use a stream's name may fail."};
        const char *why_not = names_mode_of(ctx->model, TRI_UNKNOWN).why_not;
        ITEM(ctx, READY_WARN, "failover.keep_names", "is not set", why_not != NULL ? ", and " : "",
             why_not != NULL ? why_not : "",
             ", so a failover leaves each stream under its mirror's name");
    }
    if (counts->consumers + counts->buckets > 0 || ctx->facts->lacks_keep_names) {
        REMEDY(ctx, ready_is_before(ctx, 2, 10) ? "upgrade all servers to 2.10 or newer, " : "",
               "set `failover: {keep_names: true}`", ctx->strategy->words->needs_tails,
               ctx->facts->lacks_keep_names ? ", or set it to false to accept the mirrors' names"
                                            : "");
    }
}

static void report_with(struct ready_ctx *ctx, const struct name_counts *counts)
{
    struct ready_number good;
    struct ready_number all;
    EVIDENCE(ctx, ready_print(&good, counts->kept), " of ", ready_print(&all, counts->streams),
             " mirrored streams of ", ctx->primary, " keep their names");
    if (!ctx->has_lowest) {
        EVIDENCE(ctx, "; not every server's version is known");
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
    }
    if (ctx->facts->keeps_names || (counts.kept > 0 && counts.kept == counts.streams)) {
        report_with(ctx, &counts);
        ready_need_plan(ctx);
    } else {
        report_without(ctx, &counts);
    }
}

const struct ready_check_def ready_check_names = {
    .id = "names",
    .title = "applications that use stream names work after a failover",
    .consequence =
        "After a failover, applications that open or declare {streams} by name may fail.",
    .unknown = COULD_NOT_CHECK("whether every stream would keep its name"),
    .run = check_names,
};
