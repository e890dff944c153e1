/*
 * unseen_world.c - a super-cluster whose primary was dead before farshore started.
 */
#include "unseen_world.h"

#include <stdio.h>

static const struct plan_origin origins[] = {
    {"APP", "AUDIT", true, "{\"name\":\"AUDIT\",\"subjects\":[\"audit.>\"]}", NULL, NULL, NULL},
    {"APP", "JOBS", true,
     "{\"name\":\"JOBS\",\"subjects\":[\"jobs.>\"],\"retention\":\"workqueue\"}", "[]", NULL, NULL},
    {"APP", "JOBS_MIRROR", true, NULL, NULL, NULL, NULL},
    {"APP", "ORDERS", true, UNSEEN_ORDERS,
     "[{\"durable_name\":\"live\",\"deliver_policy\":\"new\"},"
     "{\"durable_name\":\"worker\",\"deliver_policy\":\"by_start_sequence\",\"opt_start_seq\":7}]",
     NULL, NULL},
    {"APP", "ORDERS_MIRROR", true, NULL, NULL, NULL, NULL}};

const struct plan_facts unseen_world_listed = {
    .is_dry = true,
    .lock = {.state = LOCK_MISSING},
    .journal = {.is_writable = TRI_YES, .free_bytes = 1 << 30},
    .last_run = {.age_ns = -1},
    .origins = origins,
    .origin_count = sizeof(origins) / sizeof(origins[0])};

static int64_t silent_ns;

void unseen_world_mirror(const char *account, const char *mirror, const char *origin)
{
    char raw[256];
    (void)snprintf(raw, sizeof(raw), "{\"name\":\"%s\",\"mirror\":{\"name\":\"%s\"}}", mirror,
                   origin);
    struct event event = world_stream(account, mirror, 3, 100);
    world_post(&world, &event);
    event = world_mirror(account, mirror, origin, silent_ns);
    world_post(&world, &event);
    event = (struct event){.type = EVT_STREAM_CONFIG,
                           .u.stream_config = {.server = "rg2-n1",
                                               .cluster = "rg2",
                                               .account = account,
                                               .stream = mirror,
                                               .origin = origin,
                                               .retention = "limits",
                                               .raw = raw}};
    world_post(&world, &event);
}

void unseen_world_begin(unsigned seconds)
{
    world_begin(&world, 7);
    world.version = "2.12.15";
    world.leader = 6;
    for (unsigned i = 0; i < 3; i++) {
        world.is_alive[i] = false;
        world.unheard_ns[i] = 100 * NS_PER_S;
    }
    world_conn(&world, "rg1", CONN_LOST);
    for (unsigned i = 0; i < seconds; i++) {
        silent_ns = (100 + (int64_t)i) * NS_PER_S;
        world_second(&world);
        unseen_world_mirror("APP", "ORDERS_MIRROR", "ORDERS");
        unseen_world_mirror("APP", "JOBS_MIRROR", "JOBS");
    }
}
