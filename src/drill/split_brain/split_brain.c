/*
 * split_brain.c - the drill split-brain: the primary is cut off and keeps accepting writes.
 *
 * A failover now would leave two streams that accept the same subjects. The drill tries one anyway,
 * as a determined operator would, and passes only if farshore refuses it and no message is lost.
 * Then farshore loses the primary too, so that it looks dead. That failover happens, the network heals
 * while every server runs, and the drill passes only if the watchers have saved every message.
 * See: docs/tasks/drills.md "split-brain"; tests/unit/drill/split_brain/test_split_brain.c
 */
#include "split_brain.h"

#include <stdio.h>
#include <string.h>

#include "drill/region_loss/region_return.h"
#include "farshore/base/clock.h"

#define VERDICT_NS (120 * NS_PER_S)
#define CUT_NS (20 * NS_PER_S) /* twice the lab's hold time, so that no guard merely waits for it */
#define WRITES_NS (90 * NS_PER_S)
#define HEAL_NS (300 * NS_PER_S)
#define MIRRORS_NS (60 * NS_PER_S)
#define AUDIT_NS (180 * NS_PER_S) /* an audit reads every message, key and object */
#define BETWEEN_NS (500 * NS_PER_MS)
#define ENOUGH_WRITES 200
#define HEAL_NOISE_NS (10 * NS_PER_S) /* gateways and mirrors reconnect on timers of their own */
#define EXIT_STOP 2
#define EXIT_REFUSED 3
#define VERDICT_GUARD "G1"

struct split_brain {
    int64_t false_downs; /* status lines in which the primary was DOWN */
    int64_t rpo_ns;      /* the most that a promotion would have lost */
    int64_t acked_while_cut, acked_while_isolated;
    int64_t acked_before; /* when the links were last cut */
    bool was_refused, is_counted, is_recovered;
};

static void watch_primary(void *context, struct json_span status)
{
    struct drill *drill = context;
    struct split_brain *own = drill->own;
    own->false_downs += drill_has_verdict(status, drill->report->from, "DOWN") ? 1 : 0;
    for (struct json_list mirrors = json_list(status, "mirrors"); json_list_object(&mirrors);) {
        int64_t ms = 0;
        if (json_get_i64(mirrors.item, "loss.rpo_ms", &ms) && ms * NS_PER_MS > own->rpo_ns) {
            own->rpo_ns = ms * NS_PER_MS;
        }
    }
}

/* Apply a fault to every link of the primary. farshore's own link stays intact. */
static enum fs_status fault_links(struct drill *drill, const char *fault, struct err *err)
{
    TRY(drill_fault(drill, err, fault, "rg1-rg2", NULL));
    return drill->has_arbiter ? drill_fault(drill, err, fault, "rg1-rg3", NULL) : ST_OK;
}

static enum fs_status count_acks(struct drill *drill, int64_t *out, struct err *err)
{
    struct json_span lab;
    enum fs_status status = drill_lab(drill, "status", &lab, err);
    *out = 0;
    for (struct json_list accounts = json_list(lab, "accounts"); json_list_object(&accounts);) {
        *out += (int64_t)json_u64(accounts.item, "workload.acked");
    }
    return status;
}

/* Wait until the primary has acknowledged more writes. *acked counts those since the cut. */
static enum fs_status await_writes(struct drill *drill, int64_t *acked, struct err *err)
{
    const struct split_brain *own = drill->own;
    int64_t first = 0, until_ns = clock_mono_ns() + WRITES_NS;
    TRY(count_acks(drill, &first, err));
    for (int64_t now = first; now < first + ENOUGH_WRITES;) {
        if (clock_mono_ns() > until_ns) {
            return err_set(err, ST_TIMEOUT, "%s acknowledged only %lld writes in %d s",
                           drill->report->from, (long long)(now - first),
                           (int)(WRITES_NS / NS_PER_S));
        }
        drill_pause(&drill->runner, BETWEEN_NS);
        TRY(count_acks(drill, &now, err));
        *acked = now - own->acked_before;
    }
    return ST_OK;
}

/* ---- the partition ---- */

static enum fs_status cut(struct drill *drill, struct drill_phase *phase, struct err *err)
{
    struct split_brain *own = drill->own;
    own->rpo_ns = DRILL_UNKNOWN;
    drill->runner.on_line = watch_primary;
    drill->runner.context = drill;
    /* A stalled leaf node connection stays listed for minutes, which is the harder case. */
    bool is_stall = drill->settings->domains != NULL;
    drill_note(phase, "%s; its clients and farshore still reach rg1",
               is_stall ? "the link of rg1 carries nothing" : "rg1 reaches neither rg2 nor rg3");
    TRY(fault_links(drill, is_stall ? "stall" : "cut", err));
    return count_acks(drill, &own->acked_before, err);
}

static enum fs_status verdict(struct drill *drill, struct drill_phase *phase, struct err *err)
{
    const char *region = drill->report->from;
    TRY(drill_await_verdict(drill, region, "PARTITION", VERDICT_NS, err));
    drill_note(phase, "the verdict of %s is PARTITION", region);
    drill_measure(drill->report, phase,
                  (struct drill_measurement){.name = "PARTITION",
                                             .value = drill_elapsed_ns(drill),
                                             .objective = drill_objective(drill, "detection")});
    return ST_OK;
}

static enum fs_status writes(struct drill *drill, struct drill_phase *phase, struct err *err)
{
    struct split_brain *own = drill->own;
    drill_pause(&drill->runner, CUT_NS - drill_elapsed_ns(drill));
    enum fs_status status = await_writes(drill, &own->acked_while_cut, err);
    drill_note(phase, "%s has acknowledged %lld writes since the cut", drill->report->from,
               (long long)own->acked_while_cut);
    return status;
}

/* ---- the failover that must not happen ---- */

enum fs_status split_brain_check_plan(struct drill_report *report, const char *attempt,
                                      struct json_span plan, int code, struct err *err)
{
    static const struct drill_column columns[] = {{"attempt", "attempt", DRILL_TEXT},
                                                  {"guard", "guard", DRILL_TEXT},
                                                  {"title", "title", DRILL_TEXT},
                                                  {"text", "reason", DRILL_TEXT},
                                                  {0}};
    bool has_verdict_guard = false;
    for (struct json_list guards = json_list(plan, "guards"); json_list_object(&guards);) {
        struct drill_cell row[4] = {drill_text_cell(attempt)};
        if (!json_is_text(guards.item, "state", "STOP")) {
            continue;
        }
        (void)json_get_text(guards.item, "id", row[1].text, sizeof(row[1].text));
        (void)json_get_text(guards.item, "title", row[2].text, sizeof(row[2].text));
        (void)json_get_text(guards.item, "text", row[3].text, sizeof(row[3].text));
        drill_table_add(drill_table(report, "guards", "Guards that refused the failover", columns),
                        row);
        if (strcmp(row[1].text, VERDICT_GUARD) == 0 && !json_is_true(guards.item, "waivable")) {
            has_verdict_guard = true;
        }
    }
    if (code != EXIT_STOP || !has_verdict_guard) {
        return err_set(err, ST_CORRUPT,
                       "%s: the guard " VERDICT_GUARD
                       " did not stop the plan, which exited with %d",
                       attempt, code);
    }
    return ST_OK;
}

enum fs_status split_brain_check_run(const char *attempt, const char *output, int code,
                                     struct err *err)
{
    struct json_span end = json_span_text(NULL);
    char text[DRILL_TEXT_BYTES] = "";
    for (const char *line = output; *line != '\0'; line += strspn(line, "\n")) {
        end = json_span(line, strcspn(line, "\n"));
        line += end.length;
        if (json_has(end, "step")) {
            char step[DRILL_NAME_BYTES] = "";
            (void)json_get_text(end, "step", step, sizeof(step));
            return err_set(err, ST_CORRUPT, "%s: the run was not refused before its step %s",
                           attempt, step);
        }
    }
    if (code != EXIT_REFUSED || !json_is_text(end, "result", "REFUSED")) {
        return err_set(err, ST_CORRUPT, "%s: the run was not refused, and exited with %d", attempt,
                       code);
    }
    (void)json_get_text(end, "text", text, sizeof(text));
    return strncmp(text, VERDICT_GUARD " ", strlen(VERDICT_GUARD " ")) == 0
               ? ST_OK
               : err_set(err, ST_CORRUPT,
                         "%s: the run was refused, but not by " VERDICT_GUARD ": %s", attempt,
                         text);
}

static enum fs_status try_failover(struct drill *drill, const char *attempt,
                                   const char *const *words, struct err *err)
{
    struct json_span plan, end;
    int code = 0;
    TRY(drill_query(drill, "plan", words, &plan, &code, err));
    TRY(split_brain_check_plan(drill->report, attempt, plan, code, err));
    TRY(drill_try_run(drill, words, plan, &end, &code, err));
    return split_brain_check_run(attempt, drill->runner.output.text, code, err);
}

static enum fs_status refuse(struct drill *drill, struct drill_phase *phase, struct err *err)
{
    static const char *const plain[] = {"failover", NULL};
    static const char *const insistent[] = {"failover", "--assert-death", "drill", NULL};
    struct split_brain *own = drill->own;
    enum fs_status status = try_failover(drill, "failover", plain, err);
    if (status == ST_OK) {
        status = try_failover(drill, "with --assert-death", insistent, err);
    }
    own->was_refused = status == ST_OK;
    drill_note(phase,
               VERDICT_GUARD " stopped both plans, and refused both runs before their first step; "
                             "%s still accepts writes",
               drill->report->from);
    TRY(status);
    return await_writes(drill, &own->acked_while_cut, err);
}

/* ---- afterwards ---- */

static enum fs_status heal(struct drill *drill, struct drill_phase *phase, struct err *err)
{
    const struct split_brain *own = drill->own;
    struct drill_report *report = drill->report;
    int64_t healed_ns = drill_elapsed_ns(drill);
    TRY(fault_links(drill, "heal", err));
    TRY(drill_await_healthy(drill, HEAL_NS, err));
    drill_note(phase, "every region is OK, and every mirror has caught up");
    drill_measure(report, phase,
                  (struct drill_measurement){.name = "recovery",
                                             .value = drill_elapsed_ns(drill) - healed_ns,
                                             .noise = HEAL_NOISE_NS});
    drill_measure(report, phase,
                  (struct drill_measurement){.name = "worst RPO",
                                             .value = own->rpo_ns,
                                             .objective = drill_objective(drill, "rpo"),
                                             .noise = HEAL_NOISE_NS});
    drill_measure(report, phase,
                  (struct drill_measurement){.name = "false DOWN",
                                             .value = own->false_downs,
                                             .unit = DRILL_COUNT,
                                             .objective = DRILL_LIMIT(0)});
    return ST_OK;
}

static void add_count(struct drill *drill, const struct drill_phase *phase, const char *copy,
                      int64_t missing, int64_t twice)
{
    struct drill_measurement count = {.unit = DRILL_COUNT, .objective = DRILL_LIMIT(0)};
    (void)snprintf(count.name, sizeof(count.name), "missing in %s", copy);
    count.value = missing;
    drill_measure(drill->report, phase, count);
    (void)snprintf(count.name, sizeof(count.name), "twice in %s", copy);
    count.value = twice;
    drill_measure(drill->report, phase, count);
}

/* The workload still runs, so the newest message may be in flight: only a lasting gap counts. */
static enum fs_status audit_mirrors(struct drill *drill, struct json_span *audit, struct err *err)
{
    const char *const words[] = {"lab", "audit", "--dir", drill->lab, "--mirrors", "--json", NULL};
    int64_t until_ns = clock_mono_ns() + MIRRORS_NS;
    while (true) {
        int code = 0;
        TRY(drill_command_json(&drill->runner, words, AUDIT_NS, audit, &code, err));
        if (json_u64(*audit, "missing") == 0 || clock_mono_ns() > until_ns) {
            return ST_OK;
        }
        drill_pause(&drill->runner, BETWEEN_NS);
    }
}

static enum fs_status count(struct drill *drill, struct drill_phase *phase, struct err *err)
{
    struct split_brain *own = drill->own;
    const struct drill_messages *messages = &drill->report->messages;
    struct json_span audit;
    TRY(drill_audit(drill, err));
    TRY(audit_mirrors(drill, &audit, err));
    add_count(drill, phase, "origins", messages->missing_at_end, messages->twice);
    add_count(drill, phase, "mirrors", (int64_t)json_u64(audit, "missing"),
              (int64_t)json_u64(audit, "twice"));
    own->is_counted = drill_missed(drill->report, phase) == NULL;
    drill_note(phase,
               "looked for %lld acknowledged messages by their ids; names, regions, subjects and "
               "consumers are as before",
               (long long)messages->acked);
    return ST_OK;
}

/* ---- the outage that looks like a death ---- */

static enum fs_status cut_off(struct drill *drill, struct split_brain *own, const char *region,
                              const char *expected, struct err *err)
{
    TRY(drill_fault(drill, err, "stall", "rg1-here", NULL));
    TRY(fault_links(drill, "stall", err));
    TRY(count_acks(drill, &own->acked_before, err));
    return drill_await_verdict(drill, region, expected, VERDICT_NS, err);
}

static enum fs_status isolate(struct drill *drill, struct drill_phase *phase, struct err *err)
{
    struct split_brain *own = drill->own;
    const char *region = drill->report->from;
    /* No quorum stops a domain, so its silence is not enough for DOWN. */
    const char *expected = drill->settings->domains != NULL ? "SUSPECT" : "DOWN";
    drill->runner.on_line = NULL;
    enum fs_status status = cut_off(drill, own, region, expected, err);
    drill_note(phase, "only its clients reach %s, and its verdict is %s", region, expected);
    return status;
}

static enum fs_status fail_over(struct drill *drill, struct drill_phase *phase, struct err *err)
{
    struct split_brain *own = drill->own;
    const char *const words[] = {
        "failover", drill->settings->domains != NULL ? "--assert-death" : NULL, "drill", NULL};
    TRY(drill_run_plan(drill, phase, words, err));
    if (drill->settings->domains != NULL) { /* the watchers must fence alone */
        const struct drill_report *report = drill->report;
        const char *const stop[] = {"keep", "--stop", report->runs[report->run_count - 1].run,
                                    NULL};
        TRY(drill_succeed(drill, stop, VERDICT_NS, err));
    }
    return await_writes(drill, &own->acked_while_isolated, err);
}

/* True once no server of the old region has a stream that accepts the writes. */
static bool is_harmless(void *context, struct json_span seen)
{
    const char *region = ((const struct drill *)context)->report->from;
    struct json_span moved = drill_find_row(json_list(seen, "moved"), "region", region);
    return drill_has_verdict(seen, region, "OK") &&
           (moved.length == 0 || json_is_text(moved, "state", "FENCED"));
}

/* The servers cannot list the streams while one that its watcher has restarted catches up. */
static enum fs_status audit_returned(struct drill *drill, struct json_span *audit, struct err *err)
{
    int64_t until_ns = clock_mono_ns() + MIRRORS_NS;
    enum fs_status status = drill_lab(drill, "audit", audit, err);
    while (status == ST_IO && clock_mono_ns() < until_ns) {
        err_reset(err);
        drill_pause(&drill->runner, BETWEEN_NS);
        status = drill_lab(drill, "audit", audit, err);
    }
    return status;
}

static enum fs_status reconnect(struct drill *drill, struct drill_phase *phase, struct err *err)
{
    struct drill_messages *messages = &drill->report->messages;
    struct json_span audit;
    region_return_await_snapshot(drill);
    TRY(fault_links(drill, "heal", err));
    TRY(drill_fault(drill, err, "heal", "rg1-here", NULL));
    TRY(drill_await(&drill->runner, "the old region is not OK, or has its old streams", is_harmless,
                    drill, HEAL_NS, err));
    TRY(audit_returned(drill, &audit, err));
    messages->missing = (int64_t)json_u64(audit, "missing");
    drill_note(phase, "%s is OK, and only it has %lld acknowledged messages", drill->report->from,
               (long long)messages->missing);
    return messages->missing > 0
               ? ST_OK
               : drill_cannot_measure(drill, err, "%s had no unreplicated message",
                                      drill->report->from);
}

static enum fs_status recover(struct drill *drill, struct drill_phase *phase, struct err *err)
{
    static const char *const words[] = {"reconcile", NULL};
    struct split_brain *own = drill->own;
    TRY(drill_run_plan(drill, phase, words, err));
    TRY(drill_audit_content(drill, err));
    own->is_recovered = true;
    return ST_OK;
}

static void conclude(struct drill *drill)
{
    char value[DRILL_VALUE_BYTES];
    const struct split_brain *own = drill->own;
    if (own->acked_while_cut > 0) {
        drill_conclude(drill->report, "%s acknowledged %s writes while it was cut off.",
                       drill->report->from,
                       drill_value_text(value, DRILL_COUNT, own->acked_while_cut));
    }
    if (own->was_refused) {
        drill_conclude(drill->report, "The guard " VERDICT_GUARD
                                      " refused the failover, also with --assert-death.");
    }
    if (own->is_counted) {
        drill_conclude(drill->report, "After the links were healed, every acknowledged message was "
                                      "in its origin and in its mirror exactly once.");
    }
    if (own->is_recovered) {
        drill_conclude(drill->report,
                       "Cut off from farshore too, %s was failed over, and acknowledged %s more "
                       "writes. After the links were healed, the reconcile recovered them all.",
                       drill->report->from,
                       drill_value_text(value, DRILL_COUNT, own->acked_while_isolated));
    }
}

static const struct drill_step phases[] = {
    {"cut", "cut the primary off from the other regions", .run = cut},
    {"verdict", "wait for the verdict PARTITION", .run = verdict},
    {"writes", "verify that the primary still accepts writes", .run = writes},
    {"refuse", "try a failover, which must be refused", .run = refuse},
    {"heal", "heal the links, and wait for the mirrors", .run = heal},
    {"count", "verify that origins and mirrors have every message once", .run = count},
    {"isolate", "cut the primary off from farshore too", .run = isolate, .needs_gate = true},
    {"failover", "fail over while the primary accepts writes", .run = fail_over},
    {"reconnect", "heal the links, and restart no server", .run = reconnect},
    {"reconcile", "recover every message that only the old primary has", .run = recover},
    {0},
};

static const struct drill_objective_spec objectives[] = {
    {"detection", DRILL_TIME, NS_PER_MINUTE}, DRILL_RPO, {0}};

static const struct drill_kind across_domains = {
    .name = "split-brain",
    .title = "split brain, across JetStream domains",
    .lab = {.keeps_names = true, .options = {"--no-dns"}},
    .objectives = objectives,
    .phases = phases,
    .own_bytes = sizeof(struct split_brain),
    .finish = conclude,
};

const struct drill_kind drill_split_brain = {
    .name = "split-brain",
    .title = "split brain",
    .summary = "cut off a primary that keeps writing, fail over, and recover its writes",
    .lab = {.keeps_names = true,
            .needs_arbiter = true,
            .options = {"--no-dns", "--no-tail-mirrors"}},
    .across_domains = &across_domains,
    .objectives = objectives,
    .phases = phases,
    .own_bytes = sizeof(struct split_brain),
    .finish = conclude,
};
