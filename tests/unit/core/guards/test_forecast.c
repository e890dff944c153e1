/*
 * test_forecast.c - `check` reports by day what the plan's guards will find once the primary is dead.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "core/guards/guard_impl.h"
#include "farshore/base/assert.h"
#include "farshore/base/text.h"
#include "farshore/core/guards/forecast.h"
#include "support/core/ready_world.h"
#include "support/core/stores.h"

#define ORIGIN stream("AGENTESE")

static int begin(void **state)
{
    (void)state;
    ready_world_begin(7);
    facts.keeps_names = true;
    ORIGIN->bytes = stream("AGENTESE_MIRROR")->bytes = 30;
    for (unsigned i = 0; i < 2; i++) {
        world_second(&world);
        post_mirror(1015 + i, 1015 + i, 100 * WORLD_MS);
    }
    return 0;
}

static int end(void **state)
{
    (void)state;
    ready_world_end();
    return 0;
}

static const struct ready_item *find_item(const char *id, const char *guard)
{
    const struct ready_check *check = judge(id);
    for (uint32_t i = 0; i < check->item_count; i++) {
        if (text_equal(check->items[i].guard, guard)) {
            return &check->items[i];
        }
    }
    return NULL;
}

static const struct ready_item *required_item(const char *id, const char *guard)
{
    const struct ready_item *found = find_item(id, guard);
    FS_ASSERT(found != NULL);
    return found;
}

/* How often people read a finding of this guard in the last report. */
static unsigned count_shown(const char *guard)
{
    unsigned count = 0;
    for (size_t k = 0; k < report.count; k++) {
        for (uint32_t i = 0; i < report.checks[k].item_count; i++) {
            count += text_equal(report.checks[k].items[i].guard, guard) &&
                     ready_is_shown(&report.checks[k], i);
        }
    }
    return count;
}

static void accept_risks(const struct accept_entry *entries, size_t count)
{
    facts.accept = (struct accept_list){entries, count, sizeof(*entries)};
}

static void make_queue(void)
{
    ORIGIN->retention = "workqueue";
    post_consumer("worker", 1016, "{\"durable_name\":\"worker\",\"ack_policy\":\"explicit\"}");
}

static void a_finding_is_shown_once_with_the_entry_that_accepts_it(void **state)
{
    (void)state;
    expect_text("plan", READY_WARN, "\"failover rg2 1 delete-origins waive G33:AGENTESE\"");
    const struct ready_item *item = required_item("tails", "G33");
    assert_string_equal(item->guard_title, "Unrecoverable messages");
    assert_string_equal(item->accept,
                        "{stream: \"APP/AGENTESE\", risk: unrecoverable, limit: 100, reason: WHY}");
    assert_int_equal(count_shown("G33"), 1);
    assert_int_equal(judge("tails")->item_count, 1);
}

static void an_accepted_risk_is_go_in_both_checks_within_its_limit(void **state)
{
    struct accept_entry entry = {"APP/*", RISK_UNRECOVERABLE, 100, "clients retry"};
    (void)state;
    accept_risks(&entry, 1);
    expect("tails", READY_GO);
    expect_text("plan", READY_GO, "(accepted: clients retry)");
    assert_string_equal(report.confirm, "failover rg2 1 delete-origins");
    assert_int_equal(count_shown("G33"), 1);
    assert_int_equal(ready_exit_code(&report), 0);
    entry.limit = 0;
    expect("tails", READY_WARN);
    expect_text("plan", READY_WARN, "failover.accept covers at most 0");
}

static void an_accepted_loss_or_new_name_is_go_in_its_check(void **state)
{
    static const struct accept_entry entries[] = {{"APP/SCRATCH", RISK_LOSS, 5000, "a cache"},
                                                  {"APP/AGENTESE", RISK_RENAMED, 0, "by subject"}};
    (void)state;
    add_stream("SCRATCH", "rg1", "scratch.>", NULL);
    ORIGIN->has_counters = true;
    ORIGIN->storage = "memory";
    expect("coverage", READY_STOP);
    expect("names", READY_WARN);
    world_second(&world);
    post_mirror(1017, 1017, 100 * WORLD_MS);
    sample_as_scanned("SCRATCH");
    accept_risks(entries, 2);
    expect("coverage", READY_GO);
    expect("names", READY_GO);
    expect("plan", READY_GO);
}

static void a_busy_queue_has_a_note_although_nothing_is_pending_now(void **state)
{
    (void)state;
    make_queue();
    expect_text("retention", READY_GO, "up to 11 messages after the last known ack floor");
    assert_string_equal(required_item("plan", "G23")->kind, "after-floor");
    for (unsigned i = 0; i < 130; i++) {
        world_second(&world);
        post_mirror(1016, 1016, 100 * WORLD_MS);
    }
    assert_null(find_item("plan", "G23"));
}

static void what_dies_with_the_primary_refuses_the_plan(void **state)
{
    (void)state;
    stream("KV_FARSHORE_LOCK")->region = "rg1";
    expect_text("plan", READY_STOP, "would be refused by G6 Run lock");
    assert_null(report.confirm);
    stream("KV_FARSHORE_LOCK")->region = "rg2";
    stream("FARSHORE_JOURNAL")->region = "rg1";
    assert_string_equal(required_item("plan", "G15")->kind, "no-store");
}

static void a_quorum_that_needs_the_primary_stops_unless_it_can_be_rescued(void **state)
{
    (void)state;
    ready_world_begin(6);
    expect("plan", READY_GO);
    post_version("rg2-n1", "rg2", "2.12.15");
    expect_text("plan", READY_STOP, "would be refused by G21");
    expect("quorum", READY_STOP);
    ready_world_end();
}

static void who_holds_the_lock_now_does_not_matter(void **state)
{
    (void)state;
    night_facts.lock.state = LOCK_OTHERS;
    assert_null(find_item("plan", "G6"));
    night_facts.lock.state = LOCK_SILENT;
    assert_int_equal(required_item("plan", "G6")->result, READY_STOP);
}

static void a_login_whose_account_is_unknown_does_not_stop_coverage(void **state)
{
    (void)state;
    night_facts.logins = (struct plan_logins){.is_asked = true, .unknown = "USER.INFO is denied"};
    expect("coverage", READY_GO);
    assert_int_equal(required_item("logins", "G7")->result, READY_UNKNOWN);
}

static void kill_primary(void)
{
    for (unsigned i = 0; i < 3; i++) {
        world.is_alive[i] = false;
    }
    world_conn(&world, "rg1", CONN_LOST);
    for (int64_t i = 1; i <= 70; i++) {
        world_second(&world);
        struct event event = world_stream("APP", "AGENTESE_MIRROR", 3, 1018);
        world_post(&world, &event);
        event = world_mirror("APP", "AGENTESE_MIRROR", "AGENTESE", i * NS_PER_S);
        world_post(&world, &event);
    }
}

static void the_night_needs_the_phrase_that_the_day_has_shown(void **state)
{
    static const struct plan_request request = {.verb = VERB_FAILOVER, .keeps_names = true};
    static const struct plan_usage usage = {"APP", "{}"};
    struct plan_waiver waivers[16];
    struct guard_report guards;
    struct strbuf phrase;
    (void)state;
    make_queue();
    add_stream("SCRATCH", "rg1", "scratch.>", NULL);
    (void)judge("plan");
    kill_primary();
    night_facts.lock.state = LOCK_FREE;
    night_facts.room.usages = &usage;
    night_facts.room.usage_count = 1;
#define STORE "{\"config\":{\"max_storage\":1000000000}}"
    night_facts.room.servers = stores_of("[" STORE "," STORE "," STORE "]");
    struct plan *plan = plan_make(world.model, &night_facts, &request, alloc_heap());
    guard_evaluate(world.model, &night_facts, plan, GUARD_ALL, alloc_heap(), &guards);
    strbuf_init(&phrase, alloc_heap());
    plan_phrase(plan, waivers, guard_waivable(&guards, waivers, 16), &phrase);
    assert_non_null(strstr(phrase.text, "G4,G33:AGENTESE"));
    assert_non_null(report.confirm);
    assert_string_equal(report.confirm, phrase.text);
    strbuf_destroy(&phrase);
    guard_report_end(&guards);
    plan_destroy(plan);
}

static void a_dead_primary_has_no_forecast(void **state)
{
    (void)state;
    kill_primary();
    expect_text("plan", READY_GO, "`farshore plan failover` shows the real plan");
    assert_true(judge("plan")->is_unchecked);
    assert_int_equal(judge("plan")->item_count, 0);
    assert_null(report.confirm);
}

static void a_primary_without_mirrors_cannot_be_planned(void **state)
{
    (void)state;
    stream("AGENTESE_MIRROR")->region = "rg3";
    expect_text("plan", READY_STOP, "no failover can be planned");
}

static void every_guard_of_a_failover_says_what_it_means_by_day(void **state)
{
    (void)state;
    for (size_t i = 0; i < guard_count; i++) {
        const struct guard *guard = guard_table[i];
        if (guard_applies_to(guard, VERB_FAILOVER) && guard->day.outlook != OUTLOOK_MOMENTARY &&
            (guard->day.remedy == NULL || strstr(guard->day.remedy, "--waive") != NULL)) {
            fail_msg("%s needs a .day.remedy that names no waiver", guard->id);
        }
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_finding_is_shown_once_with_the_entry_that_accepts_it),
        TEST(an_accepted_risk_is_go_in_both_checks_within_its_limit),
        TEST(an_accepted_loss_or_new_name_is_go_in_its_check),
        TEST(a_busy_queue_has_a_note_although_nothing_is_pending_now),
        TEST(what_dies_with_the_primary_refuses_the_plan),
        cmocka_unit_test(a_quorum_that_needs_the_primary_stops_unless_it_can_be_rescued),
        TEST(who_holds_the_lock_now_does_not_matter),
        TEST(a_login_whose_account_is_unknown_does_not_stop_coverage),
        TEST(the_night_needs_the_phrase_that_the_day_has_shown),
        TEST(a_dead_primary_has_no_forecast),
        TEST(a_primary_without_mirrors_cannot_be_planned),
        cmocka_unit_test(every_guard_of_a_failover_says_what_it_means_by_day),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
