/*
 * service_cells.h - how a stream serves its applications, as the texts of its row and of its popup.
 */
#ifndef FARSHORE_UI_PRIVATE_SERVICE_CELLS_H
#define FARSHORE_UI_PRIVATE_SERVICE_CELLS_H

#include "ui/widgets/screen.h"

/* Each has a shorter form in `brief`, or none. */
struct service_cells {
    struct segment writes;  /* "ok", "REFUSED account full" */
    struct segment full;    /* "42%" */
    struct segment readers; /* "2 ok", "mailer: no worker" */
    const char *consumer;   /* that `readers` names, or NULL */
    struct value rate_per_s, bytes;
};

void service_cells_read(const struct screen *screen, const struct mirror_row *row,
                        struct service_cells *out);

#endif
