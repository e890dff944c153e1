/*
 * test_write_reply.c - which answers to write probes are told, and which are only counted.
 *
 * No connection is open: probes are entered as write_ask.c enters them, answers are put where the
 * bridge puts them.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "feeds/probe/write_impl.h"

#define TOLD 16

static struct ev_loop *loop;
static struct write_probe *probe;
static struct evt_write told[TOLD];
static char streams[TOLD][32];
static size_t told_count, note_count;
static char last_note[512];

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

static int begin(void **state)
{
    (void)state;
    struct err err = {0};
    loop = ev_loop_new(EVFLAG_AUTO);
    struct write_probe_options options = {.loop = loop, .sink = {.put = put}, .connections = 1};
    if (write_probe_open(&probe, &options, &err) != ST_OK) {
        return -1;
    }
    probe->conn_count = 1;
    probe->conns[0].probe = probe;
    probe->conns[0].is_up = true;
    text_copy(probe->conns[0].name, sizeof(probe->conns[0].name), "rg2");
    text_copy(probe->conns[0].inbox, sizeof(probe->conns[0].inbox), "_INBOX.x");
    probe->conns[0].login_count = 1;
    probe->conns[0].account_state = WRITE_ACCOUNT_UNKNOWN;
    write_probe_set(probe, subjects, 3);
    told_count = 0;
    note_count = 0;
    return 0;
}

static int end(void **state)
{
    (void)state;
    probe->conn_count = 0; /* there is no connection to close */
    enum fs_status status = write_probe_close(probe, 0);
    ev_loop_destroy(loop);
    return status == ST_OK ? 0 : -1;
}

/* A probe that its connection was given and has not sent. */
static uint64_t queued(int slot, int64_t ago_ns)
{
    uint64_t id = probe->next_id++;
    int64_t now_ns = clock_mono_ns();
    probe->sent[id % WRITE_SENT] = (struct write_sent){
        .id = id, .subject = probe->slots[slot].hash, .sent_ns = now_ns - ago_ns, .slot = slot};
    probe->conns[0].states[slot].open_id = id;
    probe->conns[0].states[slot].deadline_ns = now_ns - ago_ns + NS_PER_S;
    probe->open_count++;
    probe->figures.sent++;
    return id;
}

static uint64_t sent(int slot, int64_t ago_ns)
{
    char reply[64];
    uint64_t id = queued(slot, ago_ns);
    struct nats_conn_handler handler = write_handler(&probe->conns[0]);
    (void)snprintf(reply, sizeof(reply), "_INBOX.x.%llu", (unsigned long long)id);
    handler.on_sent(handler.context, reply);
    return id;
}

static void answered(uint64_t id, enum write_result result, const char *stream)
{
    char token[32];
    (void)snprintf(token, sizeof(token), "%llu", (unsigned long long)id);
    write_pass(probe, &(struct event){.type = EVT_WRITE,
                                      .u.write = {.via = "_INBOX.x",
                                                  .subject = token,
                                                  .result = result,
                                                  .stream = stream,
                                                  .rtt_ns = clock_mono_ns()}});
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
    answered(sent(1, 5 * NS_PER_MS), WRITE_TAKEN, "EVENTS");
    is_told(0, WRITE_TAKEN, "events.farshore-probe");
    assert_string_equal(streams[0], "EVENTS");
    assert_true(told[0].rtt_ns >= 5 * NS_PER_MS && told[0].rtt_ns < NS_PER_S);
    assert_int_equal(probe->open_count, 0);
    assert_int_equal(probe->conns[0].states[1].open_id, 0);
}

static void a_closed_window_is_a_timeout_and_its_late_answer_counts(void **state)
{
    (void)state;
    answered(sent(0, 0), WRITE_TAKEN, "AGENTESE");
    uint64_t id = sent(0, NS_PER_S + NS_PER_MS);
    write_close_windows(probe);
    is_told(1, WRITE_TIMEOUT, "agentese.farshore-probe");
    assert_true(told[1].rtt_ns < 0);
    answered(id, WRITE_TAKEN, "AGENTESE");
    is_told(2, WRITE_TAKEN, "agentese.farshore-probe");
    assert_true(told[2].rtt_ns > NS_PER_S);
    assert_int_equal(probe->figures.late, 1);
}

static void what_never_left_is_no_sample(void **state)
{
    (void)state;
    answered(sent(0, 0), WRITE_TAKEN, "AGENTESE");
    (void)queued(0, NS_PER_S + NS_PER_MS);
    (void)queued(1, NS_PER_S + NS_PER_MS);
    write_close_windows(probe);
    assert_int_equal(told_count, 1);
    assert_int_equal(probe->figures.unsent, 2);
    assert_int_equal(probe->figures.sent, 1);
    assert_int_equal(probe->open_count, 0);
    assert_int_equal(note_count, 1);
    assert_non_null(strstr(last_note, "not sent"));
    probe->conns[0].is_up = false; /* now it is known, and others tell it */
    probe->conns[0].has_unsent = false;
    (void)queued(0, NS_PER_S + NS_PER_MS);
    write_close_windows(probe);
    assert_int_equal(told_count, 1);
    assert_int_equal(note_count, 1);
    (void)sent(0, NS_PER_S + NS_PER_MS); /* it left, and the connection broke before the answer */
    write_close_windows(probe);
    is_told(1, WRITE_TIMEOUT, "agentese.farshore-probe");
}

static void what_a_later_answer_overtook_is_only_counted(void **state)
{
    (void)state;
    uint64_t first = sent(0, NS_PER_S);
    uint64_t second = sent(0, 0);
    answered(second, WRITE_TAKEN, "AGENTESE_MIRROR");
    answered(first, WRITE_TAKEN, "AGENTESE");
    is_told(0, WRITE_TAKEN, "agentese.farshore-probe");
    assert_string_equal(streams[0], "AGENTESE_MIRROR");
    assert_int_equal(probe->figures.overtaken, 1);
}

static void two_owners_of_a_subject_are_both_told(void **state)
{
    (void)state;
    uint64_t id = sent(0, 0);
    answered(id, WRITE_TAKEN, "AGENTESE");
    answered(id, WRITE_TAKEN, "AGENTESE_MIRROR");
    is_told(1, WRITE_TAKEN, "agentese.farshore-probe");
    assert_string_equal(streams[1], "AGENTESE_MIRROR");
}

static void silence_before_the_account_is_known_is_a_note(void **state)
{
    (void)state;
    answered(sent(0, 0), WRITE_NO_RESPONDERS, NULL);
    answered(sent(0, 0), WRITE_NO_RESPONDERS, NULL);
    assert_int_equal(told_count, 0);
    assert_int_equal(note_count, 1);
    assert_non_null(strstr(last_note, "another account"));
    answered(sent(1, 0), WRITE_TAKEN, "EVENTS"); /* the same account */
    answered(sent(0, 0), WRITE_NO_RESPONDERS, NULL);
    is_told(1, WRITE_NO_RESPONDERS, "agentese.farshore-probe");
    answered(sent(2, 0), WRITE_NO_RESPONDERS, NULL); /* another */
    assert_int_equal(told_count, 2);
    assert_int_equal(note_count, 2);
}

static void a_denied_subject_rests_for_a_minute(void **state)
{
    (void)state;
    (void)sent(0, 0);
    write_pass(probe, &(struct event){.type = EVT_WRITE,
                                      .u.write = {.via = "_INBOX.x",
                                                  .subject = "agentese.farshore-probe",
                                                  .result = WRITE_DENIED,
                                                  .rtt_ns = -1,
                                                  .detail = "no"}});
    is_told(0, WRITE_DENIED, "agentese.farshore-probe");
    const struct write_state *row = &probe->conns[0].states[0];
    assert_int_equal(row->open_id, 0);
    assert_true(row->denied_until_ns > clock_mono_ns() + 50 * NS_PER_S);
}

static void a_stored_probe_is_said_loudly_and_never_sent_again(void **state)
{
    (void)state;
    answered(sent(0, 0), WRITE_STORED, "AGENTESE");
    is_told(0, WRITE_STORED, "agentese.farshore-probe");
    assert_non_null(strstr(last_note, "STORED by AGENTESE"));
    assert_int_equal(probe->stopped_count, 1);
    write_probe_set(probe, subjects + 1, 1); /* gone from the model, and back */
    write_probe_set(probe, subjects, 3);
    assert_int_equal(probe->stopped[0], write_hash("APP", "agentese.farshore-probe"));
    answered(sent(0, 0), WRITE_STORED, "AGENTESE");
    assert_int_equal(probe->stopped_count, 1);
}

static void answers_to_nothing_are_counted(void **state)
{
    (void)state;
    answered(999, WRITE_TAKEN, "AGENTESE");
    answered(0, WRITE_TAKEN, "AGENTESE");
    uint64_t id = sent(0, 0);
    write_probe_set(probe, subjects + 1, 1);
    answered(id, WRITE_TAKEN, "AGENTESE"); /* not probed any more */
    assert_int_equal(told_count, 0);
    assert_int_equal(probe->figures.unknown, 3);
    assert_int_equal(probe->open_count, 0);
}

static void our_own_stand_still_says_nothing(void **state)
{
    (void)state;
    answered(sent(0, 0), WRITE_TAKEN, "AGENTESE");
    (void)sent(0, 30 * NS_PER_S);
    write_close_windows(probe);
    assert_int_equal(told_count, 1);
    assert_int_equal(probe->figures.forgotten, 1);
    assert_int_equal(probe->open_count, 0);
}

int main(void)
{
#define ONE(name) cmocka_unit_test_setup_teardown(name, begin, end)
    const struct CMUnitTest tests[] = {
        ONE(an_answer_is_told_with_its_subject_and_round_trip),
        ONE(a_closed_window_is_a_timeout_and_its_late_answer_counts),
        ONE(what_never_left_is_no_sample),
        ONE(what_a_later_answer_overtook_is_only_counted),
        ONE(two_owners_of_a_subject_are_both_told),
        ONE(silence_before_the_account_is_known_is_a_note),
        ONE(a_denied_subject_rests_for_a_minute),
        ONE(a_stored_probe_is_said_loudly_and_never_sent_again),
        ONE(answers_to_nothing_are_counted),
        ONE(our_own_stand_still_says_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
