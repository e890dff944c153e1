/*
 * charted.c - a simulated deployment whose seconds go into a chart.
 */
#include "charted.h"

#include "farshore/base/duration.h"
#include "farshore/core/events/event.h"

void charted_run(struct world *world, struct chart *chart, int seconds)
{
    for (int i = 0; i < seconds; i++) {
        world_run(world, 1);
        chart_take(chart, world->model, &(struct event){.type = EVT_TICK});
    }
}

void charted_revive(struct world *world, int region)
{
    static const char *const names[WORLD_REGIONS] = {"rg1", "rg2", "rg3"};

    world->is_up[region] = true;
    world_put(world, (struct event){.type = EVT_CONN,
                                    .u.conn = {.region = names[region],
                                               .state = CONN_UP,
                                               .url = "nats://127.0.0.1:4222",
                                               .server = world_server_name(world, region, 0)}});
}

static void run_until(struct world *world, struct chart *chart, int minute)
{
    charted_run(world, chart, minute * 60 - (int)((world->mono_ns - CHARTED_FIRST_NS) / NS_PER_S));
}

const struct chart *charted_hour(void)
{
    static struct world world;
    static struct chart *chart;

    if (chart != NULL) {
        return chart;
    }
    chart = chart_create(alloc_heap());
    world_init(&world, 3);
    world_start(&world);
    run_until(&world, chart, 7);
    world_kill(&world, 0);
    run_until(&world, chart, 11);
    world_act(&world, ACT_RUNNING);
    charted_run(&world, chart, 10);
    world_promote(&world);
    world_act(&world, ACT_DONE);
    run_until(&world, chart, 30);
    world_run(&world, 120);
    run_until(&world, chart, 40);
    world_kill(&world, 2);
    charted_run(&world, chart, 1);
    charted_revive(&world, 2);
    run_until(&world, chart, 50);
    charted_revive(&world, 0);
    world_fence(&world);
    run_until(&world, chart, 60);
    chart_outline_mark(chart, 20 * NS_PER_MINUTE);
    world_destroy(&world);
    return chart;
}
