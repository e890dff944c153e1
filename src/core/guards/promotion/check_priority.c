/*
 * check_priority.c - does every entry of failover.priority and failover.accept match a stream?
 *
 * See: include/farshore/core/views/priority.h
 */
#include "core/guards/readiness_impl.h"
#include "core/health/judge.h"
#include "farshore/core/views/priority.h"

static bool is_configured(const struct ready_ctx *ctx)
{
    return ctx->facts->priority.count > 0;
}

static void add_entry(struct ready_ctx *ctx, const char *entry)
{
    if (priority_is_matched(ctx->model, entry)) {
        ITEM(ctx, READY_GO, entry, "matches a stream");
    } else if (ready_knows_streams(ctx) && ready_unknown_region(ctx) == NULL) {
        ITEM(ctx, READY_WARN, entry, "matches no stream");
    } else {
        ITEM(ctx, READY_UNKNOWN, entry, "matches no known stream, and not all streams are known");
    }
}

static void sum_up(struct ready_ctx *ctx, size_t count, const char *key)
{
    struct ready_number matched, all;
    EVIDENCE(ctx, ready_print(&matched, ready_count(ctx, READY_GO)), " of ",
             ready_print(&all, (int64_t)count), " entries match a stream");
    if (ready_count(ctx, READY_WARN) > 0) {
        REMEDY(ctx, "correct or remove these entries of ", key);
    }
}

static void check_priority(struct ready_ctx *ctx)
{
    const struct stream_priority *priority = &ctx->facts->priority;
    for (size_t i = 0; i < priority->count; i++) {
        add_entry(ctx, priority->entries[i]);
    }
    sum_up(ctx, priority->count, "failover.priority");
}

const struct ready_check_def ready_check_priority = {
    .id = "priority",
    .title = "every entry of failover.priority matches a stream",
    .consequence =
        "A failover will not start with the streams that you meant in failover.priority.",
    .unknown = COULD_NOT_CHECK("whether every entry of failover.priority matches a stream"),
    .applies = is_configured,
    .run = check_priority,
};

static bool has_accepted_risks(const struct ready_ctx *ctx)
{
    return ctx->facts->accept.count > 0;
}

static void check_accept(struct ready_ctx *ctx)
{
    const struct accept_list *accept = &ctx->facts->accept;
    for (size_t i = 0; i < accept->count; i++) {
        add_entry(ctx, accept_at(accept, i)->stream);
    }
    sum_up(ctx, accept->count, "failover.accept");
}

const struct ready_check_def ready_check_accept = {
    .id = "accept",
    .title = "every entry of failover.accept matches a stream",
    .consequence = "An entry of failover.accept has no effect, so the risk that you meant may "
                   "still stop a failover.",
    .unknown = COULD_NOT_CHECK("whether every entry of failover.accept matches a stream"),
    .applies = has_accepted_risks,
    .run = check_accept,
};
