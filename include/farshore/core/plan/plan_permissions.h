/*
 * plan_permissions.h - which requests of a plan's steps the operator's logins may not send.
 */
#ifndef FARSHORE_CORE_PLAN_PERMISSIONS_H
#define FARSHORE_CORE_PLAN_PERMISSIONS_H

#include <stddef.h>

#include "farshore/core/formats/step_subjects.h"
#include "farshore/core/plan/plan_step.h"

/* One operator login that is connected. */
struct login_permissions {
    const char *region;
    const char *account_key; /* NULL for the operator.sys login */
    bool is_first;           /* it is the region's first operator.app login */
    const char *publish;     /* result of permission_read(); NULL if the server did not report it */
    const char *subscribe;   /* likewise, of permission_read_subscribe() */
};

/* One subject that one step needs. */
struct step_need {
    const struct plan_step *step; /* NULL if every run needs the subject */
    const struct login_permissions *login;
    const char *subject;
    bool is_required;
};

struct need_search {
    const struct login_permissions *logins;
    size_t login_count;
    const char *lock_region; /* the lock bucket's region; NULL for any */
    bool has_lock_streams;
    bool includes_optional; /* also the steps that a run can do without */
    /* Called for each subject that is denied, and each whose login's permissions are unknown. */
    void (*found)(void *context, const struct step_need *need);
    void *context;
};

struct plan_logins;

/* True if an operator.sys login is known not to publish to the subject. The server would log each try. */
bool plan_is_denied_to_system(const struct plan_logins *logins, const char *subject);

/* Check the subjects of every run, then of each step. Skips logins that are not connected. */
void plan_search_needs(const struct need_search *search, const struct plan_step *steps,
                       size_t count);

/* Check the subjects that a step republishes messages to. subjects is the stream's JSON array. */
void plan_search_republished(const struct need_search *search, const struct plan_step *step,
                             const char *subjects);

/* Append "operator.app in west may not publish to SUBJECT, which the step ID needs". */
void plan_describe_denied(const struct step_need *need, struct strbuf *out);

#endif
