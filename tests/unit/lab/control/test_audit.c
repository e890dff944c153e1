/*
 * test_audit.c - what clients were promised, kept by the worker and held against what is there.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lab/control/audit.h"
#include "lab/control/audit_apps.h"
#include "lab/workload/worker_ledger.h"

#define BEGAN_MS INT64_C(1795403564000)

static void a_taker_remembers_who_was_before(void **state)
{
    struct worker_taker taker = {.stream = ""};
    (void)state;
    worker_taker_put(&taker, "AGENTESE", 1000);
    worker_taker_put(&taker, "AGENTESE", 2000);
    assert_string_equal(taker.before, "");
    assert_int_equal(taker.since_ms, 1000);
    worker_taker_put(&taker, "AGENTESE_MIRROR", 9000);
    worker_taker_put(&taker, "AGENTESE_MIRROR", 9500);
    assert_string_equal(taker.stream, "AGENTESE_MIRROR");
    assert_int_equal(taker.since_ms, 9000);
    assert_string_equal(taker.before, "AGENTESE");
    assert_int_equal(taker.until_ms, 2000);
}

static void see(struct audit_run *runs, size_t count, const char *run, int number)
{
    char id[80];
    (void)snprintf(id, sizeof(id), "%s-%d", run, number);
    audit_see(runs, count, id);
}

/* 1 is there; 2 is missing; 3 twice, sent again; 4 twice for no reason; 5 nobody was promised. */
static void each_promise_is_looked_for(void **state)
{
    char dir[] = "/tmp/farshore-audit-XXXXXX", run[WORKER_RUN_BYTES], path[128];
    struct audit_run runs[AUDIT_RUNS];
    struct audit_sum sum;
    (void)state;
    assert_non_null(mkdtemp(dir));
    worker_ledger_run(run, BEGAN_MS);
    int fd = worker_ledger_open(dir, run);
    assert_true(fd >= 0);
    for (uint64_t number = 1; number <= 4; number++) {
        worker_ledger_put(fd, number,
                          (struct worker_ledger_entry){.seq = 100 + number,
                                                       .after_ms = (uint32_t)number * 10,
                                                       .was_unanswered = number == 3});
    }
    worker_ledger_put(fd, WORKER_LEDGER_MAX,
                      (struct worker_ledger_entry){.seq = 1}); /* beyond what is kept */
    (void)close(fd);
    size_t count = 0;
    struct err err = {.status = ST_OK};
    assert_int_equal(audit_runs_read(dir, runs, &count, &err), ST_OK);
    assert_int_equal(count, 1);
    assert_int_equal(runs[0].count, 5);
    see(runs, count, run, 1);
    for (int i = 0; i < 2; i++) {
        see(runs, count, run, 3);
        see(runs, count, run, 4);
    }
    see(runs, count, run, 5000);
    see(runs, count, "another", 2);
    audit_see(runs, count, "no number");
    audit_add_up(runs, count, &sum);
    audit_runs_free(runs, count);
    assert_int_equal(sum.acked, 4);
    assert_int_equal(sum.missing, 1);
    assert_int_equal(sum.oldest_missing_ms, BEGAN_MS + 20);
    assert_int_equal(sum.ranges.rows[0].first_seq, 102);
    assert_int_equal(sum.twice, 2);
    assert_int_equal(sum.twice_unexplained, 1);
    (void)snprintf(path, sizeof(path), "%s/%s", dir, run);
    assert_int_equal(unlink(path), 0);
    assert_int_equal(rmdir(dir), 0);
}

static void missing_messages_are_listed_by_stream_and_sequence(void **state)
{
    struct worker_ledger_entry entries[] = {
        {.is_acked = 1, .origin = 0, .seq = 7, .after_ms = 10},
        {.is_acked = 1, .origin = 1, .seq = 8, .after_ms = 20},
        {.is_acked = 1, .origin = 0, .seq = 8, .after_ms = 30},
        {.is_acked = 1, .origin = 1, .seq = 0, .after_ms = 40},
        {.is_acked = 1, .origin = 1, .seq = 0, .after_ms = 50},
        {.is_acked = 1, .origin = 1, .seq = 0, .after_ms = 60000},
    };
    uint8_t seen[6] = {0};
    const struct audit_run run = {.count = 6, .entries = entries, .seen = seen};
    struct audit_sum sum;
    struct strbuf json;
    (void)state;
    audit_add_up(&run, 1, &sum);
    strbuf_init(&json, alloc_heap());
    struct json_out out = json_out_object(&json);
    audit_put_ranges(&out, &sum.ranges, &lab_accounts[0]);
    assert_string_equal(
        json.text,
        "{\"missing_ranges\":["
        "{\"stream\":\"EVENTS\",\"first_seq\":0,\"last_seq\":0,\"count\":1,\"acked_ms\":60000},"
        "{\"stream\":\"EVENTS\",\"first_seq\":0,\"last_seq\":0,\"count\":2,\"acked_ms\":40},"
        "{\"stream\":\"EVENTS\",\"first_seq\":8,\"last_seq\":8,\"count\":1,\"acked_ms\":20},"
        "{\"stream\":\"AGENTESE\",\"first_seq\":7,\"last_seq\":8,\"count\":2,\"acked_ms\":10}]");
    strbuf_destroy(&json);
}

/* Or its messages would count as neither promised nor missing. */
static void what_cannot_be_read_is_said(void **state)
{
    char dir[] = "/tmp/farshore-audit-XXXXXX", path[128];
    struct audit_run runs[AUDIT_RUNS];
    struct err err = {.status = ST_OK};
    size_t count = 1;
    (void)state;
    assert_non_null(mkdtemp(dir));
    (void)snprintf(path, sizeof(path), "%s/ledger", dir);
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    (void)fclose(file);
    assert_int_equal(audit_runs_read(dir, runs, &count, &err), ST_IO);
    assert_non_null(strstr(err.text, "/ledger: cannot be read"));
    audit_runs_free(runs, count);
    assert_int_equal(unlink(path), 0);
    assert_int_equal(rmdir(dir), 0);
    assert_int_equal(audit_runs_read(dir, runs, &count, &err), ST_OK); /* no worker ever ran */
    assert_int_equal(count, 0);
}

static void the_sums_of_accounts_add_up(void **state)
{
    const struct audit_sum parts[] = {
        {.acked = 10, .missing = 1, .oldest_missing_ms = 900, .twice = 2, .twice_unexplained = 1},
        {.acked = 20, .missing = 2, .oldest_missing_ms = 500, .twice = 1, .twice_unexplained = 1},
        {.acked = 30},
    };
    struct audit_sum total = {.acked = 0};
    (void)state;
    for (size_t i = 0; i < sizeof(parts) / sizeof(parts[0]); i++) {
        audit_merge(&total, &parts[i]);
    }
    assert_int_equal(total.acked, 60);
    assert_int_equal(total.missing, 3);
    assert_int_equal(total.oldest_missing_ms, 500);
    assert_int_equal(total.twice, 3);
    assert_int_equal(total.twice_unexplained, 2);
}

/* 1 is finished; 2 twice; 3 finished and still queued; 4 queued; 5 neither; 6 was never acknowledged. */
static void a_job_is_finished_waiting_or_lost(void **state)
{
    const struct worker_ledger_entry acked = {.is_acked = 1};
    struct worker_ledger_entry entries[7] = {[1] = acked, acked, acked, acked, acked};
    uint8_t seen[7] = {0};
    struct audit_run run = {.name = "r", .count = 7, .entries = entries, .seen = seen};
    struct audit_apps apps = {.is_present = true};
    (void)state;
    audit_jobs_add_up(&run, 1, "r-1\nr-2\nr-2\nr-3\nr-6\nr-5", "r-3\nr-4\n", &apps.jobs);
    assert_int_equal(apps.jobs.acked, 5);
    assert_int_equal(apps.jobs.finished, 3);
    assert_int_equal(apps.jobs.repeated, 1);
    assert_int_equal(apps.jobs.waiting, 1);
    assert_int_equal(apps.jobs.lost, 1); /* a line without its end is still being written */
    assert_int_equal(audit_apps_failures(&apps), 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_taker_remembers_who_was_before),
        cmocka_unit_test(each_promise_is_looked_for),
        cmocka_unit_test(missing_messages_are_listed_by_stream_and_sequence),
        cmocka_unit_test(a_job_is_finished_waiting_or_lost),
        cmocka_unit_test(what_cannot_be_read_is_said),
        cmocka_unit_test(the_sums_of_accounts_add_up),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
