/*
 * world.h - a model of three regions, made of events as the feed would send them.
 */
#ifndef FARSHORE_TESTS_APP_WORLD_H
#define FARSHORE_TESTS_APP_WORLD_H

#include <stdint.h>

#include "farshore/core/model/model.h"

struct world {
    struct model *model;
    /* Told after each event, EVT_VERDICTs of the changes that it brought included; may be NULL. */
    void (*listen)(void *context, const struct model *model, const struct event *event);
    void *listener;
    struct event_sink recorder; /* told before the model; put may be NULL */
    uint64_t verdicts;          /* that were told */
    int64_t mono_ns, at_ns;
    uint64_t seq;
    bool is_rg1_dead;
    const char *dead_server; /* one more that does not answer; NULL none */
    int64_t stuck_bytes;     /* that wait on the gateways of rg1-n1 */
    bool is_mirror_deleted;
    bool is_name_kept;       /* the origin is in rg2 too */
    bool has_no_links;       /* no server answers to questions for gateways */
    const char *login_fault; /* connections are up, and no server answers them; NULL: all do */
    uint64_t origin_seq;
    int64_t contact_ns; /* since the mirror heard of its origin */
};

/* Configured and told that it begins; nobody has answered yet. */
void world_begin(struct world *world);
void world_end(struct world *world);

/* Let time pass: ticks, and each second the answers of all servers that live. */
void world_run(struct world *world, int seconds);

/* One event, stamped. */
void world_put(struct world *world, struct event event);

#endif
