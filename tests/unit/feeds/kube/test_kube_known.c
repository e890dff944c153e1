/*
 * test_kube_known.c - the table of reported objects: changes, removal, sweeps and its limit.
 */
#include "feeds/kube/kube_known.h"

#include <stdio.h>

#include "farshore/core/events/events_kube.h"

#include "support/cmocka_all.h"

static enum kube_known_change put_numbered(struct kube_known *known, int number)
{
    char name[16];
    snprintf(name, sizeof(name), "app-%d", number);
    return kube_known_put(known, "shop", name, 1);
}

static void count_gone(void *context, const char *namespace, const char *name)
{
    assert_string_equal(namespace, "shop");
    assert_memory_equal(name, "app-", 4);
    ++*(int *)context;
}

static void an_object_is_its_namespace_and_name(void **state)
{
    struct kube_known known = {0};
    (void)state;
    assert_false(kube_known_remove(&known, "ab", "c"));
    assert_int_equal(kube_known_put(&known, "ab", "c", 0), KUBE_KNOWN_CHANGED);
    assert_int_equal(kube_known_put(&known, "a", "bc", 0), KUBE_KNOWN_CHANGED);
    assert_int_equal(kube_known_put(&known, "ab", "c", 0), KUBE_KNOWN_SAME);
    assert_int_equal(kube_known_put(&known, "ab", "c", 1), KUBE_KNOWN_CHANGED);
    assert_true(kube_known_remove(&known, "ab", "c"));
    assert_false(kube_known_remove(&known, "ab", "c"));
    assert_int_equal(kube_known_put(&known, "ab", "c", 1), KUBE_KNOWN_CHANGED);
    kube_known_clear(&known);
}

static void a_sweep_removes_what_the_last_list_lacked(void **state)
{
    struct kube_known known = {0};
    int gone = 0;
    (void)state;
    for (int i = 0; i < 1000; i++) {
        assert_int_equal(put_numbered(&known, i), KUBE_KNOWN_CHANGED);
    }
    known.generation++;
    for (int i = 0; i < 1000; i += 4) {
        assert_int_equal(put_numbered(&known, i), KUBE_KNOWN_SAME);
    }
    kube_known_sweep(&known, count_gone, &gone);
    assert_int_equal(gone, 750);
    for (int i = 0; i < 1000; i++) {
        assert_int_equal(put_numbered(&known, i),
                         i % 4 == 0 ? KUBE_KNOWN_SAME : KUBE_KNOWN_CHANGED);
    }
    kube_known_clear(&known);
}

static void a_full_table_still_updates_what_it_has(void **state)
{
    struct kube_known known = {0};
    (void)state;
    for (int i = 0; i < KUBE_OBJECTS_MOST; i++) {
        assert_int_equal(put_numbered(&known, i), KUBE_KNOWN_CHANGED);
    }
    assert_int_equal(put_numbered(&known, KUBE_OBJECTS_MOST), KUBE_KNOWN_FULL);
    assert_int_equal(kube_known_put(&known, "shop", "app-0", 2), KUBE_KNOWN_CHANGED);
    kube_known_clear(&known);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_object_is_its_namespace_and_name),
        cmocka_unit_test(a_sweep_removes_what_the_last_list_lacked),
        cmocka_unit_test(a_full_table_still_updates_what_it_has),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
