/*
 * test_fate.c - what a failover would do with each kind of stream, and what it would lose.
 */
#include <string.h>

#include "core/model/stream_traits.h"
#include "farshore/base/text.h"
#include "farshore/core/health/view_subjects.h"
#include "support/cmocka_all.h"
#include "support/core/store_world.h"

static struct store *origin, *mirror;

/* A, with 30 messages, and its mirror A_M; and B, which can always fail over. */
static void begin(struct store_config of_origin, struct store_config of_mirror)
{
    store_begin(NULL);
    struct store *other = store_create((struct store_config){.name = "B"});
    (void)store_create(
        (struct store_config){.name = "B_M", .region = STORE_STANDBY, .origin = other});
    text_copy(of_origin.name, sizeof(of_origin.name), "A");
    text_copy(of_mirror.name, sizeof(of_mirror.name), "A_M");
    of_mirror.origin = origin = store_create(of_origin);
    of_mirror.region = STORE_STANDBY;
    store_fill(origin, 30);
    mirror = store_create(of_mirror);
    store_replicate();
    store_seconds(4);
}
#define PLAIN ((struct store_config){.max_msgs = 0})
#define WITH(...) ((struct store_config){__VA_ARGS__})

static void expect_finding(const struct store_plan *made, const char *id, enum guard_state state,
                           const char *part)
{
    for (uint32_t i = 0; i < made->guards.count; i++) {
        const struct guard_finding *row = &made->guards.rows[i];
        if (text_equal(row->id, id) && row->state == state && strstr(row->text, part) != NULL) {
            return;
        }
    }
    fail_msg("%s does not say \"%s\"", id, part);
}

/* The plan of a process that starts after the primary's death. */
static const struct store_plan *night(void)
{
    store_kill_primary();
    store_hand_over();
    return store_plan(NULL);
}

static void a_stream_without_a_mirror_is_counted_after_its_region_died(void **state)
{
    (void)state;
    begin(PLAIN, PLAIN);
    store_fill(store_create(WITH(.name = "LONE")), 30);
    store_seconds(70);
    const struct store_plan *made = night();
    expect_finding(made, "G4", GUARD_WARN, "LONE has no mirror in rg2: 30 messages would be lost");
    assert_int_equal(made->plan->loss.low, 30);
    assert_int_equal(made->plan->loss.unknown, 0);
}

static void a_mirror_in_another_account_is_no_cover(void **state)
{
    (void)state;
    begin(PLAIN, WITH(.account = "OTHER", .is_external = true));
    assert_int_equal(store_check_result(store_check(), origin), READY_STOP);
    expect_finding(night(), "G4", GUARD_WARN,
                   "A has no mirror in rg2 (A_M is in another account or domain): 30 messages");
}

static void a_deleted_mirror_is_no_cover(void **state)
{
    struct total_loss_view loss;
    (void)state;
    begin(PLAIN, PLAIN);
    store_delete(mirror);
    store_seconds(5);
    view_total_loss(world.model, SIZE_MAX, &loss);
    assert_int_equal(loss.mirrors, 1);
    assert_int_equal(loss.bare, 1);
    assert_int_equal(loss.low, 30);
}

static void every_reason_is_reported(void **state)
{
    (void)state;
    begin(WITH(.source = "X"), WITH(.filter = FILTER_RENAME, .start_seq = 11));
    (void)store_create(
        WITH(.name = "ALL", .region = STORE_STANDBY, .source = "A", .has_no_subjects = true));
    store_seconds(2);
    const struct store_plan *made = night();
    expect_finding(made, "G4", GUARD_WARN, "A_M lacks 10 messages of A: it has a later start");
    expect_finding(made, "G4", GUARD_WARN, "under other subjects");
    expect_finding(made, "G4", GUARD_WARN, "A sources X, which A_M will not do");
    expect_finding(made, "G4", GUARD_WARN, "ALL sources A, and gets no new messages");
}

static void the_most_complete_mirror_is_promoted_unless_one_is_named(void **state)
{
    (void)state;
    begin(PLAIN, WITH(.max_msgs = 5));
    (void)store_create(WITH(.name = "A_WHOLE", .region = STORE_STANDBY, .origin = origin));
    store_replicate();
    store_seconds(3);
    const struct store_plan *made = night();
    assert_int_equal(store_guard_state(made, origin), GUARD_GO);
    expect_finding(made, "G4", GUARD_GO,
                   "A fails over to A_WHOLE, which has more of its messages than A_M");
    struct plan_request request = {
        .verb = VERB_FAILOVER, .mirrors = (const char *const[]){"APP/A_M"}, .mirror_count = 1};
    made = store_plan(&request);
    assert_string_equal(made->plan->streams[0].mirror, "A_M");
    expect_finding(made, "G4", GUARD_WARN, "A_M lacks 25 messages of A: its max_msgs keeps fewer");
    request.mirrors = (const char *const[]){"A_N"};
    assert_string_equal(
        store_plan(&request)->plan->lack,
        "--mirror A_N: no stream has that name; `farshore status` lists the mirrors");
    request.mirrors = (const char *const[]){"A"};
    assert_string_equal(store_plan(&request)->plan->lack,
                        "--mirror A: that stream is not a mirror in rg2");
    request.mirrors = (const char *const[]){"A_M", "A_WHOLE"};
    request.mirror_count = 2;
    assert_non_null(strstr(store_plan(&request)->plan->lack, "at most one for each origin"));
}

static void a_mirror_of_a_mirror_is_left_out(void **state)
{
    (void)state;
    begin(PLAIN, PLAIN);
    struct store *near = store_create(WITH(.name = "NEAR", .origin = origin));
    (void)store_create(WITH(.name = "FAR", .region = STORE_STANDBY, .origin = near));
    store_replicate();
    store_seconds(3);
    assert_int_equal(store_fate(near).action, FATE_LEAVE_OUT);
    store_kill_primary();
    expect_finding(store_plan(NULL), "G7", GUARD_WARN, "NEAR is left out: it is itself a mirror");
    const struct plan_request request = {
        .verb = VERB_FAILOVER, .mirrors = (const char *const[]){"FAR"}, .mirror_count = 1};
    assert_non_null(strstr(store_plan(&request)->plan->lack, "--mirror FAR: NEAR is left out"));
    store_hand_over();
    expect_finding(store_plan(NULL), "G7", GUARD_WARN, "NEAR is left out: it is itself a mirror");
    expect_finding(store_plan(NULL), "G4", GUARD_WARN, "NEAR is left out: it is itself a mirror");
}

static void messages_that_expired_after_the_outage_began_are_not_missing(void **state)
{
    (void)state;
    begin(WITH(.max_age_ns = 15 * NS_PER_S), WITH(.max_age_ns = 15 * NS_PER_S));
    const struct store_plan *made = night();
    assert_int_equal(mirror->count, 0);
    assert_int_equal(store_guard_state(made, origin), GUARD_GO);
    assert_int_equal(made->plan->loss.low, 0);
}

static void a_purged_mirror_is_not_excused_by_its_max_age(void **state)
{
    (void)state;
    begin(WITH(.max_age_ns = 600 * NS_PER_S), WITH(.max_age_ns = 600 * NS_PER_S));
    store_purge(mirror);
    store_seconds(1);
    expect_finding(night(), "G4", GUARD_WARN,
                   "A_M lacks 30 messages of A that it will never fetch");
}

static void a_shorter_max_age_is_a_loss(void **state)
{
    (void)state;
    begin(PLAIN, WITH(.max_age_ns = 2 * NS_PER_S));
    expect_finding(night(), "G4", GUARD_WARN, "its max_age keeps fewer");
}

/* The origin has dropped its first messages, so timestamps prove nothing: only the observer knows. */
static void a_recreation_that_only_the_observer_saw_is_handed_on(void **state)
{
    (void)state;
    begin(WITH(.max_msgs = 35), PLAIN);
    store_recreate(origin);
    store_fill(origin, 40);
    store_replicate();
    store_seconds(3);
    store_hand_over();
    assert_int_equal(store_check_result(store_check(), origin), READY_STOP);
    const struct store_plan *made = night();
    expect_finding(made, "G4", GUARD_WARN, "A was deleted and created again");
    assert_in_range(store_missing(origin, mirror), made->plan->loss.low, made->plan->loss.high);
}

static void a_rollback_is_handed_on(void **state)
{
    (void)state;
    begin(PLAIN, PLAIN);
    origin->count = 20;
    origin->last_seq = 20;
    store_seconds(1);
    store_fill(origin, 15);
    store_replicate();
    store_seconds(3);
    const struct store_plan *made = night();
    expect_finding(made, "G4", GUARD_WARN, "A lost its newest messages");
    assert_int_equal(made->plan->loss.low, 10);
}

static void expect_left_out(enum guard_state state, const char *part)
{
    assert_int_not_equal(store_check_result(store_check(), origin), READY_GO);
    const struct store_plan *made = night();
    expect_finding(made, "G7", state, part);
    assert_int_equal(plan_find_step(made->plan, "fence.A"), SIZE_MAX);
    assert_int_equal(plan_find_step(made->plan, "promote.A"), SIZE_MAX);
    assert_int_not_equal(plan_find_step(made->plan, "promote.B"), SIZE_MAX);
    const struct plan_request named = {
        .verb = VERB_FAILOVER, .streams = (const char *const[]){"A", "B"}, .stream_count = 2};
    expect_finding(store_plan(&named), "G7", GUARD_STOP, part);
}

static void a_sealed_stream_is_left_out_and_not_probed(void **state)
{
    struct subject_view subjects[4];
    (void)state;
    begin(PLAIN, PLAIN);
    assert_int_equal(view_subjects(world.model, NULL, subjects, 4), 2);
    store_seal(origin);
    store_seconds(1);
    assert_int_equal(view_subjects(world.model, NULL, subjects, 4), 1);
    expect_left_out(GUARD_WARN, "A is left out: it is sealed");
}

static void a_sealed_stream_that_keeps_its_name_is_moved_and_sealed_again(void **state)
{
    struct plan_request request = {
        .verb = VERB_FAILOVER, .from = "rg1", .to = "rg2", .keeps_names = true};
    (void)state;
    begin(PLAIN, PLAIN);
    store_seal(origin);
    store_seconds(1);
    (void)night();
    assert_int_not_equal(plan_find_step(store_plan(&request)->plan, "configure.A"), SIZE_MAX);

    request.recipe = RECIPE_SOURCES; /* no name can be kept, and so no seal */
    const struct store_plan *made = store_plan(&request);
    expect_finding(made, "G7", GUARD_WARN, "A is left out: it is sealed");
    assert_int_equal(plan_find_step(made->plan, "fence.A"), SIZE_MAX);
    assert_int_equal(made->plan->fates[0].action, FATE_LEAVE_OUT);
}

static void an_aggregate_is_left_out(void **state)
{
    (void)state;
    begin(WITH(.source = "B", .has_no_subjects = true), PLAIN);
    expect_left_out(GUARD_WARN, "A is left out: it only sources B");
}

static void a_deleted_origin_is_left_out(void **state)
{
    (void)state;
    begin(PLAIN, PLAIN);
    store_delete(origin);
    store_seconds(5);
    expect_left_out(GUARD_GO, "A is left out: it was deleted");
}

static bool skips(const char *filter, const char *origin_members)
{
    char of_mirror[128], of_origin[128];
    (void)snprintf(of_mirror, sizeof(of_mirror), "{\"mirror\":{\"filter_subject\":\"%s\"}}",
                   filter);
    (void)snprintf(of_origin, sizeof(of_origin), "{%s}", origin_members);
    return mirror_scope_of(of_mirror, of_origin).skips;
}

static void a_filter_that_matches_every_subject_skips_nothing(void **state)
{
    (void)state;
    assert_false(skips("\\u003e", ""));
    assert_false(skips("a.>", "\"subjects\":[\"a.*\",\"a.b.\\u003e\"]"));
    assert_false(skips("*.b", "\"subjects\":[\"a.b\",\"*.b\"]"));
    assert_true(skips("a.*", "\"subjects\":[\"a.>\"]"));
    assert_true(skips("a.>", "\"subjects\":[\"a\"]"));
    assert_true(skips("a.b", "\"subjects\":[\"a.*\"]"));
    assert_true(skips("a.>", "\"subjects\":[\"a.b\",\"b.a\"]"));
    assert_true(skips("a.>", "\"subjects\":[\"a.b\"],\"sources\":[{\"name\":\"S\"}]"));
    assert_true(skips("a.>", "\"subjects\":[\"a.b\"],\"subject_transform\":{\"dest\":\"b\"}"));
    assert_true(skips("a.>", ""));
}

static void a_chosen_stream_that_exists_is_not_taken_for_a_typo(void **state)
{
    const char *names[] = {"APP/AB"};
    struct plan_request request = {
        .verb = VERB_FAILOVER, .from = "rg1", .to = "rg2", .streams = names, .stream_count = 1};
    (void)state;
    begin(PLAIN, PLAIN);
    store_fill(store_create(WITH(.name = "AB")), 30);
    store_seconds(70);
    const char *lack = store_plan(&request)->plan->lack;
    assert_non_null(strstr(lack, "APP/AB has no mirror in rg2; "));
    assert_non_null(strstr(lack, ":failover create-empty APP/AB"));
    request.verb = VERB_FENCE;
    assert_string_equal(store_plan(&request)->plan->lack, "APP/AB has no mirror in rg2");
    request.from = "rg2";
    request.to = "rg1";
    assert_string_equal(store_plan(&request)->plan->lack, "APP/AB is in rg1, not in rg2");
}

static void a_dead_queue_may_have_finished_every_job_that_its_mirror_has(void **state)
{
    (void)state;
    begin(WITH(.retention = "workqueue"), PLAIN);
    expect_finding(night(), "G23:A", GUARD_STOP, "up to 30 messages would be delivered again");
}

int main(void)
{
#define TEST(name) cmocka_unit_test_teardown(name, store_end)
    const struct CMUnitTest tests[] = {
        TEST(a_stream_without_a_mirror_is_counted_after_its_region_died),
        TEST(a_mirror_in_another_account_is_no_cover),
        TEST(a_deleted_mirror_is_no_cover),
        TEST(every_reason_is_reported),
        TEST(the_most_complete_mirror_is_promoted_unless_one_is_named),

        TEST(a_mirror_of_a_mirror_is_left_out),
        TEST(messages_that_expired_after_the_outage_began_are_not_missing),
        TEST(a_purged_mirror_is_not_excused_by_its_max_age),
        TEST(a_shorter_max_age_is_a_loss),
        TEST(a_recreation_that_only_the_observer_saw_is_handed_on),
        TEST(a_rollback_is_handed_on),
        TEST(a_sealed_stream_is_left_out_and_not_probed),
        TEST(a_sealed_stream_that_keeps_its_name_is_moved_and_sealed_again),
        TEST(an_aggregate_is_left_out),
        TEST(a_deleted_origin_is_left_out),
        cmocka_unit_test(a_filter_that_matches_every_subject_skips_nothing),
        TEST(a_chosen_stream_that_exists_is_not_taken_for_a_typo),
        TEST(a_dead_queue_may_have_finished_every_job_that_its_mirror_has),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
