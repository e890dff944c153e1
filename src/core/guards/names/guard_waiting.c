/*
 * guard_waiting.c - notes on what applications notice while streams are copied under their names.
 *
 * Rules: no server reports which accounts use an imported consumer, and a dead region's ephemeral
 *        consumers are unknown, so both are named in general.
 * See:   docs/guide/applications.md "Listings during the copy"; tests/unit/core/guards/consumers/test_readiness_rto.c
 */
#include <string.h>

#include "core/guards/guard_impl.h"
#include "core/plan/names/plan_watches.h"
#include "core/util/store.h"
#include "farshore/base/duration.h"
#include "farshore/core/formats/stream_limits.h"
#include "farshore/core/plan/estimate.h"
#include "farshore/core/plan/pull_bridge.h"
#include "farshore/core/util/wide.h"

struct copied {
    const struct plan_stream *planned;
    const struct estimate_stream *times;
};

/* The longest first, because a large group of findings shows only its first one. */
static bool is_before(const void *rows, uint32_t a, uint32_t b)
{
    const struct copied *all = rows;
    int64_t a_ns = all[a].times->complete.ns, b_ns = all[b].times->complete.ns;
    return a_ns != b_ns ? a_ns > b_ns : all[a].planned < all[b].planned;
}

/* Does one of the stream's consumers wait only because the servers are too old to bridge it? */
static bool waits_for_upgrade(const struct plan_stream *stream)
{
    for (struct json_list rows = json_list(json_span_text(stream->waiting), "");
         json_list_object(&rows);) {
        if (json_is_text(rows.item, "reason", PLAN_BRIDGE_NEEDS_NEWER)) {
            return true;
        }
    }
    return false;
}

/* Returns true if the copy may be open to listings (core/plan/names/plan_watches.c). */
static bool put_listings(const struct plan_stream *bucket, struct strbuf *text)
{
    int64_t watchers = plan_recorded_watches(bucket);
    bool is_kv = stream_is_kv(bucket->origin);
    if (watchers < 0) {
        STRBUF_PUT(text, "listings miss ", is_kv ? "keys" : "objects",
                   " without an error, and so do new watches",
                   is_kv ? " and gets that are not direct (Kvm.open in nats.js); " : "; ");
        return true;
    }
    if (watchers > 0) {
        strbuf_put(text, "its ");
        phase_put_count(watchers, "watcher", text);
        strbuf_put(text, " can end, unless of nats.go or nats.py; ");
    } else if (plan_may_have_watchers(bucket)) {
        strbuf_put(text, "its watchers can end, unless of nats.go or nats.py; ");
    }
    STRBUF_PUT(text, "listings and new watches fail",
               is_kv ? ", and gets that are not direct (Kvm.open in nats.js) miss keys; " : "; ");
    return false;
}

static void note_stream(struct guard_ctx *ctx, const struct copied *copied)
{
    const struct estimate_stream *times = copied->times;
    const char *name = copied->planned->origin;
    bool is_bucket = stream_is_bucket(name);
    char time[DURATION_TEXT_BYTES];
    TEXT_BUF_IN(text, ctx->report->alloc);
    (void)duration_print_exact(time,
                               estimate_round(wide_minus(times->complete.ns, times->writes.ns)));
    STRBUF_PUT(&text, name, ": for ", times->complete.is_partial ? "at least " : "about ", time,
               ", ");
    /* First, because the console's form shows only one line. */
    bool may_be_open = is_bucket && put_listings(copied->planned, &text);
    strbuf_put(&text, "its copy delays ");
    estimate_put_waiting(copied->planned, times, true, &text);
    strbuf_put(&text, times->bridged_count > 0 ? ", consumers that another account imports" : "");
    const char *kind = plan_may_have_watchers(copied->planned) ? "watchers" : "waiting";
    if (may_be_open) {
        kind = times->is_copy_long ? "long-copy" : "copy";
    }
    FIND_REASON(ctx, kind, copied->planned->account, name, GUARD_GO, 0, text.text);
    guard_set_note(ctx);
    if (may_be_open) {
        SET_REMEDY(ctx, "Until the run has ended, stop jobs that act on what a listing lacks, such "
                        "as garbage collectors.");
    } else if (waits_for_upgrade(copied->planned)) {
        SET_REMEDY(
            ctx,
            "Upgrade to nats-server 2.14 or later, with which consumers work during the copy.");
    }
    guard_day(ctx)->check = may_be_open && times->is_copy_long ? guard_day(ctx)->check : NULL;
    ctx->report->has_failed = ctx->report->has_failed || text.has_failed;
}

static void note_bridge(struct guard_ctx *ctx, const struct copied *all, uint32_t count)
{
    char stuck[DURATION_TEXT_BYTES];
    int64_t consumers = 0;
    for (uint32_t i = 0; i < count; i++) {
        consumers += all[i].times->bridged_count;
    }
    if (consumers == 0) {
        return;
    }
    TEXT_BUF_IN(text, ctx->report->alloc);
    phase_put_count(consumers, "consumer", &text);
    (void)duration_print_exact(stuck, BRIDGE_STUCK_NS);
    FIND_REASON(ctx, "bridge", NULL, NULL, GUARD_GO, 0, "messages may be delivered again to ",
                text.text,
                " that this process serves during the copy: those after the last known ack floor, ",
                "and after the copy those after the oldest unacknowledged one. ",
                "A consumer whose ack floor does not move for ", stuck, " waits instead");
    guard_set_note(ctx);
    SET_REMEDY(ctx, "Let consumers tolerate a message that is delivered twice.");
    guard_day(ctx)->check = NULL;
    ctx->report->has_failed = ctx->report->has_failed || text.has_failed;
}

static void check_waiting(struct guard_ctx *ctx)
{
    const struct plan *plan = ctx->plan;
    const struct fs_alloc *alloc = ctx->report->alloc;
    struct estimate whole;
    struct estimate_stream *times = estimate_streams(plan, &estimate_default_limits, alloc, &whole);
    struct copied *all =
        times != NULL ? alloc_zeroed(alloc, plan->stream_count, sizeof(*all)) : NULL;
    uint32_t count = 0;
    ctx->report->has_failed = ctx->report->has_failed || (all == NULL && plan->stream_count > 0);
    for (uint32_t i = 0; all != NULL && i < plan->stream_count; i++) {
        bool is_bucket = stream_is_bucket(plan->streams[i].origin);
        if (times[i].is_noticed || (times[i].is_copied && is_bucket)) {
            all[count++] = (struct copied){&plan->streams[i], &times[i]};
        }
    }
    table_sort(all, count, sizeof(*all), is_before);
    for (uint32_t i = 0; i < count; i++) {
        note_stream(ctx, &all[i]);
    }
    note_bridge(ctx, all, count);
    alloc_release(alloc, all, plan->stream_count * sizeof(*all));
    estimate_streams_free(plan, alloc, times);
}

const struct guard guard_waiting = {
    .id = "G67",
    .title = "During the copy",
    .judge = check_waiting,
    .day = {.check = "names",
            .remedy = "make large buckets smaller, or let applications delete nothing merely "
                      "because a listing lacks it"},
    .verbs = VERB_LOSES_MESSAGES,
    .remedy = "Keep less data in the stream, or use JetStream domains, which need no copy.",
    .go =
        "No bucket is copied under its name, and no other copy is long. Nothing is reported then.",
    .note = "The named clients wait for the estimated time, and a bucket's [listings "
            "fail](../guide/applications.md#listings-during-the-copy). They are incomplete instead "
            "if the copy cannot be closed, which `check` shows above 5 s. Watchers that cannot be "
            "held may end. Bridged consumers may "
            "get messages again.",
};
