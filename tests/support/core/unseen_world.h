/*
 * unseen_world.h - a super-cluster whose primary was dead before farshore started.
 *
 * Only the mirrors ORDERS_MIRROR and JOBS_MIRROR of the account APP are known, and rg1 is DOWN.
 */
#ifndef FARSHORE_TESTS_CORE_UNSEEN_WORLD_H
#define FARSHORE_TESTS_CORE_UNSEEN_WORLD_H

#include "farshore/core/plan/plan.h"
#include "plan_world.h"

#define UNSEEN_ORDERS                                                                              \
    "{\"name\":\"ORDERS\",\"subjects\":[\"orders.\\u003e\"],\"retention\":\"limits\","             \
    "\"max_bytes\":9223372036854775807}"

/* The facts of a dry run without a lock bucket, once the meta leader lists AUDIT, JOBS and ORDERS. */
extern const struct plan_facts unseen_world_listed;

/* Observe for so many seconds; the hold is 10 s. plan_world_end() ends it. */
void unseen_world_begin(unsigned seconds);

/* Report a mirror in rg2, and its config. */
void unseen_world_mirror(const char *account, const char *mirror, const char *origin);

#endif
