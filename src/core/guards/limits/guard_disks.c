/*
 * guard_disks.c - G68: the servers' disks have the space that a plan needs. G69: folders without a proof.
 *
 * Why:   a server knows only its limit and its streams. Set-aside folders and other files take the same
 *        disk, and on a full one the server turns JetStream off.
 * How:   moves wait for each other's space, so a region needs what it gains in all, and at least the
 *        largest stream that arrives.
 * See:   core/plan/recovery/plan_clear.h; tests/unit/core/plan/moves/test_plan_relocate.c
 */
#include "core/guards/guard_impl.h"
#include "core/plan/recovery/plan_clear.h"
#include "farshore/base/text.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/view_account.h"

#define SPARE_SHARE 10 /* a tenth more, for Raft logs and new messages */

/* What a region's disks must take. The sums are negative if more leaves than arrives. */
struct demand {
    uint32_t region;
    int64_t servers;
    int64_t all;     /* on all servers together */
    int64_t each;    /* on every server, by the streams that have a replica on all of them */
    int64_t largest; /* of one replica that arrives */
    int64_t largest_replicas;
};

static int64_t with_spare(int64_t bytes)
{
    return wide_add(bytes, bytes / SPARE_SHARE);
}

/* bytes is negative for a stream that leaves. */
static void add_demand(struct demand *demand, int64_t bytes, int64_t replicas)
{
    int64_t size = bytes < 0 ? -bytes : bytes, total = wide_scale(size, wide_later(replicas, 1), 1);
    demand->all = wide_add(demand->all, bytes < 0 ? -total : total);
    /* Which servers a smaller stream leaves is unknown, so it counts for all of them. */
    demand->each = wide_add(demand->each, replicas >= demand->servers || bytes < 0 ? bytes : 0);
    if (bytes > demand->largest) {
        demand->largest = bytes;
        demand->largest_replicas = wide_later(replicas, 1);
    }
}

/* NULL unless the stream exists, and is stored in files. */
static const struct stream_row *stored_row(const struct model *model, uint32_t at)
{
    const struct stream_row *row = at != ROW_NONE ? &model->streams[at] : NULL;
    bool exists = row != NULL && row->gone_mono_ns == NEVER && row->region != ROW_NONE;
    return exists && !json_is_text(json_span_text(row->raw_config), "storage", "memory") ? row
                                                                                         : NULL;
}

static void add_moves(const struct guard_ctx *ctx, struct demand *demand)
{
    const struct model *model = ctx->model;
    for (uint32_t i = 0; i < ctx->plan->step_count; i++) {
        const struct plan_step *step = &ctx->plan->steps[i];
        const struct stream_row *row =
            step_kind_has(step->kind, STEP_MOVES_STREAM)
                ? stored_row(model, model_find_stream(model, step->account, step->stream))
                : NULL;
        bool arrives = row != NULL && model_find_region(model, step->expect) == demand->region;
        /* A move that has begun has taken some of its space already, and cannot be left half done. */
        if (row != NULL && arrives != (row->region == demand->region) &&
            !json_is_text(json_span_text(row->raw_config), "placement.cluster", step->expect)) {
            add_demand(demand, arrives ? wide_count(row->bytes) : -wide_count(row->bytes),
                       row->replicas);
        }
    }
}

/* A failover's second copies, while it can still do without them, and the mirrors that take the place of old origins. */
static void add_copies(const struct guard_ctx *ctx, struct demand *demand)
{
    const struct plan *plan = ctx->plan;
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        const struct plan_stream *stream = &plan->streams[i];
        const struct plan_naming *naming = &stream->naming;
        if (demand->region == ctx->to && verb_has(plan->verb, VERB_LOSES_MESSAGES) &&
            plan_naming_recreates(naming) && !naming->is_in_memory &&
            !plan_is_past_origin(stream)) {
            add_demand(demand, wide_count(naming->bytes), naming->replicas);
        } else if (demand->region == ctx->from && verb_has(plan->verb, VERB_DEMOTES) &&
                   plan_swaps(stream)) {
            const struct stream_row *old =
                stored_row(ctx->model, plan_origin_row(ctx->model, stream));
            const struct stream_row *successor =
                stored_row(ctx->model, plan_mirror_row(ctx->model, stream));
            if (old != NULL && successor != NULL) {
                add_demand(demand, wide_count(successor->bytes) - wide_count(old->bytes),
                           old->replicas);
            }
        }
    }
}

/* What the watchers of a region report. */
struct supply {
    int64_t known, all;
    int64_t least;
    const char *fullest;
    bool fullest_has_folders; /* that the plan leaves */
};

static struct supply find_supply(const struct guard_ctx *ctx, struct demand *demand)
{
    const struct model *model = ctx->model;
    struct supply supply = {0};
    for (uint32_t i = 0; i < model->server_order_count; i++) {
        const struct server_row *row = &model->servers[model->server_order[i]];
        struct watcher_view watcher;
        if (row->region != demand->region || !row->has_jetstream) {
            continue;
        }
        (void)view_watcher(model, i, &watcher);
        int64_t left = plan_disk_free(ctx->plan, ctx->facts, &watcher);
        demand->servers++;
        if (left >= 0 && (supply.known++ == 0 || left < supply.least)) {
            supply.least = left;
            supply.fullest = row->name;
            supply.fullest_has_folders = left - watcher.free_bytes < watcher.folder_bytes;
        }
        supply.all = wide_add(supply.all, wide_count(left));
    }
    return supply;
}

static void report_shortage(struct guard_ctx *ctx, enum guard_state state, const char *region,
                            int64_t needed, const char *where, int64_t left)
{
    struct ready_number need, room;
    FIND_REASON(ctx, state == GUARD_STOP ? "disk-full" : "disk-may-fill", NULL, region, state, 0,
                "the streams need ", ready_print_bytes(&need, needed), " of disk space",
                state == GUARD_WARN ? " on servers that NATS chooses" : "", ", and ", where,
                " has ", ready_print_bytes(&room, left), " free");
    guard_set_scope(ctx, (struct guard_scope){.is_of_largest = true});
}

static void check_region(struct guard_ctx *ctx, uint32_t index)
{
    const char *region = ctx->model->regions[index].name;
    struct demand demand = {.region = index};
    const struct supply supply = find_supply(ctx, &demand);
    struct ready_number need, room, count;
    add_copies(ctx, &demand);
    add_moves(ctx, &demand);
    int64_t largest = with_spare(demand.largest);
    if (largest == 0) {
        return;
    }
    if (supply.known > 0 && with_spare(demand.each) > supply.least) {
        report_shortage(ctx, GUARD_STOP, region, with_spare(demand.each), supply.fullest,
                        supply.least);
    } else if (!plan_disks_may_fit(ctx->model, ctx->plan, ctx->facts, region, largest,
                                   demand.largest_replicas)) {
        report_shortage(ctx, GUARD_STOP, region, largest, supply.fullest, supply.least);
    } else if (supply.known > 0 && supply.known == demand.servers &&
               with_spare(demand.all) > supply.all) {
        report_shortage(ctx, GUARD_STOP, region, with_spare(demand.all), region, supply.all);
    } else if (supply.fullest_has_folders && largest > supply.least) {
        report_shortage(ctx, GUARD_WARN, region, largest, supply.fullest, supply.least);
    } else if (supply.known == 0) {
        NOT_CHECKED(ctx, "no watcher reports the free disk space in ", region);
    } else if (supply.known < demand.servers) {
        NOT_CHECKED(ctx, "no watcher reports the free disk space of ",
                    ready_print(&count, demand.servers - supply.known), " of the servers in ",
                    region);
    } else {
        FIND(ctx, GUARD_GO, 0, "the largest stream needs ", ready_print_bytes(&need, largest),
             " in ", region, ", where all fit, and the fullest disk has ",
             ready_print_bytes(&room, supply.least), " free");
    }
}

static void check_disks(struct guard_ctx *ctx)
{
    if (ctx->from != ROW_NONE && ctx->to != ROW_NONE) {
        check_region(ctx, ctx->to);
        check_region(ctx, ctx->from);
    }
}

const struct guard guard_disks = {
    .id = "G68",
    .risk = "disks",
    .title = "Disk space on the servers",
    .consequence = "If {primary} fails, the failover may fill a disk in {standby}, which turns "
                   "JetStream off on that server.",
    .judge = check_disks,
    .day = {.check = "disks", .remedy = "enlarge the standby's volumes, or free space on them"},
    .verbs = VERB_LOSES_MESSAGES | VERB_MOVES_LIVE | VERB_DEMOTES,
    .waiver = WAIVE_STOP,
    .has_plain_findings = true,
    .accepts = "that a full disk may turn JetStream off on a server",
    .advises_other_names = true,
    .remedy = "Enlarge the volume, or delete set-aside folders with `farshore plan clear --from "
              "REGION`. Or name fewer streams with --streams. A failover with --no-keep-names "
              "needs no space.",
    .console_remedy = "Enlarge the volume, or delete set-aside folders: the status names the "
                      "command. Or choose fewer streams: :{verb} NAME,NAME.",
    .go = "The disks that get streams have space for them and a tenth more, by their watchers' "
          "reports. The folders that the plan deletes count as free.",
    .warn = "A disk with set-aside folders lacks the space for a stream, and NATS may choose it.",
    .stop = "The disks of a region lack that space.",
    .not_checked = "A server has no watcher that reports its disk.",
};

static void report_folder(struct guard_ctx *ctx, const struct plan_step *step,
                          struct json_span folder)
{
    char why[WATCHER_PROBLEM_BYTES];
    struct watcher_folder name;
    struct ready_number count;
    if (!json_get_text(folder, PLAN_FOLDER_UNPROVED, why, sizeof(why)) ||
        !watcher_folder_parse(folder, &name)) {
        return;
    }
    const char *account = view_account_name(ctx->model, name.account_key);
    FIND_REASON(ctx, "unproved", account != NULL ? account : name.account_key, name.stream,
                GUARD_WARN, 0, "the folder ", name.stream, "/", name.stamp, " on ", step->expect,
                " has ",
                json_has(folder, "messages")
                    ? ready_print(&count, wide_signed(json_u64(folder, "messages")))
                    : "an unknown number of",
                " unreplicated messages, and is not proved recovered: ", why);
}

static void check_folders(struct guard_ctx *ctx)
{
    const struct plan *plan = ctx->plan;
    for (uint32_t i = 0; i < plan->step_count; i++) {
        const char *body = plan->steps[i].kind == DO_CLEAR ? plan->steps[i].body : NULL;
        for (struct json_list list = json_list(json_span_text(body), "folders");
             json_list_object(&list);) {
            report_folder(ctx, &plan->steps[i], list.item);
        }
    }
    if (!guard_has_found(ctx) && plan_count_cleared(plan) > 0) {
        FIND(ctx, GUARD_GO, 0, "a reconcile has read each of the folders");
    }
}

const struct guard guard_unrecovered_folders = {
    .id = "G69",
    .risk = "unproved",
    .title = "Folders that are not recovered",
    .judge = check_folders,
    .verbs = VERB_ONLY_CLEARS,
    .waiver = WAIVE_WARN,
    .accepts = "the PERMANENT loss of messages that only a folder has",
    .remedy = "Run `farshore plan reconcile` first, or save the messages with `farshore gate "
              "export`. Or accept their loss with --waive G69; --streams chooses the folders.",
    .console_remedy = "Type :reconcile first, or accept the loss of their messages.",
    .go = "The record of the tail shows that a reconcile has read each folder.",
    .warn = "A folder may have the only copy of messages.",
};
