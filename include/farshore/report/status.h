/*
 * status.h - the model as text, JSON and Prometheus, and the exit code that sums it up.
 *
 * Printers only read views; nothing is cut off and nothing unknown is printed as a number.
 * Source: docs/reference/formats.md "Status" is the contract of names, units and codes; a golden test holds it.
 */
#ifndef FARSHORE_REPORT_STATUS_H
#define FARSHORE_REPORT_STATUS_H

#include <stddef.h>
#include <stdint.h>

#include "farshore/base/strbuf.h"
#include "farshore/core/model/model.h"
#include "farshore/core/util/json_out.h"
#include "farshore/core/views/view.h"

enum status_exit {
    STATUS_OK = 0,
    STATUS_WARNING = 1,
    STATUS_CRITICAL = 2,
    STATUS_UNKNOWN = 3,
};

/* The members of the status object, which the caller opens and closes. Commands name config_path, unless it is NULL. */
void status_json(const struct model *model, int64_t lag_warn_ns, const char *config_path,
                 struct json_out *out);

/* For people: what is wrong, or with is_verbose everything. Ends with a line feed. */
void status_text(const struct model *model, int64_t lag_warn_ns, const char *config_path,
                 bool is_verbose, struct strbuf *out);

/* The text exposition format; ends with a line feed. */
void status_prometheus(const struct model *model, int64_t lag_warn_ns, struct strbuf *out);

/* The exit code; see the table in docs/reference/formats.md "Status". A mirror lag above lag_warn_ns is a warning.
 * `why` (at least VIEW_REASON_BYTES) receives the first reason as one line. */
enum status_exit status_evaluate(const struct model *model, int64_t lag_warn_ns, char *why,
                                 size_t why_bytes);

#endif
