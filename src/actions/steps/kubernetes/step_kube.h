/*
 * step_kube.h - the state of a Kubernetes step, for the executor that drives its operations.
 *
 * All kinds share their operations. check() reads the object once and evaluates it. execute() sends one request
 * that is conditional on the resourceVersion of that read. Neither waits or repeats: executor/run_kube_step.c does.
 */
#ifndef FARSHORE_ACTIONS_STEP_KUBE_H
#define FARSHORE_ACTIONS_STEP_KUBE_H

#include "actions/steps/step.h"
#include "farshore/actions/kube_goal.h"

/* Why the last read or request did not succeed. */
enum kube_setback {
    KUBE_SETBACK_NONE,
    KUBE_SETBACK_CONFLICT,    /* HTTP 409: the object changed after it was read */
    KUBE_SETBACK_THROTTLED,   /* HTTP 429 */
    KUBE_SETBACK_UNAVAILABLE, /* no response, or HTTP 5xx */
    KUBE_SETBACK_FINAL,       /* repeating it is useless */
};

struct step_kube {
    struct kube_step step;
    struct kube_client *client;     /* NULL until step_kube_begin() succeeds */
    char token[KUBE_VERSION_BYTES]; /* as in struct kube_history */
    struct kube_goal goal;          /* of the last read that succeeded */
    enum kube_setback setback;
    int64_t retry_after_ns;       /* that the API server asked for; 0 if none */
    bool has_sent, is_accepted;   /* as in struct kube_history */
    int64_t since_ns;             /* of the last request, or else of the first read */
    int64_t pods_due_ns;          /* when the pods are listed next; 0: the wait has not begun */
    char cause[KUBE_CAUSE_BYTES]; /* why they are not Ready */
};

static inline struct step_kube *step_kube_of(const struct step_ctx *ctx)
{
    return ctx->state;
}

/* Call it after step_begin(). Finds the step's client; on false, ctx->text has the error. */
bool step_kube_begin(struct step_ctx *ctx);

/* After step_kube_begin(): let a refresh that is done send a new request, with a token of its own. */
void step_kube_renew_token(struct step_ctx *ctx);

#endif
