/*
 * export.h - a recording as something else: one table of formats, one file each.
 *
 * What happened is collected once (review.h) and a printer only says it; formats that show every
 * moment take the events one by one. All go through export_run(), so that a span, damage and a full
 * disk mean the same to each.
 */
#ifndef FARSHORE_REPORT_EXPORT_H
#define FARSHORE_REPORT_EXPORT_H

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

#include "farshore/base/err.h"
#include "farshore/base/strbuf.h"
#include "farshore/record/marks.h"
#include "farshore/record/player.h"
#include "farshore/record/verify.h"
#include "review.h"

/* The recording itself, beside what happened in it. */
struct export_source {
    const char *file;                      /* its name without the folder */
    uint64_t lost;                         /* events of the span that no part of the file holds */
    const struct recording_report *report; /* of the whole file */
};

struct export_job;

/* One way to tell a recording; all run on the main thread. */
struct export_format {
    const char *name;
    const char *help;
    /* Of what happened: called once, after the last event. NULL: the three below. */
    void (*print)(const struct export_source *source, const struct review *review,
                  struct strbuf *out);
    /* At the first moment of the span, whose state the model has. */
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
    const struct marks *marks;             /* that stand beside it; NULL none */
    size_t next_mark;                      /* 0 */
    int64_t from_ns, to_ns;                /* monotonic times of the recording */
    int64_t every_ns;                      /* between two samples of a series */
    int64_t idle_ns;                       /* a film's longest stretch without news; 0: as it was */
    int cols, rows;                        /* of a film; 0: the operator's own */
    int cast_version;                      /* 2 or 3 */
    const char *theme;                     /* of a film; NULL: the operator's own */
    bool is_mono;                          /* of a film */
    bool has_progress;                     /* tell on standard error how far it is */
    FILE *out;
    struct strbuf text; /* what the format wrote and `out` has not taken yet */
    int64_t look_ns;    /* when to look for calm again; export_run()'s own */
    void *state;        /* the format's own, from begin to end */
    uint64_t lost;      /* set by export_run() */
    uint64_t skipped;   /* events of calm hours that it did not read; the same */
};

/*
 * Play the span through the format.
 *
 * Returns  ST_OK, also when parts of it are damaged: job->lost says how many events; ST_IO when the
 *          output took not all; what the player says.
 */
enum fs_status export_run(struct export_job *job, struct err *err);

/* GitHub-flavoured Markdown: a post-mortem with what only a human can write left open. */
void export_markdown(const struct export_source *source, const struct review *review,
                     struct strbuf *out);

/* One JSON object; docs/FORMATS.md "Exports" has its members. */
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
