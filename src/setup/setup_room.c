/*
 * setup_room.c - book planned streams against the limits of their accounts and servers.
 *
 * Facts: an account limits two sums separately: the bytes that are stored, and the max_bytes of its
 *        streams. A tier counts one replica, an account without tiers all of them. A server has its
 *        limit less the larger of the two sums free, and the emptiest servers get a new stream.
 * See:   setup_room.h; nats-server jetstream.go checkBytesLimits, jetstream_cluster.go selectPeerGroup
 */
#include "setup_room.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/account_tier.h"
#include "farshore/core/formats/placement.h"
#include "farshore/core/formats/tail_mirror.h"
#include "farshore/core/util/wide.h"

#define TIERS ACCOUNT_TIERS
#define UNLIMITED INT64_MAX
#define OWNER_BYTES 128

static const char *const kinds[] = {"file storage", "memory"};

/* A tier, or an account without tiers. The arrays are for disk and memory. */
struct pool {
    struct account_tier tier;
    struct reservations reservations;
    int64_t plain_reserved[2]; /* for one replica of each stream */
    int64_t taken[2], kept[2]; /* on top of what is stored now */
    int64_t most_replicas;
};

struct server_share {
    int64_t taken[2], kept[2];
};

struct setup_room {
    const struct setup_facts *facts;
    struct server_share *shares; /* one for each server of the facts, after the pools */
    struct pool pools[];         /* TIERS for each account */
};

struct size_text {
    char text[NUMBER_TEXT_BYTES];
};

static const char *print_size(struct size_text *size, int64_t bytes)
{
    number_print_bytes(size->text, wide_count(bytes));
    return size->text;
}

/* ---- accounts ---- */

static size_t pool_index(const struct setup_room *room, const struct setup_claim *claim)
{
    size_t first = (size_t)(claim->account - room->facts->accounts) * TIERS;
    int64_t tier = room->pools[first].tier.is_tiered ? wide_clamp(claim->replicas, 1, TIERS) : 1;
    return first + (size_t)tier - 1;
}

static int64_t weight_in(const struct pool *pool, const struct setup_claim *claim)
{
    return pool->tier.is_tiered ? 1 : wide_later(claim->replicas, 1);
}

static int64_t unreserved(const struct pool *pool, bool is_in_memory)
{
    int64_t limit = pool->tier.limit_bytes[is_in_memory];
    return limit < 0
               ? UNLIMITED
               : limit - account_tier_reserved(&pool->tier, &pool->reservations, is_in_memory);
}

static int64_t unused(const struct setup_room *room, size_t index, bool is_in_memory)
{
    const struct pool *pool = &room->pools[index];
    int64_t replicas = (int64_t)(index % TIERS) + 1;
    return pool->tier.limit_bytes[is_in_memory] < 0
               ? UNLIMITED
               : wide_count(pool->tier.free_bytes[is_in_memory]) / replicas -
                     pool->taken[is_in_memory];
}

static const char *name_pool(const struct setup_room *room, size_t index, char out[OWNER_BYTES])
{
    const char *account = room->facts->accounts[index / TIERS].name;
    if (room->pools[index].tier.is_tiered) {
        (void)snprintf(out, OWNER_BYTES, "tier R%zu of account %.80s", index % TIERS + 1, account);
    } else {
        (void)snprintf(out, OWNER_BYTES, "account %.80s", account);
    }
    return out;
}

static void add_to(int64_t *sum, int64_t bytes, int64_t times)
{
    *sum = wide_add(*sum, wide_scale(bytes, times, 1));
}

static struct pool *reserve(struct setup_room *room, const struct setup_claim *claim)
{
    struct pool *pool = &room->pools[pool_index(room, claim)];
    reservations_add(&pool->reservations, claim->replicas, claim->is_in_memory, claim->max_bytes);
    add_to(&pool->plain_reserved[claim->is_in_memory], claim->max_bytes, 1);
    pool->most_replicas = wide_later(pool->most_replicas, claim->replicas);
    return pool;
}

struct setup_claim setup_claim_of_stream(const struct setup_account *account,
                                         const struct ready_stream *stream)
{
    return (struct setup_claim){.account = account,
                                .region = stream->region,
                                .replicas = stream->replicas,
                                .is_in_memory = text_equal(stream->storage, "memory"),
                                .bytes = wide_count(stream->bytes),
                                .max_bytes = wide_count(stream->limits.bytes),
                                .fills_up = tail_mirror_origin(stream->name) != NULL};
}

static void open_account(struct setup_room *room, const struct setup_account *account)
{
    struct pool *pools = &room->pools[(size_t)(account - room->facts->accounts) * TIERS];
    for (int64_t i = 0; i < TIERS; i++) {
        pools[i].tier = account_tier_of(json_span_text(account->info), i + 1);
    }
    for (size_t i = 0; i < account->stream_count; i++) {
        const struct setup_claim claim = setup_claim_of_stream(account, &account->streams[i]);
        struct pool *pool = reserve(room, &claim);
        if (claim.fills_up) {
            add_to(&pool->taken[0], claim.max_bytes - claim.bytes, 1);
        }
    }
}

static size_t room_bytes(const struct setup_facts *facts)
{
    return sizeof(struct setup_room) + facts->account_count * TIERS * sizeof(struct pool) +
           facts->store_count * sizeof(struct server_share);
}

struct setup_room *setup_room_open(const struct setup_facts *facts)
{
    size_t pools = facts->account_count * TIERS;
    struct setup_room *room = calloc(1, room_bytes(facts));
    if (room != NULL) {
        room->facts = facts;
        room->shares = (void *)&room->pools[pools];
        for (size_t i = 0; i < facts->account_count; i++) {
            open_account(room, &facts->accounts[i]);
        }
    }
    return room;
}

static bool fits_account(const struct setup_room *room, const struct setup_claim *claim, char *why)
{
    size_t index = pool_index(room, claim);
    const struct pool *pool = &room->pools[index];
    const struct account_tier *tier = &pool->tier;
    bool kind = claim->is_in_memory;
    int64_t reserves = wide_scale(claim->max_bytes, weight_in(pool, claim), 1);
    int64_t stores = claim->spares_failover && claim->fills_up
                         ? reserves
                         : wide_scale(wide_later(claim->bytes, 1), weight_in(pool, claim), 1);
    int64_t kept = claim->spares_failover ? pool->kept[kind] : 0;
    int64_t left = wide_add(unused(room, index, kind), -kept);
    struct size_text need, have;
    char owner[OWNER_BYTES];
    name_pool(room, index, owner);
    if (tier->is_missing) {
        (void)snprintf(why, ERR_TEXT_BYTES, "%s does not exist; add that tier", owner);
    } else if (tier->max_streams > 0 && tier->streams >= tier->max_streams) {
        (void)snprintf(why, ERR_TEXT_BYTES,
                       "%s allows %" PRId64 " streams, and all are taken; raise its max_streams",
                       owner, tier->max_streams);
    } else if (tier->needs_max_bytes && claim->max_bytes == 0) {
        (void)snprintf(why, ERR_TEXT_BYTES, "%s requires max_bytes; give the origin that limit",
                       owner);
    } else if (tier->max_stream_bytes[kind] > 0 &&
               claim->max_bytes > tier->max_stream_bytes[kind]) {
        (void)snprintf(why, ERR_TEXT_BYTES,
                       "it needs a max_bytes of %s, and %s allows a stream %s; raise that limit",
                       print_size(&need, claim->max_bytes), owner,
                       print_size(&have, tier->max_stream_bytes[kind]));
    } else if (wide_later(reserves, 1) > unreserved(pool, kind)) {
        (void)snprintf(why, ERR_TEXT_BYTES,
                       "it reserves %s of %s, and %s has %s unreserved; raise that limit, or lower "
                       "the max_bytes of its streams",
                       print_size(&need, reserves), kinds[kind], owner,
                       print_size(&have, unreserved(pool, kind)));
    } else if (stores > left) {
        (void)snprintf(why, ERR_TEXT_BYTES,
                       "it needs %s of %s, and %s has %s free%s; raise that limit",
                       print_size(&need, stores), kinds[kind], owner, print_size(&have, left),
                       kept > 0 ? " beside what a failover needs" : "");
    } else {
        return true;
    }
    return false;
}

int64_t setup_room_reservable(const struct setup_room *room, const struct setup_claim *claim)
{
    const struct pool *pool = &room->pools[pool_index(room, claim)];
    bool kind = claim->is_in_memory;
    int64_t left = unreserved(pool, kind) / weight_in(pool, claim);
    /* These servers multiply all reservations by the replicas of the stream that they create. */
    if (!pool->tier.is_tiered && pool->tier.limit_bytes[kind] >= 0 &&
        strverscmp(room->facts->lowest_version, "2.12.5") < 0) {
        int64_t limit = pool->tier.limit_bytes[kind] / wide_later(pool->most_replicas, 1);
        left = setup_smaller(left, limit - pool->plain_reserved[kind]);
    }
    return wide_count(left);
}

int64_t setup_room_in_account(const struct setup_room *room, const struct setup_claim *claim)
{
    size_t index = pool_index(room, claim);
    const struct pool *pool = &room->pools[index];
    bool kind = claim->is_in_memory;
    int64_t left = wide_add(unused(room, index, kind), -pool->kept[kind]) / weight_in(pool, claim);
    return setup_smaller(wide_count(left), setup_room_reservable(room, claim));
}

int64_t setup_room_weight_beside(const struct setup_room *room, const struct setup_claim *claim,
                                 const struct setup_claim *other)
{
    size_t index = pool_index(room, claim);
    return index == pool_index(room, other) && claim->is_in_memory == other->is_in_memory
               ? weight_in(&room->pools[index], other)
               : 0;
}

/* ---- servers ---- */

static int64_t left_on(const struct setup_room *room, size_t server, bool kind, bool after_kept)
{
    const struct server_share *share = &room->shares[server];
    int64_t left = room->facts->stores[server].free_bytes[kind];
    return left < 0 ? UNLIMITED
                    : wide_add(left - share->taken[kind], after_kept ? -share->kept[kind] : 0);
}

static bool can_host(const struct setup_room *room, size_t server, const struct setup_claim *claim)
{
    const struct setup_store *store = &room->facts->stores[server];
    return text_equal(store->region, claim->region) &&
           placement_matches_tags(json_span_text(store->tags), claim->tags);
}

/* The servers that would get the replicas, the emptiest first. Returns how many there are. */
static size_t choose_servers(const struct setup_room *room, const struct setup_claim *claim,
                             bool after_kept, size_t chosen[TIERS])
{
    size_t count = 0, most = (size_t)wide_clamp(claim->replicas, 1, TIERS);
    for (size_t i = 0; i < room->facts->store_count; i++) {
        if (!can_host(room, i, claim)) {
            continue;
        }
        int64_t left = left_on(room, i, claim->is_in_memory, after_kept);
        size_t at = count;
        count += count < most ? 1 : 0;
        for (; at > 0 && left > left_on(room, chosen[at - 1], claim->is_in_memory, after_kept);
             at--) {
            if (at < most) {
                chosen[at] = chosen[at - 1];
            }
        }
        if (at < most) {
            chosen[at] = i;
        }
    }
    return count;
}

/* What the fullest of those servers has free. */
static int64_t left_for(const struct setup_room *room, const struct setup_claim *claim,
                        bool after_kept, const char **server)
{
    size_t chosen[TIERS];
    size_t count = choose_servers(room, claim, after_kept, chosen);
    if (count == 0) {
        return UNLIMITED;
    }
    *server = room->facts->stores[chosen[count - 1]].name;
    return left_on(room, chosen[count - 1], claim->is_in_memory, after_kept);
}

struct budget setup_room_fullest_server(const struct setup_room *room,
                                        const struct setup_claim *claim, const char **name)
{
    size_t chosen[TIERS];
    size_t count = choose_servers(room, claim, false, chosen);
    int64_t left =
        count > 0 ? left_on(room, chosen[count - 1], claim->is_in_memory, false) : UNLIMITED;
    if (left == UNLIMITED) {
        return (struct budget){.limit = -1};
    }
    const struct setup_store *store = &room->facts->stores[chosen[count - 1]];
    int64_t limit = store->limit_bytes[claim->is_in_memory];
    *name = store->name;
    return (struct budget){.limit = limit, .used = wide_add(limit, -left)};
}

int64_t setup_room_in_region(const struct setup_room *room, const struct setup_claim *claim)
{
    int64_t left = 0;
    bool is_known = false;
    for (size_t i = 0; i < room->facts->store_count; i++) {
        if (can_host(room, i, claim)) {
            is_known = true;
            left = wide_add(left, wide_count(left_on(room, i, claim->is_in_memory, true)));
        }
    }
    return is_known ? left / wide_later(claim->replicas, 1) : UNLIMITED;
}

/* ---- both ---- */

int64_t setup_room_largest(const struct setup_room *room, const struct setup_claim *claim)
{
    const char *server = NULL;
    int64_t most = room->pools[pool_index(room, claim)].tier.max_stream_bytes[claim->is_in_memory];
    return wide_count(
        setup_smaller(most > 0 ? most : UNLIMITED, left_for(room, claim, true, &server)));
}

bool setup_room_fits(const struct setup_room *room, const struct setup_claim *claim,
                     char why[ERR_TEXT_BYTES])
{
    const char *server = NULL, *other = NULL;
    struct size_text need, have;
    int64_t bytes = wide_later(claim->bytes, claim->max_bytes);
    int64_t left = left_for(room, claim, claim->spares_failover, &server);
    if (!fits_account(room, claim, why)) {
        return false;
    }
    if (bytes > left) {
        (void)snprintf(
            why, ERR_TEXT_BYTES,
            "it needs %s of %s on each of its servers, and %.100s has %s free%s; raise "
            "the servers' %s",
            print_size(&need, bytes), kinds[claim->is_in_memory], server, print_size(&have, left),
            left < left_for(room, claim, false, &other) ? " beside what a failover needs" : "",
            claim->is_in_memory ? "max_memory_store" : "max_file_store");
    }
    return bytes <= left;
}

bool setup_room_fits_beside(const struct setup_room *room, const struct setup_claim *claim,
                            const struct setup_claim *copy, char why[ERR_TEXT_BYTES])
{
    AUTO_FREE struct setup_room *trial = malloc(room_bytes(room->facts));
    struct setup_claim sparing = *claim;
    if (trial == NULL) {
        text_copy(why, ERR_TEXT_BYTES, "out of memory");
        return false;
    }
    memcpy(trial, room, room_bytes(room->facts));
    trial->shares = (void *)&trial->pools[room->facts->account_count * TIERS];
    setup_room_keep(trial, copy);
    sparing.spares_failover = true;
    return setup_room_fits(trial, &sparing, why);
}

static void book_servers(struct setup_room *room, const struct setup_claim *claim, bool is_kept)
{
    size_t chosen[TIERS];
    for (size_t i = choose_servers(room, claim, is_kept, chosen); i-- > 0;) {
        struct server_share *share = &room->shares[chosen[i]];
        add_to(&(is_kept ? share->kept : share->taken)[claim->is_in_memory],
               wide_later(claim->bytes, claim->max_bytes), 1);
    }
}

void setup_room_take(struct setup_room *room, const struct setup_claim *claim)
{
    struct pool *pool = reserve(room, claim);
    pool->tier.streams = wide_add(pool->tier.streams, 1);
    add_to(&pool->taken[claim->is_in_memory], claim->fills_up ? claim->max_bytes : claim->bytes,
           weight_in(pool, claim));
    book_servers(room, claim, false);
}

/* The copy inherits the deleted origin's reservation and its place among the account's streams. */
void setup_room_keep(struct setup_room *room, const struct setup_claim *copy)
{
    struct pool *pool = &room->pools[pool_index(room, copy)];
    add_to(&pool->kept[copy->is_in_memory], copy->bytes, weight_in(pool, copy));
    book_servers(room, copy, true);
}

static void report_shortage(const char *owner, bool kind, int64_t kept, int64_t left,
                            struct strbuf *out)
{
    struct size_text need, have, more;
    if (kept > 0 && kept > left) {
        strbuf_printf(out,
                      "warning  a failover needs %s of %s in %s for its second copies, and %s "
                      "would be free; raise that limit by %s\n",
                      print_size(&need, kept), kinds[kind], owner, print_size(&have, left),
                      print_size(&more, wide_add(kept, -left)));
    }
}

void setup_room_report(const struct setup_room *room, struct strbuf *out)
{
    char owner[OWNER_BYTES];
    for (int kind = 0; kind < 2; kind++) {
        for (size_t i = 0; i < room->facts->account_count * TIERS; i++) {
            report_shortage(name_pool(room, i, owner), kind, room->pools[i].kept[kind],
                            unused(room, i, kind), out);
        }
        for (size_t i = 0; i < room->facts->store_count; i++) {
            (void)snprintf(owner, sizeof(owner), "server %.100s", room->facts->stores[i].name);
            report_shortage(owner, kind, room->shares[i].kept[kind], left_on(room, i, kind, false),
                            out);
        }
    }
}
