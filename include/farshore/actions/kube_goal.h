/*
 * kube_goal.h - evaluate a Kubernetes object against the goal of a step.
 *
 * These decoders accept any bytes, send nothing, and clean the text that they return.
 */
#ifndef FARSHORE_ACTIONS_KUBE_GOAL_H
#define FARSHORE_ACTIONS_KUBE_GOAL_H

#include <stdint.h>

#include "farshore/base/err.h"
#include "farshore/core/plan/plan_kube.h"

#define KUBE_POLICY_BYTES 4096
#define KUBE_PAUSE_BYTES 512
#define KUBE_CAUSE_BYTES 240

enum kube_goal_state {
    KUBE_GOAL_REACHED,
    KUBE_GOAL_NEEDS_REQUEST,
    KUBE_GOAL_PENDING, /* a controller has yet to act */
    KUBE_GOAL_FAILED,  /* neither a request nor time will help */
};

/* What the step has done so far. */
struct kube_history {
    const char *token;  /* what the step's request carries; it begins with the run's id */
    const char *marker; /* kube_goal.marker at the time of the request; NULL if none */
    bool has_sent;      /* this process sent a request that may have been applied */
    bool is_accepted;   /* and the API server accepted it */
    int64_t waited_ns;  /* since the step's last request, or else its first read */
};

struct kube_goal {
    enum kube_goal_state state;
    char resource_version[KUBE_VERSION_BYTES];
    char policy[KUBE_POLICY_BYTES]; /* for kube_step_input.policy; "" if none */
    char spec[KUBE_POLICY_BYTES];   /* for kube_step_input.spec; "" if none */
    char pause[KUBE_PAUSE_BYTES];   /* for kube_step_input.pause; "" if none */
    bool may_repeat; /* its owner can undo a request that arrives at the wrong moment */
    /* Of an ExternalSecret: a text that its controller changes with each forced refresh. */
    char marker[KUBE_VERSION_BYTES];
    uint64_t progress; /* restored items: while they grow, the step does not time out */
    char text[ERR_TEXT_BYTES];
};

/* Evaluate the step's object. Returns false if it is malformed, or is another object. */
bool kube_goal_read(const struct kube_step *step, const struct kube_history *history,
                    struct json_span object, struct kube_goal *out);

/* Append the request that the goal needs, as kube_step_put_request() does. */
const char *kube_goal_put_request(const struct kube_step *step, const struct kube_goal *goal,
                                  const char *token, const char *user, struct strbuf *path,
                                  struct strbuf *body);

/* The same for an object that does not exist. */
void kube_goal_of_missing(const struct kube_step *step, struct kube_goal *out);

/* Append the path that lists a workload's pods. False: its selector has no matchLabels. */
bool kube_pods_put_path(const struct kube_step *step, struct json_span workload,
                        struct strbuf *out);

/* Explain why the list's first unready pod is not Ready; "" if there is no such pod. */
void kube_pods_explain(struct json_span list, char out[KUBE_CAUSE_BYTES]);

/* The entry of status.conditions with this type; missing if there is none. */
struct json_span kube_find_condition(struct json_span object, const char *type);

#endif
