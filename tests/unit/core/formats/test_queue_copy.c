/*
 * test_queue_copy.c - the names and configs of a queue's copy and its pages.
 */
#include "support/cmocka_all.h"

#include <string.h>

#include "farshore/core/formats/queue_copy.h"
#include "farshore/core/util/edit.h"

#define MIRROR                                                                                     \
    "{\"name\":\"JOBS_MIRROR\",\"mirror\":{\"name\":\"JOBS\"},\"deny_purge\":true,"                \
    "\"storage\":\"memory\",\"num_replicas\":3,\"placement\":{\"cluster\":\"west\"}}"

static void put_copy(struct strbuf *out)
{
    assert_int_equal(queue_copy_put(json_span_text(MIRROR), "JOBS", "JOBS_COPY", out, NULL), ST_OK);
}

static void a_copy_counts_as_a_mirror_and_does_not_read_its_queue(void **)
{
    TEXT_BUF(copy);
    put_copy(&copy);
    const struct stream_config config = stream_config_of(json_span_buf(&copy));
    assert_true(config.is_queue_copy);
    assert_true(stream_config_mirrors(&config, "JOBS"));
    assert_false(json_has(config.raw, "mirror"));
    assert_false(json_is_true(config.raw, "deny_purge"));
}

static void a_copy_with_the_queues_subjects_is_promoted(void **)
{
    TEXT_BUF(copy);
    TEXT_BUF(promoted);
    put_copy(&copy);
    assert_int_equal(edit_object(copy.text, copy.length, &(struct edit){"subjects", "[\"jobs.>\"]"},
                                 1, &promoted, NULL),
                     ST_OK);
    const struct stream_config config = stream_config_of(json_span_buf(&promoted));
    assert_false(config.is_queue_copy || config.is_mirror);
    assert_true(queue_copy_is_or_was(config.raw));
}

static void the_subject_alone_makes_no_copy(void **)
{
    assert_false(stream_config_of_text("{\"subjects\":[\"_COPY.JOBS_COPY\"]}").is_queue_copy);
}

static void the_pages_are_stored_like_their_copy_and_drop_no_job(void **)
{
    char name[STREAM_NAME_BYTES];
    TEXT_BUF(copy);
    TEXT_BUF(pages);
    put_copy(&copy);
    assert_int_equal(queue_copy_put_pages(json_span_buf(&copy), &pages, NULL), ST_OK);
    const struct stream_config config = stream_config_of(json_span_buf(&pages));
    assert_true(json_get_text(config.name, "", name, sizeof(name)));
    assert_string_equal(name, "FARSHORE_PAGES_JOBS_COPY");
    assert_true(queue_copy_is_pages(name));
    assert_true(config.is_in_memory && config.allow_direct);
    assert_int_equal(config.num_replicas, 3);
    assert_non_null(strstr(pages.text, "\"placement\":{\"cluster\":\"west\"}"));
    assert_non_null(strstr(pages.text, "\"discard\":\"new\""));
}

static void the_two_names_alternate_and_must_fit(void **)
{
    char name[STREAM_NAME_BYTES], longest[STREAM_NAME_BYTES] = {};
    assert_true(queue_copy_other_name("JOBS", "JOBS_COPY", name));
    assert_string_equal(name, "JOBS_COPY2");
    assert_true(queue_copy_other_name("JOBS", "JOBS_COPY2", name));
    assert_string_equal(name, "JOBS_COPY");
    memset(longest, 'a', sizeof(longest) - 1);
    assert_false(queue_copy_other_name(longest, "", name));
    assert_false(queue_copy_pages_name(longest, name));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_copy_counts_as_a_mirror_and_does_not_read_its_queue),
        cmocka_unit_test(a_copy_with_the_queues_subjects_is_promoted),
        cmocka_unit_test(the_subject_alone_makes_no_copy),
        cmocka_unit_test(the_pages_are_stored_like_their_copy_and_drop_no_job),
        cmocka_unit_test(the_two_names_alternate_and_must_fit),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
