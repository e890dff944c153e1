/*
 * test_closed_consumer.c - a consumer that an interrupted run left closed ends open.
 *
 * The linker gives us the servers (CMakeLists.txt).
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "actions/steps/step.h"
#include "farshore/base/text.h"

#define CLOSED(policy)                                                                             \
    "{\"config\":{\"durable_name\":\"c\"," policy ",\"max_expires\":1000000,"                      \
    "\"description\":\"farshore: being moved to its ack "                                          \
    "floor\"},\"delivered\":{\"stream_seq\":600}}"

static const char *existing;
static char created[1024]; /* the body of the create that the servers accepted */

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c) */
enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err);
enum fs_status __wrap_api_change(struct api *api, const struct api_right *right,
                                 const struct api_request *request, struct api_reply *reply,
                                 struct err *err);

static void reply_with(struct api_reply *reply, const char *body)
{
    api_reply_end(reply);
    strbuf_init(&reply->body, alloc_heap());
    strbuf_put(&reply->body, body);
    reply->outcome = OUTCOME_OK;
}

enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err)
{
    (void)api, (void)err;
    reply_with(reply, strstr(request->subject, "CONSUMER") != NULL
                          ? existing
                          : "{\"config\":{\"name\":\"A\"},\"state\":{\"messages\":600,\"bytes\":9,"
                            "\"first_seq\":1,\"last_seq\":600}}");
    return ST_OK;
}

enum fs_status __wrap_api_change(struct api *api, const struct api_right *right,
                                 const struct api_request *request, struct api_reply *reply,
                                 struct err *err)
{
    (void)api, (void)right, (void)err;
    reply_with(reply, "{\"delivered\":{\"stream_seq\":499}}");
    if (strstr(request->subject, "DELETE") != NULL) {
        existing = NULL;
    } else if (existing != NULL) {
        reply->outcome = OUTCOME_REFUSED;
        reply->code = 10148; /* it exists */
    } else {
        text_copy(created, sizeof(created), request->body);
        existing = created;
    }
    return ST_OK;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c) */

static void expect_opened(const char *info)
{
    const struct plan_step step = {.kind = DO_CONSUMER,
                                   .stream = "A",
                                   .consumer = "c",
                                   .subject = "$JS.API.CONSUMER.CREATE.A.c",
                                   .values = {{"ack_seq", "499"}},
                                   .value_count = 1};
    struct step_value *values = NULL;
    struct step_ctx ctx = {.step = &step,
                           .values = &values,
                           .body = "{\"config\":{\"durable_name\":\"c\",\"deliver_policy\":\"by_"
                                   "start_sequence\",\"opt_start_seq\":500}}"};
    struct api_reply reply = {0};
    existing = info;
    created[0] = '\0';
    assert_int_equal(step_ops_consumer.check(&ctx), STEP_CHECK_NO);
    assert_int_equal(step_ops_consumer.execute(&ctx, &reply, &(struct err){0}), ST_OK);
    assert_non_null(strstr(created, "\"opt_start_seq\":500"));
    assert_null(strstr(created, "max_expires"));
    api_reply_end(&reply);
}

static void it_is_created_again_with_the_planned_config(void **state)
{
    (void)state;
    expect_opened(CLOSED("\"deliver_policy\":\"new\""));
    expect_opened(CLOSED("\"deliver_policy\":\"by_start_sequence\",\"opt_start_seq\":601"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(it_is_created_again_with_the_planned_config),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
