/*
 * test_gate_linker.c - the watcher's thread without inotify, and the report of a thread that has stalled.
 */
#include "support/cmocka_all.h"

#include <errno.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/file.h"
#include "gate/gate_linker.h"

#define BLOCKS "SHOP/streams/ORDERS/msgs"
#define LINKS "set-aside/links/now/" BLOCKS

static atomic_bool has_inotify;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */
int __real_system_changes_open(void);
int __wrap_system_changes_open(void);
int __wrap_system_changes_open(void)
{
    errno = EMFILE;
    return has_inotify ? __real_system_changes_open() : -1;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

/* The linker gets a proof at each look. */
#define AWAIT(condition)                                                                           \
    for (int64_t until_ns = clock_mono_ns() + NS_PER_MINUTE;                                       \
         gate_linker_report(linker, &report), !(condition); clock_sleep_ns(20 * NS_PER_MS)) {      \
        assert_true(clock_mono_ns() < until_ns);                                                   \
        gate_linker_prove(linker, clock_mono_ns());                                                \
    }

static void without_inotify_the_links_are_polled_until_it_works(void **state)
{
    static const struct config config;
    char dir[] = "/tmp/farshore-linker-XXXXXX", blocks[FILE_PATH_BYTES];
    struct watcher_report report = {0};
    (void)state;
    assert_non_null(mkdtemp(dir));
    assert_int_equal(path_join(blocks, sizeof(blocks), dir, "jetstream/" BLOCKS, NULL), ST_OK);
    assert_true(dir_make_all(blocks));
    assert_int_equal(dir_write(blocks, "1.blk", "one", 3, NULL), ST_OK);
    const struct gate_options options = {
        .config = &config, .store = dir, .region = "east", .out = stderr};
    struct gate_linker *linker = gate_linker_start(&options);
    AWAIT(strstr(report.store_problem, "fs.inotify.max_user_instances") != NULL);
    assert_int_equal(dir_write(blocks, "2.blk", "two", 3, NULL), ST_OK);
    AWAIT(dir_has(dir, LINKS "/2.blk"));
    assert_int_equal(dir_remove_tree(blocks, "1.blk", NULL), ST_OK);
    AWAIT(!dir_has(dir, LINKS "/1.blk"));
    has_inotify = true;
    AWAIT(report.store_problem[0] == '\0');
    assert_int_equal(dir_write(blocks, "3.blk", "three", 5, NULL), ST_OK);
    AWAIT(dir_has(dir, LINKS "/3.blk"));
    gate_linker_stop(linker);
    assert_int_equal(dir_remove_tree("/tmp", path_name(dir), NULL), ST_OK);
}

static void a_thread_that_has_not_run_for_long_has_stalled(void **state)
{
    struct watcher_report report = {0};
    (void)state;
    gate_note_stall(&report, clock_mono_ns(), "works");
    assert_false(report.is_stalled);
    gate_note_stall(&report, clock_mono_ns() - 45 * NS_PER_S, "works");
    assert_true(report.is_stalled && strstr(report.store_problem, "has stalled") != NULL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(without_inotify_the_links_are_polled_until_it_works),
        cmocka_unit_test(a_thread_that_has_not_run_for_long_has_stalled),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
