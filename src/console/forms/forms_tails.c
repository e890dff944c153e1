/*
 * forms_tails.c - for the form of a reconcile, failback or demote: read the imported files, and count the messages
 * that it would copy.
 *
 * Why:   both can take minutes. They have a worker of their own, so that the guards' facts stay fresh meanwhile.
 * How:   the form is locked until the files are read. The count follows the first facts, and each change of the plan.
 * Rules: the counts are only shown. They neither lock the form nor change the plan.
 * See:   plan_tails.h; forms_query.c; tests/e2e/test_journey.py
 */
#include <stdio.h>
#include <string.h>

#include "farshore/base/text.h"
#include "farshore/failover/plan_tails.h"
#include "farshore/net/worker.h"
#include "farshore/report/plan_out.h"
#include "farshore/report/plan_summary.h"
#include "forms_impl.h"

static void forget_counts(struct tail_query *query)
{
    if (query->plan != NULL) {
        plan_tails_end(query->plan, query->tails);
        plan_destroy(query->plan);
    }
    query->plan = NULL;
    query->tails = NULL;
    query->progress = (struct tail_progress){0};
}

/* ---- the files ---- */

static void read_files(void *context)
{
    struct tail_query *query = &((struct forms *)context)->tails;
    query->status = ST_OK;
    for (size_t i = 0; i < query->ask.import_count && query->status == ST_OK; i++) {
        struct err why = {0};
        if (tail_imports_add(&query->imports, query->ask.imports[i], &why) != ST_OK) {
            query->status = err_set(&query->err, ST_INVALID, "cannot import %.120s: %.200s",
                                    query->ask.imports[i], why.text);
        }
    }
}

static void on_files_read(void *context)
{
    struct forms *forms = context;
    struct tail_query *query = &forms->tails;

    worker_join(query->worker);
    query->worker = NULL;
    if (forms->form == OPEN_FORM_PLAN && query->made_mono_ns == forms->made_mono_ns) {
        query->has_files = query->status == ST_OK;
        if (query->has_files) {
            forms->ask.asked.request.imports = query->imports.rows;
            forms->ask.asked.request.import_count = query->imports.count;
            planning_start(forms);
        } else {
            forms_dismiss(forms, SEV_WARN, query->err.text);
        }
    }
    arm_close(forms); /* finishes a disarm that waited for this worker */
    forms_refresh(forms);
}

void tail_query_read_files(struct forms *forms)
{
    struct tail_query *query = &forms->tails;
    const struct worker_job job = {read_files, on_files_read, forms};

    if (query->worker != NULL || forms->query.worker != NULL || forms->arming.state != ARM_ON) {
        return; /* tried again in a second */
    }
    forget_counts(query);
    forms->ask.asked.request.import_count = 0;
    tail_imports_end(&query->imports);
    query->has_files = false;
    ask_words(&query->ask, forms->ask.asked.request.verb, NULL, forms->ask.given);
    query->made_mono_ns = forms->made_mono_ns;
    (void)worker_start(&query->worker, forms->host.loop_queue, &job, NULL);
}

bool tail_query_awaits_files(const struct forms *forms)
{
    const struct tail_query *query = &forms->tails;
    return forms->ask.import_count > 0 &&
           !(query->made_mono_ns == forms->made_mono_ns && query->has_files);
}

/* ---- the counts ---- */

static void count_tails(void *context)
{
    struct forms *forms = context;
    forms->tails.tails = plan_tails_count(operator_api(forms->arming.link), forms->tails.plan,
                                          &forms->tails.progress);
}

static void on_tails_counted(void *context)
{
    struct forms *forms = context;

    worker_join(forms->tails.worker);
    forms->tails.worker = NULL;
    arm_close(forms);
    planning_start(forms);
}

static bool copies_messages(const struct plan *plan)
{
    for (uint32_t i = 0; i < plan->step_count; i++) {
        if (plan->steps[i].kind == DO_COPY) {
            return true;
        }
    }
    return false;
}

const struct plan *tail_query_counted(const struct forms *forms)
{
    const struct tail_query *query = &forms->tails;
    return query->worker == NULL && query->made_mono_ns == forms->made_mono_ns ? query->plan : NULL;
}

bool tail_query_start(struct forms *forms, struct plan *shown)
{
    struct tail_query *query = &forms->tails;
    const struct worker_job job = {count_tails, on_tails_counted, forms};

    if (query->worker != NULL || forms->arming.state != ARM_ON || !forms->planning.has_pages ||
        !copies_messages(shown) ||
        (tail_query_counted(forms) != NULL && strcmp(query->hash, forms->hash) == 0)) {
        return false;
    }
    forget_counts(query);
    text_copy(query->hash, sizeof(query->hash), forms->hash);
    query->plan = shown;
    query->made_mono_ns = forms->made_mono_ns;
    if (worker_start(&query->worker, forms->host.loop_queue, &job, NULL) != ST_OK) {
        forget_counts(query); /* tried again in a second */
    }
    return true;
}

void tail_query_finish(struct forms *forms)
{
    if (forms->tails.worker != NULL) {
        worker_join(forms->tails.worker);
        forms->tails.worker = NULL;
    }
    forget_counts(&forms->tails);
    tail_imports_end(&forms->tails.imports);
}

/* ---- the form ---- */

/* Add a line after the entry that says what the plan does. */
static void insert_line(struct ui_form *form, enum severity severity, const char *mark,
                        const char *text)
{
    size_t at = 0;
    size_t count = form->line_count;

    while (at < count && strcmp(form->lines[at].mark, SUMMARY_EFFECTS_LABEL) != 0) {
        at++;
    }
    at++;
    while (at < count && form->lines[at].mark[0] == '\0' && form->lines[at].text[0] != '\0') {
        at++;
    }
    ui_form_add(form, severity, mark, "", -1, text);
    if (form->line_count == count + 1 && at < count) {
        const struct ui_form_line line = form->lines[count];
        memmove(&form->lines[at + 1], &form->lines[at], (count - at) * sizeof(line));
        form->lines[at] = line;
    }
}

/* The summary has the result, once there is one. */
static void add_progress(const struct tail_progress *progress, struct ui_form *form)
{
    char text[sizeof(form->lines[0].text)] = "counting the messages";

    if (atomic_load(&progress->streams) > 0) {
        size_t length = (size_t)snprintf(text, sizeof(text), "counting the messages: ");
        tail_progress_print(progress, text + length, sizeof(text) - length);
    }
    insert_line(form, SEV_UNKNOWN, "To copy", text);
}

/* The lines of `farshore plan`, before the streams and the steps. */
static void add_details(const struct plan *plan, struct ui_form *form)
{
    TEXT_BUF(text);
    plan_tails_text(plan, &text);
    size_t count = form->line_count;
    for (char *rest = text.length > 0 ? text.text : NULL; rest != NULL;) {
        const char *line = strsep(&rest, "\n");
        if (line[0] != '\0' && form->line_count + 1 < FORM_LINES) {
            ui_form_add(form, SEV_INFO, "", "", -1, line);
        }
    }
    for (size_t moved = count; moved < form->line_count; moved++) {
        const struct ui_form_line last = form->lines[form->line_count - 1];
        memmove(&form->lines[1], &form->lines[0], (form->line_count - 1) * sizeof(last));
        form->lines[0] = last;
    }
}

void tail_lines_add(const struct tail_progress *progress, const struct plan *plan,
                    enum plan_page page, struct ui_form *form)
{
    char text[160];

    if (page == PLAN_PAGE_STEPS) {
        add_details(plan, form);
    }
    if (page != PLAN_PAGE_SUMMARY) {
        return;
    }
    if (plan_total_recovery(plan, true).awaits_import) {
        (void)snprintf(text, sizeof(text),
                       "start the old servers' watchers, or export: ESC, then :%s import FILE,FILE",
                       name_of(&names_plan_verb, plan->verb));
        insert_line(form, SEV_WARN, "Import", text);
    }
    if (copies_messages(plan) && plan->tail_count == 0) {
        add_progress(progress, form);
    }
}
