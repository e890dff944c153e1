/*
 * guard_waiting.c - notes on what applications notice while streams are copied under their names.
 *
 * Rules: no server reports which accounts use an imported consumer, and a dead region's ephemeral
 *        consumers are unknown, so both are named in general.
 * See:   docs/CLIENTS.md "Listings during the copy"; tests/unit/core/readiness/test_readiness_rto.c
 */
#include "core/util/store.h"
#include "farshore/base/duration.h"
#include "farshore/core/estimate.h"
#include "farshore/core/stream_limits.h"
#include "farshore/core/wide.h"
#include "guard_impl.h"

#define LONG_COPY_NS (5 * NS_PER_S)

struct copied {
    const struct plan_stream *planned;
    const struct estimate_stream *times;
};

static bool is_long(const struct estimate_stream *times)
{
    return times->copy.is_partial || times->copy.ns > LONG_COPY_NS;
}

/* The longest first, because a large group of findings shows only its first one. */
static bool is_before(const void *rows, uint32_t a, uint32_t b)
{
    const struct copied *all = rows;
    int64_t a_ns = all[a].times->complete.ns, b_ns = all[b].times->complete.ns;
    return a_ns != b_ns ? a_ns > b_ns : all[a].planned < all[b].planned;
}

/* Every known way to make a listing fail also ends the running watchers (docs/CLIENTS.md). */
static void note_stream(struct guard_ctx *ctx, const struct copied *copied)
{
    const struct estimate_stream *times = copied->times;
    const char *name = copied->planned->origin;
    bool is_bucket = stream_is_bucket(name);
    char time[DURATION_TEXT_BYTES];
    struct strbuf text;
    strbuf_init(&text, ctx->report->alloc);
    (void)duration_print_exact(time,
                               estimate_round(wide_minus(times->complete.ns, times->writes.ns)));
    STRBUF_PUT(&text, name, " is copied for ",
               times->copy.is_partial ? "an unknown time" : "about ",
               times->copy.is_partial ? "" : time, ", which delays ");
    estimate_put_waiting(name, times, true, &text);
    if (is_bucket) {
        STRBUF_PUT(&text, "; meanwhile, listings and new watches lack ",
                   stream_is_kv(name) ? "keys" : "objects", " without an error");
    }
    const char *kind = !is_bucket ? "waiting" : is_long(times) ? "long-copy" : "copy";
    FIND_REASON(ctx, kind, copied->planned->account, name, GUARD_GO, 0, text.text);
    guard_set_note(ctx);
    if (is_bucket) {
        SET_REMEDY(ctx, "Until the run has ended, stop jobs that act on what a listing lacks, such "
                        "as garbage collectors.");
    }
    guard_day(ctx)->check = is_bucket && is_long(times) ? guard_day(ctx)->check : NULL;
    ctx->report->has_failed = ctx->report->has_failed || text.has_failed;
    strbuf_destroy(&text);
}

static void note_process(struct guard_ctx *ctx)
{
    FIND_REASON(ctx, "process", NULL, NULL, GUARD_GO, 0,
                "keep this process alive, or applications pause until farshore run --resume");
    guard_set_note(ctx);
    guard_day(ctx)->check = NULL;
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
    bool has_long = false;
    ctx->report->has_failed = ctx->report->has_failed || (all == NULL && plan->stream_count > 0);
    for (uint32_t i = 0; all != NULL && i < plan->stream_count; i++) {
        if (times[i].is_copied &&
            (is_long(&times[i]) || stream_is_bucket(plan->streams[i].origin))) {
            all[count++] = (struct copied){&plan->streams[i], &times[i]};
            has_long = has_long || is_long(&times[i]);
        }
    }
    table_sort(all, count, sizeof(*all), is_before);
    for (uint32_t i = 0; i < count; i++) {
        note_stream(ctx, &all[i]);
    }
    if (has_long) {
        note_process(ctx);
    }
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
    .remedy = "Start a long run where it outlives your connection, such as in tmux on a server.",
    .go =
        "No bucket is copied under its name, and no other copy is long. Nothing is reported then.",
    .note = "The named clients wait for the estimated time, and a bucket's [listings are "
            "incomplete](CLIENTS.md#listings-during-the-copy), which `check` shows above 5 s.",
};
