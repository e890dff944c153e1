/*
 * forms_approval.c - approve, reject or override what a run waits for, from the run's form.
 *
 * How:   the model only shows that a run waits. The request itself is read with the operator's login when
 *        the form opens, and the decision is bound to what was read then.
 * Rules: a key only opens the form. It needs an armed console, a reason that was given for this decision,
 *        and the typed phrase.
 * See:   include/farshore/actions/approval.h; docs/tasks/custom-steps.md
 */
#include <stdio.h>
#include <string.h>

#include "farshore/base/clock.h"
#include "farshore/base/text.h"
#include "farshore/core/views/view.h"
#include "farshore/net/worker.h"
#include "farshore/report/approval_lines.h"
#include "farshore/session/session_state.h"
#include "forms_impl.h"
#include "run_form.h"

static const char *lock_region_of(const struct forms *forms)
{
    const struct config_region *region = session_lock_region(forms->host.config);
    return region != NULL ? region->name : NULL;
}

static void add_line(void *context, enum severity severity, const char *label, const char *text)
{
    struct ui_form_line head = {.severity = severity, .age_ns = -1};
    text_copy(head.mark, sizeof(head.mark), label);
    ui_form_add_text(context, &head, text);
}

/* Why the decision cannot be sent now, or NULL if it can. */
static const char *find_obstacle(const struct forms *forms)
{
    const struct approval_form *approval = &forms->approval;
    struct approval_view waiting;
    if (approval->worker != NULL) {
        return approval->is_sending ? "sent; waiting for the run to acknowledge the decision"
                                    : "reading the request";
    }
    if (!approval->has_request) {
        return "there is no request to decide";
    }
    if (arm_left_ns(forms) == 0) {
        return "this console is read-only: type :arm first";
    }
    if (!view_approval(session_model(forms->host.session), &waiting)) {
        return "the run is no longer waiting";
    }
    return approval->decision.state == APPROVAL_APPROVED &&
                   approval_operators_have(&approval->request.operators, approval->decision.by)
               ? "you started or resumed this run: a second person must approve it"
               : NULL;
}

void approval_form_fill(struct forms *forms)
{
    const struct approval_form *approval = &forms->approval;
    const struct approval_decision *decision = &approval->decision;
    struct ui_form *form = &forms->shown;
    char text[2 * APPROVAL_TEXT_BYTES];
    bool is_override = decision->state == APPROVAL_OVERRIDDEN;
    bool is_rejection = decision->state == APPROVAL_REJECTED;

    memset(form, 0, sizeof(*form));
    (void)snprintf(form->title, sizeof(form->title), "%s %.64s",
                   is_override    ? "OVERRIDE"
                   : is_rejection ? "REJECT"
                                  : "APPROVE",
                   approval->has_request ? approval->request.run : "");
    text_copy(form->cancel, sizeof(form->cancel), "Cancel");
    text_copy(form->act, sizeof(form->act),
              is_override    ? "Override"
              : is_rejection ? "Reject"
                             : "Approve");
    text_copy(form->locked, sizeof(form->locked), find_obstacle(forms));
    if (!approval->has_request) {
        add_line(form, SEV_INFO, "",
                 approval->worker != NULL ? "Reading the request. Nothing is sent."
                                          : approval->err.text);
        return;
    }
    add_line(form, is_override ? SEV_CRIT : SEV_INFO, "Effect", approval_effect(decision->state));
    bool has_reason = decision->reason[0] != '\0';
    (void)snprintf(text, sizeof(text), "%s on %s%s%s", decision->by, decision->host,
                   has_reason ? ": " : "", decision->reason);
    add_line(form, SEV_INFO, "Signed", text);
    approval_lines(&approval->request, &(struct approval_line_sink){form, add_line});
    text_copy(form->label, sizeof(form->label), has_reason ? "Type" : "Your reason");
    if (has_reason) {
        approval_phrase(&approval->request, decision->state, form->wanted);
    } else {
        text_copy(form->act, sizeof(form->act), "Next");
    }
}

static void end_worker(struct forms *forms)
{
    worker_join(forms->approval.worker);
    forms->approval.worker = NULL;
    arm_close(forms); /* finishes a disarm that waited for this worker */
}

static void read_request(void *context)
{
    struct forms *forms = context;
    struct approval_form *approval = &forms->approval;
    approval->status =
        approval_find(approval->api, lock_region_of(forms), &approval->request, &approval->err);
}

static void on_request_read(void *context)
{
    struct forms *forms = context;
    end_worker(forms);
    forms->approval.has_request = forms->approval.status == ST_OK;
    forms_refresh(forms);
}

static void send_decision(void *context)
{
    struct forms *forms = context;
    struct approval_form *approval = &forms->approval;
    approval->status = approval_decide(approval->api, lock_region_of(forms), &approval->request,
                                       &approval->decision, approval->typed, &approval->err);
}

static void on_decision_sent(void *context)
{
    struct forms *forms = context;
    struct approval_form *approval = &forms->approval;
    enum severity severity = approval->status == ST_OK ? SEV_OK : SEV_WARN;

    end_worker(forms);
    TEXT_BUF(text);
    if (approval->status == ST_OK) {
        strbuf_printf(&text, "%s was ", approval->request.step);
        approval_put_decision(&approval->decision, &text);
    } else {
        strbuf_printf(&text, "%s: %s", approval->status == ST_TIMEOUT ? "UNKNOWN" : "REFUSED",
                      approval->err.text);
    }
    if (forms->form == OPEN_FORM_APPROVAL) {
        run_open_form(forms, RUN_KEY_NONE);
    }
    session_note(forms->host.session, severity, "approval", text.text);
    ui_show_message(forms->host.ui, severity, text.text);
    forms->host.redraw(forms->host.context);
}

static void start_worker(struct forms *forms, const struct worker_job *job)
{
    struct approval_form *approval = &forms->approval;
    struct err err = {0};
    err_reset(&approval->err);
    approval->api = operator_api(forms->arming.link);
    if (worker_start(&approval->worker, forms->host.loop_queue, job, &err) != ST_OK) {
        forms_dismiss(forms, SEV_WARN, err.text);
    }
    forms_refresh(forms);
}

bool approval_form_open(struct forms *forms, char key, const char *reason)
{
    struct approval_form *approval = &forms->approval;
    struct session_view session;

    if (!run_form_is_decision(key)) {
        return false;
    }
    if (approval->worker != NULL) {
        ui_show_message(forms->host.ui, SEV_WARN,
                        "the previous approval request is still in progress");
        return true;
    }
    if (forms->arming.state != ARM_ON) {
        run_arm_first(forms, (enum run_key)key);
        return true;
    }
    view_session(session_model(forms->host.session), &session);
    approval_sign(&approval->decision,
                  key == RUN_KEY_APPROVE  ? APPROVAL_APPROVED
                  : key == RUN_KEY_REJECT ? APPROVAL_REJECTED
                                          : APPROVAL_OVERRIDDEN,
                  session.operator_name);
    text_copy(approval->decision.reason, sizeof(approval->decision.reason), reason);
    approval->has_request = approval->is_sending = false;
    forms->form = OPEN_FORM_APPROVAL;
    forms->made_mono_ns = clock_mono_ns();
    approval_form_fill(forms);
    ui_open_form(forms->host.ui, &forms->shown, "");
    forms_watch(forms);
    start_worker(forms, &(struct worker_job){read_request, on_request_read, forms});
    return true;
}

/* Store the typed reason, and reopen the form to ask for the confirmation phrase. */
static void take_reason(struct forms *forms, const char *typed)
{
    struct approval_decision *decision = &forms->approval.decision;
    typed += strspn(typed, " ");
    if (text_clean(decision->reason, sizeof(decision->reason), typed, strlen(typed)) >=
        sizeof(decision->reason)) {
        decision->reason[0] = '\0';
        ui_show_message(forms->host.ui, SEV_WARN, "the reason is too long: it can have 255 bytes");
        return;
    }
    approval_form_fill(forms);
    ui_open_form(forms->host.ui, &forms->shown, "");
    forms_refresh(forms);
}

void approval_form_answer(struct forms *forms, const char *typed)
{
    const char *obstacle = find_obstacle(forms);
    if (obstacle != NULL) {
        ui_show_message(forms->host.ui, SEV_WARN, obstacle);
        return;
    }
    if (forms->approval.decision.reason[0] == '\0') {
        take_reason(forms, typed);
        return;
    }
    text_copy(forms->approval.typed, sizeof(forms->approval.typed), typed);
    forms->approval.is_sending = true;
    start_worker(forms, &(struct worker_job){send_decision, on_decision_sent, forms});
}

bool approval_form_is_sending(const struct forms *forms)
{
    return forms->approval.worker != NULL && forms->approval.is_sending;
}

void approval_form_finish(struct forms *forms)
{
    if (forms->approval.worker != NULL) {
        worker_join(forms->approval.worker);
        forms->approval.worker = NULL;
    }
}
