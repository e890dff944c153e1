/*
 * columns.h - fit the columns of a table into any width, and write its cells.
 */
#ifndef FARSHORE_UI_PRIVATE_COLUMNS_H
#define FARSHORE_UI_PRIVATE_COLUMNS_H

#include <stddef.h>

#include "ui/widgets/draw.h"

/* A column of this rank or higher appears only if every column then has the width that it wants. */
#define RANK_EXTRA 10

struct column {
    const char *head; /* NULL: never shown */
    int rank;         /* the highest is dropped first; 0 stays */
    int least, want;  /* widths; both are raised to that of the head */
    bool is_right;    /* aligned to the right */
    int x, cols;      /* from columns_place(); cols 0: not shown */
};

/* Lay out the columns after the cursor column. The last gets the spare width, unless is_right. */
void columns_place(struct column *columns, size_t count, int cols);

/*
 * Raise a column's `want` to text_cols (at most `most`) and its `least` likewise (at most `least`).
 */
void column_widen(struct column *column, int text_cols, int least, int most);

/* Let a column want its widest name, however wide, and need at most `least` columns of that. */
void column_widen_for(struct column *column, const struct name_set *names, int least,
                      bool is_ascii);

void columns_draw_heads(const struct column *columns, size_t count, const struct area *area, int y);

/* The part of a row that is the column's; what is written beyond it is clipped. */
struct line column_cell(const struct line *row, const struct column *column);

void column_text(const struct line *row, const struct column *column, enum theme_role role,
                 const char *text);
/* A name that must still differ from the others in its column, which may be NULL. */
void column_name(const struct line *row, const struct column *column, enum theme_role role,
                 const char *name, const struct name_set *others);
void column_value(const struct line *row, const struct column *column, enum value_form form,
                  const struct value *value);

#endif
