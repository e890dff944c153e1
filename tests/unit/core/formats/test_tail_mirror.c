/*
 * test_tail_mirror.c - names and configs of tail mirrors.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "farshore/core/formats/tail_mirror.h"

static void name_leads_back_to_the_origin(void **state)
{
    char name[STREAM_NAME_BYTES];
    (void)state;
    assert_true(tail_mirror_name("KV_CONFIG", name));
    assert_string_equal(name, "FARSHORE_TAIL_KV_CONFIG");
    assert_string_equal(tail_mirror_origin(name), "KV_CONFIG");
    assert_null(tail_mirror_origin("ORDERS_TAIL"));
    assert_null(tail_mirror_origin("FARSHORE_TAIL_"));
}

static void name_that_servers_would_refuse_is_reported(void **state)
{
    char origin[STREAM_NAME_BYTES] = "", name[STREAM_NAME_BYTES];
    (void)state;
    memset(origin, 'A', 241);
    assert_true(tail_mirror_name(origin, name));
    origin[241] = 'A';
    assert_false(tail_mirror_name(origin, name));
}

static void new_one_sources_its_origin_and_never_expires(void **state)
{
    const struct tail_mirror_spec spec = {.name = "FARSHORE_TAIL_A",
                                          .origin = "A",
                                          .placement = json_span_text("{\"tags\":[\"east\"]}"),
                                          .start_seq = UINT64_MAX,
                                          .max_bytes = 1024};
    struct strbuf text;
    (void)state;
    strbuf_init(&text, alloc_heap());
    tail_mirror_put_config(&spec, &text);
    struct json_span config = json_span_buf(&text);
    struct json_list sources = json_list(config, "sources");
    assert_true(json_is_valid(config) && json_list_object(&sources));
    assert_true(json_is_text(sources.item, "name", "A"));
    assert_true(json_u64(sources.item, "opt_start_seq") == UINT64_MAX);
    assert_true(json_has(config, "placement.tags"));
    assert_false(json_has(config, "mirror") || json_has(config, "max_age"));
    assert_false(tail_mirror_is_held(config, NULL));
    strbuf_destroy(&text);
}

static void only_that_of_a_stream_in_memory_has_several_replicas(void **state)
{
    (void)state;
    assert_int_equal(
        tail_mirror_replicas(json_span_text("{\"storage\":\"file\",\"num_replicas\":3}")), 1);
    assert_int_equal(tail_mirror_replicas(json_span_text("{\"storage\":\"memory\"}")), 1);
    assert_int_equal(
        tail_mirror_replicas(json_span_text("{\"storage\":\"memory\",\"num_replicas\":2}")), 2);
    assert_int_equal(
        tail_mirror_replicas(json_span_text("{\"storage\":\"memory\",\"num_replicas\":5}")), 3);
}

static void held_one_says_where_reconcile_begins(void **state)
{
    struct strbuf text;
    uint64_t after_seq = 0;
    (void)state;
    strbuf_init(&text, alloc_heap());
    strbuf_put(&text, "{\"subjects\":");
    tail_mirror_put_held_subjects("FARSHORE_TAIL_\"A", 9007199254740993, &text);
    strbuf_put(&text, "}");
    assert_true(tail_mirror_is_held(json_span_buf(&text), &after_seq));
    assert_true(after_seq == 9007199254740993);
    assert_false(tail_mirror_is_held(json_span_text("{\"subjects\":[\"_HELD.A.>\"]}"), NULL));
    assert_false(tail_mirror_is_held(json_span_text("{\"subjects\":[\"orders.7\"]}"), NULL));
    strbuf_destroy(&text);
}

#define QUEUE "{\"retention\":\"workqueue\",\"subjects\":[\"a.>\",\"b\"]}"
#define WORKER(more) "{\"config\":{\"durable_name\":\"w\",\"ack_policy\":\"explicit\"" more "}}"

static bool can_have_one(const char *config, const char *consumers, const char *version)
{
    return tail_mirror_obstacle(json_span_text(config), json_span_text(consumers), version) == NULL;
}

static void a_work_queue_needs_durable_consumers_for_all_its_subjects(void **state)
{
    (void)state;
    assert_false(can_have_one(QUEUE, "[]", "2.15.3"));
    assert_true(can_have_one(QUEUE, "[" WORKER("") "]", "2.10.27"));
    assert_false(can_have_one(QUEUE, "[" WORKER(",\"filter_subject\":\"b\"") "]", "2.15.3"));
    assert_true(can_have_one(
        QUEUE,
        "[" WORKER(",\"filter_subject\":\"b\"") "," WORKER(",\"filter_subjects\":[\"a.>\"]") "]",
        "2.15.3"));
    assert_false(can_have_one(QUEUE, "[{\"config\":{\"ack_policy\":\"explicit\"}}]", "2.15.3"));
    assert_false(can_have_one(
        QUEUE, "[{\"config\":{\"durable_name\":\"JS_MIRROR_x\",\"ack_policy\":\"flow_control\"}}]",
        "2.15.3"));
}

static void interest_streams_and_schedules_need_2_15(void **state)
{
    const char *const configs[] = {"{\"retention\":\"interest\"}",
                                   "{\"allow_msg_schedules\":true}"};
    (void)state;
    for (size_t i = 0; i < 2; i++) {
        assert_false(can_have_one(configs[i], NULL, "2.12.15"));
        assert_false(can_have_one(configs[i], NULL, ""));
        assert_true(can_have_one(configs[i], NULL, "2.15.0"));
    }
    assert_true(tail_mirror_is_too_old("2.9.25"));
    assert_false(tail_mirror_is_too_old("2.10.0") || tail_mirror_is_too_old(""));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(name_leads_back_to_the_origin),
        cmocka_unit_test(name_that_servers_would_refuse_is_reported),
        cmocka_unit_test(a_work_queue_needs_durable_consumers_for_all_its_subjects),
        cmocka_unit_test(interest_streams_and_schedules_need_2_15),
        cmocka_unit_test(new_one_sources_its_origin_and_never_expires),
        cmocka_unit_test(only_that_of_a_stream_in_memory_has_several_replicas),
        cmocka_unit_test(held_one_says_where_reconcile_begins),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
