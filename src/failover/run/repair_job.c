/*
 * repair_job.c - plan and run a repair without an operator.
 *
 * See: repair_job.h; tests/integration/keep_names/repair.py
 */
#include "farshore/failover/repair_job.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "farshore/base/duration.h"
#include "farshore/base/number.h"
#include "farshore/base/subprocess.h"
#include "farshore/base/system.h"
#include "farshore/base/text.h"
#include "farshore/core/guards/short_phrase.h"
#include "farshore/core/plan/plan_repair.h"

#define TIMEOUT_NS (30 * NS_PER_MINUTE)
#define OUTPUT_BYTES ((size_t)16 << 20)
#define LEAVES_OUT "G58"

static void add_text(struct repair_job *job, struct json_span object, const char *member)
{
    size_t length = strlen(job->text);
    if (length > 0 && length + 2 < sizeof(job->text)) {
        text_copy(job->text + length, sizeof(job->text) - length, "; ");
        length += 2;
    }
    (void)json_get_text(object, member, job->text + length, sizeof(job->text) - length);
}

bool repair_job_read_plan(struct repair_job *job, struct json_span plan,
                          char phrase[ERR_TEXT_BYTES])
{
    bool may_run = json_get_text(plan, "confirm", phrase, ERR_TEXT_BYTES);
    job->text[0] = '\0';
    if (!may_run) {
        add_text(job, plan, "lack");
        bool is_equal =
            strncmp(job->text, PLAN_NOTHING_TO_REPAIR, strlen(PLAN_NOTHING_TO_REPAIR)) == 0;
        job->result = is_equal ? REPAIR_NOT_NEEDED : REPAIR_INCOMPLETE;
        return false;
    }
    job->result = REPAIR_DONE;
    for (struct json_list guards = json_list(plan, "guards"); json_list_object(&guards);) {
        if (!json_is_text(guards.item, "state", "GO")) {
            may_run = may_run && json_is_text(guards.item, "id", LEAVES_OUT);
            job->result = REPAIR_INCOMPLETE;
            add_text(job, guards.item, "text");
        }
    }
    for (struct json_list steps = json_list(plan, "steps"); may_run && json_list_object(&steps);) {
        add_text(job, steps.item, "title");
    }
    return may_run;
}

/* The result's output is all that counts: the commands exit with other codes than 0 to say more. */
static void run_child(struct repair_job *job, const char *const *argv,
                      struct subprocess_result *result, struct err *err)
{
    const struct subprocess child = {.name = "farshore",
                                     .argv = argv,
                                     .timeout_ns = TIMEOUT_NS,
                                     .max_output_bytes = OUTPUT_BYTES,
                                     .is_job = true,
                                     .is_stopping = job->is_stopping};
    (void)subprocess_run(&child, result, err);
}

/* A child's last line of JSON; its standard error is in the same text. */
static struct json_span last_object(const struct strbuf *output)
{
    struct json_span found = {0};
    for (const char *line = output->text; line != NULL && *line != '\0';) {
        size_t length = strcspn(line, "\n");
        found = line[0] == '{' ? json_span(line, length) : found;
        line += length + (line[length] == '\n' ? 1 : 0);
    }
    return found;
}

static void take_failure(struct repair_job *job, const struct subprocess_result *result,
                         const struct err *err)
{
    const char *why = result->output.length > 0 ? result->output.text : err->text;
    job->result = REPAIR_INCOMPLETE;
    if (!json_get_text(last_object(&result->output), "text", job->text, sizeof(job->text))) {
        (void)text_clean(job->text, sizeof(job->text), why, strcspn(why, "\n"));
    }
}

void repair_job_run(struct repair_job *job)
{
    char program[FILE_PATH_BYTES], limit[NUMBER_TEXT_BYTES], phrase[ERR_TEXT_BYTES] = "";
    struct subprocess_result result;
    struct err err = {0};
    (void)system_program_to_run(program);
    (void)number_print_i64(limit, job->max_erase);
    const char *const plan[] = {program,
                                "plan",
                                "repair",
                                "--config",
                                job->config_path,
                                "--max-erase",
                                limit,
                                "--json",
                                job->streams != NULL ? "--streams" : NULL,
                                job->streams,
                                NULL};
    run_child(job, plan, &result, &err);
    bool may_run = repair_job_read_plan(job, last_object(&result.output), phrase);
    if (job->text[0] == '\0') {
        take_failure(job, &result, &err);
    }
    subprocess_result_end(&result);
    if (!may_run) {
        return;
    }
    constexpr size_t FIXED_WORDS = 12;
    const char *run[FIXED_WORDS + 5] = {program,          "run",         "repair",    "--config",
                                        job->config_path, "--max-erase", limit,       "--json",
                                        "--reason",       job->reason,   "--confirm", phrase};
    size_t count = FIXED_WORDS;
    if (job->streams != NULL) {
        run[count++] = "--streams";
        run[count++] = job->streams;
    }
    if (phrase_waivers(phrase) != NULL) {
        run[count++] = "--waive";
        run[count] = LEAVES_OUT;
    }
    err_reset(&err);
    run_child(job, run, &result, &err);
    if (!json_is_text(last_object(&result.output), "result", "DONE")) {
        take_failure(job, &result, &err);
    }
    subprocess_result_end(&result);
}
