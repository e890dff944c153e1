/*
 * region_loss.c - the drill region-loss: kill the primary region, fail over, and fail back.
 *
 * See: docs/tasks/drills.md "region-loss"
 */
#include "region_loss.h"

#include <stdio.h>
#include <string.h>

#include "drill/kube/drill_kube.h"
#include "farshore/base/assert.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/lab/lab_programs.h"
#include "region_return.h"

#define DOWN_NS (120 * NS_PER_S)
#define DNS_NS (60 * NS_PER_S)
#define BETWEEN_NS (200 * NS_PER_MS)
#define MISSING_NOISE 10 /* messages that were in flight at the kill */

static bool has_kubernetes(const struct drill *drill)
{
    return json_has(json_span_buf(&drill->runner.seen), "kubernetes");
}

/* Add a time to the report. objective is a key, or NULL. */
static void measure(struct drill *drill, const struct drill_phase *phase, const char *name,
                    int64_t ns, const char *objective)
{
    struct drill_measurement measurement = {.value = ns};
    text_copy(measurement.name, sizeof(measurement.name), name);
    if (objective != NULL) {
        measurement.objective = drill_objective(drill, objective);
    }
    drill_measure(drill->report, phase, measurement);
}

#define PODS_READY "pods Ready"

/* After a move to the region: how long after since_ns (UTC) the run saw its planned pods Ready. */
static enum fs_status measure_pods(struct drill *drill, const struct drill_phase *phase,
                                   const char *region, int64_t since_ns, struct err *err)
{
    int64_t at_ns = 0;
    if (!has_kubernetes(drill)) {
        return ST_OK;
    }
    enum fs_status status = drill_kube_read_ready_time(drill, &at_ns, err);
    if (status == ST_OK) {
        status = drill_kube_await_pods(drill, region, err);
    }
    measure(drill, phase, PODS_READY, status == ST_OK ? at_ns - since_ns : DRILL_UNKNOWN,
            "api_rto");
    return status;
}

/* The time from the kill until the standby's pods were Ready; DRILL_UNKNOWN without Kubernetes. */
static int64_t find_standby_ready(const struct drill_report *report)
{
    for (size_t i = 0; i < report->measurement_count; i++) {
        const struct drill_measurement *row = &report->measurements[i];
        if (text_equal(row->phase, "failover") && text_equal(row->name, PODS_READY)) {
            return row->value;
        }
    }
    return DRILL_UNKNOWN;
}

/* ---- the phases ---- */

enum fs_status region_loss_kill(struct drill *drill, struct drill_phase *phase, struct err *err)
{
    FS_ASSERT(phase == &drill->report->phases[0]);
    drill->report->killed_ns = drill->report->at_ns;
    drill_note(phase, "SIGKILL to every server of %s", drill->report->from);
    return drill_fault(drill, err, "kill", drill->report->from, NULL);
}

struct verdict_wait {
    const struct drill *drill;
    int64_t suspect_ns, down_ns;
};

static bool is_down(void *context, struct json_span seen)
{
    struct verdict_wait *wait = context;
    int64_t now_ns = drill_elapsed_ns(wait->drill);
    const char *region = wait->drill->report->from;
    bool is_found = drill_has_verdict(seen, region, "DOWN");
    if (wait->suspect_ns < 0 && (is_found || drill_has_verdict(seen, region, "SUSPECT"))) {
        wait->suspect_ns = now_ns;
    }
    wait->down_ns = now_ns;
    return is_found;
}

enum fs_status region_loss_verdict(struct drill *drill, struct drill_phase *phase, struct err *err)
{
    struct verdict_wait wait = {.drill = drill, .suspect_ns = -1, .down_ns = -1};
    char suspect[DURATION_TEXT_BYTES], down[DURATION_TEXT_BYTES];
    TRY(drill_await(&drill->runner, "the verdict is not DOWN", is_down, &wait, DOWN_NS, err));
    (void)duration_print_lag(suspect, wait.suspect_ns);
    (void)duration_print_lag(down, wait.down_ns);
    (void)snprintf(phase->text, sizeof(phase->text), "SUSPECT after %s, DOWN after %s", suspect,
                   down);
    measure(drill, phase, "DOWN", wait.down_ns, NULL);
    return ST_OK;
}

/* A phase's longest write gap, and when writes last resumed; both -1 if it has no gaps. */
static void find_worst_gap(const struct drill *drill, const char *phase, int64_t *gap_ns,
                           int64_t *since_ns)
{
    *gap_ns = *since_ns = -1;
    for (size_t i = 0; i < drill->report->gap_count; i++) {
        const struct drill_gap *gap = &drill->report->gaps[i];
        if (strcmp(gap->phase, phase) == 0) {
            int64_t length_ns = gap->since_ns - gap->until_ns;
            *gap_ns = length_ns > *gap_ns ? length_ns : *gap_ns;
            *since_ns = gap->since_ns > *since_ns ? gap->since_ns : *since_ns;
        }
    }
}

static void log_outages(const struct drill *drill, const struct drill_phase *phase)
{
    for (size_t i = 0; i < drill->report->outage_count; i++) {
        const struct drill_outage *outage = &drill->report->outages[i];
        char pause[DURATION_TEXT_BYTES];
        (void)duration_print_lag(pause, outage->pause_ns);
        if (outage->phase == phase->name && outage->down == 0) {
            drill_log(drill, "%-9s %s: %s%s", "", outage->kind->title,
                      outage->pause_ns > 0 ? "working again after " : "not interrupted",
                      outage->pause_ns > 0 ? pause : "");
        }
    }
}

/* Run a verb that moves the streams, and measure what it does to the clients after since_ms. */
static enum fs_status move_streams(struct drill *drill, struct drill_phase *phase,
                                   const char *const *words, int64_t since_ms, struct err *err)
{
    int64_t gap_ns = -1, since_ns = -1;
    enum fs_status status = drill_run_plan(drill, phase, words, err);
    bool has_clients = drill->report->names == DRILL_NAMES_KEPT;
    if (status == ST_OK) {
        status = has_clients ? drill_await_clients(drill, phase, since_ms, err)
                             : drill_await_writes(drill, phase, since_ms, err);
    }
    find_worst_gap(drill, phase->name, &gap_ns, &since_ns);
    if (status == ST_OK && gap_ns < 0) {
        gap_ns = 0; /* no publisher was interrupted */
    }
    measure(drill, phase, "streams RTO", gap_ns, "stream_rto");
    if (has_clients) {
        measure(drill, phase, "clients RTO", drill_longest_pause(drill->report, phase->name),
                "stream_rto");
        log_outages(drill, phase);
    }
    return status;
}

enum fs_status region_loss_failover(struct drill *drill, struct drill_phase *phase, struct err *err)
{
    static const char *const words[] = {"failover", NULL};
    int64_t since_ns = drill->report->at_ns;
    TRY(move_streams(drill, phase, words, since_ns / NS_PER_MS, err));
    return measure_pods(drill, phase, drill->report->to, since_ns, err);
}

/* The workload queries each DNS server several times a second, and `lab status` reports when each
 * server's answer last changed. */

/* The times after the kill at which the answers changed; -1: not yet. */
struct dns_changes {
    int count, moved;
    int64_t primary_ns, zone_ns, resolver_ns; /* zone: the last of the zone's servers */
};

static void read_dns_changes(const struct drill *drill, struct json_span status,
                             struct dns_changes *out)
{
    *out = (struct dns_changes){.primary_ns = -1, .zone_ns = -1, .resolver_ns = -1};
    for (struct json_list rows = json_list(status, "workload.worker.leads");
         json_list_object(&rows);) {
        int64_t since_ns =
            (int64_t)json_u64(rows.item, "since_ms") * NS_PER_MS - drill->report->at_ns;
        out->count++;
        if (since_ns <= 0) {
            continue;
        }
        out->moved++;
        if (json_is_text(rows.item, "server", "resolver")) {
            out->resolver_ns = since_ns;
        } else {
            out->zone_ns = since_ns > out->zone_ns ? since_ns : out->zone_ns;
        }
        if (json_is_text(rows.item, "server", "ns1")) {
            out->primary_ns = since_ns;
        }
    }
}

enum fs_status region_loss_dns(struct drill *drill, struct drill_phase *phase, struct err *err)
{
    int64_t until_ns = clock_mono_ns() + DNS_NS;
    int64_t gap_ns = -1, since_ns = -1;
    enum fs_status status = ST_OK;
    struct dns_changes dns_changes = {.count = 0};
    do {
        struct json_span json;
        drill_pause(&drill->runner, dns_changes.count > 0 ? BETWEEN_NS : 0);
        status = drill_lab(drill, "status", &json, err);
        read_dns_changes(drill, json, &dns_changes);
        if (status == ST_OK && dns_changes.moved < dns_changes.count &&
            clock_mono_ns() > until_ns) {
            status = err_set(err, ST_TIMEOUT, "%d of %d DNS servers still point to %s",
                             dns_changes.count - dns_changes.moved, dns_changes.count,
                             drill->report->from);
        }
    } while (status == ST_OK && dns_changes.moved < dns_changes.count);
    if (status != ST_OK || dns_changes.count == 0) {
        (void)snprintf(phase->text, sizeof(phase->text),
                       "the lab has no DNS: its clients know every server");
        return status;
    }
    find_worst_gap(drill, "failover", &gap_ns, &since_ns);
    measure(drill, phase, "provider", dns_changes.primary_ns, NULL);
    measure(drill, phase, "AUTH n/n", dns_changes.zone_ns, NULL);
    measure(drill, phase, "resolver", dns_changes.resolver_ns, NULL);
    measure(drill, phase, "clients", since_ns, NULL);
    (void)snprintf(phase->text, sizeof(phase->text),
                   "DNS points to %s, and every client writes there", drill->report->to);
    return ST_OK;
}

struct serving_wait {
    const char *region;
    char unmet[2 * DRILL_TEXT_BYTES]; /* the unmet condition, for the error */
};

/* True if the standby's verdict is OK, and it accepts writes to every subject. */
static bool is_serving(void *context, struct json_span seen)
{
    struct write_row {
        char via[DRILL_NAME_BYTES], subject[DRILL_NAME_BYTES], result[DRILL_NAME_BYTES],
            detail[DRILL_TEXT_BYTES];
    };
    static const struct json_field fields[] = {
        {"via", JSON_AS_TEXT(struct write_row, via)},
        {"subject", JSON_AS_TEXT(struct write_row, subject)},
        {"result", JSON_AS_TEXT(struct write_row, result)},
        {"detail", JSON_AS_TEXT(struct write_row, detail)},
        {0},
    };
    struct serving_wait *wait = context;
    char verdict[DRILL_NAME_BYTES] = "";
    size_t taken = 0;
    for (struct json_list writes = json_list(seen, "writes"); json_list_object(&writes);) {
        struct write_row row = {.via = ""};
        (void)json_decode(writes.item, fields, &row);
        bool is_through = strcmp(row.via, wait->region) == 0 &&
                          row.subject[0] != '_'; /* not a restore's internal subject */
        if (is_through && strcmp(row.result, "taken") != 0) {
            (void)snprintf(wait->unmet, sizeof(wait->unmet), "writes to %s through %s: %s %s",
                           row.subject, row.via, row.result, row.detail);
            return false;
        }
        taken += is_through ? 1 : 0;
    }
    (void)json_get_text(drill_find_row(json_list(seen, "regions"), "name", wait->region), "verdict",
                        verdict, sizeof(verdict));
    (void)snprintf(wait->unmet, sizeof(wait->unmet), "%s is %s, and accepts writes to %zu subjects",
                   wait->region, verdict, taken);
    return taken > 0 && strcmp(verdict, "OK") == 0;
}

enum fs_status region_loss_verify(struct drill *drill, struct drill_phase *phase, struct err *err)
{
    struct json_span audit;
    int64_t gap_ns = -1, since_ns = -1, lost_ns = 0;
    struct drill_messages *messages = &drill->report->messages;
    struct serving_wait wait = {.region = drill->report->to};
    TRY(drill_await(&drill->runner, wait.unmet, is_serving, &wait, DOWN_NS, err));
    TRY(drill_lab(drill, "audit", &audit, err));
    messages->missing = (int64_t)json_u64(audit, "missing");
    find_worst_gap(drill, "failover", &gap_ns, &since_ns);
    if (messages->missing > 0) {
        int64_t oldest_ns = (int64_t)json_u64(audit, "oldest_missing_ms") * NS_PER_MS;
        lost_ns = since_ns - gap_ns - (oldest_ns - drill->report->at_ns);
    }
    int64_t ready_ns = find_standby_ready(drill->report);
    measure(drill, phase, "API RTO", since_ns >= 0 && ready_ns > since_ns ? ready_ns : since_ns,
            "api_rto");
    measure(drill, phase, "RPO", lost_ns > 0 ? lost_ns : 0, "rpo");
    drill_measure(drill->report, phase,
                  (struct drill_measurement){.name = "missing",
                                             .unit = DRILL_COUNT,
                                             .value = messages->missing,
                                             .noise = MISSING_NOISE});
    (void)snprintf(phase->text, sizeof(phase->text),
                   "%s is OK, its application responds, and every subject accepts writes",
                   drill->report->to);
    return ST_OK;
}

static enum fs_status run_kill(struct drill *drill, struct drill_phase *phase, struct err *err)
{
    TRY(region_return_leave_tail(drill, err));
    return region_loss_kill(drill, phase, err);
}

static enum fs_status run_kill_domain(struct drill *drill, struct drill_phase *phase,
                                      struct err *err)
{
    TRY(region_loss_kill(drill, phase, err));
    return region_return_heal_link(drill, err);
}

/* A failback that is planned before the cluster responds would leave its workloads out. */
static enum fs_status run_return(struct drill *drill, struct drill_phase *phase, struct err *err)
{
    int64_t begin_ns = clock_mono_ns();
    TRY(drill->settings->domains != NULL ? region_return_start_domain(drill, phase, err)
                                         : region_return_start(drill, phase, err));
    enum fs_status status = ST_OK;
    if (has_kubernetes(drill)) {
        status = drill_kube_await_pods(drill, drill->report->from, err);
        measure(drill, phase, PODS_READY,
                status == ST_OK ? clock_mono_ns() - begin_ns : DRILL_UNKNOWN, NULL);
    }
    return status;
}

enum fs_status region_loss_move_back(struct drill *drill, struct drill_phase *phase,
                                     const char *const *words, struct err *err)
{
    int64_t since_ns = clock_wall_ns();
    TRY(move_streams(drill, phase, words, since_ns / NS_PER_MS, err));
    return measure_pods(drill, phase, drill->report->from, since_ns, err);
}

static enum fs_status run_failback(struct drill *drill, struct drill_phase *phase, struct err *err)
{
    static const char *const words[] = {"failback", NULL};
    return region_loss_move_back(drill, phase, words, err);
}

static enum fs_status run_count(struct drill *drill, struct drill_phase *phase, struct err *err)
{
    drill_note(phase,
               "every message is stored; names, regions, subjects and consumers are as before");
    return drill_audit(drill, err);
}

/* The audit leaves out the R1 stream, which a server before 2.15 can lose while it moves. */
static enum fs_status run_count_with_orders(struct drill *drill, struct drill_phase *phase,
                                            struct err *err)
{
    TRY(region_return_count_orders(drill, phase, "R1 lost", err));
    return run_count(drill, phase, err);
}

void region_loss_conclude(struct drill *drill)
{
    char value[DRILL_VALUE_BYTES];
    struct drill_report *report = drill->report;
    int64_t gap_ns = -1, since_ns = -1, pause_ns = drill_longest_pause(report, "failover");
    find_worst_gap(drill, "failover", &gap_ns, &since_ns);
    if (gap_ns >= 0) {
        drill_conclude(report, "%s died under load. Clients could write again after %s.",
                       report->from, drill_value_text(value, DRILL_TIME, gap_ns));
    }
    if (pause_ns >= 0) {
        drill_conclude(report, "Every kind of client worked again after %s.",
                       drill_value_text(value, DRILL_TIME, pause_ns));
    }
    if (find_standby_ready(report) >= 0) {
        drill_conclude(report, "The pods in %s were Ready after %s.", report->to,
                       drill_value_text(value, DRILL_TIME, find_standby_ready(report)));
    }
    if (report->messages.missing >= 0) {
        drill_conclude(report, "Acknowledged messages missing after the failover: %s.",
                       drill_value_text(value, DRILL_COUNT, report->messages.missing));
    }
    if (report->messages.missing_at_end >= 0) {
        drill_conclude(report, "Missing at the end: %s.",
                       drill_value_text(value, DRILL_COUNT, report->messages.missing_at_end));
    }
}

static enum fs_status check(const struct drill *drill, struct err *err)
{
    return drill->settings->has_kubernetes ? lab_find_kubernetes(err) : ST_OK;
}

static void choose_lab(struct drill *drill)
{
    if (!drill->settings->has_no_kubernetes && lab_find_kubernetes(NULL) == ST_OK) {
        drill_lab_option(drill, "--kubernetes");
        drill_log(drill, "the lab includes Kubernetes; --no-kubernetes leaves it out");
    }
}

static const struct drill_step phases[] = {
    {"kill", "kill the primary region", .run = run_kill},
    {"verdict", "wait for the verdict DOWN", .run = region_loss_verdict},
    {"failover", "fail the streams over to the standby", .run = region_loss_failover},
    {"dns", "point DNS to the standby", .run = region_loss_dns},
    {"verify", "verify the standby, and count the missing messages", .run = region_loss_verify},
    {"return", "start the old region again", .run = run_return},
    {"reconcile", "copy the messages that only the old region has", .run = region_return_reconcile},
    {"failback", "fail the streams back", .run = run_failback},
    {"count", "verify that every acknowledged message is stored once",
     .run = run_count_with_orders},
    {0},
};

static const struct drill_step domain_phases[] = {
    {"kill", "kill the primary region", .run = run_kill_domain},
    {"verdict", "wait for the verdict DOWN", .run = region_loss_verdict},
    {"failover", "fail the streams over to the standby", .run = region_loss_failover},
    {"dns", "point DNS to the standby", .run = region_loss_dns},
    {"verify", "verify the standby, and count the missing messages", .run = region_loss_verify},
    {"return", "start the old region again", .run = run_return},
    {"fence", "wait until the watchdog has fenced the old streams",
     .run = region_return_await_fence},
    {"reconcile", "copy the messages that only the old region has",
     .run = region_return_reconcile_domain},
    {"failback", "fail the streams back", .run = run_failback},
    {"count", "verify that every acknowledged message is stored once", .run = run_count},
    {0},
};

static const struct drill_objective_spec objectives[] = {
    DRILL_API_RTO, DRILL_STREAM_RTO, DRILL_RPO, {0}};

static const struct drill_kind across_domains = {
    .name = "region-loss",
    .title = "the loss of rg1, across JetStream domains",
    .lab = {.keeps_names = true},
    .objectives = objectives,
    .phases = domain_phases,
    .check = check,
    .choose_lab = choose_lab,
    .prepare = region_return_stall_link,
    .finish = region_loss_conclude,
};

const struct drill_kind drill_region_loss = {
    .name = "region-loss",
    .title = "the loss of rg1",
    .summary = "kill the primary region, fail over, and fail back",
    .lab = {.keeps_names = true, .has_single_replica = true},
    .objectives = objectives,
    .phases = phases,
    .across_domains = &across_domains,
    .check = check,
    .choose_lab = choose_lab,
    .prepare = region_return_prepare,
    .finish = region_loss_conclude,
};
