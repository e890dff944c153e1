/*
 * test_step_clone_slow.c - when a copy with one replica gets the others, and that they answer no get early.
 *
 * The linker gives us the servers and the clock (CMakeLists.txt).
 */
#include "support/cmocka_all.h"

#include <string.h>
#include <time.h>

#include "actions/steps/step.h"
#include "farshore/base/duration.h"
#include "farshore/core/formats/scaling.h"

#define BACKLOG 20000

static struct servers {
    int64_t written_per_s, copied_per_s;
    bool is_synced, is_owners; /* is_owners: the origin is not an interim stream */
    bool hides_lag;            /* the messages wait in the copy's server, so it reports no lag */
    long long gap;             /* unused sequences at the origin's end */
    int64_t now_ns, scaled_ns;
    bool is_direct_off, was_direct_off_when_scaled;
} servers;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c) */
int64_t __wrap_clock_mono_ns(void);
int __wrap_nanosleep(const struct timespec *time, struct timespec *left);
enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err);
enum fs_status __wrap_api_change(struct api *api, const struct api_right *right,
                                 const struct api_request *request, struct api_reply *reply,
                                 struct err *err);
enum fs_status __wrap_mirror_link_restore(struct api *api, const struct api_right *right,
                                          const char *region, const char *mirror, struct err *err);

int64_t __wrap_clock_mono_ns(void)
{
    return servers.now_ns;
}

int __wrap_nanosleep(const struct timespec *time, struct timespec *left)
{
    (void)left;
    servers.now_ns += time->tv_sec * NS_PER_S + time->tv_nsec;
    assert_true(servers.now_ns < 3600 * NS_PER_S);
    return 0;
}

enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err)
{
    (void)api, (void)err;
    long long written = BACKLOG + servers.written_per_s * servers.now_ns / NS_PER_S;
    long long copied = servers.copied_per_s * servers.now_ns / NS_PER_S;
    bool is_copy = strstr(request->subject, "INFO.COPY") != NULL;
    copied = copied < written ? copied : written;
    api_reply_end(reply);
    *reply = (struct api_reply){.outcome = OUTCOME_OK};
    strbuf_init(&reply->body, alloc_heap());
    if (is_copy) {
        bool has_lag = !servers.hides_lag || servers.now_ns < 2 * NS_PER_S;
        strbuf_printf(&reply->body,
                      "{\"config\":{\"num_replicas\":%d,\"mirror_direct\":true,"
                      "\"mirror\":{\"name\":\"A\"}},\"mirror\":{\"lag\":%lld},",
                      servers.scaled_ns != 0 ? 3 : 1, has_lag ? written - copied : 0);
    } else {
        strbuf_printf(&reply->body, "{\"config\":{\"name\":\"A\",\"allow_direct\":%s},",
                      servers.is_direct_off ? "false" : "true");
    }
    strbuf_printf(&reply->body,
                  "\"state\":{\"messages\":1,\"bytes\":1,\"first_seq\":1,\"last_seq\":%lld}}",
                  is_copy ? copied : written + servers.gap);
    return ST_OK;
}

enum fs_status __wrap_api_change(struct api *api, const struct api_right *right,
                                 const struct api_request *request, struct api_reply *reply,
                                 struct err *err)
{
    (void)api, (void)right, (void)err;
    if (strcmp(request->subject, "$JS.API.STREAM.UPDATE.COPY") == 0) {
        servers.scaled_ns = servers.now_ns;
        servers.was_direct_off_when_scaled = servers.is_direct_off;
    } else {
        assert_string_equal(request->subject, "$JS.API.STREAM.UPDATE.A");
        servers.is_direct_off = !json_is_true(json_span_text(request->body), "allow_direct");
    }
    reply->outcome = OUTCOME_OK;
    return ST_OK;
}

enum fs_status __wrap_mirror_link_restore(struct api *api, const struct api_right *right,
                                          const char *region, const char *mirror, struct err *err)
{
    (void)api, (void)right, (void)region, (void)mirror, (void)err;
    return ST_OK;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c) */

/* Continue a copy that has one replica. Returns the seconds after which it got the others. */
static int64_t scale_after_s(struct servers found)
{
    struct plan_step step = {
        .kind = DO_CLONE, .stream = "COPY", .expect = "A", .body = "{\"num_replicas\":3}"};
    step.values[step.value_count++] =
        (struct plan_value){PLAN_INTERIM, found.is_owners ? "\"COPY\"" : "\"A\""};
    if (found.is_synced) {
        step.values[step.value_count++] = (struct plan_value){PLAN_SYNCED, "true"};
    }
    struct step_value *values = NULL;
    struct step_ctx ctx = {.step = &step, .body = step.body, .values = &values};
    struct api_reply reply = {0};
    struct err err = {0};
    servers = found;
    servers.now_ns = NS_PER_S;
    assert_int_equal(step_begin(&ctx, &err), ST_OK);
    assert_int_equal(step_ops_clone.execute(&ctx, &reply, &err), ST_OK);
    assert_false(servers.is_direct_off);
    assert_true(servers.scaled_ns != 0);
    api_reply_end(&reply);
    step_end(&ctx);
    return servers.scaled_ns / NS_PER_S - 1;
}

static void a_copy_that_gains_keeps_one_replica_until_it_has_caught_up(void **state)
{
    (void)state;
    assert_in_range(scale_after_s((struct servers){.written_per_s = 200, .copied_per_s = 400}), 98,
                    100);
    assert_false(servers.was_direct_off_when_scaled);
}

static void a_copy_that_does_not_gain_gets_its_replicas_and_they_answer_no_gets(void **state)
{
    (void)state;
    const struct servers slow[] = {{.written_per_s = 200, .copied_per_s = 100},
                                   {.written_per_s = 200, .copied_per_s = 202},
                                   {.written_per_s = 200, .copied_per_s = 100, .hides_lag = true}};
    for (size_t i = 0; i < sizeof(slow) / sizeof(slow[0]); i++) {
        assert_int_equal(scale_after_s(slow[i]), 5);
        assert_true(servers.was_direct_off_when_scaled);
    }
}

static void on_synced_disks_the_copy_gets_its_replicas_at_once(void **state)
{
    (void)state;
    assert_int_equal(scale_after_s((struct servers){.copied_per_s = 100, .is_synced = true}), 0);
    assert_true(servers.was_direct_off_when_scaled);
}

static void a_gap_at_the_origins_end_is_no_backlog(void **state)
{
    (void)state;
    assert_int_equal(scale_after_s((struct servers){.copied_per_s = 10000, .gap = 5000}), 1);
    assert_false(servers.was_direct_off_when_scaled);
}

static void an_owners_stream_is_never_changed_for_its_mirror(void **state)
{
    (void)state;
    struct servers owners = {.copied_per_s = 100, .is_synced = true, .is_owners = true};
    assert_in_range(scale_after_s(owners), 198, 200);
    owners.written_per_s = 200;
    assert_int_equal(scale_after_s(owners), 5);
    assert_false(servers.was_direct_off_when_scaled);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_copy_that_gains_keeps_one_replica_until_it_has_caught_up),
        cmocka_unit_test(a_copy_that_does_not_gain_gets_its_replicas_and_they_answer_no_gets),
        cmocka_unit_test(on_synced_disks_the_copy_gets_its_replicas_at_once),
        cmocka_unit_test(a_gap_at_the_origins_end_is_no_backlog),
        cmocka_unit_test(an_owners_stream_is_never_changed_for_its_mirror),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
