/*
 * test_stream_rows.c - only notable streams stay marked, also after a snapshot.
 *
 * That every notable stream is marked is checked after each event of every test: see support/core/marks.h.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "core/model/model_impl.h"
#include "farshore/core/events/snapshot.h"
#include "support/core/world.h"

#define STREAMS 200U

static struct world world;
static const uint32_t notable[] = {0, 63, 64, 197};

static void assert_marked(const struct model *model)
{
    uint32_t at = 0;
    for (size_t i = 0; i < 4; i++, at++) {
        at = stream_next_marked(model, at);
        assert_int_equal(at, notable[i]);
    }
    assert_int_equal(stream_next_marked(model, at), STREAMS);
}

static void a_sweep_leaves_only_notable_streams_marked(void **state)
{
    (void)state;
    world_begin(&world, 7);
    for (unsigned i = 0; i < STREAMS; i++) {
        char name[16];
        (void)snprintf(name, sizeof(name), "S%u", i);
        struct event event = world_stream("APP", name, 6, 1); /* in the arbiter it needs no copy */
        world_post(&world, &event);
    }
    world_seconds(&world, 2);
    assert_int_equal(stream_next_marked(world.model, 0), STREAMS);
    for (size_t i = 0; i < 4; i++) {
        model_set_text(world.model, &world.model->streams[notable[i]].successor, "S1");
    }
    model_set_text(world.model, &world.model->streams[100].peers, "rg3-n1");
    world_seconds(&world, 2);
    assert_marked(world.model);

    struct strbuf lines;
    struct model *copy = model_create(alloc_heap(), NULL);
    strbuf_init(&lines, alloc_heap());
    snapshot_write(world.model, &lines);
    for (size_t at = 0; at < lines.length;) {
        size_t length = strcspn(lines.text + at, "\n");
        assert_int_equal(snapshot_read_line(copy, lines.text + at, length, NULL), ST_OK);
        at += length + 1;
    }
    assert_int_equal(snapshot_read_end(copy, NULL), ST_OK);
    assert_marked(copy);
    model_destroy(copy);
    strbuf_destroy(&lines);
    world_end(&world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_sweep_leaves_only_notable_streams_marked)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
