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
#include "farshore/core/formats/replaced.h"
#include "farshore/gate/gate_process.h"
#include "gate/gate_aside.h"
#include "gate/gate_compare.h"
#include "gate/gate_votes.h"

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
#define HOME "\"farshore.home\":\"{\\\"cluster\\\":\\\"east\\\"}\""
/* As 0.2.0 recreates it; NEW_MIRROR is what 0.3.0 and later leave. */
#define BARE_MIRROR                                                                                \
    STREAM("ORDERS_MIRROR", NEW, "\"mirror\":{\"name\":\"ORDERS\"},\"metadata\":{" HOME "}")
/* Lists SHOP/ORDERS of east. The entry is stored on servers, so it never changes. */
#define RECORD "\"metadata\":{\"farshore.replaced\":\"v9hOwY\"}"
#define JOURNAL(config) STREAM("FARSHORE_JOURNAL", OLD, config)
#define RUNNING_ORDERS(created, more)                                                              \
    "{\"name\":\"ORDERS\",\"created\":\"" created "\",\"stream_raft_group\":\"S-R3F-new\"," more   \
    "\"config\":{\"subjects\":[\"orders.>\"]}}"
#define ASSIGNED(name, created, config)                                                            \
    "{\"created\":\"" created "\",\"stream\":{\"name\":\"" name "\"" config "}}"
#define OWN_STREAMS                                                                                \
    ASSIGNED("ORDERS", OLD, "")                                                                    \
    "," ASSIGNED("JOBS_MIRROR", OLD,                                                               \
                 ",\"mirror\":{\"name\":\"JOBS\"}") "," ASSIGNED("FARSHORE_JOURNAL", OLD, "")
#define GUESTS_JOURNAL(more, config)                                                               \
    "{\"guest\":true," more "\"stream\":{\"name\":\"FARSHORE_JOURNAL\"" config "}}"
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
    const char *lock_account;
    int meta_size;
    const char *guest_streams; /* what each server also runs in the account GUEST; NULL none */
};

static int renames_left = -1; /* until one fails; negative: none does */
static bool is_aside_on_other_disk;

static const char *meta_state; /* a JSON array of SHOP's assignments; NULL if it is encrypted */

typedef void take_stream(void *context, const char *account, const char *stream,
                         struct json_span assignment);

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */
enum fs_status __wrap_store_read_streams(const char *folder, const char *key, take_stream *take,
                                         void *context, struct err *err);
enum fs_status __wrap_store_read_streams(const char *folder, const char *key, take_stream *take,
                                         void *context, struct err *err)
{
    char name[64];
    (void)folder;
    (void)key;
    (void)err;
    for (struct json_list rows = json_list(json_span_text(meta_state), "");
         json_list_object(&rows);) {
        assert_true(json_get_text(rows.item, "stream.name", name, sizeof(name)));
        take(context, json_has(rows.item, "guest") ? "GUEST" : "SHOP", name,
             json_has(rows.item, "deleted") ? (struct json_span){0} : rows.item);
    }
    return meta_state != NULL ? ST_OK : ST_REFUSED;
}

int __real_rename(const char *from, const char *to);
int __wrap_rename(const char *from, const char *to);
int __wrap_rename(const char *from, const char *to)
{
    if (is_aside_on_other_disk && strstr(from, "/set-aside/") == NULL &&
        strstr(to, "/set-aside/") != NULL) {
        errno = EXDEV;
        return -1;
    }
    if (renames_left-- == 0) {
        errno = EIO;
        return -1;
    }
    return __real_rename(from, to);
}

/* It counts as a rename, because it is a part of a move to another disk. */
int __real_symlink(const char *target, const char *path);
int __wrap_symlink(const char *target, const char *path);
int __wrap_symlink(const char *target, const char *path)
{
    if (renames_left-- == 0) {
        errno = EIO;
        return -1;
    }
    return __real_symlink(target, path);
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

/* The region is the name up to its dash. */
static void reply(struct scene *scene, const char *name, const char *leader, const char *peers,
                  const char *streams)
{
    char text[2048];
    int length =
        snprintf(text, sizeof(text),
                 "{\"server\":{\"name\":\"%s\",\"cluster\":\"%.*s\",\"ver\":\"2.12.15\"},\"data\":{"
                 "\"meta_cluster\":{\"leader\":\"%s\",\"cluster_size\":%d,\"replicas\":[%s]},"
                 "\"account_details\":[{\"name\":\"SHOP\",\"id\":\"SHOP\",\"stream_detail\":[%s]},"
                 "{\"name\":\"GUEST\",\"id\":\"GUEST\",\"stream_detail\":[%s]}]}}",
                 name, (int)strcspn(name, "-"), name, leader, scene->meta_size, peers, streams,
                 scene->guest_streams != NULL ? scene->guest_streams : "");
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
    gate_replies_settle(&scene->replies);
    assert_int_equal(gate_store_locate(&scene->store, scene->dir, NULL), ST_OK);
    scene->store.lock_account = scene->lock_account;
    assert_int_equal(gate_store_read(&scene->store, NULL, NULL), ST_OK);
    return gate_compare(&scene->store, &scene->replies);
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
    scene->meta_size = 5;
    is_aside_on_other_disk = false;
    fill_store(scene);
    meta_state = "[" OWN_STREAMS "]";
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
}

static void a_peer_in_contact_with_the_leader_is_awaited(void **state)
{
    struct scene *scene = *state;
    reply(scene, "west-1", "west-1", PEER("west-2", "1000") "," PEER("east-1", "1000"), "");
    reply(scene, "judge-1", "west-1", "", "");
    reply(scene, "east-2", "west-1", "", "");
    assert_false(gate_replies_are_complete(&scene->replies, true));
    reply(scene, "west-2", "west-1", "", "");
    assert_true(gate_replies_are_complete(&scene->replies, false));
}

static void a_running_server_does_not_stand_in_for_another(void **state)
{
    struct scene *scene = *state;
    reply(scene, "east-1", "", "", "");
    reply(scene, "east-2", "", "", "");
    reply(scene, "west-1", "", "", "");
    reply(scene, "judge-1", "", "", "");
    assert_false(gate_replies_are_complete(&scene->replies, false));
    assert_false(gate_replies_have_majority(&scene->replies));
    reply(scene, "west-2", "", "", "");
    assert_true(gate_replies_are_complete(&scene->replies, false));
    assert_true(gate_replies_have_majority(&scene->replies));
}

static void dead_peers_are_not_awaited(void **state)
{
    struct scene *scene = *state;
    reply(scene, "west-1", "west-1", PEER("east-2", "9000000000") "," PEER("east-1", "1000"), "");
    reply(scene, "west-2", "west-1", "", "");
    reply(scene, "judge-1", "west-1", "", "");
    assert_true(gate_replies_are_complete(&scene->replies, false));
}

static void a_running_region_without_a_meta_leader_awaits_the_server(void **state)
{
    struct scene *scene = *state;
    reply(scene, "judge-1", "", "", "");
    assert_false(gate_replies_await_server(&scene->replies));
    reply(scene, "east-2", "", "", "");
    assert_true(gate_replies_await_server(&scene->replies));
    reply(scene, "west-1", "west-2", "", "");
    assert_false(gate_replies_await_server(&scene->replies));
}

static void mirrors_moves_and_the_own_region_supersede_nothing(void **state)
{
    struct scene *scene = *state;
    reply(scene, "west-1", "", "", STREAM("JOBS_MIRROR", NEW, "\"mirror\":{\"name\":\"JOBS\"}"));
    reply(scene, "west-2", "", "", STREAM("LOCAL", OLD, "\"subjects\":[\"local\"]"));
    reply(scene, "east-2", "", "", NEW_ORDERS);
    assert_false(compare(scene));
}

/* The fate of SHOP/ORDERS if west-1 has these streams. */
static enum gate_fate fate_beside(struct scene *scene, const char *streams)
{
    gate_replies_end(&scene->replies);
    gate_replies_begin(&scene->replies, "east", "east-1");
    reply(scene, "west-1", "", "", streams);
    bool is_stale = compare(scene);
    for (size_t i = 0; is_stale && i < scene->store.stream_count; i++) {
        const struct gate_stream *stream = &scene->store.streams[i];
        if (text_equal(stream->account, "SHOP") && text_equal(stream->name, "ORDERS")) {
            return stream->fate;
        }
    }
    return GATE_CURRENT;
}

static void only_a_record_makes_a_namesake_a_replacement(void **state)
{
    struct scene *scene = *state;
    assert_memory_equal(replaced_entry_of("SHOP", "ORDERS", "east").text, "v9hOwY",
                        REPLACED_ENTRY_BYTES);
    assert_int_equal(fate_beside(scene, NEW_ORDERS "," JOURNAL("")), GATE_CURRENT);
    assert_int_equal(
        fate_beside(scene, NEW_ORDERS
                    "," JOURNAL("\"metadata\":{\"farshore.replaced\":\"------zzzzzz\"}")),
        GATE_CURRENT);
    assert_int_equal(
        fate_beside(scene, NEW_ORDERS
                    "," JOURNAL("\"metadata\":{\"farshore.replaced\":\"------v9hOwYzzzzzz\"}")),
        GATE_REPLACED);
    /* The standby's clock may be behind. */
    assert_int_equal(
        fate_beside(scene, RUNNING_ORDERS("2020-01-01T00:00:00Z", "") "," JOURNAL(RECORD)),
        GATE_REPLACED);
}

static void only_the_journal_of_the_lock_account_is_a_record(void **state)
{
    struct scene *scene = *state;
    scene->lock_account = "SHOP";
    scene->guest_streams = JOURNAL(RECORD);
    assert_int_equal(fate_beside(scene, JOURNAL("")), GATE_CURRENT);
    assert_int_equal(fate_beside(scene, NEW_ORDERS "," JOURNAL("")), GATE_CURRENT);
    assert_false(scene->store.is_in_doubt);
    /* Nor can the other journal hide the record, by having its entry earlier. */
    meta_state = "[" OWN_STREAMS "," GUESTS_JOURNAL("", "," RECORD) "]";
    assert_int_equal(fate_beside(scene, JOURNAL(RECORD)), GATE_FENCED);
    assert_int_equal(fate_beside(scene, NEW_ORDERS "," JOURNAL(RECORD)), GATE_REPLACED);
}

static void without_a_known_lock_account_a_second_journal_is_doubt_and_no_proof(void **state)
{
    struct scene *scene = *state;
    scene->guest_streams = JOURNAL("");
    assert_int_equal(fate_beside(scene, JOURNAL("")), GATE_CURRENT);
    assert_false(scene->store.is_in_doubt); /* neither lists anything */
    scene->guest_streams = JOURNAL(RECORD);
    assert_int_equal(fate_beside(scene, NEW_ORDERS "," JOURNAL("")), GATE_CURRENT);
    assert_true(scene->store.is_in_doubt);
    assert_int_equal(fate_beside(scene, PROMOTED_JOBS), GATE_CURRENT); /* SHOP's does not respond */
    assert_true(scene->store.is_in_doubt);
    assert_int_equal(fate_beside(scene, NEW_ORDERS "," NEW_MIRROR(NEW) "," JOURNAL(RECORD)),
                     GATE_REPLACED);
    assert_false(scene->store.is_in_doubt);
    scene->guest_streams = NULL;
    scene->lock_account = "MISSPELT";
    assert_int_equal(fate_beside(scene, JOURNAL(RECORD)), GATE_CURRENT);
    assert_true(scene->store.is_in_doubt);
}

static enum tri is_listed_locally(struct scene *scene)
{
    (void)compare(scene);
    return gate_store_lists_replaced(&scene->store, (struct gate_name){"SHOP", "ORDERS"}, "east");
}

static void the_meta_state_keeps_the_accounts_journals_apart(void **state)
{
    struct scene *scene = *state;
    meta_state = "[" ASSIGNED("FARSHORE_JOURNAL", OLD, "," RECORD) "," GUESTS_JOURNAL("", "") "]";
    assert_int_equal(is_listed_locally(scene), TRI_UNKNOWN);
    scene->lock_account = "SHOP";
    assert_int_equal(is_listed_locally(scene), TRI_YES);
    meta_state = "[" OWN_STREAMS "," GUESTS_JOURNAL("", "," RECORD) "]";
    assert_int_equal(is_listed_locally(scene), TRI_NO);
    scene->lock_account = NULL;
    meta_state = "[" ASSIGNED("FARSHORE_JOURNAL", OLD, "," RECORD) "," GUESTS_JOURNAL(
        "", "") "," GUESTS_JOURNAL("\"deleted\":true,", "") "]";
    assert_int_equal(is_listed_locally(scene), TRI_YES);
}

static void a_home_marker_counts_only_in_its_own_account(void **state)
{
    struct scene *scene = *state;
    scene->guest_streams = NEW_ORDERS "," BARE_MIRROR;
    assert_int_equal(fate_beside(scene, NEW_ORDERS "," JOURNAL("")), GATE_CURRENT);
    /* Nor does it tell when another account's failover ended. */
    assert_int_equal(fate_beside(scene, NEW_ORDERS "," JOURNAL(RECORD)), GATE_REPLACED);
    assert_true(scene->store.lacks_mirror);
    assert_int_equal(fate_beside(scene, NEW_ORDERS "," BARE_MIRROR "," JOURNAL(RECORD)),
                     GATE_REPLACED);
    assert_false(scene->store.lacks_mirror);
}

static void the_mirrors_of_released_versions_are_records(void **state)
{
    struct scene *scene = *state;
    assert_int_equal(fate_beside(scene, NEW_ORDERS "," BARE_MIRROR "," JOURNAL("")), GATE_REPLACED);
    assert_int_equal(fate_beside(scene, NEW_ORDERS "," NEW_MIRROR(NEW) "," JOURNAL("")),
                     GATE_REPLACED);
    assert_int_equal(
        fate_beside(scene, NEW_ORDERS "," STREAM("FARSHORE_HOME_ORDERS", NEW,
                                                 "\"metadata\":{" HOME "}") "," JOURNAL("")),
        GATE_REPLACED);
}

static void a_replica_of_the_running_stream_stays_whatever_the_records_say(void **state)
{
    struct scene *scene = *state;
    const char *restarted = RUNNING_ORDERS(NEW, "") "," JOURNAL(RECORD);
    const char *moving = RUNNING_ORDERS(OLD, "") "," BARE_MIRROR "," JOURNAL(RECORD);
    assert_int_equal(fate_beside(scene, moving), GATE_CURRENT);
    put(scene, "SHOP/streams/ORDERS/meta.inf",
        "{\"Created\":\"2026-01-05T00:00:00Z\"}"); /* as by 2.12 */
    assert_int_equal(fate_beside(scene, moving), GATE_CURRENT);
    meta_state = NULL;
    put(scene, "SHOP/streams/ORDERS/meta.inf", "encrypted");
    assert_int_equal(fate_beside(scene, restarted), GATE_CURRENT);
    const char *led =
        RUNNING_ORDERS(NEW, "\"cluster\":{\"leader\":\"west-1\"},") "," JOURNAL(RECORD);
    assert_int_equal(fate_beside(scene, led), GATE_REPLACED);
    put(scene, "SYS/_js_/S-R3F-new/peers.idx", "");
    assert_int_equal(fate_beside(scene, led), GATE_CURRENT);
}

static void another_deployment_with_the_same_names_replaces_nothing(void **state)
{
    struct scene *scene = *state;
    assert_int_equal(fate_beside(scene, NEW_ORDERS
                                 "," NEW_MIRROR(NEW) "," STREAM("FARSHORE_JOURNAL", NEW, RECORD)),
                     GATE_CURRENT);
    assert_true(scene->store.is_foreign);
}

static void only_its_own_mirror_fences_an_origin(void **state)
{
    struct scene *scene = *state;
    const char *promoted = STREAM("COPY", OLD, "\"subjects\":[\"orders.new\"]") "," JOURNAL("");
    assert_int_equal(fate_beside(scene, promoted), GATE_CURRENT);
    meta_state = "[" OWN_STREAMS "," ASSIGNED("COPY", OLD, ",\"mirror\":{\"name\":\"ORDERS\"}") "]";
    assert_int_equal(fate_beside(scene, promoted), GATE_FENCED);
    assert_int_equal(
        fate_beside(
            scene,
            STREAM(
                "COPY_DR", NEW,
                "\"subjects\":[\"orders.>\"],\"sources\":[{\"name\":\"COPY\"}]") "," JOURNAL("")),
        GATE_FENCED);
}

static void an_origin_that_may_be_deleted_is_linked_and_left_whole(void **state)
{
    struct scene *scene = *state;
    meta_state = "[" OWN_STREAMS "," ASSIGNED("FARSHORE_JOURNAL", OLD, "," RECORD) "]";
    assert_int_equal(fate_beside(scene, JOURNAL(RECORD)), GATE_CURRENT); /* it has run since */
    meta_state = "[" OWN_STREAMS "]";
    assert_int_equal(fate_beside(scene, JOURNAL(RECORD)), GATE_FENCED);
    assert_int_equal(set_aside(scene), ST_OK);
    assert_true(has(scene, "jetstream/SHOP/streams/ORDERS/msgs/1.blk"));
    assert_true(has(scene, "jetstream/SHOP/streams/ORDERS/meta.inf")); /* the server decides */
    assert_true(has(scene, "set-aside/streams/SHOP/ORDERS"));
}

static void a_replaced_stream_without_a_folder_outdates_the_meta_state(void **state)
{
    struct scene *scene = *state;
    assert_int_equal(dir_remove_tree(scene->dir, "jetstream", NULL), ST_OK);
    put(scene, "SYS/_js_/_meta_/msgs/1.blk", "");
    reply(scene, "west-1", "", "", NEW_ORDERS "," JOURNAL(RECORD));
    assert_true(compare(scene));
    meta_state = "[" OWN_STREAMS "," ASSIGNED("ORDERS", NEW, "") "]";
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

static void a_move_to_another_disk_that_ends_halfway_is_finished_too(void **state)
{
    is_aside_on_other_disk = true;
    a_gate_that_ends_at_any_rename_is_finished_by_the_next(state);
}

/* A watcher acted during the failover, and the server starts only after its end. */
static void a_fenced_origin_that_is_replaced_later_has_its_config(void **state)
{
    struct scene *scene = *state;
    meta_state = "[" OWN_STREAMS "," ASSIGNED("COPY", OLD, ",\"mirror\":{\"name\":\"ORDERS\"}") "]";
    assert_int_equal(
        fate_beside(scene, STREAM("COPY", OLD, "\"subjects\":[\"orders.>\"]") "," JOURNAL("")),
        GATE_FENCED);
    assert_int_equal(set_aside(scene), ST_OK);
    assert_int_equal(fate_beside(scene, NEW_ORDERS "," JOURNAL(RECORD)), GATE_REPLACED);
    assert_int_equal(set_aside(scene), ST_OK);
    assert_true(has(scene, ASIDE "/stream/meta.inf"));
}

static void a_store_from_a_backup_overwrites_nothing(void **state)
{
    struct scene *scene = *state;
    reply(scene, "west-1", "", "", NEW_ORDERS "," JOURNAL(RECORD));
    assert_true(compare(scene));
    assert_int_equal(set_aside(scene), ST_OK);
    fill_store(scene);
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

/* west-1 has replaced ORDERS. Returns whether the gate would set the store's own aside. */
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
        domain, leader, NEW_ORDERS "," JOURNAL(RECORD));
    gate_replies_take(&scene->replies, text, (size_t)length);
    return compare(scene);
}

static void another_domain_supersedes_nothing(void **state)
{
    struct scene *scene = *state;
    put(scene, "SYS/_js_/_meta_/peers.idx", EAST_2_ID);
    assert_false(is_superseded_by(scene, "WEST", "west-1"));
    assert_true(scene->replies.has_other_domain);
    assert_false(is_superseded_by(scene, "", "west-1")); /* a leaf cluster without a domain name */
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

static void servers_that_joined_since_are_known_by_their_leader(void **state)
{
    struct scene *scene = *state;
    put(scene, "SYS/_js_/_meta_/peers.idx", EAST_2_ID);
    (void)compare(scene);
    scene->replies.own_peers = &scene->store.peers;
    reply(scene, "north-2", "north-1", "", "");
    reply(scene, "north-1", "north-1", PEER("east-2", "1000"), "");
    assert_int_equal(gate_replies_count_others(&scene->replies), 1);
    scene->replies.own_leader = "north-1";
    reply(scene, "north-2", "north-1", "", "");
    assert_int_equal(gate_replies_count_others(&scene->replies), 2);
}

#define R3 "\"num_replicas\":3"
#define FAILED_OVER                                                                                \
    STREAM("ORDERS", NEW, R3 ",\"subjects\":[\"orders.>\"]") "," JOURNAL(R3 "," RECORD)

static void most_of_a_region_prove_a_failover_without_a_meta_leader(void **state)
{
    struct scene *scene = *state;
    for (scene->meta_size = 5; scene->meta_size <= 7; scene->meta_size++) {
        gate_replies_end(&scene->replies);
        gate_replies_begin(&scene->replies, "east", "east-1");
        reply(scene, "west-1", "", "", FAILED_OVER);
        assert_true(compare(scene));
        assert_false(scene->store.is_proven);
        reply(scene, "west-2", "", "", FAILED_OVER);
        assert_true(compare(scene));
        assert_true(scene->store.is_proven);
    }
}

static void the_meta_state_shows_the_size_of_the_surviving_region(void **state)
{
    struct scene *scene = *state;
#define HOSTED(name, cluster, peers)                                                               \
    ",{\"group\":{\"cluster\":\"" cluster "\",\"peers\":[" peers "]},"                             \
    "\"stream\":{\"name\":\"" name "\"," R3 "}}"
    meta_state = "[" OWN_STREAMS HOSTED("MOVING", "west", "\"e1\",\"e2\",\"e3\",\"w1\"")
        HOSTED("A", "west", "\"w1\",\"w2\",\"w3\"") HOSTED("B", "west", "\"w2\",\"w3\",\"w4\"")
            HOSTED("C", "east", "\"e1\",\"e2\",\"e3\"") "]";
    reply(scene, "west-1", "", "", FAILED_OVER);
    reply(scene, "west-2", "", "", FAILED_OVER);
    assert_true(compare(scene));
    assert_false(scene->store.is_proven);
    reply(scene, "west-3", "", "", "");
    assert_true(compare(scene));
    assert_true(scene->store.is_proven);
}

static void a_server_that_missed_the_failback_is_outvoted(void **state)
{
    struct scene *scene = *state;
    const char *current =
        STREAM("JOBS_MIRROR", NEW, R3 ",\"mirror\":{\"name\":\"JOBS\"}") "," JOURNAL(R3);
    reply(scene, "west-1", "", "",
          FAILED_OVER "," BARE_MIRROR
                      "," STREAM("JOBS_MIRROR", OLD, R3 ",\"subjects\":[\"jobs.*\"]"));
    reply(scene, "west-2", "", "", current);
    reply(scene, "east-2", "", "", "");
    reply(scene, "judge-1", "", "", "");
    assert_true(compare(scene));
    assert_false(scene->store.is_proven);
    reply(scene, "west-3", "", "", current);
    assert_false(compare(scene));
    assert_false(scene->store.is_in_doubt);
}

static void a_promoted_mirror_with_one_replica_needs_most_of_its_region(void **state)
{
    struct scene *scene = *state;
    reply(scene, "west-1", "", "", PROMOTED_JOBS "," JOURNAL(R3));
    assert_true(compare(scene));
    assert_false(scene->store.is_proven);
    reply(scene, "west-2", "", "", JOURNAL(R3));
    assert_true(compare(scene));
    assert_true(scene->store.is_proven);
}

static void evidence_outlasts_the_silence_of_its_server(void **state)
{
    struct scene *scene = *state;
    reply(scene, "west-1", "", "", FAILED_OVER);
    assert_true(compare(scene));
    struct gate_replies earlier = scene->replies;
    assert_true(gate_replies_supersede(&scene->store, &earlier, &earlier));
    gate_replies_begin(&scene->replies, "east", "east-1");
    reply(scene, "judge-1", "", "", "");
    assert_false(gate_replies_supersede(&scene->store, &scene->replies, &earlier));
    reply(scene, "west-2", "", "", JOURNAL(R3));
    assert_false(gate_replies_supersede(&scene->store, &scene->replies, &earlier));
    reply(scene, "west-3", "", "", JOURNAL(R3));
    assert_true(gate_replies_supersede(&scene->store, &scene->replies, &earlier));
    gate_replies_end(&earlier);
}

static void half_of_the_meta_group_is_complete_during_a_rescue(void **state)
{
    struct scene *scene = *state;
    scene->meta_size = 6;
    reply(scene, "west-1", "west-1", PEER("west-2", "1000") "," PEER("west-3", "1000"), "");
    reply(scene, "west-2", "west-1", "", "");
    assert_false(gate_replies_are_complete(&scene->replies, true));
    reply(scene, "west-3", "west-1", "", "");
    assert_true(gate_replies_are_complete(&scene->replies, false));
}

static void the_gate_of_a_removed_server_awaits_all_members(void **state)
{
    struct scene *scene = *state;
    put(scene, "SYS/_js_/_meta_/peers.idx",
        "sizesize" EAST_2_ID WEST_1_ID WEST_2_ID "east-1.."
        "east-3.."
        "west-3..");
    (void)compare(scene);
    scene->replies.own_peers = &scene->store.peers;
    reply(scene, "west-1", "west-1", PEER("west-3", "1000"), "");
    reply(scene, "west-2", "west-1", "", "");
    reply(scene, "east-2", "west-1", "", "");
    reply(scene, "east-3", "west-1", "", "");
    assert_false(gate_replies_are_complete(&scene->replies, false));
    reply(scene, "west-3", "west-1", "", "");
    assert_true(gate_replies_are_complete(&scene->replies, false));
}

static void two_of_three_servers_are_a_running_region(void **state)
{
    struct scene *scene = *state;
    (void)compare(scene);
    assert_false(gate_own_region_runs(&scene->store, &scene->replies));
    reply(scene, "east-2", "", "", STREAM("ORDERS", OLD, R3));
    assert_false(gate_own_region_runs(&scene->store, &scene->replies));
    reply(scene, "east-3", "east-1", "", STREAM("ORDERS", OLD, R3));
    assert_true(gate_own_region_runs(&scene->store, &scene->replies));
    assert_false(gate_replies_show_other_region(&scene->replies));
}

static void a_meta_leader_elsewhere_shows_that_another_region_runs(void **state)
{
    struct scene *scene = *state;
    reply(scene, "east-2", "west-1", "", "");
    assert_true(gate_replies_show_other_region(&scene->replies));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(all_servers_but_one_are_enough_without_a_leader),
        TEST(a_peer_in_contact_with_the_leader_is_awaited),
        TEST(a_running_server_does_not_stand_in_for_another),
        TEST(dead_peers_are_not_awaited),
        TEST(a_running_region_without_a_meta_leader_awaits_the_server),
        TEST(most_of_a_region_prove_a_failover_without_a_meta_leader),
        TEST(the_meta_state_shows_the_size_of_the_surviving_region),
        TEST(a_server_that_missed_the_failback_is_outvoted),
        TEST(a_promoted_mirror_with_one_replica_needs_most_of_its_region),
        TEST(evidence_outlasts_the_silence_of_its_server),
        TEST(half_of_the_meta_group_is_complete_during_a_rescue),
        TEST(the_gate_of_a_removed_server_awaits_all_members),
        TEST(two_of_three_servers_are_a_running_region),
        TEST(a_meta_leader_elsewhere_shows_that_another_region_runs),
        TEST(another_domain_supersedes_nothing),
        TEST(a_super_cluster_may_have_a_domain),
        TEST(mirrors_moves_and_the_own_region_supersede_nothing),
        TEST(servers_that_joined_since_are_known_by_their_leader),
        TEST(only_a_record_makes_a_namesake_a_replacement),
        TEST(only_the_journal_of_the_lock_account_is_a_record),
        TEST(without_a_known_lock_account_a_second_journal_is_doubt_and_no_proof),
        TEST(the_meta_state_keeps_the_accounts_journals_apart),
        TEST(a_home_marker_counts_only_in_its_own_account),
        TEST(the_mirrors_of_released_versions_are_records),
        TEST(a_replica_of_the_running_stream_stays_whatever_the_records_say),
        TEST(another_deployment_with_the_same_names_replaces_nothing),
        TEST(only_its_own_mirror_fences_an_origin),
        TEST(an_origin_that_may_be_deleted_is_linked_and_left_whole),
        TEST(a_replaced_stream_without_a_folder_outdates_the_meta_state),
        TEST(a_gate_that_ends_at_any_rename_is_finished_by_the_next),
        TEST(a_move_to_another_disk_that_ends_halfway_is_finished_too),
        TEST(a_fenced_origin_that_is_replaced_later_has_its_config),
        TEST(a_store_from_a_backup_overwrites_nothing),
        TEST(the_placements_tell_the_region_only_if_they_agree),
        TEST(a_process_with_an_open_file_is_found),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
