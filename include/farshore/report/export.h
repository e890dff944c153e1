/*
 * export.h - converts a recording to other formats, with one source file per format.
 *
 * Summary formats print a review (review.h); streaming formats receive each event. All run through
 * export_run(), which handles the time range, damaged input and write errors.
 */
#ifndef FARSHORE_REPORT_EXPORT_H
#define FARSHORE_REPORT_EXPORT_H

#include <stdint.h>
#include <stdio.h>

#include "farshore/base/err.h"
#include "farshore/base/strbuf.h"
#include "farshore/record/marks.h"
#include "farshore/record/player.h"
#include "farshore/record/verify.h"
#include "farshore/report/review.h"

/* Facts about the recording file. */
struct export_source {
    const char *file;                      /* base name */
    uint64_t lost;                         /* events of the time range missing from the file */
    const struct recording_report *report; /* of the whole file */
    void *context;                         /* the job's */
};

struct export_job;

/* An output format. All callbacks run on the main thread. */
struct export_format {
    const char *name;
    const char *help;
    /* Summary formats: called once, after the last event. If NULL, the next three are used. */
    void (*print)(const struct export_source *source, const struct review *review,
                  struct strbuf *out);
    /* Called with the model at the start of the time range. */
    enum fs_status (*begin)(struct export_job *job, const struct model *model, struct err *err);
    /* After each later event was applied. */
    enum fs_status (*take)(struct export_job *job, const struct model *model,
                           const struct event *event, struct err *err);
    void (*end)(struct export_job *job, const struct model *model);
};

extern const struct export_format export_formats[];
extern const size_t export_format_count;

struct export_job {
    const struct export_format *format;
    struct player *player;
    const char *file;                      /* the recording's name without the folder */
    const struct recording_report *report; /* of the whole file */
    const struct marks *marks;             /* from the marks file; may be NULL */
    size_t next_mark;                      /* initially 0 */
    int64_t from_ns, to_ns;                /* monotonic times of the recording */
    int64_t incident_at_ns; /* summary formats: the start of the one to print, UTC; 0 none */
    void *context;          /* for the format */
    int64_t every_ns;       /* between two samples of a series */
    int64_t idle_ns;        /* cast: longest idle period; 0 for no limit */
    int cols, rows;         /* cast: 0 for the recorded size */
    int cast_version;       /* 2 or 3 */
    const char *theme;      /* cast: NULL for the recorded theme */
    bool is_mono;           /* cast: no colour */
    bool has_progress;      /* print progress on standard error */
    FILE *out;
    struct strbuf text; /* output not yet written to `out` */
    int64_t look_ns;    /* internal: when to next try skipping ahead */
    void *state;        /* the format's own, from begin to end */
    uint64_t lost;      /* set by export_run() */
    uint64_t skipped;   /* quiet events not read; set by export_run() */
};

/* Export the time range. Returns ST_OK even if parts are damaged (job->lost counts the missing
 * events), ST_IO on a write error, or the player's error. */
enum fs_status export_run(struct export_job *job, struct err *err);

/* A post-mortem draft in GitHub-flavoured Markdown, with placeholders for the authors. */
void export_markdown(const struct export_source *source, const struct review *review,
                     struct strbuf *out);

/* One JSON object; docs/reference/formats.md "Exports" has its members. */
void export_json(const struct export_source *source, const struct review *review,
                 struct strbuf *buf);

enum fs_status export_csv_begin(struct export_job *job, const struct model *model, struct err *err);
enum fs_status export_csv_take(struct export_job *job, const struct model *model,
                               const struct event *event, struct err *err);
void export_csv_end(struct export_job *job, const struct model *model);

enum fs_status export_cast_begin(struct export_job *job, const struct model *model,
                                 struct err *err);
enum fs_status export_cast_take(struct export_job *job, const struct model *model,
                                const struct event *event, struct err *err);
void export_cast_end(struct export_job *job, const struct model *model);

#endif
