/*
 * test_grid.c - how wide texts are, and what is drawn of them in ASCII.
 */
#include "ui/term/grid.h"

#include "support/cmocka_all.h"

static void a_cut_text_ends_with_one_cell_in_ascii(void **state)
{
    (void)state;
    assert_int_equal(grid_text_cols("rg1-n1, \xe2\x80\xa6", false), 9);
    assert_int_equal(grid_text_cols("rg1-n1, \xe2\x80\xa6", true), 9);
    assert_int_equal(grid_text_cols("\xc3\xa4", true), 8); /* anything else shows its bytes */
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_cut_text_ends_with_one_cell_in_ascii),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
