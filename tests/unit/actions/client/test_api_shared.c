/*
 * test_api_shared.c - threads that ask the same share a request, but never one that left before they asked.
 *
 * The linker gives us the sending (CMakeLists.txt).
 */
#include "support/cmocka_all.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "actions/client/api_impl.h"

#define THREADS 8
#define QUESTIONS 50

static atomic_long sent;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c) */
enum fs_status __wrap_api_send(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err);

/* The answer is the request's body and its number. */
enum fs_status __wrap_api_send(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err)
{
    (void)api, (void)err;
    strbuf_init(&reply->body, alloc_heap());
    strbuf_printf(&reply->body, "%s%ld", request->body, ++sent);
    (void)usleep(2000);
    return ST_OK;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c) */

struct poller {
    pthread_t thread;
    struct api *api;
    const char *body;
    int wrong;
};

static void *ask(void *context)
{
    struct poller *asker = context;
    const struct api_request request = {
        .subject = "$JS.API.STREAM.NAMES", .body = asker->body, .is_shared = true};
    struct api_reply reply = {0};
    for (int i = 0; i < QUESTIONS; i++) {
        long before = sent;
        asker->wrong += api_read(asker->api, &request, &reply, NULL) != ST_OK ||
                        reply.body.text[0] != asker->body[0] ||
                        strtol(reply.body.text + 1, NULL, 10) <= before;
    }
    api_reply_end(&reply);
    return NULL;
}

static void each_answer_is_to_the_same_question_and_newer_than_it(void **state)
{
    struct api *api = NULL;
    struct poller askers[THREADS];
    (void)state;
    assert_int_equal(api_open(&api, &(struct api_options){.run = "test"}, NULL), ST_OK);
    for (int i = 0; i < THREADS; i++) {
        askers[i] = (struct poller){.api = api, .body = i % 2 == 0 ? "a" : "b"};
        assert_int_equal(pthread_create(&askers[i].thread, NULL, ask, &askers[i]), 0);
    }
    for (int i = 0; i < THREADS; i++) {
        pthread_join(askers[i].thread, NULL);
        assert_int_equal(askers[i].wrong, 0);
    }
    assert_in_range(sent, 2 * QUESTIONS, THREADS * QUESTIONS - 1);
    api_close(api);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_answer_is_to_the_same_question_and_newer_than_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
