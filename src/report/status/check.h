/*
 * check.h - the readiness check: collecting its facts, and its report as text, JSON and Prometheus.
 *
 * Source: docs/SETUP.md "Check readiness" defines names, units and codes; golden tests check them.
 */
#ifndef FARSHORE_REPORT_CHECK_H
#define FARSHORE_REPORT_CHECK_H

#include <stdatomic.h>
#include <stdbool.h>

#include "config/config_types.h"
#include "farshore/base/err.h"
#include "farshore/base/strbuf.h"
#include "farshore/core/readiness.h"

/*
 * Fetch credentials, query servers and DNS providers, check local directories. Blocks for seconds.
 *
 * config: must outlive the facts, which borrow from it.
 * untested: why the operator's credentials are not tested ("not armed"); NULL to test them.
 * is_stopping: set by another thread to stop early; may be NULL.
 * cancel_fd: becomes readable to cancel slow commands; -1 for none.
 * facts: initialized by the caller; filled even if a query fails.
 *
 * Returns: ST_OK even if no server responded; ST_NO_MEMORY, ST_INVALID.
 * Thread: any but the loop's; the library must be open (nats_lib.h).
 */
enum fs_status check_survey(const struct config *config, const char *untested,
                            const atomic_bool *is_stopping, int cancel_fd,
                            struct ready_facts *facts, struct err *err);

/* Copy the check's settings from the configuration. check_survey() calls this itself. */
void check_take_config(const struct config *config, struct ready_facts *facts);

/* One line per check, then the details of problems; ends with a line feed. */
void check_text(const struct ready_report *report, const char *context, struct strbuf *out);

/* One object on one line, without a line feed. */
void check_json(const struct ready_report *report, const char *context, struct strbuf *out);

/* The text exposition format; ends with a line feed. */
void check_prometheus(const struct ready_report *report, const char *context, struct strbuf *out);

/* One line: the worst result and the first check that has it. */
void check_summary(const struct ready_report *report, struct strbuf *out);

#endif
