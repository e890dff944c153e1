/*
 * test_step_move_copy.c - SUPERSEDE deletes a silent stream only if the meta leader knows no subject of it.
 *
 * The linker gives us the servers (CMakeLists.txt).
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "actions/steps/step.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/js_api.h"

static struct world {
    const char *config; /* in the stream's own reply; NULL if it is silent */
    bool has_subjects, is_meta_silent;
    int deletes;
} world;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,misc-unused-parameters) */
#pragma GCC diagnostic ignored "-Wunused-parameter"
typeof(api_read) __wrap_api_read;
typeof(api_change) __wrap_api_change;

enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err)
{
    bool is_list = text_equal(request->subject, JS_STREAM_NAMES);
    bool is_silent = is_list ? world.is_meta_silent : world.config == NULL;
    api_reply_end(reply);
    strbuf_init(&reply->body, alloc_heap());
    reply->outcome = is_silent ? OUTCOME_UNKNOWN : OUTCOME_OK;
    if (is_list) {
        struct json_span body = json_span_text(request->body);
        bool is_listed = !json_has(body, "subject") ||
                         (!world.has_subjects && json_is_text(body, "subject", "JOBS_MIRROR"));
        STRBUF_PUT(&reply->body, "{\"total\":1,\"limit\":1024,\"streams\":[",
                   is_listed ? "\"JOBS_MIRROR\"" : "", "]}");
    } else if (!is_silent) {
        STRBUF_PUT(&reply->body, "{\"config\":", world.config, ",\"state\":{}}");
    }
    return ST_OK;
}

enum fs_status __wrap_api_change(struct api *api, const struct api_right *right,
                                 const struct api_request *request, struct api_reply *reply,
                                 struct err *err)
{
    world.deletes++;
    return ST_OK;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,misc-unused-parameters) */

static void expect(struct world given, enum fs_status status)
{
    static const struct plan_step step = {.kind = DO_SUPERSEDE,
                                          .account = "APP",
                                          .stream = "JOBS_MIRROR",
                                          .expect = "JOBS",
                                          .subject = JS_STREAM_DELETE "JOBS_MIRROR"};
    struct step_ctx ctx = {.step = &step};
    struct api_reply reply = {0};
    world = given;
    assert_int_equal(step_ops_of(step.kind)->execute(&ctx, &reply, NULL), status);
    assert_int_equal(world.deletes, status == ST_OK ? 1 : 0);
    api_reply_end(&reply);
}

static void a_stream_that_responds_must_be_a_mirror_of_the_origin(void **state)
{
    (void)state;
    expect((struct world){.config = "{\"mirror\":{\"name\":\"JOBS\"}}"}, ST_OK);
    expect((struct world){.config = "{\"mirror\":{\"name\":\"OTHER\"}}"}, ST_REFUSED);
}

static void a_silent_stream_must_have_no_subjects(void **state)
{
    (void)state;
    expect((struct world){0}, ST_OK);
    expect((struct world){.has_subjects = true}, ST_REFUSED);
    expect((struct world){.is_meta_silent = true}, ST_TIMEOUT);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_stream_that_responds_must_be_a_mirror_of_the_origin),
        cmocka_unit_test(a_silent_stream_must_have_no_subjects),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
