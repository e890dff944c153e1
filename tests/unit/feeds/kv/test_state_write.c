/*
 * test_state_write.c - what an observer concludes when its bucket is silent to it.
 *
 * The linker gives us what the store hands to its connection, and the clock (CMakeLists.txt).
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/core/views/state_trouble.h"
#include "feeds/kv/state_impl.h"
#include "support/net/fake_conn.h"
#include "support/server_time.h"

static struct ev_loop *loop;
static struct model *model;
static struct state_store *store;
static int64_t passed_ns; /* beyond the clock */
static char said[256];    /* the last note */
static char headers[128]; /* of every reply */
static size_t header_bytes;
static int64_t heartbeat_age_ns;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c) */
int64_t __wrap_clock_mono_ns(void);
int64_t __real_clock_mono_ns(void);
size_t __wrap_nats_message_headers(const struct nats_message *message, char *out, size_t out_bytes);

size_t __wrap_nats_message_headers(const struct nats_message *message, char *out, size_t out_bytes)
{
    (void)message;
    assert_true(header_bytes <= out_bytes);
    memcpy(out, headers, header_bytes);
    return header_bytes;
}

int64_t __wrap_clock_mono_ns(void)
{
    return __real_clock_mono_ns() + passed_ns;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c) */

#define PUT "$KV.FARSHORE_STATE.observer"
#define GET "$JS.API.DIRECT.GET.KV_FARSHORE_STATE." PUT

static unsigned count_requests(const char *subject)
{
    unsigned count = 0;
    for (size_t i = 0; i < fake_nats.message_count; i++) {
        count += strcmp(fake_nats.messages[i].subject, subject) == 0 ? 1 : 0;
    }
    return count;
}

static void take(void *context, const struct event *event)
{
    (void)context;
    if (event->type == EVT_NOTE) {
        (void)snprintf(said, sizeof(said), "%s", event->u.note.text);
    } else if (event->type == EVT_OBSERVER && store->model == NULL) {
        (void)snprintf(said, sizeof(said), "%s", event->u.observer.trouble);
    } else if (event->type == EVT_OBSERVER) {
        heartbeat_age_ns = event->u.observer.age_ns;
    }
}

/* A server answers: an observer that hears nobody writes nothing. */
static void hear_somebody(void)
{
    struct event event = {.type = EVT_SERVER,
                          .mono_ns = clock_mono_ns(),
                          .at_ns = clock_wall_ns(),
                          .u.server = {.server = "rg2-n1", .cluster = "rg2", .id = "A"}};
    model_apply(model, &event);
}

/* The first verdict waits for the replies of the region's other servers. */
static void reach_first_verdict(void)
{
    hear_somebody();
    passed_ns += NS_PER_S;
    hear_somebody();
}

static void connection_is(enum conn_state state)
{
    fake_set_state(0, state);
    while (store->is_up != (state == CONN_UP)) {
        ev_run(loop, EVRUN_ONCE);
    }
}

static void pass(int64_t ns)
{
    passed_ns += ns;
    hear_somebody();
    if (ns > STATE_ANSWER_NS) {
        nats_client_expire_all(store->route.client);
    }
    state_write_tick(store, clock_mono_ns());
}

static int begin(void **state)
{
    (void)state;
    said[0] = '\0';
    fake_nats_reset();
    loop = ev_loop_new(EVFLAG_AUTO);
    model = model_create(alloc_heap(), NULL);
    const struct state_store_options options = {
        .loop = loop, .sink = {NULL, take}, .model = model, .host = "bastion-2", .version = "1"};
    assert_int_equal(state_store_open(&store, &options, NULL), ST_OK);
    ev_timer_stop(loop, &store->ticker); /* pass() is the clock */
    assert_int_equal(state_store_connect(store, &(struct nats_endpoint){.name = "rg2"}, true, NULL),
                     ST_OK);
    store->is_reading = false; /* all that was there is known */
    store->is_known = true;
    connection_is(CONN_UP);
    return 0;
}

static int end(void **state)
{
    (void)state;
    (void)state_store_close(store, 0);
    model_destroy(model);
    ev_loop_destroy(loop);
    return 0;
}

static void who_may_not_write_the_bucket_is_told_so(void **state)
{
    (void)state;
    pass(NS_PER_S);
    assert_int_equal(count_requests(PUT), 1);
    fake_deny(0, "Permissions Violation for Publish to \"$KV.FARSHORE_STATE.observer\"");
    while (!store->is_put_denied && !store->is_get_denied) {
        ev_run(loop, EVRUN_ONCE);
    }
    pass(STATE_ANSWER_NS + NS_PER_S);
    assert_string_equal(said, "the observe login may not write to bucket FARSHORE_STATE");
    pass(STATE_DENIED_NS / 2);
    assert_int_equal(count_requests(PUT), 1); /* each time the server writes it down */
}

/* In an outage others wait for its word: it must not sit out the silence of a region that died. */
static void a_new_connection_is_used_at_once(void **state)
{
    (void)state;
    pass(NS_PER_S);
    assert_int_equal(count_requests(PUT), 1);
    connection_is(CONN_LOST);
    connection_is(CONN_UP);
    pass(0);
    assert_int_equal(count_requests(GET), 1);
}

static void a_bucket_that_does_not_answer_may_be_down(void **state)
{
    (void)state;
    pass(NS_PER_S);
    pass(STATE_ANSWER_NS + NS_PER_S);
    assert_non_null(strstr(said, "does not respond: its region may be down"));
}

static void who_stood_by_without_a_connection_goes_on_standing_by(void **state)
{
    (void)state;
    store->is_standing_by = true;
    connection_is(CONN_LOST);
    pass(2 * STATE_SILENT_NS);
    connection_is(CONN_UP);
    pass(NS_PER_S);
    assert_true(store->is_standing_by);
    assert_int_equal(count_requests(PUT), 0);
    pass(STATE_SILENT_NS); /* its own word was not answered, either */
    pass(STATE_SILENT_NS);
    assert_false(store->is_standing_by); /* now the other one is silent */
}

/* An older observer wrote while this one was cut off, or slept: what it saw then must not be written over. */
static void who_was_away_reads_before_it_writes(void **state)
{
    const struct state_answer other = {
        .request = {.key = STATE_OBSERVER}, .result = STATE_DONE, .seq = 9, .started_ns = 1};
    (void)state;
    hear_somebody();
    store->own_at_ns = clock_wall_ns() - 2 * STATE_SILENT_NS;
    state_write_answered(store, &other);
    assert_int_equal(count_requests(PUT), 0);
    assert_true(store->is_reading && !store->is_known);
    store->is_reading = false; /* all was read: now it goes on */
    store->is_known = true;
    state_write_answered(store, &other);
    assert_int_equal(count_requests(PUT), 1);
}

/* Fail a read for lack of responders. Returns whether another begins within that time. */
static bool reads_again_within(int64_t ns)
{
    state_read_answered(store, &(struct state_answer){.request = {.key = STATE_OBSERVER, .part = 1},
                                                      .result = STATE_NO_BUCKET});
    unsigned before = count_requests(GET);
    state_read_tick(store, clock_mono_ns() + ns);
    return count_requests(GET) > before;
}

/* A plan waits only for a few seconds, and would then go ahead without the saved consumers. */
static void a_bucket_whose_server_is_starting_is_read_again_soon(void **state)
{
    (void)state;
    store->opened_ns = clock_mono_ns();
    assert_true(reads_again_within(NS_PER_S));
}

static void a_bucket_that_stays_missing_is_read_every_ten_seconds(void **state)
{
    (void)state;
    passed_ns += 10 * NS_PER_MINUTE;
    assert_false(reads_again_within(STATE_EVERY_NS / 2));
    assert_true(reads_again_within(STATE_EVERY_NS));
}

/* The next one may have to act in a minute: it begins with what the last run made. */
static void what_a_run_made_is_written_soon(void **state)
{
    (void)state;
    const struct event end = {.type = EVT_RUN, .u.run = {.run = "r", .state = ACT_DONE}};
    reach_first_verdict();
    store->round_ns = store->bulk_ns = clock_mono_ns();
    store->changes = store->bulk_changes = model_changes(model);
    state_store_note(store, &end);
    pass(NS_PER_S);
    assert_int_equal(count_requests(PUT), 0);
    pass(STATE_RUN_SETTLE_NS);
    assert_int_equal(count_requests(PUT), 1);
    assert_true(store->is_bulk);
}

static void an_unsaved_change_is_written_within_two_seconds(void **state)
{
    (void)state;
    reach_first_verdict();
    store->round_ns = store->bulk_ns = clock_mono_ns();
    store->changes = model_changes(model); /* the heartbeat has the change, the streams do not */
    store->bulk_changes = store->changes - 1;
    pass(NS_PER_S);
    assert_int_equal(count_requests(PUT), 0);
    pass(NS_PER_S);
    assert_int_equal(count_requests(PUT), 1);
    assert_true(store->is_bulk);
}

#define KUBERNETES "$KV.FARSHORE_STATE.kubernetes"

/* Acknowledge every value of one round. */
static void write_round(void)
{
    pass(STATE_EVERY_NS);
    assert_true(store->is_writing);
    while (store->is_writing) {
        state_write_answered(
            store, &(struct state_answer){.request = {.key = store->next_key, .is_put = true}});
    }
}

static void the_workloads_are_written_and_read_only_where_kubernetes_is_configured(void **state)
{
    (void)state;
    write_round();
    assert_int_equal(count_requests("$KV.FARSHORE_STATE.servers"), 1);
    assert_int_equal(count_requests(KUBERNETES), 0);
    state_read_begin(store);
    assert_int_equal(store->wants[STATE_KUBERNETES].parts, 0);
    store->has_kubernetes = true;
    state_read_begin(store);
    assert_int_equal(store->wants[STATE_KUBERNETES].parts, 1);
}

static void the_workloads_skip_rounds_until_they_are_due(void **state)
{
    (void)state;
    store->has_kubernetes = true;
    store->has_new_history = true;
    store->kube_due_ns = clock_mono_ns() + 100 * STATE_EVERY_NS;
    write_round();
    assert_int_equal(count_requests(KUBERNETES), 0);
    assert_int_equal(count_requests("$KV.FARSHORE_STATE.verdicts"), 1);
    nats_client_expire_all(store->route.client);
    passed_ns += 100 * STATE_EVERY_NS;
    store->is_unsure = false;
    write_round();
    assert_int_equal(count_requests(KUBERNETES), 1);
    assert_true(store->kube_due_ns > store->round_ns);
}

/* Otherwise a plan would take the streams' configs for outdated. */
static void many_consumers_do_not_hold_back_the_streams(void **state)
{
    (void)state;
    store->consumers_due_ns = store->positions_due_ns = clock_mono_ns() + 100 * STATE_EVERY_NS;
    write_round();
    assert_int_equal(count_requests("$KV.FARSHORE_STATE.streams"), 1);
    assert_int_equal(count_requests("$KV.FARSHORE_STATE.servers"), 1);
    assert_int_equal(count_requests("$KV.FARSHORE_STATE.consumers"), 0);
    assert_int_equal(count_requests("$KV.FARSHORE_STATE.positions"), 0);
    nats_client_expire_all(store->route.client);
    passed_ns += 100 * STATE_EVERY_NS;
    store->is_unsure = false;
    write_round();
    assert_int_equal(count_requests("$KV.FARSHORE_STATE.consumers"), 1);
    assert_int_equal(count_requests("$KV.FARSHORE_STATE.positions"), 1);
    assert_true(store->consumers_due_ns > store->round_ns);
}

static void each_domain_is_written_and_has_its_own_role(void **state)
{
    (void)state;
    store->is_across_domains = true;
    assert_int_equal(
        state_store_connect(store, &(struct nats_endpoint){.name = "rg1"}, false, NULL), ST_OK);
    struct state_store *other = store->next;
    assert_non_null(other);
    assert_int_equal(other->started_ns, store->started_ns);
    ev_timer_stop(loop, &other->ticker);
    other->is_reading = false;
    fake_set_state(1, CONN_UP);
    while (!other->is_up) {
        ev_run(loop, EVRUN_ONCE);
    }
    pass(NS_PER_S);
    state_write_tick(other, clock_mono_ns());
    assert_int_equal(count_requests(PUT), 2);
    assert_int_equal(fake_nats.messages[fake_nats.message_count - 1].conn, 1);
    store->is_standing_by = true;
    store->other_ns = clock_mono_ns();
    assert_true(state_store_role(store).is_standing_by);
    state_write_answered(
        other, &(struct state_answer){.request = {.key = STATE_OBSERVER, .is_put = true}});
    assert_false(state_store_role(store).is_standing_by);
    assert_int_equal(state_store_role(store).confirmed_at_ns, other->own_at_ns);
    nats_client_expire_all(other->route.client);
    assert_non_null(strstr(said, "rg1: bucket FARSHORE_STATE does not respond"));
}

static void answer_get(enum state_key key, uint8_t copy)
{
    state_read_answered(store,
                        &(struct state_answer){.request = {.key = key, .part = 1, .copy = copy},
                                               .result = STATE_DONE,
                                               .parts = 1});
}

/* The last server of a sick region still responds for its copy, which has stopped following. */
static void what_a_copy_gave_is_read_again_once_the_bucket_responds(void **state)
{
    (void)state;
    store->model = NULL;
    answer_get(STATE_OBSERVER, 1);
    answer_get(STATE_OBSERVER, 0);
    assert_false(state_store_is_partly_read(store));
    answer_get(STATE_CONSUMERS, 1);
    answer_get(STATE_OBSERVER, 0);
    assert_true(state_store_is_partly_read(store));
    assert_int_equal(
        count_requests("$JS.API.DIRECT.GET.KV_FARSHORE_STATE.$KV.FARSHORE_STATE.streams"), 1);
}

static void a_reader_reports_in_time_that_it_has_no_heartbeat(void **state)
{
    (void)state;
    store->model = NULL;
    store->is_known = false;
    state_read_begin(store);
    for (int is_up = 1; is_up >= 0; is_up--) {
        connection_is(is_up ? CONN_UP : CONN_LOST);
        store->has_reported = false;
        state_read_tick(store, store->opened_ns + 4 * NS_PER_S);
        assert_true(state_store_awaits_heartbeat(store));
        state_read_tick(store, store->opened_ns + 5 * NS_PER_S);
        assert_false(state_store_awaits_heartbeat(store));
        assert_string_equal(said, is_up ? STATE_TROUBLE_SILENT : STATE_TROUBLE_UNCONNECTED);
    }
}

static void a_reader_polls_the_heartbeat_each_second_while_a_plan_may_wait(void **state)
{
    (void)state;
    store->model = NULL;
    store->has_reported = true;
    store->has_read_again = true;
    store->read_ns = store->opened_ns + 5 * NS_PER_S;
    for (int64_t second = 6; second < 25; second++) {
        nats_client_expire_all(store->route.client);
        state_read_tick(store, store->opened_ns + second * NS_PER_S);
    }
    assert_int_equal(count_requests(GET), 20 - 6);
}

/* The age in hours of a heartbeat that was stamped five hours ago, and stored one hour ago. */
static int64_t read_age(const char *more_head, const char *other_header)
{
    const int64_t hour_ns = 60 * NS_PER_MINUTE;
    char stored[64], value[512];
    (void)time_print_iso(stored, clock_wall_ns() - hour_ns);
    header_bytes = 1 + (size_t)snprintf(headers, sizeof(headers), "Nats-Time-Stamp%c%s%c%s%cx", 0,
                                        stored, 0, other_header, 0);
    (void)snprintf(
        value, sizeof(value),
        "{\"type\":\"state_part\",\"format\":1,\"part\":1,\"parts\":1,\"at_ns\":%lld%s}\n"
        "{\"type\":\"observer\",\"seq\":0,\"mono_ns\":0,\"at_ns\":1,\"age_ns\":0}\n",
        (long long)(clock_wall_ns() - 5 * hour_ns), more_head);
    store->word = (struct state_heartbeat){.seq = 1};
    heartbeat_age_ns = -1;
    assert_true(state_get(store, STATE_OBSERVER, 1));
    fake_reply(fake_nats.message_count - 1, value);
    while (heartbeat_age_ns < 0) {
        ev_run(loop, EVRUN_ONCE);
    }
    return heartbeat_age_ns / hour_ns;
}

static void the_server_dates_the_values_of_an_older_observer(void **state)
{
    (void)state;
    assert_int_equal(read_age("", "Nats-Stream"), 1);
}

static void a_value_that_was_copied_or_stored_late_does_not_become_fresh(void **state)
{
    (void)state;
    assert_int_equal(read_age("", "Nats-Stream-Source"), 5);
    assert_int_equal(read_age(",\"has_server_time\":true", "Nats-Stream"), 5);
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(
            a_reader_polls_the_heartbeat_each_second_while_a_plan_may_wait, begin, end),
        cmocka_unit_test_setup_teardown(what_a_copy_gave_is_read_again_once_the_bucket_responds,
                                        begin, end),
        cmocka_unit_test_setup_teardown(a_reader_reports_in_time_that_it_has_no_heartbeat, begin,
                                        end),
        cmocka_unit_test_setup_teardown(a_new_connection_is_used_at_once, begin, end),
        cmocka_unit_test_setup_teardown(each_domain_is_written_and_has_its_own_role, begin, end),
        cmocka_unit_test_setup_teardown(who_may_not_write_the_bucket_is_told_so, begin, end),
        cmocka_unit_test_setup_teardown(a_bucket_that_does_not_answer_may_be_down, begin, end),
        cmocka_unit_test_setup_teardown(who_was_away_reads_before_it_writes, begin, end),
        cmocka_unit_test_setup_teardown(an_unsaved_change_is_written_within_two_seconds, begin,
                                        end),
        cmocka_unit_test_setup_teardown(a_bucket_whose_server_is_starting_is_read_again_soon, begin,
                                        end),
        cmocka_unit_test_setup_teardown(a_bucket_that_stays_missing_is_read_every_ten_seconds,
                                        begin, end),
        cmocka_unit_test_setup_teardown(what_a_run_made_is_written_soon, begin, end),
        cmocka_unit_test_setup_teardown(who_stood_by_without_a_connection_goes_on_standing_by,
                                        begin, end),
        cmocka_unit_test_setup_teardown(
            the_workloads_are_written_and_read_only_where_kubernetes_is_configured, begin, end),
        cmocka_unit_test_setup_teardown(the_workloads_skip_rounds_until_they_are_due, begin, end),
        cmocka_unit_test_setup_teardown(many_consumers_do_not_hold_back_the_streams, begin, end),
        cmocka_unit_test_setup_teardown(the_server_dates_the_values_of_an_older_observer, begin,
                                        end),
        cmocka_unit_test_setup_teardown(
            a_value_that_was_copied_or_stored_late_does_not_become_fresh, begin, end),
    };
    server_time_is_local();
    return cmocka_run_group_tests(tests, NULL, NULL);
}
