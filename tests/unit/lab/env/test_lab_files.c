/*
 * test_lab_files.c - a lab's directory, its description and its processes.
 */
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "farshore/base/file.h"
#include "lab/auth/server_config.h"
#include "lab/control/clean.h"
#include "lab/control/up.h"
#include "lab/env/layout.h"
#include "lab/env/process.h"
#include "lab/env/server_find.h"
#include "support/cmocka_all.h"

static char dir[64];

static int make_dir(void **state)
{
    (void)state;
    (void)snprintf(dir, sizeof(dir), "/tmp/farshore-files-XXXXXX");
    return mkdtemp(dir) == NULL;
}

static int drop_dir(void **state)
{
    (void)state;
    const char *slash = strrchr(dir, '/');
    return dir_remove_tree("/tmp", slash + 1, NULL) == ST_OK ? 0 : 1;
}

static void a_layout_is_saved_and_loaded(void **state)
{
    struct lab_layout layout = {.base_port = 15000, .rate_per_s = 7, .extra_streams = 3};
    struct lab_layout loaded;

    (void)state;
    (void)snprintf(layout.dir, sizeof(layout.dir), "%s", dir);
    (void)snprintf(layout.nats_server, sizeof(layout.nats_server), "/opt/nats server");
    layout_build(&layout, LAB_TOPOLOGY_3_3);
    assert_int_equal(layout_save(&layout, NULL), ST_OK);
    assert_int_equal(layout_load(dir, &loaded, NULL), ST_OK);
    assert_int_equal(loaded.base_port, 15000);
    assert_int_equal(loaded.node_count, 6);
    assert_int_equal(loaded.rate_per_s, 7);
    assert_string_equal(loaded.nats_server, "/opt/nats server");
    assert_false(layout_has_dns(&loaded));
    (void)snprintf(layout.dns_servers, sizeof(layout.dns_servers), "/opt/dns servers");
    assert_int_equal(layout_save(&layout, NULL), ST_OK);
    assert_int_equal(layout_load(dir, &loaded, NULL), ST_OK);
    assert_true(layout_has_dns(&loaded));
    assert_string_equal(loaded.dns_servers, "/opt/dns servers");
    assert_int_equal(layout_find_node(&loaded, "ns1"), 6);
    assert_int_equal(dir_write(dir, "lab.conf", "version 2\n", 10, NULL), ST_OK);
    assert_int_equal(layout_load(dir, &loaded, NULL), ST_CORRUPT);
}

static void ports_of_a_block_never_collide(void **state)
{
    struct lab_layout layout = {.base_port = 20000};
    bool is_used[LAB_BLOCK_PORTS] = {false};

    (void)state;
    layout_build(&layout, LAB_TOPOLOGY_3_3_1);
    for (int node = 0; node < layout.node_count; node++) {
        for (int port = LAB_PORT_CLIENT; port <= LAB_PORT_WAN_CLIENT; port++) {
            int at = layout_node_port(&layout, node, (enum lab_port)port) - layout.base_port;
            assert_in_range(at, 0, LAB_BLOCK_PORTS - 1);
            assert_false(is_used[at]);
            is_used[at] = true;
        }
    }
    int rest[] = {layout_endpoint_port(&layout, 0),
                  layout_endpoint_port(&layout, 1),
                  layout_endpoint_wan_port(&layout, 0),
                  layout_endpoint_wan_port(&layout, 1),
                  layout_control_port(&layout),
                  layout_dns_port(&layout, LAB_DNS_PRIMARY),
                  layout_dns_port(&layout, LAB_DNS_SECONDARY),
                  layout_dns_port(&layout, LAB_DNS_NODE),
                  layout_dns_port(&layout, LAB_DNS_RESOLVER),
                  layout_dns_port(&layout, LAB_DNS_API),
                  layout_dns_port(&layout, LAB_DNS_NODE_API),
                  layout_public_port(&layout, 0),
                  layout_public_port(&layout, 1),
                  layout_public_port(&layout, 2),
                  layout_public_api_port(&layout)};
    for (size_t i = 0; i < sizeof(rest) / sizeof(rest[0]); i++) {
        assert_in_range(rest[i], 20000, 20000 + LAB_BLOCK_PORTS - 1);
        assert_false(is_used[rest[i] - 20000]);
        is_used[rest[i] - 20000] = true;
    }
}

static void gateways_know_only_the_proxys_ports(void **state)
{
    struct lab_layout layout = {.base_port = 20000};
    char text[16384];
    char port[32];
    size_t length = 0;

    (void)state;
    (void)snprintf(layout.dir, sizeof(layout.dir), "%s", dir);
    layout_build(&layout, LAB_TOPOLOGY_3_3_1);
    assert_int_equal(server_config_write(&layout, 0, "/store", NULL), ST_OK);
    assert_int_equal(dir_read(dir, "rg1-n1.conf", text, sizeof(text), &length, NULL), ST_OK);
    for (int node = 1; node < layout.node_count; node++) {
        (void)snprintf(port, sizeof(port), ":%d\"",
                       layout_node_port(&layout, node, LAB_PORT_GATEWAY));
        assert_null(strstr(text, port));
    }
    /* Routes and gateway URLs together are the meta group's first size: 3 + 4. */
    int urls = 0;
    for (const char *at = strstr(text, "nats://"); at != NULL; at = strstr(at + 1, "nats://")) {
        urls++;
    }
    assert_int_equal(urls, 7);
}

static void the_consoles_configuration_goes_through_the_proxy(void **state)
{
    struct lab_layout layout = {.base_port = 20000};
    char text[16384];
    size_t length = 0;

    (void)state;
    (void)snprintf(layout.dir, sizeof(layout.dir), "%s", dir);
    layout_build(&layout, LAB_TOPOLOGY_3_3_1);
    assert_int_equal(up_write_files(&layout, NULL), ST_OK);
    assert_int_equal(dir_read(dir, "farshore.yaml", text, sizeof(text), &length, NULL), ST_OK);
    assert_non_null(strstr(text, "urls: [\"nats://127.0.0.1:20005\", \"nats://127.0.0.1:20013\""));
    assert_non_null(strstr(text, "role: arbiter"));
    assert_non_null(strstr(text, "lock: {region: rg2}"));
    assert_null(strstr(text, "password: "));
    assert_int_equal(dir_read(dir, "password.view", text, sizeof(text), &length, NULL), ST_OK);
    assert_string_equal(text, "view");
}

static void cleaning_keeps_the_logs_and_what_is_not_the_labs(void **state)
{
    char path[128];

    (void)state;
    (void)snprintf(path, sizeof(path), "%s/logs", dir);
    assert_int_equal(dir_make_private(path, NULL), ST_OK);
    assert_int_equal(dir_write(dir, "lab.conf", "", 0, NULL), ST_OK);
    assert_int_equal(dir_write(dir, "rg3-n1.conf", "", 0, NULL), ST_OK);
    assert_int_equal(dir_write(dir, "mine.txt", "", 0, NULL), ST_OK);
    assert_int_equal(clean_dir(dir, NULL), ST_OK);
    assert_false(dir_has(dir, "lab.conf"));
    assert_false(dir_has(dir, "rg3-n1.conf"));
    assert_true(dir_has(dir, "mine.txt"));
    assert_true(dir_has(dir, "logs"));
}

static void a_process_is_known_by_its_start_time(void **state)
{
    const char *argv[] = {"sleep", "100", NULL};
    struct process_spawn spawn = {
        .path = "/bin/sleep", .argv = argv, .stdin_fd = -1, .stdout_fd = -1, .stderr_fd = -1};
    struct process_id id;
    struct process_id loaded[4];

    (void)state;
    assert_int_equal(process_spawn(&spawn, "sleeper", &id, NULL), ST_OK);
    assert_true(process_is_alive(&id));
    struct process_id other = id;
    other.start_ticks++;
    assert_false(process_is_alive(&other));
    assert_false(process_signal(&other, SIGKILL));
    assert_true(process_is_alive(&id));
    assert_int_equal(process_save(dir, &id, 1, NULL), ST_OK);
    assert_int_equal(process_load(dir, loaded, 4), 1);
    assert_string_equal(loaded[0].name, "sleeper");
    assert_int_equal(loaded[0].start_ticks, id.start_ticks);
    assert_false(process_wait_gone(&id, 0));
    assert_true(process_signal(&id, SIGKILL));
    assert_true(process_wait_gone(&id, 5000));
    assert_int_equal(waitpid(id.pid, NULL, 0), id.pid);
    assert_false(process_is_alive(&id));
}

static void versions_compare_by_number(void **state)
{
    (void)state;
    assert_true(server_compare_versions("2.9.10", "2.15.2") < 0);
    assert_true(server_compare_versions("2.10.0", "2.9.99") > 0);
    assert_int_equal(server_compare_versions("2.12.1", "2.12.1"), 0);
    assert_true(server_compare_versions("2.12.0-RC.1", "2.12.0") < 0);
}

/* A script in the test's folder that reports a version; one that fails if version is NULL. */
static void add_server(const char *folder, const char *name, const char *version)
{
    char path[256];
    (void)snprintf(path, sizeof(path), "%s/%s", dir, folder);
    (void)mkdir(path, 0700);
    (void)snprintf(path, sizeof(path), "%s/%s/%s", dir, folder, name);
    int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC, 0700);
    assert_true(dprintf(fd, "#!/bin/sh\necho nats-server: v%s\nexit %d\n",
                        version != NULL ? version : "99.0.0", version == NULL) > 0);
    assert_int_equal(close(fd), 0);
}

static void expect_server(const char *version)
{
    char path[LAB_PATH_BYTES], found[32];
    assert_int_equal(server_find(NULL, path, sizeof(path), found, sizeof(found), NULL), ST_OK);
    assert_string_equal(found, version);
}

/* The versions are above those of any server that is installed. */
static void the_newest_server_that_runs_is_chosen_unless_one_is_named(void **state)
{
    char text[256];
    (void)state;
    (void)snprintf(text, sizeof(text), "%s/first:%s/second", dir, dir);
    assert_int_equal(setenv("PATH", text, 1), 0);
    assert_int_equal(setenv("XDG_CACHE_HOME", dir, 1), 0);
    assert_int_equal(unsetenv("FARSHORE_NATS_SERVER"), 0);
    add_server("first", "nats-server", "9.9.10");
    add_server("second", "nats-server", "9.10.2");
    expect_server("9.10.2");

    add_server("farshore", "other", NULL);
    add_server("farshore/servers", "nats-server-9.9.11", "9.9.11");
    add_server("farshore/servers", "nats-server-99.0.0", NULL);
    expect_server("9.10.2");
    add_server("farshore/servers", "nats-server-9.12.0", "9.12.0");
    expect_server("9.12.0");

    (void)snprintf(text, sizeof(text), "%s/first/nats-server", dir);
    assert_int_equal(setenv("FARSHORE_NATS_SERVER", text, 1), 0);
    expect_server("9.9.10");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_layout_is_saved_and_loaded, make_dir, drop_dir),
        cmocka_unit_test(ports_of_a_block_never_collide),
        cmocka_unit_test_setup_teardown(gateways_know_only_the_proxys_ports, make_dir, drop_dir),
        cmocka_unit_test_setup_teardown(the_consoles_configuration_goes_through_the_proxy, make_dir,
                                        drop_dir),
        cmocka_unit_test_setup_teardown(cleaning_keeps_the_logs_and_what_is_not_the_labs, make_dir,
                                        drop_dir),
        cmocka_unit_test_setup_teardown(a_process_is_known_by_its_start_time, make_dir, drop_dir),
        cmocka_unit_test(versions_compare_by_number),
        cmocka_unit_test_setup_teardown(the_newest_server_that_runs_is_chosen_unless_one_is_named,
                                        make_dir, drop_dir),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
