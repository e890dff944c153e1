/*
 * test_actions.c - journal, lock and requests by words from standard input, one answer a line.
 *
 *   test_actions FOLDER RUN URL USER     operator and host are `o` and `h`; password is the user's name
 *
 *   lock | give | leave | check | who    the lock
 *   read SUBJECT BODY | probe SUBJECT    questions
 *   change SUBJECT BODY                  by api_change(), of the step `s`
 *   revoke                               the permit
 *   story                                what the journal says of the step
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "farshore/actions/api.h"
#include "farshore/actions/journal_state.h"
#include "farshore/actions/lock.h"
#include "farshore/base/assert.h"
#include "farshore/net/nats_lib.h"

struct test {
    struct api *api;
    struct lock *lock;
    struct journal *journal;
    struct permit *permit;
    const char *run;
};

static void say(enum fs_status status, const struct err *err, const char *text)
{
    (void)printf("%d %s\n", (int)status, status == ST_OK ? text : err->text);
}

static void say_reply(enum fs_status status, const struct err *err, const struct api_reply *reply)
{
    if (status != ST_OK) {
        say(status, err, "");
        return;
    }
    (void)printf("0 %s %" PRId64 " %s | %s\n", names_outcome.words[reply->outcome], reply->code,
                 reply->text, reply->body.text == NULL ? "" : reply->body.text);
}

static void do_lock(struct test *test, const char *word)
{
    struct err err = {0};
    struct lock_view view;
    const struct lock_options options = {
        .api = test->api, .operator_ = "o", .host = "h", .run = test->run, .permit = test->permit};
    if (strcmp(word, "lock") == 0) {
        enum fs_status status = lock_take(&test->lock, &options, &err);
        say(status, &err, "taken");
    } else if (strcmp(word, "check") == 0) {
        enum fs_status status = lock_check(test->lock, &err);
        say(status, &err, "ours");
    } else if (strcmp(word, "who") == 0) {
        enum fs_status status = lock_read(test->api, NULL, test->run, &view, &err);
        (void)printf("%d %d %s %" PRIu64 "\n", (int)status, (int)view.state, view.run, view.epoch);
    } else {
        (strcmp(word, "give") == 0 ? lock_give : lock_leave)(test->lock);
        test->lock = NULL;
        say(ST_OK, &err, "done");
    }
}

static void do_request(struct test *test, const char *word, const char *subject, const char *body)
{
    struct err err = {0};
    struct api_reply reply = {0};
    const struct api_request request = {
        .subject = subject, .body = body, .wait_ns = INT64_C(2000000000)};
    const struct api_right right = {
        .permit = test->permit, .lock = test->lock, .journal = test->journal, .step = "s"};
    enum fs_status status = ST_OK;
    if (strcmp(word, "read") == 0) {
        status = api_read(test->api, &request, &reply, &err);
    } else if (strcmp(word, "probe") == 0) {
        status = api_probe(test->api, NULL, subject, &reply, &err);
    } else {
        status = api_change(test->api, &right, &request, &reply, &err);
    }
    say_reply(status, &err, &reply);
    api_reply_end(&reply);
}

static void do_story(const struct test *test)
{
    struct journal_state *story = NULL;
    struct err err = {0};
    enum fs_status status = journal_read(journal_path(test->journal), &story, &err);
    if (status != ST_OK) {
        say(status, &err, "");
        return;
    }
    (void)printf("0 %s %zu\n", names_step_state.words[story->steps[0].state], story->steps[0].sent);
    journal_state_free(story);
}

static void obey(struct test *test, char *line)
{
    const char *word = strtok(line, " \n");
    const char *subject = strtok(NULL, " \n");
    const char *body = strtok(NULL, "\n");
    if (word == NULL) {
        return;
    }
    if (subject != NULL) {
        do_request(test, word, subject, body);
    } else if (strcmp(word, "story") == 0) {
        do_story(test);
    } else if (strcmp(word, "revoke") == 0) {
        permit_revoke(test->permit);
        (void)printf("0 revoked\n");
    } else {
        do_lock(test, word);
    }
    (void)fflush(stdout);
}

int main(int count, char **words)
{
    static char line[1 << 16];
    struct err err = {0};
    FS_ASSERT(count == 5);
    struct test test = {.run = words[2]};
    const char *url = words[3];
    const struct permit_grounds grounds = {"x rg2 1", "x rg2 1", "test", 0};
    const struct api_login login = {.region = "rg2",
                                    .urls = &url,
                                    .url_count = 1,
                                    .login = {.user = words[4], .password = words[4]}};
    const struct api_options options = {"o", words[2], &login, 1, false};
    const struct plan_step step = {.kind = DO_FENCE, .id = "s", .title = "t"};
    const struct journal_head head = {.run = words[2], .verb = "fence"};
    if (nats_lib_open(&err) != ST_OK || api_open(&test.api, &options, &err) != ST_OK ||
        permit_make(&test.permit, &grounds, &err) != ST_OK ||
        journal_begin(&test.journal, words[1], &head, &step, 1, &err) != ST_OK) {
        (void)fprintf(stderr, "%s\n", err.text);
        return 1;
    }
    while (fgets(line, sizeof(line), stdin) != NULL) {
        obey(&test, line);
    }
    lock_leave(test.lock);
    journal_close(test.journal);
    api_close(test.api);
    permit_free(test.permit);
    return 0;
}
