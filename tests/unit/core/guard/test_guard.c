/*
 * test_guard.c - what stops a plan, what may be waived, and what is judged again before each step.
 *
 * FS_GOLDEN_UPDATE=1 writes docs/reference/guards.md anew.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/model/model_impl.h"
#include "farshore/core/guards/guard.h"
#include "support/core/guard_docs.h"
#include "support/core/plan_world.h"

static struct guard_report report;
static struct plan *plan;

/* A run that may begin: all that people and this machine add is well. */
static struct plan_facts good(void)
{
    static const struct plan_original none[1];
    return (struct plan_facts){
        .is_armed = true,
        .armed_left_ns = 1000 * NS_PER_S,
        .reason = "INC-42",
        .typed = "failover rg2 2",
        .lock = {.state = LOCK_FREE},
        .journal = {.is_writable = TRI_YES, .free_bytes = INT64_C(1) << 40, .is_recorded = TRI_YES},
        .last_run = {.age_ns = -1},
        .originals = none};
}

static void forget(void)
{
    guard_report_end(&report);
    plan_destroy(plan);
    plan = NULL;
}

static int end(void **state)
{
    (void)state;
    forget();
    world_end(&world);
    return 0;
}

static void judge(enum plan_verb verb, const struct plan_facts *facts)
{
    forget();
    plan = plan_world_make(verb, facts);
    guard_evaluate(world.model, facts, plan, GUARD_ALL, alloc_heap(), &report);
    assert_false(report.has_failed);
}

static const struct guard_finding *find(const char *id)
{
    for (uint32_t i = 0; i < report.count; i++) {
        if (strcmp(report.rows[i].id, id) == 0) {
            return &report.rows[i];
        }
    }
    static const struct guard_finding none;
    fail_msg("no finding %s", id);
    return &none;
}

static void says(const char *id, enum guard_state state, const char *part)
{
    const struct guard_finding *row = find(id);
    if (row->state != state || strstr(row->text, part) == NULL) {
        fail_msg("%s is %s: %s", id, name_of(&names_guard_state, row->state), row->text);
    }
}

static void a_dead_region_may_be_failed_over(void **state)
{
    (void)state;
    struct plan_facts facts = good();
    plan_world_begin("2.15.2", 7);
    plan_world_kill(false);
    judge(VERB_FAILOVER, &facts);
    const struct guard_finding *row = guard_first_obstacle(&report);
    if (row != NULL) {
        fail_msg("%s: %s", row->id, row->text);
    }
    assert_int_equal(guard_exit_code(plan, &report), 0);
    says("G1", GUARD_GO, "rg1 is DOWN");
    says("G4", GUARD_GO, "messages");
    says("G5", GUARD_GO, "the servers accept a fence for another");
    assert_string_equal(find("G5")->step, "fence.AGENTESE");
    assert_string_equal(find("G1")->step, "announce");
    assert_null(find("G9")->step);
}

static void what_a_mirror_lacks_in_between_is_lost_too(void **state)
{
    (void)state;
    struct plan_facts facts = good();
    plan_world_begin("2.15.2", 7);
    plan_world_kill(false);
    judge(VERB_FAILOVER, &facts);
    assert_int_equal(plan->streams[0].holes, 0);
    struct event event = world_stream("APP", "AGENTESE_MIRROR", 3, 1020);
    event.u.stream.msgs -= 4;
    world_post(&world, &event);
    judge(VERB_FAILOVER, &facts);
    assert_int_equal(plan->streams[0].holes, 4);
    says("G4", GUARD_WARN, "AGENTESE_MIRROR lacks 4 messages of AGENTESE that it will never fetch");
}

static void a_region_that_may_live_is_not(void **state)
{
    (void)state;
    struct plan_facts facts = good();
    facts.death_reason = "the provider called";
    plan_world_begin("2.15.2", 7);
    judge(VERB_FAILOVER, &facts);
    says("G1", GUARD_STOP, "rg1 is OK: it is running; use a switchover to move a live region");
    says("G3", GUARD_STOP, "it is still running, or has only just failed");
    assert_false(find("G1")->is_waivable);
    assert_false(find("G3")->is_waivable);
    assert_int_equal(guard_exit_code(plan, &report), 2);
    for (unsigned to = 1; to < 3; to++) { /* the others lose it, and we do not */
        world.is_cut[0][to] = world.is_cut[to][0] = true;
    }
    world.leader = -1;
    for (unsigned i = 0; i < 10; i++) {
        plan_world_second();
    }
    judge(VERB_FENCE, &facts);
    says("G1", GUARD_STOP, "split brain");
}

static void death_may_be_asserted_when_nobody_saw_life_lately(void **state)
{
    (void)state;
    struct plan_facts facts = good();
    plan_world_begin("2.15.2", 7);
    world_settings(&world, NS_PER_S, 60 * NS_PER_S);
    for (unsigned i = 0; i < 3; i++) {
        world.is_alive[i] = false;
    }
    world_conn(&world, "rg1", CONN_LOST);
    for (unsigned i = 0; i < 5; i++) {
        plan_world_second();
    }
    judge(VERB_FAILOVER, &facts);
    says("G1", GUARD_STOP, "SUSPECT, and not yet known to be dead");
    says("G2", GUARD_STOP, "of the hold left: rg1 may still recover");
    facts.death_reason = "the provider called";
    judge(VERB_FAILOVER, &facts);
    says("G1", GUARD_GO, "the operator asserts that it is dead: the provider called");
    says("G2", GUARD_GO, "the hold is skipped");
    says("G3", GUARD_STOP, "has only just failed"); /* that is never argued away */
    for (unsigned i = 0; i < 8; i++) {
        plan_world_second();
    }
    judge(VERB_FAILOVER, &facts);
    says("G3", GUARD_GO, "rg1 was seen alive");
}

static void after_a_stand_still_nobody_is_taken_for_dead(void **state)
{
    (void)state;
    struct plan_facts facts = good();
    facts.death_reason = "it was silent when the lid was opened";
    plan_world_begin("2.15.2", 7);
    world_pass(&world, 600 * NS_PER_S); /* all live, and we slept */
    world_tick(&world);
    judge(VERB_FAILOVER, &facts);
    says("G3", GUARD_STOP, "rg1 has been observed for only");
    says("G22", GUARD_STOP, "rg2 last responded 10m");
}

static void a_closed_window_needs_to_be_opened(void **state)
{
    (void)state;
    struct plan_facts facts = good();
    plan_world_begin("2.15.2", 7);
    plan_world_kill(true);
    judge(VERB_FENCE, &facts);
    says("G5", GUARD_STOP,
         "the servers refuse a fence because rg1 shut down cleanly: `farshore plan reopen` reopens "
         "the fence window");
    judge(VERB_REOPEN, &facts);
    says("G5", GUARD_GO, ": the plan reopens the fence window");
}

static void a_window_is_opened_without_any_statsz(void **state)
{
    (void)state;
    struct plan_facts facts = good();
    plan_world_begin("2.15.2", 7);
    plan_world_kill(true);
    for (uint32_t i = 0; i < world.model->server_count; i++) {
        model_set_raw(world.model, &world.model->servers[i].raw_stats, NULL);
    }
    judge(VERB_FAILOVER, &facts);
    says("G5", GUARD_GO, ": the plan reopens the fence window");
    assert_non_null(
        strstr(plan_world_ids(plan), "announce.rg1-n1 announce.rg1-n2 announce.rg1-n3 fence."));
}

static void quorum_that_is_lost_is_rescued_or_stops(void **state)
{
    (void)state;
    struct plan_facts facts = good();
    plan_world_begin("2.15.2", 6);
    plan_world_kill(false);
    world.leader = -1;
    for (unsigned i = 0; i < 10; i++) {
        plan_world_second();
    }
    judge(VERB_FAILOVER, &facts);
    says("G21", GUARD_GO, "the plan begins with a rescue");
    struct guard_report at;
    size_t fence = plan_find_step(plan, "fence.AGENTESE");
    guard_evaluate(world.model, &facts, plan, fence, alloc_heap(), &at);
    assert_int_equal(at.worst, GUARD_STOP);
    guard_report_end(&at);
    judge(VERB_PROMOTE, &facts);
    says("G21", GUARD_STOP, "executed much later");
    assert_false(find("G21")->is_waivable);
}

static void the_lock_s_holder_is_named(void **state)
{
    (void)state;
    struct plan_facts facts = good();
    plan_world_begin("2.15.2", 7);
    plan_world_kill(false);
    facts.lock = (struct plan_lock){.state = LOCK_OTHERS,
                                    .holder = "ana",
                                    .host = "bastion",
                                    .run = "20261123T140211Z-fence-0001",
                                    .age_ns = 2 * NS_PER_S};
    judge(VERB_FAILOVER, &facts);
    says("G6", GUARD_STOP, "ana@bastion holds the lock for run 20261123T140211Z-fence-0001");
    facts.lock = (struct plan_lock){.state = LOCK_OURS, .epoch = 7, .is_changed = true};
    judge(VERB_FAILOVER, &facts);
    says("G6", GUARD_STOP, "another run has taken it");
    facts.lock.state = LOCK_UNASKED;
    judge(VERB_FAILOVER, &facts);
    says("G6", GUARD_WARN, "not queried");
    assert_int_equal(guard_exit_code(plan, &report), 1);
}

static void waivers_are_named_one_by_one(void **state)
{
    (void)state;
    struct plan_facts facts = good();
    struct plan_waiver waivable[4];
    static const struct plan_waiver g4[] = {{"G4"}};
    static const struct plan_waiver g6[] = {{"G4"}, {"G6"}};
    static const struct plan_waiver g99[] = {{"G99"}};
    plan_world_begin("2.15.2", 7);
    plan_world_kill(false);
    facts.waivers = g4;
    facts.waiver_count = 1;
    facts.typed = "failover rg2 2 waive G4";
    judge(VERB_FAILOVER, &facts);
    assert_int_equal(guard_exit_code(plan, &report), 0);
    facts.waivers = g6;
    facts.waiver_count = 2;
    judge(VERB_FAILOVER, &facts);
    says("G10", GUARD_STOP, "G6 cannot be waived");
    facts.waivers = g99;
    facts.waiver_count = 1;
    judge(VERB_FAILOVER, &facts);
    says("G10", GUARD_STOP, "G99 is not a guard");
    facts.waiver_count = 0;
    facts.typed = "failover rg2 2";
    facts.journal.is_recorded = TRI_NO;
    judge(VERB_FAILOVER, &facts);
    says("G15", GUARD_WARN, "the session is not recorded");
    assert_int_equal(guard_exit_code(plan, &report), 1);
    assert_int_equal(guard_waivable(&report, waivable, 4), 1);
    assert_string_equal(waivable[0].id, "G15");
}

static void sentence_hash_and_arm_are_held(void **state)
{
    (void)state;
    struct plan_facts facts = good();
    plan_world_begin("2.15.2", 7);
    plan_world_kill(false);
    facts.typed = "failover rg2 3 waive G13";
    facts.hash = "a";
    facts.expected_hash = "b";
    facts.is_armed = false;
    facts.plan_age_ns = 301 * NS_PER_S;
    judge(VERB_FAILOVER, &facts);
    says("G11", GUARD_STOP,
         "the confirmation phrase must be: failover rg2 2; each waiver in the phrase also needs "
         "--waive");
    says("G12", GUARD_STOP, "no longer matches --hash");
    says("G9", GUARD_STOP, "read-only");
    says("G20", GUARD_STOP, "older than 5 minutes");
    facts.is_dry = true;
    facts.expected_hash = NULL;
    facts.plan_age_ns = 0;
    judge(VERB_FAILOVER, &facts);
    assert_int_equal(guard_exit_code(plan, &report), 0);
}

static void a_run_that_went_the_other_way_is_acknowledged_first(void **state)
{
    (void)state;
    struct plan_facts facts = good();
    plan_world_begin("2.15.2", 7);
    plan_world_kill(false);
    facts.last_run =
        (struct plan_last_run){.run = "R1", .from = "rg2", .to = "rg1", .age_ns = 600 * NS_PER_S};
    judge(VERB_FAILOVER, &facts);
    says("G13", GUARD_WARN, "R1 went in the opposite direction");
    facts.last_run.is_acknowledged = true;
    judge(VERB_FAILOVER, &facts);
    says("G13", GUARD_GO, "R1");
    facts.last_run.is_acknowledged = false;
    facts.last_run.needs_both_regions = true; /* a planned move is no flapping */
    judge(VERB_FAILOVER, &facts);
    says("G13", GUARD_GO, "R1 moved the streams to rg1");
}

/* ---- before a step ---- */

/* A dead region's, as far as its consumers: the step that makes one. */
static size_t begin_failover(struct plan_facts *facts)
{
    plan_world_begin("2.15.2", 7);
    plan_world_kill(false);
    judge(VERB_FAILOVER, facts);
    facts->lock.state = LOCK_OURS;
    return plan_find_step(plan, "consumer.AGENTESE.agents");
}

/* What it would still make on the mirrors stands in the way of the next failover. */
static void a_run_whose_streams_are_home_is_over(void **state)
{
    (void)state;
    struct plan_facts facts = good();
    struct guard_report at;
    size_t consumer = begin_failover(&facts);
    guard_evaluate(world.model, &facts, plan, consumer, alloc_heap(), &at);
    assert_null(guard_first_obstacle(&at));
    guard_report_end(&at);
    for (unsigned i = 0; i < 3; i++) {
        world.is_alive[i] = true;
    }
    world_conn(&world, "rg1", CONN_UP);
    world_seconds(&world, 3);
    plan_world_config("AGENTESE", "rg1-n1", NULL, "agentese.>", PLAN_OWN);
    guard_evaluate(world.model, &facts, plan, consumer, alloc_heap(), &at);
    assert_string_equal(
        guard_first_obstacle(&at)->text,
        "rg1 is back, and AGENTESE accepts writes again: this run is obsolete, give it up");
    guard_report_end(&at);
}

/* Its plan was made before the promotion, and knows of none. */
static void a_run_whose_old_region_returns_meanwhile_is_not_over(void **state)
{
    (void)state;
    struct plan_facts facts = good();
    struct guard_report at;
    size_t consumer = begin_failover(&facts);
    plan_world_config("AGENTESE_MIRROR", "rg2-n1", NULL, "agentese.>",
                      "{\"name\":\"AGENTESE_MIRROR\",\"subjects\":[\"agentese.>\"]}");
    for (unsigned i = 0; i < 3; i++) {
        world.is_alive[i] = true;
    }
    world_conn(&world, "rg1", CONN_UP);
    world_seconds(&world, 3);
    guard_evaluate(world.model, &facts, plan, consumer, alloc_heap(), &at);
    for (uint32_t i = 0; i < at.count; i++) {
        assert_null(strstr(at.rows[i].text, "this run is obsolete"));
    }
    guard_report_end(&at);
}

static void before_a_step_the_moment_counts(void **state)
{
    (void)state;
    struct plan_facts facts = good();
    struct plan_owner owners[2] = {{"APP", "agentese.>", "AGENTESE"}, {"APP", "agentese.>", NULL}};
    struct guard_report at;
    plan_world_begin("2.15.2", 7);
    plan_world_kill(false);
    judge(VERB_FAILOVER, &facts);
    size_t promote = plan_find_step(plan, "promote.AGENTESE");
    facts.lock.state = LOCK_OURS;
    assert_false(guard_needs_owners(plan, promote));
    guard_evaluate(world.model, &facts, plan, promote, alloc_heap(), &at);
    assert_null(guard_first_obstacle(&at)); /* the servers refuse an update that overlaps */
    guard_report_end(&at);
    facts.owners = owners;
    facts.owner_count = 1;
    guard_evaluate(world.model, &facts, plan, promote, alloc_heap(), &at);
    assert_string_equal(guard_first_obstacle(&at)->text,
                        "AGENTESE still has its subjects: fence it, then promote");
    guard_report_end(&at);
    facts.owners = owners + 1;
    guard_evaluate(world.model, &facts, plan, promote, alloc_heap(), &at);
    assert_null(guard_first_obstacle(&at));
    guard_report_end(&at);
    owners[1].stream = "COPY";
    guard_evaluate(world.model, &facts, plan, promote, alloc_heap(), &at);
    assert_string_equal(guard_first_obstacle(&at)->text,
                        "COPY captures agentese.>, as does AGENTESE: subjects must not overlap");
    guard_report_end(&at);
}

/* Servers do not check a restored stream's subjects. */
static void before_a_restore_unknown_owners_are_a_stop(void **state)
{
    (void)state;
    struct plan_facts facts = good();
    struct guard_report at;
    plan_world_begin("2.10.27", 7);
    plan_world_kill(false);
    judge(VERB_FAILOVER, &facts);
    size_t restore = plan_find_step(plan, "restore.AGENTESE");
    facts.lock.state = LOCK_OURS;
    assert_true(guard_needs_owners(plan, restore));
    guard_evaluate(world.model, &facts, plan, restore, alloc_heap(), &at);
    assert_string_equal(guard_first_obstacle(&at)->id, "G5");
    guard_report_end(&at);
}

static void an_old_primary_that_is_back_stops_all_but_its_fence(void **state)
{
    (void)state;
    struct plan_facts facts = good();
    plan_world_begin("2.15.2", 7);
    plan_world_kill(false);
    for (unsigned i = 0; i < 2; i++) {
        plan_world_config(i == 0 ? "AGENTESE_MIRROR" : "EVENTS_MIRROR", "rg2-n1", NULL, "x.>",
                          "{\"name\":\"X\",\"subjects\":[\"x.>\"]}");
    }
    judge(VERB_CONSUMERS, &facts);
    says("G17", GUARD_GO, "rg1 still does not respond");
    for (unsigned i = 0; i < 3; i++) {
        world.is_alive[i] = true;
    }
    world_conn(&world, "rg1", CONN_UP);
    world_seconds(&world, 3);
    judge(VERB_CONSUMERS, &facts);
    says("G17", GUARD_STOP, "has not reported whether AGENTESE is fenced");
    plan_world_config("AGENTESE", "rg1-n1", NULL, "agentese.>", PLAN_OWN);
    plan_world_config("EVENTS", "rg1-n1", NULL, "events.*",
                      "{\"name\":\"EVENTS\",\"subjects\":[\"_FENCED.EVENTS.>\"]}");
    judge(VERB_CONSUMERS, &facts);
    says("G17", GUARD_STOP, "split brain: rg1 is back and AGENTESE accepts writes as well as");
    judge(VERB_UNFENCE, &facts);
    says("G8", GUARD_STOP, "both would accept writes");
    facts.typed = "fence rg1 2";
    judge(VERB_FENCE, &facts);
    says("G1", GUARD_GO, "it can be fenced while it is up");
    assert_null(guard_first_obstacle(&report));
}

static void pass_with_server(bool is_alive, unsigned seconds)
{
    world.is_alive[2] = is_alive;
    for (unsigned i = 0; i < seconds; i++) {
        plan_world_second();
    }
}

static void a_phrase_outlasts_the_return_of_a_silent_server(void **state)
{
    (void)state;
    struct plan_facts facts = good();
    facts.typed = "switchover rg2 2 accept health";
    plan_world_begin("2.15.2", 7);
    pass_with_server(false, 6);
    judge(VERB_SWITCHOVER, &facts);
    says("G26", GUARD_WARN, "2 of 3 servers");
    says("G11", GUARD_GO, "confirmed");
    pass_with_server(true, 3);
    judge(VERB_SWITCHOVER, &facts);
    says("G26", GUARD_WARN, "respond now");
    says("G11", GUARD_GO, "confirmed");
    facts.typed = "switchover rg2 2";
    judge(VERB_SWITCHOVER, &facts);
    says("G26", GUARD_GO, "3 of 3 servers");
    says("G11", GUARD_GO, "confirmed");
}

static void a_slow_server_warns_between_its_silences(void **state)
{
    (void)state;
    struct plan_facts facts = good();
    plan_world_begin("2.15.2", 7);
    for (int i = 0; i < 6; i++) {
        pass_with_server(false, 1);
        world_post(&world, &(struct event){.type = EVT_SERVER,
                                           .u.server = {.server = world_server_name(2),
                                                        .cluster = "rg1",
                                                        .via = "rg1",
                                                        .kind = ASK_STREAMS,
                                                        .rtt_ns = 2 * NS_PER_S,
                                                        .has_jetstream = true}});
    }
    pass_with_server(true, 3);
    judge(VERB_SWITCHOVER, &facts);
    says("G26", GUARD_WARN, "respond now");
}

/* ---- the page ---- */

/* Who moves a region that has just died must read that, and not what is unknown because of it. */
static void a_region_that_died_stands_before_what_it_hides(void **state)
{
    (void)state;
    struct plan_facts facts = good();
    plan_world_begin("2.15.2", 7);
    plan_world_kill(false);
    judge(VERB_SWITCHOVER, &facts);
    assert_int_equal(find("G7")->state, GUARD_STOP);
    assert_string_equal(guard_first_obstacle(&report)->id, "G26");
}

static void the_page_of_guards_is_up_to_date(void **state)
{
    (void)state;
    struct strbuf text;
    char *page = calloc(1, 1 << 16);
    strbuf_init(&text, alloc_heap());
    guard_print_docs(&text);
    bool is_update = getenv("FS_GOLDEN_UPDATE") != NULL;
    FILE *file = fopen(FS_DOCS "/reference/guards.md", is_update ? "w" : "r");
    assert_non_null(file);
    assert_non_null(page);
    if (is_update) {
        assert_int_equal(fwrite(text.text, 1, text.length, file), text.length);
    } else {
        assert_true(fread(page, 1, (1 << 16) - 1, file) > 0);
        assert_string_equal(page, text.text);
    }
    assert_int_equal(fclose(file), 0);
    strbuf_destroy(&text);
    free(page);
}

static void an_old_origin_is_saved_where_there_is_room(void **state)
{
    (void)state;
    static const char heir[] = "{\"name\":\"AGENTESE_MIRROR\",\"subjects\":[\"agentese.>\"]}";
    const struct plan_original told = {"APP", "AGENTESE_MIRROR", heir, NULL};
    struct plan_facts facts = good();
    facts.configs = &told;
    facts.config_count = 1;
    plan_world_begin("2.15.2", 7);
    plan_world_config("AGENTESE_MIRROR", "rg2-n1", NULL, "agentese.>", heir);
    plan_world_config("AGENTESE", "rg1-n1", NULL, "_FENCED.AGENTESE.>", PLAN_FENCED);
    judge(VERB_DEMOTE, &facts);
    says("G24", GUARD_GO, "of disk space needed");
    facts.journal.free_bytes = 1;
    judge(VERB_FAILBACK, &facts);
    says("G24", GUARD_STOP, "of disk space needed");
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(a_dead_region_may_be_failed_over, end),
        cmocka_unit_test_teardown(what_a_mirror_lacks_in_between_is_lost_too, end),
        cmocka_unit_test_teardown(a_region_that_may_live_is_not, end),
        cmocka_unit_test_teardown(death_may_be_asserted_when_nobody_saw_life_lately, end),
        cmocka_unit_test_teardown(after_a_stand_still_nobody_is_taken_for_dead, end),
        cmocka_unit_test_teardown(a_closed_window_needs_to_be_opened, end),
        cmocka_unit_test_teardown(a_window_is_opened_without_any_statsz, end),
        cmocka_unit_test_teardown(quorum_that_is_lost_is_rescued_or_stops, end),
        cmocka_unit_test_teardown(the_lock_s_holder_is_named, end),
        cmocka_unit_test_teardown(waivers_are_named_one_by_one, end),
        cmocka_unit_test_teardown(sentence_hash_and_arm_are_held, end),
        cmocka_unit_test_teardown(a_run_that_went_the_other_way_is_acknowledged_first, end),
        cmocka_unit_test_teardown(a_run_whose_streams_are_home_is_over, end),
        cmocka_unit_test_teardown(a_run_whose_old_region_returns_meanwhile_is_not_over, end),
        cmocka_unit_test_teardown(before_a_step_the_moment_counts, end),
        cmocka_unit_test_teardown(before_a_restore_unknown_owners_are_a_stop, end),
        cmocka_unit_test_teardown(an_old_primary_that_is_back_stops_all_but_its_fence, end),
        cmocka_unit_test_teardown(a_region_that_died_stands_before_what_it_hides, end),
        cmocka_unit_test_teardown(a_phrase_outlasts_the_return_of_a_silent_server, end),
        cmocka_unit_test_teardown(a_slow_server_warns_between_its_silences, end),
        cmocka_unit_test(the_page_of_guards_is_up_to_date),
        cmocka_unit_test_teardown(an_old_origin_is_saved_where_there_is_room, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
