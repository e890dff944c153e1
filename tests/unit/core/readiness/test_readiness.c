/*
 * test_readiness.c - regions, quorum and mirrors three ways: well, bad, and not to be told, which
 * is never GO.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "farshore/core/formats/meta_members.h"
#include "support/core/ready_world.h"

static void a_well_world_is_go_in_every_check(void **state)
{
    (void)state;
    ready_world_begin(7);
    for (size_t i = 0; ready_check_id(i) != NULL; i++) {
        expect(ready_check_id(i), READY_GO);
    }
    assert_int_equal(ready_exit_code(&report), 0);
    assert_int_equal(judge("coverage")->age_ns, 2 * NS_PER_S);
    ready_world_end();
}

static void every_listed_check_has_its_own_id_and_reports_evidence(void **state)
{
    char promotion[256] = "";
    size_t count = 0;

    (void)state;
    ready_world_begin(7);
    for (const char *id; (id = ready_check_id(count)) != NULL; count++) {
        const struct ready_check *check = judge(id);
        assert_ptr_equal(check, &report.checks[count]); /* a repeated id finds another entry */
        assert_true(id[0] != '\0' && id[strspn(id, "abcdefghijklmnopqrstuvwxyz_")] == '\0');
        assert_true(check->title != NULL && check->title[0] != '\0');
        assert_true(check->evidence.length > 0);
        if (check->affects_promotion) {
            strcat(strcat(promotion, " "), id);
        }
    }
    assert_int_equal(count, report.count);
    assert_non_null(strstr(promotion, " versions logins clock limits places"));
    ready_world_end();
}

static void a_priority_entry_without_a_stream_is_a_warning(void **state)
{
    static const char *const entries[] = {"APP/*", "APP/TYPO"};
    (void)state;
    ready_world_begin(7);
    facts.priority = (struct stream_priority){entries, 1};
    expect("priority", READY_GO);
    facts.priority.count = 2;
    expect("priority", READY_WARN);
    assert_string_equal(judge("priority")->evidence.text, "1 of 2 entries match a stream");
    ready_world_end();
}

static void nothing_known_is_never_go(void **state)
{
    (void)state;
    world_begin(&world, 7);
    ready_facts_begin(&facts, alloc_heap());
    for (size_t i = 0; ready_check_id(i) != NULL; i++) {
        expect(ready_check_id(i), READY_UNKNOWN);
        assert_int_equal(judge(ready_check_id(i))->age_ns, -1);
    }
    assert_int_equal(ready_exit_code(&report), 3);
    ready_world_end();
}

static void regions_follow_their_verdicts(void **state)
{
    (void)state;
    ready_world_begin(7);
    for (unsigned i = 0; i < 3; i++) {
        world.is_alive[i] = false;
    }
    world_conn(&world, "rg1", CONN_LOST);
    world_seconds(&world, 6);
    expect_text("regions", READY_WARN, "2 of 3");
    ready_world_end();
}

static void the_quorum_warns_where_a_region_takes_it_along(void **state)
{
    (void)state;
    ready_world_begin(6);
    expect_text("quorum", READY_WARN, "rescue");
    expect_text("quorum", READY_WARN, "arbiter");
    assert_non_null(strstr(judge("quorum")->consequence, "until a failover or a rescue"));
    post_version("rg2-n1", "rg2", "2.12.4");
    assert_null(strstr(judge("quorum")->consequence, "until a failover or a rescue"));
    expect_text("quorum", READY_STOP, "`rescue` needs 2.15");
    ready_world_end();
    ready_world_begin(6);
    struct event unheard = {
        .type = EVT_SERVER,
        .u.server = {
            .server = "rg2-n9", .id = "X", .cluster = "rg2", .via = "rg2", .has_jetstream = true}};
    world_post(&world, &unheard);
    expect_text("quorum", READY_STOP, "unknown whether `rescue` would work");
    ready_world_end();
}

static void a_region_with_a_silent_server_is_not_go(void **state)
{
    (void)state;
    ready_world_begin(7);
    world.is_alive[5] = false;
    world_seconds(&world, 1); /* before its verdict changes */
    struct region_view region;
    view_region(world.model, 1, &region);
    if (region.servers_up < region.servers) {
        expect_text("regions", READY_WARN, "2 of 3 servers respond");
    }
    world_seconds(&world, 5);
    expect_text("regions", READY_WARN, "2 of 3 servers respond");
    ready_world_end();
}

/* The line itself says why it is not GO, and what helps now. */
static void the_quorum_says_whose_loss_takes_it(void **state)
{
    (void)state;
    ready_world_begin(6);
    expect_text("quorum", READY_WARN, "losing rg1, rg2 would break the quorum");
    ready_world_end();
    ready_world_begin(7);
    for (unsigned i = 0; i < 3; i++) {
        world.is_alive[i] = false;
    }
    world_seconds(&world, 25);
    expect_text("quorum", READY_WARN, "losing rg2, rg3 would break the quorum");
    const struct ready_check *check = judge("quorum");
    assert_non_null(strstr(check->remedy.text, "restore the unresponsive peers (3)"));
    assert_null(strstr(check->remedy.text, "arbiter")); /* there is one */
    ready_world_end();
}

static void one_more_server_is_offered_only_to_two_equal_regions(void **state)
{
    (void)state;
    ready_world_begin(6);
    expect_text("quorum", READY_WARN, "to rg2 (`farshore setup --extra-server`)");
    expect_text("quorum", READY_WARN, "losing rg2 or the link then still breaks the quorum");
    world.is_removed[5] = true;
    world_seconds(&world, 8);
    expect_text("quorum", READY_WARN, "losing rg1 would break the quorum");
    assert_null(strstr(judge("quorum")->remedy.text, "or add one JetStream server"));
    ready_world_end();
}

static void a_standby_with_the_majority_is_go(void **state)
{
    (void)state;
    ready_world_begin(6);
    world.is_removed[2] = true;
    world_seconds(&world, 8);
    expect_text("quorum", READY_GO, "the quorum survives losing rg1, but not rg2");
    assert_string_equal(judge("quorum")->remedy.text, "");
    world.is_alive[5] = false;
    world_seconds(&world, 25);
    expect_text("quorum", READY_WARN, "losing rg1, rg2 would break the quorum");
    ready_world_end();
}

static bool offers_two_regions(void)
{
    bool is_offered = false;
    for (uint32_t i = 0; i < report.line_count; i++) {
        is_offered = is_offered || strstr(report.lines[i].text, "accept_two_regions: WHY") != NULL;
    }
    return is_offered;
}

static void two_regions_can_be_accepted_while_all_servers_are_up(void **state)
{
    (void)state;
    ready_world_begin(6);
    for (unsigned i = 0; i < 3; i++) {
        struct event listing = {.type = EVT_STREAMS,
                                .u.streams = {.server = world_server_name(i),
                                              .cluster = "rg1",
                                              .is_complete = true,
                                              .is_leaders_only = true,
                                              .has_consumers = true,
                                              .sole_durables = SOLE_DURABLES_NONE}};
        world_post(&world, &listing);
    }
    expect("quorum", READY_WARN);
    assert_true(offers_two_regions());
    struct event settings = {.type = EVT_SETTINGS,
                             .u.settings = {.interval_ns = NS_PER_S,
                                            .hold_ns = 10 * NS_PER_S,
                                            .accept_two_regions = "no third site"}};
    world_post(&world, &settings);
    expect_text("quorum", READY_GO, "two regions are accepted: no third site");
    world.is_alive[5] = false;
    world_seconds(&world, 25);
    expect_text("quorum", READY_WARN, "applies only while all servers are up");
    assert_false(offers_two_regions());
    ready_world_end();
}

static void a_lost_quorum_stops(void **state)
{
    (void)state;
    ready_world_begin(6);
    for (unsigned i = 0; i < 3; i++) {
        world.is_alive[i] = false;
    }
    world.leader = -1;
    world_seconds(&world, 40);
    const struct ready_check *check = judge("quorum");
    assert_int_equal(check->result, READY_STOP); /* 3 of 6 answer, 4 are needed */
    assert_non_null(strstr(check->evidence.text, "the quorum is lost: 3 of 6 peers up"));
    ready_world_end();
}

static void a_leader_in_the_primary_is_told(void **state)
{
    (void)state;
    ready_world_begin(7);
    world.leader = 0;
    world_seconds(&world, 8);
    expect_text("quorum", READY_GO, "keep the meta leader out of the primary");
    ready_world_end();
}

/* Behind a failover the old region is back: another mirror of its old streams would help nobody. */
static void a_fenced_stream_is_to_be_brought_home(void **state)
{
    (void)state;
    ready_world_begin(7);
    add_stream("OLD", "rg1", "_FENCED.OLD.>", NULL);
    expect_text("coverage", READY_WARN, "fail back, or demote the region");
    ready_world_end();
}

static void a_stream_without_mirror_stops_unless_accepted(void **state)
{
    (void)state;
    ready_world_begin(7);
    add_stream("SCRATCH", "rg1", "scratch.>", NULL);
    expect_text("coverage", READY_STOP, "1,000 messages would be lost");
    accept_loss("APP/OTHER APP/SCRATCH");
    expect_text("coverage", READY_GO, "accepted by objectives.accept_loss");
    accept_loss("APP/SCR*");
    expect("coverage", READY_GO);
    accept_loss("APP/SCRATCHES SYS/* APP/SCRATC");
    expect("coverage", READY_STOP);
    add_stream("SCRATCH_COPY", "rg2", NULL, NULL)->sources = "OTHER SCRATCH";
    expect_text("coverage", READY_WARN, "SCRATCH_COPY sources it");
    expect_text("coverage", READY_WARN, "create the missing mirrors");
    accept_loss("APP/SCRATCH");
    expect("coverage", READY_GO);
    facts.regions[0].listed = 2;
    expect_text("coverage", READY_UNKNOWN, "only 2 of 3 servers of rg1");
    ready_world_end();
}

static void a_mirror_elsewhere_than_in_the_standby_does_not_count(void **state)
{
    (void)state;
    ready_world_begin(7);
    stream("AGENTESE_MIRROR")->region = "rg3";
    expect("coverage", READY_STOP);
    expect("promotion", READY_STOP);
    ready_world_end();
}

/* Only a mirror that hears its origin is GO, in each check that speaks of mirrors. */
static void a_stalled_mirror_stops_and_an_unknown_one_is_unknown(void **state)
{
    (void)state;
    static const char *const ids[] = {"complete", "fresh", "lag"};
    ready_world_begin(7);
    for (unsigned i = 0; i < 6; i++) {
        world_second(&world);
        post_mirror(1014 + i, 1014, (int64_t)(i + 1) * NS_PER_S);
    }
    for (size_t i = 0; i < 3; i++) {
        expect_text(ids[i], READY_STOP, "STALLED");
        expect_text(ids[i], READY_STOP, "STALLED (APP/AGENTESE_MIRROR): ");
    }
    world_seconds(&world, 8);
    for (size_t i = 0; i < 3; i++) {
        expect_text(ids[i], READY_UNKNOWN, "LAST KNOWN");
        expect_text(ids[i], READY_UNKNOWN, "LAST KNOWN (APP/AGENTESE_MIRROR): ");
    }
    ready_world_end();
}

static void a_mirror_asleep_warns_with_what_wakes_it(void **state)
{
    (void)state;
    static const char *const ids[] = {"complete", "fresh", "lag"};
    ready_world_begin(7);
    for (unsigned i = 0; i < 3; i++) {
        world.is_alive[i] = false;
    }
    world_seconds(&world, 8);
    for (unsigned i = 0; i < 3; i++) {
        world.is_alive[i] = true;
    }
    for (unsigned i = 0; i < 6; i++) {
        world_second(&world);
        post_mirror(1020 + i, 1014, (int64_t)(i + 15) * NS_PER_S);
    }
    for (size_t i = 0; i < 3; i++) {
        expect_text(ids[i], READY_WARN, "ASLEEP (APP/AGENTESE_MIRROR): ");
        expect_text(ids[i], READY_WARN, "farshore run nudge");
    }
    ready_world_end();
}

static void many_stalled_mirrors_are_named_by_the_first_ones(void **state)
{
    (void)state;
    static char names[6][16];
    ready_world_begin(7);
    for (unsigned i = 0; i < 6; i++) {
        world_second(&world);
        post_mirror(1014 + i, 1014, (int64_t)(i + 1) * NS_PER_S);
        for (unsigned k = 0; k < 5; k++) {
            snprintf(names[k], sizeof(names[k]), "COPY%u", k);
            struct event event = world_stream("APP", names[k], 3, 1014);
            world_post(&world, &event);
            event = world_mirror("APP", names[k], "AGENTESE", (int64_t)(i + 1) * NS_PER_S);
            world_post(&world, &event);
        }
    }
    expect_text("fresh", READY_STOP,
                "STALLED (APP/AGENTESE_MIRROR, APP/COPY0, APP/COPY1 +3 more): ");
    ready_world_end();
}

/* The survey lists it, the watch has never seen it. */
static void a_mirror_that_nobody_watches_is_unknown(void **state)
{
    (void)state;
    static const char *const ids[] = {"complete", "fresh", "lag"};
    ready_world_begin(7);
    add_stream("OTHER", "rg1", "other.>", NULL);
    add_stream("OTHER_MIRROR", "rg2", NULL, "OTHER");
    for (size_t i = 0; i < 3; i++) {
        expect_text(ids[i], READY_UNKNOWN, "UNKNOWN (APP/OTHER_MIRROR): ");
    }
    ready_world_end();
}

static void lag_over_the_objective_warns(void **state)
{
    (void)state;
    ready_world_begin(7);
    facts.lag_warn_ns = 2 * NS_PER_S;
    for (unsigned i = 0; i < 5; i++) {
        world_second(&world);
        post_mirror(1015 + i, 1014, 100 * WORLD_MS);
    }
    expect_text("lag", READY_WARN, "objectives.lag_warn");
    ready_world_end();
}

static void the_operators_own_thresholds_come_first(void **state)
{
    (void)state;
    ready_world_begin(7);
    stream("AGENTESE_MIRROR")->lag_critical = 5;
    for (unsigned i = 0; i < 5; i++) {
        world_second(&world);
        post_mirror(1020, 1014, 100 * WORLD_MS);
    }
    expect_text("lag", READY_WARN, "lag-critical is 5");
    stream("AGENTESE_MIRROR")->lag_critical = 100;
    facts.lag_warn_ns = 1;
    expect("lag", READY_GO);
    stream("AGENTESE_MIRROR")->seen_critical_ns = 50 * WORLD_MS;
    expect_text("lag", READY_WARN, "seen-critical");
    stream("AGENTESE_MIRROR")->seen_critical_ns = -1;
    stream("AGENTESE_MIRROR")->peer_expect = 5;
    expect_text("lag", READY_WARN, "peer-expect is 5");
    stream("AGENTESE_MIRROR")->peer_expect = 3;
    stream("AGENTESE_MIRROR")->has_bad_monitor = true;
    expect_text("lag", READY_WARN, "has invalid limits");
    ready_world_end();
}

static void an_overlap_of_subjects_stops(void **state)
{
    (void)state;
    ready_world_begin(7);
    add_stream("THIEF", "rg2", "events.> agentese.task.*", NULL);
    expect_text("subjects", READY_STOP, "THIEF");
    stream("THIEF")->account = "OTHER";
    expect("subjects", READY_GO);
    stream("THIEF")->account = "APP";
    stream("THIEF")->subjects = "*.task.x";
    expect("subjects", READY_STOP);
    stream("THIEF")->subjects = "agentesex.>";
    expect("subjects", READY_GO);
    stream("AGENTESE")->has_config = false;
    expect("subjects", READY_UNKNOWN);
    ready_world_end();
}

/* Its parking subject is free, and says nothing of those that the mirror would take. */
static void a_fenced_origin_leaves_the_subjects_unknown(void **state)
{
    (void)state;
    ready_world_begin(7);
    stream("AGENTESE")->subjects = "_FENCED.AGENTESE.>";
    expect_text("subjects", READY_UNKNOWN, "its origin AGENTESE is fenced");
    expect_text("subjects", READY_UNKNOWN, "unfence the fenced origins");
    stream("AGENTESE")->subjects = "agentese.> _FENCED.AGENTESE.>"; /* it accepts writes */
    expect("subjects", READY_GO);
    add_stream("THIEF", "rg2", "agentese.task.*", NULL);
    expect_text("subjects", READY_STOP, "THIEF");
    ready_world_end();
}

/* "0 of 2" says that none is; what is not known says so. */
static void what_is_unknown_is_not_counted_as_none(void **state)
{
    (void)state;
    ready_world_begin(7);
    world_seconds(&world, 8); /* the mirror's samples stop */
    expect_text("fresh", READY_UNKNOWN,
                "unknown whether mirrors are in contact with their origins");
    expect_text("lag", READY_UNKNOWN, "unknown whether mirrors are within their limits");
    expect_text("complete", READY_UNKNOWN, "unknown whether mirrors have every message");
    stream("AGENTESE")->has_config = false;
    expect_text("subjects", READY_UNKNOWN, "unknown whether mirrors could take over");
    stream("AGENTESE")->retention = NULL;
    expect_text("retention", READY_UNKNOWN, "unknown for 1 of 1");
    facts.logins[0].state = READY_LOGIN_SILENT;
    expect_text("logins", READY_UNKNOWN, "1 of 2 logins work, unknown for 1");
    facts.logins[1].state = READY_LOGIN_SILENT;
    expect_text("logins", READY_UNKNOWN, "unknown whether 2 logins work");
    facts.servers[3].has_store = false;
    expect_text("limits", READY_UNKNOWN, "unknown for 1 of 4");
    facts.places[0].free_bytes = -1;
    expect_text("places", READY_UNKNOWN, "unknown whether directories");
    ready_world_end();
}

static void regions_that_nobody_heard_have_no_count_of_servers(void **state)
{
    (void)state;
    world_begin(&world, 7);
    ready_facts_begin(&facts, alloc_heap());
    const struct ready_check *check = judge("regions");
    assert_null(strstr(check->evidence.text, "0 of"));
    for (uint32_t i = 0; i < check->item_count; i++) {
        assert_null(strstr(check->items[i].text, "0 of 0"));
    }
    ready_world_end();
}

/* Whoever is not GO says what to do. */
static void assert_all_have_remedies(void)
{
    (void)judge("regions");
    for (size_t i = 0; i < report.count; i++) {
        if (report.checks[i].result != READY_GO && report.checks[i].remedy.length == 0) {
            fail_msg("%s: no remedy: %s", report.checks[i].id, report.checks[i].evidence.text);
        }
    }
}

static void every_check_that_is_not_go_has_a_remedy(void **state)
{
    (void)state;
    world_begin(&world, 7);
    ready_facts_begin(&facts, alloc_heap());
    assert_all_have_remedies();
    ready_world_end();
    ready_world_begin(7);
    facts.regions[0].listed = 1;
    facts.regions[1].listed = 1;
    assert_all_have_remedies();
    facts.regions[0].listed = 3;
    facts.regions[1].listed = 3;
    remove_stream("AGENTESE");
    assert_all_have_remedies();
    remove_stream("AGENTESE_MIRROR");
    assert_all_have_remedies();
    facts.servers[3].has_store = false;
    facts.places[0].free_bytes = -1;
    stream("KV_FARSHORE_STATE")->region = "rg1";
    stream("KV_FARSHORE_LOCK")->leader = NULL;
    facts.has_lost = true;
    assert_all_have_remedies();
    world_seconds(&world, 40);
    assert_all_have_remedies();
    ready_world_end();
}

/* A server that did not report its time, and one of a region that could hold an overlap, are not passed over.
 */
static void who_did_not_answer_the_survey_is_not_passed_over(void **state)
{
    (void)state;
    ready_world_begin(7);
    facts.servers[0].has_clock = false;
    expect_text("clock", READY_UNKNOWN, "did not report its time");
    struct ready_region *third = ready_add_region(&facts);
    third->name = "rg3";
    third->servers = 0;
    expect_text("subjects", READY_UNKNOWN, "rg3");
    ready_world_end();
}

static void without_a_mirror_nothing_is_said_of_mirrors(void **state)
{
    (void)state;
    static const char *const ids[] = {"complete", "subjects", "retention"};
    ready_world_begin(7);
    remove_stream("AGENTESE_MIRROR");
    for (size_t i = 0; i < 3; i++) {
        expect_text(ids[i], READY_UNKNOWN, "no mirror in rg2");
    }
    ready_world_end();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_well_world_is_go_in_every_check),
        cmocka_unit_test(every_listed_check_has_its_own_id_and_reports_evidence),
        cmocka_unit_test(a_priority_entry_without_a_stream_is_a_warning),
        cmocka_unit_test(nothing_known_is_never_go),
        cmocka_unit_test(regions_follow_their_verdicts),
        cmocka_unit_test(the_quorum_warns_where_a_region_takes_it_along),
        cmocka_unit_test(a_region_with_a_silent_server_is_not_go),
        cmocka_unit_test(the_quorum_says_whose_loss_takes_it),
        cmocka_unit_test(one_more_server_is_offered_only_to_two_equal_regions),
        cmocka_unit_test(a_standby_with_the_majority_is_go),
        cmocka_unit_test(two_regions_can_be_accepted_while_all_servers_are_up),
        cmocka_unit_test(a_lost_quorum_stops),
        cmocka_unit_test(a_leader_in_the_primary_is_told),
        cmocka_unit_test(a_fenced_stream_is_to_be_brought_home),
        cmocka_unit_test(a_stream_without_mirror_stops_unless_accepted),
        cmocka_unit_test(a_mirror_elsewhere_than_in_the_standby_does_not_count),
        cmocka_unit_test(a_stalled_mirror_stops_and_an_unknown_one_is_unknown),
        cmocka_unit_test(a_mirror_asleep_warns_with_what_wakes_it),
        cmocka_unit_test(many_stalled_mirrors_are_named_by_the_first_ones),
        cmocka_unit_test(a_mirror_that_nobody_watches_is_unknown),
        cmocka_unit_test(lag_over_the_objective_warns),
        cmocka_unit_test(the_operators_own_thresholds_come_first),
        cmocka_unit_test(an_overlap_of_subjects_stops),
        cmocka_unit_test(a_fenced_origin_leaves_the_subjects_unknown),
        cmocka_unit_test(what_is_unknown_is_not_counted_as_none),
        cmocka_unit_test(regions_that_nobody_heard_have_no_count_of_servers),
        cmocka_unit_test(every_check_that_is_not_go_has_a_remedy),
        cmocka_unit_test(who_did_not_answer_the_survey_is_not_passed_over),
        cmocka_unit_test(without_a_mirror_nothing_is_said_of_mirrors),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
