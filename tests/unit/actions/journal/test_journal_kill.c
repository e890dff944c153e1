/*
 * test_journal_kill.c - a writer that is killed at a random moment: whatever it was allowed to send
 * stands in its journal, and nothing is called done that was not.
 */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "farshore/actions/journal_state.h"
#include "support/cmocka_all.h"

#define KILLS 30

static const struct plan_step step = {.kind = DO_FENCE, .id = "fence.A", .title = "t"};
static const struct journal_head head = {.run = "20261123T031244Z-fence-0001", .verb = "fence"};

/* Tells each number once its intent may be sent. */
static void write_for_ever(const char *folder, int told)
{
    struct journal *journal = NULL;
    const struct journal_answer ok = {.outcome = OUTCOME_OK};
    const struct journal_request request = {.step = "fence.A", .subject = "x", .body = "{}"};
    if (journal_begin(&journal, folder, &head, &step, 1, NULL) != ST_OK) {
        _exit(1);
    }
    for (;;) {
        uint64_t number = 0;
        if (journal_intent(journal, &request, &number, NULL) != ST_OK ||
            write(told, &number, sizeof(number)) != (ssize_t)sizeof(number) ||
            journal_answer(journal, number, &ok, NULL) != ST_OK) {
            _exit(1);
        }
    }
}

static void kill_once(int round)
{
    char folder[] = "/tmp/farshore-journal-XXXXXX", path[128], command[128];
    int told[2];
    uint64_t last = 0, number = 0;
    assert_non_null(mkdtemp(folder));
    assert_int_equal(pipe(told), 0);
    pid_t child = fork();
    if (child == 0) {
        close(told[0]);
        write_for_ever(folder, told[1]);
    }
    close(told[1]);
    assert_int_equal(read(told[0], &last, sizeof(last)), sizeof(last));
    const struct timespec moment = {0, round * 211000L};
    (void)nanosleep(&moment, NULL);
    assert_int_equal(kill(child, SIGKILL), 0);
    assert_int_equal(waitpid(child, NULL, 0), child);
    while (read(told[0], &number, sizeof(number)) == (ssize_t)sizeof(number)) {
        last = number;
    }
    close(told[0]);
    struct journal_state *story = NULL;
    (void)snprintf(path, sizeof(path), "%s/%s.jsonl", folder, head.run);
    assert_int_equal(journal_read(path, &story, NULL), ST_OK);
    assert_int_equal(story->broken_line, 0);
    assert_in_range(story->steps[0].sent, last, last + 1);
    assert_int_equal(story->steps[0].state, STEP_UNSURE);
    journal_state_free(story);
    (void)snprintf(command, sizeof(command), "rm -rf %s", folder);
    assert_int_equal(system(command), 0);
}

static void what_may_have_been_sent_is_in_the_journal(void **state)
{
    (void)state;
    for (int i = 0; i < KILLS; i++) {
        kill_once(i);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_may_have_been_sent_is_in_the_journal),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
