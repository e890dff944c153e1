/*
 * test_run_copy.c - what others read of a run has one way out, and that takes nothing else.
 *
 * tests/integration/monitoring/told.py copies whole journals.
 */
#include "support/cmocka_all.h"

#include <netinet/in.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "farshore/actions/api.h"
#include "farshore/actions/run_copy.h"

#define RUN "20261123T031244Z-failover-9f3a"
#define VALUE_OF(run) "{\"v\":1}\n{\"type\":\"run\",\"run\":\"" run "\"}\n"

static enum fs_status tell(const struct permit *permit, const char *subject)
{
    struct api_reply reply = {0};
    struct api *api = NULL;
    const struct api_options options = {.run = "r"};
    assert_int_equal(api_open(&api, &options, NULL), ST_OK);
    const struct api_request request = {.subject = subject, .body = "{}", .wait_ns = 1};
    enum fs_status status = api_publish(api, permit, &request, &reply, NULL);
    api_reply_end(&reply);
    api_close(api);
    return status;
}

static void only_farshores_own_subjects_are_taken_with_a_permit(void **state)
{
    static const char *const others[] = {"$JS.API.STREAM.DELETE.A",    "orders.new",
                                         "$KV.FARSHORE_STATE.streams", "$KV.FARSHORE_LOCK.lock",
                                         "farshore.journal.",          "farshore.journal.a.b",
                                         "farshore.journal.>",         "farshore.journal"};
    struct permit *permit = NULL;
    const struct permit_grounds grounds = {.sentence = "s", .typed = "s", .reason = "test"};
    (void)state;
    assert_int_equal(permit_make(&permit, &grounds, NULL), ST_OK);
    for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++) {
        assert_int_equal(tell(permit, others[i]), ST_INVALID);
    }
    assert_int_equal(tell(permit, "farshore.journal.20261123T031244Z-failover-9f3a"), ST_OK);
    assert_int_equal(tell(permit, "$KV.FARSHORE_STATE.run"), ST_OK);
    assert_int_equal(tell(permit, "$KV.FARSHORE_STATE.ends"), ST_OK);
    assert_int_equal(tell(NULL, "$KV.FARSHORE_STATE.run"), ST_REFUSED);
    permit_revoke(permit);
    assert_int_equal(tell(permit, "$KV.FARSHORE_STATE.run"), ST_REFUSED);
    permit_free(permit);
}

/* ---- a server that has one key, and tells what was written over it ---- */

struct bucket {
    int listener, port;
    pthread_t thread;
    FILE *in, *out;
    char sid[16];      /* where answers go: the first subscription */
    const char *value; /* of the key; NULL: it was never written */
    char written[512]; /* headers and body; "" nothing */
};

static void answer(struct bucket *bucket, const char *subject, const char *reply, const char *body)
{
    char head[64] = "NATS/1.0 404 Message Not Found\r\n\r\n";
    const char *text = "";
    if (strncmp(subject, "$KV.", 4) == 0) {
        (void)snprintf(bucket->written, sizeof(bucket->written), "%.500s", body);
        text = "{\"stream\":\"KV_FARSHORE_STATE\",\"seq\":8}";
        fprintf(bucket->out, "MSG %s %s %zu\r\n%s\r\n", reply, bucket->sid, strlen(text), text);
    } else if (strncmp(subject, "$JS.API.DIRECT.GET.", 19) == 0) {
        if (bucket->value != NULL) {
            text = bucket->value;
            (void)snprintf(head, sizeof(head), "NATS/1.0\r\nNats-Sequence: 7\r\n\r\n");
        }
        fprintf(bucket->out, "HMSG %s %s %zu %zu\r\n%s%s\r\n", reply, bucket->sid, strlen(head),
                strlen(head) + strlen(text), head, text);
    }
}

static void *serve(void *context)
{
    struct bucket *bucket = context;
    char line[4096];
    char body[4096];
    int client = accept(bucket->listener, NULL, NULL);
    bucket->in = fdopen(client, "r");
    bucket->out = fdopen(dup(client), "w");
    fprintf(bucket->out, "INFO {\"server_id\":\"NX\",\"version\":\"2.11.0\",\"proto\":1,"
                         "\"headers\":true,\"max_payload\":1048576}\r\n");
    fflush(bucket->out);
    while (fgets(line, sizeof(line), bucket->in) != NULL) {
        char subject[256] = "";
        char reply[256] = "";
        size_t head = 0;
        size_t bytes = 0;
        if (strncmp(line, "PING", 4) == 0) {
            fputs("PONG\r\n", bucket->out);
        } else if (strncmp(line, "SUB ", 4) == 0 && bucket->sid[0] == '\0') {
            (void)sscanf(line, "SUB %*s %15s", bucket->sid);
        } else if (sscanf(line, "HPUB %255s %255s %zu %zu", subject, reply, &head, &bytes) == 4 ||
                   sscanf(line, "PUB %255s %255s %zu", subject, reply, &bytes) == 3) {
            if (bytes + 2 >= sizeof(body) || fread(body, 1, bytes + 2, bucket->in) != bytes + 2) {
                break;
            }
            body[bytes] = '\0';
            answer(bucket, subject, reply, body);
        }
        fflush(bucket->out);
    }
    (void)fclose(bucket->in);
    (void)fclose(bucket->out);
    return NULL;
}

static void bucket_begin(struct bucket *bucket, const char *value)
{
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t length = sizeof(at);
    memset(bucket, 0, sizeof(*bucket));
    bucket->value = value;
    bucket->listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_int_equal(bind(bucket->listener, (struct sockaddr *)&at, length), 0);
    assert_int_equal(listen(bucket->listener, 1), 0);
    assert_int_equal(getsockname(bucket->listener, (struct sockaddr *)&at, &length), 0);
    bucket->port = ntohs(at.sin_port);
    assert_int_equal(pthread_create(&bucket->thread, NULL, serve, bucket), 0);
}

/* What is written over a value when the run is given up; "" nothing. */
static void give_up(const char *value, char out[512])
{
    struct bucket bucket;
    struct api *api = NULL;
    struct permit *permit = NULL;
    char url[64];
    const char *urls[] = {url};
    const struct permit_grounds grounds = {.sentence = "s", .typed = "s", .reason = "test"};
    const struct api_login login = {.region = "rg2", .urls = urls, .url_count = 1};
    const struct api_options options = {
        .operator_ = "ana", .run = "r", .logins = &login, .login_count = 1};
    bucket_begin(&bucket, value);
    (void)snprintf(url, sizeof(url), "nats://127.0.0.1:%d", bucket.port);
    assert_int_equal(api_open(&api, &options, NULL), ST_OK);
    assert_int_equal(permit_make(&permit, &grounds, NULL), ST_OK);
    struct run_copy_options last = {.api = api, .region = "rg2", .run = RUN};
    assert_int_equal(run_copy_last_state(&last, "GIVEN UP", NULL), ST_REFUSED);
    last.permit = permit;
    struct err err = {0};
    if (run_copy_last_state(&last, "GIVEN UP", &err) != ST_OK) {
        fail_msg("%s", err.text);
    }
    api_close(api);
    permit_free(permit);
    pthread_join(bucket.thread, NULL);
    close(bucket.listener);
    memcpy(out, bucket.written, sizeof(bucket.written));
}

static void a_run_that_is_given_up_is_so_for_all_who_look(void **state)
{
    char written[512];
    (void)state;
    give_up(VALUE_OF(RUN), written);
    assert_non_null(strstr(written, "Nats-Expected-Last-Subject-Sequence: 7\r\n"));
    assert_non_null(strstr(written, "\r\n\r\nGIVEN UP"));
}

static void what_another_run_tells_stays(void **state)
{
    char written[512];
    (void)state;
    give_up(VALUE_OF("20261123T040000Z-failover-0001"), written);
    assert_string_equal(written, "");
    give_up(NULL, written);
    assert_string_equal(written, "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_farshores_own_subjects_are_taken_with_a_permit),
        cmocka_unit_test(a_run_that_is_given_up_is_so_for_all_who_look),
        cmocka_unit_test(what_another_run_tells_stays),
    };
    return cmocka_run_group_tests_name("actions_run_copy", tests, NULL, NULL);
}
