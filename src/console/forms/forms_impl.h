/*
 * console_act.h - the console's way to act: armed or not, and the form that is open.
 *
 * console_arm.c opens and closes the operator's logins, console_form.c makes the plan's form from the
 * live model, once a second. Nothing of it exists on the wallboard, and nothing happens over another
 * time than now.
 *
 * Thread  loop thread; what waits runs on workers.
 */
#ifndef FARSHORE_CONSOLE_CONSOLE_ACT_H
#define FARSHORE_CONSOLE_CONSOLE_ACT_H

#include <stdatomic.h>

#include "connect/dns_records.h"
#include "connect/operator.h"
#include "console/console_impl.h"
#include "console_run.h"
#include "failover/prepare/plan_query.h"
#include "failover/prepare/plan_request.h"
#include "farshore/actions/plan_hash.h"
#include "farshore/core/account.h"
#include "farshore/core/guard.h"
#include "farshore/core/plan.h"
#include "farshore/ui/form.h"

#define ARM_NS (1800 * INT64_C(1000000000))
#define ACT_OLD_NS (5 * INT64_C(1000000000))     /* what was heard, and confirms nothing any more */
#define ACT_DNS_NS (10 * INT64_C(1000000000))    /* between two questions to DNS providers */
#define ACT_SLOW_TIMES 20                        /* as long as it took, in addition */
#define ACT_CLOSES_NS (60 * INT64_C(1000000000)) /* an open form, after the last key */

enum arm_state {
    ARM_OFF,
    ARM_OPENING, /* the operator's logins are being opened */
    ARM_ON,
    ARM_CLOSING, /* read-only again; the logins are being closed */
};

enum act_form {
    ACT_FORM_NONE,
    ACT_FORM_ARM,
    ACT_FORM_PLAN,
    ACT_FORM_RUN, /* its progress, or where it stopped */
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
    struct plan_heard heard, next;
    struct plan_here here, next_here;
    struct plan_facts facts, next_facts;
    struct dns_records *records; /* the worker's, while there is one; opened by the first form */
    struct dns_told told, next_told;
    atomic_bool is_over;   /* the console ends: no provider is waited for */
    bool wants_records;    /* the worker asks their providers, too */
    int64_t made_mono_ns;  /* of the form that asked; another one has no use for it */
    int64_t heard_mono_ns; /* the last answer */
    bool is_heard;         /* once at least */
};

struct act {
    struct arming arming;
    enum act_form form;
    int64_t touched_mono_ns;          /* the last key in the open form */
    int64_t made_mono_ns;             /* the plan's form was opened */
    enum action next;                 /* the form to go on with once it is armed; ACTION_NONE */
    char next_words[FORM_TEXT_BYTES]; /* its words; of ACTION_RUN what was chosen */
    ev_timer second;
    struct ask ask; /* the plan that is shown */
    char hash[PLAN_HASH_BYTES];
    char waived[OPTIONS_LIST][GUARD_ID_BYTES]; /* by its sentence */
    size_t waiver_count;
    struct acting acting;
    struct taking_up taking_up;
    struct unfinished unfinished;
    struct hearing hearing;
    struct ui_form shown;
};

/* console_arm.c */
void arm_open_form(struct console *console, const char *reason);
void arm_fill(struct console *console); /* its form, as things are now */
void arm_answer(struct console *console, const char *reason);
void arm_cancel(struct console *console); /* what its form had begun */
void arm_second(struct console *console); /* has it expired? */
int64_t arm_left_ns(const struct console *console);
void arm_stop(struct console *console, const char *why);
void arm_close(struct console *console);  /* once nobody asks over the link any more */
void arm_finish(struct console *console); /* waits, at the end of the console */

/* console_form.c */
void act_open_plan(struct console *console, enum action action, const char *words);
void act_close_form(struct console *console, enum severity severity, const char *why);
void act_refresh(struct console *console); /* with what is known now */
void act_watch(struct console *console);   /* a timer, as long as there is anything to count */

/*
 * console_words.c: a plan as `words` ask for it. "waive G23:JOBS" accepts what only stream by stream is
 * accepted; a region's name chooses the way; then "dead REASON" asserts a death that nobody here can
 * see, or streams follow, joined by commas.
 *
 * model  whose regions are known; NULL: no word is one.
 */
void ask_words(struct ask *out, enum plan_verb verb, const struct model *model, const char *words);

/* console_query.c: asks as long as a plan's form is open. */
void hearing_go_on(struct console *console);
void hearing_finish(struct console *console); /* waits */

#endif
