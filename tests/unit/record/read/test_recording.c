/*
 * test_recording.c - following a file that is being written, stopping early, finding a moment.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "farshore/base/duration.h"
#include "support/cmocka_all.h"
#include "support/record/world.h"

static struct world world;
static struct received heard;

static int begin(void **state)
{
    (void)state;
    world_begin(&world);
    heard_begin(&heard);
    return 0;
}

static int end(void **state)
{
    (void)state;
    heard_end(&heard);
    world_end(&world);
    return 0;
}

/* Everything put so far is in the file. */
static void settle(void)
{
    recorder_sync(world.recorder);
    world_await_synced(&world);
}

static void a_follower_hears_every_event_once(void **state)
{
    (void)state;
    char path[WORLD_PATH_BYTES];
    struct recorder_options options = world_options(&world);
    struct recording *recording = NULL;
    struct recording_handler handler = heard_handler(&heard);
    options.limits.frame_ns = 7 * NS_PER_S;
    world_open(&world, &options);
    world_play(&world, 2);
    settle();
    world_path(&world, 0, path);
    assert_int_equal(recording_open(path, &recording, NULL), ST_OK);
    assert_int_equal(recording_frame_count(recording), 1);
    assert_true(recording_frame(recording, 0)->is_open);
    assert_int_equal(recording_read(recording, 0, &handler, NULL), ST_OK);
    for (int i = 0; i < 40; i++) {
        world_play(&world, 1);
        settle();
        assert_int_equal(recording_follow(recording, heard.last_seq, &handler, NULL), ST_OK);
        assert_int_equal(heard.last_seq, world.reference.seq);
        const struct recording_frame *last =
            recording_frame(recording, recording_frame_count(recording) - 1);
        assert_true(last->last_seq == world.reference.seq && last->is_open);
    }
    assert_int_equal(recording_follow(recording, heard.last_seq, &handler, NULL), ST_END);
    world_close(&world, ST_OK);
    assert_int_equal(recording_follow(recording, heard.last_seq, &handler, NULL), ST_OK);
    assert_string_equal(heard.events.text, world.put.text);
    assert_string_equal(heard.log.text,
                        "head 0 snapshot;state;head 1;head 2;head 3;head 4;head 5;");
    assert_int_equal(recording_problem_count(recording), 0);
    assert_false(recording_frame(recording, recording_frame_count(recording) - 1)->is_open);
    assert_int_equal(recording_frame(recording, 3)->incident_count, 0);
    assert_non_null(recording_frame(recording, 3)->summary);
    recording_close(recording);
}

static void a_follower_that_looks_seldom_hears_the_same(void **state)
{
    (void)state;
    char path[WORLD_PATH_BYTES];
    struct recorder_options options = world_options(&world);
    struct recording *recording = NULL;
    struct recording_handler handler = heard_handler(&heard);
    options.limits.frame_ns = 3 * NS_PER_S;
    world_open(&world, &options);
    world_play(&world, 1);
    settle();
    world_path(&world, 0, path);
    assert_int_equal(recording_open(path, &recording, NULL), ST_OK);
    assert_int_equal(recording_read(recording, 0, &handler, NULL), ST_OK);
    for (int i = 0; i < 4; i++) {
        world_play(&world, 11);
        settle();
        assert_int_equal(recording_follow(recording, heard.last_seq, &handler, NULL), ST_OK);
        /* A read of another frame takes the reader's place away: it finds back. */
        assert_int_equal(recording_read(recording, 1, NULL, NULL), ST_OK);
        assert_int_equal(recording_follow(recording, heard.last_seq, NULL, NULL), ST_END);
    }
    assert_string_equal(heard.events.text, world.put.text);
    recording_close(recording);
}

static void a_reader_that_stops_gets_no_more(void **state)
{
    (void)state;
    char path[WORLD_PATH_BYTES];
    struct recorder_options options = world_options(&world);
    struct recording *recording = NULL;
    struct recording_handler handler = heard_handler(&heard);
    options.limits.frame_ns = 5 * NS_PER_S;
    world_open(&world, &options);
    world_play(&world, 12);
    world_close(&world, ST_OK);
    world_path(&world, 0, path);
    assert_int_equal(recording_open(path, &recording, NULL), ST_OK);
    heard.stop_after = 7;
    assert_int_equal(recording_read(recording, 0, &handler, NULL), ST_OK);
    assert_int_equal(heard.count, 7);
    heard.count = heard.stop_after = 0;
    strbuf_reset(&heard.events);
    for (size_t i = 0; i < recording_frame_count(recording); i++) {
        assert_int_equal(recording_read(recording, i, &handler, NULL), ST_OK);
    }
    assert_string_equal(heard.events.text, world.put.text);
    assert_int_equal(recording_read(recording, 99, &handler, NULL), ST_INVALID);
    assert_null(recording_frame(recording, 99));
    recording_close(recording);
}

static void a_moment_is_found_in_its_frame(void **state)
{
    (void)state;
    char path[WORLD_PATH_BYTES];
    struct recorder_options options = world_options(&world);
    struct recording *recording = NULL;
    options.limits.frame_ns = 5 * NS_PER_S;
    world_open(&world, &options);
    world_play(&world, 33);
    world_close(&world, ST_OK);
    world_path(&world, 0, path);
    assert_int_equal(recording_open(path, &recording, NULL), ST_OK);
    size_t count = recording_frame_count(recording);
    assert_int_equal(recording_find(recording, INT64_MIN), 0);
    assert_int_equal(recording_find(recording, INT64_MAX), count - 1);
    for (size_t i = 0; i < count; i++) {
        const struct recording_frame *frame = recording_frame(recording, i);
        assert_int_equal(recording_find(recording, frame->first_mono_ns), i);
        assert_int_equal(recording_find(recording, frame->first_mono_ns - 1), i > 0 ? i - 1 : 0);
        assert_int_equal(recording_entry(recording, i), 0);
    }
    recording_close(recording);
}

static void what_is_no_recording_is_refused(void **state)
{
    (void)state;
    char path[WORLD_PATH_BYTES + 16];
    struct recording *recording = NULL;
    struct err err = {.status = ST_OK};
    (void)snprintf(path, sizeof(path), "%s/x", world.folder);
    assert_int_equal(recording_open(path, &recording, &err), ST_IO);
    file_write(path, "", 0);
    assert_int_equal(recording_open(path, &recording, NULL), ST_INVALID);
    file_write(path, "{\"type\":\"frame\",\"format\":1}\n", 28);
    assert_int_equal(recording_open(path, &recording, NULL), ST_INVALID);
    assert_int_equal(recording_open(world.folder, &recording, NULL), ST_INVALID);
    assert_int_equal(recording_open("/dev/zero", &recording, NULL), ST_INVALID);
    assert_null(recording);
    recording_close(NULL);
}

#define ONE(test) cmocka_unit_test_setup_teardown(test, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        ONE(a_follower_hears_every_event_once), ONE(a_follower_that_looks_seldom_hears_the_same),
        ONE(a_reader_that_stops_gets_no_more),  ONE(a_moment_is_found_in_its_frame),
        ONE(what_is_no_recording_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
