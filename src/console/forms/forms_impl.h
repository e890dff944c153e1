/*
 * forms_impl.h - what the files of the forms share: the arming, the open form and the console's run.
 *
 * forms_arm.c opens and closes the operator's logins, forms.c makes the plan's form from the
 * live model, once a second. Nothing of it exists on the wallboard, and nothing happens over another
 * time than now.
 *
 * Thread  loop thread; what waits runs on workers.
 */
#ifndef FARSHORE_CONSOLE_FORMS_IMPL_H
#define FARSHORE_CONSOLE_FORMS_IMPL_H

#include <stdatomic.h>

#include <ev.h>

#include "connect/dns_records.h"
#include "connect/operator.h"
#include "failover/prepare/plan_query.h"
#include "failover/prepare/plan_request.h"
#include "failover/run/live_run.h"
#include "farshore/actions/approval.h"
#include "farshore/actions/plan_hash.h"
#include "farshore/core/account.h"
#include "farshore/core/guard.h"
#include "farshore/core/plan.h"
#include "farshore/core/stream_ref.h"
#include "farshore/core/view_run.h"
#include "farshore/ui/form.h"
#include "forms.h"
#include "plan_form.h"
#include "run_skips.h"
#include "session/run_history.h"

#define ARM_NS (1800 * INT64_C(1000000000))
#define FORMS_OLD_NS (5 * INT64_C(1000000000))  /* what was heard, and confirms nothing any more */
#define FORMS_DNS_NS (10 * INT64_C(1000000000)) /* between two questions to DNS providers */
#define FORMS_SLOW_TIMES 20                     /* as long as it took, in addition */
#define FORMS_CLOSES_NS (60 * INT64_C(1000000000)) /* an open form, after the last key */

#define ARM_REASON_BYTES 256

/* A plan as it was asked for: verb, and the words behind it. */
struct ask {
    struct plan_asked asked;
    char given[FORM_TEXT_BYTES];      /* the words */
    char words[FORM_TEXT_BYTES];      /* cut up; asked points into it */
    const char *death;                /* asserted, with this reason; NULL */
    const char *waived[OPTIONS_LIST]; /* guards that the sentence shall accept though they STOP */
    size_t waived_count;
};

/* The run of this console; all that it was told lives until it ends. */
struct console_run {
    struct live_run *live; /* NULL: none */
    struct options options;
    struct ask ask;
    struct journal_state *logged; /* it goes on with; NULL */
    char reason[ARM_REASON_BYTES], sentence[FORM_TEXT_BYTES], hash[PLAN_HASH_BYTES];
    char waived[OPTIONS_LIST][GUARD_ID_BYTES];
    char *reasons;    /* that its form showed as waived; NULL: it is resumed */
    bool is_reported; /* its first step has begun: the model knows it */
    bool is_stopping;
    bool is_left;            /* without a screen by now */
    int64_t leaving_mono_ns; /* q was pressed once then; 0 not */
    enum run_place place;    /* whose run its form shows */
    bool lists_steps;        /* instead of its phases */
    bool is_explained;       /* instead of its steps */
    char how;                /* chosen where it stopped, and its sentence is asked for; 0 nothing */
    struct run_skips skips;
};

/* The journal of one that stopped, on its way from the disk or to it. */
struct taking_up {
    struct worker *worker; /* NULL: none is */
    char how;              /* what was chosen */
    char run[JOURNAL_RUN_BYTES], operator_name[64], host[64];
    struct plan_asked asked;
    struct journal_state *logged;
    enum fs_status status;
    struct err err;
    /* Of one that is given up by an armed console, for all others; else NULL. */
    struct permit *permit;
    struct strbuf last_word;
    enum fs_status reported;
};

/* The newest run of this machine on these servers that has no end. */
struct unfinished {
    bool is_wanted;        /* looked for as soon as it is known which servers these are */
    bool wants_form;       /* it was found while somebody typed */
    struct worker *worker; /* NULL: it is not looked for now */
    char cluster[PAST_CLUSTER_BYTES];
    struct plan_past past;
    const struct journal_state *logged; /* of past; NULL none */
};

/* A decision on the approval that a run waits for. */
struct approval_form {
    struct worker *worker; /* reads the request, or sends the decision; NULL neither */
    bool is_sending;
    bool has_request; /* until then `request` is the worker's */
    struct api *api;  /* of the armed console */
    struct approval_value request;
    struct approval_decision decision;
    char typed[FORM_TEXT_BYTES];
    enum fs_status status; /* these two are the worker's while there is one */
    struct err err;
};

enum arm_state {
    ARM_OFF,
    ARM_OPENING, /* the operator's logins are being opened */
    ARM_ON,
    ARM_CLOSING, /* read-only again; the logins are being closed */
};

enum open_form {
    OPEN_FORM_NONE,
    OPEN_FORM_ARM,
    OPEN_FORM_PLAN,
    OPEN_FORM_RUN, /* its progress, or where it stopped */
    OPEN_FORM_APPROVAL,
};

struct arming {
    enum arm_state state;
    char reason[ARM_REASON_BYTES];
    char user[128]; /* of the first login, as a server reports it; "" unknown */
    struct account_id account;
    int64_t until_ns; /* of the clock that goes on while the machine sleeps */
    struct operator_link *link;
    /* The worker's, while it opens or closes. */
    struct worker *worker;
    struct operator_link *handed;
    enum fs_status status;
    struct err err;
    int cancel_fd;
    bool is_unwanted; /* disarmed before it was done */
};

/* What this machine and the servers say of the plan that is shown, asked anew all the time. */
struct hearing {
    struct worker *worker; /* NULL: none is under way */
    struct plan *plan;     /* the worker's own */
    struct plan_live_facts received, next;
    struct plan_here here, next_here;
    struct plan_facts facts, next_facts;
    struct dns_records *records; /* the worker's, while there is one; opened by the first form */
    struct dns_readings reported, next_readings;
    atomic_bool is_over;      /* the console ends: no provider is waited for */
    bool wants_kube;          /* the worker asks the Kubernetes API servers, too */
    bool wants_records;       /* the worker asks their providers, too */
    int64_t made_mono_ns;     /* of the form that asked; another one has no use for it */
    int64_t received_mono_ns; /* the last answer */
    bool has_responded;       /* once at least */
};

struct forms {
    struct forms_host host;
    struct arming arming;
    enum open_form form;
    int64_t touched_mono_ns;          /* the last key in the open form */
    int64_t made_mono_ns;             /* the plan's form was opened */
    enum action next;                 /* the form to go on with once it is armed; ACTION_NONE */
    char next_words[FORM_TEXT_BYTES]; /* its words; of ACTION_RUN what was chosen */
    ev_timer second;
    struct ask ask; /* the plan that is shown */
    enum plan_page page;
    char hash[PLAN_HASH_BYTES];
    char waived[OPTIONS_LIST][GUARD_ID_BYTES]; /* by its sentence */
    size_t waiver_count;
    struct strbuf reasons; /* that those waivers cover, as the form shows them */
    struct console_run current;
    struct taking_up taking_up;
    struct unfinished unfinished;
    struct hearing hearing;
    struct approval_form approval;
    struct ui_form shown;
};

/* forms_arm.c */
void arm_open_form(struct forms *forms, const char *reason);
void arm_fill(struct forms *forms); /* its form, as things are now */
void arm_answer(struct forms *forms, const char *reason);
void arm_cancel(struct forms *forms); /* what its form had begun */
void arm_second(struct forms *forms); /* has it expired? */
int64_t arm_left_ns(const struct forms *forms);
void arm_stop(struct forms *forms, const char *why);
void arm_close(struct forms *forms);  /* once nobody asks over the link any more */
void arm_finish(struct forms *forms); /* waits, at the end of the console */

/* forms.c */
void forms_open_plan(struct forms *forms, enum action action, const char *words);
void forms_dismiss(struct forms *forms, enum severity severity, const char *why);
void forms_refresh(struct forms *forms); /* with what is known now */
void forms_watch(struct forms *forms);   /* a timer, as long as there is anything to count */

/*
 * forms_words.c: a plan as `words` ask for it. "waive G23:JOBS" accepts what only stream by stream is
 * accepted; a region's name chooses the way; then "dead REASON" asserts a death that nobody here can
 * see, or streams follow, joined by commas.
 *
 * model  whose regions are known; NULL: no word is one.
 */
void ask_words(struct ask *out, enum plan_verb verb, const struct model *model, const char *words);

/* forms_run.c */
void run_open_form(struct forms *forms, char how); /* how: see struct console_run */
void run_refresh(struct forms *forms);
void run_confirmed(struct forms *forms, const char *sentence);
void run_begin(struct forms *forms);  /* what stands in struct console_run */
void run_finish(struct forms *forms); /* waits for its step */

/* forms_approval.c */
/* False: the key is no decision's. Without a reason (""), the form asks for one. */
bool approval_form_open(struct forms *forms, char key, const char *reason);
void approval_form_fill(struct forms *forms);
void approval_form_answer(struct forms *forms, const char *typed);
bool approval_form_is_sending(const struct forms *forms);
void approval_form_finish(struct forms *forms); /* waits */

/* forms_stopped.c */
void run_arm_first(struct forms *forms, char how); /* arm, then go on with that choice */
void run_choose(struct forms *forms, char key);
void run_answer(struct forms *forms, const char *sentence); /* to what was chosen */
void run_stopped_finish(struct forms *forms);               /* waits for journals */
void run_find_unfinished(struct forms *forms);              /* each second while it is wanted */

/* forms_query.c: asks as long as a plan's form is open. */
void hearing_go_on(struct forms *forms);
void hearing_finish(struct forms *forms); /* waits */

#endif
