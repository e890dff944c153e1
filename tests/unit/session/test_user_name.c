/*
 * test_user_name.c - where the operator's name comes from. The linker replaces getpwuid_r().
 */
#include "support/cmocka_all.h"

#include <pwd.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "farshore/session/user_name.h"

enum database {
    HAS_USER,
    HAS_NO_USER,
    HANGS
};

static _Atomic enum database database;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp,readability-identifier-naming) */
int __wrap_getpwuid_r(uid_t uid, struct passwd *entry, char *texts, size_t bytes,
                      struct passwd **found);
int __wrap_getpwuid_r(uid_t uid, struct passwd *entry, char *texts, size_t bytes,
                      struct passwd **found)
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp,readability-identifier-naming) */
{
    (void)uid;
    (void)bytes;
    while (database == HANGS) {
        (void)pause();
    }
    entry->pw_name = memcpy(texts, "alice", sizeof("alice"));
    *found = database == HAS_USER ? entry : NULL;
    return 0;
}

static const char *read_name(enum database kind, const char *user, const char *logname)
{
    static char name[64];
    database = kind;
    assert_int_equal(setenv("USER", user, 1), 0);
    assert_int_equal(setenv("LOGNAME", logname, 1), 0);
    user_name_read(name, sizeof(name));
    return name;
}

static void the_user_database_comes_first_and_the_uid_last(void **state)
{
    (void)state;
    assert_string_equal(read_name(HAS_USER, "", ""), "alice");
    assert_string_equal(read_name(HAS_USER, "bob", "carol"), "alice");
    assert_string_equal(read_name(HAS_NO_USER, "b\033ob", "carol"), "b\\x1bob");
    assert_string_equal(read_name(HAS_NO_USER, "", "carol"), "carol");
    assert_memory_equal(read_name(HAS_NO_USER, "", ""), "uid ", 4);
}

static void a_directory_service_that_hangs_is_not_waited_for(void **state)
{
    (void)state;
    assert_string_equal(read_name(HANGS, "bob", ""), "bob");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_user_database_comes_first_and_the_uid_last),
        cmocka_unit_test(a_directory_service_that_hangs_is_not_waited_for),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
