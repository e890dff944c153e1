/*
 * test_copy.c - one step COPY by the executor, to be ended at any point; or what it would find.
 *
 *   test_copy FOLDER RUN URL USER STREAM HEIR HEIR_SEQ WORD
 *
 * WORD: a number ends the process without a word at that point, 0 never; `resume` goes on; `count` and
 * `export` only look; `pause` waits for a line of input before the first copy is sent.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "farshore/actions/lock.h"
#include "farshore/actions/run.h"
#include "farshore/actions/tail.h"
#include "farshore/base/assert.h"
#include "farshore/core/formats/tail_mirror.h"
#include "farshore/net/nats_lib.h"

struct test {
    struct api *api;
    long stop, points;
    bool pauses;
};

static void reached(void *context, const char *point)
{
    struct test *test = context;
    if (test->pauses && strcmp(point, "intent") == 0) {
        test->pauses = false;
        (void)puts("paused");
        (void)fflush(stdout);
        (void)getchar();
    }
    if (++test->points == test->stop) {
        _exit(9);
    }
}

static void told(void *context, const struct run_news *news)
{
    (void)context;
    if (news->has_ended || news->text != NULL) {
        (void)printf("%s %s %s\n", news->plan->id,
                     news->has_ended ? names_outcome.words[news->outcome] : "...", news->text);
    }
}

static void run(struct test *test, char **words, const struct plan_step *step)
{
    static struct run_report report;
    struct err err = {0};
    char path[512];
    struct lock *lock = NULL;
    struct permit *permit = NULL;
    struct journal *journal = NULL;
    struct journal_state *story = NULL;
    const struct journal_head head = {.run = words[2], .verb = "reconcile", .host = "h"};
    const struct permit_grounds grounds = {"s", "s", "test", 0};
    bool is_resumed = strcmp(words[8], "resume") == 0;
    (void)snprintf(path, sizeof(path), "%s/%s.jsonl", words[1], words[2]);
    FS_ASSERT(permit_make(&permit, &grounds, &err) == ST_OK);
    const struct lock_options locking = {
        .api = test->api, .operator_ = "o", .host = "h", .run = words[2], .permit = permit};
    if ((is_resumed && journal_read(path, &story, &err) != ST_OK) ||
        (is_resumed ? journal_resume(&journal, path, &head, &err)
                    : journal_begin(&journal, words[1], &head, step, 1, &err)) != ST_OK ||
        lock_take(&lock, &locking, &err) != ST_OK) {
        (void)printf("ERROR %s\n", err.text);
        exit(1);
    }
    const struct run_options options = {
        .api = test->api,
        .lock = lock,
        .journal = journal,
        .permit = permit,
        .steps = story != NULL ? &story->steps[0].plan : step,
        .step_count = 1,
        .logged = story,
        .hooks = {.context = test, .on_progress = told, .reached = reached}};
    run_steps(&options, &report);
    (void)printf("%s %s\n", names_run_result.words[report.result], report.text);
    lock_give(lock);
    journal_close(journal);
    journal_state_free(story);
    permit_free(permit);
}

static enum fs_status put(void *context, const char *line, size_t length, struct err *err)
{
    (void)context;
    (void)err;
    return fwrite(line, 1, length, stdout) == length ? ST_OK : ST_IO;
}

static void look(const struct test *test, const struct plan_step *step, bool is_export)
{
    struct err err = {0};
    struct plan_tail tail;
    uint64_t count = 0;
    if (is_export) {
        if (tail_export(test->api, step, put, NULL, &count, &err) != ST_OK) {
            (void)printf("ERROR %s\n", err.text);
        }
        return;
    }
    (void)tail_count(test->api, step, &tail);
    (void)printf("%s %llu messages %llu there %llu missing %llu old %llu others\n",
                 tail.why[0] != '\0' ? tail.why : "OK", (unsigned long long)tail.messages,
                 (unsigned long long)tail.there, (unsigned long long)tail.missing,
                 (unsigned long long)tail.old, (unsigned long long)tail.others);
    for (size_t i = 0; i < tail.subject_count; i++) {
        (void)printf("%s %llu %llu\n", tail.subjects[i].subject,
                     (unsigned long long)tail.subjects[i].messages,
                     (unsigned long long)tail.subjects[i].there);
    }
    tail_end(&tail);
}

int main(int count, char **words)
{
    static struct test test;
    struct err err = {0};
    FS_ASSERT(count == 9);
    const char *url = words[3];
    const struct api_login logins[] = {{.region = "rg2",
                                        .urls = &url,
                                        .url_count = 1,
                                        .login = {.user = words[4], .password = words[4]}},
                                       {.region = "rg2",
                                        .use = API_USE_LOOKUP,
                                        .urls = &url,
                                        .url_count = 1,
                                        .login = {.user = "view", .password = "view"}}};
    const struct api_options options = {"o", words[2], logins, 2, false};
    bool is_tail = strncmp(words[5], TAIL_MIRROR_PREFIX, strlen(TAIL_MIRROR_PREFIX)) == 0;
    char tail[300];
    (void)snprintf(tail, sizeof(tail), "\"%s\"", words[5]);
    const struct plan_step step = {
        .kind = DO_COPY,
        .id = "copy.OLD",
        .title = "t",
        .account = "APP",
        .stream = words[5],
        .region = "rg2",
        .expect = words[6],
        .values = {{"heir_seq", words[7]}, {"home", "\"rg1\""}, {PLAN_TAIL, tail}},
        .value_count = is_tail ? 3 : 2};
    test.pauses = strcmp(words[8], "pause") == 0;
    test.stop = strtol(words[8], NULL, 10);
    if (nats_lib_open(&err) != ST_OK || api_open(&test.api, &options, &err) != ST_OK) {
        (void)printf("ERROR %s\n", err.text);
        return 1;
    }
    if (strcmp(words[8], "count") == 0 || strcmp(words[8], "export") == 0) {
        const struct api_request hello = {.region = "rg2", .subject = "$JS.API.INFO"};
        struct api_reply reply = {0};
        (void)api_read(test.api, &hello, &reply, NULL); /* waits for the connection */
        api_reply_end(&reply);
        look(&test, &step, words[8][0] == 'e');
    } else {
        run(&test, words, &step);
    }
    api_close(test.api);
    return 0;
}
