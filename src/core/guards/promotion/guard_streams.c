/*
 * guard_streams.c - guards for fences, subject ownership, retention, disk space and mirrors.
 *
 * How:   GUARD_ALL checks all of the plan's streams. Before a step, only that step's stream is
 *        checked, against a fresh STREAM.NAMES response.
 * Rules: servers do not check a restored stream's subjects for overlap, so farshore must. Before a
 *        step, an unknown owner of a subject is a STOP. They do check an update, in the order of
 *        the meta log, so a promotion in place needs no query within one JetStream domain.
 * See:   guard_impl.h; tests/unit/core/guard/test_guard.c
 */
#include <string.h>

#include "core/guards/consumers/guard_in_flight.h"
#include "core/health/mirrors/origin_break.h"
#include "core/plan/names/plan_holes.h"
#include "core/util/versions.h"
#include "farshore/base/text.h"
#include "farshore/core/events/handover.h"
#include "farshore/core/formats/pair_notes.h"
#include "farshore/core/formats/stream_limits.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/view_kept.h"
#include "guard_carried.h"

#define FLOOR_SAMPLE_NS (10 * NS_PER_S) /* a console samples the consumers this often */
#define OUT_OF_ORDER_MOST 1000  /* finished jobs above a floor: the default max_ack_pending */
#define BUSY_NS (60 * NS_PER_S) /* a queue with a newer message is in use */

/* ---- subject ownership ---- */

/* What STREAM.NAMES reported about one stream's subjects. */
struct owners {
    bool is_reported;    /* there was a response for every subject */
    const char *other;   /* an unexpected stream that owns one of the subjects, or NULL */
    const char *subject; /* the subject that `other` owns */
    bool is_origin;      /* the origin still owns one of the subjects */
};

static bool is_allowed(const struct guard_ctx *ctx, const struct plan_stream *stream,
                       const char *owner)
{
    if (ctx->step != GUARD_ALL) {
        const char *successor = ctx->plan->steps[ctx->step].stream;
        /* The meta leader may still list the interim stream's reserving subject. If that is true, it refuses. */
        bool is_interim = text_equal(successor, stream->origin) &&
                          text_equal(owner, stream->mirror) &&
                          !guard_needs_owners(ctx->plan, ctx->step);
        return is_interim || text_equal(owner, successor);
    }
    return strcmp(owner, plan_gives_subjects_in(ctx->plan) == ctx->plan->to ? stream->successor
                                                                            : stream->origin) == 0;
}

static bool take_owner(const struct guard_ctx *ctx, const struct plan_stream *stream,
                       const char *subject, struct owners *out)
{
    bool is_reported = false;
    for (size_t i = 0; i < ctx->facts->owner_count; i++) {
        const struct plan_owner *row = &ctx->facts->owners[i];
        if (strcmp(row->account, stream->account) != 0 || strcmp(row->subject, subject) != 0) {
            continue;
        }
        is_reported = true;
        if (row->stream == NULL || is_allowed(ctx, stream, row->stream) ||
            strcmp(row->stream, PAIR_NOTES) == 0) {
            continue;
        }
        if (strcmp(row->stream, stream->origin) == 0 &&
            strategy_shares_names(ctx->plan->strategy, ctx->plan->from, ctx->plan->to)) {
            out->is_origin = true;
        } else {
            out->other = row->stream;
            out->subject = row->subject;
        }
    }
    return is_reported;
}

static struct owners owners_of(const struct guard_ctx *ctx, const struct plan_stream *stream)
{
    struct owners owners = {.is_reported = stream->subjects != NULL};
    for (struct json_list list = json_list(json_span_text(stream->subjects), "");
         json_list_string(&list);) {
        char subject[NAME_MAX_BYTES];
        (void)json_get_text(list.item, "", subject, sizeof(subject));
        owners.is_reported = take_owner(ctx, stream, subject, &owners) && owners.is_reported;
    }
    return owners;
}

static void find_unneeded(struct guard_ctx *ctx)
{
    FIND(ctx, GUARD_GO, -1, "no step of this plan needs this check");
    guard_set_check(ctx, GUARD_NOT_APPLICABLE);
}

/* True, with a finding, if the step's own request is the check of its subjects. */
static bool is_left_to_servers(struct guard_ctx *ctx)
{
    bool is_left = ctx->step != GUARD_ALL && ctx->facts->owner_count == 0 &&
                   !guard_needs_owners(ctx->plan, ctx->step);
    if (is_left) {
        UNCHECKABLE(ctx, "the servers refuse this step if another stream has one of the subjects");
    }
    return is_left;
}

/* ---- the fence ---- */

/* Report a STOP, and return true, if an unseen origin's offline servers prevent the fence. */
static bool find_unopened(struct guard_ctx *ctx)
{
    const struct plan *plan = ctx->plan;
    bool is_flagged = false;
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        is_flagged = is_flagged || plan->streams[i].unseen.is_listed;
    }
    if (!is_flagged || versions_all_from(ctx->model, ctx->from, 2, 11, 4) != TRI_YES) {
        return false;
    }
    FIND(ctx, GUARD_STOP, 0, "the servers refuse the fence: the meta leader has flagged ",
         plan->from, " offline",
         plan->verb == VERB_FENCE ? "" : ", and does not know the names of its servers");
    if (plan->verb != VERB_FENCE) {
        SET_REMEDY(ctx, "Name the servers: add --stream-config FILE with the saved output of ",
                   "`nats stream info STREAM --json`, or with {\"config\": CONFIG, \"cluster\": ",
                   "{\"replicas\": [{\"name\": SERVER}]}}.");
        guard_set_console_remedy(
            ctx, "A saved config can be given only in a shell: see `farshore help plan {verb}`.");
    }
    return true;
}

/* Without the system account, the fence window cannot be reopened. True if that was reported. */
static bool find_unopenable(struct guard_ctx *ctx, enum fence_window window)
{
    if (window == FENCE_CLOSED) {
        FIND(ctx, GUARD_STOP, 0, "the servers refuse the fence: the meta leader has flagged ",
             ctx->plan->from, " offline, and reopening that needs the system account");
        SET_REMEDY(ctx, "Ask the operator of the servers to start one server of each stream in ",
                   ctx->plan->from, ", or to run this failover with system account credentials.");
    } else if (window == FENCE_UNCERTAIN || window == FENCE_UNKNOWN) {
        FIND_REASON(ctx, "window", NULL, NULL, GUARD_WARN, 0,
                    "the servers may already refuse the fence, and reopening the fence window ",
                    "needs the system account");
        SET_SHELL_REMEDY(ctx,
                         "Run the plan at once, with --waive G5. A refused fence changes nothing.");
    } else {
        return false;
    }
    return true;
}

static void check_fence_window(struct guard_ctx *ctx)
{
    const char *verb =
        ctx->plan->verb == VERB_FENCE ? ": `farshore plan reopen` reopens the fence window" : "";
    struct fence_view fence;
    struct ready_number left;
    view_fence(ctx->model, ctx->from, &fence);
    bool is_opened = guard_will(ctx, STEP_ANNOUNCES);
    if (!model_has_system_account(ctx->model) && find_unopenable(ctx, fence.window)) {
        return;
    }
    if (!is_opened && fence.window != FENCE_NOT_NEEDED && find_unopened(ctx)) {
        return;
    }
    switch (fence.window) {
    case FENCE_NOT_NEEDED:
        FIND(ctx, GUARD_GO, 0, ctx->plan->from, " is up: its servers accept a fence");
        return;
    case FENCE_OPEN:
        FIND(ctx, GUARD_GO, 0, "the servers accept a fence for another ",
             ready_print_time(&left, fence.left_ns),
             is_opened ? "; after that, the plan reopens the fence window" : "");
        return;
    case FENCE_ALWAYS:
        FIND(ctx, GUARD_GO, 0, "servers of these versions always accept a fence");
        return;
    case FENCE_UNCERTAIN:
    case FENCE_UNKNOWN:
        FIND_REASON(ctx, "window", NULL, NULL, is_opened ? GUARD_GO : GUARD_WARN, 0,
                    "the servers may already refuse a fence",
                    is_opened ? ": the plan reopens the fence window" : verb);
        return;
    case FENCE_CLOSED:
        FIND(ctx, is_opened ? GUARD_GO : GUARD_STOP, 0, "the servers refuse a fence because ",
             ctx->plan->from, " shut down cleanly",
             is_opened         ? ": the plan reopens the fence window"
             : verb[0] != '\0' ? verb
                               : ", and farshore received no STATSZ from it with which to reopen "
                                 "the fence window");
        return;
    }
}

static bool is_known_parked(const struct guard_ctx *ctx, const struct plan_stream *stream)
{
    struct kept_config config = {0};
    return view_kept_config_in(ctx->model, stream->origin_region, stream->account, stream->origin,
                               &config) &&
           config_is_parked(config.raw);
}

static void check_fence(struct guard_ctx *ctx)
{
    const struct plan *plan = ctx->plan;
    uint32_t count = 0;

    if (guard_has_step(ctx, STEP_FENCES)) {
        check_fence_window(ctx);
        return;
    }
    if (is_left_to_servers(ctx)) {
        return;
    }
    const struct plan_range range = guard_range(ctx);
    for (uint32_t i = range.begin; i < range.end; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        if (stream->is_promoted || stream->is_relocated || stream->naming.is_left ||
            stream->lack != NULL || !guard_is_about(ctx, stream)) {
            continue;
        }
        struct owners owners = owners_of(ctx, stream);
        count++;
        if (owners.is_origin) {
            FIND_REASON(ctx, "not-fenced", stream->account, stream->origin, GUARD_STOP, 0,
                        stream->origin, " still has its subjects: fence it, then promote");
        } else if (!owners.is_reported && !is_known_parked(ctx, stream)) {
            FIND_REASON(ctx, "fence-unknown", stream->account, stream->origin,
                        ctx->step == GUARD_ALL ? GUARD_WARN : GUARD_STOP, -1,
                        "the servers did not report whether ", stream->origin, " is fenced",
                        ctx->step == GUARD_ALL ? "; a run checks that before it promotes" : "");
        }
    }
    if (count == 0) {
        find_unneeded(ctx);
    } else if (!guard_has_found(ctx)) {
        FIND(ctx, GUARD_GO, 0, "every origin is already fenced");
    }
}

const struct guard guard_fence = {
    .id = "G5",
    .risk = "fence",
    .title = "Fence of the origins",
    .judge = check_fence,
    .variant = {&strategy_domains, NULL, "across JetStream domains, a dead region is not fenced"},
    .day = {.outlook = OUTLOOK_MOMENTARY},
    .verbs = VERB_ONLY_FENCES | VERB_LOSES_MESSAGES | VERB_MOVES_LIVE,
    .before = STEP_FENCES | STEP_COMMITS_PROMOTION | STEP_SETS_SUCCESSOR,
    .waiver = WAIVE_WARN,
    .accepts = "that the servers may refuse the fence",
    .retry = GUARD_RETRY_WHILE_SUBJECTS_UNKNOWN,
    .is_about_origins = true,
    .remedy = "Fence the origin first: `farshore plan failover` and `farshore plan reopen` do so, "
              "also when the servers refuse a plain fence.",
    .console_remedy = "Block writes to the old stream first. :failover does that too.",
    .go = "The servers still accept the fence, or the plan reopens their window. Before a "
          "promotion: no origin still has its subjects.",
    .warn = "The servers may no longer accept the fence.",
    .stop = "The servers refuse the fence and no step reopens their window, or an origin still has "
            "its subjects.",
};

/* ---- exactly one writer ---- */

/* The name of another scanned stream whose subjects overlap with this stream's, or NULL. */
static const char *find_overlap(const struct guard_ctx *ctx, const struct plan_stream *stream)
{
    const struct ready_facts *survey = ctx->facts->survey;
    if (survey == NULL || stream->subjects == NULL) {
        return NULL;
    }
    const struct ready_stream *const skip[2] = {
        ready_find_stream_in(survey, ctx->plan->from, stream->account, stream->origin),
        ready_find_stream_in(survey, ctx->plan->to, stream->account, stream->mirror)};
    for (struct json_list list = json_list(json_span_text(stream->subjects), "");
         json_list_string(&list);) {
        char subject[NAME_MAX_BYTES];
        (void)json_get_text(list.item, "", subject, sizeof(subject));
        const struct ready_stream *rival =
            ready_find_overlap(survey, stream->account, subject, skip);
        if (rival != NULL) {
            return rival->name;
        }
    }
    return NULL;
}

/* Check that no other stream owns the subjects. Returns true if all owners were reported. */
static bool check_writer(struct guard_ctx *ctx, const struct plan_stream *stream)
{
    struct owners owners = owners_of(ctx, stream);
    const char *rival = owners.other == NULL ? find_overlap(ctx, stream) : NULL;
    if (verb_has(ctx->plan->verb, VERB_ONLY_UNFENCES) && stream->is_promoted &&
        !strategy_is_across_domains(ctx->plan->strategy)) { /* else G61 */
        FIND_REASON(ctx, "promoted", stream->account, stream->origin, GUARD_STOP, 0, stream->mirror,
                    " has replaced ", stream->origin,
                    ": after an unfence, both would accept writes");
    } else if (owners.other != NULL || rival != NULL) {
        FIND_REASON(ctx, "overlap", stream->account, stream->origin, GUARD_STOP, 0,
                    owners.other != NULL ? owners.other : rival, " captures ",
                    owners.other != NULL ? owners.subject : "the same subjects",
                    owners.other != NULL ? ", as does " : " as ", stream->origin,
                    ": subjects must not overlap");
    } else if (!owners.is_reported && ctx->step != GUARD_ALL) {
        FIND_REASON(ctx, "owner-unknown", stream->account, stream->origin, GUARD_STOP, -1,
                    "no server reported which stream has the subjects of ", stream->origin);
    }
    return owners.is_reported;
}

static void check_writers(struct guard_ctx *ctx)
{
    const struct plan *plan = ctx->plan;
    uint32_t unknown = 0;
    uint32_t count = 0;
    /* A swap's FILL takes no subjects, which the interim stream still reserves. */
    bool is_reserved = ctx->step != GUARD_ALL && plan->steps[ctx->step].kind == DO_FILL &&
                       plan_step_value(&plan->steps[ctx->step], PLAN_INTERIM) != NULL;
    if (is_reserved || is_left_to_servers(ctx)) {
        return;
    }
    const struct plan_range range = guard_range(ctx);
    for (uint32_t i = range.begin; i < range.end; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        if (stream->lack == NULL && !stream->is_relocated && guard_is_about(ctx, stream)) {
            count++;
            unknown += check_writer(ctx, stream) ? 0 : 1;
        }
    }
    if (guard_has_found(ctx)) {
        return;
    }
    if (count == 0) {
        find_unneeded(ctx);
    } else if (unknown > 0) {
        UNCHECKABLE(ctx,
                    "no overlapping stream is known; a run queries the subjects before each step");
    } else {
        FIND(ctx, GUARD_GO, 0, "no other stream has overlapping subjects");
    }
}

const struct guard guard_writers = {
    .id = "G8",
    .title = "Subject overlap",
    .judge = check_writers,
    .day = {.check = "subjects",
            .remedy = "remove the subjects from the other stream: servers allow an overlap across "
                      "domains, and both streams would store every message"},
    .verbs = VERB_LOSES_MESSAGES | VERB_MOVES_LIVE | VERB_ONLY_UNFENCES,
    .before = STEP_COMMITS_PROMOTION | STEP_SETS_SUCCESSOR | STEP_UNFENCES,
    .retry = GUARD_RETRY_WHILE_SUBJECTS_UNKNOWN,
    .remedy = "Remove the subject from the other stream (`nats stream edit`), or name only the "
              "other origins with --streams. If the servers did not respond, try again.",
    .console_remedy = "Remove the subject from the other stream, or wait if the servers did not "
                      "respond. Or choose other streams: :{verb} NAME,NAME.",
    .go = "After the fence, only the origin and its promoted stream have any of the subjects.",
    .stop = "Another stream has one of the subjects, or the servers did not respond.",
    .not_checked =
        "The subjects were not queried for the plan. A run queries them before each step.",
};

/* ---- retention, disk space, probes and mirrors ---- */

/* Set the last finding's remedy to one that quotes its id, which includes the stream name. */
static void remedy_retention(struct guard_ctx *ctx)
{
    const struct guard_report *report = ctx->report;
    if (report->has_failed) {
        return;
    }
    TEXT_BUF_IN(id, report->alloc);
    strbuf_put_shell(&id, report->rows[report->count - 1].id);
    if (!id.has_failed && id.length < GUARD_REMEDY_BYTES / 2) {
        SET_REMEDY(ctx, "Accept the redelivery with --waive ", id.text,
                   ", or name only the other streams with --streams.");
        guard_set_console_remedy(ctx, "Choose other streams: :{verb} NAME,NAME. With kept names "
                                      "(^N), far fewer messages come again.");
    }
}

static bool is_any_relocated(const struct plan *plan)
{
    uint32_t at = 0;
    while (at < plan->stream_count && !plan->streams[at].is_relocated) {
        at++;
    }
    return at < plan->stream_count;
}

/* The highest sequence up to which all messages were acknowledged. It can exceed first_seq, because
 * from 2.14 on a mirror holds back the deletion of some acknowledged messages. */
static uint64_t last_acked_seq(const struct model *model, const struct stream_row *origin)
{
    uint64_t floor = origin->first_consumer != ROW_NONE ? UINT64_MAX : 0;
    for (uint32_t at = origin->first_consumer; at != ROW_NONE; at = model->consumers[at].next) {
        floor = model->consumers[at].ack_seq < floor ? model->consumers[at].ack_seq : floor;
    }
    return floor >= origin->first_seq ? floor : origin->first_seq - 1;
}

/* By day: how many more jobs a queue may finish between the last sample of its floors and its death. */
static int64_t count_unsampled(const struct guard_ctx *ctx, const struct stream_row *origin)
{
    int64_t saved_ns = hand_over_positions_interval_ns(ctx->model->consumer_count, 0);
    int64_t blind_ns =
        wide_later(FLOOR_SAMPLE_NS, saved_ns) + judge_streams_interval(ctx->model, origin->region);
    bool is_busy = origin->peak_per_s > 0 ||
                   (origin->last_ts_ns > 0 && origin->last_ts_ns > ctx->model->at_ns - BUSY_NS);
    return ctx->plan->assumes_death && is_busy
               ? wide_scale(wide_later(origin->peak_per_s, 1), blind_ns, NS_PER_S)
               : 0;
}

/* True if the queue was watched until the end, and no stuck job has held its ack floor far back. Its
 * consumers then repeat only their last seconds, as those of any stream do. */
static bool has_recent_floor(const struct model *model, const struct plan_stream *stream)
{
    uint32_t at = plan_origin_row(model, stream);
    if (at == ROW_NONE || stream->unseen.is_unseen || stream->unseen.outdated_ns > 0) {
        return false;
    }
    const struct stream_row *origin = &model->streams[at];
    int64_t after_floor =
        wide_signed(origin->last_seq) - wide_signed(last_acked_seq(model, origin));
    int64_t erased = wide_signed(json_u64(json_span_text(stream->record), HOLES_ERASED));
    return origin->first_seq > 0 &&
           wide_minus(wide_add(after_floor, -origin->msgs), erased) <= OUT_OF_ORDER_MOST;
}

/* True if the step to check comes after the stream's FILL, before which this guard was checked too. */
static bool follows_fill(const struct guard_ctx *ctx, const struct plan_stream *stream)
{
    for (size_t i = ctx->step != GUARD_ALL ? ctx->step : 0; i-- > 0;) {
        if (ctx->plan->steps[i].kind == DO_FILL && plan_is_about(&ctx->plan->steps[i], stream)) {
            return true;
        }
    }
    return false;
}

/* Report redeliveries for a reclaimed stream, whose consumers restart at sampled ack floors. */
static void find_redelivered(struct guard_ctx *ctx, const struct plan_stream *stream)
{
    const struct model *model = ctx->model;
    uint32_t origin = plan_origin_row(model, stream);
    uint32_t mirror = plan_mirror_row(model, stream);
    struct ready_number again;
    int64_t count = mirror != ROW_NONE ? model->streams[mirror].msgs : 0;
    if (follows_fill(ctx, stream)) {
        return; /* the mirror's sample may count the gap's markers and sequences */
    }
    if (origin != ROW_NONE && mirror != ROW_NONE && model->streams[origin].first_seq > 0) {
        int64_t after = wide_signed(model->streams[mirror].last_seq) -
                        wide_signed(last_acked_seq(model, &model->streams[origin]));
        int64_t unsampled = count_unsampled(ctx, &model->streams[origin]);
        count = wide_add(wide_clamp(after, 0, count), unsampled);
        if (after <= 0 && unsampled == 0) {
            FIND(ctx, GUARD_GO, 0, stream->origin, " keeps its retention ", stream->retention, ": ",
                 stream->mirror, " has no message after the last known ack floor");
            return;
        }
    }
    bool is_sampled = mirror != ROW_NONE && model->streams[mirror].sample_mono_ns != NEVER;
    if (count == 0 && (is_sampled || plan_has_steps(stream, STEPS_OPEN))) {
        FIND(ctx, GUARD_GO, 0, "the mirror of ", stream->origin,
             " has no message to deliver again");
        return;
    }
    count = count > 0 ? count : -1;
    FIND_BY_STREAM(ctx, "after-floor", stream, GUARD_WARN, stream->origin, " keeps its retention ",
                   stream->retention, count < 0 ? ": an unknown number of" : ": up to ",
                   count < 0 ? "" : ready_print(&again, count),
                   count == 1 ? " message" : " messages",
                   " after the last known ack floor may be delivered again");
    remedy_retention(ctx);
    if (has_recent_floor(model, stream)) {
        guard_set_ordinary_risk(ctx, RISK_REDELIVERY, count,
                                "Its consumers must tolerate repeated messages.");
    } else {
        guard_set_risk(ctx, RISK_REDELIVERY, count);
    }
}

/* `most` is stream->again, or more if only a range is known. */
static const char *describe_repeats(struct guard_ctx *ctx, const struct plan_stream *stream,
                                    int64_t most)
{
    struct ready_number low, high;
    const char *noun = most == 1 ? " message" : " messages";
    bool is_range = most > stream->again;
    if (most == 0) {
        return "whatever its mirror receives before the promotion";
    }
    if (is_range && stream->again > 0) {
        return GUARD_JOIN(ctx, ready_print(&low, stream->again), "-", ready_print(&high, most),
                          noun);
    }
    return GUARD_JOIN(ctx, is_range || stream->unseen.is_unseen ? "up to " : "about ",
                      ready_print(&high, most), noun);
}

/* Report redeliveries for a promoted mirror. `again` counts what was acknowledged at the last sample;
 * a dead origin may have finished any other message of the mirror since. */
static void find_acknowledged(struct guard_ctx *ctx, const struct plan_stream *stream)
{
    uint32_t mirror = plan_mirror_row(ctx->model, stream);
    int64_t stored = mirror != ROW_NONE ? ctx->model->streams[mirror].msgs : 0;
    bool is_dead = verb_has(ctx->plan->verb, VERB_LOSES_MESSAGES) && !ctx->plan->assumes_death;
    bool is_range = stored > stream->again && (is_dead || stream->again == 0);
    FIND_BY_STREAM(ctx, "acknowledged", stream, GUARD_STOP, stream->origin, " has retention ",
                   stream->retention, ": ",
                   describe_repeats(ctx, stream, is_range ? stored : stream->again),
                   " would be delivered again");
    remedy_retention(ctx);
    guard_set_risk(ctx, RISK_REDELIVERY, stream->again);
}

/* A stream that deletes acknowledged messages. */
static void check_queue(struct guard_ctx *ctx, const struct plan_stream *stream)
{
    const struct plan *plan = ctx->plan;
    if (strategy_is_across_domains(plan->strategy) && verb_has(plan->verb, VERB_MOVES_LIVE)) {
        FIND(ctx, GUARD_GO, 0, stream->origin, " keeps its retention ", stream->retention,
             ": its consumers resume at their ack floors");
        return;
    }
    bool is_opened_by_failover =
        plan->verb == VERB_FAILOVER && stream->record != NULL && plan_has_steps(stream, STEPS_OPEN);
    if (stream->naming.is_reclaimed ||
        (is_opened_by_failover && !plan_keeps_finished_jobs(ctx->model, stream))) {
        find_redelivered(ctx, stream);
    } else {
        find_acknowledged(ctx, stream);
    }
}

static void check_retention(struct guard_ctx *ctx)
{
    const struct plan *plan = ctx->plan;
    struct ready_number again;
    int64_t unknown = 0;
    const struct plan_range range = guard_range(ctx);
    for (uint32_t i = range.begin; i < range.end; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        if (stream->is_promoted || stream->is_relocated || stream->is_left_out ||
            stream->naming.emptied != EMPTY_NOT_CHOSEN || !guard_is_about(ctx, stream)) {
            continue;
        }
        guard_find_duplicates(ctx, stream);
        if (stream->retention == NULL) {
            unknown += stream->lack != NULL ? 1 : 0;
        } else if (!text_equal(stream->retention, "limits")) {
            check_queue(ctx, stream);
        }
    }
    if (unknown > 0) {
        NOT_CHECKED(ctx, "the retention of ", ready_print(&again, unknown),
                    unknown == 1 ? " stream" : " streams", " is unknown without the config");
    } else if (!guard_has_found(ctx)) {
        FIND(ctx, GUARD_GO, 0,
             is_any_relocated(plan) ? "relocated streams keep their consumers and acknowledgements"
                                    : "every promoted stream has the retention policy limits");
    }
    guard_find_finished(ctx);
}

const struct guard guard_retention = {
    .id = "G23",
    .risk = "redelivery",
    .title = "Redelivery",
    .consequence = "If {primary} fails, consumers of {streams} may get messages again that they "
                   "have acknowledged.",
    .judge = check_retention,
    .day = {.check = "retention",
            .remedy = "make the stream's consumers tolerate repeated messages"},
    .verbs = VERB_LOSES_MESSAGES | VERB_MOVES_LIVE,
    .before = STEP_COMMITS_PROMOTION,
    .waiver = WAIVE_STOP,
    .accepts = "that acknowledged messages are delivered again",
    .is_about_origins = true,
    .remedy = "Accept the redelivery for each stream with --waive G23:STREAM, or name only the "
              "other streams with --streams.",
    .console_remedy = "Choose other streams: :{verb} NAME,NAME. With kept names (^N), only the "
                      "messages after the ack floor come again.",
    .go = "The origin retains acknowledged messages; or, with `keep_names`, its mirror has no "
          "message after the last known ack floor.",
    .not_checked = "A stream's config is unknown.",
    .note =
        "With `keep_names`: the origin deletes acknowledged messages, and those after the last "
        "known ack floor may be delivered again. With any retention: consumers have "
        "acknowledged messages above their ack floors, which come again. The finding counts them.",
    .warn =
        "That floor is old or unknown, over 1,000 jobs after it had finished, or the count "
        "exceeds a limit in `failover.accept`; or a consumer has finished over 200 messages more "
        "above its floor than arrive in 30 s. Or a stream would forget the message ids of a "
        "`duplicate_window` above 5 minutes, or republish sourced messages again.",
    .stop = "The origin deletes acknowledged messages, and its mirror is promoted with them, as "
            "without `keep_names`. The finding counts them, and is waived for each stream.",
};

static int64_t bytes_of(const struct guard_ctx *ctx, uint32_t row)
{
    return row != ROW_NONE ? ctx->model->streams[row].bytes : 0;
}

/* Disk space for snapshots of this stream: its origin before deletion, its mirror to restore. */
static int64_t saved_bytes(const struct guard_ctx *ctx, const struct plan_stream *stream)
{
    enum plan_verb verb = ctx->plan->verb;
    bool is_moving_home = verb_has(verb, VERB_RETURNS_HOME);
    bool is_saved = verb_has(verb, VERB_DEMOTES);
    bool is_restored = stream->recipe == RECIPE_RESTORE && (is_moving_home || !stream->is_promoted);
    bool is_swapped = stream->recipe == RECIPE_RESTORE && stream->naming.has_name;
    return (is_saved ? bytes_of(ctx, plan_origin_row(ctx->model, stream)) : 0) +
           (is_restored && !stream->naming.is_left
                ? bytes_of(ctx, plan_mirror_row(ctx->model, stream))
                : 0) +
           (is_swapped ? stream->naming.bytes : 0);
}

static void check_room(struct guard_ctx *ctx)
{
    const struct plan *plan = ctx->plan;
    int64_t free_bytes = ctx->facts->journal.free_bytes;
    int64_t bytes = 0;
    struct ready_number need;
    struct ready_number room;
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        int64_t more = plan->streams[i].is_relocated ? 0 : saved_bytes(ctx, &plan->streams[i]);
        bytes = more < INT64_MAX / 4 - bytes ? bytes + more : INT64_MAX / 4;
    }
    if (bytes == 0) {
        NOT_APPLICABLE(ctx, "no snapshot is needed");
        return;
    }
    ready_print_bytes(&need, 2 * bytes);
    bool is_known = ctx->facts->journal.is_writable != TRI_UNKNOWN && free_bytes >= 0;
    FIND(ctx,
         !is_known                ? GUARD_WARN
         : free_bytes < 2 * bytes ? GUARD_STOP
                                  : GUARD_GO,
         0, need.text, " of disk space needed for snapshots, ",
         is_known ? ready_print_bytes(&room, free_bytes) : "an unknown amount", " free");
}

const struct guard guard_room = {
    .id = "G24",
    .risk = "snapshots",
    .title = "Disk space for snapshots",
    .judge = check_room,
    .day = {.check = "places",
            .remedy =
                "free disk space in the state directory, or point XDG_STATE_HOME at a larger disk"},
    .verbs = VERB_LOSES_MESSAGES | VERB_MOVES_LIVE | VERB_DEMOTES,
    .before = STEP_USES_DISK,
    .waiver = WAIVE_WARN,
    .accepts = "that disk space for snapshots may run out",
    .remedy = "Free disk space in the state directory, point XDG_STATE_HOME at a larger disk, or "
              "name fewer streams with --streams.",
    .console_remedy = "Free disk space in the state directory. Or choose fewer streams: :{verb} "
                      "NAME,NAME.",
    .go = "This disk has free space for twice the size of the snapshots, or none is needed.",
    .warn = "The free space is unknown.",
    .stop = "There is less free space than that.",
};

/* Relocated streams keep their subjects; reclaimed buckets are verified by their config. */
static bool needs_no_probe(const struct plan *plan, const struct plan_step *step)
{
    const struct plan_stream *stream = plan_find_stream_of(plan, step);
    return stream != NULL && (stream->is_relocated || (plan_ends_with_name(plan, stream) &&
                                                       stream_is_bucket(stream->origin)));
}

static void check_verify(struct guard_ctx *ctx)
{
    const struct plan *plan = ctx->plan;
    struct ready_number count;
    int64_t probed = 0;
    for (uint32_t i = 0; i < plan->step_count; i++) {
        const struct plan_step *step = &plan->steps[i];
        if (step->kind == DO_VERIFY && step->subject == NULL && !needs_no_probe(plan, step) &&
            plan_step_value(step, PLAN_NO_ACK) == NULL) {
            FIND_REASON(ctx, "no-probe", step->account, step->stream, GUARD_WARN, 0,
                        "cannot send a write probe to ", step->stream,
                        ": its first subject is not a plain subject");
        }
        probed += step->kind == DO_VERIFY && step->subject != NULL ? 1 : 0;
    }
    if (!guard_has_found(ctx)) {
        FIND(ctx, GUARD_GO, 0, ready_print(&count, probed),
             probed == 1 ? " stream gets" : " streams get", " a write probe to verify the result");
        guard_set_check(ctx, probed > 0 ? GUARD_CHECKED : GUARD_NOT_APPLICABLE);
    }
}

const struct guard guard_verify = {
    .id = "G16",
    .risk = "unverified",
    .title = "Write verification",
    .consequence = "After a failover, farshore cannot verify that {streams} will accept writes.",
    .judge = check_verify,
    .day = {.remedy = "put a subject first in the stream's list that a write probe can be sent to"},
    .verbs = VERB_LOSES_MESSAGES | VERB_CHANGES_DNS,
    .waiver = WAIVE_WARN,
    .accepts = "that writes to some streams are not verified",
    .remedy = "Accept it with --waive G16, and publish a test message after the run.",
    .console_remedy = "Publish a test message after the run.",
    .go =
        "Each promoted stream gets a write probe, which stores nothing. The run reads the config "
        "instead for a stream with `no_ack` or MQTT, for a bucket that keeps its name, and if the "
        "operator may not publish to the stream's subjects.",
    .warn = "A stream has no subject that can be probed.",
};

static void check_following(struct guard_ctx *ctx)
{
    const struct plan *plan = ctx->plan;
    const struct model *model = ctx->model;
    struct ready_number count;
    int64_t following = 0;
    const struct plan_range range = guard_range(ctx);
    for (uint32_t i = range.begin; i < range.end; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        uint32_t row = plan_mirror_row(model, stream);
        uint32_t mirror = row != ROW_NONE ? model->streams[row].mirror : ROW_NONE;
        if (stream->lack != NULL || stream->is_promoted || !guard_is_about(ctx, stream)) {
            continue;
        }
        /* Only a promotion waits for the mirror. A move that has begun may have replaced either stream. */
        bool waits = !stream->is_relocated && !verb_has(plan->verb, VERB_AFTER_FAILOVER);
        bool moves = stream->is_relocated && (stream->is_unpaired || !plan_continues(stream));
        enum mirror_state state =
            mirror != ROW_NONE ? model->mirrors[mirror].state : MIRROR_UNKNOWN;
        if ((waits || moves) && mirror != ROW_NONE &&
            origin_break_of(model, &model->mirrors[mirror]) == ORIGIN_RECREATED) {
            FIND_REASON(ctx, "recreated", stream->account, stream->origin, GUARD_STOP, 0,
                        stream->origin, " was deleted and created again, and its mirror has the ",
                        "old stream's messages");
            SET_REMEDY(ctx, "Save what you need from the mirror, delete it, and plan again.");
        } else if (waits && state != MIRROR_CAUGHT_UP) {
            FIND_REASON(ctx, "not-caught-up", stream->account, stream->origin, GUARD_STOP, 0,
                        stream->mirror, " is ", name_of(&names_mirror_state, state),
                        state == MIRROR_ASLEEP    ? ": it waits before it reconnects"
                        : state == MIRROR_UNKNOWN ? ": no state was reported yet, plan again"
                                                  : ": wait until it has caught up");
        }
        following += waits ? 1 : 0;
    }
    if (!guard_has_found(ctx)) {
        bool is_moved_whole = is_any_relocated(plan) && following == 0;
        FIND(ctx, GUARD_GO, 0,
             is_moved_whole ? "no mirror is promoted" : ready_print(&count, following),
             is_moved_whole   ? ""
             : following == 1 ? " mirror has caught up"
                              : " mirrors have caught up");
        guard_set_check(ctx, following > 0 ? GUARD_CHECKED : GUARD_NOT_APPLICABLE);
    }
}

const struct guard guard_following = {
    .id = "G27",
    .title = "Mirror lag",
    .judge = check_following,
    .verbs = VERB_MOVES_LIVE | VERB_DEMOTES,
    .before = STEP_FENCES,
    .retry = GUARD_RETRY_ALWAYS,
    .remedy = "Wait until the mirror has caught up. `farshore plan nudge` ends a mirror's "
              "reconnect back-off.",
    .console_remedy = "Wait until the mirror has caught up; this form updates itself. :nudge "
                      "makes a mirror reconnect now.",
    .go = "All mirrors have caught up.",
    .stop = "A mirror is BEHIND, ASLEEP or unknown: writes would fail until it has caught up. Or "
            "its origin was created again.",
};

static void check_readers(struct guard_ctx *ctx)
{
    const struct plan *plan = ctx->plan;
    bool has_metadata = versions_all_from(ctx->model, ROW_NONE, 2, 10, 0) == TRI_YES;
    struct ready_number count;
    int64_t read = 0;
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        read += stream->readers != NULL ? 1 : 0;
        if (stream->readers != NULL && !has_metadata) {
            FIND_REASON(ctx, "own-consumers", stream->account, stream->origin, GUARD_WARN, 0,
                        stream->mirror, " has consumers of its own: ", stream->readers,
                        "; servers older than 2.10 cannot record that they belong to the mirror");
        }
    }
    if (read == 0) {
        FIND(ctx, GUARD_GO, 0, "no mirror has consumers of its own");
    } else if (has_metadata) {
        FIND(ctx, GUARD_GO, 0, ready_print(&count, read),
             read == 1 ? " mirror has consumers of its own"
                       : " mirrors have consumers of their own",
             ", which are not moved");
    }
}

const struct guard guard_readers = {
    .id = "G28",
    .risk = "readers",
    .title = "Consumers on mirrors",
    .judge = check_readers,
    .verbs = VERB_MOVES_LIVE,
    .except = VERB_AFTER_FAILOVER,
    .waiver = WAIVE_WARN,
    .accepts = "that a switchover back also moves the mirrors' consumers",
    .remedy = "Accept it with --waive G28, and check those consumers after you switch back.",
    .console_remedy = "Check those consumers after you switch back.",
    .go = "No mirror has consumers of its own, or stream metadata can record them.",
    .warn = "Servers older than 2.10 have no stream metadata: a switchover back would move these "
            "consumers with the others.",
};
