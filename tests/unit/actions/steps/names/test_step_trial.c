/*
 * test_step_trial.c - streams share a trial only if it proves each of them.
 *
 * The linker gives us the servers (CMakeLists.txt).
 */
#include "support/cmocka_all.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "actions/steps/step.h"
#include "farshore/core/formats/js_errors.h"

#define STREAMS 8
#define BYTES 1000 /* of each stream */

static struct {
    uint64_t room;           /* a larger max_bytes is refused */
    atomic_uint lookups;     /* for a leftover trial stream; each step makes one before it joins */
    atomic_uint creations;   /* accepted ones */
    _Atomic uint64_t proven; /* the sum of their max_bytes */
} servers;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c) */
enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err);
enum fs_status __wrap_api_change(struct api *api, const struct api_right *right,
                                 const struct api_request *request, struct api_reply *reply,
                                 struct err *err);

enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err)
{
    (void)api, (void)err;
    api_reply_end(reply);
    strbuf_init(&reply->body, alloc_heap());
    strbuf_put(&reply->body, "{\"limits\":{\"max_storage\":-1,\"max_memory\":-1}}");
    if (strstr(request->subject, "STREAM.INFO") != NULL) {
        servers.lookups++;
        reply->outcome = OUTCOME_REFUSED;
        reply->code = JS_ERR_NO_STREAM;
    } else {
        reply->outcome = OUTCOME_OK;
    }
    return ST_OK;
}

enum fs_status __wrap_api_change(struct api *api, const struct api_right *right,
                                 const struct api_request *request, struct api_reply *reply,
                                 struct err *err)
{
    (void)api, (void)right, (void)err;
    while (servers.lookups < STREAMS) {
        (void)usleep(1000);
    }
    (void)usleep(20000); /* the others join meanwhile */
    struct json_span config = json_span_text(request->body);
    uint64_t bytes = json_u64(config, "max_bytes");
    api_reply_end(reply);
    reply->outcome =
        bytes > servers.room || json_u64(config, "num_replicas") > 3 ? OUTCOME_REFUSED : OUTCOME_OK;
    if (reply->outcome == OUTCOME_OK && strstr(request->subject, "CREATE") != NULL) {
        servers.creations++;
        servers.proven += bytes;
    }
    return ST_OK;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c) */

struct worker {
    pthread_t thread;
    struct api *api;
    char name[8], body[512];
    enum fs_status status;
};

static void *run_trial(void *context)
{
    struct worker *worker = context;
    const struct plan_step step = {.kind = DO_TRIAL,
                                   .id = "trial",
                                   .account = "APP",
                                   .stream = worker->name,
                                   .values = {{"bytes", "1000"}, {"in_place", "true"}},
                                   .value_count = 2};
    struct step_ctx ctx = {.api = worker->api, .step = &step, .body = worker->body};
    struct api_reply reply = {0};
    struct err err = {0};
    worker->status = step_ops_trial.execute(&ctx, &reply, &err);
    api_reply_end(&reply);
    return NULL;
}

/* `last` has more members of the last stream's config. Returns how many streams were proven. */
static unsigned prove_all(uint64_t room, const char *all, const char *last)
{
    struct api *api = NULL;
    struct worker workers[STREAMS];
    unsigned proven = 0;
    servers.room = room;
    servers.lookups = servers.creations = 0;
    servers.proven = 0;
    assert_int_equal(api_open(&api, &(struct api_options){.run = "test"}, NULL), ST_OK);
    for (int i = 0; i < STREAMS; i++) {
        const char *more = i == STREAMS - 1 ? last : all;
        workers[i].api = api;
        (void)snprintf(workers[i].name, sizeof(workers[i].name), "S%d", i);
        (void)snprintf(workers[i].body, sizeof(workers[i].body),
                       "{\"copying\":{\"name\":\"S%d\",\"mirror\":{\"name\":\"M%d\"}%s},"
                       "\"open\":{\"subjects\":[\"s%d\"]%s},\"final\":{\"subjects\":[\"s%d\"]%s}}",
                       i, i, more, i, more, i, more);
        assert_int_equal(pthread_create(&workers[i].thread, NULL, run_trial, &workers[i]), 0);
    }
    for (int i = 0; i < STREAMS; i++) {
        pthread_join(workers[i].thread, NULL);
        proven += workers[i].status == ST_OK ? 1 : 0;
    }
    api_close(api);
    return proven;
}

static void alike_streams_share_a_trial_of_their_total_size(void **state)
{
    (void)state;
    assert_int_equal(prove_all(UINT64_MAX, "", ""), STREAMS);
    assert_in_range(servers.creations, 1, STREAMS - 1);
    assert_int_equal(servers.proven, STREAMS * BYTES);
}

static void a_refused_total_gives_each_stream_its_own_trial(void **state)
{
    (void)state;
    assert_int_equal(prove_all(BYTES, "", ""), STREAMS);
    assert_int_equal(servers.creations, STREAMS);
    assert_int_equal(prove_all(BYTES - 1, "", ""), 0);
}

static void a_different_config_is_not_proven_by_the_others(void **state)
{
    (void)state;
    assert_int_equal(prove_all(UINT64_MAX, "", ",\"num_replicas\":5"), STREAMS - 1);
}

static void reservations_are_proven_one_by_one(void **state)
{
    (void)state;
    assert_int_equal(prove_all(UINT64_MAX, ",\"max_bytes\":5000", ",\"max_bytes\":5000"), STREAMS);
    assert_int_equal(servers.creations, STREAMS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(alike_streams_share_a_trial_of_their_total_size),
        cmocka_unit_test(a_refused_total_gives_each_stream_its_own_trial),
        cmocka_unit_test(a_different_config_is_not_proven_by_the_others),
        cmocka_unit_test(reservations_are_proven_one_by_one),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
