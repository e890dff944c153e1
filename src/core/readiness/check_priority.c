/*
 * check_priority.c - does every entry of failover.priority match a stream?
 *
 * See: include/farshore/core/priority.h
 */
#include "core/health/judge.h"
#include "farshore/core/priority.h"
#include "readiness_impl.h"

static bool is_configured(const struct ready_ctx *ctx)
{
    return ctx->facts->priority.count > 0;
}

static void check_priority(struct ready_ctx *ctx)
{
    const struct stream_priority *priority = &ctx->facts->priority;
    struct ready_number matched, all;
    bool is_known = ready_knows_streams(ctx) && ready_unknown_region(ctx) == NULL;
    for (size_t i = 0; i < priority->count; i++) {
        if (priority_is_matched(ctx->model, priority->entries[i])) {
            ITEM(ctx, READY_GO, priority->entries[i], "matches a stream");
        } else if (is_known) {
            ITEM(ctx, READY_WARN, priority->entries[i], "matches no stream");
        } else {
            ITEM(ctx, READY_UNKNOWN, priority->entries[i],
                 "matches no known stream, and not all streams are known");
        }
    }
    EVIDENCE(ctx, ready_print(&matched, ready_count(ctx, READY_GO)), " of ",
             ready_print(&all, (int64_t)priority->count), " entries match a stream");
    if (ready_count(ctx, READY_WARN) > 0) {
        REMEDY(ctx, "correct or remove these entries of failover.priority");
    }
}

const struct ready_check_def ready_check_priority = {
    .id = "priority",
    .title = "every entry of failover.priority matches a stream",
    .applies = is_configured,
    .run = check_priority,
};
