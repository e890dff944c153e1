/*
 * applications_world.h - the world of names_world.h, with a consumer and clients that a test moves.
 */
#ifndef FARSHORE_TESTS_CORE_APPLICATIONS_WORLD_H
#define FARSHORE_TESTS_CORE_APPLICATIONS_WORLD_H

#include "farshore/core/view_applications.h"
#include "names_world.h"

/* The connections of one name in rg1 and rg2. A NULL name ends the list. */
struct named_clients {
    const char *name;
    int64_t counts[2];
    bool is_short_lived;
};

extern struct named_clients clients[8];
extern bool is_list_partial;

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

struct applications_view applications(void);

#endif
