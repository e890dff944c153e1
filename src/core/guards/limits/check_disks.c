/*
 * check_disks.c - the check `disks`: the real free space of the servers, as their watchers report it.
 *
 * Why:   a dead or hung watcher releases no link, so every block that exists now stays on the disk while
 *        the server writes new ones. That takes as much space again as the streams have.
 * See:   guard_disks.c, whose findings it takes; tests/unit/core/guards/names/test_readiness_names.c
 */
#include "core/guards/readiness_impl.h"
#include "farshore/base/text.h"
#include "farshore/core/views/view_account_api.h"

static void judge_disk(struct ready_ctx *ctx, const struct ready_server *server)
{
    struct ready_number free_bytes, used;
    int64_t used_bytes = server->has_store ? server->space[0].used_bytes : 0;
    ready_print_bytes(&free_bytes, server->watcher.free_bytes);
    if (used_bytes <= server->watcher.free_bytes) {
        ITEM(ctx, READY_GO, server->name, free_bytes.text, " free");
        return;
    }
    ITEM(ctx, READY_WARN, server->name, "its streams have ", ready_print_bytes(&used, used_bytes),
         " and its disk has ", free_bytes.text,
         " free, so the links of a dead or hung watcher could fill the disk");
    ready_add_remedy_once(ctx, "give the volume twice the size of its streams, or alert on the "
                               "warning of `farshore status` about a watcher");
}

static void check_disks(struct ready_ctx *ctx)
{
    struct ready_number known_text, all_text;
    int64_t known = 0, all = 0;
    if (!view_has_system_account(ctx->model)) {
        ready_leave_unchecked(ctx, "the disks of the servers are");
        return;
    }
    if (!ready_need_region(ctx, ctx->primary)) {
        return;
    }
    for (uint32_t i = 0; i < ctx->facts->server_count; i++) {
        const struct ready_server *server = &ctx->facts->servers[i];
        if (!server->has_jetstream || !(text_equal(server->region, ctx->primary) ||
                                        text_equal(server->region, ctx->standby))) {
            continue;
        }
        all++;
        if (server->watcher.has_disk) {
            known++;
            judge_disk(ctx, server);
        }
    }
    ctx->check->is_unchecked = known == 0 || known < all;
    if (known == 0) {
        EVIDENCE(ctx, "no watcher reports the free space of its server's disk");
        return;
    }
    EVIDENCE(ctx, "watchers report the free space of ", ready_print(&known_text, known), " of ",
             ready_print(&all_text, all), " servers",
             ready_count(ctx, READY_WARN) > 0 ? "; a dead watcher's links could fill a disk" : "");
}

const struct ready_check_def ready_check_disks = {
    .id = "disks",
    .title = "the servers' disks have real free space",
    .consequence =
        "If the watcher of {servers} dies or hangs, the disk may fill up, and the server "
        "then refuses writes.",
    .unknown = COULD_NOT_CHECK("the free space of the servers' disks"),
    .run = check_disks,
};
