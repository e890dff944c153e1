/*
 * test_removed.c - what an origin has removed, and when its word does not count.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "actions/client/bulk.h"
#include "actions/steps/mirrors/removed.h"
#include "farshore/base/array.h"
#include "farshore/core/formats/js_errors.h"

#define DAY(day) "\"2026-03-" day "T00:00:00Z\""
#define STATE(messages, first, last, first_day, more)                                              \
    "\"messages\":" #messages ",\"bytes\":" #messages "00,\"first_seq\":" #first                   \
    ",\"last_seq\":" #last ",\"first_ts\":" DAY(first_day) more
#define LED "\"leader\":\"a\""
#define INFO(name, created, config, cluster, state)                                                \
    "{\"created\":" DAY(created) ",\"config\":{\"name\":\"" name "\"" config "},"                  \
                                 "\"cluster\":{\"name\":\"east\"," cluster "},\"state\":{" state   \
                                 "}}"
#define LIMITS ",\"retention\":\"limits\""
#define ORIGIN(config, state) INFO("A", "01", config, LED, state)
#define MIRROR(state) INFO("M", "02", LIMITS ",\"mirror\":{\"name\":\"A\"}", LED, state)
#define WHOLE MIRROR(STATE(10, 1, 10, "03", ""))

static struct {
    const char *origin, *mirror;
    unsigned lists; /* requests for the gaps */
} servers;
static struct removed removed;
static struct removed_memory memory;
static struct err err;

enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *error);
enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *error)
{
    const char *info =
        strcmp(request->subject, JS_STREAM_INFO "A") == 0 ? servers.origin : servers.mirror;
    (void)api;
    (void)error;
    servers.lists += request->body != NULL ? 1 : 0;
    api_reply_end(reply);
    strbuf_init(&reply->body, alloc_heap());
    strbuf_put(&reply->body, info != NULL ? info : "");
    reply->outcome = info != NULL ? OUTCOME_OK : OUTCOME_REFUSED;
    reply->code = info != NULL ? 0 : JS_ERR_NO_STREAM;
    return ST_OK;
}

typeof(bulk_payload) __wrap_bulk_payload;
size_t __wrap_bulk_payload(struct api *, const char *)
{
    return (size_t)1 << 20;
}

static enum fs_status compare(const char *origin, const char *mirror)
{
    const struct copy_pair pair = {.origin = {"east", "A"}, .mirror = {"west", "M"}};
    servers.origin = origin;
    servers.mirror = mirror;
    servers.lists = 0;
    err_reset(&err);
    return removed_read(&pair, &memory, &removed, &err);
}

static int end(void **state)
{
    (void)state;
    removed_end(&removed);
    removed_memory_end(&memory);
    return 0;
}

static void gaps_are_listed_only_if_the_counts_differ_and_they_are_not_too_many(void **state)
{
    (void)state;
    assert_int_equal(compare(ORIGIN(LIMITS, STATE(8, 5, 12, "04", "")), WHOLE), ST_OK);
    assert_true(removed.scan.excess.total == 4 && servers.lists == 0);
    assert_int_equal(removed_average_bytes(&removed), 100);
    assert_int_equal(
        compare(ORIGIN(LIMITS, STATE(8, 1, 10, "03", "")), MIRROR(STATE(8, 1, 10, "03", ""))),
        ST_OK);
    assert_true(removed.scan.excess.total == 0 && servers.lists == 0);
    assert_int_equal(compare(ORIGIN(LIMITS, STATE(2, 3, 200000, "04", "")), WHOLE), ST_OK);
    assert_true(removed.scan.excess.total == 2 && servers.lists == 0 && removed.has_too_many_gaps);
    assert_int_equal(removed.known_seq, 2);
}

static void gaps_are_listed_again_only_if_there_are_new_ones(void **)
{
    assert_int_equal(compare(ORIGIN(LIMITS, STATE(7, 1, 10, "03", ",\"deleted\":[2,5,6]")), WHOLE),
                     ST_OK);
    assert_true(removed.scan.excess.total == 3 && servers.lists == 1);
    assert_int_equal(compare(ORIGIN(LIMITS, STATE(9, 1, 12, "03", "")), WHOLE), ST_OK);
    assert_true(removed.scan.excess.total == 3 && servers.lists == 0);
    assert_int_equal(compare(ORIGIN(LIMITS, STATE(8, 3, 12, "04", "")), WHOLE), ST_OK);
    assert_true(removed.scan.excess.total == 4 && servers.lists == 0);
    assert_true(seq_set_has(&removed.scan.excess, 6) && !seq_set_has(&removed.scan.excess, 7));
    assert_int_equal(
        compare(ORIGIN(LIMITS, STATE(6, 3, 12, "04", ",\"deleted\":[5,6,8,12]")), WHOLE), ST_OK);
    assert_true(removed.scan.excess.total == 5 && servers.lists == 1);
    assert_int_equal(removed.last_held_seq, 11);
}

static void a_waiting_job_is_not_among_the_finished_ones(void **state)
{
    (void)state;
    assert_int_equal(compare(ORIGIN(",\"retention\":\"workqueue\"",
                                    STATE(3, 4, 10, "04", ",\"deleted\":[5,6,8,9]")),
                             WHOLE),
                     ST_OK);
    for (uint64_t seq = 1; seq <= 11; seq++) {
        assert_int_equal(seq_set_has(&removed.scan.excess, seq), seq != 4 && seq != 7 && seq < 10);
    }
}

static void a_deleted_origin_has_removed_everything(void **state)
{
    (void)state;
    assert_int_equal(compare(NULL, WHOLE), ST_OK);
    assert_true(removed.is_deleted && removed.scan.excess.total == 10);
    assert_int_equal(compare(NULL, INFO("M", "02", LIMITS, LED, STATE(10, 1, 10, "03", ""))),
                     ST_REFUSED);
}

static void an_origin_that_may_have_lost_messages_proves_nothing(void **state)
{
    static const struct {
        const char *origin, *why;
    } cases[] = {
        {INFO("A", "09", LIMITS, LED, STATE(2, 19, 20, "10", "")), "recreated"},
        {ORIGIN(LIMITS, STATE(2, 5, 6, "04", "")), "rolled back"},
        {ORIGIN(LIMITS, STATE(2, 1, 20, "09", "")), "other messages"},
        {ORIGIN(LIMITS, STATE(2, 9, 10, "04", ",\"lost\":{}")), "its disk has lost"},
        {INFO("A", "01", LIMITS, "\"replicas\":[]", STATE(2, 9, 10, "04", "")), "no leader"},
        {INFO("A", "01", LIMITS ",\"num_replicas\":2", LED ",\"replicas\":[{\"offline\":true}]",
              STATE(2, 9, 10, "04", "")),
         "lacks a leader or a replica"},
        {ORIGIN(LIMITS, STATE(3, 1, 10, "03", ",\"deleted\":[2]")), "contradict"},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        assert_int_not_equal(compare(cases[i].origin, WHOLE), ST_OK);
        assert_non_null(strstr(err.text, cases[i].why));
        assert_int_equal(removed.scan.excess.total, 0);
    }
}

static void a_single_replica_that_has_refused_messages_is_left_alone(void **state)
{
    static const char full[] =
        INFO("M", "02", LIMITS ",\"mirror\":{\"name\":\"A\"},\"discard\":\"new\",\"max_msgs\":10",
             LED, STATE(10, 1, 10, "03", ""));
    (void)state;
    assert_int_equal(compare(ORIGIN(LIMITS, STATE(2, 9, 10, "04", "")), full), ST_OK);
    assert_int_equal(compare(ORIGIN(LIMITS, STATE(3, 9, 11, "04", "")), full), ST_REFUSED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(
            gaps_are_listed_only_if_the_counts_differ_and_they_are_not_too_many, end),
        cmocka_unit_test_teardown(gaps_are_listed_again_only_if_there_are_new_ones, end),
        cmocka_unit_test_teardown(a_waiting_job_is_not_among_the_finished_ones, end),
        cmocka_unit_test_teardown(a_deleted_origin_has_removed_everything, end),
        cmocka_unit_test_teardown(an_origin_that_may_have_lost_messages_proves_nothing, end),
        cmocka_unit_test_teardown(a_single_replica_that_has_refused_messages_is_left_alone, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
