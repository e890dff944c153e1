/*
 * check_fencing.c - can the watchers fence as configured, and do they see the record of a failover?
 *
 * See:   check_fencing.h; include/farshore/gate/gate_record.h; tests/unit/core/guards/names/test_readiness_names.c
 */
#include "check_fencing.h"

#include "farshore/base/text.h"
#include "farshore/core/formats/replaced.h"
#include "farshore/core/formats/self_fence.h"

#define NO_ARBITER_FIX                                                                             \
    "add an arbiter, or remove gate.self_fence here and from each server's gate.yaml"

int64_t ready_lease_ns(const struct ready_ctx *ctx)
{
    return self_fence_lease_ns(ctx->facts->self_fence_ns, ctx->facts->region_count);
}

void ready_judge_self_fence(struct ready_ctx *ctx)
{
    const struct ready_facts *facts = ctx->facts;
    if (facts->region_count == 0 || self_fence_is_possible(facts->region_count) ||
        facts->self_fence_ns == 0) {
        return;
    }
    ctx->cause = (struct ready_cause){
        .consequence = "Self-fencing is configured, but it will not stop a region that is cut off.",
        .fix = NO_ARBITER_FIX};
    ITEM(ctx, READY_STOP, "gate.self_fence",
         "needs an arbiter, because with two regions the other's failure looks like a lost "
         "network; no watcher will fence its server");
    ready_add_remedy_once(ctx, NO_ARBITER_FIX);
}

/* An account other than this one that has a stream with the journal's name; NULL none. */
static const char *find_other_journal(const struct ready_facts *facts, const char *own)
{
    for (uint32_t i = 0; i < facts->stream_count; i++) {
        const struct ready_stream *stream = &facts->streams[i];
        if (text_equal(stream->name, REPLACED_STREAM) && !text_equal(stream->account, own)) {
            return stream->account;
        }
    }
    return NULL;
}

void ready_judge_lock_account(struct ready_ctx *ctx, const char *server, const char *reported)
{
    const char *own = ready_own_account(ctx);
    /* Without a journal there, the account is a guess, or the check `buckets` has the advice. */
    if (own == NULL || !strategy_erases_origins(ctx->strategy) || text_equal(reported, own) ||
        ready_find_stream(ctx->facts, own, REPLACED_STREAM) == NULL) {
        return;
    }
    const char *other = find_other_journal(ctx->facts, own);
    if (reported != NULL) {
        ITEM(ctx, READY_WARN, server, "its watcher has gate.lock_account ", reported,
             ", but the lock is in ", own, ", so the watcher ignores the record of a failover");
    } else if (other != NULL) {
        ITEM(ctx, READY_WARN, server, "its watcher has no gate.lock_account, and the account ",
             ready_account_name(ctx, other),
             " has a stream " REPLACED_STREAM
             " too, so the watcher cannot trust the record of a failover");
    } else {
        return;
    }
    ready_add_remedy_once(ctx, "upgrade the gates and watchers, and install the output of "
                               "`farshore setup gate config` again");
}
