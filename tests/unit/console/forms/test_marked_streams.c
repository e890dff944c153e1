/*
 * test_marked_streams.c - the marked streams in a verb's arguments become the streams of its plan.
 */
#include "support/cmocka_all.h"

#include "console/forms/forms_impl.h"
#include "support/core/large_world.h"
#include "ui/view/marks.h"

static struct ask ask;
static const struct plan_request *const request = &ask.asked.request;

static void marks_combine_with_every_other_argument(void **state)
{
    (void)state;
    ask_words(&ask, VERB_FAILOVER, NULL, "MY TEAM/A\\,B,dead/C\nwaive G23:C dead it burnt");
    assert_int_equal(request->stream_count, 2);
    assert_string_equal(request->streams[0], "MY TEAM/A,B");
    assert_string_equal(request->streams[1], "dead/C");
    assert_string_equal(ask.waived[0], "G23:C");
    assert_string_equal(ask.death, "it burnt");
    ask_words(&ask, VERB_FAILOVER, NULL, ask.given); /* as a confirmed run does */
    assert_int_equal(request->stream_count, 2);
}

static void typed_streams_replace_the_marks(void **state)
{
    (void)state;
    ask_words(&ask, VERB_FENCE, NULL, "APP/A,APP/B\nC");
    assert_int_equal(request->stream_count, 1);
    assert_string_equal(request->streams[0], "C");
}

static void a_verb_without_streams_ignores_the_marks(void **state)
{
    static const enum plan_verb verbs[] = {VERB_FLIP,   VERB_LEADER,  VERB_SCALE,
                                           VERB_RETIRE, VERB_OFFLINE, VERB_RESTORE};

    (void)state;
    for (size_t i = 0; i < sizeof(verbs) / sizeof(verbs[0]); i++) {
        ask_words(&ask, verbs[i], NULL, "APP/A\n");
        assert_int_equal(request->stream_count, 0);
        assert_null(request->backup);
    }
    ask_words(&ask, VERB_NUDGE, NULL, "APP/A\n");
    assert_int_equal(request->stream_count, 1);
}

static void a_plan_covers_exactly_the_150_marked_streams(void **state)
{
    static struct stream_marks marks;
    struct large_world *world = large_begin();
    struct plan_request wanted = large_request(VERB_FAILOVER);
    struct strbuf words;

    (void)state;
    large_kill(world);
    marks_init(&marks, alloc_heap());
    strbuf_init(&words, alloc_heap());
    for (size_t i = 0; i < LARGE_STREAMS; i++) {
        assert_true(i % 4 == 1 ||
                    marks_set(&marks, world->streams[i].account, world->streams[i].name));
    }
    assert_true(marks_put(&marks, &words));
    strbuf_put(&words, "\n");
    ask_words(&ask, VERB_FAILOVER, world->model, words.text);
    wanted.streams = request->streams;
    wanted.stream_count = request->stream_count;
    struct plan *plan = plan_make(world->model, large_facts(world), &wanted, alloc_heap());
    assert_non_null(plan);
    assert_int_equal(plan->stream_count, 150);
    for (uint32_t i = 0; i < plan->stream_count; i++) {
        assert_true(marks_has(&marks, plan->streams[i].account, plan->streams[i].origin));
    }
    plan_destroy(plan);
    strbuf_destroy(&words);
    marks_clear(&marks);
    large_end(world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(marks_combine_with_every_other_argument),
        cmocka_unit_test(typed_streams_replace_the_marks),
        cmocka_unit_test(a_verb_without_streams_ignores_the_marks),
        cmocka_unit_test(a_plan_covers_exactly_the_150_marked_streams),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
