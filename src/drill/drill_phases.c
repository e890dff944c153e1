/*
 * drill_phases.c - the loss of a region, phase by phase.
 *
 * How:   PHASES is the whole story: a name, and the function that makes it, knows what must be true
 *        behind it, and measures. The first that fails ends the drill.
 * Rules: each wait has a limit. What only the lab can do (kill, start) are its own commands.
 * See:   docs/DRILL.md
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
#define OBSERVED_NS (12 * NS_PER_S) /* an observer writes everything down each 10 s */

/* ---- what is seen ---- */

const cJSON *drill_find(const cJSON *list, const char *key, const char *value)
{
    const cJSON *row = NULL;
    cJSON_ArrayForEach(row, list)
    {
        if (strcmp(drill_text(row, key), value) == 0) {
            return row;
        }
    }
    return NULL;
}

static const char *verdict_of(const cJSON *seen, const char *region)
{
    return drill_text(drill_find(drill_member(seen, "regions"), "name", region), "verdict");
}

static bool are_all(const cJSON *list, const char *key, const char *value)
{
    const cJSON *row = NULL;
    cJSON_ArrayForEach(row, list)
    {
        if (strcmp(drill_text(row, key), value) != 0) {
            return false;
        }
    }
    return cJSON_GetArraySize(list) > 0;
}

static int64_t time_of(const cJSON *json, const char *name)
{
    int64_t at_ns = 0;
    const char *text = drill_text(json, name);
    return time_parse_rfc3339(text, strlen(text), &at_ns) ? at_ns : 0;
}

/* All is well, and the observer has been here for long enough to know every consumer. */
static bool is_well(void *context, const cJSON *seen)
{
    const cJSON *observer = drill_member(seen, "observer");
    int64_t since_ns = time_of(observer, "since");
    (void)context;
    return are_all(drill_member(seen, "regions"), "verdict", "OK") &&
           are_all(drill_member(seen, "mirrors"), "state", "CAUGHT UP") &&
           strcmp(drill_text(observer, "state"), "ALIVE") == 0 && since_ns > 0 &&
           time_of(seen, "time") - since_ns >= OBSERVED_NS;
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

static void take_version(struct drill *drill)
{
    const cJSON *server = cJSON_GetArrayItem(drill_member(drill->hands.seen, "servers"), 0);
    text_copy(drill->report->server, sizeof(drill->report->server), drill_text(server, "version"));
}

/* A command of the lab that has nothing to tell but why it failed. */
static enum fs_status make_lab(struct drill *drill, const char *const *words, int64_t limit_ns,
                               struct err *err)
{
    struct strbuf out;
    char last[DRILL_TEXT_BYTES];
    int code = 0;
    strbuf_init(&out, alloc_heap());
    enum fs_status status = drill_command(&drill->hands, words, limit_ns, &out, &code, err);
    strbuf_destroy(&out);
    if (status == ST_OK && code != 0) {
        drill_last_words(&drill->hands, last, sizeof(last));
        status = err_set(err, ST_REFUSED, "%s", last);
    }
    return status;
}

enum fs_status drill_prepare(struct drill *drill, struct err *err)
{
    static const char well[] = "a region is not OK, a mirror behind, or the observer not at work";
    const struct lab_options *lab = &drill->lab_options;
    char accounts[NUMBER_TEXT_BYTES];
    const char *words[12] = {"lab", "up", "--dir", drill->lab};
    size_t count = 4;
    if (lab->nats_server != NULL) {
        words[count++] = "--nats-server";
        words[count++] = lab->nats_server;
    }
    if (lab->auth != NULL) {
        words[count++] = "--auth";
        words[count++] = lab->auth;
    }
    if (lab->accounts.is_given) {
        (void)number_print_i64(accounts, lab->accounts.value);
        words[count++] = "--accounts";
        words[count++] = accounts;
    }
    words[count] = lab->has_tls ? "--tls" : NULL;
    drill_say(drill, "a lab of its own: two regions and an arbiter, under load");
    enum fs_status status = make_lab(drill, words, UP_NS, err);
    status = status == ST_OK ? drill_watch(&drill->hands, drill->config, err) : status;
    status =
        status == ST_OK ? drill_await(&drill->hands, well, is_well, NULL, WELL_NS, err) : status;
    status = status == ST_OK ? drill_lab(drill, "audit", &drill->before, err) : status;
    if (status == ST_OK) {
        take_version(drill);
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

static bool is_down(void *context, const cJSON *seen)
{
    struct verdict_wait *wait = context;
    int64_t now_ns = clock_mono_ns() - wait->drill->killed_mono_ns;
    const char *verdict = verdict_of(seen, wait->drill->report->from);
    bool is_found = strcmp(verdict, "DOWN") == 0;
    if (wait->suspect_ns < 0 && (is_found || strcmp(verdict, "SUSPECT") == 0)) {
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

void drill_worst(const struct drill *drill, const char *phase, int64_t *gap_ns, int64_t *since_ns)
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

static enum fs_status make_failover(struct drill *drill, struct drill_phase *phase, struct err *err)
{
    static const char *const words[] = {"failover", NULL};
    int64_t gap_ns = -1, since_ns = -1;
    enum fs_status status = drill_run_plan(drill, phase, words, err);
    if (status == ST_OK) {
        status = drill_await_writes(drill, phase, drill->report->at_ns / NS_PER_MS, err);
    }
    drill_worst(drill, phase->name, &gap_ns, &since_ns);
    phase->figures[0] = (struct drill_figure){
        .name = "streams RTO", .was_ns = gap_ns, .objective_ns = drill->objectives.stream_rto_ns};
    return status;
}

struct serving_wait {
    const char *region;
    char lack[DRILL_TEXT_BYTES]; /* what is not so yet */
};

/* The standby is well, its application too, and each subject's writes are taken. */
static bool is_serving(void *context, const cJSON *seen)
{
    struct serving_wait *wait = context;
    const cJSON *row = NULL;
    const char *verdict = verdict_of(seen, wait->region);
    size_t taken = 0;
    cJSON_ArrayForEach(row, drill_member(seen, "writes"))
    {
        bool is_through = strcmp(drill_text(row, "via"), wait->region) == 0 &&
                          drill_text(row, "subject")[0] != '_'; /* no client's: a restore's own */
        if (is_through && strcmp(drill_text(row, "result"), "taken") != 0) {
            (void)snprintf(wait->lack, sizeof(wait->lack), "writes to %s through %s: %s %s",
                           drill_text(row, "subject"), wait->region, drill_text(row, "result"),
                           drill_text(row, "detail"));
            return false;
        }
        taken += is_through ? 1 : 0;
    }
    (void)snprintf(wait->lack, sizeof(wait->lack), "%s is %s, and takes %zu subjects", wait->region,
                   verdict, taken);
    return taken > 0 && strcmp(verdict, "OK") == 0;
}

static enum fs_status make_verify(struct drill *drill, struct drill_phase *phase, struct err *err)
{
    cJSON *audit = NULL;
    int64_t gap_ns = -1, since_ns = -1, lost_ns = 0;
    struct drill_messages *messages = &drill->report->messages;
    struct serving_wait wait = {.region = drill->report->to};
    enum fs_status status = drill_await(&drill->hands, wait.lack, is_serving, &wait, DOWN_NS, err);
    status = status == ST_OK ? drill_lab(drill, "audit", &audit, err) : status;
    if (status != ST_OK) {
        return status;
    }
    messages->missing = drill_number(audit, "missing");
    drill_worst(drill, "failover", &gap_ns, &since_ns);
    if (messages->missing > 0) {
        int64_t oldest_ns = drill_number(audit, "oldest_missing_ms") * NS_PER_MS;
        lost_ns = since_ns - gap_ns - (oldest_ns - drill->report->at_ns);
    }
    cJSON_Delete(audit);
    phase->figures[0] = (struct drill_figure){
        .name = "API RTO", .was_ns = since_ns, .objective_ns = drill->objectives.api_rto_ns};
    phase->figures[1] = (struct drill_figure){.name = "RPO",
                                              .was_ns = lost_ns > 0 ? lost_ns : 0,
                                              .objective_ns = drill->objectives.rpo_ns};
    (void)snprintf(phase->text, sizeof(phase->text),
                   "%s is OK, its application answers, each subject takes writes",
                   drill->report->to);
    return ST_OK;
}

struct return_wait {
    const char *region;
    int64_t strays; /* -1: unknown */
};

static bool is_back(void *context, const cJSON *seen)
{
    struct return_wait *wait = context;
    const cJSON *moved = drill_find(drill_member(seen, "moved"), "region", wait->region);
    const cJSON *strays = drill_member(moved, "strays");
    wait->strays = cJSON_IsNumber(strays) ? drill_number(moved, "strays") : -1;
    return strcmp(drill_text(moved, "state"), "FENCED") == 0 &&
           strcmp(verdict_of(seen, wait->region), "OK") == 0;
}

/* The lab owns its servers, so that `run return` starts them as `plan return` tells people to. */
static enum fs_status bring_back(struct drill *drill, struct err *err)
{
    const char *const words[] = {"--config", drill->config,       "run",    "return",
                                 "--region", drill->report->from, "--json", NULL};
    cJSON *end = NULL;
    int code = 0;
    enum fs_status status = drill_ask(&drill->hands, words, RETURN_NS, &end, &code, err);
    if (status == ST_OK && code != 0) {
        status =
            err_set(err, ST_REFUSED, "%s: %s", drill_text(end, "result"), drill_text(end, "text"));
    }
    cJSON_Delete(end);
    return status;
}

static enum fs_status make_return(struct drill *drill, struct drill_phase *phase, struct err *err)
{
    struct return_wait wait = {.region = drill->report->from, .strays = -1};
    enum fs_status status = bring_back(drill, err);
    status = status == ST_OK ? drill_await(&drill->hands, "the old region is not OK, or not fenced",
                                           is_back, &wait, WELL_NS, err)
                             : status;
    if (status != ST_OK) {
        return status;
    }
    if (wait.strays > 0) {
        return err_set(err, ST_CORRUPT, "it took %lld writes that had moved",
                       (long long)wait.strays);
    }
    (void)snprintf(phase->text, sizeof(phase->text), "%s is back and fenced%s", wait.region,
                   wait.strays == 0 ? ", and took no write that had moved" : "");
    return ST_OK;
}

static const struct {
    const char *name;
    const char *says;
    enum fs_status (*make)(struct drill *drill, struct drill_phase *phase, struct err *err);
} PHASES[] = {
    {"kill", "the region is killed", make_kill},
    {"verdict", "until farshore calls it DOWN", make_verdict},
    {"failover", "its streams move to the standby", make_failover},
    {"dns", "clients are led to the standby", drill_dns},
    {"verify", "is the standby well, and what is missing?", make_verify},
    {"return", "the old region starts again", make_return},
    {"reconcile", "what only the old region has is copied", drill_reconcile},
    {"failback", "the streams go home", drill_failback},
    {"count", "is every acknowledged message there, once, and all as it was?", drill_count},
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
