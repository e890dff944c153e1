/*
 * test_file.c - paths, files and directories. Each test runs in an empty directory of its own.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "farshore/base/file.h"
#include "support/cmocka_all.h"

static char scratch[64];
static struct strbuf text;

/* The program is linked with --wrap for these: write(2) and fsync(2) misbehave on request. */
static bool are_writes_short;
static int fsync_calls;
static int failing_fsync_call;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's names */
ssize_t __real_write(int fd, const void *bytes, size_t count);
ssize_t __wrap_write(int fd, const void *bytes, size_t count);
int __wrap_fsync(int fd);

ssize_t __wrap_write(int fd, const void *bytes, size_t count)
{
    static bool is_interrupted;
    if (!are_writes_short) {
        return __real_write(fd, bytes, count);
    }
    is_interrupted = !is_interrupted;
    errno = EINTR;
    return is_interrupted ? -1 : __real_write(fd, bytes, 1);
}

int __wrap_fsync(int fd)
{
    (void)fd;
    errno = EIO;
    return ++fsync_calls == failing_fsync_call ? -1 : 0;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

static int enter_scratch(void **state)
{
    (void)state;
    are_writes_short = false;
    fsync_calls = failing_fsync_call = 0;
    strbuf_init(&text, alloc_heap());
    (void)umask(0);
    (void)snprintf(scratch, sizeof(scratch), "/tmp/farshore-file-XXXXXX");
    return mkdtemp(scratch) == NULL || chdir(scratch) != 0;
}

static int leave_scratch(void **state)
{
    (void)state;
    strbuf_destroy(&text);
    return chdir("/") != 0 || dir_remove_tree("/tmp", path_name(scratch), NULL) != ST_OK;
}

static void put(const char *name, const char *content)
{
    assert_int_equal(dir_write(".", name, content, strlen(content), NULL), ST_OK);
}

static const char *content_of(const char *path)
{
    strbuf_reset(&text);
    assert_int_equal(file_read(path, FILE_REGULAR, 100, &text, NULL), ST_OK);
    return text.text;
}

static unsigned mode_of(const char *path)
{
    struct stat info;
    assert_int_equal(stat(path, &info), 0);
    return info.st_mode & 0777;
}

static void paths_are_split_and_joined(void **state)
{
    static const char *const rows[][4] = {{"/a/b/c", "/a/b", "c", "/a/b/x"},
                                          {"/a", "/", "a", "/x"},
                                          {"a/b", "a", "b", "a/x"},
                                          {"a", ".", "a", "x"},
                                          {"", ".", "", "x"}};
    char out[FILE_PATH_BYTES];
    (void)state;
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        (void)snprintf(out, sizeof(out), "%s", rows[i][0]);
        path_parent(out, out);
        assert_string_equal(out, rows[i][1]);
        assert_string_equal(path_name(rows[i][0]), rows[i][2]);
        assert_true(path_sibling(out, sizeof(out), rows[i][0], "x"));
        assert_string_equal(out, rows[i][3]);
    }
    assert_int_equal(path_join(out, 4, "a", "b", NULL), ST_OK);
    assert_string_equal(out, "a/b");
    assert_int_equal(path_join(out, 3, "a", "b", NULL), ST_INVALID);
    assert_false(path_sibling(out, 3, "a/b", "x"));
}

static void a_read_stops_at_its_limit(void **state)
{
    static const size_t sizes[] = {1, 4096, 8191, 8192, 20000};
    static char bytes[20000];
    (void)state;
    for (size_t i = 0; i < sizeof(bytes); i++) {
        bytes[i] = (char)(i % 251);
    }
    for (size_t i = 0; i < sizeof(sizes) / sizeof(sizes[0]); i++) {
        assert_int_equal(dir_write(".", "a", bytes, sizes[i], NULL), ST_OK);
        for (size_t limit = sizes[i] - 1; limit <= sizes[i]; limit++) {
            strbuf_destroy(&text);
            assert_int_equal(file_read("a", FILE_REGULAR, limit, &text, NULL),
                             limit < sizes[i] ? ST_FULL : ST_OK);
            assert_int_equal(text.length, limit);
            assert_memory_equal(text.text, bytes, limit);
            assert_int_equal(text.text[limit], '\0');
        }
    }
}

static void a_failed_read_reports_its_stage(void **state)
{
    struct stat info;
    (void)state;
    assert_int_equal(file_read("none", FILE_ANY, 9, &text, &info), ST_NOT_FOUND);
    assert_int_equal(errno, ENOENT);
    assert_int_equal(info.st_mode, 0);
    assert_int_equal(file_read(".", FILE_ANY, 9, &text, &info), ST_IO);
    assert_int_equal(errno, EISDIR);
    assert_true(S_ISDIR(info.st_mode));
}

static void a_pipe_without_a_writer_does_not_block(void **state)
{
    (void)state;
    assert_int_equal(mkfifo("pipe", 0600), 0);
    assert_int_equal(file_read("pipe", FILE_REGULAR, 9, &text, NULL), ST_REFUSED);
    assert_int_equal(file_read("pipe", FILE_ANY, 9, &text, NULL), ST_OK);
    assert_int_equal(text.length, 0);
}

static void short_and_interrupted_writes_are_completed(void **state)
{
    char bytes[4] = "";
    int fd = file_create("a", O_RDWR | O_EXCL);
    (void)state;
    are_writes_short = true;
    assert_true(file_write_all(fd, "hello", 5));
    are_writes_short = false;
    assert_true(file_write_at(fd, 3, "p!", 2));
    assert_string_equal(content_of("a"), "help!");
    assert_true(file_read_at(fd, 2, bytes, 3));
    assert_string_equal(bytes, "lp!");
    assert_false(file_read_at(fd, 3, bytes, 3));
    assert_int_equal(fcntl(fd, F_GETFD), FD_CLOEXEC);
    assert_int_equal(mode_of("a"), 0600);
    file_close(fd);
    assert_false(file_write_all(fd, "x", 1));
}

static void a_draft_replaces_the_file_only_when_committed(void **state)
{
    static const char *const suffixes[] = {".part", ".XXXXXX"};
    struct file_draft draft;
    (void)state;
    for (size_t i = 0; i < 2; i++) {
        put("a", "old");
        assert_true(file_draft_open(&draft, "a", suffixes[i]));
        assert_true(file_write_all(draft.fd, "lost", 4));
        file_draft_discard(&draft);
        assert_true(dir_is_empty_but(".", "a"));
        assert_true(file_draft_open(&draft, "a", suffixes[i]));
        assert_true(file_write_all(draft.fd, "new", 3));
        assert_int_equal(fcntl(draft.fd, F_GETFD), FD_CLOEXEC);
        assert_string_equal(content_of("a"), "old");
        assert_false(dir_is_empty_but(".", "a"));
        assert_true(file_draft_commit(&draft, FILE_SYNC_NONE));
        file_draft_discard(&draft);
        assert_string_equal(content_of("a"), "new");
        assert_int_equal(mode_of("a"), 0600);
    }
    assert_int_equal(fsync_calls, 0);
}

static void a_draft_without_a_suffix_needs_a_new_name(void **state)
{
    struct file_draft draft;
    (void)state;
    assert_true(file_draft_open(&draft, "a", ""));
    assert_true(file_write_all(draft.fd, "first", 5));
    assert_true(file_draft_commit(&draft, FILE_SYNC_CONTENT));
    assert_int_equal(fsync_calls, 1);
    assert_false(file_draft_open(&draft, "a", ""));
    assert_int_equal(errno, EEXIST);
    file_draft_discard(&draft);
    assert_string_equal(content_of("a"), "first");
}

static void content_is_synced_before_the_rename_and_the_name_after_it(void **state)
{
    struct file_draft draft;
    (void)state;
    for (failing_fsync_call = 1; failing_fsync_call <= 3; failing_fsync_call++) {
        fsync_calls = 0;
        put("a", "old");
        assert_true(file_draft_open(&draft, "a", ".part"));
        assert_true(file_write_all(draft.fd, "new", 3));
        assert_int_equal(file_draft_commit(&draft, FILE_SYNC_NAME), failing_fsync_call == 3);
        file_draft_discard(&draft);
        assert_string_equal(content_of("a"), failing_fsync_call == 1 ? "old" : "new");
        assert_true(dir_is_empty_but(".", "a"));
    }
}

static void directories_are_created_private(void **state)
{
    (void)state;
    assert_false(dir_make("a/b"));
    assert_true(dir_make_all("a/b//c/"));
    assert_true(dir_make_all("a/b/c"));
    assert_int_equal(mode_of("a"), 0700);
    assert_int_equal(mode_of("a/b/c"), 0700);
    put("file", "");
    assert_false(dir_make_all("file/b/c"));
    assert_int_equal(errno, ENOTDIR);
    assert_int_equal(chmod("a", 0755), 0);
    assert_int_equal(dir_make_private("a", NULL), ST_OK);
    assert_int_equal(mode_of("a"), 0700);
    assert_true(dir_free_bytes("a") > 0);
    assert_int_equal(dir_free_bytes("none"), -1);
    assert_false(dir_sync("none"));
}

static void links_are_never_followed_where_secrets_are(void **state)
{
    struct file_draft draft;
    char out[8];
    size_t length = 0;
    (void)state;
    put("kept", "x");
    assert_int_equal(symlink(".", "here"), 0);
    assert_int_equal(symlink("kept", "a.new"), 0);
    assert_int_equal(dir_make_private("here", NULL), ST_IO);
    assert_int_equal(dir_write("here", "kept", "y", 1, NULL), ST_IO);
    assert_int_equal(dir_write(".", "a", "y", 1, NULL), ST_IO);
    assert_false(file_draft_open(&draft, "a", ".new"));
    assert_int_equal(dir_read(".", "a.new", out, sizeof(out), &length, NULL), ST_IO);
    assert_true(dir_make_all("tree/below"));
    assert_int_equal(symlink(scratch, "tree/below/link"), 0);
    assert_int_equal(dir_remove_tree(".", "tree", NULL), ST_OK);
    assert_false(dir_has(".", "tree"));
    assert_int_equal(dir_remove_tree(".", "tree", NULL), ST_OK);
    assert_true(dir_has(".", "kept"));
    assert_string_equal(content_of("kept"), "x");
}

static void a_buffer_gets_the_whole_file_or_its_last_lines(void **state)
{
    char out[24];
    size_t length = 0;
    (void)state;
    strbuf_put(&text, "first line\nsecond\nlast\n");
    assert_int_equal(dir_write_text(".", "log", &text, NULL), ST_OK);
    assert_int_equal(text.capacity, 0);
    assert_int_equal(dir_read(".", "log", out, 24, &length, NULL), ST_OK);
    assert_int_equal(length, 23);
    assert_string_equal(out, "first line\nsecond\nlast\n");
    assert_int_equal(dir_read(".", "log", out, 23, &length, NULL), ST_FULL);
    assert_int_equal(dir_read(".", "none", out, 24, &length, NULL), ST_NOT_FOUND);
    dir_tail(".", "log", out, 16);
    assert_string_equal(out, "second\nlast\n");
    dir_tail(".", "none", out, 16);
    assert_string_equal(out, "");
}

#define IN_SCRATCH(test) cmocka_unit_test_setup_teardown(test, enter_scratch, leave_scratch)

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(paths_are_split_and_joined),
        IN_SCRATCH(a_read_stops_at_its_limit),
        IN_SCRATCH(a_failed_read_reports_its_stage),
        IN_SCRATCH(a_pipe_without_a_writer_does_not_block),
        IN_SCRATCH(short_and_interrupted_writes_are_completed),
        IN_SCRATCH(a_draft_replaces_the_file_only_when_committed),
        IN_SCRATCH(a_draft_without_a_suffix_needs_a_new_name),
        IN_SCRATCH(content_is_synced_before_the_rename_and_the_name_after_it),
        IN_SCRATCH(directories_are_created_private),
        IN_SCRATCH(links_are_never_followed_where_secrets_are),
        IN_SCRATCH(a_buffer_gets_the_whole_file_or_its_last_lines),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
