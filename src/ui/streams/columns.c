/*
 * columns.c - fit the columns of a table into any width, and write its cells.
 *
 * See: tests/unit/ui/screen/test_streams.c
 */
#include "columns.h"

#include <string.h>

#define GAP 2
#define MARGINS 2 /* the cursor's column, and a blank at the end */

static int larger(int a, int b)
{
    return a > b ? a : b;
}

void column_widen(struct column *column, int text_cols, int least, int most)
{
    column->least = larger(column->least, text_cols < least ? text_cols : least);
    column->want = larger(column->want, text_cols < most ? text_cols : most);
}

void column_widen_for(struct column *column, const struct name_set *names, int least, bool is_ascii)
{
    int widest = name_set_cols(names, is_ascii);

    column_widen(column, widest, least, widest);
}

static int width_of(const struct column *columns, size_t count, bool is_wanted)
{
    int width = MARGINS - GAP;

    for (size_t i = 0; i < count; i++) {
        if (columns[i].cols > 0) {
            width += GAP + larger(columns[i].cols, is_wanted ? columns[i].want : 0);
        }
    }
    return width;
}

/* Drop the highest-ranked column. False if the table fits, or no column may be dropped. */
static bool drop_one(struct column *columns, size_t count, int cols)
{
    struct column *worst = NULL;

    for (size_t i = 0; i < count; i++) {
        if (columns[i].cols > 0 && columns[i].rank > (worst == NULL ? 0 : worst->rank)) {
            worst = &columns[i];
        }
    }
    if (worst == NULL || width_of(columns, count, worst->rank >= RANK_EXTRA) <= cols) {
        return false;
    }
    worst->cols = 0;
    return true;
}

static int least_cols(const struct column *column)
{
    return column->head == NULL ? 0 : larger(column->least, (int)strlen(column->head));
}

/* Dropping a wide column can leave room for narrow ones that were dropped before it. */
static void restore_narrow(struct column *columns, size_t count, int cols)
{
    for (int rank = 1; rank < RANK_EXTRA; rank++) {
        for (struct column *column = columns; column < columns + count; column++) {
            if (column->rank == rank && column->cols == 0 &&
                width_of(columns, count, false) + GAP + least_cols(column) <= cols) {
                column->cols = least_cols(column);
            }
        }
    }
}

void columns_place(struct column *columns, size_t count, int cols)
{
    for (size_t i = 0; i < count; i++) {
        columns[i].cols = least_cols(&columns[i]);
    }
    while (drop_one(columns, count, cols)) {
    }
    restore_narrow(columns, count, cols);
    int spare = cols - width_of(columns, count, false);
    int x = 1;
    for (size_t i = 0; i < count; i++) {
        struct column *column = &columns[i];
        if (column->cols == 0) {
            continue;
        }
        int more = i + 1 == count && !column->is_right ? spare : column->want - column->cols;
        more = larger(more < spare ? more : spare, 0);
        spare -= more;
        column->cols += more;
        column->x = x;
        x += column->cols + GAP;
    }
}

struct line column_cell(const struct line *row, const struct column *column)
{
    struct line cell = *row;
    int end = column->cols == 0 ? 0 : column->x + column->cols;

    cell.area.cols = end < cell.area.cols ? end : cell.area.cols;
    cell.at = column->x;
    return cell;
}

void column_text(const struct line *row, const struct column *column, enum theme_role role,
                 const char *text)
{
    struct line cell = column_cell(row, column);

    if (column->cols > 0) {
        (column->is_right ? line_field_right : line_field)(&cell, role, column->cols, text);
    }
}

void column_name(const struct line *row, const struct column *column, enum theme_role role,
                 const char *name, const struct name_set *others)
{
    struct line cell = column_cell(row, column);

    if (column->cols > 0) {
        line_name(&cell, role, column->cols, name, others);
    }
}

void column_value(const struct line *row, const struct column *column, enum value_form form,
                  const struct value *value)
{
    struct line cell = column_cell(row, column);

    if (column->cols > 0) {
        line_value(&cell, form, column->cols, value);
    }
}

void columns_draw_heads(const struct column *columns, size_t count, const struct area *area, int y)
{
    struct line line = line_begin(area, y);

    for (size_t i = 0; i < count; i++) {
        column_text(&line, &columns[i], ROLE_HEAD, columns[i].head);
    }
}
