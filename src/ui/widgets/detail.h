/*
 * detail.h - write the popup of a row, one labelled line after another.
 */
#ifndef FARSHORE_UI_PRIVATE_DETAIL_H
#define FARSHORE_UI_PRIVATE_DETAIL_H

#include "draw.h"

/* Lines above the scroll position or below the area are counted and clipped. */
struct detail {
    const struct area *area;
    int scroll;
    int rows; /* written so far */
};

/* Start a line with its label; the caller writes the value. */
struct line detail_next(struct detail *detail, const char *label);

void detail_text(struct detail *detail, const char *label, const char *text); /* NULL: "-" */
/* Over as many lines as it takes; none for "". */
void detail_wrapped(struct detail *detail, const char *label, enum theme_role role,
                    const char *text);
void detail_value(struct detail *detail, const char *label, enum value_form form,
                  const struct value *value);
void detail_age(struct detail *detail, const char *label, int64_t age_ns);
/* "12s ago", or "never" for a negative age. */
void detail_ago(struct detail *detail, const char *label, int64_t age_ns);
void detail_state(struct detail *detail, enum severity severity, const char *word, int64_t for_ns,
                  int64_t since_at_ns);

/* The only line of a row that is no longer in the model. */
void detail_gone(struct detail *detail);

#endif
