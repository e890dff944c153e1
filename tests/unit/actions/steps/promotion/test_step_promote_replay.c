/*
 * test_step_promote_replay.c - which promoted streams are declared again, for a server's restart,
 * and a promotion that the stream's owner has overtaken.
 *
 * The linker gives us the servers (CMakeLists.txt).
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "actions/steps/step.h"
#include "farshore/core/formats/js_errors.h"

static struct servers {
    int replicas, level;
    bool is_declared, refuses;
} servers;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c) */
enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err);
enum fs_status __wrap_api_change(struct api *api, const struct api_right *right,
                                 const struct api_request *request, struct api_reply *reply,
                                 struct err *err);

enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err)
{
    (void)api, (void)request, (void)err;
    api_reply_end(reply);
    strbuf_init(&reply->body, alloc_heap());
    reply->outcome = OUTCOME_OK;
    strbuf_printf(&reply->body,
                  "{\"config\":{\"name\":\"A\",\"subjects\":[\"a\"],"
                  "\"num_replicas\":%d,\"metadata\":{\"_nats.level\":\"%d\"}},"
                  "\"cluster\":{\"name\":\"rg2\",\"leader\":\"n1\"}}",
                  servers.replicas, servers.level);
    return ST_OK;
}

enum fs_status __wrap_api_change(struct api *api, const struct api_right *right,
                                 const struct api_request *request, struct api_reply *reply,
                                 struct err *err)
{
    (void)right;
    if (servers.refuses) {
        reply->outcome = OUTCOME_REFUSED;
        reply->code = JS_ERR_INVALID_CONFIG;
        return ST_OK;
    }
    if (strcmp(request->subject, "$JS.API.STREAM.CREATE.A") == 0) {
        assert_non_null(strstr(request->body, "\"subjects\":[\"a\"]"));
        servers.is_declared = true;
    }
    return __wrap_api_read(api, request, reply, err);
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c) */

static bool is_declared(int replicas, int level)
{
    const struct plan_step step = {.kind = DO_PROMOTE,
                                   .stream = "A",
                                   .subject = "$JS.API.STREAM.UPDATE.A",
                                   .body = "{\"name\":\"A\",\"subjects\":[\"a\"]}"};
    struct step_ctx ctx = {.step = &step, .body = step.body};
    struct api_reply reply = {0};
    struct err err = {0};
    servers = (struct servers){.replicas = replicas, .level = level};
    assert_int_equal(step_begin(&ctx, &err), ST_OK);
    assert_int_equal(step_ops_promote.execute(&ctx, &reply, &err), ST_OK);
    api_reply_end(&reply);
    step_end(&ctx);
    return servers.is_declared;
}

static void only_a_stream_with_one_replica_before_2_15_is_declared_again(void **state)
{
    (void)state;
    assert_true(is_declared(1, 3));
    assert_true(is_declared(1, 4));
    assert_false(is_declared(1, 5));
    assert_false(is_declared(3, 3));
}

/* As when the owner's update has set deny_delete since the step's check. */
static void a_refusal_is_harmless_if_the_owner_has_promoted_the_copy(void **state)
{
    const struct plan_step step = {.kind = DO_PROMOTE,
                                   .stream = "A",
                                   .subject = "$JS.API.STREAM.UPDATE.A",
                                   .body = "{\"name\":\"A\",\"subjects\":[\"a\"]}",
                                   .values = {{PLAN_INTERIM, "\"A_MIRROR\""}},
                                   .value_count = 1};
    struct step_ctx ctx = {.step = &step, .body = step.body};
    struct api_reply reply = {0};
    (void)state;
    servers = (struct servers){.replicas = 3, .refuses = true};
    assert_int_equal(step_begin(&ctx, NULL), ST_OK);
    assert_int_equal(step_ops_promote.execute(&ctx, &reply, NULL), ST_OK);
    assert_int_equal(reply.outcome, OUTCOME_OK);
    assert_true(reply.is_confirmed);
    api_reply_end(&reply);
    step_end(&ctx);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_stream_with_one_replica_before_2_15_is_declared_again),
        cmocka_unit_test(a_refusal_is_harmless_if_the_owner_has_promoted_the_copy),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
