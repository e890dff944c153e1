/*
 * drill_phases.c - the loss of a region, phase by phase.
 *
 * How:   PHASES is the whole story: a name, and the function that makes it, knows what must be true
 *        behind it, and measures. The first that fails ends the drill.
 * Rules: each wait has a limit. What only the lab can do (kill, start) are its own commands.
 * See:   docs/LAB.md "Drills"
 */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "drill_work.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/base/text.h"

#define UP_NS (300 * NS_PER_S)
#define WELL_NS (120 * NS_PER_S)
#define FAULT_NS (30 * NS_PER_S)
#define DOWN_NS (120 * NS_PER_S)
#define RETURN_NS (300 * NS_PER_S)
#define LEAD_NS (60 * NS_PER_S)
#define BETWEEN_NS (200 * NS_PER_MS)
#define OBSERVED_NS (12 * NS_PER_S) /* an observer writes everything down each 10 s */

/* ---- what is seen ---- */

/* The row of a list whose member key is value; a missing value when there is none. */
static struct json_span find_row(struct json_list rows, const char *key, const char *value)
{
    while (json_list_object(&rows)) {
        if (json_is_text(rows.item, key, value)) {
            return rows.item;
        }
    }
    return json_span_text(NULL);
}

static bool has_verdict(struct json_span seen, const char *region, const char *verdict)
{
    return json_is_text(find_row(json_list(seen, "regions"), "name", region), "verdict", verdict);
}

static bool are_all(struct json_list rows, const char *key, const char *value)
{
    bool is_any = false;
    while (json_list_object(&rows)) {
        if (!json_is_text(rows.item, key, value)) {
            return false;
        }
        is_any = true;
    }
    return is_any;
}

/* All is well, and the observer has been here for long enough to know every consumer. */
static bool is_well(void *context, struct json_span seen)
{
    int64_t since_ns = 0, now_ns = 0;
    (void)context;
    return are_all(json_list(seen, "regions"), "verdict", "OK") &&
           are_all(json_list(seen, "mirrors"), "state", "CAUGHT UP") &&
           json_is_text(seen, "observer.state", "ALIVE") &&
           json_get_time(seen, "observer.since", &since_ns) &&
           json_get_time(seen, "time", &now_ns) && since_ns > 0 && now_ns - since_ns >= OBSERVED_NS;
}

/* ---- before ---- */

void drill_say(const struct drill *drill, const char *format, ...)
{
    char time[DURATION_TEXT_BYTES] = "";
    va_list args;
    va_start(args, format);
    if (drill->killed_mono_ns > 0) {
        (void)duration_print_lag(time, clock_mono_ns() - drill->killed_mono_ns);
    }
    (void)fprintf(stderr, "drill: %6s  ", time);
    (void)vfprintf(stderr, format, args);
    (void)fputc('\n', stderr);
    va_end(args);
}

/* A command of the lab that has nothing to tell but why it failed. */
static enum fs_status make_lab(struct drill *drill, const char *const *words, int64_t limit_ns,
                               struct err *err)
{
    char last[DRILL_TEXT_BYTES];
    int code = 0;
    enum fs_status status = drill_command(&drill->hands, words, limit_ns, &code, err);
    if (status == ST_OK && code != 0) {
        drill_last_words(&drill->hands, last, sizeof(last));
        status = err_set(err, ST_REFUSED, "%s", last);
    }
    return status;
}

static bool keeps_names(const struct drill *drill)
{
    return drill->report->names == DRILL_NAMES_KEPT;
}

/* The lab ignores --keep-names with a server that is too old, so its status has the answer. */
static enum fs_status read_names(struct drill *drill, struct err *err)
{
    struct json_span lab;
    enum fs_status status = drill_lab(drill, "status", &lab, err);
    if (status == ST_OK) {
        drill->report->names = json_is_true(lab, "keep_names") ? DRILL_NAMES_KEPT
                               : drill->wants_names            ? DRILL_NAMES_OLD_SERVER
                                                               : DRILL_NAMES_NOT_WANTED;
        drill_say(drill, "%s", drill_names_text(drill->report->names));
    }
    return status;
}

static enum fs_status start_lab(struct drill *drill, struct err *err)
{
    char accounts[NUMBER_TEXT_BYTES];
    const char *words[13] = {"lab", "up", "--dir", drill->lab};
    size_t count = 4;
    if (drill->nats_server != NULL) {
        words[count++] = "--nats-server";
        words[count++] = drill->nats_server;
    }
    if (drill->auth != NULL) {
        words[count++] = "--auth";
        words[count++] = drill->auth;
    }
    if (drill->accounts.is_given) {
        (void)number_print_i64(accounts, drill->accounts.value);
        words[count++] = "--accounts";
        words[count++] = accounts;
    }
    if (drill->wants_names) {
        words[count++] = "--keep-names";
    }
    words[count] = drill->has_tls ? "--tls" : NULL;
    drill_say(drill, "start a lab: two regions and an arbiter, under load");
    return make_lab(drill, words, UP_NS, err);
}

enum fs_status drill_prepare(struct drill *drill, struct err *err)
{
    static const char well[] = "a region is not OK, a mirror lags, or the observer is not running";
    struct json_span audit;
    enum fs_status status = start_lab(drill, err);
    status = status == ST_OK ? read_names(drill, err) : status;
    status = status == ST_OK ? drill_watch(&drill->hands, drill->config, err) : status;
    status =
        status == ST_OK ? drill_await(&drill->hands, well, is_well, NULL, WELL_NS, err) : status;
    if (status == ST_OK && keeps_names(drill)) {
        status = drill_await_clients(drill, NULL, 0, err);
    }
    status = status == ST_OK ? drill_lab(drill, "audit", &audit, err) : status;
    if (status == ST_OK) {
        struct json_list servers = json_list(json_span_buf(&drill->hands.seen), "servers");
        if (json_list_object(&servers)) {
            (void)json_get_text(servers.item, "version", drill->report->server,
                                sizeof(drill->report->server));
        }
        strbuf_put_bytes(&drill->before, audit.text, audit.length);
    }
    return status;
}

/* ---- the phases ---- */

static enum fs_status make_kill(struct drill *drill, struct drill_phase *phase, struct err *err)
{
    drill->report->at_ns = clock_wall_ns();
    drill->killed_mono_ns = clock_mono_ns();
    (void)snprintf(phase->text, sizeof(phase->text), "SIGKILL to every server of %s",
                   drill->report->from);
    const char *const words[] = {"lab", "fault", "--dir", drill->lab, "kill", drill->report->from,
                                 NULL};
    return make_lab(drill, words, FAULT_NS, err);
}

struct verdict_wait {
    const struct drill *drill;
    int64_t suspect_ns, down_ns;
};

static bool is_down(void *context, struct json_span seen)
{
    struct verdict_wait *wait = context;
    int64_t now_ns = clock_mono_ns() - wait->drill->killed_mono_ns;
    const char *region = wait->drill->report->from;
    bool is_found = has_verdict(seen, region, "DOWN");
    if (wait->suspect_ns < 0 && (is_found || has_verdict(seen, region, "SUSPECT"))) {
        wait->suspect_ns = now_ns;
    }
    wait->down_ns = now_ns;
    return is_found;
}

static enum fs_status make_verdict(struct drill *drill, struct drill_phase *phase, struct err *err)
{
    struct verdict_wait wait = {.drill = drill, .suspect_ns = -1, .down_ns = -1};
    char suspect[DURATION_TEXT_BYTES], down[DURATION_TEXT_BYTES];
    enum fs_status status =
        drill_await(&drill->hands, "the verdict is not DOWN", is_down, &wait, DOWN_NS, err);
    if (status == ST_OK) {
        (void)duration_print_lag(suspect, wait.suspect_ns);
        (void)duration_print_lag(down, wait.down_ns);
        (void)snprintf(phase->text, sizeof(phase->text), "SUSPECT after %s, DOWN after %s", suspect,
                       down);
        phase->figures[0] = (struct drill_figure){.name = "DOWN", .was_ns = wait.down_ns};
    }
    return status;
}

/* The longest time without an acknowledgement, and the last begin, of a phase's gaps; -1: none. */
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

static void say_outages(const struct drill *drill, const struct drill_phase *phase)
{
    for (size_t i = 0; i < drill->report->outage_count; i++) {
        const struct drill_outage *outage = &drill->report->outages[i];
        char pause[DURATION_TEXT_BYTES];
        (void)duration_print_lag(pause, outage->pause_ns);
        if (outage->phase == phase->name && outage->down == 0) {
            drill_say(drill, "%-9s %s: %s%s", "", outage->kind->title,
                      outage->pause_ns > 0 ? "working again after " : "not interrupted",
                      outage->pause_ns > 0 ? pause : "");
        }
    }
}

/* Run a verb that moves the streams, and measure what it does to the clients after since_ms. */
static enum fs_status move_streams(struct drill *drill, struct drill_phase *phase, const char *verb,
                                   int64_t since_ms, struct err *err)
{
    const char *const words[] = {verb, NULL};
    int64_t gap_ns = -1, since_ns = -1, objective_ns = drill->objectives.stream_rto_ns;
    enum fs_status status = drill_run_plan(drill, phase, words, err);
    if (status == ST_OK) {
        status = keeps_names(drill) ? drill_await_clients(drill, phase, since_ms, err)
                                    : drill_await_writes(drill, phase, since_ms, err);
    }
    find_worst_gap(drill, phase->name, &gap_ns, &since_ns);
    if (status == ST_OK && gap_ns < 0) {
        gap_ns = 0; /* no publisher was interrupted */
    }
    phase->figures[0] = (struct drill_figure){
        .name = "streams RTO", .was_ns = gap_ns, .objective_ns = objective_ns};
    if (keeps_names(drill)) {
        phase->figures[1] =
            (struct drill_figure){.name = "clients RTO",
                                  .was_ns = drill_longest_pause(drill->report, phase->name),
                                  .objective_ns = objective_ns};
        say_outages(drill, phase);
    }
    return status;
}

static enum fs_status make_failover(struct drill *drill, struct drill_phase *phase, struct err *err)
{
    return move_streams(drill, phase, "failover", drill->report->at_ns / NS_PER_MS, err);
}

/*
 * Streams that take writes are of no use to clients who are still sent to the dead region. The
 * workload queries each DNS server several times a second, and `lab status` has since when its
 * answer is what it is.
 */

/* Moments after the kill at which they began to lead elsewhere; -1: not yet. */
struct leads {
    int count, moved;
    int64_t primary_ns, zone_ns, resolver_ns; /* zone: the last of the zone's servers */
};

static void take_leads(const struct drill *drill, struct json_span status, struct leads *out)
{
    *out = (struct leads){.primary_ns = -1, .zone_ns = -1, .resolver_ns = -1};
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

static enum fs_status make_dns(struct drill *drill, struct drill_phase *phase, struct err *err)
{
    int64_t until_ns = clock_mono_ns() + LEAD_NS;
    int64_t gap_ns = -1, since_ns = -1;
    enum fs_status status = ST_OK;
    struct leads leads = {.count = 0};
    do {
        struct json_span json;
        drill_pause(&drill->hands, leads.count > 0 ? BETWEEN_NS : 0);
        status = drill_lab(drill, "status", &json, err);
        take_leads(drill, json, &leads);
        if (status == ST_OK && leads.moved < leads.count && clock_mono_ns() > until_ns) {
            status = err_set(err, ST_TIMEOUT, "%d of %d DNS servers still point to %s",
                             leads.count - leads.moved, leads.count, drill->report->from);
        }
    } while (status == ST_OK && leads.moved < leads.count);
    if (status != ST_OK || leads.count == 0) {
        (void)snprintf(phase->text, sizeof(phase->text),
                       "the lab has no DNS: its clients know every server");
        return status;
    }
    find_worst_gap(drill, "failover", &gap_ns, &since_ns);
    phase->figures[0] = (struct drill_figure){.name = "provider", .was_ns = leads.primary_ns};
    phase->figures[1] = (struct drill_figure){.name = "AUTH n/n", .was_ns = leads.zone_ns};
    phase->figures[2] = (struct drill_figure){.name = "resolver", .was_ns = leads.resolver_ns};
    phase->figures[3] = (struct drill_figure){.name = "clients", .was_ns = since_ns};
    (void)snprintf(phase->text, sizeof(phase->text),
                   "DNS points to %s, and every client writes there", drill->report->to);
    return ST_OK;
}

struct serving_wait {
    const char *region;
    char lack[2 * DRILL_TEXT_BYTES]; /* what is not so yet */
};

/* The standby is well, its application too, and each subject's writes are taken. */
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
                          row.subject[0] != '_'; /* no client's: a restore's own */
        if (is_through && strcmp(row.result, "taken") != 0) {
            (void)snprintf(wait->lack, sizeof(wait->lack), "writes to %s through %s: %s %s",
                           row.subject, row.via, row.result, row.detail);
            return false;
        }
        taken += is_through ? 1 : 0;
    }
    (void)json_get_text(find_row(json_list(seen, "regions"), "name", wait->region), "verdict",
                        verdict, sizeof(verdict));
    (void)snprintf(wait->lack, sizeof(wait->lack), "%s is %s, and accepts writes to %zu subjects",
                   wait->region, verdict, taken);
    return taken > 0 && strcmp(verdict, "OK") == 0;
}

static enum fs_status make_verify(struct drill *drill, struct drill_phase *phase, struct err *err)
{
    struct json_span audit;
    int64_t gap_ns = -1, since_ns = -1, lost_ns = 0;
    struct drill_messages *messages = &drill->report->messages;
    struct serving_wait wait = {.region = drill->report->to};
    enum fs_status status = drill_await(&drill->hands, wait.lack, is_serving, &wait, DOWN_NS, err);
    status = status == ST_OK ? drill_lab(drill, "audit", &audit, err) : status;
    if (status != ST_OK) {
        return status;
    }
    messages->missing = (int64_t)json_u64(audit, "missing");
    find_worst_gap(drill, "failover", &gap_ns, &since_ns);
    if (messages->missing > 0) {
        int64_t oldest_ns = (int64_t)json_u64(audit, "oldest_missing_ms") * NS_PER_MS;
        lost_ns = since_ns - gap_ns - (oldest_ns - drill->report->at_ns);
    }
    phase->figures[0] = (struct drill_figure){
        .name = "API RTO", .was_ns = since_ns, .objective_ns = drill->objectives.api_rto_ns};
    phase->figures[1] = (struct drill_figure){.name = "RPO",
                                              .was_ns = lost_ns > 0 ? lost_ns : 0,
                                              .objective_ns = drill->objectives.rpo_ns};
    (void)snprintf(phase->text, sizeof(phase->text),
                   "%s is OK, its application responds, and every subject accepts writes",
                   drill->report->to);
    return ST_OK;
}

struct return_wait {
    const char *region;
    int64_t strays; /* -1: unknown */
};

static bool is_back(void *context, struct json_span seen)
{
    struct return_wait *wait = context;
    struct json_span moved = find_row(json_list(seen, "moved"), "region", wait->region);
    wait->strays = -1;
    (void)json_get_i64(moved, "strays", &wait->strays);
    return json_is_text(moved, "state", "FENCED") && has_verdict(seen, wait->region, "OK");
}

/* The lab owns its servers, so that `run return` starts them as `plan return` tells people to. */
static enum fs_status bring_back(struct drill *drill, struct err *err)
{
    const char *const words[] = {"--config", drill->config,       "run",    "return",
                                 "--region", drill->report->from, "--json", NULL};
    struct json_span end;
    int code = 0;
    enum fs_status status = drill_ask(&drill->hands, words, RETURN_NS, &end, &code, err);
    return status == ST_OK && code != 0 ? drill_run_failed(end, ST_REFUSED, err) : status;
}

static bool is_region_ok(void *context, struct json_span seen)
{
    return has_verdict(seen, context, "OK");
}

/* The failover deleted the region's old origins, so there is no fence to wait for. */
static enum fs_status start_all_at_once(struct drill *drill, struct drill_phase *phase,
                                        struct err *err)
{
    char *region = drill->report->from;
    const char *const words[] = {"lab", "fault", "--dir", drill->lab, "start", region, NULL};
    enum fs_status status = make_lab(drill, words, FAULT_NS, err);
    (void)snprintf(phase->text, sizeof(phase->text), "%s is OK; its servers started all at once",
                   region);
    return status == ST_OK ? drill_await(&drill->hands, "the old region is not OK", is_region_ok,
                                         region, WELL_NS, err)
                           : status;
}

static enum fs_status make_return(struct drill *drill, struct drill_phase *phase, struct err *err)
{
    struct return_wait wait = {.region = drill->report->from, .strays = -1};
    if (keeps_names(drill)) {
        return start_all_at_once(drill, phase, err);
    }
    enum fs_status status = bring_back(drill, err);
    status = status == ST_OK ? drill_await(&drill->hands, "the old region is not OK, or not fenced",
                                           is_back, &wait, WELL_NS, err)
                             : status;
    if (status != ST_OK) {
        return status;
    }
    if (wait.strays > 0) {
        return err_set(err, ST_CORRUPT, "the old region accepted %lld split-brain writes",
                       (long long)wait.strays);
    }
    (void)snprintf(phase->text, sizeof(phase->text), "%s is back and fenced%s", wait.region,
                   wait.strays == 0 ? ", and accepted no split-brain write" : "");
    return ST_OK;
}

static enum fs_status make_reconcile(struct drill *drill, struct drill_phase *phase,
                                     struct err *err)
{
    static const char *const words[] = {"reconcile", NULL};
    return drill_run_plan(drill, phase, words, err);
}

static enum fs_status make_failback(struct drill *drill, struct drill_phase *phase, struct err *err)
{
    return move_streams(drill, phase, "failback", clock_wall_ns() / NS_PER_MS, err);
}

/* Both come from one writer, so equal values have equal bytes. */
static bool is_same_member(struct json_span a, struct json_span b, const char *key)
{
    a = json_get(a, key);
    b = json_get(b, key);
    return a.length > 0 && a.length == b.length && memcmp(a.text, b.text, a.length) == 0;
}

static bool is_unchanged(struct json_span stream, struct json_span audit)
{
    for (struct json_list now = json_list(audit, "streams"); json_list_object(&now);) {
        if (is_same_member(stream, now.item, "account") &&
            is_same_member(stream, now.item, "name")) {
            return is_same_member(stream, now.item, "region") &&
                   is_same_member(stream, now.item, "mirror_of") &&
                   is_same_member(stream, now.item, "subjects") &&
                   is_same_member(stream, now.item, "consumers");
        }
    }
    return false;
}

static enum fs_status judge_count(const struct drill *drill, struct json_span audit,
                                  struct err *err)
{
    unsigned long long missing = json_u64(audit, "missing");
    unsigned long long unexplained = json_u64(audit, "twice_unexplained");
    int before = 0, after = 0;
    if (missing > 0) {
        return err_set(err, ST_CORRUPT, "%llu acknowledged messages are missing", missing);
    }
    if (unexplained > 0) {
        return err_set(err, ST_CORRUPT,
                       "%llu messages are stored twice, although no client resent them",
                       unexplained);
    }
    for (struct json_list streams = json_list(json_span_buf(&drill->before), "streams");
         json_list_object(&streams); before++) {
        if (!is_unchanged(streams.item, audit)) {
            char account[DRILL_NAME_BYTES] = "", name[DRILL_NAME_BYTES] = "";
            (void)json_get_text(streams.item, "account", account, sizeof(account));
            (void)json_get_text(streams.item, "name", name, sizeof(name));
            return err_set(err, ST_CORRUPT, "%s/%s is not as it was before", account, name);
        }
    }
    for (struct json_list streams = json_list(audit, "streams"); json_list_object(&streams);) {
        after++;
    }
    return before == after
               ? ST_OK
               : err_set(err, ST_CORRUPT, "there are %d streams instead of %d", after, before);
}

static void take_apps(struct json_span audit, struct drill_apps *out)
{
    static const struct json_field bucket_fields[] = {
        {"entries", JSON_AS_I64(struct drill_bucket, entries)},
        {"lost", JSON_AS_I64(struct drill_bucket, lost)},
        {"stale_reads", JSON_AS_I64(struct drill_bucket, stale_reads)},
        {"corrupt_reads", JSON_AS_I64(struct drill_bucket, corrupt_reads)},
        {0},
    };
    out->is_audited = json_get_i64(audit, "work_queue.acked", &out->jobs) &&
                      json_get_i64(audit, "work_queue.lost", &out->jobs_lost) &&
                      json_get_i64(audit, "work_queue.repeated", &out->jobs_repeated) &&
                      json_decode(json_get(audit, "kv"), bucket_fields, &out->kv) &&
                      json_decode(json_get(audit, "object_store"), bucket_fields, &out->objects);
}

static enum fs_status judge_bucket(const char *title, const struct drill_bucket *bucket,
                                   struct err *err)
{
    return bucket->lost + bucket->stale_reads + bucket->corrupt_reads == 0
               ? ST_OK
               : err_set(err, ST_CORRUPT,
                         "the %s lost %lld writes; %lld reads were stale and %lld corrupt", title,
                         (long long)bucket->lost, (long long)bucket->stale_reads,
                         (long long)bucket->corrupt_reads);
}

static enum fs_status judge_apps(const struct drill_apps *apps, struct err *err)
{
    if (!apps->is_audited) {
        return err_set(err, ST_CORRUPT, "the audit did not cover the work queue and the buckets");
    }
    if (apps->jobs_lost > 0) {
        return err_set(err, ST_CORRUPT, "%lld acknowledged jobs are lost",
                       (long long)apps->jobs_lost);
    }
    enum fs_status status = judge_bucket("KV bucket", &apps->kv, err);
    return status == ST_OK ? judge_bucket("object store", &apps->objects, err) : status;
}

static enum fs_status make_count(struct drill *drill, struct drill_phase *phase, struct err *err)
{
    struct json_span audit;
    struct drill_messages *messages = &drill->report->messages;
    enum fs_status status = drill_lab(drill, "audit", &audit, err);
    if (status != ST_OK) {
        return status;
    }
    messages->acked = (int64_t)json_u64(audit, "acked");
    messages->missing_at_end = (int64_t)json_u64(audit, "missing");
    messages->twice = (int64_t)json_u64(audit, "twice");
    (void)snprintf(phase->text, sizeof(phase->text),
                   "every message is stored; names, regions, subjects and consumers are as before");
    take_apps(audit, &drill->report->apps);
    status = judge_count(drill, audit, err);
    return status == ST_OK && keeps_names(drill) ? judge_apps(&drill->report->apps, err) : status;
}

static const struct {
    const char *name;
    const char *says;
    enum fs_status (*make)(struct drill *drill, struct drill_phase *phase, struct err *err);
} PHASES[] = {
    {"kill", "kill the primary region", make_kill},
    {"verdict", "wait for the verdict DOWN", make_verdict},
    {"failover", "fail the streams over to the standby", make_failover},
    {"dns", "point DNS to the standby", make_dns},
    {"verify", "verify the standby, and count the missing messages", make_verify},
    {"return", "start the old region again", make_return},
    {"reconcile", "copy the messages that only the old region has", make_reconcile},
    {"failback", "fail the streams back", make_failback},
    {"count", "verify that every acknowledged message is stored once", make_count},
};
#define PHASE_COUNT (sizeof(PHASES) / sizeof(PHASES[0]))

static bool play_phase(struct drill *drill, size_t i)
{
    struct drill_phase *phase = &drill->report->phases[i];
    struct err err = {.status = ST_OK};
    int64_t begin_ns = clock_mono_ns();
    drill_say(drill, "%-9s %s", PHASES[i].name, PHASES[i].says);
    bool is_done = PHASES[i].make(drill, phase, &err) == ST_OK;
    phase->state = is_done ? DRILL_DONE : DRILL_FAILED;
    phase->begin_ns = i == 0 ? 0 : begin_ns - drill->killed_mono_ns;
    phase->took_ns = clock_mono_ns() - begin_ns;
    if (!is_done) {
        text_copy(phase->text, sizeof(phase->text), err.text);
    }
    drill_say(drill, "%-9s %s%s", "", is_done ? "" : "FAILED: ", phase->text);
    return is_done;
}

void drill_play(struct drill *drill)
{
    drill->report->phase_count = PHASE_COUNT;
    for (size_t i = 0; i < PHASE_COUNT; i++) {
        drill->report->phases[i].name = PHASES[i].name;
    }
    for (size_t i = 0; i < PHASE_COUNT && play_phase(drill, i); i++) {
    }
}
