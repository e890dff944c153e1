/*
 * count_limits.c - the limits of accounts and servers that a failover's own streams and consumers can reach.
 *
 * Facts: an account's max_consumers applies to each stream, not to their sum. An account with tiers has
 *        no limits of its own: a stream falls under the tier of its replicas. A server's max_ha_assets
 *        counts its replicated streams and consumers; JSZ reports it from 2.11 on.
 * See:   nats-server jetstream_cluster.go (jsClusteredConsumerRequest, jsClusteredStreamLimitsCheck);
 *        tests/unit/core/guards/limits/test_count_limits.c
 */
#include "core/guards/consumers/check_consumers.h"
#include "core/guards/readiness_impl.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/account_tier.h"
#include "farshore/core/guards/readiness_settings.h"
#include "farshore/core/util/json_decode.h"
#include "farshore/core/util/wide.h"

#define TIERS 6 /* R1 to R5; 0 is the whole account */

static size_t tier_of(const struct ready_account *account, const struct ready_stream *stream)
{
    if (!json_has(json_span_text(account->info), "tiers")) {
        return 0;
    }
    return stream->replicas > 1 && stream->replicas < TIERS ? (size_t)stream->replicas : 1;
}

/* A number of the tier's usage or limits; 0 when it is missing or -1, which means unlimited. */
static int64_t read_number(const struct ready_account *account, size_t tier, const char *path)
{
    char name[] = "tiers.R0";
    int64_t number = 0;
    name[sizeof(name) - 2] = (char)('0' + tier);
    (void)json_get_i64(json_get(json_span_text(account->info), tier > 0 ? name : ""), path,
                       &number);
    return number > 0 ? number : 0;
}

/* The origin's durable consumers, which a failover creates on the mirror. */
static int64_t count_moving(const struct ready_ctx *ctx, const struct ready_stream *mirror)
{
    const struct ready_stream *origin =
        ready_is_mirror(ctx, mirror) ? ready_origin_of(ctx, mirror) : NULL;
    uint32_t count = 0;
    if (origin != NULL) {
        (void)ready_find_consumers(ctx->facts, origin, &count);
    }
    return count;
}

static void judge_consumers(struct ready_ctx *ctx, const struct ready_account *account,
                            const char *name, const struct ready_stream *mirror)
{
    struct ready_number needed, most;
    int64_t limit = read_number(account, tier_of(account, mirror), "limits.max_consumers");
    int64_t moving = count_moving(ctx, mirror);
    int64_t total = wide_add(moving, mirror->consumers > 0 ? mirror->consumers : 0);
    if (limit > 0 && moving > 0 && total > limit) {
        ctx->item_account = account->key;
        ITEM(ctx, READY_WARN, name, mirror->name, " would have ", ready_print(&needed, total),
             " consumers after a failover, and max_consumers allows ", ready_print(&most, limit),
             " for each stream");
    }
}

/* A limit that was lowered spares the existing consumers, but not those that a failover creates. */
static void judge_ack_pending(struct ready_ctx *ctx, const struct ready_account *account,
                              const char *name, const struct ready_stream *mirror)
{
    struct ready_number wanted, most;
    struct consumer_set set;
    int64_t limit = read_number(account, tier_of(account, mirror), "limits.max_ack_pending");
    const struct ready_stream *origin = limit > 0 ? ready_failed_over_by(ctx, mirror) : NULL;
    if (origin == NULL) {
        return;
    }
    ready_fit_consumers(ctx, origin, mirror, ready_keeps_name(ctx, origin, mirror), &set);
    int64_t lowered = consumer_limit(&set.target, CONSUMER_MAX_ACK_PENDING);
    for (uint32_t i = 0; i < set.count && (lowered == 0 || lowered > limit); i++) {
        int64_t own = wide_signed(json_u64(json_span_text(set.rows[i].config), "max_ack_pending"));
        if (own > limit) {
            ctx->item_account = account->key;
            ITEM(ctx, READY_WARN, name, "the consumer ", set.rows[i].name, " of ", origin->name,
                 " has max_ack_pending ", ready_print(&wanted, own), ", and the account allows ",
                 ready_print(&most, limit), ", so a failover cannot create it");
            break;
        }
    }
    consumer_set_end(&set);
}

/* What the recipe `sources` adds to a tier: one more stream like each mirror. */
struct second_streams {
    int64_t count;
    struct reservations reservations; /* of the existing streams too */
    bool reserves_disk;
    bool is_advised; /* a mirror in memory cannot be restored */
};

static void judge_second_streams(struct ready_ctx *ctx, const struct ready_account *account,
                                 const char *name, size_t tier, const struct second_streams *need)
{
    struct ready_number needed, most;
    enum ready_result result = need->is_advised ? READY_WARN : READY_GO;
    int64_t limit = read_number(account, tier, "limits.max_streams");
    int64_t total = wide_add(read_number(account, tier, "streams"), need->count);
    if (limit > 0 && total > limit) {
        ctx->item_account = account->key;
        ITEM(ctx, result, name, "--recipe sources would need ", ready_print(&needed, total),
             " streams, and max_streams allows ", ready_print(&most, limit));
    }
    limit = read_number(account, tier, "limits.max_storage");
    const struct account_tier limits =
        account_tier_of(json_span_text(account->info), (int64_t)tier);
    total = account_tier_reserved(&limits, &need->reservations, false);
    if (limit > 0 && need->reserves_disk && total > limit) {
        ctx->item_account = account->key;
        ITEM(ctx, result, name, "--recipe sources would reserve ",
             ready_print_bytes(&needed, total), ", and max_storage allows ",
             ready_print_bytes(&most, limit));
    }
}

void ready_judge_account_counts(struct ready_ctx *ctx, const struct ready_account *account,
                                const char *name)
{
    struct second_streams needs[TIERS] = {0};
    for (uint32_t i = 0; i < ctx->facts->stream_count; i++) {
        const struct ready_stream *stream = &ctx->facts->streams[i];
        if (!text_equal(stream->account, account->key)) {
            continue;
        }
        struct second_streams *need = &needs[tier_of(account, stream)];
        bool is_in_memory = text_equal(stream->storage, "memory");
        reservations_add(&need->reservations, stream->replicas, is_in_memory, stream->limits.bytes);
        if (!ready_is_mirror(ctx, stream)) {
            continue;
        }
        judge_consumers(ctx, account, name, stream);
        judge_ack_pending(ctx, account, name, stream);
        need->count++;
        need->is_advised |= is_in_memory && ready_is_before(ctx, 2, 12);
        need->reserves_disk |= !is_in_memory && stream->limits.bytes > 0;
        reservations_add(&need->reservations, stream->replicas, is_in_memory, stream->limits.bytes);
    }
    for (size_t tier = 0; tier < TIERS; tier++) {
        if (needs[tier].count > 0) {
            judge_second_streams(ctx, account, name, tier, &needs[tier]);
        }
    }
}

/* Which servers a mirror is on is not known here, so each is assumed to get every consumer. */
void ready_judge_ha_assets(struct ready_ctx *ctx, const struct ready_server *server)
{
    struct ready_number present, added, most;
    int64_t count = 0;
    for (uint32_t i = 0; i < ctx->facts->stream_count && server->ha_assets_limit > 0; i++) {
        const struct ready_stream *mirror = &ctx->facts->streams[i];
        count += mirror->replicas > 1 ? count_moving(ctx, mirror) : 0;
    }
    /* The limit does not count the meta group. */
    if (count > 0 && wide_add(server->ha_assets, count - 1) > server->ha_assets_limit) {
        ITEM(ctx, READY_WARN, server->name, "has ", ready_print(&present, server->ha_assets - 1),
             " replicated streams and consumers; a failover adds up to ",
             ready_print(&added, count), ", and max_ha_assets allows ",
             ready_print(&most, server->ha_assets_limit));
    }
}

static void judge_windows(struct ready_ctx *ctx, const struct ready_values *server,
                          int64_t limit_ns)
{
    static const char fix[] =
        "raise limits.duplicate_window of the standby's servers, or shorten the stream's window";
    char name[READY_NAME_BYTES], wanted[DURATION_TEXT_BYTES], most[DURATION_TEXT_BYTES];
    for (uint32_t i = 0; i < ctx->facts->stream_count; i++) {
        const struct ready_stream *origin = ready_failed_over_by(ctx, &ctx->facts->streams[i]);
        int64_t window_ns =
            origin != NULL
                ? wide_signed(json_u64(ready_stream_config(ctx->facts, origin), "duplicate_window"))
                : 0;
        if (origin == NULL || window_ns <= limit_ns) {
            continue;
        }
        (void)duration_print_exact(wanted, window_ns);
        (void)duration_print_exact(most, limit_ns);
        ctx->cause = (struct ready_cause){
            .consequence = "If {primary} fails, the servers of {standby} will refuse {streams}.",
            .fix = fix};
        ITEM(ctx, READY_STOP, ready_name_item(ctx, name, origin->account, origin->name),
             "has the duplicate_window ", wanted, ", and ", server->server, " allows ", most);
        ready_add_remedy_once(ctx, fix);
    }
}

void ready_judge_duplicate_windows(struct ready_ctx *ctx)
{
    const struct ready_values *strictest = NULL;
    int64_t least_ns = INT64_MAX;
    for (uint32_t i = 0; i < ctx->facts->settings.value_count; i++) {
        const struct ready_values *row = &ctx->facts->settings.values[i];
        int64_t limit_ns = row->source == SETTINGS_OF_VARZ && text_equal(row->region, ctx->standby)
                               ? wide_signed(json_u64(
                                     ready_value(row, "jetstream.limits.max_duplicate_window"), ""))
                               : 0;
        if (limit_ns > 0 && limit_ns < least_ns) {
            least_ns = limit_ns;
            strictest = row;
        }
    }
    if (strictest != NULL) {
        judge_windows(ctx, strictest, least_ns);
    }
}
