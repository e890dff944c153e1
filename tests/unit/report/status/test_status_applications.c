/*
 * test_status_applications.c - what `status` prints about applications after a move.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/report/status.h"
#include "support/core/applications_world.h"

#define LAG_WARN_NS (60 * NS_PER_S)

static void expect(const char *text, bool is_printed)
{
    struct strbuf out;
    strbuf_init(&out, alloc_heap());
    struct json_out json = json_out_object(&out);
    status_json(world.model, LAG_WARN_NS, NULL, &json);
    json_close(&json, '}');
    status_text(world.model, LAG_WARN_NS, NULL, false, &out);
    if ((strstr(out.text, text) != NULL) != is_printed) {
        fail_msg("\"%s\" in: %s", text, strchr(out.text, '\n'));
    }
    strbuf_destroy(&out);
}

static void without_a_move_there_is_no_text(void **state)
{
    (void)state;
    expect("\"applications\":null", true);
    expect("applications: ", false);
}

static void the_text_lists_only_those_that_are_not_back(void **state)
{
    (void)state;
    kill_rg1();
    fail_over_to_rg2();
    clients[0].counts[1] = 3;
    pass_with_clients(2);
    expect("\"applications\":{\"state\":\"MISSING\",", true);
    expect("\"list\":[{\"state\":\"MISSING\",\"kind\":\"consumer\",\"account\":\"APP\",\"stream\":"
           "\"ORDERS\",\"name\":\"billing\",\"connections_before\":null,\"connections\":null,"
           "\"pending\":42,\"back_at\":null,",
           true);
    expect("\"name\":\"orders-api\",\"connections_before\":3,\"connections\":3,", true);
    expect("applications: 0 of 1 consumer and 1 of 2 clients back in rg2; 2 missing\n", true);
    expect("MISSING  0 of 1 connected\n", true);
    expect("\norders-api", false);
}

static void without_a_baseline_there_are_no_counts(void **state)
{
    (void)state;
    kill_rg1();
    start_later();
    start_tracking();
    fail_over_to_rg2();
    pass_with_clients(2);
    expect("\"applications\":{\"state\":\"UNKNOWN\",", true);
    expect("\"working_at\":null,\"consumers\":null,\"clients\":null,\"list\":[]", true);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, applications_begin, names_end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(without_a_move_there_is_no_text),
        TEST(the_text_lists_only_those_that_are_not_back),
        TEST(without_a_baseline_there_are_no_counts),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
