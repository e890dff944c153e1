/*
 * test_decode_raft.c - the members of a stream's Raft group, as each kind of server reports them.
 */
#include "support/cmocka_all.h"

#include "farshore/base/text.h"
#include "feeds/decode/decode.h"

static const char *members(const char *leader, const char *replicas)
{
    static char out[DECODE_SUBJECTS_BYTES];
    struct jsz_stream stream = {.has_cluster = true, .replicas = json_span_text(replicas)};
    text_copy(stream.leader, sizeof(stream.leader), leader);
    return decode_raft_members(&stream, "n1", out);
}

static void a_leader_reports_the_state_of_each_follower(void **state)
{
    (void)state;
    assert_string_equal(members("n1", "[{\"name\":\"n2\",\"active\":1,\"lag\":99},"
                                      "{\"name\":\"n3\",\"active\":1,\"lag\":100},"
                                      "{\"name\":\"n4\",\"active\":3000000000},"
                                      "{\"name\":\"n5\",\"active\":0},"
                                      "{\"name\":\"Server name unknown\",\"offline\":true}]"),
                        "leader:n1 current:n2 100:n3 silent:n4 silent:n5 offline:?");
}

static void a_follower_reports_the_names_and_its_leader(void **state)
{
    const char *replicas = "[{\"name\":\"n1\"},{\"name\":\"n2\",\"active\":1,\"current\":true}]";
    (void)state;
    assert_string_equal(members("n2", replicas), "leader:n2 unknown:n1");
    assert_null(members("n2", "[{\"name\":\"n2\",\"active\":60000000000}]")); /* it is stuck */
    assert_string_equal(members("", replicas), "unknown:n1 unknown:n2");
}

static void one_replica_is_no_group(void **state)
{
    (void)state;
    assert_null(members("n1", NULL));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_leader_reports_the_state_of_each_follower),
        cmocka_unit_test(a_follower_reports_the_names_and_its_leader),
        cmocka_unit_test(one_replica_is_no_group),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
