/*
 * test_retain.c - recordings that are too old or too large are removed, and nothing else is.
 */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "farshore/base/duration.h"
#include "record/write/outfile.h"
#include "support/cmocka_all.h"
#include "support/record/world.h"

#define DAY_NS (86400 * NS_PER_S)

static struct world world;
static struct outfile open_file;

static int begin(void **state)
{
    (void)state;
    world_begin(&world);
    open_file.fd = -1;
    return 0;
}

static int end(void **state)
{
    (void)state;
    outfile_close(&open_file);
    world_end(&world);
    return 0;
}

static void make(const char *name, size_t bytes, int64_t at_ns)
{
    char path[2 * WORLD_PATH_BYTES];
    char *text = calloc(bytes, 1);
    struct timespec times[2] = {{.tv_sec = at_ns / NS_PER_S}, {.tv_sec = at_ns / NS_PER_S}};
    (void)snprintf(path, sizeof(path), "%s/%s", world.folder, name);
    file_write(path, text, bytes);
    assert_int_equal(utimensat(AT_FDCWD, path, times, 0), 0);
    free(text);
}

static bool is_there(const char *name)
{
    char path[2 * WORLD_PATH_BYTES];
    (void)snprintf(path, sizeof(path), "%s/%s", world.folder, name);
    return access(path, F_OK) == 0;
}

/* As many as are never too old. */
static void make_newer(void)
{
    char name[64];
    for (int i = 1; i <= 5; i++) {
        (void)snprintf(name, sizeof(name), "2999010%dT000000Z-live-000%d.frec", i, i);
        make(name, 10, 0);
    }
}

static void marks_go_with_their_recording(void **state)
{
    (void)state;
    make_newer();
    make("20261124T001910Z-live-3fa2.frec", 10, 0);
    make("20261124T001910Z-live-3fa2.frec.marks", 10, 100 * DAY_NS);
    make("20261125T001910Z-live-3fa2.frec", 10, 100 * DAY_NS);
    make("20261125T001910Z-live-3fa2.frec.marks", 10, 0);
    assert_int_equal(outfile_retain(&open_file, world.folder, DAY_NS, -1, 100 * DAY_NS), 1);
    assert_false(is_there("20261124T001910Z-live-3fa2.frec.marks"));
    assert_true(is_there("20261125T001910Z-live-3fa2.frec.marks"));
}

static void the_newest_one_is_found(void **state)
{
    char path[2 * WORLD_PATH_BYTES];
    (void)state;
    assert_int_equal(recording_newest(world.folder, NULL, path, sizeof(path), NULL), ST_NOT_FOUND);
    make("incident.frec", 10, 5 * DAY_NS);
    make("older.frec", 10, 4 * DAY_NS);
    make("incident.frec.marks", 10, 6 * DAY_NS);
    assert_int_equal(recording_newest(world.folder, NULL, path, sizeof(path), NULL), ST_OK);
    assert_non_null(strstr(path, "/incident.frec"));
    make("20261124T001910Z-live-3fa2.frec", 10, 0);
    make("20261125T001910Z-observe-3fa2.frec", 10, 0);
    make("20261126T001910Z-live-3fa2.frec", 0, 0); /* of a recorder that died at once */
    make("20271126T001910Z.txt", 10, 0);
    assert_int_equal(recording_newest(world.folder, NULL, path, sizeof(path), NULL), ST_OK);
    assert_non_null(strstr(path, "/20261125T001910Z-observe-3fa2.frec"));
    assert_int_equal(recording_newest(world.folder, "20261125T001910Z-observe-3fa2.frec", path,
                                      sizeof(path), NULL),
                     ST_OK);
    assert_non_null(strstr(path, "/20261124T001910Z-live-3fa2.frec")); /* that one is ours */
    assert_int_equal(
        recording_newest(world.folder, "20261124T001910Z-live-3fa2.frec", path, sizeof(path), NULL),
        ST_NOT_FOUND); /* none began earlier */
    assert_int_equal(recording_newest(world.folder, "incident.frec", path, sizeof(path), NULL),
                     ST_OK);
    assert_non_null(strstr(path, "/20261125T001910Z-observe-3fa2.frec"));
    assert_int_equal(recording_newest("/nowhere", NULL, path, sizeof(path), NULL), ST_NOT_FOUND);
}

static void old_ones_are_removed(void **state)
{
    (void)state;
    int64_t now_ns = 100 * DAY_NS;
    make_newer();
    make("19700301T000000Z-live-0001.frec", 10, now_ns - 31 * DAY_NS);
    make("19700302T000000Z-wall-0002.frec", 10, now_ns - 29 * DAY_NS);
    assert_int_equal(outfile_retain(&open_file, world.folder, 30 * DAY_NS, -1, now_ns), 1);
    assert_false(is_there("19700301T000000Z-live-0001.frec"));
    assert_true(is_there("19700302T000000Z-wall-0002.frec"));
    assert_int_equal(outfile_retain(&open_file, world.folder, -1, -1, now_ns), 0);
}

/* A clock that leaps forward makes all of them old at once. */
static void the_newest_stay_however_old_they_seem(void **state)
{
    (void)state;
    char name[64];
    for (int i = 1; i <= 7; i++) {
        (void)snprintf(name, sizeof(name), "1970030%dT000000Z-live-000%d.frec", i, i);
        make(name, 10, i * DAY_NS);
    }
    assert_int_equal(outfile_retain(&open_file, world.folder, DAY_NS, -1, 9999 * DAY_NS), 2);
    assert_false(is_there("19700302T000000Z-live-0002.frec"));
    assert_true(is_there("19700303T000000Z-live-0003.frec"));
    assert_int_equal(outfile_retain(&open_file, world.folder, DAY_NS, 40, 9999 * DAY_NS), 1);
}

static void the_oldest_go_until_the_rest_fits(void **state)
{
    (void)state;
    make("19700301T000000Z-live-0001.frec", 100, 0);
    make("19700302T000000Z-live-0002.frec", 100, 0);
    make("19700303T000000Z-live-0003.frec", 100, 0);
    assert_int_equal(outfile_retain(&open_file, world.folder, -1, 250, 0), 1);
    assert_false(is_there("19700301T000000Z-live-0001.frec"));
    assert_int_equal(outfile_retain(&open_file, world.folder, -1, 200, 0), 0);
    assert_int_equal(outfile_retain(&open_file, world.folder, -1, 100, 0), 1);
    assert_true(is_there("19700303T000000Z-live-0003.frec"));
}

static void what_is_no_recording_is_never_removed(void **state)
{
    (void)state;
    static const char *const names[] = {"notes.txt",
                                        "my.frec",
                                        "19700301T000000Z-live-0001.frec.bak",
                                        "19700301T00000Z-live-0001.frec",
                                        "x9700301T000000Z-live-0001.frec",
                                        "19700301T000000Z.frec"};
    char target[2 * WORLD_PATH_BYTES];
    char link[2 * WORLD_PATH_BYTES];
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        make(names[i], 100, 0);
    }
    (void)snprintf(target, sizeof(target), "%s/notes.txt", world.folder);
    (void)snprintf(link, sizeof(link), "%s/19700301T000000Z-live-0009.frec", world.folder);
    assert_int_equal(symlink(target, link), 0);
    assert_int_equal(outfile_retain(&open_file, world.folder, 0, 0, 100 * DAY_NS), 0);
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        assert_true(is_there(names[i]));
    }
}

static void one_that_is_written_now_stays_also_anothers(void **state)
{
    (void)state;
    char path[2 * WORLD_PATH_BYTES];
    struct outfile other = {.fd = -1};
    assert_int_equal(outfile_open(&open_file, world.folder, NULL, "live", 0, NULL), ST_OK);
    assert_int_equal(outfile_open(&other, world.folder, NULL, "wall", 0, NULL), ST_OK);
    assert_int_equal(outfile_append(&other, "xxxx", 4, NULL), ST_OK);
    assert_int_equal(outfile_retain(&open_file, world.folder, 0, 0, INT64_MAX / 2), 0);
    assert_int_equal(world_recordings(&world), 2);
    (void)snprintf(path, sizeof(path), "%s", other.path);
    outfile_close(&other);
    assert_int_equal(outfile_retain(&open_file, world.folder, 0, 0, INT64_MAX / 2), 1);
    assert_int_equal(access(path, F_OK), -1);
}

static void a_recorder_removes_what_is_too_much_when_it_begins(void **state)
{
    (void)state;
    struct recorder_options options = world_options(&world);
    struct recorder_state now;
    make("19700301T000000Z-live-0001.frec", 100, 0);
    make_newer();
    options.limits.keep_bytes = 1 << 20;
    world_open(&world, &options);
    world_play(&world, 1);
    world_await_writer(&world);
    recorder_state(world.recorder, &now);
    assert_int_equal(now.removed, 1); /* by its age */
    world_close(&world, ST_OK);
    assert_int_equal(world_recordings(&world), 6);
}

#define ONE(test) cmocka_unit_test_setup_teardown(test, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        ONE(old_ones_are_removed),
        ONE(marks_go_with_their_recording),
        ONE(the_newest_one_is_found),
        ONE(the_newest_stay_however_old_they_seem),
        ONE(the_oldest_go_until_the_rest_fits),
        ONE(what_is_no_recording_is_never_removed),
        ONE(one_that_is_written_now_stays_also_anothers),
        ONE(a_recorder_removes_what_is_too_much_when_it_begins),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
