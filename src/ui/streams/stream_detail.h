/*
 * stream_detail.h - the popup of a row in the table of streams.
 */
#ifndef FARSHORE_UI_PRIVATE_STREAM_DETAIL_H
#define FARSHORE_UI_PRIVATE_STREAM_DETAIL_H

#include "ui/widgets/detail.h"
#include "ui/widgets/screen.h"

/* The `detail` of panel_mirrors. */
void stream_detail(const struct screen *screen, const struct ui_identity *identity,
                   struct detail *detail);

/* A time in UTC; "-" for 0. */
void detail_time(struct detail *detail, const char *label, int64_t at_ns);

#endif
