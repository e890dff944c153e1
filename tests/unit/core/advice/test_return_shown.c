/*
 * test_return_shown.c - a server's own list tells whether it has learnt which of its streams moved.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/core/advice/return_shown.h"

#define FENCED(name)                                                                               \
    "{\"name\":\"" name "\",\"config\":{\"name\":\"" name "\",\"subjects\":[\"_FENCED." name       \
    ".>\"]}}"
#define OPEN(name)                                                                                 \
    "{\"config\":{\"subjects\":[\"own.>\"],\"name\":\"" name "\"},\"name\":\"" name "\"}"
#define LIST(streams)                                                                              \
    "{\"config\":{},\"account_details\":[{\"name\":\"SYS\"},{\"stream_detail\":[" streams          \
    "],\"name\":\"APP\"}]}"

static struct return_stream streams[] = {
    {.account = "APP", .stream = "A", .replicas = 3},
    {.account = "APP", .stream = "B", .replicas = 3},
    {.account = "APP", .stream = "C", .replicas = 2},
};

static struct return_shown read(const char *text)
{
    struct return_shown shown;
    return_read_shown(text, strlen(text), streams, 3, 3, &shown);
    return shown;
}

static void all_fences_are_shown(void **state)
{
    struct return_shown shown = read(LIST(FENCED("A") "," FENCED("B") "," FENCED("C")));
    (void)state;
    assert_int_equal(shown.fenced, 3);
    assert_true(return_is_shown(&shown));
}

static void a_stream_with_fewer_replicas_may_lie_elsewhere(void **state)
{
    struct return_shown shown = read(LIST(FENCED("A") "," FENCED("B") ",7," OPEN("X")));
    (void)state;
    assert_true(return_is_shown(&shown));
    assert_int_equal(shown.fenced, 2);
}

static void old_subjects_are_named(void **state)
{
    struct return_shown shown = read(LIST(FENCED("A") "," FENCED("B") "," OPEN("C")));
    (void)state;
    assert_false(return_is_shown(&shown));
    assert_int_equal(shown.open, 1);
    assert_string_equal(streams[shown.example].stream, "C");
}

static void what_is_not_listed_is_not_shown(void **state)
{
    (void)state;
    const char *const texts[] = {LIST(FENCED("A")),        LIST(""), "{}", "", "[", "null",
                                 "{\"account_details\":7}"};
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        struct return_shown shown = read(texts[i]);
        assert_false(return_is_shown(&shown));
        assert_true(shown.missing > 0);
        assert_int_equal(shown.open, 0);
    }
}

static void another_accounts_stream_is_another_one(void **state)
{
    struct return_shown shown =
        read("{\"account_details\":[{\"name\":\"OTHER\",\"stream_detail\":[" FENCED("A") "," FENCED(
            "B") "]}]}");
    (void)state;
    assert_int_equal(shown.missing, 2);
}

static void health_is_asked_as_the_version_answers_it(void **state)
{
    (void)state;
    assert_string_equal(return_health_path("2.9.10"), "/healthz?js-server-only=true");
    assert_string_equal(return_health_path("2.11.0"), "/healthz?js-meta-only=true");
    assert_string_equal(return_health_path(NULL), "/healthz?js-meta-only=true");
}

static void a_deleted_stream_must_not_be_listed_at_all(void **state)
{
    (void)state;
    streams[0].is_deleted = true;
    struct return_shown listed = read(LIST(FENCED("A") "," FENCED("B")));
    struct return_shown erased = read(LIST(FENCED("B")));
    streams[0].is_deleted = false;
    assert_int_equal(listed.open, 1);
    assert_true(return_is_shown(&erased));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(all_fences_are_shown),
        cmocka_unit_test(a_stream_with_fewer_replicas_may_lie_elsewhere),
        cmocka_unit_test(old_subjects_are_named),
        cmocka_unit_test(what_is_not_listed_is_not_shown),
        cmocka_unit_test(another_accounts_stream_is_another_one),
        cmocka_unit_test(health_is_asked_as_the_version_answers_it),
        cmocka_unit_test(a_deleted_stream_must_not_be_listed_at_all),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
