/*
 * test_plan_reclaim.c - failovers that keep names, `reclaim`, and what a failover without either says.
 */
#include "core/model/model_impl.h"
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/assert.h"
#include "farshore/core/formats/outcome_counts.h"
#include "farshore/core/guards/guard_accepted.h"
#include "farshore/core/plan/estimate.h"
#include "farshore/core/plan/plan_outcome.h"
#include "support/core/plan_world.h"
#include "support/core/stores.h"

#define ORIGIN(name, more) "{\"name\":\"" name "\",\"subjects\":[\"s." name "\"]," more "}"
#define MIRROR(name, more) "{\"name\":\"" name "_M\",\"mirror\":{\"name\":\"" name "\"" more "}}"
#define LIMITS "\"retention\":\"limits\""
#define MIRROR_WITH(more) "{\"name\":\"X_M\",\"mirror\":{\"name\":\"X\"}," more "}"
#define COUNTERS ",\"allow_msg_counter\":true"
#define WINDOW(seconds) ",\"duplicate_window\":" #seconds "000000000"
#define TAIL "{\"max_bytes\":1000,\"sources\":[{\"name\":\"X\"}],\"future\":18446744073709551615}"
#define SERVER(used) "{\"config\":{\"max_storage\":1000000},\"storage\":" #used "}"

#define FENCE_X                                                                                    \
    "announce.rg1-n1 announce.rg1-n2 announce.rg1-n3 fence.X withdraw.rg1-n1 withdraw.rg1-n2 "     \
    "withdraw.rg1-n3"

static struct plan *plan;
static struct plan_facts facts;
static struct guard_report report;
static struct strbuf phrase;
static int64_t max_gap;

static void put_stream(const char *name, unsigned server, uint64_t first_seq, uint64_t last_seq)
{
    struct event event = world_stream("APP", name, server, last_seq);
    event.u.stream.first_seq = first_seq;
    event.u.stream.msgs = (int64_t)(last_seq - first_seq + 1);
    event.u.stream.bytes = 10 * event.u.stream.msgs;
    event.u.stream.last_ts_ns = (int64_t)last_seq * NS_PER_S;
    event.u.stream.created_ns = 1;
    world_post(&world, &event);
}

/* The origin has the messages from first_seq to 100, and its mirror those up to 90. */
static void put_pair(const char *name, const char *config, const char *mirror,
                     const char *mirror_config, uint64_t first_seq)
{
    for (int second = 0; second < 3; second++) {
        struct event event = world_mirror("APP", mirror, name, WORLD_MS);
        world_second(&world);
        put_stream(mirror, 3, 1, 90);
        world_post(&world, &event);
        put_stream(name, 0, first_seq, 100);
    }
    plan_world_config(mirror, "rg2-n1", name, NULL, mirror_config);
    plan_world_config(name, "rg1-n1", NULL, "s.X", config);
}

static void put_worker(uint64_t ack_seq)
{
    struct event worker = {
        .type = EVT_CONSUMER,
        .u.consumer = {.server = "rg1-n1",
                       .cluster = "rg1",
                       .account = "APP",
                       .stream = "X",
                       .consumer = "w",
                       .is_leader = true,
                       .ack_seq = ack_seq,
                       .delivered_seq = 95,
                       .raw = "{\"durable_name\":\"w\",\"deliver_policy\":\"all\"}"}};
    world_post(&world, &worker);
}

static void put_x(const char *config, uint64_t first_seq)
{
    put_pair("X", config, "X_M", MIRROR("X", ""), first_seq);
    put_worker(95);
}

static void put_tail(uint64_t first_seq, uint64_t last_seq, const char *config)
{
    put_stream("FARSHORE_TAIL_X", 0, first_seq, last_seq);
    plan_world_config("FARSHORE_TAIL_X", "rg1-n1", NULL, NULL, config);
}

static void kill_primary(void)
{
    world.is_alive[0] = world.is_alive[1] = world.is_alive[2] = false;
    world_conn(&world, "rg1", CONN_LOST);
    world_seconds(&world, 20);
    assert_int_equal(world_region(&world, "rg1").verdict, VERDICT_DOWN);
}

static void make(enum plan_verb verb, bool keeps_names)
{
    const struct plan_request request = {
        .verb = verb, .keeps_names = keeps_names, .max_sequence_gap = max_gap};
    plan_destroy(plan);
    guard_report_end(&report);
    plan = plan_make(world.model, &facts, &request, alloc_heap());
    assert_false(plan->has_failed);
    guard_evaluate(world.model, &facts, plan, GUARD_ALL, alloc_heap(), &report);
    strbuf_reset(&phrase);
    plan_phrase(plan, NULL, 0, &phrase);
}

/* NULL: the report has none of that id. */
static const struct guard_finding *finding(const char *id)
{
    for (uint32_t i = 0; i < report.count; i++) {
        if (strcmp(report.rows[i].id, id) == 0) {
            return &report.rows[i];
        }
    }
    return NULL;
}

static const struct guard_finding *required_finding(const char *id)
{
    const struct guard_finding *found = finding(id);
    FS_ASSERT(found != NULL);
    return found;
}

static void expect(const char *id, enum guard_state state, const char *words)
{
    const struct guard_finding *row = finding(id);
    if (row == NULL || row->state != state || strstr(row->text, words) == NULL) {
        fail_msg("%s: %s", id, row != NULL ? row->text : "no finding");
    }
}

static struct json_span body_of(const char *id)
{
    return json_span_text(plan_world_step(plan, id)->body);
}

static const char *value_of(const char *id, const char *name)
{
    return plan_step_value(plan_world_step(plan, id), name);
}

static int begin(void **state)
{
    (void)state;
    world_begin(&world, 7);
    world.version = "2.12.15";
    world.leader = 6;
    world_seconds(&world, 5);
    max_gap = 0;
    facts = (struct plan_facts){.is_dry = true};
    strbuf_init(&phrase, alloc_heap());
    return 0;
}

static int end(void **state)
{
    plan_destroy(plan);
    plan = NULL;
    guard_report_end(&report);
    strbuf_destroy(&phrase);
    return plan_world_end(state);
}

/* The origin has the messages from 11 to 100, and its mirror those from 81 to 90. */
static struct tail_record plan_with_short_mirror(const char *config, const char *mirror_config)
{
    struct tail_record record;
    put_pair("X", config, "X_M", mirror_config, 11);
    put_stream("X_M", 3, 81, 90);
    kill_primary();
    make(VERB_FAILOVER, true);
    assert_true(
        tail_record_parse(json_span_text(value_of("mirror.X_M", PLAN_TAIL_RECORD)), &record));
    return record;
}

static void the_record_has_what_a_mirror_with_a_lower_limit_had_dropped(void **)
{
    struct tail_record record = plan_with_short_mirror(ORIGIN("X", LIMITS ",\"max_msgs\":1000"),
                                                       MIRROR_WITH("\"max_msgs\":10"));
    assert_int_equal(record.after_seq, 90);
    assert_int_equal(record.mirror_first_seq, 81);
    assert_int_equal(tail_record_needed_after(&record), 10);
    tail_record_note_start(&record, 85, 3); /* as the run finds the promoted mirror */
    assert_int_equal(record.mirror_first_seq, 85);
    assert_false(record.has_earlier); /* so no failback deletes its folders */
}

static void what_has_expired_in_the_mirror_was_not_dropped(void **)
{
    const struct tail_record record = plan_with_short_mirror(
        ORIGIN("X", LIMITS ",\"max_age\":1000"), MIRROR_WITH("\"max_age\":1000"));
    assert_int_equal(record.mirror_first_seq, 0);
    assert_int_equal(tail_record_needed_after(&record), 90);
}

static void publishers_come_first_and_the_origin_gets_its_own_config(void **state)
{
    (void)state;
    put_x(
        ORIGIN(
            "X", LIMITS
            ",\"max_age\":9007199254740993,\"placement\":{\"tags\":[\"ssd\"]},\"num_replicas\":5"),
        1);
    put_tail(1, 100, TAIL);
    kill_primary();
    make(VERB_FAILOVER, true);
    assert_string_equal(phrase.text, "failover rg2 1 delete-origins");
    assert_string_equal(
        plan_world_ids(plan),
        FENCE_X " keep promote.X verify.X hold.X trial.X erase.X mirror.X fence.X_M drain.X_M "
                "unreserve.X_M promote.X_M consumer.X.w consumers.X verify.X_M wake-clients.X "
                "prove.X_M remove.X_M mirror.X_M");
    struct json_span config = body_of("promote.X_M");
    assert_true(json_u64(config, "max_age") == 9007199254740993 &&
                json_u64(config, "num_replicas") == 3);
    assert_true(json_is_text(config, "placement.cluster", "rg2") &&
                !json_has(config, "placement.tags"));
    assert_true(
        json_is_text(plan_find_home(body_of("mirror.X_M")), "",
                     "{\"tags\":[\"ssd\"],\"cluster\":\"rg1\",\"declared\":{\"tags\":[\"ssd\"]}}"));
    assert_string_equal(plan_world_step(plan, "hold.X")->body,
                        "{\"max_bytes\":1000,\"future\":18446744073709551615,\"subjects\":{held}}");
    assert_string_equal(value_of("hold.X", "held"), "[\"_HELD.FARSHORE_TAIL_X.90\"]");
    struct json_span record = json_span_text(value_of("mirror.X_M", PLAN_TAIL_RECORD));
    assert_true(json_u64(record, "after_seq") == 90 && json_u64(record, "lost_at_least") == 10);
    assert_true(json_is_text(body_of("consumer.X.w"), "config.deliver_policy", "all"));
    assert_string_equal(value_of("consumer.X.w", "ack_seq"),
                        "90"); /* 91 to 95 will be new messages */
    expect("G33", GUARD_GO, "tail mirror");
}

static void the_subjects_are_free_before_a_promotion_by_restore(void **state)
{
    (void)state;
    world.version = "2.11.17";
    world_seconds(&world, 12);
    put_x(ORIGIN("X", LIMITS), 1);
    kill_primary();
    make(VERB_FAILOVER, true);
    assert_non_null(strstr(plan_world_ids(plan), " drain.X_M unreserve.X_M snapshot.X_M prove.X_M "
                                                 "delete.X_M restore.X_M open.X_M "));
}

static void dns_does_not_wait_for_a_copy(void **state)
{
    static const char *const old[] = {"192.0.2.10"}, *const new[] = {"198.51.100.10"};
    static const struct plan_target targets[] = {{"rg1", old, 1}, {"rg2", new, 1}};
    static const struct plan_record record = {.name = "api.example.org.",
                                              .type = "A",
                                              .provider = "main",
                                              .is_atomic = true,
                                              .targets = targets,
                                              .target_count = 2,
                                              .values = old,
                                              .value_count = 1};
    (void)state;
    facts.records = &record;
    facts.record_count = 1;
    put_x(ORIGIN("X", LIMITS), 1);
    kill_primary();
    make(VERB_FAILOVER, true);
    assert_non_null(
        strstr(plan_world_ids(plan), "promote.X verify.X flip.main trial.X erase.X mirror.X"));
}

static void a_name_is_never_left_without_a_stream_and_buckets_come_first(void **state)
{
    (void)state;
    put_pair("A", ORIGIN("A", LIMITS), "A_M", MIRROR("A", ""), 1);
    put_pair("KV_X", ORIGIN("KV_X", LIMITS), "KV_X_M", MIRROR("KV_X", ""), 1);
    kill_primary();
    make(VERB_FAILOVER, true);
    const char *bucket = strstr(plan_world_ids(plan), "erase.KV_X mirror.KV_X ");
    assert_true(bucket != NULL && strstr(bucket, "erase.A mirror.A ") != NULL);
}

static void a_listed_stream_has_its_name_before_buckets_of_a_lower_rank(void **state)
{
    static const char *const entries[] = {"APP/B", "APP/*"};
    const struct plan_request request = {
        .verb = VERB_FAILOVER, .keeps_names = true, .priority = {entries, 2}};
    (void)state;
    put_pair("A", ORIGIN("A", LIMITS), "A_M", MIRROR("A", ""), 1);
    put_pair("B", ORIGIN("B", LIMITS), "B_M", MIRROR("B", ""), 1);
    put_pair("KV_X", ORIGIN("KV_X", LIMITS), "KV_X_M", MIRROR("KV_X", ""), 1);
    kill_primary();
    plan = plan_make(world.model, &facts, &request, alloc_heap());
    assert_true(plan_world_step(plan, "erase.B") < plan_world_step(plan, "erase.KV_X"));
    assert_true(plan_world_step(plan, "erase.KV_X") < plan_world_step(plan, "erase.A"));
}

/* The state of the phrase's guard in a run with this --waive, which may be NULL, and this phrase. */
static enum guard_state confirm(const char *waiver, const char *typed)
{
    struct plan_facts run = facts;
    run.is_dry = false;
    run.typed = typed;
    run.waivers = &(struct plan_waiver){waiver};
    run.waiver_count = waiver != NULL;
    guard_report_end(&report);
    guard_evaluate(world.model, &run, plan, GUARD_ALL, alloc_heap(), &report);
    return finding("G11")->state;
}

/* The meta leader may still list the reserving subject that the step before has removed. */
static void a_swap_leaves_an_overlap_with_its_interim_stream_to_the_servers(void **state)
{
    struct plan_owner owner = {"APP", "s.X", "X_M"};
    (void)state;
    put_x(ORIGIN("X", LIMITS), 1);
    kill_primary();
    make(VERB_FAILOVER, true);
    struct plan_facts resumed = facts;
    resumed.owners = &owner;
    resumed.owner_count = 1;
    size_t promote = plan_find_step(plan, "promote.X_M");
    guard_report_end(&report);
    guard_evaluate(world.model, &resumed, plan, promote, alloc_heap(), &report);
    assert_int_equal(required_finding("G8")->state, GUARD_GO);
    owner.stream = "OTHER";
    guard_report_end(&report);
    guard_evaluate(world.model, &resumed, plan, promote, alloc_heap(), &report);
    assert_int_equal(required_finding("G8")->state, GUARD_STOP);
}

static void a_work_queue_copies_only_its_open_jobs(void **state)
{
    (void)state;
    put_x(ORIGIN("X", "\"retention\":\"workqueue\""), 81);
    put_worker(84);
    kill_primary();
    make(VERB_FAILOVER, true);
    assert_true(json_is_text(body_of("mirror.X"), "retention", "workqueue"));
    assert_string_equal(value_of("mirror.X", PLAN_FIRST_SEQ), "81");
    expect("G23:X", GUARD_GO, "up to 6 messages");
    assert_string_equal(guard_result_name(finding("G23:X")), "NOTE");
}

static void jobs_that_finished_behind_a_stuck_one_need_a_waiver(void **state)
{
    (void)state;
    put_x(ORIGIN("X", "\"retention\":\"workqueue\""), 81);
    put_worker(80);
    struct event origin = world_stream("APP", "X", 0, 1082);
    origin.u.stream.first_seq = 81;
    origin.u.stream.msgs = 1;
    origin.u.stream.created_ns = 1;
    world_post(&world, &origin);
    kill_primary();
    make(VERB_FAILOVER, true);
    expect("G23:X", GUARD_WARN, "may be delivered again");
}

static void a_waiver_still_confirms_when_its_warning_has_become_a_note(void **state)
{
    struct strbuf typed;
    strbuf_init(&typed, alloc_heap());
    jobs_that_finished_behind_a_stuck_one_need_a_waiver(state);
    plan_phrase(plan, &(struct plan_waiver){"G23:X"}, 1, &typed);
    assert_int_equal(confirm("G23:X", typed.text), GUARD_GO);

    struct stream_row *origin = &world.model->streams[model_find_stream(world.model, "APP", "X")];
    origin->msgs = (int64_t)(origin->last_seq - origin->first_seq + 1);
    make(VERB_FAILOVER, true);
    assert_string_equal(guard_result_name(finding("G23:X")), "NOTE");
    assert_int_equal(confirm("G23:X", typed.text), GUARD_GO);
    assert_int_equal(confirm(NULL, typed.text), GUARD_STOP);
    strbuf_destroy(&typed);
}

static void a_deleted_queue_needs_no_waiver_for_redelivery(void **state)
{
    (void)state;
    put_x(ORIGIN("X", "\"retention\":\"workqueue\""), 81);
    put_pair("Y", ORIGIN("Y", LIMITS), "Y_M", MIRROR("Y", ""), 1);
    world.model->streams[model_find_stream(world.model, "APP", "X")].gone_mono_ns =
        world.model->mono_ns;
    kill_primary();
    make(VERB_FAILOVER, true);
    expect("G7", GUARD_GO, "it was deleted");
    assert_null(finding("G23:X"));
}

static void make_accepting(const struct accept_entry *entry)
{
    const struct plan_request request = {
        .verb = VERB_FAILOVER, .keeps_names = true, .accept = {entry, 1, sizeof(*entry)}};
    plan_destroy(plan);
    guard_report_end(&report);
    plan = plan_make(world.model, &facts, &request, alloc_heap());
    guard_evaluate(world.model, &facts, plan, GUARD_ALL, alloc_heap(), &report);
}

static void a_risk_is_accepted_only_for_its_stream_and_within_its_limit(void **state)
{
    static const struct accept_entry within = {"APP/*", RISK_REDELIVERY, 6, "idempotent"},
                                     below = {"APP/X", RISK_REDELIVERY, 5, "idempotent"},
                                     other_stream = {"APP/Y", RISK_REDELIVERY, 6, "idempotent"},
                                     other_risk = {"APP/X", RISK_LOSS, 6, "idempotent"};
    struct guard_accepted confirmed = {.alloc = alloc_heap()};
    (void)state;
    put_x(ORIGIN("X", "\"retention\":\"workqueue\""), 81);
    put_worker(84);
    kill_primary();
    make_accepting(&within);
    expect("G23:X", GUARD_GO, "may be delivered again (accepted: idempotent)");
    assert_string_equal(guard_result_name(finding("G23:X")), "ACCEPTED");
    assert_false(required_finding("G23:X")->is_waivable);
    guard_accepted_add(&confirmed, world.model, &report);
    make_accepting(&other_stream);
    assert_string_equal(guard_result_name(finding("G23:X")), "NOTE");
    make_accepting(&other_risk);
    assert_string_equal(guard_result_name(finding("G23:X")), "NOTE");
    make_accepting(&below);
    expect("G23:X", GUARD_WARN, "(failover.accept covers at most 5)");

    guard_accepted_keep_risks(&confirmed, world.model, &report);
    assert_true(required_finding("G23:X")->is_waived);
    assert_false(required_finding("G33:X")->is_waived);
    guard_accepted_end(&confirmed);
    assert_false(accept_covers(&within, -1));
}

static void a_work_queue_without_open_jobs_needs_no_waiver(void **state)
{
    (void)state;
    put_x(ORIGIN("X", "\"retention\":\"workqueue\""), 81);
    put_worker(90);
    kill_primary();
    make(VERB_FAILOVER, true);
    expect("G23", GUARD_GO, "has no message after the last known ack floor");
}

static void the_markers_of_a_gap_are_no_jobs_to_deliver_again(void **state)
{
    (void)state;
    max_gap = 100000;
    put_x(ORIGIN("X", "\"retention\":\"workqueue\""), 81);
    put_worker(90);
    kill_primary();
    make(VERB_FAILOVER, true);
    max_gap = 0;
    assert_true(plan_find_step(plan, "fill.X") < plan_find_step(plan, "promote.X"));
    put_stream("X_M", 3, 1, 2000);
    guard_report_end(&report);
    guard_evaluate(world.model, &facts, plan, plan_find_step(plan, "promote.X"), alloc_heap(),
                   &report);
    assert_null(finding("G23:X"));
}

static void an_empty_mirror_of_a_work_queue_has_nothing_to_deliver_again(void **state)
{
    (void)state;
    put_x(ORIGIN("X", "\"retention\":\"workqueue\""), 81);
    put_worker(80);
    put_stream("X_M", 3, 91, 90);
    kill_primary();
    make(VERB_FAILOVER, true);
    expect("G23", GUARD_GO, "has no message to deliver again");
}

static void jobs_that_were_done_but_not_replicated_are_not_reconciled(void **state)
{
    (void)state;
    put_x(ORIGIN("X", "\"retention\":\"workqueue\""), 96);
    put_tail(1, 100, TAIL);
    kill_primary();
    make(VERB_FAILOVER, true);
    assert_string_equal(value_of("mirror.X", PLAN_FIRST_SEQ), "91");
    assert_string_equal(value_of("hold.X", "held"), "[\"_HELD.FARSHORE_TAIL_X.95\"]");
}

static void a_tail_mirror_that_a_move_has_just_deleted_is_not_held(void **state)
{
    static const struct plan_origin listed[] = {
        {.account = "APP", .stream = "FARSHORE_TAIL_X", .is_assigned = true},
        {.account = "APP", .stream = "X", .is_assigned = true}};
    (void)state;
    put_x(ORIGIN("X", LIMITS), 1);
    put_tail(1, 100, TAIL);
    struct event copy = world_mirror("APP", "FARSHORE_COPY_rg2_X", "X", WORLD_MS);
    put_stream("FARSHORE_COPY_rg2_X", 3, 1, 80);
    world_post(&world, &copy);
    kill_primary();
    facts.origins = listed;
    facts.origin_count = 2;
    make(VERB_FAILOVER, true);
    assert_true(plan->streams[0].unseen.is_asked);
    assert_non_null(strstr(plan_world_ids(plan), "hold.X"));
    facts.origins = listed + 1;
    facts.origin_count = 1;
    make(VERB_FAILOVER, true);
    assert_null(strstr(plan_world_ids(plan), "hold.X"));
    expect("G33:X", GUARD_WARN, "X has no tail mirror");
}

static void interest_comes_after_the_consumers(void **state)
{
    (void)state;
    put_x(ORIGIN("X", "\"retention\":\"interest\""), 81);
    kill_primary();
    make(VERB_FAILOVER, true);
    assert_true(json_is_text(body_of("promote.X_M"), "retention", "limits"));
    assert_true(json_is_text(body_of("configure.X"), "retention", "interest"));
    assert_true(plan_find_step(plan, "consumers.X") < plan_find_step(plan, "configure.X"));
    /* From the fence on, an application's update may set the retention. */
    assert_true(plan_find_step(plan, "consumer.X.w") < plan_find_step(plan, "fence.X_M"));
    assert_true(json_member(json_get(body_of("promote.X_M"), "metadata"), PLAN_PROVISIONAL).length >
                0);
    assert_false(json_has(body_of("configure.X"), "metadata"));
}

static void only_the_copy_has_a_placement_that_its_owner_did_not_declare(void **state)
{
    (void)state;
    put_x(ORIGIN("X", LIMITS), 1);
    kill_primary();
    make(VERB_FAILOVER, true);
    assert_true(json_is_text(body_of("mirror.X"), "placement.cluster", "rg2"));
    assert_false(json_has(body_of("promote.X_M"), "placement"));
    assert_false(json_has(body_of("promote.X_M"), "metadata"));
}

static void a_consumer_with_a_history_is_created_with_its_stream(void **state)
{
    (void)state;
    put_x(ORIGIN("X", LIMITS), 1);
    kill_primary();
    max_gap = 100000; /* a gap delays no consumer */
    make(VERB_FAILOVER, true);
    assert_non_null(plan_world_step(plan, "align.X_M"));
    assert_non_null(strstr(value_of("mirror.X", PLAN_PRESETS), "\"ack_seq\":90"));
    assert_string_equal(value_of("mirror.X", PLAN_SERVES), "true");
    assert_true(move_is_reserving(body_of("fence.X_M")));
    assert_false(move_is_reserving(body_of("unreserve.X_M")));
}

static void plan_x_on(const char *version, const char *config)
{
    world.version = version;
    put_x(config, 1);
    kill_primary();
    make(VERB_FAILOVER, true);
}

static void a_consumer_in_memory_comes_with_its_stream_in_an_archive(void **state)
{
    (void)state;
    plan_x_on("2.15.2", ORIGIN("X", LIMITS ",\"storage\":\"memory\""));
    assert_non_null(strstr(value_of("mirror.X", PLAN_PRESETS), "\"needs_archive\":true"));
}

static void a_consumer_that_takes_the_last_slot_comes_with_its_stream(void **state)
{
    (void)state;
    plan_x_on("2.15.2", ORIGIN("X", LIMITS ",\"max_consumers\":1"));
    assert_non_null(strstr(value_of("mirror.X", PLAN_PRESETS), "\"ack_seq\":90"));
    assert_null(strstr(value_of("mirror.X", PLAN_PRESETS), "needs_archive"));
}

static void before_2_15_a_consumer_in_memory_follows_the_copy(void **state)
{
    (void)state;
    plan_x_on("2.14.1", ORIGIN("X", LIMITS ",\"storage\":\"memory\""));
    assert_null(plan_step_value(&plan->steps[plan_find_step(plan, "mirror.X")], PLAN_PRESETS));
}

static void a_bucket_serves_nothing_while_it_copies(void **state)
{
    (void)state;
    put_pair("KV_X",
             "{\"name\":\"KV_X\",\"subjects\":[\"$KV.X.>\"]," LIMITS
             ",\"allow_direct\":true,\"max_msgs_per_subject\":5}",
             "KV_X_M", MIRROR("KV_X", ""), 1);
    kill_primary();
    make(VERB_FAILOVER, true);
    assert_false(json_is_true(body_of("mirror.KV_X"), "allow_direct") ||
                 json_u64(body_of("mirror.KV_X"), "max_msgs_per_subject") > 0);
    assert_true(json_is_true(body_of("promote.KV_X_M"), "allow_direct") &&
                json_u64(body_of("promote.KV_X_M"), "max_msgs_per_subject") == 5);
    expect("G16", GUARD_GO, "0 streams");
}

static void without_the_option_buckets_stay_and_the_plan_says_what_is_down(void **state)
{
    (void)state;
    put_x(ORIGIN("X", LIMITS ",\"max_msgs\":1000"), 1);
    put_pair("KV_X", ORIGIN("KV_X", LIMITS), "KV_X_M", MIRROR("KV_X", ""), 1);
    kill_primary();
    make(VERB_FAILOVER, false);
    assert_string_equal(phrase.text, "failover rg2 2");
    assert_string_equal(plan_world_ids(plan), FENCE_X " keep promote.X consumer.X.w verify.X");
    assert_non_null(strstr(plan->streams[0].naming.stays_down, "its mirror is not promoted"));
    assert_string_equal(plan->streams[1].naming.stays_down,
                        "consumer w, for clients that name the stream X");
    assert_string_equal(plan->streams[1].naming.differences, "max_msgs unlimited instead of 1,000");
    assert_true(finding("G33") == NULL && finding("G34") == NULL && finding("G36") == NULL);
}

static void each_fault_of_a_tail_mirror_is_a_warning_with_a_count(void **state)
{
    static const struct {
        uint64_t first_seq, last_seq;
        const char *config, *words;
    } rows[] = {{0, 0, NULL, "X has no tail mirror: up to "},
                {1, 60, TAIL, "was lagging"},
                {97, 100, "{\"max_bytes\":50}", "is too small"}};
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        put_x(ORIGIN("X", LIMITS), 1);
        if (rows[i].config != NULL) {
            put_tail(rows[i].first_seq, rows[i].last_seq, rows[i].config);
        }
        kill_primary();
        make(VERB_FAILOVER, true);
        expect("G33:X", GUARD_WARN, rows[i].words);
        const struct plan_stream *stream = &plan->streams[0];
        assert_int_equal(stream->naming.unrecoverable, stream->loss.high - (i == 2 ? 4 : 0));
        end(state);
        begin(state);
    }
}

/* An idle origin whose last sequence is one past its mirror's, and a tail mirror that is empty. */
static void put_idle(int64_t origin_msgs, const char *tail_config)
{
    for (int second = 0; second < 3; second++) {
        struct event link = world_mirror("APP", "X_M", "X", WORLD_MS);
        struct event origin = world_stream("APP", "X", 0, 91);
        struct event tail = world_stream("APP", "FARSHORE_TAIL_X", 0, 0);
        origin.u.stream.first_seq = 1;
        origin.u.stream.msgs = origin_msgs;
        origin.u.stream.created_ns = 1;
        origin.u.stream.last_ts_ns = tail.u.stream.created_ns = 91 * NS_PER_S;
        world_second(&world);
        put_stream("X_M", 3, 1, 90);
        world_post(&world, &link);
        world_post(&world, &origin);
        world_post(&world, &tail);
    }
    plan_world_config("X_M", "rg2-n1", "X", NULL, MIRROR("X", ""));
    plan_world_config("X", "rg1-n1", NULL, "s.X", ORIGIN("X", LIMITS));
    plan_world_config("FARSHORE_TAIL_X", "rg1-n1", NULL, NULL, tail_config);
}

static void a_tail_mirror_needs_only_what_its_origin_holds_by_day_and_by_night(void **state)
{
    static const struct {
        int64_t origin_msgs;
        const char *config;
        enum plan_tail_state tail;
    } rows[] = {{90, "{\"sources\":[{\"opt_start_seq\":91}]}", PLAN_TAIL_FOLLOWING},
                {90, "{\"sources\":[{\"opt_start_seq\":92}]}", PLAN_TAIL_SMALL},
                {91, TAIL, PLAN_TAIL_SMALL}};
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        put_idle(rows[i].origin_msgs, rows[i].config);
        world_pass(&world, 100 * WORLD_MS);
        world_tick(&world);
        make(VERB_FAILOVER, true);
        assert_int_equal(plan->streams[0].naming.tail, rows[i].tail);
        kill_primary();
        make(VERB_FAILOVER, true);
        assert_int_equal(plan->streams[0].naming.tail, rows[i].tail);
        end(state);
        begin(state);
    }
}

static void kill_gated_primary(unsigned gates)
{
    for (unsigned i = 0; i < gates; i++) {
        world.has_gate[i] = TRI_YES;
    }
    world_seconds(&world, 1);
    kill_primary();
    make(VERB_FAILOVER, true);
}

static void gates_need_no_tail_mirror_and_no_waiver(void **state)
{
    (void)state;
    put_x(ORIGIN("X", LIMITS), 1);
    kill_gated_primary(3);
    expect("G33", GUARD_GO, "a frozen or cut-off server passes no gate");
    assert_null(finding("G33:X"));
    const struct plan_stream *stream = &plan->streams[0];
    assert_int_equal(stream->naming.unrecoverable, 0);
    assert_int_equal(stream->naming.recoverable, stream->loss.high);
    assert_false(stream->naming.has_tail_mirror);
    assert_true(json_is_text(json_span_text(stream->record), "tail", "gate"));
    assert_true(json_is_true(json_span_text(stream->record), "lacks_tail_mirror"));
}

static void poll_watchers(bool does_first_reply, bool is_first_stalled)
{
    for (unsigned i = does_first_reply ? 0 : 1; i < 3; i++) {
        world_post(&world, &(struct event){.type = EVT_WATCHER,
                                           .u.watcher = {.server = world_server_name(i),
                                                         .region = "rg1",
                                                         .is_stalled = i == 0 && is_first_stalled,
                                                         .free_bytes = -1}});
    }
    world_post(&world, &(struct event){.type = EVT_WATCHER_POLL, .u.watcher_poll.region = "rg1"});
}

/* The silent region may only be cut off, and then passes no gate. */
static void a_watcher_that_was_broken_before_the_outage_is_a_warning(void **state)
{
    for (int stalls = 0; stalls < 2; stalls++) {
        put_x(ORIGIN("X", LIMITS), 1);
        poll_watchers(true, false);
        poll_watchers(stalls, stalls);
        poll_watchers(stalls, stalls);
        kill_gated_primary(3);
        world_post(&world,
                   &(struct event){.type = EVT_WATCHER_POLL, .u.watcher_poll.region = "rg1"});
        make(VERB_FAILOVER, true);
        expect("G33", GUARD_WARN, "the watcher of rg1-n1 did not work before the outage");
        assert_true(json_is_text(json_span_text(plan->streams[0].record), "tail", "gate"));
        end(state);
        begin(state);
    }
}

/* The counts are those that are read from the text of earlier releases, which ended in `released`. */
static void expect_outcome(const char *before, const char *after, const char *released)
{
    char outcome[RUN_OUTCOME_BYTES], expected[RUN_OUTCOME_BYTES];
    char json[COUNTS_BYTES], json_of_text[COUNTS_BYTES];
    const struct outcome_counts counts = plan_outcome_print(plan, outcome);
    (void)snprintf(expected, sizeof(expected), "%s, %d-%d messages %s", before, (int)plan->loss.low,
                   (int)plan->loss.high, released);
    const struct outcome_counts in_text = outcome_counts_read(NULL, expected);
    assert_string_equal(outcome_counts_json(&counts, json),
                        outcome_counts_json(&in_text, json_of_text));
    (void)snprintf(expected, sizeof(expected), "%s, %d-%d messages %s", before, (int)plan->loss.low,
                   (int)plan->loss.high, after);
    assert_string_equal(outcome, expected);
}

static void the_outcome_calls_messages_stranded_only_if_a_reconcile_can_copy_them(void **state)
{
    put_x(ORIGIN("X", LIMITS), 1);
    kill_gated_primary(3);
    expect_outcome("1 stream failed over", "stranded in rg1, 0 known to be lost",
                   "stranded in rg1, 0 lost");
    end(state);
    begin(state);
    put_x(ORIGIN("X", LIMITS), 1);
    kill_gated_primary(0);
    expect_outcome("1 stream failed over", "lost", "lost");
    make(VERB_PROMOTE, false);
    expect_outcome("1 mirror promoted", "stranded in rg1, 0 known to be lost",
                   "stranded in rg1, 0 lost");
}

static void a_reconciles_outcome_says_that_it_reads_only_some_streams(void **state)
{
    struct plan_stream streams[2] = {{.recovery.reads_tail_mirror = true}};
    const struct plan reconcile = {.verb = VERB_RECONCILE, .streams = streams, .stream_count = 2};
    char outcome[RUN_OUTCOME_BYTES];
    (void)state;
    plan_outcome_print(&reconcile, outcome);
    assert_string_equal(
        outcome, "1 of 2 streams reconciled (the others have no tail mirror or folder to read)");
    streams[1].recovery.reads_folders = true;
    plan_outcome_print(&reconcile, outcome);
    assert_string_equal(outcome, ""); /* the run counts the streams itself */
}

static void a_tail_mirror_is_still_held_where_there_are_gates(void **state)
{
    (void)state;
    put_x(ORIGIN("X", LIMITS), 1);
    put_tail(1, 60, TAIL);
    kill_gated_primary(3);
    expect("G33", GUARD_GO, "the gates of rg1");
    assert_non_null(plan_world_step(plan, "hold.X"));
}

static void gates_cover_neither_memory_nor_a_server_without_one(void **state)
{
    put_x(ORIGIN("X", LIMITS), 1);
    kill_gated_primary(2);
    expect("G33:X", GUARD_WARN, "X has no tail mirror");
    end(state);
    begin(state);
    put_x(ORIGIN("X", LIMITS ",\"storage\":\"memory\""), 1);
    kill_gated_primary(3);
    expect("G33:X", GUARD_WARN, "a gate cannot save a stream in memory");
}

static void gates_do_not_save_increments_that_a_counter_has_dropped(void **state)
{
    static const char config[] = ORIGIN("X", LIMITS COUNTERS ",\"max_msgs_per_subject\":1");
    put_x(config, 1);
    kill_gated_primary(3);
    expect("G33:X", GUARD_WARN, "its files have only each counter's last increments");
    assert_int_equal(plan->streams[0].naming.unrecoverable, plan->streams[0].loss.high);
    assert_true(json_is_text(json_span_text(plan->streams[0].record), "tail", "gate"));
    end(state);
    begin(state);
    put_x(config, 1);
    put_tail(1, 60, TAIL);
    kill_gated_primary(3);
    assert_null(finding("G33:X"));
    assert_int_equal(plan->streams[0].naming.unrecoverable, 0);
}

static void a_mirror_that_would_drop_writes_is_corrected_before_it_takes_them(void **state)
{
    static const char origin[] = ORIGIN("X", LIMITS ",\"max_bytes\":900" WINDOW(90));
    static const char mirror[] =
        MIRROR_WITH("\"retention\":\"interest\",\"max_bytes\":50,\"max_age\":1000000000");
    put_pair("X", origin, "X_M", mirror, 1);
    kill_primary();
    make(VERB_FAILOVER, false);
    struct json_span config = body_of("promote.X");
    assert_true(json_is_text(config, "retention", "limits") && !json_has(config, "max_age"));
    assert_int_equal(json_u64(config, "max_bytes"), 900);
    assert_int_equal(json_u64(config, "duplicate_window"), 90 * NS_PER_S);
    assert_non_null(value_of("promote.X", PLAN_CORRECTS));
    assert_null(plan->streams[0].naming.differences);

    /* The interim stream reserves no space, and the mirror comes back as its owner made it. */
    make(VERB_FAILOVER, true);
    assert_int_equal(json_u64(body_of("promote.X"), "max_bytes"), 0);
    assert_int_equal(json_u64(body_of("mirror.X_M"), "max_bytes"), 50);
    assert_null(value_of("promote.X_M", PLAN_CORRECTS));
    end(state);

    /* The mirror is deleted before its restore, which therefore asks for no more space. */
    begin(state);
    world.version = "2.10.27";
    world_seconds(&world, 12);
    put_pair("X", origin, "X_M", mirror, 1);
    kill_primary();
    make(VERB_FAILOVER, false);
    assert_non_null(strstr(body_of("restore.X").text, "\"retention\":\"limits\",\"max_bytes\":50"));
    assert_int_equal(json_u64(body_of("open.X"), "max_bytes"), 900);
    assert_true(value_of("restore.X", PLAN_CORRECTS) && value_of("open.X", PLAN_CORRECTS));
}

static void a_sealed_mirror_leaves_only_its_own_stream_out(void **state)
{
    (void)state;
    put_pair("X", ORIGIN("X", LIMITS), "X_M", MIRROR_WITH("\"sealed\":true"), 1);
    put_pair("Y", ORIGIN("Y", LIMITS), "Y_M", MIRROR("Y", ""), 1);
    kill_primary();
    make(VERB_FAILOVER, true);
    expect("G7", GUARD_WARN, "X is left out: its mirror X_M is sealed");
    assert_true(plan_find_step(plan, "promote.X") == SIZE_MAX);
    assert_null(value_of("promote.Y", PLAN_CORRECTS));
}

static void a_stream_that_cannot_keep_its_name_is_promoted_and_never_deleted(void **state)
{
    static const struct {
        const char *version, *config, *mirror, *words;
    } rows[] = {
        {"2.9.10", ORIGIN("X", LIMITS), MIRROR("X", ""), "2.10 or later"},
        {"2.11.17", ORIGIN("X", LIMITS ",\"storage\":\"memory\""), MIRROR("X", ""), "in memory"},
        {"2.12.15", ORIGIN("X", LIMITS), MIRROR("X", ",\"filter_subject\":\"s.a\""), "filtered"},
        {"2.12.15", ORIGIN("X", LIMITS COUNTERS ",\"storage\":\"memory\""), MIRROR("X", ""),
         "refuse every increment"},
        {"2.12.15", ORIGIN("X", LIMITS COUNTERS), MIRROR_WITH("\"allow_msg_ttl\":true"),
         "refuse every increment"},
        {"2.12.15", ORIGIN("X", LIMITS ",\"allow_msg_schedules\":true"), MIRROR("X", ""),
         "schedules"},
        {"2.12.15", ORIGIN("X", "\"retention\":\"workqueue\""), MIRROR("X", ""),
         "without a known consumer"}};
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        world.version = rows[i].version;
        world_seconds(&world, 12);
        put_pair("X", rows[i].config, "X_M", rows[i].mirror, 1);
        kill_primary();
        make(VERB_FAILOVER, true);
        expect("G36", GUARD_WARN, rows[i].words);
        assert_null(strstr(phrase.text, "delete-origins"));
        assert_true(plan_find_step(plan, "erase.X") == SIZE_MAX &&
                    plan_find_step(plan, "verify.X") != SIZE_MAX);
        end(state);
        begin(state);
    }
}

static void counters_keep_their_name_and_are_promoted_by_restore(void **state)
{
    (void)state;
    put_x(ORIGIN("X", LIMITS COUNTERS), 1);
    kill_primary();
    make(VERB_FAILOVER, true);
    assert_true(plan_find_step(plan, "erase.X") != SIZE_MAX);
    assert_true(plan_find_step(plan, "promote.X") == SIZE_MAX);
    assert_true(json_is_true(body_of("open.X"), "allow_msg_counter"));
    assert_false(json_has(body_of("mirror.X"), "allow_msg_counter"));
    assert_true(json_is_true(body_of("open.X_M"), "allow_msg_counter"));
    assert_false(json_has(body_of("mirror.X_M"), "allow_msg_counter"));
}

static void forgotten_message_ids_are_a_warning_if_the_window_is_long(void **state)
{
    static const struct {
        const char *version, *config;
        bool warns;
    } rows[] = {{"2.12.15", ORIGIN("X", LIMITS WINDOW(600)), true},
                {"2.12.15", ORIGIN("X", LIMITS WINDOW(120)), false},
                {"2.12.15", ORIGIN("X", LIMITS WINDOW(600) COUNTERS), false}, /* restored */
                {"2.11.17", ORIGIN("X", LIMITS WINDOW(600)), false}};
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        world.version = rows[i].version;
        world_seconds(&world, 12);
        put_x(rows[i].config, 1);
        kill_primary();
        make(VERB_FAILOVER, true);
        if (rows[i].warns) {
            expect("G23:X", GUARD_WARN, "stored twice, even within its duplicate_window of 10m");
        } else {
            assert_null(finding("G23:X"));
        }
        end(state);
        begin(state);
    }
}

static void missing_delete_markers_are_a_warning_only_with_a_durable_consumer(void **state)
{
    for (int is_read = 0; is_read < 2; is_read++) {
        put_pair("X", ORIGIN("X", LIMITS ",\"subject_delete_marker_ttl\":1000000000"), "X_M",
                 MIRROR("X", ""), 1);
        if (is_read) {
            put_worker(90);
        }
        kill_primary();
        make(VERB_FAILOVER, true);
        const struct guard_finding *row = report.rows;
        while (row < report.rows + report.count && strstr(row->text, "no delete marker") == NULL) {
            row++;
        }
        assert_true(row < report.rows + report.count);
        assert_int_equal(row->state, is_read ? GUARD_WARN : GUARD_GO);
        assert_int_equal(row->is_note, !is_read);
        end(state);
        begin(state);
    }
}

static void the_second_copy_needs_room_on_servers_and_in_the_account(void **state)
{
    (void)state;
    struct plan_usage usage = {"APP", "{\"storage\":1000,\"limits\":{\"max_storage\":-1}}"};
    put_x(ORIGIN("X", LIMITS ",\"num_replicas\":3"), 1); /* 900 bytes for each replica */
    kill_primary();
    make(VERB_FAILOVER, true);
    expect("G34", GUARD_WARN, "not queried");
    facts.room =
        (struct plan_room){stores_of("[" SERVER(0) "," SERVER(0) "," SERVER(0) "]"), &usage, 1};
    make(VERB_FAILOVER, true);
    expect("G34", GUARD_GO, "have enough space");
    usage.raw = "{\"storage\":1000,\"limits\":{\"max_storage\":3699}}";
    make(VERB_FAILOVER, true);
    expect("G34", GUARD_STOP, "account APP has");
    usage.raw = "{\"tiers\":{\"R3\":{\"storage\":300,\"limits\":{\"max_storage\":1000}}}}";
    make(VERB_FAILOVER, true);
    expect("G34", GUARD_GO, "");
    facts.room.servers = stores_of("[" SERVER(999200) "," SERVER(999200) "," SERVER(999200) "]");
    make(VERB_FAILOVER, true);
    expect("G34", GUARD_STOP, "rg2 has");
    facts.room.servers = stores_of("[" SERVER(0) "," SERVER(0) "]");
    make(VERB_FAILOVER, true);
    expect("G34", GUARD_STOP, "needs 3 replicas");
}

/* Streams of 100, 1,000, 500 and 500 bytes in two regions, the first of which has died. */
static void lose_quorum_with_usage(const char *saved, int64_t age_ns)
{
    struct event event = {.type = EVT_ACCOUNT_USAGE, .u.account_usage = {"APP", age_ns, saved}};
    world_end(&world);
    world_begin(&world, 6);
    world_seconds(&world, 5);
    put_pair("A", ORIGIN("A", LIMITS), "A_M", MIRROR("A", ""), 1);
    put_pair("B", ORIGIN("B", LIMITS), "B_M", MIRROR("B", ""), 1);
    put_pair("C", ORIGIN("C", LIMITS), "C_M", MIRROR("C", ""), 1);
    put_pair("D", ORIGIN("D", LIMITS), "D_M", MIRROR("D", ""), 1);
    put_stream("A_M", 3, 81, 90);
    put_stream("C_M", 3, 41, 90);
    put_stream("D_M", 3, 41, 90);
    world_post(&world, &event);
    plan_world_kill(false);
    facts.room =
        (struct plan_room){stores_of("[" SERVER(0) "," SERVER(0) "," SERVER(0) "]"), NULL, 0};
    make(VERB_FAILOVER, true);
    assert_true(plan->awaits_rescue);
}

/* The streams that G34 stops, by their first letters. */
static const char *stopped_for_space(void)
{
    static char names[8];
    size_t count = 0;
    for (uint32_t i = 0; i < report.count; i++) {
        if (strcmp(report.rows[i].id, "G34") == 0 && report.rows[i].state == GUARD_STOP) {
            names[count++] = report.rows[i].scope.stream[0];
        }
    }
    names[count] = '\0';
    return names;
}

#define FREE(bytes) "{\"storage\":0,\"limits\":{\"max_storage\":" #bytes "}}"

static void saved_limits_stop_the_fewest_streams_before_the_rescue(void **state)
{
    (void)state;
    static const char *const rows[][2] = {{FREE(2000), ""},   {FREE(1999), "B"},
                                          {FREE(1100), "B"},  {FREE(1099), "BD"},
                                          {FREE(599), "BCD"}, {FREE(99), "ABCD"}};
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        lose_quorum_with_usage(rows[i][0], 0);
        assert_string_equal(stopped_for_space(), rows[i][1]);
    }
    expect("G34", GUARD_STOP, "as the observer last saw");
}

static void saved_limits_yield_to_queried_ones_and_expire(void **state)
{
    (void)state;
    const struct plan_usage queried = {"APP", FREE(2000)};
    lose_quorum_with_usage(FREE(1), 0);
    facts.room.usages = &queried;
    facts.room.usage_count = 1;
    make(VERB_FAILOVER, true);
    expect("G34", GUARD_GO, "have enough space");
    lose_quorum_with_usage(FREE(1), 25 * 60 * NS_PER_MINUTE);
    expect("G34", GUARD_GO, "need a meta leader");
}

static void the_offer_comes_before_giving_up_the_names(void **state)
{
    (void)state;
    const struct plan_request request = {.verb = VERB_FAILOVER, .keeps_names = true};
    facts.is_dry = true;
    facts.lock = (struct plan_lock){.state = LOCK_FREE, .age_ns = -1};
    facts.journal = (struct plan_journal){.is_writable = TRI_YES, .free_bytes = -1};
    lose_quorum_with_usage(FREE(1099), 0);
    guard_find_offer(world.model, &facts, &request, plan, &report);
    assert_non_null(report.offer.except);
    assert_string_equal(report.offer.except, "APP/B,APP/D");
    const struct guard_finding *stop = required_finding("G34");
    assert_non_null(
        strstr(stop->console_remedy, "Press ^O to plan the other streams. Or press ^N"));
    assert_non_null(strstr(stop->remedy, "--except. Or fail over with --no-keep-names"));
}

static void put_far_mirror(const char *own_mirror)
{
    struct event event = world_mirror("APP", "X_FAR", "X", WORLD_MS);
    put_pair("X", ORIGIN("X", LIMITS), "X_M", own_mirror, 1);
    put_stream("X_FAR", 6, 1, 91);
    world_post(&world, &event);
    kill_primary();
    make(VERB_FAILOVER, true);
}

static void a_mirror_that_is_ahead_fills_the_promoted_one(void **state)
{
    max_gap = 100000;
    put_far_mirror(MIRROR("X", ""));
    expect("G35", GUARD_GO, "until its next write, because another stream copies it");
    assert_non_null(strstr(plan_world_ids(plan), " fill.X promote.X "));
    assert_non_null(
        strstr(plan_world_ids(plan), " fence.X_M align.X_M drain.X_M unreserve.X_M promote.X_M "));
    assert_non_null(strstr(value_of("fill.X", PLAN_COPIES), "\"X_FAR\",\"kind\":\"mirror\""));
    end(state);
    begin(state);
    put_far_mirror("{\"name\":\"X_M\",\"deny_purge\":true,\"mirror\":{\"name\":\"X\"}}");
    expect("G35:X", GUARD_STOP, "the mirror X_FAR may be ahead of X_M, which has deny_purge");
    const struct guard_finding *ahead = finding("G35:X");
    assert_true(ahead != NULL && ahead->is_waivable);
}

/* A process that starts after the death has only the saved config of such a mirror. */
static void a_dead_mirror_counts_as_a_copy_by_its_config(void **state)
{
    (void)state;
    max_gap = 100000;
    put_pair("X", ORIGIN("X", LIMITS), "X_M", MIRROR("X", ""), 1);
    kill_primary();
    world_post(&world, &(struct event){.type = EVT_PAST_STREAM,
                                       .u.past_stream = {.account = "APP",
                                                         .stream = "X_NEAR",
                                                         .cluster = "rg1",
                                                         .last_seq = 100,
                                                         .raw = "{\"mirror\":{\"name\":\"X\"}}"}});
    make(VERB_FAILOVER, true);
    assert_non_null(strstr(value_of("fill.X", PLAN_COPIES), "\"has_unreachable\":true"));
    assert_null(strstr(plan_world_ids(plan), "newest.X"));
    bool is_noted = false;
    for (uint32_t i = 0; i < report.count; i++) {
        is_noted = is_noted || strstr(report.rows[i].text, "gets those again from a reconcile");
    }
    assert_true(is_noted);
}

static void a_further_mirror_is_nudged_unless_it_has_one_replica(void **state)
{
    (void)state;
    put_far_mirror(MIRROR("X", ""));
    assert_non_null(strstr(plan_world_ids(plan), "nudge.X.X_FAR")); /* its config is unknown */
    plan_world_config("X_FAR", world_server_name(6), "X", NULL, "{\"num_replicas\":3}");
    make(VERB_FAILOVER, true);
    assert_non_null(strstr(plan_world_ids(plan), "nudge.X.X_FAR"));
    plan_world_config("X_FAR", world_server_name(6), "X", NULL, "{\"num_replicas\":1}");
    make(VERB_FAILOVER, true);
    assert_null(strstr(plan_world_ids(plan), "nudge."));
}

#define FAN_IN "{\"name\":\"F\"," LIMITS ",\"sources\":[{\"name\":\"X\"}]}"

/* F sources X, and has no subjects. */
static void put_fan_in(unsigned server)
{
    struct event event = {.type = EVT_STREAM_CONFIG,
                          .u.stream_config = {.server = world_server_name(server),
                                              .cluster = world_region_name(server),
                                              .account = "APP",
                                              .stream = "F",
                                              .sources = "X",
                                              .retention = "limits",
                                              .raw = FAN_IN}};
    put_x(ORIGIN("X", LIMITS), 1);
    put_stream("F", server, 1, 100);
    world_post(&world, &event);
    kill_primary();
    make(VERB_FAILOVER, true);
}

static void a_fan_in_gets_its_sources_after_they_have_their_names(void **state)
{
    (void)state;
    put_pair("F", FAN_IN, "F_M", MIRROR("F", ""), 1);
    put_fan_in(0);
    expect("G35", GUARD_GO, "");
    expect("G36", GUARD_GO, "2 streams keep their names");
    assert_true(plan_find_step(plan, "promote.X_M") < plan_find_step(plan, "attach.F"));
    assert_true(plan_find_step(plan, "attach.F") < plan_find_step(plan, "remove.F_M"));
    assert_true(json_has(body_of("attach.F"), "sources"));
    assert_string_equal(value_of("attach.F", PLAN_REPLICATED), "[{\"name\":\"X\",\"seq\":90}]");
    assert_null(strstr(plan_world_step(plan, "trial.F")->body, "sources"));
    assert_false(json_has(body_of("promote.F_M"), "sources"));
    assert_null(strstr(plan_world_step(plan, "fence.F")->undo_body, "subjects"));
    assert_null(plan_world_step(plan, "verify.F")->subject);
    struct json_span copies = json_span_text(value_of("fill.X", PLAN_COPIES));
    assert_true(strstr(copies.text, "\"F_M\"") != NULL && !json_is_true(copies, "has_unreachable"));
    make(VERB_FAILOVER, false);
    assert_true(plan_find_step(plan, "promote.F") == SIZE_MAX);
}

static void a_surviving_sourcing_stream_is_paused_while_its_source_is_copied(void **state)
{
    (void)state;
    put_fan_in(3);
    expect("G35", GUARD_GO, "");
    assert_non_null(strstr(plan_world_ids(plan), " trial.X pause-source.X.F erase.X mirror.X "));
    bool is_noted = false;
    for (uint32_t i = 0; i < report.count; i++) {
        is_noted =
            is_noted || strstr(report.rows[i].text, "F may get an opt_start_seq for its source X");
    }
    assert_true(is_noted);
    assert_non_null(
        strstr(plan_world_ids(plan), " verify.X_M resume-source.X.F wake-clients.X prove.X_M "));
}

static void sequences_are_reserved_for_a_copy_in_the_dead_region(void **state)
{
    put_fan_in(0);
    expect("G35", GUARD_GO, "");
    struct json_span copies = json_span_text(value_of("fill.X", PLAN_COPIES));
    assert_true(json_is_true(copies, "has_unreachable") && json_u64(copies, "highest_seq") > 100);
    end(state);
    begin(state);
    world.version = "2.15.3";
    world_seconds(&world, 12);
    put_fan_in(0);
    expect("G35:X", GUARD_STOP, "will receive all of X a second time");
}

/* An observer has counted so many ordered consumers of X. */
static void put_readers(int64_t count)
{
    world_post(&world, &(struct event){.type = EVT_APPLICATIONS});
    world_post(&world, &(struct event){.type = EVT_APPLICATION_LIST,
                                       .u.application_list = {.cluster = "rg1",
                                                              .is_consumers = true,
                                                              .listed_at_ns = 2,
                                                              .first_at_ns = 1}});
    world_post(&world, &(struct event){.type = EVT_READERS,
                                       .u.readers = {.server = "rg1-n1",
                                                     .account = "APP",
                                                     .stream = "X",
                                                     .count = count,
                                                     .settled = count}});
}

static void fail_over_with_readers(const char *mirror_config, int64_t count)
{
    put_pair("X", ORIGIN("X", LIMITS), "X_M", mirror_config, 1);
    put_readers(count);
    kill_primary();
    max_gap = 100000;
    make(VERB_FAILOVER, true);
}

static uint64_t gap_seq_of(const char *id)
{
    return json_u64(json_span_text(value_of(id, PLAN_COPIES)), PLAN_GAP_SEQ);
}

static void a_stream_with_readers_gets_a_gap_above_its_loss(void **state)
{
    (void)state;
    fail_over_with_readers(MIRROR("X", ""), 2);
    expect("G35", GUARD_GO, "");
    assert_non_null(strstr(plan_world_ids(plan), " fill.X promote.X "));
    assert_non_null(plan_world_step(plan, "align.X_M"));
    assert_int_equal(gap_seq_of("fill.X"), 90 + 2 * plan->streams[0].loss.high + 1000);
    assert_int_equal(gap_seq_of("fill.X"), 90 + plan->streams[0].naming.gap.sequences);
    max_gap = 0;
    make(VERB_FAILOVER, true);
    assert_null(strstr(plan_world_ids(plan), "fill.X"));
}

static void a_gap_that_may_not_suffice_warns_and_keeps_the_hash(void **state)
{
    (void)state;
    struct strbuf before, after;
    strbuf_init(&before, alloc_heap());
    strbuf_init(&after, alloc_heap());
    fail_over_with_readers(MIRROR("X", ""), 1);
    plan_canonical(plan, &before);
    int64_t usual_ns = estimate_gap_ns(plan, &plan->streams[0]);
    max_gap = 5;
    make(VERB_FAILOVER, true);
    expect("G35:X", GUARD_WARN, "failover.max_sequence_gap is 5: its watchers");
    assert_int_equal(gap_seq_of("fill.X"), 95);
    assert_true(estimate_gap_ns(plan, &plan->streams[0]) < usual_ns);
    plan_canonical(plan, &after);
    assert_string_equal(before.text, after.text);
    strbuf_destroy(&before);
    strbuf_destroy(&after);
}

static void without_known_readers_the_gap_follows_the_loss(void **state)
{
    (void)state;
    world.version = "2.15.3";
    put_pair("KV_B", ORIGIN("KV_B", LIMITS), "KV_B_M", MIRROR("KV_B", ""), 1);
    put_x(ORIGIN("X", LIMITS), 1);
    kill_primary();
    max_gap = 100000;
    make(VERB_FAILOVER, true);
    expect("G35", GUARD_GO, "skip no new message");
    assert_int_equal(gap_seq_of("fill.X"), 90 + plan->streams[1].loss.high + 100);
    assert_in_range(gap_seq_of("fill.KV_B"), 1100, 90 + PLAN_GAP_ROUND);
    max_gap = 5;
    make(VERB_FAILOVER, true);
    expect("G35", GUARD_GO, "failover.max_sequence_gap is 5");
    assert_true(required_finding("G35")->is_note);
}

static void ids_and_the_newest_message_are_carried_or_the_stream_is_named(void **state)
{
    static const struct {
        const char *config;
        bool lacks_ids;
        const char *no_newest;
    } rows[] = {
        {ORIGIN("X", LIMITS WINDOW(3600)), false, NULL},
        {ORIGIN("X", LIMITS WINDOW(60) ",\"republish\":{\"src\":\"s.>\",\"dest\":\"t.>\"}"), true,
         "because it has republish"},
        {ORIGIN("X", "\"retention\":\"interest\"" WINDOW(60)), false, "interest retention"},
        {ORIGIN("X", LIMITS WINDOW(60) ",\"allow_msg_schedules\":true"), false, "allows schedules"},
        {ORIGIN("X", LIMITS WINDOW(60) ",\"deny_delete\":true"), false, "denies deletes"},
    };
    for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++) {
        end(state);
        begin(state);
        max_gap = 100000;
        plan_x_on("2.15.3", rows[i].config);
        const char *ids = plan_world_ids(plan);
        assert_int_equal(strstr(ids, " drain.X_M carry.X_M unreserve.X_M promote.X_M ") != NULL,
                         !rows[i].lacks_ids);
        assert_int_equal(value_of("fill.X", "gap_end") != NULL, !rows[i].lacks_ids);
        assert_int_equal(strstr(ids, " newest.X ") != NULL, rows[i].no_newest == NULL);
        bool names_ids = false, names_newest = false;
        for (uint32_t k = 0; k < report.count; k++) {
            const char *text = report.rows[k].text;
            names_ids = names_ids || strstr(text, "forgets its message ids") != NULL;
            if (strstr(text, "at its last sequence") != NULL) {
                assert_true(rows[i].no_newest != NULL && strstr(text, rows[i].no_newest) != NULL);
                names_newest = true;
            }
        }
        assert_int_equal(names_ids, rows[i].lacks_ids);
        assert_int_equal(names_newest, rows[i].no_newest != NULL);
    }
}

static void the_plan_notes_that_a_gap_may_stop_an_event_store(void **state)
{
    (void)state;
    put_x(ORIGIN("X", LIMITS ",\"deny_delete\":true"), 1);
    kill_primary();
    max_gap = 100000;
    make(VERB_FAILOVER, true);
    expect("G35", GUARD_GO, "a publisher that expects that message's sequence is refused");
    assert_true(required_finding("G35")->is_note);
}

/* The origin's last messages were gone before the mirror could copy them. */
static void a_stream_that_ends_in_sequences_without_messages_is_filled(void **state)
{
    (void)state;
    for (int second = 0; second < 5; second++) {
        struct event origin = world_stream("APP", "X", 0, 20090);
        struct event contact = world_mirror("APP", "X_M", "X", WORLD_MS);
        origin.u.stream.first_seq = 1;
        origin.u.stream.msgs = 90;
        origin.u.stream.last_ts_ns = origin.u.stream.created_ns = 1;
        world_second(&world);
        put_stream("X_M", 3, 1, 90);
        world_post(&world, &contact);
        world_post(&world, &origin);
    }
    plan_world_config("X_M", "rg2-n1", "X", NULL, MIRROR("X", ""));
    plan_world_config("X", "rg1-n1", NULL, "s.X", ORIGIN("X", LIMITS));
    kill_primary();
    max_gap = 100000;
    make(VERB_FAILOVER, true);
    assert_in_range(gap_seq_of("fill.X"), 20090, 20090 + PLAN_GAP_ROUND);
    max_gap = 10000;
    make(VERB_FAILOVER, true);
    expect("G35", GUARD_GO, "failover.max_sequence_gap is 10");
}

static void the_plan_notes_where_readers_get_no_gap(void **state)
{
    fail_over_with_readers("{\"name\":\"X_M\",\"deny_purge\":true,\"mirror\":{\"name\":\"X\"}}", 1);
    expect("G35", GUARD_GO, "its mirror has deny_purge");
    assert_true(required_finding("G35")->is_note);
    assert_null(strstr(plan_world_ids(plan), "fill.X"));
    make(VERB_FAILOVER, false);
    expect("G35", GUARD_GO, "it does not keep its name");
    end(state);
    begin(state);
    struct event chained = world_mirror("APP", "X_FAR", "X_M", WORLD_MS);
    put_stream("X_FAR", 6, 1, 90);
    world_post(&world, &chained);
    fail_over_with_readers(MIRROR("X", ""), 1);
    expect("G35", GUARD_GO, "another stream copies its mirror");
    assert_int_equal(gap_seq_of("fill.X"), 0);
}

static void the_plan_notes_readers_whose_gap_is_turned_off(void **state)
{
    fail_over_with_readers(MIRROR("X", ""), 1);
    max_gap = 0;
    make(VERB_FAILOVER, true);
    expect("G35", GUARD_GO,
           "X gets no gap in its sequences, because failover.max_sequence_gap is 0");
    assert_true(required_finding("G35")->is_note);
    assert_null(strstr(plan_world_ids(plan), "fill.X"));
    end(state);
    begin(state);
    fail_over_with_readers(MIRROR("X", ""), 0);
    max_gap = 0;
    make(VERB_FAILOVER, true);
    expect("G35", GUARD_GO, "an application that remembers sequences may skip new messages");
}

static void a_mirror_that_is_half_filled_is_still_to_be_promoted(void **state)
{
    (void)state;
    const struct move_side fenced = {.presence = MOVE_FENCED};
    struct move_side mirror = {MOVE_PRESENT, "{\"subjects\":[\"_RESTORED.X_M.fill.>\"]}", "rg2"};
    assert_int_equal(move_state(&strategy_names_kept, &fenced, &mirror, "X_M", "rg2"),
                     LIFE_UNOPENED);
    mirror.config = "{\"subjects\":[\"_RESTORED.fill.>\"]}";
    assert_int_equal(move_state(&strategy_names_kept, &fenced, &mirror, "fill", "rg2"),
                     LIFE_IN_SNAPSHOT);
}

/* X_M is promoted, and X fenced. */
static void promote(void)
{
    plan_world_config("X_M", "rg2-n1", NULL, "s.X", ORIGIN("X_M", LIMITS));
    plan_world_config("X", "rg1-n1", NULL, "_FENCED.X.>",
                      "{\"name\":\"X\",\"subjects\":[\"_FENCED.X.>\"]," LIMITS "}");
    static const struct plan_original config = {"APP", "X_M",
                                                "{\"name\":\"X_M\",\"subjects\":[\"s.X\"]}", NULL};
    facts.configs = &config;
    facts.config_count = 1;
}

static void reclaim_of_a_returned_region_needs_no_waiver_unless_it_dies_again(void **state)
{
    (void)state;
    put_x(ORIGIN("X", LIMITS), 1);
    promote();
    make(VERB_RECLAIM, false);
    assert_string_equal(phrase.text, "reclaim rg2 1 delete-origins");
    assert_string_equal(plan->steps[0].id, "verify.X");
    expect("G1", GUARD_GO, "is back");
    expect("G33", GUARD_GO, "reconciled before");
    assert_int_equal(plan_naming_lost(&plan->streams[0].naming), 0);

    size_t erase = plan_find_step(plan, "erase.X");
    guard_report_end(&report);
    guard_evaluate_death(world.model, &facts, plan, erase, alloc_heap(), &report);
    expect("G1", GUARD_STOP, "it is running");
    kill_primary();
    guard_report_end(&report);
    guard_evaluate_death(world.model, &facts, plan, erase, alloc_heap(), &report);
    expect("G1", GUARD_GO, "DOWN");
    expect("G33:X", GUARD_WARN, "no tail mirror");
    make(VERB_RECLAIM, false);
    assert_int_not_equal(plan_naming_lost(&plan->streams[0].naming), 0);
}

static void the_swap_goes_on_when_the_region_returns(void **state)
{
    (void)state;
    put_x(ORIGIN("X", LIMITS), 1);
    kill_primary();
    make(VERB_FAILOVER, true);
    world.is_alive[0] = world.is_alive[1] = world.is_alive[2] = true;
    world_seconds(&world, 3);
    guard_report_end(&report);
    guard_evaluate(world.model, &facts, plan, plan_find_step(plan, "fence.X"), alloc_heap(),
                   &report);
    expect("G3", GUARD_STOP, "");
    guard_report_end(&report);
    guard_evaluate(world.model, &facts, plan, plan_find_step(plan, "fence.X_M"), alloc_heap(),
                   &report);
    assert_true(finding("G1") == NULL && finding("G3") == NULL && finding("G21") != NULL);
}

static void an_object_store_is_pruned_and_a_stream_with_ttls_is_aligned(void **state)
{
    (void)state;
    put_pair("OBJ_X", ORIGIN("OBJ_X", LIMITS), "OBJ_X_M", MIRROR("OBJ_X", ""), 1);
    put_pair("T", ORIGIN("T", LIMITS ",\"allow_msg_ttl\":true"), "T_M", MIRROR("T", ""), 1);
    kill_primary();
    make(VERB_FAILOVER, true);
    assert_non_null(strstr(plan_world_ids(plan), "mirror.OBJ_X prune.OBJ_X fence.OBJ_X_M drain."));
    assert_non_null(strstr(plan_world_ids(plan), "mirror.T fence.T_M align.T_M drain.T_M"));
}

static void the_copy_has_room_and_the_origins_limits_come_last(void **state)
{
    (void)state;
    put_x(ORIGIN("X", LIMITS ",\"max_msgs\":50,\"discard\":\"new\""), 1);
    kill_primary();
    make(VERB_FAILOVER, true);
    assert_true(json_u64(body_of("mirror.X"), "max_msgs") != 50);
    assert_true(json_u64(body_of("configure.X"), "max_msgs") == 50);
    assert_true(json_u64(body_of("trial.X"), "final.max_msgs") == 50);
}

static void a_tail_mirror_does_not_cover_an_origin_that_restarted_its_sequences(void **state)
{
    (void)state;
    put_x(ORIGIN("X", LIMITS), 1);
    for (uint64_t last_seq = 10; last_seq <= 100; last_seq += 10) {
        world_second(&world);
        struct event rewritten = world_stream("APP", "X", 0, last_seq);
        rewritten.u.stream.created_ns = 1;
        rewritten.u.stream.last_ts_ns =
            (int64_t)last_seq * NS_PER_S + 1; /* not the mirror's message */
        world_post(&world, &rewritten);
        put_stream("X_M", 3, 1, 90);
    }
    put_tail(1, 100, TAIL);
    kill_primary();
    make(VERB_FAILOVER, true);
    expect("G33", GUARD_WARN, "has skipped messages");
    facts.waivers = &(struct plan_waiver){"G33"};
    facts.waiver_count = 1;
    make(VERB_FAILOVER, true);
    expect("G10", GUARD_GO, "1 waiver is valid");
}

/* ---- what an earlier run has left ---- */

#define AS_MIRROR(origin) "{\"mirror\":{\"name\":\"" origin "\"}}"
#define WRITABLE "{\"subjects\":[\"s.X\"]}"
#define PARKED "{\"subjects\":[\"_FENCED.X_M.>\"]}"
#define AFTER_SWAP                                                                                 \
    "consumer.X.w consumers.X verify.X_M wake-clients.X prove.X_M remove.X_M mirror.X_M"
#define AFTER_ERASE "mirror.X fence.X_M drain.X_M unreserve.X_M promote.X_M " AFTER_SWAP

/* The record of X's failover; then the model is that of a machine that never saw X. */
static void record_and_forget(struct plan_move *move, struct strbuf *record)
{
    put_x(ORIGIN("X", LIMITS WINDOW(60) ",\"max_age\":9007199254740993"), 1);
    kill_primary();
    make(VERB_FAILOVER, true);
    strbuf_init(record, alloc_heap());
    strbuf_put(record, plan->streams[0].record);
    *move = (struct plan_move){.record = record->text};
    assert_true(move_read_head(json_span_buf(record), &move->head));
    end(NULL);
    begin(NULL);
    kill_primary();
    facts.moves = (struct plan_moves){.rows = move, .count = 1};
}

static void a_copy_that_was_getting_its_ids_is_promoted(void **state)
{
    struct plan_move move;
    struct strbuf record;
    (void)state;
    max_gap = 100000;
    record_and_forget(&move, &record);
    move.stream =
        (struct move_side){MOVE_PRESENT, "{\"subjects\":[\"_RESTORED.X.fill.>\"]}", "rg2"};
    move.mirror = (struct move_side){MOVE_FENCED, PARKED, "rg2"};
    make(VERB_FAILOVER, true);
    assert_non_null(
        strstr(plan_world_ids(plan), "carry.X_M unreserve.X_M promote.X_M " AFTER_SWAP));
    assert_null(strstr(plan_world_ids(plan), "drain.X_M"));
    strbuf_destroy(&record);
}

static void each_stage_is_finished_from_the_record_alone(void **state)
{
    static const struct {
        struct move_side stream, mirror;
        const char *ids;
    } rows[] = {
        {{MOVE_ABSENT, NULL, NULL}, {MOVE_PRESENT, WRITABLE, "rg2"}, AFTER_ERASE},
        {{MOVE_PRESENT, AS_MIRROR("X_M"), "rg2"}, {MOVE_PRESENT, WRITABLE, "rg2"}, AFTER_ERASE},
        {{MOVE_PRESENT, AS_MIRROR("X_M"), "rg2"}, {MOVE_FENCED, PARKED, "rg2"}, AFTER_ERASE},
        {{MOVE_PRESENT, WRITABLE, "rg2"},
         {MOVE_FENCED, PARKED, "rg2"},
         "unreserve.X_M " AFTER_SWAP},
        {{MOVE_PRESENT, WRITABLE, "rg2"}, {MOVE_ABSENT, NULL, NULL}, "verify.X_M mirror.X_M"},
    };
    struct plan_move move;
    struct strbuf record;
    (void)state;
    record_and_forget(&move, &record);
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        move.stream = rows[i].stream;
        move.mirror = rows[i].mirror;
        make(VERB_FAILOVER, true);
        assert_null(plan->lack);
        assert_string_equal(plan_world_ids(plan), rows[i].ids);
        if (i == 0) {
            assert_true(json_u64(body_of("promote.X_M"), "max_age") == 9007199254740993);
            assert_string_equal(value_of("consumer.X.w", "ack_seq"), "90");
        }
    }
    strbuf_destroy(&record);
}

static void a_stream_that_somebody_else_created_is_never_taken_for_the_copy(void **state)
{
    struct plan_move move;
    struct strbuf record;
    (void)state;
    record_and_forget(&move, &record);
    move.stream = (struct move_side){MOVE_PRESENT, "{\"subjects\":[\"other\"]}", "rg2"};
    move.mirror = (struct move_side){MOVE_PRESENT, WRITABLE, "rg2"};
    make(VERB_FAILOVER, true);
    assert_non_null(strstr(plan->streams[0].lack, "another client has created a stream X"));
    assert_int_equal(plan_find_step(plan, "remove.X_M"), SIZE_MAX);
    strbuf_destroy(&record);
}

static void the_new_mirror_allows_the_roll_ups_of_its_origin(void **state)
{
    (void)state;
    put_x(ORIGIN("X", LIMITS ",\"allow_rollup_hdrs\":true"), 1);
    kill_primary();
    make(VERB_FAILOVER, true);
    assert_non_null(
        strstr(plan_world_step(plan, "mirror.X_M")->body, "\"allow_rollup_hdrs\":true"));
}

/* With the old limits it would refuse messages, and then go on without them. */
static void the_new_mirror_has_no_lower_limits_than_its_origin(void **state)
{
    (void)state;
    put_pair("X", ORIGIN("X", LIMITS ",\"discard\":\"new\",\"max_bytes\":4000,\"max_msgs\":400"),
             "X_M", MIRROR_WITH("\"discard\":\"new\",\"max_bytes\":1000,\"max_msgs\":100"), 1);
    kill_primary();
    make(VERB_FAILOVER, true);
    const struct json_span config = json_span_text(plan_world_step(plan, "mirror.X_M")->body);
    assert_int_equal(json_u64(config, "max_msgs"), 400);
    assert_non_null(strstr(config.text, "\"max_bytes\":-1"));
}

static void a_reclaim_reports_what_the_origin_was_seen_to_have(void **state)
{
    char outcome[RUN_OUTCOME_BYTES];
    (void)state;
    put_x(ORIGIN("X", LIMITS), 1);
    put_stream("X", 0, 1, 150);
    kill_gated_primary(3);
    promote();
    make(VERB_RECLAIM, false);
    assert_true(plan_outcome_print(plan, outcome).stranded.low >= 50);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

static void the_cancel_command_quotes_the_name_for_a_shell(void **state)
{
    struct strbuf command;
    (void)state;
    strbuf_init(&command, alloc_heap());
    move_put_cancel("APP", "A';B", &command);
    assert_string_equal(command.text,
                        "nats request '$JS.API.ACCOUNT.STREAM.CANCEL_MOVE.APP.A'\\'';B' ''");
    strbuf_destroy(&command);
}

static int run_tests_of_the_copy(void)
{
    const struct CMUnitTest tests[] = {
        TEST(the_new_mirror_has_no_lower_limits_than_its_origin),
        TEST(a_consumer_with_a_history_is_created_with_its_stream),
        TEST(a_consumer_in_memory_comes_with_its_stream_in_an_archive),
        TEST(a_consumer_that_takes_the_last_slot_comes_with_its_stream),
        TEST(before_2_15_a_consumer_in_memory_follows_the_copy),
        TEST(a_bucket_serves_nothing_while_it_copies),
        TEST(the_copy_has_room_and_the_origins_limits_come_last),
        TEST(ids_and_the_newest_message_are_carried_or_the_stream_is_named),
        TEST(a_copy_that_was_getting_its_ids_is_promoted),
        TEST(only_the_copy_has_a_placement_that_its_owner_did_not_declare),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

static int run_tests_of_the_gates(void)
{
    const struct CMUnitTest tests[] = {
        TEST(the_outcome_calls_messages_stranded_only_if_a_reconcile_can_copy_them),
        TEST(gates_need_no_tail_mirror_and_no_waiver),
        TEST(a_watcher_that_was_broken_before_the_outage_is_a_warning),
        TEST(a_tail_mirror_is_still_held_where_there_are_gates),
        TEST(gates_cover_neither_memory_nor_a_server_without_one),
        TEST(gates_do_not_save_increments_that_a_counter_has_dropped),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_reclaim_reports_what_the_origin_was_seen_to_have),
        cmocka_unit_test(the_cancel_command_quotes_the_name_for_a_shell),
        TEST(the_record_has_what_a_mirror_with_a_lower_limit_had_dropped),
        TEST(what_has_expired_in_the_mirror_was_not_dropped),
        TEST(publishers_come_first_and_the_origin_gets_its_own_config),
        TEST(the_subjects_are_free_before_a_promotion_by_restore),
        TEST(dns_does_not_wait_for_a_copy),
        TEST(counters_keep_their_name_and_are_promoted_by_restore),
        TEST(forgotten_message_ids_are_a_warning_if_the_window_is_long),
        TEST(missing_delete_markers_are_a_warning_only_with_a_durable_consumer),
        TEST(the_new_mirror_allows_the_roll_ups_of_its_origin),
        TEST(an_object_store_is_pruned_and_a_stream_with_ttls_is_aligned),
        TEST(a_tail_mirror_does_not_cover_an_origin_that_restarted_its_sequences),
        TEST(each_stage_is_finished_from_the_record_alone),
        TEST(a_stream_that_somebody_else_created_is_never_taken_for_the_copy),
        TEST(a_name_is_never_left_without_a_stream_and_buckets_come_first),
        TEST(a_listed_stream_has_its_name_before_buckets_of_a_lower_rank),
        TEST(a_swap_leaves_an_overlap_with_its_interim_stream_to_the_servers),
        TEST(a_work_queue_copies_only_its_open_jobs),
        TEST(a_waiver_still_confirms_when_its_warning_has_become_a_note),
        TEST(a_deleted_queue_needs_no_waiver_for_redelivery),
        TEST(jobs_that_finished_behind_a_stuck_one_need_a_waiver),
        TEST(a_work_queue_without_open_jobs_needs_no_waiver),
        TEST(the_markers_of_a_gap_are_no_jobs_to_deliver_again),
        TEST(a_risk_is_accepted_only_for_its_stream_and_within_its_limit),
        TEST(an_empty_mirror_of_a_work_queue_has_nothing_to_deliver_again),
        TEST(jobs_that_were_done_but_not_replicated_are_not_reconciled),
        TEST(a_tail_mirror_that_a_move_has_just_deleted_is_not_held),
        TEST(interest_comes_after_the_consumers),
        TEST(without_the_option_buckets_stay_and_the_plan_says_what_is_down),
        TEST(each_fault_of_a_tail_mirror_is_a_warning_with_a_count),
        TEST(a_tail_mirror_needs_only_what_its_origin_holds_by_day_and_by_night),
        TEST(a_mirror_that_would_drop_writes_is_corrected_before_it_takes_them),
        TEST(a_sealed_mirror_leaves_only_its_own_stream_out),
        TEST(a_stream_that_cannot_keep_its_name_is_promoted_and_never_deleted),
        TEST(the_second_copy_needs_room_on_servers_and_in_the_account),
        TEST(saved_limits_stop_the_fewest_streams_before_the_rescue),
        TEST(saved_limits_yield_to_queried_ones_and_expire),
        TEST(the_offer_comes_before_giving_up_the_names),
        TEST(a_mirror_that_is_ahead_fills_the_promoted_one),
        TEST(a_dead_mirror_counts_as_a_copy_by_its_config),
        TEST(a_further_mirror_is_nudged_unless_it_has_one_replica),
        TEST(a_fan_in_gets_its_sources_after_they_have_their_names),
        TEST(a_surviving_sourcing_stream_is_paused_while_its_source_is_copied),
        TEST(sequences_are_reserved_for_a_copy_in_the_dead_region),
        TEST(a_stream_with_readers_gets_a_gap_above_its_loss),
        TEST(a_gap_that_may_not_suffice_warns_and_keeps_the_hash),
        TEST(without_known_readers_the_gap_follows_the_loss),
        TEST(the_plan_notes_that_a_gap_may_stop_an_event_store),
        TEST(a_stream_that_ends_in_sequences_without_messages_is_filled),
        TEST(the_plan_notes_where_readers_get_no_gap),
        TEST(the_plan_notes_readers_whose_gap_is_turned_off),
        TEST(a_mirror_that_is_half_filled_is_still_to_be_promoted),
        TEST(reclaim_of_a_returned_region_needs_no_waiver_unless_it_dies_again),
        TEST(the_swap_goes_on_when_the_region_returns),
        TEST(a_reconciles_outcome_says_that_it_reads_only_some_streams),
    };
    return cmocka_run_group_tests(tests, NULL, NULL) + run_tests_of_the_copy() +
           run_tests_of_the_gates();
}
