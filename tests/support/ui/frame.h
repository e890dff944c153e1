/*
 * frame.h - what every drawn frame must keep to.
 */
#ifndef FARSHORE_TESTS_FRAME_H
#define FARSHORE_TESTS_FRAME_H

#include "ui/term/grid.h"

/* Each row's widths add up to its columns, and no cell holds a control byte. */
void frame_check(const struct grid *grid);

#endif
