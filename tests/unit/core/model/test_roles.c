/*
 * test_roles.c - after a switchover the region that is called standby has the streams.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/base/text.h"
#include "farshore/core/events/snapshot.h"
#include "farshore/core/health/view_coverage.h"
#include "farshore/core/views/view.h"
#include "support/core/world.h"

static struct world world;

static int end(void **state)
{
    (void)state;
    world_end(&world);
    return 0;
}

/* A second in which ORDERS lives in one region, and its mirror in the other. */
static void put_pair(unsigned origin, unsigned mirror)
{
    struct event event = world_stream("APP", "ORDERS", origin, 100);
    world_second(&world);
    world_post(&world, &event);
    event = world_stream("APP", "ORDERS_COPY", mirror, 100);
    world_post(&world, &event);
    event = world_mirror("APP", "ORDERS_COPY", "ORDERS", 100 * WORLD_MS);
    world_post(&world, &event);
}

static const char *find_standby(void)
{
    struct coverage_view view;
    view_coverage(world.model, &view);
    return view.standby;
}

static void roles_are_as_configured_until_mirrors_say_else(void **state)
{
    (void)state;
    world_begin(&world, 7);
    world_second(&world);
    assert_string_equal(find_standby(), "rg2");
    put_pair(0, 3);
    assert_string_equal(find_standby(), "rg2");
}

static void after_a_switchover_they_are_turned_round(void **state)
{
    (void)state;
    world_begin(&world, 7);
    put_pair(3, 0);
    assert_string_equal(find_standby(), "rg1");
    struct region_view region;
    view_region(world.model, 0, &region);
    assert_int_equal(region.role, ROLE_STANDBY);
    view_region(world.model, 1, &region);
    assert_int_equal(region.role, ROLE_PRIMARY);
}

static uint32_t random_below(uint32_t limit)
{
    static uint64_t seed = 25;
    seed = seed * UINT64_C(6364136223846793005) + 1;
    return (uint32_t)(seed >> 33) % limit;
}

/* Streams move, are replaced, and become or cease to be mirrors. */
static void post_random_event(void)
{
    static const char *const names[] = {"A", "B", "C"};
    const char *name = names[random_below(3)];
    unsigned server = 3 * random_below(3);
    struct event event = world_stream("APP", name, server, 100);
    event.u.stream.created_ns = random_below(2) ? 0 : world.at_ns;
    switch (random_below(6)) {
    case 0:
    case 1:
        event = world_mirror("APP", name, names[random_below(3)], 100 * WORLD_MS);
        break;
    case 2:
        event = (struct event){.type = EVT_STREAM_CONFIG,
                               .u.stream_config = {.account = "APP", .stream = name}};
        break;
    default:
        break;
    }
    world_pass(&world, WORLD_MS);
    world_post(&world, &event);
}

static bool has_mirror(const char *from, const char *to)
{
    bool is_found = false;
    for (size_t i = 0; i < view_mirrors(world.model); i++) {
        struct mirror_view view;
        view_mirror(world.model, i, &view);
        is_found |= text_equal(view.origin_region, from) && text_equal(view.region, to);
    }
    return is_found;
}

static void reload_from_snapshot(void)
{
    struct strbuf text;
    strbuf_init(&text, alloc_heap());
    snapshot_write(world.model, &text);
    model_destroy(world.model);
    world.model = model_create(alloc_heap(), NULL);
    for (const char *at = text.text; *at != '\0'; at = strchr(at, '\n') + 1) {
        assert_int_equal(snapshot_read_line(world.model, at, strcspn(at, "\n"), NULL), ST_OK);
    }
    assert_int_equal(snapshot_read_end(world.model, NULL), ST_OK);
    strbuf_destroy(&text);
}

static void counted_mirrors_agree_with_a_walk_over_all(void **state)
{
    unsigned swapped = 0;
    (void)state;
    world_begin(&world, 7);
    world_second(&world);
    for (int i = 1; i <= 5000; i++) {
        post_random_event();
        if (i % 500 == 0) {
            reload_from_snapshot();
        }
        bool is_swapped = !has_mirror("rg1", "rg2") && has_mirror("rg2", "rg1");
        assert_string_equal(find_standby(), is_swapped ? "rg1" : "rg2");
        swapped += is_swapped ? 1 : 0;
    }
    assert_in_range(swapped, 100, 4900);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(roles_are_as_configured_until_mirrors_say_else, end),
        cmocka_unit_test_teardown(after_a_switchover_they_are_turned_round, end),
        cmocka_unit_test_teardown(counted_mirrors_agree_with_a_walk_over_all, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
