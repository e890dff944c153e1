/*
 * test_plan_flip.c - which records lead users where, from what to what, and in which steps.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/core/guards/guard.h"
#include "support/core/dns_world.h"

static struct plan *plan;

static int end(void **state)
{
    plan_destroy(plan);
    plan = NULL;
    return plan_world_end(state);
}

static struct plan *make(enum plan_verb verb, const char *to, const char *name)
{
    const struct plan_request request = {
        .verb = verb, .to = to, .streams = &name, .stream_count = name != NULL ? 1 : 0};
    plan_destroy(plan);
    plan = plan_make(world.model, &dns_facts, &request, alloc_heap());
    assert_non_null(plan);
    assert_false(plan->has_failed);
    return plan;
}

static const char *sentence(void)
{
    static char text[128];
    struct strbuf out;
    strbuf_init(&out, alloc_heap());
    plan_phrase(plan, NULL, 0, &out);
    (void)strcpy(text, out.text);
    strbuf_destroy(&out);
    return text;
}

static void all_records_of_an_atomic_provider_are_one_step(void **state)
{
    (void)state;
    dns_world_begin();
    make(VERB_FLIP, "rg2", NULL);
    assert_null(plan->lack);
    assert_string_equal(plan_world_ids(plan),
                        "verify.AGENTESE_MIRROR verify.EVENTS_MIRROR flip.main");
    const struct plan_step *step = plan_world_step(plan, "flip.main");
    assert_int_equal(step->kind, DO_FLIP);
    assert_string_equal(step->region, "rg2");
    assert_string_equal(
        step->body, "{\"provider\":\"main\",\"records\":["
                    "{\"name\":\"api.example.org.\",\"type\":\"A\",\"ttl_s\":30,"
                    "\"before\":[\"192.0.2.10\"],\"after\":[\"198.51.100.10\",\"198.51.100.11\"]},"
                    "{\"name\":\"www.example.org.\",\"type\":\"CNAME\",\"ttl_s\":60,"
                    "\"before\":[\"rg1.example.org.\"],\"after\":[\"rg2.example.org.\"]}],"
                    "\"details\":{details}}");
    assert_string_equal(step->values[0].json, "[{\"id\":7},null]");
    assert_non_null(strstr(step->undo_body, "\"before\":[\"198.51.100.10\",\"198.51.100.11\"],"
                                            "\"after\":[\"192.0.2.10\"]"));
    assert_string_equal(sentence(), "flip rg2 2");
}

static void a_flip_says_why_it_cannot_undo_the_providers_failover(void **state)
{
    static const struct plan_warning current = {
        .is_unwell = true, .answering = DNS_PAIR_SECONDARY, .text = "c1 fails"};
    (void)state;
    dns_world_begin();
    dns_records[0].how = "failover";
    dns_records[0].current = &current;
    assert_string_equal(
        make(VERB_FLIP, "rg1", NULL)->lack,
        "a flip cannot bring clients to rg1: api.example.org. has that region's values, but "
        "the SECONDARY failover record answers: c1 fails. Repair the endpoint or its health check, "
        "or move the streams");
    make(VERB_FLIP, "rg2", NULL);
    assert_true(plan->leads[0].pins);
    assert_non_null(plan_world_step(plan, "flip.main"));
}

static void a_saved_pair_with_swapped_roles_does_not_replace_the_pin(void **state)
{
    static const char *const values[] = {"198.51.100.10", "198.51.100.11"};
    static const struct plan_restore restores[] = {
        {.text = ""},
        {.run = "old", .values = values, .value_count = 2, .detail = "{}", .text = "restores"}};
    (void)state;
    dns_world_begin();
    dns_records[0].how = "failover";
    dns_records[0].restores = restores;
    make(VERB_FLIP, "rg2", NULL);
    assert_true(plan->leads[0].pins);
    assert_null(plan->leads[0].restore_run);
}

static void elsewhere_each_record_is_a_step_of_its_own(void **state)
{
    (void)state;
    dns_world_begin();
    dns_records[0].is_atomic = dns_records[1].is_atomic = false;
    make(VERB_FLIP, "rg2", NULL);
    assert_string_equal(plan_world_ids(plan),
                        "verify.AGENTESE_MIRROR verify.EVENTS_MIRROR flip.main.api.example.org.A "
                        "flip.main.www.example.org.CNAME");
}

/* A switch leads all of its records at once. */
static void records_of_one_switch_go_together_or_not_at_all(void **state)
{
    (void)state;
    dns_world_begin();
    dns_records[0].is_atomic = dns_records[1].is_atomic = false;
    dns_records[0].switch_id = dns_records[1].switch_id = "c-1";
    make(VERB_FLIP, "rg2", NULL);
    assert_string_equal(plan_world_ids(plan),
                        "verify.AGENTESE_MIRROR verify.EVENTS_MIRROR flip.main.api.example.org.A "
                        "flip.main.www.example.org.CNAME");
    assert_non_null(strstr(plan_world_step(plan, "flip.main.api.example.org.A")->title, "c-1"));
    make(VERB_FLIP, "rg2", "api.example.org");
    assert_non_null(strstr(plan->leads[0].lack, "c-1 also switches www.example.org. CNAME, which"));
    dns_records[1].why = "the test says so";
    make(VERB_FLIP, "rg2", NULL);
    assert_non_null(strstr(plan->leads[0].lack, "c-1 also switches www.example.org. CNAME, which"));
    dns_records[1].switch_id = "c-2";
    make(VERB_FLIP, "rg2", NULL);
    assert_null(plan->leads[0].lack);
}

static void records_behind_routing_controls_move_in_one_step_or_not_at_all(void **state)
{
    (void)state;
    dns_world_begin();
    dns_records[0].how = dns_records[1].how = "routing-control";
    make(VERB_FLIP, "rg2", NULL);
    assert_string_equal(plan_world_ids(plan),
                        "verify.AGENTESE_MIRROR verify.EVENTS_MIRROR flip.main");
    make(VERB_FLIP, "rg2", "api.example.org");
    assert_non_null(
        strstr(plan->leads[0].lack, "routing controls also move www.example.org. CNAME"));
    dns_records[1].provider = "other";
    make(VERB_FLIP, "rg2", "api.example.org");
    assert_null(plan->leads[0].lack);
}

/* Some records of a provider may be led by a switch of their own. */
static void one_that_is_changed_alone_takes_no_other_along(void **state)
{
    (void)state;
    dns_world_begin();
    dns_records[0].is_atomic = true;
    dns_records[1].is_atomic = false;
    make(VERB_FLIP, "rg2", NULL);
    assert_string_equal(plan_world_ids(plan), "verify.AGENTESE_MIRROR verify.EVENTS_MIRROR "
                                              "flip.main flip.main.www.example.org.CNAME");
}

/* Who has his zone at two providers changes it at both, each by what that one told. */
static void a_name_at_two_providers_is_two_records(void **state)
{
    (void)state;
    dns_world_begin();
    dns_records[1] = dns_records[0];
    dns_records[1].provider = "other";
    dns_records[1].detail = "{\"id\":8}";
    make(VERB_FLIP, "rg2", NULL);
    assert_string_equal(plan_world_step(plan, "flip.main")->values[0].json, "[{\"id\":7}]");
    assert_string_equal(plan_world_step(plan, "flip.other")->values[0].json, "[{\"id\":8}]");
}

static void one_name_may_be_led_alone(void **state)
{
    (void)state;
    dns_world_begin();
    make(VERB_FLIP, "rg2", "www.example.org"); /* its last dot may be left out */
    assert_string_equal(sentence(), "flip rg2 1");
    assert_null(strstr(plan_world_step(plan, "flip.main")->body, "api.example.org."));
    make(VERB_FLIP, "rg2", "ww.example.org");
    assert_string_equal(plan->lack, "`dns.records` has no record named ww.example.org");
}

static void without_a_region_it_goes_where_the_writes_are(void **state)
{
    (void)state;
    dns_world_begin();
    assert_string_equal(make(VERB_FLIP, NULL, NULL)->to, "rg2");
}

static void what_leads_there_already_is_left_alone(void **state)
{
    (void)state;
    static const char *const there[] = {"198.51.100.10", "198.51.100.11"};
    static const char *const cname[] = {"rg2.example.org."};
    dns_world_begin();
    dns_records[0].values = there;
    dns_records[0].value_count = 2;
    make(VERB_FLIP, "rg2", NULL);
    assert_string_equal(sentence(), "flip rg2 1");
    assert_null(strstr(plan_world_step(plan, "flip.main")->body, "api.example.org."));
    dns_records[1].values = cname;
    make(VERB_FLIP, "rg2", NULL);
    assert_string_equal(plan->lack, "every DNS record already points to rg2");
}

/* Nothing is ever made from nothing, and no address comes from anywhere but the configuration. */
static void what_is_missing_is_its_lack(void **state)
{
    (void)state;
    dns_world_begin();
    dns_records[0].why = "main does not answer";
    make(VERB_FLIP, "rg2", NULL);
    assert_string_equal(plan->leads[0].lack, "cannot read the record: main does not answer");
    dns_records[0].why = NULL;
    dns_records[0].value_count = 0;
    make(VERB_FLIP, "rg2", NULL);
    assert_string_equal(plan->leads[0].lack, "main has no such record: create it by hand first");
    static const char *const lacks[] = {"not asked for", "no pool has these addresses"};
    dns_records[0].value_count = 1;
    dns_records[0].lacks = lacks;
    make(VERB_FLIP, "rg2", NULL);
    assert_string_equal(plan->leads[0].lack,
                        "main cannot point it to the target: no pool has these addresses");
    make(VERB_FLIP, "rg1", NULL);
    assert_true(plan->leads[0].lack == NULL && plan->leads[0].is_there);
    dns_records[1].target_count = 1;
    make(VERB_FLIP, "rg2", NULL);
    assert_string_equal(plan->leads[1].lack, "no target in rg2 is configured");
    assert_int_equal(plan_find_step(plan, "flip.main"), SIZE_MAX);
}

/* An alias has no TTL, and what becomes one had. */
static void an_alias_and_another_record_are_not_made_of_each_other(void **state)
{
    (void)state;
    static const char *const rg1[] = {"alias:Z1/rg1.example.net."};
    static const char *const rg2[] = {"alias:Z2/rg2.example.net."};
    static const struct plan_target targets[] = {{"rg1", rg1, 1}, {"rg2", rg2, 1}};
    dns_world_begin();
    dns_records[0].targets = targets;
    make(VERB_FLIP, "rg2", NULL);
    assert_non_null(
        strstr(plan->leads[0].lack, "is not an alias, but its target in rg2 is an alias"));
    dns_records[0].values = rg1;
    dns_records[0].how = "alias";
    make(VERB_FLIP, "rg2", NULL);
    assert_null(plan->leads[0].lack);
    assert_true(plan->leads[0].is_alias && !plan->leads[1].is_alias);
    dns_records[1].how = "alias";
    make(VERB_FLIP, "rg2", NULL);
    assert_non_null(strstr(plan->leads[1].lack, "is an alias, but its target in rg2 is not:"));
    dns_records[1].how = "failover"; /* it has sets of either kind */
    make(VERB_FLIP, "rg2", NULL);
    assert_null(plan->leads[1].lack);
}

static void a_plan_is_another_one_when_a_record_changed(void **state)
{
    (void)state;
    static const char *const other[] = {"192.0.2.99"};
    struct strbuf before;
    struct strbuf after;
    dns_world_begin();
    strbuf_init(&before, alloc_heap());
    strbuf_init(&after, alloc_heap());
    plan_canonical(make(VERB_FLIP, "rg2", NULL), &before);
    dns_records[0].age_ns += NS_PER_S; /* ages and what a driver remembers change nothing */
    dns_records[0].detail = "{\"id\":8}";
    plan_canonical(make(VERB_FLIP, "rg2", NULL), &after);
    assert_string_equal(before.text, after.text);
    strbuf_reset(&after);
    dns_records[0].values = other;
    plan_canonical(make(VERB_FLIP, "rg2", NULL), &after);
    assert_string_not_equal(before.text, after.text);
    strbuf_destroy(&before);
    strbuf_destroy(&after);
}

static void a_restore_is_a_part_of_its_step_and_of_the_hash(void **state)
{
    (void)state;
    static const char *const values[] = {"198.51.100.10"};
    struct plan_restore restores[2] = {[1] = {.run = "R1",
                                              .values = values,
                                              .value_count = 1,
                                              .ttl_s = 20,
                                              .detail = "{\"id\":1}",
                                              .text = "restores it"}};
    struct strbuf first, second;
    dns_world_begin();
    dns_records[0].restores = restores;
    strbuf_init(&first, alloc_heap());
    strbuf_init(&second, alloc_heap());
    plan_canonical(make(VERB_FLIP, "rg2", NULL), &first);
    const struct plan_step *step = plan_world_step(plan, "flip.main");
    assert_non_null(
        strstr(step->body, "\"after\":[\"198.51.100.10\"],\"after_ttl_s\":20,\"restore\":\"R1\"}"));
    assert_string_equal(plan_step_value(step, "restores"), "[{\"detail\":{\"id\":1}},{}]");
    assert_string_equal(plan->leads[0].restore_text, "restores it");
    restores[1].run = "R2";
    plan_canonical(make(VERB_FLIP, "rg2", NULL), &second);
    assert_string_not_equal(first.text, second.text);
    restores[1].run = NULL; /* only a remark: the step is that of a plain flip */
    step = plan_world_step(make(VERB_FLIP, "rg2", NULL), "flip.main");
    assert_null(strstr(step->body, "restore"));
    assert_non_null(plan->leads[0].restore_text);
    strbuf_destroy(&first);
    strbuf_destroy(&second);
}

static void a_failover_ends_with_its_flip(void **state)
{
    (void)state;
    dns_world_begin_mirrored();
    plan_world_kill(false);
    make(VERB_FAILOVER, NULL, NULL);
    assert_null(plan->lack);
    assert_string_equal(plan->steps[plan->step_count - 1].id, "flip.main");
    assert_string_equal(plan->steps[plan->step_count - 2].id, "verify.EVENTS");
    make(VERB_FAILOVER, NULL, "EVENTS"); /* the others' users stay where they are */
    assert_int_equal(plan_find_step(plan, "flip.main"), SIZE_MAX);
    const struct plan_request without = {.verb = VERB_FAILOVER, .is_without_dns = true};
    plan_destroy(plan);
    plan = plan_make(world.model, &dns_facts, &without, alloc_heap());
    assert_int_equal(plan_find_step(plan, "flip.main"), SIZE_MAX);
    assert_int_equal(plan->lead_count, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(all_records_of_an_atomic_provider_are_one_step, end),
        cmocka_unit_test_teardown(a_flip_says_why_it_cannot_undo_the_providers_failover, end),
        cmocka_unit_test_teardown(a_saved_pair_with_swapped_roles_does_not_replace_the_pin, end),
        cmocka_unit_test_teardown(elsewhere_each_record_is_a_step_of_its_own, end),
        cmocka_unit_test_teardown(records_of_one_switch_go_together_or_not_at_all, end),
        cmocka_unit_test_teardown(records_behind_routing_controls_move_in_one_step_or_not_at_all,
                                  end),
        cmocka_unit_test_teardown(one_that_is_changed_alone_takes_no_other_along, end),
        cmocka_unit_test_teardown(a_name_at_two_providers_is_two_records, end),
        cmocka_unit_test_teardown(one_name_may_be_led_alone, end),
        cmocka_unit_test_teardown(without_a_region_it_goes_where_the_writes_are, end),
        cmocka_unit_test_teardown(what_leads_there_already_is_left_alone, end),
        cmocka_unit_test_teardown(what_is_missing_is_its_lack, end),
        cmocka_unit_test_teardown(an_alias_and_another_record_are_not_made_of_each_other, end),
        cmocka_unit_test_teardown(a_plan_is_another_one_when_a_record_changed, end),
        cmocka_unit_test_teardown(a_restore_is_a_part_of_its_step_and_of_the_hash, end),
        cmocka_unit_test_teardown(a_failover_ends_with_its_flip, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
