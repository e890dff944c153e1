/*
 * test_observer_mirror.c - when an observer starts `farshore setup`, and what it logs.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "observer/observer_mirror.h"
#include "support/core/mirror_world.h"

#define NO_SPACE(free)                                                                             \
    "failed   mirror APP/T_1_MIRROR of T_1 (rg2): it does not fit: " free " free\n"

static const char *patterns[] = {"APP/T_*", "APP/AGENTESE"};
static const struct config_list pattern_list = {patterns, 2};
static struct observer_mirror observer;
static struct strbuf notes;
static int64_t now_ns;

static void note(void *context, enum severity severity, const char *text)
{
    STRBUF_PUT((struct strbuf *)context, severity == SEV_WARN ? "W " : "I ", text, "\n");
}

static int wait_for_child(void);

static int set_up(void **state)
{
    uint64_t seq = 0;
    (void)state;
    begin(&seq);
    now_ns = 0;
    strbuf_init(&notes, alloc_heap());
    observer_mirror_begin(&observer, &pattern_list, note, &notes);
    assert_int_equal(wait_for_child(), 0); /* the first one measures the budget */
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    observer_mirror_end(&observer);
    strbuf_destroy(&notes);
    world_end(&world);
    return 0;
}

/* Server 0 is in the primary, 3 in the standby, and 6 in the arbiter. */
static void add_stream(const char *name, unsigned server)
{
    struct event event = world_stream("APP", name, server, 1);
    world_post(&world, &event);
}

static void add_queue(int64_t consumers)
{
    struct event event = {.type = EVT_STREAM_CONFIG};
    event.u.stream_config = (struct evt_stream_config){.server = "rg1-n1",
                                                       .cluster = "rg1",
                                                       .account = "APP",
                                                       .stream = "T_JOBS",
                                                       .retention = "workqueue",
                                                       .raw = "{\"retention\":\"workqueue\"}"};
    world_post(&world, &event);
    event = world_stream("APP", "T_JOBS", 0, 1);
    event.u.stream.consumers = consumers;
    world_post(&world, &event);
}

/* The seconds until a child is due; -1 if only the one that measures the budget every 5 minutes would be. */
static int wait_for_child(void)
{
    for (int seconds = 0; seconds <= 300; seconds++, now_ns += NS_PER_S) {
        if (observer_mirror_is_due(&observer, world.model, now_ns, true)) {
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
    observer_mirror_finish(&observer, now_ns);
}

static void only_a_named_origin_of_the_two_regions_starts_a_child(void **state)
{
    struct event event = {.type = EVT_SETTINGS};
    (void)state;
    event.u.settings = (struct evt_settings){.interval_ns = NS_PER_S, .accept_loss = "APP/T_CACHE"};
    world_post(&world, &event);
    add_stream("OTHER", 0);
    add_stream("T_CACHE", 0);
    add_stream("T_ARBITER", 6);
    assert_false(observer_mirror_is_due(&observer, world.model, now_ns + NS_PER_MINUTE, true));
    add_stream("T_1", 3);
    assert_false(observer_mirror_is_due(&observer, world.model, now_ns, false));
    assert_int_equal(wait_for_child(), 0);
}

static void a_skipped_queue_is_left_until_its_consumers_change(void **state)
{
    (void)state;
    add_queue(0);
    assert_int_equal(wait_for_child(), 0);
    end_child(0, "skipped  APP/T_JOBS gets no mirror: it is a work queue\n");
    assert_int_equal(wait_for_child(), -1);
    world_second(&world);
    add_queue(1);
    assert_int_equal(wait_for_child(), 0);
    end_child(0, "");
    observer_mirror_forget(&observer);
    assert_int_equal(wait_for_child(), 5);
}

static void a_lack_of_space_is_logged_once_and_tried_again_ever_later(void **state)
{
    (void)state;
    add_stream("T_1", 0);
    assert_int_equal(wait_for_child(), 0);
    end_child(2, NO_SPACE("3 MiB"));
    for (int seconds = 10; seconds <= 640; seconds *= 2) {
        assert_int_equal(wait_for_child(), seconds < 300 ? seconds : 300);
        end_child(2, NO_SPACE("900 KiB"));
    }
    assert_string_equal(notes.text, "W " NO_SPACE("3 MiB"));
    add_stream("T_2", 0);
    assert_int_equal(wait_for_child(), 5);
}

static void a_child_that_ran_out_of_time_is_followed_by_the_next(void **state)
{
    (void)state;
    add_stream("T_1", 0);
    assert_int_equal(wait_for_child(), 0);
    end_child(1, "created  mirror APP/T_0_MIRROR\nmissing  mirror APP/T_1_MIRROR\n");
    assert_int_equal(wait_for_child(), 1);
    assert_string_equal(notes.text, "I created  mirror APP/T_0_MIRROR\n");
}

static void a_recreated_origin_is_a_warning_and_starts_no_child(void **state)
{
    (void)state;
    struct event event = world_stream("APP", "AGENTESE", 0, 1);
    world_second(&world);
    event.u.stream.created_ns += 3600 * NS_PER_S;
    world_post(&world, &event);
    assert_int_equal(wait_for_child(), -1);
    const char *warning = strstr(notes.text, "AGENTESE_MIRROR in rg2 is the old stream's mirror");
    assert_non_null(warning);
    assert_string_equal(strchr(warning, '\n'), "\n");
}

static void the_budget_is_measured_when_the_mirrors_grow_and_every_5_minutes(void **state)
{
    (void)state;
    struct event event = world_stream("APP", "AGENTESE_MIRROR", 3, 2000);
    event.u.stream.bytes = 64 << 20;
    world_second(&world);
    world_post(&world, &event);
    assert_int_equal(wait_for_child(), 11);
    end_child(0, "finding  no-room\nfinding  over-budget too large: 64 MiB\nfinding  later x\n");
    assert_string_equal(observer.warnings[WARNING_OVER_BUDGET], "too large: 64 MiB");
    assert_int_equal(wait_for_child(), -1);
    assert_int_equal(wait_for_child(), 0);
    end_child(3, "");
    assert_string_equal(observer.warnings[WARNING_OVER_BUDGET], "too large: 64 MiB");
    end_child(0, "finding  over-budget\n");
    assert_string_equal(observer.warnings[WARNING_OVER_BUDGET], "");
    assert_string_equal(notes.text, "");
}

static void a_warning_is_renewed_when_its_stream_needs_nothing_any_more(void **state)
{
    struct event event = {.type = EVT_SETTINGS};
    (void)state;
    add_queue(1);
    assert_int_equal(wait_for_child(), 0);
    end_child(0, "finding  work-queue APP/T_JOBS is unprotected\n");
    event.u.settings = (struct evt_settings){.interval_ns = NS_PER_S, .accept_loss = "APP/T_JOBS"};
    world_post(&world, &event);
    assert_int_equal(wait_for_child(), 11);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(only_a_named_origin_of_the_two_regions_starts_a_child),
        TEST(a_skipped_queue_is_left_until_its_consumers_change),
        TEST(a_lack_of_space_is_logged_once_and_tried_again_ever_later),
        TEST(a_child_that_ran_out_of_time_is_followed_by_the_next),
        TEST(a_recreated_origin_is_a_warning_and_starts_no_child),
        TEST(the_budget_is_measured_when_the_mirrors_grow_and_every_5_minutes),
        TEST(a_warning_is_renewed_when_its_stream_needs_nothing_any_more),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
