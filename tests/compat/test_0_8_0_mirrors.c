/*
 * test_0_8_0_mirrors.c - today's decoders read the marks of 0.8.0's mirrors, its queues' consumers, and its
 * observer's holes and removals.
 */
#include "support/cmocka_all.h"

#include <stdio.h>

#include "actions/upkeep/removal_log.h"
#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/auto_mark.h"
#include "farshore/core/formats/queue_mirror.h"
#include "farshore/core/formats/quiet_mirror.h"
#include "farshore/core/formats/saved_holes.h"
#include "farshore/core/formats/tail_mirror.h"
#include "farshore/core/model/lifecycle.h"
#include "farshore/core/model/strategy.h"

static const char *const origins[] = {"ORDERS", "KV_PREFS", "JOBS", "EMAILS"};

/* It is valid until the next call. */
static struct json_span read_fixture(const char *name)
{
    static char text[64 << 10];
    char path[1024];
    (void)snprintf(path, sizeof(path), FS_FIXTURES "/13d7c1e3/%s", name);
    FILE *file = fopen(path, "re");
    assert_non_null(file);
    size_t length = fread(text, 1, sizeof(text), file);
    assert_int_equal(fclose(file), 0);
    return json_span(text, length);
}

static struct json_span config_of(struct json_span configs, const char *prefix, const char *origin,
                                  const char *suffix)
{
    char name[64];
    (void)snprintf(name, sizeof(name), "%s%s%s", prefix, origin, suffix);
    assert_true(json_has(configs, name));
    return json_get(configs, name);
}

static struct json_span entry_of(struct json_span value, const char *array, const char *mirror)
{
    char name[64];
    for (struct json_list list = json_list(value, array); json_list_object(&list);) {
        if (json_get_text(list.item, "mirror", name, sizeof(name)) && text_equal(name, mirror)) {
            return list.item;
        }
    }
    fail_msg("%s lacks %s", array, mirror);
    return value;
}

static void each_mirror_is_marked_and_protects_its_origin(void **state)
{
    (void)state;
    struct json_span configs = read_fixture("mirrors.json");
    for (size_t i = 0; i < ARRAY_COUNT(origins); i++) {
        struct json_span mirror = config_of(configs, "", origins[i], "_MIRROR");
        const struct stream_config decoded = stream_config_of(mirror);
        const struct life_evidence evidence = {
            stream_role_of(&strategy_names_kept, config_of(configs, "", origins[i], "")),
            stream_role_of(&strategy_names_kept, mirror), 0};
        assert_true(stream_config_mirrors(&decoded, origins[i]));
        assert_int_equal(life_state_of(&evidence), LIFE_PROTECTED);
        assert_true(auto_mark_is_set(mirror));
        assert_int_equal(quiet_mirror_is_or_was(mirror), text_equal(origins[i], "KV_PREFS"));
    }
}

static void each_tail_mirror_is_marked_and_follows_its_origin(void **state)
{
    (void)state;
    struct json_span configs = read_fixture("mirrors.json");
    for (size_t i = 0; i < ARRAY_COUNT(origins); i++) {
        struct json_span tail = config_of(configs, "FARSHORE_TAIL_", origins[i], "");
        assert_true(stream_config_of(tail).has_sources && !tail_mirror_is_held(tail, NULL));
        assert_true(auto_mark_is_set(tail));
    }
}

static void the_marks_outlast_a_failover(void **state)
{
    (void)state;
    struct json_span configs = read_fixture("failed-over.json");
    for (size_t i = 0; i < ARRAY_COUNT(origins); i++) {
        struct json_span mirror = config_of(configs, "", origins[i], "_MIRROR");
        assert_false(auto_mark_was_set(config_of(configs, "", origins[i], "")));
        assert_true(auto_mark_was_set(mirror));
        assert_int_equal(quiet_mirror_is_or_was(mirror), text_equal(origins[i], "KV_PREFS"));
    }
}

static void the_queue_has_a_hold_and_a_window_for_each_copy(void **state)
{
    (void)state;
    char queue[STREAM_NAME_BYTES], window[STREAM_NAME_BYTES], name[STREAM_NAME_BYTES];
    size_t own = 0, named = 0;
    for (struct json_list rows = json_list(read_fixture("queue-consumers.json"), "");
         json_list_object(&rows);) {
        own += json_get_text(rows.item, "name", name, sizeof(name)) && queue_is_own_consumer(name)
                   ? 1
                   : 0;
    }
    assert_int_equal(own, 3);
    struct json_span configs = read_fixture("mirrors.json");
    for (size_t i = 0; i < ARRAY_COUNT(origins); i++) {
        named +=
            queue_read_window(config_of(configs, "", origins[i], "_MIRROR"), queue, window) ? 1 : 0;
        named +=
            queue_read_window(config_of(configs, "FARSHORE_TAIL_", origins[i], ""), queue, window)
                ? 1
                : 0;
    }
    assert_int_equal(named, 2);
    TEXT_BUF(plain);
    assert_int_equal(
        queue_put_without_window(config_of(configs, "", "JOBS", "_MIRROR"), &plain, NULL), ST_OK);
    assert_false(queue_read_window(json_span_buf(&plain), queue, window));
    assert_true(json_is_text(json_span_buf(&plain), "mirror.name", "JOBS"));
}

static void the_samples_have_the_holes(void **state)
{
    static const struct {
        const char *mirror;
        uint64_t first_seq, last_seq, first_hole, last_hole, floor;
    } rows[] = {{"ORDERS_MIRROR", 4, 10, 7, 7, 0},
                {"KV_PREFS_MIRROR", 1, 6, 3, 4, 0},
                {"JOBS_MIRROR", 1, 10, 2, 6, 6}}; /* its first job was given up */
    (void)state;
    struct json_span value = read_fixture("bucket/holes.json");
    for (size_t i = 0; i < ARRAY_COUNT(rows); i++) {
        struct holes_sample sample;
        assert_true(holes_sample_read(entry_of(value, HOLES_SAMPLES, rows[i].mirror), &sample));
        assert_true(sample.created_ns > 0 && sample.at_ns > sample.created_ns);
        assert_int_equal(sample.first_seq, rows[i].first_seq);
        assert_int_equal(sample.last_seq, rows[i].last_seq);
        assert_int_equal(json_u64(sample.floors, "worker"), rows[i].floor);
        struct hole_runs runs = hole_runs_of(&sample, sample.first_seq);
        assert_true(hole_runs_next(&runs));
        assert_int_equal(runs.first, rows[i].first_hole);
        assert_int_equal(runs.last, rows[i].last_hole);
        assert_false(hole_runs_next(&runs));
    }
}

static void the_removals_have_their_sequences_and_times(void **state)
{
    static const struct {
        const char *mirror;
        size_t count;
        uint64_t runs[2][2];
    } rows[] = {{"ORDERS_MIRROR", 2, {{1, 3}, {7, 7}}},
                {"KV_PREFS_MIRROR", 1, {{3, 4}}},
                {"JOBS_MIRROR", 1, {{2, 6}}}};
    (void)state;
    struct json_span value = read_fixture("bucket/removed.json");
    for (size_t i = 0; i < ARRAY_COUNT(rows); i++) {
        struct json_span entry = entry_of(value, "mirrors", rows[i].mirror);
        int64_t created_ns = (int64_t)json_u64(entry, "created_ns");
        struct removal_log log = {0};
        removal_log_read(&log, json_get(entry, "removed"));
        assert_int_equal(log.count, rows[i].count);
        for (size_t k = 0; k < rows[i].count; k++) {
            int64_t after_ns = log.rows[k].at_ns - created_ns;
            assert_int_equal(log.rows[k].first, rows[i].runs[k][0]);
            assert_int_equal(log.rows[k].last, rows[i].runs[k][1]);
            assert_true(after_ns > 0 && after_ns < 2 * NS_PER_MINUTE);
        }
        removal_log_end(&log);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_mirror_is_marked_and_protects_its_origin),
        cmocka_unit_test(each_tail_mirror_is_marked_and_follows_its_origin),
        cmocka_unit_test(the_marks_outlast_a_failover),
        cmocka_unit_test(the_queue_has_a_hold_and_a_window_for_each_copy),
        cmocka_unit_test(the_samples_have_the_holes),
        cmocka_unit_test(the_removals_have_their_sequences_and_times),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
