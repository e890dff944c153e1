/*
 * world.h - two regions and an arbiter as a server-side simulation that speaks in events.
 *
 * Gives tests of the screen a real model (core's own) in a known state: nothing here knows what the
 * screen does with it. Time begins at a fixed point and moves only by world_run().
 */
#ifndef FARSHORE_TESTS_WORLD_H
#define FARSHORE_TESTS_WORLD_H

#include <stdint.h>

#include "farshore/core/model/model.h"

#define WORLD_REGIONS 3
#define WORLD_SERVERS 3
#define WORLD_MIRRORS 10000

struct world_mirror {
    const char *origin;
    const char *name;
    int64_t rate;       /* messages a second at the origin */
    int64_t behind;     /* how far the mirror stays behind */
    uint64_t last_seq;  /* of the origin */
    uint64_t mirrored;  /* of the mirror */
    int64_t holes;      /* messages that the mirror lacks */
    bool is_idle;       /* its last message is an hour old */
    bool is_stalled;    /* the mirror does not move */
    bool is_promoted;   /* it is a mirror no more */
    bool is_beside;     /* its origin has moved to the second region */
    int64_t contact_ns; /* since its last contact */
};

/* A probe of a region, or a control of our own link; it answers as long as it is told to. */
struct world_probe {
    const char *name;
    int region; /* -1: a control */
    bool is_third_party;
    bool is_failing;
};

struct world {
    struct model *model;
    struct event_sink recorder; /* if set, it gets each event before the model does */
    int64_t configured_ns;      /* when world_start() reported the configs */
    uint64_t seq;
    int64_t mono_ns;
    int regions;                /* 2 or 3 */
    int servers[WORLD_REGIONS]; /* 3, 3, 1 by default */
    bool is_up[WORLD_REGIONS];
    bool is_cut[WORLD_REGIONS];     /* from us: it answers through another region */
    int64_t gone_ns[WORLD_REGIONS]; /* since it was killed */
    struct world_probe probe[4];
    int probes;
    int64_t clogged_s;   /* from this second on, rg1's gateways to rg2 drain nothing; 0 never */
    int leader_region;   /* -1: no meta leader */
    int streams_every_s; /* how often streams answer; 0: each second */
    int mirrors;
    struct world_mirror mirror[WORLD_MIRRORS];
    const char *const *names; /* of the servers, when not rgR-nN */
};

/* A world of three regions (or two) with the streams of the lab; nothing has been heard yet. */
void world_init(struct world *world, int regions);
void world_destroy(struct world *world);

/* Add a mirror in the second region. */
struct world_mirror *world_add_mirror(struct world *world, const char *origin, const char *name);

/* The session, the regions, connections and configs: what the first seconds tell. */
void world_start(struct world *world);

/* Only the session and the regions, every connection refused. */
void world_start_dark(struct world *world);

/* Let so many seconds pass. */
void world_run(struct world *world, int seconds);

/* Kill every server of a region. */
void world_kill(struct world *world, int region);

/* Cut us off from a region that lives on: its servers answer through another one. */
void world_cut(struct world *world, int region);

/* Promote every mirror while the first region is dead, then let that return as it was. */
void world_split_brain(struct world *world);

/* All mirrors are promoted. */
void world_promote(struct world *world);

/* Each server of the first region shows the fence of all of its streams. */
void world_fence(struct world *world);

/* Add a probe, before world_start(). */
struct world_probe *world_add_probe(struct world *world, const char *name, int region);

/* Somebody elsewhere fails rg1 over in 12 steps: DONE, or at its third step. */
void world_act(struct world *world, enum act_state state);

/* One event, stamped. */
void world_put(struct world *world, struct event event);

const char *world_server_name(const struct world *world, int region, int server);

#endif
