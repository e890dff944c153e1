/*
 * test_session_recorder.c - an incident that spans midnight stays in one recording.
 */
#include "session/session_recorder.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "farshore/base/duration.h"
#include "farshore/config/config.h"

#include "support/cmocka_all.h"

#define MIDNIGHT_NS INT64_C(1795564800000000000)

static struct {
    char folder[64];
    int64_t at_ns, ahead_ns; /* by which the wall clock was set forward */
    struct bus bus;
    struct session_recorder *recorder;
} world;

static int64_t read_clock(void *context)
{
    (void)context;
    return world.at_ns;
}

static int64_t read_wall_clock(void *context)
{
    return read_clock(context) + world.ahead_ns;
}

static void put(struct event event)
{
    bus_put(&world.bus, &event);
}

static void pass(int minutes)
{
    for (int i = 0; i < minutes; i++) {
        world.at_ns += NS_PER_MINUTE;
        put((struct event){.type = EVT_TICK});
    }
}

static void put_failure(bool is_over)
{
    put((struct event){.type = EVT_HARM,
                       .u.harm = {.kind = "stream-full",
                                  .text = "writes fail",
                                  .is_failing = true,
                                  .is_over = is_over,
                                  .is_any_failing = !is_over}});
}

/* It is 23:58. */
static int begin(void **state)
{
    static struct config config;
    static const struct bus_clock clock = {read_clock, read_wall_clock, NULL, read_clock};
    (void)state;
    strcpy(world.folder, "/tmp/farshore-recorder-XXXXXX");
    assert_non_null(mkdtemp(world.folder));
    config.recording = (struct config_recording){.folder = world.folder, .keep_ns = -1};
    world.ahead_ns = 0;
    world.at_ns = MIDNIGHT_NS - 3 * NS_PER_MINUTE;
    bus_init(&world.bus, model_create(alloc_heap(), NULL), &clock);
    const struct session_recorder_options options = {
        .config = &config, .bus = &world.bus, .mode = "observe"};
    assert_int_equal(session_recorder_open(&options, &world.recorder, NULL), ST_OK);
    pass(1);
    return 0;
}

/* End the recording, and count and remove its files. */
static size_t finish(void)
{
    size_t count = 0;
    assert_int_equal(session_recorder_close(world.recorder, NULL), ST_OK);
    model_destroy(world.bus.model);
    DIR *folder = opendir(world.folder);
    assert_non_null(folder);
    for (const struct dirent *entry; (entry = readdir(folder)) != NULL;) {
        count += unlinkat(dirfd(folder), entry->d_name, 0) == 0 ? 1 : 0;
    }
    assert_int_equal(closedir(folder), 0);
    assert_int_equal(rmdir(world.folder), 0);
    return count;
}

static void a_calm_day_ends_at_midnight(void **state)
{
    (void)state;
    pass(3);
    assert_int_equal(finish(), 2);
}

static void an_incident_and_its_calm_stay_in_their_file(void **state)
{
    (void)state;
    put_failure(false);
    pass(15);
    put_failure(true);
    pass(9);
    assert_int_equal(finish(), 1);
}

static void the_next_file_begins_after_them(void **state)
{
    (void)state;
    put_failure(false);
    pass(15);
    put_failure(true);
    pass(11);
    assert_int_equal(finish(), 2);
}

static void no_file_has_a_third_day(void **state)
{
    (void)state;
    put_failure(false);
    pass(1);
    world.ahead_ns = NS_PER_MINUTE * 60 * 24;
    pass(3);
    assert_int_equal(finish(), 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(a_calm_day_ends_at_midnight, begin),
        cmocka_unit_test_setup(an_incident_and_its_calm_stay_in_their_file, begin),
        cmocka_unit_test_setup(the_next_file_begins_after_them, begin),
        cmocka_unit_test_setup(no_file_has_a_third_day, begin),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
