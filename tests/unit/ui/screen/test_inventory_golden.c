/*
 * test_inventory_golden.c - the console and the wallboard with streams that no whole mirror protects.
 *
 * FS_GOLDEN_UPDATE=1 writes the files in tests/golden/ui anew.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/ui/ui.h"
#include "support/ui/golden.h"
#include "support/ui/world.h"

static struct world world;

static void shoot(const char *name, bool is_wall, const char *keys)
{
    static const int sizes[][2] = {{120, 36}, {80, 24}};
    for (size_t i = 0; i < sizeof(sizes) / sizeof(sizes[0]); i++) {
        struct ui *ui = NULL;
        struct strbuf text;
        char file[128];
        assert_int_equal(
            ui_create(&(struct ui_options){.is_ascii = true, .is_wall = is_wall}, &ui, NULL),
            ST_OK);
        ui_resize(ui, sizes[i][0], sizes[i][1]);
        (void)ui_draw(ui, world.model);
        ui_input_bytes(ui, world.model, keys, strlen(keys));
        (void)ui_draw(ui, world.model);
        strbuf_init(&text, alloc_heap());
        ui_dump(ui, &text);
        (void)snprintf(file, sizeof(file), "%s%s-%dx%d-ascii", is_wall ? "wall-" : "", name,
                       sizes[i][0], sizes[i][1]);
        golden_compare(file, &text);
        strbuf_destroy(&text);
        ui_destroy(ui);
    }
}

static void put_stream(int region, const char *name, int64_t count)
{
    const char *server = world_server_name(&world, region, 0);
    world_put(&world, (struct event){.type = EVT_STREAM,
                                     .u.stream = {.server = server,
                                                  .cluster = region == 0 ? "rg1" : "rg2",
                                                  .account = "APP",
                                                  .stream = name,
                                                  .leader = server,
                                                  .is_leader = true,
                                                  .msgs = count,
                                                  .first_seq = 1,
                                                  .last_seq = (uint64_t)count,
                                                  .created_ns = 1}});
}

static void put_config(int region, const char *name, const char *origin, const char *sources,
                       const char *raw)
{
    world_put(&world,
              (struct event){.type = EVT_STREAM_CONFIG,
                             .u.stream_config = {.server = world_server_name(&world, region, 0),
                                                 .cluster = region == 0 ? "rg1" : "rg2",
                                                 .account = "APP",
                                                 .stream = name,
                                                 .origin = origin,
                                                 .sources = sources,
                                                 .raw = raw}});
}

static void put_source(const char *stream, const char *origin, const char *filter,
                       int64_t active_ns)
{
    world_put(&world, (struct event){.type = EVT_SOURCE,
                                     .u.source = {.account = "APP",
                                                  .stream = stream,
                                                  .origin = origin,
                                                  .filter = filter,
                                                  .active_ns = active_ns}});
}

/* The standby's servers have listed all of their streams. */
static void next_second(void)
{
    world_run(&world, 1);
    for (int i = 0; i < WORLD_SERVERS; i++) {
        world_put(&world, (struct event){.type = EVT_STREAMS,
                                         .u.streams = {.server = world_server_name(&world, 1, i),
                                                       .cluster = "rg2",
                                                       .is_complete = true,
                                                       .has_config = true}});
    }
}

static void streams_without_a_whole_mirror_are_rows_also_in_an_outage(void **state)
{
    (void)state;
    world_init(&world, 3);
    world.mirrors = 0;
    world_add_mirror(&world, "ORDERS", "ORDERS_M")->rate = 100;
    world_add_mirror(&world, "ARCHIVE", "ARCHIVE_M")->rate = 0;
    world_add_mirror(&world, "EVENTS", "EVENTS_M");
    world_start(&world);
    for (int i = 0; i < 15; i++) {
        next_second();
        put_stream(0, "AUDIT", 1200);
        put_config(0, "ARCHIVE", NULL, NULL, "{\"subjects\":[\"archive.>\"],\"sealed\":true}");
        put_config(0, "EVENTS", NULL, NULL, "{\"subjects\":[\"events.>\"]}");
        put_config(1, "EVENTS_M", "EVENTS", NULL,
                   "{\"mirror\":{\"name\":\"EVENTS\",\"filter_subject\":\"events.eu.>\"}}");
    }
    shoot("inventory", false, "");
    shoot("inventory", true, "");
    world_kill(&world, 0);
    world_run(&world, 70);
    shoot("inventory-dead", false, "");
    shoot("inventory-dead", true, "");
    shoot("inventory-dead-detail", false, "\r");
    world_destroy(&world);
}

static void virtual_streams_show_the_lag_of_their_sources(void **state)
{
    (void)state;
    world_init(&world, 3);
    world.mirrors = 0;
    world_start(&world);
    for (int i = 0; i < 85; i++) {
        bool is_dead = i >= 15;
        if (i == 15) {
            shoot("virtual", false, "");
            shoot("virtual", true, "");
            world_kill(&world, 0);
        }
        next_second();
        if (!is_dead) {
            put_stream(0, "EAST", 5000 + 10 * i);
            put_source("EAST", "WEST", "v.west.>", 100 * NS_PER_MS);
            put_config(0, "EAST", NULL, "WEST",
                       "{\"subjects\":[\"v.east.>\"],\"sources\":[{\"name\":\"WEST\"}]}");
        }
        put_stream(1, "WEST", 5000 + 10 * (is_dead ? 14 : i));
        put_source("WEST", "EAST", "v.east.>", is_dead ? (i - 14) * NS_PER_S : 100 * NS_PER_MS);
        put_config(1, "WEST", NULL, "EAST",
                   "{\"subjects\":[\"v.west.>\"],\"sources\":[{\"name\":\"EAST\"}]}");
    }
    shoot("virtual-dead", false, "");
    shoot("virtual-dead", true, "");
    shoot("virtual-dead-detail", false, "/WEST\rG\r");
    world_destroy(&world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(streams_without_a_whole_mirror_are_rows_also_in_an_outage),
        cmocka_unit_test(virtual_streams_show_the_lag_of_their_sources),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
