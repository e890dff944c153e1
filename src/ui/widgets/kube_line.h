/*
 * kube_line.h - a region's Kubernetes cluster in one line, for its box, the wallboard and the page.
 */
#ifndef FARSHORE_UI_PRIVATE_KUBE_LINE_H
#define FARSHORE_UI_PRIVATE_KUBE_LINE_H

#include "farshore/core/advice/kube_overview.h"

#include "draw.h"

/*
 * The standby's readiness with its reasons, or another region's summary. Only the standby's has a brief form.
 * False if the region has no cluster, or overview is NULL.
 */
bool kube_line_read(const struct model *model, const struct kube_overview *overview, size_t region,
                    struct segment *out);

/* Drop clauses from the end until the text fits into cols. The first one always stays. */
void kube_line_shorten(char *text, int cols, bool is_ascii);

/* As many clauses as fit into exactly cols columns; a first one that is too long is cut. */
void kube_line_put(struct line *line, enum theme_role role, int cols, const char *text);

#endif
