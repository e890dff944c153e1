/*
 * empty_select.c - select the streams that a failover or an evacuation creates empty, and record what it destroys.
 *
 * Rules: a stream whose config or consumers are unknown is never deleted.
 * See:   plan_empty.c; tests/unit/core/plan/promotion/test_plan_empty.c
 */
#include "core/health/loss/fate_impl.h"
#include "core/health/sourcing/sourcing_rows.h"
#include "core/health/stream_life.h"
#include "core/health/stream_quorum.h"
#include "core/plan/logins/plan_accounts.h"
#include "core/plan/moves/plan_unfinished.h"
#include "core/plan/plan_impl.h"
#include "core/plan/plan_select.h"
#include "core/plan/sourcing/plan_gap.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/home_marker.h"
#include "farshore/core/formats/mqtt.h"
#include "farshore/core/plan/plan_source_values.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/view_account.h"
#include "plan_evacuate.h"
#include "plan_unseen.h"

static const struct stream_row *row_of(const struct plan_ctx *ctx, const char *account,
                                       const char *name)
{
    uint32_t row =
        name != NULL ? model_find_stream_in(ctx->model, ctx->from, account, name) : ROW_NONE;
    return row != ROW_NONE ? &ctx->model->streams[row] : NULL;
}

/* ---- the record ---- */

/* True if `reconcile` may later add the origin's messages to the new stream. */
static bool can_reconcile(const struct plan_stream *stream, const char *config)
{
    return !mqtt_is_handshake(stream->origin) && !stream_config_of_text(config).allow_msg_counter;
}

static void take_recovery(struct plan_ctx *ctx, struct plan_stream *stream, const char *config)
{
    struct plan_naming *naming = &stream->naming;
    const char *tail_config = NULL;
    const char *name = plan_tail_mirror(ctx, stream, &tail_config);
    const struct stream_row *tail = row_of(ctx, stream->account, name);
    int64_t all = stream->loss.is_known ? stream->loss.high : -1;
    naming->has_tail_mirror = name != NULL;
    bool is_wanted = can_reconcile(stream, config);
    /* A reconcile leaves out sourced messages, and any of them may be one. */
    int64_t most = stream_config_of_text(config).has_sources ? 0 : INT64_MAX;
    if (is_wanted && plan_is_saved_by_gates(ctx, stream)) {
        naming->tail = PLAN_TAIL_GATE;
        naming->recoverable = most > 0 ? all : 0;
        naming->unrecoverable = most > 0 ? 0 : all;
        return;
    }
    bool has_tail = is_wanted && tail != NULL;
    naming->tail = has_tail ? PLAN_TAIL_SMALL : PLAN_TAIL_MISSING;
    naming->recoverable =
        has_tail ? wide_clamp(tail->msgs, 0, all >= 0 ? wide_least(all, most) : most) : 0;
    naming->unrecoverable = all >= 0 ? all - naming->recoverable : -1;
}

/* The first sequence that the origin cannot have used, counting the writes that were not sampled. */
static uint64_t first_unused_seq(const struct stream_row *origin, const struct loss_view *loss)
{
    if (origin == NULL || origin->last_seq == 0) {
        return 0;
    }
    int64_t unsampled = loss->is_known && loss->high >= 0
                            ? wide_add(wide_count(loss->high - origin->msgs), GAP_BURST)
                            : GAP_MARGIN;
    return (uint64_t)wide_add(wide_add(wide_signed(origin->last_seq), unsampled), 1);
}

/* The last sequence of this source that the stream has copied through all its filters; -1 if unknown. */
static int64_t find_position(struct plan_ctx *ctx, const struct plan_stream *stream,
                             const char *name)
{
    const struct stream_row *origin = row_of(ctx, stream->account, name);
    uint32_t first = 0, count = origin != NULL ? sourcing_find(ctx->model, origin, &first) : 0;
    int64_t seq = -1;
    for (uint32_t i = first; i < first + count; i++) {
        const struct sourcing_row *row = &ctx->model->sourcing.rows[i];
        if (row->external != NULL || !text_equal(row->stream, stream->origin)) {
            continue;
        }
        if (row->reached.mono_ns == NEVER || row->is_origin_replaced) {
            return -1;
        }
        seq = wide_least(seq >= 0 ? seq : INT64_MAX, wide_signed(row->reached.seq));
    }
    return seq;
}

static const char *list_positions(struct plan_ctx *ctx, const struct plan_stream *stream,
                                  const char *config)
{
    struct plan_array positions = plan_array(ctx->plan);
    for (struct json_list sources = json_list(json_span_text(config), "sources");
         json_list_object(&sources);) {
        const char *name = plan_read_name(ctx->plan, sources.item, "name");
        int64_t seq = find_position(ctx, stream, name);
        if (seq >= 0) {
            PLAN_ARRAY_ADD(&positions, JSON_TEXT("name", name), JSON_INT("seq", seq));
        }
    }
    return plan_array_end(&positions);
}

static void record_stream(struct plan_ctx *ctx, struct plan_stream *stream,
                          const struct plan_raws *raws)
{
    const struct plan_naming *naming = &stream->naming;
    const struct stream_row *origin = row_of(ctx, stream->account, stream->origin);
    struct strbuf text;
    ctx->raws = &(struct plan_raws){.now = raws->now, .own = raws->own, .copy = "{}"};
    bool is_all_wanted = can_reconcile(stream, raws->own) && !plan_sets(raws->own, "sources");
    bool is_takeover = plan_has_steps(stream, STEPS_OPEN);
    struct json_out out =
        plan_begin_record(ctx, stream, is_takeover ? MOVE_TAKEOVER : MOVE_EMPTY, &text);
    ctx->raws = NULL;
    if (is_takeover) {
        json_text(&out, "successor", stream->origin);
        json_bool(&out, "is_empty", true);
    }
    json_uint(&out, "first_seq", first_unused_seq(origin, &stream->loss));
    if (!is_takeover && (!stream->loss.is_known || stream->loss.high < 0)) {
        stream->naming.gap.risk =
            JOIN(ctx->plan, "the last sequence of ", stream->origin, " is unknown");
    }
    json_int(&out, "lost_at_most", stream->loss.is_known ? stream->loss.high : -1);
    json_int(&out, "lost_at_least", is_all_wanted ? stream->loss.low : 0);
    json_int(&out, "origin_created_ns", origin != NULL ? origin->created_ns : 0);
    json_int(&out, "replicas", naming->replicas);
    plan_put_placement(ctx, stream, raws->own, &out);
    json_text(&out, "tail", name_of(&names_plan_tail_state, naming->tail));
    json_bool(&out, "lacks_tail_mirror", !naming->has_tail_mirror);
    if (plan_sets(raws->own, "sources")) {
        json_raw(&out, PLAN_POSITIONS, list_positions(ctx, stream, raws->own));
    }
    plan_put_tail(ctx, stream, &out);
    plan_put_consumers(ctx, stream, &out);
    plan_end_record(ctx->plan, stream, &out);
}

/* ---- one stream ---- */

static const char *find_lack(struct plan_ctx *ctx, const struct plan_stream *stream,
                             const struct plan_raws *raws)
{
    const char *no_login = plan_obstacle_of_login(ctx, stream->account);
    if (no_login != NULL) {
        return no_login;
    }
    if (!stream_name_is_intact(stream->origin)) {
        return "its name contains control or invisible characters, which farshore does not send";
    }
    if (plan_has_steps(stream, STEPS_OPEN)) {
        uint32_t rival = plan_mirror_row(ctx->model, stream);
        if (rival != ROW_NONE && ctx->model->streams[rival].gone_mono_ns == NEVER) {
            return JOIN(ctx->plan, "another stream in ", ctx->plan->to, " has its name");
        }
    }
    if (stream->mirror != stream->origin &&
        !text_equal(home_marker_origin(stream->mirror), stream->origin)) {
        return "its name is too long for the prefix " HOME_MARKER_PREFIX;
    }
    if (raws->now == NULL) {
        return PLAN_NEVER_SEEN;
    }
    if (raws->own == NULL || stream->subjects == NULL) {
        return "farshore never saw its original subjects";
    }
    if (!verb_has(ctx->plan->verb, VERB_FAILS_OVER)) {
        return NULL;
    }
    if (!plan_survivors_have(ctx, 10)) {
        return "creating it empty needs nats-server 2.10 or later on every server";
    }
    return stream->unseen.is_unseen && stream->unseen.consumers == NULL &&
                   plan_has_steps(stream, STEPS_ERASE)
               ? "its consumers are not listed yet, and would be deleted with it: plan again"
               : plan_obstacle_of_unseen(ctx, stream);
}

/* Returns NULL if the stream cannot be planned. */
static struct plan_stream *add_stream(struct plan_ctx *ctx, const struct stream_fate *fate,
                                      struct plan_raws *raws)
{
    struct plan *plan = ctx->plan;
    char marker[STREAM_NAME_BYTES];
    struct plan_stream *stream = plan_new_origin(ctx, fate->account, fate->stream);
    if (stream == NULL) {
        return NULL;
    }
    (void)home_marker_name(fate->stream, marker);
    stream->successor = stream->origin;
    /* Where the origin stays, the new stream is its counterpart, and needs no marker. */
    stream->mirror = strategy_shares_names(plan->strategy, plan->from, plan->to)
                         ? plan_keep(plan, marker)
                         : stream->origin;
    plan_set_state(
        plan, stream,
        life_state_of(&(struct life_evidence){STREAM_IS_DEAD, STREAM_IS_ABSENT, FACT_EMPTIED}));
    stream->loss = fate->loss;
    stream->naming.emptied = fate->emptied;
    *raws = plan_raws_of(ctx, stream);
    stream->subjects = plan_read_subjects(plan, raws->own);
    plan_lend_subject(plan, stream, raws->own);
    stream->retention = plan_read_name(plan, json_span_text(raws->own), "retention");
    plan_take_unseen(ctx, stream, raws);
    struct kept_config kept = {.age_ns = -1};
    (void)view_kept_config_in(ctx->model, stream->origin_region, stream->account, stream->origin,
                              &kept);
    stream->config_age_ns = kept.age_ns;
    stream->lack = find_lack(ctx, stream, raws);
    return stream->lack == NULL ? stream : NULL;
}

static void add_emptied(struct plan_ctx *ctx, const struct stream_fate *fate)
{
    struct plan_raws raws;
    struct plan_stream *stream = add_stream(ctx, fate, &raws);
    if (stream == NULL) {
        return;
    }
    struct plan_naming *naming = &stream->naming;
    int64_t servers = plan_count_servers(ctx->model, ctx->to);
    naming->has_name = true;
    naming->is_reclaimed = plan_has_steps(stream, STEPS_ERASE);
    naming->is_in_memory = stream_config_of_text(raws.own).is_in_memory;
    naming->max_bytes = wide_count(plan_read_number(raws.own, "max_bytes"));
    naming->replicas =
        wide_clamp(plan_read_number(raws.own, "num_replicas"), 1, servers > 0 ? servers : 1);
    if (plan_has_steps(stream, STEPS_ERASE)) {
        take_recovery(ctx, stream, raws.own);
    }
    record_stream(ctx, stream, &raws);
}

/* ---- selection ---- */

static bool is_asked(const struct plan_ctx *ctx, const char *account, const char *stream)
{
    return plan_is_named(ctx, account, view_account_key(ctx->model, account), stream) &&
           (ctx->request->stream_count > 0 || !plan_is_foreign(ctx, account));
}

/* Streams that only the meta leader has listed, because no observer saw them alive. */
static void take_listed(struct plan_ctx *ctx)
{
    for (size_t i = 0; i < ctx->facts->origin_count; i++) {
        const struct plan_origin *listed = &ctx->facts->origins[i];
        struct stream_fate fate;
        if (plan_fate_of_listed(ctx, listed, &fate) && fate.action == FATE_EMPTY &&
            is_asked(ctx, listed->account, listed->stream) &&
            plan_find_stream(ctx->plan, listed->account, listed->stream) == NULL) {
            add_emptied(ctx, &fate);
        }
    }
}

void empty_take_streams(struct plan_ctx *ctx, uint32_t sorted_count)
{
    bool is_unfence = verb_has(ctx->plan->verb, VERB_ONLY_UNFENCES);
    if (!verb_has(ctx->plan->verb, VERB_FAILS_OVER) && !is_unfence) {
        return;
    }
    for (uint32_t i = 0; i < ctx->model->stream_count; i++) {
        const struct stream_row *row = &ctx->model->streams[i];
        if (row->account == NULL || stream_fails_with(ctx->model, row) != ctx->from ||
            stream_needs_cancel(ctx->model, row) || !is_asked(ctx, row->account, row->stream) ||
            plan_find_sorted(ctx->plan, sorted_count, row) != NULL) {
            continue;
        }
        struct stream_fate fate;
        struct plan_raws raws;
        if (!plan_fate_of(ctx, row, &fate)) {
            continue;
        }
        if (!is_unfence && fate.action == FATE_EMPTY) {
            add_emptied(ctx, &fate);
        } else if (is_unfence && row->first_mirror == ROW_NONE && row->successor == NULL &&
                   config_is_parked(row->raw_config)) {
            (void)add_stream(ctx, &fate, &raws);
        }
    }
    if (!is_unfence) {
        take_listed(ctx);
    }
}

/* ---- --create-empty ---- */

static const char *why_not_emptied(struct plan_ctx *ctx, const char *ref)
{
    struct plan *plan = ctx->plan;
    const struct plan_stream *found = NULL;
    if (!plan->keeps_names) {
        return "that needs failover.keep_names or --keep-names";
    }
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        if (stream->naming.emptied != EMPTY_NOT_CHOSEN &&
            stream_ref_matches(ref, stream->account, stream->account_key, stream->origin)) {
            if (found != NULL) {
                return "several accounts have a stream of that name; write ACCOUNT/NAME";
            }
            found = stream;
        }
    }
    for (uint32_t i = 0; found == NULL && i < ctx->model->stream_count; i++) {
        const struct stream_row *row = &ctx->model->streams[i];
        struct stream_fate fate;
        if (row->account == NULL || !fate_is_named(ctx->model, ref, row)) {
            continue;
        }
        if (row->region == ctx->to && row->mirror == ROW_NONE) {
            return NULL; /* the same command may be repeated after an interrupted run */
        }
        if (plan_fate_of(ctx, row, &fate)) {
            const char *why = fate_obstacle_of_emptying(ctx->model, &fate, row->raw_config);
            if (why == NULL && plan_origin_works(ctx, row)) {
                return JOIN(plan, "it still has a quorum in ", plan->from,
                            ", so it keeps its messages; plan without that option");
            }
            why = fate.action == FATE_EMPTY ? plan_obstacle_of_login(ctx, row->account) : why;
            return why != NULL ? why : "--streams leaves that stream out";
        }
    }
    return found != NULL ? NULL
                         : JOIN(plan, "no stream of that name is known in ", plan->from,
                                "; `farshore status` lists the streams");
}

/* The meta leader's list, which has the streams that were never seen, is requested only by a plan
 * that has an unseen origin and no error. */
static bool awaits_list(const struct plan_ctx *ctx)
{
    for (uint32_t i = 0; i < ctx->plan->stream_count && ctx->facts->origin_count == 0; i++) {
        if (plan_is_never_seen(&ctx->plan->streams[i])) {
            return true;
        }
    }
    return false;
}

void empty_check_options(struct plan_ctx *ctx)
{
    struct plan *plan = ctx->plan;
    for (size_t i = 0; i < ctx->request->empty_count && plan->lack == NULL; i++) {
        const char *ref = ctx->request->empties[i];
        const char *why = awaits_list(ctx) ? NULL : why_not_emptied(ctx, ref);
        if (why != NULL) {
            plan->lack = JOIN(plan, "--create-empty ", plan_keep_clean(plan, ref), ": ", why);
        }
    }
}
