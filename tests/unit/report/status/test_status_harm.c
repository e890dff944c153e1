/*
 * test_status_harm.c - what `status` prints after a return without a gate, and about farshore's own streams.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/core/views/state_trouble.h"
#include "farshore/report/status.h"
#include "support/core/names_world.h"

#define LAG_WARN_NS (60 * NS_PER_S)

static void expect(const char *const *texts)
{
    struct strbuf out;
    strbuf_init(&out, alloc_heap());
    struct json_out json = json_out_object(&out);
    status_json(world.model, LAG_WARN_NS, NULL, &json);
    json_close(&json, '}');
    status_text(world.model, LAG_WARN_NS, NULL, false, &out);
    status_prometheus(world.model, LAG_WARN_NS, &out);
    for (; *texts != NULL; texts++) {
        if (strstr(out.text, *texts) == NULL) {
            fail_msg("the output lacks: %s", *texts);
        }
    }
    strbuf_destroy(&out);
}

static void two_writers_are_critical_and_every_format_has_the_count(void **state)
{
    char why[256];
    (void)state;
    play_harmful_return();
    assert_int_equal(status_evaluate(world.model, LAG_WARN_NS, why, sizeof(why)), STATUS_CRITICAL);
    assert_non_null(strstr(why, "KV_LOCKS had two writers"));
    expect((const char *const[]){
        "\"stream\":\"ORDERS\",\"region\":\"rg1\",\"state\":\"WRITES\",\"writes_at_least\":14,",
        "at least 16\n", "SPLIT BRAIN: restart the applications that hold locks",
        "farshore_stale_copy_writes{account=\"APP\",stream=\"KV_LOCKS\",region=\"rg1\"} 2\n",
        "{kind=\"CONSUMER STOPPED\",account=\"APP\",stream=\"ORDERS\",consumer=\"new\"} 1\n",
        NULL});
}

static void a_return_that_was_not_watched_is_unknown(void **state)
{
    (void)state;
    play_harmful_return();
    start_later();
    pass(10);
    expect((const char *const[]){
        "\"state\":\"NOT WATCHED\",\"writes_at_least\":null,\"returned_at\":null",
        "unknown: the return was not watched", NULL});
}

static void report_no_heartbeat(const char *trouble)
{
    world_post(&world, &(struct event){.type = EVT_OBSERVER,
                                       .u.observer = {.age_ns = -1, .trouble = trouble}});
}

static void an_unreachable_state_bucket_is_a_warning_and_the_next_step(void **state)
{
    char why[256];
    (void)state;
    pass(5);
    report_no_heartbeat(STATE_TROUBLE_SILENT); /* it was never created */
    assert_int_equal(status_evaluate(world.model, LAG_WARN_NS, why, sizeof(why)), STATUS_OK);
    streams[EXTRA] = streams[MIRROR];
    streams[EXTRA].name = "KV_FARSHORE_STATE";
    streams[EXTRA].origin = NULL;
    streams[EXTRA].created_ns = world.at_ns;
    pass(2);
    assert_null(view_state_trouble(world.model)); /* it is new, and will be read again */
    pass(10);
    expect((const char *const[]){("WARNING: " STATE_TROUBLE_SILENT "\n"),
                                 ("next: run `farshore check`: " STATE_TROUBLE_SILENT), NULL});
    report_no_heartbeat(STATE_TROUBLE_UNCONNECTED);
    assert_int_equal(step().severity, SEV_WARN);
    report_no_heartbeat(STATE_TROUBLE_NO_BUCKET);
    assert_int_equal(status_evaluate(world.model, LAG_WARN_NS, why, sizeof(why)), STATUS_WARNING);
    assert_string_equal(why, "bucket FARSHORE_STATE exists, but has no responders");
    world_post(&world, &(struct event){.type = EVT_OBSERVER, .u.observer = {.host = "watch1"}});
    assert_int_equal(status_evaluate(world.model, LAG_WARN_NS, why, sizeof(why)), STATUS_OK);
}

static void refused_messages_that_wait_are_named_by_next(void **state)
{
    (void)state;
    streams[EXTRA] = streams[MIRROR];
    streams[EXTRA].name = "FARSHORE_REFUSED_ORDERS";
    streams[EXTRA].origin = NULL;
    pass(5);
    assert_int_equal(step().severity, SEV_INFO);
    expect((const char *const[]){("next: run `farshore plan reconcile`: refused or conflicting "
                                  "messages of ORDERS still wait"),
                                 "\"step\":\"nothing\"", NULL});
    streams[EXTRA].servers = 0;
    pass(15);
    assert_null(strstr(step().text, "still wait"));
}

static void pass_with_unmirrored(const char *account, unsigned seconds)
{
    for (unsigned i = 0; i < seconds; i++) {
        struct event event = world_stream(account, "S2", 0, 5);
        event.u.stream.created_ns = 0;
        world_post(&world, &event);
        pass(1);
    }
}

static void a_new_stream_without_a_mirror_is_mentioned_before_it_is_a_warning(void **state)
{
    (void)state;
    pass_with_unmirrored("APP", 4);
    expect((const char *const[]){"OK: 1 stream has no mirror in rg2 yet", NULL});
    pass_with_unmirrored("APP", 10);
    expect((const char *const[]){"WARNING: stream S2 has no mirror in rg2", NULL});
}

static void among_several_accounts_a_stream_without_a_mirror_has_its_account(void **state)
{
    (void)state;
    pass_with_unmirrored("SHOP", 14);
    expect((const char *const[]){"stream SHOP/S2 has no mirror", "a mirror of SHOP/S2 in", NULL});
}

static void a_full_stream_is_not_also_nearly_full(void **state)
{
    struct strbuf out;
    (void)state;
    streams[ORIGIN].more = ",\"discard\":\"new\",\"max_msgs\":10";
    pass(30);
    strbuf_init(&out, alloc_heap());
    status_text(world.model, LAG_WARN_NS, NULL, false, &out);
    assert_non_null(strstr(out.text, "stream ORDERS is full"));
    assert_null(strstr(out.text, "% full"));
    strbuf_destroy(&out);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, names_begin, names_end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(refused_messages_that_wait_are_named_by_next),
        TEST(among_several_accounts_a_stream_without_a_mirror_has_its_account),
        TEST(a_new_stream_without_a_mirror_is_mentioned_before_it_is_a_warning),
        TEST(an_unreachable_state_bucket_is_a_warning_and_the_next_step),
        TEST(two_writers_are_critical_and_every_format_has_the_count),
        TEST(a_return_that_was_not_watched_is_unknown),
        TEST(a_full_stream_is_not_also_nearly_full),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
