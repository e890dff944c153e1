/*
 * color.h - colour arithmetic: styles for smaller palettes, contrast, and light or dark. Pure.
 */
#ifndef FARSHORE_UI_PRIVATE_COLOR_H
#define FARSHORE_UI_PRIVATE_COLOR_H

#include "farshore/ui/theme.h"

/* The style for a terminal of 0, 8, 16 or 256 colours. Each colour is then default or an index. */
struct theme_style color_reduce(const struct theme_style *style, int colors);

/* The WCAG 2 contrast ratio of a style; see theme_contrast(). */
double color_contrast(const struct theme_style *style, enum theme_background background);

/* Read "rgb:ffff/ffff/dddd", as OSC 11 reports it. BACKGROUND_ANY when it is malformed. */
enum theme_background color_background_of_report(const char *text);

/* Read $COLORFGBG, such as "0;15". BACKGROUND_ANY when it is NULL or names no background. */
enum theme_background color_background_of_variable(const char *text);

#endif
