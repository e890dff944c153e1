/*
 * moved_world.h - rg1 dies, its stream is promoted in rg2, and its servers return: for tests of that.
 */
#ifndef FARSHORE_TESTS_CORE_MOVED_WORLD_H
#define FARSHORE_TESTS_CORE_MOVED_WORLD_H

#include "farshore/core/advice/advice.h"
#include "farshore/core/health/view_moved.h"
#include "mirror_world.h"

#define OWN "agentese.>"
#define PARKED "_FENCED.AGENTESE.>"

/* Of one server; origin NULL: it is no mirror. */
void put_config(const char *stream, unsigned server, const char *origin, const char *subjects);

/* The same of an origin with one replica. */
void put_single(const char *stream, unsigned server, const char *subjects);

/* One server's list; NULL: it lists no stream yet. */
void list(unsigned server, const char *subjects);
void list_all(const char *n1, const char *n2, const char *n3);

/* Around each test: the origin ended at 1060, of which its mirror had 1050. */
int moved_begin(void **state);
int moved_over(void **state);

/* rg1, and what to do. */
struct moved_view moved(void);
struct next_view step(void);

void lose_rg1(void);
void return_rg1(void);
void promote(void);

#endif
