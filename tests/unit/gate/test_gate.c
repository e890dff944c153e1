/*
 * test_gate.c - when the gate has enough replies, what it finds superseded, and what it renames.
 */
#include "support/cmocka_all.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "farshore/base/array.h"
#include "farshore/base/duration.h"
#include "gate/gate_aside.h"
#include "gate/gate_process.h"

#define OLD "2026-01-01T00:00:00Z"
#define NEW "2026-02-01T00:00:00Z"
#define STREAM(name, created, config)                                                              \
    "{\"name\":\"" name "\",\"created\":\"" created "\",\"config\":{" config "}}"
#define NEW_ORDERS STREAM("ORDERS", NEW, "\"subjects\":[\"orders.>\"]")
#define NEW_MIRROR(created)                                                                        \
    STREAM("ORDERS_MIRROR", created,                                                               \
           "\"mirror\":{\"name\":\"ORDERS\"},\"metadata\":{"                                       \
           "\"farshore.home\":\"{\\\"cluster\\\":\\\"east\\\"}\","                                 \
           "\"farshore.tail\":\"{\\\"after_seq\\\":41,\\\"lost_at_least\\\":0}\"}")
#define PROMOTED_JOBS STREAM("JOBS_MIRROR", OLD, "\"subjects\":[\"jobs.*\"]")
#define PEER(name, active) "{\"name\":\"" name "\",\"active\":" active "}"
#define EAST_2_ID "prDk1ikP"
#define WEST_1_ID "TWOmTRhU"
#define WEST_2_ID "2eapBaq0"
#define ASIDE "set-aside/streams/SHOP/ORDERS/20260201T000000.000Z-1"

struct scene {
    char dir[64];
    struct gate_replies replies;
    struct gate_store store;
};

static int renames_left = -1; /* until one fails; negative: none does */

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */
int __real_rename(const char *from, const char *to);
int __wrap_rename(const char *from, const char *to);
int __wrap_rename(const char *from, const char *to)
{
    if (renames_left-- == 0) {
        errno = EIO;
        return -1;
    }
    return __real_rename(from, to);
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

/* The region is the name up to its dash. */
static void reply(struct scene *scene, const char *name, const char *leader, const char *peers,
                  const char *streams)
{
    char text[2048];
    int length = snprintf(
        text, sizeof(text),
        "{\"server\":{\"name\":\"%s\",\"cluster\":\"%.*s\",\"ver\":\"2.12.15\"},\"data\":{"
        "\"meta_cluster\":{\"leader\":\"%s\",\"cluster_size\":5,\"replicas\":[%s]},"
        "\"account_details\":[{\"name\":\"SHOP\",\"id\":\"SHOP\",\"stream_detail\":[%s]}]}}",
        name, (int)strcspn(name, "-"), name, leader, peers, streams);
    gate_replies_take(&scene->replies, text, (size_t)length);
}

static void put(const struct scene *scene, const char *path, const char *text)
{
    char whole[FILE_PATH_BYTES], folder[FILE_PATH_BYTES];
    (void)snprintf(whole, sizeof(whole), "%s/jetstream/%s", scene->dir, path);
    path_parent(folder, whole);
    assert_true(dir_make_all(folder));
    assert_int_equal(dir_write(folder, path_name(whole), text, strlen(text), NULL), ST_OK);
}

static bool has(const struct scene *scene, const char *path)
{
    char whole[FILE_PATH_BYTES];
    (void)snprintf(whole, sizeof(whole), "%s/%s", scene->dir, path);
    return access(whole, F_OK) == 0;
}

static void fill_store(const struct scene *scene)
{
    put(scene, "SHOP/streams/ORDERS/meta.inf",
        "{\"Created\":\"" OLD "\",\"subjects\":[\"orders.>\"]}");
    put(scene, "SHOP/streams/ORDERS/msgs/1.blk", "");
    put(scene, "SHOP/streams/JOBS/meta.inf", "{\"Created\":\"" OLD "\",\"subjects\":[\"jobs.>\"]}");
    put(scene, "SHOP/streams/JOBS/msgs/1.blk", "");
    put(scene, "SHOP/streams/LOCAL/meta.inf", "{\"Created\":\"" OLD "\",\"subjects\":[\"local\"]}");
    put(scene, "OTHER/streams/ORDERS/meta.inf",
        "{\"Created\":\"" OLD "\",\"subjects\":[\"orders.>\"]}");
    put(scene, "SYS/_js_/_meta_/msgs/1.blk", "");
    put(scene, "SYS/_js_/_meta_/snapshots/snap.1.1", "");
    put(scene, "SYS/_js_/_meta_/peers.idx", "");
}

static bool compare(struct scene *scene)
{
    gate_store_end(&scene->store);
    ready_facts_settle(&scene->replies.others);
    assert_int_equal(gate_store_locate(&scene->store, scene->dir, NULL), ST_OK);
    assert_int_equal(gate_store_read(&scene->store, NULL, NULL), ST_OK);
    return gate_store_compare(&scene->store, &scene->replies);
}

static enum fs_status set_aside(const struct scene *scene)
{
    bool are_groups_known = false;
    return gate_set_aside(&scene->store, NULL, &are_groups_known, NULL);
}

static void empty_store(const struct scene *scene)
{
    assert_int_equal(dir_remove_tree(scene->dir, "jetstream", NULL), ST_OK);
    assert_int_equal(dir_remove_tree(scene->dir, "set-aside", NULL), ST_OK);
}

static int begin(void **state)
{
    struct scene *scene = calloc(1, sizeof(*scene));
    assert_non_null(scene);
    text_copy(scene->dir, sizeof(scene->dir), "/tmp/farshore-gate-XXXXXX");
    assert_non_null(mkdtemp(scene->dir));
    gate_replies_begin(&scene->replies, "east", "east-1");
    fill_store(scene);
    *state = scene;
    return 0;
}

static int end(void **state)
{
    struct scene *scene = *state;
    empty_store(scene);
    assert_int_equal(rmdir(scene->dir), 0);
    gate_store_end(&scene->store);
    gate_replies_end(&scene->replies);
    free(scene);
    return 0;
}

static void all_servers_but_one_are_enough_without_a_leader(void **state)
{
    struct scene *scene = *state;
    reply(scene, "east-2", "", "", "");
    assert_false(gate_replies_are_complete(&scene->replies, true));
    reply(scene, "west-1", "", "", "");
    reply(scene, "west-1", "", "", "");
    assert_false(gate_replies_are_complete(&scene->replies, true));
    reply(scene, "west-2", "", "", "");
    assert_false(gate_replies_are_complete(&scene->replies, false));
    assert_true(gate_replies_are_complete(&scene->replies, true));
    reply(scene, "judge-1", "", "", "");
    assert_true(gate_replies_are_complete(&scene->replies, false));
    assert_false(gate_replies_have_quorum(&scene->replies));
}

static void a_peer_in_contact_with_the_leader_is_awaited(void **state)
{
    struct scene *scene = *state;
    reply(scene, "west-1", "west-1", PEER("west-2", "1000") "," PEER("east-1", "1000"), "");
    reply(scene, "judge-1", "west-1", "", "");
    reply(scene, "east-2", "west-1", "", "");
    assert_false(gate_replies_are_complete(&scene->replies, true));
    assert_false(gate_replies_have_quorum(&scene->replies)); /* east-2 does not count */
    reply(scene, "west-2", "west-1", "", "");
    assert_true(gate_replies_are_complete(&scene->replies, false));
    assert_true(gate_replies_have_quorum(&scene->replies));
}

static void dead_peers_are_not_awaited(void **state)
{
    struct scene *scene = *state;
    reply(scene, "west-1", "west-1", PEER("east-2", "9000000000") "," PEER("east-1", "1000"), "");
    reply(scene, "west-2", "west-1", "", "");
    reply(scene, "judge-1", "west-1", "", "");
    assert_true(gate_replies_are_complete(&scene->replies, false));
}

static void mirrors_moves_and_the_own_region_supersede_nothing(void **state)
{
    struct scene *scene = *state;
    reply(scene, "west-1", "", "", STREAM("JOBS_MIRROR", NEW, "\"mirror\":{\"name\":\"JOBS\"}"));
    reply(scene, "west-2", "", "", STREAM("LOCAL", OLD, "\"subjects\":[\"local\"]"));
    reply(scene, "east-2", "", "", NEW_ORDERS);
    assert_false(compare(scene));
}

static void a_failover_since_the_last_write_outdates_the_meta_state(void **state)
{
    struct scene *scene = *state;
    reply(scene, "west-1", "", "", NEW_MIRROR(NEW));
    assert_false(compare(scene));
    gate_replies_end(&scene->replies);
    gate_replies_begin(&scene->replies, "east", NULL);
    reply(scene, "west-1", "", "", NEW_MIRROR("2200-01-01T00:00:00Z"));
    assert_true(compare(scene));
    assert_int_equal(set_aside(scene), ST_OK);
    assert_true(has(scene, "jetstream/SHOP/streams/ORDERS/meta.inf"));
    assert_false(compare(scene));
}

static void assert_set_aside(struct scene *scene)
{
    static const char *const gone[] = {
        "jetstream/SHOP/streams/ORDERS", "jetstream/SHOP/streams/JOBS/meta.inf",
        "jetstream/SYS/_js_/_meta_/msgs", "jetstream/SYS/_js_/_meta_/snapshots"};
    static const char *const kept[] = {
        "jetstream/SHOP/streams/JOBS/msgs/1.blk", "jetstream/SHOP/streams/LOCAL/meta.inf",
        "jetstream/OTHER/streams/ORDERS/meta.inf", "jetstream/SYS/_js_/_meta_/peers.idx"};
    char path[FILE_PATH_BYTES];
    struct strbuf record;
    for (size_t i = 0; i < ARRAY_COUNT(gone); i++) {
        assert_false(has(scene, gone[i]));
        assert_true(has(scene, kept[i]));
    }
    assert_true(has(scene, ASIDE "/stream/msgs/1.blk"));
    strbuf_init(&record, alloc_heap());
    (void)snprintf(path, sizeof(path), "%s/" ASIDE "/replaced.json", scene->dir);
    assert_int_equal(file_read(path, FILE_REGULAR, 100, &record, NULL), ST_OK);
    assert_string_equal(record.text, "{\"version\":1,\"after_seq\":41}");
    strbuf_destroy(&record);
    assert_false(compare(scene));
}

static void a_gate_that_ends_at_any_rename_is_finished_by_the_next(void **state)
{
    struct scene *scene = *state;
    int interruptions = 0;
    reply(scene, "west-1", "", "", NEW_ORDERS "," NEW_MIRROR(NEW) "," PROMOTED_JOBS);
    for (bool is_whole = false; !is_whole; interruptions++) {
        assert_true(compare(scene));
        renames_left = interruptions;
        is_whole = set_aside(scene) == ST_OK;
        renames_left = -1;
        if (!is_whole) {
            assert_true(compare(scene));
            assert_int_equal(set_aside(scene), ST_OK);
        }
        assert_set_aside(scene);
        empty_store(scene);
        fill_store(scene);
    }
    assert_true(interruptions > 4);
}

static void a_store_from_a_backup_overwrites_nothing(void **state)
{
    struct scene *scene = *state;
    reply(scene, "west-1", "", "", NEW_ORDERS);
    assert_true(compare(scene));
    assert_int_equal(gate_link_aside(&scene->store, NULL, NULL), ST_OK);
    assert_true(has(scene, "jetstream/SHOP/streams/ORDERS/msgs/1.blk"));
    assert_true(has(scene, "jetstream/SYS/_js_/_meta_/msgs/1.blk"));
    assert_true(compare(scene));
    assert_int_equal(set_aside(scene), ST_OK);
    assert_true(has(scene, ASIDE "/stream/msgs/1.blk"));
    assert_true(
        has(scene, "set-aside/streams/SHOP/ORDERS/20260201T000000.000Z-2/stream/msgs/1.blk"));
}

static void the_placements_tell_the_region_only_if_they_agree(void **state)
{
    struct scene *scene = *state;
    (void)compare(scene);
    assert_false(gate_store_is_placed_in(&scene->store, "east"));
    put(scene, "SHOP/streams/A/meta.inf", "{\"placement\":{\"cluster\":\"east\"}}");
    (void)compare(scene);
    assert_true(gate_store_is_placed_in(&scene->store, "east"));
    assert_false(gate_store_is_placed_in(&scene->store, "west"));
    put(scene, "SHOP/streams/MOVING/meta.inf", "{\"placement\":{\"cluster\":\"west\"}}");
    (void)compare(scene);
    assert_false(gate_store_is_placed_in(&scene->store, "east"));
}

static void a_process_with_an_open_file_is_found(void **state)
{
    struct scene *scene = *state;
    char path[FILE_PATH_BYTES];
    int ends[2];
    (void)compare(scene);
    assert_int_equal(gate_find_process(scene->store.root, true), 0);
    (void)snprintf(path, sizeof(path), "%s/jetstream/SYS/_js_/_meta_/peers.idx", scene->dir);
    FILE *file = fopen(path, "re");
    assert_non_null(file);
    assert_int_equal(pipe(ends), 0);
    pid_t child = fork();
    if (child == 0) {
        close(ends[1]);
        _exit((int)read(ends[0], path, 1));
    }
    assert_int_equal(gate_find_process(scene->store.root, true), child);
    assert_int_equal(gate_find_process(scene->store.root, false), 0);
    close(ends[0]);
    close(ends[1]);
    (void)fclose(file);
    assert_int_equal(waitpid(child, NULL, 0), child);
}

/* west-1 has a newer ORDERS. Returns whether the gate would set the store's own aside. */
static bool is_superseded_by(struct scene *scene, const char *domain, const char *leader)
{
    char text[1024];
    (void)compare(scene);
    gate_replies_end(&scene->replies);
    gate_replies_begin(&scene->replies, "east", "east-1");
    scene->replies.own_peers = scene->store.are_peers_known ? &scene->store.peers : NULL;
    int length = snprintf(
        text, sizeof(text),
        "{\"server\":{\"name\":\"west-1\",\"cluster\":\"west\",\"domain\":\"%s\"},\"data\":{"
        "\"meta_cluster\":{\"leader\":\"%s\",\"cluster_size\":3},"
        "\"account_details\":[{\"name\":\"SHOP\",\"id\":\"SHOP\",\"stream_detail\":[%s]}]}}",
        domain, leader, NEW_ORDERS);
    gate_replies_take(&scene->replies, text, (size_t)length);
    return compare(scene);
}

static void another_domain_supersedes_nothing(void **state)
{
    struct scene *scene = *state;
    put(scene, "SYS/_js_/_meta_/peers.idx", EAST_2_ID);
    assert_false(is_superseded_by(scene, "WEST", "west-1"));
    assert_true(scene->replies.has_other_domain);
    assert_true(is_superseded_by(scene, "", "west-1"));
    assert_int_equal(dir_remove_tree(scene->store.root, "SYS", NULL), ST_OK); /* a single server */
    assert_false(is_superseded_by(scene, "WEST", "west-1"));
}

static void a_super_cluster_may_have_a_domain(void **state)
{
    struct scene *scene = *state;
    put(scene, "SYS/_js_/_meta_/peers.idx", EAST_2_ID WEST_1_ID);
    assert_true(is_superseded_by(scene, "HUB", ""));
    put(scene, "SYS/_js_/_meta_/peers.idx", WEST_2_ID); /* west-1 has joined since */
    assert_true(is_superseded_by(scene, "HUB", "west-2"));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(all_servers_but_one_are_enough_without_a_leader),
        TEST(a_peer_in_contact_with_the_leader_is_awaited),
        TEST(dead_peers_are_not_awaited),
        TEST(another_domain_supersedes_nothing),
        TEST(a_super_cluster_may_have_a_domain),
        TEST(mirrors_moves_and_the_own_region_supersede_nothing),
        TEST(a_failover_since_the_last_write_outdates_the_meta_state),
        TEST(a_gate_that_ends_at_any_rename_is_finished_by_the_next),
        TEST(a_store_from_a_backup_overwrites_nothing),
        TEST(the_placements_tell_the_region_only_if_they_agree),
        TEST(a_process_with_an_open_file_is_found),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
