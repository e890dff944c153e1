/*
 * operator.h - the operator's logins of a configuration, as a way to the servers (actions/api.h).
 *
 * Opened by `plan` to read, and by whoever was armed or confirmed to act: what changes anything needs
 * a permit beside it.
 */
#ifndef FARSHORE_CONNECT_OPERATOR_H
#define FARSHORE_CONNECT_OPERATOR_H

#include <stdbool.h>

#include "config/config_types.h"
#include "farshore/actions/api.h"

struct operator_link;

struct operator_options {
    const struct config *config; /* outlives the link */
    const char *name, *run;      /* connections are called farshore/NAME/RUN */
    bool has_system;             /* open nats.operator.sys, too */
    int cancel_fd; /* readable once nobody waits any more, for slow commands; -1 none */
};

/*
 * Fetch the logins, all at the same time, and begin to connect.
 *
 * Returns  ST_OK when one of them can be used; ST_NOT_FOUND when none is configured; else why the
 *          first one cannot. ST_NO_MEMORY, ST_IO.
 * Thread   any but the loop's: it waits as long as a command runs.
 */
enum fs_status operator_open(struct operator_link **out, const struct operator_options *options,
                             struct err *err);
struct api *operator_api(const struct operator_link *link);
void operator_close(struct operator_link *link);

#endif
