/*
 * eraser_limits.c - find the limits that are near, and choose what the mirrors lose for them.
 *
 * How:   a mirror counts against its account's storage, that of its servers, and its own max_bytes and
 *        max_msgs. One that is nearly full wants enough back to be a twentieth below its threshold.
 * Rules: a failover copies each mirror once more, with its removed messages. An account and a server count
 *        that copy as stored, so that removed messages never take the failover's space.
 * Facts: an account's usage is a sum of the servers' reports, which are up to 1.5 s old.
 * See:   eraser_impl.h; removal_log.h
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "eraser_impl.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/hash.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/account_tier.h"
#include "farshore/core/formats/jsz.h"
#include "farshore/core/formats/server_space.h"
#include "farshore/core/util/json_lines.h"
#include "farshore/core/util/wide.h"

#define NEAR_PCT 60 /* from here on, turns are frequent */
#define SHARED_FULL_PCT 90
#define OWN_FULL_PCT 75
#define MARGIN_PCT 5
#define USAGE_AGE_NS (3 * NS_PER_S)
#define REPLY_NS (2 * NS_PER_S)

struct limit {
    struct limit *next;
    uint64_t key;
    int64_t wanted;
    char text[ERR_TEXT_BYTES];
};

struct limits {
    struct eraser *eraser;
    struct limit *first;
    struct api_reply servers, account;
    const char *account_key; /* of that reply */
    int64_t removed_bytes;   /* in all replicas of that account's mirrors */
};

struct usage {
    const char *kind, *name, *unit; /* "account", "SHOP", "storage" */
    int64_t tier;
    int64_t used, most; /* without a limit, most is not positive */
    int64_t each;
    bool is_shared; /* used and each include the failover's copy */
};

/* Count the source against a limit that is nearly full. NULL if it is not. */
static struct limit *add_limit(struct limits *limits, struct removal_source *source,
                               const struct usage *usage)
{
    int64_t pct = wide_scale(usage->used, 100, usage->most);
    int64_t full_pct = usage->is_shared ? SHARED_FULL_PCT : OWN_FULL_PCT;
    limits->eraser->is_near = limits->eraser->is_near || (usage->is_shared && pct >= NEAR_PCT);
    if (pct < full_pct || source->limit_count == REMOVAL_LIMITS_MOST) {
        return NULL;
    }
    uint64_t key =
        hash_text(hash_text(hash_text(HASH_SEED, usage->kind), usage->name), usage->unit);
    key = hash_u64(key, (uint64_t)usage->tier);
    struct limit *limit = limits->first;
    while (limit != NULL && limit->key != key) {
        limit = limit->next;
    }
    if (limit == NULL && (limit = calloc(1, sizeof(*limit))) != NULL) {
        *limit = (struct limit){.next = limits->first,
                                .key = key,
                                .wanted = usage->used -
                                          wide_scale(usage->most, full_pct - MARGIN_PCT, 100)};
        (void)snprintf(limit->text, sizeof(limit->text), "%s %.255s has reached %d%% of its %s%s",
                       usage->kind, usage->name, (int)wide_least(pct, 100), usage->unit,
                       usage->is_shared ? ", counting the copies that a failover makes" : "");
        limits->first = limit;
    }
    if (limit != NULL) {
        source->limits[source->limit_count++] = (struct removal_limit){&limit->wanted, usage->each};
    }
    return limit;
}

static const char *unit_of(const struct stream_config *config)
{
    return config->is_in_memory ? "memory limit" : "storage limit";
}

static void add_account(struct limits *limits, struct removal_source *source,
                        const struct watched *row, const struct stream_config *config)
{
    if (!text_equal(limits->account_key, row->mirror.account_key) ||
        strategy_is_across_domains(api_strategy(limits->eraser->turn->api))) {
        const struct api_request request = {
            .region = row->mirror.region, .subject = JS_ACCOUNT_INFO, .wait_ns = REPLY_NS};
        limits->account_key = row->mirror.account_key;
        (void)api_read(api_in_account(limits->eraser->turn->api, limits->account_key), &request,
                       &limits->account, NULL);
    }
    const struct account_tier tier =
        account_tier_of(json_span_buf(&limits->account.body), wide_signed(config->num_replicas));
    int64_t most =
        wide_scale(tier.limit_bytes[config->is_in_memory], tier.is_tiered ? tier.replicas : 1, 1);
    int64_t used = wide_minus(most, tier.free_bytes[config->is_in_memory]);
    /* The mirrors hold all that was removed, and at most half of the rest. */
    int64_t copies = used / 2 + wide_least(limits->removed_bytes, used) / 2;
    const struct usage usage = {.kind = "account",
                                .name = row->mirror.account,
                                .unit = unit_of(config),
                                .tier = tier.is_tiered ? tier.replicas : 0,
                                .used = wide_add(used, copies),
                                .is_shared = true,
                                .most = most,
                                .each = wide_scale(row->average_bytes, 2 * tier.replicas, 1)};
    struct limit *limit = add_limit(limits, source, &usage);
    if (limit != NULL && clock_mono_ns() - row->freed_ns < USAGE_AGE_NS) {
        limit->wanted =
            wide_minus(limit->wanted, wide_scale(row->freed_bytes, 2 * tier.replicas, 1));
    }
}

static void add_server(struct limits *limits, struct removal_source *source,
                       const struct watched *row, const struct stream_config *config,
                       struct json_span server)
{
    char name[JSZ_NAME_BYTES] = "";
    (void)json_get_text(server, "", name, sizeof(name));
    for (struct json_lines lines = json_lines(json_span_buf(&limits->servers.body));
         json_lines_next(&lines);) {
        if (json_is_text(lines.item, "server.name", name)) {
            const struct server_space space =
                server_space_read(json_get(lines.item, "data"), config->is_in_memory);
            const struct usage usage = {.kind = "server",
                                        .name = name,
                                        .unit = unit_of(config),
                                        .used = wide_scale(space.used_bytes, 2, 1),
                                        .most = space.limit_bytes,
                                        .each = wide_scale(row->average_bytes, 2, 1),
                                        .is_shared = true};
            (void)add_limit(limits, source, &usage);
            return;
        }
    }
}

/* A full mirror with `discard: new` stalls. Any other drops its first messages, which does harm only
 * once those are no longer removed ones. */
static void add_own_limits(struct limits *limits, struct removal_source *source,
                           const struct watched *row, const struct stream_info *info)
{
    int64_t spare = info->config.discards_new ? 0 : row->prefix_count;
    struct usage usage = {.kind = "mirror", .name = row->mirror.name, .tier = (int64_t)row->hash};
    usage.unit = "max_bytes";
    usage.used =
        wide_minus(wide_signed(info->state.bytes), wide_scale(spare, row->average_bytes, 1));
    usage.most = wide_signed(info->config.max_bytes);
    usage.each = row->average_bytes;
    (void)add_limit(limits, source, &usage);
    usage.unit = "max_msgs";
    usage.used = wide_minus(wide_signed(info->state.messages), spare);
    usage.most = wide_signed(info->config.max_msgs);
    usage.each = 1;
    (void)add_limit(limits, source, &usage);
}

static void add_limits(struct limits *limits, struct removal_source *source,
                       const struct watched *row)
{
    const struct stream_info info = stream_info_of(json_span_text(row->info));
    add_account(limits, source, row, &info.config);
    add_own_limits(limits, source, row, &info);
    add_server(limits, source, row, &info.config, info.cluster.leader);
    for (struct stream_peers peer = stream_peers_of(info.cluster.replicas);
         stream_peers_next(&peer);) {
        add_server(limits, source, row, &info.config, peer.name);
    }
}

static int compare_accounts(const void *a, const void *b)
{
    const struct watched *const *left = a, *const *right = b;
    return strcmp((*left)->mirror.account_key, (*right)->mirror.account_key);
}

/* Of the first row's account. The rows are sorted by account. */
static int64_t sum_removed_bytes(struct watched **rows, size_t count)
{
    int64_t sum = 0;
    for (size_t i = 0;
         i < count && compare_accounts((const void *)rows, (const void *)&rows[i]) == 0; i++) {
        uint64_t replicas = stream_info_of(json_span_text(rows[i]->info)).config.num_replicas;
        int64_t bytes = wide_scale(rows[i]->removed_count, rows[i]->average_bytes, 1);
        sum = wide_add(sum, wide_scale(bytes, wide_signed(replicas), 1));
    }
    return sum;
}

static void choose(struct limits *limits, struct watched **rows, struct removal_source *sources,
                   size_t count)
{
    const struct eraser_turn *turn = limits->eraser->turn;
    const struct api_request request = {.region = rows[0]->mirror.region,
                                        .is_system = true,
                                        .subject = SYS_PING_JSZ,
                                        .wait_ns = REPLY_NS,
                                        .is_gathered = true,
                                        .reply_count = turn->server_count};
    if (turn->server_count > 0) {
        (void)api_read(turn->api, &request, &limits->servers, NULL);
    }
    limits->eraser->is_near = false;
    qsort((void *)rows, count, sizeof(struct watched *), compare_accounts);
    for (size_t i = 0; i < count && !atomic_load(turn->is_paused); i++) {
        if (!text_equal(limits->account_key, rows[i]->mirror.account_key)) {
            limits->removed_bytes = sum_removed_bytes(rows + i, count - i);
        }
        add_limits(limits, &sources[i], rows[i]);
    }
    for (size_t i = 0; i < count; i++) {
        sources[i].log = &rows[i]->log;
    }
    (void)removal_choose(sources, count, clock_wall_ns() - turn->keep_ns);
    for (size_t i = 0; i < count; i++) {
        const struct limit *cause = limits->first;
        while (cause != NULL && &cause->wanted != sources[i].cause) {
            cause = cause->next;
        }
        rows[i]->quota = sources[i].quota;
        text_copy(rows[i]->cause, sizeof(rows[i]->cause), cause != NULL ? cause->text : "");
    }
}

void eraser_choose(struct eraser *eraser, struct watched **rows, size_t count)
{
    struct limits limits = {.eraser = eraser};
    AUTO_FREE struct removal_source *sources = count > 0 ? calloc(count, sizeof(*sources)) : NULL;
    if (sources != NULL) {
        choose(&limits, rows, sources, count);
    }
    while (limits.first != NULL) {
        AUTO_FREE struct limit *limit = limits.first;
        limits.first = limit->next;
    }
    api_reply_end(&limits.servers);
    api_reply_end(&limits.account);
}
