/*
 * test_mirror.c - an old origin is made again as a mirror that has all, also where servers remember it.
 *
 * The linker gives us the servers and the clock (CMakeLists.txt).
 */
#include "support/cmocka_all.h"

#include <inttypes.h>
#include <string.h>
#include <time.h>

#include "actions/steps/step.h"
#include "farshore/base/duration.h"
#include "farshore/core/formats/js_errors.h"

/* A mirrors M, which has the messages 1 to 9. */
static struct world {
    int64_t now_ns;
    bool is_there;
    uint64_t first_seq;  /* of the mirror */
    unsigned remembered; /* so often it is made with the old one's numbers */
    unsigned lost;       /* so many create requests leave no stream */
    enum outcome lost_outcome;
    bool has_dropped;   /* M has dropped its first message */
    int64_t listed_ns;  /* until then a server lists the old one */
    bool is_heir_quiet; /* nobody tells what M has */
    bool has_no_quorum; /* the meta group takes no harmless write */
    bool is_empty;      /* M has dropped all of them */
    int64_t skip_ns;    /* the mirror of the empty M then skips to its end */
    int64_t scaled_ns;  /* when it got its replicas */
    int64_t elected_ns; /* until then the existing mirror has no leader */
    unsigned made, deleted;
    int64_t made_ns; /* when first */
} world;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c) */
int64_t __wrap_clock_mono_ns(void);
int __wrap_nanosleep(const struct timespec *time, struct timespec *rest);
enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err);
enum fs_status __wrap_api_change(struct api *api, const struct api_right *right,
                                 const struct api_request *request, struct api_reply *reply,
                                 struct err *err);

int64_t __wrap_clock_mono_ns(void)
{
    return world.now_ns;
}

int __wrap_nanosleep(const struct timespec *time, struct timespec *rest)
{
    (void)rest;
    world.now_ns += time->tv_sec * NS_PER_S + time->tv_nsec;
    return 0;
}

enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err)
{
    (void)api;
    (void)err;
    api_reply_end(reply);
    strbuf_init(&reply->body, alloc_heap());
    reply->outcome = OUTCOME_OK;
    if (request->is_gathered) {
        bool is_listed = world.now_ns < world.listed_ns;
        world.now_ns += request->wait_ns;
        strbuf_printf(&reply->body,
                      "{\"data\":{}}\n{\"data\":{\"account_details\":[{\"name\":\"APP\","
                      "\"stream_detail\":[{\"name\":\"%s\",\"config\":{}}]}]}}\n",
                      is_listed ? "A" : "B");
    } else if (strstr(request->subject, "INFO.KV") != NULL) {
        strbuf_put(&reply->body, "{\"config\":{\"name\":\"KV\"}}");
    } else if (strstr(request->subject, "INFO.M") != NULL && world.is_heir_quiet) {
        reply->outcome = OUTCOME_UNKNOWN;
    } else if (world.is_empty && (world.is_there || strstr(request->subject, "INFO.M") != NULL)) {
        bool is_at_end =
            strstr(request->subject, "INFO.M") != NULL || world.now_ns >= world.skip_ns;
        strbuf_printf(&reply->body,
                      "{\"config\":{\"num_replicas\":3,\"mirror\":{\"name\":\"M\"}},\"state\":{"
                      "\"messages\":0,\"bytes\":0,\"first_seq\":%d,\"last_seq\":%d},"
                      "\"mirror\":{\"active\":0},"
                      "\"cluster\":{\"leader\":\"a\",\"replicas\":[{\"current\":true}]}}",
                      is_at_end ? 10 : 0, is_at_end ? 9 : 0);
    } else if (strstr(request->subject, "INFO.M") != NULL && world.has_dropped) {
        strbuf_put(&reply->body, "{\"config\":{\"subjects\":[\"a\"]},\"state\":{\"messages\":8,"
                                 "\"bytes\":1,\"first_seq\":2,\"last_seq\":9}}");
    } else if (strstr(request->subject, "INFO.M") != NULL) {
        strbuf_put(&reply->body, "{\"config\":{\"subjects\":[\"a\"]},\"state\":{\"messages\":9,"
                                 "\"bytes\":1,\"first_seq\":1,\"last_seq\":9}}");
    } else if (world.now_ns < world.elected_ns) {
        reply->outcome = OUTCOME_UNKNOWN;
    } else if (!world.is_there) {
        reply->outcome = OUTCOME_REFUSED;
        reply->code = 10059;
        reply->status = 404;
    } else {
        strbuf_printf(&reply->body,
                      "{\"config\":{\"num_replicas\":3,\"mirror\":{\"name\":\"M\"}},\"state\":{"
                      "\"messages\":%" PRIu64 ",\"bytes\":1,\"first_seq\":%" PRIu64
                      ",\"last_seq\":9},\"mirror\":{\"active\":0},"
                      "\"cluster\":{\"leader\":\"a\",\"replicas\":[{\"current\":true}]}}",
                      10 - world.first_seq, world.first_seq);
    }
    return ST_OK;
}

enum fs_status __wrap_api_change(struct api *api, const struct api_right *right,
                                 const struct api_request *request, struct api_reply *reply,
                                 struct err *err)
{
    (void)api;
    (void)right;
    (void)err;
    api_reply_end(reply);
    reply->outcome = OUTCOME_OK;
    if (strstr(request->subject, "UPDATE.KV") != NULL && world.has_no_quorum) {
        reply->outcome = OUTCOME_UNKNOWN;
    } else if (strstr(request->subject, "UPDATE.A") != NULL && !world.is_there) {
        reply->outcome = OUTCOME_REFUSED;
        reply->code = 10059;
    } else if (strstr(request->subject, "UPDATE.A") != NULL) {
        world.scaled_ns = world.now_ns;
    } else if (strstr(request->subject, "DELETE.A") != NULL) {
        world.is_there = false;
        world.deleted++;
    } else if (strstr(request->subject, "CREATE.A") != NULL && world.elected_ns > 0) {
        reply->outcome = OUTCOME_REFUSED;
        reply->code = JS_ERR_NAME_IN_USE;
    } else if (strstr(request->subject, "CREATE.A") != NULL) {
        world.made_ns = world.made++ == 0 ? world.now_ns : world.made_ns;
        world.is_there = world.made > world.lost;
        reply->outcome = world.is_there ? OUTCOME_OK : world.lost_outcome;
        world.first_seq = world.made <= world.remembered ? 6 : 1;
    }
    return ST_OK;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c) */

static enum fs_status made; /* what the last one returned */

static enum step_check make(const struct world *begin)
{
    const struct plan_step proof = {.kind = DO_PROVE,
                                    .id = "prove.A",
                                    .stream = "KV",
                                    .subject = "$JS.API.STREAM.UPDATE.KV",
                                    .body = "{config}"};
    const struct plan_step step = {.kind = DO_MIRROR,
                                   .id = "mirror.A",
                                   .account = "APP",
                                   .stream = "A",
                                   .expect = "M",
                                   .subject = "$JS.API.STREAM.CREATE.A",
                                   .body = "{\"num_replicas\":3}"};
    struct step_value *values = NULL;
    struct step_ctx ctx = {.step = &step, .proof = &proof, .values = &values, .body = step.body};
    struct api_reply reply = {0};
    world = *begin;
    world.now_ns += NS_PER_S;
    made = step_ops_mirror.execute(&ctx, &reply, NULL);
    api_reply_end(&reply);
    return step_ops_mirror.check(&ctx);
}

static void it_is_made_once_and_has_all(void **state)
{
    (void)state;
    assert_int_equal(make(&(struct world){0}), STEP_CHECK_YES);
    assert_int_equal(made, ST_OK);
    assert_int_equal(world.made, 1);
    assert_int_equal(world.deleted, 0);
}

static void servers_forget_the_old_one_first(void **state)
{
    (void)state;
    assert_int_equal(make(&(struct world){.listed_ns = 4 * NS_PER_S}), STEP_CHECK_YES);
    assert_true(world.made_ns >= 4 * NS_PER_S);
}

static void one_that_begins_too_late_is_made_again(void **state)
{
    (void)state;
    assert_int_equal(make(&(struct world){.remembered = 1}), STEP_CHECK_YES);
    assert_int_equal(world.made, 2);
    assert_int_equal(world.deleted, 1);
}

static void a_create_that_left_no_stream_is_sent_again(void **state)
{
    (void)state;
    const enum outcome answers[] = {OUTCOME_OK, OUTCOME_UNKNOWN};
    for (size_t i = 0; i < 2; i++) {
        assert_int_equal(make(&(struct world){.lost = 1, .lost_outcome = answers[i]}),
                         STEP_CHECK_YES);
        assert_int_equal(world.made, 2);
        assert_int_equal(world.deleted, 0);
        assert_int_equal(make(&(struct world){.lost = 9, .lost_outcome = answers[i]}),
                         STEP_CHECK_NO);
        assert_int_equal(world.made, 3);
        /* This mirror starts with one replica, and the update that adds the others is refused. */
        const struct world dropped = {.lost = 1, .lost_outcome = answers[i], .has_dropped = true};
        assert_int_equal(make(&dropped), STEP_CHECK_YES);
        assert_int_equal(world.made, 2);
    }
}

/* By a process that was killed: who goes on finds it. */
static void so_is_one_that_was_there(void **state)
{
    (void)state;
    assert_int_equal(make(&(struct world){.is_there = true, .first_seq = 6}), STEP_CHECK_YES);
    assert_int_equal(world.deleted, 1);
}

static void a_silent_successor_costs_no_mirror(void **state)
{
    (void)state;
    (void)make(&(struct world){.is_there = true, .first_seq = 1, .is_heir_quiet = true});
    assert_int_equal(world.deleted, 0);
}

/* A delete that waits for a quorum could come when the mirror has become the stream. */
static void none_is_deleted_without_a_quorum(void **state)
{
    (void)state;
    (void)make(&(struct world){.is_there = true, .first_seq = 6, .has_no_quorum = true});
    assert_int_equal(made, ST_REFUSED);
    assert_int_equal(world.deleted, 0);
}

static void one_that_lacks_messages_is_not_done(void **state)
{
    (void)state;
    assert_int_equal(make(&(struct world){.remembered = 9}), STEP_CHECK_NO);
}

static void the_mirror_of_an_empty_stream_gets_replicas_after_its_skip(void **state)
{
    (void)state;
    assert_int_equal(make(&(struct world){.is_empty = true, .skip_ns = 4 * NS_PER_S}),
                     STEP_CHECK_YES);
    assert_true(world.scaled_ns >= world.skip_ns);
}

/* A resume would otherwise wait for as long as the applications write, and never scale it. */
static void a_mirror_that_lacks_replicas_makes_no_progress(void **state)
{
    (void)state;
    const struct plan_step step = {.kind = DO_MIRROR, .stream = "A", .expect = "M"};
    struct step_ctx ctx = {.step = &step, .body = "{\"num_replicas\":5}"};
    world = (struct world){.is_there = true, .first_seq = 1};
    assert_int_equal(step_ops_mirror.check(&ctx), STEP_CHECK_NO);
    assert_int_equal(ctx.progress, 0);
    ctx.body = "{\"num_replicas\":3}";
    assert_int_equal(step_ops_mirror.check(&ctx), STEP_CHECK_YES);
    assert_int_equal(ctx.progress, 9);
}

static void a_mirror_without_a_leader_is_not_taken_for_another_stream(void **state)
{
    (void)state;
    (void)make(&(struct world){.is_there = true, .first_seq = 1, .elected_ns = 5 * NS_PER_S});
    assert_true(world.scaled_ns > 0);
    (void)make(&(struct world){.is_there = true, .first_seq = 1, .elected_ns = INT64_MAX});
    assert_int_equal(made, ST_TIMEOUT);
    assert_int_equal(world.deleted, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(it_is_made_once_and_has_all),
        cmocka_unit_test(a_mirror_without_a_leader_is_not_taken_for_another_stream),
        cmocka_unit_test(servers_forget_the_old_one_first),
        cmocka_unit_test(one_that_begins_too_late_is_made_again),
        cmocka_unit_test(a_create_that_left_no_stream_is_sent_again),
        cmocka_unit_test(so_is_one_that_was_there),
        cmocka_unit_test(a_silent_successor_costs_no_mirror),
        cmocka_unit_test(none_is_deleted_without_a_quorum),
        cmocka_unit_test(one_that_lacks_messages_is_not_done),
        cmocka_unit_test(the_mirror_of_an_empty_stream_gets_replicas_after_its_skip),
        cmocka_unit_test(a_mirror_that_lacks_replicas_makes_no_progress),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
