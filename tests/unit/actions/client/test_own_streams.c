/*
 * test_own_streams.c - farshore's own streams are created once, with a permit, and read back.
 *
 * The linker replaces the requests and the clock (CMakeLists.txt).
 */
#include "support/cmocka_all.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "actions/client/api_impl.h"
#include "farshore/actions/own_streams.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/js_errors.h"

static struct fake_servers {
    bool exists[OWN_STREAM_COUNT];
    bool exists_elsewhere, is_login_unknown;
    int leaderless_reads;     /* the first reads are refused with 10008 */
    bool is_create_applied;   /* whatever the reply says */
    struct api_reply refusal; /* the reply to each create; zero is OK */
    int64_t most_bytes;       /* max_bytes is required and limited; 0 it is not */
    int creates;
    int64_t now_ns;
} servers;

static struct api_pool pool;
static struct api home = {.pool = &pool}, other;
static struct permit *permit;
static struct own_stream_report reports[OWN_STREAM_COUNT];
static struct err err;
static const struct own_streams_options options = {.api = &home, .region = "west", .servers = 5};

static enum own_stream stream_of(const char *subject)
{
    enum own_stream which = OWN_LOCK;
    while (which < OWN_JOURNAL && strstr(subject, own_stream_table[which].stream) == NULL) {
        which++;
    }
    return which;
}

static void begin_reply(struct api_reply *reply, int64_t code)
{
    api_reply_end(reply);
    strbuf_init(&reply->body, alloc_heap());
    reply->code = code;
    reply->outcome = code != 0 ? OUTCOME_REFUSED : OUTCOME_OK;
}

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c) */
int64_t __wrap_clock_mono_ns(void);
int __wrap_nanosleep(const struct timespec *pause, struct timespec *rest);
const char *__wrap_api_route_to(struct api *api, const char *region);
struct api *__wrap_api_in_account(struct api *api, const char *key);
void __wrap_api_accounts(struct api *api, const char *region, struct api_accounts *out);
enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *why);
enum fs_status __wrap_api_send(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *why);

int64_t __wrap_clock_mono_ns(void)
{
    return servers.now_ns;
}

int __wrap_nanosleep(const struct timespec *pause, struct timespec *rest)
{
    (void)rest;
    servers.now_ns += pause->tv_nsec;
    return 0;
}

const char *__wrap_api_route_to(struct api *api, const char *region)
{
    (void)api;
    return region;
}

struct api *__wrap_api_in_account(struct api *api, const char *key)
{
    return strcmp(key, "OTHER") == 0 ? &other : api;
}

void __wrap_api_accounts(struct api *api, const char *region, struct api_accounts *out)
{
    (void)api;
    (void)region;
    *out = (struct api_accounts){.count = 2};
    strbuf_init(&out->keys, alloc_heap());
    strbuf_put_bytes(&out->keys, "HOME\0OTHER", sizeof("HOME\0OTHER"));
    text_copy(out->unknown, sizeof(out->unknown), servers.is_login_unknown ? "login 3" : "");
}

enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *why)
{
    (void)why;
    bool exists =
        api == &other ? servers.exists_elsewhere : servers.exists[stream_of(request->subject)];
    begin_reply(reply, servers.leaderless_reads-- > 0 ? JS_ERR_NO_META_LEADER
                       : exists                       ? 0
                                                      : JS_ERR_NO_STREAM);
    strbuf_put(&reply->body, "{\"config\":{\"num_replicas\":3},"
                             "\"cluster\":{\"name\":\"west\",\"leader\":\"w1\"}}");
    return ST_OK;
}

enum fs_status __wrap_api_send(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *why)
{
    (void)why;
    int64_t max_bytes = strtoll(strstr(request->body, "\"max_bytes\":") + 12, NULL, 10);
    assert_ptr_equal(api, &home);
    assert_non_null(strstr(request->subject, "$JS.API.STREAM.CREATE."));
    assert_non_null(strstr(request->body, "\"num_replicas\":3,"));
    assert_string_equal(request->region, "west");
    if (pool.strategy == &strategy_domains) {
        assert_null(strstr(request->body, "placement"));
    } else {
        assert_non_null(strstr(request->body, "\"placement\":{\"cluster\":\"west\"}"));
    }
    servers.creates++;
    if (servers.most_bytes > 0 && (max_bytes <= 0 || max_bytes > servers.most_bytes)) {
        begin_reply(reply, max_bytes <= 0 ? 10113 : 10122);
        return ST_OK;
    }
    begin_reply(reply, servers.refusal.code);
    reply->outcome = servers.refusal.outcome;
    servers.exists[stream_of(request->subject)] = servers.is_create_applied;
    return ST_OK;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c) */

static int reset(void **state)
{
    const struct permit_grounds grounds = {.sentence = "yes", .typed = "yes", .reason = "test"};
    (void)state;
    servers = (struct fake_servers){.is_create_applied = true, .now_ns = NS_PER_S};
    err_reset(&err);
    return permit_make(&permit, &grounds, NULL) == ST_OK ? 0 : -1;
}

static int end(void **state)
{
    (void)state;
    permit_free(permit);
    return 0;
}

static enum fs_status create(void)
{
    return own_streams_create(&options, permit, reports, &err);
}

static void only_missing_streams_are_created_after_an_election(void **state)
{
    (void)state;
    servers.exists[OWN_STATE] = true;
    servers.leaderless_reads = 20;
    assert_int_equal(create(), ST_OK);
    assert_int_equal(reports[OWN_LOCK].state, OWN_CREATED);
    assert_int_equal(reports[OWN_STATE].state, OWN_EXISTS);
    assert_int_equal(create(), ST_OK);
    assert_int_equal(servers.creates, 2);
}

static void nothing_is_sent_without_a_permit(void **state)
{
    (void)state;
    assert_int_equal(own_streams_create(&options, NULL, reports, &err), ST_REFUSED);
    assert_int_equal(servers.creates, 0);
}

static void nothing_is_sent_without_a_meta_leader(void **state)
{
    (void)state;
    servers.leaderless_reads = 100000;
    assert_int_equal(create(), ST_TIMEOUT);
    assert_int_equal(servers.creates, 0);
}

static void a_second_lock_is_never_created(void **state)
{
    (void)state;
    servers.exists_elsewhere = true;
    assert_int_equal(create(), ST_REFUSED);
    assert_non_null(strstr(err.text, "account OTHER"));
    servers.exists_elsewhere = false;
    servers.is_login_unknown = true;
    assert_int_equal(create(), ST_TIMEOUT);
    assert_int_equal(servers.creates, 0);
}

static void a_timeout_is_read_back_and_not_repeated(void **state)
{
    (void)state;
    servers.refusal.outcome = OUTCOME_UNKNOWN;
    servers.is_create_applied = false;
    assert_int_equal(create(), ST_TIMEOUT);
    assert_int_equal(reports[OWN_LOCK].state, OWN_UNKNOWN);
    assert_int_equal(servers.creates, 1);
    servers.is_create_applied = true;
    assert_int_equal(create(), ST_OK);
    assert_int_equal(servers.creates, 4);
}

static void a_domain_gets_them_without_a_placement(void **state)
{
    (void)state;
    pool.strategy = &strategy_domains;
    enum fs_status status = create();
    pool.strategy = NULL;
    assert_int_equal(status, ST_OK);
    assert_true(servers.creates > 0);
}

static void losing_the_race_is_success(void **state)
{
    (void)state;
    servers.refusal = (struct api_reply){.outcome = OUTCOME_REFUSED, .code = 10058};
    assert_int_equal(create(), ST_OK);
}

static void a_refusal_is_reported(void **state)
{
    (void)state;
    servers.refusal = (struct api_reply){.outcome = OUTCOME_REFUSED, .code = 10027};
    servers.is_create_applied = false;
    assert_int_equal(create(), ST_REFUSED);
    assert_int_equal(reports[OWN_LOCK].state, OWN_MISSING);
    assert_non_null(strstr(err.text, "cannot create the KV bucket FARSHORE_LOCK in west"));
}

static void max_bytes_follows_the_account(void **state)
{
    (void)state;
    servers.most_bytes = INT64_C(5) << 20;
    assert_int_equal(create(), ST_OK);
    assert_true(servers.exists[OWN_JOURNAL]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(only_missing_streams_are_created_after_an_election, reset,
                                        end),
        cmocka_unit_test_setup_teardown(nothing_is_sent_without_a_permit, reset, end),
        cmocka_unit_test_setup_teardown(nothing_is_sent_without_a_meta_leader, reset, end),
        cmocka_unit_test_setup_teardown(a_second_lock_is_never_created, reset, end),
        cmocka_unit_test_setup_teardown(a_timeout_is_read_back_and_not_repeated, reset, end),
        cmocka_unit_test_setup_teardown(a_domain_gets_them_without_a_placement, reset, end),
        cmocka_unit_test_setup_teardown(losing_the_race_is_success, reset, end),
        cmocka_unit_test_setup_teardown(a_refusal_is_reported, reset, end),
        cmocka_unit_test_setup_teardown(max_bytes_follows_the_account, reset, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
