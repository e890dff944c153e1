/*
 * test_stream_info.c - the typed view of a stream's config and info.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "farshore/base/duration.h"
#include "farshore/core/formats/stream_info.h"
#include "farshore/core/plan/plan_step.h"

static const char mirror_info[] =
    "{\"config\": {\"name\":\"A_DR\",\"retention\":\"limits\",\"max_msgs\":-1,\"max_bytes\":4096,"
    "\"max_age\":7,\"storage\":\"memory\",\"num_replicas\":3,\"mirror_direct\":true,"
    "\"placement\":{\"cluster\":\"west\",\"tags\":[\"ssd\"]},\"metadata\":{\"_nats.level\":\"4\"},"
    "\"mirror\":{\"name\":\"A\\u0026B\",\"opt_start_seq\":5,\"external\":{\"api\":\"x\"}}},"
    "\"created\":\"1970-01-01T00:00:02Z\",\"state\":{\"messages\":2,\"bytes\":90,\"first_seq\":5,"
    "\"first_ts\":\"1970-01-01T00:00:03Z\",\"last_seq\":18446744073709551615,\"consumer_count\":1},"
    "\"cluster\":{\"name\":\"west\",\"leader\":\"w1\",\"replicas\":[{\"name\":\"w2\",\"current\":"
    "true,\"active\":9},7,{\"name\":\"w3\",\"offline\":true,\"lag\":4}]},"
    "\"mirror\":{\"name\":\"A\",\"lag\":6,\"active\":8}}";

static struct stream_info info_of(const char *text)
{
    return stream_info_of(json_span_text(text));
}

static void a_mirror_s_info_is_read(void **state)
{
    (void)state;
    const struct stream_info info = info_of(mirror_info);
    const struct stream_config *config = &info.config;
    assert_true(info.has_config && info.has_state && info.is_led && info.is_clustered);
    assert_ptr_equal(config->raw.text, json_get(info.raw, "config").text);
    assert_int_equal(config->raw.length, json_get(info.raw, "config").length);
    assert_true(config->is_mirror && config->mirror.is_external && !config->is_open);
    assert_true(stream_config_mirrors(config, "A&B") && !stream_config_mirrors(config, "A"));
    assert_true(stream_config_is_placed_in(config, "west") && stream_info_is_in(&info, "west"));
    assert_true(config->is_in_memory && config->mirror_direct && !config->allow_direct);
    assert_true(config->max_msgs == 0 && config->max_bytes == 4096 && config->max_age_ns == 7);
    assert_true(config->num_replicas == 3 && config->mirror.opt_start_seq == 5);
    assert_int_equal(stream_config_api_level(config), 4);
    assert_true(info.state.first_seq == 5 && info.state.last_seq == UINT64_MAX);
    assert_true(info.created_ns == 2 * NS_PER_S && info.first_ns == 3 * NS_PER_S);
    assert_true(info.has_created && info.has_first_ts && !info.has_last_ts && !info.has_ts);
    assert_true(info.consumer_count == 1 && info.mirror.lag == 6 && info.mirror.active_ns == 8);
}

static void no_peer_inherits_from_the_one_before(void **state)
{
    (void)state;
    struct stream_peers peer = stream_peers_of(info_of(mirror_info).cluster.replicas);
    assert_true(stream_peers_next(&peer) && peer.is_current && peer.active_ns == 9);
    assert_true(stream_peers_next(&peer) && json_is_text(peer.name, "", "w3"));
    assert_true(!peer.is_current && peer.is_offline && peer.lag == 4 && peer.active_ns == 0);
    assert_false(stream_peers_next(&peer));
}

static void an_unstated_or_unknown_retention_is_not_limits(void **state)
{
    (void)state;
    assert_int_equal(stream_config_of_text(NULL).retention, RETENTION_UNSTATED);
    assert_int_equal(stream_config_of_text("{\"retention\":\"new\"}").retention, RETENTION_OTHER);
    assert_int_equal(stream_config_of_text("{\"retention\":[1]}").retention, RETENTION_OTHER);
    assert_false(stream_config_of_text("{\"retention\":\"limits\"}").removes_acked);
    assert_true(stream_config_of_text("{\"retention\":\"interest\"}").removes_acked);
    assert_false(stream_config_of_text("{\"retention\":\"interest\"}").is_queue);
    assert_true(stream_config_of_text("{\"retention\":\"workqueue\"}").is_queue);
}

static void only_an_application_s_subjects_make_a_stream_open(void **state)
{
    (void)state;
    const struct stream_config fenced = stream_config_of_text("{\"subjects\":[\"_FENCED.A.>\"]}");
    const struct stream_config restored =
        stream_config_of_text("{\"subjects\":[\"" PLAN_RESTORED "A.>\"]}");
    assert_true(stream_config_of_text("{\"subjects\":[\"a.>\"]}").is_open);
    assert_false(stream_config_of_text("{\"sources\":[{\"name\":\"A\"}]}").is_open);
    assert_true(fenced.is_fenced && !fenced.is_open);
    assert_true(restored.is_half_restored && !restored.is_open);
}

static void discard_new_rejects_only_with_a_limit(void **state)
{
    (void)state;
    assert_false(stream_config_of_text("{\"discard\":\"new\",\"max_msgs\":-1}").rejects_when_full);
    assert_false(stream_config_of_text("{\"discard\":\"old\",\"max_msgs\":1}").rejects_when_full);
    assert_true(stream_config_of_text("{\"discard\":\"new\",\"max_msgs\":1}").rejects_when_full);
}

static void a_single_server_needs_no_leader(void **state)
{
    (void)state;
    assert_true(info_of("{\"config\":{}}").is_led);
    assert_false(info_of("{\"cluster\":{\"name\":\"east\"}}").is_led);
    assert_false(info_of("{\"cluster\":{\"leader\":\"\"}}").is_led);
}

static void what_is_missing_or_cut_off_is_not_reported(void **state)
{
    (void)state;
    const struct stream_info cut = info_of("{\"config\":{\"sealed\":true,\"max_");
    const struct stream_info partial = info_of("{\"state\":{\"last_seq\":3}}");
    assert_true(!cut.has_config && !cut.config.sealed && cut.mirror.active_ns == -1);
    assert_true(partial.has_last_seq && !partial.has_messages && !partial.has_state);
    assert_false(info_of("{\"error\":{\"err_code\":10059}}").has_config);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_mirror_s_info_is_read),
        cmocka_unit_test(no_peer_inherits_from_the_one_before),
        cmocka_unit_test(an_unstated_or_unknown_retention_is_not_limits),
        cmocka_unit_test(only_an_application_s_subjects_make_a_stream_open),
        cmocka_unit_test(discard_new_rejects_only_with_a_limit),
        cmocka_unit_test(a_single_server_needs_no_leader),
        cmocka_unit_test(what_is_missing_or_cut_off_is_not_reported),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
