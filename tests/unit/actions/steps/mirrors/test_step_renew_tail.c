/*
 * test_step_renew_tail.c - a tail mirror is replaced, and a held one only after it was reconciled.
 *
 * The linker gives us the servers (CMakeLists.txt).
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "actions/steps/step.h"
#include "farshore/core/formats/js_errors.h"

#define TAIL "FARSHORE_TAIL_A"
#define FOLLOWING(region) "{\"config\":{\"sources\":[{}]},\"cluster\":{\"name\":\"" region "\"}}"
#define HELD "{\"config\":{\"subjects\":[\"_HELD." TAIL ".7\"]},\"cluster\":{\"name\":\"west\"}}"

static const char *tail; /* its STREAM.INFO; NULL: there is none */
static char sent[2048];
static const char *created = ""; /* the reply to its STREAM.CREATE */
static bool is_listed_as_held, is_confirmed;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c) */
enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err);
enum fs_status __wrap_api_change(struct api *api, const struct api_right *right,
                                 const struct api_request *request, struct api_reply *reply,
                                 struct err *err);

enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err)
{
    (void)api;
    (void)err;
    const char *info =
        strstr(request->subject, TAIL) != NULL
            ? tail
            : "{\"state\":{\"messages\":9,\"bytes\":1,\"first_seq\":1,\"last_seq\":9}}";
    if (strcmp(request->subject, "$JS.API.STREAM.NAMES") == 0) {
        info = is_listed_as_held ? "{\"total\":1,\"limit\":1024,\"streams\":[\"" TAIL "\"]}"
                                 : "{\"total\":0,\"limit\":1024,\"streams\":null}";
    }
    api_reply_end(reply);
    strbuf_init(&reply->body, alloc_heap());
    strbuf_put(&reply->body, info != NULL ? info : "");
    reply->outcome = info != NULL ? OUTCOME_OK : OUTCOME_REFUSED;
    reply->code = info != NULL ? 0 : JS_ERR_NO_STREAM;
    return ST_OK;
}

enum fs_status __wrap_api_change(struct api *api, const struct api_right *right,
                                 const struct api_request *request, struct api_reply *reply,
                                 struct err *err)
{
    (void)api;
    (void)right;
    (void)err;
    size_t length = strlen(sent);
    (void)snprintf(sent + length, sizeof(sent) - length, "%s %s\n", request->subject,
                   request->body != NULL ? request->body : "");
    api_reply_end(reply);
    strbuf_init(&reply->body, alloc_heap());
    strbuf_put(&reply->body, strstr(request->subject, "CREATE") != NULL ? created : "");
    reply->outcome = OUTCOME_OK;
    return ST_OK;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c) */

static const struct plan_step step = {.kind = DO_RENEW_TAIL,
                                      .account = "APP",
                                      .stream = TAIL,
                                      .subject = "$JS.API.STREAM.CREATE." TAIL,
                                      .expect = "M"};

static enum fs_status run(const char *info, bool is_reconciled)
{
    struct step_value *values = NULL;
    struct step_ctx ctx = {.step = &step,
                           .values = &values,
                           .body = "{\"max_bytes\":1000,\"placement\":{\"cluster\":\"west\"}}"};
    struct api_reply reply = {0};
    tail = info;
    sent[0] = '\0';
    assert_true(!is_reconciled || step_values_add(&values, &step, "drained", "{}"));
    enum fs_status status = step_ops_renew_tail.check(&ctx) == STEP_CHECK_YES
                                ? ST_OK
                                : step_ops_renew_tail.execute(&ctx, &reply, NULL);
    is_confirmed = reply.is_confirmed;
    api_reply_end(&reply);
    step_end(&ctx);
    step_values_free(&values);
    return status;
}

static void the_new_one_starts_after_the_mirror(void **state)
{
    (void)state;
    assert_int_equal(run(FOLLOWING("east"), false), ST_OK);
    assert_ptr_equal(strstr(sent, "$JS.API.STREAM.DELETE." TAIL), sent);
    assert_non_null(strstr(sent, "\"max_bytes\":1000,"));
    assert_non_null(strstr(sent, "{\"name\":\"A\",\"opt_start_seq\":10}"));
}

static void only_a_reply_that_shows_the_new_one_spares_the_read_back(void **state)
{
    (void)state;
    const char *const replies[] = {FOLLOWING("west"), FOLLOWING("east"), ""};
    for (size_t i = 0; i < sizeof(replies) / sizeof(replies[0]); i++) {
        created = replies[i];
        assert_int_equal(run(FOLLOWING("east"), false), ST_OK);
        assert_int_equal(is_confirmed, i == 0);
    }
}

static void an_interrupted_step_does_only_what_is_left(void **state)
{
    (void)state;
    assert_int_equal(run(NULL, false), ST_OK);
    assert_ptr_equal(strstr(sent, "$JS.API.STREAM.CREATE." TAIL), sent);
    assert_int_equal(run(FOLLOWING("west"), false), ST_OK);
    assert_string_equal(sent, "");
}

static void a_held_one_is_deleted_only_after_this_run_reconciled_it(void **state)
{
    (void)state;
    assert_int_equal(run(HELD, false), ST_REFUSED);
    assert_string_equal(sent, "");
    assert_int_equal(run(HELD, true), ST_OK);
    assert_non_null(strstr(sent, "DELETE"));
}

static void a_hold_counts_before_the_restarted_servers_have_applied_it(void **state)
{
    (void)state;
    is_listed_as_held = true;
    enum fs_status in_place = run(FOLLOWING("west"), false),
                   elsewhere = run(FOLLOWING("east"), false);
    is_listed_as_held = false;
    assert_int_equal(in_place, ST_REFUSED);
    assert_int_equal(elsewhere, ST_REFUSED);
    assert_string_equal(sent, "");
}

static void only_a_mirror_is_deleted_for_a_move(void **state)
{
    (void)state;
    const struct plan_step detach = {
        .kind = DO_DELETE_MIRROR, .account = "APP", .stream = "M", .expect = "A"};
    struct step_ctx ctx = {.step = &detach};
    struct api_reply reply = {0};
    sent[0] = '\0';
    assert_int_equal(step_ops_delete_mirror.check(&ctx), STEP_CHECK_NO);
    assert_int_equal(step_ops_delete_mirror.execute(&ctx, &reply, NULL), ST_REFUSED);
    assert_string_equal(sent, "");
    api_reply_end(&reply);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_new_one_starts_after_the_mirror),
        cmocka_unit_test(only_a_reply_that_shows_the_new_one_spares_the_read_back),
        cmocka_unit_test(an_interrupted_step_does_only_what_is_left),
        cmocka_unit_test(a_hold_counts_before_the_restarted_servers_have_applied_it),
        cmocka_unit_test(only_a_mirror_is_deleted_for_a_move),
        cmocka_unit_test(a_held_one_is_deleted_only_after_this_run_reconciled_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
