/*
 * test_provider_throttling.c - a throttled request that changes nothing is repeated after a back-off.
 */
#include "farshore/providers/provider.h"

#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "providers/provider_impl.h"
#include "providers/set_draft.h"

#include "support/cmocka_all.h"

static struct {
    unsigned calls, failures; /* the first calls fail */
    int64_t retry_ns;         /* that a failure asks to wait; 0: it is not throttling */
    int64_t first_ns, last_ns;
    bool cancels;
} api;
static atomic_bool is_stopping;
static struct provider *opened;

static bool fails(struct provider *provider)
{
    api.last_ns = clock_mono_ns();
    api.first_ns = api.calls == 0 ? api.last_ns : api.first_ns;
    atomic_store(&is_stopping, api.cancels);
    if (api.calls++ >= api.failures) {
        return false;
    }
    provider->retry_ns = api.retry_ns;
    return true;
}

static enum fs_status fake_read(struct provider *provider, const struct record_set *wanted,
                                size_t count, struct provider_sets *out, struct err *err)
{
    struct set_draft draft;
    if (fails(provider)) {
        return err_set(err, ST_TIMEOUT, "no records");
    }
    draft_begin(&draft, wanted, count);
    return draft_end(&draft, out, err);
}

static enum provider_access fake_access(struct provider *provider,
                                        const struct record_change *changes, size_t count,
                                        char text[ERR_TEXT_BYTES])
{
    text_copy(text, ERR_TEXT_BYTES, changes[count - 1].after.name);
    return fails(provider) ? ACCESS_NOT_CHECKED : ACCESS_GRANTED;
}

static int begin(void **state)
{
    (void)state;
    static const struct provider_driver fake = {
        .traits = {.type = "fake"}, .read = fake_read, .check_access = fake_access};
    const struct provider_options options = {
        .name = "main", .type = "fake", .is_stopping = &is_stopping};
    memset(&api, 0, sizeof(api));
    api.failures = 1;
    atomic_store(&is_stopping, false);
    return provider_open_driver(&opened, &fake, &options, NULL) == ST_OK ? 0 : -1;
}

static int end(void **state)
{
    (void)state;
    provider_close(opened);
    return 0;
}

static enum fs_status read_until(int64_t end_ns, struct err *err)
{
    const struct record_set wanted = {.name = "api.example.org.", .type = "A"};
    struct provider_sets sets;
    enum fs_status status = provider_read_until(opened, end_ns, &wanted, 1, &sets, err);
    provider_sets_free(&sets);
    return status;
}

static void a_throttled_read_is_repeated_with_growing_pauses(void **state)
{
    (void)state;
    struct err err = {0};
    api.failures = 2;
    api.retry_ns = 1;
    assert_int_equal(read_until(INT64_MAX, &err), ST_OK);
    assert_int_equal(api.calls, 3);
    assert_string_equal(err.text, "");
    assert_true(api.last_ns - api.first_ns >= (250 + 500) * NS_PER_MS);
}

static void a_read_is_not_repeated_sooner_than_the_provider_asks(void **state)
{
    (void)state;
    api.retry_ns = 600 * NS_PER_MS;
    assert_int_equal(read_until(INT64_MAX, NULL), ST_OK);
    assert_true(api.last_ns - api.first_ns >= api.retry_ns);
}

static void other_failures_are_not_repeated(void **state)
{
    (void)state;
    struct err err = {0};
    opened->retry_ns = 1; /* left by an earlier call */
    assert_int_equal(read_until(INT64_MAX, &err), ST_TIMEOUT);
    assert_string_equal(err.text, "no records");
    assert_int_equal(api.calls, 1);
    assert_int_equal(provider_throttled_until(opened), 0);
}

static void a_wait_beyond_the_deadline_fails_at_once(void **state)
{
    (void)state;
    struct err err = {0};
    api.retry_ns = 50 * NS_PER_S;
    assert_int_equal(read_until(clock_mono_ns() + 40 * NS_PER_S, &err), ST_TIMEOUT);
    assert_non_null(
        strstr(err.text, "provider main: the API's rate limit is exceeded; try again in "));
    assert_int_equal(api.calls, 1);
}

static void no_read_is_sent_during_a_long_block(void **state)
{
    (void)state;
    api.retry_ns = 300 * NS_PER_S;
    assert_int_equal(read_until(INT64_MAX, NULL), ST_TIMEOUT);
    assert_int_equal(read_until(INT64_MAX, NULL), ST_TIMEOUT);
    assert_int_equal(api.calls, 1);
}

static void a_backoff_can_be_cancelled(void **state)
{
    (void)state;
    api.retry_ns = 50 * NS_PER_S;
    api.cancels = true;
    assert_int_equal(read_until(INT64_MAX, NULL), ST_AGAIN);
}

static void a_throttled_permission_test_is_repeated(void **state)
{
    (void)state;
    static const char *const values[] = {"192.0.2.10"};
    const struct record_set set = {
        .name = "API.example.org", .type = "A", .ttl_s = 60, .values = values, .value_count = 1};
    char text[ERR_TEXT_BYTES];
    api.retry_ns = 1;
    assert_int_equal(provider_check_access(opened, &(struct record_change){set, set}, 1, text),
                     ACCESS_GRANTED);
    assert_int_equal(api.calls, 2);
    assert_string_equal(text, "api.example.org."); /* the driver got the usual spelling */
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_throttled_read_is_repeated_with_growing_pauses, begin,
                                        end),
        cmocka_unit_test_setup_teardown(a_read_is_not_repeated_sooner_than_the_provider_asks, begin,
                                        end),
        cmocka_unit_test_setup_teardown(other_failures_are_not_repeated, begin, end),
        cmocka_unit_test_setup_teardown(a_wait_beyond_the_deadline_fails_at_once, begin, end),
        cmocka_unit_test_setup_teardown(no_read_is_sent_during_a_long_block, begin, end),
        cmocka_unit_test_setup_teardown(a_backoff_can_be_cancelled, begin, end),
        cmocka_unit_test_setup_teardown(a_throttled_permission_test_is_repeated, begin, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
