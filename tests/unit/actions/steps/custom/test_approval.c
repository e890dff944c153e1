/*
 * test_approval.c - both sides of an approval, on a bucket in memory and a clock that only pauses advance.
 *
 * tests/integration/failover/approval.py uses real servers.
 */
#include "support/cmocka_all.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "farshore/actions/approval.h"
#include "farshore/actions/lock.h"
#include "farshore/actions/run.h"
#include "farshore/base/duration.h"
#include "farshore/base/text.h"

#define RUN "20261123T031244Z-failover-9f3a"
#define BODY "{\"prompt\":\"Is the replica in {to} promoted for {step}?\",\"timeout_ms\":90000}"
#define SUBJECT "$KV.FARSHORE_LOCK.approval"

static const struct plan_step steps[] = {
    {.kind = DO_APPROVAL, .id = "approval.db", .title = "first", .subject = SUBJECT, .body = BODY},
    {.kind = DO_APPROVAL,
     .id = "approval.dns",
     .title = "second",
     .subject = SUBJECT,
     .body = BODY},
};

static struct {
    char value[16384];
    uint64_t revision;
    char stale[16384]; /* what a lagging replica returns to the next stale_reads reads */
    uint64_t stale_revision;
    int stale_reads, lost_acks, writes;
    int64_t now_ns;
    void (*on_pause)(void); /* the other party acts while this one pauses */
    void (*before_write)(void);
    bool is_lock_lost;
    struct lock_view lock;
    atomic_bool is_stopping;
    struct approval_value remembered;
    char folder[64], path[160];
    char progress[ERR_TEXT_BYTES], outcome[ERR_TEXT_BYTES];
    struct run_report report;
} world;

/* ---- the doubles ---- */

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker's names */
enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err);
enum fs_status __wrap_api_publish(struct api *api, const struct permit *permit,
                                  const struct api_request *request, struct api_reply *reply,
                                  struct err *err);
const char *__wrap_api_route_to(struct api *api, const char *region);
enum fs_status __wrap_lock_read(struct api *api, const char *region, const char *run,
                                struct lock_view *out, struct err *err);
enum fs_status __wrap_lock_check(struct lock *lock, struct err *err);
uint64_t __wrap_lock_epoch(const struct lock *lock);
int __wrap_nanosleep(const struct timespec *time, struct timespec *left);
int64_t __wrap_clock_mono_ns(void);

enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err)
{
    bool is_stale = world.writes > 0 && world.stale_reads-- > 0;
    (void)api, (void)err;
    assert_string_equal(request->subject, "$JS.API.DIRECT.GET.KV_FARSHORE_LOCK." SUBJECT);
    strbuf_init(&reply->body, alloc_heap());
    strbuf_put(&reply->body, is_stale ? world.stale : world.value);
    reply->stored_seq = is_stale ? world.stale_revision : world.revision;
    reply->outcome = reply->stored_seq > 0 ? OUTCOME_OK : OUTCOME_REFUSED;
    reply->status = reply->stored_seq > 0 ? 0 : 404;
    return ST_OK;
}

enum fs_status __wrap_api_publish(struct api *api, const struct permit *permit,
                                  const struct api_request *request, struct api_reply *reply,
                                  struct err *err)
{
    (void)api;
    assert_int_equal(permit_check(permit, err), ST_OK);
    assert_string_equal(request->subject, SUBJECT);
    if (world.before_write != NULL) {
        world.before_write();
    }
    strbuf_init(&reply->body, alloc_heap());
    if (strtoull(request->headers[0].value, NULL, 10) != world.revision) {
        reply->outcome = OUTCOME_REFUSED;
        reply->code = 10071;
        return ST_OK;
    }
    text_copy(world.value, sizeof(world.value), request->body);
    world.writes++;
    strbuf_printf(&reply->body, "{\"seq\":%llu}", (unsigned long long)++world.revision);
    reply->outcome = world.lost_acks-- > 0 ? OUTCOME_UNKNOWN : OUTCOME_OK;
    return ST_OK;
}

const char *__wrap_api_route_to(struct api *api, const char *region)
{
    (void)api;
    return region;
}

enum fs_status __wrap_lock_read(struct api *api, const char *region, const char *run,
                                struct lock_view *out, struct err *err)
{
    (void)api, (void)region, (void)run, (void)err;
    *out = world.lock;
    return ST_OK;
}

enum fs_status __wrap_lock_check(struct lock *lock, struct err *err)
{
    (void)lock;
    return world.is_lock_lost ? err_set(err, ST_REFUSED, "the lock was lost") : ST_OK;
}

uint64_t __wrap_lock_epoch(const struct lock *lock)
{
    (void)lock;
    return 1;
}

int __wrap_nanosleep(const struct timespec *time, struct timespec *left)
{
    (void)left;
    world.now_ns += time->tv_sec * NS_PER_S + time->tv_nsec;
    if (world.on_pause != NULL) {
        world.on_pause();
    }
    return 0;
}

int64_t __wrap_clock_mono_ns(void)
{
    return world.now_ns;
}
/* NOLINTEND(bugprone-reserved-identifier) */

/* ---- helpers ---- */

static int begin(void **state)
{
    (void)state;
    memset(&world, 0, sizeof(world));
    world.now_ns = NS_PER_S;
    world.lock = (struct lock_view){.state = LOCK_OURS, .revision = 5};
    text_copy(world.folder, sizeof(world.folder), "/tmp/farshore-approval-XXXXXX");
    assert_non_null(mkdtemp(world.folder));
    (void)snprintf(world.path, sizeof(world.path), "%s/" RUN ".jsonl", world.folder);
    return unsetenv("SUDO_USER") + unsetenv("FARSHORE_OPERATOR");
}

static int end(void **state)
{
    (void)state;
    (void)unlink(world.path);
    return rmdir(world.folder);
}

static struct approval_value stored(void)
{
    struct approval_value value;
    assert_true(approval_value_read(world.value, strlen(world.value), &value));
    return value;
}

static void store(const struct approval_value *value)
{
    struct strbuf text;
    strbuf_init(&text, alloc_heap());
    approval_value_print(value, &text);
    text_copy(world.value, sizeof(world.value), text.text);
    world.revision++;
    strbuf_destroy(&text);
}

static struct approval_decision decision_of(enum approval_state state, const char *by)
{
    struct approval_decision decision = {.state = state, .host = "laptop", .reason = "checked"};
    text_copy(decision.by, sizeof(decision.by), by);
    return decision;
}

static void decide(enum approval_state state, const char *by)
{
    struct approval_value value = stored();
    if (value.decision.state == APPROVAL_WAITING) {
        value.decision = decision_of(state, by);
        store(&value);
    }
}

static void on_news(void *context, const struct run_news *news)
{
    (void)context;
    if (news->text != NULL) {
        text_copy(news->has_ended ? world.outcome : world.progress, ERR_TEXT_BYTES, news->text);
    }
}

/* Start the run of the first `count` steps, or resume it. */
static enum run_result run_as(const char *user, size_t count)
{
    const struct journal_head head = {.run = RUN,
                                      .verb = "failover",
                                      .from = "rg1",
                                      .to = "rg2",
                                      .hash = "abc123",
                                      .reason = "INC-1",
                                      .operator_ = user};
    const struct permit_grounds grounds = {.sentence = "s", .typed = "s", .reason = "r"};
    struct permit *permit = NULL;
    struct journal *journal = NULL;
    assert_int_equal(permit_make(&permit, &grounds, NULL), ST_OK);
    assert_int_equal(access(world.path, F_OK) == 0
                         ? journal_resume(&journal, world.path, &head, NULL)
                         : journal_begin(&journal, world.folder, &head, steps, count, NULL),
                     ST_OK);
    const struct run_options options = {.journal = journal,
                                        .permit = permit,
                                        .steps = steps,
                                        .step_count = count,
                                        .logged = journal_taken_up(journal),
                                        .is_stopping = &world.is_stopping,
                                        .operator_ = user,
                                        .hooks = {.on_progress = on_news}};
    run_steps(&options, &world.report);
    journal_close(journal);
    permit_free(permit);
    return world.report.result;
}

static void assert_journal(enum step_state state, const char *text)
{
    struct journal_state *story = NULL;
    assert_int_equal(journal_read(world.path, &story, NULL), ST_OK);
    assert_int_equal(story->steps[0].state, state);
    assert_non_null(strstr(story->steps[0].text, text));
    journal_state_free(story);
}

static void bob_approves(void)
{
    decide(APPROVAL_APPROVED, "bob");
}

static void bob_rejects(void)
{
    decide(APPROVAL_REJECTED, "bob");
}

static void ana_approves(void)
{
    decide(APPROVAL_APPROVED, "Ana");
}

static void ana_overrides(void)
{
    decide(APPROVAL_OVERRIDDEN, "ana");
}

/* ---- the run's side ---- */

static void an_approval_is_journaled_and_acknowledged(void **state)
{
    char phrase[APPROVAL_PHRASE_BYTES];
    (void)state;
    world.on_pause = bob_approves;
    assert_int_equal(run_as("ana", 1), RESULT_DONE);
    assert_journal(STEP_DONE, "approved by bob on laptop: checked");
    struct approval_value value = stored();
    assert_true(value.is_acknowledged);
    assert_string_equal(value.hash, "abc123");
    assert_string_equal(value.prompt, "Is the replica in rg2 promoted for db?");
    approval_phrase(&value, APPROVAL_APPROVED, phrase);
    assert_non_null(strstr(world.progress, phrase));
    assert_non_null(strstr(world.progress, "farshore approve " RUN));
}

static void a_timeout_stops_the_run_and_resuming_asks_again(void **state)
{
    (void)state;
    assert_int_equal(run_as("ana", 2), RESULT_STOPPED);
    assert_in_range(world.now_ns, 91 * NS_PER_S, 92 * NS_PER_S);
    assert_journal(STEP_NOT_STARTED, "no approval within");
    struct approval_value first = stored();
    assert_int_equal(first.decision.state, APPROVAL_CLOSED);
    assert_int_equal(first.next_count, 1);
    assert_string_equal(first.next[0], "second");
    assert_string_equal(first.remaining, "wait for 1 approval");
    world.on_pause = bob_rejects;
    assert_int_equal(run_as("ana", 2), RESULT_STOPPED);
    assert_journal(STEP_NOT_STARTED, "rejected by bob on laptop: checked");
    struct approval_value second = stored();
    assert_string_not_equal(second.id, first.id);
    world.on_pause = bob_approves;
    assert_int_equal(run_as("ana", 2), RESULT_DONE);
    assert_int_equal(stored().done_count, 1);
}

static void an_operator_cannot_approve_but_can_override(void **state)
{
    (void)state;
    world.on_pause = ana_approves;
    assert_int_equal(run_as("ana", 1), RESULT_STOPPED);
    assert_journal(STEP_NOT_STARTED, "Ana started or resumed this run");
    world.on_pause = ana_overrides;
    assert_int_equal(run_as("ana", 1), RESULT_DONE);
    assert_journal(STEP_DONE, "OVERRIDDEN without approval by ana");
}

static void ana_approves_and_drops_her_name(void)
{
    struct approval_value value = stored();
    value.operators.count = 0;
    value.decision = decision_of(APPROVAL_APPROVED, "ana");
    store(&value);
}

static void every_earlier_operator_is_remembered_under_all_names(void **state)
{
    (void)state;
    assert_int_equal(setenv("SUDO_USER", "ana", 1), 0);
    assert_int_equal(run_as("root", 2), RESULT_STOPPED); /* it never reached the second step */
    assert_int_equal(unsetenv("SUDO_USER"), 0);
    assert_int_equal(setenv("FARSHORE_OPERATOR", " carl ", 1), 0);
    world.on_pause = ana_approves_and_drops_her_name;
    assert_int_equal(run_as("root", 2), RESULT_STOPPED);
    world.on_pause = bob_approves;
    assert_int_equal(run_as("dora", 2), RESULT_DONE);
    struct approval_value value = stored();
    assert_string_equal(value.step, "approval.dns");
    assert_int_equal(value.operators.count, 4);
    assert_true(approval_operators_have(&value.operators, "ana"));
    assert_true(approval_operators_have(&value.operators, "carl"));
}

static void store_remembered(void)
{
    store(&world.remembered);
}

static int changed_member;

static void approve_another_request(void)
{
    struct approval_value value = stored();
    char *members[] = {value.id, value.run, value.hash, value.step + strlen("approval.")};
    members[changed_member][0] = members[changed_member][0] == '1' ? '2' : '1';
    value.decision = decision_of(APPROVAL_APPROVED, "bob");
    store(&value);
}

static void a_decision_counts_only_for_its_own_request(void **state)
{
    (void)state;
    assert_int_equal(run_as("ana", 1), RESULT_STOPPED);
    world.remembered = stored();
    world.remembered.decision = decision_of(APPROVAL_APPROVED, "bob");
    store_remembered(); /* in advance of the next attempt */
    assert_int_equal(run_as("ana", 1), RESULT_STOPPED);
    assert_journal(STEP_NOT_STARTED, "no approval within");
    world.on_pause = store_remembered;
    assert_int_equal(run_as("ana", 1), RESULT_STOPPED);
    assert_journal(STEP_NOT_STARTED, "does not answer this request");
    world.on_pause = approve_another_request;
    for (changed_member = 0; changed_member < 4; changed_member++) {
        assert_int_equal(run_as("ana", 1), RESULT_STOPPED);
        assert_journal(STEP_NOT_STARTED, "does not answer this request");
    }
}

static void approve_once_published(void)
{
    if (world.writes > 0) {
        bob_approves();
    }
}

static void a_decision_that_beats_the_timeout_is_honoured(void **state)
{
    (void)state;
    world.before_write = approve_once_published;
    assert_int_equal(run_as("ana", 1), RESULT_DONE);
    assert_true(world.now_ns >= 91 * NS_PER_S);
}

static void lagging_replicas_and_lost_acknowledgements_are_survived(void **state)
{
    (void)state;
    text_copy(world.value, sizeof(world.value), "not JSON");
    text_copy(world.stale, sizeof(world.stale), world.value);
    world.revision = world.stale_revision = 3;
    world.stale_reads = 3;
    world.on_pause = bob_approves;
    assert_int_equal(run_as("ana", 1), RESULT_DONE);
    assert_int_equal(unlink(world.path), 0);
    world.lost_acks = 1;
    world.writes = 0;
    assert_int_equal(run_as("ana", 1), RESULT_DONE);
    assert_int_equal(world.writes, 2); /* the request once, and the acknowledgement */
}

static void stop_run(void)
{
    atomic_store(&world.is_stopping, true);
}

static void lose_lock(void)
{
    world.is_lock_lost = true;
}

static void a_stop_or_a_lost_lock_ends_the_wait(void **state)
{
    (void)state;
    world.on_pause = stop_run;
    assert_int_equal(run_as("ana", 1), RESULT_STOPPED);
    assert_int_equal(stored().decision.state, APPROVAL_CLOSED);
    atomic_store(&world.is_stopping, false);
    world.on_pause = lose_lock;
    assert_int_equal(run_as("ana", 1), RESULT_STOPPED);
    assert_journal(STEP_NOT_STARTED, "the lock was lost");
    assert_true(world.now_ns < 10 * NS_PER_S);
}

/* ---- the second person's side ---- */

static struct approval_value store_request(void)
{
    struct approval_value value = {.id = "7c21000000000000", .run = RUN, .step = "approval.db"};
    approval_operators_add(&value.operators, "ana");
    store(&value);
    return value;
}

static void acknowledge(void)
{
    struct approval_value value = stored();
    value.is_acknowledged = true;
    store(&value);
}

static void close_request(void)
{
    decide(APPROVAL_CLOSED, "");
}

static enum fs_status send_as(const struct approval_value *request, const char *by,
                              const char *typed)
{
    struct err err = {0};
    const struct approval_decision decision = decision_of(APPROVAL_APPROVED, by);
    enum fs_status status = approval_decide(NULL, NULL, request, &decision, typed, &err);
    assert_true(status == ST_OK || err.text[0] != '\0');
    return status;
}

static void a_decision_needs_the_phrase_another_person_and_the_same_request(void **state)
{
    struct approval_value request = store_request(), older = request;
    (void)state;
    older.id[15] = '1';
    assert_int_equal(send_as(&request, "bob", "approve db 7c22"), ST_REFUSED);
    assert_int_equal(send_as(&request, "bob", "reject db 7c21"), ST_REFUSED);
    assert_int_equal(send_as(&request, "ANA", "approve db 7c21"), ST_REFUSED);
    assert_int_equal(send_as(&request, "", "approve db 7c21"), ST_REFUSED);
    assert_int_equal(send_as(&older, "bob", "approve db 7c21"), ST_REFUSED);
    assert_int_equal(world.writes, 0);
    world.on_pause = acknowledge;
    world.lost_acks = 1;
    assert_int_equal(send_as(&request, "bob", "approve db 7c21"), ST_OK);
    assert_int_equal(send_as(&request, "bob", "approve db 7c21"), ST_REFUSED);
    assert_int_equal(world.writes, 1);
}

static void the_operator_is_recognised_in_any_case_of_any_script(void **state)
{
    static const char *const names[][2] = {
        {"Zoë", "ZOË"},        {"Zoë", "Zoe\u0308"}, {"Ольга", "ОЛЬГА"}, {"Νίκος", "ΝΊΚΟΣ"},
        {"Strauß", "STRAUSS"}, {"Işık", "IŞIK"},     {"Ali", "ALİ"}};
    (void)state;
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        struct approval_value request = store_request();
        approval_operators_add(&request.operators, names[i][0]);
        store(&request);
        if (send_as(&request, names[i][1], "approve db 7c21") != ST_REFUSED) {
            fail_msg("%s approved the run of %s", names[i][1], names[i][0]);
        }
        world.on_pause = acknowledge;
        assert_int_equal(send_as(&request, "Zoe", "approve db 7c21"), ST_OK);
    }
}

static void success_is_reported_only_when_the_run_acknowledges(void **state)
{
    struct approval_value request = store_request();
    (void)state;
    assert_int_equal(send_as(&request, "bob", "approve db 7c21"), ST_TIMEOUT);
    request = store_request();
    world.before_write = close_request;
    assert_int_equal(send_as(&request, "bob", "approve db 7c21"), ST_REFUSED);
    assert_int_equal(stored().decision.state, APPROVAL_CLOSED);
}

static void renew_lock(void)
{
    world.lock.revision++;
}

static enum fs_status find(void)
{
    struct approval_value value;
    struct err err = {0};
    return approval_find(NULL, NULL, &value, &err);
}

static void only_the_request_of_a_living_run_is_found(void **state)
{
    (void)state;
    assert_int_equal(find(), ST_NOT_FOUND);
    (void)store_request();
    assert_int_equal(find(), ST_OK);
    world.lock.age_ns = NS_PER_MINUTE;
    assert_int_equal(find(), ST_NOT_FOUND);
    world.on_pause = renew_lock; /* the two clocks differ by a minute */
    assert_int_equal(find(), ST_OK);
    world.lock.state = LOCK_OTHERS;
    assert_int_equal(find(), ST_NOT_FOUND);
    text_copy(world.value, sizeof(world.value), "{\"format\":2}");
    assert_int_equal(find(), ST_CORRUPT);
}

static void the_most_specific_name_signs(void **state)
{
    struct approval_decision decision;
    (void)state;
    approval_sign(&decision, APPROVAL_APPROVED, "?");
    assert_string_equal(decision.by, "");
    assert_int_equal(setenv("SUDO_USER", "bob", 1), 0);
    approval_sign(&decision, APPROVAL_APPROVED, "root");
    assert_string_equal(decision.by, "bob");
    assert_int_equal(setenv("FARSHORE_OPERATOR", "carl\033", 1), 0);
    approval_sign(&decision, APPROVAL_APPROVED, "root");
    assert_true(text_is_clean(decision.by, strlen(decision.by)));
    assert_memory_equal(decision.by, "carl", 4);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(an_approval_is_journaled_and_acknowledged),
        TEST(a_timeout_stops_the_run_and_resuming_asks_again),
        TEST(an_operator_cannot_approve_but_can_override),
        TEST(every_earlier_operator_is_remembered_under_all_names),
        TEST(a_decision_counts_only_for_its_own_request),
        TEST(a_decision_that_beats_the_timeout_is_honoured),
        TEST(lagging_replicas_and_lost_acknowledgements_are_survived),
        TEST(a_stop_or_a_lost_lock_ends_the_wait),
        TEST(a_decision_needs_the_phrase_another_person_and_the_same_request),
        TEST(the_operator_is_recognised_in_any_case_of_any_script),
        TEST(success_is_reported_only_when_the_run_acknowledges),
        TEST(only_the_request_of_a_living_run_is_found),
        TEST(the_most_specific_name_signs),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
