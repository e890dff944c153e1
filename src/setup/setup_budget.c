/*
 * setup_budget.c - sum up what farshore has made, and hold each new mirror against the budget.
 *
 * Rules: a stream counts with its max_bytes or what it stores, whichever is more. A mirror counts if it is
 *        marked or has the name that `farshore setup` gives, also after its origin was deleted.
 * Facts: an account's max_consumers applies to each stream separately, and the servers do not count a mirror's
 *        consumer (2.10.27 to 2.15.3), so no mirror takes anything from that limit.
 * See:   setup_budget.h; tests/unit/setup/test_setup.c
 */
#include "setup_budget.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/account_tier.h"
#include "farshore/core/formats/auto_mark.h"
#include "farshore/core/util/wide.h"
#include "farshore/setup/setup_mirror.h"

#define TIERS 5
#define LIMIT_NAME_BYTES 192
#define RAISE "raise that limit or copies.auto_mirror_share"

/* The first two are indexes as `is_in_memory` is. */
enum resource {
    RESOURCE_FILE,
    RESOURCE_MEMORY,
    RESOURCE_STREAMS,
    RESOURCES,
};

/* A limit of an account, of a region's servers together, or of one server. */
struct limit {
    struct budget budget;
    struct reservations reservations; /* of an account, which the limit bounds too */
    enum resource resource;
    const struct setup_account *account;
    struct account_tier account_tier;
    int64_t tier; /* its replicas; 0: the account has no tiers */
    const char *region, *server;
};

struct setup_budget {
    const struct setup_room *room;
    int64_t share;
    size_t count;
    struct limit limits[];
};

/* ---- sums ---- */

/* How often the stream's bytes count against the limit, or the stream itself; 0 if they do not. */
static int64_t weight_of(const struct limit *limit, const struct setup_claim *claim)
{
    int64_t replicas = wide_clamp(claim->replicas, 1, TIERS);
    bool applies = limit->account != NULL ? limit->account == claim->account &&
                                                (limit->tier == 0 || limit->tier == replicas)
                                          : text_equal(limit->region, claim->region);
    if (!applies || limit->resource == RESOURCE_STREAMS) {
        return applies ? 1 : 0;
    }
    if (claim->is_in_memory != (limit->resource == RESOURCE_MEMORY)) {
        return 0;
    }
    return limit->tier > 0 || limit->server != NULL ? 1 : replicas;
}

static int64_t demand_of(const struct limit *limit, const struct setup_claim *claim)
{
    int64_t bytes = wide_later(wide_later(claim->bytes, claim->max_bytes), 1);
    return wide_scale(limit->resource == RESOURCE_STREAMS ? 1 : bytes, weight_of(limit, claim), 1);
}

static void add_to(int64_t *sum, int64_t amount, int64_t times)
{
    *sum = wide_add(*sum, wide_scale(amount, times, 1));
}

static void reserve(struct limit *limit, const struct setup_claim *claim)
{
    if (limit->account == claim->account) {
        reservations_add(&limit->reservations, claim->replicas, claim->is_in_memory,
                         claim->max_bytes);
    }
}

static bool is_made_by_farshore(const struct setup_facts *facts, const struct ready_stream *stream)
{
    size_t length = stream->origin != NULL ? strlen(stream->origin) : 0;
    return setup_is_own(stream->name) || auto_mark_is_set(json_span_text(stream->config)) ||
           (length > 0 && strncmp(stream->name, stream->origin, length) == 0 &&
            strcmp(stream->name + length, facts->far != NULL ? "" : MIRROR_SUFFIX) == 0);
}

/* What an existing stream stores is in `used` already. */
static void count_stream(struct setup_budget *budget, const struct setup_facts *facts,
                         const struct setup_account *account, const struct ready_stream *stream)
{
    const struct setup_claim claim = setup_claim_of_stream(account, stream);
    bool is_own = is_made_by_farshore(facts, stream);
    for (struct limit *limit = budget->limits; limit < budget->limits + budget->count; limit++) {
        add_to(&limit->budget.own, demand_of(limit, &claim), is_own ? 1 : 0);
        if (limit->account != NULL && limit->resource != RESOURCE_STREAMS) {
            int64_t weight = weight_of(limit, &claim);
            reserve(limit, &claim);
            add_to(&limit->budget.used, claim.fills_up ? claim.max_bytes - claim.bytes : 0, weight);
        }
    }
}

static void add_limit(struct setup_budget *budget, const struct limit *limit)
{
    if (limit->budget.limit >= 0) {
        budget->limits[budget->count++] = *limit;
    }
}

static void add_tier(struct setup_budget *budget, const struct setup_account *account,
                     int64_t replicas)
{
    const struct account_tier tier = account_tier_of(json_span_text(account->info), replicas);
    struct limit limit = {
        .account = account, .account_tier = tier, .tier = tier.is_tiered ? replicas : 0};
    limit.resource = RESOURCE_STREAMS;
    limit.budget = (struct budget){.limit = tier.max_streams > 0 ? tier.max_streams : -1,
                                   .used = tier.streams};
    add_limit(budget, &limit);
    for (enum resource kind = RESOURCE_FILE; kind <= RESOURCE_MEMORY; kind++) {
        int64_t most = tier.limit_bytes[kind];
        limit.resource = kind;
        limit.budget = (struct budget){
            .limit = most,
            .used = most - wide_count(tier.free_bytes[kind]) / replicas,
            .own = kind == RESOURCE_FILE && replicas == 1 ? account->snapshot_bytes : 0};
        add_limit(budget, &limit);
    }
}

static void add_region(struct setup_budget *budget, const struct setup_facts *facts,
                       const char *region)
{
    for (enum resource kind = RESOURCE_FILE; kind <= RESOURCE_MEMORY; kind++) {
        struct limit limit = {.resource = kind, .region = region};
        for (size_t i = 0; i < facts->store_count; i++) {
            const struct setup_store *store = &facts->stores[i];
            if (text_equal(store->region, region) && store->free_bytes[kind] >= 0) {
                add_to(&limit.budget.limit, store->limit_bytes[kind], 1);
                add_to(&limit.budget.used, store->limit_bytes[kind] - store->free_bytes[kind], 1);
            }
        }
        limit.budget.limit = limit.budget.limit > 0 ? limit.budget.limit : -1;
        add_limit(budget, &limit);
    }
}

struct setup_budget *setup_budget_open(const struct setup_facts *facts,
                                       const struct setup_room *room, int64_t share)
{
    const char *const regions[] = {facts->primary, facts->standby};
    size_t most = (facts->account_count * TIERS + ARRAY_COUNT(regions)) * RESOURCES;
    struct setup_budget *budget = calloc(1, sizeof(*budget) + most * sizeof(struct limit));
    if (budget == NULL) {
        return NULL;
    }
    budget->room = room;
    budget->share = share;
    for (size_t i = 0; i < facts->account_count; i++) {
        for (int64_t tier = 1; tier <= (facts->accounts[i].is_tiered ? TIERS : 1); tier++) {
            add_tier(budget, &facts->accounts[i], tier);
        }
    }
    for (size_t i = 0; i < ARRAY_COUNT(regions); i++) {
        add_region(budget, facts, regions[i]);
    }
    for (size_t i = 0; i < facts->account_count; i++) {
        for (size_t k = 0; k < facts->accounts[i].stream_count; k++) {
            count_stream(budget, facts, &facts->accounts[i], &facts->accounts[i].streams[k]);
        }
    }
    return budget;
}

void setup_budget_take(struct setup_budget *budget, const struct setup_claim *claim)
{
    for (struct limit *limit = budget->limits; limit < budget->limits + budget->count; limit++) {
        bool stores_less =
            limit->account != NULL && limit->resource != RESOURCE_STREAMS && !claim->fills_up;
        int64_t demand = demand_of(limit, claim), weight = weight_of(limit, claim);
        add_to(&limit->budget.own, demand, 1);
        add_to(&limit->budget.used, stores_less ? claim->bytes : demand, stores_less ? weight : 1);
        reserve(limit, claim);
    }
}

/* ---- decisions ---- */

/* Reservations are only in the way of a stream that makes one. */
static struct budget budget_for(const struct limit *limit, const struct setup_claim *claim)
{
    struct budget budget = limit->budget;
    if (claim->max_bytes > 0 && limit->account != NULL && limit->resource != RESOURCE_STREAMS) {
        int64_t reserved = account_tier_reserved(&limit->account_tier, &limit->reservations,
                                                 limit->resource == RESOURCE_MEMORY);
        budget.used = wide_later(budget.used, reserved);
    }
    return budget;
}

struct numbers {
    char limit[LIMIT_NAME_BYTES]; /* "the 24 streams of account APP" */
    char amount[NUMBER_TEXT_BYTES];
};

static struct numbers describe(const struct limit *limit, int64_t amount)
{
    static const char *const resources[] = {[RESOURCE_FILE] = "of file storage",
                                            [RESOURCE_MEMORY] = "of memory",
                                            [RESOURCE_STREAMS] = "streams"};
    struct numbers out;
    char most[NUMBER_TEXT_BYTES], tier[32] = "";
    size_t (*print)(char *, int64_t) =
        limit->resource == RESOURCE_STREAMS ? number_print_grouped : number_print_bytes;
    (void)print(most, limit->budget.limit);
    (void)print(out.amount, amount);
    if (limit->tier > 0) {
        (void)snprintf(tier, sizeof(tier), "tier R%c of ", (char)('0' + limit->tier));
    }
    (void)snprintf(out.limit, sizeof(out.limit), "the %.24s %s of %s%s %.80s", most,
                   resources[limit->resource], tier,
                   limit->account != NULL  ? "account"
                   : limit->server != NULL ? "server"
                                           : "the servers in",
                   limit->account != NULL  ? limit->account->name
                   : limit->server != NULL ? limit->server
                                           : limit->region);
    return out;
}

static bool is_within(const struct limit *limit, const struct setup_claim *claim, int64_t share,
                      char why[ERR_TEXT_BYTES])
{
    const struct budget budget = budget_for(limit, claim);
    int64_t demand = demand_of(limit, claim), own = wide_add(budget.own, demand);
    if (demand <= budget_left(&budget, share)) {
        return true;
    }
    if (own > budget_allowance(&budget, share)) {
        const struct numbers text = describe(limit, own);
        (void)snprintf(why, ERR_TEXT_BYTES,
                       "farshore would use %s of %s, and its budget is %" PRId64 "%%; " RAISE,
                       text.amount, text.limit, share);
    } else {
        const struct numbers text = describe(limit, wide_add(budget.used, demand));
        (void)snprintf(why, ERR_TEXT_BYTES,
                       "%s of %s would be in use, and the budget keeps more free for the "
                       "applications; " RAISE,
                       text.amount, text.limit);
    }
    return false;
}

/* A region may have space in sum while the server that would get a replica has none. */
static struct limit fullest_server(const struct setup_budget *budget,
                                   const struct setup_claim *claim)
{
    struct limit limit = {.resource = claim->is_in_memory ? RESOURCE_MEMORY : RESOURCE_FILE,
                          .region = claim->region};
    limit.budget = setup_room_fullest_server(budget->room, claim, &limit.server);
    return limit;
}

bool setup_budget_allows(const struct setup_budget *budget, const struct setup_claim *claim,
                         char why[ERR_TEXT_BYTES])
{
    if (claim->account->info == NULL) {
        (void)snprintf(why, ERR_TEXT_BYTES,
                       "the limits of account %.100s are unknown; its login in nats.operator.app "
                       "must get a response to $JS.API.INFO",
                       claim->account->name);
        return false;
    }
    for (size_t i = 0; i < budget->count; i++) {
        if (!is_within(&budget->limits[i], claim, budget->share, why)) {
            return false;
        }
    }
    const struct limit server = fullest_server(budget, claim);
    return is_within(&server, claim, budget->share, why);
}

static int64_t bytes_left_in(const struct limit *limit, const struct setup_claim *claim,
                             int64_t share)
{
    const struct budget budget = budget_for(limit, claim);
    int64_t weight = limit->resource != RESOURCE_STREAMS ? weight_of(limit, claim) : 0;
    return weight > 0 ? budget_left(&budget, share) / weight : INT64_MAX;
}

int64_t setup_budget_bytes_left(const struct setup_budget *budget, const struct setup_claim *claim)
{
    const struct limit server = fullest_server(budget, claim);
    int64_t left = bytes_left_in(&server, claim, budget->share);
    for (size_t i = 0; i < budget->count; i++) {
        left = wide_least(left, bytes_left_in(&budget->limits[i], claim, budget->share));
    }
    return left;
}

void setup_budget_find_excess(const struct setup_budget *budget, const struct config_list *patterns,
                              char why[ERR_TEXT_BYTES])
{
    why[0] = '\0';
    for (size_t i = 0; i < budget->count && why[0] == '\0'; i++) {
        const struct limit *limit = &budget->limits[i];
        if (limit->budget.own > budget_allowance(&limit->budget, budget->share) &&
            (limit->account == NULL || setup_is_concerned(patterns, limit->account))) {
            const struct numbers text = describe(limit, limit->budget.own);
            (void)snprintf(why, ERR_TEXT_BYTES,
                           "farshore uses %s of %s, and its budget is %" PRId64 "%%; " RAISE,
                           text.amount, text.limit, budget->share);
        }
    }
}
