/*
 * test_observer_objects.c - when an observer erases replaced objects from mirrors, and what it logs.
 */
#include "support/cmocka_all.h"

#include "console/observer_objects.h"
#include "support/core/mirror_world.h"

#define MIB (INT64_C(1) << 20)
#define ERASED "erased   1 replaced or deleted object from APP/COPY\n"
#define DENIED "unknown  APP/COPY may keep replaced objects: denied\n"

static struct observer_objects observer;
static struct stream_priority archives;
static struct strbuf notes;
static int64_t now_ns;

static void note(void *context, enum severity severity, const char *text)
{
    STRBUF_PUT((struct strbuf *)context, severity == SEV_WARN ? "W " : "I ", text, "\n");
}

static int set_up(void **state)
{
    uint64_t seq = 0;
    (void)state;
    begin(&seq);
    now_ns = 0;
    archives = (struct stream_priority){0};
    strbuf_init(&notes, alloc_heap());
    observer_objects_begin(&observer, note, &notes);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    observer_objects_end(&observer);
    strbuf_destroy(&notes);
    world_end(&world);
    return 0;
}

/* The origin holds 4 MiB. Each message has 128 KiB. */
static void post_store(const char *origin, uint64_t seq, int64_t mirror_msgs)
{
    struct event events[] = {world_stream("APP", origin, 0, seq),
                             world_stream("APP", "COPY", 3, seq),
                             world_mirror("APP", "COPY", origin, 100 * WORLD_MS)};
    world_second(&world);
    for (size_t i = 0; i < 3; i++) {
        if (i < 2) {
            events[i].u.stream.msgs = i == 0 ? 32 : mirror_msgs;
            events[i].u.stream.bytes = events[i].u.stream.msgs * MIB / 8;
        }
        world_post(&world, &events[i]);
    }
}

/* The seconds until a child is due; -1 if none is within an hour. */
static int wait_for_child(void)
{
    struct surplus_view surplus;
    view_object_surplus(world.model, &archives, &surplus);
    for (int seconds = 0; seconds < 3600; seconds++, now_ns += NS_PER_S) {
        if (observer_objects_is_due(&observer, &surplus, now_ns, true)) {
            return seconds;
        }
    }
    return -1;
}

static void end_child(int exit_status, const char *output)
{
    strbuf_reset(&observer.output);
    strbuf_put(&observer.output, output);
    observer.exit_status = exit_status;
    observer_objects_finish(&observer, now_ns);
}

static void the_surplus_of_another_kind_of_stream_starts_no_child(void **state)
{
    (void)state;
    post_store("KV_A", 64, 64);
    assert_int_equal(wait_for_child(), -1);
}

static void neither_an_equal_mirror_nor_an_archive_starts_a_child(void **state)
{
    static const char *const names[] = {"APP/CO*"};
    (void)state;
    post_store("OBJ_A", 32, 32);
    assert_int_equal(wait_for_child(), -1);
    post_store("OBJ_A", 64, 64);
    archives = (struct stream_priority){names, 1};
    assert_int_equal(wait_for_child(), -1);
    archives.count = 0;
    assert_int_equal(wait_for_child(), 0);
}

static void what_a_child_must_leave_delays_no_later_growth(void **state)
{
    (void)state;
    post_store("OBJ_A", 400, 400);
    assert_int_equal(wait_for_child(), 0);
    end_child(0, "");
    assert_int_equal(wait_for_child(), -1);
    post_store("OBJ_A", 401, 401);
    assert_int_equal(wait_for_child(), 0);
    end_child(0, "");
    post_store("OBJ_A", 402, 402);
    assert_int_equal(wait_for_child(), 61);
    end_child(0, "");
    post_store("OBJ_A", 434, 434);
    assert_int_equal(wait_for_child(), 2);
}

static void unfinished_work_continues_and_the_log_repeats_nothing(void **state)
{
    (void)state;
    post_store("OBJ_A", 64, 64);
    assert_int_equal(wait_for_child(), 0);
    end_child(1, ERASED);
    assert_int_equal(wait_for_child(), 2);
    end_child(3, ERASED DENIED);
    assert_int_equal(wait_for_child(), 61);
    end_child(3, DENIED);
    assert_string_equal(notes.text, "I " ERASED "W " DENIED);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(the_surplus_of_another_kind_of_stream_starts_no_child),
        TEST(neither_an_equal_mirror_nor_an_archive_starts_a_child),
        TEST(what_a_child_must_leave_delays_no_later_growth),
        TEST(unfinished_work_continues_and_the_log_repeats_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
