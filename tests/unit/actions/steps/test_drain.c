/*
 * test_drain.c - has a mirror all of its fenced origin, while both drop messages by age?
 *
 * The linker gives us both streams, the journal and the clock (CMakeLists.txt).
 */
#include "support/cmocka_all.h"

#include <inttypes.h>
#include <string.h>

#include "actions/steps/step_state.h"
#include "actions/streams/stream_reader.h"
#include "farshore/base/clock.h"
#include "farshore/base/duration.h"
#include "support/actions/marked_stream.h"

#define LAST 100000
#define TURN_NS (250 * NS_PER_MS) /* servers drop old messages in turns */

/* Each tenth message was deleted; those that are left go by age, 400 a second. */
static struct world {
    int64_t now_ns;
    int64_t late_ns[2]; /* the origin's turns, and the mirror's */
    uint64_t lost;      /* that the mirror never had */
    int64_t count_ns;   /* until a count's request reaches the stream */
    bool is_dense;      /* no message was deleted between the first and the last */
    uint64_t kept;      /* the mirror keeps that few */
    bool is_written; /* the origin gets messages all the while, ten a second, and its mirror, too */
    bool is_by_server;   /* they are markers */
    bool is_uncountable; /* servers refuse the consumer that counts */
    bool is_kept;        /* `drained` stands in the journal */
} world;

static uint64_t first_of(int at)
{
    int64_t turn = (world.now_ns + world.late_ns[at]) / TURN_NS;
    uint64_t first = (uint64_t)turn * 100 + 1;
    return at == 1 && world.kept > 0 && first < LAST - world.kept ? LAST - world.kept + 1 : first;
}

static uint64_t last_now(void)
{
    return LAST + (world.is_written ? (uint64_t)(world.now_ns / (100 * NS_PER_MS)) : 0);
}

static uint64_t count_from(int at, uint64_t first)
{
    uint64_t begin = first > first_of(at) ? first : first_of(at);
    uint64_t deleted = world.is_dense ? 0 : LAST / 10 - (begin - 1) / 10;
    uint64_t count = LAST - (begin - 1) - deleted;
    return count + last_now() - LAST - (at == 1 ? world.lost : 0);
}

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c) */
int64_t __wrap_clock_mono_ns(void);
enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err);
enum fs_status __wrap_stream_reader_count(struct api *api, const struct stream_range *range,
                                          uint64_t *out, struct err *err);
enum fs_status __wrap_journal_value(struct journal *journal, const char *step, const char *name,
                                    const char *json, struct err *err);

int64_t __wrap_clock_mono_ns(void)
{
    return world.now_ns;
}

enum fs_status __wrap_api_read(struct api *api, const struct api_request *request,
                               struct api_reply *reply, struct err *err)
{
    int at = strstr(request->subject, "INFO.M") != NULL ? 1 : 0;
    (void)api;
    (void)err;
    world.now_ns += 2 * NS_PER_MS;
    strbuf_init(&reply->body, alloc_heap());
    reply->outcome = OUTCOME_OK;
    strbuf_printf(&reply->body,
                  "{\"config\":{\"retention\":\"limits\"},\"state\":{\"messages\":%" PRIu64
                  ",\"bytes\":1,\"first_seq\":%" PRIu64 ",\"last_seq\":%" PRIu64 "}}",
                  count_from(at, 1), first_of(at), last_now());
    return ST_OK;
}

enum fs_status __wrap_stream_reader_count(struct api *api, const struct stream_range *range,
                                          uint64_t *out, struct err *err)
{
    (void)api;
    world.now_ns += 2 * NS_PER_MS + world.count_ns;
    *out = count_from(range->stream[0] == 'M' ? 1 : 0, range->first);
    return world.is_uncountable ? err_set(err, ST_REFUSED, "too many consumers") : ST_OK;
}

enum fs_status __wrap_journal_value(struct journal *journal, const char *step, const char *name,
                                    const char *json, struct err *err)
{
    (void)journal;
    (void)step;
    (void)json;
    (void)err;
    world.is_kept = world.is_kept || strcmp(name, "drained") == 0;
    return ST_OK;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c) */

/* As long as a run looks. */
static bool is_drained(const struct world *begin)
{
    const struct plan_step step = {
        .kind = DO_DRAIN, .id = "drain.A", .stream = "A", .expect = "M", .account = "APP"};
    struct step_value *values = NULL;
    struct step_ctx ctx = {
        .step = &step, .values = &values, .state = &(struct step_drain){.is_shown = true}};
    enum step_check truth = STEP_CHECK_NO;
    world = *begin;
    marked_last = begin->is_by_server ? UINT64_MAX : 0;
    world.now_ns = 10 * NS_PER_S;
    for (int64_t end_ns = 30 * NS_PER_S; truth != STEP_CHECK_YES && world.now_ns < end_ns;) {
        ctx.again_ns = 0;
        truth = step_ops_drain.check(&ctx);
        world.now_ns = ctx.again_ns > world.now_ns ? ctx.again_ns : world.now_ns + 50 * NS_PER_MS;
    }
    step_values_free(&values);
    assert_int_equal(world.is_kept, truth == STEP_CHECK_YES);
    return truth == STEP_CHECK_YES;
}

static void what_goes_by_age_is_not_waited_for(void **state)
{
    (void)state;
    assert_true(is_drained(&(struct world){0}));
    assert_true(is_drained(&(struct world){.late_ns = {0, 120 * NS_PER_MS}}));
    assert_true(is_drained(&(struct world){.late_ns = {120 * NS_PER_MS, 0}}));
    assert_true(is_drained(&(struct world){.late_ns = {0, 2 * NS_PER_S}}));
}

static void one_that_lacks_a_message_is_not_whole(void **state)
{
    (void)state;
    assert_false(is_drained(&(struct world){.lost = 1}));
    assert_false(is_drained(&(struct world){.lost = 1, .late_ns = {0, 120 * NS_PER_MS}}));
    assert_false(is_drained(&(struct world){.lost = 1, .late_ns = {120 * NS_PER_MS, 0}}));
}

/* By the time a slow count arrives, both streams have expired more. */
static void streams_without_holes_are_compared_however_slow_a_count_is(void **state)
{
    (void)state;
    for (int late = 0; late < 2; late++) {
        struct world begin = {.is_dense = true, .count_ns = 3 * TURN_NS};
        begin.late_ns[late] = TURN_NS;
        assert_true(is_drained(&begin));
        begin.lost = 1;
        assert_false(is_drained(&begin));
    }
    assert_false(is_drained(&(struct world){.is_dense = true, .kept = 1000}));
}

static void one_that_keeps_less_is_not_whole(void **state)
{
    (void)state;
    assert_false(is_drained(&(struct world){.kept = 1000}));
}

/* A fence keeps clients away, and no server from ending keys. */
static void a_server_that_goes_on_writing_is_not_waited_for(void **state)
{
    (void)state;
    assert_true(is_drained(&(struct world){.is_written = true, .is_by_server = true}));
    assert_false(is_drained(&(struct world){.is_written = true}));
}

/* What comes behind the fence is no progress: else it would be waited for as long as it comes. */
static void only_what_was_there_at_the_fence_is_progress(void **state)
{
    const struct plan_step step = {.kind = DO_DRAIN, .id = "drain.A", .stream = "A", .expect = "M"};
    struct step_ctx ctx = {.step = &step, .state = &(struct step_drain){.is_shown = true}};
    (void)state;
    world = (struct world){.now_ns = 10 * NS_PER_S, .is_written = true, .lost = 1};
    (void)step_ops_drain.check(&ctx);
    uint64_t before = ctx.progress;
    world.now_ns += NS_PER_S;
    (void)step_ops_drain.check(&ctx);
    assert_true(before >= LAST);
    assert_int_equal(ctx.progress, before);
}

static void a_count_that_is_refused_says_why(void **state)
{
    const struct plan_step step = {.kind = DO_DRAIN, .id = "drain.A", .stream = "A", .expect = "M"};
    struct step_ctx ctx = {.step = &step, .state = &(struct step_drain){.is_shown = true}};
    (void)state;
    world =
        (struct world){.now_ns = 10 * NS_PER_S, .late_ns = {NS_PER_S, 0}, .is_uncountable = true};
    assert_int_equal(step_ops_drain.check(&ctx), STEP_CHECK_NO);
    assert_string_equal(ctx.text, "too many consumers");
}

/* While the origin still takes writes: what would be said in vain behind the fence. */
static enum step_check look_before(const struct world *begin, const char *words)
{
    const struct plan_step step = {.kind = DO_DRAIN,
                                   .id = "compare.A",
                                   .stream = "A",
                                   .expect = "M",
                                   .account = "APP",
                                   .values = {{PLAN_BEFORE, "true"}},
                                   .value_count = 1};
    struct step_ctx ctx = {.step = &step};
    world = *begin;
    world.now_ns = 10 * NS_PER_S;
    enum step_check truth = step_ops_drain.check(&ctx);
    assert_non_null(strstr(ctx.text, words));
    assert_false(world.is_kept);
    return truth;
}

static void what_can_never_be_equal_is_known_before_the_fence(void **state)
{
    (void)state;
    assert_int_equal(look_before(&(struct world){0}, "matches its origin"), STEP_CHECK_YES);
    assert_int_equal(look_before(&(struct world){.lost = 3}, "3 fewer messages"), STEP_CHECK_NO);
    assert_int_equal(look_before(&(struct world){.lost = (uint64_t)-2}, "2 more messages"),
                     STEP_CHECK_NO);
    /* Its oldest just go: nobody can tell yet. */
    assert_int_equal(
        look_before(&(struct world){.lost = 3, .late_ns = {NS_PER_S, 0}}, "matches its origin"),
        STEP_CHECK_YES);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_goes_by_age_is_not_waited_for),
        cmocka_unit_test(a_server_that_goes_on_writing_is_not_waited_for),
        cmocka_unit_test(only_what_was_there_at_the_fence_is_progress),
        cmocka_unit_test(one_that_lacks_a_message_is_not_whole),
        cmocka_unit_test(streams_without_holes_are_compared_however_slow_a_count_is),
        cmocka_unit_test(one_that_keeps_less_is_not_whole),
        cmocka_unit_test(a_count_that_is_refused_says_why),
        cmocka_unit_test(what_can_never_be_equal_is_known_before_the_fence),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
