/*
 * run_custom.h - what a run needs for the team's own commands and HTTP calls (core/plan/plan_custom.h).
 *
 * The executor never reads a command from a step, which may come from a journal. It asks the caller, which
 * has this machine's configuration.
 */
#ifndef FARSHORE_ACTIONS_RUN_CUSTOM_H
#define FARSHORE_ACTIONS_RUN_CUSTOM_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/base/err.h"
#include "farshore/core/plan/plan_step.h"
#include "farshore/net/http_call.h"

/* The journal's value of a step that the operator settled: docs/develop/stored-formats.md "Custom steps". */
#define CUSTOM_DECISION "decision"

/* A step with its placeholders filled in and its secrets fetched. Each list ends with NULL. */
struct custom_call {
    const char *const *command; /* NULL: it is the HTTP request */
    const char *const *verify;  /* NULL if none */
    const char *const *environment;
    const char *directory;
    struct http_call_request http;
    int expect; /* 0: any of 200 to 299 */
    int64_t timeout_ns;
    const char *const *secrets; /* to be masked in its output */
};

enum custom_decision {
    CUSTOM_UNDECIDED,
    CUSTOM_RUN_AGAIN,
    CUSTOM_TAKE_AS_DONE,
};

struct run_custom {
    void *context;
    /* Unless ST_OK, the step cannot run, err says why, and there is nothing to close. */
    enum fs_status (*open)(void *context, const struct plan_step *step, struct custom_call **out,
                           struct err *err);
    void (*close)(struct custom_call *call);
    /* The operator's decision on the step when resuming the run. */
    enum custom_decision (*decision)(void *context, const struct plan_step *step);
};

#endif
