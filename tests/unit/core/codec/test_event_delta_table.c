/*
 * test_event_delta_table.c - what the tables say of keys, tellers and moving numbers is format 1 of
 * recordings, and what rounding makes of them.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "farshore/base/strbuf.h"
#include "farshore/core/events/event_table.h"

/*
 * Format 1 for ever: what is a key, a teller, shared, or moves, and in which order. A line that
 * changes here makes older recordings read as what they do not say: that needs a new format, and
 * both tables. New fields that are plain values may be added, and new types that are apart.
 */
static const char *const types_1[] = {
    "start",       "settings",       "region",    "tick",     "conn",         "ask",
    "window",      "pace",           "server",    "stats",    "bye",          "gateway",
    "gateways",    "gateway_config", "meta_peer", "meta",     "stream",       "mirror",
    "replica",     "stream_config",  "streams",   "advisory", "probe_config", "probe",
    "write",       "verdict",        "past",      "drop",     "note",         "key",
    "resize",      "fault",          "recorder",  "mark",     "screen",       "shown",
    "past_server", "past_stream",    "consumer",  "observer"};

static const char format_1[] =
    "region key region\nconn key region\nask key region\nask key kind\nwindow key region\n"
    "window key kind\npace key region\npace key kind\nserver key server\nserver key kind\n"
    "stats key server\nstats key is_push\nbye key server\ngateway key server\n"
    "gateway key remote\ngateway key direction\ngateway key peer_id\ngateways key server\n"
    "gateway_config key server\ngateway_config key remote\nmeta_peer key server\n"
    "meta_peer key peer\nmeta key server\nstream teller server\nstream key account\n"
    "stream key stream\nstream shared leader\nstream shared msgs\nstream shared bytes\n"
    "stream shared first_seq\nstream shared last_seq\nstream shared last_ts_ns\n"
    "stream shared deleted\nstream shared consumers\nstream shared created_ns\n"
    "mirror key server\nmirror key account\nmirror key stream\nreplica key server\n"
    "replica key peer\nstream_config teller server\nstream_config key account\n"
    "stream_config key stream\nstream_config shared subjects\nstream_config shared origin\n"
    "stream_config shared external\nstream_config shared retention\n"
    "stream_config shared storage\nstream_config shared replicas\n"
    "stream_config shared sources\nstream_config shared raw\nstreams key server\n"
    "streams key has_config\nadvisory key kind\nadvisory key account\nadvisory key stream\n"
    "probe_config key name\nprobe_config key region\nprobe key name\nprobe key region\n"
    "write key via\nwrite key subject\nverdict key region\npast key region\ndrop key where\n"
    "note key severity\nnote key source\npast_server key server\npast_stream key account\n"
    "past_stream key stream\nconsumer teller server\nconsumer key account\n"
    "consumer key stream\nconsumer key consumer\nconsumer shared created_ns\n"
    "consumer shared ack_seq\nconsumer shared delivered_seq\nconsumer shared unacked\n"
    "consumer shared pending\nconsumer shared raw\n";

static const char moves_1[] =
    "tick late_ns/1000000\nwindow rtt_ns/100000\nserver rtt_ns/100000\nstats cpu_milli_pct/1\n"
    "stats mem_bytes/1\nstats in_msgs/1\nstats out_msgs/1\nstats in_bytes/1\n"
    "stats out_bytes/1\ngateway msgs/1\ngateway bytes/1\ngateway uptime_ns/1000000000 clock\n"
    "meta_peer active_ns/1000000\nmeta_peer lag/1\nstream msgs/1\nstream bytes/1\n"
    "stream last_seq/1\nstream last_ts_ns/1000000\nmirror lag/1\nmirror active_ns/1000000\n"
    "probe rtt_ns/100000\nwrite rtt_ns/100000\nconsumer ack_seq/1\nconsumer delivered_seq/1\n"
    "consumer unacked/1\nconsumer pending/1\n";

static const struct event_info *info_of(const char *name)
{
    unsigned type = 0;
    while (strcmp(event_info((enum event_type)type)->name, name) != 0) {
        type++;
        assert_true(type < EVENT_TYPES);
    }
    return event_info((enum event_type)type);
}

static void tables_are_those_of_format_1(void **state)
{
    (void)state;
    static const char *const parts[] = {"", "key", "teller", "shared"};
    struct strbuf found;
    struct strbuf moves;
    strbuf_init(&found, alloc_heap());
    strbuf_init(&moves, alloc_heap());
    size_t numbered = 0;
    for (unsigned t = 0; t < EVENT_TYPES; t++) {
        numbered += event_info((enum event_type)t)->is_apart ? 0 : 1;
    }
    assert_int_equal(numbered, sizeof(types_1) / sizeof(types_1[0]));
    for (size_t t = 0; t < numbered; t++) {
        const struct event_info *info = info_of(types_1[t]);
        assert_false(info->is_apart);
        for (size_t i = 0; i < info->field_count; i++) {
            const struct event_field *field = &info->fields[i];
            if (field->part != FIELD_VALUE) {
                strbuf_printf(&found, "%s %s %s\n", info->name, parts[field->part], field->name);
            }
            if (field->step != 0) {
                strbuf_printf(&moves, "%s %s/%lld%s\n", info->name, field->name,
                              (long long)field->step, field->is_clock ? " clock" : "");
            }
        }
    }
    assert_string_equal(found.text, format_1);
    assert_string_equal(moves.text, moves_1);
    strbuf_destroy(&found);
    strbuf_destroy(&moves);
}

static void only_numbers_move_and_no_field_is_named_as_a_lines_own(void **state)
{
    (void)state;
    static const char *const own[] = {"of", "by", "after_ms"};
    for (unsigned t = 0; t < EVENT_TYPES; t++) {
        const struct event_info *info = event_info((enum event_type)t);
        assert_true(info->field_count <= 64);
        for (size_t i = 0; i < info->field_count; i++) {
            const struct event_field *field = &info->fields[i];
            bool is_number = field->kind == FIELD_I64 || field->kind == FIELD_U64;
            assert_true(field->step >= 0 && (field->step == 0 || is_number));
            assert_true(!field->is_clock || (field->step > 0 && field->part == FIELD_VALUE));
            for (size_t k = 0; k < 3; k++) {
                assert_string_not_equal(field->name, own[k]);
            }
        }
    }
}

static void numbers_are_rounded_to_their_steps(void **state)
{
    (void)state;
    static const struct {
        int64_t from, to;
    } cases[] = {{0, 0},
                 {-1, -1},
                 {1, 100000},
                 {149999, 100000},
                 {150000, 200000},
                 {200000, 200000},
                 {INT64_MAX, INT64_MAX / 100000 * 100000}};
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct event event = {.type = EVT_SERVER};
        event.u.server.rtt_ns = cases[i].from;
        event_round(&event);
        assert_int_equal(event.u.server.rtt_ns, cases[i].to);
    }
    struct event event = {.type = EVT_STREAM};
    event.u.stream.last_seq = 12345;
    event.u.stream.last_ts_ns = 1999999;
    event_round(&event);
    assert_true(event.u.stream.last_ts_ns == 1000000 && event.u.stream.last_seq == 12345);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(tables_are_those_of_format_1),
        cmocka_unit_test(only_numbers_move_and_no_field_is_named_as_a_lines_own),
        cmocka_unit_test(numbers_are_rounded_to_their_steps),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
