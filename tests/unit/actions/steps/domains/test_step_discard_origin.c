/*
 * test_step_discard_origin.c - a reply from the wrong JetStream domain proves nothing about an old origin.
 *
 * The linker gives us a server (CMakeLists.txt), which always replies from the domain "west".
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "actions/steps/step.h"
#include "farshore/actions/pair_store.h"

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c) */
enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err);

enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err)
{
    (void)api;
    (void)request;
    (void)err;
    api_reply_end(reply);
    strbuf_init(&reply->body, alloc_heap());
    reply->outcome = OUTCOME_OK;
    strbuf_put(&reply->body, "{\"domain\":\"west\",\"created\":\"2026-01-01T00:00:00Z\","
                             "\"config\":{\"name\":\"A\",\"mirror\":{\"name\":\"A\"}}}");
    return ST_OK;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c) */

static enum step_check check_in(const char *domain)
{
    const struct plan_step step = {.kind = DO_DISCARD_ORIGIN,
                                   .stream = "A",
                                   .region = "rg1",
                                   .values = {{PLAN_DOMAIN, domain}},
                                   .value_count = 1};
    return step_ops_discard_origin.check(&(struct step_ctx){.step = &step});
}

static void a_mirror_in_another_domain_does_not_show_that_the_origin_is_gone(void **state)
{
    (void)state;
    assert_int_equal(check_in("\"west\""), STEP_CHECK_YES);
    assert_int_equal(check_in("\"east\""), STEP_CHECK_NO_RESPONSE);
}

static void a_younger_stream_in_another_domain_allows_no_delete(void **state)
{
    (void)state;
    const struct plan_step step = {.kind = DO_DISCARD_ORIGIN,
                                   .stream = "A",
                                   .expect = "A",
                                   .expect_region = "rg2",
                                   .values = {{PLAN_EXPECT_DOMAIN, "\"east\""}, {PROMOTED_AT, "1"}},
                                   .value_count = 2};
    struct api_reply reply = {0};
    struct err err = {0};
    assert_int_equal(
        step_ops_discard_origin.execute(&(struct step_ctx){.step = &step}, &reply, &err),
        ST_TIMEOUT);
    assert_non_null(strstr(err.text, "does not lead to the JetStream domain east"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_mirror_in_another_domain_does_not_show_that_the_origin_is_gone),
        cmocka_unit_test(a_younger_stream_in_another_domain_allows_no_delete),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
