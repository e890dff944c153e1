/*
 * applications_world.h - the world of names_world.h, with a consumer and clients that a test moves.
 */
#ifndef FARSHORE_TESTS_CORE_APPLICATIONS_WORLD_H
#define FARSHORE_TESTS_CORE_APPLICATIONS_WORLD_H

#include "farshore/core/views/view_applications.h"
#include "names_world.h"

/* The connections of one name in rg1 and rg2. A NULL name ends the list. */
struct named_clients {
    const char *name;
    int64_t counts[2];
    bool is_short_lived;
};

extern struct named_clients clients[8];
extern bool is_list_partial;

/* Edges are listed only while edges[0] has a name. The name "" stands for so many that they are only counted. */
extern struct named_clients edges[4];
/* What reads ORDERS, in each region that has it; not listed while its count is -1. */
extern struct evt_edge_copies copies[2];

/* A pull request waits at ORDERS/billing. rg1 has 3 connections "orders-api" and 1 "billing". */
int applications_begin(void **state);
void start_tracking(void);

/* pass(), and each living region lists its clients every other second. */
void pass_with_clients(unsigned seconds);

/* Report a run; `minute` orders the runs. from and to are the plan's. */
void post_move(const char *verb, unsigned minute, const char *from, const char *to,
               enum act_state state);

/* ORDERS and its consumer are created in rg2, without a client. */
void fail_over_to_rg2(void);

/* The model becomes that of a new process, which has read the old one's state. */
void restart_with_handover(void);

struct applications_view applications(void);

#endif
