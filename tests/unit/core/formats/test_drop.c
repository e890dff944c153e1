/*
 * test_drop.c - which deletes, purges and updates may be sent, given what the servers report.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/base/duration.h"
#include "farshore/core/formats/drop.h"

#define INFO(name, config, messages, last)                                                         \
    "{\"config\":{\"name\":\"" name "\"," config "},\"state\":{\"messages\":" #messages            \
    ",\"bytes\":1000,\"first_seq\":1,\"first_ts\":\"1970-01-01T00:01:00Z\",\"last_seq\":" #last    \
    "}}"
#define WRITING "\"subjects\":[\"x.>\"]"
#define FENCED "\"subjects\":[\"_FENCED.X.>\",\"x._FENCED_\"]"
#define MIRROR_OF(name) "\"mirror\":{\"name\":\"" name "\"}"
#define NOW_NS (160 * NS_PER_S) /* the first message is 100 s old */

static const struct drop none = {0}, named = {.claim = DROP_NAMED};
static const struct drop accepted = {.claim = DROP_ACCEPTED};
static const struct drop copied = {.claim = DROP_COPY, .holder = "H"};
static const struct drop compared = {.claim = DROP_COMPARED, .holder = "H"};

static struct drop_stream stream_of(const char *info)
{
    struct drop_stream stream;
    assert_true(drop_read_stream(json_span_text(info), &stream));
    return stream;
}

static bool may_delete(const struct drop *drop, const char *info, const char *holder_info)
{
    struct drop_stream stream = stream_of(info);
    struct drop_stream holder = stream_of(holder_info != NULL ? holder_info : info);
    return drop_check_delete(drop, "X", &stream, holder_info != NULL ? &holder : NULL, NULL) ==
           ST_OK;
}

static bool may_purge(const struct drop *drop, const char *info, const char *body)
{
    struct drop_stream stream = stream_of(info);
    return drop_check_purge(drop, "X", &stream, DROP_BY_PURGE, json_span_text(body), NULL) == ST_OK;
}

static bool may_update(const struct drop *drop, const char *info, const char *config)
{
    struct drop_stream stream = stream_of(info);
    return drop_check_update(drop, "X", &stream, json_span_text(config), NOW_NS, NULL) == ST_OK;
}

static void only_four_requests_remove_messages(void **state)
{
    char name[STREAM_NAME_BYTES] = "";
    (void)state;
    assert_int_equal(drop_request_of("$JS.API.STREAM.MSG.DELETE.X", name), DROP_BY_MSG_DELETE);
    assert_string_equal(name, "X");
    assert_int_equal(drop_request_of("$JS.API.STREAM.DELETE.X", name), DROP_BY_DELETE);
    assert_int_equal(drop_request_of("$JS.API.STREAM.PURGE.X", name), DROP_BY_PURGE);
    assert_int_equal(drop_request_of("$JS.API.STREAM.UPDATE.X", name), DROP_BY_UPDATE);
    assert_int_equal(drop_request_of("$JS.API.STREAM.CREATE.X", name), DROP_BY_NONE);
}

static void a_stream_that_accepts_writes_is_never_deleted(void **state)
{
    (void)state;
    assert_false(may_delete(&compared, INFO("X", WRITING, 9, 9), INFO("H", WRITING, 9, 9)));
    assert_false(may_delete(&accepted, INFO("X", WRITING, 0, 0), NULL));
    assert_true(may_delete(&none, INFO("X", FENCED, 0, 9), NULL));
    assert_false(may_delete(&none, INFO("X", FENCED, 9, 9), NULL));
}

static void a_mirror_is_deleted_only_behind_its_origin(void **state)
{
    (void)state;
    assert_true(may_delete(&copied, INFO("X", MIRROR_OF("H"), 9, 9), INFO("H", WRITING, 9, 9)));
    assert_false(may_delete(&copied, INFO("X", MIRROR_OF("H"), 9, 9), INFO("H", WRITING, 8, 8)));
    assert_false(may_delete(&copied, INFO("X", MIRROR_OF("H"), 9, 9), NULL));
    assert_false(may_delete(&copied, INFO("X", MIRROR_OF("G"), 9, 9), INFO("H", WRITING, 9, 9)));
}

static void a_fenced_stream_is_deleted_only_after_a_comparison(void **state)
{
    (void)state;
    assert_false(may_delete(&copied, INFO("X", FENCED, 9, 9), INFO("H", WRITING, 9, 9)));
    assert_true(may_delete(&compared, INFO("X", FENCED, 9, 9), INFO("H", WRITING, 9, 9)));
    assert_false(may_delete(&compared, INFO("X", FENCED, 9, 9), INFO("H", MIRROR_OF("X"), 9, 9)));
    assert_false(may_delete(&compared, INFO("X", FENCED, 9, 9), NULL));
}

static void a_held_tail_mirror_is_deleted_only_when_it_is_empty(void **state)
{
#define HELD "\"subjects\":[\"_HELD.FARSHORE_TAIL_H.5\"]"
    const char *holder = INFO("H", WRITING, 9, 9);
    (void)state;
    assert_false(may_delete(&copied, INFO("FARSHORE_TAIL_H", HELD, 9, 9), holder));
    assert_true(may_delete(&copied, INFO("FARSHORE_TAIL_H", HELD, 0, 9), holder));
    assert_true(may_delete(&copied, INFO("FARSHORE_TAIL_H", "\"sources\":[]", 9, 9), holder));
}

static void a_purge_cannot_reach_a_message_that_arrives_later(void **state)
{
    const char *info = INFO("X", WRITING, 9, 9);
    (void)state;
    assert_true(may_purge(&named, info, "{\"seq\":10,\"filter\":\"x.*\"}"));
    assert_true(may_purge(&named, info, "{\"filter\":\"x.chunk\"}"));
    assert_false(may_purge(&none, info, "{\"seq\":5}"));
    assert_false(may_purge(&named, info, "{\"seq\":11}"));
    assert_false(may_purge(&named, info, "{\"seq\":1,\"filter\":\"x.\\u003e\"}"));
    assert_false(may_purge(&named, info, "{}"));
}

static void a_limit_for_each_subject_is_compared_with_what_one_subject_can_hold(void **state)
{
    const char *info =
        "{\"config\":{\"name\":\"X\"},\"state\":{\"messages\":9,\"num_subjects\":8}}";
    (void)state;
    assert_true(may_update(&none, info, "{\"max_msgs_per_subject\":2}"));
    assert_false(may_update(&none, info, "{\"max_msgs_per_subject\":1}"));
}

static void an_update_removes_messages_only_by_accepted_limits(void **state)
{
    static const char *const cutting[] = {
        "{\"max_msgs\":8}", "{\"max_bytes\":999}", "{\"max_age\":99000000000}",
        "{\"max_msgs_per_subject\":1}", "{\"retention\":\"interest\"}"};
    const char *info = INFO("X", WRITING ",\"max_msgs\":-1", 9, 9);
    (void)state;
    for (size_t i = 0; i < sizeof(cutting) / sizeof(*cutting); i++) {
        assert_false(may_update(&none, info, cutting[i]));
        assert_true(may_update(&accepted, info, cutting[i]));
        assert_true(may_update(&none, INFO("X", WRITING, 0, 9), cutting[i]));
    }
    assert_true(may_update(&none, info, "{\"max_msgs\":9,\"max_age\":101000000000}"));
    assert_true(may_update(&none, INFO("X", WRITING ",\"max_msgs\":5", 9, 9), "{\"max_msgs\":5}"));
    assert_false(may_update(&accepted, info, "{\"first_seq\":2}"));
    assert_false(may_update(&accepted, INFO("X", WRITING, 0, 0), "{\"first_seq\":2}"));
    assert_true(may_update(&accepted, INFO("X", WRITING, 0, 1), "{\"first_seq\":2}"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_four_requests_remove_messages),
        cmocka_unit_test(a_stream_that_accepts_writes_is_never_deleted),
        cmocka_unit_test(a_mirror_is_deleted_only_behind_its_origin),
        cmocka_unit_test(a_fenced_stream_is_deleted_only_after_a_comparison),
        cmocka_unit_test(a_held_tail_mirror_is_deleted_only_when_it_is_empty),
        cmocka_unit_test(a_purge_cannot_reach_a_message_that_arrives_later),
        cmocka_unit_test(a_limit_for_each_subject_is_compared_with_what_one_subject_can_hold),
        cmocka_unit_test(an_update_removes_messages_only_by_accepted_limits),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
