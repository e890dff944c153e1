/*
 * operator.h - connect to the servers (actions/api.h) with the configured operator logins.
 *
 * Used by `plan` to read, and by an armed console or a confirmed run. Changes also need a permit.
 */
#ifndef FARSHORE_CONNECT_OPERATOR_H
#define FARSHORE_CONNECT_OPERATOR_H

#include "farshore/actions/api.h"
#include "farshore/config/config_types.h"

struct operator_link;

struct operator_options {
    const struct config *config; /* outlives the link */
    const char *name, *run;      /* connections are called farshore/NAME/RUN */
    bool has_system;             /* open nats.operator.sys, too */
    /* The view login serves as the system login, and a region without operator.app uses nats.observe. */
    bool is_observer;
    const char *without; /* a region whose logins are left out; may be NULL */
    int cancel_fd;       /* becomes readable to cancel secret commands; -1 if none */
};

/*
 * Fetch the logins in parallel, and start connecting.
 *
 * Returns  ST_OK if at least one is usable; ST_NOT_FOUND if none is configured; ST_NO_MEMORY;
 *          ST_IO; else the first login's error.
 * Thread   any but the loop's: it blocks while secret commands run.
 */
enum fs_status operator_open(struct operator_link **out, const struct operator_options *options,
                             struct err *err);
struct api *operator_api(const struct operator_link *link);
void operator_close(struct operator_link *link);
DEFINE_AUTO(operator_close, struct operator_link *)

#endif
