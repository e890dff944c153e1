/*
 * plan_job.h - the slow part of a plan's form: the plan, its guards, its phrase and its pages.
 *
 * plan_job_run() touches nothing but the job, so it runs on a worker thread. Whatever the inputs point
 * to must not change meanwhile.
 */
#ifndef FARSHORE_CONSOLE_PLAN_JOB_H
#define FARSHORE_CONSOLE_PLAN_JOB_H

#include "farshore/actions/plan_hash.h"
#include "farshore/actions/tail.h"
#include "farshore/core/guards/guard.h"
#include "plan_form.h"

#define PLAN_PAGES (PLAN_PAGE_STEPS + 1)

struct plan_job {
    /* The inputs. */
    const struct model *model;
    struct plan_request request;
    struct plan_facts facts;
    char shown_phrase[FORM_TEXT_BYTES]; /* facts.typed points here, so the phrase stays steady */
    bool is_draft;                      /* the facts are still missing, so only the plan is built */
    const struct plan *counted; /* an earlier plan, whose messages were counted; may be NULL */
    const char *counted_hash;
    const struct tail_progress *progress; /* of a count that is under way */

    /* The results. The caller frees `plan` and `offered`, and initialises and destroys the buffers. */
    struct plan *plan; /* NULL if out of memory */
    char *offered;     /* guard_offer.except, or NULL */
    char hash[PLAN_HASH_BYTES];
    struct strbuf reasons; /* the findings that the phrase accepts, as shown */
    struct strbuf risks;   /* their short_phrase_put_risks() */
    struct ui_form pages[PLAN_PAGES];
};

void plan_job_run(struct plan_job *job);

/* forms_tails.c: add what a reconcile, failback or demote would copy. Thread: any. */
void tail_lines_add(const struct tail_progress *progress, const struct plan *plan,
                    enum plan_page page, struct ui_form *form);

#endif
