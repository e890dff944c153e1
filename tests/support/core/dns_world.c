/*
 * dns_world.c - see dns_world.h.
 */
#include "dns_world.h"

#include <string.h>

static const char *const a_rg1[] = {"192.0.2.10"};
static const char *const a_rg2[] = {"198.51.100.10", "198.51.100.11"};
static const char *const cname_rg1[] = {"rg1.example.org."};
static const char *const cname_rg2[] = {"rg2.example.org."};
static const struct plan_target a_targets[] = {{"rg1", a_rg1, 1}, {"rg2", a_rg2, 2}};
static const struct plan_target cname_targets[] = {{"rg1", cname_rg1, 1}, {"rg2", cname_rg2, 1}};
static const struct plan_record records[] = {{.name = "api.example.org.",
                                              .type = "A",
                                              .provider = "main",
                                              .is_atomic = true,
                                              .targets = a_targets,
                                              .target_count = 2,
                                              .values = a_rg1,
                                              .value_count = 1,
                                              .ttl_s = 30,
                                              .how = "simple",
                                              .detail = "{\"id\":7}"},
                                             {.name = "www.example.org.",
                                              .type = "CNAME",
                                              .provider = "main",
                                              .is_atomic = true,
                                              .targets = cname_targets,
                                              .target_count = 2,
                                              .values = cname_rg1,
                                              .value_count = 1,
                                              .ttl_s = 60,
                                              .how = "simple"}};

struct plan_record dns_records[2];
struct plan_facts dns_facts;

void dns_world_reset_records(void)
{
    memcpy(dns_records, records, sizeof(records));
    dns_facts = plan_world_told;
    dns_facts.records = dns_records;
    dns_facts.record_count = 2;
}

void dns_world_begin_mirrored(void)
{
    dns_world_reset_records();
    plan_world_begin("2.15.2", 7);
}

void dns_world_begin(void)
{
    dns_world_begin_mirrored();
    plan_world_config("AGENTESE_MIRROR", "rg2-n1", NULL, "agentese.>",
                      "{\"name\":\"AGENTESE_MIRROR\",\"subjects\":[\"agentese.>\"]}");
    plan_world_config("EVENTS_MIRROR", "rg2-n1", NULL, "events.*",
                      "{\"name\":\"EVENTS_MIRROR\",\"subjects\":[\"events.*\"]}");
    plan_world_config("AGENTESE", "rg1-n1", NULL, "_FENCED.AGENTESE.>", PLAN_FENCED);
    plan_world_config("EVENTS", "rg1-n1", NULL, "_FENCED.EVENTS.>",
                      "{\"name\":\"EVENTS\",\"subjects\":[\"_FENCED.EVENTS.>\"]}");
}
