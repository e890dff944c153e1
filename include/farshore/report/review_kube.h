/*
 * review_kube.h - both Kubernetes clusters at one moment of a recording, and how the exports print that.
 */
#ifndef FARSHORE_REPORT_REVIEW_KUBE_H
#define FARSHORE_REPORT_REVIEW_KUBE_H

#include "farshore/core/model/model.h"
#include "farshore/core/util/json_out.h"

struct review_kube;

/* A heap-allocated snapshot. NULL without Kubernetes, or when out of memory. */
struct review_kube *review_kube_take(const struct model *model);
void review_kube_free(struct review_kube *moment);

/*
 * Print the standby's readiness and a table of both clusters. occasion: "the end of the incident".
 */
void review_kube_markdown(const struct review_kube *moment, const char *occasion,
                          struct strbuf *out);

/* One member of an object; docs/reference/formats.md "Exports". Both functions print nothing for NULL. */
void review_kube_json(const struct review_kube *moment, const char *key, struct json_out *out);

#endif
