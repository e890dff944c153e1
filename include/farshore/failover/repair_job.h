/*
 * repair_job.h - plan and run a repair without an operator, as child processes of this program.
 *
 * Only the children load the operator's credentials, and they pass every guard, the lock and the journal.
 */
#ifndef FARSHORE_FAILOVER_REPAIR_JOB_H
#define FARSHORE_FAILOVER_REPAIR_JOB_H

#include <stdatomic.h>
#include <stdint.h>

#include "farshore/base/err.h"
#include "farshore/core/util/json_decode.h"

enum repair_result {
    REPAIR_NOT_NEEDED,
    REPAIR_DONE,
    REPAIR_INCOMPLETE, /* the run was refused or stopped, or it left a mirror out */
};

struct repair_job {
    const char *config_path, *reason;
    int64_t max_erase;
    const char *streams;            /* the value of --streams; NULL: all mirrors */
    const atomic_bool *is_stopping; /* kills the child once it is true; may be NULL */
    enum repair_result result;
    char text[2 * ERR_TEXT_BYTES]; /* one clean line that says what happened */
};

/* Fill in the job's result and text. It blocks, so it must not be called on an event loop. */
void repair_job_run(struct repair_job *job);

/*
 * Decide from the output of `plan repair --json`. Returns true, and the phrase, if the plan may run
 * unattended: it needs no waiver but G58, which only leaves mirrors out. Sets the result and the text
 * as they are if that run succeeds, or if there is none.
 */
bool repair_job_read_plan(struct repair_job *job, struct json_span plan,
                          char phrase[ERR_TEXT_BYTES]);

#endif
