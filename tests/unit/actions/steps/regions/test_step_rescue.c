/*
 * test_step_rescue.c - a rescue is repeated until the server that can win the election has accepted it.
 *
 * The linker gives us the servers and the clock (CMakeLists.txt).
 */
#include "support/cmocka_all.h"

#include <time.h>

#include "actions/steps/step.h"
#include "farshore/base/duration.h"

#define LEADER_REPLY                                                                               \
    "{\"server\":{\"name\":\"a\"},\"data\":{\"meta_cluster\":{\"leader\":\"a\","                   \
    "\"cluster_size\":6,\"quorum_needed\":3,\"replicas\":[{\"active\":1},{\"active\":1}]}}}"
#define LEADERLESS_REPLY "{\"data\":{\"meta_cluster\":{\"cluster_size\":6}}}\n"
#define FOLLOWER_REPLY "{\"data\":{\"meta_cluster\":{\"leader\":\"a\"}}}\n"

static struct servers {
    const char *gathered; /* the first replies to a request to all; NULL: only the leader's */
    int64_t now_ns;
    int64_t first_forgets_ns;  /* from then on, a server with a short log accepts */
    int64_t winner_forgets_ns; /* likewise the server with the longest log */
    int64_t elected_ns;        /* 0 until that one accepts; each request restarts its election */
    unsigned requests;
} servers;

static bool has_leader(void)
{
    return servers.elected_ns != 0 && servers.now_ns >= servers.elected_ns;
}

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c) */
int64_t __wrap_clock_mono_ns(void);
int __wrap_nanosleep(const struct timespec *time, struct timespec *left);
enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err);
enum fs_status __wrap_api_change(struct api *api, const struct api_right *right,
                                 const struct api_request *request, struct api_reply *reply,
                                 struct err *err);

int64_t __wrap_clock_mono_ns(void)
{
    return servers.now_ns;
}

int __wrap_nanosleep(const struct timespec *time, struct timespec *left)
{
    (void)left;
    servers.now_ns += time->tv_sec * NS_PER_S + time->tv_nsec;
    return 0;
}

enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err)
{
    (void)api, (void)err;
    api_reply_end(reply);
    strbuf_init(&reply->body, alloc_heap());
    if (request->is_gathered && servers.gathered != NULL) {
        servers.now_ns += request->reply_count == 3 ? 0 : request->wait_ns;
        strbuf_put(&reply->body, servers.gathered);
    } else {
        servers.now_ns += has_leader() ? 0 : request->wait_ns;
        strbuf_put(&reply->body, has_leader() ? LEADER_REPLY : "{}");
    }
    return ST_OK;
}

enum fs_status __wrap_api_change(struct api *api, const struct api_right *right,
                                 const struct api_request *request, struct api_reply *reply,
                                 struct err *err)
{
    (void)api, (void)right, (void)request, (void)err;
    bool is_accepted = !has_leader() && servers.now_ns >= servers.first_forgets_ns;
    servers.requests++;
    if (is_accepted && servers.now_ns >= servers.winner_forgets_ns) {
        servers.elected_ns = servers.now_ns + NS_PER_S;
    }
    reply->outcome = is_accepted ? OUTCOME_OK : OUTCOME_REFUSED;
    return ST_OK;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c) */

static enum outcome rescue(int64_t first_forgets_s, int64_t winner_forgets_s)
{
    static const struct plan_step step = {.kind = DO_RESCUE, .id = "rescue", .subject = "rescue"};
    struct step_ctx ctx = {.step = &step, .body = ""};
    struct api_reply reply = {0};
    servers = (struct servers){.first_forgets_ns = first_forgets_s * NS_PER_S,
                               .winner_forgets_ns = winner_forgets_s * NS_PER_S};
    assert_int_equal(step_ops_rescue.execute(&ctx, &reply, NULL), ST_OK);
    enum outcome outcome = reply.outcome;
    api_reply_end(&reply);
    return outcome;
}

static void one_request_is_enough_if_the_winner_accepts_it(void **state)
{
    (void)state;
    assert_int_equal(rescue(0, 0), OUTCOME_OK);
    assert_true(has_leader());
    assert_int_equal(servers.requests, 1);
}

static void the_request_is_repeated_for_a_winner_that_forgets_its_leader_later(void **state)
{
    (void)state;
    assert_int_equal(rescue(4, 9), OUTCOME_OK);
    assert_true(has_leader());
    assert_true(servers.now_ns < 13 * NS_PER_S);
}

static void without_a_leader_only_a_rescue_that_no_server_accepted_is_refused(void **state)
{
    (void)state;
    assert_int_equal(rescue(4, 1000), OUTCOME_OK);
    assert_true(!has_leader() && servers.now_ns < 65 * NS_PER_S);
    assert_int_equal(rescue(1000, 1000), OUTCOME_REFUSED);
}

static enum step_check check(const char *gathered, bool is_elected)
{
    static const struct plan_step step = {
        .kind = DO_RESCUE, .values = {{"quorum", "3"}}, .value_count = 1};
    servers = (struct servers){.gathered = gathered, .now_ns = 1, .elected_ns = is_elected ? 1 : 0};
    return step_ops_rescue.check(&(struct step_ctx){.step = &step});
}

static void survivors_that_all_know_no_leader_end_the_check_at_once(void **state)
{
    (void)state;
    assert_int_equal(check(LEADERLESS_REPLY LEADERLESS_REPLY LEADERLESS_REPLY, false),
                     STEP_CHECK_NO);
    assert_int_equal(servers.now_ns, 1);
}

static void a_leader_that_is_not_among_the_first_replies_is_found(void **state)
{
    (void)state;
    assert_int_equal(check(LEADERLESS_REPLY FOLLOWER_REPLY LEADERLESS_REPLY, true), STEP_CHECK_YES);
    assert_int_equal(check(LEADERLESS_REPLY "{\"data\":{}}\n" LEADERLESS_REPLY, true),
                     STEP_CHECK_YES);
    assert_int_equal(check(FOLLOWER_REPLY FOLLOWER_REPLY FOLLOWER_REPLY, false), STEP_CHECK_NO);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(one_request_is_enough_if_the_winner_accepts_it),
        cmocka_unit_test(the_request_is_repeated_for_a_winner_that_forgets_its_leader_later),
        cmocka_unit_test(without_a_leader_only_a_rescue_that_no_server_accepted_is_refused),
        cmocka_unit_test(survivors_that_all_know_no_leader_end_the_check_at_once),
        cmocka_unit_test(a_leader_that_is_not_among_the_first_replies_is_found),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
