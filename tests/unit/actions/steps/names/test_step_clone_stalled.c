/*
 * test_step_clone_stalled.c - what a resumed run does with a copy or a mirror that has stalled.
 *
 * The linker gives us the servers and the clock (CMakeLists.txt).
 */
#include "support/cmocka_all.h"

#include <string.h>
#include <time.h>

#include "actions/steps/step.h"
#include "farshore/base/duration.h"
#include "farshore/core/formats/js_errors.h"

static struct servers {
    int64_t now_ns;
    int age_s, copied;
    int per_read; /* messages that the copy gains */
    int followers;
    long long silent_s; /* since its last contact with its origin */
    bool is_deleted;
    bool is_late; /* an earlier create of the copy is applied only before the next one */
} servers;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c) */
int64_t __wrap_clock_mono_ns(void);
int __wrap_nanosleep(const struct timespec *time, struct timespec *left);
enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err);
enum fs_status __wrap_api_change(struct api *api, const struct api_right *right,
                                 const struct api_request *request, struct api_reply *reply,
                                 struct err *err);

int64_t __wrap_clock_mono_ns(void)
{
    return servers.now_ns;
}

int __wrap_nanosleep(const struct timespec *time, struct timespec *left)
{
    (void)left;
    servers.now_ns += time->tv_sec * NS_PER_S + time->tv_nsec;
    return 0;
}

enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err)
{
    (void)api, (void)err;
    bool is_copy = strstr(request->subject, "INFO.COPY") != NULL;
    int last = is_copy ? servers.copied : 1000;
    servers.copied += is_copy ? servers.per_read : 0;
    api_reply_end(reply);
    strbuf_init(&reply->body, alloc_heap());
    if (is_copy && servers.is_late) {
        reply->outcome = OUTCOME_REFUSED;
        reply->code = JS_ERR_NO_STREAM;
        return ST_OK;
    }
    reply->outcome = OUTCOME_OK;
    reply->code = 0;
    strbuf_printf(&reply->body,
                  "{\"config\":{\"num_replicas\":%d,\"mirror\":{\"name\":\"A\"}},"
                  "\"mirror\":{\"active\":%lld},"
                  "\"created\":\"2026-11-23T03:00:00Z\",\"ts\":\"2026-11-23T03:00:%02dZ\","
                  "\"state\":{\"messages\":%d,\"bytes\":1,\"first_seq\":1,\"last_seq\":%d},"
                  "\"message\":{\"seq\":1000,\"time\":\"2026-11-23T03:00:00Z\"}}",
                  1 + servers.followers, servers.silent_s * NS_PER_S, servers.age_s, last, last);
    return ST_OK;
}

enum fs_status __wrap_api_change(struct api *api, const struct api_right *right,
                                 const struct api_request *request, struct api_reply *reply,
                                 struct err *err)
{
    (void)api, (void)right;
    if (strstr(request->subject, "CREATE") != NULL) {
        servers.is_late = false;
        reply->outcome = OUTCOME_REFUSED;
        reply->code = JS_ERR_NAME_IN_USE;
        return ST_OK;
    }
    assert_string_equal(request->subject, "$JS.API.STREAM.DELETE.COPY");
    servers.is_deleted = true;
    return err_set(err, ST_REFUSED, "the test ends here");
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c) */

static bool is_deleted(struct servers found)
{
    struct plan_step step = {.kind = DO_CLONE, .stream = "COPY", .expect = "A", .body = "{}"};
    step.values[step.value_count++] = (struct plan_value){PLAN_CATCH_UP, "true"};
    struct step_ctx ctx = {.step = &step, .body = step.body};
    struct api_reply reply = {0};
    struct err err = {0};
    servers = found;
    assert_int_equal(step_begin(&ctx, &err), ST_OK);
    (void)step_ops_clone.execute(&ctx, &reply, &err);
    api_reply_end(&reply);
    step_end(&ctx);
    return servers.is_deleted;
}

static void only_an_old_copy_that_stands_still_is_deleted(void **state)
{
    (void)state;
    assert_true(is_deleted((struct servers){.age_s = 59}));
    assert_true(is_deleted((struct servers){.age_s = 59, .copied = 500}));
    assert_false(is_deleted((struct servers){.age_s = 5}));
    assert_false(is_deleted((struct servers){.age_s = 59, .per_read = 1}));
    assert_false(is_deleted((struct servers){.age_s = 59, .copied = 1000}));
}

static enum step_check check_mirror(struct servers found, bool is_awaited)
{
    struct plan_step step = {.kind = DO_CLONE, .stream = "COPY", .expect = "A", .body = "{}"};
    if (is_awaited) {
        step.values[step.value_count++] = (struct plan_value){PLAN_CATCH_UP, "true"};
    }
    struct step_ctx ctx = {.step = &step, .body = step.body};
    struct err err = {0};
    servers = found;
    assert_int_equal(step_begin(&ctx, &err), ST_OK);
    enum step_check checked = step_ops_clone.check(&ctx);
    step_end(&ctx);
    return checked;
}

static void a_scaled_mirror_without_contact_is_not_done(void **state)
{
    (void)state;
    const struct servers silent = {.followers = 2, .silent_s = 20, .copied = 1000};
    assert_int_equal(check_mirror((struct servers){.followers = 2}, false), STEP_CHECK_YES);
    assert_int_equal(check_mirror((struct servers){.silent_s = 20}, false), STEP_CHECK_YES);
    assert_int_equal(check_mirror(silent, false), STEP_CHECK_NO);
    assert_int_equal(check_mirror(silent, true), STEP_CHECK_NO); /* although it has every message */
}

static void a_copy_whose_create_was_applied_late_is_continued(void **state)
{
    (void)state;
    const struct plan_step step = {.kind = DO_CLONE,
                                   .subject = "$JS.API.STREAM.CREATE.COPY",
                                   .stream = "COPY",
                                   .expect = "A",
                                   .body = "{}"};
    struct step_value *values = NULL;
    struct step_ctx ctx = {.step = &step, .body = step.body, .values = &values};
    struct api_reply reply = {0};
    struct err err = {0};
    servers = (struct servers){.is_late = true};
    assert_int_equal(step_begin(&ctx, &err), ST_OK);
    assert_int_equal(step_ops_clone.execute(&ctx, &reply, &err), ST_OK);
    assert_false(servers.is_late);
    assert_int_equal(reply.outcome, OUTCOME_OK);
    assert_int_equal(reply.code, 0);
    api_reply_end(&reply);
    step_end(&ctx);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_an_old_copy_that_stands_still_is_deleted),
        cmocka_unit_test(a_scaled_mirror_without_contact_is_not_done),
        cmocka_unit_test(a_copy_whose_create_was_applied_late_is_continued),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
