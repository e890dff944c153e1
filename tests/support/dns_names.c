/*
 * dns_names.c - names, and who answers for them, as events.
 */
#include "dns_names.h"

#include "farshore/base/duration.h"

static const struct {
    enum dns_role role;
    const char *server;
} asked[] = {
    {DNS_ROLE_AUTH, DNS_NS1},        {DNS_ROLE_AUTH, DNS_NS2},     {DNS_ROLE_RESOLVER, DNS_SYSTEM},
    {DNS_ROLE_RESOLVER, DNS_PUBLIC}, {DNS_ROLE_PROVIDER, DNS_API},
};
#define ASKED (sizeof(asked) / sizeof(asked[0]))

void dns_configure(const struct dns_teller *teller, const char *name)
{
    static const char *const targets[][2] = {{"rg1", DNS_OF_RG1}, {"rg2", DNS_OF_RG2}};
    for (size_t i = 0; i < 2; i++) {
        teller->put(teller->world, (struct event){.type = EVT_DNS_RECORD,
                                                  .u.dns_record = {.name = name,
                                                                   .kind = "A",
                                                                   .region = targets[i][0],
                                                                   .values = targets[i][1],
                                                                   .provider = "main"}});
    }
    for (size_t i = 0; i < ASKED; i++) {
        teller->put(teller->world, (struct event){.type = EVT_DNS_SERVER,
                                                  .u.dns_server = {.name = name,
                                                                   .kind = "A",
                                                                   .role = asked[i].role,
                                                                   .server = asked[i].server,
                                                                   .is_asked = true}});
    }
}

void dns_answer(const struct dns_teller *teller, const char *name, enum dns_role role,
                const char *server, const char *values, int64_t ttl_s)
{
    bool is_told = values != NULL;
    teller->put(
        teller->world,
        (struct event){.type = EVT_DNS_ANSWER,
                       .u.dns_answer = {.name = name,
                                        .kind = "A",
                                        .role = role,
                                        .server = server,
                                        .outcome = !is_told            ? DNS_ANSWER_TIMEOUT
                                                   : values[0] == '\0' ? DNS_ANSWER_NXDOMAIN
                                                                       : DNS_ANSWER_OK,
                                        .values = values,
                                        .ttl_s = is_told ? ttl_s : -1,
                                        .serial = is_told && role == DNS_ROLE_AUTH ? 2026122301 : 0,
                                        .rtt_ns = is_told ? 9 * NS_PER_MS : -1}});
}

void dns_agree(const struct dns_teller *teller, const char *name, const char *values, int64_t ttl_s)
{
    for (size_t i = 0; i < ASKED; i++) {
        dns_answer(teller, name, asked[i].role, asked[i].server, values, ttl_s);
    }
}

void dns_tell_all(const struct dns_teller *teller)
{
    static const char *const names[] = {"api.example.org.", "ws.example.org.", "db.example.org.",
                                        "www.payments.eu.example.org."};
    for (size_t i = 0; i < 4; i++) {
        dns_configure(teller, names[i]);
    }
    dns_agree(teller, names[0], DNS_OF_RG1, 41);
    for (int i = 0; i < 3; i++) { /* of a pool of caches one answer is not enough */
        dns_answer(teller, names[0], DNS_ROLE_AUTH, DNS_NS1, DNS_OF_RG2, 41);
        dns_answer(teller, names[0], DNS_ROLE_AUTH, DNS_NS2, DNS_OF_RG2, 41);
        dns_answer(teller, names[0], DNS_ROLE_RESOLVER, DNS_PUBLIC, DNS_OF_RG2, 41);
    }
    dns_answer(teller, names[0], DNS_ROLE_PROVIDER, DNS_API, DNS_OF_RG2, 41);
    dns_agree(teller, names[1], DNS_OF_RG1, 3600);
    dns_answer(teller, names[1], DNS_ROLE_PROVIDER, DNS_API, DNS_OF_RG2, 60);
    dns_answer(teller, names[2], DNS_ROLE_AUTH, DNS_NS1, NULL, 0);
    dns_agree(teller, names[3], DNS_OF_RG1, 60);
    dns_answer(teller, names[3], DNS_ROLE_AUTH, DNS_NS2, "", 60);
}
