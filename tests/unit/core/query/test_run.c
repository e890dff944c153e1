/*
 * test_run.c - who changes the servers, as consoles, wallboards and replays are told.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "farshore/core/events/handover.h"
#include "farshore/core/views/view_run.h"
#include "support/core/world.h"

#define ID "20261123T031244Z-failover-9f3a"
#define OLDER "20261122T000000Z-fence-0001"

static struct world world;

static int begin(void **state)
{
    (void)state;
    world_begin(&world, 7);
    world_seconds(&world, 3);
    return 0;
}

static int end(void **state)
{
    (void)state;
    world_end(&world);
    return 0;
}

static void tell_run(const char *run, bool is_here, enum act_state state, int64_t age_ns,
                     const char *text)
{
    struct event event = {.type = EVT_RUN,
                          .u.run = {.run = run,
                                    .verb = "failover",
                                    .from = "rg1",
                                    .to = "rg2",
                                    .operator_name = "ana",
                                    .host = "bastion-2",
                                    .state = state,
                                    .is_here = is_here,
                                    .steps = 3,
                                    .age_ns = age_ns,
                                    .text = text}};
    world_post(&world, &event);
}

static void tell_step(int64_t index, enum act_step_state state, int64_t age_ns)
{
    static const char *const ids[] = {"fence.A", "promote.A", "verify.A"};
    struct event event = {.type = EVT_STEP,
                          .u.step = {.run = ID,
                                     .id = ids[index],
                                     .index = index,
                                     .title = "a step",
                                     .state = state,
                                     .took_ns = 7 * NS_PER_MS,
                                     .age_ns = age_ns,
                                     .text = state == ACT_STEP_UNSURE ? "no answer" : NULL}};
    world_post(&world, &event);
}

static void tell_lock(enum lock_state state, const char *run, int64_t age_ns)
{
    struct event event = {.type = EVT_LOCK,
                          .u.lock = {.state = state,
                                     .operator_name = "joe",
                                     .host = "laptop",
                                     .run = run,
                                     .age_ns = age_ns}};
    world_post(&world, &event);
}

static void says(bool is_acting, enum severity severity, const char *text)
{
    struct acting_view view;
    view_acting(world.model, &view);
    assert_string_equal(view.text, text);
    assert_int_equal(view.is_acting, is_acting);
    assert_int_equal(view.severity, severity);
}

static void nobody_acts_before_anything_is_told(void **state)
{
    struct run_view run;
    struct holder_view holder;
    (void)state;
    says(false, SEV_OK, "");
    assert_false(view_run(world.model, RUN_HERE, &run));
    assert_false(view_run(world.model, RUN_ELSEWHERE, &run));
    view_holder(world.model, &holder);
    assert_int_equal(holder.state, LOCK_UNASKED);
    assert_int_equal(holder.beat_ns, -1);
}

static void post_approval_step(enum act_step_state state, const char *text)
{
    struct event event = {
        .type = EVT_STEP,
        .u.step = {.run = ID, .id = "approval.db", .index = 1, .state = state, .text = text}};
    world_post(&world, &event);
}

static void a_waiting_approval_is_shown_until_it_ends_or_its_run_is_lost(void **state)
{
    struct approval_view approval;
    (void)state;
    tell_run(ID, false, ACT_RUNNING, 0, NULL);
    tell_lock(LOCK_OTHERS, ID, 0);
    tell_step(0, ACT_STEP_REFUSED, 0);
    post_approval_step(ACT_STEP_RUNNING, NULL);
    assert_false(view_approval(world.model, &approval));
    post_approval_step(ACT_STEP_RUNNING, "type the phrase");
    assert_true(view_approval(world.model, &approval));
    assert_int_equal(approval.place, RUN_ELSEWHERE);
    assert_string_equal(approval.step.text, "type the phrase");
    says(true, SEV_WARN, "ana on bastion-2: failover rg1 -> rg2 WAITS FOR APPROVAL");
    post_approval_step(ACT_STEP_DONE, "approved by bob");
    assert_false(view_approval(world.model, &approval));
    post_approval_step(ACT_STEP_RUNNING, "type the phrase");
    world_seconds(&world, 20);
    assert_false(view_approval(world.model, &approval));
}

static void a_run_is_followed_step_by_step(void **state)
{
    struct run_view run;
    struct run_step_view step;
    (void)state;
    tell_run(ID, true, ACT_RUNNING, 0, NULL);
    for (int i = 0; i < 3; i++) {
        tell_step(i, ACT_STEP_NOT_STARTED, 0);
    }
    says(true, SEV_INFO, "ana on bastion-2: failover rg1 -> rg2");
    tell_step(0, ACT_STEP_DONE, 0);
    tell_step(1, ACT_STEP_RUNNING, 0);
    world_seconds(&world, 2);
    says(true, SEV_INFO, "ana on bastion-2: failover rg1 -> rg2, step 2 of 3");
    assert_true(view_run(world.model, RUN_HERE, &run));
    assert_int_equal(run.state, ACT_RUNNING);
    assert_int_equal(run.done, 1);
    assert_int_equal(run.not_started, 1);
    assert_int_equal(run.current, 1);
    assert_int_equal(run.known, 3);
    assert_true(run.begun_at_ns == INT64_C(1795403564000000000));
    view_run_step(world.model, RUN_HERE, 1, &step);
    assert_string_equal(step.id, "promote.A");
    assert_true(step.took_ns == 2 * NS_PER_S + 7 * NS_PER_MS && step.for_ns == 2 * NS_PER_S);
    view_run_step(world.model, RUN_HERE, 0, &step);
    assert_true(step.took_ns == 7 * NS_PER_MS);
    tell_step(1, ACT_STEP_UNSURE, 0);
    tell_run(ID, true, ACT_STOPPED, 0, "promote.A: no answer");
    says(false, SEV_WARN,
         "ana on bastion-2: failover rg1 -> rg2 STOPPED: 1 done, 1 unsure, 1 not started");
    assert_true(world_has_change(&world, "ana on bastion-2 began failover rg1 -> rg2"));
    assert_true(
        world_has_change(&world, "step promote.A is UNSURE, and may still take effect: no"));
    assert_true(
        world_has_change(&world, "failover rg1 -> rg2 by ana STOPPED: promote.A: no answer"));
    tell_run(ID, true, ACT_RUNNING, 0, NULL);
    tell_run(ID, true, ACT_DONE, 0, "every step is done");
    says(false, SEV_OK, "");
}

static void tell(void *context, const struct event *event)
{
    struct event *out = context;
    *out = event->type == EVT_RUN ? *event : *out;
}

/* Its plan is from rg1, whose old streams it is about; the writes come home from rg2. */
static void a_failback_is_told_as_the_writes_go(void **state)
{
    struct run_view run;
    struct event shared = {0};
    struct event_sink out = {&shared, tell};
    struct event event = {.type = EVT_RUN,
                          .u.run = {.run = "20261123T041244Z-failback-1c2d",
                                    .verb = "failback",
                                    .from = "rg1",
                                    .to = "rg2",
                                    .operator_name = "ana",
                                    .host = "vm",
                                    .is_here = true,
                                    .steps = 3}};
    (void)state;
    world_post(&world, &event);
    says(true, SEV_INFO, "ana on vm: failback rg2 -> rg1");
    assert_true(world_has_change(&world, "ana on vm began failback rg2 -> rg1"));
    assert_true(view_run(world.model, RUN_HERE, &run));
    assert_string_equal(run.to, "rg1");
    hand_over_run(world.model, &out); /* whoever hears it turns it round himself */
    assert_string_equal(shared.u.run.to, "rg2");
}

static void a_run_that_was_given_up_is_no_open_one(void **state)
{
    (void)state;
    tell_run(ID, true, ACT_STOPPED, 0, "promote.A: no answer");
    tell_run(ID, true, ACT_GIVEN_UP, 0, "1 step stays done");
    assert_true(world_has_change(&world, "failover rg1 -> rg2 was GIVEN UP: 1 step stays done"));
    says(false, SEV_OK, "");
}

static void what_a_journal_tells_later_has_its_age_and_is_no_news(void **state)
{
    struct run_view run;
    struct run_step_view step;
    (void)state;
    tell_run(ID, true, ACT_STOPPED, 60 * NS_PER_S, "the process ended");
    tell_step(0, ACT_STEP_UNSURE, -1);
    assert_true(view_run(world.model, RUN_HERE, &run));
    assert_true(run.for_ns == 60 * NS_PER_S);
    view_run_step(world.model, RUN_HERE, 0, &step);
    assert_true(step.for_ns == -1 && step.since_at_ns == 0);
    assert_false(world_has_change(&world, "step fence.A"));
}

static void another_run_that_is_not_heard_of_stands_with_its_age(void **state)
{
    struct run_view run;
    (void)state;
    tell_run(ID, false, ACT_RUNNING, NS_PER_S, NULL);
    world_seconds(&world, 10);
    tell_lock(LOCK_OTHERS, ID, 2 * NS_PER_S);
    world_seconds(&world, 5);
    says(true, SEV_INFO, "ana on bastion-2: failover rg1 -> rg2");
    world_seconds(&world, 5); /* its lock has not expired yet */
    says(true, SEV_WARN, "ana on bastion-2: failover rg1 -> rg2, stopped reporting 12s ago");
    world_seconds(&world, 10);
    says(false, SEV_WARN, "ana on bastion-2: failover rg1 -> rg2, stopped reporting 22s ago");
    assert_true(view_run(world.model, RUN_ELSEWHERE, &run));
    assert_true(run.is_lost && run.contact_ns == 22 * NS_PER_S);
}

static void an_older_run_that_is_told_late_changes_nothing(void **state)
{
    struct run_view run;
    (void)state;
    tell_run(ID, false, ACT_RUNNING, 0, NULL);
    tell_run(OLDER, false, ACT_DONE, 0, NULL);
    assert_true(view_run(world.model, RUN_ELSEWHERE, &run));
    assert_string_equal(run.run, ID);
    tell_run(OLDER, true, ACT_REFUSED, 0, "ana has the lock");
    says(true, SEV_INFO, "ana on bastion-2: failover rg1 -> rg2");
    tell_run("20270101T000000Z-fence-0001", false, ACT_RUNNING, 0, NULL);
    assert_true(view_run(world.model, RUN_ELSEWHERE, &run));
    assert_int_equal(run.known, 0);
}

/* B stopped A; once B is over somebody goes on with A. */
static void an_older_run_that_goes_on_after_a_newer_one_is_news(void **state)
{
    struct run_view run;
    (void)state;
    tell_run(ID, false, ACT_DONE, 0, NULL);
    world_seconds(&world, 10);
    tell_run(OLDER, false, ACT_RUNNING, 0, NULL);
    assert_true(view_run(world.model, RUN_ELSEWHERE, &run));
    assert_string_equal(run.run, OLDER);
}

/* One that was refused sent nothing: what stopped before it may go on, and its journal is told again. */
static void a_stopped_run_comes_back_behind_a_refused_one(void **state)
{
    struct run_view run;
    (void)state;
    tell_run(OLDER, true, ACT_STOPPED, 0, NULL);
    tell_run(ID, true, ACT_RUNNING, 0, NULL);
    tell_run(OLDER, true, ACT_STOPPED, 0, NULL);
    assert_true(view_run(world.model, RUN_HERE, &run));
    assert_string_equal(run.run, ID);
    tell_run(ID, true, ACT_REFUSED, 0, "ana has the lock");
    tell_run(OLDER, true, ACT_STOPPED, 0, NULL);
    assert_true(view_run(world.model, RUN_HERE, &run));
    assert_string_equal(run.run, OLDER);
}

/* Whose login may not ask for the lock hears a long step's run only when the step ends. */
static void a_run_whose_heartbeats_are_not_heard_is_not_lost_soon(void **state)
{
    struct run_view run;
    (void)state;
    tell_run(ID, false, ACT_RUNNING, 0, NULL);
    world_seconds(&world, 60);
    says(true, SEV_INFO, "ana on bastion-2: failover rg1 -> rg2");
    world_seconds(&world, 600);
    assert_true(view_run(world.model, RUN_ELSEWHERE, &run));
    assert_true(run.is_lost);
}

static void what_others_told_of_our_run_before_it_went_on_here_is_outdated(void **state)
{
    (void)state;
    tell_run(ID, false, ACT_RUNNING, 0, NULL);
    world_seconds(&world, 5);
    tell_run(ID, true, ACT_RUNNING, 0, NULL);
    tell_run(ID, true, ACT_DONE, 0, NULL);
    says(false, SEV_OK, "");
}

/* Its last heartbeats came after the last line of its journal. */
static void what_is_heard_of_a_killed_run_is_no_other_one(void **state)
{
    static const char stopped[] = "ana on bastion-2: failover rg1 -> rg2 STOPPED: 3 done";
    struct run_view runs[RUN_PLACES];
    (void)state;
    tell_run(ID, false, ACT_RUNNING, 60 * NS_PER_S, NULL);
    tell_lock(LOCK_OTHERS, ID, 3 * NS_PER_S);
    tell_run(ID, true, ACT_STOPPED, 8 * NS_PER_S, "it was interrupted");
    for (int i = 0; i < 3; i++) {
        tell_step(i, ACT_STEP_DONE, -1);
    }
    says(false, SEV_WARN, stopped);
    world_seconds(&world, 2);
    tell_run(ID, true, ACT_STOPPED, 0, "only reading what became of it");
    tell_lock(LOCK_OURS, ID, 0);
    world_seconds(&world, 2);
    tell_step(2, ACT_STEP_DONE, 0);
    says(false, SEV_WARN, stopped);
    tell_lock(LOCK_FREE, NULL, -1);
    says(false, SEV_WARN, stopped);
    world_seconds(&world, 2);
    tell_lock(LOCK_OTHERS, ID, 0); /* somebody goes on with it */
    says(true, SEV_INFO, "ana on bastion-2: failover rg1 -> rg2, 3 of 3 steps done");
    view_runs(world.model, runs);
    assert_null(runs[RUN_HERE].run); /* its form shows the other one from now on */
    assert_string_equal(runs[RUN_ELSEWHERE].run, ID);
}

static unsigned lines_with(const char *part)
{
    unsigned count = 0;
    for (size_t i = 0; i < view_changes(world.model); i++) {
        struct change_view view = {0};
        view_change(world.model, i, &view);
        count += strstr(view.text, part) != NULL ? 1 : 0;
    }
    return count;
}

static void a_run_that_stopped_here_and_went_on_elsewhere_counts_there(void **state)
{
    struct run_view run;
    (void)state;
    tell_run(ID, true, ACT_RUNNING, 0, NULL);
    tell_step(0, ACT_STEP_RUNNING, 0);
    tell_run(ID, true, ACT_STOPPED, 0, "the lock was lost");
    world_seconds(&world, 60);
    tell_run(ID, false, ACT_RUNNING, 0, NULL);
    tell_step(0, ACT_STEP_DONE, 0);
    assert_int_equal(lines_with("step fence.A is done"), 1);
    says(true, SEV_INFO, "ana on bastion-2: failover rg1 -> rg2, 1 of 3 steps done");
    assert_false(view_last_run(world.model, &run));
    world_seconds(&world, 5);
    tell_run(ID, false, ACT_DONE, 0, NULL);
    says(false, SEV_OK, "");
    assert_true(view_last_run(world.model, &run));
    assert_int_equal(run.state, ACT_DONE);
}

static void an_old_report_of_the_lock_does_not_revive_a_run_that_is_done(void **state)
{
    (void)state;
    tell_run(ID, true, ACT_RUNNING, 0, NULL);
    tell_run(ID, true, ACT_DONE, 0, NULL);
    tell_lock(LOCK_OTHERS, ID, NS_PER_S);
    says(false, SEV_OK, "");
}

static void the_lock_names_who_acts_where_no_run_is_known(void **state)
{
    struct holder_view holder;
    (void)state;
    tell_lock(LOCK_OTHERS, "20261231T220752Z-setup-auto-b2c1", NS_PER_S);
    says(true, SEV_INFO, "the observer on laptop has the lock to maintain mirrors");
    tell_lock(LOCK_OTHERS, ID, NS_PER_S);
    says(true, SEV_INFO, "joe on laptop has the lock, run " ID);
    tell_lock(LOCK_SILENT, NULL, -1);
    world_seconds(&world, 20);
    says(false, SEV_WARN, "joe on laptop has the lock, run " ID ", stopped reporting 21s ago");
    world_pass(&world, RUN_OPEN_NS);
    world_seconds(&world, 1);
    says(false, SEV_OK, ""); /* that was days ago */
    tell_lock(LOCK_FREE, ID, -1);
    says(false, SEV_OK, "");
    tell_lock(LOCK_SILENT, NULL, -1);
    says(false, SEV_OK, "");
    view_holder(world.model, &holder);
    assert_int_equal(holder.state, LOCK_SILENT);
}

/* The poll reports a value once, so nothing tells the model that the lock has expired. */
static void a_lock_that_was_never_released_is_free_once_it_has_expired(void **state)
{
    struct holder_view holder;
    (void)state;
    tell_lock(LOCK_OTHERS, ID, 0);
    world_seconds(&world, 14);
    view_holder(world.model, &holder);
    assert_int_equal(holder.state, LOCK_OTHERS);
    world_seconds(&world, 2);
    view_holder(world.model, &holder);
    assert_int_equal(holder.state, LOCK_FREE);
    assert_null(holder.run);
    assert_int_equal(holder.beat_ns, 16 * NS_PER_S);
}

/* What hand_over_run() tells, into the same model as somebody else's. */
static void tell_back(void *context, const struct event *event)
{
    struct event copy = *event;
    assert_true(event->type == EVT_RUN || event->type == EVT_STEP || event->type == EVT_RUN_TOTALS);
    assert_true(hand_over_age(&copy, *(const int64_t *)context));
    if (copy.type == EVT_RUN) {
        assert_false(copy.u.run.is_here);
    }
    world_post(&world, &copy);
}

static void a_run_that_is_handed_on_is_the_same_elsewhere(void **state)
{
    struct run_view run;
    struct run_step_view step;
    int64_t passed_ns = 3 * NS_PER_S;
    const struct event_sink out = {&passed_ns, tell_back};
    (void)state;
    hand_over_run(world.model, &out); /* there is none */
    assert_false(view_run(world.model, RUN_ELSEWHERE, &run));
    tell_run(ID, true, ACT_RUNNING, 0, NULL);
    tell_step(0, ACT_STEP_DONE, 0);
    tell_step(1, ACT_STEP_RUNNING, 0);
    tell_step(2, ACT_STEP_NOT_STARTED, 0);
    hand_over_run(world.model, &out);
    assert_true(view_run(world.model, RUN_ELSEWHERE, &run));
    assert_string_equal(run.operator_name, "ana");
    assert_true(run.for_ns == passed_ns && run.steps == 3 && run.done == 1 && run.current == 1);
    view_run_step(world.model, RUN_ELSEWHERE, 1, &step);
    assert_string_equal(step.id, "promote.A");
}

static void steps_before_the_first_that_is_told_are_done(void **state)
{
    struct run_view run;
    struct run_step_view step;
    (void)state;
    tell_run(ID, false, ACT_RUNNING, 0, NULL);
    tell_step(2, ACT_STEP_RUNNING, 0);
    assert_true(view_run(world.model, RUN_ELSEWHERE, &run));
    assert_true(run.done == 2 && run.current == 2 && run.not_started == 0);
    view_run_step(world.model, RUN_ELSEWHERE, 0, &step);
    assert_int_equal(step.state, ACT_STEP_DONE);
    assert_string_equal(step.id, "?");
    says(true, SEV_INFO, "ana on bastion-2: failover rg1 -> rg2, step 3 of 3");
}

static void who_starts_in_the_middle_hears_of_the_holder_at_once(void **state)
{
    struct run_view run;
    (void)state;
    tell_lock(LOCK_OTHERS, ID, NS_PER_S);
    tell_run(ID, false, ACT_RUNNING, 600 * NS_PER_S, NULL);
    assert_true(view_run(world.model, RUN_ELSEWHERE, &run));
    assert_true(run.for_ns == 600 * NS_PER_S && run.contact_ns == NS_PER_S && !run.is_lost);
    assert_false(world_has_change(&world, "began failover")); /* it is no news */
}

static void the_newest_run_that_has_ended_is_the_last(void **state)
{
    struct run_view run;
    (void)state;
    assert_false(view_last_run(world.model, &run));
    tell_run(OLDER, true, ACT_DONE, 0, NULL);
    tell_run(ID, false, ACT_RUNNING, 0, NULL);
    assert_true(view_last_run(world.model, &run));
    assert_string_equal(run.run, OLDER);
    tell_run(ID, false, ACT_STOPPED, 0, "promote.A: no answer");
    assert_true(view_last_run(world.model, &run));
    assert_string_equal(run.run, ID);
    says(false, SEV_WARN, "ana on bastion-2: failover rg1 -> rg2 STOPPED: 0 done");
    tell_run("20261123T040000Z-failover-0001", false, ACT_STOPPED, RUN_OPEN_NS + NS_PER_S, "");
    says(false, SEV_OK, ""); /* nobody takes that up any more */
}

/* Its process was killed: nobody ever writes its end. */
static void a_later_run_makes_a_lost_one_past(void **state)
{
    struct run_view run;
    (void)state;
    tell_run(OLDER, false, ACT_RUNNING, 0, NULL);
    tell_lock(LOCK_FREE, NULL, -1);
    world_seconds(&world, 30);
    says(false, SEV_WARN, "ana on bastion-2: failover rg1 -> rg2, stopped reporting 30s ago");
    tell_run(ID, true, ACT_REFUSED, 0, "no meta quorum"); /* it never had the lock */
    says(false, SEV_WARN, "ana on bastion-2: failover rg1 -> rg2, stopped reporting 30s ago");
    tell_run(ID, true, ACT_RUNNING, 0, NULL);
    says(true, SEV_INFO, "ana on bastion-2: failover rg1 -> rg2");
    tell_run(ID, true, ACT_DONE, 0, NULL);
    says(false, SEV_OK, "");
    assert_true(view_last_run(world.model, &run));
    assert_string_equal(run.run, ID);
}

static void who_has_the_lock_by_now_stands_before_a_lost_run(void **state)
{
    (void)state;
    tell_run(OLDER, false, ACT_RUNNING, 0, NULL);
    world_seconds(&world, 30);
    tell_lock(LOCK_OTHERS, ID, NS_PER_S);
    says(true, SEV_INFO, "joe on laptop has the lock, run " ID);
}

static void a_repair_that_has_ended_is_not_the_last_run(void **state)
{
    (void)state;
    struct run_view last;
    struct event event = {.type = EVT_RUN,
                          .u.run = {.run = "20261123T031244Z-repair-9f3a",
                                    .verb = "repair",
                                    .from = "rg1",
                                    .to = "rg2",
                                    .state = ACT_STOPPED,
                                    .steps = 1}};
    world_post(&world, &event);
    assert_true(view_run(world.model, RUN_ELSEWHERE, &last));
    assert_false(view_last_run(world.model, &last));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(nobody_acts_before_anything_is_told, begin, end),
        cmocka_unit_test_setup_teardown(a_run_is_followed_step_by_step, begin, end),
        cmocka_unit_test_setup_teardown(
            a_waiting_approval_is_shown_until_it_ends_or_its_run_is_lost, begin, end),
        cmocka_unit_test_setup_teardown(a_failback_is_told_as_the_writes_go, begin, end),
        cmocka_unit_test_setup_teardown(a_run_that_was_given_up_is_no_open_one, begin, end),
        cmocka_unit_test_setup_teardown(a_later_run_makes_a_lost_one_past, begin, end),
        cmocka_unit_test_setup_teardown(who_has_the_lock_by_now_stands_before_a_lost_run, begin,
                                        end),
        cmocka_unit_test_setup_teardown(what_a_journal_tells_later_has_its_age_and_is_no_news,
                                        begin, end),
        cmocka_unit_test_setup_teardown(another_run_that_is_not_heard_of_stands_with_its_age, begin,
                                        end),
        cmocka_unit_test_setup_teardown(an_older_run_that_is_told_late_changes_nothing, begin, end),
        cmocka_unit_test_setup_teardown(a_stopped_run_comes_back_behind_a_refused_one, begin, end),
        cmocka_unit_test_setup_teardown(an_older_run_that_goes_on_after_a_newer_one_is_news, begin,
                                        end),
        cmocka_unit_test_setup_teardown(a_run_whose_heartbeats_are_not_heard_is_not_lost_soon,
                                        begin, end),
        cmocka_unit_test_setup_teardown(
            what_others_told_of_our_run_before_it_went_on_here_is_outdated, begin, end),
        cmocka_unit_test_setup_teardown(what_is_heard_of_a_killed_run_is_no_other_one, begin, end),
        cmocka_unit_test_setup_teardown(a_run_that_stopped_here_and_went_on_elsewhere_counts_there,
                                        begin, end),
        cmocka_unit_test_setup_teardown(
            an_old_report_of_the_lock_does_not_revive_a_run_that_is_done, begin, end),
        cmocka_unit_test_setup_teardown(the_lock_names_who_acts_where_no_run_is_known, begin, end),
        cmocka_unit_test_setup_teardown(a_lock_that_was_never_released_is_free_once_it_has_expired,
                                        begin, end),
        cmocka_unit_test_setup_teardown(a_run_that_is_handed_on_is_the_same_elsewhere, begin, end),
        cmocka_unit_test_setup_teardown(steps_before_the_first_that_is_told_are_done, begin, end),
        cmocka_unit_test_setup_teardown(who_starts_in_the_middle_hears_of_the_holder_at_once, begin,
                                        end),
        cmocka_unit_test_setup_teardown(the_newest_run_that_has_ended_is_the_last, begin, end),
        cmocka_unit_test_setup_teardown(a_repair_that_has_ended_is_not_the_last_run, begin, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
