/*
 * test_journal.c - what a journal tells of its steps, also when it was cut off at any byte.
 */
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "actions/journal/journal_line.h"
#include "farshore/actions/journal_pieces.h"
#include "farshore/actions/journal_state.h"
#include "farshore/base/file.h"
#include "support/cmocka_all.h"

#define CONFIG                                                                                     \
    "{\"name\":\"A\",\"max_age\":31536000000000000,\"x\":\"\\u001b\\\"\\\\ "                       \
    "\xc3\xa4\xe2\x80\x8b\"}"

static char folder[64];

static const struct plan_step steps[] = {
    {.kind = DO_FENCE,
     .id = "fence.A",
     .title = "move A's subjects aside",
     .account = "APP",
     .stream = "A",
     .region = "rg2",
     .subject = "$JS.API.STREAM.UPDATE.A",
     .body = CONFIG,
     .expect = "A",
     .undo = "unfence"},
    {.kind = DO_PROMOTE,
     .id = "promote.A",
     .title = "A_DR takes writes",
     .account = "APP",
     .stream = "A_DR",
     .body = "{\"state\":{state}}",
     .values = {{"state", "{\"seq\":7}"}},
     .value_count = 1},
    {.kind = DO_VERIFY, .id = "verify.A", .title = "who takes writes", .is_read = true},
};

static const struct journal_head head = {.run = "20261123T031244Z-failover-9f3a",
                                         .verb = "failover",
                                         .from = "rg1",
                                         .to = "rg2",
                                         .reason = "INC-7 \"fire\"",
                                         .operator_ = "ops",
                                         .host = "h",
                                         .cluster = "2026-11-01T12:00:00.000Z"};

static int make_folder(void **state)
{
    (void)state;
    strcpy(folder, "/tmp/farshore-journal-XXXXXX");
    return mkdtemp(folder) == NULL ? -1 : 0;
}

static int drop_folder(void **state)
{
    char command[128];
    (void)state;
    (void)snprintf(command, sizeof(command), "rm -rf %s", folder);
    return system(command);
}

static void path_of(char *out, size_t bytes)
{
    (void)snprintf(out, bytes, "%s/%s.jsonl", folder, head.run);
}

static void ask(struct journal *journal, const char *step, uint64_t *number)
{
    const struct journal_request request = {
        .step = step, .region = "rg2", .subject = "$JS.API.X", .body = CONFIG, .epoch = 12};
    assert_int_equal(journal_intent(journal, &request, number, NULL), ST_OK);
}

static void write_run(struct journal *journal)
{
    const struct journal_answer ok = {.outcome = OUTCOME_OK, .took_ns = 5000000},
                                no = {.outcome = OUTCOME_REFUSED, .code = 10065, .text = "overlap"},
                                silent = {.outcome = OUTCOME_UNKNOWN, .text = "no answer"};
    uint64_t number = 0;
    ask(journal, "fence.A", &number);
    assert_int_equal(journal_answer(journal, number, &silent, NULL), ST_OK);
    assert_int_equal(journal_outcome(journal, "fence.A", &ok, NULL), ST_OK);
    assert_int_equal(journal_value(journal, "promote.A", "seq", "18446744073709551615", NULL),
                     ST_OK);
    ask(journal, "promote.A", &number);
    assert_int_equal(journal_answer(journal, number, &no, NULL), ST_OK);
    ask(journal, "promote.A", &number);
    assert_int_equal(number, 3);
    assert_int_equal(journal_answer(journal, number, &ok, NULL), ST_OK);
    assert_int_equal(journal_outcome(journal, "promote.A", &ok, NULL), ST_OK);
    assert_int_equal(journal_outcome(journal, "verify.A", &ok, NULL), ST_OK);
    assert_int_equal(journal_end(journal, true, "all done", NULL, NULL), ST_OK);
    assert_int_equal(journal_outcome(journal, "verify.A", &ok, NULL), ST_INVALID);
}

static size_t write_file(char **text)
{
    struct journal *journal = NULL;
    char path[128];
    assert_int_equal(journal_begin(&journal, folder, &head, steps, 3, NULL), ST_OK);
    write_run(journal);
    journal_close(journal);
    path_of(path, sizeof(path));
    struct stat about;
    assert_int_equal(stat(path, &about), 0);
    assert_int_equal(about.st_mode & 0777, 0600);
    *text = malloc((size_t)about.st_size);
    int fd = open(path, O_RDONLY);
    assert_int_equal(read(fd, *text, (size_t)about.st_size), about.st_size);
    close(fd);
    return (size_t)about.st_size;
}

static void a_run_is_read_back_as_it_was_written(void **state)
{
    char *text = NULL;
    struct journal_state *story = NULL;
    (void)state;
    size_t length = write_file(&text);
    assert_int_equal(journal_parse(text, length, &story, NULL), ST_OK);
    assert_int_equal(story->state, RUN_DONE);
    assert_string_equal(story->head.reason, head.reason);
    assert_string_equal(story->head.cluster, head.cluster);
    assert_null(story->head.death);
    assert_int_equal(story->step_count, 3);
    assert_int_equal(story->epoch, 12);
    assert_string_equal(story->steps[0].plan.body, CONFIG);
    assert_string_equal(story->steps[1].plan.values[0].json, "{\"seq\":7}");
    assert_string_equal(story->steps[1].values[0].json, "18446744073709551615");
    assert_true(story->steps[2].plan.is_read);
    assert_int_equal(story->steps[2].plan.kind, DO_VERIFY);
    assert_int_equal(story->torn_bytes + story->broken_line, 0);
    journal_state_free(story);
    free(text);
}

/* The states of the three steps after so many whole lines. */
static const char *const expected[] = {"",    "NNN", "UNN", "UNN", "DNN", "DNN", "DUN",
                                       "DNN", "DUN", "DUN", "DDN", "DDD", "DDD"};

static void a_file_cut_at_any_byte_tells_the_truth(void **state)
{
    char *text = NULL;
    (void)state;
    size_t length = write_file(&text), lines = 0;
    for (size_t cut = 0; cut <= length; cut++) {
        struct journal_state *story = NULL;
        lines += cut > 0 && text[cut - 1] == '\n' ? 1 : 0;
        char *copy = malloc(cut + 1); /* so that a reader that goes too far is caught */
        memcpy(copy, text, cut);
        enum fs_status status = journal_parse(copy, cut, &story, NULL);
        assert_int_equal(status, lines == 0 ? ST_NOT_FOUND : ST_OK);
        for (size_t i = 0; lines > 0 && i < 3; i++) {
            assert_int_equal("NUD"[story->steps[i].state], expected[lines][i]);
        }
        if (lines > 0) {
            assert_int_equal(story->good_bytes + story->torn_bytes, cut);
            assert_int_equal(story->lines, lines);
        }
        journal_state_free(story);
        free(copy);
    }
    assert_int_equal(lines, 12);
    free(text);
}

/* As when a run is killed between the delete of one stream and the promotion of another one. */
static void a_proof_that_is_sent_again_stays_done(void **state)
{
    static const struct plan_step proven[] = {
        {.kind = DO_PROVE, .id = "prove.A", .title = "the meta group has a quorum"},
        {.kind = DO_FENCE, .id = "fence.A", .title = "move A's subjects aside"}};
    const struct journal_answer ok = {.outcome = OUTCOME_OK}, no = {.outcome = OUTCOME_REFUSED};
    struct journal *journal = NULL;
    struct journal_state *story = NULL;
    uint64_t number = 0;
    char path[128];
    (void)state;
    path_of(path, sizeof(path));
    assert_int_equal(journal_begin(&journal, folder, &head, proven, 2, NULL), ST_OK);
    for (size_t i = 0; i < 2; i++) {
        ask(journal, proven[i].id, &number);
        assert_int_equal(journal_answer(journal, number, &ok, NULL), ST_OK);
        assert_int_equal(journal_outcome(journal, proven[i].id, &ok, NULL), ST_OK);
    }
    ask(journal, "prove.A", &number);
    assert_int_equal(journal_read(path, &story, NULL), ST_OK);
    assert_int_equal(story->steps[0].state, STEP_DONE);
    journal_state_free(story);
    assert_int_equal(journal_answer(journal, number, &no, NULL), ST_OK);
    ask(journal, "fence.A", &number); /* which takes it back: that is not known */
    journal_close(journal);
    assert_int_equal(journal_read(path, &story, NULL), ST_OK);
    assert_int_equal(story->steps[0].state, STEP_DONE);
    assert_int_equal(story->steps[1].state, STEP_UNSURE);
    journal_state_free(story);
    assert_int_equal(journal_resume(&journal, path, &head, NULL), ST_OK);
    ask(journal, "fence.A", &number);
    assert_int_equal(number, 5); /* each request has a number of its own */
    journal_close(journal);
}

static void a_changed_byte_breaks_the_chain_there(void **state)
{
    char *text = NULL;
    (void)state;
    size_t length = write_file(&text), line = 1;
    for (size_t at = 0; at < length; at++) {
        struct journal_state *story = NULL;
        char before = text[at];
        text[at] = before == 'x' ? 'y' : 'x';
        enum fs_status status = journal_parse(text, length, &story, NULL);
        if (line == 1) {
            assert_int_equal(status, ST_CORRUPT);
        } else if (at == length - 1) {
            assert_true(story->torn_bytes > 0);
        } else {
            assert_int_equal(story->broken_line, line);
            assert_int_not_equal(story->steps[2].state, STEP_NOT_STARTED);
        }
        journal_state_free(story);
        text[at] = before;
        line += before == '\n' ? 1 : 0;
    }
    free(text);
}

static void an_interrupted_run_goes_on_behind_its_last_whole_line(void **state)
{
    struct journal *journal = NULL, *second = NULL;
    struct journal_state *story = NULL;
    const struct journal_answer ok = {.outcome = OUTCOME_OK};
    uint64_t number = 0;
    char path[128];
    (void)state;
    path_of(path, sizeof(path));
    assert_int_equal(journal_begin(&journal, folder, &head, steps, 3, NULL), ST_OK);
    ask(journal, "fence.A", &number);
    struct err refused = {.status = ST_OK};
    char held_by[64];
    assert_int_equal(journal_resume(&second, path, &head, &refused), ST_REFUSED);
    (void)snprintf(held_by, sizeof(held_by), "process %d is executing this run", (int)getpid());
    assert_non_null(strstr(refused.text, held_by));
    journal_close(journal);
    int fd = open(path, O_WRONLY | O_APPEND);
    assert_int_equal(write(fd, "{\"n\":3,\"at", 10), 10);
    close(fd);
    assert_int_equal(journal_resume(&journal, path, &head, NULL), ST_OK);
    ask(journal, "fence.A", &number);
    assert_int_equal(number, 2);
    assert_int_equal(journal_outcome(journal, "fence.A", &ok, NULL), ST_OK);
    assert_int_equal(journal_end(journal, false, "stopped", NULL, NULL), ST_OK);
    journal_close(journal);
    assert_int_equal(journal_read(path, &story, NULL), ST_OK);
    assert_int_equal(story->broken_line + story->torn_bytes, 0);
    assert_int_equal(story->state, RUN_STOPPED);
    assert_int_equal(story->steps[0].state, STEP_DONE);
    assert_int_equal(story->steps[0].sent, 2);
    journal_state_free(story);
    struct err err = {0};
    assert_int_equal(journal_resume(&journal, path, &head, &err), ST_INVALID);
    assert_int_equal(strncmp(err.text, "the run has ended: ", 19), 0); /* a path may be cut off */
}

/* It was read, then the old process went on, and ended. */
static void who_goes_on_is_told_what_stands_there_by_then(void **state)
{
    struct journal *journal = NULL;
    struct journal_state *before = NULL;
    uint64_t number = 0;
    char path[128];
    (void)state;
    path_of(path, sizeof(path));
    assert_int_equal(journal_begin(&journal, folder, &head, steps, 3, NULL), ST_OK);
    assert_null(journal_taken_up(journal));
    assert_int_equal(journal_read(path, &before, NULL), ST_OK);
    ask(journal, "fence.A", &number);
    journal_close(journal);
    assert_int_equal(journal_resume(&journal, path, &head, NULL), ST_OK);
    assert_int_equal(before->steps[0].state, STEP_NOT_STARTED);
    assert_int_equal(journal_taken_up(journal)->steps[0].state, STEP_UNSURE);
    journal_close(journal);
    journal_state_free(before);
}

static void limit_files(rlim_t bytes, struct rlimit *before)
{
    assert_int_equal(getrlimit(RLIMIT_FSIZE, before), 0);
    const struct rlimit limit = {bytes, before->rlim_max};
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &limit), 0);
}

static void without_room_no_request_is_allowed_and_the_rest_stays_whole(void **state)
{
    struct journal *journal = NULL;
    struct journal_state *story = NULL;
    struct rlimit before;
    struct err err = {0};
    const struct journal_request request = {.step = "promote.A", .subject = "x"};
    const struct journal_answer ok = {.outcome = OUTCOME_OK};
    uint64_t number = 0;
    char path[128];
    (void)state;
    path_of(path, sizeof(path));
    (void)signal(SIGXFSZ, SIG_IGN);
    limit_files(500, &before);
    assert_int_equal(journal_begin(&journal, folder, &head, steps, 3, &err), ST_IO);
    assert_int_equal(access(path, F_OK), -1);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &before), 0);
    assert_int_equal(journal_begin(&journal, folder, &head, steps, 3, NULL), ST_OK);
    ask(journal, "fence.A", &number);
    assert_int_equal(journal_answer(journal, number, &ok, NULL), ST_OK);
    assert_int_equal(journal_outcome(journal, "fence.A", &ok, NULL), ST_OK);
    struct stat about;
    assert_int_equal(stat(path, &about), 0);
    limit_files((rlim_t)about.st_size + 20, &before);
    assert_int_equal(journal_intent(journal, &request, &number, &err), ST_IO);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &before), 0);
    assert_int_equal(journal_intent(journal, &request, &number, &err), ST_IO);
    assert_non_null(journal_error(journal));
    journal_close(journal);
    assert_int_equal(journal_read(path, &story, NULL), ST_OK);
    assert_int_equal(story->steps[0].state, STEP_DONE);
    assert_int_equal(story->steps[1].state, STEP_NOT_STARTED);
    journal_state_free(story);
}

static void a_folder_that_cannot_be_is_an_error(void **state)
{
    struct journal *journal = NULL;
    struct err err = {0};
    struct journal_head bad = head;
    (void)state;
    assert_int_equal(journal_begin(&journal, "/dev/null/runs", &head, steps, 3, &err), ST_IO);
    assert_non_null(strstr(err.text, "/dev/null/runs"));
    bad.run = "../x";
    assert_int_equal(journal_begin(&journal, folder, &bad, steps, 3, NULL), ST_INVALID);
}

static void a_run_is_named_by_time_and_verb(void **state)
{
    char run[JOURNAL_RUN_BYTES];
    (void)state;
    journal_make_run(run, 1795403564 * INT64_C(1000000000), "failover", 0x19f3a);
    assert_string_equal(run, "20261123T031244Z-failover-9f3a");
}

/* A refusal must not be credited to another step, whose request may have taken effect. */
static void answers_to_parallel_requests_find_their_own_steps(void **state)
{
    struct journal *journal = NULL;
    struct journal_state *story = NULL;
    uint64_t first = 0, second = 0;
    (void)state;
    assert_int_equal(journal_begin(&journal, folder, &head, steps, 3, NULL), ST_OK);
    ask(journal, "fence.A", &first);
    ask(journal, "promote.A", &second);
    assert_int_equal(
        journal_answer(journal, first, &(struct journal_answer){.outcome = OUTCOME_REFUSED}, NULL),
        ST_OK);
    assert_int_equal(journal_read(journal_path(journal), &story, NULL), ST_OK);
    assert_int_equal(story->steps[0].state, STEP_NOT_STARTED);
    assert_int_equal(story->steps[1].state, STEP_UNSURE);
    journal_state_free(story);
    journal_close(journal);
}

static void a_copy_is_whole_however_it_was_cut_and_repeated(void **state)
{
    char *text = NULL;
    size_t length = write_file(&text);
    (void)state;
    for (size_t cut = 1; cut < length; cut++) {
        struct journal_pieces pieces;
        journal_pieces_begin(&pieces);
        journal_pieces_add(&pieces, text, cut); /* its sender died, and the next one began anew */
        journal_pieces_add(&pieces, text, length / 2);
        journal_pieces_add(&pieces, text + length / 2, length - length / 2);
        journal_pieces_add(&pieces, text, length);
        assert_int_equal(pieces.text.length, length);
        assert_memory_equal(pieces.text.text, text, length);
        journal_pieces_end(&pieces);
    }
    free(text);
}

static void read_journal(struct strbuf *out)
{
    char path[128];
    path_of(path, sizeof(path));
    strbuf_init(out, alloc_heap());
    assert_int_equal(file_read(path, FILE_ANY, 1 << 20, out, NULL), ST_OK);
}

static void the_lines_of_a_process_that_lost_its_lock_do_not_count(void **state)
{
    struct journal *journal = NULL;
    struct strbuf first, stale, resumed;
    char path[128];
    uint64_t number = 0;
    (void)state;
    path_of(path, sizeof(path));
    assert_int_equal(journal_begin(&journal, folder, &head, steps, 3, NULL), ST_OK);
    read_journal(&first);
    ask(journal, "fence.A", &number);
    read_journal(&stale);
    journal_close(journal);
    assert_int_equal(truncate(path, (off_t)first.length), 0);
    assert_int_equal(journal_resume(&journal, path, &head, NULL), ST_OK);
    write_run(journal);
    journal_close(journal);
    read_journal(&resumed);
    for (int is_late = 0; is_late < 2; is_late++) {
        const struct strbuf *order[] = {is_late ? &resumed : &stale, is_late ? &stale : &resumed};
        struct journal_pieces pieces;
        journal_pieces_begin(&pieces);
        journal_pieces_add(&pieces, first.text, first.length);
        for (size_t i = 0; i < 2; i++) {
            journal_pieces_add(&pieces, order[i]->text + first.length,
                               order[i]->length - first.length);
        }
        assert_string_equal(pieces.text.text, resumed.text);
        journal_pieces_end(&pieces);
    }
    strbuf_destroy(&first);
    strbuf_destroy(&stale);
    strbuf_destroy(&resumed);
}

static void a_line_beyond_the_limit_is_refused(void **state)
{
    char path[128], *text = NULL;
    struct journal_state *logged = NULL;
    struct err err = {0};
    (void)state;
    size_t length = write_file(&text);
    free(text);
    path_of(path, sizeof(path));
    assert_int_equal(truncate(path, (off_t)length + (64 << 20)), 0);
    assert_int_equal(journal_read(path, &logged, NULL), ST_OK);
    assert_int_equal(logged->torn_bytes, 64 << 20);
    journal_state_free(logged);
    assert_int_equal(truncate(path, (off_t)length + (64 << 20) + 1), 0);
    assert_int_equal(journal_read(path, &logged, &err), ST_NO_MEMORY);
    assert_non_null(strstr(err.text, "a line is longer than the limit of 64 MiB"));
}

static void a_sealed_line_that_is_nested_too_deeply_breaks_the_journal(void **state)
{
    char chain[JOURNAL_HASH_BYTES], *text = NULL;
    struct journal_state *whole = NULL, *broken = NULL;
    struct strbuf file;
    (void)state;
    size_t length = write_file(&text);
    assert_int_equal(journal_parse(text, length, &whole, NULL), ST_OK);
    strbuf_init(&file, alloc_heap());
    strbuf_put_bytes(&file, text, length);
    strbuf_put(&file, "{\"x\":");
    for (int i = 0; i < 200; i++) {
        strbuf_put_char(&file, i < 100 ? '[' : ']');
    }
    assert_true(journal_hash(whole->chain, file.text + length, file.length - length, chain));
    STRBUF_PUT(&file, JOURNAL_SEAL, chain, "\"}\n");
    assert_int_equal(journal_parse(file.text, file.length, &broken, NULL), ST_OK);
    assert_int_equal(broken->broken_line, whole->lines + 1);
    journal_state_free(whole);
    journal_state_free(broken);
    strbuf_destroy(&file);
    free(text);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_line_beyond_the_limit_is_refused, make_folder,
                                        drop_folder),
        cmocka_unit_test_setup_teardown(a_sealed_line_that_is_nested_too_deeply_breaks_the_journal,
                                        make_folder, drop_folder),
        cmocka_unit_test_setup_teardown(a_copy_is_whole_however_it_was_cut_and_repeated,
                                        make_folder, drop_folder),
        cmocka_unit_test_setup_teardown(the_lines_of_a_process_that_lost_its_lock_do_not_count,
                                        make_folder, drop_folder),
        cmocka_unit_test_setup_teardown(a_run_is_read_back_as_it_was_written, make_folder,
                                        drop_folder),
        cmocka_unit_test_setup_teardown(a_file_cut_at_any_byte_tells_the_truth, make_folder,
                                        drop_folder),
        cmocka_unit_test_setup_teardown(a_proof_that_is_sent_again_stays_done, make_folder,
                                        drop_folder),
        cmocka_unit_test_setup_teardown(a_changed_byte_breaks_the_chain_there, make_folder,
                                        drop_folder),
        cmocka_unit_test_setup_teardown(who_goes_on_is_told_what_stands_there_by_then, make_folder,
                                        drop_folder),
        cmocka_unit_test_setup_teardown(an_interrupted_run_goes_on_behind_its_last_whole_line,
                                        make_folder, drop_folder),
        cmocka_unit_test_setup_teardown(without_room_no_request_is_allowed_and_the_rest_stays_whole,
                                        make_folder, drop_folder),
        cmocka_unit_test_setup_teardown(a_folder_that_cannot_be_is_an_error, make_folder,
                                        drop_folder),
        cmocka_unit_test_setup_teardown(answers_to_parallel_requests_find_their_own_steps,
                                        make_folder, drop_folder),
        cmocka_unit_test(a_run_is_named_by_time_and_verb),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
