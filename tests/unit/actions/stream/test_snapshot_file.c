/*
 * test_snapshot_file.c - a snapshot has its name only when all of it is on the disk, and is read back
 * as it was written.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "actions/steps/step.h"
#include "actions/streams/snapshot_file.h"

#define ABC_HASH "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad"

static char folder[] = "/tmp/farshore-snapshot-XXXXXX";
static char path[96], part[112];
static char synced[1024]; /* paths, each between blanks */

/* Instead of the C library's: notes what is synced. */
int fsync(int fd)
{
    char link[32];
    char target[256];
    (void)snprintf(link, sizeof(link), "/proc/self/fd/%d", fd);
    ssize_t length = readlink(link, target, sizeof(target) - 1);
    size_t at = strlen(synced);
    (void)snprintf(synced + at, sizeof(synced) - at, " %.*s ", length > 0 ? (int)length : 0,
                   target);
    return 0;
}

static int begin(void **state)
{
    (void)state;
    (void)snprintf(folder, sizeof(folder), "/tmp/farshore-snapshot-XXXXXX");
    assert_non_null(mkdtemp(folder));
    (void)snprintf(path, sizeof(path), "%s/a.tar.s2", folder);
    (void)snprintf(part, sizeof(part), "%s.part", path);
    return 0;
}

static int end(void **state)
{
    (void)state;
    (void)unlink(path);
    return rmdir(folder); /* nothing else was left there */
}

static void write_abc(void)
{
    struct snapshot_file *file = NULL;
    char hash[SNAPSHOT_HASH_BYTES];
    int64_t bytes = 0;
    assert_int_equal(snapshot_file_make(&file, path, 1, NULL), ST_OK);
    assert_int_equal(snapshot_file_put(file, "a", 1, NULL), ST_OK);
    assert_int_equal(snapshot_file_put(file, "bc", 2, NULL), ST_OK);
    assert_int_not_equal(access(path, F_OK), 0);
    assert_int_equal(snapshot_file_keep(file, hash, &bytes, NULL), ST_OK);
    snapshot_file_close(file);
    assert_int_equal(bytes, 3);
    assert_string_equal(hash, ABC_HASH);
    assert_int_equal(access(path, F_OK), 0);
    assert_int_not_equal(access(part, F_OK), 0);
}

static void it_is_read_back_with_its_hash(void **state)
{
    (void)state;
    struct snapshot_file *file = NULL;
    char room[8];
    size_t count = 0;
    write_abc();
    assert_int_equal(snapshot_file_open(&file, path, NULL), ST_OK);
    assert_int_equal(snapshot_file_get(file, room, 2, &count, NULL), ST_OK);
    assert_int_equal(count, 2);
    assert_int_equal(snapshot_file_get(file, room, 8, &count, NULL), ST_OK);
    assert_int_equal(count, 1);
    assert_int_equal(snapshot_file_check(file, ABC_HASH, NULL), ST_OK);
    snapshot_file_close(file);
}

/* The run's own folder is made for its first snapshot: its name, too, must outlive a loss of power. */
static void a_new_folder_is_synced_with_what_it_stands_in(void **state)
{
    (void)state;
    char inner[64];
    char wanted[80];
    (void)snprintf(inner, sizeof(inner), "%s/run", folder);
    (void)snprintf(path, sizeof(path), "%s/a.tar.s2", inner);
    (void)snprintf(part, sizeof(part), "%s.part", path);
    synced[0] = '\0';
    write_abc();
    (void)snprintf(wanted, sizeof(wanted), " %s ", inner);
    assert_non_null(strstr(synced, wanted));
    (void)snprintf(wanted, sizeof(wanted), " %s ", folder);
    assert_non_null(strstr(synced, wanted));
    (void)unlink(path);
    assert_int_equal(rmdir(inner), 0);
}

static void another_hash_is_damage(void **state)
{
    (void)state;
    struct snapshot_file *file = NULL;
    write_abc();
    assert_int_equal(snapshot_file_open(&file, path, NULL), ST_OK);
    assert_int_equal(snapshot_file_check(file, ABC_HASH, NULL), ST_CORRUPT);
    snapshot_file_close(file);
}

static void what_was_not_finished_leaves_nothing(void **state)
{
    (void)state;
    struct snapshot_file *file = NULL;
    assert_int_equal(snapshot_file_make(&file, path, 0, NULL), ST_OK);
    assert_int_equal(snapshot_file_put(file, "a", 1, NULL), ST_OK);
    assert_int_equal(access(part, F_OK), 0);
    snapshot_file_close(file);
    assert_int_not_equal(access(part, F_OK), 0);
    assert_int_equal(snapshot_file_open(&file, path, NULL), ST_NOT_FOUND);
}

static void without_room_it_is_not_begun(void **state)
{
    (void)state;
    struct snapshot_file *file = NULL;
    struct err err = {0};
    assert_int_equal(snapshot_file_make(&file, path, INT64_MAX, &err), ST_FULL);
    assert_non_null(strstr(err.text, "MB free"));
    assert_null(file);
}

/* A stream that comes home is saved as the old origin, and below 2.12 once more as a mirror. */
static void the_first_of_two_is_not_taken_for_the_second(void **state)
{
    (void)state;
    const struct journal_head head = {.run = "run", .verb = "failback"};
    const struct plan_step steps[] = {
        {.kind = DO_SNAPSHOT, .id = "snapshot.A", .account = "APP", .stream = "A"},
        {.kind = DO_SNAPSHOT, .id = "snapshot.A_MIRROR", .account = "APP", .stream = "A"}};
    struct step_value *values = NULL;
    struct step_ctx ctx = {.step = &steps[0], .values = &values};
    char host[64] = "", note[256], inner[64], lines[64];
    (void)snprintf(inner, sizeof(inner), "%s/run", folder);
    (void)snprintf(lines, sizeof(lines), "%s/run.jsonl", folder);
    (void)snprintf(path, sizeof(path), "%s/a.tar.s2", inner);
    (void)snprintf(part, sizeof(part), "%s.part", path);
    write_abc();
    (void)gethostname(host, sizeof(host) - 1);
    (void)snprintf(note, sizeof(note),
                   "{\"file\":\"a.tar.s2\",\"host\":\"%s\",\"bytes\":3,\"sha256\":\"%s\"}", host,
                   ABC_HASH);
    assert_int_equal(journal_begin(&ctx.right.journal, folder, &head, steps, 2, NULL), ST_OK);
    assert_true(step_values_add(&values, &steps[0], "state", "{}"));
    assert_true(step_values_add(&values, &steps[0], "snapshot", note));
    assert_int_equal(step_ops_snapshot.check(&ctx), STEP_CHECK_YES);
    ctx.step = &steps[1];
    assert_true(step_values_add(&values, &steps[1], "state", "{}")); /* and then it was killed */
    assert_int_equal(step_ops_snapshot.check(&ctx), STEP_CHECK_NO);
    step_values_free(&values);
    journal_close(ctx.right.journal);
    (void)unlink(lines);
    (void)unlink(path);
    assert_int_equal(rmdir(inner), 0);
}

/* ---- where a copied message came from ---- */

static void the_last_source_counts(void **state)
{
    (void)state;
    /* "NATS/1.0\r\nNats-Stream-Source: OLD 7\r\nNats-Stream-Source: M 4711 >\r\n\r\n" */
    static const char headers[] = "TkFUUy8xLjANCk5hdHMtU3RyZWFtLVNvdXJjZTogT0xEIDcNCk5hdHMtU3RyZWFt"
                                  "LVNvdXJjZTogTSA0NzExID4NCg0K";
    assert_int_equal(step_source_of(headers, strlen(headers)), 4711);
    assert_int_equal(step_source_of("TkFUUy8xLjANCg0K", 16), 0);
    assert_int_equal(step_source_of("", 0), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(it_is_read_back_with_its_hash, begin, end),
        cmocka_unit_test_setup_teardown(a_new_folder_is_synced_with_what_it_stands_in, begin, end),
        cmocka_unit_test_setup_teardown(another_hash_is_damage, begin, end),
        cmocka_unit_test_setup_teardown(what_was_not_finished_leaves_nothing, begin, end),
        cmocka_unit_test_setup_teardown(without_room_it_is_not_begun, begin, end),
        cmocka_unit_test_setup_teardown(the_first_of_two_is_not_taken_for_the_second, begin, end),
        cmocka_unit_test(the_last_source_counts),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
