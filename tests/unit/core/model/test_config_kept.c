/*
 * test_config_kept.c - what a plan is made from outlives fences, promotions and the process.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/base/strbuf.h"
#include "farshore/core/events/event_codec.h"
#include "farshore/core/events/handover.h"
#include "farshore/core/health/view_coverage.h"
#include "farshore/core/views/view_kept.h"
#include "support/core/mirror_world.h"

#define OWN "{\"name\":\"AGENTESE\",\"subjects\":[\"agentese.>\"],\"max_age\":31536000000000000}"
#define FENCED                                                                                     \
    "{\"name\":\"AGENTESE\",\"subjects\":[\"_FENCED.AGENTESE.>\"],\"max_age\":31536000000000000}"
#define MIRROR "{\"name\":\"AGENTESE_MIRROR\",\"mirror\":{\"name\":\"AGENTESE\"}}"
#define PROMOTED "{\"name\":\"AGENTESE_MIRROR\",\"subjects\":[\"agentese.>\"]}"

static void put(const char *stream, const char *server, const char *origin, const char *subjects,
                const char *raw)
{
    struct event event = {.type = EVT_STREAM_CONFIG,
                          .u.stream_config = {.server = server,
                                              .cluster = server[2] == '1' ? "rg1" : "rg2",
                                              .account = "APP",
                                              .stream = stream,
                                              .origin = origin,
                                              .subjects = subjects,
                                              .retention = "limits",
                                              .raw = raw}};
    world_post(&world, &event);
}

static struct kept_config kept(const char *stream)
{
    struct kept_config config;
    assert_true(view_kept_config(world.model, "APP", stream, &config));
    return config;
}

static void put_consumer(void)
{
    struct event event = {.type = EVT_CONSUMER,
                          .u.consumer = {.server = "rg1-n1",
                                         .cluster = "rg1",
                                         .account = "APP",
                                         .stream = "AGENTESE",
                                         .consumer = "agents",
                                         .is_leader = true,
                                         .ack_seq = 900,
                                         .raw = "{\"durable_name\":\"agents\"}"}};
    world_post(&world, &event);
}

static int setup(void **state)
{
    uint64_t seq = 0;
    (void)state;
    begin(&seq);
    put("AGENTESE", "rg1-n1", NULL, "agentese.>", OWN);
    put("AGENTESE_MIRROR", "rg2-n1", "AGENTESE", NULL, MIRROR);
    put_consumer();
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    world_end(&world);
    return 0;
}

static void a_mirror_s_config_is_kept_too(void **state)
{
    (void)state;
    assert_string_equal(kept("AGENTESE_MIRROR").raw, MIRROR);
    assert_null(kept("AGENTESE_MIRROR").before);
}

static void a_fence_leaves_the_config_of_before(void **state)
{
    (void)state;
    put("AGENTESE", "rg1-n1", NULL, "_FENCED.AGENTESE.>", FENCED);
    put("AGENTESE", "rg1-n2", NULL, "_FENCED.AGENTESE.>", FENCED);
    assert_string_equal(kept("AGENTESE").raw, FENCED);
    assert_string_equal(kept("AGENTESE").before, OWN);
    put("AGENTESE", "rg1-n3", NULL, "agentese.>", OWN); /* one that lags behind */
    put("AGENTESE", "rg1-n3", NULL, "_FENCED.AGENTESE.>", FENCED);
    assert_string_equal(kept("AGENTESE").before, OWN);
    put("AGENTESE", "rg1-n1", NULL, "agentese.>", OWN);
    assert_string_equal(kept("AGENTESE").raw, OWN);
    assert_null(kept("AGENTESE").before);
}

static void a_promotion_leaves_origin_consumers_and_heir(void **state)
{
    (void)state;
    put("AGENTESE_MIRROR", "rg2-n1", NULL, "agentese.>", PROMOTED);
    assert_string_equal(kept("AGENTESE").raw, OWN);
    assert_string_equal(kept("AGENTESE").successor, "AGENTESE_MIRROR");
    assert_int_equal(view_kept_consumers(world.model), 1);
    assert_int_equal(kept("AGENTESE").successor_seq, 1050);
}

static void a_replica_that_lags_behind_a_promotion_leaves_where_the_heir_ended(void **state)
{
    (void)state;
    put("AGENTESE_MIRROR", "rg2-n1", NULL, "agentese.>", PROMOTED);
    put("AGENTESE_MIRROR", "rg2-n2", "AGENTESE", NULL, MIRROR); /* it was down meanwhile */
    put("AGENTESE_MIRROR", "rg2-n1", NULL, "agentese.>", PROMOTED);
    assert_string_equal(kept("AGENTESE").successor, "AGENTESE_MIRROR");
    assert_int_equal(kept("AGENTESE").successor_seq, 1050);
}

static bool is_called_bare(void)
{
    struct coverage_view coverage;
    for (unsigned i = 0; i < 3; i++) {
        struct event list = {.type = EVT_STREAMS,
                             .u.streams = {.server = i == 0   ? "rg2-n1"
                                                     : i == 1 ? "rg2-n2"
                                                              : "rg2-n3",
                                           .streams = 1,
                                           .is_complete = true}};
        world_post(&world, &list);
    }
    world_seconds(&world, 2);
    view_coverage(world.model, &coverage);
    assert_true(coverage.is_known);
    return coverage.bare > 0;
}

static void an_origin_whose_heir_took_over_lacks_no_mirror(void **state)
{
    (void)state;
    put("AGENTESE_MIRROR", "rg2-n1", NULL, "agentese.>", PROMOTED);
    assert_true(is_called_bare()); /* it lives, and nothing copies it any more */
    put("AGENTESE", "rg1-n1", NULL, "_FENCED.AGENTESE.>", FENCED);
    assert_false(is_called_bare());
}

static void an_origin_that_mirrors_its_heir_has_none_any_more(void **state)
{
    (void)state;
    put("AGENTESE_MIRROR", "rg2-n1", NULL, "agentese.>", PROMOTED);
    put("AGENTESE", "rg1-n1", "AGENTESE_MIRROR", NULL, "{\"mirror\":{}}");
    put("AGENTESE_MIRROR", "rg2-n1", NULL, "agentese.>", PROMOTED);
    assert_null(kept("AGENTESE").successor);
    assert_null(kept("AGENTESE_MIRROR").successor);
    assert_string_equal(kept("AGENTESE_MIRROR").raw, PROMOTED);
}

/* ---- by way of the observer's bucket ---- */

static struct strbuf told;

static void tell(void *context, const struct event *event)
{
    (void)context;
    event_encode(event, &told);
    strbuf_put_char(&told, '\n');
}

static void hand_over(void)
{
    static struct event_texts texts;
    struct event_sink out = {NULL, tell};
    struct event event;
    strbuf_init(&told, alloc_heap());
    for (unsigned part = 0; part < HAND_OVER_PARTS; part++) {
        hand_over_emit(world.model, (enum hand_over_part)part, &out);
    }
    model_destroy(world.model);
    world.model = model_create(alloc_heap(), NULL);
    assert_non_null(world.model);
    const char *line = told.text;
    for (const char *end = strchr(line, '\n'); end != NULL; end = strchr(line, '\n')) {
        assert_int_equal(event_decode(line, (size_t)(end - line), &event, &texts, NULL), ST_OK);
        world_post(&world, &event);
        line = end + 1;
    }
    strbuf_destroy(&told);
}

static void another_process_gets_all_of_it(void **state)
{
    (void)state;
    struct kept_config none;
    put("AGENTESE", "rg1-n1", NULL, "_FENCED.AGENTESE.>", FENCED);
    put("AGENTESE_MIRROR", "rg2-n1", NULL, "agentese.>", PROMOTED);
    world_seconds(&world, 90); /* for so long nothing copies it */
    hand_over();
    assert_string_equal(kept("AGENTESE").raw, FENCED);
    assert_string_equal(kept("AGENTESE").before, OWN);
    assert_string_equal(kept("AGENTESE").successor, "AGENTESE_MIRROR");
    assert_int_equal(view_kept_consumers(world.model), 1);
    assert_false(view_kept_config(world.model, "APP", "AGENTESE_MIRROR", &none)); /* it lives */
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_mirror_s_config_is_kept_too, setup, teardown),
        cmocka_unit_test_setup_teardown(a_fence_leaves_the_config_of_before, setup, teardown),
        cmocka_unit_test_setup_teardown(a_promotion_leaves_origin_consumers_and_heir, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(
            a_replica_that_lags_behind_a_promotion_leaves_where_the_heir_ended, setup, teardown),
        cmocka_unit_test_setup_teardown(an_origin_whose_heir_took_over_lacks_no_mirror, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(an_origin_that_mirrors_its_heir_has_none_any_more, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(another_process_gets_all_of_it, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
