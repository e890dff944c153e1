/*
 * test_write_reply.c - which answers to write probes are told, and which are ignored.
 *
 * The test plays the connection and the clock.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "feeds/probe/write_impl.h"
#include "support/net/fake_conn.h"

#define TOLD 16

static struct ev_loop *loop;
static struct write_probe *probe;
static struct evt_write told[TOLD];
static char streams[TOLD][32];
static size_t told_count, note_count;
static char last_note[512];

static int64_t now_ns;

int64_t __wrap_clock_mono_ns(void);

int64_t __wrap_clock_mono_ns(void)
{
    return now_ns;
}

static void put(void *context, const struct event *event)
{
    (void)context;
    if (event->type == EVT_NOTE) {
        note_count++;
        text_copy(last_note, sizeof(last_note), event->u.note.text);
    } else {
        assert_int_equal(event->type, EVT_WRITE);
        assert_true(told_count < TOLD);
        told[told_count] = event->u.write;
        text_copy(streams[told_count], sizeof(streams[0]), event->u.write.stream);
        told_count++;
    }
}

static const struct write_probe_subject subjects[] = {
    {"APP", "AGENTESE", "agentese.farshore-probe", "APP"},
    {"APP", "EVENTS", "events.farshore-probe", "APP"},
    {"BILLING", "BILLS", "bills.farshore-probe", "BILLING"},
};

/* Let the loop queue deliver; the tests play the timers themselves. */
static void deliver(void)
{
    ev_timer_stop(loop, &probe->ticker);
    ev_timer_stop(loop, &probe->account_timer);
    ev_run(loop, EVRUN_NOWAIT);
}

static struct write_target describe(void *context, const char *region, const char *account,
                                    const char *stream)
{
    (void)context;
    (void)region;
    (void)account;
    (void)stream;
    return (struct write_target){.servers_trace = TRI_YES};
}

static int begin(void **state)
{
    (void)state;
    fake_nats_reset();
    now_ns = NS_PER_MINUTE;
    loop = ev_loop_new(EVFLAG_AUTO);
    struct write_probe_options options = {
        .describe = describe, .loop = loop, .sink = {.put = put}, .connections = 1};
    assert_int_equal(write_probe_open(&probe, &options, NULL), ST_OK);
    assert_int_equal(write_probe_connect(probe, &(struct nats_endpoint){.name = "rg2"}, 0, 1, NULL),
                     ST_OK);
    fake_set_state(0, CONN_UP);
    deliver();
    fake_reply(0, ""); /* the server has no USER.INFO */
    deliver();
    write_probe_set(probe, subjects, 3);
    told_count = 0;
    note_count = 0;
    return 0;
}

static int end(void **state)
{
    (void)state;
    enum fs_status status = write_probe_close(probe, 0);
    ev_loop_destroy(loop);
    return status == ST_OK ? 0 : -1;
}

/* Probe one slot alone; its connection has not sent it yet. Returns the number of the message. */
static size_t queued(unsigned slot)
{
    size_t message = fake_nats.message_count;
    uint64_t hashes[WRITE_PROBE_SUBJECTS];
    for (unsigned i = 0; i < WRITE_PROBE_SUBJECTS; i++) { /* the other slots look free meanwhile */
        hashes[i] = probe->slots[i].hash;
        probe->slots[i].hash = i == slot ? hashes[i] : 0;
    }
    write_send_due(probe);
    for (unsigned i = 0; i < WRITE_PROBE_SUBJECTS; i++) {
        probe->slots[i].hash = hashes[i];
    }
    assert_int_equal(fake_nats.message_count, message + 1);
    return message;
}

static size_t sent(unsigned slot)
{
    size_t message = queued(slot);
    fake_set_sent(message, true);
    return message;
}

static void answered(size_t message, enum write_result result, const char *stream)
{
    char body[128] = "";
    if (result != WRITE_NO_RESPONDERS) {
        (void)snprintf(body, sizeof(body), "{\"stream\":\"%s\"%s}", stream,
                       result == WRITE_TAKEN ? ",\"error\":{\"err_code\":10071}" : "");
    }
    fake_reply(message, body);
    deliver();
}

static void close_windows(int64_t after_ns)
{
    now_ns += after_ns;
    nats_client_expire_all(probe->client);
}

static void is_told(size_t index, enum write_result result, const char *subject)
{
    assert_int_equal(told_count, index + 1);
    assert_int_equal(told[index].result, result);
    assert_string_equal(told[index].subject, subject);
    assert_string_equal(told[index].via, "rg2");
}

static void an_answer_is_told_with_its_subject_and_round_trip(void **state)
{
    (void)state;
    size_t id = sent(1);
    now_ns += 5 * NS_PER_MS;
    answered(id, WRITE_TAKEN, "EVENTS");
    is_told(0, WRITE_TAKEN, "events.farshore-probe");
    assert_string_equal(streams[0], "EVENTS");
    assert_true(told[0].rtt_ns >= 5 * NS_PER_MS && told[0].rtt_ns < NS_PER_S);
    assert_int_equal(probe->conns[0].states[1].open_id, 0);
}

static void a_closed_window_is_a_timeout_and_its_late_answer_counts(void **state)
{
    (void)state;
    answered(sent(0), WRITE_TAKEN, "AGENTESE");
    size_t id = sent(0);
    close_windows(NS_PER_S + NS_PER_MS);
    is_told(1, WRITE_TIMEOUT, "agentese.farshore-probe");
    assert_true(told[1].rtt_ns < 0);
    answered(id, WRITE_TAKEN, "AGENTESE");
    is_told(2, WRITE_TAKEN, "agentese.farshore-probe");
    assert_true(told[2].rtt_ns > NS_PER_S);
}

static void what_never_left_is_no_sample(void **state)
{
    (void)state;
    answered(sent(0), WRITE_TAKEN, "AGENTESE");
    (void)queued(0);
    (void)queued(1);
    close_windows(NS_PER_S + NS_PER_MS);
    assert_int_equal(told_count, 1);
    assert_int_equal(note_count, 1);
    assert_non_null(strstr(last_note, "not sent"));
    probe->conns[0].has_unsent = false;
    probe->conns[0].note = 0;
    (void)queued(1);
    (void)sent(0);                /* it left, and the connection broke before the answer */
    fake_set_state(0, CONN_LOST); /* others report that, so no note follows */
    deliver();
    close_windows(NS_PER_S + NS_PER_MS);
    assert_int_equal(note_count, 1);
    is_told(1, WRITE_TIMEOUT, "agentese.farshore-probe");
}

static void what_a_later_answer_overtook_is_ignored(void **state)
{
    (void)state;
    size_t first = sent(0);
    close_windows(NS_PER_S);
    size_t second = sent(0);
    answered(second, WRITE_TAKEN, "AGENTESE_MIRROR");
    answered(first, WRITE_TAKEN, "AGENTESE");
    is_told(0, WRITE_TAKEN, "agentese.farshore-probe");
    assert_string_equal(streams[0], "AGENTESE_MIRROR");
}

static void two_owners_of_a_subject_are_both_told(void **state)
{
    (void)state;
    size_t id = sent(0);
    answered(id, WRITE_TAKEN, "AGENTESE");
    answered(id, WRITE_TAKEN, "AGENTESE_MIRROR");
    is_told(1, WRITE_TAKEN, "agentese.farshore-probe");
    assert_string_equal(streams[1], "AGENTESE_MIRROR");
}

static void silence_before_the_account_is_known_is_a_note(void **state)
{
    (void)state;
    answered(sent(0), WRITE_NO_RESPONDERS, NULL);
    answered(sent(0), WRITE_NO_RESPONDERS, NULL);
    assert_int_equal(told_count, 0);
    assert_int_equal(note_count, 1);
    assert_non_null(strstr(last_note, "another account"));
    answered(sent(1), WRITE_TAKEN, "EVENTS"); /* the same account */
    answered(sent(0), WRITE_NO_RESPONDERS, NULL);
    is_told(1, WRITE_NO_RESPONDERS, "agentese.farshore-probe");
    answered(sent(2), WRITE_NO_RESPONDERS, NULL); /* another */
    assert_int_equal(told_count, 2);
    assert_int_equal(note_count, 2);
}

static void a_denied_subject_rests_for_a_minute(void **state)
{
    (void)state;
    (void)sent(0);
    fake_deny(0, "Permissions Violation for Publish to \"agentese.farshore-probe\"");
    deliver();
    close_windows(NS_PER_S);
    is_told(0, WRITE_DENIED, "agentese.farshore-probe");
    const struct write_state *row = &probe->conns[0].states[0];
    assert_int_equal(row->open_id, 0);
    assert_true(row->denied_until_ns > clock_mono_ns() + 50 * NS_PER_S);
}

static void a_stored_probe_is_said_loudly_and_never_sent_again(void **state)
{
    (void)state;
    answered(sent(0), WRITE_STORED, "AGENTESE");
    is_told(0, WRITE_STORED, "agentese.farshore-probe");
    assert_non_null(strstr(last_note, "STORED by AGENTESE"));
    assert_int_equal(probe->stopped_count, 1);
    write_probe_set(probe, subjects + 1, 1); /* gone from the model, and back */
    write_probe_set(probe, subjects, 3);
    assert_int_equal(probe->stopped[0], write_hash("APP", "agentese.farshore-probe"));
    size_t count = fake_nats.message_count;
    write_send_due(probe);
    assert_int_equal(fake_nats.message_count, count + 2); /* the other two subjects */
}

static void an_answer_for_a_removed_subject_is_ignored(void **state)
{
    (void)state;
    size_t id = sent(0);
    write_probe_set(probe, subjects + 1, 1);
    answered(id, WRITE_TAKEN, "AGENTESE"); /* not probed any more */
    assert_int_equal(told_count, 0);
}

static void our_own_stand_still_says_nothing(void **state)
{
    (void)state;
    answered(sent(0), WRITE_TAKEN, "AGENTESE");
    (void)sent(0);
    close_windows(30 * NS_PER_S);
    assert_int_equal(told_count, 1);
}

/* How many probes leave in so many seconds, if each gets this result. */
static size_t probes_in(int seconds, enum write_result result)
{
    size_t first = fake_nats.message_count;
    for (int i = 0; i < seconds; i++) {
        size_t message = fake_nats.message_count;
        now_ns += NS_PER_S;
        told_count = 0;
        write_send_due(probe);
        if (fake_nats.message_count > message) {
            fake_set_sent(message, true);
            answered(message, result, "AGENTESE");
        }
    }
    return fake_nats.message_count - first;
}

static void a_subject_is_probed_every_ten_seconds_only_while_all_is_well(void **state)
{
    (void)state;
    write_probe_set(probe, subjects, 1);
    assert_int_equal(probes_in(3, WRITE_TAKEN), 3);
    write_probe_set_calm(probe, true);
    assert_int_equal(probes_in(30, WRITE_TAKEN), 3);
    assert_int_equal(probes_in(12, WRITE_NO_RESPONDERS), 3);
    assert_int_equal(probes_in(9, WRITE_TAKEN), 9);
    assert_int_equal(probes_in(20, WRITE_TAKEN), 2);
}

int main(void)
{
#define ONE(name) cmocka_unit_test_setup_teardown(name, begin, end)
    const struct CMUnitTest tests[] = {
        ONE(an_answer_is_told_with_its_subject_and_round_trip),
        ONE(a_subject_is_probed_every_ten_seconds_only_while_all_is_well),
        ONE(a_closed_window_is_a_timeout_and_its_late_answer_counts),
        ONE(what_never_left_is_no_sample),
        ONE(what_a_later_answer_overtook_is_ignored),
        ONE(two_owners_of_a_subject_are_both_told),
        ONE(silence_before_the_account_is_known_is_a_note),
        ONE(a_denied_subject_rests_for_a_minute),
        ONE(a_stored_probe_is_said_loudly_and_never_sent_again),
        ONE(an_answer_for_a_removed_subject_is_ignored),
        ONE(our_own_stand_still_says_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
