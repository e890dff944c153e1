/*
 * test_step_flip.c - a flip through a provider of the test's own: stale, lost, late and interrupted.
 *
 * The journal is a real one; the linker gives us the lock (CMakeLists.txt).
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "farshore/actions/flip.h"
#include "farshore/actions/flip_history.h"
#include "farshore/actions/journal_state.h"
#include "farshore/actions/lock.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "providers/provider_impl.h"
#include "providers/set_draft.h"

#define OLD "192.0.2.10"
#define NEW "198.51.100.10"
#define RUN "20261223T200000Z-flip-0001"
#define BODY                                                                                       \
    "{\"provider\":\"main\",\"records\":[{\"name\":\"api.example.org.\",\"type\":\"A\","           \
    "\"ttl_s\":30,\"before\":[\"" OLD "\"],\"after\":[\"" NEW "\"]}],\"details\":{details}}"

/* What the provider has, and how it behaves. */
static struct {
    char value[64]; /* "": there is no such record */
    unsigned swaps, settles, zones;
    bool loses_reply; /* it makes the change, and nobody hears of it */
    bool is_stale;    /* somebody is quicker than the request */
    unsigned pending; /* settles that say "not yet" */
    unsigned limits;  /* requests that it takes no more of */
    int64_t block_ns; /* as long as it says; 0: a moment */
    int64_t free_ns;  /* when the block ends */
    bool is_copyless; /* it gives no copy of the zone */
    char detail[32], note[160];
    char has[32];      /* the detail that a read returns; "" none */
    char restored[32]; /* the detail of the last change's `after` */
    unsigned reads;
    unsigned failing, failures; /* from this read on, counted from 1, so many fail */
    int64_t read_block_ns;      /* and ask to wait so long; 0: they are not throttled */
} served;

static struct {
    char folder[64];
    struct provider *provider;
    struct permit *permit;
    struct run_report report;
    const struct plan_step *step; /* NULL: the plain one */
    atomic_bool is_stopping;
    int64_t slept_ns;    /* time passes by sleeping alone */
    unsigned judgements; /* of guards */
    unsigned stop;       /* the judgement that refuses; 0 none */
    bool stops;          /* somebody ends the run when it is told to wait */
    char told[160];
    int64_t served_ns; /* the name servers have the change after so long */
} world;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c) */
enum fs_status __wrap_lock_check(struct lock *lock, struct err *err);
uint64_t __wrap_lock_epoch(const struct lock *lock);
int64_t __wrap_clock_mono_ns(void);
int __wrap_nanosleep(const struct timespec *time, struct timespec *rest);

int64_t __wrap_clock_mono_ns(void)
{
    return NS_PER_S + world.slept_ns;
}

int __wrap_nanosleep(const struct timespec *time, struct timespec *rest)
{
    (void)rest;
    world.slept_ns += time->tv_sec * NS_PER_S + time->tv_nsec;
    return 0;
}

enum fs_status __wrap_lock_check(struct lock *lock, struct err *err)
{
    (void)lock;
    (void)err;
    return ST_OK;
}

uint64_t __wrap_lock_epoch(const struct lock *lock)
{
    (void)lock;
    return 17;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c) */

/* ---- the provider ---- */

static enum fs_status read_sets(struct provider *provider, const struct record_set *wanted,
                                size_t count, struct provider_sets *out, struct err *err)
{
    struct set_draft draft;
    assert_true(served.read_block_ns == 0 || clock_mono_ns() >= served.free_ns);
    if (++served.reads >= served.failing && served.failures > 0) {
        served.failures--;
        provider->retry_ns = served.read_block_ns;
        served.free_ns = clock_mono_ns() + served.read_block_ns;
        return err_set(err, ST_TIMEOUT, "provider main: try again");
    }
    draft_begin(&draft, wanted, count);
    if (served.has[0] != '\0') {
        draft_describe(&draft, 0, &(struct record_set){.ttl_s = 30, .detail = served.has});
    }
    if (served.value[0] != '\0') {
        draft_put(&draft, 0, served.value, strlen(served.value));
    }
    return draft_end(&draft, out, err);
}

static enum fs_status print_zone(struct provider *provider, struct strbuf *out, struct err *err)
{
    (void)provider;
    served.zones++;
    if (served.is_copyless) {
        return err_set(err, ST_TIMEOUT, "provider main: HTTP 429: slow down");
    }
    strbuf_printf(out, "api.example.org. 30 IN A %s\n", served.value);
    return ST_OK;
}

static enum fs_status print(const struct provider *provider, const struct record_change *changes,
                            size_t count, const char *note, struct strbuf *out, struct err *err)
{
    (void)provider;
    (void)err;
    assert_int_equal(count, 1);
    strbuf_printf(out, "PUT /api\n%s -> %s (%s)", changes[0].before.values[0],
                  changes[0].after.values[0], note);
    return ST_OK;
}

static enum fs_status swap(struct provider *provider, const struct record_change *changes,
                           size_t count, const char *note, struct provider_reply *reply,
                           struct err *err)
{
    (void)provider;
    (void)err;
    (void)count;
    served.swaps++;
    *reply = (struct provider_reply){.outcome = PROVIDER_OK, .change = "C1", .request = "R1"};
    snprintf(served.detail, sizeof(served.detail), "%s", changes[0].before.detail);
    snprintf(served.restored, sizeof(served.restored), "%s", changes[0].after.detail);
    snprintf(served.note, sizeof(served.note), "%s", note);
    if (served.limits > 0) {
        served.limits--;
        served.free_ns = clock_mono_ns() + served.block_ns;
        *reply = (struct provider_reply){
            .outcome = PROVIDER_REFUSED, .retry_ns = served.block_ns + 1, .text = "HTTP 429"};
    } else if (clock_mono_ns() < served.free_ns) {
        fail_msg("it was asked again too early");
    } else if (served.is_stale || strcmp(served.value, changes[0].before.values[0]) != 0) {
        *reply = (struct provider_reply){.outcome = PROVIDER_STALE, .text = "it is another one"};
    } else {
        strcpy(served.value, changes[0].after.values[0]);
    }
    if (served.loses_reply) {
        *reply = (struct provider_reply){.outcome = PROVIDER_UNKNOWN, .text = "no answer"};
    }
    return ST_OK;
}

static enum fs_status settle(struct provider *provider, const char *change, struct err *err)
{
    (void)provider;
    assert_string_equal(change, "C1");
    served.settles++;
    if (served.pending > 0) {
        served.pending--;
        return err_set(err, ST_AGAIN, "PENDING");
    }
    return ST_OK;
}

static const struct provider_driver driver = {.traits = {.type = "fake"},
                                              .read = read_sets,
                                              .snapshot = print_zone,
                                              .print = print,
                                              .write = swap,
                                              .settle = settle};

/* ---- runs ---- */

static int begin(void **state)
{
    const struct permit_grounds grounds = {"flip rg2 1", "flip rg2 1", "INC-42", 0};
    const struct provider_options options = {.name = "main", .type = "fake"};
    (void)state;
    memset(&served, 0, sizeof(served));
    memset(&world, 0, sizeof(world));
    strcpy(served.value, OLD);
    strcpy(world.folder, "/tmp/test-step-flip-XXXXXX");
    assert_non_null(mkdtemp(world.folder));
    assert_int_equal(permit_make(&world.permit, &grounds, NULL), ST_OK);
    assert_int_equal(provider_open_driver(&world.provider, &driver, &options, NULL), ST_OK);
    return 0;
}

static void path_of(const char *file, char out[256])
{
    (void)snprintf(out, 256, "%s/%s", world.folder, file);
}

static int end(void **state)
{
    static const char *const files[] = {RUN ".jsonl", RUN "/zone.main", RUN, ""};
    char path[256];
    (void)state;
    permit_free(world.permit);
    provider_close(world.provider);
    for (size_t i = 0; i < sizeof(files) / sizeof(files[0]); i++) {
        path_of(files[i], path);
        (void)remove(path);
    }
    return 0;
}

static const struct plan_step plain = {.kind = DO_FLIP,
                                       .id = "flip.main",
                                       .title = "lead the users",
                                       .region = "rg2",
                                       .body = BODY,
                                       .values = {{"details", "[{\"id\":7}]"}},
                                       .value_count = 1};

static const struct plan_step restoring = {
    .kind = DO_FLIP,
    .id = "flip.main",
    .title = "point it back",
    .region = "rg2",
    .body = "{\"provider\":\"main\",\"records\":[{\"name\":\"api.example.org.\",\"type\":\"A\","
            "\"ttl_s\":30,\"before\":[\"" OLD "\"],\"after\":[\"" NEW "\"],\"after_ttl_s\":30}],"
            "\"details\":{details},\"restores\":{restores}}",
    .values = {{"details", "[{\"id\":7}]"}, {"restores", "[{\"detail\":{\"id\":1}}]"}},
    .value_count = 2};

static enum fs_status ask_servers(void *context, const struct record_change *changes, size_t count,
                                  char *text, size_t text_bytes)
{
    (void)context;
    (void)changes;
    (void)count;
    snprintf(text, text_bytes, "asked");
    return world.slept_ns >= world.served_ns ? ST_OK : ST_AGAIN;
}

static enum fs_status judge(void *context, size_t index, bool *is_of_stream, struct err *err)
{
    *is_of_stream = false;
    (void)context;
    assert_int_equal(index, 0);
    return ++world.judgements == world.stop ? err_set(err, ST_REFUSED, "G29 stops it") : ST_OK;
}

static void hear(void *context, const struct run_news *news)
{
    (void)context;
    if (!news->has_ended && news->text != NULL) {
        snprintf(world.told, sizeof(world.told), "%s", news->text);
        atomic_store(&world.is_stopping, world.stops);
    }
}

static void go(struct journal *journal, const struct journal_state *story)
{
    const struct run_provider providers[] = {{"other", NULL}, {"main", world.provider}};
    const struct run_options options = {
        .journal = journal,
        .permit = world.permit,
        .steps = world.step != NULL ? world.step : &plain,
        .step_count = 1,
        .logged = story,
        .providers = providers,
        .provider_count = 2,
        .operator_ = "anna",
        .is_stopping = &world.is_stopping,
        .hooks = {.judge = judge, .on_progress = hear, .served = ask_servers}};
    run_steps(&options, &world.report);
    journal_close(journal);
}

static void run(void)
{
    const struct journal_head head = {.run = RUN, .verb = "flip", .from = "rg1", .to = "rg2"};
    struct journal *journal = NULL;
    assert_int_equal(journal_begin(&journal, world.folder, &head,
                                   world.step != NULL ? world.step : &plain, 1, NULL),
                     ST_OK);
    go(journal, NULL);
}

static void resume(void)
{
    const struct journal_head head = {.operator_ = "anna", .reason = "on"};
    struct journal *journal = NULL;
    char path[256];
    path_of(RUN ".jsonl", path);
    assert_int_equal(journal_resume(&journal, path, &head, NULL), ST_OK);
    go(journal, journal_taken_up(journal));
}

static void says(const char *part)
{
    if (strstr(world.report.text, part) == NULL) {
        fail_msg("it says: %s", world.report.text);
    }
}

/* ---- tests ---- */

static void it_is_done_when_the_provider_has_it_everywhere(void **state)
{
    (void)state;
    struct journal_state *story = NULL;
    struct stat info;
    char path[256];
    served.pending = 2;
    run();
    assert_int_equal(world.report.result, RESULT_DONE);
    assert_string_equal(served.value, NEW);
    assert_int_equal(served.swaps, 1);
    assert_int_equal(served.settles, 3);
    assert_string_equal(served.detail, "{\"id\":7}");
    assert_string_equal(served.note, "farshore " RUN " epoch=17 by anna");
    path_of(RUN "/zone.main", path); /* what was there before, for this user alone */
    assert_int_equal(stat(path, &info), 0);
    assert_int_equal(info.st_mode & 0777, 0600);
    path_of(RUN ".jsonl", path);
    assert_int_equal(journal_read(path, &story, NULL), ST_OK);
    assert_int_equal(story->steps[0].state, STEP_DONE);
    assert_int_equal(story->steps[0].sent, 1);
    journal_state_free(story);
}

/* Its reason, as a person reads it in the journal later. */
static void assert_told(const char *part)
{
    struct journal_state *story = NULL;
    char path[256];
    path_of(RUN ".jsonl", path);
    assert_int_equal(journal_read(path, &story, NULL), ST_OK);
    if (strstr(story->steps[0].text, part) == NULL) {
        fail_msg("the step says: %s", story->steps[0].text);
    }
    journal_state_free(story);
}

/* The journal has the old values of what changes. */
static void no_change_waits_for_a_copy_of_the_zone(void **state)
{
    (void)state;
    served.is_copyless = true;
    served.limits = 1;
    run();
    assert_int_equal(world.report.result, RESULT_DONE);
    assert_string_equal(served.value, NEW);
    assert_int_equal(served.zones, 1);
    assert_told("; the zone was not backed up: provider main: HTTP 429: slow down");
}

/* Nor where there is no place for it: a file has the name of its folder. */
static void nor_for_a_place_to_keep_it(void **state)
{
    (void)state;
    char path[256];
    path_of(RUN, path);
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    assert_int_equal(fclose(file), 0);
    run();
    assert_int_equal(world.report.result, RESULT_DONE);
    assert_string_equal(served.value, NEW);
    assert_told("; the zone was not backed up: ");
}

static void what_leads_there_already_is_not_sent(void **state)
{
    (void)state;
    strcpy(served.value, NEW);
    run();
    assert_int_equal(world.report.result, RESULT_DONE);
    assert_int_equal(served.swaps + served.zones, 0);
}

static void a_record_that_changed_since_it_was_read_is_left_alone(void **state)
{
    (void)state;
    strcpy(served.value, "203.0.113.1");
    run();
    assert_int_equal(world.report.result, RESULT_REFUSED);
    says("api.example.org. A was changed since it was read: it is 203.0.113.1; nothing was sent");
    assert_int_equal(served.swaps, 0);
    served.value[0] = '\0';
    (void)end(NULL);
    (void)begin(NULL);
    served.value[0] = '\0';
    run();
    says("was deleted since it was read");
    assert_int_equal(served.swaps, 0);
}

/* Nobody can look so quickly: the provider, or its driver, compares once more. */
static void one_that_changes_in_that_moment_is_refused_by_the_provider(void **state)
{
    (void)state;
    served.is_stale = true;
    run();
    assert_int_equal(world.report.result, RESULT_REFUSED);
    says("the record was changed since it was read: it is another one");
    assert_string_equal(served.value, OLD);
    assert_int_equal(served.swaps, 1);
}

static void a_lost_answer_is_settled_by_reading_and_never_sent_again(void **state)
{
    (void)state;
    served.loses_reply = true;
    run();
    assert_int_equal(world.report.result, RESULT_DONE);
    assert_string_equal(served.value, NEW);
    assert_int_equal(served.swaps, 1);
}

static void the_error_of_a_change_that_never_appears_is_shown(void **state)
{
    (void)state;
    served.loses_reply = true;
    served.is_stale = true; /* so that the record stays */
    run();
    assert_int_not_equal(world.report.result, RESULT_DONE);
    says("the request ended with: no answer");
}

static void a_provider_s_limits_are_waited_for(void **state)
{
    (void)state;
    served.limits = 2;
    run();
    assert_int_equal(world.report.result, RESULT_DONE);
    assert_int_equal(served.swaps, 3);
}

/* Cloudflare's blocks last five minutes. What held before may not hold then. */
static void a_provider_is_waited_for_as_long_as_it_says(void **state)
{
    (void)state;
    served.limits = 1;
    served.block_ns = 5 * NS_PER_MINUTE;
    run();
    assert_int_equal(world.report.result, RESULT_DONE);
    assert_int_equal(served.swaps, 2);
    assert_non_null(strstr(world.told, "main is rate limiting requests: retrying at "));
    assert_int_equal(world.judgements, 2);
}

static void a_guard_that_stops_behind_a_wait_stops_the_flip(void **state)
{
    (void)state;
    served.limits = 1;
    world.stop = 2;
    run();
    says("G29 stops it");
    assert_string_equal(served.value, OLD);
    assert_int_equal(served.swaps, 1);
}

static void nobody_waits_for_an_hour(void **state)
{
    (void)state;
    served.limits = 9;
    served.block_ns = 60 * NS_PER_MINUTE;
    run();
    assert_int_equal(world.report.result, RESULT_REFUSED);
    says("main is rate limiting requests for ");
    says("too long to wait: HTTP 429");
    assert_int_equal(served.swaps, 1);
    assert_true(world.slept_ns < NS_PER_MINUTE);
}

static void a_wait_can_be_ended(void **state)
{
    (void)state;
    served.limits = 9;
    served.block_ns = 5 * NS_PER_MINUTE;
    world.stops = true;
    run();
    assert_int_equal(world.report.result, RESULT_REFUSED);
    says("stopped while main was rate limiting requests: HTTP 429");
    assert_int_equal(served.swaps, 1);
}

static void an_interrupted_flip_goes_on_from_what_is_so(void **state)
{
    (void)state;
    const struct journal_head head = {.run = RUN, .verb = "flip", .from = "rg1", .to = "rg2"};
    const struct journal_request request = {.step = "flip.main", .subject = "main"};
    struct journal *journal = NULL;
    uint64_t number = 0;
    assert_int_equal(journal_begin(&journal, world.folder, &head, &plain, 1, NULL), ST_OK);
    assert_int_equal(journal_intent(journal, &request, &number, NULL), ST_OK);
    journal_close(journal); /* killed there; the request had left */
    strcpy(served.value, NEW);
    resume();
    assert_int_equal(world.report.result, RESULT_DONE);
    assert_int_equal(served.swaps, 0);
}

static void people_see_the_request_that_would_be_sent(void **state)
{
    (void)state;
    const struct run_provider provider = {"main", world.provider};
    struct strbuf out;
    strbuf_init(&out, alloc_heap());
    assert_int_equal(flip_print(&plain, &provider, 1, &out, NULL), ST_OK);
    assert_string_equal(out.text, "PUT /api\n" OLD " -> " NEW
                                  " (farshore {run} epoch={epoch} by {operator})");
    assert_int_equal(flip_print(&plain, &provider, 0, &out, NULL), ST_NOT_FOUND);
    strbuf_destroy(&out);
    assert_int_equal(served.swaps, 0);
}

/* The second read is the one right before the request. */
static void a_read_that_fails_before_the_request_is_repeated(void **state)
{
    (void)state;
    served.failing = 2;
    served.failures = 3;
    run();
    assert_int_equal(world.report.result, RESULT_DONE);
    assert_int_equal(served.swaps, 1);
}

static void a_provider_that_keeps_failing_is_not_flooded(void **state)
{
    (void)state;
    served.failures = 9999;
    run();
    assert_int_equal(world.report.result, RESULT_REFUSED);
    says("provider main: try again");
    assert_in_range(served.reads, 2, 20);
}

static void a_throttled_read_is_repeated_when_the_provider_says(void **state)
{
    for (unsigned read = 1; read <= 3; read++) {
        served.failing = read;
        served.failures = 1;
        served.read_block_ns = 5 * NS_PER_MINUTE;
        run();
        assert_int_equal(world.report.result, RESULT_DONE);
        assert_int_equal(served.swaps, 1);
        assert_non_null(strstr(world.told, "main is rate limiting requests: retrying at "));
        assert_int_equal(world.judgements, read < 3 ? 2 : 1); /* again, unless it was sent before */
        (void)end(state);
        (void)begin(state);
    }
}

static void a_read_that_is_throttled_for_an_hour_is_not_waited_for(void **state)
{
    (void)state;
    served.failures = 1;
    served.read_block_ns = 60 * NS_PER_MINUTE;
    run();
    assert_int_equal(world.report.result, RESULT_REFUSED);
    says("too long to wait");
    assert_true(world.slept_ns < NS_PER_MINUTE);
}

static void the_provider_is_rarely_polled_while_the_name_servers_are_waited_for(void **state)
{
    (void)state;
    world.served_ns = 100 * NS_PER_S;
    run();
    assert_int_equal(world.report.result, RESULT_DONE);
    assert_in_range(served.reads, 4, 25);
    assert_int_equal(served.settles, 1);
    assert_true(world.slept_ns < world.served_ns + 100 * NS_PER_MS);
}

static void a_pending_change_is_polled_once_a_second(void **state)
{
    (void)state;
    served.pending = 40;
    run();
    assert_int_equal(world.report.result, RESULT_DONE);
    assert_in_range(world.slept_ns, 35 * NS_PER_S, 45 * NS_PER_S);
}

static void a_throttled_reread_does_not_delay_the_end(void **state)
{
    (void)state;
    world.served_ns = 20 * NS_PER_S;
    served.failing = 4;
    served.failures = 1;
    served.read_block_ns = 5 * NS_PER_MINUTE;
    run();
    assert_int_equal(world.report.result, RESULT_DONE);
    assert_int_equal(served.failures, 0);
    assert_true(world.slept_ns < 21 * NS_PER_S);
}

static void the_journal_has_the_set_as_it_was_and_a_digest_of_the_result(void **state)
{
    (void)state;
    struct journal_state *story = NULL;
    struct flip_history history = {0};
    char path[256], digest[FLIP_DIGEST_BYTES];
    strcpy(served.has, "{\"id\":9}");
    run();
    path_of(RUN ".jsonl", path);
    assert_int_equal(journal_read(path, &story, NULL), ST_OK);
    flip_history_add_run(&history, story);
    journal_state_free(story);
    assert_int_equal(history.count, 1);
    assert_string_equal(history.entries[0].run, RUN);
    assert_string_equal(history.entries[0].change.before.values[0], OLD);
    assert_string_equal(history.entries[0].change.before.detail, served.has);
    flip_digest(&(struct record_set){.ttl_s = 30, .detail = served.has}, digest);
    assert_string_equal(history.entries[0].result, digest);
    flip_history_free(&history);
}

static void the_driver_gets_the_detail_that_the_plan_restores(void **state)
{
    (void)state;
    world.step = &restoring;
    strcpy(served.has, "{\"id\":7}");
    run();
    assert_int_equal(world.report.result, RESULT_DONE);
    assert_string_equal(served.restored, "{\"id\":1}");
}

static void an_edit_since_the_plan_is_not_undone(void **state)
{
    (void)state;
    world.step = &restoring;
    strcpy(served.has, "{\"id\":8}");
    run();
    assert_int_equal(world.report.result, RESULT_DONE);
    assert_string_equal(served.value, NEW);
    assert_string_equal(served.restored, "{\"id\":8}");
    assert_told("earlier settings were NOT restored: api.example.org.");
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)
    const struct CMUnitTest tests[] = {
        TEST(it_is_done_when_the_provider_has_it_everywhere),
        TEST(no_change_waits_for_a_copy_of_the_zone),
        TEST(nor_for_a_place_to_keep_it),
        TEST(what_leads_there_already_is_not_sent),
        TEST(a_record_that_changed_since_it_was_read_is_left_alone),
        TEST(one_that_changes_in_that_moment_is_refused_by_the_provider),
        TEST(a_lost_answer_is_settled_by_reading_and_never_sent_again),
        TEST(the_error_of_a_change_that_never_appears_is_shown),
        TEST(a_provider_s_limits_are_waited_for),
        TEST(a_provider_is_waited_for_as_long_as_it_says),
        TEST(a_guard_that_stops_behind_a_wait_stops_the_flip),
        TEST(nobody_waits_for_an_hour),
        TEST(a_wait_can_be_ended),
        TEST(an_interrupted_flip_goes_on_from_what_is_so),
        TEST(people_see_the_request_that_would_be_sent),
        TEST(a_read_that_fails_before_the_request_is_repeated),
        TEST(a_provider_that_keeps_failing_is_not_flooded),
        TEST(a_throttled_read_is_repeated_when_the_provider_says),
        TEST(a_read_that_is_throttled_for_an_hour_is_not_waited_for),
        TEST(the_provider_is_rarely_polled_while_the_name_servers_are_waited_for),
        TEST(a_pending_change_is_polled_once_a_second),
        TEST(a_throttled_reread_does_not_delay_the_end),
        TEST(the_journal_has_the_set_as_it_was_and_a_digest_of_the_result),
        TEST(the_driver_gets_the_detail_that_the_plan_restores),
        TEST(an_edit_since_the_plan_is_not_undone),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
