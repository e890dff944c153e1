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
static int follower_seq;        /* what the follower has stored, at its last JSZ */

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c) */
enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err);
enum fs_status __wrap_mirror_link_restore(struct api *api, const struct api_right *right,
                                          const char *region, const char *mirror, struct err *err);

enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err)
{
    (void)api;
    (void)err;
    api_reply_end(reply);
    strbuf_init(&reply->body, alloc_heap());
    reply->outcome = OUTCOME_OK;
    if (strstr(request->subject, "JSZ") != NULL) {
        follower_seq += 300;
        strbuf_printf(&reply->body,
                      "{\"data\":{\"account_details\":[{\"name\":\"APP\",\"stream_detail\":["
                      "{\"name\":\"M\",\"config\":{},\"state\":{\"messages\":%d,\"bytes\":9,"
                      "\"first_seq\":1,\"last_seq\":%d}}]}]}}",
                      follower_seq, follower_seq);
        return ST_OK;
    }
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

/* The leader reports a follower as current as soon as it has sent it the last message. */
static void a_copy_that_will_answer_gets_waits_for_its_followers_to_store_it(void **state)
{
    (void)state;
    const struct plan_step step = {.kind = DO_CLONE,
                                   .account = "APP",
                                   .stream = "M",
                                   .expect = "A",
                                   .body = "{\"num_replicas\":2}",
                                   .values = {{PLAN_CATCH_UP, "true"}},
                                   .value_count = 1};
    struct step_value *values = NULL;
    struct step_ctx ctx = {.step = &step, .body = step.body, .values = &values};
    origin_info =
        "{\"config\":{\"allow_direct\":true,\"num_replicas\":2,\"mirror\":{\"name\":\"A\"}},"
        "\"state\":{\"messages\":900,\"bytes\":90000000,\"first_seq\":1,\"last_seq\":900},"
        "\"cluster\":{\"leader\":\"n1\",\"replicas\":[{\"name\":\"n2\",\"current\":true}]}}";
    assert_int_equal(step_begin(&ctx, &(struct err){0}), ST_OK);
    assert_true(step_values_add(&values, &step, STEP_MIRRORED, "900")); /* needs no journal */
    assert_int_equal(step_ops_clone.check(&ctx), STEP_CHECK_YES);
    assert_int_equal(follower_seq, 900);
    step_values_free(&values);
    origin_info = NULL;
    step_end(&ctx);
}

static void a_fenced_stream_with_the_name_is_the_deleted_one_and_is_waited_for(void **state)
{
    (void)state;
    const struct plan_step step = {.kind = DO_CLONE, .stream = "M", .expect = "A", .body = "{}"};
    struct step_ctx ctx = {.step = &step, .body = step.body};
    struct api_reply reply = {0};
    struct err err = {0};
    origin_info = "{\"config\":{\"subjects\":[\"_FENCED.M.>\"]},"
                  "\"state\":{\"messages\":1,\"bytes\":9,\"first_seq\":1,\"last_seq\":1}}";
    assert_int_equal(step_begin(&ctx, &err), ST_OK);
    assert_int_equal(step_ops_clone.check(&ctx), STEP_CHECK_NO_RESPONSE);
    assert_null(strstr(ctx.text, "another client"));
    assert_int_equal(step_ops_clone.execute(&ctx, &reply, &err), ST_TIMEOUT);
    origin_info = NULL;
    api_reply_end(&reply);
    step_end(&ctx);
}

static int64_t room_for(const char *config, uint64_t held_bytes)
{
    const struct plan_step step = {.values = {{PLAN_NEEDS_ROOM, "true"}}, .value_count = 1};
    return step_copy_room(&step, json_span_text(config), held_bytes);
}

/* A meta leader without a store refuses to raise the limit later. */
static void a_full_copy_is_created_with_space_for_the_marker(void **state)
{
    (void)state;
    assert_int_equal(room_for("{\"max_bytes\":1000000}", 1000000), 1000000 + 65536);
    assert_int_equal(room_for("{\"max_bytes\":1000000}", 500000), 0);
    assert_int_equal(room_for("{\"max_bytes\":1000000,\"discard\":\"new\"}", 1000000),
                     1100000 + 65536);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_step_says_whether_the_mirror_has_connected),
        cmocka_unit_test(before_2_11_a_buckets_mirror_begins_with_all_replicas),
        cmocka_unit_test(a_copy_that_will_answer_gets_waits_for_its_followers_to_store_it),
        cmocka_unit_test(a_fenced_stream_with_the_name_is_the_deleted_one_and_is_waited_for),
        cmocka_unit_test(a_full_copy_is_created_with_space_for_the_marker),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
