/*
 * drill_run.c - a drill as an operator: it reads a plan, accepts what may be accepted, and runs it.
 *
 * Rules: it waives exactly the WARNs that the plan calls waivable, and the report names each. A STOP is
 *        waited out for a while, as a person would; what is refused was not sent, and is planned again.
 * See:   docs/PLAN.md
 */
#include <stdio.h>
#include <string.h>

#include "drill_work.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"

#define PLAN_NS (60 * NS_PER_S)
#define RUN_NS (600 * NS_PER_S)
#define OPEN_NS (90 * NS_PER_S) /* for what stands in the way to go */
#define WRITES_NS (90 * NS_PER_S)
#define BETWEEN_NS (200 * NS_PER_MS)
#define EXIT_STOPPED 2
#define EXIT_REFUSED 3
#define RESUMES 2 /* a run that stopped is told to go on so often */

struct words {
    const char *rows[DRILL_WORDS + 1];
    size_t count;
};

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

/* ---- the plan ---- */

/* The first guard that says STOP, or why there is no plan. */
static void tell_stop(const cJSON *plan, char *out, size_t out_bytes)
{
    const cJSON *guard = NULL;
    text_copy(out, out_bytes, drill_text(plan, "lack"));
    cJSON_ArrayForEach(guard, drill_member(plan, "guards"))
    {
        if (strcmp(drill_text(guard, "state"), "STOP") == 0) {
            (void)snprintf(out, out_bytes, "%s %s: %s", drill_text(guard, "id"),
                           drill_text(guard, "title"), drill_text(guard, "text"));
            return;
        }
    }
}

/* Plan until it would run. stop: what stood in the way. */
static enum fs_status plan(struct drill *drill, const char *const *words, int64_t until_ns,
                           cJSON **out, struct err *err)
{
    struct words line;
    char stop[DRILL_TEXT_BYTES] = "";
    begin_words(&line, drill, "plan", words);
    while (true) {
        int code = 0;
        enum fs_status status = drill_ask(&drill->hands, line.rows, PLAN_NS, out, &code, err);
        if (status != ST_OK || code <= 1) {
            return status;
        }
        tell_stop(*out, stop, sizeof(stop));
        cJSON_Delete(*out);
        *out = NULL;
        if (clock_mono_ns() > until_ns) {
            return err_set(err, ST_REFUSED, "%s", stop);
        }
    }
}

static void take_loss(struct drill_messages *messages, const cJSON *plan)
{
    const cJSON *loss = drill_member(plan, "loss");
    if (messages->is_predicted || strcmp(drill_text(plan, "verb"), "failover") != 0) {
        return;
    }
    messages->is_predicted = cJSON_IsNumber(drill_member(loss, "low"));
    messages->low = drill_number(loss, "low");
    messages->high = cJSON_IsNumber(drill_member(loss, "high")) ? drill_number(loss, "high") : -1;
}

/* Accept what the plan calls waivable, by name. */
static void waive(struct drill_report *report, const struct drill_phase *phase, const cJSON *plan,
                  struct words *line)
{
    const cJSON *guard = NULL;
    cJSON_ArrayForEach(guard, drill_member(plan, "guards"))
    {
        if (strcmp(drill_text(guard, "state"), "WARN") != 0 ||
            !cJSON_IsTrue(drill_member(guard, "waivable"))) {
            continue;
        }
        add(line, "--waive");
        add(line, drill_text(guard, "id"));
        if (report->waiver_count < DRILL_WAIVERS) {
            struct drill_waiver *row = &report->waivers[report->waiver_count++];
            row->phase = phase->name;
            text_copy(row->id, sizeof(row->id), drill_text(guard, "id"));
            (void)snprintf(row->text, sizeof(row->text), "%s: %s", drill_text(guard, "title"),
                           drill_text(guard, "text"));
        }
    }
}

/* ---- the run ---- */

static void take_run(struct drill *drill, const struct drill_phase *phase, const cJSON *end)
{
    struct drill_report *report = drill->report;
    int64_t keeper = drill_number(end, "keeper");
    if (keeper > 0 && drill->keeper_count < DRILL_RUNS) {
        drill->keepers[drill->keeper_count++] = keeper;
    }
    if (report->run_count < DRILL_RUNS) {
        struct drill_run *row = &report->runs[report->run_count++];
        const char *run = drill_text(end, "run");
        row->phase = phase->name;
        text_copy(row->run, sizeof(row->run), run);
        (void)snprintf(row->journal, sizeof(row->journal), "%.3900s/farshore/runs/%.64s.jsonl",
                       drill->state, run);
    }
}

/* What a run that stopped prints for people, done; how often stands in the phase's text. */
static enum fs_status resume(struct drill *drill, cJSON **end, int *code, int *resumes,
                             struct err *err)
{
    enum fs_status status = ST_OK;
    while (status == ST_OK && *code == EXIT_STOPPED && *resumes < RESUMES) {
        char run[DRILL_NAME_BYTES];
        const char *const words[] = {"--config", drill->config, "run",    "--resume", run,
                                     "--reason", "drill",       "--json", NULL};
        text_copy(run, sizeof(run), drill_text(*end, "run"));
        drill_say(drill, "%-9s goes on after this: %s", "", drill_text(*end, "text"));
        cJSON_Delete(*end);
        *end = NULL;
        status = drill_ask(&drill->hands, words, RUN_NS, end, code, err);
        (*resumes)++;
    }
    return status;
}

/* ST_AGAIN: it was refused, and nothing was sent. */
static enum fs_status run(struct drill *drill, struct drill_phase *phase, const char *const *words,
                          const cJSON *plan, struct err *err)
{
    struct words line;
    cJSON *end = NULL;
    int code = 0, resumes = 0;
    size_t waivers = drill->report->waiver_count;
    begin_words(&line, drill, "run", words);
    add(&line, "--reason");
    add(&line, "drill");
    add(&line, "--confirm");
    add(&line, drill_text(plan, "confirm"));
    waive(drill->report, phase, plan, &line);
    enum fs_status status = drill_ask(&drill->hands, line.rows, RUN_NS, &end, &code, err);
    status = status == ST_OK ? resume(drill, &end, &code, &resumes, err) : status;
    if (status == ST_OK && code != 0) {
        status = err_set(err, code == EXIT_REFUSED && resumes == 0 ? ST_AGAIN : ST_REFUSED,
                         "%s: %s", drill_text(end, "result"), drill_text(end, "text"));
    }
    if (status == ST_AGAIN) {
        drill->report->waiver_count = waivers;
    } else if (end != NULL) {
        take_run(drill, phase, end);
        (void)snprintf(phase->text, sizeof(phase->text), "%s%s", drill_text(end, "text"),
                       resumes > 0 ? "; it had stopped, and went on with --resume" : "");
    }
    cJSON_Delete(end);
    return status;
}

enum fs_status drill_run_plan(struct drill *drill, struct drill_phase *phase,
                              const char *const *words, struct err *err)
{
    int64_t until_ns = clock_mono_ns() + OPEN_NS;
    enum fs_status status = ST_AGAIN;
    while (status == ST_AGAIN) {
        cJSON *made = NULL;
        status = plan(drill, words, until_ns, &made, err);
        if (status == ST_OK) {
            take_loss(&drill->report->messages, made);
            status = run(drill, phase, words, made, err);
        }
        cJSON_Delete(made);
        if (status == ST_AGAIN && clock_mono_ns() > until_ns) {
            status = ST_REFUSED;
        }
    }
    return status;
}

/* ---- what the lab says ---- */

enum fs_status drill_lab(struct drill *drill, const char *word, cJSON **json, struct err *err)
{
    const char *const words[] = {"lab", word, "--dir", drill->lab, "--json", NULL};
    int code = 0;
    return drill_ask(&drill->hands, words, PLAN_NS, json, &code, err);
}

/* Times of the worker are wall time, as the kill's. */
static int64_t from_kill(const struct drill *drill, int64_t at_ms)
{
    return at_ms * NS_PER_MS - drill->report->at_ns;
}

/*
 * Fill a row for each subject of one account, after the count rows filled so far. Returns the new
 * count, or 0 when a subject has not changed its stream since then.
 */
static size_t take_account_gaps(struct drill *drill, const struct drill_phase *phase,
                                const cJSON *account, int64_t since_ms, size_t count)
{
    const cJSON *worker = drill_member(drill_member(account, "workload"), "worker");
    const cJSON *taker = NULL;
    cJSON_ArrayForEach(taker, drill_member(worker, "taken"))
    {
        size_t at = drill->report->gap_count + count;
        if (drill_number(taker, "since_ms") <= since_ms || at >= DRILL_GAPS) {
            return 0;
        }
        struct drill_gap *gap = &drill->report->gaps[at];
        gap->phase = phase->name;
        text_copy(gap->subject, sizeof(gap->subject), drill_text(taker, "subject"));
        text_copy(gap->before, sizeof(gap->before), drill_text(taker, "before"));
        text_copy(gap->after, sizeof(gap->after), drill_text(taker, "stream"));
        gap->until_ns = from_kill(drill, drill_number(taker, "until_ms"));
        gap->since_ns = from_kill(drill, drill_number(taker, "since_ms"));
        count++;
    }
    return count;
}

/* The number of rows filled; 0 until every subject of every account has changed its stream. */
static size_t take_gaps(struct drill *drill, const struct drill_phase *phase, const cJSON *status,
                        int64_t since_ms)
{
    const cJSON *account = NULL;
    size_t count = 0;
    cJSON_ArrayForEach(account, drill_member(status, "accounts"))
    {
        size_t before = count;
        count = take_account_gaps(drill, phase, account, since_ms, count);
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
        cJSON *json = NULL;
        status = drill_lab(drill, "status", &json, err);
        count = status == ST_OK ? take_gaps(drill, phase, json, since_ms) : 0;
        cJSON_Delete(json);
        if (status == ST_OK && count == 0 && clock_mono_ns() > until_ns) {
            status = err_set(err, ST_TIMEOUT, "clients still cannot write to every subject");
        }
        if (status == ST_OK && count == 0) {
            drill_pause(&drill->hands, BETWEEN_NS);
        }
    }
    drill->report->gap_count += count;
    return status;
}
