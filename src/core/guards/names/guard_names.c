/*
 * guard_names.c - guards for plans that delete origins or mirrors to keep stream names.
 *
 * Rules: without keep_names they report nothing, unless no stream at all would be promoted.
 * See:   guard_impl.h; include/farshore/core/plan/plan_naming.h;
 *        tests/unit/core/plan/names/test_plan_reclaim.c
 */
#include <string.h>

#include "core/guards/sourcing/guard_sourcing.h"
#include "core/plan/limits/plan_space.h"
#include "core/plan/promotion/plan_evacuate.h"
#include "core/plan/sourcing/plan_carry.h"
#include "core/util/versions.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/account_tier.h"
#include "farshore/core/formats/counters.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/formats/stream_limits.h"
#include "farshore/core/plan/relocate.h"
#include "farshore/core/util/wide.h"

static bool needs_tail_check(const struct guard_ctx *ctx, const struct plan_stream *stream)
{
    return plan_has_steps(stream, STEPS_ERASE) && stream->naming.emptied == EMPTY_NOT_CHOSEN &&
           (!stream->naming.is_drained || stream->naming.has_skipped) &&
           guard_is_about(ctx, stream);
}

static int64_t count_reclaimed(const struct plan *plan)
{
    int64_t count = 0;
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        count += plan_naming_recreates(&plan->streams[i].naming) ? 1 : 0;
    }
    return count;
}

/* ---- tail mirrors ---- */

/* G54 reports the loss of the streams that are created empty. */
static bool has_promoted_name(const struct plan *plan)
{
    uint32_t at = 0;
    while (at < plan->stream_count && !plan_reclaims(&plan->streams[at])) {
        at++;
    }
    return at < plan->stream_count;
}

static bool is_tail_saved(const struct plan_stream *stream)
{
    const struct plan_naming *naming = &stream->naming;
    return naming->tail == PLAN_TAIL_FOLLOWING ||
           (naming->tail == PLAN_TAIL_GATE &&
            (naming->has_tail_mirror ||
             !counters_drop_increments(plan_recorded_origin(stream).raw)));
}

static void find_unrecoverable(struct guard_ctx *ctx, const struct plan_stream *stream)
{
    static const char *const reasons[] = {[PLAN_TAIL_MISSING] = " has no tail mirror: ",
                                          [PLAN_TAIL_UNKNOWN] =
                                              "'s tail mirror was never observed: ",
                                          [PLAN_TAIL_LAGGING] = "'s tail mirror was lagging: ",
                                          [PLAN_TAIL_SMALL] = "'s tail mirror is too small: ",
                                          [PLAN_TAIL_GATE] = " has no tail mirror: "};
    static const char *const kinds[] = {[PLAN_TAIL_MISSING] = "no-tail",
                                        [PLAN_TAIL_UNKNOWN] = "tail-unknown",
                                        [PLAN_TAIL_LAGGING] = "tail-lagging",
                                        [PLAN_TAIL_SMALL] = "tail-small",
                                        [PLAN_TAIL_GATE] = "no-tail"};
    const struct plan_naming *naming = &stream->naming;
    struct ready_number count;
    const char *unwatched = plan_leaves_living(ctx->plan, ctx->model, ctx->from)
                                ? plan_find_unwatched(ctx->model, ctx->from)
                                : NULL;
    FIND_BY_STREAM(
        ctx, kinds[naming->tail], stream, GUARD_WARN, stream->origin, reasons[naming->tail],
        naming->unrecoverable >= 0 ? "up to " : "an unknown number of",
        naming->unrecoverable >= 0 ? ready_print(&count, naming->unrecoverable) : "",
        naming->unrecoverable == 1 ? " acknowledged message " : " acknowledged messages ",
        naming->tail == PLAN_TAIL_MISSING ? "will be" : "may be", " permanently deleted",
        !ctx->plan->has_gates            ? ""
        : naming->tail == PLAN_TAIL_GATE ? "; its files have only each counter's last increments"
        : unwatched != NULL ? GUARD_JOIN(ctx, "; ", unwatched, " has no working watcher")
                            : "; a gate cannot save a stream in memory");
    guard_day(ctx)->outlook =
        naming->tail == PLAN_TAIL_UNKNOWN ? OUTLOOK_UNOBSERVED : OUTLOOK_HOLDS;
    guard_set_risk(ctx, RISK_UNRECOVERABLE, naming->unrecoverable);
}

/* Report gaps in the mirror under the plain id G33, so that a routine G33:STREAM waiver for tail
 * mirror lag does not cover them. */
static void find_skipped(struct guard_ctx *ctx, const struct plan_stream *stream)
{
    const struct plan_naming *naming = &stream->naming;
    struct ready_number count;
    FIND_REASON(ctx, "skipped", stream->account, stream->origin, GUARD_WARN, 0, stream->origin,
                "'s mirror has skipped messages, which no tail mirror can restore: ",
                naming->unrecoverable >= 0 ? "up to " : "an unknown number of",
                naming->unrecoverable >= 0 ? ready_print(&count, naming->unrecoverable) : "",
                " acknowledged messages may be permanently deleted");
    SET_REMEDY(ctx, "Accept the loss with --waive G33. Or fail over with --no-keep-names, "
                    "which keeps the origins, and copy those messages once the region is back.");
    guard_set_console_remedy(
        ctx, "To keep the old streams, press ^N, and copy those messages once the region is back.");
    guard_day(ctx)->remedy = "create the mirror again while its origin is up";
}

/* A silent server that is only frozen or cut off passes no gate, so its watcher must have worked. */
static void find_broken_watcher(struct guard_ctx *ctx)
{
    const struct model *model = ctx->model;
    for (uint32_t i = 0; i < model->server_order_count; i++) {
        const struct server_row *server = &model->servers[model->server_order[i]];
        if (server->region == ctx->from && server->state != SERVER_UP && !server->has_shut_down &&
            watcher_is_broken(model, server)) {
            FIND(ctx, GUARD_WARN, 0, "the watcher of ", server->name,
                 " did not work before the outage: if that server is only frozen or cut off, it "
                 "permanently deletes its unreplicated messages when it returns");
            SET_REMEDY(ctx, "Accept that with --waive G33, and stop that server before it can "
                            "reach the others. Or fail over with --no-keep-names.");
            guard_set_console_remedy(ctx, "Stop that server before it can reach the others. Or "
                                          "press ^N to keep the old streams.");
            return;
        }
    }
}

static void check_tails(struct guard_ctx *ctx)
{
    const struct plan *plan = ctx->plan;
    if (!has_promoted_name(plan) || plan_is_past_origins(plan) ||
        (ctx->step != GUARD_ALL && !ctx->needs_death)) {
        return;
    }
    if (guard_is_returned(ctx)) {
        FIND(ctx, GUARD_GO, 0, plan->from,
             " is back: each origin is reconciled before it is deleted");
        return;
    }
    bool is_gated = false, are_drained = true;
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        is_gated = is_gated || plan->streams[i].naming.tail == PLAN_TAIL_GATE;
        are_drained = are_drained && plan->streams[i].naming.is_drained;
    }
    const struct plan_range range = guard_range(ctx);
    for (uint32_t i = range.begin; i < range.end; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        if (needs_tail_check(ctx, stream) && !is_tail_saved(stream)) {
            (stream->naming.tail == PLAN_TAIL_GAPS ? find_skipped : find_unrecoverable)(ctx,
                                                                                        stream);
        }
    }
    if (is_gated && !are_drained) {
        find_broken_watcher(ctx);
    }
    if (guard_has_found(ctx)) {
        return;
    }
    if (are_drained) {
        FIND(ctx, GUARD_GO, 0, "each origin is drained before it is deleted");
    } else if (is_gated) {
        FIND(ctx, GUARD_GO, 0, "the gates of ", plan->from,
             " set the origins' files aside for `reconcile`; a frozen or cut-off server passes no "
             "gate, and needs its watcher for that");
    } else {
        FIND(ctx, GUARD_GO, 0, "each origin has a tail mirror, which `reconcile` reads after ",
             plan->from, " returns");
    }
}

const struct guard guard_tails = {
    .id = "G33",
    .risk = "unrecoverable",
    .title = "Unrecoverable messages",
    .judge = check_tails,
    .day = {.check = "tails",
            .remedy =
                "give the stream a tail mirror that follows it: `farshore setup --tail-mirrors`; "
                "or, if it is on disk, install gates: `farshore setup gate`"},
    .verbs = VERB_LOSES_MESSAGES,
    .before = STEP_DELETES_ORIGIN,
    .waiver = WAIVE_STOP,
    .accepts = "the PERMANENT loss of unreplicated messages",
    .has_plain_findings = true,
    .advises_other_names = true,
    .remedy = "Accept the loss for each stream with --waive G33:STREAM. Or fail over with "
              "--no-keep-names, and run `reclaim` once the region is back: that loses nothing, but "
              "clients that name the stream stay down until then.",
    .console_remedy = "To lose nothing, press ^N, and type :reclaim once the region is back. "
                      "Clients that name the stream stay down until then.",
    .go = "Each origin that is deleted is stored in files in a region whose servers all have a "
          "gate, or has a tail mirror that was following it, or its region is "
          "back and it is reconciled first. A frozen or cut-off server also needs its watcher, "
          "which `farshore check` tests.",
    .warn = "No gate covers the origin, and its tail mirror is missing, lagging, too small or was "
            "never observed. The finding "
            "counts the messages, and is waived for each stream. Or a mirror has skipped messages, "
            "for example because its origin restarted its sequences, or the watcher of a silent "
            "server did not work before the outage; those are waived as G33.",
};

/* ---- storage space ---- */

/* The second copies that count against one limit. */
struct copy_set {
    const char *account; /* NULL: all */
    int64_t replicas;    /* of a tier; 0: any */
    bool is_in_memory;
};

/* The bytes of all replicas of the stream's second copy; -1 if the set has no such copy. */
static int64_t size_in(const struct copy_set *set, const struct plan_stream *stream)
{
    const struct plan_naming *naming = &stream->naming;
    bool is_in = plan_naming_recreates(naming) && naming->is_in_memory == set->is_in_memory &&
                 (set->account == NULL || text_equal(set->account, stream->account)) &&
                 (set->replicas == 0 || set->replicas == naming->replicas);
    return is_in ? wide_scale(wide_count(naming->bytes), naming->replicas, 1) : -1;
}

/* The sum of the copies that are no larger than `most`. */
static int64_t space_needed(const struct plan *plan, const struct copy_set *set, int64_t most)
{
    int64_t sum = 0;
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        int64_t size = size_in(set, &plan->streams[i]);
        sum = wide_add(sum, size <= most ? wide_count(size) : 0);
    }
    return sum;
}

/* The highest size up to which all copies fit into `left` together. */
static int64_t largest_fitting(const struct plan *plan, const struct copy_set *set, int64_t left)
{
    int64_t low = 0, high = left;
    while (low < high) {
        int64_t middle = high - (high - low) / 2;
        if (space_needed(plan, set, middle) <= left) {
            low = middle;
        } else {
            high = middle - 1;
        }
    }
    return low;
}

/* Add a STOP about one stream, which its account's limits cause. */
static void find_over_limit(struct guard_ctx *ctx, const char *kind,
                            const struct plan_stream *stream, const char *why)
{
    int64_t age_ns = plan_usage_of(ctx->model, ctx->facts, stream->account).saved_age_ns;
    FIND_REASON(ctx, kind, stream->account, stream->origin, GUARD_STOP, wide_count(age_ns),
                stream->origin, " does not fit: ", why,
                age_ns >= 0 ? ", as the observer last saw" : "");
    if (age_ns >= 0) {
        SET_REMEDY(ctx, "Fail over with --no-keep-names. Or raise the limit, and run `rescue`, so "
                        "that the next plan can read it.");
        guard_set_console_remedy(ctx, "Press ^N to fail over without the names. Or raise the "
                                      "limit, and type :rescue.");
    }
}

/* Name the fewest streams without which the others fit: the largest, and of equal ones the plan's last. */
static void find_surplus(struct guard_ctx *ctx, const struct copy_set *set, int64_t left)
{
    const struct plan *plan = ctx->plan;
    struct ready_number need, room;
    int64_t needed = space_needed(plan, set, INT64_MAX);
    if (left < 0 || needed <= left) {
        return;
    }
    const char *why = GUARD_JOIN(ctx, "the second copies need ", ready_print_bytes(&need, needed),
                                 ", and account ", set->account, " has ",
                                 ready_print_bytes(&room, left), " free");
    int64_t most = largest_fitting(plan, set, left);
    int64_t spare = left - space_needed(plan, set, most);
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        int64_t size = size_in(set, &plan->streams[i]);
        if (size - 1 == most && size <= spare) {
            spare -= size;
        } else if (size > most) {
            find_over_limit(ctx, "no-room", &plan->streams[i], why);
        }
    }
}

static void find_full_account(struct guard_ctx *ctx, const char *account)
{
    int64_t tiers = plan_tier_of(ctx->model, ctx->facts, account, 1).is_tiered ? ACCOUNT_TIERS : 1;
    for (int64_t replicas = 1; replicas <= tiers; replicas++) {
        const struct account_tier tier = plan_tier_of(ctx->model, ctx->facts, account, replicas);
        for (int is_in_memory = 0; is_in_memory < 2; is_in_memory++) {
            const struct copy_set set = {account, tier.is_tiered ? replicas : 0, is_in_memory};
            find_surplus(ctx, &set, tier.free_bytes[is_in_memory]);
        }
    }
}

static bool has_limits(const struct guard_ctx *ctx, const char *account)
{
    return plan_usage_of(ctx->model, ctx->facts, account).raw != NULL;
}

static bool is_first_of_account(const struct plan *plan, uint32_t index)
{
    for (uint32_t i = index; i-- > 0;) {
        if (plan_naming_recreates(&plan->streams[i].naming) &&
            text_equal(plan->streams[i].account, plan->streams[index].account)) {
            return false;
        }
    }
    return true;
}

static void find_full_accounts(struct guard_ctx *ctx)
{
    struct ready_number count;
    for (uint32_t i = 0; i < ctx->plan->stream_count; i++) {
        const struct plan_stream *stream = &ctx->plan->streams[i];
        const char *account = stream->account;
        if (!plan_naming_recreates(&stream->naming) || !has_limits(ctx, account)) {
            continue;
        }
        if (plan_tier_of(ctx->model, ctx->facts, account, stream->naming.replicas).is_missing) {
            find_over_limit(ctx, "no-tier", stream,
                            GUARD_JOIN(ctx, "the tier R",
                                       ready_print(&count, stream->naming.replicas), " of account ",
                                       account, " does not exist"));
        }
        if (is_first_of_account(ctx->plan, i)) {
            find_full_account(ctx, account);
        }
    }
}

/* Report a STOP if the standby's servers lack space. */
static void find_full_servers(struct guard_ctx *ctx, bool is_in_memory)
{
    const char *region = ctx->plan->to;
    struct space_shortage lack;
    struct ready_number need, room;
    if (plan_space_is_short(ctx->plan, ctx->facts->room.servers, is_in_memory, &lack)) {
        FIND_REASON(ctx, "no-room", NULL, region, GUARD_STOP, 0, "the second copies need ",
                    ready_print_bytes(&need, lack.needed), ", and ", lack.who, region, " has ",
                    ready_print_bytes(&room, wide_count(lack.left)), " free");
        guard_set_scope(ctx, (struct guard_scope){.is_of_largest = true});
    }
}

/* Servers refuse to create a stream with more replicas than they can place. */
static void find_unplaceable(struct guard_ctx *ctx, int64_t servers)
{
    const struct plan *plan = ctx->plan;
    struct ready_number replicas, count;
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        if (plan_naming_recreates(&stream->naming) &&
            (!plan_is_past_origin(stream) || plan_has_steps(stream, STEPS_COPY)) &&
            !plan_can_place(ctx->model, plan, stream, servers)) {
            FIND_REASON(ctx, "few-servers", stream->account, stream->origin, GUARD_STOP, 0,
                        stream->origin, " needs ", ready_print(&replicas, stream->naming.replicas),
                        " replicas, and ", ready_print(&count, servers), " servers of ", plan->to,
                        " responded to operator.sys");
            SET_REMEDY(ctx,
                       "Start the standby's servers, or fix the operator.sys credentials. Or fail "
                       "over with ",
                       "--no-keep-names now, and run `reclaim` later.");
            guard_set_console_remedy(
                ctx, "Start the standby's servers, or fix the operator.sys credentials. Or press "
                     "^N to fail over without the names, and type :reclaim later.");
            guard_day(ctx)->remedy =
                "start the standby's servers, or fix the operator.sys credentials";
        }
    }
}

static bool has_all_limits(const struct guard_ctx *ctx)
{
    for (uint32_t i = 0; i < ctx->plan->stream_count; i++) {
        const struct plan_stream *stream = &ctx->plan->streams[i];
        if (plan_naming_recreates(&stream->naming) && !has_limits(ctx, stream->account)) {
            return false;
        }
    }
    return true;
}

/* A plan without the limits may count on removing a mirror's max_bytes. */
static void find_required_limits(struct guard_ctx *ctx)
{
    for (uint32_t i = 0; i < ctx->plan->stream_count; i++) {
        const struct plan_stream *stream = &ctx->plan->streams[i];
        const struct plan_inheritance *from = &stream->naming.inheritance;
        if (from->bytes > 0 &&
            plan_tier_of(ctx->model, ctx->facts, stream->account, from->replicas).needs_max_bytes) {
            find_over_limit(ctx, "no-room", stream,
                            GUARD_JOIN(ctx, "account ", stream->account,
                                       " requires max_bytes, and ", ctx->plan->to,
                                       " has no space to reserve that twice"));
        }
    }
}

static void check_after_rescue(struct guard_ctx *ctx)
{
    find_full_accounts(ctx);
    find_required_limits(ctx);
    if (!guard_has_found(ctx) && has_all_limits(ctx)) {
        FIND(ctx, GUARD_GO, 0, "the second copies fit the accounts' limits");
    } else if (!guard_has_found(ctx)) {
        NOT_CHECKED(ctx, "the limits of an account are unknown: no response to $JS.API.INFO");
    }
}

static void find_unknown_limits(struct guard_ctx *ctx, bool is_deferred)
{
    for (uint32_t i = 0; i < ctx->plan->stream_count; i++) {
        const struct plan_stream *stream = &ctx->plan->streams[i];
        if (!plan_naming_recreates(&stream->naming) || has_limits(ctx, stream->account) ||
            !is_first_of_account(ctx->plan, i)) {
            continue;
        }
        FIND_REASON(ctx, "limits-unknown", NULL, stream->account,
                    is_deferred ? GUARD_GO : GUARD_WARN, -1, "the limits of account ",
                    stream->account,
                    is_deferred ? " need a meta leader, so the run checks them after its rescue"
                                : " are unknown: no response to $JS.API.INFO");
        guard_day(ctx)->outlook = OUTLOOK_UNOBSERVED;
        if (is_deferred) {
            guard_set_uncheckable(ctx);
        }
    }
}

static bool reduces_mirrors(const struct plan *plan)
{
    uint32_t at = 0;
    while (at < plan->stream_count && !(plan_reclaims(&plan->streams[at]) &&
                                        plan->streams[at].naming.inheritance.mirror_bytes > 0)) {
        at++;
    }
    return at < plan->stream_count;
}

static void check_second_copy(struct guard_ctx *ctx)
{
    const struct plan *plan = ctx->plan;
    struct ready_number need;
    if (count_reclaimed(plan) == 0) {
        return;
    }
    if (ctx->facts->is_after_rescue) {
        check_after_rescue(ctx);
        return;
    }
    if (ctx->facts->room.servers.rows == NULL) {
        FIND_REASON(ctx, "room-unknown", NULL, NULL, GUARD_WARN, -1, "the free space in ", plan->to,
                    " was not queried");
        guard_day(ctx)->outlook = OUTLOOK_UNOBSERVED;
        return;
    }
    bool sees_servers = model_has_system_account(ctx->model);
    find_full_accounts(ctx);
    if (sees_servers) {
        find_full_servers(ctx, true);
        find_full_servers(ctx, false);
        find_unplaceable(ctx, (int64_t)ctx->facts->room.servers.count);
    }
    bool is_deferred = !plan->assumes_death && plan_find_step(plan, "rescue") != SIZE_MAX;
    find_unknown_limits(ctx, is_deferred);
    if (guard_has_found(ctx)) {
        return;
    }
    if (!sees_servers) {
        NOT_CHECKED(ctx, "the second copies fit the accounts' limits, but the free ",
                    "space of the servers is not available without the system account");
        return;
    }
    int64_t bytes =
        wide_add(space_needed(plan, &(struct copy_set){.is_in_memory = false}, INT64_MAX),
                 space_needed(plan, &(struct copy_set){.is_in_memory = true}, INT64_MAX));
    FIND(ctx, GUARD_GO, 0, "the second copies need ", ready_print_bytes(&need, bytes),
         ", and the servers and accounts have enough space",
         reduces_mirrors(plan) ? "; mirrors get a lower max_bytes until the failback" : "",
         plan->awaits_rescue ? "; the run checks the saved limits again after its rescue" : "");
}

const struct guard guard_second_copy = {
    .id = "G34",
    .risk = "space",
    .title = "Space for the second copy",
    .judge = check_second_copy,
    .day = {.check = "reclaim",
            .remedy = "raise the storage limits of the standby's servers or of the account, or "
                      "lower the origins' max_bytes"},
    .verbs = VERB_LOSES_MESSAGES,
    .needs_usage = true,
    .waiver = WAIVE_WARN,
    .accepts = "that space for the second copy may run out",
    .advises_other_names = true,
    .remedy = "Fail over with --no-keep-names now. Then raise the limit or free space, and run "
              "`reclaim`, for single streams with --streams.",
    .console_remedy = "Press ^N to fail over without the names. Then raise the limit or free "
                      "space, and type :reclaim.",
    .go = "The standby's servers and each account's limits have space for a second copy of every "
          "stream that keeps its name. Its `max_bytes` is reserved "
          "[only once](../guide/mirrors.md#space-for-the-second-copy), unless the account "
          "requires that limit.",
    .not_checked =
        "The plan begins with a rescue, and no observer has saved an account's limits in "
        "the last 24 hours. The run checks them after the rescue, before it changes a stream.",
    .warn = "The free space is unknown.",
    .stop = "There is less space than that, the account lacks the tier, or fewer servers respond "
            "than a stream has replicas. On nats-server 2.15 most of them are enough, unless the "
            "plan needs a rescue. For a full account, the findings name the fewest streams "
            "without "
            "which the others fit. Without a meta leader, the limits are those that the observer "
            "saved.",
};

/* ---- other copies ---- */

static bool takes_all_subjects(struct json_span rule)
{
    return rule.length > 0 && (!json_has(rule, "src") || json_is_text(rule, "src", ">") ||
                               json_is_text(rule, "src", ""));
}

/* ALIGN carries a gap at a stream's end into the copy, unless clients would get its marker. */
static bool may_lose_gap(const struct plan_stream *stream)
{
    if (stream->naming.gap.sequences <= 0 || !plan_reclaims(stream)) {
        return false;
    }
    const struct stream_config config =
        stream_config_of(json_get(json_span_text(stream->record), "config"));
    return takes_all_subjects(config.republish) || takes_all_subjects(config.subject_transform);
}

/* Only known readers beyond the gap need a waiver. Where no gap is possible, one would change nothing. */
static void report_gap(struct guard_ctx *ctx, const struct plan_stream *stream)
{
    const struct plan_gap *gap = &stream->naming.gap;
    bool has_readers = gap->has_readers || stream_is_bucket(stream->origin);
    const char *harm =
        has_readers ? GUARD_JOIN(ctx, ": its watchers, ordered consumers and copies on edges",
                                 guard_name_edge_copies(ctx, stream), " may skip new messages")
                    : ": an application that remembers sequences may skip new messages";
    bool is_small = gap->risk != NULL && gap->sequences > 0;
    if (is_small && gap->has_readers) {
        FIND_BY_STREAM(ctx, "small-gap", stream, GUARD_WARN, gap->risk, harm);
        SET_REMEDY(ctx,
                   "Raise failover.max_sequence_gap. Or accept it with --waive G35:STREAM, and "
                   "after the run restart those clients and create those copies again.");
        guard_set_console_remedy(
            ctx, "After the run, restart those clients and create those copies again.");
        guard_day(ctx)->remedy = "raise failover.max_sequence_gap";
        return;
    }
    FIND_REASON(ctx, is_small ? "small-gap" : "no-gap", stream->account, stream->origin, GUARD_GO,
                0, gap->risk != NULL ? gap->risk : stream->origin,
                gap->risk != NULL ? ""
                                  : " loses its gap if no message arrives during the run, because "
                                    "it republishes or transforms \">\"",
                harm);
    guard_set_note(ctx);
    SET_REMEDY(ctx, has_readers
                        ? "After the run, restart those clients and create those copies again."
                        : "After the run, make such applications forget the newest sequences.");
    if (gap->has_readers || gap->risk == NULL) {
        guard_day(ctx)->check = "names";
        guard_day(ctx)->remedy =
            "after a failover, restart the readers of a stream that gets no gap";
    }
}

/* No report shows a publisher's headers, and a mirror drops them. So go by the settings of event stores. */
static void report_conditions(struct guard_ctx *ctx, const struct plan_stream *stream)
{
    struct json_span config = json_get(json_span_text(stream->record), "config");
    if (stream->naming.gap.sequences > 0 && !stream_is_bucket(stream->origin) &&
        (json_is_true(config, "deny_delete") || json_is_true(config, "allow_atomic"))) {
        FIND_REASON(ctx, "expected-sequence", stream->account, stream->origin, GUARD_GO, 0,
                    stream->origin,
                    " gets a gap after its last message, so a publisher that expects that "
                    "message's sequence is refused");
        guard_set_note(ctx);
        SET_REMEDY(ctx, "Let such publishers take the last sequence from the stream's info, or "
                        "publish once without the condition.");
    }
}

static void report_empty_end(struct guard_ctx *ctx, const struct plan_stream *stream)
{
    const char *why = plan_why_no_newest(stream);
    if (why != NULL) {
        FIND_REASON(ctx, "empty-end", stream->account, stream->origin, GUARD_GO, 0, stream->origin,
                    " has no message at its last sequence until its next write, because ", why);
        guard_set_note(ctx);
    }
}

static void report_gaps(struct guard_ctx *ctx)
{
    for (uint32_t i = 0; i < ctx->plan->stream_count; i++) {
        const struct plan_stream *stream = &ctx->plan->streams[i];
        if (stream->lack == NULL && (stream->naming.gap.risk != NULL || may_lose_gap(stream))) {
            report_gap(ctx, stream);
        }
        if (stream->lack == NULL) {
            report_conditions(ctx, stream);
            report_empty_end(ctx, stream);
        }
    }
}

static void check_ahead(struct guard_ctx *ctx)
{
    const struct plan *plan = ctx->plan;
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        if (stream->naming.ahead != NULL) {
            FIND_BY_STREAM(ctx, "ahead", stream, GUARD_STOP, stream->naming.ahead);
        }
    }
    report_gaps(ctx);
    guard_report_importers(ctx);
    guard_report_edge_copies(ctx);
    if (!guard_has_found(ctx) && count_reclaimed(plan) > 0 &&
        strategy_has_verb(plan->strategy, VERB_RECLAIM)) {
        FIND(ctx, GUARD_GO, 0,
             "other mirrors and sourcing streams, if any, will skip no new message");
    }
}

const struct guard guard_ahead = {
    .id = "G35",
    .risk = "copies",
    .title = "Copies ahead of the mirror",
    .consequence =
        "After a failover, readers or other copies of {streams} may skip or repeat messages.",
    .judge = check_ahead,
    .day = {.remedy = "let the other copy read from the standby's mirror, or delete that copy"},
    .verbs = VERB_LOSES_MESSAGES,
    .waiver = WAIVE_STOP,
    .accepts = "that another copy may miss messages",
    .advises_other_names = true,
    .remedy = "Accept it for each stream with --waive G35:STREAM, and create that copy again "
              "afterwards. Or fail over with --no-keep-names. A sourcing stream that has a mirror "
              "in the standby is failed over too, and needs no waiver.",
    .console_remedy = "Press ^N to fail over without the names. Or accept it, and create that "
                      "copy again afterwards.",
    .go = "No other copy or known reader of an origin will skip a message.",
    .warn =
        "Known readers may be ahead by more than `failover.max_sequence_gap`. Or a source on an "
        "[edge](../variants/other-topologies.md#edges) would store the stream's messages again, as "
        "would "
        "one in another account that the run cannot update.",
    .stop = "Another copy may be ahead, and the run cannot make up for it: the mirror was promoted "
            "earlier or has `deny_purge`, or the copy does not respond and its lead is unknown or "
            "above 500,000 messages. Or, from nats-server 2.15 on, a sourcing stream stays in the "
            "dead region, and would read the new stream from its start.",
    .note =
        "A stream that may have lost messages gets no gap or too small a one, or may lose its gap. "
        "Or a stream has `deny_delete` or `allow_atomic`, as an event store does, and its gap may "
        "stop "
        "publishers that expect the last sequence.",
};

/* ---- streams that do not keep their names ---- */

static void find_renamed(struct guard_ctx *ctx)
{
    const struct plan *plan = ctx->plan;
    struct ready_number number;
    int64_t left = 0;
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        left += stream->naming.is_left ? 1 : 0;
        if (stream->naming.obstacle != NULL) {
            FIND_REASON(ctx, "renamed", stream->account, stream->origin, GUARD_WARN, 0,
                        stream->origin, " cannot keep its name: ", stream->naming.obstacle);
            guard_set_risk(ctx, RISK_RENAMED, -1);
        }
    }
    if (guard_has_found(ctx)) {
        return;
    }
    if (left > 0 && left == plan->stream_count) {
        FIND(ctx, GUARD_WARN, 0, "nothing is promoted: ", plan->streams[0].origin,
             " is a bucket, which only works under its original name");
        SET_REMEDY(ctx, "Add --keep-names.");
        guard_set_console_remedy(ctx, "Press ^N to keep the streams' names.");
    } else if (count_reclaimed(plan) > 0) {
        FIND(ctx, GUARD_GO, 0, ready_print(&number, count_reclaimed(plan)),
             count_reclaimed(plan) == 1 ? " stream keeps its name in "
                                        : " streams keep their names in ",
             plan->to);
    }
}

static void check_names(struct guard_ctx *ctx)
{
    const struct plan *plan = ctx->plan;
    struct ready_number count;
    find_renamed(ctx);
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        if (stream->lack == NULL && stream->naming.older > 0) {
            FIND_REASON(
                ctx, "older", stream->account, stream->origin, GUARD_GO, 0, stream->mirror,
                " has up to ", ready_print(&count, stream->naming.older), " old messages that ",
                stream->origin,
                " had already dropped: they are not copied, and are deleted with the mirror");
        }
    }
}

const struct guard guard_names = {
    .id = "G36",
    .risk = "renamed",
    .title = "Stream names",
    .judge = check_names,
    .day = {.check = "names",
            .remedy = "if a stream cannot keep its name, remove the cause, or have its clients "
                      "look it up by subject"},
    .verbs = VERB_LOSES_MESSAGES,
    .waiver = WAIVE_WARN,
    .accepts = "that some streams cannot keep their names",
    .remedy = "Accept it with --waive G36. Such a stream is promoted under its mirror's name, and "
              "the plan lists the clients that stay down.",
    .console_remedy = "",
    .go = "With `keep_names`: every stream can get its name back.",
    .warn = "A stream cannot, and the finding says why. Without `keep_names`: the plan has only "
            "buckets, which are not promoted.",
};

/* ---- a mirror that is deleted for its origin's move ---- */

static void note_uncopied(struct guard_ctx *ctx, const struct plan_stream *stream)
{
    FIND_REASON(
        ctx, "one-region", stream->account, stream->origin, GUARD_GO, 0, stream->origin,
        " cannot fail over during a part of its move. It gets no temporary mirror, because ",
        stream->uncopied);
    guard_set_note(ctx);
    SET_REMEDY(ctx, "Remove the cause, or move fewer streams in one run with --streams. "
                    "--parallel-moves limits how many streams are at risk at once.");
    guard_set_console_remedy(
        ctx, "Remove the cause, or move fewer streams at a time: :{verb} NAME,NAME.");
}

/* Every move elects a leader, and a new leader of 2.10.14 to 2.10.29 may drop its first messages. */
static void note_false_acks(struct guard_ctx *ctx)
{
    bool moves = false;
    for (uint32_t i = 0; i < ctx->plan->stream_count; i++) {
        moves |= ctx->plan->streams[i].is_relocated && ctx->plan->streams[i].lack == NULL;
    }
    if (moves && versions_all_from(ctx->model, ROW_NONE, 2, 11, 0) == TRI_NO &&
        versions_any_from(ctx->model, ROW_NONE, 2, 10, 14) == TRI_YES) {
        FIND_REASON(
            ctx, "false-acks", NULL, NULL, GUARD_GO, 0,
            "publishers can lose messages in a move: nats-server 2.10 may drop a message at a "
            "leader change, and acknowledge its resend as a duplicate with sequence 0");
        guard_set_note(ctx);
        SET_REMEDY(ctx, "Pause the publishers, make them treat sequence 0 as a failure, or "
                        "upgrade nats-server. The run cannot detect this loss.");
    }
}

/* A consumer in memory that is still before sequence 1 has no state, so its next leader applies the
 * deliver policy again (2.15.3). */
static void find_unstarted(struct guard_ctx *ctx, const struct plan_stream *stream,
                           const struct stream_row *origin)
{
    const struct consumer_row *rows = ctx->model->consumers;
    const struct stream_config own = stream_config_of_text(origin->raw_config);
    const char *deletion =
        own.retention == RETENTION_INTEREST ? "; the stream then deletes them" : "";
    for (uint32_t i = origin->first_consumer; i != ROW_NONE; i = rows[i].next) {
        struct json_span config = json_span_text(rows[i].raw);
        if (rows[i].delivered_seq == 0 && rows[i].pending > 0 &&
            (json_is_text(config, "deliver_policy", "new") ||
             json_is_text(config, "deliver_policy", "last")) &&
            (json_is_true(config, "mem_storage") || own.is_in_memory)) {
            FIND_BY_STREAM(ctx, "unstarted-consumer", stream, GUARD_WARN, "the consumer ",
                           rows[i].name, " of ", stream->origin,
                           " may skip its waiting messages in the move:",
                           " it is in memory, and has delivered none yet", deletion);
            SET_REMEDY(
                ctx,
                "Let its client fetch one message first, or accept it with --waive G37:STREAM.");
            guard_set_console_remedy(ctx, "Let its client fetch one message first.");
        }
    }
}

/* How many consumers the stream may have; 0 if no limit is known. The servers' limit is only a
 * default, and any of them may be the meta leader. */
static int64_t find_consumer_limit(const struct guard_ctx *ctx, const char *account,
                                   const struct stream_config *config)
{
    const struct account_tier tier =
        plan_tier_of(ctx->model, ctx->facts, account, wide_signed(config->num_replicas));
    int64_t limit = account_tier_consumer_limit(&tier, config->max_consumers), lowest = 0;
    for (uint32_t i = 0; i < ctx->model->server_count; i++) {
        const struct server_row *row = &ctx->model->servers[i];
        if (row->name != NULL && row->max_consumers > 0 &&
            (lowest == 0 || row->max_consumers < lowest)) {
            lowest = row->max_consumers;
        }
    }
    return limit > 0 ? limit : lowest;
}

/* Does a step move the origin out of its region, while a server may be older than 2.15? */
static bool moves_on_old_servers(const struct guard_ctx *ctx, const struct plan_stream *stream,
                                 const struct stream_row *origin)
{
    for (uint32_t i = 0; i < ctx->plan->step_count; i++) {
        const struct plan_step *step = &ctx->plan->steps[i];
        if (step->kind == DO_MOVE && text_equal(step->stream, stream->origin) &&
            text_equal(step->account, stream->account) &&
            plan_step_value(step, RELOCATE_OLD_SERVERS) != NULL &&
            model_find_region(ctx->model, step->expect) != origin->region) {
            return true;
        }
    }
    return false;
}

/* The run does not wait for its anchors (relocate.h), so it moves the stream even if they are refused. */
static void find_unanchored(struct guard_ctx *ctx, const struct plan_stream *stream,
                            const struct stream_row *origin)
{
    const struct stream_config config = plan_recorded_origin(stream);
    const struct consumer_row *rows = ctx->model->consumers;
    struct ready_number most, anchors;
    if (config.retention != RETENTION_INTEREST) {
        return;
    }
    int64_t limit = find_consumer_limit(ctx, stream->account, &config);
    int64_t needed = wide_add(wide_count(origin->consumers), RELOCATE_ANCHORS);
    for (uint32_t i = origin->first_consumer; i != ROW_NONE;
         i = rows[i].next) { /* an interrupted run has left some */
        needed -= strncmp(rows[i].name, RELOCATE_ANCHOR_PREFIX, strlen(RELOCATE_ANCHOR_PREFIX)) == 0
                      ? 1
                      : 0;
    }
    if (limit > 0 && needed > limit && moves_on_old_servers(ctx, stream, origin)) {
        FIND_BY_STREAM(
            ctx, "consumer-limit", stream, GUARD_WARN, stream->origin,
            " can lose its messages if a client updates it during the move: max_consumers ",
            ready_print(&most, limit), " leaves no room for the ",
            ready_print(&anchors, RELOCATE_ANCHORS),
            " temporary consumers that protect an interest stream before nats-server 2.15");
        SET_REMEDY(
            ctx,
            "Delete unused consumers, or raise max_consumers of the stream or its account. Or stop "
            "the applications that declare the stream, and accept it with --waive G37:STREAM.");
        guard_set_console_remedy(ctx,
                                 "Delete unused consumers, or raise max_consumers of the stream or "
                                 "its account. Or stop the applications that declare the stream.");
    }
}

/* What follows the name of a moving stream with one replica; NULL if the servers keep it safe. */
static const char *find_risk_of_one_replica(const struct model *model)
{
    if (versions_all_from(model, ROW_NONE, 2, 12, 0) == TRI_NO) {
        return " has one replica, and a busy server before 2.12 can lose all of its messages in a "
               "move, even while no client uses it: back it up, or upgrade first";
    }
    return versions_all_from(model, ROW_NONE, 2, 15, 0) == TRI_NO
               ? " has one replica, and a server before 2.15 can lose all of its messages if a "
                 "client writes to it or updates it as it starts to move"
               : NULL;
}

static void check_detached(struct guard_ctx *ctx)
{
    const struct plan *plan = ctx->plan;
    const char *risk = find_risk_of_one_replica(ctx->model);
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        const struct stream_row *rows = ctx->model->streams;
        uint32_t origin = plan_origin_row(ctx->model, stream);
        bool moves = stream->is_relocated && stream->lack == NULL && origin != ROW_NONE;
        if (moves) {
            find_unstarted(ctx, stream, &rows[origin]);
            find_unanchored(ctx, stream, &rows[origin]);
        }
        bool is_single = moves && stream_config_of_text(rows[origin].raw_config).num_replicas == 1;
        bool is_fragile = risk != NULL && is_single;
        if (is_fragile && !stream->is_detached) {
            FIND_BY_STREAM(ctx, "one-replica", stream, GUARD_WARN, stream->origin, risk);
        }
        if (stream->uncopied != NULL) {
            note_uncopied(ctx, stream);
        }
        if (!stream->is_detached) {
            continue;
        }
        uint32_t mirror = plan_mirror_row(ctx->model, stream);
        int64_t own = origin != ROW_NONE ? rows[origin].msgs : 0;
        int64_t copied = mirror != ROW_NONE ? rows[mirror].msgs : 0;
        struct ready_number count;
        bool has_copy = stream->has_copy[0] || stream->has_copy[1];
        FIND_BY_STREAM(ctx, "detached", stream, GUARD_WARN, stream->origin,
                       has_copy ? " has only a snapshot while it moves: "
                                : " has no mirror while it moves: ",
                       stream->mirror, " is deleted, with about ",
                       ready_print(&count, copied > own ? copied - own : 0),
                       " consumed messages, and created again", is_fragile ? ". It" : "",
                       is_fragile ? risk : "");
        if (!is_fragile && has_copy) {
            guard_set_ordinary_risk(
                ctx, RISK_UNMIRRORED_MOVE, -1,
                "If a region dies during the move, the jobs published since "
                "the snapshot may be lost. Pause the publishers to rule that out.");
        } else if (!is_fragile) {
            guard_set_risk(ctx, RISK_UNMIRRORED_MOVE, -1);
        }
    }
    note_false_acks(ctx);
    guard_report_moved_sources(ctx);
    guard_report_edge_copies(ctx);
}

const struct guard guard_detached = {
    .id = "G37",
    .risk = "unmirrored",
    .title = "Mirroring during the move",
    .judge = check_detached,
    .verbs = VERB_MOVES_LIVE,
    .waiver = WAIVE_STOP,
    .accepts = "that a stream is at risk while it moves",
    .remedy = "Accept it for each stream with --waive G37:STREAM. "
              "For a stream with one replica, first pause its publishers and stop what updates it, "
              "or save it with `nats "
              "stream backup`. Also save a mirror whose consumed messages you need.",
    .console_remedy = "For a stream with one replica, first pause its publishers and stop what "
                      "updates it, or back it up. "
                      "Also back up a mirror whose consumed messages you need.",
    .go = "No mirror is deleted for a move, and no stream with one replica moves while a server "
          "reports a version before 2.15.",
    .warn = "A work queue or interest stream moves without any mirror. Or a stream with one "
            "replica moves while a server is older than 2.15. Or an interest stream does, and "
            "`max_consumers` leaves no room for 12 temporary consumers. Or a `new` or `last` "
            "consumer in "
            "memory has not begun its backlog, and may skip it. Or a source that the run cannot "
            "update, as on an edge, would [store messages "
            "again](../variants/special-streams.md#sources-in-a-move).",
    .note =
        "A work queue or interest stream has only a paused mirror while it moves, so a failover "
        "meanwhile loses its newer messages. Or a stream moves without a "
        "[temporary mirror](moves.md#temporary-mirrors), and may be down while "
        "either region is. Or a stream moves on nats-server 2.10, which can acknowledge a resent "
        "message that it has dropped.",
};
