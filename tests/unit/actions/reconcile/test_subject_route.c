/*
 * test_subject_route.c - the subject that a stream's transform turns into a stored one.
 *
 * Against real servers: tests/integration/keep_names/restored.py.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "actions/reconcile/subject_route.h"

static void expect(const char *subjects, const char *source, const char *destination,
                   const char *stored, enum route_result result, const char *wanted)
{
    struct strbuf config, out;
    strbuf_init(&config, alloc_heap());
    strbuf_init(&out, alloc_heap());
    strbuf_printf(&config,
                  "{\"subjects\":[\"%s\"],\"subject_transform\":{\"src\":\"%s\",\"dest\":\"%s\"}}",
                  subjects, source, destination);
    assert_int_equal(subject_route(json_span_buf(&config), stored, &out), result);
    if (wanted != NULL) {
        assert_string_equal(out.text, wanted);
    }
    strbuf_destroy(&config);
    strbuf_destroy(&out);
}

static void a_transform_is_inverted_once(void **state)
{
    (void)state;
    expect("in.>", "in.>", "kept.>", "kept.a.b", ROUTE_EXACT, "in.a.b");
    expect("in.>", "", "kept.>", "kept.in.a", ROUTE_EXACT, "in.a");
    expect("n.>", "n.>", "n.x.>", "n.x.x.a", ROUTE_EXACT, "n.x.a");
    expect("s.*.*", "s.*.*", "s.$2.{{ Wildcard(1) }}", "s.b.a", ROUTE_EXACT, "s.a.b");
    expect("a", "a", "b", "b", ROUTE_EXACT, "a");
}

static void a_subject_that_the_transform_leaves_alone_is_kept(void **state)
{
    (void)state;
    expect("in.>\",\"raw.>", "in.>", "kept.>", "raw.a", ROUTE_EXACT, "raw.a");
    expect("in.>\",\"kept.>", "in.>", "kept.>", "kept.a", ROUTE_EXACT, "kept.a");
}

static void a_subject_of_another_stream_has_no_route(void **state)
{
    const struct json_span plain = json_span_text("{\"subjects\":[\"orders.>\"]}");
    struct strbuf out;
    (void)state;
    strbuf_init(&out, alloc_heap());
    assert_int_equal(subject_route(plain, "$KV.FLAGS.mode", &out), ROUTE_NONE);
    assert_int_equal(subject_route(plain, "orders.a", &out), ROUTE_EXACT);
    assert_string_equal(out.text, "orders.a");
    strbuf_destroy(&out);
    expect("in.>", "in.>", "", "other.a", ROUTE_NONE, NULL);
    expect("in.>", "in.>", "kept.>", "other.a", ROUTE_NONE, NULL);
    expect("in.>", ">", "kept.>", "kept.other.a", ROUTE_NONE, NULL);
}

static void a_dropped_token_is_taken_from_the_subjects_or_made_up(void **state)
{
    (void)state;
    expect("o.>\",\"in.eu.*", "in.*.*", "k.$2", "k.a", ROUTE_EXACT, "in.eu.a");
    expect("in.>", "in.*.*", "k.$2", "k.a", ROUTE_EXACT, "in._0.a");
    expect("in.*", "in.*", "k.{{left(1,2)}}.{{right(1,1)}}", "k.ab.z", ROUTE_EXACT, "in.ab_0z");
    expect("in.*", "in.*", "k.{{left(1,3)}}", "k.ab", ROUTE_EXACT, "in.ab");
}

static void split_tokens_are_joined(void **state)
{
    (void)state;
    expect("*", "*", "{{splitFromLeft(1,2)}}.z", "ab.cde.z", ROUTE_EXACT, "abcde");
    expect("*", "*", "{{splitFromRight(1,2)}}", "abc.de", ROUTE_EXACT, "abcde");
    expect("*", "*", "{{sliceFromLeft(1,2)}}", "ab.cd.e", ROUTE_EXACT, "abcde");
    expect("*", "*", "{{sliceFromRight(1,2)}}", "a.bc.de", ROUTE_EXACT, "abcde");
    expect("*.*", "*.*", "{{split(1,-)}}.$2", "a.b.c", ROUTE_EXACT, "a-b.c");
    expect("*", "*", "{{sliceFromLeft(1,2)}}", "a.bc.de", ROUTE_NONE, NULL);
}

/* FNV-1a of "a" is 0xe40c292c, which leaves 220 of 1000. */
static void a_partition_is_checked_or_searched(void **state)
{
    (void)state;
    expect("*", "*", "{{partition(1000,1)}}.$1", "220.a", ROUTE_EXACT, "a");
    expect("*", "*", "{{partition(1000,1)}}.$1", "221.a", ROUTE_NONE, NULL);
    expect("*", "*", "k.{{partition(1000,1)}}", "k.221", ROUTE_EXACT, NULL);
    expect("*", "*", "k.{{partition(1000)}}", "k.1000", ROUTE_NONE, NULL);
    expect("*", "*", "{{random(3)}}.$1", "2.a", ROUTE_RANDOM, "a");
}

static void a_subject_from_an_earlier_config_has_no_route(void **state)
{
    (void)state;
    expect("in.>", "in.>", "kept.>", "in.a", ROUTE_NONE, NULL);
    expect("in.a", "in.>", "kept.>", "kept.b", ROUTE_NONE, NULL);
    expect("*", "*", "{{future(1)}}", "a", ROUTE_NONE, NULL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_transform_is_inverted_once),
        cmocka_unit_test(a_subject_that_the_transform_leaves_alone_is_kept),
        cmocka_unit_test(a_subject_of_another_stream_has_no_route),
        cmocka_unit_test(a_dropped_token_is_taken_from_the_subjects_or_made_up),
        cmocka_unit_test(split_tokens_are_joined),
        cmocka_unit_test(a_partition_is_checked_or_searched),
        cmocka_unit_test(a_subject_from_an_earlier_config_has_no_route),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
