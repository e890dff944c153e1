/*
 * test_answers.c - are the applications served, would a failover work, and what NEXT makes of each answer.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "core/model/model_impl.h"
#include "farshore/core/advice/view_service.h"
#include "farshore/core/formats/observer_warning.h"
#include "farshore/core/views/view_last_check.h"
#include "support/core/names_world.h"

static const char *command(void)
{
    static char text[ADVICE_BYTES];
    const struct next_view view = step();
    next_command(&view, text);
    return text;
}

static struct service_view service(void)
{
    const struct alarms_view all = alarms();
    struct service_view view;
    view_service(world.model, &all, &view);
    return view;
}

static void keep_names(void)
{
    struct event event = {.type = EVT_SETTINGS,
                          .u.settings = {.interval_ns = NS_PER_S,
                                         .hold_ns = 10 * NS_PER_S,
                                         .clear_ns = 10 * NS_PER_S,
                                         .keeps_names = true}};
    world_post(&world, &event);
}

static void add_origin(unsigned slot, const char *name, const char *subjects)
{
    streams[slot] = streams[ORIGIN];
    streams[slot].name = name;
    streams[slot].subjects = subjects;
    streams[slot].consumer = NULL;
}

static void fail_orders_over(void)
{
    keep_names();
    pass(15);
    kill_rg1();
    assert_int_equal(service().left_behind, 0);
    streams[EXTRA_MIRROR].is_backing_off = true; /* its origin stays dead */
    promote_mirror(2);
    reclaim_name(2);
}

static void next_creates_all_unmirrored_streams_empty(void **state)
{
    (void)state;
    add_origin(EXTRA, "LATE", "late.>");
    add_origin(EXTRA_STALE, "NEWS", "news.>");
    fail_orders_over();
    assert_int_equal(service().left_behind, 2);
    assert_string_equal(service().names, "LATE, NEWS");
    assert_string_equal(command(), "plan failover --create-empty LATE --create-empty NEWS");
    assert_non_null(strstr(step().text, "create LATE and 1 more empty in rg2"));
}

static void a_stream_that_only_the_meta_leader_listed_is_down_until_it_is_reported(void **state)
{
    (void)state;
    struct event listed = {
        .type = EVT_UNSEEN_STREAM,
        .u.unseen_stream = {.account = "APP", .stream = "NEWS", .cluster = "rg1"}};
    fail_orders_over();
    world_post(&world, &listed);
    pass(15);
    assert_string_equal(service().names, "NEWS");
    assert_string_equal(command(), "plan failover --create-empty NEWS");

    add_origin(EXTRA, "NEWS", "news.>");
    streams[EXTRA].servers = RG2;
    streams[EXTRA].leader = 3;
    pass(15);
    assert_int_equal(service().down, 0);
    assert_int_equal(alarms().counts[ALARM_MOVED], 0);
    world_post(&world, &listed); /* the stored run still has it */
    assert_int_equal(service().down, 0);
}

static void a_stream_that_was_left_behind_is_down_before_the_hold_has_passed(void **state)
{
    (void)state;
    add_origin(EXTRA, "NEWS", "news.>");
    fail_orders_over();
    world.model->regions[0].verdict = VERDICT_SUSPECT; /* as for a process that has just started */
    assert_string_equal(service().names, "NEWS");
}

static void a_listed_stream_that_its_returned_region_lacks_is_forgotten(void **state)
{
    (void)state;
    struct event listed = {
        .type = EVT_UNSEEN_STREAM,
        .u.unseen_stream = {.account = "APP", .stream = "NEWS", .cluster = "rg1"}};
    pass(15);
    world_post(&world, &listed);
    pass(15);
    kill_rg1();
    assert_string_equal(service().names, "ORDERS");
}

static void a_stream_that_was_left_out_does_not_hold_up_an_unmirrored_one(void **state)
{
    (void)state;
    add_origin(EXTRA, "BULK", "bulk.>");
    streams[EXTRA_MIRROR] = streams[MIRROR];
    streams[EXTRA_MIRROR].name = "BULK_MIRROR";
    streams[EXTRA_MIRROR].origin = "BULK";
    add_origin(EXTRA_STALE, "LATE", "late.>");
    fail_orders_over();
    assert_string_equal(command(), "plan failover --create-empty LATE --streams LATE");

    streams[EXTRA_STALE].servers = RG2;
    streams[EXTRA_STALE].leader = 3;
    streams[EXTRA_STALE].created_ns = world.at_ns;
    pass(15);
    assert_string_equal(service().names, "BULK");
    assert_string_equal(command(), "plan failover");
    assert_non_null(strstr(step().text, "still down: BULK"));
}

static void a_stream_that_cannot_be_created_empty_is_named_until_its_region_returns(void **state)
{
    (void)state;
    add_origin(EXTRA, "ARCHIVE", "archive.>");
    streams[EXTRA].more = ",\"sealed\":true";
    fail_orders_over();
    assert_string_equal(command(), "plan return");
    assert_non_null(strstr(step().text, "still down: ARCHIVE"));

    streams[ORIGIN].name = NULL;
    start_rg1();
    pass(30);
    assert_int_equal(service().down, 0);
}

static struct last_check_view post_check(struct scheduled_check check)
{
    struct last_check_view view;
    struct event event = {.type = EVT_OBSERVER, .u.observer = {.host = "ops", .check = check}};
    world_post(&world, &event);
    view_last_check(world.model, &view);
    return view;
}

static void a_stop_of_the_scheduled_check_is_never_nothing_to_do(void **state)
{
    (void)state;
    pass(30);
    assert_null(post_check((struct scheduled_check){0}).result);
    assert_string_equal(step().text, "nothing to do");

    struct scheduled_check check = {.at_ns = world.at_ns - 2 * NS_PER_MINUTE,
                                    .problem = "APP/BULK: no space for a copy"};
    assert_string_equal(post_check(check).result, "WARN");
    assert_string_equal(step().text, "nothing to do");

    check.is_stop = true;
    assert_string_equal(post_check(check).result, "STOP");
    assert_string_equal(step().text,
                        "run `farshore check`: a failover would not work (checked 2m ago)");
    assert_string_equal(step().cost, check.problem);
}

static void a_check_from_before_an_outage_or_a_run_is_stale(void **state)
{
    (void)state;
    pass(30);
    struct scheduled_check check = {.at_ns = world.at_ns - 2 * NS_PER_MINUTE};
    assert_string_equal(post_check(check).text, "a failover would work (checked 2m ago)");
    check.paused_at_ns = world.at_ns;
    assert_string_equal(post_check(check).text,
                        "the last check is stale: it ran 2m ago, before an outage or a run");

    /* An observer that dies with the region reports no pause. */
    check.paused_at_ns = 0;
    kill_rg1();
    assert_non_null(strstr(post_check(check).text, "the last check is stale"));
}

static void next_says_that_setup_may_skip_a_work_queue(void **state)
{
    (void)state;
    is_polling_configs = true;
    add_origin(EXTRA, "JOBS", "jobs.>");
    pass(200);
    assert_non_null(strstr(step().cost, "run `farshore setup --mirrors`"));
    streams[EXTRA].more = ",\"retention\":\"workqueue\"";
    pass(5);
    assert_non_null(strstr(step().cost, "run `farshore check` for the fix"));
    assert_non_null(strstr(step().cost, "objectives.accept_loss"));
}

static void a_pause_is_a_warning_after_an_hour(void **state)
{
    (void)state;
    pass(30);
    struct scheduled_check check = {.at_ns = world.at_ns - 70 * NS_PER_MINUTE,
                                    .paused_at_ns = world.at_ns - 59 * NS_PER_MINUTE};
    assert_false(post_check(check).is_overdue);
    assert_string_equal(step().text, "nothing to do");
    check.paused_at_ns -= 2 * NS_PER_MINUTE;
    assert_true(post_check(check).is_overdue);
    assert_non_null(strstr(step().text, "the scheduled check has been paused for 1h"));
}

static void the_likely_loss_stays_while_the_bound_of_a_silent_region_rises(void **state)
{
    struct total_loss_view early, late;
    (void)state;
    for (unsigned i = 0; i < 3; i++) {
        world.is_alive[i] = false;
    }
    pass(30);
    view_total_loss(world.model, 0, &early);
    pass(60);
    view_total_loss(world.model, 0, &late);
    assert_true(late.high > early.high);
    assert_in_range(total_loss_likely(&early), early.low, early.high - 1);
    assert_int_equal(total_loss_likely(&late), total_loss_likely(&early));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, names_begin, names_end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(next_creates_all_unmirrored_streams_empty),
        TEST(a_stream_that_only_the_meta_leader_listed_is_down_until_it_is_reported),
        TEST(a_stream_that_was_left_behind_is_down_before_the_hold_has_passed),
        TEST(a_listed_stream_that_its_returned_region_lacks_is_forgotten),
        TEST(a_stream_that_was_left_out_does_not_hold_up_an_unmirrored_one),
        TEST(a_stream_that_cannot_be_created_empty_is_named_until_its_region_returns),
        TEST(a_stop_of_the_scheduled_check_is_never_nothing_to_do),
        TEST(a_check_from_before_an_outage_or_a_run_is_stale),
        TEST(next_says_that_setup_may_skip_a_work_queue),
        TEST(a_pause_is_a_warning_after_an_hour),
        TEST(the_likely_loss_stays_while_the_bound_of_a_silent_region_rises),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
