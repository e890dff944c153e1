/*
 * bench_plan.c - the CPU time of a plan with its guards, by the number of streams.
 *
 * usage: bench_plan [STREAMS [CASE]]     without arguments, every case with 200 and with 2,000 streams
 *
 * How:   the deployment is simulated (sized_world.h), and stream names are kept. "step" is the slowest
 *        evaluation of one step's guards, which a run does on the event loop, as it does "copy". The last
 *        column is a hash of the plan and its findings, to show that an optimisation has changed neither.
 * Rules: a missed target is printed, and is no failure.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "console/forms/plan_job.h"
#include "farshore/base/array.h"
#include "farshore/base/hash.h"
#include "farshore/core/events/model_copy.h"
#include "farshore/failover/plan_request.h"
#include "support/core/sized_world.h"

#define TARGET_MS_PER_STREAM 0.75
#define SAMPLES_PER_KIND 8

static const struct plan_case {
    const char *name;
    enum plan_verb verb;
    bool has_tails;
    bool is_listed; /* the request names the streams, as marks do */
    bool is_waived; /* the findings are waived by their ids, as in `farshore plan --json` */
} cases[] = {{"failover", VERB_FAILOVER, .has_tails = false},
             {"tail-mirrors", VERB_FAILOVER, .has_tails = true},
             {"listed", VERB_FAILOVER, .is_listed = true},
             {"waived", VERB_FAILOVER, .is_waived = true},
             {"switchover", VERB_SWITCHOVER, .has_tails = true}};

static double cpu_ms(void)
{
    struct timespec now = {0};
    (void)clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
    return (double)now.tv_sec * 1e3 + (double)now.tv_nsec / 1e6;
}

static void put_findings(const struct guard_report *report, struct strbuf *out)
{
    for (uint32_t i = 0; i < report->count; i++) {
        const struct guard_finding *row = &report->rows[i];
        strbuf_printf(out, "%s %d %d %s %s\n", row->id, (int)row->state, (int)row->is_waived,
                      row->text, row->remedy);
    }
}

/* Evaluates the first steps of each kind, and some later ones. */
static double time_steps(const struct sized_world *sized, const struct plan *plan,
                         struct strbuf *results)
{
    unsigned seen[PLAN_KINDS] = {0};
    double slowest_ms = 0;
    for (uint32_t i = 0; i < plan->step_count; i++) {
        struct guard_report report;
        if (seen[plan->steps[i].kind]++ % (plan->stream_count / SAMPLES_PER_KIND + 1) != 0) {
            continue;
        }
        double begun_ms = cpu_ms();
        guard_evaluate(sized->world.model, &sized->facts, plan, i, alloc_heap(), &report);
        double took_ms = cpu_ms() - begun_ms;
        slowest_ms = took_ms > slowest_ms ? took_ms : slowest_ms;
        put_findings(&report, results);
        guard_report_end(&report);
    }
    return slowest_ms;
}

static double time_copy(const struct model *model)
{
    double begun_ms = cpu_ms();
    const struct model *copy = model_copy(model, alloc_heap());
    double took_ms = cpu_ms() - begun_ms;
    model_copy_free(copy);
    return took_ms;
}

/* All that the form's worker does: the plan, the guards, the phrase and three pages. */
static double time_form(const struct sized_world *sized, const struct plan_request *request)
{
    static struct plan_job job;
    static const struct tail_progress progress;
    job.model = sized->world.model;
    job.request = *request;
    job.facts = sized->facts;
    job.progress = &progress;
    strbuf_init(&job.reasons, alloc_heap());
    strbuf_init(&job.risks, alloc_heap());
    double begun_ms = cpu_ms();
    plan_job_run(&job);
    double took_ms = cpu_ms() - begun_ms;
    plan_destroy(job.plan);
    strbuf_destroy(&job.reasons);
    strbuf_destroy(&job.risks);
    return took_ms;
}

static void measure(const struct sized_world *sized, const char *name,
                    const struct plan_request *request)
{
    const struct model *model = sized->world.model;
    struct guard_report report;
    struct strbuf results;
    double begun_ms = cpu_ms();
    struct plan *plan = plan_make(model, &sized->facts, request, alloc_heap());
    double plan_ms = cpu_ms() - begun_ms;
    if (plan == NULL || plan->lack != NULL || plan->step_count < plan->stream_count) {
        fprintf(stderr, "%s: the streams cannot be planned\n", name);
        exit(1);
    }
    guard_evaluate(model, &sized->facts, plan, GUARD_ALL, alloc_heap(), &report);
    double all_ms = cpu_ms() - begun_ms;
    strbuf_init(&results, alloc_heap());
    plan_canonical(plan, &results);
    put_findings(&report, &results);
    double step_ms = time_steps(sized, plan, &results);
    printf("%-13s %7u %6u %8.1f %8.1f %8.1f %-6s %8.1f %6.1f %6.1f  %016llx\n", name,
           plan->stream_count, plan->step_count, plan_ms, all_ms - plan_ms, all_ms,
           all_ms <= TARGET_MS_PER_STREAM * sized->count ? "met" : "MISSED",
           time_form(sized, request), step_ms, time_copy(model),
           (unsigned long long)hash_bytes(HASH_SEED, results.text, results.length));
    (void)fflush(stdout);
    strbuf_destroy(&results);
    guard_report_end(&report);
    plan_destroy(plan);
}

static void waive_all(struct sized_world *sized, const struct plan_request *request,
                      struct guard_report *report)
{
    static struct plan_waiver waivers[OPTIONS_LIST];
    struct plan *plan = plan_make(sized->world.model, &sized->facts, request, alloc_heap());
    guard_evaluate(sized->world.model, &sized->facts, plan, GUARD_ALL, alloc_heap(), report);
    size_t count = guard_waivable(report, waivers, OPTIONS_LIST);
    sized->facts.waivers = waivers;
    sized->facts.waiver_count = count < OPTIONS_LIST ? count : OPTIONS_LIST;
    plan_destroy(plan);
}

static void run_case(const struct plan_case *one, unsigned count)
{
    static const char *refs[PLAN_STREAMS_MOST];
    struct plan_request request = {.verb = one->verb, .keeps_names = true, .streams = refs};
    struct guard_report waived = {0};
    struct sized_world sized;
    sized_begin(&sized, count, one->has_tails, alloc_heap());
    if (one->verb == VERB_FAILOVER) {
        sized_kill(&sized);
    }
    for (unsigned i = 0; one->is_listed && i < count && i < PLAN_STREAMS_MOST; i++) {
        refs[request.stream_count++] = sized.streams[i].ref;
    }
    if (one->is_waived) {
        waive_all(&sized, &request, &waived);
    }
    measure(&sized, one->name, &request);
    guard_report_end(&waived);
    sized_end(&sized);
}

int main(int argc, char **argv)
{
    const unsigned counts[] = {argc > 1 ? (unsigned)strtoul(argv[1], NULL, 10) : 200, 2000};
    if (counts[0] == 0) {
        fputs("usage: bench_plan [STREAMS [CASE]]\n", stderr);
        return 2;
    }
    printf("%-13s %7s %6s %8s %8s %8s %-6s %8s %6s %6s  %s\n", "ms of CPU", "streams", "steps",
           "plan", "guards", "both", "target", "form", "step", "copy", "results");
    for (size_t size = 0; size < (argc > 1 ? 1 : ARRAY_COUNT(counts)); size++) {
        for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
            if (argc < 3 || strcmp(argv[2], cases[i].name) == 0) {
                run_case(&cases[i], counts[size]);
            }
        }
    }
    return 0;
}
