/*
 * plan_files.h - the options of `plan` and `run` for origins that farshore never saw: --stream-config and
 * --unknown-floors. Also the options that the printed `farshore run` command has to repeat.
 */
#ifndef FARSHORE_FAILOVER_PLAN_FILES_H
#define FARSHORE_FAILOVER_PLAN_FILES_H

#include "farshore/config/options.h"
#include "farshore/core/plan/plan.h"

struct plan_files;

/*
 * Read the files, and fill in request->files, floors and options. request->verb is set.
 *
 * out      owns what the request points to: plan_files_free(), also after a failure.
 * Returns  ST_OK; ST_INVALID with the message for the user.
 */
enum fs_status plan_files_read(const struct options *options, struct plan_request *request,
                               struct plan_files **out, struct err *err);
void plan_files_free(struct plan_files *files);

#endif
