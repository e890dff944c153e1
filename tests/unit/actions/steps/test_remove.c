/*
 * test_remove.c - an old origin is deleted only while its successor has what was compared.
 *
 * The linker gives us the servers and the journal (CMakeLists.txt).
 */
#include "support/cmocka_all.h"

#include <inttypes.h>
#include <string.h>

#include "actions/steps/step.h"
#include "support/actions/marked_stream.h"

static uint64_t last_seqs[2]; /* the origin's, its successor's */
static unsigned deleted;
static const char *heir_config = "{\"subjects\":[\"a\"]}";

/* The origin's consumer O1PdpJqI, which the successor does not have. */
static struct {
    unsigned lists_missing; /* so many CONSUMER.LIST responses name it under "missing" */
    const char *config;     /* in its CONSUMER.INFO; NULL: "consumer not found" */
} consumer;

static void answer_about_consumers(const char *subject, struct api_reply *reply)
{
    if (strstr(subject, "CONSUMER.LIST") != NULL) {
        strbuf_printf(&reply->body, "{\"total\":0,\"consumers\":[]%s}",
                      consumer.lists_missing > 0 ? ",\"missing\":[\"O1PdpJqI\"]" : "");
        consumer.lists_missing -= consumer.lists_missing > 0 ? 1 : 0;
    } else if (strstr(subject, "INFO.A.O1PdpJqI") != NULL && consumer.config != NULL) {
        strbuf_printf(&reply->body, "{\"name\":\"O1PdpJqI\",\"config\":%s}", consumer.config);
    } else {
        reply->outcome = OUTCOME_REFUSED;
        reply->status = 404;
        reply->code = 10014;
    }
}

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c) */
enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err);
enum fs_status __wrap_api_change(struct api *api, const struct api_right *right,
                                 const struct api_request *request, struct api_reply *reply,
                                 struct err *err);
enum fs_status __wrap_journal_value(struct journal *journal, const char *step, const char *name,
                                    const char *json, struct err *err);

enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err)
{
    bool is_heir = strstr(request->subject, "INFO.M") != NULL;
    const char *config = is_heir ? heir_config : "{\"subjects\":[\"_FENCED.A.>\"]}";
    (void)api;
    (void)err;
    api_reply_end(reply);
    strbuf_init(&reply->body, alloc_heap());
    reply->outcome = OUTCOME_OK;
    if (strstr(request->subject, "JSZ") != NULL) {
        strbuf_printf(&reply->body,
                      "{\"server\":{\"name\":\"n1\"},\"data\":{\"account_details\":[{\"name\":"
                      "\"APP\",\"stream_detail\":[{\"name\":\"A\",\"config\":%s}]}]}}",
                      config);
    } else if (strstr(request->subject, "CONSUMER.") != NULL) {
        answer_about_consumers(request->subject, reply);
    } else {
        strbuf_printf(&reply->body,
                      "{\"config\":%s,\"cluster\":{\"leader\":\"n1\"},\"state\":{\"messages\":9,"
                      "\"bytes\":1,\"first_seq\":1,\"last_seq\":%" PRIu64 "}}",
                      config, last_seqs[is_heir ? 1 : 0]);
    }
    return ST_OK;
}

enum fs_status __wrap_api_change(struct api *api, const struct api_right *right,
                                 const struct api_request *request, struct api_reply *reply,
                                 struct err *err)
{
    (void)api;
    (void)right;
    (void)err;
    deleted += strstr(request->subject, "STREAM.DELETE.A") != NULL;
    api_reply_end(reply);
    reply->outcome = OUTCOME_OK;
    return ST_OK;
}

enum fs_status __wrap_journal_value(struct journal *journal, const char *step, const char *name,
                                    const char *json, struct err *err)
{
    (void)journal;
    (void)step;
    (void)name;
    (void)json;
    (void)err;
    return ST_OK;
}

/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c) */

/* Both had 9 messages when they were compared. */
static enum fs_status remove_with(uint64_t origin_seq, uint64_t heir_seq)
{
    const struct plan_step proof = {
        .kind = DO_PROVE, .id = "prove.A", .stream = "KV", .subject = "update", .body = "{config}"};
    const struct plan_step step = {.kind = DO_REMOVE,
                                   .id = "remove.A",
                                   .account = "APP",
                                   .stream = "A",
                                   .expect = "M",
                                   .subject = "$JS.API.STREAM.DELETE.A"};
    struct step_value *values = NULL;
    struct step_ctx ctx = {.step = &step, .proof = &proof, .values = &values, .body = ""};
    const struct stream_state compared = {.messages = 9, .last_seq = 9};
    struct api_reply reply = {0};
    deleted = 0;
    last_seqs[0] = origin_seq;
    last_seqs[1] = heir_seq;
    assert_int_equal(step_keep_drained(&ctx, &compared, 9, NULL), ST_OK);
    enum fs_status status = step_ops_remove.execute(&ctx, &reply, NULL);
    api_reply_end(&reply);
    step_values_free(&values);
    assert_int_equal(deleted, status == ST_OK ? 1 : 0);
    return status;
}

static void a_copy_is_deleted(void **state)
{
    (void)state;
    assert_int_equal(remove_with(9, 9), ST_OK);
    assert_int_equal(remove_with(9, 900), ST_OK);
}

static void what_somebody_wrote_to_is_not(void **state)
{
    (void)state;
    assert_int_equal(remove_with(10, 9), ST_REFUSED);
}

/* Keys end behind a fence, too, and nobody misses their markers. */
static void what_its_server_wrote_by_itself_is_nobodys(void **state)
{
    (void)state;
    marked_last = 12;
    assert_int_equal(remove_with(12, 9), ST_OK);
    assert_int_equal(remove_with(13, 9), ST_REFUSED);
    marked_last = 0;
}

/* One in memory whose servers began anew takes writes, and is nearly empty. */
static void what_its_successor_lost_is_not(void **state)
{
    (void)state;
    assert_int_equal(remove_with(9, 3), ST_REFUSED);
}

static enum fs_status remove_with_missing(unsigned lists, const char *config)
{
    consumer.lists_missing = lists;
    consumer.config = config;
    enum fs_status status = remove_with(9, 9);
    consumer.lists_missing = 0;
    return status;
}

/* The meta leader still has its assignment, asks it for its state, and waits in vain. */
static void a_consumer_deleted_during_the_list_is_no_obstacle(void **state)
{
    (void)state;
    assert_int_equal(remove_with_missing(1, NULL), ST_OK);
}

static void a_missing_consumer_that_reports_no_durable_name_is_no_obstacle(void **state)
{
    (void)state;
    assert_int_equal(remove_with_missing(99, "{\"name\":\"O1PdpJqI\"}"), ST_OK);
}

static void a_missing_consumer_that_may_be_durable_keeps_its_stream(void **state)
{
    (void)state;
    assert_int_equal(remove_with_missing(99, "{\"durable_name\":\"O1PdpJqI\"}"), ST_REFUSED);
    assert_int_equal(remove_with_missing(99, NULL), ST_REFUSED);
}

static void only_a_subject_of_the_successor_shows_a_fence(void **state)
{
    (void)state;
    const char *usual = heir_config;
    heir_config = "{\"subjects\":[\"NOT_FENCED.a\"],\"description\":\"_RESTORED.\"}";
    assert_int_equal(remove_with(9, 9), ST_OK);
    heir_config = "{\"subjects\":[\"a\",\"_FENCED.M.\\u003e\"]}";
    assert_int_equal(remove_with(9, 9), ST_REFUSED);
    heir_config = "{\"subjects\":[\"_RESTORED.M\"]}";
    assert_int_equal(remove_with(9, 9), ST_REFUSED);
    heir_config = usual;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_copy_is_deleted),
        cmocka_unit_test(what_somebody_wrote_to_is_not),
        cmocka_unit_test(what_its_server_wrote_by_itself_is_nobodys),
        cmocka_unit_test(what_its_successor_lost_is_not),
        cmocka_unit_test(a_consumer_deleted_during_the_list_is_no_obstacle),
        cmocka_unit_test(a_missing_consumer_that_reports_no_durable_name_is_no_obstacle),
        cmocka_unit_test(a_missing_consumer_that_may_be_durable_keeps_its_stream),
        cmocka_unit_test(only_a_subject_of_the_successor_shows_a_fence),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
