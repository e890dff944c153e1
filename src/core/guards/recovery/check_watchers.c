/*
 * check_watchers.c - would a region lose nothing in a network outage, or on frozen machines? The check
 * `watchers`.
 *
 * Why:   such a server returns without a restart, so it passes no gate. Its tag says nothing about that.
 * See:   include/farshore/core/formats/watcher_report.h; tests/unit/core/guards/names/test_readiness_names.c
 */
#include "check_watchers.h"

#include "check_fencing.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/tail_mirror.h"
#include "farshore/core/formats/watcher_report.h"
#include "farshore/core/views/view_account_api.h"

struct watcher_counts {
    uint32_t servers, working, unknown;
};

static bool is_working(const struct ready_watcher *watcher)
{
    return watcher->is_running == TRI_YES && watcher->store_problem == NULL &&
           watcher->login_problem == NULL && watcher->server_problem == NULL;
}

static bool is_in(const struct ready_server *server, const char *region)
{
    return server->has_jetstream && region != NULL && text_equal(server->region, region);
}

enum tri ready_has_watchers(const struct ready_ctx *ctx, const char *region)
{
    enum tri all = TRI_NO;
    for (uint32_t i = 0; i < ctx->facts->server_count; i++) {
        const struct ready_server *server = &ctx->facts->servers[i];
        if (!is_in(server, region)) {
            continue;
        }
        if (server->watcher.is_running != TRI_UNKNOWN && !is_working(&server->watcher)) {
            return TRI_NO;
        }
        all =
            all == TRI_UNKNOWN || server->watcher.is_running == TRI_UNKNOWN ? TRI_UNKNOWN : TRI_YES;
    }
    return all;
}

/* Without any sign of gates or watchers, the checks `gate` and `tails` have the advice. */
static bool has_gate_or_watcher(const struct ready_ctx *ctx)
{
    for (uint32_t i = 0; i < ctx->facts->server_count; i++) {
        const struct ready_server *server = &ctx->facts->servers[i];
        if (server->has_gate || server->watcher.is_running == TRI_YES) {
            return true;
        }
    }
    return ctx->facts->self_fence_ns > 0;
}

static void warn(struct ready_ctx *ctx, const struct ready_server *server, const char *remedy,
                 const char *const *parts)
{
    ready_put_item(ctx, READY_WARN, server->name, parts);
    ready_add_remedy_once(ctx, remedy);
}
#define WARN_OF(ctx, server, remedy, ...) warn((ctx), (server), (remedy), TEXT_PARTS(__VA_ARGS__))

static void judge_problems(struct ready_ctx *ctx, const struct ready_server *server)
{
    const struct ready_watcher *watcher = &server->watcher;
    struct ready_number bytes;
    if (watcher->store_problem != NULL) {
        WARN_OF(ctx, server,
                "run the watcher as the server's user, with that server's --store and --region",
                "its watcher cannot preserve the store: ", watcher->store_problem);
    }
    if (watcher->login_problem != NULL) {
        WARN_OF(ctx, server, "correct the URLs and the view login in the gate's configuration",
                watcher_is_gate_fault(watcher->login_problem)
                    ? ""
                    : "its watcher cannot query the other regions: ",
                watcher->login_problem);
    }
    if (watcher->server_problem != NULL) {
        WARN_OF(ctx, server, "run the watcher as the server's user, in its PID namespace",
                "its watcher cannot stop the server: ", watcher->server_problem);
    }
    if (watcher->released_early_bytes > 0) {
        WARN_OF(ctx, server, "give the store more free space, and then restart the watcher",
                "its watcher released ", ready_print_bytes(&bytes, watcher->released_early_bytes),
                " of removed files early to save disk space, so an outage could lose messages");
    }
}

static const char *print_lease(struct ready_number *room, int64_t lease_ns)
{
    return lease_ns > 0 ? ready_print_time(room, lease_ns) : "off";
}

static void judge_settings(struct ready_ctx *ctx, const struct ready_server *server)
{
    const struct ready_watcher *watcher = &server->watcher;
    struct ready_number own, configured;
    if (!text_equal(watcher->region, server->region)) {
        WARN_OF(ctx, server, "correct the watcher's --region", "its watcher runs for region ",
                watcher->region, ", but the server is in ", server->region);
    }
    if (watcher->self_fence_ns != ready_lease_ns(ctx)) {
        WARN_OF(ctx, server,
                "install the output of `farshore setup gate config` again: it needs this "
                "gate.self_fence, and the arbiter among its regions",
                "self-fencing is ", print_lease(&own, watcher->self_fence_ns),
                " in its watcher, but ", print_lease(&configured, ready_lease_ns(ctx)),
                " in this configuration, by which plans describe it");
    }
    ready_judge_lock_account(ctx, server->name, watcher->lock_account);
    /* Where the old origins are fenced on their return, a gate has nothing to do. */
    if (!server->has_gate && !strategy_is_across_domains(ctx->strategy)) {
        WARN_OF(ctx, server, "start the server through a gate, and tag it: `farshore setup gate`",
                "has a watcher, but not the tag farshore:gate, so plans do not count on it");
    }
}

static void judge_server(struct ready_ctx *ctx, const struct ready_server *server,
                         struct watcher_counts *counts)
{
    uint32_t before = ctx->check->item_count;
    counts->servers++;
    counts->working += is_working(&server->watcher) ? 1 : 0;
    switch (server->watcher.is_running) {
    case TRI_UNKNOWN:
        counts->unknown++;
        break;
    case TRI_NO:
        WARN_OF(ctx, server,
                "run `farshore gate watch` beside each server: `farshore setup gate`; if one "
                "already runs, read its log, and check that it logs in as the gate's user of "
                "`farshore setup users`",
                server->has_gate ? "has a gate, but no watcher responds" : "no watcher responds");
        break;
    case TRI_YES:
        judge_problems(ctx, server);
        judge_settings(ctx, server);
        if (ctx->check->item_count == before) {
            ITEM(ctx, READY_GO, server->name, "has a working watcher");
        }
        break;
    }
}

/* A server may erase a stream before its watcher stops it, and only files have links that outlast that. */
static void list_memory_streams(struct ready_ctx *ctx)
{
    char name[READY_NAME_BYTES], tail[STREAM_NAME_BYTES];
    struct ready_number number;
    uint32_t count = 0;
    for (uint32_t i = 0; i < ctx->facts->stream_count; i++) {
        const struct ready_stream *stream = &ctx->facts->streams[i];
        if (!strategy_erases_origins(ctx->strategy) || !text_equal(stream->storage, "memory") ||
            !ready_is_replaced(ctx, stream) ||
            (tail_mirror_name(stream->name, tail) &&
             ready_find_stream(ctx->facts, stream->account, tail) != NULL)) {
            continue;
        }
        count++;
        /* The check `tails` warns of it, unless that loss is accepted. */
        ITEM(ctx, READY_GO, ready_name_item(ctx, name, stream->account, stream->name),
             "is in memory and has no tail mirror, so no watcher saves its unreplicated messages");
        EVIDENCE(ctx, count == 1 ? "; not saved, in memory without a tail mirror: " : "",
                 count == 1 ? stream->name : "");
    }
    if (count > 1) {
        EVIDENCE(ctx, " and ", ready_print(&number, count - 1), " more");
    }
}

static void report(struct ready_ctx *ctx, const struct watcher_counts *counts)
{
    struct ready_number working, all, lease;
    if (counts->unknown > 0) {
        ctx->check->is_unchecked = true;
        ADD_REMEDY(ctx, "let the view login publish to " WATCHER_STATUS_SUBJECT
                        ": apply the output of `farshore setup users`");
    }
    if (counts->unknown == counts->servers) {
        EVIDENCE(ctx,
                 "the view login may not ask the watchers; apply `farshore setup users` again");
        return;
    }
    EVIDENCE(ctx, ready_print(&working, counts->working), " of ",
             ready_print(&all, counts->servers), " servers have a working watcher");
    if (counts->unknown > 0) {
        EVIDENCE(ctx, ", ", ready_print(&all, counts->unknown), " could not be asked");
    }
    if (counts->working + counts->unknown < counts->servers) {
        EVIDENCE(ctx, "; the others are unprotected in a network outage or on a frozen machine");
    } else if (ready_lease_ns(ctx) > 0) {
        EVIDENCE(ctx, "; self-fencing after ", ready_print_time(&lease, ready_lease_ns(ctx)));
    } else {
        EVIDENCE(ctx, "; without self-fencing, a network outage can give a lock two holders, and "
                      "end consumers' loops");
    }
}

static void check_watchers(struct ready_ctx *ctx)
{
    struct watcher_counts counts = {0};
    ready_judge_self_fence(ctx);
    if (!view_has_system_account(ctx->model)) {
        ready_leave_unchecked(ctx, "the watchers are");
        return;
    }
    if (!ready_need_region(ctx, ctx->primary)) {
        return;
    }
    if (ctx->standby != NULL) {
        (void)ready_need_region(ctx, ctx->standby);
    }
    ready_note_age(ctx, ctx->facts_age_ns);
    for (uint32_t i = 0; i < ctx->facts->server_count; i++) {
        const struct ready_server *server = &ctx->facts->servers[i];
        if (is_in(server, ctx->primary) || is_in(server, ctx->standby)) {
            judge_server(ctx, server, &counts);
        }
    }
    report(ctx, &counts);
    list_memory_streams(ctx);
}

const struct ready_check_def ready_check_watchers = {
    .id = "watchers",
    .title = "a region that is cut off or frozen loses no message",
    .consequence = "If {servers} should be cut off or frozen during a failover, acknowledged "
                   "messages may be lost.",
    .unknown = COULD_NOT_CHECK("whether every server has a working watcher"),
    .applies = has_gate_or_watcher,
    .run = check_watchers,
};
