/*
 * answers_world.h - a name with targets in rg1 and rg2, and who answers for it.
 */
#ifndef FARSHORE_TESTS_CORE_ANSWERS_WORLD_H
#define FARSHORE_TESTS_CORE_ANSWERS_WORLD_H

#include "farshore/core/views/view_dns.h"
#include "world.h"

#define NAME "api.example.org."
#define ONE "192.0.2.10"
#define TWO "198.51.100.10"
#define NS1 "ns1.example.org 192.0.2.53"
#define NS2 "ns2.example.org 198.51.100.53"

/* What all functions below work on. */
extern struct world world;

/* For each test, before and behind it: the name NAME is configured. */
int begin(void **state);
int end(void **state);

/* With the targets of the tests, or others. */
void configure(const char *name);
void configure_to(const char *name, const char *rg1, const char *rg2);
void ask(enum dns_role role, const char *server, bool is_asked);
void answer_with(enum dns_role role, const char *server, enum dns_outcome outcome,
                 const char *values, int64_t ttl_s, uint64_t serial);
void zone(const char *server, const char *values);
void cache(const char *values, int64_t ttl_s);
void fails(enum dns_role role, const char *server, enum dns_outcome outcome);
struct dns_record_view record(void);
void leads(enum dns_verdict verdict, const char *region, enum severity severity);

#endif
