/*
 * test_survey.c - replies of real servers to a survey's questions, and broken ones.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "feeds/inventory/survey_decode.h"
#include "feeds/inventory/survey_settings.h"

#define SERVER(cluster)                                                                            \
    "{\"server\":{\"name\":\"rg2-n1\",\"cluster\":\"" cluster "\",\"jetstream\":true,"             \
    "\"time\":\"2026-11-24T03:18:20.5Z\"},"

static struct ready_facts facts;

static bool decode(const char *text)
{
    return survey_decode_jsz(text, strlen(text), "rg2", &facts);
}

static const char mirror[] = SERVER(
    "rg2") "\"data\":{\"config\":{\"max_storage\":68719476736},\"storage\":1646604,"
           "\"reserved_storage\":7,\"account_details\":[{\"name\":\"APP\",\"id\":\"APP\","
           "\"storage\":1,\"reserved_storage\":18446744073709551615,\"stream_detail\":["
           "{\"name\":\"ORDERS_MIRROR\",\"cluster\":{\"leader\":\"rg2-n1\",\"replicas\":["
           "{\"name\":\"rg2-n2\"},{\"name\":\"rg2-n3\"}]},\"config\":{\"subjects\":[\"a.>\","
           "\"b\"],\"retention\":\"limits\",\"storage\":\"file\",\"num_replicas\":3,"
           "\"mirror\":{\"name\":\"ORDERS\",\"filter_subject\":\"a.b\",\"external\":{\"api\":\"$JS."
           "d.API\"}},"
           "\"metadata\":{\"io.nats.monitor.lag-critical\":\"200\","
           "\"io.nats.monitor.seen-critical\":\"5m\",\"other\":{\"x\":[1]},"
           "\"io.nats.monitor.peer-expect\":\"3\"}},\"state\":{\"messages\":"
           "9007199254740993,\"bytes\":5,\"first_seq\":2,\"last_seq\":9007199254740994,"
           "\"consumer_count\":2},\"consumer_detail\":[{\"name\":\"a\",\"config\":"
           "{\"durable_name\":\"a\"}},{\"name\":\"b\",\"config\":{}},{\"name\":\"c\"}]}]}]}}";

static void a_stream_is_taken_whole(void **state)
{
    (void)state;
    ready_facts_begin(&facts, alloc_heap());
    assert_true(decode(mirror));
    assert_int_equal(facts.stream_count, 1);
    const struct ready_stream *row = &facts.streams[0];
    assert_string_equal(row->account, "APP");
    assert_string_equal(row->name, "ORDERS_MIRROR");
    assert_string_equal(row->region, "rg2");
    assert_string_equal(row->leader, "rg2-n1");
    assert_string_equal(row->subjects, "a.> b");
    assert_string_equal(row->origin, "ORDERS");
    assert_string_equal(row->external, "$JS.d.API");
    assert_true(row->is_filtered);
    assert_string_equal(row->retention, "limits");
    assert_string_equal(row->storage, "file");
    assert_true(row->is_leader && row->has_config && !row->has_bad_monitor);
    assert_int_equal(row->msgs, INT64_C(9007199254740993));
    assert_int_equal(row->last_seq, UINT64_C(9007199254740994));
    assert_int_equal(row->peers, 3);
    assert_int_equal(row->consumers, 2);
    assert_int_equal(row->consumers_known, 2);
    assert_int_equal(row->consumers_durable, 1);
    assert_int_equal(row->lag_critical, 200);
    assert_int_equal(row->seen_critical_ns, INT64_C(300000000000));
    assert_int_equal(row->peer_expect, 3);
    assert_int_equal(facts.server_count, 1);
    assert_int_equal(facts.servers[0].space[0].used_bytes, 1646604);
    assert_int_equal(facts.servers[0].space[0].reserved_bytes, 7);
    assert_int_equal(facts.servers[0].space[0].limit_bytes, INT64_C(68719476736));
    ready_facts_end(&facts);
}

/* 600 subjects of 20 bytes and one of 900: the last one decides whether the mirror's are free. */
static void subjects_are_kept_whole_however_many_and_long(void **state)
{
    (void)state;
    static char text[32768] =
        SERVER("rg2") "\"data\":{\"account_details\":[{\"name\":\"APP\",\"stream_detail\":["
                      "{\"name\":\"S\",\"config\":{\"sources\":[{\"name\":\"A\"},"
                      "{\"name\":\"B\"}],\"subjects\":[";
    size_t length = strlen(text);
    for (int i = 0; i < 600; i++) {
        length +=
            (size_t)snprintf(text + length, sizeof(text) - length, "\"subject.of.many.%04d\",", i);
    }
    length +=
        (size_t)snprintf(text + length, sizeof(text) - length, "\"%0900d\",\"\",\"last.>\"", 1);
    (void)snprintf(text + length, sizeof(text) - length, "]}}]}]}}");
    ready_facts_begin(&facts, alloc_heap());
    assert_true(decode(text));
    assert_int_equal(facts.stream_count, 1);
    const char *subjects = facts.streams[0].subjects;
    assert_int_equal(strlen(subjects), 600 * 21 + 900 + 7);
    assert_memory_equal(subjects, "subject.of.many.0000 subject.of.many.0001 ", 42);
    assert_string_equal(strrchr(subjects, ' '), " last.>");
    assert_string_equal(facts.streams[0].sources, "A B");
    ready_facts_end(&facts);
}

static void a_reply_of_another_cluster_or_a_torn_one_does_not_count(void **state)
{
    (void)state;
    ready_facts_begin(&facts, alloc_heap());
    assert_false(decode(SERVER("rg22") "\"data\":{\"account_details\":[]}}"));
    assert_false(decode(SERVER("rg2") "\"error\":{\"code\":500}}"));
    assert_false(decode(SERVER("rg2") "\"data\":{\"disabled\":true}}")); /* it lists nothing */
    assert_int_equal(facts.server_count, 0);
    assert_false(decode(""));
    assert_false(decode("[]"));
    for (size_t length = 0; length < sizeof(mirror) - 1; length++) {
        assert_false(survey_decode_jsz(mirror, length, "rg2", &facts));
    }
    ready_facts_end(&facts);
}

static void thresholds_that_are_none_are_said(void **state)
{
    (void)state;
    static const char head[] = SERVER("rg2") "\"data\":{\"account_details\":[{\"name\":\"APP\","
                                             "\"stream_detail\":[{\"name\":\"S\",\"config\":"
                                             "{\"metadata\":{";
    static const char tail[] = "}}}]}]}}";
    static const struct {
        const char *members;
        bool is_bad;
        int64_t lag;
    } rows[] = {
        {"\"io.nats.monitor.lag-critical\":\"many\"", true, -1},
        {"\"io.nats.monitor.lag-critical\":\"-5\"", true, -1},
        {"\"io.nats.monitor.seen-critical\":\"5\"", true, -1},
        {"\"io.nats.monitor.lag-critical\":\"5\",\"io.nats.monitor.enabled\":\"true\"", false, 5},
        {"\"io.nats.monitor.lag-critical\":\"x\",\"io.nats.monitor.enabled\":\"false\"", false, -1},
        {"\"io.nats.monitor.enabled\":\"0\",\"io.nats.monitor.lag-critical\":\"5\"", false, -1},
    };
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        char text[1024] = "";
        strcat(strcat(strcpy(text, head), rows[i].members), tail);
        ready_facts_begin(&facts, alloc_heap());
        assert_true(decode(text));
        assert_int_equal(facts.streams[0].has_bad_monitor, rows[i].is_bad);
        assert_int_equal(facts.streams[0].lag_critical, rows[i].lag);
        assert_true(facts.streams[0].is_leader); /* a server on its own */
        assert_string_equal(facts.streams[0].leader, "rg2-n1");
        ready_facts_end(&facts);
    }
}

static void a_ping_tells_time_and_assets(void **state)
{
    (void)state;
    struct survey_server server;
    const char *text = SERVER("rg2") "\"statsz\":{\"jetstream\":{\"stats\":{\"ha_assets\":6}}}}";
    assert_true(survey_decode_ping(text, strlen(text), &server));
    assert_string_equal(server.name, "rg2-n1");
    assert_int_equal(server.time_ns, INT64_C(1795490300500000000));
    assert_int_equal(server.assets, 6);
    assert_true(server.has_jetstream);
    assert_false(survey_decode_ping("{}", 2, &server));
    assert_false(survey_decode_ping("", 0, &server));
}

static void an_answer_with_an_error_is_none(void **state)
{
    (void)state;
    struct survey_answer answer;
    const char *refused = "{\"type\":\"x\",\"error\":{\"code\":503,\"err_code\":10008,"
                          "\"description\":\"JetStream system temporarily unavailable\"}}";
    survey_decode_api(refused, strlen(refused), &answer);
    assert_false(answer.is_answer);
    assert_int_equal(answer.code, 10008);
    assert_string_equal(answer.error, "JetStream system temporarily unavailable");
    const char *told = "{\"storage\":17,\"consumers\":3,\"limits\":{\"max_storage\":-1,"
                       "\"max_consumers\":5}}";
    survey_decode_api(told, strlen(told), &answer);
    assert_true(answer.is_answer);
    assert_int_equal(answer.storage, 17);
    assert_int_equal(answer.storage_limit, -1);
    survey_decode_api("", 0, &answer); /* no responders */
    assert_false(answer.is_answer);
    survey_decode_user("", 0, &answer);
    assert_false(answer.is_answer);
}

static void an_anonymous_user_is_an_answer(void **state)
{
    (void)state;
    struct survey_answer answer;
    const char *text = "{\"data\":{\"user\":\"\",\"account\":\"$G\"}}";
    survey_decode_user(text, strlen(text), &answer);
    assert_true(answer.is_answer);
    assert_string_equal(answer.user, "");
}

static void the_fullest_tier_counts_and_its_limit_is_for_one_replica(void **state)
{
    (void)state;
    struct survey_answer answer;
    const char *text = "{\"storage\":2900,\"limits\":{\"max_storage\":0},\"tiers\":{"
                       "\"R1\":{\"storage\":500,\"limits\":{\"max_storage\":1000}},"
                       "\"R3\":{\"storage\":2400,\"limits\":{\"max_storage\":1000}},"
                       "\"R5\":{\"storage\":0,\"limits\":{\"max_storage\":-1}},\"R2\":7}}";
    survey_decode_api(text, strlen(text), &answer);
    assert_true(answer.is_answer);
    assert_int_equal(answer.storage, 2400);
    assert_int_equal(answer.storage_limit, 3000);
}

static void accounts_of_the_same_name_are_kept_apart_by_key(void **state)
{
    (void)state;
    const char *text =
        SERVER("rg2") "\"data\":{\"account_details\":["
                      "{\"name\":\"SHOP\",\"id\":\"AONE\",\"stream_detail\":[{\"name\":\"S\"}]},"
                      "{\"stream_detail\":[{\"name\":\"S\"}],\"id\":\"ATWO\",\"name\":\"SHOP\"},"
                      "{\"name\":\"EMPTY\",\"id\":\"ATHREE\"}]}}";
    ready_facts_begin(&facts, alloc_heap());
    assert_true(survey_decode_jsz(text, strlen(text), "rg2", &facts));
    ready_facts_settle(&facts);
    assert_int_equal(facts.stream_count, 2);
    assert_non_null(ready_find_stream(&facts, "AONE", "S"));
    assert_non_null(ready_find_stream(&facts, "ATWO", "S"));
    assert_string_equal(ready_find_account_name(&facts, "ATWO"), "SHOP");
    assert_string_equal(ready_find_account_name(&facts, "ATHREE"), "EMPTY");
    ready_facts_end(&facts);
}

static void a_mirror_endangers_an_interest_stream_on_an_unclustered_server(void **state)
{
    static const struct {
        const char *version, *meta, *cluster;
        bool is_scanned, loses_messages; /* scanned: without the system account */
    } cases[] = {
        {"2.12.15", "", "", false, false},
        {"2.14.10", "", "", false, true},
        {"2.15.3", "", "rg2", false, true},
        {"2.15.3", "\"meta_cluster\":{\"cluster_size\":3},", "rg2", false, false},
        {"2.15.3", "", "", true, true},
        {"2.15.3", "", "n1", true, true},
        {"2.15.3", "", "rg2", true, false},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
        char text[512];
        (void)snprintf(text, sizeof(text),
                       "{\"server\":{\"name\":\"n1\",\"cluster\":\"rg2\",\"ver\":\"%s\"},"
                       "\"data\":{%s\"account_details\":[{\"id\":\"APP\",\"stream_detail\":["
                       "{\"name\":\"A\",\"cluster\":{\"name\":\"%s\",\"leader\":\"n1\"},"
                       "\"config\":{\"retention\":\"interest\"}}]}]}}",
                       cases[i].version, cases[i].meta, cases[i].cluster);
        ready_facts_begin(&facts, alloc_heap());
        assert_true(cases[i].is_scanned ? survey_decode_jsz_of(text, strlen(text), "rg2", &facts)
                                        : decode(text));
        assert_int_equal(facts.streams[0].hazard.loses_messages, cases[i].loses_messages);
        ready_facts_end(&facts);
    }
}

static void limits_consumers_and_tail_mirrors_are_read(void **state)
{
    static const char text[] = SERVER(
        "rg2") "\"data\":{\"config\":{\"max_memory\":90},\"memory\":5,\"reserved_memory\":7,"
               "\"account_details\":[{\"id\":\"APP\",\"stream_detail\":["
               "{\"name\":\"A\",\"config\":{\"max_msgs\":-1,\"max_age\":9,\"discard\":\"new\","
               "\"retention\":\"interest\"},"
               "\"consumer_detail\":[{\"name\":\"e\",\"config\":{}},"
               "{\"name\":\"JS_SRC_x\",\"config\":{\"durable_name\":\"JS_SRC_x\",\"ack_policy\":"
               "\"flow_control\"}},"
               "{\"name\":\"w\",\"ack_floor\":{\"stream_seq\":4},\"config\":{\"durable_name\":"
               "\"w\",\"deliver_policy\":\"new\",\"deliver_subject\":\"d\"}}]},"
               "{\"name\":\"FARSHORE_TAIL_A\",\"config\":{\"sources\":[{\"name\":\"A\",\"opt_start_"
               "seq\":8}]},"
               "\"sources\":[{\"name\":\"A\",\"active\":3,\"error\":{\"description\":\"gone\"}}]},"
               "{\"name\":\"FARSHORE_TAIL_B\",\"config\":{\"subjects\":[\"_HELD.FARSHORE_TAIL_B."
               "6\"]}}]}]}}";
    uint32_t count = 0;
    (void)state;
    ready_facts_begin(&facts, alloc_heap());
    facts.keeps_names = true;
    assert_true(decode(text) && decode(text)); /* two replicas */
    ready_facts_settle(&facts);
    const struct ready_stream *rows = facts.streams;
    assert_true(rows[0].limits.msgs == 0 && rows[0].limits.age_ns == 9 &&
                rows[0].limits.discards_new);
    assert_non_null(strstr(rows[0].tail_obstacle, "interest stream"));
    const struct ready_consumer *consumer = ready_find_consumers(&facts, &rows[0], &count);
    assert_true(count == 1 && consumer->is_push && consumer->ack_seq == 4);
    assert_string_equal(consumer->deliver_policy, "new");
    assert_true(!rows[1].tail.is_held && rows[1].tail.after_seq == 7 &&
                rows[1].tail.active_ns == 3);
    assert_string_equal(rows[1].tail.error, "gone");
    assert_true(rows[2].tail.is_held && rows[2].tail.after_seq == 6 &&
                rows[2].tail.active_ns == -1);
    assert_true(facts.servers[0].space[1].limit_bytes == 90 &&
                facts.servers[0].space[1].reserved_bytes == 7);
    ready_facts_end(&facts);
}

#define OF_DOMAIN(domain, stream)                                                                  \
    "{\"server\":{\"name\":\"nats-0\",\"domain\":\"" domain "\"},\"data\":{\"account_details\":["  \
    "{\"id\":\"APP\",\"stream_detail\":[{\"name\":\"S\"," stream "}]}]}}"

static void across_domains_a_name_exists_once_in_each_region(void **state)
{
    static const char origin_reply[] =
        OF_DOMAIN("e", "\"config\":{\"subjects\":[\"s\"]},\"consumer_detail\":[{\"name\":\"w\","
                       "\"config\":{\"durable_name\":\"w\"}}]");
    static const char mirror_reply[] = OF_DOMAIN(
        "w", "\"config\":{\"mirror\":{\"name\":\"S\",\"external\":{\"api\":\"$JS.e.API\"}}}");
    uint32_t count = 0;
    (void)state;
    ready_facts_begin(&facts, alloc_heap());
    *ready_add_region(&facts) = (struct ready_region){.name = "rg1", .domain = "e"};
    *ready_add_region(&facts) = (struct ready_region){.name = "rg2", .domain = "w"};
    assert_false(decode(origin_reply)); /* it came through a link of the system account */
    assert_true(decode(mirror_reply));
    assert_true(survey_decode_jsz(origin_reply, strlen(origin_reply), NULL, &facts));
    ready_facts_settle(&facts);
    const struct ready_stream *origin = ready_find_stream_in(&facts, "rg1", "APP", "S");
    const struct ready_stream *copy = ready_find_stream_in(&facts, "rg2", "APP", "S");
    assert_true(facts.server_count == 2 && origin != NULL && copy != NULL && origin != copy);
    assert_ptr_equal(ready_find_origin(&facts, copy), origin);
    assert_ptr_equal(&facts.streams[origin->first_copy - 1], copy);
    assert_null(ready_find_stream(&facts, "APP", "S"));
    assert_null(ready_region_of_api(&facts, "$JS.east.API"));
    assert_non_null(ready_find_consumers(&facts, origin, &count));
    assert_null(ready_find_consumers(&facts, copy, &count));
    assert_non_null(ready_find_replicas(&facts, copy, &count));
    assert_int_equal(count, 1);
    ready_facts_end(&facts);
}

static uint32_t count_values(const char *reply)
{
    struct survey_settings found = {.facts = &facts};
    ready_facts_begin(&facts, alloc_heap());
    assert_true(survey_decode_settings(&found, TOPIC_ACCOUNTZ, "rg2", json_span_text(reply)));
    uint32_t count = facts.settings.value_count;
    ready_facts_end(&facts);
    return count;
}

#define EXPIRED_ACCOUNT(more)                                                                      \
    SERVER("rg2")                                                                                  \
    "\"data\":{\"account_detail\":{\"account_name\":\"A\",\"expired\":true," more "}}}"

static void an_account_that_a_server_has_not_loaded_is_not_compared(void **state)
{
    (void)state;
    assert_int_equal(count_values(EXPIRED_ACCOUNT("\"complete\":false")), 0);
    assert_int_equal(count_values(EXPIRED_ACCOUNT("\"complete\":false,\"jwt\":\"e.y.j\"")), 1);
}

static void an_expired_account_is_found_by_its_streams(void **state)
{
    const struct json_span reply =
        json_span_text(EXPIRED_ACCOUNT("\"jwt\":\"e.y.j\",\"decoded_jwt\":{\"exp\":5}"));
    struct ready_stream stream = {.account = "A"};
    struct survey_settings found = {.facts = &facts};
    (void)state;
    ready_facts_begin(&facts, alloc_heap());
    assert_true(survey_decode_settings(&found, TOPIC_ACCOUNTZ, "rg2", reply));
    assert_int_equal(facts.expiry_count, 0);
    facts.streams = &stream;
    facts.stream_count = 1;
    assert_true(survey_decode_settings(&found, TOPIC_ACCOUNTZ, "rg2", reply));
    assert_int_equal(facts.expiry_count, 1);
    facts.streams = NULL;
    facts.stream_count = 0;
    ready_facts_end(&facts);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_mirror_endangers_an_interest_stream_on_an_unclustered_server),
        cmocka_unit_test(limits_consumers_and_tail_mirrors_are_read),
        cmocka_unit_test(a_stream_is_taken_whole),
        cmocka_unit_test(an_account_that_a_server_has_not_loaded_is_not_compared),
        cmocka_unit_test(an_expired_account_is_found_by_its_streams),
        cmocka_unit_test(across_domains_a_name_exists_once_in_each_region),
        cmocka_unit_test(subjects_are_kept_whole_however_many_and_long),
        cmocka_unit_test(a_reply_of_another_cluster_or_a_torn_one_does_not_count),
        cmocka_unit_test(thresholds_that_are_none_are_said),
        cmocka_unit_test(a_ping_tells_time_and_assets),
        cmocka_unit_test(an_answer_with_an_error_is_none),
        cmocka_unit_test(an_anonymous_user_is_an_answer),
        cmocka_unit_test(the_fullest_tier_counts_and_its_limit_is_for_one_replica),
        cmocka_unit_test(accounts_of_the_same_name_are_kept_apart_by_key),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
