/*
 * test_released.c - a recording of the released version opens, and its snapshots keep their digests.
 *
 * Version 0.1.0 recorded a lab with write probes, for long enough to write a second snapshot.
 */
#include "farshore/core/views/view.h"
#include "farshore/record/player.h"
#include "support/cmocka_all.h"

static void the_last_snapshot_reads_as_the_state_that_was_written(void **state)
{
    struct player *player = NULL;
    (void)state;
    assert_int_equal(player_open(FS_FIXTURES "/recordings/version-0.1.0.frec", &player, NULL),
                     ST_OK);
    assert_int_equal(player_seek(player, player_last(player).mono_ns, NULL), ST_OK);
    assert_int_equal(view_mirrors(player_model(player)), 6);
    assert_false(player_is_foreign(player));
    player_close(player);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_last_snapshot_reads_as_the_state_that_was_written),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
