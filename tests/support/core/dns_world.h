/*
 * dns_world.h - plan_world.h's world, and two DNS records that lead its users to rg1.
 */
#ifndef FARSHORE_TESTS_CORE_DNS_WORLD_H
#define FARSHORE_TESTS_CORE_DNS_WORLD_H

#include "plan_world.h"

/* Fresh with each begin: api (A, TTL 30) and www (CNAME, TTL 60), both by the provider main. */
extern struct plan_record dns_records[2];
extern struct plan_facts dns_facts;

/* Only those, for a world that is begun in another way. */
void dns_world_reset_records(void);

/* Both streams moved to rg2, and are fenced in rg1. */
void dns_world_begin(void);
/* They live in rg1, and rg2 mirrors them. */
void dns_world_begin_mirrored(void);

#endif
