/*
 * test_returning.c - a region returns in turns that no write can slip into, whatever hinders it.
 *
 * The linker gives us the lab's control, its servers' monitoring ports and the clock: behind them stand
 * three servers that take some seconds to learn what moved.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

#include "farshore/base/duration.h"
#include "farshore/base/file.h"
#include "farshore/lab/lab.h"
#include "farshore/lab/lab_return.h"
#include "lab/control/monitor.h"
#include "lab/env/layout.h"
#include "support/cmocka_all.h"

#define SERVERS 3
#define LEARN_NS (4 * NS_PER_S)
#define SAID_BYTES 1024

struct node {
    const char *state;
    int64_t since_ns; /* of its start */
    bool is_fenced;
};

static struct world {
    int64_t now_ns;
    struct node nodes[SERVERS];
    int deaf;        /* never learns; -1 none */
    int64_t over_ns; /* from then on it is to stop; 0 never */
    int most;        /* that ran at once while one of them did not know */
    int timeouts;    /* requests that the supervisor answers too late */
    char said[SAID_BYTES];
} world;
static char dir[64];

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c) */
int64_t __wrap_clock_mono_ns(void);
int __wrap_nanosleep(const struct timespec *time, struct timespec *rest);
enum fs_status __wrap_lab_fault(const char *in, int argc, const char *const *argv, char *reply,
                                size_t reply_bytes, struct err *err);
enum fs_status __wrap_lab_status(const char *in, char **json_out, struct err *err);
bool __wrap_monitor_get(int port, const char *path, int timeout_ms, struct strbuf *out);

int64_t __wrap_clock_mono_ns(void)
{
    return world.now_ns;
}

static bool runs(const struct node *node)
{
    return strcmp(node->state, "running") == 0;
}

/* Time passes: who runs learns, and how many run beside one that does not know is noted. */
int __wrap_nanosleep(const struct timespec *time, struct timespec *rest)
{
    int running = 0;
    bool is_open = false;
    (void)rest;
    world.now_ns += time->tv_sec * NS_PER_S + time->tv_nsec;
    for (int i = 0; i < SERVERS; i++) {
        struct node *node = &world.nodes[i];
        bool has_learnt = i != world.deaf && world.now_ns - node->since_ns >= LEARN_NS;
        node->is_fenced = node->is_fenced || (runs(node) && has_learnt);
        running += runs(node) ? 1 : 0;
        is_open = is_open || (runs(node) && !node->is_fenced);
    }
    world.most = is_open && running > world.most ? running : world.most;
    return 0;
}

enum fs_status __wrap_lab_fault(const char *in, int argc, const char *const *argv, char *reply,
                                size_t reply_bytes, struct err *err)
{
    (void)in;
    (void)reply;
    (void)reply_bytes;
    assert_int_equal(argc, 2);
    if (world.timeouts > 0) {
        world.timeouts--;
        return err_set(err, ST_TIMEOUT, "the lab does not answer");
    }
    const char *node = strchr(argv[1], '/');
    for (int i = 0; i < SERVERS; i++) {
        bool is_meant = node == NULL || node[strlen(node) - 1] == '1' + i;
        const char *state = strcmp(argv[0], "start") == 0 ? "running" : "stopped";
        if (is_meant && strcmp(world.nodes[i].state, state) != 0) {
            world.nodes[i].state = state;
            world.nodes[i].since_ns = world.now_ns;
        }
    }
    return ST_OK;
}

enum fs_status __wrap_lab_status(const char *in, char **json_out, struct err *err)
{
    char text[512] = "{\"nodes\":[";
    (void)in;
    (void)err;
    for (int i = 0; i < SERVERS; i++) {
        size_t used = strlen(text);
        (void)snprintf(text + used, sizeof(text) - used,
                       "%s{\"name\":\"rg1-n%d\",\"state\":\"%s\"}", i > 0 ? "," : "", i + 1,
                       world.nodes[i].state);
    }
    (void)strcat(text, "]}");
    *json_out = strdup(text);
    return ST_OK;
}

bool __wrap_monitor_get(int port, const char *path, int timeout_ms, struct strbuf *out)
{
    const struct node *node = &world.nodes[(port - 20000) / 8];
    (void)timeout_ms;
    strbuf_reset(out);
    strbuf_put(out,
               strstr(path, "/varz") != NULL ? "{\"version\":\"2.15.3\"}"
               : node->is_fenced
                   ? "{\"account_details\":[{\"name\":\"APP\",\"stream_detail\":[{\"name\":\"A\","
                     "\"config\":{\"subjects\":[\"_FENCED.A.>\"]}}]}]}"
                   : "{\"account_details\":[{\"name\":\"APP\",\"stream_detail\":[{\"name\":\"A\","
                     "\"config\":{\"subjects\":[\"a.>\"]}}]}]}");
    return runs(node);
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c) */

static int setup(void **state)
{
    struct lab_layout layout = {.base_port = 20000, .nats_server = "/bin/true"};
    (void)state;
    world = (struct world){.now_ns = NS_PER_S, .deaf = -1};
    for (int i = 0; i < SERVERS; i++) {
        world.nodes[i].state = "stopped";
    }
    (void)snprintf(dir, sizeof(dir), "/tmp/farshore-return-XXXXXX");
    if (mkdtemp(dir) == NULL) {
        return 1;
    }
    layout_build(&layout, LAB_TOPOLOGY_3_3_1);
    (void)snprintf(layout.dir, sizeof(layout.dir), "%s", dir);
    return layout_save(&layout, NULL) == ST_OK ? 0 : 1;
}

static int teardown(void **state)
{
    (void)state;
    return dir_remove_tree("/tmp", strrchr(dir, '/') + 1, NULL) == ST_OK ? 0 : 1;
}

static bool is_over(void *context)
{
    (void)context;
    return world.over_ns > 0 && world.now_ns >= world.over_ns;
}

static void told(void *context, const struct lab_return_progress *progress)
{
    size_t used = strlen(world.said);
    (void)context;
    (void)snprintf(world.said + used, sizeof(world.said) - used, "%s%s ", progress->step,
                   progress->is_done ? "" : "!");
}

static enum fs_status come_back(uint32_t replicas, struct err *err)
{
    struct return_stream stream = {.account = "APP", .stream = "A", .replicas = replicas};
    const struct lab_return_options options = {.dir = dir,
                                               .region = "rg1",
                                               .streams = &stream,
                                               .stream_count = 1,
                                               .wait_ns = 60 * NS_PER_S,
                                               .is_over = is_over,
                                               .on_progress = told};
    return lab_return(&options, err);
}

static void all_run(void)
{
    for (int i = 0; i < SERVERS; i++) {
        assert_string_equal(world.nodes[i].state, "running");
        assert_true(world.nodes[i].is_fenced);
    }
}

static void each_is_alone_until_it_knows(void **state)
{
    (void)state;
    assert_int_equal(come_back(3, NULL), ST_OK);
    assert_string_equal(world.said, "alone:rg1-n1 alone:rg1-n2 alone:rg1-n3 together:rg1-n1 "
                                    "together:rg1-n2 together:rg1-n3 ");
    assert_int_equal(world.most, 1);
    all_run();
}

static void one_that_runs_from_an_earlier_time_goes_first(void **state)
{
    (void)state;
    world.nodes[1].state = "running";
    assert_int_equal(come_back(3, NULL), ST_OK);
    assert_non_null(strstr(world.said, "alone:rg1-n2 alone:rg1-n1 alone:rg1-n3"));
    assert_int_equal(world.most, 1);
}

static void a_frozen_one_does_not_go_on(void **state)
{
    (void)state;
    world.nodes[0].state = world.nodes[1].state = world.nodes[2].state = "frozen";
    assert_int_equal(come_back(3, NULL), ST_OK);
    assert_int_equal(world.most, 1);
    all_run();
}

static void one_that_does_not_learn_is_named(void **state)
{
    struct err err = {0};
    (void)state;
    world.deaf = 1;
    assert_int_equal(come_back(3, &err), ST_TIMEOUT);
    assert_non_null(strstr(err.text, "rg1-n2 has the old subjects of A"));
    assert_string_equal(world.said, "alone:rg1-n1 alone:rg1-n2! ");
    assert_string_equal(world.nodes[2].state, "stopped");
}

static void told_to_stop_it_leaves_none_running(void **state)
{
    struct err err = {0};
    (void)state;
    world.over_ns = world.now_ns + LEARN_NS + 2 * NS_PER_S;
    assert_int_equal(come_back(3, &err), ST_AGAIN);
    assert_string_equal(err.text, "interrupted by a signal");
    for (int i = 0; i < SERVERS; i++) {
        assert_string_equal(world.nodes[i].state, "stopped");
    }
    world.over_ns = 0;
    assert_int_equal(come_back(3, NULL), ST_OK);
    all_run();
}

static void those_that_run_together_are_waited_for(void **state)
{
    (void)state;
    world.nodes[0].state = world.nodes[2].state = "running";
    assert_int_equal(come_back(3, NULL), ST_OK);
    assert_string_equal(world.said, "late:rg1 together:rg1-n1 together:rg1-n2 together:rg1-n3 ");
    all_run();
}

static void a_busy_supervisor_is_asked_again(void **state)
{
    (void)state;
    world.timeouts = 3;
    assert_int_equal(come_back(3, NULL), ST_OK);
    all_run();
}

/* A stream with one replica leads itself: what its server knew of the meta group has to go. */
static void return_without_meta_state(const char *system_account)
{
    char path[256];
    char text[256];
    struct stat info;
    for (int i = 1; i <= SERVERS; i++) {
        const char *const folders[] = {"", "jetstream", system_account, "_js_", "_meta_", "msgs"};
        size_t used = (size_t)snprintf(path, sizeof(path), "%s/s%d", dir, i);
        for (size_t f = 0; f < sizeof(folders) / sizeof(folders[0]); f++) {
            used += (size_t)snprintf(path + used, sizeof(path) - used, "/%s", folders[f]);
            assert_int_equal(mkdir(path, 0700), 0);
        }
        int length =
            snprintf(text, sizeof(text), "jetstream {\n  store_dir: \"%s/s%d\"\n}\n", dir, i);
        (void)snprintf(path, sizeof(path), "rg1-n%d.conf", i);
        assert_int_equal(dir_write(dir, path, text, (size_t)length, NULL), ST_OK);
    }
    assert_int_equal(come_back(1, NULL), ST_OK);
    assert_non_null(strstr(world.said, "forget:rg1-n1 forget:rg1-n2 forget:rg1-n3 together:"));
    (void)snprintf(path, sizeof(path), "%s/s2/jetstream/%s/_js_/_meta_/msgs", dir, system_account);
    assert_int_not_equal(stat(path, &info), 0);
    (void)snprintf(path, sizeof(path), "%s/s2/jetstream/%s/_js_/_meta_", dir, system_account);
    assert_int_equal(stat(path, &info), 0);
}

static void one_replica_returns_without_meta_state(void **state)
{
    (void)state;
    return_without_meta_state("SYS");
}

static void in_operator_mode_meta_state_is_under_the_system_accounts_key(void **state)
{
    struct lab_layout layout;
    (void)state;
    assert_int_equal(layout_load(dir, &layout, NULL), ST_OK);
    layout.has_operator = true;
    (void)strcpy(layout.account_keys[0], "ASYSTEMKEY");
    (void)strcpy(layout.account_keys[1], "AAPPKEY");
    assert_int_equal(layout_save(&layout, NULL), ST_OK);
    return_without_meta_state("ASYSTEMKEY");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(each_is_alone_until_it_knows, setup, teardown),
        cmocka_unit_test_setup_teardown(one_that_runs_from_an_earlier_time_goes_first, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(a_frozen_one_does_not_go_on, setup, teardown),
        cmocka_unit_test_setup_teardown(one_that_does_not_learn_is_named, setup, teardown),
        cmocka_unit_test_setup_teardown(told_to_stop_it_leaves_none_running, setup, teardown),
        cmocka_unit_test_setup_teardown(those_that_run_together_are_waited_for, setup, teardown),
        cmocka_unit_test_setup_teardown(a_busy_supervisor_is_asked_again, setup, teardown),
        cmocka_unit_test_setup_teardown(one_replica_returns_without_meta_state, setup, teardown),
        cmocka_unit_test_setup_teardown(
            in_operator_mode_meta_state_is_under_the_system_accounts_key, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
