/*
 * test_estimate.c - how sizes, limits, waits and measurements change an estimate, and how it is shown.
 *
 * No test depends on the value of a built-in rate, so those can be adjusted freely.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "report/plan/plan_estimate.h"
#include "support/core/plan_world.h"

#define STREAMS 10
#define GB INT64_C(1000000000)

static const struct estimate_limits wide = {64, 64, 64, 64};

static struct {
    struct plan plan;
    struct plan_stream streams[STREAMS];
    struct plan_step steps[4 * STREAMS];
    char ids[4 * STREAMS][32];
} made;

static struct plan *begin(enum plan_verb verb)
{
    static const char *const names[STREAMS] = {"A", "B", "C", "D", "E", "F", "G", "H", "I", "J"};
    memset(&made, 0, sizeof(made));
    for (size_t i = 0; i < STREAMS; i++) {
        made.streams[i] = (struct plan_stream){.account = "APP", .origin = names[i]};
    }
    made.plan = (struct plan){.strategy = &strategy_names_not_kept,
                              .verb = verb,
                              .streams = made.streams,
                              .stream_count = STREAMS,
                              .steps = made.steps,
                              .made_ns = 1000 * NS_PER_S};
    return &made.plan;
}

/* One step for each of the first streams; for 0, one of the whole run. took_s 0: never measured. */
static struct plan_step *add(enum plan_kind kind, const char *prefix, size_t streams,
                             int64_t took_s)
{
    uint32_t first = made.plan.step_count;
    for (size_t i = 0; i < streams || i == 0; i++) {
        uint32_t at = made.plan.step_count++;
        (void)snprintf(made.ids[at], sizeof(made.ids[at]), "%s.%s", prefix, made.streams[i].origin);
        made.steps[at] = (struct plan_step){
            .kind = kind,
            .id = made.ids[at],
            .account = streams > 0 ? "APP" : NULL,
            .copy.replicas = kind != DO_COPY && step_kind_has(kind, STEP_COPIES_DATA) ? 3 : 0};
    }
    made.plan.rates.measured.step_ns[kind] = took_s * NS_PER_S;
    return &made.steps[first];
}

static struct estimate estimate_with(struct estimate_limits limits)
{
    struct estimate estimate;
    estimate_plan(&made.plan, &limits, alloc_heap(), &estimate);
    return estimate;
}

static int64_t total_s(struct estimate_limits limits)
{
    return estimate_with(limits).total.ns / NS_PER_S;
}

/* The summary, and after a bar one phase. */
static void expect_text(enum phase phase, const char *wanted)
{
    const struct estimate estimate = estimate_with(wide);
    struct strbuf text;
    strbuf_init(&text, alloc_heap());
    plan_estimate_put(&estimate, &text);
    strbuf_put(&text, " | ");
    plan_estimate_put_phase(&estimate, phase, &text);
    assert_string_equal(text.text, wanted);
    strbuf_destroy(&text);
}

static void streams_overlap_up_to_the_limits(void **state)
{
    (void)state;
    (void)begin(VERB_SWITCHOVER);
    (void)add(DO_HOME, "mark", STREAMS, 1);
    (void)add(DO_MOVE, "move", STREAMS, 4);
    assert_int_equal(total_s(wide), 5);
    /* Moves need no worker. */
    assert_int_equal(total_s((struct estimate_limits){1, 64, 64, 64}), 10 + 4);
    assert_int_equal(total_s((struct estimate_limits){64, 1, 64, 64}), 1 + 40);
    made.plan.parallel_moves = 2;
    assert_int_equal(total_s(wide), 1 + 20);
    made.plan.parallel_moves = 0;
    (void)add(DO_FOLLOW, "follow", 3, 2); /* these run together, after all streams */
    assert_int_equal(total_s(wide), 7);
}

static void copies_share_the_bandwidth(void **state)
{
    (void)state;
    begin(VERB_SWITCHOVER)->rates.measured.bytes_per_s[COPY_BETWEEN_REGIONS] = GB;
    struct plan_step *moves = add(DO_MOVE, "move", 2, 4);
    moves[0].copy.bytes = 10 * GB;
    assert_int_equal(total_s(wide), 34);
    moves[1].copy = (struct copy_size){.replicas = 1, .bytes = 10 * GB};
    assert_int_equal(total_s((struct estimate_limits){64, 64, 64, 2}), 44);
    assert_int_equal(total_s((struct estimate_limits){64, 64, 64, 1}), 48);
    moves[1].copy.bytes = -1;
    expect_text(PHASE_MOVE, "done in at least 35s | at least 35s");
    moves[1].copy = (struct copy_size){INT64_MAX, INT64_MAX, INT64_MAX};
    assert_true(estimate_round(estimate_with(wide).total.ns) > 86400 * NS_PER_S);
}

static void built_in_rates_follow_the_round_trip_times(void **state)
{
    (void)state;
    struct plan *plan = begin(VERB_SWITCHOVER);
    struct plan_step *move = add(DO_MOVE, "move", 1, 0);
    plan->rates.request_rtt_ns = plan->rates.link_rtt_ns = NS_PER_MS;
    int64_t near_s = total_s(wide);
    plan->rates.request_rtt_ns = NS_PER_S;
    assert_true(total_s(wide) > near_s + 1);
    plan->rates.request_rtt_ns = NS_PER_MS;
    move->copy.bytes = 100 * GB;
    near_s = total_s(wide);
    plan->rates.link_rtt_ns = NS_PER_S;
    assert_true(total_s(wide) > 2 * near_s);
    assert_int_equal(estimate_with(wide).basis, ESTIMATE_BUILT_IN);
    plan->rates.measured.step_ns[DO_MOVE] = NS_PER_S;
    assert_int_equal(estimate_with(wide).basis, ESTIMATE_MIXED);
    plan->rates.measured.bytes_per_s[COPY_BETWEEN_REGIONS] = GB;
    assert_int_equal(estimate_with(wide).basis, ESTIMATE_MEASURED);
}

static void moves_after_a_failover_wait_once_for_the_compaction(void **state)
{
    (void)state;
    struct plan *plan = begin(VERB_FAILBACK);
    struct plan_step *moves = add(DO_MOVE, "move", 2, 4);
    for (size_t i = 0; i < 2; i++) {
        moves[i].values[moves[i].value_count++] =
            (struct plan_value){PLAN_CONFIGURED_NS, "915000000000"};
    }
    assert_int_equal(total_s((struct estimate_limits){64, 1, 64, 64}), 100 + 8);
    assert_int_equal(estimate_with(wide).compaction_ns, 100 * NS_PER_S);
    plan->made_ns += 101 * NS_PER_S;
    assert_int_equal(total_s(wide), 4);
    plan->made_ns = 0; /* a server's clock is ahead */
    assert_int_equal(total_s(wide), 185 + 4);
    moves[0].copy.replicas = moves[1].copy.replicas = 1; /* no Raft log */
    assert_int_equal(total_s(wide), 4);
}

static void deleting_a_mirror_includes_the_wait_for_its_consumer(void **state)
{
    (void)state;
    (void)begin(VERB_SWITCHOVER);
    add(DO_DELETE_MIRROR, "delete-mirror", 1, 0)->stream = "A_DR";
    assert_true(total_s(wide) >= PLAN_LINGER_S);
    made.plan.strategy = &strategy_domains;
    assert_true(total_s(wide) < PLAN_LINGER_S);
}

static void a_failover_says_when_writes_resume(void **state)
{
    struct plan_lead leads[] = {{.before = "[]", .ttl_s = 90}, {.ttl_s = 999, .is_there = true}};
    (void)state;
    struct plan *plan = begin(VERB_FAILOVER);
    (void)add(DO_FENCE, "fence", 2, 1);
    (void)add(DO_PROMOTE, "promote", 2, 2);
    (void)add(DO_FLIP, "flip", 0, 4);
    (void)add(DO_ERASE, "erase", 2, 60);
    (void)add(DO_PROMOTE, "promote", 2, 2);
    plan->leads = leads;
    plan->lead_count = 2;
    expect_text(PHASE_DNS, "writes resume in about 3s, done in about 1m10s (DNS TTL 1m30s) | 4s");
    leads[0].is_alias = true;
    expect_text(PHASE_NAMES, "writes resume in about 3s, done in about 1m10s (+ DNS TTL) | 1m10s");
}

static void expect_stream(struct estimate_limits limits, size_t index, int64_t consumers_s,
                          int64_t complete_s)
{
    struct estimate whole;
    struct estimate_stream *rows = estimate_streams(&made.plan, &limits, alloc_heap(), &whole);
    assert_int_equal(rows[index].consumers.ns / NS_PER_S, consumers_s);
    assert_int_equal(rows[index].complete.ns / NS_PER_S, complete_s);
    assert_true(whole.consumers.ns >= rows[index].consumers.ns);
    assert_true(whole.total.ns >= rows[index].complete.ns);
    estimate_streams_free(&made.plan, alloc_heap(), rows);
}

/* A failover whose promotions take 1 s, and then each stream's copy, swap and consumer 1 s more each. */
static struct plan_step *add_reclaims(size_t streams)
{
    begin(VERB_FAILOVER)->rates.measured.bytes_per_s[COPY_WITHIN_REGION] = 3 * GB;
    (void)add(DO_PROMOTE, "promote", streams, 1);
    (void)add(DO_ERASE, "erase", 1, 1);
    struct plan_step *copies = add(DO_CLONE, "mirror", streams, 1);
    (void)add(DO_PROMOTE, "promote", streams, 1);
    struct plan_step *consumers = add(DO_ADOPT, "consumer", streams, 1);
    for (size_t i = 0; i < streams; i++) {
        copies[i].values[copies[i].value_count++] = (struct plan_value){PLAN_CATCH_UP, "true"};
        consumers[i].consumer = "worker";
    }
    copies[-1].account = NULL; /* all streams wait for it */
    return copies;
}

static void consumers_wait_for_their_copy_and_for_those_before_it(void **state)
{
    const struct estimate_limits one_copy = {64, 64, 64, 1}, two_copies = {64, 64, 64, 2};
    (void)state;
    struct plan_step *copies = add_reclaims(4);
    copies[0].copy.bytes = 10 * GB;
    copies[1].copy.bytes = 20 * GB;
    copies[2].copy.bytes = 100 * GB;
    expect_stream(one_copy, 0, 5 + 10, 5 + 10);
    expect_stream(one_copy, 1, 6 + 30, 6 + 30);
    expect_stream(one_copy, 2, 7 + 130, 7 + 130);
    expect_stream(two_copies, 0, 5 + 20, 5 + 20); /* at half the rate */
    expect_stream(two_copies, 2, 6 + 130, 6 + 130);
    expect_stream(two_copies, 3, 5, 5); /* a small stream waits for no other */
    copies[0].copy.bytes = 200 * GB;
    expect_stream(one_copy, 1, 5 + 20, 5 + 20); /* the smallest goes first, */
    made.streams[1].rank = made.streams[2].rank = 1;
    expect_stream(one_copy, 1, 6 + 220, 6 + 220); /* unless failover.priority says otherwise */
}

static void a_stream_without_consumers_waits_only_for_its_writes(void **state)
{
    (void)state;
    add_reclaims(1)->copy.bytes = 100 * GB;
    expect_text(PHASE_CONSUMERS,
                "writes resume in about 1s, consumers in about 1m50s, done in about 1m50s | 1s");
    made.plan.step_count--;
    expect_stream(wide, 0, 1, 104);
    expect_text(PHASE_NAMES, "writes resume in about 1s, done in about 1m50s | 1m50s");
}

static void the_consumers_of_a_stream_overlap_up_to_the_limit(void **state)
{
    (void)state;
    (void)begin(VERB_FAILOVER);
    (void)add(DO_PROMOTE, "promote", 1, 1);
    for (size_t i = 0; i < 9; i++) {
        add(DO_CONSUMER, "consumer", 1, 2)->consumer = "worker";
    }
    expect_stream((struct estimate_limits){64, 64, 1, 64}, 0, 1 + 18, 1 + 18);
    expect_stream((struct estimate_limits){64, 64, 4, 64}, 0, 1 + 6, 1 + 6);
}

static void replicated_consumers_keep_the_servers_busy(void **state)
{
    int64_t took_ns[2];
    (void)state;
    for (size_t k = 0; k < 2; k++) {
        (void)begin(VERB_FAILOVER);
        for (size_t i = 0; i < 4 * (size_t)STREAMS; i++) {
            struct plan_step *step = add(DO_CONSUMER, "consumer", 1, 0);
            step->consumer = "worker";
            step->copy = (struct copy_size){.replicas = k == 0 ? 1 : 5, .bytes = -1};
        }
        took_ns[k] = estimate_with(wide).total.ns;
        assert_false(estimate_with(wide).total.is_partial);
    }
    assert_true(took_ns[1] > took_ns[0]);
}

static void many_small_messages_take_longer_than_their_bytes(void **state)
{
    (void)state;
    struct plan_step *copy = add_reclaims(1);
    copy->copy.bytes = 100 * GB;
    int64_t few_s = total_s(wide);
    copy->copy.messages = 2 * GB;
    assert_true(total_s(wide) > 2 * few_s);
}

static void rates_from_a_nearer_machine_still_grow_with_the_round_trip(void **state)
{
    (void)state;
    (void)add_reclaims(1);
    made.plan.rates.request_rtt_ns = NS_PER_MS;
    assert_int_equal(total_s(wide), 5);
    made.plan.rates.request_rtt_ns = 2 * NS_PER_S;
    assert_true(total_s(wide) >= 10);
}

static void what_cannot_be_predicted_is_unknown(void **state)
{
    (void)state;
    (void)begin(VERB_FAILOVER);
    add(DO_APPROVAL, "approval", 0, 7)->body = "{\"timeout_ms\":300000}";
    add(DO_APPROVAL, "approval", 0, 7)->body = "{\"timeout_ms\":30000}";
    expect_text(PHASE_APPROVAL, "the duration is unknown | unknown, timeout 5m30s");
    (void)add(DO_PROMOTE, "promote", 1, 2);
    for (size_t i = 0; i < 2; i++) {
        struct plan_step *ready = add(DO_KUBE_READY, "kube-ready", 0, 0);
        ready->body =
            "{\"api\":\"apps/v1\",\"resource\":\"deployments\",\"namespace\":\"a\",\"name\":\"b\"}";
        ready->values[ready->value_count++] = (struct plan_value){"timeout_ms", "600000"};
    }
    expect_text(PHASE_READY,
                "writes resume in at least 2s, done in at least 2s | unknown, timeout 10m");

    struct strbuf json;
    strbuf_init(&json, alloc_heap());
    struct json_out out = json_out_object(&json);
    plan_estimate_json(&made.plan, &out);
    assert_non_null(
        strstr(json.text, "\"total_ms\":null,\"known_ms\":2000,\"writes_resume_ms\":null,"));
    assert_non_null(strstr(json.text, "workloads\",\"ms\":null,\"timeout_ms\":600000}"));
    strbuf_destroy(&json);
}

static void a_reconcile_needs_the_count_of_its_messages(void **state)
{
    struct plan_tail tail = {.missing = 100000000};
    (void)state;
    struct plan *plan = begin(VERB_RECONCILE);
    (void)add(DO_COPY, "copy", 1, 0);
    assert_true(estimate_with(wide).total.is_partial);
    plan->tails = &tail;
    plan->tail_count = 1;
    assert_false(estimate_with(wide).total.is_partial);
    assert_true(total_s(wide) > 60);
    tail.why[0] = '?';
    assert_true(estimate_with(wide).total.is_partial);
}

static void without_memory_the_phases_remain(void **state)
{
    struct counting_alloc counting;
    struct estimate estimate;
    (void)state;
    counting_begin(&counting);
    counting.fail_at = 1;
    (void)begin(VERB_FENCE);
    (void)add(DO_FENCE, "fence", 2, 1);
    estimate_plan(&made.plan, &wide, &counting.alloc, &estimate);
    assert_int_equal(estimate.phases.objects[PHASE_FENCE], 2);
    assert_true(estimate.total.is_partial);
}

static void a_measured_run_is_predicted_again(void **state)
{
    struct rate_meter meter = {0};
    (void)state;
    struct plan *plan = begin(VERB_SWITCHOVER);
    struct plan_step *moves = add(DO_MOVE, "move", 5, 0);
    moves[0].copy.bytes = moves[1].copy.bytes = 10 * GB;
    moves[3].values[moves[3].value_count++] = (struct plan_value){PLAN_CONFIGURED_NS, "1"};
    moves[4].copy.replicas = 0; /* as in the journal of an older version */
    static const int64_t took_s[] = {64, 64, 4, 189, 500};
    for (size_t i = 0; i < 5; i++) {
        rate_meter_add(&meter, &moves[i], took_s[i] * NS_PER_S, (1000 + took_s[i]) * NS_PER_S);
    }
    rate_meter_add(&meter, &moves[0], INT64_MAX, INT64_MIN);
    rate_meter_end(&meter, &plan->rates.measured);
    assert_int_equal(plan->rates.measured.step_ns[DO_MOVE], 4 * NS_PER_S);
    assert_int_equal(total_s((struct estimate_limits){64, 64, 64, 2}), 64);
}

static void times_are_rounded_up(void **state)
{
    static const int64_t cases[][2] = {{0, 1},     {19, 19},     {21, 25},      {61, 70},
                                       {241, 300}, {3601, 4200}, {14401, 18000}};
    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        assert_int_equal(estimate_round(cases[i][0] * NS_PER_S), cases[i][1] * NS_PER_S);
    }
}

static void a_plan_has_the_sizes_but_its_hash_has_not(void **state)
{
    const struct plan_request request = {.verb = VERB_SWITCHOVER, .keeps_names = true};
    const struct measured_rates measured = {.step_ns[DO_MOVE] = NS_PER_S};
    struct plan_facts facts = plan_world_told;
    struct strbuf hashed[2];
    (void)state;
    plan_world_begin("2.15.2", 7);
    for (size_t i = 0; i < 2; i++) {
        struct plan *plan = plan_make(world.model, &facts, &request, alloc_heap());
        const struct copy_size *origin = &plan_world_step(plan, "move.EVENTS")->copy;
        const struct copy_size *mirror = &plan_world_step(plan, "move-mirror.EVENTS")->copy;
        assert_true(origin->replicas > 0 && mirror->bytes > 0);
        assert_int_equal(origin->bytes, mirror->bytes + 1000); /* its lag */
        assert_true(plan->rates.request_rtt_ns > 0 && plan->rates.link_rtt_ns > 0);
        assert_int_equal(plan->rates.measured.step_ns[DO_MOVE], (int64_t)i * NS_PER_S);
        strbuf_init(&hashed[i], alloc_heap());
        plan_canonical(plan, &hashed[i]);
        plan_destroy(plan);
        plan_world_second();
        facts.measured = &measured;
    }
    assert_string_equal(hashed[0].text, hashed[1].text);
    strbuf_destroy(&hashed[0]);
    strbuf_destroy(&hashed[1]);
}

static void a_consumer_step_has_the_replicas_of_its_stream(void **state)
{
    const struct plan_request request = {.verb = VERB_FAILOVER, .keeps_names = true};
    (void)state;
    plan_world_begin("2.15.2", 7);
    plan_world_kill(false);
    struct plan *plan = plan_make(world.model, &plan_world_told, &request, alloc_heap());
    int64_t replicas = plan_world_step(plan, "mirror.AGENTESE")->copy.replicas;
    assert_true(replicas > 0);
    assert_int_equal(plan_world_step(plan, "consumer.AGENTESE.agents")->copy.replicas, replicas);
    plan_destroy(plan);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(streams_overlap_up_to_the_limits),
        cmocka_unit_test(copies_share_the_bandwidth),
        cmocka_unit_test(built_in_rates_follow_the_round_trip_times),
        cmocka_unit_test(moves_after_a_failover_wait_once_for_the_compaction),
        cmocka_unit_test(deleting_a_mirror_includes_the_wait_for_its_consumer),
        cmocka_unit_test(a_failover_says_when_writes_resume),
        cmocka_unit_test(consumers_wait_for_their_copy_and_for_those_before_it),
        cmocka_unit_test(a_stream_without_consumers_waits_only_for_its_writes),
        cmocka_unit_test(the_consumers_of_a_stream_overlap_up_to_the_limit),
        cmocka_unit_test(replicated_consumers_keep_the_servers_busy),
        cmocka_unit_test(many_small_messages_take_longer_than_their_bytes),
        cmocka_unit_test(rates_from_a_nearer_machine_still_grow_with_the_round_trip),
        cmocka_unit_test(what_cannot_be_predicted_is_unknown),
        cmocka_unit_test(a_reconcile_needs_the_count_of_its_messages),
        cmocka_unit_test(without_memory_the_phases_remain),
        cmocka_unit_test(a_measured_run_is_predicted_again),
        cmocka_unit_test(times_are_rounded_up),
        cmocka_unit_test_teardown(a_plan_has_the_sizes_but_its_hash_has_not, plan_world_end),
        cmocka_unit_test_teardown(a_consumer_step_has_the_replicas_of_its_stream, plan_world_end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
