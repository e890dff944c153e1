/*
 * test_orphan_snapshots.c - counting and deleting the snapshots of deleted streams.
 */
#include "support/cmocka_all.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>

#include "farshore/actions/orphan_snapshots.h"
#include "farshore/base/duration.h"

static char root[] = "/tmp/farshore-snapshots-XXXXXX";

static void add(const char *folder, const char *file, time_t changed_s)
{
    char path[FILE_PATH_BYTES];
    assert_int_equal(path_join(path, sizeof(path), root, folder, NULL), ST_OK);
    assert_true(dir_make_all(path));
    assert_int_equal(dir_write(path, file, "12345", 5, NULL), ST_OK);
    const struct timespec times[] = {{.tv_sec = changed_s}, {.tv_sec = changed_s}};
    assert_int_equal(utimensat(AT_FDCWD, path, times, 0), 0);
}

static void only_old_snapshots_are_deleted(void **state)
{
    size_t count = 0;
    (void)state;
    assert_non_null(mkdtemp(root));
    add("APP/OLD.17", "stream.tar.s2", 100);
    add("APP/KILLED.17", "stream.tar.s2.part", 100);
    add("APP/NEW.17", "stream.tar.s2", 300);
    add("APP/renamed-to-keep", "stream.tar.s2", 100);
    add("APP/notes.17", "notes.txt", 100);
    add("%24G/NEW.17", "stream.tar.s2", 300);
    assert_int_equal(orphan_snapshots_bytes(root, "APP"), 15);
    assert_int_equal(orphan_snapshots_bytes(root, "$G"), 5);
    assert_int_equal(orphan_snapshots_expire(root, 200 * NS_PER_S, &count, NULL), ST_OK);
    assert_int_equal(count, 2);
    assert_int_equal(orphan_snapshots_bytes(root, NULL), 10);
    assert_true(dir_has(root, "APP/renamed-to-keep") && dir_has(root, "APP/notes.17"));
    assert_int_equal(dir_remove_tree("/tmp", path_name(root), NULL), ST_OK);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(only_old_snapshots_are_deleted)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
