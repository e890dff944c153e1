/*
 * test_saved_risks.c - a printed phrase finds its risks again, for an hour.
 */
#include "support/cmocka_all.h"

#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <utime.h>

#include "farshore/base/file.h"
#include "farshore/core/guards/short_phrase.h"
#include "farshore/failover/saved_risks.h"

static void expect_saved(const char *phrase, const char *wanted)
{
    TEXT_BUF(saved);
    saved_risks_read(phrase, &saved);
    assert_string_equal(saved.text, wanted);
}

static void only_the_printed_phrase_finds_them_until_they_expire(void **)
{
    char home[] = "/tmp/farshore-risks-XXXXXX", pattern[64];
    assert_non_null(mkdtemp(home));
    assert_int_equal(setenv("XDG_STATE_HOME", home, 1), 0);
    struct guard_finding row = {
        .id = "G22", .state = GUARD_WARN, .is_waivable = true, .reason.kind = "kind"};
    const struct guard_report report = {.alloc = alloc_heap(), .rows = &row, .count = 1};
    const struct plan plan = {.verb = VERB_FAILOVER, .to = "rg2"};
    TEXT_BUF(risks);
    short_phrase_put_risks(&plan, &report, GUARD_WARN, &risks);
    saved_risks_write(&plan, &report, GUARD_WARN);
    expect_saved("failover rg2 0 accept standby", risks.text);
    expect_saved("failover rg2 1 accept standby", "");

    glob_t files;
    (void)snprintf(pattern, sizeof(pattern), "%s/farshore/phrases/*", home);
    assert_int_equal(glob(pattern, 0, NULL, &files), 0);
    assert_int_equal(utime(files.gl_pathv[0], &(struct utimbuf){1, 1}), 0);
    globfree(&files);
    expect_saved("failover rg2 0 accept standby", "");
    assert_int_equal(dir_remove_tree("/tmp", path_name(home), NULL), ST_OK);
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_the_printed_phrase_finds_them_until_they_expire),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
