/*
 * moved_world.c - see moved_world.h.
 */
#include "moved_world.h"

static void put(const char *stream, unsigned server, const char *origin, const char *subjects,
                int64_t replicas)
{
    struct event event = {.type = EVT_STREAM_CONFIG,
                          .u.stream_config = {.server = world_server_name(server),
                                              .cluster = world_region_name(server),
                                              .account = "APP",
                                              .stream = stream,
                                              .origin = origin,
                                              .subjects = subjects,
                                              .retention = "limits",
                                              .replicas = replicas}};
    world_post(&world, &event);
}

void put_config(const char *stream, unsigned server, const char *origin, const char *subjects)
{
    put(stream, server, origin, subjects, 3);
}

void put_single(const char *stream, unsigned server, const char *subjects)
{
    put(stream, server, NULL, subjects, 1);
}

void list(unsigned server, const char *subjects)
{
    struct event end = {.type = EVT_STREAMS,
                        .u.streams = {.server = world_server_name(server),
                                      .cluster = world_region_name(server),
                                      .streams = subjects != NULL ? 1 : 0,
                                      .has_config = true,
                                      .is_complete = true}};
    if (subjects != NULL) {
        put_config("AGENTESE", server, NULL, subjects);
    }
    world_post(&world, &end);
}

void list_all(const char *n1, const char *n2, const char *n3)
{
    list(0, n1);
    list(1, n2);
    list(2, n3);
    world_tick(&world);
}

void lose_rg1(void)
{
    for (unsigned i = 0; i < 3; i++) {
        world.is_alive[i] = false;
    }
    world_conn(&world, "rg1", CONN_LOST);
    world_seconds(&world, 15);
}

void return_rg1(void)
{
    for (unsigned i = 0; i < 3; i++) {
        world.is_alive[i] = true;
        world.run[i]++;
    }
    world_conn(&world, "rg1", CONN_UP);
    world_tick(&world);
}

void promote(void)
{
    put_config("AGENTESE_MIRROR", 3, NULL, OWN);
    world_seconds(&world, 2);
}

struct moved_view moved(void)
{
    struct moved_view view;
    view_moved(world.model, 0, &view);
    return view;
}

struct next_view step(void)
{
    struct next_view view;
    view_next(world.model, &view);
    return view;
}

int moved_begin(void **state)
{
    uint64_t seq = 0;
    (void)state;
    begin(&seq);
    list_all(OWN, OWN, OWN);
    put_config("AGENTESE_MIRROR", 3, "AGENTESE", NULL);
    return moved().state == MOVED_NOTHING ? 0 : -1;
}

int moved_over(void **state)
{
    (void)state;
    world_end(&world);
    return 0;
}
