/*
 * store_world.h - streams that hold messages as JetStream's do, on top of world.h's servers.
 *
 * Because it knows every message, a test can compare what farshore states with the truth. The same
 * operations can be printed as API requests; tests/integration/deployments/random_streams.py sends those
 * to real servers, and checks that they end up holding what these streams do.
 */
#ifndef FARSHORE_TESTS_CORE_STORE_WORLD_H
#define FARSHORE_TESTS_CORE_STORE_WORLD_H

#include <stdio.h>

#include "farshore/core/guards/guard.h"
#include "farshore/core/guards/readiness.h"
#include "farshore/core/health/fate.h"
#include "world.h"

#define STORE_MESSAGES 128
#define STORE_STREAMS 32

enum store_region {
    STORE_PRIMARY,
    STORE_STANDBY,
    STORE_THIRD
};

enum store_filter {
    FILTER_NONE,
    FILTER_ANY,      /* ">" */
    FILTER_SUBJECTS, /* the origin's own subjects */
    FILTER_PART,     /* one of its three subjects */
    FILTER_IDENTITY, /* a transform without a destination */
    FILTER_RENAME,   /* a transform of all subjects */
};

struct store_config {
    char name[32];
    const char *account; /* NULL: APP */
    enum store_region region;
    struct store *origin; /* of a mirror */
    const char *source;   /* name of a stream that it sources */
    bool has_no_subjects, is_external;
    enum store_filter filter;
    uint64_t start_seq;
    int max_msgs, max_per_subject;
    int64_t max_age_ns;
    const char *retention; /* NULL: limits. It is only reported; no consumer removes messages */
};

struct store_message {
    uint64_t seq;
    unsigned id; /* the same in every copy, and unique otherwise */
    char subject;
    int64_t at_ns;
};

struct store {
    struct store_config config;
    bool is_sealed, is_deleted;
    int64_t created_ns;
    uint64_t last_seq;
    int64_t last_ns;
    struct store_message messages[STORE_MESSAGES];
    int count;
};

extern struct world world;
extern struct store stores[STORE_STREAMS];
extern unsigned store_count;

/* to: gets one JSON line for each operation, or is NULL. */
void store_begin(FILE *to);
int store_end(void **state);

struct store *store_create(struct store_config config);
void store_delete(struct store *store);
void store_recreate(struct store *store);
void store_publish(struct store *store, char subject); /* 'a', 'b' or 'c' */
void store_fill(struct store *store, int count);       /* on each subject in turn */
void store_purge(struct store *store);
void store_remove(struct store *store, uint64_t seq);
void store_seal(struct store *store);
void store_replicate(void); /* every mirror and sourcing stream catches up */

/* The servers that live report all their streams, once a second. */
void store_seconds(unsigned seconds);
void store_kill_primary(void); /* and wait until it is DOWN */
/* Continue in a new process, which gets the old one's handover. */
void store_hand_over(void);

struct store *store_find(const char *account, const char *name);
/* Messages of `origin` that `copy`, which may be NULL, does not hold. */
int store_missing(const struct store *origin, const struct store *copy);

/* What farshore makes of it. Each result lives until the next call, or store_end(). */
struct stream_fate store_fate(const struct store *store);
const struct ready_report *store_check(void);
struct store_plan {
    struct plan *plan;
    struct guard_report guards;
};
const struct store_plan *
store_plan(const struct plan_request *request); /* NULL: a plain failover */

/* The worst that `check` says of the stream or its mirror, and that G4 and G7 say of the stream. */
enum ready_result store_check_result(const struct ready_report *checked, const struct store *store);
enum guard_state store_guard_state(const struct store_plan *planned, const struct store *store);

#endif
