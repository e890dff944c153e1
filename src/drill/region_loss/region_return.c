/*
 * region_return.c - bring the dead region back, and prove that no client was harmed.
 *
 * See: docs/tasks/drills.md "The return"; src/lab/control/orders.h
 */
#include "region_return.h"

#include <stdio.h>
#include <string.h>

#include "farshore/base/file.h"
#include "farshore/base/text.h"

#define HEALTHY_NS (120 * NS_PER_S)
#define RETURN_NS (300 * NS_PER_S)
#define ORDERS_NS (600 * NS_PER_S) /* longer than `lab orders` waits for a removed server */
#define EXPORT_NS (60 * NS_PER_S)
#define SNAPSHOT_NS (65 * NS_PER_S)
#define STALL_NS NS_PER_S
#define SERVERS 3 /* of the lab's primary */

static bool keeps_names(const struct drill *drill)
{
    return drill->report->names == DRILL_NAMES_KEPT;
}

/* Run a job of `lab orders`. Its counts are then in drill->runner.output. */
static enum fs_status run_orders(struct drill *drill, const char *job, struct err *err)
{
    const char *const words[] = {"lab", "orders", job, drill->lab, NULL};
    return keeps_names(drill) ? drill_succeed(drill, words, ORDERS_NS, err) : ST_OK;
}

/* Add one of the last job's counts to the report, and return it. */
static long long measure_count(struct drill *drill, const struct drill_phase *phase,
                               const char *key, const char *name, enum drill_better better)
{
    struct drill_measurement row = {.value = DRILL_UNKNOWN, .unit = DRILL_COUNT, .better = better};
    text_copy(row.name, sizeof(row.name), name);
    (void)json_get_i64(json_span_buf(&drill->runner.output), key, &row.value);
    drill_measure(drill->report, phase, row);
    return row.value;
}

enum fs_status region_return_prepare(struct drill *drill, struct err *err)
{
    return run_orders(drill, "fill", err);
}

enum fs_status region_return_leave_tail(struct drill *drill, struct err *err)
{
    return run_orders(drill, "crash", err);
}

/* ---- names kept: the failover has replaced the old streams ---- */

static enum fs_status return_under_clients(struct drill *drill, struct drill_phase *phase,
                                           struct err *err)
{
    const char *region = drill->report->from;
    if (!drill->has_arbiter) {
        drill_log(drill, "%-9s the removed server joins 5 minutes after the failover", "");
    }
    TRY(run_orders(drill, "return", err));
    long long acked = (long long)json_u64(json_span_buf(&drill->runner.output), "acked");
    long long refused = (long long)json_u64(json_span_buf(&drill->runner.output), "locks_refused");
    long long won = measure_count(drill, phase, "locks_won", "locks held twice", DRILL_LOWER);
    long long old = measure_count(drill, phase, "old_deliveries", "old deliveries", DRILL_LOWER);
    long long ended =
        measure_count(drill, phase, "consumers_ended", "consumers ended", DRILL_LOWER);
    long long erased = measure_count(drill, phase, "erased", "writes erased", DRILL_LOWER);
    if (won != 0 || old != 0 || ended != 0 || erased != 0) {
        return err_set(err, ST_CORRUPT,
                       "the return of %s harmed clients: %lld creates won a held lock, %lld old "
                       "messages were delivered, %lld consumers ended, and %lld of %lld "
                       "acknowledged writes were erased",
                       region, won, old, ended, erased, acked);
    }
    if (acked == 0 || refused == 0) {
        return err_set(err, ST_TIMEOUT, "the R1 streams answered no client during the return");
    }
    drill_note(phase,
               "%s is OK; its servers started all at once, %s. No client was harmed in %lld "
               "writes and %lld attempts to take a held lock",
               region, drill->settings->has_no_gate ? "without gates" : "through their gates",
               acked, refused);
    return drill_await_verdict(drill, region, "OK", HEALTHY_NS, err);
}

/* ---- names not kept: the old streams must show their fence ---- */

struct return_wait {
    const char *region;
    int64_t split_brain_writes; /* -1: unknown */
};

static bool is_back(void *context, struct json_span seen)
{
    struct return_wait *wait = context;
    struct json_span moved = drill_find_row(json_list(seen, "moved"), "region", wait->region);
    wait->split_brain_writes = -1;
    (void)json_get_i64(moved, "strays", &wait->split_brain_writes);
    return json_is_text(moved, "state", "FENCED") && drill_has_verdict(seen, wait->region, "OK");
}

/* The lab owns its servers, so `run return` can execute the steps that `plan return` prints. */
static enum fs_status run_return_command(struct drill *drill, struct err *err)
{
    const char *const words[] = {"--config", drill->config,       "run",    "return",
                                 "--region", drill->report->from, "--json", NULL};
    struct json_span end;
    int code = 0;
    TRY(drill_command_json(&drill->runner, words, RETURN_NS, &end, &code, err));
    return code != 0 ? drill_run_failed(end, ST_REFUSED, err) : ST_OK;
}

void region_return_await_snapshot(struct drill *drill)
{
    if (!drill->settings->has_no_gate && strverscmp(drill->report->server, "2.12.4") < 0) {
        drill_log(drill, "%-9s waiting 65 s for the meta leader's next snapshot", "");
        drill_pause(&drill->runner, SNAPSHOT_NS);
    }
}

enum fs_status region_return_await_fence(struct drill *drill, struct drill_phase *phase,
                                         struct err *err)
{
    struct return_wait wait = {.region = drill->report->from, .split_brain_writes = -1};
    TRY(drill_await(&drill->runner, "the old region is not OK, or not fenced", is_back, &wait,
                    RETURN_NS, err));
    if (wait.split_brain_writes > 0) {
        return err_set(err, ST_CORRUPT, "the old region accepted %lld split-brain writes",
                       (long long)wait.split_brain_writes);
    }
    drill_note(phase, "%s is back and fenced%s", wait.region,
               wait.split_brain_writes == 0 ? ", and accepted no split-brain write" : "");
    return ST_OK;
}

enum fs_status region_return_start(struct drill *drill, struct drill_phase *phase, struct err *err)
{
    region_return_await_snapshot(drill);
    if (keeps_names(drill)) {
        return return_under_clients(drill, phase, err);
    }
    TRY(drill->settings->has_no_gate ? run_return_command(drill, err)
                                     : drill_fault(drill, err, "start", drill->report->from, NULL));
    return region_return_await_fence(drill, phase, err);
}

/* ---- the tail ---- */

/* Run `gate export` on one of the old region's servers, and write its output to path. */
static enum fs_status export_store(struct drill *drill, int server, char path[DRILL_PATH_BYTES],
                                   struct err *err)
{
    char name[2 * DRILL_NAME_BYTES], store[DRILL_PATH_BYTES] = "";
    const char *const words[] = {"gate", "export", "--store", store, NULL};
    const struct strbuf *output = &drill->runner.output;
    struct json_span lab;
    (void)snprintf(name, sizeof(name), "%s-n%d", drill->report->from, server + 1);
    TRY(drill_lab(drill, "status", &lab, err));
    (void)json_get_text(drill_find_row(json_list(lab, "nodes"), "name", name), "store", store,
                        sizeof(store));
    TRY(drill_succeed(drill, words, EXPORT_NS, err));
    (void)snprintf(path, DRILL_PATH_BYTES, "%.3900s/%s.jsonl", drill->state, name);
    return dir_write(drill->state, path_name(path), output->text, output->length, err);
}

enum fs_status region_return_count_orders(struct drill *drill, const struct drill_phase *phase,
                                          const char *name, struct err *err)
{
    TRY(run_orders(drill, "count", err));
    if (!keeps_names(drill)) {
        return ST_OK;
    }
    long long missing = measure_count(drill, phase, "missing", name, DRILL_LOWER);
    long long twice = (long long)json_u64(json_span_buf(&drill->runner.output), "twice");
    return missing == 0 && twice == 0
               ? ST_OK
               : err_set(err, ST_CORRUPT,
                         "the R1 stream lacks %lld acknowledged messages, and has %lld twice",
                         missing, twice);
}

enum fs_status region_return_reconcile(struct drill *drill, struct drill_phase *phase,
                                       struct err *err)
{
    char paths[SERVERS][DRILL_PATH_BYTES];
    const char *words[2 + 2 * SERVERS] = {"reconcile"};
    if (!keeps_names(drill)) {
        return drill_run_plan(drill, phase, words, err);
    }
    TRY(run_orders(drill, "count", err));
    if (measure_count(drill, phase, "missing", "R1 tail", DRILL_NEITHER) <= 0) {
        return drill_cannot_measure(drill, err, "the R1 stream had no unreplicated message");
    }
    for (int i = 0; i < SERVERS && !drill->settings->has_no_gate; i++) {
        TRY(export_store(drill, i, paths[i], err));
        words[1 + 2 * i] = "--import";
        words[2 + 2 * i] = paths[i];
    }
    TRY(drill_run_plan(drill, phase, words, err));
    return region_return_count_orders(drill, phase, "R1 missing", err);
}

/* ---- across domains ---- */

enum fs_status region_return_stall_link(struct drill *drill, struct err *err)
{
    enum fs_status status = drill_fault(drill, err, "stall", "rg1-rg2", NULL);
    drill_pause(&drill->runner, STALL_NS);
    return status;
}

enum fs_status region_return_heal_link(struct drill *drill, struct err *err)
{
    TRY(drill_fault(drill, err, "cut", "rg1-rg2", NULL));
    return drill_fault(drill, err, "heal", "rg1-rg2", NULL);
}

enum fs_status region_return_start_domain(struct drill *drill, struct drill_phase *phase,
                                          struct err *err)
{
    drill_note(phase, "the servers of %s started all at once, with their old streams",
               drill->report->from);
    return drill_fault(drill, err, "start", drill->report->from, NULL);
}

enum fs_status region_return_reconcile_domain(struct drill *drill, struct drill_phase *phase,
                                              struct err *err)
{
    static const char *const words[] = {"reconcile", NULL};
    struct json_span audit;
    if (drill->report->messages.missing <= 0) {
        return drill_cannot_measure(drill, err, "%s died without an unreplicated message",
                                    drill->report->from);
    }
    TRY(drill_run_plan(drill, phase, words, err));
    TRY(drill_lab(drill, "audit", &audit, err));
    long long missing = measure_count(drill, phase, "missing", "still missing", DRILL_LOWER);
    return missing == 0 ? ST_OK
                        : err_set(err, ST_CORRUPT, "%s still lacks %lld acknowledged messages",
                                  drill->report->to, missing);
}
