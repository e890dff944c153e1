/*
 * test_apps.c - the bookkeeping of the applications that bind by name: pauses, ledgers, metadata.
 */
#include "support/cmocka_all.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lab/workload/bucket_client.h"
#include "lab/workload/bucket_ledger.h"
#include "lab/workload/worker_pauses.h"

static void expect_pauses(const struct worker_pauses *pauses, const char *expected)
{
    struct strbuf text;
    strbuf_init(&text, alloc_heap());
    struct json_out out = json_out(&text);
    worker_pauses_put(&out, "kv", "KV_CONFIG", pauses);
    assert_string_equal(strstr(text.text, "\"pauses\""), expected);
    strbuf_destroy(&text);
}

static void the_usual_period_is_no_pause(void **state)
{
    struct worker_pauses pauses = {.count = 0};
    (void)state;
    worker_pauses_add(&pauses, 50000, 1000);
    worker_pauses_add(&pauses, 51499, 1000);
    expect_pauses(&pauses, "\"pauses\":[]}");
    worker_pauses_add(&pauses, 52999, 1000);
    expect_pauses(&pauses, "\"pauses\":[[52999,1500]]}");
    assert_int_equal(pauses.last_ok_ms, 52999);
}

static void a_pause_replaces_the_shorter_ones_before_it(void **state)
{
    struct worker_pauses pauses = {.count = 0};
    static const int64_t successes_ms[] = {1000, 2000, 22000, 23000, 23600, 26600};
    (void)state;
    for (size_t i = 0; i < sizeof successes_ms / sizeof successes_ms[0]; i++) {
        worker_pauses_add(&pauses, successes_ms[i], 0);
    }
    expect_pauses(&pauses, "\"pauses\":[[22000,20000],[26600,3000]]}");
}

static void a_full_list_drops_its_oldest_pause(void **state)
{
    struct worker_pauses pauses = {.last_ok_ms = 1};
    (void)state;
    for (int64_t seconds = WORKER_PAUSES_MAX + 1; seconds > 0; seconds--) {
        worker_pauses_add(&pauses, pauses.last_ok_ms + seconds * 1000, 0);
    }
    assert_int_equal(pauses.count, WORKER_PAUSES_MAX);
    assert_int_equal(pauses.rows[0].length_ms, WORKER_PAUSES_MAX * 1000);
    assert_int_equal(pauses.rows[WORKER_PAUSES_MAX - 1].length_ms, 1000);
}

static void a_version_becomes_the_floor_only_after_replicas_had_time(void **state)
{
    struct bucket_floor floor = {.version = 0};
    (void)state;
    bucket_floor_raise(&floor, 10, 0);
    bucket_floor_raise(&floor, 11, BUCKET_SETTLE_MS - 1);
    assert_int_equal(floor.version, 0);
    bucket_floor_raise(&floor, 12, BUCKET_SETTLE_MS);
    assert_int_equal(floor.version, 10);
    bucket_floor_raise(&floor, 13, 2 * BUCKET_SETTLE_MS - 1);
    assert_int_equal(floor.version, 10);
    bucket_floor_raise(&floor, 14, INT64_C(2) * BUCKET_SETTLE_MS);
    assert_int_equal(floor.version, 12);
}

static void a_ledger_is_read_as_it_was_written(void **state)
{
    char path[] = "/tmp/farshore-ledger-XXXXXX";
    static struct bucket_ledger written, read;
    (void)state;
    int fd = mkstemp(path);
    assert_true(fd >= 0);
    bucket_ledger_set(fd, &written, &written.versions[7], 1234);
    bucket_ledger_set(fd, &written, &written.corrupt_reads, 2);
    (void)close(fd);
    assert_true(bucket_ledger_read(path, &read));
    assert_int_equal(read.versions[7], 1234);
    assert_memory_equal(&read, &written, sizeof read);
    assert_int_equal(unlink(path), 0);
    assert_true(bucket_ledger_read(path, &read));
    assert_int_equal(read.versions[7], 0);
    assert_false(bucket_ledger_read("/", &read));
}

#define META(nuid, version)                                                                        \
    json_span_text("{\"nuid\":\"" nuid "\",\"chunks\":3,\"digest\":\"SHA-256=x\","                 \
                   "\"metadata\":{\"version\":\"" version "\"}}")

static void object_metadata_names_its_chunks_and_version(void **state)
{
    struct object_info info;
    (void)state;
    assert_true(object_info_parse(META("Ab1", "42"), &info));
    assert_string_equal(info.nuid, "Ab1");
    assert_int_equal(info.version, 42);
    assert_false(object_info_parse(META(">", "42"), &info)); /* it would purge every chunk */
    assert_false(object_info_parse(META("", "42"), &info));
    assert_false(object_info_parse(META("Ab1", "new"), &info));
    assert_true(object_info_parse(json_span_text("{\"deleted\":true,\"nuid\":\"Ab1\"}"), &info));
    assert_int_equal(info.chunks, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_usual_period_is_no_pause),
        cmocka_unit_test(a_pause_replaces_the_shorter_ones_before_it),
        cmocka_unit_test(a_full_list_drops_its_oldest_pause),
        cmocka_unit_test(a_version_becomes_the_floor_only_after_replicas_had_time),
        cmocka_unit_test(a_ledger_is_read_as_it_was_written),
        cmocka_unit_test(object_metadata_names_its_chunks_and_version),
    };
    return cmocka_run_group_tests_name("lab/apps", tests, NULL, NULL);
}
