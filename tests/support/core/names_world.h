/*
 * names_world.h - ORDERS in rg1 and ORDERS_MIRROR in rg2, as each server would list them in JSZ.
 *
 * A test changes the replicas below, as a failover, a move or a return would, and lets time pass.
 */
#ifndef FARSHORE_TESTS_CORE_NAMES_WORLD_H
#define FARSHORE_TESTS_CORE_NAMES_WORLD_H

#include "farshore/core/advice/advice.h"
#include "farshore/core/health/view_alarms.h"
#include "farshore/core/health/view_moved.h"
#include "world.h"

#define RG1 0x07u /* sets of servers */
#define RG2 0x38u
#define HOME_RG1 ",\"metadata\":{\"farshore.home\":\"{\\\"cluster\\\":\\\"rg1\\\"}\"}"

/* The replicas of one stream. */
struct replicas {
    const char *name; /* NULL: the slot is not used */
    unsigned servers; /* that list it */
    int leader;       /* a server; -1 none */
    int64_t created_ns;
    uint64_t seq;
    uint64_t removed; /* of its oldest messages */
    const char *subjects, *origin, *sources;
    const char *more;     /* members of its raw config, each after a comma; NULL none */
    const char *consumer; /* NULL none */
    const char *consumer_raw;
    bool has_clients, has_pull_request;
    int64_t pending, last_ts_ns;
    const char *raft, *group; /* as in evt_stream */
    unsigned stopped;         /* servers whose replica has stopped */
    bool is_backing_off;      /* a mirror that has had no contact with its origin for minutes */
    int64_t cut_at_ns;        /* or none since this time, unless it is 0 */
};

enum {
    ORIGIN,
    MIRROR,
    RECLAIMED,
    EXTRA,
    EXTRA_MIRROR,
    EXTRA_STALE,
    SLOTS
};

extern struct world world;
extern struct replicas streams[SLOTS];
extern bool is_polling_configs;
extern unsigned disabled_servers; /* that have shut JetStream down, and list no stream */

int names_begin(void **state);
int names_end(void **state);

/* The servers stay as they are, and the model is that of a process that starts now. */
void start_later(void);

/* The server lists its streams. */
void post_list(unsigned server);

/* In each second, every living server lists its streams. */
void pass(unsigned seconds);

void kill_rg1(void);
void start_rg1(void);

/* A run of a colleague with these step ids, which end with NULL. */
void post_run(const char *verb, enum act_state state, const char *const *steps);

/* The phases of a failover that keeps names; `seconds` pass after each change. */
void promote_mirror(unsigned seconds);
void reclaim_name(unsigned seconds);

/* KV_LOCKS as a failover has left it, in the EXTRA slots. */
void add_failed_over_bucket(void);

/* A failover and a return in which ORDERS takes 14 writes, KV_LOCKS takes 2, and a consumer stops. */
void play_harmful_return(void);

struct next_view step(void);
struct moved_view moved_of(size_t region);
struct alarms_view alarms(void);

/* The newest line of the log after a time that has this severity or a worse one; "" none. */
const char *logged(int64_t after_at_ns, enum severity severity);

#endif
