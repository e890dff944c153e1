/*
 * test_import_file.c - files of `gate export`: what is refused, and how replicas are merged.
 */
#include "support/cmocka_all.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "actions/reconcile/import_file.h"
#include "farshore/actions/tail_import.h"

#define OF "\"account_key\":\"A\",\"stream\":\"X\","
#define HEAD HEAD_WITH("")
#define FOLDER(number, count)                                                                      \
    HEAD_WITH("\"folder_number\":" #number ",\"folder_count\":" #count ",") END(0)
#define HEAD_WITH(more)                                                                            \
    "{\"folder\":1," more OF "\"origin_created\":\"2026-01-01T00:00:00Z\",\"after_seq\":10,"       \
    "\"first_seq\":1,\"last_seq\":12,\"replicas\":3}\n"
#define LINE(seq, second, subject, headers, data)                                                  \
    "{" OF "\"seq\":" #seq ",\"time\":\"2026-01-02T00:00:0" #second "Z\",\"subject\":" subject     \
    ",\"headers\":[" headers "],\"data\":\"" data "\"}\n"
#define MESSAGE(seq, second, subject) LINE(seq, second, "\"" subject "\"", "", "")
#define END(count) "{\"end\":1,\"messages\":" #count "}\n"

static char path[64];
static struct tail_imports imports;
static struct err err;

static enum fs_status add_bytes(const char *bytes, size_t count)
{
    FILE *file = fopen(path, "w");
    assert_true(file != NULL && fwrite(bytes, 1, count, file) == count && fclose(file) == 0);
    tail_imports_end(&imports);
    err = (struct err){0};
    return tail_imports_add(&imports, path, &err);
}

static enum fs_status add(const char *text)
{
    return add_bytes(text, strlen(text));
}

static int begin(void **state)
{
    (void)state;
    (void)snprintf(path, sizeof(path), "import-XXXXXX");
    return close(mkstemp(path));
}

static int end(void **state)
{
    (void)state;
    tail_imports_end(&imports);
    (void)unlink(path);
    return 0;
}

static void a_cut_or_malformed_file_is_refused_with_its_line(void **state)
{
    static const char *const rows[][2] = {
        {HEAD MESSAGE(11, 1, "a"), "line 2: the file is cut"},
        {HEAD "{\"seq\":1", "line 2: it is not a JSON object"},
        {MESSAGE(11, 1, "a"), "line 1: it is not the head"},
        {"\r\n" HEAD "\n\n", "line 2: the file is cut"},
        {"\n\x1f\x8b", "line 2: it does not begin with {"},
        {FOLDER(1, 2), "line 2: folder 2 of 2 is missing"},
        {FOLDER(2, 2), "line 1: folder 1 of 2 is missing"},
        {FOLDER(1, 3) FOLDER(3, 3), "line 3: folder 2 of 3 is missing"},
        {FOLDER(1, 2) FOLDER(1, 2) FOLDER(2, 2), "line 3: folder 2 of 2 is missing"},
        {FOLDER(1, 2) HEAD END(0), "line 3: folder 2 of 2 is missing"},
        {"{\"folder\":1}\n", "line 1: a head needs"},
        {HEAD HEAD, "line 2: it is neither"},
        {HEAD MESSAGE(11, 1, "a") END(2), "line 3: the folder does not have"},
        {HEAD "{\"end\":1,\"messages\":0,\"incomplete\":true}\n", "line 2: the export could not"},
        {HEAD MESSAGE(11, 1, "a") MESSAGE(11, 1, "a"), "line 3: seq"},
        {HEAD MESSAGE(11, 1, "a b"), "line 2: subject"},
        {HEAD LINE(11, 1, "{\"base64\":\"YQBi\"}", "", ""), "line 2: subject"},
        {HEAD LINE(11, 1, "\"a\"", "[\"A\",\"b\\r\\nC: d\"]", ""), "line 2: headers"},
        {HEAD LINE(11, 1, "\"a\"", "", "!"), "line 2: data"}};
    (void)state;
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        assert_int_equal(add(rows[i][0]), ST_CORRUPT);
        assert_non_null(strstr(err.text, rows[i][1]));
    }
    assert_int_equal(tail_imports_add(&imports, ".", &err), ST_IO);
}

#define LISTED(end)                                                                                \
    "{\"stamp\":\"T-1\",\"newest_seq\":13,\"newest_ns\":5,\"head\":" HEAD ",\"end\":" end "}"

static void a_watchers_folder_is_listed_like_a_files(void **state)
{
    static const char *const malformed[] = {"", LISTED("{}"),
                                            "{\"stamp\":\"T-1\",\"problem\":\"x\"}"};
    (void)state;
    for (size_t i = 0; i < sizeof(malformed) / sizeof(malformed[0]); i++) {
        assert_int_equal(
            tail_imports_add_listed(&imports, "n1", json_span_text(malformed[i]), &err),
            ST_CORRUPT);
    }
    struct json_span listed = json_span_text(LISTED("{\"messages\":2,\"incomplete\":true}"));
    assert_int_equal(tail_imports_add_listed(&imports, "n1", listed, &err), ST_OK);
    const struct plan_import *row = imports.rows;
    assert_true(imports.count == 1 && row->path == NULL && row->is_incomplete);
    assert_true(row->messages == 2 && row->last_seq == 13 && row->replicas == 3);
    assert_string_equal(row->server, "n1");
}

static bool matches(const char *listed)
{
    return import_file_check(path, json_span_text(listed), &err) == ST_OK;
}

static void a_fetched_folder_must_be_the_one_that_was_planned(void **state)
{
    (void)state;
    assert_false(matches("{\"messages\":0,\"last_seq\":12}"));
    assert_int_equal(add(HEAD MESSAGE(11, 1, "a") END(1)), ST_OK);
    assert_true(matches("{\"messages\":1,\"last_seq\":12}"));
    assert_false(matches("{\"messages\":2,\"last_seq\":12}"));
    assert_false(matches("{\"messages\":1,\"last_seq\":11}"));
    assert_false(matches("{\"messages\":1,\"last_seq\":12,\"id\":7}"));
    (void)add(HEAD MESSAGE(11, 1, "a") "{\"end\":1,\"messages\":1,\"incomplete\":true}\n");
    assert_false(matches("{\"messages\":1,\"last_seq\":12}"));
    assert_true(matches("{\"messages\":1,\"last_seq\":12,\"incomplete\":true}"));
}

static enum fs_status open_both(struct import_reader **reader)
{
    static const struct stream_range range = {.stream = "X", .first = 11, .last = 14};
    struct strbuf list;
    strbuf_init(&list, alloc_heap());
    strbuf_printf(&list,
                  "[{\"path\":\"%s\",\"offset\":0,\"last_seq\":13},"
                  "{\"path\":\"%s\",\"offset\":%d,\"last_seq\":14}]",
                  path, path, (int)imports.rows[1].offset);
    enum fs_status status = import_reader_open(reader, json_span_buf(&list), &range, &err);
    strbuf_destroy(&list);
    return status;
}

static void replicas_are_merged_in_order(void **state)
{
    struct import_reader *reader = NULL;
    struct stream_message message;
    (void)state;
    assert_int_equal(add(HEAD MESSAGE(10, 0, "had") MESSAGE(11, 1, "a") MESSAGE(13, 3, "replaced")
                             END(3) HEAD MESSAGE(12, 2, "b") MESSAGE(13, 4, "c") LINE(
                                 14, 5, "{\"base64\":\"ZA==\"}", "[\"A\",\"\"]", "AP8=") END(3)),
                     ST_OK);
    assert_int_equal(tail_imports_add(&imports, path, &err),
                     ST_OK); /* the same file adds nothing */
    assert_true(imports.count == 2 && imports.rows[1].last_seq == 14);
    assert_int_equal(open_both(&reader), ST_OK);
    for (int i = 0; i < 4; i++) {
        assert_int_equal(import_reader_next(reader, &message, &err), ST_OK);
        assert_true(message.seq == (uint64_t)(11 + i) && message.subject[0] == 'a' + i);
    }
    assert_true(message.length == 2 && memcmp(message.body, "\0\xff", 2) == 0);
    assert_string_equal(stream_message_header(&message, "A"), "");
    assert_int_equal(import_reader_next(reader, &message, &err), ST_END);
    import_reader_close(reader);

    assert_int_equal(unlink(path), 0); /* as for a resume on another machine */
    assert_int_equal(open_both(&reader), ST_REFUSED);
    assert_non_null(strstr(err.text, "this run needs the file"));
    import_reader_close(reader);
}

/* The first letter of the subject that is read for sequence 11. */
static char read_winner(const char *folders)
{
    struct import_reader *reader = NULL;
    struct stream_message message;
    assert_int_equal(add(folders), ST_OK);
    assert_int_equal(open_both(&reader), ST_OK);
    assert_int_equal(import_reader_next(reader, &message, &err), ST_OK);
    char letter = message.subject[0];
    import_reader_close(reader);
    return letter;
}

#define WITH_11(more, second, subject) HEAD_WITH(more ",") MESSAGE(11, second, subject) END(1)

static void a_later_write_of_a_leader_that_was_cut_off_does_not_count(void **)
{
#define LONELY WITH_11("\"stored_seq\":10,\"term\":1", 9, "lonely")
#define STORED WITH_11("\"stored_seq\":11", 2, "stored")
#define ELECTED WITH_11("\"stored_seq\":10,\"term\":2", 2, "elected")
    assert_int_equal(read_winner(LONELY STORED), 's');
    assert_int_equal(read_winner(STORED LONELY), 's');
    assert_int_equal(read_winner(LONELY ELECTED), 'e');
    assert_int_equal(read_winner(ELECTED LONELY), 'e');
}

static void joined_exports_and_empty_files_are_accepted(void **state)
{
    (void)state;
    assert_int_equal(add(FOLDER(1, 2) FOLDER(2, 2) HEAD END(0) FOLDER(1, 1) FOLDER(7, 0)), ST_OK);
    assert_int_equal(imports.count, 5);
    for (size_t length = 0; length <= 6; length += 2) {
        assert_int_equal(add_bytes("\xff\xfe\r\0\n\0", length), ST_OK);
        assert_true(imports.count == 1 && imports.rows[0].stream[0] == '\0');
    }
}

/* Append a text with CRLF, and with 10,000 smileys before each @. `encoding` indexes the marks. */
static void put_encoded(struct strbuf *out, int encoding, bool has_mark, const char *text)
{
    static const char *const marks[] = {"\xef\xbb\xbf", "\xff\xfe", "\xfe\xff"};
    static const char *const smileys[] = {"\xf0\x9f\x98\x8a", "\x3d\xd8\x0a\xde",
                                          "\xd8\x3d\xde\x0a"};
    strbuf_put(out, has_mark ? marks[encoding] : "");
    for (; *text != '\0'; text++) {
        for (int i = 0; *text == '@' && i < 10000; i++) {
            strbuf_put(out, smileys[encoding]);
        }
        const char plain[] = {*text, '\0'};
        for (const char *at = *text == '\n' ? "\r\n" : plain; *at != '\0'; at++) {
            const char bytes[] = {'\0', *at, '\0'};
            strbuf_put_bytes(out, bytes + (encoding != 2), encoding == 0 ? 1 : 2);
        }
    }
}

/* Two joined files, both in UTF-8, UTF-16LE or UTF-16BE. The second may lack its byte order mark. */
static void a_marked_encoding_is_read_again_by_offset(void **state)
{
    (void)state;
    for (int i = 0; i < 6; i++) {
        struct import_reader *reader = NULL;
        struct stream_message message;
        struct strbuf file;
        strbuf_init(&file, alloc_heap());
        put_encoded(&file, i % 3, true, HEAD MESSAGE(11, 1, "@") END(1) "\n");
        put_encoded(&file, i % 3, i < 3, HEAD MESSAGE(12, 1, "@") END(1) " \n\n");
        assert_int_equal(add_bytes(file.text, file.length), ST_OK);
        assert_int_equal(open_both(&reader), ST_OK);
        for (uint64_t seq = 11; seq <= 12; seq++) {
            assert_int_equal(import_reader_next(reader, &message, &err), ST_OK);
            assert_true(message.seq == seq && strlen(message.subject) == 40001);
            for (size_t at = 0; at < 40000; at += 4) {
                assert_memory_equal(message.subject + at, "\xf0\x9f\x98\x8a", 4);
            }
        }
        import_reader_close(reader);
        strbuf_destroy(&file);
    }
}

static void no_encoding_is_guessed(void **state)
{
    (void)state;
    assert_int_equal(add_bytes("\xff\xfe{\0\x3d\xd8}\0", 8), ST_CORRUPT);
    assert_non_null(strstr(err.text, "line 1: it is not valid UTF-16"));
    assert_int_equal(add_bytes("\xff\xfe{\0}", 5), ST_CORRUPT);
    assert_non_null(strstr(err.text, "line 1: it is not valid UTF-16"));
    assert_int_equal(add_bytes("{\0}\0", 4), ST_CORRUPT);
    assert_non_null(strstr(err.text, "not UTF-8"));
    for (int i = 0; i < 9; i++) {
        struct strbuf file;
        strbuf_init(&file, alloc_heap());
        put_encoded(&file, i / 3, true, HEAD END(0));
        put_encoded(&file, i % 3, true, HEAD END(0));
        bool is_mixed = i / 3 != i % 3;
        assert_int_equal(add_bytes(file.text, file.length), is_mixed ? ST_CORRUPT : ST_OK);
        assert_int_equal(strstr(err.text, "mixed encodings") != NULL, is_mixed);
        strbuf_destroy(&file);
    }
}

/* A file that has `start`, and then `byte` without end. */
struct endless {
    const char *start;
    char byte;
    const char *problem;
    size_t most_bytes, read_bytes;
};

static ssize_t read_endless(void *context, char *bytes, size_t count)
{
    struct endless *file = context;
    memset(bytes, file->byte, count);
    memcpy(bytes, file->start, file->read_bytes == 0 ? strlen(file->start) : 0);
    file->read_bytes += count;
    return file->read_bytes <= file->most_bytes ? (ssize_t)count : -1;
}

static void an_endless_line_is_refused_early(void **state)
{
    struct endless rows[] = {
        {"", 'x', "line 1: it does not begin with {", 1 << 20, 0},
        {"", '\0', "line 1: it does not begin with {", 1 << 20, 0},
        {"", '\n', "64 KiB of blank space", 1 << 20, 0},
        {HEAD "{\"data\":\"", '\0', "line 2: it has a zero byte", 1 << 20, 0},
        {HEAD "{\"data\":\"", 'A', "line 2: it is longer than 96 MiB", 97 << 20, 0}};
    (void)state;
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        err = (struct err){0};
        FILE *file = fopencookie(&rows[i], "r", (cookie_io_functions_t){.read = read_endless});
        assert_int_equal(tail_imports_scan(&imports, file, "file", &err), ST_CORRUPT);
        assert_non_null(strstr(err.text, rows[i].problem));
        assert_int_equal(fclose(file), 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_cut_or_malformed_file_is_refused_with_its_line, begin,
                                        end),
        cmocka_unit_test_setup_teardown(a_watchers_folder_is_listed_like_a_files, begin, end),
        cmocka_unit_test_setup_teardown(a_fetched_folder_must_be_the_one_that_was_planned, begin,
                                        end),
        cmocka_unit_test_setup_teardown(replicas_are_merged_in_order, begin, end),
        cmocka_unit_test_setup_teardown(a_later_write_of_a_leader_that_was_cut_off_does_not_count,
                                        begin, end),
        cmocka_unit_test_setup_teardown(joined_exports_and_empty_files_are_accepted, begin, end),
        cmocka_unit_test_setup_teardown(a_marked_encoding_is_read_again_by_offset, begin, end),
        cmocka_unit_test_setup_teardown(no_encoding_is_guessed, begin, end),
        cmocka_unit_test_setup_teardown(an_endless_line_is_refused_early, begin, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
