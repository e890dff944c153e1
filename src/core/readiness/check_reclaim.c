/*
 * check_reclaim.c - is there space in the standby for a second copy of each stream that keeps its name?
 *
 * Why:   the stream gets its name back as a copy of its promoted mirror, and both stay in the standby.
 * Rules: a server reserves a stream's max_bytes, however little it holds. The origin's reservation in
 *        the account ends with its deletion, but its servers are not there to report less usage.
 * See:   docs/SETUP.md "Checks"; tests/unit/core/readiness/test_readiness_names.c
 */
#include <string.h>

#include "core/util/wide.h"
#include "farshore/base/text.h"
#include "farshore/core/account_tier.h"
#include "farshore/core/stream_limits.h"
#include "farshore/core/view_account_api.h"
#include "readiness_impl.h"

static bool is_standby_server(const struct ready_ctx *ctx, const struct ready_server *server)
{
    return server->has_jetstream && text_equal(server->region, ctx->standby);
}

static int64_t larger(int64_t a, int64_t b)
{
    return a > b ? a : b;
}

static int64_t count_servers(const struct ready_ctx *ctx)
{
    int64_t count = 0;
    if (!view_has_system_account(ctx->model)) {
        for (uint32_t i = 0; i < ctx->facts->stream_count; i++) {
            const struct ready_stream *stream = &ctx->facts->streams[i];
            count = larger(count, text_equal(stream->region, ctx->standby) ? stream->replicas : 0);
        }
        return count; /* as in a plan: the replicas that are known to fit */
    }
    for (uint32_t i = 0; i < ctx->facts->server_count; i++) {
        count += is_standby_server(ctx, &ctx->facts->servers[i]) ? 1 : 0;
    }
    return count;
}

/* What the second copies take of one kind of storage. */
struct need {
    int64_t streams;
    int64_t total_bytes; /* on all servers together, with reservations */
    int64_t each_bytes;  /* on each server, by the streams that have a replica on all of them */
    int64_t used_bytes;  /* on all servers together, without reservations */
};

/* account: NULL for all. tier: only the copies with so many replicas; 0 all. */
static struct need need_of(const struct ready_ctx *ctx, const char *account, bool is_memory,
                           int64_t tier)
{
    struct need need = {0};
    int64_t servers = count_servers(ctx);
    for (uint32_t i = 0; i < ctx->facts->stream_count; i++) {
        const struct ready_stream *mirror = &ctx->facts->streams[i];
        bool is_wanted = account == NULL || strcmp(mirror->account, account) == 0;
        const struct ready_stream *origin = is_wanted ? ready_failed_over_by(ctx, mirror) : NULL;
        if (origin == NULL || !ready_keeps_name(ctx, origin, mirror) ||
            text_equal(origin->storage, "memory") != is_memory) {
            continue;
        }
        int64_t replicas = origin->replicas < servers ? larger(origin->replicas, 1) : servers;
        int64_t limit = origin->limits.bytes;
        if (tier > 0 && replicas != tier) {
            continue;
        }
        /* The mirror of a bucket has values and chunks that its origin has replaced, and they are copied. */
        bool is_capped = limit > 0 && limit < mirror->bytes && !stream_is_bucket(origin->name);
        int64_t used = wide_count(is_capped ? limit : mirror->bytes);
        need.streams++;
        int64_t taken = larger(used, limit);
        need.total_bytes = wide_add(need.total_bytes, wide_scale(taken, replicas, 1));
        need.each_bytes = wide_add(need.each_bytes, replicas == servers ? taken : 0);
        need.used_bytes = wide_add(need.used_bytes, wide_scale(used, replicas, 1));
    }
    return need;
}

/* -1 unknown. */
static int64_t free_bytes_of(const struct ready_server *server, bool is_memory)
{
    int64_t limit = is_memory ? server->memory_limit_bytes : server->store_limit_bytes;
    int64_t taken = is_memory ? larger(server->memory_used_bytes, server->memory_reserved_bytes)
                              : larger(server->store_used_bytes, server->store_reserved_bytes);
    return limit > 0 ? wide_count(limit - wide_count(taken)) : -1;
}

static void put_space(struct ready_ctx *ctx, const char *name, const char *kind, int64_t need_bytes,
                      int64_t free_bytes)
{
    struct ready_number needed;
    struct ready_number available;
    ready_print_bytes(&needed, need_bytes);
    if (free_bytes < 0) {
        ITEM(ctx, READY_UNKNOWN, name, needed.text, " of ", kind,
             " needed; the free space is unknown");
    } else {
        ITEM(ctx, need_bytes > free_bytes ? READY_WARN : READY_GO, name, needed.text, " of ", kind,
             " needed, ", ready_print_bytes(&available, free_bytes), " free");
    }
}

/* Returns the bytes that are needed. */
static int64_t judge_servers(struct ready_ctx *ctx, bool is_memory)
{
    const char *kind = is_memory ? "memory" : "file storage";
    struct need need = need_of(ctx, NULL, is_memory, 0);
    int64_t free_bytes = 0;
    bool is_known = true;
    if (!view_has_system_account(ctx->model)) {
        return need.total_bytes;
    }
    for (uint32_t i = 0; i < ctx->facts->server_count; i++) {
        const struct ready_server *server = &ctx->facts->servers[i];
        if (!is_standby_server(ctx, server)) {
            continue;
        }
        int64_t own = free_bytes_of(server, is_memory);
        is_known = is_known && own >= 0;
        free_bytes = wide_add(free_bytes, own);
        if (need.each_bytes > 0) {
            put_space(ctx, server->name, kind, need.each_bytes, own);
        }
    }
    if (need.total_bytes > 0) {
        put_space(ctx, ctx->standby, kind, need.total_bytes, is_known ? free_bytes : -1);
    }
    return need.total_bytes;
}

/* replicas: of the tier; 0 if the account has one set of limits. */
static void judge_tier(struct ready_ctx *ctx, const char *key, struct json_span info,
                       int64_t replicas)
{
    static const char *const kinds[] = {"file storage", "memory"};
    const struct account_tier tier = account_tier_of(info, replicas);
    char name[READY_NAME_BYTES], label[] = "tier R0 of account";
    label[sizeof("tier R") - 1] = (char)('0' + replicas);
    (void)ready_stream_name(name, replicas > 0 ? label : "account", ready_account_name(ctx, key));
    for (int is_memory = 0; is_memory < 2; is_memory++) {
        const struct need need = need_of(ctx, key, is_memory, replicas);
        ctx->item_account = key;
        if (need.streams > 0 && tier.is_missing) {
            ITEM(ctx, READY_WARN, name,
                 "does not exist, and a stream would get that many replicas");
        } else if (need.used_bytes > 0 && (info.length == 0 || tier.free_bytes[is_memory] >= 0)) {
            put_space(ctx, name, kinds[is_memory], need.used_bytes, tier.free_bytes[is_memory]);
        }
    }
}

static void judge_account(struct ready_ctx *ctx, const char *key)
{
    const struct ready_account *account = ready_find_account(ctx, ready_acting_region(ctx), key);
    struct json_span info = json_span_text(account != NULL ? account->info : NULL);
    bool is_tiered = account_tier_of(info, 1).is_tiered;
    for (int64_t replicas = is_tiered ? 1 : 0; replicas <= (is_tiered ? 5 : 0); replicas++) {
        judge_tier(ctx, key, info, replicas);
    }
}

static void check_reclaim(struct ready_ctx *ctx)
{
    struct ready_mirrored mirrored = {0};
    struct ready_number bytes;
    if (!ctx->facts->keeps_names && ready_knows_streams(ctx)) {
        ready_note_age(ctx, ctx->facts_age_ns);
        EVIDENCE(ctx, "not needed: keep_names is off");
        return;
    }
    if (!ready_need_region(ctx, ctx->standby) || !ready_need_region(ctx, ctx->primary)) {
        return;
    }
    int64_t file_bytes = judge_servers(ctx, false);
    int64_t need_bytes = wide_add(file_bytes, judge_servers(ctx, true));
    while (ready_next_mirrored(ctx, &mirrored)) {
        judge_account(ctx, mirrored.key);
    }
    bool is_short = ready_count(ctx, READY_WARN) > 0;
    EVIDENCE(ctx, "second copies need ", ready_print_bytes(&bytes, need_bytes), " in ",
             ctx->standby,
             is_short                         ? ", which does not fit"
             : ctx->check->result == READY_GO ? ", which fits"
                                              : "; whether that fits is unknown");
    if (!view_has_system_account(ctx->model)) {
        EVIDENCE(ctx, " by the accounts' limits");
        ready_leave_unchecked(ctx, "the free space of the servers is");
    }
    if (is_short) {
        REMEDY(ctx, "raise the storage limits of the standby's servers or of the account, or lower "
                    "the origins' max_bytes");
    } else if (ready_count(ctx, READY_UNKNOWN) > 0) {
        REMEDY(ctx, "see the check `limits`");
    }
}

const struct ready_check_def ready_check_reclaim = {
    .id = "reclaim",
    .title = "the standby has space to restore the original stream names",
    .run = check_reclaim,
};
