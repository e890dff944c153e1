/*
 * test_review_left_behind.c - the post-mortem names a stream that was down for longer than those that moved.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/report/export.h"
#include "farshore/report/review.h"
#include "report/incident/review_times.h"
#include "support/core/names_world.h"

static struct review review;

static void watch(unsigned seconds)
{
    for (unsigned i = 0; i < seconds; i++) {
        pass(1);
        review_take(&review, world.model, &(struct event){.type = EVT_TICK});
    }
}

static void put_evacuation(enum act_state state)
{
    struct event event = {.type = EVT_RUN,
                          .u.run = {.run = "20261123T031244Z-evacuate-9f3a",
                                    .verb = "evacuate",
                                    .from = "rg1",
                                    .to = "rg2",
                                    .state = state}};
    world_post(&world, &event);
    review_take(&review, world.model, &event);
}

/* Two servers die, and ORDERS is evacuated. JOBS has no mirror. */
static int begin(void **state)
{
    names_begin(state);
    streams[EXTRA] = (struct replicas){
        .name = "JOBS", .servers = RG1, .leader = 0, .created_ns = 1, .subjects = "jobs.>"};
    pass(20);
    world.is_alive[1] = world.is_alive[2] = false;
    streams[ORIGIN].leader = streams[EXTRA].leader = -1;
    pass(30);
    assert_int_equal(review_begin(&review, world.model), ST_OK);
    put_evacuation(ACT_RUNNING);
    promote_mirror(2);
    streams[ORIGIN].servers = 0;
    reclaim_name(1);
    watch(2);
    put_evacuation(ACT_DONE);
    return 0;
}

static int end(void **state)
{
    review_destroy(&review);
    return names_end(state);
}

static bool post_mortem_has(const char *part)
{
    static const struct recording_report report;
    struct strbuf page;
    strbuf_init(&page, alloc_heap());
    export_markdown(&(struct export_source){.file = "a.frec", .report = &report}, &review, &page);
    bool has_part = strstr(page.text, part) != NULL;
    strbuf_destroy(&page);
    return has_part;
}

static void the_impact_has_the_stream_and_the_end_of_its_outage(void **state)
{
    char clock[DURATION_TEXT_BYTES], sentence[128];
    (void)state;
    watch(100);
    world.is_alive[1] = true;
    streams[EXTRA].leader = 0;
    watch(1);
    (void)time_print_clock(clock, world.at_ns);
    watch(30);
    review_end(&review, world.model);
    (void)snprintf(sentence, sizeof(sentence),
                   "The evacuation left `JOBS` behind, which accepted no writes until %s, **2m",
                   clock);
    assert_true(post_mortem_has(sentence));
    (void)snprintf(sentence, sizeof(sentence), "| All writes accepted again | %s |", clock);
    assert_true(post_mortem_has(sentence));
}

static void a_stream_that_is_still_down_has_no_end(void **state)
{
    (void)state;
    watch(100);
    review_end(&review, world.model);
    assert_true(post_mortem_has("left `JOBS` behind, which still accepted no writes at the end."));
    assert_true(post_mortem_has("| All writes accepted again | - |"));
}

static void the_objective_waits_for_the_stream(void **state)
{
    struct review_time times[REVIEW_TIMES];
    size_t judged = 0;
    (void)state;
    watch(100);
    review_end(&review, world.model);
    review.stream_rto_ns = 100 * NS_PER_S;
    size_t count = review_stages(&review, &review.incidents[0], times);
    for (size_t i = 0; i < count; i++) {
        if (text_equal(times[i].objective, "stream_rto")) {
            assert_string_equal(times[i].id, "verified");
            assert_int_equal(times[i].result, OBJECTIVE_MISSED);
            judged++;
        }
    }
    assert_int_equal(judged, 1);
}

static void a_stream_that_stayed_and_works_is_not_named(void **state)
{
    (void)state;
    world.is_alive[1] = true;
    streams[EXTRA].leader = 0;
    watch(100);
    review_end(&review, world.model);
    assert_false(post_mortem_has("`JOBS` behind"));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(the_impact_has_the_stream_and_the_end_of_its_outage),
        TEST(a_stream_that_is_still_down_has_no_end),
        TEST(the_objective_waits_for_the_stream),
        TEST(a_stream_that_stayed_and_works_is_not_named),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
