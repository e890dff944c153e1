/*
 * forms_arm.c - arm the console (allow changes) for 30 minutes, and disarm it.
 *
 * Why:   a console that stays open all day must not be able to change anything. To arm it, the
 *        operator names the incident and sees which identity will be used.
 * How:   a form asks for the reason. A worker then opens the operator's logins, which are unused
 *        until then, and asks the servers for the user's name. The reason is written to the
 *        recording and to each run's journal.
 * Rules: each action still needs its confirmation phrase. Arming ends on expiry, on `:disarm`, and
 *        at exit; a confirmed run continues regardless.
 * See:   docs/guide/console.md "Acting from the console"
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "farshore/base/system.h"
#include "farshore/base/text.h"
#include "farshore/core/formats/js_api.h"
#include "farshore/core/util/json_decode.h"
#include "farshore/core/views/view.h"
#include "farshore/core/views/view_account.h"
#include "farshore/core/views/view_recorder.h"
#include "farshore/net/worker.h"
#include "forms_impl.h"
#include "run_form.h"

#define USER_INFO_WAIT_NS (3 * NS_PER_S)
#define EXPIRY_WARNING_NS (2 * NS_PER_MINUTE)

/* Uses the boot clock, so that arming also expires while the machine is suspended. */
int64_t arm_left_ns(const struct forms *forms)
{
    const struct arming *arming = &forms->arming;
    int64_t left_ns = arming->state == ARM_ON ? arming->until_ns - clock_boot_ns() : 0;

    return left_ns > 0 ? left_ns : 0;
}

/* ---- the arming form ---- */

/* Describe a login without revealing a secret, such as "user ops" or "context prod". */
static void describe_login(const struct config_login *login, char *out, size_t out_bytes)
{
    if (login->place.line == 0) {
        text_copy(out, out_bytes, "none");
    } else if (login->is_anonymous) {
        text_copy(out, out_bytes, "anonymous");
    } else if (login->context != NULL) {
        (void)snprintf(out, out_bytes, "context %s", login->context);
    } else if (login->user.source == SECRET_INLINE) {
        (void)snprintf(out, out_bytes, "user %s", login->user.text);
    } else if (login->creds.source == SECRET_FILE) {
        (void)snprintf(out, out_bytes, "file %s", login->creds.text);
    } else {
        text_copy(out, out_bytes, "as configured");
    }
}

static void describe_logins(const struct config_operator *logins, char *out, size_t out_bytes)
{
    char app[160];
    char sys[160];
    char more[48] = "";

    describe_login(config_first_login(&logins->app), app, sizeof(app));
    describe_login(&logins->sys, sys, sizeof(sys));
    if (logins->app.count > 1) {
        (void)snprintf(more, sizeof(more), " and %zu more", logins->app.count - 1);
    }
    (void)snprintf(out, out_bytes, "%s%s; system account: %s", app, more, sys);
}

/* Regions are named only if their credentials differ. */
static void add_logins(const struct forms *forms, struct ui_form *form)
{
    const struct config *config = forms->host.config;
    const struct config_region *regions = config->regions.rows;
    const size_t first = form->line_count;
    bool has_one = false, are_same = true;
    char first_text[400] = "";
    char text[400];

    for (size_t i = 0; i < config->regions.count; i++) {
        const struct config_operator *logins = &regions[i].nats.operator_login;
        if (logins->app.count == 0 && logins->sys.place.line == 0) {
            continue;
        }
        describe_logins(logins, text, sizeof(text));
        if (!has_one) {
            text_copy(first_text, sizeof(first_text), text);
        }
        are_same = are_same && strcmp(text, first_text) == 0;
        ui_form_add(form, SEV_INFO, has_one ? "" : "Credentials", regions[i].name, -1, text);
        has_one = true;
    }
    if (has_one && are_same) {
        form->line_count = first;
        ui_form_add(form, SEV_INFO, "Credentials", "", -1, first_text);
    }
    if (!has_one) {
        text_copy(form->locked, sizeof(form->locked),
                  config->path == NULL
                      ? "there is no configuration file: \"farshore config init\" writes one"
                      : "the configuration has no nats.operator credentials, so this console "
                        "cannot make changes");
    }
}

static void add_person(const struct forms *forms, struct ui_form *form)
{
    struct session_view session;
    const char *sudo = getenv("SUDO_USER");
    char text[300];
    char clean[64] = "";

    view_session(session_model(forms->host.session), &session);
    if (sudo != NULL) {
        text_clean(clean, sizeof(clean), sudo, strlen(sudo));
    }
    (void)snprintf(text, sizeof(text), "%.64s on %.64s%s%.60s",
                   session.operator_name != NULL ? session.operator_name : "?",
                   session.host != NULL ? session.host : "?",
                   clean[0] != '\0' ? ", via sudo from " : "", clean);
    ui_form_add(form, SEV_INFO, "You are", "", -1, text);
}

void arm_fill(struct forms *forms)
{
    struct ui_form *form = &forms->shown;
    char why[256];
    char clock[DURATION_TEXT_BYTES];
    char text[400];

    memset(form, 0, sizeof(*form));
    text_copy(form->title, sizeof(form->title),
              forms->arming.state == ARM_ON ? "ARMED: renew for 30 minutes"
                                            : "ARM this console for 30 minutes");
    text_copy(form->label, sizeof(form->label), "Incident, reason");
    text_copy(form->cancel, sizeof(form->cancel), "Cancel");
    text_copy(form->act, sizeof(form->act), forms->arming.state == ARM_ON ? "Renew" : "Arm");
    form->left_ns = -1;
    ui_form_add(form, SEV_INFO, "This will", "", -1,
                "allow changes; each still needs its confirmation phrase");
    add_person(forms, form);
    add_logins(forms, form);
    if (forms->arming.state == ARM_ON) {
        (void)duration_print_clock(clock, arm_left_ns(forms));
        (void)snprintf(text, sizeof(text), "%s left: %s", clock, forms->arming.reason);
        ui_form_add(form, SEV_WARN, "ARMED", "", -1, text);
    }
    if (!session_keeps_record(forms->host.session, why, sizeof(why))) {
        (void)snprintf(text, sizeof(text), "this session is not recorded: %s", why);
        ui_form_add(form, SEV_WARN, "WARN", "", -1, text);
    }
    if (forms->next == ACTION_RUN && run_form_is_decision(forms->next_words[0])) {
        ui_form_add(form, SEV_INFO, "Next", "", -1,
                    "the approval request opens; this reason is journaled with your decision");
    } else if (forms->next != ACTION_NONE) {
        (void)snprintf(text, sizeof(text), "the %s form opens",
                       forms->next == ACTION_RUN ? "stopped run's" : action_name(forms->next));
        ui_form_add(form, SEV_INFO, "Next", "", -1, text);
    }
    struct recorder_view recorder;
    view_recorder(session_model(forms->host.session), &recorder);
    if (recorder.health == RECORDER_FAILING && forms->arming.state != ARM_ON) {
        text_copy(form->locked, sizeof(form->locked),
                  "the recording is failing: free disk space, or start with --no-record");
    }
    if (forms->arming.state == ARM_OPENING || forms->arming.state == ARM_CLOSING) {
        text_copy(form->locked, sizeof(form->locked),
                  forms->arming.state == ARM_OPENING
                      ? "connecting with the operator's credentials"
                      : "the previous operator connections are still closing");
    }
}

void arm_open_form(struct forms *forms, const char *reason)
{
    arm_fill(forms);
    forms->form = OPEN_FORM_ARM;
    forms->made_mono_ns = clock_mono_ns();
    forms_watch(forms);
    ui_open_form(forms->host.ui, &forms->shown,
                 reason[0] != '\0' || forms->arming.state != ARM_ON ? reason
                                                                    : forms->arming.reason);
}

/* ---- the logins ---- */

/* Parse a reply like {"server":{…},"data":{"user":"ops","account":"APP",…}}. Older servers do not
 * reply to this request. */
static void take_identity(const struct strbuf *body, struct arming *arming)
{
    if (!account_read_user_info(body->text, body->length, &arming->account) ||
        !json_get_text(json_span_buf(body), "data.user", arming->user, sizeof(arming->user))) {
        arming->user[0] = '\0';
    }
}

static void open_logins(void *context)
{
    struct forms *forms = context;
    struct arming *arming = &forms->arming;
    const struct operator_options options = {.config = forms->host.config,
                                             .name = "console",
                                             .run = "armed",
                                             .has_system = true,
                                             .cancel_fd = arming->cancel_fd};

    arming->status = operator_open(&arming->handed, &options, &arming->err);
    if (arming->status == ST_OK) {
        API_REPLY(reply);
        const struct api_request request = {.subject = SYS_USER_INFO, .wait_ns = USER_INFO_WAIT_NS};
        if (api_read(operator_api(arming->handed), &request, &reply, NULL) == ST_OK &&
            reply.outcome == OUTCOME_OK) {
            take_identity(&reply.body, arming);
        }
    }
}

static void forget_worker(struct arming *arming)
{
    worker_join(arming->worker);
    arming->worker = NULL;
    if (arming->cancel_fd >= 0) {
        close(arming->cancel_fd);
        arming->cancel_fd = -1;
    }
}

static void show_armed(struct forms *forms, bool is_armed)
{
    struct ui_top top = {
        .mode = forms->host.mode, .is_writable = is_armed, .on_call = forms->host.config->on_call};
    ui_set_top(forms->host.ui, &top);
}

static void logins_opened(void *context)
{
    struct forms *forms = context;
    struct arming *arming = &forms->arming;
    char text[ERR_TEXT_BYTES + 64];

    forget_worker(arming);
    if (arming->status != ST_OK || arming->is_unwanted) {
        arming->state = ARM_CLOSING;
        arming->link = arming->handed;
        arm_close(forms);
        if (!arming->is_unwanted) {
            (void)snprintf(text, sizeof(text), "still read-only: %s", arming->err.text);
            session_note(forms->host.session, SEV_WARN, "arm", text);
            forms_dismiss(forms, SEV_WARN, text);
        }
        return;
    }
    arming->state = ARM_ON;
    arming->link = arming->handed;
    arming->handed = NULL;
    arming->until_ns = clock_boot_ns() + ARM_NS;
    forms_watch(forms);
    char who[160] = "the configured user", key[USER_KEY_SHORT_BYTES];
    if (arming->user[0] != '\0') {
        (void)snprintf(who, sizeof(who), "%.64s in account %.64s",
                       account_short_user(arming->user, key),
                       view_account_name(session_model(forms->host.session), arming->account.key));
    }
    (void)snprintf(text, sizeof(text), "armed for 30 minutes as %s: %.200s", who, arming->reason);
    session_note(forms->host.session, SEV_WARN, "arm", text);
    show_armed(forms, true);
    enum action next = forms->next;
    forms_dismiss(forms, SEV_INFO,
                  next == ACTION_NONE ? text : ""); /* a message would hide the next form's keys */
    forms->next = ACTION_NONE;
    if (next == ACTION_RUN) {
        if (forms->next_words[0] == RUN_KEY_TAKE_OVER) {
            run_open_form(forms, RUN_KEY_NONE);
            run_choose(forms, RUN_KEY_TAKE_OVER);
        } else if (!approval_form_open(forms, forms->next_words[0], arming->reason)) {
            run_open_form(forms, (enum run_key)forms->next_words[0]);
        }
        ui_show_message(forms->host.ui, SEV_INFO, "armed for 30 minutes; nothing is sent yet");
    } else if (next != ACTION_NONE) {
        forms_open_plan(forms, next, forms->next_words);
    }
}

void arm_answer(struct forms *forms, const char *reason)
{
    struct arming *arming = &forms->arming;
    struct worker_job job = {open_logins, logins_opened, forms};
    struct err err = {0};

    reason += strspn(reason, " ");
    text_copy(arming->reason, sizeof(arming->reason), reason);
    if (arming->state == ARM_ON) {
        arming->until_ns = clock_boot_ns() + ARM_NS;
        session_note(forms->host.session, SEV_WARN, "arm", "renewed for 30 minutes");
        forms_dismiss(forms, SEV_INFO, "armed for another 30 minutes");
        return;
    }
    if (arming->state != ARM_OFF) {
        return;
    }
    arming->user[0] = '\0';
    arming->is_unwanted = false;
    arming->err = (struct err){0};
    arming->cancel_fd = system_event_open();
    arming->state = ARM_OPENING;
    if (worker_start(&arming->worker, forms->host.loop_queue, &job, &err) != ST_OK) {
        arming->state = ARM_OFF;
        forms_dismiss(forms, SEV_WARN, err.text);
        return;
    }
    arm_fill(forms);
    ui_set_form(forms->host.ui, &forms->shown);
}

void arm_cancel(struct forms *forms)
{
    struct arming *arming = &forms->arming;

    forms->next = ACTION_NONE;
    if (arming->state == ARM_OPENING) {
        arm_stop(forms, "");
    }
}

/* ---- disarming ---- */

static void close_logins(void *context)
{
    struct forms *forms = context;
    operator_close(forms->arming.handed);
}

static void logins_closed(void *context)
{
    struct forms *forms = context;
    struct arming *arming = &forms->arming;
    forget_worker(arming);
    arming->handed = NULL;
    arming->state = ARM_OFF;
    forms_refresh(forms); /* unlocks an open arming form */
}

/* Closing the connections joins their threads, so a worker does it instead of the loop. */
void arm_close(struct forms *forms)
{
    struct arming *arming = &forms->arming;
    struct worker_job job = {close_logins, logins_closed, forms};

    if (arming->state != ARM_CLOSING || arming->worker != NULL || forms->query.worker != NULL ||
        forms->journal_job.permit != NULL || forms->approval.worker != NULL ||
        forms->tails.worker != NULL) {
        return; /* each worker that uses the link calls this again when it is done */
    }
    arming->handed = arming->link;
    arming->link = NULL;
    if (worker_start(&arming->worker, forms->host.loop_queue, &job, NULL) != ST_OK) {
        operator_close(arming->handed);
        logins_closed(forms);
    }
}

void arm_stop(struct forms *forms, const char *why)
{
    struct arming *arming = &forms->arming;

    if (arming->state == ARM_OPENING) {
        arming->is_unwanted = true;
        if (arming->cancel_fd >= 0) {
            system_event_raise(arming->cancel_fd);
        }
    } else if (arming->state == ARM_ON) {
        arming->state = ARM_CLOSING;
        session_note(forms->host.session, SEV_INFO, "arm", why);
        show_armed(forms, false);
        arm_close(forms);
    }
}

void arm_finish(struct forms *forms)
{
    struct arming *arming = &forms->arming;

    if (arming->worker != NULL) {
        if (arming->cancel_fd >= 0) {
            system_event_raise(arming->cancel_fd);
        }
        forget_worker(arming);
    }
    if (arming->state == ARM_OPENING) {
        operator_close(arming->handed); /* logins_opened() never ran */
    }
    operator_close(arming->link);
    arming->link = arming->handed = NULL;
    arming->state = ARM_OFF;
}

void arm_second(struct forms *forms)
{
    struct arming *arming = &forms->arming;
    int64_t left_ns = arm_left_ns(forms);

    if (arming->state != ARM_ON) {
        return;
    }
    if (left_ns == 0) {
        if (forms->form == OPEN_FORM_PLAN) {
            forms_dismiss(forms, SEV_WARN, "");
        }
        arm_stop(forms, "read-only again after 30 minutes");
        ui_show_message(forms->host.ui, SEV_WARN,
                        "read-only again after 30 minutes; :arm arms the console again");
    } else if (left_ns <= EXPIRY_WARNING_NS && left_ns > EXPIRY_WARNING_NS - NS_PER_S) {
        ui_show_message(forms->host.ui, SEV_WARN, "read-only again in 2 minutes; :arm renews");
    }
}
