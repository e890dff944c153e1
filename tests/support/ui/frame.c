/*
 * frame.c - what every drawn frame must keep to.
 */
#include "frame.h"

#include "support/cmocka_all.h"

void frame_check(const struct grid *grid)
{
    for (int y = 0; y < grid->rows; y++) {
        int cols = 0;
        for (int x = 0; x < grid->cols; x++) {
            const struct cell *cell = grid_cell(grid, x, y);
            cols += cell->width;
            assert_true(cell->width != 2 || x + 1 < grid->cols);
            assert_true((cell->width == 0) == (cell->text[0] == '\0'));
            for (const char *c = cell->text; *c != '\0'; c++) {
                assert_true((unsigned char)*c >= 0x20 && *c != 0x7f);
            }
        }
        assert_int_equal(cols, grid->cols);
    }
}
