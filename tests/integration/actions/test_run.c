/*
 * test_run.c - fence S, promote S_DR in place, verify: by the executor, to be ended at any point.
 *
 *   test_run FOLDER RUN URL USER S STOP     ends itself without a word at the STOP-th point; 0 never
 *   test_run FOLDER RUN URL USER S resume   goes on
 *   test_run FOLDER RUN URL USER S reread   only reads what became of it
 *   test_run FOLDER RUN URL USER S skip     goes on without the steps of S
 *   test_run FOLDER RUN URL USER S late     a guard wants time before the second step
 *   test_run FOLDER RUN URL USER S early    the same before the first
 *   test_run FOLDER RUN URL USER S unfence  gives S its subjects back
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "farshore/actions/lock.h"
#include "farshore/actions/run.h"
#include "farshore/base/assert.h"
#include "farshore/core/util/edit.h"
#include "farshore/core/util/json_decode.h"
#include "farshore/net/nats_lib.h"

struct test {
    struct api *api;
    long stop, points;
    long late; /* judgements that still say "not yet" */
    size_t late_step;
    char *texts[32];
    size_t text_count;
    struct plan_step steps[3];
    size_t step_count;
};

static const char *join(struct test *test, const char *before, const char *name, const char *after)
{
    size_t room = strlen(before) + strlen(name) + strlen(after) + 1;
    char *text = malloc(room);
    FS_ASSERT(text != NULL && test->text_count < 32);
    (void)snprintf(text, room, "%s%s%s", before, name, after);
    test->texts[test->text_count++] = text;
    return text;
}

static void reached(void *context, const char *point)
{
    struct test *test = context;
    (void)point;
    if (++test->points == test->stop) {
        _exit(9);
    }
}

static enum fs_status judge(void *context, size_t step, bool *is_of_stream, struct err *err)
{
    *is_of_stream = false;
    struct test *test = context;
    return step == test->late_step && test->late-- > 0 ? err_set(err, ST_TIMEOUT, "not yet")
                                                       : ST_OK;
}

static void told(void *context, const struct run_news *news)
{
    (void)context;
    if (news->has_ended) {
        (void)printf("%s %s %s\n", news->plan->id, names_outcome.words[news->outcome], news->text);
    }
}

/* The stream's configuration as it is, with other subjects and no mirror. */
static const char *config_of(struct test *test, const char *stream, const char *subjects)
{
    struct api_reply reply = {0};
    struct strbuf out;
    const struct api_request request = {.subject = join(test, "$JS.API.STREAM.INFO.", stream, "")};
    const struct edit edits[] = {{"subjects", subjects}, {"mirror", NULL}};
    strbuf_init(&out, alloc_heap());
    FS_ASSERT(api_read(test->api, &request, &reply, NULL) == ST_OK);
    struct json_span config = json_get(json_span_buf(&reply.body), "config");
    FS_ASSERT(edit_object(config.text, config.length, edits, 2, &out, NULL) == ST_OK);
    const char *text = join(test, out.text, "", "");
    strbuf_destroy(&out);
    api_reply_end(&reply);
    return text;
}

static void make_steps(struct test *test, const char *stream, bool is_back)
{
    const char *heir = join(test, stream, "_DR", "");
    const char *own = join(test, "[\"", stream, ".>\"]");
    const char *parked = config_of(test, stream, join(test, "[\"_FENCED.", stream, ".>\"]"));
    const char *open = config_of(test, stream, own);
    const char *update = join(test, "$JS.API.STREAM.UPDATE.", stream, "");
    test->steps[0] =
        (struct plan_step){.kind = is_back ? DO_UNFENCE : DO_FENCE,
                           .id = join(test, is_back ? "unfence." : "fence.", stream, ""),
                           .title = "t",
                           .account = "APP",
                           .stream = stream,
                           .subject = update,
                           .body = is_back ? open : parked,
                           .undo_body = is_back ? parked : open,
                           .expect = stream};
    test->steps[1] = (struct plan_step){.kind = DO_PROMOTE,
                                        .id = join(test, "promote.", stream, ""),
                                        .title = "t",
                                        .account = "APP",
                                        .stream = heir,
                                        .subject = join(test, "$JS.API.STREAM.UPDATE.", heir, ""),
                                        .body = is_back ? NULL : config_of(test, heir, own),
                                        .expect = heir};
    test->steps[2] = (struct plan_step){.kind = DO_VERIFY,
                                        .id = join(test, "verify.", stream, ""),
                                        .title = "t",
                                        .account = "APP",
                                        .stream = heir,
                                        .subject = join(test, stream, ".x", ""),
                                        .expect = heir,
                                        .is_read = true};
    test->step_count = is_back ? 1 : 3;
}

static void run(struct test *test, char **words)
{
    static struct run_report report;
    struct err err = {0};
    char path[512];
    struct lock *lock = NULL;
    struct permit *permit = NULL;
    struct journal *journal = NULL;
    struct journal_state *story = NULL;
    const struct journal_head head = {.run = words[2], .verb = "promote", .host = "h"};
    const struct permit_grounds grounds = {"s", "s", "test", 0};
    const struct lock_options locking = {
        .api = test->api, .operator_ = "o", .host = "h", .run = words[2]};
    bool is_reread = strcmp(words[6], "reread") == 0;
    bool is_skip = strcmp(words[6], "skip") == 0;
    bool is_resumed = is_reread || is_skip || strcmp(words[6], "resume") == 0;
    struct plan_step steps[3];
    (void)snprintf(path, sizeof(path), "%s/%s.jsonl", words[1], words[2]);
    if (is_resumed && journal_read(path, &story, &err) == ST_OK) {
        for (size_t i = 0; i < story->step_count; i++) {
            steps[i] = story->steps[i].plan;
        }
        test->step_count = story->step_count;
    } else {
        make_steps(test, words[5], strcmp(words[6], "unfence") == 0);
        memcpy(steps, test->steps, sizeof(steps));
    }
    struct lock_options taking = locking;
    if (permit_make(&permit, &grounds, &err) == ST_OK) {
        taking.permit = permit;
    }
    if ((is_resumed
             ? journal_resume(&journal, path, &head, &err)
             : journal_begin(&journal, words[1], &head, steps, test->step_count, &err)) != ST_OK ||
        (!is_reread && lock_take(&lock, &taking, &err) != ST_OK)) {
        (void)printf("ERROR %s\n", err.text);
        exit(1);
    }
    const struct run_options options = {
        .api = test->api,
        .lock = lock,
        .journal = journal,
        .permit = permit,
        .steps = steps,
        .step_count = test->step_count,
        .logged = story,
        .skips = (const char *const[]){is_skip ? words[5] : NULL},
        .skip_count = is_skip ? 1 : 0,
        .max_wait_ns = INT64_C(30000000000),
        .hooks = {.context = test, .judge = judge, .on_progress = told, .reached = reached}};
    (is_reread ? run_reread : run_steps)(&options, &report);
    (void)printf("%s %s\n", names_run_result.words[report.result], report.text);
    lock_give(lock);
    journal_close(journal);
    journal_state_free(story);
    permit_free(permit);
}

int main(int count, char **words)
{
    static struct test test;
    struct err err = {0};
    FS_ASSERT(count == 7);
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
    test.stop = strtol(words[6], NULL, 10);
    test.late = strcmp(words[6], "late") == 0 || strcmp(words[6], "early") == 0 ? 3 : 0;
    test.late_step = strcmp(words[6], "late") == 0 ? 1 : 0;
    if (nats_lib_open(&err) != ST_OK || api_open(&test.api, &options, &err) != ST_OK) {
        (void)printf("ERROR %s\n", err.text);
        return 1;
    }
    run(&test, words);
    api_close(test.api);
    while (test.text_count > 0) {
        free(test.texts[--test.text_count]);
    }
    return 0;
}
