/*
 * test_plan_relocate.c - switchover, failback and demote of streams that the servers move.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "core/model/model_impl.h"
#include "farshore/core/guards/guard.h"
#include "farshore/core/plan/plan_outcome.h"
#include "farshore/core/plan/plan_pending.h"
#include "farshore/core/plan/plan_permissions.h"
#include "farshore/core/plan/relocate.h"
#include "support/core/plan_world.h"
#include "support/core/stores.h"

#define RG1 0 /* a server of each region */
#define RG2 3
#define IN_RG1 "\"placement\":{\"cluster\":\"rg1\",\"tags\":[\"ssd\"]}"
#define IN_RG2 "\"placement\":{\"cluster\":\"rg2\",\"tags\":[\"big\"]}"
#define HOME_RG1                                                                                   \
    "\"metadata\":{\"farshore.home\":\"{\\\"cluster\\\":\\\"rg1\\\",\\\"tags\\\":[\\\"ssd\\\"]}"   \
    "\"}"
#define HOME_RG2 "\"metadata\":{\"farshore.home\":\"{\\\"cluster\\\":\\\"rg2\\\"}\"}"
#define JOBS(more) "{\"name\":\"JOBS\",\"subjects\":[\"jobs.>\"]," more "}"
#define QUEUE JOBS("\"retention\":\"workqueue\"," IN_RG1)
#define COPY(more) "{\"name\":\"COPY\",\"mirror\":{\"name\":\"JOBS\"}," more "}"
#define FOLLOWING "{\"max_bytes\":1000,\"sources\":[{\"name\":\"JOBS\"}]}"
#define HELD "{\"max_bytes\":-1,\"subjects\":[\"_HELD.FARSHORE_TAIL_JOBS.7\"]}"
#define FOLLOWS                                                                                    \
    "follow.KV_FARSHORE_STATE follow.FARSHORE_JOURNAL follow.KV_FARSHORE_LOCK await-mirrors"

static struct plan *plan;

static void put_stream(const char *name, unsigned server, const char *origin, const char *raw)
{
    struct event event = world_stream("APP", name, server, 10);
    world_post(&world, &event);
    if (origin != NULL) {
        event = world_mirror("APP", name, origin, WORLD_MS);
        event.u.mirror.server = world_server_name(server);
        event.u.mirror.cluster = world_region_name(server);
        world_post(&world, &event);
    }
    plan_world_config(name, world_server_name(server), origin, NULL, raw);
}

static void put_pair(unsigned origin_server, const char *origin, unsigned mirror_server,
                     const char *mirror)
{
    put_stream("COPY", mirror_server, "JOBS", mirror);
    put_stream("JOBS", origin_server, NULL, origin);
}

static void make_from(const struct plan_request *request, const struct plan_facts *facts)
{
    plan_destroy(plan);
    plan = plan_make(world.model, facts, request, alloc_heap());
    assert_false(plan->has_failed);
}

static void make(enum plan_verb verb, bool keeps_names, const char *to)
{
    make_from(&(struct plan_request){.verb = verb, .keeps_names = keeps_names, .to = to},
              &plan_world_told);
}

static const char *body_of(const char *id)
{
    return plan_world_step(plan, id)->body;
}

static int begin(void **state)
{
    (void)state;
    world_begin(&world, 7);
    world_seconds(&world, 5);
    return 0;
}

static int end(void **state)
{
    plan_destroy(plan);
    plan = NULL;
    return plan_world_end(state);
}

/* From 2.15 on, a queue that has a mirror does not move. */
static void use_older_servers(void)
{
    world.version = "2.14.3";
    world_round(&world);
}

static void a_switchover_swaps_the_placements_origin_first(void **state)
{
    (void)state;
    put_pair(RG1, JOBS(IN_RG1), RG2, COPY(IN_RG2));
    put_stream("FARSHORE_TAIL_JOBS", RG1, NULL, FOLLOWING);
    make(VERB_SWITCHOVER, true, NULL);
    assert_string_equal(
        plan_world_ids(plan),
        "listen mark.JOBS move-copy.JOBS move.JOBS wake-clients.JOBS renew-tail.JOBS "
        "move-mirror.JOBS end-copy.JOBS unmark.JOBS verify.JOBS " FOLLOWS);
    assert_string_equal(body_of("mark.JOBS"), "{" HOME_RG1 "}");
    assert_string_equal(body_of("move.JOBS"), "{" IN_RG2 "}");
    assert_string_equal(body_of("move-mirror.JOBS"), "{" IN_RG1 "}");
    assert_string_equal(plan_world_step(plan, "move-mirror.JOBS")->stream, "COPY");
    assert_non_null(strstr(body_of("renew-tail.JOBS"), "\"max_bytes\":1000,"));
    assert_non_null(strstr(body_of("renew-tail.JOBS"), IN_RG2));
    for (uint32_t i = 0; i < plan->step_count; i++) {
        const struct plan_step *step = &plan->steps[i];
        assert_int_equal(step->undo == NULL, step_kind_has(step->kind, STEP_IRREVERSIBLE));
    }
}

static void an_interest_stream_moves_under_the_retention_limits(void **state)
{
    (void)state;
    use_older_servers();
    put_pair(RG1, JOBS("\"retention\":\"interest\"," IN_RG1), RG2, COPY(IN_RG2));
    make(VERB_SWITCHOVER, true, NULL);
    assert_non_null(
        strstr(plan_world_ids(plan),
               "delete-mirror.JOBS move.JOBS wake-clients.JOBS release.JOBS mirror.JOBS"));
    assert_string_equal(body_of("move.JOBS"), "{" IN_RG2 ",\"retention\":\"limits\"}");
}

static const char *declared_of(const char *id)
{
    return plan_step_value(plan_world_step(plan, id), RELOCATE_DECLARED);
}

#define UNPLACED JOBS("\"num_replicas\":1")
#define SSD "{\"tags\":[\"ssd\"]}"
#define HOME_WITH(declared)                                                                        \
    "\"metadata\":{\"farshore.home\":\"{\\\"cluster\\\":\\\"rg1\\\",\\\"declared\\\":" declared    \
    "}\"}"
#define BIG_NOTE                                                                                   \
    "\"farshore.placements\":\"{\\\"mirror\\\":{\\\"cluster\\\":\\\"rg2\\\",\\\"tags\\\":"         \
    "[\\\"big\\\"]}}\""

static void an_origin_without_a_placement_gets_none_and_the_mirror_keeps_its_tags(void **state)
{
    (void)state;
    put_pair(RG1, UNPLACED, RG2, COPY(IN_RG2));
    make(VERB_SWITCHOVER, true, NULL);
    assert_string_equal(declared_of("move.JOBS"), "{}");
    assert_null(declared_of("move-mirror.JOBS"));
    assert_string_equal(body_of("mark.JOBS"), "{" HOME_WITH("{}") "}");
    assert_string_equal(body_of("unmark.JOBS"),
                        "{\"metadata\":{\"farshore.home\":null," BIG_NOTE "}}");
}

static void the_mirror_returns_to_its_noted_placement(void **state)
{
    (void)state;
    put_pair(RG2, UNPLACED, RG1,
             COPY("\"placement\":{\"cluster\":\"rg1\"},\"metadata\":{" BIG_NOTE "}"));
    make(VERB_SWITCHOVER, true, "rg1");
    assert_string_equal(body_of("move-mirror.JOBS"), "{" IN_RG2 "}");
    assert_string_equal(body_of("unmark.JOBS"), "{\"metadata\":{\"farshore.home\":null}}");
}

static void a_failback_restores_the_declared_placement(void **state)
{
    (void)state;
    put_pair(RG2, JOBS(IN_RG2), RG2, COPY(IN_RG2 "," HOME_WITH("{\\\"tags\\\":[\\\"ssd\\\"]}")));
    make(VERB_FAILBACK, false, NULL);
    assert_string_equal(body_of("move.JOBS"), "{\"placement\":{\"cluster\":\"rg1\"}}");
    assert_string_equal(declared_of("move.JOBS"), SSD);
    /* The note of an earlier release names the cluster either way. */
    put_pair(RG2, JOBS(IN_RG2), RG2, COPY(IN_RG2 "," HOME_RG1));
    make(VERB_FAILBACK, false, NULL);
    assert_null(declared_of("move.JOBS"));
    put_pair(RG2, UNPLACED, RG2, COPY(IN_RG2 "," HOME_RG1));
    make(VERB_FAILBACK, false, NULL);
    assert_string_equal(declared_of("move.JOBS"), "{}");
}

static void a_replicated_mirror_is_reconnected_after_its_origin_has_moved(void **state)
{
    (void)state;
    put_pair(RG2, JOBS(IN_RG2), RG2, COPY(IN_RG2 ",\"num_replicas\":3," HOME_RG1));
    make(VERB_FAILBACK, false, NULL);
    assert_non_null(
        strstr(plan_world_ids(plan), "move.JOBS wake-clients.JOBS nudge.JOBS move-mirror.JOBS"));
    assert_string_equal(plan_world_step(plan, "nudge.JOBS")->subject,
                        "$JS.API.STREAM.LEADER.STEPDOWN.COPY");
    make(VERB_DEMOTE, false, NULL);
    assert_int_equal(plan_find_step(plan, "nudge.JOBS"), SIZE_MAX);
}

static void a_held_tail_mirror_is_reconciled_first_and_renewed_last(void **state)
{
    (void)state;
    put_pair(RG2, JOBS(IN_RG2), RG2, COPY(IN_RG2 "," HOME_RG1));
    put_stream("FARSHORE_TAIL_JOBS", RG1, NULL, HELD);
    make(VERB_DEMOTE, false, NULL);
    assert_string_equal(plan_world_ids(plan),
                        "copy.JOBS move.JOBS wake-clients.JOBS move-mirror.JOBS "
                        "renew-tail.JOBS unmark.JOBS " FOLLOWS);
    assert_string_equal(plan->steps[0].stream, plan_world_step(plan, "renew-tail.JOBS")->stream);
    assert_non_null(strstr(body_of("renew-tail.JOBS"), IN_RG2));
    make(VERB_RECONCILE, false, NULL);
    assert_string_equal(plan_world_ids(plan), "copy.JOBS");
}

static void a_failover_after_a_cancelled_move_keeps_the_recorded_placement(void **state)
{
    (void)state;
    put_pair(RG1, "{\"subjects\":[\"jobs.>\"]," IN_RG2 "}", RG2, COPY(IN_RG2 "," HOME_RG1));
    make(VERB_FAILOVER, true, NULL);
    assert_non_null(strstr(body_of("mirror.COPY"), HOME_RG1));
}

static void a_switchover_leaves_out_a_deleted_stream_without_a_waiver(void **state)
{
    (void)state;
    struct guard_report report;
    put_pair(RG1, QUEUE, RG2, COPY(IN_RG2));
    put_stream("KV_COPY", RG2, "KV_A", "{\"mirror\":{\"name\":\"KV_A\"}}");
    put_stream("KV_A", RG1, NULL, "{\"subjects\":[\"$KV.A.>\"]}");
    world.model->streams[model_find_stream(world.model, "APP", "JOBS")].gone_mono_ns = 1;
    make(VERB_SWITCHOVER, true, NULL);
    assert_non_null(strstr(plan_world_ids(plan), "move.KV_A"));
    assert_null(strstr(plan_world_ids(plan), "JOBS"));
    assert_non_null(strstr(plan_world_ids(plan), FOLLOWS));
    guard_evaluate(world.model, &plan_world_told, plan, GUARD_ALL, alloc_heap(), &report);
    bool is_noted = false;
    for (uint32_t i = 0; i < report.count; i++) {
        const struct guard_finding *row = &report.rows[i];
        if (row->state != GUARD_GO && strstr("G6 G9 G11 G15", row->id) == NULL) {
            fail_msg("%s: %s", row->id, row->text);
        }
        is_noted = is_noted || strstr(row->text, "JOBS is left out: it was deleted") != NULL;
    }
    assert_true(is_noted);
    guard_report_end(&report);
}

static void no_guard_about_fences_or_retention_stops_a_work_queue_or_bucket(void **state)
{
    (void)state;
    struct guard_report report;
    put_pair(RG1, QUEUE, RG2,
             "{\"name\":\"COPY\",\"subjects\":[\"_COPY.COPY\"],\"metadata\":{\"farshore.copy_of\":"
             "\"JOBS\"}," IN_RG2 "}");
    put_stream("KV_COPY", RG2, "KV_A", "{\"mirror\":{\"name\":\"KV_A\"}}");
    put_stream("KV_A", RG1, NULL, "{\"subjects\":[\"$KV.A.>\"]}");
    make(VERB_SWITCHOVER, true, NULL);
    guard_evaluate(world.model, &plan_world_told, plan, GUARD_ALL, alloc_heap(), &report);
    for (uint32_t i = 0; i < report.count; i++) {
        const struct guard_finding *row = &report.rows[i];
        if (row->state != GUARD_GO &&
            strstr("G6 G9 G11 G15", row->id) == NULL) { /* the operator's */
            fail_msg("%s: %s", row->id, row->text);
        }
    }
    guard_report_end(&report);
}

static void a_work_queue_moves_without_its_mirrors(void **state)
{
    (void)state;
    use_older_servers();
    struct guard_report report;
    put_pair(RG1, QUEUE, RG2, COPY(IN_RG2));
    put_stream("FARSHORE_TAIL_JOBS", RG1, NULL, FOLLOWING);
    make(VERB_SWITCHOVER, true, NULL);
    assert_string_equal(
        plan_world_ids(plan),
        "listen move-copy.JOBS move-copy-to.JOBS delete-tail.JOBS delete-mirror.JOBS "
        "move.JOBS wake-clients.JOBS mirror.JOBS move-mirror.JOBS "
        "renew-tail.JOBS end-copy.JOBS end-copy-to.JOBS unmark.JOBS verify.JOBS " FOLLOWS);
    assert_string_equal(body_of("mirror.JOBS"), COPY(IN_RG1));
    const struct plan_facts facts = {.waivers = &(struct plan_waiver){"G37:JOBS"},
                                     .waiver_count = 1};
    guard_evaluate(world.model, &facts, plan, GUARD_ALL, alloc_heap(), &report);
    size_t detached = 0;
    for (uint32_t i = 0; i < report.count; i++) {
        detached += strcmp(report.rows[i].id, "G37:JOBS") == 0 ? 1 : 0;
        assert_true(strcmp(report.rows[i].id, "G10") != 0 || report.rows[i].state == GUARD_GO);
    }
    assert_int_equal(detached, 1);
    guard_report_end(&report);
    put_stream("OTHER", RG1, "JOBS", "{}");
    make(VERB_SWITCHOVER, true, NULL);
    assert_non_null(strstr(plan->streams[0].lack, "delete OTHER first"));
}

static void a_queue_that_could_have_a_copy_does_not_move_with_a_mirror(void **)
{
    put_pair(RG1, QUEUE, RG2, COPY(IN_RG2));
    make(VERB_SWITCHOVER, true, NULL);
    assert_non_null(strstr(plan->streams[0].lack, "`farshore setup --mirrors --adopt APP/COPY`"));
    assert_null(strstr(plan_world_ids(plan), "JOBS"));
}

static size_t count_warnings_on_one_replica(const char *version, const char *cause)
{
    struct guard_report report;
    size_t found = 0;
    world.version = version;
    world_round(&world);
    put_pair(RG1, JOBS("\"num_replicas\":1," IN_RG1), RG2, COPY(IN_RG2));
    make(VERB_SWITCHOVER, true, NULL);
    guard_evaluate(world.model, &plan_world_told, plan, GUARD_ALL, alloc_heap(), &report);
    for (uint32_t i = 0; i < report.count; i++) {
        found += strcmp(report.rows[i].id, "G37:JOBS") == 0 && report.rows[i].state == GUARD_WARN &&
                 strstr(report.rows[i].text, cause) != NULL;
    }
    guard_report_end(&report);
    return found;
}

#define INTEREST(limit)                                                                            \
    JOBS("\"retention\":\"interest\",\"num_replicas\":3,\"max_consumers\":" #limit "," IN_RG1)

/* JOBS has two consumers. account: its reply to $JS.API.INFO. */
static size_t count_warnings_on_anchors(const char *version, const char *config,
                                        const char *account)
{
    struct guard_report report;
    struct plan_facts facts = plan_world_told;
    size_t found = 0;
    facts.room.usages = &(struct plan_usage){"APP", account};
    facts.room.usage_count = account != NULL ? 1 : 0;
    world.version = version;
    world_round(&world);
    put_pair(RG1, config, RG2, COPY(IN_RG2));
    world.model->streams[model_find_stream(world.model, "APP", "JOBS")].consumers = 2;
    make(VERB_SWITCHOVER, true, NULL);
    guard_evaluate(world.model, &facts, plan, GUARD_ALL, alloc_heap(), &report);
    for (uint32_t i = 0; i < report.count; i++) {
        const struct guard_finding *row = &report.rows[i];
        found += strcmp(row->id, "G37:JOBS") == 0 && row->state == GUARD_WARN &&
                 strstr(row->text, "12 temporary consumers") != NULL &&
                 strstr(row->remedy, "--waive G37:STREAM.") != NULL;
    }
    guard_report_end(&report);
    return found;
}

static void before_2_15_an_interest_stream_needs_room_for_its_anchors(void **state)
{
    (void)state;
    const char *tight = "{\"limits\":{\"max_consumers\":13}}";
    const char *tiers = "{\"tiers\":{\"R1\":{\"limits\":{\"max_consumers\":99}},"
                        "\"R3\":{\"limits\":{\"max_consumers\":13}}}}";
    assert_int_equal(count_warnings_on_anchors("2.12.15", INTEREST(13), NULL), 1);
    assert_int_equal(count_warnings_on_anchors("2.12.15", INTEREST(14), NULL), 0);
    assert_int_equal(count_warnings_on_anchors("2.12.15", INTEREST(-1), NULL), 0);
    assert_int_equal(count_warnings_on_anchors("2.12.15", INTEREST(-1), tight), 1);
    assert_int_equal(count_warnings_on_anchors("2.12.15", INTEREST(99), tiers), 1);
    assert_int_equal(count_warnings_on_anchors("2.12.15", QUEUE, tight), 0);
    assert_int_equal(count_warnings_on_anchors("2.15.3", INTEREST(13), tight), 0);
    world.model->servers[0].max_consumers = 13; /* only a default */
    assert_int_equal(count_warnings_on_anchors("2.14.10", INTEREST(-1), NULL), 1);
    assert_int_equal(count_warnings_on_anchors("2.14.10", INTEREST(14), NULL), 0);
}

static size_t count_notes_on_false_acks(const char *version)
{
    struct guard_report report;
    size_t found = 0;
    world.version = version;
    world_round(&world);
    put_pair(RG1, JOBS("\"num_replicas\":3," IN_RG1), RG2, COPY(IN_RG2));
    make(VERB_SWITCHOVER, true, NULL);
    guard_evaluate(world.model, &plan_world_told, plan, GUARD_ALL, alloc_heap(), &report);
    for (uint32_t i = 0; i < report.count; i++) {
        found += report.rows[i].is_note && strstr(report.rows[i].text, "sequence 0") != NULL &&
                 strcmp(report.rows[i].reason.kind, "false-acks") == 0;
    }
    guard_report_end(&report);
    return found;
}

static void a_move_on_2_10_notes_that_an_ack_can_be_false(void **state)
{
    (void)state;
    assert_int_equal(count_notes_on_false_acks("2.10.27"), 1);
    assert_int_equal(count_notes_on_false_acks("2.10.12"), 0);
    assert_int_equal(count_notes_on_false_acks("2.11.0"), 0);
}

static void before_2_15_the_move_of_one_replica_needs_a_waiver(void **state)
{
    (void)state;
    assert_int_equal(count_warnings_on_one_replica("2.11.17", "even while no client uses it"), 1);
    assert_int_equal(count_warnings_on_one_replica("2.12.15", "if a client writes to it"), 1);
    assert_int_equal(count_warnings_on_one_replica("2.10.27", ""), 1);
    assert_int_equal(count_warnings_on_one_replica("2.12.15", ""), 1);
    assert_int_equal(count_warnings_on_one_replica("2.15.3", ""), 0);
}

static void a_new_plan_finishes_a_half_moved_pair(void **state)
{
    (void)state;
    put_pair(RG1, JOBS(IN_RG1), RG1, COPY(IN_RG1 "," HOME_RG2));
    make(VERB_SWITCHOVER, true, NULL);
    assert_string_equal(plan->to, "rg1");
    assert_string_equal(
        plan_world_ids(plan),
        "listen move.JOBS wake-clients.JOBS move-mirror.JOBS unmark.JOBS verify.JOBS " FOLLOWS);
    assert_string_equal(body_of("move-mirror.JOBS"), "{\"placement\":{\"cluster\":\"rg2\"}}");
    make(VERB_SWITCHOVER, true, "rg2"); /* or takes it back */
    assert_string_equal(body_of("move.JOBS"), "{\"placement\":{\"cluster\":\"rg2\"}}");
    assert_int_equal(plan_find_step(plan, "mark.JOBS"), SIZE_MAX);
}

static void an_origin_that_is_on_its_way_keeps_its_recorded_placement(void **state)
{
    (void)state;
    put_pair(RG1, JOBS(IN_RG2), RG2, COPY(IN_RG2 "," HOME_RG1));
    make(VERB_SWITCHOVER, true, NULL);
    assert_int_equal(plan_find_step(plan, "mark.JOBS"), SIZE_MAX);
    assert_string_equal(body_of("move-mirror.JOBS"), "{" IN_RG1 "}");
}

static void expect_lack(const char *part)
{
    make(VERB_SWITCHOVER, true, NULL);
    assert_int_equal(plan->step_count, 0);
    assert_non_null(strstr(plan->streams[0].lack, part));
}

static void a_switchover_says_why_it_cannot_move_a_stream(void **state)
{
    (void)state;
    put_pair(RG1, JOBS(IN_RG2), RG2, COPY(IN_RG2));
    expect_lack("wait until that move has ended");
    put_pair(RG1, JOBS(IN_RG1), RG2, COPY(IN_RG2));
    put_stream("FARSHORE_TAIL_JOBS", RG1, NULL, HELD);
    expect_lack("`farshore plan reconcile`");
    world.version = "2.9.10";
    world_round(&world);
    expect_lack("2.10 or later");
}

static void failback_moves_the_origin_home_and_demote_the_mirror(void **state)
{
    (void)state;
    put_pair(RG2, JOBS(IN_RG2), RG2, COPY(IN_RG2 "," HOME_RG1));
    make(VERB_FAILBACK, false, NULL);
    assert_string_equal(
        plan_world_ids(plan),
        "listen move.JOBS wake-clients.JOBS move-mirror.JOBS unmark.JOBS verify.JOBS " FOLLOWS);
    assert_string_equal(body_of("move.JOBS"), "{" IN_RG1 "}");
    assert_string_equal(body_of("move-mirror.JOBS"), "{" IN_RG2 "}");
    make(VERB_DEMOTE, false, NULL);
    assert_string_equal(body_of("move.JOBS"), "{" IN_RG2 "}");
    assert_string_equal(body_of("move-mirror.JOBS"), "{" IN_RG1 "}");
    make(VERB_RECONCILE, false, NULL);
    assert_non_null(strstr(plan->lack, "nothing to reconcile"));
}

static void without_the_metadata_home_is_the_cluster(void **state)
{
    (void)state;
    put_pair(RG2, JOBS(IN_RG2), RG2, COPY(IN_RG2 ",\"metadata\":{\"farshore.home\":\"{\"}"));
    make(VERB_FAILBACK, false, NULL);
    assert_string_equal(body_of("move.JOBS"), "{\"placement\":{\"cluster\":\"rg1\"}}");
}

static void the_metadata_gives_the_direction(void **state)
{
    (void)state;
    put_pair(RG1, JOBS(IN_RG1), RG1, COPY(IN_RG1));
    make(VERB_FAILBACK, false, NULL); /* a local mirror in the primary is no failover */
    assert_non_null(plan->lack);
    put_pair(RG1, JOBS(IN_RG1), RG1, COPY(IN_RG1 "," HOME_RG2));
    make(VERB_FAILBACK, false, NULL);
    assert_string_equal(plan->from, "rg2");
    assert_string_equal(plan_world_step(plan, "move.JOBS")->expect, "rg2");
}

static void a_failback_also_brings_home_streams_that_were_promoted(void **state)
{
    (void)state;
    static const char heir[] = "{\"name\":\"AGENTESE_MIRROR\",\"subjects\":[\"agentese.>\"]}";
    const struct plan_original config = {"APP", "AGENTESE_MIRROR", heir, NULL};
    struct plan_facts facts = plan_world_told;
    facts.configs = &config;
    facts.config_count = 1;
    world_end(&world);
    plan_world_begin("2.15.2", 7);
    plan_world_config("AGENTESE_MIRROR", "rg2-n1", NULL, "agentese.>", heir);
    plan_world_config("AGENTESE", "rg1-n1", NULL, "_FENCED.AGENTESE.>", PLAN_FENCED);
    put_pair(RG2, JOBS(IN_RG2), RG2, COPY(IN_RG2 "," HOME_RG1));
    plan = plan_world_make(VERB_FAILBACK, &facts);
    assert_int_equal(plan->stream_count, 2);
    assert_int_not_equal(plan_find_step(plan, "remove.AGENTESE"), SIZE_MAX);
    assert_int_not_equal(plan_find_step(plan, "move.JOBS"), SIZE_MAX);
    assert_int_equal(plan_find_step(plan, "remove.JOBS"), SIZE_MAX);
    assert_int_equal(plan_find_step(plan, "move.AGENTESE"), SIZE_MAX);
}

static void a_run_resumes_after_its_last_pair_has_moved(void **state)
{
    (void)state;
    put_pair(RG1, JOBS(IN_RG1), RG2, COPY(IN_RG2));
    make(VERB_SWITCHOVER, true, "rg2");
    struct plan *interrupted = plan;
    plan = NULL;
    put_pair(RG2, JOBS(IN_RG2), RG1, COPY(IN_RG1));
    make(VERB_SWITCHOVER, true, "rg2");
    assert_non_null(plan->lack);
    plan_take_up(plan, interrupted->steps, interrupted->step_count);
    assert_null(plan->lack);
    plan_destroy(interrupted);
}

static void only_the_planned_member_of_a_config_changes(void **state)
{
    (void)state;
    static const char config[] = "{\"x\":1e3,\"metadata\":{\"farshore.readers\":\"a\"}}";
    static const char set[] = "{\"metadata\":{\"farshore.home\":\"{}\"}}";
    static const char unset[] = "{\"metadata\":{\"farshore.home\":null}}";
    static const char place[] = "{" IN_RG1 "}";
    struct strbuf with, without, placed;
    strbuf_init(&with, alloc_heap());
    strbuf_init(&without, alloc_heap());
    strbuf_init(&placed, alloc_heap());
    assert_int_equal(plan_renew_home(config, strlen(config), set, strlen(set), &with, NULL), ST_OK);
    assert_string_equal(
        with.text,
        "{\"x\":1e3,\"metadata\":{\"farshore.readers\":\"a\",\"farshore.home\":\"{}\"}}");
    assert_int_equal(plan_renew_home(with.text, with.length, unset, strlen(unset), &without, NULL),
                     ST_OK);
    assert_string_equal(without.text, config);
    assert_int_equal(plan_renew_place(config, strlen(config), place, strlen(place), &placed, NULL),
                     ST_OK);
    assert_string_equal(placed.text,
                        "{\"x\":1e3,\"metadata\":{\"farshore.readers\":\"a\"}," IN_RG1 "}");
    strbuf_destroy(&with);
    strbuf_destroy(&without);
    strbuf_destroy(&placed);
}

#define RECORDED(gates)                                                                            \
    COPY(IN_RG2                                                                                    \
         ",\"metadata\":{\"farshore.home\":\"{\\\"cluster\\\":\\\"rg1\\\"}\","                     \
         "\"farshore.tail\":\"{\\\"after_seq\\\":7,\\\"lost_at_least\\\":3,\\\"gates\\\":" gates   \
         "}\"}")

static void a_tail_without_a_source_is_reported_as_lost(void **state)
{
    (void)state;
    put_pair(RG2, JOBS(IN_RG2), RG2, RECORDED("false"));
    make(VERB_RECONCILE, false, NULL);
    assert_string_equal(plan_world_ids(plan), "copy.JOBS");
    assert_true(plan->streams[0].recovery.missing == 3 && !plan->streams[0].recovery.awaits_import);
}

static bool demote_warns(size_t folder_count)
{
    static const struct plan_import folders[] = {
        {"/a", "APP", "JOBS", .after_seq = 7, .last_seq = 9, .replicas = 2},
        {"/b", "APP", "JOBS", .after_seq = 7, .last_seq = 10, .replicas = 2}};
    const struct plan_request request = {
        .verb = VERB_DEMOTE, .imports = folders, .import_count = folder_count};
    struct guard_report report;
    bool warns = false;
    plan_destroy(plan);
    plan = plan_make(world.model, &plan_world_told, &request, alloc_heap());
    guard_evaluate(world.model, &plan_world_told, plan, GUARD_ALL, alloc_heap(), &report);
    for (uint32_t i = 0; i < report.count; i++) {
        warns =
            warns || (strcmp(report.rows[i].id, "G48") == 0 && report.rows[i].state == GUARD_WARN);
    }
    guard_report_end(&report);
    return warns;
}

static void a_demote_warns_until_the_folders_of_all_replicas_are_imported(void **state)
{
    (void)state;
    put_pair(RG2, JOBS(IN_RG2), RG2, RECORDED("true"));
    assert_true(demote_warns(0));
    assert_non_null(strstr(plan_world_ids(plan), "copy.JOBS")); /* reports the unread folders */
    assert_true(demote_warns(1) && plan->streams[0].recovery.missing == 1);
    assert_non_null(strstr(plan->import_notes, "only 1 of its 2 replicas (now from /a): "));
    put_stream("FARSHORE_TAIL_JOBS", RG1, NULL, HELD);
    assert_false(demote_warns(2));
    assert_non_null(strstr(plan_world_ids(plan), "import.JOBS copy.JOBS move.JOBS"));
}

static void an_empty_file_is_named_and_proves_nothing(void **state)
{
    static const struct plan_import empty = {.path = "/a", .account_key = "", .stream = ""};
    (void)state;
    put_pair(RG2, JOBS(IN_RG2), RG2, RECORDED("true"));
    make_from(&(struct plan_request){.verb = VERB_DEMOTE, .imports = &empty, .import_count = 1},
              &plan_world_told);
    assert_true(plan->streams[0].recovery.awaits_import);
    assert_non_null(strstr(plan->import_notes, "/a is empty"));
}

#define FOLDER .account_key = "APP", .stream = "JOBS", .after_seq = 7, .last_seq = 10, .replicas = 2
#define WATCHED(name, ...)                                                                         \
    ((struct plan_import){FOLDER, .server = (name), .stamp = "T-1", __VA_ARGS__})
#define EXPORTED(...) ((struct plan_import){FOLDER, .path = "/a", __VA_ARGS__})

/* The first folder may be a file's. */
static bool awaits_more_than(struct plan_import first, struct plan_import second)
{
    const struct plan_import folders[] = {first, second};
    size_t files = first.path != NULL ? 1 : 0;
    const struct plan_request request = {
        .verb = VERB_RECONCILE, .imports = folders, .import_count = files};
    struct plan_facts facts = plan_world_told;
    facts.watched = (struct plan_watched){.folders = folders + files, .count = 2 - files};
    plan_destroy(plan);
    plan = plan_make(world.model, &facts, &request, alloc_heap());
    return plan->streams[0].recovery.awaits_import;
}

/* A watcher that sets a folder aside before the failover has ended does not know what was replicated. */
static void the_bound_of_a_watchers_folder_leaves_out_replicated_messages(void **state)
{
    struct plan_import whole = WATCHED("n1", .id = 1, .messages = 10);
    (void)state;
    whole.after_seq = 0;
    put_pair(RG2, JOBS(IN_RG2), RG2, RECORDED("true"));
    (void)awaits_more_than(whole, WATCHED("n2", .id = 2, .messages = 2));
    assert_string_equal(plan_step_value(plan->steps, "most_watched"), "3");
    whole.messages = 1;
    (void)awaits_more_than(whole, WATCHED("n2", .id = 2, .messages = 2));
    assert_string_equal(plan_step_value(plan->steps, "most_watched"), "2");
}

/* The last sequence that the plan reads of its first folder, if so many watchers have theirs. */
static uint64_t read_until(enum plan_verb verb, size_t watchers)
{
    const struct plan_import folders[] = {WATCHED("n1", .id = 1, .stored_seq = 8),
                                          WATCHED("n2", .id = 2, .stored_seq = 8)};
    struct plan_facts facts = plan_world_told;
    facts.watched = (struct plan_watched){.folders = folders, .count = watchers};
    make_from(&(struct plan_request){.verb = verb}, &facts);
    const char *imports = plan_step_value(plan_world_step(plan, "import.JOBS"), PLAN_IMPORTS);
    struct json_list list = json_list(json_span_text(imports), "");
    assert_true(json_list_object(&list));
    return plan_import_read_until(list.item);
}

static void logged_messages_wait_for_a_majority_of_the_folders_or_the_way_home(void **)
{
    put_pair(RG2, JOBS(IN_RG2), RG2, RECORDED("true"));
    assert_int_equal(read_until(VERB_RECONCILE, 1), 8);
    assert_int_equal(read_until(VERB_RECONCILE, 2), 10);
    assert_int_equal(read_until(VERB_DEMOTE, 1), 10);
    const struct plan_import file = EXPORTED(.id = 1, .stored_seq = 8);
    make_from(&(struct plan_request){.verb = VERB_RECONCILE, .imports = &file, .import_count = 1},
              &plan_world_told);
    assert_non_null(strstr(plan->import_notes, "only in its Raft log"));
    assert_non_null(strstr(plan_world_step(plan, "import.JOBS")->title, "of 0 of its 2"));
}

static void a_replica_counts_once_whether_a_watcher_or_a_file_has_it(void **state)
{
    (void)state;
    put_pair(RG2, JOBS(IN_RG2), RG2, RECORDED("true"));
    assert_false(awaits_more_than(WATCHED("n1", .id = 1), WATCHED("n2", .id = 2)));
    assert_string_equal(plan_world_ids(plan), "import.JOBS");
    assert_false(awaits_more_than(EXPORTED(.id = 1), WATCHED("n2", .id = 2)));
    assert_true(awaits_more_than(WATCHED("n1", .id = 1), WATCHED("n1", .id = 2)));
    assert_true(awaits_more_than(EXPORTED(.id = 2), WATCHED("n2", .id = 2)));
    assert_true(awaits_more_than(EXPORTED(.id = 0), WATCHED("n2", .id = 2)));
    assert_true(awaits_more_than(WATCHED("n1", .id = 1), WATCHED("n2", .is_incomplete = true)));
}

/* Returns the plan's notes on a folder whose newest message has this time. */
static const char *notes_on_bucket(int64_t newest_ns)
{
    const struct plan_import folder = {
        "/a", "APP", "KV_A", .newest_ns = newest_ns, .after_seq = 7, .last_seq = 10, .replicas = 1};
    make_from(&(struct plan_request){.verb = VERB_RECONCILE, .imports = &folder, .import_count = 1},
              &plan_world_told);
    assert_string_equal(plan_world_ids(plan), "import.KV_A");
    return plan->import_notes;
}

static void a_bucket_s_folder_with_a_write_after_the_failover_means_two_writers(void **state)
{
    (void)state;
    struct tail_record record = {0};
    struct strbuf text;
    struct event event = world_stream("APP", "KV_A", RG2, 10);
    const int64_t created_ns = event.u.stream.created_ns = world.at_ns;
    put_stream("COPY", RG2, "KV_A", RECORDED("true"));
    world_post(&world, &event);
    plan_world_config("KV_A", world_server_name(RG2), NULL, NULL,
                      "{\"name\":\"KV_A\",\"subjects\":[\"$KV.A.>\"]," IN_RG2 "}");
    assert_null(notes_on_bucket(created_ns - NS_PER_S));
    assert_non_null(strstr(notes_on_bucket(created_ns + NS_PER_S), "KV_A" PLAN_TWO_WRITERS));
    (void)tail_record_add_replicas(&record,
                                   json_span_text(plan_step_value(&plan->steps[0], PLAN_IMPORTS)));
    strbuf_init(&text, alloc_heap());
    tail_record_put(&record, &text);
    assert_true(tail_record_parse(json_span_buf(&text), &record) && record.written_ns > created_ns);
    strbuf_destroy(&text);
}

static void the_watchers_folders_are_not_imported_a_second_time(void **state)
{
    (void)state;
    put_pair(RG2, JOBS(IN_RG2), RG2,
             RECORDED("true,\\\"imported\\\":true,\\\"imported_seq\\\":10"));
    assert_false(awaits_more_than(WATCHED("n1", .id = 1), WATCHED("n2", .id = 2)));
    assert_int_equal(plan->step_count, 0);
}

static void a_reconcile_after_the_failback_finds_unread_folders_and_refused_messages(void **state)
{
    (void)state;
    put_pair(RG1, JOBS(IN_RG1), RG2, COPY(IN_RG2));
    make(VERB_RECONCILE, false, NULL);
    assert_non_null(plan->lack);
    put_stream("FARSHORE_REFUSED_JOBS", RG2, NULL, "{}");
    make(VERB_RECONCILE, false, NULL);
    assert_string_equal(plan_world_ids(plan), "deliver.JOBS");
    put_pair(RG1, JOBS(IN_RG1), RG2,
             COPY(IN_RG2 ",\"metadata\":{\"farshore.unrecovered\":"
                         "\"{\\\"after_seq\\\":7,\\\"gates\\\":true}\"}"));
    assert_false(awaits_more_than(WATCHED("n1", .id = 1, .gaps = {{{8, 9, false}}, 1, false}),
                                  WATCHED("n2", .id = 2, .gaps = {{{8, 8, false}}, 1, false})));
    assert_string_equal(plan_world_ids(plan), "import.JOBS deliver.JOBS");
    assert_int_equal(plan->streams[0].recovery.missing, 1);
}

/* ---- set-aside folders, and the disks ---- */

static struct plan_import set_aside;
static struct plan_folder deletable;
static struct plan_facts listed;

static void list_folder(struct plan_import folder)
{
    static const char *const keys[] = {"APP"};
    set_aside = folder;
    deletable = (struct plan_folder){"rg1-n1", {"APP", "JOBS", "T-1", false}, 1000, 1};
    listed = plan_world_told;
    listed.logins = (struct plan_logins){.is_asked = true, .keys = keys, .count = 1};
    listed.watched = (struct plan_watched){&set_aside, 1, NULL, &deletable, 1};
}

static bool clears(enum plan_verb verb)
{
    make_from(&(struct plan_request){.verb = verb, .from = "rg1"}, &listed);
    return strstr(plan_world_ids(plan), "clear.rg1-n1") != NULL;
}

/* Of the guard's first finding; "" if it has none. */
static const char *result_of(const char *id)
{
    struct guard_report report;
    const char *result = "";
    guard_evaluate(world.model, &listed, plan, GUARD_ALL, alloc_heap(), &report);
    for (uint32_t i = report.count; i-- > 0;) {
        result = strcmp(report.rows[i].id, id) == 0 ? guard_result_name(&report.rows[i]) : result;
    }
    guard_report_end(&report);
    return result;
}

/* The record has the folder with the id 1. */
#define HAS_EARLIER ",\\\"has_earlier\\\":true"
#define RECONCILED(more)                                                                           \
    RECORDED("true,\\\"imported\\\":true,\\\"imported_seq\\\":10,\\\"replicas\\\":1,"              \
             "\\\"read\\\":[{\\\"id\\\":1}]" more)

static void a_failback_deletes_only_folders_that_are_read_first(void **state)
{
    (void)state;
    put_pair(RG2, JOBS(IN_RG2), RG2, RECORDED("true" HAS_EARLIER));
    list_folder(WATCHED("rg1-n1", .id = 1));
    assert_true(clears(VERB_DEMOTE) && !clears(VERB_RECONCILE) && clears(VERB_FAILBACK));
    assert_non_null(strstr(plan_world_ids(plan), "import.JOBS clear.rg1-n1 move.JOBS"));
    set_aside.is_incomplete = true;
    assert_false(clears(VERB_FAILBACK));
    put_pair(RG2, JOBS(IN_RG2), RG2, RECONCILED(HAS_EARLIER));
    list_folder(WATCHED("rg1-n1", .id = 1));
    assert_true(clears(VERB_FAILBACK));
    set_aside.last_seq = 11;
    assert_false(clears(VERB_FAILBACK));
    list_folder(WATCHED("rg1-n1", .id = 2));
    assert_false(clears(VERB_FAILBACK));
    put_pair(RG2, JOBS(IN_RG2), RG2, RECONCILED("")); /* as in a record of 0.4.0 */
    list_folder(WATCHED("rg1-n1", .id = 1));
    assert_false(clears(VERB_FAILBACK));
}

static void a_login_that_may_not_delete_still_fails_back(void **state)
{
    const struct login_permissions login = {.publish = "{\"deny\":[\"farshore.gate.>\"]}"};
    (void)state;
    put_pair(RG2, JOBS(IN_RG2), RG2, RECONCILED(HAS_EARLIER));
    list_folder(WATCHED("rg1-n1", .id = 1));
    listed.logins.permissions = &login;
    listed.logins.permission_count = 1;
    assert_false(clears(VERB_FAILBACK));
    assert_non_null(strstr(plan->import_notes, "may not delete"));
    assert_string_not_equal(result_of("G38"), "WARN");
}

static void clear_needs_a_waiver_for_a_folder_without_a_proof(void **state)
{
    (void)state;
    put_pair(RG2, JOBS(IN_RG2), RG2, RECONCILED(HAS_EARLIER));
    list_folder(WATCHED("rg1-n1", .id = 1));
    assert_true(clears(VERB_CLEAR));
    assert_string_equal(result_of("G69"), "GO");
    put_pair(RG2, JOBS(IN_RG2), RG2, RECORDED("true"));
    assert_true(clears(VERB_CLEAR));
    assert_string_equal(result_of("G69"), "WARN");
    make_from(&(struct plan_request){.verb = VERB_CLEAR, .from = "rg2"}, &listed);
    assert_non_null(strstr(plan->lack, "nothing to clear"));
}

static void report_disk(unsigned server, int64_t free_bytes, int64_t folder_bytes)
{
    world_post(&world, &(struct event){.type = EVT_WATCHER,
                                       .u.watcher = {.server = world_server_name(server),
                                                     .region = world_region_name(server),
                                                     .free_bytes = free_bytes,
                                                     .folders = folder_bytes > 0,
                                                     .folder_bytes = folder_bytes}});
}

static void put_size(const char *name, unsigned server)
{
    struct event event = world_stream("APP", name, server, 10);
    event.u.stream.bytes = 1000;
    world_post(&world, &event);
}

static const char *disks_for(enum plan_verb verb)
{
    (void)clears(verb);
    return result_of("G68");
}

static void a_move_needs_the_real_free_space_once_the_folders_are_deleted(void **state)
{
    (void)state;
    put_pair(RG2, JOBS(IN_RG2), RG2, RECONCILED(HAS_EARLIER));
    put_size("JOBS", RG2);
    put_size("COPY", RG2);
    list_folder(WATCHED("rg1-n1", .id = 2));
    assert_string_equal(disks_for(VERB_FAILBACK), "NOT CHECKED");
    report_disk(0, 500, 1000);
    report_disk(1, 500, 0);
    assert_string_equal(disks_for(VERB_FAILBACK), "WARN");
    report_disk(2, 500, 0);
    assert_string_equal(disks_for(VERB_FAILBACK), "STOP");
    assert_string_equal(disks_for(VERB_DEMOTE), "STOP");
    set_aside.id = 1;
    assert_string_equal(disks_for(VERB_FAILBACK), "GO");
}

static void a_switchover_needs_real_free_space_and_gives_up_its_copy_first(void **state)
{
    (void)state;
    put_pair(RG1, JOBS(IN_RG1), RG2, COPY(IN_RG2));
    put_size("JOBS", RG1);
    put_size("COPY", RG2);
    list_folder((struct plan_import){0});
    for (unsigned server = 0; server < 6; server++) {
        report_disk(server, 500, 0);
    }
    listed.logins.is_asked = false;
    make_from(&(struct plan_request){.verb = VERB_SWITCHOVER, .keeps_names = true}, &listed);
    assert_string_equal(result_of("G68"), "STOP");
    assert_non_null(strstr(plan->streams[0].uncopied, "lack the free space"));
    assert_string_equal(plan_step_value(plan_world_step(plan, "move.JOBS"), RELOCATE_WATCHERS),
                        "6");
}

#define FREE(bytes) "{\"storage\":0,\"limits\":{\"max_storage\":" #bytes "}}"
#define STORE(bytes) "{\"cluster\":\"rg2\",\"config\":{\"max_storage\":" #bytes "}}"
#define STORES(bytes) stores_of("[" STORE(bytes) "," STORE(bytes) "," STORE(bytes) "]")

static const char *space_for(enum plan_verb verb, const char *usage, struct server_stores servers)
{
    static struct plan_usage row;
    row = (struct plan_usage){"APP", usage};
    listed = plan_world_told;
    listed.room = (struct plan_room){servers, &row, usage != NULL ? 1 : 0};
    make_from(&(struct plan_request){.verb = verb, .keeps_names = true}, &listed);
    return *result_of("G74:JOBS") != '\0' ? result_of("G74:JOBS") : result_of("G74");
}

static void a_plan_tests_the_space_that_a_move_asks_for(void **state)
{
    (void)state;
    put_pair(RG1, JOBS(IN_RG1 ",\"num_replicas\":3"), RG2, COPY(IN_RG2));
    put_size("JOBS", RG1);
    put_size("COPY", RG2);
    assert_string_equal(space_for(VERB_SWITCHOVER, FREE(3001), STORES(1000)), "GO");
    assert_string_equal(space_for(VERB_SWITCHOVER, FREE(3000), STORES(1000)), "STOP");
    assert_string_equal(space_for(VERB_SWITCHOVER, NULL, STORES(1000)), "NOT CHECKED");
    /* Its own mirror leaves too late, but another stream's frees space in time. */
    assert_string_equal(space_for(VERB_SWITCHOVER, FREE(3001), STORES(999)), "STOP");
    put_stream("MORE_M", RG2, "MORE", "{\"name\":\"MORE_M\",\"mirror\":{\"name\":\"MORE\"}}");
    put_stream("MORE", RG1, NULL, "{\"name\":\"MORE\",\"subjects\":[\"more\"]}");
    put_size("MORE_M", RG2);
    assert_string_equal(space_for(VERB_SWITCHOVER, FREE(3001), STORES(999)), "GO");
}

static void a_queue_counts_on_the_space_of_its_deleted_mirror(void **state)
{
    (void)state;
    use_older_servers();
    put_pair(RG1, QUEUE, RG2, COPY(IN_RG2));
    put_size("JOBS", RG1);
    put_size("COPY", RG2);
    assert_string_equal(space_for(VERB_SWITCHOVER, FREE(1), STORES(1)), "GO");
}

static void a_stream_above_its_own_limit_stops_a_failback(void **state)
{
    (void)state;
    put_pair(RG2, JOBS(IN_RG2 ",\"discard\":\"new\",\"max_bytes\":1000"), RG2,
             COPY(IN_RG2 "," HOME_RG1));
    put_size("JOBS", RG2);
    assert_string_equal(space_for(VERB_FAILBACK, FREE(9000), STORES(9000)), "STOP");
}

static void a_failback_and_a_demote_offer_the_streams_that_fit(void **state)
{
    (void)state;
    static const enum plan_verb verbs[] = {VERB_FAILBACK, VERB_DEMOTE};
    put_pair(RG2, JOBS(IN_RG2), RG2, COPY(IN_RG2 "," HOME_RG1));
    put_stream("MORE_M", RG2, "MORE",
               "{\"name\":\"MORE_M\",\"mirror\":{\"name\":\"MORE\"}," HOME_RG1 "}");
    put_stream("MORE", RG2, NULL, "{\"name\":\"MORE\",\"subjects\":[\"more\"]}");
    struct event small[] = {world_stream("APP", "MORE", RG2, 1),
                            world_stream("APP", "MORE_M", RG2, 1)};
    world_post(&world, &small[0]);
    world_post(&world, &small[1]);
    for (size_t i = 0; i < 2; i++) {
        const struct plan_request request = {.verb = verbs[i], .keeps_names = true};
        struct guard_report report;
        assert_string_equal(space_for(verbs[i], FREE(1000), STORES(9000)), "STOP");
        listed.is_dry = true;
        listed.lock = (struct plan_lock){.state = LOCK_FREE, .age_ns = -1};
        listed.journal = (struct plan_journal){.is_writable = TRI_YES, .free_bytes = -1};
        guard_evaluate(world.model, &listed, plan, GUARD_ALL, alloc_heap(), &report);
        guard_find_offer(world.model, &listed, &request, plan, &report);
        assert_non_null(report.offer.except);
        assert_string_equal(report.offer.except, "APP/JOBS");
        assert_int_equal(report.offer.moving, 1);
        guard_report_end(&report);
    }
}

static void the_result_of_a_failback_advises_another_for_an_excepted_stream(void **state)
{
    static const char *const names[] = {"MORE"};
    struct strbuf text;
    (void)state;
    put_pair(RG2, JOBS(IN_RG2), RG2, COPY(IN_RG2 "," HOME_RG1));
    put_stream("MORE", RG2, NULL, "{\"name\":\"MORE\",\"subjects\":[\"more\"]}");
    make_from(&(struct plan_request){.verb = VERB_FAILBACK, .excepted = names, .excepted_count = 1},
              &plan_world_told);
    strbuf_init(&text, alloc_heap());
    plan_describe_left_behind(plan, world.model, &text);
    assert_string_equal(
        text.text, "Once the excepted streams can move, run `farshore plan failback --from rg1`.");
    strbuf_destroy(&text);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

static void put_sourcer(const char *name, const char *raw)
{
    put_stream(name, RG1, NULL, raw);
    world_post(&world, &(struct event){.type = EVT_STREAM_CONFIG,
                                       .u.stream_config = {.server = "rg1-n1",
                                                           .cluster = "rg1",
                                                           .account = "APP",
                                                           .stream = name,
                                                           .sources = "JOBS",
                                                           .raw = raw}});
    world_post(&world,
               &(struct event){.type = EVT_SOURCE,
                               .u.source = {.account = "APP", .stream = name, .origin = "JOBS"}});
}

static void a_work_queue_does_not_move_while_another_stream_sources_it(void **state)
{
    (void)state;
    use_older_servers();
    put_pair(RG1, QUEUE, RG2, COPY(IN_RG2));
    put_sourcer("FARSHORE_TAIL_JOBS", FOLLOWING);
    put_sourcer("AUDIT", FOLLOWING);
    make(VERB_SWITCHOVER, true, NULL);
    assert_non_null(strstr(plan->streams[0].lack, "remove it from the sources of AUDIT first"));
    put_stream("AUDIT", RG1, NULL, "{}");
    make(VERB_SWITCHOVER, true, NULL);
    assert_null(plan->streams[0].lack);
}

/* ---- move copies ---- */

#define IN_RG1_COPY "FARSHORE_COPY_rg1_JOBS"
#define IN_RG2_COPY "FARSHORE_COPY_rg2_JOBS"
#define MOVE_COPY(name, of, placement)                                                             \
    "{\"name\":\"" name "\",\"mirror\":{\"name\":\"" of "\"}," placement                           \
    ",\"metadata\":{\"farshore.mirror\":\"COPY\"}}"

static void a_move_copy_has_the_config_of_the_mirror_and_republishes_nothing(void **state)
{
    (void)state;
    put_pair(RG1, JOBS(IN_RG1), RG2, COPY(IN_RG2 ",\"republish\":{\"dest\":\"x\"}," HOME_RG1));
    make(VERB_SWITCHOVER, true, "rg2");
    assert_string_equal(body_of("move-copy.JOBS"), MOVE_COPY(IN_RG1_COPY, "JOBS", IN_RG1));
}

static void the_move_copies_of_a_queue_read_its_mirror(void **state)
{
    (void)state;
    use_older_servers();
    put_pair(RG1, QUEUE, RG2, COPY(IN_RG2));
    make(VERB_SWITCHOVER, true, NULL);
    assert_string_equal(body_of("move-copy.JOBS"), MOVE_COPY(IN_RG1_COPY, "COPY", IN_RG1));
    assert_string_equal(body_of("move-copy-to.JOBS"), MOVE_COPY(IN_RG2_COPY, "COPY", IN_RG2));
}

/* A run weighs a step of an unknown stream as a large copy, and would move only two streams at a time. */
static void every_step_that_copies_data_is_about_its_stream(void **state)
{
    (void)state;
    use_older_servers();
    put_pair(RG1, QUEUE, RG2, COPY(IN_RG2));
    make(VERB_SWITCHOVER, true, NULL);
    struct plan_stream other = plan->streams[0];
    other.origin = "OTHER";
    other.mirror = "OTHER_COPY";
    for (uint32_t i = 0; i < plan->step_count; i++) {
        const struct plan_step *step = &plan->steps[i];
        if (step_kind_has(step->kind, STEP_COPIES_DATA) || step->kind == DO_END_COPY) {
            assert_true(plan_is_about(step, &plan->streams[0]));
            assert_false(plan_is_about(step, &other));
        }
    }
}

#define TENANT(more) "{\"name\":\"TENANT\",\"subjects\":[\"tenant.>\"],\"num_replicas\":3" more "}"

/* Only then is a mirror known to be missing, and the config of a stream without one retained. */
static void list_no_streams_except(unsigned slow_server)
{
    world.model->keeps_names = true;
    for (unsigned server = 0; server < 6; server++) {
        struct event event = {.type = EVT_STREAMS,
                              .u.streams = {.server = world_server_name(server),
                                            .cluster = world_region_name(server),
                                            .is_complete = true}};
        if (server != slow_server) {
            world_post(&world, &event);
        }
    }
}

static void list_no_streams(void)
{
    list_no_streams_except(UINT32_MAX);
}

static void assert_phrase(const char *wanted)
{
    struct strbuf text;
    strbuf_init(&text, alloc_heap());
    plan_phrase(plan, NULL, 0, &text);
    assert_string_equal(text.text, wanted);
    strbuf_destroy(&text);
}

static void an_origin_without_a_mirror_gets_one_and_moves_under_the_same_phrase(void **state)
{
    (void)state;
    list_no_streams();
    put_pair(RG1, JOBS(IN_RG1), RG2, COPY(IN_RG2));
    put_stream("TENANT", RG1, NULL, TENANT(""));
    make(VERB_SWITCHOVER, true, NULL);
    assert_non_null(strstr(plan_world_ids(plan), "new-mirror.TENANT move.TENANT"));
    assert_non_null(strstr(body_of("new-mirror.TENANT"), "\"name\":\"TENANT_MIRROR\""));
    assert_non_null(strstr(body_of("new-mirror.TENANT"), "\"placement\":{\"cluster\":\"rg1\"}"));
    assert_string_equal(body_of("move.TENANT"), "{\"placement\":{\"cluster\":\"rg2\"}}");
    assert_string_equal(declared_of("move.TENANT"), "{}");
    assert_phrase("switchover rg2 1");
    char outcome[RUN_OUTCOME_BYTES];
    plan_outcome_print(plan, outcome);
    assert_string_equal(outcome, "1 stream switched over, 1 new stream moved too");
    make(VERB_SWITCHOVER, false, NULL);
    assert_null(strstr(plan_world_ids(plan), "TENANT"));
}

static void no_move_takes_the_mirror_of_a_recreated_origin_along(void **state)
{
    (void)state;
    struct guard_report report;
    struct event mirror = world_stream("APP", "COPY", RG2, 10),
                 origin = world_stream("APP", "JOBS", RG2, 3);
    mirror.u.stream.created_ns = NS_PER_S;
    origin.u.stream.created_ns = 900 * NS_PER_S;
    put_pair(RG2, JOBS(IN_RG2), RG2, COPY(IN_RG2 "," HOME_RG1));
    world_post(&world, &mirror);
    world_post(&world, &origin);
    for (size_t i = 0; i < 2; i++) {
        make(i == 0 ? VERB_FAILBACK : VERB_DEMOTE, true, NULL);
        guard_evaluate(world.model, &plan_world_told, plan, GUARD_ALL, alloc_heap(), &report);
        size_t found = 0;
        for (uint32_t k = 0; k < report.count; k++) {
            found += report.rows[k].state == GUARD_STOP &&
                     strstr(report.rows[k].text, "created again") != NULL;
        }
        assert_int_equal(found, 1);
        guard_report_end(&report);
    }
}

static void a_failback_moves_a_new_queue_that_already_has_its_mirror(void **state)
{
    (void)state;
    use_older_servers();
    list_no_streams();
    put_pair(RG2, JOBS(IN_RG2), RG2, COPY(IN_RG2 "," HOME_RG1));
    put_stream("TENANT_MIRROR", RG1, "TENANT",
               "{\"name\":\"TENANT_MIRROR\",\"mirror\":{\"name\":\"TENANT\"}," IN_RG1 "}");
    put_stream("TENANT", RG2, NULL, TENANT(",\"retention\":\"workqueue\""));
    const struct plan_consumer no_consumers[] = {{.account = "APP", .stream = "TENANT"},
                                                 {.account = "APP", .stream = "TENANT_MIRROR"}};
    struct plan_facts facts = plan_world_told;
    facts.consumers = no_consumers;
    facts.consumer_count = 2;
    make_from(&(struct plan_request){.verb = VERB_FAILBACK, .keeps_names = true}, &facts);
    assert_int_equal(plan->stay_count, 0);
    assert_non_null(strstr(plan_world_ids(plan), "delete-mirror.TENANT move.TENANT"));
}

static void a_failback_gives_a_new_queue_a_copy_before_it_moves(void **)
{
    list_no_streams();
    put_pair(RG2, JOBS(IN_RG2), RG2, COPY(IN_RG2 "," HOME_RG1));
    put_stream("TENANT", RG2, NULL, TENANT(",\"retention\":\"workqueue\",\"max_msgs\":5"));
    struct plan_facts facts = plan_world_told;
    facts.consumers = &(struct plan_consumer){.account = "APP", .stream = "TENANT"};
    facts.consumer_count = 1;
    make_from(&(struct plan_request){.verb = VERB_FAILBACK, .keeps_names = true}, &facts);
    assert_non_null(strstr(plan_world_ids(plan), "copy.TENANT move.TENANT"));
    assert_null(strstr(plan_world_ids(plan), "mirror.TENANT"));
    assert_non_null(strstr(body_of("copy.TENANT"), "\"_COPY.TENANT_COPY\""));
    assert_non_null(strstr(body_of("copy.TENANT"), "\"cluster\":\"rg2\""));
}

static void a_failback_leaves_an_origin_that_its_placement_binds_to_the_standby(void **state)
{
    (void)state;
    list_no_streams();
    put_pair(RG2, JOBS(IN_RG2), RG2, COPY(IN_RG2 "," HOME_RG1));
    put_stream("TENANT", RG2, NULL, TENANT(""));
    make(VERB_FAILBACK, true, NULL);
    assert_string_equal(body_of("move.TENANT"), "{\"placement\":{\"cluster\":\"rg1\"}}");
    assert_phrase("failback rg1 1");
    put_stream("TENANT", RG2, NULL, TENANT("," IN_RG2));
    make(VERB_FAILBACK, true, NULL);
    assert_null(strstr(plan_world_ids(plan), "TENANT"));
    assert_string_equal(plan->stays[0].why, "its placement names that region");
    assert_false(plan->stays[0].is_stranded);
    make(VERB_DEMOTE, true, NULL);
    assert_non_null(strstr(body_of("new-mirror.TENANT"), "\"cluster\":\"rg1\""));
}

static void a_failback_copies_only_a_queue(void **state)
{
    (void)state;
    use_older_servers();
    put_pair(RG2, JOBS(IN_RG2), RG2, COPY(IN_RG2 "," HOME_RG1));
    make(VERB_FAILBACK, true, NULL);
    assert_non_null(strstr(plan_world_ids(plan), "move.JOBS"));
    assert_null(strstr(plan_world_ids(plan), "-copy"));
    put_stream("JOBS", RG2, NULL, JOBS("\"retention\":\"workqueue\"," IN_RG2));
    make(VERB_FAILBACK, true, NULL);
    assert_non_null(strstr(plan_world_ids(plan), "listen move-copy-to.JOBS delete-mirror.JOBS"));
    assert_string_equal(body_of("move-copy-to.JOBS"), MOVE_COPY(IN_RG2_COPY, "COPY", IN_RG2));
}

static void a_new_plan_deletes_the_copy_of_an_interrupted_run(void **state)
{
    (void)state;
    put_pair(RG2, JOBS(IN_RG2), RG2, COPY(IN_RG2 "," HOME_RG1));
    put_stream(IN_RG1_COPY, RG1, "JOBS", MOVE_COPY(IN_RG1_COPY, "JOBS", IN_RG1));
    make(VERB_SWITCHOVER, true, NULL);
    assert_string_equal(plan->to, "rg2");
    assert_string_equal(plan->streams[0].mirror, "COPY");
    assert_non_null(strstr(plan_world_ids(plan), "move-mirror.JOBS end-copy.JOBS unmark.JOBS"));
    assert_null(strstr(plan_world_ids(plan), "move-copy"));
}

/* The switchover has no copy, and G37 gives this reason without asking for a waiver. */
static void expect_no_copy(const struct plan_facts *facts, const char *reason)
{
    struct guard_report report;
    size_t notes = 0;
    make_from(&(struct plan_request){.verb = VERB_SWITCHOVER, .keeps_names = true}, facts);
    assert_non_null(strstr(plan_world_ids(plan), "mark.JOBS move.JOBS"));
    assert_null(strstr(plan_world_ids(plan), "-copy"));
    guard_evaluate(world.model, facts, plan, GUARD_ALL, alloc_heap(), &report);
    for (uint32_t i = 0; i < report.count; i++) {
        notes += report.rows[i].state == GUARD_GO && strstr(report.rows[i].text, reason) != NULL;
    }
    assert_int_equal(notes, 1);
    guard_report_end(&report);
}

static void a_server_that_has_not_reported_is_not_full(void **state)
{
    (void)state;
    struct plan_facts facts = plan_world_told;
    struct server_store store = {"rg1", NULL, {{.limit_bytes = 1000000}}};
    put_pair(RG1, JOBS("\"num_replicas\":3," IN_RG1), RG2, COPY("\"num_replicas\":3," IN_RG2));
    facts.room = (struct plan_room){.servers = {&store, 1}};
    make_from(&(struct plan_request){.verb = VERB_SWITCHOVER, .keeps_names = true}, &facts);
    assert_non_null(strstr(plan_world_ids(plan), "move-copy.JOBS"));
}

static void a_switchover_says_why_a_stream_gets_no_copy(void **state)
{
    (void)state;
    struct plan_facts facts = plan_world_told;
    struct server_store store = {"rg1", NULL, {{.reserved_bytes = 1000, .limit_bytes = 1999}}};
    struct plan_usage usage = {"APP", "{\"streams\":2,\"limits\":{\"max_streams\":2}}"};
    put_pair(RG1, JOBS("\"max_bytes\":1000," IN_RG1), RG2, COPY("\"max_bytes\":1000," IN_RG2));
    facts.room = (struct plan_room){.servers = {&store, 1}};
    expect_no_copy(&facts, "the servers of rg1 lack the free space");
    store.space[0].limit_bytes = 1000000;
    make_from(&(struct plan_request){.verb = VERB_SWITCHOVER, .keeps_names = true}, &facts);
    assert_non_null(strstr(plan_world_ids(plan), "move-copy.JOBS"));

    facts.room = (struct plan_room){.usages = &usage, .usage_count = 1};
    expect_no_copy(&facts, "the limits of account APP");
    usage.raw = "{\"reserved_storage\":2000,\"limits\":{\"max_storage\":3500}}";
    expect_no_copy(&facts, "the limits of account APP");

    /* The account reports the same for an origin with three replicas, which reserves 3,000. */
    put_stream("JOBS", RG1, NULL, JOBS("\"max_bytes\":1000,\"num_replicas\":3," IN_RG1));
    usage.raw = "{\"reserved_storage\":2000,\"limits\":{\"max_storage\":4999}}";
    expect_no_copy(&facts, "the limits of account APP");
    usage.raw = "{\"reserved_storage\":2000,\"limits\":{\"max_storage\":6000}}";
    make_from(&(struct plan_request){.verb = VERB_SWITCHOVER, .keeps_names = true}, &facts);
    assert_non_null(strstr(plan_world_ids(plan), "move-copy.JOBS"));

    const struct login_permissions login = {
        "rg2", "APP", true, "{\"deny\":[\"$JS.API.STREAM.CREATE." IN_RG1_COPY "\"]}", NULL};
    facts = plan_world_told;
    facts.logins.permissions = &login;
    facts.logins.permission_count = 1;
    expect_no_copy(&facts, "may not publish to $JS.API.STREAM.CREATE." IN_RG1_COPY);
}

static void fail_over_to_rg1(const struct plan_facts *facts)
{
    make_from(&(struct plan_request){.verb = VERB_FAILOVER,
                                     .keeps_names = true,
                                     .from = "rg2",
                                     .to = "rg1",
                                     .recipe = RECIPE_IN_PLACE},
              facts);
}

static void a_failover_promotes_the_copy_and_creates_the_permanent_mirror(void **state)
{
    (void)state;
    put_pair(RG2, JOBS(IN_RG2), RG2, COPY(IN_RG2 "," HOME_RG1));
    put_stream(IN_RG1_COPY, RG1, "COPY", MOVE_COPY(IN_RG1_COPY, "COPY", IN_RG1));
    fail_over_to_rg1(&plan_world_told);
    assert_string_equal(plan->streams[0].mirror, IN_RG1_COPY);
    assert_non_null(strstr(plan_world_ids(plan),
                           "supersede.JOBS.COPY supersede.JOBS." IN_RG2_COPY " erase.JOBS"));
    assert_null(strstr(plan_world_ids(plan), "fill."));
    const struct plan_step *step = plan_world_step(plan, "mirror." IN_RG1_COPY);
    assert_string_equal(step->subject, "$JS.API.STREAM.CREATE.COPY");
    assert_non_null(strstr(step->body, "{\"name\":\"COPY\",\"mirror\":{\"name\":\"JOBS\"}"));
    assert_null(strstr(step->body, "farshore.mirror"));

    /* The dead region's copy was listed, but died before its config was read. */
    struct event sample = world_stream("APP", IN_RG2_COPY, RG2, 10);
    world_post(&world, &sample);
    fail_over_to_rg1(&plan_world_told);
    assert_non_null(strstr(plan_world_ids(plan), "supersede.JOBS." IN_RG2_COPY));
}

static void a_failover_replaces_a_permanent_mirror_whose_config_is_unknown(void **state)
{
    (void)state;
    put_stream(IN_RG1_COPY, RG1, "JOBS", MOVE_COPY(IN_RG1_COPY, "JOBS", IN_RG1));
    put_stream("JOBS", RG2, NULL, JOBS(IN_RG2));
    struct event sample = world_stream("APP", "COPY", RG2, 10);
    world_post(&world, &sample);
    fail_over_to_rg1(&plan_world_told);
    assert_non_null(strstr(plan_world_ids(plan), "supersede.JOBS.COPY "));
    assert_string_equal(plan_world_step(plan, "mirror." IN_RG1_COPY)->subject,
                        "$JS.API.STREAM.CREATE.COPY");
}

static void a_failover_prefers_the_permanent_mirror_unless_that_is_still_moving(void **state)
{
    (void)state;
    put_pair(RG2, JOBS(IN_RG2), RG1, COPY(IN_RG1 "," HOME_RG1));
    put_stream(IN_RG1_COPY, RG1, "JOBS", MOVE_COPY(IN_RG1_COPY, "JOBS", IN_RG1));
    fail_over_to_rg1(&plan_world_told);
    assert_string_equal(plan->streams[0].mirror, "COPY");
    assert_non_null(strstr(plan_world_ids(plan), "supersede.JOBS." IN_RG1_COPY " erase.JOBS"));
    struct event event = world_stream("APP", "COPY", RG1, 10);
    event.u.stream.raft = "leader:rg1-n1 current:rg2-n1";
    world_post(&world, &event);
    fail_over_to_rg1(&plan_world_told);
    assert_string_equal(plan->streams[0].mirror, IN_RG1_COPY);
}

static void a_failover_restores_the_retention_and_placement_that_the_move_changed(void **state)
{
    (void)state;
    struct plan_move move = {
        .record =
            "{\"kind\":\"relocate\",\"verb\":\"switchover\",\"from\":\"rg1\",\"to\":\"rg2\","
            "\"account\":\"APP\",\"account_key\":\"APP\",\"stream\":\"JOBS\",\"mirror\":\"COPY\","
            "\"config\":{\"retention\":\"interest\"},\"mirror_config\":{},\"tail_bytes\":77}"};
    struct plan_facts facts = plan_world_told;
    assert_true(move_read_head(json_span_text(move.record), &move.head));
    facts.moves.rows = &move;
    facts.moves.count = 1;
    put_stream(IN_RG1_COPY, RG1, "COPY", MOVE_COPY(IN_RG1_COPY, "COPY", IN_RG1));
    put_stream("JOBS", RG2, NULL, JOBS("\"retention\":\"limits\"," IN_RG2));
    fail_over_to_rg1(&facts);
    assert_non_null(strstr(body_of("configure.JOBS"), "\"retention\":\"interest\""));
    assert_null(strstr(body_of("configure.JOBS"), "placement"));
    assert_non_null(strstr(body_of("mirror." IN_RG1_COPY), "\\\"tail_bytes\\\":77"));
}

static void a_failover_leaves_a_dead_standby_that_has_origins(void **state)
{
    (void)state;
    put_stream("OTHER_COPY", RG2, "OTHER", "{\"mirror\":{\"name\":\"OTHER\"}}");
    put_stream("OTHER", RG1, NULL, "{\"subjects\":[\"other\"]}");
    put_pair(RG2, JOBS(IN_RG2), RG1, COPY(IN_RG1));
    make(VERB_FAILOVER, true, NULL);
    assert_string_equal(plan->to, "rg2");
    for (unsigned server = RG2; server < RG2 + 3; server++) {
        world.is_alive[server] = false;
    }
    world_seconds(&world, 20);
    make(VERB_FAILOVER, true, NULL);
    assert_string_equal(plan->to, "rg1");
}

static void assert_failback_awaits(const char *region)
{
    struct guard_report report;
    struct plan_pending pending;
    size_t warnings = 0;
    put_pair(RG2, JOBS(IN_RG2), RG2, COPY(IN_RG2 "," HOME_RG1));
    make(VERB_FAILBACK, true, NULL);
    plan_find_pending(world.model, plan, &pending);
    assert_string_equal(pending.unreported, region);
    guard_evaluate(world.model, &plan_world_told, plan, GUARD_ALL, alloc_heap(), &report);
    for (uint32_t i = 0; i < report.count; i++) {
        warnings += report.rows[i].state == GUARD_WARN &&
                    strstr(report.rows[i].text, "have not listed all") != NULL;
    }
    assert_int_equal(warnings, 1);
    guard_report_end(&report);
}

static void a_move_warns_while_a_new_stream_may_have_an_unlisted_mirror(void **state)
{
    (void)state;
    list_no_streams_except(RG1 + 1);
    put_stream("TENANT", RG2, NULL, TENANT(""));
    assert_failback_awaits("rg1");
}

static void a_move_warns_while_a_server_may_have_unlisted_origins(void **state)
{
    (void)state;
    list_no_streams_except(RG2 + 1);
    assert_failback_awaits("rg2");
}

static void a_move_warns_while_the_config_of_a_new_stream_is_on_its_way(void **state)
{
    struct event event = world_stream("APP", "TENANT", RG2, 10);
    (void)state;
    list_no_streams();
    world_post(&world, &event);
    assert_failback_awaits("rg2");
}

static void the_result_names_a_stream_that_an_obstacle_has_kept_back(void **state)
{
    struct strbuf text;
    (void)state;
    list_no_streams();
    put_pair(RG2, JOBS(IN_RG2), RG2, COPY(IN_RG2 "," HOME_RG1));
    put_stream("TENANT", RG2, NULL, TENANT(""));
    put_stream("TENANT_MIRROR", RG1, NULL, "{\"name\":\"TENANT_MIRROR\"}");
    make(VERB_FAILBACK, true, NULL);
    assert_int_equal(plan->stay_count, 1);
    strbuf_init(&text, alloc_heap());
    plan_describe_left_behind(plan, world.model, &text);
    assert_non_null(strstr(text.text, "APP/TENANT"));
    strbuf_destroy(&text);
}

static int test_space(void)
{
    const struct CMUnitTest tests[] = {
        TEST(the_result_of_a_failback_advises_another_for_an_excepted_stream),
        TEST(a_plan_tests_the_space_that_a_move_asks_for),
        TEST(a_queue_counts_on_the_space_of_its_deleted_mirror),
        TEST(a_stream_above_its_own_limit_stops_a_failback),
        TEST(a_failback_and_a_demote_offer_the_streams_that_fit),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

static int test_watchers(void)
{
    const struct CMUnitTest tests[] = {
        TEST(the_bound_of_a_watchers_folder_leaves_out_replicated_messages),
        TEST(logged_messages_wait_for_a_majority_of_the_folders_or_the_way_home),
        TEST(a_replica_counts_once_whether_a_watcher_or_a_file_has_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_move_warns_while_a_new_stream_may_have_an_unlisted_mirror),
        TEST(a_move_warns_while_a_server_may_have_unlisted_origins),
        TEST(a_move_warns_while_the_config_of_a_new_stream_is_on_its_way),
        TEST(the_result_names_a_stream_that_an_obstacle_has_kept_back),
        TEST(a_work_queue_does_not_move_while_another_stream_sources_it),
        TEST(a_switchover_leaves_out_a_deleted_stream_without_a_waiver),
        TEST(a_move_copy_has_the_config_of_the_mirror_and_republishes_nothing),
        TEST(the_move_copies_of_a_queue_read_its_mirror),
        TEST(every_step_that_copies_data_is_about_its_stream),
        TEST(a_failback_copies_only_a_queue),
        TEST(an_origin_without_a_mirror_gets_one_and_moves_under_the_same_phrase),
        TEST(no_move_takes_the_mirror_of_a_recreated_origin_along),
        TEST(a_failback_moves_a_new_queue_that_already_has_its_mirror),
        TEST(a_failback_leaves_an_origin_that_its_placement_binds_to_the_standby),
        TEST(a_new_plan_deletes_the_copy_of_an_interrupted_run),
        TEST(a_server_that_has_not_reported_is_not_full),
        TEST(a_switchover_says_why_a_stream_gets_no_copy),
        TEST(a_failover_promotes_the_copy_and_creates_the_permanent_mirror),
        TEST(a_failover_replaces_a_permanent_mirror_whose_config_is_unknown),
        TEST(a_failover_prefers_the_permanent_mirror_unless_that_is_still_moving),
        TEST(a_tail_without_a_source_is_reported_as_lost),
        TEST(a_reconcile_after_the_failback_finds_unread_folders_and_refused_messages),
        TEST(a_demote_warns_until_the_folders_of_all_replicas_are_imported),
        TEST(an_empty_file_is_named_and_proves_nothing),
        TEST(a_bucket_s_folder_with_a_write_after_the_failover_means_two_writers),
        TEST(the_watchers_folders_are_not_imported_a_second_time),
        TEST(a_failback_deletes_only_folders_that_are_read_first),
        TEST(a_login_that_may_not_delete_still_fails_back),
        TEST(clear_needs_a_waiver_for_a_folder_without_a_proof),
        TEST(a_move_needs_the_real_free_space_once_the_folders_are_deleted),
        TEST(a_switchover_needs_real_free_space_and_gives_up_its_copy_first),
        TEST(a_switchover_swaps_the_placements_origin_first),
        TEST(an_interest_stream_moves_under_the_retention_limits),
        TEST(an_origin_without_a_placement_gets_none_and_the_mirror_keeps_its_tags),
        TEST(the_mirror_returns_to_its_noted_placement),
        TEST(a_failback_restores_the_declared_placement),
        TEST(a_replicated_mirror_is_reconnected_after_its_origin_has_moved),
        TEST(a_held_tail_mirror_is_reconciled_first_and_renewed_last),
        TEST(a_failover_after_a_cancelled_move_keeps_the_recorded_placement),
        TEST(no_guard_about_fences_or_retention_stops_a_work_queue_or_bucket),
        TEST(a_work_queue_moves_without_its_mirrors),
        TEST(a_queue_that_could_have_a_copy_does_not_move_with_a_mirror),
        TEST(a_failback_gives_a_new_queue_a_copy_before_it_moves),
        TEST(before_2_15_the_move_of_one_replica_needs_a_waiver),
        TEST(before_2_15_an_interest_stream_needs_room_for_its_anchors),
        TEST(a_move_on_2_10_notes_that_an_ack_can_be_false),
        TEST(a_new_plan_finishes_a_half_moved_pair),
        TEST(an_origin_that_is_on_its_way_keeps_its_recorded_placement),
        TEST(a_switchover_says_why_it_cannot_move_a_stream),
        TEST(failback_moves_the_origin_home_and_demote_the_mirror),
        TEST(without_the_metadata_home_is_the_cluster),
        TEST(the_metadata_gives_the_direction),
        TEST(a_failback_also_brings_home_streams_that_were_promoted),
        TEST(a_run_resumes_after_its_last_pair_has_moved),
        cmocka_unit_test(only_the_planned_member_of_a_config_changes),
        TEST(a_failover_restores_the_retention_and_placement_that_the_move_changed),
        TEST(a_failover_leaves_a_dead_standby_that_has_origins),
    };
    return test_space() + test_watchers() + cmocka_run_group_tests(tests, NULL, NULL);
}
