/*
 * kube_rows.h - the rows of the Kubernetes page: each is one object, as both clusters have it.
 *
 * No list is kept. Callers walk the model's objects, which are already ordered by name.
 */
#ifndef FARSHORE_UI_PRIVATE_KUBE_ROWS_H
#define FARSHORE_UI_PRIVATE_KUBE_ROWS_H

#include "farshore/core/advice/kube_overview.h"

#include "ui/widgets/detail.h"
#include "ui/widgets/screen.h"

#define KUBE_CELL_BYTES 160

enum kube_row_type {
    KUBE_ROW_API,  /* the API servers */
    KUBE_ROW_LIST, /* a kind that cannot be listed */
    KUBE_ROW_OBJECT,
    KUBE_ROW_CONTROLLER,
};

struct kube_row {
    enum kube_row_type type;
    enum kube_kind kind;
    const char *kind_name, *namespace, *name; /* namespace may be NULL */
    const char *region;                       /* of a controller; else NULL */
    const char *state;                        /* "MISSING" */
    const char *meaning;                      /* explanation in the popup; NULL none */
    enum severity severity;
    bool is_stale; /* the state is based on a list that is no longer current */
    const struct kube_ref *object[KUBE_SIDES]; /* NULL: absent, or never listed */
    union {
        struct kube_workload_view workload;
        struct kube_secret_view secret;
        struct kube_controller_view controller;
    } u;
};

/* What rows are read from. */
struct kube_clusters {
    const struct model *model;
    const struct kube_overview *overview;
    struct kube_list_view lists[KUBE_SIDES][KUBE_KINDS];
    enum kube_side left; /* the configured primary stays on the left, as on the main page */
};

void kube_clusters_read(const struct model *model, const struct kube_overview *overview,
                        struct kube_clusters *out);

/* The side that is shown in column 0 or 1. */
enum kube_side kube_side_at(const struct kube_clusters *clusters, int column);

/* Call visit for each row: kind by kind, then by namespace and name. */
void kube_rows_walk(const struct kube_clusters *clusters,
                    void (*visit)(void *context, const struct kube_row *row), void *context);

/* kube_cells.c: one cluster's cell of a row. Returns the role to show it in. */
enum theme_role kube_cell_text(const struct kube_clusters *clusters, const struct kube_row *row,
                               enum kube_side side, char out[KUBE_CELL_BYTES]);

/* kube_detail.c: the popup of a row. */
void kube_row_detail(const struct kube_clusters *clusters, const struct kube_row *row,
                     struct detail *detail);

/* kube_command.c: append the kubectl command that shows a row. */
void kube_row_command(const struct kube_clusters *clusters, const struct kube_row *row,
                      struct strbuf *out);

/* kube_summary.c: the standby's readiness and both clusters' parts, in at most rows. Returns the next y. */
int kube_summary_draw(const struct kube_clusters *clusters, const struct area *area, int y,
                      int rows);

#endif
