/*
 * setup_fit.c - size and book the streams that `farshore setup` would create.
 *
 * How:   in the order of their importance: farshore's own streams, mirrors with their origins' limits,
 *        mirrors of queues, tail mirrors. The last two fill up, so setup chooses their size.
 * Rules: those share at most half of the space that a failover does not need. The other half is for
 *        the applications' streams to grow. The observer's must also leave budget for later streams.
 * See:   setup_fit.h; tests/unit/setup/test_setup.c
 */
#include "farshore/setup/setup_fit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/account_tier.h"
#include "farshore/core/formats/reduced_mirror.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/util/wide.h"
#include "farshore/setup/setup_spread.h"
#include "farshore/setup/setup_tail.h"
#include "setup_budget.h"
#include "setup_room.h"

#define TAIL_WINDOW_NS (900 * NS_PER_S)     /* three times the default stream RPO */
#define QUEUE_WINDOW_NS (86400 * NS_PER_S)  /* how long a job may wait while others are finished */
#define SHORTEST_HISTORY_NS (60 * NS_PER_S) /* a burst is not a rate */
#define ASSUMED_MESSAGE_BYTES 1024          /* in a stream that holds none */
#define SOURCE_HEADER_BYTES 128 /* Nats-Stream-Source, in each message of a tail mirror */
#define OWN_SHARE 8 /* one of farshore's own streams reserves at most this part of the free space */

#define AMPLE_SHARE                                                                                \
    16 /* of what is left of the budget: the most that a stream gets beyond its needs */

struct ledgers {
    struct setup_room *room;
    struct setup_budget *budget; /* NULL unless the observer creates the streams */
};

/* ---- farshore's own streams ---- */

int64_t setup_fit_streams(const struct setup_facts *facts, const struct setup_account *account,
                          unsigned replicas, unsigned count, int64_t most)
{
    const struct account_tier tier = account_tier_of(json_span_text(account->info), replicas);
    const struct setup_claim claim = {.account = account, .region = "", .replicas = replicas};
    AUTO_FREE struct setup_room *room =
        account_tier_has_place(&tier, count) ? setup_room_open(facts) : NULL;
    int64_t each = room != NULL ? setup_smaller(setup_room_in_account(room, &claim) / count,
                                                setup_room_largest(room, &claim))
                                : 0;
    return setup_smaller(each, most) / SETUP_MIB * SETUP_MIB;
}

static const struct setup_account *find_first(const struct setup_facts *facts)
{
    for (size_t i = 0; i < facts->account_count; i++) {
        if (facts->accounts[i].is_first) {
            return &facts->accounts[i];
        }
    }
    return NULL;
}

/* Once one of the streams exists, the others must join it: there is no choice of account. */
static const struct setup_account *find_roomier(const struct setup_state *state)
{
    const struct setup_facts *facts = &state->facts;
    const struct setup_account *best = NULL;
    int64_t most = 0;
    for (size_t i = 0; setup_missing_own(state) == OWN_STREAM_COUNT && i < facts->account_count;
         i++) {
        const struct setup_account *account = &facts->accounts[i];
        int64_t each =
            account->info != NULL && !account->is_first
                ? setup_fit_streams(facts, account, own_streams_replicas(facts->lock_servers),
                                    OWN_STREAM_COUNT, INT64_MAX)
                : 0;
        best = each > most ? account : best;
        most = wide_later(most, each);
    }
    return best;
}

static enum fs_status fit_own(struct setup_state *state, struct setup_room *room, struct err *err)
{
    const struct setup_account *first = find_first(&state->facts), *other = find_roomier(state);
    char why[ERR_TEXT_BYTES];
    state->own_servers = own_streams_replicas(state->facts.lock_servers);
    if (first == NULL || (setup_missing_own(state) == 0 && !setup_is_spread_missing(state))) {
        return ST_OK;
    }
    struct json_span info = json_span_text(first->info);
    while (other == NULL && state->own_servers > 1 &&
           account_tier_of(info, state->own_servers).is_missing) {
        state->own_servers--;
    }
    struct setup_claim claim = {
        .account = first, .region = state->facts.lock_region, .replicas = state->own_servers};
    int64_t share = setup_smaller(setup_room_in_account(room, &claim) / OWN_SHARE,
                                  setup_room_largest(room, &claim));
    state->own_bytes = wide_later(share / SETUP_MIB, 1) * SETUP_MIB;
    for (enum own_stream which = 0; which < OWN_STREAM_COUNT; which++) {
        if (state->own[which].state != OWN_MISSING) {
            continue;
        }
        claim.bytes = SETUP_MIB;
        claim.max_bytes = account_tier_of(info, claim.replicas).needs_max_bytes
                              ? setup_smaller(own_stream_table[which].max_bytes, state->own_bytes)
                              : 0;
        if (!setup_room_fits(room, &claim, why)) {
            return err_set(err, ST_REFUSED,
                           "nothing was created: the %s does not fit: %.250s%s%.64s%s",
                           own_stream_table[which].title, why,
                           other != NULL ? ". Or list the login of account " : "",
                           other != NULL ? other->name : "",
                           other != NULL ? ", which has space, first in nats.operator.app and "
                                           "nats.observe on every machine"
                                         : "");
        }
        setup_room_take(room, &claim);
    }
    return ST_OK;
}

/* ---- sizes ---- */

static int64_t message_bytes_of(const struct ready_stream *origin)
{
    return origin->msgs > 0 ? wide_later(origin->bytes / origin->msgs, 1) : ASSUMED_MESSAGE_BYTES;
}

/* Sequences count what was removed, too. A drained queue has only its lifetime to go by. */
static int64_t count_arrivals(const struct ready_stream *origin, int64_t window_ns)
{
    bool has_history = origin->msgs > 1 && origin->first_ns > 0;
    int64_t first =
        has_history ? wide_signed(origin->first_seq) : wide_later(origin->config_first_seq, 1);
    int64_t since_ns = wide_count(has_history ? origin->first_ns : origin->created_ns);
    if (origin->last_ns <= 0 || since_ns == 0) {
        return 0;
    }
    return wide_scale(wide_add(wide_signed(origin->last_seq) - first, 1), window_ns,
                      wide_later(origin->last_ns - since_ns, SHORTEST_HISTORY_NS));
}

/* The most messages that the origin holds. Where new ones replace old ones, a copy sees more. */
static int64_t count_capacity(const struct ready_stream *origin)
{
    const struct ready_limits *limits = &origin->limits;
    if (setup_is_queue(origin) || limits->msgs_per_subject > 0 ||
        stream_config_of_text(origin->config).allow_rollup_hdrs) {
        return INT64_MAX;
    }
    return setup_smaller(limits->msgs > 0 ? limits->msgs : INT64_MAX,
                         limits->bytes > 0 && origin->msgs > 0
                             ? limits->bytes / message_bytes_of(origin)
                             : INT64_MAX);
}

static int64_t round_up(int64_t bytes)
{
    return wide_later(wide_add(bytes, SETUP_MIB - 1) / SETUP_MIB, 1) * SETUP_MIB;
}

/* A planned stream. Its claim.max_bytes starts at what it gets where space is plentiful. */
struct entry {
    struct setup_mirror *row;
    struct setup_claim claim;
    int64_t least, needed; /* to work at all; for its window */
    int64_t window_ns;
    bool is_shared;
};

static void size_entry(struct entry *entry, const struct setup_budget *budget)
{
    const struct ready_stream *origin = entry->row->origin;
    bool is_tail = entry->row->tail_of != NULL;
    int64_t each = wide_add(message_bytes_of(origin), is_tail ? SOURCE_HEADER_BYTES : 0);
    int64_t capacity = wide_scale(count_capacity(origin), each, 1);
    entry->window_ns = setup_smaller(is_tail ? TAIL_WINDOW_NS : QUEUE_WINDOW_NS,
                                     origin->limits.age_ns > 0 ? origin->limits.age_ns : INT64_MAX);
    int64_t traffic = wide_scale(count_arrivals(origin, entry->window_ns), each, 1);
    /* The mirror of a queue must hold every waiting message, with the finished ones between them. */
    entry->least = round_up(wide_scale(is_tail ? each : origin->bytes, 2, 1));
    entry->needed = wide_later(entry->least, round_up(setup_smaller(traffic, capacity)));
    int64_t ample = is_tail ? setup_smaller(TAIL_MIRROR_BYTES, capacity)
                            : wide_later(TAIL_MIRROR_BYTES, origin->limits.bytes);
    entry->claim.max_bytes = wide_later(entry->needed, round_up(ample));
    entry->claim.fills_up = true;
    if (budget != NULL) {
        int64_t most = round_up(setup_budget_bytes_left(budget, &entry->claim) / AMPLE_SHARE);
        entry->claim.max_bytes =
            wide_later(entry->needed, setup_smaller(entry->claim.max_bytes, most));
    }
}

/* Do the two draw on the same space, in the account or on the servers? */
static bool is_rival(const struct entry *a, const struct entry *b, bool is_in_account)
{
    if (a->claim.is_in_memory != b->claim.is_in_memory) {
        return false;
    }
    if (!is_in_account) {
        return text_equal(a->claim.region, b->claim.region);
    }
    return a->claim.account == b->claim.account &&
           (a->claim.replicas == b->claim.replicas || !a->claim.account->is_tiered);
}

static int64_t floor_of(const struct entry *entry, bool keeps_window)
{
    return setup_smaller(entry->claim.max_bytes, keeps_window ? entry->needed : entry->least);
}

/* Shrink the first entry and its rivals in proportion: first what exceeds their windows. */
static void share(struct entry *entries, size_t count, bool is_in_account, int64_t budget)
{
    budget = wide_scale(budget, entries->claim.replicas, 1);
    for (int keeps_window = 1; keeps_window >= 0; keeps_window--) {
        int64_t all = 0, floors = 0;
        for (size_t i = 0; i < count; i++) {
            const struct entry *entry = &entries[i];
            int64_t replicas = is_rival(entries, entry, is_in_account) ? entry->claim.replicas : 0;
            all = wide_add(all, wide_scale(entry->claim.max_bytes, replicas, 1));
            floors = wide_add(floors, wide_scale(floor_of(entry, keeps_window), replicas, 1));
        }
        for (size_t i = 0; i < count; i++) {
            struct entry *entry = &entries[i];
            if (!is_rival(entries, entry, is_in_account)) {
                continue;
            }
            int64_t floor = floor_of(entry, keeps_window);
            int64_t extra =
                wide_scale(entry->claim.max_bytes - floor, budget - floors, all - floors);
            entry->is_shared = true;
            if (all > budget) {
                entry->claim.max_bytes = floor + extra / SETUP_MIB * SETUP_MIB;
            }
        }
    }
}

static void share_all(const struct ledgers *ledgers, struct entry *entries, size_t count)
{
    for (int is_in_account = 0; is_in_account < 2; is_in_account++) {
        for (size_t i = 0; i < count; i++) {
            entries[i].is_shared = false;
        }
        for (size_t i = 0; i < count; i++) {
            struct setup_claim any = entries[i].claim;
            any.tags = (struct json_span){0};
            if (entries[i].is_shared) {
                continue;
            }
            int64_t left =
                (is_in_account ? setup_room_in_account : setup_room_in_region)(ledgers->room, &any);
            if (ledgers->budget != NULL) {
                left = setup_smaller(left, setup_budget_bytes_left(ledgers->budget, &any));
            }
            share(&entries[i], count - i, is_in_account, left / 2);
        }
    }
}

/* ---- mirrors and tail mirrors ---- */

static bool requires_limit(const struct setup_claim *claim)
{
    return account_tier_of(json_span_text(claim->account->info), claim->replicas).needs_max_bytes;
}

static struct setup_claim claim_of(const struct setup_mirror *row)
{
    const struct stream_config config = stream_config_of(json_span_buf(&row->config));
    struct setup_claim claim = {
        .account = row->account,
        .region = row->region,
        .tags =
            stream_config_of_text(row->tail_of != NULL ? row->origin->config : NULL).placement.tags,
        .replicas = wide_clamp(wide_signed(config.num_replicas), 1, 5),
        .is_in_memory = config.is_in_memory,
        .bytes = row->tail_of != NULL ? 0 : wide_count(row->origin->bytes),
        .max_bytes = wide_signed(config.max_bytes)};
    if (claim.max_bytes == 0 && requires_limit(&claim)) {
        claim.max_bytes = row->origin->limits.bytes; /* as setup_create.c does */
    }
    return claim;
}

/* The copy takes over its mirror's reservation, unless the account requires one of every stream. */
static struct setup_claim second_copy_of(const struct setup_facts *facts,
                                         const struct ready_stream *origin,
                                         const struct setup_claim *mirror)
{
    unsigned servers = text_equal(mirror->region, facts->primary) ? facts->primary_servers
                                                                  : facts->standby_servers;
    struct setup_claim copy = {.account = mirror->account,
                               .region = mirror->region,
                               .replicas = wide_clamp(origin->replicas, 1, wide_later(servers, 1)),
                               .is_in_memory = text_equal(origin->storage, "memory"),
                               .bytes = wide_later(mirror->bytes, wide_count(origin->bytes)),
                               .max_bytes = origin->limits.bytes};
    if (copy.max_bytes > 0 && mirror->max_bytes > 0 && mirror->replicas >= copy.replicas &&
        mirror->is_in_memory == copy.is_in_memory && !requires_limit(mirror)) {
        copy.max_bytes = wide_add(wide_count(copy.max_bytes - mirror->max_bytes),
                                  setup_smaller(mirror->max_bytes, reduced_limit(copy.bytes, 0)));
    }
    return copy;
}

static void keep_for_existing(const struct setup_state *state, struct setup_room *room)
{
    for (size_t i = 0; state->erases_origins && i < state->facts.account_count; i++) {
        const struct setup_account *account = &state->facts.accounts[i];
        for (size_t k = 0; k < account->stream_count; k++) {
            const struct ready_stream *origin = &account->streams[k];
            const struct ready_stream *mirror = origin->first_copy != 0 && setup_is_origin(origin)
                                                    ? setup_find_mirror(account, origin)
                                                    : NULL;
            if (mirror != NULL && !text_equal(mirror->region, origin->region)) {
                const struct setup_claim own = setup_claim_of_stream(account, mirror);
                const struct setup_claim copy = second_copy_of(&state->facts, origin, &own);
                setup_room_keep(room, &copy);
            }
        }
    }
}

static void book(const struct setup_state *state, const struct ledgers *ledgers,
                 struct setup_mirror *row, const struct setup_claim *claim)
{
    struct setup_room *room = ledgers->room;
    char why[ERR_TEXT_BYTES];
    bool is_tail = row->tail_of != NULL;
    /* The consumer that feeds a copy of a stream with the retention `limits` has one replica. */
    const struct setup_account *feeder = row->far_account != NULL ? row->far_account : row->account;
    bool can_follow =
        setup_is_queue(row->origin) || !account_tier_of(json_span_text(feeder->info), 1).is_missing;
    bool needs_copy = state->erases_origins && !is_tail;
    const struct setup_claim copy = second_copy_of(&state->facts, row->origin, claim);
    if (!can_follow) {
        (void)snprintf(why, sizeof(why),
                       "account %.100s has no tier R1, which the consumer of every mirror needs; "
                       "add that tier",
                       feeder->name);
    } else if (!setup_complete_config(row, &row->config)) {
        row->state = SETUP_MIRROR_FAILED;
        text_copy(row->why, sizeof(row->why), "out of memory");
        return;
    } else if ((needs_copy && state->is_unattended ? setup_room_fits_beside(room, claim, &copy, why)
                                                   : setup_room_fits(room, claim, why)) &&
               (ledgers->budget == NULL || setup_budget_allows(ledgers->budget, claim, why))) {
        setup_room_take(room, claim);
        if (ledgers->budget != NULL) {
            setup_budget_take(ledgers->budget, claim);
        }
        if (needs_copy) {
            setup_room_keep(room, &copy);
        }
        return;
    }
    row->is_too_large = true;
    row->state = is_tail && setup_is_gated(&state->facts, row->origin) ? SETUP_MIRROR_SKIPPED
                                                                       : SETUP_MIRROR_FAILED;
    (void)snprintf(row->why, sizeof(row->why), SETUP_MISFIT "%.400s%s", why,
                   is_tail && state->tail_bytes > SETUP_MIB ? ", or lower --tail-mirror-size" : "");
}

static void note_window(const struct entry *entry)
{
    char window[DURATION_TEXT_BYTES], size[NUMBER_TEXT_BYTES];
    struct setup_mirror *row = entry->row;
    if (row->state == SETUP_MIRROR_MISSING && row->max_bytes < entry->needed) {
        duration_print_age(window, entry->window_ns);
        number_print_bytes(size, entry->needed);
        (void)snprintf(
            row->why, sizeof(row->why),
            "%s of its origin's messages take %s; raise its max_bytes when there is space", window,
            size);
    }
}

static bool has_failed_mirror(const struct setup_state *state, const struct setup_mirror *tail)
{
    for (size_t i = 0; i < state->mirrors.count; i++) {
        if (state->mirrors.rows[i].name == tail->tail_of) {
            return state->mirrors.rows[i].state != SETUP_MIRROR_MISSING;
        }
    }
    return false;
}

/* A work queue's mirror removes the jobs for which the queue has no consumer. */
static bool needs_opt_in(const struct setup_state *state, const struct setup_mirror *row)
{
    return state->is_unattended && row->far_account != NULL && setup_is_work_queue(row->origin) &&
           !setup_names_origin(&state->may_take_jobs, row);
}

/*
 * A queue's mirror reads through a consumer with all the queue's replicas. The servers refuse that one
 * while a removed server's replica has no replacement.
 */
static bool refuses_consumers(const struct ready_stream *origin)
{
    return setup_is_queue(origin) && origin->leader != NULL && origin->peers < origin->replicas;
}

static int64_t limit_with(const struct setup_claim *claim, int64_t headroom)
{
    return setup_smaller(claim->max_bytes, round_up(reduced_limit(claim->bytes, headroom)));
}

/* Can the account of the first entry reserve that much for it, and for the later ones under its limit? */
static bool can_reserve(const struct setup_room *room, const struct entry *entries, size_t count,
                        int64_t headroom)
{
    const struct setup_claim *first = &entries[0].claim;
    int64_t sum = 0;
    for (size_t i = 0; i < count; i++) {
        const struct setup_claim *claim = &entries[i].claim;
        sum = wide_add(sum, wide_scale(limit_with(claim, headroom),
                                       setup_room_weight_beside(room, first, claim), 1));
    }
    return sum / setup_room_weight_beside(room, first, first) <= setup_room_reservable(room, first);
}

/* Decide for the first entry and those under the same limit. Moves the others to the front, and counts them. */
static size_t reduce_beside_first(const struct setup_room *room, struct entry *entries,
                                  size_t count)
{
    const struct setup_claim first = entries[0].claim;
    int64_t headroom = REDUCED_HEADROOM_MOST;
    size_t others = 0;
    if (!requires_limit(&first) && !can_reserve(room, entries, count, headroom)) {
        while (headroom > SETUP_MIB && !can_reserve(room, entries, count, 2 * headroom)) {
            headroom /= 2;
        }
    }
    for (size_t i = 0; i < count; i++) {
        struct setup_mirror *row = entries[i].row;
        if (setup_room_weight_beside(room, &first, &entries[i].claim) == 0) {
            entries[others++] = entries[i];
        } else if (limit_with(&entries[i].claim, headroom) < entries[i].claim.max_bytes) {
            row->max_bytes = limit_with(&entries[i].claim, headroom);
            text_copy(row->why, sizeof(row->why),
                      "the account cannot reserve the origin's max_bytes twice; before the origin "
                      "holds more, raise the account's limit and run `farshore plan repair`");
        }
    }
    return others;
}

/*
 * If an account cannot reserve the origins' max_bytes twice, their mirrors get lower limits, which leave
 * half of the rest free. A mirror without any limit could take the space that its origin has reserved.
 */
static void reduce_mirrors(const struct setup_room *room, const struct setup_mirrors *rows,
                           struct entry *entries)
{
    size_t count = 0;
    for (size_t i = 0; i < rows->count; i++) {
        struct setup_mirror *row = &rows->rows[i];
        if (row->state == SETUP_MIRROR_MISSING && row->tail_of == NULL &&
            row->far_account == NULL && !setup_is_queue(row->origin)) {
            entries[count] = (struct entry){.row = row, .claim = claim_of(row)};
            count += entries[count].claim.max_bytes > 0 ? 1 : 0;
        }
    }
    while (count > 0) {
        count = reduce_beside_first(room, entries, count);
    }
}

/* entries: space for one of each row. */
static void fit_rows(const struct setup_state *state, const struct ledgers *ledgers,
                     struct setup_mirrors *rows, struct entry *entries)
{
    size_t count = 0;
    if (!state->is_unattended) {
        reduce_mirrors(ledgers->room, rows, entries);
    }
    for (size_t i = 0; i < rows->count; i++) {
        struct setup_mirror *row = &rows->rows[i];
        if (row->state != SETUP_MIRROR_MISSING) {
            continue;
        }
        struct entry entry = {.row = row, .claim = claim_of(row)};
        if (row->tail_of != NULL && has_failed_mirror(state, row)) {
            row->state = SETUP_MIRROR_SKIPPED;
            text_copy(row->why, sizeof(row->why), "its mirror is not created");
            row->lacks_mirror = true;
        } else if (row->tail_of == NULL && setup_wants_copy(row->facts, row->origin)) {
            row->max_bytes = entry.claim.max_bytes;
            book(state, ledgers, row, &entry.claim);
        } else if (needs_opt_in(state, row)) {
            row->state = SETUP_MIRROR_SKIPPED;
            text_copy(row->why, sizeof(row->why),
                      "a mirror removes the jobs that arrive while the queue has no consumer; to "
                      "accept that, list the queue under copies.auto_mirror_may_take_jobs");
            row->needs_opt_in = true;
        } else if (refuses_consumers(row->origin)) {
            row->state = SETUP_MIRROR_FAILED;
            text_copy(row->why, sizeof(row->why),
                      "the origin has fewer servers than replicas, so no mirror can connect; try "
                      "again when the removed server has rejoined or has been replaced");
        } else if (row->tail_of != NULL && state->tail_bytes > 0) {
            entry.claim.max_bytes = row->max_bytes = state->tail_bytes;
            entry.claim.fills_up = true;
            book(state, ledgers, row, &entry.claim);
        } else if (row->tail_of != NULL || setup_is_queue(row->origin)) {
            size_entry(&entry, ledgers->budget);
            entries[count++] = entry;
        } else {
            entry.claim.max_bytes = row->max_bytes > 0 ? row->max_bytes : entry.claim.max_bytes;
            book(state, ledgers, row, &entry.claim);
        }
    }
    share_all(ledgers, entries, count);
    for (struct entry *entry = entries; entry < entries + count; entry++) {
        int64_t largest = setup_room_largest(ledgers->room, &entry->claim) / SETUP_MIB * SETUP_MIB;
        entry->row->max_bytes = entry->claim.max_bytes =
            wide_later(entry->least, setup_smaller(entry->claim.max_bytes, largest));
        /* A mirror is worth more than the space for a second copy; a tail mirror is not. */
        entry->claim.spares_failover = entry->row->tail_of != NULL;
        book(state, ledgers, entry->row, &entry->claim);
        note_window(entry);
    }
}

/* They come last, because a failover of the primary works without them. */
static void fit_spread(struct setup_state *state, struct setup_room *room)
{
    struct own_streams_options regions[OWN_SPREAD_REGIONS];
    const struct setup_account *first = find_first(&state->facts);
    struct setup_spread *spread = &state->spread;
    if (first == NULL || !setup_is_spread_missing(state) ||
        !setup_spread_regions(state, NULL, regions)) {
        return;
    }
    for (size_t i = 0; i < OWN_SPREAD_REGIONS; i++) {
        struct setup_claim claim = {.account = first,
                                    .region = regions[i].region,
                                    .replicas = regions[i].servers,
                                    .bytes = SETUP_MIB};
        bool needs_limit =
            account_tier_of(json_span_text(first->info), claim.replicas).needs_max_bytes;
        for (int left = spread->missing[i]; left > 0; left--) {
            claim.max_bytes =
                needs_limit ? setup_smaller(own_stream_table[OWN_STREAM_COUNT - left].max_bytes,
                                            state->own_bytes)
                            : 0;
            if (!setup_room_fits(room, &claim, spread->why)) {
                spread->state = SETUP_MIRROR_SKIPPED;
                return;
            }
            setup_room_take(room, &claim);
        }
    }
}

enum fs_status setup_fit(struct setup_state *state, struct err *err)
{
    AUTO_FREE struct setup_room *room = setup_room_open(&state->facts);
    AUTO_FREE struct entry *entries =
        calloc(state->mirrors.count + state->tails.count + 1, sizeof(*entries));
    const struct ledgers ledgers = {
        room, state->is_unattended ? setup_budget_open(&state->facts, room, state->share) : NULL};
    if (room == NULL || entries == NULL || (state->is_unattended && ledgers.budget == NULL)) {
        free(ledgers.budget);
        return err_no_memory(err);
    }
    enum fs_status status = fit_own(state, room, err);
    keep_for_existing(state, room);
    if (ledgers.budget != NULL) {
        setup_budget_find_excess(ledgers.budget, &state->patterns, state->excess);
    }
    if (state->wants_mirrors) {
        fit_rows(state, &ledgers, &state->mirrors, entries);
    }
    if (state->wants_tails) {
        fit_rows(state, &ledgers, &state->tails, entries);
    }
    fit_spread(state, room);
    TEXT_BUF(lines);
    setup_room_report(room, &lines);
    state->shortages = ready_text(&state->facts.inventory, lines.text);
    free(ledgers.budget);
    return status;
}
