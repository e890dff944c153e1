/*
 * status_verdict.h - what is concluded and why, in each of status's forms.
 *
 * Parts of status_json(), status_text() and status_prometheus() that print witnesses, controls,
 * writes, loss, the next step and advice; apart, so that each file stays small.
 */
#ifndef FARSHORE_REPORT_STATUS_VERDICT_H
#define FARSHORE_REPORT_STATUS_VERDICT_H

#include <stddef.h>

#include "farshore/core/model.h"

#include "farshore/core/json_out.h"

/* Members of an object that is open: of a region, */
void status_json_witnesses(struct json_out *out, const struct model *model, size_t region);
void status_json_verdict(struct json_out *out, const struct model *model, size_t region);
/* of own_link, of meta, */
void status_json_controls(struct json_out *out, const struct model *model);
void status_json_advice(struct json_out *out, const struct model *model);
/* and of the whole: writes; next and loss; observer; regions whose streams moved. */
void status_json_writes(struct json_out *out, const struct model *model);
void status_json_next(struct json_out *out, const struct model *model);
void status_json_observer(struct json_out *out, const struct model *model);
void status_json_moved(struct json_out *out, const struct model *model);
/* Who changes the servers, and how far the newest runs are. */
void status_json_runs(struct json_out *out, const struct model *model);
/* status_dns.c: where users are sent; the table has a blank line before it, and nothing without records. */
void status_json_dns(struct json_out *out, const struct model *model);
void status_text_dns(const struct model *model, struct strbuf *out);
void status_prometheus_dns(const struct model *model, struct strbuf *out);

/* Lines of the head: the next step, then what a promotion would lose. */
void status_text_next(const struct model *model, struct strbuf *out);
/* The line of the head that says who acts; nothing while nobody does. */
void status_text_acting(const struct model *model, struct strbuf *out);
/* Tables of witnesses, controls and writes, each with a blank line before it. */
void status_text_evidence(const struct model *model, struct strbuf *out);

void status_prometheus_runs(const struct model *model, struct strbuf *out);
void status_prometheus_verdict(const struct model *model, struct strbuf *out);

#endif
