/*
 * test_plan_empty.c - streams that a failover creates empty: their fate, steps, guards and way home.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "core/model/model_impl.h"
#include "farshore/base/array.h"
#include "farshore/base/assert.h"
#include "farshore/core/events/handover.h"
#include "farshore/core/formats/home_marker.h"
#include "farshore/core/formats/stream_limits.h"
#include "farshore/core/guards/guard.h"
#include "farshore/core/problems/problem_list.h"
#include "support/core/plan_world.h"

#define CONFIG(more) "{\"name\":\"X\",\"subjects\":[\"s.X\"],\"num_replicas\":3," more "}"
#define QUEUE CONFIG("\"retention\":\"workqueue\",\"future\":18446744073709551615")
#define WORKER "{\"durable_name\":\"w\",\"deliver_policy\":\"new\"}"
#define AFTER_ERASE "empty.X consumer.X.w empty-open.X verify.X empty-mark.X"
#define MARKER                                                                                     \
    "{\"metadata\":{\"farshore.home\":\"{\\\"cluster\\\":\\\"rg1\\\",\\\"tags\\\":[\\\"a\\\"]}\"}" \
    "}"

static struct plan *plan;
static struct plan_request request;
static struct plan_facts facts;
static struct guard_report report;

static void configure(const char *accept_empty, const char *accept_loss)
{
    struct event event = {.type = EVT_SETTINGS,
                          .u.settings = {.interval_ns = NS_PER_S,
                                         .hold_ns = 10 * NS_PER_S,
                                         .clear_ns = 10 * NS_PER_S,
                                         .keeps_names = true,
                                         .accept_loss = accept_loss,
                                         .accept_empty = accept_empty}};
    world_post(&world, &event);
}

/* It has the messages 91 to 100. Servers 0 to 2 are in rg1, and 3 to 5 in rg2. */
static void put_stream(const char *name, unsigned server, const char *config)
{
    for (int second = 0; second < 3; second++) {
        struct event event = world_stream("APP", name, server, 100);
        event.u.stream.first_seq = 91;
        event.u.stream.msgs = 10;
        event.u.stream.created_ns = 1;
        world_second(&world);
        world_post(&world, &event);
    }
    plan_world_config(name, server < 3 ? "rg1-n1" : "rg2-n1", NULL, "s.X", config);
}

static void put_queue(void)
{
    struct event worker = {.type = EVT_CONSUMER,
                           .u.consumer = {.server = "rg1-n1",
                                          .cluster = "rg1",
                                          .account = "APP",
                                          .stream = "X",
                                          .consumer = "w",
                                          .is_leader = true,
                                          .ack_seq = 90,
                                          .raw = WORKER}};
    put_stream("X", 0, QUEUE);
    world_post(&world, &worker);
}

static void put_mirror(const char *origin)
{
    struct event event = world_mirror("APP", "M", origin, WORLD_MS);
    struct event state = world_stream("APP", "M", 3, 100);
    world_post(&world, &state);
    world_post(&world, &event);
    plan_world_config("M", "rg2-n1", origin, NULL, "{\"name\":\"M\",\"mirror\":{\"name\":\"X\"}}");
}

static void kill_primary(void)
{
    world.is_alive[0] = world.is_alive[1] = world.is_alive[2] = false;
    world_conn(&world, "rg1", CONN_LOST);
    world_seconds(&world, 20);
}

static void choose(const char *stream)
{
    static const char *names[1];
    names[0] = stream;
    request.empties = names;
    request.empty_count = 1;
}

static void make(void)
{
    plan_destroy(plan);
    guard_report_end(&report);
    plan = plan_make(world.model, &facts, &request, alloc_heap());
    assert_false(plan->has_failed);
    guard_evaluate(world.model, &facts, plan, GUARD_ALL, alloc_heap(), &report);
}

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

static void expect_in(const char *text, const char *words)
{
    FS_ASSERT(text != NULL);
    if (strstr(text, words) == NULL) {
        fail_msg("\"%s\" is not in: %s", words, text);
    }
}

static void expect(const char *id, enum guard_state state, const char *words)
{
    expect_in(required_finding(id)->text, words);
    assert_int_equal(required_finding(id)->state, state);
}

static struct stream_fate fate_of(const char *stream)
{
    const struct fate_options options = fate_as_configured(world.model);
    struct stream_fate fate = {0};
    for (size_t at = 0; fate_next(world.model, &options, &at, &fate);) {
        if (strcmp(fate.stream, stream) == 0) {
            return fate;
        }
    }
    fail_msg("%s has no fate", stream);
    return fate;
}

static int begin(void **state)
{
    (void)state;
    world_begin(&world, 7);
    world.version = "2.12.15";
    world.leader = 6;
    configure(NULL, NULL);
    world_seconds(&world, 5);
    for (unsigned server = 3; server < 6; server++) {
        struct event list = {.type = EVT_STREAMS,
                             .u.streams = {.server = world_server_name(server),
                                           .cluster = "rg2",
                                           .is_complete = true}};
        world_post(&world, &list);
    }
    facts = (struct plan_facts){.is_dry = true};
    request = (struct plan_request){.verb = VERB_FAILOVER, .keeps_names = true};
    return 0;
}

static int end(void **state)
{
    plan_destroy(plan);
    plan = NULL;
    guard_report_end(&report);
    return plan_world_end(state);
}

static void without_a_choice_nothing_is_deleted_and_g4_offers_both(void **state)
{
    (void)state;
    put_queue();
    put_stream("Y", 0, CONFIG("\"retention\":\"limits\""));
    put_mirror("Y");
    kill_primary();
    make();
    assert_null(plan_find_stream(plan, "APP", "X"));
    expect("G4", GUARD_WARN, "X has no mirror");
    expect_in(required_finding("G4")->remedy, "--create-empty STREAM");
    expect_in(required_finding("G4")->remedy, "--waive G4");
}

static void the_stream_opens_after_its_consumers_and_above_its_old_sequences(void **state)
{
    (void)state;
    put_queue();
    kill_primary();
    choose("X");
    make();
    expect_in(plan_world_ids(plan),
              "withdraw.rg1-n3 keep empty-trial.X empty-erase.X " AFTER_ERASE);
    const struct plan_step *create = plan_world_step(plan, "empty.X");
    expect_in(create->body, "\"subjects\":[\"_RESTORED.X.>\"]");
    expect_in(create->body, "\"first_seq\":{first_seq}");
    assert_true(json_u64(json_span_text(plan_step_value(create, "first_seq")), "") > 100);
    expect_in(plan_world_step(plan, "consumer.X.w")->body, WORKER);
    assert_string_equal(plan_world_step(plan, "empty-open.X")->body,
                        CONFIG("\"retention\":\"workqueue\",\"future\":18446744073709551615"));
    expect_in(create->body, "\"placement\":{\"cluster\":\"rg2\"}");
    expect_in(plan_world_step(plan, "empty-mark.X")->body,
              "{\\\"cluster\\\":\\\"rg1\\\",\\\"declared\\\":{}}");
    expect("G54:X", GUARD_GO, "messages are lost, and cannot be recovered (--create-empty)");
    assert_int_equal(required_finding("G4")->state, GUARD_GO);
    assert_null(finding("G23:X"));
    assert_null(finding("G33:X"));
    assert_true(plan->loss.high >= 10);
}

static void gates_make_the_loss_recoverable(void **state)
{
    (void)state;
    world.has_gate[0] = world.has_gate[1] = world.has_gate[2] = TRI_YES;
    put_queue();
    kill_primary();
    choose("APP/X");
    make();
    expect("G54:X", GUARD_GO, "the gates set them aside");
    assert_int_equal(plan->streams[0].naming.unrecoverable, 0);
}

static bool has_no_mirror_problem(void)
{
    static struct problem_list list;
    world_seconds(&world, 2);
    view_problems(world.model, &list);
    return problems_find(&list, &problem_no_mirror) != NULL;
}

static void a_small_queue_is_a_problem_unless_gates_save_it_or_the_team_accepts_it(void **state)
{
    (void)state;
    put_stream("X", 0, CONFIG("\"retention\":\"workqueue\",\"max_msgs\":60"));
    assert_int_equal(fate_of("X").emptied, EMPTY_FOR_LIMIT);
    assert_true(has_no_mirror_problem());
    configure("60:APP/X", NULL);
    assert_false(has_no_mirror_problem());
    configure(NULL, NULL);
    world.has_gate[0] = world.has_gate[1] = TRI_YES;
    assert_true(has_no_mirror_problem());
    world.has_gate[2] = TRI_YES;
    assert_false(has_no_mirror_problem());
    put_stream("X", 0,
               CONFIG("\"retention\":\"workqueue\",\"max_msgs\":60,\"storage\":\"memory\""));
    assert_true(has_no_mirror_problem());
}

static void the_limit_of_an_accepted_risk_holds_in_the_fate_and_the_plan(void **state)
{
    struct accept_entry entry = {"APP/X*", RISK_EMPTY, 1000, "jobs are rebuilt"};
    (void)state;
    request.accept = (struct accept_list){&entry, 1, sizeof(entry)};
    put_queue();
    kill_primary();
    assert_int_equal(fate_of("X").action, FATE_LOSE);
    configure("5:APP/OTHER 1000:APP/X*", NULL);
    assert_int_equal(fate_of("X").action, FATE_EMPTY);
    assert_int_equal(fate_of("X").level, FATE_NOTE);
    make();
    expect("G54:X", GUARD_GO, "accepted: jobs are rebuilt");
    entry.limit = 9;
    configure("9:APP/X*", "APP/X");
    assert_int_equal(fate_of("X").level, FATE_LOSS);
    make();
    expect("G54:X", GUARD_WARN, "covers at most 9");
    request.keeps_names = false;
    make();
    assert_int_equal(plan->stream_count, 0);
}

static void a_wrong_choice_is_an_error(void **state)
{
    static const struct {
        const char *config, *name, *error;
        bool has_mirror, keeps_names;
    } rows[] = {
        {QUEUE, "Z", "no stream of that name", false, true},
        {QUEUE, "X", "--keep-names", false, false},
        {QUEUE, "X", "have a copy in the standby", true, true},
        {CONFIG("\"sealed\":true"), "X", "sealed", false, true},
    };
    for (size_t i = 0; i < ARRAY_COUNT(rows); i++) {
        put_stream("X", 0, rows[i].config);
        if (rows[i].has_mirror) {
            put_mirror("X");
        }
        kill_primary();
        choose(rows[i].name);
        request.keeps_names = rows[i].keeps_names;
        make();
        expect_in(plan->lack, rows[i].error);
        end(state);
        begin(state);
    }
}

/* X has only the source A, and has copied it up to 100. The mirror of A has reached `mirrored`. */
static void plan_with_source(bool is_observed, uint64_t mirrored)
{
    struct event source = {.type = EVT_SOURCE,
                           .u.source = {.account = "APP", .stream = "X", .origin = "A"}};
    struct event link = world_mirror("APP", "M", "A", WORLD_MS);
    struct event mirror = world_stream("APP", "M", 3, mirrored);
    put_stream("X", 0,
               "{\"name\":\"X\",\"retention\":\"workqueue\",\"sources\":[{\"name\":\"A\"}]}");
    for (int round = 0; round < 4; round++) {
        put_stream("A", 0, "{\"name\":\"A\",\"subjects\":[\"s.X\"]}");
        if (is_observed) {
            world_post(&world, &source);
        }
    }
    world_post(&world, &mirror);
    world_post(&world, &link);
    plan_world_config("M", "rg2-n1", "A", NULL, "{\"name\":\"M\",\"mirror\":{\"name\":\"A\"}}");
    kill_primary();
    choose("X");
    make();
}

static const char *positions(void)
{
    return plan_step_value(plan_world_step(plan, "attach.X"), "source_positions");
}

static bool warns_of_repeats(void)
{
    for (uint32_t i = 0; i < report.count; i++) {
        if (strstr(report.rows[i].text, "copies its source A again") != NULL) {
            return report.rows[i].state == GUARD_WARN;
        }
    }
    return false;
}

static void sources_resume_after_their_saved_positions_once_they_have_their_names(void **state)
{
    (void)state;
    plan_with_source(true, 100);
    assert_string_equal(positions(), "[{\"name\":\"A\",\"seq\":100}]");
    assert_false(warns_of_repeats());
    assert_null(strstr(plan_world_step(plan, "empty.X")->body, "sources"));
    assert_null(strstr(plan_world_step(plan, "empty-open.X")->body, "sources"));
    expect_in(plan_world_step(plan, "empty-open.X")->body, "_SOURCING.X");
    expect_in(plan_world_ids(plan), "attach.X empty-mark.X");
    assert_true(plan_find_step(plan, "erase.A") < plan_find_step(plan, "attach.X"));
}

static void the_attach_step_knows_where_the_mirror_of_a_source_ends(void **state)
{
    (void)state;
    plan_with_source(true, 95);
    assert_string_equal(plan_step_value(plan_world_step(plan, "attach.X"), PLAN_REPLICATED),
                        "[{\"name\":\"A\",\"seq\":95}]");
}

static void an_open_stream_gets_its_sources_from_the_record_alone(void **state)
{
    struct strbuf record;
    plan_with_source(true, 100);
    strbuf_init(&record, alloc_heap());
    strbuf_put(&record, plan_find_stream(plan, "APP", "X")->record);
    struct plan_move move = {.record = record.text,
                             .stream = {MOVE_PRESENT, "{\"subjects\":[\"_SOURCING.X\"]}", "rg2"},
                             .mirror = {MOVE_ABSENT, NULL, NULL}};
    assert_true(move_read_head(json_span_buf(&record), &move.head));
    end(state);
    begin(state);
    kill_primary();
    facts.moves = (struct plan_moves){.rows = &move, .count = 1};
    make();
    assert_string_equal(plan_world_ids(plan), "verify.X attach.X empty-mark.X");
    assert_string_equal(positions(), "[{\"name\":\"A\",\"seq\":100}]");
    strbuf_destroy(&record);
}

static void a_source_without_a_saved_position_is_a_warning(void **state)
{
    (void)state;
    plan_with_source(false, 100);
    assert_string_equal(positions(), "[]");
    assert_true(warns_of_repeats());
}

static void a_counter_in_memory_is_emptied_although_it_has_a_mirror(void **state)
{
    (void)state;
    put_stream("X", 0, CONFIG("\"allow_msg_counter\":true,\"storage\":\"memory\""));
    put_mirror("X");
    kill_primary();
    choose("X");
    make();
    assert_int_equal(plan->stream_count, 1);
    assert_null(strstr(plan_world_ids(plan), "promote"));
    expect_in(plan_world_step(plan, "empty-open.X")->body, "\"allow_msg_counter\":true");
}

static void a_stream_whose_config_is_unknown_is_not_deleted(void **state)
{
    (void)state;
    put_stream("X", 0, NULL);
    kill_primary();
    choose("X");
    make();
    assert_string_equal(plan->streams[0].lack, "config never seen");
    assert_int_equal(plan_find_step(plan, "empty-erase.X"), SIZE_MAX);
}

static void a_stream_that_only_the_meta_leader_lists_can_be_emptied(void **state)
{
    const struct plan_origin listed = {"APP", "X", true, QUEUE, "[" WORKER "]", NULL, NULL};
    (void)state;
    kill_primary();
    facts.origins = &listed;
    facts.origin_count = 1;
    request.from = "rg1";
    request.to = "rg2";
    choose("X");
    make();
    expect_in(plan_world_ids(plan), "empty-erase.X " AFTER_ERASE);
    expect("G54:X", GUARD_GO, "an unknown number of messages");
}

static void each_stage_is_finished_from_the_record_alone(void **state)
{
    static const struct {
        struct move_side stream;
        const char *ids;
    } rows[] = {
        {{MOVE_ABSENT, NULL, NULL}, AFTER_ERASE},
        {{MOVE_PRESENT, "{\"subjects\":[\"_RESTORED.X.>\"]}", "rg2"}, AFTER_ERASE},
        {{MOVE_PRESENT, QUEUE, "rg2"}, "consumer.X.w verify.X empty-mark.X"},
        {{MOVE_PRESENT, QUEUE, "rg1"}, ""},
        {{MOVE_SILENT, NULL, NULL}, ""},
    };
    struct strbuf record;
    put_queue();
    kill_primary();
    choose("X");
    make();
    strbuf_init(&record, alloc_heap());
    strbuf_put(&record, plan->streams[0].record);
    struct plan_move move = {.record = record.text, .mirror = {MOVE_ABSENT, NULL, NULL}};
    assert_true(move_read_head(json_span_buf(&record), &move.head));
    end(state);
    begin(state);
    kill_primary();
    facts.moves = (struct plan_moves){.rows = &move, .count = 1};
    for (size_t i = 0; i < ARRAY_COUNT(rows); i++) {
        move.stream = rows[i].stream;
        make();
        assert_string_equal(plan_world_ids(plan), rows[i].ids);
    }
    move.stream = (struct move_side){MOVE_FENCED, NULL, NULL};
    make();
    expect_in(plan_world_ids(plan), "empty-trial.X empty-erase.X " AFTER_ERASE);
    expect("G54:X", GUARD_GO, "confirmed in an earlier run");
    strbuf_destroy(&record);
}

static void a_fenced_stream_without_a_mirror_can_be_unfenced(void **state)
{
    (void)state;
    put_queue();
    plan_world_config("X", "rg1-n1", NULL, "_FENCED.X.>", "{\"subjects\":[\"_FENCED.X.>\"]}");
    request = (struct plan_request){.verb = VERB_UNFENCE};
    make();
    assert_string_equal(plan_world_ids(plan), "unfence.X");
    expect_in(plan->steps[0].body, "[\"s.X\"]");
}

static void the_marker_takes_the_stream_home_and_is_deleted(void **state)
{
    (void)state;
    put_stream("X", 3, CONFIG("\"retention\":\"interest\",\"placement\":{\"cluster\":\"rg2\"}"));
    put_stream(HOME_MARKER_PREFIX "X", 3, MARKER);
    request = (struct plan_request){.verb = VERB_FAILBACK, .keeps_names = true};
    make();
    assert_null(plan->lack);
    expect_in(plan_world_ids(plan), "move.X wake-clients.X release.X unmark.X verify.X");
    expect_in(plan_world_step(plan, "move.X")->body, "{\"cluster\":\"rg1\",\"tags\":[\"a\"]}");
    assert_string_equal(plan_world_step(plan, "unmark.X")->stream, HOME_MARKER_PREFIX "X");
    assert_null(finding("G37:X"));
    request.verb = VERB_DEMOTE;
    make();
    assert_string_equal(plan_world_step(plan, "move.X")->expect, "rg2");
    assert_non_null(plan_world_step(plan, "unmark.X"));
}

static void finished_history_is_skipped_only_with_its_number_in_the_phrase(void **state)
{
    (void)state;
    static const struct plan_import folder = {
        .path = "/a",
        .account_key = "APP",
        .stream = "X",
        .last_seq = 60,
        .replicas = 1,
        .messages = 60,
        .finished = {.by_any = 50, .by_all = 40, .consumers = 2}};
    put_stream("X", 3, CONFIG("\"retention\":\"limits\",\"placement\":{\"cluster\":\"rg2\"}"));
    put_stream(HOME_MARKER_PREFIX "X", 3,
               "{\"metadata\":{\"farshore.home\":\"{\\\"cluster\\\":\\\"rg1\\\"}\","
               "\"farshore.tail\":\"{\\\"after_seq\\\":0,\\\"gates\\\":true}\"}}");
    struct stream_row *row = &world.model->streams[model_find_stream(world.model, "APP", "X")];
    row->consumers = 2;
    row->created_ns = 2;
    request = (struct plan_request){
        .verb = VERB_RECONCILE, .keeps_names = true, .imports = &folder, .import_count = 1};
    make();
    assert_string_equal(plan_step_value(plan_world_step(plan, "import.X"), PLAN_REPEATS), "50");
    assert_null(plan_step_value(plan_world_step(plan, "import.X"), PLAN_SKIPS));
    assert_non_null(plan->streams[0].replays_to);

    request.skips_finished = true;
    row->consumers = 3; /* what the third has finished is unknown */
    make();
    assert_string_equal(plan_step_value(plan_world_step(plan, "import.X"), PLAN_REPEATS), "60");
    assert_string_equal(plan_step_value(plan_world_step(plan, "import.X"), PLAN_SKIPS), "40");
    struct strbuf phrase;
    strbuf_init(&phrase, alloc_heap());
    plan_phrase(plan, NULL, 0, &phrase);
    assert_string_equal(phrase.text, "reconcile rg2 1 skip-up-to 40");
    strbuf_destroy(&phrase);
}

static void accepting_the_loss_of_mqtt_messages_empties_the_three_streams(void **state)
{
    (void)state;
    put_stream("$MQTT_msgs", 0, QUEUE);
    put_stream("$MQTT_out", 0, QUEUE);
    put_stream("$MQTT_qos2in", 0, CONFIG("\"retention\":\"limits\""));
    put_stream("$MQTT_sess", 0, CONFIG("\"retention\":\"limits\""));
    put_mirror("$MQTT_sess");
    put_queue();
    kill_primary();
    assert_int_equal(fate_of("$MQTT_out").action, FATE_LOSE);
    configure(NULL, "APP/$MQTT_msgs APP/X");
    assert_int_equal(fate_of("$MQTT_msgs").action, FATE_EMPTY);
    assert_int_equal(fate_of("$MQTT_out").action, FATE_EMPTY);
    assert_int_equal(fate_of("$MQTT_qos2in").action, FATE_EMPTY);
    assert_int_equal(fate_of("$MQTT_sess").action, FATE_PROMOTE);
    assert_int_equal(fate_of("X").action, FATE_LOSE);
    make();
    assert_null(finding("G55"));
    for (uint32_t i = 0; i < plan->step_count; i++) {
        assert_true(plan->steps[i].kind != DO_VERIFY || plan->steps[i].subject == NULL);
    }
    expect("G16", GUARD_GO, "0 streams");
    assert_int_equal(plan->steps[plan->step_count - 1].kind, DO_SESSIONS);
    request.keeps_names = false;
    make();
    expect("G55", GUARD_WARN, "no MQTT client of account APP can connect in rg2");
}

static void an_accepted_loss_does_not_hide_that_mqtt_is_down(void **state)
{
    struct accept_entry entry = {"APP/*", RISK_LOSS, 1000000, "nothing matters"};
    (void)state;
    request.accept = (struct accept_list){&entry, 1, sizeof(entry)};
    put_stream("$MQTT_out", 0, QUEUE);
    put_stream("X", 0, CONFIG("\"retention\":\"limits\""));
    put_mirror("X");
    kill_primary();
    make();
    expect("G55", GUARD_WARN, "no MQTT client of account APP can connect in rg2");
}

static void a_servers_consumer_of_retained_messages_is_recreated(void **state)
{
    (void)state;
    assert_true(consumer_outlives_client(json_span_text("{\"name\":\"$MQTT_rmsgs_abc\"}")));
    assert_false(consumer_outlives_client(json_span_text("{\"name\":\"$MQTT_rmsgs\"}")));
}

static void count_handed(void *context, const struct event *event)
{
    *(int *)context += event->type == EVT_CONSUMER || event->u.past_stream.raw != NULL ? 1 : 0;
}

static void an_observer_hands_over_the_config_and_the_consumers(void **state)
{
    int count = 0;
    const struct event_sink sink = {&count, count_handed};
    (void)state;
    put_queue();
    kill_primary();
    world_seconds(&world, 120);
    hand_over_emit(world.model, HAND_OVER_STREAMS, &sink);
    hand_over_emit(world.model, HAND_OVER_CONSUMERS, &sink);
    assert_int_equal(count, 2);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(without_a_choice_nothing_is_deleted_and_g4_offers_both),
        TEST(the_stream_opens_after_its_consumers_and_above_its_old_sequences),
        TEST(gates_make_the_loss_recoverable),
        TEST(a_small_queue_is_a_problem_unless_gates_save_it_or_the_team_accepts_it),
        TEST(the_limit_of_an_accepted_risk_holds_in_the_fate_and_the_plan),
        TEST(a_wrong_choice_is_an_error),
        TEST(sources_resume_after_their_saved_positions_once_they_have_their_names),
        TEST(the_attach_step_knows_where_the_mirror_of_a_source_ends),
        TEST(an_open_stream_gets_its_sources_from_the_record_alone),
        TEST(a_source_without_a_saved_position_is_a_warning),
        TEST(a_counter_in_memory_is_emptied_although_it_has_a_mirror),
        TEST(a_stream_whose_config_is_unknown_is_not_deleted),
        TEST(a_stream_that_only_the_meta_leader_lists_can_be_emptied),
        TEST(each_stage_is_finished_from_the_record_alone),
        TEST(a_fenced_stream_without_a_mirror_can_be_unfenced),
        TEST(the_marker_takes_the_stream_home_and_is_deleted),
        TEST(finished_history_is_skipped_only_with_its_number_in_the_phrase),
        TEST(accepting_the_loss_of_mqtt_messages_empties_the_three_streams),
        TEST(an_accepted_loss_does_not_hide_that_mqtt_is_down),
        TEST(a_servers_consumer_of_retained_messages_is_recreated),
        TEST(an_observer_hands_over_the_config_and_the_consumers),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
