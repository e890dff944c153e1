/*
 * test_run_watch.c - a run's state as text, and what another process makes of it and of the lock.
 *
 * The linker gives us the watch's connection and its clock (CMakeLists.txt).
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include <ev.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/views/view_run.h"
#include "farshore/feeds/run_watch.h"
#include "farshore/net/nats_conn.h"
#include "feeds/kv/run_watch_impl.h"
#include "support/net/fake_conn.h"
#include "support/server_time.h"

#define ID "20261123T031244Z-failover-9f3a"
#define AT "2026-11-23T03:13:00Z"
#define AT_NS INT64_C(1795403580000000000)
#define LOCK                                                                                       \
    "{\"is_held\":%s,\"operator\":\"ana\",\"host\":\"bastion-2\",\"run\":\"" ID "\",\"at\":\"" AT  \
    "\"}"

static void apply(void *context, const struct event *event)
{
    struct event copy = *event;
    copy.mono_ns = 1000 * NS_PER_S;
    copy.at_ns = AT_NS;
    model_apply(context, &copy);
}

static struct model *model_of_a_run(void)
{
    struct model *model = model_create(alloc_heap(), NULL);
    assert_non_null(model);
    apply(model, &(struct event){.type = EVT_RUN,
                                 .u.run = {.run = ID,
                                           .verb = "failover",
                                           .from = "rg1",
                                           .to = "rg2",
                                           .operator_name = "ana",
                                           .host = "bastion-2",
                                           .is_here = true,
                                           .steps = 300}});
    for (int i = 0; i < 300; i++) {
        char id[32];
        snprintf(id, sizeof(id), "fence.S%d", i);
        apply(model, &(struct event){.type = EVT_STEP,
                                     .u.step = {.run = ID,
                                                .id = id,
                                                .index = i,
                                                .title = "a step",
                                                .state = i < 150    ? ACT_STEP_DONE
                                                         : i == 150 ? ACT_STEP_RUNNING
                                                                    : ACT_STEP_NOT_STARTED}});
    }
    return model;
}

static void a_long_run_is_read_as_it_was_written(void **state)
{
    struct strbuf text;
    struct run_view run;
    struct model *here = model_of_a_run();
    struct model *there = model_create(alloc_heap(), NULL);
    (void)state;
    strbuf_init(&text, alloc_heap());
    run_value_print(here, "bastion-2", NULL, &text);
    run_watch_read_run(text.text, text.length, 0, INT64_MAX, &(struct event_sink){there, apply});
    assert_true(view_run(there, RUN_ELSEWHERE, &run));
    assert_true(run.steps == 300 && run.done == 150 && run.current == 150);
    assert_string_equal(run.operator_name, "ana");
    const struct evt_run end = {.state = ACT_STOPPED, .text = "fence.S150: no answer"};
    strbuf_reset(&text);
    run_value_print(here, "bastion-2", &end, &text);
    run_watch_read_run(text.text, text.length, 0, INT64_MAX, &(struct event_sink){there, apply});
    assert_true(view_run(there, RUN_ELSEWHERE, &run));
    assert_int_equal(run.state, ACT_STOPPED);
    assert_string_equal(run.text, end.text);
    strbuf_destroy(&text);
    model_destroy(here);
    model_destroy(there);
}

static void without_a_run_nothing_is_written(void **state)
{
    struct strbuf text;
    struct model *model = model_create(alloc_heap(), NULL);
    (void)state;
    strbuf_init(&text, alloc_heap());
    run_value_print(model, "bastion-2", NULL, &text);
    assert_int_equal(text.length, 0);
    strbuf_destroy(&text);
    model_destroy(model);
}

static void count(void *context, const struct event *event)
{
    assert_true(event->type == EVT_RUN || event->type == EVT_STEP);
    ++*(int *)context;
}

static void nothing_but_a_run_speaks_by_its_key(void **state)
{
    static const char text[] =
        "{\"type\":\"state_part\",\"format\":1,\"part\":1,\"parts\":1,\"at_ns\":1,\"writer\":\"x\"}"
        "\n"
        "{\"type\":\"past\",\"region\":\"rg1\",\"verdict\":\"DOWN\",\"age_ns\":0}\n"
        "{\"type\":\"run\",\"run\":\"" ID "\",\"state\":\"RUNNING\"}\n"
        "{\"type\":\"key\"}\nnot json\n";
    int events = 0;
    (void)state;
    run_watch_read_run(text, strlen(text), 0, INT64_MAX, &(struct event_sink){&events, count});
    assert_int_equal(events, 1);
}

/* ---- where returned streams ended ---- */

static void keep_end(void *context, const struct event *event)
{
    struct strbuf *out = context;
    const struct evt_stream_end *end = &event->u.stream_end;
    assert_int_equal(event->type, EVT_STREAM_END);
    strbuf_printf(out, "%s/%s %d; ", end->account, end->stream, (int)end->before_seq);
}

#define DAY(n) (clock_wall_ns() - (32 - (n)) * 24 * 60 * NS_PER_MINUTE)

/* Two keepers, and each streams of its own; the second one has a stream of the first again. */
static void what_one_keeper_found_stays_beside_the_others(void **state)
{
    const struct evt_stream_end first[] = {
        {.account = "APP", .stream = "A", .before_seq = 10, .after_ns = DAY(31)},
        {.account = "APP", .stream = "OLD", .before_seq = 15, .after_ns = DAY(1)},
        {.account = "APP", .stream = "B", .before_seq = 20, .after_ns = DAY(31)}};
    const struct evt_stream_end second[] = {
        {.account = "APP", .stream = "B", .before_seq = 21, .after_ns = DAY(31)},
        {.account = "WEB", .stream = "A", .before_seq = 30, .after_ns = DAY(31)}};
    struct strbuf texts[2], found;
    (void)state;
    strbuf_init(&texts[0], alloc_heap());
    strbuf_init(&texts[1], alloc_heap());
    strbuf_init(&found, alloc_heap());
    ends_value_print("", 0, first, 3, "a", &texts[0]);
    ends_value_print(texts[0].text, texts[0].length, second, 2, "b", &texts[1]);
    run_watch_read_ends(texts[1].text, texts[1].length, 0, INT64_MAX,
                        &(struct event_sink){&found, keep_end});
    assert_string_equal(found.text, "APP/B 21; WEB/A 30; APP/A 10; ");
    strbuf_destroy(&texts[0]);
    strbuf_destroy(&texts[1]);
    strbuf_destroy(&found);
}

static struct evt_lock told;

static void keep(void *context, const struct event *event)
{
    (void)context;
    assert_int_equal(event->type, EVT_LOCK);
    told = event->u.lock;
    told.operator_name = event->u.lock.operator_name != NULL ? "ana" : NULL;
    told.run = told.host = NULL;
}

static void read_lock(const char *is_held, int64_t after_ns, int64_t most_ns)
{
    char text[256];
    int length = snprintf(text, sizeof(text), LOCK, is_held);
    run_watch_read_lock(text, (size_t)length, AT_NS + after_ns, most_ns,
                        &(struct event_sink){NULL, keep});
}

static void the_lock_is_held_while_its_holder_is_heard(void **state)
{
    (void)state;
    read_lock("true", 2 * NS_PER_S, INT64_MAX);
    assert_true(told.state == LOCK_OTHERS && told.age_ns == 2 * NS_PER_S);
    assert_string_equal(told.operator_name, "ana");
    read_lock("false", 2 * NS_PER_S, INT64_MAX);
    assert_true(told.state == LOCK_FREE && told.operator_name == NULL);
    read_lock("true", 60 * NS_PER_S, INT64_MAX); /* it is dead, or its clock is wrong */
    assert_int_equal(told.state, LOCK_FREE);
    read_lock("true", 60 * NS_PER_S, NS_PER_S); /* it was written since the last look */
    assert_true(told.state == LOCK_OTHERS && told.age_ns == NS_PER_S);
    read_lock("true", -60 * NS_PER_S, INT64_MAX);
    assert_true(told.state == LOCK_OTHERS && told.age_ns == 0);
    run_watch_read_lock("", 0, AT_NS, INT64_MAX, &(struct event_sink){NULL, keep});
    assert_int_equal(told.state, LOCK_FREE);
}

/* ---- a connection that comes and goes ---- */

static int64_t passed_ns; /* beyond the clock */
static char why[128];     /* nobody knows who has the lock */

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c) */
int64_t __wrap_clock_mono_ns(void);
int64_t __real_clock_mono_ns(void);

int64_t __wrap_clock_mono_ns(void)
{
    return __real_clock_mono_ns() + passed_ns;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c) */

static void keep_why(void *context, const struct event *event)
{
    (void)context;
    assert_true(event->type == EVT_LOCK && event->u.lock.state == LOCK_SILENT);
    (void)snprintf(why, sizeof(why), "%s", event->u.lock.text);
}

/* Ten seconds without an answer, and what is told of them. */
static void be_silent(struct ev_loop *loop, const char *expected)
{
    int64_t end_ns = __real_clock_mono_ns() + 10 * NS_PER_S;
    passed_ns += 10 * NS_PER_S;
    while (strcmp(why, expected) != 0 && __real_clock_mono_ns() < end_ns) {
        ev_run(loop, EVRUN_ONCE);
    }
    assert_string_equal(why, expected);
}

static void a_silence_that_lasts_has_the_reason_of_the_moment(void **state)
{
    static const char no_connection[] = "no connection to the lock's region";
    static const char no_answer[] = "bucket FARSHORE_LOCK does not respond";
    const struct nats_endpoint region = {.name = "rg2"};
    struct ev_loop *loop = ev_loop_new(EVFLAG_AUTO);
    struct run_watch *watch = NULL;
    (void)state;
    assert_int_equal(run_watch_open(&watch, loop, &(struct event_sink){NULL, keep_why}, NULL),
                     ST_OK);
    assert_int_equal(run_watch_connect(watch, &region, false, true, NULL), ST_OK);
    be_silent(loop, no_connection);
    fake_set_state(0, CONN_UP);
    ev_run(loop, EVRUN_ONCE);
    assert_string_equal(why, no_connection); /* it may answer yet */
    be_silent(loop, no_answer);
    fake_set_state(0, CONN_LOST);
    be_silent(loop, no_connection);
    (void)run_watch_close(watch, 0);
    ev_loop_destroy(loop);
}

/* ---- two JetStream domains ---- */

static char holder[64];

static void keep_holder(void *context, const struct event *event)
{
    (void)context;
    text_copy(holder, sizeof(holder),
              event->u.lock.state == LOCK_OTHERS ? event->u.lock.run : "none");
}

/* Answer a domain's next poll of the lock. run NULL: no responders. */
static void answer_lock(struct ev_loop *loop, size_t conn, uint64_t seq, const char *run,
                        int64_t age_ns)
{
    char at[64], value[256];
    const struct fake_message *poll = NULL;
    for (size_t i = fake_nats.message_count; poll == NULL;) {
        ev_run(loop, EVRUN_ONCE);
        for (; i < fake_nats.message_count; i++) {
            const struct fake_message *sent = &fake_nats.messages[i];
            poll = sent->conn == conn && strstr(sent->subject, "LOCK.lock") != NULL ? sent : poll;
        }
    }
    (void)time_print_iso(at, clock_wall_ns() - age_ns);
    (void)snprintf(value, sizeof(value), "{\"is_held\":true,\"run\":\"%s\",\"at\":\"%s\"}",
                   run != NULL ? run : "", at);
    const struct nats_message message = {.subject = poll->reply,
                                         .data = value,
                                         .length = run != NULL ? strlen(value) : 0,
                                         .mono_ns = clock_mono_ns(),
                                         .stored_seq = seq,
                                         .status = run != NULL ? 0 : NATS_STATUS_NO_RESPONDERS};
    const struct nats_conn_handler *handler = &fake_nats.conns[conn].handler;
    handler->on_message(handler->context, 0, &message);
    ev_run(loop, EVRUN_ONCE);
}

static void of_two_domains_the_later_value_counts(void **state)
{
    struct ev_loop *loop = ev_loop_new(EVFLAG_AUTO);
    struct run_watch *watch = NULL;
    (void)state;
    fake_nats_reset();
    assert_int_equal(run_watch_open(&watch, loop, &(struct event_sink){NULL, keep_holder}, NULL),
                     ST_OK);
    assert_int_equal(
        run_watch_connect(watch, &(struct nats_endpoint){.name = "rg2"}, false, true, NULL), ST_OK);
    assert_int_equal(
        run_watch_add_domain(watch, &(struct nats_endpoint){.name = "rg1"}, false, NULL), ST_OK);
    fake_set_state(0, CONN_UP);
    fake_set_state(1, CONN_UP);
    answer_lock(loop, 1, 1, "later", 0);
    answer_lock(loop, 0, 9, "earlier", 60 * NS_PER_S);
    assert_string_equal(holder, "later");
    answer_lock(loop, 0, 10, "slow clock", 50 * NS_PER_S);
    assert_string_equal(holder, "slow clock");
    answer_lock(loop, 0, 0, NULL, 0);
    assert_string_equal(holder, "slow clock");
    answer_lock(loop, 1, 1, "later", 0);
    assert_string_equal(holder, "later");
    (void)run_watch_close(watch, 0);
    ev_loop_destroy(loop);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_long_run_is_read_as_it_was_written),
        cmocka_unit_test(without_a_run_nothing_is_written),
        cmocka_unit_test(nothing_but_a_run_speaks_by_its_key),
        cmocka_unit_test(what_one_keeper_found_stays_beside_the_others),
        cmocka_unit_test(the_lock_is_held_while_its_holder_is_heard),
        cmocka_unit_test(a_silence_that_lasts_has_the_reason_of_the_moment),
        cmocka_unit_test(of_two_domains_the_later_value_counts),
    };
    server_time_is_local();
    return cmocka_run_group_tests_name("feeds_run_watch", tests, NULL, NULL);
}
