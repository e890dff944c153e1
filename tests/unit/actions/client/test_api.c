/*
 * test_api.c - which of several answers a request is held to.
 *
 * The linker gives us the connection (CMakeLists.txt): it answers at once, with all that servers would.
 * The clock goes on by being read.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "actions/client/api_identity.h"
#include "farshore/actions/api.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/core/formats/js_errors.h"

#define LEADERLESS "{\"error\":{\"code\":503,\"err_code\":10008,\"description\":\"x\"}}"

static struct nats_conn_handler server;
static const char *answers[3]; /* in their order; NULL none */
static int64_t now_ns;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c) */
int64_t __wrap_clock_mono_ns(void);
enum fs_status __wrap_nats_conn_open(struct nats_conn **out,
                                     const struct nats_conn_options *options, struct err *err);
enum fs_status __wrap_nats_conn_publish(struct nats_conn *conn,
                                        const struct nats_outgoing *message);

int64_t __wrap_clock_mono_ns(void)
{
    now_ns += 10 * NS_PER_MS;
    return now_ns;
}

enum fs_status __wrap_nats_conn_open(struct nats_conn **out,
                                     const struct nats_conn_options *options, struct err *err)
{
    const struct nats_conn_report report = {.state = CONN_UP};
    (void)err;
    *out = NULL;
    server = options->handler;
    server.on_state(server.context, &report);
    return ST_OK;
}

enum fs_status __wrap_nats_conn_publish(struct nats_conn *conn, const struct nats_outgoing *message)
{
    (void)conn;
    server.on_sent(server.context, message->reply);
    for (size_t i = 0; i < 3 && answers[i] != NULL; i++) {
        const struct nats_message answer = {.subject = message->reply,
                                            .data = answers[i],
                                            .length = strlen(answers[i]),
                                            .mono_ns = now_ns};
        server.on_message(server.context, 0, &answer);
    }
    return ST_OK;
}

void __wrap_nats_conn_stop(struct nats_conn *conn);

void __wrap_nats_conn_stop(struct nats_conn *conn)
{
    (void)conn;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c) */

static bool is_seen(void *context)
{
    (void)context;
    return true;
}

/* Ask, and hear these answers. */
static struct api_reply ask(const char *first, const char *second, bool (*seen)(void *context))
{
    const char *url = "nats://x";
    const struct api_login login = {.region = "rg2", .urls = &url, .url_count = 1};
    const struct api_options options = {"o", "r", &login, 1, false};
    const struct api_request request = {.subject = "$JS.API.STREAM.NAMES", .is_seen = seen};
    struct api_reply reply = {0};
    struct api *api = NULL;
    answers[0] = first;
    answers[1] = second;
    now_ns = 0;
    assert_int_equal(api_open(&api, &options, NULL), ST_OK);
    assert_int_equal(api_read(api, &request, &reply, NULL), ST_OK);
    api_close(api);
    return reply;
}

static void a_server_without_a_leader_does_not_speak_for_the_leader(void **state)
{
    (void)state;
    struct api_reply reply = ask(LEADERLESS, "{\"streams\":[]}", NULL);
    assert_int_equal(reply.outcome, OUTCOME_OK);
    assert_string_equal(reply.body.text, "{\"streams\":[]}");
    api_reply_end(&reply);
}

static void nor_for_what_is_seen_to_be_so(void **state)
{
    (void)state;
    struct api_reply reply = ask(LEADERLESS, NULL, is_seen);
    assert_int_equal(reply.outcome, OUTCOME_UNKNOWN);
    assert_int_equal(reply.code, 0);
    api_reply_end(&reply);
}

static void where_no_other_answers_there_is_none(void **state)
{
    (void)state;
    struct api_reply reply = ask(LEADERLESS, LEADERLESS, NULL);
    assert_int_equal(reply.outcome, OUTCOME_REFUSED);
    assert_int_equal(reply.code, 10008);
    assert_true(reply.took_ns < 2 * NS_PER_S); /* of the 5 s that it may take */
    api_reply_end(&reply);
}

static int64_t wait_of(struct api *api)
{
    const struct api_request request = {.subject = "$JS.API.STREAM.NAMES"};
    struct api_reply reply = {0};
    assert_int_equal(api_read(api, &request, &reply, NULL), ST_OK);
    assert_int_equal(reply.code, 10008);
    int64_t waited_ns = reply.took_ns;
    api_reply_end(&reply);
    return waited_ns;
}

static void only_the_first_of_several_reads_waits_long_for_a_leader(void **state)
{
    (void)state;
    const char *url = "nats://x";
    const struct api_login login = {.region = "rg2", .urls = &url, .url_count = 1};
    const struct api_options options = {"o", "r", &login, 1, false};
    struct api *api = NULL;
    answers[0] = LEADERLESS;
    answers[1] = NULL;
    assert_int_equal(api_open(&api, &options, NULL), ST_OK);
    assert_true(wait_of(api) >= NS_PER_S);
    assert_true(wait_of(api) < NS_PER_S);
    now_ns += 10 * NS_PER_S;
    assert_true(wait_of(api) >= NS_PER_S);
    api_close(api);
}

static void any_other_answer_is_the_last(void **state)
{
    (void)state;
    struct api_reply reply = ask("{\"streams\":[]}", LEADERLESS, NULL);
    assert_int_equal(reply.outcome, OUTCOME_OK);
    api_reply_end(&reply);
}

#define INFO(day, cluster)                                                                         \
    "{\"config\":{},\"created\":\"2027-01-0" day "T00:00:00Z\",\"cluster\":{" cluster "}}"

static void a_deleted_origin_does_not_answer_for_the_stream_that_has_its_name(void **state)
{
    (void)state;
    const char *url = "nats://x", *deleted = INFO("1", "\"name\":\"rg1\",\"raft_group\":\"old\"");
    const char *current = INFO("2", "\"name\":\"rg2\",\"raft_group\":\"new\",\"leader\":\"a\"");
    const struct api_login login = {.region = "rg2", .urls = &url, .url_count = 1};
    const struct api_options options = {"o", "r", &login, 1, false};
    const struct api_request request = {.region = "rg2", .subject = "$JS.API.STREAM.INFO.A"};
    struct api_reply reply = {0};
    struct api *api = NULL;
    assert_int_equal(api_open(&api, &options, NULL), ST_OK);
    answers[0] = deleted; /* so far, it is only an origin without a leader */
    answers[1] = NULL;
    assert_int_equal(api_read(api, &request, &reply, NULL), ST_OK);
    assert_true(reply.outcome == OUTCOME_OK && reply.took_ns < NS_PER_S);
    answers[0] = current;
    assert_int_equal(api_read(api, &request, &reply, NULL), ST_OK);
    answers[0] = deleted;
    answers[1] = current;
    assert_int_equal(api_read(api, &request, &reply, NULL), ST_OK);
    assert_string_equal(reply.body.text, current);
    answers[1] = NULL; /* the new stream is electing a leader */
    assert_int_equal(api_read(api, &request, &reply, NULL), ST_OK);
    assert_int_equal(reply.outcome, OUTCOME_UNKNOWN);
    api_reply_end(&reply);
    api_close(api);
}

#define NO_STREAM "{\"error\":{\"code\":404,\"err_code\":10059,\"description\":\"x\"}}"
#define REPLY(year, subject, cluster)                                                              \
    "{\"config\":{\"subjects\":[\"" subject "\"]},\"created\":\"" year "-01-01T00:00:00Z\","       \
    "\"cluster\":{" cluster "}}"
#define LED_IN(region) "\"name\":\"" region "\",\"leader\":\"a\""

/* Is this reply passed over for the meta leader's, which follows it? */
static bool is_ignored(struct api *api, const char *subject, const char *first)
{
    const struct api_request request = {.region = "rg2", .subject = subject};
    struct api_reply reply = {0};
    answers[0] = first;
    answers[1] = NO_STREAM;
    assert_int_equal(api_read(api, &request, &reply, NULL), ST_OK);
    bool has_no_stream = reply.code == JS_ERR_NO_STREAM;
    api_reply_end(&reply);
    return has_no_stream;
}

static void a_deleted_origin_does_not_answer_while_its_name_is_free(void **state)
{
    (void)state;
    const char *url = "nats://x", *fenced = REPLY("2020", "_FENCED.A.>", LED_IN("rg1"));
    const char *stream = "$JS.API.STREAM.INFO.A", *consumer = "$JS.API.CONSUMER.INFO.A.worker";
    const struct api_login login = {.region = "rg2", .urls = &url, .url_count = 1};
    const struct api_options options = {"o", "r", &login, 1, false};
    struct api *api = NULL;
    assert_int_equal(api_open(&api, &options, NULL), ST_OK);
    assert_false(is_ignored(api, stream, fenced));

    api_note_origin_deleted(api, "rg2", "A", clock_wall_ns());
    assert_true(is_ignored(api, stream, fenced));
    assert_true(is_ignored(api, stream, REPLY("2020", "a", "\"name\":\"rg1\"")));
    assert_true(is_ignored(api, consumer, REPLY("2020", "", LED_IN("rg1"))));
    assert_false(is_ignored(api, consumer, REPLY("2020", "", LED_IN("rg2"))));
    assert_false(is_ignored(api, "$JS.API.STREAM.INFO.B", fenced));
    /* An application has created the stream again. */
    assert_false(is_ignored(api, stream, REPLY("2020", "a", LED_IN("rg1"))));
    assert_false(is_ignored(api, consumer, REPLY("2200", "", LED_IN("rg1"))));

    api_forget_deleted_origins(api);
    assert_false(is_ignored(api, consumer, REPLY("2020", "", LED_IN("rg1"))));
    api_close(api);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_server_without_a_leader_does_not_speak_for_the_leader),
        cmocka_unit_test(nor_for_what_is_seen_to_be_so),
        cmocka_unit_test(where_no_other_answers_there_is_none),
        cmocka_unit_test(only_the_first_of_several_reads_waits_long_for_a_leader),
        cmocka_unit_test(any_other_answer_is_the_last),
        cmocka_unit_test(a_deleted_origin_does_not_answer_for_the_stream_that_has_its_name),
        cmocka_unit_test(a_deleted_origin_does_not_answer_while_its_name_is_free),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
