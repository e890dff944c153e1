/*
 * plan_job.c - build a plan, evaluate its guards, and write the pages of its form.
 *
 * See:   forms_plan.c, which runs the job on a copy of the model
 */
#include "plan_job.h"

#include <stdlib.h>
#include <string.h>

#include "farshore/core/guards/guard_accepted.h"
#include "farshore/core/guards/short_phrase.h"
#include "way_lines.h"

static void remember_reasons(struct plan_job *job, const struct guard_report *report)
{
    AUTO(guard_accepted_end) struct guard_accepted accepted = {.alloc = alloc_heap()};
    guard_accepted_add(&accepted, job->model, report);
    strbuf_reset(&job->reasons);
    guard_accepted_print(&accepted, &job->reasons);
}

static void write_pages(struct plan_job *job, const struct guard_report *report, const char *phrase)
{
    struct plan plan = *job->plan; /* only this copy borrows the counts */

    if (job->counted != NULL && strcmp(job->counted_hash, job->hash) == 0) {
        plan.tails = job->counted->tails;
        plan.tail_count = job->counted->tail_count;
    }
    for (enum plan_page page = 0; page < PLAN_PAGES; page++) {
        plan_form(&plan, report, phrase, page, &job->pages[page]);
        tail_lines_add(job->progress, &plan, page, &job->pages[page]);
    }
    way_lines_add(job, &job->pages[PLAN_PAGE_SUMMARY]);
}

/* The guards are shown as they will be once the phrase is typed, so only what else blocks the plan remains. */
static void make_form(struct plan_job *job)
{
    AUTO(guard_report_end) struct guard_report report = {0};

    TEXT_BUF(phrase);
    guard_evaluate(job->model, &job->facts, job->plan, GUARD_ALL, alloc_heap(), &report);
    short_phrase(job->plan, &report, GUARD_WARN, &phrase);
    short_phrase_confirm(job->plan, &report, phrase.text, NULL);
    remember_reasons(job, &report);
    strbuf_reset(&job->risks);
    short_phrase_put_risks(job->plan, &report, GUARD_WARN, &job->risks);
    guard_find_offer(job->model, &job->facts, &job->request, job->plan, &report);
    free(job->offered);
    job->offered = report.offer.except != NULL ? strdup(report.offer.except) : NULL;
    write_pages(job, &report, phrase.has_failed ? "" : phrase.text);
}

void plan_job_run(struct plan_job *job)
{
    job->plan = plan_make(job->model, &job->facts, &job->request, alloc_heap());
    if (job->plan != NULL && !job->is_draft) {
        plan_hash(job->plan, job->hash);
        make_form(job);
    }
}
