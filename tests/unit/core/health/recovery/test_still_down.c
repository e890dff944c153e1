/*
 * test_still_down.c - every view reports a stream that a failover has left down, and none a mirror.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/core/advice/return_text.h"
#include "farshore/core/advice/view_incident.h"
#include "farshore/core/events/handover.h"
#include "farshore/core/health/view_coverage.h"
#include "farshore/core/health/view_still_down.h"
#include "support/core/applications_world.h"

static struct event listed(const char *stream)
{
    return (struct event){
        .type = EVT_UNSEEN_STREAM,
        .u.unseen_stream = {.account = "APP", .stream = stream, .cluster = "rg1"}};
}

static void post_listed(const char *stream)
{
    struct event event = listed(stream);
    world_post(&world, &event);
    pass_with_clients(2);
}

static void fail_over_with_applications(void)
{
    kill_rg1();
    fail_over_to_rg2();
    clients[0].counts[1] = 3;
    clients[1].counts[1] = 1;
    streams[RECLAIMED].has_pull_request = true;
    pass_with_clients(4);
}

static enum stage_state applications_stage(void)
{
    struct incident_view incident;
    view_incident(world.model, &incident);
    return incident.stages[STAGE_APPLICATIONS].state;
}

static void assert_working_since(int64_t at_ns)
{
    struct incident_view incident;
    view_incident(world.model, &incident);
    int64_t began_at_ns = world.at_ns - incident.elapsed_ns;
    assert_int_equal(incident.stages[STAGE_APPLICATIONS].state, STAGE_DONE);
    assert_in_range(began_at_ns + incident.stages[STAGE_APPLICATIONS].after_ns, at_ns - NS_PER_S,
                    at_ns + 3 * NS_PER_S);
    assert_in_range(applications().working_at_ns, at_ns - NS_PER_S, at_ns + 3 * NS_PER_S);
}

static bool return_plan_has(const char *part)
{
    struct strbuf text;
    strbuf_init(&text, alloc_heap());
    return_text(world.model, 0, &text);
    bool has_part = strstr(text.text, part) != NULL;
    strbuf_destroy(&text);
    return has_part;
}

/* REPORTS in rg2, and its mirror in rg1. */
static void add_mirror_in_rg1(const char *name)
{
    streams[EXTRA] = (struct replicas){
        .name = "REPORTS", .servers = RG2, .leader = 3, .created_ns = 1, .subjects = "reports.>"};
    streams[EXTRA_MIRROR] = (struct replicas){
        .name = name, .servers = RG1, .leader = 0, .created_ns = 2, .origin = "REPORTS"};
    pass_with_clients(15);
}

static void the_applications_do_not_work_while_a_stream_is_down(void **state)
{
    char text[APPLICATIONS_TEXT_BYTES];
    struct coverage_view coverage;
    (void)state;
    fail_over_with_applications();
    assert_true(applications().is_working);
    assert_int_equal(applications_stage(), STAGE_DONE);
    assert_false(return_plan_has("STILL DOWN"));

    post_listed("NEWS");
    assert_false(applications().is_working);
    assert_int_equal(view_applications_text(world.model, 3, text), SEV_WARN);
    assert_non_null(strstr(text, "; 1 stream is still down"));
    assert_int_equal(applications_stage(), STAGE_PARTIAL);
    view_coverage(world.model, &coverage);
    assert_int_equal(coverage.bare, 1);
    assert_true(return_plan_has("did not move them: NEWS\n"));

    pass_with_clients(60);
    int64_t restored_at_ns = world.at_ns;
    streams[EXTRA] = (struct replicas){
        .name = "NEWS", .servers = RG2, .leader = 3, .created_ns = 1, .subjects = "news.>"};
    pass_with_clients(15);
    assert_int_equal(view_still_down(world.model, NULL), 0);
    assert_working_since(restored_at_ns);
}

static void a_stream_without_a_leader_in_an_evacuated_region_is_down(void **state)
{
    (void)state;
    streams[EXTRA] = (struct replicas){
        .name = "JOBS", .servers = RG1, .leader = 0, .created_ns = 1, .subjects = "jobs.>"};
    pass_with_clients(10);
    world.is_alive[1] = world.is_alive[2] = false;
    streams[ORIGIN].leader = streams[EXTRA].leader = -1;
    pass_with_clients(30);
    post_move("evacuate", 10, "rg1", "rg2", ACT_RUNNING);
    promote_mirror(2);
    streams[ORIGIN].servers = 0;
    reclaim_name(2);
    streams[RECLAIMED].consumer = "billing";
    streams[RECLAIMED].has_pull_request = true;
    post_move("evacuate", 10, "rg1", "rg2", ACT_DONE);
    pass_with_clients(60);
    assert_int_equal(view_still_down(world.model, NULL), 1);
    assert_int_equal(applications_stage(), STAGE_PARTIAL);

    /* While the last server is silent too, nothing is known of the stream. */
    world.is_alive[0] = false;
    pass_with_clients(6);
    assert_false(applications().is_working);

    int64_t elected_at_ns = world.at_ns;
    world.is_alive[0] = world.is_alive[1] = true;
    streams[EXTRA].leader = 0;
    pass_with_clients(10);
    assert_working_since(elected_at_ns);
}

static void a_mirror_is_known_by_the_name_that_farshore_gives_it(void **state)
{
    (void)state;
    add_mirror_in_rg1("REPORTS_MIRROR");
    assert_true(view_is_named_as_mirror(world.model, "APP", "REPORTS_MIRROR", "rg1"));
    assert_false(view_is_named_as_mirror(world.model, "APP", "REPORTS_MIRROR", "rg2"));
    assert_false(view_is_named_as_mirror(world.model, "OTHER", "REPORTS_MIRROR", "rg1"));
    assert_false(view_is_named_as_mirror(world.model, "APP", "NEWS_MIRROR", "rg1"));
    assert_false(view_is_named_as_mirror(world.model, "APP", "_MIRROR", "rg1"));
}

static void a_mirror_of_another_name_is_handed_over_and_is_not_down(void **state)
{
    (void)state;
    add_mirror_in_rg1("ARCHIVE");
    fail_over_with_applications();
    restart_with_handover();
    pass_with_clients(15);
    const struct event archive = listed("ARCHIVE");
    assert_true(view_knows_stream(world.model, &archive.u.unseen_stream));
    post_listed("ARCHIVE");
    assert_int_equal(view_still_down(world.model, NULL), 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, applications_begin, names_end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(the_applications_do_not_work_while_a_stream_is_down),
        TEST(a_stream_without_a_leader_in_an_evacuated_region_is_down),
        TEST(a_mirror_is_known_by_the_name_that_farshore_gives_it),
        TEST(a_mirror_of_another_name_is_handed_over_and_is_not_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
