/*
 * test_mirror_link.c - the wait for a scaled-up mirror that has no contact with its origin.
 *
 * The linker gives us the servers' replies and the clock (CMakeLists.txt).
 */
#include "support/cmocka_all.h"

#include <string.h>
#include <time.h>

#include "farshore/actions/mirror_link.h"
#include "farshore/base/duration.h"
#include "farshore/core/formats/js_errors.h"

#define MIRROR                                                                                     \
    "{\"config\":{\"mirror\":{\"name\":\"A\"%s}},\"created\":\"2026-01-02T00:00:00Z\","            \
    "\"mirror\":{\"active\":-1},\"cluster\":{\"leader\":\"n1\",\"replicas\":[{\"current\":true}]}" \
    "}"

static struct world {
    int64_t now_ns;
    const char *origin_created; /* NULL: the origin does not exist */
    bool is_external;
    unsigned step_downs;
} world;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c) */
int64_t __wrap_clock_mono_ns(void);
int __wrap_nanosleep(const struct timespec *time, struct timespec *rest);
enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err);
enum fs_status __wrap_api_change(struct api *api, const struct api_right *right,
                                 const struct api_request *request, struct api_reply *reply,
                                 struct err *err);

int64_t __wrap_clock_mono_ns(void)
{
    return world.now_ns;
}

int __wrap_nanosleep(const struct timespec *time, struct timespec *rest)
{
    (void)rest;
    world.now_ns += time->tv_sec * NS_PER_S + time->tv_nsec;
    return 0;
}

enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err)
{
    (void)api, (void)err;
    *reply = (struct api_reply){.outcome = OUTCOME_OK};
    strbuf_init(&reply->body, alloc_heap());
    if (strcmp(request->subject, "$JS.API.STREAM.INFO.A_MIRROR") == 0) {
        strbuf_printf(&reply->body, MIRROR,
                      world.is_external ? ",\"external\":{\"api\":\"$JS.EAST.API\"}" : "");
    } else if (world.origin_created != NULL) {
        strbuf_printf(&reply->body, "{\"created\":\"%s\"}", world.origin_created);
    } else {
        reply->outcome = OUTCOME_REFUSED;
        reply->code = JS_ERR_NO_STREAM;
    }
    return ST_OK;
}

enum fs_status __wrap_api_change(struct api *api, const struct api_right *right,
                                 const struct api_request *request, struct api_reply *reply,
                                 struct err *err)
{
    (void)api, (void)right, (void)request, (void)reply, (void)err;
    world.step_downs++;
    return ST_OK;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c) */

static enum fs_status restore(const char *origin_created, bool is_external)
{
    struct err err = {0};
    world = (struct world){
        .now_ns = NS_PER_S, .origin_created = origin_created, .is_external = is_external};
    return mirror_link_restore(NULL, NULL, "west", "A_MIRROR", &err);
}

static void the_wait_ends_if_the_origin_was_deleted_or_created_again(void **state)
{
    (void)state;
    assert_int_equal(restore(NULL, false), ST_OK);
    assert_int_equal(world.step_downs, 1);
    assert_int_equal(restore("2026-01-02T00:00:01Z", false), ST_OK);
    assert_int_equal(world.step_downs, 1);
}

static void the_wait_fails_if_the_origin_exists_or_is_in_another_domain(void **state)
{
    (void)state;
    assert_int_equal(restore("2026-01-01T00:00:00Z", false), ST_TIMEOUT);
    assert_true(world.step_downs > 1);
    assert_int_equal(restore(NULL, true), ST_TIMEOUT);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_wait_ends_if_the_origin_was_deleted_or_created_again),
        cmocka_unit_test(the_wait_fails_if_the_origin_exists_or_is_in_another_domain),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
