/*
 * test_source_header.c - the header Nats-Stream-Source, as each server version writes it.
 */
#include "support/cmocka_all.h"

#include "actions/reconcile/subject_route.h"
#include "actions/streams/source_header.h"

static bool matches(const char *value, const char *entry)
{
    struct source_header header;
    assert_true(source_header_read(value, &header));
    return source_header_matches(&header, json_span_text(entry));
}

static void the_later_fields_are_optional(void **state)
{
    (void)state;
    struct source_header header;
    assert_true(source_header_read("A 7 > > a.b 3xZ", &header) && header.seq == 7);
    assert_true(source_field_is(header.subject, "a.b") && source_field_is(header.identity, "3xZ"));
    assert_true(source_header_read("A 7 > >", &header) && header.subject.length == 0);
    assert_false(source_header_read(NULL, &header));
    assert_false(source_header_read("A", &header));
    assert_false(source_header_read("A x > >", &header));
}

static void a_message_belongs_to_one_entry_of_the_sources(void **state)
{
    (void)state;
    const char *two = "{\"name\":\"A\",\"subject_transforms\":[{\"src\":\"a\",\"dest\":\"b\"},"
                      "{\"src\":\"c\",\"dest\":\"\"}]}";
    assert_true(matches("A 7 > >", "{\"name\":\"A\"}"));
    assert_true(matches("A 7", "{\"name\":\"A\",\"filter_subject\":\"a\"}"));
    assert_true(matches("A 7 a >", "{\"name\":\"A\",\"filter_subject\":\"a\"}"));
    assert_true(matches("A 7 a\fc b\f> a", two));
    assert_false(matches("A 7 a b a", two));
    assert_false(matches("A 7 a\fc\fd b\f>\f> a", two));
    assert_false(matches("A 7 a >", "{\"name\":\"A\"}"));
    assert_false(matches("AB 7 > >", "{\"name\":\"A\"}"));
    assert_false(matches("A 7 > >", "{\"name\":\"A\",\"external\":{\"api\":\"x\"}}"));
    assert_true(matches("A:jpM4xcq6 7 > >", "{\"name\":\"A\",\"external\":{\"api\":\"x\"}}"));
    assert_false(matches("A:jpM4xcq6 7 > >", "{\"name\":\"A\",\"external\":{\"api\":\"y\"}}"));
}

static void the_subject_shows_whether_a_message_was_sourced(void **state)
{
    (void)state;
    struct json_span plain = json_span_text("{\"subjects\":[\"own.>\"]}");
    struct json_span renaming = json_span_text(
        "{\"subjects\":[\"own.>\"],\"subject_transform\":{\"src\":\"own.>\",\"dest\":\"new.>\"}}");
    assert_true(subject_is_published(plain, "own.a") && subject_is_published(renaming, "new.a"));
    assert_false(subject_is_published(plain, "other.a") ||
                 subject_is_published(renaming, "other.a"));
    assert_false(subject_is_published(json_span_text("{}"), "other.a"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_later_fields_are_optional),
        cmocka_unit_test(a_message_belongs_to_one_entry_of_the_sources),
        cmocka_unit_test(the_subject_shows_whether_a_message_was_sourced),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
