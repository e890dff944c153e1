/*
 * test_step_clone.c - how a new mirror begins, and that one without a link is not reported as catching up.
 *
 * The linker gives us the servers (CMakeLists.txt).
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "actions/steps/step.h"

static enum fs_status link_status;
static const char *origin_info; /* NULL: the reply is a mirror's */

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c) */
enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err);
enum fs_status __wrap_mirror_link_restore(struct api *api, const struct api_right *right,
                                          const char *region, const char *mirror, struct err *err);

enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err)
{
    (void)api;
    (void)request;
    (void)err;
    api_reply_end(reply);
    strbuf_init(&reply->body, alloc_heap());
    reply->outcome = OUTCOME_OK;
    strbuf_put(&reply->body,
               origin_info != NULL
                   ? origin_info
                   : "{\"config\":{\"num_replicas\":3,\"mirror\":{\"name\":\"A\"}},"
                     "\"state\":{\"messages\":0,\"bytes\":0,\"first_seq\":0,\"last_seq\":0}}");
    return ST_OK;
}

enum fs_status __wrap_mirror_link_restore(struct api *api, const struct api_right *right,
                                          const char *region, const char *mirror, struct err *err)
{
    (void)api;
    (void)right;
    (void)region;
    (void)mirror;
    (void)err;
    return link_status;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c) */

static void expect_text(enum fs_status status, const char *words)
{
    const struct plan_step step = {
        .kind = DO_CLONE, .stream = "M", .expect = "A", .body = "{\"num_replicas\":3}"};
    struct step_ctx ctx = {.step = &step, .body = step.body};
    struct api_reply reply = {0};
    struct err err = {0};
    link_status = status;
    assert_int_equal(step_begin(&ctx, &err), ST_OK);
    assert_int_equal(step_ops_clone.execute(&ctx, &reply, &err), ST_OK);
    assert_int_equal(step_ops_clone.check(&ctx), STEP_CHECK_YES);
    assert_non_null(strstr(ctx.text, words));
    api_reply_end(&reply);
    step_end(&ctx);
}

static void the_step_says_whether_the_mirror_has_connected(void **state)
{
    (void)state;
    expect_text(ST_OK, "catches up in the background");
    expect_text(ST_TIMEOUT, "HAS NOT CONNECTED");
}

static enum mirror_start start_for(const char *info)
{
    const struct plan_step step = {.kind = DO_CLONE, .stream = "M", .expect = "A"};
    struct stream_state origin = {0};
    enum mirror_start start = MIRROR_STARTS_WHOLE;
    origin_info = info;
    assert_true(step_query_mirrored(&(struct step_ctx){.step = &step}, &origin, &start));
    origin_info = NULL;
    return start;
}

static void before_2_11_a_buckets_mirror_begins_with_all_replicas(void **state)
{
    (void)state;
#define ORIGIN(config)                                                                             \
    "{\"config\":{\"allow_direct\":true," config "},"                                              \
    "\"state\":{\"messages\":1,\"bytes\":9,\"first_seq\":22,\"last_seq\":22}}"
    assert_int_equal(start_for(ORIGIN("\"name\":\"KV_A\"")), MIRROR_STARTS_WHOLE);
    assert_int_equal(start_for(ORIGIN("\"name\":\"A\"")), MIRROR_COPIES_SINGLE);
    assert_int_equal(start_for(ORIGIN("\"name\":\"KV_A\",\"metadata\":{\"_nats.level\":\"1\"}")),
                     MIRROR_COPIES_SINGLE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_step_says_whether_the_mirror_has_connected),
        cmocka_unit_test(before_2_11_a_buckets_mirror_begins_with_all_replicas),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
