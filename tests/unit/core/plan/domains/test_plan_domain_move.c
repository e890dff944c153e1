/*
 * test_plan_domain_move.c - the plans and guards of a switchover, demote and failback across JetStream domains.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/array.h"
#include "farshore/core/guards/guard.h"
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

static void dns_does_not_leave_an_excepted_stream_in_its_domain(void **state)
{
    static const char *const names[] = {"AUDIT"}, *const old[] = {"10.0.0.1"},
                             *const new[] = {"10.0.0.2"};
    static const struct plan_target targets[] = {{"harbor", old, 1}, {"inland", new, 1}};
    static const struct plan_record record = {.name = "nats.example.org.",
                                              .type = "A",
                                              .provider = "main",
                                              .targets = targets,
                                              .target_count = 2,
                                              .values = old,
                                              .value_count = 1,
                                              .how = "simple"};
    struct plan_request request = {.verb = VERB_SWITCHOVER, .excepted = names, .excepted_count = 1};
    struct guard_report report;
    uint32_t at = 0;
    (void)state;
    begin("ORDERS");
    wired.streams[2] = (struct wired_stream){"APP", "AUDIT", 0, .last_seq = 5};
    wired_seconds(&wired, 12);
    facts.records = &record;
    facts.record_count = 1;
    (void)make(request);
    guard_evaluate(wired.world.model, &facts, plan, GUARD_ALL, alloc_heap(), &report);
    while (at < report.count && strcmp(report.rows[at].id, "G29") != 0) {
        at++;
    }
    assert_true(at < report.count);
    assert_int_equal(report.rows[at].state, GUARD_STOP);
    ASSERT_HAS(report.rows[at].text, "another JetStream domain");
    guard_report_end(&report);
    request.is_without_dns = true;
    assert_null(strstr(make(request), "disconnect"));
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

/* ---- streams that were created or deleted at any time ---- */

#define PROMOTED_NS (INT64_C(1789999000) * NS_PER_S)
#define NOTE_OF(name)                                                                              \
    "\"promoted." name "\":\"{\\\"from\\\":\\\"harbor\\\",\\\"origin\\\":\\\"" name                \
    "\\\",\\\"seq\\\":97,\\\"at\\\":1789999000000000000}\""

static struct wired_stream *const tenant = &wired.streams[2];
static struct plan_consumer more_consumers[6];

/* Adds TENANT, with the consumer `worker`, to the region of this server. */
static void add_tenant(int server, int64_t created_ns)
{
    const char *region = server == 0 ? "harbor" : "inland";
    *tenant = (struct wired_stream){
        "APP", "TENANT", server, .subjects = "tenant.>", .last_seq = 8, .created_ns = created_ns};
    memcpy(more_consumers, consumers, sizeof(consumers));
    more_consumers[3] = (struct plan_consumer){"APP", "TENANT", .region = region};
    more_consumers[4] = (struct plan_consumer){"APP", "TENANT", "worker", WORKER, 1, region};
    facts = (struct plan_facts){.consumers = more_consumers, .consumer_count = 5};
    wired_seconds(&wired, 4);
}

/* The notes are reported once add_tenant() has filled the row before theirs. */
static void begin_noted(const char *notes)
{
    begin_returned(FENCED);
    wired.streams[3] = (struct wired_stream){
        "APP", "FARSHORE_PAIRS", 2, .subjects = "_FARSHORE.pairs.unused", .metadata = notes};
}

static const char *phrase(void)
{
    static char text[128];
    struct strbuf out;
    strbuf_init(&out, alloc_heap());
    plan_phrase(plan, NULL, 0, &out);
    (void)snprintf(text, sizeof(text), "%s", out.text);
    strbuf_destroy(&out);
    return text;
}

static void assert_g7(enum guard_state state, const char *text)
{
    struct guard_report report;
    uint32_t at = 0;
    guard_evaluate(wired.world.model, &facts, plan, GUARD_ALL, alloc_heap(), &report);
    while (at < report.count &&
           (strcmp(report.rows[at].id, "G7") != 0 || strstr(report.rows[at].text, text) == NULL)) {
        at++;
    }
    assert_true(at < report.count);
    assert_int_equal(report.rows[at].state, state);
    guard_report_end(&report);
}

static void a_switchover_mirrors_a_new_stream_before_it_fences_any(void **state)
{
    (void)state;
    begin("ORDERS");
    add_tenant(0, 0);
    const char *ids = make((struct plan_request){.verb = VERB_SWITCHOVER});
    assert_ptr_equal(strstr(ids, "new-mirror.TENANT@i fence.TENANT@h drain.TENANT@h "
                                 "unmirror.TENANT@i handover.TENANT@i promote.TENANT@i"),
                     ids);
    ASSERT_HAS(ids, "disconnect@h prove.TENANT@h remove.TENANT@h mirror.TENANT@h");
    ASSERT_HAS(step_of("new-mirror.TENANT")->body, "\"external\":{\"api\":\"$JS.hub.API\"}");
    assert_non_null(plan_step_value(step_of("new-mirror.TENANT"), PLAN_BEFORE));
    assert_string_equal(phrase(), "switchover inland 2");
}

static void an_interest_stream_gets_no_first_mirror_on_an_unclustered_server(void **state)
{
    static const char by_interest[] = "{},\"retention\":\"interest\""; /* ends the config */
    begin("ORDERS");
    origin->metadata = by_interest;
    add_tenant(0, 0);
    tenant->metadata = by_interest;
    wired_seconds(&wired, 4);
    ASSERT_HAS(make((struct plan_request){.verb = VERB_SWITCHOVER}), "new-mirror.TENANT");
    for (int lone = 0; lone < 2; lone++) {
        end(state);
        wired.version = "2.15.3";
        for (int i = 0; i < 4; i++) {
            wired.servers[i].is_standalone = i / 2 == lone;
        }
        wired_begin(&wired);
        wired_seconds(&wired, 8);
        const char *ids = make((struct plan_request){.verb = VERB_SWITCHOVER});
        assert_null(strstr(ids, "TENANT"));
        ASSERT_HAS(plan->stays[0].why, "unclustered server");
        ASSERT_HAS(ids, "promote.ORDERS"); /* which has a mirror already */
    }
}

static void a_failback_takes_a_stream_that_was_created_during_the_outage(void **state)
{
    (void)state;
    begin_noted("{" NOTE_OF("ORDERS") "}");
    add_tenant(2, PROMOTED_NS - 60 * NS_PER_S);
    ASSERT_HAS(make((struct plan_request){.verb = VERB_FAILBACK}), "promote.TENANT.back@h");
    assert_string_equal(step_of("new-mirror.TENANT")->region, "harbor");
    assert_string_equal(phrase(), "failback harbor 2");
    assert_null(strstr(make((struct plan_request){.verb = VERB_DEMOTE}), "fence.TENANT"));
    assert_string_equal(step_of("new-mirror.TENANT")->region, "harbor");
    assert_string_equal(phrase(), "demote harbor 1");

    /* `setup` has mirrored it since. */
    wired.streams[4] = (struct wired_stream){"APP",
                                             "TENANT",
                                             0,
                                             "TENANT",
                                             "$JS.edge.API",
                                             .last_seq = 8,
                                             .created_ns = PROMOTED_NS + NS_PER_S};
    wired_seconds(&wired, 4);
    ASSERT_HAS(make((struct plan_request){.verb = VERB_FAILBACK}), "promote.TENANT.back@h");
}

static void a_failback_leaves_the_standby_its_own_streams(void **state)
{
    (void)state;
    begin_noted("{" NOTE_OF("ORDERS") "}");
    add_tenant(2, PROMOTED_NS - 86400 * NS_PER_S);
    assert_null(strstr(make((struct plan_request){.verb = VERB_FAILBACK}), "TENANT"));
    assert_g7(GUARD_GO, "TENANT stays in inland");
    assert_string_equal(phrase(), "failback harbor 1");
}

static void a_stream_that_cannot_follow_its_clients_needs_a_waiver(void **state)
{
    static const char *const members[] = {"{},\"allow_msg_counter\":true", "{},\"sealed\":true",
                                          "{},\"retention\":\"workqueue\""};
    for (size_t i = 0; i < ARRAY_COUNT(members); i++) {
        struct strbuf text;
        begin("ORDERS");
        add_tenant(0, 0);
        tenant->metadata = members[i];
        facts.consumer_count--; /* a mirror would drain a work queue without a consumer */
        wired_seconds(&wired, 4);
        assert_null(strstr(make((struct plan_request){.verb = VERB_SWITCHOVER}), "TENANT"));
        assert_g7(GUARD_WARN, "TENANT stays in harbor, and the clients that move will lose it");
        strbuf_init(&text, alloc_heap());
        plan_describe_left_behind(plan, wired.world.model, &text);
        ASSERT_HAS(text.text, "switchover --from harbor --streams APP/TENANT");
        strbuf_destroy(&text);
        (void)end(state);
    }
}

static void a_stream_whose_mirror_does_not_fit_needs_a_waiver(void **state)
{
    static const struct plan_usage full = {"APP", "{\"streams\":2,\"limits\":{\"max_streams\":2}}"};
    (void)state;
    begin("ORDERS");
    add_tenant(0, 0);
    facts.room = (struct plan_room){.usages = &full, .usage_count = 1};
    assert_null(strstr(make((struct plan_request){.verb = VERB_SWITCHOVER}), "TENANT"));
    assert_g7(GUARD_WARN, "the limits of account APP");
}

static void an_old_origin_follows_its_deleted_successor(void **state)
{
    (void)state;
    begin_noted("{" NOTE_OF("ORDERS") "," NOTE_OF("TENANT") "}");
    add_tenant(0, 0);
    ASSERT_HAS(make((struct plan_request){.verb = VERB_FENCE}), "fence.TENANT@h");
    assert_int_equal(plan_find_step(plan, "discard.TENANT"), SIZE_MAX);
    assert_string_equal(make((struct plan_request){.verb = VERB_RECONCILE}), "copy.ORDERS@h");
    ASSERT_HAS(make((struct plan_request){.verb = VERB_FAILBACK}),
               "fence.TENANT@h snapshot.TENANT@h prove.TENANT@h discard.TENANT@h fence.ORDERS@h");
    assert_g7(GUARD_WARN, "the run deletes the old TENANT in harbor, with its 8 messages");

    /* The owner has created it again. */
    wired.streams[4] = *tenant;
    wired.streams[4].leader = 2;
    wired.streams[4].created_ns = PROMOTED_NS + 60 * NS_PER_S;
    more_consumers[3].region = more_consumers[4].region = "inland";
    wired_seconds(&wired, 4);
    const char *ids = make((struct plan_request){.verb = VERB_FAILBACK});
    ASSERT_HAS(ids, "discard.TENANT@h new-mirror.TENANT@h");
    assert_null(strstr(ids, "copy.TENANT"));
}

static void an_origin_that_a_move_has_left_behind_is_the_next_step(void **state)
{
    struct next_view step;
    (void)state;
    begin_noted("{" NOTE_OF("ORDERS") "}");
    *origin = (struct wired_stream){"APP",
                                    "ORDERS",
                                    0,
                                    "ORDERS",
                                    "$JS.edge.API",
                                    .last_seq = 100,
                                    .created_ns = PROMOTED_NS + 30 * NS_PER_S};
    add_tenant(0, PROMOTED_NS - NS_PER_S);
    wired_seconds(&wired, 20);
    view_next(wired.world.model, &step);
    ASSERT_HAS(step.text, "move TENANT out of harbor");
    ASSERT_HAS(step.cost, "switchover --from harbor --streams TENANT");
}

static void an_origin_that_was_never_failed_over_is_not_deleted(void **state)
{
    (void)state;
    begin_noted("{" NOTE_OF("ORDERS") "," NOTE_OF("TENANT") "}");
    add_tenant(0, PROMOTED_NS + 60 * NS_PER_S);
    assert_null(strstr(make((struct plan_request){.verb = VERB_FAILBACK}), "TENANT"));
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
        cmocka_unit_test_teardown(dns_does_not_leave_an_excepted_stream_in_its_domain, end),
        cmocka_unit_test_teardown(a_switchover_renames_no_stream_unasked, end),
        cmocka_unit_test_teardown(only_a_fenced_stream_is_demoted, end),
        cmocka_unit_test(an_origin_whose_mirror_could_not_catch_up_is_not_deleted),
        cmocka_unit_test_teardown(
            a_failback_fences_the_old_origin_first_and_demotes_the_standby_last, end),
        cmocka_unit_test_teardown(a_switchover_mirrors_a_new_stream_before_it_fences_any, end),
        cmocka_unit_test_teardown(an_interest_stream_gets_no_first_mirror_on_an_unclustered_server,
                                  end),
        cmocka_unit_test_teardown(a_failback_takes_a_stream_that_was_created_during_the_outage,
                                  end),
        cmocka_unit_test_teardown(a_failback_leaves_the_standby_its_own_streams, end),
        cmocka_unit_test_teardown(a_stream_whose_mirror_does_not_fit_needs_a_waiver, end),
        cmocka_unit_test_teardown(an_old_origin_follows_its_deleted_successor, end),
        cmocka_unit_test_teardown(an_origin_that_was_never_failed_over_is_not_deleted, end),
        cmocka_unit_test(a_stream_that_cannot_follow_its_clients_needs_a_waiver),
        cmocka_unit_test_teardown(an_origin_that_a_move_has_left_behind_is_the_next_step, end),
        cmocka_unit_test(the_two_streams_show_the_stage_of_a_swap),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
