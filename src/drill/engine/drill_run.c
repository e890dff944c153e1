/*
 * drill_run.c - act as an operator in a drill: read a plan, waive its warnings, and run it.
 *
 * Rules: exactly the WARNs that the plan calls waivable are waived, and the report names each. A
 *        STOP gets some time to clear. A refused run has sent nothing, so it is planned again.
 * See:   docs/guide/plan-and-run.md "Plans"
 */
#include <stdio.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"
#include "farshore/drill/drill.h"

#define PLAN_NS (60 * NS_PER_S)
#define RUN_NS (600 * NS_PER_S)
#define UNBLOCK_NS (90 * NS_PER_S) /* for a guard's STOP to clear */
#define WRITES_NS (90 * NS_PER_S)
#define BETWEEN_NS (200 * NS_PER_MS)
#define REF_BYTES 256 /* of "G23:ACCOUNT/STREAM" */
#define PHRASE_BYTES 4096
#define EXIT_STOPPED 2
#define EXIT_REFUSED 3
#define RESUMES 2 /* how often a stopped run is resumed */

struct words {
    const char *rows[DRILL_WORDS + 1];
    size_t count;
    char waivers[DRILL_WORDS][REF_BYTES]; /* storage for the rows that name a guard */
};

/* A row of "guards" in `farshore plan --json`. */
struct guard_row {
    char kind[32];
    char id[REF_BYTES], state[DRILL_NAME_BYTES], title[DRILL_TEXT_BYTES], text[DRILL_TEXT_BYTES];
    bool is_waivable;
};

static const struct json_field guard_fields[] = {
    {"id", JSON_AS_TEXT(struct guard_row, id)},
    {"state", JSON_AS_TEXT(struct guard_row, state)},
    {"title", JSON_AS_TEXT(struct guard_row, title)},
    {"text", JSON_AS_TEXT(struct guard_row, text)},
    {"waivable", JSON_AS_BOOL(struct guard_row, is_waivable)},
    {0},
};

/* The last line of `farshore run --json`. */
struct run_end {
    char run[DRILL_NAME_BYTES], result[DRILL_NAME_BYTES], text[ERR_TEXT_BYTES];
    int64_t keeper;
};

static struct run_end run_end_of(struct json_span json)
{
    static const struct json_field fields[] = {
        {"run", JSON_AS_TEXT(struct run_end, run)},
        {"result", JSON_AS_TEXT(struct run_end, result)},
        {"text", JSON_AS_TEXT(struct run_end, text)},
        {"keeper", JSON_AS_I64(struct run_end, keeper)},
        {0},
    };
    struct run_end end = {.keeper = 0};
    (void)json_decode(json, fields, &end);
    return end;
}

static void add(struct words *words, const char *word)
{
    if (words->count < DRILL_WORDS) {
        words->rows[words->count++] = word;
    }
}

static void begin_words(struct words *words, const struct drill *drill, const char *command,
                        const char *const *more)
{
    *words = (struct words){.count = 0};
    add(words, "--config");
    add(words, drill->config);
    add(words, command);
    for (size_t i = 0; more[i] != NULL; i++) {
        add(words, more[i]);
    }
    add(words, "--json");
}

enum fs_status drill_query(struct drill *drill, const char *command, const char *const *words,
                           struct json_span *json, int *code, struct err *err)
{
    struct words line;
    begin_words(&line, drill, command, words);
    return drill_command_json(&drill->runner, line.rows, PLAN_NS, json, code, err);
}

/* ---- the plan ---- */

/* Set err to the first guard with STOP, or to the reason why there is no plan. */
static enum fs_status refuse_plan(struct json_span plan, struct err *err)
{
    char lack[DRILL_TEXT_BYTES] = "";
    for (struct json_list guards = json_list(plan, "guards"); json_list_object(&guards);) {
        struct guard_row guard = {.id = ""};
        if (json_decode(guards.item, guard_fields, &guard) && strcmp(guard.state, "STOP") == 0) {
            return err_set(err, ST_REFUSED, "%s %s: %s", guard.id, guard.title, guard.text);
        }
    }
    (void)json_get_text(plan, "lack", lack, sizeof(lack));
    return err_set(err, ST_REFUSED, "%s", lack);
}

/* Repeat the plan until no guard stops it, or until until_ns. */
static enum fs_status plan(struct drill *drill, const char *const *words, int64_t until_ns,
                           struct json_span *out, struct err *err)
{
    while (true) {
        int code = 0;
        TRY(drill_query(drill, "plan", words, out, &code, err));
        if (code <= 1) {
            return ST_OK;
        }
        if (clock_mono_ns() > until_ns) {
            return refuse_plan(*out, err);
        }
    }
}

static void record_loss(struct drill_messages *messages, struct json_span plan)
{
    if (!messages->is_predicted && json_is_text(plan, "verb", "failover")) {
        messages->high = -1;
        messages->is_predicted = json_get_i64(plan, "loss.low", &messages->low);
        (void)json_get_i64(plan, "loss.high", &messages->high);
    }
}

static void add_waiver(struct words *line, const char *id)
{
    add(line, "--waive");
    if (line->count < DRILL_WORDS) {
        text_copy(line->waivers[line->count], REF_BYTES, id);
        add(line, line->waivers[line->count]);
    }
}

/* Add --waive for each waivable WARN. With a phase, the report lists each waiver. */
static void waive(struct drill_report *report, const struct drill_phase *phase,
                  struct json_span plan, struct words *line)
{
    struct guard_row last = {.id = ""};
    for (struct json_list guards = json_list(plan, "guards"); json_list_object(&guards);) {
        struct guard_row guard = {.id = ""};
        (void)json_decode(guards.item, guard_fields, &guard);
        (void)json_get_text(guards.item, "reason.kind", guard.kind, sizeof(guard.kind));
        if (strcmp(guard.state, "WARN") != 0 || !guard.is_waivable) {
            continue;
        }
        bool is_same_guard = strcmp(guard.id, last.id) == 0;
        if (is_same_guard && strcmp(guard.kind, last.kind) == 0) {
            continue; /* the same reason for a further stream */
        }
        last = guard;
        if (!is_same_guard) {
            add_waiver(line, guard.id);
        }
        if (phase != NULL && report->waiver_count < DRILL_WAIVERS) {
            struct drill_waiver *row = &report->waivers[report->waiver_count++];
            char text[2 * DRILL_TEXT_BYTES + 2];
            row->phase = phase->name;
            text_copy(row->id, sizeof(row->id), guard.id);
            (void)snprintf(text, sizeof(text), "%s: %s", guard.title, guard.text);
            text_copy(row->text, sizeof(row->text), text);
        }
    }
}

/* ---- the run ---- */

enum fs_status drill_run_failed(struct json_span end, enum fs_status status, struct err *err)
{
    const struct run_end run = run_end_of(end);
    return err_set(err, status, "%s: %s", run.result, run.text);
}

static void record_run(struct drill *drill, const struct drill_phase *phase,
                       const struct run_end *end)
{
    struct drill_report *report = drill->report;
    if (end->keeper > 0 && drill->watchdog_count < DRILL_RUNS) {
        drill->watchdogs[drill->watchdog_count++] = end->keeper;
    }
    if (report->run_count < DRILL_RUNS) {
        struct drill_run *row = &report->runs[report->run_count++];
        row->phase = phase->name;
        text_copy(row->run, sizeof(row->run), end->run);
        (void)snprintf(row->journal, sizeof(row->journal), "%.3900s/farshore/runs/%.64s.jsonl",
                       drill->state, end->run);
    }
}

/* Resume a stopped run, as its output advises. *resumes counts the attempts. */
static enum fs_status resume(struct drill *drill, struct json_span *end, int *code, int *resumes,
                             struct err *err)
{
    enum fs_status status = ST_OK;
    while (status == ST_OK && *code == EXIT_STOPPED && *resumes < RESUMES) {
        const struct run_end stopped = run_end_of(*end);
        const char *const words[] = {"--config", drill->config, "run",    "--resume", stopped.run,
                                     "--reason", "drill",       "--json", NULL};
        drill_log(drill, "%-9s resuming after: %s", "", stopped.text);
        status = drill_command_json(&drill->runner, words, RUN_NS, end, code, err);
        (*resumes)++;
    }
    return status;
}

static enum fs_status run_once(struct drill *drill, const struct drill_phase *phase,
                               const char *const *words, struct json_span plan,
                               struct json_span *end, int *code, struct err *err)
{
    struct words line;
    char phrase[PHRASE_BYTES] = "";
    begin_words(&line, drill, "run", words);
    add(&line, "--reason");
    add(&line, "drill");
    (void)json_get_text(plan, "confirm", phrase, sizeof(phrase));
    if (phrase[0] != '\0') {
        add(&line, "--confirm");
        add(&line, phrase);
    }
    waive(drill->report, phase, plan, &line);
    return drill_command_json(&drill->runner, line.rows, RUN_NS, end, code, err);
}

enum fs_status drill_try_run(struct drill *drill, const char *const *words, struct json_span plan,
                             struct json_span *end, int *code, struct err *err)
{
    return run_once(drill, NULL, words, plan, end, code, err);
}

/* Returns ST_AGAIN if the run was refused before it sent anything. */
static enum fs_status run(struct drill *drill, struct drill_phase *phase, const char *const *words,
                          struct json_span plan, struct err *err)
{
    struct json_span end;
    int code = 0, resumes = 0;
    size_t waivers = drill->report->waiver_count;
    enum fs_status status = run_once(drill, phase, words, plan, &end, &code, err);
    if (status == ST_OK) {
        status = resume(drill, &end, &code, &resumes, err);
    }
    if (status == ST_OK && code != 0) {
        status = drill_run_failed(end, code == EXIT_REFUSED && resumes == 0 ? ST_AGAIN : ST_REFUSED,
                                  err);
    }
    if (status == ST_AGAIN) {
        drill->report->waiver_count = waivers;
    } else if (end.text != NULL) {
        const struct run_end ended = run_end_of(end);
        char text[2 * ERR_TEXT_BYTES];
        record_run(drill, phase, &ended);
        (void)snprintf(text, sizeof(text), "%s%s", ended.text,
                       resumes > 0 ? "; the run had stopped, and was resumed" : "");
        text_copy(phase->text, sizeof(phase->text), text);
    }
    return status;
}

enum fs_status drill_run_plan(struct drill *drill, struct drill_phase *phase,
                              const char *const *words, struct err *err)
{
    int64_t until_ns = clock_mono_ns() + UNBLOCK_NS;
    enum fs_status status = ST_AGAIN;
    while (status == ST_AGAIN) {
        struct json_span made;
        status = plan(drill, words, until_ns, &made, err);
        if (status == ST_OK) {
            record_loss(&drill->report->messages, made);
            status = run(drill, phase, words, made, err);
        }
        if (status == ST_AGAIN && clock_mono_ns() > until_ns) {
            status = ST_REFUSED;
        }
    }
    return status;
}

/* ---- write gaps from `lab status` ---- */

/* Convert a worker's wall time to the time since the first phase. */
static int64_t since_start_ns(const struct drill *drill, int64_t at_ms)
{
    return at_ms * NS_PER_MS - drill->report->at_ns;
}

/*
 * Fill a row for each subject of one account, after the count rows filled so far. Returns the new
 * count, or 0 when a subject has not changed its stream since then.
 */
static size_t take_account_gaps(struct drill *drill, const struct drill_phase *phase,
                                struct json_span account, int64_t since_ms, size_t count)
{
    static const struct json_field fields[] = {
        {"subject", JSON_AS_TEXT(struct drill_gap, subject)},
        {"before", JSON_AS_TEXT(struct drill_gap, before)},
        {"stream", JSON_AS_TEXT(struct drill_gap, after)},
        {0},
    };
    for (struct json_list takers = json_list(account, "workload.worker.taken");
         json_list_object(&takers);) {
        size_t at = drill->report->gap_count + count;
        int64_t taken_ms = (int64_t)json_u64(takers.item, "since_ms");
        if (taken_ms <= since_ms || at >= DRILL_GAPS) {
            return 0;
        }
        struct drill_gap *gap = &drill->report->gaps[at];
        *gap = (struct drill_gap){
            .phase = phase->name,
            .until_ns = since_start_ns(drill, (int64_t)json_u64(takers.item, "until_ms")),
            .since_ns = since_start_ns(drill, taken_ms)};
        (void)json_decode(takers.item, fields, gap);
        count++;
    }
    return count;
}

/* The number of rows filled; 0 until every subject of every account has changed its stream. */
static size_t take_gaps(struct drill *drill, const struct drill_phase *phase,
                        struct json_span status, int64_t since_ms)
{
    size_t count = 0;
    for (struct json_list accounts = json_list(status, "accounts"); json_list_object(&accounts);) {
        size_t before = count;
        count = take_account_gaps(drill, phase, accounts.item, since_ms, count);
        if (count <= before) {
            return 0;
        }
    }
    return count;
}

enum fs_status drill_await_writes(struct drill *drill, struct drill_phase *phase, int64_t since_ms,
                                  struct err *err)
{
    int64_t until_ns = clock_mono_ns() + WRITES_NS;
    enum fs_status status = ST_OK;
    size_t count = 0;
    while (status == ST_OK && count == 0) {
        struct json_span json;
        status = drill_lab(drill, "status", &json, err);
        count = status == ST_OK ? take_gaps(drill, phase, json, since_ms) : 0;
        if (status == ST_OK && count == 0 && clock_mono_ns() > until_ns) {
            status = err_set(err, ST_TIMEOUT, "clients still cannot write to every subject");
        }
        if (status == ST_OK && count == 0) {
            drill_pause(&drill->runner, BETWEEN_NS);
        }
    }
    drill->report->gap_count += count;
    return status;
}
