/*
 * test_status_harm.c - what `status` prints after a return without a gate.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "report/status/status.h"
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

#define TEST(name) cmocka_unit_test_setup_teardown(name, names_begin, names_end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(two_writers_are_critical_and_every_format_has_the_count),
        TEST(a_return_that_was_not_watched_is_unknown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
