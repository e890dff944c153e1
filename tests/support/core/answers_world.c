/*
 * answers_world.c - a name with targets in rg1 and rg2, and who answers for it.
 */
#include "answers_world.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

struct world world;

void configure_to(const char *name, const char *rg1, const char *rg2)
{
    const char *const targets[][2] = {{"rg1", rg1}, {"rg2", rg2}};
    for (size_t i = 0; i < 2; i++) {
        world_post(&world, &(struct event){.type = EVT_DNS_RECORD,
                                           .u.dns_record = {.name = name,
                                                            .kind = "A",
                                                            .region = targets[i][0],
                                                            .values = targets[i][1],
                                                            .provider = "main"}});
    }
}

void configure(const char *name)
{
    configure_to(name, ONE " 192.0.2.11", TWO);
}

int begin(void **state)
{
    (void)state;
    world_begin(&world, 7);
    world_seconds(&world, 3);
    configure(NAME);
    return 0;
}

int end(void **state)
{
    (void)state;
    world_end(&world);
    return 0;
}

void ask(enum dns_role role, const char *server, bool is_asked)
{
    world_post(
        &world,
        &(struct event){
            .type = EVT_DNS_SERVER,
            .u.dns_server = {
                .name = NAME, .kind = "A", .role = role, .server = server, .is_asked = is_asked}});
}

void answer_with(enum dns_role role, const char *server, enum dns_outcome outcome,
                 const char *values, int64_t ttl_s, uint64_t serial)
{
    world_post(&world, &(struct event){.type = EVT_DNS_ANSWER,
                                       .u.dns_answer = {.name = NAME,
                                                        .kind = "A",
                                                        .role = role,
                                                        .server = server,
                                                        .outcome = outcome,
                                                        .values = values,
                                                        .ttl_s = ttl_s,
                                                        .serial = serial,
                                                        .rtt_ns = NS_PER_MS}});
}

void zone(const char *server, const char *values)
{
    answer_with(DNS_ROLE_AUTH, server, DNS_ANSWER_OK, values, 30, 0);
}

void cache(const char *values, int64_t ttl_s)
{
    answer_with(DNS_ROLE_RESOLVER, "9.9.9.9", DNS_ANSWER_OK, values, ttl_s, 0);
}

void fails(enum dns_role role, const char *server, enum dns_outcome outcome)
{
    answer_with(role, server, outcome, NULL, -1, 0);
}

struct dns_record_view record(void)
{
    struct dns_record_view view;
    view_dns_record(world.model, 0, &view);
    return view;
}

void leads(enum dns_verdict verdict, const char *region, enum severity severity)
{
    struct dns_record_view view = record();
    assert_string_equal(name_of(&names_dns_verdict, view.verdict),
                        name_of(&names_dns_verdict, verdict));
    assert_string_equal(view.region != NULL ? view.region : "none", region);
    assert_int_equal(view.severity, severity);
}
