/*
 * test_lock_read.c - only the meta leader knows that there is no bucket for the lock.
 *
 * The linker gives us the questions (CMakeLists.txt).
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/actions/api.h"
#include "farshore/actions/lock.h"

static int64_t info_code; /* what STREAM.INFO of the bucket is answered with */

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c) */
enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err);
const char *__wrap_api_route_to(struct api *api, const char *region);

const char *__wrap_api_route_to(struct api *api, const char *region)
{
    (void)api;
    return region;
}

/* Nobody takes the direct get. */
enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err)
{
    (void)api;
    (void)err;
    bool is_info = strstr(request->subject, "STREAM.INFO") != NULL;
    *reply = (struct api_reply){.outcome = OUTCOME_REFUSED,
                                .code = is_info ? info_code : 0,
                                .status = is_info ? 0 : NATS_STATUS_NO_RESPONDERS};
    return ST_OK;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c) */

static enum lock_state read_state(int64_t code)
{
    struct lock_view view;
    info_code = code;
    assert_int_equal(lock_read(NULL, "rg2", "r", &view, NULL), ST_OK);
    return view.state;
}

static void a_server_without_routes_does_not_say_that_the_bucket_is_gone(void **state)
{
    (void)state;
    assert_int_equal(read_state(10008), LOCK_SILENT);
    assert_int_equal(read_state(0), LOCK_SILENT);
}

static void the_meta_leader_does(void **state)
{
    (void)state;
    assert_int_equal(read_state(10059), LOCK_MISSING);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_server_without_routes_does_not_say_that_the_bucket_is_gone),
        cmocka_unit_test(the_meta_leader_does),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
