/*
 * test_marks.c - notes beside a recording.
 */
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "farshore/record/marks.h"
#include "support/cmocka_all.h"
#include "support/record/world.h"

static struct world world;
static char path[WORLD_PATH_BYTES + 8], file[WORLD_PATH_BYTES + 24];
static struct marks *marks;

static int begin(void **state)
{
    (void)state;
    world_begin(&world);
    (void)snprintf(path, sizeof(path), "%s/x.frec", world.folder);
    (void)snprintf(file, sizeof(file), "%s%s", path, MARKS_SUFFIX);
    assert_int_equal(marks_open(path, &marks, NULL), ST_OK);
    assert_int_equal(marks_count(marks), 0);
    return 0;
}

static int end(void **state)
{
    (void)state;
    marks_close(marks);
    world_end(&world);
    return 0;
}

static void add(uint64_t seq, const char *text)
{
    const struct recording_incident place = {
        .seq = seq, .mono_ns = (int64_t)seq * 10, .at_ns = (int64_t)seq * 100};
    assert_int_equal(marks_add(marks, &place, text, "ana", NULL), ST_OK);
}

static void expect(size_t index, uint64_t seq, const char *text)
{
    const struct recording_incident *mark = marks_get(marks, index);
    assert_non_null(mark);
    assert_int_equal(mark->seq, seq);
    assert_int_equal(mark->mono_ns, seq * 10);
    assert_int_equal(mark->at_ns, seq * 100);
    assert_string_equal(mark->kind, "mark");
    assert_string_equal(mark->text, text);
}

static void expect_three(void)
{
    assert_int_equal(marks_count(marks), 3);
    expect(0, 3, "");
    expect(1, 7, "here it \"began\"");
    expect(2, 7, "again \\x1b[2J");
    assert_null(marks_get(marks, 3));
}

static void they_are_there_in_order_and_again_when_opened(void **state)
{
    struct stat info;
    (void)state;
    add(7, "here it \"began\"");
    add(7, "again \x1b[2J");
    add(3, "");
    expect_three();
    assert_int_equal(stat(file, &info), 0);
    assert_int_equal(info.st_mode & 0777, 0600);
    marks_close(marks);
    assert_int_equal(marks_open(path, &marks, NULL), ST_OK);
    expect_three();
}

static void what_is_no_mark_is_passed_over(void **state)
{
    static const char text[] =
        "{\"type\":\"mark\",\"seq\":5,\"mono_ns\":50,\"at_ns\":500,\"text\":\"good\"}\n"
        "nonsense\n\n{\"type\":\"mark\"}\n{\"type\":\"tick\",\"seq\":4}\n[1]\n"
        "{\"type\":\"mark\",\"seq\":6,\"mono_ns\":60,\"at_ns\":600,\"text\":\"\\u001b\"}\n"
        "{\"type\":\"mark\",\"seq\":9,\"te";
    (void)state;
    file_write(file, text, sizeof(text) - 1);
    marks_close(marks);
    assert_int_equal(marks_open(path, &marks, NULL), ST_OK);
    assert_int_equal(marks_count(marks), 2);
    expect(0, 5, "good");
    expect(1, 6, "\\x1b");
}

static void a_byte_order_mark_and_a_missing_line_end_lose_no_mark(void **state)
{
    static const char text[] = "\xef\xbb\xbf{\"type\":\"mark\",\"seq\":5}";
    const struct recording_incident place = {.seq = 6};
    (void)state;
    file_write(file, text, sizeof(text) - 1);
    assert_int_equal(marks_add(marks, &place, "x", "ana", NULL), ST_OK);
    marks_close(marks);
    assert_int_equal(marks_open(path, &marks, NULL), ST_OK);
    assert_int_equal(marks_count(marks), 2);
}

static void utf16_and_the_size_limit_are_named(void **state)
{
    struct err encoding = {0};
    struct err size = {0};
    (void)state;
    marks_close(marks);
    file_write(file, "\xff\xfe{\0", 4);
    assert_int_equal(marks_open(path, &marks, &encoding), ST_IO);
    assert_non_null(strstr(encoding.text, "UTF-16"));
    assert_int_equal(truncate(file, (2 << 20) + 1), 0);
    assert_int_equal(marks_open(path, &marks, &size), ST_IO);
    assert_non_null(strstr(size.text, "limit of 2 MiB"));
}

static void there_are_only_so_many(void **state)
{
    (void)state;
    char line[] = "{\"type\":\"mark\",\"seq\":5}\n";
    FILE *out = fopen(file, "wbe");
    for (int i = 0; i < MARKS_MOST + 10; i++) {
        (void)fputs(line, out);
    }
    (void)fclose(out);
    marks_close(marks);
    assert_int_equal(marks_open(path, &marks, NULL), ST_OK);
    assert_int_equal(marks_count(marks), MARKS_MOST);
    const struct recording_incident place = {.seq = 1};
    assert_int_equal(marks_add(marks, &place, "x", "ana", NULL), ST_FULL);
}

static void a_folder_that_cannot_be_written_is_said(void **state)
{
    struct err err = {.status = ST_OK};
    const struct recording_incident place = {.seq = 1};
    (void)state;
    marks_close(marks);
    assert_int_equal(marks_open("/proc/x.frec", &marks, NULL), ST_OK);
    assert_int_equal(marks_add(marks, &place, "x", "ana", &err), ST_IO);
    assert_non_null(strstr(err.text, "/proc/x.frec.marks: "));
    assert_int_equal(marks_count(marks), 0);
}

#define ONE(test) cmocka_unit_test_setup_teardown(test, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        ONE(they_are_there_in_order_and_again_when_opened),
        ONE(what_is_no_mark_is_passed_over),
        ONE(a_byte_order_mark_and_a_missing_line_end_lose_no_mark),
        ONE(utf16_and_the_size_limit_are_named),
        ONE(there_are_only_so_many),
        ONE(a_folder_that_cannot_be_written_is_said),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
