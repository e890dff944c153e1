/*
 * forms_impl.h - state that the forms share: arming, the open form, and the console's run.
 *
 * The wallboard has no forms, and forms always act on the live model, never on a replay. Everything
 * runs on the event loop's thread, except blocking work, which runs on workers.
 */
#ifndef FARSHORE_CONSOLE_FORMS_IMPL_H
#define FARSHORE_CONSOLE_FORMS_IMPL_H

#include <stdatomic.h>

#include <ev.h>

#include "farshore/actions/approval.h"
#include "farshore/actions/plan_hash.h"
#include "farshore/actions/tail.h"
#include "farshore/actions/tail_import.h"
#include "farshore/connect/dns_records.h"
#include "farshore/connect/operator.h"
#include "farshore/core/formats/account.h"
#include "farshore/core/guards/guard.h"
#include "farshore/core/plan/dead_connections.h"
#include "farshore/core/plan/plan.h"
#include "farshore/core/util/stream_ref.h"
#include "farshore/core/views/view_run.h"
#include "farshore/failover/live_run.h"
#include "farshore/failover/plan_query.h"
#include "farshore/failover/plan_request.h"
#include "farshore/session/run_history.h"
#include "farshore/ui/form.h"
#include "forms.h"
#include "plan_form.h"
#include "plan_job.h"
#include "run_form.h"
#include "run_skips.h"

#define ARM_NS (1800 * INT64_C(1000000000))
#define FORMS_EAGER_NS (120 * INT64_C(1000000000)) /* for so long a form queries every second */
#define FORMS_IDLE_NS (10 * INT64_C(1000000000))   /* between its queries after that */
#define FORMS_OLD_NS (15 * INT64_C(1000000000))    /* the form says so if its facts are older */
#define FORMS_DNS_NS (10 * INT64_C(1000000000))    /* least time between DNS provider reads */
#define FORMS_SLOW_TIMES 20 /* extend that time by this multiple of the last read's duration */

#define ARM_REASON_BYTES 256
#define ASK_WORDS_BYTES (128 * 1024) /* a typed line, after the list of marked streams */

/* A plan request, parsed from a verb and the arguments that the operator typed after it. */
struct ask {
    struct plan_asked asked;
    char given[ASK_WORDS_BYTES];      /* the arguments as typed */
    char words[ASK_WORDS_BYTES];      /* a tokenised copy, which `asked` points into */
    const char *death;                /* the reason after "dead"; NULL if death is not asserted */
    const char *waived[OPTIONS_LIST]; /* guard ids after "waive", accepted even on STOP */
    size_t waived_count;
    const char *empties[OPTIONS_LIST]; /* the streams after "create-empty" */
    const char *imports[OPTIONS_LIST]; /* the files after "import" */
    size_t import_count;
};

/* The run that this console executes. It holds the run's parameters until the run ends. */
struct console_run {
    struct live_run *live; /* NULL if no run is active */
    struct options options;
    struct ask ask;
    struct journal_state *logged; /* the journal being resumed; NULL for a new run */
    char reason[ARM_REASON_BYTES], sentence[FORM_TEXT_BYTES], hash[PLAN_HASH_BYTES];
    char waived[OPTIONS_LIST][GUARD_ID_BYTES];
    char *reasons;    /* the waived findings that the form showed; NULL if resumed */
    char *risks;      /* and their short_phrase_put_risks() */
    bool is_reported; /* the first step has begun, so the model has the run */
    bool is_stopping;
    bool is_left;            /* the screen was closed, and the run continues */
    int64_t leaving_mono_ns; /* time of the first quit key; 0 if none */
    enum run_place place;    /* whether the form shows the local run or a remote one */
    bool lists_steps;        /* list every step instead of the phases */
    bool is_explained;       /* show the help text instead of the steps */
    enum run_key choice;     /* the choice that awaits its confirmation phrase, if any */
    struct run_skips skips;
};

/* A worker's job that reads a stopped run's journal, or ends it to give the run up. */
struct journal_job {
    struct worker *worker; /* NULL if idle */
    enum run_key choice;
    char run[JOURNAL_RUN_BYTES], operator_name[64], host[64];
    struct plan_asked asked;
    struct journal_state *logged;
    enum fs_status status;
    struct err err;
    /* Used to notify other consoles when an armed console gives up a run; else `permit` is NULL. */
    struct permit *permit;
    struct strbuf final_state;
    enum fs_status reported;
};

/* The search for this machine's newest unfinished run on this deployment. */
struct unfinished {
    bool is_wanted;        /* search as soon as the deployment is identified */
    bool wants_form;       /* a run was found; its form opens when the operator stops typing */
    struct worker *worker; /* NULL unless a search is in progress */
    char cluster[PAST_CLUSTER_BYTES];
    struct plan_past past;
    const struct journal_state *logged; /* points into `past`; NULL if none was found */
};

/* A decision on the approval that a run waits for. */
struct approval_form {
    struct worker *worker; /* reads the request or sends the decision; NULL if idle */
    bool is_sending;
    bool has_request; /* until this is set, the worker owns `request` */
    struct api *api;  /* the armed console's connection */
    struct approval_value request;
    struct approval_decision decision;
    char typed[FORM_TEXT_BYTES];
    enum fs_status status; /* a running worker owns `status` and `err` */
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
    OPEN_FORM_RUN, /* a run's progress, or where it stopped */
    OPEN_FORM_APPROVAL,
};

struct arming {
    enum arm_state state;
    char reason[ARM_REASON_BYTES];
    char user[128]; /* of the first login, as a server reports it; "" unknown */
    struct account_id account;
    int64_t until_ns; /* expiry, by the boot clock, which counts suspended time */
    struct operator_link *link;
    /* For the worker that opens or closes the logins, which owns `handed`, `status` and `err`. */
    struct worker *worker;
    struct operator_link *handed;
    enum fs_status status;
    struct err err;
    int cancel_fd;
    bool is_unwanted; /* cancelled while the logins were being opened */
};

/* The facts for the open plan form, fetched repeatedly. The worker fills the `next` members. */
struct fact_query {
    struct worker *worker; /* NULL if no fetch is in progress */
    struct plan *plan;     /* says what to fetch; a running worker owns it */
    struct plan *newer;    /* replaces `plan` at the next fetch; may be NULL */
    int64_t newer_mono_ns; /* identifies the form that the newest plan is for */
    bool has_results;      /* a fetch is complete, but the planning worker still reads `facts` */
    struct plan_live_facts received, next;
    struct plan_here local[2]; /* the facts point into these, so they take turns and never move */
    size_t current;            /* index of the one that `facts` use */
    struct plan_facts facts, next_facts;
    struct dns_records *records; /* opened on first use; a running worker owns it */
    struct dns_readings reported, next_readings;
    atomic_bool is_over;          /* set at exit, to cancel DNS provider requests */
    struct dead_connections dead; /* valid while `may_release` is set */
    bool may_release;        /* this fetch first ends a lockout by a dead region, if there is one */
    bool has_released;       /* it has done so */
    bool wants_kube;         /* this fetch also queries the Kubernetes API servers */
    bool wants_records;      /* this fetch also queries the DNS providers */
    int64_t made_mono_ns;    /* identifies the form that this fetch is for */
    int64_t fetched_boot_ns; /* when the last fetch completed */
    int64_t received_boot_ns; /* the same for the fetch that `facts` are from */
    bool has_responded;       /* a fetch has completed for the open form */
};

/* The imported files and the message counts for the open plan form. A running worker owns all but itself. */
struct tail_query {
    struct worker *worker;       /* NULL if idle */
    int64_t made_mono_ns;        /* identifies the form that they are for */
    struct ask ask;              /* has the files' names */
    struct tail_imports imports; /* a confirmed run borrows them */
    bool has_files;
    enum fs_status status;
    struct err err;
    struct plan *plan; /* that was counted; NULL none */
    struct plan_tail *tails;
    struct tail_progress progress; /* also read while the worker runs */
    char hash[PLAN_HASH_BYTES];
};

/* The open plan form, and the worker that builds it again and again. */
struct planning {
    enum plan_verb
        verb; /* with the next three, the request; `ask` follows once the worker is idle */
    char words[ASK_WORDS_BYTES];
    bool keeps_names;
    bool is_only_nats;     /* for ACTION_NATS_FAILOVER */
    struct worker *worker; /* NULL if idle */
    int64_t made_mono_ns;  /* identifies the form that `ask` and the job are for */
    struct plan_job job;   /* a running worker owns it, and reads the next two */
    char reason[ARM_REASON_BYTES], unrecorded[256];
    int64_t inputs_boot_ns, shown_boot_ns; /* when the facts of the job, and of `pages`, arrived */
    struct ui_form pages[PLAN_PAGES];
    char *offered; /* the streams that `pages` offer to except, or NULL */
    bool has_pages;
};

struct forms {
    struct forms_host host;
    struct arming arming;
    enum open_form form;
    int64_t made_mono_ns;             /* when the form was opened */
    enum action next;                 /* the form to open after arming; ACTION_NONE if none */
    char next_words[ASK_WORDS_BYTES]; /* its arguments; for ACTION_RUN, the chosen key */
    ev_timer second, run_refresh;
    unsigned run_waits; /* for turn_defers() */
    struct ask ask;     /* the request of the plan on screen */
    enum plan_page page;
    char hash[PLAN_HASH_BYTES];
    char waived[OPTIONS_LIST][GUARD_ID_BYTES]; /* the ids that were typed after "waive" */
    size_t waiver_count;
    struct strbuf reasons; /* the findings that the phrase accepts, as shown */
    struct strbuf risks;   /* their short_phrase_put_risks() */
    struct console_run current;
    struct journal_job journal_job;
    struct unfinished unfinished;
    struct planning planning;
    struct fact_query query;
    struct tail_query tails;
    struct approval_form approval;
    struct ui_form shown;
};

/* forms_arm.c */
void arm_open_form(struct forms *forms, const char *reason);
void arm_fill(struct forms *forms); /* refresh the arming form */
void arm_answer(struct forms *forms, const char *reason);
void arm_cancel(struct forms *forms); /* cancel arming in progress */
void arm_second(struct forms *forms); /* call each second; handles expiry */
int64_t arm_left_ns(const struct forms *forms);
void arm_stop(struct forms *forms, const char *why);
void arm_close(struct forms *forms);  /* deferred while a worker uses the link */
void arm_finish(struct forms *forms); /* call at exit; blocks */

/* forms.c */
void forms_dismiss(struct forms *forms, enum severity severity, const char *why);
void forms_refresh(struct forms *forms); /* rebuild the open form */
void forms_watch(struct forms *forms);   /* start the one-second timer if it is stopped */

/* forms_plan.c */
void forms_open_plan(struct forms *forms, enum action action, const char *words);
void planning_continue(struct forms *forms,
                       const struct run_view *run); /* opens the plan of run->except */
void planning_take_offer(struct forms *forms);   /* opens the form of guard_report.offer, if any */
void planning_toggle_names(struct forms *forms); /* discards the typed text and the facts */
void planning_start(struct forms *forms);        /* plan again, unless the worker is busy */
bool planning_fill(struct forms *forms);         /* set forms->shown; true if it can be confirmed */
void planning_finish(struct forms *forms);       /* waits for the worker */

/*
 * forms_words.c: parse the arguments of a verb into a plan request. "waive G23:JOBS" waives a guard
 * for one stream. A region's name chooses the direction. Then follows either "dead REASON", which
 * asserts that the region is dead, or a comma-separated list of streams. If the text has a line feed, the marked
 * streams precede it. They count unless the arguments name streams, or the verb takes none.
 *
 * model  supplies the region names; if NULL, no argument is taken for a region.
 */
void ask_words(struct ask *out, enum plan_verb verb, const struct model *model, const char *words);

/* forms_run.c */
void run_open_form(struct forms *forms, enum run_key choice);
void run_refresh(struct forms *forms);
void run_confirmed(struct forms *forms, const char *sentence);
void run_begin(struct forms *forms);  /* start the run prepared in forms->current */
void run_finish(struct forms *forms); /* waits for the current steps */

/* forms_approval.c */
/* False unless `key` is approve, reject or override. If `reason` is "", the form asks for one. */
bool approval_form_open(struct forms *forms, char key, const char *reason);
void approval_form_fill(struct forms *forms);
void approval_form_answer(struct forms *forms, const char *typed);
bool approval_form_is_sending(const struct forms *forms);
void approval_form_finish(struct forms *forms); /* waits for the worker */

/* forms_stopped.c */
void run_arm_first(struct forms *forms, enum run_key choice);
void run_choose(struct forms *forms, char key);
void run_answer(struct forms *forms, const char *sentence); /* confirms the pending choice */
void run_stopped_finish(struct forms *forms);               /* waits for the journal workers */
void run_find_unfinished(struct forms *forms);              /* call each second */

/* forms_tails.c. Call the first two only while the planning worker is idle. */
void tail_query_read_files(struct forms *forms);
/* Count the messages of the plan that is shown, if that is due. If true, the count owns the plan. */
bool tail_query_start(struct forms *forms, struct plan *shown);
bool tail_query_awaits_files(const struct forms *forms);
const struct plan *tail_query_counted(const struct forms *forms); /* NULL without counts */
void tail_query_finish(struct forms *forms);                      /* waits for the worker */

/* forms_query.c: fetches facts while a plan's form is open. */
void fact_query_offer(struct forms *forms, struct plan *plan); /* takes the newest plan over */
bool fact_query_is_due(const struct forms *forms);
bool fact_query_start(struct forms *forms);        /* true if a fetch has begun */
bool fact_query_take_results(struct forms *forms); /* true if there were any */
void fact_query_facts(const struct forms *forms, struct plan_facts *out);
void fact_query_finish(struct forms *forms); /* waits for the worker */

#endif
