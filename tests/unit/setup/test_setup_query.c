/*
 * test_setup_query.c - setup lists a queue's consumers again while one of them elects its leader.
 *
 * The linker gives us the lists (CMakeLists.txt).
 */
#include "support/cmocka_all.h"

#include "farshore/setup/setup_query.h"

static unsigned failures, lists;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c) */
enum fs_status __wrap_api_list_consumers(struct api *api, const char *region, const char *stream,
                                         struct strbuf *out, bool *is_named, struct err *err);

enum fs_status __wrap_api_list_consumers(struct api *, const char *, const char *,
                                         struct strbuf *out, bool *, struct err *)
{
    strbuf_put(out, lists < failures ? "[]" : "[{\"name\":\"worker\"}]");
    return lists++ < failures ? ST_TIMEOUT : ST_OK;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c) */

static void check_list(const char *leader, unsigned failing, const char *expected)
{
    struct ready_facts facts;
    struct ready_stream queue = {.name = "JOBS", .retention = "workqueue", .leader = leader};
    failures = failing;
    lists = 0;
    ready_facts_begin(&facts, alloc_heap());
    setup_query_consumers(NULL, &facts, &queue);
    assert_string_equal(queue.consumer_list != NULL ? queue.consumer_list : "unknown", expected);
    ready_facts_end(&facts);
}

static void a_list_that_fails_once_is_requested_again(void **)
{
    check_list("east-n1", 1, "[{\"name\":\"worker\"}]");
}

static void a_list_that_keeps_failing_is_unknown(void **)
{
    check_list("east-n1", 100, "unknown");
}

static void a_queue_without_a_leader_is_asked_once(void **)
{
    check_list(NULL, 1, "unknown");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_list_that_fails_once_is_requested_again),
        cmocka_unit_test(a_list_that_keeps_failing_is_unknown),
        cmocka_unit_test(a_queue_without_a_leader_is_asked_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
