/*
 * export_markdown.h - what the files of the Markdown export share.
 */
#ifndef FARSHORE_REPORT_EXPORT_MARKDOWN_H
#define FARSHORE_REPORT_EXPORT_MARKDOWN_H

#include "export.h"
#include "farshore/base/duration.h"
#include "report/format/markdown.h"
#include "review_impl.h"
#include "review_times.h"

/* The placeholder that authors search for. It is split so that the source lint ignores it. */
#define OPEN_MARK                                                                                  \
    "**TO"                                                                                         \
    "DO:** "

/* A cell with a time of day, or "-". */
void markdown_clock(struct strbuf *out, struct instant when);

/* A length such as "1m20s"; "-" below 0. */
void markdown_length(struct strbuf *out, int64_t ns);

/* A loss range such as "0-199", or "unknown". */
void markdown_range(struct strbuf *out, const struct review_loss *loss);

/* Describe the unreadable parts of the recording, if any. */
void markdown_missing(const struct export_source *source, const struct review *review,
                      struct strbuf *out);

/* A table of the messages that only the former origins hold, if any. */
void markdown_strays(const struct review_incident *incident, struct strbuf *out);

/* The timeline with the full log, and the witnesses' evidence. */
void markdown_timeline(const struct review_incident *incident, struct strbuf *out);
void markdown_evidence(const struct review_incident *incident, struct strbuf *out);

/* The timeline as bars in a code block. */
void markdown_picture(const struct review *review, const struct review_incident *incident,
                      struct strbuf *out);

/* The sentences on what the incident's failover lost, and on what was recovered. */
void markdown_failover_summary(const struct review *review, const struct review_incident *incident,
                               struct strbuf *out);

/* A table of what was recovered of each stream, if any. */
void markdown_recovery(const struct review *review, const struct review_incident *incident,
                       struct strbuf *out);

/* The section with every step, if there are any. */
void markdown_all_steps(const struct review *review, const struct review_incident *incident,
                        struct strbuf *out);

/* The section on runs, by phase; incident NULL: the runs outside incidents. */
void markdown_actions(const struct review *review, const struct review_incident *incident,
                      struct strbuf *out);

/* Lines as a table, with offsets from the fault, or else from the span's begin. */
void markdown_lines(const struct review_line *lines, size_t count, bool only_main,
                    struct instant from, bool is_fault, struct strbuf *out);

#endif
