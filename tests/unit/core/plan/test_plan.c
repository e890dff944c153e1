/*
 * test_plan.c - which steps in which order, with which requests, for each verb and version.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "farshore/core/views/view_kept.h"
#include "support/core/plan_world.h"

/* Ids of all steps, joined by blanks. */
static void a_failover_has_its_steps_in_the_safe_order(void **state)
{
    (void)state;
    plan_world_begin("2.15.2", 7);
    plan_world_kill(false);
    struct plan *plan = plan_world_make(VERB_FAILOVER, NULL);
    assert_null(plan->lack);
    assert_string_equal(plan_world_ids(plan),
                        "announce fence.AGENTESE fence.EVENTS withdraw keep promote.AGENTESE "
                        "promote.EVENTS consumer.AGENTESE.agents consumer.AGENTESE.tasks "
                        "verify.AGENTESE verify.EVENTS");
    assert_int_equal(plan->loss.mirrors, 2);
    assert_int_equal(plan->loss.unknown, 0);
    assert_true(plan->loss.low >= 20);
    plan_destroy(plan);
}

static void a_fence_changes_the_subjects_alone(void **state)
{
    (void)state;
    plan_world_begin("2.15.2", 7);
    struct plan *plan = plan_world_make(VERB_FENCE, NULL);
    assert_string_equal(plan_world_ids(plan), "fence.AGENTESE fence.EVENTS keep");
    const struct plan_step *step = plan_world_step(plan, "fence.AGENTESE");
    assert_string_equal(step->subject, "$JS.API.STREAM.UPDATE.AGENTESE");
    assert_string_equal(step->body, PLAN_FENCED);
    assert_string_equal(step->undo_body, PLAN_OWN);
    assert_string_equal(step->account, "APP");
    plan_destroy(plan);
}

static void a_fenced_stream_gets_its_own_subjects_back(void **state)
{
    (void)state;
    plan_world_begin("2.15.2", 7);
    plan_world_config("AGENTESE", "rg1-n1", NULL, "_FENCED.AGENTESE.>", PLAN_FENCED);
    struct plan *plan = plan_world_make(VERB_UNFENCE, NULL);
    assert_string_equal(plan_world_ids(plan), "unfence.AGENTESE unfence.EVENTS");
    assert_string_equal(plan_world_step(plan, "unfence.AGENTESE")->body, PLAN_OWN);
    plan_destroy(plan);
}

static void a_promotion_in_place_removes_the_mirror_and_says_the_rest(void **state)
{
    (void)state;
    plan_world_begin("2.12.0", 7);
    struct plan *plan = plan_world_make(VERB_PROMOTE, NULL);
    assert_string_equal(plan_world_ids(plan),
                        "promote.AGENTESE promote.EVENTS verify.AGENTESE verify.EVENTS");
    const struct plan_step *step = plan_world_step(plan, "promote.AGENTESE");
    assert_string_equal(step->subject, "$JS.API.STREAM.UPDATE.AGENTESE_MIRROR");
    assert_string_equal(
        step->body,
        "{\"name\":\"AGENTESE_MIRROR\",\"retention\":\"limits\",\"storage\":\"file\","
        "\"num_replicas\":3,\"placement\":{\"cluster\":\"rg2\"},\"mirror_direct\":false,"
        "\"subjects\":[\"agentese.\\u003e\"],\"duplicate_window\":300000000000}");
    assert_null(step->undo);
    step = plan_world_step(plan, "verify.EVENTS");
    assert_string_equal(step->subject, "events.farshore-probe");
    assert_string_equal(step->expect, "EVENTS_MIRROR");
    assert_true(step->is_read);
    plan_destroy(plan);
}

static void below_2_12_a_snapshot_is_restored(void **state)
{
    (void)state;
    plan_world_begin("2.11.17", 7);
    plan_world_kill(false);
    struct plan *plan = plan_world_make(VERB_FAILOVER, NULL);
    assert_string_equal(
        plan_world_ids(plan),
        "snapshot.AGENTESE snapshot.EVENTS announce fence.AGENTESE fence.EVENTS withdraw keep "
        "prove.AGENTESE delete.AGENTESE restore.AGENTESE open.AGENTESE prove.EVENTS delete.EVENTS "
        "restore.EVENTS open.EVENTS consumer.AGENTESE.agents consumer.AGENTESE.tasks "
        "verify.AGENTESE verify.EVENTS");
    const char *body = plan_world_step(plan, "restore.EVENTS")->body;
    assert_non_null(strstr(body, "\"subjects\":[\"_RESTORED.EVENTS_MIRROR.>\"],"
                                 "\"duplicate_window\":120000000000},\"state\":{state}}"));
    assert_null(strstr(body, "\"mirror\":"));
    body = plan_world_step(plan, "open.EVENTS")->body;
    assert_non_null(strstr(body, "\"subjects\":[\"events.*\"],\"duplicate_window\":120000000000}"));
    assert_null(strstr(body, "\"mirror\":"));
    assert_non_null(
        strstr(plan_world_step(plan, "prove.EVENTS")->subject, "UPDATE.KV_FARSHORE_LOCK"));
    plan_destroy(plan);
}

static void before_2_11_4_nothing_is_reopened(void **state)
{
    (void)state;
    plan_world_begin("2.9.10", 7);
    plan_world_kill(true);
    struct plan *plan = plan_world_make(VERB_FAILOVER, NULL);
    assert_int_equal(plan_find_step(plan, "announce"), SIZE_MAX);
    plan_destroy(plan);
}

static void a_dead_server_is_announced_with_its_last_words(void **state)
{
    (void)state;
    struct strbuf text;
    plan_world_begin("2.15.2", 7);
    plan_world_kill(true);
    struct plan *plan = plan_world_make(VERB_REOPEN, NULL);
    assert_string_equal(plan_world_ids(plan), "announce fence.AGENTESE fence.EVENTS withdraw keep");
    const struct plan_step *step = plan_world_step(plan, "announce");
    assert_string_equal(step->subject, "$SYS.SERVER.NA.STATSZ");
    assert_null(step->account);
    strbuf_init(&text, alloc_heap());
    assert_int_equal(plan_fill(step->body, step->values, step->value_count, NULL, 0, &text, NULL),
                     ST_OK);
    assert_string_equal(
        text.text, "{\"server\":{\"name\":\"rg1-n1\",\"id\":\"NA\",\"seq\":18446744073709551615},"
                   "\"statsz\":{\"mem\":1,\"cpu\":0.5}}");
    assert_string_equal(step->undo_subject, "$SYS.SERVER.NA.SHUTDOWN");
    strbuf_destroy(&text);
    plan_destroy(plan);
}

static void a_stream_that_is_not_on_every_server_has_all_announced(void **state)
{
    (void)state;
    plan_world_begin("2.15.2", 7);
    plan_world_config("EVENTS", "rg1-n1", NULL, "events.*",
                      "{\"name\":\"EVENTS\",\"subjects\":[\"events.*\"],\"num_replicas\":1}");
    plan_world_kill(true);
    struct plan *plan = plan_world_make(VERB_REOPEN, NULL);
    assert_string_equal(plan_world_ids(plan),
                        "announce.rg1-n3 announce.rg1-n1 announce.rg1-n2 fence.AGENTESE "
                        "fence.EVENTS withdraw.rg1-n3 withdraw.rg1-n1 withdraw.rg1-n2 keep");
    assert_string_equal(plan_world_step(plan, "announce.rg1-n3")->subject, /* it sent no STATSZ */
                        "$SYS.SERVER.FARSHORE1.STATSZ");
    assert_string_equal(plan_world_step(plan, "withdraw.rg1-n2")->subject,
                        "$SYS.SERVER.NB.SHUTDOWN");
    plan_destroy(plan);
}

static void two_regions_alone_need_a_rescue(void **state)
{
    (void)state;
    plan_world_begin("2.15.2", 6);
    plan_world_kill(false);
    struct plan *plan = plan_world_make(VERB_FAILOVER, NULL);
    assert_int_equal(plan_find_step(plan, "rescue"), 0);
    assert_string_equal(plan->steps[0].values[0].json, "3");
    plan_destroy(plan);
    plan = plan_world_make(VERB_RESCUE, NULL);
    assert_string_equal(plan_world_ids(plan), "rescue");
    plan_destroy(plan);
}

static void a_rescue_says_why_there_is_none(void **state)
{
    (void)state;
    plan_world_begin("2.14.9", 6);
    plan_world_kill(false);
    struct plan *plan = plan_world_make(VERB_RESCUE, NULL);
    assert_string_equal(plan->lack,
                        "a rescue needs nats-server 2.15 or later: without rg1 the meta group "
                        "has no quorum");
    plan_destroy(plan);
    (void)plan_world_end(NULL);
    plan_world_begin("2.15.2", 7);
    plan_world_kill(false);
    plan = plan_world_make(VERB_RESCUE, NULL);
    assert_string_equal(plan->lack, "the meta group keeps its quorum without rg1");
    plan_destroy(plan);
}

static void consumers_begin_behind_their_floor_or_the_mirror_s_end(void **state)
{
    (void)state;
    plan_world_begin("2.15.2", 7);
    plan_world_kill(false);
    struct plan *plan = plan_world_make(VERB_CONSUMERS, NULL);
    assert_string_equal(plan_world_ids(plan), "consumer.AGENTESE.agents consumer.AGENTESE.tasks");
    const struct plan_step *step = plan_world_step(plan, "consumer.AGENTESE.tasks");
    assert_string_equal(step->subject, "$JS.API.CONSUMER.DURABLE.CREATE.AGENTESE_MIRROR.tasks");
    assert_string_equal(
        step->body,
        "{\"stream_name\":\"AGENTESE_MIRROR\",\"config\":{\"durable_name\":\"tasks\","
        "\"deliver_policy\":\"by_start_sequence\",\"pause_until\":\"2030-01-01T00:00:00Z\","
        "\"priority_groups\":[\"A\"],\"opt_start_seq\":{start_seq}},\"action\":\"create\"}");
    assert_string_equal(step->values[1].json, "701");
    step = plan_world_step(plan, "consumer.AGENTESE.agents"); /* the mirror ends at 1040 */
    assert_string_equal(step->values[0].json, "1050");
    assert_string_equal(step->values[1].json, "1041");
    plan_destroy(plan);
}

static void thousands_of_consumers_are_made_by_name(void **state)
{
    (void)state;
    char name[16];
    plan_world_begin("2.15.2", 7);
    for (unsigned i = 0; i < 2 * 5000; i++) { /* told twice, in no order */
        (void)snprintf(name, sizeof(name), "c%04u", i * 7 % 5000);
        plan_world_consumer(name, 900, 900, "{\"durable_name\":\"c\"}");
    }
    struct plan *plan = plan_world_make(VERB_CONSUMERS, NULL);
    assert_int_equal(view_kept_consumers(world.model), 5002);
    assert_int_equal(plan->step_count, 5002);
    assert_string_equal(plan->steps[0].consumer, "agents");
    for (unsigned i = 0; i < 5000; i++) {
        (void)snprintf(name, sizeof(name), "c%04u", i);
        assert_string_equal(plan->steps[i + 1].consumer, name);
    }
    plan_destroy(plan);
}

static void a_consumer_that_waits_for_new_messages_gets_no_old_ones(void **state)
{
    (void)state;
    plan_world_begin("2.15.2", 7);
    plan_world_consumer("idle", 0, 920, "{\"durable_name\":\"idle\",\"deliver_policy\":\"new\"}");
    struct plan *plan = plan_world_make(VERB_CONSUMERS, NULL);
    assert_string_equal(plan_world_step(plan, "consumer.AGENTESE.idle")->values[1].json, "921");
    plan_destroy(plan);
}

static void only_streams_that_moved_are_copied_home(void **state)
{
    (void)state;
    plan_world_begin("2.15.2", 7);
    struct plan *plan = plan_world_make(VERB_RECONCILE, NULL);
    assert_string_equal(plan->lack,
                        "no stream of rg1 was failed over to rg2: there is nothing to reconcile");
    plan_destroy(plan);
    plan_world_kill(false);
    plan_world_config("AGENTESE_MIRROR", "rg2-n1", NULL, "agentese.>", PLAN_OWN);
    plan = plan_world_make(VERB_RECONCILE, NULL);
    assert_null(plan->lack);
    assert_string_equal(plan_world_ids(plan), "copy.AGENTESE");
    const struct plan_step *step = plan_world_step(plan, "copy.AGENTESE");
    assert_string_equal(step->stream, "AGENTESE");
    assert_string_equal(step->expect, "AGENTESE_MIRROR");
    assert_string_equal(step->region, "rg2");
    assert_string_equal(step->values[1].json, "\"rg1\"");
    assert_string_equal(step->values[0].json, "1040");
    plan_destroy(plan);
}

static void what_was_promoted_is_not_promoted_again(void **state)
{
    (void)state;
    plan_world_begin("2.15.2", 7);
    plan_world_kill(false);
    plan_world_config("AGENTESE_MIRROR", "rg2-n1", NULL, "agentese.>",
                      "{\"name\":\"AGENTESE_MIRROR\",\"subjects\":[\"agentese.>\"]}");
    struct plan *plan = plan_world_make(VERB_FAILOVER, NULL);
    assert_string_equal(plan_world_ids(plan),
                        "announce fence.AGENTESE fence.EVENTS withdraw keep promote.EVENTS "
                        "consumer.AGENTESE.agents consumer.AGENTESE.tasks verify.AGENTESE "
                        "verify.EVENTS");
    assert_string_equal(plan_world_step(plan, "consumer.AGENTESE.agents")->values[1].json, "1041");
    assert_null(plan->lack);
    plan_destroy(plan);
    plan_world_config("EVENTS_MIRROR", "rg2-n1", NULL, "events.*",
                      "{\"name\":\"EVENTS_MIRROR\",\"subjects\":[\"events.*\"]}");
    plan = plan_world_make(VERB_FAILOVER, NULL);
    assert_non_null(strstr(plan->lack, "is already failed over"));
    assert_int_equal(plan->step_count, 0);
    plan_destroy(plan);
}

static void what_is_missing_is_said_and_not_guessed(void **state)
{
    (void)state;
    plan_world_begin("2.15.2", 7);
    struct event event = world_stream("APP", "NEW_MIRROR", 3, 5);
    world_post(&world, &event);
    event = world_mirror("APP", "NEW_MIRROR", "NEW", 100 * WORLD_MS);
    world_post(&world, &event);
    struct plan *plan = plan_world_make(VERB_FAILOVER, NULL);
    assert_int_equal(plan->stream_count, 3);
    assert_string_equal(plan->streams[2].origin, "NEW");
    assert_string_equal(plan->streams[2].lack, "config never seen");
    assert_int_equal(plan_find_step(plan, "fence.NEW"), SIZE_MAX);
    plan_destroy(plan);
}

static struct plan *ask(const char *from, const char *to, const char *const *streams, size_t count)
{
    struct plan_facts facts = {0};
    struct plan_request request = {
        .verb = VERB_FENCE, .from = from, .to = to, .streams = streams, .stream_count = count};
    return plan_make(world.model, &facts, &request, alloc_heap());
}

/* Of thousands of mirrors the model keeps no configs: who asks for them makes the plan again. */
static void a_mirror_whose_config_is_not_kept_can_be_read(void **state)
{
    (void)state;
    static const char raw[] = "{\"name\":\"NEW_MIRROR\",\"mirror\":{\"name\":\"NEW\"}}";
    const struct plan_original configs[] = {
        {"APP", "A", "{}", NULL}, {"APP", "NEW_MIRROR", raw, NULL}, {"APP", "Z", "{}", NULL}};
    const struct plan_facts facts = {.configs = configs, .config_count = 3};
    plan_world_begin("2.15.2", 7);
    struct event event = world_stream("APP", "NEW_MIRROR", 3, 5);
    world_post(&world, &event);
    event = world_mirror("APP", "NEW_MIRROR", "NEW", 100 * WORLD_MS);
    world_post(&world, &event);
    plan_world_config("NEW", "rg1-n1", NULL, "new",
                      "{\"name\":\"NEW\",\"subjects\":[\"new\"],\"retention\":\"limits\"}");
    struct plan *plan = plan_world_make(VERB_FENCE, NULL);
    assert_false(plan->streams[2].is_unread); /* a fence needs none */
    plan_destroy(plan);
    plan = plan_world_make(VERB_PROMOTE, NULL);
    assert_false(plan->streams[0].is_unread);
    assert_true(plan->streams[2].is_unread);
    assert_non_null(plan->streams[2].lack);
    plan_destroy(plan);
    plan = plan_world_make(VERB_PROMOTE, &facts);
    assert_null(plan->streams[0].read_config);
    assert_string_equal(plan->streams[2].read_config, raw);
    assert_false(plan->streams[2].is_unread);
    assert_null(plan->streams[2].lack);
    assert_non_null(plan_world_step(plan, "promote.NEW"));
    plan_destroy(plan);
}

static void streams_are_taken_by_name(void **state)
{
    (void)state;
    static const char *const one[] = {"APP/EVENTS"};
    static const char *const wrong[] = {"EVENTS", "AGENTES"};
    plan_world_begin("2.15.2", 7);
    struct plan *plan = ask("rg1", "rg2", one, 1);
    assert_string_equal(plan_world_ids(plan), "fence.EVENTS keep");
    plan_destroy(plan);
    plan = ask("rg1", "rg2", wrong, 2);
    assert_string_equal(plan->lack,
                        "no stream AGENTES of rg1 has a mirror in rg2; did you mean AGENTESE?");
    assert_int_equal(plan->step_count, 0);
    plan_destroy(plan);
    plan = ask("rg1", "rg2", (const char *const[]){"EVENTS_MIRROR"}, 1);
    assert_non_null(strstr(plan->lack, "did you mean EVENTS?"));
    plan_destroy(plan);
    plan = ask("rg2", "rg1", NULL, 0);
    assert_string_equal(plan->lack, "no stream of rg2 has a mirror in rg1");
    plan_destroy(plan);
    plan = ask("rg9", NULL, NULL, 0);
    assert_string_equal(plan->lack, "there is no region named rg9");
    plan_destroy(plan);
    plan = ask("rg2", "rg2", NULL, 0);
    assert_string_equal(plan->lack, "--from and --to are the same region");
    plan_destroy(plan);
}

static void unreported_streams_are_not_called_absent(void **state)
{
    (void)state;
    static const enum plan_verb verbs[] = {VERB_FENCE, VERB_UNFENCE, VERB_FAILOVER, VERB_FAILBACK};
    struct plan_facts facts = {0};
    world_begin(&world, 7);
    for (size_t i = 0; i < sizeof(verbs) / sizeof(verbs[0]); i++) {
        struct plan_request request = {.verb = verbs[i], .from = "rg1", .to = "rg2"};
        struct plan *plan = plan_make(world.model, &facts, &request, alloc_heap());
        assert_non_null(strstr(plan->lack, "no stream list from"));
        plan_destroy(plan);
    }
}

static void sources_are_asked_for_and_leave_the_mirror(void **state)
{
    (void)state;
    static const char *const one[] = {"EVENTS"};
    struct plan_facts facts = {0};
    struct plan_request request = {
        .verb = VERB_PROMOTE, .streams = one, .stream_count = 1, .recipe = RECIPE_SOURCES};
    plan_world_begin("2.9.10", 7);
    struct plan *plan = plan_make(world.model, &facts, &request, alloc_heap());
    assert_string_equal(plan_world_ids(plan), "source.EVENTS open.EVENTS verify.EVENTS");
    const struct plan_step *step = plan_world_step(plan, "source.EVENTS");
    assert_string_equal(step->subject, "$JS.API.STREAM.CREATE.EVENTS_MIRROR_DR");
    assert_string_equal(
        step->body, "{\"name\":\"EVENTS_MIRROR_DR\",\"retention\":\"limits\","
                    "\"storage\":\"file\",\"num_replicas\":3,\"placement\":{\"cluster\":\"rg2\"},"
                    "\"mirror_direct\":false,\"sources\":[{\"name\":\"EVENTS_MIRROR\"}],"
                    "\"duplicate_window\":120000000000}");
    plan_destroy(plan);
}

static void each_step_is_about_its_stream(void **state)
{
    (void)state;
    static const char *const one[] = {"EVENTS"};
    struct plan_facts facts = {0};
    struct plan_request request = {
        .verb = VERB_PROMOTE, .streams = one, .stream_count = 1, .recipe = RECIPE_SOURCES};
    plan_world_begin("2.9.10", 7);
    struct plan *plan = plan_make(world.model, &facts, &request, alloc_heap());
    for (uint32_t i = 0; i < plan->step_count; i++) {
        assert_true(plan_is_about(&plan->steps[i], &plan->streams[0]));
    }
    struct plan_stream other = plan->streams[0];
    other.account = "DEV";
    assert_false(plan_is_about(&plan->steps[0], &other));
    other = (struct plan_stream){.account = "APP", .origin = "EVENT", .mirror = "EVENTS_MIRRO"};
    assert_false(plan_is_about(&plan->steps[0], &other));
    plan_destroy(plan);
}

static void a_whole_mirror_goes_before_one_of_a_part(void **state)
{
    (void)state;
    plan_world_begin("2.12.0", 7);
    struct event event = world_stream("APP", "A_PART", 3, 5000); /* it even has more */
    world_post(&world, &event);
    event = world_mirror("APP", "A_PART", "EVENTS", NS_PER_MS);
    world_post(&world, &event);
    plan_world_config("A_PART", "rg2-n1", "EVENTS", NULL,
                      "{\"name\":\"A_PART\",\"mirror\":{\"name\":\"EVENTS\","
                      "\"filter_subject\":\"events.a\"}}");
    struct plan *plan = plan_world_make(VERB_PROMOTE, NULL);
    assert_string_equal(plan->streams[1].origin, "EVENTS");
    assert_string_equal(plan->streams[1].mirror, "EVENTS_MIRROR");
    assert_false(plan->streams[1].is_partial);
    plan_destroy(plan);
}

static void memory_that_fails_is_a_plan_that_failed(void **state)
{
    (void)state;
    struct plan_facts facts = {0};
    struct plan_request request = {.verb = VERB_FAILOVER};
    plan_world_begin("2.11.17", 7);
    plan_world_kill(false);
    for (uint64_t fail_at = 1;; fail_at++) {
        struct counting_alloc counting;
        counting_begin(&counting);
        counting.fail_at = fail_at;
        struct plan *plan = plan_make(world.model, &facts, &request, &counting.alloc);
        bool has_failed = plan == NULL || plan->has_failed;
        plan_destroy(plan);
        assert_int_equal(counting.bytes, 0);
        assert_int_equal(has_failed, counting.failed > 0);
        if (counting.failed == 0) {
            break;
        }
    }
}

static void a_stream_that_was_not_failed_over_is_not_called_misspelled(void **state)
{
    static const enum plan_verb verbs[] = {VERB_RECLAIM, VERB_RECONCILE, VERB_FAILBACK};
    static const char *const names[] = {"EVENTS", "APP/EVENTS"};
    (void)state;
    plan_world_begin("2.15.2", 7);
    for (size_t i = 0; i < 6; i++) {
        const struct plan_request request = {.verb = verbs[i / 2],
                                             .from = "rg1",
                                             .to = "rg2",
                                             .streams = &names[i % 2],
                                             .stream_count = 1};
        struct plan *plan = plan_make(world.model, &plan_world_told, &request, alloc_heap());
        assert_non_null(strstr(plan->lack, "EVENTS has not been failed over to rg2"));
        plan_destroy(plan);
    }
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(a_failover_has_its_steps_in_the_safe_order, plan_world_end),
        cmocka_unit_test_teardown(a_stream_that_was_not_failed_over_is_not_called_misspelled,
                                  plan_world_end),
        cmocka_unit_test_teardown(unreported_streams_are_not_called_absent, plan_world_end),
        cmocka_unit_test_teardown(a_fence_changes_the_subjects_alone, plan_world_end),
        cmocka_unit_test_teardown(a_fenced_stream_gets_its_own_subjects_back, plan_world_end),
        cmocka_unit_test_teardown(a_promotion_in_place_removes_the_mirror_and_says_the_rest,
                                  plan_world_end),
        cmocka_unit_test_teardown(below_2_12_a_snapshot_is_restored, plan_world_end),
        cmocka_unit_test_teardown(before_2_11_4_nothing_is_reopened, plan_world_end),
        cmocka_unit_test_teardown(a_dead_server_is_announced_with_its_last_words, plan_world_end),
        cmocka_unit_test_teardown(a_stream_that_is_not_on_every_server_has_all_announced,
                                  plan_world_end),
        cmocka_unit_test_teardown(two_regions_alone_need_a_rescue, plan_world_end),
        cmocka_unit_test_teardown(a_rescue_says_why_there_is_none, plan_world_end),
        cmocka_unit_test_teardown(consumers_begin_behind_their_floor_or_the_mirror_s_end,
                                  plan_world_end),
        cmocka_unit_test_teardown(thousands_of_consumers_are_made_by_name, plan_world_end),
        cmocka_unit_test_teardown(a_consumer_that_waits_for_new_messages_gets_no_old_ones,
                                  plan_world_end),
        cmocka_unit_test_teardown(only_streams_that_moved_are_copied_home, plan_world_end),
        cmocka_unit_test_teardown(what_was_promoted_is_not_promoted_again, plan_world_end),
        cmocka_unit_test_teardown(what_is_missing_is_said_and_not_guessed, plan_world_end),
        cmocka_unit_test_teardown(a_mirror_whose_config_is_not_kept_can_be_read, plan_world_end),
        cmocka_unit_test_teardown(streams_are_taken_by_name, plan_world_end),
        cmocka_unit_test_teardown(sources_are_asked_for_and_leave_the_mirror, plan_world_end),
        cmocka_unit_test_teardown(each_step_is_about_its_stream, plan_world_end),
        cmocka_unit_test_teardown(a_whole_mirror_goes_before_one_of_a_part, plan_world_end),
        cmocka_unit_test_teardown(memory_that_fails_is_a_plan_that_failed, plan_world_end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
