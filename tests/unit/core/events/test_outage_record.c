/*
 * test_outage_record.c - the loss after a crash, and the record that gives all processes one figure.
 *
 * Each process is played in turn. `stored` stands for the bucket.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "farshore/base/strbuf.h"
#include "farshore/core/advice/advice.h"
#include "farshore/core/events/event_codec.h"
#include "farshore/core/events/handover.h"
#include "farshore/core/events/outage_record.h"
#include "farshore/core/views/view_kept.h"
#include "support/core/mirror_world.h"

#define RATE 1000 /* a message each millisecond */
#define STORED_BYTES 8192

struct process {
    int64_t poll_ms;  /* from its last poll to the death */
    int64_t pause_ms; /* the mirror's last contact, at each poll */
    int64_t cut_ms;   /* from the mirror's last contact to the death */
    int64_t reset_ms; /* from the reset of its connection to the death; -1 none */
    int64_t seconds;  /* of the outage that it has watched */
};

static const struct process crash = {.poll_ms = 300, .pause_ms = 2, .seconds = 4};
static char stored[STORED_BYTES];
static int64_t stored_ms; /* from the death to the write */
static int64_t died_ns;
static uint64_t mirrored;
#define WRITTEN 100000 /* by the death */

static int64_t since_death_ms(void)
{
    return (world.now_ns - died_ns) / WORLD_MS;
}

static void set_alive(bool is_alive)
{
    world.is_alive[0] = world.is_alive[1] = world.is_alive[2] = is_alive;
}

static void watch(const struct process *process, int64_t seconds)
{
    for (int64_t i = 0; i < seconds; i++) {
        world_second(&world);
        mirror_is_at(mirrored, world.now_ns - died_ns + process->cut_ms * WORLD_MS);
    }
}

static void play_outage(const struct process *process)
{
    for (int64_t ms = 8000 + process->poll_ms; ms >= process->poll_ms; ms -= 1000) {
        bool is_cut = ms < process->cut_ms;
        world_second(&world);
        origin_is_at((uint64_t)(WRITTEN - ms));
        mirror_is_at((uint64_t)(WRITTEN - (is_cut ? process->cut_ms : ms)),
                     (is_cut ? process->cut_ms - ms : process->pause_ms) * WORLD_MS);
    }
    int64_t early_ms = process->reset_ms > 0 ? process->reset_ms : 0;
    world_pass(&world, (process->poll_ms - early_ms) * WORLD_MS);
    set_alive(false);
    if (process->reset_ms >= 0) {
        world_conn(&world, "rg1", CONN_LOST);
    }
    world_pass(&world, early_ms * WORLD_MS);
    died_ns = world.now_ns;
    mirrored = (uint64_t)(WRITTEN - process->cut_ms);
    watch(process, process->seconds);
}

static void play(const struct process *process)
{
    world_end(&world);
    world_begin(&world, 7);
    world.leader = 6;
    play_outage(process);
}

static void put_line(void *context, const struct event *event)
{
    event_encode(event, context);
    strbuf_put_char(context, '\n');
}

static void write_record(void)
{
    struct strbuf text;
    strbuf_init(&text, alloc_heap());
    outage_record_emit(world.model, "writer", &(struct event_sink){&text, put_line});
    assert_true(text.length < STORED_BYTES);
    memcpy(stored, text.text, text.length + 1);
    stored_ms = since_death_ms();
    strbuf_destroy(&text);
}

static enum outage_need read_record(void)
{
    static struct event_texts texts;
    struct outage_reading reading = {.regions = 0};
    for (const char *line = stored; *line != '\0'; line += strcspn(line, "\n") + 1) {
        struct event event;
        assert_int_equal(event_decode(line, strcspn(line, "\n"), &event, &texts, NULL), ST_OK);
        assert_true(hand_over_age(&event, (since_death_ms() - stored_ms) * WORLD_MS));
        if (outage_record_take(world.model, &event, &reading)) {
            world_post(&world, &event);
        }
    }
    return outage_record_need(world.model, &reading);
}

static int setup(void **state)
{
    (void)state;
    stored[0] = '\0';
    world_begin(&world, 7);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    world_end(&world);
    return 0;
}

/* ---- the estimate ---- */

static void a_crash_leaves_a_fraction_of_a_second_in_doubt(void **state)
{
    (void)state;
    for (int64_t poll_ms = 0; poll_ms < 1000; poll_ms += 111) {
        play(&(struct process){.poll_ms = poll_ms, .pause_ms = 2, .seconds = 4});
        assert_in_range(mirror().loss.high, 1, RATE / 4);
    }
}

static void the_range_holds_what_a_black_hole_before_the_crash_took(void **state)
{
    (void)state;
    for (int64_t poll_ms = 0; poll_ms < 1000; poll_ms += 333) {
        for (int64_t cut_ms = 10; cut_ms < 3000; cut_ms += cut_ms / 2) {
            play(&(struct process){
                .poll_ms = poll_ms, .pause_ms = 2, .cut_ms = cut_ms, .seconds = 4});
            assert_in_range(cut_ms, mirror().loss.low, mirror().loss.high);
        }
    }
}

static void one_observation_alone_does_not_date_the_death(void **state)
{
    (void)state;
    play(&(struct process){.poll_ms = 100, .pause_ms = 2, .reset_ms = -1, .seconds = 4});
    assert_true(mirror().loss.high >= RATE); /* frozen, or cut off from everyone */
    play(&(struct process){
        .poll_ms = 900, .pause_ms = 2, .cut_ms = 1500, .reset_ms = 900, .seconds = 4});
    assert_true(mirror().loss.high >= 1500); /* our server died first */
}

static void publishers_that_pause_may_have_lost_a_whole_burst(void **state)
{
    (void)state;
    play(&(struct process){.poll_ms = 100, .pause_ms = 600, .seconds = 4});
    assert_true(mirror().loss.high >= RATE);
}

/* Batches of period_ms messages, each stored within 10 ms. Returns how many were stored by then. */
static int64_t batched_by(int64_t ms, int64_t period_ms)
{
    int64_t into_ms = ms % period_ms;
    return ms - into_ms + (into_ms < 10 ? into_ms * period_ms / 10 : period_ms);
}

static int64_t last_message_ms(int64_t ms, int64_t period_ms)
{
    return ms % period_ms < 10 ? ms : ms - ms % period_ms + 10;
}

/* One poll at now_ms. The mirror has what was stored by mirrored_ms. */
static void poll_batches(int64_t now_ms, int64_t mirrored_ms, int64_t period_ms)
{
    world_second(&world);
    for (unsigned server = world.is_alive[0] ? 0 : 3; server <= 3; server += 3) {
        int64_t ms = server == 0 ? now_ms : mirrored_ms;
        struct event event = world_stream("APP", server == 0 ? "AGENTESE" : "AGENTESE_MIRROR",
                                          server, (uint64_t)batched_by(ms, period_ms));
        event.u.stream.last_ts_ns = last_message_ms(ms, period_ms) * WORLD_MS;
        world_post(&world, &event);
    }
    struct event event =
        world_mirror("APP", "AGENTESE_MIRROR", "AGENTESE",
                     (now_ms - last_message_ms(mirrored_ms, period_ms)) * WORLD_MS);
    world_post(&world, &event);
}

static void crash_during_batch(int64_t period_ms, int64_t poll_ms, int64_t cut_ms)
{
    int64_t died_ms = 100 * period_ms + 10;
    world_end(&world);
    world_begin(&world, 7);
    world.leader = 6;
    for (int64_t ms = died_ms - poll_ms - 12000; ms <= died_ms - poll_ms; ms += 1000) {
        poll_batches(ms, ms < died_ms - cut_ms ? ms : died_ms - cut_ms, period_ms);
    }
    world_pass(&world, poll_ms * WORLD_MS);
    set_alive(false);
    world_conn(&world, "rg1", CONN_LOST);
    for (int64_t ms = 1000; ms <= 4000; ms += 1000) {
        poll_batches(died_ms + ms, died_ms - cut_ms, period_ms);
    }
    assert_in_range(batched_by(died_ms, period_ms) - batched_by(died_ms - cut_ms, period_ms),
                    mirror().loss.low, mirror().loss.high);
}

static void the_range_holds_a_batch_that_the_crash_cut_off(void **state)
{
    (void)state;
    static const int64_t periods_ms[] = {130, 300, 500, 1000, 1700};
    static const int64_t cuts_ms[] = {2, 9, 50, 400};
    for (size_t i = 0; i < 20; i++) {
        for (int64_t poll_ms = 20; poll_ms < 1000; poll_ms += 97) {
            int64_t period_ms = periods_ms[i / 4];
            /* If every poll falls within a batch, the writes cannot be told from even ones. */
            if (1000 % period_ms != 0 || poll_ms % period_ms > 10) {
                crash_during_batch(period_ms, poll_ms, cuts_ms[i % 4]);
            }
        }
    }
}

/* ---- the record ---- */

static const struct process cut_off = {.poll_ms = 300, .pause_ms = 2, .reset_ms = -1, .seconds = 4};

static void the_bound_rises_while_a_silent_region_may_be_alive(void **state)
{
    (void)state;
    play(&cut_off);
    watch(&cut_off, 96);
    assert_in_range(mirror().loss.high, 100 * RATE, 103 * RATE);
    assert_int_equal(mirror().loss.may_grow_per_s, RATE);
    assert_int_equal(mirror().loss.growing_per_s, 0); /* no write was seen */
    play(&crash);
    watch(&crash, 96);
    assert_in_range(mirror().loss.high, 1, RATE);
    assert_int_equal(mirror().loss.may_grow_per_s, 0);
}

static void a_record_neither_stops_the_bound_nor_counts_the_silence_twice(void **state)
{
    (void)state;
    play(&cut_off);
    watch(&cut_off, 46);
    write_record();
    play(&cut_off);
    watch(&cut_off, 96);
    assert_int_equal(read_record(), OUTAGE_NEEDS_NOTHING);
    assert_true(mirror().loss.is_shared);
    assert_in_range(mirror().loss.high, 100 * RATE, 103 * RATE);
}

static void a_record_gives_every_process_the_same_figures(void **state)
{
    (void)state;
    struct death_view written, read;
    struct fence_view fence, other;
    play(&crash);
    assert_int_equal(read_record(), OUTAGE_NEEDS_WRITE);
    write_record();
    struct loss_view loss = mirror().loss;
    assert_true(view_death(world.model, 0, &written) && written.host == NULL);
    view_fence(world.model, 0, &fence);
    assert_int_equal(fence.window, FENCE_OPEN);

    play(&(struct process){.poll_ms = 800, .pause_ms = 2, .reset_ms = -1, .seconds = 4});
    assert_true(mirror().loss.high > loss.high);
    assert_int_equal(read_record(), OUTAGE_NEEDS_NOTHING);
    assert_true(mirror().loss.is_shared);
    assert_int_equal(mirror().loss.high, loss.high);
    assert_int_equal(mirror().loss.rpo_ns, loss.rpo_ns);
    assert_true(view_death(world.model, 0, &read) && read.host != NULL);
    assert_int_equal(read.at_ns, written.at_ns);
    view_fence(world.model, 0, &other);
    assert_int_equal(other.left_ns, fence.left_ns);
}

/* Its last reply came 0.8 s after the last sign of life that the writer saw. */
static bool is_shared_after_later_reply(const struct process *writer)
{
    play(writer);
    write_record();
    stored_ms -= 800;
    play(&(struct process){.pause_ms = 2, .reset_ms = -1, .seconds = 4});
    (void)read_record();
    return mirror().loss.is_shared;
}

static void a_later_reply_contradicts_only_a_death_that_a_reset_dated(void **state)
{
    (void)state;
    assert_false(is_shared_after_later_reply(&(struct process){.pause_ms = 2, .seconds = 4}));
    assert_true(is_shared_after_later_reply(
        &(struct process){.pause_ms = 2, .reset_ms = -1, .seconds = 4}));
}

/* A process starts without an observer, and knows of rg1 only its mirror's last contact. */
static struct loss_view loss_of_newcomer(int64_t lived_on_ms)
{
    play(&crash);
    write_record();
    world_end(&world);
    world.model = model_create(alloc_heap(), NULL);
    world.leader = -1;
    world_pass(&world, 60 * NS_PER_S);
    world_settings(&world, NS_PER_S, 10 * NS_PER_S);
    for (unsigned i = 0; i < 3; i++) {
        const char *name = world_region_name(3 * i);
        world_post(&world,
                   &(struct event){.type = EVT_REGION,
                                   .u.region = {.region = name, .role = (enum region_role)i}});
        world_conn(&world, name, i == 0 ? CONN_LOST : CONN_UP);
    }
    watch(&(struct process){.cut_ms = -lived_on_ms}, 4);
    (void)read_record();
    return mirror().loss;
}

static void a_new_process_takes_only_the_record_of_the_present_outage(void **state)
{
    (void)state;
    assert_true(loss_of_newcomer(0).is_shared);
    assert_false(loss_of_newcomer(30000).is_known);
}

static void nothing_is_recorded_before_the_evidence_has_settled(void **state)
{
    (void)state;
    play(&(struct process){.poll_ms = 300, .pause_ms = 2, .seconds = 1});
    assert_int_equal(read_record(), OUTAGE_NEEDS_NOTHING);
}

static void a_figure_that_is_not_shared_is_marked(void **state)
{
    (void)state;
    struct total_loss_view total;
    play(&crash);
    watch(&crash, 60);
    view_total_loss(world.model, 0, &total);
    assert_true(total.is_own_estimate);
    write_record();
    (void)read_record();
    view_total_loss(world.model, 0, &total);
    assert_false(total.is_own_estimate);
}

static void a_process_that_cannot_read_the_record_marks_its_figure_before_down(void **state)
{
    (void)state;
    struct total_loss_view total;
    play(&crash);
    view_total_loss(world.model, 0, &total);
    assert_false(total.is_own_estimate);
    world_post(&world,
               &(struct event){.type = EVT_LOCK, .u.lock = {.state = LOCK_UNASKED, .age_ns = -1}});
    view_total_loss(world.model, 0, &total);
    assert_true(total.is_own_estimate);
}

static void a_mirror_that_received_more_is_estimated_again(void **state)
{
    (void)state;
    play(&crash);
    write_record();
    (void)read_record();
    int64_t high = mirror().loss.high;
    mirrored -= 50; /* a lagging replica became its leader */
    watch(&crash, 1);
    assert_int_equal(mirror().loss.high, high + 50);
    mirrored += 51;
    watch(&crash, 1);
    assert_false(mirror().loss.is_shared);
    assert_int_equal(read_record(), OUTAGE_NEEDS_STREAMS);
}

static void a_process_that_saw_the_region_live_on_raises_the_figure_of_all(void **state)
{
    (void)state;
    play(&crash);
    write_record();
    (void)read_record();
    set_alive(true);
    watch(&crash, 10);
    assert_false(mirror().loss.is_shared);
    assert_int_equal(read_record(), OUTAGE_NEEDS_WRITE);
    write_record();
    assert_int_equal(read_record(), OUTAGE_NEEDS_NOTHING);

    play(&crash);
    watch(&crash, 10);
    (void)read_record();
    assert_true(mirror().loss.high >= 13 * RATE);
}

/* The process or its link stalls, and then a report arrives that was made before the stall. */
static void a_late_report_of_the_same_silence_changes_no_figure(void **state)
{
    (void)state;
    for (int64_t stall_ms = 1600; stall_ms <= 6400; stall_ms *= 2) {
        play(&crash);
        write_record();
        (void)read_record();
        watch(&crash, 10);
        int64_t high = mirror().loss.high;
        int64_t silent_ns = world.now_ns - died_ns;
        world_pass(&world, stall_ms * WORLD_MS);
        mirror_is_at(mirrored, silent_ns);
        mirror_is_at(mirrored, silent_ns + WORLD_MS);
        for (int i = 0; i < 5; i++) {
            watch(&crash, 1);
            assert_int_equal(read_record(), OUTAGE_NEEDS_NOTHING);
        }
        assert_true(mirror().loss.is_shared);
        assert_int_equal(mirror().loss.high, high);
    }
}

/* For example, the mirror has a new leader, which could reach the origin for longer. */
static void a_report_of_a_shorter_silence_contradicts_the_record(void **state)
{
    (void)state;
    play(&crash);
    write_record();
    (void)read_record();
    watch(&crash, 20);
    watch(&(struct process){.cut_ms = -10000}, 2);
    assert_false(mirror().loss.is_shared);
    assert_int_equal(read_record(), OUTAGE_NEEDS_WRITE);
}

static void a_second_outage_gets_its_own_record(void **state)
{
    (void)state;
    const struct process second = {.poll_ms = 300, .pause_ms = 2, .cut_ms = 0, .seconds = 4};
    play(&crash);
    write_record();
    (void)read_record();
    set_alive(true);
    world_conn(&world, "rg1", CONN_UP);
    play_outage(&second); /* with the same sequences, so that only the time tells them apart */
    assert_false(mirror().loss.is_shared);
    assert_int_equal(read_record(), OUTAGE_NEEDS_WRITE);
}

/* A work queue, whose consumer was sampled this long before the death. */
static void play_queue(int64_t age_s)
{
    play(&crash);
    struct event event = {.type = EVT_PAST_STREAM,
                          .u.past_stream = {.account = "APP",
                                            .stream = "JOBS",
                                            .cluster = "rg1",
                                            .age_ns = 5 * NS_PER_S,
                                            .raw = "{\"retention\":\"workqueue\"}"}};
    world_post(&world, &event);
    event = (struct event){.type = EVT_CONSUMER,
                           .u.consumer = {.account = "APP",
                                          .stream = "JOBS",
                                          .cluster = "rg1",
                                          .consumer = "runner",
                                          .age_ns = (4 + age_s) * NS_PER_S,
                                          .ack_seq = (uint64_t)(1000 - 10 * age_s),
                                          .raw = "{\"durable_name\":\"runner\"}"}};
    world_post(&world, &event);
}

static void the_newest_ack_floor_of_any_process_counts(void **state)
{
    (void)state;
    struct kept_consumer consumer;
    play_queue(9);
    write_record();
    play_queue(1);
    assert_int_equal(read_record(), OUTAGE_NEEDS_WRITE);
    write_record();
    play_queue(9);
    assert_int_equal(read_record(), OUTAGE_NEEDS_NOTHING);
    view_kept_consumer(world.model, 0, &consumer);
    assert_int_equal(consumer.ack_seq, 990);
    assert_non_null(consumer.raw);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_crash_leaves_a_fraction_of_a_second_in_doubt),
        TEST(the_range_holds_what_a_black_hole_before_the_crash_took),
        TEST(one_observation_alone_does_not_date_the_death),
        TEST(publishers_that_pause_may_have_lost_a_whole_burst),
        TEST(the_range_holds_a_batch_that_the_crash_cut_off),
        TEST(the_bound_rises_while_a_silent_region_may_be_alive),
        TEST(a_record_neither_stops_the_bound_nor_counts_the_silence_twice),
        TEST(a_record_gives_every_process_the_same_figures),
        TEST(a_later_reply_contradicts_only_a_death_that_a_reset_dated),
        TEST(a_new_process_takes_only_the_record_of_the_present_outage),
        TEST(nothing_is_recorded_before_the_evidence_has_settled),
        TEST(a_figure_that_is_not_shared_is_marked),
        TEST(a_process_that_cannot_read_the_record_marks_its_figure_before_down),
        TEST(a_mirror_that_received_more_is_estimated_again),
        TEST(a_process_that_saw_the_region_live_on_raises_the_figure_of_all),
        TEST(a_late_report_of_the_same_silence_changes_no_figure),
        TEST(a_report_of_a_shorter_silence_contradicts_the_record),
        TEST(a_second_outage_gets_its_own_record),
        TEST(the_newest_ack_floor_of_any_process_counts),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
