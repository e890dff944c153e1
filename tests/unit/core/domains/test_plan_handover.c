/*
 * test_plan_handover.c - the plans and guards of a switchover, demote and failback across JetStream domains.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/core/guard.h"
#include "support/core/wired_world.h"

#define FENCED "_FENCED.ORDERS.>"
#define ASSERT_HAS(text, part) assert_non_null(strstr((text), (part)))
#define WORKER                                                                                     \
    "{\"durable_name\":\"worker\",\"ack_policy\":\"explicit\",\"deliver_policy\":\"all\"}"

static struct wired_world wired;
static struct wired_stream *const origin = &wired.streams[0];
static struct wired_stream *const copy = &wired.streams[1];
static struct plan_consumer consumers[3];
static struct plan_facts facts;
static struct plan *plan;

static void begin(const char *mirror)
{
    wired_leaf_pair(&wired);
    wired.names_domains = true;
    *origin = (struct wired_stream){"APP", "ORDERS", 0, .last_seq = 100, .consumer = "worker"};
    *copy = (struct wired_stream){"APP", mirror, 2, "ORDERS", "$JS.hub.API", .last_seq = 100};
    consumers[0] = (struct plan_consumer){"APP", "ORDERS", .region = "harbor"};
    consumers[1] = (struct plan_consumer){"APP", "ORDERS", "worker", WORKER, 1, "harbor"};
    consumers[2] = (struct plan_consumer){"APP", mirror, .region = "inland"};
    facts = (struct plan_facts){.consumers = consumers, .consumer_count = ARRAY_COUNT(consumers)};
    wired_begin(&wired);
    wired_seconds(&wired, 8);
}

/* inland has the writes, and harbor is back with these subjects. */
static void begin_returned(const char *subjects)
{
    begin("ORDERS");
    copy->origin = copy->external = NULL;
    copy->metadata = "{\"farshore.promoted\":\"{\\\"from\\\":\\\"harbor\\\",\\\"origin\\\":"
                     "\\\"ORDERS\\\",\\\"seq\\\":97,\\\"at\\\":1}\"}";
    origin->subjects = subjects;
    consumers[1] = consumers[2];
    consumers[2] = (struct plan_consumer){"APP", "ORDERS", "worker", WORKER, 1, "inland"};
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

/* Returns the plan's steps as "ID@R", with the first letter of each one's region. */
static const char *make(struct plan_request request)
{
    static char ids[2048];
    size_t length = 0;
    plan_destroy(plan);
    plan = plan_make(wired.world.model, &facts, &request, alloc_heap());
    ids[0] = '\0';
    for (uint32_t i = 0; i < plan->step_count && length < sizeof(ids); i++) {
        length += (size_t)snprintf(ids + length, sizeof(ids) - length, "%s%s@%c", i > 0 ? " " : "",
                                   plan->steps[i].id, plan->steps[i].region[0]);
    }
    return ids;
}

static const struct plan_step *step_of(const char *id)
{
    assert_int_not_equal(plan_find_step(plan, id), SIZE_MAX);
    return &plan->steps[plan_find_step(plan, id)];
}

static void assert_warns_of_clients(const char *text)
{
    struct guard_report report;
    uint32_t at = 0;
    guard_evaluate(wired.world.model, &facts, plan, GUARD_ALL, alloc_heap(), &report);
    while (at < report.count && strcmp(report.rows[at].id, "G63") != 0) {
        at++;
    }
    assert_true(at < report.count);
    assert_int_equal(report.rows[at].state, GUARD_WARN);
    ASSERT_HAS(report.rows[at].text, text);
    guard_report_end(&report);
}

static void a_switchover_deletes_the_origin_after_its_clients_have_left(void **state)
{
    (void)state;
    begin("ORDERS");
    assert_string_equal(make((struct plan_request){.verb = VERB_SWITCHOVER}),
                        "compare.ORDERS@h fence.ORDERS@h drain.ORDERS@h unmirror.ORDERS@i "
                        "handover.ORDERS@i promote.ORDERS@i verify.ORDERS@i disconnect@h "
                        "prove.ORDERS@h remove.ORDERS@h mirror.ORDERS@h");
    assert_string_equal(step_of("remove.ORDERS")->expect_region, "inland");
    assert_string_equal(plan_step_value(step_of("remove.ORDERS"), PLAN_DOMAIN), "\"hub\"");
    ASSERT_HAS(step_of("mirror.ORDERS")->body, "\"external\":{\"api\":\"$JS.");
    assert_null(strstr(step_of("mirror.ORDERS")->body, "$JS.hub.API"));
}

static void clients_that_nothing_moves_are_a_warning(void **state)
{
    static const char *const names[] = {"ORDERS"};
    (void)state;
    begin("ORDERS");
    (void)make((struct plan_request){.verb = VERB_SWITCHOVER});
    assert_warns_of_clients("no DNS record changes");
    (void)make((struct plan_request){.verb = VERB_SWITCHOVER, .streams = names, .stream_count = 1});
    assert_int_equal(plan_find_step(plan, "disconnect"), SIZE_MAX);
    assert_warns_of_clients("only some streams move");
}

static void a_switchover_renames_no_stream_unasked(void **state)
{
    (void)state;
    begin("ORDERS_COPY");
    (void)make((struct plan_request){.verb = VERB_SWITCHOVER, .keeps_names = true});
    ASSERT_HAS(plan->streams[0].lack, "--no-keep-names");
    (void)make((struct plan_request){.verb = VERB_SWITCHOVER});
    assert_string_equal(step_of("promote.ORDERS")->stream, "ORDERS_COPY");
}

static void only_a_fenced_stream_is_demoted(void **state)
{
    (void)state;
    begin_returned(NULL);
    (void)make((struct plan_request){.verb = VERB_DEMOTE});
    ASSERT_HAS(plan->streams[0].lack, "fence --from harbor");
    origin->subjects = FENCED;
    wired_seconds(&wired, 4);
    assert_string_equal(make((struct plan_request){.verb = VERB_DEMOTE}),
                        "fence.ORDERS@h copy.ORDERS@h snapshot.ORDERS@h prove.ORDERS@h "
                        "remove.ORDERS@h mirror.ORDERS@h");
    assert_string_equal(make((struct plan_request){.verb = VERB_RECONCILE}), "copy.ORDERS@h");
}

static void an_origin_whose_mirror_could_not_catch_up_is_not_deleted(void **state)
{
    static const struct {
        const char *origin, *promoted, *lack; /* the metadata, and more members after it */
    } cases[] = {
        {"{},\"max_msgs_per_subject\":1", "{},\"max_msgs_per_subject\":5", "max_msgs_per_subject"},
        {"{},\"max_msgs_per_subject\":1", "{}", "max_msgs_per_subject"},
        {"{}", "{},\"consumer_limits\":{\"max_ack_pending\":9}", "max_ack_pending"},
    };
    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        begin_returned(FENCED);
        origin->metadata = cases[i].origin;
        copy->metadata = cases[i].promoted;
        wired_seconds(&wired, 4);
        assert_string_equal(make((struct plan_request){.verb = VERB_DEMOTE}), "");
        ASSERT_HAS(plan->streams[0].lack, cases[i].lack);
        (void)end(state);
    }
}

static void a_failback_fences_the_old_origin_first_and_demotes_the_standby_last(void **state)
{
    (void)state;
    begin_returned(NULL);
    assert_string_equal(
        make((struct plan_request){.verb = VERB_FAILBACK}),
        "fence.ORDERS@h copy.ORDERS@h snapshot.ORDERS@h prove.ORDERS@h remove.ORDERS@h "
        "mirror.ORDERS@h "
        "fence.ORDERS.back@i drain.ORDERS.back@i unmirror.ORDERS.back@h "
        "handover.ORDERS.back@h promote.ORDERS.back@h verify.ORDERS.back@h disconnect@i "
        "prove.ORDERS.back@i remove.ORDERS.back@i mirror.ORDERS.back@i");
    assert_null(strstr(step_of("mirror.ORDERS.back")->body, "farshore.promoted"));
}

static void the_two_streams_show_the_stage_of_a_swap(void **state)
{
    static const struct move_side silent = {MOVE_SILENT, NULL, NULL},
                                  absent = {MOVE_ABSENT, NULL, NULL},
                                  open = {MOVE_PRESENT, "{\"subjects\":[\"orders.>\"]}", ""},
                                  fenced = {MOVE_FENCED, "{\"subjects\":[\"" FENCED "\"]}", ""},
                                  unopened = {MOVE_PRESENT,
                                              "{\"subjects\":[\"_RESTORED.ORDERS.>\"]}", ""},
                                  mirror = {MOVE_PRESENT, "{\"mirror\":{\"name\":\"ORDERS\"}}", ""};
    static const struct {
        const struct move_side *target, *source;
        enum life_state stage;
    } cases[] = {{&open, &silent, LIFE_UNKNOWN},     {&fenced, &open, LIFE_PROMOTED},
                 {&open, &open, LIFE_TWO_WRITERS},   {&absent, &open, LIFE_ERASED},
                 {&mirror, &fenced, LIFE_COPYING},   {&unopened, &fenced, LIFE_SWAPPED},
                 {&open, &fenced, LIFE_SWAPPED},     {&open, &absent, LIFE_REMIRRORING},
                 {&open, &mirror, LIFE_REMIRRORING}, {&mirror, &mirror, LIFE_ORPHANED},
                 {&absent, &absent, LIFE_DELETED}};
    (void)state;
    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        assert_int_equal(
            move_state(&strategy_domains, cases[i].target, cases[i].source, "ORDERS", "rg1"),
            cases[i].stage);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(a_switchover_deletes_the_origin_after_its_clients_have_left, end),
        cmocka_unit_test_teardown(clients_that_nothing_moves_are_a_warning, end),
        cmocka_unit_test_teardown(a_switchover_renames_no_stream_unasked, end),
        cmocka_unit_test_teardown(only_a_fenced_stream_is_demoted, end),
        cmocka_unit_test(an_origin_whose_mirror_could_not_catch_up_is_not_deleted),
        cmocka_unit_test_teardown(
            a_failback_fences_the_old_origin_first_and_demotes_the_standby_last, end),
        cmocka_unit_test(the_two_streams_show_the_stage_of_a_swap),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
