/*
 * check_return.c - after a failover, would the old region return without harm, and with the messages
 * that were not replicated? The checks `gate` and `tails`.
 *
 * Facts: a source that cannot store a message reports no lag, no error and a fresh contact
 *        (nats-server 2.12.15), so its progress is compared with its origin's.
 * See:   include/farshore/core/formats/tail_mirror.h; tests/unit/core/guards/names/test_readiness_names.c
 */
#include "check_watchers.h"
#include "core/health/mirrors/orphans.h"
#include "core/model/model_impl.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/stream_limits.h"
#include "farshore/core/formats/tail_mirror.h"
#include "farshore/core/formats/watcher_report.h"
#include "farshore/core/health/view_alarms.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/view_account_api.h"
#include "farshore/core/views/view_return.h"
#include "farshore/core/views/view_run.h"

#define RATE_WINDOW_NS NS_PER_MINUTE
#define ADVISED_COVER_NS (15 * NS_PER_MINUTE) /* what `setup` sizes a tail mirror for */

struct tail_counts {
    uint32_t abandoned; /* held ones whose streams were deleted */
    uint32_t origins, missing, broken, impossible, held, gated, cleared, unwatched, small, copied;
    int64_t least_cover_ns; /* -1: no origin is written to */
};

/* ---- gates ---- */

/* A silent server counts with the tags that it had last. */
static bool has_gates(const struct ready_ctx *ctx, const char *region)
{
    for (size_t i = 0; i < view_regions(ctx->model); i++) {
        const char *silent = NULL;
        if (text_equal(ctx->model->regions[i].name, region) &&
            ready_silent_servers(ctx, region, &silent) > 0 && !view_has_gates(ctx->model, i)) {
            return false;
        }
    }
    return ready_all_have_gates(ctx->facts, region);
}

/* Append "1 of 3 in rg1 (not rg1-n2 and 1 more)". */
static void list_servers(struct ready_ctx *ctx, const char *region, bool is_counted)
{
    struct ready_number with, all;
    const char *without = NULL;
    uint32_t gated = 0, count = ready_silent_servers(ctx, region, &without);
    uint32_t silent = count;
    for (uint32_t i = 0; i < ctx->facts->server_count; i++) {
        const struct ready_server *server = &ctx->facts->servers[i];
        if (server->has_jetstream && text_equal(server->region, region)) {
            ITEM(ctx, READY_GO, server->name, server->has_gate ? "has a gate" : "has no gate");
            count++;
            gated += server->has_gate ? 1 : 0;
            without = without == NULL && !server->has_gate ? server->name : without;
        }
    }
    if (!is_counted) {
        return;
    }
    EVIDENCE(ctx, ctx->check->evidence.length > 0 ? ", " : "servers with a gate: ",
             ready_print(&with, gated), " of ", ready_print(&all, count), " in ", region);
    if (gated > 0 && without != NULL) {
        uint32_t more = (silent > 0 ? silent : count - gated) - 1;
        EVIDENCE(ctx, " (", silent > 0 ? "no response from " : "not ", without);
        if (more > 0) {
            EVIDENCE(ctx, " and ", ready_print(&all, more), " more");
        }
        if (silent > 0 && count - gated > silent) {
            EVIDENCE(ctx, "; ", ready_print(&all, count - gated - silent), " without one");
        }
        EVIDENCE(ctx, ")");
    }
}

/* True only if every server has responded, and none declares a gate. */
static bool has_no_gate(const struct ready_ctx *ctx)
{
    const char *silent = NULL;
    for (uint32_t i = 0; i < ctx->facts->region_count; i++) {
        if (ready_silent_servers(ctx, ctx->facts->regions[i].name, &silent) > 0) {
            return false;
        }
    }
    for (uint32_t i = 0; i < ctx->facts->server_count; i++) {
        if (ctx->facts->servers[i].has_gate) {
            return false;
        }
    }
    return true;
}

/* With one replica there is no election, so the old copy serves before it learns of the failover. */
static void list_single_replicas(struct ready_ctx *ctx, const struct ready_stream *origin)
{
    char name[READY_NAME_BYTES];
    uint32_t count = 0;
    const struct ready_consumer *consumers = ready_find_consumers(ctx->facts, origin, &count);
    if (origin->replicas == 1) {
        ITEM(
            ctx, READY_WARN, ready_name_item(ctx, name, origin->account, origin->name),
            stream_is_kv(origin->name)
                ? "the bucket has one replica: on its return a lock can have two holders"
            : stream_is_bucket(origin->name)
                ? "the bucket has one replica: on its return it accepts writes that are then erased"
                : "the stream has one replica: on its return it accepts writes that are then "
                  "erased");
    }
    for (uint32_t i = 0; i < count; i++) {
        if (origin->replicas == 1 || consumers[i].replicas == 1) {
            ITEM(ctx, READY_WARN, ready_name_item(ctx, name, origin->account, origin->name),
                 "the consumer ", consumers[i].name,
                 " has one replica: on its return it delivers old messages, and can stop its "
                 "clients");
        }
    }
}

bool ready_is_replaced(const struct ready_ctx *ctx, const struct ready_stream *stream)
{
    const struct ready_stream *mirror = ready_any_mirror(ctx, stream);
    return mirror != NULL && ready_keeps_name(ctx, stream, mirror) &&
           ready_is_application(ctx, stream) && !subjects_are_fenced(stream->subjects);
}

/* A watcher reads the same files as its server's gate. */
static void list_faulty_gates(struct ready_ctx *ctx)
{
    static const struct ready_cause cause = {
        .consequence = "At the next restart, {servers} may stay down or start unchecked, because "
                       "the gate would not work."};
    for (uint32_t i = 0; i < ctx->facts->server_count; i++) {
        const struct ready_server *server = &ctx->facts->servers[i];
        if (server->has_gate && watcher_is_gate_fault(server->watcher.login_problem)) {
            ctx->cause = cause;
            ITEM(ctx, READY_WARN, server->name, server->watcher.login_problem);
            ready_add_remedy_once(
                ctx, "correct gate.yaml and the files beside it before a server restarts");
        }
    }
}

static void check_gate(struct ready_ctx *ctx)
{
    struct ready_number count;
    if (!view_has_system_account(ctx->model)) {
        ready_leave_unchecked(ctx, "the gates of the servers are");
        return;
    }
    if (!ready_need_region(ctx, ctx->primary)) {
        return;
    }
    ready_note_age(ctx, ctx->facts_age_ns);
    bool has_none = has_no_gate(ctx);
    if (has_none) {
        EVIDENCE(ctx, "no server has a gate");
    }
    for (uint32_t i = 0; i < ctx->facts->region_count; i++) {
        const struct ready_region *region = &ctx->facts->regions[i];
        if (region->role == ROLE_PRIMARY || region->role == ROLE_STANDBY) {
            list_servers(ctx, region->name, !has_none);
        }
    }
    for (uint32_t i = 0; i < ctx->facts->stream_count; i++) {
        const struct ready_stream *stream = &ctx->facts->streams[i];
        if (ready_is_replaced(ctx, stream) && !has_gates(ctx, stream->region)) {
            list_single_replicas(ctx, stream);
        }
    }
    if (ready_count(ctx, READY_WARN) > 0) {
        EVIDENCE(ctx,
                 "; at risk with one replica: ", ready_print(&count, ready_count(ctx, READY_WARN)));
        REMEDY(ctx, "give each server a gate: `farshore setup gate`; or give these three replicas");
    } else if (!has_gates(ctx, ctx->primary)) {
        EVIDENCE(ctx, "; after a failover, ", ctx->primary,
                 " must not restart by itself: follow `plan return`");
    }
    list_faulty_gates(ctx);
}

const struct ready_check_def ready_check_gate = {
    .id = "gate",
    .title = "a region that returns by itself harms no application",
    .consequence = "If a failed region restarts by itself, it can accept writes that are then "
                   "erased, or stop consumers.",
    .unknown = COULD_NOT_CHECK("whether a failed region could restart without harm"),
    .except = &strategy_domains,
    .run = check_gate,
};

/* ---- tail mirrors ---- */

#define DELETE_ABANDONED                                                                           \
    "save the tail mirror of a deleted stream with `nats stream backup` if you need its "          \
    "messages, then run `nats stream rm " TAIL_MIRROR_PREFIX "NAME`"

/* By how long the origin's last message is newer than the tail mirror's; 0 when none is missing. */
static int64_t lag_ns(const struct ready_stream *origin, const struct ready_stream *tail)
{
    int64_t copied = wide_add(wide_signed(tail->tail.after_seq), wide_signed(tail->last_seq));
    int64_t stored_ns = tail->last_ns > tail->created_ns ? tail->last_ns : tail->created_ns;
    return copied < wide_signed(origin->last_seq) && origin->last_ns > stored_ns && stored_ns > 0
               ? origin->last_ns - stored_ns
               : 0;
}

/* The origin's rate of the last minute, or the tail mirror's own average if that is higher. */
static int64_t bytes_per_s(const struct ready_ctx *ctx, const struct ready_stream *origin,
                           const struct ready_stream *tail)
{
    const struct model *model = ctx->model;
    const struct ready_stream *sample = tail->msgs > 0 ? tail : origin;
    uint32_t row = model_find_stream(model, ready_account_name(ctx, origin->account), origin->name);
    int64_t rate = row != ROW_NONE ? history_rate(&model->streams[row].history, RATE_WINDOW_NS) : 0;
    int64_t span_ns =
        wide_later(wide_minus(model->at_ns, wide_count(tail->first_ns)), RATE_WINDOW_NS);
    return wide_later(wide_scale(rate, sample->bytes, sample->msgs),
                      tail->first_ns > 0 ? wide_scale(tail->bytes, NS_PER_S, span_ns) : 0);
}

/* Do its files have all its messages, and do gates set them aside? A counter may keep only its last increments. */
static bool is_gated(const struct ready_ctx *ctx, const struct ready_stream *origin)
{
    bool drops_increments = origin->has_counters && origin->limits.msgs_per_subject > 0;
    return !text_equal(origin->storage, "memory") && !drops_increments &&
           has_gates(ctx, origin->region);
}

/* Are its messages set aside, however the region returns? */
static enum tri is_preserved(const struct ready_ctx *ctx, const struct ready_stream *origin)
{
    return is_gated(ctx, origin) ? ready_has_watchers(ctx, origin->region) : TRI_NO;
}

/* A tail mirror discards its oldest messages, so it saves only the end of a longer outage. */
static void judge_cover(struct ready_ctx *ctx, const char *name, const struct ready_stream *origin,
                        const struct ready_stream *tail, struct tail_counts *counts)
{
    struct ready_number bytes, cover, needed;
    int64_t rate = bytes_per_s(ctx, origin, tail);
    if (rate == 0 || tail->limits.bytes <= 0) {
        ITEM(ctx, READY_GO, name, tail->name, " is replicating, and has ",
             ready_print_bytes(&bytes, tail->bytes));
        return;
    }
    int64_t cover_s = tail->limits.bytes / rate, cover_ns = wide_scale(cover_s, NS_PER_S, 1);
    int64_t needed_ns = wide_later(ctx->facts->lag_warn_ns, ctx->model->hold_ns);
    if (counts->least_cover_ns < 0 || cover_ns < counts->least_cover_ns) {
        counts->least_cover_ns = cover_ns;
    }
    if (cover_ns >= needed_ns || is_preserved(ctx, origin) == TRI_YES) {
        ITEM(ctx, READY_GO, name, tail->name, " is replicating, and has ",
             ready_print_bytes(&bytes, tail->bytes), "; it covers ", ready_print(&cover, cover_s),
             " s of writes at today's rate");
        return;
    }
    counts->small++;
    ITEM(ctx, READY_WARN, name, tail->name, " covers only ", ready_print(&cover, cover_s),
         " s of writes at today's rate, so a lag or an outage of ",
         ready_print_time(&needed, needed_ns), " would lose messages; it needs ",
         ready_print_bytes(&bytes,
                           wide_scale(rate, wide_later(needed_ns, ADVISED_COVER_NS), NS_PER_S)));
}

/* Returns whether it follows. */
static bool judge_existing(struct ready_ctx *ctx, const char *name,
                           const struct ready_stream *origin, const struct ready_stream *tail)
{
    struct ready_number number;
    if (!text_equal(tail->sources, origin->name)) {
        ITEM(ctx, READY_WARN, name, tail->name, " does not source it");
    } else if (!text_equal(tail->region, origin->region)) {
        ITEM(ctx, READY_WARN, name, tail->name, " is in ", tail->region, ", but the origin is in ",
             origin->region);
    } else if (tail->tail.error != NULL) {
        ITEM(ctx, READY_WARN, name, tail->name, " is not replicating: ", tail->tail.error);
    } else if (tail->tail.active_ns < 0) {
        ITEM(ctx, READY_WARN, name, tail->name,
             " is not replicating: it has had no contact with the origin");
    } else if (tail->tail.active_ns > TAIL_LAG_NS) {
        ITEM(ctx, READY_WARN, name, tail->name,
             " is not replicating: its last contact with the origin was ",
             ready_print_time(&number, tail->tail.active_ns), " ago");
    } else if (lag_ns(origin, tail) > TAIL_LAG_NS) {
        ITEM(ctx, READY_WARN, name, tail->name,
             " is not replicating: the origin's last message is ",
             ready_print_time(&number, lag_ns(origin, tail)), " newer than its own");
    } else {
        return true;
    }
    return false;
}

static bool has_queue_copy(const struct ready_ctx *ctx, const struct ready_stream *origin)
{
    uint32_t row = origin->first_copy;
    while (row != 0 && !ctx->facts->streams[row - 1].is_queue_copy) {
        row = ctx->facts->streams[row - 1].next_copy;
    }
    return row != 0;
}

static void judge_origin(struct ready_ctx *ctx, const struct ready_stream *origin,
                         struct tail_counts *counts)
{
    char name[READY_NAME_BYTES];
    char tail_name[STREAM_NAME_BYTES];
    bool has_name = tail_mirror_name(origin->name, tail_name);
    const struct ready_stream *tail =
        has_name ? ready_find_stream(ctx->facts, origin->account, tail_name) : NULL;
    const char *obstacle = has_name ? origin->tail_obstacle : "its name is too long";
    counts->origins++;
    if (tail != NULL && tail->tail.is_held) {
        return; /* the held one has an item of its own */
    }
    ready_name_item(ctx, name, origin->account, origin->name);
    enum tri is_saved = is_preserved(ctx, origin);
    if (tail != NULL && judge_existing(ctx, name, origin, tail)) {
        judge_cover(ctx, name, origin, tail, counts);
    } else if (tail != NULL) {
        counts->broken++;
    } else if (is_saved != TRI_NO) {
        counts->gated++;
        ctx->check->is_unchecked = ctx->check->is_unchecked || is_saved == TRI_UNKNOWN;
        ITEM(ctx, READY_GO, name, "needs no tail mirror: the gates and watchers of ",
             origin->region, " set its files aside",
             is_saved == TRI_UNKNOWN ? ", provided that the watchers run" : "");
    } else if (is_gated(ctx, origin)) {
        counts->unwatched++;
        ctx->cause.follows = "watchers";
        ITEM(ctx, READY_WARN, name, "no tail mirror, and not every server of ", origin->region,
             " has a working watcher: a network outage or a frozen machine would erase the "
             "messages that its mirror lacks");
    } else if (ready_is_cleared(ctx, origin, "G33", "no-tail")) {
        counts->cleared++;
        ITEM(ctx, READY_GO, name, "has no tail mirror, and a failover needs no waiver for that");
    } else if (has_queue_copy(ctx, origin)) {
        counts->copied++;
        ITEM(ctx, READY_WARN, name, "a failover would delete the jobs that its copy lacks");
    } else if (obstacle != NULL) {
        counts->impossible++;
        ITEM(ctx, READY_WARN, name, "cannot have a tail mirror: ", obstacle);
    } else if (!ready_has_region(ctx, origin->region)) {
        ITEM(ctx, READY_UNKNOWN, name, "no tail mirror is known, but not every server of ",
             origin->region, " listed its streams");
    } else {
        counts->missing++;
        ITEM(ctx, READY_WARN, name,
             "no tail mirror: a failover would delete the messages that its mirror lacks");
    }
}

/* Has the owner deleted the held tail mirror's stream? An unfinished run may yet create it again. */
static bool is_abandoned(const struct ready_ctx *ctx, const struct ready_stream *tail)
{
    const char *origin = tail_mirror_origin(tail->name);
    struct alarms_view alarms;
    struct acting_view acting;
    for (uint32_t i = 0; i < ctx->facts->stream_count; i++) {
        const struct ready_stream *row = &ctx->facts->streams[i];
        if ((text_equal(row->name, origin) || text_equal(row->origin, origin)) &&
            text_equal(row->account, tail->account)) {
            return false;
        }
    }
    view_alarms(ctx->model, &alarms);
    view_acting(ctx->model, &acting);
    return ready_unknown_region(ctx) == NULL && alarms.counts[ALARM_UNFINISHED] == 0 &&
           acting.severity == SEV_OK;
}

static void judge_abandoned(struct ready_ctx *ctx, const struct ready_stream *tail)
{
    char name[READY_NAME_BYTES];
    struct ready_number count;
    ctx->cause = (struct ready_cause){
        .consequence =
            "No run will reconcile {mirrors}, because the stream was deleted after its failover.",
        .fix = DELETE_ABANDONED};
    ITEM(ctx, READY_WARN, ready_name_item(ctx, name, tail->account, tail->name), "held in ",
         tail->region, " since a failover; deleting it discards up to ",
         ready_print(&count, tail->msgs), " unreplicated ",
         tail->msgs == 1 ? "message" : "messages");
}

static void judge_held(struct ready_ctx *ctx, const struct ready_stream *tail)
{
    char name[READY_NAME_BYTES];
    struct ready_number seq;
    ready_name_item(ctx, name, tail->account, tail->name);
    ctx->cause.consequence =
        "An earlier failover is not cleaned up, so its unreplicated messages may still be missing.";
    if (tail->leader != NULL && tail->msgs == 0) {
        ITEM(ctx, READY_WARN, name, "held in ", tail->region,
             " since a failover, and empty: it replicates no origin");
        return;
    }
    ITEM(ctx, READY_WARN, name, "held in ", tail->region, " since a failover: any messages of ",
         tail_mirror_origin(tail->name), " after sequence ",
         ready_print(&seq, wide_signed(tail->tail.after_seq)), " wait for reconcile");
}

static void report(struct ready_ctx *ctx, const struct tail_counts *counts)
{
    struct ready_number good;
    struct ready_number all;
    if (strategy_erases_origins(ctx->strategy)) {
        EVIDENCE(ctx, ready_print(&good, ready_count(ctx, READY_GO) - counts->cleared), " of ",
                 ready_print(&all, counts->origins), " origins have ",
                 counts->gated > 0 ? "gates with watchers, or " : "", "a working tail mirror");
    } else {
        EVIDENCE(ctx, "not needed: keep_names is off");
    }
    if (ctx->check->is_unchecked) {
        EVIDENCE(ctx, "; the gates' watchers could not be asked");
    }
    if (counts->least_cover_ns >= 0) {
        EVIDENCE(ctx, "; the shortest cover is ",
                 ready_print(&all, counts->least_cover_ns / NS_PER_S), " s at today's rate");
    }
    if (counts->small > 0) {
        ADD_REMEDY(ctx,
                   "enlarge the small ones: `nats stream edit " TAIL_MIRROR_PREFIX
                   "NAME --max-bytes SIZE`; or, for streams on disk, install gates and watchers");
    }
    if (counts->unwatched > 0) {
        ADD_REMEDY(ctx, "run a watcher beside each server: `farshore setup gate`; or create tail "
                        "mirrors: `farshore setup --tail-mirrors`");
    }
    if (counts->held > 0) {
        EVIDENCE(ctx, "; held since a failover: ", ready_print(&all, counts->held));
        ADD_REMEDY(ctx,
                   "reconcile and replace the held ones: `farshore plan failback`, or `demote`");
    }
    if (counts->abandoned > 0) {
        EVIDENCE(ctx, "; held for deleted streams: ", ready_print(&all, counts->abandoned));
        ADD_REMEDY(ctx, DELETE_ABANDONED);
    }
    if (counts->missing > 0) {
        ADD_REMEDY(ctx, "create the missing ones: `farshore setup --tail-mirrors`; or, for streams "
                        "on disk, install gates: `farshore setup gate`");
    }
    if (counts->copied > 0) {
        ADD_REMEDY(ctx, "for queues on disk, install gates: `farshore setup gate`; list those in "
                        "memory in failover.accept, with the risk `unrecoverable`");
    }
    if (counts->broken > 0) {
        ADD_REMEDY(ctx, "if one is still not replicating after a minute, replace it: `nats stream "
                        "rm " TAIL_MIRROR_PREFIX "NAME`, then `farshore setup --tail-mirrors`");
    }
    if (counts->impossible > 0) {
        ADD_REMEDY(
            ctx,
            "where a stream cannot have one, remove the cause, or install gates if it is on disk");
    }
}

static void check_tail_mirrors(struct ready_ctx *ctx)
{
    struct tail_counts counts = {.least_cover_ns = -1};
    bool is_needed = strategy_erases_origins(ctx->strategy);
    if ((is_needed || !ready_knows_streams(ctx)) && !ready_need_region(ctx, ctx->primary)) {
        return;
    }
    if (is_needed && !ready_has_listing(ctx, ctx->standby)) {
        (void)ready_need_region(ctx, ctx->standby);
        return;
    }
    ready_note_age(ctx, ctx->facts_age_ns);
    for (uint32_t i = 0; i < ctx->facts->stream_count; i++) {
        const struct ready_stream *stream = &ctx->facts->streams[i];
        if (stream->tail.is_held &&
            orphans_is_kept(ctx->model, stream->region, ready_account_name(ctx, stream->account),
                            stream->name)) {
            continue;
        }
        if (stream->tail.is_held && is_abandoned(ctx, stream)) {
            counts.abandoned++;
            judge_abandoned(ctx, stream);
        } else if (stream->tail.is_held) {
            counts.held++;
            judge_held(ctx, stream);
        } else if (ready_is_replaced(ctx, stream)) {
            judge_origin(ctx, stream, &counts);
        }
    }
    report(ctx, &counts);
}

const struct ready_check_def ready_check_tail_mirrors = {
    .id = "tails",
    .title = "a failover leaves no message unrecoverable",
    .consequence = "If {primary} fails, the last messages of {streams} may be lost for good, even "
                   "if {primary} returns.",
    .unknown = COULD_NOT_CHECK("whether unreplicated messages could be recovered after a failover"),
    .except = &strategy_domains,
    .run = check_tail_mirrors,
};
