/*
 * test_review.c - what is collected of an incident: its fault, times, losses, outages and lines.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/duration.h"
#include "report/incident/review_times.h"
#include "support/report/story.h"

static struct logged story;

static int64_t seconds_after(struct instant a, struct instant b)
{
    return (a.mono_ns - b.mono_ns) / NS_PER_S;
}

static const struct review_time *time_named(const struct review_time *times, size_t count,
                                            const char *id)
{
    size_t at = 0;
    while (at + 1 < count && strcmp(times[at].id, id) != 0) {
        at++;
    }
    assert_string_equal(times[at].id, id);
    return &times[at];
}

static void a_killed_region_is_one_incident_with_all_its_times(void **state)
{
    struct review_time times[REVIEW_TIMES];
    (void)state;
    story_begin(&story);
    story_tell(&story);
    assert_int_equal(story.review.incident_tally.count, 1);
    const struct review_incident *incident = review_worst(&story.review);
    const struct review_region *region = &incident->regions[incident->main];
    assert_string_equal(region->name, "rg1");
    assert_int_equal(region->worst, VERDICT_DOWN);
    assert_int_equal(incident->basis, FAULT_INJECTED);
    assert_string_equal(region->fault_words, "kill rg1");
    size_t count = review_times(&story.review, incident, times);
    assert_int_equal(seconds_after(time_named(times, count, "declared")->when, incident->fault), 9);
    assert_int_equal(seconds_after(time_named(times, count, "promoted")->when, incident->fault),
                     15);
    const struct review_time *verified = time_named(times, count, "verified");
    assert_int_equal(seconds_after(verified->when, incident->fault), 15);
    assert_int_equal(verified->result, OBJECTIVE_MET);
    assert_int_equal(seconds_after(time_named(times, count, "dns")->when, incident->fault), 17);
    assert_true(seconds_after(time_named(times, count, "well")->when, incident->fault) > 20);
    story_end(&story);
}

static void losses_are_those_of_the_worst_moment(void **state)
{
    enum objective_result result;
    (void)state;
    story_begin(&story);
    story_tell(&story);
    const struct review_incident *incident = review_worst(&story.review);
    assert_int_equal(incident->losses_verdict, VERDICT_DOWN);
    assert_int_equal(incident->loss_tally.count, 1);
    assert_string_equal(incident->losses[0].stream, "AGENTESE_MIRROR");
    assert_true(incident->losses[0].is_known && incident->losses[0].high > 0);
    assert_true(incident->losses[0].is_there);
    assert_true(review_rpo(&story.review, incident->losses, incident->loss_tally.count, &result) >=
                0);
    assert_int_equal(result, OBJECTIVE_MET);
    story_end(&story);
}

static void a_run_is_kept_with_what_came_of_its_steps(void **state)
{
    (void)state;
    story_begin(&story);
    story_tell(&story);
    assert_int_equal(story.review.action_tally.count, 1);
    const struct review_action *action = &story.review.actions[0];
    assert_true(review_is_of(action, review_worst(&story.review)));
    assert_false(review_is_of(action, NULL));
    assert_int_equal(action->state, ACT_STOPPED);
    assert_int_equal(action->step_tally.count, 2);
    assert_int_equal(action->steps[0].state, ACT_STEP_DONE);
    assert_int_equal(action->steps[1].code, 10008);
    story_end(&story);
}

static void put_fence(struct logged *s, enum act_step_state state, int64_t age_ns)
{
    world_put(&s->world, (struct event){.type = EVT_STEP,
                                        .u.step = {.run = "20261123T031244Z-failover-9f3a",
                                                   .id = "fence.AGENTESE",
                                                   .title = "fence",
                                                   .state = state,
                                                   .age_ns = age_ns}});
}

/* A dead region shows its fence after the return only, and a keeper may fence again. */
static void the_first_fence_counts(void **state)
{
    struct review_time times[REVIEW_TIMES];
    (void)state;
    story_begin(&story);
    story_fault(&story, "kill rg1");
    story_kill(&story);
    story_run(&story, 15);
    world_put(&story.world, (struct event){.type = EVT_RUN,
                                           .u.run = {.run = "20261123T031244Z-failover-9f3a",
                                                     .verb = "failover",
                                                     .state = ACT_RUNNING,
                                                     .steps = 1}});
    put_fence(&story, ACT_STEP_DONE, 0);
    story_run(&story, 20);
    put_fence(&story, ACT_STEP_DONE, -1); /* its journal is read */
    story_return(&story);
    story_run(&story, 5);
    world_put(&story.world, (struct event){.type = EVT_STREAM_CONFIG,
                                           .u.stream_config = {.server = "rg1-n1",
                                                               .cluster = "rg1",
                                                               .account = "APP",
                                                               .stream = "AGENTESE",
                                                               .subjects = "_FENCED.AGENTESE.>",
                                                               .retention = "limits"}});
    story_run(&story, 5);
    review_end(&story.review, story.world.model);
    story.has_review = false;
    const struct review_incident *incident = review_worst(&story.review);
    size_t count = review_times(&story.review, incident, times);
    assert_int_equal(seconds_after(time_named(times, count, "fenced")->when, incident->fault), 15);
    story_end(&story);
}

/* As a console that is started in mid-outage hears it from the observer. */
static void a_verdict_that_was_handed_over_is_declared(void **state)
{
    struct review_time times[REVIEW_TIMES];
    (void)state;
    story_begin_dead(&story);
    world_put(&story.world, (struct event){.type = EVT_PAST,
                                           .u.past = {.region = "rg1",
                                                      .verdict = VERDICT_DOWN,
                                                      .for_ns = 30 * NS_PER_S,
                                                      .age_ns = NS_PER_S,
                                                      .silent_ns = 40 * NS_PER_S,
                                                      .watched_ns = 40 * NS_PER_S,
                                                      .trouble_ns = -1}});
    story_run(&story, 3);
    story_return(&story);
    story_run(&story, 60);
    review_end(&story.review, story.world.model);
    story.has_review = false;
    const struct review_incident *incident = review_worst(&story.review);
    size_t count = review_times(&story.review, incident, times);
    assert_int_equal(incident->regions[incident->main].worst, VERDICT_DOWN);
    assert_string_equal(time_named(times, count, "declared")->how, "verdict DOWN");
    assert_int_equal(seconds_after(story.review.begin, time_named(times, count, "declared")->when),
                     31);
    story_end(&story);
}

static void put_promotion(struct logged *s, const char *run, const char *verb)
{
    world_put(
        &s->world,
        (struct event){.type = EVT_RUN,
                       .u.run = {.run = run, .verb = verb, .state = ACT_RUNNING, .steps = 1}});
    world_put(&s->world, (struct event){.type = EVT_STEP,
                                        .u.step = {.run = run,
                                                   .id = "promote.AGENTESE",
                                                   .title = "promote",
                                                   .state = ACT_STEP_DONE}});
}

/* What the servers show of it may come with the failback alone. */
static void the_first_promotion_counts(void **state)
{
    struct review_time times[REVIEW_TIMES];
    (void)state;
    story_begin(&story);
    story_fault(&story, "kill rg1");
    story_kill(&story);
    story_run(&story, 15);
    put_promotion(&story, "20261123T031244Z-failover-9f3a", "failover");
    story_run(&story, 20);
    put_promotion(&story, "20261123T031344Z-failback-1c2d", "failback");
    story.writer = "AGENTESE_MIRROR";
    story_run(&story, 5);
    review_end(&story.review, story.world.model);
    story.has_review = false;
    const struct review_incident *incident = review_worst(&story.review);
    size_t count = review_times(&story.review, incident, times);
    assert_int_equal(seconds_after(time_named(times, count, "promoted")->when, incident->fault),
                     15);
    story_end(&story);
}

static void put_owner(struct logged *s, const char *server, const char *region, const char *stream,
                      const char *subjects)
{
    world_put(&s->world, (struct event){.type = EVT_STREAM_CONFIG,
                                        .u.stream_config = {.server = server,
                                                            .cluster = region,
                                                            .account = "APP",
                                                            .stream = stream,
                                                            .subjects = subjects,
                                                            .retention = "limits"}});
}

/* It returns, and takes writes beside the stream that took over. */
static void what_was_written_to_both_sides_is_kept(void **state)
{
    (void)state;
    story_begin(&story);
    put_owner(&story, "rg1-n1", "rg1", "AGENTESE", "agentese.>");
    int64_t written_ns = story.world.at_ns;
    story_kill(&story);
    story_run(&story, 15);
    story.world.is_mirror_deleted = true; /* it is a stream by now */
    put_owner(&story, "rg2-n2", "rg2", "AGENTESE_MIRROR", "agentese.>");
    story_run(&story, 5);
    story_return(&story);
    /* As it was when it died; then each second brings a hundred more. */
    world_put(&story.world, (struct event){.type = EVT_STREAM,
                                           .u.stream = {.server = "rg1-n1",
                                                        .cluster = "rg1",
                                                        .account = "APP",
                                                        .stream = "AGENTESE",
                                                        .is_leader = true,
                                                        .msgs = (int64_t)story.world.origin_seq,
                                                        .first_seq = 1,
                                                        .last_seq = story.world.origin_seq,
                                                        .last_ts_ns = written_ns}});
    story_run(&story, 12);
    review_end(&story.review, story.world.model);
    story.has_review = false;
    const struct review_incident *incident = review_worst(&story.review);
    assert_int_equal(incident->stray_tally.count, 1);
    assert_string_equal(incident->strays[0].stream, "AGENTESE");
    assert_string_equal(incident->strays[0].successor, "AGENTESE_MIRROR");
    assert_int_equal(incident->strays[0].strays, 1200);
    story_end(&story);
}

static void without_the_labs_word_the_fault_is_the_last_sign_of_life(void **state)
{
    (void)state;
    story_begin(&story);
    struct instant killed = {model_mono_ns(story.world.model), model_at_ns(story.world.model)};
    story_kill(&story);
    story_run(&story, 15);
    review_end(&story.review, story.world.model);
    story.has_review = false;
    const struct review_incident *incident = review_worst(&story.review);
    assert_int_equal(incident->basis, FAULT_SILENCE);
    int64_t early_ns = killed.mono_ns - incident->fault.mono_ns;
    assert_true(early_ns >= 0 && early_ns <= 2 * NS_PER_S);
    assert_int_equal(incident->end.at_ns, 0);
    story_end(&story);
}

static void a_span_that_begins_in_an_outage_knows_since_when(void **state)
{
    (void)state;
    story_begin(&story);
    story.has_review = false;
    review_destroy(&story.review);
    story_kill(&story);
    story_run(&story, 30);
    assert_int_equal(review_begin(&story.review, story.world.model), ST_OK);
    story.has_review = true;
    story_run(&story, 5);
    review_end(&story.review, story.world.model);
    const struct review_incident *incident = review_worst(&story.review);
    assert_true(incident->is_older);
    assert_int_equal(seconds_after(story.review.end, story.review.begin), 5);
    assert_int_equal(incident->regions[incident->main].worst, VERDICT_DOWN);
    assert_true(seconds_after(story.review.begin, incident->fault) >= 30);
    story.has_review = false;
    story_end(&story);
}

static const struct review_outage *outage_of(const struct review_incident *incident, bool is_write)
{
    for (size_t i = 0; i < incident->outage_tally.count; i++) {
        if (incident->outages[i].is_write == is_write) {
            return &incident->outages[i];
        }
    }
    return NULL;
}

/* A console that is started in mid-outage has seen neither the fault nor anything well. */
static void what_was_out_from_the_first_look_on_began_before(void **state)
{
    struct review_time times[REVIEW_TIMES];
    (void)state;
    story_begin_dead(&story);
    story_run(&story, 18);
    story_return(&story);
    story_run(&story, 60);
    review_end(&story.review, story.world.model);
    story.has_review = false;
    const struct review_incident *incident = review_worst(&story.review);
    assert_int_equal(incident->basis, FAULT_BEFORE);
    assert_int_equal(seconds_after(incident->fault, story.review.begin), 0);
    assert_int_equal(incident->regions[incident->main].life.at_ns, 0);
    size_t count = review_times(&story.review, incident, times);
    for (int i = 0; i < 2; i++) {
        const struct review_outage *outage = outage_of(incident, i == 0);
        const struct review_time *served = time_named(times, count, i == 0 ? "verified" : "api");
        assert_non_null(outage);
        assert_true(outage->is_older);
        assert_int_equal((outage->out_ns + NS_PER_S / 2) / NS_PER_S, 18);
        assert_true(served->when.at_ns != 0);
        assert_int_equal(served->result, OBJECTIVE_OPEN);
        assert_non_null(strstr(served->how, "even before the recording began"));
    }
    story_end(&story);
}

static void calm_ends_an_incident_and_a_second_one_is_its_own(void **state)
{
    (void)state;
    story_begin(&story);
    for (int i = 0; i < 2; i++) {
        story_kill(&story);
        story_run(&story, 12 + 10 * i);
        story_return(&story);
        story_run(&story, 660);
    }
    review_end(&story.review, story.world.model);
    story.has_review = false;
    assert_int_equal(story.review.incident_tally.count, 2);
    assert_ptr_equal(review_worst(&story.review), &story.review.incidents[1]);
    assert_true(story.review.incidents[0].end.at_ns < story.review.incidents[1].begin.at_ns);
    story_end(&story);
}

static void calm_has_no_incident_and_keeps_its_newest_lines(void **state)
{
    char text[32];
    (void)state;
    story_begin(&story);
    for (int i = 0; i < 1000; i++) {
        (void)snprintf(text, sizeof(text), "line %d", i);
        world_put(&story.world,
                  (struct event){.type = EVT_NOTE, .u.note = {.severity = SEV_INFO, .text = text}});
    }
    review_end(&story.review, story.world.model);
    story.has_review = false;
    assert_null(review_worst(&story.review));
    const struct tally *calm = &story.review.calm_tally;
    assert_true(calm->count < 100 && calm->count + calm->more >= 1000);
    assert_string_equal(story.review.calm[calm->count - 1].text, "line 999");
    story_end(&story);
}

static void a_flood_of_lines_hides_no_verdict(void **state)
{
    char text[64];
    (void)state;
    story_begin(&story);
    story_kill(&story);
    story_run(&story, 5);
    for (int i = 0; i < 5000; i++) {
        (void)snprintf(text, sizeof(text), "error %d", i); /* logged as "mirror M: error 7" */
        world_put(&story.world, (struct event){.type = EVT_MIRROR,
                                               .u.mirror = {.server = "rg2-n1",
                                                            .cluster = "rg2",
                                                            .account = "APP",
                                                            .stream = "M",
                                                            .origin = "O",
                                                            .error = text}});
    }
    story_run(&story, 10);
    review_end(&story.review, story.world.model);
    story.has_review = false;
    const struct review_incident *incident = review_worst(&story.review);
    const struct review_line *last = NULL;
    for (size_t i = 0; i < incident->line_tally.count; i++) {
        last = strstr(incident->lines[i].text, "-> DOWN  (") != NULL ? &incident->lines[i] : last;
    }
    assert_true(incident->line_tally.count < 1000 && incident->minor_tally.more > 4000);
    assert_non_null(last); /* the verdict, which came after them */
    story_end(&story);
}

static void offsets_are_signed_and_cut(void **state)
{
    char text[DURATION_TEXT_BYTES];
    (void)state;
    assert_string_equal(offset_text(text, 0), "+00:00:00.0");
    assert_string_equal(offset_text(text, 72340 * NS_PER_MS), "+00:01:12.3");
    assert_string_equal(offset_text(text, -4 * NS_PER_S), "-00:00:04.0");
    assert_string_equal(offset_text(text, 90000 * NS_PER_S), "+25:00:00.0");
    assert_int_equal(offset_text(text, INT64_MIN)[0], '-');
}

static void the_mirror_of_a_reclaimed_name_does_not_show_that_nothing_was_lost(void **state)
{
    (void)state;
    story_begin(&story);
    story_kill(&story);
    story_run(&story, 15);
    story.world.is_name_kept = true;
    story_run(&story, 5);
    review_end(&story.review, story.world.model);
    story.has_review = false;
    const struct review_incident *incident = review_worst(&story.review);
    assert_true(incident->losses[0].high > 0);
    assert_false(incident->losses[0].is_there);
    story_end(&story);
}

static void a_long_run_keeps_steps_that_end_out_of_order(void **state)
{
    static const char run[] = "20261123T031244Z-failover-9f3a";
    char id[32];
    struct event step = {.type = EVT_STEP, .u.step = {.run = run, .id = id}};
    (void)state;
    story_begin(&story);
    world_put(&story.world, (struct event){.type = EVT_RUN, .u.run = {.run = run, .steps = 3000}});
    for (int i = 0; i < 6000; i++) {
        step.u.step.index = i < 3000 ? i : 5999 - i;
        step.u.step.state = i < 3000 ? ACT_STEP_RUNNING : ACT_STEP_DONE;
        step.u.step.next_states = i == 5999 ? "du" : NULL;
        (void)snprintf(id, sizeof(id), "fence.S%d", (int)step.u.step.index);
        world_put(&story.world, step);
    }
    const struct review_action *action = &story.review.actions[0];
    assert_int_equal(action->step_tally.count, 3000);
    for (size_t i = 0; i < 3000; i++) {
        assert_int_equal(action->steps[i].state, i == 2 ? ACT_STEP_UNSURE : ACT_STEP_DONE);
    }
    story_end(&story);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_killed_region_is_one_incident_with_all_its_times),
        cmocka_unit_test(a_run_is_kept_with_what_came_of_its_steps),
        cmocka_unit_test(the_first_fence_counts),
        cmocka_unit_test(a_verdict_that_was_handed_over_is_declared),
        cmocka_unit_test(the_first_promotion_counts),
        cmocka_unit_test(what_was_written_to_both_sides_is_kept),
        cmocka_unit_test(losses_are_those_of_the_worst_moment),
        cmocka_unit_test(without_the_labs_word_the_fault_is_the_last_sign_of_life),
        cmocka_unit_test(a_span_that_begins_in_an_outage_knows_since_when),
        cmocka_unit_test(what_was_out_from_the_first_look_on_began_before),
        cmocka_unit_test(calm_ends_an_incident_and_a_second_one_is_its_own),
        cmocka_unit_test(calm_has_no_incident_and_keeps_its_newest_lines),
        cmocka_unit_test(a_flood_of_lines_hides_no_verdict),
        cmocka_unit_test(offsets_are_signed_and_cut),
        cmocka_unit_test(the_mirror_of_a_reclaimed_name_does_not_show_that_nothing_was_lost),
        cmocka_unit_test(a_long_run_keeps_steps_that_end_out_of_order),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
