/*
 * sentence_fit.h - fit a sentence into a line by shortening its long names, so that its other words stay.
 */
#ifndef FARSHORE_UI_PRIVATE_SENTENCE_FIT_H
#define FARSHORE_UI_PRIVATE_SENTENCE_FIT_H

#include "ui/widgets/draw.h"

/* Shorten the longest names in place, no further than needed. If that is not enough, the text stays. */
void sentence_fit(const struct area *area, char text[SEGMENT_BYTES], int cols);

#endif
