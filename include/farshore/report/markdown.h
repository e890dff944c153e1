/*
 * markdown.h - escapes untrusted text for GitHub-flavoured Markdown.
 *
 * Names and notes come from servers and users. They must not break a table, create links, images,
 * HTML or formulas, or @-mention a user when the page is pasted into an issue.
 */
#ifndef FARSHORE_REPORT_MARKDOWN_H
#define FARSHORE_REPORT_MARKDOWN_H

#include "farshore/base/strbuf.h"

/* Inside a line or a table's cell, not at the start of a line. NULL prints nothing. */
void markdown_text(struct strbuf *out, const char *text);

/* As code: names, keys. An empty text prints nothing. */
void markdown_code(struct strbuf *out, const char *text);

#endif
