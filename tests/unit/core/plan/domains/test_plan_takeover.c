/*
 * test_plan_takeover.c - the plans and guards of a failover and of a fence across JetStream domains.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/text.h"
#include "farshore/core/guards/guard.h"
#include "support/core/wired_world.h"

#define FENCED "_FENCED.ORDERS.>"
#define ASSERT_HAS(text, part) assert_non_null(strstr((text), (part)))

static struct wired_world wired;
static struct wired_stream *const origin = &wired.streams[0];
static struct wired_stream *const copy = &wired.streams[1];
static struct plan_facts facts;
static struct plan *plan;

static void begin(const char *mirror)
{
    wired_leaf_pair(&wired);
    wired.names_domains = true;
    *origin = (struct wired_stream){"APP", "ORDERS", 0, .last_seq = 100, .consumer = "worker"};
    *copy = (struct wired_stream){"APP", mirror, 2, "ORDERS", "$JS.hub.API", .last_seq = 97};
    facts = (struct plan_facts){0};
    wired_begin(&wired);
    wired_seconds(&wired, 8);
}

static int end(void **state)
{
    (void)state;
    plan_destroy(plan);
    plan = NULL;
    world_end(&wired.world);
    return 0;
}

static void lose_harbor(void)
{
    wired_kill(&wired, "harbor");
    wired_seconds(&wired, 25);
}

/* Returns the ids of the plan's steps. */
static const char *make(struct plan_request request)
{
    static char ids[1024];
    size_t length = 0;
    plan_destroy(plan);
    plan = plan_make(wired.world.model, &facts, &request, alloc_heap());
    ids[0] = '\0';
    for (uint32_t i = 0; i < plan->step_count; i++) {
        length += (size_t)snprintf(ids + length, sizeof(ids) - length, "%s%s", i > 0 ? " " : "",
                                   plan->steps[i].id);
    }
    return ids;
}

static const struct plan_step *step_of(const char *id)
{
    assert_int_not_equal(plan_find_step(plan, id), SIZE_MAX);
    return &plan->steps[plan_find_step(plan, id)];
}

static enum guard_state state_of(const char *id)
{
    struct guard_report report;
    enum guard_state worst = GUARD_GO;
    bool is_found = false;
    guard_evaluate(wired.world.model, &facts, plan, GUARD_ALL, alloc_heap(), &report);
    for (uint32_t i = 0; i < report.count; i++) {
        if (strcmp(report.rows[i].id, id) == 0) {
            is_found = true;
            worst = report.rows[i].state > worst ? report.rows[i].state : worst;
        }
    }
    guard_report_end(&report);
    assert_true(is_found);
    return worst;
}

static void a_failover_changes_only_the_standby(void **state)
{
    (void)state;
    begin("ORDERS");
    lose_harbor();
    assert_string_equal(
        make((struct plan_request){.verb = VERB_FAILOVER}),
        "unmirror.ORDERS consumer.ORDERS.worker promote.ORDERS verify.ORDERS watchdog");
    for (uint32_t i = 0; i < plan->step_count; i++) {
        assert_string_equal(plan->steps[i].region, "inland");
    }
    ASSERT_HAS(step_of("unmirror.ORDERS")->body, "[\"_RESTORED.ORDERS.>\"]");
    ASSERT_HAS(step_of("promote.ORDERS")->body, "[\"orders.>\"]");
    /* The consumer had acknowledged 100. */
    assert_string_equal(plan_step_value(step_of("consumer.ORDERS.worker"), "ack_seq"), "97");
    assert_int_equal(state_of("G21"), GUARD_GO); /* although harbor has no quorum */
}

static void a_mirror_with_another_name_is_copied_to_keep_the_name(void **state)
{
    (void)state;
    begin("COPY");
    lose_harbor();
    (void)make((struct plan_request){.verb = VERB_FAILOVER});
    assert_string_equal(step_of("promote.ORDERS")->stream, "COPY");
    assert_string_equal(make((struct plan_request){.verb = VERB_FAILOVER, .keeps_names = true}),
                        "rename.ORDERS unmirror.ORDERS consumer.ORDERS.worker promote.ORDERS "
                        "verify.ORDERS watchdog drop-mirror.ORDERS");
    assert_string_equal(step_of("promote.ORDERS")->stream, "ORDERS");
    assert_string_equal(step_of("drop-mirror.ORDERS")->stream, "COPY");
}

static void post_config(const struct wired_stream *stream, const char *raw)
{
    const struct wired_server *server = &wired.servers[stream->leader];
    world_post(&wired.world, &(struct event){.type = EVT_STREAM_CONFIG,
                                             .u.stream_config = {.server = server->name,
                                                                 .cluster = server->region,
                                                                 .account = "APP",
                                                                 .stream = stream->name,
                                                                 .subjects = stream->subjects,
                                                                 .origin = stream->origin,
                                                                 .raw = raw}});
}

static void consumers_need_not_fit_the_outdated_limits_of_a_mirror(void **state)
{
    (void)state;
    begin("ORDERS");
    origin->subjects = "orders.>";
    post_config(origin, "{\"name\":\"ORDERS\",\"subjects\":[\"orders.>\"],"
                        "\"consumer_limits\":{\"max_ack_pending\":1000}}");
    lose_harbor();
    post_config(copy, "{\"name\":\"ORDERS\",\"mirror\":{\"name\":\"ORDERS\"},"
                      "\"consumer_limits\":{\"max_ack_pending\":500,\"inactive_threshold\":5}}");
    (void)make((struct plan_request){.verb = VERB_FAILOVER});
    ASSERT_HAS(step_of("unmirror.ORDERS")->body, "\"consumer_limits\":{\"max_ack_pending\":1000}");
    assert_null(strstr(step_of("consumer.ORDERS.worker")->body, "inactive_threshold"));
}

static void an_unopened_stream_is_finished_from_its_record(void **state)
{
    char record[2048];
    struct plan_move move = {.record = record};
    (void)state;
    begin("ORDERS");
    lose_harbor();
    (void)make((struct plan_request){.verb = VERB_FAILOVER});
    (void)snprintf(record, sizeof(record), "%s", plan->streams[0].record);
    assert_true(move_read_head(json_span_text(record), &move.head));
    move.stream = move.mirror =
        (struct move_side){MOVE_PRESENT, "{\"subjects\":[\"_RESTORED.ORDERS.>\"]}", ""};
    facts.moves = (struct plan_moves){.rows = &move, .count = 1};
    assert_string_equal(make((struct plan_request){.verb = VERB_FAILOVER}),
                        "consumer.ORDERS.worker promote.ORDERS verify.ORDERS watchdog");
    assert_true(plan_continues(&plan->streams[0]));
}

static void the_verbs_of_a_shared_meta_group_are_refused(void **state)
{
    static const enum plan_verb verbs[] = {VERB_RESCUE, VERB_REOPEN, VERB_RECLAIM, VERB_RETIRE,
                                           VERB_LEADER};
    (void)state;
    begin("ORDERS");
    for (size_t i = 0; i < sizeof(verbs) / sizeof(verbs[0]); i++) {
        (void)make((struct plan_request){.verb = verbs[i]});
        ASSERT_HAS(plan->lack, "across JetStream domains");
    }
    (void)make((struct plan_request){.verb = VERB_FAILOVER, .recipe = RECIPE_RESTORE});
    ASSERT_HAS(plan->lack, "leave out --recipe");
}

static enum guard_state judge(enum plan_verb verb, const char *region)
{
    static const char *const names[] = {"ORDERS"};
    (void)make(
        (struct plan_request){.verb = verb, .from = region, .streams = names, .stream_count = 1});
    assert_null(plan->lack);
    assert_string_equal(plan->steps[0].region, region);
    return state_of("G61");
}

static void a_run_changes_no_region_whose_lock_is_silent(void **state)
{
    const struct plan_lock before = facts.lock;
    (void)state;
    begin("ORDERS");
    (void)judge(VERB_FENCE, "harbor");
    facts.lock = (struct plan_lock){.state = LOCK_FREE,
                                    .region = "inland",
                                    .why = "a lock does not respond",
                                    .silent_regions = "coast harbor "};
    assert_int_equal(state_of("G65"), GUARD_STOP);
    facts.lock.silent_regions = "harbor-2 ";
    assert_int_equal(state_of("G65"), GUARD_GO);
    facts.lock = before;
}

static void a_fence_leaves_one_writer(void **state)
{
    (void)state;
    begin("ORDERS");
    assert_int_equal(judge(VERB_FENCE, "harbor"), GUARD_STOP);
    copy->origin = copy->external = NULL;
    wired_seconds(&wired, 4);
    assert_int_equal(judge(VERB_FENCE, "harbor"), GUARD_GO);
    assert_int_equal(judge(VERB_FENCE, "inland"), GUARD_GO);
    copy->subjects = FENCED;
    wired_seconds(&wired, 4);
    assert_int_equal(judge(VERB_FENCE, "harbor"), GUARD_STOP);
    assert_int_equal(judge(VERB_UNFENCE, "inland"), GUARD_STOP);
    origin->subjects = FENCED;
    wired_seconds(&wired, 4);
    assert_int_equal(judge(VERB_UNFENCE, "inland"), GUARD_GO);
    lose_harbor();
    assert_int_equal(judge(VERB_UNFENCE, "inland"), GUARD_WARN);
    assert_int_equal(judge(VERB_UNFENCE, "harbor"), GUARD_STOP);
}

static void a_setting_of_the_mirror_that_cannot_change_is_noted(void **state)
{
    static const char *const mirrors[] = {"\"deny_purge\":false", "\"deny_purge\":true",
                                          "\"storage\":\"memory\""};
    static const char *const notes[] = {NULL, "keeps its mirror's deny_purge",
                                        "keeps its mirror's storage"};
    (void)state;
    begin("ORDERS");
    lose_harbor();
    for (size_t i = 0; i < sizeof(notes) / sizeof(notes[0]); i++) {
        char raw[256];
        struct guard_report report;
        const char *note = NULL;
        (void)snprintf(raw, sizeof(raw),
                       "{\"name\":\"ORDERS\",\"mirror\":{\"name\":\"ORDERS\"},%s}", mirrors[i]);
        const struct wired_server *server = &wired.servers[copy->leader];
        world_post(&wired.world, &(struct event){.type = EVT_STREAM_CONFIG,
                                                 .u.stream_config = {.server = server->name,
                                                                     .cluster = server->region,
                                                                     .account = "APP",
                                                                     .stream = "ORDERS",
                                                                     .origin = "ORDERS",
                                                                     .external = copy->external,
                                                                     .replicas = 1,
                                                                     .raw = raw}});
        (void)make((struct plan_request){.verb = VERB_FAILOVER});
        guard_evaluate(wired.world.model, &facts, plan, GUARD_ALL, alloc_heap(), &report);
        for (uint32_t k = 0; k < report.count; k++) {
            bool is_about_gap = text_equal(report.rows[k].reason.kind, "no-gap");
            note = report.rows[k].is_note && !is_about_gap ? report.rows[k].text : note;
        }
        assert_true(notes[i] == NULL ? note == NULL
                                     : note != NULL && strstr(note, notes[i]) != NULL);
        guard_report_end(&report);
    }
}

static void the_owners_config_is_planned_except_for_what_is_noted(void **state)
{
    struct guard_report report;
    size_t notes = 0;
    (void)state;
    begin("ORDERS");
    const struct wired_server *server = &wired.servers[origin->leader];
    world_post(
        &wired.world,
        &(struct event){
            .type = EVT_STREAM_CONFIG,
            .u.stream_config = {
                .server = server->name,
                .cluster = server->region,
                .account = "APP",
                .stream = "ORDERS",
                .subjects = "orders.>",
                .replicas = 1,
                .raw = "{\"name\":\"ORDERS\",\"subjects\":[\"orders.>\"],\"max_msgs\":500,"
                       "\"num_replicas\":1,\"placement\":{\"cluster\":\"inland\"},\"sources\":"
                       "[{\"name\":\"A\"}],\"metadata\":{\"farshore.promoted\":\"{}\"}}"}});
    lose_harbor();
    (void)make((struct plan_request){.verb = VERB_FAILOVER});
    assert_string_equal(
        step_of("promote.ORDERS")->body,
        "{\"name\":\"ORDERS\",\"subjects\":[\"orders.>\"],\"max_msgs\":500,\"num_replicas\":1}");
    guard_evaluate(wired.world.model, &facts, plan, GUARD_ALL, alloc_heap(), &report);
    for (uint32_t i = 0; i < report.count; i++) {
        notes += strstr(report.rows[i].text, "keeps its mirror's placement") != NULL;
        notes += report.rows[i].is_note && strstr(report.rows[i].text, "loses its sources") != NULL;
    }
    assert_int_equal(notes, 2);
    guard_report_end(&report);
}

static void an_outdated_config_is_a_warning_and_lowers_no_limit(void **state)
{
    (void)state;
    begin("ORDERS");
    const struct wired_server *server = &wired.servers[origin->leader];
    struct event config = {
        .type = EVT_STREAM_CONFIG,
        .u.stream_config = {.server = server->name,
                            .cluster = server->region,
                            .account = "APP",
                            .stream = "ORDERS",
                            .subjects = "orders.>",
                            .raw = "{\"name\":\"ORDERS\",\"subjects\":[\"orders.>\"],"
                                   "\"max_msgs\":5,\"retention\":\"interest\"}"}};
    world_post(&wired.world, &config);
    wired.names_domains = false; /* no config is reported for a minute */
    wired_seconds(&wired, 60);
    lose_harbor();
    (void)make((struct plan_request){.verb = VERB_FAILOVER});
    assert_int_equal(state_of("G7"), GUARD_WARN);
    assert_int_equal(state_of("G25"), GUARD_WARN);
    struct json_span record = json_span_text(plan->streams[0].record);
    assert_int_equal(json_u64(record, "config.max_msgs"), 0);
    assert_true(json_is_text(record, "config.retention", "limits"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(a_failover_changes_only_the_standby, end),
        cmocka_unit_test_teardown(the_owners_config_is_planned_except_for_what_is_noted, end),
        cmocka_unit_test_teardown(a_setting_of_the_mirror_that_cannot_change_is_noted, end),
        cmocka_unit_test_teardown(a_mirror_with_another_name_is_copied_to_keep_the_name, end),
        cmocka_unit_test_teardown(consumers_need_not_fit_the_outdated_limits_of_a_mirror, end),
        cmocka_unit_test_teardown(an_unopened_stream_is_finished_from_its_record, end),
        cmocka_unit_test_teardown(the_verbs_of_a_shared_meta_group_are_refused, end),
        cmocka_unit_test_teardown(an_outdated_config_is_a_warning_and_lowers_no_limit, end),
        cmocka_unit_test_teardown(a_run_changes_no_region_whose_lock_is_silent, end),
        cmocka_unit_test_teardown(a_fence_leaves_one_writer, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
