/*
 * plan_estimate.h - a plan's estimate as text and JSON. All times are rounded.
 */
#ifndef FARSHORE_REPORT_PLAN_ESTIMATE_H
#define FARSHORE_REPORT_PLAN_ESTIMATE_H

#include "farshore/base/strbuf.h"
#include "farshore/core/plan/estimate.h"
#include "farshore/core/util/json_out.h"

/* For a run with the default limits. */
void plan_estimate(const struct plan *plan, struct estimate *out);

/* Append "writes resume in about 1s, consumers in about 3s, done in about 9s (DNS TTL 1m)". */
void plan_estimate_put(const struct estimate *estimate, struct strbuf *out);

/* Append "about 9s; writes resume after 1s", and the DNS TTL if it outlasts the run. */
void plan_estimate_put_brief(const struct estimate *estimate, struct strbuf *out);

/* Append "858 MiB to rg2 and 858 MiB to rg1, at 100 Mbit/s (measured)". Some bytes must cross. */
void plan_estimate_put_link(const struct plan *plan, const struct estimate *estimate,
                            struct strbuf *out);

/* Append "3s", "unknown, timeout 5m" or "at least 3s". */
void plan_estimate_put_phase(const struct estimate *estimate, enum phase phase, struct strbuf *out);

/* Append "fence 2 origins (<1s) > update DNS (3s)". */
void plan_estimate_put_phases(const struct estimate *estimate, struct strbuf *out);

/* "from built-in rates" */
const char *plan_estimate_basis(const struct estimate *estimate);

/* The member `estimate`. */
void plan_estimate_json(const struct plan *plan, struct json_out *out);

#endif
