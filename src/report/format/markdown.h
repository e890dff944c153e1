/*
 * markdown.h - text from outside in GitHub-flavoured Markdown: shown as it is, never interpreted.
 *
 * Names and notes come from servers and keyboards. What they hold must neither break a table, nor
 * make links, pictures, HTML or formulas, nor call somebody by an @name when the page is pasted into
 * an issue.
 */
#ifndef FARSHORE_REPORT_MARKDOWN_H
#define FARSHORE_REPORT_MARKDOWN_H

#include "farshore/base/strbuf.h"

/* Inside a line or a table's cell, not at the start of a line. NULL prints nothing. */
void markdown_text(struct strbuf *out, const char *text);

/* As code: names, keys. An empty text prints nothing. */
void markdown_code(struct strbuf *out, const char *text);

/* Inside an HTML element that begins a line, where Markdown means nothing. */
void markdown_html(struct strbuf *out, const char *text);

#endif
