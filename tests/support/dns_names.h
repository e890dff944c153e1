/*
 * dns_names.h - names, and who answers for them, as events: for tests of what is shown of DNS.
 *
 * rg1 has 192.0.2.10 and .11, rg2 198.51.100.10. Two servers of the zone, two resolvers and the API are asked.
 */
#ifndef FARSHORE_TESTS_DNS_NAMES_H
#define FARSHORE_TESTS_DNS_NAMES_H

#include <stdint.h>

#include "farshore/core/events/event.h"

#define DNS_OF_RG1 "192.0.2.10 192.0.2.11"
#define DNS_OF_RG2 "198.51.100.10"
#define DNS_NS1 "ns1.example.org 192.0.2.53"
#define DNS_NS2 "ns2.example.org 198.51.100.53"
#define DNS_SYSTEM "system 192.0.2.1"
#define DNS_PUBLIC "9.9.9.9"
#define DNS_API "main"

/* Who takes the events: a world of the test. */
struct dns_teller {
    void (*put)(void *world, struct event event);
    void *world;
};

/* The configuration names it, and everybody is asked; nobody has answered. */
void dns_configure(const struct dns_teller *teller, const char *name);

/* One answers; values "" there is no such record, NULL he is silent. */
void dns_answer(const struct dns_teller *teller, const char *name, enum dns_role role,
                const char *server, const char *values, int64_t ttl_s);

/* All of them have the same values. */
void dns_agree(const struct dns_teller *teller, const char *name, const char *values,
               int64_t ttl_s);

/*
 * Four names at one moment, the worst case of a screen: api changes to rg2 and one resolver has the old answer for 41 s,
 * www has gone from one server of the zone, db was told by nobody, ws leads to rg1 with an API that says rg2.
 */
void dns_tell_all(const struct dns_teller *teller);

#endif
