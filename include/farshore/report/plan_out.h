/*
 * plan_out.h - a plan as text and JSON.
 *
 * Source: docs/guide/plan-and-run.md "Plans" defines the names, units and codes; a golden test checks them.
 */
#ifndef FARSHORE_REPORT_PLAN_OUT_H
#define FARSHORE_REPORT_PLAN_OUT_H

#include "farshore/base/strbuf.h"
#include "farshore/core/guards/guard.h"
#include "farshore/core/util/json_out.h"

#define PLAN_SHORT_LIST 12 /* Kubernetes objects of a kind that are listed without --verbose */
#define PLAN_NUDGED_TEXT "not replicating: will be made to reconnect"

/* Append the confirmation phrase, including each waivable WARN and each existing waiver. */
void plan_confirm(const struct plan *plan, const struct guard_report *report, struct strbuf *out);

/* One object on one line, without a line feed. */
void plan_json(const struct plan *plan, const struct guard_report *report, struct strbuf *buf);

/* Append "rg1 -> rg2", or "of rg1, whose streams are in rg2" for a verb that demotes. */
void plan_direction(const struct plan *plan, struct strbuf *out);

/* The summary and how to run it; ends with a line feed. is_verbose: every stream, guard and request. */
void plan_text(const struct plan *plan, const struct guard_report *report, bool is_verbose,
               struct strbuf *out);

/* The messages that the plan would copy back, if they were counted. */
void plan_tails_json(const struct plan *plan, struct json_out *out);
/* Append one sentence on all streams' conflicting messages, or on their lost conditions; or nothing. */
void plan_put_conflicts(const struct plan *plan, struct strbuf *out);
void plan_put_lost_conditions(const struct plan *plan, struct strbuf *out);
void plan_tails_text(const struct plan *plan, struct strbuf *out);
/* The sum over the streams whose folders do, or do not, await an import. */
struct plan_recovery plan_total_recovery(const struct plan *plan, bool awaits_import);
/* What one stream will still lack; from its messages if they were read. */
const struct plan_recovery *plan_recovery_of(const struct plan *plan,
                                             const struct plan_stream *stream);

/* ---- plan_kube_out.c: nothing unless Kubernetes is a part of the plan ---- */

void plan_kube_text(const struct plan *plan, bool is_verbose, struct strbuf *out);
void plan_kube_json(const struct plan *plan, struct json_out *out);

/* ---- plan_naming_out.c ---- */

/* Append what becomes of the stream's name and clients, in one line; nothing if all stays as it is. */
void plan_naming_words(const struct plan_stream *stream, struct strbuf *out);
/* Append those lines for all streams, with the moves, the gaps and advice. */
void plan_naming_text(const struct plan *plan, struct strbuf *out);
void plan_moves_json(const struct plan *plan, struct json_out *out);
void plan_naming_json(const struct plan_stream *stream, struct json_out *out);

/* Append the `farshore plan` command that makes this plan without these streams, a value of --except. */
void plan_put_except_command(const struct plan *plan, const char *except, struct strbuf *out);

#endif
