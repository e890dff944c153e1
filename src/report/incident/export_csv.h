/*
 * export_csv.h - the numbers of a moment as rows for spreadsheets.
 */
#ifndef FARSHORE_REPORT_EXPORT_CSV_H
#define FARSHORE_REPORT_EXPORT_CSV_H

#include "farshore/base/strbuf.h"
#include "farshore/core/model/model.h"

/* The names of the columns. */
void csv_head(struct strbuf *out);

/* Append one row per field at the model's current time; see docs/reference/formats.md "Exports". */
void csv_sample(const struct model *model, struct strbuf *out);

/* One cell of text: quoted where RFC 4180 wants it, and never a formula. */
void csv_text(struct strbuf *out, const char *text);

#endif
