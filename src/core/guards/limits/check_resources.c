/*
 * check_resources.c - what a run needs around the streams: clocks, disk, files.
 *
 * Why:   a run that finds its disk full stops half way.
 * Rules: 75 % is a warning and 90 % too much, as the nats CLI checks JetStream's store.
 */
#include <string.h>

#include "connection_limits.h"
#include "core/guards/readiness_impl.h"
#include "farshore/base/text.h"
#include "farshore/core/util/wide.h"
#include "farshore/core/views/view_account_api.h"

#define CLOCK_WARN_NS NS_PER_S
#define STORE_WARN_PCT 75
#define STORE_STOP_PCT 90
#define FREE_LEAST_BYTES (INT64_C(64) << 20)

/* ---- clock ---- */

static int64_t distance(int64_t ns)
{
    return ns < 0 ? -ns : ns;
}

static void judge_clock(struct ready_ctx *ctx, const struct ready_server *server)
{
    struct ready_number offset;
    struct ready_number error;
    int64_t away_ns = distance(server->offset_ns);
    bool is_far = away_ns - server->error_ns > CLOCK_WARN_NS;
    ITEM(ctx, is_far ? READY_WARN : READY_GO, server->name, ready_print_time(&offset, away_ns),
         server->offset_ns < 0 ? " behind this machine" : " ahead of this machine",
         ", give or take ", ready_print_time(&error, server->error_ns));
}

/* A known server that did not report its time is UNKNOWN, not in sync. */
static void judge_silent_clocks(struct ready_ctx *ctx)
{
    for (size_t i = 0; i < view_servers(ctx->model); i++) {
        struct server_view server;
        view_server(ctx->model, i, &server);
        const struct ready_server *row = ready_find_server(ctx, &server);
        if (server.name != NULL && (row == NULL || !row->has_clock)) {
            ITEM(ctx, READY_UNKNOWN, server.name, "did not report its time");
        }
    }
}

/* The number of meta group peers whose names are unknown. */
static int64_t count_unnamed(const struct ready_ctx *ctx)
{
    struct meta_view meta;
    int64_t named = 0;
    if (strategy_is_across_domains(ctx->strategy)) {
        return ready_unknown_peers(ctx, ctx->primary) + ready_unknown_peers(ctx, ctx->standby);
    }
    view_meta(ctx->model, &meta);
    for (size_t i = 0; i < view_servers(ctx->model); i++) {
        struct server_view server;
        view_server(ctx->model, i, &server);
        named += server.name != NULL ? 1 : 0;
    }
    return meta.size.trust != TRUST_UNKNOWN && meta.size.number > named ? meta.size.number - named
                                                                        : 0;
}

static bool do_servers_agree(const struct ready_facts *facts)
{
    int64_t ahead_ns = INT64_MIN, behind_ns = INT64_MAX;
    for (uint32_t i = 0; i < facts->server_count; i++) {
        const struct ready_server *server = &facts->servers[i];
        if (server->has_clock) {
            ahead_ns = wide_later(ahead_ns, wide_add(server->offset_ns, -server->error_ns));
            behind_ns = wide_least(behind_ns, wide_add(server->offset_ns, server->error_ns));
        }
    }
    return ahead_ns <= wide_add(behind_ns, CLOCK_WARN_NS);
}

static void check_clock(struct ready_ctx *ctx)
{
    int64_t most_ns = 0;
    struct ready_number most;
    if (!view_has_system_account(ctx->model)) {
        ready_leave_unchecked(ctx, "the clocks of the servers are");
        return;
    }
    for (uint32_t i = 0; i < ctx->facts->server_count; i++) {
        const struct ready_server *server = &ctx->facts->servers[i];
        if (server->has_clock) {
            judge_clock(ctx, server);
            most_ns = distance(server->offset_ns) > most_ns ? distance(server->offset_ns) : most_ns;
        }
    }
    uint32_t reported = ctx->check->item_count;
    judge_silent_clocks(ctx);
    int64_t unnamed = count_unnamed(ctx);
    if (reported == 0) {
        ready_raise(ctx, READY_UNKNOWN);
        EVIDENCE(ctx, "no server reported its time");
        return;
    }
    struct ready_number servers;
    ready_note_age(ctx, ctx->facts_age_ns);
    EVIDENCE(ctx, "at most ", ready_print_time(&most, most_ns), " of skew across ",
             ready_print(&servers, reported), reported == 1 ? " server" : " servers");
    ready_report_unknown(ctx, ", ");
    if (unnamed > 0) {
        struct ready_number more;
        ready_raise(ctx, READY_UNKNOWN);
        EVIDENCE(ctx, "; ", ready_print(&more, unnamed), " more peers are not known by name");
    }
    if (ready_count(ctx, READY_WARN) > 0 && do_servers_agree(ctx->facts)) {
        ctx->check->affects_promotion = false;
        REMEDY(ctx, "fix NTP on this machine: farshore uses the servers' time, except for TLS, "
                    "TSIG and signed requests");
    } else if (ready_count(ctx, READY_WARN) > 0) {
        REMEDY(ctx,
               "fix NTP on the servers: each one stamps and expires messages by its own clock");
    }
}

const struct ready_check_def ready_check_clock = {
    .id = "clock",
    .title = "clocks agree",
    .consequence = "Certificates, signatures or messages may expire at the wrong time, because the "
                   "clocks disagree.",
    .unknown = COULD_NOT_CHECK("the clock of every server"),
    .affects_promotion = true,
    .run = check_clock,
};

/* ---- limits ---- */

static int64_t percent(int64_t part, int64_t whole)
{
    if (part <= 0) {
        return 0;
    }
    return part < INT64_MAX / 100 ? part * 100 / whole : part / (whole / 100 + 1);
}

static enum ready_result result_of_share(int64_t share)
{
    return share >= STORE_STOP_PCT ? READY_STOP : share >= STORE_WARN_PCT ? READY_WARN : READY_GO;
}

static void judge_store(struct ready_ctx *ctx, const struct ready_server *server)
{
    struct ready_number used;
    struct ready_number limit;
    struct ready_number share;
    if (!server->has_store || server->space[0].limit_bytes <= 0) {
        ITEM(ctx, READY_UNKNOWN, server->name, "did not report its storage");
        return;
    }
    int64_t taken = server_space_taken(&server->space[0]);
    int64_t part = percent(taken, server->space[0].limit_bytes);
    ITEM(ctx, result_of_share(part), server->name, ready_print_bytes(&used, taken), " of ",
         ready_print_bytes(&limit, server->space[0].limit_bytes), " used or reserved (",
         ready_print(&share, part), " %)");
}

/* Report the standby's servers that did not respond to the survey as UNKNOWN. */
static void judge_silent_stores(struct ready_ctx *ctx)
{
    for (size_t i = 0; i < view_servers(ctx->model); i++) {
        struct server_view server;
        view_server(ctx->model, i, &server);
        bool may_store = server.has_jetstream || server.state != SERVER_UP;
        if (may_store && server.name != NULL && text_equal(server.region, ctx->standby) &&
            ready_find_server(ctx, &server) == NULL) {
            ITEM(ctx, READY_UNKNOWN, server.name,
                 "did not report its storage: the server does not respond");
        }
    }
}

static void judge_account(struct ready_ctx *ctx, const struct ready_account *account)
{
    char name[READY_NAME_BYTES];
    struct ready_number used;
    struct ready_number limit;
    ready_stream_name(name, "account", ready_account_name(ctx, account->key));
    if (account->storage_limit_bytes > 0 && account->storage_bytes < 0) {
        ctx->item_account = account->key;
        ITEM(ctx, READY_UNKNOWN, name, "its usage was not reported");
        return;
    }
    if (account->storage_limit_bytes > 0) {
        int64_t part = percent(account->storage_bytes, account->storage_limit_bytes);
        ctx->item_account = account->key;
        ITEM(ctx, result_of_share(part), name, ready_print_bytes(&used, account->storage_bytes),
             " of ", ready_print_bytes(&limit, account->storage_limit_bytes), " of storage used");
    }
    ready_judge_account_counts(ctx, account, name);
}

/* Only a login of an account can query its limits. Returns false if those logins are untested on purpose. */
static bool judge_accounts(struct ready_ctx *ctx)
{
    const char *region = ready_acting_region(ctx);
    struct ready_mirrored mirrored = {0};
    bool is_reported = false;
    uint32_t unknown = ready_count(ctx, READY_UNKNOWN);
    for (uint32_t i = 0; i < ctx->facts->account_count; i++) {
        const struct ready_account *row = &ctx->facts->accounts[i];
        if (row == ready_find_account(ctx, region, row->key)) {
            judge_account(ctx, row);
            is_reported = true;
        }
    }
    if (ready_has_untested_login(ctx->facts)) {
        ctx->check->is_unchecked = true;
        return false;
    }
    if (!is_reported) {
        ctx->cause.follows = "logins";
        ITEM(ctx, READY_UNKNOWN, "account", "account limits are unknown: no operator.app login of ",
             region, " reported them for an established account");
    }
    while (is_reported && ready_next_mirrored(ctx, &mirrored)) {
        if (ready_find_account(ctx, region, mirrored.key) == NULL) {
            char name[READY_NAME_BYTES];
            ready_stream_name(name, "account", ready_account_name(ctx, mirrored.key));
            ctx->item_account = mirrored.key;
            ctx->cause.follows = "logins";
            ITEM(ctx, READY_UNKNOWN, name, "its limits are unknown: no operator.app login of ",
                 region, " works in this account");
        }
    }
    if (ready_count(ctx, READY_UNKNOWN) > unknown) {
        ADD_REMEDY(ctx, "see the check `logins`: each account needs a working login");
    }
    return true;
}

static void check_account_limits(struct ready_ctx *ctx)
{
    bool is_judged = judge_accounts(ctx);
    bool is_short = ready_count(ctx, READY_WARN) + ready_count(ctx, READY_STOP) > 0;
    EVIDENCE(ctx, is_short                         ? "an account is near a limit"
                  : !is_judged                     ? READY_LIMITS_UNTESTED
                  : ctx->check->result == READY_GO ? "the accounts are within their limits"
                                                   : "the limits of an account are unknown");
    ready_leave_unchecked(ctx, "the disks of the servers are");
    if (is_short) {
        ADD_REMEDY(ctx, "raise the account's limits, or delete what it no longer needs");
    }
}

static void check_limits(struct ready_ctx *ctx)
{
    struct ready_number servers;
    uint32_t count = 0;
    if (!ready_need_region(ctx, ctx->standby)) {
        return;
    }
    if (!view_has_system_account(ctx->model)) {
        check_account_limits(ctx);
        return;
    }
    for (uint32_t i = 0; i < ctx->facts->server_count; i++) {
        const struct ready_server *server = &ctx->facts->servers[i];
        if (server->has_jetstream && text_equal(server->region, ctx->standby)) {
            judge_store(ctx, server);
            ready_judge_ha_assets(ctx, server);
            count++;
        }
    }
    bool are_accounts_judged = judge_accounts(ctx);
    judge_silent_stores(ctx);
    if (count == 0) {
        ready_raise(ctx, READY_UNKNOWN);
    }
    bool is_short = ready_count(ctx, READY_WARN) + ready_count(ctx, READY_STOP) > 0;
    EVIDENCE(ctx, ready_print(&servers, count), count == 1 ? " server of " : " servers of ",
             ctx->standby,
             is_short                         ? ": not enough space"
             : ctx->check->result == READY_GO ? ": enough space"
                                              : ": free space is unknown");
    ready_report_unknown(ctx, ", ");
    if (ctx->check->result == READY_STOP || ctx->check->result == READY_WARN) {
        ADD_REMEDY(ctx, "raise that account's or server's limit, or add disk: after a failover the "
                        "standby accepts all writes");
    }
    EVIDENCE(ctx, are_accounts_judged ? "" : "; " READY_LIMITS_UNTESTED);
    ready_judge_duplicate_windows(ctx);
    ready_judge_connections(ctx);
}

const struct ready_check_def ready_check_limits = {
    .id = "limits",
    .title = "disk and limits of the standby",
    .consequence =
        "After a failover, {standby} may refuse messages or consumers, because it is near a limit.",
    .unknown = COULD_NOT_CHECK("whether {standby} has enough space"),
    .affects_promotion = true,
    .run = check_limits,
};

/* ---- places ---- */

struct need {
    int64_t bytes; /* for certain */
    int64_t most;  /* if promotions go through snapshots here; -1 not known */
};

static struct need need_of(const struct ready_ctx *ctx)
{
    bool is_certain;
    int64_t snapshots = ready_snapshot_bytes(ctx, &is_certain);
    int64_t most = snapshots >= 0 ? FREE_LEAST_BYTES + 2 * snapshots : -1;
    return (struct need){is_certain && most >= 0 ? most : FREE_LEAST_BYTES, most};
}

static void judge_place(struct ready_ctx *ctx, const struct ready_place *place, struct need need)
{
    struct ready_number free_bytes;
    struct ready_number needed;
    ready_print_bytes(&free_bytes, place->free_bytes > 0 ? place->free_bytes : 0);
    if (place->why != NULL) {
        ITEM(ctx, READY_STOP, place->purpose, place->path, ": ", place->why);
    } else if (place->free_bytes < 0) {
        ITEM(ctx, READY_UNKNOWN, place->purpose, place->path, ": free space is unknown");
    } else if (place->free_bytes < need.bytes) {
        ITEM(ctx, READY_STOP, place->purpose, place->path, ": ", free_bytes.text, " free, ",
             ready_print_bytes(&needed, need.bytes), " needed");
    } else if (need.most < 0) {
        ITEM(ctx, READY_UNKNOWN, place->purpose, place->path, ": ", free_bytes.text,
             " free; the size of the mirrors' snapshots is unknown");
    } else if (place->free_bytes < need.most) {
        ITEM(ctx, READY_UNKNOWN, place->purpose, place->path, ": ", free_bytes.text, " free, ",
             ready_print_bytes(&needed, need.most),
             " needed if the promotion uses snapshots; some server versions are unknown");
    } else {
        ITEM(ctx, READY_GO, place->purpose, place->path, ": ", free_bytes.text, " free");
    }
}

static void check_places(struct ready_ctx *ctx)
{
    bool is_certain;
    int64_t snapshots = ready_snapshot_bytes(ctx, &is_certain);
    struct need need = need_of(ctx);
    for (uint32_t i = 0; i < ctx->facts->place_count; i++) {
        judge_place(ctx, &ctx->facts->places[i], need);
    }
    if (ctx->check->item_count == 0) {
        ready_raise(ctx, READY_UNKNOWN);
        EVIDENCE(ctx, "no directory was checked");
        return;
    }
    ready_note_age(ctx, ctx->facts_age_ns);
    ready_report_counts(ctx, "directories are writable and have space");
    if (snapshots > 0) {
        struct ready_number bytes;
        EVIDENCE(ctx, is_certain ? "; snapshots need twice " : "; snapshots may need twice ",
                 ready_print_bytes(&bytes, snapshots));
    } else if (snapshots < 0) {
        EVIDENCE(ctx, "; unknown whether snapshots will be stored here");
    }
    if (ready_count(ctx, READY_STOP) > 0) {
        REMEDY(ctx, "set XDG_STATE_HOME to a writable directory with enough space");
    }
}

const struct ready_check_def ready_check_places = {
    .id = "places",
    .title = "journal and recordings can be written here",
    .consequence =
        "A failover from this machine may not be able to write its journal or its snapshots.",
    .unknown = COULD_NOT_CHECK("whether this machine has space for a failover's files"),
    .affects_promotion = true,
    .needs_operator_machine = true,
    .run = check_places,
};
