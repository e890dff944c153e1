/*
 * test_lock_regions.c - a new lock stream that has found an old holder's value on its servers' disks,
 *                       and a meta leader that steps down while the lock is taken.
 *
 * The linker gives us each region's lock and the clock (CMakeLists.txt).
 */
#include "support/cmocka_all.h"

#include <poll.h>
#include <string.h>
#include <time.h>

#include "actions/client/lock_impl.h"
#include "farshore/base/duration.h"

#define EAST "FARSHORE_LOCK_east"

static int64_t now_ns, free_at_ns;
static bool is_east_silent, lacks_leader;
static unsigned lists;
static const struct lock_streams west = {
    .count = 1, .names = {"FARSHORE_LOCK_west"}, .is_listed = true};

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c) */
int64_t __wrap_clock_mono_ns(void);
int __wrap_nanosleep(const struct timespec *time, struct timespec *left);
enum lock_layout __wrap_lock_list(struct api *api, const char *region, struct lock_streams *out);
const char *__wrap_lock_region_of(struct api *api, const char *stream);
enum fs_status __wrap_lock_watch(struct lock *lock, struct lock_view *view, struct err *err);
enum fs_status __wrap_lock_acquire(struct lock *lock, const struct permit *permit,
                                   const struct lock_view *seen, struct err *err);
enum fs_status __wrap_lock_put(struct lock *lock, bool is_held, struct err *err);
void __wrap_lock_remember(struct api *api, const struct lock_streams *streams);
const char *__wrap_api_route_to(struct api *api, const char *region);
enum fs_status __wrap_api_send(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err);

int64_t __wrap_clock_mono_ns(void)
{
    return now_ns;
}

int __wrap_nanosleep(const struct timespec *time, struct timespec *left)
{
    (void)left;
    now_ns += time->tv_sec * NS_PER_S + time->tv_nsec;
    return 0;
}

enum lock_layout __wrap_lock_list(struct api *api, const char *region, struct lock_streams *out)
{
    (void)api, (void)region;
    *out =
        (struct lock_streams){.count = 2, .names = {EAST, "FARSHORE_LOCK_west"}, .is_listed = true};
    lists++;
    return lacks_leader ? LAYOUT_UNKNOWN : LAYOUT_REGIONS;
}

const char *__wrap_lock_region_of(struct api *api, const char *stream)
{
    (void)api;
    return strrchr(stream, '_') + 1;
}

enum fs_status __wrap_lock_watch(struct lock *lock, struct lock_view *view, struct err *err)
{
    (void)view, (void)err;
    if (is_east_silent && strcmp(lock->key.stream, EAST) == 0) {
        return ST_TIMEOUT;
    }
    return strcmp(lock->key.stream, EAST) == 0 && now_ns < free_at_ns ? ST_AGAIN : ST_OK;
}

enum fs_status __wrap_lock_acquire(struct lock *lock, const struct permit *permit,
                                   const struct lock_view *seen, struct err *err)
{
    (void)lock, (void)permit, (void)seen, (void)err;
    return ST_OK;
}

enum fs_status __wrap_lock_put(struct lock *lock, bool is_held, struct err *err)
{
    (void)is_held, (void)err;
    return is_east_silent && strcmp(lock->key.stream, EAST) == 0 ? ST_TIMEOUT : ST_OK;
}

void __wrap_lock_remember(struct api *api, const struct lock_streams *streams)
{
    (void)api, (void)streams;
}

const char *__wrap_api_route_to(struct api *api, const char *region)
{
    (void)api;
    return region;
}

enum fs_status __wrap_api_send(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err)
{
    (void)api, (void)request, (void)reply, (void)err;
    return ST_OK;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c) */

static enum fs_status adopt(int64_t held_ns)
{
    const struct lock_options options = {
        .region = "west", .operator_ = "ana", .host = "h", .run = "r"};
    struct lock *whole = lock_create(&options);
    now_ns = 0;
    free_at_ns = held_ns;
    assert_int_equal(lock_regions_take(whole, &options, &west, NULL), ST_OK);
    lock_expect_stream(whole);
    enum fs_status status = lock_adopt_stream(whole, EAST, NULL);
    lock_leave(whole);
    return status;
}

static void an_old_value_is_awaited_but_not_for_ever(void **state)
{
    (void)state;
    assert_int_equal(adopt(0), ST_OK);
    assert_int_equal(now_ns, 0);
    assert_int_equal(adopt(LOCK_SILENCE_NS), ST_OK);
    assert_int_equal(adopt(10 * LOCK_SILENCE_NS), ST_TIMEOUT);
}

/* Takes the lock with a list from a leader that has stepped down since. */
static struct lock *take_after_step_down(bool awaits_rescue)
{
    const struct lock_options options = {.region = "west",
                                         .operator_ = "ana",
                                         .host = "h",
                                         .run = "r",
                                         .works_without_meta = true,
                                         .awaits_rescue = awaits_rescue};
    const struct lock_streams both = {
        .count = 2, .names = {EAST, "FARSHORE_LOCK_west"}, .is_listed = true};
    struct lock *whole = lock_create(&options);
    free_at_ns = 0;
    lists = 0;
    lacks_leader = true;
    assert_int_equal(lock_regions_take(whole, &options, &both, NULL), ST_OK);
    return whole;
}

static int restore_servers(void **state)
{
    (void)state;
    is_east_silent = lacks_leader = false;
    return 0;
}

static void a_stream_that_was_always_silent_needs_no_leader(void **state)
{
    (void)state;
    is_east_silent = true;
    lock_leave(take_after_step_down(false));
    struct lock *whole = take_after_step_down(true);
    assert_int_equal(lists, 0);
    lock_note_rescue(whole);
    assert_int_equal(lock_regions_put(whole, true, NULL), ST_OK);
    assert_int_equal(lists, 1);
    lock_leave(whole);
}

static void a_held_stream_that_goes_silent_needs_a_leader(void **state)
{
    (void)state;
    struct lock *whole = take_after_step_down(false);
    is_east_silent = true;
    assert_int_equal(lock_regions_put(whole, true, NULL), ST_TIMEOUT);
    lock_leave(whole);
}

struct extension {
    struct lock *lock;
    enum fs_status status;
    atomic_bool has_ended;
};

/* The pause is real, because a check that does not wait must have time to return. */
static void extend(void *context)
{
    struct extension *extension = context;
    extension->status = lock_check(extension->lock, NULL);
    (void)poll(NULL, 0, 50);
    extension->has_ended = true;
}

static void only_the_extension_passes_a_check_until_it_has_ended(void **state)
{
    const struct lock_options options = {
        .region = "west", .operator_ = "ana", .host = "h", .run = "r"};
    struct extension extension = {.lock = lock_create(&options), .status = ST_END};
    (void)state;
    assert_int_equal(lock_regions_take(extension.lock, &options, &west, NULL), ST_OK);
    lock_extend(extension.lock, extend, &extension);
    assert_int_equal(lock_check(extension.lock, NULL), ST_OK);
    assert_true(extension.has_ended);
    assert_int_equal(extension.status, ST_OK);
    lock_leave(extension.lock);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_old_value_is_awaited_but_not_for_ever),
        cmocka_unit_test_teardown(a_stream_that_was_always_silent_needs_no_leader, restore_servers),
        cmocka_unit_test_teardown(a_held_stream_that_goes_silent_needs_a_leader, restore_servers),
        cmocka_unit_test(only_the_extension_passes_a_check_until_it_has_ended),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
