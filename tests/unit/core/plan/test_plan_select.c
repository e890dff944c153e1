/*
 * test_plan_select.c - which streams --streams and --waive name, and which names cannot be sent.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "farshore/core/guards/guard.h"
#include "support/core/plan_world.h"

#define TEST(name) cmocka_unit_test_teardown(name, plan_world_end)

/* A work queue, which G23 stops until it is waived, and its mirror. */
static void add_pair(const char *account, const char *key, const char *origin, const char *mirror)
{
    /* The mirror comes first: the model stores the config of an origin only once it has one. */
    for (int is_origin = 0; is_origin <= 1; is_origin++) {
        unsigned server = is_origin ? 0 : 3;
        struct event event = world_stream(account, is_origin ? origin : mirror, server, 10);
        event.u.stream.account_key = key;
        world_post(&world, &event);
        event = (struct event){
            .type = EVT_STREAM_CONFIG,
            .u.stream_config = {.server = world_server_name(server),
                                .cluster = world_region_name(server),
                                .account = account,
                                .account_key = key,
                                .stream = is_origin ? origin : mirror,
                                .origin = is_origin ? NULL : origin,
                                .subjects = is_origin ? "jobs" : NULL,
                                .raw = is_origin
                                           ? "{\"subjects\":[\"jobs\"],\"retention\":\"workqueue\"}"
                                           : "{\"mirror\":{\"name\":\"x\"}}"}};
        world_post(&world, &event);
    }
    struct event event = world_mirror(account, mirror, origin, NS_PER_S);
    event.u.mirror.account_key = key;
    world_post(&world, &event);
}

static void begin(void)
{
    plan_world_begin("2.15.2", 7);
    add_pair("EU", "AEUKEY", "JOBS", "JOBS_MIRROR");
    add_pair("US", "AUSKEY", "JOBS", "JOBS_MIRROR");
    add_pair("US", "AUSKEY", "a,b", "a,b_MIRROR");
}

static struct plan *make(enum plan_verb verb, enum plan_recipe recipe, const char *ref)
{
    static const struct plan_facts nothing;
    const struct plan_request request = {
        .verb = verb, .recipe = recipe, .streams = &ref, .stream_count = ref != NULL ? 1 : 0};
    return plan_make(world.model, &nothing, &request, alloc_heap());
}

static void expect_selected(const char *ref, const char *account, const char *asked)
{
    struct plan *plan = make(VERB_FAILOVER, RECIPE_BY_VERSION, ref);
    assert_null(plan->lack);
    assert_int_equal(plan->stream_count, 1);
    assert_string_equal(plan->streams[0].account, account);
    assert_string_equal(plan->asked, asked);
    plan_destroy(plan);
}

static void a_stream_is_selected_by_account_name_by_key_or_alone(void **state)
{
    (void)state;
    begin();
    expect_selected("EU/JOBS", "EU", "EU/JOBS");
    expect_selected("AUSKEY/JOBS", "US", "AUSKEY/JOBS");
    expect_selected("a,b", "US", "a\\,b");
}

static void an_ambiguous_name_is_refused_with_the_candidates(void **state)
{
    (void)state;
    begin();
    struct plan *plan = make(VERB_FAILOVER, RECIPE_BY_VERSION, "JOBS");
    assert_string_equal(plan->lack,
                        "JOBS is a stream in several accounts; name one of: EU/JOBS, US/JOBS");
    assert_int_equal(plan->step_count, 0);
    plan_destroy(plan);
    plan = make(VERB_NUDGE, RECIPE_BY_VERSION, "JOBS_MIRROR");
    assert_non_null(strstr(plan->lack, "EU/JOBS_MIRROR, US/JOBS_MIRROR"));
    plan_destroy(plan);
}

/* A copy of the finding with this id when the plan is judged with one waiver. */
static struct guard_finding judge(const struct plan *plan, const char *waiver, const char *id)
{
    const struct plan_facts facts = {
        .is_dry = true, .waivers = &(struct plan_waiver){.id = waiver}, .waiver_count = 1};
    struct guard_report report;
    struct guard_finding found = {0};
    guard_evaluate(world.model, &facts, plan, GUARD_ALL, alloc_heap(), &report);
    for (uint32_t i = 0; i < report.count; i++) {
        found = strcmp(report.rows[i].id, id) == 0 ? report.rows[i] : found;
    }
    assert_string_equal(found.id, id);
    static char text[1024]; /* the report owns its texts */
    (void)snprintf(text, sizeof(text), "%s", found.text);
    found.text = text;
    guard_report_end(&report);
    return found;
}

static void a_waiver_names_its_stream_in_the_same_ways(void **state)
{
    (void)state;
    begin();
    struct plan *plan = make(VERB_FAILOVER, RECIPE_BY_VERSION, NULL);
    assert_true(judge(plan, "G23:EU/JOBS", "G23:EU/JOBS").is_waived);
    assert_true(judge(plan, "G23:AEUKEY/JOBS", "G23:EU/JOBS").is_waived);
    assert_false(judge(plan, "G23:AEUKEY/JOBS", "G23:US/JOBS").is_waived);
    assert_true(judge(plan, "G23:a,b", "G23:US/a,b").is_waived);
    assert_false(judge(plan, "G23:JOBS", "G23:EU/JOBS").is_waived);
    assert_int_equal(judge(plan, "G23:JOBS", "G10").state, GUARD_STOP);
    assert_non_null(strstr(judge(plan, "G23:JOBS", "G10").text, "EU/JOBS, US/JOBS"));

    const struct plan_waiver waivers[] = {{"G23:a,b"}, {"G23:AEUKEY/JOBS"}, {"G23:EU/JOBS"}};
    struct strbuf phrase;
    strbuf_init(&phrase, alloc_heap());
    plan_phrase(plan, waivers, 3, &phrase);
    assert_string_equal(strstr(phrase.text, " waive "), " waive G23:EU/JOBS,G23:US/a,b");
    strbuf_destroy(&phrase);
    plan_destroy(plan);
}

static void expect_lack(enum plan_verb verb, enum plan_recipe recipe, const char *ref,
                        const char *part)
{
    struct plan *plan = make(verb, recipe, ref);
    assert_int_equal(plan->stream_count, 1);
    assert_non_null(plan->streams[0].lack);
    assert_non_null(strstr(plan->streams[0].lack, part));
    for (uint32_t i = 0; i < plan->step_count; i++) {
        assert_false(plan_is_about(&plan->steps[i], &plan->streams[0]));
    }
    plan_destroy(plan);
}

static void a_name_that_ingest_cleaned_is_never_planned(void **state)
{
    (void)state;
    begin();
    add_pair("US", "AUSKEY", "bell\\x07", "BELL_MIRROR");
    expect_lack(VERB_FENCE, RECIPE_BY_VERSION, "bell\\x07", "control or invisible characters");
    plan_world_consumer("bell\\x07", 1, 1, "{\"durable_name\":\"bell\\u0007\"}");
    struct plan *plan = make(VERB_FAILOVER, RECIPE_BY_VERSION, "AGENTESE");
    assert_null(strstr(plan_world_ids(plan), "bell"));
    assert_null(plan->streams[0].lack);
    plan_destroy(plan);
}

static void a_mirror_name_without_room_for_a_suffix_is_not_sourced(void **state)
{
    (void)state;
    char mirror[254] = "";
    memset(mirror, 'm', sizeof(mirror) - 1);
    begin();
    add_pair("US", "AUSKEY", "LONG", mirror);
    expect_lack(VERB_PROMOTE, RECIPE_SOURCES, "LONG", "too long for --recipe sources");
}

static void a_nudge_names_its_mirror_as_it_is_or_not_at_all(void **state)
{
    (void)state;
    static const char *const mirrors[] = {"R&D,$m", "bell\\x07"};
    begin();
    for (size_t i = 0; i < 2; i++) {
        add_pair("US", "AUSKEY", i == 0 ? "R&D" : "BELL", mirrors[i]);
        struct event event = world_mirror("US", mirrors[i], i == 0 ? "R&D" : "BELL", 30 * NS_PER_S);
        event.u.mirror.account_key = "AUSKEY";
        world_post(&world, &event);
    }
    struct plan *plan = make(VERB_NUDGE, RECIPE_BY_VERSION, "AUSKEY/R&D,$m");
    assert_null(plan->lack);
    assert_string_equal(plan->steps[0].subject, "$JS.API.STREAM.LEADER.STEPDOWN.R&D,$m");
    plan_destroy(plan);
    plan = make(VERB_NUDGE, RECIPE_BY_VERSION, "BELL");
    assert_int_equal(plan->step_count, 0);
    assert_non_null(strstr(plan->lack, "control or invisible characters"));
    plan_destroy(plan);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_stream_is_selected_by_account_name_by_key_or_alone),
        TEST(an_ambiguous_name_is_refused_with_the_candidates),
        TEST(a_waiver_names_its_stream_in_the_same_ways),
        TEST(a_name_that_ingest_cleaned_is_never_planned),
        TEST(a_mirror_name_without_room_for_a_suffix_is_not_sourced),
        TEST(a_nudge_names_its_mirror_as_it_is_or_not_at_all),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
