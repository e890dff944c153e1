/*
 * test_snapshot_content.c - a snapshot that the server gave up is none, though it ends like any other.
 *
 * Archives of real servers are in tests/fuzz/corpus/actions_snapshot_content.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <string.h>

#include "actions/streams/snapshot_content.h"
#include "farshore/core/util/s2_block.h"

static char archive[8 * 512];
static size_t length;

static void add_file(const char *name, const char *text)
{
    char *head = archive + length;
    (void)snprintf(head, 100, "%s", name);
    (void)snprintf(head + 124, 12, "%011o", (unsigned)strlen(text));
    head[156] = '0';
    memcpy(head + 257, "ustar", 6);
    memcpy(head + 512, text, strlen(text));
    length += 1024;
}

/* As frames that are not squeezed, in parts of 100 bytes. */
static enum fs_status read_archive(size_t bytes, struct err *err)
{
    struct snapshot_content *content = snapshot_content_new();
    static char frames[32 + sizeof(archive)];
    const size_t data = bytes + 4;
    memcpy(frames, "\xff\x06\0\0S2sTwO\x01", 11);
    frames[11] = (char)(data & 0xff);
    frames[12] = (char)(data >> 8);
    memcpy(frames + 18, archive, bytes); /* a sum that nobody looks at comes first */
    enum fs_status status = ST_OK;
    for (size_t at = 0; at < bytes + 18 && status == ST_OK; at += 100) {
        size_t left = bytes + 18 - at;
        status = snapshot_content_put(content, frames + at, left < 100 ? left : 100, err);
    }
    status = status == ST_OK ? snapshot_content_end(content, err) : status;
    snapshot_content_free(content);
    return status;
}

static int begin(void **state)
{
    (void)state;
    memset(archive, 0, sizeof(archive));
    length = 0;
    add_file("meta.inf", "{}");
    add_file("msgs/1.blk", "errors.txt");
    return 0;
}

static void one_with_its_end_is_whole(void **state)
{
    (void)state;
    assert_int_equal(read_archive(length + 1024, NULL), ST_OK);
    assert_int_equal(read_archive(length, NULL), ST_CORRUPT);
    assert_int_equal(read_archive(length - 300, NULL), ST_CORRUPT);
}

static void one_that_the_server_gave_up_is_none(void **state)
{
    struct err err = {0};
    (void)state;
    add_file("errors.txt", "Could not read message block [7]: gone");
    assert_int_equal(read_archive(length + 1024, &err), ST_TIMEOUT);
    assert_string_equal(err.text,
                        "the server aborted the snapshot: Could not read message block [7]: gone");
}

/* Servers of 2.15 say by their last part how it ended. */
static void another_archive_is_left_alone(void **state)
{
    (void)state;
    memcpy(archive, "NATSARC1", 8);
    assert_int_equal(read_archive(length, NULL), ST_OK);
    assert_int_equal(read_archive(100, NULL), ST_OK);
}

static void blocks_are_undone(void **state)
{
    static const uint8_t squeezed[] = {
        23,         3 << 2, 'a',        'b', 'c', 'd',     /* 4 as they are */
        0 << 2 | 1, 4,                                     /* 4 from 4 before */
        1 << 2 | 1, 0,                                     /* 5 from as far */
        1 << 2 | 2, 1,      0,                             /* 2 from 1 before */
        0 << 2,     'x',    6 << 2 | 3, 2,   0,   0,   0}; /* 7 from 2 before */
    uint8_t out[24] = {0};
    size_t bytes = 0, at = 0;
    (void)state;
    assert_true(s2_block_length(squeezed, sizeof(squeezed), S2_BLOCK_MOST, &bytes, &at));
    assert_int_equal(bytes, 23);
    assert_true(s2_block_decode(squeezed + at, sizeof(squeezed) - at, out, bytes));
    assert_string_equal((const char *)out, "abcdabcdabcdaaaxaxaxaxa");
    assert_false(s2_block_decode(squeezed + at, sizeof(squeezed) - at, out, bytes - 1));
    assert_false(s2_block_decode(squeezed + at, sizeof(squeezed) - at - 1, out, bytes));
    assert_false(s2_block_decode(squeezed + at + 5, 2, out, 4)); /* from before the begin */
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(one_with_its_end_is_whole, begin),
        cmocka_unit_test_setup(one_that_the_server_gave_up_is_none, begin),
        cmocka_unit_test_setup(another_archive_is_left_alone, begin),
        cmocka_unit_test(blocks_are_undone),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
