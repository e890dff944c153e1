/*
 * test_mount_table.c - when a path is the same file in two mount namespaces.
 */
#include "support/cmocka_all.h"

#include "farshore/base/mount_table.h"

#define MOUNT(device, root, point)                                                                 \
    "30 1 " device " " root " " point " rw shared:1 - ext4 /dev/a rw\n"
#define HOST MOUNT("8:1", "/", "/") MOUNT("8:2", "/", "/var")

static void a_sandbox_that_binds_the_same_folder_agrees(void **state)
{
    (void)state;
    const char *sandbox = MOUNT("8:2", "/lib/nats", "/var/lib/nats")
        HOST MOUNT("8:1", "/tmp/systemd-private/tmp", "/tmp");
    assert_true(mount_tables_agree(HOST, sandbox, "/var/lib/nats"));
    assert_true(mount_tables_agree(HOST, sandbox, "/var/lib/nats/jetstream"));
    assert_true(mount_tables_agree(HOST, sandbox, "/etc/nats-server.conf"));
    assert_true(mount_tables_agree(HOST, sandbox, "/tmpfiles"));
    assert_false(mount_tables_agree(HOST, sandbox, "/tmp/nats"));
}

static void a_container_with_another_volume_does_not(void **state)
{
    (void)state;
    const char *container = MOUNT("0:50", "/", "/") MOUNT("8:2", "/lib/volumes/a", "/var/lib/nats");
    assert_false(mount_tables_agree(HOST, container, "/var/lib/nats/jetstream"));
    assert_false(mount_tables_agree(HOST, container, "/etc/nats-server.conf"));
}

static void a_later_mount_covers_an_earlier_one(void **state)
{
    (void)state;
    assert_false(mount_tables_agree(HOST, HOST MOUNT("0:9", "/", "/var"), "/var/lib/nats"));
    assert_false(mount_tables_agree(HOST, HOST MOUNT("0:9", "/", "/a\\040b"), "/a b/nats"));
    assert_true(mount_tables_agree(HOST, HOST MOUNT("8:1", "/a\\040b", "/a\\040b"), "/a b/nats"));
}

static void an_unknown_location_never_agrees(void **state)
{
    (void)state;
    assert_false(mount_tables_agree("", "", "/var"));
    assert_false(mount_tables_agree("30 1 8:1 /", "30 1 8:1 /", "/var"));
    assert_false(mount_tables_agree(HOST, HOST, "var"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_sandbox_that_binds_the_same_folder_agrees),
        cmocka_unit_test(a_container_with_another_volume_does_not),
        cmocka_unit_test(a_later_mount_covers_an_earlier_one),
        cmocka_unit_test(an_unknown_location_never_agrees),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
