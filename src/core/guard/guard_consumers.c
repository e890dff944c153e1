/*
 * guard_consumers.c - G25: whether each consumer can continue on the promoted stream.
 */
#include "core/util/versions.h"
#include "farshore/core/view_kept.h"
#include "guard_impl.h"

#define CONSUMERS_DEFAULT 1000 /* a stream, on servers from 2.15 on that say nothing else */

/* How many consumers the stream may have at most; 0 any number. */
static int64_t limit_of(const struct guard_ctx *ctx, const struct plan_stream *stream)
{
    struct kept_config config = {0};
    int64_t most = 0;
    if (view_kept_config(ctx->model, stream->account, stream->mirror, &config) &&
        json_get_i64(json_span_text(config.raw), "max_consumers", &most) && most > 0) {
        return most;
    }
    return versions_any_from(ctx->model, ctx->from, 2, 15, 0) == TRI_YES ? CONSUMERS_DEFAULT : 0;
}

static void find_unlisted(struct guard_ctx *ctx, const struct plan_stream *first, int64_t count)
{
    struct ready_number more;
    FIND(ctx, GUARD_WARN, -1, "the consumers of ", first->origin, count > 1 ? " and " : "",
         count > 1 ? ready_print(&more, count - 1) : "", count > 1 ? " more streams" : "",
         " are not created: the meta leader does not list them yet");
    SET_REMEDY(ctx, "Accept it with --waive G25 to restore writes now. Then run `farshore plan ",
               "consumers`, which waits until the meta leader lists them, within 4 minutes of the ",
               "crash.");
}

/* Report the consumers of unseen origins. Returns whether there is a finding. */
static bool find_unknown_floors(struct guard_ctx *ctx)
{
    const struct plan *plan = ctx->plan;
    const struct plan_stream *first = NULL;
    struct ready_number number;
    int64_t unlisted = 0, count = 0;
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        if (stream->unseen.is_unseen && stream->lack == NULL) {
            count += stream->unseen.consumer_count;
            first = stream->unseen.consumers == NULL && unlisted++ == 0 ? stream : first;
        }
    }
    if (first != NULL) {
        find_unlisted(ctx, first, unlisted);
    }
    if (count == 0) {
        return first != NULL;
    }
    bool is_skipping = plan->floors == FLOORS_SKIP;
    FIND(ctx, GUARD_WARN, -1, "the ack floor of ", ready_print(&number, count),
         count == 1 ? " consumer" : " consumers", " is unknown: ",
         is_skipping ? "every message from before the failover is skipped, processed or not"
                     : "every retained message is delivered again",
         " (--unknown-floors ", name_of(&names_plan_floors, plan->floors), ")");
    SET_REMEDY(ctx, "Accept it with --waive G25, or choose --unknown-floors ",
               is_skipping ? "redeliver: no message is missed, but every retained message is "
                             "delivered again."
                           : "skip: no message is delivered twice, but messages that were not "
                             "processed before the outage are missed.");
    return true;
}

static void check_consumers(struct guard_ctx *ctx)
{
    const struct plan *plan = ctx->plan;
    const struct model *model = ctx->model;
    struct ready_number number;
    struct ready_number limit;
    int64_t all = 0;
    int64_t vague = 0;
    int64_t age_ns = -1;
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        uint32_t row = model_find_stream(model, stream->account, stream->origin);
        uint32_t at = row != ROW_NONE ? model->streams[row].first_consumer : ROW_NONE;
        int64_t count = 0;
        for (; at != ROW_NONE; at = model->consumers[at].next) {
            const struct consumer_row *consumer = &model->consumers[at];
            int64_t old_ns = model_age(model, consumer->mono_ns);
            count++;
            vague += consumer->raw == NULL || !consumer->is_from_leader ? 1 : 0;
            age_ns = old_ns > age_ns ? old_ns : age_ns;
        }
        count = stream->unseen.consumers != NULL ? stream->unseen.consumer_count : count;
        int64_t most = limit_of(ctx, stream);
        if (most > 0 && count > most) {
            (void)find_unknown_floors(ctx);
            FIND(ctx, GUARD_WARN, age_ns, stream->origin, " has ", ready_print(&number, count),
                 " consumers, and servers take ", ready_print(&limit, most),
                 " a stream: set max_consumers of ", stream->mirror);
            return;
        }
        all += count;
    }
    bool has_found = find_unknown_floors(ctx);
    if (vague > 0) {
        FIND(ctx, GUARD_WARN, age_ns, ready_print(&number, vague), " of ", ready_print(&limit, all),
             " consumers were not told by their leader: messages may be delivered again");
    } else if (!has_found) {
        FIND(ctx, GUARD_GO, age_ns, ready_print(&number, all), " consumers");
    }
}

const struct guard guard_consumers = {
    .id = "G25",
    .title = "every consumer can go on where it was",
    .judge = check_consumers,
    .verbs = VERB_RECREATES_CONSUMERS,
    .waiver = WAIVE_WARN,
    .remedy = "Accept it with --waive G25: the consumers must tolerate duplicates. If there are "
              "more consumers than the limit, raise max_consumers of the mirror first.",
    .go = "Each consumer's leader reported its config and ack floor.",
    .warn = "An ack floor is unknown (see `--unknown-floors`) or comes from a follower; the meta "
            "leader does not list the consumers yet; or there are more consumers than servers from "
            "2.15 on allow by default.",
};
