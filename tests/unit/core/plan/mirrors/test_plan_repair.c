/*
 * test_plan_repair.c - the plan, the phrase and the guards of `repair`.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/core/guards/guard.h"
#include "support/core/plan_world.h"
#include "support/core/wired_world.h"

static struct plan *plan;
static struct plan_facts facts;
static struct plan_copy copies[2];

static int begin(void **state)
{
    (void)state;
    plan_world_begin("2.15.2", 7);
    copies[0] = (struct plan_copy){"APP", "AGENTESE_MIRROR", .excess = 30, .is_trusted = true};
    copies[1] = (struct plan_copy){"APP",       "EVENTS_MIRROR",  .tail = "TAIL",
                                   .excess = 2, .tail_excess = 3, .is_trusted = true};
    facts = (struct plan_facts){.copies = {.is_asked = true, .rows = copies, .count = 2}};
    return 0;
}

static int end(void **state)
{
    plan_destroy(plan);
    plan = NULL;
    return plan_world_end(state);
}

/* Returns the ids of the steps. */
static const char *make(struct repair_request repair)
{
    plan_destroy(plan);
    plan = plan_make(world.model, &facts,
                     &(struct plan_request){.verb = VERB_REPAIR, .repair = repair}, alloc_heap());
    return plan_world_ids(plan);
}

static enum guard_state state_of(const char *id, size_t step)
{
    struct guard_report report;
    enum guard_state worst = GUARD_GO;
    guard_evaluate(world.model, &facts, plan, step, alloc_heap(), &report);
    for (uint32_t i = 0; i < report.count; i++) {
        worst = strcmp(report.rows[i].id, id) == 0 && report.rows[i].state > worst
                    ? report.rows[i].state
                    : worst;
    }
    guard_report_end(&report);
    return worst;
}

static void the_phrase_has_the_most_that_the_steps_may_erase(void **state)
{
    (void)state;
    struct strbuf phrase;
    strbuf_init(&phrase, alloc_heap());
    assert_string_equal(make((struct repair_request){0}),
                        "repair.AGENTESE_MIRROR repair.EVENTS_MIRROR");
    plan_phrase(plan, NULL, 0, &phrase);
    assert_string_equal(phrase.text, "repair rg2 2 erase-up-to 33");
    assert_int_equal(state_of("G58", GUARD_ALL), GUARD_GO);
    make((struct repair_request){.has_limit = true, .limit = 44});
    assert_string_equal(plan_step_value(&plan->steps[0], PLAN_ERASES_MOST), "35");
    assert_string_equal(plan_step_value(&plan->steps[1], PLAN_ERASES_MOST), "8");
    strbuf_destroy(&phrase);
}

static void a_mirror_above_the_limit_only_gets_higher_limits(void **state)
{
    (void)state;
    const struct repair_request limited = {.has_limit = true, .limit = 29};
    assert_string_equal(make(limited), "repair.EVENTS_MIRROR");
    assert_int_equal(state_of("G58", GUARD_ALL), GUARD_WARN);
    assert_non_null(strstr(plan->streams[0].lack, "plan again with a higher --max-erase"));
    copies[0].settings = "{\"max_msgs\":5}";
    assert_string_equal(make(limited), "repair.AGENTESE_MIRROR repair.EVENTS_MIRROR");
    assert_null(plan_step_value(&plan->steps[0], PLAN_ERASES_MOST));
    copies[0].keeps_more = true;
    assert_string_equal(make(limited), "repair.EVENTS_MIRROR");
}

static void an_archive_and_the_mirror_of_a_doubtful_origin_are_left_alone(void **state)
{
    (void)state;
    copies[1] =
        (struct plan_copy){"APP", "EVENTS_MIRROR", .settings = "{}", .obstacle = "recreated"};
    assert_string_equal(
        make((struct repair_request){.archives = {(const char *const[]){"APP/AG*"}, 1}}), "");
    assert_string_equal(plan->lack, "EVENTS_MIRROR cannot be repaired: recreated");
}

static void the_mirror_of_a_queue_is_neither_repaired_nor_reported(void **state)
{
    (void)state;
    static const char *const configs[] = {"{\"name\":\"EVENTS\",\"retention\":\"workqueue\"}",
                                          "{\"name\":\"EVENTS\",\"retention\":\"interest\"}"};
    for (size_t i = 0; i < 2; i++) {
        plan_world_config("EVENTS", "rg1-n1", NULL, "events", configs[i]);
        copies[1].obstacle = i == 0 ? NULL : "it cannot be queried";
        assert_string_equal(make((struct repair_request){0}), "repair.AGENTESE_MIRROR");
        assert_int_equal(state_of("G58", GUARD_ALL), GUARD_GO);
    }
}

static void an_outage_stops_the_next_step(void **state)
{
    (void)state;
    make((struct repair_request){0});
    assert_int_equal(state_of("G59", GUARD_ALL), GUARD_GO);
    facts.moves = (struct plan_moves){&(struct plan_move){.head.verb = VERB_SWITCHOVER}, 1, NULL};
    assert_int_equal(state_of("G59", GUARD_ALL), GUARD_STOP);
    assert_int_equal(state_of("G59", 1), GUARD_GO);
    plan_world_kill(false);
    assert_int_equal(state_of("G59", 1), GUARD_STOP);
}

static void across_domains_only_a_mirror_of_the_other_domain_is_changed(void **state)
{
    (void)state;
    static struct wired_world wired;
    wired_leaf_pair(&wired);
    wired.names_domains = true;
    const struct wired_stream streams[WIRED_STREAMS] = {
        {"APP", "ORDERS", 0, .last_seq = 100},
        {"APP", "ORDERS", 2, "ORDERS", "$JS.hub.API", .last_seq = 100},
        {"APP", "AUDIT", 0, .last_seq = 100, .subjects = "audit.>"},
        {"APP", "FOREIGN", 2, "AUDIT", "$JS.other.API", .last_seq = 100},
        {"APP", "LOCAL", 2, "AUDIT", .last_seq = 100}};
    memcpy(wired.streams, streams, sizeof(streams));
    wired_begin(&wired);
    wired_seconds(&wired, 8);
    copies[0] = (struct plan_copy){"APP", "ORDERS", .excess = 2, .is_trusted = true};
    facts = (struct plan_facts){.copies = {.is_asked = true, .rows = copies, .count = 1}};
    const struct plan_request request = {.verb = VERB_REPAIR};
    struct plan *made = plan_make(wired.world.model, &facts, &request, alloc_heap());
    assert_int_equal(made->stream_count, 1);
    assert_int_equal(made->step_count, 1);
    assert_string_equal(made->steps[0].region, "inland");
    assert_string_equal(made->steps[0].expect_region, "harbor");
    assert_non_null(strstr(made->steps[0].title, "ORDERS in inland: erase 2"));
    plan_destroy(made);

    wired.streams[1].origin = wired.streams[1].external = NULL; /* an application has promoted it */
    wired_seconds(&wired, 8);
    made = plan_make(wired.world.model, &facts, &request, alloc_heap());
    assert_int_equal(made->stream_count + made->step_count, 0);
    plan_destroy(made);
    world_end(&wired.world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_phrase_has_the_most_that_the_steps_may_erase, begin,
                                        end),
        cmocka_unit_test_setup_teardown(a_mirror_above_the_limit_only_gets_higher_limits, begin,
                                        end),
        cmocka_unit_test_setup_teardown(
            an_archive_and_the_mirror_of_a_doubtful_origin_are_left_alone, begin, end),
        cmocka_unit_test_setup_teardown(the_mirror_of_a_queue_is_neither_repaired_nor_reported,
                                        begin, end),
        cmocka_unit_test_setup_teardown(an_outage_stops_the_next_step, begin, end),
        cmocka_unit_test(across_domains_only_a_mirror_of_the_other_domain_is_changed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
