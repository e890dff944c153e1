/*
 * test_handover.c - a console that starts in an outage begins with what another one saw.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "core/health/dns/writers.h"
#include "core/model/model_impl.h"
#include "farshore/base/strbuf.h"
#include "farshore/core/events/event_codec.h"
#include "farshore/core/events/handover.h"
#include "farshore/core/views/view_kept.h"
#include "support/core/mirror_world.h"

#define RAW "{\"name\":\"AGENTESE\",\"subjects\":[\"agentese.>\"],\"retention\":\"limits\"}"

/* What was told, as lines, like the bucket keeps it. */
static struct strbuf told;

static void tell(void *context, const struct event *event)
{
    (void)context;
    event_encode(event, &told);
    strbuf_put_char(&told, '\n');
}

static void tell_all(const struct model *model)
{
    struct event_sink out = {NULL, tell};
    strbuf_init(&told, alloc_heap());
    for (unsigned part = 0; part < HAND_OVER_PARTS; part++) {
        hand_over_emit(model, (enum hand_over_part)part, &out);
    }
    assert_false(told.has_failed);
}

/* Into the world's present model, so much later. */
static void take_all(int64_t passed_ns)
{
    static struct event_texts texts;
    struct event event;
    const char *line = told.text;
    for (const char *end = strchr(line, '\n'); end != NULL; end = strchr(line, '\n')) {
        assert_int_equal(event_decode(line, (size_t)(end - line), &event, &texts, NULL), ST_OK);
        assert_true(hand_over_age(&event, passed_ns));
        world_post(&world, &event);
        line = end + 1;
    }
}

static void put_config(void)
{
    struct event event = {.type = EVT_STREAM_CONFIG,
                          .u.stream_config = {.server = "rg1-n1",
                                              .cluster = "rg1",
                                              .account = "APP",
                                              .stream = "AGENTESE",
                                              .subjects = "agentese.>",
                                              .retention = "limits",
                                              .raw = RAW}};
    world_post(&world, &event);
}

static void put_consumer(const char *name, uint64_t ack_seq, bool is_leader)
{
    struct event event = {.type = EVT_CONSUMER,
                          .u.consumer = {.server = is_leader ? "rg1-n1" : "rg1-n2",
                                         .cluster = "rg1",
                                         .account = "APP",
                                         .stream = "AGENTESE",
                                         .consumer = name,
                                         .is_leader = is_leader,
                                         .ack_seq = ack_seq,
                                         .delivered_seq = ack_seq + 2,
                                         .raw = "{\"durable_name\":\"agents\"}"}};
    world_post(&world, &event);
}

static void kill_rg1(void)
{
    for (unsigned i = 0; i < 3; i++) {
        world.is_alive[i] = false;
    }
    world_conn(&world, "rg1", CONN_LOST);
}

/* Another process: it knows the configuration, and the dead region answers nobody. */
static void begin_anew(void)
{
    static const char *const names[] = {"rg1", "rg2", "rg3"};
    model_destroy(world.model);
    world.model = model_create(alloc_heap(), NULL);
    assert_non_null(world.model);
    world_settings(&world, NS_PER_S, 10 * NS_PER_S);
    for (unsigned i = 0; i < 3; i++) {
        struct event event = {.type = EVT_REGION,
                              .u.region = {.region = names[i], .role = (enum region_role)i}};
        world_post(&world, &event);
    }
    world_conn(&world, "rg1", CONN_LOST);
    world_conn(&world, "rg2", CONN_UP);
    world_conn(&world, "rg3", CONN_UP);
}

/* An outage that an observer watched: the origin stood at seq when its region died. */
static uint64_t play_outage(unsigned seconds)
{
    uint64_t seq = 1000;
    begin(&seq);
    put_config();
    put_consumer("agents", 900, true);
    for (unsigned i = 0; i < 10; i++) {
        second_of(&seq, 100);
    }
    kill_rg1();
    for (unsigned i = 0; i < seconds; i++) {
        world_second(&world);
    }
    return seq;
}

static void a_fresh_console_knows_verdict_loss_and_config_at_once(void **state)
{
    (void)state;
    uint64_t seq = play_outage(20);
    assert_int_equal(world_region(&world, "rg1").verdict, VERDICT_DOWN);
    struct mirror_view before = mirror();
    tell_all(world.model);
    begin_anew();
    world_second(&world); /* it finds out by itself that the region is silent, no more */
    assert_int_not_equal(world_region(&world, "rg1").verdict, VERDICT_DOWN);
    take_all(NS_PER_S);
    mirror_is_at(seq - 30, 20 * NS_PER_S);
    assert_int_equal(world_region(&world, "rg1").verdict, VERDICT_DOWN);
    assert_true(world_region(&world, "rg1").for_ns >= 10 * NS_PER_S);
    struct mirror_view after = mirror();
    assert_true(after.loss.is_known);
    assert_true(after.loss.low >= before.loss.low);
    assert_true(after.loss.low <= 30 && after.loss.high >= 30);
    assert_true(after.loss.high - after.loss.in_silence <= before.loss.high + 130);
    assert_true(after.loss.sample_age_ns >= 20 * NS_PER_S);
    assert_int_equal(after.state, MIRROR_LAST_KNOWN);
    struct kept_config config;
    assert_true(view_kept_config(world.model, "APP", "AGENTESE", &config));
    assert_string_equal(config.raw, RAW);
    assert_true(config.age_ns >= 30 * NS_PER_S);
    for (unsigned i = 0; i < 12; i++) {
        world_second(&world);
        assert_int_equal(world_region(&world, "rg1").verdict, VERDICT_DOWN);
    }
    strbuf_destroy(&told);
    world_end(&world);
}

static void consumers_come_with_their_floors_and_ages(void **state)
{
    (void)state;
    struct kept_consumer consumer;
    (void)play_outage(20);
    tell_all(world.model);
    begin_anew();
    take_all(5 * NS_PER_S);
    assert_int_equal(view_kept_consumers(world.model), 1);
    view_kept_consumer(world.model, 0, &consumer);
    assert_string_equal(consumer.stream, "AGENTESE");
    assert_string_equal(consumer.consumer, "agents");
    assert_string_equal(consumer.raw, "{\"durable_name\":\"agents\"}");
    assert_true(consumer.ack_seq == 900 && consumer.delivered_seq == 902);
    assert_true(consumer.age_ns >= 35 * NS_PER_S);
    strbuf_destroy(&told);
    world_end(&world);
}

/* What rg2 tells of the stream that was promoted there. */
static void put_usage(const char *raw)
{
    world_post(&world,
               &(struct event){.type = EVT_ACCOUNT_USAGE, .u.account_usage = {"APP", 0, raw}});
}

static void an_accounts_usage_comes_with_its_age_and_the_newest_stays(void **state)
{
    (void)state;
    (void)play_outage(0);
    put_usage("{\"storage\":1}");
    tell_all(world.model);
    begin_anew();
    take_all(7 * NS_PER_S);
    const struct usage_row *row = account_find_usage(&world.model->accounts, "APP");
    assert_non_null(row);
    assert_string_equal(row->raw, "{\"storage\":1}");
    assert_int_equal(model_age(world.model, row->mono_ns) / NS_PER_S, 7);
    put_usage("{\"storage\":2}");
    take_all(7 * NS_PER_S);
    assert_string_equal(row->raw, "{\"storage\":2}");
    strbuf_destroy(&told);
    world_end(&world);
}

static void put_promoted(void)
{
    struct event event = {.type = EVT_STREAM_CONFIG,
                          .u.stream_config = {.server = "rg2-n1",
                                              .cluster = "rg2",
                                              .account = "APP",
                                              .stream = "AGENTESE_MIRROR",
                                              .subjects = "agentese.>",
                                              .retention = "limits"}};
    struct event sample = world_stream("APP", "AGENTESE_MIRROR", 3, 2000);
    world_second(&world);
    world_post(&world, &sample);
    world_post(&world, &event);
    world_second(&world);
}

/* A flip is planned by who began after the promotion, and never saw the mirror that was. */
static void a_fresh_process_knows_who_took_the_writes_over(void **state)
{
    (void)state;
    (void)play_outage(20);
    put_promoted();
    tell_all(world.model);
    begin_anew();
    take_all(NS_PER_S);
    put_promoted();
    uint32_t rg2 = model_find_region(world.model, "rg2");
    uint32_t heir = model_find_stream(world.model, "APP", "AGENTESE_MIRROR");
    assert_true(world.model->streams[heir].wants_probe);
    assert_true(writers_are_in(world.model, rg2));
    strbuf_destroy(&told);
    world_end(&world);
}

/* Without an observer and a recording the standby's own streams are all there is. */
static void without_any_past_the_streams_that_live_are_asked(void **state)
{
    (void)state;
    (void)play_outage(20);
    begin_anew();
    put_promoted();
    uint32_t rg2 = model_find_region(world.model, "rg2");
    assert_int_equal(world_region(&world, "rg1").verdict, VERDICT_SUSPECT);
    assert_true(writers_are_in(world.model, rg2));
    mirror_is_at(2000, NS_PER_S); /* a mirror still: nothing is guessed any more */
    assert_false(writers_are_in(world.model, rg2));
    world_end(&world);
}

static void what_one_saw_itself_is_newer_and_stays(void **state)
{
    (void)state;
    uint64_t seq = 1000;
    begin(&seq);
    put_config();
    tell_all(world.model);
    for (unsigned i = 0; i < 5; i++) {
        second_of(&seq, 100);
    }
    take_all(5 * NS_PER_S);
    assert_int_equal(mirror().state, MIRROR_CAUGHT_UP);
    assert_true(mirror().loss.sample_age_ns <= NS_PER_S);
    assert_int_equal(world_region(&world, "rg1").verdict, VERDICT_OK);
    strbuf_destroy(&told);
    world_end(&world);
}

/* On a calm day nothing flickers: what the other saw is no silence of ours. */
static void a_calm_start_says_nothing_of_silence(void **state)
{
    (void)state;
    uint64_t seq = 1000;
    begin(&seq);
    put_config();
    tell_all(world.model);
    begin_anew();
    take_all(9 * NS_PER_S);
    world_conn(&world, "rg1", CONN_UP);
    world_tick(&world);
    for (unsigned i = 0; i < 4; i++) {
        second_of(&seq, 100);
    }
    assert_int_equal(mirror().state, MIRROR_CAUGHT_UP);
    assert_false(world_has_change(&world, "LAST KNOWN"));
    assert_false(world_has_change(&world, "STALE"));
    assert_false(world_has_change(&world, "was reset"));
    strbuf_destroy(&told);
    world_end(&world);
}

static void a_slightly_newer_handover_does_not_replace_live_samples(void **state)
{
    (void)state;
    uint64_t seq = 1000;
    begin(&seq);
    world.now_ns += NS_PER_S / 2;
    world_post(&world, &(struct event){.type = EVT_PAST_STREAM,
                                       .u.past_stream = {.account = "APP",
                                                         .stream = "AGENTESE",
                                                         .cluster = "rg1",
                                                         .last_seq = seq,
                                                         .created_ns = 77,
                                                         .config_age_ns = -1}});
    assert_int_equal(mirror().state, MIRROR_CAUGHT_UP);
    world_end(&world);
}

/* The observer may have had those numbers from a follower too. */
static void a_handover_does_not_hide_that_a_stream_has_no_leader(void **state)
{
    (void)state;
    uint64_t seq = 1000;
    begin(&seq);
    tell_all(world.model);
    begin_anew();
    take_all(0);
    struct event report = world_stream("APP", "AGENTESE", 1, seq);
    report.u.stream.is_leader = false;
    world.now_ns += NS_PER_S / 2;
    world_post(&world, &report);
    uint32_t row = model_find_stream(world.model, "APP", "AGENTESE");
    assert_false(world.model->streams[row].is_from_leader);
    strbuf_destroy(&told);
    world_end(&world);
}

static void a_deleted_consumer_is_forgotten_after_two_lists(void **state)
{
    (void)state;
    uint64_t seq = 1000;
    begin(&seq);
    put_consumer("agents", 900, true);
    put_consumer("audit", 800, true);
    put_consumer("tasks", 700, true);
    struct event list = {.type = EVT_STREAMS,
                         .u.streams = {.server = "rg1-n1",
                                       .cluster = "rg1",
                                       .streams = 1,
                                       .has_config = true,
                                       .is_complete = true,
                                       .has_consumers = true}};
    for (unsigned round = 0; round < 4; round++) {
        struct kept_consumer row;
        second_of(&seq, 100);
        put_consumer("tasks", 700 + round, true);
        put_consumer("audit", 800 + round, true);
        world_post(&world, &list);
        size_t count = view_kept_consumers(world.model);
        assert_int_equal(count, round < 2 ? 3 : 2);
        for (size_t i = 0; i < count; i++) {
            view_kept_consumer(world.model, i, &row);
            assert_true(round < 2 || strcmp(row.consumer, "agents") != 0);
        }
    }
    put_consumer("tasks", 650, false); /* a follower that lags behind */
    struct kept_consumer row;
    view_kept_consumer(world.model, 0, &row);
    assert_true(strcmp(row.consumer, "tasks") != 0 || row.ack_seq == 703);
    world_end(&world);
}

static void put_ephemeral(const char *server, const char *name)
{
    const struct evt_consumer consumer = {
        .server = server,
        .cluster = "rg1",
        .account = "APP",
        .stream = "AGENTESE",
        .consumer = name,
        .is_leader = true,
        .raw = "{\"ack_policy\":\"explicit\",\"inactive_threshold\":5000000000}"};
    world_post(&world, &(struct event){.type = EVT_CONSUMER, .u.consumer = consumer});
}

/* The first `servers` of rg1 list their consumers every second. Without seq, the stream has no leader. */
static void list_consumers(uint64_t *seq, unsigned servers, unsigned seconds)
{
    for (unsigned second = 0; second < seconds; second++) {
        for (unsigned server = 0; server < servers; server++) {
            const struct evt_streams list = {.server = world_server_name(server),
                                             .cluster = "rg1",
                                             .is_leaders_only = true,
                                             .is_complete = true,
                                             .has_consumers = true};
            world_post(&world, &(struct event){.type = EVT_STREAMS, .u.streams = list});
        }
        if (seq != NULL) {
            second_of(seq, 100);
        } else {
            world_second(&world);
        }
    }
}

static void an_ephemeral_consumer_expires_although_a_server_is_silent(void **state)
{
    (void)state;
    uint64_t seq = 1000;
    begin(&seq);
    put_ephemeral("rg1-n3", "on-the-silent-server");
    list_consumers(&seq, 3, 1);
    put_ephemeral("rg1-n2", "omitted-by-its-server");
    list_consumers(&seq, 2, 10);
    assert_int_equal(view_kept_consumers(world.model), 1);
    list_consumers(&seq, 2, 20);
    assert_int_equal(view_kept_consumers(world.model), 1);
    list_consumers(&seq, 2, 10);
    assert_int_equal(view_kept_consumers(world.model), 0);
    world_end(&world);
}

static void no_ephemeral_consumer_expires_while_its_stream_has_no_leader(void **state)
{
    (void)state;
    uint64_t seq = 1000;
    begin(&seq);
    put_ephemeral("rg1-n3", "service");
    list_consumers(&seq, 3, 1);
    list_consumers(NULL, 1, 60);
    assert_int_equal(view_kept_consumers(world.model), 1);
    world_end(&world);
}

static void hostile_words_are_taken_as_far_as_they_mean_anything(void **state)
{
    (void)state;
    static const char *const samples[] = {
        "",         " ",
        "@",        "1@",
        "@1",       "5@0 | ",
        "|",        "5@0 |4@1",
        "5@-9 9@1", "18446744073709551615@0 1@9223372036854775807",
        "1@0  2@1", "4@0 9@1 3@2"};
    uint64_t seq = 1000;
    begin(&seq);
    begin_anew();
    for (size_t i = 0; i < sizeof(samples) / sizeof(samples[0]); i++) {
        struct event event = {.type = EVT_PAST_STREAM,
                              .u.past_stream = {.account = "APP",
                                                .stream = "AGENTESE",
                                                .cluster = "rg1",
                                                .age_ns = INT64_MAX - (int64_t)i,
                                                .msgs = -5,
                                                .last_seq = 7,
                                                .peak_per_s = INT64_MIN,
                                                .samples = samples[i],
                                                .config_age_ns = -1,
                                                .raw = "{\"subjects\":[\"a\",7,{}"}};
        world_post(&world, &event);
        mirror_is_at(3, -1);
        world_tick(&world);
        (void)mirror();
    }
    world_end(&world);
}

static void a_verdict_of_the_future_is_not_taken(void **state)
{
    (void)state;
    struct event event = {.type = EVT_PAST, .u.past = {.region = "rg1"}};
    assert_true(hand_over_age(&event, -NS_PER_S / 2)); /* clocks differ by so much */
    assert_int_equal(event.u.past.age_ns, 0);
    assert_false(hand_over_age(&event, -NS_PER_MINUTE));
    event = (struct event){.type = EVT_PAST_STREAM}; /* a config is true whatever its age */
    assert_true(hand_over_age(&event, -NS_PER_MINUTE));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_fresh_console_knows_verdict_loss_and_config_at_once),
        cmocka_unit_test(consumers_come_with_their_floors_and_ages),
        cmocka_unit_test(an_accounts_usage_comes_with_its_age_and_the_newest_stays),
        cmocka_unit_test(a_fresh_process_knows_who_took_the_writes_over),
        cmocka_unit_test(without_any_past_the_streams_that_live_are_asked),
        cmocka_unit_test(what_one_saw_itself_is_newer_and_stays),
        cmocka_unit_test(a_verdict_of_the_future_is_not_taken),
        cmocka_unit_test(a_slightly_newer_handover_does_not_replace_live_samples),
        cmocka_unit_test(a_handover_does_not_hide_that_a_stream_has_no_leader),
        cmocka_unit_test(a_calm_start_says_nothing_of_silence),
        cmocka_unit_test(a_deleted_consumer_is_forgotten_after_two_lists),
        cmocka_unit_test(an_ephemeral_consumer_expires_although_a_server_is_silent),
        cmocka_unit_test(no_ephemeral_consumer_expires_while_its_stream_has_no_leader),
        cmocka_unit_test(hostile_words_are_taken_as_far_as_they_mean_anything),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
