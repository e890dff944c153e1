/*
 * random_deployment.c - streams, mirrors and their history in store_world.h, from a seed.
 */
#include "random_deployment.h"

#include "support/random.h"

#define ORIGINS 5

enum history {
    HISTORY_NONE,
    HISTORY_PURGE,
    HISTORY_RECREATE,
    HISTORY_SEAL,
    HISTORY_MIRROR_GAP
};

static struct test_random dice;

static int below(int limit)
{
    return (int)test_random_below(&dice, (uint64_t)limit);
}

static bool one_in(int count)
{
    return below(count) == 0;
}

static void publish_some(struct store *store, int count)
{
    for (int i = 0; i < count; i++) {
        store_publish(store, (char)('a' + below(3)));
    }
}

static void add_mirror(struct store *origin, char letter, bool is_plain)
{
    struct store_config config = {.account = origin->config.account,
                                  .origin = origin,
                                  .region =
                                      one_in(8) ? (enum store_region)(2 * below(2)) : STORE_STANDBY,
                                  .max_msgs = origin->config.max_msgs,
                                  .max_per_subject = origin->config.max_per_subject};
    (void)snprintf(config.name, sizeof(config.name), "%.24s_%c", origin->config.name, letter);
    if (!is_plain) {
        config.filter = one_in(2) && origin->config.source == NULL
                            ? (enum store_filter)below(FILTER_RENAME + 1)
                            : FILTER_NONE;
        config.start_seq = one_in(5) ? (uint64_t)below(9) : 0;
        config.max_msgs = one_in(4) ? (const int[]){0, 4, 100}[below(3)] : config.max_msgs;
        config.max_per_subject = one_in(6) ? below(3) : config.max_per_subject;
    }
    (void)store_create(config);
}

/* One that only sources another, in the primary or in the standby. */
static void add_aggregate(const struct store *source)
{
    struct store_config config = {.account = source->config.account,
                                  .region = (enum store_region)below(2),
                                  .source = source->config.name,
                                  .has_no_subjects = true};
    (void)snprintf(config.name, sizeof(config.name), "%.24s_ALL", source->config.name);
    struct store *aggregate = store_create(config);
    if (config.region == STORE_PRIMARY && !one_in(3)) {
        add_mirror(aggregate, 'M', true);
    }
}

static struct store *add_origin(unsigned seed, int number, enum history history)
{
    /* Both accounts use the same names. */
    struct store_config config = {.account = number % 2 == 0 ? "APP" : "OTHER"};
    (void)snprintf(config.name, sizeof(config.name), "D%uS%d", seed, number / 2);
    config.source = one_in(10) ? "ABSENT" : NULL;
    if (history != HISTORY_RECREATE) {
        config.max_msgs = one_in(4) ? 10 : 0;
        config.max_per_subject = one_in(4) ? 1 + below(3) : 0;
    }
    struct store *origin = store_create(config);
    publish_some(origin, 12 + below(20));
    if (history == HISTORY_NONE && one_in(4)) {
        store_remove(origin, 1 + (uint64_t)below(10));
    }
    for (int i = (const int[]){0, 1, 1, 1, 2, 2}[below(6)]; i > 0; i--) {
        add_mirror(origin, (char)('L' + i), history == HISTORY_RECREATE || one_in(3));
    }
    if (history == HISTORY_NONE && one_in(3)) {
        add_aggregate(origin);
    }
    return origin;
}

static void live_through(struct store *origin, enum history history)
{
    struct store *next = origin + 1;
    if (history == HISTORY_PURGE) {
        store_purge(origin);
        publish_some(origin, below(2));
    } else if (history == HISTORY_RECREATE) {
        store_recreate(origin);
        publish_some(origin, 5 + below(35));
    } else if (history == HISTORY_SEAL) {
        store_seal(origin);
    } else if (history == HISTORY_MIRROR_GAP && next < stores + store_count &&
               next->config.origin == origin && next->count > 2) {
        store_remove(next, next->messages[below(next->count - 1)].seq);
    }
}

void random_deployment(unsigned seed, bool is_watched)
{
    struct store *origins[ORIGINS];
    enum history histories[ORIGINS];
    dice.state = seed;
    for (int i = 0; i < ORIGINS; i++) {
        histories[i] = one_in(2) ? HISTORY_NONE : (enum history)(1 + below(HISTORY_MIRROR_GAP));
        origins[i] = add_origin(seed, i, histories[i]);
    }
    store_replicate();
    store_seconds(is_watched ? 4 : 0);
    for (int i = 0; i < ORIGINS; i++) {
        live_through(origins[i], histories[i]);
    }
    store_replicate();
    store_seconds(4);
}
