/*
 * check_promotion.c - by which recipe each mirror would be promoted, how long that takes, and
 * whether its origin's retention survives.
 *
 * Rules: the lowest version decides. From 2.12 on one update promotes in place. Below, a mirror is
 *        taken as a snapshot by this machine, deleted and restored with the origin's subjects.
 *        The time is the estimate of the plan for the primary's death (estimate.h).
 */
#include <string.h>

#include "check_queues.h"
#include "core/guards/readiness_impl.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/mirror_faults.h"
#include "farshore/core/formats/stream_limits.h"
#include "farshore/core/guards/readiness_settings.h"
#include "farshore/core/views/view_topology.h"

static bool is_in_place(const struct version *version)
{
    return version_compare(version, &(struct version){2, 12, 0}) >= 0;
}

/* Clients cannot use a bucket under another name, so its mirror is left to serve reads. */
static bool is_promoted(const struct ready_ctx *ctx, const struct ready_stream *mirror)
{
    return ctx->facts->keeps_names || !stream_is_bucket(mirror->origin) ||
           text_equal(mirror->name, mirror->origin);
}

static bool can_restore(const struct ready_ctx *ctx)
{
    return ctx->strategy->restored == STREAM_IS_RESTORING;
}

static void judge_recipe(struct ready_ctx *ctx, const struct ready_stream *mirror, bool in_place)
{
    char name[READY_NAME_BYTES];
    struct ready_number bytes;
    ready_name_item(ctx, name, mirror->account, mirror->name);
    if (!is_promoted(ctx, mirror)) {
        ITEM(ctx, READY_GO, name, "not promoted without keep_names; see the check `names`");
    } else if (in_place) {
        ITEM(ctx, READY_GO, name, "in place");
    } else if (text_equal(mirror->storage, "memory")) {
        ITEM(ctx, READY_WARN, name,
             "restoring a memory stream is untested on all server versions; use --recipe sources "
             "instead");
    } else {
        ITEM(ctx, READY_GO, name, "by restore; ", ready_print_bytes(&bytes, mirror->bytes),
             " are copied to this machine beforehand, and back");
    }
}

int64_t ready_snapshot_bytes(const struct ready_ctx *ctx, bool *is_certain)
{
    struct version lowest = {0};
    const char *text = NULL;
    int64_t bytes = 0;
    *is_certain = ready_lowest_version(ctx, &lowest, &text);
    if (!can_restore(ctx) || view_topology_refusal(ctx->model) != NULL ||
        (*is_certain && is_in_place(&lowest))) {
        *is_certain = true;
        return 0;
    }
    if (!ready_has_region(ctx, ctx->standby)) {
        *is_certain = false;
        return -1;
    }
    for (uint32_t i = 0; i < ctx->facts->stream_count; i++) {
        const struct ready_stream *mirror = &ctx->facts->streams[i];
        if (ready_is_mirror(ctx, mirror) && is_promoted(ctx, mirror) && mirror->bytes > 0 &&
            bytes < INT64_MAX / 4 - mirror->bytes) {
            bytes += mirror->bytes;
        }
    }
    return bytes;
}

static void report_total(struct ready_ctx *ctx, uint32_t promoted, bool in_place)
{
    const struct ready_plan *plan = &ctx->facts->plan;
    struct ready_number streams;
    struct ready_number total;
    struct ready_number limit;
    EVIDENCE(ctx, ready_print(&streams, promoted), promoted == 1 ? " mirror " : " mirrors ",
             in_place ? "in place" : "by restore");
    if (plan->writes_ns > 0) {
        EVIDENCE(ctx, ", writes resume in ", plan->is_writes_partial ? "at least " : "about ",
                 ready_print_time(&total, plan->writes_ns));
    } else if (promoted > 0) {
        EVIDENCE(ctx, ", in an unknown time");
    }
    if (ctx->facts->stream_rto_ns > 0 && plan->writes_ns > ctx->facts->stream_rto_ns) {
        ready_raise_for(ctx, READY_WARN, (struct ready_cause){.follows = "rto"});
        EVIDENCE(ctx, ", over objectives.stream_rto ",
                 ready_print_time(&limit, ctx->facts->stream_rto_ns));
        REMEDY(ctx,
               in_place
                   ? "see which phase is slow in `farshore plan failover`, or raise the objective"
                   : "upgrade all servers to 2.12.7 or newer: mirrors are then promoted in place");
    } else if (ctx->check->result != READY_GO) {
        REMEDY(ctx, "store the mirrors on disk, or upgrade all servers to 2.12.7 or newer: mirrors "
                    "are then promoted in place");
    }
}

static void check_promotion(struct ready_ctx *ctx)
{
    struct version lowest = {0};
    const char *text = NULL;
    uint32_t promoted = 0;
    if (!ready_need_region(ctx, ctx->standby)) {
        return;
    }
    if (!ready_lowest_version(ctx, &lowest, &text)) {
        ready_raise_for(ctx, READY_UNKNOWN, (struct ready_cause){.follows = "versions"});
        EVIDENCE(ctx, "the promotion method depends on the lowest server version, and some "
                      "versions are unknown");
        return;
    }
    bool in_place = is_in_place(&lowest);
    if (!can_restore(ctx) && !in_place) {
        ready_raise_for(ctx, READY_STOP, (struct ready_cause){.follows = "versions"});
        EVIDENCE(ctx, ctx->standby, " runs ", text, ", which cannot promote a mirror in place");
        REMEDY(ctx, "see the check `versions`");
        return;
    }
    for (uint32_t i = 0; i < ctx->facts->stream_count; i++) {
        const struct ready_stream *mirror = &ctx->facts->streams[i];
        if (ready_is_mirror(ctx, mirror)) {
            judge_recipe(ctx, mirror, in_place);
            promoted += is_promoted(ctx, mirror) ? 1 : 0;
        }
    }
    if (ctx->check->item_count == 0 && !ready_has_region(ctx, ctx->standby)) {
        EVIDENCE(ctx, "no mirror is known in ", ctx->standby);
        return;
    }
    if (ctx->check->item_count == 0) {
        ready_raise_for(ctx, READY_STOP, READY_NO_MIRRORS);
        EVIDENCE(ctx, "there is no mirror in ", ctx->standby, ": nothing could be promoted");
        REMEDY(ctx, "create a mirror of each stream of the primary: `farshore setup --mirrors`");
        return;
    }
    report_total(ctx, promoted, in_place);
}

const struct ready_check_def ready_check_promotion = {
    .id = "promotion",
    .title = "how each mirror would be promoted",
    .consequence = "If {primary} fails, writes may not resume in {standby} within your objective.",
    .stop = "If {primary} fails, no mirror in {standby} can take over.",
    .unknown = COULD_NOT_CHECK("how the mirrors would take over"),
    .run = check_promotion,
};

/* ---- retention ---- */

static void put_limit(struct strbuf *out, const char *name, int64_t promoted, int64_t origin,
                      const char *(*print)(struct ready_number *room, int64_t number))
{
    struct ready_number a;
    struct ready_number b;
    if (promoted != origin) {
        STRBUF_PUT(out, out->length > 0 ? ", " : "", name, " ",
                   promoted > 0 ? print(&a, promoted) : "unlimited", " instead of ",
                   origin > 0 ? print(&b, origin) : "unlimited");
    }
}

/* A promoted mirror keeps its own limits. Appends nothing when they are the origin's. */
static void put_other_limits(const struct ready_limits *mirror, const struct ready_limits *origin,
                             struct strbuf *out)
{
    put_limit(out, "max_age", mirror->age_ns, origin->age_ns, ready_print_time);
    put_limit(out, "max_msgs", mirror->msgs, origin->msgs, ready_print);
    put_limit(out, "max_bytes", mirror->bytes, origin->bytes, ready_print_bytes);
    put_limit(out, "max_msgs_per_subject", mirror->msgs_per_subject, origin->msgs_per_subject,
              ready_print);
    put_limit(out, "max_msg_size", mirror->msg_bytes, origin->msg_bytes, ready_print_bytes);
    if (mirror->discards_new != origin->discards_new) {
        STRBUF_PUT(out, out->length > 0 ? ", " : "",
                   origin->discards_new ? "discard old instead of new"
                                        : "discard new instead of old");
    }
}

static int64_t fit_limit(int64_t mirrors, int64_t origins, int64_t used)
{
    return origins > 0 && (mirrors <= 0 || mirrors > origins) && used > origins ? mirrors : origins;
}

/* As promoted_fit() does, if the mirror were promoted now. */
static struct ready_limits fit_limits(const struct ready_stream *mirror,
                                      const struct ready_limits *origin)
{
    const struct ready_limits *own = &mirror->limits;
    struct ready_limits limits = *origin;
    limits.msgs = fit_limit(own->msgs, origin->msgs, mirror->msgs);
    limits.bytes = fit_limit(own->bytes, origin->bytes, mirror->bytes);
    limits.msgs_per_subject =
        fit_limit(own->msgs_per_subject, origin->msgs_per_subject, mirror->msgs);
    limits.age_ns = fit_limit(own->age_ns, origin->age_ns,
                              mirror->first_ns > 0 ? mirror->last_ns - mirror->first_ns : 0);
    return limits;
}

/* The limits of a mirror that keeps its own config, once a failover has corrected that. */
static struct ready_limits correct_limits(struct ready_ctx *ctx, const struct ready_stream *origin,
                                          const struct ready_stream *mirror)
{
    struct ready_limits limits = mirror->limits;
    TEXT_BUF_IN(room, ctx->report->alloc);
    struct json_span config = mirror_correct(ready_stream_config(ctx->facts, origin),
                                             ready_stream_config(ctx->facts, mirror), &room);
    if (room.length > 0 && !strategy_is_across_domains(ctx->strategy)) {
        limits = (struct ready_limits){.msgs = stream_limit_read(config, "max_msgs"),
                                       .bytes = stream_limit_read(config, "max_bytes"),
                                       .age_ns = stream_limit_read(config, "max_age"),
                                       .msgs_per_subject =
                                           stream_limit_read(config, "max_msgs_per_subject"),
                                       .msg_bytes = stream_limit_read(config, "max_msg_size"),
                                       .discards_new = json_is_text(config, "discard", "new")};
    }
    ctx->report->has_failed = ctx->report->has_failed || room.has_failed;
    return limits;
}

/* Does the origin's config replace the mirror's? A mirror of the same name is promoted as it is. */
static bool is_recreated(const struct ready_ctx *ctx, const struct ready_stream *origin,
                         const struct ready_stream *mirror)
{
    return ready_keeps_name(ctx, origin, mirror) && !text_equal(origin->name, mirror->name);
}

/* What the check has found besides its items. */
struct retention_notes {
    uint32_t deleting;                 /* origins that delete what is acknowledged */
    uint32_t keeping;                  /* of those, the ones that keep that retention */
    uint32_t other_limits;             /* mirrors whose limits would replace different ones */
    struct strbuf example;             /* the first of those */
    const struct ready_stream *harmed; /* the origin whose mirror can do the worst harm */
    uint32_t hazards;
};

static void judge_limits(struct ready_ctx *ctx, const char *name, const struct ready_stream *origin,
                         const struct ready_stream *mirror, struct retention_notes *notes)
{
    bool has_other_limits = false, has_other_replicas = false, outgrows = false;
    TEXT_BUF_IN(other, ctx->report->alloc);
    if (!is_recreated(ctx, origin, mirror) && is_promoted(ctx, mirror) &&
        !text_equal(origin->region, mirror->region)) {
        bool has_name = text_equal(origin->name, mirror->name);
        const struct ready_limits limits =
            has_name ? fit_limits(mirror, &origin->limits) : correct_limits(ctx, origin, mirror);
        put_other_limits(&limits, &origin->limits, &other);
        has_other_limits = other.length > 0;
        outgrows = has_name && limits.bytes != origin->limits.bytes &&
                   text_equal(origin->retention, "limits");
        has_other_replicas =
            strategy_is_across_domains(ctx->strategy) && mirror->replicas != origin->replicas &&
            (!has_name || ready_count_jetstream(ctx->facts, mirror->region) < origin->replicas);
        if (has_other_replicas) {
            ready_add_effect(ctx, "other-replicas", -1);
            put_limit(&other, "num_replicas", mirror->replicas, origin->replicas, ready_print);
        }
        if (has_name && other.length > 0) {
            const char *other_call =
                stream_is_bucket(origin->name) ? "CreateObjectStore" : "CreateStream";
            STRBUF_PUT(&other, ", so ", stream_is_kv(origin->name) ? "CreateKeyValue" : other_call,
                       " with the origin's config fails");
        }
    }
    if (text_equal(origin->retention, "limits")) {
        /* `copies` warns of the limits, except that an object store's mirror has no max_bytes. */
        if (outgrows) {
            ready_add_effect(ctx, "other-settings", -1);
            ready_add_remedy_once(ctx, "if a mirror holds more than its origin's max_bytes, run "
                                       "`farshore plan repair`");
        }
        ITEM(ctx, has_other_replicas || outgrows ? READY_WARN : READY_GO, name, "limits",
             other.length > 0 ? "; once promoted, it has " : "", other.text);
    } else if (other.length > 0) { /* `copies` compares no queue */
        if (has_other_limits) {
            ready_add_effect(ctx, "other-settings", -1);
        }
        ITEM(ctx, READY_WARN, name, "once promoted, it has ", other.text);
    }
    if (other.length > 0 && !outgrows && notes->other_limits++ == 0) {
        STRBUF_PUT(&notes->example, name, " with ", other.text);
    }
    ctx->report->has_failed = ctx->report->has_failed || other.has_failed;
}

/* A mirror that can only block is named without a warning: the failover is better for having it. */
static void judge_hazard(struct ready_ctx *ctx, const struct ready_stream *mirror,
                         struct retention_notes *notes)
{
    char name[READY_NAME_BYTES];
    const struct ready_stream *origin = ready_origin_of(ctx, mirror);
    if (origin == NULL || origin->hazard.why == NULL || mirror->is_queue_copy) {
        return;
    }
    if (notes->hazards++ == 0 || origin->hazard.loses_messages) {
        notes->harmed = origin;
    }
    ctx->cause.consequence = "Even without a failover, {mirrors} can make a queue lose messages.";
    ITEM(ctx, origin->hazard.loses_messages ? READY_WARN : READY_GO,
         ready_name_item(ctx, name, mirror->account, mirror->name),
         origin->hazard.loses_messages ? "it is not safe: " : "it restricts its origin: ",
         origin->name, " is ", origin->hazard.why);
}

static void report_hazards(struct ready_ctx *ctx, const struct retention_notes *notes)
{
    struct ready_number count;
    EVIDENCE(ctx, "; ", ready_print(&count, notes->hazards),
             notes->hazards == 1 ? " mirror" : " mirrors",
             notes->harmed->hazard.loses_messages ? " can lose messages: "
                                                  : " can restrict an origin: ",
             notes->harmed->name, " is ", notes->harmed->hazard.why);
    if (notes->harmed->hazard.loses_messages) {
        const char *fix = notes->harmed->hazard.fix;
        ADD_REMEDY(
            ctx, fix != NULL ? fix : "remove that cause",
            ", or delete the mirror and add the stream to failover.accept with the risk `empty`");
    }
}

/* The retention of the promoted stream, if that is not its origin's; else NULL. */
static const char *find_other_retention(const struct ready_ctx *ctx,
                                        const struct ready_stream *origin,
                                        const struct ready_stream *mirror)
{
    bool is_corrected =
        text_equal(mirror->retention, "interest") && !strategy_is_across_domains(ctx->strategy);
    const char *retention = is_corrected ? "limits" : mirror->retention;
    if (is_recreated(ctx, origin, mirror) || text_equal(retention, origin->retention)) {
        return NULL;
    }
    /* Across domains, a run makes this one change by an update. */
    bool can_update =
        text_equal(origin->retention, "interest") && text_equal(mirror->retention, "limits");
    return can_update && strategy_is_across_domains(ctx->strategy) ? NULL : retention;
}

/* An origin that deletes acknowledged messages has the result of G23. */
static void judge_queue(struct ready_ctx *ctx, const char *name, const struct ready_stream *origin,
                        const struct ready_stream *mirror, struct retention_notes *notes)
{
    const struct ready_finding *finding = ready_find_finding(ctx, origin, "G23", NULL);
    const char *other = find_other_retention(ctx, origin, mirror);
    const char *change = other != NULL ? "; once promoted, it has the retention " : NULL;
    notes->deleting++;
    notes->keeping += other == NULL ? 1 : 0;
    if (finding == NULL) { /* the parts end at the first NULL */
        ITEM(ctx, READY_GO, name, origin->name, " has the retention ", origin->retention, change,
             other);
        return;
    }
    if (other != NULL && finding->result != READY_GO) {
        ready_add_effect(ctx, "other-retention", -1);
    }
    ITEM(ctx, finding->result, name, finding->text, change, other);
}

static void judge_retention(struct ready_ctx *ctx, const struct ready_stream *mirror,
                            struct retention_notes *notes)
{
    char name[READY_NAME_BYTES];
    const struct ready_stream *origin = ready_origin_of(ctx, mirror);
    ready_name_item(ctx, name, mirror->account, mirror->name);
    if (origin == NULL || origin->retention == NULL) {
        ITEM(ctx, READY_UNKNOWN, name, "the retention of its origin ", mirror->origin,
             " is not known");
        return;
    }
    bool is_queue = !text_equal(origin->retention, "limits");
    if (is_queue) {
        judge_queue(ctx, name, origin, mirror, notes);
    }
    if (!is_queue || text_equal(origin->name, mirror->name)) {
        judge_limits(ctx, name, origin, mirror, notes);
    }
}

static void report_retention(struct ready_ctx *ctx, const struct retention_notes *notes)
{
    struct ready_number streams;
    if (ready_count(ctx, READY_UNKNOWN) < ctx->check->item_count) {
        EVIDENCE(ctx, ready_print(&streams, notes->deleting),
                 " of the mirrored streams delete what is ", "acknowledged");
        if (notes->keeping > 0) {
            EVIDENCE(ctx, "; ", ready_print(&streams, notes->keeping),
                     " of them keep that retention");
        }
    } else {
        EVIDENCE(ctx, "unknown whether the mirrored streams delete acknowledged messages");
    }
    ready_report_unknown(ctx, ", ");
    if (notes->deleting > 0) {
        ready_need_plan(ctx);
    }
    if (notes->other_limits > 0) {
        EVIDENCE(ctx, "; ", ready_print(&streams, notes->other_limits),
                 " would have other limits once promoted, such as ", notes->example.text);
        ADD_REMEDY(ctx, "give the mirrors their origins' limits with `nats stream edit`",
                   ctx->strategy == &strategy_names_not_kept ? ", or set failover.keep_names" : "");
    }
}

static void check_retention(struct ready_ctx *ctx)
{
    struct retention_notes notes = {0};
    if (!ready_need_region(ctx, ctx->standby)) {
        return;
    }
    strbuf_init(&notes.example, ctx->report->alloc);
    for (uint32_t i = 0; i < ctx->facts->stream_count; i++) {
        if (ready_is_mirror(ctx, &ctx->facts->streams[i])) {
            judge_retention(ctx, &ctx->facts->streams[i], &notes);
        }
    }
    if (ready_need_mirrors(ctx)) {
        report_retention(ctx, &notes);
    }
    for (uint32_t i = 0; i < ctx->facts->stream_count; i++) {
        if (ready_is_mirror(ctx, &ctx->facts->streams[i])) {
            judge_hazard(ctx, &ctx->facts->streams[i], &notes);
        }
    }
    if (notes.hazards > 0) {
        report_hazards(ctx, &notes);
    }
    ready_judge_queues(ctx);
    strbuf_destroy(&notes.example);
}

const struct ready_check_def ready_check_retention = {
    .id = "retention",
    .title = "retention survives a promotion",
    .consequence =
        "After a failover, {mirrors} will not store messages in the same way as the origin.",
    .unknown = COULD_NOT_CHECK("whether a failover would deliver acknowledged messages again"),
    .run = check_retention,
};
