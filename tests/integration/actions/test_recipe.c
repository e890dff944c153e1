/*
 * test_recipe.c - promote S_DR, a mirror of S that is fenced already, by the recipes below 2.12.
 *
 *   test_recipe FOLDER RUN URL restore|sources S STOP     ends itself without a word at the STOP-th
 *                                                         point; 0 never
 *   test_recipe FOLDER RUN URL restore|sources S resume   goes on
 *
 * The consumer `work` had acknowledged message 700 of S.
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

#define STEPS_MOST 8
#define TEXTS_MOST 64
#define DONE_SEQ "700"

static long stop_at, points;
static char *texts[TEXTS_MOST];
static size_t text_count;

static const char *join(const char *a, const char *b, const char *c)
{
    size_t room = strlen(a) + strlen(b) + strlen(c) + 1;
    char *text = malloc(room);
    FS_ASSERT(text != NULL && text_count < TEXTS_MOST);
    (void)snprintf(text, room, "%s%s%s", a, b, c);
    texts[text_count++] = text;
    return text;
}

static void reached(void *context, const char *point)
{
    (void)context;
    (void)point;
    if (++points == stop_at) {
        _exit(9);
    }
}

static void told(void *context, const struct run_news *news)
{
    (void)context;
    if (news->has_ended) {
        (void)printf("%s %s %s\n", news->plan->id, names_outcome.words[news->outcome], news->text);
    }
}

/* The mirror's configuration as it is, with these members changed. */
static const char *config_of(struct api *api, const char *stream, const struct edit *edits,
                             size_t count)
{
    struct api_reply reply = {0};
    struct strbuf out;
    const struct api_request request = {.subject = join("$JS.API.STREAM.INFO.", stream, "")};
    strbuf_init(&out, alloc_heap());
    FS_ASSERT(api_read(api, &request, &reply, NULL) == ST_OK);
    struct json_span config = json_get(json_span_buf(&reply.body), "config");
    FS_ASSERT(edit_object(config.text, config.length, edits, count, &out, NULL) == ST_OK);
    const char *text = join(out.text, "", "");
    strbuf_destroy(&out);
    api_reply_end(&reply);
    return text;
}

static struct plan_step step(enum plan_kind kind, const char *id, const char *stream,
                             const char *verb, const char *body)
{
    return (struct plan_step){.kind = kind,
                              .id = id,
                              .title = id,
                              .account = "APP",
                              .region = "rg2",
                              .stream = stream,
                              .subject = join("$JS.API.STREAM.", verb, stream),
                              .body = body,
                              .expect = stream};
}

static size_t make_restore(struct api *api, const char *mirror, const char *own,
                           struct plan_step *out)
{
    const char *parked = join("[\"" PLAN_RESTORED, mirror, ".>\"]");
    struct edit edits[] = {{"mirror", NULL}, {"subjects", own}, {"mirror_direct", "false"}};
    const char *config = config_of(api, mirror, edits, 3);
    edits[1].value = parked;
    const char *apart = config_of(api, mirror, edits, 3);
    out[0] = step(DO_SNAPSHOT, "snapshot", mirror, "SNAPSHOT.",
                  "{\"deliver_subject\":{inbox},\"no_consumers\":false,\"chunk_size\":{chunk}}");
    out[0].is_read = true;
    out[1] = step(DO_PROVE, "prove", "KV_FARSHORE_LOCK", "UPDATE.", "{config}");
    out[2] = step(DO_DELETE, "delete", mirror, "DELETE.", NULL);
    out[3] = step(DO_RESTORE, "restore", mirror, "RESTORE.",
                  join("{\"config\":", apart, ",\"state\":{state}}"));
    out[4] = step(DO_OPEN_RESTORED, "open", mirror, "UPDATE.", config);
    return 5;
}

static size_t make_sources(struct api *api, const char *mirror, const char *heir, const char *own,
                           struct plan_step *out)
{
    const struct edit edits[] = {{"name", join("\"", heir, "\"")},
                                 {"mirror", NULL},
                                 {"mirror_direct", "false"},
                                 {"sources", join("[{\"name\":\"", mirror, "\"}]")},
                                 {"subjects", own}};
    out[0] = step(DO_SOURCE, "source", heir, "CREATE.", config_of(api, mirror, edits, 4));
    out[0].expect = mirror;
    out[1] = step(DO_OPEN, "open", heir, "UPDATE.", config_of(api, mirror, edits, 5));
    return 2;
}

static size_t make_steps(struct api *api, const char *stream, bool is_restore,
                         struct plan_step *out)
{
    const char *mirror = join(stream, "_DR", "");
    const char *heir = is_restore ? mirror : join(mirror, "_DR", "");
    const char *own = join("[\"", stream, ".>\"]");
    size_t count = is_restore ? make_restore(api, mirror, own, out)
                              : make_sources(api, mirror, heir, own, out);
    out[count] = step(DO_CONSUMER, "consumer", heir, "", NULL);
    out[count].subject = join("$JS.API.CONSUMER.DURABLE.CREATE.", heir, ".work");
    out[count].body =
        join("{\"stream_name\":\"", heir,
             "\",\"config\":{\"durable_name\":\"work\",\"ack_policy\":\"explicit\","
             "\"deliver_policy\":\"by_start_sequence\",\"opt_start_seq\":{start_seq}}}");
    out[count].consumer = "work";
    out[count].values[0] = (struct plan_value){"ack_seq", DONE_SEQ};
    out[count].values[1] = (struct plan_value){"start_seq", "701"};
    out[count].value_count = is_restore ? 2 : 1;
    count++;
    out[count] = step(DO_VERIFY, "verify", heir, "", NULL);
    out[count].subject = join(stream, ".x", "");
    out[count].is_read = true;
    return count + 1;
}

static void run(struct api *api, char **words, bool is_resumed)
{
    static struct run_report report;
    struct plan_step steps[STEPS_MOST];
    struct err err = {0};
    char path[512];
    size_t count = 0;
    struct lock *lock = NULL;
    struct permit *permit = NULL;
    struct journal *journal = NULL;
    struct journal_state *story = NULL;
    const struct journal_head head = {.run = words[2], .verb = "promote", .host = "h"};
    const struct permit_grounds grounds = {"s", "s", "test", 0};
    (void)snprintf(path, sizeof(path), "%s/%s.jsonl", words[1], words[2]);
    if (is_resumed && journal_read(path, &story, &err) == ST_OK) {
        for (; count < story->step_count; count++) {
            steps[count] = story->steps[count].plan;
        }
    } else {
        count = make_steps(api, words[5], strcmp(words[4], "restore") == 0, steps);
    }
    enum fs_status status = permit_make(&permit, &grounds, &err);
    const struct lock_options locking = {
        .api = api, .operator_ = "o", .host = "h", .run = words[2], .permit = permit};
    if (status != ST_OK ||
        (story != NULL ? journal_resume(&journal, path, &head, &err)
                       : journal_begin(&journal, words[1], &head, steps, count, &err)) != ST_OK ||
        lock_take(&lock, &locking, &err) != ST_OK) {
        (void)printf("ERROR %s\n", err.text);
        exit(1);
    }
    const struct run_options options = {.api = api,
                                        .lock = lock,
                                        .journal = journal,
                                        .permit = permit,
                                        .steps = steps,
                                        .step_count = count,
                                        .logged = story,
                                        .hooks = {.on_progress = told, .reached = reached}};
    run_steps(&options, &report);
    (void)printf("%s %s\n", names_run_result.words[report.result], report.text);
    lock_give(lock);
    journal_close(journal);
    journal_state_free(story);
    permit_free(permit);
}

int main(int count, char **words)
{
    struct err err = {0};
    struct api *api = NULL;
    FS_ASSERT(count == 7);
    const char *url = words[3];
    const struct api_login logins[] = {{.region = "rg2",
                                        .urls = &url,
                                        .url_count = 1,
                                        .login = {.user = "app", .password = "app"}},
                                       {.region = "rg2",
                                        .use = API_USE_LOOKUP,
                                        .urls = &url,
                                        .url_count = 1,
                                        .login = {.user = "view", .password = "view"}}};
    const struct api_options options = {"o", words[2], logins, 2, false};
    stop_at = strtol(words[6], NULL, 10);
    if (nats_lib_open(&err) != ST_OK || api_open(&api, &options, &err) != ST_OK) {
        (void)printf("ERROR %s\n", err.text);
        return 1;
    }
    run(api, words, strcmp(words[6], "resume") == 0);
    api_close(api);
    while (text_count > 0) {
        free(texts[--text_count]);
    }
    return 0;
}
