/*
 * test_topology.c - the console where the regions are no super-cluster, against goldens.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "farshore/ui/ui.h"
#include "support/core/wired_world.h"
#include "support/ui/frame.h"
#include "support/ui/golden.h"
#include "ui/screen/ui_impl.h"

static struct wired_world wired;

/* A name of NULL compares nothing, and checks only that the frame is well-formed. */
static void shoot(const char *name, const char *keys, int cols, int rows)
{
    struct ui *ui;
    struct strbuf text;
    char file[128];

    assert_int_equal(ui_create(&(struct ui_options){.is_ascii = true}, &ui, NULL), ST_OK);
    ui_resize(ui, cols, rows);
    (void)ui_draw(ui, wired.world.model);
    ui_input_bytes(ui, wired.world.model, keys, strlen(keys));
    (void)ui_draw(ui, wired.world.model);
    frame_check(&ui->grid);
    if (name != NULL) {
        strbuf_init(&text, alloc_heap());
        ui_dump(ui, &text);
        (void)snprintf(file, sizeof(file), "%s-%dx%d-ascii", name, cols, rows);
        golden_compare(file, &text);
        strbuf_destroy(&text);
    }
    ui_destroy(ui);
}

static void shoot_sizes(const char *name)
{
    shoot(name, "", 120, 36);
    shoot(name, "", 80, 24);
    for (int size = 1; size < 40; size += 2) {
        shoot(NULL, "", 3 * size, size);
        shoot(NULL, "eG", 3 * size, size);
    }
}

static void leaf_nodes_show_each_domain(void **state)
{
    (void)state;
    wired_leaf_pair(&wired);
    wired.streams[0] = (struct wired_stream){"APP", "ORDERS", 0, .last_seq = 5};
    wired.streams[1] =
        (struct wired_stream){"APP", "ORDERS", 2, "ORDERS", "$JS.hub.API", .last_seq = 5};
    wired_begin(&wired);
    wired_seconds(&wired, 20);
    shoot_sizes("leaf");
    wired_kill(&wired, "harbor");
    wired_seconds(&wired, 20);
    shoot_sizes("leaf-killed");
    world_end(&wired.world);
}

static void a_stretch_cluster_shows_what_survives_each_region(void **state)
{
    (void)state;
    wired_stretch(&wired);
    wired.streams[0] = (struct wired_stream){"APP", "ORDERS", 1, .peers = "w1 e1 n1"};
    wired.streams[1] = (struct wired_stream){"APP", "AUDIT", 2, .peers = "n1 e1 w1"};
    wired.streams[2] = (struct wired_stream){"APP", "CACHE", 0, .peers = "e1"};
    wired_begin(&wired);
    wired_seconds(&wired, 20);
    shoot_sizes("stretch");
    shoot("stretch-evidence", "eG", 80, 24);
    wired_kill(&wired, "east");
    wired_seconds(&wired, 20);
    shoot_sizes("stretch-killed");
    world_end(&wired.world);
}

static void a_single_cluster_is_said_to_have_no_standby(void **state)
{
    (void)state;
    wired =
        (struct wired_world){.servers = {{.name = "n1", .region = "main", .is_meta_leader = true},
                                         {.name = "n2", .region = "main"}}};
    wired_begin(&wired);
    wired_seconds(&wired, 20);
    shoot_sizes("single");
    world_end(&wired.world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(leaf_nodes_show_each_domain),
        cmocka_unit_test(a_stretch_cluster_shows_what_survives_each_region),
        cmocka_unit_test(a_single_cluster_is_said_to_have_no_standby),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
