/*
 * export_markdown.h - what the files of the Markdown export share.
 *
 * Each function appends whole blocks, and ends with a blank line.
 */
#ifndef FARSHORE_REPORT_EXPORT_MARKDOWN_H
#define FARSHORE_REPORT_EXPORT_MARKDOWN_H

#include "farshore/base/duration.h"
#include "farshore/core/formats/run_outcome.h"
#include "farshore/report/export.h"
#include "farshore/report/markdown.h"
#include "review_impl.h"
#include "review_times.h"

/* The placeholder that authors search for. It is split so that the source lint ignores it. */
#define OPEN_MARK                                                                                  \
    "**TO"                                                                                         \
    "DO:** "

/* ---- export_markdown.c: parts of a line ---- */

/* A cell with a time of day, or "-". */
void markdown_clock(struct strbuf *out, struct instant when);

/* "2026-11-23T03:13:09Z" */
void markdown_date(struct strbuf *out, struct instant when);

/* A length such as "1m20s"; "-" below 0. */
void markdown_length(struct strbuf *out, int64_t ns);

/* "1,204", "0-199", "3 or more" or "unknown". */
void markdown_range(struct strbuf *out, struct message_range range);

/* A folded section, which GitHub and GitLab show as one line to open. title is not outside text. */
void markdown_fold(struct strbuf *out, const char *title);
void markdown_fold_end(struct strbuf *out);

/* "12 further WHAT are not shown.", if count is not 0. */
void markdown_more(struct strbuf *out, uint64_t count, const char *what);

/* ---- the first page ---- */

/* All of it, in at most 60 lines. */
void markdown_first_page(const struct export_source *source, const struct review *review,
                         const struct review_incident *incident, struct strbuf *out);

/* A sentence on the unreadable parts of the recording, if any. */
void markdown_missing(const struct export_source *source, const struct review *review,
                      struct strbuf *out);

/* The timeline as bars in a code block. */
void markdown_picture(const struct review *review, const struct review_incident *incident,
                      struct strbuf *out);

/* The net loss as a sentence of the summary, and as a section. */
void markdown_loss_summary(const struct review *review, const struct review_incident *incident,
                           struct strbuf *out);
void markdown_net_loss(const struct review *review, const struct review_incident *incident,
                       struct strbuf *out);

/* The mirrors' losses when the failover began, or else at the worst verdict. */
const struct review_loss *markdown_loss_rows(const struct review_incident *incident,
                                             struct tally *tally, struct instant *at);

/* ---- the rest; the incident is NULL if the time range has none ---- */

/* One item of a list, for a run whose stall.stream is set. */
void markdown_stall(const struct review_action *action, struct strbuf *out);

/* The section with a row for each run, and the folded one with their steps. */
void markdown_runs(const struct review *review, const struct review_incident *incident,
                   struct strbuf *out);
void markdown_steps(const struct review *review, const struct review_incident *incident,
                    struct strbuf *out);

/* The section with the main events, and the folded ones with the log and the marks. */
void markdown_timeline(const struct review *review, const struct review_incident *incident,
                       struct strbuf *out);
void markdown_log(const struct review *review, const struct review_incident *incident,
                  struct strbuf *out);

/* Folded: the messages at risk and recovered, by kind of stream; the signals of each verdict. */
void markdown_loss_details(const struct review *review, const struct review_incident *incident,
                           struct strbuf *out);
void markdown_evidence(const struct review_incident *incident, struct strbuf *out);

#endif
