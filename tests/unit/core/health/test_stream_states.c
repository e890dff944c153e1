/*
 * test_stream_states.c - a stream's stored state, its progress in a run, and its history.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "core/model/model_impl.h"
#include "farshore/base/text.h"
#include "farshore/core/events/snapshot.h"
#include "farshore/core/views/view_stream_state.h"
#include "farshore/core/views/view_streams.h"
#include "support/core/names_world.h"

#define LAST (TREND_STEPS - 1)

static const char *const no_steps[] = {NULL};

static size_t index_of(const struct model *model, const char *stream)
{
    struct stream_view view;
    size_t i = 0;

    while (i < view_stream_slots(model) &&
           !(view_stream(model, i, &view) && text_equal(view.stream, stream))) {
        i++;
    }
    assert_true(i < view_stream_slots(model));
    return i;
}

static struct stream_state_view state_in(const struct model *model, const char *stream)
{
    struct stream_state_view view = {0};

    assert_true(view_stream_state(model, index_of(model, stream), &view));
    return view;
}

static bool has_state(const char *stream)
{
    struct stream_state_view view;

    return view_stream_state(world.model, index_of(world.model, stream), &view);
}

static void expect_life(const char *name)
{
    assert_string_equal(life_info(state_in(world.model, "ORDERS").life)->name, name);
    assert_false(has_state("ORDERS_MIRROR"));
}

static struct trend_view trend_in(const struct model *model, enum trend_span span)
{
    struct trend_view view;

    view_trend(model, index_of(model, "ORDERS"), span, &view);
    return view;
}

static int64_t highest_of(const struct trend *trend)
{
    int64_t highest = -1;

    for (size_t i = 0; i < TREND_STEPS; i++) {
        highest = trend->steps[i] > highest ? trend->steps[i] : highest;
    }
    return highest;
}

static void write_for(unsigned seconds, uint64_t per_s, uint64_t lag)
{
    for (unsigned i = 0; i < seconds; i++) {
        streams[ORIGIN].seq += per_s;
        streams[MIRROR].seq = streams[ORIGIN].seq - lag;
        pass(1);
    }
}

/* The model that a snapshot gives, without its lines of these tables. */
static struct model *reload(const char *const *left_out)
{
    struct model *model = model_create(alloc_heap(), NULL);
    struct strbuf text;

    strbuf_init(&text, alloc_heap());
    snapshot_write(world.model, &text);
    for (char *line = strtok(text.text, "\n"); line != NULL; line = strtok(NULL, "\n")) {
        const char *const *table = left_out;
        while (*table != NULL && strstr(line, *table) == NULL) {
            table++;
        }
        assert_true(*table != NULL || snapshot_read_line(model, line, strlen(line), NULL) == ST_OK);
    }
    assert_int_equal(snapshot_read_end(model, NULL), ST_OK);
    strbuf_destroy(&text);
    return model;
}

static void the_state_follows_a_failover_that_keeps_the_name(void **state)
{
    (void)state;
    expect_life("protected");
    kill_rg1();
    expect_life("down");
    post_run("failover", ACT_RUNNING, no_steps);
    promote_mirror(2);
    expect_life("promoted");
    assert_string_equal(state_in(world.model, "ORDERS").successor, "ORDERS_MIRROR");
    assert_false(view_stream_is_interim(world.model, index_of(world.model, "ORDERS_MIRROR")));
    streams[RECLAIMED] = (struct replicas){.name = "ORDERS",
                                           .servers = RG2,
                                           .leader = 4,
                                           .created_ns = world.at_ns,
                                           .origin = "ORDERS_MIRROR"};
    pass(2);
    expect_life("copying");
    assert_true(view_stream_is_interim(world.model, index_of(world.model, "ORDERS_MIRROR")));
    streams[RECLAIMED].origin = NULL;
    streams[RECLAIMED].subjects = "orders.>";
    streams[MIRROR].subjects = "_FENCED.ORDERS_MIRROR.>";
    pass(2);
    expect_life("remirroring");
    streams[MIRROR] = (struct replicas){.name = "ORDERS_MIRROR",
                                        .servers = RG2,
                                        .leader = 3,
                                        .created_ns = world.at_ns,
                                        .origin = "ORDERS",
                                        .more = HOME_RG1};
    pass(2);
    expect_life("serving unprotected");
    assert_false(view_stream_is_interim(world.model, index_of(world.model, "ORDERS_MIRROR")));
}

static void a_split_brain_needs_the_report_of_a_server(void **state)
{
    (void)state;
    kill_rg1();
    promote_mirror(2);
    is_polling_configs = false;
    start_rg1();
    pass(3);
    expect_life("unknown");
    is_polling_configs = true;
    pass(3);
    expect_life("split brain");
}

static void the_alarm_outlasts_the_state_while_a_stream_is_fenced_or_silent(void **state)
{
    (void)state;
    streams[MIRROR].servers = RG1;
    streams[MIRROR].leader = 1;
    start_later();
    pass(15);
    expect_life("serving unprotected");
    assert_int_equal(alarms().counts[ALARM_UNPROTECTED], 1);
    streams[ORIGIN].subjects = "_FENCED.ORDERS.>";
    pass(3);
    expect_life("fenced");
    assert_int_equal(alarms().counts[ALARM_UNPROTECTED], 1);
    streams[ORIGIN].subjects = "orders.>";
    pass(3);
    kill_rg1();
    expect_life("lost");
    assert_int_equal(alarms().counts[ALARM_UNPROTECTED], 1);
}

static void post_step(int64_t index, const char *id, enum act_step_state state)
{
    world_post(&world, &(struct event){.type = EVT_STEP,
                                       .u.step = {.run = "20261123T031244Z-failover-9f3a",
                                                  .id = id,
                                                  .index = index,
                                                  .state = state,
                                                  .age_ns = -1}});
}

static void a_stream_counts_its_own_steps_and_those_of_its_mirror(void **state)
{
    static const char *const steps[] = {"fence.ORDERS",         "promote.APP/ORDERS",
                                        "drain.ORDERS_MIRROR",  "consumer.ORDERS.worker",
                                        "promote.OTHER/ORDERS", "flip.ORDERS.example.org",
                                        "consumer.LOGS.ORDERS", NULL};
    (void)state;
    post_run("failover", ACT_RUNNING, steps);
    post_step(0, steps[0], ACT_STEP_DONE);
    post_step(3, steps[3], ACT_STEP_RUNNING);
    pass(1);
    struct stream_progress progress = state_in(world.model, "ORDERS").progress;
    assert_int_equal(progress.steps, 4);
    assert_int_equal(progress.done, 1);
    assert_string_equal(progress.action, "consumers");
    post_run("failover", ACT_STOPPED, steps);
    pass(1);
    assert_int_equal(state_in(world.model, "ORDERS").progress.steps, 0);
    post_step(1, steps[1], ACT_STEP_REFUSED);
    pass(1);
    progress = state_in(world.model, "ORDERS").progress;
    assert_int_equal(progress.state, ACT_STEP_REFUSED);
    assert_string_equal(progress.action, "promote");
}

static void each_span_has_the_highest_lag_and_the_mean_rate(void **state)
{
    (void)state;
    write_for(10, 50, 40);
    write_for(900, 10, 0);
    struct trend_view minute = trend_in(world.model, TREND_MINUTE);
    struct trend_view ten = trend_in(world.model, TREND_TEN_MINUTES);
    struct trend_view hour = trend_in(world.model, TREND_HOUR);
    for (size_t i = 0; i < TREND_STEPS; i++) {
        assert_true(minute.writes.steps[i] == 10 && ten.writes.steps[i] == 10);
        assert_true(minute.lag.steps[i] == 0 && ten.lag.steps[i] == 0);
    }
    assert_int_equal(highest_of(&hour.lag), 40);
    assert_int_equal(hour.writes.steps[LAST - 10], -1);
    assert_int_equal(hour.writes.steps[LAST - 5], 10);
}

static void an_outage_keeps_the_history_and_a_promotion_continues_it(void **state)
{
    (void)state;
    write_for(70, 1, 5);
    kill_rg1();
    struct trend_view before = trend_in(world.model, TREND_MINUTE);
    pass(200);
    struct trend_view after = trend_in(world.model, TREND_MINUTE);
    assert_int_not_equal(after.ended_at_ns, 0);
    assert_memory_equal(&before, &after, sizeof(before));
    assert_int_equal(after.lag.steps[0], 5);
    promote_mirror(5);
    struct trend_view ten = trend_in(world.model, TREND_TEN_MINUTES);
    assert_int_equal(ten.ended_at_ns, 0);
    assert_int_equal(ten.writes.steps[LAST], 0); /* the mirror's last messages were no writes */
    assert_int_equal(ten.writes.steps[LAST - 5], -1);
    assert_int_equal(highest_of(&ten.lag), 5);
}

static void a_snapshot_has_the_history_and_an_older_one_still_has_states(void **state)
{
    (void)state;
    write_for(70, 10, 5);
    kill_rg1();
    struct model *model = reload(no_steps);
    struct trend_view live = trend_in(world.model, TREND_MINUTE);
    struct trend_view loaded = trend_in(model, TREND_MINUTE);
    assert_memory_equal(&live, &loaded, sizeof(live));
    assert_true(state_in(model, "ORDERS").loss_key > 0);
    model_destroy(model);
    model = reload(TEXT_PARTS("\"of\":\"stream_state\"", "\"of\":\"trend\""));
    assert_int_equal(state_in(model, "ORDERS").life, LIFE_DOWN);
    assert_int_equal(trend_in(model, TREND_MINUTE).lag.steps[LAST], -1);
    /* It has the last minute of lag in the mirror's row instead. */
    model->mirrors[0].lag_step = model->mono_ns / STEP_NS;
    model->mirrors[0].lags[3] = 77;
    model_destroy(world.model);
    world.model = model;
    pass(1);
    loaded = trend_in(world.model, TREND_MINUTE);
    assert_int_equal(loaded.lag.steps[LAST], 77);
    assert_int_not_equal(loaded.ended_at_ns, 0);
}

static void a_new_stream_in_a_reused_row_inherits_no_history(void **state)
{
    struct trend_view view;

    (void)state;
    write_for(20, 10, 5);
    size_t slots = view_stream_slots(world.model);
    streams[ORIGIN].name = streams[MIRROR].name = NULL;
    pass(80);
    streams[EXTRA] = (struct replicas){
        .name = "LOGS", .servers = RG1, .leader = 0, .created_ns = 1, .subjects = "logs.>"};
    pass(3);
    view_trend(world.model, index_of(world.model, "LOGS"), TREND_HOUR, &view);
    assert_int_equal(view_stream_slots(world.model), slots);
    assert_int_equal(highest_of(&view.lag), -1);
    assert_int_equal(view_trends_unsampled(world.model), 0);
    assert_int_equal(state_in(world.model, "LOGS").life, LIFE_UNMIRRORED);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, names_begin, names_end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(the_state_follows_a_failover_that_keeps_the_name),
        TEST(a_split_brain_needs_the_report_of_a_server),
        TEST(the_alarm_outlasts_the_state_while_a_stream_is_fenced_or_silent),
        TEST(a_stream_counts_its_own_steps_and_those_of_its_mirror),
        TEST(each_span_has_the_highest_lag_and_the_mean_rate),
        TEST(an_outage_keeps_the_history_and_a_promotion_continues_it),
        TEST(a_snapshot_has_the_history_and_an_older_one_still_has_states),
        TEST(a_new_stream_in_a_reused_row_inherits_no_history),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
