/*
 * test_step_follow.c - when one of farshore's own streams has come to the region that stands by.
 *
 * The linker gives us the servers' answer (CMakeLists.txt).
 */
#include "actions/steps/step.h"
#include "support/cmocka_all.h"

#include <string.h>

static const char *answer;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c) */
enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err);

enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err)
{
    (void)api;
    (void)err;
    assert_string_equal(request->subject, "$JS.API.STREAM.INFO.KV_FARSHORE_LOCK");
    api_reply_end(reply);
    strbuf_init(&reply->body, alloc_heap());
    strbuf_put(&reply->body, answer);
    reply->outcome = strstr(answer, "err_code") != NULL ? OUTCOME_REFUSED : OUTCOME_OK;
    reply->code = strstr(answer, "10059") != NULL ? 10059 : 0;
    return ST_OK;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c) */

static enum step_check look(const char *info)
{
    const struct plan_step step = {.kind = DO_FOLLOW,
                                   .account = "APP",
                                   .stream = "KV_FARSHORE_LOCK",
                                   .expect = "rg1",
                                   .values = {{"away", "\"rg2\""}},
                                   .value_count = 1};
    struct step_ctx ctx = {.step = &step};
    answer = info;
    assert_int_equal(step_begin(&ctx, NULL), ST_OK);
    enum step_check checked = step_ops_follow.check(&ctx);
    step_end(&ctx);
    return checked;
}

#define CONFIG "{\"config\":{\"num_replicas\":3,\"placement\":{\"cluster\":\"rg1\"}},\"cluster\":"
#define YES "{\"current\":true}"
#define NO "{\"current\":false}"

static void it_has_come_with_its_leader_and_all_replicas(void **state)
{
    (void)state;
    assert_int_equal(
        look(CONFIG "{\"name\":\"rg2\",\"leader\":\"b\",\"replicas\":[" YES "," YES "]}}"),
        STEP_CHECK_NO);
    assert_int_equal(look(CONFIG "{\"name\":\"rg1\",\"replicas\":[" YES "," YES "]}}"),
                     STEP_CHECK_NO);
    assert_int_equal(
        look(CONFIG "{\"name\":\"rg1\",\"leader\":\"a\",\"replicas\":[" YES "," NO "]}}"),
        STEP_CHECK_NO);
    assert_int_equal(
        look(CONFIG "{\"name\":\"rg1\",\"leader\":\"a\",\"replicas\":[" YES "," YES "," YES "]}}"),
        STEP_CHECK_NO); /* the old ones have not left */
    assert_int_equal(
        look(CONFIG "{\"name\":\"rg1\",\"leader\":\"a\",\"replicas\":[" YES "," YES "]}}"),
        STEP_CHECK_YES);
    assert_int_equal(look("{\"config\":{\"num_replicas\":1},\"cluster\":"
                          "{\"name\":\"rg1\",\"leader\":\"a\"}}"),
                     STEP_CHECK_YES);
}

static void a_stream_in_place_does_not_wait_for_a_server_that_is_down(void **state)
{
#define DOWN "{\"current\":false,\"active\":9000000000}"
    (void)state;
    assert_int_equal(
        look(CONFIG "{\"name\":\"rg1\",\"leader\":\"a\",\"replicas\":[" YES "," DOWN "]}}"),
        STEP_CHECK_YES);
    assert_int_equal(
        look(CONFIG "{\"name\":\"rg1\",\"leader\":\"a\",\"replicas\":[" DOWN "," DOWN "]}}"),
        STEP_CHECK_NO);
}

static void what_is_nothing_to_these_regions_stays(void **state)
{
    (void)state;
    assert_int_equal(
        look("{\"config\":{\"num_replicas\":1},\"cluster\":{\"name\":\"rg3\",\"leader\":"
             "\"c\"}}"),
        STEP_CHECK_YES);
    assert_int_equal(look("{\"config\":{\"placement\":{\"tags\":[\"safe\"]}},\"cluster\":"
                          "{\"name\":\"rg2\",\"leader\":\"b\"}}"),
                     STEP_CHECK_YES);
    assert_int_equal(look("{\"config\":{\"placement\":{\"tags\":[]}},\"cluster\":"
                          "{\"name\":\"rg2\",\"leader\":\"b\"}}"),
                     STEP_CHECK_NO);
    assert_int_equal(look("{\"error\":{\"err_code\":10059}}"), STEP_CHECK_YES);
    assert_int_equal(look("{\"error\":{\"err_code\":10100}}"), STEP_CHECK_NO);
    assert_int_equal(look("{\"config\":{}}"), STEP_CHECK_NO_RESPONSE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(it_has_come_with_its_leader_and_all_replicas),
        cmocka_unit_test(a_stream_in_place_does_not_wait_for_a_server_that_is_down),
        cmocka_unit_test(what_is_nothing_to_these_regions_stays),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
