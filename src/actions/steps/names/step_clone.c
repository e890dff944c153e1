/*
 * step_clone.c - CLONE: the streams that a reclaim creates.
 *
 * How:   a clone is a mirror with limits and a retention of its own, so it may hold less than its
 *        origin. It has caught up when it lacks no message that its origin held at the previous
 *        check.
 * Facts: a replicated mirror that does not begin at sequence 1 is slow to skip there, and on 2.15.3
 *        its replicas may stall permanently. It therefore starts with one replica, if the account's
 *        limits allow that. So does a clone that is restored with consumers: its replicas then get
 *        one creation time, and a failed restore leaves no stream that applications could use
 *        (adopt_presets.c). That excludes servers before 2.12: 2.10.27 can lose a restored consumer's
 *        position when it is scaled up.
 * See:   core/plan/plan_step.h; step_mirror.c; docs/guide/fail-over.md "Keeping stream names"
 */
#include <inttypes.h>

#include "actions/steps/consumers/copied_jobs.h"
#include "actions/steps/consumers/step_adopt.h"
#include "actions/steps/limits/step_resize.h"
#include "actions/steps/mirrors/unfed_copy.h"
#include "actions/streams/bucket.h"
#include "actions/streams/stream_reader.h"
#include "farshore/actions/mirror_direct.h"
#include "farshore/actions/mirror_link.h"
#include "farshore/actions/run.h"
#include "farshore/base/clock.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/account_shares.h"
#include "farshore/core/formats/bucket_watch.h"
#include "farshore/core/formats/js_errors.h"
#include "farshore/core/formats/move_copy.h"
#include "farshore/core/formats/queue_copy.h"
#include "farshore/core/formats/reduced_mirror.h"
#include "farshore/core/formats/rehearsal.h"
#include "farshore/core/formats/scaling.h"
#include "farshore/core/formats/stream_limits.h"
#include "farshore/core/formats/tail_mirror.h"
#include "farshore/core/formats/tail_record.h"
#include "farshore/core/util/edit.h"
#include "farshore/core/util/small_json.h"
#include "farshore/core/util/stream_ref.h"

#define BEGIN_NS (30 * NS_PER_S) /* wait for the clone's first message */
#define SKIP_NS (10 * NS_PER_S)
#define STORED_AT_ONCE (1 << 20) /* bytes, which a follower stores long before the promotion */
#define SILENT_NS (3 * NS_PER_S) /* longer than an idle origin's heartbeat */

#define INTERIM_START "interim_first_seq" /* a journaled value */
#define REPLICAS_BEHIND "the mirror's replicas have not caught up yet"

constexpr int64_t UNFED_NS = 5 * NS_PER_S; /* for an observer to find a new copy of a queue */

struct step_clone {
    int64_t begun_ns, reported_ns; /* first check and last progress report; 0 before the first */
    uint64_t goal;                 /* the origin's last sequence at the previous check */
    uint64_t first_bytes;          /* held at the first check */
    double first_missing;          /* bytes missing at the first check */
    struct stream_state origin;    /* as the last check has read it, if has_origin */
    bool has_origin;
    enum mirror_start start; /* likewise */
    uint64_t replica_lag;    /* the sum of its followers' lags, which last fell at replica_ns */
    int64_t replica_ns;
    uint64_t origin_holes; /* when the clone was created */
    int64_t max_bytes;     /* overrides the planned limit unless 0 */
    bool is_closed;        /* to listings, as the existing copy is, or as HOLD_WATCHES allows */
    bool is_created;       /* by this process, and so not by a failed restore */
    bool has_waited;       /* for its link to the origin */
    bool is_unconnected;   /* that wait timed out */
    struct unfed_copy unfed;
};

static struct step_clone *state_of(const struct step_ctx *ctx)
{
    return ctx->state;
}

static uint64_t planned_replicas(const struct step_ctx *ctx)
{
    return stream_config_of_text(ctx->step->body).num_replicas;
}

/* ---- the first sequence ---- */

/* The first message that a queue still holds, or else the last one of its mirror `expect`. */
static bool read_first_held(struct step_ctx *ctx, const char *queue, uint64_t *out)
{
    struct stream_state held = {0}, mirror = {0};
    bool is_read = step_query_state(ctx, queue, &held) == STEP_CHECK_YES &&
                   step_query_state(ctx, ctx->step->expect, &mirror) == STEP_CHECK_YES;
    *out = held.first_seq < mirror.last_seq ? held.first_seq : mirror.last_seq;
    return is_read;
}

static bool read_first_seq(struct step_ctx *ctx, uint64_t *out)
{
    char name[STREAM_NAME_BYTES];
    API_REPLY(reply);
    uint64_t done = 0;
    if (step_planned_text(ctx, MOVE_COPY_STARTS_WITH, name, sizeof(name))) {
        return read_first_held(ctx, name, out);
    }
    *out = step_planned_u64(ctx, PLAN_FIRST_SEQ);
    if (!step_planned_text(ctx, PLAN_SOLE_CONSUMER, name, sizeof(name))) {
        return true;
    }
    enum step_check checked = step_query_consumer(ctx, ctx->step->expect, name, &reply);
    if (checked == STEP_CHECK_YES && step_read_done(json_span_buf(&reply.body), &done) &&
        done >= *out) {
        *out = done + 1;
    }
    return checked != STEP_CHECK_NO_RESPONSE;
}

/* Append the step's body, with the record of the tail if it recreates a failover's mirror. */
static enum fs_status put_body(const struct step_ctx *ctx, struct strbuf *out, struct err *err)
{
    const struct plan_step *step = ctx->step;
    char tail[STREAM_NAME_BYTES];
    struct tail_record record;
    const char *text = plan_step_value(step, PLAN_TAIL_RECORD);
    /* A queue's mirror is created again after its move, and the run's copies have changed its record. */
    if (text == NULL && step->expect != NULL && tail_mirror_name(step->expect, tail)) {
        text = step_value_of(ctx, tail, PLAN_TAIL_RECORD);
    }
    text = text != NULL ? text : step_value(ctx, PLAN_TAIL_RECORD);
    if (!tail_record_parse(json_span_text(text), &record)) {
        strbuf_put(out, step->body);
        return strbuf_check(out, err);
    }
    const char *reconciled = step_value_of(ctx, step->expect, STEP_RECONCILED);
    /* The origin's region may have died between the drain and the delete. */
    record.is_drained = record.is_drained && reconciled != NULL;
    const char *start = step_value_of(ctx, step->expect, INTERIM_START);
    tail_record_note_start(&record, json_u64(json_span_text(start), ""),
                           state_of(ctx)->origin_holes);
    /* The pages may have jobs after their copy's last sequence, which a reconcile must not add again. */
    uint64_t restored =
        json_u64(json_span_text(step_value_of(ctx, step->expect, COPIED_JOBS_LAST)), "");
    record.after_seq = restored > record.after_seq ? restored : record.after_seq;
    if (reconciled != NULL) {
        record.is_reconciled = record.is_imported = true;
        record.imported_seq = json_u64(json_span_text(reconciled), "");
    }
    return tail_record_store(&record, json_span_text(step->body), out, err);
}

/* The limit that closes a bucket's copy must admit the consumers that it is created with. */
static uint64_t closing_limit(const struct step_ctx *ctx)
{
    uint64_t limit = WATCH_ACK_LIMIT;
    for (struct json_list rows = json_list(step_planned(ctx, PLAN_PRESETS), "");
         json_list_object(&rows);) {
        uint64_t pending = json_u64(rows.item, "config.max_ack_pending");
        limit = pending > limit ? pending : limit;
    }
    return limit;
}

/* Append the planned config with this start sequence; with is_single, it has one replica. */
static enum fs_status put_config(const struct step_ctx *ctx, uint64_t first_seq, bool is_single,
                                 struct strbuf *out, struct err *err)
{
    TEXT_BUF(body);
    const struct stream_config planned = stream_config_of_text(ctx->step->body);
    if (planned.is_queue_copy) {
        return put_body(ctx, out, err);
    }
    const char *mirror =
        JSON_BODY(JSON_TEXT("name", ctx->step->expect),
                  JSON_IF(planned.mirror.is_quiet,
                          JSON_NESTED("external", JSON_TEXT("api", SHARE_MIRROR_API))),
                  JSON_IF(first_seq > 1, JSON_UINT("opt_start_seq", first_seq)));
    char max_bytes[NUMBER_TEXT_BYTES];
    uint64_t inactive_ns = json_u64(planned.raw, "consumer_limits.inactive_threshold");
    const char *closing = JSON_BODY(JSON_UINT("max_ack_pending", closing_limit(ctx)),
                                    JSON_UINT("inactive_threshold", inactive_ns));
    struct edit edits[5] = {{"mirror", mirror}};
    size_t count = 1;
    if (state_of(ctx)->is_closed) {
        edits[count++] = (struct edit){"consumer_limits", closing};
    }
    if (is_single) {
        edits[count++] = (struct edit){"num_replicas", "1"};
    }
    /* The run must be able to read the copy. Its promotion restores the limit. */
    if (planned.max_consumers > 0 && adopt_count_presets(ctx) >= planned.max_consumers) {
        edits[count++] = (struct edit){"max_consumers", "-1"};
    }
    if (state_of(ctx)->max_bytes != 0) {
        number_print_i64(max_bytes, state_of(ctx)->max_bytes);
        edits[count++] = (struct edit){"max_bytes", max_bytes};
    }
    TRY(put_body(ctx, &body, err));
    if (step_has_planned(ctx, REDUCED_BYTES)) {
        AUTO(strbuf_destroy) struct strbuf full = body;
        strbuf_init(&body, alloc_heap());
        TRY(reduced_put(json_span_buf(&full), state_of(ctx)->max_bytes, &body, err));
    }
    return edit_object(body.text, body.length, edits, count, out, err);
}

/* ---- checking ---- */

static void report_progress(struct step_ctx *ctx, const struct stream_state *origin,
                            const struct stream_state *clone)
{
    struct step_clone *seen = state_of(ctx);
    char done[NUMBER_TEXT_BYTES], left[DURATION_TEXT_BYTES] = "an unknown time";
    int64_t now_ns = clock_mono_ns();
    uint64_t lag = origin->last_seq > clone->last_seq ? origin->last_seq - clone->last_seq : 0;
    lag = lag < origin->messages ? lag : origin->messages;
    double missing =
        origin->messages > 0 ? (double)lag * (double)origin->bytes / (double)origin->messages : 0;
    if (seen->begun_ns == 0) {
        seen->begun_ns = seen->reported_ns = now_ns;
        seen->first_bytes = clone->bytes;
        seen->first_missing = missing;
    }
    double seconds = (double)(now_ns - seen->begun_ns) / (double)NS_PER_S;
    double copied =
        clone->bytes > seen->first_bytes ? (double)(clone->bytes - seen->first_bytes) : 0;
    /* estimate from the net rate, as publishers keep writing */
    if (missing < seen->first_missing) {
        duration_print_age(
            left, (int64_t)(seconds * missing / (seen->first_missing - missing) + 1) * NS_PER_S);
    }
    number_print_grouped(done, (int64_t)lag);
    step_note(ctx, "%.1f of %.1f MB, %.1f MB/s, %s messages and %s left",
              (double)clone->bytes / 1e6, ((double)clone->bytes + missing) / 1e6,
              seconds > 0 ? copied / 1e6 / seconds : 0, done, left);
    if (now_ns - seen->reported_ns >= NS_PER_S) {
        seen->reported_ns = now_ns;
        step_show_status(ctx, "%s", ctx->text);
    }
}

/* True if the clone may drop messages at any position, so that counts cannot be compared. */
static bool drops_any(const struct stream_config *config)
{
    /* The clients of an object store purge old chunks. */
    bool is_objects = config_is_objects(config->raw.text, config->raw.length);
    return config->retention != RETENTION_LIMITS || config->allow_msg_ttl ||
           config->replaces_messages || is_objects;
}

static bool drops_oldest(const struct stream_config *config)
{
    return config->max_age_ns > 0 || config->max_msgs > 0 || config->max_bytes > 0 ||
           config->mirror.opt_start_seq > 0;
}

/* Does the clone have all of its origin's messages so far, except those its limits drop? */
static enum step_check compare(struct step_ctx *ctx, const struct stream_config *config,
                               const struct stream_state *origin, const struct stream_state *clone)
{
    const struct plan_step *step = ctx->step;
    struct stream_range range = {.region = step->region,
                                 .stream = step->expect,
                                 .first = drops_oldest(config) ? clone->first_seq : 1};
    struct err err = {0};
    uint64_t all = 0, later = 0;
    /* Counting creates consumers. Equal states need no count, nor does a clone without holes. */
    bool is_equal = clone->first_seq == origin->first_seq && clone->last_seq == origin->last_seq &&
                    clone->messages == origin->messages;
    bool has_every_sequence = clone->messages > 0 && clone->first_seq <= origin->first_seq &&
                              clone->messages == clone->last_seq - clone->first_seq + 1;
    if (!is_equal && !has_every_sequence && !drops_any(config) &&
        !step_has_planned(ctx, REHEARSAL_UNCOUNTED)) {
        enum fs_status status = stream_reader_count(ctx->api, &range, &all, &err);
        range.first = clone->last_seq + 1;
        if (status == ST_OK) {
            status = stream_reader_count(ctx->api, &range, &later, &err);
        }
        if (status != ST_OK) {
            return step_report(ctx, STEP_CHECK_NO_RESPONSE, "%s", err.text);
        }
    }
    bool is_whole = clone->messages + later >= all;
    return step_report(ctx, step_check_of(is_whole),
                       is_whole ? "the mirror has caught up with %.255s: %" PRIu64
                                  " messages, %.1f MB"
                                : "the mirror lacks messages of %.255s, and has %" PRIu64
                                  " (%.1f MB): delete it, and resume",
                       step->expect, clone->messages, (double)clone->bytes / 1e6);
}

static enum step_check check_catch_up(struct step_ctx *ctx, const struct stream_info *info)
{
    const struct stream_state *clone = &info->state;
    const struct stream_state origin = state_of(ctx)->origin;
    if (!state_of(ctx)->has_origin) {
        return step_report(ctx, STEP_CHECK_NO_RESPONSE, "%.255s does not respond",
                           ctx->step->expect);
    }
    uint64_t goal = state_of(ctx)->begun_ns != 0 ? state_of(ctx)->goal : origin.last_seq;
    state_of(ctx)->goal = origin.last_seq;
    ctx->progress = clone->last_seq < goal ? clone->last_seq : ctx->progress;
    report_progress(ctx, &origin, clone);
    /* A new mirror skips to its first sequence once it is connected. */
    uint64_t start = info->config.mirror.opt_start_seq;
    start = origin.first_seq > start ? origin.first_seq : start;
    if (clone->last_seq + 1 < start && clock_mono_ns() - state_of(ctx)->begun_ns < SKIP_NS) {
        return STEP_CHECK_NO;
    }
    if (info->config.is_queue_copy && clone->last_seq < goal) {
        step_note(ctx, "%.200s is copied up to job %" PRIu64 " of %" PRIu64, ctx->step->expect,
                  clone->last_seq, goal);
        unfed_copy_attend(ctx, &state_of(ctx)->unfed, ctx->step->expect, info, UNFED_NS);
        return STEP_CHECK_NO;
    }
    if (info->config.is_queue_copy) {
        return step_report(ctx, STEP_CHECK_YES, "the copy has the jobs of %.255s",
                           ctx->step->expect);
    }
    TRY_CHECK(step_has_copied(ctx, ctx->step->expect, clone->last_seq, goal));
    return compare(ctx, &info->config, &origin, clone);
}

/*
 * True if the clone has all planned replicas, and a majority (with the leader) is current. A follower
 * answers direct gets from the promotion on, so such followers are awaited while they advance.
 */
static bool is_replicated(struct step_ctx *ctx, const struct stream_info *info)
{
    struct step_clone *seen = state_of(ctx);
    uint64_t wanted = planned_replicas(ctx), current = 1, lag = 0;
    for (struct stream_peers peer = stream_peers_of(info->cluster.replicas);
         stream_peers_next(&peer);) {
        current += peer.is_current ? 1 : 0;
        lag += peer.is_current || peer.is_offline ? 0 : 1 + (peer.lag & UINT32_MAX);
    }
    if (seen->replica_ns == 0 || lag < seen->replica_lag) {
        seen->replica_ns = clock_mono_ns();
        ctx->progress++;
    }
    seen->replica_lag = lag;
    bool is_advancing = lag > 0 && clock_mono_ns() - seen->replica_ns < WAIT_CLONE_STALLED.limit_ns;
    bool is_awaited = seen->start == MIRROR_COPIES_SINGLE && is_advancing;
    return info->config.num_replicas >= wanted && 2 * current > wanted && !is_awaited;
}

static void read_origin(struct step_ctx *ctx)
{
    struct step_clone *seen = state_of(ctx);
    seen->has_origin = step_query_mirrored(ctx, &seen->origin, &seen->start);
}

static enum step_check query_side(struct step_ctx *ctx, size_t side, void *info)
{
    if (side == 0) {
        return step_query_stream(ctx, ctx->step->stream, info);
    }
    read_origin(ctx);
    return STEP_CHECK_YES;
}

/* As step_check_stream(). With has_both, the same round trip reads the origin's state. */
static enum step_check query_sides(struct step_ctx *ctx, bool has_both)
{
    if (step_take_handoff(ctx) != 0 && ctx->info.code == JS_ERR_NO_STREAM) {
        if (has_both) {
            read_origin(ctx);
        }
        return step_report(ctx, STEP_CHECK_NO, "%s", ctx->info.text);
    }
    ctx->info_checked = step_check_together(ctx, has_both ? 2 : 1, query_side, &ctx->info);
    return ctx->info_checked;
}

/* A scale-up can disconnect a mirror for good, and its run may have ended before it restored the link. */
static bool needs_link(const struct step_ctx *ctx, const struct stream_info *info)
{
    const struct stream_link *link = &info->mirror;
    bool is_left_over = !state_of(ctx)->is_created && !state_of(ctx)->has_waited;
    bool is_silent = link->has_active && (link->active_ns < 0 || link->active_ns > SILENT_NS);
    return is_left_over && info->config.num_replicas > 1 && is_silent;
}

/* A mirror at its limit drops messages until its promotion. No owner purges it under its interim name. */
static enum step_check keep_interim_start(struct step_ctx *ctx)
{
    char json[NUMBER_TEXT_BYTES];
    struct err err = {0};
    if (!step_has_planned(ctx, PLAN_NOTES_START) || step_value(ctx, INTERIM_START) != NULL) {
        return STEP_CHECK_YES;
    }
    number_print_u64(json, state_of(ctx)->origin.first_seq);
    return step_keep(ctx, INTERIM_START, json, &err) == ST_OK
               ? STEP_CHECK_YES
               : step_report(ctx, STEP_CHECK_NO_RESPONSE, "%s", err.text);
}

/* For a clone that later steps depend on. */
static enum step_check check_complete(struct step_ctx *ctx, const struct stream_info *info)
{
    TRY_CHECK(check_catch_up(ctx, info));
    TRY_CHECK(keep_interim_start(ctx));
    if (!is_replicated(ctx, info)) {
        return step_report(ctx, STEP_CHECK_NO, REPLICAS_BEHIND);
    }
    /* The leader counts a follower as current once it has sent the last message (2.15.3), while up
     * to 64 MB still wait there to be stored. */
    if (state_of(ctx)->start == MIRROR_COPIES_SINGLE && info->state.bytes > STORED_AT_ONCE) {
        step_await_followers(ctx, info);
    }
    step_await_consumers(ctx, info->raw);
    return step_keep_mirrored(ctx, info->state.last_seq);
}

/* For a clone that catches up in the background. */
static enum step_check check_begun(struct step_ctx *ctx, const struct stream_info *info)
{
    if (info->config.num_replicas < planned_replicas(ctx)) {
        return step_report(ctx, STEP_CHECK_NO, REPLICAS_BEHIND);
    }
    bool is_unconnected = state_of(ctx)->is_unconnected || info->mirror.error.length > 0;
    return step_report(ctx, STEP_CHECK_YES, "the mirror of %.255s exists, %s", ctx->step->expect,
                       is_unconnected ? "BUT HAS NOT CONNECTED TO IT: see `farshore check`"
                                      : "and catches up in the background");
}

static enum step_check check_cloned(struct step_ctx *ctx)
{
    const struct plan_step *step = ctx->step;
    bool is_awaited = step_has_planned(ctx, PLAN_CATCH_UP);
    TRY_CHECK(query_sides(ctx, is_awaited));
    const struct stream_info info = step_info_of(&ctx->info);
    if (info.config.is_fenced) { /* its delete has not reached every replica */
        return step_report(ctx, STEP_CHECK_NO_RESPONSE,
                           "a server still reports the old, fenced %.255s", step->stream);
    }
    if (!stream_config_mirrors(&info.config, step->expect) || !info.has_state) {
        return step_report(
            ctx, STEP_CHECK_NO,
            "another client has created or updated %.120s, so it does not copy %.120s, "
            "which keeps the messages. Stop that client, delete %.120s, and resume",
            step->stream, step->expect, step->stream);
    }
    if (!state_of(ctx)->is_created && step_is_left_by_restore(ctx, &info)) {
        return step_report(
            ctx, STEP_CHECK_NO,
            "a failed restore has left the mirror incomplete, and without its consumers");
    }
    if (needs_link(ctx, &info)) {
        return step_report(ctx, STEP_CHECK_NO, "the mirror has no contact with its origin");
    }
    return is_awaited ? check_complete(ctx, &info) : check_begun(ctx, &info);
}

/* ---- creating ---- */

/* No later step depends on a mirror that catches up in the background, and `status` shows if it does not. */
static enum fs_status restore_link(struct step_ctx *ctx, struct err *err)
{
    enum fs_status status =
        mirror_link_restore(ctx->api, &ctx->right, ctx->step->region, ctx->step->stream, err);
    state_of(ctx)->has_waited = true;
    if (status == ST_TIMEOUT && !step_has_planned(ctx, PLAN_CATCH_UP)) {
        state_of(ctx)->is_unconnected = true;
        err_reset(err);
        return ST_OK;
    }
    return status;
}

static void await_joining(struct step_ctx *ctx)
{
    API_REPLY(reply);
    struct stream_info info;
    struct wait wait = wait_begin_stoppable(WAIT_CLONE_JOINED, ctx->is_stopping);
    while ((step_query_info(ctx, ctx->step->stream, &reply, &info) != STEP_CHECK_YES ||
            info.cluster.is_moving || info.config.num_replicas < planned_replicas(ctx)) &&
           wait_retry(&wait)) {
    }
}

/*
 * The followers of a copy that is still behind would answer the interim stream's direct gets, and miss
 * keys. Each server takes that from the interim stream's allow_direct when it applies the copy's config,
 * so that is off meanwhile. If the run dies here, the next one's BRIDGE_GETS turns it on again.
 */
static enum fs_status scale_up(struct step_ctx *ctx, const char *config, bool is_behind,
                               struct api_reply *reply, struct err *err)
{
    const char *subject = JS_SUBJECT(JS_STREAM_UPDATE, ctx->step->stream);
    if (!is_behind || !step_copies_interim(ctx)) {
        return step_change(ctx, subject, config, reply, err);
    }
    enum fs_status status = step_allow_direct(ctx, false, err);
    if (status == ST_OK) {
        status = step_change(ctx, subject, config, reply, err);
    }
    if (status == ST_OK && reply->outcome != OUTCOME_REFUSED) {
        await_joining(ctx);
    }
    enum fs_status restored = step_allow_direct(ctx, true, status == ST_OK ? err : NULL);
    TRY(status);
    return restored;
}

static enum fs_status add_replicas(struct step_ctx *ctx, uint64_t first_seq,
                                   struct api_reply *reply, struct err *err)
{
    bool is_behind = false;
    TEXT_BUF(body);
    step_await_mirror_start(ctx, BEGIN_NS);
    bool is_quick = state_of(ctx)->has_origin && state_of(ctx)->start != MIRROR_COPIES_SINGLE;
    if (!is_quick) {
        TRY(step_await_direct_copy(ctx, &is_behind, err));
    }
    TRY(put_config(ctx, first_seq, false, &body, err));
    TRY(scale_up(ctx, body.text, is_behind, reply, err));
    return reply->outcome != OUTCOME_REFUSED ? restore_link(ctx, err) : ST_OK;
}

/* Safe to delete: the stream is only a copy, or the remains of an interrupted restore. */
static enum fs_status delete_copy(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    return step_change(ctx, JS_SUBJECT(JS_STREAM_DELETE, ctx->step->stream), NULL, reply, err);
}

/*
 * Consumers that came with the clone deliver as soon as it has passed their floors, so their clients
 * need not wait for the stream's WAKE_CLIENTS. That step remains, for those that this one misses.
 */
static void wake_early(const struct step_ctx *ctx)
{
    const struct plan_step *step = ctx->step, *wake = NULL;
    if (!json_is_true(step_planned(ctx, PLAN_SERVES), "")) {
        return;
    }
    for (size_t i = 0; wake == NULL && i < ctx->options->step_count; i++) {
        const struct plan_step *other = &ctx->options->steps[i];
        bool is_it = other->kind == DO_WAKE_CLIENTS && text_equal(other->stream, step->stream) &&
                     text_equal(other->account, step->account);
        wake = is_it ? other : NULL;
    }
    if (wake != NULL && wake > step) { /* an earlier one has sent them to the interim stream */
        struct step_ctx own = {.api = api_for_step(ctx->api, wake->kind),
                               .right = ctx->right,
                               .options = ctx->options,
                               .step = wake,
                               .values = ctx->values,
                               .is_stopping = ctx->is_stopping};
        API_REPLY(reply);
        (void)step_ops_of(wake->kind)->execute(&own, &reply, NULL);
    }
}

static enum fs_status send_create(struct step_ctx *ctx, uint64_t first_seq, bool is_single,
                                  struct api_reply *reply, struct err *err)
{
    const char *planned = ctx->body;
    TEXT_BUF(body);
    enum fs_status status = put_config(ctx, first_seq, is_single, &body, err);
    ctx->body = body.text;
    if (status == ST_OK) {
        status = step_create_mirror(ctx, reply, err);
    }
    state_of(ctx)->is_created = status == ST_OK && reply->outcome == OUTCOME_OK;
    ctx->body = planned;
    if (state_of(ctx)->is_created) {
        wake_early(ctx);
    }
    return status;
}

static enum fs_status create_whole(struct step_ctx *ctx, uint64_t first_seq,
                                   struct api_reply *reply, struct err *err)
{
    struct wait wait = wait_begin(WAIT_CLONE_SPACE);
    enum fs_status status = ST_OK;
    do {
        status = send_create(ctx, first_seq, false, reply, err);
    } while (status == ST_OK && step_is_over_limit(reply) && wait_retry(&wait));
    return status;
}

/* Scale a one-replica clone up. If that is refused, recreate it with all replicas. */
static enum fs_status grow(struct step_ctx *ctx, uint64_t first_seq, struct api_reply *reply,
                           struct err *err)
{
    TRY(add_replicas(ctx, first_seq, reply, err));
    if (reply->outcome != OUTCOME_REFUSED || reply->is_unsent ||
        reply->code == JS_ERR_NO_META_LEADER) {
        return ST_OK;
    }
    /* The source still has the messages, which api_prove_drop() checks. A run that dies after the
     * delete finds the name free, and starts the copy again. */
    TRY(delete_copy(ctx, reply, err));
    return create_whole(ctx, first_seq, reply, err);
}

static bool fails_alone(struct step_ctx *ctx)
{
    API_REPLY(reply);
    return stream_is_kv(ctx->step->expect) && step_query_expected(ctx, &reply) == STEP_CHECK_YES &&
           mirror_direct_fails_alone(step_info_of(&reply).config.raw);
}

static bool starts_single(struct step_ctx *ctx, enum mirror_start start, uint64_t first_seq)
{
    bool skips_or_restores = first_seq > 1 || step_restores_presets(ctx);
    bool serves = json_is_true(step_planned(ctx, PLAN_SERVES), "");
    bool has_reason =
        start != MIRROR_STARTS_WHOLE || (skips_or_restores && !fails_alone(ctx)) || serves;
    return has_reason && !stream_config_of_text(ctx->step->body).is_queue_copy &&
           !step_has_planned(ctx, PLAN_STARTS_WHOLE) && planned_replicas(ctx) > 1;
}

/* Read where the clone starts, and size it. is_single: it should begin with one replica. */
static enum fs_status prepare(struct step_ctx *ctx, uint64_t *first_seq, bool *is_single,
                              struct err *err)
{
    struct stream_state origin = state_of(ctx)->origin;
    enum mirror_start start = state_of(ctx)->start;
    if (!read_first_seq(ctx, first_seq) ||
        (!state_of(ctx)->has_origin && !step_query_mirrored(ctx, &origin, &start))) {
        return err_set(err, ST_TIMEOUT, "%.255s did not respond: %.200s", ctx->step->expect,
                       ctx->text);
    }
    state_of(ctx)->max_bytes = step_copy_room(ctx->step, json_span_text(ctx->step->body),
                                              *first_seq <= origin.first_seq ? origin.bytes : 0);
    state_of(ctx)->origin_holes = stream_state_holes(&origin);
    *is_single = starts_single(ctx, start, *first_seq);
    state_of(ctx)->is_closed |=
        step_copies_interim(ctx) && json_is_true(json_span_text(step_value(ctx, WATCH_CLOSES)), "");
    return ST_OK;
}

static enum fs_status create(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    uint64_t first_seq = 0;
    bool is_single = false;
    TRY(step_lift_reservation(ctx, NULL, err));
    TRY(prepare(ctx, &first_seq, &is_single, err));
    if (is_single) {
        TRY(send_create(ctx, first_seq, true, reply, err));
        if (reply->outcome != OUTCOME_REFUSED) {
            return grow(ctx, first_seq, reply, err);
        }
    }
    return create_whole(ctx, first_seq, reply, err);
}

enum fs_status step_clone_early(const struct step_ctx *ctx, const struct api_request *deletion,
                                const struct plan_step *clone, struct err *err)
{
    struct step_clone state = {0};
    struct step_ctx own = {.api = api_for_step(ctx->api, clone->kind),
                           .right = ctx->right,
                           .step = clone,
                           .values = ctx->values,
                           .bridges = ctx->bridges,
                           .state = &state};
    API_REPLY(reply);
    uint64_t first_seq = 0;
    bool is_single = false;
    TEXT_BUF(body);
    own.right.step = clone->id;
    own.right.await_copy = NULL;
    TRY(prepare(&own, &first_seq, &is_single, err));
    TRY(put_config(&own, first_seq, is_single, &body, err));
    own.body = body.text;
    const struct api_request request = {
        .region = clone->region, .subject = clone->subject, .body = body.text};
    TRY(api_replace_stream((struct api_call){ctx->api, &ctx->right, deletion},
                           (struct api_call){own.api, &own.right, &request}, &reply, err));
    if (reply.outcome == OUTCOME_REFUSED) {
        TRY(step_send(&own, &reply, err)); /* which repairs a config that the servers refuse */
    }
    return ST_OK;
}

/* True if the source has grown so much that the clone is about to hit its max_bytes. */
static bool is_full(const struct step_ctx *ctx, const struct stream_info *info)
{
    uint64_t most = info->config.max_bytes;
    bool is_near_limit = most > 0 && info->state.bytes > most - most / 12;
    return step_has_planned(ctx, PLAN_NEEDS_ROOM) && info->config.discards_new && is_near_limit;
}

/* True if a clone that has had time to connect lacks messages, and copies none. */
static bool has_stalled(struct step_ctx *ctx, const struct stream_info *info)
{
    struct stream_state origin = {0}, now = {0};
    uint64_t copied = info->state.last_seq;
    bool has_had_time =
        info->has_created && info->has_ts && info->ts_ns - info->created_ns >= BEGIN_NS;
    if (!has_had_time || step_query_state(ctx, ctx->step->expect, &origin) != STEP_CHECK_YES ||
        step_has_copied(ctx, ctx->step->expect, copied, origin.last_seq) != STEP_CHECK_NO) {
        return false;
    }
    for (struct wait wait = wait_begin(WAIT_CLONE_STALLED); wait_retry(&wait);) {
        if (step_is_stopping(ctx) ||
            step_query_state(ctx, ctx->step->stream, &now) != STEP_CHECK_YES ||
            now.last_seq != copied) {
            return false;
        }
    }
    return true;
}

/* True if the stream that has the clone's name can never become the complete copy. */
static bool needs_restart(struct step_ctx *ctx, const struct stream_info *info)
{
    if (!step_has_planned(ctx, PLAN_CATCH_UP) || info->config.is_queue_copy) {
        return false;
    }
    if (info->config.is_half_restored || step_is_left_by_restore(ctx, info)) {
        return true;
    }
    return stream_config_mirrors(&info->config, ctx->step->expect) &&
           (is_full(ctx, info) || has_stalled(ctx, info));
}

/*
 * The delete ends the loops of clients that wait on the clone's consumers. An update is no way around
 * that: a mirror with one replica then goes on without the messages that it has refused (2.15.3).
 */
static enum fs_status restart(struct step_ctx *ctx, const struct stream_info *info,
                              struct api_reply *reply, struct err *err)
{
    if (info->consumer_count > 0 && ctx->on_status != NULL) {
        step_note(ctx,
                  "%.255s is deleted with its consumers, and created again: restart "
                  "applications that stop consuming",
                  ctx->step->stream);
        ctx->on_status(ctx->listener, ctx->text);
    }
    state_of(ctx)->has_origin = false; /* has_stalled() has waited since */
    /* As in grow(), no message is lost, and a resume creates the copy. What its consumers have
     * acknowledged goes with it, so they deliver again from their recorded floors. */
    TRY(delete_copy(ctx, reply, err));
    return create(ctx, reply, err);
}

/* Spare the first check of a clone that was just created in one request, whose reply is its info. */
static void evaluate_creation(struct step_ctx *ctx, struct api_reply *reply)
{
    const struct stream_info info = step_info_of(reply);
    if (!state_of(ctx)->is_created || state_of(ctx)->has_waited ||
        !stream_config_mirrors(&info.config, ctx->step->expect) || !info.has_state) {
        return;
    }
    if (!step_has_planned(ctx, PLAN_CATCH_UP)) {
        reply->is_confirmed = check_begun(ctx, &info) == STEP_CHECK_YES;
    } else if (info.state.last_seq < state_of(ctx)->origin.last_seq) {
        wait_sleep(DELAY_MIRROR_CONNECT_NS - api_round_trip_ns(ctx->api, ctx->step->region));
    }
}

/* An interrupted run may already have created the clone, perhaps with one replica. */
static enum fs_status continue_existing(struct step_ctx *ctx, const struct api_reply *found,
                                        struct api_reply *reply, struct err *err)
{
    const struct stream_info info = step_info_of(found);
    state_of(ctx)->is_closed =
        step_copies_interim(ctx) &&
        json_u64(info.config.raw, "consumer_limits.max_ack_pending") == closing_limit(ctx);
    if (needs_restart(ctx, &info)) {
        return restart(ctx, &info, reply, err);
    }
    if (!stream_config_mirrors(&info.config, ctx->step->expect)) {
        return err_set(err, info.config.is_fenced ? ST_TIMEOUT : ST_REFUSED, "%s", ctx->text);
    }
    if (info.config.num_replicas < planned_replicas(ctx)) {
        /* With its sign: a stream without a limit must not get the planned one. */
        (void)json_get_i64(info.config.raw, "max_bytes", &state_of(ctx)->max_bytes);
        return grow(ctx, info.config.mirror.opt_start_seq, reply, err);
    }
    reply->outcome = OUTCOME_OK;
    reply->code = 0;
    return info.config.num_replicas > 1 ? restore_link(ctx, err) : ST_OK;
}

static enum fs_status execute_clone(struct step_ctx *ctx, struct api_reply *reply, struct err *err)
{
    API_REPLY(found);
    enum fs_status status = ST_OK;
    bool exists = step_take_stream(ctx, &found) == STEP_CHECK_YES;
    if (!exists) {
        status = create(ctx, reply, err);
        evaluate_creation(ctx, reply);
    }
    /* Busy servers may apply an earlier create, which timed out, after they reported no stream. */
    if (!exists && status == ST_OK && reply->code == JS_ERR_NAME_IN_USE) {
        (void)check_cloned(ctx);
        exists = step_take_stream(ctx, &found) == STEP_CHECK_YES;
    }
    status = exists ? continue_existing(ctx, &found, reply, err) : status;
    return status;
}

const struct step_ops step_ops_clone = {
    .check = check_cloned,
    .execute = execute_clone,
    .render = step_fill_later,
    .timeout_ns = 60 * NS_PER_S,
    .pause_ns = 50 * NS_PER_MS,
    .is_one_request = true,
    .is_interruptible = true,
    .state_bytes = sizeof(struct step_clone),
    .drops = DROP_COPY,
};
