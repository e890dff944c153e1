/*
 * test_observer_orphans.c - when an observer starts `farshore orphans`, and what it logs.
 */
#include "support/cmocka_all.h"

#include "farshore/base/duration.h"
#include "observer/observer_orphans.h"

static int64_t now_ns;

static void note(void *context, enum severity severity, const char *text)
{
    STRBUF_PUT((struct strbuf *)context, severity == SEV_WARN ? "W " : "I ", text, "\n");
}

/* The seconds until the child starts; -1 if it does not within an hour. */
static int run_child(struct observer_orphans *observer, uint64_t work, const char *output)
{
    for (int seconds = 0; seconds < 3600; seconds++, now_ns += NS_PER_S) {
        if (observer_orphans_is_due(observer, work, now_ns)) {
            strbuf_init(&observer->output, alloc_heap());
            strbuf_put(&observer->output, output);
            observer_orphans_finish(observer, now_ns);
            return seconds;
        }
    }
    return -1;
}

static void a_failure_is_logged_once_and_delays_no_new_work(void **state)
{
    struct strbuf notes;
    struct observer_orphans observer = {.note = note, .context = &notes};
    (void)state;
    strbuf_init(&notes, alloc_heap());
    assert_int_equal(run_child(&observer, 0, ""), -1);
    assert_int_equal(run_child(&observer, 1, "failed   A stays: 3 MB free\n"), 0);
    for (int seconds = 4; seconds <= 1024; seconds *= 2) {
        assert_int_equal(run_child(&observer, 1, "failed   A stays: 2 MB free\n"),
                         seconds < 300 ? seconds : 300);
    }
    assert_int_equal(run_child(&observer, 2, "done     B is kept\ndue      more streams\n"), 1);
    assert_int_equal(run_child(&observer, 2, ""), 1);
    assert_string_equal(notes.text, "W A stays: 3 MB free\nI B is kept\n");
    strbuf_destroy(&notes);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_failure_is_logged_once_and_delays_no_new_work),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
