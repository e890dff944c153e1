/*
 * test_placement.c - whether a region can host a stream under its owner's placement.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "farshore/base/array.h"
#include "farshore/core/formats/placement.h"
#include "support/core/stores.h"

#define PLACED(members) "{\"name\":\"A\",\"placement\":{" members "}}"
#define SERVER(tags) "{\"cluster\":\"west-1\",\"tags\":[" tags "]}"
#define SERVERS                                                                                    \
    "[" SERVER("\"ssd\",\"az:a\"") "," SERVER("\"ssd\",\"az:b\"") "," SERVER(                      \
        "\"ssd\",\"!jetstream\"") ",{}]"

static void a_placement_is_kept_only_where_the_servers_would_accept_it(void **state)
{
    (void)state;
    static const struct {
        const char *config, *servers;
        int64_t replicas;
        enum placement_fit fit;
    } cases[] = {
        {"{\"name\":\"A\"}", NULL, 3, PLACEMENT_KEPT},
        {"{\"placement\":null}", SERVERS, 5, PLACEMENT_KEPT},
        {PLACED("\"cluster\":\"\",\"tags\":[]"), NULL, 3, PLACEMENT_KEPT},
        {PLACED("\"cluster\":\"west\""), NULL, 3, PLACEMENT_KEPT},
        {PLACED("\"cluster\":\"west-1\""), SERVERS, 3, PLACEMENT_KEPT},
        {PLACED("\"cluster\":\"east\""), SERVERS, 1, PLACEMENT_OTHER_CLUSTER},
        {PLACED("\"cluster\":\"east\",\"tags\":[\"ssd\"]"), SERVERS, 1, PLACEMENT_OTHER_CLUSTER},
        {PLACED("\"tags\":[\"SSD\"]"), SERVERS, 2, PLACEMENT_KEPT},
        {PLACED("\"tags\":[\"ssd\"]"), SERVERS, 3, PLACEMENT_LACKS_TAGS},
        {PLACED("\"tags\":[\"ssd\",\"az:a\"]"), SERVERS, 1, PLACEMENT_KEPT},
        {PLACED("\"tags\":[\"az:b\",\"az:a\"]"), SERVERS, 1, PLACEMENT_LACKS_TAGS},
        {PLACED("\"tags\":[\"!az:a\"]"), SERVERS, 2, PLACEMENT_KEPT},
        {PLACED("\"tags\":[\"!ssd\"]"), SERVERS, 2, PLACEMENT_LACKS_TAGS},
        {PLACED("\"cluster\":\"west\",\"tags\":[\"hdd\"]"), SERVERS, 1, PLACEMENT_LACKS_TAGS},
        {PLACED("\"tags\":[\"ssd\"]"), NULL, 1, PLACEMENT_TAGS_UNKNOWN},
        {PLACED("\"tags\":[\"ssd\"]"), "[]", 1, PLACEMENT_TAGS_UNKNOWN},
    };
    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        enum placement_fit fit = placement_fit_in(json_span_text(cases[i].config), "west",
                                                  stores_of(cases[i].servers), cases[i].replicas);
        if (fit != cases[i].fit) {
            fail_msg("case %zu, %s: got %d", i, cases[i].config, (int)fit);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_placement_is_kept_only_where_the_servers_would_accept_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
