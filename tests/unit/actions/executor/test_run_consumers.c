/*
 * test_run_consumers.c - the consumer steps of a stream run side by side, and share what they read.
 *
 * The linker gives us the requests and the journal (CMakeLists.txt). The stream S has the messages
 * 1 to 9, and M is its interim stream.
 */
#include "support/cmocka_all.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "farshore/actions/run.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/core/util/json_decode.h"

#define COUNT ((size_t)200)
#define NOBODY SIZE_MAX

static struct world {
    struct plan_step steps[COUNT];
    char names[COUNT][8], ids[COUNT][24], subjects[COUNT][48];
    const char *floor; /* of every step */
    bool exists[COUNT];
    uint64_t delivered; /* of every consumer that exists */
    unsigned unacked;   /* likewise */
    char text[128];     /* the outcome of the first step */
    size_t unlisted;    /* it exists, but no list has it */
    size_t refused;     /* its create is refused */
    bool is_list_denied, is_guard_refused, stops_at_create;
    size_t company; /* a create waits until so many are in flight */
    atomic_size_t lists, infos, creates, updates, guards, done, in_flight;
    atomic_bool had_company, is_stopping;
    struct run_report report;
} world;

static size_t number_in(const char *subject)
{
    return (size_t)strtoul(strrchr(subject, '.') + 2, NULL, 10);
}

static void begin_reply(struct api_reply *reply, int64_t code)
{
    api_reply_end(reply);
    *reply = (struct api_reply){.outcome = code == 0 ? OUTCOME_OK : OUTCOME_REFUSED, .code = code};
    strbuf_init(&reply->body, alloc_heap());
}

static void put_info(struct strbuf *out, size_t number)
{
    strbuf_printf(out,
                  "{\"name\":\"c%zu\",\"config\":{\"deliver_policy\":\"all\",\"opt_start_seq\":0},"
                  "\"delivered\":{\"stream_seq\":%u},\"num_ack_pending\":%u,\"ack_floor\":{}}",
                  number, (unsigned)world.delivered, world.unacked);
}

static void put_list(const char *subject, struct strbuf *out)
{
    const char *separator = "";
    strbuf_put(out, "{\"consumers\":[");
    for (size_t i = 0; i < COUNT && strcmp(subject, "$JS.API.CONSUMER.LIST.S") == 0; i++) {
        if (world.exists[i] && i != world.unlisted) {
            strbuf_put(out, separator);
            put_info(out, i);
            separator = ",";
        }
    }
    strbuf_put(out, "]}");
}

static void await_company(void)
{
    int64_t until_ns = clock_mono_ns() + 10 * NS_PER_S;
    if (++world.in_flight >= world.company) {
        world.had_company = true;
    }
    while (!world.had_company && clock_mono_ns() < until_ns) {
        clock_sleep_ns(NS_PER_MS);
    }
    world.in_flight--;
}

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c) */
enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err);
enum fs_status __wrap_api_change(struct api *api, const struct api_right *right,
                                 const struct api_request *request, struct api_reply *reply,
                                 struct err *err);
enum fs_status __wrap_journal_outcome(struct journal *journal, const char *step,
                                      const struct journal_answer *outcome, struct err *err);
enum fs_status __wrap_journal_end(struct journal *journal, bool is_done, const char *text,
                                  const char *counts, struct err *err);

enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err)
{
    (void)api, (void)err;
    if (strstr(request->subject, "CONSUMER.LIST") != NULL) {
        world.lists++;
        begin_reply(reply, world.is_list_denied ? 1 : 0);
        put_list(request->subject, &reply->body);
        return ST_OK;
    }
    world.infos++;
    if (strstr(request->subject, "STREAM.INFO") != NULL) {
        begin_reply(reply, 0);
        strbuf_put(&reply->body, "{\"config\":{},\"state\":{\"messages\":9,\"bytes\":9,"
                                 "\"first_seq\":1,\"last_seq\":9}}");
        return ST_OK;
    }
    size_t number = number_in(request->subject);
    bool exists = strstr(request->subject, "INFO.S.") != NULL && world.exists[number];
    begin_reply(reply, exists ? 0 : 10014);
    if (exists) {
        put_info(&reply->body, number);
    }
    return ST_OK;
}

enum fs_status __wrap_api_change(struct api *api, const struct api_right *right,
                                 const struct api_request *request, struct api_reply *reply,
                                 struct err *err)
{
    size_t number = number_in(request->subject);
    (void)api, (void)right, (void)err;
    await_company();
    world.is_stopping = world.stops_at_create;
    if (number == world.refused) {
        begin_reply(reply, 10026);
    } else if (world.exists[number] &&
               json_is_text(json_span_text(request->body), "action", "create")) {
        begin_reply(reply, 10148);
    } else {
        atomic_fetch_add(world.exists[number] ? &world.updates : &world.creates, 1);
        world.exists[number] = true;
        begin_reply(reply, 0);
        put_info(&reply->body, number);
    }
    return ST_OK;
}

enum fs_status __wrap_journal_outcome(struct journal *journal, const char *step,
                                      const struct journal_answer *outcome, struct err *err)
{
    (void)journal, (void)err;
    if (strcmp(step, world.ids[0]) == 0) {
        (void)snprintf(world.text, sizeof(world.text), "%.127s", outcome->text);
    }
    world.done += outcome->outcome == OUTCOME_OK ? 1 : 0;
    return ST_OK;
}

enum fs_status __wrap_journal_end(struct journal *journal, bool is_done, const char *text,
                                  const char *counts, struct err *err)
{
    (void)counts;
    (void)journal, (void)is_done, (void)text, (void)err;
    return ST_OK;
}

enum fs_status __wrap_journal_value(struct journal *journal, const char *step, const char *name,
                                    const char *json, struct err *err);
enum fs_status __wrap_journal_value(struct journal *journal, const char *step, const char *name,
                                    const char *json, struct err *err)
{
    (void)journal, (void)step, (void)name, (void)json, (void)err;
    return ST_OK;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c) */

static enum fs_status judge(void *context, size_t step, bool *is_of_stream, struct err *err)
{
    (void)context, (void)step;
    *is_of_stream = false;
    world.guards++;
    return world.is_guard_refused ? err_set(err, ST_REFUSED, "a guard") : ST_OK;
}

static int begin(void **state)
{
    (void)state;
    memset(&world, 0, sizeof(world));
    world.floor = "0";
    world.unlisted = world.refused = NOBODY;
    return 0;
}

static void run(enum plan_kind kind)
{
    const struct run_options options = {.steps = world.steps,
                                        .step_count = COUNT,
                                        .parallel = RUN_PARALLEL_DEFAULT,
                                        .is_stopping = &world.is_stopping,
                                        .hooks = {.judge = judge}};
    const struct plan_value own = kind == DO_ADOPT ? (struct plan_value){PLAN_INTERIM, "\"M\""}
                                                   : (struct plan_value){"start_seq", "1"};
    for (size_t i = 0; i < COUNT; i++) {
        (void)snprintf(world.names[i], sizeof(world.names[i]), "c%zu", i);
        (void)snprintf(world.ids[i], sizeof(world.ids[i]), "consumer.S.c%zu", i);
        (void)snprintf(world.subjects[i], sizeof(world.subjects[i]),
                       "$JS.API.CONSUMER.CREATE.S.c%zu", i);
        world.steps[i] = (struct plan_step){
            .kind = kind,
            .id = world.ids[i],
            .account = "APP",
            .stream = "S",
            .consumer = world.names[i],
            .subject = world.subjects[i],
            .body = "{\"config\":{\"deliver_policy\":\"all\"},\"action\":\"create\"}",
            .values = {{"ack_seq", world.floor}, own},
            .value_count = 2};
    }
    run_steps(&options, &world.report);
}

static void assert_all_done(void)
{
    assert_int_equal(world.report.result, RESULT_DONE);
    assert_int_equal(world.done, COUNT);
}

static void presets_in_place_cost_no_request_each(void **state)
{
    (void)state;
    memset(world.exists, true, sizeof(world.exists));
    world.floor = "5";
    world.delivered = 5;
    run(DO_ADOPT);
    assert_all_done();
    assert_int_equal(world.lists, 2);
    assert_int_equal(world.infos, 1);
    assert_int_equal(world.creates + world.updates, 0);
    assert_in_range(world.guards, 1, COUNT / 4);
}

static void an_open_message_is_not_reported_as_passed(void **state)
{
    (void)state;
    memset(world.exists, true, sizeof(world.exists));
    world.floor = "9";
    world.delivered = 10;
    world.unacked = 1;
    run(DO_ADOPT);
    assert_string_equal(world.text, "the consumer resumes with 1 unacknowledged message, and then "
                                    "after message 10, with its own deliver policy");
}

static void missing_consumers_cost_one_request_each_side_by_side(void **state)
{
    static const enum plan_kind kinds[] = {DO_ADOPT, DO_CONSUMER};
    for (size_t i = 0; i < 2; i++) {
        (void)begin(state);
        world.company = 24;
        run(kinds[i]);
        assert_all_done();
        assert_true(world.had_company);
        assert_int_equal(world.creates, COUNT);
        assert_int_equal(world.lists + world.infos, kinds[i] == DO_ADOPT ? 3 : 1);
    }
}

static void consumer_declared_after_the_list_keeps_its_config(void **state)
{
    static const enum plan_kind kinds[] = {DO_ADOPT, DO_CONSUMER};
    for (size_t i = 0; i < 2; i++) {
        (void)begin(state);
        world.unlisted = 7;
        world.exists[7] = true;
        run(kinds[i]);
        assert_all_done();
        assert_int_equal(world.creates, COUNT - 1);
        assert_int_equal(world.updates, 0);
    }
}

static void login_that_may_not_list_reads_each_consumer(void **state)
{
    (void)state;
    world.is_list_denied = true;
    run(DO_ADOPT);
    assert_all_done();
    assert_int_equal(world.creates, COUNT);
}

static void refused_consumer_does_not_keep_the_others_waiting(void **state)
{
    (void)state;
    world.refused = 3;
    run(DO_ADOPT);
    assert_int_equal(world.report.result, RESULT_STOPPED);
    assert_int_equal(world.report.step, 3);
    assert_int_equal(world.done, COUNT - 1);
}

static void refusing_guard_stops_every_consumer(void **state)
{
    (void)state;
    world.is_guard_refused = true;
    run(DO_ADOPT);
    assert_int_equal(world.report.result, RESULT_REFUSED);
    assert_int_equal(world.report.step, 0);
    assert_int_equal(world.creates, 0);
}

static void no_step_begins_after_a_stop(void **state)
{
    (void)state;
    world.stops_at_create = true;
    run(DO_CONSUMER);
    assert_int_equal(world.report.result, RESULT_STOPPED);
    assert_in_range(world.done, 1, COUNT - 1);
    assert_int_equal(world.report.step, world.done);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(presets_in_place_cost_no_request_each, begin),
        cmocka_unit_test_setup(an_open_message_is_not_reported_as_passed, begin),
        cmocka_unit_test(missing_consumers_cost_one_request_each_side_by_side),
        cmocka_unit_test(consumer_declared_after_the_list_keeps_its_config),
        cmocka_unit_test_setup(login_that_may_not_list_reads_each_consumer, begin),
        cmocka_unit_test_setup(refused_consumer_does_not_keep_the_others_waiting, begin),
        cmocka_unit_test_setup(refusing_guard_stops_every_consumer, begin),
        cmocka_unit_test_setup(no_step_begins_after_a_stop, begin),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
