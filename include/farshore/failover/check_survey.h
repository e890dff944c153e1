/*
 * check_survey.h - collect the facts of a readiness check, and evaluate them.
 *
 * Call check_survey(), then check_open_logins() if the operator's logins may be used, then
 * check_evaluate(). The configuration must outlive the inputs.
 */
#ifndef FARSHORE_FAILOVER_CHECK_SURVEY_H
#define FARSHORE_FAILOVER_CHECK_SURVEY_H

#include <stdatomic.h>

#include "farshore/connect/operator.h"
#include "farshore/core/guards/readiness.h"

struct check_inputs {
    struct ready_facts facts;
    struct check_flip *flip;    /* has the DNS records as they were read; NULL if there are none */
    struct operator_link *link; /* NULL if no login is open */
    bool may_use_logins;
};

void check_inputs_begin(struct check_inputs *inputs);
void check_inputs_end(struct check_inputs *inputs);

/*
 * Fetch credentials, query servers and DNS providers, check local directories. Blocks for seconds.
 *
 * untested: why the operator's credentials are not tested ("not armed"); NULL to test them.
 * is_stopping: set by another thread to stop early; may be NULL.
 * cancel_fd: becomes readable to cancel slow commands; -1 for none.
 * out: filled even if a query fails. If its facts.is_scheduled is set, an operator's login that this
 *      machine lacks is untested instead of wrong, and no DNS provider is queried.
 *
 * Returns: ST_OK even if no server responded; ST_NO_MEMORY, ST_INVALID.
 * Thread: any but the loop's; the library must be open (nats_lib.h).
 */
enum fs_status check_survey(const struct config *config, const char *untested,
                            const atomic_bool *is_stopping, int cancel_fd, struct check_inputs *out,
                            struct err *err);

/* Open the logins that would be left without the primary. Thread: any but the loop's. */
void check_open_logins(const struct config *config, const char *primary, int cancel_fd,
                       struct check_inputs *inputs);

/*
 * Plan the failover as if the primary died now, and run all checks. Free *out with
 * ready_report_end().
 *
 * Thread: the model's. After check_open_logins() it blocks while it queries.
 */
void check_evaluate(const struct config *config, const struct model *model,
                    struct check_inputs *inputs, struct ready_report *out);

#endif
